//! Repair of running tasks' groups, and upkeep of a subtree that systemd has delegated.
//!
//! Limits: only the memory limit, the CPU weight and the cores are compared.

use std::fs;
use std::path::PathBuf;

use super::{CgroupError, Controller, GroupName, Hierarchies, Limits, Mode, tree, v1, v2};

const CORES: &str = "cpuset.cpus";
/// The group for the process that keeps a delegated unit alive.
const HOLDER: &str = "holder";

impl Hierarchies {
    /// Returns the cores that groups can have, in the kernel's notation; none without that controller.
    #[must_use]
    pub fn cores(&self) -> Option<String> {
        let file = if self.mode() == Mode::V2 { "cpuset.cpus.effective" } else { CORES };
        let cores = tree::read(self.root_of(Controller::Cpuset)?, file);
        Some(cores.trim().to_owned()).filter(|cores| !cores.is_empty())
    }

    /// Whether a group is confined to a list of cores.
    #[must_use]
    pub fn has_cores(&self, name: &GroupName) -> bool {
        self.read(Controller::Cpuset, name, CORES).is_some_and(|cores| !cores.is_empty())
    }

    /// Gives an existing group its limits, unless it has them.
    ///
    /// # Errors
    /// A limit cannot be written.
    pub fn repair(&self, name: &GroupName, limits: &Limits) -> Result<(), CgroupError> {
        let differs = |controller, file, wanted: Option<String>| {
            wanted.zip(self.read(controller, name, file)).is_some_and(|(wanted, found)| wanted != found)
        };
        let is_intact = |memory_file, weight_file, weight: Option<u64>| {
            !differs(Controller::Memory, memory_file, limits.memory_hard().map(|bytes| bytes.to_string()))
                && !differs(Controller::Cpu, weight_file, weight.map(|weight| weight.to_string()))
                && !differs(Controller::Cpuset, CORES, limits.cpuset.clone())
        };

        if self.mode() == Mode::V2 {
            let group = v2::Group::open(self, name)?;
            group.enable_controllers(self)?;
            return if is_intact("memory.max", "cpu.weight", limits.v2_weight()) {
                Ok(())
            } else {
                group.apply(limits)
            };
        }

        let mut group = v1::Group::open(self, name);
        if let Some(root) = self.root_of(Controller::Cpuset).filter(|_| limits.cpuset.is_some()) {
            group.join_cpuset(root)?;
        }
        if is_intact("memory.limit_in_bytes", "cpu.shares", limits.v1_shares()) {
            Ok(())
        } else {
            group.apply(limits)
        }
    }

    /// Moves a group's own processes into a group below it. Under cgroup v2 it could not pass controllers on otherwise.
    ///
    /// # Errors
    /// They cannot be moved.
    pub fn vacate(&self, name: &GroupName) -> Result<(), CgroupError> {
        let Some(root) = self.unified.as_ref().filter(|_| self.mode() == Mode::V2) else { return Ok(()) };
        let dir = root.join(name.as_str());
        tree::read(&dir, "cgroup.procs")
            .lines()
            .try_for_each(|pid| tree::write(&tree::create(&dir, HOLDER)?, "cgroup.procs", pid))
    }

    /// Gives a group the CPU weight of all its tasks together, so that they compete fairly with the containers beside it.
    ///
    /// # Errors
    /// The weight cannot be written.
    pub fn sum_up_weights(&self, name: &GroupName) -> Result<(), CgroupError> {
        let (file, most) =
            if self.mode() == Mode::V2 { ("cpu.weight", 10_000) } else { ("cpu.shares", 262_144) };
        let Some(dir) = self.root_of(Controller::Cpu).map(|root| root.join(name.as_str())) else {
            return Ok(());
        };
        let tasks =
            fs::read_dir(&dir).into_iter().flatten().flatten().filter(|entry| entry.file_name() != HOLDER);
        let sum = tasks.map(|task| tree::read_number(&task.path(), file)).sum::<u64>().min(most);
        if sum == 0 || sum == tree::read_number(&dir, file) {
            Ok(())
        } else {
            tree::write(&dir, file, &sum.to_string())
        }
    }

    fn root_of(&self, controller: Controller) -> Option<&PathBuf> {
        match self.mode() {
            Mode::V2 => self.unified.as_ref(),
            Mode::V1 | Mode::Hybrid => {
                self.v1.iter().find(|(known, _)| *known == controller).map(|(_, root)| root)
            }
        }
    }

    fn read(&self, controller: Controller, name: &GroupName, file: &str) -> Option<String> {
        let text = fs::read_to_string(self.root_of(controller)?.join(name.as_str()).join(file)).ok()?;
        Some(text.trim().to_owned())
    }
}
