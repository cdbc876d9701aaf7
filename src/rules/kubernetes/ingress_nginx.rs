//! Finds the Ingresses, controller workloads and ConfigMaps of ingress-nginx.

use super::objects::{Object, all_objects, list_at, objects_of_kind, text_at};
use super::services::{annotation, annotations, ingress_class};
use crate::document::Node;
use crate::document::node::Entry;
use crate::scan::FileSet;

/// The annotation prefix.
pub(crate) const PREFIX: &str = "nginx.ingress.kubernetes.io/";

/// The name of its controller in an IngressClass.
const CONTROLLER: &str = "k8s.io/ingress-nginx";

/// The annotations of an Ingress that ingress-nginx reads, without their prefix.
pub(crate) fn nginx_annotations<'a>(ingress: Object<'a>) -> impl Iterator<Item = (&'a str, &'a Entry)> {
    annotations(ingress)
        .iter()
        .filter_map(|entry| Some((entry.key.strip_prefix(PREFIX)?, entry)))
}

pub(crate) fn nginx_annotation<'a>(ingress: Object<'a>, name: &str) -> Option<&'a Node> {
    annotation(ingress, &format!("{PREFIX}{name}"))
}

/// Finds the class or annotation that assigns an Ingress to ingress-nginx. An IngressClass or an annotation may show
/// that the class `nginx` belongs to another controller.
pub(crate) fn find_nginx_marker<'a>(files: &'a FileSet, ingress: Object<'a>) -> Option<crate::document::Span> {
    let Some(class) = ingress_class(ingress) else {
        return nginx_annotations(ingress).next().map(|(_, entry)| entry.key_span);
    };
    let name = &*class.scalar()?.text;
    let declared = objects_of_kind(files, "IngressClass").find(|declared| declared.name() == name);
    let controller = declared.and_then(|declared| text_at(declared.node, &["spec", "controller"]));
    let others = annotations(ingress)
        .iter()
        .any(|entry| entry.key.starts_with("nginx.org/"));
    let served = controller.map_or(name == "nginx" && !others, |controller| controller == CONTROLLER);
    served.then_some(class.span)
}

/// The containers that run its controller, each with what it belongs to.
pub(crate) fn controller_images(files: &FileSet) -> impl Iterator<Item = (Object<'_>, &Node)> {
    all_objects(files).flat_map(|object| {
        let containers = object
            .template()
            .into_iter()
            .flat_map(|template| list_at(template, &["spec", "containers"]));
        containers.filter_map(move |container| {
            let image = container.get("image")?;
            is_controller(&image.scalar()?.text).then_some((object, image))
        })
    })
}

/// Whether an image is that of the controller, from any registry or mirror.
fn is_controller(image: &str) -> bool {
    let name = image.split(['@']).next().unwrap_or_default();
    let last = name.rsplit('/').next().unwrap_or_default();
    let last = last.split(':').next().unwrap_or_default();
    let whole = name;
    last == "nginx-ingress-controller" && !whole.contains("nginxinc") && !whole.contains("nginx/")
        || (last == "controller" || last == "controller-chroot") && whole.contains("ingress-nginx/")
}

/// The ConfigMaps that its controller reads: those that a controller among the files names, and those of the usual
/// names.
pub(crate) fn controller_configs(files: &FileSet) -> impl Iterator<Item = Object<'_>> {
    let named: Vec<&str> = controller_images(files)
        .flat_map(|(object, _)| object.template())
        .flat_map(|template| list_at(template, &["spec", "containers"]))
        .flat_map(|container| list_at(container, &["args"]))
        .filter_map(|argument| argument.scalar()?.text.strip_prefix("--configmap=")?.rsplit('/').next())
        .collect();
    objects_of_kind(files, "ConfigMap").filter(move |config| {
        let name = config.name();
        let of_controller =
            text_at(config.node, &["metadata", "labels", "app.kubernetes.io/name"]) == Some("ingress-nginx");
        let usual = of_controller || name.contains("ingress-nginx") || name == "nginx-configuration";
        named.contains(&name) || usual && !name.ends_with("-headers") && !name.starts_with("ingress-controller-leader")
    })
}

/// Seconds as its annotations and its ConfigMap write them.
pub(crate) fn parse_seconds(node: &Node) -> Option<i64> {
    let text = node.scalar()?.text.trim();
    text.strip_suffix('s').unwrap_or(text).parse().ok()
}
