//! A client of the database in the job `db`. Each instance listens on an abstract socket named after its allocation.

use std::path::PathBuf;
use std::process::Command;

use super::TIMEOUT;
use crate::cluster::{get, running};
use crate::process::{Finished, eventually, run};

#[derive(Clone)]
pub(super) struct Database {
    /// The address of the cluster's API.
    address: String,
    /// The directory with PostgreSQL's programs.
    pub(super) programs: PathBuf,
}

/// One run of the database server.
#[derive(PartialEq, Eq)]
pub(super) struct Instance {
    pub(super) alloc: String,
    pub(super) node_id: String,
    pub(super) node_name: String,
    start_time: String,
}

impl Database {
    pub(super) fn new(address: String) -> Self {
        let versions = std::fs::read_dir("/usr/lib/postgresql").unwrap();
        let dirs = versions.map(|version| version.unwrap().path().join("bin"));
        Self { address, programs: dirs.filter(|dir| dir.join("initdb").exists()).max().unwrap() }
    }

    /// Returns the instance that is meant to run, if it answers.
    pub(super) fn instance(&self) -> Option<Instance> {
        let stub = running(&self.address, "db").pop()?;
        let [alloc, node_id, node_name] =
            ["ID", "NodeID", "NodeName"].map(|key| stub[key].as_str().unwrap().to_owned());
        let answer = self.psql(&alloc, "select pg_postmaster_start_time()");
        (answer.code == 0).then_some(Instance { alloc, node_id, node_name, start_time: answer.stdout })
    }

    /// Waits until no deployment is running and an instance answers.
    #[track_caller]
    pub(super) fn await_ready(&self) -> Instance {
        let is_deployed = || get(&self.address, "/v1/job/db/deployment")["Status"] != "running";
        eventually(TIMEOUT, || self.instance().filter(|_| is_deployed()))
    }

    #[track_caller]
    pub(super) fn await_successor(&self, old: &Instance) -> Instance {
        eventually(TIMEOUT, || self.instance().filter(|new| new != old))
    }

    pub(super) fn query(&self, instance: &Instance, sql: &str) -> Finished {
        self.psql(&instance.alloc, sql)
    }

    fn psql(&self, alloc: &str, sql: &str) -> Finished {
        let connection = format!("host=@{alloc} user=postgres connect_timeout=20");
        run(Command::new(self.programs.join("psql")).env_clear().args(["-XAtc", sql, &connection]))
    }
}
