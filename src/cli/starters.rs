//! The blueprints that `hagen init` can start from.

/// The shipped blueprints, by name.
pub(crate) const SHIPPED: [(&str, &str); 10] = [
    ("minimal", include_str!("../../blueprints/minimal.yaml")),
    ("one-service", include_str!("../../examples/one-service/blueprint.yaml")),
    (
        "data-on-hosts",
        include_str!("../../examples/data-on-hosts/blueprint.yaml"),
    ),
    (
        "active-passive",
        include_str!("../../examples/active-passive/blueprint.yaml"),
    ),
    (
        "agentic-platform",
        include_str!("../../blueprints/agentic-platform.yaml"),
    ),
    ("loopback-hosts", include_str!("../../blueprints/loopback-hosts.yaml")),
    ("multi-agent", include_str!("../../blueprints/multi-agent.yaml")),
    (
        "fastapi-supabase",
        include_str!("../../blueprints/fastapi-supabase.yaml"),
    ),
    ("vercel-supabase", include_str!("../../blueprints/vercel-supabase.yaml")),
    ("websocket-relay", include_str!("../../blueprints/websocket-relay.yaml")),
];

/// The file that `init` writes.
pub(crate) const BLUEPRINT_FILE: &str = "blueprint.yaml";
