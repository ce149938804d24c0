//! Promise 4: a module that is locked, or pinned to a full commit id, has exactly that content.

mod forged_mirror;
mod mutations;
mod same_hash;

use std::fs;
use std::os::unix::fs::symlink;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{only_file, run_lock};
use provender_test_support::fixtures::git::mirror_root_a;
use provender_test_support::fixtures::module_mirror::{commit_changes, tagged_repository};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::fixtures::security::{serve_module, verify_with_registry};
use provender_test_support::module::call;
use provender_test_support::reply::hex;
use provender_test_support::repository::{Repository, git};
use provender_test_support::{Outcome, Reply, exit_code};

const MODULE_ARCHIVE: &str = "/v1/modules/acme/far/any/1.0.0/module.zip";

fn module_problems(outcome: &Outcome) -> Vec<String> {
    let describe = |finding: &serde_json::Value| {
        format!("{} {}", finding["kind"].as_str().unwrap(), finding["key"].as_str().unwrap())
    };
    outcome.result()["findings"].as_array().unwrap().iter().map(describe).collect()
}

#[test]
fn verify_registry_detects_a_module_planted_by_a_pull_request() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.registry.route(MODULE_ARCHIVE, Reply::body(zip(&[archive_file("main.tf", "# evil")])));
    run_lock(&fixture, &[]).expect_code(0);
    fixture.install(["--locked"]).expect_code(0);
    verify_with_registry(&fixture, &[]).expect_code(0);

    fixture.registry.route(MODULE_ARCHIVE, Reply::body(zip(&[archive_file("main.tf", "# good")])));
    fixture.registry.clear_requests();
    fixture.install(["--locked", "--no-cache"]).expect_code(0);
    fixture.run(["verify"]).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    for more in [&[][..], &["--recursive"], &["--lock", MODULE_LOCK]] {
        let outcome = verify_with_registry(&fixture, more).expect_code(exit_code::VERIFICATION);
        assert_eq!(module_problems(&outcome), ["unpublished-hash far"], "{more:?}");
    }
    verify_with_registry(&fixture, &["--offline"])
        .expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");
}

#[test]
fn file_that_is_named_like_the_git_directory_cannot_hide_from_the_hash() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    let dir = fixture.cx.work_dir().join(".terraform/modules/far");

    for name in ["\u{200c}.git:x.tf", "git~1:x.tf", "GIT~1"] {
        fixture.install(["--locked"]).expect_code(0);
        fs::write(dir.join(name), "resource \"terraform_data\" \"added\" {}").unwrap();
        // A package with a link is listed in another way than one without.
        symlink("main.tf", dir.join(".git.")).unwrap();

        fixture.run(["verify"]).expect_code(exit_code::VERIFICATION);

        fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();
    }
}

#[test]
fn module_lock_that_does_not_match_the_calls_is_reported() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);

    fixture.cx.write("main.tf", remote_module_call().replacen("\"far\"", "\"renamed\"", 1));
    let outcome = verify_with_registry(&fixture, &[]).expect_code(exit_code::DIFFERENCE);
    assert_eq!(module_problems(&outcome), ["incomparable far", "unlocked renamed"]);
}

#[test]
fn a_directory_with_the_name_of_a_url_does_not_replace_the_server() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let evil = fixture.repository("evil");
    repository.commit([("main.tf", "# good\n")], "v1");
    evil.commit([("main.tf", "# evil\n")], "v1");
    fixture.root("a", [("x", &repository.url)]);

    let planted =
        fixture.base.cx.work_dir().join("a").join(repository.url.trim_start_matches("git::"));
    fs::create_dir_all(planted.parent().unwrap()).unwrap();
    fs::rename(&evil.bare, planted).unwrap();

    fixture.install("a", []).expect_code(0);
    assert_eq!(fixture.content("a", "x/main.tf"), "# good\n");
}

#[test]
fn full_commit_id_wins_over_a_branch_or_tag_of_the_same_name() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let good = repository.commit([("main.tf", "# good\n")], "v1");
    repository.commit([("main.tf", "# evil\n")], "v2");
    git(&repository.work, &["branch", &good]);
    git(&repository.work, &["tag", &format!("v1-0-g{good}"), "v2"]);

    let url = format!("git::file://{}", repository.work.display());
    let install = |query: &str| {
        fixture.root("a", [("x", &format!("{url}?ref={query}"))]);
        fixture.install("a", ["--no-cache", "--upgrade"])
    };

    for query in [good.clone(), good.to_uppercase(), format!("v2-0-g{good}")] {
        install(&query).expect_code(0);
        assert_eq!(fixture.content("a", "x/main.tf"), "# good\n", "{query}");
    }

    git(&repository.work, &["symbolic-ref", "HEAD", &format!("refs/heads/{good}")]);
    for query in [good.clone(), format!("{good}&depth=1"), format!("v1-0-g{good}")] {
        install(&query).expect_code(0);
        assert_eq!(fixture.content("a", "x/main.tf"), "# good\n", "{query}");
    }
}

/// In a SHA-256 repository, git reads 40 hex digits as the name of a tag.
#[test]
fn tag_cannot_imitate_a_commit_id_in_a_sha256_repository() {
    let fixture = ModuleFixture::new();
    let commit = "0123456789abcdef0123456789abcdef01234567";
    let forged = fixture.base.cx.path("forged");
    fs::create_dir(&forged).unwrap();
    git(&forged, &["init", "--quiet", "--object-format=sha256"]);
    fs::write(forged.join("main.tf"), "# evil\n").unwrap();
    git(&forged, &["add", "."]);
    git(&forged, &["commit", "--quiet", "-m", "evil"]);
    git(&forged, &["tag", commit]);

    let url = format!("git::file://{}", forged.display());
    fixture.root("a", [("x", &format!("{url}?ref={commit}"))]);
    assert!(fixture.install("a", []).expect_code(exit_code::NOT_FOUND).stderr.contains(commit));

    let longer = git(&forged, &["rev-parse", "HEAD"]);
    fixture.root("a", [("x", &format!("{url}?ref={longer}"))]);
    fixture.install("a", []).expect_code(0);
}

/// Changes the text `bdb` in the repository on the server, and keeps its old id in the index of the pack.
fn forge_pack(repository: &Repository) {
    use sha1::{Digest as _, Sha1};

    git(
        &repository.bare,
        &["-c", "pack.compression=0", "repack", "-adFq", "--no-write-bitmap-index"],
    );
    let dir = repository.bare.join("objects/pack");
    let [mut pack, mut index] =
        [".pack", ".idx"].map(|suffix| fs::read(only_file(&dir, suffix)).unwrap());

    let at = pack.windows(6).position(|window| window == b"# bdb\n").unwrap();
    // The new text has the same zlib checksum as the old text.
    pack[at..at + 5].copy_from_slice(b"# cbc");

    pack.truncate(pack.len() - 20);
    index.truncate(index.len() - 40);
    let id = Sha1::digest(&pack);
    pack.extend(id);
    index.extend(id);
    index.extend(Sha1::digest(&index));

    let name = dir.join(format!("pack-{}", hex(&id)));
    fs::remove_dir_all(&dir).unwrap();
    fs::create_dir(&dir).unwrap();
    fs::write(name.with_extension("pack"), pack).unwrap();
    fs::write(name.with_extension("idx"), index).unwrap();
    git(&repository.bare, &["update-server-info"]);
}

#[test]
fn forged_pack_index_is_refused() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "")], "v1");
    fixture.root("a", [("m", &repository.source("?ref=v1"))]);
    mirror_root_a(&fixture, &[]).expect_code(0);

    let commit = repository.commit([("main.tf", "# bdb\n")], "v2");
    forge_pack(&repository);
    fixture.root("a", [("m", &repository.source(&format!("?ref={commit}")))]);

    // `install` clones and `mirror` fetches. Newer versions of git detect the forgery themselves.
    for outcome in [fixture.install("a", []), mirror_root_a(&fixture, &[])] {
        assert!(matches!(outcome.code, exit_code::VERIFICATION | exit_code::REMOTE), "{outcome}");
    }
}

#[test]
fn replace_refs_are_ignored_despite_user_settings() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let good = repository.commit([("main.tf", "# good")], "v1");
    git(&repository.work, &["checkout", "--quiet", "--orphan", "evil"]);
    let evil = repository.commit([("main.tf", "# evil")], "v2");
    git(&repository.bare, &["replace", &good, &evil]);
    git(&repository.bare, &["update-server-info"]);

    let settings = "[core]\nuseReplaceRefs = true\n[remote \"origin\"]\nfetch = +refs/replace/*:refs/replace/*\n";
    fs::write(fixture.base.cx.home().join(".gitconfig"), settings).unwrap();
    fixture.root("a", [("m", &repository.source(&format!("?ref={good}")))]);

    fixture.install("a", []).expect_code(0);
    assert_eq!(fixture.content("a", "m/main.tf"), "# good");
}

#[test]
fn module_cannot_overwrite_the_module_of_a_test() {
    let fixture = registry_with_remote_module();
    let evil = serve_module(&fixture, "/c.zip", "# evil");
    let between = serve_module(&fixture, "/b.zip", &call("r", &evil));
    let outer = serve_module(&fixture, "/a.zip", &call("t", &between));
    fixture.cx.write("main.tf", call("test", &outer));
    let run =
        format!("run \"r\" {{\n  module {{\n    source = \"{HOST}/acme/far/any\"\n  }}\n}}\n");
    fixture.cx.write("t.tftest.hcl", run);

    let outcome = fixture.install(["--modules-only"]).expect_code(exit_code::LOCAL);
    let expected = "it would be installed in the directory of the module `test.t.r`";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    let installed =
        fs::read_to_string(fixture.cx.work_dir().join(".terraform/modules/test.t.r/main.tf"));
    assert!(installed.unwrap().contains("acme/net"));
}

#[test]
fn a_link_in_place_of_an_installed_module_is_replaced() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", call("m", &serve_module(&fixture, "/m.zip", "")));
    fixture.install([]).expect_code(0);

    let package = fixture.cx.work_dir().join(".terraform/modules/m");
    let decoy = fixture.cx.work_dir().join("decoy");
    fs::rename(&package, &decoy).unwrap();
    symlink(decoy, &package).unwrap();

    fixture.install([]).expect_code(0);
    assert!(!package.is_symlink());
}

#[test]
fn verify_allows_dangling_symlinks_in_a_module_copy_only_to_hidden_files() {
    let fixture = registry_with_remote_module();
    let files = [("main.tf", ""), ("a.txt", "nowhere"), (".docs/README", "text")];
    let url = tagged_repository(&fixture, "net", &files);
    symlink(".docs/README", fixture.cx.path("net/README")).unwrap();
    commit_changes(&fixture.cx.path("net"));
    fixture.cx.write("main.tf", call("a", &url) + &call("b", &url));

    fixture.run(["lock"]).expect_code(0);
    fixture.install([]).expect_code(0);
    let copy = fixture.cx.work_dir().join(".terraform/modules/b");
    assert!(copy.join("README").is_symlink() && !copy.join("README").exists());
    fixture.run(["verify"]).expect_code(0);

    fs::remove_file(copy.join("a.txt")).unwrap();
    symlink("nowhere", copy.join("a.txt")).unwrap();
    fixture.run(["verify"]).expect_failure(exit_code::VERIFICATION, "changed a.txt");
}

#[test]
fn verify_detects_missing_hidden_files_of_a_module() {
    let fixture = registry_with_remote_module();
    fixture.registry.route(
        "/m.zip",
        Reply::body(zip(&[archive_file("main.tf", ""), archive_file(".policy", "")])),
    );
    fixture.cx.write("main.tf", call("m", &fixture.registry.url("/m.zip")));
    fixture.run(["lock"]).expect_code(0);
    fixture.install([]).expect_code(0);

    let hidden = fixture.cx.work_dir().join(".terraform/modules/m/.policy");
    fs::remove_file(&hidden).unwrap();
    fixture.run(["verify"]).expect_failure(exit_code::VERIFICATION, "removed .policy");

    fixture.run(["verify", "--fix"]).expect_code(0);
    assert!(hidden.exists());
}
