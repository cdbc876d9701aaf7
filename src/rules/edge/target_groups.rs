//! The target groups that the AWS load balancer controller creates: one for each Service behind a balancer.

use std::collections::{BTreeMap, BTreeSet};

use super::balancers::{annotation_prefix, balancer_annotation, find_balancers};
use crate::document::Node;
use crate::rules::View;
use crate::scan::objects::{Object, objects_of_kind, text_at};
use crate::scan::services::{Picked, Pods, Selector, ingress_backends, service_selector};

pub(super) struct AwsTargetGroup<'a> {
    /// The object that requests the balancer.
    pub object: Object<'a>,
    /// `None` if it is not in the files.
    pub service: Option<Object<'a>>,
    pub is_application: bool,
}

impl<'a> AwsTargetGroup<'a> {
    /// An annotation, without its prefix. That of the Service overrides that of the Ingress.
    pub(super) fn setting(&self, name: &str) -> Option<(&'a Node, &'a str)> {
        let key = format!("{}{name}", annotation_prefix(self.is_application));
        let node = self
            .service
            .into_iter()
            .chain([self.object])
            .find_map(|own| balancer_annotation(own, &key))?;
        Some((node, &node.scalar()?.text))
    }

    /// A number with its annotation, if it has one; `None` for a placeholder.
    pub(super) fn number_or(&self, name: &str, default: u32) -> Option<(u32, Option<&'a Node>)> {
        self.setting(name).map_or(Some((default, None)), |(node, text)| {
            Some((text.parse().ok()?, Some(node)))
        })
    }

    pub(super) fn pods<'v>(&self, files: &'v View<'_>) -> Option<Vec<&'v Pods<'v>>> {
        let service = self.service?;
        let picked = files
            .cluster()
            .select_pods(service.namespace(), Selector::Map(service_selector(service)?));
        if let Picked::Pods(pods) = picked {
            Some(pods)
        } else {
            None
        }
    }
}

pub(super) fn find_target_groups<'a>(files: &'a View<'_>) -> Vec<AwsTargetGroup<'a>> {
    let mut services = BTreeMap::new();
    for service in objects_of_kind(files, "Service") {
        services.entry((service.namespace(), service.name())).or_insert(service);
    }
    let mut groups = Vec::new();
    for balancer in find_balancers(files) {
        for object in balancer.members {
            let group = |service| AwsTargetGroup {
                object,
                service,
                is_application: balancer.is_application,
            };
            if balancer.is_application {
                let names: BTreeSet<_> = ingress_backends(object)
                    .into_iter()
                    .filter_map(|node| text_at(node, &["name"]))
                    .collect();
                groups.extend(
                    names
                        .into_iter()
                        .map(|name| group(services.get(&(object.namespace(), name)).copied())),
                );
            } else {
                groups.push(group((object.kind() == "Service").then_some(object)));
            }
        }
    }
    groups
}
