//! Resource usage of the host: `/proc` and the file system of the allocations.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use fingerprint::gpu::GpuUsage;
use model::Timestamp;

use super::Samples;
use crate::clock;
use crate::shared::Shared;

/// File systems that are shown at most.
const MAX_DISKS: usize = 64;

/// The resource usage of the host. A simulated node uses nothing.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HostStats {
    /// Each core, since somebody last asked; the first time since the host was started.
    pub cpus: Vec<CpuCore>,
    /// Memory.
    pub memory: HostMemory,
    /// The file system of the allocations.
    pub alloc_dir: DiskStats,
    /// The file systems on disks of the host, each once.
    pub disks: Vec<DiskStats>,
    /// GPUs.
    pub devices: Vec<GpuUsage>,
    /// Devices of plugins.
    pub plugin_devices: Vec<plugin::DeviceStats>,
    /// Seconds since the host was started.
    pub uptime_s: u64,
    /// The time of the sample.
    pub at: Timestamp,
}

/// The breakdown of a core's time, in percent.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CpuCore {
    /// Its name, such as `cpu0`.
    pub name: String,
    /// In user mode.
    pub user: f64,
    /// In the kernel.
    pub system: f64,
    /// Doing nothing.
    pub idle: f64,
    /// MHz that it worked.
    pub ticks: f64,
}

/// Memory of the host, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HostMemory {
    /// All.
    pub total: u64,
    /// The memory available to tasks.
    pub available: u64,
    /// Unused.
    pub free: u64,
    /// Used, caches apart.
    pub used: u64,
}

/// A file system.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DiskStats {
    /// Its device, such as `/dev/vda`.
    pub device: String,
    /// The path at which it is mounted.
    pub mount_point: String,
    /// Bytes.
    pub size: u64,
    /// Bytes used.
    pub used: u64,
    /// Bytes that we may still use.
    pub available: u64,
    /// Percent used.
    pub used_percent: f64,
    /// Percent of the inodes used.
    pub inodes_percent: f64,
}

/// Reads the host.
pub(crate) fn host(shared: &Shared, samples: &Samples) -> HostStats {
    let at = clock::now();
    if shared.is_simulated() {
        return HostStats { at, ..HostStats::default() };
    }
    let read = |path: &str| fs::read_to_string(path).unwrap_or_default();
    let mounts = read("/proc/self/mounts");
    let alloc_dir = of_directory(&shared.config.alloc_dir, &mounts);
    let mut disks: Vec<DiskStats> = disks(&mounts).into_iter().take(MAX_DISKS).filter_map(of_mount).collect();
    if disks.is_empty() {
        disks.push(alloc_dir.clone());
    }
    let mhz = shared.node.current().resources.cores.first().map_or(0, |core| core.mhz);
    let stats = HostStats {
        cpus: cpus(&samples.replace_times(times(&read("/proc/stat"))), f64::from(mhz)),
        memory: memory(&read("/proc/meminfo")),
        alloc_dir,
        disks,
        devices: shared.devices.usage(),
        plugin_devices: shared.drivers.plugins().map(plugin::Plugins::device_stats).unwrap_or_default(),
        uptime_s: read("/proc/uptime").split('.').next().and_then(|text| text.parse().ok()).unwrap_or(0),
        at,
    };
    match os::host::survey() {
        Some(host) => with_survey(stats, &host, mhz.into()),
        None => stats,
    }
}

/// Fills in what a host without `/proc` tells.
fn with_survey(stats: HostStats, host: &os::host::Survey, mhz: f64) -> HostStats {
    let cpus = host.cores.iter().enumerate().map(|(number, core)| CpuCore {
        name: format!("cpu{number}"),
        user: core.busy_percent,
        system: 0.0,
        idle: 100.0 - core.busy_percent,
        ticks: mhz * core.busy_percent / 100.0,
    });
    let (total, available) = (host.total_memory, host.available_memory);
    let memory =
        HostMemory { total, available, free: host.free_memory, used: total.saturating_sub(available) };
    HostStats { cpus: cpus.collect(), memory, uptime_s: host.uptime_s, ..stats }
}

/// Times of each core in ticks: user, nice, system, idle, and so on.
pub(super) type CoreTimes = BTreeMap<String, Vec<u64>>;

fn times(stat: &str) -> CoreTimes {
    let core = |line: &str| {
        let mut fields = line.split_whitespace();
        let name = fields.next().filter(|name| name.len() > 3 && name.starts_with("cpu"))?;
        // The last two are part of the first two.
        Some((name.to_owned(), fields.take(8).filter_map(|field| field.parse().ok()).collect()))
    };
    stat.lines().filter_map(core).collect()
}

/// Returns how much of each time has passed since an earlier reading.
pub(super) fn passed(now: &CoreTimes, before: &CoreTimes) -> CoreTimes {
    let none = Vec::new();
    let core = |(name, times): (&String, &Vec<u64>)| {
        let old = before.get(name).unwrap_or(&none).iter().chain(std::iter::repeat(&0));
        (name.clone(), times.iter().zip(old).map(|(now, old)| now.saturating_sub(*old)).collect())
    };
    now.iter().map(core).collect()
}

fn cpus(times: &CoreTimes, mhz: f64) -> Vec<CpuCore> {
    let core = |(name, times): (&String, &Vec<u64>)| {
        let time = |index: usize| times.get(index).copied().unwrap_or(0);
        let total: u64 = times.iter().sum();
        let percent = |time: u64| if total == 0 { 0.0 } else { time as f64 / total as f64 * 100.0 };
        let (user, system) = (percent(time(0) + time(1)), percent(time(2)));
        let ticks = (user + system) / 100.0 * mhz;
        CpuCore { name: name.clone(), user, system, idle: percent(time(3)), ticks }
    };
    times.iter().map(core).collect()
}

fn memory(meminfo: &str) -> HostMemory {
    let field = |name: &str| {
        let line = meminfo.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
        let kilobytes = line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
        kilobytes.unwrap_or(0) << 10
    };
    let (total, available, free) = (field("MemTotal"), field("MemAvailable"), field("MemFree"));
    let cached = field("Cached") + field("Buffers") + field("SReclaimable");
    HostMemory { total, available, free, used: total.saturating_sub(free + cached) }
}

/// Devices below `/dev` with the first place where each is mounted.
fn disks(mounts: &str) -> Vec<(&str, &str)> {
    let mut found: Vec<(&str, &str)> = Vec::new();
    for (device, place) in mounts.lines().filter_map(mount).filter(|(device, _)| device.starts_with("/dev/"))
    {
        if !found.iter().any(|(known, _)| *known == device) {
            found.push((device, place));
        }
    }
    found
}

/// Device and place of a line of `/proc/mounts`.
fn mount(line: &str) -> Option<(&str, &str)> {
    let mut fields = line.split_whitespace();
    Some((fields.next()?, fields.next()?))
}

fn of_mount((device, place): (&str, &str)) -> Option<DiskStats> {
    let found = disk(Path::new(place))?;
    Some(DiskStats { device: device.to_owned(), mount_point: place.to_owned(), ..found })
}

/// The file system that a directory is on.
fn of_directory(dir: &Path, mounts: &str) -> DiskStats {
    let around = mounts.lines().filter_map(mount).filter(|(_, place)| dir.starts_with(place));
    // Of two mounts at one place the later one is seen.
    let (device, place) = around.max_by_key(|(_, place)| place.len()).unwrap_or_default();
    let found = disk(dir).unwrap_or_default();
    DiskStats { device: device.to_owned(), mount_point: place.to_owned(), ..found }
}

/// Reads how full the file system of a directory is; `None` when the system does not say.
pub(crate) fn disk(dir: &Path) -> Option<DiskStats> {
    let found = rustix::fs::statvfs(dir).ok()?;
    let bytes = |blocks: u64| blocks.saturating_mul(found.f_frsize);
    let used = found.f_blocks.saturating_sub(found.f_bfree);
    Some(DiskStats {
        device: String::new(),
        mount_point: String::new(),
        size: bytes(found.f_blocks),
        used: bytes(used),
        available: bytes(found.f_bavail),
        used_percent: percent_used(used, found.f_bavail),
        inodes_percent: percent_used(found.f_files.saturating_sub(found.f_ffree), found.f_favail),
    })
}

/// As `df` counts: what is kept for the system is neither used nor free.
fn percent_used(used: u64, available: u64) -> f64 {
    let all = used as f64 + available as f64;
    if all == 0.0 { 0.0 } else { used as f64 / all * 100.0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cores_and_memory_are_read_from_proc() {
        let first = times("cpu 9 9 9 9\ncpu0 10 0 30 60 0 0 0 0 5 5\nintr 1\n");
        let core = |user, system, idle, ticks| CpuCore { name: "cpu0".to_owned(), user, system, idle, ticks };
        assert_eq!(cpus(&first, 1000.0), [core(10.0, 30.0, 60.0, 400.0)]);
        let second = times("cpu0 11 0 31 62 0 0 0 0 5 5\n");
        assert_eq!(cpus(&passed(&second, &first), 1000.0), [core(25.0, 25.0, 50.0, 500.0)]);
        let text = "MemTotal: 100 kB\nMemFree: 20 kB\nMemAvailable: 60 kB\nBuffers: 5 kB\nCached: 15 kB\n";
        let memory = memory(text);
        assert_eq!((memory.total, memory.available, memory.used), (102_400, 61_440, 61_440));
    }

    #[test]
    fn each_disk_is_found_once_and_a_directory_on_its_own() {
        let mounts = "proc /proc proc rw 0 0\n/dev/vda / ext4 rw 0 0\n/dev/vdb /srv ext4 rw 0 0\n\
                      /dev/vda /run/netns ext4 rw 0 0\n";
        assert_eq!(disks(mounts), [("/dev/vda", "/"), ("/dev/vdb", "/srv")]);
        let on = |dir: &str| of_directory(Path::new(dir), mounts).device;
        assert_eq!([on("/srv/nomad/alloc"), on("/srvice"), on("/var")], ["/dev/vdb", "/dev/vda", "/dev/vda"]);
    }

    #[test]
    fn blocks_kept_for_the_system_do_not_count() {
        // 252 GiB of which 49 are used, 42 available, and the rest kept.
        assert_eq!(percent_used(49, 42).floor(), 53.0);
        assert_eq!((percent_used(0, 0), percent_used(7, 0)), (0.0, 100.0));
    }
}
