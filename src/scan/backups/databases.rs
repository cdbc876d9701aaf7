//! Reads which databases a dump saves.

use crate::knowledge::engines::lists_word;
use crate::scan::dumps::DumpCommand;

/// The options of a dump program that take the next word as their value.
struct ValueOptions {
    short: &'static str,
    long: &'static str,
}

const PG_DUMP_OPTIONS: ValueOptions = ValueOptions {
    short: "defhjnptEFNSTUZ",
    long: "--compress --dbname --encoding --exclude-extension --exclude-schema --exclude-table \
        --exclude-table-and-children --exclude-table-data --exclude-table-data-and-children --extension \
        --extra-float-digits --file --filter --format --host --include-foreign-data --jobs --lock-wait-timeout --port \
        --restrict-key --role --rows-per-insert --schema --section --snapshot --superuser --sync-method --table \
        --table-and-children --username",
};

/// `-p` is missing, because a password must follow it without a space.
const MYSQLDUMP_OPTIONS: ValueOptions = ValueOptions {
    short: "hruwPST",
    long: "--default-character-set --host --ignore-database --ignore-table --ignore-table-data --log-error \
        --max-allowed-packet --net-buffer-length --port --protocol --result-file --socket --ssl-ca --ssl-cert \
        --ssl-key --ssl-mode --tab --user --where",
};

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum DumpedDatabase {
    /// Every database of the server.
    All,
    Named(String),
    /// A database whose name is not in the sources.
    Unknown,
}

impl DumpedDatabase {
    /// Whether it is certain that a dump of this database leaves out some of `other`.
    pub(crate) fn leaves_out(&self, other: &Self) -> bool {
        matches!(self, Self::Named(_)) && *other != Self::Unknown && self != other
    }

    fn from_name(name: &str) -> Self {
        let is_literal = !name.is_empty() && !name.contains(['$', '`', '{', ' ', '=']);
        if is_literal {
            Self::Named(name.to_owned())
        } else {
            Self::Unknown
        }
    }

    /// Reads a name, a connection URI, or a connection string of PostgreSQL.
    fn from_connection(text: &str) -> Self {
        let mut settings = text.split([' ', '?', '&']);
        if let Some(name) = settings.find_map(|setting| setting.strip_prefix("dbname=")) {
            return Self::from_name(name.trim_matches('\''));
        }
        let Some((_, address)) = text.split_once("://") else {
            return Self::from_name(text);
        };
        let after_user = address.rsplit('@').next().unwrap_or(address);
        let before_query = after_user.split('?').next().unwrap_or(after_user);
        Self::from_name(before_query.split_once('/').map_or("", |(_, name)| name))
    }
}

impl ValueOptions {
    fn takes_next_word(&self, option: &str) -> bool {
        if option.starts_with("--") {
            return lists_word(self.long, option);
        }
        // In mysqldump's `-pSECRET`, the letters after `p` are a password.
        if option.starts_with("-p") && !self.short.contains('p') {
            return false;
        }
        // In `-vF c` the value is the next word, but in `-vFc` it is the rest of this one.
        let first_with_value = option.find(|letter| self.short.contains(letter));
        first_with_value == Some(option.len() - 1)
    }

    /// The arguments that are neither an option nor the value of one.
    fn find_operands<'w>(&self, arguments: &'w [String]) -> Vec<&'w str> {
        let mut operands = Vec::new();
        let mut words = arguments.iter();
        while let Some(word) = words.next() {
            if !word.starts_with('-') {
                operands.push(word.as_str());
            } else if self.takes_next_word(word) {
                words.next();
            }
        }
        operands
    }
}

/// Returns at least one entry. `expand` must leave a variable as it is unless its value is certain.
pub(super) fn read_databases(dump: &DumpCommand<'_>, expand: impl Fn(&str) -> String) -> Vec<DumpedDatabase> {
    let arguments = Vec::from_iter(dump.arguments.iter().map(|word| expand(&word.text)));
    let option = |short: &str, long: &str| dump.option_value(short, long).map(&expand);
    let database = match dump.tool {
        "pg_dump" => match (option("-d", "--dbname"), &PG_DUMP_OPTIONS.find_operands(&arguments)[..]) {
            (Some(connection), _) => DumpedDatabase::from_connection(&connection),
            (None, [connection]) => DumpedDatabase::from_connection(connection),
            (None, []) => DumpedDatabase::from_name(&expand("$PGDATABASE")),
            // An operand may be a variable that holds options.
            (None, _) => DumpedDatabase::Unknown,
        },
        "mysqldump" | "mariadb-dump" => return read_mysql_databases(&arguments),
        "mongodump" => match option("-d", "--db") {
            Some(name) => DumpedDatabase::from_name(&name),
            None => read_mongo_uri(&arguments).unwrap_or(DumpedDatabase::All),
        },
        _ => DumpedDatabase::All,
    };
    vec![database]
}

/// The database in the path of a URI. Without one, `mongodump` saves all databases.
fn read_mongo_uri(arguments: &[String]) -> Option<DumpedDatabase> {
    let uri = arguments.iter().find(|word| word.contains("://"))?;
    Some(DumpedDatabase::from_connection(uri)).filter(|database| *database != DumpedDatabase::Unknown)
}

fn read_mysql_databases(arguments: &[String]) -> Vec<DumpedDatabase> {
    let names = Vec::from_iter(arguments.iter().filter_map(|word| word.split('=').next()));
    let has = |flags: &str| names.iter().any(|name| lists_word(flags, name));
    if has("-A --all-databases") {
        return vec![DumpedDatabase::All];
    }

    let operands = MYSQLDUMP_OPTIONS.find_operands(arguments);
    let mut databases = Vec::from_iter(operands.into_iter().map(DumpedDatabase::from_name));
    // An unknown operand may be a variable that holds options, so the others may be no databases.
    if databases.is_empty() || databases.contains(&DumpedDatabase::Unknown) {
        return vec![DumpedDatabase::Unknown];
    }
    // Without this flag, the other operands name tables.
    if !has("-B --databases") {
        databases.truncate(1);
    }
    databases
}
