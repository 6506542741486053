//! `node pool init`.

use frontend::CommandResult;
use frontend::Context;

use crate::example::{Example, ExampleArgs};

const HCL: &str = r#"# A node pool, to be written with: nomadctl node pool apply pool.nomad.hcl

node_pool "example" {
  description = "Nodes of one kind"

  # What people want to know of the pool; nothing is decided by it.
  meta {
    owner = "platform"
  }

  # How jobs of this pool are placed, where that differs from the rest of the cluster.
  # scheduler_config {
  #   scheduler_algorithm             = "spread"
  #   memory_oversubscription_enabled = true
  # }
}
"#;
const JSON: &str = r#"{
  "Name": "example",
  "Description": "Nodes of one kind",
  "Meta": {
    "owner": "platform"
  }
}
"#;

/// Write an example of a node pool
///
/// Without a name the file is called pool.nomad.hcl or pool.nomad.json.
#[derive(clap::Args, Debug)]
pub(crate) struct InitArgs {
    #[command(flatten)]
    example: ExampleArgs,
}

impl InitArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        self.example.write(context, &Example { of: "node pool", stem: "pool.nomad", hcl: HCL, json: JSON })
    }
}
