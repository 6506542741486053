//! A volume of a CSI plugin as people write it.

use frontend::CommandError;
use serde_json::{Value, json};

use super::file::{add_sizes, capabilities};
use crate::spec::Spec;

const TEXTS: [(&str, &str); 7] = [
    ("id", "ID"),
    ("name", "Name"),
    ("namespace", "Namespace"),
    ("plugin_id", "PluginID"),
    ("external_id", "ExternalID"),
    ("snapshot_id", "SnapshotID"),
    ("clone_id", "CloneID"),
];
const SIZES: [(&str, &str); 2] =
    [("capacity_min", "RequestedCapacityMin"), ("capacity_max", "RequestedCapacityMax")];

/// The volume, as the API has it.
pub(super) fn volume(file: &Spec) -> Result<Value, CommandError> {
    let names = [&TEXTS.map(|(key, _)| key)[..], &SIZES.map(|(key, _)| key), &["type"]].concat();
    let blocks = ["capability", "mount_options", "topology_request", "secrets", "parameters", "context"];
    file.check_names(&names, &blocks)?;
    let mut volume = json!({
        "Context": file.map("context")?, "Parameters": file.map("parameters")?, "Secrets": file.map("secrets")?,
    });
    for (key, name) in TEXTS {
        volume[name] = file.text(key)?.unwrap_or_default().into();
    }
    if volume["ID"] == "" {
        return Err(file.wrong("id", &"a volume of a plugin needs one"));
    }
    add_sizes(file, &SIZES, &mut volume)?;
    volume["RequestedCapabilities"] = capabilities(file)?;
    if let Some(options) = file.block("mount_options")? {
        options.check_names(&["fs_type", "mount_flags"], &[])?;
        volume["MountOptions"] =
            json!({ "FSType": options.text("fs_type")?, "MountFlags": options.texts("mount_flags")? });
    }
    if let Some(request) = file.block("topology_request")? {
        request.check_names(&[], &["required", "preferred"])?;
        let side = |name| request.block(name)?.map_or(Ok(Value::Null), |block| topologies(&block));
        volume["RequestedTopologies"] =
            json!({ "Required": side("required")?, "Preferred": side("preferred")? });
    }
    Ok(volume)
}

fn topologies(side: &Spec) -> Result<Value, CommandError> {
    side.check_names(&[], &["topology"])?;
    let topology = |block: Spec| {
        block.check_names(&[], &["segments"])?;
        Ok(json!({ "Segments": block.map("segments")? }))
    };
    Ok(side.blocks("topology").map(topology).collect::<Result<Vec<_>, CommandError>>()?.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_example_is_a_volume_with_its_topologies() {
        let spec = Spec::parse("volume.hcl", crate::volume::init::CSI).expect("HCL");
        let volume = volume(&spec).expect("a volume");
        assert_eq!(volume["RequestedCapacityMin"], 10_u64 << 30);
        assert_eq!(volume["RequestedTopologies"]["Required"][0]["Segments"]["rack"], "R1");
        assert_eq!(volume["MountOptions"]["MountFlags"][0], "noatime");
    }
}
