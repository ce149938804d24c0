//! The rules for the hashes of a lock entry, with mirrors, caches and several root modules.

use std::fs;

use provender_test_support::archive::{archive_file, h1, zip};
use provender_test_support::fixtures::basic::{Fixture, run_line, run_lock, uninstall};
use provender_test_support::fixtures::names::{HOST, LINUX, MACOS};
use provender_test_support::fixtures::network_mirror::lock_entry;
use provender_test_support::fixtures::real_tool::lock_text;
use provender_test_support::registry::paths;
use provender_test_support::{Fault, ProviderSpec, Reply, exit_code};

const LOCK: &str = ".terraform.lock.hcl";
const WINDOWS: &str = "windows_amd64";
const MANY: [&str; 5] = [LINUX, MACOS, WINDOWS, "linux_arm64", "freebsd_amd64"];

/// A root module that requires `acme/net` 1.0.0. That version and 2.0.0 have these platforms.
fn root_with_platforms<const N: usize>(platforms: [&str; N]) -> Fixture {
    let net = ProviderSpec::new("acme/net").platforms(platforms).version("1.0.0").version("2.0.0");
    let fixture = Fixture::with_providers([net]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture
}

fn fill_mirror(fixture: &Fixture) {
    let line =
        format!("mirror {HOST}/acme/net --all-versions --platform all --no-cache --to mirror");
    run_line(fixture, &line).expect_code(0);
}

/// Deletes the lines of the lock file that contain `text`, and returns the rest.
fn remove_hashes(fixture: &Fixture, text: &str) -> String {
    let lock = fixture.cx.read(LOCK);
    let kept: String = lock.split_inclusive('\n').filter(|line| !line.contains(text)).collect();
    fixture.cx.write(LOCK, &kept);
    kept
}

/// A locked root module, and a mirror whose signed checksums have one more package, for Windows.
fn with_wider_mirror() -> Fixture {
    let fixture = root_with_platforms([LINUX, MACOS, WINDOWS]);
    fill_mirror(&fixture);
    run_lock(&fixture, &[]).expect_code(0);
    remove_hashes(&fixture, &fixture.registry.zh("acme/net", "1.0.0", WINDOWS));
    fixture
}

#[test]
fn only_a_registry_adds_checksums_to_an_existing_entry() {
    let fixture = with_wider_mirror();
    let before = fixture.cx.read(LOCK);

    for command in ["install", "lock", "lock --check", "lock --upgrade"] {
        for cache in ["", " --no-cache"] {
            let line = format!("{command} --mirror mirror --platform {LINUX}{cache}");
            run_line(&fixture, &line).expect_code(0);

            assert_eq!(fixture.cx.read(LOCK), before, "{line}");
            if command == "install" {
                uninstall(&fixture);
            }
        }
    }

    run_lock(&fixture, &["--check"]).expect_code(exit_code::DIFFERENCE);
    fixture.install([]).expect_code(0);
    assert_eq!(fixture.cx.read(LOCK).matches("zh:").count(), 3);
}

#[test]
fn package_outside_the_locked_checksums_needs_an_explicitly_trusted_mirror() {
    let mut fixture = with_wider_mirror();
    fixture.cx.env("PROVENDER_MIRROR", "mirror");
    let before = fixture.cx.read(LOCK);
    let hinted = format!("providers lock -fs-mirror=mirror -platform={WINDOWS} {HOST}/acme/net");

    for command in ["lock", "lock --mirror mirror", "providers lock"] {
        run_line(&fixture, &format!("{command} --platform {WINDOWS}"))
            .expect_failure(exit_code::VERIFICATION, &format!("`provender {hinted}`"));
        assert_eq!(fixture.cx.read(LOCK), before, "{command}");
    }

    run_line(&fixture, &hinted).expect_code(0);
    assert!(fixture.cx.read(LOCK).contains(&fixture.registry.h1("acme/net", "1.0.0", WINDOWS)));
}

#[test]
fn lock_warns_when_it_believes_a_mirror_in_an_air_gap() {
    let fixture = with_wider_mirror();
    fixture.registry.intercept(|_| Some(Reply::status(403)));
    let before = remove_hashes(&fixture, "zh:");
    let options = format!("--mirror mirror --platform {MACOS}");

    run_line(&fixture, &format!("install {options}")).expect_code(exit_code::VERIFICATION);
    let outcome = run_line(&fixture, &format!("lock {options}")).expect_code(0);

    assert!(outcome.stderr.contains("warning: trusted the mirror"), "{outcome}");
    assert_ne!(fixture.cx.read(LOCK), before);
    assert_eq!(remove_hashes(&fixture, &fixture.registry.h1("acme/net", "1.0.0", MACOS)), before);
}

#[test]
fn unpacked_package_does_not_match_an_entry_with_only_checksums() {
    let mut fixture = root_with_platforms([LINUX, MACOS]);
    run_lock(&fixture, &["--no-cache"]).expect_code(0);
    let before = remove_hashes(&fixture, "h1:");
    fixture
        .cx
        .write(&format!("mirror/{HOST}/acme/net/1.0.0/{LINUX}/terraform-provider-net"), "other");
    fixture.methods(&fixture.filesystem_mirror(""));

    fixture.install([]).expect_failure(exit_code::VERIFICATION, "matches no hash");

    assert_eq!(fixture.cx.read(LOCK), before);
}

#[test]
fn cache_adds_no_checksums_of_another_projects_registry() {
    let mut other = root_with_platforms([LINUX, MACOS, WINDOWS]);
    let fixture = root_with_platforms([LINUX, MACOS]);
    run_lock(&fixture, &["--no-cache"]).expect_code(0);
    let before = fixture.cx.read(LOCK);
    other.cx.env("PROVENDER_CACHE_DIR", fixture.cx.cache());
    other.install([]).expect_code(0);

    fixture.install([]).expect_code(0);
    run_lock(&fixture, &["--offline"]).expect_code(0);
    run_lock(&fixture, &["--check"]).expect_code(0);

    assert_eq!(fixture.cx.read(LOCK), before);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
}

#[test]
fn new_entry_does_not_depend_on_other_root_modules() {
    let fixture = root_with_platforms([LINUX, MACOS]);
    fill_mirror(&fixture);
    run_lock(&fixture, &["--mirror", "mirror"]).expect_code(0);
    fixture.root_in("other", [("acme/net", "1.0.0")]);

    run_lock(&fixture, &["--mirror", "mirror", "--root", ".", "--root", "other"]).expect_code(0);

    assert_eq!(fixture.cx.read(&format!("other/{LOCK}")), fixture.cx.read(LOCK));
}

/// A root module that is locked for many platforms and now requires 2.0.0, with an empty cache.
fn edited_after_locking_many() -> Fixture {
    let fixture = root_with_platforms(MANY);
    run_lock(&fixture, &["--platform", &MANY.join(",")]).expect_code(0);
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fixture.root([("acme/net", "2.0.0")]);
    fixture.registry.clear_requests();
    fixture
}

#[test]
fn project_platforms_replace_those_of_the_old_version() {
    for command in ["install", "lock"] {
        let fixture = edited_after_locking_many();
        fixture.cx.write("provender.hcl", format!("platforms = [\"{MACOS}\"]\n"));

        let outcome = run_line(&fixture, &format!("{command} --platform {LINUX}")).expect_code(0);

        assert!(outcome.stderr.contains("the `platforms` of `provender.hcl`"), "{outcome}");
        let downloaded = |version| -> Vec<_> {
            let requests = |platform| {
                fixture.registry.requests_for(&paths::archive("acme/net", version, platform))
            };
            MANY.into_iter().filter(|platform| !requests(platform).is_empty()).collect()
        };
        assert!(downloaded("1.0.0").is_empty(), "{command}");
        assert_eq!(downloaded("2.0.0"), [LINUX, MACOS], "{command}");
    }
}

#[test]
fn download_of_many_inherited_platforms_is_announced_once() {
    for command in ["install", "lock"] {
        let fixture = edited_after_locking_many();

        let outcome = run_line(&fixture, &format!("{command} --platform {LINUX}")).expect_code(0);

        assert_eq!(outcome.stderr.matches("5 platforms").count(), 1, "{outcome}");
        assert_eq!(fixture.cx.read(LOCK).matches("h1:").count(), 5);
    }
}

#[test]
fn registry_is_asked_without_a_token_before_a_mirror_adds_a_platform() {
    let mut fixture = root_with_platforms([LINUX, MACOS]);
    fixture.cx.env(format!("TF_TOKEN_{}", HOST.replace('.', "_")), "secret");
    let published = |platform| fixture.registry.archive_bytes("acme/net", "1.0.0", platform);
    let build = |text| zip(&[archive_file("terraform-provider-net", text)]);

    // The locked package, the mirror's for Linux and macOS, and whether `lock` warns if it passes.
    for (locked, linux, macos, expected) in [
        (published(LINUX), published(LINUX), published(MACOS), Some(false)),
        (published(LINUX), published(LINUX), build("forged"), None),
        (published(LINUX), build("forged"), published(LINUX), None),
        (build("own"), build("own"), build("own for macOS"), Some(true)),
    ] {
        for (platform, archive) in [(LINUX, linux), (MACOS, macos)] {
            let name =
                format!("mirror/{HOST}/acme/net/terraform-provider-net_1.0.0_{platform}.zip");
            fixture.cx.write(&name, archive);
        }
        let before =
            lock_text(&format!("{HOST}/acme/net"), "1.0.0", "1.0.0", &[h1(&locked).unwrap()]);
        fixture.cx.write(LOCK, &before);

        let options = format!("--platform {LINUX} --platform {MACOS} --tool terraform --no-cache");
        let outcome = run_line(&fixture, &format!("lock --mirror mirror {options}"));

        let warns = outcome.stderr.contains("trusted the mirror");
        assert_eq!((outcome.code == 0).then_some(warns), expected, "{outcome}");
        assert_eq!(fixture.cx.read(LOCK) == before, expected.is_none());
        if expected.is_none() {
            outcome.expect_failure(exit_code::VERIFICATION, "but not the mirror's");
        }
    }

    let requests = fixture.registry.requests();
    assert!(requests.iter().all(|request| request.header("authorization").is_none()));
}

#[test]
fn silent_registry_is_asked_once_for_all_providers() {
    const ADDRESSES: [&str; 3] = ["acme/a", "acme/b", "acme/c"];
    let provider = |address| ProviderSpec::new(address).platforms([LINUX, MACOS]).version("1.0.0");
    let fixture = Fixture::with_providers(ADDRESSES.map(provider));
    fixture.root(ADDRESSES.map(|address| (address, "1.0.0")));

    let mut lock = String::new();
    for address in ADDRESSES {
        for platform in [LINUX, MACOS] {
            let name = paths::filename(address, "1.0.0", platform);
            let archive = fixture.registry.archive_bytes(address, "1.0.0", platform);
            fixture.cx.write(&format!("mirror/{HOST}/{address}/{name}"), archive);
        }

        lock += &lock_entry(address, "1.0.0", &[fixture.registry.h1(address, "1.0.0", LINUX)]);
        fixture.registry.fault(&paths::versions(address), Fault::StallBeforeHead);
    }
    fixture.cx.write(LOCK, lock);

    let options = format!("--platform {LINUX},{MACOS} --tool terraform --no-cache --jobs 1");
    let outcome = run_line(&fixture, &format!("lock --mirror mirror {options}")).expect_code(0);

    assert_eq!(outcome.stderr.matches("trusted the mirror").count(), ADDRESSES.len(), "{outcome}");
    assert!(fixture.registry.requests().len() <= 1, "{:?}", fixture.registry.request_lines());
}
