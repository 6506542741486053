//! The certificates of a running mesh, before other programs and other nodes.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};

use mesh::config::{Credentials, Routes};
use mesh::fixture::{Peer, RunningProxy, Side, endpoint, free_port, inbound, local, upstream};
use model::link::{ClientMessage, LINK_VERSION, ServerMessage};
use server::{CLIENT_FRAME, FromServer, ToServer};
use wire::{Connection, Endpoint, EndpointConfig, Expect, Region};

use super::hosts::{Alloc, Hosts, SERVER, until};
use crate::process::binary;

pub(super) fn other_proxies_accept_them(web: &Credentials, api: &Credentials) {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let target = server.local_addr().unwrap().port();
    std::thread::spawn(move || {
        server
            .incoming()
            .flatten()
            .for_each(|stream| drop(std::io::copy(&mut (&stream).take(4), &mut &stream)))
    });
    let echoes = |port| {
        let (mut stream, mut answer) = (TcpStream::connect(local(port)).unwrap(), [0; 4]);
        stream.write_all(b"ping").and_then(|()| stream.read_exact(&mut answer)).is_ok()
    };

    for (peer, expected_caller, accepts) in
        [(Peer::Envoy, "web", true), (Peer::Envoy, "admin", false), (Peer::HaProxy, "web", true)]
    {
        let (port, mesh_port) = (free_port(), free_port());
        let routes = Routes { endpoints: vec![endpoint("api", mesh_port)], intentions: Vec::new() };
        let called = peer.start(Side::CalledBy(expected_caller), mesh_port, target, api);
        let _caller = RunningProxy::start(&binary(), "web", vec![upstream(port, "api")], web, &routes);
        assert_eq!(echoes(port), accepts, "{peer:?} for {expected_caller}: {}", called.log());
    }
    for peer in [Peer::Envoy, Peer::HaProxy] {
        let (port, mesh_port) = (free_port(), free_port());
        let called =
            RunningProxy::start(&binary(), "api", vec![inbound(mesh_port, target)], api, &Routes::default());
        let _caller = peer.start(Side::Calling("api"), port, mesh_port, web);
        assert!(echoes(port), "{peer:?} as the caller: {}", called.process.log());
    }
}

/// Returns the CA, the certificate and the key of the second client's agent.
fn of_agent(hosts: &Hosts) -> [String; 3] {
    let text = fs::read_to_string(hosts.data_dir("client2").join("region.json")).unwrap();
    let membership: serde_json::Value = serde_json::from_str(&text).unwrap();
    ["authority", "certificate", "key"].map(|part| membership[part].as_str().unwrap().to_owned())
}

pub(super) fn those_of_agents_are_refused(hosts: &Hosts, api: &Alloc) {
    let file = hosts.dir.write("agent.pem", &of_agent(hosts)[1..].concat());
    let call = format!(
        "curl -k --noproxy '*' -m 5 --cert {} https://{}",
        file.display(),
        api.published("connect-proxy-api")
    );
    assert_ne!(hosts.sh("client2", &call).code, 0);

    let line = "default/api at 10.77.0.2: its certificate names no service and is not";
    until(|| api.proxy_log("api").contains(line));
}

pub(super) fn another_node_gets_none(hosts: &mut Hosts, api: &Alloc) {
    let [authority, certificate, key] = of_agent(hosts);
    let credentials = wire::Credentials::from_pem(&authority, &certificate, &key).unwrap();
    let node = Box::new(model::Node { pool: "idle".into(), ..testkit::node(7) });
    let register = ClientMessage::Register { version: 1, newest: LINK_VERSION, node, introduction: None };
    let request = ClientMessage::MeshCertificates {
        alloc: api.id.parse().unwrap(),
        service: "api".into(),
        public_key: Vec::new().into(),
    };

    let ask = async {
        let endpoint =
            Endpoint::dial_only(EndpointConfig::new("0.0.0.0:0".parse().unwrap()), &credentials).unwrap();
        let expect = Expect::server(Region::new("global").unwrap());
        let connection: Connection<wire::Client> =
            endpoint.dial("10.77.0.100:4647".parse().unwrap(), &expect).await.unwrap();
        let call =
            async |message| wire::frame::call(&connection, &ToServer(message), CLIENT_FRAME).await.unwrap();
        let _: FromServer = call(register).await;
        call(request).await
    };
    let host = File::open(hosts.wires.namespace("client2")).unwrap();
    let on_host = || Ok(tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(ask));
    let FromServer(answer) = sandbox::network::inside(&host, on_host).unwrap();

    let reason = format!("allocation {} does not run on this node", api.id);
    assert_eq!(answer, ServerMessage::Refused { reason: reason.as_str().into() });
    until(|| {
        hosts
            .agent_log(SERVER)
            .lines()
            .any(|line| line.contains("refused a mesh certificate") && line.contains(&reason))
    });
}
