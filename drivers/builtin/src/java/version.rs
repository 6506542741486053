//! The version of a host's Java.

use std::collections::BTreeMap;
use std::fs;
use std::process::Stdio;
use std::time::Duration;

use parking_lot::Mutex;

use crate::program::ProgramFile;

/// The timeout for Java to print its version.
const ANSWER: Duration = Duration::from_secs(10);

/// The version information that Java prints.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Version {
    /// For example `17.0.15`.
    pub(super) version: String,
    /// The library; empty while it is not known.
    pub(super) runtime: String,
    /// The machine; empty while it is not known.
    pub(super) vm: String,
}

/// Answers of this process, so that a Java is started once and not twice a minute.
static KNOWN: Mutex<BTreeMap<ProgramFile, Version>> = Mutex::new(BTreeMap::new());

/// Returns what is known of a Java without starting it: an earlier answer, or the version that is written beside it.
pub(super) fn quick(program: &ProgramFile) -> Option<Version> {
    if let Some(known) = KNOWN.lock().get(program) {
        return Some(known.clone());
    }
    let home = program.0.parent()?.parent()?;
    release(&fs::read_to_string(home.join("release")).ok()?)
}

/// Returns whether a Java has answered in this process.
pub(super) fn has_answered(program: &ProgramFile) -> bool {
    KNOWN.lock().contains_key(program)
}

/// Starts a Java to hear who it is; the answer is kept.
///
/// # Errors
/// Text that says what went wrong.
pub(super) async fn ask(program: &ProgramFile) -> Result<Version, String> {
    let (file, _) = program;
    let output =
        tokio::process::Command::new(file).arg("-version").stdin(Stdio::null()).kill_on_drop(true).output();
    let failed = |reason: String| format!("cannot run {} -version: {reason}", file.display());
    let output = tokio::time::timeout(ANSWER, output).await.map_err(|_| failed("no answer".to_owned()))?;
    let output = output.map_err(|error| failed(error.to_string()))?;
    let version = answer(&String::from_utf8_lossy(&output.stderr));
    let version = version.ok_or_else(|| failed("the answer has no version".to_owned()))?;
    KNOWN.lock().insert(program.clone(), version.clone());
    Ok(version)
}

/// Reads what `java -version` prints.
pub(super) fn answer(text: &str) -> Option<Version> {
    let mut lines = text.lines().filter(|line| !line.starts_with("Picked up ")).map(str::trim);
    let version = lines.next()?.split('"').nth(1)?.to_owned();
    let mut next = || lines.next().unwrap_or_default().to_owned();
    Some(Version { version, runtime: next(), vm: next() })
}

/// Reads the `release` file of a Java.
pub(super) fn release(text: &str) -> Option<Version> {
    let line = text.lines().find_map(|line| line.strip_prefix("JAVA_VERSION="))?;
    Some(Version { version: line.trim_matches('"').to_owned(), ..Version::default() })
}
