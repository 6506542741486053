//! Fingerprint of `qemu`, with its version.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::process::Stdio;
use std::time::Duration;

use driver::Fingerprint;
use parking_lot::Mutex;

use crate::program::{self, ProgramFile};

/// Kinds of machines whose emulator is asked, after that of the host's own kind. Any of them makes the driver work: jobs
/// name theirs.
const KINDS: [&str; 7] = ["x86_64", "aarch64", "i386", "arm", "riscv64", "ppc64", "s390x"];
/// The timeout for QEMU to print its version.
const ANSWER: Duration = Duration::from_secs(10);

/// The last answer, so that QEMU is started once and not twice a minute.
static KNOWN: Mutex<Option<(ProgramFile, String)>> = Mutex::new(None);

/// Returns the driver's state.
pub(super) async fn fingerprint(name: &str) -> Fingerprint {
    let Some(program) = emulator(std::env::consts::ARCH, program::find) else {
        return Fingerprint::undetected("no emulator (qemu-system-x86_64 or another one) in PATH");
    };
    let known = KNOWN.lock().clone();
    let version = match known {
        Some((same, version)) if same == program => version,
        _ => match ask(&program).await {
            Some(version) => version,
            None => {
                let program = program.0.display();
                return Fingerprint::undetected(&format!("{program} does not say its version"));
            }
        },
    };
    let mut found = Fingerprint::healthy(name);
    found.attributes.insert(format!("driver.{name}.version"), version);
    let path = std::env::var_os("PATH").unwrap_or_default();
    found.attributes.insert(format!("driver.{name}.emulators"), installed(&path));
    found
}

/// Finds the emulator of the host's own kind of machine, or else any other.
fn emulator<T>(host: &str, find: impl Fn(&str) -> Option<T>) -> Option<T> {
    std::iter::once(host).chain(KINDS).find_map(|kind| find(&format!("qemu-system-{kind}")))
}

/// The kinds of machines that have an emulator in a search path, joined by commas.
fn installed(path: &OsStr) -> String {
    let files = std::env::split_paths(path).flat_map(std::fs::read_dir).flatten().flatten();
    let kinds: BTreeSet<String> = files
        .filter_map(|file| file.file_name().to_str()?.strip_prefix("qemu-system-").map(str::to_owned))
        .collect();
    Vec::from_iter(kinds).join(",")
}

async fn ask(program: &ProgramFile) -> Option<String> {
    let mut command = tokio::process::Command::new(&program.0);
    let output = command.arg("--version").stdin(Stdio::null()).kill_on_drop(true).output();
    let output = tokio::time::timeout(ANSWER, output).await.ok()?.ok()?;
    let version = version(&String::from_utf8_lossy(&output.stdout))?;
    *KNOWN.lock() = Some((program.clone(), version.clone()));
    Some(version)
}

/// Reads `QEMU emulator version 7.2.22 (…)`.
pub(super) fn version(text: &str) -> Option<String> {
    let rest = text.split_once("version ")?.1;
    let end = rest.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(rest.len());
    Some(rest[..end].to_owned()).filter(|version| !version.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn installed_emulators_are_listed_once_each() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["qemu-system-x86_64", "qemu-img", "qemu-system-i386"] {
            std::fs::write(dir.path().join(name), "").unwrap();
        }
        let path =
            std::env::join_paths([dir.path(), dir.path().join("missing").as_path(), dir.path()]).unwrap();
        assert_eq!(installed(&path), "i386,x86_64");
    }

    #[test]
    fn any_emulator_will_do_and_that_of_the_host_comes_first() {
        let (arm, x86) = ("qemu-system-aarch64", "qemu-system-x86_64");
        let found = |host: &str, installed: &[&'static str]| {
            emulator(host, |name| installed.iter().copied().find(|one| *one == name))
        };
        assert_eq!(found("aarch64", &[arm]), Some(arm));
        assert_eq!(found("aarch64", &[x86, arm]), Some(arm));
        assert_eq!(found("x86_64", &[arm]), Some(arm));
        assert_eq!(found("aarch64", &[]), None);
    }
}
