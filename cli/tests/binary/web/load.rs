//! Sizes and costs: of the first page, of large clusters, and of many readers.

use std::io::Read as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant, SystemTime};

use serde_json::{Value, json};

use super::browser::Browser;
use super::site::{Site, client, register_mock, text};
use super::{figure, is_full};
use crate::cluster::SETTLE;
use crate::process::eventually;

/// Opens a page, and returns the milliseconds from the start of the navigation until it was painted.
fn paint_time(browser: &Browser, path: &str) -> f64 {
    // The first paint is that of the shell, so the frame that has the heading is looked for.
    let source = "new MutationObserver(() => document.querySelector('h1') && requestAnimationFrame(() => \
        setTimeout(() => (window.painted ??= performance.now())))).observe(document, { childList: true, subtree: true })";
    browser.devtools("Page.addScriptToEvaluateOnNewDocument", json!({ "source": source }));
    browser.open(path);
    browser.until("window.painted").as_f64().unwrap()
}

/// Prints the size of the script, without comments and blank lines, and of the style sheet.
fn code_size() {
    let files = |extension: &str| -> Vec<String> {
        let all = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../net/web/files")).unwrap();
        let paths =
            all.map(|file| file.unwrap().path()).filter(|path| path.extension().unwrap() == extension);
        paths.map(|path| std::fs::read_to_string(path).unwrap()).collect()
    };
    let scripts = files("js");
    let lines = scripts.iter().flat_map(|script| script.lines()).map(str::trim);
    figure(
        "JavaScript, lines",
        lines.filter(|line| !line.is_empty() && !line.starts_with("//")).count() as f64,
        900.0,
    );
    figure(
        "longest script, lines",
        scripts.iter().map(|script| script.lines().count()).max().unwrap() as f64,
        200.0,
    );
    figure("CSS, lines", files("css").concat().lines().count() as f64, 500.0);
}

pub(super) fn first_page() {
    let site = Site::small();
    site.register_many("job", 50, 0);
    site.await_scheduler();
    let browser = Browser::start(site.address());
    // The browser itself is warmed up, at an address that loads none of the files.
    browser.visit(&format!("{}/v1/regions", site.address()));
    let transfers = "performance.getEntries().filter((one) => one.transferSize && !/have=\\w/.test(one.name)).map((one) => one.transferSize)";
    for (visit, most_bytes, most_requests) in [("cold", 30_000, 8), ("warm", 5_000, 2)] {
        browser.visit("about:blank");
        let painted = paint_time(&browser, "jobs");
        let sizes: Vec<u64> = serde_json::from_value(browser.eval(transfers)).unwrap();
        let bytes: u64 = sizes.iter().sum();
        figure(&format!("{visit} page, bytes"), bytes as f64, most_bytes as f64);
        figure(&format!("{visit} page, requests"), sizes.len() as f64, most_requests as f64);
        assert!(bytes <= most_bytes && sizes.len() <= most_requests, "{sizes:?}");
        let first = browser.until("performance.getEntriesByType('paint')[0].startTime");
        figure(&format!("{visit} page, first paint, ms"), first.as_f64().unwrap(), 150.0);
        figure(&format!("{visit} page complete, ms"), painted, 250.0);
        // The browser loads the icon when it likes, and the next visit must find it in the cache.
        browser.eval("fetch($('[rel=icon]').href).then((icon) => icon.text())");
    }
    figure(
        "next page, ms",
        browser.stopwatch("$('td a').click()", "$('h1')?.textContent.startsWith('job-')"),
        50.0,
    );
    code_size();
    browser.assert_clean(&["/favicon.ico"]);
}

pub(super) fn many_jobs() {
    let (site, jobs) = (Site::dev("-servers 1 -clients 0"), if is_full() { 187_000 } else { 1_200 });
    site.register_many("job", jobs, 0);
    site.await_scheduler();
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

/// The groups of the map with their clients and the unavailable ones, counted in the cells and read from the table.
const MAP_AND_TABLE: &str = "(() => { \
    const clients = (cells) => cells.reduce((sum, cell) => sum + Number(/^(\\d+) clients:/.exec(cell.title)?.[1] ?? 1), 0); \
    const drawn = $$('.map').map((group) => [group.querySelector('h2, h3').textContent, clients([...group.querySelectorAll('a')]), \
        clients([...group.querySelectorAll('a')].filter((cell) => !cell.title.includes(': ready')))]); \
    return [drawn.join(), $$('tbody tr').map((row) => [...row.cells].slice(0, 3).map((cell) => cell.textContent)).join()]; })()";

pub(super) fn many_nodes() {
    let (nodes, jobs) = if is_full() { (10_000, 100) } else { (300, 1) };
    let site = Site::dev(&format!("-servers 1 -clients 0 -sim-nodes {nodes}"));
    // One after the other: the simulated nodes share the processors with the server.
    for job in 0..jobs {
        register_mock(site.address(), "", &format!("job-{job:06}"), 1_000);
        site.await_value(&format!("/v1/job/job-{job:06}/summary"), "/Summary/g/Running", 1_000);
    }
    let node = text(&site.get("/v1/nodes?per_page=1")[0]["ID"]);
    site.cli(&format!("node eligibility -disable {node}"));
    let browser = Browser::start(site.address());
    browser.open("servers");
    let drawn = browser.stopwatch("$('#sections a[href$=topology]').click()", "$('.map')");
    figure(&format!("map of {nodes} nodes drawn, ms"), drawn, 300.0);
    // From the moment at which the answer has arrived.
    let recolour = "const read = Response.prototype.json; \
        Response.prototype.json = function () { return read.call(this).finally(() => (start = performance.now())); }; \
        Object.assign($('[name=colour]'), { value: 'disk' }).dispatchEvent(new Event('input', { bubbles: true }))";
    figure("map redrawn, ms", browser.stopwatch(recolour, "$('[value=disk][selected]')"), 16.0);
    figure("map by its address, ms", paint_time(&browser, "topology"), 1_000.0);
    let page = "performance.getEntries().find((one) => one.name.includes('/v1/'))";
    for (what, size, goal) in
        [("bytes", "decodedBodySize", 60_000.0), ("compressed bytes", "transferSize", 44_000.0)]
    {
        figure(&format!("map, {what}"), browser.eval(&format!("{page}.{size}")).as_f64().unwrap(), goal);
    }
    let elements = browser.eval("$$('*').length").as_f64().unwrap();
    figure("map, elements", elements, 2_000.0);
    assert!(elements <= 2_000.0);
    assert_eq!(browser.eval("$('#page').innerHTML.includes('/allocations/')"), false);
    let both = browser.eval(MAP_AND_TABLE);
    assert_eq!(both[0], both[1]);
    for (column, total) in [(1, nodes), (2, 1), (3, jobs * 1_000)] {
        browser.until(&format!("$$('tbody tr').reduce((sum, row) => sum + Number(row.cells[{column}].textContent), 0) === {total}"));
    }
    browser.screenshots("many-nodes");
    browser.open("topology?job=job-000000&colour=reason");
    browser.see("not ready, or not in its pool and datacenters: 1");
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

/// Registers jobs at 1,000 a second.
fn register_steadily(address: &str, prefix: &str, jobs: u64) {
    let start = Instant::now();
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
}

/// Returns the seconds until jobs are registered and placed, and the resident KiB of the cluster afterwards.
fn place(site: &Site, jobs: u64) -> (f64, f64) {
    let start = Instant::now();
    register_steadily(site.address(), "job", jobs);
    site.await_value(&format!("/v1/job/job-{}/summary", jobs - 1), "/Summary/g/Running", 1);
    (start.elapsed().as_secs_f64(), usage(site).1)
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

/// The 95th percentile of [`delay`], over as many jobs as `goes_on` wants after the first.
fn usual_delay(site: &Site, browser: &Browser, prefix: &str, goes_on: impl Fn(usize) -> bool) -> f64 {
    let numbers = (0..).take_while(|at| *at == 0 || goes_on(*at));
    let mut delays: Vec<f64> = numbers.map(|at| delay(site, browser, &format!("{prefix}{at}"))).collect();
    delays.sort_by(f64::total_cmp);
    delays[(delays.len() * 95).div_ceil(100) - 1]
}

pub(super) fn followers() {
    let (count, jobs, nodes, probes) = if is_full() { (500, 5_000, 1_000, 20) } else { (25, 200, 50, 3) };
    let cluster = || Site::dev(&format!("-servers 1 -clients 0 -sim-nodes {nodes}"));
    let (alone, memory_alone) = place(&cluster(), jobs);
    let site = cluster();
    let (_first, browser) = (Followers::start(&site, count / 5), Browser::start(site.address()));
    browser.open("jobs");
    let calm = usual_delay(&site, &browser, "probe", |at| at < probes);
    figure(&format!("commit to visible with {} pages, 95th percentile, ms", count / 5), calm, 150.0);
    browser.visit("about:blank");

    let (quiet, before, added) = (idle_load(&site), usage(&site).1, count - count / 5);
    let more = Followers::start(&site, added);
    figure("1,000 idle pages, % of a core", (idle_load(&site) - quiet) * 1e3 / added as f64, 5.0);
    figure("memory for each idle page, KiB", (usage(&site).1 - before) / added as f64, 32.0);
    let (followed, memory) = place(&site, jobs);
    let pages = (more.pages.load(Relaxed) - added).max(1);
    more.await_pages(2 * added);
    println!("    {jobs} jobs placed in {alone:.2} s without readers, {followed:.2} s with {count}");
    figure("placement slowed by readers, %", (followed / alone - 1.0) * 100.0, 5.0);
    figure("memory for each page during placement, KiB", (memory - memory_alone) / count as f64, 32.0);
    figure(
        "between updates of the page that all follow, ms",
        followed * 1e3 * added as f64 / pages as f64,
        150.0,
    );

    // In a round of its own, since the browser takes processor time from the placement.
    browser.open("jobs?q=busy");
    let address = site.address();
    let busy = std::thread::scope(|scope| {
        let load = scope.spawn(|| register_steadily(address, "more", jobs));
        usual_delay(&site, &browser, "busy", |at| at < 40 && !load.is_finished())
    });
    figure("commit to visible during placement, 95th percentile, ms", busy, 150.0);
    browser.assert_clean(&[]);
}

/// Percent of a core that the cluster uses over a while.
fn idle_load(site: &Site) -> f64 {
    let (before, seconds) = (usage(site).0, if is_full() { 20.0 } else { 0.1 });
    std::thread::sleep(Duration::from_secs_f64(seconds));
    (usage(site).0 - before) * 100.0 / seconds
}
