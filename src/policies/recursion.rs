//! Detects direct and indirect recursion before evaluation. Rego forbids it, but the engine would overflow its stack.

use std::collections::{BTreeMap, BTreeSet};

use super::scan::RegoToken;

/// A function, and the calls in it.
#[derive(Debug, Default)]
struct RegoFunction {
    /// The file and the byte where it is declared first.
    at: (usize, usize),
    calls: BTreeSet<String>,
}

/// The functions of all policies, by package and name.
#[derive(Debug, Default)]
pub(crate) struct Functions {
    all: BTreeMap<String, RegoFunction>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct RecursiveFunction {
    /// The name, including the package.
    pub name: String,
    pub file: usize,
    /// The byte offset of the declaration.
    pub start: usize,
    /// The callee that leads back to it; the function itself in direct recursion.
    pub via: String,
}

/// Keywords that may start a line without starting a rule.
const KEYWORDS: [&str; 8] = ["package", "import", "default", "else", "some", "every", "not", "with"];

impl Functions {
    /// Adds the functions of a file of that package, such as `data.main`.
    pub(crate) fn add_file(&mut self, file: usize, package: &str, words: &[RegoToken<'_>]) {
        let aliases = import_aliases(words);
        let mut inside: Option<String> = None;
        let mut before = "";
        for word in words {
            // A word after `if` belongs to the body, even on a new line.
            if word.depth == 0 && word.first && before != "if" && !KEYWORDS.contains(&word.text) {
                inside = word.called.then(|| format!("{package}.{}", word.text));
                if let Some(name) = &inside {
                    self.all.entry(name.clone()).or_insert_with(|| RegoFunction {
                        at: (file, word.start),
                        calls: BTreeSet::new(),
                    });
                }
            } else if word.called
                && let Some(function) = inside.as_ref().and_then(|name| self.all.get_mut(name))
            {
                function.calls.insert(resolve_call(word.text, package, &aliases));
            }
            before = word.text;
        }
    }

    pub(crate) fn find_cycles(&self) -> Vec<RecursiveFunction> {
        let cycle = |(name, function): (&String, &RegoFunction)| {
            let by = function
                .calls
                .iter()
                .find(|called| *called == name || self.can_reach(called, name))?;
            Some(RecursiveFunction {
                name: name.clone(),
                file: function.at.0,
                start: function.at.1,
                via: by.clone(),
            })
        };
        self.all.iter().filter_map(cycle).collect()
    }

    /// Whether a function calls another, by whatever way.
    fn can_reach(&self, from: &str, wanted: &str) -> bool {
        let mut open = vec![from];
        let mut seen = BTreeSet::new();
        while let Some(name) = open.pop() {
            if name == wanted {
                return true;
            }
            if seen.insert(name) {
                open.extend(
                    self.all
                        .get(name)
                        .into_iter()
                        .flat_map(|function| &function.calls)
                        .map(String::as_str),
                );
            }
        }
        false
    }
}

/// Maps import aliases to paths: `import data.lib.workload as w`.
fn import_aliases<'a>(words: &[RegoToken<'a>]) -> BTreeMap<&'a str, &'a str> {
    let mut aliases = BTreeMap::new();
    for (at, _) in words
        .iter()
        .enumerate()
        .filter(|(_, word)| word.text == "import" && word.first)
    {
        let Some(path) = words
            .get(at + 1)
            .map(|word| word.text)
            .filter(|path| path.starts_with("data."))
        else {
            continue;
        };
        let alias = match (words.get(at + 2), words.get(at + 3)) {
            (Some(other), Some(alias)) if other.text == "as" && !other.first => alias.text,
            _ => path.rsplit('.').next().unwrap_or(path),
        };
        aliases.insert(alias, path);
    }
    aliases
}

/// The package and name that a call means.
fn resolve_call(call: &str, package: &str, aliases: &BTreeMap<&str, &str>) -> String {
    let (first, rest) = call
        .split_once('.')
        .map_or((call, None), |(first, rest)| (first, Some(rest)));
    match (first, rest, aliases.get(first)) {
        ("data", ..) => call.to_owned(),
        (_, Some(rest), Some(path)) => format!("{path}.{rest}"),
        (_, None, Some(path)) => (*path).to_owned(),
        _ => format!("{package}.{call}"),
    }
}

#[cfg(test)]
mod tests {
    use super::super::scan::scan_words;
    use super::*;

    fn recursive_names(files: &[(&str, &str)]) -> Vec<String> {
        let mut functions = Functions::default();
        for (index, (package, text)) in files.iter().enumerate() {
            functions.add_file(index, package, &scan_words(text));
        }
        functions.find_cycles().into_iter().map(|cycle| cycle.name).collect()
    }

    #[test]
    fn recursive_functions_are_found() {
        assert_eq!(recursive_names(&[("data.a", "f(x) := f(x)\n")]), ["data.a.f"]);
        assert_eq!(
            recursive_names(&[("data.a", "f(x) := g(x)\ng(x) = y {\n  y := h(x)\n}\nh(x) := g(x)\n")]),
            ["data.a.g", "data.a.h"]
        );
        assert_eq!(
            recursive_names(&[
                ("data.a", "import data.b\nf(x) := b.g(x)\n"),
                ("data.b", "import data.a.f as q\ng(x) := q(x)\n")
            ]),
            ["data.a.f", "data.b.g"]
        );
        assert_eq!(recursive_names(&[("data.a", "f(x) if\n  f(x)\n")]), ["data.a.f"]);
    }

    #[test]
    fn other_functions_are_not_reported() {
        assert!(
            recursive_names(&[(
                "data.a",
                "f(x) := g(x)\nf(x) := count(x)\ng(x) := 1\ndeny contains f(1) if f(2)\n"
            )])
            .is_empty()
        );
        assert!(
            recursive_names(&[
                ("data.a", "count(x) := 1\n"),
                ("data.b", "f(x) := count(f2(x))\nf2(x) := count(x)\n")
            ])
            .is_empty()
        );
        // The engine itself detects cycles through rules.
        assert!(recursive_names(&[("data.a", "r if f(1)\nf(x) if r\n")]).is_empty());
    }
}
