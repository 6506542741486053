//! `client.options`: rules by name, as Nomad had them before its drivers got blocks of their own.
//!
//! Limits: what a `plugin` block says wins; of names that nobody reads that is said.

use std::collections::BTreeMap;

use client::{DRIVERS, DriverFilter, DriverSettings, RawExecSettings};
use serde_json::{Map, Value};

/// Names that change nothing, since what they ask for is so anyway: nothing but this host is asked about itself.
const HOLD: [&str; 6] = [
    "fingerprint.allowlist",
    "fingerprint.denylist",
    "fingerprint.whitelist",
    "fingerprint.blacklist",
    "fingerprint.network.disallow_link_local",
    "test.tighten_network_timeouts",
];

/// Names that are read; `whitelist` and `blacklist` are older words for two of them.
const READ: [&str; 10] = [
    "driver.allowlist",
    "driver.denylist",
    "driver.whitelist",
    "driver.blacklist",
    "driver.raw_exec.enable",
    "env.denylist",
    "env.blacklist",
    "user.checked_drivers",
    "user.denylist",
    "user.blacklist",
];

/// Settings of the docker driver, each with its place in that driver's block.
const DOCKER: [(&str, &[&str]); 16] = [
    ("docker.endpoint", &["endpoint"]),
    ("docker.auth.config", &["auth", "config"]),
    ("docker.auth.helper", &["auth", "helper"]),
    ("docker.tls.cert", &["tls", "cert"]),
    ("docker.tls.key", &["tls", "key"]),
    ("docker.tls.ca", &["tls", "ca"]),
    ("docker.cleanup.image", &["gc", "image"]),
    ("docker.cleanup.image.delay", &["gc", "image_delay"]),
    ("docker.cleanup.container", &["gc", "container"]),
    ("docker.volumes.enabled", &["volumes", "enabled"]),
    ("driver.docker.volumes", &["volumes", "enabled"]),
    ("docker.volumes.selinuxlabel", &["volumes", "selinuxlabel"]),
    ("docker.privileged.enabled", &["allow_privileged"]),
    ("docker.caps.allowlist", &["allow_caps"]),
    ("docker.caps.whitelist", &["allow_caps"]),
    ("docker.nvidia_runtime", &["nvidia_runtime"]),
];

/// Says which options nobody reads.
pub(crate) fn unheeded(options: &BTreeMap<String, String>) -> impl Iterator<Item = String> {
    let known = |name: &str| {
        READ.contains(&name) || HOLD.contains(&name) || DOCKER.iter().any(|(option, _)| *option == name)
    };
    let unknown = options.keys().filter(move |name| !known(name));
    unknown.map(|name| format!("client.options: {name:?} has no effect: nobody reads it"))
}

/// Adds what the options say of the docker driver to its block.
pub(crate) fn add_docker(options: &BTreeMap<String, String>, plugins: &mut BTreeMap<String, Value>) {
    for (option, place) in DOCKER {
        let Some(given) = options.get(option) else { continue };
        let value = if place == ["allow_caps"] {
            parts(given).map(Value::from).collect()
        } else {
            given.as_str().into()
        };
        let mut at = plugins.entry("docker".to_owned()).or_insert_with(|| Map::new().into());
        for name in place {
            let Value::Object(block) = at else { break };
            at = block.entry(*name).or_insert(Value::Null);
            if at.is_null() && Some(name) != place.last() {
                *at = Map::new().into();
            }
        }
        if at.is_null() {
            *at = value;
        }
    }
}

fn parts(list: &str) -> impl Iterator<Item = String> {
    list.split(',').map(str::trim).filter(|part| !part.is_empty()).map(str::to_owned)
}

/// Applies the options to the settings of the drivers.
pub(crate) fn apply(options: &BTreeMap<String, String>, settings: &mut DriverSettings) {
    let list = |new: &str, old: &str| {
        let text = options.get(new).or_else(|| options.get(old))?;
        Some(parts(text).collect())
    };
    if options.get("driver.raw_exec.enable").is_some_and(|on| on == "1" || on == "true") {
        settings.raw_exec.get_or_insert_with(RawExecSettings::default);
    }
    let filter = DriverFilter {
        allowed: list("driver.allowlist", "driver.whitelist"),
        denied: list("driver.denylist", "driver.blacklist").unwrap_or_default(),
    };
    for row in DRIVERS.iter().filter(|row| !filter.allows(row.keys.driver)) {
        (row.switch_off)(settings);
    }
    settings.filter = filter;
    settings.denied_environment = list("env.denylist", "env.blacklist").unwrap_or_default();
    if let Some(users) = list("user.denylist", "user.blacklist") {
        settings.denied_users = users;
    }
    let checked: Option<Vec<String>> = list("user.checked_drivers", "");
    if checked.is_some_and(|checked| !checked.iter().any(|driver| driver == "exec" || driver == "java")) {
        settings.denied_users.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(options: &[(&str, &str)]) -> BTreeMap<String, String> {
        options.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    fn settings(given: &[(&str, &str)]) -> DriverSettings {
        let mut settings = DriverSettings::default();
        apply(&options(given), &mut settings);
        settings
    }

    #[test]
    fn drivers_and_users_are_allowed_by_name() {
        let only = settings(&[("driver.allowlist", "docker, raw_exec"), ("driver.raw_exec.enable", "1")]);
        assert!(only.docker.is_some() && only.raw_exec.is_some());
        assert!(only.exec.is_none() && only.java.is_none() && only.qemu.is_none());
        let without = settings(&[("driver.blacklist", "exec"), ("user.denylist", "root,adm")]);
        assert!(without.exec.is_none() && without.java.is_some());
        assert_eq!(without.denied_users, ["root", "adm"]);
        assert!(settings(&[("user.checked_drivers", "qemu")]).denied_users.is_empty());
    }

    #[test]
    fn names_that_nobody_reads_are_told() {
        let given =
            options(&[("user.deny", "x"), ("fingerprint.denylist", "consul"), ("docker.endpoint", "x")]);
        let told: Vec<String> = unheeded(&given).collect();
        assert_eq!(told, ["client.options: \"user.deny\" has no effect: nobody reads it"]);
    }

    #[test]
    fn what_the_options_say_of_docker_stands_behind_its_block() {
        let given = options(&[
            ("driver.docker.volumes", "true"),
            ("docker.caps.whitelist", "chown, kill"),
            ("docker.volumes.selinuxlabel", "z"),
        ]);
        let mut plugins =
            BTreeMap::from([("docker".to_owned(), serde_json::json!({"volumes": {"enabled": false}}))]);
        add_docker(&given, &mut plugins);
        let expected = serde_json::json!({
            "allow_caps": ["chown", "kill"], "volumes": {"enabled": false, "selinuxlabel": "z"},
        });
        assert_eq!(plugins["docker"], expected);
    }
}
