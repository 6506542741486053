//! The root of an `exec` task: the job's files and volumes among the host's.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;

use builtin::Exec;
use driver::{Driver as _, ExecRequest, Mount, Propagation, TaskNetwork, TerminalSize};

use crate::exec_fixture::ExecHost;
use crate::fixture::output_of;
use crate::raw_exec::on_runtime;

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("exec_root_has_the_files_of_the_job_among_those_of_the_host", merged),
    ("exec_root_exposes_nothing_private_beside_a_file_of_the_job", private),
    ("exec_root_has_volumes_below_host_directories_and_other_volumes", volumes),
    ("exec_root_has_the_resolvers_of_its_group_and_the_hosts_of_its_node", names),
    ("exec_root_has_the_terminal_of_a_command", terminal),
    ("exec_root_has_paths_of_the_host_below_its_own_dev", below_dev),
];

fn write(dir: &Path, files: &[&str], text: &str) {
    for file in files {
        let path = dir.join(file);
        fs::create_dir_all(path.parent().expect("parent")).expect("directory");
        fs::write(path, text).expect("file");
    }
}

/// Returns a driver whose tasks see `etc` as `/etc`, without its entry `agent`.
fn driver_with_etc(host: &ExecHost, etc: &Path) -> Exec {
    let mut options = host.options();
    options.chroot_env.remove("/etc");
    options.chroot_env.insert(etc.display().to_string(), "/etc".to_owned());
    options.hidden.push(etc.join("agent"));
    Exec::new(options)
}

fn below_dev() {
    let host = ExecHost::new();
    let mut task =
        host.shell("echo own >/dev/shm/own; cat /dev/app/data/a /dev/shm/a /dev/null /dev/shm/own");
    task.user = Some("root".to_owned());
    let dir = task.dirs.alloc.join("host-files");
    write(&dir, &["data/a", "file", "null", "shm/b"], "host ");
    let mut options = host.options();
    for (source, target) in
        [("data", "/dev/app/data"), ("file", "/dev/shm/a"), ("null", "/dev/null"), ("shm", "/dev/shm")]
    {
        options.chroot_env.insert(dir.join(source).display().to_string(), target.to_owned());
    }
    let driver = Exec::new(options);

    on_runtime(async {
        assert_eq!(output_of(&driver, task).await, "host host own\n");
    });
}

fn merged() {
    let host = ExecHost::new();
    let mut task = host.shell("cd /etc; grep -R . . | sort; readlink link; echo x >app/b || echo read-only");
    task.user = Some("root".to_owned());
    let etc = task.dirs.alloc.join("host-etc");
    write(&etc, &["app/a", "app/b", "gone"], "host");
    symlink("app/a", etc.join("link")).expect("link");
    write(&task.dirs.task, &["etc/app/a", "etc/new/c"], "job");
    let driver = driver_with_etc(&host, &etc);

    on_runtime(async {
        let first = output_of(&driver, task.clone()).await;
        assert_eq!(
            first,
            "./app/a:job\n./app/b:host\n./gone:host\n./link:job\n./new/c:job\napp/a\nread-only\n"
        );

        fs::remove_file(etc.join("gone")).expect("removal");
        let both = output_of(&driver, task.clone()).await;
        assert_eq!(both, first.clone() + &first.replace("./gone:host\n", ""));
        assert!(!task.dirs.task.join("etc/gone").exists());
    });
}

fn private() {
    let host = ExecHost::new();
    let task = host.shell("grep -rh host /etc; cat /etc/private/own");
    let etc = task.dirs.alloc.join("host-etc");
    write(&etc, &["private/key", "config/token"], "host");
    fs::set_permissions(etc.join("private"), fs::Permissions::from_mode(0o700)).expect("mode");
    symlink("config", etc.join("agent")).expect("link");
    write(&task.dirs.task, &["etc/private/own", "etc/agent/own", "etc/config/own"], "job");

    assert_eq!(on_runtime(output_of(&driver_with_etc(&host, &etc), task)), "job");
}

fn volumes() {
    let host = ExecHost::new();
    let driver = host.driver();
    let mut task = host.shell("cat /usr/share/app/file /usr/share/app/inner/file /alloc/new/file");
    let source = task.dirs.alloc.join("volume");
    write(&source, &["file"], "x");
    let mount = |target: &str, read_only| Mount {
        source: source.clone(),
        target: target.to_owned(),
        read_only,
        propagation: Propagation::Private,
        selinux_label: String::new(),
    };

    on_runtime(async {
        task.mounts = vec![mount("/data", true), mount("/data/inner", true)];
        let error = driver.start(task.clone()).await.expect_err("read-only").to_string();
        assert!(error.contains("cannot make the mount point /data/inner"), "{error}");

        task.mounts = vec![
            mount("/usr/share/app", false),
            mount("/usr/share/app/inner", true),
            mount("/alloc/new", true),
        ];
        assert_eq!(output_of(&driver, task).await, "xxx");
    });
}

fn names() {
    let host = ExecHost::new();
    let mut task = host.shell("cat /etc/hosts /etc/resolv.conf");
    let etc = task.dirs.alloc.join("host-etc");
    write(&etc, &["hosts", "resolv.conf"], "host\n");
    write(&task.dirs.alloc, &["names"], "group\n");
    let file = Some(task.dirs.alloc.join("names"));
    task.network = Some(TaskNetwork { hosts: file.clone(), resolv_conf: file, ..TaskNetwork::default() });

    assert_eq!(on_runtime(output_of(&driver_with_etc(&host, &etc), task)), "host\ngroup\n");
}

fn terminal() {
    let host = ExecHost::new();
    let (driver, task) = (host.driver(), host.shell("exec sleep 60"));
    let command = ["sh", "-c", "test \"$(tty)\" = /dev/pts/0"].map(str::to_owned).to_vec();
    let request = ExecRequest { command, terminal: Some(TerminalSize { rows: 24, columns: 80 }) };

    on_runtime(async {
        driver.start(task.clone()).await.expect("start");
        let session = driver.exec(&task.id, request).await.expect("command");
        let exit = session.exit.await;
        driver.destroy(&task.id).await.expect("destroy");
        assert_eq!(exit.expect("exit").exit_code, 0);
    });
}
