//! `mirror verify` and the modules of a mirror: kinds of damage, one at a time.

use std::fs;
use std::path::{Path, PathBuf};

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::module_mirror::{
    mirror_dir, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::module::call;
use provender_test_support::{Reply, exit_code, tree};

const APP: &str = "modules/registry.example.test/acme/app/any";

/// The change, the kind of the problem, the end of its path, and the exit code.
type ModuleDamage = (fn(&Path), &'static str, &'static str, i32);

fn flip_bit_in_file(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(path, bytes).unwrap();
}

fn find_file(mirror: &Path, suffix: &str) -> PathBuf {
    mirror.join(tree::names(mirror).into_iter().find(|name| name.ends_with(suffix)).expect(suffix))
}

const MODULE: &str = "app/any/1.0.0/module.zip";

const DAMAGES: &[ModuleDamage] = &[
    (|dir| flip_bit_in_file(&find_file(dir, MODULE)), "mismatch", MODULE, exit_code::VERIFICATION),
    (
        |dir| fs::write(find_file(dir, MODULE), "PK").unwrap(),
        "mismatch",
        MODULE,
        exit_code::VERIFICATION,
    ),
    (
        |dir| fs::remove_file(find_file(dir, MODULE)).unwrap(),
        "missing",
        MODULE,
        exit_code::DIFFERENCE,
    ),
    (
        |dir| flip_bit_in_file(&dir.join(APP).join("1.0.0/download")),
        "wrong-index",
        "1.0.0/download",
        exit_code::VERIFICATION,
    ),
    (
        |dir| flip_bit_in_file(&dir.join(APP).join("versions")),
        "wrong-index",
        "any/versions",
        exit_code::VERIFICATION,
    ),
    (
        |dir| fs::write(dir.join(APP).join("1.0.0/notes"), "").unwrap(),
        "stray",
        "1.0.0/notes",
        exit_code::DIFFERENCE,
    ),
    (|dir| flip_bit_in_file(&find_file(dir, ".bin")), "mismatch", ".bin", exit_code::VERIFICATION),
    (
        |dir| fs::remove_file(find_file(dir, ".bin")).unwrap(),
        "missing",
        ".bin",
        exit_code::DIFFERENCE,
    ),
    (
        |dir| flip_bit_in_file(&find_file(dir, ".bundle")),
        "mismatch",
        ".bundle",
        exit_code::VERIFICATION,
    ),
    (
        |dir| fs::remove_file(find_file(dir, ".bundle")).unwrap(),
        "missing",
        ".bundle",
        exit_code::DIFFERENCE,
    ),
    (
        |dir| fs::write(find_file(dir, ".bundle").with_file_name("0.bundle"), "").unwrap(),
        "stray",
        "0.bundle",
        exit_code::DIFFERENCE,
    ),
    (
        |dir| {
            let name = format!("{}.bundle", "0".repeat(64));
            fs::write(find_file(dir, ".bundle").with_file_name(name), "").unwrap();
        },
        "leftover",
        "0.bundle",
        exit_code::DIFFERENCE,
    ),
];

/// A mirror with a module, a repository, an archive and a redirection.
fn with_filled_mirror() -> Fixture {
    let fixture = registry_with_app_module();
    let members = [archive_file("top/main.tf", &required_providers([("acme/net", "")]))];
    fixture.registry.route("/files/mod.zip", Reply::body(zip(&members)));
    let archive = fixture.registry.url("/files/mod.zip");
    let page = Reply::status(200).header("X-Terraform-Get", &format!("{archive}//top"));
    fixture.registry.route("/vpc", page);

    let repository = tagged_repository(&fixture, "net", &[("main.tf", "# a module")]);
    let calls = call("app", &format!("{HOST}/acme/app/any"))
        + &call("net", &repository)
        + &call("vpc", &fixture.registry.url("/vpc"));
    fixture.cx.write("root/main.tf", calls);

    fixture.mirror(["--root", "root"]).expect_code(0);
    fixture
}

#[test]
fn healthy_mirror_gives_no_finding() {
    let fixture = with_filled_mirror();

    let outcome = fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
    assert!(outcome.stdout.contains("4 modules, no problems"), "{outcome}");
}

#[test]
fn every_damage_is_found_and_fix_leaves_only_unknown_files() {
    let fixture = with_filled_mirror();
    let damaged = fixture.cx.work_dir().join("damaged");

    for &(damage, kind, path, code) in DAMAGES {
        tree::copy(&mirror_dir(&fixture), &damaged);
        damage(&damaged);

        let outcome =
            fixture.run(["mirror", "verify", "--mirror", "damaged", "--json"]).expect_code(code);
        let json = outcome.result();
        let [finding] = &json["findings"].as_array().unwrap()[..] else { panic!("{outcome}") };
        assert_eq!(finding["kind"], kind, "{outcome}");
        assert!(finding["path"].as_str().unwrap().ends_with(path), "{outcome}");

        let fix = fixture.run([
            "mirror",
            "verify",
            "--mirror",
            "damaged",
            "--fix",
            "--allow-host=localhost",
        ]);
        fix.expect_code(if kind == "stray" { code } else { 0 });

        fs::remove_dir_all(&damaged).unwrap();
    }
}

#[test]
fn offline_fix_moves_damaged_packages_aside() {
    let fixture = with_filled_mirror();
    let files = [MODULE, ".bin", ".bundle"].map(|suffix| find_file(&mirror_dir(&fixture), suffix));
    for file in &files {
        flip_bit_in_file(file);
    }

    let outcome = fixture.run(["mirror", "verify", "--mirror", "mirror", "--fix", "--offline"]);
    assert!(files.iter().all(|file| !file.exists()), "{outcome}");

    fixture.mirror(["--root", "root"]).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn lock_file_alone_requires_no_modules_and_says_so() {
    let fixture = with_filled_mirror();
    fixture.run(["lock", "--chdir", "root", "--platform", LINUX]).expect_code(0);
    let lock = "root/.terraform.lock.hcl";
    let verify = || {
        fixture.run(["mirror", "verify", "--mirror", "mirror", "--platform", LINUX, "--lock", lock])
    };

    fs::remove_dir_all(mirror_dir(&fixture).join("catalogs/git")).unwrap();
    let outcome = verify().expect_code(0);
    assert!(outcome.stderr.contains("`--lock` checks no modules"), "{outcome}");
}

#[test]
fn fix_accepts_only_the_bytes_in_the_catalog_entry() {
    let fixture = with_filled_mirror();
    let archive = mirror_dir(&fixture).join(APP).join("1.0.0/module.zip");
    fs::remove_file(&archive).unwrap();
    let evil = zip(&[archive_file("main.tf", "# evil")]);
    let path = "/v1/modules/acme/app/any/1.0.0/module.zip";
    fixture.registry.route(path, Reply::body(evil));

    let outcome = fixture
        .cx
        .run(["mirror", "verify", "--mirror", "mirror", "--fix", "--allow-host=localhost"])
        .expect_code(exit_code::VERIFICATION);

    assert!(outcome.stderr.contains("has changed at its origin"), "{outcome}");
    assert!(!archive.exists());
}
