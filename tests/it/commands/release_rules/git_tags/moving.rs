//! A tag that moves, such as `v1`, is judged as the release that it points to.

use provender_test_support::exit_code;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::repository::{Repository, git};

use super::{LONG_AGO, deny, release, vpc};

const LOCK: &str = ".provender.lock.hcl";

fn move_tag(repository: &Repository, tag: &str, commit: &str) {
    git(&repository.work, &["tag", "--force", tag, commit]);
    repository.publish();
}

fn use_ref(modules: &ModuleFixture, repository: &Repository, reference: &str) {
    modules.root(".", [("vpc", &repository.source(&format!("?ref={reference}")))]);
}

#[test]
fn short_tag_is_judged_by_the_longest_tag_of_its_series() {
    let (modules, repository, [_, middle, _]) = vpc();
    let own = release(&repository, "v1.3", Some(LONG_AGO));
    for tag in ["v1", "dns/v1", "dns/v1.7.0"] {
        move_tag(&repository, tag, &middle);
    }
    git(&repository.work, &["branch", "v2", &own]);
    repository.publish();

    for (reference, denied, is_refused) in [
        ("v1", "1.1.0", true),
        ("v1", "< 1.1.0", false),
        ("v1", "1.7.0", false),
        ("dns/v1", "1.7.0", true),
        ("dns/v1", "1.1.0", false),
        ("v1.1.0", "1.7.0", false),
        // No longer tag has this commit, so the tag is a release of its own.
        ("v1.3", "1.3.0", true),
        // A branch is no release.
        ("v2", ">= 1.3", false),
    ] {
        use_ref(&modules, &repository, reference);
        deny(&modules, denied);

        let outcome = modules.base.run(["lock"]);
        assert_eq!(outcome.code != 0, is_refused, "{reference}, without {denied}: {outcome}");
    }
}

#[test]
fn moving_tag_waits_for_the_minimum_age_unless_it_is_locked() {
    let (modules, repository, [_, _, old]) = vpc();
    let cx = &modules.base.cx;
    move_tag(&repository, "v1", &old);
    use_ref(&modules, &repository, "v1");
    cx.write("provender.hcl", "min_age = \"7d\"");
    cx.run(["lock"]).expect_code(0);

    let new = release(&repository, "v1.3.0", None);
    move_tag(&repository, "v1", &new);
    let outcome = cx.run(["lock", "--upgrade"]);
    assert!(cx.read(LOCK).contains(&old), "{outcome}");

    cx.run(["lock", "--upgrade", "--min-age", "0d"]).expect_code(0);
    assert!(cx.read(LOCK).contains(&new));
    cx.run(["install", "--locked"]).expect_code(0);
    cx.run(["check"]).expect_code(0);
}

#[test]
fn cache_keeps_the_tags_of_a_mirror_from_other_projects() {
    let (modules, repository, [old, _, new]) = vpc();
    let cx = &modules.base.cx;
    let source = repository.source("?ref=v1");
    for dir in ["mirrored", "online", "offline"] {
        modules.root(dir, [("vpc", &source)]);
    }

    move_tag(&repository, "v1", &old);
    cx.run(["mirror", "--no-cache", "--root", "mirrored", "--to", "theirs"]).expect_code(0);
    move_tag(&repository, "v1", &new);
    modules.install("online", []).expect_code(0);
    modules.install("mirrored", ["--mirror", "../theirs"]).expect_code(0);

    cx.run(["lock", "-C", "offline", "--offline"]).expect_code(0);
    assert!(cx.read(&format!("offline/{LOCK}")).contains(&new));
}

#[test]
fn moving_tag_stays_at_its_locked_commit() {
    for reference in ["v1", "refs/tags/v1", "stable", "v1&depth=1"] {
        let (modules, repository, [_, locked, newer]) = vpc();
        modules.serve_smart_http();
        let move_tags = |commit| ["v1", "stable"].map(|tag| move_tag(&repository, tag, commit));
        move_tags(&locked);
        use_ref(&modules, &repository, reference);
        modules.base.run(["lock"]).expect_code(0);

        move_tags(&newer);
        modules.install(".", ["--locked", "--no-cache"]).expect_code(0);
        assert_eq!(modules.content(".", "vpc/main.tf").trim(), "# v1.1.0", "{reference}");
        modules.base.run(["check", "--no-cache"]).expect_code(0);
    }
}

#[test]
fn check_accepts_only_an_ancestor_or_a_release_for_a_moving_tag() {
    let (modules, repository, [old, ..]) = vpc();
    let locked = release(&repository, "nightly", None);
    move_tag(&repository, "v1", &locked);
    use_ref(&modules, &repository, "v1");
    modules.base.run(["lock"]).expect_code(0);

    move_tag(&repository, "v1", &old);
    assert_ne!(modules.base.run(["check", "--no-cache"]).code, 0);

    move_tag(&repository, "v1.3.0", &locked);
    modules.base.run(["check", "--no-cache"]).expect_code(0);
}

#[test]
fn branch_is_no_release_unless_it_has_the_name_of_a_denied_tag() {
    let (modules, repository, [.., newest]) = vpc();
    for branch in ["release/1.5.0", "v1.2.0"] {
        let refspec = format!("{newest}:refs/heads/{branch}");
        git(&repository.work, &["push", &repository.bare.to_string_lossy(), &refspec]);
    }
    repository.publish();
    use_ref(&modules, &repository, "release/1.5.0");
    modules.base.run(["lock"]).expect_code(0);

    // The download has shown that it is a branch.
    deny(&modules, ">= 1.2");
    modules.install(".", ["--offline"]).expect_code(0);
    modules.base.run(["verify"]).expect_code(0);

    use_ref(&modules, &repository, "origin/v1.2.0");
    modules.install(".", []).expect_failure(exit_code::NOT_FOUND, "v1.2.0 is denied");
}
