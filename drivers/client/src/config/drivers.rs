//! Settings of the drivers.
//!
//! Those of a built-in driver are kept by its name; its row in `DRIVERS` knows their type.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use plugin::PluginConfig;

use super::NameFilter;

/// The settings that select and configure the drivers.
#[derive(Clone, Debug)]
pub struct DriverSettings {
    /// The built-in drivers that were set.
    built_in: BTreeMap<String, Arc<dyn Any + Send + Sync>>,
    /// Those that were switched off. They keep their settings, which lead to the tasks that they still have.
    off: BTreeSet<String>,
    /// Driver and device plugins that are separate programs.
    pub external: Vec<PluginConfig>,
    /// The drivers that may be used. Plugins reveal their names only when they run.
    pub filter: NameFilter,
    /// The host paths in the root of an isolated task, host path to path in the root; empty is the default.
    pub chroot_env: BTreeMap<String, String>,
    /// Variables of the agent that no task gets to see, besides those that usually hold secrets.
    pub denied_environment: Vec<String>,
    /// Users that no isolated task runs as.
    pub denied_users: Vec<String>,
    /// The configured drivers that are left out, by name, with the reason: the node reports them and runs without them.
    pub left_out: BTreeMap<String, String>,
}

impl DriverSettings {
    /// Switches a built-in driver on, with settings of the type that its row reads.
    pub fn set(&mut self, driver: &str, settings: impl Any + Send + Sync) {
        self.built_in.insert(driver.to_owned(), Arc::new(settings));
        self.switch_on(driver);
    }

    /// Undoes [`Self::switch_off`].
    pub(crate) fn switch_on(&mut self, driver: &str) {
        self.off.remove(driver);
    }

    /// Switches a built-in driver off.
    pub fn switch_off(&mut self, driver: &str) {
        self.off.insert(driver.to_owned());
    }

    /// Returns the settings of a driver that is off unless it was set.
    #[must_use]
    pub fn if_set<T: Any + Clone>(&self, driver: &str) -> Option<T> {
        self.built_in.get(driver).filter(|_| !self.off.contains(driver))?.downcast_ref::<T>().cloned()
    }

    /// Returns the settings of a driver that is on unless it was switched off.
    #[must_use]
    pub fn unless_off<T: Any + Clone + Default>(&self, driver: &str) -> Option<T> {
        if self.off.contains(driver) || self.built_in.contains_key(driver) {
            self.if_set(driver)
        } else {
            Some(T::default())
        }
    }

    /// Changes the settings of such a driver, unless it was switched off.
    pub fn change<T: Any + Clone + Default + Send + Sync>(
        &mut self,
        driver: &str,
        change: impl FnOnce(&mut T),
    ) {
        if let Some(mut settings) = self.unless_off::<T>(driver) {
            change(&mut settings);
            self.set(driver, settings);
        }
    }
}

impl Default for DriverSettings {
    fn default() -> Self {
        Self {
            built_in: BTreeMap::new(),
            off: BTreeSet::new(),
            external: Vec::new(),
            filter: NameFilter::default(),
            chroot_env: BTreeMap::new(),
            denied_environment: Vec::new(),
            denied_users: vec!["root".to_owned()],
            left_out: BTreeMap::new(),
        }
    }
}
