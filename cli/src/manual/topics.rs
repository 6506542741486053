//! Topics of the manual, one page each.

use frontend::PROGRAM;
use text::nearest_name;

/// One page of the manual.
pub(crate) struct Topic {
    /// The word that asks for it.
    pub(crate) name: &'static str,
    /// A one-line summary.
    pub(crate) about: &'static str,
    /// The page, in Markdown.
    pub(super) text: &'static str,
}

/// Every page, in the order in which somebody new needs them.
pub(crate) const TOPICS: [Topic; 29] = [
    Topic {
        name: "getting-started",
        about: "A cluster on this machine, a first job, and the commands of every day",
        text: include_str!("../../docs/getting-started.md"),
    },
    Topic {
        name: "development",
        about: "An app of several parts on a laptop: logs, watching files, keeping data",
        text: include_str!("../../docs/development.md"),
    },
    Topic {
        name: "platforms",
        about: "Linux, macOS, Windows and the static program: what runs where",
        text: include_str!("../../docs/platforms.md"),
    },
    Topic {
        name: "job-files",
        about: "What a job file may say",
        text: include_str!("../../docs/job-files.md"),
    },
    Topic {
        name: "batch",
        about: "Waiting for results, schedules, concurrency limits, and stopping many jobs",
        text: include_str!("../../docs/batch.md"),
    },
    Topic {
        name: "queue",
        about: "Who goes next: gangs, holds for large jobs, and fair shares between teams",
        text: include_str!("../../docs/queue.md"),
    },
    Topic {
        name: "rebalancing",
        about: "Moving what runs: to free nodes, repair spreads, or make room for a job",
        text: include_str!("../../docs/rebalancing.md"),
    },
    Topic {
        name: "dependencies",
        about: "Start order and pipelines with depends_on",
        text: include_str!("../../docs/dependencies.md"),
    },
    Topic {
        name: "scripting",
        about: "JSON from every command, kinds of errors, and exit codes",
        text: include_str!("../../docs/scripting.md"),
    },
    Topic {
        name: "api",
        about: "The HTTP API: OpenAPI, pages, blocking queries, errors and limits",
        text: include_str!("../../docs/api.md"),
    },
    Topic {
        name: "gpus",
        about: "Asking for cards and shares of them, packing, and simulating a fleet",
        text: include_str!("../../docs/gpus.md"),
    },
    Topic {
        name: "drivers",
        about: "What can run a task, and the keys of its config",
        text: include_str!("../../docs/drivers.md"),
    },
    Topic {
        name: "secrets",
        about: "Passwords, credentials and certificates from Vault or OpenBao",
        text: include_str!("../../docs/secrets.md"),
    },
    Topic {
        name: "networking",
        about: "Ports, health, names and the service mesh, with nothing else installed",
        text: include_str!("../../docs/networking.md"),
    },
    Topic {
        name: "history",
        about: "What happened and who did it, usage over time, and rolling restarts",
        text: include_str!("../../docs/history.md"),
    },
    Topic {
        name: "consul",
        about: "Services, keys and tokens of Consul, and agents that find each other there",
        text: include_str!("../../docs/consul.md"),
    },
    Topic {
        name: "storage",
        about: "Volumes that follow their jobs: CSI plugins, snapshots, failures",
        text: include_str!("../../docs/storage.md"),
    },
    Topic {
        name: "sharing",
        about: "Several teams on one cluster: namespaces, quotas, policies and logins",
        text: include_str!("../../docs/sharing.md"),
    },
    Topic {
        name: "explaining",
        about: "Why something runs where it does or not at all, and what would happen if",
        text: include_str!("../../docs/explaining.md"),
    },
    Topic {
        name: "web",
        about: "The same in a browser: jobs, logs, clients, and what needs attention",
        text: include_str!("../../docs/web.md"),
    },
    Topic {
        name: "remote",
        about: "Clusters by name, and sessions over QUIC that survive a bad network",
        text: include_str!("../../docs/remote.md"),
    },
    Topic {
        name: "shells",
        about: "Tab completion in bash, zsh and fish",
        text: include_str!("../../docs/shells.md"),
    },
    Topic {
        name: "configuration",
        about: "The keys of an agent's configuration",
        text: include_str!("../../docs/configuration.md"),
    },
    Topic {
        name: "production",
        about: "A cluster that people rely on: start, back up, restore, recover, upgrade, watch",
        text: include_str!("../../docs/production.md"),
    },
    Topic {
        name: "hosts",
        about: "Preparing a host: firewall, addresses, Docker, systemd, clocks, and conditions",
        text: include_str!("../../docs/hosts.md"),
    },
    Topic {
        name: "troubleshooting",
        about: "From a symptom to its cause: network, leader, certificates, clients, damaged data",
        text: include_str!("../../docs/troubleshooting.md"),
    },
    Topic {
        name: "performance",
        about: "Figures, how to measure your own, and the settings that matter",
        text: include_str!("../../docs/performance.md"),
    },
    Topic {
        name: "moving",
        about: "Coming from Nomad: what to do in which order",
        text: include_str!("../../docs/moving.md"),
    },
    Topic {
        name: "differences",
        about: "What works in another way than in Nomad, and why",
        text: include_str!("../../docs/differences.md"),
    },
];

/// Returns the page of a topic.
#[must_use]
pub(crate) fn topic(name: &str) -> Option<&'static Topic> {
    TOPICS.iter().find(|topic| topic.name == name)
}

/// Lists the topics as the help of the program does.
#[must_use]
pub(crate) fn list() -> String {
    let width = TOPICS.iter().map(|topic| topic.name.len()).max().unwrap_or(0);
    let lines = TOPICS.iter().map(|topic| format!("    {:width$}    {}", topic.name, topic.about));
    format!("Manual ({PROGRAM} help <topic>):\n{}", lines.collect::<Vec<_>>().join("\n"))
}

/// Says that there is no such topic or command.
#[must_use]
pub(crate) fn unknown(words: &[String], commands: &clap::Command) -> String {
    let name = words.join(" ");
    let names = TOPICS.iter().map(|topic| topic.name);
    let near = nearest_name(&name, names.chain(commands.get_subcommands().map(clap::Command::get_name)));
    let near = near.map(|near| format!(" Did you mean \"{near}\"?")).unwrap_or_default();
    format!("There is no topic or command \"{name}\".{near}\n\n{}", list())
}
