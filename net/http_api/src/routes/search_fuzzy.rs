//! `/v1/search/fuzzy`: names that hold a text anywhere, the best match first.
//!
//! Jobs are searched with all that is in them: groups, services, tasks, images and commands. What has no name but an
//! id is found by the beginning of that.

use std::collections::{BTreeMap, BinaryHeap};
use std::fmt::Display;

use api::request::FuzzySearchRequest;
use model::{Job, Task};
use schemars::JsonSchema;
use serde::Serialize;

use super::search::{self, check_context};
use super::search_prefix::Searcher;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::views::ReadMeta;
use crate::{ApiError, Call, ErrorKind, Json, Route};

/// Contexts whose entries have names.
const NAMED: [&str; 7] = ["allocs", "jobs", "namespaces", "node_pools", "nodes", "plugins", "vars"];
/// Contexts whose entries have ids only.
const BY_ID: [&str; 5] = ["deployment", "evals", "host_volumes", "scaling_policy", "volumes"];

/// The endpoint that finds things by a part of their name.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![Route {
        method: Method::Write,
        path: "/v1/search/fuzzy",
        capability: &[Capability::AnyToken],
        scope: Scope::Open,
        filter: Filter::None,
        reach: Reach::Region,
        handler: handler(search::<C>).takes::<FuzzySearchRequest>(),
    }]
}

/// The results of a fuzzy search.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct FuzzySearchResponse {
    /// The best matches of each kind.
    matches: BTreeMap<&'static str, Vec<FuzzyMatch>>,
    /// Whether a kind has more matches than are listed.
    truncations: BTreeMap<&'static str, bool>,
    #[serde(flatten)]
    meta: ReadMeta,
}

/// Something that a fuzzy search has found.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct FuzzyMatch {
    /// Its name, or its ID if it has none.
    #[serde(rename = "ID")]
    id: String,
    /// Its location: namespace, job, group and so on.
    scope: Vec<String>,
}

/// The best matches so far, at most `limit` of each kind.
struct Ranking<'a> {
    text: &'a str,
    limit: usize,
    best: BTreeMap<&'static str, BinaryHeap<Ranked>>,
}

/// A match in the order of the answer: earlier and shorter ones first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Ranked {
    offset: usize,
    length: usize,
    found: FuzzyMatch,
}

/// `PUT /v1/search/fuzzy`
async fn search<C: Cluster>(mut call: Call<C>) -> Result<Json<FuzzySearchResponse>, ApiError> {
    let FuzzySearchRequest { text, context, namespace } = call.take().await?;
    if !namespace.is_empty() {
        call.query.namespace = namespace;
    }
    let wanted = text.to_lowercase();
    let limits = call.backend.search_limits();
    if !limits.fuzzy_enabled {
        return Err(ApiError::internal("fuzzy search is not enabled").with_kind(ErrorKind::Unsupported));
    }
    let length = wanted.chars().count();
    if length < limits.shortest {
        let shortest = limits.shortest;
        let text = format!("fuzzy search query must be at least {shortest} characters, got {length}");
        return Err(ApiError::internal(text).with_kind(ErrorKind::Invalid));
    }
    check_context(&context)?;

    let asks = |name: &str| context.is_empty() || context == "all" || context == name;
    let state = call.backend.snapshot();
    let searcher = Searcher { call: &call, state: &state };
    let index = search::index(&state, asks);
    let mut answer =
        FuzzySearchResponse { meta: ReadMeta::new(index, call.backend.contact()), ..Default::default() };

    let mut ranking = Ranking { text: &wanted, limit: limits.results + 1, best: BTreeMap::new() };
    for context in NAMED {
        if asks(context) && searcher.may_search(context).await? {
            answer.truncations.insert(context, false);
            ranking.offer_all(&searcher, context).await?;
        }
    }
    for (kind, best) in ranking.best {
        answer.truncations.insert(kind, best.len() > limits.results);
        let shown = best.into_sorted_vec().into_iter().take(limits.results);
        answer.matches.insert(kind, shown.map(|ranked| ranked.found).collect());
    }

    for context in BY_ID {
        if asks(context) && searcher.may_search(context).await? {
            answer.add_by_id(&searcher, context, &wanted).await?;
        }
    }
    Ok(Json::new(&answer)?.with_meta(call.read_meta(index)))
}

impl FuzzySearchResponse {
    /// Adds what has no name by the beginning of its ID. A text that no ID can begin with finds none of many.
    async fn add_by_id<C: Cluster>(
        &mut self,
        searcher: &Searcher<'_, C>,
        context: &'static str,
        text: &str,
    ) -> Result<(), ApiError> {
        let limit = searcher.call.backend.search_limits().query;
        // Volumes of storage plugins are named by people.
        let could_be_id = context == "volumes" || text.chars().all(|c| c == '-' || c.is_ascii_hexdigit());
        let (prefix, shown) = if could_be_id { (text, limit) } else { ("", 0) };

        let hits = searcher.find(context, prefix, limit + 1).await?;
        self.truncations.insert(context, hits.len() > limit);
        let matches = hits.iter().take(shown).map(|hit| FuzzyMatch::new(&hit.id, &[&hit.namespace, &hit.id]));
        self.matches.insert(context, matches.collect());
        Ok(())
    }
}

impl FuzzyMatch {
    fn new(name: &str, scope: &[&dyn Display]) -> Self {
        Self { id: name.to_owned(), scope: scope.iter().map(ToString::to_string).collect() }
    }
}

impl Ranking<'_> {
    /// Offers every name that the caller may see in a context that it may search.
    async fn offer_all<C: Cluster>(
        &mut self,
        searcher: &Searcher<'_, C>,
        context: &'static str,
    ) -> Result<(), ApiError> {
        let (state, mut pace) = (searcher.state, searcher.call.account.pace());
        match context {
            "jobs" => {
                for job in state.jobs() {
                    pace.step().await?;
                    if searcher.may_see(context, &job.namespace, &job.id) {
                        self.offer_job(job);
                    }
                }
            }
            "allocs" => {
                for alloc in state.allocs() {
                    pace.step().await?;
                    if searcher.may_see("jobs", &alloc.job.namespace, &alloc.job.id) {
                        self.offer(context, &alloc.name(), &[&alloc.job.namespace, &alloc.id]);
                    }
                }
            }
            "nodes" => {
                for node in state.nodes() {
                    pace.step().await?;
                    self.offer(context, &node.name, &[&node.id]);
                    self.offer("classes", &node.class, &[&node.id]);
                }
            }
            "namespaces" | "node_pools" => {
                for hit in searcher.find(context, "", usize::MAX).await? {
                    self.offer(context, &hit.id, &[]);
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Offers a job and all that has a name in it.
    fn offer_job(&mut self, job: &Job) {
        self.offer("jobs", &job.name, &[&job.namespace, &job.id]);
        for group in &job.task_groups {
            self.offer("groups", &group.name, &[&job.namespace, &job.id]);
            let inside: [&dyn Display; 3] = [&job.namespace, &job.id, &group.name];
            for service in &group.services {
                self.offer("services", &service.name, &inside);
            }
            for task in &group.tasks {
                self.offer_task(task, &inside);
            }
        }
    }

    fn offer_task(&mut self, task: &Task, scope: &[&dyn Display]) {
        self.offer("tasks", &task.name, scope);
        let inside = [scope, &[&task.name]].concat();
        for service in &task.services {
            self.offer("services", &service.name, &inside);
        }

        let config = |key: &str| task.config.as_ref()?.entries()?.get(key)?.as_str();
        for (kind, key) in [("images", "image"), ("commands", "command"), ("classes", "class")] {
            if let Some(value) = config(key) {
                self.offer(kind, value, &inside);
            }
        }
    }

    fn offer(&mut self, kind: &'static str, name: &str, scope: &[&dyn Display]) {
        let Some(offset) = name.to_lowercase().find(self.text) else { return };
        let best = self.best.entry(kind).or_default();
        best.push(Ranked { offset, length: name.len(), found: FuzzyMatch::new(name, scope) });
        if best.len() > self.limit {
            best.pop();
        }
    }
}
