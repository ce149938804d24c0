//! `lock` for providers: which hashes it writes, where it gets them, and what happens to existing entries.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, lock_header};
use provender_test_support::fixtures::names::{FOREIGN, HOST, LINUX, MACOS};
use provender_test_support::registry::paths;
use provender_test_support::{
    Dialect, Fault, Outcome, ProviderSpec, TestRegistry, TestServer, exit_code,
};
use serde_json::json;

fn lock<const N: usize>(fixture: &Fixture, arguments: [&str; N]) -> Outcome {
    let base_arguments = ["lock", "--platform", LINUX, "--platform", MACOS];
    fixture.cx.run(base_arguments.into_iter().chain(arguments))
}

/// The block for a package that is locked for both platforms.
fn block(fixture: &Fixture, address: &str, version: &str, constraints: &str) -> String {
    let block = fixture.lock_block(address, version, constraints);
    let h1 = |platform| format!("    \"{}\",\n", fixture.registry.h1(address, version, platform));
    let mut both = [h1(LINUX), h1(MACOS)];
    both.sort();
    block.replace(&h1(LINUX), &both.concat())
}

fn archives(fixture: &Fixture) -> usize {
    let lines = fixture.registry.request_lines();
    lines.iter().filter(|line| line.contains(".zip")).count()
}

#[test]
fn hashes_of_all_platforms_are_locked() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "~> 1.0")]);

    assert_snapshot!(lock(&fixture, []), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    locked 2 provider packages (2.7 KiB)
    --- stderr
    + registry.example.test/acme/net 1.1.0 (darwin_arm64, linux_amd64)
    ");

    let expected = lock_header("terraform") + &block(&fixture, "acme/net", "1.1.0", "~> 1.0");
    assert_eq!(fixture.lock_file(), Some(expected));
    assert!(!fixture.cx.work_dir().join(".terraform").exists());

    assert_snapshot!(lock(&fixture, []), @"
    code: 0
    --- stdout
    kept 2 provider packages (2.7 KiB)
    --- stderr
    ");
}

#[test]
fn warm_cache_needs_no_package_byte_and_serves_the_next_install() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, []).expect_code(0);
    let locked = fixture.lock_file();
    assert_eq!(archives(&fixture), 2);

    fixture.registry.clear_requests();
    lock(&fixture, ["--offline"]).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
    lock(&fixture, []).expect_code(0);
    assert_eq!((fixture.lock_file(), archives(&fixture)), (locked, 0));

    fixture.install([]).expect_code(0);
    assert_eq!(archives(&fixture), 0);
}

#[test]
fn without_a_cache_packages_are_fetched_and_nothing_is_left() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);

    lock(&fixture, ["--no-cache"]).expect_code(0);

    let expected = lock_header("terraform") + &block(&fixture, "acme/net", "1.0.0", "1.0.0");
    assert_eq!(fixture.lock_file(), Some(expected));
    let left: Vec<_> = fs::read_dir(fixture.cx.path("tmp")).unwrap().collect();
    assert!(left.is_empty(), "{left:?}");
    assert!(!fixture.cx.cache().join("v1").exists());
}

#[test]
fn check_writes_nothing_and_reports_what_would_change() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);

    let missing = lock(&fixture, ["--check"]).expect_code(exit_code::DIFFERENCE);
    assert!(missing.stderr.contains("acme/net` 1.0.0 is not locked"), "{missing}");
    assert_eq!(missing.stdout, "");
    assert_eq!(fixture.lock_file(), None);

    fixture.cx.run(["lock", "--platform", LINUX]).expect_code(0);
    let locked = fixture.lock_file();
    let lacking = lock(&fixture, ["--check"]).expect_code(exit_code::DIFFERENCE);
    assert!(lacking.stderr.contains("hashes for `darwin_arm64` are missing\n"), "{lacking}");
    assert!(lacking.stderr.contains("run `provender lock --platform darwin_arm64,linux_amd64`"));
    assert_eq!(fixture.lock_file(), locked);

    lock(&fixture, []).expect_code(0);
    lock(&fixture, ["--check"]).expect_code(0);
}

#[test]
fn check_accepts_stale_constraints_unless_the_tools_reject_them() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", ">= 1.0.0")]);
    lock(&fixture, []).expect_code(0);
    let current = fixture.lock_file().unwrap();

    for (constraints, code) in
        [(">= 1.0", exit_code::DIFFERENCE), ("nonsense", exit_code::DIFFERENCE), ("~> 0.9", 0)]
    {
        fixture.cx.write(".terraform.lock.hcl", current.replace(">= 1.0.0", constraints));

        let outcome = lock(&fixture, ["--check"]).expect_code(code);
        assert_eq!(outcome.stderr.contains("`constraints` line"), code != 0, "{outcome}");
    }

    lock(&fixture, []).expect_code(0);
    assert_eq!(fixture.lock_file(), Some(current));
}

#[test]
fn root_module_that_failed_is_not_taken_for_a_library_afterwards() {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.root_in("b", [("acme/net", "9.0.0")]);
    fixture.run(["lock", "--recursive"]).expect_failure(exit_code::NOT_FOUND, "matches `9.0.0`");

    fixture.root_in("b", [("acme/net", "1.0.0")]);
    fixture.run(["lock", "--recursive"]).expect_code(0);
    assert_eq!(fixture.names("b"), [".terraform.lock.hcl", "main.tf"]);
}

#[test]
fn platform_that_many_root_modules_lack_is_reported_once() {
    let provider = |address| ProviderSpec::new(address).platforms([LINUX, FOREIGN]);
    let net = provider("acme/net").version("1.0.0");
    let fixture = Fixture::with_providers([net, provider("acme/dns").version("2.0.0")]);
    fixture.root_in("a", [("acme/net", "")]);
    fixture.root_in("b", [("acme/dns", "")]);
    fixture.root_in("c", [("acme/net", ""), ("acme/dns", "")]);
    fixture.run(["lock", "--recursive", "--platform", LINUX]).expect_code(0);

    let check = ["lock", "--recursive", "--check", "--platform", LINUX, "--platform", FOREIGN];
    assert_snapshot!(fixture.run(check), @"
    code: 11
    --- stdout
    --- stderr
    error: lock files are out of date in `a`, `b`, `c`
      hashes for `aix_ppc64` are missing

    hint: run `provender lock --recursive --platform aix_ppc64,linux_amd64` and commit the result
    ");
}

#[test]
fn missing_platform_is_reported_and_the_rest_is_written() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let dns = ProviderSpec::new("acme/dns").platforms([LINUX]).version("2.0.0");
    let fixture = Fixture::with_providers([net, dns]);
    fixture.root([("acme/net", ""), ("acme/dns", "")]);

    let outcome = lock(&fixture, []).expect_code(0);

    let warning = format!("warning: `{HOST}/acme/dns` 2.0.0 is not published for `darwin_arm64`");
    assert!(outcome.stderr.contains(&warning), "{outcome}");
    assert!(outcome.stdout.contains("locked 3 provider packages"), "{outcome}");
    let lock_file = fixture.lock_file().unwrap();
    assert!(lock_file.contains(&block(&fixture, "acme/net", "1.0.0", "")));
    assert!(lock_file.contains(&fixture.registry.h1("acme/dns", "2.0.0", LINUX)));

    // Nobody can add the platform, so only the run that writes the entry warns.
    for command in ["lock", "check"] {
        let again = fixture.run([command, "--platform", LINUX, "--platform", MACOS]).expect_code(0);
        assert!(!again.stderr.contains("warning"), "{again}");
        assert_eq!(again.stderr.matches("is not published for").count(), 1, "{again}");

        let json =
            fixture.run([command, "--json", "--platform", LINUX, "--platform", MACOS]).json();
        assert!(json["warnings"].to_string().contains(MACOS), "{json}");
    }
}

#[test]
fn failed_download_writes_no_lock_file() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let dns = ProviderSpec::new("acme/dns").version("2.0.0").tampered();
    let fixture = Fixture::with_providers([net, dns]);
    fixture.root([("acme/net", ""), ("acme/dns", "")]);

    let outcome = lock(&fixture, []).expect_code(exit_code::VERIFICATION);
    assert_eq!(outcome.stdout, "skipped 2 provider packages (2.7 KiB), 2 failures\n");
    let message = "note: lock files are unchanged where a package could not be locked";
    assert!(outcome.stderr.contains(message), "{outcome}");
    assert_eq!(fixture.lock_file(), None);

    let down = paths::archive("acme/net", "1.0.0", LINUX);
    fixture.registry.fault(&down, Fault::status(500));
    let named = format!("{HOST}/acme/net");
    lock(&fixture, ["--no-cache", &named]).expect_failure(exit_code::REMOTE, "status 500");
    assert_eq!(fixture.lock_file(), None);
}

#[test]
fn only_named_providers_are_locked() {
    let dns = ProviderSpec::new("acme/dns").version("2.0.0");
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let fixture = Fixture::with_providers([net, dns]);
    fixture.root([("acme/net", ""), ("acme/dns", "")]);
    let net = format!("{HOST}/acme/net");
    let other = format!("{HOST}/acme/other");

    let refused = lock(&fixture, [&net, &other]).expect_code(exit_code::NOT_FOUND);
    assert!(
        refused.stderr.contains("does not require `registry.example.test/acme/other`"),
        "{refused}"
    );
    assert_eq!(fixture.lock_file(), None);
    lock(&fixture, [&format!("{net}@1.0.0")])
        .expect_failure(exit_code::USAGE, "takes versions from the configuration");

    lock(&fixture, [&net]).expect_code(0);
    let expected = lock_header("terraform") + &block(&fixture, "acme/net", "1.0.0", "");
    assert_eq!(fixture.lock_file(), Some(expected));
}

#[test]
fn root_modules_without_a_named_provider_stay_untouched() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let fixture = Fixture::with_providers([net, ProviderSpec::new("acme/dns").version("2.0.0")]);
    fixture.root_in("a", [("acme/net", "")]);
    fixture.root_in("b", [("acme/dns", "")]);
    fixture.root_in("c", []);
    let locked = || {
        ["a", "b", "c"]
            .map(|root| fixture.cx.work_dir().join(root).join(".terraform.lock.hcl").exists())
    };

    let refused = lock(&fixture, ["--recursive", "./b"]).expect_code(exit_code::USAGE);
    assert!(refused.stderr.contains("`./b` cannot be used with `--recursive`"), "{refused}");
    lock(&fixture, ["--recursive", &format!("{HOST}/acme/other")])
        .expect_failure(exit_code::NOT_FOUND, "does not require");
    assert_eq!(locked(), [false; 3]);

    lock(&fixture, ["--recursive", &format!("{HOST}/acme/net")]).expect_code(0);
    assert_eq!(locked(), [true, false, false]);
}

#[test]
fn upgrade_takes_the_newest_and_forgets_hashes_of_the_old() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, []).expect_code(0);

    fixture.root([("acme/net", ">= 1.0.0")]);
    lock(&fixture, []).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("\"1.0.0\""));

    let check = lock(&fixture, ["--upgrade", "--check"]).expect_code(exit_code::DIFFERENCE);
    assert!(check.stderr.contains("1.0.0 -> 2.0.0"), "{check}");

    lock(&fixture, ["--upgrade"]).expect_code(0);
    let expected = lock_header("terraform") + &block(&fixture, "acme/net", "2.0.0", ">= 1.0.0");
    assert_eq!(fixture.lock_file(), Some(expected));
}

#[test]
fn mirrors_give_the_same_lock_file_as_the_registry() {
    let fixture = Fixture::standard();
    let address = format!("{HOST}/acme/net@1.0.0");
    fixture.mirror(["--platform", MACOS, &address]).expect_code(0);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));

    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, ["--no-cache"]).expect_code(0);
    let expected = fixture.lock_file();
    fixture.registry.clear_requests();

    for from in ["mirror".to_owned(), server.url("/")] {
        fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
        lock(&fixture, ["--mirror", &from, "--no-cache"]).expect_code(0);
        assert_eq!(fixture.lock_file(), expected);
    }
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn mirror_is_suggested_where_the_registry_cannot_be_found() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, []).expect_code(0);
    fixture.mirror(["--platform", MACOS, "--root", "."]).expect_code(0);

    // The clients of a mirror with modules have such a block.
    fixture.cx.config(&format!(
        "host \"{HOST}\" {{\n  services = {{ \"modules.v1\" = \"https://h/\" }}\n}}\n"
    ));

    let outcome = lock(&fixture, ["--check", "--no-cache"]).expect_code(exit_code::NOT_FOUND);
    let hint = "hint: without access to the registry, use a mirror with `--mirror DIR`\n";
    assert!(outcome.stderr.ends_with(hint), "{outcome}");

    lock(&fixture, ["--check", "--no-cache", "--mirror", "mirror"]).expect_code(0);
    let outcome = fixture.run(["install", "--no-cache"]).expect_code(exit_code::NOT_FOUND);
    assert!(!outcome.stderr.contains("--mirror"), "{outcome}");
}

#[test]
fn every_root_module_is_locked_and_each_archive_is_fetched_once() {
    let fixture = Fixture::standard();
    for number in 0..200 {
        let constraint = ["1.0.0", "~> 1.0", ""][number % 3];
        fixture.root_in(&format!("r{number}"), [("acme/net", constraint)]);
    }

    let outcome = lock(&fixture, ["--recursive", "--no-cache"]).expect_code(0);
    let summary = "wrote .terraform.lock.hcl in 200 root modules\nlocked 6 provider packages (8.3 KiB) in 200 root modules\n";
    assert_eq!(outcome.stdout, summary);
    assert_eq!(archives(&fixture), 6, "three versions for two platforms");

    let lock_file = |dir: &str| {
        fs::read_to_string(fixture.cx.work_dir().join(dir).join(".terraform.lock.hcl")).unwrap()
    };
    let header = lock_header("terraform");
    for (dir, version, constraint) in [
        ("r0", "1.0.0", "1.0.0"),
        ("r1", "1.1.0", "~> 1.0"),
        ("r199", "1.1.0", "~> 1.0"),
        ("r2", "2.0.0", ""),
    ] {
        let expected = header.clone() + &block(&fixture, "acme/net", version, constraint);
        assert_eq!(lock_file(dir), expected, "{dir}");
    }

    let good = lock(&fixture, ["--recursive", "--check"]).expect_code(0);
    assert_eq!(good.to_string(), "code: 0\n--- stdout\nlock files are up to date\n--- stderr\n");

    fixture.backend_in("r7");
    fs::remove_file(fixture.cx.work_dir().join("r7/.terraform.lock.hcl")).unwrap();
    let differing =
        lock(&fixture, ["--recursive", "--check", "--json"]).expect_code(exit_code::DIFFERENCE);
    let document = differing.result();
    assert_eq!(document["summary"]["would_lock"], 2);
    let failing: Vec<_> = document["roots"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|root| root["errors"] != json!([]))
        .collect();
    assert_eq!(failing.len(), 1);
    assert_eq!(failing[0]["root"], "r7");
}

#[test]
fn dry_run_shows_the_difference_that_fails_a_check() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);

    let preview = lock(&fixture, ["--dry-run"]).expect_code(0);
    let check = lock(&fixture, ["--check", "--json"]).expect_code(exit_code::DIFFERENCE);

    let errors = check.errors();
    let difference = errors[0]["message"].as_str().unwrap();
    for text in [preview.stdout.as_str(), difference] {
        assert!(text.contains("1.0.0 is not locked"), "{text}");
    }
    assert_eq!(check.result()["differences"], json!([{ "message": difference }]));
    assert_eq!(check.result()["summary"], json!({ "would_lock": 2, "failed": 1, "bytes": 0 }));
    assert_eq!(fixture.lock_file(), None);
}

/// A registry that responds like OpenTofu's, under the name `host`.
fn tofu_fixture(host: &str) -> Fixture {
    let net = ProviderSpec::new("hashicorp/net").platforms([LINUX, MACOS]).version("1.0.0");
    let builder = TestRegistry::builder().dialect(Dialect::OpenTofu);
    let mut fixture = Fixture::from_builder(builder.provider(net));
    fixture.cx.config(&fixture.registry.host_block(host));

    let source = format!(
        "terraform {{\n  required_providers {{\n    net = {{ source = \"{host}/hashicorp/net\" }}\n  }}\n}}\n"
    );
    fixture.cx.write("main.tf", source);
    fixture
}

fn reported(fixture: &Fixture) -> String {
    let hashes = [LINUX, MACOS].map(|platform| {
        [
            fixture.registry.h1("hashicorp/net", "1.0.0", platform),
            fixture.registry.zh("hashicorp/net", "1.0.0", platform),
        ]
    });

    let hashes = hashes.concat().into_iter();
    let mut lines: Vec<_> = hashes.map(|hash| format!("    \"{hash}\",\n")).collect();
    lines.sort();
    lines.concat()
}

#[test]
fn tofu_locks_reported_hashes_without_a_download() {
    let fixture = tofu_fixture("registry.opentofu.org");
    let old = "provider \"registry.terraform.io/hashicorp/net\" {\n  version = \"1.0.0\"\n  hashes = [\n    \"h1:theirs\",\n  ]\n}\n";
    fixture.cx.write(".terraform.lock.hcl", old);

    let outcome = lock(&fixture, ["--tool", "tofu", "--no-cache"]).expect_code(0);

    assert!(outcome.stderr.contains("from `terraform` to `tofu`"), "{outcome}");
    assert_eq!(archives(&fixture), 0);
    let expected = format!(
        "{}\nprovider \"registry.opentofu.org/hashicorp/net\" {{\n  version = \"1.0.0\"\n  hashes = [\n{}  ]\n}}\n",
        lock_header("tofu"),
        reported(&fixture),
    );
    assert_eq!(fixture.lock_file(), Some(expected));
}

#[test]
fn hashes_reported_by_other_registries_are_not_trusted() {
    for (host, tool) in [("other.example.test", "tofu"), ("registry.opentofu.org", "terraform")] {
        let fixture = tofu_fixture(host);
        lock(&fixture, ["--tool", tool, "--no-cache"]).expect_code(0);
        assert_eq!(archives(&fixture), 2, "{host} {tool}");
        assert!(fixture.lock_file().unwrap().contains(&reported(&fixture)));
    }
}

#[test]
fn enforced_signatures_keep_reported_hashes_out_of_lock_files() {
    let invented = "h1:RVZJTEVWSUxFVklMRVZJTEVWSUxFVklMRVZJTEVWSUw=";
    let net = ProviderSpec::new("hashicorp/net").platforms([LINUX, MACOS]).version("1.0.0");
    let net = net.edit_download(move |response| {
        let hashes = response["packages"][MACOS]["hashes"].as_array_mut();
        hashes.unwrap().push(invented.into());
    });

    let builder = TestRegistry::builder().dialect(Dialect::OpenTofu);
    let mut fixture = Fixture::from_builder(builder.provider(net));
    let host = fixture.registry.host_block("registry.opentofu.org");
    fixture.cx.config(&host);
    let requirement =
        "terraform {\n  required_providers {\n    net = { source = \"hashicorp/net\" }\n  }\n}\n";

    // The last two runs must ignore the hashes that the first two have cached.
    for (enforce, verb, root) in [
        ("false", "lock", "a"),
        ("false", "install", "b"),
        ("true", "lock", "c"),
        ("true", "install", "d"),
    ] {
        fixture.cx.write(&format!("{root}/main.tofu"), requirement);
        fixture.cx.env("OPENTOFU_ENFORCE_GPG_VALIDATION", enforce);

        let arguments = [verb, "--platform", LINUX, "-C", root];
        fixture.run(arguments).expect_code(0);

        let locked = fixture.cx.read(&format!("{root}/.terraform.lock.hcl"));
        let is_taken = locked.contains(invented);
        assert_eq!(is_taken, enforce == "false", "{verb} {root}\n{locked}");
    }
}

#[test]
fn contradicting_report_is_refused_without_any_package() {
    let net = ProviderSpec::new("hashicorp/net").platforms([LINUX, MACOS]).version("1.0.0");
    let net = net.edit_download(|response| {
        let zeros = format!("zh:{}", "0".repeat(64));
        response["packages"]["linux_amd64"]["hashes"] = json!(["h1:invented", zeros]);
    });

    let builder = TestRegistry::builder().dialect(Dialect::OpenTofu);
    let mut fixture = Fixture::from_builder(builder.provider(net));
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    fixture.cx.write(
        "main.tofu",
        "terraform {\n  required_providers {\n    net = { source = \"hashicorp/net\" }\n  }\n}\n",
    );

    let outcome =
        fixture.cx.run(["lock", "--platform", LINUX]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("`packages` has `zh:0000"), "{outcome}");
    assert_eq!((fixture.lock_file(), archives(&fixture)), (None, 0));
}

#[test]
fn unknown_blocks_are_preserved() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "~> 1.0")]);
    let module = "module \"x\" {\n\tversion=\"1.0.0\" # }\n  hashes = [f(x)]\n }";
    let symbols = "symbols { a = 1 }";
    let header = lock_header("terraform");
    let header = header.trim_end();
    fixture.cx.write(
        ".terraform.lock.hcl",
        format!(
            "{module}\nprovider \"{HOST}/acme/net\" {{\n  version = \"1.0.0\"\n}}\n{symbols}\n"
        ),
    );
    let with = |provider: &str| Some(format!("{header}\n\n{module}\n{provider}\n{symbols}\n"));

    lock(&fixture, []).expect_code(0);
    assert_eq!(fixture.lock_file(), with(&block(&fixture, "acme/net", "1.0.0", "~> 1.0")));
    lock(&fixture, ["--check"]).expect_code(0);

    // Without a project file, the new version would also get this machine's platform.
    fixture.cx.write("provender.hcl", format!("platforms = [\"{LINUX}\", \"{MACOS}\"]\n"));
    fixture.install(["--upgrade"]).expect_code(0);
    assert_eq!(fixture.lock_file(), with(&block(&fixture, "acme/net", "1.1.0", "~> 1.0")));

    fixture.root([]);
    fixture.install([]).expect_code(0);
    assert_eq!(fixture.lock_file(), with(""));

    let noted = fixture.install(["-v"]).expect_code(0);
    assert!(noted.stderr.contains("skipped unknown blocks"), "{noted}");
}

#[test]
fn equivalent_constraints_are_not_a_change() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", ">= 1.0, < 2")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    let outcome =
        fixture.run(["lock", "--check", "--platform", MACOS]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("hashes for `darwin_arm64` are missing"), "{outcome}");
    assert!(!outcome.stderr.contains("constraints"), "{outcome}");
}

#[test]
fn replaced_release_is_reported() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, []).expect_code(0);

    // Add a stale hash, as if the publisher had since replaced the archive of a third platform.
    let old = format!("  hashes = [\n    \"zh:{}\",", "0a".repeat(32));
    let file = fixture.lock_file().unwrap().replace("  hashes = [", &old);
    fixture.cx.write(".terraform.lock.hcl", &file);
    let text = "`registry.example.test/acme/net` 1.0.0 was replaced after it was locked";

    let check = lock(&fixture, ["--check"]).expect_code(exit_code::VERIFICATION);
    assert_eq!(check.stderr.matches(text).count(), 1, "{check}");

    let outcome = lock(&fixture, []).expect_code(0);
    assert!(outcome.stderr.contains(&format!("warning: {text}")), "{outcome}");
}

#[test]
fn commands_agree_on_which_missing_platforms_fail() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    let expect = |command: &str, platforms: &[&str], code: i32| {
        let line = format!("{command} --platform {}", platforms.join(","));
        let outcome = fixture.cx.run(line.split(' ')).expect_code(code);
        assert!(outcome.to_string().contains(platforms[0]), "{line}: {outcome}");
    };

    for (command, code) in [
        ("lock", exit_code::NOT_FOUND),
        ("lock --check", exit_code::NOT_FOUND),
        ("verify --registry", exit_code::NOT_FOUND),
        ("mirror --root . --to mirror", exit_code::NOT_FOUND),
        ("mirror verify mirror --root .", exit_code::DIFFERENCE),
    ] {
        expect(command, &[FOREIGN, LINUX], 0);
        expect(command, &[FOREIGN], code);
        expect(command, &["linux_amd46", LINUX], code);
    }

    for command in ["lock --mirror mirror", "mirror --root . --from mirror --to copy --dry-run"] {
        expect(command, &[FOREIGN, LINUX], 0);
        expect(command, &[MACOS, LINUX], exit_code::NOT_FOUND);
    }

    expect("lock --like-tool", &[FOREIGN, LINUX], exit_code::NOT_FOUND);
}

#[test]
fn upgrade_learns_the_locked_platforms_from_the_cache() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, []).expect_code(0);

    // The registry no longer has the old version.
    fixture.registry.publish(&ProviderSpec::new("acme/net").version("2.0.0"));
    fixture.registry.fault(&paths::download("acme/net", "1.0.0", MACOS), Fault::status(404));
    fixture.root([("acme/net", ">= 1.0.0")]);
    fixture.run(["lock", "--upgrade", "--platform", LINUX]).expect_code(0);

    let expected = lock_header("terraform") + &block(&fixture, "acme/net", "2.0.0", ">= 1.0.0");
    assert_eq!(fixture.lock_file(), Some(expected));
}

#[test]
fn upgrade_by_install_keeps_the_locked_platforms() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, []).expect_code(0);
    fixture.root([("acme/net", ">= 1.0.0")]);

    let outcome = fixture.install(["--upgrade"]).expect_code(0);
    lock(&fixture, ["--check"]).expect_code(0);
    assert!(!outcome.stderr.contains("warning"), "{outcome}");
}

#[test]
fn upgrade_skips_a_platform_that_the_new_version_lacks() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    fixture.root([("acme/net", "")]);
    lock(&fixture, []).expect_code(0);

    let net = ProviderSpec::new("acme/net").version("1.0.0");
    fixture.registry.publish(&net.version("2.0.0").platforms([LINUX]));

    let outcome = fixture.run(["lock", "--upgrade", "--platform", LINUX]).expect_code(0);
    assert!(outcome.stderr.contains("skipped registry.example.test/acme/net 2.0.0"), "{outcome}");
    assert!(fixture.lock_file().unwrap().contains("\"2.0.0\""));
}

#[test]
fn check_names_the_checksums_if_every_platform_is_locked() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    fixture.run(["lock"]).expect_code(0);
    let lock = fixture.lock_file().unwrap();
    let kept: String = lock.split_inclusive('\n').filter(|line| !line.contains("zh:")).collect();
    fixture.cx.write(".terraform.lock.hcl", kept);

    let outcome = fixture.run(["lock", "--check"]);

    outcome.expect_failure(exit_code::DIFFERENCE, "acme/net` is missing checksums\n");
}
