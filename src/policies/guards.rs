//! Overrides built-in functions: forbidden ones fail even if the scan missed the call, and those that can allocate
//! without bound get limits.

use anyhow::{Result, anyhow};
use regorus::{Engine, Value};

use super::limits;
use super::refused::REFUSED;

/// Registers the overrides. Fails only on a duplicate name.
pub(crate) fn install(engine: &mut Engine) -> Result<()> {
    for refused in REFUSED {
        let message = format!("`{}` is refused: it {}; {}", refused.name, refused.reason, refused.fix);
        let refuse = move |_: Vec<Value>| -> Result<Value> { Err(anyhow!(message.clone())) };
        engine.add_extension(refused.name.to_owned(), refused.arguments, Box::new(refuse))?;
    }
    engine.add_extension(
        "numbers.range".to_owned(),
        2,
        Box::new(|arguments: Vec<Value>| bounded_range(&arguments, None)),
    )?;
    let stepped = |arguments: Vec<Value>| {
        let step = arguments
            .get(2)
            .and_then(|step| step.as_i64().ok())
            .filter(|step| *step > 0);
        // A step that is not a positive integer makes the call undefined.
        step.map_or(Ok(Value::Undefined), |step| bounded_range(&arguments, Some(step)))
    };
    engine.add_extension("numbers.range_step".to_owned(), 3, Box::new(stepped))?;
    engine.add_extension(
        "bits.lsh".to_owned(),
        2,
        Box::new(|arguments: Vec<Value>| bounded_shift(&arguments)),
    )
}

/// An inclusive range of integers.
fn bounded_range(arguments: &[Value], step: Option<i64>) -> Result<Value> {
    let [Ok(from), Ok(to)] = [0, 1].map(|at| integer_argument(arguments, at)) else {
        return Ok(Value::Undefined);
    };
    let step = step.unwrap_or(1);
    let many = i128::from(from).abs_diff(i128::from(to)) / u128::from(step.unsigned_abs());
    if many >= u128::from(limits::RANGE.unsigned_abs()) {
        return Err(anyhow!("a range of more than {} numbers", limits::RANGE));
    }
    let signed = if from <= to { step } else { -step };
    let numbers = (0..=many as i64).map(|at| Value::from(from.saturating_add(at.saturating_mul(signed))));
    Ok(Value::from(numbers.collect::<Vec<Value>>()))
}

/// A left shift by at most 64 bits; a larger one could allocate without bound.
fn bounded_shift(arguments: &[Value]) -> Result<Value> {
    let [Ok(number), Ok(by)] = [0, 1].map(|at| integer_argument(arguments, at)) else {
        return Ok(Value::Undefined);
    };
    let Ok(by) = u32::try_from(by) else {
        return Ok(Value::Undefined);
    };
    if by > 64 {
        return Err(anyhow!("a shift by more than 64 bits"));
    }
    // At most 63 + 64 bits: they fit into a number of 128.
    Ok(Value::from(i128::from(number) << by))
}

fn integer_argument(arguments: &[Value], at: usize) -> Result<i64> {
    arguments
        .get(at)
        .ok_or_else(|| anyhow!("an argument is missing"))?
        .as_i64()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn range_values(from: i64, to: i64, step: Option<i64>) -> Result<Vec<i64>> {
        let made = bounded_range(&[Value::from(from), Value::from(to)], step)?;
        made.as_array()?.iter().map(Value::as_i64).collect()
    }

    #[test]
    fn a_range_holds_both_ends_in_either_direction() {
        assert_eq!(range_values(1, 3, None).unwrap(), [1, 2, 3]);
        assert_eq!(range_values(3, 1, None).unwrap(), [3, 2, 1]);
        assert_eq!(range_values(1, 6, Some(2)).unwrap(), [1, 3, 5]);
        assert_eq!(range_values(6, 1, Some(2)).unwrap(), [6, 4, 2]);
        assert_eq!(range_values(4, 4, None).unwrap(), [4]);
    }

    #[test]
    fn oversized_results_are_errors() {
        assert!(range_values(1, 1_000_000_000, None).is_err());
        assert!(range_values(i64::MIN, i64::MAX, None).is_err());
        assert!(range_values(i64::MIN, i64::MAX, Some(i64::MAX)).is_ok());
        assert!(bounded_shift(&[Value::from(1), Value::from(1_000_000)]).is_err());
        assert_eq!(
            bounded_shift(&[Value::from(i64::MIN), Value::from(64)]).unwrap(),
            Value::from(i128::from(i64::MIN) << 64)
        );
        assert_eq!(
            bounded_range(&[Value::from("a"), Value::from(1)], None).unwrap(),
            Value::Undefined
        );
        assert_eq!(bounded_range(&[], None).unwrap(), Value::Undefined);
    }
}
