//! Sizes and costs: of the first page, of large clusters, and of many readers.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::browser::Browser;
use super::crowd::{self, Followers, Sighting};
use super::site::{Site, register_mock, text};
use super::{figure, figure_at_least, is_full};

/// Opens a page, and returns the milliseconds from the start of the navigation until it was painted.
fn paint_time(browser: &Browser, path: &str) -> f64 {
    // The first paint is that of the shell, so the frame that has the heading is looked for.
    let source = "new MutationObserver(() => document.querySelector('h1') && requestAnimationFrame(() => \
        setTimeout(() => (window.painted ??= performance.now())))).observe(document, { childList: true, subtree: true })";
    let script = browser.devtools("Page.addScriptToEvaluateOnNewDocument", json!({ "source": source }));
    browser.open(path);
    browser.devtools("Page.removeScriptToEvaluateOnNewDocument", script);
    browser.until("window.painted").as_f64().unwrap()
}

/// One load of the list of jobs; times are milliseconds.
struct Visit {
    /// Bytes of each request.
    sizes: Vec<u64>,
    first_paint: f64,
    complete: f64,
}

fn visit_jobs(browser: &Browser, is_cold: bool) -> Visit {
    let transfers = "performance.getEntries().filter((one) => one.transferSize && !/have=\\w/.test(one.name)).map((one) => one.transferSize)";
    browser.visit("about:blank");
    if is_cold {
        browser.devtools("Network.clearBrowserCache", json!({}));
    }
    let complete = paint_time(browser, "jobs");
    let sizes = serde_json::from_value(browser.eval(transfers)).unwrap();
    let first_paint = browser.until("performance.getEntriesByType('paint')[0].startTime").as_f64().unwrap();
    // The browser loads the icon when it likes, and a warm visit must find it in the cache.
    browser.eval("fetch($('[rel=icon]').href).then((icon) => icon.text())");
    Visit { sizes, first_paint, complete }
}

pub(super) fn first_page() {
    let site = Site::small();
    site.register_many("job", 50, 0);
    site.await_scheduler();
    let browser = Browser::start(site.address());
    // The browser itself is warmed up, at an address that loads none of the files.
    browser.visit(&format!("{}/v1/regions", site.address()));
    // The limits only catch accidents. A warm visit requests the shell and the page; all else is cached.
    for (visit, most_bytes, most_requests) in [("cold", 500_000, 100), ("warm", 50_000, 2)] {
        let visits: Vec<Visit> =
            (0..if is_full() { 9 } else { 1 }).map(|_| visit_jobs(&browser, visit == "cold")).collect();
        let sizes =
            visits.iter().map(|one| &one.sizes).max_by_key(|sizes| sizes.iter().sum::<u64>()).unwrap();
        let bytes: u64 = sizes.iter().sum();
        figure(&format!("{visit} page, bytes"), bytes as f64, most_bytes as f64);
        figure(&format!("{visit} page, requests"), sizes.len() as f64, most_requests as f64);
        assert!(bytes <= most_bytes && sizes.len() <= most_requests, "{sizes:?}");
        let median = |of: fn(&Visit) -> f64| percentile(visits.iter().map(of).collect(), 50);
        figure(&format!("{visit} page, first paint, ms"), median(|one| one.first_paint), 150.0);
        figure(&format!("{visit} page complete, ms"), median(|one| one.complete), 250.0);
    }
    figure(
        "next page, ms",
        browser.stopwatch("$('td a').click()", "$('h1')?.textContent.startsWith('job-')"),
        50.0,
    );
    browser.assert_clean(&["/favicon.ico"]);
}

pub(super) fn many_jobs() {
    let (site, jobs) = (Site::dev("-servers 1 -clients 0"), if is_full() { 187_000 } else { 1_200 });
    let start = Instant::now();
    crowd::register(&site, jobs, 0, Duration::ZERO);
    // Counting evaluations takes long enough to hold up the scheduler, so the last one is waited for first.
    site.await_value(&format!("/v1/job/job-{:06}/evaluations", jobs - 1), "/0/Status", "complete");
    site.await_scheduler();
    println!("    {jobs} jobs registered and evaluated in {:.1?}", start.elapsed());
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

/// Processor seconds and resident KiB of the cluster, without the pages of the program, which come and go.
fn usage(site: &Site) -> (f64, f64) {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", site.cluster.process.pid())).unwrap();
    let field = |number: usize| {
        stat.rsplit_once(") ").unwrap().1.split(' ').nth(number - 3).unwrap().parse::<f64>().unwrap()
    };
    let status = std::fs::read_to_string(format!("/proc/{}/status", site.cluster.process.pid())).unwrap();
    let resident = status.split_once("RssAnon:").unwrap().1.split_whitespace().next().unwrap();
    ((field(14) + field(15)) / 100.0, resident.parse().unwrap())
}

/// Registers jobs of one allocation at 1,000 a second and waits until they run. Returns when they were confirmed.
fn place(site: &Site, jobs: usize) -> Vec<f64> {
    let confirmed = crowd::register(site, jobs, 1, Duration::from_millis(1));
    // Several schedulers work at once, so the last job need not be the last to run.
    for at in jobs - 32..jobs {
        site.await_value(&format!("/v1/job/job-{at:06}/summary"), "/Summary/g/Running", 1);
    }
    confirmed
}

fn percentile(mut values: Vec<f64>, percent: usize) -> f64 {
    values.sort_by(f64::total_cmp);
    values[(values.len() * percent).div_ceil(100) - 1]
}

/// The 95th percentile of the milliseconds from the confirmation of a job until a reader's list counts it, over all readers
/// and every tenth job. `earlier` jobs were there before.
fn usual_delay(confirmed: &[f64], earlier: usize, readers: &[Vec<Sighting>]) -> f64 {
    let mut delays = Vec::new();
    for seen in readers {
        for (at, time) in confirmed.iter().enumerate().step_by(10) {
            delays.push(seen[seen.partition_point(|(_, jobs)| *jobs <= earlier + at)].0 - time);
        }
    }
    percentile(delays, 95)
}

/// The cost of placing jobs on a new cluster.
struct Round {
    seconds: f64,
    processor: f64,
    /// Resident KiB at the end.
    memory: f64,
    /// See [`usual_delay`]; 0 without readers.
    delay: f64,
}

fn round(site: &Site, jobs: usize, readers: usize) -> Round {
    let followers = (readers > 0).then(|| Followers::start(site, readers));
    let (start, before) = (Instant::now(), usage(site).0);
    let confirmed = place(site, jobs);
    let (seconds, (after, memory)) = (start.elapsed().as_secs_f64(), usage(site));
    let delay = followers.map_or(0.0, |followers| usual_delay(&confirmed, 0, &followers.await_jobs(jobs)));
    let (rate, processor) = (jobs as f64 / seconds, after - before);
    println!(
        "    {readers} readers: {jobs} jobs placed at {rate:.0} a second, in {processor:.2} s of processor"
    );
    Round { seconds, processor, memory, delay }
}

/// Milliseconds from the answer to a registration until its row is in the page.
fn delay(site: &Site, browser: &Browser, id: &str) -> f64 {
    let watch = format!("document.getElementById('row-{id}@default') && (window['{id}'] ??= Date.now())");
    browser.eval(&format!(
        "new MutationObserver(() => {watch}).observe($('main'), {{ childList: true, subtree: true }})"
    ));
    register_mock(site.address(), "", id, 0);
    let committed = crowd::clock();
    Value::as_f64(&browser.until(&format!("window['{id}']"))).unwrap() - committed
}

/// Notes when the list of jobs changes, with the number of jobs in it.
const NOTE_SIGHTINGS: &str = "(window.seen = [], new MutationObserver(() => \
    seen.push([Date.now(), Number($('#statuses a').textContent.slice(4))])) \
    .observe($('main'), { childList: true, characterData: true, subtree: true }))";

pub(super) fn followers() {
    let (count, jobs, nodes, rounds) = if is_full() { (500, 5_000, 1_000, 3) } else { (25, 200, 50, 1) };
    let cluster = || Site::dev(&format!("-servers 1 -clients 0 -sim-nodes {nodes}"));
    let (mut alone, mut followed) = (Vec::new(), Vec::new());
    for _ in 0..rounds {
        alone.push(round(&cluster(), jobs, 0));
        followed.push(round(&cluster(), jobs, count));
    }
    // Goals are checked when a cluster is dropped, so this one is there before the first figure.
    let site = cluster();
    let medians =
        |of: fn(&Round) -> f64| [&alone, &followed].map(|all| percentile(all.iter().map(of).collect(), 50));
    let [without, with] = medians(|round| round.processor);
    println!("    readers add {:.1} % to the processor time of the cluster", (with / without - 1.0) * 100.0);
    let [without, with] = medians(|round| round.seconds);
    figure_at_least("placed of 1,000 jobs a second, without readers", jobs as f64 / without, 950.0);
    figure_at_least("placed of 1,000 jobs a second, with readers", jobs as f64 / with, 950.0);
    figure("placement slowed by readers, %", (with / without - 1.0) * 100.0, 5.0);
    let [without, with] = medians(|round| round.memory);
    figure("memory for each page during placement, KiB", (with - without) / count as f64, 64.0);
    figure("commit to readers during placement, 95th percentile, ms", medians(|round| round.delay)[1], 150.0);
    with_a_browser(&site, count, jobs);
    idle_pages(count);
}

/// Pages on a cluster without nodes, whose memory and load would vary by more than the pages cost.
fn idle_pages(count: usize) {
    let site = Site::dev("-servers 1 -clients 0");
    site.register_many("job", 50, 0);
    site.await_scheduler();
    let (quiet, before) = (idle_load(&site), usage(&site).1);
    let _followers = Followers::start(&site, count);
    figure("1,000 idle pages, % of a core", (idle_load(&site) - quiet) * 1e3 / count as f64, 5.0);
    figure("memory for each idle page, KiB", (usage(&site).1 - before) / count as f64, 64.0);
}

/// A calm cluster, and then a round of its own, since the browser takes processor time from the placement.
fn with_a_browser(site: &Site, count: usize, jobs: usize) {
    let probes = if is_full() { 20 } else { 3 };
    let (_first, browser) = (Followers::start(site, count / 5), Browser::start(site.address()));
    browser.open("jobs?sort=-submitted");
    let calm = (0..probes).map(|at| delay(site, &browser, &format!("probe{at}"))).collect();
    figure(
        &format!("commit to visible with {} pages, 95th percentile, ms", count / 5),
        percentile(calm, 95),
        150.0,
    );

    let _more = Followers::start(site, count - count / 5);
    browser.eval(NOTE_SIGHTINGS);
    let confirmed = place(site, jobs);
    browser.see(&format!("All {}", probes + jobs));
    let seen: Vec<Sighting> = serde_json::from_value(browser.eval("seen")).unwrap();
    let busy = usual_delay(&confirmed, probes, &[seen]);
    figure("commit to visible during placement, 95th percentile, ms", busy, 150.0);
    browser.assert_clean(&[]);
}

/// Percent of a core that the cluster uses over a while.
fn idle_load(site: &Site) -> f64 {
    let (before, seconds) = (usage(site).0, if is_full() { 20.0 } else { 0.1 });
    std::thread::sleep(Duration::from_secs_f64(seconds));
    (usage(site).0 - before) * 100.0 / seconds
}
