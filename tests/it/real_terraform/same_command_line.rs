//! `provender providers` takes the command lines of `terraform providers`, with the same result.

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, RealToolFixture, configuration, current_platform, portable_provider,
    publish_module_version,
};
use provender_test_support::module::versioned_call;
use provender_test_support::{Outcome, TestRegistry, tree};

/// Root modules `ours` and `theirs`, each with a provider, an installed module and its provider.
fn fixture(registry: &TestRegistry) -> Option<RealToolFixture> {
    let mut fixture = RealToolFixture::without_registry()?;
    let module = configuration(&[(&format!("{HOST}/acme/dns"), "~> 1.0")]);
    publish_module_version(registry, "acme/site/any", "1.2.0", &[archive_file("main.tf", &module)]);
    fixture.context.config(&format!(
        "host \"{HOST}\" {{\n  services = {{\n    \"modules.v1\" = \"{}\"\n    \"providers.v1\" = \"{}\"\n  }}\n}}\n",
        registry.url("/v1/modules/"),
        registry.url("/v1/providers/"),
    ));

    let root = configuration(&[(&format!("{HOST}/acme/net"), ">= 1.0")])
        + &versioned_call("site", &format!("{HOST}/acme/site/any"), "1.2.0")
        + &versioned_call("local", "./local", "");
    for dir in ["ours", "theirs"] {
        fixture.context.write(&format!("{dir}/main.tf"), &root);
        fixture.context.write(&format!("{dir}/local/main.tf"), "");
        fixture.terraform(dir, &["get"]).expect_code(0);
    }

    Some(fixture)
}

fn registry() -> TestRegistry {
    let net = portable_provider("acme/net").version("1.0.0").version("1.1.0");
    TestRegistry::new([net, portable_provider("acme/dns").version("1.0.0").version("2.0.0")])
}

fn run(fixture: &RealToolFixture, arguments: &[&str]) -> Outcome {
    fixture.terraform("theirs", arguments).expect_code(0);
    let ours = ["-chdir=ours"].iter().chain(arguments);
    fixture.context.run(ours.copied()).expect_code(0)
}

#[test]
fn providers_lock_writes_the_same_bytes_and_no_module_lock() {
    let registry = registry();
    let Some(fixture) = fixture(&registry) else {
        return;
    };

    let platforms = [current_platform(), FOREIGN_PLATFORMS[0].to_owned()]
        .map(|platform| format!("-platform={platform}"));
    run(&fixture, &["providers", "lock", &platforms[0], &platforms[1]]);

    assert_eq!(fixture.lock("ours"), fixture.lock("theirs"));
    assert!(fixture.lock("ours").contains("acme/dns"));
    assert!(!fixture.context.work_dir().join("ours/.provender.lock.hcl").exists());

    let one = format!("{HOST}/acme/net");
    run(&fixture, &["providers", "lock", &format!("-platform={}", FOREIGN_PLATFORMS[1]), &one]);
    assert_eq!(fixture.lock("ours"), fixture.lock("theirs"));
}

#[test]
fn providers_mirror_gets_the_same_archives() {
    let registry = registry();
    let Some(fixture) = fixture(&registry) else {
        return;
    };

    let platforms = [current_platform(), FOREIGN_PLATFORMS[0].to_owned()]
        .map(|platform| format!("-platform={platform}"));
    run(&fixture, &["providers", "mirror", &platforms[0], &platforms[1], "mirror"]);

    let archives = |dir: &str| {
        let mut files =
            tree::tree_with_digests(&fixture.context.work_dir().join(dir).join("mirror"));
        files.retain(|line| line.contains(".zip "));
        files
    };
    assert_eq!(archives("ours").len(), 4);
    assert_eq!(archives("ours"), archives("theirs"));
    assert!(!fixture.context.work_dir().join("ours/mirror/modules").exists());
}
