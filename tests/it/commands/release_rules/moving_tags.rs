//! A tag that moves, such as `v1`, is judged as the release that it points to.

use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::repository::{Repository, git};

use super::tags::{LONG_AGO, deny, release, vpc};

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
