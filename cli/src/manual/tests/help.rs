//! `help`, from words to output.

use frontend::format::Clock;
use frontend::{Environment, PROGRAM, Ui};
use serde_json::Value;

use crate::Invocation;

/// Returns the exit code, and stdout followed by stderr.
fn run<'a>(words: impl IntoIterator<Item = &'a str>) -> (i32, String) {
    let (ui, captured) = Ui::captured("");
    let args = words.into_iter().map(str::to_owned).collect();
    let invocation =
        Invocation { program: PROGRAM, args, env: Environment::default(), clock: Clock::fixed(0) };
    (crate::run(&invocation, &ui), captured.stdout() + &captured.stderr())
}

fn json(line: &str) -> Value {
    serde_json::from_str(&run(line.split(' ')).1).unwrap()
}

#[test]
fn each_kind_of_name_finds_its_text() {
    for (line, code, start) in [
        ("help history", 0, "# History"),
        ("help service", 0, "Usage: nomadctl service"),
        ("help sign-on Binding rules", 0, "## Binding rules\n"),
        ("help sign-on saml", 127, "The topic \"sign-on\" has no section \"saml\"."),
        ("help job.update", 0, "## `job.group.update`\n"),
        ("help auto_revert", 0, "## `job.group.update`\n\n|"),
        ("help docker", 0, "## `driver.docker`\n"),
        ("help attempts", 127, "\"attempts\" matches several blocks or keys:\n"),
        (
            "help job.updaet",
            127,
            "There is no block or key \"job.updaet\". Did you mean \"job.group.update\"?",
        ),
        ("help -search nomad_task_dir", 0, "nomadctl help environment directories\n"),
        ("help oidc redirect -search", 0, "nomadctl help sign-on"),
        ("help -search oidc zebra", 0, "No section of the manual matches"),
        ("help -search", 1, "-search needs at least one word"),
    ] {
        let (exit, text) = run(line.split(' '));
        assert!(text.starts_with(start), "{line}: {text}");
        assert_eq!(exit, code, "{line}");
    }
}

#[test]
fn a_section_has_its_subsections_and_ends_at_the_next() {
    let (_, text) = run(["help", "functions", "hcl-functions"]);
    assert!(text.contains("\n### Numbers\n"));
    assert!(!text.contains("\n## "));
}

#[test]
fn the_command_of_each_search_result_shows_its_section() {
    let hits = json("help -json -search canary");
    assert!(hits.as_array().unwrap().len() > 3);
    for hit in hits.as_array().unwrap() {
        let (_, text) = run(hit["Command"].as_str().unwrap().split(' ').skip(1));
        assert_eq!(text.lines().next().unwrap().replace(['#', '`'], "").trim(), hit["Section"]);
    }
}

#[test]
fn every_form_has_json() {
    assert_eq!(json("help -json")[0]["Topic"], "getting-started");
    assert_eq!(json("help metrics -json")["Topic"], "metrics");
    assert_eq!(json("help -json job run")["Command"], "job run");
    assert_eq!(json("help -json -search zebra"), Value::Array(Vec::new()));
    assert!(json("help -json job.zebra").to_string().contains("not_found"));
}

#[test]
fn tab_completes_flags_commands_sections_and_paths() {
    for (line, word) in [
        ("hel", "help"),
        ("help -se", "-search"),
        ("help -json job sto", "stop"),
        ("help sign-on bi", "binding-rules"),
        ("help job.gro", "job.group"),
        ("help job.update.auto_r", "job.update.auto_revert"),
        ("help -search sto", ""),
    ] {
        let (_, reply) =
            run(["__complete", "bash", &format!("nomadctl {line}"), line.rsplit(' ').next().unwrap()]);
        assert_eq!(reply.strip_prefix("words").unwrap().trim(), word, "{line}");
    }
}
