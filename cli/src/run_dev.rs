//! `dev`: a whole cluster in this process.

use agent::dev::{DevCluster, DevReport};
use agent::dev::DevOptions;
use frontend::{CommandError, CommandResult, Context, Exit};

/// Runs the cluster, and the job files in it, until the user ends it.
pub(crate) fn run(options: DevOptions, jobs: &[String], context: &Context<'_>) -> CommandResult {
    runtime::many_threads()?.block_on(serve(options, jobs, context))
}

async fn serve(options: DevOptions, jobs: &[String], context: &Context<'_>) -> CommandResult {
    let mut cluster = DevCluster::start(options).await.map_err(CommandError::caused_by)?;
    let report = cluster.report().clone();
    let mut exit = Exit::OK;
    let run_jobs = async {
        context.ui.print(&describe(&report));
        for job in jobs {
            context.ui.print(&format!("\n==> Running {job}"));
            if let Err(error) = run_job(context, job, &report.http_address).await {
                context.ui.warn(&error.to_string());
                exit = Exit::FAILED;
            }
        }
        context.ui.print("\nPress Ctrl-C to stop every task and end the cluster.");
        std::future::pending::<()>().await;
    };
    // Signals are listened for first: until then Ctrl-C would end the process and leave its tasks running.
    tokio::select! {
        biased;
        _ = cluster.stop_requested() => {}
        () = run_jobs => {}
    }
    context.ui.print("\n==> Stopping every task");
    cluster.shutdown().await;
    context.ui.print("==> Stopped");
    Ok(exit)
}

/// Runs a job file as `job run` does.
async fn run_job(context: &Context<'_>, job: &str, address: &str) -> CommandResult {
    let args = commands::RunArgs::for_file(job, address);
    args.run(context).await
}

/// Describes the parts of a ready cluster.
fn describe(report: &DevReport) -> String {
    let mut lines = Vec::new();
    if report.swept > 0 {
        lines.push(format!("==> Swept what {} killed dev cluster(s) left", report.swept));
    }
    lines.push(format!("==> The cluster is ready after {} ms\n", report.ready_after.as_millis()));
    lines.push(format!("    Open      {}/ui/", report.http_address));
    lines.push(format!("    HTTP API  {}", report.http_address));
    for region in &report.regions {
        if report.regions.len() > 1 {
            lines.push(format!("    Region    {}", region.name));
        }
        let servers = region.servers.iter().map(|(name, http)| format!("{name} ({http})"));
        lines.push(format!("    Servers   {}", servers.collect::<Vec<_>>().join(", ")));
        if !region.clients.is_empty() {
            lines.push(format!("    Clients   {}", region.clients.join(", ")));
        }
    }
    if report.sim_nodes > 0 {
        lines.push(format!("    Simulated {} nodes", report.sim_nodes));
    }
    let stays = if report.persists { " (kept)" } else { "" };
    lines.push(format!("    Data      {}{stays}", report.data_dir.display()));
    if !report.http_address.ends_with(":4646") {
        lines.push(format!("\nexport NOMAD_ADDR={}", report.http_address));
    }
    lines.join("\n")
}
