//! `mirror` for modules.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::archive::{self, archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::module_mirror::{
    app_address, commit_changes, install_from_mirror, locate, mirror_dir, mirror_source,
    mirrored_file, publish_module_files, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::provider_mirror::{expire_requests, run_prune};
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::{Reply, TestServer, exit_code, server, symlink, tree};

fn module_package_requests(fixture: &Fixture) -> Vec<String> {
    let mut lines = fixture.registry.request_lines();
    lines.retain(|line| line.contains(".zip"));
    lines
}

#[test]
fn module_is_mirrored_with_its_modules_and_providers() {
    let fixture = registry_with_app_module();
    assert_snapshot!(fixture.mirror([&app_address(), "-j1"]), @"
    code: 0
    --- stdout
    mirrored 2 provider packages (2.7 KiB) and 2 modules
    --- stderr
    + registry.example.test/acme/dns 1.0.0
    + registry.example.test/acme/net 1.0.0
    + module registry.example.test/acme/app/any 1.0.0
    + module registry.example.test/acme/base/any 1.1.0
    ");

    let mut names = tree::names(&mirror_dir(&fixture));
    names.retain(|name| name.contains("/app/") && !name.ends_with('/'));
    assert_eq!(
        names,
        [
            "catalogs/modules/registry.example.test/acme/app/any.json",
            "modules/registry.example.test/acme/app/any/1.0.0/download",
            "modules/registry.example.test/acme/app/any/1.0.0/module.zip",
            "modules/registry.example.test/acme/app/any/catalog.json",
            "modules/registry.example.test/acme/app/any/versions",
        ]
    );

    let read = |path: &str| fixture.cx.read(&format!("mirror/{path}"));
    let app_dir = "modules/registry.example.test/acme/app/any";
    assert_eq!(
        read(&format!("{app_dir}/versions")),
        "{\"modules\":[{\"versions\":[{\"version\":\"1.0.0\"}]}]}"
    );
    assert_eq!(read(&format!("{app_dir}/1.0.0/download")), "{\"location\":\"./module.zip\"}");

    fixture.registry.clear_requests();
    let json = fixture.mirror([&app_address(), "--json"]).expect_code(0).result();
    assert_eq!(json["summary"]["kept"], 4);
    assert_eq!(module_package_requests(&fixture), [""; 0]);
}

#[test]
fn verify_counts_providers_and_modules() {
    let fixture = registry_with_app_module();
    fixture.mirror([&app_address()]).expect_code(0);

    assert_snapshot!(fixture.run(["mirror", "verify", "mirror"]), @"
    code: 0
    --- stdout
    verified 2 provider packages (2.7 KiB, 2 signed), 2 modules, no problems
    --- stderr
    ");
}

#[test]
fn several_versions_come_with_their_own_dependencies() {
    let fixture = registry_with_app_module();
    let versions = || {
        let dir = mirror_dir(&fixture).join(format!("modules/{HOST}/acme/app/any"));
        let mut names: Vec<_> =
            fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        names.sort();
        names.retain(|name| name != "versions" && name != "catalog.json");
        names
    };

    fixture.mirror([&app_address(), "--latest", "2"]).expect_code(0);
    assert_eq!(versions(), ["0.9.0", "1.0.0"]);

    fixture.mirror([&app_address(), "--include-prereleases"]).expect_code(0);
    assert_eq!(versions(), ["0.9.0", "1.0.0", "2.0.0-rc1"]);
    let listed = fixture.cx.read(&format!("mirror/modules/{HOST}/acme/app/any/versions"));
    let listed: serde_json::Value = serde_json::from_str(&listed).unwrap();
    let listed = listed["modules"][0]["versions"].as_array().unwrap();
    let listed: Vec<_> = listed.iter().map(|one| &one["version"]).collect();
    assert_eq!(listed, ["0.9.0", "1.0.0", "2.0.0-rc1"]);

    let outcome =
        fixture.mirror([&format!("{}@>= 3", app_address())]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("the newest is 1.0.0"), "{outcome}");
}

#[test]
fn a_dry_run_fetches_no_package_and_changes_nothing() {
    let fixture = registry_with_app_module();
    let outcome = fixture.mirror([&app_address(), "--dry-run"]).expect_code(0);
    assert!(
        outcome.stdout.contains("fetch   registry.example.test/acme/app/any  1.0.0"),
        "{outcome}"
    );
    assert!(outcome.stderr.contains("new modules may require more"), "{outcome}");
    assert!(!mirror_dir(&fixture).exists());
    assert_eq!(module_package_requests(&fixture), [""; 0]);

    fixture.mirror([&app_address()]).expect_code(0);
    let outcome = fixture.mirror([&app_address(), "--dry-run"]).expect_code(0);
    assert!(
        outcome.stdout.contains("kept 2 provider packages (2.7 KiB) and 2 modules"),
        "{outcome}"
    );
    assert!(!outcome.stderr.contains("may require more"), "{outcome}");
}

#[test]
fn source_that_cannot_be_mirrored_is_reported_and_stops_nothing() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    let disk = fixture.cx.write("disk/main.tf", required_providers([("acme/dns", "")]));
    let calls = call("shallow", &format!("{url}?ref=v1&depth=1"))
        + &call("disk", &disk.parent().unwrap().to_string_lossy())
        + &call("other", "hg::https://hg.example.test/x")
        + &call("app", &app_address());
    fixture.cx.write("root/main.tf", calls);

    let outcome = fixture.mirror(["--root", "root"]).expect_code(exit_code::LOCAL);
    let error = "error: cannot mirror module `other` (root/main.tf:7)\n  caused by: `hg` sources are not supported yet";
    assert!(outcome.stderr.contains(error), "{outcome}");
    assert!(outcome.stdout.contains("/place/disk is on a local disk"), "{outcome}");
    assert!(
        outcome.stdout.contains("mirrored 2 provider packages (2.7 KiB) and 3 modules"),
        "{outcome}"
    );
}

#[test]
fn verify_does_not_count_a_module_on_the_local_disk() {
    let fixture = registry_with_app_module();
    let disk = fixture.cx.write("disk/main.tf", "");
    let calls =
        call("disk", &disk.parent().unwrap().to_string_lossy()) + &call("app", &app_address());
    fixture.cx.write("root/main.tf", calls);
    fixture.mirror(["--root", "root"]).expect_code(0);

    let arguments = ["mirror", "verify", "mirror", "--root", "root", "--platform", LINUX];
    let outcome = fixture.run(arguments).expect_code(0);
    assert!(outcome.stdout.ends_with("2 modules, skipped 1 module, no problems\n"), "{outcome}");
    assert!(outcome.stderr.contains("is on a local disk and is not mirrored"), "{outcome}");
}

#[test]
fn module_in_a_subdirectory_keeps_its_sibling_directories() {
    let fixture = registry_with_app_module();
    let members = [
        archive_file("x/main.tf", &call("near", "../near")),
        archive_file("near/main.tf", &required_providers([("acme/net", "")])),
    ];
    publish_module_files(&fixture, "acme/part/any", &["1.0.0"], &members);
    locate(&fixture, "acme/part/any", "1.0.0", "./module.zip//x");

    let address = format!("{HOST}/acme/part/any");
    let outcome = fixture.mirror([&address]).expect_code(0);
    assert_eq!(outcome.stdout, "mirrored 1 provider package (1.3 KiB) and 1 module\n");
    let download = format!("modules/{HOST}/acme/part/any/1.0.0/download");
    assert_eq!(
        fixture.cx.read(&format!("mirror/{download}")),
        "{\"location\":\"./subdir-2d711642b726b044.zip//x\"}"
    );

    // Old registries send glob patterns, which the tools no longer support, so `mirror` resolves
    // them.
    locate(&fixture, "acme/part/any", "1.0.0", "./module.zip//nea*?archive=zip");
    fs::remove_dir_all(mirror_dir(&fixture)).unwrap();
    fixture.mirror([&address]).expect_code(0);
    assert_eq!(fixture.cx.read(&format!("mirror/{download}")), "{\"location\":\"./module.zip\"}");
}

#[test]
fn rejects_modules_with_path_traversal_or_local_paths() {
    let fixture = registry_with_app_module();
    let evil = zip(&[archive_file("main.tf", ""), archive_file("../../evil.tf", "")]);
    fixture.registry.route("/v1/modules/acme/base/any/1.1.0/module.zip", Reply::body(evil));

    let outcome = fixture.mirror([&app_address()]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("leads out of its directory"), "{outcome}");

    locate(&fixture, "acme/base/any", "1.1.0", "git::file:///etc");
    let outcome = fixture.mirror([&app_address()]).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("it is a path on this machine"), "{outcome}");
    assert!(!mirror_dir(&fixture).join(format!("modules/{HOST}/acme/base/any/versions")).exists());
}

#[test]
fn links_that_lead_out_of_a_module_are_not_followed_and_reported() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    let dir = fixture.cx.path("net");
    symlink("/etc/passwd", dir.join("evil")).unwrap();
    symlink("main.tf", dir.join("same.tf")).unwrap();
    commit_changes(&dir);

    publish_module_files(&fixture, "acme/link/any", &["1.0.0"], &[]);
    // A registry may not point to the local disk, so a web server serves the repository.
    git(&dir, &["update-server-info"]);
    drop(url);
    let served = TestServer::builder().transport(server::Transport::Plain).directory(&dir).start();
    let commit = git(&dir, &["rev-parse", "HEAD"]);
    let location = format!("git::http://127.0.0.1:{}/.git?ref={commit}", served.port());
    locate(&fixture, "acme/link/any", "1.0.0", &location);

    let outcome =
        fixture.mirror([&format!("{HOST}/acme/link/any"), "--allow-host=127.0.0.1"]).expect_code(0);
    let words = "warning: module `registry.example.test/acme/link/any` 1.0.0: the link `evil` leads out of the module";
    assert!(outcome.stderr.contains(words), "{outcome}");
}

#[test]
fn a_refused_archive_leaves_nothing_and_is_requested_again() {
    let fixture = registry_with_app_module();
    let archive = fixture.registry.url("/files/mod.zip");
    fixture.registry.route("/files/mod.zip", Reply::body("<html>log in</html>"));
    fixture.cx.write("root/main.tf", call("a", &archive));

    fixture
        .mirror(["--root", "root"])
        .expect_failure(exit_code::VERIFICATION, "not a valid zip file");
    assert!(tree::names(&mirror_dir(&fixture).join("archives")).is_empty());

    fixture.registry.route("/files/mod.zip", Reply::body(zip(&[archive_file("main.tf", "")])));
    fixture.mirror(["--root", "root"]).expect_code(0);
}

#[test]
fn fetched_modules_do_not_reach_the_local_disk() {
    let fixture = registry_with_app_module();
    let secret = fixture.cx.write("secret/main.tf", required_providers([("acme/dns", "")]));
    let secret = secret.parent().unwrap().to_string_lossy().into_owned();
    tagged_repository(&fixture, "private", &[("main.tf", "")]);
    let private = format!("git::file://{}", fixture.cx.path("private").display());
    let upwards = format!("{}{secret}", "../".repeat(20));

    for source in [secret.clone(), private, format!("./{upwards}"), upwards.clone()] {
        publish_module_files(
            &fixture,
            "acme/evil/any",
            &["1.0.0"],
            &[archive_file("main.tf", &call("x", &source))],
        );

        let outcome = fixture.mirror([&format!("{HOST}/acme/evil/any")]);
        assert!(
            matches!(outcome.code, exit_code::LOCAL | exit_code::VERIFICATION),
            "{source}: {outcome}"
        );
        let messages = ["refers to the local disk", "is outside the package that calls it"];
        assert!(messages.iter().any(|words| outcome.stderr.contains(words)), "{outcome}");
        assert!(!mirror_dir(&fixture).join("git").exists());
        assert!(!mirror_dir(&fixture).join(HOST).exists());

        fs::remove_dir_all(mirror_dir(&fixture)).unwrap();
    }
}

#[test]
fn locked_versions_of_modules_are_mirrored() {
    let fixture = registry_with_app_module();
    let address = format!("{HOST}/acme/app/any");
    let root = |version: &str| {
        format!("module \"app\" {{\n  source  = \"{address}\"\n  version = \"{version}\"\n}}\n")
    };

    fixture.cx.write("root/main.tf", root("0.9.0"));
    fixture.cx.run(["-C", "root", "lock", "--modules-only"]).expect_code(0);

    fixture.cx.write("root/main.tf", root(">= 0.9"));
    fixture.mirror(["--root", "root"]).expect_code(0);
    let dir = mirror_dir(&fixture).join(format!("modules/{address}"));
    assert!(dir.join("0.9.0").is_dir() && !dir.join("1.0.0").exists());

    fixture.mirror(["--root", "root", "--latest", "1"]).expect_code(0);
    assert!(dir.join("1.0.0").is_dir());
}

#[test]
fn prune_reads_the_modules_of_the_mirror() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(
        &fixture,
        "tags",
        &[("main.tf", &required_providers([("acme/net", "")]))],
    );
    fixture.cx.write("envs/a/main.tf", call("tags", &url) + &call("app", &app_address()));
    fixture.mirror(["--recursive"]).expect_code(0);
    fixture.mirror([&format!("{HOST}/acme/dns")]).expect_code(0);
    expire_requests(&fixture);
    fixture.registry.clear_requests();

    let outcome = run_prune(&fixture, ["--recursive", "--yes"]).expect_code(0);
    assert!(outcome.stdout.contains("removed 1 provider package"), "{outcome}");
    assert!(fixture.mirrored("net").join("index.json").exists());
    assert!(!fixture.mirrored("dns").join("index.json").exists());
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn version_with_two_numbers_is_listed_once() {
    let fixture = registry_with_app_module();
    publish_module_files(&fixture, "acme/short/any", &["1.0.0"], &[archive_file("main.tf", "")]);
    let response = r#"{"modules":[{"versions":[{"version":"1.0"}]}]}"#;
    fixture.registry.route("/v1/modules/acme/short/any/versions", Reply::body(response));

    let address = format!("{HOST}/acme/short/any");
    for _ in 0..2 {
        fixture.mirror([&address]).expect_code(0);
    }

    let list = fixture.cx.read(&format!("mirror/modules/{address}/versions"));
    assert_eq!(list.matches("1.0.0").count(), 1, "{list}");
}

#[test]
fn offline_run_keeps_mirrored_modules() {
    let fixture = registry_with_app_module();
    publish_module_files(&fixture, "acme/one/any", &["1.0.0"], &[archive_file("main.tf", "")]);
    fixture.cx.write("root/main.tf", call("one", &format!("{HOST}/acme/one/any")));
    fixture.mirror(["--root", "root"]).expect_code(0);
    fixture.registry.clear_requests();

    let offline = ["--root", "root", "--offline"];
    let outcome = fixture.mirror(offline).expect_code(0);
    assert!(outcome.stdout.contains("1 module"), "{outcome}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn failed_first_run_reports_only_its_own_error() {
    let fixture = registry_with_app_module();
    let outcome = fixture.mirror([&format!("{}@9.9.9", app_address())]);
    assert_eq!(outcome.stdout, "", "{outcome}");
}

#[test]
fn a_package_that_changes_at_its_origin_is_only_taken_with_replace() {
    let fixture = registry_with_app_module();
    publish_module_files(&fixture, "acme/one/any", &["1.0.0"], &[]);
    for (source, path, suffix) in [
        (format!("{HOST}/acme/one/any"), "/v1/modules/acme/one/any/1.0.0/module.zip", ".zip"),
        (fixture.registry.url("/files/mod.zip"), "/files/mod.zip", ".bin"),
    ] {
        let serve =
            |text| fixture.registry.route(path, Reply::body(zip(&[archive_file("main.tf", text)])));
        serve("# old");
        mirror_source(&fixture, &source, &[]).expect_code(0);
        assert_eq!(mirror_source(&fixture, &source, &["--replace"]).stdout, "kept 1 module\n");

        serve("# new");
        mirror_source(&fixture, &source, &[]).expect_code(0);
        assert_eq!(mirrored_file(&fixture, &source, "main.tf"), "# old");

        // The origin is asked only about a package that the mirror lacks.
        let dir = mirror_dir(&fixture);
        let lost = fixture.cx.path("lost.zip");
        let name = tree::names(&dir).into_iter().find(|name| name.ends_with(suffix));
        let package = dir.join(name.unwrap());
        fs::rename(&package, &lost).unwrap();
        let outcome = mirror_source(&fixture, &source, &[]).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("differs from what the mirror has"), "{outcome}");
        fs::rename(&lost, &package).unwrap();

        mirror_source(&fixture, &source, &["--replace"]).expect_code(0);
        assert_eq!(mirrored_file(&fixture, &source, "main.tf"), "# new");
        fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
    }
}

#[test]
fn a_missing_package_is_fetched_again_and_a_damaged_one_stops_the_run() {
    let fixture = registry_with_app_module();
    fixture.registry.route("/files/mod.zip", Reply::body(zip(&[archive_file("main.tf", "")])));
    for (source, suffix) in [
        (format!("{HOST}/acme/base/any"), "module.zip"),
        (fixture.registry.url("/files/mod.zip"), ".bin"),
        (tagged_repository(&fixture, "net", &[("main.tf", "")]) + "?ref=v1", ".bundle"),
    ] {
        let package = || {
            let name =
                tree::names(&mirror_dir(&fixture)).into_iter().find(|name| name.ends_with(suffix));
            mirror_dir(&fixture).join(name.unwrap())
        };

        mirror_source(&fixture, &source, &[]).expect_code(0);
        fs::remove_file(package()).unwrap();
        let outcome = mirror_source(&fixture, &source, &[]).expect_code(0);
        assert!(outcome.stdout.starts_with("mirrored 1 module"), "{outcome}");

        let mut bytes = fs::read(package()).unwrap();
        bytes[40] ^= 1;
        fs::write(package(), bytes).unwrap();
        let outcome = mirror_source(&fixture, &source, &[]).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("differs from its catalog"), "{outcome}");

        let allowed = format!("--allow-host={}", fixture.registry.host());
        fixture
            .run([
                "mirror",
                "verify",
                "--mirror",
                "mirror",
                "--fix",
                &allowed,
                "--allow-host=git.example.test",
            ])
            .expect_code(0);
        mirror_source(&fixture, &source, &[]).expect_code(0);
    }
}

#[test]
fn an_archive_keeps_its_bytes_and_its_checksum_holds() {
    let fixture = registry_with_app_module();
    let url = fixture.registry.url("/files/mod.zip");
    let archive = zip(&[archive_file("main.tf", "# one")]);
    let digest = archive::zh(&archive).replace("zh:", "sha256:");

    fixture.registry.route("/files/mod.zip", Reply::body(archive.clone()));
    mirror_source(&fixture, &format!("{url}?token=1"), &[]).expect_code(0);
    let name = tree::names(&mirror_dir(&fixture)).into_iter().find(|name| name.contains(".bin"));
    assert_eq!(fs::read(mirror_dir(&fixture).join(name.unwrap())).unwrap(), archive);

    fixture.registry.route("/files/mod.zip", Reply::body(zip(&[archive_file("main.tf", "# two")])));
    mirror_source(&fixture, &format!("{url}?token=2"), &[]).expect_code(0);
    assert_eq!(mirrored_file(&fixture, &format!("{url}?token=2"), "main.tf"), "# two");

    let checked = |token| format!("{url}?checksum={digest}&token={token}");
    assert_eq!(mirrored_file(&fixture, &checked(1), "main.tf"), "# one");
    install_from_mirror(&fixture, &checked(2))
        .1
        .expect_failure(exit_code::VERIFICATION, "the archive has the checksum");
}

#[test]
fn a_page_that_redirects_is_stored_with_the_package_that_it_names() {
    let fixture = registry_with_app_module();
    let members = [
        archive_file("top/main.tf", &required_providers([("acme/net", "")])),
        archive_file("top/name", "vpc"),
    ];
    fixture.registry.route("/files/mod.zip", Reply::body(zip(&members)));
    let location = format!("{}//top", fixture.registry.url("/files/mod.zip"));
    fixture.registry.route("/vpc", Reply::status(200).header("X-Terraform-Get", &location));

    let page = fixture.registry.url("/vpc");
    let outcome = mirror_source(&fixture, &page, &[]).expect_code(0);
    assert_eq!(outcome.stdout, "mirrored 1 provider package (1.3 KiB) and 1 module\n");

    fixture.registry.clear_requests();
    assert_eq!(mirrored_file(&fixture, &page, "name"), "vpc");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}
