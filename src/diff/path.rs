//! Field paths such as `spec.template.spec.containers[api].image`.

use std::fmt;

/// A step of a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// The value of a key.
    Key(String),
    /// A list item by its key, such as its name or `8080/TCP`.
    Item(String),
    /// A list item by its position.
    Index(usize),
}

/// A path as people write it.
pub(crate) fn format_path(steps: &[Step]) -> String {
    struct FieldPathDisplay<'a>(&'a [Step]);
    impl fmt::Display for FieldPathDisplay<'_> {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            for (at, step) in self.0.iter().enumerate() {
                match step {
                    Step::Key(key) if is_plain(key) => write!(f, "{}{key}", if at == 0 { "" } else { "." })?,
                    Step::Key(key) => write!(f, "[{key:?}]")?,
                    Step::Item(name) => write!(f, "[{name}]")?,
                    Step::Index(index) => write!(f, "[{index}]")?,
                }
            }
            Ok(())
        }
    }
    FieldPathDisplay(steps).to_string()
}

fn is_plain(key: &str) -> bool {
    !key.is_empty()
        && key
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'$'))
}

/// The map keys of a path, without list items, for table lookups.
pub(crate) fn map_keys(steps: &[Step]) -> Vec<&str> {
    let mut keys = Vec::with_capacity(steps.len());
    for step in steps {
        if let Step::Key(key) = step {
            keys.push(key.as_str());
        }
    }
    keys
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_reads_as_people_write_it() {
        let key = |key: &str| Step::Key(key.to_owned());
        let path = [
            key("spec"),
            key("containers"),
            Step::Item("api".to_owned()),
            key("env"),
            Step::Index(0),
        ];
        assert_eq!(format_path(&path), "spec.containers[api].env[0]");
        assert_eq!(map_keys(&path), ["spec", "containers", "env"]);
        assert_eq!(
            format_path(&[key("metadata"), key("labels"), key("a.b/c")]),
            "metadata.labels[\"a.b/c\"]"
        );
    }
}
