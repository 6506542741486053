//! `quota apply`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::{Value, json};

use crate::spec::{self, Spec};
use crate::volume;

/// Create or change a quota
///
/// The input is a file with the quota in HCL (with -json in the API's JSON), or - for stdin.
#[derive(clap::Args, Debug)]
pub(crate) struct ApplyArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Read the file as JSON
    #[arg(long = "json", id = "json_input")]
    json: bool,

    /// File with the quota, or - for stdin
    #[arg(value_name = "input")]
    input: String,
}

impl ApplyArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let text = spec::read(context, &self.input)?;
        let quota = if self.json { spec::from_json(&self.input, &text)? } else { quota(&self.input, &text)? };
        let name = quota.get("Name").and_then(Value::as_str).unwrap_or_default().to_owned();
        let client = context.client(&self.global)?;
        let response = client.quotas().apply(quota.clone()).await;
        response.map_err(|error| CommandError::request("applying quota specification", &error))?;
        context.ui.report(&format!("Successfully applied quota specification {name:?}!"), &quota);
        Ok(Exit::OK)
    }
}

/// The quota that HCL describes, as the API has it.
pub(super) fn quota(file: &str, text: &str) -> Result<Value, CommandError> {
    let file = Spec::parse(file, text)?;
    file.check_names(&["name", "description"], &["limit"])?;
    let limits = file.blocks("limit").map(|block| limit(&block)).collect::<Result<Vec<_>, _>>()?;
    Ok(json!({
        "Name": file.text("name")?.unwrap_or_default(),
        "Description": file.text("description")?.unwrap_or_default(),
        "Limits": limits,
    }))
}

fn limit(block: &Spec) -> Result<Value, CommandError> {
    block.check_names(&["region", "variables_limit"], &["region_limit"])?;
    let mut limit = json!({ "Region": block.text("region")?.unwrap_or_default() });
    if let Some(resources) = block.block("region_limit")? {
        limit["RegionLimit"] = region_limit(&resources)?;
    }
    // Where older specifications have it.
    if let Some(variables) = block.signed("variables_limit")? {
        limit["VariablesLimit"] = variables.into();
    }
    Ok(limit)
}

fn region_limit(block: &Spec) -> Result<Value, CommandError> {
    let numbers = [("cpu", "CPU"), ("cores", "Cores"), ("memory", "MemoryMB"), ("memory_max", "MemoryMaxMB")];
    block.check_names(&numbers.map(|number| number.0), &["device", "storage"])?;
    let mut limit = json!({});
    for (name, field) in numbers {
        if let Some(number) = block.signed(name)? {
            limit[field] = number.into();
        }
    }
    let device = |(name, device): (String, Spec)| {
        device.check_names(&["count"], &[])?;
        Ok::<_, CommandError>(json!({ "Name": name, "Count": device.number("count")?.unwrap_or(1) }))
    };
    let devices = block.labelled("device")?.into_iter().map(device).collect::<Result<Vec<_>, _>>()?;
    if !devices.is_empty() {
        limit["Devices"] = devices.into();
    }
    if let Some(storage) = block.block("storage")? {
        storage.check_names(&["variables", "host_volumes"], &[])?;
        for (name, field) in [("variables", "VariablesMB"), ("host_volumes", "HostVolumesMB")] {
            if let Some(size) = mebibytes(&storage, name)? {
                limit["Storage"][field] = size.into();
            }
        }
    }
    Ok(limit)
}

/// A size: a number of MiB, or a text with its unit.
fn mebibytes(block: &Spec, name: &str) -> Result<Option<i64>, CommandError> {
    let Ok(Some(text)) = block.text(name) else { return block.signed(name) };
    let needed = || block.wrong(name, &"a number of MiB or a size such as \"10 GiB\" is needed");
    let bytes = volume::bytes(&text).ok_or_else(needed)?;
    Ok(Some(i64::try_from(bytes >> 20).map_err(|_| needed())?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quota_is_read_with_what_forbids_and_where_older_files_have_it() {
        let text = r#"
            name = "team"
            limit {
              region = "west"
              region_limit {
                cpu = -1
                device "gpu" { count = 0 }
              }
              variables_limit = 5
            }
        "#;
        let expected = json!({ "Name": "team", "Description": "", "Limits": [{
            "Region": "west", "VariablesLimit": 5,
            "RegionLimit": { "CPU": -1, "Devices": [{ "Name": "gpu", "Count": 0 }] },
        }] });
        assert_eq!(quota("spec.hcl", text).expect("it is a quota"), expected);
    }

    #[test]
    fn mistakes_name_the_place() {
        let said = |limit: &str| {
            let text = format!("limit {{\n region_limit {{\n {limit}\n }}\n}}");
            quota("spec.hcl", &text).expect_err("it is wrong").message
        };
        for (limit, expected) in [
            ("memry = 5", "there is no \"memry\" here; did you mean \"memory\"?"),
            ("cpu = \"x\"", "cpu: a whole number is needed"),
            ("device { count = 1 }", "a device block has one label, its name"),
            (
                "storage { variables = \"x\" }",
                "storage: variables: a number of MiB or a size such as \"10 GiB\" is needed",
            ),
        ] {
            assert_eq!(said(limit), format!("Error parsing spec.hcl: limit: region_limit: {expected}"));
        }
    }
}
