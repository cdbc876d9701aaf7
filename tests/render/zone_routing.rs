//! Same-zone routing is on only where it cannot overload a zone.

use crate::support::Shell;

const BASE: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: kiosk}
regions: {home: {role: primary, zones: [a, b, c]}}
services:
  client: {image: 'example.com/client:1', port: 8080, replicas: {min: 3}, needs: {services.server: {timeout: 5s}}}
  server: {image: 'example.com/server:1', port: 8080, replicas: {min: 6}}
";

fn render(overlay: &str) -> Shell {
    let shell = Shell::with_overlay(BASE, overlay);
    shell.run("render b.yaml o.yaml -o out").exits(0);
    shell
}

fn prefers_same_zone(shell: &Shell) -> bool {
    shell.object("out/home", "Service", "server")["spec"]["trafficDistribution"].is_string()
}

#[test]
fn the_default_follows_the_load_of_the_busiest_pod() {
    for (services, expected) in [
        ("client: {replicas: {min: 3}}", true),
        ("client: {replicas: {min: 1}}", false),
        // Two of four clients share a zone: 150%.
        ("client: {replicas: {min: 4}}", false),
        // Four of ten: 120%.
        ("client: {replicas: {min: 10}}", true),
        // At eight pods, two carry a third: 134%.
        ("server: {replicas: {max: 18}, autoscale: {cpu: 60%}}", false),
        ("server: {replicas: {min: 12, max: 36}, autoscale: {cpu: 60%}}", true),
        // Clients in the zones a and b, servers in a and c: 150%.
        ("client: {replicas: {min: 2}}, server: {replicas: {min: 2}}", false),
        ("server: {replicas: {min: 2}}", true),
        ("client: {spread: {zone: none}}", false),
        ("server: {spread: {zone: none}}", false),
        ("client: {needs: null}", false),
        (
            "nightly: {image: 'example.com/job:1', schedule: '0 2 * * *', needs: {services.server: {}}}",
            false,
        ),
        ("server: {sameZoneRouting: false}", false),
    ] {
        assert_eq!(
            prefers_same_zone(&render(&format!("services: {{{services}}}"))),
            expected,
            "{services}"
        );
    }
}

#[test]
fn forced_routing_warns_of_an_overload() {
    let uneven = render("services: {client: {replicas: {min: 1}}, server: {sameZoneRouting: true}}");
    assert!(prefers_same_zone(&uneven));
    uneven
        .run("validate b.yaml o.yaml")
        .prints("BP668")
        .prints("`client` can send one pod 300% of the average");
    render("services: {server: {sameZoneRouting: true}}")
        .run("validate b.yaml o.yaml")
        .lacks("BP668");
}

#[test]
fn the_mesh_follows_the_same_choice() {
    for is_on in [true, false] {
        let mesh = "edge: {mesh: {kind: istio, dataPlane: cni}}";
        let shell = render(&format!("{mesh}\nservices: {{server: {{sameZoneRouting: {is_on}}}}}"));
        let rule = shell.object("out/home", "DestinationRule", "server");
        assert_eq!(
            rule["spec"]["trafficPolicy"]["loadBalancer"]["localityLbSetting"]["enabled"] != false,
            is_on
        );
    }
}

const WITH_DATABASE: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: kiosk}
regions: {home: {role: primary, zones: [a, b, c]}}
services:
  client: {image: 'example.com/client:1', port: 8080, replicas: {min: 3}, needs: {postgres.main: {}}}
postgres:
  main:
    image: example.com/postgres:16
    pool: {mode: session, image: 'example.com/pgbouncer:1.24'}
    storage: {size: 20Gi}
";

#[test]
fn clients_use_the_pool_of_their_zone_unless_that_would_overload_it() {
    for (client, expected) in [
        ("replicas: {min: 3}", true),
        ("replicas: {max: 12}, autoscale: {cpu: 60%}", true),
        // This pod may need the connections of all three pools.
        ("replicas: {min: 1}", false),
        ("replicas: {min: 1}, needs: {postgres.main: {poolSize: 25}}", true),
        ("replicas: {min: 1}, needs: {postgres.main: {poolSize: 26}}", false),
        // Two of four pods share a pool of 25.
        ("replicas: {min: 4}, needs: {postgres.main: {poolSize: 12}}", true),
        ("replicas: {min: 4}, needs: {postgres.main: {poolSize: 13}}", false),
        ("spread: {zone: none}, needs: {postgres.main: {poolSize: 10}}", false),
    ] {
        for manager in ["patroni", "cloudnative-pg"] {
            let overlay = format!("services: {{client: {{{client}}}}}\npostgres: {{main: {{manager: {manager}}}}}");
            let shell = Shell::with_overlay(WITH_DATABASE, &overlay);
            shell.run("render b.yaml o.yaml -o out").exits(0);
            let service = if manager == "patroni" {
                shell.object("out/home", "Service", "postgres-main-pool")
            } else {
                shell.object("out/home", "Pooler", "postgres-main-pool")["spec"]["serviceTemplate"].clone()
            };
            assert_eq!(
                service["spec"]["trafficDistribution"].is_string(),
                expected,
                "{overlay}"
            );
        }
    }
}

#[test]
fn a_pool_that_starts_or_stops_to_prefer_its_zone_needs_no_review() {
    for manager in ["patroni", "cloudnative-pg"] {
        let shell = Shell::with_overlay(WITH_DATABASE, &format!("postgres: {{main: {{manager: {manager}}}}}"));
        let large = "services: {client: {needs: {postgres.main: {poolSize: 26}}}}";
        shell.write(
            "large.yaml",
            &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{large}\n"),
        );
        shell.write(
            "one.yaml",
            "apiVersion: hagen.dev/v1\nkind: Overlay\nservices: {client: {replicas: {min: 1}}}\n",
        );
        shell.run("render b.yaml o.yaml one.yaml large.yaml -o spread").exits(0);
        shell.run("render b.yaml o.yaml -o zonal").exits(0);

        for change in ["--against spread", "one.yaml large.yaml --against zonal"] {
            shell
                .run(&format!("diff b.yaml o.yaml {change}"))
                .prints("spread differently")
                .lacks("no rule for this change");
        }
    }
}

#[test]
fn direct_clients_use_the_router_of_their_zone_but_never_a_member_by_its_zone() {
    for (consensus, expected) in [("etcd", true), ("kubernetes", false)] {
        let overlay = format!("postgres: {{main: {{consensus: {{kind: {consensus}}}}}}}");
        let shell = Shell::with_overlay(WITH_DATABASE, &overlay);
        shell.run("render b.yaml o.yaml -o out").exits(0);
        let service = shell.object("out/home", "Service", "postgres-main");
        assert_eq!(
            service["spec"]["trafficDistribution"].is_string(),
            expected,
            "{consensus}"
        );
    }
}
