//! One plugin cache for `terraform` and `provender`: each uses what the other put there.

#![cfg(unix)]

use std::fs;
use std::path::PathBuf;

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    IDN_HOST, RealToolFixture, current_platform, package_requests, portable_provider,
};
use provender_test_support::{Outcome, TestRegistry, tree};

fn registry() -> TestRegistry {
    TestRegistry::new([portable_provider("acme/net").version("1.0.0").version("1.1.0-Beta1")])
}

/// Root modules `a` and `b` that require the same, and a plugin cache.
fn fixture(registry: &TestRegistry) -> Option<RealToolFixture> {
    let mut fixture = RealToolFixture::with_registry(registry)?;
    let plugins = fixture.context.path("plugins");
    fs::create_dir(&plugins).unwrap();
    fixture.context.env("TF_PLUGIN_CACHE_DIR", plugins);

    let net = format!("{HOST}/acme/net");
    let idn = format!("{IDN_HOST}/acme/net");
    for dir in ["a", "b"] {
        fixture.root(dir, &[(&net, "1.0.0"), (&idn, "1.1.0-Beta1")]);
    }
    Some(fixture)
}

fn share_lock_file(fixture: &RealToolFixture) {
    fixture.context.write("b/.terraform.lock.hcl", fixture.lock("a"));
}

/// The links that are installed in a root module, each with the place that it leads to. The texts of
/// the targets can differ, since only `provender` resolves the links in them.
fn installed(fixture: &RealToolFixture, dir: &str) -> Vec<(String, PathBuf)> {
    let providers = fixture.context.work_dir().join(dir).join(".terraform/providers");
    let with_target = |name: String| {
        let link = providers.join(&name);
        assert!(link.is_symlink(), "{name}");
        (name, fs::canonicalize(link).unwrap())
    };
    tree::names(&providers).into_iter().map(with_target).collect()
}

fn entry(fixture: &RealToolFixture) -> PathBuf {
    let entry = format!("plugins/{HOST}/acme/net/1.0.0/{}", current_platform());
    fixture.context.path(&entry)
}

#[track_caller]
fn assert_output_contains(outcome: &Outcome, words: &str) {
    assert_eq!(outcome.stdout.matches(words).count(), 2, "{outcome}");
}

#[test]
fn init_takes_what_install_put_into_the_plugin_cache() {
    let registry = registry();
    let Some(fixture) = fixture(&registry) else {
        return;
    };

    fixture.install("a");
    share_lock_file(&fixture);
    registry.clear_requests();

    assert_output_contains(&fixture.init("a"), "Using previously-installed");
    assert_output_contains(&fixture.init("b"), "from the shared cache directory");

    assert_eq!(package_requests(&registry), [""; 0]);
    assert_eq!(installed(&fixture, "a"), installed(&fixture, "b"));
    assert_eq!(fixture.lock("a"), fixture.lock("b"));
}

#[test]
fn install_takes_what_init_put_into_the_plugin_cache() {
    let registry = registry();
    let Some(fixture) = fixture(&registry) else {
        return;
    };

    fixture.init("a");
    share_lock_file(&fixture);
    let plugins = fixture.context.path("plugins");
    let before = tree::tree_with_digests(&plugins);
    registry.clear_requests();

    let outcome = fixture.install("a");
    assert!(outcome.stdout.contains("kept 2 providers"), "{outcome}");
    fixture.install("b");

    assert_eq!(registry.request_lines(), [""; 0]);
    assert_eq!(installed(&fixture, "a"), installed(&fixture, "b"));
    assert_eq!(fixture.lock("a"), fixture.lock("b"));
    assert_eq!(tree::tree_with_digests(&plugins), before);
    assert_output_contains(&fixture.init("b"), "Using previously-installed");
}

#[test]
fn install_and_init_repair_a_damaged_entry() {
    let registry = registry();
    let Some(fixture) = fixture(&registry) else {
        return;
    };

    fixture.init("a");
    share_lock_file(&fixture);
    let license = entry(&fixture).join("LICENSE.txt");
    let original = fs::read(&license).unwrap();

    for repair in [RealToolFixture::install, RealToolFixture::init] {
        fs::write(&license, "damaged").unwrap();
        repair(&fixture, "b");

        assert_eq!(fs::read(&license).unwrap(), original);
        assert_output_contains(&fixture.init("a"), "Using previously-installed");
        let outcome = fixture.install("a");
        assert!(outcome.stdout.contains("kept 2 providers"), "{outcome}");
    }
}

#[test]
fn without_a_lock_file_both_write_the_same_one() {
    let registry = registry();
    let Some(mut fixture) = fixture(&registry) else {
        return;
    };

    fixture.install("a");
    fixture.init("b");
    assert_eq!(fixture.lock("a"), fixture.lock("b"));

    let name = "TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE";
    fixture.context.env(name, "1");
    for dir in ["a", "b"] {
        fs::remove_file(fixture.lock_path(dir)).unwrap();
        fs::remove_dir_all(fixture.context.work_dir().join(dir).join(".terraform")).unwrap();
    }
    registry.clear_requests();

    let outcome = fixture.install("a");
    assert_eq!(outcome.stderr.matches("warning: ").count(), 2, "{outcome}");
    assert_output_contains(&fixture.init("b"), "from the shared cache directory");

    assert_eq!(package_requests(&registry), [""; 0]);
    assert_eq!(fixture.lock("a"), fixture.lock("b"));
    assert_eq!(fixture.lock("a").matches("h1:").count(), 2);
    assert_eq!(installed(&fixture, "a"), installed(&fixture, "b"));
}

#[test]
fn relative_path_resolves_to_the_same_directory_for_both() {
    let registry = registry();
    let Some(mut fixture) = fixture(&registry) else {
        return;
    };
    fixture.context.env("TF_PLUGIN_CACHE_DIR", "own");
    let cached_files = |dir: &str| tree::names(&fixture.context.work_dir().join(dir).join("own"));

    fixture.install("a");
    fixture.init("b");

    assert_eq!(cached_files("a"), cached_files("b"));
    assert!(!cached_files("a").is_empty());
}
