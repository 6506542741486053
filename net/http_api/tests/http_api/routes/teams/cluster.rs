//! A cluster with ACLs on which each team has one of everything, as `setup.txt` describes.

use http_api::Watch;
use http_api::access::AclSettings;
use model::{CsiInstance, CsiNodePlugin, JobKey, VariableKey};
use serde_json::{Value, json};

use crate::routes::populate::{Answer, World};

/// Every right within the team's own namespace, and the read rights on the cluster that teams commonly have.
const POLICY: &str = r#"
    namespace "$team" {
      policy       = "write"
      capabilities = ["host-volume-register", "host-volume-delete"]
      variables { path "*" { capabilities = ["read", "list", "write", "destroy"] } }
    }
    node_pool "pool-$team" { policy = "write" }
    node_pool "default" { policy = "read" }
    host_volume "*" { policy = "write" }
    node { policy = "read" }
    plugin { policy = "read" }
    quota { policy = "read" }
"#;

pub(crate) struct Cluster {
    pub(in crate::routes) world: World,
    /// The management token.
    pub(crate) root: String,
    pub(crate) alpha: Team,
    pub(crate) bravo: Team,
}

#[derive(Default)]
pub(crate) struct Team {
    pub(crate) token: String,
    placeholders: Vec<(&'static str, String)>,
}

impl Team {
    /// Replaces `$team`, `$alloc` and the like with this team's name and IDs.
    pub(crate) fn fill(&self, template: &str) -> String {
        self.placeholders.iter().fold(template.to_owned(), |text, (name, value)| text.replace(name, value))
    }
}

impl Cluster {
    pub(crate) async fn new() -> Self {
        let world = World::with_acl(node(), AclSettings { enabled: true, ..AclSettings::default() });
        let root = secret(&world.ask_as("", "POST", "/v1/acl/bootstrap", None).await.json());
        let mut cluster = Self { world, root, alpha: Team::default(), bravo: Team::default() };

        // Bravo comes first, and so takes the port that both want.
        cluster.bravo = cluster.add_team("bravo").await;
        cluster.alpha = cluster.add_team("alpha").await;
        cluster
    }

    /// Sends a request that is written as `METHOD URI [BODY]`.
    pub(super) async fn send(&self, token: &str, request: &str) -> Answer {
        let (method, uri, body) = split_request(request);
        self.world.ask_as(token, method, uri, body).await
    }

    /// Sends a request with the management token, and asserts that it succeeds.
    pub(in crate::routes) async fn manage(&self, request: &str) -> Answer {
        let answer = self.send(&self.root, request).await;
        assert_eq!(answer.status, 200, "{request}: {}", answer.text);
        answer
    }

    /// Creates a policy, a role and a token of the same name, and returns the token's secret.
    pub(crate) async fn add_token(&self, name: &str, rules: &str) -> String {
        let policy = json!({ "Name": name, "Rules": rules });
        self.manage(&format!("PUT /v1/acl/policy/{name} {policy}")).await;
        let role = json!({ "Name": name, "Policies": [{ "Name": name }] });
        self.manage(&format!("PUT /v1/acl/role {role}")).await;
        let token = json!({ "Name": name, "Type": "client", "Roles": [{ "Name": name }] });
        secret(&self.manage(&format!("PUT /v1/acl/token {token}")).await.json())
    }

    async fn add_team(&self, name: &str) -> Team {
        let placeholders = vec![("$team", name.to_owned()), ("$node", node().id.to_string())];
        let mut team = Team { token: String::new(), placeholders };
        team.token = self.add_token(&team.fill("acl-$team"), &team.fill(POLICY)).await;
        for request in read_entries("teams/setup.txt") {
            self.manage(&team.fill(&request)).await;
            self.offer_host_volumes(node());
            self.world.settle();
        }

        let state = self.world.fake.snapshot();
        let job = JobKey::new(name, team.fill("web-$team"));
        let alloc =
            state.allocs_of_job(&job).max_by_key(|alloc| alloc.job.version).expect("the job is placed");
        let token = state.acl_token_of_secret(&team.token).unwrap();
        let volume = state.volumes().find(|volume| volume.name == team.fill("idle-$team")).unwrap();
        let claim = state.volume_claims().find(|claim| claim.namespace == name).unwrap();
        let locked = state.variable(&VariableKey::new(name, team.fill("lock-$team"))).unwrap();
        team.placeholders.extend([
            ("$accessor", token.accessor_id.clone()),
            ("$alloc", alloc.id.to_string()),
            ("$claim", claim.id.clone()),
            ("$deployment", state.latest_deployment(&job).unwrap().id.to_string()),
            ("$eval", alloc.eval.to_string()),
            ("$lock", locked.lock.as_ref().unwrap().id.to_string()),
            ("$role", token.roles[0].id.clone()),
            ("$scaling", alloc.job.scaling_policies().next().unwrap().id.clone()),
            ("$secret", team.token.clone()),
            ("$volume", volume.id.clone()),
        ]);
        team
    }

    /// Registers a node with its host volumes, as its client would.
    pub(crate) fn offer_host_volumes(&self, node: model::Node) {
        let (id, mut node) = (node.id.to_string(), Box::new(node));
        for volume in self.world.fake.snapshot().volumes().filter(|volume| volume.node_id == id) {
            let offer = model::HostVolume { id: volume.id.as_str().into(), ..model::HostVolume::default() };
            node.host_volumes.insert(volume.name.as_str().into(), offer);
        }
        self.world.fake.apply(state::Command::RegisterNode { node, evals: Vec::new() });
    }
}

/// Reads a file below `routes`: one entry a line, continued by indented lines, with `#` for comments.
pub(crate) fn read_entries(file: &str) -> Vec<String> {
    let path = format!("{}/tests/http_api/routes/{file}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).unwrap().replace("\n ", " ");
    text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).map(str::to_owned).collect()
}

/// Splits `METHOD URI [BODY]`.
pub(super) fn split_request(request: &str) -> (&str, &str, Option<String>) {
    let mut parts = request.splitn(3, ' ');
    (parts.next().unwrap(), parts.next().unwrap(), parts.next().map(str::to_owned))
}

fn secret(token: &Value) -> String {
    token["SecretID"].as_str().unwrap().to_owned()
}

/// A node with the host volume plugin `mkdir`, and the CSI plugin `ebs` with all capabilities.
fn node() -> model::Node {
    let mut node = testkit::with_csi_plugin(testkit::big_node(1));
    node.attributes.insert("nomad.service_discovery".into(), "true".into());
    node.attributes.insert("plugins.host_volume.mkdir.version".into(), "0.0.1".into());

    let instance = CsiInstance { controller_capabilities: (1..=12).collect(), ..CsiInstance::default() };
    let controller = CsiNodePlugin { healthy: true, instance: Some(instance), ..CsiNodePlugin::default() };
    node.csi_controllers.insert("ebs".into(), controller);
    node
}
