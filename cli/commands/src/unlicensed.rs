//! Commands of Nomad's Enterprise edition, which scripts probe: they ask the agent and show its answer.

use api::{Method, Query, Request};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::subcommands;
use frontend::{CommandError, CommandResult, ErrorKind, Exit};

subcommands! {
    /// The subcommands of `license`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum LicenseCommand {
        Get(GetArgs),
    }
}

/// Show the licence (nomadctl has none)
#[derive(clap::Args, Debug)]
pub(crate) struct GetArgs {
    #[command(flatten)]
    global: GlobalArgs,
}

impl GetArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let answer = client.send(Request::get("/v1/operator/license", Query::default())).await;
        let answer = answer.map_err(|error| CommandError::request("getting license", &error))?;
        // An agent without licences has nothing to say.
        if answer.status == 204 {
            return Err(CommandError::new(
                ErrorKind::Unsupported,
                "Error getting license: Nomad Enterprise only endpoint",
            ));
        }
        answer.checked().await.map_err(|error| CommandError::request("getting license", &error))?;
        Ok(Exit::OK)
    }
}

subcommands! {
    /// The subcommands of `sentinel`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum SentinelCommand {
        /// Write a Sentinel policy (not supported)
        Apply(RefusedArgs),
        /// Delete a Sentinel policy (not supported)
        Delete(RefusedArgs),
        List(ListArgs),
        /// Read a Sentinel policy (not supported)
        Read(RefusedArgs),
    }
}

subcommands! {
    /// The subcommands of `recommendation`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum RecommendationCommand {
        /// Apply recommendations (not supported)
        Apply(RefusedArgs),
        /// Dismiss recommendations (not supported)
        Dismiss(RefusedArgs),
        /// Show a recommendation (not supported)
        Info(RefusedArgs),
        /// List recommendations (not supported)
        List(RefusedArgs),
    }
}

/// This command is not supported
#[derive(clap::Args, Debug)]
pub(crate) struct RefusedArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Any arguments; they have no effect
    #[arg(value_name = "argument")]
    words: Vec<String>,
}

impl RefusedArgs {
    /// Refuses in the words of an agent of Nomad's open edition.
    pub(crate) fn run(&self, _context: &Context<'_>) -> CommandResult {
        Err(CommandError::new(ErrorKind::Unsupported, "Error: Nomad Enterprise only endpoint"))
    }
}

/// List Sentinel policies (not supported)
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
}

impl ListArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let request = Request::new(Method::GET, "/v1/sentinel/policies", Query::default());
        let failed = |error: api::ApiError| CommandError::request("listing Sentinel policies", &error);
        client.send(request).await.map_err(failed)?.checked().await.map_err(failed)?;
        Ok(Exit::OK)
    }
}
