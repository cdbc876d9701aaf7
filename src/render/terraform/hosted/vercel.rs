//! The Vercel project, its variables, its domain and its Edge Config.

use super::{declare_secret, ignore_changes, import_block};
use crate::blueprint::hosted::TRANSACTION_PORT;
use crate::blueprint::{Blueprint, NeedTarget, Service};
use crate::path;
use crate::plan::hosted::{HostedEnvValue, env_variables, has_edge_config};
use crate::render::hcl::{Expr, HclBlock};
use crate::render::terraform::roots::{GLOBAL, Root, Roots};

const TITLE: &str = "The Vercel project, its production variables and its domain.";

/// The region of Vercel's functions in or beside each region of AWS (F-MS-165).
const REGIONS: [(&str, &str); 15] = [
    ("ap-northeast-1", "hnd1"),
    ("ap-northeast-2", "icn1"),
    ("ap-south-1", "bom1"),
    ("ap-southeast-1", "sin1"),
    ("ap-southeast-2", "syd1"),
    ("eu-central-1", "fra1"),
    ("eu-north-1", "arn1"),
    ("eu-west-1", "dub1"),
    ("eu-west-2", "lhr1"),
    ("eu-west-3", "cdg1"),
    ("sa-east-1", "gru1"),
    ("us-east-1", "iad1"),
    ("us-east-2", "cle1"),
    ("us-west-1", "sfo1"),
    ("us-west-2", "pdx1"),
];

/// The region that the service's database lies in, or else the primary one.
fn data_region<'a>(blueprint: &'a Blueprint, service: &Service) -> &'a str {
    let database = blueprint.supabase_database().map(|cluster| &cluster.name);
    let uses = service
        .needs
        .iter()
        .any(|need| need.target == NeedTarget::Postgres && Some(&need.name) == database);
    let project = blueprint.spec.platform.supabase.as_ref().filter(|_| uses);
    project.map_or(blueprint.primary().aws_region(), |project| &project.region)
}

pub(super) fn add_project(blueprint: &Blueprint, roots: &mut Roots) {
    let Some((spec, service)) = blueprint.on_vercel() else {
        return;
    };
    let root = roots.root_mut(GLOBAL);
    let origin = path!["services", &service.name];
    let existing = HclBlock::variable(
        "vercel_project_id",
        "string",
        "The id of the project, from its settings: prj_….",
    );
    let region = REGIONS
        .iter()
        .find(|(aws, _)| *aws == data_region(blueprint, service))
        .map(|(_, region)| *region);
    let lifecycle = HclBlock::new("lifecycle")
        .set("prevent_destroy", true)
        .comment_next("An update sends every setting, and resets those that the provider cannot read back (F-MS-167).")
        .set("ignore_changes", Expr::code("all"));
    let project = HclBlock::resource("vercel_project", "main")
        .with_comment("All settings stay as the dashboard has them.")
        .set("name", spec.project.as_str())
        .nest(lifecycle);
    let id = project.attribute("id");
    let domain = service.host.as_ref().map(|host| {
        HclBlock::resource("vercel_project_domain", "main")
            .set("project_id", id.clone())
            .set("domain", host)
            .nest(ignore_changes(&[
                "custom_environment_id",
                "git_branch",
                "redirect",
                "redirect_status_code",
                "team_id",
            ]))
    });
    root.add_note(region.map_or_else(
        || "hagen knows no Vercel region near your data. Choose the functions' region in the dashboard.".to_owned(),
        |code| format!("Choose `{code}`, near your data, as the functions' region in the dashboard."),
    ));
    root.settings.insert("vercel_team", spec.team.as_str().into());
    root.stores_secret("the URLs of Vercel's deploy hooks");
    let check = region.map(|region| region_check(&project, region));
    let blocks = [import_block(&project, existing.reference()), existing, project]
        .into_iter()
        .chain(check)
        .chain(domain);
    root.add_blocks("vercel", TITLE, &path!["platform", "vercel"], blocks);
    root.add_note(format!(
        "The Vercel provider reads `VERCEL_API_TOKEN`; set its `team` to `{}`. The first apply imports the project, \
         and Terraform refuses to destroy it. Import the domain and the variables that exist already, with the ids \
         `PROJECT_ID/DOMAIN` and `PROJECT_ID/VARIABLE_ID`.",
        spec.team
    ));
    if let Some((project, cluster)) = blueprint
        .spec
        .platform
        .supabase
        .as_ref()
        .zip(blueprint.supabase_database())
    {
        root.add_note(format!(
            "Functions should reach the database through the transaction pooler, without prepared statements: \
             user `{}`, host `{}`, port {TRANSACTION_PORT}, database `{}`.",
            project.login_name(&cluster.user),
            project.database_host(),
            cluster.database
        ));
    }
    root.add_note("A changed variable or region takes effect only with the next deployment.");
    let version = HclBlock::variable(
        "secrets_version",
        "number",
        "Raise it to send changed secrets to Vercel.",
    )
    .set("default", 1);
    for (name, value) in env_variables(blueprint, service) {
        let blocks = match value {
            HostedEnvValue::Plain(text) => vec![production_variable(&name, &id, false, [("value", text.into())])],
            HostedEnvValue::Secret(reference) => {
                let input = declare_secret(HclBlock::secret, &reference);
                let value = [
                    ("value_wo", input.reference()),
                    ("value_wo_version", version.reference()),
                ];
                vec![production_variable(&name, &id, true, value), input, version.clone()]
            }
        };
        root.add_blocks("vercel", TITLE, &origin, blocks);
    }
    if has_edge_config(blueprint) {
        add_edge_config(&id, root);
    }
}

fn condition_block(kind: &str, code: &str, message: &str) -> HclBlock {
    HclBlock::new(kind)
        .set("condition", Expr::code(code))
        .set("error_message", message)
}

/// Makes each plan warn while the functions run far from the data.
fn region_check(project: &HclBlock, region: &str) -> HclBlock {
    let regions = format!("{}.resource_config.function_default_regions", project.address());
    let message =
        format!("The functions do not run in {region}, beside the data. Choose it under Settings, Functions.");
    let code = format!("try(contains({regions}, \"{region}\"), true)");
    HclBlock::labelled("check", &["function_region"]).nest(condition_block("assert", &code, &message))
}

/// A production variable. An imported one may serve previews too, which must neither lose it nor get the new value.
fn production_variable<const N: usize>(
    name: &str,
    project: &Expr,
    is_secret: bool,
    value: [(&str, Expr); N],
) -> HclBlock {
    let unshared = condition_block(
        "postcondition",
        "self.target == toset([\"production\"])",
        "Other environments share this variable. Give them one of their own in the dashboard first.",
    );
    let hidden = condition_block(
        "postcondition",
        "self.sensitive",
        "This secret is not a sensitive variable. Once only production uses it, apply with -replace and its address.",
    );
    // A change of `sensitive` would replace the variable, and so pass the first condition.
    let lifecycle = ignore_changes(&[
        "comment",
        "custom_environment_ids",
        "git_branch",
        "sensitive",
        "target",
        "team_id",
    ]);
    let variable = HclBlock::resource("vercel_project_environment_variable", &name.to_ascii_lowercase())
        .set("project_id", project.clone())
        .set("key", name)
        .set("target", Expr::list(["production"]))
        .set("sensitive", is_secret);
    let variable = value
        .into_iter()
        .fold(variable, |block, (argument, value)| block.set(argument, value));
    variable.nest(lifecycle.nest(unshared).nest_all(is_secret.then_some(hidden)))
}

fn add_edge_config(project: &Expr, root: &mut Root) {
    let name = Expr::Joined(vec![
        Expr::code("substr(vercel_project.main.name, 0, 23)"),
        "-switches".into(),
    ]);
    let config = HclBlock::resource("vercel_edge_config", "switches")
        .with_comment("Its items are left out, so that no apply turns a switch off during an incident.")
        .set("name", name);
    let token = HclBlock::resource("vercel_edge_config_token", "switches")
        .set("edge_config_id", config.attribute("id"))
        .set("label", "production");
    let variable = production_variable(
        "EDGE_CONFIG",
        project,
        true,
        [("value", token.attribute("connection_string"))],
    );
    let output = HclBlock::output(
        "edge_config_id",
        config.attribute("id"),
        "The id for the commands of the switches.",
    );
    let title = "The Edge Config that holds the switches. It works while the database is down.";
    root.add_blocks("switches", title, &path!["switches"], [config, token, variable, output]);
    root.add_note("The service reads its switches through `EDGE_CONFIG`. It must treat a missing item as off.");
    root.stores_secret("the token of the Edge Config");
}
