//! The value of a variable reads the same as a default, in a file and in a flag.

use jobspec::{Format, Inputs, Limits, Source, parse};

fn source(text: String) -> Source {
    Source { file_name: "x".to_owned(), text, format: Format::Hcl }
}

/// Returns, for each way of giving a list, its items or the summary of its refusal.
fn read(list: &str) -> [String; 3] {
    let file = Inputs { var_files: vec![source(format!("v = {list}\n"))], ..Inputs::default() };
    let flag = Inputs { vars: vec![("v".to_owned(), list.to_owned())], ..Inputs::default() };
    [(list, Inputs::default()), ("[]", file), ("[]", flag)].map(|(default, inputs)| {
        let variable = format!("variable \"v\" {{\n  type = list(string)\n  default = {default}\n}}\n");
        let text = variable + "job \"j\" {\n  name = join(\"|\", var.v)\n}\n";
        match parse(source(text), &inputs, None, Limits::default()) {
            Ok(parsed) => parsed.job.name.expect("it has a name"),
            Err(findings) => findings.items()[0].summary.clone(),
        }
    })
}

#[test]
fn a_loop_may_use_its_own_variables() {
    assert_eq!(read(r#"[for i, x in ["a", "b"] : "${i}${x}"]"#), ["0a|1b"; 3]);
    assert_eq!(read(r#"["%{for x in [1, 2]}${x}%{endfor}"]"#), ["12"; 3]);
}

#[test]
fn a_loop_may_use_no_other_variables() {
    for list in ["[for x in [1] : y]", "[for x in x : 1]"] {
        assert_eq!(read(list), ["Variables not allowed"; 3]);
    }
}

#[test]
fn a_heredoc_ends_at_the_first_line_that_is_only_its_marker() {
    assert_eq!(read("[<<E\nE\n, <<E\na\nE x\nE\n]"), ["|a\nE x\n"; 3]);
}

#[test]
fn a_comment_may_follow_the_value() {
    for comment in ["# b", "// b\n# c\n", "/* b */"] {
        assert_eq!(read(&format!("[\"a # \"] {comment}")), ["a # "; 3], "{comment}");
    }
    assert!(read(r#"["a"] /* b"#).iter().all(|outcome| outcome != "a"));
}
