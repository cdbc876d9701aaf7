//! Whether the addresses that services call survive the loss of a region.

use super::LostRegions;
use crate::assess::requirement::RecoveryResource::Dependency;
use crate::assess::requirement::Requirement;
use crate::blueprint::names::env_prefix;
use crate::blueprint::pod_fields::PodFields;
use crate::blueprint::raw::{External, OwnPhase, Verbatim};
use crate::blueprint::region_names::{is_fixed_host, mentions_cloud_name, mentions_region};
use crate::blueprint::storage::{GLOBAL, is_cloud_region};
use crate::blueprint::{Blueprint, ItemRef, Need, NeedTarget, Region, Service};
use crate::document::Path;
use crate::document::url::UrlParts;
use crate::path;

/// The lost region that a text names, unless it also names a surviving one.
fn named_region<'a>(lost: LostRegions<'a>, text: &str) -> Option<&'a Region> {
    let named = lost
        .regions
        .iter()
        .copied()
        .find(|region| mentions_region(text, region))?;
    // A survivor called `west` is not meant by `eu-west-1`.
    let rest = text.replace(named.aws_region(), "");
    lost.survivors()
        .all(|region| !mentions_region(&rest, region))
        .then_some(named)
}

/// A provider's name is evidence of the place. A name such as `main` may be chance.
fn has_provider_name(text: &str, region: &Region) -> bool {
    is_cloud_region(region.aws_region()) && mentions_cloud_name(text, region.aws_region())
}

fn url_host(url: &str) -> &str {
    UrlParts::split(url).host_and_port().0
}

fn has_own_promotion(blueprint: &Blueprint) -> bool {
    blueprint
        .spec
        .operations
        .recovery
        .steps
        .iter()
        .any(|step| step.phase == OwnPhase::Promote)
}

/// Whether an external service may wait for the team's own promotion. Such a step does not say what it promotes.
pub(crate) fn awaits_own_promotion(lost: LostRegions<'_>, name: &str) -> bool {
    let blueprint = lost.blueprint;
    lost.includes(blueprint.primary())
        && blueprint
            .spec
            .external
            .get(name)
            .is_some_and(|external| external.critical)
        && has_own_promotion(blueprint)
        && blueprint.external_region(name).is_none_or(|place| lost.contains(place))
}

pub(crate) fn external_requirement(lost: LostRegions<'_>, name: &str, external: &External) -> Requirement {
    let blueprint = lost.blueprint;
    let item = ItemRef::External(name);
    let at = path!["external", name, "region"];
    let host = url_host(external.url.as_str());
    let is_promoted = awaits_own_promotion(lost, name);
    let locate = || format!("set `{at}` to its region, or to `{GLOBAL}` if it survives the loss of any region");
    let replace = || format!("give its clients a `fallback` in another region, or move it and set `{at}`");
    let is_known = |place: &str| {
        let spec = &blueprint.spec;
        is_cloud_region(place) || blueprint.region(place).is_some() || spec.reserve_regions.contains_key(place)
    };
    match (blueprint.external_region(name), named_region(lost, host)) {
        (Some(place), _) if is_promoted => Dependency.assumed(
            &at,
            format!("your own steps in the `promote` phase move {item} out of {place}"),
        ),
        (Some(place), _) if lost.contains(place) => Dependency.lost(&at, format!("{item} is in {place}"), replace()),
        (Some(GLOBAL), _) => Dependency.met(&at, format!("{item} depends on none of your regions")),
        (Some(place), _) if is_known(place) => Dependency.met(&at, format!("{item} is in {place}")),
        (Some(place), _) => Dependency.assumed(&at, format!("{item} is in {place}, which is not one of your regions")),
        (None, Some(region)) if has_provider_name(host, region) && !is_promoted => Dependency.lost(
            &path!["external", name, "url"],
            format!("{item} is in {}, as its host name shows", region.name),
            replace(),
        ),
        (None, Some(region)) => Dependency.unknown(
            &at,
            format!("the host name of {item} contains {}", region.name),
            locate(),
        ),
        (None, None) => Dependency.assumed(&at, format!("{item} answers without the lost region")),
    }
}

/// A text that a service's containers get, with its field and its name in messages.
type ContainerSetting<'a> = (&'a str, Path, String);

fn kubernetes_settings(fields: PodFields<'_>) -> Vec<ContainerSetting<'_>> {
    let mut all = Vec::new();
    for (container, at) in fields.containers() {
        for key in ["env", "command", "args"] {
            for (index, entry) in container.list(key).iter().enumerate() {
                let Some(text) = entry.get("value").unwrap_or(entry).as_str() else {
                    continue;
                };
                let name = entry["name"].as_str().map(|name| format!("the variable {name}"));
                all.push((
                    text,
                    fields.source(&at.key(key).index(index)),
                    name.unwrap_or("an argument".to_owned()),
                ));
            }
        }
    }
    all
}

fn container_settings<'a>(service: &'a Service, region: &Region) -> Vec<ContainerSetting<'a>> {
    let spec = &service.spec;
    let at = path!["services", service.name];
    let mut all = Vec::new();
    for (name, Verbatim(value)) in &spec.env {
        all.push((value.as_str(), at.key("env").key(name), format!("the variable {name}")));
    }
    for (name, text) in &spec.files {
        all.push((text.as_str(), at.key("files").key(name), format!("the file {name}")));
    }
    for (key, words) in [("command", &spec.command), ("args", &spec.args)] {
        all.extend(
            words
                .iter()
                .map(|Verbatim(word)| (word.as_str(), at.key(key), "an argument".to_owned())),
        );
    }
    all.extend(
        service
            .pod_fields(Some(region))
            .into_iter()
            .flat_map(kubernetes_settings),
    );
    all
}

/// The store addresses that a service sets itself. Unlike hagen's, they do not follow the primary to another region.
fn own_address_requirements(lost: LostRegions<'_>, service: &Service) -> Vec<Requirement> {
    let blueprint = lost.blueprint;
    let spec = &service.spec;
    let at = path!["services", service.name];
    let moves = |need: &&Need| {
        matches!(need.target, NeedTarget::Postgres | NeedTarget::Redis)
            && lost.includes(blueprint.primary())
            && !blueprint.is_optional(need)
    };
    let requirement = |need: &Need| {
        let name = format!("{}_HOST", env_prefix(&need.name));
        let store = &need.reference;
        if spec.secrets.keys().any(|key| key.as_str() == name) {
            let assumption = format!("in each region, the Secret behind {name} has the address of {store} there");
            return Some(Dependency.assumed(&at.key("secrets").key(&name), assumption));
        }
        let (_, Verbatim(host)) = spec.env.iter().find(|(key, _)| key.as_str() == name)?;
        let at = at.key("env").key(&name);
        // The variable may extend the name that hagen derives for it.
        let host = host.replace(&format!("$({name})"), &need.name);
        (!is_cluster_local(&host, &blueprint.namespace)).then(|| {
            if has_own_promotion(blueprint) {
                Dependency.assumed(&at, format!("your own steps in the `promote` phase repoint {name}"))
            } else {
                Dependency.unknown(
                    &at,
                    format!(
                        "the variable {name} hard-codes the address of {store}, and no step points it to the new \
                         primary"
                    ),
                    "remove it, so that hagen sets the address in each region; or repoint that name in a step of \
                     `operations.recovery.steps` with `phase: promote`",
                )
            }
        })
    };
    service.needs.iter().filter(moves).filter_map(requirement).collect()
}

/// Whether each region resolves a host by itself: it is a Service, or the pod.
fn is_cluster_local(host: &str, namespace: &str) -> bool {
    let labels: Vec<&str> = host.trim_end_matches('.').split('.').collect();
    let is_service = match labels[..] {
        [_] | [.., "svc"] | [.., "svc", "cluster", "local"] => true,
        [_, domain] => domain == namespace,
        _ => false,
    };
    // An IPv6 address and an unexpanded variable have no dots either.
    is_service && !host.contains([':', '$']) || matches!(host, "127.0.0.1" | "::1")
}

/// The variables, arguments and files that lead from the region that takes over to a lost one.
pub(crate) fn setting_requirements(
    lost: LostRegions<'_>,
    service: &Service,
    target: Option<&Region>,
) -> Vec<Requirement> {
    let externals = || {
        service
            .needs
            .iter()
            .filter_map(|need| lost.blueprint.spec.external.get(need.name.as_str()))
    };
    let mut needs = own_address_requirements(lost, service);
    let judged = Vec::from_iter(needs.iter().map(|need| need.at.clone()));
    let settings = container_settings(service, target.unwrap_or(lost.blueprint.primary()));
    for (text, at, name) in settings.into_iter().filter(|(_, at, _)| !judged.contains(at)) {
        // A declared service has a requirement of its own.
        let value = externals().fold(text.to_owned(), |rest, it| rest.replace(url_host(it.url.as_str()), ""));
        let Some(region) = named_region(lost, &value) else {
            continue;
        };
        // A host has dots. An ARN and the connection name of Cloud SQL have colons.
        let is_address = (value.split(['/', ',', ' ', '=', '"', '\n']))
            .any(|word| (word.contains('.') || word.matches(':').count() > 1) && has_provider_name(word, region));
        needs.push(if is_address {
            Dependency.unknown(
                &at,
                format!("{name} contains an address in {}, and no step changes it", region.name),
                "remove the address, or declare what it points to in `external` and `needs`",
            )
        } else {
            Dependency.assumed(
                &at,
                format!("{name} mentions {0}, but needs nothing there", region.name),
            )
        });
    }
    needs
}

/// The address of a broker or of a provider's store in the region that takes over, if it is missing or leads into a
/// lost one.
pub(crate) fn address_requirement(lost: LostRegions<'_>, item: &str, target: &Region) -> Option<Requirement> {
    let mut lost_regions = lost.regions.iter();
    let (address, at, is_shared) = if let ItemRef::Broker(name) = ItemRef::parse(item)? {
        let broker = lost.blueprint.spec.brokers.get(name)?;
        let address = broker.endpoints.get(&target.name)?;
        let is_shared =
            broker.mirror.is_some() && lost_regions.any(|it| broker.endpoints.get(&it.name) == Some(address));
        (
            address.as_str(),
            path!["brokers", name, "endpoints", target.name],
            is_shared,
        )
    } else {
        let store = lost
            .blueprint
            .managed_store(item)
            .filter(|store| store.in_region(target))?;
        let Some(address) = store.address_in(target) else {
            // Without any address in the blueprint, the services get theirs from elsewhere.
            let had_address = lost_regions.any(|region| store.in_region(region) && store.address_in(region).is_some());
            let reason = format!("the services get no address for {item} in {}", target.name);
            return had_address.then(|| Dependency.unknown(&store.address_field(target), reason, "add that address"));
        };
        let is_shared = store.is_replicated()
            && is_fixed_host(address.as_str())
            && lost_regions.any(|it| store.in_region(it) && store.address_in(it) == Some(address));
        (address.as_str(), store.address_field(target), is_shared)
    };
    let Some(region) = named_region(lost, address).filter(|region| has_provider_name(address, region)) else {
        let reason = format!("{item} has the same address in {} as in the lost region", target.name);
        return is_shared.then(|| Dependency.unknown(&at, reason, "give each region its own address"));
    };
    Some(Dependency.lost(
        &at,
        format!("{} reaches {item} at an address in {}", target.name, region.name),
        format!("run it in {} too, and set the address for that region", target.name),
    ))
}
