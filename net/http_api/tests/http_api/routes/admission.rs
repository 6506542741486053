//! Admission control, through every route that writes a job.

use control::request::{Operation, admit};
use http_api::Watch as _;
use model::JobKey;
use serde_json::{Value, json};

use super::acl::secured;
use super::populate::{Answer, World};

/// A batch job `app` with one group and one task, to each of which the given fields are added.
fn job(of_job: Value, of_group: Value, of_task: Value) -> Value {
    let merge = |mut base: Value, fields: Value| {
        if let Value::Object(fields) = fields {
            base.as_object_mut().unwrap().extend(fields);
        }
        base
    };
    let task = merge(json!({ "Name": "t", "Driver": "exec" }), of_task);
    let group = merge(json!({ "Name": "g", "Tasks": [task] }), of_group);
    json!({ "Job": merge(json!({ "ID": "app", "Type": "batch", "TaskGroups": [group] }), of_job) })
}

fn job_with(fields: Value) -> Value {
    job(fields, Value::Null, Value::Null)
}

fn group_with(fields: Value) -> Value {
    job(Value::Null, fields, Value::Null)
}

fn task_with(fields: Value) -> Value {
    job(Value::Null, Value::Null, fields)
}

#[track_caller]
fn accepted(answer: Answer) -> Answer {
    assert_eq!(answer.status, 200, "{}", answer.text);
    answer
}

#[track_caller]
fn refused(answer: Answer, reason: &str) {
    assert!(
        answer.status >= 400 && answer.text.contains(reason),
        "{reason}: {} {}",
        answer.status,
        answer.text
    );
}

/// Checks that registering, planning and validating a job all give the reason.
async fn refused_everywhere(world: &World, job: &Value, reason: &str) {
    for path in ["/v1/jobs", "/v1/job/app", "/v1/job/app/plan"] {
        refused(world.put(path, job).await, reason);
    }
    let report = world.put("/v1/validate/job", job).await.json();
    assert!(report["Error"].as_str().unwrap().contains(reason), "{reason}: {report}");
}

async fn set_rules(world: &World, field: &str, rules: Value) {
    accepted(world.put("/v1/namespace", &json!({ "Name": "default", field: rules })).await);
}

async fn scale(world: &World, job: &str, count: u32) -> Answer {
    world.put(&format!("/v1/job/{job}/scale"), &json!({ "Target": { "Group": "g" }, "Count": count })).await
}

/// Returns a token that may write the default namespace and has these further rules.
async fn writer(world: &World, root: &str, name: &str, rules: &str) -> String {
    let policy =
        json!({ "Name": name, "Rules": format!("namespace \"default\" {{ policy = \"write\" }}\n{rules}") });
    accepted(put_as(world, root, &format!("/v1/acl/policy/{name}"), &policy).await);
    secret(put_as(world, root, "/v1/acl/token", &json!({ "Type": "client", "Policies": [name] })).await)
}

fn secret(token: Answer) -> String {
    accepted(token).json()["SecretID"].as_str().unwrap().to_owned()
}

async fn put_as(world: &World, token: &str, path: &str, body: &Value) -> Answer {
    world.ask_as(token, "PUT", path, Some(body.to_string())).await
}

#[tokio::test]
async fn a_caller_cannot_set_the_fields_of_servers() {
    let world = World::one_node();
    let forged = json!({
        "ParentID": "trusted", "Dispatched": true, "DispatchIdempotencyToken": "x", "Payload": "eA==",
        "NomadTokenID": "x", "Stable": true, "Version": 77, "Status": "x", "StatusDescription": "x", "SubmitTime": 77,
        "CreateIndex": 77, "ModifyIndex": 77, "JobModifyIndex": 77, "VersionTag": { "Name": "x" },
    });
    for id in ["app", "trusted/dispatch-1-1"] {
        let mut job = job(forged.clone(), json!({ "Scaling": { "ID": "theirs", "Max": 2 } }), Value::Null);
        job["Job"]["ID"] = id.into();
        accepted(world.put("/v1/jobs", &job).await);

        let stored = accepted(world.get(&format!("/v1/job/{id}")).await).json();
        for (field, value) in forged.as_object().unwrap() {
            assert_ne!(stored[field], *value, "{field}");
        }
        assert_eq!(world.get("/v1/scaling/policy/theirs").await.status, 404);
    }
}

#[tokio::test]
async fn a_child_keeps_its_parent_and_its_tasks() {
    let periodic = json!({ "Periodic": { "Spec": "0 0 1 1 *", "SpecType": "cron" } });
    for (parent, launch) in [(json!({ "ParameterizedJob": {} }), "dispatch"), (periodic, "periodic/force")] {
        let world = World::one_node();
        let services = json!({ "Services": [{ "Provider": "nomad" }] });
        accepted(world.put("/v1/jobs", &job(parent, services, Value::Null)).await);
        accepted(world.put(&format!("/v1/job/app/{launch}"), &json!({ "Payload": "eA==" })).await);
        let id = world.get("/v1/jobs?prefix=app/").await.json()[0]["ID"].clone();
        let path = format!("/v1/job/{}", id.as_str().unwrap());
        let mut child = world.get(&path).await.json();

        accepted(world.ask("DELETE", &path, None).await);
        let writes = [
            ("", json!({ "Job": child })),
            ("/scale", json!({ "Target": { "Group": "g" }, "Count": 2 })),
            ("/revert", json!({ "JobID": id, "JobVersion": 0 })),
        ];
        for (route, body) in writes {
            accepted(world.put(&format!("{path}{route}"), &body).await);
            let stored = world.get(&path).await.json();
            for field in ["ParentID", "Dispatched", "Payload"] {
                assert_eq!(stored[field], child[field], "{field} after {launch}{route}");
            }
        }

        child["TaskGroups"][0]["Tasks"][0]["Config"] = json!({ "command": "other" });
        refused(world.put("/v1/jobs", &json!({ "Job": child })).await, r#"with the identity of "app""#);
    }
}

#[tokio::test]
async fn pool_rules_hold_for_jobs_and_host_volumes() {
    let mut node = model::Node { pool: "prod-1".into(), ..testkit::big_node(1) };
    node.attributes.insert("plugins.host_volume.mkdir.version".into(), "0.0.1".into());
    let cases = [
        (json!({ "Denied": ["prod-*"] }), false),
        (json!({ "Allowed": [] }), false),
        (json!({ "Allowed": ["dev-*"] }), false),
        (json!({ "Allowed": ["*"], "Denied": ["prod-1"] }), false),
        (json!({ "Allowed": ["prod-*"] }), true),
        (json!({ "Default": "prod-1", "Allowed": [] }), true),
        (json!({ "Default": "prod-1", "Denied": ["*"] }), true),
        // What `namespace apply` of 0.2.0 sends for a file without `allowed`.
        (json!({ "Allowed": [], "Denied": ["dev"] }), true),
    ];
    for (rules, is_allowed) in cases {
        let world = World::with_node(node.clone());
        accepted(world.put("/v1/node/pools", &json!({ "Name": "prod-1" })).await);
        set_rules(&world, "NodePoolConfiguration", rules).await;

        let on_node = json!({ "Name": "c", "NodeID": node.id.to_string(), "HostPath": "/srv" });
        let writes = [
            ("/v1/jobs", job_with(json!({ "NodePool": "prod-1" }))),
            ("/v1/volume/host/create", json!({ "Volume": { "Name": "a" } })),
            ("/v1/volume/host/create", json!({ "Volume": { "Name": "b", "NodePool": "prod-1" } })),
            ("/v1/volume/host/register", json!({ "Volume": on_node })),
        ];
        for (path, body) in writes {
            let answer = world.put(path, &body).await;
            if is_allowed {
                accepted(answer);
            } else {
                refused(answer, r#"node pool "prod-1" is not allowed in namespace "default""#);
            }
        }
    }
}

#[tokio::test]
async fn the_pool_of_all_nodes_passes_a_deny_list_with_a_warning() {
    let world = World::one_node();
    set_rules(&world, "NodePoolConfiguration", json!({ "Denied": ["prod"] })).await;
    let answer = accepted(world.put("/v1/jobs", &job_with(json!({ "NodePool": "all" }))).await).json();
    assert!(answer["Warnings"].as_str().unwrap().contains("denies: prod"), "{answer}");
}

#[tokio::test]
async fn a_network_without_a_mode_is_the_hosts() {
    let world = World::one_node();
    let networks = json!({ "Networks": [{ "DynamicPorts": [{ "Label": "p" }] }] });
    for rules in [json!({ "DisabledNetworkModes": ["host"] }), json!({ "EnabledNetworkModes": ["bridge"] })] {
        set_rules(&world, "Capabilities", rules).await;
        for job in [group_with(networks.clone()), task_with(json!({ "Resources": networks }))] {
            refused_everywhere(&world, &job, r#"network mode "host" of group "g" is not allowed"#).await;
        }
        accepted(world.put("/v1/jobs", &group_with(json!({ "Networks": [{ "Mode": "bridge" }] }))).await);
    }
}

#[tokio::test]
async fn an_isolated_namespace_keeps_its_containers_in_their_groups() {
    let world = World::one_node();
    let docker = |mode: &str| json!({ "Driver": "docker", "Config": { "image": "x", "network_mode": mode } });
    accepted(world.put("/v1/jobs", &job(json!({ "ID": "earlier" }), Value::Null, docker(""))).await);
    let isolated =
        accepted(world.put("/v1/namespace", &json!({ "Name": "default", "IsolateNetwork": true })).await);
    assert!(isolated.text.contains("earlier"), "{}", isolated.text);
    refused(scale(&world, "earlier", 2).await, r#"others could reach task "t""#);
    let exposed = world.fake.snapshot().job(&JobKey::new("default", "earlier")).cloned().unwrap();
    let rolls_back = || admit(&world.fake.snapshot(), (*exposed).clone(), Operation::AutoRevert).is_ok();
    accepted(scale(&world, "earlier", 0).await);
    assert!(rolls_back());
    accepted(world.ask("DELETE", "/v1/job/earlier", None).await);
    assert!(!rolls_back());

    let on_bridge = |mode| job(Value::Null, json!({ "Networks": [{ "Mode": "bridge" }] }), docker(mode));
    for job in
        [task_with(docker("")), task_with(docker("shared")), on_bridge("bridge"), on_bridge("${meta.net}")]
    {
        refused_everywhere(&world, &job, r#"others could reach task "t""#).await;
    }
    for job in [on_bridge(""), task_with(docker("none")), task_with(docker("host"))] {
        accepted(world.put("/v1/jobs", &job).await);
    }
}

#[tokio::test]
async fn beside_an_isolated_namespace_nothing_connects_from_the_host() {
    let world = World::one_node();
    let mut node = testkit::node(2);
    node.attributes.insert("consul.version".into(), "1.22.0".into());
    world.fake.apply(state::Command::RegisterNode { node: Box::new(node), evals: Vec::new() });
    set_rules(&world, "Capabilities", json!({ "DisabledNetworkModes": ["host"] })).await;
    accepted(world.put("/v1/jobs", &job_with(json!({ "ID": "earlier" }))).await);

    let isolated =
        accepted(world.put("/v1/namespace", &json!({ "Name": "bank", "IsolateNetwork": true })).await);
    assert!(isolated.json()["Warnings"].as_str().unwrap().contains("earlier"), "{}", isolated.text);
    refused(scale(&world, "earlier", 2).await, "the host's network");
    let exposed = accepted(world.put("/v1/jobs", &job_with(json!({ "Namespace": "bank" }))).await);
    assert!(exposed.text.contains("is not in bridge mode"), "{}", exposed.text);

    let bridge = json!({ "Networks": [{ "Mode": "bridge", "DynamicPorts": [{ "Label": "p" }] }] });
    let podman = |mode: &str| json!({ "Driver": "podman", "Config": { "image": "x", "network_mode": mode } });
    for job in [task_with(podman("")), job(Value::Null, bridge.clone(), podman("bridge"))] {
        refused_everywhere(&world, &job, r#"the host's network, which task "t" would use"#).await;
    }
    accepted(world.put("/v1/jobs", &job(Value::Null, bridge.clone(), podman(""))).await);

    let checked_by = |provider: &str| {
        let check = json!({ "Type": "tcp", "Interval": 10_000_000_000_u64, "Timeout": 1_000_000_000 });
        let service = json!({ "Name": "web", "Provider": provider, "PortLabel": "p", "Checks": [check] });
        job(Value::Null, bridge.clone(), json!({ "Services": [service] }))
    };
    refused_everywhere(&world, &checked_by("consul"), r#"from which Consul would check service "web""#).await;
    accepted(world.put("/v1/jobs", &checked_by("nomad")).await);
}

#[tokio::test]
async fn a_namespace_limits_run_time_and_priority() {
    const HOUR: i64 = 3_600_000_000_000;
    let world = World::one_node();
    set_rules(&world, "DefaultRunDuration", json!(HOUR)).await;
    set_rules(&world, "MaxRunDuration", json!(2 * HOUR)).await;
    set_rules(&world, "MaxPriority", json!(30)).await;

    accepted(world.put("/v1/jobs", &job_with(json!({ "ParameterizedJob": {} }))).await);
    let stored = world.get("/v1/job/app").await.json();
    assert_eq!((&stored["Priority"], &stored["TaskGroups"][0]["MaxRunDuration"]), (&json!(30), &json!(HOUR)));
    refused(world.put("/v1/job/app/dispatch", &json!({ "Priority": 31 })).await, "priority 31 is above 30");

    let question = json!({ "Run": job_with(json!({ "ID": "hypothetical" })) });
    accepted(world.put("/v1/whatif", &question).await);

    let too_long = group_with(json!({ "MaxRunDuration": 3 * HOUR }));
    refused_everywhere(&world, &too_long, "max_run_duration of at most 2h0m0s").await;
    refused_everywhere(&world, &job_with(json!({ "Priority": 31 })), "priority 31 is above 30").await;
    refused_everywhere(&world, &group_with(json!({ "ShutdownDelay": HOUR })), "may add up to 5m0s").await;
    let urgent = json!({ "Job": job_with(json!({ "ID": "other" }))["Job"], "EvalPriority": 90 });
    refused(world.put("/v1/jobs", &urgent).await, "priority 90 is above 30");
    accepted(world.put("/v1/jobs", &job_with(json!({ "ID": "web", "Type": "service" }))).await);

    refused(world.put("/v1/namespace", &json!({ "Name": "default", "MaxRunDuration": 1 })).await, "is above");
    refused(
        world.put("/v1/namespace", &json!({ "Name": "default", "MaxPriority": 500 })).await,
        "at most 100",
    );
    set_rules(&world, "MaxRunDuration", json!(0)).await;
    let namespace = world.get("/v1/namespace/default").await.json();
    assert_eq!((namespace.get("MaxRunDuration"), &namespace["MaxPriority"]), (None, &json!(30)));
}

#[tokio::test]
async fn less_time_for_work_that_runs_draws_a_warning() {
    const HOUR: i64 = 3_600_000_000_000;
    let world = World::one_node();
    set_rules(&world, "DefaultRunDuration", json!(2 * HOUR)).await;
    let job = job_with(json!({}));
    accepted(world.put("/v1/jobs", &job).await);
    world.settle();

    for (hours, warns) in [(1, true), (2, false), (3, false)] {
        set_rules(&world, "DefaultRunDuration", json!(hours * HOUR)).await;
        let plan = accepted(world.put("/v1/job/app/plan", &job).await);
        assert_eq!(plan.text.contains("lowers its max_run_duration"), warns, "{hours}: {}", plan.text);
    }
}

#[tokio::test]
async fn a_leader_that_has_lost_its_majority_plans_nothing() {
    let world = World::one_node();
    *world.fake.knows_leader.lock() = false;
    let plan = world.put("/v1/job/app/plan", &job_with(json!({}))).await;
    assert!(plan.text.contains("No cluster leader"), "{}", plan.text);
}

#[tokio::test]
async fn a_namespace_limits_vault_and_consul_clusters() {
    let world = World::one_node();
    let service = json!({ "Services": [{ "Name": "web" }] });
    set_rules(&world, "ConsulConfiguration", json!({ "Denied": ["def*"] })).await;
    for fields in [service.clone(), json!({ "Consul": {} })] {
        for job in [group_with(fields.clone()), task_with(fields)] {
            refused_everywhere(&world, &job, r#"Consul cluster "default" of group "g" is not allowed"#).await;
        }
    }
    accepted(world.put("/v1/jobs", &group_with(json!({ "Services": [{ "Provider": "nomad" }] }))).await);

    set_rules(&world, "ConsulConfiguration", json!({ "Default": "west" })).await;
    refused_everywhere(&world, &group_with(service), r#"cluster "west", the default of namespace"#).await;
    set_rules(&world, "VaultConfiguration", json!({ "Default": "west" })).await;
    refused_everywhere(&world, &task_with(json!({ "Vault": {} })), r#"Vault "west" not enabled"#).await;

    let malformed = json!({ "Name": "default", "VaultConfiguration": { "Denied": "default" } });
    refused(world.put("/v1/namespace", &malformed).await, "invalid VaultConfiguration");
}

#[tokio::test]
async fn storage_needs_its_rights_to_register_plan_and_revert() {
    let csi = json!({ "Type": "csi", "Source": "v", "AccessMode": "single-node-writer", "AttachmentMode": "file-system" });
    let cases = [
        (json!({ "Type": "host", "Source": "v" }), r#"host_volume "v" { policy = "write" }"#),
        (csi, r#"plugin { policy = "read" }"#),
    ];
    for (volume, right) in cases {
        let world = secured();
        let root = secret(world.ask("PUT", "/v1/acl/bootstrap", None).await);
        let without_right = writer(&world, &root, "without", "").await;
        let with_right = writer(&world, &root, "with", right).await;

        let mounting = group_with(json!({ "Volumes": { "v": volume } }));
        accepted(put_as(&world, &root, "/v1/jobs", &mounting).await);
        accepted(put_as(&world, &without_right, "/v1/jobs", &job_with(Value::Null)).await);

        let revert = json!({ "JobID": "app", "JobVersion": 0 });
        // Either mark would lead `auto_revert` to version 0.
        let stable = json!({ "JobID": "app", "JobVersion": 0, "Stable": true });
        let unstable = json!({ "JobID": "app", "JobVersion": 1, "Stable": false });
        for (path, body) in [
            ("/v1/job/app/stable", &stable),
            ("/v1/job/app/stable", &unstable),
            ("/v1/job/app/revert", &revert),
            ("/v1/job/app/plan", &mounting),
            ("/v1/jobs", &mounting),
        ] {
            assert_eq!(
                put_as(&world, &without_right, path, body).await.status,
                403,
                "{path} without {right}"
            );
            accepted(put_as(&world, &with_right, path, body).await);
        }
    }
}

#[tokio::test]
async fn auto_revert_needs_the_rights_for_the_storage_of_the_stable_version() {
    let world = secured();
    let root = secret(world.ask("PUT", "/v1/acl/bootstrap", None).await);
    let without_right = writer(&world, &root, "without", "").await;
    let service = |group| job(json!({ "Type": "service" }), group, Value::Null);

    let mounting = service(json!({ "Volumes": { "v": { "Type": "host", "Source": "v" } } }));
    let stable = json!({ "JobID": "app", "JobVersion": 0, "Stable": true });
    accepted(put_as(&world, &root, "/v1/jobs", &mounting).await);
    accepted(put_as(&world, &root, "/v1/job/app/stable", &stable).await);

    let reverting = service(json!({ "Update": { "AutoRevert": true } }));
    assert_eq!(put_as(&world, &without_right, "/v1/jobs", &reverting).await.status, 403);
    accepted(put_as(&world, &without_right, "/v1/jobs", &service(Value::Null)).await);
    accepted(put_as(&world, &root, "/v1/jobs", &reverting).await);
}

#[tokio::test]
async fn stored_jobs_scale_and_launch_under_rules_that_came_later() {
    let world = World::one_node();
    let periodic = json!({ "ID": "cron", "Periodic": { "Spec": "0 0 1 1 *", "SpecType": "cron" } });
    for fields in [json!({ "ParameterizedJob": {} }), periodic] {
        accepted(world.put("/v1/jobs", &job_with(fields)).await);
    }
    set_rules(&world, "Capabilities", json!({ "DisabledTaskDrivers": ["exec"] })).await;

    accepted(scale(&world, "app", 2).await);
    accepted(world.put("/v1/job/app/dispatch", &json!({})).await);
    accepted(world.put("/v1/job/cron/periodic/force", &json!({})).await);
    refused(
        world.put("/v1/job/app/revert", &json!({ "JobID": "app", "JobVersion": 0 })).await,
        "not allowed",
    );
}

#[tokio::test]
async fn negative_and_overflowing_resources_are_refused() {
    let world = World::one_node();
    for amount in [-490, i64::MIN, i64::MAX] {
        let fields = ["CPU", "Cores", "MemoryMB", "MemoryMaxMB", "SecretsMB", "DiskMB", "IOPS"];
        let mut jobs = fields.map(|field| task_with(json!({ "Resources": { field: amount } }))).to_vec();
        jobs.extend([
            task_with(json!({ "Resources": { "Cores": 1, "CPU": amount } })),
            task_with(json!({ "Resources": { "Networks": [{ "MBits": amount }] } })),
            group_with(json!({ "Networks": [{ "MBits": amount }] })),
            group_with(json!({ "EphemeralDisk": { "SizeMB": amount } })),
        ]);
        for job in jobs {
            refused_everywhere(&world, &job, &amount.to_string()).await;
        }
    }

    let count = 1_u64 << 32;
    for resources in [json!({ "Cores": count }), json!({ "Devices": [{ "Name": "gpu", "Count": count }] })] {
        refused_everywhere(&world, &task_with(json!({ "Resources": resources })), "cannot exceed").await;
    }
}

#[tokio::test]
async fn sharing_the_processes_of_the_host_takes_a_right_once_there_are_other_namespaces() {
    let world = secured();
    let root = secret(world.ask("PUT", "/v1/acl/bootstrap", None).await);
    let team = writer(&world, &root, "team", "").await;
    let trusted =
        writer(&world, &root, "trusted", r#"namespace "default" { capabilities = ["alloc-node-exec"] }"#)
            .await;
    let with_mode = |driver, key: &str, mode| task_with(json!({ "Driver": driver, "Config": { key: mode } }));
    accepted(put_as(&world, &team, "/v1/jobs", &with_mode("exec", "pid_mode", "host")).await);

    accepted(put_as(&world, &root, "/v1/namespace", &json!({ "Name": "other" })).await);
    let scale = json!({ "Target": { "Group": "g" }, "Count": 2 });
    accepted(put_as(&world, &team, "/v1/job/app/scale", &scale).await);
    accepted(put_as(&world, &team, "/v1/jobs", &with_mode("exec", "pid_mode", "private")).await);
    let revert = json!({ "JobID": "app", "JobVersion": 0 });
    refused(put_as(&world, &team, "/v1/job/app/revert", &revert).await, "alloc-node-exec");

    for job in [
        with_mode("exec", "pid_mode", "host"),
        with_mode("java", "ipc_mode", "host"),
        with_mode("exec", "pid_mode", "${NOMAD_META_mode}"),
    ] {
        refused(put_as(&world, &team, "/v1/jobs", &job).await, "alloc-node-exec");
        accepted(put_as(&world, &trusted, "/v1/jobs", &job).await);
    }
}
