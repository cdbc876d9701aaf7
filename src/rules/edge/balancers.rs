//! Reads the annotations with which Kubernetes objects request load balancers from the AWS load balancer controller.

use std::collections::BTreeMap;

use crate::document::Node;
use crate::document::node::Entry;
use crate::rules::kubernetes::objects::{Object, list_at, node_at, objects_of_kind, text_at};
use crate::rules::kubernetes::services::{annotation, annotations, ingress_class, is_templated};
use crate::scan::FileSet;

/// The annotation prefix for application load balancers.
pub(crate) const ALB: &str = "alb.ingress.kubernetes.io/";
/// The annotation prefix for network load balancers.
pub(crate) const NLB: &str = "service.beta.kubernetes.io/aws-load-balancer-";

/// A load balancer that Kubernetes objects request.
pub(crate) struct AwsBalancer<'a> {
    /// The first of them.
    pub object: Object<'a>,
    /// All of them: the Ingresses of a group share one.
    pub members: Vec<Object<'a>>,
    /// Whether it is an application load balancer.
    pub is_application: bool,
    parameters: ClassParameters<'a>,
}

#[derive(Clone, Copy)]
enum ClassParameters<'a> {
    None,
    Known(&'a Node),
    NotInFiles,
}

impl<'a> AwsBalancer<'a> {
    pub(crate) const fn kind_name(&self) -> &'static str {
        if self.is_application { "ALB" } else { "NLB" }
    }

    /// The annotation that holds its attributes, without the prefix.
    const fn attributes_suffix(&self) -> &'static str {
        if self.is_application {
            "load-balancer-attributes"
        } else {
            "attributes"
        }
    }

    /// The whole key of that annotation.
    pub(crate) fn attributes_key(&self) -> String {
        format!("{}{}", annotation_prefix(self.is_application), self.attributes_suffix())
    }

    /// The annotation that holds its attributes, where one of its objects has it.
    pub(crate) fn attributes_annotation(&self) -> Option<&'a Node> {
        self.members
            .iter()
            .find_map(|member| balancer_annotation(*member, &self.attributes_key()))
    }

    /// Whether Kubernetes' own controller may make it, which reads no attributes: it takes the type `nlb` where the AWS
    /// load balancer controller does not.
    pub(crate) fn may_be_built_in(&self) -> bool {
        let kind = balancer_annotation(self.object, &format!("{NLB}type")).and_then(Node::scalar);
        kind.is_some_and(|kind| &*kind.text == "nlb")
            && text_at(self.object.node, &["spec", "loadBalancerClass"]).is_none()
    }

    /// Whether an attribute has this value. `None` if it is a placeholder, or the controller may ignore it.
    pub(crate) fn has_attribute(&self, attribute: &str, value: &str) -> Option<bool> {
        if self.may_be_built_in() {
            return None;
        }
        let key = self.attributes_key();
        let texts = || {
            self.members
                .iter()
                .filter_map(|member| Some(&*balancer_annotation(*member, &key)?.scalar()?.text))
        };
        let of_class = match self.parameters {
            ClassParameters::Known(node) => list_at(node, &["spec", "loadBalancerAttributes"])
                .find(|entry| text_at(entry, &["key"]) == Some(attribute))
                .and_then(|entry| text_at(entry, &["value"])),
            _ => None,
        };
        let found = texts().find_map(|text| attribute_value(text, attribute)).or(of_class);
        match found {
            Some(found) if is_templated(found) => None,
            Some(found) => Some(found == value),
            None if texts().any(is_templated) => None,
            None => Some(false),
        }
    }

    /// The reason why a missing attribute may be set after all.
    pub(crate) fn attribute_doubt(&self) -> Option<&'static str> {
        matches!(self.parameters, ClassParameters::NotInFiles)
            .then_some("the parameters of its class are not in the files")
    }

    /// The place to report a missing attribute: the attributes annotation, or else the object.
    pub(crate) fn place(&self) -> crate::diagnostics::Place {
        self.attributes_annotation().map_or_else(
            || self.object.place(),
            |node| crate::diagnostics::Place::Span(node.span),
        )
    }
}

pub(crate) const fn annotation_prefix(is_application: bool) -> &'static str {
    if is_application { ALB } else { NLB }
}

/// The value of a key in `a=1,b=2`.
pub(crate) fn attribute_value<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    text.split(',')
        .filter_map(|part| part.split_once('='))
        .find(|(name, _)| name.trim() == key)
        .map(|(_, v)| v.trim())
}

/// An annotation of an object, or one that a Gateway hands on to the Service that is made for it.
pub(crate) fn balancer_annotation<'a>(object: Object<'a>, key: &str) -> Option<&'a Node> {
    let handed = || node_at(object.node, &["spec", "infrastructure", "annotations"])?.get(key);
    annotation(object, key).or_else(handed)
}

fn all_annotations<'a>(object: Object<'a>) -> impl Iterator<Item = &'a Entry> {
    let handed = node_at(object.node, &["spec", "infrastructure", "annotations"])
        .and_then(Node::map)
        .unwrap_or_default();
    annotations(object).iter().chain(handed)
}

/// The class of an Ingress that is among the files.
fn find_ingress_class<'a>(files: &'a FileSet, ingress: Object<'a>) -> Option<Object<'a>> {
    let name = &*ingress_class(ingress)?.scalar()?.text;
    objects_of_kind(files, "IngressClass").find(|declared| declared.name() == name)
}

/// Whether an Ingress becomes an application load balancer.
pub(crate) fn is_alb(files: &FileSet, ingress: Object<'_>) -> bool {
    let named = ingress_class(ingress)
        .and_then(Node::scalar)
        .is_some_and(|name| &*name.text == "alb");
    let controller = find_ingress_class(files, ingress).and_then(|class| text_at(class.node, &["spec", "controller"]));
    match controller {
        Some(controller) => controller == "ingress.k8s.aws/alb",
        None => {
            named
                || ingress_class(ingress).is_none()
                    && annotations(ingress).iter().any(|entry| entry.key.starts_with(ALB))
        }
    }
}

/// Whether a Service, or the one of a Gateway, becomes a network load balancer.
pub(crate) fn is_nlb(object: Object<'_>) -> bool {
    let kind = balancer_annotation(object, &format!("{NLB}type")).and_then(Node::scalar);
    let is_requested = kind.is_some_and(|kind| matches!(&*kind.text, "external" | "nlb" | "nlb-ip"));
    let class = text_at(object.node, &["spec", "loadBalancerClass"]) == Some("service.k8s.aws/nlb");
    match object.kind() {
        "Service" => text_at(object.node, &["spec", "type"]) == Some("LoadBalancer") && (is_requested || class),
        "Gateway" => is_requested,
        _ => false,
    }
}

/// The parameters that the class of an Ingress gives to its balancer.
fn class_parameters<'a>(files: &'a FileSet, ingress: Object<'a>) -> ClassParameters<'a> {
    let Some(name) =
        find_ingress_class(files, ingress).and_then(|class| text_at(class.node, &["spec", "parameters", "name"]))
    else {
        return ClassParameters::None;
    };
    let found = objects_of_kind(files, "IngressClassParams").find(|parameters| parameters.name() == name);
    found.map_or(ClassParameters::NotInFiles, |parameters| {
        ClassParameters::Known(parameters.node)
    })
}

/// The configured target type: `ip` or `instance`.
pub(crate) fn target_type<'a>(files: &'a FileSet, object: Object<'a>, service: Object<'a>) -> Option<&'a str> {
    let text = |object: Object<'a>, key: String| {
        balancer_annotation(object, &key)
            .and_then(Node::scalar)
            .map(|scalar| &*scalar.text)
    };
    if object.kind() != "Ingress" {
        let legacy = text(object, format!("{NLB}type"))
            .filter(|kind| *kind == "nlb-ip")
            .map(|_| "ip");
        return text(object, format!("{NLB}nlb-target-type")).or(legacy);
    }
    let key = || format!("{ALB}target-type");
    let of_class = || match class_parameters(files, object) {
        ClassParameters::Known(node) => text_at(node, &["spec", "targetType"]),
        _ => None,
    };
    text(service, key()).or_else(|| text(object, key())).or_else(of_class)
}

/// All balancers of these files, in their order.
pub(crate) fn find_balancers(files: &FileSet) -> Vec<AwsBalancer<'_>> {
    let mut all: Vec<AwsBalancer<'_>> = Vec::new();
    let mut groups = BTreeMap::new();
    for ingress in objects_of_kind(files, "Ingress").filter(|ingress| is_alb(files, *ingress)) {
        let group = annotation(ingress, &format!("{ALB}group.name")).and_then(Node::scalar);
        let at = group.map_or(all.len(), |name| *groups.entry(&*name.text).or_insert(all.len()));
        match all.get_mut(at) {
            Some(balancer) => balancer.members.push(ingress),
            None => all.push(AwsBalancer {
                object: ingress,
                members: vec![ingress],
                is_application: true,
                parameters: class_parameters(files, ingress),
            }),
        }
    }
    let services = objects_of_kind(files, "Service")
        .chain(objects_of_kind(files, "Gateway"))
        .filter(|object| is_nlb(*object));
    all.extend(services.map(|object| AwsBalancer {
        object,
        members: vec![object],
        is_application: false,
        parameters: ClassParameters::None,
    }));
    all
}

/// The values that the annotations of a network load balancer give an attribute, for example one for each listener.
pub(crate) fn attribute_values<'a>(object: Object<'a>, attribute: &'a str) -> impl Iterator<Item = &'a str> {
    let texts = all_annotations(object)
        .filter(|entry| entry.key.starts_with(NLB))
        .filter_map(|e| e.value.scalar());
    texts.filter_map(move |scalar| attribute_value(&scalar.text, attribute))
}

/// The values of the TLS policy annotations.
pub(crate) fn tls_policies(object: Object<'_>) -> impl Iterator<Item = &Node> {
    let keys = [format!("{ALB}ssl-policy"), format!("{NLB}ssl-negotiation-policy")];
    all_annotations(object)
        .filter(move |entry| keys.iter().any(|key| **key == *entry.key))
        .map(|entry| &entry.value)
}
