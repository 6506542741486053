//! A test's tabs in Chromium, driven over WebDriver. One test has the browser at a time.

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use base64::Engine as _;
use serde_json::{Value, json};

use super::chromium;
use super::site::{http, text};
use crate::cluster::SETTLE;
use crate::process::eventually;

pub(super) const TAB: char = '\u{e004}';
pub(super) const ENTER: char = '\u{e007}';
pub(super) const ESCAPE: char = '\u{e00c}';
const CONTROL: char = '\u{e009}';

/// The helpers available to test scripts.
const PRELUDE: &str =
    "const $ = (s) => document.querySelector(s), $$ = (s) => [...document.querySelectorAll(s)];";

/// Notes the element that is about to be clicked, until it was. A click that lands elsewhere, because the page has changed
/// since the element's position was taken, has no effect.
const AIM: &str = "(element) => { \
    if (!('aim' in window)) addEventListener('click', (event) => { \
        if (!window.aim || window.aim.contains(event.target)) return void (window.aim = null); \
        event.preventDefault(); \
        event.stopImmediatePropagation(); \
    }, true); \
    return (window.aim = element); }";

pub(super) struct Browser {
    session: String,
    /// The address of the agent, with the prefix of a proxy.
    base: String,
    downloads: PathBuf,
    /// Whether there are further tabs, or settings that outlast the page.
    is_altered: Cell<bool>,
}

impl Browser {
    pub(super) fn start(base: &str) -> Self {
        let (session, downloads) = chromium::session();
        let browser = Self { session, base: base.to_owned(), downloads, is_altered: Cell::new(false) };
        // Reading a log empties it.
        browser.log("browser");
        browser.log("performance");
        browser
    }

    /// Leaves one blank tab for the next test.
    fn reset(&self) {
        if !self.is_altered.get() {
            return self.visit("about:blank");
        }
        let old = self.command("window/handles", Value::Null);
        let fresh = self.command("window/new", json!({ "type": "tab" }));
        for handle in old.as_array().unwrap() {
            self.command("window", json!({ "handle": handle }));
            http("DELETE", &format!("{}/window", self.session), "", &Value::Null).unwrap();
        }
        self.command("window", fresh);
    }

    fn try_command(&self, path: &str, body: &Value) -> Result<Value, String> {
        let method = if body.is_null() { "GET" } else { "POST" };
        http(method, &format!("{}/{path}", self.session), "", body).map(|mut answer| answer["value"].take())
    }

    pub(super) fn command(&self, path: &str, body: Value) -> Value {
        self.try_command(path, &body).unwrap()
    }

    pub(super) fn devtools(&self, command: &str, parameters: Value) -> Value {
        self.is_altered.set(self.is_altered.get() || !command.starts_with("Input."));
        self.command("goog/cdp/execute", json!({ "cmd": command, "params": parameters }))
    }

    /// Opens a path below `/ui/`, and waits for its heading.
    #[track_caller]
    pub(super) fn open(&self, path: &str) -> String {
        self.visit(&format!("{}/ui/{path}", self.base));
        text(&self.until("$('h1').textContent"))
    }

    /// Reloads the page, and waits for its heading.
    #[track_caller]
    pub(super) fn reload(&self) -> String {
        self.command("refresh", json!({}));
        text(&self.until("$('h1').textContent"))
    }

    pub(super) fn visit(&self, url: &str) {
        self.command("url", json!({ "url": url }));
    }

    /// Opens a `tab` or a `window`, goes there, and returns the handle of the one before.
    pub(super) fn another(&self, kind: &str) -> Value {
        self.is_altered.set(true);
        let before = self.command("window", Value::Null);
        self.command("window", self.command("window/new", json!({ "type": kind })));
        json!({ "handle": before })
    }

    fn try_eval(&self, expression: &str) -> Result<Value, String> {
        self.try_command(
            "execute/sync",
            &json!({ "script": format!("{PRELUDE} return ({expression}\n);"), "args": [] }),
        )
    }

    #[track_caller]
    pub(super) fn eval(&self, expression: &str) -> Value {
        self.try_eval(expression).unwrap()
    }

    #[track_caller]
    fn retry(&self, what: &str, attempt: impl Fn() -> Result<Value, String>) -> Value {
        let deadline = Instant::now() + SETTLE;
        loop {
            match attempt() {
                Ok(value) => return value,
                Err(_) if Instant::now() < deadline => std::thread::sleep(Duration::from_millis(20)),
                Err(error) => {
                    let page = self.eval("location.href + ' ' + document.body.innerText.replace(/^(.{1500}).+(.{900})$/s, '$1…$2')");
                    panic!("{what}: {error:.300}\n{page}\n{:?}", self.log("browser"));
                }
            }
        }
    }

    /// Waits until an expression is truthy, and returns its value.
    #[track_caller]
    pub(super) fn until(&self, expression: &str) -> Value {
        self.retry(expression, || self.truthy(expression))
    }

    /// Waits for up to a second inside the page, which costs much less than asking again and again.
    fn truthy(&self, expression: &str) -> Result<Value, String> {
        let waiting = format!(
            "(async () => {{
              for (let tries = 0; tries < 50; tries++) {{
                try {{ const value = ({expression}); if (value) return value; }} catch {{}}
                await new Promise((done) => setTimeout(done, 20));
              }}
              return ({expression}) || null;
            }})()"
        );
        Some(self.try_eval(&waiting)?).filter(|value| !value.is_null()).ok_or_else(|| "no".to_owned())
    }

    /// Evaluates an action, and returns the milliseconds until the page has changed so that a condition holds, layout
    /// included. The action may set `start` to a later moment.
    #[track_caller]
    pub(super) fn stopwatch(&self, action: &str, condition: &str) -> f64 {
        let measured = self.eval(&format!(
            "new Promise((done) => {{
              let start = performance.now();
              new MutationObserver((_, observer) => {{
                if (!({condition})) return;
                observer.disconnect();
                document.body.getBoundingClientRect();
                done(performance.now() - start);
              }}).observe(document.body, {{ subtree: true, childList: true, attributes: true }});
              {action};
            }})"
        ));
        measured.as_f64().unwrap()
    }

    /// Waits until a text is visible.
    #[track_caller]
    pub(super) fn see(&self, text: &str) {
        self.until(&format!("document.body.innerText.includes({})", json!(text)));
    }

    /// Clicks an element, again if it has moved away under the pointer.
    #[track_caller]
    fn click_element(&self, expression: &str) {
        self.retry(expression, || {
            let element = self.truthy(&format!("({AIM})({expression})"))?;
            let id = text(element.as_object().unwrap().values().next().unwrap());
            self.try_command(&format!("element/{id}/click"), &json!({}))?;
            // Only a click that hit can have made the document go away.
            let missed = self.try_eval("Boolean(window.aim)").is_ok_and(|aims| aims == true);
            if missed { Err("the click missed".to_owned()) } else { Ok(element) }
        });
    }

    /// Clicks the control with a name, in the open dialog if there is one.
    #[track_caller]
    pub(super) fn click(&self, name: &str) {
        let controls = "($('dialog[open]') ? ['dialog[open]'] : ['main', 'body']).flatMap((s) => $$(s + ' :is(a, button, input, label, summary)'))";
        let is_it = format!(
            "c.checkVisibility() && !c.disabled && (c.ariaLabel ?? c.textContent.trim()) === {}",
            json!(name)
        );
        self.click_element(&format!("{controls}.find((c) => {is_it})"));
    }

    /// Clicks the button of the open dialog, and waits until the change is made.
    #[track_caller]
    pub(super) fn submit(&self) {
        self.click_element("$('dialog[open] [type=submit]')");
        self.until("!$('dialog[open]')");
    }

    #[track_caller]
    pub(super) fn confirm(&self, name: &str) {
        self.click(name);
        self.submit();
    }

    /// Replaces the text of a field.
    #[track_caller]
    pub(super) fn fill(&self, selector: &str, text: &str) {
        self.click_element(&format!("$$({}).findLast((field) => field.checkVisibility())", json!(selector)));
        self.eval("document.activeElement.select()");
        self.insert(text);
    }

    /// Enters text at once, as an input method does. This is much quicker than [`Self::keys`].
    pub(super) fn insert(&self, text: &str) {
        self.devtools("Input.insertText", json!({ "text": text }));
    }

    fn press(&self, strokes: impl IntoIterator<Item = (&'static str, char)>) {
        let actions: Vec<Value> =
            strokes.into_iter().map(|(kind, key)| json!({ "type": kind, "value": key })).collect();
        self.command(
            "actions",
            json!({ "actions": [{ "type": "key", "id": "keyboard", "actions": actions }] }),
        );
    }

    /// Types; a line break is the Enter key.
    pub(super) fn keys(&self, keys: impl ToString) {
        let keys = keys.to_string().replace('\n', &ENTER.to_string());
        self.press(keys.chars().flat_map(|key| [("keyDown", key), ("keyUp", key)]));
    }

    pub(super) fn control(&self, key: char) {
        self.press([("keyDown", CONTROL), ("keyDown", key), ("keyUp", key), ("keyUp", CONTROL)]);
    }

    pub(super) fn sign_in(&self, token: &str) {
        self.open("settings/tokens");
        self.fill("#token", token);
        self.keys(ENTER);
        self.see("Sign out");
    }

    pub(super) fn resize(&self, width: u32, height: u32, zoom: u32) {
        let metrics = json!({ "width": width / zoom, "height": height / zoom, "deviceScaleFactor": zoom, "mobile": false });
        self.devtools("Emulation.setDeviceMetricsOverride", metrics);
    }

    /// Sets the system's colour scheme: `light` or `dark`.
    pub(super) fn prefer(&self, scheme: &str) {
        let features = json!([{ "name": "prefers-color-scheme", "value": scheme }]);
        self.devtools("Emulation.setEmulatedMedia", json!({ "features": features }));
    }

    /// The roles and names that a screen reader is given.
    pub(super) fn accessibility_tree(&self) -> Vec<[String; 2]> {
        let tree = self.devtools("Accessibility.getFullAXTree", json!({}));
        let nodes = tree["nodes"].as_array().unwrap().iter().filter(|node| node["ignored"] == false);
        nodes
            .map(|node| {
                ["role", "name"].map(|key| node[key]["value"].as_str().unwrap_or_default().to_owned())
            })
            .collect()
    }

    /// Takes pictures in light and dark, if they are wanted.
    pub(super) fn screenshots(&self, name: &str) {
        let Some(dir) = std::env::var_os("NOMADCTL_SCREENSHOTS") else { return };
        std::fs::create_dir_all(&dir).unwrap();
        for scheme in ["dark", "light"] {
            self.prefer(scheme);
            let picture =
                base64::prelude::BASE64_STANDARD.decode(text(&self.command("screenshot", Value::Null)));
            std::fs::write(Path::new(&dir).join(format!("{name}-{scheme}.png")), picture.unwrap()).unwrap();
        }
    }

    pub(super) fn downloaded(&self, name: &str) -> Vec<u8> {
        let path = self.downloads.join(name);
        let bytes = eventually(SETTLE, || std::fs::read(&path).ok().filter(|bytes| !bytes.is_empty()));
        std::fs::remove_file(path).unwrap();
        bytes
    }

    fn log(&self, kind: &str) -> Vec<String> {
        let entries = self.command("se/log", json!({ "type": kind }));
        entries.as_array().unwrap().iter().map(|entry| text(&entry["message"])).collect()
    }

    /// Asserts that there was no error and no foreign request since the last call, except those that contain an expected
    /// text. Returns the addresses of all requests and sockets.
    #[track_caller]
    pub(super) fn assert_clean(&self, expected: &[&str]) -> Vec<String> {
        let events =
            self.log("performance").into_iter().map(|event| serde_json::from_str::<Value>(&event).unwrap());
        let url = |event: Value| {
            let is_socket = event["message"]["method"] == "Network.webSocketCreated";
            let place = if is_socket { "/message/params/url" } else { "/message/params/request/url" };
            event.pointer(place)?.as_str().map(str::to_owned)
        };
        let urls: Vec<String> =
            events.filter_map(url).filter(|url| url.starts_with("http") || url.starts_with("ws")).collect();
        let own = [format!("{}/", self.base), format!("{}/", self.base.replacen("http", "ws", 1))];
        let mut problems = self.log("browser");
        problems.extend(urls.iter().filter(|url| !own.iter().any(|base| url.starts_with(base))).cloned());
        problems.retain(|problem| !expected.iter().any(|text| problem.contains(text)));
        assert!(problems.is_empty(), "{problems:#?}");
        urls
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        if std::thread::panicking() { chromium::close() } else { self.reset() }
    }
}
