//! The root modules while the providers fill them.

use std::collections::{BTreeMap, BTreeSet};

use super::guards;
use crate::document::Path;
use crate::plan::versions::OutsideProgram;
use crate::render::hcl::{Expr, HclBlock};

/// The prefix of resource types, the provider's source, and its row in the table of versions.
const PROVIDERS: [(&str, &str, OutsideProgram); 4] = [
    ("aws", "hashicorp/aws", OutsideProgram::TerraformAws),
    ("google", "hashicorp/google", OutsideProgram::TerraformGoogle),
    ("supabase", "supabase/supabase", OutsideProgram::TerraformSupabase),
    ("vercel", "vercel/vercel", OutsideProgram::TerraformVercel),
];

/// The directory of what belongs to no region.
pub(crate) const GLOBAL: &str = "global";

/// All root modules, by the directory above them: a region's name or [`GLOBAL`].
#[derive(Default)]
pub(crate) struct Roots(BTreeMap<String, Root>);

/// One root module.
#[derive(Default)]
pub(crate) struct Root {
    /// A region's name or [`GLOBAL`].
    pub place: String,
    /// By name, without `.tf`.
    pub files: BTreeMap<String, TerraformFile>,
    /// Markdown paragraphs to read before applying.
    pub notes: Vec<String>,
    /// The secrets that providers write into the state, and so into every saved plan.
    pub(super) stored_secrets: BTreeSet<&'static str>,
    /// The values of the blueprint that its resources rely on, and that no argument takes.
    pub(super) settings: BTreeMap<&'static str, Expr>,
    /// The resources that its state may still hold, and that it forgets without deleting them.
    released: Vec<HclBlock>,
}

/// One file of a root module.
#[derive(Default)]
pub(crate) struct TerraformFile {
    /// A one-sentence description.
    pub title: String,
    /// The parts of the blueprint that it comes from.
    pub origins: Vec<Path>,
    /// In the order in which they were added.
    pub blocks: Vec<HclBlock>,
    /// The index of each address in `blocks`.
    addresses: BTreeMap<String, usize>,
}

impl Roots {
    /// The root module of a region, or the global one.
    pub(crate) fn root_mut(&mut self, place: &str) -> &mut Root {
        self.0.entry(place.to_owned()).or_insert_with(|| Root {
            place: place.to_owned(),
            ..Root::default()
        })
    }

    /// Records a setting in each root module that uses a provider.
    pub(super) fn record_setting(&mut self, provider: &str, name: &'static str, value: &str) {
        for root in self
            .0
            .values_mut()
            .filter(|root| root.providers().any(|(own, ..)| own == provider))
        {
            root.settings.insert(name, value.into());
        }
    }

    /// The root modules that have files, each with its `versions.tf`.
    pub(super) fn finish(self) -> impl Iterator<Item = Root> {
        self.0
            .into_values()
            .filter(|root| !root.files.is_empty())
            .map(Root::with_guards)
            .map(Root::with_versions)
    }
}

impl Root {
    /// Adds blocks to `NAME.tf`. Variables and outputs go to their own files. A block that is added again is written
    /// once.
    pub(crate) fn add_blocks(
        &mut self,
        name: &str,
        title: &str,
        origin: &Path,
        blocks: impl IntoIterator<Item = HclBlock>,
    ) {
        for block in blocks {
            let (name, title) = match block.kind.as_str() {
                "variable" => (
                    "variables",
                    "What the blueprint does not say. Pass secrets as TF_VAR_NAME, never in a file.",
                ),
                "output" => ("outputs", "What people and other root modules need from this one."),
                _ => (name, title),
            };
            let file = self.files.entry(name.to_owned()).or_default();
            title.clone_into(&mut file.title);
            if file.origins.last() != Some(origin) {
                file.origins.push(origin.clone());
            }
            // Two different blocks with one address both stay, so that `verify` reports them.
            let at = *file.addresses.entry(block.address()).or_insert(file.blocks.len());
            if file.blocks.get(at) != Some(&block) {
                file.blocks.push(block);
            }
        }
    }

    /// Lets go of a store that a recovery may have moved out of this region. `blocks` are those of its new home.
    ///
    /// Its guard stays in the list: a guard that leaves stops every plan.
    pub(super) fn release_store(&mut self, origin: &Path, blocks: &[HclBlock]) {
        let resources = blocks.iter().filter(|block| block.kind == "resource");
        let title = "Stores that a recovery may have left behind here. Terraform forgets them and deletes nothing.";
        self.add_blocks("released", title, origin, resources.clone().map(guards::removed_block));
        self.released.extend(resources.cloned());
        self.add_note(format!(
            "If `{origin}` ran here before a recovery, it keeps running with its data, and `released.tf` takes it out \
             of the state. Delete it yourself when you no longer need that data. Before this region becomes primary \
             again, delete or rename it."
        ));
    }

    /// Adds a paragraph to the README. It may hold code spans, but no free text from the blueprint.
    pub(crate) fn add_note(&mut self, note: impl Into<String>) {
        let note = note.into();
        if !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }

    /// Records a secret that no write-only argument keeps out of the state. The README then saves no plan.
    pub(super) fn stores_secret(&mut self, description: &'static str) {
        self.stored_secrets.insert(description);
        self.add_note(format!(
            "The state contains {description}. Encrypt it, and let only operators read it."
        ));
    }

    /// All its blocks.
    pub(super) fn blocks(&self) -> impl Iterator<Item = &HclBlock> {
        self.files.values().flat_map(|file| &file.blocks)
    }

    /// The name, source and versions of each provider that it uses.
    pub(super) fn providers(&self) -> impl Iterator<Item = (&'static str, &'static str, String)> {
        let typed = self
            .blocks()
            .chain(&self.released)
            .filter(|block| block.labels.len() == 2);
        let used: BTreeSet<&str> = typed.filter_map(|block| block.labels[0].split('_').next()).collect();
        PROVIDERS
            .into_iter()
            .filter(move |(name, ..)| used.contains(name))
            .map(|(name, source, program)| (name, source, format!("~> {}", program.versions().oldest)))
    }

    fn with_guards(mut self) -> Self {
        let mut blocks = guards::guard_blocks(self.blocks().chain(&self.released));
        if !blocks.is_empty() {
            self.add_note(guards::NOTE);
        }
        blocks.extend(guards::settings_block(std::mem::take(&mut self.settings)));
        self.add_blocks("guards", guards::TITLE, &crate::path!["platform"], blocks);
        self
    }

    fn with_versions(mut self) -> Self {
        let providers = self
            .providers()
            .fold(HclBlock::new("required_providers"), |block, (name, source, version)| {
                block.set(name, Expr::object([("source", source), ("version", version.as_str())]))
            });
        let required = format!(">= {}", OutsideProgram::Terraform.versions().oldest);
        let settings = HclBlock::new("terraform")
            .set("required_version", required.as_str())
            .nest(providers);
        let title = "The versions that these files fit. Add your backend and provider settings in a file of your own.";
        self.add_blocks("versions", title, &crate::path!["metadata"], [settings]);
        self
    }
}
