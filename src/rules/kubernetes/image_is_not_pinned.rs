//! The image is not pinned.
//!
//! # What it finds
//! A container or init container of a workload or CronJob uses an image with the tag `latest`, or with neither tag nor
//! digest. The first use of an image is a warning, and further uses are infos. In a blueprint, validation
//! rejects such an image for a datastore and for a release's Job (BP646).
//!
//! The rule skips standalone Pods and Jobs, which run only once, and names with placeholders (`${TAG}`, `{{
//! .Values.image }}`). It skips images that a Kustomization in the files lists under `images` or that Skaffold builds.
//! It also skips small tools such as busybox or `kubectl wait`. It checks a name without registry and owner (`api`)
//! only if that is an official image, because a tool replaces the others. Images that Argo CD Image Updater lists are
//! skipped. The finding is always an info with `replicas: 0` and no autoscaler, or with `suspend: true`.
//!
//! In hand-written files, the tags of branches and channels (`main`, `stable`) are not pinned either. The finding is an
//! info if a script or pipeline sets the tag with `kubectl set image`, `kustomize edit set image`, `sed` or
//! `azure/k8s-deploy`.
//!
//! # Why it matters
//! A node that starts the pod next week, or a cluster rebuilt after a disaster, may pull a different image. A rollback to the
//! same manifest does not restore the previous image.
//!
//! # Example
//! ```yaml
//! containers:
//!   - name: api
//!     image: registry.example.com/shop/api:latest
//! ```
//!
//! # Fix
//! Use a release tag and its digest: `registry.example.com/shop/api:1.8.2@sha256:…`.
//!
//! # Source
//! R-K8-02: kube-linter has the same check, `latest-tag`.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::{Object, all_objects, list_at, node_at, objects_of_kind, string_map, text_at};
use super::workloads::{ManifestWorkload, object_label, workloads};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::build_membership::split_path;

pub(crate) static RULE: Rule = Rule {
    id: "K8002",
    name: "image-is-not-pinned",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unpinned_images),
};

fn find_unpinned_images(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let replaced = replaced_images(files);
    let once = |object: &Object<'_>| matches!(object.kind(), "Job" | "Pod") && !files.is_complete();
    let candidates = all_objects(files).filter(|object| !once(object));
    let start = |object: Object<'_>| (object.node.span.file, object.node.span.start);
    let known: BTreeMap<_, _> = workloads(files)
        .iter()
        .map(|workload| (start(workload.object), workload))
        .collect();
    let commands = image_commands(files);
    let mut reported = BTreeSet::new();
    for object in candidates {
        let Some(template) = object.template() else { continue };
        let all = ["initContainers", "containers"]
            .into_iter()
            .flat_map(|key| list_at(template, &["spec", key]));
        // An image that is never pulled is preloaded on the node.
        let pulled = all.filter(|container| text_at(container, &["imagePullPolicy"]) != Some("Never"));
        let pulled = pulled.filter(|container| files.is_complete() || !only_waits(container));
        for image in pulled.filter_map(|container| container.get("image")) {
            let Some(mut found) = check_image(object, image, &replaced, files) else {
                continue;
            };
            let workload = known.get(&start(object)).copied();
            if !files.is_complete() && is_switched_off(object, workload) {
                lower(&mut found, Level::Info, "the workload is switched off");
            } else if is_set_by(files, &commands, object, image) {
                lower(&mut found, Level::Info, "a script sets the image during the deployment");
            } else if !files.is_complete() && files.workloads().patches.may_write(object, &["image"]) {
                files.mark_doubted(&mut found, "a patch may replace the image");
            } else if !files.is_complete() && !reported.insert(text_at(image, &[])) {
                found.level = Level::Info;
            }
            findings.push(found);
        }
    }
}

/// The lines of scripts and pipelines that put a variable into an image, with `kubectl set image` or `sed`.
fn image_commands(files: &FileSet) -> Vec<String> {
    let sets = |line: &&str| {
        line.contains("set image ")
            || replaces_latest(line)
            || line.contains("sed ") && ["image:", ":latest"].iter().any(|word| line.contains(word))
    };
    // The variable may follow a word: `api:main-$COMMIT`.
    let has_variable_tag = |line: &str| {
        line.split([':', '@']).skip(1).any(|tag| {
            tag.trim_start_matches(|c: char| c.is_alphanumeric() || c == '-')
                .starts_with('$')
        })
    };
    let has_variable_image = |line: &str| {
        let image = line
            .split_once("set image ")
            .and_then(|(_, rest)| Some(rest.split_once('=')?.1));
        image.is_some_and(|image| image.trim_start_matches(['"', '\\']).starts_with('$') && !image.contains(':'))
    };
    let pins = |line: &&str| {
        (has_variable_tag(line) || replaces_latest(line) || has_variable_image(line) || names_by_variable(line))
            && !line.trim_start().starts_with('#')
    };
    let commands = |text: &str| -> Vec<String> {
        // The action takes its images as an input, on a line of their own.
        let deploys = text.to_ascii_lowercase().contains("azure/k8s-deploy");
        let joined = text.replace("\\\n", " ");
        joined
            .lines()
            .filter(pins)
            .filter(|line| deploys || sets(line))
            .map(str::to_owned)
            .collect()
    };
    files
        .deploying_texts()
        .into_iter()
        .filter(|text| text.contains('$'))
        .flat_map(commands)
        .collect()
}

/// Whether `sed` puts a variable in place of the word `latest`.
fn replaces_latest(line: &str) -> bool {
    line.contains("sed ")
        && ["s/latest/$", "s|latest|$", "s#latest#$"]
            .iter()
            .any(|script| line.contains(script))
}

/// Whether a command sets the image of a Deployment whose name is a variable.
fn names_by_variable(line: &str) -> bool {
    line.contains("set image ") && line.contains("deployment/$")
}

/// Whether one of these commands may name the workload or its image.
fn is_set_by(files: &FileSet, commands: &[String], object: Object<'_>, image: &Node) -> bool {
    let whole = text_at(image, &[]).unwrap_or_default();
    let name = whole
        .rsplit('/')
        .next()
        .and_then(|last| last.split(':').next())
        .unwrap_or_default();
    // A pipeline deploys the images that it builds, and not the official ones.
    let may_be_built = || {
        object.kind() == "Deployment"
            && !OFFICIAL.contains(&name)
            && files.deploying_texts().iter().any(|text| text.contains(name))
    };
    let image = format!("/{name}:");
    let workload = format!("/{} ", object.name());
    // `kustomize edit set image` writes the old name before `=`.
    let old = format!(
        " {}=",
        whole
            .rsplit_once(':')
            .filter(|(_, tag)| !tag.contains('/'))
            .map_or(whole, |(old, _)| old)
    );
    let file = files
        .sources
        .get(object.node.span.file as usize)
        .map_or("", |source| split_path(&source.name).1);
    let edits = |line: &str| {
        line.contains("edit set image") && line.contains(&old)
            || replaces_latest(line) && line.split([' ', '/', '"', '\'']).any(|word| word == file)
    };
    commands
        .iter()
        .any(|line| line.contains(&image) || line.contains(&workload) || edits(line))
        || commands.iter().any(|line| names_by_variable(line)) && may_be_built()
}

/// Whether an object starts no pods.
fn is_switched_off(object: Object<'_>, workload: Option<&ManifestWorkload<'_>>) -> bool {
    text_at(object.node, &["spec", "suspend"]) == Some("true") || workload.is_some_and(ManifestWorkload::is_stopped)
}

/// Whether all that a container does is `kubectl wait`, which any version can.
fn only_waits(container: &Node) -> bool {
    let words = ["command", "args"]
        .into_iter()
        .flat_map(|key| list_at(container, &[key]));
    words
        .filter_map(|word| text_at(word, &[]))
        .take(2)
        .eq(["kubectl", "wait"])
}

/// Official images of long-running services. Other names without a registry or owner are placeholders that a tool
/// replaces.
const OFFICIAL: [&str; 46] = [
    "adminer",
    "caddy",
    "cassandra",
    "consul",
    "couchbase",
    "couchdb",
    "eclipse-mosquitto",
    "eclipse-temurin",
    "elasticsearch",
    "ghost",
    "golang",
    "haproxy",
    "httpd",
    "influxdb",
    "kibana",
    "logstash",
    "mariadb",
    "memcached",
    "mongo",
    "mongo-express",
    "mysql",
    "nats",
    "neo4j",
    "nextcloud",
    "nginx",
    "node",
    "openjdk",
    "percona",
    "php",
    "phpmyadmin",
    "postgres",
    "python",
    "rabbitmq",
    "redis",
    "registry",
    "ruby",
    "solr",
    "sonarqube",
    "telegraf",
    "tomcat",
    "traefik",
    "valkey",
    "vault",
    "wordpress",
    "xwiki",
    "zookeeper",
];

/// Tags that name a branch or a channel.
const MOVING_TAGS: [&str; 7] = ["develop", "edge", "main", "master", "nightly", "prod", "stable"];

/// Utility images whose version does not matter.
const TOOLS: [&str; 9] = [
    "alpine",
    "busybox",
    "curl",
    "debian",
    "dnsutils",
    "netshoot",
    "network-multitool",
    "ubuntu",
    "utils",
];

/// The image names that Kustomize, Skaffold or Argo CD Image Updater replace.
pub(super) fn replaced_images(files: &FileSet) -> Vec<&str> {
    let kustomized = ["Kustomization", "Component"]
        .into_iter()
        .flat_map(|kind| objects_of_kind(files, kind));
    let kustomized = kustomized
        .flat_map(|object| list_at(object.node, &["images"]))
        .filter_map(|image| text_at(image, &["name"]));
    let skaffold = objects_of_kind(files, "Config")
        .filter(|object| text_at(object.node, &["apiVersion"]).is_some_and(|version| version.starts_with("skaffold/")));
    let profiles = skaffold.flat_map(|object| list_at(object.node, &["profiles"]).chain([object.node]));
    let built = profiles.flat_map(|profile| list_at(profile, &["build", "artifacts"]));
    kustomized
        .chain(updater_images(files))
        .chain(built.filter_map(|artifact| text_at(artifact, &["image"])))
        .collect()
}

fn check_image(object: Object<'_>, image: &Node, replaced: &[&str], files: &View<'_>) -> Option<Diagnostic> {
    let whole = files.is_complete();
    let is_hand_written = !files.is_complete() && files.is_hand_written();
    let text = &*image.scalar()?.text;
    // No image has capitals in its name: `PROJECT_ID` is to be filled in.
    let open = |c: char| c.is_whitespace() || matches!(c, '{' | '}' | '$' | '<' | '>' | '%') || c.is_ascii_uppercase();
    if image.is_null()
        || text.is_empty()
        || text.contains(open)
        || text.contains('@')
        || text.split(['.', '/', ':']).any(|part| part == "xxx")
    {
        return None;
    }
    let after = text.rfind('/').map_or(0, |slash| slash + 1);
    let colon = text
        .get(after..)
        .and_then(|name| name.rfind(':'))
        .map(|colon| after + colon);
    let (name, tag) = match colon {
        Some(colon) => (text.get(..colon)?, text.get(colon + 1..)),
        None => (text, None),
    };
    if tag.is_some_and(|tag| tag != "latest" && (!is_hand_written || !MOVING_TAGS.contains(&tag)))
        || replaced.contains(&name)
    {
        return None;
    }
    // The registry inside of OpenShift has what comes with the cluster's release, or was built there.
    if name.starts_with("image-registry.openshift-image-registry.svc") {
        return None;
    }
    let last = name.rsplit('/').next().unwrap_or(name);
    if !whole && (TOOLS.contains(&last) || last == name && !OFFICIAL.contains(&name)) {
        return None;
    }
    // A channel such as `stable` is not pinned either, but it moves less often.
    let follows_every_push = tag.is_none_or(|tag| tag == "latest");
    let (label, why) = match tag {
        Some(tag) if tag != "latest" => (
            "changes with every build",
            "the tag names a branch or channel, not a release",
        ),
        Some(_) => (
            "changes with every build",
            "`latest` is the most recent push, not a release",
        ),
        None => (
            "no tag: `latest`",
            "an image without tag or digest defaults to `latest`, the most recent push",
        ),
    };
    Some(
        RULE.finding(
            Place::Span(image.span),
            format!(
                "`{}` uses the image `{}`, which is not pinned",
                object_label(object),
                name.escape_debug()
            ),
        )
        .worse_if_higher(u32::from(follows_every_push))
        .label(label)
        .because(format!(
            "{why}; a rollback or rebuild does not restore the previous image (R-K8-02)"
        ))
        .fix("use a release tag and its digest"),
    )
}

/// The names of the images that Argo CD Image Updater sets, from entries such as `api=shop/api:1.x`.
fn updater_images(files: &FileSet) -> impl Iterator<Item = &str> {
    let templates = files
        .objects("ApplicationSet")
        .filter_map(|set| node_at(set, &["spec", "template"]));
    let lists = files.objects("Application").chain(templates).filter_map(|application| {
        string_map(node_at(application, &["metadata", "annotations"]))
            .get("argocd-image-updater.argoproj.io/image-list")
            .copied()
    });
    lists.flat_map(|list| list.split(',')).map(|entry| {
        let image = entry.split_once('=').map_or(entry, |(_, image)| image).trim();
        image
            .rsplit_once(':')
            .filter(|(_, tag)| !tag.contains('/'))
            .map_or(image, |(name, _)| name)
    })
}
