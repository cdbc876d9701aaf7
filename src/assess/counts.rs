//! Counts of pods and members in words, so that no sentence reads "0 of 1 pods".

/// Some of `all` things, as in "the only pod", "both pods" or "2 of the 3 pods". The noun takes an "s" in the plural.
pub(super) fn describe_share(count: u64, all: u64, noun: &str) -> String {
    match all {
        1 => format!("the only {noun}"),
        2 if count == all => format!("both {noun}s"),
        _ if count == all => format!("all {all} {noun}s"),
        _ => format!("{count} of the {all} {noun}s"),
    }
}

/// A clause about an item of which between `least` and `most` of `all` instances run.
pub(super) fn describe_running(least: u64, most: u64, all: u64, noun: &str) -> String {
    match (least, most, all) {
        (_, 0, 0) => format!("it has no {noun}s"),
        (0, 0, 1) => format!("its only {noun} is down"),
        (0, 1, 1) => format!("its only {noun} may be down"),
        (1, 1, 1) => format!("its only {noun} is running"),
        (0, 0, _) => format!("none of its {all} {noun}s is running"),
        _ if least != most => format!("between {least} and {most} of its {all} {noun}s are running"),
        _ if least == all => format!("{} are running", describe_share(all, all, noun)),
        (1, ..) => format!("1 of its {all} {noun}s is running"),
        _ => format!("{least} of its {all} {noun}s are running"),
    }
}

/// Why a service that keeps `left` of `all` pods in the worst case, and needs more, has an outage.
pub(super) fn describe_pod_shortage(item: &str, left: u64, all: u64, needed: u64) -> String {
    let state = match (left, all) {
        (_, 0) => "has no running pod".to_owned(),
        (0, 1) => "loses its only pod".to_owned(),
        (0, _) => format!("loses {}", describe_share(all, all, "pod")),
        (_, 1) => "has only one pod".to_owned(),
        _ if left == all => format!("has only {all} pods"),
        _ => format!("keeps only {left} of its {all} pods in the worst case"),
    };
    match needed {
        0 | 1 => format!("{item} {state}, so the outage lasts until a new pod is ready."),
        _ => format!("{item} {state} and needs {needed} for its load, so the outage lasts until enough are ready."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn running_instances_read_as_a_sentence_at_every_count() {
        for (least, most, all, expected) in [
            (0, 0, 0, "it has no pods"),
            (0, 0, 1, "its only pod is down"),
            (0, 1, 1, "its only pod may be down"),
            (1, 1, 1, "its only pod is running"),
            (0, 0, 3, "none of its 3 pods is running"),
            (1, 1, 3, "1 of its 3 pods is running"),
            (2, 2, 3, "2 of its 3 pods are running"),
            (0, 2, 3, "between 0 and 2 of its 3 pods are running"),
            (2, 2, 2, "both pods are running"),
            (3, 3, 3, "all 3 pods are running"),
        ] {
            assert_eq!(describe_running(least, most, all, "pod"), expected);
        }
    }

    #[test]
    fn a_shortage_names_the_needed_pods_only_if_one_is_not_enough() {
        for (left, all, needed, expected) in [
            (
                0,
                0,
                1,
                "api has no running pod, so the outage lasts until a new pod is ready.",
            ),
            (
                0,
                1,
                1,
                "api loses its only pod, so the outage lasts until a new pod is ready.",
            ),
            (
                0,
                2,
                1,
                "api loses both pods, so the outage lasts until a new pod is ready.",
            ),
            (0, 3, 2, "api loses all 3 pods and needs 2 for its load, so"),
            (1, 1, 2, "api has only one pod and needs 2 for its load, so"),
            (2, 2, 3, "api has only 2 pods and needs 3 for its load, so"),
            (
                2,
                4,
                3,
                "api keeps only 2 of its 4 pods in the worst case and needs 3 for its load, so",
            ),
        ] {
            let sentence = describe_pod_shortage("api", left, all, needed);
            assert!(sentence.starts_with(expected), "{sentence}");
        }
    }
}
