//! The suites of `exec` and `raw_exec` on cgroup v2, in a small virtual machine: build machines have older hierarchies.
//!
//! Debian's kernel for clouds is fetched by apt and started on an initial file system made of this machine's programs and
//! the drivers' test binary. Everything is emulated, so that any machine can do it: a minute or two.
//!
//! `NOMADCTL_BINARY` names a program that is to be released: then the suites' tasks run under it, and its dev cluster runs
//! a task beyond its memory.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};

use crate::run::{root, stage};

const KERNEL: &str = "linux-image-cloud-amd64";
/// The programs that the tests' tasks run.
const PROGRAMS: [&str; 16] = [
    "sh", "sleep", "head", "tail", "cat", "ls", "id", "pwd", "env", "true", "tr", "stty", "grep", "setsid",
    "chmod", "rm",
];
/// Longest run, in seconds.
const LIMIT: &str = "900";

/// Moves everything from the initial file system, which cannot be the parent of a task's root, to one in memory.
const INIT: &str = "#!/bin/busybox sh
busybox() { /bin/busybox \"$@\"; }
busybox mount -t tmpfs -o size=80%,mode=755 none /new
busybox cp -a /usr /bin /sbin /lib /lib64 /etc /proc /sys /dev /tmp /root /new/
exec /bin/busybox switch_root /new /usr/bin/second
";
const SECOND: &str = "#!/bin/busybox sh
export PATH=/usr/bin:/usr/sbin HOME=/root
busybox mount -t proc none /proc
busybox mount -t sysfs none /sys
busybox mount -t devtmpfs none /dev
busybox mkdir -p /dev/pts /dev/shm
busybox mount -t devpts none /dev/pts
busybox mount -t tmpfs none /dev/shm
busybox mount -t tmpfs none /tmp
busybox mount -t cgroup2 none /sys/fs/cgroup
busybox ip link set lo up
cd /root
if [ -x /usr/bin/nomadctl ]; then export NOMADCTL_BINARY=/usr/bin/nomadctl; fi
tests exec_passes_the_suite </dev/null 2>&1
if [ -x /usr/bin/nomadctl ]; then agent 2>&1; fi
busybox poweroff -f
";
/// Has a dev cluster run a task that wants more memory than it may have, and tells what became of it.
const AGENT: &str = "#!/bin/busybox sh
nomadctl dev -servers 1 -clients 1 </dev/null >/tmp/dev 2>&1 &
until nomadctl node status | grep -q ready; do sleep 1; done
nomadctl job run -detach /root/job.hcl
until nomadctl operator api -X GET /v1/allocations | grep -q failed; do sleep 1; done
nomadctl alloc logs -job hog
nomadctl operator api -X GET /v1/allocations
";
const JOB: &str = r#"job "hog" {
  type = "batch"
  group "g" {
    restart { attempts = 0 }
    reschedule { attempts = 0 }
    task "t" {
      driver = "exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "cat /proc/self/cgroup; head -c 200000000 /dev/zero | tail"]
      }
      resources {
        cpu    = 100
        memory = 64
      }
    }
  }
}
"#;

/// Runs them; without the path of the drivers' test binary it is built.
pub(crate) fn cgroup2(args: &[&str]) -> Result<()> {
    let tests = match args {
        [] => {
            crate::test::build()?.remove("builtin").context("cargo has not built the tests of the drivers")?
        }
        [tests] => PathBuf::from(tests),
        _ => bail!("cgroup2 takes only the path of a test binary"),
    };
    let dir = root().join("target/cgroup2");
    fs::create_dir_all(&dir)?;
    let kernel = kernel(&dir)?;
    let released = std::env::var_os("NOMADCTL_BINARY").map(PathBuf::from);
    let disk = file_system(&dir, &tests, released.as_deref())?;
    let log = dir.join("log");
    let mut machine = Command::new("timeout");
    machine.args([LIMIT, "qemu-system-x86_64", "-accel", "tcg,thread=multi", "-cpu", "max", "-smp", "2"]);
    machine.args(["-m", "1500M", "-nographic", "-no-reboot", "-append", "console=ttyS0 quiet panic=-1"]);
    machine.arg("-kernel").arg(kernel).arg("-initrd").arg(disk);
    machine.stdin(Stdio::null()).stdout(fs::File::create(&log)?);
    stage("drivers on cgroup v2", &mut machine)?;
    let text = String::from_utf8_lossy(&fs::read(&log)?).into_owned();
    // Once in a group of its own and once without, and `exec`.
    ensure!(text.contains("3 passed; 0 failed"), "the suites do not pass on cgroup v2:\n{text}");
    let limited = text.contains("0::/") && text.contains("OOM Killed");
    ensure!(released.is_none() || limited, "the agent does not limit memory on cgroup v2:\n{text}");
    Ok(())
}

/// Returns the kernel, fetched when it is not there yet.
fn kernel(dir: &Path) -> Result<PathBuf> {
    let find = || -> Option<PathBuf> {
        let entries = fs::read_dir(dir.join("kernel/boot")).ok()?.flatten().map(|entry| entry.path());
        entries.into_iter().find(|path| path.to_string_lossy().contains("vmlinuz"))
    };
    if let Some(kernel) = find() {
        return Ok(kernel);
    }
    let depends = output(Command::new("apt-cache").args(["depends", KERNEL]))?;
    let package = depends.lines().find_map(|line| line.trim().strip_prefix("Depends: "));
    let package = package.with_context(|| format!("apt knows no {KERNEL}"))?;
    stage("fetch a kernel", Command::new("apt-get").args(["download", "--quiet", package]).current_dir(dir))?;
    let is_package = |path: &PathBuf| path.extension().is_some_and(|extension| extension == "deb");
    let file =
        fs::read_dir(dir)?.flatten().map(|entry| entry.path()).find(is_package).context("no package")?;
    stage("unpack it", Command::new("dpkg-deb").arg("--extract").arg(&file).arg(dir.join("kernel")))?;
    fs::remove_file(file)?;
    find().context("the package has no kernel")
}

/// Packs the tests, what they run and every library that these need.
fn file_system(dir: &Path, tests: &Path, released: Option<&Path>) -> Result<PathBuf> {
    let top = dir.join("root");
    if top.exists() {
        fs::remove_dir_all(&top)?;
    }
    for name in
        ["proc", "sys", "dev", "tmp", "new", "root", "etc", "usr/bin", "usr/sbin", "usr/lib", "usr/lib64"]
    {
        fs::create_dir_all(top.join(name))?;
    }
    for name in ["bin", "sbin", "lib", "lib64"] {
        symlink(format!("usr/{name}"), top.join(name))?;
    }
    fs::copy("/bin/busybox", top.join("usr/bin/busybox"))?;
    let mut needed = Vec::new();
    for (name, program) in [("tests", Some(tests)), ("nomadctl", released)] {
        let Some(program) = program else { continue };
        stage("strip it", Command::new("strip").arg("-o").arg(top.join("usr/bin").join(name)).arg(program))?;
        needed.push(program.to_path_buf());
    }
    for name in PROGRAMS {
        let found =
            fs::canonicalize(Path::new("/usr/bin").join(name)).with_context(|| format!("no {name}"))?;
        fs::copy(&found, top.join("usr/bin").join(name))?;
        needed.push(found);
    }
    for program in needed {
        let libraries = output(Command::new("ldd").arg(program))?;
        for library in libraries.split_whitespace().filter(|word| word.starts_with('/')) {
            let target = top.join(library.trim_start_matches('/'));
            fs::create_dir_all(target.parent().context("a directory")?)?;
            fs::copy(library, target)?;
        }
    }
    for name in ["passwd", "group"] {
        fs::copy(Path::new("/etc").join(name), top.join("etc").join(name))?;
    }
    fs::write(top.join("root/job.hcl"), JOB)?;
    for (name, script) in [("init", INIT), ("usr/bin/second", SECOND), ("usr/bin/agent", AGENT)] {
        fs::write(top.join(name), script)?;
        fs::set_permissions(top.join(name), fs::Permissions::from_mode(0o755))?;
    }
    let disk = dir.join("disk");
    let pack = "find . | busybox cpio -o -H newc 2>/dev/null | gzip -1 > ../disk";
    stage("pack the file system", Command::new("sh").args(["-c", pack]).current_dir(top))?;
    Ok(disk)
}

fn output(command: &mut Command) -> Result<String> {
    let output = command.stderr(Stdio::inherit()).output()?;
    ensure!(output.status.success(), "{:?} failed", command.get_program());
    Ok(String::from_utf8(output.stdout)?)
}
