//! Jobs, as they are registered there, with the text that they were made from.
//!
//! Limits: a job that is here already is neither started nor stopped, since people decide that here. A job that was
//! changed here since it was taken is left alone, which its older versions tell.
//!
//! Limits: children of periodic and parameterized jobs, other versions and allocations stay there.

use api::{ApiError, Query, Request, segment};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use model::Job;
use serde_json::{Value, json};

use super::item::{Item, Kind, Step};
use super::reader::{Reader, text};
use super::specification::{Places, difference, registrable, specification};
use super::stable_version::{needs_history, stable_fallback};
use super::survey::{ImportOptions, Listing, Pair, Survey, namespace};
use crate::job::{copy_scaling_state, submission_of};

/// Jobs that are looked at at the same time.
const AT_ONCE: usize = 8;
/// Name of the version of a job that waits to be started here. Versions with a name are never forgotten.
const WAITING: &str = "imported";

/// Whether a job runs here once it is registered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Arrival {
    /// At once.
    Runs,
    /// Only when a user starts it, since it still runs there.
    Waits,
    /// It was stopped there.
    Stopped,
    /// It has done its work there.
    Ended,
    /// It is here already and goes on as it does.
    Stays,
}

/// Compares the jobs of the wanted namespaces.
pub(super) async fn jobs(survey: &Survey<'_>) -> Result<Vec<Item>, ApiError> {
    let pairs = survey
        .pairs(&Listing {
            path: "/v1/jobs",
            whole: Some(&|job| path(text(job, "ID"), "")),
            identity: &|_, job| format!("{}/{}", namespace(job), text(job, "ID")),
            is_named: true,
            counts: &|job| text(job, "ParentID").is_empty(),
        })
        .await?;
    let places = Places::read(&survey.here).await?;
    let judged: Vec<_> = pairs.all.into_iter().map(|pair| item(survey, &places, pair)).collect();
    stream::iter(judged).buffered(AT_ONCE).try_collect().await
}

async fn item(survey: &Survey<'_>, places: &Places, mut pair: Pair) -> Result<Item, ApiError> {
    let mut item = Item::new(Kind::Jobs, namespace(&pair.there), text(&pair.there, "ID"));
    if needs_history(&pair.there) {
        let history = versions(&survey.there, &item).await?;
        item.notes.extend(choose_version(&mut pair, &history));
    }
    let mut item = compare(survey, places, &pair, item).await?;
    if let Ok(job) = specification(&pair.there)
        && !item.is_left_out()
    {
        let arrival = arrival(&pair.there, &job, survey.options);
        if arrival == Arrival::Waits {
            protect_from_gc(&mut item, &pair);
        }
        if pair.here.as_ref().is_none_or(|here| here["Stop"] == true) {
            item.notes.extend(start_risks(&job, matches!(arrival, Arrival::Waits | Arrival::Runs)));
        }
    }
    Ok(item)
}

/// Lists the ways in which starting a job here could miss its data or repeat its work, each with its remedy.
fn start_risks(job: &Job, runs_there: bool) -> Vec<String> {
    let mut risks = Vec::new();
    // Each child is new work, and inherits no data.
    if job.is_parent() {
        return risks;
    }

    for group in &job.task_groups {
        if group.sticky_disk().is_some() {
            risks.push(format!(
                "the sticky disk of group {:?} starts empty here: save its data first",
                group.name
            ));
        }
        if group.sticky_volumes().next().is_some() {
            risks.push(format!(
                "group {:?} claims its sticky volumes anew: import them all first",
                group.name
            ));
        }
    }
    if runs_there && job.kind().is_batch() {
        risks.push("starting it here repeats its work: let it end there".to_owned());
    }
    risks
}

/// Tags a waiting job. That takes a request of its own, which an interrupted import may not have sent.
fn protect_from_gc(item: &mut Item, Pair { there, here }: &Pair) {
    let lacks_tag = |job: &Value| job["Stop"] == true && job["Version"] == 0 && job["VersionTag"].is_null();
    if !there["VersionTag"].is_null() || here.as_ref().is_some_and(|job| !lacks_tag(job)) {
        return;
    }

    if item.step == Step::Equal {
        // Not a change, which -only-new would skip.
        item.step = Step::Create;
        item.notes.push(format!("only its version tag {WAITING:?} is missing"));
    }
    let why = format!("Taken over by '{} import' without being run", frontend::PROGRAM);
    item.requests.push(tagging(&item.name, 0, WAITING, &why));
}

/// Replaces the other cluster's job by what last served there. Returns a note if that is not its newest version.
fn choose_version(Pair { there, here }: &mut Pair, history: &[Value]) -> Option<String> {
    let before_stop = history.iter().find(|version| version["Stop"] != true).or(here.as_ref());
    if let Some(before_stop) = before_stop.filter(|_| there["Stop"] == true) {
        copy_scaling_state(there, before_stop);
    }

    let stable = stable_fallback(there, history)?;
    let note = format!(
        "stable version {}, because version {} has not been deployed successfully",
        stable["Version"], there["Version"]
    );
    *there = stable;
    Some(note)
}

async fn compare(
    survey: &Survey<'_>,
    places: &Places,
    pair: &Pair,
    mut item: Item,
) -> Result<Item, ApiError> {
    let Pair { there, here } = pair;
    let known = here.as_ref().map(specification).transpose();
    let (wanted, known) = match specification(there).and_then(|wanted| Ok((wanted, known?))) {
        Ok(both) => both,
        Err(error) => return Ok(item.refuse(error.to_string())),
    };
    item.step = match &known {
        None => Step::Create,
        Some(known) if *known == wanted => Step::Equal,
        Some(known) => Step::Change(difference(known, &wanted)),
    };
    let mut own_versions = Vec::new();
    if here.is_some() && (item.is_to_do() || has_new_tag(pair)) {
        own_versions = versions(&survey.here, &item).await?;
    }
    if item.step == Step::Equal {
        return Ok(with_tag(item, pair, &own_versions));
    }
    if let Some(known) = &known
        && let Some(reason) = local_change(
            (known, &own_versions),
            (&wanted, &versions(&survey.there, &item).await?),
            there["Version"].as_u64(),
        )
    {
        item.step = Step::Keep(reason);
        return Ok(item);
    }
    register(survey, places, pair, (&wanted, item)).await.map(|item| with_tag(item, pair, &own_versions))
}

/// Describes the change made here that an import would undo, if any. Each job comes with its cluster's versions, newest first.
fn local_change(
    (known, own_versions): (&Job, &[Value]),
    (wanted, source_versions): (&Job, &[Value]),
    wanted_version: Option<u64>,
) -> Option<String> {
    let base = version_of(known, source_versions);
    let first = own_versions.iter().find(|version| version["Version"] == 0);
    let is_imported = first.is_some_and(|version| version["VersionTag"]["Name"] == WAITING);
    if let Some(taken) = version_of(wanted, own_versions) {
        // With an earlier base the other cluster has reverted. A later one is a release that was finished here.
        return (base.is_none() || base > wanted_version)
            .then(|| format!("version {taken} is the other cluster's, and was changed here since"));
    }

    // An import would have taken the newer version, so somebody has registered an old file here.
    let was_outdated = first.is_some_and(|first| {
        let mut newer = source_versions.iter().filter(|version| version["Version"].as_u64() > base);
        newer.any(|version| version["SubmitTime"].as_i64() < first["SubmitTime"].as_i64())
    });
    let mut own = own_versions.iter().filter_map(|version| specification(version).ok());
    let is_unchanged = if base.is_some() {
        // A revert here is a change too.
        (is_imported || !was_outdated) && own.all(|job| version_of(&job, source_versions) <= base)
    } else {
        // The other cluster may have forgotten the version that was imported. Only the tag tells that from a job created here.
        is_imported && own.all(|job| job == *known)
    };
    (!is_unchanged)
        .then(|| "may have been created or changed here: use 'job run' to set the one you want".to_owned())
}

/// Adds the request that registers the job here, if this cluster takes it.
async fn register(
    survey: &Survey<'_>,
    places: &Places,
    Pair { there, here }: &Pair,
    (wanted, mut item): (&Job, Item),
) -> Result<Item, ApiError> {
    let arrival = if here.is_some() { Arrival::Stays } else { arrival(there, wanted, survey.options) };
    let mut job = registrable(there);
    job["Stop"] = match here {
        Some(here) => here["Stop"].clone(),
        None => (arrival != Arrival::Runs).into(),
    };
    if let Some(reason) = places.refusal(&survey.here, &job).await {
        return Ok(item.refuse(reason));
    }
    item.notes.extend(arrival.note().map(str::to_owned));
    item.notes.extend(wanted.unsupported().iter().map(|what| format!("will not run: {what}")));
    // Dispatched jobs run where somebody dispatches them.
    item.runs_twice = arrival == Arrival::Runs && !wanted.is_parameterized();
    item.lacks = places.lacks(wanted).filter(|_| item.runs_twice);
    let version = there["Version"].as_u64().unwrap_or(0);
    let source = path(&item.name, &format!("/submission?version={version}"));
    let submission = survey.there.one(&source, &item.namespace).await?.map(|found| submission_of(&found));
    let index = here.as_ref().map_or(0, |here| here["JobModifyIndex"].as_u64().unwrap_or(0));
    item.requests.push(Request::put(
        "/v1/jobs",
        Query::default(),
        json!({ "Job": job, "Submission": submission, "EnforceIndex": true, "JobModifyIndex": index }),
    ));
    Ok(item)
}

/// The number of the version that has this content, if one has.
fn version_of(wanted: &Job, versions: &[Value]) -> Option<u64> {
    let has_it = |version: &&Value| specification(version).is_ok_and(|version| version == *wanted);
    versions.iter().find(has_it)?["Version"].as_u64()
}

/// Whether a job that is new here runs at once.
fn arrival(there: &Value, job: &Job, options: &ImportOptions) -> Arrival {
    let is_dead = text(there, "Status") == "dead";
    if there["Stop"] == true {
        Arrival::Stopped
    } else if is_dead && job.kind().is_batch() && !job.is_parent() {
        Arrival::Ended
    } else if options.jobs_stopped {
        Arrival::Waits
    } else {
        Arrival::Runs
    }
}

impl Arrival {
    const fn note(self) -> Option<&'static str> {
        match self {
            Arrival::Runs | Arrival::Stays => None,
            Arrival::Waits => Some("waits to be started"),
            Arrival::Stopped => Some("stopped there, and here"),
            Arrival::Ended => Some("has ended there, and is not run again"),
        }
    }
}

/// All versions of a job that a cluster still has.
async fn versions(cluster: &Reader<'_>, item: &Item) -> Result<Vec<Value>, ApiError> {
    let answer = cluster.one(&path(&item.name, "/versions"), &item.namespace).await?;
    let versions = answer.and_then(|mut answer| match answer.get_mut("Versions").map(Value::take) {
        Some(Value::Array(versions)) => Some(versions),
        _ => None,
    });
    Ok(versions.unwrap_or_default())
}

/// Whether the newest version has a name there that it does not have here.
fn has_new_tag(pair: &Pair) -> bool {
    let name = |job: &Value| job.pointer("/VersionTag/Name").cloned();
    name(&pair.there).is_some_and(|tag| pair.here.as_ref().and_then(name) != Some(tag))
}

/// Gives the version that is current afterwards the name that it has there, unless the name is taken here.
fn with_tag(mut item: Item, pair: &Pair, versions: &[Value]) -> Item {
    if !has_new_tag(pair) || matches!(item.step, Step::Refuse(_)) {
        return item;
    }
    let tag = &pair.there["VersionTag"];
    let name = text(tag, "Name");
    if versions.iter().any(|version| version.pointer("/VersionTag/Name").is_some_and(|known| known == name)) {
        if item.is_to_do() {
            item.notes.push(format!("version tag {name:?} stays with an older version here"));
        }
        return item;
    }
    let current = pair.here.as_ref().map(|here| here["Version"].as_u64().unwrap_or(0));
    let version = match item.step {
        Step::Equal => current.unwrap_or(0),
        _ => current.map_or(0, |current| current + 1),
    };
    if item.step == Step::Equal {
        item.step = Step::Change(format!("version tag {name:?}"));
    }
    item.requests.push(tagging(&item.name, version, name, text(tag, "Description")));
    item
}

fn tagging(job: &str, version: u64, name: &str, description: &str) -> Request {
    let path = path(job, &format!("/versions/{}/tag", segment(name)));
    Request::put(path, Query::default(), json!({ "Version": version, "Description": description }))
}

fn path(id: &str, rest: &str) -> String {
    format!("/v1/job/{}{rest}", segment(id))
}
