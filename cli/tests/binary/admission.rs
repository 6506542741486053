//! The manual's table of who gets in, cell by cell on running agents.

use std::path::Path;

use crate::cluster::SETTLE;
use crate::open::Open;
use crate::process::{binary, eventually};
use crate::strict_setup::{DAY, Strict};

const MANUAL: &str = include_str!("../../docs/production.md");
const KEY: &str = "cg8StVXbQJ0gPvMd9o7yrg==";
const OTHER_KEY: &str = "AAECAwQFBgcICQoLDA0ODw==";
const ROOT: &str = "c0ffee00-1111-4222-8333-123412341234";
/// A server without a gossip key and one with, and the last byte of their addresses.
const SERVERS: [(&str, u8); 2] = [("plain", 11), ("keyed", 12)];

/// The first three bytes of the addresses in a place.
fn network(place: &str) -> &'static str {
    match place {
        "a private network" => "10.77.0",
        "its host" => "172.26.64",
        "elsewhere" | "anywhere" => "203.0.113",
        "a network in `tls.admit`" => "198.51.100",
        other => panic!("the manual names a new place: {other}"),
    }
}

/// Two clusters of one server with ACLs on, and a host that is in every network with them.
fn hosts() -> Open {
    let mut open = Open::new("admission");
    for (host, last) in SERVERS.into_iter().chain([("guest", 21)]) {
        open.wires.host(host, 0, last);
        for place in ["its host", "elsewhere", "a network in `tls.admit`"] {
            let address = format!("{}.{last}/24", network(place));
            open.wires.run(host, Path::new("ip"), &["addr", "add", &address, "dev", "eth0"], &[]).expect(0);
        }
    }
    for ((name, last), key) in SERVERS.into_iter().zip(["", KEY]) {
        let part = format!(
            "advertise {{ http = \"10.77.0.{last}\" rpc = \"10.77.0.{last}\" }}\nacl {{ enabled = true }}\n\
             tls {{ admit = [\"198.51.100.0/24\"] }}\nserver {{ enabled = true bootstrap_expect = 1 encrypt = \"{key}\" }}"
        );
        open.start(name, &part);
        eventually(SETTLE, || {
            open.get(name, "/v1/status/leader").as_str().filter(|at| !at.is_empty()).map(drop)
        });
    }
    open
}

/// Starts a new agent on the guest's host, until it has a certificate or the server has refused it.
fn applies(open: &mut Open, name: &str, [who, place, shows]: [&str; 3]) -> &'static str {
    let key = match shows {
        "the gossip key" => KEY,
        "another gossip key" => OTHER_KEY,
        _ => "",
    };
    let (server, last) = SERVERS[usize::from(!key.is_empty())];
    let address = format!("{}.{last}", network(place));
    let part = match who {
        "server" => format!(
            "server {{ enabled = true encrypt = \"{key}\" server_join {{ retry_join = [\"{address}\"] }} }}"
        ),
        _ => format!("client {{ enabled = true servers = [\"{address}\"] }}"),
    };
    let data = open.dir.path().join(name);
    let text =
        format!("name = \"{name}\"\ndata_dir = {data:?}\nadvertise {{ rpc = \"10.77.0.21\" }}\n{part}\n");
    let file = open.dir.write("guest.hcl", &text);
    let _agent = open.wires.start("guest", open.dir.path(), &["agent", "-config", file.to_str().unwrap()]);
    eventually(SETTLE, || {
        let refused = open
            .agent(server)
            .output()
            .lines()
            .any(|line| line.contains("was refused") && line.contains(name));
        if data.join("region.json").exists() { Some("joins") } else { refused.then_some("refused") }
    })
}

/// Sends a request from the guest's host, and returns the status of the answer.
fn status(open: &Open, headers: &[&str], method: &str, path: &str) -> String {
    let url = format!("http://{}.11:4646{path}", network("anywhere"));
    let mut words =
        vec!["-s", "-o", "/dev/null", "-w", "%{http_code}", "-X", method, "-d", r#"{"Role":"client"}"#, &url];
    words.extend(headers.iter().flat_map(|header| ["-H", *header]));
    open.wires.run("guest", Path::new("curl"), &words, &[]).stdout
}

/// Returns the observed outcome of one row's case.
fn observe(open: &mut Open, strict: &mut Strict, name: &str, row: [&str; 3]) -> &'static str {
    let invited = |is: bool| if is { "gets a join token" } else { "gets no join token" };
    match row {
        ["client" | "server" | "task or container", ..] => applies(open, name, row),
        ["member", ..] => strict.client_shows(DAY * 300, true),
        ["forgotten member", ..] => strict.forgotten_client_shows(DAY * 300),
        ["anybody", _, "an expired certificate"] => strict.client_shows(DAY * 400, true),
        ["anybody", _, "a certificate of the last CA"] => strict.client_shows(DAY * 300, false),
        ["root", ..] => invited(open.wires.run("plain", &binary(), &["tls", "token"], &[]).code == 0),
        ["operator", ..] => {
            invited(status(open, &[&format!("X-Nomad-Token: {ROOT}")], "PUT", "/v1/tls/token") == "200")
        }
        ["anybody else", ..] => invited(status(open, &[], "PUT", "/v1/tls/token") == "200"),
        ["page in a browser", ..] => {
            let page = [
                "Host: evil.example:4646",
                "Sec-Fetch-Site: same-origin",
                "Origin: http://evil.example:4646",
            ];
            assert_eq!(status(open, &[], "GET", "/v1/status/leader"), "200", "tools pass");
            if status(open, &page, "GET", "/v1/status/leader") == "200" { "heard" } else { "refused" }
        }
        other => panic!("the manual has a new row: {other:?}"),
    }
}

/// Every cell holds, before ACLs are bootstrapped and after.
pub(crate) fn the_table_of_the_manual_holds() {
    let rows = MANUAL.lines().skip_while(|line| !line.starts_with("| who | from |")).skip(2);
    let rows: Vec<Vec<&str>> = rows
        .take_while(|line| line.starts_with('|'))
        .map(|line| line.split('|').map(str::trim).collect())
        .collect();
    assert!(rows.len() >= 16, "{rows:?}");
    for after in [false, true] {
        let (mut open, mut strict) = (hosts(), Strict::running(after));
        let secret = open.dir.write("secret", ROOT);
        for (server, _) in SERVERS.into_iter().filter(|_| after) {
            open.nomadctl(server, &["acl", "bootstrap", secret.to_str().unwrap()]).expect(0);
        }
        for (number, row) in rows.iter().enumerate() {
            let written = row[4 + usize::from(after)];
            if written != "-" {
                let seen =
                    observe(&mut open, &mut strict, &format!("guest-{number:02}"), [row[1], row[2], row[3]]);
                assert_eq!(seen, written, "{row:?}, after the bootstrap: {after}");
            }
        }
    }
}
