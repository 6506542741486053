//! The tests of one program, and the decision to run, ignore or fail each.

use libtest_mimic::{Arguments, Completion, Conclusion, Trial};

use crate::Need;

/// A test with its name.
pub type Test = (&'static str, fn());

/// Makes a table of [`Test`]s that are named after their functions.
#[macro_export]
macro_rules! tests {
    ($($test:path),* $(,)?) => {
        &[$((stringify!($test), $test as fn())),*]
    };
}

/// Tests with the needs that they share.
pub type Group<'a> = (&'a [Need], &'a [Test]);

/// The tests of one program.
#[derive(Debug)]
pub struct Suite {
    /// The command line. A program may adjust it, for example to limit the number of threads.
    pub arguments: Arguments,
    trials: Vec<Trial>,
}

impl Suite {
    /// Reads the command line, and adds groups of tests.
    #[must_use]
    pub fn new(groups: &[Group<'_>]) -> Self {
        let mut suite = Self { arguments: Arguments::from_args(), trials: Vec::new() };
        for &(needs, tests) in groups {
            for &(name, test) in tests {
                suite.add(name, needs, test);
            }
        }
        suite
    }

    /// Adds a test. The first of its needs that is not met decides what becomes of it.
    pub fn add(&mut self, name: &str, needs: &[Need], test: impl FnOnce() + Send + 'static) {
        let unmet = needs.iter().find_map(Need::unmet);
        let must_run = self.arguments.include_ignored || self.arguments.ignored;
        // `--ignored` selects by this flag. Otherwise it stays unset, because it would hide the reason.
        let flag = self.arguments.ignored && unmet.is_some();

        let run = move || match unmet {
            Some(unmet) if must_run && unmet.is_avoidable => Err(unmet.reason.into()),
            Some(unmet) => Ok(Completion::ignored_with(unmet.reason)),
            None => {
                test();
                Ok(Completion::Completed)
            }
        };
        self.trials.push(Trial::ignorable_test(name, run).with_ignored_flag(flag));
    }

    /// Runs the tests that the command line selects. With one thread, they run on the calling thread.
    pub fn run(self) -> Conclusion {
        libtest_mimic::run(&self.arguments, self.trials)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MISSING: Need = Need::All(&[Need::Program("sh"), Need::Program("no-such-program")]);

    /// Runs one test, and returns the numbers of passed, ignored and failed tests.
    fn counts(flags: &[&str], need: Need, test: fn()) -> [u64; 3] {
        let arguments = Arguments::from_iter(["tests", "--logfile", "/dev/null"].iter().chain(flags));
        let mut suite = Suite { arguments, trials: Vec::new() };
        suite.add("test", &[need], test);

        let conclusion = suite.run();
        [conclusion.num_passed, conclusion.num_ignored, conclusion.num_failed]
    }

    #[test]
    fn a_test_runs_only_if_its_needs_are_met() {
        assert_eq!(counts(&[], Need::Program("/bin/sh"), || ()), [1, 0, 0]);
        assert_eq!(counts(&[], Need::Program("sh"), || panic!("it ran")), [0, 0, 1]);
        assert_eq!(counts(&[], MISSING, || panic!("it ran")), [0, 1, 0]);
    }

    #[test]
    fn asking_for_ignored_tests_fails_only_on_an_avoidable_skip() {
        for flag in ["--include-ignored", "--ignored"] {
            assert_eq!(counts(&[flag], MISSING, || ()), [0, 0, 1]);
            assert_eq!(counts(&[flag], Need::Host("a GPU", || false), || ()), [0, 1, 0]);
            assert_eq!(counts(&[flag], Need::Nightly("churn", || false), || ()), [0, 1, 0]);
        }
    }
}
