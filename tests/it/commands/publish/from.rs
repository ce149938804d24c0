//! `publish --from`.

use provender_test_support::archive::archive_file;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{
    Fixture, required_providers, with_compromised_registry,
};
use provender_test_support::fixtures::module_mirror::{
    publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::publish::{PUBLISHED_NET, VPC, expect_error, run_words};
use provender_test_support::fixtures::pull_through::{publish_vpc_locations, pull_through_origins};
use provender_test_support::listing::list;
use provender_test_support::module::call;
use provender_test_support::{ProviderSpec, TestBucket};
use serde_json::json;

#[test]
fn module_moves_without_its_broken_versions_and_old_locks_still_install() {
    let origins = pull_through_origins();
    let cx = &origins.base.cx;
    let repository = origins.repository("vpc");
    repository.commit([("sub/main.tf", "# 1\r\n")], "v1");
    repository.commit([("sub/main.tf", &call("gone", "../gone"))], "v2");
    repository.commit([("sub/main.tf", "# 3")], "v3");
    let source = |tag| repository.source(&format!("//sub?ref={tag}"));
    publish_vpc_locations(
        &origins,
        &[("1.0.0", &source("v1")), ("2.0.0", &source("v2")), ("3.0.0", &source("v3"))],
    );

    let address = format!("{HOST}/acme/vpc/aws");
    cx.write(
        "root/main.tf",
        format!("module \"a\" {{\nsource = \"{address}\"\nversion = \"1.0.0\"\n}}"),
    );
    run_words(cx, "-C root lock").expect_code(0);

    let allow = format!("--allow-host {}", origins.server.host());
    let command = format!("publish {address} --from {HOST} --mirror m {allow} --json");
    for action in ["published", "kept"] {
        let result = run_words(cx, &command).expect_code(exit_code::VERIFICATION).result();
        let moved =
            ["3.0.0", "1.0.0"].map(|version| json!({ "version": version, "action": action }));
        assert_eq!(json!([result["versions"], result["failed"]]), json!([moved, ["2.0.0"]]));
    }

    run_words(cx, "mirror prune --mirror m --unused-for 0 --grace 0d --yes").expect_code(0);
    run_words(cx, "-C root install --locked --no-cache --mirror ../m").expect_code(0);

    let renamed = format!("publish {VPC}@3.0.0 --from {address} --mirror m {allow} --json");
    assert_eq!(run_words(cx, &renamed).expect_code(0).result()["versions"][0]["version"], "3.0.0");
}

#[test]
fn provider_moves_with_all_its_keys_once_they_are_confirmed() {
    let fixture = Fixture::with_providers([with_compromised_registry(false)]);
    let cx = &fixture.cx;
    let command = format!("publish {PUBLISHED_NET} --from {HOST} --mirror m");

    for key in ["[KEY]` for 1.0.0", "[UNTRUSTED_KEY]` for 2.0.0"] {
        expect_error(cx, &command, exit_code::USAGE, key);
    }
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0);

    run_words(cx, &format!("{command} --accept-new-keys")).expect_code(0);
    run_words(cx, "mirror verify --mirror m --require-signature").expect_code(0);

    // The keys are pinned now, and nothing is downloaded twice.
    assert!(run_words(cx, &command).expect_code(0).stdout.contains("2 already published"));
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
}

#[test]
fn provider_moves_with_the_platforms_that_its_registry_has() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").payload_size(12 << 20);
    let extra = format!("{}  terraform-provider-net_1.0.0_plan9_arm.zip\n", "0".repeat(64));
    let net = net.edit_sums(move |sums| sums + &extra).version("2.0.0").tampered();
    let fixture = Fixture::with_providers([net]);
    let cx = &fixture.cx;
    cx.write("main.tf", required_providers([("acme/net", "1.0.0")]));
    run_words(cx, &format!("lock --platform {LINUX}")).expect_code(0);

    let command = format!("publish {HOST}/acme/net --from {HOST} --mirror m --accept-new-keys");
    let outcome = run_words(cx, &command).expect_code(exit_code::VERIFICATION);

    assert!(outcome.stderr.contains("signed for plan9_arm"), "{outcome}");
    assert!(outcome.stdout.contains("1 not published: 2.0.0"), "{outcome}");
    fixture.install(["--locked", "--no-cache", "--mirror", "m"]).expect_code(0);
}

#[test]
fn addresses_that_do_not_fit_together_are_refused() {
    let fixture = Fixture::standard();

    for (arguments, expected) in [
        (format!("{PUBLISHED_NET} --from {HOST}/acme/dns"), "cannot change its type"),
        (format!("{VPC} --from {HOST}/acme/net"), "that of a provider"),
        (format!("{HOST}/acme/net --from {HOST}"), "--mirror LOCATION"),
        (format!("registry.terraform.io/acme/net --from {HOST}"), "public registry"),
        (format!("acme/* --from {HOST}"), "public registry"),
        (format!("{PUBLISHED_NET} --from {HOST}/acme/*"), "in the same parts"),
        (format!("tf.example.test/acme/** --from {HOST}/**"), "in the same parts"),
    ] {
        expect_error(&fixture.cx, &format!("publish {arguments}"), exit_code::USAGE, expected);
    }
}

#[test]
fn prune_keeps_mirrored_versions_of_a_name_with_own_releases() {
    let origins = pull_through_origins();
    let cx = &origins.base.cx;
    let repository = origins.repository("vpc");
    repository.commit([("main.tf", "# 1")], "v1");
    publish_vpc_locations(&origins, &[("1.0.0", &repository.source("?ref=v1"))]);
    let address = format!("{HOST}/acme/vpc/aws");
    run_words(cx, &format!("mirror {address} --to m --allow-host {}", origins.server.host()))
        .expect_code(0);

    cx.write("vpc/main.tf", "# 2");
    run_words(cx, &format!("publish {address}@2.0.0 vpc --mirror m")).expect_code(0);
    run_words(cx, "mirror prune --mirror m --unused-for 0 --grace 0d --yes").expect_code(0);

    assert!(cx.read(&format!("m/modules/{address}/versions")).contains("1.0.0"));
}

#[test]
fn registry_moves_without_its_dead_packages_once_all_keys_are_confirmed() {
    let fixture = registry_with_app_module();
    let Fixture { cx, registry } = &fixture;
    registry.publish(&ProviderSpec::new("acme/old").version("1.0.0").protocols(["4"]));
    publish_module_files(&fixture, "acme/empty/any", &[], &[]);
    list(registry, "providers", &["acme/dns", "acme/gone", "acme/net", "acme/old"]);
    list(
        registry,
        "modules",
        &["acme/app/any", "acme/base/any", "acme/empty/any", "acme/gone/any"],
    );

    let command = format!("publish tf.example.test/** --from {HOST} --mirror m");
    expect_error(cx, &command, exit_code::USAGE, "acme/dns` and 1 more");

    for (option, summary) in [
        ("--dry-run", "would publish 7 versions of 4 packages"),
        ("--accept-new-keys", "published 7 versions of 4 packages"),
        ("", "7 already published"),
    ] {
        let outcome = run_words(cx, &format!("{command} {option}")).expect_code(0);
        assert!(outcome.stdout.contains(summary), "{outcome}");
        assert!(outcome.stdout.contains("skipped 4 of 8 matches"), "{outcome}");
    }
    run_words(cx, "mirror verify --mirror m --require-signature").expect_code(0);
}

#[test]
fn namespace_moves_under_a_new_name_and_a_hint_leaves_out_its_broken_release() {
    let fixture = registry_with_app_module();
    let cx = &fixture.cx;
    let broken = [archive_file("main.tf", &call("gone", "../gone"))];
    publish_module_files(&fixture, "acme/bad/any", &["1.0.0"], &broken);
    list(&fixture.registry, "modules", &["acme/bad/any", "acme/base/any"]);

    let command = format!("publish tf.example.test/new/*/* --from {HOST}/acme/*/* --mirror m");
    let outcome = run_words(cx, &command).expect_code(exit_code::VERIFICATION);
    assert!(cx.read("m/modules/tf.example.test/new/base/any/versions").contains("1.1.0"));

    let block = format!("deny \"{HOST}/acme/bad/any@1.0.0\" {{}}");
    assert!(outcome.stderr.contains(&block), "{outcome}");
    cx.write("provender.hcl", block + "\n");
    run_words(cx, &command).expect_code(0);

    // The registry does not list its providers.
    let outcome = run_words(cx, &format!("publish tf.example.test/** --from {HOST} --mirror m"));
    assert!(outcome.code != 0 && outcome.stderr.contains("tf.example.test/*/*/*"), "{outcome}");
}

#[test]
fn failing_target_stops_only_its_namespace() {
    let fixture = registry_with_app_module();
    let mut names: Vec<_> = (0..8).map(|index| format!("acme/m{index}/any")).collect();
    names.push("other/last/any".to_owned());
    for name in &names {
        publish_module_files(&fixture, name, &["1.0.0"], &[archive_file("main.tf", "")]);
    }
    list(&fixture.registry, "modules", &names);
    fixture.cx.write("m/modules/tf.example.test/acme", "not a directory");

    let command = format!("publish tf.example.test/*/*/* --from {HOST} --mirror m -j1 --json");
    let result = run_words(&fixture.cx, &command).expect_code(exit_code::LOCAL).result();

    assert_eq!(result["failed"].as_array().unwrap().len(), 8);
    assert_eq!(result["packages"][5]["versions"][0]["action"], "published");
}

#[test]
fn many_versions_take_few_catalog_writes_and_a_conflict_costs_only_its_own() {
    let mut fixture = registry_with_app_module();
    let bucket = TestBucket::start(&mut fixture.cx);
    let versions: Vec<_> = (0..64).map(|minor| format!("1.{minor}.0")).collect();
    let versions: Vec<_> = versions.iter().map(String::as_str).collect();
    publish_module_files(&fixture, "acme/vpc/aws", &versions, &[archive_file("main.tf", "")]);

    let mirror = bucket.url("m");
    fixture.cx.write("own/main.tf", "# other");
    run_words(&fixture.cx, &format!("publish {VPC}@1.20.0 own --mirror {mirror}")).expect_code(0);

    let catalog_writes = || {
        let requests = bucket.server.requests().into_iter();
        requests
            .filter(|request| request.method == "PUT" && request.path().ends_with("/aws.json"))
            .count()
    };
    let before = catalog_writes();

    let command = format!("publish {VPC} --from {HOST} --mirror {mirror} -j8 --json");
    for action in ["published", "kept"] {
        let result = run_words(&fixture.cx, &command).expect_code(exit_code::VERIFICATION).result();

        let moved = result["versions"].as_array().unwrap();
        assert_eq!(moved.iter().filter(|version| version["action"] == action).count(), 63);
        assert_eq!(result["failed"], json!(["1.20.0"]));

        // Four batches, each with its reservations and then its entries.
        assert_eq!(catalog_writes() - before, 8, "{action}");
    }
    run_words(&fixture.cx, &format!("mirror verify --mirror {mirror}")).expect_code(0);
}
