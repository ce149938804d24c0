//! The tools' plugin cache: `install` fills it, links to it, and trusts only entries that match a lock file.

#![cfg(unix)]

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, lock_header};
use provender_test_support::fixtures::names::{EXECUTABLE, HOST, LINUX};
use provender_test_support::registry::paths;
use provender_test_support::{ProviderSpec, tree};

/// A fixture with an empty plugin cache, and root modules `a` and `b` that require the same provider.
fn fixture() -> Fixture {
    let mut fixture = Fixture::standard().locking_only_linux();
    fs::create_dir(plugins(&fixture)).unwrap();
    let path = plugins(&fixture);
    configure(&mut fixture, &format!("plugin_cache_dir = \"{}\"\n", path.display()));
    for root in ["a", "b"] {
        fixture.root_in(root, [("acme/net", "1.0.0")]);
    }
    fixture
}

/// Installs root module `a`, and gives root module `b` the same lock file.
fn with_warm_cache() -> Fixture {
    let fixture = fixture();
    fixture.install_in("a", []).expect_code(0);
    share_lock_file(&fixture);
    fixture.registry.clear_requests();
    fixture
}

fn share_lock_file(fixture: &Fixture) {
    let lock_file = fixture.cx.read("a/.terraform.lock.hcl");
    fixture.cx.write("b/.terraform.lock.hcl", lock_file);
}

fn configure(fixture: &mut Fixture, settings: &str) {
    let host = fixture.registry.host_block(HOST);
    fixture.cx.config(&format!("{host}{settings}"));
}

/// Lets the plugin cache be used without a lock file.
fn allow_any(fixture: &mut Fixture) {
    let name = "TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE";
    fixture.cx.env(name, "1");
}

fn plugins(fixture: &Fixture) -> PathBuf {
    fixture.cx.path("plugins")
}

/// The entry of `acme/net` 1.0.0.
fn entry(fixture: &Fixture) -> PathBuf {
    plugins(fixture).join(format!("{HOST}/acme/net/1.0.0/{LINUX}"))
}

/// Where `acme/net` 1.0.0 is installed in a root module.
fn install_dir(fixture: &Fixture, root: &str) -> PathBuf {
    let file = fixture.installed_in(root, "1.0.0", EXECUTABLE);
    file.parent().unwrap().to_owned()
}

#[test]
fn package_of_the_repository_stays_out_of_the_plugin_cache() {
    let fixture = fixture();
    let archive = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    let name = paths::filename("acme/net", "1.0.0", LINUX);
    let vendored = format!("terraform.d/plugins/{HOST}/acme/net/{name}");
    fixture.cx.write(&vendored, archive);

    fixture.install_in("a", []).expect_code(0);

    assert!(install_dir(&fixture, "a").is_dir() && !install_dir(&fixture, "a").is_symlink());
    assert!(!entry(&fixture).exists());
}

fn inode(path: &Path) -> u64 {
    path.metadata().unwrap().ino()
}

#[track_caller]
fn assert_linked(fixture: &Fixture, root: &str) {
    let target = fs::read_link(install_dir(fixture, root)).expect("it is a link");
    assert_eq!(target, entry(fixture));
}

#[track_caller]
fn assert_entry_is_complete(fixture: &Fixture) {
    let files = ["LICENSE.txt", "PLATFORM", EXECUTABLE];
    assert_eq!(tree::names(&entry(fixture)), files);
    let h1 = provender_foundation::archive::hash_directory(&entry(fixture)).unwrap();
    assert_eq!(h1.to_string(), fixture.registry.h1("acme/net", "1.0.0", LINUX));

    let temporary = |name: &String| name.contains(".provender-");
    let names = tree::names(&plugins(fixture));
    assert!(!names.iter().any(temporary), "{names:?}");
}

#[test]
fn package_goes_into_the_plugin_cache_and_the_root_module_links_to_it() {
    let fixture = fixture();
    assert_snapshot!(fixture.install_in("a", []), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 1 provider in [TIME]
    --- stderr
    + registry.example.test/acme/net 1.0.0
    ");

    assert_linked(&fixture, "a");
    let prefix = format!("{HOST}/acme/net/1.0.0/{LINUX}");
    let expected = ["LICENSE.txt", "PLATFORM", EXECUTABLE].map(|name| format!("{prefix}/{name}"));
    assert_eq!(tree::names(&plugins(&fixture)), expected);

    let expected = lock_header("terraform") + &fixture.lock_block("acme/net", "1.0.0", "1.0.0");
    assert_eq!(fixture.cx.read("a/.terraform.lock.hcl"), expected);
    let executable = entry(&fixture).join(EXECUTABLE).metadata().unwrap();
    // A new directory has all permissions that the umask allows.
    let allowed = fixture.cx.work_dir().metadata().unwrap().mode();
    assert_eq!(executable.mode() & 0o777, allowed & 0o777);
}

#[test]
fn entry_that_matches_the_lock_file_is_linked_without_a_request() {
    let fixture = with_warm_cache();
    for arguments in [["--no-cache"], ["--offline"], ["--locked"]] {
        insta::allow_duplicates! {
            assert_snapshot!(fixture.install_in("b", arguments), @"
            code: 0
            --- stdout
            installed 1 provider in [TIME]
            --- stderr
            + registry.example.test/acme/net 1.0.0
            ");
        }
        assert_linked(&fixture, "b");
        fixture.uninstall_in("b");
    }

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    let lock_file = |root: &str| fixture.cx.read(&format!("{root}/.terraform.lock.hcl"));
    assert_eq!(lock_file("a"), lock_file("b"));

    // The hash of the entry is recorded once.
    let records = tree::names(&fixture.cx.cache().join("v1/installed"));
    assert_eq!(records.len(), 1, "{records:?}");
}

#[test]
fn entry_is_not_trusted_without_a_lock_file_but_stays_if_it_is_right() {
    let fixture = with_warm_cache();
    fs::remove_file(fixture.cx.work_dir().join("b/.terraform.lock.hcl")).unwrap();
    let before = inode(&entry(&fixture));

    let outcome = fixture.install_in("b", ["-v"]).expect_code(0);

    assert!(outcome.stderr.contains("(signed by "), "{outcome}");
    assert!(!fixture.registry.request_lines().is_empty());
    assert_eq!(inode(&entry(&fixture)), before);
    assert_linked(&fixture, "b");
    let lock_file = |root: &str| fixture.cx.read(&format!("{root}/.terraform.lock.hcl"));
    assert_eq!(lock_file("a"), lock_file("b"));
}

#[test]
fn wrong_entry_is_replaced_as_a_whole() {
    type Damage = fn(&Path);
    let damages: [(&str, Damage); 5] = [
        ("stray file", |entry| {
            fs::write(entry.join("stray"), "").unwrap();
        }),
        ("changed file", |entry| {
            fs::write(entry.join("LICENSE.txt"), "Mine.\n").unwrap();
        }),
        ("half a package", |entry| {
            fs::remove_file(entry.join(EXECUTABLE)).unwrap();
        }),
        ("file instead of the directory", |entry| {
            fs::remove_dir_all(entry).unwrap();
            fs::write(entry, "").unwrap();
        }),
        ("link that leads nowhere", |entry| {
            fs::remove_dir_all(entry).unwrap();
            std::os::unix::fs::symlink("/nowhere", entry).unwrap();
        }),
    ];

    for (name, damage) in damages {
        for arguments in [["-q"], ["--no-cache"]] {
            let fixture = with_warm_cache();
            damage(&entry(&fixture));

            fixture.install_in("b", arguments).expect_code(0);

            assert_entry_is_complete(&fixture);
            assert_linked(&fixture, "b");
            let fetched = usize::from(arguments == ["--no-cache"]);
            assert_eq!(fixture.downloads("acme/net", "1.0.0"), fetched, "{name}");
        }
    }
}

#[test]
fn replacing_an_entry_does_not_modify_its_old_files() {
    let fixture = with_warm_cache();
    let executable = entry(&fixture).join(EXECUTABLE);
    fs::write(&executable, "another").unwrap();
    // The hard link keeps the old file alive, as a running provider would.
    let running = fixture.cx.path("running");
    fs::hard_link(&executable, &running).unwrap();

    fixture.install_in("b", []).expect_code(0);

    assert_entry_is_complete(&fixture);
    assert_eq!(fs::read(running).unwrap(), b"another");
}

#[test]
fn entry_that_is_a_link_is_replaced_and_not_followed() {
    let fixture = with_warm_cache();
    let elsewhere = fixture.cx.path("elsewhere");
    fs::rename(entry(&fixture), &elsewhere).unwrap();
    fs::write(elsewhere.join("stray"), "theirs").unwrap();
    std::os::unix::fs::symlink(&elsewhere, entry(&fixture)).unwrap();

    fixture.install_in("b", []).expect_code(0);

    assert!(!entry(&fixture).is_symlink());
    assert_entry_is_complete(&fixture);
    assert!(elsewhere.join("stray").is_file());
}

#[test]
fn huge_or_deeply_nested_entry_is_replaced() {
    type Prepare = fn(&Path);
    let endless: [(&str, Prepare); 2] = [
        ("a file of 10 TB that takes no disk", |entry| {
            let file = fs::File::create(entry.join("x")).unwrap();
            file.set_len(10 << 40).unwrap();
        }),
        ("directories in each other", |entry| {
            // Close to the maximum path length.
            let deep = "d/".repeat(1800);
            fs::create_dir_all(entry.join(deep)).unwrap();
        }),
    ];

    for (what, prepare) in endless {
        let fixture = with_warm_cache();
        prepare(&entry(&fixture));
        let outcome = fixture.install_in("b", ["--locked"]);
        assert_eq!(outcome.code, 0, "{what}: {outcome}");
        assert_linked(&fixture, "b");
        assert_entry_is_complete(&fixture);
    }
}

#[test]
fn linked_package_counts_as_installed_while_its_files_are_the_locked_ones() {
    let mut fixture = with_warm_cache();
    assert_snapshot!(fixture.install_in("a", []), @"
    code: 0
    --- stdout
    kept 1 provider in [TIME]
    --- stderr
    ");
    assert_linked(&fixture, "a");

    // Without the setting the root module gets a directory of its own, and the entry is left alone.
    configure(&mut fixture, "");
    fs::write(entry(&fixture).join("stray"), "").unwrap();
    fixture.install_in("a", []).expect_code(0);
    assert!(!install_dir(&fixture, "a").is_symlink());
    assert!(entry(&fixture).join("stray").is_file());
    assert!(!install_dir(&fixture, "a").join("stray").exists());
}

#[test]
fn installed_directory_is_not_replaced_by_a_link() {
    let mut fixture = with_warm_cache();
    configure(&mut fixture, "");
    fixture.install_in("b", []).expect_code(0);

    fixture.cx.env("TF_PLUGIN_CACHE_DIR", plugins(&fixture));
    let outcome = fixture.install_in("b", []).expect_code(0);
    assert!(outcome.stdout.contains("kept 1 provider"), "{outcome}");
    assert!(!install_dir(&fixture, "b").is_symlink());
}

#[test]
fn any_entry_is_accepted_if_allowed_and_nothing_is_locked() {
    let mut fixture = with_warm_cache();
    allow_any(&mut fixture);
    fs::write(entry(&fixture).join("extra"), "").unwrap();
    fs::remove_file(fixture.cx.work_dir().join("b/.terraform.lock.hcl")).unwrap();

    assert_snapshot!(fixture.install_in("b", []), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 1 provider in [TIME]
    --- stderr
    warning: `registry.example.test/acme/net` 1.0.0 for `linux_amd64` is used from the plugin cache without verification, as `plugin_cache_may_break_dependency_lock_file` allows; the lock file gets no hashes for other platforms
    note: the lock files may be incomplete; `provender lock --chdir b` completes them
    + registry.example.test/acme/net 1.0.0 (unauthenticated)
    ");

    assert_linked(&fixture, "b");
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0);

    let lock_file = fixture.cx.read("b/.terraform.lock.hcl");
    let hashes = lock_file.matches("h1:").count() + lock_file.matches("zh:").count();
    assert_eq!(hashes, 1, "{lock_file}");
    let whole = fixture.registry.h1("acme/net", "1.0.0", LINUX);
    assert!(!lock_file.contains(&whole), "{lock_file}");
}

#[test]
fn entry_is_rejected_if_other_hashes_are_locked() {
    let mut fixture = with_warm_cache();
    allow_any(&mut fixture);
    fs::write(entry(&fixture).join("extra"), "").unwrap();

    let outcome = fixture.install_in("b", []).expect_code(0);
    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    assert_entry_is_complete(&fixture);
    assert_linked(&fixture, "b");
}

#[test]
fn entry_without_a_plugin_is_always_rejected() {
    let mut fixture = with_warm_cache();
    allow_any(&mut fixture);
    fs::remove_file(entry(&fixture).join(EXECUTABLE)).unwrap();
    fs::remove_file(fixture.cx.work_dir().join("b/.terraform.lock.hcl")).unwrap();

    let outcome = fixture.install_in("b", ["-v"]).expect_code(0);
    assert!(outcome.stderr.contains("(signed by "), "{outcome}");
    assert_entry_is_complete(&fixture);
}

#[test]
fn variable_wins_over_the_setting_and_a_relative_path_counts_from_the_root_module() {
    let mut fixture = fixture();
    fixture.cx.env("TF_PLUGIN_CACHE_DIR", "./own");

    fixture.install_in("a", []).expect_code(0);

    assert_eq!(tree::names(&plugins(&fixture)), [""; 0]);
    let own = fixture.cx.work_dir().join("a/own").canonicalize().unwrap();
    let target = fs::read_link(install_dir(&fixture, "a")).unwrap();
    assert_eq!(target, own.join(format!("{HOST}/acme/net/1.0.0/{LINUX}")));
    assert!(target.join(EXECUTABLE).is_file());
}

#[test]
fn missing_directory_is_reported_and_created() {
    let mut fixture = fixture();
    fs::remove_dir(plugins(&fixture)).unwrap();

    let outcome = fixture.install_in("a", []).expect_code(0);
    let message = ": the plugin cache directory `[TEMP]/plugins` does not exist\n";
    assert!(outcome.stderr.starts_with("warning: [TEMP]/cli.tfrc:"), "{outcome}");
    assert!(outcome.stderr.contains(message), "{outcome}");
    assert_entry_is_complete(&fixture);
    assert_linked(&fixture, "a");

    let other = fixture.cx.path("other");
    fixture.cx.env("TF_PLUGIN_CACHE_DIR", &other);
    let outcome = fixture.install_in("b", []).expect_code(0);
    let line =
        "warning: TF_PLUGIN_CACHE_DIR: the plugin cache directory `[TEMP]/other` does not exist\n";
    assert!(outcome.stderr.starts_with(line), "{outcome}");
    assert!(other.join(HOST).is_dir());
}

#[test]
fn plugin_cache_that_cannot_be_written_is_skipped() {
    for tool in ["terraform", "tofu"] {
        let fixture = fixture();
        fs::remove_dir(plugins(&fixture)).unwrap();
        fs::write(plugins(&fixture), "").unwrap();

        let outcome = fixture.install_in("a", ["--tool", tool]).expect_code(0);
        let warning = "warning: continuing without the plugin cache: cannot create the directory `[TEMP]/plugins`";
        assert!(outcome.stderr.contains(warning), "{outcome}");
        assert!(!install_dir(&fixture, "a").is_symlink());
        assert!(install_dir(&fixture, "a").join(EXECUTABLE).is_file());
    }
}

#[test]
fn plugin_cache_that_is_the_install_directory_is_not_linked_to_itself() {
    let mut fixture = fixture();
    for step in ["fresh", "again", "damaged", "any"] {
        fixture.cx.env("TF_PLUGIN_CACHE_DIR", ".terraform/providers");
        if step == "damaged" {
            fs::write(install_dir(&fixture, "a").join("LICENSE.txt"), "Mine.\n").unwrap();
        }
        if step == "any" {
            allow_any(&mut fixture);
            fs::remove_file(fixture.cx.work_dir().join("a/.terraform.lock.hcl")).unwrap();
        }

        fixture.install_in("a", []).expect_code(0);
        assert!(!install_dir(&fixture, "a").is_symlink(), "{step}");
        assert!(install_dir(&fixture, "a").join(EXECUTABLE).is_file(), "{step}");
    }
}

#[test]
fn entry_that_leads_back_to_the_root_module_does_not_become_a_loop() {
    let mut fixture = with_warm_cache();
    allow_any(&mut fixture);
    // The root module has the files, and the entry is a link to them.
    fs::remove_file(install_dir(&fixture, "a")).unwrap();
    fs::rename(entry(&fixture), install_dir(&fixture, "a")).unwrap();
    std::os::unix::fs::symlink(install_dir(&fixture, "a"), entry(&fixture)).unwrap();
    fs::remove_file(fixture.cx.work_dir().join("a/.terraform.lock.hcl")).unwrap();

    fixture.install_in("a", []).expect_code(0);
    assert!(install_dir(&fixture, "a").join(EXECUTABLE).is_file());
}

#[test]
fn install_into_a_directory_does_not_use_the_plugin_cache() {
    let fixture = fixture();
    let address = format!("{HOST}/acme/net@1.0.0");

    fixture.install(["--dir", "own", &address]).expect_code(0);
    assert_eq!(tree::names(&plugins(&fixture)), [""; 0]);
    let installed = fixture.cx.work_dir().join(format!("own/{HOST}/acme/net/1.0.0/{LINUX}"));
    assert!(!installed.is_symlink() && installed.is_dir());
}

#[test]
fn concurrent_runs_share_one_plugin_cache() {
    const ROOTS: [&str; 6] = ["r1", "r2", "r3", "r4", "r5", "r6"];
    for tool in ["terraform", "tofu"] {
        for entry_is_wrong in [false, true] {
            let fixture = fixture();
            let net = ProviderSpec::new("acme/net").version("1.0.0");
            fixture.registry.publish(&net.payload_size(300_000));
            if entry_is_wrong {
                fs::create_dir_all(entry(&fixture)).unwrap();
                fs::write(entry(&fixture).join("stray"), "").unwrap();
            }
            for root in ROOTS {
                fixture.root_in(root, [("acme/net", "1.0.0")]);
            }

            let running = ROOTS.map(|root| {
                let base_arguments = ["install", "--platform", LINUX, "--tool", tool, "--chdir"];
                fixture.cx.spawn(base_arguments.into_iter().chain([root]))
            });
            for process in running {
                process.wait().expect_code(0);
            }

            assert_entry_is_complete(&fixture);
            for root in ROOTS {
                assert_linked(&fixture, root);
            }
        }
    }
}

#[test]
fn package_is_unpacked_only_into_the_plugin_cache() {
    // The larger one is unpacked during its download.
    for size in [1 << 10, 12 << 20] {
        let net = ProviderSpec::new("acme/net").payload_size(size).version("1.0.0");
        let mut fixture = Fixture::with_providers([net]);
        fs::create_dir(plugins(&fixture)).unwrap();
        fixture.cx.env("TF_PLUGIN_CACHE_DIR", plugins(&fixture));
        fixture.root_in("a", [("acme/net", "1.0.0")]);

        fixture.install_in("a", []).expect_code(0);

        assert_eq!(entry(&fixture).join(EXECUTABLE).metadata().unwrap().nlink(), 1);
        let cached = tree::tree_with_digests(&fixture.cx.cache());
        assert!(!cached.iter().any(|file| file.contains(EXECUTABLE)), "{cached:?}");

        // The archive alone restores the entry.
        fs::remove_dir_all(entry(&fixture)).unwrap();
        fixture.install_in("a", ["--offline"]).expect_code(0);
        assert!(entry(&fixture).join(EXECUTABLE).is_file());
    }
}
