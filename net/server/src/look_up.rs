//! Answering what the templates of a node's tasks read.
//!
//! A name may end in the namespace that is meant, as templates write it: `web?ns=prod`, `?ns=prod` for all services,
//! and `nomad/jobs@prod` for variables.
//!
//! Limits: a task sees the services of its own namespace; with ACLs enabled, it sees variables, and the services of
//! other namespaces, as its identity allows. An answer waits at most [`LONGEST_WAIT`].

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use acl::Permit;
use control::identity::permit_of_task;
use keyring::Keyring;
use model::lookup::{
    Finding, Findings, FoundService, Items, LookUp, MAX_QUESTIONS, Question, VariableRevision,
};
use model::{Name, NodeId, Variable, VariableKey};
use raft::Barrier;
use state::watch::WatchKey;
use state::{State, Table};
use wire::frame::Refusal;

use crate::clients::ClientContext;
use crate::store::Store;

/// Longest wait for something newer; well below the time that a client gives a call.
const LONGEST_WAIT: Duration = Duration::from_secs(5);
/// The tables from which lookups are answered.
const TABLES: [Table; 2] = [Table::Services, Table::Variables];

/// Answers a node, at once or when something is newer than it knows.
pub(crate) async fn look_up(
    context: &ClientContext,
    node: NodeId,
    asked: &LookUp,
) -> Result<Findings, Refusal> {
    if asked.questions.len() > MAX_QUESTIONS {
        return Err(Refusal::new(400, format!("more than {MAX_QUESTIONS} questions in one message")));
    }
    // Rights may have been taken away just before a crash, and only a leader can tell.
    if context.acl_enabled && has_unconfirmed_rights(&context.store, asked) {
        let barrier = context.calls.local.barrier(Barrier::Lease).await;
        barrier.map_err(|error| Refusal::new(503, error.to_string()))?;
    }

    let mut snapshot = context.store.snapshot();
    if asked.newer_than >= index_of(&snapshot) && asked.newer_than > 0 {
        let keys = TABLES.map(WatchKey::Table);
        // Without news the same answer is given again.
        let changed = context.watchers.changed(&context.store, &snapshot, &keys);
        let _ = tokio::time::timeout(LONGEST_WAIT, changed).await;
        snapshot = context.store.snapshot();
    }
    answer(&snapshot, &context.calls.local.keyring, context.acl_enabled, node, asked)
}

fn has_unconfirmed_rights(store: &Store, request: &LookUp) -> bool {
    let permit =
        |state: &State| state.alloc(request.alloc).map(|alloc| permit_of_task(state, alloc, &request.task));
    store.unconfirmed().is_some_and(|state| permit(&state) != permit(&store.snapshot()))
}

fn index_of(state: &State) -> u64 {
    TABLES.iter().map(|table| state.indexes.of(*table)).max().unwrap_or(0).max(1)
}

fn answer(
    state: &State,
    keyring: &Keyring,
    acl_enabled: bool,
    node: NodeId,
    asked: &LookUp,
) -> Result<Findings, Refusal> {
    let alloc = state.alloc(asked.alloc).filter(|alloc| alloc.node == node);
    let alloc = alloc.ok_or_else(|| Refusal::new(404, "the allocation is not on this node"))?;
    let namespace = &alloc.job.namespace;
    let permit = acl_enabled.then(|| permit_of_task(state, alloc, &asked.task));
    let allows = |namespace: &str, path: &str, what: &str| {
        permit.as_ref().is_none_or(|permit| permit.on_variable(namespace, path, what))
    };
    let read = |namespace: &str, path: &str, revisions: &mut Vec<VariableRevision>| {
        if !allows(namespace, path, "read") {
            return Ok(Finding::Denied);
        }
        let Some(variable) = state.variable(&VariableKey::new(namespace, path)) else {
            return Ok(Finding::Variable(None));
        };
        revisions.push(revision(variable));
        unseal(keyring, variable)
    };

    let mut revisions = Vec::new();
    let answer = |question: &Question| match question {
        Question::Services => Ok(services(state, namespace)),
        Question::Service(name) => {
            let sees = permit.as_ref().is_none_or(|permit| sees_services(permit, namespace, name));
            Ok(if sees { one_or_all(state, namespace, name) } else { Finding::Denied })
        }
        Question::Variable(path) => read(namespace, path, &mut revisions),
        Question::VariableOf { namespace, path } => read(namespace, path, &mut revisions),
        Question::Variables(prefix) => {
            let (prefix, namespace) = prefix.split_once('@').unwrap_or((prefix, namespace));
            let mut found: Vec<_> = state.variables_below(namespace, prefix).collect();
            found.retain(|variable| allows(namespace, &variable.key.path, "list"));
            revisions.extend(found.iter().map(|variable| revision(variable)));
            Ok(Finding::Variables(found.iter().map(|variable| Name::clone(&variable.key.path)).collect()))
        }
    };
    let answers = asked.questions.iter().map(answer).collect::<Result<_, Refusal>>()?;
    Ok(Findings { index: index_of(state), answers, revisions })
}

const fn revision(variable: &Variable) -> VariableRevision {
    let &Variable { create_index, modify_index, create_time, modify_time, .. } = variable;
    VariableRevision { create_index, modify_index, create_time, modify_time }
}

fn unseal(keyring: &Keyring, variable: &Variable) -> Result<Finding, Refusal> {
    // The key may be on its way to this server: the client asks again.
    let plain = keyring.unseal(&variable.key.to_string(), &variable.items);
    let plain = plain.map_err(|error| Refusal::new(503, error.to_string()))?;
    let items = serde_json::from_slice(&plain);
    let items = items.map_err(|_| Refusal::new(500, format!("variable {} is damaged", variable.key)))?;
    Ok(Finding::Variable(Some(Items(items))))
}

/// Whether a task may see services, which are free for all in their own namespace.
fn sees_services(permit: &Permit, own: &str, asked: &str) -> bool {
    let namespace = asked.split_once("?ns=").map_or(own, |(_, other)| other);
    namespace == own || permit.in_namespace(namespace, "read-job")
}

/// Answers `web`, `web?ns=prod`, and `?ns=prod` for all services there.
fn one_or_all(state: &State, own: &str, asked: &str) -> Finding {
    match asked.split_once("?ns=") {
        None => service(state, own, asked),
        Some(("", other)) => services(state, other),
        Some((name, other)) => service(state, other, name),
    }
}

fn services(state: &State, namespace: &str) -> Finding {
    let mut found: BTreeMap<&Name, BTreeSet<&Name>> = BTreeMap::new();
    for (_, name, alloc) in state.service_names().filter(|(own, ..)| ***own == *namespace) {
        let instances = state.services_of_alloc(alloc).iter().map(|service| &service.instance);
        let tags = instances.filter(|instance| instance.name == *name).flat_map(|instance| &instance.tags);
        found.entry(name).or_default().extend(tags);
    }
    let entry =
        |(name, tags): (&Name, BTreeSet<&Name>)| (Name::clone(name), tags.into_iter().cloned().collect());
    Finding::Services(found.into_iter().map(entry).collect())
}

fn service(state: &State, namespace: &str, name: &str) -> Finding {
    let found = state.services_named(namespace, name).filter_map(|(alloc, service)| {
        let alloc = state.alloc(alloc)?;
        let node = state.node(alloc.node);
        let instance = &service.instance;
        Some(FoundService {
            id: Name::clone(&instance.id),
            namespace: Name::from(namespace),
            address: Name::clone(&instance.address),
            port: instance.port,
            tags: instance.tags.clone(),
            job: Name::from(alloc.job.id.as_str()),
            alloc: alloc.id,
            node: Name::from(alloc.node.to_string()),
            datacenter: node.map_or_else(|| Name::from(""), |node| Name::clone(&node.datacenter)),
        })
    });
    let mut found: Vec<FoundService> = found.collect();
    found.sort_by(|a, b| a.id.cmp(&b.id));
    Finding::Service(found)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use model::lookup::{Finding, LookUp, Question};
    use model::{ClientStatus, Name, ServiceInstance, Timestamp};
    use state::{Builder, Command, Entry, State};
    use testkit::{alloc, job, node, update};

    use super::{Keyring, Permit, answer, one_or_all, permit_of_task, sees_services};

    #[test]
    fn acls_apply_even_while_no_token_exists() {
        let web = Arc::new(job("web"));
        let alloc = alloc(&web, 1, &node(1));
        let question = Question::VariableOf { namespace: "other".into(), path: "secret".into() };
        let request =
            LookUp { alloc: alloc.id, task: "main".into(), questions: vec![question], newer_than: 0 };
        let state = Builder::new().node(node(1)).job(web).allocs([alloc]).build();
        let dir = tempfile::tempdir().unwrap();
        let keyring = Keyring::open(dir.path()).unwrap();

        for (acl_enabled, expected) in [(true, Finding::Denied), (false, Finding::Variable(None))] {
            let findings = answer(&state, &keyring, acl_enabled, node(1).id, &request).unwrap();
            assert_eq!(findings.answers, [expected]);
        }
    }

    #[test]
    fn services_are_found_in_the_namespace_that_is_named() {
        let mut web = job("web");
        web.namespace = "prod".to_owned();
        let web = Arc::new(web);
        let one = alloc(&web, 1, &node(1));
        let mut report = update(one.id, ClientStatus::Running);
        let (id, tags) = (Name::from("s1"), Vec::new());
        report.services = vec![ServiceInstance {
            checks: Vec::new(),
            mesh: None,
            id,
            tags,
            name: "web".into(),
            address: "10.0.0.1".into(),
            port: 80,
        }];
        let mut state = Builder::new().node(node(1)).job(web).allocs([one]).build();
        let command = Command::UpdateAllocs { updates: vec![report], evals: Vec::new() };
        state.apply(state.index + 1, &Entry::new(Timestamp(1), command));
        let found = |asked: &str| match one_or_all(&state, "default", asked) {
            Finding::Service(found) => found.len(),
            Finding::Services(found) => found.len() * 10,
            other => panic!("{other:?}"),
        };
        assert_eq!(["web", "web?ns=prod", "?ns=prod", "?ns=default"].map(found), [0, 1, 10, 0]);

        let Finding::Service(instances) = one_or_all(&state, "prod", "web") else { panic!("no instances") };
        assert_eq!(&*instances[0].node, node(1).id.to_string());
    }

    #[test]
    fn services_of_other_namespaces_take_a_policy() {
        let rules = acl::Rules::parse(r#"namespace "prod" { policy = "read" }"#).unwrap();
        let (nothing, reads) = (Permit::of([]), Permit::of([&rules]));
        let sees = |permit: &Permit| {
            ["web", "web?ns=prod", "?ns=prod", "web?ns=default"]
                .map(|asked| sees_services(permit, "default", asked))
        };
        assert_eq!(sees(&nothing), [true, false, false, true]);
        assert_eq!(sees(&reads), [true; 4]);
    }

    #[test]
    fn children_of_a_job_read_the_variables_of_their_parent() {
        let mut child = job("sum/dispatch-1");
        child.parent_id = "sum".to_owned();
        let permit = permit_of_task(&State::new(), &alloc(&Arc::new(child), 1, &node(1)), "main");
        let read = |path: &str| permit.on_variable("default", path, "read");
        assert!(read("nomad/jobs/sum") && !read("nomad/jobs/sum/dispatch-1") && !read("nomad/jobs/other"));
    }
}
