//! Links the unoptimised program at a fixed address.
//!
//! The tests start it thousands of times, and each start would relocate its 150 MB.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");

    #[expect(clippy::disallowed_methods, reason = "Cargo passes its settings as variables")]
    let setting = |name| std::env::var(name).unwrap_or_default();
    if setting("OPT_LEVEL") == "0" && setting("TARGET").ends_with("linux-gnu") {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
}
