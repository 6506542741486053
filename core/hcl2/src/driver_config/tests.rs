//! Strings of a `config` block, and what a driver gets for them.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{STACK_BYTES, Variables, interpolate};
use crate::limits::LimitError;

struct Table(BTreeMap<String, String>);

impl Variables for Table {
    fn get(&self, reference: &str) -> Option<String> {
        self.0.get(reference).cloned()
    }

    fn environment(&self) -> &BTreeMap<String, String> {
        &self.0
    }

    fn all(&self) -> BTreeMap<String, String> {
        self.0.clone()
    }
}

fn evaluate(mut value: Value) -> Result<Value, LimitError> {
    let long = "x".repeat(1 << 20);
    let rows =
        [("A", "x"), ("N", "2"), ("REF", "${A}"), ("attr.kernel.name", "linux"), ("LONG", long.as_str())];
    let table = Table(rows.map(|(name, value)| (name.to_owned(), value.to_owned())).into());
    interpolate([&mut value], &table).map(|()| value)
}

#[test]
fn strings_are_templates() {
    for (text, expected) in [
        ("$${A} $$${A} $$ $$A %% %%{a} %%%{a} $", "${A} $${A} $$ $$A %% %{a} %%{a} $"),
        ("${N + 1} ${N / 4} ${REF} ü${env.A}", "3 0.5 ${A} üx"),
        (r#"${attr["kernel"].name} ${N == "2" ? "}${A}" : "\""}"#, "linux }x"),
        ("%{ if N > 1 }ü\n%{ for n in [1, 2] }${n}%{ endfor }%{ else }no%{ endif }", "ü\n12"),
        (" a ${~ A ~} b", " axb"),
        (r#"${upper(A)}${reverse("abc")}${int(2.5)}${hasindex([1], 0)}"#, "Xcba2true"),
        ("${HOME:-${A}} ${N * 2}", "${HOME:-x} 4"),
    ] {
        assert_eq!(evaluate(json!(text)), Ok(json!(expected)), "{text}");
    }
}

#[test]
fn what_is_meant_for_a_shell_stays() {
    for text in [
        "${HOME} ${1} ${@} ${#A} ${A:-d} ${A-d} ${A+set} ${A%.*} ${A##*/} ${A//a/b} ${A[0]} ${!A}",
        "%{http_code} %{endif} %{if true} ${upper(HOME)} ${md5(A)} ${[1]} ${} ${\" ${",
        "${env}",
    ] {
        assert_eq!(evaluate(json!(text)), Ok(json!(text)));
    }
}

#[test]
fn keys_and_whole_collections_are_evaluated() {
    let config = json!([{ "routers.${A}.rule": "${concat([A], [N])}", "port": 1 }]);
    assert_eq!(evaluate(config), Ok(json!([{ "routers.x.rule": ["x", "2"], "port": 1 }])));
}

#[test]
fn a_block_has_one_budget() {
    let loops = "%{for n in [1,2,3,4,5,6,7,8]}".repeat(10) + &"%{endfor}".repeat(10);
    assert!(matches!(evaluate(json!(loops)), Err(LimitError::Steps(_))));
    assert!(matches!(evaluate(json!(vec!["${LONG}"; 9])), Err(LimitError::Expansion(_))));
    assert!(matches!(evaluate(json!("${".repeat(100_000))), Err(LimitError::Work(_))));
}

#[test]
fn deep_nesting_fits_the_stack() {
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(|| {
        let chain = "1+".repeat(30) + "(";
        for (open, close) in
            [("(", ")"), ("[", "]"), ("!", ""), ("B?", ":1"), ("", "[*]"), (chain.as_str(), ")")]
        {
            for depth in [60, 4_000 / (open.len() + close.len())] {
                let text = format!("${{{}B{}}}", open.repeat(depth), close.repeat(depth));
                assert_eq!(evaluate(json!(text)), Ok(json!(text)));
            }
        }
    });
    thread.unwrap().join().unwrap();
}
