//! A node's view of the registry, and the certificates that it may get.

use std::sync::Arc;

use control::catalog_watch::CatalogWatch;
use control::mesh_identity::{MeshIdentityError, identities};
use model::catalog::Catalog;
use model::{
    Alloc, CheckReport, ClientStatus, Connect, Integrations, NetworkAsk, NodeStatus, Service, ServiceHealth,
    ServiceInstance, SidecarService, Timestamp, splitmix,
};
use state::{Builder, Command, Entry, State};
use testkit::{alloc, job, node, node_id, update};

/// Returns a state with allocations of `web` on nodes 0 to 3, and one of another namespace on node 4.
fn state() -> (State, Vec<Alloc>) {
    let mut web = job("web");
    let connect = Connect { sidecar_service: Some(SidecarService::default()), ..Connect::default() };
    web.task_groups[0].services.push(Service {
        name: "web".to_owned(),
        connect: Some(connect),
        ..Service::default()
    });
    web.task_groups[0].networks = vec![NetworkAsk { mode: "bridge".to_owned(), ..NetworkAsk::default() }];
    web.integrate(&Integrations::default());
    let (web, bank) = (Arc::new(web), Arc::new(model::Job { namespace: "bank".to_owned(), ..job("bank") }));

    let mut allocs: Vec<Alloc> = (0..4).map(|number| alloc(&web, number, &node(number.into()))).collect();
    allocs.push(alloc(&bank, 0, &node(4)));
    let builder = (0..5).fold(Builder::new(), |builder, number| builder.node(node(number)));
    (builder.job(web).job(bank).allocs(allocs.clone()).build(), allocs)
}

fn apply(state: &mut State, command: Command) {
    state.apply(state.index + 1, &Entry::new(Timestamp(1), command));
}

fn random_change(allocs: &[Alloc], random: u64) -> Command {
    let pick = |shift: u32, count: u64| usize::try_from((random >> shift) % count).unwrap_or(0);
    let alloc = &allocs[pick(0, 5)];
    if pick(8, 4) == 0 {
        let status = [NodeStatus::Ready, NodeStatus::Disconnected, NodeStatus::Down][pick(16, 3)];
        return Command::SetNodeStatus {
            id: alloc.node,
            status,
            awaited: false,
            event: None,
            evals: Vec::new(),
        };
    }

    let checks = vec![CheckReport { name: "alive".into(), health: ServiceHealth::ALL[pick(16, 4)] }];
    let instance = |name: &&str| ServiceInstance {
        id: (*name).into(),
        name: (*name).into(),
        checks: checks.clone(),
        ..ServiceInstance::default()
    };
    let mut report = update(alloc.id, ClientStatus::Running);
    report.services = ["web", "admin"][..pick(24, 3)].iter().map(instance).collect();
    Command::UpdateAllocs { updates: vec![report], evals: Vec::new() }
}

#[test]
fn changes_add_up_to_what_a_new_stream_gets() {
    let (mut state, allocs) = state();
    let watch = || CatalogWatch::new(node_id(0), &["default".into(), "bank".into()]);
    let (mut running, mut followed, mut most) = (watch(), Catalog::default(), 0);

    for round in 0..500 {
        for step in 0..round % 4 {
            apply(&mut state, random_change(&allocs, splitmix(round * 4 + step)));
        }
        running.next(&state).into_iter().for_each(|change| followed.apply(change));
        assert_eq!(running.next(&state), []);

        let mut whole = Catalog::default();
        watch().next(&state).into_iter().for_each(|change| whole.apply(change));
        assert_eq!(followed, whole, "round {round}");
        assert_eq!(Vec::from_iter(whole.namespaces.keys().map(|name| &**name)), ["default"]);

        for entry in whole.namespaces["default"].entries() {
            let is_cut_off = state.node(entry.node).unwrap().status == NodeStatus::Disconnected;
            assert!(!(is_cut_off && entry.health.gets_traffic()));
        }
        most = most.max(whole.namespaces["default"].entries().count());
    }
    assert!(most >= 6, "{most}");
}

#[test]
fn a_node_gets_certificates_only_for_proxies_that_it_runs() {
    let (mut state, allocs) = state();
    let (web, bank) = (allocs[0].id, allocs[4].id);
    assert_eq!(identities(&state, node_id(0), web, "web").unwrap()[0].service.to_string(), "default/web");

    assert_eq!(identities(&state, node_id(4), web, "web"), Err(MeshIdentityError::NotHere(web)));
    assert_eq!(
        identities(&state, node_id(4), bank, "web"),
        Err(MeshIdentityError::NoProxy(bank, "web".into()))
    );
    assert_eq!(identities(&state, node_id(0), web, "db"), Err(MeshIdentityError::NoProxy(web, "db".into())));

    apply(
        &mut state,
        Command::UpdateAllocs { updates: vec![update(web, ClientStatus::Complete)], evals: Vec::new() },
    );
    assert_eq!(identities(&state, node_id(0), web, "web"), Err(MeshIdentityError::NotHere(web)));
}
