//! `terraform init` uses the filesystem mirror that `provender install ADDRESS --dir DIR` fills.

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    IDN_HOST, RealToolFixture, current_platform, lock_text, package_requests, portable_provider,
};
use provender_test_support::{TestRegistry, tree};

fn registry() -> TestRegistry {
    TestRegistry::new([portable_provider("acme/net").version("1.0.0").version("1.3.0-Beta1")])
}

#[test]
fn init_uses_the_implied_local_mirror() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::without_tls(&registry) else {
        return;
    };

    let source = format!("{HOST}/acme/net");
    let implied = fixture.context.implied_mirror_dir();
    fixture.provender(&["install", &source, "--dir", implied.to_str().unwrap()]);
    registry.clear_requests();

    fixture.root("a", &[(&source, "")]);
    fixture.init("a");

    assert_eq!(package_requests(&registry), [""; 0]);
    let h1 = registry.h1("acme/net", "1.0.0", &current_platform());
    assert_eq!(fixture.lock("a"), lock_text(&source, "1.0.0", "", &[h1]));
}

#[test]
fn init_uses_a_named_directory() {
    let registry = registry();
    let Some(mut fixture) = RealToolFixture::without_tls(&registry) else {
        return;
    };

    let h1 = |version| registry.h1("acme/net", version, &current_platform());
    let cases = [
        (format!("{HOST}/acme/net"), "1.0.0", h1("1.0.0")),
        (format!("{HOST}/acme/net"), "1.3.0-Beta1", h1("1.3.0-Beta1")),
        (format!("{IDN_HOST}/acme/net"), "1.3.0-Beta1", h1("1.3.0-Beta1")),
    ];

    for (source, version, _) in &cases {
        let address = format!("{source}@{version}");
        fixture.provender(&["install", &address, "--dir", "plugins"]);
    }
    drop(registry);

    let path = fixture.context.work_dir().join("plugins");
    fixture.use_only_method(&format!("filesystem_mirror {{ path = \"{}\" }}", path.display()));
    let before = tree::tree_with_digests(&path);

    for (number, (source, version, h1)) in cases.into_iter().enumerate() {
        let dir = number.to_string();
        fixture.root(&dir, &[(&source, version)]);
        fixture.init(&dir);
        assert_eq!(fixture.lock(&dir), lock_text(&source, version, version, &[h1]));
    }

    assert_eq!(tree::tree_with_digests(&path), before);
}

#[test]
fn install_into_a_root_whose_providers_are_links_leaves_the_mirror_alone() {
    let registry = registry();
    let Some(mut fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let source = format!("{HOST}/acme/net");
    fixture.provender(&["install", &source, "--dir", "plugins"]);
    let path = fixture.context.work_dir().join("plugins");
    let before = tree::tree_with_digests(&path);

    fixture.use_only_method(&format!("filesystem_mirror {{ path = \"{}\" }}", path.display()));
    fixture.root("a", &[(&source, "")]);
    fixture.init("a");

    fixture.context.config(&registry.host_block(HOST));
    registry.clear_requests();
    fixture.install("a");
    assert_eq!(package_requests(&registry), [""; 0]);

    std::fs::remove_file(fixture.lock_path("a")).expect("init wrote it");
    fixture.install("a");
    assert_eq!(tree::tree_with_digests(&path), before);
    fixture.init("a");
}
