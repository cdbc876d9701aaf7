//! Finds the databases and buckets that a setting names. Another name on the same server holds other data.

use std::collections::BTreeSet;

use crate::document::url::UrlParts;
use crate::knowledge::keys::{KeyMeaning, selects_store};

/// The keys of a database in the connection strings of libpq, ADO.NET and JDBC, and in files.
const DATABASE_KEYS: [&str; 5] = ["dbname", "db_name", "database", "databasename", "catalog"];

/// `variable` is empty for a command line or a file.
pub(crate) fn database_names<'t>(variable: &str, text: &'t str) -> BTreeSet<&'t str> {
    let is_name = selects_store(variable, "") && !KeyMeaning::from_name(variable).is_address() && !text.contains("://");
    let names = if is_name {
        vec![text]
    } else {
        let words = text.split(|c: char| c.is_whitespace() || ";'\"".contains(c));
        let in_words = words.filter_map(|word| name_in_word(variable, word));
        in_words.chain(text.lines().filter_map(name_in_line)).collect()
    };

    // The pool of a standby region offers its replica under this ending, and 0 is the default database of Redis.
    let names = names.into_iter().map(|name| name.trim_end_matches("_replica"));
    names.filter(|name| !matches!(*name, "" | "0")).collect()
}

fn is_database_key(key: &str) -> bool {
    let key = key.trim_matches(|c: char| !c.is_ascii_alphabetic());
    DATABASE_KEYS.iter().any(|known| key.eq_ignore_ascii_case(known))
}

/// Reads a line such as `database: shop` or `db_name = "shop"`.
fn name_in_line(line: &str) -> Option<&str> {
    let (key, value) = line.split_once([':', '='])?;
    let mut words = value.split(|c: char| c.is_whitespace() || ",;'\"".contains(c));
    words.find(|word| !word.is_empty()).filter(|_| is_database_key(key))
}

fn name_in_word<'t>(variable: &str, word: &'t str) -> Option<&'t str> {
    let url = UrlParts::split(word);
    if let Some((key, name)) = word.split_once('=')
        && !word.contains('/')
    {
        return is_database_key(key).then_some(name);
    }

    // A password may hold a slash.
    let (_, path) = url.rest.split('?').next()?.rsplit('@').next()?.split_once('/')?;
    selects_store(variable, word).then(|| path.trim_end_matches('/'))
}
