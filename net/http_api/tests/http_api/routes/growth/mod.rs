//! Walks every GET route on a state and on one ten times as large: a page or a single object must cost the same on both.
//!
//! `requests.txt` has the requests, and the routes that may grow with their reasons.
//! Limits: it sees neither work on other threads nor a scan outside `read::list` that allocates nothing.

mod meter;

use http::Method;

use self::meter::{Cost, Meter};
use super::openapi::{TABLE, operations_of};
use super::teams::cluster::read_entries;

/// Copies of `filler.txt` in the two states. The factor is above ten, since both also have the teams' own records.
const SMALL: u64 = 8;
const LARGE: u64 = 200;

/// The queries with which a page is read, each from the start and from the middle.
const ORDERS: [&str; 3] = ["", "&reverse=true", "&namespace=*"];

/// A line of `requests.txt`.
struct Entry {
    rule: Rule,
    uri: String,
}

#[derive(PartialEq)]
enum Rule {
    Same,
    Paged { prefix: String },
    Grows,
    Skipped,
}

/// One request that is sent on both states.
struct Probe {
    uri: String,
    page: Option<Start>,
    may_grow: bool,
}

#[derive(Clone, Copy, Debug)]
enum Start {
    First,
    Middle,
}

impl Entry {
    fn all() -> Vec<Self> {
        read_entries("growth/requests.txt").iter().map(|line| Self::parse(line)).collect()
    }

    fn parse(line: &str) -> Self {
        let words: Vec<&str> = line.split_whitespace().collect();
        let rule = match words[..] {
            ["same", _] => Rule::Same,
            ["paged", _] | ["paged", _, _] => Rule::Paged { prefix: words[2..].concat() },
            ["grows", _, _, ..] => Rule::Grows,
            ["skip", _, _, ..] => Rule::Skipped,
            _ => panic!("no rule, or no reason: {line}"),
        };
        Self { rule, uri: words[1].to_owned() }
    }

    fn covers(&self, route: &str) -> bool {
        if self.rule == Rule::Skipped {
            return route.starts_with(&self.uri);
        }
        TABLE.find(&Method::GET, self.uri.split('?').next().unwrap()).expect(&self.uri).route.path == route
    }

    fn probes(&self) -> Vec<Probe> {
        let mark = if self.uri.contains('?') { "" } else { "?" };
        let may_grow = self.rule == Rule::Grows;
        let probe = |query: &str, page| Probe { uri: format!("{}{mark}{query}", self.uri), page, may_grow };
        match &self.rule {
            Rule::Skipped => Vec::new(),
            Rule::Same | Rule::Grows => vec![probe("", None)],
            Rule::Paged { prefix } => {
                let pages = |query| [Start::First, Start::Middle].map(|start| probe(query, Some(start)));
                let by_prefix =
                    (!prefix.is_empty()).then(|| probe(&format!("&prefix={prefix}"), Some(Start::First)));
                ORDERS.into_iter().flat_map(pages).chain(by_prefix).collect()
            }
        }
    }
}

/// Names the measures that grew. The margins allow for pages that have other records, and for a buffer that doubles.
fn grown(small: Cost, large: Cost) -> Vec<String> {
    let added = LARGE - SMALL;
    let measures = [
        ("records", small.records, large.records, added / 8),
        ("allocations", small.allocations, large.allocations, added / 3),
        ("bytes", small.bytes, large.bytes, (added * 8).max(small.bytes / 4)),
    ];
    let grown = measures.into_iter().filter(|(_, small, large, margin)| *large > small + margin);
    grown.map(|(name, small, large, _)| format!("{small} -> {large} {name}")).collect()
}

#[test]
fn every_get_route_is_listed() {
    let entries = Entry::all();
    let mut missing = Vec::new();
    for route in TABLE.all_routes().filter(|route| route.method.takes(&Method::GET)) {
        let mut parameters =
            operations_of(route).flat_map(|operation| operation["parameters"].as_array().unwrap());
        let has_pages = parameters.any(|parameter| parameter["name"] == "per_page");
        if !entries.iter().any(|entry| entry.covers(route.path) && !(has_pages && entry.rule == Rule::Same)) {
            missing.push(format!("{} {}", if has_pages { "paged" } else { "same" }, route.path));
        }
    }
    assert!(missing.is_empty(), "add these to requests.txt:\n{}", missing.join("\n"));
}

#[test]
fn pages_and_single_objects_cost_the_same_on_a_larger_state() {
    let probes: Vec<Probe> = Entry::all().iter().flat_map(Entry::probes).collect();
    let control = Probe { uri: "/v1/allocations?".to_owned(), page: None, may_grow: true };
    let meter = Meter::new();
    let [(small, small_control), (large, large_control)] = [0..SMALL, SMALL..LARGE].map(|numbers| {
        meter.fill(numbers);
        (Vec::from_iter(probes.iter().map(|probe| meter.measure(probe))), meter.measure(&control).unwrap())
    });
    assert!(large_control.records >= 10 * small_control.records, "{small_control:?} {large_control:?}");
    assert!(grown(small_control, large_control).len() >= 2, "a whole list must be seen to grow");

    let mut failures = Vec::new();
    for (probe, costs) in probes.iter().zip(small.into_iter().zip(large)) {
        let problem = match costs {
            (Err(error), _) | (_, Err(error)) => error.to_string(),
            _ if probe.may_grow => continue,
            (Ok(small), Ok(large)) => grown(small, large).join(", "),
        };
        if !problem.is_empty() {
            let page = probe.page.map(|start| format!(" ({start:?} page)")).unwrap_or_default();
            failures.push(format!("{}{page}: {problem}", probe.uri));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
