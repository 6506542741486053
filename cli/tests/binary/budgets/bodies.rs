//! Bodies and their JSON.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use super::server::{CappedServer, Client, FULL_BODY, nestings, numbered};
use crate::cluster::SETTLE;

const JSON_LIMIT: &str = "more than 384 MiB of memory";

/// Announces a body, and sends only a part of it.
fn begin_upload(client: &Client, path: &str, announced: usize, sent: usize) -> TcpStream {
    let mut stream = TcpStream::connect(("127.0.0.1", client.port)).unwrap();
    let headers =
        format!("Host: 127.0.0.1\r\nX-Nomad-Token: {}\r\nContent-Length: {announced}", client.token);
    write!(stream, "POST {path} HTTP/1.1\r\n{headers}\r\n\r\n{}", " ".repeat(sent)).unwrap();
    stream
}

fn status(mut stream: TcpStream) -> String {
    let mut start = *b"HTTP/1.1 ...";
    stream.set_read_timeout(Some(SETTLE)).unwrap();
    stream.read_exact(&mut start).unwrap();
    String::from_utf8_lossy(&start[9..]).into_owned()
}

pub(crate) fn without_rights() {
    let server = CappedServer::start("budget-rights");
    let lists = format!("[{}0]", "[[0]],".repeat(FULL_BODY / 6));
    server.anonymous.post("/v1/acl/login", &lists).assert_refused("login", &["larger than 262144 bytes"]);
    server.anonymous.post("/v1/acl/login", &lists[..250_000]).assert_refused("login", &["8 MiB of memory"]);
    server.anonymous.post("/v1/jobs", &lists).assert_refused("register", &["Permission denied"]);

    for client in [&server.anonymous, &server.reader] {
        for path in ["/v1/jobs", "/v1/job/j/plan", "/v1/var/v", "/v1/node/pools", "/v1/volume/host/create"] {
            assert_eq!(status(begin_upload(client, path, 100, 0)), "403", "{path}");
        }
        for path in ["/v1/acl/login", "/v1/acl/bootstrap", "/v1/acl/token/onetime/exchange", "/v1/search"] {
            assert_eq!(status(begin_upload(client, path, (256 << 10) + 1, 0)), "413", "{path}");
        }
    }

    let logins = (0..80).map(|_| begin_upload(&server.anonymous, "/v1/acl/login", 256 << 10, 250_000));
    let parses = (0..5).map(|_| begin_upload(&server.reader, "/v1/jobs/parse", FULL_BODY, FULL_BODY - 1));
    let _stalled: Vec<TcpStream> = logins.chain(parses).collect();
    server.assert_registers_job(9_000_000);
    assert_eq!(server.anonymous.post("/v1/acl/login", "{}").status, 400);
}

pub(crate) fn json() {
    let server = CappedServer::start("budget-json");
    let validate = |body: &str| server.reader.post("/v1/validate/job", body);

    for parts in [["[", "1", "]"], ["{\"a\":", "1", "}"]] {
        for body in nestings(parts, 128, FULL_BODY) {
            validate(&body).assert_refused(&body, &["more than 127 levels deep"]);
        }
    }

    // Each with about the number of items that is the limit.
    for ([open, item, close], limit) in [
        ([r#"{"Config":{"a":["#, "0,", "0]}}"], 2_030_000),
        ([r#"{"Config":{"a":["#, "[[0]],", "0]}}"], 364_000),
        ([r#"{"Config":{"#, r##""#":0,"##, r#""":0}}"#], 1_780_000),
        (["", "{},", "{}"], 520_000),
        (["", "null,", "{}"], 1_630_000),
    ] {
        let job = |count| {
            format!(r#"{{"Job":{{"TaskGroups":[{{"Tasks":[{open}{}{close}]}}]}}}}"#, numbered(item, count))
        };
        for count in [limit * 21 / 20, FULL_BODY / item.replace('#', "1000000").len()] {
            validate(&job(count)).assert_refused(item, &[JSON_LIMIT]);
        }
        assert!(!validate(&job(limit * 19 / 20)).text.contains(JSON_LIMIT), "{item}");
    }

    let largest_tree = format!("[{}0]", "[[0]],".repeat(340_000));
    let largest_text = format!("[{}0]", "[[0]],".repeat(FULL_BODY / 6));
    std::thread::scope(|scope| {
        for body in [&largest_tree, &largest_text].repeat(20) {
            scope.spawn(|| assert!(matches!(validate(body).status, 400 | 429)));
        }
    });
    server.assert_registers_job(9_000_000);
}
