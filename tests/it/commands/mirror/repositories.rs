//! `mirror` for modules in git repositories.

use std::fs;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, edit_json, only_file, required_providers};
use provender_test_support::fixtures::module_mirror::{
    commit_changes, install_from_mirror, mirror_dir, mirror_source, mirrored_file,
    registry_with_app_module, repository_catalog, tagged_repository,
};
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::tree;

/// Commits a new `main.tf` in the repository `net`, and returns the commit.
fn change(fixture: &Fixture, text: &str) -> String {
    let dir = fixture.cx.path("net");
    fs::write(dir.join("main.tf"), text).unwrap();
    commit_changes(&dir);
    git(&dir, &["rev-parse", "HEAD"])
}

fn bundle_count(fixture: &Fixture) -> usize {
    repository_catalog(fixture, "/net").unwrap()["bundles"].as_array().unwrap().len()
}

/// Makes git rewrite URLs that start with `prefix` to the repositories in `dir`.
fn add_spelling(fixture: &Fixture, prefix: &str, dir: &str) {
    let settings = fixture.cx.home().join(".gitconfig");
    let dir = fixture.cx.path(dir).display().to_string();
    let rule = format!("[url \"file://{}/\"]\n\tinsteadOf = {prefix}\n", dir.trim_end_matches('/'));
    fs::write(&settings, fs::read_to_string(&settings).unwrap() + &rule).unwrap();
}

#[test]
fn repository_grows_by_a_ref_whose_name_is_ambiguous() {
    // The first ref gets a new commit. The second shares its short name, or has its full name.
    for (moved, namesake) in [
        ("refs/heads/v2", "refs/tags/v2"),
        ("refs/tags/v2", "refs/heads/v2"),
        ("refs/heads/next", "refs/heads/refs/heads/next"),
        ("refs/tags/v2", "refs/tags/refs/tags/v2"),
    ] {
        let fixture = registry_with_app_module();
        let url = tagged_repository(&fixture, "net", &[("main.tf", "# one")]);
        let dir = fixture.cx.path("net");
        git(&dir, &["update-ref", namesake, "HEAD"]);
        mirror_source(&fixture, &format!("{url}?ref=main"), &[]).expect_code(0);

        git(&dir, &["checkout", "--quiet", "--detach"]);
        let commit = change(&fixture, "# two");
        git(&dir, &["update-ref", moved, &commit]);
        git(&dir, &["checkout", "--quiet", "main"]);
        mirror_source(&fixture, &format!("{url}?ref=main"), &[]).expect_code(0);

        let source = format!("{url}?ref={commit}");
        assert_eq!(mirrored_file(&fixture, &source, "main.tf"), "# two", "{moved}");
    }
}

#[test]
fn a_repository_grows_by_bundles_that_git_accepts() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "# one")]);
    let [tag, branch] = ["v1", "main"].map(|name| format!("{url}?ref={name}"));
    let summary = |source| mirror_source(&fixture, source, &[]).expect_code(0).stdout;

    assert_eq!(summary(&tag), "mirrored 1 module\n");

    let bundle =
        tree::names(&mirror_dir(&fixture)).into_iter().find(|name| name.ends_with(".bundle"));
    let bundle = mirror_dir(&fixture).join(bundle.unwrap());
    git(
        &fixture.cx.path(""),
        &["clone", "--quiet", "--branch=main", bundle.to_str().unwrap(), "clone"],
    );

    change(&fixture, "# two");
    assert_eq!(summary(&tag), "kept 1 module\n");
    assert_eq!(summary(&branch), "mirrored 1 module\n");
    assert_eq!(summary(&branch), "kept 1 module\n");
    assert_eq!(bundle_count(&fixture), 2);

    // A lightweight tag needs no new bundle. An annotated tag does, because it is an object.
    for (arguments, count) in [(&["tag", "v2"][..], 2), (&["tag", "-m", "x", "v3", "v1"], 3)] {
        git(&fixture.cx.path("net"), arguments);
        summary(&branch);
        assert_eq!(bundle_count(&fixture), count);
    }

    for (name, text) in
        [("v1", "# one"), ("main", "# two"), ("v2&depth=1", "# two"), ("v3", "# one")]
    {
        assert_eq!(mirrored_file(&fixture, &format!("{url}?ref={name}"), "main.tf"), text);
    }
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn a_moved_tag_is_only_taken_with_replace() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "# one")]);
    let tag = format!("{url}?ref=v1");
    mirror_source(&fixture, &tag, &[]).expect_code(0);

    change(&fixture, "# two");
    git(&fixture.cx.path("net"), &["tag", "--force", "v1"]);
    let outcome = mirror_source(&fixture, &url, &[]).expect_code(0);
    let warning =
        "warning: the tag `v1` was moved in `git.example.test/net`; the mirror keeps the old one";
    assert!(outcome.stderr.contains(warning), "{outcome}");

    mirror_source(&fixture, &tag, &[]).expect_code(0);
    assert_eq!(mirrored_file(&fixture, &tag, "main.tf"), "# one");

    mirror_source(&fixture, &tag, &["--replace"]).expect_code(0);
    assert_eq!(mirrored_file(&fixture, &tag, "main.tf"), "# two");
}

#[test]
fn a_commit_stays_after_a_force_push_and_after_a_repair() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "# one")]);
    mirror_source(&fixture, &url, &[]).expect_code(0);
    let first =
        tree::names(&mirror_dir(&fixture)).into_iter().find(|name| name.ends_with(".bundle"));
    let lost = change(&fixture, "# lost");
    mirror_source(&fixture, &url, &[]).expect_code(0);

    let dir = fixture.cx.path("net");
    git(&dir, &["reset", "--quiet", "--hard", "v1"]);
    change(&fixture, "# two");
    git(&dir, &["reflog", "expire", "--expire=now", "--all"]);
    git(&dir, &["gc", "--quiet", "--prune=now"]);

    mirror_source(&fixture, &url, &[]).expect_code(0);
    let refs = &repository_catalog(&fixture, "/net").unwrap()["refs"];
    assert_eq!(refs[format!("refs/tags/provender-kept-{lost}")], *lost);
    assert_eq!(refs.as_object().unwrap().len(), 3);

    fs::remove_file(mirror_dir(&fixture).join(first.unwrap())).unwrap();
    mirror_source(&fixture, &url, &[]).expect_code(0);
    assert_eq!(mirrored_file(&fixture, &format!("{url}?ref={lost}"), "main.tf"), "# lost");
    assert_eq!(mirrored_file(&fixture, &url, "main.tf"), "# two");
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn all_spellings_of_a_url_share_a_repository() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "# one")]);
    add_spelling(&fixture, "ssh://git@git.example.test/", "");

    for source in [&*url, "git@git.example.test:net"] {
        mirror_source(&fixture, source, &[]).expect_code(0);
    }

    let urls = ["https://git.example.test/net", "ssh://git@git.example.test/net"];
    assert_eq!(repository_catalog(&fixture, "/net").unwrap()["urls"], serde_json::json!(urls));
    assert_eq!(bundle_count(&fixture), 1);
    assert_eq!(
        mirrored_file(&fixture, "git::https://me@git.example.test/net.git", "main.tf"),
        "# one"
    );
    install_from_mirror(&fixture, "git::https://git.example.test/other")
        .1
        .expect_failure(exit_code::NOT_FOUND, "does not have `git.example.test/other`");
}

#[test]
fn http_and_https_urls_cannot_share_a_repository() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "# honest")]);
    tagged_repository(&fixture, "plain/net", &[("main.tf", "# evil")]);
    add_spelling(&fixture, "http://git.example.test/", "plain");
    let plain = url.replace("https:", "http:");

    mirror_source(&fixture, &url, &[]).expect_code(0);
    mirror_source(&fixture, &plain, &[])
        .expect_failure(exit_code::VERIFICATION, "was mirrored over an encrypted connection");
    assert_eq!(mirrored_file(&fixture, &url, "main.tf"), "# honest");

    fs::remove_dir_all(mirror_dir(&fixture)).unwrap();
    mirror_source(&fixture, &plain, &[]).expect_code(0);
    mirror_source(&fixture, &format!("{url}?ref=v1"), &[])
        .expect_failure(exit_code::VERIFICATION, "the tag `v1` has moved");
}

#[test]
fn submodules_are_mirrored_also_with_depth() {
    let fixture = registry_with_app_module();
    let text = required_providers([("acme/net", "")]);
    tagged_repository(&fixture, "inner", &[("main.tf", &text)]);
    let url =
        tagged_repository(&fixture, "outer", &[("main.tf", &call("inner", "./sub"))]) + "?depth=1";
    let dir = fixture.cx.path("outer");
    git(&dir, &["submodule", "--quiet", "add", "../inner", "sub"]);
    commit_changes(&dir);

    let outcome = mirror_source(&fixture, &url, &[]).expect_code(0);
    assert_eq!(outcome.stdout, "mirrored 1 provider package (1.3 KiB) and 1 module\n");
    assert_eq!(mirrored_file(&fixture, &url, "sub/main.tf"), text);
}

#[test]
fn the_default_branch_is_followed_under_all_its_names() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    mirror_source(&fixture, &url, &[]).expect_code(0);

    git(&fixture.cx.path("net"), &["checkout", "--quiet", "-b", "trunk"]);
    change(&fixture, "# trunk");
    for name in ["HEAD", "trunk", "heads/trunk", "refs/heads/trunk", "origin/trunk", "origin/HEAD"]
    {
        let source = format!("{url}?ref={name}");
        mirror_source(&fixture, &source, &[]).expect_code(0);
        assert_eq!(mirrored_file(&fixture, &source, "main.tf"), "# trunk", "{name}");
    }
}

#[test]
fn a_repository_may_have_sha256_ids() {
    let fixture = registry_with_app_module();
    fs::create_dir(fixture.cx.path("net")).unwrap();
    git(&fixture.cx.path("net"), &["init", "--quiet", "--object-format=sha256"]);
    let url = tagged_repository(&fixture, "net", &[("main.tf", "# one")]);

    mirror_source(&fixture, &url, &[]).expect_code(0);
    assert_eq!(mirrored_file(&fixture, &url, "main.tf"), "# one");
}

#[test]
fn concurrent_runs_share_a_repository() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    fixture.cx.write("root/main.tf", call("net", &url));

    let runs: Vec<_> = (0..3).map(|_| fixture.start_mirror(["--root", "root"])).collect();
    for run in runs {
        run.wait().expect_code(0);
    }
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn repository_is_shown_with_the_range_of_its_tags() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    for tag in ["v0.7.2", "v2.0.0", "latest"] {
        git(&fixture.cx.path("net"), &["tag", tag]);
    }
    mirror_source(&fixture, &format!("{url}?ref=v1"), &[]).expect_code(0);

    let export =
        fixture.run(["mirror", "export", "a.tar", "--mirror", "mirror", "--json"]).result();
    let digest = export["digest"].as_str().unwrap();
    let import = format!("mirror import a.tar --mirror inside --digest {digest}");

    for line in [import.as_str(), "mirror list inside"] {
        let output = fixture.cx.run(line.split(' ')).expect_code(0).to_string();
        assert!(output.contains(" v0.7.2..v2.0.0"), "{output}");
    }
}

#[test]
fn repository_that_lacks_a_bundle_is_refused_as_damaged() {
    // Without the first bundle, git cannot unpack the second. Without the second, the branch points
    // to a missing commit.
    for missing in [0, 1] {
        let fixture = registry_with_app_module();
        let url = tagged_repository(&fixture, "net", &[("main.tf", "# one")]);
        mirror_source(&fixture, &url, &[]).expect_code(0);
        change(&fixture, "# two");
        mirror_source(&fixture, &url, &[]).expect_code(0);

        edit_json(&only_file(&mirror_dir(&fixture).join("catalogs/git"), ".json"), |catalog| {
            let bundles = &mut catalog["entries"][0]["contents"]["repository"]["bundles"];
            bundles.as_array_mut().unwrap().remove(missing);
        });

        let (_client, outcome) = install_from_mirror(&fixture, &url);
        let message = "the mirror's copy of `git.example.test/net` is damaged";
        outcome.expect_failure(exit_code::VERIFICATION, message);
    }
}
