//! Shell scripts: the first line, the safety switches, and quotes, here-documents and substitutions that are closed.
//! The grammar is not checked here; shellcheck does that in `tests/conformance`.

use super::Fault;
use crate::scan::shell::tokenize;

/// Checks a script.
pub(crate) fn verify_script(text: &str) -> Vec<Fault> {
    let mut faults = Vec::new();
    let first = text.lines().next().unwrap_or_default();
    let bash = first.starts_with("#!") && first.ends_with("bash");
    if !first.starts_with("#!/") || !(bash || first.ends_with("sh")) {
        faults.push(Fault::at(1, "the first line does not name a shell"));
    }
    let mut code = text
        .lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with('#'));
    let safe = |line: &str| {
        line.strip_prefix("set -").is_some_and(|flags| {
            let words: Vec<&str> = flags.split_whitespace().collect();
            let letters = words.first().copied().unwrap_or_default();
            letters.contains('e') && letters.contains('u') && (!bash || words.contains(&"pipefail"))
        })
    };
    if !code.next().is_some_and(safe) {
        let switches = if bash { "set -euo pipefail" } else { "set -eu" };
        faults.push(Fault::at(
            1,
            format!("the first command is not `{switches}`: a failed step would not stop the script (R-BK-20)"),
        ));
    }
    if let Err(fault) = read_tokens(text) {
        faults.push(fault);
    }
    faults
}

/// Checks a script inside a ConfigMap. One without a shebang is sourced by others, so it is only lexed.
pub(crate) fn verify_embedded(text: &str) -> Vec<Fault> {
    if text.starts_with("#!") {
        verify_script(text)
    } else {
        read_tokens(text).err().into_iter().collect()
    }
}

/// The token kinds of a script, for comparing the structure of two scripts.
pub(crate) fn read_tokens(text: &str) -> Result<Vec<&'static str>, Fault> {
    tokenize(text).map_err(|(offset, error)| {
        let line = text.bytes().take(offset).filter(|byte| *byte == b'\n').count() + 1;
        Fault::at(line as u32, error.to_string())
    })
}

#[cfg(test)]
mod tests {
    use super::{Fault, verify_embedded, verify_script};

    const GOOD: &str = "#!/usr/bin/env bash
# it's fine
set -euo pipefail
name=$(printf '%s' \"a $(case $1 in x) echo \"y\" ;; esac)\")
read -r x <<<\"$name\"
cat <<'END' | tee \"${name:-\"z\"}\"
don't look \" here
END
echo $((1 << (2 * 3))) ${#name} $'it\\'s' # isn't code
case $name in
    a | b) echo \"x\" ;;
esac
";

    #[test]
    fn quotes_and_documents_that_are_not_closed_are_found() {
        assert_eq!(verify_script(GOOD), []);
        for (from, to, line) in [
            ("echo \"x\"", "echo \"x", 11),
            ("\nEND\n", "\nEND2\n", 7),
            ("$(printf", "$( (printf", 4),
        ] {
            let faults = verify_script(&GOOD.replace(from, to));
            assert_eq!(faults.first().map(|f| f.line), Some(line), "{to}: {faults:?}");
        }
        assert!(verify_script("#!/bin/sh\necho a\n")[0].message.contains("set -eu"));
        assert!(verify_script("echo a\n")[0].message.contains("does not name a shell"));
    }

    #[test]
    fn reports_the_innermost_unclosed_construct() {
        for (script, line, message) in [
            ("a $(\nb 'c)", 2, "a single quote is not closed"),
            ("a $'b\\'", 1, "a single quote is not closed"),
            ("a $((1 + \"2))", 1, "a double quote is not closed"),
            ("a `b", 1, "a backtick is not closed"),
            ("a ${b", 1, "the expression that starts here has no closing `}`"),
            ("cat <<\n", 1, "a here-document has no delimiter"),
            (
                "a $((\ncase b in c) ;; d) ;; esac",
                1,
                "the expression that starts here has no closing `)`",
            ),
            ("{ cat <<}\n}\n", 1, "a here-document has no delimiter"),
            ("cat <<END", 1, "the here-document is not closed with END"),
            ("cat <<END\n\tEND\n", 2, "the here-document is not closed with END"),
            ("cat <<-END\n END\n", 2, "the here-document is not closed with END"),
            (&"$(".repeat(100_000), 1, "the expressions are nested too deeply"),
        ] {
            assert_eq!(verify_embedded(script), [Fault::at(line, message)]);
        }
    }

    #[test]
    fn accepts_bash_extensions() {
        for script in [
            "coproc a { b; }",
            "a=$(time { b; })",
            "case a in @(b|c)) ;; esac",
            "cat <<-END\n\tEND\n",
        ] {
            assert_eq!(verify_embedded(script), [], "{script}");
        }
    }
}
