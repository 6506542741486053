//! Operations and failures that a database is put through. Each returns once it has taken effect.

use super::database::Instance;
use super::site::{Site, Storage};
use super::until;
use crate::process::{is_alive, signal};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Act {
    Crash,
    Reschedule,
    GcDuringReschedule,
    AllocRestart,
    AllocStop,
    RollingRestart,
    Update,
    Revert,
    Gc,
    RestartClient,
    KillClient,
    RestartServer,
    KillServer,
    Drain,
    DrainOnShutdown,
    StopAndRun,
    StopGcAndRun,
    ScaleToZero,
}

impl Act {
    pub(super) const ALL: [Self; 18] = [
        Self::Crash,
        Self::Reschedule,
        Self::GcDuringReschedule,
        Self::AllocRestart,
        Self::AllocStop,
        Self::RollingRestart,
        Self::Update,
        Self::Revert,
        Self::Gc,
        Self::RestartClient,
        Self::KillClient,
        Self::RestartServer,
        Self::KillServer,
        Self::Drain,
        Self::DrainOnShutdown,
        Self::StopAndRun,
        Self::StopGcAndRun,
        Self::ScaleToZero,
    ];

    /// The promise of the manual's page on storage.
    pub(super) fn is_survived_by(self, storage: Storage) -> bool {
        let drains = matches!(self, Self::Drain | Self::DrainOnShutdown);
        let stops = matches!(self, Self::StopAndRun | Self::StopGcAndRun | Self::ScaleToZero);
        match storage {
            Storage::StickyDisk => !drains && !stops,
            Storage::MigratingDisk => !stops,
            Storage::StaticVolume | Storage::StickyVolume | Storage::Csi => true,
        }
    }

    fn keeps_the_process(self) -> bool {
        matches!(
            self,
            Self::Gc | Self::RestartClient | Self::KillClient | Self::RestartServer | Self::KillServer
        )
    }

    pub(super) fn perform(self, site: &mut Site) {
        let old = site.database.await_ready();
        self.begin(site, &old);
        site.await_clients();

        if self.keeps_the_process() {
            assert!(site.database.await_ready() == old, "{self:?} restarted the database");
        } else {
            site.database.await_successor(&old);
        }
    }

    fn begin(self, site: &mut Site, old: &Instance) {
        match self {
            Self::Crash => crash(site, old),
            Self::Reschedule => crash_until_failed(site, old),
            Self::GcDuringReschedule => {
                crash_until_failed(site, old);
                site.cli("system gc");
            }
            Self::AllocRestart => site.cli(&format!("alloc restart {}", old.alloc)),
            Self::AllocStop => site.cli(&format!("alloc stop -detach {}", old.alloc)),
            Self::RollingRestart => site.cli("job restart -rolling -yes db"),
            Self::Update => update(site),
            Self::Revert => {
                let version = site.get("/v1/job/db")["Version"].clone();
                update(site);
                site.cli(&format!("job revert db {version}"));
            }
            Self::Gc => site.cli("system gc"),
            Self::RestartClient => {
                site.hosts.stop_client(&old.node_name);
                site.hosts.start_client(&old.node_name);
            }
            Self::KillClient => {
                site.hosts.kill_client(&old.node_name);
                site.hosts.start_client(&old.node_name);
            }
            Self::RestartServer => site.hosts.replace_server(0),
            Self::KillServer => {
                site.hosts.kill_server(0);
                site.hosts.start_server(0);
            }
            Self::Drain => drain(site, old),
            Self::DrainOnShutdown => drain_on_shutdown(site, old),
            Self::StopAndRun => {
                site.stop_job("db");
                site.run_job();
            }
            Self::StopGcAndRun => {
                site.stop_job("db");
                until(|| {
                    site.cli("system gc");
                    // A job that has claimed a sticky volume is not collected.
                    site.get("/v1/job/db").is_null() || !site.get("/v1/volumes/claims")[0].is_null()
                });
                site.run_job();
            }
            Self::ScaleToZero => {
                site.cli("job scale db 0");
                site.await_stopped("db");
                site.cli("job scale db 1");
            }
        }
    }
}

fn crash(site: &Site, instance: &Instance) {
    site.cli(&format!("alloc signal -s SIGKILL {}", instance.alloc));
}

/// Uses up the allocation's one restart, unless an earlier crash has done so.
fn crash_until_failed(site: &Site, old: &Instance) {
    let has_failed = || site.get(&format!("/v1/allocation/{}", old.alloc))["ClientStatus"] == "failed";
    crash(site, old);
    until(|| has_failed() || site.database.instance().is_some_and(|new| new != *old));
    if !has_failed() {
        crash(site, old);
        until(has_failed);
    }
}

fn update(site: &mut Site) {
    site.revision += 1;
    site.run_job();
}

fn drain(site: &Site, old: &Instance) {
    site.cli(&format!("node drain -enable -yes {}", old.node_id));
    await_departure(site, old);
    site.cli(&format!("node eligibility -enable {}", old.node_id));
}

fn drain_on_shutdown(site: &mut Site, old: &Instance) {
    let agent = site.hosts.client_pid(&old.node_name);
    signal(agent, "INT");
    until(|| !is_alive(agent));
    await_departure(site, old);

    site.hosts.start_client(&old.node_name);
    site.cli(&format!("node drain -disable -yes {}", old.node_id));
}

/// Waits until the database runs on the other client or, if its data cannot move, on none.
fn await_departure(site: &Site, old: &Instance) {
    if site.storage.is_movable() {
        assert_ne!(site.database.await_successor(old).node_id, old.node_id);
    } else {
        site.await_stopped("db");
    }
}
