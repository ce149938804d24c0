//! Git modules are fetched without their history, and names resolve as in a complete clone.

use std::fs;

use provender_foundation::fs::file_names;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::repository::{Repository, git};

/// A repository on the disk, which can send single commits.
fn local_repository(fixture: &ModuleFixture) -> Repository {
    let repository = fixture.repository("net");
    let url = url::Url::from_file_path(&repository.work).unwrap();
    Repository { url: format!("git::{url}"), ..repository }
}

#[track_caller]
fn assert_installs(fixture: &ModuleFixture, repository: &Repository, query: &str, content: &str) {
    fixture.root("a", [("x", &repository.source(query))]);
    fixture.install("a", ["--no-cache"]).expect_code(0);
    assert_eq!(fixture.content("a", "x/main.tf"), content, "{query}");
}

#[test]
fn tags_branches_and_their_commits_need_no_history() {
    let fixture = ModuleFixture::new();
    let net = local_repository(&fixture);
    net.commit([("main.tf", "# lost")], "v0");
    let lost = git(&net.work, &["rev-parse", "HEAD:main.tf"]);
    let tagged = net.commit([("main.tf", "# one")], "v1");
    git(&net.work, &["tag", "--annotate", "-m", "x", "annotated"]);
    git(&net.work, &["branch", "release/1"]);
    net.commit([("main.tf", "# two")], "v2");

    // A complete clone fails without this file.
    fs::remove_file(net.work.join(".git/objects").join(&lost[..2]).join(&lost[2..])).unwrap();

    for reference in ["v1", "annotated", "refs/tags/v1", "release/1", &tagged] {
        assert_installs(&fixture, &net, &format!("?ref={reference}"), "# one");
    }
    assert_installs(&fixture, &net, "", "# two");

    fixture.root("b", [("x", &net.source("?ref=v2~1"))]);
    assert_ne!(fixture.install("b", []).code, 0);
}

#[test]
fn ambiguous_names_resolve_as_in_a_complete_clone() {
    let fixture = ModuleFixture::new();
    let net = local_repository(&fixture);
    let first = net.commit([("main.tf", "# one")], "both");
    let untagged = net.commit([("main.tf", "# two")], "gone");
    git(&net.work, &["tag", "--delete", "gone"]);
    fs::write(net.work.join("main.tf"), "# three").unwrap();
    git(&net.work, &["commit", "--quiet", "--all", "-m", "three"]);
    for branch in ["both", &first[..8]] {
        git(&net.work, &["branch", branch]);
    }
    git(&net.work, &["tag", "main", &first]);

    for (reference, content) in [
        ("both", "# one"),
        ("refs/tags/both", "# one"),
        ("origin/both", "# three"),
        ("main", "# three"),
        (&first[..8], "# one"),
        (&untagged, "# two"),
    ] {
        assert_installs(&fixture, &net, &format!("?ref={reference}"), content);
    }
}

#[test]
fn locked_commit_of_a_moved_branch_is_installed() {
    let fixture = ModuleFixture::new();
    let net = local_repository(&fixture);
    net.commit([("main.tf", "# one")], "v1");
    fixture.root("a", [("x", &net.source("?ref=main"))]);
    fixture.base.cx.run(["lock", "-C", "a", "--no-cache"]).expect_code(0);

    net.commit([("main.tf", "# two")], "v2");

    assert_installs(&fixture, &net, "?ref=main", "# one");
}

#[test]
fn every_call_follows_a_branch_that_has_left_the_cached_commit() {
    let fixture = ModuleFixture::new();
    let net = local_repository(&fixture);
    let source = net.source("?ref=main");

    // `b` finds the cached commit confirmed, and `c` finds it outdated.
    for (root, content, tag) in
        [("a", "# 1", Some("v1")), ("b", "# 1", None), ("c", "# 2", Some("v2"))]
    {
        if let Some(tag) = tag {
            net.commit([("main.tf", content), (".hidden", "")], tag);
        }
        fixture.root(root, [("x", &source), ("y", &source), ("z", &source)]);
        fixture.install(root, []).expect_code(0);

        for (key, is_first_use) in [("x", true), ("y", false), ("z", false)] {
            assert_eq!(fixture.content(root, &format!("{key}/main.tf")), content, "{root} {key}");
            assert_eq!(fixture.installed(root, key).join(".hidden").exists(), is_first_use);
        }
        let mut names = file_names(&fixture.installed(root, "")).unwrap();
        names.sort();
        assert_eq!(names, [".provender", "modules.json", "x", "y", "z"]);
    }
}
