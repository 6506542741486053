//! `quota init`.

use frontend::Context;
use frontend::{CommandResult, Exit};
use serde_json::json;

use crate::example;

const HCL: &str = r#"# A quota, to be written with: nomadctl quota apply spec.hcl
# and given to a namespace with: nomadctl namespace apply -quota example <namespace>

name        = "example"
description = "What one team may use"

# One limit for each region. 0 is no limit, and less than 0 forbids.
limit {
  region = "global"

  region_limit {
    cpu        = 2500 # MHz, of tasks without cores of their own
    cores      = 0
    memory     = 1000 # MiB
    memory_max = 1000

    # A device that is not named here is not limited; a count of 0 forbids it.
    device "nvidia/gpu" {
      count = 1
    }

    storage {
      variables    = 1000 # MiB
      host_volumes = "10 GiB"
    }
  }
}
"#;
const JSON: &str = r#"{
  "Name": "example",
  "Description": "What one team may use",
  "Limits": [
    {
      "Region": "global",
      "RegionLimit": {
        "CPU": 2500,
        "Cores": 0,
        "MemoryMB": 1000,
        "MemoryMaxMB": 1000,
        "Devices": [
          {
            "Name": "nvidia/gpu",
            "Count": 1
          }
        ],
        "Storage": {
          "VariablesMB": 1000,
          "HostVolumesMB": 10240
        }
      }
    }
  ]
}
"#;

/// Write an example of a quota
#[derive(clap::Args, Debug)]
pub(crate) struct InitArgs {
    /// Write JSON instead of HCL
    #[arg(long = "json", id = "json_input")]
    json: bool,

    /// Print no messages
    #[arg(long)]
    quiet: bool,

    /// File to write. Default: spec.hcl or spec.json
    #[arg(value_name = "filename")]
    file: Option<String>,
}

impl InitArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let (name, text) = if self.json { ("spec.json", JSON) } else { ("spec.hcl", HCL) };
        let file = self.file.as_deref().unwrap_or(name);
        example::write_new("File", file, text)?;
        if !self.quiet {
            context.ui.print(&format!("Example quota specification written to {file}"));
        }
        context.ui.document(&json!({ "File": file }));
        Ok(Exit::OK)
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn both_examples_are_the_same_quota() {
        let of_hcl = super::super::apply::quota("spec.hcl", super::HCL).expect("it is a quota");
        let of_json: serde_json::Value = serde_json::from_str(super::JSON).expect("it is JSON");
        assert_eq!(of_hcl, of_json);
    }
}
