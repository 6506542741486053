//! `namespace init`.

use frontend::{CommandResult, Context, Exit};
use serde_json::json;

use crate::example;

const EXAMPLE: &str = r#"# A namespace, to be written with: nomadctl namespace apply namespace.hcl

name        = "example"
description = "The jobs of one team"

# quota = "example" # see: nomadctl quota init
# isolate_network = true # see: nomadctl help networking
# default_run_duration = "4h" # this and the next two: see nomadctl help queue
# max_run_duration = "72h"
# max_priority = 60

meta {
  owner = "team@example.com"
}

# enabled_task_drivers and enabled_network_modes allow only what they list.
capabilities {
  disabled_task_drivers  = ["raw_exec"]
  disabled_network_modes = ["host"]
}

# The next three blocks take "allowed" and "denied", with * as a wildcard.
# allowed = [] allows the default only.
node_pool_config {
  default = "default"
  denied  = ["prod-*", "all"] # the pool "all" has every node
}

vault {
  default = "default"
  allowed = []
}

consul {
  default = "default"
  allowed = []
}
"#;

/// Write an example of a namespace
#[derive(clap::Args, Debug)]
pub(crate) struct InitArgs {
    /// Print no messages
    #[arg(long)]
    quiet: bool,

    /// File to write. Default: namespace.hcl
    #[arg(value_name = "filename")]
    file: Option<String>,
}

impl InitArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let file = self.file.as_deref().unwrap_or("namespace.hcl");
        example::write_new("File", file, EXAMPLE)?;
        if !self.quiet {
            context.ui.print(&format!("Example namespace specification written to {file}"));
        }
        context.ui.document(&json!({ "File": file }));
        Ok(Exit::OK)
    }
}
