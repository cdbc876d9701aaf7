//! Recognises which program's output a file contains.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::Path;

use serde_json::Value;

use super::terraform::{self, TerraformSource};
use super::{Deployed, Dump, Dynamic, Layout, Loaded, MAX_FILE_BYTES, Node, SourceError, dump, layout};
use crate::document::terraform::begins_output;
use crate::document::{Source, plain, text, yaml};

const SUPPORTED_SOURCES: &str = "hagen reads the output of `kubectl get … -o yaml` or `-o json`, `aws route53 \
    list-resource-record-sets` and `list-health-checks`, `patronictl show-config`, `redis-cli CONFIG GET '*'` and \
    `CLUSTER NODES`, `--json CLUSTER SHARDS` or `SENTINEL REPLICAS`; it also reads `/api/v1/rules` of Prometheus, \
    `terraform show -json`, rule files, a rendered output directory and `git:REVISION`";

pub(super) fn is_data(name: &str) -> bool {
    [".yaml", ".yml", ".json", ".txt"]
        .iter()
        .any(|end| name.trim_end_matches(".gz").ends_with(end))
}

/// Reads all files of a directory that is not a rendered tree.
pub(super) fn read_directory(source: &str, path: &Path, region: Option<String>) -> Vec<Result<Deployed, SourceError>> {
    let entries = std::fs::read_dir(path).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let mut names: Vec<String> = match entries {
        Ok(entries) => entries
            .iter()
            .map(|entry| entry.file_name().to_string_lossy().into_owned())
            .collect(),
        Err(error) => {
            return vec![Err(SourceError::new(
                source,
                error.to_string(),
                "name a readable directory",
            ))];
        }
    };
    // A Kustomization may omit its kind, and is not a cluster object.
    names.retain(|name| !matches!(name.as_str(), "kustomization.yaml" | "kustomization.yml"));
    names.sort();
    names.retain(|name| is_data(name));
    // `helm template --output-dir` and many exports have files only further down.
    if names.is_empty() {
        let below = walkdir::WalkDir::new(path).min_depth(1).sort_by_file_name().into_iter();
        let visible = below
            .filter_entry(|entry| !entry.file_name().to_string_lossy().starts_with('.'))
            .flatten();
        names.extend(visible.filter_map(|entry| Some(entry.path().strip_prefix(path).ok()?.to_str()?.to_owned())));
        // A rendered tree or a Kustomization must be named itself.
        let is_plain = !names
            .iter()
            .any(|name| name.ends_with(crate::write::LOCK) || name.contains("/kustomization."));
        names.retain(|name| is_plain && is_data(name));
    }
    if names.is_empty() {
        return vec![Err(SourceError::new(
            source,
            "it contains no YAML, JSON or text file, and no hagen.lock.json",
            SUPPORTED_SOURCES,
        ))];
    }
    let read_entry = |name: String| {
        let named = format!("{source}/{name}");
        // A link may lead anywhere, and a pipe never ends.
        if path.join(&name).symlink_metadata().is_ok_and(|entry| !entry.is_file()) {
            return Err(SourceError::new(&named, "it is not a regular file", SUPPORTED_SOURCES));
        }
        read_source_file(&named, &path.join(&name), region.clone())
    };
    names.into_iter().map(read_entry).collect()
}

/// Reads a file, or standard input for `-`.
pub(super) fn read_source_file(source: &str, path: &Path, region: Option<String>) -> Result<Deployed, SourceError> {
    parse_source(source, read_source_bytes(source, path)?, region)
}

pub(super) fn read_source_bytes(source: &str, path: &Path) -> Result<Vec<u8>, SourceError> {
    if path == Path::new("-") {
        read_limited(source, std::io::stdin().lock(), 0)
    } else {
        let file = std::fs::File::open(path).map_err(|why| SourceError::new(source, why, SUPPORTED_SOURCES))?;
        read_limited(source, &file, file.metadata().map_or(0, |file| file.len()))
    }
}

/// Reads up to the limit for the kind of content. `size` is 0 if it is not known in advance.
fn read_limited(source: &str, mut input: impl Read, size: u64) -> Result<Vec<u8>, SourceError> {
    const HEAD_BYTES: u64 = 4096;
    let unreadable = |why: std::io::Error| SourceError::new(source, why, SUPPORTED_SOURCES);
    let mut bytes = Vec::new();
    input
        .by_ref()
        .take(HEAD_BYTES)
        .read_to_end(&mut bytes)
        .map_err(unreadable)?;
    let (limit, too_large) = if begins_output(&bytes) {
        (terraform::MAX_BYTES, terraform::size_error(source))
    } else if bytes.windows(11).any(|word| word == b"apiVersion:") && !bytes.trim_ascii().starts_with(b"{") {
        let why = format!("it is more than {} MiB of YAML", yaml::BYTES >> 20);
        (
            yaml::BYTES as u64,
            SourceError::new(source, why, "dump one namespace, or dump with `-o json`"),
        )
    } else {
        (
            MAX_FILE_BYTES,
            SourceError::new(source, "it is larger than 1 GiB", SUPPORTED_SOURCES),
        )
    };
    if size <= limit {
        input.take(limit).read_to_end(&mut bytes).map_err(unreadable)?;
    }
    if size.max(bytes.len() as u64) > limit {
        Err(too_large)
    } else {
        Ok(bytes)
    }
}

pub(super) fn decode_source(source: &str, bytes: Vec<u8>) -> Result<String, SourceError> {
    terraform::refuse_saved_plan(source, &bytes)?;
    if text::is_gzip(&bytes) {
        return Err(SourceError::new(
            source,
            "it is compressed with gzip",
            "unpack it with `gzip -d`",
        ));
    }
    // PowerShell writes UTF-16.
    let text =
        text::decode(&bytes).map_err(|_| SourceError::new(source, "it is not UTF-8", "save it as UTF-8 text"))?;
    if text.trim().is_empty() {
        return Err(SourceError::new(
            source,
            "it is empty",
            "check whether the program that wrote it failed",
        ));
    }
    Ok(text)
}

pub(super) fn parse_source(source: &str, bytes: Vec<u8>, region: Option<String>) -> Result<Deployed, SourceError> {
    let text = decode_source(source, bytes)?;
    Ok(match terraform::parse_output(source, &text)? {
        Some(content) => Deployed::Terraform(TerraformSource {
            source: source.to_owned(),
            name: region,
            content,
        }),
        None => parse_deployed(source, text, region)?,
    })
}

pub(super) fn parse_deployed(source: &str, text: String, region: Option<String>) -> Result<Deployed, SourceError> {
    if let Some(settings) = parse_redis_settings(&text) {
        return Ok(Deployed::Redis(Node {
            source: source.to_owned(),
            name: region,
            settings,
        }));
    }
    let layout = |nodes| {
        Deployed::Layout(Layout {
            source: source.to_owned(),
            name: region.clone(),
            nodes,
        })
    };
    if let Some(nodes) = layout::parse_nodes(&text).or_else(|| layout::parse_replicas(&text)) {
        return Ok(layout(nodes));
    }
    let text = Source::new(source, text);
    let not_objects = match dump::read_objects(&text, 0, |value, _, _| value) {
        Ok((objects, _)) => {
            return Ok(Deployed::Kubernetes(Dump {
                source: source.to_owned(),
                region,
                objects,
                asked: None,
            }));
        }
        Err(error) => error,
    };
    let root = match serde_json::from_str(&text.text) {
        Ok(root) => root,
        Err(_) => match &dump::read_documents(&text, 0)?.0[..] {
            [root] => plain::json(root),
            _ => Value::Null,
        },
    };
    if let Some(nodes) = layout::parse_shards(&root) {
        return Ok(layout(nodes));
    }
    let list = |key: &str| root[key].as_array().cloned();
    let is_part = root["IsTruncated"] == true || root["NextToken"].is_string();
    if is_part && (list("ResourceRecordSets").is_some() || list("HealthChecks").is_some()) {
        let hint = "print the complete list: omit --max-items and --no-paginate";
        Err(SourceError::new(
            source,
            "it is only the first part of the answer",
            hint,
        ))
    } else if let Some(records) = list("ResourceRecordSets") {
        Ok(Deployed::Records(source.to_owned(), records))
    } else if let Some(groups) = root["data"]["groups"].as_array().cloned().or_else(|| list("groups")) {
        Ok(Deployed::Rules(Loaded {
            source: source.to_owned(),
            name: region,
            groups,
        }))
    } else if let Some(checks) = list("HealthChecks") {
        Ok(Deployed::HealthChecks(source.to_owned(), checks))
    } else if ["ttl", "loop_wait", "retry_timeout"]
        .iter()
        .filter(|key| root.get(key).is_some())
        .count()
        >= 2
    {
        Ok(Deployed::Patroni(Dynamic {
            source: source.to_owned(),
            name: region,
            config: root,
        }))
    } else if text.text.contains("apiVersion") {
        Err(not_objects)
    } else {
        Err(SourceError::new(
            source,
            "hagen does not recognise its content",
            SUPPORTED_SOURCES,
        ))
    }
}

/// Parses `redis-cli CONFIG GET '*'`: names and values on alternating lines, numbered and quoted on a terminal.
fn parse_redis_settings(text: &str) -> Option<BTreeMap<String, String>> {
    let lines: Vec<&str> = text.lines().map(strip_tty_format).collect();
    let mut found = BTreeMap::new();
    for pair in lines.chunks(2) {
        // The order is arbitrary, so an empty value may come last, and trimming removes its line.
        let name = pair[0];
        let value = pair.get(1).copied().unwrap_or_default();
        found.insert(name.to_owned(), value.to_owned());
    }
    ["maxmemory", "maxmemory-policy", "appendonly"]
        .iter()
        .all(|name| found.contains_key(*name))
        .then_some(found)
}

/// A line without the number and the quotes that a terminal gets.
fn strip_tty_format(line: &str) -> &str {
    let numbered = line
        .trim_start()
        .split_once(") \"")
        .filter(|(number, _)| number.bytes().all(|b| b.is_ascii_digit()));
    numbered.and_then(|(_, rest)| rest.strip_suffix('"')).unwrap_or(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trailing_empty_value_is_kept() {
        let text = "maxmemory\n0\nmaxmemory-policy\nnoeviction\nappendonly\nyes\nsave";
        for text in [text.to_owned(), format!("{text}\n"), format!("{text}\n\n")] {
            assert_eq!(
                parse_redis_settings(&text).unwrap().get("save").map(String::as_str),
                Some(""),
                "{text:?}"
            );
        }
    }
}
