//! Has 50 client agents and 450 simulated clients vanish and come back at random beside running deployments, and counts the
//! processes of every job afterwards.

use std::time::Duration;

use anyhow::{Context, Result, bail};

use crate::run::{release, stage, tests};

const USAGE: &str = "usage: churn [BINARY] [--seed N] [--for 1h]";
/// The default duration of the test in which clients vanish.
const HOUR: Duration = Duration::from_secs(3_600);

/// Runs the test of the real binary for as long as is asked.
pub(crate) fn churn(args: &[&str]) -> Result<()> {
    let (mut binary, mut seed, mut time) = (None, 1, HOUR);
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        match *arg {
            "--seed" => seed = args.next().context(USAGE)?.parse::<u64>().context(USAGE)?,
            "--for" => time = duration(args.next().context(USAGE)?)?,
            flag if flag.starts_with('-') => bail!(USAGE),
            path => binary = Some(std::path::absolute(path)?),
        }
    }
    let binary = binary.map_or_else(release, Ok)?;
    let mut test = tests("binary", "clients_vanish");
    test.env("NOMADCTL_BINARY", binary).env("NOMADCTL_CHURN_SEED", seed.to_string());
    test.env("NOMADCTL_CHURN_SECONDS", time.as_secs().to_string());
    stage("clients that vanish and come back", &mut test)
}

/// Reads a duration such as `90s`, `10m` or `1h`.
pub(crate) fn duration(text: &str) -> Result<Duration> {
    let (number, unit) = text.split_at(text.len().saturating_sub(1));
    let seconds = match unit {
        "s" => 1,
        "m" => 60,
        "h" => 3_600,
        _ => bail!("{text:?} is not a valid duration, such as 90s, 10m or 1h"),
    };
    let number: u32 =
        number.parse().with_context(|| format!("{text:?} is not a valid duration, such as 90s"))?;
    Ok(Duration::from_secs(u64::from(number) * seconds))
}
