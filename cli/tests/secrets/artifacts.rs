//! Artifacts on an agent that is root but may not mount, as in an unprivileged container.

use std::net::TcpStream;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::process::Command;

use crate::agent::Agent;
use crate::http::free_port;
use crate::process::{Running, run};
use crate::until;
use crate::work_dir::WorkDir;

pub(crate) fn git_works_without_mounts_and_the_allocation_stays_closed() {
    let (dir, port) = (WorkDir::new("git"), free_port());
    let init = "git init -q repo && cd repo && echo hello >file && git add file &&
        git -c user.name=n -c user.email=a@b commit -qm first";
    run(Command::new("sh").args(["-c", init]).current_dir(dir.path()).env("HOME", dir.path())).expect(0);

    // `git daemon` would leave its child running when it is killed.
    let serve = format!(
        "exec $(git --exec-path)/git-daemon --export-all --base-path=. --listen=127.0.0.1 --port={port}"
    );
    let _daemon = Running::start_program(Path::new("sh"), dir.path(), &["-c", &serve]);
    until(|| TcpStream::connect(("127.0.0.1", port)).is_ok(), |is_listening| *is_listening);

    let agent = Agent::under(&["setpriv", "--bounding-set=-sys_admin"], "");
    let task =
        agent.run("clone", &[&format!(r#"artifact {{ source = "git::git://127.0.0.1:{port}/repo" }}"#)]);
    task.await_start(1);

    assert_eq!(task.read("local/file").trim(), "hello");
    assert_eq!(task.dir.join("..").metadata().unwrap().mode() & 0o777, 0o700);
}
