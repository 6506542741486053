//! The morning after: failures stay in sight, and the history says who did what to those who may know.

use serde_json::json;

use super::browser::Browser;
use super::site::{CRASHING, Site, TICKING, UPDATE, job, text};
use crate::cluster::SETTLE;
use crate::process::eventually;
use crate::shell_job::NO_RETRIES;

fn token(site: &Site, name: &str, rules: &str) -> String {
    site.post(&format!("/v1/acl/policy/{name}"), json!({ "Name": name, "Rules": rules }));
    text(
        &site.post("/v1/acl/token", json!({ "Name": name, "Type": "client", "Policies": [name] }))["SecretID"],
    )
}

fn team(namespace: &str) -> String {
    let variables = r#"variables { path "*" { capabilities = ["write", "read", "list"] } }"#;
    format!("namespace {namespace:?} {{\n policy = \"write\"\n {variables}\n}}")
}

fn await_row(browser: &Browser, pattern: &str) {
    browser.until(&format!("$$('.history tr').some((row) => /{pattern}/s.test(row.innerText))"));
}

pub(super) fn history_answers() {
    let mut site = Site::with_acls();
    site.cli("namespace apply shop");
    let outsider = token(&site, "shop-team", &team("shop"));
    let deployer = token(&site, "deployer", &team("default"));
    let manager = std::mem::replace(&mut site.token, deployer);
    site.run(
        &job("backup", CRASHING, NO_RETRIES, "")
            .replace(UPDATE, "type = \"batch\"\nperiodic {\n crons = [\"@yearly\"]"),
    );
    site.cli("job periodic force -detach backup");
    let alloc = site.deploy("old", TICKING, "", "");
    site.cli("job scale -detach old 2");
    site.cli("job stop -purge -detach old");
    site.cli("var put app/db password=hunter2");
    site.token = manager;
    eventually(SETTLE, || {
        site.cli("system gc");
        (site.get("/v1/allocations") == json!([]) && site.get("/v1/jobs").as_array()?.len() == 1)
            .then_some(())
    });

    let browser = Browser::start(site.address());
    browser.sign_in(&site.token);
    browser.open("");
    browser.see("last launch failed");
    browser.see("exited with code 3");
    browser.screenshots("morning-overview");
    browser.click("backup");
    browser.see("Recent outcomes");
    browser.see("next launch");
    browser.screenshots("morning-periodic");

    browser.open("activity?since=12h");
    await_row(&browser, "variable app.db.*deployer");
    await_row(&browser, "job old.*deployer.*count 1 → 2");
    await_row(&browser, "job old.*deployer.*purged");
    assert_eq!(browser.eval("document.body.innerHTML.includes('hunter2')"), false);
    browser.screenshots("morning-activity");
    browser.click("Why?");
    await_row(&browser, "job backup.*exited with code 3");
    browser.see("Its history remains.");
    await_row(&browser, "deployer.*launched");
    browser.screenshots("morning-chain");
    browser.open("jobs/old@default");
    await_row(&browser, "purged");
    browser.open("activity?until=1h");
    browser.see("Nothing matches.");

    browser.click("Sign out");
    browser.until("$('#token')");
    browser.assert_clean(&["403 (Forbidden)"]);
    browser.sign_in(&outsider);
    browser.open("activity");
    await_row(&browser, "namespace shop");
    assert_eq!(browser.eval("/backup|app.db|deployer/.test($('main').innerText)"), false);
    assert_eq!(browser.open(&format!("allocations/{alloc}")), "There is no such allocation");
    one_namespace_is_enough(&site, &browser);
}

fn one_namespace_is_enough(site: &Site, browser: &Browser) {
    browser.open("variables");
    browser.click("New variable");
    browser.until("$('[name=Namespace]').value === 'shop'");
    browser.open("jobs");
    browser.click("Run a job");
    browser.fill("#source", &job("cart", TICKING, "count = 0", ""));
    browser.click("Plan");
    browser.click("Run");
    site.await_value("/v1/job/cart?namespace=shop", "/ID", "cart");
    browser.assert_clean(&["403 (Forbidden)"]);
}

pub(super) fn restart_goes_on_without_the_page() {
    let site = Site::small();
    let group = "count = 3\nupdate {\n max_parallel = 3\n min_healthy_time = \"2s\"\n}";
    let alloc = site.deploy("web", "printf '\\033[32mready\\033[0m\\n'; exec sleep 900", group, "");
    let browser = Browser::start(site.address());
    browser.open("jobs/web@default");
    browser.confirm("Restart");
    browser.see("Rolling restart");
    browser.screenshots("restart");
    browser.assert_clean(&[]);
    browser.visit("about:blank");
    assert_eq!(site.await_value("/v1/jobs/restart?job=web", "/Status", "successful")["Restarted"], 3);

    eventually(SETTLE, || {
        browser.open(&format!("allocations/{alloc}"));
        browser.until("$('.chart polyline')");
        (browser.eval("$$('.chart line.event').length") == 2).then_some(())
    });
    browser.until("$$('.chart .value').length === 6");
    let hover = "{ clientX: $('.chart').getBoundingClientRect().left }";
    browser.eval(&format!("$('.chart').dispatchEvent(new PointerEvent('pointermove', {hover}))"));
    browser.until(r"/MHz at \d\d:\d\d/.test($('#usage b').textContent)");
    browser.screenshots("usage");
    browser.open("jobs/web@default");
    browser.until("$$('.usage-bars meter').some((bar) => bar.value > 0)");
    browser.open("jobs/web@default/task-logs");
    browser.until("$('.log .ansi-green').textContent === 'ready'");
    browser.assert_clean(&[]);
}
