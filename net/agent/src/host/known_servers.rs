//! Known servers of other regions, kept in a file so that regions find each other after all their servers have restarted.
//!
//! The file has a line `REGION ADDRESS` for each server that gossip lists and that has not left. The lines of an earlier agent
//! stay, and their addresses are tried, until gossip lists a server of their region. The log has the servers of this region.
//!
//! Limits: [`MAX_SERVERS`] lines; the pause between two rounds of tries doubles from [`FIRST_PAUSE`] to [`LONGEST_PAUSE`].

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use agent_config::AgentConfig;
use gossip::{Gossip, Member, Status};
use tokio::time::Instant;
use trust::Trust;
use trust::certificates::replace_file;

/// Servers that are remembered; one that answers is enough to learn of all others.
const MAX_SERVERS: usize = 64;
const FIRST_PAUSE: Duration = Duration::from_millis(200);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// Returns the path of the file; none for an agent whose data does not outlast it.
pub(crate) fn file(config: &AgentConfig) -> Option<PathBuf> {
    let data_dir = config.data_dir.as_deref().filter(|_| !config.ephemeral)?;
    Some(config.server_dir(data_dir).join("known-servers"))
}

/// Joins the servers in `file` and keeps it up to date until gossip ends. `region` is this server's, in lower case.
pub(crate) async fn run(gossip: Gossip, trust: Option<Arc<Trust>>, region: String, file: PathBuf) {
    if let Some(trust) = &trust {
        trust.settled().await;
    }
    let mut written = read(&file);
    let mut unmet = Unmet::parse(&written);
    let mut members = gossip.watch();
    let (mut try_at, mut pause) = (Instant::now(), FIRST_PAUSE);
    loop {
        let text = unmet.update(&members.borrow_and_update(), &region);
        if text != written {
            match replace_file(&file, &text, 0o600) {
                Ok(()) => written = text,
                Err(error) => {
                    let error = wire::with_causes(&error);
                    tracing::warn!(error, "the servers of other regions cannot be remembered");
                }
            }
        }
        tokio::select! {
            changed = members.changed() => if changed.is_err() { return },
            () = tokio::time::sleep_until(try_at), if !unmet.0.is_empty() => {
                unmet.join(&gossip).await;
                try_at = Instant::now() + pause;
                pause = (pause * 2).min(LONGEST_PAUSE);
            }
        }
    }
}

/// Returns the text of the file, in which damaged bytes spoil only their own line.
fn read(file: &Path) -> String {
    // A server that has never met another region has no file.
    String::from_utf8_lossy(&std::fs::read(file).unwrap_or_default()).into_owned()
}

/// Region and address of the remembered servers whose region gossip has not listed since the start.
struct Unmet(Vec<(String, String)>);

impl Unmet {
    fn parse(text: &str) -> Self {
        let servers = text.lines().filter_map(|line| line.split_once(' ')).take(MAX_SERVERS);
        Self(servers.map(|(region, address)| (region.to_owned(), address.to_owned())).collect())
    }

    /// Drops the regions that gossip lists, and returns the text of the file.
    fn update(&mut self, members: &[Member], own_region: &str) -> String {
        self.0.retain(|(region, _)| !members.iter().any(|one| *one.profile.region == **region));
        let listed = members
            .iter()
            .filter(|one| one.status != Status::Left && *one.profile.region != *own_region)
            .map(|one| format!("{} {}\n", one.profile.region, one.profile.address));
        let unmet = self.0.iter().map(|(region, address)| format!("{region} {address}\n"));
        listed.chain(unmet).take(MAX_SERVERS).collect()
    }

    async fn join(&self, gossip: &Gossip) {
        for (region, address) in &self.0 {
            // The address may have gone to a server that nobody asked to join.
            let is_there =
                gossip.region_of(address).await.is_ok_and(|found| found.as_str() == region.as_str());
            if !is_there || gossip.join(address).await.is_err() {
                tracing::debug!("the remembered server of region {region} at {address} cannot be joined");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use gossip::Profile;

    use super::*;

    fn member(region: &str, id: u64, status: Status) -> Member {
        let profile = Profile {
            id,
            version: 1,
            name: "server".into(),
            region: region.into(),
            datacenter: "dc1".into(),
            address: format!("host{id}:4647").into(),
            build: "1".into(),
            expect: 3,
            left: false,
        };
        Member { profile, status }
    }

    #[test]
    fn servers_of_other_regions_are_remembered_unless_they_have_left() {
        let members = [
            member("east", 1, Status::Alive),
            member("west", 2, Status::Alive),
            member("west", 3, Status::Failed),
            member("west", 4, Status::Left),
        ];
        assert_eq!(Unmet::parse("").update(&members, "east"), "west host2:4647\nwest host3:4647\n");
    }

    #[test]
    fn a_restarted_server_keeps_the_addresses_of_a_region_until_it_has_met_it() {
        let (own, text) = (member("east", 1, Status::Alive), "west host2:4647\nnorth host3:4647\n");
        let mut unmet = Unmet::parse(text);
        assert_eq!(unmet.update(std::slice::from_ref(&own), "east"), text);
        let met = [own, member("west", 5, Status::Alive)];
        assert_eq!(unmet.update(&met, "east"), "west host5:4647\nnorth host3:4647\n");
        assert_eq!(unmet.update(&met[..1], "east"), "north host3:4647\n", "west was pruned");
    }

    #[test]
    fn a_line_that_is_no_text_does_not_hide_the_others() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, b"\xff\nwest host2:4647\n").unwrap();
        assert_eq!(Unmet::parse(&read(file.path())).0, [("west".to_owned(), "host2:4647".to_owned())]);
    }

    #[test]
    fn the_file_is_bounded_and_damaged_lines_are_skipped() {
        let mut unmet = Unmet::parse(&"damaged\nwest host2:4647\n".repeat(100));
        assert_eq!(unmet.0.len(), MAX_SERVERS);
        let text = unmet.update(&[member("north", 3, Status::Alive)], "east");
        assert!(text.starts_with("north host3:4647\nwest host2:4647\n"), "{text}");
        assert_eq!(text.lines().count(), MAX_SERVERS);
    }
}
