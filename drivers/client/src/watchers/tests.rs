//! Memory limits and shared queries of watchers, with one mock server as Consul and Vault.

use std::future::pending;

use connector::fixture::{Mock, Security, response};
use driver::BoxFuture;
use integrations::{ConsulSettings, Lease, VaultSettings};
use model::lookup::{Findings, LookUp};
use model::{AllocUpdate, Nanos, Node, NodeEvent, Secret};
use render::{ConsulEndpoint, ConsulQuery, VaultOperation, VaultQuery};
use tokio::sync::mpsc;

use super::*;
use crate::devices::Devices;
use crate::drivers::Drivers;
use crate::node_record::NodeRecord;
use crate::shared::Parts;
use crate::shared::access::VaultToken;
use crate::shared::networks::Networks;
use crate::state_db::StateDb;
use crate::{Config, LinkError, Registered, ServerLink, SimNode, Watched, clock};

#[tokio::test]
async fn only_the_task_that_reads_too_much_fails() {
    let (_server, shared) = node();
    for kind in [key, secret] {
        let greedy = task(&shared);
        assert_eq!(read(&shared, &greedy, kind, "large", 5).await, Ok(5));
        assert_eq!(read(&shared, &greedy, kind, "large", 10).await, Err(LimitError::Task));
        assert_eq!(read(&shared, &task(&shared), kind, "large", 1).await, Ok(1));
    }
}

#[tokio::test]
async fn a_task_recovers_once_it_reads_less() {
    let (_server, shared) = node();
    let task = task(&shared);
    assert_eq!(read(&shared, &task, key, "large", 10).await, Err(LimitError::Task));
    assert_eq!(read(&shared, &task, key, "other-large", 5).await, Ok(5));
}

#[tokio::test]
async fn ordinary_answers_fit_on_a_full_node() {
    let (_server, shared) = node();
    let _other_tasks: Vec<_> =
        (0..8).map(|_| budget(&shared, &task(&shared)).reserve(68 << 20).unwrap()).collect();

    for kind in [key, secret] {
        assert_eq!(read(&shared, &task(&shared), kind, "large", 1).await, Err(LimitError::Node));
        assert_eq!(read(&shared, &task(&shared), kind, "small", 20).await, Ok(20));
    }
}

#[tokio::test]
async fn an_exceeded_limit_does_not_wait_for_slow_queries() {
    let (_server, shared) = node();
    shared.throttles.vault_reads.forget_permits(usize::MAX);
    let one_stalls = |name: String| if name.ends_with("/0") { secret(name) } else { key(name) };

    let task = task(&shared);
    let outcome =
        tokio::time::timeout(Duration::from_mins(2), read(&shared, &task, one_stalls, "large", 11)).await;
    assert_eq!(outcome, Ok(Err(LimitError::Task)));
}

#[tokio::test]
async fn tasks_share_queries_only_if_they_have_the_same_token() {
    let (server, shared) = node();
    let [first, second, other] = [(); 3].map(|()| task(&shared));
    other.update(|tokens| tokens.consul = Some(Secret::new("other".to_owned())));

    for (task, requests) in [(&first, 3), (&second, 3), (&other, 6)] {
        assert_eq!(read(&shared, task, key, "small", 3).await, Ok(3));
        assert_eq!(server.requests().len(), requests);
    }

    first.stop();
    other.stop();
    let taken_over = async {
        while server.requests().len() < 9 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_mins(2), taken_over).await.unwrap();
}

/// Watches `count` keys or secrets, and returns the number of answers.
async fn read(
    shared: &Arc<Shared>,
    task: &Arc<Access>,
    kind: fn(String) -> Need,
    prefix: &str,
    count: usize,
) -> Result<usize, LimitError> {
    let needs = (0..count).map(|number| kind(format!("{prefix}/{number}"))).collect();
    let snapshot = observe(shared, task, &needs, &BTreeMap::new()).await.map_err(|error| error.limit)?;
    Ok(snapshot.answers.values().filter(|answer| matches!(answer, NeedValue::Json(_))).count())
}

fn key(name: String) -> Need {
    Need::Consul(ConsulQuery { endpoint: ConsulEndpoint::Key, name, parameters: BTreeMap::new() })
}

fn secret(path: String) -> Need {
    Need::Vault(VaultQuery { operation: VaultOperation::Read, path, data: BTreeMap::new() })
}

fn task(shared: &Shared) -> Arc<Access> {
    let access = Access::load(&shared.db, testkit::alloc_id("web", 1), "web");
    let lease = Lease::fixed(clock::now(), 3_600, 0.0);
    let token = VaultToken { token: Secret::default(), namespace: String::new(), lease };
    access.update(|tokens| tokens.vault = Some(token));
    access
}

/// Returns a node on which the answer for a path with `large` in it counts as about 16 MiB.
fn node() -> (Mock, Arc<Shared>) {
    let server = Mock::server(Security::Plain, |request| {
        let items = if request.contains("large") && !request.contains("/sys/") { 30_000 } else { 1 };
        response(200, &format!(r#"{{"data":[{}0]}}"#, "[],".repeat(items)))
    });

    let mut config = Config::simulated(SimNode::standard(0));
    let (address, timeout) = (server.address.clone(), Some(Duration::from_mins(1)));
    config.vault = Some(VaultSettings { address: format!("http://{address}"), ..VaultSettings::default() });
    config.consul = Some(ConsulSettings { address, timeout, ..ConsulSettings::default() });

    let db = StateDb::none();
    let parts = Parts {
        dns: crate::shared::dns::Dns::new(&config.state_dir, false),
        drivers: Drivers::new(&config),
        devices: Devices::new(&config.devices, true),
        link: Arc::new(SilentServers),
        node: NodeRecord::new(testkit::node(1), BTreeMap::new(), db.metadata()),
        networks: Networks::read(&config.state_dir, &db, None, false),
        may_remove_leftovers: false,
        rebooted: false,
        config,
        db,
    };
    (server, Arc::new(Shared::new(parts)))
}

struct SilentServers;

impl ServerLink for SilentServers {
    fn register(&self, _: Node) -> BoxFuture<'_, Result<Registered, LinkError>> {
        Box::pin(pending())
    }

    fn ping(&self) -> BoxFuture<'_, Result<Duration, LinkError>> {
        Box::pin(pending())
    }

    fn update(&self, _: Vec<AllocUpdate>) -> BoxFuture<'_, Result<(), LinkError>> {
        Box::pin(pending())
    }

    fn events(&self, _: Vec<NodeEvent>) -> BoxFuture<'_, Result<(), LinkError>> {
        Box::pin(pending())
    }

    fn leaving(&self, _: Nanos) -> BoxFuture<'_, Result<(), LinkError>> {
        Box::pin(pending())
    }

    fn look_up(&self, _: LookUp) -> BoxFuture<'_, Result<Findings, LinkError>> {
        Box::pin(pending())
    }

    fn watch(&self) -> mpsc::Receiver<Watched> {
        mpsc::channel(1).1
    }
}
