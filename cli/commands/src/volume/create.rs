//! `volume create` and `volume register`.

use std::time::Duration;

use api::view::VolumeView;
use api::{Client, Query};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::say;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::{Value, json};

use super::file::{Described, described};
use super::find::{WHOLE_ID, find_host};
use crate::spec;

/// The number of polls to wait for a node to offer a new volume.
const PATIENCE: u32 = 150;
/// Pause between two looks at it.
const PAUSE: Duration = Duration::from_millis(200);

/// Create a host volume or a CSI volume
///
/// The input is a volume specification in HCL, or - for stdin. An existing volume with the same ID is updated.
#[derive(clap::Args, Debug)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Return before the volume is ready
    #[arg(long)]
    detach: bool,

    /// ID of the host volume to update; overrides the ID in the file
    #[arg(long = "id", value_name = "id")]
    volume_id: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// File with the volume, or - for stdin
    #[arg(value_name = "input")]
    input: String,
}

/// Register an existing host volume or CSI volume
///
/// The input is a volume specification in HCL, or - for stdin.
#[derive(clap::Args, Debug)]
pub(crate) struct RegisterArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// ID of the host volume to update; overrides the ID in the file
    #[arg(long = "id", value_name = "id")]
    volume_id: Option<String>,

    /// File with the volume, or - for stdin
    #[arg(value_name = "input")]
    input: String,
}

impl CreateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let wanted = match read(context, &self.input)? {
            Described::Host(volume) => with_id(&client, volume, self.volume_id.as_deref()).await?,
            Described::Csi(volume) => return create_csi(context, &client, volume).await,
        };
        let response = client.volumes().create(wanted).await;
        let answer = response.map_err(|error| CommandError::request("creating volume", &error))?;
        show_warnings(context, &answer.raw);
        let made = answer.value.volume;
        context.ui.print(&format!("==> Created host volume {} with ID {}", made.name, made.id));
        if self.detach || made.state == "ready" {
            context.ui.document(&answer.raw["Volume"]);
            return Ok(Exit::OK);
        }
        let length = Length::verbose(self.verbose);
        say(context, true, &format!("Monitoring volume {:?}...", length.id(&made.id)));
        let ready = follow(&client, &made).await?;
        context.ui.document(&ready);
        say(context, true, &format!("Volume {:?} ready", made.name));
        Ok(Exit::OK)
    }
}

impl RegisterArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let wanted = match read(context, &self.input)? {
            Described::Host(volume) => with_id(&client, volume, self.volume_id.as_deref()).await?,
            Described::Csi(volume) => {
                let id = text(&volume, "ID");
                let response = client.csi().register(&id, volume).await;
                response.map_err(|error| CommandError::request("registering volume", &error))?;
                context.ui.report(&format!("Volume {id:?} registered"), &json!({ "ID": id }));
                return Ok(Exit::OK);
            }
        };
        let response = client.volumes().register(wanted).await;
        let reply = response.map_err(|error| CommandError::request("registering volume", &error))?;
        show_warnings(context, &reply.raw);
        let made = reply.value.volume;
        context.ui.report(
            &format!("==> Registered host volume {} with ID {}", made.name, made.id),
            &reply.raw["Volume"],
        );
        Ok(Exit::OK)
    }
}

fn read(context: &Context<'_>, input: &str) -> Result<Described, CommandError> {
    described(input, &spec::read(context, input)?)
}

/// Sets the id that `-id` gives, whole or by its beginning.
async fn with_id(client: &Client, mut volume: Value, id: Option<&str>) -> Result<Value, CommandError> {
    let Some(id) = id else { return Ok(volume) };
    volume["ID"] = if (1..WHOLE_ID).contains(&id.len()) {
        let namespace = volume["Namespace"].as_str().filter(|namespace| !namespace.is_empty());
        find_host(&client.scoped(None, namespace), id, Length::verbose(true)).await?.into()
    } else {
        id.into()
    };
    Ok(volume)
}

fn text(volume: &Value, key: &str) -> String {
    volume[key].as_str().unwrap_or_default().to_owned()
}

fn show_warnings(context: &Context<'_>, answer: &Value) {
    for warning in text(answer, "Warnings").lines() {
        context.ui.warn(&format!("Warning: {warning}"));
    }
}

async fn create_csi(context: &Context<'_>, client: &Client, volume: Value) -> CommandResult {
    let asked = client.csi().create(&text(&volume, "ID"), volume).await;
    let made = asked.map_err(|error| CommandError::request("creating volume", &error))?.value;
    show_warnings(context, &made);
    for volume in made["Volumes"].as_array().into_iter().flatten() {
        let (external, id) = (text(volume, "ExternalID"), text(volume, "ID"));
        context.ui.print(&format!("Created external volume {external} with ID {id}"));
    }
    context.ui.document(&made["Volumes"][0]);
    Ok(Exit::OK)
}

/// Waits until a volume is ready, and returns it.
async fn follow(client: &Client, made: &VolumeView) -> Result<Value, CommandError> {
    let client = client.scoped(None, Some(made.namespace.as_str()).filter(|namespace| !namespace.is_empty()));
    for _ in 0..PATIENCE {
        let response = client.volumes().info(&made.id, Query::default()).await;
        let volume = response.map_err(|error| CommandError::request("reading volume", &error))?;
        match volume.value.state.as_str() {
            "ready" => return Ok(volume.raw),
            "unavailable" => break,
            _ => tokio::time::sleep(PAUSE).await,
        }
    }
    Err(CommandError::failed(format!("Volume {:?} is not ready: its node does not offer it", made.name)))
}
