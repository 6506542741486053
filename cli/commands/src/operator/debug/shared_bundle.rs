//! Files of a debug archive while they are read from many agents at the same time.

use std::cell::{Cell, RefCell};
use std::io;

use api::{ApiError, Client, Request};
use frontend::Ui;
use serde_json::{Value, json};

use super::bundle::Bundle;

/// A bundle that several readers write to.
pub(super) struct SharedBundle<'a> {
    bundle: RefCell<Bundle>,
    failures: RefCell<Vec<String>>,
    /// The first thing that could not be written.
    broken: Cell<Option<io::Error>>,
    /// The output on which each added file is listed; none for silence.
    told: Option<&'a Ui>,
}

impl<'a> SharedBundle<'a> {
    pub(super) fn new(bundle: Bundle, told: Option<&'a Ui>) -> SharedBundle<'a> {
        SharedBundle {
            bundle: RefCell::new(bundle),
            failures: RefCell::default(),
            broken: Cell::new(None),
            told,
        }
    }

    /// Keeps a text.
    pub(super) fn add(&self, name: &str, text: &[u8]) {
        if let Some(ui) = self.told {
            ui.print(&format!("    {name} ({} kB)", text.len() / 1000));
        }
        if let Err(error) = self.bundle.borrow_mut().add(name, text) {
            self.broken.set(self.broken.take().or(Some(error)));
        }
    }

    /// Notes that something could not be read.
    pub(super) fn miss(&self, what: &str, error: &ApiError) {
        self.failures.borrow_mut().push(format!("{what}: {error}"));
    }

    /// Reads JSON and keeps it; what is refused is noted.
    pub(super) async fn read(&self, client: &Client, name: &str, request: Request) {
        let path = request.path.clone();
        match client.json::<Value>(request).await {
            Ok(reply) => self.add(name, reply.value.to_string().as_bytes()),
            Err(error) => self.miss(&path, &error),
        }
    }

    /// Writes the index, which names this `version` of the program, and the end, and returns what could not be read.
    pub(super) fn finish(self, version: &str) -> io::Result<Vec<String>> {
        let failures = self.failures.take();
        let mut bundle = self.bundle.into_inner();
        let index = json!({
            "Version": version, "Files": bundle.names, "Failures": failures,
        });
        if let Some(error) = self.broken.take() {
            return Err(error);
        }
        bundle.add("index.json", index.to_string().as_bytes())?;
        bundle.finish()?;
        Ok(failures)
    }
}
