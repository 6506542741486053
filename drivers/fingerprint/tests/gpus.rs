//! GPUs of hosts that have some: NVIDIA's by a library built from `testdata/nvml`, AMD's by files.

use std::fmt::Write;
use std::fs;
use std::path::Path;
use std::process::Command;

use expect_test::{Expect, expect};
use fingerprint::Sources;
use fingerprint::gpu::{GpuSettings, Gpus, groups};
use primitives::TypedValue;

/// A host with both kinds, with the files of its kernel that say something of them.
struct Host {
    dir: tempfile::TempDir,
}

impl Host {
    fn new() -> Self {
        Self { dir: tempfile::tempdir().expect("directory") }
    }

    fn sources(&self) -> Sources {
        Sources {
            sys: self.dir.path().join("sys"),
            nvml: self.dir.path().join("fake.so"),
            ..Sources::default()
        }
    }

    fn write(&self, file: &str, text: &str) {
        let path = self.dir.path().join("sys").join(file);
        fs::create_dir_all(path.parent().expect("parent")).expect("directory");
        fs::write(path, text).expect("file");
    }

    fn build_library(&self, flags: &[&str]) {
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/nvml/fake.c");
        let mut build = Command::new("cc");
        build.args(["-shared", "-fPIC", "-o"]).arg(self.sources().nvml).arg(source).args(flags);
        assert!(build.status().expect("cc, which linking needs, too").success());
    }

    /// A card of AMD's at `bus`, as `card<number>`.
    fn add_amd(&self, number: u32, bus: &str, unique: &str) {
        let device = format!("bus/pci/devices/{bus}");
        for (file, text) in [
            ("vendor", "0x1002\n"),
            ("device", "0x74a1\n"),
            ("product_name", "AMD Instinct MI300X\n"),
            ("unique_id", unique),
            ("uevent", &format!("DRIVER=amdgpu\nPCI_SLOT_NAME={bus}\n")),
            ("numa_node", "1\n"),
            ("mem_info_vram_total", "206141652992\n"),
            ("mem_info_vram_used", "297795584\n"),
            ("gpu_busy_percent", "12\n"),
            ("pp_dpm_sclk", "0: 132Mhz *\n1: 2100Mhz\n"),
            ("hwmon/hwmon4/power1_cap", "750000000\n"),
            ("hwmon/hwmon4/power1_average", "141000000\n"),
            ("hwmon/hwmon4/temp1_input", "38500\n"),
            (&format!("drm/card{number}/dev"), ""),
            (&format!("drm/renderD{}/dev", 128 + number), ""),
        ] {
            self.write(&format!("{device}/{file}"), text);
        }
        let card = self.dir.path().join(format!("sys/class/drm/card{number}"));
        fs::create_dir_all(&card).expect("directory");
        let target = self.dir.path().join("sys").join(device);
        std::os::unix::fs::symlink(target, card.join("device")).expect("link");
    }
}

/// Shows the groups that nodes announce, the files of each GPU, and how busy they are.
fn check(host: &Host, nvidia: GpuSettings, expected: &Expect) {
    let gpus = Gpus::new(nvidia, GpuSettings::default(), host.sources());
    let found = gpus.find();
    let mut text = String::new();
    let value = |value: &TypedValue| match value {
        TypedValue::Bool(flag) => flag.to_string(),
        TypedValue::Text(text) => text.to_string(),
        TypedValue::Int(number, unit) => format!("{number} {unit}").trim_end().to_owned(),
        TypedValue::Float(number, unit) => format!("{number} {unit}"),
    };
    for group in groups(&found) {
        let attributes = group.attributes.iter().map(|(key, found)| format!("{key}={}", value(found)));
        let attributes: Vec<String> = attributes.collect();
        writeln!(text, "{}/{}/{}", group.vendor, group.device_type, group.name).expect("text");
        writeln!(text, "  {}", attributes.join(", ")).expect("text");
        for instance in group.instances {
            let gpu = found.iter().find(|gpu| gpu.id == *instance.id).expect("known");
            let own: Vec<&str> = gpu
                .files
                .iter()
                .map(String::as_str)
                .filter(|file| !file.starts_with("/dev/nvidia-u"))
                .collect();
            writeln!(text, "  {} at {} {own:?}", instance.id, instance.pci_bus).expect("text");
        }
    }
    for usage in gpus.usage(&found).iter().take(1) {
        for reading in &usage.readings {
            let of = reading.of.map(|of| format!(" / {of}")).unwrap_or_default();
            writeln!(text, "{}: {}{of} {}", reading.name, reading.value, reading.unit).expect("text");
        }
    }
    expected.assert_eq(&text);
}

#[test]
fn nvidias_are_told_by_their_driver_and_divided_ones_come_in_parts() {
    let host = Host::new();
    host.build_library(&[]);
    host.write("bus/pci/devices/0000:3b:00.0/numa_node", "0\n");
    host.write("bus/pci/devices/0000:5e:00.0/numa_node", "1\n");
    host.write("bus/pci/devices/0000:af:00.0/numa_node", "1\n");
    check(
        &host,
        GpuSettings::default(),
        &expect![[r#"
        nvidia/gpu/NVIDIA A100-SXM4-40GB MIG 3g.20gb
          bar1=262144 MiB, cores_clock=1980 MHz, cuda_cores=16896, display_state=Disabled, driver_version=570.86.15, memory=20096 MiB, memory_clock=3201 MHz, numa_node=1, pci_bandwidth=63008 MB/s, persistence_mode=Enabled, power=700 W
          MIG-00000000-0000-0000-0000-00000000000a at 00000000:AF:00.0 []
          MIG-00000000-0000-0000-0000-00000000000b at 00000000:AF:00.0 []
        nvidia/gpu/NVIDIA H200
          bar1=262144 MiB, cores_clock=1980 MHz, cuda_cores=16896, display_state=Disabled, driver_version=570.86.15, memory=143771 MiB, memory_clock=3201 MHz, pci_bandwidth=63008 MB/s, persistence_mode=Enabled, power=700 W
          GPU-00000000-0000-0000-0000-000000000001 at 00000000:3B:00.0 ["/dev/nvidia0"]
          GPU-00000000-0000-0000-0000-000000000002 at 00000000:5E:00.0 ["/dev/nvidia1"]
        Memory state: 512 / 143771 MiB
        BAR1 buffer state: 1 / 262144 MiB
        GPU utilization: 97 %
        Memory utilization: 41 %
        Temperature: 34 C
        Power usage: 76 / 700 W
    "#]],
    );
    let ignored = ["GPU-00000000-0000-0000-0000-000000000001", "MIG-"].map(str::to_owned).to_vec();
    check(
        &host,
        GpuSettings { ignored, ..GpuSettings::default() },
        &expect![[r#"
            nvidia/gpu/NVIDIA H200
              bar1=262144 MiB, cores_clock=1980 MHz, cuda_cores=16896, display_state=Disabled, driver_version=570.86.15, memory=143771 MiB, memory_clock=3201 MHz, numa_node=1, pci_bandwidth=63008 MB/s, persistence_mode=Enabled, power=700 W
              GPU-00000000-0000-0000-0000-000000000002 at 00000000:5E:00.0 ["/dev/nvidia1"]
            Memory state: 0 / 143771 MiB
            BAR1 buffer state: 1 / 262144 MiB
            GPU utilization: 0 %
            Memory utilization: 0 %
            Temperature: 34 C
            Power usage: 76 / 700 W
        "#]],
    );
}

#[test]
fn amds_are_read_from_the_kernel() {
    let host = Host::new();
    host.add_amd(1, "0000:26:00.0", "8cf4e5a2ba4d1c3e\n");
    host.add_amd(0, "0000:0c:00.0", "");
    check(
        &host,
        GpuSettings::default(),
        &expect![[r#"
        amd/gpu/AMD Instinct MI300X
          cores_clock=2100 MHz, memory=196592 MiB, numa_node=1, power=750 W
          0000:0c:00.0 at 0000:0c:00.0 ["/dev/kfd", "/dev/dri/card0", "/dev/dri/renderD128"]
          GPU-8cf4e5a2ba4d1c3e at 0000:26:00.0 ["/dev/kfd", "/dev/dri/card1", "/dev/dri/renderD129"]
        Memory state: 284 / 196592 MiB
        GPU utilization: 12 %
        Temperature: 38 C
        Power usage: 141 / 750 W
    "#]],
    );
}

#[test]
fn a_host_without_any_has_none() {
    check(&Host::new(), GpuSettings::default(), &expect![""]);
}

#[test]
fn cards_that_cannot_work_are_unhealthy() {
    let host = Host::new();
    host.build_library(&["-DAILING=1"]);
    let found = Gpus::new(GpuSettings::default(), GpuSettings::default(), host.sources()).find();
    let troubles: Vec<_> = found.iter().map(|gpu| &gpu.trouble).collect();
    assert_eq!(
        troubles,
        ["", "its memory has uncorrectable ECC errors", "it is in MIG mode without instances"]
    );
}

#[test]
fn the_parts_of_an_ignored_card_are_ignored() {
    let host = Host::new();
    host.build_library(&[]);
    let nvidia = GpuSettings { ignored: vec!["GPU-".to_owned()], ..GpuSettings::default() };
    assert_eq!(Gpus::new(nvidia, GpuSettings::default(), host.sources()).find(), []);
}

#[test]
fn a_model_has_the_memory_of_its_smallest_card() {
    let host = Host::new();
    host.add_amd(0, "0000:0c:00.0", "a");
    host.add_amd(1, "0000:26:00.0", "b");
    host.write("bus/pci/devices/0000:26:00.0/mem_info_vram_total", "8589934592");
    let found = Gpus::new(GpuSettings::default(), GpuSettings::default(), host.sources()).find();
    assert_eq!(groups(&found)[0].attributes["memory"], TypedValue::Int(8192, "MiB".into()));
}
