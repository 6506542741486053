//! Generated job files. They go through the parser and the validation, so the world runs only what a user could submit.

use std::collections::BTreeSet;

use model::{Job, JobKey};

use super::Feature;
use crate::Random;

/// The name of every job's group.
pub(super) const GROUP: &str = "g";
/// The task that serves and writes.
pub(super) const MAIN: &str = "main";
pub(super) const POSTSTOP: &str = "cleanup";
/// The host volume that jobs compete for.
pub(super) const SHARED_VOLUME: &str = "shared";
pub(super) const MAX_COUNT: u64 = 4;

/// Of each pair, a job that has the first does not get the second.
const EXCLUSIONS: &[(Feature, &[Feature])] = {
    use Feature::{
        Batch, Canaries, CsiVolume, Disconnect, Gang, MigratingDisk, Periodic, StickyDisk, System,
    };
    &[
        (System, &[Batch, Periodic, Gang, Canaries, CsiVolume]),
        (Periodic, &[Canaries]),
        (Batch, &[Canaries]),
        (Gang, &[Canaries, Disconnect]),
        (Canaries, &[CsiVolume]),
        (StickyDisk, &[MigratingDisk]),
    ]
};

/// A job as its author has it.
#[derive(Clone, Debug)]
pub(super) struct JobFile {
    pub(super) id: String,
    pub(super) features: BTreeSet<Feature>,
    pub(super) count: u64,
    /// A change of this replaces the allocations.
    pub(super) release: u64,
    /// A change of this does not.
    pub(super) revision: u64,
    /// Whether its main task crashes at every start.
    pub(super) crashes: bool,
    cpu: u64,
    /// The lines that edits leave alone.
    of_job: Vec<String>,
    of_group: Vec<String>,
}

impl JobFile {
    /// Makes the job of that number, with some of the features that the seed has.
    pub(super) fn generate(number: u64, enabled: &BTreeSet<Feature>, random: &mut Random) -> Self {
        let is_chosen = |feature: &Feature| match feature {
            Feature::Holds | Feature::Quota | Feature::Preemption => true,
            Feature::Dependency if number == 0 => false,
            Feature::Batch | Feature::Periodic | Feature::System => number > 0 && random.chance(1, 4),
            _ => random.chance(1, 2),
        };
        let mut features: BTreeSet<Feature> = enabled.iter().copied().filter(is_chosen).collect();
        for (feature, excluded) in EXCLUSIONS {
            if features.contains(feature) {
                features.retain(|other| !excluded.contains(other));
            }
        }

        let is_system = features.contains(&Feature::System);
        let mut file = Self {
            id: format!("job{number}"),
            features,
            count: if is_system { 1 } else { random.pick(1..MAX_COUNT + 1) },
            release: 0,
            revision: 0,
            crashes: false,
            cpu: if is_system { 200 } else { [400, 400, 900, 1_800, 2_500][random.pick(0..5) as usize] },
            of_job: Vec::new(),
            of_group: Vec::new(),
        };
        file.add_policies(random);
        for feature in file.features.clone() {
            file.add(feature, random);
        }
        file
    }

    pub(super) fn key(&self) -> JobKey {
        JobKey::new("default", self.id.as_str())
    }

    pub(super) fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }

    /// Whether a job is this one, or was launched from it.
    pub(super) fn describes(&self, job: &Job) -> bool {
        job.id == self.id || job.parent_id == self.id
    }

    pub(super) fn text(&self) -> String {
        let Self { id, count, release, revision, crashes, cpu, .. } = self;
        let main = task(MAIN, *cpu, &block("env", &format!("RELEASE = {release}; CRASHES = {crashes}")));
        let revision = block(
            "constraint",
            &format!(r#"attribute = "${{meta.rack}}"; operator = "!="; value = "{revision}""#),
        );
        let (of_job, of_group) = (self.of_job.join("\n"), self.of_group.join("\n"));
        format!(
            "job {id:?} {{\n{of_job}\ngroup {GROUP:?} {{\ncount = {count}\n{revision}\n{of_group}\n{main}\n}}\n}}\n"
        )
    }

    pub(super) fn parse(&self) -> Job {
        parse(&self.text())
    }

    fn add_policies(&mut self, random: &mut Random) {
        let is_batch = self.has(Feature::Batch) || self.has(Feature::Periodic);
        let is_system = self.has(Feature::System);
        // Nothing replaces a failed instance of a system job.
        let (attempts, mode) =
            if is_system || random.chance(1, 4) { (2, "delay") } else { (random.pick(0..3), "fail") };
        let restart = format!(r#"attempts = {attempts}; interval = "1m"; delay = "15s"; mode = "{mode}""#);
        self.of_group.push(block("restart", &restart));

        let health = r#"min_healthy_time = "5s"; healthy_deadline = "40s""#;
        if is_batch {
            self.of_job.push(r#"type = "batch""#.to_owned());
        } else {
            let canary = u8::from(self.has(Feature::Canaries));
            let (parallel, promotes, reverts) =
                (random.pick(1..3), canary > 0 && random.chance(1, 2), random.chance(1, 3));
            let rollout = format!(
                "max_parallel = {parallel}; canary = {canary}; auto_promote = {promotes}; auto_revert = {reverts}"
            );
            self.of_group.push(block("update", &format!(r#"{rollout}; {health}; progress_deadline = "3m""#)));
        }
        if !is_system {
            let delay = [5, 20, 90][random.pick(0..3) as usize];
            let policy =
                format!(r#"unlimited = true; attempts = 0; delay = "{delay}s"; delay_function = "constant""#);
            self.of_group.push(block("reschedule", &policy));
        }
        if !is_system && random.chance(1, 3) {
            self.of_group.push(block("spread", r#"attribute = "${node.unique.name}""#));
        }
        if !is_system && !is_batch {
            self.of_group.push(block("migrate", &format!("max_parallel = {}; {health}", random.pick(1..3))));
        }
    }

    fn add(&mut self, feature: Feature, random: &mut Random) {
        let is_system = self.has(Feature::System);
        // A partition has to outlast the servers' wait, which the times to stop of hooks lengthen.
        let own_stop =
            format!("stop_on_client_after = {:?}", if self.has(Feature::Hooks) { "10s" } else { "1m" });
        let volume = |name: &str, kind: &str, source: &str, mode: &str, more: &str| {
            let access = format!(r#"access_mode = "{mode}"; attachment_mode = "file-system""#);
            block(
                &format!("volume {name:?}"),
                &format!("type = {kind:?}; source = {source:?}; {access}; {more}"),
            )
        };
        let hook = |name: &str, hook: &str, sidecar: bool| {
            task(name, 10, &block("lifecycle", &format!("hook = {hook:?}; sidecar = {sidecar}")))
        };

        let Self { id, of_job, of_group, .. } = self;
        match feature {
            Feature::HostVolume => {
                of_group.push(volume("host", "host", SHARED_VOLUME, "single-node-single-writer", ""))
            }
            Feature::StickyVolume => {
                of_group.push(volume("sticky", "host", id, "single-node-writer", "sticky = true"))
            }
            Feature::CsiVolume => {
                of_group.push(volume("csi", "csi", id, "single-node-writer", "per_alloc = true"))
            }
            Feature::StickyDisk => of_group.push(block("ephemeral_disk", "sticky = true")),
            Feature::MigratingDisk => of_group.push(block("ephemeral_disk", "migrate = true")),
            Feature::Hooks => of_group.extend([
                hook("init", "prestart", false),
                hook("sidecar", "prestart", true),
                hook("announce", "poststart", false),
                hook(POSTSTOP, "poststop", false),
            ]),
            Feature::Gang => of_group
                .push(block("gang", if random.chance(1, 3) { r#"same = "${meta.rack}""# } else { "" })),
            Feature::Disconnect => {
                let rules = [
                    r#"lost_after = "1m"; reconcile = "keep_original""#,
                    r#"lost_after = "1m"; reconcile = "keep_replacement""#,
                    r#"lost_after = "1m"; replace = false"#,
                ];
                let rules = rules.into_iter().chain((!is_system).then_some(own_stop.as_str()));
                of_group.extend(random.choose(rules).map(|rules| block("disconnect", rules)));
            }
            Feature::Dependency => of_job.push(block("depends_on", r#"job = "job0"; condition = "started""#)),
            Feature::Preemption => of_job.push(format!("priority = {}", random.pick(1..4) * 25)),
            Feature::Periodic => {
                of_job.push(block("periodic", r#"crons = ["*/2 * * * *"]; prohibit_overlap = true"#))
            }
            Feature::System => of_job.push(r#"type = "system""#.to_owned()),
            Feature::Holds | Feature::Quota | Feature::Canaries | Feature::Batch => {}
        }
    }
}

pub(super) fn parse(text: &str) -> Job {
    jobspec::parse_text(text.to_owned(), String::new(), 0)
        .expect("generated files can be parsed")
        .into_job("global")
}

/// Whether the main task of a job's version crashes at every start.
pub(super) fn crashes(job: &Job) -> bool {
    job.task_groups[0].tasks.iter().any(|task| task.env.get("CRASHES").is_some_and(|value| value == "true"))
}

/// Writes a block whose lines are separated by semicolons.
fn block(head: &str, lines: &str) -> String {
    format!("{head} {{\n{}\n}}", lines.replace("; ", "\n"))
}

fn task(name: &str, cpu: u64, more: &str) -> String {
    let resources = block("resources", &format!("cpu = {cpu}; memory = 32"));
    block(
        &format!("task {name:?}"),
        &format!(r#"driver = "mock_driver"; kill_timeout = "10s"; {resources}; {more}"#),
    )
}
