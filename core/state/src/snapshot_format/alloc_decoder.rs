//! A decoder for rows of allocations, which are nearly all of a large state.
//!
//! It reads numbers, ids and lists by hand, and remembers the values that most rows repeat by their bytes: those are
//! neither decoded nor allocated again. The format is what serde makes of [`AllocRow`], and a row that this decoder does
//! not expect is left to serde, which also says what is wrong with it.
//!
//! Limits: [`RECENT`] values of each kind are remembered.

use std::sync::Arc;

use model::{
    AllocId, Assigned, ClientStatus, DeploymentId, DesiredStatus, EvalId, Name, NodeId, NodeScore, RunState,
    ScorePart, StopReason, TaskEvent, TaskEventKind, TaskState, TaskStates, Timestamp,
};
use serde::de::DeserializeOwned;

use super::alloc_row::AllocRow;
use crate::texts::Texts;

/// Values of one kind that are remembered; each is compared with what comes.
const RECENT: usize = 8;
/// The head of a row: a list of 27 fields.
const ROW: [u8; 3] = [0xdc, 0, 27];
/// The head of an id: 16 bytes.
const ID: [u8; 2] = [0xc4, 16];
/// Markers of MessagePack. Those of short lists and maps have the length in their low four bits.
const LIST: u8 = 0x90;
const MAP: u8 = 0x80;
const NIL: u8 = 0xc0;
const FALSE: u8 = 0xc2;
const TRUE: u8 = 0xc3;
const FLOAT: u8 = 0xcb;

/// Decodes the rows of allocations of one snapshot.
#[derive(Default)]
pub(super) struct AllocDecoder {
    texts: Texts,
    groups: Recent<Name>,
    assigned: Recent<Assigned>,
    desired: Recent<DesiredStatus>,
    reasons: Recent<StopReason>,
    statuses: Recent<ClientStatus>,
    descriptions: Recent<Name>,
    task_names: Recent<Name>,
    run_states: Recent<RunState>,
    events: Recent<TaskEventKind>,
    parts: Recent<ScorePart>,
}

impl AllocDecoder {
    /// Takes a row from the beginning of `rest`.
    pub(super) fn next_row(&mut self, rest: &mut &[u8]) -> Result<AllocRow, msgpack::Error> {
        let mut input = Input(rest);
        if let Some(row) = self.row(&mut input) {
            *rest = input.0;
            return Ok(row);
        }
        let mut row: AllocRow = msgpack::take(rest)?;
        row.share_texts(&mut self.texts);
        Ok(row)
    }

    fn row(&mut self, input: &mut Input<'_>) -> Option<AllocRow> {
        input.skip(&ROW)?;
        Some(AllocRow {
            id: AllocId(input.id()?),
            eval: EvalId(input.id()?),
            node: NodeId(input.id()?),
            node_name: input.optional()?,
            job: input.small()?,
            group: self.groups.read_name(input, &mut self.texts)?,
            index: input.small()?,
            assigned: self.assigned.read(input)?,
            desired: self.desired.read(input)?,
            reason: self.reasons.read(input)?,
            client: self.statuses.read(input)?,
            client_description: self.descriptions.read_name(input, &mut self.texts)?,
            tasks: Arc::new(self.tasks(input)?),
            deployment: DeploymentId(input.id()?),
            health: input.optional()?,
            previous: AllocId(input.id()?),
            next: AllocId(input.id()?),
            followup_eval: EvalId(input.id()?),
            pass: input.small()?,
            scores: input.list(|input| self.score(input))?,
            coalesced_failures: input.small()?,
            rare: input.optional()?,
            create_time: input.time()?,
            modify_time: input.time()?,
            create_index: input.number()?,
            modify_index: input.number()?,
            alloc_modify_index: input.number()?,
        })
    }

    fn tasks(&mut self, input: &mut Input<'_>) -> Option<TaskStates> {
        let count = input.length(MAP)?;
        let mut tasks = TaskStates::with_capacity(count);
        for _ in 0..count {
            let name = self.task_names.read_name(input, &mut self.texts)?;
            input.skip(&[LIST + 7])?;
            let task = TaskState {
                state: self.run_states.read(input)?,
                failed: input.flag()?,
                restarts: input.small()?,
                last_restart: input.time()?,
                started_at: input.time()?,
                finished_at: input.time()?,
                events: input.list(|input| {
                    input.skip(&[LIST + 2])?;
                    Some(TaskEvent { time: input.time()?, kind: self.events.read(input)? })
                })?,
            };
            tasks.insert(name, task);
        }
        Some(tasks)
    }

    fn score(&mut self, input: &mut Input<'_>) -> Option<NodeScore> {
        input.skip(&[LIST + 3])?;
        let node = NodeId(input.id()?);
        let parts = input.list(|input| {
            input.skip(&[LIST + 2])?;
            Some((self.parts.read(input)?, input.float()?))
        })?;
        Some(NodeScore { node, parts: parts.into_iter().collect(), score: input.float()? })
    }
}

/// The values of one kind that were decoded last, each with its bytes. No value's bytes are the beginning of another's.
struct Recent<T> {
    known: Vec<(Vec<u8>, T)>,
    /// The place that the next value takes once all are taken.
    oldest: usize,
}

impl<T> Default for Recent<T> {
    fn default() -> Self {
        Self { known: Vec::new(), oldest: 0 }
    }
}

impl<T: Clone + DeserializeOwned> Recent<T> {
    fn read(&mut self, input: &mut Input<'_>) -> Option<T> {
        self.find(input).or_else(|| self.decode(input).cloned())
    }

    fn find(&self, input: &mut Input<'_>) -> Option<T> {
        let rest = input.0;
        // The first byte has the length of a text, which tells most of them apart.
        let is_next = |bytes: &[u8]| bytes.first() == rest.first() && rest.starts_with(bytes);
        let (bytes, value) = self.known.iter().find(|(bytes, _)| is_next(bytes))?;
        input.0 = &rest[bytes.len()..];
        Some(value.clone())
    }

    /// Decodes a value and remembers it.
    fn decode(&mut self, input: &mut Input<'_>) -> Option<&mut T> {
        let before = input.0;
        let value: T = msgpack::take(&mut input.0).ok()?;
        let fresh = (before[..before.len() - input.0.len()].to_vec(), value);
        let place = self.oldest;
        self.oldest = (place + 1) % RECENT;
        if place < self.known.len() {
            self.known[place] = fresh;
        } else {
            self.known.push(fresh);
        }
        Some(&mut self.known[place].1)
    }
}

impl Recent<Name> {
    /// As [`Self::read`]; `texts` has the copies of names that are not recent.
    fn read_name(&mut self, input: &mut Input<'_>, texts: &mut Texts) -> Option<Name> {
        self.find(input).or_else(|| {
            let name = self.decode(input)?;
            texts.share(name);
            Some(Name::clone(name))
        })
    }
}

/// The bytes that are still to be read. Each method returns none where something else is next; the position then means
/// nothing.
struct Input<'a>(&'a [u8]);

impl Input<'_> {
    fn bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (head, rest) = self.0.split_first_chunk::<N>()?;
        self.0 = rest;
        Some(*head)
    }

    fn byte(&mut self) -> Option<u8> {
        self.bytes().map(u8::from_be_bytes)
    }

    fn skip<const N: usize>(&mut self, head: &[u8; N]) -> Option<()> {
        (self.bytes::<N>()? == *head).then_some(())
    }

    fn id(&mut self) -> Option<u128> {
        self.skip(&ID)?;
        self.bytes().map(u128::from_be_bytes)
    }

    fn flag(&mut self) -> Option<bool> {
        match self.byte()? {
            FALSE => Some(false),
            TRUE => Some(true),
            _ => None,
        }
    }

    fn float(&mut self) -> Option<f64> {
        self.skip(&[FLOAT])?;
        self.bytes().map(f64::from_be_bytes)
    }

    /// Reads a number that is not negative.
    fn number(&mut self) -> Option<u64> {
        Some(match self.byte()? {
            value @ 0..=0x7f => u64::from(value),
            0xcc => u64::from(self.byte()?),
            0xcd => u64::from(u16::from_be_bytes(self.bytes()?)),
            0xce => u64::from(u32::from_be_bytes(self.bytes()?)),
            0xcf => u64::from_be_bytes(self.bytes()?),
            _ => return None,
        })
    }

    fn small(&mut self) -> Option<u32> {
        u32::try_from(self.number()?).ok()
    }

    fn time(&mut self) -> Option<Timestamp> {
        i64::try_from(self.number()?).ok().map(Timestamp)
    }

    /// Reads the head of a list or map of at most 15 items.
    fn length(&mut self, marker: u8) -> Option<usize> {
        let head = self.byte()?;
        (head & 0xf0 == marker).then_some(usize::from(head & 0x0f))
    }

    fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let count = self.length(LIST)?;
        let mut items = Vec::with_capacity(count);
        for _ in 0..count {
            items.push(item(self)?);
        }
        Some(items)
    }

    /// Reads an `Option`, whose default is none.
    fn optional<T: DeserializeOwned + Default>(&mut self) -> Option<T> {
        if self.0.first() == Some(&NIL) {
            return self.byte().map(|_| T::default());
        }
        msgpack::take(&mut self.0).ok()
    }
}

#[cfg(test)]
mod tests {
    use model::{AllocMetric, DeploymentHealth};

    use super::*;

    fn encoded(row: &AllocRow) -> Vec<u8> {
        let mut bytes = Vec::new();
        msgpack::write_compact(&mut bytes, row).unwrap();
        bytes
    }

    /// The bytes of a row in which no two fields of a type are equal, with numbers of every width.
    fn row(group: &str, start: i64) -> Vec<u8> {
        let time = |later: i64| Timestamp(start + later);
        let events = vec![
            TaskEvent { time: time(1), kind: TaskEventKind::Received },
            TaskEvent { time: time(2), kind: TaskEventKind::Setup { message: group.into() } },
        ];
        let task = TaskState {
            state: RunState::Dead,
            failed: true,
            restarts: 3,
            last_restart: time(3),
            started_at: time(4),
            finished_at: time(5),
            events,
        };
        let parts = [(ScorePart::Pack, 0.25), (ScorePart::Spread, -0.5)];
        let scores = vec![NodeScore { node: NodeId(9), parts: parts.into(), score: 0.75 }];
        let mut alloc = model::Alloc {
            eval: EvalId(2),
            group: group.into(),
            index: 200,
            client_description: "All tasks have completed".into(),
            tasks: Arc::new([(Name::from("a"), task), (Name::from("b"), TaskState::pending())].into()),
            deployment: DeploymentId(3),
            health: Some(DeploymentHealth { healthy: Some(true), ..DeploymentHealth::default() }),
            previous: AllocId(4),
            next: AllocId(5),
            followup_eval: EvalId(6),
            metrics: Arc::new(AllocMetric { scores, coalesced_failures: 7, ..AllocMetric::default() }),
            create_time: time(6),
            modify_time: time(7),
            create_index: 1_000,
            modify_index: 100_000,
            alloc_modify_index: 1 << 40,
            ..testkit::alloc(&Arc::new(testkit::job("web")), 0, &testkit::node(1))
        };
        alloc.rare_mut().preempted_by = AllocId(8);
        encoded(&AllocRow::of(&alloc, 10, 11, Some("renamed".into())))
    }

    #[test]
    fn usual_rows_are_read_by_hand_whether_their_values_are_recent_or_not() {
        let mut decoder = AllocDecoder::default();
        for number in 0..8 * RECENT {
            let bytes = row(&format!("group-{}", number / 2 % (RECENT + 3)), 1 << 60);
            let mut input = Input(&bytes);
            assert_eq!(encoded(&decoder.row(&mut input).unwrap()), bytes);
            assert!(input.0.is_empty());
        }
    }

    #[test]
    fn with_any_byte_changed_a_row_is_what_serde_makes_of_it() {
        let mut decoder = AllocDecoder::default();
        for good in [row("web", 1 << 60), row("web", -100)] {
            for (at, flipped) in (0..good.len()).flat_map(|at| [(at, 0), (at, 0x01), (at, 0x10), (at, 0x80)])
            {
                let mut bytes = good.clone();
                bytes[at] ^= flipped;
                let (mut ours, mut theirs) = (bytes.as_slice(), bytes.as_slice());
                let read = decoder.next_row(&mut ours).ok().map(|row| (encoded(&row), ours.len()));
                let expected =
                    msgpack::take::<AllocRow>(&mut theirs).ok().map(|row| (encoded(&row), theirs.len()));
                assert_eq!(read, expected, "byte {at}");
            }
        }
    }
}
