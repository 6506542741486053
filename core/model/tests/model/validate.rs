//! Jobs against recorded verdicts: refused or not, with which words, with which warnings.

use std::collections::BTreeSet;
use std::fs;

use model::{Job, JobDraft};
use serde_json::Value;

use crate::{read, testdata};

/// Cases whose errors are worded differently here. May only shrink.
const OTHER_WORDS: [&str; 1] = ["inv-constraint-regexp"];

/// Nomad's message for a feature that it refuses without a licence. There is one edition here.
const UNLICENSED: &str = "numa scheduling requires Nomad Enterprise";

/// Cases whose warnings are worded differently here. May only shrink.
const OTHER_WARNINGS: [&str; 0] = [];

/// The directories of all recorded jobs.
fn cases() -> Vec<(String, std::path::PathBuf)> {
    let dirs = fs::read_dir(testdata().join("jobspecs/golden")).unwrap().map(|case| case.unwrap().path());
    dirs.map(|path| (path.file_name().unwrap().to_string_lossy().into_owned(), path)).collect()
}

fn admitted(path: &std::path::Path) -> Option<Job> {
    let parsed = path.join("parsed.json");
    parsed.exists().then(|| {
        let mut draft = JobDraft::from_json(&read(parsed)).unwrap();
        draft.namespace.get_or_insert_with(|| "default".to_owned());
        draft.into_job("global")
    })
}

#[test]
fn jobs_are_refused_exactly_where_they_were() {
    let (mut seen, mut failures) = (0, Vec::new());
    for (name, path) in cases() {
        let Some(job) = admitted(&path) else { continue };
        let error = path.join("error.json");
        let refused = error.exists() && {
            let error = read(error);
            let unlicensed = error["body"].as_str().is_some_and(|body| body.contains(UNLICENSED));
            ["validate", "register"].contains(&error["stage"].as_str().unwrap()) && !unlicensed
        };
        let report = job.validate();
        if report.is_valid() == refused {
            failures.push(format!("{name}: refused {refused}, here {:?}", report.error_text()));
        }
        seen += 1;
    }
    assert!(seen > 80, "{seen} cases");
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn what_a_server_shows_of_a_job_can_be_registered_again() {
    let shown = fs::read_dir(testdata().join("api")).unwrap().filter_map(|file| {
        let path = file.unwrap().path();
        let mut recording = path.is_file().then(|| read(path))?;
        let body = recording["response"]["body"].take();
        body["TaskGroups"].is_array().then(|| JobDraft::from_json(&body).unwrap().into_job("global"))
    });
    let written =
        cases().into_iter().filter_map(|(_, path)| admitted(&path)).filter(|job| job.validate().is_valid());
    let (mut seen, mut failures) = (0, Vec::new());
    for job in shown.chain(written) {
        let again = JobDraft::from_json(&job.to_json()).unwrap().into_job("global");
        if let Some(text) = again.validate().error_text() {
            failures.push(format!("{}: {text}", job.id));
        } else if again.to_json() != job.to_json() {
            failures.push(format!("{}: another job", job.id));
        }
        seen += 1;
    }
    assert!(seen > 60, "{seen} jobs");
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Compares a text of every case with a recorded one; `known` may differ, and only they.
fn check_texts(known: &[&str], of: impl Fn(&Job, &Value) -> (String, String)) {
    let (mut seen, mut failures) = (0, Vec::new());
    let mut known: BTreeSet<&str> = known.iter().copied().collect();
    for (name, path) in cases() {
        let recorded = path.join("validate.json");
        let Some(job) = admitted(&path).filter(|_| recorded.exists()) else { continue };
        let recorded = read(recorded);
        let unlicensed = recorded["body"]["Error"].as_str().is_some_and(|error| error.contains(UNLICENSED));
        if recorded["status"] != 200 || unlicensed {
            continue;
        }
        let (want, got) = of(&job, &recorded["body"]);
        match (want == got, known.remove(name.as_str())) {
            (true, true) => failures.push(format!("{name} is right now: take it off the list")),
            (false, false) => failures.push(format!("{name}:\n want {want:?}\n got  {got:?}")),
            (true, false) | (false, true) => {}
        }
        seen += 1;
    }
    assert!(seen > 80, "{seen} cases");
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(known.is_empty(), "no such cases: {known:?}");
}

/// Errors of the whole job, as recorded, without the tasks that are named here.
fn without_places(text: &str) -> String {
    let cut = |line: &str| line.split_once(" (group \"").map_or(line, |(text, _)| text).to_owned();
    text.split('\n').map(cut).collect::<Vec<_>>().join("\n")
}

#[test]
fn errors_are_worded_as_recorded() {
    check_texts(&OTHER_WORDS, |job, recorded| {
        let got = without_places(&job.validate().error_text().unwrap_or_default());
        (recorded["Error"].as_str().unwrap().to_owned(), got)
    });
}

#[test]
fn warnings_are_worded_as_recorded() {
    check_texts(&OTHER_WARNINGS, |job, recorded| {
        // Consul does not exist here and some features neither, which is said; the recordings come from where they do.
        let ours = |warning: &String| {
            !warning.contains("asks for Consul") && !warning.ends_with("not supported yet")
        };
        let warnings: Vec<String> = job.validate().warnings.into_iter().filter(ours).collect();
        let got = match warnings.len() {
            0 => String::new(),
            1 => format!("1 warning:\n\n* {}", warnings[0]),
            many => format!("{many} warnings:\n\n* {}", warnings.join("\n* ")),
        };
        (recorded["Warnings"].as_str().unwrap_or("").to_owned(), got)
    });
}

#[test]
fn a_task_is_not_named_like_a_directory_of_its_allocation() {
    let mut jobs = cases().into_iter().filter_map(|(_, path)| admitted(&path));
    let mut job = jobs.find(|job| job.validate().is_valid()).unwrap();
    for name in ["alloc", ".", ".."] {
        name.clone_into(&mut job.task_groups[0].tasks[0].name);
        assert!(job.validate().error_text().unwrap().contains("is reserved"), "{name}");
    }
}
