//! Parses POSIX shell with common bash extensions. Returns `None` for anything else.

use super::token_log::{TokenError, TokenLog};
use super::{
    AndOrList, AndOrOperator, BlockKind, CommandList, CompoundCommand, Pipeline, PipelinePart, PipelinePartKind,
};

pub(super) const MAX_DEPTH: usize = 48;

/// The words that end a list where a command could begin.
const ENDS: [&str; 9] = ["then", "elif", "else", "fi", "do", "done", "esac", "}", ";;"];

pub(crate) fn parse_script(text: &str) -> Option<CommandList> {
    let mut parser = Parser::new(text, 0, 0);
    let list = parser.parse_list()?;
    (parser.position >= text.len()).then_some(list)
}

pub(super) struct Parser<'a> {
    pub text: &'a str,
    /// The current byte offset.
    pub position: usize,
    /// The nesting depth.
    pub depth: usize,
    /// The here-documents that begin on the next line: each delimiter, and whether leading tabs are stripped.
    pub heredoc_delimiters: Vec<(String, bool)>,
    /// Present if the caller wants tokens and errors instead of a tree.
    pub log: Option<TokenLog>,
}

impl<'a> Parser<'a> {
    pub(crate) const fn new(text: &'a str, at: usize, depth: usize) -> Self {
        Self {
            text,
            position: at,
            depth,
            heredoc_delimiters: Vec::new(),
            log: None,
        }
    }

    pub(crate) fn rest(&self) -> &'a str {
        self.text.get(self.position..).unwrap_or_default()
    }

    pub(crate) fn peek(&self) -> Option<char> {
        self.rest().chars().next()
    }

    /// Consumes `expected` if it comes next.
    pub(crate) fn eat(&mut self, expected: &str) -> bool {
        let found = self.rest().starts_with(expected);
        self.position += if found { expected.len() } else { 0 };
        found
    }

    /// Skips blanks, line continuations and a comment.
    pub(crate) fn skip_blanks(&mut self) {
        loop {
            let rest = self.rest();
            match rest.as_bytes() {
                [b'\\', b'\n', ..] => self.position += 2,
                [b'\\', b'\r', b'\n', ..] => self.position += 3,
                [b' ' | b'\t' | b'\r', ..] => self.position += 1,
                [b'#', ..] => {
                    let start = self.position;
                    self.position += rest.find('\n').unwrap_or(rest.len());
                    if let Some(log) = &mut self.log {
                        log.comments.push(start..self.position);
                    }
                }
                _ => return,
            }
        }
    }

    /// Consumes a newline and the here-documents after it.
    pub(crate) fn eat_newline(&mut self) -> bool {
        if !self.eat("\n") {
            return false;
        }
        self.skip_here_documents();
        true
    }

    pub(crate) fn skip_here_documents(&mut self) {
        for (delimiter, strips_tabs) in std::mem::take(&mut self.heredoc_delimiters) {
            let start = self.position;
            let is_closed = self.rest().split_inclusive('\n').any(|line| {
                self.position += line.len();
                // Rules also read scripts that keep the indentation of a surrounding file.
                if !self.is_tokenizing() {
                    return line.trim() == delimiter;
                }
                line.trim_end_matches('\n')
                    .trim_start_matches(|c| strips_tabs && c == '\t')
                    == delimiter
            });
            if !is_closed {
                self.log_error(start, TokenError::HereDocument(delimiter));
            }
        }
    }

    /// Skips blanks, comments and newlines.
    pub(crate) fn skip_trivia(&mut self) {
        loop {
            self.skip_blanks();
            if !self.eat_newline() {
                return;
            }
        }
    }

    /// The plain word that comes next, where a command may begin.
    fn peek_keyword(&self) -> &'a str {
        let rest = self.rest();
        if rest.starts_with(";;") || rest.starts_with(";&") {
            return ";;";
        }
        let end = rest
            .find(|c: char| c.is_whitespace() || ";&|()<>\"'$`\\".contains(c))
            .unwrap_or(rest.len());
        &rest[..end]
    }

    /// Consumes a required keyword.
    fn expect(&mut self, word: &str) -> Option<()> {
        self.skip_trivia();
        (self.peek_keyword() == word && self.eat(word)).then_some(())
    }

    /// Fails beyond the depth limit.
    pub(crate) fn enter_nested(&mut self) -> Option<()> {
        self.depth += 1;
        self.read_or_log(TokenError::TooDeep, |parser| (parser.depth <= MAX_DEPTH).then_some(()))
    }

    /// Parses commands up to a terminator, without consuming it.
    pub(crate) fn parse_list(&mut self) -> Option<CommandList> {
        self.enter_nested()?;
        let mut steps = Vec::new();
        loop {
            self.skip_trivia();
            if self.rest().is_empty() || self.rest().starts_with(')') || ENDS.contains(&self.peek_keyword()) {
                break;
            }
            let mut step = self.parse_and_or()?;
            self.skip_blanks();
            if !self.rest().starts_with(";;") && !self.eat(";") {
                step.background = self.eat("&");
            }
            steps.push(step);
        }
        self.depth -= 1;
        Some(steps)
    }

    fn parse_and_or(&mut self) -> Option<AndOrList> {
        let mut pipelines = vec![(None, self.parse_pipeline()?)];
        loop {
            self.skip_blanks();
            let joint = match () {
                () if self.eat("&&") => AndOrOperator::And,
                () if self.eat("||") => AndOrOperator::Or,
                () => {
                    return Some(AndOrList {
                        pipelines,
                        background: false,
                    });
                }
            };
            self.skip_trivia();
            pipelines.push((Some(joint), self.parse_pipeline()?));
        }
    }

    fn parse_pipeline(&mut self) -> Option<Pipeline> {
        let mut negated = false;
        while self.peek_keyword() == "!" {
            self.position += 1;
            negated = !negated;
            self.skip_blanks();
        }
        let mut parts = vec![self.parse_part()?];
        loop {
            self.skip_blanks();
            if self.rest().starts_with("||") || !(self.eat("|&") || self.eat("|")) {
                return Some(Pipeline { negated, parts });
            }
            self.skip_trivia();
            parts.push(self.parse_part()?);
        }
    }

    fn parse_part(&mut self) -> Option<PipelinePart> {
        let start = self.position;
        let Some(block) = self.parse_block()? else {
            return self.parse_command(start);
        };
        let mut redirects = Vec::new();
        loop {
            self.skip_blanks();
            match self.parse_redirect()? {
                Some(redirect) => redirects.push(redirect),
                None => {
                    return Some(PipelinePart {
                        kind: PipelinePartKind::Block(block),
                        redirects,
                        start,
                        end: self.position,
                    });
                }
            }
        }
    }

    /// A construct, where one begins here.
    fn parse_block(&mut self) -> Option<Option<CompoundCommand>> {
        let of = |kind, conditions, bodies| {
            Some(Some(CompoundCommand {
                kind,
                conditions,
                bodies,
            }))
        };
        if self.rest().starts_with("((") {
            self.position += 2;
            self.skip_arithmetic()?;
            return of(BlockKind::Group, Vec::new(), Vec::new());
        }
        if self.eat("(") {
            let body = self.parse_list()?;
            return if self.eat(")") {
                of(BlockKind::Group, Vec::new(), vec![body])
            } else {
                None
            };
        }
        let word = self.peek_keyword();
        match word {
            "{" => {
                self.position += 1;
                let body = self.parse_list()?;
                self.expect("}")?;
                of(BlockKind::Group, Vec::new(), vec![body])
            }
            "if" => self.parse_if(),
            "while" | "until" => {
                self.position += word.len();
                let condition = self.parse_list()?;
                let body = self.parse_loop_body()?;
                of(BlockKind::Loop, vec![condition], vec![body])
            }
            "for" | "select" => {
                self.position += word.len();
                self.skip_blanks();
                if self.eat("((") {
                    self.skip_arithmetic()?;
                } else {
                    while !self.rest().starts_with([';', '\n']) && self.peek_keyword() != "do" {
                        self.parse_word()?;
                        self.skip_blanks();
                    }
                }
                self.skip_blanks();
                self.eat(";");
                let body = self.parse_loop_body()?;
                of(BlockKind::Loop, Vec::new(), vec![body])
            }
            "case" => {
                self.position += 4;
                self.skip_blanks();
                self.parse_word()?;
                let bodies = self.parse_case_arms()?;
                of(BlockKind::Choice, Vec::new(), bodies)
            }
            "function" => {
                self.position += 8;
                self.skip_blanks();
                self.parse_word()?;
                self.skip_blanks();
                let _ = self.eat("()");
                self.parse_function()
            }
            // `name() { … }`
            name if !name.is_empty() && !name.contains('=') && self.eat_function_name(name) => self.parse_function(),
            _ => Some(None),
        }
    }

    /// `if … then … elif … else … fi`
    fn parse_if(&mut self) -> Option<Option<CompoundCommand>> {
        let mut conditions = Vec::new();
        let mut bodies = Vec::new();
        self.position += 2;
        loop {
            conditions.push(self.parse_list()?);
            self.expect("then")?;
            bodies.push(self.parse_list()?);
            if self.peek_keyword() == "elif" {
                self.position += 4;
                continue;
            }
            if self.peek_keyword() == "else" {
                self.position += 4;
                bodies.push(self.parse_list()?);
            }
            self.expect("fi")?;
            return Some(Some(CompoundCommand {
                kind: BlockKind::Choice,
                conditions,
                bodies,
            }));
        }
    }

    /// Consumes `name()` if it comes next.
    fn eat_function_name(&mut self, name: &str) -> bool {
        let behind = self.rest()[name.len()..].trim_start_matches([' ', '\t']);
        let Some(inside) = behind.strip_prefix('(') else {
            return false;
        };
        let Some(rest) = inside.trim_start_matches([' ', '\t']).strip_prefix(')') else {
            return false;
        };
        self.position = self.text.len() - rest.len();
        true
    }

    /// The body of a function.
    fn parse_function(&mut self) -> Option<Option<CompoundCommand>> {
        self.skip_trivia();
        self.enter_nested()?;
        let body = self.parse_part()?;
        self.depth -= 1;
        let step = AndOrList {
            pipelines: vec![(
                None,
                Pipeline {
                    negated: false,
                    parts: vec![body],
                },
            )],
            background: false,
        };
        Some(Some(CompoundCommand {
            kind: BlockKind::Function,
            conditions: Vec::new(),
            bodies: vec![vec![step]],
        }))
    }

    /// `do … done`
    fn parse_loop_body(&mut self) -> Option<CommandList> {
        self.expect("do")?;
        let body = self.parse_list()?;
        self.expect("done")?;
        Some(body)
    }

    /// `in … esac`
    fn parse_case_arms(&mut self) -> Option<Vec<CommandList>> {
        self.expect("in")?;
        let mut bodies = Vec::new();
        loop {
            self.skip_trivia();
            if self.peek_keyword() == "esac" {
                self.position += 4;
                return Some(bodies);
            }
            self.eat("(");
            while !self.eat(")") {
                self.skip_blanks();
                if !self.eat("|") && !self.rest().starts_with(')') {
                    self.parse_word()?;
                }
            }
            bodies.push(self.parse_list()?);
            let _ = self.eat(";;&") || self.eat(";;") || self.eat(";&");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{PipelinePart, PipelinePartKind, parse_script};

    /// The first words of all commands at the top.
    fn command_names(text: &str) -> Vec<String> {
        let list = parse_script(text).unwrap_or_else(|| panic!("not read: {text}"));
        let parts = list
            .iter()
            .flat_map(|step| &step.pipelines)
            .flat_map(|(_, pipeline)| &pipeline.parts);
        let name = |part: &PipelinePart| match &part.kind {
            PipelinePartKind::Command { words, .. } => {
                words.first().map_or_else(|| "=".to_owned(), |word| word.text.clone())
            }
            PipelinePartKind::Block(block) => format!("{:?}", block.kind),
        };
        parts.map(name).collect()
    }

    #[test]
    fn common_syntax_parses() {
        assert_eq!(
            command_names("a | b && c || d; e & f\n# g\nh \\\n  i"),
            ["a", "b", "c", "d", "e", "f", "h"]
        );
        assert_eq!(
            command_names("x=1 y=\"$(date +%F)\"\nPGPASSWORD=a pg_dump 'b c' >\"$x\" 2>&1"),
            ["=", "pg_dump"]
        );
        assert_eq!(
            command_names("if [ -s a ]; then b; elif c; then d; else e; fi | f"),
            ["Choice", "f"]
        );
        assert_eq!(
            command_names("for i in 1 2 \"$@\"; do a; done\nwhile read -r x; do a; done <b"),
            ["Loop", "Loop"]
        );
        assert_eq!(command_names("case $1 in a|b) c ;; (*) d;; esac; e"), ["Choice", "e"]);
        assert_eq!(
            command_names("f() { a; }\nfunction g { b; }\nf"),
            ["Function", "Function", "f"]
        );
        assert_eq!(command_names("cat <<EOF | b\nif (\nEOF\nc"), ["cat", "b", "c"]);
        assert_eq!(
            command_names("[[ $a && ( $b < 1 ) ]] && c; (( a = 1 + (2) )); d"),
            ["[[", "c", "Group", "d"]
        );
        assert_eq!(
            command_names("a=(1 2 \"3\")\nb ${c:-\"$(d \"e\")\"} ${#a} $((1 << 2)) `f g` <(h)"),
            ["=", "b"]
        );
        assert_eq!(
            command_names("[[ $a =~ ^(b|c)$ ]]; a=(); b=`c \\`d\\``; e"),
            ["[[", "=", "=", "e"]
        );
        assert_eq!(command_names("a {b,c} {} \\; # d\n{ e; } >f"), ["a", "Group"]);
        for broken in ["if a; then b", "a \"b", "a 'b", "(a", "a )", "done", "a $(b"] {
            assert!(parse_script(broken).is_none(), "{broken}");
        }
        for deep in ["(", "${", "\"$(", "f() ", "{ ", "a=("] {
            assert!(parse_script(&deep.repeat(100_000)).is_none(), "{deep}");
        }
    }
}
