//! An unescaped `%` truncates a cron command.
//!
//! # What it finds
//! A `%` without a backslash in the command of a system crontab (`/etc/cron.d`, `/etc/crontab`: its lines name a user). The
//! crontabs that busybox or supercronic read have no user, and give `%` no meaning.
//! The rule skips a `%` in a comment, in a tag of a template and in a placeholder such as `%HOME_DIR%`.
//!
//! # Why it matters
//! cron passes the text before the `%` to the shell, and the rest as standard input. `$(date +%F)` becomes `$(date +`, which is a
//! syntax error. The job always fails, and only a mail to root reports it.
//!
//! # Example
//! ```text
//! 0 3 * * * postgres pg_dump -Fc -f /backup/$(date +%F).dump shop
//! ```
//!
//! # Fix
//! Escape it as `\%`, or move the command into a script.
//!
//! # Source
//! crontab(5) of cron in Debian and of cronie.

use crate::document::Span;
use crate::rules::prelude::*;
use crate::scan::shell::parse_crontab;

pub(crate) static RULE: Rule = Rule {
    id: "BK103",
    name: "percent-ends-the-command-of-cron",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_unescaped_cron_percents),
};

fn find_unescaped_cron_percents(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for span in view.of(Kind::Crontab).map(|table| table.span) {
        let source = view
            .sources
            .get(span.file as usize)
            .map_or("", |source| source.text.as_str());
        let text = source.get(span.start as usize..span.end as usize).unwrap_or_default();
        for at in parse_crontab(text)
            .into_iter()
            .filter(|job| job.has_user)
            .filter_map(|job| job.percent_offset)
        {
            let start = span.start + at as u32;
            findings.push(
                RULE.finding(
                    Place::Span(Span {
                        start,
                        end: start + 1,
                        ..span
                    }),
                    "cron ends the command here",
                )
                .because("cron treats `%` as the end of the line and passes the rest to the command as input")
                .fix("escape each percent sign as `\\%`"),
            );
        }
    }
}
