//! Topics of the manual, one page each.

use frontend::PROGRAM;

/// One page of the manual.
pub(super) struct Topic {
    /// The word that asks for it.
    pub(super) name: &'static str,
    /// A one-line summary.
    pub(super) about: &'static str,
    /// The page, in Markdown.
    pub(super) text: &'static str,
}

macro_rules! topic {
    ($name:literal, $about:literal) => {
        Topic { name: $name, about: $about, text: include_str!(concat!("../../docs/", $name, ".md")) }
    };
}

/// The parts of the manual, each with its pages in the order in which somebody new needs them.
pub(super) const PARTS: [(&str, &[Topic]); 3] =
    [("Guides", GUIDES), ("Operations", OPERATIONS), ("Reference", REFERENCE)];

const GUIDES: &[Topic] = &[
    topic!("getting-started", "A cluster on this machine, a first job, and the commands of every day"),
    topic!("examples", "Complete jobs to copy: web services, a database, cron, pipelines and more"),
    topic!("development", "An app of several parts on a laptop: logs, watching files, keeping data"),
    topic!("job-files", "Writing a job: groups, tasks, services, templates and updates"),
    topic!("drivers", "What can run a task, and the keys of its config"),
    topic!("networking", "Ports, health, names and the service mesh, with nothing else installed"),
    topic!("storage", "Volumes that follow their jobs: CSI plugins, snapshots, failures"),
    topic!("secrets", "Passwords, credentials and certificates from Vault or OpenBao"),
    topic!("consul", "Services, keys and tokens of Consul, and agents that find each other there"),
    topic!("batch", "Waiting for results, schedules, concurrency limits, and stopping many jobs"),
    topic!("dependencies", "Start order and pipelines with depends_on"),
    topic!("queue", "Who goes next: gangs, holds for large jobs, and fair shares between teams"),
    topic!("gpus", "Asking for cards and shares of them, packing, and simulating a fleet"),
    topic!("explaining", "Why something runs where it does or not at all, and what would happen if"),
    topic!("web", "The same in a browser: jobs, logs, clients, and what needs attention"),
    topic!("remote", "Clusters by name, and sessions over QUIC that survive a bad network"),
    topic!("scripting", "JSON from every command, kinds of errors, and exit codes"),
    topic!("shells", "Tab completion in bash, zsh and fish"),
    topic!("moving", "Coming from Nomad: what to do in which order"),
];

const OPERATIONS: &[Topic] = &[
    topic!("production", "A cluster that people rely on: start, back up, restore, recover, watch"),
    topic!("hosts", "Preparing a host: firewall, addresses, Docker, systemd, clocks, and conditions"),
    topic!("upgrading", "Moving a cluster to a new version, and what prevents a downgrade"),
    topic!("sharing", "Several teams on one cluster: namespaces, quotas, policies and logins"),
    topic!("sign-on", "Single sign-on with OIDC or JWT: auth methods, binding rules and login"),
    topic!("history", "What happened and who did it, usage over time, and rolling restarts"),
    topic!("rebalancing", "Moving what runs: to free nodes, repair spreads, or make room for a job"),
    topic!(
        "troubleshooting",
        "From a symptom to its cause: network, leader, certificates, clients, damaged data"
    ),
    topic!("performance", "Figures, how to measure your own, and the settings that matter"),
];

const REFERENCE: &[Topic] = &[
    topic!("job-reference", "Every block and key of a job file"),
    topic!("driver-reference", "Every key of each driver's config"),
    topic!("environment", "The variables that a task gets, and ${...} interpolation"),
    topic!("functions", "Every function of job files and templates"),
    topic!("commands", "Every command, with its arguments and flags"),
    topic!("configuration", "The keys of an agent's configuration"),
    topic!("api", "The HTTP API: OpenAPI, pages, blocking queries, errors and limits"),
    topic!("metrics", "Every metric, with its type, unit and labels"),
    topic!("platforms", "Linux, macOS, Windows and the static program: what runs where"),
    topic!("differences", "What works in another way than in Nomad, and why"),
];

/// Returns every page.
pub(super) fn topics() -> impl Iterator<Item = &'static Topic> {
    PARTS.into_iter().flat_map(|(_, topics)| topics)
}

/// Returns the page of a topic.
#[must_use]
pub(super) fn topic(name: &str) -> Option<&'static Topic> {
    topics().find(|topic| topic.name == name)
}

/// Lists the topics as the help of the program does.
#[must_use]
pub(crate) fn list() -> String {
    let width = topics().map(|topic| topic.name.len()).max().unwrap_or(0);
    let mut text = format!("Manual ({PROGRAM} help <topic>):");
    for (part, topics) in PARTS {
        text.push_str(&format!("\n  {part}\n"));
        text.extend(topics.iter().map(|topic| format!("    {:width$}    {}\n", topic.name, topic.about)));
    }
    format!(
        "{text}\n'{PROGRAM} help job.group.update' shows one block of a job file.\n\
        '{PROGRAM} help -search <words>' searches the manual."
    )
}
