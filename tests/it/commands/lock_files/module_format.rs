//! The formats of the module lock: 2 lists each package once, and 1 is still read.

use std::fmt::Write;

use insta::assert_snapshot;
use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::{ModuleSourceId, join_subdir};
use provender_foundation::hash::{ModuleHash, PackageHash, PackageIdentity};
use provender_test_support::Reply;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{locate, tagged_repository};
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::{
    publish_versions, registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;
use provender_test_support::repository::{commit_all, git, git_init};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

/// The text of `lock` in format 1.
fn format_1(lock: &ModuleLock) -> String {
    let mut text = String::new();
    for (key, module) in &lock.calls {
        let identity = match &module.identity {
            PackageIdentity::Commit(commit) => ("commit", Some(commit.to_string())),
            PackageIdentity::Archive(digest) => ("archive", Some(format!("sha256:{digest}"))),
            PackageIdentity::Directory => ("commit", None),
        };

        writeln!(text, "module \"{key}\" {{").unwrap();
        for (name, value) in [
            ("source", Some(module.source.as_str().replace("${", "$${"))),
            ("version", module.version.as_ref().map(ToString::to_string)),
            identity,
            ("hash", Some(module.hash.visible.to_string())),
            ("hash_with_hidden", Some(module.hash.all.to_string())),
            ("exact_hash", module.exact_hash.as_ref().map(ToString::to_string)),
            ("directory", Some(module.directory.to_string())),
        ] {
            if let Some(value) = value {
                writeln!(text, "  {name} = {value:?}").unwrap();
            }
        }
        text.push_str("}\n");
    }
    text
}

fn random_package(random: &mut StdRng) -> LockedModule {
    let mut hash = || -> PackageHash {
        format!("h1:{}A=", ["a", "b"].choose(random).unwrap().repeat(42)).parse().unwrap()
    };
    let visible = hash();
    let all = hash();
    let exact = hash();

    let sources = [
        "h.test/acme/vpc/aws",
        "git::https://h.test/a.git?ref=main",
        "git::https://h.test/a.git?ref=a//b",
        "https://h.test/é \"${a}\\.zip?token=***",
    ];
    let identities = [
        PackageIdentity::Commit("a".repeat(40).parse().unwrap()),
        PackageIdentity::Commit("b".repeat(40).parse().unwrap()),
        PackageIdentity::Archive("c".repeat(64).parse().unwrap()),
        PackageIdentity::Directory,
    ];
    let version = [None, Some("1.0.0"), Some("1.0.0+x"), Some("2.0.0")].choose(random).unwrap();

    LockedModule {
        source: ModuleSourceId::from_locked(*sources.choose(random).unwrap()),
        version: version.map(|version| version.parse().unwrap()),
        identity: identities.choose(random).unwrap().clone(),
        hash: ModuleHash { visible, all },
        exact_hash: random.random_bool(0.5).then_some(exact),
        directory: ".".parse().unwrap(),
    }
}

/// Calls of a few packages, also with subdirectories and directories that only an edit can give.
fn random_lock(random: &mut StdRng) -> ModuleLock {
    let packages: Vec<_> = (0..random.random_range(1..4)).map(|_| random_package(random)).collect();

    let mut lock = ModuleLock::default();
    for _ in 0..random.random_range(0..12) {
        let package = packages.choose(random).unwrap();
        let subdir = ["", "", "a", "a/b", "*", "*/b", ".", "a/", ".."].choose(random).unwrap();
        let directory = [".", "a", "a/b", "top", "top/a", "top/a/b"].choose(random).unwrap();
        let name = ["m", "é.m", "test.a b.m"].choose(random).unwrap();

        let module = LockedModule {
            source: ModuleSourceId::from_locked(join_subdir(package.source.as_str(), subdir)),
            directory: directory.parse().unwrap(),
            ..package.clone()
        };
        lock.calls.insert(format!("{name}{}", random.random_range(0..9)).parse().unwrap(), module);
    }
    lock
}

#[test]
fn random_locks_round_trip_in_both_formats() {
    for seed in 0..1000 {
        let lock = random_lock(&mut StdRng::seed_from_u64(seed));

        for text in [lock.render(), format_1(&lock)] {
            assert_eq!(ModuleLock::parse(&text).as_ref(), Ok(&lock), "seed {seed}:\n{text}");
        }
    }
}

#[test]
fn each_package_is_listed_once() {
    let entry = |key: &str, source: &str, more: &str| {
        let hash = format!("h1:{}A=", "a".repeat(42));
        format!("module \"{key}\" {{\nsource = \"{source}\"\nhash = \"{hash}\"\n{more}\n}}\n")
    };
    let commit = |digit: &str| format!("commit = \"{}\"", digit.repeat(40));
    let release =
        |directory| format!("version = \"1.0.0\"\n{}\ndirectory = \"{directory}\"", commit("3"));

    let text = [
        entry("a", "h.test/acme/vpc/aws//sub", &release("top/sub")),
        entry("b", "git::https://h.test/net.git?ref=main", &commit("2")),
        entry("c", "git::https://h.test/net.git//sub?ref=main", &commit("1")),
        entry("d", "h.test/acme/vpc/aws", &release("top")),
        entry("e", "h.test/acme/vpc/aws//s*", &release("top/sub")),
        entry("f", "git::https://h.test/net.git?ref=main", &commit("1")),
    ];

    assert_snapshot!(ModuleLock::parse(&text.concat()).unwrap().render(), @r#"
    # This file is maintained by `provender lock` and records the package of each module call. Keep it in version control with
    # `.terraform.lock.hcl`. Manual edits may be lost.

    format = 2

    package "git::https://h.test/net.git?ref=main" {
      commit = "1111111111111111111111111111111111111111"
      hash   = "h1:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaA="

      module "c" { subdirectory = "sub" } # 1111111 (main)
      module "f" {} # 1111111 (main)
    }

    package "git::https://h.test/net.git?ref=main" {
      commit = "2222222222222222222222222222222222222222"
      hash   = "h1:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaA="

      module "b" {} # 2222222 (main)
    }

    package "h.test/acme/vpc/aws" {
      version    = "1.0.0"
      commit     = "3333333333333333333333333333333333333333"
      hash       = "h1:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaA="
      exact_hash = "unknown"
      directory  = "top"

      module "a" { subdirectory = "sub" } # 1.0.0
      module "d" {} # 1.0.0
      module "e" { # 1.0.0
        subdirectory = "s*"
        directory    = "top/sub"
      } # 1.0.0
    }
    "#);
}

fn commit(fixture: &Fixture) {
    commit_all(&fixture.cx.work_dir(), "lock");
}

/// A checkout with 50 calls of `acme/far/any`, of which some take its directory `sub`.
fn checkout_with_many_calls() -> Fixture {
    let fixture = registry_with_remote_module();
    git_init(&fixture.cx.work_dir());
    fixture.cx.write(".gitignore", ".terraform\n");

    let source =
        |number| format!("{HOST}/acme/far/any{}", if number % 2 == 0 { "//sub" } else { "" });
    let calls: Vec<_> =
        (10..60).map(|number| call(&format!("m{number}"), &source(number))).collect();
    fixture.cx.write("main.tf", calls.concat());
    fixture
}

/// Releases a version from a repository with a hidden file, which has the most hashes.
fn release_repository(fixture: &Fixture, version: &str) {
    let text = format!("# {version}\n");
    let files = [("main.tf", &*text), ("sub/main.tf", ""), (".editorconfig", "")];
    let url = tagged_repository(fixture, &format!("far-{version}"), &files);
    locate(fixture, "acme/far/any", version, &url);
}

/// Releases a version from an archive whose top directory is named after it.
fn release_archive(fixture: &Fixture, version: &str) {
    let files =
        ["main.tf", "sub/main.tf"].map(|name| archive_file(&format!("{version}/{name}"), ""));
    let path = format!("/far-{version}.zip");
    fixture.registry.route(&path, Reply::body(zip(&files)));
    locate(
        fixture,
        "acme/far/any",
        version,
        &format!("{}//{version}", fixture.registry.url(&path)),
    );
}

#[test]
fn upgrade_of_a_package_with_50_calls_changes_one_line_for_each() {
    for release in [release_repository, release_archive] {
        let fixture = checkout_with_many_calls();
        release(&fixture, "1.0.0");
        run_line(&fixture, "lock").expect_code(0);
        commit(&fixture);

        publish_versions(&fixture, &["1.0.0", "1.1.0"]);
        release(&fixture, "1.1.0");
        run_line(&fixture, "lock --upgrade").expect_code(0);

        let counts = git(&fixture.cx.work_dir(), &["diff", "--numstat", MODULE_LOCK]);
        assert_eq!(counts, format!("54\t54\t{MODULE_LOCK}"));
    }
}

#[test]
fn git_merges_branches_that_add_different_calls() {
    let fixture = checkout_with_many_calls();
    let dir = fixture.cx.work_dir();
    release_archive(&fixture, "1.0.0");
    run_line(&fixture, "lock").expect_code(0);
    commit(&fixture);

    for name in ["a", "z"] {
        git(&dir, &["checkout", "--quiet", "-b", name, "main"]);
        fixture.cx.write(&format!("{name}.tf"), call(name, &format!("{HOST}/acme/far/any")));
        run_line(&fixture, "lock").expect_code(0);
        commit(&fixture);
    }
    git(&dir, &["merge", "--quiet", "--no-edit", "a"]);

    run_line(&fixture, "lock --check").expect_code(0);
}

#[test]
fn format_1_passes_every_check_and_is_rewritten_only_with_an_entry() {
    let fixture = checkout_with_many_calls();
    release_repository(&fixture, "1.0.0");
    run_line(&fixture, "lock").expect_code(0);
    let new = fixture.cx.read(MODULE_LOCK);
    let old = format_1(&ModuleLock::parse(&new).unwrap());
    fixture.cx.write(MODULE_LOCK, &old);
    commit(&fixture);

    for line in [
        "lock --check",
        "install --locked",
        "check",
        "verify",
        "verify --registry",
        "outdated --check",
        "install",
        "lock",
        "lock --upgrade",
        "upgrade",
    ] {
        run_line(&fixture, line).expect_code(0);
        assert_eq!(fixture.cx.read(MODULE_LOCK), old, "{line}");
    }

    fixture.cx.write("more.tf", remote_module_call());
    run_line(&fixture, "lock").expect_code(0);
    let rewritten = fixture.cx.read(MODULE_LOCK);
    assert!(new.ends_with(&rewritten.replace("  module \"far\" {} # 1.0.0\n", "")), "{rewritten}");

    let diff = run_line(&fixture, "diff --json").expect_code(0);
    assert_eq!(diff.result()["changes"], serde_json::json!([]));
}

#[test]
fn only_lock_adds_missing_versions_to_the_lines_of_calls() {
    let fixture = checkout_with_many_calls();
    release_archive(&fixture, "1.0.0");
    run_line(&fixture, "lock").expect_code(0);
    let new = format!("# Licence\n{}", fixture.cx.read(MODULE_LOCK));
    let old = new.replace(" # 1.0.0", "");
    fixture.cx.write(MODULE_LOCK, &old);

    for line in ["lock --check", "install --locked", "check", "install", "upgrade"] {
        run_line(&fixture, line).expect_code(0);
    }
    let preview = run_line(&fixture, "lock --dry-run").expect_code(0);
    assert!(preview.stdout.contains("lacks the version"), "{preview}");
    assert_eq!(fixture.cx.read(MODULE_LOCK), old);

    run_line(&fixture, "lock").expect_code(0);
    assert_eq!(fixture.cx.read(MODULE_LOCK), new);
}

#[test]
fn newer_format_asks_for_an_upgrade() {
    let fixture = registry_with_remote_module();
    let text = "format = 3\n\nrelease \"a\" {}\n";
    fixture.cx.write("main.tf", remote_module_call());
    fixture.cx.write(MODULE_LOCK, text);

    assert_snapshot!(run_line(&fixture, "lock"), @"
    code: 1
    --- stdout
    --- stderr
    error: cannot use the module lock `.provender.lock.hcl`
      caused by: line 1, column 10: the file has format 3, but this version reads up to 2
        |
      1 | format = ***
        |          ^^^

    hint: upgrade `provender`
    ");
    assert_eq!(fixture.cx.read(MODULE_LOCK), text);
}

#[test]
fn module_lock_beyond_two_megabytes_is_read_and_survives_a_rename() {
    let fixture = registry_with_remote_module();
    let padding = "x".repeat(200);
    let source = format!("{HOST}/acme/far/any");

    for prefix in ["old", "new"] {
        let calls = (0..10_000).map(|number| call(&format!("{prefix}{number}{padding}"), &source));
        fixture.cx.write("main.tf", calls.collect::<String>());
        run_line(&fixture, "lock").expect_code(0);
    }

    assert!(fixture.cx.read(MODULE_LOCK).len() > 2 << 20);
}
