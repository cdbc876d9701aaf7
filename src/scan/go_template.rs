//! Checks the syntax of Go's `text/template`, with its variables and functions. Nothing is executed.

const BUILT_IN: &str = "and call eq ge gt html index js le len lt ne not or print printf println slice urlquery";
const SPACE: [char; 4] = [' ', '\t', '\r', '\n'];
/// Bounds the recursion.
const MAX_DEPTH: usize = 200;

/// The first reason why Go rejects a template.
pub(crate) enum TemplateFault<'a> {
    Syntax(&'static str),
    Variable(&'a str),
    Function(&'a str),
}

type TemplateResult<'a, T = ()> = Result<T, TemplateFault<'a>>;

/// Parses a template that may use these variables and these functions, whose names are separated by spaces.
pub(crate) fn parse_template<'a>(text: &'a str, variables: &[&'a str], functions: &'a str) -> TemplateResult<'a> {
    let mut parser = TemplateParser {
        rest: text,
        variables: variables.to_vec(),
        functions,
        blocks: Vec::new(),
    };
    while let Some((_, action)) = parser.rest.split_once("{{") {
        parser.rest = action
            .strip_prefix('-')
            .and_then(|rest| rest.strip_prefix(SPACE))
            .unwrap_or(action);
        parser.parse_action()?;
    }
    require(parser.blocks.is_empty(), "`{{ end }}` is missing")
}

const fn require<'a>(holds: bool, problem: &'static str) -> TemplateResult<'a> {
    if holds {
        Ok(())
    } else {
        Err(TemplateFault::Syntax(problem))
    }
}

struct TemplateBlock<'a> {
    /// The word that opened it, or `else` in its last branch.
    keyword: &'a str,
    /// The number of variables that were declared before it.
    outer_variables: usize,
}

struct TemplateParser<'a> {
    rest: &'a str,
    variables: Vec<&'a str>,
    functions: &'a str,
    blocks: Vec<TemplateBlock<'a>>,
}

impl<'a> TemplateParser<'a> {
    fn eat(&mut self, token: &str) -> bool {
        self.rest.strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    /// Also skips the dash of ` -}}`. Returns whether there was any space.
    fn skip_space(&mut self) -> bool {
        let has_space = self.rest.starts_with(SPACE);
        self.rest = self.rest.trim_start_matches(SPACE);
        if has_space && self.rest.starts_with("-}}") {
            self.eat("-");
        }
        has_space
    }

    /// Takes a name together with its first `sigil` bytes.
    fn take_name(&mut self, sigil: usize) -> &'a str {
        let rest = self.rest[sigil..].trim_start_matches(|c: char| c.is_alphanumeric() || c == '_');
        let name = &self.rest[..self.rest.len() - rest.len()];
        self.rest = rest;
        name
    }

    fn parse_action(&mut self) -> TemplateResult<'a> {
        if self.eat("/*") {
            self.rest = self.rest.split_once("*/").map_or("", |(_, rest)| rest);
            return require(self.eat("}}") || self.eat(" -}}"), "a comment must end with `*/}}`");
        }
        self.skip_space();
        let start = self.rest;
        let outer_variables = self.variables.len();
        match self.take_name(0) {
            keyword @ ("if" | "range" | "with") => {
                self.blocks.push(TemplateBlock {
                    keyword,
                    outer_variables,
                });
                self.parse_pipeline(keyword == "range", 0)?;
            }
            "else" => self.parse_else()?,
            "end" => {
                let block = self
                    .blocks
                    .pop()
                    .ok_or(TemplateFault::Syntax("`end` closes no block"))?;
                self.variables.truncate(block.outer_variables);
            }
            "break" | "continue" => {
                let is_in_loop = self.blocks.iter().any(|block| block.keyword == "range");
                require(is_in_loop, "`break` and `continue` need a `range`")?;
            }
            keyword @ ("block" | "define" | "template") => {
                require(
                    keyword != "define" || self.blocks.is_empty(),
                    "`define` is inside a block",
                )?;
                require(
                    self.skip_space() && self.rest.starts_with(['"', '`']),
                    "a name in quotes is missing",
                )?;
                self.parse_operand(0)?;
                self.skip_space();
                if keyword == "block" || keyword == "template" && !self.rest.starts_with("}}") {
                    self.parse_pipeline(false, 0)?;
                }
                if keyword != "template" {
                    self.blocks.push(TemplateBlock {
                        keyword: "define",
                        outer_variables,
                    });
                }
            }
            _ => {
                self.rest = start;
                self.parse_pipeline(false, 0)?;
            }
        }
        self.skip_space();
        require(!self.rest.starts_with(')'), "`)` closes nothing")?;
        require(self.eat("}}"), "`}}` is missing")
    }

    fn parse_else(&mut self) -> TemplateResult<'a> {
        self.skip_space();
        let chained = self.take_name(0);
        let block = self
            .blocks
            .last_mut()
            .filter(|block| matches!(block.keyword, "if" | "range" | "with"));
        let block = block.ok_or(TemplateFault::Syntax("`else` belongs to no `if`, `range` or `with`"))?;
        if chained.is_empty() {
            block.keyword = "else";
            return Ok(());
        }
        require(
            chained == block.keyword && chained != "range",
            "the word after `else` does not fit its block",
        )?;
        self.parse_pipeline(false, 0)
    }

    /// Takes `$a :=`, or in a `range` also `$a, $b :=`.
    fn parse_declaration(&mut self, is_range: bool) {
        let start = self.rest;
        let count = self.variables.len();
        for _ in 0..=usize::from(is_range) {
            self.skip_space();
            if !self.rest.starts_with('$') {
                break;
            }
            let name = self.take_name(1);
            self.variables.push(name);
            if self.skip_space() && self.eat("=") || self.eat(":=") {
                return;
            }
            if !self.eat(",") {
                break;
            }
        }
        self.rest = start;
        self.variables.truncate(count);
    }

    fn is_at_end(&self) -> bool {
        self.rest.is_empty() || self.rest.starts_with([')', '}'])
    }

    fn parse_pipeline(&mut self, is_range: bool, depth: usize) -> TemplateResult<'a> {
        require(depth < MAX_DEPTH, "brackets are nested too deeply")?;
        self.parse_declaration(is_range);
        self.skip_space();
        require(!self.is_at_end(), "a value is missing")?;
        let mut follows_pipe = false;
        while !self.is_at_end() {
            let is_constant = self.parse_operand(depth)?;
            require(!(follows_pipe && is_constant), "a function must follow `|`")?;
            require(
                !self.rest.starts_with('-'),
                "a name cannot have `-`; `index` reads such a label",
            )?;
            let has_space = self.skip_space();
            follows_pipe = self.eat("|");
            require(
                has_space || follows_pipe || self.is_at_end(),
                "an unexpected character follows a value",
            )?;
            self.skip_space();
        }
        Ok(())
    }

    /// Returns whether the operand is a constant.
    fn parse_operand(&mut self, depth: usize) -> TemplateResult<'a, bool> {
        let starts_name = |c: char| c.is_alphabetic() || c == '_';
        let starts_field = |text: &str| text.strip_prefix('.').is_some_and(|name| name.starts_with(starts_name));
        match self.rest.chars().next() {
            Some(quote @ ('"' | '\'' | '`')) => return self.parse_quoted(quote).map(|()| true),
            Some('(') => {
                self.eat("(");
                self.parse_pipeline(false, depth + 1)?;
                require(self.eat(")"), "`)` is missing")?;
            }
            Some('$') => {
                let name = self.take_name(1);
                // A defined template sees no variable from outside.
                let scope = self.blocks.iter().rfind(|block| block.keyword == "define");
                if name != "$" && !self.variables[scope.map_or(0, |block| block.outer_variables)..].contains(&name) {
                    return Err(TemplateFault::Variable(name));
                }
            }
            Some(first) if starts_name(first) => match self.take_name(0) {
                "true" | "false" | "nil" => return Ok(true),
                name if self
                    .functions
                    .split(' ')
                    .chain(BUILT_IN.split(' '))
                    .any(|known| known == name) => {}
                name => return Err(TemplateFault::Function(name)),
            },
            _ if starts_field(self.rest) => {}
            _ => return self.parse_number().map(|()| true),
        }
        while starts_field(self.rest) {
            self.take_name(1);
        }
        Ok(false)
    }

    /// Also takes a lone dot.
    fn parse_number(&mut self) -> TemplateResult<'a> {
        let rest = self
            .rest
            .trim_start_matches(|c: char| c.is_ascii_alphanumeric() || "+-._".contains(c));
        let word = self.rest[..self.rest.len() - rest.len()]
            .replace('_', "")
            .to_ascii_lowercase();
        self.rest = rest;
        let digits = word.strip_prefix(['+', '-']).unwrap_or(&word);
        let has_base = |(prefix, radix)| {
            digits
                .strip_prefix(prefix)
                .is_some_and(|n| u64::from_str_radix(n, radix).is_ok())
        };
        let is_number = word.trim_end_matches('i').parse().is_ok_and(f64::is_finite)
            || [("0x", 16), ("0o", 8), ("0b", 2)].into_iter().any(has_base);
        require(
            word == "." || is_number,
            "a value is expected, and templates have no operators or units",
        )
    }

    fn parse_quoted(&mut self, quote: char) -> TemplateResult<'a> {
        let mut chars = self.rest[1..].chars();
        let mut length = 0;
        loop {
            match chars.next().filter(|c| *c != '\n' || quote == '`') {
                None => return Err(TemplateFault::Syntax("a closing quote is missing")),
                Some(c) if c == quote => break,
                Some('\\') if quote != '`' => {
                    let (digits, radix) = match chars.next() {
                        Some('x') => (2, 16),
                        Some('u') => (4, 16),
                        Some('U') => (8, 16),
                        Some('0'..='3') => (2, 8),
                        Some(c) if c == quote || "abfnrtv\\".contains(c) => (0, 16),
                        _ => return Err(TemplateFault::Syntax("a backslash in quotes must be doubled")),
                    };
                    require(
                        chars.by_ref().take(digits).all(|c| c.is_digit(radix)),
                        "an escape lacks digits",
                    )?;
                }
                Some(_) => {}
            }
            length += 1;
        }
        self.rest = chars.as_str();
        require(quote != '\'' || length == 1, "a text needs double quotes")
    }
}
