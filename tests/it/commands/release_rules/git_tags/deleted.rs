//! A denial outlives its tag, and also covers a tag that a mirror has not fetched.

use insta::assert_snapshot;

use provender_test_support::exit_code;
use provender_test_support::repository::{Repository, git};

use super::{deny, pin, release, vpc};

const DOUBT: &str = "is a denied release";

fn delete_tag(repository: &Repository, tag: &str) {
    for dir in [&repository.work, &repository.bare] {
        git(dir, &["tag", "--delete", tag]);
    }
    repository.publish();
}

#[test]
fn pin_without_a_tag_is_refused_only_if_it_may_be_the_denied_release() {
    let (modules, repository, [_, commit, _]) = vpc();
    git(&repository.work, &["tag", "v1", &commit]);
    git(&repository.work, &["tag", "v2", &commit]);
    delete_tag(&repository, "v1.1.0");

    for (reference, comment, denied, is_refused) in [
        (&*commit, "", "v1.1.0", true),
        (&*commit, "", "= 1.1.0", true),
        (&*commit, "# v1.0.0", "v1.1.0", true),
        (&commit[..10], "", "v1.1.0", true),
        ("v1", "", "v1.1.0", true),
        ("v2", "", "v1.1.0", false),
        ("main", "", "v1.1.0", false),
        (&*commit, "", "v1.2.0", false),
        (&*commit, "", ">= 3", false),
        (&*commit, "# v1.1.0", "v3.0.0", false),
    ] {
        pin(&modules, &repository, reference, comment);
        deny(&modules, denied);

        let outcome = modules.base.run(["lock", "--no-cache"]);
        let result = (outcome.code != 0, outcome.stderr.contains(DOUBT));
        assert_eq!(result, (is_refused, is_refused), "{reference} {comment} {denied}: {outcome}");
    }
}

#[test]
fn cache_remembers_a_deleted_tag_for_a_range() {
    let (modules, repository, [_, commit, _]) = vpc();
    pin(&modules, &repository, &commit, "");
    deny(&modules, "< 1.1");
    modules.base.run(["lock"]).expect_code(0);

    delete_tag(&repository, "v1.1.0");
    deny(&modules, "< 1.2");
    modules.install(".", []).expect_failure(exit_code::NOT_FOUND, "v1.1.0 is denied");
}

#[test]
fn allowed_commit_answers_the_doubt_of_a_mirror_but_lifts_no_denial() {
    let (mut modules, repository, [_, commit, newest]) = vpc();
    modules.base.cx.filter(&commit, "[COMMIT]");
    delete_tag(&repository, "v1.1.0");
    pin(&modules, &repository, &commit, "");
    modules.base.mirror(["--root", "."]).expect_code(0);
    modules.base.cx.write(
        "rules.hcl",
        "deny \"localhost/acme/vpc@v1.1.5\" {}\ndeny \"localhost/acme/vpc@v1.2.0\" {}",
    );
    modules.base.run(["mirror", "verify", "mirror", "--fix", "--config=rules.hcl"]).expect_code(0);

    assert_snapshot!(modules.install(".", ["--mirror=mirror"]), @r#"
    code: 12
    --- stdout
    --- stderr
    error: cannot install module `vpc` (main.tf:1)
      caused by: cannot tell whether `[COMMIT]` is a denied release
      caused by: `localhost:[PORT]/acme/vpc` v1.1.5 is denied (in this mirror), but that tag is missing, and this commit has none

    hint: if it is that release, or you do not know, name another one in `ref`
    hint: if it is no denied release, add `allow "localhost:[PORT]/acme/vpc@[COMMIT]" {}` to the end of the project file
    "#);

    for (commit, code) in [(&commit, 0), (&newest, exit_code::NOT_FOUND)] {
        pin(&modules, &repository, commit, "");
        modules
            .base
            .cx
            .write("provender.hcl", format!("allow \"localhost/acme/vpc@{commit}\" {{}}"));
        modules.install(".", ["--mirror=mirror"]).expect_code(code);
    }
}

#[test]
fn run_that_records_a_range_fetches_the_later_tag_of_a_pin() {
    let (modules, repository, _) = vpc();
    let commit = release(&repository, "nightly", None);
    pin(&modules, &repository, &commit, "");
    modules.base.mirror(["--root", "."]).expect_code(0);

    git(&repository.work, &["tag", "v2.0.0", &commit]);
    repository.publish();
    modules.base.cx.write("rules.hcl", "deny \"localhost/acme/vpc@>= 2\" {}");
    modules.base.mirror(["--root", ".", "--config=rules.hcl"]).expect_code(exit_code::NOT_FOUND);

    let outcome = modules.install(".", ["--no-cache", "--mirror=mirror"]);
    outcome.expect_failure(exit_code::NOT_FOUND, "v2.0.0 is denied");
}
