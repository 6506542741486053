//! Flags of Nomad's agent that mean nothing to this one. They are taken, so that a unit or script that gives them still
//! starts an agent, and named on stderr.
//!
//! Limits: their values are not looked at.

use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command};

/// Those with a value.
const VALUES: [&str; 4] = [
    "consul-client-failures-before-critical",
    "consul-client-failures-before-warning",
    "consul-server-failures-before-critical",
    "consul-server-failures-before-warning",
];
/// Those without.
const SWITCHES: [&str; 2] = ["dev-connect", "consul-checks-use-advertise"];

/// The ignored flags that were given.
#[derive(Clone, Debug, Default)]
pub(super) struct IgnoredFlags(Vec<&'static str>);

impl IgnoredFlags {
    /// Says of each of them why it changes nothing.
    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|name| format!("-{name} has no effect: {}", reason(name)))
    }
}

fn reason(name: &str) -> &'static str {
    match name.split_once('-') {
        Some(("consul", _)) => "agents report their own health to Consul",
        Some(_) | None => "the service mesh is always on with -dev",
    }
}

impl clap::Args for IgnoredFlags {
    fn augment_args(command: Command) -> Command {
        let flag = |name: &'static str| Arg::new(name).long(name).hide(true);
        command
            .args(VALUES.map(|name| flag(name).value_name("value")))
            .args(SWITCHES.map(|name| flag(name).action(ArgAction::SetTrue)))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl clap::FromArgMatches for IgnoredFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let given = |name: &&str| matches.value_source(name) == Some(ValueSource::CommandLine);
        Ok(Self(VALUES.into_iter().chain(SWITCHES).filter(given).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
