//! The whole route table: a change of what anybody may do shows here.

use std::fmt::Write;

use expect_test::expect_file;
use http_api::route::Method;
use http_api::routes;

use super::fake::Fake;

#[test]
fn the_route_table_is_what_it_was() {
    let mut text = String::new();
    for route in routes::all::<Fake>().all_routes() {
        let capabilities: Vec<String> =
            route.capability.iter().map(|capability| format!("{capability:?}")).collect();
        let (method, path) = (format!("{:?}", route.method), route.path);
        writeln!(
            text,
            "{method:<10} {path:<45} {:?} {:?} [{}]",
            route.scope,
            route.reach,
            capabilities.join(", ")
        )
        .unwrap();
    }
    expect_file!["routes.txt"].assert_eq(&text);
}

#[test]
fn every_route_that_metrics_count_exists() {
    let table = routes::all::<Fake>();
    for &http_api::CountedRoute { method, path, .. } in http_api::counted_routes() {
        let methods: &[Method] = match method {
            "GET" => &[Method::Get, Method::GetOrWrite, Method::Any],
            "PUT" => &[Method::Write, Method::Put, Method::Post, Method::GetOrWrite, Method::Any],
            _ => &[Method::Delete, Method::Any],
        };
        assert!(
            table.all_routes().any(|route| route.path == path && methods.contains(&route.method)),
            "{method} {path}"
        );
    }
}
