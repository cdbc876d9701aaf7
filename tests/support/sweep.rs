//! Shortens the tests that sweep over many cases.
//!
//! By default, such a test runs a fixed sample of its cases. With `HAGEN_SWEEP=all` it runs every case, as it does in
//! CI and in `just ready`. The unit tests in `src/` use this file too.

use std::fs::File;
use std::io::Write;

/// Whether the sweeps run all of their cases.
pub(crate) fn is_full_sweep() -> bool {
    list_as_sweep();

    // The expected files describe all cases, so a sample must never rewrite them.
    if std::env::var("HAGEN_BLESS").is_ok_and(|value| value == "1") {
        return true;
    }

    match std::env::var("HAGEN_SWEEP").unwrap_or_default().as_str() {
        "all" => true,
        "" => false,
        // A typing mistake in CI would otherwise skip most cases without a sign.
        other => panic!("HAGEN_SWEEP is `{other}`; set it to `all`, or leave it out"),
    }
}

/// Adds the running test to the file `HAGEN_SWEEP_LIST`. CI repeats the tests in that file with all their cases.
///
/// Only the first reader of a static chooses its cases, so each reader of such a static must call this itself.
pub(crate) fn list_as_sweep() {
    let Some(path) = std::env::var_os("HAGEN_SWEEP_LIST") else {
        return;
    };
    let thread = std::thread::current();
    let test = thread.name().filter(|name| name.contains("::"));
    let line = test
        .expect("a sweep must choose its cases in its own thread")
        .to_owned()
        + "\n";
    let mut list = File::options().create(true).append(true).open(path).unwrap();
    list.write_all(line.as_bytes()).unwrap();
}

/// Returns all cases in a full sweep. Otherwise it returns one case in `step`, beginning with the first.
pub(crate) fn sample<T>(cases: impl IntoIterator<Item = T>, step: usize) -> Vec<T> {
    let step = if is_full_sweep() { 1 } else { step };
    cases.into_iter().step_by(step).collect()
}
