//! Rights that are taken away just before the servers crash.

use serde_json::Value;

use crate::cluster::SETTLE;
use crate::http::Request;
use crate::process::{binary, eventually};
use crate::separate::Hosts;
use crate::work_dir::WorkDir;

/// The first server to come back refuses the deleted token, although it cannot know that the deletion was committed. Other tokens work.
pub(crate) fn deletion_outlasts_a_crash() {
    let with_acls = |part| format!("{part}\nacl {{ enabled = true }}");
    let mut hosts = Hosts::configured(binary(), WorkDir::new("revocations"), (3, 0), with_acls);
    let leader = hosts.await_leader();
    let address = hosts.http(leader);
    let request = |method, path: &str| Request::new(method, &format!("{address}/v1/{path}"));
    let secret = |token: &Value| token["SecretID"].as_str().map(str::to_owned);
    let admin = eventually(SETTLE, || secret(&request("POST", "acl/bootstrap").json()));
    let token = request("POST", "acl/token").token(&admin).body(r#"{"Type": "management"}"#).json();
    let (deleted, accessor) = (secret(&token).unwrap(), token["AccessorID"].as_str().unwrap());
    let read =
        |secret: &str| request("GET", "acl/tokens?stale").token(secret).send().ok().map(|read| read.status);
    assert_eq!(read(&deleted), Some(200));

    assert!(request("DELETE", &format!("acl/token/{accessor}")).token(&admin).succeeds());
    let others = [(leader + 1) % 3, (leader + 2) % 3];
    hosts.kill_server(leader);
    others.into_iter().for_each(|server| hosts.kill_server(server));
    hosts.start_server(leader);
    assert_eq!(eventually(SETTLE, || read(&admin)), 200);
    // It is simply unknown if the commit index has reached the disk in time.
    assert!(matches!(read(&deleted), Some(403 | 500)));

    others.into_iter().for_each(|server| hosts.start_server(server));
    eventually(SETTLE, || (read(&deleted) == Some(403)).then_some(()));
    hosts.stop();
}
