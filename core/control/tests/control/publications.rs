//! Publications of CSI volumes: who may mount a volume when, and how long plugins stay on a draining node.

use std::sync::Arc;

use control::EvalIds;
use control::csi::{Step, claim, steps};
use control::disruptions::Disruptions;
use control::drainer::{Drainer, RELEASE_GRACE};
use model::{
    Alloc, AllocId, ClientStatus, ControllerCapability, CsiClaim, CsiInstance, CsiNodePlugin, CsiPlugin,
    CsiPublication, CsiVolume, DrainStrategy, Nanos, Node, NodeId, PublicationPhase, Timestamp,
};
use state::apply::CsiCommand;
use state::{ApplyError, Builder, Command, Entry, State};
use testkit::{alloc, asking_csi, csi_volume, job, node, node_id, update};

const SINGLE: &str = "single-node-writer";
const NOW: Timestamp = Timestamp(1_000_000_000_000);

fn volume() -> CsiVolume {
    csi_volume("db", &[SINGLE])
}

fn storage_node(number: u64) -> Node {
    let controller_capabilities = [ControllerCapability::AttachDetach as i32].into();
    let instance = Some(CsiInstance { controller_capabilities, ..CsiInstance::default() });
    let plugins = [("ebs".into(), CsiNodePlugin { healthy: true, instance, ..CsiNodePlugin::default() })];
    Node { csi_plugins: plugins.clone().into(), csi_controllers: plugins.into(), ..node(number) }
}

/// Writers on these nodes, oldest first, and a plugin's allocation on node 1.
fn world<const N: usize>(mode: &str, nodes: [u64; N]) -> (State, [Alloc; N]) {
    let web = Arc::new(asking_csi(job("web"), "db", mode));
    let mut plugin = job("plugin");
    plugin.task_groups[0].tasks[0].csi_plugin = Some(CsiPlugin::default());
    let plugin = Arc::new(plugin);
    let writers =
        std::array::from_fn(|at| Alloc { id: AllocId(at as u128 + 1), ..alloc(&web, 0, &node(nodes[at])) });
    let allocs: Vec<_> =
        writers.iter().cloned().chain([Alloc { id: AllocId(99), ..alloc(&plugin, 0, &node(1)) }]).collect();
    let mut state = Builder::new()
        .node(storage_node(1))
        .node(storage_node(2))
        .job(web)
        .job(plugin)
        .allocs(allocs)
        .build();
    apply(&mut state, Command::Csi(CsiCommand::Register(vec![volume()]))).expect("registered");
    settle(&mut state);
    (state, writers)
}

fn apply(state: &mut State, command: Command) -> Result<(), ApplyError> {
    state.apply(state.index + 1, &Entry::new(NOW, command)).reply.map(drop)
}

fn record(node: NodeId, publication: Option<CsiPublication>) -> Command {
    Command::Csi(CsiCommand::SetPublication {
        volume: volume().key(),
        node,
        publication: publication.map(Arc::new),
    })
}

/// Takes all steps with a plugin that always succeeds, and returns its calls.
fn settle(state: &mut State) -> Vec<(&'static str, NodeId)> {
    let mut calls = Vec::new();
    while let Some((node, step)) = steps(state, &volume()).pop() {
        let (call, next) = match step {
            Step::Record(one) => (None, Some(one)),
            Step::Publish(one) => {
                (Some("publish"), Some(CsiPublication { phase: PublicationPhase::Published, ..one }))
            }
            Step::Unpublish(_) => (Some("unpublish"), None),
        };
        calls.extend(call.map(|call| (call, node)));
        apply(state, record(node, next)).expect("recorded");
    }
    calls
}

fn end(state: &mut State, alloc: &Alloc) {
    let updates = vec![update(alloc.id, ClientStatus::Complete)];
    apply(state, Command::UpdateAllocs { updates, evals: Vec::new() }).expect("reported");
}

fn may_mount(state: &State, alloc: &Alloc) -> bool {
    matches!(claim(state, alloc.node, alloc.id, "db"), CsiClaim::Granted(_))
}

#[test]
fn a_single_writer_takes_over_after_the_last_node_has_let_go() {
    for mode in [SINGLE, "multi-node-single-writer"] {
        let (mut state, [old, new, third]) = world(mode, [1, 2, 1]);
        let waiting = CsiClaim::Waiting(format!("allocation {} is still using it", old.id));
        assert_eq!(claim(&state, new.node, new.id, "db"), waiting);
        end(&mut state, &old);
        assert!(!may_mount(&state, &old) && !may_mount(&state, &new));
        assert_eq!(settle(&mut state), [("unpublish", old.node), ("publish", new.node)]);
        assert!(may_mount(&state, &new) && !may_mount(&state, &third));
    }
}

#[test]
fn a_replacement_on_the_same_node_keeps_the_publication() {
    let (mut state, [old, new]) = world(SINGLE, [1, 1]);
    assert!(may_mount(&state, &old) && !may_mount(&state, &new));
    end(&mut state, &old);
    assert!(matches!(apply(&mut state, record(old.node, None)), Err(ApplyError::VolumeInUse { .. })));
    assert_eq!(settle(&mut state), []);
    assert!(may_mount(&state, &new));
    assert!(!may_mount(&state, &Alloc { node: node_id(2), ..new }), "only its own node gets the secrets");
}

#[test]
fn a_publication_outlives_its_allocation_and_is_in_snapshots() {
    let (mut state, [only]) = world(SINGLE, [1]);
    end(&mut state, &only);
    let deleted = apply(&mut state, Command::Csi(CsiCommand::Deleted(volume().key())));
    assert_eq!(deleted, Err(ApplyError::VolumePublished { volume: "db".into(), node: only.node }));
    let mut bytes = Vec::new();
    state.write_snapshot(&mut bytes).unwrap();
    assert_eq!(settle(&mut State::read_snapshot(&mut bytes.as_slice()).unwrap()), [("unpublish", only.node)]);
}

#[test]
fn a_forced_drain_keeps_plugins_until_volumes_are_released_but_not_forever() {
    let (mut state, [writer]) = world(SINGLE, [1]);
    let drain = Some(DrainStrategy {
        deadline: Nanos(-1),
        ignore_system_jobs: false,
        force_deadline: Timestamp::NEVER,
        started_at: NOW,
        by_itself: false,
    });
    let id = writer.node;
    apply(
        &mut state,
        Command::SetNodeDrain { id, drain, mark_eligible: false, note: None, event: None, evals: Vec::new() },
    )
    .unwrap();
    let mut drainer = Drainer::default();
    drainer.note(id, state.node(id).map(Arc::as_ref));
    let deadline = drainer.next_deadline(NOW);
    let mut leaving = |state: &State, now| match drainer
        .look(&mut Disruptions::new(state, now, &[]), &mut EvalIds::new(1))
        .pop()
    {
        Some(Command::SetAllocTransitions { transitions, .. }) => {
            transitions.iter().map(|(id, _)| id.0).collect()
        }
        _ => Vec::new(),
    };
    assert_eq!(leaving(&state, NOW), [1]);
    end(&mut state, &writer);
    assert!(leaving(&state, NOW).is_empty());
    assert_eq!(deadline, Some(NOW + RELEASE_GRACE));
    assert_eq!(leaving(&state, NOW + RELEASE_GRACE), [99]);
    settle(&mut state);
    assert_eq!(leaving(&state, NOW), [99]);
}
