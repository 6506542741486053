//! Following a log while its agent is restarted.

use crate::cluster::{DevCluster, SETTLE};
use crate::process::{Running, eventually};

/// Writes numbered lines of 100 bytes: a few, and with the file `go` enough for two rotations.
const JOB: &str = r#"job "count" {
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", <<EOT
seq -f %099g 1 100
until [ -e DIR/go ]; do sleep 0.05; done
seq -f %099g 101 25000
touch DIR/written
exec sleep 900
EOT
        ]
      }
      logs {
        max_file_size = 1
      }
    }
  }
}
"#;

pub(crate) fn resume_without_gap_or_repeat() {
    let args = ["-persist", "kept", "-servers", "1", "-clients", "1"];
    let mut cluster = DevCluster::start("followed", &args);
    let dir = cluster.dir.path().to_owned();
    let file = cluster.dir.write("count.nomad.hcl", &JOB.replace("DIR", dir.to_str().unwrap()));
    cluster.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    cluster.await_running("count", 1);

    let line = |number: u32| format!("{number:099}");
    let mut logs =
        Running::start(&dir, &["alloc", "logs", "-address", &cluster.address, "-f", "-job", "count"]);
    logs.await_line(&line(100), SETTLE);

    cluster.process.kill();
    cluster.dir.write("go", "");
    eventually(SETTLE, || dir.join("written").exists().then_some(()));
    cluster.start_again(&args);
    logs.await_line(&line(25_000), SETTLE);
    cluster.interrupt();

    let output = logs.output();
    assert!(output.lines().filter(|text| !text.contains("reconnect")).eq((1..=25_000).map(line)));
}
