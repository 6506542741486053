//! Tests of the blocks, of rights and of paths; the rest runs real processes in `tests/builtin`.

use std::collections::BTreeMap;

use driver::ConfigMap;
use sandbox::isolate::{CapabilitySet, Share};
use serde_json::{Value, json};

use super::command::{candidates, prepare};
use super::config::Config;
use super::{ExecSettings, rights};

fn block(value: Value) -> ConfigMap {
    match value {
        Value::Object(map) => map,
        other => panic!("{other} is no block"),
    }
}

fn capabilities(names: &[&str]) -> CapabilitySet {
    CapabilitySet::parse(&names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>()).expect("names")
}

#[test]
fn a_whole_block_is_understood() {
    let config = Config::decode(&block(json!({
        "command": "web", "args": ["-p", 80], "work_dir": "/srv", "pid_mode": "host", "ipc_mode": "private",
        "cap_add": ["net_raw"], "cap_drop": ["CAP_MKNOD"], "oom_score_adj": 500, "cpu_hard_limit": true,
    })));
    let expected = Config {
        command: "web".to_owned(),
        args: vec!["-p".to_owned(), "80".to_owned()],
        work_dir: Some("/srv".to_owned()),
        pid_mode: Some(Share::Host),
        ipc_mode: Some(Share::Private),
        cap_add: capabilities(&["net_raw"]),
        cap_drop: capabilities(&["mknod"]),
        oom_score_adj: 500,
        cpu_hard_limit: true,
    };
    assert_eq!(config, Ok(expected));
}

#[test]
fn mistakes_are_named_with_their_place() {
    let error = |value| Config::decode(&block(value)).expect_err("a mistake").to_string();
    assert_eq!(error(json!({})), "config: missing required key \"command\"");
    assert_eq!(error(json!({"command": "x", "work_dir": "a"})), "config.work_dir: must be an absolute path");
    assert_eq!(
        error(json!({"command": "x", "pid_mode": "shared", "cap_add": ["net_rwa"]})),
        "config.pid_mode: expected \"private\" or \"host\", found \"shared\"; \
         config.cap_add: unknown capability \"net_rwa\""
    );
    assert_eq!(
        error(json!({"command": "x", "cap_ad": []})),
        "config.cap_ad: unknown key \"cap_ad\", did you mean \"cap_add\"?"
    );
}

#[test]
fn the_plugin_is_configured_strictly() {
    let settings = ExecSettings::decode(&block(json!({
        "no_pivot_root": true, "default_pid_mode": "host", "allow_caps": ["chown", "net_raw"],
        "denied_host_uids": "0,10-20", "pids_limit": 100,
    })))
    .expect("block");
    assert_eq!((settings.no_pivot_root, settings.pids_limit), (true, 100));
    assert_eq!((settings.default_pid_mode, settings.default_ipc_mode), (Share::Host, Share::Private));
    assert_eq!(settings.allow_caps, capabilities(&["chown", "net_raw"]));
    assert_eq!(ExecSettings::decode(&ConfigMap::new()), Ok(ExecSettings::default()));
    let error = |value| ExecSettings::decode(&block(value)).expect_err("a mistake").to_string();
    assert_eq!(
        error(json!({"allow_cap": []})),
        "config.allow_cap: unknown key \"allow_cap\", did you mean \"allow_caps\"?"
    );
    assert_eq!(
        error(json!({"denied_host_gids": "x", "default_pid_mode": "y"})).split("; ").count(),
        2,
        "every mistake is told"
    );
    let of_another_system = json!({"allow_caps": ["chown", "nope"]});
    let settings = ExecSettings::decode(&block(of_another_system)).expect("block");
    assert_eq!(settings.allow_caps, capabilities(&["chown"]), "a name that nobody knows allows nothing");
}

#[test]
fn rights_are_the_default_plus_what_is_asked_for_and_allowed() {
    let of = |add: &[&str], drop: &[&str], allowed| {
        let config = Config { cap_add: capabilities(add), cap_drop: capabilities(drop), ..Config::default() };
        rights::of(&config, allowed)
    };
    let (default, held) = (CapabilitySet::of_tasks(), CapabilitySet::held());
    let rights = of(&[], &["mknod"], default).expect("rights");
    assert_eq!(rights.most, default.without(capabilities(&["mknod"])).intersection(held));
    let low_ports = CapabilitySet::NET_BIND_SERVICE.intersection(held);
    assert_eq!(rights.ambient, low_ports.union(CapabilitySet::SETPCAP));
    for rights in [of(&[], &["all"], default), of(&[], &[], CapabilitySet::EMPTY)] {
        let rights = rights.expect("rights");
        assert_eq!((rights.most, rights.ambient), (CapabilitySet::EMPTY, CapabilitySet::SETPCAP));
    }
    let refused = of(&["net_raw", "chown", "sys_admin"], &[], default).expect_err("refused");
    let expected = "driver does not allow the following capabilities: net_raw, sys_admin";
    assert_eq!(refused.to_string(), expected);
    // An agent that allows less than the default gives less.
    let rights = of(&["all"], &[], capabilities(&["chown", "net_raw"])).expect("rights");
    assert_eq!(rights.most, capabilities(&["chown", "net_raw"]).intersection(held));
    assert_eq!(rights.ambient.without(CapabilitySet::SETPCAP), rights.most);
}

#[test]
fn a_command_is_looked_for_in_the_task_before_the_path() {
    let env = BTreeMap::from([("PATH".to_owned(), "relative:/bin/:/usr/bin".to_owned())]);
    assert_eq!(candidates("/bin/x", &env), ["/bin/x"]);
    assert_eq!(candidates("x", &env), ["/local/x", "/x", "/bin/x", "/usr/bin/x"]);
    assert_eq!(candidates("bin/x", &env), ["/local/bin/x", "/bin/x"]);
    assert_eq!(candidates("x", &BTreeMap::new()).len(), 8);
}

#[test]
fn a_downloaded_program_can_be_executed() {
    let dir = tempfile::tempdir().expect("directory");
    let task = crate::raw_exec::tests::task(dir.path());
    for (command, file) in [("app", "t/local/app"), ("/alloc/data/app", "alloc/data/app")] {
        let file = dir.path().join(file);
        std::fs::create_dir_all(file.parent().expect("parent")).expect("directory");
        std::fs::write(&file, "").expect("file");
        prepare(&candidates(command, &task.env), &task);
        let mode = std::os::unix::fs::PermissionsExt::mode(&file.metadata().expect("metadata").permissions());
        assert_eq!(mode & 0o111, 0o111, "{command}");
    }
}
