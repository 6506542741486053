//! `job restart -rolling`: begins a restart on the servers, and follows it.

use api::view::RestartView;
use api::{Client, Reply};
use frontend::follow::{next_step, say};
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Context, Exit};

pub(super) struct Rolling<'a> {
    pub(super) context: &'a Context<'a>,
    pub(super) client: &'a Client,
    pub(super) job: &'a str,
    pub(super) length: Length,
}

impl Rolling<'_> {
    pub(super) async fn cancel(&self) -> CommandResult {
        let reply = self.client.jobs().cancel_restart(self.job).await;
        let reply = reply.map_err(|error| CommandError::request("cancelling the restart", &error))?;
        self.context.ui.print(&format!("Restart cancelled after {}", progress(&reply.value)));
        self.context.ui.document(&reply.raw);
        Ok(Exit::OK)
    }

    pub(super) async fn run(&self, groups: &[String], batch_size: usize, detach: bool) -> CommandResult {
        let begun = self.client.jobs().restart(self.job, groups, batch_size).await;
        let mut reply = begun.map_err(|error| CommandError::request("restarting job", &error))?;
        say(self.context, true, "The servers restart the job. To end that, add -cancel");

        while !detach && reply.value.status == "running" {
            let ids: Vec<&str> = reply.value.restarting.iter().map(|id| self.length.id(id)).collect();
            let doing = if ids.is_empty() {
                reply.value.status_description.clone()
            } else {
                format!("restarting {}", ids.join(", "))
            };
            if !doing.is_empty() {
                say(self.context, false, &format!("{} done; {doing}", progress(&reply.value)));
            }
            reply = self.next(&reply.value).await?;
        }

        self.context.ui.document(&reply.raw);
        let RestartView { status, status_description, .. } = &reply.value;
        match status.as_str() {
            "running" => {}
            "successful" => {
                say(self.context, true, &format!("{} restarted and healthy", progress(&reply.value)))
            }
            _ => {
                return Err(CommandError::failed(format!(
                    "Restart {status} after {}: {status_description}",
                    progress(&reply.value)
                )));
            }
        }
        Ok(Exit::OK)
    }

    /// Waits for the next step.
    async fn next(&self, last: &RestartView) -> Result<Reply<RestartView>, CommandError> {
        let indexes = |view: &RestartView| (view.create_index, view.modify_index);
        let read = async |query| self.client.jobs().last_restart(self.job, query).await;
        next_step("restart", indexes(last), read, indexes).await
    }
}

fn progress(restart: &RestartView) -> String {
    format!("{} of {} allocations", restart.restarted, restart.total)
}
