//! Collects the problems of one cluster's block. Fields are given relative to the block.

use serde_json::{Value, json};

use crate::admission::review::{dotted_path, item_place};
use crate::admission::schema::{describe_credential, describe_violation, find_credentials};
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::{Blueprint, Postgres, raw};
use crate::diagnostics::limit::MAX_ERRORS;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Path, Step};
use crate::kubernetes::tree::ObjectTree;
use crate::path;
use crate::scan::schema::{Breach, KUBERNETES_SCHEMAS};

/// The maps whose required fields hagen renders.
const RENDERED_MAPS: [&str; 3] = ["spec", "spec.configuration", "spec.pluginConfiguration"];

pub(super) struct ClusterReview<'a> {
    pub blueprint: &'a Blueprint,
    pub merged: MergedCluster<'a>,
    /// The cluster's fields before resolution has filled any.
    pub written: &'a raw::Postgres,
    pub problems: Vec<Diagnostic>,
    block: Value,
}

impl<'a> ClusterReview<'a> {
    pub(super) fn new(blueprint: &'a Blueprint, cluster: &'a Postgres) -> Self {
        let merged = blueprint.merged_cluster(cluster);
        let written = blueprint.spec.postgres.get(cluster.name.as_str());
        Self {
            blueprint,
            merged,
            written: written.unwrap_or(&cluster.spec),
            problems: Vec::new(),
            block: json!(merged.block),
        }
    }

    /// A value of the Cluster's `spec` in the block, or null.
    pub(super) fn spec(&self, field: &str) -> &'a Value {
        self.merged.block.spec.at(field)
    }

    pub(super) fn source(&self, field: &Path) -> Path {
        path!["postgres", &self.merged.cluster.name, "kubernetes"].join(field.steps())
    }

    /// Reports a field, unless it or a map around it has a problem already.
    pub(super) fn refuse(&mut self, field: &Path, title: &str, fix: &str) {
        let source = self.source(field);
        let covers_field = |problem: &Diagnostic| match &problem.primary.place {
            Place::Key(at) | Place::Value(at) => source.starts_with(at),
            Place::Span(_) => false,
        };
        if self.problems.len() > MAX_ERRORS || self.problems.iter().any(covers_field) {
            return;
        }

        let value = field.steps().iter().fold(&self.block, |value, step| match step {
            Step::Key(key) => &value[key],
            Step::Index(index) => &value[*index],
        });
        let place = item_place(&source, value).unwrap_or(Place::Key(source));
        self.problems.push(Diagnostic::error("BP664", place, title).fix(fix));
    }

    pub(super) fn refuse_if_written(&mut self, field: &str, title: &str, fix: &str) {
        if self.block.at(field).is_set() {
            self.refuse(&dotted_path(field), title, fix);
        }
    }

    pub(super) fn report_credential(&mut self, field: &Path) {
        let fix = "remove it, and refer to a Secret; a role gets its password from `passwordSecret` in `managed.roles`";
        self.problems.push(describe_credential(self.source(field)).fix(fix));
    }

    pub(super) fn check_schemas(&mut self) {
        self.check_schema("", "io.cnpg.postgresql.v1.Cluster");
        self.check_schema("objectStore", "io.cnpg.barmancloud.v1.ObjectStore");
        self.check_schema("scheduledBackup", "io.cnpg.postgresql.v1.ScheduledBackup");
    }

    fn check_schema(&mut self, part: &str, definition: &str) {
        let fields = self.block.at(part).entries();
        let object: Value = fields
            .filter(|(key, _)| matches!(*key, "metadata" | "spec"))
            .map(|(key, value)| (key, value.clone()))
            .collect();
        // Parsing the schemas would slow every command, also for a cluster without a block.
        if object.entries().next().is_none() {
            return;
        }

        let at = dotted_path(part);
        let source = self.source(&at);
        for violation in KUBERNETES_SCHEMAS.validate_definition(definition, &object) {
            let is_rendered = violation.steps.is_empty() || RENDERED_MAPS.contains(&violation.path.as_str());
            if !(is_rendered && matches!(violation.breach, Breach::Missing(_))) {
                let field = source.join(&violation.steps);
                self.problems
                    .push(describe_violation(&source.to_string(), field, &violation));
            }
        }

        let mut literals = Vec::new();
        find_credentials(&object, "", &at, &mut literals);
        for field in literals {
            self.report_credential(&field);
        }
    }
}
