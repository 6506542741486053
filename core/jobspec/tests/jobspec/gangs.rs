//! The rules of the `gang` block.

use super::verdicts::{admitted, verdict};

#[test]
fn a_gang_keeps_its_attribute_as_text() {
    let job = admitted("batch", "", "count = 4\ngang {\nmin = 2\nsame = \"${meta.rack}\"\n}", "");
    let gang = job.gang_of("g").expect("the group has the block");
    assert_eq!((gang.min(), gang.size(), gang.rules.same.as_str()), (2, 4, "${meta.rack}"));
    assert_eq!(verdict(&job), "");
}

#[test]
fn gangs_that_cannot_work_are_refused() {
    for (kind, in_job, in_group, error) in [
        ("system", "gang {}", "", "only be used with service or batch jobs"),
        ("batch", "gang {}", "gang {}", "both the job and a group"),
        ("batch", "gang { min = 0 }", "count = 2", "between 1 and its 2 members; got 0"),
        ("batch", "", "count = 2\ngang { min = 3 }", "between 1 and its 2 members; got 3"),
        ("batch", "", "count = 50001\ngang {}", "at most 50000 members"),
        ("batch", "", "gang { same = \"rack\" }", "one attribute of a node"),
        ("batch", "", "gang { same = \"${meta.a}${meta.b}\" }", "one attribute of a node"),
        ("batch", "gang {}", "depends_on { job = \"other\" }", "depends_on belongs in the job"),
        ("service", "gang {}", "update { canary = 1 }", "cannot have canaries"),
        ("service", "", "gang {}\ndisconnect { lost_after = \"1h\" }", "cannot have a disconnect block"),
    ] {
        let verdict = verdict(&admitted(kind, in_job, in_group, ""));
        assert!(verdict.contains(error), "{in_job} {in_group}: {verdict}");
    }
}
