//! Changes made in the browser, checked against the API and the command line.

use serde_json::{Value, json};

use super::browser::Browser;
use super::site::{CRASHING, Site, TICKING, TOO_LARGE, job, parameterized, text};
use super::timed;
use crate::cluster::SETTLE;
use crate::process::eventually;
use crate::shell_job::NO_RETRIES;

pub(super) fn suggestion() {
    let site = Site::dev("-servers 1 -clients 3");
    // The client with the most room is neither the first nor the last.
    let elsewhere = "count = 2\nconstraint {\n distinct_hosts = true\n}\n\
        constraint {\n attribute = \"${node.unique.name}\"\n operator = \"!=\"\n value = \"client-1\"\n}";
    site.deploy("filler", TICKING, elsewhere, "");
    site.run(&job("render", TICKING, "", TOO_LARGE));
    site.run(&job("picky", TICKING, "constraint {\n attribute = \"${meta.rack}\"\n value = \"r9\"\n}", ""));
    let browser = Browser::start(site.address());
    // No client is nearer than another to a rack that none is in.
    for (id, nearest) in [("render", "client-1"), ("picky", r"client-\d")] {
        browser.open(&format!("jobs/{id}@default/placement"));
        browser.until(&format!(r"/^{nearest}$/.test($('.reasons').innerText.match(/client-\d/g))"));
        browser.click("Try");
        browser.see("All allocations would be placed.");
        assert_eq!(site.get(&format!("/v1/job/{id}"))["Version"], 0);
    }
    browser.screenshots("plan");
    browser.click("Run");
    site.cluster.await_running("picky", 1);
    browser.assert_clean(&[]);
}

pub(super) fn drain() {
    let site = Site::dev("-servers 1 -clients 2");
    site.deploy(
        "web",
        TICKING,
        "count = 4\nspread {\n attribute = \"${node.unique.id}\"\n}\nmigrate {\n max_parallel = 4\n min_healthy_time = \"100ms\"\n}",
        "",
    );
    let before = site.cluster.running("web");
    let (node, name) = (text(&before[0]["NodeID"]), text(&before[0]["NodeName"]));
    let predicted = site.cli(&format!("whatif drain {node}"));
    let browser = Browser::start(site.address());
    browser.open("clients");
    browser.click(&format!("Select {name}"));
    browser.click("Drain");
    browser.see(&predicted.lines().next().unwrap().replace("node", "client"));
    let rows = browser
        .eval("$$('dialog[open] tbody tr').map((row) => [...row.cells].map((cell) => cell.textContent))");
    let printed = |name: &str, pattern: &str| -> Vec<String> {
        let line = predicted.lines().find(|line| line.starts_with(name)).unwrap();
        regex::Regex::new(pattern).unwrap().captures_iter(line).map(|found| found[1].to_owned()).collect()
    };
    let share = |name: &str| {
        let both = printed(name, r"(\d+)%");
        json!([name, format!("{} %", both[0]), format!("{} %", both[1])])
    };
    let ready = printed("Nodes in use", r"(\d+) ready");
    let ready = json!(["Ready clients", ready[0], ready[1]]);
    assert_eq!(rows, json!([share("CPU"), share("Memory"), share("Disk"), ready]), "{predicted}");
    browser.screenshots("drain");
    browser.submit();
    let after = eventually(SETTLE, || {
        Some(site.cluster.running("web"))
            .filter(|all| all.len() == 4 && all.iter().all(|one| one["NodeID"] != node))
    });
    let has_moved = |old: &Value| after.iter().all(|one| one["ID"] != old["ID"]);
    for old in &before {
        assert_eq!(has_moved(old), predicted.contains(&text(&old["ID"])[..8]), "{predicted}");
    }
    assert_eq!(before.iter().filter(|old| has_moved(old)).count(), 2);
    assert!(predicted.starts_with("2 allocations would move"), "{predicted}");
    browser.open(&format!("clients/{node}/details"));
    browser.click("Mark eligible");
    browser.see("Mark ineligible");
    browser.click("Set metadata");
    browser.fill("[name=Key]", "rack");
    browser.fill("[name=Value]", "r7");
    browser.submit();
    browser.open("whatif?ask=lose&lose=meta.rack%3Dr7");
    browser.see("No allocation would change");
    browser.assert_clean(&[]);
    all_selected_are_ineligible_before_the_first_drain(&browser);
}

/// Otherwise an allocation could move to a client that is drained next.
fn all_selected_are_ineligible_before_the_first_drain(browser: &Browser) {
    browser.open("clients");
    browser.click("Select client-0");
    browser.click("Select client-1");
    browser.confirm("Drain");
    let urls = browser.assert_clean(&[]);
    let calls = urls.iter().filter_map(|url| url.split_once("/v1/node/")?.1.split(['/', '?']).nth(1));
    assert_eq!(calls.collect::<Vec<_>>(), ["eligibility", "eligibility", "drain", "drain"]);
}

/// Waits for a version's deployment to have a status, and for the page to show the numbers of `deployment status`.
fn await_release(site: &Site, browser: &Browser, version: u64, status: &str) {
    site.await_value("/v1/job/web/deployment", "/JobVersion", version);
    let id = text(&site.await_value("/v1/job/web/deployment", "/Status", status)["ID"]);
    browser.until(&format!("/version {version}.*{status}/s.test($('#deployment .title').innerText)"));
    eventually(SETTLE, || {
        let printed: Value =
            serde_json::from_str(&site.cli(&format!("deployment status -json {id}"))).unwrap();
        let group = &printed["TaskGroups"]["app"];
        let [healthy, desired, placed, unhealthy, wanted] =
            ["HealthyAllocs", "DesiredTotal", "PlacedAllocs", "UnhealthyAllocs", "DesiredCanaries"]
                .map(|key| &group[key]);
        let started = group["PlacedCanaries"].as_array().map_or(0, Vec::len);
        let promoted = if group["Promoted"] == true { ", promoted" } else { "" };
        let canaries =
            if *wanted == 0 { String::new() } else { format!("canaries: {started} of {wanted}{promoted}") };
        let expected =
            format!("app: {healthy} of {desired} healthy{placed} placed, {unhealthy} unhealthy{canaries}");
        text(&browser.eval("$('.rollout .facts').textContent")).starts_with(&expected).then_some(())
    });
}

pub(super) fn release() {
    let site = Site::small();
    let group = |healthy: &str| {
        format!("count = 2\nupdate {{\n canary = 1\n min_healthy_time = {healthy:?}\n}}\n{NO_RETRIES}")
    };
    site.deploy("web", TICKING, &group("100ms"), "");
    let browser = Browser::start(site.address());
    browser.open("jobs/web@default/deployments");
    await_release(&site, &browser, 0, "successful");
    // The task waits for its next attempt, so the release goes on until somebody ends it.
    let retrying = group("1m").replace(NO_RETRIES, "restart {\n attempts = 2\n delay = \"5m\"\n}");
    site.run(&job("web", &format!("echo last words; {CRASHING}"), &retrying, ""));
    timed("failure shown", 2_000.0, || {
        browser.see("exited with code 3");
        browser.until("$('.tail').textContent.endsWith('address already in use')");
    });
    browser.see("── stdout\nlast words");
    await_release(&site, &browser, 1, "running");
    let failing = text(&site.get("/v1/job/web/deployment")["ID"]);
    browser.screenshots("release");
    assert_eq!(browser.eval("$$('button').some((button) => button.textContent === 'Promote')"), false);
    browser.click("Go back to version 0");
    browser.until("/MinHealthyTime: +\"1m0?s?\" => \"100ms\"/.test($('dialog[open] .diff').textContent)");
    browser.submit();
    await_release(&site, &browser, 2, "successful");
    site.await_value(&format!("/v1/deployment/{failing}"), "/Status", "cancelled");

    site.run(&job("web", "exec sleep 900", &group("100ms"), ""));
    await_release(&site, &browser, 3, "running");
    browser.see("1 of 2");
    browser.confirm("Promote");
    await_release(&site, &browser, 3, "successful");

    site.run(&job("web", "exec sleep 901", &group("100ms"), ""));
    browser.click("Pause");
    await_release(&site, &browser, 4, "paused");
    browser.click("Resume");
    await_release(&site, &browser, 4, "running");
    browser.confirm("Fail");
    await_release(&site, &browser, 4, "failed");
    browser.see("deployment failed");

    browser.click("Versions");
    browser.see(r#""exec sleep 900" => "exec sleep 901""#);
    browser.click("Tag");
    browser.fill("[name=Name]", "broken");
    browser.submit();
    site.await_value("/v1/job/web/versions", "/Versions/0/VersionTag/Name", "broken");
    browser.screenshots("versions");

    site.run(&job("web", CRASHING, &group("1m"), ""));
    browser.click("Deployments");
    await_release(&site, &browser, 5, "failed");
    browser.see("exited with code 3");
    browser.see("Go back to version 3");
    browser.assert_clean(&[]);
}

pub(super) fn jobs() {
    let site = Site::small();
    site.cli("namespace apply team");
    let browser = Browser::start(site.address());
    browser.open("jobs/run?namespace=team");
    browser.fill("#source", &job("web", TICKING, "cuont = 1", ""));
    browser.click("Plan");
    browser.until("/Line 6.*count/s.test($('#problems').innerText)");
    browser.screenshots("problems");
    browser.assert_clean(&["/v1/jobs/parse"]);
    let source = job("web", TICKING, "", "");
    browser.fill("#source", &source);
    browser.click("Save as template");
    browser.fill("[name=Name]", "ticker");
    browser.submit();
    browser.open("jobs/run?namespace=team&template=nomad/job-templates/ticker@team");
    browser.until("$('#source').value.includes('tick')");
    browser.click("Plan");
    browser.click("Run");
    site.await_value("/v1/job/web/deployment?namespace=team", "/Status", "successful");
    browser.confirm("Stop");
    site.await_value("/v1/job/web/allocations?namespace=team", "/0/ClientStatus", "complete");
    browser.click("Start");
    site.await_value("/v1/job/web/submission?namespace=team&version=2", "/Source", source);
    site.await_value("/v1/job/web/deployment?namespace=team", "/JobVersion", 2);
    site.await_value("/v1/job/web/deployment?namespace=team", "/Status", "successful");
    browser.click("Scale");
    browser.fill("[name=Count]", "2");
    browser.see("would start");
    browser.submit();
    site.await_value("/v1/job/web/deployment?namespace=team", "/TaskGroups/app/HealthyAllocs", 2);

    browser.click("Jobs");
    browser.click("Select web");
    browser.click("Restart");
    browser.see("nomadctl job restart -region global -rolling -namespace team web");
    browser.submit();
    site.await_value("/v1/jobs/restart?job=web&namespace=team", "/Status", "successful");
    let allocs = site.get("/v1/job/web/allocations?namespace=team");
    assert_eq!(
        allocs.as_array().unwrap().iter().filter(|one| one["TaskStates"]["server"]["Restarts"] == 1).count(),
        2
    );
    browser.see("1 running");
    browser.click("web");
    browser.confirm("Stop");
    browser.confirm("Purge");
    browser.see("There are no jobs yet.");

    site.run(&parameterized());
    browser.open("jobs/report@default/dispatch");
    browser.fill("[name='Meta.customer']", "Ada");
    browser.fill("[name=Payload]", "Grüße");
    browser.eval("$('#dispatch form').requestSubmit()");
    browser.until("$('#rows').innerText.includes('complete')");
    browser.click("Logs");
    browser.see("Grüße for Ada");

    let head = "type = \"batch\"\nperiodic {\n crons = [\"@yearly\"]";
    site.run(&job("nightly", CRASHING, NO_RETRIES, "").replace(super::site::UPDATE, head));
    browser.open("jobs/nightly");
    browser.click("Launch now");
    browser.click(&text(&browser.until("$('#rows td a').textContent")));
    browser.confirm("Retry failed");
    browser.until("$$('#rows tbody tr').length === 2");
    browser.assert_clean(&[]);
}

pub(super) fn variables() {
    let site = Site::small();
    let browser = Browser::start(site.address());
    browser.open("variables");
    browser.click("New variable");
    browser.fill("[name=Path]", "app/db");
    browser.fill(".item input", "password");
    browser.fill(".item textarea", "two\nlines");
    browser.click("Create");
    browser.until("$('h1').textContent === 'app/db' && $('.item textarea').value");
    assert_eq!(site.get("/v1/var/app/db")["Items"], json!({ "password": "two\nlines" }));
    site.cli("var put -force app/db password=theirs");
    browser.click("Save");
    browser.see("changed by someone else");
    browser.assert_clean(&["409"]);

    browser.open("variables/var/app/db@default/edit");
    browser.until("$('.item textarea').value === 'theirs'");
    browser.click("JSON");
    browser.fill("[name=Items]", r#"{"user": "me"}"#);
    browser.click("Save");
    site.await_value("/v1/var/app/db", "/Items", json!({ "user": "me" }));
    browser.click("db");
    browser.until("$('.item input').value === 'user'");
    browser.confirm("Delete");
    browser.see("There are no variables.");
    browser.assert_clean(&[]);
}
