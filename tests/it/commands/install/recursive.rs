//! `install --recursive`: finding root modules, installing into each, and downloading each package once.

use std::fs;
use std::path::PathBuf;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{
    Fixture, lock_header, required_providers, without_digests,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::registry::paths;
use provender_test_support::{Outcome, ProviderSpec, exit_code, tree};
use serde_json::json;

/// Root modules `a` and `b/c`, which share `acme/net` 1.1.0. `b/c` also requires `acme/dns`.
fn two_roots() -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0").version("2.0.0");
    let fixture = Fixture::with_providers([net, ProviderSpec::new("acme/dns").version("1.0.0")]);
    fixture.root_in("a", [("acme/net", "~> 1.0")]);
    fixture.root_in("b/c", [("acme/net", "< 2.0.0"), ("acme/dns", "")]);
    fixture
}

fn recursive<const N: usize>(fixture: &Fixture, arguments: [&str; N]) -> Outcome {
    let base_arguments = ["install", "--recursive", "--platform", LINUX];
    fixture.cx.run(base_arguments.into_iter().chain(arguments))
}

/// The number of requests for each path.
fn requests(fixture: &Fixture, paths: &[String]) -> Vec<usize> {
    paths.iter().map(|path| fixture.registry.requests_for(path).len()).collect()
}

/// All registry paths that an install of `acme/net` 1.1.0 requests.
fn net_paths() -> [String; 5] {
    [
        paths::versions("acme/net"),
        paths::download("acme/net", "1.1.0", LINUX),
        paths::sums("acme/net", "1.1.0"),
        paths::signature("acme/net", "1.1.0"),
        paths::archive("acme/net", "1.1.0", LINUX),
    ]
}

fn lock_file_in(fixture: &Fixture, dir: &str) -> Option<String> {
    fs::read_to_string(fixture.cx.work_dir().join(dir).join(".terraform.lock.hcl")).ok()
}

fn net_in(fixture: &Fixture, dir: &str) -> PathBuf {
    fixture.installed_in(dir, "1.1.0", "")
}

#[test]
fn every_root_module_gets_its_packages_and_its_lock_file() {
    let fixture = two_roots().locking_only_linux();
    assert_snapshot!(recursive(&fixture, ["-j1"]), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl in a, b/c
    installed 2 providers into a, b/c in [TIME]
    --- stderr
    + registry.example.test/acme/dns 1.0.0
    + registry.example.test/acme/net 1.1.0 (2 root modules)
    ");

    let header = lock_header("terraform");
    let expected = header.clone() + &fixture.lock_block("acme/net", "1.1.0", "~> 1.0");
    assert_eq!(lock_file_in(&fixture, "a"), Some(expected));
    let expected = header
        + &fixture.lock_block("acme/dns", "1.0.0", "")
        + &fixture.lock_block("acme/net", "1.1.0", "< 2.0.0");
    assert_eq!(lock_file_in(&fixture, "b/c"), Some(expected));

    let files_in = |dir: &str| tree::tree_with_digests(&net_in(&fixture, dir));
    assert!(!files_in("a").is_empty());
    assert_eq!(files_in("a"), files_in("b/c"));
}

#[test]
fn recursive_run_equals_separate_runs() {
    let fixture = two_roots();
    let all = |fixture: &Fixture| {
        ["a", "b"].map(|dir| tree::tree_with_digests(&fixture.cx.work_dir().join(dir)))
    };

    recursive(&fixture, []).expect_code(0);
    let together = all(&fixture);

    for dir in ["a", "b/c"] {
        fixture.uninstall_in(dir);
        fs::remove_file(fixture.cx.work_dir().join(dir).join(".terraform.lock.hcl")).unwrap();
        fixture.install_in(dir, []).expect_code(0);
    }

    assert_eq!(together, all(&fixture));
}

#[test]
fn each_package_is_requested_once() {
    for arguments in [&[][..], &["--no-cache"], &["-j1", "--no-cache"]] {
        let fixture = two_roots();
        for number in 0..12 {
            fixture.root_in(&format!("more/{number}"), [("acme/net", "1.1.0")]);
        }

        let base_arguments = ["install", "--recursive", "--platform", LINUX];
        let outcome = fixture.cx.run(base_arguments.iter().chain(arguments));
        let outcome = outcome.expect_code(0);

        assert_eq!(requests(&fixture, &net_paths()), [1; 5], "{outcome}");
        assert_eq!(fixture.downloads("acme/dns", "1.0.0"), 1);
        for dir in ["a", "b/c", "more/11"] {
            assert!(net_in(&fixture, dir).is_dir(), "{dir}");
        }

        // No temporary directory is left behind.
        for number in 0..12 {
            let names = fixture.names(&format!("more/{number}/.terraform"));
            let is_left = |name: &String| !name.starts_with("providers/registry.example.test");
            assert!(!names.iter().any(is_left), "{names:?}");
        }

        let is_cached = !tree::names(&fixture.cx.cache()).is_empty();
        assert_eq!(is_cached, arguments.is_empty());
    }
}

#[test]
fn jobs_limits_downloads_across_all_root_modules() {
    let types = ["a", "b", "c", "d", "e", "f"];
    let provider = |ty: &str| ProviderSpec::new(&format!("acme/{ty}")).payload_size(500_000);
    let fixture = Fixture::with_providers(types.map(|ty| provider(ty).version("1.0.0")));
    for ty in types {
        fixture.root_in(ty, [(&format!("acme/{ty}"), "")]);
    }

    recursive(&fixture, ["-j1"]).expect_code(0);

    // At most one archive, plus the checksums and the signature of another package.
    let peak = fixture.registry.peak_requests();
    assert!(peak <= 3, "{peak}");
}

#[test]
fn shared_data_directory_is_rejected() {
    let mut fixture = two_roots();
    let data = fixture.cx.work_dir().join("data");
    fixture.cx.env("TF_DATA_DIR", &data);
    fixture.cx.write("data/modules/far/main.tf", "");

    let outcome = recursive(&fixture, []).expect_code(exit_code::LOCAL);

    assert!(outcome.stderr.contains("have the same data directory"), "{outcome}");
    assert!(!data.join("providers").exists());
}

#[test]
fn second_run_keeps_everything_and_makes_no_request() {
    let fixture = two_roots();
    recursive(&fixture, []).expect_code(0);
    fixture.registry.clear_requests();

    assert_snapshot!(recursive(&fixture, []), @"
    code: 0
    --- stdout
    kept 2 providers in a, b/c in [TIME]
    --- stderr
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn missing_packages_come_from_the_cache() {
    let fixture = two_roots();
    recursive(&fixture, []).expect_code(0);
    fixture.uninstall_in("b/c");
    fixture.registry.clear_requests();

    assert_snapshot!(recursive(&fixture, ["--offline", "-j1"]), @"
    code: 0
    --- stdout
    installed 2 providers into b/c in [TIME]
    --- stderr
    + registry.example.test/acme/dns 1.0.0
    + registry.example.test/acme/net 1.1.0
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn failing_root_module_does_not_stop_the_others() {
    let fixture = two_roots();
    fixture.root_in("b/c", [("acme/net", "1.1.0"), ("acme/none", "")]);
    fixture.cx.write("d/main.tf", "x {");
    fixture.root_in("e", [("acme/net", ">= 9.0.0")]);

    assert_snapshot!(recursive(&fixture, []), @"
    code: 12
    --- stdout
    wrote .terraform.lock.hcl in a
    installed 1 provider into a in [TIME], 3 root modules failed
    --- stderr
    + registry.example.test/acme/net 1.1.0
    error: cannot install the root module `b/c`
      caused by: cannot use the provider that is required in `b/c/main.tf:7`
      caused by: cannot find the versions of `registry.example.test/acme/none`
      caused by: the registry of `registry.example.test` has no provider `registry.example.test/acme/none` (404 from `https://localhost:[PORT]/v1/providers/acme/none/versions`)
    hint: check the address; a private registry may hide `registry.example.test/acme/none` from requests without a token

    error: cannot install the root module `d`
      caused by: the configuration in `d` is invalid
      d/main.tf:1:3: syntax error: this bracket is not closed
        |
      1 | x {
        |   ^
    hint: to skip a directory that is not one of your root modules, pass `--exclude 'd/**'`, or add it to `exclude` in `provender.hcl`

    error: cannot install the root module `e`
      caused by: no version of `registry.example.test/acme/net` matches `>= 9.0.0`
    hint: the newest version is 2.0.0; run `provender versions registry.example.test/acme/net` to list all versions
    ");

    assert!(lock_file_in(&fixture, "a").is_some());
    assert_eq!(lock_file_in(&fixture, "b/c"), None);
    assert!(!net_in(&fixture, "b/c").exists(), "all packages or none");
}

#[test]
fn package_that_fails_is_tried_once_and_reported_once_for_all_root_modules() {
    for option in ["--no-progress", "--no-cache"] {
        let net = ProviderSpec::new("acme/net").version("1.1.0").tampered();
        let dns = ProviderSpec::new("acme/dns").version("1.0.0");
        let fixture = Fixture::with_providers([net, dns]);
        fixture.root_in("a", [("acme/net", ""), ("acme/dns", "")]);
        fixture.root_in("b", [("acme/net", "")]);
        fixture.root_in("c", [("acme/dns", "")]);

        let outcome = recursive(&fixture, ["-j1", option]);

        let reason = "  caused by: cannot install `registry.example.test/acme/net` 1.1.0 for `linux_amd64`
  caused by: the archive has SHA-256 `[DIGEST]`, expected `[DIGEST]`

hint: a proxy or artifact store may have changed the package; if the error persists, report it to the operator of the source
";
        let expected = format!(
            "code: 10
--- stdout
wrote .terraform.lock.hcl in c
installed 1 provider into a, c in [TIME], 2 root modules failed
--- stderr
+ registry.example.test/acme/dns 1.0.0 (2 root modules)
error: cannot install the root modules `a`, `b`
{reason}"
        );
        assert_eq!(without_digests(&outcome).to_string(), expected);
        assert_eq!(fixture.downloads("acme/net", "1.1.0"), 1);
        assert_eq!(lock_file_in(&fixture, "a"), None);
        assert!(lock_file_in(&fixture, "c").is_some());
    }
}

#[test]
fn typo_in_several_root_modules_is_reported_once_with_all_locations() {
    let fixture = Fixture::standard();
    for dir in ["a", "b"] {
        fixture.root_in(dir, [("acme/nett", "")]);
    }

    let outcome = recursive(&fixture, []).expect_code(exit_code::NOT_FOUND);

    let expected = "error: cannot install the root modules `a`, `b`
  caused by: cannot use the provider that is required in `a/main.tf:3, b/main.tf:3`
  caused by: cannot find the versions of `registry.example.test/acme/nett`
";
    assert!(outcome.stderr.starts_with(expected), "{outcome}");
    assert_eq!(outcome.stderr.matches("error:").count(), 1, "{outcome}");
}

#[test]
fn failure_of_one_root_module_does_not_affect_the_next() {
    let fixture = two_roots();
    fixture.backend_in("b/c");
    let other = fixture.registry.zh("acme/net", "2.0.0", LINUX);
    let locked = format!(
        "{}\nprovider \"{HOST}/acme/net\" {{\n  version = \"1.1.0\"\n  hashes = [\n    \"{other}\",\n  ]\n}}\n",
        lock_header("terraform")
    );
    fixture.cx.write("a/.terraform.lock.hcl", &locked);

    let outcome = recursive(&fixture, ["--no-cache", "-v"]).expect_code(exit_code::VERIFICATION);

    assert!(outcome.stdout.contains("a: 1 failure\nb/c: installed 2"), "{outcome}");
    assert_eq!(fixture.downloads("acme/net", "1.1.0"), 1, "{outcome}");
    assert_eq!(lock_file_in(&fixture, "a"), Some(locked));
}

#[test]
fn locked_applies_to_each_root_module() {
    let fixture = two_roots();
    fixture.backend_in("b/c");
    fixture.install_in("a", []).expect_code(0);
    fixture.uninstall_in("a");

    let outcome = recursive(&fixture, ["--locked"]);
    assert_snapshot!(outcome, @"
    code: 11
    --- stdout
    installed 1 provider into a in [TIME], 1 failure
    --- stderr
    error: lock files are out of date in `b/c`
      `registry.example.test/acme/dns` is not locked
      `registry.example.test/acme/net` is not locked

    hint: run `provender lock --recursive --platform linux_amd64` and commit the result
    ");
    assert_eq!(lock_file_in(&fixture, "b/c"), None);
}

#[test]
fn upgrade_requests_each_version_list_once() {
    let fixture = two_roots();
    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.root_in("b/c", [("acme/net", "1.0.0")]);
    recursive(&fixture, []).expect_code(0);

    fixture.root_in("a", [("acme/net", "~> 1.0")]);
    fixture.root_in("b/c", [("acme/net", "")]);
    fixture.registry.clear_requests();
    recursive(&fixture, []).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    recursive(&fixture, ["--upgrade"]).expect_code(0);
    assert_eq!(fixture.registry.requests_for(&net_paths()[0]).len(), 1);
    for (dir, version) in [("a", "1.1.0"), ("b/c", "2.0.0")] {
        let lock_file = lock_file_in(&fixture, dir).unwrap();
        assert!(lock_file.contains(&format!("\"{version}\"")), "{lock_file}");
    }
}

#[test]
fn called_hidden_and_linked_directories_are_no_root_modules() {
    let fixture = two_roots();
    let call = "module \"near\" {\n  source = \"../modules/near\"\n}\n";
    fixture.cx.write("a/main.tf", call);
    let inner = "module \"inner\" {\n  source = \"./inner\"\n}\n";
    fixture.cx.write("modules/near/main.tf", inner);
    let net = required_providers([("acme/net", "1.1.0")]);
    fixture.cx.write("modules/near/inner/main.tf", &net);
    fixture.cx.write(".hidden/main.tf", &net);
    fixture.cx.write("a/.terraform/modules/x/main.tf", &net);
    #[cfg(unix)]
    std::os::unix::fs::symlink("b", fixture.cx.work_dir().join("link")).unwrap();

    let outcome = recursive(&fixture, []).expect_code(0);

    assert!(outcome.stdout.ends_with("installed 2 providers into a, b/c in [TIME]\n"), "{outcome}");
    assert!(net_in(&fixture, "a").is_dir(), "the local module counts");
    assert_eq!(lock_file_in(&fixture, "modules/near"), None);
}

#[test]
fn summary_names_the_current_directory_in_words() {
    let outcome = recursive(&two_roots(), ["--chdir", "a"]).expect_code(0);

    assert!(outcome.stdout.contains(" into the current directory in [TIME]"), "{outcome}");
}

#[test]
fn directory_of_chdir_is_a_root_module_too() {
    let fixture = two_roots();
    fixture.root_in("b", [("acme/net", "1.1.0")]);

    let outcome = recursive(&fixture, ["--chdir", "b"]).expect_code(0);
    let expected = "installed 2 providers into ., c";
    assert!(outcome.stdout.contains(expected), "{outcome}");
    assert_eq!(lock_file_in(&fixture, "a"), None);
}

#[test]
fn each_root_module_has_the_tool_that_it_is_written_for() {
    let fixture = two_roots();
    let backend = "terraform {\n  backend \"local\" {}\n}\n";
    fixture.cx.write("t/main.tofu", required_providers([("acme/net", "1.1.0")]) + backend);
    fixture.backend_in("b/c");
    let lock_file = lock_header("terraform");
    fixture.cx.write("a/.terraform.lock.hcl", lock_file);

    let outcome = recursive(&fixture, ["--no-cache"]).expect_code(0);

    let header = |dir: &str| {
        let text = lock_file_in(&fixture, dir).unwrap();
        text.lines().next().map(str::to_owned)
    };
    let first = |tool: &str| lock_header(tool).lines().next().map(str::to_owned);
    assert_eq!(header("a"), first("terraform"));
    assert_eq!(header("t"), first("tofu"));
    // The tools treat registry responses differently, but share the downloaded archive.
    assert_eq!(fixture.downloads("acme/net", "1.1.0"), 1, "{outcome}");

    let tofu = recursive(&fixture, ["--tool", "terraform"]).expect_code(exit_code::LOCAL);
    assert!(tofu.stderr.contains("`t` contains no configuration"), "{tofu}");
}

#[test]
fn json_reports_the_root_module_of_each_package() {
    let fixture = two_roots();
    fixture.cx.write("d/main.tf", "x {");

    let outcome = recursive(&fixture, ["--json"]).expect_code(exit_code::LOCAL);
    let document = outcome.result();

    let packages = document["packages"].as_array().unwrap();
    let to_row = |package: &serde_json::Value| {
        let member = |name: &str| package[name].as_str().unwrap().to_owned();
        [member("root"), member("address"), member("action")]
    };
    let rows: Vec<_> = packages.iter().map(to_row).collect();
    let net = format!("{HOST}/acme/net");
    let dns = format!("{HOST}/acme/dns");
    assert_eq!(
        rows,
        [["a", &net, "installed"], ["b/c", &dns, "installed"], ["b/c", &net, "installed"],]
    );

    let size = |index: usize| packages[index]["size"].as_u64().unwrap();
    assert_eq!(document["summary"]["bytes"], size(1) + size(2), "each once");

    let roots = document["roots"].as_array().unwrap();
    let counts = roots.iter().map(|root| {
        let count = |name: &str| root["summary"][name].as_u64().unwrap_or(0);
        json!([root["root"], root["tool"], count("installed"), count("failed")])
    });
    assert_eq!(
        counts.collect::<Vec<_>>(),
        [
            json!(["a", "terraform", 1, 0]),
            json!(["b/c", "terraform", 2, 0]),
            json!(["d", "terraform", 0, 1]),
        ]
    );

    assert_eq!(roots[2]["errors"][0]["message"], outcome.errors()[0]["message"]);
    assert_eq!(outcome.errors()[0]["message"], "cannot install the root module `d`");
    assert_eq!(document["summary"]["installed"], 3);
    assert_eq!(document["summary"]["failed"], 1);

    // Without `--recursive`, the fields for root modules are absent.
    let document = fixture.install_in("a", ["--json"]).expect_code(0).result();
    assert!(document.get("roots").is_none());
    assert!(document["packages"][0].get("root").is_none());
}

#[test]
fn tree_without_root_modules_is_reported() {
    let fixture = Fixture::standard();
    fixture.cx.write("notes/readme.md", "");
    assert_snapshot!(recursive(&fixture, []), @"
    code: 1
    --- stdout
    --- stderr
    error: there is no root module in or below `.`

    hint: choose a directory that contains `*.tf` files or a lock file, at any depth, with `--chdir DIR`
    ");
}

#[cfg(unix)]
#[test]
fn unreadable_directory_is_reported_and_the_rest_installed() {
    use std::os::unix::fs::PermissionsExt;

    let fixture = two_roots();
    let unreadable = fixture.cx.work_dir().join("b/c");
    fs::set_permissions(&unreadable, fs::Permissions::from_mode(0o000)).unwrap();

    let outcome = fixture.cx.run_unprivileged(&["install", "--recursive", "--platform", LINUX]);
    fs::set_permissions(&unreadable, fs::Permissions::from_mode(0o755)).unwrap();
    let Some(outcome) = outcome else { return };

    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl in a
    installed 1 provider into a in [TIME]
    --- stderr
    warning: skipping root modules: cannot read the directory `b/c`: Permission denied (os error [ERRNO])
    + registry.example.test/acme/net 1.1.0
    ");
}

#[test]
fn root_modules_are_counted_if_their_names_are_long() {
    let fixture = Fixture::standard();
    for root in ["envs/development", "envs/production"] {
        fixture.root_in(root, [("acme/net", "1.1.0")]);
    }

    let outcome = recursive(&fixture, []).expect_code(0);
    assert!(
        outcome.stdout.ends_with("installed 1 provider into 2 root modules in [TIME]\n"),
        "{outcome}"
    );
}

#[test]
fn addresses_and_recursive_exclude_each_other() {
    let fixture = Fixture::standard();
    recursive(&fixture, ["acme/net", "--dir", "plugins"])
        .expect_failure(exit_code::USAGE, "cannot be used with '--dir");
}

#[test]
fn warning_about_a_provider_is_given_once() {
    let net = ProviderSpec::new("acme/net").version("1.1.0").warning("old");
    let fixture = Fixture::with_providers([net]);
    fixture.root_in("a", [("acme/net", "")]);
    fixture.root_in("b", [("acme/net", "")]);

    let outcome = recursive(&fixture, []).expect_code(0);
    assert_eq!(outcome.stderr.matches("warning:").count(), 1, "{outcome}");
}

#[test]
fn excluded_directories_are_skipped() {
    let fixture = two_roots();
    let outcome = recursive(&fixture, ["--exclude", "c", "-v"]).expect_code(0);
    assert!(outcome.stdout.starts_with("a: installed 1 provider"), "{outcome}");
    assert!(!outcome.stdout.contains("b/c"), "{outcome}");

    fixture
        .install(["--exclude", "c"])
        .expect_failure(exit_code::USAGE, "works only with `--recursive`");
    let outcome = recursive(&fixture, ["--exclude", "d,c", "-v"]).expect_code(0);
    assert!(!outcome.stdout.contains("b/c"), "{outcome}");
    assert!(outcome.stderr.contains("note: `--exclude d` matches no directory\n"), "{outcome}");
    assert!(!outcome.stderr.contains("`--exclude c`"), "{outcome}");

    fixture.cx.write("provender.hcl", "exclude = [\"d\"]\n");
    let outcome = recursive(&fixture, []).expect_code(0);
    assert!(!outcome.stderr.contains("matches no directory"), "{outcome}");
}

#[cfg(unix)]
#[test]
fn root_modules_of_a_repository_share_one_copy() {
    use std::os::unix::fs::MetadataExt;

    let fixture = two_roots();
    fixture.root_in("b/d", [("acme/net", "1.1.0")]);
    for repository in ["a", "b"] {
        fs::create_dir(fixture.cx.work_dir().join(repository).join(".git")).unwrap();
    }

    // From the registry, then from the cache.
    for _ in 0..2 {
        recursive(&fixture, []).expect_code(0);
        let program = |dir: &str| {
            let name = "terraform-provider-net_v1.1.0_x5";
            net_in(&fixture, dir).join(name).metadata().unwrap().ino()
        };
        assert_eq!(program("b/c"), program("b/d"));

        for dir in ["a", "b/c", "b/d"] {
            fixture.uninstall_in(dir);
        }
    }
}

#[test]
fn search_that_only_the_project_file_asks_for_says_that_it_skips_the_current_directory() {
    let fixture = Fixture::standard();
    fixture.cx.write("provender.hcl", "recursive = true\n");
    fixture.root([("acme/net", "")]);
    fixture.cx.write("example/main.tf", "module \"it\" { source = \"../\" }\n");
    fixture.backend_in("example");

    let implied = fixture.install([]).expect_code(0);
    assert!(implied.stderr.contains("to install it, add `--no-recursive`"), "{implied}");

    let explicit = recursive(&fixture, []).expect_code(0);
    assert!(!explicit.stderr.contains("--no-recursive"), "{explicit}");

    assert_eq!(fixture.lock_file(), None);
    fixture.install(["--no-recursive"]).expect_code(0);
    assert!(fixture.lock_file().is_some());
}

#[test]
fn directory_with_only_tests_is_a_root_module_for_terraform() {
    let fixture = Fixture::standard();
    fixture.root_in("modules/a", [("acme/net", "")]);
    let test = "run \"a\" {\n  module {\n    source = \"./modules/a\"\n  }\n}\n";
    fixture.cx.write("tests/a.tftest.hcl", test);

    fixture.install(["--tool", "tofu"]).expect_failure(exit_code::LOCAL, "add an empty `main.tf`");
    assert_eq!(fixture.lock_file(), None);

    fixture.install(["--tool", "terraform"]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("acme/net"));

    fixture.run(["lock", "--check", "--platform", LINUX]).expect_code(0);
    fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();
    recursive(&fixture, ["--locked"]).expect_code(0);
    assert!(fixture.cx.work_dir().join(".terraform/providers").is_dir());
}

#[test]
fn each_root_module_gets_the_packages_of_its_own_local_mirror() {
    let relative_mirror = "filesystem_mirror { path = \"vendor\" }";

    for (dir, methods) in [("terraform.d/plugins", None), ("vendor", Some(relative_mirror))] {
        let mut fixture = Fixture::standard();
        if let Some(methods) = methods {
            fixture.methods(methods);
        }

        // The directory in which the command starts has a package, too.
        let plugin = format!("{dir}/{HOST}/acme/net/1.0.0/{LINUX}/terraform-provider-net");
        fixture.cx.write(&plugin, "top");
        for root in ["a", "b"] {
            fixture.root_in(root, [("acme/net", "1.0.0")]);
            fixture.cx.write(&format!("{root}/{plugin}"), root);
        }

        fixture.install(["--recursive"]).expect_code(0);
        fixture.run(["lock", "--recursive", "--check", "--platform", LINUX]).expect_code(0);

        for root in ["a", "b"] {
            let installed = fixture.installed_in(root, "1.0.0", "terraform-provider-net");
            assert_eq!(fs::read_to_string(installed).unwrap(), root, "{dir}");
        }
    }
}
