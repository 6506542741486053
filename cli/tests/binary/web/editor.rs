//! The job editor keeps what it was given and what was typed.

use serde_json::json;

use super::browser::{Browser, ESCAPE, TAB};
use super::site::{Site, TICKING, job};

pub(super) fn variables_survive() {
    let site = Site::small();
    let (image, config) = ("shop/web:1.2+b%41", r#"{"a":"${b}"}"#);
    let meta = "count = 0\nmeta {\n image = var.image\n config = var.config\n}";
    let variables = "variable \"image\" {}\nvariable \"config\" { type = string }\n";
    site.cluster.dir.write("job.hcl", &format!("{variables}{}", job("web", TICKING, meta, "")));
    site.cli(&format!("job run -detach -var image={image} -var config={config} job.hcl"));
    let expected = json!({ "image": image, "config": config });

    let browser = Browser::start(site.address());
    browser.open("jobs/web@default");
    browser.confirm("Stop");
    browser.click("Start");
    site.await_value("/v1/job/web/submission?version=2", "/VariableFlags", expected.clone());

    browser.open("jobs/run?from=web@default");
    browser.click("Plan");
    browser.click("Run");
    browser.until("$('h1').textContent === 'web'");
    assert_eq!(site.get("/v1/job/web")["TaskGroups"][0]["Meta"], expected);
    browser.assert_clean(&[]);
}

pub(super) fn keeps_unsaved_work() {
    let site = Site::small();
    let browser = Browser::start(site.address());
    let await_source = |text: &str| browser.until(&format!("$('#source').value === {}", json!(text)));
    browser.open("jobs/run");

    browser.fill("#source", "a\n");
    browser.keys(format!("{TAB}cpu"));
    await_source("a\n  cpu");
    browser.control('a');
    browser.keys(format!("{TAB}{ESCAPE}cpu"));
    let typed = "  a\n    cpu";
    await_source(typed);

    browser.eval("void (window.confirm = () => { window.wasAsked = true; return false; })");
    browser.click("Jobs");
    browser.until("window.wasAsked && location.pathname === '/ui/jobs/run'");
    assert_eq!(browser.eval("dispatchEvent(new Event('beforeunload', { cancelable: true }))"), false);

    browser.eval("void (window.confirm = () => true)");
    browser.click("Jobs");
    browser.until("$('h1').textContent === 'Jobs'");
    browser.command("back", json!({}));
    await_source(typed);
    browser.reload();
    await_source(typed);
    browser.screenshots("draft");

    browser.click("Discard changes");
    browser.reload();
    browser.until("$('#source').value.includes('nginx') && $('#draft').hidden");
    browser.assert_clean(&[]);
}
