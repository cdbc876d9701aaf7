//! Finds the container of a workload that runs a store, and tells it from clients with the same image.

pub(crate) mod layout;
mod redis_directives;
mod redis_files;

use crate::knowledge::catalog::catalog;
use crate::knowledge::engines::{EngineFamily, KnownEngine, ROLE_VARIABLES, is_dataless_role, lists_word};
use crate::knowledge::image::image_program;
use crate::kubernetes::rendered_pods::RenderedPod;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{
    ContainerText, ContainerView, FindObject, ServerSettings, WorkloadPod, command_line, is_on, is_within,
};
use crate::scan::shell::expansion::basename;

/// Words in the names of images that work beside a store.
const TOOL_WORDS: &str = "exporter metrics proxy proxyv2 haproxy pgbouncer pgpool pooler router operator backup client";
const PROXIES: &str = "pgbouncer pgpool haproxy socat mongos mysqlrouter";
const CLIENTS: &str = "sleep tail cat cron crond psql pg_dump pg_dumpall pg_isready pg_receivewal pgbench redis-cli \
    valkey-cli redis-benchmark mysql mariadb mysqldump mongosh mongodump mc";
/// Words that may stand before the program of a command.
const LAUNCHERS: &str = "exec env tini dumb-init then else do while until if ! --";
/// The prefixes of the variables of Bitnami's and the official images.
const PREFIXES: [&str; 8] = [
    "REPMGR",
    "POSTGRESQL",
    "POSTGRES",
    "REDIS",
    "VALKEY",
    "MYSQL",
    "MARIADB",
    "MONGODB",
];

/// A workload that runs a store's server, a Sentinel, or both.
pub(crate) struct ServerPod<'a, T> {
    pub pod: WorkloadPod<'a, T>,
    pub engine: &'static KnownEngine,
    /// The container of the server, or of the Sentinel if `is_sentinel`.
    pub main: ContainerView<'a, T>,
    pub is_sentinel: bool,
    /// A Sentinel beside the server.
    pub sentinel: Option<ContainerView<'a, T>>,
    pub init: Vec<ContainerView<'a, T>>,
    /// Set if the server is known to load no configuration file. It has the mounted ones, which `main` then lacks.
    pub unloaded_files: Option<Vec<ContainerText<'a>>>,
}

/// The first word of each command. Start scripts are read by lines, so that one unusual construct hides nothing.
pub(crate) fn started_programs<'v, T: ObjectTree>(view: &'v ContainerView<'_, T>) -> impl Iterator<Item = &'v str> {
    let lines = view.scripts.iter().flat_map(ContainerText::code_lines);
    lines
        .flat_map(|line| line.split([';', '&', '|']))
        .filter_map(|command| {
            let words = command.split_whitespace().filter(|word| !word.contains('='));
            let mut words = words.map(|word| basename(word.trim_matches(['"', '\'']))).peekable();
            while words.next_if(|word| lists_word(LAUNCHERS, word)).is_some() {}
            let switches_user = words.next_if(|word| matches!(*word, "gosu" | "su-exec")).is_some();
            words.nth(usize::from(switches_user))
        })
}

fn setting_words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '_'));
    words
        .map(|word| word.trim_start_matches('-'))
        .filter(|word| !word.is_empty())
}

fn image_has<T: ObjectTree>(container: &T, test: impl Fn(&str) -> bool) -> bool {
    image_program(container.text("image")).split(['-', '_']).any(test)
}

pub(crate) fn is_tool<T: ObjectTree>(container: &T) -> bool {
    image_has(container, |word| lists_word(TOOL_WORDS, word))
}

fn declares_port<T: ObjectTree>(container: &T, engine: &KnownEngine) -> bool {
    container
        .at("ports")
        .items()
        .iter()
        .any(|port| port.at("containerPort").literal().parse() == Ok(engine.port))
}

/// An image that is not listed needs the server's program, or two other marks.
fn find_engine<T: ObjectTree>(container: &T) -> Option<&'static KnownEngine> {
    let program = basename(container.at("command").items().first().map_or("", |word| word.text("")));
    let has_marks = |engine: &&KnownEngine| {
        let mut paths = container
            .at("volumeMounts")
            .items()
            .iter()
            .map(|mount| mount.text("mountPath"));
        let is_listening = declares_port(container, engine);
        let marks = [
            is_listening,
            image_has(container, |word| {
                engine.is_plain_image(word) || is_listening && word == "db"
            }),
            paths.any(|path| {
                engine
                    .directories
                    .iter()
                    .any(|directory| directory != "/data" && is_within(path, directory))
            }),
            engine.family == EngineFamily::Postgres
                && container
                    .at("env")
                    .items()
                    .iter()
                    .any(|variable| variable.text("name") == "PGDATA"),
        ];
        engine.is_started_by(program) || marks.into_iter().filter(|mark| *mark).count() >= 2
    };
    let listed = KnownEngine::from_image(container.text("image"));
    listed.or_else(|| catalog().engines.iter().find(has_marks).filter(|_| !is_tool(container)))
}

fn runs_sentinel<T: ObjectTree>(view: &ContainerView<'_, T>) -> bool {
    image_has(view.container, |word| word == "sentinel")
        || view.words().any(|word| word == "--sentinel")
        || started_programs(view).any(|program| matches!(program, "redis-sentinel" | "valkey-sentinel"))
}

fn runs_server<T: ObjectTree>(view: &ContainerView<'_, T>, engine: &KnownEngine) -> bool {
    let starts = |list: &str| started_programs(view).any(|program| lists_word(list, program));
    let has_ports = !view.container.at("ports").items().is_empty();
    let has_data = view
        .mounts()
        .any(|(_, path)| engine.directories.iter().any(|directory| is_within(path, directory)));
    let keeps_entrypoint = view.container.at("command").items().is_empty()
        && command_line(view.container)
            .first()
            .is_none_or(|word| !word.ends_with("sh"));
    started_programs(view).any(|program| engine.is_started_by(program) || program.contains("entrypoint"))
        || !starts(PROXIES)
            && (declares_port(view.container, engine)
                || !starts(CLIENTS) && (keeps_entrypoint || has_ports || has_data))
}

impl<'a, T: ObjectTree> ServerPod<'a, T> {
    /// Reads the server of this container's engine, from this container on.
    pub(crate) fn read(pod: WorkloadPod<'a, T>, find: FindObject<'_, 'a, T>, first: &T) -> Option<Self> {
        Self::read_any(pod, find, first).filter(Self::keeps_data)
    }

    /// Whether a container runs a server that keeps its data in another store, as Vault can in Consul.
    pub(crate) fn delegates_data(pod: WorkloadPod<'a, T>, find: FindObject<'_, 'a, T>, first: &T) -> bool {
        KnownEngine::from_image(first.text("image"))
            .is_some_and(|engine| !engine.stores_with.is_empty() && declares_port(first, engine))
            && Self::read_any(pod, find, first).is_some_and(|server| !server.keeps_data())
    }

    fn keeps_data(&self) -> bool {
        self.engine.stores_with.is_empty() || self.has_any_setting(&self.engine.stores_with)
    }

    fn read_any(pod: WorkloadPod<'a, T>, find: FindObject<'_, 'a, T>, first: &T) -> Option<Self> {
        if let Some(rendered) = RenderedPod::from_labels(pod.object.at("spec.template.metadata.labels")) {
            return Self::read_rendered(pod, find, rendered)
                .filter(|server| std::ptr::eq(server.main.container, first));
        }

        let engine = find_engine(first)?;
        let (mut sentinels, others): (Vec<_>, Vec<_>) = ContainerView::read_all(&pod, find, "containers")
            .into_iter()
            .skip_while(|view| !std::ptr::eq(view.container, first))
            .filter(|view| find_engine(view.container).is_some_and(|other| other.family == engine.family))
            .partition(|view| engine.family == EngineFamily::Redis && runs_sentinel(view));
        let main = others.into_iter().find(|view| runs_server(view, engine));
        let mut server = Self {
            engine,
            is_sentinel: main.is_none(),
            main: main.or_else(|| sentinels.pop())?,
            sentinel: sentinels.pop(),
            init: ContainerView::read_all(&pod, find, "initContainers"),
            unloaded_files: None,
            pod,
        };
        server.set_unloaded_files_aside();
        let is_dataless = ROLE_VARIABLES
            .iter()
            .filter_map(|name| server.variable(&[*name]))
            .any(is_dataless_role);

        (!is_dataless).then_some(server)
    }

    /// hagen gives the containers of its own servers fixed names.
    fn read_rendered(pod: WorkloadPod<'a, T>, find: FindObject<'_, 'a, T>, rendered: RenderedPod<'_>) -> Option<Self> {
        let (engine, container) = rendered.role.server()?;
        let mut views = ContainerView::read_all(&pod, find, "containers");
        let mut take = |name: &str| {
            let at = views.iter().position(|view| view.container.text("name") == name)?;
            Some(views.remove(at))
        };
        Some(Self {
            engine: KnownEngine::from_name(engine)?,
            main: take(container)?,
            is_sentinel: false,
            sentinel: take("sentinel"),
            init: ContainerView::read_all(&pod, find, "initContainers"),
            unloaded_files: None,
            pod,
        })
    }

    /// Whether a flag, a variable or a file has the words of one of these settings in a row, in any syntax.
    pub(crate) fn has_any_setting(&self, settings: &[String]) -> bool {
        let mut words = Vec::new();
        for view in self.views() {
            // A mounted script that nothing starts may be meant for another mode.
            let texts = view
                .scripts
                .iter()
                .chain(view.files.iter().filter(|file| !file.is_script()));
            let lines = texts
                .flat_map(ContainerText::code_lines)
                .filter(|line| !line.starts_with("//"));
            let set = view.variables.iter().filter(|(_, value)| value.as_deref() != Some(""));
            let variables = set.flat_map(|(name, value)| [name.as_str(), value.as_deref().unwrap_or_default()]);
            words.extend(lines.chain(variables).flat_map(setting_words));
        }
        let mut wanted = settings.iter().map(|setting| Vec::from_iter(setting_words(setting)));
        wanted.any(|wanted| !wanted.is_empty() && words.windows(wanted.len()).any(|found| found == wanted))
    }

    /// The first variable that has one of these names after the prefix of an image.
    pub(crate) fn variable(&self, names: &[&str]) -> Option<&str> {
        let mut all = names
            .iter()
            .flat_map(|name| PREFIXES.map(|prefix| format!("{prefix}_{name}")));
        all.find_map(|name| self.main.variable(&name).filter(|value| !value.is_empty()))
    }

    /// The containers that configure the server, in the order in which they run. An init container can do so only
    /// through a file.
    pub(crate) fn views(&self) -> impl Iterator<Item = &ContainerView<'a, T>> {
        let init = self.init.iter().filter(|_| self.unloaded_files.is_none());
        init.chain([&self.main])
    }

    /// Whether a Redis is told to keep an append-only file. `None` if its image decides.
    pub(crate) fn appends_to_log(&self) -> Option<bool> {
        let setting = ServerSettings::new(self.views()).find(&["appendonly"]);
        self.variable(&["AOF_ENABLED"])
            .or(setting.as_ref().map(|found| found.word(0)))
            .map(is_on)
    }

    /// Whether a mount may hold the server's configuration.
    fn is_configured_from(&self, path: &str) -> bool {
        let mut words = command_line(self.main.container)
            .into_iter()
            .flat_map(|word| word.split('='));
        path.contains("conf")
            || path.ends_with(".cnf")
            || words.any(|word| is_within(word, path) && word.ends_with(".conf"))
    }

    /// A sentence for each object that may configure the server and that the sources lack.
    pub(crate) fn unread_settings(&self) -> Vec<String> {
        let missing = self.views().chain(&self.sentinel).flat_map(|view| &view.missing);
        let missing = missing.filter(|object| object.kind == "ConfigMap" || self.is_configured_from(object.mount_path));
        let mut all = Vec::from_iter(
            missing.map(|object| format!("its settings in {} {} were not read", object.kind, object.name)),
        );
        all.sort();
        all.dedup();
        all
    }

    /// Whether the sources show all of its settings, so that an absent one has its default.
    pub(crate) fn is_transparent(&self) -> bool {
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
