//! `--mirror MIRROR` and the `mirror` setting: providers and all modules, without their origins.

use std::fs;
use std::path::PathBuf;

use insta::assert_snapshot;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, edit_json, only_file, required_providers};
use provender_test_support::fixtures::module_mirror::{
    GIT_SERVER, app_address, commit_changes, mirror_dir, registry_with_app_module,
    tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::module::call;
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::repository::git;
use provender_test_support::{Outcome, Reply, TestBucket, TestServer, exit_code, tree};

/// A root module that calls a registry module, an archive, and a repository with a submodule.
fn root_with_every_source() -> Fixture {
    let fixture = registry_with_app_module();
    tagged_repository(&fixture, "inner", &[("main.tf", "# inner\n")]);
    let outer = tagged_repository(&fixture, "outer", &[("main.tf", "# outer\n")]);
    let dir = fixture.cx.path("outer");
    git(&dir, &["submodule", "--quiet", "add", "../inner", "inner"]);
    commit_changes(&dir);
    git(&dir, &["tag", "v2"]);

    fixture
        .registry
        .route("/files/a.zip", Reply::body(zip(&[archive_file("main.tf", "# archive\n")])));
    let calls = [
        call("app", &app_address()),
        call("archive", &fixture.registry.url("/files/a.zip")),
        call("git", &format!("{outer}?ref=v2&depth=1")),
    ];
    fixture.cx.write("main.tf", calls.concat());
    fixture
}

/// Removes the CLI configuration, the git settings and the cache, so that only a mirror can serve packages.
fn disconnect(fixture: &mut Fixture) {
    fixture.cx.config("");
    fs::write(fixture.cx.home().join(".gitconfig"), "").unwrap();
    if fixture.cx.cache().exists() {
        fs::remove_dir_all(fixture.cx.cache()).unwrap();
    }
    fixture.registry.clear_requests();
}

fn mirrored() -> Fixture {
    let mut fixture = root_with_every_source();
    fixture.mirror(["--root", "."]).expect_code(0);
    disconnect(&mut fixture);
    fixture
}

#[track_caller]
fn expect_installed(fixture: &Fixture) {
    for (dir, text) in
        [("archive", "# archive\n"), ("git", "# outer\n"), ("git/inner", "# inner\n")]
    {
        assert_eq!(fixture.cx.read(&format!(".terraform/modules/{dir}/main.tf")), text);
    }
    assert!(fixture.cx.read(".terraform/modules/app.base/main.tf").contains("acme/net"));
    assert!(fixture.installed_in(".", "1.0.0", "").is_dir());
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

fn catalog(fixture: &Fixture) -> PathBuf {
    mirror_dir(fixture).join(format!("catalogs/providers/{HOST}/acme/net.json"))
}

#[test]
fn every_kind_of_mirror_serves_packages_locked_at_their_origins() {
    let mut fixture = root_with_every_source();
    let bucket = TestBucket::start(&mut fixture.cx);
    let oci = TestOciRegistry::start(OciAuth::None);
    let bucket_url = bucket.url("m");
    let oci_url = oci.url("m");

    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    for to in ["mirror", &bucket_url, &oci_url] {
        fixture.run(["mirror", "--root", ".", "--to", to, "--platform", LINUX]).expect_code(0);
    }
    let server = TestServer::serve_directory(&mirror_dir(&fixture));

    for from in ["mirror", &bucket_url, &oci_url, &server.url("/")] {
        disconnect(&mut fixture);
        fixture.install(["--mirror", from, "--locked"]).expect_code(0);
        expect_installed(&fixture);
        fixture.uninstall_in(".");
    }
}

#[test]
fn module_lock_from_a_mirror_equals_that_from_the_origins() {
    let mut fixture = root_with_every_source();
    fixture.run(["lock", "--modules-only"]).expect_code(0);
    let expected = fixture.cx.read(".provender.lock.hcl");

    fixture.mirror(["--root", "."]).expect_code(0);
    disconnect(&mut fixture);
    fs::remove_file(fixture.cx.work_dir().join(".provender.lock.hcl")).unwrap();

    fixture.run(["lock", "--modules-only", "--mirror", "mirror"]).expect_code(0);
    assert_eq!(fixture.cx.read(".provender.lock.hcl"), expected);
}

#[test]
fn signed_provider_is_locked_as_from_its_registry_but_only_for_users_of_the_mirror() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    let expected = fixture.lock_file();
    fixture.mirror(["--root", "."]).expect_code(0);

    for command in ["lock", "install"] {
        fs::remove_dir_all(fixture.cx.cache()).unwrap();
        fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
        fixture.cx.env("PROVENDER_MIRROR", "mirror");
        let outcome = fixture.run([command, "-v", "--platform", LINUX]).expect_code(0);
        assert!(outcome.stderr.contains("(signed by "), "{outcome}");
        assert_eq!(fixture.lock_file(), expected);
    }

    fixture.uninstall_in(".");
    fixture
        .install(["--offline", "--no-mirror"])
        .expect_failure(exit_code::NOT_FOUND, "it is not in the package cache");
}

#[test]
fn search_for_newer_versions_says_that_it_sees_only_the_mirror() {
    let mut fixture = Fixture::standard();
    fixture.mirror([format!("{HOST}/acme/net@1.0.0").as_str()]).expect_code(0);
    fixture.root([("acme/net", "~> 1.0")]);
    fixture.cx.env("PROVENDER_MIRROR", "mirror");

    let has_note = |outcome: Outcome| outcome.expect_code(0).stderr.contains("pass `--no-mirror`");
    assert!(has_note(fixture.run(["lock", "--upgrade", "--platform", LINUX])));
    assert!(has_note(fixture.run(["outdated", "--check"])));
    assert!(!has_note(fixture.run(["lock", "--upgrade", "--platform", LINUX, "--no-mirror"])));
    assert!(fixture.lock_file().unwrap().contains("\"1.1.0\""));
}

#[test]
fn mirror_setting_applies_to_all_commands() {
    let mut fixture = mirrored();
    fixture.cx.write("provender.hcl", "mirror = \"mirror\"\n");
    fixture.install(["--offline"]).expect_code(0);
    expect_installed(&fixture);

    fixture.cx.write("provender.hcl", "mirror = \"nowhere\"\n");
    fixture.cx.env("PROVENDER_MIRROR", "mirror");
    let net = format!("{HOST}/acme/net");
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.run(["outdated", "--check"]).expect_code(0);
    fixture.run(["install", &app_address(), "--dir", "copy"]).expect_code(0);
    assert_snapshot!(fixture.run(["versions", &app_address()]), @r"
    code: 0
    --- stdout
    version
    1.0.0
    --- stderr
    ");

    let explained = fixture.run(["explain", &net, "--platform", LINUX]).expect_code(0);
    assert!(explained.stdout.contains("1. the mirror "), "{explained}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn verify_asks_the_registry_despite_the_setting() {
    let mut fixture = registry_with_app_module();
    fixture.root([("acme/net", "")]);
    fixture.mirror(["--root", "."]).expect_code(0);
    fixture.cx.env("PROVENDER_MIRROR", "mirror");
    fixture.install([]).expect_code(0);
    fixture.registry.clear_requests();

    fixture.run(["verify", "--registry"]).expect_code(0);
    assert!(!fixture.registry.request_lines().is_empty());
}

#[test]
fn cache_replaces_a_remote_mirror_offline_except_for_archives() {
    let mut fixture = mirrored();
    let server = TestServer::serve_directory(&mirror_dir(&fixture));
    fixture.cx.env("PROVENDER_MIRROR", server.url("/"));
    fixture.install([]).expect_code(0);
    fixture.uninstall_in(".");
    server.clear_requests();

    let outcome = fixture.install(["--offline"]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("cannot install module `archive`"), "{outcome}");
    assert!(fixture.cx.read(".terraform/modules/app.base/main.tf").contains("acme/net"));
    assert_eq!(fixture.cx.read(".terraform/modules/git/inner/main.tf"), "# inner\n");

    fixture.cx.write("main.tf", call("app", &app_address()));
    fixture.install(["--offline"]).expect_code(0);
    assert!(fixture.installed_in(".", "1.0.0", "").is_dir());
    assert_eq!(server.request_lines(), [""; 0]);
}

#[test]
fn any_spelling_of_a_repository_is_found() {
    let fixture = mirrored();
    let host = GIT_SERVER.trim_start_matches("https://");
    let source = format!("git::ssh://git@{host}/outer.git?ref=v1");
    fixture.cx.write("main.tf", call("git", &source));

    fixture.install(["--mirror", "mirror"]).expect_code(0);
    assert_eq!(fixture.cx.read(".terraform/modules/git/main.tf"), "# outer\n");
}

#[test]
fn missing_package_is_not_requested_from_its_origin() {
    let fixture = mirrored();
    let sources = [
        format!("{HOST}/acme/other/any"),
        format!("git::{GIT_SERVER}/other"),
        fixture.registry.url("/files/other.zip"),
    ];

    for source in sources {
        fixture.cx.write("main.tf", call("other", &source));
        let outcome = fixture.install(["--mirror", "mirror"]).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("mirror` does not have"), "{outcome}");
    }

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn changed_package_of_any_kind_is_refused() {
    let fixture = mirrored();
    let dir = mirror_dir(&fixture);
    let is_package = |name: &String| {
        [".zip", ".bin", ".bundle"].iter().any(|extension| name.ends_with(extension))
    };
    let is_needed = |name: &String| is_package(name) && !name.contains("/dns/");
    let packages: Vec<String> = tree::names(&dir).into_iter().filter(is_needed).collect();
    assert_eq!(packages.len(), 6, "{packages:?}");

    for path in packages.iter().map(|name| dir.join(name)) {
        let original = fs::read(&path).unwrap();
        let mut changed = original.clone();
        changed[original.len() / 2] ^= 1;
        fs::write(&path, changed).unwrap();
        fixture.install(["--mirror", "mirror", "--no-cache"]).expect_code(exit_code::VERIFICATION);
        fs::write(&path, original).unwrap();
        drop(fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")));
    }
}

#[test]
fn provider_that_was_replaced_along_with_its_digest_is_refused() {
    let fixture = mirrored();
    let archive = zip(&[archive_file("terraform-provider-net", "evil")]);
    fs::write(only_file(&fixture.mirrored("net"), ".zip"), &archive).unwrap();
    edit_json(&catalog(&fixture), |catalog| {
        let package = &mut catalog["entries"][0]["contents"]["provider"]["packages"][LINUX];
        package["sha256"] =
            provender_foundation::hash::Sha256Digest::compute(&archive).to_string().into();
        package["size"] = archive.len().into();
    });

    let outcome = fixture.install(["--mirror", "mirror"]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("the publisher lists SHA-256"), "{outcome}");
}

#[test]
fn directory_without_catalogs_has_only_providers() {
    let fixture = registry_with_app_module();
    fixture.cx.write("main.tf", call("app", &app_address()));
    fixture.mirror(["--root", "."]).expect_code(0);
    fs::remove_dir_all(mirror_dir(&fixture).join("catalogs")).unwrap();
    fixture.registry.clear_requests();

    fixture.install(["--mirror", "mirror", "--no-cache"]).expect_code(0);

    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0);
    assert!(fixture.registry.request_lines().iter().any(|line| line.ends_with("module.zip")));
}

#[test]
fn archives_without_a_catalog_are_found_beside_one_and_in_buckets_and_web_servers() {
    let mut fixture = Fixture::standard();
    let bucket = TestBucket::start(&mut fixture.cx);
    let net = format!("{HOST}/acme/net");
    let name = format!("terraform-provider-net_2.0.0_{LINUX}.zip");

    fixture.run(["mirror", &net, "--to", "plain", "--platform", LINUX]).expect_code(0);
    let plain = fixture.cx.work_dir().join("plain");
    fs::remove_file(plain.join(&net).join("catalog.json")).unwrap();
    let archive = fs::read(plain.join(&net).join(&name)).unwrap();

    fixture.mirror([&format!("{net}@1.0.0")]).expect_code(0);
    fs::write(fixture.mirrored("net").join(&name), &archive).unwrap();
    bucket.put(&format!("m/{net}/{name}"), archive);

    let server = TestServer::serve_directory(&plain);
    fixture.root([("acme/net", "")]);
    disconnect(&mut fixture);

    for from in ["mirror", &bucket.url("m"), &server.url("/")] {
        fixture.install(["--mirror", from, "--no-cache", "--upgrade"]).expect_code(0);
        assert!(fixture.installed_in(".", "2.0.0", "").is_dir(), "{from}");
        fixture.uninstall_in(".");
    }
}

#[test]
fn error_for_a_missing_package_has_its_constraint_and_its_module() {
    let app = format!(
        "module \"app\" {{\n  source = \"{}\"\n  version = \"~> 1.5\"\n}}\n",
        app_address()
    );
    let net = required_providers([("acme/net", "~> 1.5")]);

    for (name, text) in [("acme/net", net), ("acme/app/any", app)] {
        let fixture = registry_with_app_module();
        let inner = tagged_repository(&fixture, "inner", &[("main.tf", &text)]);
        fixture.cx.write("main.tf", call("inner", &format!("{inner}?ref=v1")));
        fixture.cx.write("provender.hcl", "direct = [\"git.example.test/**\"]\n");
        let command = format!("provender mirror '{HOST}/{name}@~> 1.5' --to mirror");

        // The mirror first lacks the package, and then only a matching version.
        for mirrored in ["acme/dns", name] {
            fixture.mirror([&format!("{HOST}/{mirrored}")]).expect_code(0);

            let outcome =
                fixture.run(["lock", "--mirror", "mirror"]).expect_code(exit_code::NOT_FOUND);
            for expected in [&command, "`~> 1.5`", "module `inner", "<package>"] {
                assert!(outcome.stderr.contains(expected), "{expected}: {outcome}");
            }
        }
    }
}

#[test]
fn hint_for_a_served_mirror_has_the_root_module_but_not_the_url() {
    let fixture = mirrored();
    let server = TestServer::serve_directory(&mirror_dir(&fixture));
    fixture.root([("acme/other", "1.5.0")]);

    fixture
        .run(["lock", "--mirror", &server.url("/")])
        .expect_failure(exit_code::NOT_FOUND, "`provender mirror --root . --to MIRROR`");
}
