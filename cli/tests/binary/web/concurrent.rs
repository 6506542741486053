//! Dialogs and forms whose subject is changed by somebody else while they are open.

use serde_json::json;

use super::browser::Browser;
use super::site::{Site, TICKING, job};

pub(super) fn purge_spares_a_job_that_runs_again() {
    let site = Site::small();
    let source = job("web", TICKING, "count = 0", "");
    site.run(&source);
    site.cli("job stop -detach web");

    let browser = Browser::start(site.address());
    browser.open("jobs/web@default");
    browser.click("Purge");
    site.run(&source);
    browser.click("Purge");
    browser.see("It has changed since this dialog opened.");
    assert_eq!(site.get("/v1/job/web")["Stop"], false);
    browser.assert_clean(&[]);
}

pub(super) fn scale_and_revert_spare_a_newer_version() {
    let site = Site::small();
    let deploy = |version: u64| site.run(&job("web", &format!("sleep {version}"), "count = 0", ""));
    deploy(0);
    deploy(1);

    let browser = Browser::start(site.address());
    for (version, view, button) in [(2, "/versions", "Go back to version 0"), (3, "", "Scale")] {
        browser.open(&format!("jobs/web@default{view}"));
        browser.click(button);
        deploy(version);
        browser.click(button);
        browser.until("$('dialog[open] form > .error').textContent !== ''");
        assert_eq!(site.get("/v1/job/web")["Version"], version);
    }
    browser.assert_clean(&["/revert", "/scale"]);
}

pub(super) fn policy_editor_asks_before_undoing_a_change() {
    let site = Site::with_acls();
    let (path, revoked) = ("/v1/acl/policy/readers", r#"node { policy = "deny" }"#);
    let typed = r#"node { policy = "read" }"#;
    let browser = Browser::start(site.address());
    browser.sign_in(&site.token);
    browser.open("administration/policies/readers");
    browser.fill("[name=Rules]", typed);
    site.post(path, json!({ "Name": "readers", "Rules": revoked }));
    browser.see("everything is denied");

    browser.eval("void (window.confirm = () => { window.wasAsked = true; return false; })");
    browser.click("Save");
    browser.until("window.wasAsked");
    assert_eq!(site.get(path)["Rules"], revoked);

    browser.eval("void (window.confirm = () => true)");
    browser.click("Save");
    browser.until("$('h1').textContent === 'Administration'");
    assert_eq!(site.get(path)["Rules"], typed);
    browser.assert_clean(&[]);
}
