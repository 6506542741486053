//! The jobs of a cluster that suffers churn. Those whose processes are counted run on client agents, the others on simulated
//! clients.

use std::fmt::Write as _;

use crate::churn::agents::GROUPS;
use crate::process::{Finished, nomadctl};
use crate::work_dir::WorkDir;

/// The kind of clients that run a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Home {
    Agents,
    Simulated,
}

/// The run time of a task of a batch job that finishes.
const SHORT: u32 = 15;

/// A kind of job.
#[derive(Clone, Copy, Debug)]
struct Kind {
    name: &'static str,
    home: Home,
    job_type: &'static str,
    /// Instances that it has at least, and at most.
    count: (u64, u64),
    /// The contents of its `update` block, apart from the times.
    update: &'static str,
    /// Its group's settings for disconnected clients.
    disconnect: &'static str,
}

const fn service(name: &'static str, update: &'static str, disconnect: &'static str) -> Kind {
    Kind { name, home: Home::Agents, job_type: "service", count: (2, 6), update, disconnect }
}

const KINDS: [Kind; 14] = [
    service("plain", "max_parallel = 2", ""),
    service("canary", "canary = 1\nauto_promote = true", ""),
    service("bluegreen", "canary = 3\nauto_promote = true", ""),
    service("best", "max_parallel = 2", "lost_after = \"10m\""),
    service("original", "max_parallel = 2", "lost_after = \"10m\"\nreconcile = \"keep_original\""),
    service("longest", "max_parallel = 2", "lost_after = \"15s\"\nreconcile = \"longest_running\""),
    service("other", "max_parallel = 2", "lost_after = \"10m\"\nreconcile = \"keep_replacement\""),
    service("waits", "max_parallel = 2", "lost_after = \"10m\"\nreplace = false"),
    service("stops", "max_parallel = 2", "stop_on_client_after = \"10s\""),
    Kind { job_type: "system", count: (0, 0), ..service("system", "max_parallel = 2", "") },
    Kind { job_type: "batch", ..service("batch", "", "") },
    Kind { job_type: "batch", ..service("short", "", "") },
    Kind { home: Home::Simulated, count: (100, 200), ..service("sim-plain", "max_parallel = 40", "") },
    Kind {
        home: Home::Simulated,
        count: (50, 100),
        ..service("sim-best", "max_parallel = 40", "lost_after = \"10m\"")
    },
];

/// A job and what was last asked of it.
pub(super) struct Job {
    kind: Kind,
    pub(super) id: String,
    version: u32,
    /// Instances that should run; none while it is stopped.
    count: Option<u64>,
}

impl Job {
    /// All jobs, of which none is registered. Nobody else on this machine has their names.
    pub(super) fn all() -> Vec<Self> {
        let job = |kind: Kind| Self {
            id: format!("{}-{}", kind.name, std::process::id()),
            kind,
            version: 0,
            count: None,
        };
        KINDS.map(job).into()
    }

    /// Whether its processes can be counted on the host.
    pub(super) fn has_processes(&self) -> bool {
        self.kind.home == Home::Agents
    }

    /// Whether each client that it may run on has an instance.
    pub(super) fn is_system(&self) -> bool {
        self.kind.job_type == "system"
    }

    /// Returns the number of instances that should run, given the number of client agents; none if they finish by themselves.
    pub(super) fn wanted(&self, agents: usize) -> Option<usize> {
        match (self.count, self.kind.job_type) {
            (None, _) => Some(0),
            (_, "system") => Some(agents.div_ceil(GROUPS)),
            _ if self.kind.name == "short" => None,
            (Some(count), _) => usize::try_from(count).ok(),
        }
    }

    /// Registers a new version with the count that a number chooses.
    pub(super) fn run(&mut self, dir: &WorkDir, address: &str, chance: u64) -> Finished {
        let (least, most) = self.kind.count;
        self.version += 1;
        self.count = Some(least + chance % (most - least + 1));
        let file = dir.write(&format!("{}.nomad.hcl", self.id), &self.text());
        nomadctl(address, &["job", "run", "-detach", file.to_str().unwrap()])
    }

    /// Stops it.
    pub(super) fn stop(&mut self, address: &str) -> Finished {
        self.count = None;
        nomadctl(address, &["job", "stop", "-detach", &self.id])
    }

    /// Whether it runs, as far as this test has asked for it.
    pub(super) fn is_registered(&self) -> bool {
        self.count.is_some()
    }

    fn text(&self) -> String {
        let Kind { home, job_type, update, disconnect, name, .. } = self.kind;
        let mut group = String::new();
        if job_type != "system" {
            let count = self.count.unwrap_or_default();
            write!(
                group,
                "count = {count}\nreschedule {{\nattempts = 0\ndelay = \"5s\"\ndelay_function = \"constant\"\nunlimited = true\n}}\n"
            )
            .unwrap();
        }
        if !disconnect.is_empty() {
            write!(group, "disconnect {{\n{disconnect}\n}}\n").unwrap();
        }
        if !update.is_empty() {
            let times = "min_healthy_time = \"2s\"\nhealthy_deadline = \"2m\"\nprogress_deadline = \"5m\"";
            write!(group, "update {{\n{update}\n{times}\n}}\n").unwrap();
        }
        let constraint = match (home, job_type) {
            (Home::Agents, "system") => "attribute = \"${meta.group}\"\nvalue = \"0\"",
            (Home::Agents, _) => "attribute = \"${node.class}\"\nvalue = \"real\"",
            (Home::Simulated, _) => "attribute = \"${node.class}\"\noperator = \"!=\"\nvalue = \"real\"",
        };
        let seconds = if name == "short" { SHORT } else { 1_000_000 };
        let task = match home {
            Home::Agents => format!(
                "driver = \"raw_exec\"\nconfig {{\ncommand = \"/bin/sleep\"\nargs = [\"{seconds}\"]\n}}"
            ),
            Home::Simulated => format!("driver = \"mock_driver\"\nconfig {{\nrun_for = \"{seconds}s\"\n}}"),
        };
        format!(
            r#"job "{}" {{
  type = "{job_type}"
  datacenters = ["*"]
  constraint {{
    {constraint}
  }}
  group "g" {{
    {group}
    restart {{
      attempts = 100
      interval = "1h"
      delay    = "1s"
      mode     = "delay"
    }}
    task "t" {{
      kill_timeout = "2s"
      env {{
        VERSION = "{}"
      }}
      {task}
      resources {{
        cpu    = 10
        memory = 10
      }}
    }}
  }}
}}
"#,
            self.id, self.version
        )
    }
}
