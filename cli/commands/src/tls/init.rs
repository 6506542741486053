//! `tls init`.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use api::{Address, Client, ClientConfig, Request};
use frontend::subcommands::one_thread;
use frontend::{CommandError, CommandResult, Context, Environment, Exit};
use serde_json::{Value, json};
use trust::redeem::{QUIC, Redeemed, redeem};
use wire::ca::{CaRequest, ClusterCa, JoinToken, LeafRequest, key_and_request};
use wire::{Region, Role};

use super::file;

/// Set up TLS certificates for this host
///
/// On the first server, it creates a certificate authority (CA), a server certificate and a CLI certificate. On every other
/// host, it takes a token from 'nomadctl tls token', creates a key that never leaves the host, and gets a certificate
/// for it. It then prints the tls block for the agent's configuration.
///
/// Back up ca.pem and ca-key.pem. If the directory already has these two files, their CA is used, which lets a
/// new host replace a lost first server.
#[derive(clap::Args, Debug)]
pub(crate) struct InitArgs {
    /// Token from 'nomadctl tls token'; leave it out on the first server
    #[arg(long, value_name = "token")]
    token: Option<String>,

    /// Region of the first server. Overrides NOMAD_REGION. Default: global
    #[arg(long, value_name = "region")]
    region: Option<String>,

    /// Directory to write the files to
    #[arg(long, value_name = "dir", default_value = ".")]
    dir: PathBuf,
}

impl InitArgs {
    pub(crate) fn run(self, context: &Context<'_>) -> CommandResult {
        let failed =
            |error: std::io::Error| CommandError::io(format!("Error making {}: {error}", self.dir.display()));
        std::fs::create_dir_all(&self.dir).map_err(failed)?;
        let dir = std::path::absolute(&self.dir).map_err(failed)?;
        let has_ca_key = match &self.token {
            Some(token) => {
                let token: JoinToken = token.parse().map_err(CommandError::because)?;
                one_thread()?.block_on(join(&token, &dir, context.env))?;
                false
            }
            None => {
                let region = self.region.as_deref().or_else(|| context.env.get("NOMAD_REGION"));
                found(region.unwrap_or("global"), &dir, &context.agent_host.addresses())?;
                true
            }
        };

        let result = json!({
            "CAFile": path(&dir, "ca.pem"), "CertFile": path(&dir, "agent.pem"), "KeyFile": path(&dir, "agent-key.pem"),
            "CAKeyFile": has_ca_key.then(|| path(&dir, "ca-key.pem")),
        });
        context.ui.report(&block(&dir, has_ca_key), &result);
        Ok(Exit::OK)
    }
}

/// Makes the first certificates, and an authority unless the folder has one.
fn found(region: &str, dir: &Path, addresses: &[IpAddr]) -> Result<(), CommandError> {
    let region = Region::new(region).map_err(CommandError::because)?;
    let now = SystemTime::now();
    let [own, own_key, trusted, key] =
        ["agent.pem", "agent-key.pem", "ca.pem", "ca-key.pem"].map(|name| path(dir, name));
    file::expect_absent(&[own.as_str(), own_key.as_str()])?;
    let is_kept = Path::new(&trusted).exists() && Path::new(&key).exists();
    let ca = if is_kept {
        trust::certificates::authority_in(&file::read(&trusted)?, &file::read(&key)?, &region).map_err(
            |reason| CommandError::because(format!("cannot sign with {key} for {trusted}: {reason}")),
        )?
    } else {
        let ca = ClusterCa::create(&CaRequest::default(), now).map_err(CommandError::caused_by)?;
        let pair = ca.to_pem();
        write(dir, "ca", &pair.cert_pem, &pair.key_pem)?;
        ca
    };
    for (name, role) in [("agent", Role::Server), ("cli", Role::Cli)] {
        if role == Role::Cli && is_kept && dir.join("cli.pem").exists() {
            continue;
        }
        let mut request = LeafRequest::new(role, region.clone());
        if role == Role::Server {
            // So that HTTPS works at the address of this host, too.
            request.additional_addresses = addresses.to_vec();
        }
        let pair = ca.issue(&request, now).map_err(CommandError::caused_by)?;
        write(dir, name, &pair.cert_pem, &pair.key_pem)?;
    }
    Ok(())
}

/// Has a key of this host certified by the server that made the token.
async fn join(token: &JoinToken, dir: &Path, env: &Environment) -> Result<(), CommandError> {
    // Looked for first, since the token is good for one certificate.
    let files = ["ca.pem", "agent.pem", "agent-key.pem"].map(|name| path(dir, name));
    file::expect_absent(&files.each_ref().map(String::as_str))
        .map_err(|error| error.hint("The token was not used. Give another folder with -dir."))?;
    let (key, request) = key_and_request().map_err(CommandError::caused_by)?;
    let Redeemed { certificate, ca, proof } = match token.address.strip_prefix(QUIC) {
        Some(address) => {
            let asked = redeem(address, token, &request).await;
            asked.map_err(|error| CommandError::failed(format!("Error asking for a certificate: {error}")))?
        }
        None => redeem_over_http(token, &request, env).await?,
    };
    let (certificate, ca) = (certificate.as_str(), ca.as_str());
    if !token.is_proof(&["certificate", certificate, ca], &proof) {
        return Err(CommandError::because(format!(
            "{} does not know the token: it is another server than made it",
            token.address
        )));
    }
    file::write_new((&path(dir, "ca.pem"), ca), 0o644)?;
    write(dir, "agent", certificate, &key)
}

async fn redeem_over_http(
    token: &JoinToken,
    request: &str,
    env: &Environment,
) -> Result<Redeemed, CommandError> {
    let address = Address::parse(&token.address).map_err(CommandError::because)?;
    let mut config = ClientConfig::new(address);
    config.connector = env.connector();
    // The server proves by the token who it is; there is no certificate yet to check it with.
    config.tls.skip_verify = true;
    let client = Client::new(config).map_err(CommandError::because)?;
    let body = json!({ "Token": token.id, "Request": request, "Proof": token.prove(&["request", request]) });
    let asked = client.json::<Value>(Request::put("/v1/tls/certificate", api::Query::default(), body)).await;
    let reply = asked.map_err(|error| CommandError::request("asking for a certificate", &error))?.value;
    let text = |name: &str| reply[name].as_str().unwrap_or_default().to_owned();
    Ok(Redeemed { certificate: text("Certificate"), ca: text("CA"), proof: text("Proof") })
}

fn path(dir: &Path, name: &str) -> String {
    // A backslash would begin an escape in HCL.
    dir.join(name).to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/")
}

fn write(dir: &Path, name: &str, cert: &str, key: &str) -> Result<(), CommandError> {
    let (cert_path, key_path) = (path(dir, &format!("{name}.pem")), path(dir, &format!("{name}-key.pem")));
    file::write_pair((&cert_path, cert), (&key_path, key))
}

/// Returns the text with the block to add to the agent's configuration.
fn block(dir: &Path, has_ca_key: bool) -> String {
    let mut lines = vec![format!("==> The certificates are in {}", dir.display())];
    lines.push(
        "    This belongs into the configuration of the agent:\n\ntls {\n  rpc         = true".to_owned(),
    );
    let mut keys = vec![("ca_file", "ca.pem"), ("cert_file", "agent.pem"), ("key_file", "agent-key.pem")];
    if has_ca_key {
        keys.push(("ca_key_file", "ca-key.pem"));
    }
    lines.extend(keys.into_iter().map(|(key, name)| format!("  {key:<11} = \"{}\"", path(dir, name))));
    lines.push("}".to_owned());
    if has_ca_key {
        lines.push("\n    'nomadctl tls token' then prints a token for each further host.".to_owned());
        lines.push(
            "    Keep a copy of ca.pem and ca-key.pem elsewhere: no host can join without them.".to_owned(),
        );
    }
    lines.join("\n")
}
