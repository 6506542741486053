//! Errors and exit codes of commands.
//!
//! Purpose: one error for all commands, and the table of exit codes.
//! Limits: the message is for people and goes to stderr; scripts look at the code.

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
}

/// The kind of a failure; each has one exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The command could not do what it was asked to.
    Failed,
    /// `job plan` could not plan, or `job validate` could not begin.
    Plan,
    /// There is no such command.
    UnknownCommand,
}

impl ErrorKind {
    /// Returns the exit code.
    #[must_use]
    pub fn exit_code(self) -> i32 {
        match self {
            ErrorKind::Failed => 1,
            ErrorKind::Plan => 255,
            ErrorKind::UnknownCommand => 127,
        }
    }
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
}

/// The result of a command.
pub type CommandResult = Result<Exit, CommandError>;

impl CommandError {
    /// A failure of a kind.
    #[must_use]
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> CommandError {
        CommandError { kind, message: message.into(), hints: Vec::new() }
    }

    /// A command that could not do what it was asked to.
    #[must_use]
    pub fn failed(message: impl Into<String>) -> CommandError {
        CommandError::new(ErrorKind::Failed, message)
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
            api::ApiError::Status { status: 400, text } if text.contains("to an HTTPS server") => {
                failed.hint("Begin -address or NOMAD_ADDR with https://.")
            }
            api::ApiError::Alert { is_expired: true, .. } => failed.hint(
                "The command line's certificate has expired: 'nomadctl tls cert renew' on the first server renews it.",
            ),
            // An agent that asks for a certificate says so after the handshake.
            api::ApiError::Alert { is_expired: false, .. } => failed.hint(HTTPS),
            _ => failed,
        }
    }

    /// A failed request to another program than an agent, such as Vault: hints about agents would mislead.
    #[must_use]
    pub fn request_elsewhere(doing: &str, error: &api::ApiError) -> CommandError {
        CommandError::failed(format!("Error {doing}: {error}"))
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
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_agent_gets_hints_about_the_certificates_of_agents() {
        let (verb, url, reason) = ("Get".to_owned(), "https://host".to_owned(), "it ended".to_owned());
        let error = api::ApiError::Alert { verb, url, reason, is_expired: true };
        assert!(CommandError::request("asking", &error).hints[0].contains("tls cert renew"));
        assert!(CommandError::request_elsewhere("asking", &error).hints.is_empty());
    }
}
