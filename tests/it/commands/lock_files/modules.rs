//! The module lock: `lock` writes it, and `install` enforces it.

use std::fs;
use std::path::{Path, PathBuf};

use insta::assert_snapshot;
use provender_test_support::archive::{ArchiveEntry, archive_digest, archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_lock, uninstall};
use provender_test_support::fixtures::names::{HOST, LINUX, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::{
    REMOTE_MODULE_PATH, change_archive, locked_value, module_lock, publish_versions,
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::{call, versioned_call};
use provender_test_support::repository::{commit_all, git};
use provender_test_support::{ProviderSpec, Reply, exit_code, tree};

/// Repacks `acme/far/any` 1.0.0, so that the archive differs but the hash of its files does not.
fn repack_archive(fixture: &Fixture) {
    let members = [ArchiveEntry {
        mode: 0o640,
        ..archive_file("main.tf", &required_providers([("acme/net", "")]))
    }];
    fixture
        .registry
        .route(&format!("{REMOTE_MODULE_PATH}/1.0.0/module.zip"), Reply::body(zip(&members)));
}

/// The number of requests for the archive of `acme/far/any` 1.0.0.
fn download_count(fixture: &Fixture) -> usize {
    fixture.registry.requests_for(&format!("{REMOTE_MODULE_PATH}/1.0.0/module.zip")).len()
}

fn is_installed(fixture: &Fixture, key: &str) -> bool {
    let dir = fixture.cx.work_dir().join(".terraform/modules").join(key);
    dir.exists()
}

/// A git repository with the tag `v1`.
fn repository(fixture: &Fixture) -> PathBuf {
    let dir = fixture.cx.path("repository");
    fs::create_dir_all(&dir).unwrap();
    git(&dir, &["init", "--quiet", "--initial-branch=main"]);
    commit(&dir, "# one\n");
    git(&dir, &["tag", "v1"]);
    dir
}

fn commit(dir: &Path, content: &str) {
    fs::write(dir.join("main.tf"), content).unwrap();
    commit_all(dir, "x");
}

#[test]
fn subdirectory_pattern_must_match_the_locked_directory() {
    let fixture = registry_with_remote_module();
    let members = [archive_file("a/main.tf", ""), archive_file("b/main.tf", "")];
    fixture.registry.route("/m.zip", Reply::body(zip(&members)));
    fixture.cx.write("main.tf", call("m", &fixture.registry.url("/m.zip//[a]")));

    run_lock(&fixture, &[]).expect_code(0);
    assert_eq!(locked_value(&fixture, "directory"), "a");
    fixture.install(["--locked"]).expect_code(0);

    uninstall(&fixture);
    fixture.cx.write(MODULE_LOCK, module_lock(&fixture).unwrap().replace("\"a\"", "\"b\""));
    fixture.install(["--locked"]).expect_failure(exit_code::VERIFICATION, "but `b` is locked");
}

#[test]
fn locked_directory_that_differs_from_the_source_is_rejected() {
    let fixture = registry_with_remote_module();
    let members = [archive_file("a/main.tf", ""), archive_file("b/main.tf", "")];
    fixture.registry.route("/m.zip", Reply::body(zip(&members)));
    fixture.cx.write("main.tf", call("m", &fixture.registry.url("/m.zip//a")));
    run_lock(&fixture, &[]).expect_code(0);
    fixture.install(["--locked"]).expect_code(0);

    let manifest = ".terraform/modules/modules.json";
    fixture.cx.write(manifest, fixture.cx.read(manifest).replace("/m/a", "/m/b"));
    let edited = module_lock(&fixture)
        .unwrap()
        .replace("{ subdirectory = \"a\" }", "{\nsubdirectory = \"a\"\ndirectory = \"b\"\n}");
    fixture.cx.write(MODULE_LOCK, edited);

    let outcome = fixture.cx.run(["verify"]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.to_string().contains("directory in the module lock"), "{outcome}");

    let outcome = fixture.install(["--locked"]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("differs from its lock entry"), "{outcome}");
}

#[test]
fn archive_changed_under_the_same_version_is_refused_with_both_hashes() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    let old = locked_value(&fixture, "hash");
    let digest = locked_value(&fixture, "archive");
    fixture.install(["--locked"]).expect_code(0);

    uninstall(&fixture);
    change_archive(&fixture);

    for arguments in [&["--locked"][..], &[]] {
        let base_arguments = ["install", "--no-cache", "--platform", LINUX];
        let outcome = fixture
            .cx
            .run(base_arguments.iter().chain(arguments))
            .expect_code(exit_code::VERIFICATION);
        for message in [
            "cannot install module `far` (main.tf:1)",
            "`registry.example.test/acme/far/any` 1.0.0 has changed since it was locked",
            &format!("expected hash `{old}`"),
            &format!("expected archive `{digest}`"),
            "hint: ask the publisher why it changed",
        ] {
            assert!(outcome.stderr.contains(message), "{message}\n{outcome}");
        }
        assert_eq!(outcome.stderr.matches("h1:").count(), 2, "{outcome}");
        assert!(!is_installed(&fixture, "far"));
    }

    let before = module_lock(&fixture);
    run_lock(&fixture, &["--no-cache"])
        .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
    assert_eq!(module_lock(&fixture), before);

    // The cache still has the original package, which matches the lock.
    run_lock(&fixture, &["--check"]).expect_code(0);
    fixture.install(["--locked"]).expect_code(0);

    run_lock(&fixture, &["--upgrade"])
        .expect_failure(exit_code::VERIFICATION, "--upgrade module.far");
    let outcome = run_lock(&fixture, &["--upgrade", "module.far"]).expect_code(0);
    assert!(outcome.to_string().contains(" -> 1.0.0@"), "{outcome}");
    assert_ne!(locked_value(&fixture, "hash"), old);
    fixture.install(["--locked"]).expect_code(0);
}

#[test]
fn repacked_registry_archive_with_the_locked_files_is_accepted() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    repack_archive(&fixture);

    fixture.install(["--locked", "--no-cache"]).expect_code(0);
    assert!(is_installed(&fixture, "far"));
}

#[test]
fn repacked_archive_at_a_url_is_accepted_also_offline() {
    let fixture = registry_with_remote_module();
    let url = fixture.registry.url(&format!("{REMOTE_MODULE_PATH}/1.0.0/module.zip"));
    fixture.cx.write("main.tf", call("a", &url) + &call("b", &url));
    run_lock(&fixture, &["--no-cache"]).expect_code(0);
    let before = module_lock(&fixture);
    repack_archive(&fixture);

    fixture.install([]).expect_code(0);
    uninstall(&fixture);
    fixture.install(["--locked", "--offline"]).expect_code(0);
    fixture.run(["verify", "--platform", LINUX]).expect_code(0);
    fixture.run(["verify", "--registry"]).expect_code(0);
    run_lock(&fixture, &["--upgrade"]).expect_code(0);
    assert_eq!(module_lock(&fixture), before);

    // The cached archive of `a` must not pass for the current one. If `b` is downloaded first, `a`
    // is refused, as it is without a cache.
    change_archive(&fixture);
    let outcome = run_lock(&fixture, &["--upgrade", "module.b"]);
    assert!(
        outcome.code == exit_code::VERIFICATION || module_lock(&fixture) != before,
        "{outcome}"
    );
}

#[test]
fn checksum_in_the_source_refuses_a_repacked_archive() {
    let fixture = registry_with_remote_module();
    let pack = |mode| zip(&[ArchiveEntry { mode, ..archive_file("main.tf", "") }]);
    let path = format!("/m.zip?checksum=sha256:{}", archive_digest(&pack(0o644)));
    fixture.registry.route("/m.zip", Reply::body(pack(0o644)));
    fixture.cx.write("main.tf", call("m", &fixture.registry.url(&path)));
    run_lock(&fixture, &["--no-cache"]).expect_code(0);

    fixture.registry.route("/m.zip", Reply::body(pack(0o640)));

    fixture.install(["--locked"]).expect_failure(exit_code::VERIFICATION, "checksum");
}

#[test]
fn checksum_file_has_the_name_of_an_archive_without_escapes() {
    for (name, path) in [("a^b.zip", "/a%5Eb.zip"), ("ä.zip", "/%C3%A4.zip"), ("a.zip", "/a.zip")]
    {
        let fixture = registry_with_remote_module();
        let archive = zip(&[archive_file("main.tf", "")]);
        let sums = format!("{}  {name}\n", archive_digest(&archive));
        fixture.registry.route(path, Reply::body(archive));
        fixture.registry.route("/SUMS", Reply::body(sums));

        let source = format!("/{name}?checksum=file:{}", fixture.registry.url("/SUMS"));
        fixture.cx.write("main.tf", call("m", &fixture.registry.url(&source)));

        run_lock(&fixture, &[]).expect_code(0);
    }
}

#[test]
fn version_in_another_spelling_is_the_same_release() {
    for (listed, normalized) in [("1.0", "1.0.0"), ("v1.0.0+x", "1.0.0+x"), ("1.0.0.0", "1.0.0.0")]
    {
        let fixture = registry_with_remote_module();
        fixture.cx.write("main.tf", remote_module_call());
        run_lock(&fixture, &[]).expect_code(0);
        let before = fixture.cx.read(MODULE_LOCK);

        publish_versions(&fixture, &[listed]);
        let location = Reply::status(204).header("X-Terraform-Get", "../1.0.0/module.zip");
        fixture.registry.route(&format!("{REMOTE_MODULE_PATH}/{normalized}/download"), location);

        change_archive(&fixture);
        for command in ["lock", "install"] {
            let outcome = fixture.run([command, "--upgrade", "--platform", LINUX]);
            outcome.expect_failure(exit_code::VERIFICATION, "--upgrade module.far");
            assert_eq!(fixture.cx.read(MODULE_LOCK), before, "{listed}");
        }

        repack_archive(&fixture);
        run_lock(&fixture, &["--upgrade"]).expect_code(0);
        assert_eq!(fixture.cx.read(MODULE_LOCK), before.replace("1.0.0", normalized));
        fixture.install(["--locked", "--no-cache"]).expect_code(0);
    }
}

#[test]
fn moved_tag_is_refused_with_both_commits() {
    let fixture = registry_with_remote_module();
    let dir = repository(&fixture);
    git(&dir, &["tag", "v1.0.0", "v1"]);
    let source = format!("git::file://{}?ref=v1.0.0", dir.display());
    fixture.cx.write("main.tf", call("tag", &source) + &call("again", &source));
    let shown = format!("{}?ref=v1.0.0", dir.display());

    run_lock(&fixture, &[]).expect_code(0);
    assert!(module_lock(&fixture).unwrap().contains(&shown));
    let old = git(&dir, &["rev-parse", "v1.0.0"]);
    assert_eq!(locked_value(&fixture, "commit"), old);
    fixture.install(["--locked"]).expect_code(0);
    uninstall(&fixture);

    // The new commit has the same files.
    commit(&dir, "# one\n");
    git(&dir, &["tag", "-f", "v1.0.0"]);
    let new = git(&dir, &["rev-parse", "v1.0.0"]);

    let outcome = fixture.install(["--locked", "--no-cache"]).expect_code(exit_code::VERIFICATION);
    let message = format!("got commit `{new}`\n  expected commit `{old}`");
    assert_eq!(outcome.stderr.matches(&message).count(), 1, "{outcome}");
    assert!(!is_installed(&fixture, "tag") && !is_installed(&fixture, "again"));
}

#[test]
fn lock_records_all_calls_and_the_providers_of_all_modules() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("near/main.tf", remote_module_call());
    fixture.cx.write(
        "main.tf",
        remote_module_call() + &call("near", "./near") + &required_providers([("acme/dns", "")]),
    );

    assert_snapshot!(run_lock(&fixture, &["-j1"]), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    wrote .provender.lock.hcl
    locked 2 provider packages (2.7 KiB) and 2 modules
    --- stderr
    + registry.example.test/acme/dns 1.0.0
    + registry.example.test/acme/net 1.0.0
    + module registry.example.test/acme/far/any 1.0.0 (2 calls)
    ");

    assert_eq!(download_count(&fixture), 1);
    let archive = locked_value(&fixture, "archive");
    let hash = locked_value(&fixture, "hash");
    let block = format!(
        "\npackage \"{HOST}/acme/far/any\" {{\n  version = \"1.0.0\"\n  archive = \"{archive}\"\n  hash    = \"{hash}\"\n\n  module \"far\" {{}} # 1.0.0\n  module \"near.far\" {{}} # 1.0.0\n}}\n"
    );
    let text = module_lock(&fixture).unwrap();
    assert!(text.ends_with(&block), "{text}");

    assert!(fixture.lock_file().unwrap().contains("acme/net"));
    assert!(!fixture.cx.work_dir().join(".terraform").exists());
    assert!(tree::names(&fixture.cx.path("tmp")).is_empty());
}

#[test]
fn locked_and_installed_module_is_not_requested_again() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    fixture.install([]).expect_code(0);
    let before = module_lock(&fixture);
    publish_versions(&fixture, &["1.0.0", "1.1.0"]);
    fixture.registry.clear_requests();

    for (arguments, expected) in [
        (&[][..], "kept 1 provider package (1.3 KiB) and 1 module"),
        (&["--check"], "lock files are up to date"),
        (&["--modules-only"], "kept 1 module"),
    ] {
        let outcome = run_lock(&fixture, arguments).expect_code(0);
        assert!(outcome.stdout.contains(expected), "{outcome}");
    }

    uninstall(&fixture);
    run_lock(&fixture, &["--modules-only", "--check"]).expect_code(0);
    let outcome = run_lock(&fixture, &["--offline"]).expect_code(0);
    assert_eq!(outcome.stderr, "");

    let outcome = run_lock(&fixture, &["--offline", "--no-cache"]).expect_code(0);
    let message = "so the locks of what it requires are kept unchecked";
    assert!(outcome.stderr.contains(message), "{outcome}");

    assert_eq!(download_count(&fixture), 0);
    assert!(fixture.registry.requests_for(&format!("{REMOTE_MODULE_PATH}/versions")).is_empty());
    assert_eq!(module_lock(&fixture), before);

    run_lock(&fixture, &["--upgrade"]).expect_code(0);
    assert_eq!(locked_value(&fixture, "version"), "1.1.0");
}

#[test]
fn check_writes_nothing_and_reports_what_would_change() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());

    assert_snapshot!(run_lock(&fixture, &["--check", "--modules-only"]), @"
    code: 11
    --- stdout
    --- stderr
    error: lock files are out of date
      module `registry.example.test/acme/far/any` 1.0.0 is not locked

    hint: run `provender lock --modules-only --platform linux_amd64` and commit the result
    ");
    assert_eq!(module_lock(&fixture), None);

    run_lock(&fixture, &["--modules-only"]).expect_code(0);
    assert_eq!(fixture.lock_file(), None);
    run_lock(&fixture, &["--check", "--modules-only"]).expect_code(0);

    fixture.cx.write("main.tf", required_providers([("acme/net", "")]));
    let outcome = run_lock(&fixture, &["--check"]).expect_code(exit_code::DIFFERENCE);
    let message = "far/any` 1.0.0 is locked but no longer called";
    assert!(outcome.stderr.contains(message), "{outcome}");

    run_lock(&fixture, &[]).expect_code(0);
    assert!(!module_lock(&fixture).unwrap().contains("module \""));
}

#[test]
fn upgrade_of_one_module_leaves_the_others() {
    let fixture = registry_with_remote_module();
    let other = call("other", &format!("{HOST}/acme/far/any"));
    fixture.cx.write("main.tf", remote_module_call() + &other);
    fixture.cx.write("near/main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    let old = module_lock(&fixture).unwrap();
    publish_versions(&fixture, &["1.0.0", "1.1.0"]);

    run_lock(&fixture, &["--upgrade", "module.other"]).expect_code(0);
    let text = module_lock(&fixture).unwrap();
    let (far, other) = text.split_once("module \"far\"").unwrap();
    assert!(far.contains("\"1.0.0\"") && other.contains("\"1.1.0\""), "{text}");

    fixture.cx.write(MODULE_LOCK, old);
    let outcome =
        run_lock(&fixture, &["--upgrade", "module.othre"]).expect_code(exit_code::NOT_FOUND);
    let message = "error: the configuration does not require `module.othre`";
    assert!(outcome.stderr.contains(message), "{outcome}");

    run_lock(&fixture, &["--upgrade", &format!("{HOST}/acme/far/any")]).expect_code(0);
    assert_eq!(module_lock(&fixture).unwrap().matches("version = ").count(), 1);
    assert_eq!(locked_value(&fixture, "version"), "1.1.0");
}

#[test]
fn root_module_without_remote_calls_gets_no_module_lock() {
    let fixture = registry_with_remote_module();
    fixture.root([("acme/net", "")]);
    run_lock(&fixture, &[]).expect_code(0);
    assert_eq!(module_lock(&fixture), None);

    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &["--providers-only"])
        .expect_failure(exit_code::LOCAL, "it may require providers");
    assert_eq!((module_lock(&fixture), download_count(&fixture)), (None, 0));

    // The module may have constraints for the provider, so it is read.
    run_lock(&fixture, &["--upgrade", &format!("{HOST}/acme/net")]).expect_code(0);
    assert_eq!((module_lock(&fixture), download_count(&fixture)), (None, 1));
    assert!(fixture.lock_file().unwrap().contains("acme/net"));
}

#[test]
fn module_that_cannot_be_fetched_leaves_both_lock_files() {
    let fixture = registry_with_remote_module();
    let calls = remote_module_call() + &call("gone", &format!("{HOST}/acme/gone/any"));
    fixture.cx.write("main.tf", calls + &required_providers([("acme/dns", "")]));

    let outcome = run_lock(&fixture, &[]).expect_code(exit_code::NOT_FOUND);

    assert!(outcome.stderr.contains("cannot lock module `gone`"), "{outcome}");
    assert!(
        !outcome.stderr.contains("locked module"),
        "nothing claims the lock of `far`: {outcome}"
    );
    assert_eq!(outcome.stdout, "skipped 1 module, 1 failure\n");
    assert_eq!(module_lock(&fixture), None);
    assert_eq!(fixture.lock_file(), None);

    let outcome =
        run_lock(&fixture, &[&format!("{HOST}/acme/dns")]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("cannot lock module `gone`"), "{outcome}");

    let offline = ["--offline", "--no-cache", "--modules-only"];
    let outcome = run_lock(&fixture, &offline).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("cannot lock module `far`"), "{outcome}");
}

#[test]
fn locked_providers_stay_where_a_module_with_constraints_may_be_missing() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    let lock_file = fixture.lock_file();

    let gone = call("gone", &format!("{HOST}/acme/gone/any"));
    let root = required_providers([("acme/net", ">= 1.0")]) + &gone;
    fixture.cx.write("main.tf", root);

    for verb in ["install", "lock"] {
        let outcome = fixture.run([verb, "--upgrade", "--platform", "linux_amd64"]);
        assert_eq!(outcome.code, exit_code::NOT_FOUND, "{outcome}");
        assert_eq!(fixture.lock_file(), lock_file, "{verb}");
    }
}

#[test]
fn failed_download_of_a_module_locks_no_provider_that_it_may_constrain() {
    for verb in ["install", "lock"] {
        let fixture = registry_with_remote_module();
        let archive = format!("{REMOTE_MODULE_PATH}/1.0.0/module.zip");
        fixture.registry.publish(&ProviderSpec::new("acme/net").version("1.0.0").version("2.0.0"));
        fixture.cx.write("main.tf", required_providers([("acme/net", "")]) + &remote_module_call());

        fixture.registry.route(&archive, Reply::status(404));
        assert_eq!(fixture.run([verb, "--platform", LINUX]).code, exit_code::NOT_FOUND, "{verb}");
        assert_eq!(fixture.lock_file(), None, "{verb}");

        let members = [archive_file("main.tf", &required_providers([("acme/net", "< 2.0.0")]))];
        fixture.registry.route(&archive, Reply::body(zip(&members)));
        fixture.run([verb, "--platform", LINUX]).expect_code(0);
    }
}

#[test]
fn first_lock_keeps_the_installed_version_unless_it_has_to_change() {
    let cases: [(&[&str], &[&str], &str); 3] = [
        (&["1.0.0", "2.0.0"], &[], "1.0.0"),
        (&["1.0.0", "2.0.0"], &["--upgrade"], "2.0.0"),
        (&["0.9.0", "2.0.0"], &[], "2.0.0"),
    ];

    for (published, arguments, expected) in cases {
        let fixture = registry_with_remote_module();
        fixture.cx.write("main.tf", remote_module_call());
        fixture.install([]).expect_code(0);
        publish_versions(&fixture, published);

        run_lock(&fixture, arguments).expect_code(0);

        assert_eq!(locked_value(&fixture, "version"), expected, "{published:?} {arguments:?}");
    }
}

#[test]
fn packages_are_fetched_once_for_all_root_modules() {
    let fixture = registry_with_remote_module();
    for dir in ["a", "b"] {
        fixture.cx.write(&format!("{dir}/main.tf"), remote_module_call());
    }
    fixture.root_in("c", [("acme/dns", "")]);

    let outcome = run_lock(&fixture, &["--recursive", "-v"]).expect_code(0);

    assert!(
        outcome.stdout.contains("a: locked 1 provider package (1.3 KiB) and 1 module\n"),
        "{outcome}"
    );
    assert_eq!(download_count(&fixture), 1);
    let text =
        |dir: &str| fs::read_to_string(fixture.cx.work_dir().join(dir).join(MODULE_LOCK)).ok();
    assert!(text("a").is_some() && text("a") == text("b"));
    assert_eq!(text("c"), None);
}

#[test]
fn install_uses_the_locked_version_until_an_upgrade() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    publish_versions(&fixture, &["1.0.0", "1.1.0"]);
    let before = module_lock(&fixture);
    let has_locked_version = |fixture: &Fixture| {
        let text = fixture.cx.read(".terraform/modules/modules.json");
        text.contains("\"Version\":\"1.0.0\"")
    };

    fixture.install(["--modules-only"]).expect_code(0);
    assert!(has_locked_version(&fixture));

    assert_eq!(module_lock(&fixture), before);

    let outcome = fixture.install(["--upgrade"]).expect_code(0);
    assert!(outcome.stderr.contains("1.0.0 -> 1.1.0"), "{outcome}");
    assert!(!has_locked_version(&fixture));
    fixture.install(["--locked"]).expect_code(0);
}

#[test]
fn locked_rejects_calls_that_differ_from_the_module_lock() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &["--modules-only"]).expect_code(0);

    let versioned = remote_module_call().replace("}\n", "  version = \"> 1\"\n}\n");
    for (calls, message) in [
        (
            remote_module_call() + &remote_module_call().replace("\"far\"", "\"more\""),
            "far/any` is not locked",
        ),
        (versioned, "far/any` 1.0.0 does not match"),
        (String::new(), "far/any` 1.0.0 is locked but no longer called"),
    ] {
        fixture.cx.write("main.tf", calls + "locals {}\n");
        let outcome =
            fixture.install(["--modules-only", "--locked"]).expect_code(exit_code::DIFFERENCE);
        assert!(outcome.stderr.contains(message), "{message}\n{outcome}");
        assert!(!is_installed(&fixture, "more"));
    }
}

#[test]
fn installed_files_that_were_changed_are_fetched_again_or_refused() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    fixture.install([]).expect_code(0);
    let installed = fixture.cx.work_dir().join(".terraform/modules/far/main.tf");
    let original = fs::read_to_string(&installed).unwrap();

    let corrupt = || fs::write(&installed, "# evil\n").unwrap();

    corrupt();
    for more in ["--modules-only", "--locked"] {
        let outcome = fixture.install(["--offline", "--no-cache", more]);
        let outcome = outcome.expect_code(exit_code::VERIFICATION);
        let message = "is installed, but its files differ from the locked ones\n  got hash `h1:";
        assert!(outcome.stderr.contains(message), "{outcome}");
    }

    for more in ["--no-cache", "--offline"] {
        corrupt();
        fixture.install(["--modules-only", more]).expect_code(0);
        assert_eq!(fs::read_to_string(&installed).unwrap(), original, "{more}");
    }
}

#[test]
fn invalid_module_lock_is_reported_with_line_and_column() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.cx.write(MODULE_LOCK, "module \"far\" {\n  signed_by = 1\n}\n");

    assert_snapshot!(fixture.install([]), @"
    code: 1
    --- stdout
    --- stderr
    error: cannot use the module lock `.provender.lock.hcl`
      caused by: line 2, column 3: unknown argument `signed_by`
        |
      2 |   signed_by = ***
        |   ^^^^^^^^^

    hint: if the file was written by a newer version of `provender`, use that version
    ");
    run_lock(&fixture, &[]).expect_failure(exit_code::LOCAL, "unknown argument `signed_by`");
}

#[test]
fn secrets_of_sources_are_not_written() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("elsewhere.zip", zip(&[archive_file("main.tf", "")]));
    let path = fixture.cx.work_dir().join("elsewhere.zip");
    let source = format!("file://{}?token=secret", path.display());
    fixture.cx.write("main.tf", call("a", &source));

    run_lock(&fixture, &[]).expect_code(0);
    let text = module_lock(&fixture).unwrap();
    assert!(text.contains("token=***") && !text.contains("secret"), "{text}");

    fixture.install(["--locked"]).expect_code(0);
}

#[test]
fn local_directory_is_locked_by_its_hash() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("../elsewhere/main.tf", "# one\n");
    let dir = fixture.cx.path("elsewhere");
    fixture.cx.write("main.tf", call("a", &dir.display().to_string()));

    run_lock(&fixture, &["--offline"]).expect_code(0);
    let text = module_lock(&fixture).unwrap();
    assert!(!text.contains("archive") && !text.contains("commit"), "{text}");
    fixture.install(["--locked", "--offline"]).expect_code(0);

    fixture.cx.write("../elsewhere/main.tf", "# two\n");
    fixture
        .install(["--locked", "--offline"])
        .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
    assert!(dir.join("main.tf").is_file());
}

#[test]
fn verify_reports_a_local_caller_that_init_would_install_again() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", "module \"near\" { source = \"./near\" }\n");
    fixture
        .cx
        .write("near/main.tf", format!("module \"far\" {{ source = \"{HOST}/acme/far/any\" }}\n"));
    fixture.cx.run(["lock"]).expect_code(0);
    fixture.cx.run(["install"]).expect_code(0);
    fixture.cx.run(["verify"]).expect_code(0);

    let path = fixture.cx.work_dir().join(".terraform/modules/modules.json");
    let manifest = fs::read_to_string(&path).unwrap();
    for (old, new, code, reason) in [
        ("./near", "./other", exit_code::VERIFICATION, "another source is installed"),
        (r#""Key":"near""#, r#""Key":"other""#, exit_code::DIFFERENCE, "init would download"),
    ] {
        fs::write(&path, manifest.replace(old, new)).unwrap();
        let outcome = fixture.cx.run(["verify"]).expect_code(code);
        assert!(outcome.stdout.contains(reason), "{outcome}");

        fixture.cx.run(["verify", "--fix"]).expect_code(0);
        fixture.cx.run(["verify"]).expect_code(0);
    }
}

#[test]
fn verify_reports_a_downloaded_module_in_place_of_a_local_one() {
    let fixture = registry_with_remote_module();
    let far = format!("{HOST}/acme/far/any");
    let calls = |source: &str| {
        let other = format!("module \"other\" {{ source = \"{far}\" }}\n");
        fixture.cx.write("main.tf", format!("{other}module \"m\" {{ source = \"{source}\" }}\n"));
    };

    fixture.cx.write("near/main.tf", "");
    calls(&far);
    fixture.cx.run(["install"]).expect_code(0);
    calls("./near");
    fixture.cx.run(["lock"]).expect_code(0);

    let outcome = fixture.cx.run(["verify"]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stdout.contains("another source is installed"), "{outcome}");
    fixture.cx.run(["verify", "--fix"]).expect_code(0);
}

#[test]
fn verify_compares_local_calls_without_a_module_lock() {
    for other in [&format!("{HOST}/acme/far/any"), "./other"] {
        let fixture = registry_with_remote_module();
        fixture.cx.write("main.tf", "module \"m\" { source = \"./near\" }\n");
        for file in ["near/main.tf", "other/main.tf", ".terraform.lock.hcl"] {
            fixture.cx.write(file, "");
        }
        let manifest = format!(r#"{{"Modules":[{{"Key":"m","Source":"{other}","Dir":"other"}}]}}"#);
        fixture.cx.write(".terraform/modules/modules.json", manifest);

        let outcome = fixture.cx.run(["verify"]).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stdout.contains("another source is installed"), "{outcome}");
        fixture.cx.run(["verify", "--fix"]).expect_code(0);
    }
}

#[test]
fn verify_reports_that_it_skips_modules_without_a_lock() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.install([]).expect_code(0);

    let skips = || fixture.cx.run(["verify"]).stderr.contains("skipped modules");
    assert!(skips());

    run_lock(&fixture, &[]).expect_code(0);
    assert!(!skips());
}

#[test]
fn mistakes_in_a_package_are_shown_without_its_temporary_path() {
    for (text, shown) in [
        ("module \"a\" { source = \"./gone\" }", "no directory `<package>/gone`"),
        ("module {", "<package>/main.tf:1:"),
    ] {
        let fixture = registry_with_remote_module();
        fixture.cx.write("main.tf", format!("module \"m\" {{ source = \"{HOST}/acme/far/any\" }}"));
        let archive = Reply::body(zip(&[archive_file("main.tf", text)]));
        fixture.registry.route(&format!("{REMOTE_MODULE_PATH}/1.0.0/module.zip"), archive);

        for command in [&["lock"][..], &["mirror", "--root", ".", "--to", "mirror"]] {
            let outcome = fixture.cx.run(command).expect_code(exit_code::LOCAL);
            assert!(outcome.stderr.contains(shown), "{outcome}");
        }
    }
}

#[test]
fn failed_lock_leaves_no_empty_lock_file() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", required_providers([("acme/net", "")]));
    fixture
        .cx
        .run(["lock", "--platform", "plan9_arm"])
        .expect_failure(exit_code::NOT_FOUND, "is not published for `plan9_arm`");
    assert!(!fixture.cx.work_dir().join(".terraform.lock.hcl").exists());
}

#[test]
fn other_version_from_the_tool_is_moved_aside() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", call("far", &format!("{HOST}/acme/far/any")));
    run_lock(&fixture, &[]).expect_code(0);

    // Simulate the files that `init` and a plan leave behind after a new release.
    let dir = ".terraform/modules/far";
    let source = format!("{HOST}/acme/far/any");
    let record =
        serde_json::json!({"Key": "far", "Source": source, "Version": "1.1.0", "Dir": dir});
    let manifest = serde_json::json!({"Modules": [record]});
    fixture.cx.write(".terraform/modules/modules.json", manifest.to_string());
    fixture.cx.write(&format!("{dir}/lambda.zip"), "built");

    let outcome = fixture.install([]).expect_code(0);

    assert!(outcome.stderr.contains("it is version 1.1.0"), "{outcome}");
    assert_eq!(fixture.cx.read(".terraform/provender/changed/far/1/lambda.zip"), "built");
}

#[test]
fn version_change_in_one_of_several_root_modules_names_it() {
    let fixture = registry_with_remote_module();
    publish_versions(&fixture, &["1.0.0", "2.0.0"]);
    fixture.registry.publish(&ProviderSpec::new("acme/dns").version("1.0.0").version("2.0.0"));
    let write = |dir: &str, version| {
        let module = versioned_call("far", &format!("{HOST}/acme/far/any"), version);
        fixture.cx.write(
            &format!("{dir}/main.tf"),
            required_providers([("acme/dns", version)]) + &module,
        );
        fixture.backend_in(dir);
    };
    write("app", "1.0.0");
    write("legacy", "1.0.0");
    fixture.run(["lock", "-r"]).expect_code(0);

    write("legacy", "2.0.0");
    let outcome = fixture.run(["lock", "-r"]).expect_code(0);

    assert_eq!(outcome.stderr.matches("1.0.0 -> 2.0.0 (major; in legacy)").count(), 2, "{outcome}");
}

#[test]
fn checks_name_the_calls_of_a_module_that_is_locked_for_another_one() {
    let fixture = registry_with_remote_module();
    let write_call = |dir: &str, name| {
        let call = versioned_call(name, &format!("{HOST}/acme/far/any"), "1.0.0");
        fixture.cx.write(&format!("{dir}/main.tf"), call);
    };
    let run = |line: &str| {
        fixture.cx.run(line.split(' ').chain(["--root=a", "--root=b", "--platform", LINUX]))
    };
    write_call("a", "old");
    write_call("b", "old");
    run("lock").expect_code(0);
    write_call("a", "east");
    write_call("b", "west");

    for line in ["lock --check", "install --locked"] {
        run(line)
            .expect_failure(exit_code::DIFFERENCE, "is not locked as `east`, `west`\n")
            .expect_failure(exit_code::DIFFERENCE, "1.0.0 is no longer called as `old`\n");
    }
}

#[test]
fn plain_http_location_is_refused_with_the_ways_around() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", versioned_call("far", &format!("{HOST}/acme/far/any"), "1.0.0"));

    for (location, is_bug) in [("http://files.example.test/a.zip", false), ("file:///a.zip", true)]
    {
        let reply = Reply::status(204).header("X-Terraform-Get", location);
        fixture.registry.route(&format!("{REMOTE_MODULE_PATH}/1.0.0/download"), reply);

        let stderr = run_lock(&fixture, &[]).expect_code(exit_code::REMOTE).stderr;

        assert_eq!(stderr.contains("a bug in the registry"), is_bug, "{stderr}");
        assert_eq!(stderr.contains("as the module's `source`"), !is_bug, "{stderr}");
    }
}
