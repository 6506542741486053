//! `setup consul`.

use api::{ApiError, Method, segment};
use frontend::{CommandError, CommandResult, Context, Exit};
use serde_json::{Value, json};

use super::report::Report;
use super::{METHOD, TrustArgs, fields};
use crate::external_service::{ConnectionFlags, ExternalService};

/// Name of the policy of tasks.
const POLICY: &str = "nomad-tasks";
/// Name of the role of tasks of the namespace `default`; other namespaces have one of their own.
const ROLE: &str = "nomad-tasks-default";
/// The endpoint of binding rules.
const RULE: &str = "binding-rule";
/// The resources that tasks may read. Consul hides a service's instances from callers that may not read their nodes.
const READABLE: [&str; 3] = ["key_prefix", "service_prefix", "node_prefix"];
/// The fields that decide who logs in, and what they may read.
const COMPARED: [&str; 4] = ["/Config/JWKSURL", "/Config/JWKSCACert", "/Config/BoundAudiences", "/Rules"];

/// Configure Consul to trust the identities of tasks and services
///
/// Creates an auth method and its permissions: a service may register itself, and a task may read keys and services.
/// The command connects to Consul through CONSUL_HTTP_ADDR and the other variables of the Consul CLI; the token needs
/// acl:write.
#[derive(clap::Args, Debug)]
pub(crate) struct ConsulArgs {
    #[command(flatten)]
    trust: TrustArgs,

    /// Only report the current setup; the exit code is 1 if something is missing
    #[arg(long, conflicts_with = "destroy")]
    check: bool,
}

/// An object of Consul's ACL system.
struct Object {
    title: String,
    /// Its endpoint below `/v1/acl/`.
    kind: &'static str,
    body: Value,
}

impl ConsulArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let objects = objects(&self.trust.jwks_url, &self.trust.ca()?);
        let consul = ExternalService::consul(&ConnectionFlags::default(), context.env)?;
        if self.check {
            return check(&consul, context, &objects).await;
        }
        let what: Vec<_> =
            objects.iter().map(|object| (object.title.clone(), fields(&object.body))).collect();
        if !self.trust.may(context, "Consul", &what) {
            return Ok(Exit::OK);
        }
        let mut report = Report::new(context.ui);
        let outcome = if self.trust.destroy {
            destroy(&consul, &mut report, &objects).await
        } else {
            create(&consul, &mut report, &objects).await
        };
        outcome.map_err(|error| CommandError::request_elsewhere("setting up Consul", &error))?;
        report.finish();
        Ok(Exit::OK)
    }
}

/// Everything that is set up, each after what it refers to.
fn objects(keys: &str, ca: &str) -> [Object; 5] {
    let claims = ["nomad_namespace", "nomad_job_id", "nomad_task", "nomad_service"];
    let claims: Value = claims.iter().map(|claim| ((*claim).to_owned(), Value::from(*claim))).collect();
    let method = json!({
        "Name": METHOD, "DisplayName": METHOD, "Type": "jwt", "TokenLocality": "local",
        "Description": "Login of tasks and services by their identities",
        "Config": {
            "JWKSURL": keys, "JWKSCACert": ca, "JWTSupportedAlgs": ["RS256"],
            "BoundAudiences": ["consul.io"], "ClaimMappings": claims,
        },
    });
    let rules = READABLE.map(|prefix| format!("{prefix} \"\" {{ policy = \"read\" }}\n")).concat();
    let policy = json!({ "Name": POLICY, "Description": "What tasks may read", "Rules": rules });
    let role = json!({ "Name": ROLE, "Description": "Tasks of namespace default", "Policies": [{ "Name": POLICY }] });
    let rule = |kind: &str, name: &str, selector: &str| Object {
        title: format!("binding rule of type {kind}"),
        kind: RULE,
        body: json!({
            "AuthMethod": METHOD, "BindType": kind, "BindName": name, "Selector": selector,
            "Description": format!("A {kind} for whoever logs in by {METHOD}"),
        }),
    };
    [
        Object { title: format!("auth method {METHOD:?}"), kind: "auth-method", body: method },
        Object { title: format!("policy {POLICY:?}"), kind: "policy", body: policy },
        Object { title: format!("role {ROLE:?}"), kind: "role", body: role },
        rule("service", "${value.nomad_service}", "\"nomad_service\" in value"),
        rule("role", "nomad-tasks-${value.nomad_namespace}", "\"nomad_service\" not in value"),
    ]
}

impl Object {
    /// Returns it as Consul has it.
    async fn find(&self, consul: &ExternalService) -> Result<Option<Value>, ApiError> {
        let name = self.body["Name"].as_str().unwrap_or_default();
        match self.kind {
            RULE => {
                let same =
                    |rule: &Value| ["BindType", "BindName"].iter().all(|key| rule[key] == self.body[key]);
                Ok(rules(consul).await?.into_iter().find(same))
            }
            "auth-method" => consul.find(&format!("/v1/acl/auth-method/{name}")).await,
            kind => match consul.find(&format!("/v1/acl/{kind}/name/{name}")).await {
                // Older versions answer so for a policy that does not exist. A bad token fails at the other requests.
                Err(ApiError::Status { status: 403, .. }) if kind == "policy" => Ok(None),
                found => found,
            },
        }
    }
}

async fn check(consul: &ExternalService, context: &Context<'_>, objects: &[Object]) -> CommandResult {
    let mut report = Report::new(context.ui);
    let mut is_complete = true;
    for object in objects {
        let found = object
            .find(consul)
            .await
            .map_err(|error| CommandError::request_elsewhere("checking Consul", &error))?;
        report.checked(&object.title, found.is_some());
        is_complete &= found.is_some();
    }
    report.finish();

    if is_complete {
        Ok(Exit::OK)
    } else {
        Err(CommandError::not_found("`nomadctl setup consul` creates what is missing."))
    }
}

async fn create(
    consul: &ExternalService,
    report: &mut Report<'_>,
    objects: &[Object],
) -> Result<(), ApiError> {
    for object in objects {
        if let Some(found) = object.find(consul).await? {
            report.existing(&object.title, &found, &object.body, &COMPARED);
        } else {
            consul.ask(Method::PUT, &format!("/v1/acl/{}", object.kind), object.body.clone()).await?;
            report.created(&object.title);
        }
    }
    Ok(())
}

async fn destroy(
    consul: &ExternalService,
    report: &mut Report<'_>,
    objects: &[Object],
) -> Result<(), ApiError> {
    for rule in rules(consul).await? {
        let id = rule["ID"].as_str().unwrap_or_default();
        consul.ask(Method::DELETE, &format!("/v1/acl/{RULE}/{}", segment(id)), Value::Null).await?;
        report.removed("binding rule", true);
    }
    for object in objects.iter().rev().filter(|object| object.kind != RULE) {
        let known = object.find(consul).await?;
        if let Some(id) = known.as_ref().and_then(|known| known["ID"].as_str().or(known["Name"].as_str())) {
            consul
                .ask(Method::DELETE, &format!("/v1/acl/{}/{}", object.kind, segment(id)), Value::Null)
                .await?;
        }
        report.removed(&object.title, known.is_some());
    }
    Ok(())
}

/// The binding rules of the auth method.
async fn rules(consul: &ExternalService) -> Result<Vec<Value>, ApiError> {
    let found = consul.find(&format!("/v1/acl/binding-rules?authmethod={METHOD}")).await?;
    Ok(found.as_ref().and_then(Value::as_array).cloned().unwrap_or_default())
}
