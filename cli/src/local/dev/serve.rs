//! The life of a dev cluster in this process, from its start to the end of its tasks.

use std::cell::Cell;
use std::fs::File;
use std::pin::pin;
use std::time::{Duration, Instant};

use agent::dev::owner::Record;
use agent::dev::{DevCluster, DevReport, Redeployer};
use agent::{AgentError, HostError};
use api::{Client, Query};
use frontend::logs::{Labels, Prefixes, Selection, follow_tasks};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs, contexts};
use serde::de::IgnoredAny;
use serde_json::json;
use telemetry::log;
use tokio::sync::Notify;

use super::job_status::JobState;
use super::output::Output;
use super::project::Project;
use super::status::{ClusterStatus, connect};
use super::{DevArgs, detach, stop};
use crate::local::runtime;

/// The longest time that `-detach` waits for jobs. A dependency may never come.
const DETACH_TIMEOUT: Duration = Duration::from_mins(5);

/// Runs the cluster, and the job files in it, until the user ends it.
pub(super) fn run(args: &DevArgs, context: &Context<'_>) -> CommandResult {
    let output = Output { ui: context.ui, prints_events: Cell::new(!args.detach) };
    let project = Project::load(args, context, &output)?;

    let options = args.options(args.persist.clone(), context)?;
    log::start(&options.config.log_settings().map_err(CommandError::caused_by)?)
        .map_err(CommandError::caused_by)?;
    for note in options.config.notes.iter().cloned().chain(options.config.gap_warnings()) {
        context.ui.warn(&note);
    }

    runtime::many_threads()?.block_on(async {
        let cluster = DevCluster::start(options).await.map_err(start_error)?;
        let (record, report) = (cluster.record().clone(), cluster.report().clone());
        let session = Session {
            args,
            context,
            output: &output,
            record,
            report,
            redeployer: cluster.redeployer(),
            detached: Notify::new(),
        };
        Box::pin(session.serve(cluster, project)).await
    })
}

fn start_error(error: AgentError) -> CommandError {
    let is_port_taken = matches!(error, AgentError::Host(HostError::Port { .. }));
    let error = CommandError::caused_by(error);
    if is_port_taken {
        error.hint("Choose another port with -http-port, and point other commands to it with NOMAD_ADDR.")
    } else {
        error
    }
}

/// A started cluster, as the command sees it.
struct Session<'a> {
    args: &'a DevArgs,
    context: &'a Context<'a>,
    output: &'a Output<'a>,
    record: Record,
    report: DevReport,
    redeployer: Redeployer,
    /// Notified once the output goes to the log.
    detached: Notify,
}

impl Session<'_> {
    async fn serve(&self, mut cluster: DevCluster, mut project: Project<'_>) -> CommandResult {
        project.start_gate = cluster.start_gate();
        let resume_scheduling = cluster.resume_scheduling();
        let mut logs = pin!(self.follow_logs());

        // Signals are listened for first: until then Ctrl-C would end the process and leave its tasks running.
        let outcome = tokio::select! {
            biased;
            _ = cluster.stop_requested() => Ok(()),
            failure = self.run_jobs(&mut project, resume_scheduling) => failure.map(drop),
            never = &mut logs => never,
        };

        self.context.ui.print("\n==> Stopping every task");
        tokio::select! {
            () = stop::shut_down(cluster, project.start_order(), self.context.ui) => {}
            never = logs => never,
        }
        self.output.say("Stopped", "Stopped", json!({}));
        outcome.map(|()| if project.has_errors() { Exit::FAILED } else { Exit::OK })
    }

    async fn run_jobs(
        &self,
        project: &mut Project<'_>,
        resume_scheduling: impl FnOnce(),
    ) -> Result<!, CommandError> {
        self.output.banner(&self.report, json!(ClusterStatus::without_jobs(&self.record)));
        if let Some(notice) = contexts::notice_for(self.context.env, &self.report.http_address) {
            self.context.ui.warn(&notice);
        }

        let client = self.client_for_jobs().await?;
        project.build_all().await?;
        project.submit_due(&client, &self.redeployer).await;
        resume_scheduling();

        let deadline = Instant::now() + DETACH_TIMEOUT;
        while !project.is_settled() && Instant::now() < deadline {
            project.step(&client, &self.redeployer).await;
        }
        if self.args.detach {
            let log = self.detach(project)?;
            tokio::select! {
                never = project.follow(&client, &self.redeployer) => never,
                never = detach::limit_log(&log) => never,
            }
        }

        let watching = if self.args.watches() { "Watching for changes. " } else { "" };
        self.context.ui.print(&format!("{watching}Press Ctrl-C to stop every task and end the cluster."));
        project.follow(&client, &self.redeployer).await
    }

    /// Connects to the cluster. A region or namespace that it lacks was exported for another cluster, and is ignored.
    async fn client_for_jobs(&self) -> Result<Client, CommandError> {
        let mut client = connect(&self.record, self.context)?;
        let ignore = |variable: &str, value: &str| {
            self.context.ui.warn(&format!(
                "Ignoring {variable}={value}, which this cluster does not have. Unset it for other commands."
            ));
        };

        let regions: Vec<&str> = self.report.regions.iter().map(|region| region.name.as_str()).collect();
        if let Some(region) = client.config().region.as_deref().filter(|region| !regions.contains(region)) {
            ignore("NOMAD_REGION", region);
            client = client.scoped(regions.first().copied(), None);
        }
        if let Some(namespace) = &client.config().namespace {
            let path = format!("/v1/namespace/{}", api::segment(namespace));
            if client
                .get::<IgnoredAny>(&path, Query::default())
                .await
                .is_err_and(|error| error.status() == Some(404))
            {
                ignore("NOMAD_NAMESPACE", namespace);
                client = client.scoped(None, Some("default"));
            }
        }
        Ok(client)
    }

    /// Gives the caller its verdict, and returns the log. The cluster stays even if a job has failed, so that one can look into it.
    fn detach(&self, project: &Project<'_>) -> Result<File, CommandError> {
        let ui = self.context.ui;
        let log = detach::create_log(&self.record.log())?;

        let mut status = ClusterStatus::without_jobs(&self.record);
        status.jobs.extend(project.statuses().cloned());
        let text = format!(
            "The cluster runs in the background and logs to {}.\n'nomadctl dev status' shows it, 'nomadctl dev stop' ends it.",
            self.record.log().display()
        );
        ui.report(&text, &json!(status));
        if ui.write_error().is_some() {
            return Err(CommandError::io("The cluster was stopped, since its address could not be printed."));
        }

        let has = |state| project.statuses().any(|job| job.state == state);
        let exit = if project.has_errors() || !project.is_settled() || has(JobState::Failed) {
            Exit::FAILED
        } else if has(JobState::Blocked) {
            Exit::UNPLACED
        } else {
            Exit::OK
        };
        if exit != Exit::OK {
            ui.error(&CommandError::because("not every job has started"));
        }

        detach::release_caller(&log, exit)?;
        self.output.prints_events.set(true);
        self.detached.notify_one();
        Ok(log)
    }

    async fn follow_logs(&self) -> ! {
        if self.args.detach {
            self.detached.notified().await;
        }

        let regions = self.report.regions.iter().filter(|_| self.args.logs);
        if let Err(error) =
            futures::future::try_join_all(regions.map(|region| self.follow_region(&region.name))).await
        {
            self.context.ui.error(&error);
        }
        std::future::pending().await
    }

    async fn follow_region(&self, region: &str) -> Result<(), CommandError> {
        let client = connect(&self.record, self.context)?.scoped(Some(region), Some("*"));
        let colour = !self.args.detach && self.context.colour(&GlobalArgs::default());
        follow_tasks(&client, self.context, &Selection::default(), Prefixes { labels: Labels::Names, colour })
            .await
    }
}
