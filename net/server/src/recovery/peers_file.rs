//! Nomad's `peers.json`: an operator says in a file beside the log who the whole group is.
//!
//! ```text
//! ["10.0.0.1:4647"]    or    [{"id": "…", "address": "10.0.0.1:4647", "non_voter": false}]
//! ```
//! It is read when the server starts and removed once it has taken effect. Ids of Nomad's servers mean nothing here: where
//! one is not known, the address decides. Limits: at most [`MAX_BYTES`].

use std::fmt;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use raft::{GroupMember, Member};
use serde::Deserialize;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Deserializer, Error, MapAccess, Visitor};

use super::plan::{names, this_server};
use super::{Recovery, RecoveryError};
use crate::offline::OfflineLog;

const FILE: &str = "peers.json";
const MAX_BYTES: u64 = 64 << 10;

/// An error from applying a `peers.json`. The server does not start, and nothing was changed.
#[derive(Debug, thiserror::Error)]
#[error("{}: {problem}; correct or remove the file", path.display())]
pub struct PeersFileError {
    path: PathBuf,
    problem: Problem,
}

#[derive(Debug, thiserror::Error)]
enum Problem {
    #[error("{0}")]
    Io(std::io::Error),
    #[error("longer than {MAX_BYTES} bytes")]
    TooLong,
    #[error("{0}")]
    Json(serde_json::Error),
    #[error("entry {number} ({address}) is not a server of this cluster, which has {known}")]
    Unknown { number: usize, address: String, known: String },
    #[error("it does not name this server, {0}")]
    NotThis(Member),
    #[error("it names no server that has a vote")]
    NoVoter,
    #[error("{0}")]
    Recovery(RecoveryError),
}

/// One server as the file names it.
#[derive(Debug, PartialEq, Eq)]
struct Peer {
    id: String,
    address: String,
    non_voter: bool,
}

impl<'de> Deserialize<'de> for Peer {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Either;

        #[derive(Deserialize)]
        struct Full {
            #[serde(default)]
            id: String,
            address: String,
            #[serde(default)]
            non_voter: bool,
        }

        impl<'de> Visitor<'de> for Either {
            type Value = Peer;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an address such as \"10.0.0.1:4647\", or an object with \"address\"")
            }

            fn visit_str<E: Error>(self, address: &str) -> Result<Peer, E> {
                Ok(Peer { id: String::new(), address: address.to_owned(), non_voter: false })
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Peer, A::Error> {
                let Full { id, address, non_voter } = Full::deserialize(MapAccessDeserializer::new(map))?;
                Ok(Peer { id, address, non_voter })
            }
        }

        deserializer.deserialize_any(Either)
    }
}

/// Makes the group of the server whose log lies in `dir` what a `peers.json` there says, if there is one.
pub(crate) async fn apply_peers_file(dir: &Path) -> Result<(), PeersFileError> {
    let path = dir.join(FILE);
    match std::fs::File::open(&path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(Problem::Io(error)),
        Ok(file) => apply(dir, &path, file).await,
    }
    .map_err(|problem| PeersFileError { path, problem })
}

async fn apply(dir: &Path, path: &Path, file: std::fs::File) -> Result<(), Problem> {
    let mut text = Vec::new();
    file.take(MAX_BYTES + 1).read_to_end(&mut text).map_err(Problem::Io)?;
    if text.len() as u64 > MAX_BYTES {
        return Err(Problem::TooLong);
    }
    let peers: Vec<Peer> = serde_json::from_slice(&text).map_err(Problem::Json)?;
    let log = OfflineLog::read(dir).map_err(|error| Problem::Recovery(error.into()))?;
    let this = this_server(&log.directory).map_err(Problem::Recovery)?;
    let kept = group_of(&peers, &log.directory.group, &this)?;
    match Recovery::of(log, this, kept) {
        Ok(recovery) => {
            recovery.carry_out().await.map_err(Problem::Recovery)?;
            tracing::warn!(
                "{} took effect: the cluster goes on with {} and gives up {}",
                path.display(),
                names(&recovery.kept),
                if recovery.dropped.is_empty() { "nobody".to_owned() } else { names(&recovery.dropped) }
            );
        }
        // As after a start that was cut short.
        Err(RecoveryError::Unchanged(group)) => {
            tracing::info!("{} changes nothing: the group already is {group}", path.display());
        }
        Err(error) => return Err(Problem::Recovery(error)),
    }
    std::fs::remove_file(path).map_err(Problem::Io)
}

/// Finds the servers that the file names, in the order of the group.
fn group_of(peers: &[Peer], group: &[GroupMember], this: &Member) -> Result<Vec<GroupMember>, Problem> {
    let mut kept: Vec<GroupMember> = Vec::new();
    for (at, peer) in peers.iter().enumerate() {
        let by_id = group.iter().find(|one| one.member.id.to_string() == peer.id);
        // A server and the one that it replaced may share an address: who runs here is this one.
        let has_address = |one: &&GroupMember| one.member.info.address == peer.address;
        let by_address = || {
            let own = group.iter().filter(has_address).find(|one| one.member.id == this.id);
            own.or_else(|| group.iter().filter(has_address).max_by_key(|one| one.voter))
        };
        let found = by_id.or_else(by_address).ok_or_else(|| Problem::Unknown {
            number: at + 1,
            address: peer.address.clone(),
            known: names(group),
        })?;
        let mut member = found.member.clone();
        member.info.address.clone_from(&peer.address);
        if !kept.iter().any(|one| one.member.id == member.id) {
            kept.push(GroupMember { member, voter: !peer.non_voter });
        }
    }
    kept.sort_by_key(|server| server.member.id);
    if !kept.iter().any(|one| one.member.id == this.id) {
        return Err(Problem::NotThis(this.clone()));
    }
    if !kept.iter().any(|one| one.voter) {
        return Err(Problem::NoVoter);
    }
    Ok(kept)
}

#[cfg(test)]
mod tests {
    use raft::{NodeInfo, ServerId};

    use super::*;

    /// Returns the servers that are kept out of three, the first of which reads the file.
    fn kept(text: &str) -> String {
        let member = |id: u64| Member {
            id: ServerId(id),
            info: NodeInfo {
                name: format!("s{id}"),
                address: format!("10.0.0.{id}:4647"),
                http_address: String::new(),
            },
        };
        let group: Vec<GroupMember> =
            (1..=3).map(|id| GroupMember { member: member(id), voter: true }).collect();
        let read = serde_json::from_str::<Vec<Peer>>(text).map_err(Problem::Json);
        match read.and_then(|peers| group_of(&peers, &group, &member(1))) {
            Ok(kept) => {
                let one =
                    |one: &GroupMember| format!("{}{}", one.member, if one.voter { "" } else { " no vote" });
                kept.iter().map(one).collect::<Vec<_>>().join(" + ")
            }
            Err(problem) => problem.to_string(),
        }
    }

    #[test]
    fn both_formats_of_nomad_are_read_and_addresses_decide_where_ids_are_not_known() {
        let (first, second) =
            ("s1 (0000000000000001, 10.0.0.1:4647)", "s2 (0000000000000002, 10.0.0.2:4647)");
        assert_eq!(kept(r#"["10.0.0.1:4647"]"#), first);
        assert_eq!(
            kept(r#"["10.0.0.2:4647", "10.0.0.1:4647", "10.0.0.1:4647"]"#),
            format!("{first} + {second}")
        );
        let full = r#"[{"id": "adf4238a-882b-9ddc-4a9d-5b6758e4159e", "address": "10.0.0.1:4647", "non_voter": false},
                       {"id": "0000000000000002", "address": "10.0.9.9:4647", "non_voter": true}]"#;
        assert_eq!(kept(full), format!("{first} + s2 (0000000000000002, 10.0.9.9:4647) no vote"));
    }

    #[test]
    fn a_wrong_file_is_refused_with_its_place() {
        for (text, problem) in [
            ("[\n  \"10.0.0.1:4647\",\n  7\n]", "expected an address such as \"10.0.0.1:4647\""),
            ("[\n  \"10.0.0.1:4647\",\n  7\n]", "at line 3 column 3"),
            (r#"[{"id": "1"}]"#, "missing field `address`"),
            (
                r#"["10.0.0.1:4647", "10.0.0.7:4647"]"#,
                "entry 2 (10.0.0.7:4647) is not a server of this cluster",
            ),
            (r#"["10.0.0.2:4647"]"#, "it does not name this server, s1"),
            ("[]", "it does not name this server, s1"),
            (r#"[{"address": "10.0.0.1:4647", "non_voter": true}]"#, "no server that has a vote"),
        ] {
            assert!(kept(text).contains(problem), "{text}: {}", kept(text));
        }
    }
}
