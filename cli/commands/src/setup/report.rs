//! The result of `setup` for each object in Consul or Vault: a line at once for people, a list at the end for scripts.

use frontend::Ui;
use serde_json::{Value, json};

/// The objects that have been dealt with so far.
pub(super) struct Report<'a> {
    ui: &'a Ui,
    objects: Vec<Value>,
}

impl<'a> Report<'a> {
    pub(super) fn new(ui: &'a Ui) -> Self {
        Self { ui, objects: Vec::new() }
    }

    pub(super) fn created(&mut self, title: &str) {
        self.add(title, "created", &format!("[✔] Created {title}"));
    }

    pub(super) fn removed(&mut self, title: &str, existed: bool) {
        if existed {
            self.add(title, "removed", &format!("[✔] Removed {title}"));
        } else {
            self.add(title, "missing", &format!("[-] {title}: nothing to do"));
        }
    }

    pub(super) fn checked(&mut self, title: &str, exists: bool) {
        if exists {
            self.add(title, "present", &format!("[✔] {title}"));
        } else {
            self.add(title, "missing", &format!("[ ] {title} is missing"));
        }
    }

    /// Says that an object exists, and which of the fields at `pointers` are not as they would have been written.
    pub(super) fn existing(&mut self, title: &str, found: &Value, wanted: &Value, pointers: &[&str]) {
        let differs = |pointer: &&str| {
            found.pointer(pointer).zip(wanted.pointer(pointer)).is_some_and(|(found, wanted)| found != wanted)
        };
        let fields: Vec<&str> = pointers
            .iter()
            .copied()
            .filter(differs)
            .filter_map(|pointer| pointer.rsplit('/').next())
            .collect();
        if fields.is_empty() {
            return self.add(title, "present", &format!("[-] {title}: nothing to do"));
        }

        self.ui.print(&format!("[!] {title} is left as it is, although it differs in {}", fields.join(", ")));
        self.objects.push(json!({ "Object": title, "Status": "different", "Fields": fields }));
    }

    /// Prints the list for scripts.
    pub(super) fn finish(self) {
        self.ui.document(&self.objects.into());
    }

    fn add(&mut self, title: &str, status: &str, line: &str) {
        self.ui.print(line);
        self.objects.push(json!({ "Object": title, "Status": status }));
    }
}
