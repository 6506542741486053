//! The file of one series: a ring of slots for each resolution, then the series' names as JSON.
//!
//! A slot names its period, so one that is left from the day before, or was never written, is told from a current one. Each
//! reading is added in place, and a file never grows beyond 73 kB.

use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::Path;

use model::{Timestamp, USAGE_INTERVAL, UsagePoint, UsageSeries};

const SECOND: i64 = 1_000_000_000;
const SLOT_BYTES: usize = 40;
const HOUR: Ring = Ring { step: USAGE_INTERVAL, slots: 3_600 / USAGE_INTERVAL, first: 0 };
const DAY: Ring = Ring { step: 60, slots: 24 * 60, first: HOUR.slots };
const NAMES_OFFSET: usize = (DAY.first + DAY.slots) as usize * SLOT_BYTES;

/// One look at a task or a host.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Reading {
    /// The mean since the reading before, if there was one.
    pub(super) cpu_mhz: Option<u32>,
    pub(super) memory_kib: u32,
    /// None without a GPU that tells its load.
    pub(super) gpu_percent: Option<u32>,
    pub(super) gpu_memory_mb: u32,
    /// Since the reading before.
    pub(super) restarts: u32,
    pub(super) oom_kills: u32,
}

#[derive(Clone, Copy)]
struct Ring {
    /// The seconds of a slot.
    step: u32,
    slots: u32,
    /// The number of its first slot in the file.
    first: u32,
}

impl Ring {
    fn period(self, time: Timestamp) -> u32 {
        u32::try_from(time.0 / SECOND / i64::from(self.step)).unwrap_or(0)
    }

    const fn offset(self, period: u32) -> usize {
        (self.first + period % self.slots) as usize * SLOT_BYTES
    }
}

#[derive(Default)]
struct Slot {
    period: u32,
    readings: u32,
    cpu_sum: u32,
    cpu_peak: u32,
    memory_kib: u32,
    gpu_readings: u32,
    gpu_sum: u32,
    gpu_memory_mb: u32,
    restarts: u32,
    oom_kills: u32,
}

impl Slot {
    /// Its fields in the order in which they are stored.
    const fn fields(&mut self) -> [&mut u32; SLOT_BYTES / 4] {
        [
            &mut self.period,
            &mut self.readings,
            &mut self.cpu_sum,
            &mut self.cpu_peak,
            &mut self.memory_kib,
            &mut self.gpu_readings,
            &mut self.gpu_sum,
            &mut self.gpu_memory_mb,
            &mut self.restarts,
            &mut self.oom_kills,
        ]
    }

    /// Returns the slot of a period, unless the bytes hold another.
    fn decode(bytes: &[u8], period: u32) -> Option<Self> {
        let (numbers, _) = bytes.get(..SLOT_BYTES)?.as_chunks();
        let mut slot = Self::default();
        for (field, number) in slot.fields().into_iter().zip(numbers) {
            *field = u32::from_le_bytes(*number);
        }
        (slot.period == period).then_some(slot)
    }

    fn encode(mut self) -> Vec<u8> {
        self.fields().map(|field| field.to_le_bytes()).concat()
    }

    fn add(&mut self, reading: Reading) {
        if let Some(cpu) = reading.cpu_mhz {
            self.readings = self.readings.saturating_add(1);
            self.cpu_sum = self.cpu_sum.saturating_add(cpu);
            self.cpu_peak = self.cpu_peak.max(cpu);
        }
        if let Some(percent) = reading.gpu_percent {
            self.gpu_readings = self.gpu_readings.saturating_add(1);
            self.gpu_sum = self.gpu_sum.saturating_add(percent);
        }
        self.memory_kib = self.memory_kib.max(reading.memory_kib);
        self.gpu_memory_mb = self.gpu_memory_mb.max(reading.gpu_memory_mb);
        self.restarts = self.restarts.saturating_add(reading.restarts);
        self.oom_kills = self.oom_kills.saturating_add(reading.oom_kills);
    }

    fn point(&self, step: u32) -> UsagePoint {
        UsagePoint {
            time: Timestamp(i64::from(self.period) * i64::from(step) * SECOND),
            readings: self.readings,
            cpu: self.cpu_sum / self.readings.max(1),
            cpu_peak: self.cpu_peak,
            memory_mb: (f64::from(self.memory_kib) / 102.4).ceil() / 10.0,
            gpu: self.gpu_sum.checked_div(self.gpu_readings),
            gpu_memory_mb: (self.gpu_readings > 0 || self.gpu_memory_mb > 0).then_some(self.gpu_memory_mb),
            restarts: self.restarts,
            oom_kills: self.oom_kills,
        }
    }
}

/// Adds a reading to a file, which is made if it is new. `names` is its series without points.
pub(super) fn add(path: &Path, names: &UsageSeries, now: Timestamp, reading: Reading) -> io::Result<()> {
    let file = File::options().read(true).write(true).create(true).truncate(false).mode(0o600).open(path)?;
    let names = serde_json::to_vec(names)?;
    if file.metadata()?.len() != (NAMES_OFFSET + names.len()) as u64 {
        file.write_all_at(&names, NAMES_OFFSET as u64)?;
        file.set_len((NAMES_OFFSET + names.len()) as u64)?;
    }

    for ring in [HOUR, DAY] {
        let (period, mut bytes) = (ring.period(now), [0; SLOT_BYTES]);
        let offset = ring.offset(period) as u64;
        file.read_exact_at(&mut bytes, offset)?;
        let mut slot = Slot::decode(&bytes, period).unwrap_or(Slot { period, ..Slot::default() });
        slot.add(reading);
        file.write_all_at(&slot.encode(), offset)?;
    }
    Ok(())
}

/// Reads the points since a time, at the finest resolution that reaches back so far; none if the file is damaged.
pub(super) fn read(path: &Path, since: Timestamp, now: Timestamp) -> Option<UsageSeries> {
    let bytes = std::fs::read(path).ok()?;
    let names: UsageSeries = serde_json::from_slice(bytes.get(NAMES_OFFSET..)?).ok()?;

    let ring = if HOUR.period(now).saturating_sub(HOUR.period(since)) <= HOUR.slots { HOUR } else { DAY };
    let last = ring.period(now);
    let first = ring.period(since).max(last.saturating_sub(ring.slots - 1));
    let slots = (first..=last).filter_map(|period| Slot::decode(&bytes[ring.offset(period)..], period));
    Some(UsageSeries { step: ring.step, points: slots.map(|slot| slot.point(ring.step)).collect(), ..names })
}

#[cfg(test)]
mod tests {
    use model::Nanos;

    use super::*;

    #[test]
    fn a_file_keeps_the_last_day_in_a_fixed_size() {
        let dir = tempfile::tempdir().unwrap();
        let (path, names) =
            (dir.path().join("task"), UsageSeries { task: "web".to_owned(), ..UsageSeries::default() });
        let at = |seconds: i64| Timestamp(1_800_000_000 * SECOND) + Nanos::from_secs(seconds);
        let end = 25 * 3_600 - 10;
        for second in (0..=end).step_by(10) {
            let cpu_mhz = Some(if second % 60 == 0 { 700 } else { 100 });
            let reading = Reading {
                cpu_mhz,
                memory_kib: 2_048,
                restarts: u32::from(second == end),
                ..Reading::default()
            };
            add(&path, &names, at(second), reading).unwrap();
        }
        assert!(path.metadata().unwrap().len() < 73_000);

        let day = read(&path, Timestamp::NEVER, at(end)).unwrap();
        let last = day.points[1_439];
        assert_eq!((day.task.as_str(), day.points.len(), day.points[0].time), ("web", 1_440, at(3_600)));
        assert_eq!(
            (last.cpu, last.cpu_peak, last.memory_mb, last.restarts, last.gpu),
            (200, 700, 2.0, 1, None)
        );
        assert_eq!(read(&path, at(end - 300), at(end)).unwrap().points.len(), 31);
        assert_eq!(read(&path, Timestamp::NEVER, at(end + 90_000)).unwrap().points, []);

        std::fs::write(&path, "damaged").unwrap();
        assert_eq!(read(&path, Timestamp::NEVER, at(end)), None);
        add(&path, &names, at(end), Reading::default()).unwrap();
        assert_eq!(read(&path, Timestamp::NEVER, at(end)).unwrap().points.len(), 1);
    }
}
