//! From the tree to running servers: an Ansible playbook in `ansible/`, and the scripts that it shares with people who
//! have no Ansible in `global/machines/`.

mod files;
mod machine;
mod page;
mod scripts;
mod secrets;

use serde::Serialize;

pub(super) use scripts::{ScriptCall, script_call};
pub(super) use secrets::secret_id;

use super::artifact::INSTALLS_TEMPLATE;
use super::setup::StoreSetup;
use super::{ArtifactKind, Family, File, Job, Jobs, Renderer, patroni, redis};
use crate::plan::Plan;
use machine::InventoryMachine;

/// A step of the start, on the machines that take part in it.
#[derive(Serialize)]
struct PlaybookStep<'a> {
    id: String,
    title: String,
    machines: Vec<&'a str>,
}

fn store_setups<'a>(plan: &'a Plan<'a>) -> Vec<StoreSetup<'a>> {
    let mut stores = patroni::hosts::store_setups(plan);
    stores.extend(redis::store_setups(plan));
    stores
}

/// The names of the certificate authorities of datastores on hosts, such as `postgres-main`. Some share an authority.
pub(super) fn authorities_of(plan: &Plan<'_>, datastores: &[String]) -> Vec<String> {
    let stores = store_setups(plan);
    let machines = machine::collect_machines(&stores);
    let mut authorities = Vec::new();
    for datastore in datastores {
        let mut certificates = machines.iter().flat_map(|machine| &machine.keys);
        let shared = certificates.find(|certificate| certificate.sharers.contains(datastore));
        authorities.push(shared.map_or(datastore, |certificate| &certificate.authority).clone());
    }
    authorities
}

/// Adds the files. It needs the paths of all others, because it installs them.
pub(crate) fn render_files(plan: &Plan<'_>, renderer: Renderer<'_>, rendered: &mut Vec<Job>) {
    let mut stores = store_setups(plan);
    if stores.is_empty() {
        return;
    }
    // The other regions copy from the primary one, so it starts first.
    stores.sort_by_key(|store| {
        plan.regions
            .iter()
            .position(|region_plan| region_plan.region.name == store.region.name)
    });
    let mut machines = machine::collect_machines(&stores);
    files::assign_files(&mut machines, &stores, rendered);
    let steps = playbook_steps(&stores, &machines);
    let mut jobs = Jobs::new(Family::Machines, renderer);
    let mut origins: Vec<_> = stores.iter().map(StoreSetup::origin).collect();
    origins.sort_by_key(ToString::to_string);
    origins.dedup();
    let file = |path: &str, kind, template| File {
        path: path.to_owned(),
        kind,
        region: None,
        template,
        origins: origins.clone(),
    };
    let system = plan.blueprint.name.as_str();
    let playbook = Playbook {
        system,
        machines: &machines,
        groups: inventory_groups(&machines),
        steps: &steps,
    };
    jobs.push(
        file(
            "ansible/inventory.yaml",
            ArtifactKind::Ansible,
            "machines/inventory.yaml.tera",
        ),
        &playbook,
    );
    jobs.push(
        file("ansible/site.yaml", ArtifactKind::Ansible, "machines/site.yaml.tera"),
        &playbook,
    );
    jobs.push(
        file(
            "ansible/tasks/step.yaml",
            ArtifactKind::Ansible,
            "machines/step.yaml.tera",
        ),
        &playbook,
    );
    jobs.push(
        file(
            "ansible/tasks/files.yaml",
            ArtifactKind::Ansible,
            "machines/files.yaml.tera",
        ),
        &playbook,
    );
    for machine in &machines {
        let path = format!("ansible/host_vars/{}.yaml", machine.name);
        jobs.push(file(&path, ArtifactKind::Ansible, "machines/host.yaml.tera"), machine);
    }
    let secrets = secrets::secrets_script(system, &stores, &machines);
    let page = page::build_page(plan.blueprint, &stores, &machines, &steps, &secrets);
    jobs.push(
        file("ansible/README.md", ArtifactKind::Markdown, "machines/README.md.tera"),
        &page,
    );
    let install = scripts::install_script(system, &machines);
    jobs.push(
        file(
            "global/machines/install.sh",
            ArtifactKind::Shell,
            "machines/install.sh.tera",
        ),
        &install,
    );
    jobs.push(
        file("global/machines/pack.sh", ArtifactKind::Shell, "machines/pack.sh.tera"),
        &playbook,
    );
    jobs.push(
        file(
            "global/machines/secrets.sh",
            ArtifactKind::Shell,
            "machines/secrets.sh.tera",
        ),
        &secrets,
    );
    // Each list belongs to its store, so that a render of one family or region has it too.
    for store in &stores {
        let path = format!("{}/installs.json", store.directory);
        let region = Some(store.region);
        let origins = vec![store.origin()];
        let file = File {
            path,
            kind: ArtifactKind::Json,
            region,
            template: INSTALLS_TEMPLATE,
            origins,
        };
        jobs.in_family(store.family, |jobs| {
            jobs.push(file, &files::install_list(store, &machines))
        });
    }
    rendered.extend(jobs.done());
}

#[derive(Serialize)]
struct Playbook<'a> {
    system: &'a str,
    machines: &'a [InventoryMachine<'a>],
    groups: Vec<InventoryGroup<'a>>,
    steps: &'a [PlaybookStep<'a>],
}

/// A group of the inventory, for `--limit`.
#[derive(Serialize)]
struct InventoryGroup<'a> {
    name: String,
    machines: Vec<&'a str>,
}

fn inventory_groups<'a>(machines: &'a [InventoryMachine<'a>]) -> Vec<InventoryGroup<'a>> {
    let mut groups = std::collections::BTreeMap::<String, Vec<&str>>::new();
    for machine in machines.iter().filter(|machine| !machine.unknown) {
        let of_stores = machine
            .hosts
            .iter()
            .map(|(store, _)| format!("{}_{}", store.section, store.name));
        for name in of_stores.chain([format!("region_{}", machine.region)]) {
            // Ansible allows no hyphen in the name of a group.
            let members = groups.entry(name.replace('-', "_")).or_default();
            if members.last() != Some(&machine.name.as_str()) {
                members.push(&machine.name);
            }
        }
    }
    groups
        .into_iter()
        .map(|(name, machines)| InventoryGroup { name, machines })
        .collect()
}

fn playbook_steps<'a>(stores: &[StoreSetup<'_>], machines: &'a [InventoryMachine<'a>]) -> Vec<PlaybookStep<'a>> {
    let names: std::collections::BTreeMap<(&str, &str), &str> = machines
        .iter()
        .map(|machine| ((machine.region, machine.address), machine.name.as_str()))
        .collect();
    let mut steps = Vec::new();
    for store in stores {
        let mut by_stage = std::collections::BTreeMap::<_, Vec<&str>>::new();
        for host in &store.hosts {
            let Some(name) = names.get(&(store.region.name.as_str(), host.address.as_str())) else {
                continue;
            };
            for action in &host.actions {
                let members = by_stage.entry(action.stage).or_default();
                if !members.contains(name) {
                    members.push(name);
                }
            }
        }
        steps.extend(by_stage.into_iter().map(|(stage, machines)| PlaybookStep {
            id: machine::step_id(store, stage),
            title: format!(
                "{}.{} in {}: {}",
                store.section,
                store.name,
                store.region.name,
                stage.name_and_title().1
            ),
            machines,
        }));
    }
    steps
}
