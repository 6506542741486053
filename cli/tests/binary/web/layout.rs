//! Every page: its address, its structure for screen readers, its layout and its times.

use serde_json::json;

use super::browser::Browser;
use super::is_full;
use super::site::{ACTION, CRASHING, Site, TICKING, TOO_LARGE, UPDATE, job, parameterized, text};
use crate::shell_job::NO_RETRIES;

/// Paths with their headings, in an order in which each is linked from an earlier one.
const PAGES: &[(&str, &str)] = &[
    ("", "Overview"),
    ("jobs", "Jobs"),
    ("jobs/run", "Run a job"),
    ("jobs/billing@default", "billing"),
    ("jobs/agent@default", "agent"),
    ("jobs/nightly@default", "nightly"),
    ("jobs/render@default", "render"),
    ("jobs/render@default/placement", "render"),
    ("jobs/report@default", "report"),
    ("jobs/report@default/dispatch", "report"),
    ("jobs/web@default", "web"),
    ("jobs/web@default/app", "web"),
    ("jobs/web@default/deployments", "web"),
    ("jobs/web@default/versions", "web"),
    ("jobs/web@default/definition", "web"),
    ("jobs/web@default/evaluations", "web"),
    ("jobs/web@default/services", "web"),
    ("jobs/web@default/variables", "web"),
    ("jobs/web@default/actions", "web"),
    ("jobs/web@default/exec", "web"),
    ("jobs/web@default/task-logs", "web"),
    ("jobs/web@default/activity", "web"),
    ("jobs/web@default/allocations", "web"),
    ("allocations/ALLOC", "web.app[0]"),
    ("allocations/ALLOC/server", "web.app[0]"),
    ("allocations/ALLOC/server/logs", "web.app[0]"),
    ("allocations/ALLOC/server/exec", "web.app[0]"),
    ("allocations/ALLOC/fs", "web.app[0]"),
    ("allocations/ALLOC?history=true", "web.app[0]"),
    ("services", "Services"),
    ("services/shop@default", "shop"),
    ("variables", "Variables"),
    ("variables/path/app", "app/"),
    ("variables/var/app/db@default", "app/db"),
    ("storage", "Storage"),
    ("storage/volumes/dynamic/VOLUME@default", "data"),
    ("clients", "Clients"),
    ("clients/NODE", "one"),
    ("clients/NODE/details", "one"),
    ("clients/NODE/activity", "one"),
    ("clients/NODE/monitor", "one"),
    ("whatif?drain=NODE", "What if"),
    ("topology", "Map"),
    ("servers", "Servers"),
    ("servers/one", "one"),
    ("activity", "Activity"),
    ("queue", "Queue"),
    ("evaluations", "Evaluations"),
    ("quotas", "Quotas"),
    ("administration", "Administration"),
    ("administration/tokens", "Administration"),
    ("administration/roles", "Administration"),
    ("administration/policies", "Administration"),
    ("administration/policies/readers", "readers"),
    ("settings/tokens", "Your token"),
];

/// Paths of Nomad's interface that no page links to.
const OTHER_PAGES: [(&str, &str); 7] = [
    ("jobs/web/clients", "web"),
    ("exec/web/app/server", "web"),
    ("allocations/ALLOC/server/fs/local", "web.app[0]"),
    ("csi/plugins", "Storage"),
    ("servers/one.global/monitor", "one"),
    ("access-control/tokens", "Administration"),
    ("administration/namespaces", "Administration"),
];

const MISSING_PAGES: [(&str, &str); 3] = [
    ("jobs/nothing@default", "There is no such job"),
    ("allocations/nothing", "There is no such allocation"),
    ("nothing/at/all", "There is no such page"),
];

/// The address and the heading of the current page.
const PLACE: &str = "[location.pathname + location.search, $('h1').textContent]";
/// Roles that need a name.
const NAMED: [&str; 10] =
    ["button", "link", "textbox", "searchbox", "combobox", "checkbox", "radio", "spinbutton", "image", "log"];

/// A cluster with something on every page, and what fills in the ids of a path.
fn furnished() -> (Site, Browser, impl Fn(&str) -> String) {
    let site = Site::with_acls();
    let service = "network {\n port \"http\" {}\n}\nservice {\n name = \"shop\"\n port = \"http\"\n provider = \"nomad\"\n}";
    let alloc = site.deploy("web", TICKING, service, ACTION);
    site.run(&job("billing", CRASHING, NO_RETRIES, ""));
    site.run(&job("render", TICKING, "", TOO_LARGE));
    site.run(&parameterized());
    site.run(&job("agent", "exec sleep 900", "", "").replace(UPDATE, "type = \"system\"\nmeta {"));
    let periodic = "type = \"batch\"\nperiodic {\n crons = [\"@yearly\"]";
    site.run(&job("nightly", "true", "", "").replace(UPDATE, periodic));
    site.cli("var put app/db user=shop password=hunter2");
    site.post(
        "/v1/quota",
        json!({ "Name": "team", "Limits": [{ "Region": "global", "RegionLimit": { "CPU": 900 } }] }),
    );
    let volume =
        site.post("/v1/volume/host/create", json!({ "Volume": { "Name": "data", "PluginID": "mkdir" } }));
    let [volume, node] = ["ID", "NodeID"].map(|key| text(&volume["Volume"][key]));
    site.await_value("/v1/job/billing/allocations", "/0/ClientStatus", "failed");
    let browser = Browser::start(site.address());
    browser.sign_in(&site.token);
    (site, browser, move |path: &str| {
        path.replace("ALLOC", &alloc).replace("NODE", &node).replace("VOLUME", &volume)
    })
}

/// Gets to a page by a link, going up until there is one, and returns its heading.
fn follow_link(browser: &Browser, path: &str) -> String {
    let (wanted, link) = (format!("/ui/{path}"), format!("($(`a[href$='/ui/{path}']`) ?? $('.path a'))"));
    let mut place = browser.eval(PLACE);
    while place[0] != wanted {
        browser.eval(&format!("(window.left = $('main'), {link}.click())"));
        place = browser.until(&format!("$('main') !== left && {PLACE}"));
    }
    text(&place[1])
}

/// Calls a function of `audit.js` on the current page, and returns the problems that it finds.
fn audit(browser: &Browser, function: &str) -> Vec<String> {
    const SCRIPT: &str = include_str!("../../../../net/web/tests/browser/audit.js");
    serde_json::from_value(browser.eval(&format!("(() => {{ {SCRIPT} return {function}(); }})()"))).unwrap()
}

/// Lists the problems that a screen reader would have on the current page.
fn accessibility_problems(browser: &Browser) -> Vec<String> {
    let tree = browser.accessibility_tree();
    let is_unnamed = |[role, name]: &&[String; 2]| NAMED.contains(&role.as_str()) && name.trim().is_empty();
    let unnamed = tree.iter().filter(is_unnamed).map(|[role, _]| format!("a {role} has no name"));
    let landmarks = ["banner", "navigation", "main"].into_iter();
    let missing = landmarks.filter(|landmark| tree.iter().all(|[role, _]| role != landmark));
    let structure = audit(browser, "structureProblems");
    unnamed.chain(missing.map(|landmark| format!("no {landmark}"))).chain(structure).collect()
}

/// Lists the layout problems of the current page and its dialogs: on a phone, zoomed in, and on a laptop.
fn layout_problems(browser: &Browser, number: usize, schemes: &[&str]) -> Vec<String> {
    let mut problems = Vec::new();
    for scheme in schemes {
        browser.prefer(scheme);
        for (width, zoom) in [(320, 1), (1280, 2), (1280, 1)] {
            browser.resize(width, 800, zoom);
            let found = audit(browser, "layoutProblems").into_iter();
            problems.extend(found.map(|problem| format!("{scheme}, {width}/{zoom}: {problem}")));
            if Some(scheme) == schemes.last() {
                browser.screenshots(&format!("page-{number:02}-{width}-{zoom}00"));
            }
        }
    }
    problems
}

pub(super) fn every_page() {
    let (site, browser, with_ids) = furnished();
    if is_full() {
        site.register_many("worker", 1_200, 0);
    }
    let mut problems = Vec::new();
    for (number, (path, heading)) in PAGES.iter().enumerate() {
        assert_eq!(follow_link(&browser, &with_ids(path)), *heading, "{path}");
        // The quick mode takes turns, page by page.
        let turns = if is_full() { 0..=1 } else { number % 2..=number % 2 };
        let mut found = layout_problems(&browser, number, &["light", "dark"][turns.clone()]);
        found.extend(accessibility_problems(&browser));
        problems.extend(found.iter().map(|problem| format!("{path}: {problem}")));
        for turn in turns {
            let shown = if turn == 0 { browser.open(&with_ids(path)) } else { browser.reload() };
            assert_eq!(shown, *heading, "{path}");
        }
        browser.assert_clean(&[]);
    }
    for (path, heading) in OTHER_PAGES {
        assert_eq!(browser.open(&with_ids(path)), heading, "{path}");
    }
    for (path, heading) in MISSING_PAGES {
        assert_eq!(browser.open(path), heading);
        browser.until("$('main a[href$=\"/ui/search\"]')");
    }
    browser.click("Search");
    browser.fill("[name=q]", "blng");
    browser.see("billing");
    let eval = text(&site.get("/v1/job/web/evaluations")[0]["ID"]);
    for (command, heading) in
        [("job status -ui web", "web"), (&format!("ui -show-url {eval}"), "Evaluation ")]
    {
        assert!(
            browser.open(site.cli(command).rsplit_once("/ui/").unwrap().1.trim()).starts_with(heading),
            "{command}"
        );
    }
    browser.assert_clean(&[]);
    browser.click("Sign out");
    browser.until("$('#token')");
    let sign_in =
        [layout_problems(&browser, PAGES.len(), &["light", "dark"]), accessibility_problems(&browser)];
    problems.extend(sign_in.concat().iter().map(|problem| format!("sign-in: {problem}")));
    assert!(problems.is_empty(), "{problems:#?}");
    browser.assert_clean(&["403 (Forbidden)"]);
}

pub(super) fn times_are_local() {
    let site = Site::small();
    let alloc = site.deploy("web", TICKING, "", "");
    let browser = Browser::start(site.address());
    browser.devtools("Emulation.setTimezoneOverride", json!({ "timezoneId": "Asia/Kolkata" }));
    let ten_minutes_fast = "{ const now = Date.now; Date.now = () => now() + 600000; }";
    browser.devtools("Page.addScriptToEvaluateOnNewDocument", json!({ "source": ten_minutes_fast }));
    browser.open(&format!("allocations/{alloc}"));
    let shown = browser.eval("[$('.clock time').dateTime, $('.clock time').textContent]");
    let local = text(&shown[0]).parse::<jiff::Timestamp>().unwrap() + jiff::SignedDuration::from_mins(330);
    assert_eq!(shown[1], local.strftime("%F %T GMT+5:30").to_string());
    browser.until("$$('time').every((time) => time.title.includes('(Asia/') && /GMT|just now| s ago/.test(time.textContent))");
    browser.assert_clean(&[]);
}
