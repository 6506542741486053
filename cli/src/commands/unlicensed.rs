//! Commands of Nomad's Enterprise edition, which scripts probe: they ask the agent and show its answer.

use api::{Method, Query, Request};

use crate::context::Context;
use crate::global::GlobalArgs;
use crate::{CommandError, CommandResult, Exit};

/// What can be asked about licences.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum LicenseCommand {
    Get(GetArgs),
}

/// Read the licence; there is none
#[derive(clap::Args, Debug)]
pub(crate) struct GetArgs {
    #[command(flatten)]
    global: GlobalArgs,
}

/// What can be asked about Sentinel.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum SentinelCommand {
    /// Write a Sentinel policy; there are none
    Apply(RefusedArgs),
    /// Delete a Sentinel policy; there are none
    Delete(RefusedArgs),
    List(ListArgs),
    /// Read a Sentinel policy; there are none
    Read(RefusedArgs),
}

/// What can be asked about recommendations.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum RecommendationCommand {
    /// Apply recommendations; there are none
    Apply(RefusedArgs),
    /// Dismiss recommendations; there are none
    Dismiss(RefusedArgs),
    /// Show a recommendation; there are none
    Info(RefusedArgs),
    /// List recommendations; there are none
    List(RefusedArgs),
}

/// Only there to be refused
#[derive(clap::Args, Debug)]
pub(crate) struct RefusedArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Whatever is given
    #[arg(value_name = "argument")]
    words: Vec<String>,
}

impl RefusedArgs {
    /// Refuses in the words of an agent of Nomad's open edition.
    pub(crate) fn run(&self) -> CommandResult {
        Err(CommandError::failed("Error: Nomad Enterprise only endpoint"))
    }
}

impl RecommendationCommand {
    pub(crate) fn run(&self, _context: &Context<'_>) -> CommandResult {
        match self {
            RecommendationCommand::Apply(args)
            | RecommendationCommand::Dismiss(args)
            | RecommendationCommand::Info(args)
            | RecommendationCommand::List(args) => args.run(),
        }
    }
}

/// List Sentinel policies; there are none
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
}

impl LicenseCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        let LicenseCommand::Get(args) = self;
        let client = context.client(&args.global)?;
        let answer = client.send(Request::get("/v1/operator/license", Query::default())).await;
        let answer = answer.map_err(|error| CommandError::request("getting license", &error))?;
        // An agent without licences has nothing to say.
        if answer.status == 204 {
            return Err(CommandError::failed("Error getting license: Nomad Enterprise only endpoint"));
        }
        answer.checked().await.map_err(|error| CommandError::request("getting license", &error))?;
        Ok(Exit::OK)
    }
}

impl SentinelCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        let args = match self {
            SentinelCommand::Apply(args) | SentinelCommand::Delete(args) | SentinelCommand::Read(args) => {
                return args.run();
            }
            SentinelCommand::List(args) => args,
        };
        let client = context.client(&args.global)?;
        let request = Request::new(Method::GET, "/v1/sentinel/policies", Query::default());
        let failed = |error: api::ApiError| CommandError::request("listing Sentinel policies", &error);
        client.send(request).await.map_err(failed)?.checked().await.map_err(failed)?;
        Ok(Exit::OK)
    }
}
