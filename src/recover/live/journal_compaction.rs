//! Bounds a journal by dropping the middle of what a waiting run repeats.

use std::collections::{BTreeMap, BTreeSet};

use crate::recover::journal::{DORMANT, JournalEntry, JournalEvent};

/// So many of a step's first and of its last entries of one kind stay.
const KEPT: usize = 4;

/// Whether only the first and the latest of such entries are read. Decisions and observed values all stay.
fn is_routine(entry: &JournalEntry) -> bool {
    use JournalEvent::{Began, Done, Failed, Fenced, Found, Waits};
    entry.values.is_empty() && matches!(entry.event, Began | Waits | Failed | Fenced | Done | Found)
}

fn is_same_attempt(last: &JournalEntry, next: &JournalEntry) -> bool {
    !matches!(last.event, JournalEvent::Aborted | JournalEvent::Closed) && next.at - last.at <= DORMANT
}

/// Folds the entries of one recovery, which come oldest first. Merging the dropped entries back in and folding again
/// gives the same result, so the copies settle.
pub(super) fn fold_repeats(entries: &[&JournalEntry]) -> BTreeSet<JournalEntry> {
    let mut kept = BTreeSet::new();
    for attempt in entries.chunk_by(|last, next| is_same_attempt(last, next)) {
        let mut repeats = BTreeMap::<_, Vec<usize>>::new();
        for (index, entry) in attempt.iter().enumerate().filter(|(_, entry)| is_routine(entry)) {
            repeats
                .entry((&entry.step, entry.event, &entry.new))
                .or_default()
                .push(index);
        }
        let middles = repeats
            .values()
            .filter_map(|all| all.get(KEPT..all.len().saturating_sub(KEPT)));
        let dropped = middles.flatten().copied().collect::<BTreeSet<_>>();
        let mut last_kept = 0;
        for (index, &entry) in attempt.iter().enumerate() {
            if !dropped.contains(&index) {
                kept.insert(entry.clone());
            } else if attempt.get(index + 1).is_some_and(|next| next.at - last_kept > DORMANT) {
                // A longer gap would read as the end of the attempt.
                let event = JournalEvent::Noted;
                let step = String::new();
                let text = "repeats were dropped".to_owned();
                kept.insert(JournalEntry {
                    event,
                    step,
                    text,
                    checks: Vec::new(),
                    ids: Vec::new(),
                    ..entry.clone()
                });
            } else {
                continue;
            }
            last_kept = entry.at;
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_week_of_repeats_keeps_its_ends_and_decisions_and_stays_one_attempt() {
        let entry = |minute: u64| -> JournalEntry {
            let event = if minute == 5000 {
                "approved"
            } else {
                ["began", "failed"][minute as usize % 2]
            };
            let at = minute * 60_000;
            let line = serde_json::json!({"at": at, "event": event, "step": "a", "who": "", "text": "", "run": ""});
            serde_json::from_value(line).unwrap()
        };
        let all: BTreeSet<_> = (0..10_080).map(entry).collect();
        let folded = fold_repeats(&Vec::from_iter(&all));
        assert!(folded.len() < 60, "{}", folded.len());
        assert!(
            [0, 1, 5000, 10_078, 10_079]
                .iter()
                .all(|minute| folded.contains(&entry(*minute)))
        );
        assert!(
            folded
                .iter()
                .zip(folded.iter().skip(1))
                .all(|(last, next)| next.at - last.at <= DORMANT)
        );
        assert_eq!(fold_repeats(&Vec::from_iter(all.union(&folded))), folded);
    }
}
