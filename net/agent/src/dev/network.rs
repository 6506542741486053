//! Networks of a dev cluster's clients: ports on loopback, and a bridge each that only this machine can reach.

use std::net::Ipv4Addr;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;

use os::host::LOOPBACK;

/// The directory in a cluster's own where its Docker networks are recorded.
pub(super) const DOCKER_NETWORKS: &str = "docker-networks";
const FIRST_SUBNET: Ipv4Addr = Ipv4Addr::new(172, 26, 80, 0);
/// The bridges of dev clusters, Docker and Podman.
const LOCAL_BRIDGES: &[&str] = &["nd*", "docker0", "podman*"];
/// No process id reaches this number.
const PID_LIMIT: u32 = 1 << 22;

/// Returns the name of a client's bridge. `cluster` is the process id, or the [`lasting_id`].
pub(super) fn bridge(cluster: u32, number: usize) -> String {
    format!("nd{cluster}-{number}")
}

/// Returns the id of a cluster that is kept in `dir`. After a crash, it must find the bridges of its running tasks again.
pub(super) fn lasting_id(dir: &Path) -> u32 {
    let hash =
        dir.as_os_str().as_bytes().iter().fold(0, |hash, byte| model::splitmix(hash ^ u64::from(*byte)));
    PID_LIMIT + hash as u32 % PID_LIMIT
}

/// Gives a client its bridge, with a small subnet so that several clusters of one host rarely meet.
pub(super) fn configure(client: &mut client::Config, cluster: u32, number: usize) {
    let subnet = (cluster % 16 * 4 + u32::try_from(number % 64).unwrap_or(0)) % 64;
    client.network.bridge = bridge(cluster, number);
    client.network.subnet = Ipv4Addr::from(u32::from(FIRST_SUBNET) + subnet * 64);
    client.network.prefix = 26;

    // A configuration that names another interface wants its tasks to be reached from there.
    let interface = client.resources.network_interface.get_or_insert_with(|| LOOPBACK.to_owned());
    client.network.private_to = (*interface == LOOPBACK).then_some(LOCAL_BRIDGES);
}
