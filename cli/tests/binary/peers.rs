//! A task whose template lists its own service.

use crate::cluster::{DevCluster, SETTLE};
use crate::process::eventually;

/// Without a time to settle, the template would see every moment in which the service is withdrawn.
const JOB: &str = r#"job "peer" {
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "trap 'sleep 0.5; exit' INT; cat local/peers >> STARTS; sleep 900 & wait"]
      }
      service {
        name     = "peer"
        provider = "nomad"
      }
      template {
        data        = "{{ len (nomadService `peer`) }}{{ if nomadVarExists `nomad/jobs/peer` }}!{{ end }} "
        destination = "local/peers"
        splay       = "0s"
        wait {
          min = "1ms"
          max = "1ms"
        }
      }
    }
  }
}"#;

pub(crate) fn restarts_once_and_sees_itself() {
    let mut cluster = DevCluster::start("peers", &["-servers", "1", "-clients", "1"]);
    let starts = cluster.dir.write("starts", "");
    let await_start = |text: &str| {
        eventually(SETTLE, || std::fs::read_to_string(&starts).ok().filter(|all| all.contains(text)))
    };
    let file = cluster.dir.write("peer.nomad.hcl", &JOB.replace("STARTS", starts.to_str().unwrap()));
    cluster.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    await_start("1");

    cluster.nomadctl(&["var", "put", "nomad/jobs/peer", "a=b"]).expect(0);
    // The first run may be restarted before it has written anything.
    assert_eq!(await_start("!").replacen("0 ", "", 1), "1 1! ");
    cluster.interrupt();
}
