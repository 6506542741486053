//! Gateways, exposed paths and `sidecar_task`, from job files.

use serde_json::json;

use super::hosts::{Hosts, SERVER, until};
use super::jobs::{group, health_check, idle_task, job, meshed, web_task};

const INGRESS: &str = r#"service {
  name = "edge"
  port = "tcp"
  connect {
    gateway {
      proxy {}
      ingress {
        listener {
          port = 8080
          service { name = "api" }
        }
        listener {
          port     = 80
          protocol = "http"
          service { name = "api" }
          service {
            name  = "legacy"
            hosts = ["legacy.example.test"]
          }
        }
      }
    }
  }
}"#;

const TERMINATING: &str = r#"service {
  name = "out"
  connect {
    gateway {
      terminating {
        service { name = "legacy" }
      }
    }
  }
}"#;

const EXPOSING: &str = r#"service {
  name = "exporter"
  port = "9102"
  connect {
    sidecar_service {
      proxy {
        config {
          protocol = "http"
          envoy_prometheus_bind_addr = "0.0.0.0:9103"
        }
        expose {
          path {
            path            = "/metrics"
            protocol        = "http"
            local_path_port = 9102
            listener_port   = "metrics"
          }
        }
        upstreams {
          destination_name       = "legacy"
          local_bind_socket_path = "/alloc/tmp/legacy.sock"
        }
      }
    }
    sidecar_task {
      config { image = "envoyproxy/envoy:v1.30.1" }
      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
"#;

fn shop() -> String {
    let legacy = "group \"legacy\" {\nnetwork {\nport \"http\" {}\n}\nservice {\nname = \"legacy\"\nport = \"http\"\n}\n";
    let checks = health_check("expose = true")
        + "\ncheck {\ntype = \"tcp\"\naddress_mode = \"alloc\"\ninterval = \"1s\"\ntimeout = \"1s\"\n}";
    let groups = [
        group("api", "", &(meshed("api", "9001", &[], &checks) + &web_task("api", "9001"))),
        group("edge", "port \"tcp\" { to = 8080 }\nport \"http\" { to = 80 }", INGRESS),
        group(
            "exporter",
            "port \"metrics\" { to = -1 }",
            &(EXPOSING.to_owned() + &web_task("exporter", "9102")),
        ),
        format!("{legacy}{}\n}}", web_task("legacy", "$NOMAD_PORT_http")),
        group("out", "", TERMINATING),
    ];
    job("default", "shop", &groups)
}

pub(crate) fn lead_in_and_out() {
    let hosts = Hosts::start("no_consul = true", 2);
    let submitted = hosts.submit(&shop());
    let unused =
        "without effect in the built-in mesh: proxy.config.envoy_prometheus_bind_addr, proxy.config.protocol";
    assert!(
        [&submitted.stdout, &submitted.stderr].iter().any(|text| text.contains(unused)),
        "{}",
        submitted.stderr
    );

    let allocs = hosts.run("default", "shop", &shop(), 5);
    let [_, edge, exporter, ..] = &allocs[..] else { panic!("five groups") };
    let curl = |words: String| hosts.sh(SERVER, &format!("curl -s --noproxy '*' -m 10 {words}")).stdout;
    let by_host = |host: &str| curl(format!("-H 'Host: {host}' {}", edge.published("http")));
    until(|| curl(edge.published("tcp")) == "api");
    until(|| by_host("legacy.example.test") == "legacy");
    assert_eq!(
        [by_host("api.ingress.dc1.consul"), by_host("other")],
        ["api", "no route matches this request\n"]
    );

    let exposed = exporter.published("metrics");
    until(|| curl(format!("{exposed}/metrics")) == "exporter");
    assert_eq!(curl(format!("{exposed}/admin")), "no route matches this request\n");
    let by_socket = format!(
        "cd {} && curl -s --unix-socket legacy.sock http://legacy",
        exporter.file("alloc/tmp").display()
    );
    assert_eq!(hosts.sh(SERVER, &by_socket).stdout, "legacy");
    assert_eq!(
        exporter.record["AllocatedResources"]["Tasks"]["connect-proxy-exporter"]["Memory"]["MemoryMB"],
        32
    );

    hosts.cli("connect intention create -deny edge legacy").expect(0);
    until(|| by_host("legacy.example.test") == "denied by an intention\n");

    // The stored job has its proxies, and stays the same when it is submitted again.
    let stored = hosts.dir.write("stored.json", &json!({ "Job": hosts.get("/v1/job/shop") }).to_string());
    hosts.cli(&format!("job run -detach -json {}", stored.display())).expect(0);
    assert_eq!(hosts.get("/v1/job/shop")["Version"], 0);

    let native = group(
        "g",
        "",
        &("service {\nname = \"own\"\nconnect { native = true }\n}\n".to_owned() + &idle_task()),
    );
    assert!(
        hosts.submit(&job("default", "own", &[native])).stderr.contains("connect.native is not supported")
    );
}
