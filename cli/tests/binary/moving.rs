//! Another cluster is taken over: a Nomad of 200 jobs, made by rule of what was recorded of one, and a cluster of this
//! program.

use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};

use crate::cluster::{SETTLE, free_port};
use crate::http::Request;
use crate::process::{Finished, Running, binary, eventually, released_binary, run};
use crate::recorded_agent::Agent;
use crate::work_dir::WorkDir;

/// Jobs of the other cluster that are no children of others.
const JOBS: usize = 200;
/// The first token of every cluster here.
const ROOT: &str = "5a271281-63e7-85c2-c60f-5d54c0d77300";

/// Returns the recorded response to a request.
fn recorded(name: &str) -> Value {
    let path = format!("{}/../testdata/api/{name}.json", env!("CARGO_MANIFEST_DIR"));
    let mut recording: Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
    recording["response"]["body"].take()
}

/// The jobs that Nomad has made of the job files of `testdata`, and those that were recorded while they ran.
fn kinds_of_jobs() -> Vec<Value> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../testdata/jobspecs/golden");
    let mut cases: Vec<PathBuf> =
        std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    cases.sort();
    let is_valid = |case: &&PathBuf| {
        let name = case.file_name().unwrap().to_string_lossy();
        !name.starts_with("err-") && !name.starts_with("inv-") && !case.join("error.json").exists()
    };
    let read = |case: &PathBuf| {
        let text = std::fs::read_to_string(case.join("canonical.json")).ok()?;
        Some(serde_json::from_str(&text).unwrap())
    };
    let written = cases.iter().filter(is_valid).filter_map(read);
    let ran =
        ["048-job-web", "049-job-batch-fail", "052-job-too-big", "055-job-monitor-sys", "058-job-versioned"];
    written.chain(ran.into_iter().map(recorded)).collect()
}

/// A job of the other cluster, by its number.
fn job(kinds: &[Value], number: usize) -> Value {
    let mut job = kinds[number % kinds.len()].clone();
    job["ID"] = format!("{}-{number}", job["ID"].as_str().unwrap()).into();
    job["Namespace"] = ["default", "team-a", "team-b"][number % 3].into();
    let is_parent = !job["Periodic"].is_null() || !job["ParameterizedJob"].is_null();
    let has_ended = job["Type"] == "batch" && !is_parent && number.is_multiple_of(2);
    job["Stop"] = (number.is_multiple_of(5)).into();
    job["Status"] = if number.is_multiple_of(5) || has_ended { "dead" } else { "running" }.into();
    job["Version"] = 3.into();
    job["Region"] = "global".into();
    if number.is_multiple_of(7) {
        job["VersionTag"] = json!({ "Name": "good", "Description": "it ran", "TaggedTime": 7 });
    }
    job
}

/// Whether this release refuses a job as a Nomad without Vault and licence does, or for what its mesh lacks.
fn is_refused(job: &Value) -> bool {
    let tasks = || {
        let groups = job["TaskGroups"].as_array().into_iter().flatten();
        groups.flat_map(|group| group["Tasks"].as_array().into_iter().flatten())
    };
    tasks().any(|task| !task["Vault"].is_null() || !task["Schedule"].is_null())
        || !job["Multiregion"].is_null()
        || ["ledger-", "gate-in-"].iter().any(|name| job["ID"].as_str().unwrap().starts_with(name))
}

/// The other cluster's answers.
struct Nomad {
    jobs: Vec<Value>,
    answers: Vec<(String, Value)>,
}

impl Nomad {
    fn new() -> Nomad {
        let kinds = kinds_of_jobs();
        let jobs: Vec<Value> = (0..JOBS).map(|number| job(&kinds, number)).collect();
        let mut answers = vec![
            ("/v1/agent/self".to_owned(), json!({ "config": { "Region": "global" } })),
            ("/v1/volumes".to_owned(), recorded("396-volumes-list-host")),
        ];
        for (path, name) in [
            ("/v1/node/pools", "225-nodepool-list"),
            ("/v1/namespaces", "355-namespace-list"),
            ("/v1/acl/policies", "813-acl-policies"),
            ("/v1/acl/roles", "856-acl-roles"),
            ("/v1/acl/auth-methods", "869-acl-authmethods"),
            ("/v1/acl/tokens", "828-acl-tokens"),
            ("/v1/vars", "317-vars-list"),
            ("/v1/nodes", "201-nodes-list"),
            ("/v1/operator/scheduler/configuration", "467-operator-sched-get"),
        ] {
            answers.push((path.to_owned(), recorded(name)));
        }
        let mut nomad = Nomad { jobs, answers };
        // Where only some were recorded whole, the others are like them.
        nomad.complete("/v1/acl/policies", "Name", "/v1/acl/policy", &recorded("816-acl-policy-get-dev"));
        nomad.complete("/v1/acl/tokens", "AccessorID", "/v1/acl/token", &json!({}));
        nomad.complete("/v1/vars", "Path", "/v1/var", &recorded("320-vars-get"));
        nomad.complete("/v1/volumes", "ID", "/v1/volume/host", &recorded("400-volumes-host-get"));
        let mut method = recorded("873-acl-authmethod-get-oidc");
        (method["Name"], method["Default"]) = ("ci-jwt".into(), false.into());
        nomad.answers.push(("/v1/acl/auth-method/ci-jwt".to_owned(), method));
        let rule = recorded("878-acl-bindingrule-get");
        let path = format!("/v1/acl/binding-rule/{}", rule["ID"].as_str().unwrap());
        nomad.answers.push(("/v1/acl/binding-rules".to_owned(), json!([rule])));
        nomad.answers.push((path, rule));
        nomad
    }

    /// Adds the whole of every entry of a list: one that is like `model` but for what the list says.
    fn complete(&mut self, list: &str, id: &str, path: &str, model: &Value) {
        let (_, entries) = self.answers.iter().find(|(path, _)| path == list).unwrap().clone();
        for (number, entry) in entries.as_array().unwrap().iter().enumerate() {
            let mut whole = model.clone();
            if id == "AccessorID" {
                whole["SecretID"] = format!("{number:08x}-0000-4000-8000-000000000000").into();
            }
            for (field, value) in entry.as_object().unwrap() {
                whole[field] = value.clone();
            }
            self.answers.push((format!("{path}/{}", entry[id].as_str().unwrap()), whole));
        }
    }

    /// Answers from now on.
    fn start(&self) -> Agent {
        let mut answers = self.answers.clone();
        let child = json!({ "ID": "resize/dispatch-1", "Namespace": "default", "ParentID": "resize" });
        let stub = |job: &Value| json!({ "ID": job["ID"], "Namespace": job["Namespace"], "ParentID": "" });
        let stubs = self.jobs.iter().map(stub).chain([child]).collect();
        answers.push(("/v1/jobs".to_owned(), stubs));
        for job in &self.jobs {
            let path = format!("/v1/job/{}", job["ID"].as_str().unwrap().replace('/', "%2F"));
            let mut source = recorded("114-job-submission-v0");
            source["JobID"] = job["ID"].clone();
            answers.push((format!("{path}/submission"), source));
            answers.push((path, job.clone()));
        }
        let answers: Vec<(String, String)> =
            answers.into_iter().map(|(path, answer)| (format!("GET {path}"), answer.to_string())).collect();
        let answers: Vec<(&str, u16, &str)> =
            answers.iter().map(|(path, answer)| (path.as_str(), 200, answer.as_str())).collect();
        Agent::start(&answers)
    }
}

/// A server without nodes, so that nothing runs, with ACLs.
struct Target {
    address: String,
    _agent: Running,
    _dir: WorkDir,
}

impl Target {
    fn new() -> Target {
        Self::of_program(&binary(), "mesh_for_consul_services = true")
    }

    fn of_program(program: &std::path::Path, server_keys: &str) -> Target {
        let dir = WorkDir::new("moving");
        let (http, rpc) = (free_port(), free_port());
        let config = format!(
            "name = \"new\"\nregion = \"eu\"\ndata_dir = \"{}/data\"\nbind_addr = \"127.0.0.1\"\n\
             ports {{ http = {http} rpc = {rpc} }}\ntls {{ insecure = true }}\nacl {{ enabled = true }}\nlog_level = \"error\"\n\
             server {{ enabled = true bootstrap_expect = 1 {server_keys} }}\n",
            dir.path().display()
        );
        let config = dir.write("agent.hcl", &config);
        let mut agent =
            Running::start_program(program, dir.path(), &["agent", "-config", config.to_str().unwrap()]);
        agent.await_line("agent started", SETTLE);
        let target = Target { address: format!("http://127.0.0.1:{http}"), _agent: agent, _dir: dir };
        let secret = target._dir.write("root", ROOT);
        eventually(SETTLE, || {
            let made = target.nomadctl(&["acl", "bootstrap", secret.to_str().unwrap()]);
            (made.code == 0).then_some(())
        });
        target
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(binary());
        command.args(args).env("NOMAD_ADDR", &self.address).env("NOMAD_TOKEN", ROOT).env("NO_COLOR", "1");
        command.env("NOMAD_FROM_TOKEN", ROOT);
        command
    }

    fn nomadctl(&self, args: &[&str]) -> Finished {
        run(&mut self.command(args))
    }

    /// Imports and returns what became of everything.
    fn import(&self, from: &str, more: &[&str], code: i32) -> Vec<Value> {
        let args = [&["import", "-from", from, "-yes", "-json"], more].concat();
        let done = self.nomadctl(&args);
        assert_eq!(done.code, code, "{}\n{}", done.stdout, done.stderr);
        serde_json::from_str(&done.stdout).unwrap()
    }

    fn get(&self, path: &str) -> Value {
        Request::new("GET", &format!("{}{path}", self.address)).token(ROOT).timeout(SETTLE).json()
    }
}

/// The names of all items of which something is true.
fn names(items: &[Value], wanted: impl Fn(&Value) -> bool) -> Vec<String> {
    let wanted = items.iter().filter(|item| wanted(item));
    wanted.map(|item| format!("{} {} {}", item["Kind"], item["Name"], item["Reason"])).collect()
}

fn is_step(step: &str) -> impl Fn(&Value) -> bool {
    move |item| item["Step"] == step
}

/// Everything arrives as it was, and a second import finds nothing to do.
pub(crate) fn a_nomad_is_taken_over() {
    let nomad = Nomad::new();
    let (old, new) = (nomad.start(), Target::new());
    let plan = new.nomadctl(&["import", "-from", &old.address]);
    assert!(
        plan.stdout.contains("Jobs: ") && plan.stdout.contains("Nothing was changed."),
        "{}",
        plan.stdout
    );
    assert_eq!(new.get("/v1/jobs"), json!([]));

    let first = new.import(&old.address, &[], 2);
    let unheard: Vec<String> = names(&first, |item| !item["Error"].is_null());
    assert_eq!(unheard, Vec::<String>::new());
    let refused = names(&first, |item| item["Step"] == "refuse" && item["Kind"] == "jobs");
    let wanted: Vec<&Value> = nomad.jobs.iter().filter(|job| is_refused(job)).collect();
    assert_eq!(refused.len(), wanted.len(), "{refused:#?}");
    let others = names(&first, |item| item["Step"] == "refuse" && item["Kind"] != "jobs");
    assert!(others.len() == 1 && others[0].contains("golden-1"), "{others:?}");
    for job in nomad.jobs.iter().filter(|job| !is_refused(job)) {
        let (id, namespace) = (job["ID"].as_str().unwrap(), job["Namespace"].as_str().unwrap());
        let path = format!("/v1/job/{}", id.replace('/', "%2F"));
        let here = new.get(&format!("{path}?namespace={namespace}"));
        let has_ended = job["Status"] == "dead";
        assert_eq!((&here["Stop"], &here["Region"]), (&json!(has_ended), &json!("eu")), "{id}");
        assert_eq!(here["VersionTag"]["Name"], job["VersionTag"]["Name"], "{id}");
        let source = new.get(&format!("{path}/submission?version=0&namespace={namespace}"));
        assert_eq!(source["VariableFlags"], json!({ "greeting": "hello" }), "{id}");
    }
    assert_eq!(new.get("/v1/var/app/db")["Items"], json!({ "user": "admin", "pass": "s3cret" }));
    let tokens = recorded("828-acl-tokens");
    for (number, token) in tokens.as_array().unwrap().iter().enumerate() {
        let here = new.get(&format!("/v1/acl/token/{}", token["AccessorID"].as_str().unwrap()));
        if token["ExpirationTime"].is_null() {
            let secret = format!("{number:08x}-0000-4000-8000-000000000000");
            assert_eq!((&here["SecretID"], &here["Name"]), (&json!(secret), &token["Name"]));
        }
    }

    let second = new.import(&old.address, &[], 2);
    let changed = names(&second, |item| !is_step("equal")(item) && !is_step("refuse")(item));
    assert_eq!(changed, Vec::<String>::new());
    assert_eq!(second.len(), first.len());
    assert!(
        old.asked().iter().all(|question| question.starts_with("GET ")),
        "the other cluster is only read"
    );
    assert_eq!(old.tokens(), [ROOT]);
}

/// Changes of the other cluster follow, those that were made here stay, and nobody is stopped or started.
pub(crate) fn later_changes_are_taken_and_own_ones_kept() {
    let mut nomad = Nomad::new();
    nomad.jobs.retain(|job| !is_refused(job) && job["Namespace"] == "team-a");
    nomad.jobs.truncate(4);
    for job in &mut nomad.jobs {
        (job["Stop"], job["Status"], job["VersionTag"]) = (false.into(), "running".into(), Value::Null);
    }
    let (old, new) = (nomad.start(), Target::new());
    let only = ["-only", "namespaces,jobs", "-from-namespace", "team-a", "-jobs-stopped"];
    let first = new.import(&old.address, &only, 0);
    assert_eq!(names(&first, is_step("create")).len(), 5, "{first:#?}");
    let ids: Vec<String> = nomad.jobs.iter().map(|job| job["ID"].as_str().unwrap().to_owned()).collect();
    let read = |id: &str| new.get(&format!("/v1/job/{}?namespace=team-a", id.replace('/', "%2F")));
    for id in &ids {
        assert_eq!((&read(id)["Stop"], &read(id)["VersionTag"]["Name"]), (&json!(true), &json!("imported")));
    }
    // The second is started here, the third gets another priority here, the fourth there.
    new.nomadctl(&["job", "start", "-namespace", "team-a", "-detach", &ids[1]]).expect(0);
    let mut changed = read(&ids[2]);
    changed["Priority"] = 71.into();
    let changed = new._dir.write("changed.json", &json!({ "Job": changed }).to_string());
    let run_it = ["job", "run", "-json", "-detach", changed.to_str().unwrap()];
    new.nomadctl(&run_it).expect(0);
    nomad.jobs[3]["Priority"] = 72.into();
    let old = nomad.start();
    let second = new.import(&old.address, &only, 0);
    let steps: Vec<&str> = second.iter().map(|item| item["Step"].as_str().unwrap()).collect();
    assert_eq!(steps, ["equal", "equal", "equal", "keep", "change"], "{second:#?}");
    let now: Vec<(Value, Value)> =
        ids.iter().map(|id| (read(id)["Stop"].clone(), read(id)["Priority"].clone())).collect();
    let priority = |at: usize| nomad.jobs[at]["Priority"].clone();
    assert_eq!(now[0], (json!(true), priority(0)));
    assert_eq!(now[1], (json!(false), priority(1)));
    assert_eq!(now[2], (json!(true), json!(71)));
    assert_eq!(now[3], (json!(true), json!(72)));
}

/// An import that is killed half-way is repeated, and takes the rest; then a third cluster takes over from the second.
pub(crate) fn a_broken_import_is_repeated() {
    let mut nomad = Nomad::new();
    nomad.jobs.retain(|job| !is_refused(job));
    let (old, new) = (nomad.start(), Target::new());
    let args = ["import", "-from", &old.address, "-yes"];
    let mut import = new.command(&args).stdout(std::process::Stdio::null()).spawn().unwrap();
    eventually(SETTLE, || (count(&new) >= 10).then_some(()));
    import.kill().unwrap();
    import.wait().unwrap();
    let some = count(&new);
    assert!(some < nomad.jobs.len(), "it was done before it could be killed");
    let rest = new.import(&old.address, &[], 2);
    assert_eq!(names(&rest, |item| !item["Error"].is_null()), Vec::<String>::new());
    assert_eq!(count(&new), nomad.jobs.len());

    let third = Target::new();
    let taken = third.import(&new.address, &[], 0);
    assert_eq!(names(&taken, |item| !item["Error"].is_null()), Vec::<String>::new());
    assert_eq!(count(&third), nomad.jobs.len());
    let again = third.import(&new.address, &[], 0);
    assert_eq!(names(&again, |item| !is_step("equal")(item)), Vec::<String>::new());
}

/// The jobs of a cluster, without those that a periodic one has launched meanwhile.
fn count(target: &Target) -> usize {
    let jobs = target.get("/v1/jobs?namespace=*");
    jobs.as_array().into_iter().flatten().filter(|job| job["ParentID"] == "").count()
}

/// A cluster of the release that `NOMADCTL_RELEASED` names is filled with what it accepts, and taken over.
pub(crate) fn a_released_cluster_is_taken_over() {
    let released = released_binary().unwrap();
    let mut nomad = Nomad::new();
    nomad.jobs.retain(|job| !is_refused(job));
    let (nomad, old, new) = (nomad.start(), Target::of_program(&released, ""), Target::new());
    old.nomadctl(&["import", "-from", &nomad.address, "-yes"]);
    assert!(count(&old) >= 150, "the release took only {} jobs", count(&old));
    new.import(&old.address, &[], 0);
    assert_eq!(count(&new), count(&old));
    let again = new.import(&old.address, &[], 0);
    assert_eq!(names(&again, |item| !is_step("equal")(item)), Vec::<String>::new());
}
