//! Documents as Nomad's command line prints them.
//!
//! Purpose: agents leave out what is empty, and send some fields that are their own. Templates and scripts were made for
//! what that program prints: `{{.NextEval}}` is an empty text there, and not `<no value>`.
//! Limits: fields that only this program has stay.

use api::Reply;
use serde_json::{Map, Value};

use super::go_duration;

/// The rules for printing one kind of document.
#[derive(Debug)]
pub struct Document {
    /// Fields that are always there, as JSON: with what they are when an agent says nothing of them.
    always: &'static str,
    /// Fields that are not printed.
    never: &'static [&'static str],
    /// Fields that are printed only when they are set.
    when_set: &'static [&'static str],
    /// Fields that are sent as nanoseconds and printed as text, such as `24h0m0s`.
    spans: &'static [&'static str],
    /// Documents in fields, each also in a list; `*` stands for every field of a map.
    within: &'static [(&'static str, &'static Document)],
}

const PLAIN: Document = Document { always: "{}", never: &[], when_set: &[], spans: &[], within: &[] };

const PORT: Document = Document { always: r#"{"IgnoreCollision":false,"To":0,"Value":0}"#, ..PLAIN };

const NETWORK: Document = Document {
    always: r#"{"CIDR":"","CNI":null,"DNS":null,"Device":"","DynamicPorts":null,"Hostname":"","IP":"","MBits":null,
        "Mode":"","ReservedPorts":null}"#,
    within: &[("DynamicPorts", &PORT), ("ReservedPorts", &PORT)],
    ..PLAIN
};

const SERVICE: Document = Document { always: r#"{"CheckRestart":null}"#, never: &["Namespace"], ..PLAIN };

const TASK: Document = Document {
    when_set: &["CSIPluginConfig"],
    within: &[("LogConfig", &Document { always: r#"{"Enabled":null}"#, ..PLAIN }), ("Services", &SERVICE)],
    ..PLAIN
};

/// A job.
pub const JOB: Document = Document {
    always: r#"{"Migrate":null,"Reschedule":null}"#,
    within: &[(
        "TaskGroups",
        &Document { within: &[("Networks", &NETWORK), ("Services", &SERVICE), ("Tasks", &TASK)], ..PLAIN },
    )],
    ..PLAIN
};

const TASK_STATES: Document = Document {
    within: &[(
        "*",
        &Document {
            never: &["Paused"],
            within: &[("Events", &Document { always: r#"{"DiskSize":0}"#, ..PLAIN })],
            ..PLAIN
        },
    )],
    ..PLAIN
};

const ALLOCATED: Document = Document {
    never: &["TaskLifecycles"],
    within: &[
        (
            "Shared",
            &Document {
                within: &[("Networks", &NETWORK), ("Ports", &Document { always: r#"{"To":0}"#, ..PLAIN })],
                ..PLAIN
            },
        ),
        (
            "Tasks",
            &Document {
                within: &[(
                    "*",
                    &Document {
                        within: &[("Cpu", &Document { when_set: &["ReservedCores"], ..PLAIN })],
                        ..PLAIN
                    },
                )],
                ..PLAIN
            },
        ),
    ],
    ..PLAIN
};

/// An allocation.
pub const ALLOC: Document = Document {
    always: api::view::ALLOC_FIELDS,
    never: &["SharedResources", "SigningKeyID"],
    within: &[("AllocatedResources", &ALLOCATED), ("Job", &JOB), ("TaskStates", &TASK_STATES)],
    ..PLAIN
};

/// An allocation of a list.
pub const ALLOC_STUB: Document =
    Document { never: &["DesiredTransition"], within: &[("TaskStates", &TASK_STATES)], ..PLAIN };

/// A deployment.
pub const DEPLOYMENT: Document = Document {
    never: &["EvalPriority"],
    within: &[(
        "TaskGroups",
        &Document { within: &[("*", &Document { never: &["AutoPromote"], ..PLAIN })], ..PLAIN },
    )],
    ..PLAIN
};

/// An evaluation.
pub const EVAL: Document = Document { always: api::view::EVAL_FIELDS, ..PLAIN };

/// A namespace.
pub const NAMESPACE: Document = Document { never: &["Hash"], ..PLAIN };

/// A node pool.
pub const NODE_POOL: Document = Document { never: &["Hash"], spans: &["NodeIdentityTTL"], ..PLAIN };

/// A node.
pub const NODE: Document = Document {
    always: r#"{"Reserved":null,"Resources":null}"#,
    never: &["ComputedClass", "LastAllocUpdateIndex", "LastMissedHeartbeatIndex", "SecretID"],
    within: &[
        (
            "NodeResources",
            &Document { never: &["NodeNetworks", "Processors"], within: &[("Networks", &NETWORK)], ..PLAIN },
        ),
        (
            "ReservedResources",
            &Document { within: &[("Cpu", &Document { when_set: &["ReservedCpuCores"], ..PLAIN })], ..PLAIN },
        ),
    ],
    ..PLAIN
};

impl Document {
    /// An answer whose JSON is as it is printed.
    pub fn of<T>(&self, mut reply: Reply<T>) -> Reply<T> {
        self.complete(&mut reply.raw);
        reply
    }

    /// Completes a document, or each of a list.
    pub fn complete(&self, value: &mut Value) {
        match value {
            Value::Array(items) => items.iter_mut().for_each(|item| self.complete(item)),
            Value::Object(fields) => self.complete_fields(fields),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }

    fn complete_fields(&self, fields: &mut Map<String, Value>) {
        fields.retain(|name, value| {
            let name = name.as_str();
            let unset = value.is_null() && self.when_set.contains(&name);
            !unset && !self.never.contains(&name)
        });
        let always: Map<String, Value> = serde_json::from_str(self.always).expect("the constants are JSON");
        for (name, value) in always {
            fields.entry(name).or_insert(value);
        }
        for name in self.spans {
            if let Some(nanos) = fields.get(*name).and_then(Value::as_i64) {
                fields.insert((*name).to_owned(), go_duration(nanos).into());
            }
        }
        for (name, document) in self.within {
            match *name {
                "*" => fields.values_mut().for_each(|value| document.complete(value)),
                name => drop(fields.get_mut(name).map(|value| document.complete(value))),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_an_agent_leaves_out_is_there_and_its_own_fields_are_not() {
        for document in [JOB, ALLOC, ALLOC_STUB, DEPLOYMENT, EVAL, NAMESPACE, NODE_POOL, NODE] {
            let mut value = json!([{}]);
            document.complete(&mut value);
            assert!(value[0].is_object(), "{document:?}");
        }
        let mut pool = json!({ "NodeIdentityTTL": 86_400_000_000_000_i64, "Hash": "x" });
        NODE_POOL.complete(&mut pool);
        assert_eq!(pool, json!({ "NodeIdentityTTL": "24h0m0s" }));
        let mut alloc = json!({
            "SigningKeyID": "k", "NextAllocation": "n", "TaskStates": { "t": { "Paused": "", "Events": [{ "Type": "Started" }] } },
            "Job": { "TaskGroups": [{ "Tasks": [{ "CSIPluginConfig": null }, { "CSIPluginConfig": { "ID": "p" } }] }] },
        });
        ALLOC.complete(&mut alloc);
        assert_eq!(alloc.get("SigningKeyID"), None);
        assert_eq!((&alloc["NextAllocation"], &alloc["PreviousAllocation"]), (&json!("n"), &json!("")));
        assert_eq!(alloc["TaskStates"], json!({ "t": { "Events": [{ "Type": "Started", "DiskSize": 0 }] } }));
        assert_eq!(alloc["Job"]["TaskGroups"][0]["Tasks"], json!([{}, { "CSIPluginConfig": { "ID": "p" } }]));
    }
}
