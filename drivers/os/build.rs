//! Sets `cfg(posix)` where the POSIX back end is used. The crate `sandbox` shares this script.

use std::env::var;

fn main() {
    println!("cargo::rustc-check-cfg=cfg(posix)");
    println!("cargo::rerun-if-env-changed=CARGO_FEATURE_POSIX");
    if var("CARGO_CFG_TARGET_OS").is_ok_and(|system| system == "macos") || var("CARGO_FEATURE_POSIX").is_ok()
    {
        println!("cargo::rustc-cfg=posix");
    }
}
