//! Jobs for the tests of CSI, as JSON that a test can change.

use serde_json::{Value, json};

pub(super) const SINGLE: &str = "single-node-writer";
pub(super) const MULTI: &str = "multi-node-multi-writer";

/// A job of one task.
fn job(id: &str, kind: &str, driver: &str, config: &Value) -> Value {
    let task = json!({ "Name": "t", "Driver": driver, "Config": config, "Resources": { "CPU": 20, "MemoryMB": 256 } });
    let restart =
        json!({ "Attempts": 20, "Delay": 100_000_000, "Interval": 60_000_000_000_u64, "Mode": "fail" });
    json!({ "ID": id, "Type": kind, "TaskGroups": [{ "Name": "g", "RestartPolicy": restart, "Tasks": [task] }] })
}

/// A system job, named after its type, that runs the plugin `local`.
pub(super) fn plugin(kind: &str, driver: &str, config: &Value) -> Value {
    let mut job = job(kind, "system", driver, config);
    task(&mut job)["CSIPluginConfig"] = json!({ "ID": "local", "Type": kind });
    job
}

/// A batch job that runs a script once, with a volume at `/data`.
pub(super) fn batch(id: &str, volume: &str, script: &str) -> Value {
    let mut job = consumer(id, "batch", volume, script);
    group(&mut job)["RestartPolicy"]["Attempts"] = 0.into();
    group(&mut job)["ReschedulePolicy"] = json!({ "Attempts": 0, "Unlimited": false });
    job
}

/// A service that appends its name to `/data/log` and keeps running.
pub(super) fn service(id: &str, volume: &str) -> Value {
    consumer(id, "service", volume, &format!("echo {id} >> /data/log; exec sleep 900"))
}

fn consumer(id: &str, kind: &str, volume: &str, script: &str) -> Value {
    let mut job = job(id, kind, "exec", &json!({ "command": "/bin/sh", "args": ["-ec", script] }));
    *ask(&mut job) = json!({
        "Name": "data", "Type": "csi", "Source": volume, "AccessMode": SINGLE, "AttachmentMode": "file-system",
    });
    task(&mut job)["VolumeMounts"] = json!([{ "Volume": "data", "Destination": "/data" }]);
    task(&mut job)["KillSignal"] = "SIGKILL".into();
    job
}

pub(super) fn group(job: &mut Value) -> &mut Value {
    &mut job["TaskGroups"][0]
}

pub(super) fn task(job: &mut Value) -> &mut Value {
    &mut group(job)["Tasks"][0]
}

/// The `volume` block.
pub(super) fn ask(job: &mut Value) -> &mut Value {
    &mut group(job)["Volumes"]["data"]
}
