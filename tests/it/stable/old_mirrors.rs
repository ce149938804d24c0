//! The mirrors in `tests/stable/mirrors`, which earlier builds have written.

use provender_test_support::{TestContext, tree};

use super::{run_offline, samples_dir};

const NET: &str = "registry.terraform.io/acme/net";

/// A context with the samples of the first release, whose mirror is the sample `name`.
fn with_mirror(name: &str) -> TestContext {
    let cx = TestContext::new();
    tree::copy(&samples_dir().join("0.1.0"), &cx.work_dir());
    tree::remove_path(&cx.work_dir().join("mirror"));
    tree::copy(&samples_dir().join("mirrors").join(name), &cx.work_dir().join("mirror"));
    cx
}

/// Its version 1.0.0 has a package for `Linux_amd64`, and one for `linux_amd64`.
fn with_odd_entry() -> TestContext {
    let cx = TestContext::new();
    let mirror = cx.work_dir().join("mirror");
    tree::copy(&samples_dir().join("mirrors/two-spellings"), &mirror);

    // Git cannot check out both spellings on every system. They have the same bytes.
    let archive = mirror.join(NET).join("terraform-provider-net_1.0.0_linux_amd64.zip");
    let content = std::fs::read(&archive).unwrap();
    cx.write(&format!("mirror/{NET}/terraform-provider-net_1.0.0_Linux_amd64.zip"), content);
    cx
}

#[test]
fn odd_entry_costs_no_other_version() {
    let cx = with_odd_entry();

    for version in ["1.0.0", "2.0.0"] {
        let options = "--platform linux_amd64 --mirror mirror --dir plugins";
        run_offline(&cx, &format!("install {NET}@{version} {options}"));
    }

    let copied = run_offline(&cx, "mirror copy --from mirror --to copy");
    assert!(copied.to_string().contains("differ only in case"), "{copied}");
    assert!(cx.read(&format!("copy/{NET}/index.json")).contains("2.0.0"));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a file system that tells cases apart")]
fn odd_entry_is_verified_denied_deleted_and_pruned() {
    let cx = with_odd_entry();
    run_offline(&cx, "mirror verify mirror --fix");

    cx.write("deny.hcl", format!("deny \"{NET}@1.0.0\" {{}}"));
    run_offline(&cx, "mirror --config deny.hcl --to mirror");
    run_offline(&cx, &format!("mirror delete {NET}@1.0.0 --mirror mirror --yes"));
    run_offline(&cx, "mirror verify mirror");

    let cx = with_odd_entry();
    let options = "--unused-for 0 --grace 0 --include-adopted --allow-empty --yes";
    run_offline(&cx, &format!("mirror prune mirror {options}"));
    run_offline(&cx, "mirror verify mirror");
}

#[test]
fn mirror_that_the_first_release_has_pruned_goes_on_working() {
    let cx = with_mirror("pruned");
    run_offline(&cx, "mirror verify");

    // The run brings back what is within its grace period, and the import what was deleted.
    run_offline(&cx, "mirror --root root");
    run_offline(&cx, "install --locked --platform linux_amd64");

    let digest = archive_digest_of_export(&cx);
    run_offline(&cx, &format!("mirror import export.tar --digest {digest}"));
    run_offline(&cx, "mirror prune --unused-for 0 --grace 0 --yes");
    run_offline(&cx, "mirror verify --require-signature");
    run_offline(&cx, "mirror verify --recursive");
}

fn archive_digest_of_export(cx: &TestContext) -> String {
    let export: serde_json::Value =
        serde_json::from_str(&cx.read("json/mirror-export.json")).unwrap();
    export["result"]["digest"].as_str().unwrap().to_owned()
}

#[test]
fn recorded_range_covers_what_an_export_of_the_first_release_brings() {
    let cx = with_mirror("recorded-rules");

    let digest = archive_digest_of_export(&cx);
    run_offline(&cx, &format!("mirror import export.tar --digest {digest}"));

    let providers = cx.work_dir().join("mirror/registry.terraform.io/acme");
    assert!(providers.join("net/1.0.0.json").exists());
    assert!(!providers.join("dns/1.0.0.json").exists());
}
