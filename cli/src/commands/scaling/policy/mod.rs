//! Scaling policies, which come with the jobs that have them.

mod info;
mod list;

use http_api::routes::scaling::ScalingPolicy;

use crate::commands::subcommands::subcommands;
use crate::format::{Length, Table};

subcommands! {
    /// The subcommands of `scaling policy`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum PolicyCommand {
        Info(info::InfoArgs),
        List(list::ListArgs),
    }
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
