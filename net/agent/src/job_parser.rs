//! The child process in which an agent parses a job file for a request.
//!
//! The evaluator counts its own steps, but cannot see what its libraries spend on syntax, YAML or patterns. Here the kernel
//! bounds memory and CPU time of the whole parse. The request goes to standard input; the job's JSON or the diagnostics come
//! back on standard output, as the exit code tells.
//! Limits: this bounds resources and is no sandbox. The child must use the system's allocator, since mimalloc reserves its
//! arena before the limit is set.

use std::io::{self, Write as _};
use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitCode, Stdio};

use http_api::{ParseJobError, ParseRequest};
use rustix::process::Signal;
use sandbox::own_limits::{self, Resource};
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

/// The first argument of the child; the second is its memory limit in bytes.
pub const SUBCOMMAND: &str = "job-parser";

const CPU_SECONDS: u64 = 5;
/// Largest answer in bytes: twice what a request may send back to register the job.
const MAX_ANSWER: usize = 64 << 20;
/// Exit code of a child that has written diagnostics.
const REFUSED: u8 = 2;

/// Returns the JSON of a job file, parsed within `memory` bytes. Dropping the future kills the child.
pub(crate) async fn parse(request: &ParseRequest, memory: usize) -> Result<Vec<u8>, ParseJobError> {
    let input = serde_json::to_vec(request).map_err(io::Error::from)?;
    let mut child = Command::new(os::process::own_program())
        .arg0("nomadctl")
        .args([SUBCOMMAND, &memory.to_string()])
        .env_clear()
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()?;

    let mut stdin = child.stdin.take().expect("standard input is piped");
    // If the child stops reading, its exit status says why.
    let _ = stdin.write_all(&input).await;
    drop((stdin, input));

    let output = child.wait_with_output().await?;
    match (output.status.code(), output.status.signal().and_then(Signal::from_named_raw)) {
        (Some(0), _) => Ok(output.stdout),
        (Some(code), _) if code == i32::from(REFUSED) => {
            Err(ParseJobError::Invalid(String::from_utf8_lossy(&output.stdout).into_owned()))
        }
        // Rust aborts when heap or stack run out.
        (_, Some(Signal::ABORT)) => Err(ParseJobError::Memory(memory)),
        (_, Some(Signal::XCPU)) => Err(ParseJobError::CpuTime(CPU_SECONDS)),
        _ => Err(io::Error::other(output.status.to_string()).into()),
    }
}

/// Runs the child.
pub fn main() -> ExitCode {
    limit_resources().and_then(|()| answer()).unwrap_or(ExitCode::FAILURE)
}

fn limit_resources() -> io::Result<()> {
    let memory = std::env::args().nth(2).and_then(|bytes| bytes.parse().ok());
    let memory = memory.ok_or(io::ErrorKind::InvalidInput)?;

    own_limits::make_expendable()?;
    own_limits::set_hard(Resource::Data, memory)?;
    // The hard limit lies above the soft one, so that SIGXCPU comes before SIGKILL.
    own_limits::set_hard(Resource::Cpu, CPU_SECONDS + 1)?;
    own_limits::set_soft(Resource::Cpu, CPU_SECONDS)
}

fn answer() -> io::Result<ExitCode> {
    let request: ParseRequest = serde_json::from_slice(io::read_to_string(io::stdin())?.as_bytes())?;
    let (text, code) = match job_json(request) {
        Ok(json) if json.len() > MAX_ANSWER => {
            (format!("Job too large; its JSON takes more than {MAX_ANSWER} bytes."), REFUSED)
        }
        Ok(json) => (json, 0),
        Err(diagnostics) => (diagnostics.to_one_line(), REFUSED),
    };

    let mut stdout = io::stdout().lock();
    stdout.write_all(text.as_bytes())?;
    stdout.flush()?;
    Ok(code.into())
}

fn job_json(request: ParseRequest) -> Result<String, jobspec::Diagnostics> {
    let mut draft = jobspec::parse_text(request.source, request.variables, uuid::Uuid::new_v4().as_u128())?;
    if request.canonicalize {
        draft.canonicalise();
    }
    Ok(draft.to_json().to_string())
}
