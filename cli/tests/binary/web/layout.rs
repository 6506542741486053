//! Every page: its address, its structure for screen readers, its layout and its times.

use serde_json::json;

use super::browser::Browser;
use super::site::{ACTION, CRASHING, NO_RETRIES, Site, TICKING, TOO_LARGE, job, parameterized, text};

/// Paths with their headings, in an order in which each is linked from an earlier one.
const PAGES: [(&str, &str); 45] = [
    ("", "Overview"),
    ("jobs", "Jobs"),
    ("jobs/run", "Run a job"),
    ("jobs/billing@default", "billing"),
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
    ("jobs/web@default/allocations", "web"),
    ("allocations/ALLOC", "web.app[0]"),
    ("allocations/ALLOC/server", "web.app[0]"),
    ("allocations/ALLOC/server/logs", "web.app[0]"),
    ("allocations/ALLOC/server/exec", "web.app[0]"),
    ("allocations/ALLOC/fs", "web.app[0]"),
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
    ("clients/NODE/monitor", "one"),
    ("whatif?drain=NODE", "What if"),
    ("topology", "Map"),
    ("servers", "Servers"),
    ("servers/one", "one"),
    ("activity", "Activity"),
    ("evaluations", "Evaluations"),
    ("quotas", "Quotas"),
    ("administration", "Administration"),
    ("administration/policies", "Administration"),
    ("administration/policies/readers", "readers"),
];

/// Paths of Nomad's interface that no page links to, and paths that lead nowhere.
const OTHER_PAGES: [(&str, &str); 10] = [
    ("jobs/web/clients", "web"),
    ("exec/web/app/server", "web"),
    ("allocations/ALLOC/server/fs/local", "web.app[0]"),
    ("csi/plugins", "Storage"),
    ("servers/one.global/monitor", "one"),
    ("access-control/tokens", "Administration"),
    ("settings/tokens", "Your token"),
    ("jobs/nothing@default", "There is no such job"),
    ("allocations/nothing", "There is no such allocation"),
    ("nothing/at/all", "There is no such page"),
];

/// A cluster with something on every page, and what fills in the ids of a path.
fn furnished() -> (Site, Browser, impl Fn(&str) -> String) {
    let site = Site::with_acls();
    let service = "network {\n port \"http\" {}\n}\nservice {\n name = \"shop\"\n port = \"http\"\n provider = \"nomad\"\n}";
    let alloc = site.deploy("web", TICKING, service, ACTION);
    site.run(&job("billing", CRASHING, NO_RETRIES, ""));
    site.run(&job("render", TICKING, "", TOO_LARGE));
    site.run(&parameterized());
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
    let click = |link: &str| {
        browser.eval(&format!("(window.left = $('main'), {link}.click())"));
        text(&browser.until("$('main') !== left && $('h1').textContent"))
    };
    while browser.eval("location.pathname + location.search") != format!("/ui/{path}") {
        click(&format!("($(`a[href$='/ui/{path}']`) ?? $('.path a'))"));
    }
    text(&browser.eval("$('h1').textContent"))
}

pub(super) fn pages_open() {
    let (site, browser, with_ids) = furnished();
    for (path, heading) in PAGES {
        assert_eq!(follow_link(&browser, &with_ids(path)), heading, "{path}");
        // Opening the current address reloads it.
        assert_eq!(browser.open(&with_ids(path)), heading, "{path}");
    }
    for (path, heading) in OTHER_PAGES {
        assert_eq!(browser.open(&with_ids(path)), heading, "{path}");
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
}

pub(super) fn pages_fit() {
    let (site, browser, with_ids) = furnished();
    if super::is_full() {
        site.register_many("worker", 1_200, 0);
    }
    let mut problems = Vec::new();
    for (number, (path, _)) in PAGES.into_iter().enumerate() {
        follow_link(&browser, &with_ids(path));
        for (width, zoom) in [(320, 1), (1280, 2), (1280, 1)] {
            browser.resize(width, 800, zoom);
            let found = browser.eval(include_str!("layout.js"));
            problems.extend(
                found
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|problem| format!("{path} at {width}/{zoom}: {problem}")),
            );
            if zoom == 1 {
                browser.screenshots(&format!("page-{number:02}-{width}"));
            }
        }
        let tree = browser.accessibility_tree();
        let controls = ["button", "link", "textbox", "searchbox", "combobox", "checkbox", "spinbutton"];
        let unnamed =
            tree.iter().filter(|[role, name]| controls.contains(&role.as_str()) && name.trim().is_empty());
        problems.extend(unnamed.map(|[role, _]| format!("{path}: a {role} has no name")));
        for landmark in ["banner", "navigation", "main"] {
            assert!(tree.iter().any(|[role, _]| role == landmark), "{path}: {landmark}");
        }
        let counts = browser.eval("['h1', 'table:not(:has(th))', '[role=status]', '[role=log]:not([aria-live=off])'].map((s) => $$(s).length)");
        assert_eq!(counts, json!([1, 0, 1, 0]), "{path}");
    }
    assert!(problems.is_empty(), "{problems:#?}");
    browser.assert_clean(&[]);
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
