//! Scaling policies, which come with the jobs that have them.

mod info;
mod list;

use std::collections::BTreeMap;

use frontend::format::{Length, Table};
use frontend::subcommands;
use serde::Deserialize;
use serde_json::Value;

subcommands! {
    /// The subcommands of `scaling policy`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum PolicyCommand {
        Info(info::InfoArgs),
        List(list::ListArgs),
    }
}

/// The fields of a scaling policy that the commands show. Lists have no `min`, `max` and `policy`.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct ScalingPolicy {
    #[serde(rename = "ID")]
    id: String,
    enabled: bool,
    #[serde(rename = "Type")]
    kind: String,
    target: Option<BTreeMap<String, String>>,
    min: Option<i64>,
    max: Option<i64>,
    policy: Option<Value>,
}

/// Returns policies as a table.
fn table(policies: &[ScalingPolicy], length: Length) -> String {
    let mut table = Table::new(&["ID", "Enabled", "Type", "Target"]);
    for policy in policies {
        table.row([
            length.id(&policy.id).to_owned(),
            policy.enabled.to_string(),
            policy.kind.clone(),
            target(policy),
        ]);
    }
    table.render()
}

/// Formats the scaling target, from the namespace to the task.
fn target(policy: &ScalingPolicy) -> String {
    let part = |name: &&str| Some(format!("{name}:{}", policy.target.as_ref()?.get(*name)?));
    let parts: Vec<String> = ["Namespace", "Job", "Group", "Task"].iter().filter_map(part).collect();
    parts.join(",")
}
