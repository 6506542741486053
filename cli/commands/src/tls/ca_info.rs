//! `tls ca info`.

use frontend::format::KeyValue;
use frontend::{CommandResult, Context, Exit};

use super::file;

/// Show the details of a CA certificate
#[derive(clap::Args, Debug)]
pub(crate) struct CaInfoArgs {
    /// Path of the certificate file
    #[arg(value_name = "file")]
    file: String,
}

impl CaInfoArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let info = file::read_certificate(&self.file)?;
        let text = KeyValue::new()
            .add("Serial Number", &info.serial_number)
            .add("Issuer CN", &info.issuer_common_name)
            .add("Common Name", &info.common_name)
            .add("Expiry Date", file::expiry(&info, context.clock))
            .add("Permitted DNS Domains", info.permitted_domains.join(", "))
            .render();
        context.ui.report(&text, &file::document(&info, context.clock));
        Ok(Exit::OK)
    }
}
