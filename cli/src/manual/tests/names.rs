//! Hand-written reference pages have the names that the code has, all of them and no others.
//!
//! Limits: metrics and environment variables are named where they are set, so those are read from string literals in the sources.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use regex::Regex;
use render::FunctionSupport;

use super::generated::ROUTES_HEADER;
use crate::manual::section::row_names;
use crate::manual::topics::topic;

/// The sources that set or withhold variables of tasks.
const ENVIRONMENT_SOURCES: [&str; 7] = [
    "drivers/builtin/src/exec/environment.rs",
    "drivers/client/src/devices.rs",
    "drivers/client/src/shared/access.rs",
    "drivers/client/src/shared/credentials.rs",
    "drivers/client/src/task/env.rs",
    "drivers/client/src/task/gang_env.rs",
    "drivers/client/src/task/upstream_env.rs",
];

/// Compares the first column of the tables in `markdown`, without arguments and placeholders, with the code's names.
#[track_caller]
fn check(markdown: &str, names: impl IntoIterator<Item = impl Into<String>>) {
    let cells = markdown.lines().flat_map(row_names);
    let written: BTreeSet<String> =
        cells.filter_map(|cell| cell.split([' ', '(', '<']).next()).map(Into::into).collect();
    let known: BTreeSet<String> = names.into_iter().map(Into::into).collect();

    let (missing, stale) = (&known - &written, &written - &known);
    assert!(written == known, "missing from the page: {missing:?}\nnot in the code: {stale:?}");
}

fn section(page: &str, anchor: &str) -> &'static str {
    topic(page).unwrap().sections().iter().find(|section| section.anchor == anchor).unwrap().text
}

/// Reads a Rust file of the workspace, or all below a folder, without tests.
fn sources(path: impl AsRef<Path>) -> Vec<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path);
    if ["tests", "tests.rs", "target"].iter().any(|name| path.ends_with(name)) {
        Vec::new()
    } else if path.is_dir() {
        fs::read_dir(path).unwrap().flat_map(|entry| sources(entry.unwrap().path())).collect()
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        let text = fs::read_to_string(path).unwrap();
        vec![text.split("#[cfg(test)]\nmod tests {").next().unwrap().to_owned()]
    } else {
        Vec::new()
    }
}

fn captures(pattern: &str, text: &str) -> Vec<String> {
    Regex::new(pattern).unwrap().captures_iter(text).map(|found| found[1].to_owned()).collect()
}

#[test]
fn every_hcl_function_is_described() {
    check(section("functions", "hcl-functions"), hcl2::functions::function_names());
    check(section("functions", "functions-in-a-drivers-config"), hcl2::functions::config_function_names());
}

#[test]
fn every_template_function_is_described() {
    let with = |support| render::function_names().filter(move |name| FunctionSupport::of(name) == support);
    let for_tasks = ["template-functions", "sprig-functions"].map(|anchor| section("functions", anchor));
    check(&for_tasks.concat(), with(FunctionSupport::Supported));
    check(section("functions", "unsupported-functions"), with(FunctionSupport::Unsupported));

    let for_commands =
        ["sprig-functions", "functions-for-command-output"].map(|anchor| section("functions", anchor));
    check(&for_commands.concat(), render::command_function_names());
}

#[test]
fn every_key_of_an_auth_method_is_described() {
    let config = model::AuthMethodConfig::default().to_json();
    check(section("sign-on", "keys-of-an-auth-method"), config.as_object().unwrap().keys());
}

#[test]
fn every_metric_is_described() {
    let mut files = [sources("net"), sources("drivers")].concat();
    files.retain(|text| text.contains("metrics::"));
    files.extend(sources("net/telemetry/src/metrics"));

    // The metrics of routes have a generated table.
    let routes = Regex::new(r"(?s)= endpoints! \{.*?\};").unwrap();
    let names = captures(r#""(nomad(\.[[:word:]]+)+)""#, &routes.replace(&files.concat(), ""));
    check(topic("metrics").unwrap().text.split_once(ROUTES_HEADER).unwrap().0, names);
}

#[test]
fn every_variable_of_a_task_is_described() {
    let code = ENVIRONMENT_SOURCES.map(sources).concat().concat();
    let mut names = Vec::new();
    for function in code.split("\n}\n") {
        // A function may assemble names from a pattern and short literals: `NOMAD_{family}_{label}` and `PORT`.
        let literals = captures(r#""([A-Z]{2}[[:word:]{}]*)""#, function);
        let (patterns, literals): (Vec<_>, Vec<_>) = literals
            .into_iter()
            .partition(|literal| literal.contains("{family}") || literal == "NOMAD_GANG_{name}");
        names.extend(literals.into_iter().map(|literal| match patterns.first() {
            Some(pattern) if !literal.starts_with("NOMAD_") => {
                pattern.replace("{family}", &literal).replace("{name}", &literal)
            }
            _ => literal,
        }));
    }

    let page = topic("environment").unwrap().text.replace(section("environment", "interpolation"), "");
    check(&page, names.iter().filter_map(|name| name.split('{').next()));
}

#[test]
fn every_reference_to_the_node_is_described() {
    let code = sources("drivers/client/src/task/interpolate.rs").concat();
    let known = BTreeSet::from_iter(captures(r#""(node\.[a-z.]+)""#, &code));
    let written =
        BTreeSet::from_iter(captures(r"`\$\{(node\.[a-z.]+)\}`", section("environment", "interpolation")));
    assert!(!known.is_empty());
    assert_eq!(written, known);
}
