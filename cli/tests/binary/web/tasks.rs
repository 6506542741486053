//! Logs, files and terminals of tasks.

use serde_json::json;

use super::browser::{Browser, ENTER, ESCAPE};
use super::site::{ACTION, Site, TICKING, job, text};
use super::{figure, is_full, timed};

pub(super) fn large_log() {
    // Lines of 100 bytes; the log is rotated at 10 MiB.
    let (site, lines) = (Site::small(), if is_full() { 1_000_000 } else { 120_000 });
    let line = |number: usize| format!("{number:099}");
    let more = "until [ -e local/more ]; do sleep 0.1; done; seq 20000; exec sleep 900";
    let alloc = site.deploy("web", &format!("seq -f %099.0f {lines}; {more}"), "", "");
    let browser = Browser::start(site.address());
    browser.open(&format!("allocations/{alloc}/server/logs"));
    browser.see(&line(lines));
    let shows = |what: &str, button: &str, number: usize| {
        timed(what, 1_000.0, || {
            browser.click(button);
            browser.see(&line(number));
        });
    };
    shows("beginning of the log", "Beginning", 1);
    let follow = "$$('a').find((link) => link.textContent === 'Follow').click()";
    let at_end = format!("$('.log')?.textContent.includes('{}')", line(lines));
    figure("last lines of the log, ms", browser.stopwatch(follow, &at_end), 100.0);
    timed("find in the log", 1_000.0, || {
        browser.fill("[name=find]", &format!("00{}", lines / 2 + 1));
        browser.see("1 found");
    });
    shows("place of a match", &line(lines / 2 + 1), lines / 2 + 2);
    browser.click("Save stdout");
    let whole: String = (1..=lines).map(|number| line(number) + "\n").collect();
    assert!(browser.downloaded("server.stdout.log") == whole.as_bytes());
    shows("end of the log", "Follow", lines);
    site.cli(&format!("alloc exec {alloc} touch local/more"));
    browser.see("\n20000\n");
    let kept = browser.eval("$('.log').textContent.trim().split('\\n').length").as_f64().unwrap();
    figure("lines in the page", kept, 5_000.0);
    assert!(kept <= 5_000.0);
    browser.assert_clean(&[]);
}

pub(super) fn client_data() {
    const PIXEL: &str = "R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7";
    const CHECKED: &str = r#"count = 2
        update { health_check = "task_states" }
        network {
          port "http" {}
        }
        service {
          provider = "nomad"
          port     = "http"
          check {
            type     = "tcp"
            interval = "1s"
            timeout  = "1s"
          }
        }"#;
    let site = Site::small();
    let script = format!(
        "seq 100; echo {PIXEL} | base64 -d > local/pixel; trap 'echo hung up >&2' HUP; while :; do {TICKING}; done"
    );
    let alloc = site.deploy("web", &script, CHECKED, "");
    let browser = Browser::start(site.address());
    browser.open(&format!("allocations/{alloc}"));
    browser.until("$('#checks').innerText.includes('failure') && $('polyline').points.length && /MHz/.test($('#usage b').innerText)");
    browser.screenshots("checks");
    browser.open("");
    browser.see("fails in 2 of 2 instances");
    browser.see("health check of");
    browser.open("jobs/web@default/task-logs");
    browser.until("$('.log').textContent && $('.log').getBoundingClientRect().bottom <= innerHeight");
    let is_at_end = "$('.log').scrollHeight - $('.log').scrollTop - $('.log').clientHeight < 2";
    browser.until(&format!("$('.log').scrollTop > 0 && {is_at_end}"));
    browser.eval("void ($('header').style.height = '12rem')");
    browser.until(is_at_end);
    browser.open(&format!("allocations/{alloc}"));
    browser.confirm("Signal");
    browser.click("Logs");
    browser.see("hung up");
    // After a pause the log goes on without repeating itself.
    browser.click("Pause");
    browser.until(
        "performance.getEntries().filter((one) => /fs.logs.*follow=true/.test(one.name)).length === 2",
    );
    let length = browser.eval("$('.log').textContent.length");
    browser.click("Pause");
    browser.until(&format!("$('.log').textContent.length > {length} + 20"));
    assert_eq!(browser.eval("$('.log').textContent.match(/hung up/g).length"), 1);
    browser.click("Times");
    browser.until(r"/^\d\d:\d\d:\d\d tick/m.test($('.log').textContent)");
    browser.open(&format!("allocations/{alloc}/server/logs?of=all"));
    browser.until("new Set($('.log').textContent.match(/^\\w{8} tick/gm)).size === 2");
    browser.screenshots("instances");
    browser.open(&format!("allocations/{alloc}/server/fs/local/pixel"));
    browser.until("$('img').naturalWidth === 1");
    browser.open("servers/server-0/monitor");
    browser.see("raft_vsn");
    browser.see("Following");
    site.run(&job("render", TICKING, "", super::site::TOO_LARGE));
    browser.see("job render");
    // A release that waits for a check names it.
    site.run(&job("stuck", TICKING, &CHECKED.replace("task_states", "checks"), ""));
    browser.open("jobs/stuck");
    browser.until("$('#deployment #checks').innerText.includes('failure')");
    browser.assert_clean(&[]);
}

pub(super) fn foreign_text() {
    const MARKUP: &str = "<script>alert(1)</script><img>";
    let site = Site::small();
    let script =
        format!("printf '{MARKUP}\\033[31m red\\033]0;x\\n' | tee 'local/<img>.html'; exec sleep 900");
    let alloc = site.deploy(MARKUP, &script, "", "");
    let (node, escaped) = (text(&site.get("/v1/nodes")[0]["ID"]), format!("{MARKUP}\x1b[31m red"));
    site.post(&format!("/v1/client/metadata?node_id={node}"), json!({ "Meta": { "note": escaped } }));
    site.run(&job("described", TICKING, "", "").replacen(
        "update",
        &format!("name = \"\\u001b[31m red\"\nui {{\n description = \"**{MARKUP}**\"\n}}\nupdate"),
        1,
    ));
    let browser = Browser::start(site.address());
    let output = format!("{MARKUP} red␛]0;x");
    for (path, shown) in [
        ("jobs".to_owned(), MARKUP),
        ("jobs?q=red".to_owned(), "[31m red"),
        ("jobs/described".to_owned(), MARKUP),
        (format!("clients/{node}/details"), &escaped),
        (format!("allocations/{alloc}/server/logs"), &output),
        (format!("allocations/{alloc}/server/logs?find=RED"), &output),
        (format!("allocations/{alloc}/server/fs/local"), "<img>.html"),
        (format!("allocations/{alloc}/server/fs/local/%3Cimg%3E.html"), &output),
    ] {
        browser.open(&path);
        browser.see(shown);
        assert_eq!(browser.eval("$$('body :is(script, img)').length"), 0, "{path}");
    }
    assert_eq!(
        browser.eval(
            "(() => { try { document.body.innerHTML = 'x'; } catch (error) { return error.name; } })()"
        ),
        "TypeError"
    );
    browser.assert_clean(&["TrustedHTML"]);

    // A link must not get a task's file shown as a page.
    browser.open(&format!("jobs/..%2F..%2Fclient%2Ffs%2Fcat%2F{alloc}?path=server/local/%3Cimg%3E.html"));
    browser.until("/Failed to fetch|no such job/.test($('main').innerText)");
    browser.assert_clean(&["/v1/ui/job/..", "/v1/client/fs/cat/"]);
}

/// Starts a shell on the page of a terminal.
pub(super) fn connect(browser: &Browser) {
    browser.click("Connect");
    browser.see("Connected.");
    browser.insert("echo sum $((1+2))");
    browser.keys(ENTER);
    browser.see("sum 3");
}

fn await_prompt(browser: &Browser) {
    browser.until("/[#$]$/.test($('.screen').innerText.trim())");
}

/// Uses the terminal of the current page as people do, until its shell ends.
fn use_terminal(browser: &Browser) {
    // Text for the clipboard.
    browser.until("$('#terminal') && Object.assign(document.body.appendChild(document.createElement('textarea')), { id: 'clip' })");
    browser.fill("#clip", "echo ä$((1+1))\necho ö$((2+2))\n");
    "ac".chars().for_each(|key| browser.control(key));
    browser.eval("$('#clip').remove()");
    connect(browser);
    browser.control('v');
    browser.until("/ä2.*ö4/s.test($('.screen').innerText)");
    browser.insert("printf %s ");
    browser.keys("üß");
    browser.insert(" | od -An -tx1\n");
    browser.see("c3 bc c3 9f");

    browser.insert("busybox vi local/note; tr a-z A-Z < local/note\n");
    browser.see("~\n~\n~");
    browser.keys(format!("iin vi{ESCAPE}"));
    browser.see("- local/note [Modified]");
    browser.keys(":wq\n");
    browser.see("IN VI");
    browser.insert("busybox top\n");
    browser.see("Load average");
    browser.screenshots("terminal");
    browser.keys("q");
    await_prompt(browser);

    browser.resize(800, 500, 1);
    let rows = browser
        .until("$('.screen').lastChild.children.length < 15 && $('.screen').lastChild.children.length");
    // A line of as many characters as the terminal has columns reaches the right edge, and not beyond.
    browser.insert("set -- $(stty size); echo rows $1.; printf \"%0$2d\\n\" 0\n");
    browser.see(&format!("rows {rows}."));
    browser.until(
        "$$('.screen div div').filter((row) => /^0+$/.test(row.textContent)).some((row) => { \
         const range = new Range(); range.selectNodeContents(row); \
         const rest = row.parentNode.clientWidth - range.getBoundingClientRect().width; return rest > -1 && rest < 20; })",
    );
    await_prompt(browser);

    let is_echoed = "$('.screen').lastChild.textContent.includes('yes')";
    figure(
        "echo of a key, ms",
        browser.stopwatch("document.execCommand('insertText', false, 'yes')", is_echoed),
        30.0,
    );
    browser.keys(ENTER);
    browser.until("$('.screen').firstChild.children.length === 1000");
    let ms = if is_full() { 10_000 } else { 300 };
    let received = format!(
        "new Promise((done) => {{ let bytes = 0; const decode = atob; window.atob = (data) => (bytes += data.length, decode(data)); \
         setTimeout(() => done(bytes / {ms}), {ms}); }})"
    );
    figure("flood, kB/s", browser.eval(&received).as_f64().unwrap(), 1_000.0);
    timed("Ctrl-C", 1_000.0, || {
        browser.control('c');
        await_prompt(browser);
    });
    browser.insert("exit 7\n");
    browser.see("Exited with code 7.");
    browser.see("exit 7");
    assert!(browser.accessibility_tree().iter().any(|[_, name]| name.contains("exit 7")));
    browser.resize(1280, 800, 1);
}

pub(super) fn terminal() {
    let site = Site::dev("-regions 2 -servers 1 -clients 1");
    site.run(&job("web", TICKING, "count = 2", ACTION).replacen("update", "region = \"west\"\nupdate", 1));
    let near = site.deploy("near", TICKING, "", "");
    site.await_value("/v1/job/web/deployment?region=west", "/Status", "successful");
    let browser = Browser::start(site.address());
    browser.open("");
    browser.until("$('#region-west b').textContent === '1'");
    browser.screenshots("regions");
    browser.eval("$('[name=region]').focus()");
    browser.keys("w");
    browser.click("web");
    browser.click("More");
    browser.click("Actions");
    browser.click("Run on all 2");
    browser
        .until("$$('#outputs section').filter((one) => /sum 42.*code 0/s.test(one.innerText)).length === 2");
    browser.screenshots("actions");
    browser.click("Actions");
    browser.click("Terminal");
    browser.click("Terminal in server");
    use_terminal(&browser);
    browser.open(&format!("allocations/{near}/server/exec"));
    use_terminal(&browser);
    browser.assert_clean(&[]);
}
