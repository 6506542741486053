//! A namespace that drops bridge traffic from the others.

use super::hosts::{Alloc, Hosts, until};
use super::jobs::{group, job, task};

/// Port 80 is published, and 81 is not.
const SERVERS: &str = "busybox httpd -p 81 -h local; exec busybox httpd -f -p 80 -h local";
const PAGE: &str = "template {\ndestination = \"local/index.html\"\ndata = \"page\"\n}";

fn start(hosts: &Hosts, namespace: &str, id: &str) -> Alloc {
    let server = group("g", "port \"http\" { to = 80 }", &task(SERVERS, PAGE));
    let alloc = hosts.run(namespace, id, &job(namespace, id, &[server]), 1).remove(0);
    until(|| alloc.curl("127.0.0.1:80").is_some());
    alloc
}

fn reaches(from: &Alloc, to: &Alloc) -> bool {
    from.curl(&format!("--connect-timeout 0.5 {}:81", to.address())).is_some()
}

pub(crate) fn drops_other_namespaces() {
    let mut hosts = Hosts::start("", 1);
    hosts.cli("namespace apply bank").expect(0);
    let (old, stranger) = (start(&hosts, "bank", "old"), start(&hosts, "default", "stranger"));
    assert!(reaches(&stranger, &old));

    hosts.cli("namespace apply -isolate-network bank").expect(0);
    until(|| !reaches(&stranger, &old));
    let new = start(&hosts, "bank", "new");
    // With and without the host's firewall seeing bridged packets.
    for filters in [0, 1] {
        hosts.sh("client1", &format!("echo {filters} > /proc/sys/net/bridge/bridge-nf-call-iptables"));
        assert!(reaches(&old, &new) && reaches(&new, &old) && reaches(&new, &stranger));
        assert!(!reaches(&stranger, &new));
        assert!(
            stranger.curl(&new.published("http")).is_some()
                && new.curl(&stranger.published("http")).is_some()
        );
    }
    hosts.sh("client1", &format!("curl -sf --noproxy '*' {}:81", new.address())).expect(0);

    let link_local = new.sh("ip -6 -o addr show eth0 | grep -o 'fe80[^/]*'").stdout;
    assert_eq!(
        stranger.curl(&format!("--connect-timeout 0.5 'http://[{}%25eth0]:81'", link_local.trim())),
        None
    );
    stranger.sh(&format!("ip route add {} via 172.26.64.1", new.address())).expect(0);
    assert!(!reaches(&stranger, &new), "through the gateway");
    let masqueraded = format!(
        "nft 'add table ip engine; add chain ip engine out {{ type nat hook postrouting priority 99; }}; add rule ip engine out ip daddr {} masquerade'",
        old.address()
    );
    hosts.sh("client1", &masqueraded).expect(0);
    let from_outside =
        format!("ip route add {0} via 10.77.0.1; curl -sf --noproxy '*' -m 1 {0}:81", old.address());
    assert_ne!(hosts.sh("server", &from_outside).code, 0, "from a network that is masqueraded");
    hosts.sh("client1", "nft delete table ip engine").expect(0);

    hosts.kill_agent("client1");
    assert!(!reaches(&stranger, &old));
    hosts.start_agent("client1");
    hosts.cli("namespace apply -isolate-network=false bank").expect(0);
    until(|| reaches(&stranger, &old));
}
