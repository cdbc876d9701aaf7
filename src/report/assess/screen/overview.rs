//! What the first screen of a large running system says above its table, whose rows are groups.

use super::components::{BackupConcern, ScreenComponent};
use crate::import::Imported;
use crate::report::assess::blocks::ReportBlock;
use crate::report::assess::words::count_noun;
use crate::verdict::model::Assessment;

/// Each list with its label, and the number of characters after which it only counts.
const LISTS: [(BackupConcern, &str, usize); 2] = [
    (BackupConcern::Missing, "Durable data without a usable backup", 400),
    (BackupConcern::Unknown, "Durable data whose backup is unknown", 120),
];

/// Such as "db (shop)". A name that begins with its namespace needs no more.
fn name_with_namespace(component: &ScreenComponent, imported: &Imported) -> String {
    let name = &component.name;
    let paths = component.items.iter().filter_map(|item| item.parse().ok());
    // An Application whose chart was not rendered lies in the namespace of Argo CD, unlike its data.
    let mut origins = paths
        .filter_map(|path| imported.origins.0.get(&path))
        .filter(|found| found.origin.kind != "Application");
    match origins.find_map(|origin| origin.namespace.as_ref()) {
        Some(namespace) if imported.namespaces.len() > 1 && !name.starts_with(namespace) => {
            format!("{name} ({namespace})")
        }
        Some(_) | None => name.clone(),
    }
}

fn name_components(components: &[&ScreenComponent], imported: &Imported, max_length: usize) -> String {
    let mut names = Vec::new();
    for component in components {
        let text = names.join(", ");
        if text.len() > max_length {
            return format!("{text} and {} more", components.len() - names.len());
        }
        names.push(name_with_namespace(component, imported));
    }
    names.join(", ")
}

pub(super) fn describe_system(
    assessment: &Assessment,
    components: &[ScreenComponent],
    imported: &Imported,
) -> ReportBlock {
    let datastores = components.iter().filter(|it| it.is_datastore).count();
    let mut scope = format!(
        "Found {} and {} in {}.",
        count_noun(datastores, "datastore"),
        count_noun(components.len() - datastores, "other workload"),
        count_noun(imported.namespaces.len(), "namespace")
    );
    if let count @ 1.. = assessment.unread.len() {
        scope += &format!(" Not checked: {} of the input.", count_noun(count, "part"));
    }

    let mut lines = vec![scope];
    for (concern, label, max_length) in LISTS {
        let mut listed = Vec::from_iter(components.iter().filter(|it| it.backup == concern));
        listed.sort_by_key(|it| (it.urgency(), &it.name));
        if !listed.is_empty() {
            let names = name_components(&listed, imported, max_length);
            lines.push(format!("{label} ({}): {names}.", listed.len()));
        }
    }
    ReportBlock::List(lines)
}
