//! Job files, their variables, and policies.

use serde_json::json;

use super::server::{CappedServer, FULL_BODY, nestings, numbered};

/// Nearly the longest job file, in bytes.
const FULL_SOURCE: usize = (12 << 20) - 1_000;
/// The limits of the parser's process. Which one comes first depends on the machine.
const PROCESS_LIMITS: [&str; 2] = ["384 MiB of memory", "5 seconds of CPU time"];

const NESTING: (usize, &str) = (65, "at most 64 nested levels");
const DEPTH: (usize, &str) = (257, "more than 256 levels deep");

const RECURSIVE_EXPRESSIONS: &[([&str; 3], (usize, &str))] = &[
    (["[", "1", "]"], NESTING),
    (["(", "1", ")"], NESTING),
    (["{a=", "1", "}"], NESTING),
    (["\"${", "1", "}\""], NESTING),
    (["<<E\n${", "1", "}\nE\n"], NESTING),
    (["[for x in [1]:", "1", "]"], NESTING),
    (["{for x in [1]:x=>", "1", "}"], NESTING),
    (["max(", "1", ")"], NESTING),
    (["true?", "1", ":1"], NESTING),
    (["true?1:", "1", ""], NESTING),
    (["x[", "1", "]"], NESTING),
    (["-", "x", ""], NESTING),
    (["!", "true", ""], NESTING),
    (["", "1", "+1"], (129, "at most 128 chained binary operators")),
    (["", "[1]", "[*]"], DEPTH),
    (["", "[1]", ".*[*]"], DEPTH),
];

fn with_local(expression: &str) -> String {
    format!("locals {{\n x = {expression}\n}}\njob \"j\" {{}}\n")
}

fn with_config(content: &str) -> String {
    format!("job \"j\" {{\n task \"t\" {{\n config {{\n{content}\n}}\n}}\n}}\n")
}

pub(crate) fn recursion() {
    recursion_up_to(256 << 10);
}

pub(crate) fn recursion_at_full_size() {
    recursion_up_to(FULL_SOURCE);
}

fn recursion_up_to(bytes: usize) {
    let server = CappedServer::start("budget-recursion");
    let check = |parts: [&str; 3], (levels, limit): (usize, &str), file: &dyn Fn(&str) -> String| {
        let [above, full] = nestings(parts, levels, bytes).map(|text| server.reader.parse(&file(&text)));
        above.assert_refused(&parts.concat(), &[limit]);
        full.assert_refused(&parts.concat(), &[limit, PROCESS_LIMITS[0], PROCESS_LIMITS[1]]);
    };

    for &(parts, limit) in RECURSIVE_EXPRESSIONS {
        check(parts, limit, &with_local);
    }
    for directive in [["%{if true}", "", "%{endif}"], ["%{for x in [1]}", "", "%{endfor}"]] {
        check(directive, NESTING, &|text| with_local(&format!("\"{text}\"")));
    }
    check(["b {\n", "", "}\n"], NESTING, &with_config);
    check(["label ", "{}", ""], DEPTH, &with_config);
    check(["list(", "any", ")"], NESTING, &|kind| format!("variable \"v\" {{\n type = {kind}\n}}\n"));

    let values = (65, "more than 64 levels deep");
    check(["{\"a\":", "1", "}"], values, &str::to_owned);
    check(["[", "1", "]"], values, &|text| format!("{{\"job\": {text}}}"));
    check(["- ", "1", ""], values, &|text| with_local(&format!("yamldecode(\"{text}\")")));
    check(["[", "1", "]"], (128, "recursion limit"), &|text| with_local(&format!("jsondecode(\"{text}\")")));

    let chain: String = (0..1_001).map(|number| format!("a{number} = local.a{}\n", number + 1)).collect();
    server
        .reader
        .parse(&with_local(&format!("1\n{chain}a1001 = 1")))
        .assert_refused("locals", &["1000 locals"]);

    let variables = format!("v = [1]{}", "[*]".repeat(50_000));
    let body = json!({ "JobHCL": "variable \"v\" {}\njob \"j\" {}", "Variables": variables });
    server.reader.post("/v1/jobs/parse", &body.to_string()).assert_refused("variables", &[DEPTH.1]);
    server.assert_registers_job(1);
}

fn assert_over_limit(server: &CappedServer, source: &str, limit: &str) {
    server.reader.parse(source).assert_refused(source, &[limit, PROCESS_LIMITS[0], PROCESS_LIMITS[1]]);
}

pub(crate) fn repetition_at_full_size() {
    let server = CappedServer::start("budget-full-size");
    let check = |source: String, limit: &str| assert_over_limit(&server, &source, limit);
    let fill = |item: &str| numbered(item, FULL_SOURCE / item.replace('#', "1000000").len());

    for [open, item, close] in [
        ["[", "1,", "]"],
        ["max(", "1,", "1)"],
        ["\"", "${1}", "\""],
        ["x", ".a", ""],
        ["x", "[0]", ""],
        ["\"${{", "k#=1,", "}}\""],
        ["jsondecode(\"[", "[0],", "0]\")"],
        ["yamldecode(\"[", "[0],", "0]\")"],
        ["regex_replace(\"\", \"", "a?", "\", \"\")"],
    ] {
        check(with_local(&format!("{open}{}{close}", fill(item))), "Job too large");
    }
    check(with_config(&fill("k#=[1]\n")), "Job too large");
    check(with_config(&fill("b {}\n")), "30000 blocks");
    check(" ".repeat(FULL_BODY), "at most 12582912 are read");
    server.assert_registers_job(9_000_000);
}

pub(crate) fn repetition() {
    let server = CappedServer::start("budget-repetition");
    let check = |source: String, limit: &str| assert_over_limit(&server, &source, limit);
    check(with_local(&format!("{{{}}}", numbered("k#=1,", 5_001))), "5000 entries");
    check(with_config(&numbered("b {}\n", 30_001)), "30000 blocks");

    // Short texts that ask for much.
    let thrice = |parts| nestings(parts, 3, 1_000)[0].clone();
    check(with_local(&thrice(["[for x in range(1000):", "1", "]"])), "bytes of values");
    check(
        with_local(&format!("\"{}\"", thrice(["%{for x in range(1000)}", "", "%{endfor}"]))),
        "bytes of values",
    );
    check(
        with_config(&thrice(["dynamic \"b\" {\nfor_each = range(1000)\ncontent {\n", "", "}\n}\n"])),
        "30000 blocks",
    );
    let (text, copies) = ("a".repeat(100_000), "$0".repeat(100_000));
    let expansion = with_local(&format!("regex_replace(\"{text}\", \"a+\", \"{copies}\")"));
    std::thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| server.reader.parse(&expansion).assert_refused("at once", &["MiB"]));
        }
    });
    server.assert_registers_job(500_000);
}

pub(crate) fn policies() {
    let server = CappedServer::start("budget-policies");
    let check = |rules: &str, limits: &[&str]| {
        let policy = json!({ "Name": "p", "Rules": rules });
        server.admin.post("/v1/acl/policy/p", &policy.to_string()).assert_refused(rules, limits);
    };

    for (start, parts) in [
        ("", ["a {", "", "}"]),
        ("a ", ["label ", "{}", ""]),
        ("a = ", ["[", "1", "]"]),
        ("a = ", ["{a = ", "1", "}"]),
        ("", ["{\"a\":", "1", "}"]),
    ] {
        for text in nestings(parts, 17, 1_000_000) {
            check(&format!("{start}{text}"), &["more than 16 levels deep", "recursion limit"]);
        }
    }
    for bytes in [(1 << 20) + 8, FULL_BODY] {
        check(&"node {} ".repeat(bytes / 8), &["longer than 1048576 bytes"]);
    }
    server.assert_registers_job(1);
}
