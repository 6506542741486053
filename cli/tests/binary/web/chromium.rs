//! The Chromium process. Tests share it, since starting one costs more than most of them. It can reach loopback only.
//!
//! Every test has its own port, and so its own origin: it finds nothing of an earlier one in storage or cache.

use std::cell::RefCell;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::site::{http, text};
use crate::cluster::{SETTLE, free_port};
use crate::process::Running;
use crate::work_dir::WorkDir;

const FLAGS: [&str; 13] = [
    "--headless",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-dev-shm-usage",
    "--disable-gpu",
    "--disable-smooth-scrolling",
    "--disable-software-rasterizer",
    // Parts of the browser's own window and spare processes, which cost more than the pages under test.
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,PreloadTopChromeWebUI,InitialWebUI,\
     RenderDocument,SpareRendererForSitePerProcess",
    "--kiosk",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--screen-info={1280x900}",
    "--window-size=1280,900",
];

struct Chromium {
    driver: Running,
    session: String,
    dir: WorkDir,
}

thread_local! {
    static SHARED: RefCell<Option<Chromium>> = const { RefCell::new(None) };
}

/// Starts the browser unless it runs. Returns the address of its WebDriver session, and the directory of its downloads.
pub(super) fn session() -> (String, PathBuf) {
    SHARED.with_borrow_mut(|shared| {
        let chromium = shared.get_or_insert_with(Chromium::start);
        (chromium.session.clone(), chromium.dir.path().to_owned())
    })
}

/// Ends the browser, if it runs.
pub(crate) fn close() {
    drop(SHARED.take());
}

impl Chromium {
    fn start() -> Self {
        let (dir, port) = (WorkDir::new("browser"), free_port());
        let mut driver =
            Running::start_group(Path::new("chromedriver"), dir.path(), &[&format!("--port={port}")]);
        driver.await_line("started successfully", SETTLE);
        let profile = format!("--user-data-dir={}/profile", dir.path().display());
        let as_root = rustix::process::geteuid().is_root().then_some("--no-sandbox");
        let args: Vec<&str> = FLAGS.into_iter().chain([profile.as_str()]).chain(as_root).collect();
        let preferences = json!({
            "download.default_directory": dir.path(), "session.restore_on_startup": 4, "session.startup_urls": ["about:blank"],
        });
        let wanted = json!({ "capabilities": { "alwaysMatch": {
            "goog:chromeOptions": { "args": args, "prefs": preferences },
            "goog:loggingPrefs": { "browser": "SEVERE", "performance": "ALL" },
        } } });
        let sessions = format!("http://127.0.0.1:{port}/session");
        let id = text(&http("POST", &sessions, "", &wanted).unwrap()["value"]["sessionId"]);
        Self { driver, session: format!("{sessions}/{id}"), dir }
    }
}

impl Drop for Chromium {
    fn drop(&mut self) {
        // If the browser does not close by itself, it is killed with its driver.
        let _ = http("DELETE", &self.session, "", &Value::Null);
        self.driver.kill_group();
    }
}
