//! The command: read both clusters, show what is missing here, ask, take it over.

use std::cell::Cell;
use std::collections::BTreeMap;

use api::{ApiError, Client};
use clap::ValueEnum as _;
use frontend::format::{canonical_json, colour_diff};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use model::Timestamp;

use super::carry_out::carry_out;
use super::documents::documents;
use super::item::{Item, Kind, Step};
use super::jobs;
use super::page::{STAYS, plan};
use super::reader::{Listed, MAX_READ, Reader, text};
use super::scheduler::scheduler;
use super::source::SourceArgs;
use super::survey::{ImportOptions, Regions, Survey};
use super::tokens::tokens;
use super::variables::variables;
use super::volumes::volumes;

/// Import jobs, variables and settings from another cluster
///
/// Reads a Nomad or nomadctl cluster over its HTTP API and copies the node pools, quotas, namespaces, scheduler
/// settings, ACLs, variables, volumes and jobs that are missing or different here. The other cluster is not changed.
/// The command shows its plan and asks for confirmation. It is safe to repeat: identical objects and jobs that were
/// changed here since are left alone, and no existing job is started or stopped.
///
/// The exit code is 0 on success, 2 if some objects cannot be imported (they are listed), and 1 for all other failures.
/// 'nomadctl help moving' describes a whole migration.
#[derive(clap::Args, Debug)]
pub(crate) struct ImportArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    source: SourceArgs,

    /// Import only the jobs, variables and volumes of this namespace; may be repeated. Default: all
    #[arg(long, value_name = "namespace")]
    from_namespace: Vec<String>,

    /// Import only these kinds, separated by commas: node-pools, quotas, namespaces, scheduler, policies, roles,
    /// auth-methods, binding-rules, tokens, variables, volumes, jobs
    #[arg(long, value_name = "kinds", value_delimiter = ',')]
    only: Vec<Kind>,

    /// Register jobs as stopped, so that they do not run in both clusters. Start them with 'job start'
    #[arg(long)]
    jobs_stopped: bool,

    /// Do not change objects that already exist here
    #[arg(long)]
    only_new: bool,

    /// Print the plan as JSON and change nothing; with -yes, import and print the result as JSON
    #[arg(long)]
    json: bool,

    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,

    /// Also list objects that are identical
    #[arg(long)]
    verbose: bool,
}

impl ImportArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        if self.global.namespace.is_some() {
            return Err(CommandError::usage(
                "What is in a namespace there comes into the same one here: -from-namespace chooses some",
            ));
        }
        let (there, here) = (self.source.client(context.env)?, context.client(&self.global)?);
        let (from, to) = (&there.config().address, &here.config().address);
        if from == to {
            return Err(CommandError::usage(format!("-from and this cluster are the same: {to}"))
                .hint("-address or NOMAD_ADDR names the cluster that is to have everything."));
        }
        let mut items = self.survey(context, &there, &here).await?;
        if self.only_new {
            items.iter_mut().for_each(leave_alone);
        }
        if !self.json {
            context.ui.print(&format!("From {from}\nto   {to}\n"));
            self.show(context, &items);
        }
        let count = items.iter().filter(|item| item.is_to_do()).count();
        let may_ask = !self.json || context.ui.is_json();
        let may = count > 0
            && (self.yes || (may_ask && context.ui.confirm(&format!("\nTake over {}?", things(count)))));
        let outcome = if may { carry_out(context.ui, &here, &mut items).await } else { Ok(()) };
        if self.json {
            context.ui.print_data(&canonical_json(&items.iter().map(Item::to_json).collect()));
        }
        outcome?;
        let left_out = items.iter().filter(|item| item.is_left_out()).count();
        if !self.json {
            context.ui.print(&verdict(
                count,
                may,
                items.iter().filter(|item| item.failure.is_some()).count(),
            ));
        }
        Ok(if left_out == 0 { Exit::OK } else { Exit::LEFT_OUT })
    }

    /// Compares both clusters.
    async fn survey(
        &self,
        context: &Context<'_>,
        there: &Client,
        here: &Client,
    ) -> Result<Vec<Item>, CommandError> {
        let options =
            ImportOptions { namespaces: self.from_namespace.clone(), jobs_stopped: self.jobs_stopped };
        let left = Cell::new(MAX_READ);
        let (there, here) = (Reader::new(there, &left), Reader::new(here, &left));
        warn_of_limits(context, &there).await?;
        warn_of_unknown_namespaces(context, &there, &self.from_namespace).await;
        let regions = Regions { there: region(&there).await?, here: region(&here).await? };
        let survey =
            Survey { there, here, regions, options: &options, now: Timestamp(context.clock.now_ns()) };
        let live = context.ui.live();
        let mut items = Vec::new();
        for kind in Kind::value_variants() {
            if !self.only.is_empty() && !self.only.contains(kind) {
                continue;
            }
            live.set(&format!("Comparing {}", kind.title()));
            match compare(&survey, *kind).await {
                Ok(found) => items.extend(found),
                // Whoever may not read one thing may read others.
                Err(error @ ApiError::Status { .. }) => {
                    items.push(Item::new(*kind, "", "all").refuse(error.to_string()));
                }
                Err(error) => {
                    live.clear();
                    let doing = format!("comparing {}", kind.title().to_lowercase());
                    return Err(explained(CommandError::request(&doing, &error), &error));
                }
            }
        }
        live.clear();
        Ok(items)
    }

    fn show(&self, context: &Context<'_>, items: &[Item]) {
        let shown = plan(items, self.verbose);
        let shown = if context.colour(&self.global) { colour_diff(&shown) } else { shown };
        context.ui.print(&format!("{shown}\n\n{STAYS}"));
        let mut lacking: BTreeMap<&str, usize> = BTreeMap::new();
        for item in items {
            item.lacks.iter().for_each(|nodes| *lacking.entry(nodes).or_default() += 1);
        }
        for (nodes, count) in lacking {
            context.ui.print(&format!(
                "\n{} for nodes: none that is ready here is in {nodes}.",
                jobs(count, "wait")
            ));
        }
        let twice = items.iter().filter(|item| item.runs_twice).count();
        if twice > 0 {
            context.ui.print(&format!(
                "\n{} in both clusters from then on. With -jobs-stopped they wait here until 'job start' starts them.",
                jobs(twice, "run")
            ));
        }
    }
}

/// A number of jobs and what they do.
fn jobs(count: usize, verb: &str) -> String {
    if count == 1 { format!("1 job {verb}s") } else { format!("{count} jobs {verb}") }
}

/// Explains why the first request to the other cluster failed. The usual hints would name the flags of this one.
fn no_contact(error: &ApiError) -> CommandError {
    let failed = CommandError::request_elsewhere("reading the token of the other cluster", error);
    match error {
        ApiError::Connect { failure: api::ConnectFailure::Tls(_), .. } | ApiError::Alert { .. } => failed
            .hint("Give the other cluster's certificates with -from-ca-cert, -from-client-cert and -from-client-key."),
        ApiError::Connect { failure: api::ConnectFailure::WrongName(_), .. } => {
            failed.hint("Give -from an address that the certificate has, or one of its names with -from-tls-server-name.")
        }
        _ => failed.hint("-from is the address of the other cluster's HTTP API."),
    }
}

/// Says that a token sees only a part of its cluster: lists leave out what it may not read.
async fn warn_of_limits(context: &Context<'_>, cluster: &Reader<'_>) -> Result<(), CommandError> {
    let token = match cluster.one("/v1/acl/token/self", "").await {
        Ok(token) => token.unwrap_or_default(),
        Err(ApiError::Status { .. }) => return Ok(()),
        Err(error) => return Err(no_contact(&error)),
    };
    if text(&token, "Type") == "client" && text(&token, "AccessorID") != "acls-disabled" {
        context.ui.warn(&format!(
            "There is no management token for {} in NOMAD_FROM_TOKEN: what needs one is left out.",
            cluster.client.config().address
        ));
    }
    Ok(())
}

/// Warns of misspelled namespaces, which would look like ones with nothing left to import.
async fn warn_of_unknown_namespaces(context: &Context<'_>, cluster: &Reader<'_>, wanted: &[String]) {
    if !wanted.is_empty()
        && let Ok(Listed::Entries(known)) = cluster.list("/v1/namespaces").await
    {
        for name in wanted {
            if !known.iter().any(|entry| text(entry, "Name") == name.as_str()) {
                context.ui.warn(&format!("Namespace {name:?} was not found in the other cluster."));
            }
        }
    }
}

async fn compare(survey: &Survey<'_>, kind: Kind) -> Result<Vec<Item>, ApiError> {
    match kind {
        Kind::Scheduler => scheduler(survey).await,
        Kind::Tokens => tokens(survey).await,
        Kind::Variables => variables(survey).await,
        Kind::Volumes => volumes(survey).await,
        Kind::Jobs => jobs::jobs(survey).await,
        Kind::NodePools
        | Kind::Quotas
        | Kind::Namespaces
        | Kind::Policies
        | Kind::Roles
        | Kind::AuthMethods
        | Kind::BindingRules => documents(survey, kind).await,
    }
}

/// Returns the region that a cluster answers for.
async fn region(cluster: &Reader<'_>) -> Result<String, CommandError> {
    if let Some(region) = &cluster.client.config().region {
        return Ok(region.clone());
    }
    match cluster.one("/v1/agent/self", "").await {
        Ok(about) => {
            let region = about.as_ref().and_then(|about| about.pointer("/config/Region")?.as_str());
            Ok(region.unwrap_or("global").to_owned())
        }
        // Not every token may ask that.
        Err(ApiError::Status { .. }) => Ok("global".to_owned()),
        Err(error) => Err(CommandError::request("querying agent info", &error)),
    }
}

fn explained(failed: CommandError, error: &ApiError) -> CommandError {
    match error {
        ApiError::TooLarge { .. } => {
            failed.hint("Take over one namespace after the other, with -from-namespace.")
        }
        _ => failed,
    }
}

/// Leaves what is here as it is.
fn leave_alone(item: &mut Item) {
    if let Step::Change(_) = item.step {
        item.step = Step::Keep("is here with another content".to_owned());
        item.requests.clear();
    }
}

fn verdict(to_do: usize, was_done: bool, failed: usize) -> String {
    match (to_do, was_done, failed) {
        (0, ..) => "\nNothing to do.".to_owned(),
        (_, false, _) => "Nothing was changed.".to_owned(),
        (_, true, 0) => format!("\nTook over {}.", things(to_do)),
        (_, true, failed) => format!(
            "\nTook over {}, and failed with {failed}. The same command tries only these again.",
            things(to_do - failed)
        ),
    }
}

fn things(count: usize) -> String {
    if count == 1 { "1 thing".to_owned() } else { format!("{count} things") }
}
