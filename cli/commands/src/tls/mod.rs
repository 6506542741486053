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

use frontend::subcommands;

subcommands! {
    /// The subcommands of `tls`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum TlsCommand {
        Init(init::InitArgs),
        Token(token::TokenArgs),
        /// Work with certificate authorities (CAs)
        #[command(subcommand)]
        Ca(CaCommand),
        /// Work with the certificates of agents and the CLI
        #[command(subcommand)]
        Cert(CertCommand),
    }
}

subcommands! {
    /// The subcommands of `tls ca`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum CaCommand {
        Create(Box<ca_create::CaCreateArgs>),
        Info(ca_info::CaInfoArgs),
        Export(ca_export::CaExportArgs),
        Rotate(ca_rotate::CaRotateArgs),
    }
}

subcommands! {
    /// The subcommands of `tls cert`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum CertCommand {
        Create(cert_create::CertCreateArgs),
        Info(cert_info::CertInfoArgs),
        Renew(Box<cert_renew::CertRenewArgs>),
    }
}
