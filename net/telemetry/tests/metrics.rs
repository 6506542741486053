//! Metrics as JSON and as Prometheus text.

use std::time::Duration;

use expect_test::expect;
use primitives::Timestamp;
use telemetry::metrics::{Gauges, MAX_SERIES, Registry, Series};

#[test]
fn figures_are_shown_by_name_and_labels() {
    let registry = Registry::default();
    let series = || Series::new("nomad.http.requests").with("route", "/v1/jobs");
    registry.count(series(), 1.0);
    registry.count(series(), 3.0);
    registry.time(Series::new("nomad.plan.apply"), Duration::from_millis(2));
    let mut gauges = Gauges::with_labels(vec![("host", "a\"b".to_owned())]);
    gauges.count("nomad.nomad.heartbeat.active", 3);
    let report = registry.report(gauges.into_vec());

    let json = serde_json::json!(report.summary(Timestamp(1_795_363_058_000_000_000)));
    assert_eq!(json["Timestamp"], "2026-11-22 15:57:30 +0000 UTC");
    let counter = &json["Counters"][0];
    assert_eq!(
        (&counter["Count"], &counter["Mean"], &counter["Labels"]["route"]),
        (&2.into(), &2.0.into(), &"/v1/jobs".into())
    );
    expect![[r#"
        # HELP nomad_http_requests nomad_http_requests
        # TYPE nomad_http_requests counter
        nomad_http_requests{route="/v1/jobs"} 4
        # HELP nomad_nomad_heartbeat_active nomad_nomad_heartbeat_active
        # TYPE nomad_nomad_heartbeat_active gauge
        nomad_nomad_heartbeat_active{host="a\"b"} 3
        # HELP nomad_plan_apply nomad_plan_apply
        # TYPE nomad_plan_apply summary
        nomad_plan_apply{quantile="0.5"} 2
        nomad_plan_apply{quantile="0.9"} 2
        nomad_plan_apply{quantile="0.99"} 2
        nomad_plan_apply_sum 2
        nomad_plan_apply_count 1
    "#]]
    .assert_eq(&report.to_prometheus());
}

#[test]
fn quantiles_keep_to_their_series_when_it_gets_labels() {
    let registry = Registry::default();
    registry.time(Series::new("nomad.plan.apply"), Duration::from_millis(2));
    let mut report = registry.report(Vec::new());
    report.label(&[("host", "a".to_owned())]);
    let text = report.to_prometheus();
    assert!(text.contains("nomad_plan_apply{host=\"a\",quantile=\"0.5\"} 2\n"), "{text}");
}

#[test]
fn labels_without_end_cannot_fill_the_memory() {
    let registry = Registry::default();
    for number in 0..MAX_SERIES + 10 {
        registry.count(Series::new("requests").with("path", number.to_string()), 1.0);
    }
    let json = serde_json::json!(registry.report(Vec::new()).summary(Timestamp(0)));
    let counters = json["Counters"].as_array().unwrap();
    assert_eq!(counters.len(), MAX_SERIES + 1);
    let dropped = counters.iter().find(|one| one["Name"] == "nomad.telemetry.dropped").unwrap();
    assert_eq!(dropped["Count"], 10);
}
