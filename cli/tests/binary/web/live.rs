//! Pages that follow the cluster: new rows, many tabs, and the loss of servers.

use serde_json::json;

use super::browser::Browser;
use super::site::{Site, TICKING, job, register_mock, text};
use super::timed;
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
    site.cli("job stop -purge -detach job-000029");
    browser.until("!document.body.innerText.includes('job-000029')");
    assert_eq!(browser.eval(position).as_array().unwrap()[..3], before.as_array().unwrap()[..3]);
    browser.assert_clean(&[]);
}

/// Established connections on the server's side of an address.
fn connections(address: &str) -> usize {
    let port = format!(":{:04X}", address.rsplit_once(':').unwrap().1.parse::<u16>().unwrap());
    let table = std::fs::read_to_string("/proc/net/tcp").unwrap();
    let rows = table.lines().map(|row| row.split_whitespace().collect::<Vec<_>>());
    rows.filter(|row| row[1].ends_with(&port) && row[3] == "01").count()
}

pub(super) fn many_tabs() {
    let site = Site::small();
    let browser = Browser::start(site.address());
    for _ in 0..7 {
        browser.open("jobs");
        browser.another("tab");
    }
    timed("eighth tab", 1_000.0, || assert_eq!(browser.open("clients"), "Clients"));
    // That of the visible page, and idle ones that the browser keeps.
    eventually(SETTLE, || (connections(site.address()) <= 3).then_some(()));
    for _ in 0..6 {
        browser.another("window");
        browser.open("jobs");
    }
    browser.see("every 5 s");
    register_mock(site.address(), "", "newcomer", 0);
    browser.see("newcomer");
    browser.assert_clean(&[]);
}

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
    order("kill server-1");
    timed("live again", 3_000.0, || {
        eventually(SETTLE, || site.api("POST", "/v1/var/afterwards", &json!({ "Items": { "a": "b" } })).ok());
        browser.see("afterwards");
        browser.until("$('#live').textContent === 'live'");
    });
    order("kill server-2");
    browser.see("no leader, as of");
    browser.until("$('#announcement').textContent === 'no leader'");
    assert_eq!(browser.open("jobs"), "Jobs");
    browser.assert_clean(&[]);
}
