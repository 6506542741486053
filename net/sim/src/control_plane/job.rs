//! The jobs that people register: services, batch and system jobs, and one that is dispatched. Their names carry the
//! number of the request.
//!
//! Limits: sizes are such that all services and batch jobs together fit on the nodes with room to spare for every system
//! job on each of them, so that everything must run in the end.

use model::{Dependency, Disconnect, Job, JobKey, JobKind, Migrate, Nanos, Parameterized, TaskGroup};

/// The first group of every job; only pipelines have more.
pub(super) const GROUP: &str = "web";
/// Most instances of one job.
pub(super) const MAX_COUNT: u64 = 5;
/// Jobs of one person: the last three are a batch job, a system job and one to be dispatched.
pub(super) const JOBS: u64 = 5;
/// CPU of an instance of a service or batch job: eight of them leave room for three system jobs.
const CPU_MHZ: i64 = 490;
/// CPU of an instance of a system job, or of a dispatched one.
const SYSTEM_CPU_MHZ: i64 = 20;
/// Time after which an instance counts as healthy.
const HEALTHY_AFTER: Nanos = Nanos::from_millis(1_500);
/// Longer than anything that is simulated.
const A_YEAR: Nanos = Nanos::from_mins(365 * 24 * 60);
/// The time some groups wait for disconnected clients; not all clients are back by then.
const LOST_AFTER: Nanos = Nanos::from_secs(20);
/// Services whose new versions begin with a canary: few enough to find room beside everything else.
const WITH_CANARY: [&str; 2] = ["service-0-0", "service-2-1"];
/// Jobs that ask for a GPU.
const WITH_GPU: [&str; 5] = ["service-0-0", "service-1-0", "service-1-1", "service-2-1", "batch-1-2"];
/// The share of a card that each version of those asks for; the last one takes it whole.
const SHARES: [Option<f64>; 3] = [Some(0.3), Some(0.6), None];
/// Cards of each node: one for every instance that its CPU has room for. Workers still race for the fullest one.
pub(super) const CARDS: u32 = 8;

/// Returns the key of job `number` of `owner`.
pub(super) fn key(owner: u64, number: u64) -> JobKey {
    let kind = match number {
        2 => "batch",
        3 => "system",
        4 => "calls",
        _ => "service",
    };
    JobKey::new("default", format!("{kind}-{owner}-{number}"))
}

/// Returns the job as request `request` registers it: so many instances that run `version` of its task.
pub(super) fn job(key: &JobKey, request: u64, count: i64, version: u64) -> Job {
    let mut job = if key.id.starts_with("batch") || is_dispatched(key) {
        testkit::batch_job(&key.id)
    } else if key.id.starts_with("system") {
        testkit::system_job(&key.id)
    } else {
        testkit::job(&key.id)
    };
    job.parameterized = is_dispatched(key).then(Parameterized::default);
    if WITH_GPU.contains(&&*key.id) {
        job = testkit::asking_gpu(job, SHARES[version as usize % SHARES.len()]);
    }
    let counts = has_count(key);
    job.name = format!("{} {request}", key.id);
    for group in &mut job.task_groups {
        if counts {
            group.count = count;
        }
        if let Some(reschedule) = &mut group.reschedule {
            // What fails is tried again soon and for ever: in the end everything runs.
            reschedule.unlimited = true;
            reschedule.delay = Nanos::from_secs(5);
            reschedule.delay_function = "constant".into();
        }
        if let Some(restart) = &mut group.restart {
            // Every second version is started again where it failed.
            restart.attempts = i64::try_from(version % 2).expect("a small number");
            restart.delay = Nanos::from_secs(1);
        }
        if let Some(update) = &mut group.update {
            // A deployment waits out every fault.
            update.progress_deadline = A_YEAR;
            update.healthy_deadline = Nanos(A_YEAR.0 / 2);
            update.min_healthy_time = HEALTHY_AFTER;
            update.canary = i64::from(WITH_CANARY.contains(&&*key.id));
            update.auto_promote = update.canary > 0;
            group.migrate = Some(Migrate {
                max_parallel: 1,
                health_check: update.health_check.as_str().into(),
                min_healthy_time: HEALTHY_AFTER,
                healthy_deadline: update.healthy_deadline,
            });
        }
        group.disconnect = disconnect(&key.id);
        for resources in group.tasks.iter_mut().filter_map(|task| task.resources.as_mut()) {
            resources.cpu = if counts { CPU_MHZ } else { SYSTEM_CPU_MHZ };
            // Another size is another task: its instances are replaced.
            resources.memory_mb += i64::try_from(version).expect("a small number");
        }
    }
    // Versions without a dependency come in between, so that others wait while an earlier one runs.
    if version > 0 {
        job.depends_on.extend(dependency(&key.id));
    }
    if is_dispatched(key) && version > 0 {
        add_steps(&mut job);
    }
    job
}

/// Returns the job that a job waits for, if any.
fn dependency(job: &str) -> Option<Dependency> {
    let (target, condition) = match job {
        "service-1-1" => ("service-1-0", "healthy"),
        "batch-1-2" => ("service-1-1", "started"),
        "service-2-1" => ("batch-2-2", "succeeded"),
        "system-2-3" => ("service-0-0", "healthy"),
        _ => return None,
    };
    Some(Dependency { job: target.to_owned(), group: String::new(), condition: condition.into() })
}

/// Makes a job a pipeline of three equal groups.
fn add_steps(job: &mut Job) {
    for (name, after) in [("second", GROUP), ("third", "second")] {
        let dependency =
            Dependency { job: String::new(), group: after.to_owned(), condition: "succeeded".into() };
        let step =
            TaskGroup { name: name.to_owned(), depends_on: vec![dependency], ..job.task_groups[0].clone() };
        job.task_groups.push(step);
    }
}

/// Returns what a job does about clients that went away: most do nothing special, the others all differ.
fn disconnect(job: &str) -> Option<Disconnect> {
    let lost_after = |replace: bool, reconcile: &str| Disconnect {
        lost_after: Some(LOST_AFTER),
        replace: Some(replace),
        reconcile: reconcile.into(),
        ..Disconnect::default()
    };
    Some(match job {
        "service-0-0" => lost_after(true, "keep_original"),
        "service-0-1" => lost_after(true, "keep_replacement"),
        "service-1-0" => lost_after(true, "best_score"),
        "service-1-1" => lost_after(false, "best_score"),
        "batch-0-2" => lost_after(true, "longest_running"),
        "service-2-0" => {
            Disconnect { stop_on_client_after: Some(Nanos::from_secs(5)), ..Disconnect::default() }
        }
        _ => return None,
    })
}

/// Returns whether the job only runs when it is dispatched.
pub(super) fn is_dispatched(key: &JobKey) -> bool {
    key.id.starts_with("calls")
}

/// Returns whether people say how many instances the job has.
pub(crate) fn has_count(key: &JobKey) -> bool {
    key.id.starts_with("service") || key.id.starts_with("batch")
}

/// Returns whether a job may be forgotten by the garbage collection although nobody stopped it: it ended by itself.
pub(crate) fn ends(key: &JobKey) -> bool {
    key.id.starts_with("batch")
}

/// Returns the number of the request that registered the job as it is.
pub(crate) fn request_of(job: &Job) -> Option<u64> {
    job.name.rsplit(' ').next()?.parse().ok()
}

/// Returns whether instances of the job go on until they are stopped.
pub(super) const fn runs_on(kind: JobKind) -> bool {
    !kind.is_batch()
}
