//! The table of processes, as `/proc` shows it.

use std::collections::BTreeSet;
use std::fs;

use crate::proc_stat;
use crate::process::ProcessUsage;

const MAX_PROCESSES: usize = 65_536;

/// Returns all living descendants of `root`, without `root`.
#[must_use]
pub fn descendants(root: i32) -> Vec<i32> {
    let mut found = Vec::new();
    let mut queue = vec![root];
    let mut seen = BTreeSet::from([root]);
    while let Some(parent) = queue.pop() {
        for child in children(parent) {
            if found.len() < MAX_PROCESSES && seen.insert(child) {
                found.push(child);
                queue.push(child);
            }
        }
    }
    found
}

/// Reads the usage of the descendants of `root`.
pub fn usage_below(root: i32) -> impl Iterator<Item = ProcessUsage> {
    let tick_ns = 1_000_000_000 / rustix::param::clock_ticks_per_second().max(1);
    let page = rustix::param::page_size() as u64;
    let living = descendants(root).into_iter().filter_map(|pid| proc_stat::read(pid).ok());
    living.map(move |stat| ProcessUsage {
        pid: stat.pid,
        user_ns: stat.user_ticks * tick_ns,
        system_ns: stat.system_ticks * tick_ns,
        rss: proc_stat::rss_pages(stat.pid).unwrap_or(0) * page,
    })
}

/// Returns the children of all threads of a process.
fn children(parent: i32) -> Vec<i32> {
    let Ok(threads) = fs::read_dir(format!("/proc/{parent}/task")) else { return Vec::new() };
    let mut found = Vec::new();
    for thread in threads.flatten() {
        match fs::read_to_string(thread.path().join("children")) {
            Ok(text) => found.extend(text.split_whitespace().filter_map(|pid| pid.parse::<i32>().ok())),
            // Kernels without CONFIG_PROC_CHILDREN.
            Err(_) => return by_parent(parent),
        }
    }
    found
}

fn by_parent(parent: i32) -> Vec<i32> {
    proc_stat::read_all().iter().filter(|stat| stat.parent == parent).map(|stat| stat.pid).collect()
}
