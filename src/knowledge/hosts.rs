//! Finds the words of a text that may be hosts. It parses no syntax: the key before a word and the punctuation around
//! it decide, which works alike for data files, code and command lines.

use std::collections::BTreeSet;

use crate::knowledge::engines::lists_word;
use crate::knowledge::keys::{EngineHint, KeyMeaning, has_word, is_store_key, mentions_store, mentions_telemetry};

const WEB_SCHEMES: &str = "http https ws wss grpc grpcs tcp";
/// The word after these schemes is a bucket or a path.
const HOSTLESS_SCHEMES: &str = "s3 s3a gs azure file unix sqlite sqlite3 classpath spiffe";
/// The values of `auth-host`, with which initdb chooses how clients log in.
const AUTH_METHODS: &str = "trust reject md5 password scram-sha-256 ident";
const STORE_PORTS: [u16; 22] = [
    1433, 1521, 2181, 2379, 3306, 4222, 5432, 5672, 5984, 6333, 6379, 6432, 7687, 7700, 8983, 9042, 9092, 9200, 11211,
    26257, 26379, 27017,
];
/// The ports of OTLP, Jaeger, StatsD and Zipkin.
const TELEMETRY_PORTS: [u16; 7] = [4317, 4318, 6831, 8125, 9411, 14250, 14268];
/// A smaller number after a colon is more often the tag of an image.
const LOWEST_PORT: u16 = 21;
/// In these files, a word without quotes is an identifier.
const CODE_ENDINGS: &str = "py rb js ts php lua go groovy exs";
/// A key `host` belongs to a store that was mentioned at most so many lines before it.
const SECTION_LINES: usize = 5;
const QUOTES: [char; 3] = ['"', '\'', '`'];

/// A word that may be a host.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct HostMention {
    pub host: String,
    /// Whether it is a host even if nothing in the sources has that name.
    pub is_certain: bool,
    /// Whether its scheme, port or key is that of a database, cache or broker.
    pub is_store: bool,
    /// Whether the host itself must be one. An application that only has to do with a datastore is not enough.
    pub is_store_itself: bool,
    /// Set if the word is evidently the address of a datastore.
    pub engine: Option<EngineHint>,
}

/// A host that a text spells out in full, with the parts of its address. It holds no credentials.
pub(crate) struct WrittenEndpoint {
    pub host: String,
    pub scheme: Option<String>,
    pub port: Option<u16>,
    /// The name of the setting, and then the key before the address within its text.
    pub keys: String,
    /// As in [`HostMention`].
    pub is_certain: bool,
    pub is_store: bool,
}

impl WrittenEndpoint {
    pub(crate) const fn is_bare(&self) -> bool {
        self.scheme.is_none() && self.port.is_none()
    }
}

/// The name of the Service that a host means for a pod in `namespace`, if that Service is in the same namespace.
pub(crate) fn local_service<'a>(host: &'a str, namespace: &str) -> Option<&'a str> {
    let is_pod = |label: &str| {
        label
            .rsplit_once('-')
            .is_some_and(|(_, end)| end.parse::<u32>().is_ok())
    };
    match Vec::from_iter(host.split('.'))[..] {
        [name] => (name != "localhost" && !name.contains(':')).then_some(name),
        [name, place] | [name, place, "svc", ..] | [_, name, place, "svc", ..] if place == namespace => Some(name),
        [pod, name] if is_pod(pod) => Some(name),
        _ => None,
    }
}

/// A Service's name and its beginnings, the longest first: `shop-db-rw`, `shop-db`, `shop`.
pub(crate) fn name_stems(service: &str) -> impl Iterator<Item = &str> {
    let stems = service.rmatch_indices('-').map(|(end, _)| &service[..end]);
    [service].into_iter().chain(stems)
}

impl HostMention {
    pub(crate) fn local_service(&self, namespace: &str) -> Option<&str> {
        local_service(&self.host, namespace)
    }

    pub(crate) fn is_loopback(&self) -> bool {
        self.host == "localhost" || self.host.starts_with("127.")
    }
}

/// A word with the parts of its line on both sides.
#[derive(Clone, Copy)]
struct PlacedWord<'a> {
    before: &'a str,
    text: &'a str,
    after: &'a str,
}

fn is_word_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_')
}

fn leading_word(text: &str) -> &str {
    text.split(|c| !is_word_char(c)).next().unwrap_or_default()
}

impl PlacedWord<'_> {
    fn port_after(self, separator: char) -> Option<u16> {
        let rest = self.after.strip_prefix(separator)?;
        let digits = leading_word(rest);
        digits
            .parse()
            .ok()
            .filter(|port| *port >= LOWEST_PORT && !rest[digits.len()..].starts_with('@'))
    }

    fn is_key(self) -> bool {
        let rest = self.after.trim_start_matches(['"', '\'', '\\', ']', ' ', '\t']);
        let has_port = self.port_after(':').is_some() || self.after.starts_with(":$");
        self.text.starts_with('-') || rest.starts_with([':', '=']) && !has_port
    }

    fn is_variable(self) -> bool {
        self.before.trim_end_matches(['{', '(']).ends_with('$')
    }

    /// Whether a program or a person replaces it before use: `%s`, `%(host)s`, `{host}` or `<host>`.
    fn is_placeholder(self) -> bool {
        let brackets = [("%(", ')'), ("{", '}'), ("<", '>')];
        let is_enclosed = |(open, close): (&str, char)| self.before.ends_with(open) && self.after.starts_with(close);
        self.before.ends_with('%') || brackets.into_iter().any(is_enclosed)
    }

    /// Whether it may belong to a login, a mail address, a path or a query, or is completed by a variable.
    fn is_fragment(self, is_in_url: bool) -> bool {
        let before = self.before.rsplit([' ', ',']).next().unwrap_or_default();
        let after = self.after.split("://").next().unwrap_or_default();
        let has_port = self.port_after(':').is_some();
        let follows_login = before.ends_with('@');
        let may_be_login = after.contains('@') && !(follows_login && has_port);
        let is_mail_or_path = !is_in_url && (before.contains('/') || follows_login && !has_port);
        let has_variable = before.ends_with([')', '}']) || after.starts_with(":$");
        !self.is_complete() || may_be_login || is_mail_or_path || has_variable || before.contains('?')
    }

    /// The whole scheme of the URL that it is in, such as `postgresql+asyncpg`.
    fn full_scheme(self) -> Option<String> {
        let (start, _) = self.before.rsplit_once("://")?;
        let scheme = start.rsplit(|c: char| !c.is_ascii_alphanumeric() && c != '+').next()?;
        Some(scheme.to_ascii_lowercase()).filter(|scheme| !scheme.is_empty())
    }

    /// Whether it is neither a part of an expression nor a user before a password.
    fn is_complete(self) -> bool {
        let has_password = self.after.starts_with(':') && self.is_key();
        !has_password && !self.after.starts_with(['(', '[', '$', '{', '%', '@']) && !self.text.starts_with('.')
    }
}

/// The length of `user:password@` at the start of a URL's authority.
fn credentials_length(rest: &str) -> usize {
    let mut ends = rest.char_indices();
    let end = ends.find(|(at, c)| c.is_whitespace() || QUOTES.contains(c) || rest[*at..].starts_with("://"));
    let url = &rest[..end.map_or(rest.len(), |(at, _)| at)];
    let authority = url.split(['/', '?', ';']).next().unwrap_or_default();
    // A password may hold a slash. Then no port follows the colon.
    let is_cut = authority
        .rsplit_once(':')
        .is_some_and(|(_, port)| leading_word(port).parse::<u16>().is_err() && !port.starts_with('$'));
    authority
        .rfind('@')
        .or_else(|| url.rfind('@').filter(|_| is_cut))
        .map_or(0, |at| at + 1)
}

/// The words of a text that name an instance of Cloud SQL: `project:europe-west1:db`.
pub(crate) fn connection_names(text: &str) -> impl Iterator<Item = &str> {
    const AREAS: [&str; 8] = [
        "africa",
        "asia",
        "australia",
        "europe",
        "me",
        "northamerica",
        "southamerica",
        "us",
    ];
    text.split(|c: char| !c.is_ascii_alphanumeric() && !"-.:".contains(c))
        .filter(|word| {
            let region = word.rsplit(':').nth(1).filter(|_| word.matches(':').count() >= 2);
            region
                .and_then(|region| region.split_once('-'))
                .is_some_and(|(area, rest)| {
                    AREAS.contains(&area) && !rest.contains(['-', '.']) && rest.ends_with(|c: char| c.is_ascii_digit())
                })
        })
}

/// The host of an SRV name, `_PORT._tcp.HOST`.
fn srv_host(name: &str) -> Option<&str> {
    let (_, rest) = name.strip_prefix('_')?.split_once('.')?;
    rest.strip_prefix("_tcp.").or_else(|| rest.strip_prefix("_udp."))
}

fn lines_without_comments(text: &str) -> impl Iterator<Item = &str> {
    let mut closer = None;
    text.lines().filter_map(move |line| {
        let mut line = line.trim();
        let block = [("/*", "*/"), ("<!--", "-->")].into_iter().find(|(opener, _)| {
            line.strip_prefix(opener)
                .is_some_and(|rest| !rest.starts_with([')', ':', '.', '/']))
        });
        closer = closer.or(block.map(|(_, closer)| closer));
        if let Some(end) = closer {
            line = line.split_once(end)?.1;
            closer = None;
        }
        let starts = [" # ", " // "].into_iter().filter_map(|marker| line.find(marker));
        let end = starts
            .filter(|at| line[..*at].matches(QUOTES).count().is_multiple_of(2))
            .min();
        let is_comment = line.starts_with(['#', ';']) || line.starts_with("//");
        (!is_comment).then(|| &line[..end.unwrap_or(line.len())])
    })
}

fn has_store_form(scheme: Option<&str>, port: Option<u16>) -> bool {
    scheme.is_some_and(mentions_store) || port.is_some_and(|it| STORE_PORTS.contains(&it))
}

struct HostScanner<'a> {
    name: &'a str,
    key: &'a str,
    meaning: KeyMeaning,
    /// Whether the key already has a value.
    has_value: bool,
    is_code: bool,
    /// Whether the text lists `targets` in the format of Prometheus.
    is_scrape_config: bool,
    lines_since_store: usize,
    /// The names that the text itself defines, as nginx's `upstream` does.
    aliases: BTreeSet<&'a str>,
    found: BTreeSet<HostMention>,
    endpoints: Vec<WrittenEndpoint>,
}

impl<'a> HostScanner<'a> {
    fn set_key(&mut self, key: &'a str) {
        self.key = key;
        self.meaning = KeyMeaning::from_name(key);
        self.has_value = false;
    }

    fn scan_line(&mut self, line: &'a str) {
        let instances = connection_names(line).map(str::to_owned);
        self.found.extend(instances.map(|host| HostMention {
            host,
            is_certain: true,
            is_store: true,
            is_store_itself: true,
            engine: Some(EngineHint::Database),
        }));
        let mut at = 0;
        let mut scheme = None;
        let mut previous = "";
        while let Some(length) = line[at..].find(is_word_char) {
            let gap = &line[at..at + length];
            if let Some(start) = gap.find("://") {
                at += start + "://".len();
                at += credentials_length(&line[at..]);
                scheme = Some(previous);
                continue;
            }
            // The dash of `${HOST:-db}` starts no flag.
            let start = at + length + usize::from(gap.ends_with(':') && line[at + length..].starts_with('-'));
            let text = leading_word(&line[start..]);
            at = start + text.len();
            let word = PlacedWord {
                before: &line[..start],
                text,
                after: &line[at..],
            };
            // A URL may list several hosts. In `a=http://one,b=http://two`, the comma ends it.
            let is_next_host = gap == "," && !word.after.starts_with('=');
            scheme = scheme.filter(|_| gap.is_empty() || is_next_host || gap == ":" && text.parse::<u16>().is_ok());
            let takes_many = self.key.ends_with(['s', 'S']) || self.meaning == KeyMeaning::Client;
            let is_next_item = gap.contains([',', ':']) || previous == "-" || previous.is_empty();
            if self.has_value && !is_next_item && (!takes_many || gap.contains([';', '|', '&'])) {
                self.set_key("");
            }
            if previous == "upstream" && word.after.trim_start().starts_with('{') {
                self.aliases.insert(text);
                self.set_key("");
            } else if !word.after.starts_with("://") && text != "-" {
                self.scan_word(word, scheme);
            }
            previous = text;
        }
    }

    fn scan_word(&mut self, word: PlacedWord<'a>, scheme: Option<&str>) {
        if word.is_variable() {
            // Kubernetes sets such a variable for every Service.
            let service = word
                .text
                .strip_suffix("_SERVICE_HOST")
                .map(|it| it.to_ascii_lowercase().replace('_', "-"));
            self.found.extend(service.map(|host| HostMention {
                host,
                is_certain: false,
                is_store: false,
                is_store_itself: false,
                engine: None,
            }));
        }
        if scheme.is_none() && word.is_key() {
            let is_default = word.is_variable() && self.meaning.is_address();
            if !(is_default || self.meaning == KeyMeaning::Client && word.text.starts_with('-')) {
                self.set_key(word.text);
            }
            return;
        }
        if !word.is_variable()
            && let Some(mention) = self.weigh_word(word, scheme)
        {
            self.record_mention(mention, word, scheme);
        }
        // A directive, a tag or an argument may name the next word: `server db`, `define('DB_HOST', 'db')`.
        let is_free = self.meaning == KeyMeaning::Unknown || word.text.contains('_') || word.before.ends_with('<');
        let is_plain = scheme.is_none() && !word.is_variable() && !word.before.ends_with("</");
        let may_name = is_free && is_plain && word.after.starts_with([' ', '\t', '>', '"', '\'']);
        let meaning = if may_name {
            KeyMeaning::from_name(word.text)
        } else {
            KeyMeaning::Unknown
        };
        if meaning.is_address() || meaning != KeyMeaning::Unknown && matches!(word.before, "" | "<") {
            self.set_key(word.text);
            // Prose has such words too, so the next one is no certain host.
            if meaning == KeyMeaning::Host && !word.after.trim_start_matches(QUOTES).starts_with([',', '>']) {
                self.meaning = KeyMeaning::Peer;
            }
        } else {
            self.has_value = true;
        }
    }

    fn record_mention(&mut self, mention: HostMention, word: PlacedWord<'_>, scheme: Option<&str>) {
        let port = word.port_after(':');
        let is_address = mention.is_certain || scheme.is_some() || self.takes_server();
        if is_address && !mention.is_loopback() && !word.is_fragment(scheme.is_some()) {
            self.endpoints.push(WrittenEndpoint {
                host: mention.host.clone(),
                scheme: scheme.and_then(|_| word.full_scheme()),
                port,
                keys: format!("{} {}", self.name, self.key),
                is_certain: mention.is_certain || scheme.is_some(),
                is_store: mention.is_store,
            });
        }

        // A program connects to a receiver or a source of telemetry, but does not depend on it.
        let is_telemetry = port.is_some_and(|port| TELEMETRY_PORTS.contains(&port))
            || self.is_scrape_config && self.key == "targets"
            || !has_store_form(scheme, port) && mentions_telemetry(self.key);
        if !is_telemetry {
            self.found.insert(mention);
        }
    }

    fn weigh_word(&self, word: PlacedWord<'_>, scheme: Option<&str>) -> Option<HostMention> {
        let host = word.text.trim_matches('.');
        let port = word.port_after(':');
        let (host, is_srv) = srv_host(host).map_or((host, false), |host| (host, true));
        let is_path = scheme.is_none() && port.is_none() && word.before.ends_with('/');
        let is_hostless = port.is_none() && scheme.is_some_and(|scheme| lists_word(HOSTLESS_SCHEMES, scheme));
        let is_number = host.bytes().all(|b| b.is_ascii_digit());
        let is_auth_method = self.key.ends_with("auth-host") && lists_word(AUTH_METHODS, host);
        // The shell prints the word in `${DB_HOST:?required}` if the variable is unset.
        let is_message = word.before.ends_with(":?");
        let is_other_value =
            is_path || is_hostless || is_number || is_auth_method || is_message || word.is_placeholder();
        if self.meaning == KeyMeaning::Uncalled || is_other_value || host.contains('_') {
            return None;
        }
        let is_qualified = is_srv || host.ends_with(".svc") || host.contains(".svc.");
        let has_form = scheme.is_some() || port.is_some() || is_qualified || word.before.ends_with('@');
        let is_likely = match self.meaning {
            KeyMeaning::Host | KeyMeaning::Peer | KeyMeaning::Client => true,
            KeyMeaning::Label | KeyMeaning::Uncalled => false,
            KeyMeaning::Unknown => {
                let is_whole_value = !self.key.is_empty() && word.before.is_empty() && word.after.is_empty();
                is_whole_value || host.contains(['-', '.']) || word.port_after(' ').is_some()
            }
        };
        if !has_form && !is_likely {
            return None;
        }
        let has_store_form = has_store_form(scheme, port);
        let has_store_key = self.meaning.is_address() && mentions_store(self.key);
        let is_literal = word.before.ends_with(QUOTES) || !self.is_code && !self.has_value;
        let is_named = is_literal && (self.meaning == KeyMeaning::Host || has_store_key && host.contains('.'));
        let is_web = scheme.is_some_and(|scheme| lists_word(WEB_SCHEMES, scheme));
        let is_endpoint = port.is_some() && (scheme.is_some() || self.meaning.is_address());
        let is_in_store_section = self.lines_since_store <= SECTION_LINES && self.key.eq_ignore_ascii_case("host");
        let is_certain = word.is_complete() && (is_qualified || has_store_form || is_named || is_web || is_endpoint);
        let is_store = has_store_form || has_store_key || !is_web && (is_in_store_section || mentions_store(host));
        let is_store_address = is_store && (is_certain || word.is_complete() && self.takes_server());
        Some(HostMention {
            host: host.to_ascii_lowercase(),
            is_certain,
            is_store,
            is_store_itself: is_store && (has_store_form && !is_web || is_store_key(self.key)),
            engine: is_store_address.then(|| self.guess_engine(scheme, port, host)),
        })
    }

    /// Whether the key names a server, unlike other keys that often hold an address: `DB_CONNECTION=pgsql`.
    fn takes_server(&self) -> bool {
        self.meaning == KeyMeaning::Client
            || self.meaning == KeyMeaning::Peer && has_word(self.key, "h server url uri endpoint")
    }

    fn guess_engine(&self, scheme: Option<&str>, port: Option<u16>, host: &str) -> EngineHint {
        match (scheme, port) {
            (Some("http" | "https"), _) => EngineHint::Other,
            (Some(scheme), _) if mentions_store(scheme) => EngineHint::from_name(scheme),
            (_, Some(5432 | 6432)) => EngineHint::Postgres,
            (_, Some(6379 | 26379)) => EngineHint::Redis,
            (_, Some(port)) if STORE_PORTS.contains(&port) => EngineHint::Other,
            _ => EngineHint::from_name(&format!("{} {host}", self.key)),
        }
    }
}

/// The JSON of a client's options in `ioredis://BASE64`.
fn decode_options(text: &str) -> Option<String> {
    let encoded = text
        .trim()
        .strip_prefix("ioredis://")?
        .trim_end_matches('=')
        .replace('-', "+")
        .replace('_', "/");
    String::from_utf8(data_encoding::BASE64_NOPAD.decode(encoded.as_bytes()).ok()?).ok()
}

/// The possible hosts in the value of a variable, a file or a command line. A command line has no name.
pub(crate) fn find_hosts(name: &str, text: &str) -> BTreeSet<HostMention> {
    if let Some(options) = decode_options(text) {
        return find_hosts("", &options)
            .into_iter()
            .map(|it| HostMention { is_store: true, ..it })
            .collect();
    }
    let HostScanner { aliases, found, .. } = scan_text(name, text);
    let doubt = |it: HostMention| HostMention {
        is_certain: it.is_certain && !aliases.contains(it.host.as_str()),
        ..it
    };
    found.into_iter().map(doubt).collect()
}

/// The addresses in the value of a variable, other than those of the pod itself.
pub(super) fn find_endpoints(name: &str, text: &str) -> Vec<WrittenEndpoint> {
    scan_text(name, text).endpoints
}

fn scan_text<'a>(name: &'a str, text: &'a str) -> HostScanner<'a> {
    let mut scanner = HostScanner {
        name,
        key: name,
        meaning: KeyMeaning::from_name(name),
        has_value: false,
        is_code: name
            .rsplit_once('.')
            .is_some_and(|(_, ending)| lists_word(CODE_ENDINGS, ending)),
        is_scrape_config: text.contains("static_configs"),
        lines_since_store: usize::MAX,
        aliases: BTreeSet::new(),
        found: BTreeSet::new(),
        endpoints: Vec::new(),
    };
    if scanner.meaning == KeyMeaning::Uncalled && !text.contains("://") {
        return scanner;
    }
    let has_sections = text.contains('\n') || text.contains('{');
    for (index, line) in lines_without_comments(text).enumerate() {
        // The items of a list keep the key above them.
        if index > 0 && !line.starts_with(['-', '"', '\'']) {
            scanner.set_key("");
        }
        let starts_section = has_sections && mentions_store(line);
        scanner.lines_since_store = if starts_section {
            0
        } else {
            scanner.lines_since_store.saturating_add(1)
        };
        scanner.scan_line(line);
    }
    scanner
}

/// Operators and charts add these endings to the Services of a datastore's replicas.
pub(crate) const READER_ENDINGS: [&str; 4] = ["-r", "-ro", "-read", "-replicas"];

pub(crate) fn is_reader_host(host: &str) -> bool {
    let service = host.split('.').next().unwrap_or_default();
    READER_ENDINGS.iter().any(|ending| service.ends_with(ending))
}
