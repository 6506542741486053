//! Artifacts fetched by real children from servers on the loopback interface. This binary is also the child, hence its
//! own `main`.

mod fetched;
mod host;
mod private;
mod refused;
mod site;

use harness::Need::{Host, Program, Root};
use harness::Suite;
use landlock::{AccessFs, CompatLevel, Compatible as _, Ruleset, RulesetAttr as _};

fn main() {
    if artifact::is_getter(std::env::args_os()) {
        std::process::exit(artifact::main());
    }

    let suite = Suite::new(&[
        (&[], fetched::TESTS),
        (&[Root], fetched::AS_ROOT),
        (&[Program("git")], fetched::WITH_GIT),
        (&[Root, Program("git")], private::TESTS),
        (&[], refused::TESTS),
        (&[Host("Landlock", has_landlock)], refused::WITH_LANDLOCK),
    ]);
    suite.run().exit();
}

fn has_landlock() -> bool {
    let ruleset = Ruleset::default().set_compatibility(CompatLevel::HardRequirement);
    ruleset.handle_access(AccessFs::ReadFile).and_then(Ruleset::create).is_ok()
}
