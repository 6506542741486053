//! The places where code may depend on the operating system. Tests and tools may anywhere.

use std::path::Path;

use super::Finding;

/// The seam itself, where everything is allowed.
const SEAM: [&str; 2] = ["drivers/os", "drivers/sandbox"];
/// Places that leave out a module on some system.
const SWITCHES: [&str; 3] =
    ["drivers/fingerprint/src/gpu", "cli/src/local/mod.rs", "net/http_server/src/listen/mod.rs"];
/// Modules that call the system or read `/proc` by themselves.
const PLATFORM_MODULES: &str = include_str!("platform_modules.txt");
/// The code of agents, which may use the standard library's extensions for Unix.
const UNIX_ONLY: [&str; 5] =
    ["cli/src/local", "drivers", "net/agent", "net/agent_config", "net/http_server/src/listen/unix.rs"];
/// The crates among them that the command line has on Windows too.
const PORTABLE_DRIVERS: [&str; 4] =
    ["drivers/conditions", "drivers/driver_config", "drivers/files", "drivers/render"];
const NOT_SHIPPED: [&str; 9] =
    ["benches", "conformance", "examples", "fixture.rs", "fuzz", "harness", "tests", "tests.rs", "xtask"];

const SYSTEMS: [&str; 7] =
    ["posix", "target_env", "target_family", "target_os", "target_vendor", "unix", "windows"];
const BINDINGS: [&str; 4] = ["libc::", "nix::", "rustix::", "signal_hook::"];

/// Checks one file, up to its tests.
pub(super) fn check(path: &Path, text: &str, findings: &mut Vec<Finding>) {
    if is_in(path, SEAM) || path.iter().any(|part| NOT_SHIPPED.iter().any(|name| part == *name)) {
        return;
    }
    let shipped = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or(text);
    for (line, code) in (1..).zip(shipped.lines()).filter(|(_, code)| !code.trim_start().starts_with("//")) {
        findings.extend(broken_rule(path, code).map(|rule| Finding {
            path: path.to_owned(),
            line,
            rule: rule.to_owned(),
        }));
    }
}

fn broken_rule(path: &Path, code: &str) -> Option<&'static str> {
    let words = || code.split(|letter: char| !letter.is_alphanumeric() && !"_:".contains(letter));
    let is_switch =
        words().any(|word| word.starts_with("cfg")) && words().any(|word| SYSTEMS.contains(&word));
    let is_call =
        code.contains("\"/proc") || words().any(|word| BINDINGS.iter().any(|name| word.starts_with(name)));
    let is_unix_only = is_in(path, UNIX_ONLY) && !is_in(path, PORTABLE_DRIVERS);

    if (is_switch && !is_in(path, SWITCHES)) || code.contains("std::os::linux") {
        Some("a difference between systems belongs in drivers/os or drivers/sandbox")
    } else if is_call && !is_in(path, PLATFORM_MODULES.lines().filter(|line| !line.is_empty())) {
        Some(
            "system calls and /proc belong in drivers/os, drivers/sandbox, or a module of platform_modules.txt",
        )
    } else if code.contains("std::os::") && !is_unix_only {
        Some("this also runs on Windows: use the crate os")
    } else {
        None
    }
}

fn is_in<'a>(path: &Path, places: impl IntoIterator<Item = &'a str>) -> bool {
    places.into_iter().any(|place| path.starts_with(place))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_dependence_has_its_places() {
        let paths =
            ["cli/commands/src/lib.rs", "drivers/client/src/start.rs", "drivers/executor/src/start.rs"];
        for (code, allowed) in [
            ("use os::fs::OpenOptionsExt;", [true, true, true]),
            ("use std::os::unix::fs::MetadataExt;", [false, true, true]),
            ("let id = rustix::process::getuid();", [false, false, true]),
            (r#"read("/proc/stat")"#, [false, false, true]),
            ("#[cfg(not(windows))]", [false, false, false]),
        ] {
            assert_eq!(paths.map(|path| broken_rule(Path::new(path), code).is_none()), allowed, "{code}");
        }
    }
}
