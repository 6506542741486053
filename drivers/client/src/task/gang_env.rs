//! The variables that tell a member of a gang its rank, and where the others are.

use std::collections::BTreeMap;

use model::{GangGroups, Peer, Roster};

use super::env::address;
use super::interpolate::clean;

/// Returns the variables of the member with `rank`. Without a roster, as while it stops, they name no peers.
pub(super) fn variables(
    gang: &GangGroups<'_>,
    rank: u32,
    roster: Option<&Roster>,
) -> BTreeMap<String, String> {
    let mut env = BTreeMap::new();
    let mut put = |name: &str, value: String| env.insert(format!("NOMAD_GANG_{name}"), value);
    put("RANK", rank.to_string());
    put("SIZE", gang.size().to_string());

    let peers = roster.map_or(&[][..], |roster| &roster.peers);
    if let Some(leader) = peers.first() {
        put("LEADER_IP", leader.ip.to_string());
        for port in &leader.ports {
            put(&format!("LEADER_PORT_{}", clean(&port.label)), port.port.to_string());
        }
    }

    if !peers.is_empty() && gang.size() <= Roster::MAX_PEERS {
        put("PEERS", list(peers, |peer| Some(peer.ip.to_string())));

        let labels: std::collections::BTreeSet<_> =
            peers.iter().flat_map(|peer| &peer.ports).map(|port| &port.label).collect();
        for label in labels {
            let address_of = |peer: &Peer| {
                peer.ports.iter().find(|port| port.label == *label).map(|port| address(&port.ip, port.port))
            };
            put(&format!("ADDRS_{}", clean(label)), list(peers, address_of));
        }
    }
    env
}

fn list(peers: &[Peer], value: impl Fn(&Peer) -> Option<String>) -> String {
    peers.iter().filter_map(value).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use model::{Gang, PeerPort, TaskGroup};

    use super::*;

    fn lines(count: i64, peers: &[(&str, u16)]) -> Vec<String> {
        let peer = |&(ip, port): &(&str, u16)| Peer {
            ip: ip.into(),
            ports: vec![PeerPort { label: "rendez-vous".into(), ip: ip.into(), port }],
        };
        let groups = [TaskGroup { count, ..TaskGroup::default() }];
        let gang = GangGroups { rules: &Gang::default(), groups: &groups, first: 0 };

        let env = variables(&gang, 1, Some(&Roster { peers: peers.iter().map(peer).collect() }));
        env.into_iter().map(|(name, value)| format!("{name}={value}")).collect()
    }

    #[test]
    fn peers_are_listed_by_rank() {
        let expected = [
            "NOMAD_GANG_ADDRS_rendez_vous=10.0.0.7:20001,[fd00::2]:20002",
            "NOMAD_GANG_LEADER_IP=10.0.0.7",
            "NOMAD_GANG_LEADER_PORT_rendez_vous=20001",
            "NOMAD_GANG_PEERS=10.0.0.7,fd00::2",
            "NOMAD_GANG_RANK=1",
            "NOMAD_GANG_SIZE=2",
        ];
        assert_eq!(lines(2, &[("10.0.0.7", 20_001), ("fd00::2", 20_002)]), expected);
    }

    #[test]
    fn a_large_gang_gets_its_leader_instead_of_a_partial_list() {
        let expected = [
            "NOMAD_GANG_LEADER_IP=10.0.0.7",
            "NOMAD_GANG_LEADER_PORT_rendez_vous=20001",
            "NOMAD_GANG_RANK=1",
            "NOMAD_GANG_SIZE=513",
        ];
        assert_eq!(lines(513, &[("10.0.0.7", 20_001)]), expected);
    }
}
