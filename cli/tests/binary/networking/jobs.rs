//! Parts of job files.

/// Answers with `$SAYS`, and fails `/health` while there is a file `down` in the allocation's directory.
const WEB_SERVER: &str = r#"
import http.server, os, socketserver
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_down = self.path == "/health" and os.path.exists(os.environ["NOMAD_ALLOC_DIR"] + "/down")
        self.send_response(503 if is_down else 200)
        self.end_headers()
        self.wfile.write(os.environ["SAYS"].encode())
    def log_message(self, *_):
        pass
socketserver.ThreadingTCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer(("", int(os.environ["PORT"])), Handler).serve_forever()
"#;

/// Returns a task `app` that serves HTTP on every address.
pub(super) fn web_task(says: &str, port: &str) -> String {
    task(&format!("SAYS='{says}' PORT={port} exec /usr/bin/python3 - <<'END'{WEB_SERVER}END"), "")
}

/// Returns a task `app` that runs a script.
pub(super) fn task(script: &str, more: &str) -> String {
    format!(
        r#"task "app" {{
  driver = "raw_exec"
  config {{
    command = "/bin/sh"
    args = ["-c", <<EOT
{script}
EOT
    ]
  }}
  {more}
}}"#
    )
}

pub(super) fn idle_task() -> String {
    task("exec sleep 600", "")
}

/// Returns a group in bridge mode, with these ports and this further content.
pub(super) fn group(name: &str, ports: &str, body: &str) -> String {
    format!("group \"{name}\" {{\nnetwork {{\nmode = \"bridge\"\n{ports}\n}}\n{body}\n}}")
}

/// Returns the constraint that puts a group on a host.
pub(super) fn on(host: &str) -> String {
    format!("constraint {{\nattribute = \"${{node.unique.name}}\"\nvalue = \"{host}\"\n}}\n")
}

pub(super) fn job(namespace: &str, id: &str, body: &[String]) -> String {
    format!("job \"{id}\" {{\nnamespace = \"{namespace}\"\n{}\n}}\n", body.join("\n"))
}

/// Returns a service with a sidecar that has these upstreams.
pub(super) fn meshed(name: &str, port: &str, upstreams: &[(&str, u16)], more: &str) -> String {
    let upstream = |(name, port): &(&str, u16)| {
        let (namespace, name) = name.split_once('/').unwrap_or(("", name));
        format!(
            "upstreams {{\ndestination_namespace = \"{namespace}\"\ndestination_name = \"{name}\"\nlocal_bind_port = {port}\n}}\n"
        )
    };
    let upstreams = upstreams.iter().map(upstream).collect::<Vec<_>>().concat();
    let connect = format!("connect {{\nsidecar_service {{\nproxy {{\n{upstreams}}}\n}}\n}}");
    format!("service {{\nname = \"{name}\"\nport = \"{port}\"\n{connect}\n{more}\n}}\n")
}

/// Returns a check of `/health` that runs every second.
pub(super) fn health_check(more: &str) -> String {
    format!(
        "check {{\nname = \"alive\"\ntype = \"http\"\npath = \"/health\"\ninterval = \"1s\"\ntimeout = \"5s\"\n{more}\n}}"
    )
}
