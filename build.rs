//! Passes two settings to the linker.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");

    #[expect(clippy::disallowed_methods, reason = "Cargo passes its settings as variables")]
    let setting = |name| std::env::var(name).unwrap_or_default();
    let target = setting("TARGET");

    // The unoptimised program gets a fixed address. The tests start it thousands of times, and each
    // start would relocate its 150 MB.
    if setting("OPT_LEVEL") == "0" && target.ends_with("linux-gnu") {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }

    // MSVC gives the main thread a stack of 1 MiB, which the unoptimised `install` overflows. The
    // program and the demo get 8 MiB, as on Linux and macOS.
    if target.ends_with("windows-msvc") {
        println!("cargo::rustc-link-arg=/STACK:{}", 8 << 20);
    }
}
