//! The properties that the targets in `fuzz/` try to break. Each function panics if its text breaks one.
//!
//! A line `===` separates the two parts of a text.

use std::path::Path;

use super::nodes::{scalars, write_document};
use super::survey::RepositorySurveyor;
use super::{BuildRepository, BuildRunner, FormerFiles};
use crate::document::{Source, plain, yaml};

/// The files exist only as the former contents of a directory that is not there.
const TOP: &str = "/hagen-fuzzing";

/// The reader accepts or refuses any text, and an object reads back the same after it was written for the rules.
pub fn read_yaml(text: &str) {
    let source = Source::new("input.yaml", text);
    yaml::parse(&source, 0);
    let yaml::ParsedYaml { documents, problems } = yaml::parse_foreign(&source, 0);
    if !problems.is_empty() {
        return;
    }

    for document in documents.iter().filter(|document| document.map().is_some()) {
        let mut written = String::new();
        write_document(document, &mut written);
        let yaml::ParsedYaml { documents: again, .. } = yaml::parse_foreign(&Source::new("written.yaml", &written), 0);
        assert_eq!(again.first().map(plain::json), Some(plain::json(document)), "{written}");
    }
}

/// The first part is the file `base.yaml`, and the second part is the Kustomization beside it.
pub fn apply_patches(text: &str) {
    let (base, kustomization) = split_parts(text);
    let files = [("base.yaml", base), ("kustomization.yaml", kustomization)];
    read_repository(&files, &BuildRunner::built_in());
}

/// The first part is a manifest, and the second part is the `postBuild` of its Flux Kustomization.
pub fn substitute_variables(text: &str) {
    let (manifest, post_build) = split_parts(text);
    let deployer = format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: app}}\nspec:\n  \
         sourceRef: {{kind: GitRepository, name: flux-system}}\n  path: app\n  postBuild:\n    {}",
        post_build.replace('\n', "\n    ")
    );
    let files = [("app/manifest.yaml", manifest), ("sync.yaml", &deployer)];
    let mut runner = BuildRunner::built_in();
    for keeps_unknown_variables in [false, true] {
        runner.keeps_unknown_variables = keeps_unknown_variables;
        read_repository(&files, &runner);
    }
}

fn split_parts(text: &str) -> (&str, &str) {
    text.split_once("\n===\n").unwrap_or((text, ""))
}

/// Every value of every object must lead back to a part of a file.
fn read_repository(files: &[(&str, &str)], runner: &BuildRunner) {
    let top = Path::new(TOP);
    let contents = files
        .iter()
        .map(|(name, text)| (top.join(name), Some(text.as_bytes().to_vec())));
    let former = FormerFiles::from_iter(contents);
    let mut repository = BuildRepository::open(top, former.clone());
    let mut ignore_progress = |_| {};
    let surveyor = RepositorySurveyor::new(&mut repository, runner, former.keys(), &mut ignore_progress);
    // The refusal of an input past a limit is no fault.
    let Ok(survey) = surveyor.finish(Vec::new(), None) else {
        return;
    };

    for output in survey.entries.iter().flat_map(|entry| &entry.expanded.outputs) {
        for value in output.objects().iter().flat_map(scalars) {
            let text = &repository.sources[value.span.file as usize].text;
            let place = value.span.start as usize..value.span.end as usize;
            assert!(text.get(place).is_some(), "{value:?}");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    fn run_seeds(name: &str, target: fn(&str)) {
        let seeds = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/seeds").join(name);
        for seed in std::fs::read_dir(seeds).unwrap() {
            target(&std::fs::read_to_string(seed.unwrap().path()).unwrap());
        }
    }

    #[test]
    fn the_seeds_keep_the_properties() {
        run_seeds("patches", super::apply_patches);
        run_seeds("substitution", super::substitute_variables);
        run_seeds("yaml", super::read_yaml);
    }
}
