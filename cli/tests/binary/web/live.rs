//! Pages that follow the cluster: new rows, many tabs, and the loss of servers.

use serde_json::json;

use super::browser::Browser;
use super::site::{Site, TICKING, job, register_mock, text};
use super::{is_full, timed};
use crate::cluster::SETTLE;
use crate::process::eventually;

pub(super) fn rows_appear() {
    let site = Site::small();
    site.register_many("job", 45, 0);
    let browser = Browser::start(site.address());
    browser.open("jobs?sort=job");
    browser.click("Select job-000030");
    browser.eval("getSelection().selectAllChildren($('tr:focus-within a'))");
    let position =
        "[document.activeElement.ariaLabel, $$('.pick:checked').length, String(getSelection()), scrollY]";
    let before = browser.eval(position);
    assert!(before[2] == "job-000030" && before[3] != 0, "{before}");
    site.run(&job("newcomer", TICKING, "", ""));
    timed("new row", 1_000.0, || browser.see("newcomer"));
    assert_eq!(browser.eval(position), before);
    // With a row above the window, what is read stays in its place on the screen.
    let top = "document.activeElement.getBoundingClientRect().top";
    let place = browser.eval(top);
    register_mock(site.address(), "", "above", 0);
    browser.until("document.getElementById('row-above@default').getBoundingClientRect().bottom < 0");
    browser.until(&format!("Math.abs({top} - {place}) < 1"));
    site.cli("job stop -purge -detach job-000029");
    browser.until("!document.body.innerText.includes('job-000029')");
    assert_eq!(browser.eval(position).as_array().unwrap()[..3], before.as_array().unwrap()[..3]);
    a_selected_row_that_leaves_is_reported(&site, &browser);
    a_row_that_its_dialog_changes_is_not_reported(&site, &browser);
    only_unused_rows_are_rewritten(&browser);
    the_selection_does_not_cover_the_next_link(&browser);
    browser.assert_clean(&[]);
}

/// Begins with `job-000030` as the only selected row.
fn a_selected_row_that_leaves_is_reported(site: &Site, browser: &Browser) {
    assert_eq!(browser.eval("$('#lost-ticks').checkVisibility()"), false);
    site.cli("job stop -purge -detach job-000030");
    browser.see("left this page and are not included: 1");
    assert_eq!(browser.eval("$$('#selection > button').some((one) => one.checkVisibility())"), false);
    browser.click("Dismiss");
    browser.until("!$('#selection').checkVisibility()");
}

fn a_row_that_its_dialog_changes_is_not_reported(site: &Site, browser: &Browser) {
    browser.click("Select job-000031");
    browser.click("Stop");
    browser.until("!!$('dialog[open]')");
    site.cli("job stop -purge -detach job-000031");
    // The dialog could still be cancelled.
    browser.until("$('#lost-ticks').value === '1'");
    browser.submit();
    browser.until("!$('#selection').checkVisibility()");
}

/// A selection must not pass to the job that takes the place of its row.
fn only_unused_rows_are_rewritten(browser: &Browser) {
    browser.open("jobs?sort=job&rows=10");
    browser.eval("(window.earlier = $$('tbody tr'), earlier[3].querySelector('.pick').checked = true)");
    browser.eval(
        "(history.pushState(null, '', location.search + '&page=2'), dispatchEvent(new Event('popstate')))",
    );
    browser.see("job-000015");
    assert_eq!(browser.eval("[$$('.pick:checked').length, earlier[3].isConnected]"), json!([0, false]));
    assert_eq!(browser.eval("earlier.some((row) => row.isConnected)"), true);
    let whole = "(row) => row.id === `row-${row.querySelector('.pick').dataset.id}@default` && row.id.includes(row.cells[2].textContent)";
    assert_eq!(browser.eval(&format!("$$('tbody tr').filter({whole}).length")), 10);
}

fn the_selection_does_not_cover_the_next_link(browser: &Browser) {
    browser.open("jobs?sort=job&rows=40");
    browser.click("Select job-000000");
    let next = "$('[rel=next]').getBoundingClientRect()";
    // The link is brought to where the bar sticks.
    browser.eval(&format!("scrollBy(0, {next}.bottom - innerHeight + 24)"));
    assert_eq!(browser.eval(&format!("document.elementFromPoint({next}.x + 5, {next}.y + 5).rel")), "next");
}

/// Established connections on the server's side of an address.
fn connections(address: &str) -> usize {
    let port = format!(":{:04X}", address.rsplit_once(':').unwrap().1.parse::<u16>().unwrap());
    let table = std::fs::read_to_string("/proc/net/tcp").unwrap();
    let rows = table.lines().map(|row| row.split_whitespace().collect::<Vec<_>>());
    rows.filter(|row| row[1].ends_with(&port) && row[3] == "01").count()
}

/// Of a browser's six connections to a host, takes the five that the visible page leaves, and closes them. This ends the idle
/// ones, which the server cannot tell from those in use, and never finishes while a hidden tab holds one.
fn close_spare_connections(browser: &Browser) {
    browser.eval(
        "void (async () => { \
            const streams = new AbortController(), options = { signal: streams.signal, cache: 'no-store' }; \
            await Promise.all([1, 2, 3, 4, 5].map(() => fetch('/v1/event/stream', options))); \
            streams.abort(); \
            window.hadFiveConnections = true; })()",
    );
    browser.until("window.hadFiveConnections");
}

pub(super) fn many_tabs() {
    let site = Site::small();
    let alloc = site.deploy("web", TICKING, "", "");
    let without_browser = connections(site.address());
    let browser = Browser::start(site.address());
    browser.open("jobs");
    browser.eval(
        "addEventListener('visibilitychange', () => (window.textWhenShown = $('main').textContent), true)",
    );
    let first = browser.another("tab");
    // A log has streams of its own.
    browser.open(&format!("allocations/{alloc}/server/logs"));
    browser.see("tick");
    for _ in 0..5 {
        browser.another("tab");
        browser.open("servers");
    }
    browser.another("tab");
    timed("eighth tab", 1_000.0, || {
        browser.open("jobs");
        browser.until("$('#rows td a').textContent === 'web' && $('#live').textContent === 'live'");
    });
    close_spare_connections(&browser);
    // Only that of the visible page is left.
    eventually(SETTLE, || (connections(site.address()) <= without_browser + 1).then_some(()));
    register_mock(site.address(), "", "unseen", 0);
    browser.see("unseen");
    // The hidden tab has not heard of it, and catches up.
    browser.command("window", first);
    browser.see("unseen");
    assert_eq!(
        browser.eval("['web', 'unseen'].map((id) => textWhenShown.includes(id))"),
        json!([true, false])
    );

    // From the fifth visible page on they poll; from the seventh on they would otherwise hang.
    let windows = if is_full() { 6 } else { 4 };
    for _ in 0..windows {
        browser.another("window");
        browser.open("jobs");
    }
    register_mock(site.address(), "", "newcomer", 0);
    browser.see("every 5 s");
    browser.see("newcomer");
    browser.assert_clean(&[]);
}

/// Notes the time and text of every change to what a screen reader is told.
const LISTEN: &str = "(window.told = [], new MutationObserver(() => told.push([Date.now(), $('[role=status]').textContent])) \
    .observe($('[role=status]'), { childList: true, characterData: true, subtree: true }))";

pub(super) fn leader_is_killed() {
    let site = Site::dev("-servers 3 -clients 0");
    let order = |order: &str| {
        site.cli(&format!("dev -http-port {} {order}", site.address().rsplit_once(':').unwrap().1))
    };
    // The browser talks to the first server, so the second is to lead.
    eventually(SETTLE, || {
        let raft = site.get("/v1/operator/raft/configuration");
        let voters: Vec<_> =
            raft["Servers"].as_array()?.iter().filter(|server| server["Voter"] == true).collect();
        let second = voters
            .iter()
            .find(|server| voters.len() == 3 && text(&server["Node"]).starts_with("server-1"))?;
        if second["Leader"] == false {
            site.api(
                "POST",
                &format!("/v1/operator/raft/transfer-leadership?id={}", text(&second["ID"])),
                &json!({}),
            )
            .ok()?;
        }
        (second["Leader"] == true).then_some(())
    });
    let browser = Browser::start(site.address());
    browser.open("variables");
    browser.eval(LISTEN);
    order("kill server-1");
    timed("live again", 3_000.0, || {
        eventually(SETTLE, || site.api("POST", "/v1/var/afterwards", &json!({ "Items": { "a": "b" } })).ok());
        browser.see("afterwards");
        browser.until("$('#live').textContent === 'live'");
    });
    order("kill server-2");
    browser.until("/^no leader, as of \\d+ s ago$/.test($('#live').textContent)");
    browser.click("Jobs");
    browser.see("There are no jobs yet.");
    browser.assert_clean(&[]);

    // Now the browser's own server, too.
    order("kill server-0");
    browser.see("no connection, as of");
    browser.see("There are no jobs yet.");
    order("heal");
    register_mock(site.address(), "", "survivor", 0);
    timed("live again after all servers were away", 3_000.0, || {
        browser.see("survivor");
        browser.until("$('#live').textContent === 'live'");
    });
    // The state has changed at least three times, within a few seconds.
    let told: Vec<(u64, String)> = serde_json::from_value(browser.eval("told")).unwrap();
    assert_eq!(told[0].1, "no leader");
    assert!(told.windows(2).all(|pair| pair[1].0 - pair[0].0 >= 9_900), "{told:?}");
    browser.assert_clean(&["net::ERR_", "status of 50"]);

    // A page that is out of date gives no all-clear.
    browser.click("Overview");
    browser.see("Nothing needs attention.");
    order("kill server-1");
    order("kill server-2");
    browser.see("The cluster has no leader");
    browser.until("!$('main').innerText.includes('Nothing needs attention')");
}
