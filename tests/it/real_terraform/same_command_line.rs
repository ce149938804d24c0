//! `provender providers` takes the command lines of `terraform providers`, with the same result.

use crate::support::{Outcome, TestRegistry, tree};

use super::modules::{call, file, publish};
use super::scene::{FOREIGN, HOST, Scene, configuration, current, provider};

/// Root modules `ours` and `theirs`, each with a provider, an installed module and its provider.
fn scene(registry: &TestRegistry) -> Option<Scene> {
    let mut scene = Scene::alone()?;
    let of_module = configuration(&[(&format!("{HOST}/acme/dns"), "~> 1.0")]);
    publish(registry, "acme/site/any", "1.2.0", &[file("main.tf", &of_module)]);
    scene.context.config(&format!(
        "host \"{HOST}\" {{\n  services = {{\n    \"modules.v1\" = \"{}\"\n    \"providers.v1\" = \"{}\"\n  }}\n}}\n",
        registry.url("/v1/modules/"),
        registry.url("/v1/providers/"),
    ));
    let root = configuration(&[(&format!("{HOST}/acme/net"), ">= 1.0")])
        + &call("site", &format!("{HOST}/acme/site/any"), "1.2.0")
        + &call("local", "./local", "");
    for dir in ["ours", "theirs"] {
        scene.context.write(&format!("{dir}/main.tf"), &root);
        scene.context.write(&format!("{dir}/local/main.tf"), "");
        scene.terraform(dir, &["get"]).expect_code(0);
    }
    Some(scene)
}

fn registry() -> TestRegistry {
    let net = provider("acme/net").version("1.0.0").version("1.1.0");
    TestRegistry::of([net, provider("acme/dns").version("1.0.0").version("2.0.0")])
}

fn run(scene: &Scene, arguments: &[&str]) -> Outcome {
    scene.terraform("theirs", arguments).expect_code(0);
    let ours = ["-chdir=ours"].iter().chain(arguments);
    scene.context.run(ours.copied()).expect_code(0)
}

#[test]
fn providers_lock_writes_the_same_bytes_and_no_module_lock() {
    let registry = registry();
    let Some(scene) = scene(&registry) else {
        return;
    };
    let platforms = [current(), FOREIGN[0].to_owned()].map(|it| format!("-platform={it}"));
    run(&scene, &["providers", "lock", &platforms[0], &platforms[1]]);
    assert_eq!(scene.lock("ours"), scene.lock("theirs"));
    assert!(scene.lock("ours").contains("acme/dns"));
    assert!(!scene.context.work().join("ours/.provender.lock.hcl").exists());
    let one = format!("{HOST}/acme/net");
    run(&scene, &["providers", "lock", &format!("-platform={}", FOREIGN[1]), &one]);
    assert_eq!(scene.lock("ours"), scene.lock("theirs"));
}

#[test]
fn providers_mirror_gets_the_same_archives() {
    let registry = registry();
    let Some(scene) = scene(&registry) else {
        return;
    };
    let platforms = [current(), FOREIGN[0].to_owned()].map(|it| format!("-platform={it}"));
    run(&scene, &["providers", "mirror", &platforms[0], &platforms[1], "mirror"]);
    let archives = |dir: &str| {
        let mut files = tree::tree_with_digests(&scene.context.work().join(dir).join("mirror"));
        files.retain(|line| line.contains(".zip "));
        files
    };
    assert_eq!(archives("ours").len(), 4);
    assert_eq!(archives("ours"), archives("theirs"));
    assert!(!scene.context.work().join("ours/mirror/modules").exists());
}
