//! A volume as people write it.

use frontend::CommandError;
use serde_json::{Value, json};

use super::csi_file;
use crate::spec::Spec;

const TEXTS: [(&str, &str); 6] = [
    ("id", "ID"),
    ("name", "Name"),
    ("namespace", "Namespace"),
    ("plugin_id", "PluginID"),
    ("node_id", "NodeID"),
    ("node_pool", "NodePool"),
];
const SIZES: [(&str, &str); 3] = [
    ("capacity", "CapacityBytes"),
    ("capacity_min", "RequestedCapacityMinBytes"),
    ("capacity_max", "RequestedCapacityMaxBytes"),
];

/// A volume of either type.
pub(super) enum Described {
    /// One of a host.
    Host(Value),
    /// One of a CSI plugin.
    Csi(Value),
}

/// The volume that HCL describes, as the API has it.
pub(super) fn described(file: &str, text: &str) -> Result<Described, CommandError> {
    let spec = Spec::parse(file, text)?;
    match spec.text("type")?.as_deref() {
        Some("host") => volume(&spec).map(Described::Host),
        Some("csi") => csi_file::volume(&spec).map(Described::Csi),
        _ => Err(spec.wrong("type", &"\"host\" or \"csi\" is needed")),
    }
}

fn volume(file: &Spec) -> Result<Value, CommandError> {
    let sizes = SIZES.map(|(key, _)| key);
    let names = [&TEXTS.map(|(key, _)| key)[..], &sizes, &["type", "host_path"]].concat();
    file.check_names(&names, &["capability", "constraint", "parameters"])?;
    let mut volume = json!({ "HostPath": file.text("host_path")?, "Parameters": file.map("parameters")? });
    for (key, name) in TEXTS {
        volume[name] = file.text(key)?.unwrap_or_default().into();
    }
    add_sizes(file, &SIZES, &mut volume)?;
    let constraint = |block: Spec| {
        block.check_names(&["attribute", "value", "operator"], &[])?;
        let operator = block.text("operator")?.unwrap_or_else(|| "=".to_owned());
        Ok(
            json!({ "LTarget": block.text("attribute")?, "RTarget": block.text("value")?, "Operand": operator }),
        )
    };
    volume["RequestedCapabilities"] = capabilities(file)?;
    volume["Constraints"] =
        file.blocks("constraint").map(constraint).collect::<Result<Vec<_>, CommandError>>()?.into();
    Ok(volume)
}

/// Adds sizes that are given under the names that the API has for them.
pub(super) fn add_sizes(file: &Spec, sizes: &[(&str, &str)], volume: &mut Value) -> Result<(), CommandError> {
    for (key, name) in sizes {
        if let Some(text) = file.text(key)? {
            let needed = || file.wrong(key, &"a size such as \"10GiB\" is needed");
            volume[*name] = bytes(&text).ok_or_else(needed)?.into();
        }
    }
    Ok(())
}

/// Reads the volume's capabilities: its access and attachment modes.
pub(super) fn capabilities(file: &Spec) -> Result<Value, CommandError> {
    let capability = |block: Spec| {
        block.check_names(&["access_mode", "attachment_mode"], &[])?;
        Ok(
            json!({ "AccessMode": block.text("access_mode")?, "AttachmentMode": block.text("attachment_mode")? }),
        )
    };
    Ok(file.blocks("capability").map(capability).collect::<Result<Vec<_>, CommandError>>()?.into())
}

/// Reads `10GiB`, `5 MB` or a number of bytes.
pub(crate) fn bytes(text: &str) -> Option<u64> {
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let (number, unit) = text.split_at(digits);
    let unit = unit.trim().to_ascii_lowercase();
    let power = match unit.chars().next() {
        None | Some('b') => 0,
        Some(first) => u32::try_from("kmgtp".find(first)?).ok()? + 1,
    };
    let base: u64 = match unit.get(1..).unwrap_or_default() {
        "" | "ib" => 1024,
        "b" => 1000,
        _ => return None,
    };
    number.parse::<u64>().ok()?.checked_mul(base.checked_pow(power)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(text: &str) -> Value {
        match described("v.hcl", text) {
            Ok(Described::Host(volume)) => volume,
            Ok(Described::Csi(_)) => panic!("it is one of a host"),
            Err(error) => panic!("{}", error.message),
        }
    }

    #[test]
    fn a_volume_is_read_with_sizes_and_blocks() {
        let text = r#"
            name = "data"
            type = "host"
            plugin_id = "mkdir"
            capacity_min = "10GiB"
            capability { access_mode = "single-node-writer" }
            capability { access_mode = "single-node-reader-only" }
            constraint {
              attribute = "${attr.kernel.name}"
              value = "linux"
            }
            parameters { uid = 7 }
        "#;
        let volume = host(text);
        assert_eq!(volume["RequestedCapacityMinBytes"], 10_u64 << 30);
        assert_eq!(volume["RequestedCapabilities"][1]["AccessMode"], "single-node-reader-only");
        assert_eq!(volume["Constraints"][0]["Operand"], "=");
        assert_eq!(volume["Parameters"]["uid"], "7");
    }

    #[test]
    fn the_example_is_a_volume() {
        use crate::volume::init::{CSI_JSON, HOST, HOST_JSON};
        let (hcl, json) = (host(HOST), host(HOST_JSON));
        assert_eq!((&hcl["PluginID"], &hcl["Constraints"]), (&"mkdir".into(), &json["Constraints"]));
        let Ok(Described::Csi(volume)) = described("v.json", CSI_JSON) else {
            panic!("it is one of a plugin")
        };
        assert_eq!(volume["MountOptions"]["FSType"], "ext4");
    }

    #[test]
    fn sizes_have_binary_and_decimal_units() {
        let sizes = ["7", "7b", "5 MB", "1k", "2KiB", "x", "3xb"].map(bytes);
        assert_eq!(sizes, [Some(7), Some(7), Some(5_000_000), Some(1024), Some(2048), None, None]);
    }
}
