//! Simulated changes: allocations that move or wait, with the reasons, and the fill of nodes before and after.
//!
//! Limits: [`MAX_MOVES`] moves are listed, the others are counted.

use api::view::{AmountView, MoveView, NamedNode, UnplacedView, UtilisationView, WhatIfView};
use control::what_if::{Move, Unplaced, Utilisation, WhatIf};
use model::NodeId;

use super::devices::device_use;
use super::explain::{MaySee, Shown, group_explained};

/// Moves that are listed.
pub const MAX_MOVES: usize = 10_000;

/// The answer.
#[must_use]
pub fn what_if(what: &WhatIf, may_see: MaySee<'_>) -> WhatIfView {
    let seen = || what.moves.iter().filter(|step| may_see(&step.job.namespace));
    let count = |wanted: fn(&Move) -> bool| what.moves.iter().filter(|step| wanted(step)).count() as u64;
    let unplaced = what.unplaced.iter().filter(|group| may_see(&group.job.namespace));
    let unpromoted = what.unpromoted.iter().filter(|job| may_see(&job.namespace));
    WhatIfView {
        before: utilisation(&what.full_before),
        after: utilisation(&what.full_after),
        moved: count(|step| step.from.is_some() && step.to.is_some() && step.from != step.to),
        replaced: count(|step| step.from.is_some() && step.from == step.to),
        started: count(|step| step.from.is_none()),
        stopped: count(|step| step.to.is_none()),
        moves: seen().take(MAX_MOVES).map(|step| moved(what, step)).collect(),
        moves_total: seen().count() as u64,
        unplaced: unplaced.map(|group| waiting(what, group, may_see)).collect(),
        awaits_promotion: unpromoted.map(|job| job.id.to_string()).collect(),
        index: None,
    }
}

fn name_of(what: &WhatIf, id: NodeId) -> String {
    let node = what.after.node(id).or_else(|| what.before.node(id));
    node.map_or_else(|| id.to_string(), |node| node.name.to_string())
}

fn moved(what: &WhatIf, step: &Move) -> MoveView {
    let node = |id: NodeId| NamedNode { id: id.to_string(), name: name_of(what, id) };
    MoveView {
        job_id: step.job.id.to_string(),
        namespace: step.job.namespace.to_string(),
        task_group: step.group.to_string(),
        index: step.index.into(),
        alloc_id: step.alloc.map_or_else(String::new, |id| id.to_string()),
        preempted: step.preempted,
        from: step.from.map(node),
        to: step.to.map(node),
        tied: step.tied,
    }
}

fn waiting(what: &WhatIf, group: &Unplaced, may_see: MaySee<'_>) -> UnplacedView {
    let shown = Shown { node: String::new(), skip: 0, nodes: 0 };
    UnplacedView {
        job_id: group.job.id.to_string(),
        namespace: group.job.namespace.to_string(),
        task_group: group.group.to_string(),
        queued: group.count.into(),
        queued_before: group.before.into(),
        why: group.why.as_ref().map(|why| group_explained(&what.after, why, &shown, may_see)),
    }
}

fn utilisation(full: &Utilisation) -> UtilisationView {
    let of = |(has, used)| AmountView { has, used, asked: None };
    UtilisationView {
        nodes: full.nodes.into(),
        nodes_ready: full.ready.into(),
        nodes_used: full.used.into(),
        allocs: full.allocs,
        cpu: of(full.cpu_mhz),
        memory: of(full.memory_mb),
        disk: of(full.disk_mb),
        gpus: device_use(full.gpus),
    }
}
