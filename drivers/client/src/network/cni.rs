//! CNI plugins: programs that make a network, called one after another by their protocol.
//!
//! Each gets its configuration and the result of the one before as JSON, and answers with its own result. Bounds:
//! [`PLUGIN_TIMEOUT`] and [`MAX_ANSWER`] bytes a call, [`MAX_FILES`] configurations, [`MAX_PLUGINS`] in one network.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use model::{Dns, Name, NetworkStatus};
use sandbox::network::INNER;
use serde_json::{Map, Value, json};
use tokio::process::Command;

use super::error::MakeError;
use crate::state_db::{Config, Made, Subject};
use crate::{NetworkSettings, plugin_call};

pub(super) const PLUGIN_TIMEOUT: Duration = Duration::from_secs(30);
const MAX_ANSWER: usize = 1 << 20;
const MAX_REASON: usize = 1_024;
/// Lines of output that are tried as the start of the answer.
const MAX_LINES: usize = 256;
const MAX_FILES: usize = 256;
const MAX_PLUGINS: usize = 32;

/// Reads the networks that are described, by name; files are read in the order of their names, and the first one counts.
pub(super) fn configs(dir: &Path) -> BTreeMap<String, Config> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten().take(MAX_FILES);
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    files.retain(|file| {
        file.extension().is_some_and(|kind| kind == "conf" || kind == "conflist" || kind == "json")
    });
    files.sort();
    let mut found = BTreeMap::new();
    for file in files {
        let text = fs::read_to_string(&file).unwrap_or_default();
        match serde_json::from_str::<Map<String, Value>>(&text).ok().and_then(config) {
            Some(config) => drop(found.entry(config.name.clone()).or_insert(config)),
            None => tracing::warn!(file = %file.display(), "this describes no CNI network"),
        }
    }
    found
}

fn config(mut file: Map<String, Value>) -> Option<Config> {
    let text =
        |file: &Map<String, Value>, key: &str| file.get(key).and_then(Value::as_str).map(str::to_owned);
    let name = text(&file, "name").filter(|name| !name.is_empty())?;
    let version = text(&file, "cniVersion").unwrap_or_else(|| "0.4.0".to_owned());
    let plugins = match file.remove("plugins") {
        Some(Value::Array(plugins)) => plugins
            .into_iter()
            .map(|plugin| if let Value::Object(plugin) = plugin { Some(plugin) } else { None })
            .collect::<Option<Vec<_>>>()?,
        Some(_) => return None,
        None => vec![file],
    };
    let all_named = plugins.iter().all(|plugin| text(plugin, "type").is_some());
    (all_named && (1..=MAX_PLUGINS).contains(&plugins.len())).then_some(Config { name, version, plugins })
}

/// Asks a program for its version, which it need not have.
pub(crate) async fn ask_version(program: &Path) -> Result<Option<String>, plugin_call::CallError> {
    let mut command = Command::new(program);
    let output =
        plugin_call::call(command.arg("--version"), &[], Stdio::piped(), PLUGIN_TIMEOUT, MAX_ANSWER).await?;
    Ok(version(&String::from_utf8_lossy(&[output.stdout, output.stderr].concat())))
}

/// Returns the first word that is a version, as in `CNI bridge plugin v1.3.0`. For a plugin built without one, such as Debian's,
/// that is the last of the protocol versions, which it lists with commas.
fn version(text: &str) -> Option<String> {
    let is_version = |word: &&str| {
        let numbers = word.trim_start_matches('v').split(['-', '+']).next().unwrap_or_default();
        numbers.split('.').all(|number| number.parse::<u64>().is_ok())
    };
    text.split_whitespace().find(is_version).map(str::to_owned)
}

impl Made {
    /// A network that is about to be made: recorded first, it can be removed whatever becomes of the agent.
    pub(super) fn planned(config: Config, subject: Subject) -> Self {
        Self { config, subject, result: Value::Null }
    }

    /// The resolvers that the plugins name, if they name any.
    pub(super) fn dns(&self) -> Option<Dns> {
        let dns = self.result.get("dns")?;
        let texts = |key: &str| -> Vec<String> {
            let list = dns.get(key).and_then(Value::as_array).into_iter().flatten();
            list.filter_map(Value::as_str).map(str::to_owned).collect()
        };
        let (servers, mut searches, options) = (texts("nameservers"), texts("search"), texts("options"));
        if searches.is_empty() {
            searches.extend(dns.get("domain").and_then(Value::as_str).map(str::to_owned));
        }
        (!servers.is_empty()).then_some(Dns { servers, searches, options })
    }
}

/// Has the plugins make a planned network.
pub(super) async fn add(
    settings: &NetworkSettings,
    mut made: Made,
) -> Result<(Made, NetworkStatus), MakeError> {
    for plugin in &made.config.plugins {
        match call(settings, &made, "ADD", plugin).await {
            Ok(Some(result)) => made.result = result,
            // A script in a chain may print nothing, which must not discard the addresses.
            Ok(None) => tracing::warn!(alloc = made.subject.id, "a CNI plugin printed no result"),
            Err(error) => {
                remove(settings, &made).await;
                return Err(error);
            }
        }
    }
    let status = status(&made.result);
    Ok((made, status))
}

/// Has the plugins remove a network, the last one first. What fails is said and left to the plugin.
pub(super) async fn remove(settings: &NetworkSettings, made: &Made) {
    for plugin in made.config.plugins.iter().rev() {
        if let Err(error) = call(settings, made, "DEL", plugin).await {
            tracing::warn!(alloc = made.subject.id, %error, "a network was not removed cleanly");
        }
    }
}

fn status(result: &Value) -> NetworkStatus {
    let is_of_host = |ip: &Value| {
        let index = ip["interface"].as_u64().and_then(|index| usize::try_from(index).ok());
        let interface = index.and_then(|index| result["interfaces"].get(index));
        interface.is_some_and(|interface| interface["sandbox"].as_str().is_none_or(str::is_empty))
    };
    let mut ips = Vec::from_iter(result["ips"].as_array().into_iter().flatten());
    // Some plugins do not mark the sandbox's interface.
    if !ips.iter().copied().all(is_of_host) {
        ips.retain(|&ip| !is_of_host(ip));
    }
    let addresses = ips.into_iter().filter_map(|ip| ip.get("address")?.as_str()?.split('/').next());
    let (v6, v4): (Vec<&str>, Vec<&str>) = addresses.partition(|address| address.contains(':'));
    let first = |addresses: &[&str]| Name::from(addresses.first().copied().unwrap_or_default());
    NetworkStatus { interface: Name::from(INNER), address: first(&v4), address_v6: first(&v6) }
}

async fn call(
    settings: &NetworkSettings,
    made: &Made,
    operation: &str,
    plugin: &Map<String, Value>,
) -> Result<Option<Value>, MakeError> {
    let kind = plugin.get("type").and_then(Value::as_str).unwrap_or_default();
    let failed = |reason: String| MakeError::Plugin {
        plugin: kind.to_owned(),
        operation: operation.to_owned(),
        reason,
    };
    let plain = !kind.is_empty() && !kind.contains('/');
    let program = settings.cni_path.iter().map(|dir| dir.join(kind)).find(|file| plain && file.is_file());
    let program = program.ok_or_else(|| failed("there is no such program in cni_path".to_owned()))?;
    let subject = &made.subject;
    let own = subject.arguments.iter().map(|(key, value)| format!("{key}={value}"));
    let arguments: Vec<String> = std::iter::once("IgnoreUnknown=true".to_owned()).chain(own).collect();
    let path = std::env::join_paths(&settings.cni_path).map_err(|error| failed(error.to_string()))?;
    let mut command = Command::new(program);
    command
        .env("CNI_COMMAND", operation)
        .env("CNI_CONTAINERID", &subject.id)
        .env("CNI_NETNS", &subject.namespace)
        .env("CNI_IFNAME", INNER)
        .env("CNI_ARGS", arguments.join(";"))
        .env("CNI_PATH", path);
    let input = input(made, plugin).to_string();
    let output =
        plugin_call::call(&mut command, input.as_bytes(), Stdio::piped(), PLUGIN_TIMEOUT, MAX_ANSWER).await;
    let output = output.map_err(|error| failed(error.to_string()))?;
    let answer = find_answer(&output.stdout);
    if output.status.success() {
        Ok(answer)
    } else {
        Err(failed(reason(&answer.unwrap_or_default(), &output)))
    }
}

/// Returns the last JSON object that begins a line, since scripts also pass on the output of their commands.
fn find_answer(mut output: &[u8]) -> Option<Value> {
    let mut answer = None;
    for _ in 0..MAX_LINES {
        let mut objects = serde_json::Deserializer::from_slice(output).into_iter::<Map<String, Value>>();
        if let Some(Ok(object)) = objects.next() {
            answer = Some(Value::Object(object));
            output = &output[objects.byte_offset()..];
        }
        let Some(end) = output.iter().position(|byte| *byte == b'\n') else { break };
        output = &output[end + 1..];
    }
    answer
}

/// Says why a plugin failed: by its answer, or else its stderr, or else its exit status.
fn reason(answer: &Value, output: &Output) -> String {
    let parts = ["msg", "details"].into_iter().filter_map(|key| answer.get(key)?.as_str());
    let said = Vec::from_iter(parts.filter(|part| !part.is_empty())).join(": ");
    let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    let text = [said, stderr].into_iter().find(|text| !text.is_empty());
    text.map_or_else(|| output.status.to_string(), |text| text.chars().take(MAX_REASON).collect())
}

/// Builds the JSON input of a plugin.
fn input(made: &Made, plugin: &Map<String, Value>) -> Value {
    let mut input = plugin.clone();
    input.insert("name".to_owned(), made.config.name.as_str().into());
    input.insert("cniVersion".to_owned(), made.config.version.as_str().into());
    if !made.result.is_null() {
        input.insert("prevResult".to_owned(), made.result.clone());
    }
    let maps_ports = plugin.get("capabilities").and_then(|can| can.get("portMappings"));
    if maps_ports == Some(&Value::Bool(true)) {
        input.insert("runtimeConfig".to_owned(), json!({ "portMappings": made.subject.ports }));
    }
    Value::Object(input)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    /// A plugin that writes down how it is called, and answers with an address.
    const PLUGIN: &str = r#"#!/bin/sh
if [ "$1" = --version ]; then echo "CNI own plugin v1.2.3" >&2; exit; fi
echo "$CNI_COMMAND $CNI_CONTAINERID $CNI_IFNAME $CNI_ARGS $(cat)" >> $(dirname $0)/../calls
if grep -q broken $(dirname $0)/../calls; then echo '{"code":7,"msg":"out of addresses"}'; exit 1; fi
echo '{"cniVersion":"1.0.0","ips":[{"address":"fd00::5/64"},{"address":"10.9.0.5/24"}],"dns":{"nameservers":["10.9.0.1"],"domain":"pods"}}'
"#;

    #[test]
    fn a_plugin_without_a_version_has_that_of_its_newest_protocol() {
        let of = |own: &str| {
            version(&format!("CNI bridge plugin {own}\nCNI protocol versions supported: 0.4.0, 1.0.0"))
        };
        assert_eq!(of("version unknown").as_deref(), Some("1.0.0"));
        assert_eq!(of("1.4.0-rc1").as_deref(), Some("1.4.0-rc1"));
        assert_eq!(version("usage: tool -v"), None);
    }

    #[tokio::test]
    async fn a_failure_always_has_a_reason() {
        let killed = Command::new("sh").args(["-c", "kill -9 $$"]).output().await.expect("shell");
        assert!(reason(&Value::Null, &killed).contains("signal: 9"));
        assert_eq!(reason(&json!({ "msg": "full", "details": "pool a" }), &killed), "full: pool a");
    }

    #[test]
    fn an_answer_is_found_among_other_output() {
        assert_eq!(find_answer(b"debug\n{\"ips\": [\n{}\n]}\ndone"), Some(json!({ "ips": [{}] })));
        assert_eq!(find_answer(b"debug\n"), None);
    }

    #[test]
    fn addresses_of_the_host_are_not_the_allocations() {
        let found = status(&json!({
            "interfaces": [{ "name": "br0" }, { "name": "eth0", "sandbox": "/ns" }],
            "ips": [
                { "address": "10.9.0.1/24", "interface": 0 },
                { "address": "fd00::1/64", "interface": 0 },
                { "address": "10.9.0.7/24", "interface": 1 },
            ],
        }));
        assert_eq!((&*found.address, &*found.address_v6), ("10.9.0.7", ""));
    }

    #[tokio::test]
    async fn plugins_are_called_in_order_and_back() {
        let dir = tempfile::tempdir().expect("directory");
        let (bin, conf) = (dir.path().join("bin"), dir.path().join("conf"));
        for dir in [&bin, &conf] {
            fs::create_dir(dir).expect("directory");
        }
        for name in ["own", "second"] {
            fs::write(bin.join(name), PLUGIN).expect("plugin");
            fs::set_permissions(bin.join(name), fs::Permissions::from_mode(0o755)).expect("mode");
        }
        let plugins =
            json!([{ "type": "own" }, { "type": "second", "capabilities": { "portMappings": true } }]);
        let list = json!({ "name": "net", "cniVersion": "1.0.0", "plugins": plugins });
        fs::write(conf.join("10-net.conflist"), list.to_string()).expect("file");
        fs::write(conf.join("20-bad.conf"), "{}").expect("file");
        fs::write(conf.join("30-one.conf"), r#"{"name":"broken","type":"own"}"#).expect("file");
        let settings = NetworkSettings { cni_path: vec![bin], ..NetworkSettings::default() };
        let found = ask_version(&settings.cni_path[0].join("own")).await.expect("answer");
        assert_eq!(found.as_deref(), Some("v1.2.3"));
        let mut configs = configs(&conf);
        assert_eq!(configs.keys().collect::<Vec<_>>(), ["broken", "net"]);
        let subject = Subject {
            id: "a1".to_owned(),
            namespace: "/ns".into(),
            arguments: [("K".to_owned(), "v".to_owned())].into(),
            ports: vec![json!({ "hostPort": 8080 })],
        };
        let planned = Made::planned(configs.remove("net").expect("net"), subject.clone());
        let (made, status) = add(&settings, planned).await.expect("made");
        let dns = made.dns().expect("resolvers");
        assert_eq!((dns.servers, dns.searches), (vec!["10.9.0.1".to_owned()], vec!["pods".to_owned()]));
        assert_eq!(
            (&*status.address, &*status.address_v6, &*status.interface),
            ("10.9.0.5", "fd00::5", "eth0")
        );
        remove(&settings, &made).await;
        let calls = fs::read_to_string(dir.path().join("calls")).expect("calls");
        let calls: Vec<&str> = calls.lines().collect();
        assert_eq!(calls.len(), 4, "{calls:#?}");
        assert!(
            calls[0].starts_with("ADD a1 eth0 IgnoreUnknown=true;K=v {") && !calls[0].contains("prevResult")
        );
        assert!(calls[1].contains("prevResult") && calls[1].contains("\"hostPort\":8080"), "{calls:#?}");
        assert!(calls[2].starts_with("DEL") && calls[2].contains("\"type\":\"second\""), "{calls:#?}");
        let planned = Made::planned(configs.remove("broken").expect("broken"), subject);
        let error = add(&settings, planned).await.expect_err("an error");
        assert_eq!(error.to_string(), "CNI plugin own: ADD: out of addresses");
    }
}
