//! Rendering of a page: gathers what its function needs besides the state, and runs it with the caller's rights.
//!
//! Limits: pages are rendered beside the runtime, in a lane of their own.

use std::time::{Duration, Instant};

use state::{Snapshot, State};
use web::{Missing, Page, Question, Reader, Record, Right};

use super::Source;
use super::answer::WebPage;
use super::cache::Address;
use crate::answer::Compressed;
use crate::authorize::{Capability, On};
use crate::cluster::{Cluster, ServerInfo};
use crate::filter::Filter;
use crate::lane::Lane;
use crate::routes::explain;
use crate::routes::history::may_see;
use crate::routes::members::member_view;
use crate::routes::reading::job_key;
use crate::what_if::{DraftNamespace, WhatIfQuestion};
use crate::{ApiError, Authorized, Call, views};

static RENDERINGS: Lane = Lane::new("the page could not be rendered");

type Draw = Box<dyn FnOnce(&State, &Reader<'_>, &Question) -> Result<Page, Missing> + Send>;

/// A page with the body of its response.
pub(super) struct Drawn {
    pub(super) hash: String,
    pub(super) body: Compressed,
    /// The cost of rendering it again, without waiting for a thread or maintaining the index of jobs.
    pub(super) took: Duration,
}

pub(super) async fn render<C: Cluster>(
    call: &Call<C>,
    state: &Snapshot,
    address: &Address,
    source: Source,
) -> Result<Drawn, ApiError> {
    let start = Instant::now();
    let draw = prepare(call, state, &address.question, source).await?;
    let prepared = start.elapsed();
    let (backend, authorized) = (call.backend.clone(), call.authorized.clone());
    let (state, address) = (state.clone(), address.clone());
    let work = move || {
        let now = backend.now();
        let jobs = matches!(source, Source::Jobs(_)).then(|| backend.job_index().for_page(&state, now));
        let start = Instant::now();
        let filter = Filter::parse_unless_words(address.question.text("q"));
        let matches = |record: Record<'_>| match &filter {
            Some(Ok(filter)) => matches(filter, record).map_err(|error| error.to_string()),
            Some(Err(error)) => Err(format!("The filter is not a valid expression: {error}")),
            None => Ok(true),
        };
        let expression: web::Expression<'_> = &matches;
        let source = backend.history();
        let may_see = |subject: &history::Subject, index| may_see(&authorized, &state, subject, index);
        let viewer = history::Viewer { may_see: &may_see, knows_tokens: authorized.is_management() };
        let reader = Reader {
            may: &|right| allows(&authorized, right),
            account: &address.account,
            region: backend.spelled_region(),
            server_conditions: &backend.server_conditions(),
            regions: &backend.regions(),
            settings: &backend.agent().config["UI"],
            namespace: &address.namespace,
            expression: filter.is_some().then_some(expression),
            jobs: jobs.as_deref(),
            history: source.as_deref().map(|source| (source, viewer)),
            now,
            words: views::event_words,
        };
        let page = draw(&state, &reader, &address.question)
            .unwrap_or_else(|what| web::missing(&state, &reader, what));
        drop(jobs);
        let hash = web::fingerprint(&(&*web::BUILD, &page.html));
        let answer =
            WebPage { build: &web::BUILD, hash: &hash, title: Some(&page.title), html: Some(&page.html) };
        let json = serde_json::to_vec(&answer).map_err(|error| ApiError::internal(error.to_string()))?;
        Ok(Drawn { hash, body: Compressed::new(&json), took: prepared + start.elapsed() })
    };
    RENDERINGS.run(work).await?
}

/// Applies a filter to a record as the lists of the API do.
fn matches(filter: &Filter, record: Record<'_>) -> Result<bool, crate::filter::EvaluateError> {
    match record {
        Record::Job(job) => filter.matches(&views::Doc::Borrowed(job)),
        Record::Node(node) => filter.matches(&views::NodeDetails::from(node)),
        Record::Alloc(alloc) => views::Allocation::from(alloc).matches(filter),
    }
}

async fn prepare<C: Cluster>(
    call: &Call<C>,
    state: &Snapshot,
    question: &Question,
    source: Source,
) -> Result<Draw, ApiError> {
    Ok(match source {
        Source::List(page) | Source::Jobs(page) => {
            Box::new(move |state, reader, question| Ok(page(state, reader, question)))
        }
        Source::Lookup(page) => Box::new(page),
        Source::Account => {
            Box::new(|state, reader, question| Ok(web::sign_in(state, reader, question.text("why"))))
        }
        Source::Job => {
            let key = job_key(call);
            let asks = web::needs_explanation(state, question, &key);
            let nodes = web::explained_nodes(state, question, &key);
            let explained = if asks { explain::for_page(call, state, &key, nodes).await? } else { None };
            Box::new(move |state, reader, question| {
                web::job(state, reader, question, &key, explained.as_ref())
            })
        }
        Source::Allocation => {
            let id = call.param("id").parse().map_err(|_| Missing("allocation"));
            Box::new(move |state, reader, question| web::allocation(state, reader, question, id?))
        }
        Source::Client => {
            let id = call.param("id").parse().map_err(|_| Missing("client"));
            Box::new(move |state, reader, question| web::client(state, reader, question, id?))
        }
        Source::Servers => {
            let servers: Vec<_> =
                call.backend.servers().into_iter().map(|one| server(&*call.backend, one)).collect();
            Box::new(move |state, reader, question| web::servers(state, reader, question, &servers))
        }
        Source::Map => {
            let job = web::mapped_job(state, question, &call.query.namespace, &|right| {
                allows(&call.authorized, right)
            });
            let reasons = match job {
                Some(job) => explain::for_map(state, job).await?,
                None => None,
            };
            Box::new(move |state, reader, question| {
                Ok(web::topology(state, reader, question, reasons.as_ref()))
            })
        }
        Source::WhatIf => simulate(call, question).await?,
    })
}

/// Answers the question in the address. What is wrong with the question is shown on the page.
async fn simulate<C: Cluster>(call: &Call<C>, question: &Question) -> Result<Draw, ApiError> {
    let hypothesis = web::hypothesis(question).map(|(request, name)| {
        WhatIfQuestion::parse(
            request,
            DraftNamespace { name, given: true },
            &call.backend.snapshot(),
            call.backend.region(),
        )
    });
    let answer = match hypothesis.clone() {
        Some(Ok(hypothesis)) => match explain::simulate(call, hypothesis, |view, _| view).await {
            Err(error) if error.status() == http::StatusCode::TOO_MANY_REQUESTS => return Err(error),
            answer => Some(answer),
        },
        Some(Err(error)) => Some(Err(error)),
        None => None,
    };

    Ok(Box::new(move |state, reader, question| {
        let drained = hypothesis.and_then(Result::ok).map(|hypothesis| hypothesis.drained(state));
        let answer = answer.map(|answer| answer.map_err(|error| error.text().to_owned()));
        Ok(web::what_if(state, reader, question, answer, &drained.unwrap_or_default()))
    }))
}

fn server(cluster: &impl Cluster, server: ServerInfo) -> web::Server {
    let ServerInfo { name, number, address, http_address, leader, voter, alive, .. } = server;
    let members = cluster.members();
    let found =
        members.iter().find(|one| *one.profile.name == *name && *one.profile.region == *cluster.region());
    let tags = found.map(|member| member_view(member, cluster.agent().version).tags).unwrap_or_default();
    let answers = cluster.health().and_then(|health| {
        health.servers.iter().find(|server| server.report.id == number).map(|server| server.answers)
    });
    let status = members.iter().find(|member| member.profile.id == number).map(|member| member.status);
    let alive = alive && is_reachable(answers, status);
    // A leader is alive, however busy it is.
    web::Server { name, tags, address, http_address, leader, voter, alive: alive || leader }
}

/// Whether a server answers: by autopilot's check, which only the leader has, or else by gossip.
fn is_reachable(answers: Option<bool>, status: Option<gossip::Status>) -> bool {
    answers.unwrap_or(status == Some(gossip::Status::Alive))
}

/// A reader may do what the same token may do in the rest of the API.
fn allows(authorized: &Authorized, right: Right<'_>) -> bool {
    let (capability, on) = match right {
        Right::ListJobs(namespace) => (Capability::Namespace("list-jobs"), On::Namespace(namespace)),
        Right::ReadJob(namespace) => (Capability::Namespace("read-job"), On::Namespace(namespace)),
        Right::Capability(name, namespace) => (Capability::Namespace(name), On::Namespace(namespace)),
        Right::SeeNamespace(namespace) => (Capability::AnyToken, On::Namespace(namespace)),
        Right::Variable(name, namespace, path) => {
            (Capability::Variables(name), On::Variables { namespace, path })
        }
        Right::ReadNodes => (Capability::NodeRead, On::Cluster),
        Right::WriteNodes => (Capability::NodeWrite, On::Cluster),
        Right::ReadAgents => (Capability::AgentRead, On::Cluster),
        Right::Simulate => (Capability::OperatorRead, On::Cluster),
        Right::ReadPlugins => (Capability::Plugin("read"), On::Cluster),
        Right::ReadQuotas => (Capability::QuotaRead, On::Cluster),
        Right::Manage => (Capability::Management, On::Cluster),
    };
    authorized.allows(capability, on)
}

#[cfg(test)]
mod tests {
    use gossip::Status::{Alive, Failed};

    use super::is_reachable;

    #[test]
    fn a_server_is_reachable_only_with_a_sign_of_life() {
        assert!(is_reachable(Some(true), None) && is_reachable(None, Some(Alive)));
        assert!(!is_reachable(Some(false), Some(Alive)));
        assert!(!is_reachable(None, Some(Failed)) && !is_reachable(None, None));
    }
}
