//! Substitutes variables, and reads the names of programs.

/// The last part of a path.
pub(crate) fn basename(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

pub(crate) fn is_shell(program: &str) -> bool {
    matches!(basename(program), "sh" | "bash" | "ash" | "dash")
}

/// A text with the value that a function gives for the name and the default of each variable.
pub(crate) fn expand_variables(text: &str, value: impl Fn(&str, Option<&str>) -> Option<String>) -> String {
    let mut filled = text.to_owned();
    // A value may hold other variables.
    for _ in 0..3 {
        let mut next = String::with_capacity(filled.len());
        let mut rest = filled.as_str();
        while let Some(at) = rest.find('$') {
            next.push_str(&rest[..at]);
            let behind = &rest[at + 1..];
            let braced = behind.strip_prefix('{');
            let inside = braced.unwrap_or(behind);
            let length = inside
                .find(|c: char| !c.is_ascii_alphanumeric() && c != '_')
                .unwrap_or(inside.len());
            let (name, mut left) = inside.split_at(length);
            // `${name:-default}`
            let mut default = None;
            if braced.is_some()
                && let Some((modifier, end)) = left.split_once('}')
            {
                default = modifier.strip_prefix(":-");
                left = end;
            }
            match value(name, default) {
                Some(value) if !name.is_empty() && next.len() + value.len() < 4096 => next.push_str(&value),
                _ => next.push_str(&rest[at..rest.len() - left.len()]),
            }
            rest = left;
        }
        next.push_str(rest);
        if next == filled {
            break;
        }
        filled = next;
    }
    filled
}

/// Evaluates a `$(( … ))` that adds, subtracts and multiplies whole numbers. Any other text stays as it is.
///
/// `variable` gives the value of a name, which needs no `$` there.
pub(crate) fn expand_arithmetic(text: &str, variable: impl Fn(&str) -> String) -> String {
    let evaluate = || {
        let (before, rest) = text.split_once("$((")?;
        let (expression, after) = rest.split_once("))")?;
        Some(format!("{before}{}{after}", evaluate_sum(expression, &variable)?))
    };
    evaluate().unwrap_or_else(|| text.to_owned())
}

fn evaluate_sum(expression: &str, variable: &impl Fn(&str) -> String) -> Option<i64> {
    let mut sum = 0_i64;
    for term in expression.replace('-', "+-").split('+') {
        let (sign, factors) = term.strip_prefix('-').map_or((1_i64, term), |factors| (-1, factors));
        let mut product = sign;
        for factor in factors.split('*').map(str::trim) {
            let value = factor.parse().or_else(|_| variable(factor).parse());
            product = product.checked_mul(value.ok()?)?;
        }
        sum = sum.checked_add(product)?;
    }
    Some(sum)
}
