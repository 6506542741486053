//! A server's last contact with its leader.

use std::time::Duration;

use http_api::Contact;
use server::Server;

/// The silence after which a leader counts as unknown.
pub(crate) const FRESH: Duration = Duration::from_secs(2);
/// The last contact of a server that has heard from no leader since its start: the longest time that Nomad's clients can parse.
const NEVER_MS: u64 = 9_223_372_036_854;

/// Returns the freshness of a server's state. A leader counts as unknown if no quorum confirms it or if it has gone silent.
pub(crate) fn contact_of(server: &Server) -> Contact {
    let status = server.view().status;
    let leads = status.leader.as_ref().is_some_and(|leader| leader.id == status.id);
    let ago = status.leader_contact();
    let fresh = ago.is_some_and(|ago| ago <= FRESH);
    let shown = if leads && fresh { Some(Duration::ZERO) } else { ago };
    Contact {
        known_leader: status.leader.is_some() && fresh,
        last_contact_ms: shown.map_or(NEVER_MS, |ago| u64::try_from(ago.as_millis()).unwrap_or(NEVER_MS)),
    }
}
