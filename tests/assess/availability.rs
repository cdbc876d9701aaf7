//! Service levels and frequencies against the error budget.

use super::*;

fn of_gateway(overlay: &str) -> Value {
    let all = assess_json(&Shell::with_overlay(LARGE, overlay), "");
    list(&all["availability"])
        .iter()
        .find(|some| some["items"].to_string().contains("l09"))
        .unwrap()
        .clone()
}

#[test]
fn levels_multiply_in_series_and_a_common_cause_limits_what_is_parallel() {
    let level = |cause: &str| {
        let external = "external: {claude: {critical: true, availability: 99%}, openai: {availability: 99%}}";
        let some = of_gateway(&format!("{external}\nassessment: {{commonCause: {cause}}}"));
        format!("{:.4}", some["levels"]["percent"].as_f64().unwrap())
    };
    // The primary's machines × two providers × two load balancers.
    assert_eq!(level("null"), "99.9800");
    assert_eq!(level("{share: 10%}"), "99.8809");
    assert_eq!(level("{share: 100%}"), "98.9802");
}

#[test]
fn no_downtime_is_expected_without_frequencies() {
    let some = of_gateway("assessment: {frequency: null}");
    assert!(some["expected"].is_null());
    assert_eq!(
        (&some["budget"], &some["worstEvent"]["scenario"]),
        (&1296.into(), &"data-corruption".into())
    );
}

#[test]
fn frequent_short_outages_use_up_the_budget() {
    let daily = |share: &str| format!("assessment: {{frequency: {{node-loss: {{every: 1d, share: {share}}}}}}}");
    let sum = &of_gateway(&daily("100%"))["expected"];
    assert_eq!(
        (&sum["events"][0]["typical"], &sum["verdict"]),
        (&(30 * 475 / 10).into(), &"fails".into())
    );
    Shell::with_overlay(LARGE, &daily("100%"))
        .run("assess b.yaml o.yaml")
        .exits(1);
    Shell::with_overlay(LARGE, &daily("10%"))
        .run("assess b.yaml o.yaml")
        .exits(0);
}
