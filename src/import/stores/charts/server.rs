//! Finds the container of a workload that runs a store, and tells it from clients with the same image.

use serde_json::Value;

use super::image_layout::ImageLayout;
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::stores::container_view::{ContainerText, ContainerView, command_line, is_within};
use crate::import::stores::lasting_volumes::{LastingVolume, lasting_volumes};
use crate::import::workload::ImportedWorkload;
use crate::knowledge::engines::{ENGINES, EngineFamily, KnownEngine, ROLE_VARIABLES, is_dataless_role, lists_word};
use crate::knowledge::image::image_program;
use crate::scan::scripts::basename;

/// Words in the names of images that work beside a store.
const TOOL_WORDS: &str = "exporter metrics proxy proxyv2 haproxy pgbouncer pgpool pooler router operator backup client";
const PROXIES: &str = "pgbouncer pgpool haproxy socat mongos mysqlrouter";
const CLIENTS: &str = "sleep tail cat cron crond psql pg_dump pg_dumpall pg_isready pg_receivewal pgbench redis-cli \
    valkey-cli redis-benchmark mysql mariadb mysqldump mongosh mongodump mc";
/// Words that may stand before the program of a command.
const LAUNCHERS: &str = "exec env tini dumb-init then else do while until if ! --";
/// The prefixes of the variables of Bitnami's and the official images.
const PREFIXES: [&str; 8] = ["REPMGR", "POSTGRESQL", "POSTGRES", "REDIS", "VALKEY", "MYSQL", "MARIADB", "MONGODB"];
const MAX_PODS: u64 = 10_000;

/// A workload that runs a store's server, a Sentinel, or both.
pub(in crate::import::stores) struct StoreServer<'a> {
    pub service: &'a str,
    pub workload: &'a ImportedWorkload,
    pub object: &'a Value,
    pub engine: &'static KnownEngine,
    /// The container of the server, or of the Sentinel if `is_sentinel`.
    pub main: ContainerView<'a>,
    pub is_sentinel: bool,
    /// A Sentinel beside the server.
    pub sentinel: Option<ContainerView<'a>>,
    pub init: Vec<ContainerView<'a>>,
    pub volumes: Vec<LastingVolume<'a>>,
}

/// The first word of each command. Start scripts are read by lines, so that one unusual construct hides nothing.
pub(super) fn started_programs<'v>(view: &'v ContainerView<'_>) -> impl Iterator<Item = &'v str> {
    let lines = view.scripts.iter().flat_map(ContainerText::code_lines);
    lines.flat_map(|line| line.split([';', '&', '|'])).filter_map(|command| {
        let words = command.split_whitespace().filter(|word| !word.contains('='));
        let mut words = words.map(|word| basename(word.trim_matches(['"', '\'']))).peekable();
        while words.next_if(|word| lists_word(LAUNCHERS, word)).is_some() {}
        let switches_user = words.next_if(|word| matches!(*word, "gosu" | "su-exec")).is_some();
        words.nth(usize::from(switches_user))
    })
}

fn image_has(container: &Value, test: impl Fn(&str) -> bool) -> bool {
    image_program(str_or_empty(&container["image"])).split(['-', '_']).any(test)
}

fn is_tool(container: &Value) -> bool {
    image_has(container, |word| lists_word(TOOL_WORDS, word))
}

fn declares_port(container: &Value, engine: &KnownEngine) -> bool {
    array_or_empty(&container["ports"]).iter().any(|port| port["containerPort"] == engine.port)
}

/// An image that is not listed needs the server's program, or two other marks.
fn find_engine(container: &Value) -> Option<&'static KnownEngine> {
    let program = basename(str_or_empty(&container["command"][0]));
    let has_marks = |engine: &&KnownEngine| {
        let mut paths = array_or_empty(&container["volumeMounts"]).iter().map(|it| str_or_empty(&it["mountPath"]));
        let marks = [
            declares_port(container, engine),
            image_has(container, |word| engine.is_plain_image(word)),
            paths.any(|path| engine.data_directories().any(|own| own != "/data" && is_within(path, own))),
            engine.family == EngineFamily::Postgres
                && array_or_empty(&container["env"]).iter().any(|variable| variable["name"] == "PGDATA"),
        ];
        engine.is_started_by(program) || marks.into_iter().filter(|mark| *mark).count() >= 2
    };
    let listed = KnownEngine::from_image(str_or_empty(&container["image"]));
    listed.or_else(|| ENGINES.iter().find(has_marks).filter(|_| !is_tool(container)))
}

fn runs_sentinel(view: &ContainerView<'_>) -> bool {
    image_has(view.container, |word| word == "sentinel")
        || view.words().any(|word| word == "--sentinel")
        || started_programs(view).any(|program| matches!(program, "redis-sentinel" | "valkey-sentinel"))
}

fn runs_server(view: &ContainerView<'_>, engine: &KnownEngine) -> bool {
    let starts = |list: &str| started_programs(view).any(|program| lists_word(list, program));
    let has_ports = !array_or_empty(&view.container["ports"]).is_empty();
    let has_data = view.mounts().any(|(_, path)| engine.data_directories().any(|own| is_within(path, own)));
    let keeps_entrypoint = array_or_empty(&view.container["command"]).is_empty()
        && command_line(view.container).first().is_none_or(|word| !word.ends_with("sh"));
    started_programs(view).any(|program| engine.is_started_by(program) || program.contains("entrypoint"))
        || !starts(PROXIES)
            && (declares_port(view.container, engine)
                || !starts(CLIENTS) && (keeps_entrypoint || has_ports || has_data))
}

impl<'a> StoreServer<'a> {
    pub(in crate::import::stores) fn find(
        objects: &NamespaceObjects<'a>,
        service: &'a str,
        workload: &'a ImportedWorkload,
    ) -> Option<Self> {
        if workload.fields.contains_key("job") || workload.kind == "DaemonSet" {
            return None;
        }
        // A server behind an application's container is a private sidecar, and the workload stays an application.
        let engine = find_engine(array_or_empty(&workload.pod["containers"]).iter().find(|it| !is_tool(it))?)?;
        let views = ContainerView::read_all(objects, workload, "containers").into_iter();
        let (mut sentinels, others): (Vec<_>, Vec<_>) = views
            .filter(|view| find_engine(view.container).is_some_and(|own| own.family == engine.family))
            .partition(|view| engine.family == EngineFamily::Redis && runs_sentinel(view));
        let server = others.into_iter().find(|view| runs_server(view, engine));
        let own = Self {
            service,
            workload,
            object: objects.find(&workload.kind, &workload.name),
            engine,
            is_sentinel: server.is_none(),
            main: server.or_else(|| sentinels.pop())?,
            sentinel: sentinels.pop(),
            init: ContainerView::read_all(objects, workload, "initContainers"),
            volumes: lasting_volumes(objects, service, workload),
        };
        let is_dataless = ROLE_VARIABLES.iter().filter_map(|name| own.variable(&[*name])).any(is_dataless_role);
        (!is_dataless).then_some(own)
    }

    /// The first variable that has one of these names after the prefix of an image.
    pub(in crate::import::stores) fn variable(&self, names: &[&str]) -> Option<&str> {
        let mut all = names.iter().flat_map(|name| PREFIXES.map(|prefix| format!("{prefix}_{name}")));
        all.find_map(|name| self.main.variable(&name).filter(|value| !value.is_empty()))
    }

    pub(in crate::import::stores) fn pods(&self) -> u32 {
        let scaled = self.workload.fields.get("replicas").and_then(|it| it.as_u64().or(it["min"].as_u64()));
        self.object["spec"]["replicas"].as_u64().or(scaled).unwrap_or(1).min(MAX_PODS) as u32
    }

    /// The containers that configure the server, in the order in which they run.
    pub(super) fn views(&self) -> impl Iterator<Item = &ContainerView<'a>> {
        self.init.iter().chain([&self.main])
    }

    /// The lasting volumes that may hold its data.
    pub(in crate::import::stores) fn data_volumes(&self) -> Vec<&LastingVolume<'a>> {
        let usual = |path: &str| self.engine.data_directories().any(|own| is_within(path, own) || is_within(own, path));
        let stated = self.variable(&["DATA_DIR"]).or(self.main.variable("PGDATA")).filter(|it| !it.contains('$'));
        let mounts = |test: &dyn Fn(&str) -> bool| {
            Vec::from_iter(self.main.mounts().filter(|(_, path)| test(path)).map(|(name, _)| name))
        };
        // A setting that names a mount may move the data there.
        let is_named = |path: &str| self.main.mentions(path) || self.main.files.iter().any(|it| it.mentions(path));
        let has_usual_layout = self.engine.is_plain_image(self.main.image())
            && self.engine.family != EngineFamily::Other
            && self.main.missing.is_empty();
        let layout = ImageLayout::find(&self.main);
        let names = match stated.or(layout.as_ref().and_then(|it| it.directory.as_deref())) {
            Some(path) if layout.as_ref().is_some_and(|it| it.hides(&self.main, path)) => Vec::new(),
            Some(path) => Vec::from_iter(self.main.volume_at(path)),
            None if has_usual_layout || !mounts(&usual).is_empty() => mounts(&|path| usual(path) || is_named(path)),
            None => mounts(&|_| true),
        };
        self.volumes.iter().filter(|volume| names.contains(&volume.name)).collect()
    }

    /// A sentence for each object that may configure the server and that the sources lack.
    pub(super) fn unread_settings(&self) -> Vec<String> {
        let missing = self.views().chain(&self.sentinel).flat_map(|view| &view.missing);
        let configures = |path: &str| {
            let mut words = command_line(self.main.container).into_iter();
            path.contains("conf") || words.any(|word| is_within(word, path) && word.ends_with(".conf"))
        };
        let missing = missing.filter(|(kind, _, path)| *kind == "ConfigMap" || configures(path));
        let mut all =
            Vec::from_iter(missing.map(|(kind, name, _)| format!("its settings in {kind} {name} were not read")));
        all.sort();
        all.dedup();
        all
    }

    /// Whether the sources show all of its settings, so that an absent one has its default.
    pub(super) fn is_transparent(&self) -> bool {
        let is_hidden = |program: &str| {
            program.ends_with(".sh")
                && program != "docker-entrypoint.sh"
                && self.main.scripts.iter().all(|script| script.name != program)
        };
        self.engine.is_plain_image(self.main.image())
            && self.unread_settings().is_empty()
            && !started_programs(&self.main).any(is_hidden)
    }
}
