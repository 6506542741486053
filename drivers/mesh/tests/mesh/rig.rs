//! Servers, callers and pairs of proxies.

use std::io::{self, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use harness::wait_for;
use mesh::config::{Credentials, Endpoint, Listener, Routes};
use mesh::fixture::{Authority, RunningProxy, endpoint, free_port, inbound, local, service, upstream};
use model::{Intention, IntentionAction};

pub(crate) fn start(
    name: &str,
    listeners: Vec<Listener>,
    credentials: &Credentials,
    endpoints: Vec<Endpoint>,
) -> RunningProxy {
    let routes = Routes { endpoints, intentions: Vec::new() };
    RunningProxy::start(&std::env::current_exe().unwrap(), name, listeners, credentials, &routes)
}

/// Starts a server that handles each connection on a thread, and returns its port.
pub(crate) fn server(handle: impl Fn(TcpStream) -> io::Result<()> + Clone + Send + 'static) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let handle = handle.clone();
            std::thread::spawn(move || handle(stream));
        }
    });
    port
}

pub(crate) fn echo_server() -> u16 {
    server(|stream| io::copy(&mut &stream, &mut &stream).map(drop))
}

pub(crate) fn connect(port: u16) -> TcpStream {
    let stream = TcpStream::connect(local(port)).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    stream
}

pub(crate) fn echoes(mut stream: &TcpStream) -> bool {
    let mut answer = [0; 4];
    stream.write_all(b"ping").and_then(|()| stream.read_exact(&mut answer)).is_ok() && answer == *b"ping"
}

pub(crate) fn deny(source: &str, destination: &str) -> Routes {
    let (source, destination) = (service(source), service(destination));
    let intention = Intention { source, destination, action: IntentionAction::Deny, description: "".into() };
    Routes { intentions: vec![intention], endpoints: Vec::new() }
}

#[track_caller]
pub(crate) fn await_line(proxy: &RunningProxy, text: &str) {
    wait_for(text, || proxy.process.log().contains(text));
}

/// `web` with an upstream `api`.
pub(crate) struct Pair {
    pub(crate) authority: Authority,
    pub(crate) web: RunningProxy,
    pub(crate) api: RunningProxy,
    /// The port of the upstream.
    pub(crate) port: u16,
    /// The port of the sidecar of `api`.
    pub(crate) mesh_port: u16,
}

impl Pair {
    pub(crate) fn to(target: u16) -> Self {
        let (authority, port, mesh_port) = (Authority::default(), free_port(), free_port());
        let api = start("api", vec![inbound(mesh_port, target)], &authority.issue(&["api"]), Vec::new());
        let web = start(
            "web",
            vec![upstream(port, "api")],
            &authority.issue(&["web"]),
            vec![endpoint("api", mesh_port)],
        );
        Self { authority, web, api, port, mesh_port }
    }
}
