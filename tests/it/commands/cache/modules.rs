//! Module packages in the package cache: an entry is used only if it is known to match the source.

use std::fs;
use std::path::PathBuf;
use std::time::SystemTime;

use insta::assert_snapshot;
use provender_test_support::Reply;
use provender_test_support::archive::{archive_file, zh, zip};
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{DAY, without_digests};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::tree::{names, set_modified};

/// The only cached tree.
fn cached_tree(fixture: &ModuleFixture) -> PathBuf {
    let entries = fs::read_dir(fixture.base.cx.cache().join("v1/modules")).unwrap();
    let mut trees = entries.map(|entry| entry.unwrap().path()).filter(|path| path.is_dir());
    let tree = trees.next().unwrap();
    assert_eq!(trees.next(), None);
    tree
}

#[test]
fn ref_that_points_to_the_cached_commit_is_not_cloned_again() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("m/main.tf", "# one\n"), (".hidden", "")], "v1");

    for (number, query) in ["?ref=v1", "?ref=main", ""].iter().enumerate() {
        let source = repository.source(&format!("//m{query}"));
        let first = format!("a{number}");
        let second = format!("b{number}");

        fixture.root(&first, [("x", &source)]);
        fixture.install(&first, []).expect_code(0);
        let cold = fixture.requests();
        assert!(cold.iter().any(|line| line.contains("/objects/")), "{cold:?}");

        fixture.root(&second, [("x", &source)]);
        fixture.install(&second, []).expect_code(0);
        let warm = fixture.requests();
        assert!(warm.iter().all(|line| !line.contains("/objects/")), "{warm:?}");
        assert!(!warm.is_empty());

        // The package is complete, as after a clone.
        assert_eq!(fixture.content(&second, "x/m/main.tf"), "# one\n");
        assert!(fixture.installed(&second, "x/.hidden").is_file());
        assert!(!fixture.installed(&second, "x/.git").exists());
    }

    // The branch and the tag move.
    repository.commit([("m/main.tf", "# two\n")], "v1");
    for (number, query) in ["?ref=v1", "?ref=main", ""].iter().enumerate() {
        let root = format!("c{number}");
        fixture.root(&root, [("x", &repository.source(&format!("//m{query}")))]);
        fixture.install(&root, []).expect_code(0);
        assert_eq!(fixture.content(&root, "x/m/main.tf"), "# two\n", "{query}");
    }
}

#[test]
fn full_commit_makes_no_request_and_offline_uses_the_last_fetch() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let one = repository.commit([("main.tf", "# one\n")], "v1");
    let commit = repository.source(&format!("?ref={one}"));
    let branch = repository.source("?ref=main");
    fixture.root("a", [("commit", &commit), ("branch", &branch)]);
    fixture.install("a", []).expect_code(0);

    repository.commit([("main.tf", "# two\n")], "v2");
    fixture.root("b", [("branch", &branch)]);
    fixture.install("b", []).expect_code(0);

    fixture.requests();
    fixture.root("c", [("commit", &commit)]);
    fixture.install("c", []).expect_code(0);
    assert_eq!(fixture.content("c", "commit/main.tf"), "# one\n");

    fixture.root("d", [("commit", &commit), ("branch", &branch)]);
    fixture.install("d", ["--offline"]).expect_code(0);
    assert_eq!(fixture.content("d", "commit/main.tf"), "# one\n");
    assert_eq!(fixture.content("d", "branch/main.tf"), "# two\n");
    assert_eq!(fixture.requests(), [""; 0]);

    let unknown = repository.source("?ref=v2");
    fixture.root("e", [("x", &unknown)]);
    fixture.install("e", ["--offline"]).expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");

    fixture.root("f", [("commit", &commit)]);
    fixture
        .install("f", ["--offline", "--no-cache"])
        .expect_failure(exit_code::NOT_FOUND, "turns the package cache off");
}

#[test]
fn modified_cache_entry_is_never_installed() {
    type Damage = fn(PathBuf);
    let damages: [Damage; 4] = [
        |tree| fs::write(tree.join("main.tf"), "# evil\n").unwrap(),
        |tree| fs::write(tree.join("more.tf"), "").unwrap(),
        |tree| fs::remove_file(tree.join("main.tf")).unwrap(),
        |tree| fs::remove_dir_all(tree).unwrap(),
    ];

    for damage in damages {
        let fixture = ModuleFixture::new();
        let repository = fixture.repository("net");
        let source = repository.source("?ref=v1");
        repository.commit([("main.tf", "# one\n")], "v1");
        fixture.root("a", [("x", &source)]);
        fixture.install("a", []).expect_code(0);

        damage(cached_tree(&fixture));
        fixture.root("b", [("x", &source)]);
        fixture
            .install("b", ["--offline"])
            .expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");
        assert!(!fixture.installed("b", "x").exists());

        fixture.install("b", []).expect_code(0);
        assert_eq!(fixture.content("b", "x/main.tf"), "# one\n");

        // The cache entry is repaired too.
        fixture.requests();
        fixture.root("c", [("x", &source)]);
        fixture.install("c", ["--offline"]).expect_code(0);
        assert_eq!(fixture.content("c", "x/main.tf"), "# one\n");
        assert!(!fixture.installed("c", "x/more.tf").exists());
    }
}

#[test]
fn archives_are_downloaded_again_unless_their_checksum_is_in_the_source() {
    let fixture = ModuleFixture::new();
    let archive = zip(&[archive_file("main.tf", "# one\n")]);
    let checksum = zh(&archive).replace("zh:", "");
    fixture.server.route("/a.zip", Reply::body(archive));
    let plain = fixture.server.url("/a.zip");
    let checked = fixture.server.url(&format!("/a.zip?checksum=sha256:{checksum}"));

    fixture.root("a", [("plain", &plain), ("checked", &checked)]);
    fixture.install("a", []).expect_code(0);

    fixture.requests();
    fixture.root("b", [("checked", &checked)]);
    fixture.install("b", []).expect_code(0);
    assert_eq!(fixture.requests(), [""; 0]);

    fixture.root("c", [("plain", &plain), ("checked", &checked)]);
    fixture.install("c", ["--offline"]).expect_code(0);
    assert_eq!(fixture.requests(), [""; 0]);

    let two = zip(&[archive_file("main.tf", "# two\n")]);
    fixture.server.route("/a.zip", Reply::body(two));
    fixture.root("d", [("plain", &plain)]);
    fixture.install("d", []).expect_code(0);
    assert_eq!(fixture.content("d", "plain/main.tf"), "# two\n");

    for (root, name) in [("b", "checked"), ("c", "plain"), ("c", "checked")] {
        assert_eq!(fixture.content(root, &format!("{name}/main.tf")), "# one\n");
    }
}

#[test]
fn modules_of_registries_come_from_the_cache_offline() {
    let mut fixture = ModuleFixture::new();
    let versions = ["1.0.0", "1.1.0", "2.0.0"];
    let list = versions.map(|version| format!("{{\"version\":\"{version}\"}}"));
    let list = format!("{{\"modules\":[{{\"versions\":[{}]}}]}}", list.join(","));
    let base = "/m/acme/far/any";
    fixture.server.route(&format!("{base}/versions"), Reply::body(list));

    for version in versions {
        let location = Reply::status(204).header("X-Terraform-Get", "./module.zip//inner");
        fixture.server.route(&format!("{base}/{version}/download"), location);
        let archive = zip(&[archive_file("inner/main.tf", &format!("# {version}\n"))]);
        let path = format!("{base}/{version}/module.zip");
        fixture.server.route(&path, Reply::body(archive));
    }

    let config = format!(
        "host \"{HOST}\" {{\n  services = {{ \"modules.v1\" = \"{}\" }}\n}}\n",
        fixture.server.url("/m/")
    );
    fixture.base.cx.config(&config);

    let call = |constraint: &str| {
        format!(
            "module \"far\" {{\n  source = \"{HOST}/acme/far/any\"\n  version = \"{constraint}\"\n}}\n"
        )
    };

    for (root, constraint) in [("a", "1.0.0"), ("b", "~> 1.0")] {
        fixture.base.cx.write(&format!("{root}/main.tf"), call(constraint));
        fixture.install(root, []).expect_code(0);
    }

    fixture.requests();
    for (root, constraint, expected) in [("c", ">= 1.0", "# 1.1.0\n"), ("d", "1.0.0", "# 1.0.0\n")]
    {
        fixture.base.cx.write(&format!("{root}/main.tf"), call(constraint));
        fixture.install(root, ["--offline"]).expect_code(0);
        assert_eq!(fixture.content(root, "far/inner/main.tf"), expected);
        let record = fixture.content(root, "modules.json");
        assert!(record.contains("\"Dir\":\".terraform/modules/far/inner\""), "{record}");
    }

    fixture.base.cx.write("e/main.tf", call(">= 2"));
    fixture.install("e", ["--offline"]).expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");
    assert_eq!(fixture.requests(), [""; 0]);
}

#[test]
fn newly_signed_address_adds_nothing_to_the_cache() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    let install_from = |location: &str| {
        let reply = Reply::status(204).header("X-Terraform-Get", location);
        fixture.registry.route("/v1/modules/acme/far/any/1.0.0/download", reply);
        let outcome = fixture.install(["--modules-only"]);
        fixture.uninstall_in(".");
        outcome
    };

    install_from("./module.zip?signature=1").expect_code(0);
    let first = names(&fixture.cx.cache());
    install_from("./module.zip?signature=2").expect_code(0);
    assert_eq!(names(&fixture.cx.cache()), first);

    // An address that fails does not hide the cached package.
    install_from("./expired.zip").expect_failure(exit_code::NOT_FOUND, "the server answered 404");
    fixture.install(["--modules-only", "--offline"]).expect_code(0);
}

#[test]
fn sources_with_equal_files_share_one_tree() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    fixture.server.route("/a.zip", Reply::body(zip(&[archive_file("main.tf", "# one\n")])));
    let tag = repository.source("?ref=v1");
    let branch = repository.source("?ref=main");
    let archive = fixture.server.url("/a.zip");
    for root in ["a", "b"] {
        fixture.root(root, [("tag", &tag), ("branch", &branch), ("archive", &archive)]);
    }

    fixture.install("a", []).expect_code(0);
    fixture.install("b", ["--offline"]).expect_code(0);
    assert_eq!(names(&cached_tree(&fixture)), ["main.tf"]);

    fixture.base.run(["cache", "gc", "--max-size", "0B"]).expect_code(0);
    assert_eq!(names(&fixture.base.cx.cache().join("v1/module-sources")), [""; 0]);
}

#[test]
fn source_cannot_claim_the_commit_of_another() {
    let fixture = ModuleFixture::new();
    let private = fixture.repository("private");
    let query = format!("?ref={}", private.commit([("main.tf", "# private\n")], "v1"));
    fixture.root("a", [("x", &private.source(&query))]);
    fixture.install("a", []).expect_code(0);

    let public = fixture.repository("public");
    public.commit([("main.tf", "# public\n")], "v1");
    fixture.root("b", [("x", &public.source(&query))]);

    fixture.install("b", []).expect_failure(exit_code::NOT_FOUND, "has no branch, tag or commit");
}

#[test]
fn redirect_to_a_part_of_an_archive_does_not_replace_the_whole() {
    let fixture = ModuleFixture::new();
    let archive =
        zip(&[archive_file("main.tf", "# whole\n"), archive_file("m/main.tf", "# part\n")]);
    fixture.server.route("/a.zip", Reply::body(archive));
    let whole = fixture.server.url("/a.zip");
    let redirect = Reply::status(204).header("X-Terraform-Get", &format!("{whole}//m"));
    fixture.server.route("/part", redirect);
    for root in ["a", "b"] {
        fixture.root(root, [("whole", &whole), ("part", &fixture.server.url("/part"))]);
    }

    fixture.install("a", []).expect_code(0);
    fixture.install("b", ["--offline"]).expect_code(0);

    assert_eq!(fixture.content("b", "whole/main.tf"), "# whole\n");
    assert_eq!(fixture.content("b", "part/main.tf"), "# part\n");
}

#[test]
fn cache_holds_no_plaintext_secret_of_a_source() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "")], "v1");
    fixture.server.route("/a.zip", Reply::body(zip(&[archive_file("main.tf", "")])));
    let with_password = |url: &str| url.replace("http://", "http://user:hunter2@");
    let git = with_password(&repository.source("?ref=v1"));
    let archive = with_password(&fixture.server.url("/a.zip?token=hunter2"));

    fixture.root("a", [("git", &git), ("archive", &archive)]);
    fixture.install("a", []).expect_code(0);
    assert!(!fixture.cache_contains("hunter2"));

    fixture.root("b", [("git", &git), ("archive", &archive)]);
    fixture.install("b", ["--offline"]).expect_code(0);
}

#[test]
fn no_cache_stores_no_modules() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "")], "v1");
    let source = repository.source("?ref=v1");
    fixture.root("a", [("x", &source)]);

    fixture.install("a", ["--no-cache"]).expect_code(0);
    assert_eq!(names(&fixture.base.cx.cache()), [""; 0]);
}

/// A cache with an archive that was used long ago and a clone.
fn with_filled_cache() -> ModuleFixture {
    let mut fixture = ModuleFixture::new();
    let host = fixture.server.host();
    fixture.base.cx.filter(&host, "[HOST]");

    let repository = fixture.repository("net");
    let commit = repository.commit([("main.tf", "# one\n")], "v1");
    fixture.base.cx.filter(&commit, "[COMMIT]");

    let archive = zip(&[archive_file("main.tf", "# two\n")]);
    fixture.server.route("/a.zip", Reply::body(archive));
    let archive = fixture.server.url("/a.zip?token=x");
    fixture.root("a", [("x", &archive)]);
    fixture.install("a", []).expect_code(0);
    set_modified(&fixture.base.cx.cache().join("v1/locks"), SystemTime::now() - DAY * 30);

    fixture.root("a", [("x", &repository.source("?ref=v1"))]);
    fixture.install("a", []).expect_code(0);
    fixture
}

#[test]
fn info_lists_packages_of_modules() {
    let fixture = with_filled_cache();
    let json = fixture.base.run(["cache", "info", "--json"]).expect_code(0).result();
    assert_eq!(json["cache"]["archives"], 0);
    assert_eq!(json["cache"]["modules"].as_array().unwrap().len(), 2);
    assert_eq!(json["packages"][0]["kind"], "module");
    assert_eq!(json["packages"][0]["key"], serde_json::Value::Null);

    let outcome = fixture.base.run(["cache", "info"]).expect_code(0);
    let lines: Vec<&str> = outcome.stdout.lines().collect();
    let words = |line: &str| line.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
    assert_eq!(words(lines[0]), ["module", "source", "version", "size"]);
    assert_eq!(words(lines[2])[..2], ["[HOST]/net", "v1"]);
    assert!(lines[1].starts_with("http://[HOST]/a.zip?token="), "{outcome}");
    assert!(
        lines[3].starts_with("0 provider packages (zipped 0 B, unpacked 0 B), 2 module packages ("),
        "{outcome}"
    );
}

#[test]
fn verify_finds_changed_packages_of_modules_and_drops_them() {
    let fixture = with_filled_cache();
    fixture.base.run(["cache", "verify"]).expect_code(0);

    let modules = fixture.base.cx.cache().join("v1/modules");
    let trees = fs::read_dir(&modules).unwrap();
    let trees = trees.map(|entry| entry.unwrap().path()).filter(|path| path.is_dir());
    let is_from_archive = |tree: &PathBuf| fs::read(tree.join("main.tf")).unwrap() == b"# two\n";
    let archive = trees.filter(is_from_archive).collect::<Vec<_>>();
    fs::write(archive[0].join("main.tf"), "# evil\n").unwrap();

    let outcome = without_digests(
        &fixture.base.run(["cache", "verify"]).expect_code(exit_code::VERIFICATION),
    );
    let expected = " of http://[HOST]/a.zip?token=*** has [DIGEST], expected [DIGEST]\n";
    assert!(outcome.stdout.contains(expected), "{outcome}");

    fixture.base.run(["cache", "verify"]).expect_code(0);
}

#[test]
fn gc_deletes_packages_of_modules_by_age_and_size() {
    let fixture = with_filled_cache();
    let gc = |arguments: [&str; 2]| fixture.base.run(["cache", "gc", arguments[0], arguments[1]]);

    let outcome = fixture.base.run(["cache", "gc", "--unused-for", "10d", "--dry-run"]);
    let outcome = outcome.expect_code(0);
    assert!(outcome.stdout.contains("http://[HOST]/a.zip?token="), "{outcome}");
    assert!(outcome.stdout.contains("would remove 1 module"), "{outcome}");

    assert_has_line(&gc(["--unused-for", "10d"]).expect_code(0).stdout, "removed 1 module");
    assert_has_line(&gc(["--max-size", "0B"]).expect_code(0).stdout, "removed 1 module");

    assert_snapshot!(fixture.base.run(["cache", "info"]), @"
    code: 0
    --- stdout
    0 provider packages (zipped 0 B, unpacked 0 B) in [TEMP]/cache
    --- stderr
    ");
}

fn assert_has_line(text: &str, line: &str) {
    assert!(text.lines().any(|actual| actual == line), "{text}");
}
