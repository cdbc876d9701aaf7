//! Finds circles among modules with the same parent, at every depth. Imports between a module and its own parent do not
//! count.

use std::collections::{BTreeMap, BTreeSet};

use regex_lite::Regex;

/// The path of a module below the crate.
type Module = Vec<String>;

/// The paths that the body of a `use` names.
fn expand(body: &str, group: &Regex) -> Vec<String> {
    let mut body = body.to_owned();
    while let Some(found) = group.captures(&body) {
        let inner = found[2].split(',').map(str::trim).filter(|item| !item.is_empty());
        let flat: Vec<String> = inner.map(|item| format!("{}{item}", &found[1])).collect();
        body = body.replacen(&found[0], &flat.join(","), 1);
    }
    body.split(',').map(|path| path.trim().to_owned()).collect()
}

/// The module that defines what a path names, through at most so many re-exports; `None` for other crates.
fn resolve(paths: &BTreeMap<Module, Vec<String>>, from: &Module, path: &str, hops: u8) -> Option<Module> {
    let mut at = from.clone();
    for (index, step) in path.split(" as ").next()?.split("::").enumerate() {
        let child = [at.as_slice(), &[step.to_owned()]].concat();
        match step {
            "crate" => at.clear(),
            "super" => drop(at.pop()),
            "self" => {}
            _ if paths.contains_key(&child) => at = child,
            _ if index == 0 => return None,
            _ => {
                let import = paths
                    .get(&at)?
                    .iter()
                    .find(|import| import.rsplit([':', ' ']).next() == Some(step));
                return import.map_or(Some(at.clone()), |import| {
                    resolve(paths, &at, import, hops.checked_sub(1)?)
                });
            }
        }
    }
    Some(at)
}

fn reaches(edges: &BTreeMap<Module, BTreeSet<Module>>, from: &Module, goal: &Module) -> bool {
    let mut seen = BTreeSet::new();
    let mut ahead = vec![from];
    while let Some(module) = ahead.pop() {
        ahead.extend(
            edges
                .get(module)
                .into_iter()
                .flatten()
                .filter(|next| seen.insert(*next)),
        );
    }
    seen.contains(goal)
}

/// Every import that lies on a circle, given each source file's path and code.
pub fn find_cycles<'a>(files: impl IntoIterator<Item = (&'a str, &'a str)>) -> Vec<String> {
    let group = Regex::new(r"([\w:]*)\{([^{}]*)\}").unwrap();
    let mut imports = BTreeMap::new();
    let mut named = Vec::new();
    for (file, code) in files {
        let file = file.trim_end_matches(".rs").trim_end_matches("/mod").replace('-', "_");
        let module: Module = file.split('/').map(str::to_owned).collect();
        let statements = code
            .split(';')
            .filter_map(|statement| Some(statement.rsplit_once("use ")?.1));
        let is_path =
            |body: &&str| body.chars().all(|c| c.is_alphanumeric() || "_:{}*, \n".contains(c)) && body.contains("::");
        let own: Vec<String> = statements
            .filter(is_path)
            .flat_map(|body| expand(body, &group))
            .collect();
        let words = code.split(|c: char| !c.is_alphanumeric() && c != '_' && c != ':');
        let inline = words
            .filter(|word| word.starts_with("super::") || word.starts_with("crate::"))
            .map(str::to_owned);
        named.extend(own.iter().cloned().chain(inline).map(|path| (module.clone(), path)));
        imports.insert(module, own);
    }
    let mut edges: BTreeMap<Module, BTreeSet<Module>> = BTreeMap::new();
    for (from, path) in &named {
        let Some(to) = resolve(&imports, from, path, 8) else {
            continue;
        };
        if let Some(fork) = from.iter().zip(&to).position(|(a, b)| a != b) {
            edges
                .entry(from[..=fork].to_vec())
                .or_default()
                .insert(to[..=fork].to_vec());
        }
    }
    let all = edges
        .iter()
        .flat_map(|(from, targets)| targets.iter().map(move |to| (from, to)));
    all.filter(|(from, to)| reaches(&edges, to, from))
        .map(|(from, to)| format!("{} uses {}", from.join("/"), to.join("/")))
        .collect()
}
