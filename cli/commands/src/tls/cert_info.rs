//! `tls cert info`.

use frontend::format::KeyValue;
use frontend::{CommandResult, Context, Exit};

use super::file;

/// Show the details of a certificate
#[derive(clap::Args, Debug)]
pub(crate) struct CertInfoArgs {
    /// Path of the certificate file
    #[arg(value_name = "file")]
    file: String,
}

impl CertInfoArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let info = file::read_certificate(&self.file)?;
        let addresses: Vec<String> = info.addresses.iter().map(ToString::to_string).collect();
        let text = KeyValue::new()
            .add("Serial Number", &info.serial_number)
            .add("Issuer CN", &info.issuer_common_name)
            .add("Common Name", &info.common_name)
            .add("Expiry Date", file::expiry(&info, context.clock))
            .add("DNS Names", info.dns_names.join(", "))
            .add("IP Addresses", addresses.join(", "))
            .render();
        context.ui.report(&text, &file::document(&info, context.clock));
        Ok(Exit::OK)
    }
}
