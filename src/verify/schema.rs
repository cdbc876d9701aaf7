//! Validates rendered trees against the strict schemas.

use super::Fault;
use super::tree::{Node, Value};
use crate::scan::schema::{Breach, FieldHint, InputValue, SchemaInput, Schemas, Violation};

impl SchemaInput for Node<'_> {
    type Position = u32;

    fn position(&self) -> u32 {
        self.line
    }

    fn input_value(&self) -> Option<InputValue<'_, Self>> {
        Some(match &self.value {
            Value::Null => InputValue::Null,
            Value::Bool(value) => InputValue::Bool(*value),
            Value::Int(number) => InputValue::Int(*number),
            Value::Float(number) => InputValue::Float(*number),
            Value::Text(text) => InputValue::Text(text),
            Value::List(items) => InputValue::List(items),
            Value::Map(_) => InputValue::Map,
        })
    }

    fn fields(&self) -> impl Iterator<Item = (&str, u32, &Self)> {
        self.entries().iter().map(|(key, value)| (&*key.text, key.line, value))
    }
}

/// Returns `false` if the kind is unknown.
pub(super) fn validate(schemas: &Schemas, kind: &str, node: &Node<'_>, faults: &mut Vec<Fault>) -> bool {
    let Some(violations) = schemas.validate(kind, node) else {
        return false;
    };
    faults.extend(violations.iter().map(to_fault));
    true
}

/// Like [`validate`], but required fields may be absent.
pub(super) fn validate_partial(schemas: &Schemas, kind: &str, node: &Node<'_>, faults: &mut Vec<Fault>) {
    let violations = schemas.validate(kind, node).unwrap_or_default();
    faults.extend(
        violations
            .iter()
            .filter(|found| !matches!(found.breach, Breach::Missing(_)))
            .map(to_fault),
    );
}

fn to_fault(violation: &Violation<'_, Node<'_>>) -> Fault {
    let message = match &violation.breach {
        Breach::Type { found, expected, .. } => format!("found {found}, but expected {expected}"),
        Breach::Unknown(Some(FieldHint::Spelling(near))) => format!("there is no such field; did you mean `{near}`?"),
        Breach::Unknown(_) => "there is no such field".to_owned(),
        Breach::Missing(name) => format!("`{name}` is missing"),
        Breach::Choice(choices) => {
            let known: Vec<String> = choices.iter().map(ToString::to_string).collect();
            format!("the value must be one of: {}", known.join(", "))
        }
        Breach::Pattern(pattern) => {
            format!(
                "{:?} does not match the pattern {pattern}",
                violation.node.text().unwrap_or_default()
            )
        }
        Breach::Constraint(message) => message.clone(),
    };
    let path = if violation.path.is_empty() {
        "the document"
    } else {
        &violation.path
    };
    Fault::at(violation.position, format!("{path}: {message}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verify::yaml;

    fn validation_errors(kind: &str, text: &str) -> Vec<String> {
        let documents = yaml::read(text).unwrap_or_default();
        let mut faults = Vec::new();
        assert!(validate(
            &crate::scan::schema::KUBERNETES_SCHEMAS,
            kind,
            &documents[0],
            &mut faults
        ));
        faults
            .into_iter()
            .map(|fault| format!("{}: {}", fault.line, fault.message))
            .collect()
    }

    const DEPLOYMENT: &str = "apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
spec:
  replicas: 3
  selector:
    matchLabels: {app: api}
  template:
    metadata:
      labels: {app: api}
    spec:
      containers:
        - name: api
          image: a/b:1
          resources:
            limits:
              memory: '512Mi'
";

    #[test]
    fn errors_name_line_and_path() {
        assert_eq!(validation_errors("apps/v1/Deployment", DEPLOYMENT), [""; 0]);
        for (from, to, expected) in [
            (
                "  replicas: 3",
                "  replica: 3",
                "6: spec.replica: there is no such field; did you mean `replicas`?",
            ),
            (
                "  replicas: 3",
                "  replicas: '3'",
                "6: spec.replicas: found a string, but expected a whole number",
            ),
            (
                "  replicas: 3",
                "  replicas: 3000000000",
                "6: spec.replicas: 3000000000 is more than 2147483647",
            ),
            (
                "  replicas: 3",
                "  replicas: null",
                "6: spec.replicas: found nothing, but expected a whole number",
            ),
            (
                "512Mi",
                "512MB",
                "18: spec.template.spec.containers[0].resources.limits.memory: \"512MB\" does not match the pattern",
            ),
            ("          image: a/b:1\n", "", ""),
            (
                "        - name: api",
                "        - nam: api",
                "14: spec.template.spec.containers[0].nam: there is no such field",
            ),
        ] {
            let found = validation_errors("apps/v1/Deployment", &DEPLOYMENT.replace(from, to));
            assert!(
                found.iter().any(|f| f.starts_with(expected)) || (expected.is_empty() && found.is_empty()),
                "{found:?}"
            );
        }
    }
}
