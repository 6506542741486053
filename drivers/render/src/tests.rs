//! Templates in, texts out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::json;

use crate::{
    ConsulEndpoint, ConsulQuery, Inputs, Instance, NamespacedName, Need, NeedValue, ServiceName, Template,
    VariableMetadata, VaultOperation, VaultQuery, render,
};

fn answers() -> BTreeMap<Need, NeedValue> {
    let instance = |id: &str, port| Instance {
        id: id.to_owned(),
        name: "web".to_owned(),
        namespace: "default".to_owned(),
        address: "10.0.0.1".to_owned(),
        port,
        tags: vec![id.to_owned(), "blue".to_owned()],
        job: "j".to_owned(),
        alloc: "a".to_owned(),
        node: "n".to_owned(),
        datacenter: "dc1".to_owned(),
    };
    let items = [("password", "<x>"), ("user", "u")].map(|(key, value)| (key.to_owned(), value.to_owned()));
    let variable = |namespace: &str| VariableMetadata {
        namespace: namespace.to_owned(),
        path: "nomad/jobs/j".to_owned(),
        create_index: 3,
        modify_index: 4,
        create_time: 0,
        modify_time: 1_500_000_000,
    };
    let secret = VaultQuery { operation: VaultOperation::Read, path: "db".to_owned(), data: BTreeMap::new() };
    let own = |name: &str| NamespacedName { name: name.to_owned(), ..NamespacedName::default() };
    let prod = |name: &str| NamespacedName { namespace: "prod".to_owned(), name: name.to_owned() };
    let other = BTreeMap::from([("user".to_owned(), "p".to_owned())]);
    let consul = |endpoint, name, response| {
        (Need::Consul(ConsulQuery::parse(endpoint, name).unwrap()), NeedValue::Json(Arc::new(response)))
    };
    let entry = |node: &str, status: &str| {
        json!({
            "Node": { "Node": node, "Address": "10.0.0.2" }, "Checks": [{ "Status": "passing" }, { "Status": status }],
            "Service": { "Port": 80, "Tags": ["y", "x"], "Meta": null },
        })
    };
    let keys = ["app/", "app/a", "app/db/port"].map(|key| json!({ "Key": key, "Value": "MQ==" }));
    BTreeMap::from([
        (Need::Vault(secret), NeedValue::Json(json!({ "data": { "port": 5432, "load": 1.5 } }).into())),
        consul(ConsulEndpoint::Key, "none", json!(null)),
        consul(ConsulEndpoint::Key, "empty", json!([{ "Value": null }])),
        consul(ConsulEndpoint::Keys, "none", json!(null)),
        consul(ConsulEndpoint::Keys, "app", json!(keys)),
        consul(ConsulEndpoint::Service, "web", json!([entry("b", "passing"), entry("a", "warning")])),
        (Need::Variable(own("nomad/jobs/j")), NeedValue::Variable(variable("default"), items.into())),
        (Need::Variable(prod("nomad/jobs/j")), NeedValue::Variable(variable("prod"), other)),
        (Need::Variable(own("none")), NeedValue::Missing),
        (Need::VariableExists(own("none")), NeedValue::Missing),
        (Need::Variables(own("nomad/jobs")), NeedValue::Variables(vec![variable("default")])),
        (Need::Variables(prod("")), NeedValue::Variables(Vec::new())),
        (Need::Service(own("web")), NeedValue::Service(vec![instance("s1", 80), instance("s2", 81)])),
        (Need::Service(prod("web")), NeedValue::Service(vec![instance("s3", 82)])),
        (
            Need::Services(String::new()),
            NeedValue::Services(vec![ServiceName { name: "web".to_owned(), tags: Vec::new() }]),
        ),
        (Need::Services("prod".to_owned()), NeedValue::Services(Vec::new())),
        (Need::File("local/f".to_owned()), NeedValue::Text("text".to_owned())),
        (Need::Address("GetPrivateIP".to_owned()), NeedValue::Text("10.0.0.9".to_owned())),
        (Need::Address("Nonsense".to_owned()), NeedValue::Refused("no such word".to_owned())),
    ])
}

pub(crate) fn show(text: &str, missing_key: bool) -> String {
    let template =
        Template { text: text.to_owned(), error_on_missing_key: missing_key, ..Template::default() };
    let env =
        [("NAME", "web"), ("PASSWORD", "x("), ("NOMAD_NAMESPACE", "default"), ("NOMAD_REGION", "global")];
    let env = Arc::new(env.map(|(name, value)| (name.to_owned(), value.to_owned())).into());
    let inputs = Inputs {
        env,
        secret_variables: Arc::new(["PASSWORD".to_owned()].into()),
        answers: Arc::new(answers()),
        denied: vec!["md5*".to_owned()],
    };
    match render(&template, &inputs) {
        Err(error) => format!("error: {error}"),
        Ok(rendered) if !rendered.unknown.is_empty() => format!("unknown: {}", names(&rendered.unknown)),
        Ok(rendered) if !rendered.missing.is_empty() => format!("missing: {}", names(&rendered.missing)),
        Ok(rendered) => rendered.text,
    }
}

fn names(needs: &BTreeSet<Need>) -> String {
    needs.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn check(cases: &[(&str, &str)]) {
    for (template, expected) in cases {
        assert_eq!(show(template, false), *expected, "{template}");
    }
}

#[test]
fn templates_read_their_sources() {
    check(&[
        ("{{ env \"NAME\" }}-{{ env \"NONE\" }}-{{ envOrDefault \"NONE\" \"d\" }}", "web--d"),
        ("{{ mustEnv \"NONE\" }}", "error: line 1: mustEnv: the task has no environment variable \"NONE\""),
        ("{{ file \"local/f\" }}", "text"),
        ("{{ with nomadVar \"nomad/jobs/j\" }}{{ .user }}:{{ .password }}{{ end }}", "u:<x>"),
        (
            "{{ range $k, $v := nomadVar \"nomad/jobs/j\" }}{{ $k }}={{ $v }};{{ end }}",
            "password=<x>;user=u;",
        ),
        ("{{ range (nomadVar \"nomad/jobs/j\").Tuples }}{{ .K }}={{ .V }};{{ end }}", "password=<x>;user=u;"),
        ("{{ with nomadVar \"nomad/jobs/j\" }}{{ .Keys | join \",\" }}{{ end }}", "password,user"),
        ("{{ with nomadVar \"none\" }}{{ .user }}{{ end }}", "missing: nomad.var.block(none)"),
        ("{{ with nomadVar \"new@prod\" }}{{ index .x 3 }}{{ end }}", "unknown: nomad.var.block(new@prod)"),
        ("{{ if nomadVarExists \"none\" }}y{{ else }}n{{ end }}", "n"),
        ("{{ range nomadVarList \"nomad/jobs\" }}{{ .Path }}{{ end }}", "nomad/jobs/j"),
        ("{{ range nomadService \"web\" }}{{ .Address }}:{{ .Port }} {{ end }}", "10.0.0.1:80 10.0.0.1:81 "),
        ("{{ range nomadService \"web\" }}{{ if .Tags.Contains \"s2\" }}{{ .ID }}{{ end }}{{ end }}", "s2"),
        ("{{ range nomadService \"web\" }}{{ if .Tags | contains \"s1\" }}{{ .ID }}{{ end }}{{ end }}", "s1"),
        ("{{ len (nomadService 1 \"key\" \"web\") }}", "1"),
        ("{{ range nomadServices }}{{ .Name }}{{ end }}", "web"),
    ]);
}

#[test]
fn an_item_of_a_variable_is_a_text_that_knows_where_it_is_from() {
    let with = |inner: &str| format!("{{{{ with nomadVar \"nomad/jobs/j\" }}}}{inner}{{{{ end }}}}");
    for (inner, expected) in [
        ("{{ .user.Value | toUpper }} {{ .user | toUpper }} {{ .user.Key }}", "U U user"),
        (
            "{{ .Metadata }} {{ .Metadata.Namespace }} {{ .user.Metadata.Path }}",
            "nomad/jobs/j default nomad/jobs/j",
        ),
        ("{{ .user.Parent.Items.password }}{{ .Parent.Metadata }}", "<x>nomad/jobs/j"),
        ("<{{ .typo }}{{ .typo.Value }}{{ index . \"my-typo\" }}>", "<>"),
        ("{{ if .typo }}y{{ else }}n{{ end }}{{ $v := .user }}{{ $v.Value }}", "nu"),
        ("{{ .Metadata.ModifyTime }}", "1970-01-01 00:00:01.5 +0000 UTC"),
        ("{{ .Parent.CreateIndex }} {{ .Metadata.ModifyTime.Time.Unix }}", "3 1"),
        ("{{ .user.Nonsense }}", "error: line 1: can't evaluate field Nonsense in type string"),
    ] {
        assert_eq!(show(&with(inner), false), expected, "{inner}");
    }
    assert_eq!(show(&with("{{ .typo }}"), true), "error: line 1: map has no entry for key: typo");
    check(&[
        ("{{ range nomadVarList \"nomad/jobs\" }}{{ . }}{{ .Namespace }}{{ end }}", "nomad/jobs/jdefault"),
        (
            "{{ nomadVarList \"nomad/jobs\" | toJSON }}",
            r#"[{"Namespace":"default","Path":"nomad/jobs/j","CreateIndex":3,"ModifyIndex":4,"CreateTime":0,"ModifyTime":1500000000}]"#,
        ),
    ]);
}

#[test]
fn other_namespaces_and_tags_are_asked_for_by_name() {
    check(&[
        ("{{ range nomadService \"s2.web\" }}{{ .Port }}{{ end }}", "81"),
        ("{{ range nomadService \"web?ns=prod\" }}{{ .Port }}{{ end }}", "82"),
        ("{{ range nomadService \"none.web?ns=prod@global\" }}{{ .Port }}{{ end }}", ""),
        ("{{ len (nomadService 5 \"k\" \"s1.web\") }}{{ len (nomadServices \"?ns=prod\") }}", "10"),
        ("{{ with nomadVar \"nomad/jobs/j@prod\" }}{{ .user }}{{ .Metadata.Namespace }}{{ end }}", "pprod"),
        ("{{ with nomadVar \"nomad/jobs/j@prod.global\" }}{{ .user }}{{ end }}", "p"),
        ("{{ len (nomadVarList \"@prod\") }}", "0"),
        (
            "{{ nomadService \"web?dc=x\" }}",
            "error: line 1: nomadService: \"?dc=x\" is not understood: \"?ns=\" and the name of one namespace may follow a \
             service",
        ),
        (
            "{{ nomadVar \"a@b.west\" }}",
            "error: line 1: nomadVar: region \"west\" cannot be asked, only the task's own, \"global\"",
        ),
    ]);
}

#[test]
fn functions_do_what_consul_template_documents() {
    check(&[
        (
            "{{ contains \"b\" \"abc\" }} {{ in \"abc\" \"x\" }} {{ \"abc\" | contains 1 }}",
            "true false false",
        ),
        ("{{ sockaddr \"GetPrivateIP\" }}", "10.0.0.9"),
        ("{{ sockaddr \"Nonsense\" }}", "error: line 1: sockaddr: no such word"),
        ("{{ \"a\\n\\nb\\n\" | indent 2 }}|", "  a\n\n  b\n|"),
        ("{{ scratch.Set \"a\" 1 }}{{ scratch.Key \"a\" }} {{ scratch.Key \"b\" }}", "true false"),
        ("{{ toJSON \"a&\u{2028}\" }}", "\"a\\u0026\\u2028\""),
    ]);
}

#[test]
fn errors_name_their_line() {
    check(&[
        ("a\n{{ bogus }}", "error: line 2: function \"bogus\" is not defined"),
        (
            "\n{{ if true }}\n\n{{ mustEnv \"A\" }}{{ end }}",
            "error: line 4: mustEnv: the task has no environment variable \"A\"",
        ),
        ("\n\n{{ range 1 }}{{ end }", "error: line 3: unexpected character: '}'"),
        (
            "{{ define \"t\" }}\n{{ 1 | len }}{{ end }}{{ template \"t\" }}",
            "error: line 2: len: cannot take length of 1",
        ),
    ]);
}

#[test]
fn errors_quote_no_secret_of_a_variable_or_the_environment() {
    let withheld =
        "error: line 1: regexMatch failed (details are withheld because the template reads secrets)";
    check(&[
        ("{{ regexMatch (env `PASSWORD`) `a` }}", withheld),
        ("{{ regexMatch (print `(` (nomadVar `nomad/jobs/j`).password) `a` }}", withheld),
        ("{{ range env `PASSWORD` }}{{ end }}", "error: line 1: cannot range over string"),
        ("{{ sprig_fail (env `NAME`) }}", "error: line 1: web"),
    ]);
}

#[test]
fn templates_shape_data() {
    check(&[
        (
            "{{ with nomadVar \"nomad/jobs/j\" }}{{ . | toJSON }}{{ end }}",
            "{\"password\":\"\\u003cx\\u003e\",\"user\":\"u\"}",
        ),
        ("{{ (parseJSON `{\"a\":{\"b\":1}}`).a.b }}", "1"),
        ("{{ (parseYAML \"a: [1, x]\").a }}", "[1 x]"),
        ("{{ toYAML (parseJSON `{\"a\":[1]}`) }}", "a:\n- 1"),
        ("{{ \"a,b\" | split \",\" | join \"-\" }} {{ (splitToMap \",\" \":\" \"a:1,b:2\").b }}", "a-b 2"),
        (
            "{{ \"x.y\" | replaceAll \".\" \"_\" | toUpper }} {{ \"ab\" | regexReplaceAll \"a(b)\" \"$1$1\" }}",
            "X_Y bb",
        ),
        (
            "{{ subtract 2 5 }} {{ add 1 2 }} {{ divide 2 10 }} {{ modulo 2 5 }} {{ multiply 2 1.5 }}",
            "3 3 5 1 3",
        ),
        ("{{ range loop 3 }}{{ . }}{{ end }} {{ range loop 5 7 }}{{ . }}{{ end }}", "012 56"),
        ("{{ base64Encode \"a\" }} {{ base64Decode \"YQ==\" }} {{ sha256Hex \"\" | len }}", "YQ== a 64"),
        (
            "{{ scratch.MapSet \"m\" \"k\" 1 }}{{ scratch.Set \"x\" \"y\" }}{{ scratch.Get \"x\" }}{{ (scratch.Get \"m\").k }}",
            "y1",
        ),
        ("{{ (explodeMap (parseJSON `{\"a/b\":1}`)).a.b }} {{ sprig_upper \"a\" }}", "1 A"),
        ("{{ define \"t\" }}<{{ .Keys }}>{{ end }}{{ template \"t\" (parseJSON `{\"a\":1}`) }}", "<[a]>"),
    ]);
}

#[test]
fn base64_carries_any_bytes_and_may_be_folded() {
    let keystore = show("{{ base64Decode \"/u3+\\n7QA=\\n\" }}", false);
    assert_eq!(crate::to_bytes(&keystore), [0xfe, 0xed, 0xfe, 0xed, 0]);
    check(&[
        ("{{ base64Decode `/u3+7QA=` | base64URLEncode }}", "_u3-7QA="),
        ("{{ sprig_b64dec `/u3+7QA=` | sprig_b64enc }}", "/u3+7QA="),
        ("{{ base64Decode `/w==` | sha256Hex | sprig_trunc 8 }}", "a8100ae6"),
    ]);
}

#[test]
fn what_is_wrong_is_said() {
    check(&[
        ("{{ .a", "error: line 1: unclosed action"),
        ("{{ key \"a//b\" }}", "unknown: kv.block(a/b)"),
        ("{{ secret \"a\" }}", "unknown: vault.read(a)"),
        ("{{ md5sum \"a\" }}", "error: line 1: md5sum: the function is disabled on this client"),
        ("{{ writeToFile \"a\" }}", "error: line 1: writeToFile: it is not supported"),
        ("{{ (parseJSON `{}`).a }}", "<no value>"),
        (
            "{{ range loop 1000000 }}{{ range loop 1000000 }}{{ end }}{{ end }}",
            "error: line 1: loops exceed the limit of 1000000 iterations",
        ),
    ]);
    assert_eq!(show("{{ (parseJSON `{}`).a }}", true), "error: line 1: map has no entry for key: a");
    let long = "{{ range loop 100000 }}0123456789012345678901234567890123456789012345678901234567890123456789
        01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789
        01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789
        01234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789
        {{ end }}";
    assert_eq!(show(long, false), "error: the result has more than 33554432 bytes");
    let delimited = Template {
        text: "<<env \"A\">>{{x}}".to_owned(),
        left: "<<".into(),
        right: ">>".into(),
        ..Template::default()
    };
    let env = Arc::new(BTreeMap::from([("A".to_owned(), "1".to_owned())]));
    assert_eq!(render(&delimited, &Inputs { env, ..Inputs::default() }).expect("text").text, "1{{x}}");
}

#[test]
fn responses_of_consul_are_shaped() {
    check(&[
        ("{{ key `none` }}{{ safeLs `none` }}", "missing: kv.block(none), kv.list(none)"),
        (
            "{{ keyExists `none` }} {{ keyExists `empty` }} {{ keyOrDefault `empty` `d` }} {{ ls `none` }}",
            "false true d []",
        ),
        ("{{ range ls `app` }}{{ .Key }}={{ .Value }}{{ end }}", "a=1"),
        ("{{ tree `app` | explode | toYAML }}", "a: \"1\"\ndb:\n  port: \"1\""),
        ("{{ tree `app` | explode | toTOML }}", "a = \"1\"\n\n[db]\n  port = \"1\""),
        (
            "{{ (tree `app` | byKey).db.port.Path }} {{ ls `app` | toJSON | sprig_trunc 8 }}",
            "app/db/port [{\"Path\"",
        ),
        (
            "{{ range service `web` }}{{ .Address }} {{ .Tags }}<{{ .ServiceMeta.a }}>{{ end }}",
            "10.0.0.2 [x y]<>",
        ),
        ("{{ range service `web|any` }}{{ .Node }} {{ .Status }};{{ end }}", "a warning;b passing;"),
        ("{{ service `v1.2.db?ns=a@west~_agent` }}", "unknown: health.service(v1.2.db@west)"),
        (
            "{{ service `web` `up` }}",
            "error: line 1: service: the filters are any, maintenance, critical, warning, passing",
        ),
    ]);
}

#[test]
fn no_credential_is_requested_with_a_placeholder() {
    check(&[
        ("{{ secret `pki/issue/a` (print `common_name=` (key `name`)) }}", "unknown: kv.block(name)"),
        ("{{ if not (keyExists `off`) }}{{ secret `creds` }}{{ end }}", "unknown: kv.block(off)"),
        ("{{ secret `a` }}{{ secret `b` }}{{ secret `c` `k=v` }}", "unknown: vault.read(a), vault.read(b)"),
    ]);
}

#[test]
fn a_comment_trims_only_the_side_that_asks_for_it() {
    check(&[
        ("A=1\n{{- /* note */}}\nB=2", "A=1\nB=2"),
        ("a {{/* it's */ -}} b {{- /* }} */ -}} c {{- /* \"\n */}} d", "a bc d"),
        ("{{ `}}{{- /* a */}}` }} {{ \"\\\"}}{{- /**/}}\" }}", "}}{{- /* a */}} \"}}{{- /**/}}"),
    ]);
    assert_eq!(crate::format("a {{- /**/}} b", &json!(null)).unwrap(), "a b");
}

#[test]
fn a_misspelt_key_is_no_empty_argument() {
    for call in
        ["base64Decode", "sha256Hex", "indent 2", "sprig_trim", "add 1", "service", "keyOrDefault `none`"]
    {
        let outcome = show(&format!("{{{{ (secret `db`).Data.typo | {call} }}}}"), false);
        assert!(outcome.ends_with("has no value; is a key misspelt?"), "{call}: {outcome}");
    }
    check(&[
        ("{{ (secret `db`).Data.typo | sprig_default `a` | toUpper }}", "A"),
        ("{{ (secret `a`).Data.word | toUpper }}{{ secret `b` }}", "unknown: vault.read(a), vault.read(b)"),
    ]);
}

#[test]
fn numbers_from_vault_are_strings_that_can_be_counted_with() {
    for (inner, expected) in [
        ("{{ printf `h:%s %q %T` .port .load .port }}", r#"h:5432 "1.5" json.Number"#),
        ("{{ eq .port `5432` }} {{ len .port }} {{ .port.Int64 }}", "true 4 5432"),
        (
            "{{ toJSON . }} {{ sprig_toJson .port }} {{ toYAML .port }}",
            r#"{"load":1.5,"port":5432} 5432 5432"#,
        ),
        (
            "{{ gt .port 600 }} {{ add 1 .load }} {{ printf `%%%05d %.2f` .port .load }}",
            "true 2.5 %05432 1.50",
        ),
    ] {
        check(&[(&format!("{{{{ with (secret `db`).Data }}}}{inner}{{{{ end }}}}"), expected)]);
    }
}

#[test]
fn typed_maps_and_lists_have_zero_values() {
    check(&[
        ("{{ len (service `web` | byTag).none }}{{ len (index (service `web` | byPort) 1) }}", "00"),
        ("{{ len (tree `app` | byKey).none }}{{ len (secret `db`).Warnings }}", "00"),
        ("{{ (splitToMap `,` `=` `a=1`).b | toUpper }}{{ (sprig_split `,` `a`)._1 | toUpper }}", ""),
        ("{{ range service `web` }}{{ .ServiceTaggedAddresses.wan.Port }}{{ end }}", "0"),
    ]);
}

#[test]
fn an_instance_has_the_fields_of_nomad_and_sorted_tags() {
    check(&[(
        "{{ . }} {{ range nomadService `s1.web` }}{{ . }} {{ .Namespace }}{{ end }}",
        "<no value> {s1 web n 10.0.0.1 80 dc1 [blue s1] j a} default",
    )]);
}
