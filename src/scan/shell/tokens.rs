//! Runs the parser's readers of words and here-documents without its grammar, and reports unclosed constructs.
//!
//! The grammar lacks parts of bash, such as `coproc` and extended globs, which a template override may use.

use super::parse::Parser;
use super::token_log::{TokenError, TokenLog};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    Script,
    Substitution,
    /// Inside `$(( … ))`, where `<<` is a shift.
    Arithmetic,
}

/// Returns the kinds of a script's tokens, or the innermost error and its byte offset.
pub(crate) fn tokenize(text: &str) -> Result<Vec<&'static str>, (usize, TokenError)> {
    let log = log_tokens(text);
    log.error.map_or(Ok(log.tokens), Err)
}

/// A script without its comments and empty lines, but with its shebang. `None` if it cannot be tokenized.
pub(crate) fn strip_comments(text: &str) -> Option<String> {
    let log = log_tokens(text);
    let mut code = String::new();
    let mut from = 0;
    for comment in log
        .comments
        .iter()
        .filter(|comment| comment.start > 0 || !text.starts_with("#!"))
    {
        code.push_str(text.get(from..comment.start)?.trim_end_matches([' ', '\t']));
        from = comment.end;
    }
    code.push_str(text.get(from..)?);
    // After a backslash, an empty line ends the command.
    let mut is_continued = false;
    let counts = |line: &&str| std::mem::replace(&mut is_continued, line.ends_with('\\')) || !line.is_empty();
    log.error
        .is_none()
        .then(|| code.lines().filter(counts).flat_map(|line| [line, "\n"]).collect())
}

fn log_tokens(text: &str) -> TokenLog {
    let mut parser = Parser {
        log: Some(TokenLog::default()),
        ..Parser::new(text, 0, 0)
    };
    // Every other failure has logged its own error by now.
    if parser.scan_tokens(Scope::Script).is_none() {
        parser.log_error(parser.position, TokenError::TrailingBackslash);
    }
    parser.skip_here_documents();
    parser.log.unwrap_or_default()
}

impl Parser<'_> {
    pub(crate) const fn is_tokenizing(&self) -> bool {
        self.log.is_some()
    }

    pub(crate) fn log_token(&mut self, token: &'static str) {
        if let Some(log) = &mut self.log {
            log.tokens.push(token);
        }
    }

    pub(crate) fn log_error(&mut self, offset: usize, error: TokenError) {
        if let Some(log) = &mut self.log {
            log.error.get_or_insert((offset, error));
        }
    }

    /// Reads a construct, and logs `error` at its start if that fails.
    pub(crate) fn read_or_log<T>(&mut self, error: TokenError, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        let start = self.position;
        let result = read(self);
        if result.is_none() {
            self.log_error(start, error);
        }
        result
    }

    /// Reads `<<WORD`. Unquoted punctuation such as `}` is taken for a forgotten delimiter.
    fn read_delimiter(&mut self) -> Option<()> {
        let word = self.parse_redirect()??.target;
        let is_name = self.text[word.start..].starts_with(|c: char| c.is_ascii_alphanumeric() || "_-'\"\\".contains(c));
        (is_name && !word.text.is_empty()).then_some(())
    }

    /// Logs tokens up to the end of the scope.
    pub(crate) fn scan_tokens(&mut self, scope: Scope) -> Option<()> {
        // The patterns of a `case` end with unmatched parentheses.
        let mut parentheses = 0usize;
        let mut in_case = false;
        loop {
            self.skip_blanks();
            let rest = self.rest();
            if rest.is_empty() || rest.starts_with(')') && scope != Scope::Script && parentheses == 0 && !in_case {
                return Some(());
            }
            let token = match rest.as_bytes() {
                [b'\n', ..] => self.eat_newline().then_some("newline")?,
                [b'<', b'<', tail @ ..] if tail.first() != Some(&b'<') && scope != Scope::Arithmetic => {
                    self.read_or_log(TokenError::MissingDelimiter, Self::read_delimiter)?;
                    "here-document"
                }
                [b'<' | b'>' | b'(' | b')' | b';' | b'&' | b'|', ..] => ["<<<", "<", ">", "(", ")", ";", "&", "|"]
                    .into_iter()
                    .find(|operator| self.eat(operator))?,
                _ => {
                    in_case = rest.starts_with("case ") || in_case && !rest.starts_with("esac");
                    self.parse_word()?;
                    "word"
                }
            };
            parentheses = (parentheses + usize::from(token == "(")).saturating_sub(usize::from(token == ")"));
            self.log_token(token);
        }
    }
}
