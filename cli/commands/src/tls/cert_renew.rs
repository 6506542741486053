//! `tls cert renew`.

use std::path::PathBuf;

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;
use trust::authority_folder::AuthorityFolder;

/// Renew the CLI certificate
///
/// Run it on the first server, where 'nomadctl tls init' stored the CA key. It renews cli.pem in that directory for
/// another year, even if it has expired, and also the certificate that this CLI uses. Keys are not changed, and no
/// agent has to be running. Agents renew their own certificates automatically.
#[derive(clap::Args, Debug)]
pub(crate) struct CertRenewArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Folder with ca.pem and ca-key.pem
    #[arg(long, value_name = "dir", default_value = "/etc/nomadctl.d")]
    dir: PathBuf,
}

impl CertRenewArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let folder = AuthorityFolder::open(&self.dir).map_err(super::file::no_authority)?;
        let own = self.global.client_config(context.env)?.tls.client_cert;
        let mut files: Vec<PathBuf> =
            Some(self.dir.join("cli.pem")).filter(|file| file.exists()).into_iter().chain(own).collect();
        files.dedup();
        if files.is_empty() {
            return Err(CommandError::because(format!("{} has no cli.pem", self.dir.display())).hint(
                "Name a certificate with -client-cert, or make one with 'nomadctl tls cert create -cli'.",
            ));
        }
        for file in &files {
            folder.renew(file).map_err(CommandError::because)?;
            context.ui.print(&format!("==> Renewed {}", file.display()));
        }
        context
            .ui
            .print("    Wherever else it is used, replace the copies of the certificate and of ca.pem.");

        let files: Vec<_> = files.iter().map(|file| file.to_string_lossy()).collect();
        context.ui.document(&json!({ "Files": files }));
        Ok(Exit::OK)
    }
}
