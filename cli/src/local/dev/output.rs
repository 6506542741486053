//! The messages of a running `dev`: lines for people, or a stream of JSON events.

use std::cell::Cell;

use agent::dev::DevReport;
use frontend::Ui;
use serde_json::{Value, json};

use super::job_status::{JobState, JobStatus};

/// Prints what happens.
pub(super) struct Output<'a> {
    pub(super) ui: &'a Ui,
    /// Off while stdout is reserved for the one document of `-detach`.
    pub(super) prints_events: Cell<bool>,
}

impl Output<'_> {
    /// Prints a headline, or an event of this kind with the fields.
    pub(super) fn say(&self, headline: &str, kind: &str, mut fields: Value) {
        self.ui.print(&format!("==> {headline}"));
        if self.prints_events.get() {
            fields["Event"] = kind.into();
            self.ui.event(&fields);
        }
    }

    /// Prints what has changed about a job.
    pub(super) fn job_changes(&self, previous: Option<&JobStatus>, job: &JobStatus) {
        for service in job.services.iter().filter(|service| service.healthy) {
            if previous.is_none_or(|previous| !previous.services.contains(service)) {
                let at = if service.address.is_empty() { "" } else { " at " };
                self.say(
                    &format!("Service {:?} is healthy{at}{}", service.name, service.address),
                    "Service",
                    json!(service),
                );
            }
        }

        if previous.map_or(JobState::Starting, |previous| previous.state) != job.state {
            let verb = if job.state == JobState::Failed { "has" } else { "is" };
            self.say(&format!("Job {:?} {verb} {}", job.id, job.state.as_str()), "Job", json!(job));
        }

        for detail in &job.details {
            let is_same = |known: &String| subject(known) == subject(detail);
            if previous.is_none_or(|previous| !previous.details.iter().any(is_same)) {
                self.ui.print(&format!("    {}: {detail}", job.id));
            }
        }
    }

    /// Prints the parts of a ready cluster.
    pub(super) fn banner(&self, report: &DevReport, fields: Value) {
        if report.swept > 0 {
            self.ui.print(&format!("==> Swept what {} killed dev cluster(s) left", report.swept));
        }

        let mut lines = vec![format!("The cluster is ready after {} ms\n", report.ready_after.as_millis())];
        lines.push(format!("    Open      {}/ui/", report.http_address));
        lines.push(format!("    HTTP API  {}", report.http_address));
        for region in &report.regions {
            if report.regions.len() > 1 {
                lines.push(format!("    Region    {}", region.name));
            }
            let servers = region.servers.iter().map(|(name, http)| format!("{name} ({http})"));
            lines.push(format!("    Servers   {}", servers.collect::<Vec<_>>().join(", ")));
            if !region.clients.is_empty() {
                lines.push(format!("    Clients   {}", region.clients.join(", ")));
            }
        }
        if report.sim_nodes > 0 {
            lines.push(format!("    Simulated {} nodes", report.sim_nodes));
        }
        let stays = if report.persists { " (kept)" } else { "" };
        lines.push(format!("    Data      {}{stays}", report.data_dir.display()));
        if !report.http_address.ends_with(":4646") {
            lines.push(format!("\nexport NOMAD_ADDR={}", report.http_address));
        }
        self.say(&(lines.join("\n") + "\n"), "Ready", fields);
    }
}

/// Returns a detail without the progress at its end, which changes too often to print each time.
fn subject(detail: &str) -> &str {
    detail.rsplit_once(" (").map_or(detail, |(subject, _)| subject)
}
