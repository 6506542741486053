//! Following the output of many tasks, across the replacement of their allocations.
//!
//! Limits: [`MAX_FOLLOWED`] tasks at once; the others wait for one of them to end.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use api::view::AllocStub;
use api::{ApiError, Client, Query};
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;

use super::selection::has_ended;
use super::{Prefixes, ReadMode, Selection, TaskOutput};
use crate::follow::patiently;
use crate::{CommandError, Context};

/// Each task takes two of the 100 connections that an agent allows an address.
const MAX_FOLLOWED: usize = 40;
/// Further logs that cannot be read are only counted.
const MAX_WARNINGS: usize = 10;
/// The wait time of the blocking query. A job can end without a change of its allocations.
const WAIT: Duration = Duration::from_secs(5);
/// The pause between two queries, which bounds the load on a busy cluster.
const PAUSE: Duration = Duration::from_millis(100);

/// Prints the output of the selected tasks as it is written, until the output is closed or the selected job is over.
pub async fn follow_tasks(
    client: &Client,
    context: &Context<'_>,
    selection: &Selection,
    prefixes: Prefixes,
) -> Result<(), CommandError> {
    let ui = context.ui;
    let failed = |error| CommandError::request("querying job", &error);

    let mut listing = list(client, selection, 0).await.map_err(failed)?;
    let mut queue = TaskQueue::new(selection, prefixes, &listing.allocs);
    if queue.waiting.is_empty() && listing.is_final {
        return Err(selection.no_match());
    }

    let next_listing = |index| async move {
        tokio::time::sleep(PAUSE).await;
        patiently(|| list(client, selection, index)).await
    };
    let mut next = Box::pin(next_listing(listing.index));
    let mut followed = FuturesUnordered::new();
    let (mut unreadable, mut has_warned_of_limit) = (0, false);

    while !ui.is_closed() {
        while followed.len() < MAX_FOLLOWED
            && let Some(output) = queue.waiting.pop_front()
        {
            followed.push(async move { output.print(client, ui).await });
        }
        if listing.is_final && followed.is_empty() {
            break;
        }
        if !queue.waiting.is_empty() && !std::mem::replace(&mut has_warned_of_limit, true) {
            ui.warn(&format!("Following {MAX_FOLLOWED} tasks at a time: the others are shown as these end"));
        }

        tokio::select! {
            result = &mut next => {
                listing = result.map_err(failed)?;
                queue.update(&listing.allocs);
                next.set(next_listing(listing.index));
            }
            Some(result) = followed.next() => if let Err(error) = result {
                unreadable += 1;
                if unreadable <= MAX_WARNINGS {
                    ui.warn(&error.message);
                }
            },
        }
    }

    match unreadable {
        0 => Ok(()),
        count => Err(CommandError::failed(format!("The logs of {count} task(s) could not be read"))),
    }
}

struct Listing {
    allocs: Vec<AllocStub>,
    index: u64,
    /// Whether no further task will start.
    is_final: bool,
}

/// Lists the allocations once they have changed since `index`.
async fn list(client: &Client, selection: &Selection, index: u64) -> Result<Listing, ApiError> {
    let query = Query { index, wait: Some(WAIT), ..Query::default() };
    let Some(id) = &selection.job else {
        let reply = client.allocs().list(query).await?;
        return Ok(Listing { allocs: reply.value, index: reply.meta.index, is_final: false });
    };

    let mut reply = client.jobs().watch_allocations(id, query).await?;
    let is_final = match client.jobs().info(id, Query::default()).await {
        Err(error) if error.status() == Some(404) => true,
        job => !selection.expects_more(&job?.value, &reply.value),
    };
    if is_final {
        // The last task may have started and ended between the two requests.
        reply = client.jobs().watch_allocations(id, Query::default()).await?;
    }
    Ok(Listing { allocs: reply.value, index: reply.meta.index, is_final })
}

/// Finds the tasks that have started since the last listing.
struct TaskQueue<'a> {
    selection: &'a Selection,
    prefixes: Prefixes,
    /// The tasks that were queued or passed over, by allocation.
    seen: BTreeMap<String, BTreeSet<String>>,
    /// Colours by the names of allocation and task, so that a replacement keeps its colour.
    colours: BTreeMap<(String, String), usize>,
    waiting: VecDeque<TaskOutput>,
}

impl<'a> TaskQueue<'a> {
    fn new(selection: &'a Selection, prefixes: Prefixes, allocs: &[AllocStub]) -> Self {
        let mut queue = Self {
            selection,
            prefixes,
            seen: BTreeMap::new(),
            colours: BTreeMap::new(),
            waiting: VecDeque::new(),
        };
        for alloc in selection.current(allocs) {
            queue.add(alloc);
        }
        for output in &mut queue.waiting {
            output.tail = selection.tail;
        }

        for alloc in allocs.iter().filter(|alloc| has_ended(alloc)) {
            queue.seen.insert(alloc.id.clone(), alloc.task_states.keys().cloned().collect());
        }
        queue
    }

    fn update(&mut self, allocs: &[AllocStub]) {
        let ids: BTreeSet<&String> = allocs.iter().map(|alloc| &alloc.id).collect();
        let names: BTreeSet<&String> = allocs.iter().map(|alloc| &alloc.name).collect();
        self.seen.retain(|id, _| ids.contains(id));
        self.waiting.retain(|output| ids.contains(&output.alloc));
        self.colours.retain(|(name, _), _| names.contains(name));

        for alloc in allocs {
            self.add(alloc);
        }
    }

    fn add(&mut self, alloc: &AllocStub) {
        for task in self.selection.started_tasks(alloc) {
            if !self.seen.entry(alloc.id.clone()).or_default().insert(task.clone()) {
                continue;
            }

            let next_colour = self.colours.len();
            let colour = *self.colours.entry((alloc.name.clone(), task.clone())).or_insert(next_colour);
            self.waiting.push_back(TaskOutput {
                alloc: alloc.id.clone(),
                task: task.clone(),
                streams: self.selection.streams,
                tail: None,
                mode: if has_ended(alloc) { ReadMode::Follow } else { ReadMode::FollowOnceReachable },
                prefix: Some(self.prefixes.render(alloc, task, colour)),
            });
        }
    }
}
