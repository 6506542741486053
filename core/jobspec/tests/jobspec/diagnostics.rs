//! Diagnostics of refused job files: place, excerpt, label and help.

use expect_test::{Expect, expect};
use jobspec::{Format, Inputs, Limits, RenderStyle, Source, parse};

fn check(text: &str, want: Expect) {
    let source = Source { file_name: "web.nomad.hcl".to_owned(), text: text.to_owned(), format: Format::Hcl };
    let rich = match parse(source, &Inputs::default(), None, Limits::default()) {
        Ok(_) => "accepted".to_owned(),
        Err(findings) => findings.to_rich_text(RenderStyle::Plain),
    };
    want.assert_eq(&format!("{rich}\n"));
}

#[test]
fn five_different_mistakes_are_reported_in_one_go() {
    check(
        r#"job "web" {
  prioritty = 70
  group "api" {
    count = "many"
    task "server" {
      driver       = "raw_exec"
      kill_timeout = "5 minutes"
      env          = { MODE = upcase("x") }
      resource {
        cpu = 100
      }
    }
  }
}
"#,
        expect![[r#"
            error: Unsupported argument
             --> web.nomad.hcl:2:3
              |
            2 |   prioritty = 70
              |   ^^^^^^^^^ not expected here
              |
              = help: did you mean "priority"?

            error: Unsuitable value type
             --> web.nomad.hcl:4:14
              |
            4 |     count = "many"
              |              ^^^^ expected a number
              |
              = note: Unsuitable value: a number is required

            error: Unsuitable value type
             --> web.nomad.hcl:7:23
              |
            7 |       kill_timeout = "5 minutes"
              |                       ^^^^^^^^^ Unsuitable duration value: time: unknown unit " minutes" in duration "5 minutes"
              |
              = help: a duration is a number and a unit, such as "30s", "5m" or "1h30m"

            error: Call to unknown function
             --> web.nomad.hcl:8:31
              |
            8 |       env          = { MODE = upcase("x") }
              |                               ^^^^^^ There is no function named "upcase".

            error: Unsupported block type
             --> web.nomad.hcl:9:7
              |
            9 |       resource {
              |       ^^^^^^^^ not expected here
              |
              = help: did you mean "resources"?
        "#]],
    );
}

#[test]
fn a_syntax_error_is_reported_for_each_top_level_block() {
    check(
        "variable \"a\" {\n  default = = 1\n}\njob \"web\" {\n  group \"g\" { count = 1 type = 2 }\n}\nlocals {\n  x = \"open\n}\n",
        expect![[r#"
            error: Invalid expression
             --> web.nomad.hcl:2:13
              |
            2 |   default = = 1
              |             ^ Expected the start of an expression, but found an invalid expression token.

            error: Invalid single-argument block definition
             --> web.nomad.hcl:5:25
              |
            5 |   group "g" { count = 1 type = 2 }
              |                         ^^^^ A single-line block definition must end with a closing brace immediately after its single argument definition.
              |
              = help: put each argument on a line of its own

            error: Invalid multi-line string
             --> web.nomad.hcl:8:12
              |
            8 |   x = "open
              |            ^ the string is not closed on this line
              |
              = note: Quoted strings may not be split over multiple lines. To produce a multi-line string, either use the \n escape to represent a newline character or use the "heredoc" multi-line template syntax.
        "#]],
    );
}

#[test]
fn common_mistakes_say_what_to_write() {
    let mut out = String::new();
    for (block, line) in [
        ("env", "\"LOG_LEVEL\" = \"debug\""),
        ("env", "\"log.level\" = \"debug\""),
        ("env", "discovery.type = \"x\""),
        ("config", "3d = 1"),
        ("config", "a : 1"),
        ("resources", "cpu = 100,"),
        ("config", "args = [\"say \"hi\" now\"]"),
        ("config", "args = [\"a\" \"b\"]"),
        ("env", "A = \"say \"hi\" now\""),
        ("env", "A = 'b'"),
        ("env", "A = “b”"),
        ("env", "A = \"b\";"),
        ("env", "A = \"${PORT:-80}\""),
        ("env", "A = \"${meta.3d}\""),
        ("env", "A = \"C:\\data\""),
        ("env", "A = \"C:\\Users\""),
        ("env", "A = \"%{http_code}\""),
        ("env", "A = <<E\n${PORT:-80}\nE"),
        ("env", "A = <<E\n${a} ${#B[@]}\nE"),
        ("env", "A = <<E\n%{ if true }curl -w '%{http_code}'%{ endif }\nE"),
        ("group \"${name}\"", "count = 1"),
        ("group \"a\"\n", "count = 1"),
    ] {
        let text = format!("job \"j\" {{\n{block} {{\n{line}\n}}\n}}\n");
        let source = Source { file_name: "x".to_owned(), text, format: Format::Hcl };
        let refused = parse(source, &Inputs::default(), None, Limits::default()).expect_err("refused");
        let first = &refused.items()[0];
        let (detail, help) = (&first.detail, first.help.as_deref().unwrap_or("-"));
        out.push_str(&format!("{line}\n  {}: {detail}\n  {help}\n", first.summary));
    }
    expect![[r#"
        "LOG_LEVEL" = "debug"
          Invalid argument name: Argument names must not be quoted.
          write LOG_LEVEL without the quotes
        "log.level" = "debug"
          Invalid argument name: Argument names must not be quoted.
          write env = { "log.level" = … }: the names of a map take quotes
        discovery.type = "x"
          Invalid argument name: The name of an argument has no dots.
          write env = { "discovery.type" = … }: the names of a map take quotes
        3d = 1
          Invalid argument name: The name of an argument begins with a letter.
          names like this one stand in maps only: name = { "3d" = … }
        a : 1
          Invalid argument definition: An equals sign stands between name and value.
          write a = …
        cpu = 100,
          Unexpected comma after argument: Argument definitions must be separated by newlines, not commas. An argument definition must end with a newline.
          remove the comma
        args = ["say "hi" now"]
          Missing item separator: Expected a comma to mark the beginning of the next item.
          a quote within a text is written \"
        args = ["a" "b"]
          Missing item separator: Expected a comma to mark the beginning of the next item.
          put a comma between the items
        A = "say "hi" now"
          Missing newline after argument: The text ends at the quote before, and an argument definition must end with a newline.
          a quote within a text is written \"
        A = 'b'
          Invalid character: Single quotes are not valid. Use double quotes (") to enclose strings.
          write "…" instead of '…'
        A = “b”
          Invalid character: Curly quotes are not valid. Use straight double quotes (") to enclose strings.
          write "…"; some editors and web pages replace the quotes
        A = "b";
          Invalid character: The ";" character is not valid. Use newlines to separate arguments and blocks, and commas to separate items in collection values.
          put each argument on a line of its own
        A = "${PORT:-80}"
          Extra characters after interpolation expression: A template sequence holds an expression, and ":" cannot stand here in one.
          write `$${` instead of `${` for text that somebody else reads, such as a shell; `%%{` for `%{`
        A = "${meta.3d}"
          Extra characters after interpolation expression: A template sequence holds an expression, and "d" cannot stand here in one.
          write `$${` instead of `${` for text that somebody else reads, such as a shell; `%%{` for `%{`
        A = "C:\data"
          Invalid escape sequence: "\d" is not a valid escape sequence.
          write a backslash as \\, or the whole text as a heredoc
        A = "C:\Users"
          Invalid escape sequence: "\U" is not a valid escape sequence.
          write a backslash as \\, or the whole text as a heredoc
        A = "%{http_code}"
          Invalid template sequence: "%{…" opens a template sequence, and what follows is not a valid one.
          write `$${` instead of `${` for text that somebody else reads, such as a shell; `%%{` for `%{`
        A = <<E
        ${PORT:-80}
        E
          Extra characters after interpolation expression: A template sequence holds an expression, and ":" cannot stand here in one.
          write `$${` instead of `${` for text that somebody else reads, such as a shell; `%%{` for `%{`
        A = <<E
        ${a} ${#B[@]}
        E
          Invalid template sequence: "${…" opens a template sequence, and what follows is not a valid one.
          write `$${` instead of `${` for text that somebody else reads, such as a shell; `%%{` for `%{`
        A = <<E
        %{ if true }curl -w '%{http_code}'%{ endif }
        E
          Invalid template sequence: "%{…" opens a template sequence, and what follows is not a valid one.
          write `$${` instead of `${` for text that somebody else reads, such as a shell; `%%{` for `%{`
        count = 1
          Invalid label: The label of a block is plain text; it cannot hold a template sequence.
          write a plain name, or a dynamic block with labels = [ … ]
        count = 1
          Invalid block definition: A block must have its opening brace on the same line as its type and labels.
          move the brace to the end of this line
    "#]].assert_eq(&out);
}

#[test]
fn a_mistake_inside_an_expression_is_marked_there() {
    check(
        "variable \"names\" { default = [\"a\"] }\njob \"web\" {\n  meta = { first = \"x-${upper(var.names[3])}\", second = var.name }\n}\n",
        expect![[r#"
            error: Invalid index
             --> web.nomad.hcl:3:40
              |
            3 |   meta = { first = "x-${upper(var.names[3])}", second = var.name }
              |                                        ^^^ The given key does not identify an element in this collection value.

            error: Unsupported attribute
             --> web.nomad.hcl:3:60
              |
            3 |   meta = { first = "x-${upper(var.names[3])}", second = var.name }
              |                                                            ^^^^^ This object does not have an attribute named "name".
              |
              = help: did you mean "names"?
        "#]],
    );
}

#[test]
fn a_warning_says_that_an_argument_has_no_effect() {
    let text = "job \"web\" {\n  constraint {\n    attribute = \"${meta.a}\"\n    is_set    = true\n  }\n}\n";
    let source = Source { file_name: "web.nomad.hcl".to_owned(), text: text.to_owned(), format: Format::Hcl };
    let parsed = parse(source, &Inputs::default(), None, Limits::default()).expect("accepted");
    let warnings: Vec<String> = parsed.warning_lines().collect();
    assert_eq!(
        warnings,
        ["web.nomad.hcl:4,5-11: Argument without effect; \"is_set\" has no effect as an argument here."]
    );
}

#[test]
fn settings_that_servers_ignore_draw_a_warning() {
    let never = "reschedule { attempts = 0 }";
    for (job, group, wanted) in [
        ("", never, Some("unlimited = false")),
        (never, "", Some("unlimited = false")),
        (never, "reschedule { unlimited = false }", None),
        ("type = \"batch\"", never, None),
        ("", "volume \"v\" { source = \"v\" }", Some("host or csi")),
        ("", "volume \"v\" { type = \"hots\" }", Some("host or csi")),
        ("", "volume \"v\" { type = \"host\" }", None),
        ("", "task \"t\" {\nlogs { enabled = false }\n}", Some("logs.disabled")),
        ("", "service {\ncheck { address_mode = \"hots\" }\n}", Some("address_mode \"hots\"")),
        ("", "service {\ncheck { on_update = \"never\" }\n}", Some("on_update \"never\"")),
        ("", "service {\ncheck { on_update = \"ignore\" }\n}", None),
    ] {
        let text = format!("job \"j\" {{\n{job}\ngroup \"g\" {{\n{group}\n}}\n}}\n");
        let source = Source { file_name: "j.hcl".to_owned(), text, format: Format::Hcl };
        let parsed = parse(source, &Inputs::default(), None, Limits::default()).expect("accepted");
        let warnings: String = parsed.warning_lines().collect();
        assert!(
            wanted.map_or(warnings.is_empty(), |end| warnings.ends_with(end)),
            "{job} {group}: {warnings}"
        );
    }
}

fn warnings_of_group(body: &str) -> String {
    let text = format!("job \"j\" {{\ngroup \"g\" {{\n{body}\n}}\n}}\n");
    let source = Source { file_name: "j.hcl".to_owned(), text, format: Format::Hcl };
    let parsed = parse(source, &Inputs::default(), None, Limits::default()).expect("accepted");
    parsed.warning_lines().collect()
}

#[test]
fn a_small_duration_without_a_unit_gets_a_warning() {
    assert!(warnings_of_group("shutdown_delay = 30").contains("is 30 ns"));
    for value in ["0", "5000000000", "\"30ns\""] {
        assert_eq!(warnings_of_group(&format!("shutdown_delay = {value}")), "");
    }
}

#[test]
fn an_invisible_character_is_named() {
    for (character, name) in [('\u{a0}', "U+00A0"), ('\u{200b}', "U+200B")] {
        let text = format!("job \"j\" {{\n  {character}priority = 1\n}}\n");
        let source = Source { file_name: "j.hcl".to_owned(), text, format: Format::Hcl };
        let refused = parse(source, &Inputs::default(), None, Limits::default()).expect_err("refused");
        let detail = &refused.items()[0].detail;
        assert!(detail.contains(name), "{detail}");
    }
}
