//! The directory of the series: `host`, and `JOB-ALLOC-TASK` with hashes for the names.
//!
//! Limits: of tasks that have ended, the last [`MAX_ENDED`] are kept for a day. An answer has the newest [`MAX_SERIES`].

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use model::{AllocId, JobKey, Timestamp, UsageOf, UsageSeries};
use sha2::{Digest as _, Sha256};

use super::ring;

const MAX_ENDED: usize = 2_000;
const MAX_SERIES: usize = 200;
const DAY: Duration = Duration::from_hours(24);
/// A file that was written within this time belongs to a task that runs.
const ACTIVE: Duration = Duration::from_mins(5);
const HOST: &str = "host";

/// The usage files of a client. All methods block.
#[derive(Debug, Clone)]
pub(crate) struct UsageFiles(PathBuf);

impl UsageFiles {
    pub(crate) fn in_state_dir(state_dir: &Path) -> Self {
        Self(state_dir.join("usage"))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    /// Makes the directory, but not its parents: those of a client that has been removed must stay away.
    pub(super) fn create(&self) -> io::Result<()> {
        fs::create_dir(self.path()).or_else(|error| if self.path().is_dir() { Ok(()) } else { Err(error) })
    }

    pub(super) fn of_host(&self) -> PathBuf {
        self.0.join(HOST)
    }

    pub(super) fn of_task(&self, job: &JobKey, alloc: AllocId, task: &str) -> PathBuf {
        self.0.join(format!("{}-{}", prefix(job, Some(alloc)), hash(task)))
    }

    /// Returns the series that have points since a time.
    pub(crate) fn read(&self, of: &UsageOf, since: Timestamp, now: Timestamp) -> Vec<UsageSeries> {
        let wanted = match of {
            UsageOf::Host => HOST.to_owned(),
            UsageOf::Job(job, alloc) => prefix(job, *alloc),
        };
        let files = self.newest_first(&wanted).into_iter().take(MAX_SERIES);
        files
            .filter_map(|(_, path)| ring::read(&path, since, now))
            .filter(|series| !series.points.is_empty())
            .collect()
    }

    /// Deletes the files that are too old or too many.
    pub(super) fn prune(&self, trust: model::DateTrust) -> io::Result<()> {
        if crate::clock::now() < trust.earliest_end(DAY.into()) {
            return Ok(());
        }
        let ended = self.newest_first("").into_iter().filter(|(age, _)| *age > ACTIVE).enumerate();
        let mut surplus = ended.filter(|(rank, (age, _))| *rank >= MAX_ENDED || *age > DAY);
        surplus.try_for_each(|(_, (_, path))| fs::remove_file(path))
    }

    /// Lists the files whose names begin so, with their ages.
    fn newest_first(&self, prefix: &str) -> Vec<(Duration, PathBuf)> {
        let entries = fs::read_dir(&self.0).into_iter().flatten().flatten();
        let entries =
            entries.filter(|entry| entry.file_name().as_encoded_bytes().starts_with(prefix.as_bytes()));
        let with_age = |entry: fs::DirEntry| {
            let modified = entry.metadata().ok()?.modified().ok()?;
            Some((SystemTime::now().duration_since(modified).unwrap_or_default(), entry.path()))
        };

        let mut files: Vec<_> = entries.filter_map(with_age).collect();
        files.sort_unstable();
        files
    }
}

fn prefix(job: &JobKey, alloc: Option<AllocId>) -> String {
    format!("{}-{}", hash(&job.to_string()), alloc.map(AllocId::text).unwrap_or_default())
}

/// Long enough that nobody finds a job name with the hash of another team's.
fn hash(name: &str) -> String {
    let digest = Sha256::digest(name);
    format!("{:032x}", u128::from_be_bytes(std::array::from_fn(|at| digest[at])))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn series_are_found_by_job_and_kept_for_a_day() {
        let dir = tempfile::tempdir().unwrap();
        let (files, now) = (UsageFiles(dir.path().to_owned()), Timestamp::from(SystemTime::now()));
        let [web, other] = ["shop", "blog"].map(|namespace| JobKey::new(namespace, "web"));
        for (job, alloc) in [(&web, 1), (&web, 2), (&other, 3)] {
            let names = UsageSeries { alloc: AllocId(alloc), ..UsageSeries::default() };
            ring::add(&files.of_task(job, AllocId(alloc), "a/b"), &names, now, ring::Reading::default())
                .unwrap();
        }
        let found = |alloc: Option<u128>| {
            files.read(&UsageOf::Job(web.clone(), alloc.map(AllocId)), Timestamp::NEVER, now).len()
        };
        assert_eq!([found(None), found(Some(2)), found(Some(3))], [2, 1, 0]);

        let old = fs::File::options().write(true).open(files.of_task(&web, AllocId(1), "a/b")).unwrap();
        old.set_modified(SystemTime::now() - 2 * DAY).unwrap();
        files.prune(model::DateTrust::default()).unwrap();
        assert_eq!(found(None), 1);
    }
}
