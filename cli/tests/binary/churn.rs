//! Churn: client agents and simulated clients vanish and come back at random beside running deployments. Afterwards every job
//! has exactly its processes, counted on the host.
//!
//! Limits: runs for `NOMADCTL_CHURN_SECONDS` only, since it takes minutes to begin and to end; `NOMADCTL_CHURN_SEED` asks for
//! other timings and orders.

mod agents;
mod jobs;
mod verdict;

use std::time::{Duration, Instant};

use model::splitmix;

use agents::{Cluster, Vanish};
use jobs::Job;
use verdict::Verdict;

/// The timeout for everything to settle.
const REST: Duration = Duration::from_secs(900);
/// Verdicts without a fault that must follow one another: what runs by chance does not stay.
const CALM: usize = 3;
/// Client agents, whose processes are counted.
const AGENTS: usize = 50;
/// Simulated clients, all of them in this process.
const SIMULATED: usize = 450;
/// The longest absence of a client.
const LONGEST: Duration = Duration::from_secs(60);
/// Time between two client agents that vanish, between two runs of simulated clients, and between two changes of a job.
const PACE: [Duration; 3] = [Duration::from_secs(3), Duration::from_secs(7), Duration::from_secs(8)];
/// Time between two lines that say how far it is.
const REPORT: Duration = Duration::from_secs(60);

/// Numbers that follow from a seed.
struct Chance(u64);

impl Chance {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = splitmix(self.0);
        self.0 % bound
    }

    fn index(&mut self, length: usize) -> usize {
        usize::try_from(self.below(length as u64)).unwrap()
    }

    /// A time up to a bound, of which short ones are as frequent as long ones.
    fn time(&mut self, most: Duration) -> Duration {
        let halvings = u32::try_from(self.below(7)).unwrap();
        most / 2_u32.pow(halvings)
    }
}

/// The schedule of a recurring action.
struct Due {
    next: Instant,
    every: Duration,
}

impl Due {
    fn new(every: Duration) -> Self {
        Self { next: Instant::now(), every }
    }

    fn is_now(&mut self) -> bool {
        let due = Instant::now() >= self.next;
        if due {
            self.next = Instant::now() + self.every;
        }
        due
    }
}

/// Runs it.
pub(crate) fn clients_vanish_and_come_back() {
    let number = |name: &str| std::env::var(name).ok().map(|text| text.parse::<u64>().unwrap());
    let seconds = number("NOMADCTL_CHURN_SECONDS").unwrap();
    let seed = number("NOMADCTL_CHURN_SEED").unwrap_or(1);
    let mut cluster = Cluster::new(AGENTS, SIMULATED);
    let mut jobs = Job::all();
    let mut chance = Chance(seed);
    for job in &mut jobs {
        job.run(&cluster.dir, &cluster.address(), chance.below(1 << 20)).expect(0);
    }
    let (started, before) = (Instant::now(), cluster.cpu());
    let cores = |cluster: &Cluster| (cluster.cpu() - before).as_secs_f64() / started.elapsed().as_secs_f64();
    suffer(Duration::from_secs(seconds), &mut cluster, &mut jobs, &mut chance);
    println!("{:.2} cores on average, without executors and tasks", cores(&cluster));

    let deadline = Instant::now() + REST;
    let (mut calm, mut reports) = (0, Due::new(REPORT));
    let verdict = loop {
        let away = cluster.bring_back(true);
        let verdict = Verdict::of(&cluster, &jobs);
        calm = if away || !verdict.wrong.is_empty() { 0 } else { calm + 1 };
        if calm >= CALM || Instant::now() >= deadline {
            break verdict;
        }
        if let Some(wrong) = verdict.in_short()
            && reports.is_now()
        {
            println!("not at rest: {wrong}");
        }
        std::thread::sleep(Duration::from_secs(1));
    };
    verdict.print(&cluster);
    let faults = std::mem::take(&mut cluster.faults);
    faults.iter().for_each(|fault| println!("wrong: {fault}"));
    if calm < CALM || !faults.is_empty() {
        println!("seed {seed}; the logs of all agents are in {}", cluster.keep_logs().display());
        panic!("{} differences", verdict.wrong.len() + faults.len());
    }
}

/// Has clients vanish and come back, and jobs change, until the time is over.
fn suffer(time: Duration, cluster: &mut Cluster, jobs: &mut [Job], chance: &mut Chance) {
    let until = Instant::now() + time;
    let ([mut agents, mut simulated, mut changes], mut reports) = (PACE.map(Due::new), Due::new(REPORT));
    while Instant::now() < until {
        cluster.bring_back(false);
        if agents.is_now() {
            let how = [Vanish::Killed, Vanish::Stopped, Vanish::Asleep, Vanish::PowerLost][chance.index(4)];
            cluster.vanish(chance.index(AGENTS), how, chance.time(LONGEST));
        }
        if simulated.is_now() {
            let first = chance.index(SIMULATED);
            let count = 1 + chance.index(SIMULATED / 8);
            cluster.part(first..(first + count).min(SIMULATED), chance.time(LONGEST));
        }
        if changes.is_now() {
            let job = &mut jobs[chance.index(jobs.len())];
            let stops = job.is_registered() && chance.below(5) == 0;
            let address = cluster.address();
            let done = if stops {
                job.stop(&address)
            } else {
                job.run(&cluster.dir, &address, chance.below(1 << 20))
            };
            if done.code != 0 {
                cluster.faults.push(format!("{}: {}", job.id, done.stderr));
            }
        }
        if reports.is_now() {
            println!(
                "{:>5.0} s left, {} clients ready",
                (until - Instant::now()).as_secs_f64(),
                cluster.ready()
            );
        }
        std::thread::sleep(Duration::from_millis(200));
    }
}
