//! An upgrade keeps the platforms of the lock file, and downloads few old packages to learn them.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{LINUX, MACOS, NET};
use provender_test_support::registry::paths;
use provender_test_support::{Dialect, Fault, Outcome, ProviderSpec, TestRegistry};

const WINDOWS: &str = "windows_amd64";
const BSD: &str = "freebsd_arm";
const PLATFORMS: [&str; 4] = [LINUX, MACOS, WINDOWS, BSD];

fn fixture(dialect: Dialect) -> Fixture {
    let net = ProviderSpec::new("acme/net").platforms(PLATFORMS).version("1.0.0").version("1.1.0");
    Fixture::from_builder(TestRegistry::builder().dialect(dialect).provider(net))
}

/// Locks the old version without the package cache, then allows the new one.
fn lock_old(fixture: &Fixture, dir: &str, platforms: &[&str]) {
    fixture.root_in(dir, [("acme/net", "1.0.0")]);
    fixture
        .run(["-C", dir, "lock", "--no-cache", "--platform", &platforms.join(",")])
        .expect_code(0);

    fixture.root_in(dir, [("acme/net", "~> 1.0")]);
    fixture.registry.clear_requests();
}

fn upgrade(fixture: &Fixture) -> Outcome {
    let arguments = ["lock", "--no-cache", "--upgrade", "--recursive", "--platform", LINUX];
    fixture.run(arguments).expect_code(0)
}

fn new_platforms(fixture: &Fixture, dir: &str) -> Vec<&'static str> {
    let text = fixture.cx.read(&format!("{dir}/.terraform.lock.hcl"));

    let mut platforms = PLATFORMS.to_vec();
    platforms.retain(|platform| text.contains(&fixture.registry.h1("acme/net", "1.1.0", platform)));
    platforms
}

/// How often the old package was downloaded for each of [`PLATFORMS`].
fn old_downloads(fixture: &Fixture) -> [usize; 4] {
    let paths = PLATFORMS.map(|platform| paths::archive("acme/net", "1.0.0", platform));
    paths.map(|path| fixture.registry.requests_for(&path).len())
}

#[test]
fn each_root_module_keeps_its_platforms_with_one_download_per_package() {
    let fixture = fixture(Dialect::Terraform);
    lock_old(&fixture, "a", &[LINUX, WINDOWS]);
    lock_old(&fixture, "b", &[MACOS]);

    upgrade(&fixture);

    assert_eq!(new_platforms(&fixture, "a"), [LINUX, WINDOWS]);
    assert_eq!(new_platforms(&fixture, "b"), [LINUX, MACOS]);
    assert_eq!(old_downloads(&fixture), [1, 1, 1, 0]);
}

#[test]
fn no_old_package_is_downloaded_if_all_are_locked_or_their_hashes_are_published() {
    for (dialect, platforms) in
        [(Dialect::Terraform, &PLATFORMS[..]), (Dialect::OpenTofu, &[LINUX, WINDOWS][..])]
    {
        let fixture = fixture(dialect);
        lock_old(&fixture, "a", platforms);

        upgrade(&fixture);

        assert_eq!(new_platforms(&fixture, "a"), platforms);
        assert_eq!(old_downloads(&fixture), [0; 4]);
    }
}

#[test]
fn withdrawn_old_package_loses_its_platform_with_a_warning() {
    let fixture = fixture(Dialect::Terraform);
    lock_old(&fixture, "a", &[LINUX, MACOS, WINDOWS]);
    fixture.registry.fault(&paths::download("acme/net", "1.0.0", MACOS), Fault::status(404));

    let outcome = upgrade(&fixture);

    assert_eq!(new_platforms(&fixture, "a"), [LINUX, WINDOWS]);
    let expected = format!(
        "old ones had: `{NET}` 1.1.0 has `{LINUX}`, `{WINDOWS}` instead of 3 platforms (in `a`)"
    );
    assert!(outcome.stderr.contains(&expected), "{outcome}");
}

#[test]
fn lost_platform_is_named_if_the_cache_knows_its_old_package() {
    for command in ["lock", "install", "upgrade"] {
        let fixture = fixture(Dialect::Terraform);
        fixture.root([("acme/net", "1.0.0")]);
        fixture.run(["lock", "--platform", &[LINUX, BSD].join(",")]).expect_code(0);
        fixture.root([("acme/net", "~> 1.0")]);
        fixture.cx.write("provender.hcl", format!("platforms = [\"{LINUX}\"]"));
        fixture.registry.clear_requests();

        let upgrade = (command != "upgrade").then_some("--upgrade");
        let arguments = [command, "--platform", LINUX].into_iter().chain(upgrade);
        let outcome = fixture.cx.run(arguments).expect_code(0);

        assert!(outcome.stderr.contains(&format!("`{NET}` 1.1.0 lacks `{BSD}`\n")), "{outcome}");
        assert_eq!(old_downloads(&fixture), [0; 4]);
    }
}
