//! Queries: a page of the records that a reader may see, the newest first.
//!
//! Limits: a page ends after [`MAX_SCANNED`] records or [`MAX_FOLDED`] matches, even if it has fewer rows than were wanted.

use std::ops::ControlFlow;

use model::{Nanos, Timestamp};

use crate::fold::{Folder, Likeness};
use crate::{Position, Record, Scan, Severity, Source, Subject, SubjectKind};

const MAX_SCANNED: usize = 50_000;
const MAX_FOLDED: usize = 5_000;

/// The rights of a reader, as they are today.
#[derive(Clone, Copy)]
pub struct Viewer<'a> {
    /// Tells whether they may see what happened to an object at an index of the log.
    pub may_see: &'a dyn Fn(&Subject, u64) -> bool,
    /// Whether they may know the names of tokens.
    pub knows_tokens: bool,
}

impl std::fmt::Debug for Viewer<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Viewer").finish_non_exhaustive()
    }
}

impl Viewer<'_> {
    /// Returns a record without what they may not know; none if that is all of it.
    pub(crate) fn view(&self, mut record: Record) -> Option<Record> {
        let Position(index, _) = record.position;
        if !(self.may_see)(&record.subject, index) {
            return None;
        }

        record.preempted_by.take_if(|job| {
            !(self.may_see)(&Subject::within(SubjectKind::Job, job.namespace.clone(), job.id.clone()), index)
        });
        if let Some(state::Author::Token { name, .. }) = record.author.as_mut().filter(|_| !self.knows_tokens)
        {
            *name = "".into();
        }
        Some(record)
    }
}

/// The object of a query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum About<'a> {
    /// Everything but routine.
    Cluster,
    /// A job by its id, with its children.
    Job(&'a str),
    /// A node by its name or the beginning of its id, with what happened to allocations on it.
    Node(&'a str),
}

/// A question to the history.
#[derive(Debug, Clone, Copy)]
pub struct Query<'a> {
    /// Its object.
    pub about: About<'a>,
    /// Leaves out the objects of other namespaces; none for all.
    pub namespace: Option<&'a str>,
    /// The earliest time.
    pub since: Timestamp,
    /// The latest time; none for now.
    pub until: Option<Timestamp>,
    /// Leaves out what did not go wrong.
    pub only_problems: bool,
    /// Leaves out what the cluster did by itself.
    pub only_requests: bool,
    /// Words that all have to be in a record's kind, subject, message or author, in any case.
    pub search: &'a str,
    /// The place at which the page before has ended.
    pub before: Position,
    /// The most rows.
    pub limit: usize,
}

/// The answer to a [`Query`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page {
    /// The newest first.
    pub records: Vec<Record>,
    /// The [`Query::before`] of the next page; none on the last.
    pub next: Option<Position>,
}

impl<'a> Query<'a> {
    /// The newest records about an object, of all times.
    #[must_use]
    pub const fn new(about: About<'a>, limit: usize) -> Self {
        Self {
            about,
            namespace: None,
            since: Timestamp::NEVER,
            until: None,
            only_problems: false,
            only_requests: false,
            search: "",
            before: Position::END,
            limit,
        }
    }

    /// Returns one page.
    #[must_use]
    pub fn run(&self, source: &dyn Source, viewer: Viewer<'_>) -> Page {
        let needles = match self.about {
            About::Cluster => Vec::new(),
            About::Job(id) => vec![id.into()],
            About::Node(name) => std::iter::once(name.into()).chain(id_bytes(name)).collect(),
        };
        let until = self.until.unwrap_or(Timestamp(i64::MAX));
        let words: Vec<String> = self.search.split_whitespace().take(8).map(str::to_lowercase).collect();

        let mut folder = Folder::new(Likeness::AcrossAllocs);
        let (mut scanned, mut folded, mut last, mut next) = (0, 0, self.before, None);
        source.scan(
            Scan { before: self.before, since: self.since, until, needles: &needles },
            &mut |record| {
                let (position, cost) = (record.position, 1 + record.allocs.len() / 10);
                if record.time < self.since {
                    return ControlFlow::Break(());
                }
                if position >= self.before {
                    return ControlFlow::Continue(());
                }

                let found = self.select(record, until).and_then(|record| viewer.view(record));
                let found = found.filter(|record| has_words(record, &words));
                (scanned, folded) = (scanned + cost, folded + usize::from(found.is_some()));
                if scanned > MAX_SCANNED
                    || folded > MAX_FOLDED
                    || found.is_some_and(|record| !folder.add(record, self.limit))
                {
                    next = Some(last);
                    return ControlFlow::Break(());
                }
                last = position;
                ControlFlow::Continue(())
            },
        );
        Page { records: folder.rows, next }
    }

    /// Returns a record as far as it is about the object.
    fn select(&self, mut record: Record, until: Timestamp) -> Option<Record> {
        let (subject, severity) = (&record.subject, record.action.severity());
        let is_elsewhere =
            self.namespace.zip(subject.namespace.as_deref()).is_some_and(|(one, other)| one != other);
        if is_elsewhere
            || record.began() > until
            || (self.only_problems && severity != Severity::Problem)
            || (self.only_requests && record.author.is_none())
        {
            return None;
        }

        let is_about = match self.about {
            About::Cluster => severity != Severity::Routine,
            About::Job(id) => {
                subject.kind == SubjectKind::Job && (*subject.name == *id || **subject.own_name() == *id)
            }
            About::Node(name) if subject.kind == SubjectKind::Node => {
                is_node(name, &subject.name, subject.node)
            }
            About::Node(name) => {
                record.allocs.retain(|alloc| is_node(name, &alloc.node_name, alloc.node));
                !record.allocs.is_empty()
            }
        };
        is_about.then_some(record)
    }
}

fn is_node(wanted: &str, name: &str, id: model::NodeId) -> bool {
    wanted == name || (wanted.len() >= MIN_ID_DIGITS && id.to_string().starts_with(wanted))
}

fn has_words(record: &Record, words: &[String]) -> bool {
    words.is_empty() || {
        let (subject, author) = (&record.subject, record.author_text().unwrap_or_default());
        let text =
            [subject.kind.as_str(), subject.own_name(), &record.text(), &author].join(" ").to_lowercase();
        words.iter().all(|word| text.contains(word))
    }
}

/// The fewest digits that count as the beginning of an id.
pub(crate) const MIN_ID_DIGITS: usize = 4;

/// Returns the whole bytes that the beginning of an id stands for; none for any other text.
pub(crate) fn id_bytes(prefix: &str) -> Option<Vec<u8>> {
    let digit = |character: char| u8::try_from(character.to_digit(16)?).ok();
    let digits: Vec<u8> =
        prefix.chars().filter(|character| *character != '-').map(digit).collect::<Option<_>>()?;
    (digits.len() >= MIN_ID_DIGITS)
        .then(|| digits.as_chunks().0.iter().map(|[high, low]| high << 4 | low).collect())
}

/// Reads a time in RFC 3339, or a span before `now` such as `90m` or `7d`.
#[must_use]
pub fn parse_time(text: &str, now: Timestamp) -> Option<Timestamp> {
    let days = text.strip_suffix('d').and_then(|days| days.parse::<u16>().ok());
    let span = days.map(|days| Nanos::from_mins(i64::from(days) * 24 * 60)).or_else(|| text.parse().ok());
    span.filter(|span| *span >= Nanos::ZERO).map(|span| now - span).or_else(|| Timestamp::parse(text))
}
