//! Errors and exit codes of commands.
//!
//! Purpose: one error for all commands, and the table of exit codes.
//! Limits: the message is for people and may change; scripts look at the kind and the exit code.

use serde_json::{Value, json};

use crate::ErrorKind;

/// The exit code of a command that ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exit(pub i32);

impl Exit {
    /// All is well.
    pub const OK: Exit = Exit(0);
    /// `job plan`: allocations would be created or destroyed.
    pub const PLAN_CHANGES: Exit = Exit(1);
    /// A deployment ended badly, or an evaluation did.
    pub const FAILED: Exit = Exit(1);
    /// `operator audit`: a rule is broken.
    pub const RULE_BROKEN: Exit = Exit(2);
    /// Not everything could be placed.
    pub const UNPLACED: Exit = Exit(2);
    /// `import`: something could not be taken over.
    pub const LEFT_OUT: Exit = Exit(2);
    /// There is no such command.
    pub const UNKNOWN_COMMAND: Exit = Exit(127);
    /// `job plan` could not plan, or `job validate` could not begin.
    pub const PLAN_FAILED: Exit = Exit(255);
}

/// The error of a failed command, with hints.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct CommandError {
    /// The kind of failure.
    pub kind: ErrorKind,
    /// The error message.
    pub message: String,
    /// Suggested remedies, one line each.
    pub hints: Vec<String>,
    /// The HTTP status with which an agent refused the request.
    pub status: Option<u16>,
    /// The exit code of the command.
    pub exit: Exit,
}

/// The result of a command.
pub type CommandResult = Result<Exit, CommandError>;

impl CommandError {
    /// A failure of a kind.
    #[must_use]
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> CommandError {
        CommandError { kind, message: message.into(), hints: Vec::new(), status: None, exit: Exit::FAILED }
    }

    /// A command that could not do what it was asked to.
    #[must_use]
    pub fn failed(message: impl Into<String>) -> CommandError {
        CommandError::new(ErrorKind::Failed, message)
    }

    /// A wrong flag or argument.
    #[must_use]
    pub fn usage(message: impl Into<String>) -> CommandError {
        CommandError::new(ErrorKind::Usage, message)
    }

    /// A file with errors in it.
    #[must_use]
    pub fn invalid(message: impl Into<String>) -> CommandError {
        CommandError::new(ErrorKind::Invalid, message)
    }

    /// A name that matches nothing.
    #[must_use]
    pub fn not_found(message: impl Into<String>) -> CommandError {
        CommandError::new(ErrorKind::NotFound, message)
    }

    /// A prefix that matches several objects.
    #[must_use]
    pub fn ambiguous(message: impl Into<String>) -> CommandError {
        CommandError::new(ErrorKind::Ambiguous, message)
    }

    /// An object that already exists, is locked, or has changed.
    #[must_use]
    pub fn conflict(message: impl Into<String>) -> CommandError {
        CommandError::new(ErrorKind::Conflict, message)
    }

    /// A local file that cannot be read or written.
    #[must_use]
    pub fn io(message: impl Into<String>) -> CommandError {
        CommandError::new(ErrorKind::Io, message)
    }

    /// A failed request with a message of its own.
    #[must_use]
    pub fn from_api(message: impl Into<String>, error: &api::ApiError) -> CommandError {
        CommandError { status: error.status(), ..CommandError::new(ErrorKind::of_request(error), message) }
    }

    /// A failure that needs no context: `Error: ` and the reason.
    #[must_use]
    pub fn because(reason: impl std::fmt::Display) -> CommandError {
        CommandError::failed(format!("Error: {reason}"))
    }

    /// The same for an error, followed by its causes.
    #[must_use]
    pub fn caused_by(error: impl std::error::Error) -> CommandError {
        CommandError::because(text::with_causes(&error))
    }

    /// A failed request, such as `Error querying jobs: …`, with hints for the common reasons.
    #[must_use]
    pub fn request(doing: &str, error: &api::ApiError) -> CommandError {
        const HTTPS: &str = "For HTTPS, copy ca.pem, cli.pem and cli-key.pem of 'nomadctl tls init' to ~/.config/nomadctl, or give \
                             -ca-cert, -client-cert and -client-key. An agent without tls { http = true } speaks http://.";
        let failed = CommandError::request_elsewhere(doing, error);
        match error {
            api::ApiError::Connect { .. } if error.is_refused() => failed.hint(
                "No agent listens there. Start one with 'nomadctl dev', or give -address or NOMAD_ADDR.",
            ),
            api::ApiError::Connect { failure: api::ConnectFailure::Tls(_), .. } => failed.hint(HTTPS),
            api::ApiError::Connect { failure: api::ConnectFailure::Proxy(_), .. } => {
                failed.hint("To connect without the proxy, add the agent's host to NO_PROXY.")
            }
            api::ApiError::Connect { failure: api::ConnectFailure::WrongName(_), .. } => failed.hint(
                "Use an address that the certificate has, or give one of its names with -tls-server-name.",
            ),
            api::ApiError::Status { status: 400, text, .. } if text.contains("to an HTTPS server") => {
                failed.hint("Begin -address or NOMAD_ADDR with https://.")
            }
            api::ApiError::Status { .. } if error.is_unknown_route() => {
                failed.hint("The agent or its servers may be too old for this command.")
            }
            api::ApiError::Alert { is_expired: true, .. } => failed.hint(
                "The command line's certificate has expired: 'nomadctl tls cert renew' on the first server renews it.",
            ).hint("If its dates are right, check the clock of the agent's host."),
            // An agent that asks for a certificate says so after the handshake.
            api::ApiError::Alert { is_expired: false, .. } => failed.hint(HTTPS),
            _ => failed,
        }
    }

    /// A failed request to another program than an agent, such as Vault: hints about agents would mislead.
    #[must_use]
    pub fn request_elsewhere(doing: &str, error: &api::ApiError) -> CommandError {
        CommandError::from_api(format!("Error {doing}: {error}"), error)
    }

    /// Adds a hint.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> CommandError {
        self.hints.push(hint.into());
        self
    }

    /// Returns the same failure as another kind.
    #[must_use]
    pub fn of_kind(self, kind: ErrorKind) -> CommandError {
        CommandError { kind, ..self }
    }

    /// Returns the same failure with another exit code.
    #[must_use]
    pub fn with_exit(self, exit: Exit) -> CommandError {
        CommandError { exit, ..self }
    }

    /// Returns the object that scripts get on stderr.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let mut object = json!({ "kind": self.kind, "message": self.message.trim(), "hints": self.hints });
        if let Some(status) = self.status {
            object["status"] = status.into();
        }
        object
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_route_hints_at_an_old_agent() {
        let hints = |text: &str| {
            let error = api::ApiError::Status { status: 404, kind: None, text: text.to_owned() };
            CommandError::request("asking", &error).hints
        };
        assert!(hints("")[0].contains("too old"));
        assert!(hints("job not found").is_empty());
    }

    #[test]
    fn only_an_agent_gets_hints_about_the_certificates_of_agents() {
        let (verb, url, reason) = ("Get".to_owned(), "https://host".to_owned(), "it ended".to_owned());
        let error = api::ApiError::Alert { verb, url, reason, is_expired: true };
        assert!(CommandError::request("asking", &error).hints[0].contains("tls cert renew"));
        assert!(CommandError::request_elsewhere("asking", &error).hints.is_empty());
    }
}
