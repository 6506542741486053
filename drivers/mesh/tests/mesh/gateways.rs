//! Exposed paths, and ingress and terminating gateways.

use std::convert::Infallible;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;

use http_body_util::{BodyExt as _, Full};
use hyper::body::Bytes;
use hyper_util::rt::{TokioExecutor, TokioIo};
use mesh::config::{
    Backend, Destination, HeaderEdits, HttpRoute, HttpRule, LinkedService, LinkedTls, Purpose, Routes,
};
use mesh::fixture::{
    Authority, RunningProxy, endpoint, free_port, inbound, listener, local, service, upstream,
};

use crate::rig::{await_line, connect, deny, echo_server, echoes, server, start};

fn read_head(reader: &mut BufReader<&TcpStream>) -> String {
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

fn sidecar(authority: &Authority, name: &str, target: u16) -> (RunningProxy, u16) {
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
    assert_eq!(status(&connect(port), "/", "Host: any.example.test"), "403");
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
