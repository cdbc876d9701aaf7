//! Shortens the tests that sweep over many cases.
//!
//! By default, such a test runs a fixed sample of its cases. With `HAGEN_SWEEP=all` it runs every case, as it does in
//! CI and in `just ready`. The unit tests in `src/` use this file too.

/// Whether the sweeps run all of their cases.
pub(crate) fn is_full_sweep() -> bool {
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

/// Returns all cases in a full sweep. Otherwise it returns one case in `step`, beginning with the first.
pub(crate) fn sample<T>(cases: impl IntoIterator<Item = T>, step: usize) -> Vec<T> {
    let step = if is_full_sweep() { 1 } else { step };
    cases.into_iter().step_by(step).collect()
}
