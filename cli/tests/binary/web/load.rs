//! Sizes and costs: of the first page, of large clusters, and of many readers.

use std::io::Read as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant, SystemTime};

use serde_json::Value;

use super::browser::Browser;
use super::site::{Site, client, register_mock};
use super::{figure, is_full};
use crate::cluster::SETTLE;
use crate::process::eventually;

/// Opens a page, and returns the milliseconds from the start of the navigation until it was painted.
fn paint_time(browser: &Browser, path: &str) -> f64 {
    browser.open(path);
    browser.until("performance.getEntriesByName('first-contentful-paint')[0].startTime").as_f64().unwrap()
}

pub(super) fn first_page() {
    let site = Site::small();
    site.register_many("job", 50, 0);
    site.await_value("/v1/evaluations/count?filter=Status%3D%3Dpending", "/Count", 0);
    let browser = Browser::start(site.address());
    // The browser itself is warmed up, at an address that loads none of the files.
    browser.visit(&format!("{}/v1/regions", site.address()));
    let transfers = "performance.getEntries().filter((one) => one.transferSize && !/have=\\w/.test(one.name)).map((one) => one.transferSize)";
    for (visit, most_bytes, most_requests) in [("cold", 30_000, 8), ("warm", 5_000, 2)] {
        browser.visit("about:blank");
        let painted = paint_time(&browser, "jobs");
        let sizes: Vec<u64> = serde_json::from_value(browser.eval(transfers)).unwrap();
        println!("    {visit}: {sizes:?} bytes");
        assert!(sizes.iter().sum::<u64>() <= most_bytes && sizes.len() <= most_requests);
        figure(&format!("{visit} page complete, ms"), painted, 250.0);
    }
    let click = "new Promise((done) => { const start = performance.now(); \
        new MutationObserver(() => done(performance.now() - start)).observe($('#page'), { childList: true }); $('td a').click(); })";
    figure("next page, ms", browser.eval(click).as_f64().unwrap(), 50.0);
    browser.assert_clean(&["/favicon.ico"]);
}

pub(super) fn many_jobs() {
    let (site, jobs) = (Site::dev("-servers 1 -clients 0"), if is_full() { 187_000 } else { 1_200 });
    site.register_many("job", jobs, 0);
    let browser = Browser::start(site.address());
    browser.open("servers");
    figure(&format!("list of {jobs} jobs, ms"), paint_time(&browser, "jobs"), 500.0);
    browser.see(&format!("1–50 of {jobs}"));
    browser.screenshots("many-jobs");
    browser.open("jobs?rows=100000&sort=-job");
    browser.see(&format!("job-{:06}", jobs - 1));
    assert_eq!(browser.eval("$$('tbody tr').length"), 200);
    browser.assert_clean(&[]);
}

pub(super) fn many_nodes() {
    let (nodes, jobs) = if is_full() { (10_000, 100) } else { (300, 1) };
    let site = Site::dev(&format!("-servers 1 -clients 0 -sim-nodes {nodes}"));
    site.register_many("job", jobs, 1_000);
    for job in 0..jobs {
        site.await_value(&format!("/v1/job/job-{job:06}/summary"), "/Summary/g/Running", 1_000);
    }
    let browser = Browser::start(site.address());
    browser.open("servers");
    figure(&format!("map of {nodes} nodes, ms"), paint_time(&browser, "topology"), 1_000.0);
    let bytes =
        browser.eval("performance.getEntries().find((one) => one.name.includes('/v1/')).transferSize");
    figure("map, bytes", bytes.as_f64().unwrap(), 44_000.0);
    assert!(browser.eval("$$('*').length").as_u64().unwrap() <= 2_000);
    for (column, total) in [(1, nodes), (3, jobs * 1_000)] {
        browser.until(&format!("$$('tbody tr').reduce((sum, row) => sum + Number(row.cells[{column}].textContent), 0) === {total}"));
    }
    browser.screenshots("many-nodes");
    browser.assert_clean(&[]);
}

/// Readers that follow the list of jobs as the script does, until this is dropped.
struct Followers {
    stop: Arc<AtomicBool>,
    pages: Arc<AtomicUsize>,
}

impl Followers {
    fn start(site: &Site, count: usize) -> Self {
        let followers = Self { stop: Arc::default(), pages: Arc::default() };
        for _ in 0..count {
            let url = format!(
                "{}/v1/ui/jobs?namespace=*&sort=-submitted&stale&index=1&wait=50s&have=",
                site.address()
            );
            let (stop, pages) = (Arc::clone(&followers.stop), Arc::clone(&followers.pages));
            std::thread::spawn(move || {
                let (client, mut have) = (client(), String::new());
                while let Some(hash) =
                    next_hash(&client, &format!("{url}{have}")).filter(|_| !stop.load(Relaxed))
                {
                    have = hash;
                    pages.fetch_add(1, Relaxed);
                }
            });
        }
        followers.await_pages(count);
        followers
    }

    fn await_pages(&self, count: usize) {
        eventually(SETTLE, || (self.pages.load(Relaxed) >= count).then_some(()));
    }
}

impl Drop for Followers {
    fn drop(&mut self) {
        self.stop.store(true, Relaxed);
    }
}

/// Unpacks only the start of a page: the readers share the machine with the server that is measured.
fn next_hash(client: &ureq::Agent, url: &str) -> Option<String> {
    let body =
        client.get(url).header("Accept-Encoding", "gzip").call().ok()?.body_mut().read_to_vec().ok()?;
    let mut start = String::new();
    if flate2::read::GzDecoder::new(&*body).take(60).read_to_string(&mut start).is_err() {
        start = String::from_utf8(body).ok()?;
    }
    Some(start.split_once("\"hash\":\"")?.1[..16].to_owned())
}

/// Processor seconds and resident KiB of the cluster.
fn usage(site: &Site) -> (f64, f64) {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", site.cluster.process.pid())).unwrap();
    let field = |number: usize| {
        stat.rsplit_once(") ").unwrap().1.split(' ').nth(number - 3).unwrap().parse::<f64>().unwrap()
    };
    ((field(14) + field(15)) / 100.0, field(24) * 4.0)
}

/// Registers jobs at 1,000 a second, and returns the seconds until all are placed.
fn placement_time(site: &Site, prefix: &str, jobs: u64) -> f64 {
    let (start, address) = (Instant::now(), site.address());
    std::thread::scope(|scope| {
        for first in 0..16 {
            scope.spawn(move || {
                for at in (first..jobs).step_by(16) {
                    std::thread::sleep(Duration::from_millis(at).saturating_sub(start.elapsed()));
                    register_mock(address, "", &format!("{prefix}-{at}"), 1);
                }
            });
        }
    });
    site.await_value(&format!("/v1/job/{prefix}-{}/summary", jobs - 1), "/Summary/g/Running", 1);
    start.elapsed().as_secs_f64()
}

/// Milliseconds from the answer to a registration until its row is in the page.
fn delay(site: &Site, browser: &Browser, id: &str) -> f64 {
    let watch = format!("document.getElementById('row-{id}@default') && (window['{id}'] ??= Date.now())");
    browser.eval(&format!(
        "new MutationObserver(() => {watch}).observe($('main'), {{ childList: true, subtree: true }})"
    ));
    register_mock(site.address(), "", id, 0);
    let committed = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs_f64() * 1e3;
    Value::as_f64(&browser.until(&format!("window['{id}']"))).unwrap() - committed
}

pub(super) fn followers() {
    let (count, jobs, nodes) = if is_full() { (400, 5_000, 1_000) } else { (20, 200, 50) };
    let cluster = || Site::dev(&format!("-servers 1 -clients 0 -sim-nodes {nodes}"));
    let alone = placement_time(&cluster(), "job", jobs);
    let site = cluster();
    let (_first, browser) = (Followers::start(&site, count / 4), Browser::start(site.address()));
    browser.open("jobs");
    let mut delays: Vec<f64> = (0..20).map(|at| delay(&site, &browser, &format!("probe{at}"))).collect();
    delays.sort_by(f64::total_cmp);
    browser.assert_clean(&[]);
    drop(browser);
    let (quiet, before) = (idle_load(&site), usage(&site).1);
    let more = Followers::start(&site, count);
    let (idle, after) = (idle_load(&site), usage(&site).1);
    let followed = placement_time(&site, "job", jobs);
    more.await_pages(2 * count);
    println!("    {jobs} jobs placed in {alone:.2} s without readers, {followed:.2} s with them");
    figure("commit to visible, 95th percentile, ms", delays[18], 150.0);
    figure("1,000 idle pages, % of a core", (idle - quiet) * 1e3 / count as f64, 5.0);
    figure("placement slowed by readers, %", (followed / alone - 1.0) * 100.0, 5.0);
    figure("memory for each open page, KiB", (after - before) / count as f64, 32.0);
}

/// Percent of a core that the cluster uses over a while.
fn idle_load(site: &Site) -> f64 {
    let (before, seconds) = (usage(site).0, if is_full() { 20.0 } else { 0.5 });
    std::thread::sleep(Duration::from_secs_f64(seconds));
    (usage(site).0 - before) * 100.0 / seconds
}
