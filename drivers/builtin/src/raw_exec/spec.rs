//! From a task and its block to what an executor starts.

use std::collections::BTreeMap;

use driver::{StartError, TaskConfig};
use executor::{CgroupPlan, LaunchSpec};
use sandbox::cgroup::Hierarchies;
use sandbox::spawn::Identity;
use text::matches_wildcard;
use text::with_causes;

use super::RawExecOptions;
use super::config::{CgroupOverride, Config};
use crate::process::{DeniedIds, check_user, host_command, limits, logs, network, own_group, text};

/// Returns what the executor is to start. Blocks for lookups of the user and of the command.
///
/// # Errors
/// [`StartError::Fatal`] for what this host does not have or does not allow.
pub(super) fn of(
    options: &RawExecOptions,
    config: Config,
    task: TaskConfig,
) -> Result<LaunchSpec, StartError> {
    let program = host_command::resolve(&config.command, &task)
        .map_err(|error| StartError::Fatal(error.to_string()))?;
    let patterns: Vec<&String> = options.denied_envvars.iter().chain(&config.denied_envvars).collect();
    Ok(LaunchSpec {
        program: text(&program),
        cwd: text(config.work_dir.as_deref().unwrap_or(&task.dirs.task)),
        identity: identity(options, task.user.as_deref())?,
        oom_score_adj: config.oom_score_adj,
        cgroup: cgroup(&config, &task)?,
        logs: logs(&task),
        kill_timeout: task.kill_timeout,
        network: network(&task),
        args: config.args,
        env: allowed(task.env, &patterns),
        isolation: None,
    })
}

/// Returns the variables whose names match none of the patterns.
fn allowed(env: BTreeMap<String, String>, denied: &[&String]) -> Vec<(String, String)> {
    let mut env: Vec<(String, String)> = env.into_iter().collect();
    env.retain(|(name, _)| !denied.iter().any(|pattern| matches_wildcard(pattern, name)));
    env
}

fn identity(options: &RawExecOptions, user: Option<&str>) -> Result<Option<Identity>, StartError> {
    let denied = DeniedIds { uids: &options.denied_host_uids, gids: &options.denied_host_gids };
    let user = user.filter(|user| !user.is_empty());
    if user.is_none() && denied.uids.is_empty() && denied.gids.is_empty() {
        return Ok(None);
    }
    // Without a user the task runs as the agent, to which the same rules apply.
    let wanted = check_user(&denied, user)?;
    Ok(user.map(|_| wanted))
}

fn cgroup(config: &Config, task: &TaskConfig) -> Result<CgroupPlan, StartError> {
    let mounted = || Hierarchies::detect().map_err(|error| StartError::Fatal(with_causes(&error)));
    match &config.cgroup {
        CgroupOverride::V2(path) => match mounted()?.directory(None, path) {
            Some(dir) => Ok(CgroupPlan::Join { dirs: vec![text(&dir)] }),
            None => {
                Err(StartError::Fatal("cgroup_v2_override: this node has no unified hierarchy".to_owned()))
            }
        },
        CgroupOverride::V1(paths) => {
            let mounted = mounted()?;
            let dir = |(controller, path): (&String, &String)| match mounted.directory(Some(controller), path)
            {
                Some(dir) => Ok(text(&dir)),
                None => Err(StartError::Fatal(format!(
                    "cgroup_v1_override: this node has no controller {controller:?}"
                ))),
            };
            Ok(CgroupPlan::Join { dirs: paths.iter().map(dir).collect::<Result<_, _>>()? })
        }
        CgroupOverride::None => Ok(own_group(task, limits(task), false).unwrap_or(CgroupPlan::None)),
    }
}
