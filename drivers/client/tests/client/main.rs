//! Clients with real processes and servers that are only a double. This binary is also the executor that tasks run
//! under, hence its own `main`; `NOMADCTL_BINARY` names another one, such as a program that is to be released.

mod consul;
mod containers;
mod credentials;
mod escapes;
mod exec;
mod files;
mod fixture;
mod full_disk;
mod kills;
mod leave;
mod lives;
mod lost_files;
mod metadata;
mod migrate;
mod moved;
mod network;
mod outage;
mod permissions;
mod power_cuts;
mod reattach;
mod reboots;
mod run;
mod servers;
mod services;
mod setup;
mod sim;
mod stale_copies;
mod states;
mod survivors;
mod templates;
mod verdicts;
mod volume_recovery;
mod volumes;

use harness::Need::{self, All, Isolation, Program, Root};
use harness::{DOCKER, Group, IPV6, Suite};

const BRIDGES: Need = All(&[Root, Program("nft")]);
const EVERY_DRIVER: Need = All(&[Isolation, DOCKER, Program("/usr/bin/java"), Program("qemu-system-x86_64")]);

const GROUPS: &[Group] = &[
    (&[], consul::TESTS),
    (&[DOCKER], containers::TESTS),
    (&[], credentials::TESTS),
    (&[], escapes::TESTS),
    (&[Root], escapes::AS_ROOT),
    (&[], exec::TESTS),
    (&[Isolation], exec::ISOLATED),
    (&[], files::TESTS),
    (&[Root], full_disk::TESTS),
    (&[], templates::TESTS),
    (&[], run::TESTS),
    (&[Root], run::AS_ROOT),
    (&[], setup::TESTS),
    (&[], reattach::TESTS),
    (&[], reboots::TESTS),
    (&[EVERY_DRIVER], kills::TESTS),
    (&[], leave::TESTS),
    (&[Root], leave::AS_ROOT),
    (&[EVERY_DRIVER, BRIDGES], lives::TESTS),
    (&[], lost_files::TESTS),
    (&[], metadata::TESTS),
    (&[], migrate::TESTS),
    (&[], moved::TESTS),
    (&[Isolation], moved::WITH_CGROUPS),
    (&[], stale_copies::TESTS),
    (&[BRIDGES], network::TESTS),
    (&[BRIDGES, IPV6], network::WITH_IPV6),
    (&[BRIDGES, Isolation], network::ISOLATED),
    (&[BRIDGES, DOCKER, Program("curl")], network::WITH_DOCKER),
    (&[], outage::TESTS),
    (&[Isolation], permissions::TESTS),
    (&[Root, power_cuts::LOOP_DEVICES, Program("mkfs.ext4"), Program("debugfs")], power_cuts::TESTS),
    (&[], services::TESTS),
    (&[], sim::TESTS),
    (&[], states::TESTS),
    (&[Root, survivors::FREEZER], survivors::TESTS),
    (&[], verdicts::TESTS),
    (&[], volume_recovery::TESTS),
    (&[Root], volume_recovery::AS_ROOT),
    (&[], volumes::TESTS),
    (&[Isolation], volumes::ISOLATED),
];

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
        if mode == reattach::AGENT {
            return reattach::agent("raw_exec", dir.as_ref(), alloc.parse().expect("id"));
        }
        if mode == reattach::EXEC_AGENT {
            return reattach::agent("exec", dir.as_ref(), alloc.parse().expect("id"));
        }
    }

    // Bridges and rules of tests are in a network of their own, and go with this process.
    if Root.is_met() {
        sandbox::network::enter_new().expect("a network for the tests");
    }
    Suite::new(GROUPS).run().exit();
}
