//! Fits sentences and tables into the width of a terminal, without dropping a character.

use crate::report::one_line;

pub(super) const COLUMNS: usize = 100;
const GAP: usize = 2;

fn width(text: &str) -> usize {
    text.chars().count()
}

/// The pieces between which a line may end. Code stays in one piece if it fits, so that it can be copied.
fn split_words(text: &str, room: usize) -> Vec<String> {
    let mut is_code = false;
    let pieces = text.split(|c| {
        is_code ^= c == '`';
        c == ' ' && !is_code
    });
    let words = pieces.flat_map(|piece| {
        if width(piece) > room {
            piece.split(' ').collect()
        } else {
            vec![piece]
        }
    });
    let cut = |word: &str| {
        Vec::from_iter(word.chars())
            .chunks(room)
            .map(String::from_iter)
            .collect::<Vec<_>>()
    };
    words.flat_map(cut).collect()
}

fn wrap_lines(text: &str, room: usize) -> Vec<String> {
    let text = one_line(text);
    if width(&text) <= room {
        return vec![text];
    }
    let mut lines: Vec<String> = Vec::new();
    for word in split_words(&text, room.max(1)) {
        match lines.last_mut().filter(|line| width(line) + 1 + width(&word) <= room) {
            Some(line) => line.extend([" ", word.as_str()]),
            None => lines.push(word),
        }
    }
    lines
}

/// Wraps a text behind two prefixes of equal width: one for its first line, and one for the rest.
pub(crate) fn wrap_text(text: &str, first: &str, rest: &str) -> Vec<String> {
    let lines = wrap_lines(text, COLUMNS - width(first)).into_iter().enumerate();
    lines
        .map(|(at, line)| format!("{}{line}", if at == 0 { first } else { rest }))
        .collect()
}

/// Whether no cell of a table needs a second line.
pub(super) fn fits(rows: &[Vec<String>]) -> bool {
    align_columns(rows).len() == rows.len()
}

/// Narrows the widest columns until all fit. A word is cut only when no column can wrap any further.
fn column_widths(rows: &[Vec<String>]) -> Vec<usize> {
    /// Times and verdicts up to this width stay on one line, unless a word would be cut.
    const SHORT_CELL: usize = 16;
    let widest = |measure: fn(&str) -> usize| -> Vec<usize> {
        let column = |at: usize| {
            rows.iter()
                .map(|row| measure(&row[at]))
                .max()
                .unwrap_or_default()
                .min(COLUMNS)
        };
        (0..rows[0].len()).map(column).collect()
    };
    let mut widths = widest(width);
    let words = widest(|cell| cell.split(' ').map(width).max().unwrap_or_default());
    for _ in COLUMNS + GAP..widths.iter().map(|width| width + GAP).sum() {
        let columns = widths.iter_mut().zip(words.iter().copied());
        if let Some((width, _)) =
            columns.max_by_key(|(now, word)| (**now > SHORT_CELL.max(*word), **now > *word, **now))
        {
            *width -= 1;
        }
    }
    widths
}

pub(super) fn align_columns(rows: &[Vec<String>]) -> Vec<String> {
    let widths = column_widths(rows);
    let mut lines = Vec::new();
    for row in rows {
        let cells: Vec<_> = row
            .iter()
            .zip(&widths)
            .map(|(cell, room)| (wrap_lines(cell, *room), room + GAP))
            .collect();
        for at in 0..cells.iter().map(|(cell, _)| cell.len()).max().unwrap_or_default() {
            let pad =
                |(cell, room): &(Vec<String>, usize)| format!("{:room$}", cell.get(at).map_or("", String::as_str));
            lines.push(cells.iter().map(pad).collect::<String>().trim_end().to_owned());
        }
    }
    lines
}
