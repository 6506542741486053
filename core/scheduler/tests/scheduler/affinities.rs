//! Affinities to nodes.

use expect_test::expect;

use crate::decisions::check;

#[test]
fn an_affinity_attracts_and_a_negative_one_repels() {
    check(
        r##"
        node a class=x
        node b class=y
        node c class=z
        job web batch count=2 {"Affinities": [{"LTarget": "${node.class}", "Operand": "=", "RTarget": "y", "Weight": 50}, {"LTarget": "${node.class}", "Operand": "=", "RTarget": "x", "Weight": -100}]}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b
            place g[1] on b
        "#]],
    );
}

#[test]
fn affinities_of_job_group_and_task_add_up() {
    check(
        r##"
        node a class=x
        node b class=y
        job web batch {"Affinities": [{"LTarget": "${node.class}", "Operand": "=", "RTarget": "x", "Weight": 40}], "Group": {"Affinities": [{"LTarget": "${node.class}", "Operand": "=", "RTarget": "y", "Weight": 30}]}, "Task": {"Affinities": [{"LTarget": "${node.class}", "Operand": "=", "RTarget": "y", "Weight": 30}]}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b
        "#]],
    );
}
