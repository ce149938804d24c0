//! `exec` with a mirror or offline: `init` gets the locked providers that only an unread state may
//! need. A script that prints its arguments is the tool.

use std::fs;

use insta::assert_snapshot;

use provender_test_support::fixtures::basic::{
    ENCRYPTED_STATE, Fixture, only_file, uninstall, write_program,
};
use provender_test_support::fixtures::names::{EXECUTABLE, HOST};
use provender_test_support::fixtures::real_tool::{current_platform, portable_provider};
use provender_test_support::{Outcome, exit_code};

const BACKEND: &str = "terraform {\n  backend \"http\" {}\n}\n";
const PLUGIN_DIR: &str = "-plugin-dir .terraform/providers\n";

/// A root module with only a backend, and a lock file with `acme/dns` and `acme/net` 1.0.0. The
/// mirror has the `mirrored` releases, and the cache is empty.
fn fixture(mirrored: &[&str]) -> Fixture {
    let providers = ["acme/dns", "acme/net"];
    let mut fixture = Fixture::with_providers(
        providers.map(|name| portable_provider(name).version("1.0.0").version("2.0.0")),
    );
    fixture.cx.filter(&current_platform(), "[PLATFORM]");
    write_program(&fixture, "bin/terraform", "echo \"$@\"");

    fixture.root(providers.map(|name| (name, "1.0.0")));
    fixture.run(["lock", "--no-cache"]).expect_code(0);
    for release in mirrored {
        let address = format!("{HOST}/acme/{release}");
        fixture.run(["mirror", &address, "--to=mirror", "--no-cache"]).expect_code(0);
    }

    fixture.cx.write("main.tf", BACKEND);
    fixture.registry.clear_requests();
    fixture
}

/// Runs `init` with `flags`, under `exec` with `options`.
fn init(fixture: &Fixture, options: &str, flags: &str) -> Outcome {
    fixture.cx.run(format!("exec {options} terraform init {flags}").split_whitespace())
}

/// The installed packages, as `TYPE/VERSION`.
fn installed(fixture: &Fixture) -> Vec<String> {
    let dir = fixture.cx.work_dir().join(format!(".terraform/providers/{HOST}/acme"));
    let releases = ["dns/1.0.0", "dns/2.0.0", "net/1.0.0", "net/2.0.0"].map(str::to_owned);
    let is_installed = |release: &String| dir.join(release).join(current_platform()).is_dir();
    releases.into_iter().filter(is_installed).collect()
}

#[test]
fn locked_providers_come_from_the_mirror_or_offline_from_the_cache() {
    let fixture = fixture(&["dns@1.0.0", "net@1.0.0", "net@2.0.0"]);
    let lock = fixture.lock_file();

    fixture.root_in("other", [("acme/dns", "1.0.0"), ("acme/net", "1.0.0")]);
    fixture.run(["install", "-C", "other"]).expect_code(0);
    fixture.registry.clear_requests();

    for options in ["--mirror=mirror --no-cache", "--offline"] {
        let outcome = init(&fixture, options, "").expect_code(0);

        assert_eq!((outcome.stdout, outcome.stderr), (format!("init {PLUGIN_DIR}"), String::new()));
        assert_eq!(installed(&fixture), ["dns/1.0.0", "net/1.0.0"]);
        assert_eq!(fixture.lock_file(), lock);
        uninstall(&fixture);
    }
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn missing_provider_gets_a_note_and_keeps_its_entry() {
    let fixture = fixture(&["net@1.0.0"]);
    let lock = fixture.lock_file();

    assert_snapshot!(init(&fixture, "--mirror=mirror", ""), @r"
    code: 0
    --- stdout
    init -plugin-dir .terraform/providers
    --- stderr
    note: skipped a provider that only the state may need: cannot install `registry.example.test/acme/dns` 1.0.0 for `[PLATFORM]`: the mirror `mirror` does not have `registry.example.test/acme/dns` 1.0.0 for `[PLATFORM]`
    ");

    // The same holds when the other provider is installed already.
    for (options, flags) in [
        ("--mirror=mirror", ""),
        ("--mirror=mirror", "-lockfile=readonly"),
        ("--mirror=mirror", "-upgrade"),
        ("--offline", ""),
    ] {
        let outcome = init(&fixture, options, flags).expect_code(0);

        assert!(outcome.stdout.ends_with(PLUGIN_DIR), "{outcome}");
        assert!(outcome.stderr.starts_with("note: "), "{outcome}");
        assert!(outcome.stderr.contains("acme/dns"), "{outcome}");
        assert_eq!(installed(&fixture), ["net/1.0.0"]);
        assert_eq!(fixture.lock_file(), lock);
    }
}

#[test]
fn read_only_init_names_the_platform_that_is_not_locked() {
    let fixture = fixture(&["dns@1.0.0", "net@1.0.0"]);
    fixture.root([("acme/dns", "1.0.0"), ("acme/net", "1.0.0")]);
    let lock = fixture.lock_file().unwrap();
    let kept: Vec<_> = lock.lines().filter(|line| !line.contains("\"h1:")).collect();
    fixture.cx.write(".terraform.lock.hcl", kept.join("\n") + "\n");

    let outcome = init(&fixture, "--mirror=mirror", "-lockfile=readonly").expect_code(0);

    assert_eq!(outcome.stderr.matches("run `provender lock --platform ").count(), 1, "{outcome}");
}

#[test]
fn missing_provider_still_stops_the_tool_if_the_configuration_requires_it() {
    let fixture = fixture(&["net@1.0.0"]);
    fixture.root([("acme/dns", "1.0.0")]);
    fixture.cx.write("backend.tf", BACKEND);

    let outcome = init(&fixture, "--mirror=mirror", "");

    assert_eq!(outcome.expect_failure(exit_code::TOOL_ERROR, "acme/dns").stdout, "");
}

#[test]
fn denied_provider_gets_a_note_and_is_not_installed() {
    let fixture = fixture(&["dns@1.0.0", "net@1.0.0"]);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/dns\" {{ reason = \"no\" }}\n"));

    assert_snapshot!(init(&fixture, "--mirror=mirror", ""), @r"
    code: 0
    --- stdout
    init -plugin-dir .terraform/providers
    --- stderr
    note: skipped a provider that only the state may need: `registry.example.test/acme/dns` 1.0.0 is denied: no (provender.hcl)
    ");
    assert_eq!(installed(&fixture), ["net/1.0.0"]);
}

#[test]
fn init_refuses_an_installed_provider_that_is_denied_unless_it_drops_the_entry() {
    for (rules, drops_entry) in
        [("provender.hcl", false), ("rules.hcl", false), ("rules.hcl", true)]
    {
        let fixture = fixture(&["dns@1.0.0", "net@1.0.0"]);
        init(&fixture, "--mirror=mirror", "").expect_code(0);
        fixture.cx.write(rules, format!("deny \"{HOST}/acme/dns@1.0.0\" {{}}\n"));
        if rules == "rules.hcl" {
            fixture.run(["mirror", "verify", "mirror", "--fix", "--config", rules]).expect_code(0);
        }
        if drops_entry {
            write_program(&fixture, "bin/terraform", ": >.terraform.lock.hcl");
        }

        let outcome = init(&fixture, "--mirror=mirror", "");
        assert_eq!(outcome.code == 0, drops_entry, "{rules}: {outcome}");
        assert!(drops_entry || installed(&fixture) == ["net/1.0.0"], "{rules}: {outcome}");
    }
}

#[test]
fn wrong_hash_stops_the_tool() {
    let fixture = fixture(&["dns@1.0.0", "net@1.0.0"]);
    let lock = fixture.lock_file().unwrap();
    let exchanged = lock.replace("/dns\"", "/-\"").replace("/net\"", "/dns\"");
    fixture.cx.write(".terraform.lock.hcl", exchanged.replace("/-\"", "/net\""));

    let outcome = init(&fixture, "--mirror=mirror", "");

    assert_eq!(outcome.expect_failure(exit_code::TOOL_ERROR, "matches no hash").stdout, "");
    assert_eq!(installed(&fixture), [""; 0]);
}

#[test]
fn changed_package_that_cannot_be_replaced_stops_the_tool() {
    let fixture = fixture(&["net@1.0.0"]);
    init(&fixture, "--mirror=mirror --no-cache", "").expect_code(0);
    let program = only_file(&fixture.cx.work_dir().join(".terraform/providers"), EXECUTABLE);
    fs::write(program, "changed").unwrap();

    let outcome = init(&fixture, "--offline", "");

    assert_eq!(outcome.expect_failure(exit_code::TOOL_ERROR, "acme/net").stdout, "");
}

#[test]
fn nothing_is_installed_for_a_state_that_the_tool_does_not_read() {
    let fixture = fixture(&["net@1.0.0"]);

    for (configuration, flags) in [(BACKEND, "-backend=false"), ("locals {}\n", "")] {
        fixture.cx.write("main.tf", configuration);

        let outcome = init(&fixture, "--mirror=mirror", flags).expect_code(0);

        assert!(outcome.stdout.ends_with(PLUGIN_DIR) && outcome.stderr.is_empty(), "{outcome}");
        assert_eq!(installed(&fixture), [""; 0]);
    }
}

#[test]
fn local_backend_counts_because_an_option_may_set_its_path() {
    let fixture = fixture(&["dns@1.0.0", "net@1.0.0"]);
    fixture.cx.write("main.tf", BACKEND.replace("http", "local"));

    init(&fixture, "--mirror=mirror", "-backend-config=path=other.tfstate").expect_code(0);

    assert_eq!(installed(&fixture), ["dns/1.0.0", "net/1.0.0"]);
}

#[test]
fn encrypted_state_counts_like_a_backend_and_gets_no_warning() {
    let fixture = fixture(&["dns@1.0.0", "net@1.0.0"]);
    let lock = fixture.lock_file();
    fixture.cx.write("main.tf", "locals {}\n");
    fixture.cx.write("terraform.tfstate", ENCRYPTED_STATE);

    let outcome = init(&fixture, "--mirror=mirror", "").expect_code(0);

    assert!(outcome.stdout.ends_with(PLUGIN_DIR) && outcome.stderr.is_empty(), "{outcome}");
    assert_eq!(installed(&fixture), ["dns/1.0.0", "net/1.0.0"]);
    assert_eq!(fixture.lock_file(), lock);
}

#[test]
fn online_and_without_a_mirror_the_tool_downloads_what_the_state_needs() {
    let fixture = fixture(&[]);

    let outcome = init(&fixture, "", "").expect_code(0);

    assert_eq!((&*outcome.stdout, &*outcome.stderr), ("init\n", ""));
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}
