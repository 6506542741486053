//! The job editor keeps what it was given and what was typed.

use serde_json::json;

use super::browser::{Browser, ESCAPE, TAB};
use super::site::{Site, TICKING, job};

pub(super) fn variables_survive() {
    let site = Site::small();
    let (image, config) = ("shop/web:1.2+b%41", r#"{"a":"${b}"}"#);
    let meta = "count = 0\nmeta {\n image = var.image\n config = var.config\n}";
    let variables = "variable \"image\" {}\nvariable \"config\" { type = string }\n";
    site.cluster.dir.write("job.hcl", &format!("{variables}{}", job("web", TICKING, meta, "")));
    site.cli(&format!("job run -detach -var image={image} -var config={config} job.hcl"));
    let expected = json!({ "image": image, "config": config });

    let browser = Browser::start(site.address());
    browser.open("jobs/web@default");
    browser.confirm("Stop");
    browser.click("Start");
    site.await_value("/v1/job/web/submission?version=2", "/VariableFlags", expected.clone());

    browser.open("jobs/run?from=web@default");
    browser.click("Plan");
    browser.click("Run");
    browser.until("$('h1').textContent === 'web'");
    assert_eq!(site.get("/v1/job/web")["TaskGroups"][0]["Meta"], expected);
    browser.assert_clean(&[]);
}

pub(super) fn keeps_unsaved_work() {
    let site = Site::small();
    let browser = Browser::start(site.address());
    let await_source = |text: &str| browser.until(&format!("$('#source').value === {}", json!(text)));
    browser.open("jobs/run");

    browser.fill("#source", "a\n");
    browser.keys(format!("{TAB}cpu"));
    await_source("a\n  cpu");
    browser.control('a');
    browser.keys(format!("{TAB}{ESCAPE}cpu"));
    let typed = "  a\n    cpu";
    await_source(typed);

    browser.eval("void (window.confirm = () => { window.wasAsked = true; return false; })");
    browser.click("Jobs");
    browser.until("window.wasAsked && location.pathname === '/ui/jobs/run'");
    assert_eq!(browser.eval("dispatchEvent(new Event('beforeunload', { cancelable: true }))"), false);

    browser.eval("void (window.confirm = () => true)");
    browser.click("Jobs");
    browser.until("$('h1').textContent === 'Jobs'");
    browser.command("back", json!({}));
    await_source(typed);
    browser.reload();
    await_source(typed);
    browser.screenshots("draft");

    browser.click("Discard changes");
    browser.reload();
    browser.until("$('#source').value.includes('nginx') && $('#draft').hidden");
    browser.assert_clean(&[]);
}

pub(super) fn survives_scaling_and_overrides() {
    let site = Site::small();
    let source = format!(
        "# Ours\nvariable \"tag\" {{}}\n{}",
        job("web", TICKING, "count = 1\nmeta {\n tag = var.tag\n}", "")
    );
    site.cluster.dir.write("job.hcl", &source);
    site.cluster.dir.write("base.vars", "tag = \"v0\"\n");
    site.cluster.dir.write("site.vars", "tag = \"v1\"\n");
    site.cli("job run -var-file base.vars -var-file site.vars -var tag=v2 job.hcl");
    site.cli("job scale -detach web 2");

    let browser = Browser::start(site.address());
    browser.open("jobs/run?from=web@default");
    browser.see("Group \"app\" was scaled to 2; the file says 1.");
    assert_eq!(browser.eval("[$('#source').value, $('#values').value]"), json!([source, "tag = \"v2\"\n"]));

    browser.fill("#values", "# New\ntag = 1.0.x");
    browser.click("Plan");
    browser.see("Line 2 of the values");
    browser.until(
        "document.activeElement.id === 'values' && $('.short .problem').textContent === 'tag = 1.0.x'",
    );
    browser.screenshots("values");
    browser.assert_clean(&["/v1/jobs/parse"]);

    browser.fill("#values", "tag = \"v3\"");
    browser.fill("#source", &source.replace("# Ours", "# Theirs"));
    browser.click("Plan");
    browser.until("$$('.diff').at(-1).textContent.includes('- # Ours\\n+ # Theirs')");
    browser.screenshots("source-diff");
    browser.click("Run");
    assert_eq!(site.await_value("/v1/job/web", "/TaskGroups/0/Meta/tag", "v3")["TaskGroups"][0]["Count"], 2);

    browser.until("$('h1').textContent === 'web'");
    browser.open("jobs/run?from=web@default&version=0");
    browser.see("Group \"app\" was scaled to 2; the file says 1.");
    browser.assert_clean(&[]);
}

pub(super) fn helps_with_the_text() {
    let site = Site::small();
    let browser = Browser::start(site.address());
    let await_source = |text: &str| {
        let copy = "[...$('.code-field pre').children].map((line) => line.textContent).join('\\n')";
        browser.until(&format!("$('#source').value === {0} && {copy} === {0}", json!(text)));
    };
    browser.open("jobs/run");
    browser.fill("#source", "job \"a\" ");
    browser.keys("{\nb = <i>1\n}");
    await_source("job \"a\" {\n  b = <i>1\n}");
    let tokens =
        browser.eval("$$('.code-field span').map((token) => `${token.className} ${token.textContent}`)");
    assert_eq!(tokens, json!(["code-block job", "code-string \"a\"", "code-key b", "code-literal 1"]));

    // The coloured copy has to wrap where the text does.
    browser.fill("#source", &format!("a = \"{}\"", "word ".repeat(200)));
    let line_height = "$('.code-field pre div').offsetHeight";
    browser.until(&format!(
        "{line_height} > 60 && $('#source').clientWidth === $('.code-field pre').clientWidth"
    ));
    browser.click("Wrap");
    browser.until(&format!("{line_height} < 30 && $('#source').scrollWidth > innerWidth"));

    browser.eval(
        "(() => { const dataTransfer = new DataTransfer(); dataTransfer.items.add(new File(['# dropped'], 'a.hcl')); \
         return $('#source').dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true })); })()",
    );
    await_source("# dropped");

    // As Windows PowerShell saves it.
    let saved: Vec<u8> =
        "\u{feff}job \"b\" {\r\n  # Grüße\r\n}".encode_utf16().flat_map(u16::to_le_bytes).collect();
    browser.eval(&format!(
        "(() => {{ const picked = new DataTransfer(); picked.items.add(new File([new Uint8Array({saved:?})], 'b.hcl')); \
         $('#file').files = picked.files; return $('#file').dispatchEvent(new Event('change')); }})()"
    ));
    await_source("job \"b\" {\n  # Grüße\n}");
    browser.click("Save as a file");
    assert_eq!(browser.downloaded("b.nomad.hcl"), "job \"b\" {\n  # Grüße\n}".as_bytes());
    browser.eval("void (window.confirm = () => true)");
    browser.click("Jobs");
    browser.until("$('h1').textContent === 'Jobs'");
    browser.assert_clean(&[]);
}

pub(super) fn warns_of_a_newer_version() {
    let site = Site::small();
    let deploy = |tag: &str| {
        site.cluster.dir.write("tag", tag);
        site.cli("job run -detach job.hcl");
    };
    site.cluster.dir.write("job.hcl", &job("web", TICKING, "count = 0\nmeta {\n tag = file(\"tag\")\n}", ""));
    deploy("first");

    let browser = Browser::start(site.address());
    browser.open("jobs/run?from=web@default");
    browser.screenshots("local-files");
    browser.click("Edit the job as JSON");
    browser.until("$('#source').value.startsWith('{')");
    browser.click("Plan");
    browser.until("!$('#run-job').disabled && $('#overtaken').hidden");

    deploy("second");
    browser.click("Plan");
    browser.see("The job has changed since you began to edit it.");
    browser.screenshots("overtaken");
    browser.eval("void (window.confirm = () => { window.wasAsked = true; return false; })");
    browser.click("Run");
    browser.until("window.wasAsked");
    assert_eq!(site.get("/v1/job/web")["TaskGroups"][0]["Meta"]["tag"], "second");

    browser.eval("void (window.confirm = () => true)");
    browser.click("Run");
    site.await_value("/v1/job/web", "/TaskGroups/0/Meta/tag", "first");
    // The stored file is parsed for its counts, which the server refuses because of `file()`.
    browser.assert_clean(&["/v1/jobs/parse"]);
}
