//! One session, from its first key to the exit code.

use std::time::Duration;

use api::{ExecError, ExecInput, ExecOutput, ExecReceiver, ExecSender};
use os::terminal::{RawMode, Resizes};

use super::SessionArgs;
use super::flags::Manner;
use crate::Context;
use crate::{CommandError, CommandResult, Exit};

/// The interval between keep-alive messages to the agent.
const SIGN: Duration = Duration::from_secs(10);

/// Connects this process with a command and returns its exit code.
pub async fn run_session(
    (mut sender, receiver): (ExecSender, ExecReceiver),
    args: &SessionArgs,
    terminal: bool,
    context: &Context<'_>,
) -> CommandResult {
    let mut manner = args.manner(terminal)?;
    let failed =
        |error: &dyn std::fmt::Display| CommandError::failed(format!("failed to exec into task: {error}"));
    let raw = if manner.raw { Some(RawMode::enter().map_err(|error| failed(&error))?) } else { None };
    let ended = tokio::select! {
        // Typing the way out is no failure, and there is no exit code either.
        () = listen(&mut sender, &mut manner, context) => Ok(0),
        code = print(receiver, context) => code,
    };
    drop(raw);
    ended.map(Exit).map_err(|error| failed(&error))
}

/// Passes input and sizes on; returns only when the person at the terminal ends the session.
async fn listen(sender: &mut ExecSender, manner: &mut Manner, context: &Context<'_>) {
    let mut input = manner.interactive.then(|| context.ui.stream_input());
    let mut resized = if manner.raw { Resizes::watch() } else { None };
    let mut next = match (&input, size().filter(|_| manner.raw)) {
        (None, _) => Some(ExecInput::End),
        (Some(_), size) => size,
    };
    loop {
        if let Some(next) = next.take()
            && sender.send(next).await.is_err()
        {
            // The other direction knows why.
            return std::future::pending().await;
        }
        next = tokio::select! {
            typed = async { input.as_mut().expect("the branch is on with input only").recv().await },
                if input.is_some() => match typed {
                    Some(typed) => {
                        let typed = manner.escape.take(&typed);
                        if typed.ends {
                            return;
                        }
                        Some(ExecInput::Data(typed.keys))
                    }
                    None => {
                        input = None;
                        Some(ExecInput::End)
                    }
                },
            Some(()) = async { resized.as_mut()?.changed().await }, if resized.is_some() => size(),
            () = tokio::time::sleep(SIGN) => Some(ExecInput::Alive),
        };
    }
}

/// Returns the size of the terminal, as the command is told it.
fn size() -> Option<ExecInput> {
    os::terminal::size().map(|size| ExecInput::Size { rows: size.rows, columns: size.columns })
}

async fn print(mut receiver: ExecReceiver, context: &Context<'_>) -> Result<i32, ExecError> {
    loop {
        match receiver.next().await? {
            ExecOutput::Stdout(bytes) => context.ui.raw_out(&bytes),
            ExecOutput::Stderr(bytes) => context.ui.raw_err(&bytes),
            ExecOutput::Exited(code) => return Ok(code),
        }
        if context.ui.is_closed() {
            return Ok(0);
        }
    }
}
