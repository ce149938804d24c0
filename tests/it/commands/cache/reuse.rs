//! An intact package cache: no package is downloaded twice, and locked packages need no request.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, lock_header};
use provender_test_support::fixtures::names::{EXECUTABLE, HOST, LINUX};
use provender_test_support::registry::paths;
use provender_test_support::{ProviderSpec, exit_code, tree};

/// Installs root module `a`, and writes a root module `b` that requires the same provider.
fn with_warm_cache() -> Fixture {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.install_in("a", []).expect_code(0);
    fixture.root_in("b", [("acme/net", "1.0.0")]);
    fixture.registry.clear_requests();
    fixture
}

/// Gives root module `b` the lock file of `a`.
fn share_lock_file(fixture: &Fixture) -> String {
    let text = fixture.cx.read("a/.terraform.lock.hcl");
    fixture.cx.write("b/.terraform.lock.hcl", &text);
    text
}

#[test]
fn second_root_module_downloads_no_package() {
    let fixture = with_warm_cache();
    assert_snapshot!(fixture.install_in("b", []), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 1 provider in [TIME]
    --- stderr
    + registry.example.test/acme/net 1.0.0
    ");

    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0);
    assert!(!fixture.registry.request_lines().is_empty(), "its metadata is asked for");
    let files_in = |dir: &str| tree::tree_with_digests(&fixture.cx.work_dir().join(dir));
    assert_eq!(files_in("a"), files_in("b"));
}

#[test]
fn lock_file_and_cache_together_need_no_request() {
    let fixture = with_warm_cache();
    let lock_file = share_lock_file(&fixture);

    for arguments in [[].as_slice(), &["--locked"], &["--offline"]] {
        let base_arguments = ["install", "--platform", LINUX, "--chdir", "b"];
        let arguments = base_arguments.iter().chain(arguments).copied();
        insta::allow_duplicates! {
            assert_snapshot!(fixture.cx.run(arguments), @"
            code: 0
            --- stdout
            installed 1 provider in [TIME]
            --- stderr
            + registry.example.test/acme/net 1.0.0
            ");
        }

        assert_eq!(fixture.registry.request_lines(), [""; 0]);
        assert_eq!(fixture.cx.read("b/.terraform.lock.hcl"), lock_file);
        fixture.uninstall_in("b");
    }
}

#[test]
fn one_matching_hash_suffices_and_the_lock_file_is_as_after_a_download() {
    for scheme in ["zh", "h1"] {
        let fixture = with_warm_cache();
        let h1 = fixture.registry.h1("acme/net", "1.0.0", LINUX);
        let matching = match scheme {
            "zh" => fixture.registry.zh("acme/net", "1.0.0", LINUX),
            _ => h1.clone(),
        };
        let lock_file = format!(
            "{}\nprovider \"{HOST}/acme/net\" {{\n  version     = \"1.0.0\"\n  constraints = \"1.0.0\"\n  hashes = [\n    \"{matching}\",\n  ]\n}}\n",
            lock_header("terraform")
        );

        fixture.cx.write("b/.terraform.lock.hcl", &lock_file);
        fixture.install_in("b", []).expect_code(0);
        assert_eq!(fixture.registry.request_lines(), [""; 0]);
        let written = fixture.cx.read("b/.terraform.lock.hcl");

        fixture.uninstall_in("b");
        fixture.cx.write("b/.terraform.lock.hcl", &lock_file);
        fixture.install_in("b", ["--no-cache"]).expect_code(0);
        assert_eq!(written, fixture.cx.read("b/.terraform.lock.hcl"));
        assert!(written.contains(&h1) && written != lock_file, "{written}");
    }
}

#[test]
fn link_method_is_reported_with_verbose() {
    let fixture = with_warm_cache();
    let outcome = fixture.install_in("b", ["-v"]).expect_code(0);

    let methods = ["reflink", "hard link"];
    let reported = methods.iter().filter(|method| {
        let line =
            format!("installed the files of `{HOST}/acme/net` 1.0.0 for `{LINUX}` by {method}");
        outcome.stderr.contains(&line)
    });
    assert_eq!(reported.count(), 1, "{outcome}");

    let kind = fs::symlink_metadata(fixture.installed_in("b", "1.0.0", EXECUTABLE)).unwrap();
    assert!(kind.is_file());
}

#[cfg(unix)]
#[test]
fn link_mode_decides_whether_installed_files_are_the_cached_files() {
    let fixture = with_warm_cache();
    let installed = fixture.installed_in("b", "1.0.0", EXECUTABLE);
    let cached = fixture.cached("1.0.0").1.join(EXECUTABLE);

    for (mode, is_linked) in [("hardlink", true), ("copy", false), ("hardlink", true)] {
        fixture.install_in("b", ["--link-mode", mode]).expect_code(0);
        assert_eq!(is_same_file(&installed, &cached), is_linked, "{mode}");
        fixture.uninstall_in("b");
    }
}

#[test]
fn write_through_a_hard_link_does_not_reach_later_installs() {
    let fixture = with_warm_cache();
    let installed = fixture.installed_in("b", "1.0.0", EXECUTABLE);
    fixture.install_in("b", ["--link-mode", "hardlink"]).expect_code(0);
    let original = fs::read(&installed).unwrap();
    assert!(
        !installed.metadata().unwrap().permissions().readonly(),
        "`terraform init` writes to it"
    );

    fs::write(&installed, vec![0; original.len()]).unwrap();
    fixture.install_in("b", ["--offline"]).expect_code(0);

    assert!(fs::read(&installed).unwrap() == original);
    fixture.run(["cache", "verify"]).expect_code(0);
}

#[test]
fn installed_provider_is_kept_without_a_request() {
    let fixture = with_warm_cache();
    assert_snapshot!(fixture.install_in("a", []), @"
    code: 0
    --- stdout
    kept 1 provider in [TIME]
    --- stderr
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[cfg(unix)]
fn is_same_file(one: &std::path::Path, other: &std::path::Path) -> bool {
    use std::os::unix::fs::MetadataExt;

    let inode = |path: &std::path::Path| fs::metadata(path).unwrap().ino();
    inode(one) == inode(other)
}

#[cfg(not(unix))]
fn is_same_file(_: &std::path::Path, _: &std::path::Path) -> bool {
    false
}

#[test]
fn no_cache_neither_reads_nor_fills() {
    let fixture = with_warm_cache();
    let before = tree::tree_with_digests(&fixture.cx.cache());
    let lock_file = share_lock_file(&fixture);

    fixture.install_in("b", ["--no-cache"]).expect_code(0);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
    assert_eq!(tree::tree_with_digests(&fixture.cx.cache()), before);
    assert_eq!(fixture.cx.read("b/.terraform.lock.hcl"), lock_file);

    fixture.root_in("c", [("acme/net", "1.1.0")]);
    fixture.install_in("c", ["--no-cache"]).expect_code(0);
    assert_eq!(tree::tree_with_digests(&fixture.cx.cache()), before);
}

#[test]
fn cache_dir_option_selects_another_cache() {
    let fixture = with_warm_cache();
    let before = tree::names(&fixture.cx.cache());

    fixture.install_in("b", ["--cache-dir", "own"]).expect_code(0);

    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
    assert_eq!(tree::names(&fixture.cx.cache()), before);
    let own = tree::names(&fixture.cx.work_dir().join("b/own"));
    assert!(own.iter().any(|name| name.starts_with("v1/records/")), "{own:?}");
}

#[cfg(target_os = "linux")]
#[test]
fn cache_is_in_the_users_cache_directory() {
    for (variable, cache_home) in [(None, "home/.cache"), (Some("xdg"), "xdg")] {
        let mut fixture = Fixture::standard();
        fixture.cx.env_remove("PROVENDER_CACHE_DIR");
        if let Some(name) = variable {
            fixture.cx.env("XDG_CACHE_HOME", fixture.cx.path(name));
        }
        fixture.root([("acme/net", "1.0.0")]);

        fixture.install([]).expect_code(0);
        let tag = fixture.cx.path(cache_home).join("provender/v1/CACHEDIR.TAG");
        assert!(tag.is_file(), "{cache_home}");
    }
}

#[test]
fn mirror_takes_from_the_cache_and_does_not_fill_it() {
    let net = ProviderSpec::new("acme/net").payload_size(200_000);
    let fixture = Fixture::with_providers([net.version("1.0.0").version("1.1.0")]);
    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.install_in("a", []).expect_code(0);
    fixture.registry.clear_requests();
    let before = tree::tree_with_digests(&fixture.cx.cache());
    let address = |version: &str| format!("{HOST}/acme/net@{version}");

    fixture.mirror([&address("1.0.0")]).expect_code(0);

    // Only the end of the archive is requested, to check that the server has the package.
    let path = paths::archive("acme/net", "1.0.0", LINUX);
    let requests = fixture.registry.requests_for(&path);
    let size = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX).len();
    let range = format!("bytes={}-", size - (64 << 10));
    let ranges: Vec<_> = requests.iter().map(|request| request.header("range")).collect();
    assert_eq!(ranges, [Some(&*range)]);

    fixture.mirror([&address("1.1.0")]).expect_code(0);
    assert_eq!(fixture.downloads("acme/net", "1.1.0"), 1);
    assert_eq!(tree::tree_with_digests(&fixture.cx.cache()), before);

    let archive = fixture.mirrored("net").join("terraform-provider-net_1.0.0_linux_amd64.zip");
    let (cached, _) = fixture.cached("1.0.0");
    assert_eq!(fs::read(&archive).unwrap(), fs::read(&cached).unwrap());
    assert!(!is_same_file(&archive, &cached), "a mirror may be written to");

    let hashes = fixture.mirror_json("1.0.0.json")["archives"][LINUX]["hashes"].clone();
    let h1 = fixture.registry.h1("acme/net", "1.0.0", LINUX);
    let zh = fixture.registry.zh("acme/net", "1.0.0", LINUX);
    assert_eq!(hashes, serde_json::json!([h1, zh]));
}

#[test]
fn mirror_makes_no_cache() {
    let fixture = Fixture::standard();
    let address = format!("{HOST}/acme/net@1.0.0");
    fixture.mirror([&address]).expect_code(0);
    assert_eq!(tree::names(&fixture.cx.cache()), [""; 0]);
}

#[test]
fn verification_of_one_address_does_not_cover_another_with_the_same_bytes() {
    let provider = |address: &str| ProviderSpec::new(address).version("1.0.0");
    let fixture = Fixture::with_providers([
        provider("acme/net"),
        provider("other/net"),
        provider("third/net"),
    ]);
    let zh = fixture.registry.zh("acme/net", "1.0.0", LINUX);
    assert_eq!(fixture.registry.zh("other/net", "1.0.0", LINUX), zh);

    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.install_in("a", []).expect_code(0);
    let lock_file = fixture.cx.read("a/.terraform.lock.hcl");

    fixture.root_in("b", [("other/net", "1.0.0")]);
    fixture.cx.write("b/.terraform.lock.hcl", lock_file.replace("acme/", "other/"));

    // The package was never verified for this address, so the lock file's hash does not suffice.
    fixture
        .install_in("b", ["--offline"])
        .expect_failure(exit_code::NOT_FOUND, "it is not in the package cache");
    fixture.registry.clear_requests();
    fixture.install_in("b", []).expect_code(0);
    assert!(!fixture.registry.request_lines().is_empty());
    assert_eq!(fixture.downloads("other/net", "1.0.0"), 0, "the bytes are there");

    // Now the package is verified for both addresses.
    for dir in ["a", "b"] {
        fixture.uninstall_in(dir);
        fixture.install_in(dir, ["--offline"]).expect_code(0);
    }

    fixture.root_in("c", [("third/net", "1.0.0")]);
    fixture.cx.write("c/.terraform.lock.hcl", lock_file.replace("acme/", "third/"));
    fixture
        .install_in("c", ["--offline"])
        .expect_failure(exit_code::NOT_FOUND, "it is not in the package cache");
}

#[test]
fn same_bytes_for_another_type_are_checked_again() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let fixture = Fixture::with_providers([net]);
    let bytes = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    let dns = ProviderSpec::new("acme/dns").version("1.0.0");
    fixture.registry.publish(&dns.archive(LINUX, bytes));

    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.install_in("a", []).expect_code(0);

    fixture.root_in("b", [("acme/dns", "1.0.0")]);
    let outcome = fixture.install_in("b", []).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("terraform-provider-dns"), "{outcome}");

    fixture.uninstall_in("a");
    fixture.install_in("a", ["--offline"]).expect_code(0);
}

#[test]
fn install_into_a_directory_uses_the_cache() {
    let fixture = with_warm_cache();
    let address = format!("{HOST}/acme/net@1.0.0");
    fixture.install(["--dir", "plugins", &address]).expect_code(0);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0);
    let names = fixture.names("plugins");
    assert!(names.iter().any(|name| name.ends_with(EXECUTABLE)), "{names:?}");
}

#[cfg(unix)]
#[test]
fn cache_that_cannot_be_made_is_skipped() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    let file = fixture.cx.write("file", "");
    let file = file.to_str().unwrap();

    let outcome = fixture.install(["--cache-dir", file]).expect_code(0);
    assert!(outcome.stderr.contains("not using the package cache"), "{outcome}");
}
