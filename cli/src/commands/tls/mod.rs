//! TLS certificates.

mod ca_create;
mod ca_export;
mod ca_info;
mod ca_rotate;
mod ca_rotate_files;
mod cert_create;
mod cert_info;
mod cert_renew;
mod file;
mod init;
mod token;

use crate::CommandResult;
use crate::commands::runtime;
use crate::context::Context;

/// What can be done with certificates.
#[derive(clap::Subcommand, Debug)]
pub(super) enum TlsCommand {
    Init(init::InitArgs),
    Token(token::TokenArgs),
    /// Certificate authorities
    #[command(subcommand)]
    Ca(CaCommand),
    /// Certificates of agents and command lines
    #[command(subcommand)]
    Cert(CertCommand),
}

/// What can be done with certificate authorities.
#[derive(clap::Subcommand, Debug)]
pub(super) enum CaCommand {
    Create(Box<ca_create::CaCreateArgs>),
    Info(ca_info::CaInfoArgs),
    Export(ca_export::CaExportArgs),
    Rotate(ca_rotate::CaRotateArgs),
}

/// What can be done with certificates.
#[derive(clap::Subcommand, Debug)]
pub(super) enum CertCommand {
    Create(cert_create::CertCreateArgs),
    Info(cert_info::CertInfoArgs),
    Renew(Box<cert_renew::CertRenewArgs>),
}

impl TlsCommand {
    pub(crate) fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            TlsCommand::Init(args) => args.run(context),
            TlsCommand::Token(args) => runtime::one_thread()?.block_on(args.run(context)),
            TlsCommand::Ca(CaCommand::Create(args)) => args.run(context),
            TlsCommand::Ca(CaCommand::Info(args)) => args.run(context),
            TlsCommand::Ca(CaCommand::Export(args)) => runtime::one_thread()?.block_on(args.run(context)),
            TlsCommand::Ca(CaCommand::Rotate(args)) => runtime::one_thread()?.block_on(args.run(context)),
            TlsCommand::Cert(CertCommand::Create(args)) => args.run(context),
            TlsCommand::Cert(CertCommand::Renew(args)) => args.run(context),
            TlsCommand::Cert(CertCommand::Info(args)) => args.run(context),
        }
    }
}
