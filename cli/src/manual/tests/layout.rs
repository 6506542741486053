//! Pages in a terminal.

use expect_test::expect;

use crate::manual::layout::lay_out;
use crate::manual::table::width;
use crate::manual::topics::{topic, topics};

fn plain(markdown: &str, columns: usize) -> String {
    lay_out(topic("environment").unwrap(), markdown, columns, false)
}

const PAGE: &str = "\
# Title

A paragraph of two lines with `some code` in it,
which go on with each other.

1. First, and this is long enough for a second line.
   - inner

| key | meaning |
|---|---|
| `a`, `b` | something that is too long for the terminal |
| `c` | short |

```sh
ls # all
```
";

#[test]
fn a_page_fits_its_terminal() {
    expect![[r#"
        Title

        A paragraph of two lines with some code
        in it, which go on with each other.

        1. First, and this is long enough for a
           second line.
           - inner

        key   meaning
        a, b  something that is too long for the
              terminal
        c     short

            ls # all
    "#]]
    .assert_eq(&plain(PAGE, 40));
}

#[test]
fn headings_and_code_stand_out() {
    let shown = lay_out(topic("api").unwrap(), "# Title\nuse `ls -l`\n```sh\nls # all\n```\n", 40, true);
    let expected =
        "\u{1b}[1mTitle\u{1b}[0m\n\nuse \u{1b}[36mls -l\u{1b}[0m\n\n    \u{1b}[36mls # all\u{1b}[0m\n";
    assert_eq!(shown, expected);
}

#[test]
fn links_say_how_to_follow_them() {
    for (link, shown) in [
        ("[volumes](storage.md)", "volumes (nomadctl help storage)"),
        ("[CI](sign-on.md#jwt)", "CI (nomadctl help sign-on jwt)"),
        ("[above](#ports)", "above (nomadctl help environment ports)"),
        ("[it](job-reference.md#jobgroupupdate)", "it (nomadctl help job.group.update)"),
        ("| key |\n|---|\n| [`port`](#ports) |", "key\nport"),
        ("[changes](../../CHANGELOG.md)", "changes (CHANGELOG.md)"),
        ("<https://example.com>", "https://example.com"),
    ] {
        assert_eq!(plain(link, 80).trim_end(), shown);
    }
}

#[test]
fn a_table_that_is_too_wide_becomes_records() {
    let table = "| key | type | default | meaning |\n|---|---|---|---|\n\
        | `progress_deadline` | duration | `10m` | time after which the deployment fails |\n| `a\\|b` | bool | | |";
    expect![[r"
        key

        progress_deadline
            type: duration; default: 10m
            meaning: time after which the
            deployment fails

        a|b
            type: bool
    "]]
    .assert_eq(&plain(table, 40));
}

#[test]
fn every_page_fits_80_columns_apart_from_code_blocks_and_single_words() {
    for topic in topics() {
        let prose: String = topic.text.split("```").step_by(2).collect();
        for line in lay_out(topic, &prose, 80, true).lines() {
            assert!(width(line) <= 80 || !line.trim().contains(' '), "{}: {line}", topic.name);
        }
    }
}
