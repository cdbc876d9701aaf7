//! Parses simple commands, words and expansions.

use super::parse::{MAX_DEPTH, Parser};
use super::token_log::TokenError;
use super::tokens::Scope;
use super::{PipelinePart, PipelinePartKind, Redirect, ScriptWord};

/// The operators of redirection, the longest first.
const REDIRECTS: [&str; 11] = ["&>>", "<<<", "<<-", "&>", ">>", "<<", ">&", "<&", ">|", "<>", ">"];

impl Parser<'_> {
    /// The rest of `(( … ))`.
    pub(crate) fn skip_arithmetic(&mut self) -> Option<()> {
        if self.is_tokenizing() {
            self.scan_tokens(Scope::Arithmetic)?;
            // In `$((a) | b)` only a subshell ends here.
            let is_closed = self.eat("))") || self.eat(")") && self.rest().starts_with([' ', '\n', '|', '&', ';']);
            return is_closed.then_some(());
        }
        let mut open = 2usize;
        while open > 0 {
            match self.peek()? {
                '(' => open += 1,
                ')' => open -= 1,
                _ => {}
            }
            self.position += self.peek()?.len_utf8();
        }
        Some(())
    }

    /// Parses a simple command. Inside `[[ … ]]`, operators are words.
    pub(crate) fn parse_command(&mut self, start: usize) -> Option<PipelinePart> {
        let mut assigned = Vec::new();
        let mut words = Vec::<ScriptWord>::new();
        let mut redirects = Vec::new();
        loop {
            self.skip_blanks();
            let tests =
                words.first().is_some_and(|word| word.text == "[[") && words.last().is_none_or(|w| w.text != "]]");
            if tests {
                self.skip_trivia();
                if words.last().is_some_and(|word| word.text == "=~") {
                    words.push(self.parse_regex()?);
                    continue;
                }
                let operator = ["&&", "||", "<", ">", "(", ")"]
                    .into_iter()
                    .find(|operator| self.eat(operator));
                if let Some(operator) = operator {
                    words.push(ScriptWord {
                        text: operator.to_owned(),
                        start: self.position - operator.len(),
                        end: self.position,
                        ..ScriptWord::default()
                    });
                    continue;
                }
            }
            if let Some(redirect) = self.parse_redirect()? {
                redirects.push(redirect);
                continue;
            }
            let rest = self.rest();
            let process = rest.starts_with("<(") || rest.starts_with(">(");
            if rest.is_empty() || !process && rest.starts_with(['\n', ';', '&', '|', '(', ')', '<', '>']) {
                break;
            }
            let word = self.parse_word()?;
            if words.is_empty() && is_assignment(&word.text) {
                // `name=(a b)`
                if word.text.ends_with('=') && self.eat("(") {
                    self.skip_array()?;
                }
                assigned.push(word);
            } else {
                words.push(word);
            }
        }
        let end = [
            words.last().map(|w| w.end),
            assigned.last().map(|w| w.end),
            redirects.last().map(|r: &Redirect| r.target.end),
        ]
        .into_iter()
        .flatten()
        .max()?;
        self.parse_inline_scripts(&mut words);
        Some(PipelinePart {
            kind: PipelinePartKind::Command { assigned, words },
            redirects,
            start,
            end,
        })
    }

    /// The regular expression behind `=~`: brackets and bars in it are its own.
    fn parse_regex(&mut self) -> Option<ScriptWord> {
        let start = self.position;
        let mut open = 0usize;
        loop {
            match self.peek()? {
                '(' => open += 1,
                ')' => open = open.saturating_sub(1),
                '\\' => self.position += 1,
                '\'' | '"' => {
                    self.parse_word()?;
                    continue;
                }
                blank if blank.is_whitespace() && open == 0 => break,
                _ => {}
            }
            self.position += self.peek()?.len_utf8();
        }
        Some(ScriptWord {
            text: self.text.get(start..self.position)?.to_owned(),
            start,
            end: self.position,
            ..ScriptWord::default()
        })
    }

    /// The rest of `name=( … )`.
    fn skip_array(&mut self) -> Option<()> {
        loop {
            self.skip_trivia();
            if self.eat(")") {
                return Some(());
            }
            self.parse_word()?;
        }
    }

    /// Reads what a shell is given behind `-c`: that is a script of its own.
    fn parse_inline_scripts(&self, words: &mut [ScriptWord]) {
        for at in 1..words.len() {
            let flag = &words[at - 1].text;
            let is_c_flag = flag.starts_with('-') && !flag.starts_with("--") && flag.ends_with('c');
            let word = &mut words[at];
            if !is_c_flag || !word.text.contains(' ') || self.depth >= MAX_DEPTH {
                continue;
            }
            let Some(raw) = self
                .text
                .get(word.start + 1..word.end.saturating_sub(1))
                .filter(|raw| *raw == word.text)
            else {
                continue;
            };
            // The places in it are those of the whole text.
            let until = word.start + 1 + raw.len();
            let mut inside = Parser::new(
                self.text.get(..until).unwrap_or_default(),
                word.start + 1,
                self.depth + 1,
            );
            word.script = inside.parse_list().filter(|_| inside.position >= until);
        }
    }

    /// Parses a redirection such as `2>> file`, if one comes next.
    pub(crate) fn parse_redirect(&mut self) -> Option<Option<Redirect>> {
        let rest = self.rest();
        let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
        let behind = &rest[digits..];
        let operator = REDIRECTS
            .into_iter()
            .chain(["<"])
            .find(|operator| behind.starts_with(operator));
        let process = behind.starts_with("<(") || behind.starts_with(">(");
        let Some(operator) = operator.filter(|operator| !process && (digits == 0 || !operator.starts_with('&'))) else {
            return Some(None);
        };
        let stream = rest[..digits].parse().ok();
        self.position += digits + operator.len();
        self.skip_blanks();
        let target = self.parse_word()?;
        if matches!(operator, "<<" | "<<-") {
            self.heredoc_delimiters.push((target.text.clone(), operator == "<<-"));
        }
        Some(Some(Redirect {
            operator,
            stream,
            target,
        }))
    }

    /// Parses a word up to a blank or metacharacter.
    pub(crate) fn parse_word(&mut self) -> Option<ScriptWord> {
        let mut word = ScriptWord {
            start: self.position,
            ..ScriptWord::default()
        };
        loop {
            let rest = self.rest();
            let Some(next) = rest.chars().next() else { break };
            match next {
                '\\' if rest.starts_with("\\\n") => self.position += 2,
                '\\' => {
                    let escaped = rest.chars().nth(1)?;
                    word.text.push(escaped);
                    self.position += 1 + escaped.len_utf8();
                }
                '\'' => {
                    let inside = self
                        .read_or_log(TokenError::SingleQuote, |_| rest[1..].split_once('\''))?
                        .0;
                    word.text.push_str(inside);
                    self.position += inside.len() + 2;
                }
                '"' => {
                    self.position += 1;
                    self.read_or_log(TokenError::DoubleQuote, |parser| parser.parse_double_quoted(&mut word))?;
                }
                '$' | '`' => self.parse_expansion(&mut word)?,
                '<' | '>' if self.position == word.start && rest[1..].starts_with('(') => {
                    self.position += 2;
                    word.inner.push(self.parse_list()?);
                    if !self.eat(")") {
                        return None;
                    }
                }
                ' ' | '\t' | '\r' | '\n' | ';' | '&' | '|' | '(' | ')' | '<' | '>' => break,
                _ => {
                    word.text.push(next);
                    self.position += next.len_utf8();
                }
            }
        }
        word.end = self.position;
        (word.end > word.start).then_some(word)
    }

    /// The rest of a text in double quotes.
    fn parse_double_quoted(&mut self, word: &mut ScriptWord) -> Option<()> {
        loop {
            match self.peek()? {
                '"' => {
                    self.position += 1;
                    return Some(());
                }
                '\\' => {
                    let escaped = self.rest().chars().nth(1)?;
                    if !matches!(escaped, '"' | '\\' | '$' | '`' | '\n') {
                        word.text.push('\\');
                    }
                    if escaped != '\n' {
                        word.text.push(escaped);
                    }
                    self.position += 1 + escaped.len_utf8();
                }
                // Between double quotes, `$'` starts no string.
                '$' if self.eat("$'") => word.text.push_str("$'"),
                '$' | '`' => self.parse_expansion(word)?,
                other => {
                    word.text.push(other);
                    self.position += other.len_utf8();
                }
            }
        }
    }

    /// Parses `$name`, `${ … }`, `$( … )`, `$(( … ))` or backticks, keeping the text verbatim.
    fn parse_expansion(&mut self, word: &mut ScriptWord) -> Option<()> {
        self.enter_nested()?;
        let start = self.position;
        if self.eat("$((") {
            self.log_token("$((");
            self.read_or_log(TokenError::Expansion(')'), Self::skip_arithmetic)?;
        } else if self.eat("$(") {
            self.log_token("$(");
            self.read_or_log(TokenError::Expansion(')'), |parser| parser.read_substitution(word))?;
        } else if self.eat("${") {
            self.log_token("${");
            self.read_or_log(TokenError::Expansion('}'), |parser| parser.read_parameter(word))?;
        } else if self.eat("`") {
            self.log_token("`");
            let end = self.read_or_log(TokenError::Backtick, |parser| parser.find_unescaped('`'))?;
            // With escapes the shell reads another text than the one that stands there.
            if !self.is_tokenizing() && !self.text[self.position..end].contains('\\') {
                word.inner
                    .push(Parser::new(&self.text[..end], self.position, self.depth).parse_list()?);
            }
            self.position = end + 1;
        } else if self.is_tokenizing() && self.eat("$'") {
            self.position = self.read_or_log(TokenError::SingleQuote, |parser| parser.find_unescaped('\''))? + 1;
        } else {
            self.log_token("$");
            self.position += 1;
        }
        word.text.push_str(self.text.get(start..self.position)?);
        self.depth -= 1;
        Some(())
    }

    /// Reads the rest of `$( … )`.
    fn read_substitution(&mut self, word: &mut ScriptWord) -> Option<()> {
        if self.is_tokenizing() {
            self.scan_tokens(Scope::Substitution)?;
        } else {
            word.inner.push(self.parse_list()?);
        }
        self.eat(")").then_some(())
    }

    /// Reads the rest of `${ … }`.
    fn read_parameter(&mut self, word: &mut ScriptWord) -> Option<()> {
        let mut inside = ScriptWord::default();
        while !self.eat("}") {
            match self.peek()? {
                '"' => {
                    self.position += 1;
                    self.read_or_log(TokenError::DoubleQuote, |parser| {
                        parser.parse_double_quoted(&mut inside)
                    })?;
                }
                '\\' => self.position += 1 + self.rest().chars().nth(1)?.len_utf8(),
                '$' | '`' => self.parse_expansion(&mut inside)?,
                other => self.position += other.len_utf8(),
            }
        }
        word.inner.append(&mut inside.inner);
        Some(())
    }

    /// Returns the offset of the next `quote` that no backslash escapes.
    fn find_unescaped(&self, quote: char) -> Option<usize> {
        let mut escaped = false;
        let length = self.rest().find(|c: char| {
            let ends = c == quote && !escaped;
            escaped = c == '\\' && !escaped;
            ends
        })?;
        Some(self.position + length)
    }
}

/// Whether a word sets a variable: `name=value`.
fn is_assignment(text: &str) -> bool {
    let Some((name, _)) = text.split_once('=') else {
        return false;
    };
    let name = name.trim_end_matches('+');
    !name.is_empty()
        && !name.starts_with(|c: char| c.is_ascii_digit())
        && name
            .split('[')
            .next()
            .is_some_and(|name| name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_'))
}
