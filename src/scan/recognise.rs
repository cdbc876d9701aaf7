//! Tells the kind of a file from its content and name.

use super::File;
use super::kind::Kind;
use super::prometheus::has_rules;
use super::route53::api::health_check_nodes;
use super::shell;
use crate::document::stream::split_stream;
use crate::document::{Node, NodeKind, Source, Span};
use crate::kubernetes::lists::{has_object_shape, with_defaults};
use crate::kubernetes::tree::ObjectTree;

pub(super) enum FileSyntax {
    /// YAML or JSON; the documents determine the kind.
    Yaml,
    /// Line by line.
    Lines(Kind),
    Unknown,
}

fn lowercase_basename(name: &str) -> String {
    name.rsplit('/').next().unwrap_or(name).to_ascii_lowercase()
}

const TEMPLATE_SUFFIXES: [&str; 12] = [
    ".dist",
    ".erb",
    ".example",
    ".j2",
    ".jinja",
    ".jinja2",
    ".sample",
    ".skel",
    ".template",
    ".tmpl",
    ".tpl",
    ".tftpl",
];

/// Returns `patroni.yml` for `patroni.yml.j2`.
pub(super) fn strip_template_suffix(name: &str) -> Option<&str> {
    TEMPLATE_SUFFIXES.iter().find_map(|end| name.strip_suffix(end))
}

/// Whether the extension marks a template, which still has placeholders.
pub(crate) fn is_template_name(name: &str) -> bool {
    strip_template_suffix(&lowercase_basename(name)).is_some()
}

/// The program that reads a YAML file of this name. Top-level lists, such as Ansible tasks, do not count.
pub(crate) fn expected_program(source: &Source) -> Option<&'static str> {
    let name = lowercase_basename(&source.name);
    let name = strip_template_suffix(&name).unwrap_or(&name);
    let (stem, _) = name
        .rsplit_once('.')
        .filter(|(_, end)| matches!(*end, "yml" | "yaml"))?;
    let is_list = source
        .text
        .lines()
        .find(|line| line.starts_with(|c: char| !c.is_whitespace() && c != '#'));
    let known = [
        ("patroni", "Patroni"),
        ("alertmanager", "Alertmanager"),
        ("etcd", "etcd"),
    ];
    let (_, program) = known.into_iter().find(|(start, _)| stem == *start)?;
    is_list.is_some_and(|line| !line.starts_with('-')).then_some(program)
}

/// Whether it is a finding that a text is not YAML, although none of its documents could be read.
pub(super) fn must_parse(source: &Source) -> bool {
    if has_yaml_extension(&source.name) {
        may_be_known(source)
    } else {
        (source.name == "-" || looks_like_tree(&source.text)) && has_known_keys(&source.text)
    }
}

/// Includes `.json`, and ignores a template suffix.
pub(super) fn has_yaml_extension(name: &str) -> bool {
    let name = lowercase_basename(name);
    let name = strip_template_suffix(&name).unwrap_or(&name);
    [".yaml", ".yml", ".json"].iter().any(|end| name.ends_with(end))
}

/// Uses the name if it is well known, and otherwise the content.
pub(super) fn detect_syntax(source: &Source) -> FileSyntax {
    let name = lowercase_basename(&source.name);
    // Jsonnet is sometimes saved as `.json`.
    if name.ends_with(".json") && source.text.trim_start().starts_with("local ") {
        return FileSyntax::Unknown;
    }
    if has_yaml_extension(&source.name) {
        return FileSyntax::Yaml;
    }
    if let Some(kind) = shell::detect_kind(strip_template_suffix(&name).unwrap_or(&name), &source.text) {
        return FileSyntax::Lines(kind);
    }
    if is_program(strip_template_suffix(&name).unwrap_or(&name), &source.text) {
        return FileSyntax::Unknown;
    }
    // A name may speak of what a file is about: `pgbouncer-service` is an object, `postgresql` a file of Patroni.
    if is_mostly_yaml(&source.text) || name == "-" && looks_like_tree(&source.text) && has_known_keys(&source.text) {
        return FileSyntax::Yaml;
    }
    let has = |part: &str| name.contains(part);
    let named = match () {
        () if has("pg_hba") => Some(Kind::PgHba),
        () if has("pgbackrest") => Some(Kind::Pgbackrest),
        () if has("pgbouncer") => Some(Kind::Pgbouncer),
        () if has("haproxy") => Some(Kind::Haproxy),
        () if has("sentinel") => Some(Kind::Sentinel),
        () if has("postgresql") && (has(".conf") || has(".auto")) => Some(Kind::Postgres),
        () if (has("redis") || has("valkey")) && has(".conf") => Some(Kind::Redis),
        () => None,
    };
    // Saved output and patches may hold objects, but a few lines in them make no configuration file.
    let quotes = [".diff", ".out", ".patch", ".spec"]
        .iter()
        .any(|end| name.ends_with(end));
    let fits = |kind: &Kind| {
        !has_other_syntax(*kind, &source.text)
            && (!matches!(kind, Kind::Redis | Kind::Sentinel) || may_be_of_redis(&source.text))
    };
    // No list has the extensions of all languages, and two lines of a program may begin like settings.
    let are_settings =
        || has_extension_of_settings(strip_template_suffix(&name).unwrap_or(&name)) || lacks_code_syntax(&source.text);
    // A pipe has no name to confirm a short file.
    let least = if name == "-" && content_lines(&source.text).nth(5).is_none() {
        1
    } else {
        2
    };
    match named
        .filter(fits)
        .or_else(|| kind_from_lines(&source.text, least).filter(|kind| !quotes && fits(kind)))
        .filter(|_| are_settings())
    {
        Some(kind) => FileSyntax::Lines(kind),
        None if looks_like_tree(&source.text) => FileSyntax::Yaml,
        None => FileSyntax::Unknown,
    }
}

/// Whether three of four lines lack the punctuation of a program, outside quotes and comments.
fn lacks_code_syntax(text: &str) -> bool {
    let is_code = |line: &&str| {
        let code = line.split(['\'', '"', '#']).next().unwrap_or(line).trim_end();
        !code.contains("{{") && code.contains(['(', '{', '}']) || line.ends_with([':', ',', ')', ';'])
    };
    content_lines(text).filter(is_code).count() * 4 <= content_lines(text).count()
}

/// Whether a name has no extension, or one that people give to settings or to their copies: `redis.conf.prod`,
/// `server.txt`.
fn has_extension_of_settings(name: &str) -> bool {
    const ENDS: [&str; 8] = ["cfg", "cnf", "conf", "config", "in", "ini", "properties", "txt"];
    name.split_once('.')
        .is_none_or(|(_, ends)| ends.split(['.', '-', '_', '~']).any(|end| ENDS.contains(&end)))
}

/// The lines that are neither empty nor comments, without their indentation.
fn content_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
}

/// Whether a text has a directive of Redis or Sentinel, or nothing but comments, and none of the blocks that other
/// programs have.
fn may_be_of_redis(text: &str) -> bool {
    const WORDS: &str = "aclfile bind daemonize databases dbfilename dir hz include loadmodule logfile loglevel \
        masterauth masteruser maxclients pidfile port primaryauth protected-mode rename-command requirepass save \
        sentinel supervised tcp-backlog tcp-keepalive unixsocket user";
    const STARTS: &str = "active aof- append client- cluster- hash-max- io-threads latency- lazyfree- list-max- lua- \
        maxmemory min-replicas- min-slaves- notify- rdb repl slave slowlog- stop-writes- tls-";
    let is_directive = |line: &str| {
        let Some((word, value)) = line.split_once(char::is_whitespace) else {
            return false;
        };
        let word = word.to_ascii_lowercase();
        WORDS.split(' ').any(|known| known == word)
            || STARTS.split(' ').any(|start| word.starts_with(start)) && !word.ends_with(':')
            // In HAProxy, a keyword follows `timeout`.
            || word == "timeout" && !value.trim_start().starts_with(char::is_alphabetic)
    };
    let is_block = |line: &str| {
        line == "}"
            || ["</", "backend ", "frontend ", "listen "]
                .iter()
                .any(|start| line.starts_with(start))
    };
    content_lines(text).next().is_none() || content_lines(text).any(is_directive) && !content_lines(text).any(is_block)
}

/// Whether most lines are in a syntax that a kind does not have. Clients and supervisors name their files after the
/// server, too.
fn has_other_syntax(kind: Kind, text: &str) -> bool {
    let has_assignments = matches!(kind, Kind::Pgbackrest | Kind::Pgbouncer | Kind::Postgres);
    let is_other = |line: &&str| {
        let mut words = line.split_whitespace();
        let assigns = words.next().is_some_and(|word| word.contains('=')) || words.next() == Some("=");
        let code = line.split(" #").next().unwrap_or(line).trim_end();
        code.ends_with([';', '{']) || code == "}" || !has_assignments && (assigns || line.starts_with(['[', '<']))
    };
    // Template statements do not indicate the output's syntax.
    let is_content =
        |line: &&str| !line.is_empty() && !["#", ";", "{", "<%"].iter().any(|start| line.starts_with(start));
    let lines = || text.lines().map(str::trim).filter(is_content);
    lines().filter(is_other).count() * 2 > lines().count()
}

/// Whether a file is source code or prose, which may contain any configuration keyword.
fn is_program(name: &str, text: &str) -> bool {
    const ENDS: &str = "adoc awk bash bat c cc clj cpp cs css csv cue dart erl ex exs go gradle groovy h hcl hpp hs \
                        htm html java js jsonnet jsx kt l log lua m4 md mdx mk nix php pl pm po pp proto ps1 py r rb \
                        rs rst scala service sgml sh source sql svg swift t tcl tex tf tfvars ts tsx vue xml y";
    // Escapes are those of a recorded terminal.
    text.starts_with("#!")
        || text.contains('\u{1b}')
        || name
            .split(['.', '-', '_'])
            .any(|word| matches!(word, "containerfile" | "dockerfile"))
        || name
            .rsplit_once('.')
            .is_some_and(|(_, end)| ENDS.split(' ').any(|known| known == end))
}

/// Whether a text that cannot be read as YAML seems to be for a program that is known here: others may well read what
/// this reader does not, such as JSON with comments.
fn may_be_known(source: &Source) -> bool {
    // Users are notified of skipped templates. In JSON, braces are mostly in dashboard strings.
    let has_marks = ["#cloud-config", "{{", "{%"]
        .iter()
        .any(|mark| source.text.contains(mark));
    has_marks && !source.name.ends_with(".json") || has_known_keys(&source.text)
}

/// Whether a text has the keys of a kind that hagen checks.
pub(super) fn has_known_keys(text: &str) -> bool {
    let has = |key: &str| {
        text.lines()
            .map(|line| line.trim_start_matches([' ', '\t', '-', '"', '{', ',']))
            .any(|line| {
                line.strip_prefix(key)
                    .is_some_and(|rest| rest.trim_start_matches('"').trim_start().starts_with(':'))
            })
    };
    [
        ("apiVersion", "kind"),
        ("groups", "rules"),
        ("route", "receivers"),
        ("bootstrap", "postgresql"),
        ("scope", "postgresql"),
    ]
    .iter()
    .any(|(first, other)| has(first) && has(other))
        || ["ResourceRecordSet", "HealthCheckConfig", "initial-cluster"]
            .iter()
            .any(|key| has(key))
}

/// Whether a line has an authentication method where pg_hba.conf expects one.
fn is_hba_rule(line: &str) -> bool {
    const METHODS: [&str; 13] = [
        "bsd",
        "cert",
        "gss",
        "ident",
        "ldap",
        "md5",
        "pam",
        "password",
        "peer",
        "radius",
        "reject",
        "scram-sha-256",
        "trust",
    ];
    let mut words = line.split_whitespace().skip(3);
    words.any(|word| METHODS.contains(&word) || word.contains("{{"))
}

/// The kind whose words most of the lines begin with; `least` of them must be there.
fn kind_from_lines(text: &str, least: usize) -> Option<Kind> {
    const WORDS: [(Kind, &[&str]); 7] = [
        (
            Kind::Redis,
            &[
                "port ",
                "appendonly ",
                "appendfsync ",
                "cluster-enabled ",
                "cluster-node-timeout ",
                "maxmemory ",
                "maxmemory-policy ",
                "save ",
                "replicaof ",
                "dir ",
                "requirepass ",
                "masterauth ",
                "min-replicas-",
                "protected-mode ",
                "repl-",
                "stop-writes-on-bgsave-error ",
            ],
        ),
        (
            Kind::Sentinel,
            &[
                "sentinel monitor ",
                "sentinel down-after-milliseconds ",
                "sentinel failover-timeout ",
            ],
        ),
        (
            Kind::Postgres,
            &[
                "autovacuum",
                "checkpoint_timeout",
                "fsync ",
                "fsync=",
                "full_page_writes",
                "listen_addresses",
                "max_slot_wal_keep_size",
                "max_wal_size",
                "recovery_target",
                "restore_command",
                "wal_keep_",
                "wal_log_hints",
                "wal_level",
                "max_wal_senders",
                "hot_standby",
                "shared_buffers",
                "max_connections",
                "synchronous_commit",
                "archive_mode",
                "archive_timeout",
                "archive_command",
                "primary_conninfo",
                "max_replication_slots",
                "synchronous_standby_names",
            ],
        ),
        (
            Kind::PgHba,
            &[
                "host ",
                "hostssl ",
                "local ",
                "host\t",
                "hostssl\t",
                "local\t",
                "hostnossl ",
            ],
        ),
        (Kind::Pgbackrest, &["[global]", "[global:"]),
        (
            Kind::Pgbouncer,
            &[
                "[pgbouncer]",
                "[databases]",
                "pool_mode",
                "max_client_conn",
                "auth_type",
                "listen_port",
            ],
        ),
        (
            Kind::Haproxy,
            &[
                "backend ",
                "frontend ",
                "listen ",
                "defaults",
                "global",
                "option httpchk",
                "http-check ",
            ],
        ),
    ];
    let lines = || text.lines().map(str::trim_start);
    let has_sections = lines().any(|line| line.starts_with('[') && line.trim_end().ends_with(']'));
    // Sentinel shares its other directives with Redis.
    let monitors = lines().any(|line| line.starts_with("sentinel monitor "));
    let count = |kind: Kind, words: &[&str]| {
        let begins = |line: &&str| words.iter().any(|word| line.starts_with(word));
        let is_one = |line: &&str| match kind {
            Kind::Pgbackrest => begins(line) || is_numbered(line),
            // postgresql.conf has no sections.
            Kind::Postgres => begins(line) && !has_sections,
            Kind::PgHba => begins(line) && is_hba_rule(line),
            Kind::Redis if monitors => false,
            Kind::Sentinel if monitors => ["sentinel ", "port ", "dir "].iter().any(|word| line.starts_with(word)),
            // `port = 80` is of another language.
            Kind::Redis | Kind::Haproxy => begins(line) && line.split_whitespace().nth(1) != Some("="),
            _ => begins(line),
        };
        lines().filter(is_one).count()
    };
    let counted = WORDS.iter().map(|(kind, words)| (count(*kind, words), *kind));
    counted
        .filter(|(count, _)| *count >= least)
        .max_by_key(|(count, kind)| (*count, std::cmp::Reverse(*kind)))
        .map(|(_, kind)| kind)
}

/// Whether a line is an option of one repository or server of pgBackRest: `repo3-path=…`.
fn is_numbered(line: &str) -> bool {
    let behind = line.strip_prefix("repo").or_else(|| line.strip_prefix("pg"));
    behind
        .and_then(|rest| rest.split_once('-'))
        .is_some_and(|(number, option)| {
            !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit()) && option.contains('=')
        })
}

/// Whether a text is YAML whatever its name is: most lines that are not indented are keys, and there are two of them.
fn is_mostly_yaml(text: &str) -> bool {
    let mut keys = 0usize;
    let mut others = 0usize;
    for line in text
        .lines()
        .filter(|line| !line.starts_with([' ', '\t', '#', '-', '{', '}', ']']))
    {
        let key = line.split_once(':').filter(|(key, rest)| {
            let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '"');
            !key.is_empty() && key.chars().all(plain) && (rest.trim().is_empty() || rest.starts_with(' '))
        });
        match key {
            Some(_) => keys += 1,
            None => others += usize::from(!line.trim().is_empty()),
        }
    }
    keys >= 2 && keys > others
}

/// Whether a text of no telling name is worth reading as YAML: its first line with content is a key or a brace.
fn looks_like_tree(text: &str) -> bool {
    let start = split_stream(text).first().map_or(0, |part| part.range.start);
    content_lines(&text[start..]).next().is_some_and(|line| {
        line.starts_with('{')
            || line.starts_with('[') && text.contains("\"apiVersion\"")
            || line.split_whitespace().next() == Some("---")
            || line.split_once(':').is_some_and(|(key, rest)| {
                (rest.is_empty() || rest.starts_with(' ')) && !key.contains(char::is_whitespace)
            })
    })
}

/// Kustomize accepts its own file without `apiVersion` and `kind`.
pub(super) fn with_implied_kind(source: &Source, document: Node) -> Node {
    let is_kustomization = matches!(
        source.name.rsplit('/').next(),
        Some("kustomization.yaml" | "kustomization.yml" | "Kustomization")
    );
    if !is_kustomization || document.get("kind").is_some() {
        return document;
    }
    with_defaults(
        document,
        &[
            ("apiVersion", "kustomize.config.k8s.io/v1beta1"),
            ("kind", "Kustomization"),
        ],
    )
}

/// Of the documents of a source that no reader took, those that stand beside manifests or have the shape of one.
pub(super) fn untyped_documents(skipped: &[Node], read: &[File]) -> Vec<Span> {
    let has_manifests = read.iter().any(|file| file.kind == Kind::Kubernetes);
    let maps = skipped.iter().filter(|document| document.entries().next().is_some());
    maps.filter(|document| has_manifests || has_object_shape(document))
        .map(|document| document.span)
        .collect()
}

pub(super) fn kind_from_tree(tree: &Node) -> Option<Kind> {
    let has = |key: &str| tree.get(key).is_some();
    // A chart's values use the same keys as the program that it installs.
    let of_chart = || {
        let switched = tree.get("postgresql").is_some_and(|part| part.get("enabled").is_some());
        switched
            || ["image", "replicaCount", "fullnameOverride", "nameOverride"]
                .iter()
                .any(|key| has(key))
    };
    let of_patroni = || {
        [
            "bootstrap",
            "consul",
            "etcd",
            "etcd3",
            "kubernetes",
            "postgresql",
            "raft",
            "restapi",
            "zookeeper",
        ]
        .iter()
        .any(|key| has(key))
    };
    let is_rules = |groups: &Node| match &groups.kind {
        NodeKind::List(items) => items
            .iter()
            .all(|group| group.get("rules").is_some() || group.get("name").is_some()),
        _ => false,
    };
    match () {
        () if has("apiVersion") && has("kind") => Some(Kind::Kubernetes),
        () if has("Changes") || has("ChangeBatch") || has("ResourceRecordSets") => Some(Kind::Route53Changes),
        () if health_check_nodes(tree).next().is_some() => Some(Kind::Route53HealthCheck),
        () if tree.get("groups").is_some_and(is_rules) || has_rules(tree) => Some(Kind::PrometheusRules),
        () if has("route") && has("receivers") => Some(Kind::Alertmanager),
        () if of_chart() => None,
        () if tree
            .get("bootstrap")
            .is_some_and(|bootstrap| bootstrap.get("dcs").is_some()) =>
        {
            Some(Kind::Patroni)
        }
        () if has("scope") && of_patroni() || has("postgresql") && (has("bootstrap") || has("restapi")) => {
            Some(Kind::Patroni)
        }
        () if has("initial-cluster") || has("data-dir") && has("listen-client-urls") => Some(Kind::Etcd),
        () => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scan::FileSet;

    fn detected_kinds(name: &str, text: &str) -> Vec<Kind> {
        FileSet::read([(name.to_owned(), text.to_owned())])
            .files
            .iter()
            .map(|file| file.kind)
            .collect()
    }

    #[test]
    fn content_determines_kind() {
        let patroni = "scope: main\nrestapi:\n  listen: 0.0.0.0:8008\npostgresql:\n  parameters:\n    \
                       max_connections: 100\n    wal_level: replica\n";
        for name in [
            "patroni.yml",
            "patroni.yml.j2",
            "patroni.tpl",
            "postgresql.conf.example",
            "postgresql",
            "a/patroni",
        ] {
            assert_eq!(detected_kinds(name, patroni), [Kind::Patroni], "{name}");
        }
        assert_eq!(
            detected_kinds("conf.tmpl", "[global]\nrepo3-path=/backup\n"),
            [Kind::Pgbackrest]
        );
        assert_eq!(
            detected_kinds("conf", "repo3-path=/backup\nrepo3-type=s3\n"),
            [Kind::Pgbackrest]
        );
        assert_eq!(
            detected_kinds("server.conf.j2", "wal_level = replica\nmax_connections = {{ most }}\n"),
            [Kind::Postgres]
        );
        assert_eq!(
            detected_kinds("rules", "local all all peer\nhost all all 10.0.0.0/8 scram-sha-256\n"),
            [Kind::PgHba]
        );
        assert_eq!(
            detected_kinds("backup", "#!/usr/bin/lua\nlocal name = 1\nlocal path = 2\n"),
            []
        );
        assert_eq!(detected_kinds("functions", "local name=$1\nlocal path=$2\n"), []);
        assert_eq!(
            detected_kinds("notes.txt", "Note: this is a text.\nIt goes on.\nAnd on.\n"),
            []
        );
    }

    #[test]
    fn a_file_that_is_only_named_after_a_server_is_not_its_configuration() {
        for (name, text) in [
            (
                "history_redis.conf",
                "servers = cache:6379; # where\ncompress = true;\n",
            ),
            ("redis.conf", "[program:redis]\ncommand=redis-server # all\n"),
            ("redis.conf", "upstream redis {\n  server cache:6379; # one\n}\n"),
            ("haproxy.conf", "[[inputs.haproxy]]\n  servers = [\"a\"]\n"),
            ("site.conf", "server {\n  listen 80;\n  listen 443;\n}\n"),
            (
                "agent.conf",
                "<match a>\n  port 1\n  mode fast # why\n  tag a\n</match>\n<match b>\n  port 2\n</match>\n",
            ),
            ("02autoremove-postgresql", "APT\nNeverAutoRemove\n"),
            ("Dockerfile.sentinel", "FROM redis:8\nEXPOSE 26379 # its port\n"),
        ] {
            assert_eq!(detected_kinds(name, text), [], "{text}");
        }
        assert_eq!(
            detected_kinds("redis.conf", "requirepass a=b\nhz = 10\n"),
            [Kind::Redis]
        );
        assert_eq!(
            detected_kinds("redis.conf.j2", "{% if a %}\nhz {{ hz }}\n{% endif %}\n"),
            [Kind::Redis]
        );
    }

    #[test]
    fn a_program_with_an_unknown_extension_is_not_read_as_settings() {
        let settings = "max_connections = 10\nwal_level = replica\n";
        let program = "read(file)\n".repeat(2) + settings;
        assert_eq!(
            [
                detected_kinds("parse.v", &program),
                detected_kinds("haproxy.v", "read(file)\n")
            ],
            [[]; 2]
        );
        for (name, text) in [
            ("main.settings", settings),
            ("postgresql.auto", "fsync = off\n"),
            ("main.conf.live", &program),
            ("main", &program),
        ] {
            assert_eq!(detected_kinds(name, text), [Kind::Postgres], "{name}");
        }
    }

    #[test]
    fn a_fault_in_the_json_of_another_program_is_no_problem() {
        let problems = |text: &str| FileSet::read([("a.json".to_owned(), text.to_owned())]).problems.len();
        assert_eq!(problems("{\"id\": 1, \"legend\": \"{{pod}}\", \"id\": 2}"), 0);
        assert_eq!(problems("{\"Changes\": [], \"Changes\": []}"), 1);
    }

    #[test]
    fn chart_values_are_not_configuration() {
        assert_eq!(
            detected_kinds("values.yaml", "image: spilo\nscope: main\npostgresql: {}\n"),
            []
        );
        assert_eq!(detected_kinds("values.yaml", "groups: {admins: [a]}\n"), []);
    }

    #[test]
    fn objects_are_found_in_every_kind_of_list() {
        let names = |text: &str| {
            let files = FileSet::read([("a.yaml".to_owned(), text.to_owned())]);
            files.objects("Deployment").count()
        };
        let deployment = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}}";
        assert_eq!(
            names(&format!("apiVersion: v1\nkind: List\nitems: [{deployment}]\n")),
            1
        );
        assert_eq!(
            names(&format!(
                "apiVersion: template.openshift.io/v1\nkind: Template\nobjects: [{deployment}]\n"
            )),
            1
        );
        assert_eq!(
            names("apiVersion: apps/v1\nkind: DeploymentList\nitems: [{metadata: {name: a}}]\n"),
            1
        );
    }
}
