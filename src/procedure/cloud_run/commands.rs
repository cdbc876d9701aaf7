//! The commands that move the clients of Cloud Run. The recovery runs them, and the pages print them.

use crate::blueprint::{Blueprint, Service, google};
use crate::plan::google::{ready_path, route_prefix, serving_regions};
use crate::procedure::call::{CommandCall, Expect, StepCheck};
use crate::procedure::managed::commands::project_flag;

/// The seconds that gcloud may wait for a change.
const CHANGE_LIMIT: u64 = 600;

/// A move of the clients of some regions to another one.
pub(crate) struct ClientMove<'a> {
    pub blueprint: &'a Blueprint,
    pub from: Vec<&'a str>,
    pub to: &'a str,
}

impl<'a> ClientMove<'a> {
    /// A move from all running regions.
    pub(crate) fn to_reserve(blueprint: &'a Blueprint, to: &'a str) -> Self {
        Self {
            blueprint,
            from: blueprint.regions.iter().map(|region| region.name.as_str()).collect(),
            to,
        }
    }

    /// The services behind the global load balancer.
    pub(crate) fn balanced_services(&self) -> impl Iterator<Item = &'a Service> {
        self.blueprint
            .cloud_run()
            .filter(|service| self.blueprint.spec.balances_globally(&service.spec))
    }

    /// Whether the load balancer sends a service's clients to a region while nothing is wrong.
    pub(crate) fn serves(&self, service: &Service, region: &str) -> bool {
        serving_regions(self.blueprint, service).any(|serving| serving.name == region)
    }

    /// The services that have clients to move.
    pub(crate) fn affected_services(&self) -> impl Iterator<Item = &'a Service> {
        self.balanced_services()
            .filter(|service| self.from.iter().any(|region| self.serves(service, region)))
    }

    /// Without the global load balancer, hagen cannot tell, and assumes so.
    pub(crate) fn has_clients(&self) -> bool {
        self.affected_services().next().is_some() || self.balanced_services().next().is_none()
    }

    /// Whether the load balancer moves all of the clients by itself.
    pub(crate) fn is_automatic(&self) -> bool {
        let is_rated = |service: &Service| {
            service.spec.probes.readiness.is_some()
                && serving_regions(self.blueprint, service).any(|region| !self.from.contains(&region.name.as_str()))
                && serving_regions(self.blueprint, service).all(|region| !service.is_scaled_to_zero(region))
        };
        self.affected_services().next().is_some() && self.affected_services().all(is_rated)
    }

    pub(crate) fn is_deployed(&self, service: &Service) -> bool {
        self.blueprint
            .region(self.to)
            .is_some_and(|to| google::is_deployed_in(&self.blueprint.spec, service, to))
    }

    /// Whether something must be created in the target first.
    pub(crate) fn lacks_services(&self) -> bool {
        self.blueprint.cloud_run().any(|service| !self.is_deployed(service))
    }

    /// Whether the target must be added to the load balancer.
    pub(crate) fn joins(&self) -> bool {
        self.balanced_services().any(|service| !self.serves(service, self.to))
    }

    /// Shell lines that create what waits in the target. Only the deployed tree has Terraform's backend.
    pub(crate) fn creation_lines(&self) -> Vec<String> {
        terraform_lines("echo 'active = true'", self.to)
    }

    /// Shell lines that move the clients with Terraform.
    pub(crate) fn drain_lines(&self) -> Vec<String> {
        let drained: Vec<String> = self.from.iter().map(|region| format!("\"{region}\"")).collect();
        let activated = if self.joins() {
            format!(" 'activated = [\"{}\"]'", self.to)
        } else {
            String::new()
        };
        terraform_lines(
            &format!("printf '%s\\n' 'drained = [{}]'{activated}", drained.join(", ")),
            "global",
        )
    }

    fn gcloud(&self, command: [&str; 3], service: &Service, flags: &[&str]) -> CommandCall {
        CommandCall::new(&["gcloud"])
            .with_args(&command)
            .with_args(&[google::service_name(&self.blueprint.spec, &service.name)])
            .with_args(flags)
            .with_args(project_flag(self.blueprint).as_slice())
    }

    fn service_command(&self, verb: &str, service: &Service, flags: &[&str]) -> CommandCall {
        let region = format!("--region={}", self.to);
        self.gcloud(
            ["run", "services", verb],
            service,
            &[&[region.as_str()], flags].concat(),
        )
    }

    pub(crate) fn check_ready(&self, service: &Service) -> StepCheck {
        let format = "--format=csv[no-heading](status.conditions.type,status.conditions.status)";
        let description = format!("{} is ready in {}", service.name, self.to);
        self.service_command("describe", service, &["--flatten=status.conditions", format])
            .into_check(Expect::Lists(vec!["Ready,True".to_owned()]), description)
    }

    pub(crate) fn raise_minimum(&self, service: &Service) -> CommandCall {
        self.service_command("update", service, &[&format!("--min={}", raised_minimum(service))])
            .with_timeout(CHANGE_LIMIT)
    }

    pub(crate) fn check_minimum(&self, service: &Service) -> StepCheck {
        let least = raised_minimum(service);
        self.service_command(
            "describe",
            service,
            &[r#"--format=value(metadata.annotations."run.googleapis.com/minScale")"#],
        )
        .into_check(
            Expect::Number(least, u32::MAX),
            format!("the minimum number of instances is at least {least}"),
        )
    }

    pub(crate) fn add_backend(&self, service: &Service, region: &str) -> CommandCall {
        self.change_backend("add-backend", service, region)
    }

    pub(crate) fn remove_backend(&self, service: &Service, region: &str) -> CommandCall {
        self.change_backend("remove-backend", service, region)
    }

    fn change_backend(&self, verb: &str, service: &Service, region: &str) -> CommandCall {
        let group = format!(
            "--network-endpoint-group={}",
            google::service_name(&self.blueprint.spec, &service.name)
        );
        let region = format!("--network-endpoint-group-region={region}");
        self.gcloud(
            ["compute", "backend-services", verb],
            service,
            &["--global", &group, &region],
        )
        .with_timeout(CHANGE_LIMIT)
    }

    /// Prints the region of each backend, from URLs that end in `REGION/networkEndpointGroups/NAME`.
    pub(crate) fn list_backends(&self, service: &Service) -> CommandCall {
        let flags = [
            "--global",
            "--flatten=backends",
            "--format=value(backends.group.segment(-3))",
        ];
        self.gcloud(["compute", "backend-services", "describe"], service, &flags)
    }
}

fn terraform_lines(print_variables: &str, root: &str) -> Vec<String> {
    vec![
        format!("{print_variables} >{root}/terraform/incident.auto.tfvars"),
        format!("terraform -chdir={root}/terraform init"),
        format!("terraform -chdir={root}/terraform apply"),
    ]
}

/// Twice the usual minimum, because all clients connect at once.
fn raised_minimum(service: &Service) -> u32 {
    service.spec.replicas.min.saturating_mul(2).min(service.max())
}

/// A URL that a public service answers.
pub(crate) fn public_url(service: &Service) -> Option<String> {
    let path = ready_path(service).map_or_else(|| format!("{}/", route_prefix(service)), str::to_owned);
    Some(format!("https://{}{path}", service.host.as_ref()?))
}

/// Only a readiness path must succeed. Any other may well ask for a login.
pub(crate) fn check_answer(service: &Service) -> Option<StepCheck> {
    let url = public_url(service)?;
    let limit = if ready_path(service).is_some() { 400 } else { 500 };
    let call = CommandCall::new(&[
        "curl",
        "--silent",
        "--show-error",
        "--max-time",
        "10",
        "--output",
        "/dev/null",
    ])
    .with_args(&["--write-out", "%{http_code}\\n", &url]);
    Some(call.into_check(
        Expect::Number(200, limit - 1),
        format!("{url} answers with a status below {limit}"),
    ))
}
