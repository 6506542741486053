//! HTTP exchanges that end early, break or are malformed.

use std::io::{self, BufReader, ErrorKind, Read as _, Write as _};
use std::net::TcpStream;

use mesh::fixture::{Authority, RunningProxy};

use crate::gateways::{edge, read_head, sidecar};
use crate::rig::{connect, server};

/// A gateway before a service that gets the head of one request on each connection.
struct Site {
    port: u16,
    _proxies: [RunningProxy; 2],
}

impl Site {
    fn start(handle: fn(&str, &TcpStream) -> io::Result<()>) -> Self {
        let authority = Authority::default();
        let service = server(move |stream| handle(&next_head(&stream), &stream));
        let (api, instance) = sidecar(&authority, "api", service);
        let (gateway, port) = edge(&authority, &["api", "*.test"], &[instance]);
        Self { port, _proxies: [api, gateway] }
    }

    fn send(&self, request: &str) -> TcpStream {
        let mut stream = connect(self.port);
        stream.write_all(request.as_bytes()).unwrap();
        stream
    }
}

/// Reads a head and nothing after it. Returns it in lowercase.
fn next_head(stream: &TcpStream) -> String {
    read_head(&mut BufReader::with_capacity(1, stream)).to_lowercase()
}

#[track_caller]
fn assert_status(stream: &TcpStream, status: &str) {
    let head = next_head(stream);
    assert_eq!(head.split(' ').nth(1), Some(status), "{head}");
}

pub(crate) fn broken_answers() {
    let site = Site::start(|head, mut stream| {
        if !head.contains("upgrade") {
            return stream.write_all(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\npart\r\n");
        }
        stream.write_all(b"HTTP/1.1 101 Go\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n")?;
        // A close with unread bytes is a reset.
        stream.peek(&mut [0]).map(drop)
    });

    let tunnel =
        site.send("GET / HTTP/1.1\r\nHost: api\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\nearly");
    assert_status(&tunnel, "101");
    for stream in [tunnel, site.send("GET / HTTP/1.0\r\nHost: api\r\n\r\n")] {
        assert_eq!(io::read_to_string(stream).unwrap_err().kind(), ErrorKind::ConnectionReset);
    }
}

pub(crate) fn early_answer() {
    let site = Site::start(|_, mut stream| {
        stream.write_all(b"HTTP/1.1 413 No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
    });
    let body = vec![0; 16 << 20];
    for (host, status) in [("api", "413"), ("other", "404")].repeat(5) {
        let mut stream =
            site.send(&format!("PUT / HTTP/1.1\r\nHost: {host}\r\nContent-Length: {}\r\n\r\n", body.len()));
        stream.write_all(&body).unwrap();
        assert_status(&stream, status);
    }
}

pub(crate) fn expectations() {
    let site = Site::start(|head, mut stream| {
        if head.contains("/refuses") {
            return stream.write_all(b"HTTP/1.1 401 No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
        }
        if head.contains("/invites") {
            stream.write_all(b"HTTP/1.1 100 Continue\r\n\r\n")?;
        }
        stream.read_exact(&mut [0; 4])?;
        stream.write_all(b"HTTP/1.1 204 Taken\r\nConnection: close\r\n\r\n")
    });
    let announce = |path: &str| {
        site.send(&format!(
            "PUT {path} HTTP/1.1\r\nHost: api\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n"
        ))
    };

    assert_status(&announce("/refuses"), "401");
    for mut stream in ["/invites", "/ignores"].map(announce) {
        assert_status(&stream, "100");
        stream.write_all(b"body").unwrap();
        assert_status(&stream, "204");
    }
}

pub(crate) fn broken_upload() {
    let site = Site::start(|_, mut stream| io::copy(&mut stream, &mut io::sink()).map(drop));
    assert_status(
        &site.send("PUT / HTTP/1.1\r\nHost: api\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"),
        "400",
    );
}

pub(crate) fn transfer_codings() {
    const CODED: &str = "Transfer-Encoding: gzip, chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n";
    let site = Site::start(|_, mut stream| write!(stream, "HTTP/1.1 200 OK\r\n{CODED}"));
    assert_status(&site.send(&format!("PUT / HTTP/1.1\r\nHost: api\r\n{CODED}")), "501");
    assert_status(&site.send("GET / HTTP/1.1\r\nHost: api\r\n\r\n"), "502");
}

pub(crate) fn ambiguous_hosts() {
    let site = Site::start(|_, mut stream| stream.write_all(b"HTTP/1.1 204 Served\r\n\r\n"));
    for host in ["api\r\nHost: other", "user@x.test", "api:abc", "api:80@other"] {
        assert_status(&site.send(&format!("GET / HTTP/1.1\r\nHost: {host}\r\n\r\n")), "400");
    }
}

pub(crate) fn upgrades() {
    let site = Site::start(|head, mut stream| {
        let status = if head.contains("h2c") { 500 } else { 426 };
        write!(stream, "HTTP/1.1 {status} No\r\nUpgrade: echo\r\nContent-Length: 0\r\n\r\n")
    });
    let head = next_head(
        &site.send("GET / HTTP/1.1\r\nHost: api\r\nConnection: upgrade\r\nUpgrade: H2C, echo\r\n\r\n"),
    );
    assert!(head.contains(" 426 ") && head.contains("upgrade: echo"), "{head}");
}
