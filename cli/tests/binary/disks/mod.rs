//! Sticky disks that must not be lost: between separate agents, and under `dev -persist`.

pub(crate) mod handover;
pub(crate) mod persist;

use std::path::Path;

use crate::cluster::SETTLE;
use crate::process::eventually;

/// Returns a job with a sticky group, whose task counts its starts on both parts of its disk and reports to `dir`.
fn counting_job(dir: &Path, group_lines: &str) -> String {
    let dir = dir.display();
    let script = format!(
        "printf x >> ../alloc/data/f; printf x >> local/f; echo $(wc -c < ../alloc/data/f) $(wc -c < local/f) > seen; \
         mv seen {dir}/seen; exec sleep 900"
    );
    format!(
        r#"job "app" {{
  update {{ min_healthy_time = "100ms" }}
  group "db" {{
    ephemeral_disk {{ sticky = true }}
    {group_lines}
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/sh"
        args    = ["-c", "{script}"]
      }}
      resources {{ memory = 600 }}
    }}
  }}
}}"#
    )
}

fn on_client(number: usize) -> String {
    format!("constraint {{\n attribute = \"${{node.unique.name}}\"\n value = \"client-{number}\"\n}}")
}

/// Waits for the next start of the task, and returns its counts in `alloc/data` and in `local`.
fn next_counts(dir: &Path) -> [usize; 2] {
    let path = dir.join("seen");
    let seen = eventually(SETTLE, || std::fs::read_to_string(&path).ok());
    std::fs::remove_file(path).unwrap();
    let mut counts = seen.split_whitespace().rev().map(|count| count.parse().unwrap());
    let local = counts.next().unwrap();
    // The task may be locked out of the shared data.
    [counts.next().unwrap_or(0), local]
}
