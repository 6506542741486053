//! A server with ACLs and 1 GB of memory.

use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};

use crate::cluster::{SETTLE, free_port};
use crate::http::Request;
use crate::process::{Running, binary, eventually};
use crate::work_dir::WorkDir;

/// Nearly the largest body, in bytes.
pub(super) const FULL_BODY: usize = (32 << 20) - 1_000;

pub(super) struct CappedServer {
    pub(super) anonymous: Client,
    pub(super) reader: Client,
    pub(super) admin: Client,
    _process: Running,
    _dir: WorkDir,
}

/// A caller with its token.
pub(super) struct Client {
    pub(super) port: u16,
    pub(super) token: String,
}

pub(super) struct Answer {
    pub(super) status: u16,
    pub(super) text: String,
}

impl CappedServer {
    pub(super) fn start(name: &str) -> Self {
        let (dir, port, rpc) = (WorkDir::new(name), free_port(), free_port());
        let config = format!(
            r#"data_dir = "{}/data"
            bind_addr = "127.0.0.1"
            ports {{ http = {port} rpc = {rpc} }}
            acl {{ enabled = true }}
            server {{ enabled = true bootstrap_expect = 1 }}"#,
            dir.path().display()
        );
        dir.write("agent.hcl", &config);
        let program = binary();
        let args =
            ["--data=1000000000", "--core=0", program.to_str().unwrap(), "agent", "-config", "agent.hcl"];
        let process = Running::start_program(Path::new("prlimit"), dir.path(), &args);

        let holder_of =
            |answer: Answer| Client { port, token: answer.json()["SecretID"].as_str().unwrap().to_owned() };
        let anonymous = Client { port, token: String::new() };
        let bootstrap =
            || anonymous.send("POST", "/v1/acl/bootstrap", "").ok().filter(|answer| answer.status == 200);
        let admin = holder_of(eventually(SETTLE, bootstrap));

        let policy = json!({ "Name": "read", "Rules": r#"namespace "default" { policy = "read" }"# });
        assert_eq!(admin.post("/v1/acl/policy/read", &policy.to_string()).status, 200);
        let reader = holder_of(admin.post("/v1/acl/token", r#"{"Type": "client", "Policies": ["read"]}"#));
        Self { anonymous, reader, admin, _process: process, _dir: dir }
    }

    /// Parses and registers the job `web`, with a `Meta.text` of this many bytes.
    pub(super) fn assert_registers_job(&self, text_bytes: usize) {
        let source = format!(
            r#"job "web" {{
              datacenters = ["a", "b"]
              meta {{ text = "{}" }}
              task "t" {{ driver = "exec" }}
            }}"#,
            "a".repeat(text_bytes)
        );
        let job = self.admin.parse(&source).json();
        self.admin.post("/v1/jobs", &json!({ "Job": job }).to_string()).json();
    }
}

impl Client {
    pub(super) fn get(&self, path: &str) -> Answer {
        self.send("GET", path, "").unwrap()
    }

    pub(super) fn post(&self, path: &str, body: &str) -> Answer {
        self.send("POST", path, body).unwrap()
    }

    pub(super) fn parse(&self, source: &str) -> Answer {
        self.post("/v1/jobs/parse", &json!({ "JobHCL": source }).to_string())
    }

    fn send(&self, method: &str, path: &str, body: &str) -> Result<Answer, ureq::Error> {
        let request = Request::new(method, &format!("http://127.0.0.1:{}{path}", self.port));
        let response = request.token(&self.token).body(body).timeout(Duration::from_secs(120)).send()?;
        Ok(Answer { status: response.status, text: String::from_utf8(response.body).unwrap() })
    }
}

impl Answer {
    #[track_caller]
    pub(super) fn json(&self) -> Value {
        assert_eq!(self.status, 200, "{:.500}", self.text);
        serde_json::from_str(&self.text).unwrap()
    }

    /// Asserts a refusal that names one of the limits.
    #[track_caller]
    pub(super) fn assert_refused(&self, case: &str, limits: &[&str]) {
        let Self { status, text } = self;
        assert!(*status >= 400, "{case:.80} was accepted");
        assert!(limits.iter().any(|limit| text.contains(limit)), "{case:.80}: {status} {text:.500}");
    }
}

/// Returns `core` within `levels` pairs of `open` and `close`, and within as many as fit in `bytes`.
pub(super) fn nestings([open, core, close]: [&str; 3], levels: usize, bytes: usize) -> [String; 2] {
    let most = (bytes - core.len()) / (open.len() + close.len());
    [levels, most].map(|levels| format!("{}{core}{}", open.repeat(levels), close.repeat(levels)))
}

/// Returns `count` copies of `item`, each with its number in place of `#`.
pub(super) fn numbered(item: &str, count: usize) -> String {
    if !item.contains('#') {
        return item.repeat(count);
    }
    (0..count).map(|number| item.replace('#', &number.to_string())).collect()
}
