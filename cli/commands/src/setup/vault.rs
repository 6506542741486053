//! `setup vault`.

use api::{ApiError, Method, Query, Request};
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::{Value, json};

use super::report::Report;
use super::{METHOD, TrustArgs, fields};
use crate::external_service::{ConnectionFlags, ExternalService};

/// The mount path of the auth method in Vault.
const MOUNT: &str = "jwt-nomad";
/// The time for which a Vault token is valid without renewal.
const PERIOD: &str = "30m";
/// The fields that decide who logs in, and what they may read.
const COMPARED: [&str; 5] = ["/jwks_url", "/jwks_ca_pem", "/policy", "/user_claim", "/bound_audiences"];

/// Configure Vault to trust the identities of tasks
///
/// Creates an auth method, and a policy that lets a task read the secrets below its namespace and job. The command
/// connects to Vault through VAULT_ADDR and the other variables of the Vault CLI; the token must be allowed to write
/// policies and auth methods.
#[derive(clap::Args, Debug)]
pub(crate) struct VaultArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    trust: TrustArgs,

    /// Mount path of Vault's key-value secrets engine (version 2)
    #[arg(long, value_name = "path", default_value = "secret")]
    kv_path: String,

    /// Only report jobs that still use legacy Vault tokens and, with VAULT_ADDR or BAO_ADDR, the current setup in Vault
    #[arg(long)]
    check: bool,

    /// With -check: show full IDs
    #[arg(long)]
    verbose: bool,
}

impl VaultArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> CommandResult {
        if self.check {
            return self.check(context).await;
        }

        self.output.reserve_stdout(context.ui);
        let ca = self.trust.ca()?;
        let vault = ExternalService::vault(&ConnectionFlags::default(), context.env)?;
        let what = self.objects(&ca, "<accessor>").map(|(title, _, _, body)| (title, fields(&body)));
        if !self.trust.may(context, "Vault", &what) {
            return Ok(Exit::OK);
        }
        let failed = |error| CommandError::request_elsewhere("setting up Vault", &error);
        let mut report = Report::new(context.ui);
        if self.trust.destroy {
            destroy(&vault, &mut report).await.map_err(failed)?;
        } else {
            self.create(&vault, &mut report, &ca).await.map_err(failed)?;
        }
        report.finish();
        Ok(Exit::OK)
    }

    /// Returns the objects to write once the auth method is mounted and has its accessor: title, method, path and body.
    fn objects(&self, ca: &str, accessor: &str) -> [(String, Method, String, Value); 3] {
        let config = json!({
            "jwks_url": self.trust.jwks_url, "jwks_ca_pem": ca, "jwt_supported_algs": ["RS256", "EdDSA"],
            "default_role": METHOD,
        });
        let policy = json!({ "policy": policy(self.kv_path.trim_matches('/'), accessor) });
        let claims = json!({
            "nomad_namespace": "nomad_namespace", "nomad_job_id": "nomad_job_id", "nomad_task": "nomad_task",
        });
        // Vault keeps one set of claims for each user, that of the last login. With the id of the job as the user, a job of
        // the same name in another namespace would read this one's secrets.
        let role = json!({
            "role_type": "jwt", "bound_audiences": ["vault.io"], "user_claim": "/sub",
            "user_claim_json_pointer": true, "claim_mappings": claims, "token_type": "service",
            "token_policies": [METHOD], "token_period": PERIOD, "token_explicit_max_ttl": 0,
        });
        [
            (format!("auth method {MOUNT:?}"), Method::POST, format!("/v1/auth/{MOUNT}/config"), config),
            (format!("policy {METHOD:?}"), Method::PUT, format!("/v1/sys/policies/acl/{METHOD}"), policy),
            (format!("role {METHOD:?}"), Method::POST, format!("/v1/auth/{MOUNT}/role/{METHOD}"), role),
        ]
    }

    /// A run that failed halfway, such as on a wrong address of the keys, is completed by the next.
    async fn create(
        &self,
        vault: &ExternalService,
        report: &mut Report<'_>,
        ca: &str,
    ) -> Result<(), ApiError> {
        if accessor(vault).await?.is_none() {
            let method = json!({ "type": "jwt", "description": "Login of tasks by their identities" });
            vault.ask(Method::POST, &format!("/v1/sys/auth/{MOUNT}"), method).await?;
        }
        for (title, method, path, body) in self.objects(ca, &accessor(vault).await?.unwrap_or_default()) {
            if let Some(found) = vault.find(&path).await? {
                report.existing(&title, &found["data"], &body, &COMPARED);
            } else {
                vault.ask(method, &path, body).await?;
                report.created(&title);
            }
        }
        Ok(())
    }

    /// The exit code and the JSON are about the cluster alone.
    async fn check(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let path = "/v1/operator/upgrade-check/vault-workload-identity";
        let asked = client.json::<Value>(Request::get(path, Query::default())).await;
        let found = asked.map_err(|error| CommandError::request("checking jobs", &error))?.value;
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &found);
        }
        let mut lines = Vec::new();
        for (field, what) in [
            ("JobsWithoutVaultIdentity", "job without an identity for Vault"),
            ("OutdatedNodes", "node that is too old"),
            ("VaultTokens", "token that was made the old way"),
        ] {
            for entry in found[field].as_array().into_iter().flatten() {
                let id = ["ID", "Accessor"].iter().find_map(|key| entry[*key].as_str()).unwrap_or_default();
                let id = frontend::format::Length::verbose(self.verbose).id(id);
                lines.push(format!("{what}: {id}"));
            }
        }
        context.ui.print(&if lines.is_empty() {
            "No job or node depends on legacy Vault tokens.".to_owned()
        } else {
            lines.join("\n")
        });
        if context.env.get("VAULT_ADDR").or(context.env.get("BAO_ADDR")).is_some() {
            let vault = ExternalService::vault(&ConnectionFlags::default(), context.env)?;
            let mut report = Report::new(context.ui);
            let mut is_complete = true;
            for (title, _, path, _) in self.objects("", "") {
                match vault.find(&path).await {
                    Ok(Some(found)) if mixes_namespaces(&found["data"]) => context.ui.print(&format!(
                        "[!] {title} takes the job's id for the user, so jobs of one name share their rights across \
                         namespaces; see 'nomadctl help secrets'"
                    )),
                    Ok(found) => {
                        report.checked(&title, found.is_some());
                        is_complete &= found.is_some();
                    }
                    Err(error) => context.ui.print(&format!("[?] {title}: {error}")),
                }
            }
            if !is_complete {
                context.ui.print("Tasks cannot log in yet: `nomadctl setup vault` creates the rest.");
            }
        } else {
            context.ui.warn("Vault itself was not checked, since VAULT_ADDR is not set.");
        }
        Ok(Exit::OK)
    }
}

/// Whether a role gives jobs of the same name in different namespaces one entity.
fn mixes_namespaces(role: &Value) -> bool {
    matches!(role["user_claim"].as_str(), Some("nomad_job_id" | "/nomad_job_id"))
}

async fn destroy(vault: &ExternalService, report: &mut Report<'_>) -> Result<(), ApiError> {
    let is_known = accessor(vault).await?.is_some();
    if is_known {
        vault.ask(Method::DELETE, &format!("/v1/sys/auth/{MOUNT}"), Value::Null).await?;
    }
    report.removed("auth method with its role", is_known);
    let path = format!("/v1/sys/policies/acl/{METHOD}");
    let is_known = vault.find(&path).await?.is_some();
    if is_known {
        vault.ask(Method::DELETE, &path, Value::Null).await?;
    }
    report.removed("policy", is_known);
    Ok(())
}

/// The id by which Vault's policies name the way to log in; none when it is not there.
async fn accessor(vault: &ExternalService) -> Result<Option<String>, ApiError> {
    let methods = vault.ask(Method::GET, "/v1/sys/auth", Value::Null).await?;
    let of = |methods: &Value| Some(methods.get(format!("{MOUNT}/"))?.get("accessor")?.as_str()?.to_owned());
    Ok(methods.get("data").and_then(of).or_else(|| of(&methods)))
}

/// Lets a task read and list what lies below its namespace and job.
fn policy(kv: &str, accessor: &str) -> String {
    let claim = |name: &str| format!("{{{{identity.entity.aliases.{accessor}.metadata.{name}}}}}");
    let own = format!("{}/{}", claim("nomad_namespace"), claim("nomad_job_id"));
    let rules = [
        (format!("{kv}/data/{own}/*"), "read"),
        (format!("{kv}/data/{own}"), "read"),
        (format!("{kv}/metadata/{own}/*"), "list"),
    ];
    rules.map(|(path, right)| format!("path \"{path}\" {{\n  capabilities = [\"{right}\"]\n}}\n")).join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_task_reads_below_its_own_job() {
        let text = policy("kv", "auth_jwt_1");
        let wanted = "path \"kv/data/{{identity.entity.aliases.auth_jwt_1.metadata.nomad_namespace}}/\
                      {{identity.entity.aliases.auth_jwt_1.metadata.nomad_job_id}}/*\" {\n  capabilities = [\"read\"]\n}\n";
        assert!(text.starts_with(wanted), "{text}");
    }
}
