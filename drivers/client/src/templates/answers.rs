//! Data for the templates of a task, and fetching more of it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use integrations::Reservation;
use model::lookup::{Finding, FoundService, LookUp, MAX_QUESTIONS, Question, VariableRevision};
use model::{Name, SERVICE_ID_PREFIX};
use parking_lot::Mutex;
use render::{Instance, NamespacedName, Need, NeedValue, ServiceName, VariableMetadata};
use tokio::sync::OwnedSemaphorePermit;

use super::debounce::Debouncer;
use super::missing::without_secrets;
use super::pass::LastPass;
use super::plan::Plan;
use crate::shared::Shared;
use crate::shared::access::Access;
use crate::shared::render_budget::MAX_TASK_FILES;
use crate::shared::watchers::{Problem, certificate_file};
use crate::task::{AllocContext, TemplateError, ask, dev_endpoint};
use crate::watchers::{self, OverLimit, is_watched};

/// The interval at which files are checked.
const FILES_EVERY: Duration = Duration::from_secs(1);
/// The time that the services of a restarted task get to reappear.
const REGISTRATION_TIMEOUT: Duration = Duration::from_secs(10);

/// A share of the memory that the node has for templates.
#[derive(Default)]
struct Memory(Mutex<Option<OwnedSemaphorePermit>>);

impl Memory {
    fn resize(&self, shared: &Shared, bytes: usize) -> Result<(), TemplateError> {
        let mut permit = self.0.lock();
        *permit = None;
        *permit = Some(shared.throttles.rendering.reserve(bytes).ok_or(TemplateError::NodeMemory)?);
        Ok(())
    }
}

/// The data available to templates so far.
pub(super) struct TemplateData {
    answers: Arc<BTreeMap<Need, NeedValue>>,
    /// Index that the servers' answers are as new as; 0 without any.
    index: u64,
    pub(super) access: Arc<Access>,
    /// Requests to Consul and Vault that fail.
    pub(super) problems: BTreeMap<Need, Problem>,
    /// Version of the watchers' answers.
    version: u64,
    /// Answers that stand in for those of the servers and the watchers.
    pinned: BTreeMap<Need, NeedValue>,
    pub(super) last_pass: LastPass,
    pub(super) debouncer: Debouncer,
    /// Covers the files among the answers.
    file_memory: Memory,
    /// Covers the variables among them.
    variable_memory: Memory,
    /// Covers the watchers' answers, which they may have replaced since.
    response_memory: Vec<Arc<Reservation>>,
}

impl TemplateData {
    /// Knows nothing yet.
    pub(super) fn new(access: Arc<Access>) -> Self {
        Self {
            answers: Arc::default(),
            index: 0,
            access,
            problems: BTreeMap::new(),
            version: 0,
            pinned: BTreeMap::new(),
            last_pass: LastPass::default(),
            debouncer: Debouncer::default(),
            file_memory: Memory::default(),
            variable_memory: Memory::default(),
            response_memory: Vec::new(),
        }
    }

    /// For the rendering before a start. A restart withdraws a task's services for a moment: rendered without itself, it
    /// would be restarted again once it is back, for ever. So lists that it was in stay as they were.
    pub(super) async fn before_start(access: Arc<Access>) -> Self {
        let pinned = access.own_services.lock().await.clone();
        Self { pinned, ..Self::new(access) }
    }

    /// Waits until a task that has started is back in those lists.
    pub(super) async fn await_own_services(
        &self,
        shared: &Arc<Shared>,
        context: &AllocContext,
        plan: &Arc<Plan>,
    ) {
        let lists = std::mem::take(&mut *self.access.own_services.lock().await);
        let needs: BTreeSet<Need> = lists.into_keys().collect();
        let is_back = |known: &Self| {
            needs.iter().all(|need| known.answers.get(need).is_some_and(|list| lists_alloc(list, context)))
        };

        let mut known = Self::new(Arc::clone(&self.access));
        let registered = async {
            while !is_back(&known) && known.learn(shared, context, plan, &needs, true).await.is_ok() {}
        };
        // A service that stays away is a change like any other.
        let _ = tokio::time::timeout(REGISTRATION_TIMEOUT, registered).await;
    }

    /// Keeps those lists for the next start.
    pub(super) async fn keep_own_services(&self, context: &AllocContext) {
        let mut kept = self.access.own_services.lock().await;
        kept.retain(|need, _| self.answers.contains_key(need));
        let lists = self.answers.iter().filter(|(_, answer)| lists_alloc(answer, context));
        kept.extend(lists.map(|(need, answer)| (need.clone(), answer.clone())));
    }

    /// Everything that is known.
    pub(super) fn answers(&self) -> Arc<BTreeMap<Need, NeedValue>> {
        Arc::clone(&self.answers)
    }

    /// Finds out about needs. With `wait` that takes until something may have changed.
    pub(super) async fn learn(
        &mut self,
        shared: &Arc<Shared>,
        context: &AllocContext,
        plan: &Arc<Plan>,
        needs: &BTreeSet<Need>,
        wait: bool,
    ) -> Result<(), TemplateError> {
        let unchanged = || {
            let own = self.answers.iter().filter(|(need, _)| !is_watched(need) && needs.contains(need));
            (own.map(|(need, answer)| (need.clone(), answer.clone())).collect(), self.index)
        };
        // News from Consul and Vault must not wait for our own servers.
        let has_own = needs.iter().all(|need| is_watched(need) || self.answers.contains_key(need));
        let lacks_watched = needs.iter().any(|need| !self.answers.contains_key(need));
        let (mut answers, index) = tokio::select! {
            biased;
            () = std::future::ready(()), if has_own && lacks_watched => unchanged(),
            found = self.look_up(shared, context, plan, needs, wait) => found?,
            () = self.watched_change(), if wait => unchanged(),
        };
        let (rendered, _memory) = self.certificate_files(shared, context, plan, needs).await?;
        let watched = watchers::observe(shared, &self.access, needs, &rendered).await;
        let watched = watched.map_err(|OverLimit { need, limit }| {
            TemplateError::ResponseTooLarge(without_secrets(&self.answers, &need.to_string()), limit)
        })?;
        answers.extend(watched.answers);
        answers.extend(self.pinned.clone());
        // All at once: who gives up while this waits knows what it knew before.
        (self.answers, self.index) = (Arc::new(answers), index);
        (self.problems, self.version) = (watched.problems, watched.version);
        self.response_memory = watched.memory;
        Ok(())
    }

    /// Waits for news from the watchers. Files and our own servers have their turn first, so that a busy key cannot keep
    /// them from being looked at.
    async fn watched_change(&self) {
        if self.answers.keys().any(|need| !is_watched(need)) {
            tokio::time::sleep(FILES_EVERY + FILES_EVERY / 4).await;
        }
        if !self.access.has_new_token() {
            self.access.watchers.changed(self.version).await;
        }
    }

    /// Forgets the answers of Vault, after the token has changed.
    pub(super) fn forget_secrets(&mut self) {
        Arc::make_mut(&mut self.answers).retain(|need, _| !matches!(need, Need::Vault(_)));
    }

    /// Reads the files that may have the certificates which are not known yet.
    async fn certificate_files(
        &self,
        shared: &Shared,
        context: &AllocContext,
        plan: &Arc<Plan>,
        needs: &BTreeSet<Need>,
    ) -> Result<(BTreeMap<Need, String>, Memory), TemplateError> {
        // Only the first need of a file can use it, and a template may have thousands.
        let mut files = BTreeSet::new();
        let is_new = |need: &&Need| {
            !self.answers.contains_key(need)
                && certificate_file(need).is_some_and(|file| files.insert(file.to_owned()))
        };
        let new: Vec<Need> = needs.iter().filter(is_new).cloned().collect();
        if new.is_empty() {
            return Ok(Default::default());
        }

        let memory = Memory::default();
        let texts = read_files(shared, context, plan, new, &memory).await?;
        Ok((texts, memory))
    }

    /// Returns the answers of our own servers and of this host, with the servers' index.
    async fn look_up(
        &self,
        shared: &Shared,
        context: &AllocContext,
        plan: &Arc<Plan>,
        needs: &BTreeSet<Need>,
        wait: bool,
    ) -> Result<(BTreeMap<Need, NeedValue>, u64), TemplateError> {
        let files: Vec<Need> = needs.iter().filter(|need| matches!(need, Need::File(_))).cloned().collect();
        let asked: Vec<(&Need, Question)> =
            needs.iter().filter_map(|need| Some((need, question(need)?))).collect();
        if asked.len() > MAX_QUESTIONS {
            return Err(TemplateError::TooManyQuestions);
        }
        let (mut answers, mut index) = (BTreeMap::new(), self.index);
        if !asked.is_empty() {
            let questions = asked.iter().map(|(_, question)| question.clone()).collect();
            let newer_than = if wait { self.index } else { 0 };
            let mut found = ask(
                shared,
                LookUp { alloc: context.id, task: Name::from(plan.task.as_str()), questions, newer_than },
            )
            .await;
            index = found.index;
            if let Some(endpoint) = dev_endpoint(shared, context, &plan.task) {
                found.answers.iter_mut().for_each(|finding| replace_loopback(finding, endpoint.host));
            }
            self.variable_memory.resize(shared, found.answers.iter().map(item_bytes).sum())?;

            let mut revisions = found.revisions.into_iter();
            let pairs = asked.iter().zip(found.answers);
            let namespace = &context.job.namespace;
            answers.extend(pairs.map(|((need, _), finding)| {
                ((*need).clone(), known(need, finding, namespace, &mut revisions))
            }));
        } else if wait && files.is_empty() {
            return std::future::pending().await;
        } else if wait {
            tokio::time::sleep(FILES_EVERY).await;
        }
        if !files.is_empty() {
            answers.extend(files.iter().map(|need| (need.clone(), NeedValue::Missing)));
            let texts = read_files(shared, context, plan, files, &self.file_memory).await?;
            answers.extend(texts.into_iter().map(|(need, text)| (need, NeedValue::Text(text))));
        }
        let addresses: Vec<Need> =
            needs.iter().filter(|need| matches!(need, Need::Address(_))).cloned().collect();
        if !addresses.is_empty() {
            // Their regular expressions can be slow to compile.
            let turn = shared.throttles.rendering.turn(context.job.key()).await;
            let expand = shared.config.expand_address;
            let resolve = move || {
                let _turn = turn;
                addresses
                    .iter()
                    .filter_map(|need| Some((need.clone(), address(need, expand)?)))
                    .collect::<Vec<_>>()
            };
            answers.extend(shared.block(resolve).await.ok_or(TemplateError::ShuttingDown)?);
        }
        Ok((answers, index))
    }
}

/// Reads the files behind needs, as far as they exist, within the limits of the task and of the node.
async fn read_files(
    shared: &Shared,
    context: &AllocContext,
    plan: &Arc<Plan>,
    needs: Vec<Need>,
    memory: &Memory,
) -> Result<BTreeMap<Need, String>, TemplateError> {
    let plan = Arc::clone(plan);
    let turn = shared.throttles.rendering.turn(context.job.key()).await;
    let read = move || {
        let (mut texts, mut bytes) = (BTreeMap::new(), 0);
        for need in needs {
            let Some(text) = file(&plan, &need) else { continue };
            bytes += text.len();
            if bytes > MAX_TASK_FILES {
                return Err(TemplateError::FilesTooLarge);
            }
            texts.insert(need, text);
        }
        // The turn covers the texts until they have their reservation.
        Ok((texts, bytes, turn))
    };

    let (texts, bytes, _turn) = shared.block(read).await.ok_or(TemplateError::ShuttingDown)??;
    memory.resize(shared, bytes)?;
    Ok(texts)
}

/// Lists services at the address that the host has for a container, which has a loopback of its own.
fn replace_loopback(finding: &mut Finding, host: Ipv4Addr) {
    let Finding::Service(instances) = finding else { return };
    for instance in
        instances.iter_mut().filter(|instance| instance.address.parse() == Ok(Ipv4Addr::LOCALHOST))
    {
        instance.address = host.to_string().into();
    }
}

fn item_bytes(finding: &Finding) -> usize {
    let Finding::Variable(Some(items)) = finding else { return 0 };
    items.0.iter().map(|(key, value)| 2 * size_of::<String>() + key.len() + value.len()).sum()
}

/// Whether an answer is a list of services or instances with one of the allocation's among them.
fn lists_alloc(answer: &NeedValue, alloc: &AllocContext) -> bool {
    let prefix = format!("{SERVICE_ID_PREFIX}{}", alloc.id);
    if let NeedValue::Service(instances) = answer {
        instances.iter().any(|instance| instance.id.starts_with(&prefix))
    } else if let NeedValue::Services(services) = answer {
        services.iter().any(|service| alloc.has_service(&service.name))
    } else if let NeedValue::Json(list) = answer {
        let entries = list.as_array().into_iter().flatten();
        entries.filter_map(|entry| entry["Service"]["ID"].as_str()).any(|id| id.starts_with(&prefix))
    } else {
        false
    }
}

fn file(plan: &Plan, need: &Need) -> Option<String> {
    if let Need::File(path) = need {
        plan.file(path)
    } else {
        plan.rendered(certificate_file(need)?.as_ref())
    }
}

/// Answers what is asked of go-sockaddr, which has templates of its own.
fn address(need: &Need, expand: fn(&str) -> Result<String, String>) -> Option<NeedValue> {
    let Need::Address(chain) = need else { return None };
    Some(expand(&format!("{{{{ {chain} }}}}")).map_or_else(NeedValue::Refused, NeedValue::Text))
}

/// Converts a need into a question for the servers. Another namespace is appended to the name, where the first release treats it
/// as part of the name and finds nothing: a new kind of question would make it refuse all of them.
fn question(need: &Need) -> Option<Question> {
    let named = |place: &NamespacedName, mark: &str| {
        let of_another = !place.namespace.is_empty();
        let rest = if of_another { format!("{mark}{}", place.namespace) } else { String::new() };
        Name::from(format!("{}{rest}", place.name))
    };
    match need {
        Need::Services(namespace) if namespace.is_empty() => Some(Question::Services),
        Need::Services(namespace) => Some(Question::Service(Name::from(format!("?ns={namespace}")))),
        Need::Service(place) => Some(Question::Service(named(place, "?ns="))),
        Need::Variable(place) | Need::VariableExists(place) if place.namespace.is_empty() => {
            Some(Question::Variable(Name::from(place.name.as_str())))
        }
        Need::Variable(place) | Need::VariableExists(place) => Some(Question::VariableOf {
            namespace: Name::from(place.namespace.as_str()),
            path: Name::from(place.name.as_str()),
        }),
        Need::Variables(place) => Some(Question::Variables(named(place, "@"))),
        Need::File(_) | Need::Address(_) | Need::Consul(_) | Need::Vault(_) | Need::Env(_) => None,
    }
}

fn known(
    need: &Need,
    finding: Finding,
    own_namespace: &str,
    revisions: &mut impl Iterator<Item = VariableRevision>,
) -> NeedValue {
    let place = match need {
        Need::Variable(place)
        | Need::VariableExists(place)
        | Need::Variables(place)
        | Need::Service(place) => place.clone(),
        Need::File(_)
        | Need::Services(_)
        | Need::Address(_)
        | Need::Consul(_)
        | Need::Vault(_)
        | Need::Env(_) => NamespacedName::default(),
    };
    let namespace = if place.namespace.is_empty() { own_namespace } else { &place.namespace };
    let mut metadata = |path: &str| {
        let revision = revisions.next().unwrap_or_default();
        VariableMetadata {
            namespace: namespace.to_owned(),
            path: path.to_owned(),
            create_index: revision.create_index,
            modify_index: revision.modify_index,
            create_time: revision.create_time.0,
            modify_time: revision.modify_time.0,
        }
    };

    let texts = |names: Vec<Name>| names.iter().map(ToString::to_string).collect();
    match finding {
        Finding::Denied => NeedValue::Denied,
        Finding::Variable(None) => NeedValue::Missing,
        Finding::Variable(Some(items)) => NeedValue::Variable(metadata(&place.name), items.0),
        Finding::Variables(paths) => NeedValue::Variables(paths.iter().map(|path| metadata(path)).collect()),
        Finding::Services(found) => {
            let service =
                |(name, tags): (Name, Vec<Name>)| ServiceName { name: name.to_string(), tags: texts(tags) };
            NeedValue::Services(found.into_iter().map(service).collect())
        }
        Finding::Service(found) => {
            let instance = |found: FoundService| Instance {
                id: found.id.to_string(),
                name: place.name.clone(),
                namespace: found.namespace.to_string(),
                address: found.address.to_string(),
                port: found.port,
                tags: texts(found.tags),
                job: found.job.to_string(),
                alloc: found.alloc.to_string(),
                node: found.node.to_string(),
                datacenter: found.datacenter.to_string(),
            };
            NeedValue::Service(found.into_iter().map(instance).collect())
        }
    }
}
