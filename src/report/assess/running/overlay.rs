//! The facts that no object tells, as an overlay to fill in.

use std::collections::BTreeMap;

use super::causes::is_store_backup;
use crate::assess::constants;
use crate::assess::derivation::Term;
use crate::assess::requirement::RequirementStatus;
use crate::document::quote::yaml_string;
use crate::document::{Document, Path, Step};
use crate::report::assess::layout::{COLUMNS, wrap_text};
use crate::report::assess::missing::BLANK;
use crate::report::assess::words;
use crate::report::one_line;
use crate::verdict::model::Row;
use crate::verdict::standing::Standing;

const ELSEWHERE: &str = "only if it is backed up elsewhere";

/// A value that no blueprint accepts, so that an overlay that is pasted unchanged cannot make a target hold.
#[derive(Clone)]
pub(super) struct OverlayBlank {
    at: Path,
    value: String,
    comment: String,
}

fn path_keys(at: &Path) -> Vec<&str> {
    at.steps()
        .iter()
        .map_while(|step| {
            if let Step::Key(key) = step {
                Some(key.as_str())
            } else {
                None
            }
        })
        .collect()
}

/// `None` for a field that an object sets, or that its finding describes better than a blank could.
fn blank_for(at: &Path, step: &Term) -> Option<OverlayBlank> {
    let declaration;
    let (value, comment) = match path_keys(at).as_slice() {
        ["assessment", "constants", key] => {
            let name = constants::split_key(key).0;
            let part = constants::ALL.iter().find(|it| it.name == name && it.name != step.id);
            let what = part.map_or(step.what.as_str(), |constant| constant.what);
            (
                BLANK,
                if name == constants::NOTICE.name {
                    "the time to detect a fault and start working on it"
                } else {
                    what
                },
            )
        }
        ["stores", name] => {
            let service = yaml_string(name);
            declaration = format!("{{services: [{service}], replication: MODE, failover: {{time: TIME}}}}");
            (declaration.as_str(), "none, async or sync")
        }
        ["stores", _, "backups"] => ("{own: {maxAge: TIME, restoreTime: TIME}}", ELSEWHERE),
        ["claims", _, "backup"] => ("{maxAge: TIME}", ELSEWHERE),
        ["claims", _, "scope"] | ["stores", _, "volume"] => {
            ("SCOPE", "node, zone or region: the failure that destroys the volume")
        }
        ["stores", _, "members"] => ("COUNT", "the primary and its standbys"),
        ["stores", _, "replication"] => ("MODE", "none, async or sync"),
        ["stores", _, "failover"] => ("{mode: MODE, time: TIME}", "automatic or manual"),
        ["stores", _, "failover", "failsafe"] => ("BOOL", "Patroni's failsafe_mode: true or false"),
        ["stores", _, "spread", _] => ("RULE", "required, preferred or unconstrained"),
        ["stores", _, "failover", "mode"] => ("MODE", "automatic or manual"),
        [
            "stores",
            _,
            ..,
            "lag" | "time" | "failover" | "maxAge" | "retention" | "restoreTime",
        ]
        | ["operations", "decision", _]
        | ["operations", "contacts", _, "respondWithin"] => ("TIME", step.what.as_str()),
        _ => return None,
    };
    Some(OverlayBlank {
        at: at.clone(),
        value: value.to_owned(),
        comment: comment.to_owned(),
    })
}

/// The blanks of some rows, each once. Those of the whole system come first, because they settle most.
pub(super) fn find_blanks<'a>(rows: impl Iterator<Item = &'a Row>, document: &Document) -> Vec<OverlayBlank> {
    let mut fields: BTreeMap<&str, &Term> = BTreeMap::new();
    for row in rows {
        let open = row.figures().filter(|(_, figure)| figure.standing() != Standing::Holds);
        for step in open.flat_map(|(_, figure)| figure.derivation.counted_steps()) {
            fields.extend(step.missing.iter().map(|field| (field.as_str(), step)));
        }
        let Some(loss) = row.loss.as_ref().map(|loss| &loss.derivation) else {
            continue;
        };
        // The backup of a store covers its claims.
        let key = if loss.requirements().any(is_store_backup) {
            ".backups"
        } else {
            ".backup"
        };
        for step in loss.counted_steps() {
            let lost = step
                .needs
                .iter()
                .filter(|it| it.status == RequirementStatus::Lost && it.field.ends_with(key));
            fields.extend(lost.map(|need| (need.field.as_str(), step)));
        }
    }
    let blanks = fields
        .into_iter()
        .filter_map(|(field, step)| blank_for(&field.parse().ok()?, step));
    let mut blanks = Vec::from_iter(blanks.filter(|blank| !document.root.locate(&blank.at).whole));
    let section = |at: &Path| {
        ["operations", "stores", "claims"]
            .iter()
            .position(|it| path_keys(at).first() == Some(it))
    };
    blanks.sort_by_cached_key(|blank| (section(&blank.at), blank.at.clone()));
    blanks.dedup_by(|inner, outer| inner.at.starts_with(&outer.at));
    blanks
}

/// The whole file, or nothing without blanks.
pub(super) fn overlay_lines(blanks: &[OverlayBlank]) -> Vec<String> {
    let head = ["apiVersion: hagen.dev/v1", "kind: Overlay"]
        .into_iter()
        .filter(|_| !blanks.is_empty());
    let mut lines = Vec::from_iter(head.map(str::to_owned));
    let mut open = Vec::new();
    for blank in blanks {
        let mut keys = path_keys(&blank.at);
        let Some(last) = keys.pop() else { continue };
        let shared = keys.iter().zip(&open).take_while(|(new, old)| new == old).count();
        let entry = |depth: usize, key: &str| format!("{}{}:", "  ".repeat(depth), yaml_string(key));
        lines.extend(
            keys.iter()
                .enumerate()
                .skip(shared)
                .map(|(depth, key)| entry(depth, key)),
        );
        let line = format!("{} {}", entry(keys.len(), last), blank.value);
        if line.len() + "  # ".len() + blank.comment.len() <= COLUMNS {
            lines.push(format!("{line}  # {}", one_line(&blank.comment)));
        } else {
            let mark = format!("{}# ", "  ".repeat(keys.len()));
            lines.extend(
                wrap_text(&words::capitalize(&blank.comment), &mark, &mark)
                    .into_iter()
                    .chain([line]),
            );
        }
        open = keys;
    }
    lines
}
