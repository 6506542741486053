//! Rules about manifests: which area may depend on what.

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
const DRIVERS: [&str; 11] = [
    "artifact",
    "builtin",
    "client",
    "docker",
    "driver",
    "executor",
    "fingerprint",
    "grpc",
    "plugin",
    "render",
    "sandbox",
];

/// Ours from `net`: not for `drivers`.
const NET: [&str; 14] = [
    "agent",
    "api",
    "archive",
    "gossip",
    "http_api",
    "http_server",
    "keyring",
    "login",
    "raft",
    "server",
    "sim",
    "telemetry",
    "web",
    "wire",
];

/// Checks the dependencies of one manifest.
pub(super) fn check(path: &Path, text: &str, findings: &mut Vec<Finding>) {
    let banned: &[&str] = match area(path) {
        "core" => &NOT_FOR_CORE,
        "net" if !path.starts_with("net/agent") => &DRIVERS,
        "drivers" => &NET,
        _ => return,
    };
    let mut in_dependencies = false;
    for (number, line) in (1..).zip(text.lines()) {
        if line.starts_with('[') {
            in_dependencies = line.contains("dependencies");
        } else if in_dependencies {
            let name = line.split(['.', ' ', '=']).next().unwrap_or("");
            if banned.contains(&name) {
                let rule = format!("{} must not depend on {name}", area(path));
                findings.push(Finding { path: path.to_owned(), line: number, rule });
            }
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
