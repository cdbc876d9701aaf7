//! The linters reach every file that they should.

use std::path::Path;

#[test]
fn ruff_lists_every_python_script_without_an_extension() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut walk = ignore::WalkBuilder::new(root);
    walk.hidden(false)
        .parents(false)
        .require_git(false)
        .filter_entry(|entry| entry.file_name() != ".git");
    let is_python = |line: &str| line.starts_with("#!") && line.contains("python");
    let mut scripts: Vec<String> = walk
        .build()
        .map(|entry| entry.unwrap().into_path())
        .filter(|path| path.extension().is_none() && path.is_file())
        .filter(|path| std::fs::read_to_string(path).is_ok_and(|text| text.lines().next().is_some_and(is_python)))
        .map(|path| path.strip_prefix(root).unwrap().display().to_string())
        .collect();
    assert!(scripts.iter().any(|script| script == "tests/run"), "{scripts:?}");
    scripts.retain(|script| !include_str!("../../ruff.toml").contains(&format!("\"{script}\"")));
    assert!(
        scripts.is_empty(),
        "add these to `extend-include` in ruff.toml: {scripts:?}"
    );
}
