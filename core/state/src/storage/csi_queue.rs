//! The queue of allocations that want a CSI volume.
//!
//! The scheduler places an allocation while the one that it replaces is still stopping, so live allocations can conflict.
//! The older one goes first, and an allocation whose turn has come keeps it until it ends.

use model::{AllocId, CsiPublication, CsiVolume, NodeId, Sharing, Writers};

use crate::State;
use crate::tables::CsiUse;

/// The live allocations of a volume, oldest first.
#[derive(Debug, Default)]
pub struct CsiQueue<'a> {
    /// Those that may use it now.
    pub admitted: Vec<(AllocId, &'a CsiUse)>,
    /// The others, each with the allocation that it waits for.
    pub waiting: Vec<(AllocId, AllocId)>,
}

impl CsiUse {
    /// Returns the sharing that its access mode allows; an unknown mode allows the least.
    #[must_use]
    pub fn sharing(&self) -> Sharing {
        Sharing::of(&self.access_mode).unwrap_or(Sharing { one_node: true, writers: Writers::One })
    }

    /// Whether a publication has the same access and attachment modes.
    #[must_use]
    pub fn has_modes_of(&self, publication: &CsiPublication) -> bool {
        let access = &publication.access;
        self.access_mode == access.access_mode && self.attachment_mode == access.attachment_mode
    }

    /// Whether a publication to its node is enough for it.
    #[must_use]
    pub fn is_served_by(&self, publication: &CsiPublication) -> bool {
        self.has_modes_of(publication) && !(self.writes && publication.access.read_only)
    }

    fn fits_with(&self, other: &Self) -> bool {
        (&self.access_mode, &self.attachment_mode) == (&other.access_mode, &other.attachment_mode)
            && (self.node == other.node || !self.sharing().one_node)
    }
}

impl CsiQueue<'_> {
    /// The allocations that need the publication to a node.
    pub fn holders(&self, node: NodeId, publication: &CsiPublication) -> impl Iterator<Item = AllocId> {
        let served =
            self.admitted.iter().filter(move |(_, one)| one.node == node && one.is_served_by(publication));
        served.map(|(alloc, _)| *alloc)
    }
}

impl State {
    /// The allocations that may use a volume now, and those that wait.
    #[must_use]
    pub fn csi_queue<'a>(&'a self, volume: &'a CsiVolume) -> CsiQueue<'a> {
        let mut uses: Vec<_> = self.csi().uses_of(volume).collect();
        uses.sort_by_cached_key(|(id, _)| self.alloc(*id).map(|alloc| alloc.create_index));
        let mut queue = CsiQueue::default();
        let Some(&(oldest, first)) = uses.first() else { return queue };
        let (mut closed, mut writer) = (false, None);
        for (id, one) in uses {
            // Nobody overtakes an allocation that needs the volume elsewhere or in another mode.
            closed |= !one.fits_with(first);
            let exclusive = one.writes && one.sharing().writers != Writers::Many;
            if closed {
                queue.waiting.push((id, oldest));
            } else if let Some(writer) = writer.filter(|_| exclusive) {
                queue.waiting.push((id, writer));
            } else {
                writer = writer.or(exclusive.then_some(id));
                queue.admitted.push((id, one));
            }
        }
        queue
    }
}
