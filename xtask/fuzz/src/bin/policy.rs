//! Any file is an ACL policy, in HCL 1 or JSON, or an error; any policy can be asked for rights.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let Ok(text) = hcl1::decode(bytes.to_vec()) else { return };
    let Ok(rules) = acl::Rules::parse(&text) else { return };

    let permit = acl::Permit::of([&rules]);
    assert!(!permit.is_management());
    assert!(!permit.in_namespace("web", "submit-job") || permit.in_any_namespace("submit-job"));
    assert!(!permit.on_variable("web", "a/b", "write") || permit.on_any_variable("write"));
    assert!(!permit.on_node_pool("gpu", "write") || permit.on_any_node_pool("write"));
});
