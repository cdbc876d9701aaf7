//! Finds the edited resources of Terraform that keep data. Only a plan shows what such an edit does.

use std::collections::BTreeSet;

use crate::knowledge::keys::has_word;

/// The words in the types of the resources that keep data or backups.
const DATA_WORDS: &str = "backup bucket db disk docdb dynamodb efs elasticache rds redis sql volume";
/// With one of these words, a type only grants access to such a resource, or fills it.
const ACCESS_WORDS: &str = "access acl attachment cors iam logging notification object ownership policy subnet user \
    website";

/// A block at the top of a file.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct TerraformBlock<'a> {
    /// Without comments, so that only an edit of the code makes two blocks differ.
    words: Vec<&'a str>,
}

/// The line and the name of the first such resource that is not in the file as it was.
pub(super) fn find_edited_data([before, after]: [&str; 2]) -> Option<(usize, String)> {
    let new = split_blocks(after);
    let remaining = BTreeSet::from_iter(new.iter().map(|(_, block)| block));
    let mut edited = split_blocks(before)
        .into_iter()
        .filter(|(_, block)| !remaining.contains(block));
    edited.find_map(|(old_line, block)| {
        let ["resource", kind, name, ..] = block.words[..] else {
            return None;
        };
        let successor = new.iter().find(|(_, other)| other.words.starts_with(&block.words[..3]));
        let line = successor.map_or(old_line, |(line, _)| *line);
        let address = format!("`{}.{}`", kind.trim_matches('"'), name.trim_matches('"'));
        (has_word(kind, DATA_WORDS) && !has_word(kind, ACCESS_WORDS)).then_some((line, address))
    })
}

/// Each block comes with the number of its first line.
fn split_blocks(text: &str) -> Vec<(usize, TerraformBlock<'_>)> {
    let mut blocks: Vec<(usize, TerraformBlock<'_>)> = Vec::new();
    for (index, line) in text.lines().enumerate() {
        if line.starts_with(char::is_alphabetic) && line.contains('{') {
            blocks.push((index + 1, TerraformBlock { words: Vec::new() }));
        }
        if let Some((_, block)) = blocks.last_mut() {
            let code = line
                .split_whitespace()
                .take_while(|word| !word.starts_with('#') && *word != "//");
            block.words.extend(code);
        }
    }
    blocks
}
