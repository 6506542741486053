//! An agent that pushes its metrics.

use std::net::UdpSocket;
use std::time::Instant;

use crate::cluster::SETTLE;
use crate::process::{Running, free_port, nomadctl};
use crate::work_dir::WorkDir;

/// Both collectors get gauges and timings, each in its own format and without what the filter excludes.
pub(crate) fn metrics_reach_both_collectors() {
    let collectors = [(); 2].map(|()| UdpSocket::bind("127.0.0.1:0").unwrap());
    let [statsd, datadog] = collectors.each_ref().map(|socket| socket.local_addr().unwrap());
    let (dir, http, rpc) = (WorkDir::new("statsd"), free_port(), free_port());
    let config = format!(
        r#"name = "s1"
        data_dir = "{}/data"
        bind_addr = "127.0.0.1"
        ports {{ http = {http} rpc = {rpc} serf = {rpc} }}
        server {{ enabled = true bootstrap_expect = 1 }}
        telemetry {{
          statsd_address  = "{statsd}"
          datadog_address = "{datadog}"
          datadog_tags    = ["env:test"]
          use_node_name   = true
          prefix_filter   = ["+nomad.raft.is_leader", "+nomad.raft.commitTime"]
          filter_default  = false
        }}"#,
        dir.path().display()
    );
    let file = dir.write("agent.hcl", &config);
    let _agent = Running::start(dir.path(), &["agent", "-config", file.to_str().unwrap()]);

    await_texts(&collectors[0], &["nomad.raft.is_leader.s1:1.000000|g\n"]);
    await_texts(&collectors[1], &["nomad.raft.is_leader:1|g|#env:test,host:s1\n"]);

    nomadctl(&format!("http://127.0.0.1:{http}"), &["namespace", "apply", "team"]).expect(0);
    await_texts(&collectors[0], &["nomad.raft.commitTime.s1:", "|ms\n"]);
    await_texts(&collectors[1], &["nomad.raft.commitTime:", "|ms|#env:test,host:s1\n"]);
}

fn await_texts(collector: &UdpSocket, expected: &[&str]) {
    collector.set_read_timeout(Some(SETTLE)).unwrap();
    let (started, mut received, mut packet) = (Instant::now(), String::new(), [0; 1_500]);
    while !expected.iter().all(|text| received.contains(text)) {
        assert!(started.elapsed() < SETTLE, "{received}");
        let length = collector.recv(&mut packet).unwrap();
        received += &String::from_utf8_lossy(&packet[..length]);
    }
    assert!(!received.contains("nomad.runtime"), "{received}");
}
