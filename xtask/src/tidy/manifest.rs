//! Rules about manifests: which area may depend on what, and which crates on `model`.

use std::path::Path;

use super::{Finding, area};

/// Crates that do I/O, read clocks or draw random numbers: not for `core`.
const NOT_FOR_CORE: [&str; 14] = [
    "axum",
    "hyper",
    "mio",
    "nix",
    "openraft",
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
const DRIVERS: [&str; 15] = [
    "alloc_dir",
    "artifact",
    "builtin",
    "client",
    "client_config",
    "csi_client",
    "docker",
    "driver",
    "executor",
    "fingerprint",
    "grpc",
    "integrations",
    "plugin",
    "render",
    "sandbox",
];

/// The crates of `net` that make an agent of both.
const WHERE_BOTH_MEET: [&str; 3] = ["agent", "agent_config", "server_link"];

/// Ours from `net`: not for `drivers`.
const NET: [&str; 18] = [
    "agent",
    "agent_config",
    "agent_host",
    "api",
    "dev_control",
    "gossip",
    "http_api",
    "http_server",
    "keyring",
    "login",
    "raft",
    "server",
    "server_link",
    "sim",
    "telemetry",
    "trust",
    "web",
    "wire",
];

/// `model` and all that is checked again when it changes, by the names of their folders.
const MODEL_AND_ABOVE: [&str; 17] = [
    "agent",
    "cli",
    "client",
    "command_line",
    "control",
    "fuzz",
    "http_api",
    "jobspec",
    "lifecycle",
    "model",
    "scheduler",
    "server",
    "server_link",
    "sim",
    "state",
    "testkit",
    "web",
];

/// Checks the dependencies of one manifest.
pub(super) fn check(path: &Path, text: &str, findings: &mut Vec<Finding>) {
    let folder = path.parent().and_then(Path::file_name).and_then(|name| name.to_str()).unwrap_or("");
    let banned: &[&str] = match area(path) {
        "core" => &NOT_FOR_CORE,
        "net" if !WHERE_BOTH_MEET.contains(&folder) => &DRIVERS,
        "drivers" => &NET,
        "net" | "cli" => &[],
        _ => return,
    };
    let is_below_model = !MODEL_AND_ABOVE.contains(&folder);
    let mut table = "";
    for (number, line) in (1..).zip(text.lines()) {
        let mut find = |rule| findings.push(Finding { path: path.to_owned(), line: number, rule });
        let name = line.split(['.', ' ', '=']).next().unwrap_or("");
        if line.starts_with('[') {
            table = line;
        } else if table.contains("dependencies") && banned.contains(&name) {
            find(format!("{} must not depend on {name}", area(path)));
        } else if table == "[dependencies]" && is_below_model && MODEL_AND_ABOVE.contains(&name) {
            find(format!("{folder} must not depend on {name}: every change of model would compile it again"));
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

    #[test]
    fn a_crate_below_the_model_may_use_it_only_in_tests() {
        for (path, table, count) in [
            ("cli/commands/Cargo.toml", "dependencies", 1),
            ("cli/commands/Cargo.toml", "dev-dependencies", 0),
            ("cli/Cargo.toml", "dependencies", 0),
        ] {
            let mut findings = Vec::new();
            check(Path::new(path), &format!("[{table}]\njobspec.workspace = true\n"), &mut findings);
            assert_eq!(findings.len(), count, "{path}: {table}");
        }
    }
}
