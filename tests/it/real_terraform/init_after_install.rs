//! After `provender install`, `terraform init` requests no package and leaves the lock file as it is.

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, IDN_HOST, RealToolFixture, current_platform, package_requests,
    portable_provider,
};
use provender_test_support::{TestRegistry, terraform};

fn registry() -> TestRegistry {
    let net = portable_provider("acme/net")
        .version("1.0.0")
        .version("1.2.0")
        .version("1.3.0-Beta1")
        .version("1.1.0+b1");
    TestRegistry::new([net, portable_provider("acme/dns").version("2.0.0")])
}

/// Installs and initializes a root module; `init` must find everything in place.
fn assert_init_has_nothing_to_do(fixture: &RealToolFixture, registry: &TestRegistry, dir: &str) {
    fixture.install(dir);
    let lock = fixture.lock(dir);
    registry.clear_requests();

    let outcome = fixture.init(dir);

    assert!(outcome.stdout.contains("Using previously-installed"), "{outcome}");
    assert_eq!(package_requests(registry), [""; 0], "{outcome}");
    assert_eq!(fixture.lock(dir), lock);
    fixture.terraform(dir, &["init", "-no-color", "-lockfile=readonly"]).expect_code(0);
}

#[test]
fn init_requests_no_package_after_install() {
    for tool in terraform::all() {
        let registry = registry();
        let fixture = RealToolFixture::with_tool(&tool, &registry);
        let net = format!("{HOST}/acme/net");
        let dns = format!("{HOST}/acme/dns");
        let idn = format!("{IDN_HOST}/acme/net");

        fixture.root("a", &[(&net, "~> 1.0"), (&dns, ""), (&idn, "1.3.0-Beta1")]);
        assert_init_has_nothing_to_do(&fixture, &registry, "a");

        fixture.root("b", &[(&net, "1.1.0+b1"), (&idn, "1.1.0+b1")]);
        assert_init_has_nothing_to_do(&fixture, &registry, "b");
    }
}

#[test]
fn init_requests_no_package_after_install_with_a_lock_file_of_several_platforms() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    fixture.root("a", &[(&format!("{HOST}/acme/net"), "1.0.0")]);
    let foreign = FOREIGN_PLATFORMS.map(|platform| format!("-platform={platform}"));
    let platform = format!("-platform={}", current_platform());

    for platforms in [vec![&platform, &foreign[0], &foreign[1]], vec![&foreign[0]]] {
        let mut arguments = vec!["providers", "lock"];
        arguments.extend(platforms.iter().map(|platform| platform.as_str()));
        fixture.terraform("a", &arguments).expect_code(0);

        // Allowing a later version must not change the locked version.
        fixture.root("a", &[(&format!("{HOST}/acme/net"), ">= 1.0.0")]);
        let before = fixture.lock("a");
        assert_init_has_nothing_to_do(&fixture, &registry, "a");
        let has_current = platforms.contains(&&platform);
        assert_eq!(fixture.lock("a") == before, has_current, "{platforms:?}");

        std::fs::remove_dir_all(fixture.context.work_dir().join("a")).expect("it is there");
        fixture.root("a", &[(&format!("{HOST}/acme/net"), "1.0.0")]);
    }
}

#[test]
fn init_requests_no_package_after_install_with_another_data_directory() {
    let registry = registry();
    let Some(mut fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let absolute = fixture.context.path("elsewhere");
    for (dir, data) in [("a", "data/tf".into()), ("b", absolute)] {
        fixture.context.env("TF_DATA_DIR", data);
        fixture.root(dir, &[(&format!("{HOST}/acme/net"), "")]);
        assert_init_has_nothing_to_do(&fixture, &registry, dir);
        assert!(!fixture.context.work_dir().join(dir).join(".terraform").exists());
    }
}
