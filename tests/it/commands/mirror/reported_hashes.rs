//! A mirror passes on the `packages` that OpenTofu's registry reports.

use provender_test_support::fixtures::basic::{Fixture, edit_json, net_for_two_platforms};
use provender_test_support::fixtures::names::{LINUX, MACOS, TOFU_HOST};
use provender_test_support::serve::MirrorServer;
use provender_test_support::{Dialect, ProviderSpec, Signing, TestRegistry, exit_code};
use serde_json::{Value, json};

const TOFU_NET: &str = "registry.opentofu.org/acme/net";
const FORGED: &str = "h1:RVZJTEVWSUxFVklMRVZJTEVWSUxFVklMRVZJTEVWSUw=";

/// `mirror` has only the package for Linux.
fn mirrored(net: ProviderSpec) -> Fixture {
    let builder = TestRegistry::builder().dialect(Dialect::OpenTofu);
    let mut fixture = Fixture::from_builder(builder.provider(net));
    fixture.cx.config(&fixture.registry.host_block(TOFU_HOST));
    fixture.cx.env("PROVENDER_TOOL", "tofu");

    fixture.mirror([TOFU_NET]).expect_code(0);
    fixture
}

/// Runs a command `line` for the root module in `dir`, and returns its lock file.
fn locked(fixture: &Fixture, dir: &str, line: &str) -> String {
    let text = format!(
        "terraform {{\n  required_providers {{\n    net = {{ source = \"{TOFU_NET}\" }}\n  }}\n}}\n"
    );
    fixture.cx.write(&format!("{dir}/main.tf"), text);

    fixture.cx.run(line.split(' ').chain(["--platform", LINUX, "-C", dir])).expect_code(0);
    fixture.cx.read(&format!("{dir}/.terraform.lock.hcl"))
}

fn write_entry(fixture: &Fixture, dir: &str, hash: &str) {
    let text =
        format!("provider \"{TOFU_NET}\" {{\n  version = \"1.0.0\"\n  hashes = [\"{hash}\"]\n}}\n");
    fixture.cx.write(&format!("{dir}/.terraform.lock.hcl"), text);
}

fn edit_reported(fixture: &Fixture, mirror: &str, edit: impl Fn(&mut Value)) {
    let path = fixture.cx.work_dir().join(format!("{mirror}/catalogs/providers/{TOFU_NET}.json"));
    edit_json(&path, |catalog| {
        edit(&mut catalog["entries"][0]["contents"]["provider"]["checksums"]["reported"]);
    });
}

#[test]
fn mirror_and_its_copies_give_the_same_lock_file_as_the_registry() {
    for net in [net_for_two_platforms(), net_for_two_platforms().signing(Signing::NoKeys)] {
        let mut fixture = mirrored(net);
        let direct = locked(&fixture, "direct", "lock --no-cache");
        assert_eq!(direct.matches("h1:").count(), 2);

        fixture.run(["mirror", "copy", "--from", "mirror", "--to", "copied"]).expect_code(0);
        fixture
            .run(["mirror", TOFU_NET, "--platform", LINUX, "--from", "mirror", "--to", "named"])
            .expect_code(0);
        let export = fixture.run(["mirror", "export", "--mirror", "mirror", "all.tar", "--json"]);
        let digest = export.expect_code(0).result()["digest"].as_str().unwrap().to_owned();
        fixture
            .run(["mirror", "import", "all.tar", "--mirror", "imported", "--digest", &digest])
            .expect_code(0);

        for mirror in ["mirror", "copied", "named", "imported"] {
            for verb in ["lock", "install"] {
                let line = format!("{verb} --mirror ../{mirror}");
                assert_eq!(locked(&fixture, &format!("{verb}-{mirror}"), &line), direct, "{line}");
            }
        }

        let response = fixture.cx.read(&format!("imported/{TOFU_NET}/1.0.0/download/linux/amd64"));
        assert!(response.contains(&fixture.registry.h1("acme/net", "1.0.0", MACOS)));

        let server = MirrorServer::start(&fixture.cx, "imported");
        server.configure(&mut fixture.cx);
        assert_eq!(locked(&fixture, "served", "install --no-cache"), direct);
    }
}

#[test]
fn pull_through_server_reports_stored_hashes_without_its_upstream() {
    let fixture = mirrored(net_for_two_platforms());
    let command = fixture.cx.command(["serve", "mirror", "--upstream", TOFU_HOST]);
    let server = MirrorServer::from_command(command);
    fixture.registry.clear_requests();

    let response = server.get(&format!("{TOFU_NET}/1.0.0/download/linux/amd64")).text();

    assert!(response.contains(&fixture.registry.h1("acme/net", "1.0.0", MACOS)), "{response}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn reported_hashes_are_locked_only_where_tofu_locks_them() {
    let mut fixture = mirrored(net_for_two_platforms());

    let terraform = locked(&fixture, "a", "lock --mirror ../mirror --tool terraform");
    assert_eq!(terraform.matches("h1:").count(), 1);

    fixture.cx.env("OPENTOFU_ENFORCE_GPG_VALIDATION", "true");
    assert_eq!(locked(&fixture, "b", "lock --mirror ../mirror").matches("h1:").count(), 1);
}

#[test]
fn reported_hash_does_not_stand_for_the_package() {
    let fixture = mirrored(net_for_two_platforms());
    let h1 = fixture.registry.h1("acme/net", "1.0.0", LINUX);
    edit_reported(&fixture, "mirror", |reported| reported[LINUX]["hashes"][1] = json!(FORGED));

    assert!(locked(&fixture, "a", "lock --mirror ../mirror").contains(&h1));

    write_entry(&fixture, "a", FORGED);
    fixture
        .install_in("a", ["--mirror", "../mirror"])
        .expect_failure(exit_code::VERIFICATION, "matches no hash");

    fixture
        .run(["mirror", TOFU_NET, "--platform", LINUX, "--from", "mirror", "--to", "named"])
        .expect_code(0);
    assert!(fixture.cx.read(&format!("named/{TOFU_NET}/1.0.0.json")).contains(&h1));
}

#[test]
fn mirror_computes_the_hash_that_a_lock_file_depends_on() {
    let fixture = mirrored(net_for_two_platforms());
    let is_reported = |mirror: &str| {
        fixture
            .cx
            .read(&format!("{mirror}/catalogs/providers/{TOFU_NET}.json"))
            .contains("h1_reported")
    };
    assert!(is_reported("mirror"));

    locked(&fixture, "a", "lock");
    write_entry(&fixture, "a", &fixture.registry.h1("acme/net", "1.0.0", LINUX));

    for mirror in ["mirror", "new"] {
        fixture.run(["mirror", "--root", "a", "--platform", LINUX, "--to", mirror]).expect_code(0);
        assert!(!is_reported(mirror), "{mirror}");
    }
}

#[test]
fn report_that_contradicts_the_package_is_left_out() {
    let fixture = mirrored(net_for_two_platforms());
    edit_reported(&fixture, "mirror", |reported| reported[LINUX]["package_size"] = json!(1));

    assert_eq!(locked(&fixture, "a", "install --mirror ../mirror").matches("h1:").count(), 1);
}

#[test]
fn copy_changes_reported_hashes_only_with_replace() {
    // The mirror stores the package for Linux, so it never passes on another `h1:` for that.
    for (platform, is_replaced) in [(MACOS, true), ("plan9_arm", true), (LINUX, false)] {
        let fixture = mirrored(net_for_two_platforms());
        let honest = locked(&fixture, "honest", "lock --mirror ../mirror");
        fixture.run(["mirror", "copy", "--from", "mirror", "--to", "forged"]).expect_code(0);
        edit_reported(&fixture, "forged", |reported| {
            reported[platform] = reported.get(platform).unwrap_or(&reported[MACOS]).clone();
            reported[platform]["hashes"][1] = json!(FORGED);
        });

        fixture.run(["mirror", "copy", "--from", "forged", "--to", "mirror"]).expect_code(0);
        assert_eq!(locked(&fixture, "kept", "lock --no-cache --mirror ../mirror"), honest);

        fixture
            .run(["mirror", "copy", "--from", "forged", "--to", "mirror", "--replace"])
            .expect_code(0);
        let replaced = locked(&fixture, "replaced", "lock --no-cache --mirror ../mirror");
        assert_eq!(replaced.contains(FORGED), is_replaced, "{platform}");
    }
}

#[test]
fn copy_keeps_the_h1_of_a_stored_package() {
    let fixture = mirrored(net_for_two_platforms());
    let h1 = fixture.registry.h1("acme/net", "1.0.0", LINUX);
    let catalog = |mirror: &str| format!("{mirror}/catalogs/providers/{TOFU_NET}.json");
    fixture.run(["mirror", "copy", "--from", "mirror", "--to", "forged"]).expect_code(0);
    fixture.cx.write(&catalog("forged"), fixture.cx.read(&catalog("forged")).replace(&h1, FORGED));

    fixture.run(["mirror", "copy", "--from", "forged", "--to", "mirror"]).expect_code(0);

    assert!(!fixture.cx.read(&catalog("mirror")).contains(FORGED));
}

#[test]
fn copy_adds_reported_hashes_and_never_removes_them() {
    let fixture = mirrored(net_for_two_platforms());
    let copy =
        |from, to| fixture.run(["mirror", "copy", "--from", from, "--to", to]).expect_code(0);
    copy("mirror", "bare");
    edit_reported(&fixture, "bare", |reported| *reported = json!({}));

    copy("bare", "mirror");
    copy("mirror", "bare");

    assert_eq!(locked(&fixture, "a", "lock --mirror ../bare").matches("h1:").count(), 2);
}

#[test]
fn cache_does_not_bring_reported_hashes_to_another_source() {
    for net in [net_for_two_platforms(), net_for_two_platforms().signing(Signing::NoKeys)] {
        let mut fixture = mirrored(net);
        let h1 = fixture.registry.h1("acme/net", "1.0.0", LINUX);
        fixture.run(["mirror", "copy", "--from", "mirror", "--to", "forged"]).expect_code(0);
        edit_reported(&fixture, "forged", |reported| reported[MACOS]["hashes"][1] = json!(FORGED));

        let server = MirrorServer::start(&fixture.cx, "forged");
        server.configure(&mut fixture.cx);

        for (name, line) in [("read", "install --mirror ../forged"), ("served", "install")] {
            assert!(locked(&fixture, name, line).contains(FORGED));

            let dir = format!("{name}-offline");
            write_entry(&fixture, &dir, &h1);
            let line = format!("install --offline --mirror http://{}", server.address());
            assert!(!locked(&fixture, &dir, &line).contains(FORGED));

            for verb in ["lock", "install"] {
                let dir = format!("{name}-{verb}");
                write_entry(&fixture, &dir, &h1);
                let warm = locked(&fixture, &dir, &format!("{verb} --mirror ../mirror"));

                let dir = format!("{name}-{verb}-cold");
                write_entry(&fixture, &dir, &h1);
                let cold = locked(&fixture, &dir, &format!("{verb} --mirror ../mirror --no-cache"));
                assert_eq!(warm, cold);
                assert_eq!(warm.matches("h1:").count(), 1);
            }
        }
    }
}
