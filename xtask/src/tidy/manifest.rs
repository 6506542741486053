//! Rules about manifests: which area may depend on what.

use std::path::Path;

use super::{Finding, area};

/// Crates that do I/O, read clocks or draw random numbers: not for `core`.
const NOT_FOR_CORE: &[&str] = &[
    "axum",
    "hyper",
    "mio",
    "nix",
    "openraft",
    "os",
    "quinn",
    "rand",
    "redb",
    "reqwest",
    "rustix",
    "rustls",
    "socket2",
    "tokio",
    "tokio-util",
];

/// Ours from `drivers`: not for `net`, except where both meet.
const DRIVERS: &[&str] = &[
    "artifact",
    "builtin",
    "client",
    "docker",
    "driver",
    "executor",
    "fingerprint",
    "grpc",
    "integrations",
    "mesh",
    "plugin",
    "render",
    "resolver",
    "sandbox",
];

/// The crates of `net` that make an agent of both.
const WHERE_BOTH_MEET: &[&str] = &["agent", "agent_config"];

/// Ours from `net`: not for `drivers`.
const NET: &[&str] = &[
    "agent",
    "agent_config",
    "api",
    "gossip",
    "history_store",
    "http_api",
    "http_server",
    "keyring",
    "login",
    "raft",
    "server",
    "sim",
    "telemetry",
    "trust",
    "web",
    "wire",
];

/// Ours that need a Unix host: not for the commands, which also run on Windows.
const NOT_FOR_COMMANDS: &[&str] = &["agent", "agent_config", "client", "driver", "executor", "sandbox"];

/// Checks the dependencies of one manifest.
pub(super) fn check(path: &Path, text: &str, findings: &mut Vec<Finding>) {
    let folder = path.parent().and_then(Path::file_name).and_then(|name| name.to_str()).unwrap_or("");
    let banned: &[&str] = match area(path) {
        "core" => NOT_FOR_CORE,
        "net" if !WHERE_BOTH_MEET.contains(&folder) => DRIVERS,
        "drivers" => NET,
        "cli" if folder != "cli" => NOT_FOR_COMMANDS,
        _ => return,
    };
    let mut table = "";
    for (number, line) in (1..).zip(text.lines()) {
        let mut find = |rule| findings.push(Finding { path: path.to_owned(), line: number, rule });
        let name = line.split(['.', ' ', '=']).next().unwrap_or("");
        if line.starts_with('[') {
            table = line;
        } else if table.contains("dependencies") && banned.contains(&name) {
            find(format!("{} must not depend on {name}", area(path)));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::check;

    #[test]
    fn net_and_drivers_do_not_depend_on_each_other() {
        for (path, name) in [("net/server/Cargo.toml", "docker"), ("drivers/client/Cargo.toml", "keyring")] {
            let mut findings = Vec::new();
            check(Path::new(path), &format!("[dependencies]\n{name}.workspace = true\n"), &mut findings);
            assert_eq!(findings.len(), 1, "{path}");
        }
    }
}
