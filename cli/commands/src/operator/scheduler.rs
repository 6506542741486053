//! `operator scheduler get-config` and `set-config`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::subcommands;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::Value;

use super::queue_flags::QueueFlags;
use crate::show;

subcommands! {
    /// The subcommands of `operator scheduler`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum SchedulerCommand {
        GetConfig(GetArgs),
        SetConfig(SetArgs),
    }
}

/// Show the scheduler configuration
#[derive(clap::Args, Debug)]
pub(crate) struct GetArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
}

/// Change the scheduler configuration
///
/// Settings that you leave out keep their values.
#[derive(clap::Args, Debug)]
pub(crate) struct SetArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Apply the change only if the configuration has this modify index
    #[arg(long, value_name = "index")]
    check_index: Option<u64>,

    /// Scheduling algorithm: binpack fills one node after another, spread uses all nodes evenly
    #[arg(long, value_name = "algorithm")]
    scheduler_algorithm: Option<String>,

    /// Scoring formula of binpack: pack, which needs fewer nodes, or nomad, which is Nomad's formula
    #[arg(long, value_name = "pack|nomad", value_parser = ["pack", "nomad"])]
    binpack_score: Option<String>,

    /// Accepted for compatibility with Nomad; every node is always checked
    #[arg(long, value_name = "count")]
    node_limit_for_feasibility_checks: Option<u64>,

    /// Allow tasks to use more memory than they reserve, up to memory_max
    #[arg(long, value_name = "true|false")]
    memory_oversubscription: Option<bool>,

    /// Reject job registrations that have no management token
    #[arg(long, value_name = "true|false")]
    reject_job_registration: Option<bool>,

    /// Pause the evaluation broker, so that no evaluation is scheduled
    #[arg(long, value_name = "true|false")]
    pause_eval_broker: Option<bool>,

    /// Allow system jobs to preempt allocations of lower priority
    #[arg(long, value_name = "true|false")]
    preempt_system_scheduler: Option<bool>,

    /// Allow service jobs to preempt allocations of lower priority
    #[arg(long, value_name = "true|false")]
    preempt_service_scheduler: Option<bool>,

    /// Allow batch jobs to preempt allocations of lower priority
    #[arg(long, value_name = "true|false")]
    preempt_batch_scheduler: Option<bool>,

    /// Allow sysbatch jobs to preempt allocations of lower priority
    #[arg(long, value_name = "true|false")]
    preempt_sysbatch_scheduler: Option<bool>,

    #[command(flatten)]
    queue: QueueFlags,
}

impl GetArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let asked = client.operator().scheduler().await;
        let reply =
            asked.map_err(|error| CommandError::request("querying scheduler configuration", &error))?;
        self.output.print(context.ui, &reply.raw, || show::scheduler_config(&reply.value.scheduler_config))
    }
}

impl SetArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.operator().scheduler().await;
        let known =
            asked.map_err(|error| CommandError::request("querying scheduler configuration", &error))?;
        let mut config = known.raw.get("SchedulerConfig").cloned().unwrap_or(Value::Null);
        // Between reading and writing nobody else may change it unseen.
        let check = self.check_index.or(Some(known.value.scheduler_config.modify_index));
        self.change(&mut config);
        self.queue.change(&mut config)?;
        let asked = client.operator().set_scheduler(config, check).await;
        let reply =
            asked.map_err(|error| CommandError::request("setting scheduler configuration", &error))?;
        if reply.raw.get("Updated").and_then(Value::as_bool) != Some(true) {
            let text = "Scheduler configuration could not be atomically updated, please try again";
            return Err(CommandError::conflict(text));
        }
        context.ui.report("Scheduler configuration updated!", &reply.raw);
        Ok(Exit::OK)
    }

    /// Sets algorithm and score: in one word where there is one, which servers of every release understand.
    fn choose_algorithm(&self, config: &mut Value) {
        let chosen = |word: &Option<String>, name: &str| {
            word.clone().or_else(|| config[name].as_str().map(str::to_owned)).unwrap_or_default()
        };
        let algorithm = chosen(&self.scheduler_algorithm, "SchedulerAlgorithm");
        let score = chosen(&self.binpack_score, "BinpackScore");
        let word = match (algorithm.as_str(), score.as_str()) {
            ("binpack", "pack") => "pack",
            ("pack", "nomad") if self.binpack_score.is_some() => "binpack",
            (algorithm, _) => algorithm,
        };
        config["SchedulerAlgorithm"] = word.into();
        if !score.is_empty() {
            config["BinpackScore"] = score.into();
        }
    }

    fn change(&self, config: &mut Value) {
        self.choose_algorithm(config);
        if let Some(limit) = self.node_limit_for_feasibility_checks {
            config["NodeLimitForFeasibilityChecks"] = limit.into();
        }
        for (name, flag) in [
            ("MemoryOversubscriptionEnabled", self.memory_oversubscription),
            ("RejectJobRegistration", self.reject_job_registration),
            ("PauseEvalBroker", self.pause_eval_broker),
        ] {
            if let Some(flag) = flag {
                config[name] = flag.into();
            }
        }
        for (name, flag) in [
            ("SystemSchedulerEnabled", self.preempt_system_scheduler),
            ("ServiceSchedulerEnabled", self.preempt_service_scheduler),
            ("BatchSchedulerEnabled", self.preempt_batch_scheduler),
            ("SysBatchSchedulerEnabled", self.preempt_sysbatch_scheduler),
        ] {
            if let Some(flag) = flag {
                config["PreemptionConfig"][name] = flag.into();
            }
        }
    }
}
