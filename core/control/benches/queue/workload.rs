//! Jobs of three teams that together ask for more than the cluster has.

use model::{Gang, Job, Nanos};

use crate::cluster::Random;
use crate::input::WithGpus;

/// The time over which jobs arrive.
pub(crate) const SPAN: Nanos = Nanos::from_mins(48 * 60);
/// Durations are log-uniform between these numbers of minutes.
const MINUTES: (f64, f64) = (5.0, 240.0);
/// One in so many tasks with whole cards becomes a gang of 2 to 8.
const GANG_RATE: u32 = 25;

#[derive(Clone, Copy)]
pub(crate) struct Team {
    pub(crate) name: &'static str,
    pub(crate) weight: f64,
    /// The percentage of all GPUs that it asks for.
    demand: u32,
}

/// Each asks for more than its weight gives it, and the smallest by the most.
pub(crate) const TEAMS: [Team; 3] = [
    Team { name: "red", weight: 3.0, demand: 51 },
    Team { name: "green", weight: 2.0, demand: 34 },
    Team { name: "blue", weight: 1.0, demand: 25 },
];

pub(crate) struct Arrival {
    pub(crate) after: Nanos,
    pub(crate) job: Job,
    pub(crate) team: usize,
    pub(crate) gpus: f64,
    pub(crate) duration: Nanos,
}

pub(crate) struct Workload {
    /// In the order of time.
    pub(crate) arrivals: Vec<Arrival>,
    pub(crate) gpus: f64,
}

impl Workload {
    /// Draws jobs at random times until each team has asked for its GPU hours.
    pub(crate) fn draw(tasks: &[WithGpus<Job>], milli_gpus: u32, seed: u64) -> Self {
        let (mut random, gpus) = (Random::new(seed), f64::from(milli_gpus) / 1e3);
        let mut arrivals = Vec::new();
        for (team, Team { demand, .. }) in TEAMS.into_iter().enumerate() {
            let mut gpu_hours = gpus * hours(SPAN) * f64::from(demand) / 100.0;
            while gpu_hours > 0.0 {
                let arrival = Arrival::draw(&mut random, tasks, team);
                gpu_hours -= arrival.gpus * hours(arrival.duration);
                arrivals.push(arrival);
            }
        }

        arrivals.sort_by_key(|arrival| arrival.after);
        Self { arrivals, gpus }
    }
}

impl Arrival {
    fn draw(random: &mut Random, tasks: &[WithGpus<Job>], team: usize) -> Self {
        let task = random.choose(tasks);
        let mut job = Job { namespace: TEAMS[team].name.to_owned(), ..task.item.clone() };
        let members =
            if task.milli_gpus >= 1_000 && random.below(GANG_RATE) == 0 { 2 + random.below(7) } else { 1 };
        job.task_groups[0].count = members.into();
        job.task_groups[0].gang = (members > 1).then(Gang::default);

        let mut fraction = || f64::from(random.below(1_000_000)) / 1e6;
        let after = from_hours(hours(SPAN) * fraction());
        let duration = from_hours(MINUTES.0 * (MINUTES.1 / MINUTES.0).powf(fraction()) / 60.0);
        Self { after, job, team, gpus: f64::from(task.milli_gpus * members) / 1e3, duration }
    }
}

#[expect(clippy::cast_precision_loss, reason = "nanoseconds do not matter")]
pub(crate) fn hours(span: Nanos) -> f64 {
    span.0 as f64 / 3.6e12
}

#[expect(clippy::cast_possible_truncation, reason = "nanoseconds do not matter")]
fn from_hours(hours: f64) -> Nanos {
    Nanos((hours * 3.6e12) as i64)
}
