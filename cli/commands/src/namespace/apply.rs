//! `namespace apply`.

use std::path::Path;

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::{Value, json};

use crate::spec::{self, Spec};

/// Create or change a namespace
///
/// The input is a file with the namespace in HCL (with -json in the API's JSON), - for stdin, or just a name.
#[derive(clap::Args, Debug)]
pub(crate) struct ApplyArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Description of the namespace
    #[arg(long, value_name = "text")]
    description: Option<String>,

    /// Quota to attach to the namespace
    #[arg(long, value_name = "quota")]
    quota: Option<String>,

    /// Drop bridge traffic from other namespaces, except to published ports
    #[arg(long, value_name = "bool", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    isolate_network: Option<bool>,

    /// Run time of batch work that sets no max_run_duration; 0 removes it
    #[arg(long, value_name = "duration", value_parser = duration)]
    default_run_duration: Option<i64>,

    /// Longest run time of batch work; 0 removes the limit
    #[arg(long, value_name = "duration", value_parser = duration)]
    max_run_duration: Option<i64>,

    /// Highest priority of jobs; 0 removes the limit
    #[arg(long, value_name = "priority")]
    max_priority: Option<u32>,

    /// Read the file as JSON
    #[arg(long = "json", id = "json_input")]
    json: bool,

    /// File with the namespace, - for stdin, or a name
    #[arg(value_name = "input")]
    input: String,
}

impl ApplyArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let mut namespace = if self.input == "-" || Path::new(&self.input).is_file() {
            let text = spec::read(context, &self.input)?;
            if self.json { spec::from_json(&self.input, &text)? } else { namespace(&self.input, &text)? }
        } else {
            // What the name has already stays as it is.
            match client.namespaces().info(&self.input).await {
                Ok(known) => known.raw,
                Err(error) if error.status() == Some(404) => json!({ "Name": self.input }),
                Err(error) => return Err(CommandError::request("looking up namespace", &error)),
            }
        };
        if let Some(description) = &self.description {
            namespace["Description"] = description.as_str().into();
        }
        if let Some(quota) = &self.quota {
            namespace["Quota"] = quota.as_str().into();
        }
        if let Some(isolate) = self.isolate_network {
            namespace["IsolateNetwork"] = isolate.into();
        }
        let limits = [self.default_run_duration, self.max_run_duration, self.max_priority.map(i64::from)];
        set_limits(&mut namespace, limits);
        let name = namespace.get("Name").and_then(Value::as_str).unwrap_or_default().to_owned();
        if pool_all_escapes(&namespace["NodePoolConfiguration"]) {
            context.ui.warn(r#"Warning: jobs reach the denied node pools through the pool "all", unless it is denied too"#);
        }
        let response = client.namespaces().apply(namespace.clone()).await;
        let response = response.map_err(|error| CommandError::request("applying namespace", &error))?;
        if let Some(applied) = response.value.filter(|applied| !applied.warnings.is_empty()) {
            context.ui.warn(&format!("Warning: {}", applied.warnings));
        }
        context.ui.report(&format!("Successfully applied namespace {name:?}!"), &namespace);
        Ok(Exit::OK)
    }
}

/// The namespace that HCL describes, as the API has it.
fn namespace(file: &str, text: &str) -> Result<Value, CommandError> {
    let file = Spec::parse(file, text)?;
    file.check_names(
        &[
            "name",
            "description",
            "quota",
            "isolate_network",
            "default_run_duration",
            "max_run_duration",
            "max_priority",
        ],
        &["meta", "capabilities", "node_pool_config", "vault", "consul"],
    )?;
    let capabilities = file.block("capabilities")?.map(|block| {
        let names = [
            "enabled_task_drivers",
            "disabled_task_drivers",
            "enabled_network_modes",
            "disabled_network_modes",
        ];
        block.check_names(&names, &[])?;
        let [drivers, no_drivers, modes, no_modes] = names.map(|name| block.texts(name));
        Ok::<_, CommandError>(json!({
            "EnabledTaskDrivers": drivers?, "DisabledTaskDrivers": no_drivers?,
            "EnabledNetworkModes": modes?, "DisabledNetworkModes": no_modes?,
        }))
    });
    let mut namespace = json!({
        "Name": file.text("name")?.unwrap_or_default(),
        "Description": file.text("description")?.unwrap_or_default(),
        "Quota": file.text("quota")?.unwrap_or_default(),
        "Meta": file.map("meta")?,
        "Capabilities": capabilities.transpose()?,
        "NodePoolConfiguration": allow_list(&file, "node_pool_config")?,
        "VaultConfiguration": allow_list(&file, "vault")?,
        "ConsulConfiguration": allow_list(&file, "consul")?,
    });
    if let Some(isolate) = file.flag("isolate_network")? {
        namespace["IsolateNetwork"] = isolate.into();
    }
    let span = |key: &str| {
        file.text(key)?.map(|text| duration(&text).map_err(|error| file.wrong(key, &error))).transpose()
    };
    set_limits(
        &mut namespace,
        [span("default_run_duration")?, span("max_run_duration")?, file.signed("max_priority")?],
    );
    Ok(namespace)
}

/// Sets the limits that are given. The server keeps the others.
fn set_limits(namespace: &mut Value, limits: [Option<i64>; 3]) {
    for (field, limit) in ["DefaultRunDuration", "MaxRunDuration", "MaxPriority"].into_iter().zip(limits) {
        if let Some(limit) = limit {
            namespace[field] = limit.into();
        }
    }
}

/// Reads a duration as nanoseconds.
fn duration(text: &str) -> Result<i64, &'static str> {
    let nanos = frontend::span(text).and_then(|span| i64::try_from(span.as_nanos()).ok());
    nanos.ok_or("must be a duration such as 90m or 24h")
}

/// Reads a block with `default`, `allowed` and `denied`; null if the file has none.
fn allow_list(file: &Spec, name: &str) -> Result<Value, CommandError> {
    let Some(block) = file.block(name)? else { return Ok(Value::Null) };
    block.check_names(&["default", "allowed", "denied"], &[])?;

    let (allowed, denied) = (block.optional_texts("allowed")?, block.optional_texts("denied")?);
    if allowed.as_ref().is_some_and(Vec::is_empty) && denied.is_some() {
        return Err(
            block.wrong("denied", &"cannot be combined with allowed = [], which allows the default only")
        );
    }
    Ok(json!({ "Default": block.text("default")?.unwrap_or_default(), "Allowed": allowed, "Denied": denied }))
}

/// Returns whether the rules deny some pools, but not the pool that contains every node.
fn pool_all_escapes(rules: &Value) -> bool {
    let patterns = |list: &str| rules[list].as_array().map_or(&[][..], Vec::as_slice);
    let covers_all = |list: &str| {
        patterns(list).iter().filter_map(Value::as_str).any(|pattern| text::matches_wildcard(pattern, "all"))
    };
    let is_allowed = patterns("Allowed").is_empty() || covers_all("Allowed");
    is_allowed && !patterns("Denied").is_empty() && !covers_all("Denied")
}
