//! `tls ca rotate -dir`: a new authority for agents with `tls` blocks.
//!
//! Limits: takes the key of the present authority, so it runs on the first server. It changes files there, and only watches the rest.

use std::path::Path;
use std::time::Duration;

use api::{Client, Request};
use frontend::{CommandError, CommandResult, Context, Exit, shown_certificate};
use serde_json::Value;
use tokio::time::Instant;
use trust::authority_folder::AuthorityFolder;

use super::ca_rotate::{LOOK, behind, look, progress, text};
use super::file;

/// The inputs that both steps need.
pub(super) struct Move<'a> {
    pub(super) context: &'a Context<'a>,
    pub(super) client: &'a Client,
    pub(super) dir: &'a Path,
    /// The time to wait for members.
    pub(super) wait: Duration,
    /// Whether those that have not followed by then are left behind.
    pub(super) force: bool,
}

impl Move<'_> {
    /// Makes the new authority, unless that was done before, and waits until all agents have certificates of it.
    pub(super) async fn begin(&self, seen: &Value) -> CommandResult {
        let (ui, dir) = (self.context.ui, self.dir.display());
        let mut folder = AuthorityFolder::open(self.dir).map_err(file::no_authority)?;
        if !folder.fingerprints().iter().any(|one| one == text(seen, "Authority")) {
            return Err(CommandError::because(format!(
                "the cluster has a different CA from the one in {dir}"
            )));
        }
        if !folder.is_moving() {
            let regions =
                self.client.json::<Vec<String>>(Request::get("/v1/regions", api::Query::default())).await;
            if regions.map_err(|error| CommandError::request("listing regions", &error))?.value.len() > 1 {
                return Err(CommandError::because("other regions trust this CA, and would not follow")
                    .hint("Move all of them by hand: see 'nomadctl help production'."));
            }
            folder = folder.begin().map_err(CommandError::because)?;
        }
        ui.print("==> There is a new CA. All agents come to trust it, and get new certificates.");
        ui.print("    Keep a copy of the new ca.pem, ca-key.pem and ca-link.pem elsewhere.");
        let state = self.await_members(&folder).await?;
        ui.print(&format!(
            "==> The old CA is still trusted. Next:\n    \
             1. nomadctl tls cert renew -dir {dir}\n    \
             2. Copy ca.pem and cli.pem from there to whoever has the old ones.\n    \
             3. nomadctl tls ca rotate -dir {dir} -finish"
        ));
        ui.document(&state);
        Ok(Exit::OK)
    }

    /// Ends the trust in the old authority, unless that would lock out an agent or the caller.
    pub(super) async fn finish(&self) -> CommandResult {
        let dir = self.dir.display();
        let mut folder = AuthorityFolder::open(self.dir).map_err(file::no_authority)?;
        if let Some(own) = shown_certificate(self.client.config())
            && folder.is_outdated(&file::read(&own.to_string_lossy())?)
        {
            return Err(CommandError::because(format!("{} is a certificate of the old CA", own.display()))
                .hint(format!("Run 'nomadctl tls cert renew -dir {dir}' first.")));
        }
        if folder.is_moving() {
            self.await_members(&folder).await?;
            folder = folder.finish().map_err(CommandError::because)?;
        }
        let state = self.await_members(&folder).await?;
        let authority = folder.fingerprints().join(" and ");
        self.context.ui.print(&format!("==> The agents trust only the CA {authority}."));
        self.context.ui.print("    Copy ca.pem to command lines once more, so that they do the same.");
        self.context.ui.document(&state);
        Ok(Exit::OK)
    }

    /// Waits until all members trust what the folder does, and have certificates of its first authority. Returns the
    /// state of the rotation.
    async fn await_members(&self, folder: &AuthorityFolder) -> Result<Value, CommandError> {
        let (wanted, deadline) = (folder.fingerprints(), Instant::now() + self.wait);
        let mut told = String::new();
        loop {
            let seen = look(self.client).await?;
            let trusted = [text(&seen, "Authority"), text(&seen, "Other")];
            let has_leader_followed =
                trusted.into_iter().filter(|one| !one.is_empty()).eq(wanted.iter().map(String::as_str))
                    && (text(&seen, "Stage") == "replacing") == folder.is_moving();
            let is_late = Instant::now() >= deadline;
            if has_leader_followed && (behind(&seen).is_empty() || (is_late && self.force)) {
                for one in behind(&seen) {
                    self.context.ui.warn(&format!("    Left behind: {one}"));
                }
                return Ok(seen);
            }
            if is_late && has_leader_followed {
                return Err(CommandError::because(format!(
                    "not all members have followed: {}",
                    behind(&seen).join(", ")
                ))
                .hint("Run the command again to go on from here; -force goes on without them."));
            }
            if is_late {
                return Err(CommandError::because("the leader has not followed")
                    .hint("Does a running server name this folder's key as tls.ca_key_file? Its log and the leader's say more."));
            }
            if has_leader_followed && told != progress(&seen) {
                told = progress(&seen);
                self.context.ui.print(&told);
            }
            tokio::time::sleep(LOOK).await;
        }
    }
}
