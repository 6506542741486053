//! Drivers with real processes. This binary is also the executor that the driver starts, hence its own `main`;
//! `NOMADCTL_BINARY` names another one, such as a program that is to be released.

mod example;
mod exec;
mod exec_fixture;
mod exec_root;
mod fixture;
mod java;
mod leaks;
mod probes;
mod qemu;
mod raw_exec;

use harness::Need::{Cgroups, Host, Isolation, Program};
use harness::Suite;

fn main() {
    if executor::is_executor(std::env::args_os()) {
        std::process::exit(executor::main(std::env::args_os()));
    }
    if std::env::args().nth(1).as_deref() == Some(leaks::MODE) {
        return leaks::count();
    }

    let x86_64 = Host("x86-64", || cfg!(target_arch = "x86_64"));
    let suite = Suite::new(&[
        (&[], raw_exec::TESTS),
        (&[Cgroups], raw_exec::WITH_CGROUPS),
        (&[Isolation], exec::TESTS),
        (&[Isolation], exec_root::TESTS),
        (&[Isolation, Program("/usr/bin/java"), Program("python3")], java::TESTS),
        (&[Program("qemu-system-x86_64")], qemu::TESTS),
        (&[Program("sh")], example::TESTS),
        (&[x86_64, Isolation, Program("/usr/bin/python3")], probes::TESTS),
        (&[Isolation], leaks::TESTS),
    ]);
    let conclusion = suite.run();

    let own = i32::try_from(std::process::id()).expect("pid");
    let left = sandbox::descendants::of(own);
    assert!(conclusion.has_failed() || left.is_empty(), "processes are left, zombies included: {left:?}");
    conclusion.exit();
}
