//! Signed releases under another name than their own: old ones as new versions, other products as this one.

use super::scene::{LINUX, Scene};
use crate::support::ProviderSpec;
use crate::support::registry::paths;

const NET: &str = "registry.example.test/acme/net";

/// `acme/net` 2.0.0 with the signed document of another release, whose file name the registry gives.
fn replayed(as_listed: &'static str) -> Scene {
    let net = ProviderSpec::new("acme/net").version("2.0.0");
    let net = net.edit_sums(move |text| text.replace("net_2.0.0", as_listed));
    Scene::of([net.edit_download(move |document| {
        let own = paths::filename("acme/net", "2.0.0", LINUX);
        document["filename"] = own.replace("net_2.0.0", as_listed).into();
    })])
}

#[test]
fn signed_release_of_another_version_or_product_is_refused() {
    for other in ["net_1.0.0", "debug_2.0.0", "net_2.0.0-rc1"] {
        let scene = replayed(other);
        scene.root([("acme/net", "")]);
        for arguments in [
            &["install"][..],
            &["install", "--dir", "plugins", NET],
            &["mirror", "--to", "mirror", NET],
            &["lock"],
        ] {
            let usual = ["--platform", LINUX];
            let outcome = scene.cx.run(arguments.iter().chain(&usual));
            assert_eq!(outcome.code, 10, "{other} {arguments:?}\n{outcome}");
            let words = format!("calls the archive `terraform-provider-{other}_linux_amd64.zip`");
            assert!(outcome.stderr.contains(&words), "{outcome}");
            assert!(outcome.stderr.contains("`--trust-filenames`"), "{outcome}");
        }
    }
}

#[test]
fn other_spelling_of_the_name_needs_no_option() {
    let scene = replayed("NET-v2.0.0");
    scene.root([("acme/net", "")]);
    scene.install([]).expect_code(0);
    scene.mirror([NET]).expect_code(0);
    scene.run(["verify", "--mirror", "mirror", "--require-signature"]).expect_code(0);
}

#[test]
fn other_name_of_an_archive_can_be_allowed() {
    let mut scene = replayed("net_latest");
    scene.root([("acme/net", "")]);
    scene.install([]).expect_code(10);
    scene.cx.env("PROVENDER_TRUST_FILENAMES", "false");
    scene.install([]).expect_code(10);
    scene.install(["--trust-filenames"]).expect_code(0);
    scene.cx.env("PROVENDER_TRUST_FILENAMES", "1");
    scene.mirror([NET]).expect_code(0);
}
