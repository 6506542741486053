//! The priorities and sizes of each node's allocations, which a preemption would otherwise read anew from thousands of nodes.

use std::cmp::Reverse;
use std::sync::{Arc, OnceLock};

use model::NodeId;
use parking_lot::Mutex;
use state::State;
use state::columns::CHUNK;

use crate::usage::{Amounts, Claim};
use crate::victims::{Importance, importance};

/// The footprints of a chunk's nodes, each made when it is first needed.
pub(crate) type ChunkFootprints = Arc<[OnceLock<Footprint>; CHUNK]>;

/// The footprints that were used last, with the stamp that each chunk had.
#[derive(Debug, Default)]
pub(crate) struct Footprints(Mutex<Vec<(u64, ChunkFootprints)>>);

impl Footprints {
    /// Returns those of a snapshot's chunks, by their stamps.
    pub(crate) fn of(&self, stamps: &[u64]) -> Vec<ChunkFootprints> {
        let mut known = self.0.lock();
        let current = stamps.iter().enumerate().map(|(chunk, &stamp)| {
            let kept = known.get(chunk).filter(|known| known.0 == stamp).cloned();
            kept.unwrap_or_else(|| (stamp, Arc::new([const { OnceLock::new() }; CHUNK])))
        });
        *known = current.collect();
        known.iter().map(|(_, chunk)| Arc::clone(chunk)).collect()
    }
}

/// The allocations that hold room on one node.
#[derive(Debug)]
pub(crate) struct Footprint {
    /// Ascending, each once.
    levels: Vec<Importance>,
    cpu_mhz: Sizes,
    memory_mb: Sizes,
}

impl Footprint {
    pub(crate) fn read(snapshot: &State, node: NodeId) -> Self {
        let holding = snapshot.allocs_on_node(node).filter(|alloc| !alloc.client_terminal());
        let allocs: Vec<_> = holding.map(|alloc| (importance(alloc), Claim::of(alloc).amounts())).collect();

        let mut levels: Vec<Importance> = allocs.iter().map(|(level, _)| *level).collect();
        levels.sort_unstable();
        levels.dedup();
        Self {
            levels,
            cpu_mhz: Sizes::of(&allocs, |size| size.cpu_mhz),
            memory_mb: Sizes::of(&allocs, |size| size.memory_mb),
        }
    }

    /// Returns the lowest importance up to which victims make up for the missing CPU and memory, and the fewest running ones that could.
    pub(crate) fn cheapest_cover(&self, missing: Amounts) -> Option<(Importance, usize)> {
        self.levels.iter().find_map(|&highest| {
            let for_cpu = self.cpu_mhz.fewest_to_cover(missing.cpu_mhz, highest)?;
            Some((highest, for_cpu.max(self.memory_mb.fewest_to_cover(missing.memory_mb, highest)?)))
        })
    }
}

/// The sizes in one dimension.
#[derive(Debug)]
struct Sizes {
    /// The sum of those that are stopping.
    stopping: u64,
    /// The others with their priorities, the largest first.
    running: Vec<(i64, u64)>,
}

impl Sizes {
    fn of(allocs: &[(Importance, Amounts)], dimension: fn(&Amounts) -> u64) -> Self {
        let mut sizes = Self { stopping: 0, running: Vec::with_capacity(allocs.len()) };
        for (level, size) in allocs {
            match *level {
                Some(priority) => sizes.running.push((priority, dimension(size))),
                None => sizes.stopping = sizes.stopping.saturating_add(dimension(size)),
            }
        }
        sizes.running.sort_unstable_by_key(|(_, size)| Reverse(*size));
        sizes
    }

    fn fewest_to_cover(&self, missing: u64, highest: Importance) -> Option<usize> {
        let mut victims = self.running.iter().filter(|(priority, _)| Some(*priority) <= highest);
        let (mut missing, mut count) = (missing.saturating_sub(self.stopping), 0);
        while missing > 0 {
            missing = missing.saturating_sub(victims.next()?.1);
            count += 1;
        }
        Some(count)
    }
}
