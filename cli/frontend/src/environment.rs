//! Environment variables.
//!
//! Purpose: a copy that tests can fill, so that no test depends on the machine it runs on.
//! Limits: names and values that are no UTF-8 are left out.

use std::collections::BTreeMap;
use std::path::PathBuf;

/// The variables of a process.
#[derive(Clone, Debug, Default)]
pub struct Environment {
    variables: BTreeMap<String, String>,
}

impl Environment {
    /// Copies the variables of this process.
    #[must_use]
    pub fn from_process() -> Environment {
        let known = std::env::vars_os()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
        Environment { variables: known.collect() }
    }

    /// Makes an environment of the given variables.
    #[must_use]
    pub fn of<K, V>(variables: impl IntoIterator<Item = (K, V)>) -> Environment
    where
        K: Into<String>,
        V: Into<String>,
    {
        let owned = variables.into_iter().map(|(name, value)| (name.into(), value.into()));
        Environment { variables: owned.collect() }
    }

    /// Returns a variable that is set and not empty.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&str> {
        let value = if os::desktop::VARIABLES_IGNORE_CASE {
            self.iter().find_map(|(known, value)| known.eq_ignore_ascii_case(name).then_some(value))
        } else {
            self.variables.get(name).map(String::as_str)
        };
        value.filter(|value| !value.is_empty())
    }

    /// Returns a switch: `None` when it is not set or no boolean.
    #[must_use]
    pub fn switch(&self, name: &str) -> Option<bool> {
        text::parse_bool(self.get(name)?)
    }

    /// Returns a connector with the proxies and CAs that these variables name.
    #[must_use]
    pub fn connector(&self) -> api::Connector {
        api::Connector::from_variables(|name| self.get(name).map(str::to_owned))
    }

    /// Returns the user's home directory.
    #[must_use]
    pub fn home(&self) -> Option<&str> {
        os::desktop::HOME_VARIABLES.iter().find_map(|name| self.get(name))
    }

    /// Returns the directory in which programs keep the user's settings.
    #[must_use]
    pub fn config_home(&self) -> Option<PathBuf> {
        let in_home = || Some(PathBuf::from(self.home()?).join(".config"));
        os::desktop::CONFIG_VARIABLES
            .iter()
            .find_map(|name| self.get(name))
            .map(PathBuf::from)
            .or_else(in_home)
    }

    /// Returns the directory of the user's settings for this program.
    #[must_use]
    pub fn config_dir(&self) -> Option<PathBuf> {
        Some(self.config_home()?.join(crate::PROGRAM))
    }

    /// Returns all variables.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.variables.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }
}
