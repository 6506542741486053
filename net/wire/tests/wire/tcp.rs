//! Connections by TCP. The server's TCP port has another address than its UDP port, so UDP gets no answer there.

use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
use wire::{Accepted, Carrier, DialError, EndpointConfig, Expect, Http, Raft, Role, frame};

use crate::cluster::{Agent, Cluster, connect, region};

const CAP: usize = 16 << 20;

fn tcp_server(cluster: &Cluster, change: impl Fn(&mut EndpointConfig)) -> Agent {
    let mut server = cluster.agent_with(Role::Server, "global", change);
    server.addr = std::net::TcpListener::bind("127.0.0.2:0").unwrap().local_addr().unwrap();
    server.listener.listen_on_tcp(server.addr).unwrap();
    server
}

/// Accepts in the background, and keeps the connections.
fn keep_accepting(mut server: Agent) -> std::net::SocketAddr {
    tokio::spawn(async move {
        let mut open = Vec::new();
        while let Some(accepted) = server.listener.next().await {
            open.push(accepted);
        }
    });
    server.addr
}

#[tokio::test]
async fn without_udp_a_connection_falls_back_and_carries_its_last_words() {
    let cluster = Cluster::new();
    let (mut server, peer) = (tcp_server(&cluster, |_| ()), cluster.agent(Role::Server, "global"));
    let (dialled, Accepted::Http(accepted)) = connect::<Http>(&peer.endpoint, &mut server).await else {
        panic!("not HTTP")
    };
    assert_eq!([dialled.carrier(), accepted.carrier()], [Carrier::Tcp; 2]);
    assert_eq!((dialled.remote_address(), accepted.remote_address().ip()), (server.addr, peer.addr.ip()));

    tokio::spawn(frame::serve_bytes(accepted, CAP, async |bytes| Ok(bytes)));
    let mut bytes = vec![0; 8 << 20];
    fastrand::Rng::with_seed(1).fill(&mut bytes);
    assert!(frame::call_bytes(&dialled, &bytes, CAP).await.unwrap() == bytes);

    server.endpoint.close("time to go");
    assert!(dialled.closed().await.contains("time to go"));
}

#[tokio::test]
async fn dials_that_give_up_within_the_head_start_get_through_in_the_end() {
    let (cluster, expect) = (Cluster::new(), Expect::server(region("global")));
    let (addr, peer) = (keep_accepting(tcp_server(&cluster, |_| ())), cluster.agent(Role::Server, "global"));
    for _ in 0..200 {
        if let Ok(dialled) =
            timeout(Duration::from_millis(200), peer.endpoint.dial::<Raft>(addr, &expect)).await
        {
            return assert_eq!(dialled.unwrap().carrier(), Carrier::Tcp);
        }
    }
    panic!("consensus would never connect");
}

#[tokio::test]
async fn a_server_that_is_only_slow_keeps_udp() {
    let cluster = Cluster::new();
    let mut server = tcp_server(&cluster, |config| config.addr.set_ip([127, 0, 0, 3].into()));
    let addr = server.endpoint.local_addr().unwrap();
    server.listener.listen_on_tcp(addr).unwrap();
    let (client, expect) = (cluster.agent(Role::Client, "global"), Expect::server(region("global")));

    let late = async {
        tokio::time::sleep(Duration::from_secs(1)).await;
        server.listener.next().await
    };
    let (dialled, _accepted) = tokio::join!(client.endpoint.dial::<wire::Client>(addr, &expect), late);
    assert_eq!(dialled.unwrap().carrier(), Carrier::Udp);
}

#[tokio::test]
async fn certificates_and_roles_are_checked_as_by_udp() {
    let (cluster, expect) = (Cluster::new(), Expect::server(region("global")));
    let addr = keep_accepting(tcp_server(&cluster, |_| ()));

    let error = cluster.agent(Role::Client, "global").endpoint.dial::<Raft>(addr, &expect).await.unwrap_err();
    assert!(error.to_string().contains("a client may not speak"), "{error}");
    let error =
        Cluster::new().agent(Role::Server, "global").endpoint.dial::<Raft>(addr, &expect).await.unwrap_err();
    assert!(matches!(error, DialError::WrongPeer { .. }), "{error}");
}

#[tokio::test]
async fn udp_and_tcp_share_the_limit_of_an_address() {
    let (cluster, expect) = (Cluster::new(), Expect::server(region("global")));
    let server = tcp_server(&cluster, |config| config.limits.per_address = 1);
    let (udp, tcp) = (server.endpoint.local_addr().unwrap(), keep_accepting(server));

    let client = cluster.agent(Role::Client, "global");
    let _first = client.endpoint.dial::<Http>(tcp, &expect).await.unwrap();
    for addr in [udp, tcp] {
        let error = client.endpoint.dial::<Http>(addr, &expect).await.unwrap_err();
        assert!(matches!(error, DialError::Busy { .. }), "{error}");
    }
}

#[tokio::test]
async fn a_connection_ends_with_its_stream() {
    let cluster = Cluster::new();
    let mut server = tcp_server(&cluster, |_| ());
    let balancer = TcpListener::bind("127.0.0.2:0").await.unwrap();
    let behind = std::mem::replace(&mut server.addr, balancer.local_addr().unwrap());
    let relay = tokio::spawn(async move {
        tokio::io::copy_bidirectional(&mut balancer.accept().await?.0, &mut TcpStream::connect(behind).await?)
            .await
    });
    let laptop = cluster.agent_with(Role::Client, "global", |config| {
        (config.roams, config.carrier) = (true, Some(Carrier::Tcp))
    });
    let (dialled, Accepted::Http(accepted)) = connect::<Http>(&laptop.endpoint, &mut server).await else {
        panic!("not HTTP")
    };

    relay.abort();
    assert_eq!([dialled.closed().await, accepted.closed().await], ["closed"; 2], "and not timed out");
}

#[tokio::test]
async fn random_and_silent_streams_are_closed_and_harm_nobody() {
    let cluster = Cluster::new();
    let addr =
        keep_accepting(tcp_server(&cluster, |config| config.limits.handshake = Duration::from_secs(2)));
    let streams = (0..200).map(async |seed| {
        let (mut rng, mut bytes) = (fastrand::Rng::with_seed(seed), Vec::new());
        for _ in 0..rng.u8(..20) {
            let length = rng.u16(6..1_500);
            let mut packet = vec![0; length.into()];
            rng.fill(&mut packet);
            if rng.bool() {
                // The start of a first packet.
                packet[..6].copy_from_slice(&[0xc0, 0, 0, 0, 1, 8]);
            }
            bytes.extend(length.to_be_bytes().into_iter().chain(packet));
        }

        let mut stream = TcpStream::connect(addr).await.unwrap();
        // Either fails if the server has hung up.
        stream.write_all(&bytes[..rng.usize(..=bytes.len())]).await.ok();
        let ended = timeout(Duration::from_mins(1), stream.read_to_end(&mut Vec::new())).await.is_ok();
        assert!(ended, "seed {seed}");
    });
    futures::future::join_all(streams).await;

    wire::endpoint::probe_tcp(None, addr).await.unwrap();
    cluster
        .agent(Role::Client, "global")
        .endpoint
        .dial::<Http>(addr, &Expect::server(region("global")))
        .await
        .unwrap();
}

#[tokio::test]
async fn a_port_that_the_system_chooses_is_free_for_tcp_too() {
    // With so many ephemeral ports taken, one of 200 endpoints would all but certainly meet one.
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile);
    let raised = rustix::process::Rlimit { current: limit.maximum, ..limit };
    rustix::process::setrlimit(rustix::process::Resource::Nofile, raised).unwrap();
    let _taken: Vec<_> = (0..2_000).map(|_| std::net::TcpListener::bind("127.0.0.1:0").unwrap()).collect();

    let cluster = Cluster::new();
    for _ in 0..200 {
        let mut server = cluster.agent(Role::Server, "global");
        server.listener.listen_on_tcp(server.addr).unwrap();
    }
}
