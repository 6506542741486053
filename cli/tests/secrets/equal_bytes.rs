//! The templates of `templates.txt`, one a line, rendered by a task and by consul-template from the same servers.

use std::process::Command;

use serde_json::json;

use crate::agent::{Agent, Task, VAULT, template};
use crate::process::run;
use crate::servers::{Bao, Consul, program};
use crate::work_dir::WorkDir;

const TEMPLATES: &str = include_str!("templates.txt");
const KEYS: [(&str, &str); 11] = [
    ("app/name", "shop"),
    ("app/empty", ""),
    ("app/folder/", ""),
    ("app/db/host", "db <1>"),
    ("app/db/port", "5432"),
    ("app/db/pool/size", "true"),
    ("application", "beside"),
    ("odd/a%20b+c%25%C3%BC", "ü"),
    ("pointer", "host"),
    ("json", r#"{"a":{"b":"old"},"list":[1,"x"]}"#),
    ("yaml", "hosts:\n\n- a\n- b\n"),
];

/// Servers with data, and a task that has all the templates.
pub(crate) struct Comparison {
    pub(crate) agent: Agent,
    pub(crate) bao: Bao,
    pub(crate) consul: Consul,
    task: Task,
}

impl Comparison {
    pub(crate) fn new() -> Self {
        let consul = Consul::new();
        let (bao, agent) = Bao::with_agent(&consul.block());
        consul.setup(&agent, &["-y"]).expect(0);
        consul.allow_tasks(r#"key_prefix "" { policy = "read" } node_prefix "" { policy = "read" } service_prefix "" { policy = "write" }"#);
        for (key, value) in KEYS {
            consul.api.put(&format!("kv/{key}"), value);
        }
        (1..)
            .zip(["passing", "passing", "warning", "critical"])
            .for_each(|(number, status)| consul.web(number, status));
        consul.api.put("agent/service/register", json!({ "Name": "idle" }));
        consul.api.put("agent/service/maintenance/idle?enable=true", "");
        bao.enable_pki();
        bao.api.put("sys/mounts/transit", json!({ "type": "transit" }));
        bao.api.put("transit/keys/main", "{}");
        bao.api.put("kv/plain", json!({ "text": "a<&>\"b", "number": 12_345_678, "list": [1.5, true], "map": { "z": "1", "a": "2" } }));
        for (path, value) in [("app/a", "one"), ("app/b", "first"), ("app/b", "second")] {
            bao.write(path, value);
        }
        let templates: String =
            TEMPLATES.lines().enumerate().map(|(at, text)| template(&at.to_string(), "noop", text)).collect();
        let task = agent.run(
            "templates",
            &[
                VAULT,
                "consul {}",
                "env { COLOUR = \"blue\" }",
                &template("../note", "noop", "a note"),
                &templates,
            ],
        );
        task.await_start(1);
        Self { agent, bao, consul, task }
    }

    /// Renders with consul-template, and waits until the task's files are the same.
    pub(crate) fn assert_equal(&self) {
        let dir = WorkDir::new("reference");
        let mut reference = Command::new("timeout");
        reference.arg("100").arg(program("consul-template")).args(["-once", "-vault-renew-token=false"]);
        reference.env("VAULT_ADDR", self.bao.api.url()).env("VAULT_TOKEN", &self.bao.api.token);
        reference
            .env("CONSUL_HTTP_ADDR", self.consul.api.url())
            .env("CONSUL_HTTP_TOKEN", &self.consul.api.token);
        for (at, text) in TEMPLATES.lines().enumerate() {
            dir.write(&at.to_string(), text);
            reference.arg(format!("-template={at}:local/{at}"));
        }
        dir.write("note", "a note");
        run(reference.env("COLOUR", "blue").current_dir(dir.path())).expect(0);
        let difference = |at: usize| {
            let file = format!("local/{at}");
            let (ours, theirs) =
                (self.task.read(&file), std::fs::read_to_string(dir.path().join(&file)).unwrap());
            (ours != theirs).then_some((at + 1, ours, theirs))
        };
        crate::until(|| (0..TEMPLATES.lines().count()).filter_map(difference).collect(), Vec::is_empty);
    }
}

pub(crate) fn templates_render_as_in_consul_template() {
    Comparison::new().assert_equal();
}
