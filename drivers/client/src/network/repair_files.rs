//! Repair of tasks' `resolv.conf` and `hosts`, after the host's own have changed.

use std::fs;
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::Arc;

use ::files::read_lossy;
use driver::FsIsolation;
use model::ConditionKind;
use sandbox::network::cover_again;

use super::request::NetworkRequest;
use super::{files, make};
use crate::shared::Shared;
use crate::state_db::Network;
use crate::task::AllocContext;

/// Updates the files, and mounts them again where the host has displaced them. Returns whether that has worked.
pub(crate) async fn repair_files(shared: &Arc<Shared>) -> bool {
    let mut failure = None;
    for (context, task) in shared.allocs.running() {
        let Some((network, driver)) =
            shared.networks.of(context.id).zip(context.driver(&shared.drivers, &task))
        else {
            continue;
        };
        // A container's mounts are on files of its image.
        let sees_host = driver.capabilities().fs_isolation != FsIsolation::Image;
        let pid = if sees_host { driver.pid(&context.task_id(&task)).await } else { None };

        let (owned, alloc) = (Arc::clone(shared), context.id);
        let repair = move || {
            update(&owned, &context, &network).and(pid.map_or(Ok(()), |pid| mount_again(pid, &network)))
        };
        match shared.block(repair).await {
            // The task has ended meanwhile, or its root has no such file.
            Some(Err(error)) if error.kind() == io::ErrorKind::NotFound => {}
            Some(Err(error)) => {
                failure = Some(format!(
                    "the resolver files of allocation {} cannot be repaired: {error}",
                    alloc.short()
                ))
            }
            Some(Ok(())) | None => {}
        }
    }
    shared.conditions.report(ConditionKind::Network, "resolver-files", failure.as_ref());
    failure.is_none()
}

/// Rewrites a network's `resolv.conf` if the host's is newer. Until then, what a task has written there stays.
fn update(shared: &Shared, context: &AllocContext, network: &Network) -> io::Result<()> {
    let (Some(path), Some(group)) = (&network.resolv_conf, context.task_group()) else { return Ok(()) };
    if !files::has_host_changed_since(&fs::metadata(path)?) {
        return Ok(());
    }

    let settings = &shared.config.network;
    let request = NetworkRequest::of(settings, context, group, &shared.node.current(), &shared.config.region);
    let wanted = make::resolv_conf(settings, &request.map_err(io::Error::other)?, network);
    let wanted = wanted.map_or_else(|| read_lossy(files::RESOLVERS), Ok)?;

    // In place, since it is mounted, and never empty.
    let mut file = fs::File::options().write(true).open(path)?;
    file.write_all(wanted.as_bytes())?;
    file.set_len(wanted.len() as u64)
}

fn mount_again(pid: i32, network: &Network) -> io::Result<()> {
    let hosts = network.hosts.as_ref().filter(|_| network.hostname.is_some());
    for (file, place) in [(network.resolv_conf.as_ref(), files::RESOLVERS), (hosts, "/etc/hosts")] {
        if let Some(file) = file
            && cover_again(pid, file, Path::new(place))?
        {
            tracing::debug!(pid, "a task has its own {place} again");
        }
    }
    Ok(())
}
