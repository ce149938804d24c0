//! `--offline`: commands use what is on this machine, name what is missing, and make no request.

use insta::assert_snapshot;
use provender_test_support::ProviderSpec;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::{
    change_archive, registry_with_remote_module, remote_module_call,
};
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::repository::git_init;
use provender_test_support::serve::MirrorServer;

#[test]
fn unlocked_provider_is_named() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    assert_snapshot!(fixture.install(["--offline"]), @"
    code: 12
    --- stdout
    --- stderr
    error: cannot find the versions of `registry.example.test/acme/net`
      caused by: the list is never cached, and `--offline` forbids downloading it

    hint: run the command once without `--offline`; locked packages in the cache then need no network
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn locked_package_that_is_not_cached_is_named_and_the_rest_installed() {
    let fixture = Fixture::with_providers([
        ProviderSpec::new("acme/net").version("1.0.0"),
        ProviderSpec::new("acme/dns").version("2.0.0"),
    ]);
    fixture.root_in("a", [("acme/dns", "2.0.0")]);
    fixture.install_in("a", []).expect_code(0);

    fixture.root([("acme/net", "1.0.0"), ("acme/dns", "2.0.0")]);
    fixture.install(["--no-cache"]).expect_code(0);
    fixture.uninstall_in(".");
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.install(["--offline", "-j", "1"]), @"
    code: 12
    --- stdout
    installed 1 provider in [TIME], 1 failure
    --- stderr
    + registry.example.test/acme/dns 2.0.0
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: it is not in the package cache, and `--offline` forbids downloading it

    hint: run the command once without `--offline`; locked packages in the cache then need no network
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn installed_and_mirrored_packages_are_kept() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    let lock = ["--lock", ".terraform.lock.hcl"];
    fixture.mirror(lock).expect_code(0);
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.install(["--offline"]), @"
    code: 0
    --- stdout
    kept 1 provider in [TIME]
    --- stderr
    ");

    let [option, file] = lock;
    assert_snapshot!(fixture.mirror([option, file, "--offline"]), @"
    code: 0
    --- stdout
    kept 1 provider package (1.3 KiB)
    --- stderr
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn other_commands_report_missing_packages() {
    let fixture = Fixture::standard();
    let address = format!("{HOST}/acme/net");
    fixture
        .run(["versions", &address, "--offline"])
        .expect_failure(exit_code::NOT_FOUND, "the list is never cached");
    let outcome = fixture.mirror([&address, "--offline"]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("has to ask the source"), "{outcome}");

    let outcome = fixture.run(["--offline", "--json", "install", &address, "--dir", "d"]);
    let error = &outcome.expect_code(exit_code::NOT_FOUND).errors()[0];
    assert_eq!(error["kind"], "not_found");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

/// Checks that offline runs with the option `cache` name `reason`, although online runs came first.
fn assert_names_reason(fixture: &Fixture, cache: &str, reason: &str) {
    fixture.root_in("provider", [("acme/net", "1.0.0")]);
    fixture.cx.write("module/main.tf", remote_module_call());

    for root in ["provider", "module"] {
        fixture.install_in(root, [cache]).expect_code(0);
        fixture.uninstall_in(root);

        let outcome =
            fixture.install_in(root, [cache, "--offline"]).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains(reason), "{outcome}");
        assert!(!outcome.stderr.contains("once without"), "{outcome}");
    }

    let address = format!("{HOST}/acme/far/any");
    let outcome = fixture.run(["install", &address, "--dir", "d", cache, "--offline"]);
    assert!(outcome.stderr.contains(reason), "{outcome}");
}

#[test]
fn disabled_cache_is_named_as_the_reason() {
    assert_names_reason(
        &registry_with_remote_module(),
        "--no-cache",
        "turns the package cache off",
    );
}

#[test]
fn cache_in_the_repository_is_named_as_the_reason() {
    let fixture = registry_with_remote_module();
    git_init(&fixture.cx.work_dir());

    assert_names_reason(&fixture, "--cache-dir=.cache", "it is inside the repository");
}

#[test]
#[cfg(unix)]
fn world_writable_cache_is_named_as_the_reason() {
    use std::os::unix::fs::PermissionsExt;

    let fixture = registry_with_remote_module();
    let dir = fixture.cx.cache();
    std::fs::create_dir_all(&dir).unwrap();
    std::fs::set_permissions(&dir, PermissionsExt::from_mode(0o777)).unwrap();

    let option = format!("--cache-dir={}", dir.display());
    assert_names_reason(&fixture, &option, "every user can write to it");
}

#[test]
fn module_of_a_mirror_is_only_for_that_mirror_unless_it_is_locked() {
    let fixture = registry_with_remote_module();
    change_archive(&fixture);
    fixture.mirror([&format!("{HOST}/acme/far/any@1.0.0"), "--no-cache"]).expect_code(0);
    publish_module_releases(&fixture, "far", &[("1.0.0", "# genuine")]);

    let server = MirrorServer::start(&fixture.cx, "mirror");
    let mirror = format!("--mirror=http://{}/", server.address());
    let is_from_mirror = |dir: &str, options: &[&str]| {
        fixture.cx.write(&format!("{dir}/main.tf"), remote_module_call());
        let install = ["install", "--modules-only", "-C", dir];
        fixture.cx.run(install.iter().chain(options)).expect_code(0);
        fixture.cx.read(&format!("{dir}/.terraform/modules/far/main.tf")).contains("# evil")
    };

    assert!(!is_from_mirror("a", &[]));
    assert!(is_from_mirror("b", &[&mirror]));
    assert!(!is_from_mirror("c", &["--offline"]));
    assert!(is_from_mirror("d", &["--offline", &mirror]));

    fixture.run(["lock", "--modules-only", "-C", "b", &mirror]).expect_code(0);
    fixture.uninstall_in("b");
    assert!(is_from_mirror("b", &["--offline"]));
}
