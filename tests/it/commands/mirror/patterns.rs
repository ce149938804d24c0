//! Patterns in the arguments of `mirror`, and in the labels of the project file.

use std::fs;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::{CONFIG, Fixture, required_providers};
use provender_test_support::fixtures::module_mirror::publish_module_files;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::provider_mirror::{expire_requests, run_prune};
use provender_test_support::listing::list;
use provender_test_support::{Outcome, ProviderSpec, Reply, TestServer, exit_code};

const PROVIDERS: [&str; 3] = ["acme/dns", "acme/net", "other/net"];
const MODULES: [&str; 3] = ["acme/vpc/aws", "acme/vpc/google", "other/vpc/aws"];

/// A registry that lists all these packages. Each has the versions 1.0.0 and 2.0.0.
fn registry() -> Fixture {
    let provider = |name| ProviderSpec::new(name).version("1.0.0").version("2.0.0");
    let mut fixture = Fixture::with_providers(PROVIDERS.map(provider));
    for name in MODULES {
        publish_module_files(&fixture, name, &["1.0.0", "2.0.0"], &[archive_file("main.tf", "")]);
    }

    list(&fixture.registry, "providers", &PROVIDERS);
    list(&fixture.registry, "modules", &MODULES);
    offer(&mut fixture, HOST, &["providers", "modules"]);
    fixture
}

fn offer(fixture: &mut Fixture, host: &str, kinds: &[&str]) {
    let url = fixture.registry.url("/v1");
    let services: Vec<_> =
        kinds.iter().map(|kind| format!("\"{kind}.v1\" = \"{url}/{kind}/\"\n")).collect();

    fixture.cx.config(&format!("host \"{host}\" {{\nservices = {{\n{}}}\n}}\n", services.concat()));
}

fn run(fixture: &Fixture, line: &str) -> Outcome {
    fixture.cx.run(line.replace("HOST", HOST).split(' '))
}

fn write_project(fixture: &Fixture, blocks: &[&str]) {
    fixture.cx.write("provender.hcl", blocks.join("\n").replace("HOST", HOST));
}

/// The listed releases as `NAME@MAJOR`, providers first.
fn listed(fixture: &Fixture) -> String {
    let mut releases = Vec::new();
    for (kind, names) in [("provider", PROVIDERS), ("module", MODULES)] {
        for name in names {
            let path = format!("mirror/catalogs/{kind}s/{HOST}/{name}.json");
            let Ok(bytes) = fs::read(fixture.cx.work_dir().join(path)) else { continue };
            let catalog: serde_json::Value = serde_json::from_slice(&bytes).unwrap();

            let entries = catalog["entries"].as_array().unwrap().iter();
            for entry in entries.filter(|entry| entry["status"].is_null()) {
                let version = entry["contents"][kind]["version"].as_str().unwrap();
                releases.push(format!("{name}@{}", &version[..1]));
            }
        }
    }

    releases.join(" ")
}

#[track_caller]
fn assert_says(outcome: &Outcome, text: &str) {
    assert!(outcome.to_string().contains(&text.replace("HOST", HOST)), "{text}\n{outcome}");
}

#[test]
fn private_host_of_a_pattern_needs_no_host_block_or_token() {
    let fixture = registry();
    let pattern = format!("{}/acme/*", fixture.registry.host());
    write_project(&fixture, &[&format!("provider \"{pattern}\" {{ latest = 1 }}")]);

    for line in [format!("mirror {pattern} --to argument"), "mirror --to label".to_owned()] {
        let outcome = run(&fixture, &format!("{line} --platform {LINUX}")).expect_code(0);
        assert_says(&outcome, "mirrored 2 provider packages");
    }
}

#[test]
fn named_module_brings_one_version_of_its_provider() {
    for arguments in
        ["HOST/acme/vpc/aws --latest 2", "HOST/*/*/* --all-versions --include-prereleases"]
    {
        let net = ProviderSpec::new("acme/net").version("1.0.0").version("2.0.0");
        let mut fixture = Fixture::with_providers([net.version("3.0.0-rc1")]);
        let files = [archive_file("main.tf", &required_providers([("acme/net", "")]))];
        publish_module_files(&fixture, "acme/vpc/aws", &["1.0.0", "2.0.0"], &files);
        list(&fixture.registry, "modules", &["acme/vpc/aws"]);
        offer(&mut fixture, HOST, &["providers", "modules"]);

        run(&fixture, &format!("mirror {arguments} --to mirror")).expect_code(0);
        assert_eq!(listed(&fixture), "acme/net@2 acme/vpc/aws@1 acme/vpc/aws@2", "{arguments}");
    }
}

#[test]
fn literal_parts_are_stored_as_the_pattern_spells_them() {
    for (pattern, stored) in [("Other/**", "Other/vpc/aws"), ("*/VPC/google", "acme/VPC/google")] {
        let fixture = registry();
        publish_module_files(&fixture, stored, &["1.0.0"], &[archive_file("main.tf", "")]);

        run(&fixture, &format!("mirror HOST/{pattern} --to mirror")).expect_code(0);
        assert_says(&run(&fixture, "mirror list mirror"), stored);
    }
}

#[test]
fn argument_selects_only_its_matches() {
    for (arguments, expected) in [
        ("HOST/acme/*", "acme/dns@2 acme/net@2"),
        ("HOST/*/*@1.0.0", "acme/dns@1 acme/net@1 other/net@1"),
        ("HOST/*/*/aws", "acme/vpc/aws@2 other/vpc/aws@2"),
        ("HOST/acme/vpc/*", "acme/vpc/aws@2 acme/vpc/google@2"),
        ("HOST/OTHER/*", "other/net@2"),
        ("HOST/other/**@<2.0.0", "other/net@1 other/vpc/aws@1"),
        ("HOST/other/** --latest 2", "other/net@1 other/net@2 other/vpc/aws@1 other/vpc/aws@2"),
        ("HOST/other/* HOST/other/net@1.0.0", "other/net@1 other/net@2"),
        ("HOST/** --providers-only", "acme/dns@2 acme/net@2 other/net@2"),
    ] {
        let fixture = registry();
        run(&fixture, &format!("mirror {arguments} --to mirror")).expect_code(0);
        assert_eq!(listed(&fixture), expected, "{arguments}");
    }
}

#[test]
fn host_keeps_its_port() {
    let mut fixture = registry();
    offer(&mut fixture, &format!("{HOST}:8443"), &["providers", "modules"]);

    let outcome = run(&fixture, "mirror HOST:8443/** --to mirror --dry-run").expect_code(0);

    assert_says(&outcome, "found 3 providers and 3 modules for `HOST:8443/**`");
    assert_says(&outcome, "HOST:8443/other/vpc/aws");
}

#[test]
fn check_finds_a_new_package_and_the_next_run_adds_it() {
    let fixture = registry();
    write_project(&fixture, &[r#"provider "HOST/acme/*" {}"#]);
    list(&fixture.registry, "providers", &["acme/net"]);
    fixture.mirror([]).expect_code(0);
    fixture.mirror(["--check"]).expect_code(0);

    list(&fixture.registry, "providers", &PROVIDERS);
    run(&fixture, "mirror verify mirror -r").expect_code(0);
    assert_says(&fixture.mirror(["--check"]).expect_code(exit_code::DIFFERENCE), "acme/dns");

    fixture.mirror([]).expect_code(0);
    assert_eq!(listed(&fixture), "acme/dns@2 acme/net@2");
    assert_eq!(fixture.downloads("acme/net", "2.0.0"), 1);
}

#[test]
fn mirror_verify_and_prune_agree_on_the_block_that_decides() {
    let fixture = registry();
    let blocks = [
        r#"provider "HOST/acme/dns" { versions = "1.0.0" }"#,
        r#"provider "HOST/*/*" { latest = 2 }"#,
        r#"provider "HOST/other/*" {}"#,
        r#"provider "HOST/acme/net" { min_age = "0d" }"#,
        r#"module "HOST/acme/vpc/aws" { versions = "1.0.0" }"#,
        r#"module "HOST/*/*/aws" {}"#,
        r#"module "HOST/*/*/*" { min_age = "0d" }"#,
    ];
    let expected = "acme/dns@1 acme/net@1 acme/net@2 other/net@2 acme/vpc/aws@1 other/vpc/aws@2";
    write_project(&fixture, &blocks);

    fixture.mirror([]).expect_code(0);
    assert_eq!(listed(&fixture), expected);

    run(&fixture, "mirror HOST/** --all-versions --to mirror").expect_code(0);
    expire_requests(&fixture);
    fixture.registry.clear_requests();

    run_prune(&fixture, ["--yes"]).expect_code(0);
    run(&fixture, "mirror verify mirror -r").expect_code(0);
    assert_eq!(listed(&fixture), expected);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn verify_requires_a_match_of_each_pattern_and_its_files() {
    for block in [r#"provider "HOST/other/*" {}"#, r#"module "HOST/other/*/*" {}"#] {
        let fixture = registry();
        run(&fixture, "mirror HOST/acme/net --to mirror").expect_code(0);
        write_project(&fixture, &[block]);

        assert_says(&run_prune(&fixture, ["--dry-run"]).expect_code(0), "keeps nothing");
        assert_says(
            &run(&fixture, "mirror verify mirror -r").expect_code(exit_code::DIFFERENCE),
            "HOST/other/*",
        );
        run(&fixture, "mirror verify mirror -r --fix").expect_code(0);

        for name in fixture.names("mirror").iter().filter(|name| name.contains(".zip")) {
            fs::remove_file(fixture.cx.work_dir().join("mirror").join(name)).unwrap();
        }
        let outcome = run(&fixture, "mirror verify mirror -r");
        assert_ne!(outcome.code, 0, "{outcome}");
        assert_says(&outcome, "HOST/other/");
    }
}

#[test]
fn verify_accepts_matches_that_lack_a_version_or_a_platform() {
    let fixture = Fixture::with_providers([
        ProviderSpec::new("acme/dns").platforms([LINUX]).version("1.0.0"),
        ProviderSpec::new("acme/net").platforms([LINUX]).version("2.0.0"),
    ]);
    list(&fixture.registry, "providers", &["acme/dns", "acme/net"]);
    fixture.mirror([&format!("{HOST}/acme/*")]).expect_code(0);
    write_project(&fixture, &[r#"provider "HOST/*/*" { versions = "2.0.0" }"#]);

    let verify = "mirror verify mirror -r --platform linux_amd64,darwin_arm64";
    run(&fixture, verify).expect_code(0);
}

#[test]
fn pattern_without_a_match_fails_after_the_rest_is_stored() {
    for (pattern, noun) in [("none/*", "provider"), ("*/*/none", "module"), ("none/**", "package")]
    {
        let fixture = registry();

        let outcome = run(&fixture, &format!("mirror HOST/{pattern} HOST/other/* --to mirror"));

        assert_says(
            &outcome.expect_code(exit_code::NOT_FOUND),
            &format!("`HOST/{pattern}` matches no {noun}"),
        );
        assert_eq!(listed(&fixture), "other/net@2");
    }
}

#[test]
fn newly_denied_matches_count_as_skipped_in_every_mode() {
    let fixture = registry();
    run(&fixture, "mirror HOST/** --all-versions --to mirror").expect_code(0);
    write_project(&fixture, &[r#"deny "HOST/acme/dns" {}"#, r#"deny "HOST/acme/vpc/aws" {}"#]);

    for (option, code) in [("--check", exit_code::DIFFERENCE), ("--dry-run", 0), ("-j4", 0)] {
        let outcome = run(&fixture, &format!("mirror HOST/** --to mirror {option} {CONFIG}"));
        assert_says(&outcome.expect_code(code), "skipped 2 of 6 matches");
    }
}

#[test]
fn pattern_fails_if_all_matches_lack_the_platform_or_the_release() {
    let fixture = registry();

    for (line, text) in [
        ("mirror HOST/*/* --platform plan9_arm --to mirror", "has the requested platforms"),
        ("mirror HOST/**@>=9 --to mirror", "no match of `HOST/**` has a suitable release"),
        ("mirror HOST/**@>=9 --to mirror --dry-run", "has a suitable release"),
        ("mirror HOST/*/*/*@>=9 HOST/other/* --to mirror", "no match of `HOST/*/*/*`"),
        ("publish tf.example.test/**@9.0.0 --from HOST --mirror own", "has a suitable release"),
    ] {
        assert_says(&run(&fixture, line).expect_code(exit_code::NOT_FOUND), text);
    }
    assert_eq!(listed(&fixture), "other/net@2");

    write_project(&fixture, &[r#"deny "**" {}"#]);
    run(&fixture, "mirror HOST/** --to empty").expect_code(0);
}

#[test]
fn block_can_select_and_keep_all_versions() {
    let fixture = registry();
    write_project(&fixture, &[r#"provider "HOST/other/*" { all_versions = true }"#]);
    assert_says(&fixture.mirror([]), r#"write `latest = "all"`"#);

    let blocks = [
        r#"provider "HOST/other/*" { latest = "all" }"#,
        r#"module "HOST/other/vpc/aws" { latest = "all" }"#,
    ];
    write_project(&fixture, &blocks);
    fixture.mirror([]).expect_code(0);
    expire_requests(&fixture);
    run_prune(&fixture, ["--yes"]).expect_code(0);

    assert_eq!(listed(&fixture), "other/net@1 other/net@2 other/vpc/aws@1 other/vpc/aws@2");
}

#[test]
fn host_or_namespace_alone_leads_to_its_pattern() {
    let fixture = registry();

    for (arguments, pattern) in [
        ("HOST", "'HOST/**'"),
        ("https://HOST/", "'HOST/**'"),
        ("HOST/acme", "'HOST/acme/**'"),
        ("localhost:8443/acme/", "'localhost:[PORT]/acme/**'"),
        ("copy --from https://HOST:8443", "'HOST:8443/**'"),
    ] {
        let outcome = run(&fixture, &format!("mirror {arguments} --to mirror"));
        assert_says(&outcome.expect_code(exit_code::USAGE), pattern);
    }
}

#[test]
fn private_host_that_refuses_the_listing_asks_for_a_login() {
    let fixture = registry();
    fixture.registry.route("/v1/providers/", Reply::status(401));
    let host = fixture.registry.host();

    let outcome = run(&fixture, &format!("mirror {host}/*/* --to mirror"))
        .expect_code(exit_code::AUTHENTICATION);

    assert_says(&outcome, "provender login localhost:[PORT]");
}

#[test]
fn kind_without_a_listing_fails_only_if_the_host_offers_it() {
    for (unlisted, other, narrower, expected) in [
        ("providers", "modules", "HOST/other/*/*", "other/vpc/aws@2"),
        ("modules", "providers", "HOST/other/*", "other/net@2"),
    ] {
        let mut fixture = registry();
        for namespace in ["", "other"] {
            fixture.registry.route(&format!("/v1/{unlisted}/{namespace}"), Reply::status(404));
        }

        let outcome =
            run(&fixture, "mirror HOST/other/** --to mirror").expect_code(exit_code::NOT_FOUND);
        assert_says(&outcome, &format!("write `{narrower}`"));
        assert_eq!(listed(&fixture), expected);
        run(&fixture, &format!("mirror {narrower} --to mirror --check")).expect_code(0);

        offer(&mut fixture, HOST, &[other]);
        run(&fixture, "mirror HOST/other/** --to mirror").expect_code(0);
    }
}

#[test]
fn failed_discovery_is_one_error_for_both_kinds() {
    let fixture = Fixture::standard();
    let server = TestServer::empty();
    server.route("/.well-known/terraform.json", Reply::status(403));

    let outcome = fixture.mirror([&format!("127.0.0.1:{}/**", server.port())]);

    assert_eq!(outcome.stderr.matches("cannot list all matches").count(), 1, "{outcome}");
}

#[test]
fn from_matches_the_providers_of_the_source_mirror() {
    let fixture = registry();
    run(&fixture, "mirror HOST/** --to source").expect_code(0);
    fixture.registry.clear_requests();

    run(&fixture, "mirror HOST/acme/** --from source --to mirror --providers-only").expect_code(0);
    assert_eq!(listed(&fixture), "acme/dns@2 acme/net@2");

    // The mirrors of other programs have no catalogs.
    fs::remove_dir_all(fixture.cx.work_dir().join("source/catalogs")).unwrap();
    run(&fixture, "mirror HOST/other/* --from source --to mirror").expect_code(0);
    assert_eq!(listed(&fixture), "acme/dns@2 acme/net@2 other/net@2");

    run(&fixture, "mirror HOST/none/* --from source --to mirror")
        .expect_failure(exit_code::NOT_FOUND, "matches no provider");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn from_matches_modules_in_their_registry() {
    let fixture = registry();
    run(&fixture, "mirror HOST/acme/net --to source").expect_code(0);

    run(&fixture, "mirror HOST/acme/** --from source --to mirror --offline")
        .expect_failure(exit_code::USAGE, "`--providers-only`");
    assert_eq!(listed(&fixture), "acme/net@2");

    run(&fixture, "mirror HOST/** --from source --to mirror").expect_code(0);
    assert_eq!(listed(&fixture).split(' ').count(), 1 + MODULES.len());
    run(&fixture, "mirror HOST/*/*/* --from source --to mirror --check").expect_code(0);
}

#[test]
fn mirror_on_a_web_server_cannot_match_a_pattern() {
    let fixture = registry();
    write_project(&fixture, &[r#"provider "HOST/acme/*" {}"#]);
    fixture.mirror([]).expect_code(0);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));

    for command in ["mirror verify -r", "mirror --to copy --from"] {
        let outcome = run(&fixture, &format!("{command} {}", server.url("/")));
        assert_says(&outcome.expect_code(exit_code::USAGE), "cannot be listed");
    }
}

#[test]
fn pattern_for_a_public_registry_needs_a_namespace() {
    for (tool, host) in [("terraform", "registry.terraform.io"), ("tofu", "registry.opentofu.org")]
    {
        let mut fixture = registry();
        offer(&mut fixture, host, &["providers", "modules"]);
        write_project(&fixture, &[r#"module "*/*/aws" {}"#]);

        for target in ["*/*", &format!("{host}:443/**"), &format!("{host}/*/vpc/aws"), "-r"] {
            let outcome = fixture.mirror([target, "--tool", tool]).expect_code(exit_code::USAGE);
            assert_says(&outcome, "`provender serve --pull-through`");
        }

        let outcome = fixture.mirror(["acme/**", "--tool", tool]).expect_code(exit_code::USAGE);
        assert_says(&outcome, &format!("write `{host}/acme/**`"));
        assert_eq!(fixture.registry.request_lines(), [""; 0]);

        fixture.mirror([&format!("{host}/acme/**"), "--tool", tool]).expect_code(0);
    }
}

#[test]
fn other_commands_say_that_they_take_no_pattern() {
    let fixture = registry();
    fixture.root([("acme/net", "")]);
    fixture.mirror([]).expect_code(0);

    for line in [
        "versions HOST/acme/*",
        "versions acme/*/aws",
        "explain HOST/**",
        "install HOST/acme/* --dir out",
        "install HOST/acme/*/aws --dir out",
        "lock --upgrade HOST/acme/*",
        "outdated HOST/acme/*",
        "tree --invert HOST/acme/*",
        "upgrade HOST/acme/*",
        "publish HOST/acme/*/aws@1.0.0",
        "mirror delete HOST/acme/*@1.0.0 --mirror mirror",
    ] {
        assert_says(&run(&fixture, line).expect_code(exit_code::USAGE), "is a pattern, but");
    }
}
