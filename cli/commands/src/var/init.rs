//! `var init`.

use frontend::CommandResult;
use frontend::Context;

use crate::example::{Example, ExampleArgs};

const HCL: &str = r#"# A variable, to be written with: nomadctl var put @spec.nv.hcl

# Where it lies. Tasks of job "web" can read nomad/jobs/web, and what is below their own group and task.
path = "path/to/variable"

# The namespace; without it that of the command.
# namespace = "default"

# Names and texts, 64 KiB at most.
items {
  user     = "admin"
  password = "change me"
}
"#;
const JSON: &str = r#"{
  "Path": "path/to/variable",
  "Items": {
    "user": "admin",
    "password": "change me"
  }
}
"#;

/// Write an example variable specification
///
/// Without a name the file is called spec.nv.hcl or spec.nv.json.
#[derive(clap::Args, Debug)]
pub(crate) struct InitArgs {
    #[command(flatten)]
    example: ExampleArgs,
}

impl InitArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        self.example.write(context, &Example { of: "variable", stem: "spec.nv", hcl: HCL, json: JSON })
    }
}
