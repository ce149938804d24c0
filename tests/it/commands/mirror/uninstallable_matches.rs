//! The matches of a pattern that nobody can install.

use std::time::Duration;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::module_mirror::{
    locate, publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::listing::list;
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::{Fault, Outcome, ProviderSpec, Reply, exit_code};
use serde_json::json;

const ALL: &str = "registry.example.test/**";

/// A registry that lists `acme/net`, `acme/base/any` and these names.
fn listing(providers: &[&str], modules: &[&str]) -> Fixture {
    let fixture = registry_with_app_module();
    list(&fixture.registry, "providers", &[&["acme/net"], providers].concat());
    list(&fixture.registry, "modules", &[&["acme/base/any"], modules].concat());
    fixture
}

fn release(address: &str) -> ProviderSpec {
    ProviderSpec::new(address).version("1.0.0")
}

/// Each row of the remainder as `NAME REASON`.
fn reasons(outcome: &Outcome) -> Vec<String> {
    let result = outcome.result();
    let rows = result["omitted"].as_array().unwrap().iter();

    rows.map(|row| {
        let name = row["address"].as_str().unwrap().splitn(3, '/').last().unwrap();
        format!("{name} {}", row["reason"].as_str().unwrap())
    })
    .collect()
}

fn suggested_blocks(outcome: &Outcome) -> Vec<&str> {
    outcome.stderr.split('`').filter(|literal| literal.starts_with("deny \"")).collect()
}

#[test]
fn dead_matches_are_skipped_and_counted() {
    let fixture = listing(
        &["acme/bad", "acme/beta", "acme/gone", "acme/mac", "acme/new", "acme/old"],
        &["acme/bad/any", "acme/beta/any", "acme/empty/any", "acme/gone/any"],
    );
    for provider in [
        release("acme/bad"),
        ProviderSpec::new("acme/beta").version("1.0.0-rc1"),
        release("acme/mac").platforms(["darwin_arm64"]),
        release("acme/new").age(Duration::from_mins(1)),
        release("acme/old").protocols(["4"]),
    ] {
        fixture.registry.publish(&provider);
    }
    for (name, versions) in [("bad", &["1.0.0"][..]), ("beta", &["1.0.0-rc1"]), ("empty", &[])] {
        publish_module_files(
            &fixture,
            &format!("acme/{name}/any"),
            versions,
            &[archive_file("main.tf", "")],
        );
    }

    let denials = format!("deny \"{HOST}/acme/bad\" {{}}\ndeny \"{HOST}/acme/bad/any\" {{}}\n");
    let age = format!("provider \"{HOST}/acme/new\" {{ min_age = \"7d\" }}\n");
    fixture.cx.write("provender.hcl", denials + &age);

    for option in ["--dry-run", "-j4", "--check", "--all-versions"] {
        let outcome = fixture.mirror([ALL, "--json", option]).expect_code(0);

        assert_eq!(outcome.result()["matches"], json!({ "total": 12, "skipped": 10 }));
        assert_eq!(
            reasons(&outcome),
            [
                "bad denied",
                "bad/any denied",
                "beta no_release",
                "beta/any no_release",
                "empty/any unknown",
                "gone unknown",
                "gone/any unknown",
                "mac unpublished",
                "new held_back",
                "old unrunnable",
            ]
        );
    }

    let outcome = fixture.run(["mirror", ALL, "--to=mirror"]).expect_code(0);
    assert!(outcome.stdout.contains("skipped 10 of 12 matches"), "{outcome}");
    fixture.mirror([&format!("{ALL}@1.0.0")]).expect_code(0);

    for (named, reason) in [
        ("beta", "are prereleases"),
        ("gone", "has no provider"),
        ("mac", "is not published for"),
        ("old", "uses plugin protocol 4"),
        ("beta/any", "has no versions of module"),
        ("gone/any", "has no module"),
    ] {
        fixture
            .mirror([ALL, &format!("{HOST}/acme/{named}")])
            .expect_failure(exit_code::NOT_FOUND, reason);
    }
}

#[test]
fn built_in_provider_is_skipped() {
    let mut fixture = Fixture::with_providers([release("hashicorp/net")]);
    fixture.cx.config(&fixture.registry.host_block("registry.terraform.io"));
    list(&fixture.registry, "providers", &["hashicorp/net", "hashicorp/terraform"]);

    let outcome = fixture.mirror(["hashicorp/*", "--tool=terraform", "--json"]).expect_code(0);

    assert_eq!(reasons(&outcome), ["terraform built_in"]);
}

#[test]
fn match_is_stored_for_the_platforms_that_it_has() {
    let fixture = listing(&["acme/big"], &[]);
    let big = release("acme/big").platforms([LINUX]).payload_size(12 << 20);
    fixture.registry.publish(&big.version("2.0.0").protocols(["7.0"]));

    // The matched module requires `acme/net`, which lacks the platform, too.
    let other = "--platform=aix_ppc64";
    for option in ["-j4", "--check"] {
        let outcome = fixture.mirror([ALL, other, "--json", option]).expect_code(0);
        assert_eq!(reasons(&outcome), ["big unpublished", "big unrunnable", "net unpublished"]);
        assert_eq!(outcome.result()["matches"]["skipped"], 0);
    }

    fixture.cx.write("provender.hcl", format!("module \"{HOST}/acme/*/*\" {{}}\n"));
    let verify = ["mirror", "verify", "--mirror=mirror", "--recursive", "--platform", LINUX, other];
    fixture.run(verify).expect_code(0);
}

#[test]
fn hints_for_broken_releases_make_the_next_run_pass() {
    let modules = ["archive", "call", "location", "platform", "provider", "syntax", "zip"]
        .map(|name| format!("acme/{name}/any"));
    let fixture =
        listing(&["acme/bad", "acme/gone", "acme/lost"], &modules.each_ref().map(String::as_str));

    let registry = &fixture.registry;
    registry.publish(&release("acme/bad").tampered());
    registry.publish(&release("acme/lost"));
    registry.publish(&release("acme/mac").platforms(["darwin_arm64"]));
    registry.fault(&paths::archive("acme/lost", "1.0.0", LINUX), Fault::status(404));

    let gone = call("gone", &format!("{HOST}/acme/gone/any"));
    let texts = [
        "",
        &gone,
        "",
        &required_providers([("acme/mac", "")]),
        &required_providers([("acme/gone", "")]),
        "module {",
        "",
    ];
    for (address, text) in modules.iter().zip(texts) {
        publish_module_files(&fixture, address, &["1.0.0"], &[archive_file("main.tf", text)]);
    }
    registry.route("/v1/modules/acme/archive/any/1.0.0/module.zip", Reply::status(404));
    registry.route("/v1/modules/acme/zip/any/1.0.0/module.zip", Reply::body("no archive"));
    locate(&fixture, "acme/location/any", "1.0.0", "file:///modules");

    let outcome = fixture.mirror([ALL]).expect_code(exit_code::VERIFICATION);
    fixture.mirror([&format!("{HOST}/acme/base/any"), "--check"]).expect_code(0);

    let blocks = suggested_blocks(&outcome);
    assert_eq!(blocks.iter().filter(|block| block.contains("@1.0.0")).count(), 9, "{outcome}");

    fixture.cx.write("provender.hcl", blocks.join("\n") + "\n");
    fixture.mirror([ALL]).expect_code(0);
    fixture.mirror([ALL, "--check"]).expect_code(0);
}

#[test]
fn other_failures_fail_without_a_deny_hint_unless_the_address_is_denied() {
    for (path, status, code) in [
        (paths::versions("acme/dns"), 403, exit_code::AUTHENTICATION),
        (paths::archive("acme/dns", "1.0.0", LINUX), 503, exit_code::REMOTE),
        (paths::download("acme/dns", "1.0.0", LINUX), 401, exit_code::AUTHENTICATION),
        ("/v1/modules/acme/app/any/versions".to_owned(), 503, exit_code::REMOTE),
        ("/v1/modules/acme/app/any/1.0.0/download".to_owned(), 403, exit_code::AUTHENTICATION),
    ] {
        let fixture = listing(&["acme/dns"], &["acme/app/any"]);
        publish_module_files(&fixture, "acme/app/any", &["1.0.0"], &[archive_file("main.tf", "")]);
        fixture.registry.fault(&path, Fault::status(status));

        let outcome = fixture.mirror([ALL]).expect_code(code);
        assert!(suggested_blocks(&outcome).is_empty(), "{outcome}");
        fixture.mirror([&format!("{HOST}/acme/base/any"), "--check"]).expect_code(0);

        let blocks = ["dns", "app/any"].map(|name| format!("deny \"{HOST}/acme/{name}\" {{}}\n"));
        fixture.cx.write("provender.hcl", blocks.concat());
        fixture.mirror([ALL]).expect_code(0);
    }
}

#[test]
fn dry_run_takes_a_size_from_every_provider() {
    let versions = (0..110).map(|minor| format!("1.{minor}.0"));
    let first = ProviderSpec::new("acme/first").platforms([LINUX]).payload_size(1);
    let first = versions.fold(first, |first, version| first.version(&version));
    let last = release("acme/last").platforms([LINUX]).payload_size(12 << 20);
    let fixture = Fixture::with_providers([first, last]);
    list(&fixture.registry, "providers", &["acme/first", "acme/last"]);

    let outcome = fixture.mirror([&format!("{HOST}/acme/*"), "--all-versions", "--dry-run"]);

    assert!(outcome.stdout.contains("would fetch 111 provider packages (about "), "{outcome}");
}
