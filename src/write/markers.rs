//! The conflict markers that a merge leaves in a text.

/// A text with conflict markers, as it would be with each side of all its conflicts; `None` for a text without.
pub(crate) fn split_sides(text: &str) -> Option<[String; 2]> {
    #[derive(Clone, Copy, PartialEq)]
    enum ConflictSection {
        Both,
        Ours,
        Base,
        Theirs,
    }
    const MIN_MARKER_WIDTH: usize = 7;
    if !text.contains("<<<<<<<") {
        return None;
    }
    let mut sides = [String::new(), String::new()];
    let mut part = ConflictSection::Both;
    let mut width = None;
    for line in text.split_inclusive('\n') {
        let word = line.split([' ', '\n']).next().unwrap_or_default();
        // A base may hold conflicts of its own, which have longer markers.
        let fits = width.map_or(word.len() >= MIN_MARKER_WIDTH, |width| word.len() == width);
        let marker = word
            .chars()
            .next()
            .filter(|marker| fits && word.chars().all(|c| c == *marker));
        match (part, marker) {
            (ConflictSection::Both, Some('<')) => {
                part = ConflictSection::Ours;
                width = Some(word.len());
            }
            (ConflictSection::Ours, Some('|')) => part = ConflictSection::Base,
            (ConflictSection::Ours | ConflictSection::Base, Some('=')) => part = ConflictSection::Theirs,
            (ConflictSection::Theirs, Some('>')) => part = ConflictSection::Both,
            (ConflictSection::Both, _) => sides.iter_mut().for_each(|side| side.push_str(line)),
            (ConflictSection::Ours, _) => sides[0].push_str(line),
            (ConflictSection::Theirs, _) => sides[1].push_str(line),
            (ConflictSection::Base, _) => {}
        }
    }
    (width.is_some() && part == ConflictSection::Both).then_some(sides)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::split_sides;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn both_sides_come_back_in_every_style(
            [around, ours, base, theirs] in proptest::array::uniform4("([<=>|é ]{0,6}\n){0,3}"),
            width in 7usize..12,
            with_base: bool,
        ) {
            let [open, old, middle, close] = ["<", "|", "=", ">"].map(|sign| sign.repeat(width));
            let base = if with_base { format!("{old} base\n{base}") } else { String::new() };
            let unclosed = format!("{around}{open} HEAD\n{ours}{base}{middle}\n{theirs}");
            prop_assert_eq!(split_sides(&unclosed), None);
            let sides = [ours, theirs].map(|side| format!("{around}{side}").repeat(2));
            prop_assert_eq!(split_sides(&format!("{unclosed}{close} other\n").repeat(2)), Some(sides));
        }
    }
}
