//! Profiles of this process in the format of pprof: what its threads do and where its memory is.
//!
//! Limits: threads and mappings instead of functions, as `/proc` shows them; [`MAX_SAMPLES`] samples.

use std::collections::BTreeMap;
use std::fs;
use std::time::Duration;

/// Most samples of a profile.
const MAX_SAMPLES: usize = 4_096;
/// Nanoseconds of a tick of the clock that the kernel counts CPU time with.
const TICK_NS: u64 = 10_000_000;

/// The data of a profile: pairs of a name and an amount.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Profile {
    /// The measured quantity and its unit.
    pub kind: (&'static str, &'static str),
    /// Amounts by the name of a thread or a mapping.
    pub samples: BTreeMap<String, u64>,
}

/// CPU time that each thread has used since it was started.
#[must_use]
pub fn cpu() -> Profile {
    let stat = |text: &str| {
        // The name in brackets may have blanks.
        let fields: Vec<u64> =
            text.rsplit(')').next()?.split_whitespace().map(|field| field.parse().unwrap_or(0)).collect();
        Some((fields.get(11)? + fields.get(12)?) * TICK_NS)
    };
    Profile { kind: ("cpu", "nanoseconds"), samples: of_threads("stat", stat) }
}

/// Returns the usage between two readings.
#[must_use]
pub fn used(before: &Profile, mut now: Profile) -> Profile {
    for (name, amount) in &mut now.samples {
        *amount = amount.saturating_sub(before.samples.get(name).copied().unwrap_or(0));
    }
    now.samples.retain(|_, amount| *amount > 0);
    now
}

/// Counts the threads of each name.
#[must_use]
pub fn threads() -> Profile {
    Profile { kind: ("threads", "count"), samples: of_threads("comm", |_| Some(1)) }
}

fn of_threads(file: &str, read: impl Fn(&str) -> Option<u64>) -> BTreeMap<String, u64> {
    let mut samples = BTreeMap::new();
    for thread in fs::read_dir("/proc/self/task").into_iter().flatten().flatten().take(MAX_SAMPLES) {
        let text = |file: &str| fs::read_to_string(thread.path().join(file)).unwrap_or_default();
        if let Some(amount) = read(&text(file)) {
            *samples.entry(text("comm").trim().to_owned()).or_default() += amount;
        }
    }
    samples
}

/// Resident memory by what is mapped there.
#[must_use]
pub fn memory() -> Profile {
    let mut samples = BTreeMap::new();
    let mut place = String::new();
    for line in fs::read_to_string("/proc/self/smaps").unwrap_or_default().lines() {
        let fields: Vec<&str> = line.split_whitespace().collect();
        match fields.as_slice() {
            ["Rss:", kilobytes, ..] if samples.len() < MAX_SAMPLES => {
                *samples.entry(place.clone()).or_default() += kilobytes.parse::<u64>().unwrap_or(0) << 10;
            }
            // A mapping begins with its addresses; what has no name was allocated.
            [range, ..] if range.contains('-') && !range.ends_with(':') => {
                place = fields.get(5).map_or_else(|| "allocated".to_owned(), |name| (*name).to_owned());
            }
            _ => {}
        }
    }
    samples.retain(|_, amount| *amount > 0);
    Profile { kind: ("inuse_space", "bytes"), samples }
}

impl Profile {
    /// The profile as a message of `profile.proto`, which `go tool pprof` reads.
    #[must_use]
    pub fn encode(&self, took: Duration) -> Vec<u8> {
        let (kind, unit) = self.kind;
        let mut texts = vec!["", kind, unit];
        let mut all = Message::default();
        all.message(1, |of| {
            of.number(1, 1);
            of.number(2, 2);
        });
        // Sample, location and function of a name share a number.
        for (number, (name, amount)) in (1_u64..).zip(&self.samples) {
            all.message(2, |sample| {
                sample.number(1, number);
                sample.number(2, *amount);
            });
            all.message(4, |location| {
                location.number(1, number);
                location.message(4, |line| line.number(1, number));
            });
            all.message(5, |function| {
                function.number(1, number);
                function.number(2, texts.len() as u64);
            });
            texts.push(name);
        }
        texts.iter().for_each(|text| all.bytes(6, text.as_bytes()));
        all.number(10, u64::try_from(took.as_nanos()).unwrap_or(u64::MAX));
        all.0
    }
}

/// A message of Protocol Buffers.
#[derive(Default)]
struct Message(Vec<u8>);

impl Message {
    fn varint(&mut self, mut value: u64) {
        while value >= 0x80 {
            self.0.push(0x80 | value.to_le_bytes()[0]);
            value >>= 7;
        }
        self.0.push(value.to_le_bytes()[0]);
    }

    fn number(&mut self, field: u64, value: u64) {
        self.varint(field << 3);
        self.varint(value);
    }

    fn bytes(&mut self, field: u64, bytes: &[u8]) {
        self.varint((field << 3) | 2);
        self.varint(bytes.len() as u64);
        self.0.extend_from_slice(bytes);
    }

    fn message(&mut self, field: u64, fill: impl FnOnce(&mut Self)) {
        let mut inner = Self::default();
        fill(&mut inner);
        self.bytes(field, &inner.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_profile_is_written_as_pprof_reads_it() {
        let samples = BTreeMap::from([("a".to_owned(), 300)]);
        let bytes = Profile { kind: ("t", "n"), samples }.encode(Duration::from_nanos(5));
        let expected: &[u8] = &[
            0x0a, 4, 0x08, 1, 0x10, 2, // sample_type: texts 1 and 2
            0x12, 5, 0x08, 1, 0x10, 0xac, 0x02, // sample: location 1, 300
            0x22, 6, 0x08, 1, 0x22, 2, 0x08, 1, // location 1: function 1
            0x2a, 4, 0x08, 1, 0x10, 3, // function 1: text 3
            0x32, 0, 0x32, 1, b't', 0x32, 1, b'n', 0x32, 1, b'a', // texts
            0x50, 5, // duration
        ];
        assert_eq!(bytes, expected);
    }

    #[test]
    fn this_process_has_threads_and_memory() {
        assert!(threads().samples.values().sum::<u64>() >= 1);
        assert!(memory().samples.values().sum::<u64>() > 1 << 16);
        let before = Profile { kind: ("cpu", "nanoseconds"), samples: BTreeMap::from([("a".to_owned(), 1)]) };
        assert_eq!(used(&before, before.clone()).samples.len(), 0);
        assert_eq!(cpu().kind.0, "cpu");
    }
}
