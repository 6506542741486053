//! Clients with real processes and servers that are only a double. This binary is also the executor that tasks run
//! under, hence its own `main`; `NOMADCTL_BINARY` names another one, such as a program that is to be released.

mod consul;
mod credentials;
mod escapes;
mod exec;
mod files;
mod fixture;
mod full_disk;
mod kills;
mod leave;
mod lives;
mod metadata;
mod migrate;
mod network;
mod outage;
mod permissions;
mod reattach;
mod run;
mod servers;
mod services;
mod setup;
mod sim;
mod states;
mod templates;
mod volumes;

use libtest_mimic::{Arguments, Trial};

fn main() {
    if executor::is_executor(std::env::args_os()) {
        std::process::exit(executor::main(std::env::args_os()));
    }
    if artifact::is_getter(std::env::args_os()) {
        std::process::exit(artifact::main());
    }
    if std::env::args().nth(1).as_deref() == Some(render::SUBCOMMAND) {
        std::process::exit(render::main());
    }
    if std::env::args().nth(1).as_deref() == Some(lives::MODE) {
        return lives::count();
    }
    if let [_, mode, port] = std::env::args().collect::<Vec<_>>().as_slice()
        && mode == network::SERVE
    {
        return network::serve(port.parse().expect("port"));
    }
    if let [_, mode, dir, alloc] = std::env::args().collect::<Vec<_>>().as_slice() {
        if mode == kills::AGENT {
            return kills::agent(dir.as_ref(), alloc.parse().expect("id"));
        }
        if let Some(state) = mode.strip_prefix(states::AGENT) {
            return states::agent(state, dir.as_ref(), alloc.parse().expect("id"));
        }
        let driver = match mode.as_str() {
            reattach::AGENT => "raw_exec",
            reattach::EXEC_AGENT => "exec",
            other => panic!("no such mode: {other}"),
        };
        return reattach::agent(driver, dir.as_ref(), alloc.parse().expect("id"));
    }
    // Bridges and rules of tests are in a network of their own, and go with this process.
    if sandbox::network::missing().is_none() {
        sandbox::network::enter_new().expect("a network for the tests");
    }
    let trial = |(name, test): &(&'static str, fn())| {
        let test = *test;
        Trial::test(*name, move || {
            test();
            Ok(())
        })
    };
    let tests = [
        consul::TESTS,
        credentials::TESTS,
        escapes::TESTS,
        exec::TESTS,
        files::TESTS,
        full_disk::TESTS,
        templates::TESTS,
        run::TESTS,
        setup::TESTS,
        reattach::TESTS,
        kills::TESTS,
        leave::TESTS,
        lives::TESTS,
        metadata::TESTS,
        migrate::TESTS,
        network::TESTS,
        outage::TESTS,
        services::TESTS,
        sim::TESTS,
        states::TESTS,
        volumes::TESTS,
    ];
    let need_root = permissions::TESTS.iter().map(|test| trial(test).with_ignored_flag(exec::skipped()));
    let trials = tests.iter().flat_map(|tests| tests.iter()).map(trial).chain(need_root).collect();
    libtest_mimic::run(&Arguments::from_args(), trials).exit();
}
