//! The tools load a module from its `Dir` in `modules.json`, so that field is compared with the module lock.

use std::fs;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::{Fixture, run_lock};
use provender_test_support::fixtures::module_mirror::{
    locate, publish_module_files, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, MANIFEST, MODULE_LOCK};
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::{Outcome, exit_code, tree};

const PACKAGE: &str = "/v1/modules/acme/deep/any/1.0.0/module.zip";

/// A root module that calls `acme/deep/any`, which is the directory `pkg` of its package. Both of them
/// also call its submodule `modules/ep`.
fn deep() -> Fixture {
    let fixture = registry_with_app_module();
    let members = [
        archive_file("top.tf", ""),
        archive_file("pkg/main.tf", &call("ep", "./modules/ep")),
        archive_file("pkg/modules/ep/main.tf", ""),
        archive_file("pkg/other/modules/ep/main.tf", ""),
    ];
    publish_module_files(&fixture, "acme/deep/any", &["1.0.0"], &members);
    locate(&fixture, "acme/deep/any", "1.0.0", "./module.zip//pkg");

    let address = format!("{HOST}/acme/deep/any");
    let sub = format!("{address}//modules/ep");
    fixture.cx.write("main.tf", call("deep", &address) + &call("sub", &sub));
    fixture.cx.write("victim/main.tf", "");
    fixture
}

fn installed() -> Fixture {
    let fixture = deep();
    run_lock(&fixture, &[]).expect_code(0);
    fixture.install(["--locked"]).expect_code(0);
    fixture
}

fn redirect(fixture: &Fixture, from: &str, to: &str) {
    let text = fixture.cx.read(MANIFEST);
    let [from, to] = [from, to].map(|dir| format!("\"Dir\":\"{dir}\""));
    assert!(text.contains(&from), "{from} in {text}");
    fixture.cx.write(MANIFEST, text.replace(&from, &to));
}

fn download_count(fixture: &Fixture) -> usize {
    fixture.registry.requests_for(PACKAGE).len()
}

fn run(fixture: &Fixture, arguments: &[&str]) -> Outcome {
    fixture.cx.run(arguments)
}

#[test]
fn another_directory_is_found_and_repaired() {
    let own = ".terraform/modules";
    let fixture = installed();
    let text = fixture.cx.read(MODULE_LOCK);
    for line in ["  directory = \"pkg\"\n", "{ subdirectory = \"modules/ep\" }"] {
        assert!(text.contains(line), "{text}");
    }

    let before = fixture.cx.read(MANIFEST);
    for (key, from, to) in [
        ("deep", "deep/pkg", "deep"),
        ("deep", "deep/pkg", "deep/pkg/other"),
        ("sub", "sub/pkg/modules/ep", "sub/pkg/other/modules/ep"),
        ("sub", "sub/pkg/modules/ep", "sub/pkg"),
        ("sub", "sub/pkg/modules/ep", "deep/pkg"),
        ("deep.ep", "deep/pkg/modules/ep", "../../victim"),
    ] {
        let from = format!("{own}/{from}");
        let to = format!("{own}/{to}").replace(".terraform/modules/../../", "");
        for fixing in [
            &["verify", "--fix"][..],
            &["install", "--modules-only", "--locked"],
            &["install", "--modules-only"],
        ] {
            redirect(&fixture, &from, &to);
            let outcome = run(&fixture, &["verify", "--json"]).expect_code(exit_code::VERIFICATION);
            let finding = &outcome.result()["findings"][0];
            assert_eq!(finding["kind"], "mismatch", "{outcome}");
            assert_eq!(finding["key"], key, "{outcome}");
            assert_eq!(finding["got"], to.as_str(), "{outcome}");
            assert_eq!(finding["expected"], from.as_str(), "{outcome}");

            let count = download_count(&fixture);
            run(&fixture, fixing).expect_code(0);
            assert_eq!(fixture.cx.read(MANIFEST), before, "{to} {fixing:?}");
            // The files are intact, so nothing is downloaded.
            assert_eq!(download_count(&fixture), count, "{to} {fixing:?}");
            run(&fixture, &["verify"]).expect_code(0);
        }

        redirect(&fixture, &from, &to);
        run(&fixture, &["lock", "--modules-only", "--check"]).expect_code(0);
        run(&fixture, &["install", "--modules-only"]).expect_code(0);
    }
}

#[test]
fn wrong_directory_is_reinstalled_without_a_lock() {
    let fixture = deep();
    fixture.install(["--modules-only"]).expect_code(0);
    let before = fixture.cx.read(MANIFEST);

    let ep = ".terraform/modules/sub/pkg/modules/ep";
    redirect(&fixture, ep, ".terraform/modules/sub/pkg");
    let outcome = fixture.install(["--modules-only"]).expect_code(0);
    assert!(outcome.stdout.contains("kept 1 module"), "{outcome}");
    assert_eq!(fixture.cx.read(MANIFEST), before);

    // A directory outside `.terraform/modules` was chosen by another program, and is kept.
    fs::create_dir_all(fixture.cx.work_dir().join("vendor")).unwrap();
    redirect(&fixture, ep, "vendor");
    fixture.install(["--modules-only"]).expect_code(0);
    assert!(fixture.cx.read(MANIFEST).contains("\"Dir\":\"vendor\""));
}

#[test]
fn directory_changed_by_the_registry_is_rejected() {
    let fixture = deep();
    run_lock(&fixture, &[]).expect_code(0);
    locate(&fixture, "acme/deep/any", "1.0.0", "./module.zip//pkg/other");

    let message = format!(
        "`{HOST}/acme/deep/any//modules/ep` is now in the directory `pkg/other/modules/ep` of its package, but `pkg/modules/ep` is locked"
    );
    for arguments in [
        &["install", "--no-cache", "--modules-only", "--locked"][..],
        &["lock", "--no-cache"],
        &["mirror", "--no-cache", "--root", ".", "--to", "mirror"],
    ] {
        let outcome = run(&fixture, arguments).expect_code(exit_code::VERIFICATION);
        let is_mirror = arguments.contains(&"mirror");
        assert!(is_mirror || outcome.stderr.contains(&message), "{outcome}");
        assert!(outcome.stderr.contains("of its package, but `"), "{outcome}");
        assert!(!fixture.cx.work_dir().join(".terraform/modules/sub").exists());
    }

    let stored = tree::names(&fixture.cx.work_dir().join("mirror/modules"));
    assert!(stored.iter().all(|name| name.ends_with('/')), "{stored:?}");
}

#[test]
fn pattern_is_locked_as_the_matching_directory() {
    let fixture = registry_with_app_module();
    let files = [("modules/one/main.tf", ""), ("other/main.tf", "")];
    let url = tagged_repository(&fixture, "net", &files);
    fixture.cx.write("main.tf", call("net", &format!("{url}//modules/o*?ref=v1")));

    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    assert!(fixture.cx.read(MODULE_LOCK).contains("directory = \"modules/one\""));
    run(&fixture, &["install", "--modules-only", "--locked"]).expect_code(0);
    run(&fixture, &["verify"]).expect_code(0);

    let dir = ".terraform/modules/net";
    redirect(&fixture, &format!("{dir}/modules/one"), &format!("{dir}/other"));
    run(&fixture, &["verify"])
        .expect_failure(exit_code::VERIFICATION, "points to another directory");
    run(&fixture, &["verify", "--fix"]).expect_code(0);
}

#[test]
fn local_call_through_a_symlink_out_of_the_package_is_rejected() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", &call("out", "./out"))]);
    let dir = fixture.cx.path("net");
    let outside = fixture.cx.path("outside");
    fs::create_dir_all(&outside).unwrap();
    fs::write(outside.join("main.tf"), "").unwrap();
    std::os::unix::fs::symlink(outside, dir.join("out")).unwrap();
    git(&dir, &["add", "."]);
    git(&dir, &["commit", "--quiet", "-m", "x"]);
    git(&dir, &["tag", "--force", "v1"]);
    fixture.cx.write("main.tf", call("net", &format!("{url}?ref=v1")));

    let message = "it is outside the package that calls it";
    for arguments in [
        &["lock", "--modules-only"][..],
        &["install", "--modules-only"],
        // The commands also fail once the package is installed.
        &["install", "--modules-only"],
        &["lock", "--modules-only"],
    ] {
        let outcome = run(&fixture, arguments).expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains(message), "{arguments:?}\n{outcome}");
    }

    // `verify` fails even if a hand-written lock matches the package.
    let commit = fs::read_to_string(dir.join(".git/refs/heads/main")).unwrap();
    let lock = |hash: &str| {
        let source = format!("{url}?ref=v1");
        let text = format!(
            "module \"net\" {{\n  source = \"{source}\"\n  commit = \"{}\"\n  hash = \"{hash}\"\n}}\n",
            commit.trim()
        );
        fixture.cx.write(MODULE_LOCK, text);
    };

    lock("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=");
    let outcome = run(&fixture, &["verify", "--json"]);
    lock(outcome.result()["findings"][0]["got"].as_str().unwrap());
    let outcome = run(&fixture, &["verify"]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains(message), "{outcome}");
}

#[test]
fn directory_outside_of_the_package_is_refused_before_the_download() {
    let fixture = deep();
    fixture.cx.write("main.tf", call("out", &format!("{HOST}/acme/deep/any//..")));

    for command in [&["install", "--modules-only"][..], &["lock", "--modules-only"]] {
        let outcome = run(&fixture, command).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("the directory `..` is outside the package"), "{outcome}");
    }

    assert_eq!(download_count(&fixture), 0);
}

#[test]
fn modules_in_the_same_package_share_one_download() {
    let fixture = deep();
    publish_module_files(&fixture, "acme/twin/any", &["1.0.0"], &[archive_file("main.tf", "")]);
    locate(&fixture, "acme/twin/any", "1.0.0", &format!("{PACKAGE}//pkg"));
    let calls = ["deep", "twin"].map(|name| call(name, &format!("{HOST}/acme/{name}/any")));
    fixture.cx.write("main.tf", calls.concat());

    fixture.install(["--modules-only"]).expect_code(0);
    assert_eq!(download_count(&fixture), 1);
}
