//! The references of a pod to ConfigMaps and Secrets, and the files as which it sees their keys.

use std::path::Path;

use super::tree::ObjectTree;

/// A reference to a ConfigMap or a Secret.
pub(crate) struct ConfigReference<'a, T> {
    pub kind: &'static str,
    pub name: &'a str,
    pub source: &'a T,
}

impl<'a, T: ObjectTree> ConfigReference<'a, T> {
    /// Reads the field `configMap` or `secret` with this suffix.
    pub(crate) fn find(holder: &'a T, suffix: &str) -> Option<Self> {
        [("ConfigMap", "configMap"), ("Secret", "secret")]
            .into_iter()
            .find_map(|(kind, field)| {
                let source = holder.child(&format!("{field}{suffix}"));
                Some(Self {
                    kind,
                    name: source.at("name").string().or(source.at("secretName").string())?,
                    source,
                })
            })
    }

    /// The objects behind a volume. A projected volume has several.
    pub(crate) fn in_volume(volume: &'a T) -> impl Iterator<Item = Self> + use<'a, T> {
        let holders = volume.at("projected.sources").items().iter().chain([volume]);
        holders.filter_map(|holder| Self::find(holder, ""))
    }

    /// The path of an entry below `mountPath`. It is empty if the mount is that file. `items` and `subPath` may hide
    /// the entry.
    fn relative_path(&self, mount: &'a T, key: &'a str) -> Option<&'a str> {
        let path = match self.source.at("items").items() {
            [] => key,
            items => items.iter().find(|item| item.text("key") == key)?.text("path"),
        };
        Path::new(path).strip_prefix(mount.text("subPath")).ok()?.to_str()
    }

    /// The name of the file as which a mount shows an entry.
    pub(crate) fn file_name(&self, mount: &'a T, key: &'a str) -> Option<&'a str> {
        let path = match self.relative_path(mount, key)? {
            "" => mount.text("mountPath"),
            relative => relative,
        };
        path.rsplit('/').next()
    }

    /// The whole path of that file in the container.
    pub(crate) fn file_path(&self, mount: &'a T, key: &'a str) -> Option<String> {
        let directory = mount.text("mountPath").trim_end_matches('/');
        Some(match self.relative_path(mount, key)? {
            "" => directory.to_owned(),
            relative => format!("{directory}/{relative}"),
        })
    }
}

pub(crate) fn is_within(path: &str, directory: &str) -> bool {
    !directory.is_empty() && Path::new(path).starts_with(directory)
}
