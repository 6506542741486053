//! `volume init`.

use frontend::Context;
use frontend::{CommandResult, Exit};
use serde_json::json;

use super::status::Kind;
use crate::example;

pub(super) const HOST_JSON: &str = r#"{
  "name": "example",
  "type": "host",
  "plugin_id": "mkdir",
  "capability": [
    { "access_mode": "single-node-writer", "attachment_mode": "file-system" }
  ],
  "constraint": [
    { "attribute": "${attr.kernel.name}", "value": "linux" }
  ]
}
"#;

pub(super) const CSI_JSON: &str = r#"{
  "id": "example",
  "name": "example",
  "type": "csi",
  "plugin_id": "plugin",
  "capacity_min": "10GiB",
  "capacity_max": "20GiB",
  "capability": [
    { "access_mode": "single-node-writer", "attachment_mode": "file-system" }
  ],
  "mount_options": { "fs_type": "ext4", "mount_flags": ["noatime"] }
}
"#;

pub(super) const HOST: &str = r#"# A volume of a host, to be made with: nomadctl volume create volume.hcl

name = "example"
type = "host"

# What makes it: mkdir makes a directory below the data directory of the node.
plugin_id = "mkdir"

# How big it should be; a plugin may make it larger, up to capacity_max.
# capacity_min = "10GiB"
# capacity_max = "20GiB"

# How tasks may use it. Without a capability: one node writes.
capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}

# Which nodes it may lie on; node_id and node_pool name one.
constraint {
  attribute = "${attr.kernel.name}"
  value     = "linux"
}

# Options of the plugin. Without mode, uid or gid, mkdir makes a directory that
# only root can use. Tasks of the exec driver run as nobody, usually 65534.
# parameters {
#   uid = "65534"
# }
"#;

pub(super) const CSI: &str = r#"# A volume of a CSI plugin, to be made with: nomadctl volume create volume.hcl

id        = "example"
name      = "example"
type      = "csi"
plugin_id = "plugin"

# How big it should be.
capacity_min = "10GiB"
capacity_max = "20GiB"

# How tasks may use it.
capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}

mount_options {
  fs_type     = "ext4"
  mount_flags = ["noatime"]
}

# Where it has to be reachable.
topology_request {
  required {
    topology {
      segments {
        rack = "R1"
      }
    }
  }
}

# What the plugin wants to know; secrets are never shown again.
# parameters {
#   skuname = "Premium_LRS"
# }
# secrets {
#   key = "change me"
# }
"#;

/// Write an example of a volume
#[derive(clap::Args, Debug)]
pub(crate) struct InitArgs {
    /// Type of the volume: host or csi
    #[arg(long = "type", value_name = "type", value_enum, default_value_t = Kind::Host)]
    kind: Kind,

    /// Write JSON instead of HCL
    #[arg(long = "json", id = "json_input")]
    json: bool,

    /// File to write. Default: volume.hcl, or volume.json
    #[arg(value_name = "filename")]
    file: Option<String>,
}

impl InitArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let (text, default) = match (self.kind, self.json) {
            (Kind::Host, false) => (HOST, "volume.hcl"),
            (Kind::Csi, false) => (CSI, "volume.hcl"),
            (Kind::Host, true) => (HOST_JSON, "volume.json"),
            (Kind::Csi, true) => (CSI_JSON, "volume.json"),
        };
        let file = self.file.as_deref().unwrap_or(default);
        example::write_new("File", file, text)?;

        let result = json!({ "File": file });
        context.ui.report(&format!("Example volume specification written to {file}"), &result);
        Ok(Exit::OK)
    }
}
