//! The functions of sprig. `names.txt` has those of Nomad 1.11.3, and `recorded.txt` what it renders.

use x509_parser::pem::Pem;

use crate::format as render_template;

/// Renders each template over `{"ID":"web-1","N":[3,1,2],"Tags":["b","a","b"],"Meta":{"k":"v","x":"y"}}`.
fn check(cases: &[(&str, &str)]) {
    let data = serde_json::json!({
        "ID": "web-1", "N": [3, 1, 2], "Tags": ["b", "a", "b"], "Meta": { "k": "v", "x": "y" },
    });
    for (template, wanted) in cases {
        let text = render_template(template, &data).unwrap_or_else(|error| format!("error: {error}"));
        assert_eq!(text, *wanted, "{template}");
    }
}

#[test]
fn texts_are_shaped() {
    check(&[
        ("{{.ID | sprig_upper}}", "WEB-1"),
        ("{{sprig_title \"hello world\"}}", "Hello World"),
        ("{{.ID | sprig_trimPrefix \"web-\"}}", "1"),
        ("{{.ID | sprig_trimSuffix \"-1\" | sprig_quote}}", "\"web\""),
        ("{{.ID | sprig_replace \"-\" \"_\"}}", "web_1"),
        ("{{sprig_contains \"eb\" .ID}} {{sprig_hasPrefix \"web\" .ID}}", "true true"),
        ("{{.ID | sprig_trunc 3}} {{.ID | sprig_trunc -2}}", "web -1"),
        ("{{sprig_substr 1 3 .ID}}", "eb"),
        ("{{sprig_repeat 3 \"ab\"}}", "ababab"),
        ("{{\"a\\nb\" | sprig_indent 2}}", "  a\n  b"),
        ("{{sprig_regexReplaceAll \"[0-9]+\" .ID \"N\"}}", "web-N"),
        ("{{sprig_cat \"a\" 1 \"b\"}}", "a 1 b"),
        ("{{sprig_plural \"job\" \"jobs\" 2}}", "jobs"),
    ]);
}

#[test]
fn lists_are_shaped() {
    check(&[
        ("{{.Tags | sprig_uniq | sprig_sortAlpha | sprig_join \",\"}}", "a,b"),
        ("{{sprig_splitList \"-\" .ID | sprig_last}}", "1"),
        ("{{(sprig_split \"-\" .ID)._0}}", "web"),
        ("{{.N | sprig_reverse}} {{sprig_first .N}} {{sprig_rest .N}}", "[2 1 3] 3 [1 2]"),
        ("{{sprig_has \"a\" .Tags}} {{sprig_without .Tags \"b\"}}", "true [a]"),
        ("{{sprig_list 1 2 | sprig_join \"+\"}}", "1+2"),
        ("{{sprig_append .N 9}} {{sprig_compact (sprig_list \"\" \"a\")}}", "[3 1 2 9] [a]"),
        ("{{sprig_until 3}}", "[0 1 2]"),
    ]);
}

#[test]
fn maps_numbers_and_defaults() {
    check(&[
        ("{{sprig_keys .Meta | sprig_sortAlpha}} {{sprig_get .Meta \"k\"}}", "[k x] v"),
        ("{{sprig_hasKey .Meta \"z\"}} {{sprig_pick .Meta \"k\"}}", "false map[k:v]"),
        ("{{(sprig_dict \"a\" 1).a}} {{sprig_omit .Meta \"k\"}}", "1 map[x:y]"),
        ("{{sprig_add 1 2 3}} {{sprig_sub 5 2}} {{sprig_mul 2 3}} {{sprig_div 7 2}}", "6 3 6 3"),
        ("{{sprig_mod 7 4}} {{sprig_max 1 5 2}} {{sprig_min 4 2}} {{sprig_add1 1}}", "3 5 2 2"),
        ("{{sprig_round 1.256 2}} {{sprig_ceil 1.1}} {{sprig_floor 1.9}}", "1.26 2 1"),
        ("{{sprig_default \"none\" .Nothing}} {{sprig_coalesce \"\" \"b\"}}", "none b"),
        ("{{sprig_ternary \"yes\" \"no\" true}} {{sprig_empty .Tags}}", "yes false"),
        ("{{sprig_div 1 0}}", "error: execution error: sprig_div: division by zero"),
    ]);
}

#[test]
fn values_are_converted() {
    check(&[
        ("{{sprig_toJson .Meta}}", "{\"k\":\"v\",\"x\":\"y\"}"),
        ("{{sprig_b64enc .ID}} {{sprig_b64dec \"d2Vi\"}}", "d2ViLTE= web"),
        ("{{(sprig_fromJson \"[1,2]\") | len}}", "2"),
        ("{{sprig_atoi \"7\"}} {{sprig_toString 7 | printf \"%q\"}}", "7 \"7\""),
        ("{{sprig_kindOf .Tags}} {{sprig_int \"12\"}} {{sprig_float64 \"1.5\"}}", "slice 12 1.5"),
        ("{{sprig_date \"2006-01-02\" 1795363800000000000}}", "2026-11-22"),
    ]);
}

#[test]
fn what_cannot_be_done_is_named() {
    check(&[
        ("{{sprig_upper}}", "error: execution error: sprig_upper: argument 1 is missing"),
        ("{{sprig_first 3}}", "error: execution error: sprig_first: 3 is not a list"),
        ("{{sprig_fail \"no\"}}", "error: execution error: no"),
    ]);
    let data = serde_json::Value::Null;
    let error = render_template("{{sprig_repeat 99999999 \"aaaaaaaa\"}}", &data).unwrap_err();
    assert!(error.to_string().contains("more than 16777216 bytes"), "{error}");
}

#[test]
fn only_name_resolution_is_missing() {
    let functions = super::command_functions(&std::sync::Arc::default());
    let names = include_str!("names.txt").split_whitespace();
    let missing: Vec<_> = names.filter(|name| !functions.contains_key(&format!("sprig_{name}"))).collect();
    assert_eq!(missing, ["getHostByName"]);
}

#[test]
fn results_are_those_of_nomad() {
    let differences: Vec<_> = include_str!("recorded.txt")
        .lines()
        .map(|line| line.split_once(" =>").unwrap())
        .map(|(template, expected)| (template, expected.trim(), crate::tests::show(template, false)))
        .filter(|(_, expected, actual)| expected != actual)
        .collect();
    assert!(differences.is_empty(), "{differences:#?}");
}

#[test]
fn commands_have_clocks_and_random_strings() {
    check(&[
        ("{{sprig_dateInZone `15:04 MST Z07:00` 1795363800 `Europe/Berlin`}}", "17:10 CET +01:00"),
        ("{{sprig_now | sprig_dateModify `-50h` | sprig_durationRound}}", "2d"),
        ("{{sprig_randNumeric 9 | sprig_regexMatch `^[0-9]{9}$`}} {{sprig_randInt -3 -2}}", "true -3"),
        ("{{sprig_shuffle `cab` | sprig_splitList `` | sprig_sortAlpha}}", "[a b c]"),
        ("{{sprig_expandenv `$PATH:${PATH}`}}", &format!("{0}:{0}", std::env::var("PATH").unwrap())),
        ("<{{.Nothing | sprig_upper}}>", "<>"),
    ]);
}

#[test]
fn passwords_are_hashed_and_messages_encrypted() {
    let line = render_template("{{sprig_htpasswd `user` `word`}}", &().into()).unwrap();
    assert!(bcrypt::verify("word", line.strip_prefix("user:").unwrap()).unwrap());
    check(&[("{{sprig_encryptAES `key` .ID | sprig_decryptAES `key`}}", "web-1")]);
}

#[test]
fn a_generated_authority_signs_certificates() {
    let template = "{{$ca := sprig_genCA `root` 9}}\
        {{$ca = sprig_buildCustomCert (sprig_b64enc $ca.Cert) (sprig_b64enc $ca.Key)}}{{$ca.Cert}}\
        {{range sprig_list `ecdsa` `ed25519`}}\
        {{(sprig_genSignedCertWithKey `web` (sprig_list `::1`) (sprig_list `web`) 2 $ca (sprig_genPrivateKey .)).Cert}}\
        {{end}}";
    let text = render_template(template, &().into()).unwrap();
    let blocks: Vec<Pem> = Pem::iter_from_buffer(text.as_bytes()).map(Result::unwrap).collect();

    let authority = blocks[0].parse_x509().unwrap();
    assert!(authority.is_ca());
    for leaf in [1, 2].map(|index| blocks[index].parse_x509().unwrap()) {
        leaf.verify_signature(Some(authority.public_key())).unwrap();
        assert_eq!(leaf.subject_alternative_name().unwrap().unwrap().value.general_names.len(), 2);
        assert_eq!(
            leaf.validity().not_after.timestamp() - leaf.validity().not_before.timestamp(),
            2 * 86_400
        );
    }
}

#[test]
fn times_and_durations_of_the_api_have_their_methods() {
    let data =
        serde_json::json!({ "Start": "2001-09-09T01:46:40.5Z", "End": null, "Delay": 90_000_000_000_i64 });
    let template =
        "{{.Start.Unix}} {{.Start.Format `2006`}} {{.End.IsZero}} {{.Delay.String}} {{.Delay.Minutes}}";
    assert_eq!(render_template(template, &data).unwrap(), "1000000000 2001 true 1m30s 1.5");
}
