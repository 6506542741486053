//! Cores and their speed.

use std::ops::RangeInclusive;

use crate::sources::{Sources, read, read_number};
use crate::{cpu_list, numa};

/// Assumed when no source knows the speed of a core, in MHz: the low end for ARM servers, whose guests are the usual case.
const GUESS_MHZ: u32 = 2_000;
/// Speeds for which the firmware is believed. Its tables often hold placeholders.
const PLAUSIBLE_MHZ: RangeInclusive<u32> = 400..=10_000;
/// Offset of "Current Speed" in the SMBIOS record of a processor (type 4).
const SMBIOS_CURRENT_SPEED: usize = 0x16;

/// The processors of a host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cpu {
    /// Name of the model; empty when the kernel does not tell.
    pub model: String,
    /// The cores that are online.
    pub cores: Vec<Core>,
}

/// One core, or one of its hardware threads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Core {
    /// The kernel's number.
    pub id: u32,
    /// NUMA node.
    pub numa: u32,
    /// Socket.
    pub socket: u32,
    /// Base speed in MHz; 0 if it is not known.
    pub base_mhz: u32,
    /// Highest speed in MHz; 0 if it is not known.
    pub max_mhz: u32,
    /// Speed in MHz where neither is known: what the firmware says, or a typical one.
    pub guess_mhz: u32,
}

impl Core {
    /// Returns the speed that counts.
    #[must_use]
    pub fn mhz(&self) -> u32 {
        [self.base_mhz, self.max_mhz, self.guess_mhz].into_iter().find(|mhz| *mhz > 0).unwrap_or(0)
    }
}

impl Cpu {
    /// Reads the processors of the host.
    pub(crate) fn read(sources: &Sources) -> Self {
        if let Some(host) = os::host::survey() {
            return Self::of_survey(host);
        }
        let info = read(&sources.proc, "cpuinfo").unwrap_or_default();
        let by_info = speeds(&info);
        let numa = numa::read(sources);
        let mut online = read(&sources.sys, "devices/system/cpu/online").map(|list| cpu_list::parse(&list));
        if online.as_ref().is_none_or(Vec::is_empty) {
            online = Some(by_info.iter().map(|(id, _)| *id).collect());
        }
        let core = |id: u32| {
            let dir = sources.sys.join(format!("devices/system/cpu/cpu{id}"));
            let khz = |file: &str| read_number(&dir, file).map_or(0, |khz| mhz(khz / 1_000));
            let now = by_info.iter().find(|(known, _)| *known == id).map_or(0, |(_, mhz)| *mhz);
            let max_mhz = khz("cpufreq/cpuinfo_max_freq");
            let base = khz("cpufreq/base_frequency");
            // What the kernel says about now is as good as a base speed where nothing scales.
            let base_mhz = if base == 0 && max_mhz == 0 { now } else { base };
            let known = base_mhz > 0 || max_mhz > 0;
            Core {
                id,
                numa: numa::node_of(&numa, id),
                socket: read_number(&dir, "topology/physical_package_id").map_or(0, mhz),
                base_mhz,
                max_mhz,
                guess_mhz: if known { 0 } else { firmware_mhz(sources, id).unwrap_or(GUESS_MHZ) },
            }
        };
        let cores = online.unwrap_or_default().into_iter().map(core).collect();
        Self { model: field(&info, "model name").unwrap_or_default(), cores }
    }

    fn of_survey(host: os::host::Survey) -> Self {
        let cores = (0..).zip(host.cores).map(|(id, core)| {
            let base_mhz = Some(mhz(core.mhz)).filter(|speed| PLAUSIBLE_MHZ.contains(speed)).unwrap_or(0);
            Core {
                id,
                numa: 0,
                socket: 0,
                base_mhz,
                max_mhz: 0,
                guess_mhz: if base_mhz == 0 { GUESS_MHZ } else { 0 },
            }
        });
        Self { model: host.model, cores: cores.collect() }
    }

    /// Returns the speed of all cores together, in MHz.
    #[must_use]
    pub fn total_mhz(&self) -> u64 {
        self.cores.iter().map(|core| u64::from(core.mhz())).sum()
    }
}

/// The attributes of a processor with two kinds of cores; none for any other. The kernel lists each kind of Intel's as a device,
/// and gives those of ARM different capacities.
pub(crate) fn hybrid_attributes(sources: &Sources, cpu: &Cpu) -> Vec<(String, String)> {
    let atoms = cpu_list::parse(&read(&sources.sys, "devices/cpu_atom/cpus").unwrap_or_default());
    let capacity =
        |core: &Core| read_number(&sources.sys, format!("devices/system/cpu/cpu{}/cpu_capacity", core.id));
    let least = cpu.cores.iter().filter_map(capacity).min();
    let is_slow =
        |core: &Core| if atoms.is_empty() { capacity(core) == least } else { atoms.contains(&core.id) };
    let (slow, fast): (Vec<Core>, Vec<Core>) = cpu.cores.iter().copied().partition(is_slow);
    let mut attributes = Vec::new();
    if !slow.is_empty() && !fast.is_empty() {
        for (kind, cores) in [("efficiency", slow), ("performance", fast)] {
            let speed = cores.iter().map(Core::mhz).max().unwrap_or(0);
            attributes.push((format!("cpu.numcores.{kind}"), cores.len().to_string()));
            attributes.push((format!("cpu.frequency.{kind}"), speed.to_string()));
        }
    }
    attributes
}

/// Returns the speed of a core according to ACPI, or else that of the first processor according to SMBIOS.
fn firmware_mhz(sources: &Sources, core: u32) -> Option<u32> {
    let is_plausible = |mhz: &u32| PLAUSIBLE_MHZ.contains(mhz);
    let nominal = read_number(&sources.sys, format!("devices/system/cpu/cpu{core}/acpi_cppc/nominal_freq"));

    nominal.map(mhz).filter(is_plausible).or_else(|| smbios_mhz(sources).filter(is_plausible))
}

/// Only root may read the record.
fn smbios_mhz(sources: &Sources) -> Option<u32> {
    let record = std::fs::read(sources.sys.join("firmware/dmi/entries/4-0/raw")).ok()?;
    let speed = record.get(SMBIOS_CURRENT_SPEED..)?.first_chunk()?;
    Some(u16::from_le_bytes(*speed).into())
}

fn mhz(number: u64) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

fn field(info: &str, name: &str) -> Option<String> {
    info.lines()
        .filter_map(|line| line.split_once(':'))
        .find(|(key, _)| key.trim() == name)
        .map(|(_, value)| value.trim().to_owned())
}

/// Returns number and present speed of each processor in `cpuinfo`.
fn speeds(info: &str) -> Vec<(u32, u32)> {
    let block = |block: &str| {
        let id = field(block, "processor")?.parse().ok()?;
        let speed = field(block, "cpu MHz").and_then(|mhz| mhz.parse::<f64>().ok()).unwrap_or(0.0);
        Some((id, speed as u32))
    };
    info.split("\n\n").filter_map(block).collect()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn host(files: &[(&str, &str)]) -> (tempfile::TempDir, Sources) {
        let dir = tempfile::tempdir().expect("directory");
        for (name, text) in files {
            let path = dir.path().join(name);
            fs::create_dir_all(path.parent().expect("parent")).expect("directory");
            fs::write(path, text).expect("file");
        }
        let at = |name: &str| dir.path().join(name);
        let sources = Sources { proc: at("proc"), sys: at("sys"), etc: at("etc"), ..Sources::default() };
        (dir, sources)
    }

    #[test]
    fn without_scaling_the_present_speed_counts() {
        let info = "processor\t: 0\nmodel name\t: AMD EPYC\ncpu MHz\t\t: 2596.124\n\n\
                    processor\t: 1\nmodel name\t: AMD EPYC\ncpu MHz\t\t: 2596.124\n";
        let (_dir, sources) = host(&[("proc/cpuinfo", info), ("sys/devices/system/cpu/online", "0-1\n")]);
        let cpu = Cpu::read(&sources);
        assert_eq!((cpu.model.as_str(), cpu.cores.len(), cpu.total_mhz()), ("AMD EPYC", 2, 5_192));
        assert_eq!(cpu.cores[1].base_mhz, 2_596);
    }

    #[test]
    fn base_speed_comes_before_the_highest_and_sockets_and_nodes_are_kept() {
        let (_dir, sources) = host(&[
            ("sys/devices/system/cpu/online", "0,2\n"),
            ("sys/devices/system/cpu/cpu0/cpufreq/base_frequency", "2400000\n"),
            ("sys/devices/system/cpu/cpu0/cpufreq/cpuinfo_max_freq", "4000000\n"),
            ("sys/devices/system/cpu/cpu2/cpufreq/cpuinfo_max_freq", "3000000\n"),
            ("sys/devices/system/cpu/cpu2/topology/physical_package_id", "1\n"),
            ("sys/devices/system/node/online", "0-1\n"),
            ("sys/devices/system/node/node0/cpulist", "0-1\n"),
            ("sys/devices/system/node/node1/cpulist", "2-3\n"),
        ]);
        let cpu = Cpu::read(&sources);
        let speeds: Vec<_> = cpu.cores.iter().map(|c| (c.id, c.numa, c.socket, c.mhz())).collect();
        assert_eq!(speeds, [(0, 0, 0, 2_400), (2, 1, 1, 3_000)]);
    }

    #[test]
    fn only_two_kinds_of_cores_are_told_apart() {
        let shown = |more: &[(&str, &str)]| {
            let mut files = vec![
                ("sys/devices/system/cpu/online", "0-1\n"),
                ("sys/devices/system/cpu/cpu0/cpufreq/base_frequency", "2400000\n"),
                ("sys/devices/system/cpu/cpu1/cpufreq/base_frequency", "1800000\n"),
            ];
            files.extend_from_slice(more);
            let (_dir, sources) = host(&files);
            let found = hybrid_attributes(&sources, &Cpu::read(&sources));
            found.iter().map(|(key, value)| format!("{key}={value}")).collect::<Vec<_>>().join(" ")
        };
        let hybrid = "cpu.numcores.efficiency=1 cpu.frequency.efficiency=1800 \
                      cpu.numcores.performance=1 cpu.frequency.performance=2400";
        let (first, second) =
            ("sys/devices/system/cpu/cpu0/cpu_capacity", "sys/devices/system/cpu/cpu1/cpu_capacity");
        assert_eq!(shown(&[("sys/devices/cpu_atom/cpus", "1\n")]), hybrid);
        assert_eq!(shown(&[(first, "1024\n"), (second, "400\n")]), hybrid);
        assert_eq!(shown(&[(first, "1024\n"), (second, "1024\n")]), "");
        assert_eq!(shown(&[]), "");
    }

    #[test]
    fn the_firmware_is_asked_when_the_kernel_knows_no_speed() {
        let speed = |acpi_mhz: &str, smbios_speed: &[u8]| {
            let record = "sys/firmware/dmi/entries/4-0/raw";
            let (dir, sources) = host(&[
                ("proc/cpuinfo", "processor\t: 0\nBogoMIPS\t: 243.75\n"),
                ("sys/devices/system/cpu/cpu0/acpi_cppc/nominal_freq", acpi_mhz),
                (record, ""),
            ]);
            fs::write(dir.path().join(record), [&[4; 22], smbios_speed].concat()).expect("record");
            Cpu::read(&sources).total_mhz()
        };

        assert_eq!(speed("3000\n", &2_500_u16.to_le_bytes()), 3_000);
        assert_eq!(speed("0\n", &2_500_u16.to_le_bytes()), 2_500);
        assert_eq!(speed("", &30_000_u16.to_le_bytes()), 2_000, "a placeholder");
        assert_eq!(speed("", &[9]), 2_000, "a truncated record");
    }

    #[test]
    fn an_unknown_speed_is_a_guess_and_says_so() {
        let (_dir, sources) = host(&[("proc/cpuinfo", "processor\t: 0\nBogoMIPS\t: 50.00\n")]);
        let cpu = Cpu::read(&sources);
        assert_eq!((cpu.cores[0].base_mhz, cpu.cores[0].guess_mhz, cpu.cores[0].mhz()), (0, 2_000, 2_000));
        assert_eq!(cpu.model, "");
    }
}
