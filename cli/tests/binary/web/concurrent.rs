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
