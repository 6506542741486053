//! The proxy beside Envoy and HAProxy: `cargo bench -p mesh`.
//!
//! A caller reaches an echo server through two proxies of a kind, with mutual TLS between them and one thread each. For HTTP
//! ingress, the first is a gateway.
//! Rounds take turns, and each figure is the median of its rounds. `NOMADCTL_BINARY` names the program to measure; without
//! it this one is the proxy, which is smaller.
#![expect(clippy::print_stdout, reason = "the table is the result")]

mod load;

use std::process::ExitCode;

use mesh::config::Routes;
use mesh::fixture::{
    Authority, Peer, Process, RunningProxy, Side, endpoint, envoy_gateway, free_port, gateway, inbound,
    upstream,
};

const ROUNDS: usize = 5;
const COLUMNS: [&str; 7] =
    ["requests/s", "p50 µs", "p99 µs", "p99 alone µs", "MB/s", "connections/s", "MB at 1,000"];

fn main() -> ExitCode {
    if std::env::args().nth(1).as_deref() == Some(mesh::SUBCOMMAND) {
        return mesh::main();
    }
    sandbox::open_files::raise();

    let kinds = [
        ("nomadctl", None, false),
        ("Envoy", Some(Peer::Envoy), false),
        ("HAProxy", Some(Peer::HaProxy), false),
        ("nomadctl, HTTP ingress", None, true),
        ("Envoy, HTTP ingress", Some(Peer::Envoy), true),
    ];
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let mut results = kinds.map(|_| Vec::new());
    for _ in 0..ROUNDS {
        for ((_, peer, is_http), rounds) in kinds.iter().zip(&mut results) {
            rounds.push(runtime.block_on(measure(*peer, *is_http)));
        }
    }

    println!("| proxy | {} |\n|---|{}", COLUMNS.join(" | "), "---:|".repeat(COLUMNS.len()));
    for ((name, ..), rounds) in kinds.iter().zip(results) {
        let cells = (0..COLUMNS.len())
            .map(|column| format!("{:.0}", median(rounds.iter().map(|round| round[column]))));
        println!("| {name} | {} |", Vec::from_iter(cells).join(" | "));
    }
    ExitCode::SUCCESS
}

async fn measure(peer: Option<Peer>, is_http: bool) -> [f64; COLUMNS.len()] {
    let (target, server) = load::echo_server(is_http);
    let (port, proxies) = start_pair(peer, target, is_http);
    let way = load::Way { port, is_http };

    // First, so that no buffer of the other runs is counted.
    let open = load::open_connections(way, 1_000).await;
    let megabytes = proxies.iter().map(resident_megabytes).fold(0.0, f64::max);
    drop(open);

    let (busy, alone) = (load::requests(way, 64).await, load::requests(way, 1).await);
    let (bulk, connections) = (load::bulk(way).await, load::connections(way).await);
    server.abort();
    [busy.per_second, busy.p50, busy.p99, alone.p99, bulk, connections, megabytes]
}

/// Starts both proxies, and returns the port of the caller's.
fn start_pair(peer: Option<Peer>, target: u16, is_http: bool) -> (u16, [Process; 2]) {
    let (authority, port, mesh_port) = (Authority::default(), free_port(), free_port());
    let (web, api) = (authority.issue(&["web"]), authority.issue(&["api"]));
    if let Some(peer) = peer {
        let called = peer.start(Side::CalledBy("web"), mesh_port, target, &api);
        let calling = if is_http {
            envoy_gateway(port, mesh_port, &web, &["api"], false)
        } else {
            peer.start(Side::Calling("api"), port, mesh_port, &web)
        };
        return (port, [called, calling]);
    }

    let program = std::env::var_os("NOMADCTL_BINARY")
        .map_or_else(|| std::env::current_exe().expect("a path"), Into::into);
    let routes = Routes { endpoints: vec![endpoint("api", mesh_port)], intentions: Vec::new() };
    let listener = if is_http { gateway(port, &["api"], false) } else { upstream(port, "api") };
    let called = RunningProxy::start(&program, "api", vec![inbound(mesh_port, target)], &api, &routes);
    (port, [called.process, RunningProxy::start(&program, "web", vec![listener], &web, &routes).process])
}

fn resident_megabytes(process: &Process) -> f64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", process.pid())).expect("its status");
    let kibibytes = status
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:")?.split_whitespace().next()?.parse::<f64>().ok());
    kibibytes.expect("its memory") * 1_024.0 / 1e6
}

fn median(figures: impl Iterator<Item = f64>) -> f64 {
    let mut figures: Vec<f64> = figures.collect();
    figures.sort_by(f64::total_cmp);
    figures[figures.len() / 2]
}
