//! Exposed paths, and ingress and terminating gateways.

use std::convert::Infallible;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::sync::{Arc, Barrier};

use http_body_util::{BodyExt as _, Full};
use hyper::body::Bytes;
use hyper_util::rt::{TokioExecutor, TokioIo};
use mesh::config::{
    Backend, Destination, HeaderEdits, HttpRoute, HttpRule, LinkedService, LinkedTls, Purpose, Routes,
};
use mesh::fixture::{
    Authority, RunningProxy, endpoint, free_port, gateway, inbound, listener, local, service, upstream,
};
use rustix::process::{Pid, Signal, kill_process};

use crate::rig::{await_line, connect, deny, echo_server, echoes, server, start};

pub(crate) fn read_head(reader: &mut BufReader<&TcpStream>) -> String {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") && reader.read_line(&mut head).is_ok_and(|length| length > 0) {}
    head
}

/// Starts a server that answers with its name and the head of the request. After an upgrade it echoes.
fn web_server(name: &'static str) -> u16 {
    server(move |stream| {
        let mut reader = BufReader::new(&stream);
        loop {
            let head = read_head(&mut reader);
            if head.is_empty() {
                return Ok(());
            }
            if head.to_lowercase().contains("upgrade: echo") {
                (&stream).write_all(b"HTTP/1.1 101 Go\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n")?;
                return std::io::copy(&mut reader, &mut &stream).map(drop);
            }
            let body = format!("{name} {head}");
            (&stream).write_all(
                format!("HTTP/1.1 200 OK\r\nServer: test\r\nContent-Length: {}\r\n\r\n{body}", body.len())
                    .as_bytes(),
            )?;
        }
    })
}

/// Sends a request, and returns the head and the body of the answer.
fn ask(mut stream: &TcpStream, target: &str, headers: &str) -> (String, String) {
    stream.write_all(format!("GET {target} HTTP/1.1\r\n{headers}\r\n\r\n").as_bytes()).unwrap();
    let mut reader = BufReader::new(stream);
    let head = read_head(&mut reader).to_lowercase();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = String::new();
    reader.take(length.unwrap_or(0)).read_to_string(&mut body).unwrap();
    (head, body)
}

fn status(stream: &TcpStream, target: &str, headers: &str) -> String {
    ask(stream, target, headers).0[9..12].to_owned()
}

fn route(rule: HttpRule) -> HttpRoute {
    HttpRoute {
        rule,
        http2: false,
        request_headers: HeaderEdits::default(),
        response_headers: HeaderEdits::default(),
    }
}

fn by_host(host: &str, name: &str) -> HttpRoute {
    route(HttpRule::Ingress { hosts: vec![host.to_owned()], destination: Destination::new(service(name)) })
}

pub(crate) fn sidecar(authority: &Authority, name: &str, target: u16) -> (RunningProxy, u16) {
    let port = free_port();
    (start(name, vec![inbound(port, target)], &authority.issue(&[name]), Vec::new()), port)
}

pub(crate) fn expose() {
    let (port, rule) =
        (free_port(), HttpRule::Expose { path: "/health".to_owned(), local: local(web_server("api")) });
    let _api = start(
        "api",
        vec![listener(port, Purpose::Http(vec![route(rule)]))],
        &Authority::default().issue(&["api"]),
        Vec::new(),
    );

    let stream = connect(port);
    for (target, expected) in [
        ("/health", "200"),
        ("/admin", "404"),
        ("/health?full=1", "200"),
        ("/health/../admin", "404"),
        ("/health/", "404"),
        ("//health", "404"),
        ("http://other/admin", "404"),
    ] {
        assert_eq!(status(&stream, target, "Host: api"), expected, "{target}");
    }
    assert_eq!(status(&stream, "/health", "Host: api\r\nConnection: upgrade\r\nUpgrade: echo"), "200");
    assert_eq!(status(&stream, "/admin", "Host: api"), "404");

    // The proxy may hang up before all is sent.
    (&stream)
        .write_all(format!("GET /health HTTP/1.1\r\nLong: {}\r\n\r\n", "x".repeat(300_000)).as_bytes())
        .ok();
    assert!(!read_head(&mut BufReader::new(&stream)).contains("200"));
}

pub(crate) fn ingress() {
    let (authority, port) = (Authority::default(), free_port());
    let [(_shop, shop), (blog_proxy, blog), (_next, next)] =
        [("shop", "shop"), ("blog", "blog"), ("shop", "next")]
            .map(|(name, says)| sidecar(&authority, name, web_server(says)));

    let mut edited = by_host("Shop.example.test", "shop");
    edited.request_headers.set.insert("X-Via".to_owned(), "gateway".to_owned());
    edited.response_headers.remove.push("Server".to_owned());
    let routes = Purpose::Http(vec![by_host("*.example.test", "blog"), edited]);
    let endpoints = vec![endpoint("shop", shop), endpoint("blog", blog)];
    let gateway = start("edge", vec![listener(port, routes)], &authority.issue(&["edge"]), endpoints);

    let stream = connect(port);
    let (head, body) = ask(&stream, "/cart?id=1", "Host: shop.example.test:8080\r\nX-Via: caller");
    assert!(body.starts_with("shop GET /cart?id=1 HTTP/1.1") && body.contains("X-Via: gateway"), "{body}");
    assert!(!head.contains("server:") && !body.contains("caller"), "{head}{body}");
    assert!(ask(&stream, "/", "Host: any.example.test").1.starts_with("blog "));
    assert_eq!(status(&stream, "/", "Host: example.test"), "404");

    let endpoints = vec![endpoint("shop", next), endpoint("blog", blog)];
    gateway.directory.write_routes(&Routes { endpoints, intentions: Vec::new() }).unwrap();
    assert!(
        ask(&stream, "/", "Host: shop.example.test").1.starts_with("next "),
        "a kept connection follows the routes"
    );
    blog_proxy.directory.write_routes(&deny("edge", "blog")).unwrap();
    harness::wait_for("the denial to close the pooled connection", || {
        status(&stream, "/", "Host: any.example.test") == "403"
    });
}

pub(crate) fn other_protocols() {
    let (authority, port, runtime) =
        (Authority::default(), free_port(), tokio::runtime::Runtime::new().unwrap());
    let grpc_listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
    let (_grpc, grpc) = sidecar(&authority, "grpc", grpc_listener.local_addr().unwrap().port());
    let (_chat, chat) = sidecar(&authority, "chat", web_server("chat"));
    let routes =
        Purpose::Http(vec![by_host("chat", "chat"), HttpRoute { http2: true, ..by_host("grpc", "grpc") }]);
    let endpoints = vec![endpoint("chat", chat), endpoint("grpc", grpc)];
    let _gateway = start("edge", vec![listener(port, routes)], &authority.issue(&["edge"]), endpoints);

    let stream = connect(port);
    assert_eq!(status(&stream, "/", "Host: chat\r\nConnection: Upgrade\r\nUpgrade: echo"), "101");
    assert!(echoes(&stream));

    runtime.spawn(async move {
        let with_trailers = hyper::service::service_fn(|_| async {
            let trailers =
                http::HeaderMap::from_iter([("grpc-status".parse().unwrap(), "0".parse().unwrap())]);
            let body = Full::new(Bytes::from("pong")).with_trailers(async { Some(Ok(trailers)) });
            Ok::<_, Infallible>(http::Response::new(body))
        });
        let stream = TokioIo::new(grpc_listener.accept().await.unwrap().0);
        hyper::server::conn::http2::Builder::new(TokioExecutor::new())
            .serve_connection(stream, with_trailers)
            .await
    });
    let answer = runtime.block_on(async {
        let stream = TokioIo::new(tokio::net::TcpStream::connect(local(port)).await.unwrap());
        let (mut sender, connection) =
            hyper::client::conn::http2::handshake(TokioExecutor::new(), stream).await.unwrap();
        tokio::spawn(connection);
        let request =
            http::Request::post("http://grpc/Echo/Ping").body(Full::new(Bytes::from("ping"))).unwrap();
        sender.send_request(request).await.unwrap().collect().await.unwrap()
    });
    assert_eq!(answer.trailers().unwrap()["grpc-status"], "0");
    assert_eq!(answer.to_bytes(), "pong");
}

pub(crate) fn terminating() {
    let (authority, outside) = (Authority::default(), Authority::default());
    // A sidecar of another CA is a server that requires a client certificate.
    let (_vault, vault) = sidecar(&outside, "vault", echo_server());
    let tls = |server_name: &str| LinkedTls {
        ca_file: Some("ca.pem".into()),
        identity: Some(("own.pem".into(), "own.key".into())),
        server_name: Some(server_name.to_owned()),
    };
    let links = [("db", None), ("vault", Some(tls("localhost"))), ("misnamed", Some(tls("other.test")))];
    let linked =
        links.clone().map(|(name, tls)| LinkedService { destination: Destination::new(service(name)), tls });

    let (port, names) = (free_port(), links.map(|(name, _)| name));
    let endpoints =
        vec![endpoint("db", echo_server()), endpoint("vault", vault), endpoint("misnamed", vault)];
    let listeners = vec![listener(port, Purpose::Inbound(Backend::Linked(linked.into())))];
    let gateway = start("out", listeners, &authority.issue(&names), endpoints.clone());
    let own = outside.issue(&["gateway"]);
    for (file, text) in
        [("ca.pem", &own.roots), ("own.pem", &own.certificates["gateway"]), ("own.key", &own.key)]
    {
        files::write_atomic_unsynced(&gateway.alloc_dir.join(file), text, 0o644).unwrap();
    }

    let ports = names.map(|_| free_port());
    let upstreams = ports.iter().zip(names).map(|(port, name)| upstream(*port, name)).collect();
    let _web =
        start("web", upstreams, &authority.issue(&["web"]), names.map(|name| endpoint(name, port)).into());
    assert_eq!(ports.map(|port| echoes(&connect(port))), [true, true, false]);
    await_line(&gateway, "cannot pass default/web on to default/misnamed: invalid peer certificate");

    gateway.directory.write_routes(&Routes { endpoints, ..deny("web", "db") }).unwrap();
    assert_eq!([ports[0], ports[1]].map(|port| echoes(&connect(port))), [false, true]);
}

/// Starts a gateway whose instances of `api` have these ports.
pub(crate) fn edge(authority: &Authority, hosts: &[&str], instances: &[u16]) -> (RunningProxy, u16) {
    let (port, endpoints) = (free_port(), instances.iter().map(|port| endpoint("api", *port)).collect());
    (start("edge", vec![gateway(port, hosts, false)], &authority.issue(&["edge"]), endpoints), port)
}

pub(crate) fn shared_connections() {
    let authority = Authority::default();
    let (api, instance) = sidecar(&authority, "api", web_server("api"));
    let (gateway, port) = edge(&authority, &["*.p.test:8080"], &[instance, free_port()]);

    let visitors: Vec<TcpStream> = (0..100).map(|_| connect(port)).collect();
    for (number, visitor) in visitors.iter().enumerate() {
        assert_eq!(status(visitor, "/", &format!("Host: v{number}.p.test:8080")), "200");
    }
    assert_eq!(status(&visitors[0], "/", "Host: v.p.test:8081"), "404");

    let counts = |proxy: &RunningProxy| proxy.directory.counts().unwrap_or_default();
    harness::wait_for("the counters", || counts(&gateway).requests == 101 && counts(&api).connections > 0);
    assert!(
        counts(&api).connections < 10 && counts(&gateway).open == 100,
        "{:?}",
        [&api, &gateway].map(counts)
    );
}

pub(crate) fn draining() {
    let (authority, steps) = (Authority::default(), Arc::new(Barrier::new(2)));
    let in_server = Arc::clone(&steps);
    let slow = server(move |mut stream| {
        read_head(&mut BufReader::new(&stream));
        in_server.wait();
        in_server.wait();
        stream.write_all(b"HTTP/1.1 204 Late\r\n\r\n")
    });
    let (_api, instance) = sidecar(&authority, "api", slow);
    let (gateway, port) = edge(&authority, &["api"], &[instance]);
    let pid = gateway.process.pid();
    let signal = |signal| kill_process(Pid::from_raw(pid.cast_signed()).unwrap(), signal).unwrap();

    [Signal::HUP, Signal::USR1, Signal::USR2].into_iter().for_each(signal);
    let mut idle = connect(port);
    assert_eq!(status(&idle, "/", "Host: other"), "404");
    let request = std::thread::spawn(move || status(&connect(port), "/", "Host: api"));
    steps.wait();

    signal(Signal::INT);
    assert_eq!(idle.read(&mut [0]).unwrap(), 0);
    harness::wait_for("the port to close", || TcpStream::connect(local(port)).is_err());
    steps.wait();
    assert_eq!(request.join().unwrap(), "204");
    harness::wait_for("its end", || {
        std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap().contains(") Z ")
    });
}

pub(crate) fn self_signed_service() {
    let (authority, key) = (Authority::default(), rcgen::KeyPair::generate().unwrap());
    // As `openssl req -x509` makes it.
    let mut params = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    let certificate = params.self_signed(&key).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config = rustls::ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth();
    let config = Arc::new(config.with_single_cert(vec![certificate.der().clone()], key.into()).unwrap());
    let outside = server(move |stream| {
        let mut stream =
            rustls::StreamOwned::new(rustls::ServerConnection::new(Arc::clone(&config)).unwrap(), stream);
        stream.read_exact(&mut [0; 4]).and_then(|()| stream.write_all(b"ping"))
    });

    let tls = Some(LinkedTls { ca_file: Some("ca.pem".into()), identity: None, server_name: None });
    let linked = Backend::Linked(vec![LinkedService { destination: Destination::new(service("db")), tls }]);
    let (port, mesh_port) = (free_port(), free_port());
    let gateway = start(
        "out",
        vec![listener(mesh_port, Purpose::Inbound(linked))],
        &authority.issue(&["db"]),
        vec![endpoint("db", outside)],
    );
    files::write_atomic_unsynced(&gateway.alloc_dir.join("ca.pem"), certificate.pem(), 0o644).unwrap();
    let _web =
        start("web", vec![upstream(port, "db")], &authority.issue(&["web"]), vec![endpoint("db", mesh_port)]);
    assert!(echoes(&connect(port)), "{}", gateway.process.log());
}

pub(crate) fn departures() {
    let (authority, (report, abandoned)) = (Authority::default(), std::sync::mpsc::channel());
    let service = server(move |mut stream| {
        if read_head(&mut BufReader::new(&stream)).contains("/quiet") {
            return report.send(stream.read(&mut [0]).unwrap_or(0)).map_err(std::io::Error::other);
        }
        stream.write_all(b"HTTP/1.0 200 OK\r\n\r\nwhole")
    });
    let (_api, instance) = sidecar(&authority, "api", service);
    let (_gateway, port) = edge(&authority, &["api"], &[instance]);

    for (host, expected) in [("api", "whole\r\n0\r\n"), ("other", "no route")] {
        let mut simple = connect(port);
        simple.write_all(format!("GET / HTTP/1.1\r\nHost: {host}\r\n\r\n").as_bytes()).unwrap();
        simple.shutdown(std::net::Shutdown::Write).unwrap();
        assert!(std::io::read_to_string(simple).unwrap().contains(expected));
    }
    connect(port).write_all(b"GET /quiet HTTP/1.1\r\nHost: api\r\n\r\n").unwrap();
    assert_eq!(abandoned.recv_timeout(std::time::Duration::from_mins(1)), Ok(0));
}
