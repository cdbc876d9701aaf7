//! Generates blueprints from a seed and the YAML files of this directory, and assesses each once.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::LazyLock;

use hagen::blueprint::load::Input;
use hagen::diagnostics::Diagnostic;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::assess::list;
use crate::support::parse_upgraded;
use crate::support::{Shell, is_full_sweep, list_as_sweep, sample};

pub(super) fn read_table<T: DeserializeOwned>(name: &str) -> T {
    let path = format!("{}/tests/assess/properties/{name}.yaml", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path)
        .unwrap()
        .replace("@DIGEST", &format!("@sha256:{}", "5e".repeat(32)));
    serde_yaml::from_str(&text).unwrap_or_else(|error| panic!("{name}: {error}"))
}

#[derive(Deserialize)]
struct Platforms {
    platforms: BTreeMap<String, Vec<String>>,
    parts: BTreeMap<String, Value>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Edit {
    #[serde(default)]
    when: Vec<String>,
    set: Value,
    #[serde(default)]
    pub may_shorten: Vec<String>,
}

static PLATFORMS: LazyLock<Platforms> = LazyLock::new(|| read_table("platforms"));
static VARIATIONS: LazyLock<BTreeMap<String, Edit>> = LazyLock::new(|| read_table("variations"));
static WEAKENINGS: LazyLock<BTreeMap<String, Edit>> = LazyLock::new(|| read_table("weakenings"));

/// A linear congruential generator, so that a seed means the same in every version of every crate.
pub(crate) struct Dice(pub u64);

impl Dice {
    pub(crate) fn below(&mut self, limit: usize) -> usize {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % limit
    }
}

pub(crate) fn merge_into(base: &mut Value, patch: &Value) {
    let Some(fields) = patch.as_object() else {
        return patch.clone_into(base);
    };
    if !base.is_object() {
        *base = json!({});
    }
    for (key, value) in fields {
        if value.is_null() {
            base.as_object_mut().unwrap().remove(key);
        } else {
            merge_into(&mut base[key], value);
        }
    }
}

/// A blueprint with the choices that made it.
#[derive(Clone)]
pub(super) struct Draft {
    pub name: String,
    pub fields: Value,
}

impl Draft {
    fn generate(seed: u64, platform: &str, dice: &mut Dice) -> Self {
        let mut fields = PLATFORMS.parts["common"].clone();
        PLATFORMS.platforms[platform]
            .iter()
            .for_each(|part| merge_into(&mut fields, &PLATFORMS.parts[part]));
        Self {
            name: format!("seed {seed}: {platform}"),
            fields,
        }
        .with_some(&VARIATIONS, 3, dice)
    }

    /// Applies one in `odds` of the edits that fit.
    fn with_some(mut self, edits: &BTreeMap<String, Edit>, odds: usize, dice: &mut Dice) -> Self {
        for (name, edit) in edits {
            if dice.below(odds) == 0 && self.satisfies(&edit.when) {
                self = self.with(name, edit);
            }
        }
        self
    }

    fn with(mut self, name: &str, edit: &Edit) -> Self {
        merge_into(&mut self.fields, &edit.set);
        Self {
            name: format!("{} +{name}", self.name),
            ..self
        }
    }

    pub(super) fn satisfies(&self, conditions: &[String]) -> bool {
        conditions.iter().all(|condition| {
            let positive = condition.trim_start_matches('!');
            let (pointer, values) = positive.split_once('=').unwrap_or((positive, ""));
            let matches = |found: &Value| {
                values.is_empty()
                    || values
                        .split('|')
                        .any(|value| value == found.to_string().trim_matches('"'))
            };
            self.fields.pointer(pointer).is_some_and(matches) != condition.starts_with('!')
        })
    }

    pub(super) fn to_yaml(&self) -> String {
        format!("# {}\n{:#}\n", self.name, self.fields)
    }

    /// A shell with the draft as `b.yaml`. `hagen upgrade` adds the required fields, which depend on all edits together.
    pub(super) fn shell(&self) -> Shell {
        let shell = Shell::with_blueprint(&self.to_yaml());
        shell.run("upgrade b.yaml");
        shell
    }

    pub(super) fn assess(self) -> Sample {
        let result = self.shell().run("assess b.yaml --format json");
        let assessment = serde_json::from_str(&result.out).unwrap_or_else(|_| panic!("{}\n{}", self.name, result.err));
        let input = Input {
            name: "b.yaml".to_owned(),
            text: self.to_yaml(),
            directory: None,
        };
        let findings = hagen::rules::check(
            &hagen::loading::load(&parse_upgraded(vec![input]), 0, None)
                .blueprint
                .unwrap(),
        );
        Sample {
            draft: self,
            assessment,
            findings,
        }
    }
}

/// A generated blueprint with its assessment and its findings.
pub(super) struct Sample {
    pub draft: Draft,
    pub assessment: Value,
    pub findings: Vec<Diagnostic>,
}

/// The figures of one item after one fault.
#[derive(Clone, Copy)]
pub(super) struct Cell<'a> {
    pub scenario: &'a str,
    /// The item or region that fails, or nothing.
    pub of: &'a str,
    pub item: &'a str,
    pub row: &'a Value,
}

impl Sample {
    pub(super) fn cells(&self) -> Vec<Cell<'_>> {
        let mut cells = Vec::new();
        for scenario in list(&self.assessment["scenarios"]) {
            for row in list(&scenario["rows"]) {
                let scenario = scenario["id"].as_str().unwrap();
                let of = row["of"].as_str().unwrap_or_default();
                cells.extend(list(&row["items"]).iter().map(|item| Cell {
                    scenario,
                    of,
                    item: item.as_str().unwrap(),
                    row,
                }));
            }
        }
        cells
    }
}

/// Everything that the seeds give.
#[derive(Default)]
pub(super) struct Samples {
    /// Each platform with some variations.
    pub sound: Vec<Sample>,
    /// Each platform with some variations and some weakenings.
    pub mixed: Vec<Sample>,
    /// Each weakening, with the position in `sound` of the blueprint that it changed.
    pub weakened: Vec<(usize, &'static Edit, Sample)>,
}

impl Samples {
    pub(super) fn all(&self) -> impl Iterator<Item = &Sample> {
        self.sound
            .iter()
            .chain(&self.mixed)
            .chain(self.weakened.iter().map(|(.., sample)| sample))
    }

    fn add_seed(&mut self, seed: u64) {
        let dice = &mut Dice(seed);
        let first = self.sound.len();
        let platforms: Vec<&String> = PLATFORMS.platforms.keys().collect();
        let mut mixed = Vec::new();
        for platform in &platforms {
            self.sound.push(Draft::generate(seed, platform, dice).assess());
            mixed.push(Draft::generate(seed, platform, dice).with_some(&WEAKENINGS, 12, dice));
        }
        self.mixed
            .extend(sample_generated(mixed, 5).into_iter().map(Draft::assess));

        let mut weakened = Vec::new();
        for (name, edit) in WEAKENINGS.iter() {
            let mut fitting: Vec<usize> = (first..self.sound.len())
                .filter(|at| self.sound[*at].draft.satisfies(&edit.when))
                .collect();
            if fitting.is_empty() {
                let mut drafts = platforms
                    .iter()
                    .cycle()
                    .take(500)
                    .map(|platform| Draft::generate(seed, platform, dice));
                let draft = drafts.find(|draft| draft.satisfies(&edit.when));
                fitting.push(self.sound.len());
                self.sound
                    .push(draft.unwrap_or_else(|| panic!("{name} fits no blueprint")).assess());
            }
            let at = fitting[dice.below(fitting.len())];
            weakened.push((at, edit, self.sound[at].draft.clone().with(name, edit)));
        }
        for (at, edit, draft) in sample_generated(weakened, 6) {
            self.weakened.push((at, edit, draft.assess()));
        }
    }
}

pub(crate) fn seeds() -> Range<u64> {
    let Ok(text) = std::env::var("HAGEN_SEEDS") else {
        return 0..1;
    };
    let (from, to) = text.split_once("..").expect("HAGEN_SEEDS is a range, such as 0..20");
    from.parse().unwrap()..to.parse().unwrap()
}

/// Whether every generated case runs, which it also does when `HAGEN_SEEDS` selects the seeds.
pub(crate) fn runs_all_generated() -> bool {
    is_full_sweep() || std::env::var("HAGEN_SEEDS").is_ok()
}

/// Samples cases after they are generated, so that the dice fall as in a full sweep. If a new case shifts the sample so
/// that no blueprint tests some kind, choose another step.
pub(crate) fn sample_generated<T>(cases: Vec<T>, step: usize) -> Vec<T> {
    if runs_all_generated() {
        cases
    } else {
        sample(cases, step)
    }
}

pub(super) fn samples() -> &'static Samples {
    static SAMPLES: LazyLock<Samples> = LazyLock::new(|| {
        let mut samples = Samples::default();
        seeds().for_each(|seed| samples.add_seed(seed));
        samples
    });
    list_as_sweep();
    &SAMPLES
}
