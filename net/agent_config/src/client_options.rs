//! `client.options`: rules by name, as Nomad had them before its drivers got blocks of their own.
//!
//! Limits: what a `plugin` block says wins; of names that nobody reads that is said.

use std::collections::BTreeMap;

use builtin::RawExecSettings;
use client::DRIVERS;
use client::{DriverSettings, FINGERPRINTS, NameFilter};
use serde_json::{Map, Value};

/// A name that changes nothing, since what it asks for is so anyway: no cloud is waited for.
const HOLDS: &str = "test.tighten_network_timeouts";
const LINK_LOCAL: &str = "fingerprint.network.disallow_link_local";

/// Names that are obeyed whatever their value; `whitelist` and `blacklist` are older words for two of them.
const READ: [&str; 9] = [
    "driver.allowlist",
    "driver.denylist",
    "driver.whitelist",
    "driver.blacklist",
    "driver.raw_exec.enable",
    "env.denylist",
    "env.blacklist",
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

/// Says which options, or which parts of them, have no effect.
pub(crate) fn ignored_option_notes(options: &BTreeMap<String, String>) -> impl Iterator<Item = String> {
    options.iter().filter_map(|(name, value)| {
        Some(format!("client.options: {name:?} {}", without_effect(name, value)?))
    })
}

/// Returns what is to be said of an option that is not obeyed in full.
fn without_effect(name: &str, value: &str) -> Option<String> {
    let is_fingerprint = |part: &str| FINGERPRINTS.iter().any(|(known, _)| *known == part);
    let others = |heeded: &dyn Fn(&str) -> bool, why: &str| {
        let others: Vec<String> = parts(value).filter(|part| !heeded(part.as_str())).collect();
        (!others.is_empty()).then(|| format!("has no effect on {}: {why}", others.join(", ")))
    };
    match name {
        "fingerprint.allowlist" | "fingerprint.whitelist" => {
            others(&is_fingerprint, "there is no such fingerprint")
        }
        // Those of clouds are never taken, which is what their denial asks for.
        "fingerprint.denylist" | "fingerprint.blacklist" => others(
            &|part: &str| is_fingerprint(part) || part.starts_with("env_"),
            "there is no such fingerprint",
        ),
        "user.checked_drivers" => others(&checks_users, "only exec and java check users"),
        LINK_LOCAL => {
            (!is_on(value)).then(|| "has no effect: link-local addresses are never used".to_owned())
        }
        HOLDS => None,
        _ if READ.contains(&name) || DOCKER.iter().any(|(option, _)| *option == name) => None,
        _ => Some("has no effect: nobody reads it".to_owned()),
    }
}

fn checks_users(driver: &str) -> bool {
    matches!(driver, "exec" | "java")
}

fn is_on(value: &str) -> bool {
    matches!(value, "1" | "t" | "T" | "true" | "True" | "TRUE")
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

/// Returns the entries of a list under all of its names; `None` when it is not given.
fn list(options: &BTreeMap<String, String>, names: &[&str]) -> Option<Vec<String>> {
    let given: Vec<&String> = names.iter().filter_map(|name| options.get(*name)).collect();
    (!given.is_empty()).then(|| given.iter().flat_map(|text| parts(text)).collect())
}

/// Returns the allowlist and the denylist of `driver` or of `fingerprint`. An empty allowlist allows all.
pub(crate) fn filter(options: &BTreeMap<String, String>, kind: &str) -> NameFilter {
    let of_kind = |new: &str, old: &str| {
        let (new, old) = (format!("{kind}.{new}"), format!("{kind}.{old}"));
        list(options, &[new.as_str(), old.as_str()])
    };
    NameFilter {
        allowed: of_kind("allowlist", "whitelist").filter(|names| !names.is_empty()),
        denied: of_kind("denylist", "blacklist").unwrap_or_default(),
    }
}

/// Applies the options to the settings of the drivers.
pub(crate) fn apply(options: &BTreeMap<String, String>, settings: &mut DriverSettings) {
    if options.get("driver.raw_exec.enable").is_some_and(|value| is_on(value)) {
        let own = settings.if_set::<RawExecSettings>("raw_exec").unwrap_or_default();
        settings.set("raw_exec", own);
    }
    let filter = filter(options, "driver");
    for row in DRIVERS.iter().filter(|row| !filter.allows(row.keys.driver)) {
        settings.switch_off(row.keys.driver);
    }
    settings.filter = filter;
    settings.denied_environment = list(options, &["env.denylist", "env.blacklist"]).unwrap_or_default();
    if let Some(users) = list(options, &["user.denylist", "user.blacklist"]) {
        settings.denied_users = users;
    }
    let checked = list(options, &["user.checked_drivers"]);
    if checked.is_some_and(|checked| !checked.iter().any(|driver| checks_users(driver))) {
        settings.denied_users.clear();
    }
}

#[cfg(test)]
mod tests {
    use builtin::{ExecSettings, QemuSettings};
    use docker::DockerSettings;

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
        assert!(
            only.unless_off::<DockerSettings>("docker").is_some()
                && only.if_set::<RawExecSettings>("raw_exec").is_some()
        );
        assert!(
            only.unless_off::<ExecSettings>("exec").is_none()
                && only.unless_off::<ExecSettings>("java").is_none()
                && only.unless_off::<QemuSettings>("qemu").is_none()
        );
        let without = settings(&[("driver.blacklist", "exec"), ("user.denylist", "root,adm")]);
        assert!(
            without.unless_off::<ExecSettings>("exec").is_none()
                && without.unless_off::<ExecSettings>("java").is_some()
        );
        assert_eq!(without.denied_users, ["root", "adm"]);
        assert!(settings(&[("user.checked_drivers", "qemu")]).denied_users.is_empty());
    }

    #[test]
    fn names_that_nobody_reads_are_told() {
        let given =
            options(&[("user.deny", "x"), ("fingerprint.denylist", "consul"), ("docker.endpoint", "x")]);
        let told: Vec<String> = ignored_option_notes(&given).collect();
        assert_eq!(told, ["client.options: \"user.deny\" has no effect: nobody reads it"]);
    }

    #[test]
    fn fingerprints_are_allowed_under_new_and_old_names() {
        let passing = |given: &[(&str, &str)]| {
            let filter = filter(&options(given), "fingerprint");
            ["cpu", "consul", "vault"].map(|name| filter.allows(name))
        };
        assert_eq!(
            passing(&[("fingerprint.denylist", "consul"), ("fingerprint.blacklist", "vault")]),
            [true, false, false]
        );
        assert_eq!(passing(&[("fingerprint.whitelist", "cpu, vault")]), [true, false, true]);
        assert_eq!(passing(&[("fingerprint.allowlist", "")]), [true; 3]);
    }

    #[test]
    fn values_without_effect_are_told() {
        let given = options(&[
            ("fingerprint.allowlist", "cpu,env_aws"),
            ("fingerprint.denylist", "env_gce,consul,valut"),
            (LINK_LOCAL, "false"),
            ("user.checked_drivers", "exec,raw_exec"),
        ]);
        let told: Vec<String> =
            ignored_option_notes(&given).map(|note| note.replace("client.options: ", "")).collect();
        let expected = [
            "\"fingerprint.allowlist\" has no effect on env_aws: there is no such fingerprint",
            "\"fingerprint.denylist\" has no effect on valut: there is no such fingerprint",
            "\"fingerprint.network.disallow_link_local\" has no effect: link-local addresses are never used",
            "\"user.checked_drivers\" has no effect on raw_exec: only exec and java check users",
        ];
        assert_eq!(told, expected);
        assert_eq!(ignored_option_notes(&options(&[(LINK_LOCAL, "true")])).count(), 0);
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
