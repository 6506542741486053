//! The interface without a mouse.

use serde_json::json;

use super::browser::{Browser, ENTER, ESCAPE, TAB};
use super::site::{Site, TICKING, UPDATE, job, text};

/// The focus is framed and on the screen. A new page starts with it on its content as a whole, which needs no frame.
const FOCUS_IS_VISIBLE: &str = "[$(':focus')].some((one) => one.id === 'main' || (getComputedStyle(one).outlineStyle !== 'none' \
    && one.offsetWidth > 1 && one.getBoundingClientRect().bottom > 0 && one.getBoundingClientRect().top < innerHeight))";

/// Presses keys, and waits until a condition holds and the focus can be seen.
#[track_caller]
fn press(browser: &Browser, keys: impl ToString, condition: &str) {
    browser.keys(keys);
    browser.until(&format!("({condition}) && {FOCUS_IS_VISIBLE}"));
}

fn heading(text: &str) -> String {
    format!("$('h1').textContent === '{text}'")
}

/// Presses Tab until an element has the focus.
fn tab_to(browser: &Browser, selector: &str) {
    for _ in 0..40 {
        press(browser, TAB, "true");
        if browser.eval(&format!("document.activeElement.matches('{selector}')")) == true {
            return;
        }
    }
    panic!("Tab does not lead to {selector}");
}

pub(super) fn is_enough() {
    let site = Site::with_acls();
    let alloc = site.deploy("jugs", TICKING, "", "");
    site.run(&super::site::parameterized());
    let browser = Browser::start(site.address());
    browser.open("settings/tokens");
    tab_to(&browser, "#token");
    browser.insert(&site.token);
    press(&browser, ENTER, &heading("Overview"));

    press(&browser, "?", "$('#settings').open");
    browser.screenshots("settings");
    let listed = browser.eval("$$('#settings input').map((field) => field.value)");
    let listed: Vec<String> = listed.as_array().unwrap().iter().map(text).collect();
    let sections = [
        ("c", "Clients"),
        ("t", "Map"),
        ("s", "Servers"),
        ("v", "Variables"),
        ("e", "Evaluations"),
        ("o", "Overview"),
        ("j", "Jobs"),
    ];
    let used = "/jkxlpu?".chars().map(String::from).chain(sections.map(|(key, _)| format!("g {key}")));
    assert_eq!(used.filter(|keys| !listed.contains(keys)).collect::<Vec<_>>(), [""; 0]);
    browser.see("Ctrl K");
    browser.keys(ESCAPE);
    for (key, name) in sections {
        press(&browser, format!("g{key}"), &heading(name));
    }
    press(&browser, "jjkx", "$('tr:focus-within') === $('tbody tr') && $('tbody .pick').checked");

    let all = listed.concat().replace(' ', "");
    let is_filtered = |by: &str| {
        format!(
            "location.pathname === '/ui/jobs' && new URL(location).searchParams.get('q') === {}",
            json!(by)
        )
    };
    press(&browser, format!("/{all}"), &format!("{} && !$('dialog[open]')", is_filtered(&all)));
    browser.control('a');
    press(
        &browser,
        "jugs",
        &format!("{} && $$('tbody tr').length === 1 && $('tbody a')", is_filtered("jugs")),
    );
    press(&browser, format!("{ESCAPE}j\n"), &heading("jugs"));
    press(&browser, "l", "$('.log').textContent.includes('tick 1')");
    press(&browser, "p", "$('#pause').checked");
    browser.control('k');
    browser.screenshots("palette");
    press(&browser, "restart\n", "$('dialog[open]').innerText.includes('Restart the running tasks')");
    tab_to(&browser, "[type=submit]");
    press(&browser, ENTER, "!$('dialog[open]')");
    site.await_value(&format!("/v1/allocation/{alloc}"), "/TaskStates/server/Restarts", 1);
    press(&browser, "u", &heading("jugs"));

    // Keys can be changed, and turned off.
    browser.keys("?");
    browser.eval("$('[name=clients]').select()");
    press(&browser, format!("n{ESCAPE}n"), &heading("Clients"));
    browser.keys("?");
    tab_to(&browser, "[name=keys]");
    browser.keys(format!("of{ESCAPE}{all}"));
    assert_eq!(browser.eval("!$('dialog[open]') && $(':focus').id + location.pathname"), "main/ui/clients");
    browser.assert_clean(&[]);
}

pub(super) fn palette_changes_nothing_unasked() {
    let site = Site::small();
    site.run(
        &job("billing", "true", "", "")
            .replace(UPDATE, "type = \"batch\"\nperiodic {\n crons = [\"0 0 29 2 *\"]"),
    );
    let browser = Browser::start(site.address());
    let jump = |text: &str, outcome: &str| {
        browser.open("jobs/billing@default");
        browser.control('k');
        press(&browser, format!("{text}\n"), outcome);
    };

    for (text, place) in [("ch", "checkout"), ("now", "nowcast")] {
        site.run(&job(place, TICKING, "count = 0", ""));
        jump(text, &heading(place));
    }

    jump("launch now", "$('dialog[open] [type=submit]').textContent === 'Launch now'");
    browser.screenshots("palette-confirmation");
    assert_eq!(site.get("/v1/jobs?prefix=billing/"), json!([]));
    browser.submit();
    site.await_value("/v1/jobs?prefix=billing/", "/0/ParentID", "billing");
    browser.assert_clean(&[]);
}
