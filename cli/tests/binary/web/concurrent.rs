//! Dialogs and forms whose subject is changed by somebody else while they are open.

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
