//! A source cannot move a tag, misname a repository, or have a local one copied.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, edit_json, only_file};
use provender_test_support::fixtures::forged::{CatalogName, Claim, Record, commit_id, contents};
use provender_test_support::fixtures::module_mirror::{
    mirror_dir, mirror_source, registry_with_app_module, repository_catalog, tagged_repository,
};
use provender_test_support::repository::{create_tagged, git};
use provender_test_support::tree;
use serde_json::{Value, json};

use super::Destination;

const SOURCE: &str = "git.example.test/acme/vpc";
const TAG: &str = "refs/tags/v1";
const MAIN: &str = "refs/heads/main";

fn with_repository(stored: Record) -> Destination {
    Destination::new(CatalogName::Repository(SOURCE.to_owned()), &[stored])
}

fn stored() -> Record {
    Record::repository(&[(MAIN, 'a'), (TAG, 'a')], "first")
}

fn refs(ours: &Destination) -> Value {
    contents(&ours.catalog()["entries"][0])["refs"].clone()
}

#[test]
fn ref_that_would_displace_a_tag_is_refused() {
    for forged in [
        &[("refs", 'b')][..],
        &[("refs", 'b'), (MAIN, 'b'), (TAG, 'b')],
        &[("refs/tags", 'b'), (TAG, 'b')],
        &[("refs/tags/v1/x", 'b')],
    ] {
        let ours = with_repository(stored());

        let outcome = ours.copy(&[Record::repository(forged, "second").postdated()]);

        assert_eq!(outcome.code, exit_code::VERIFICATION, "{forged:?}: {outcome}");
        assert_eq!(refs(&ours)[TAG], commit_id('a'), "{forged:?}");
    }
}

#[test]
fn later_state_moves_a_branch_and_adds_a_tag() {
    let ours = with_repository(stored());
    let later = Record::repository(&[(MAIN, 'b'), (TAG, 'a'), ("refs/tags/v2", 'b')], "second");

    ours.copy(&[later.postdated()]).expect_code(0);

    let refs = refs(&ours);
    assert_eq!([&refs[MAIN], &refs["refs/tags/v2"]], [&commit_id('b'); 2]);
    assert_eq!(refs[TAG], commit_id('a'));
}

#[test]
fn tag_of_an_evicted_repository_stays_even_if_the_moved_one_looks_outdated() {
    let ours = with_repository(stored().postdated().claim(Claim::Evicted));

    ours.copy(&[Record::repository(&[(TAG, 'b')], "first")])
        .expect_failure(exit_code::VERIFICATION, "its tag `v1` has moved");

    ours.copy(&[stored()]).expect_code(0);
    assert_eq!(refs(&ours)[TAG], commit_id('a'));
}

#[test]
fn repository_with_a_false_name_does_not_pass_a_deny_block() {
    let ours = Destination::new(CatalogName::Repository(SOURCE.to_owned()), &[]);
    ours.cx.write("rules.hcl", "deny \"git.example.test/acme/**\" {}\n");
    let renamed = stored().edit(|repository| repository["source"] = json!("ok.example.test/a/b"));

    ours.copy_with(&[renamed], "--config rules.hcl")
        .expect_failure(exit_code::VERIFICATION, "has another name than its catalog");

    assert_eq!(ours.packages(), []);
}

#[test]
fn repair_reads_no_repository_on_this_machine() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "# public")]);
    mirror_source(&fixture, &url, &[]).expect_code(0);

    let private = fixture.cx.path("private");
    create_tagged(&private, &[("main.tf", "# private")]);
    let commit = git(&private, &["rev-parse", "HEAD"]);

    // A transfer takes the URLs and the refs of a repository as its source states them.
    edit_json(&only_file(&mirror_dir(&fixture).join("catalogs/git"), ".json"), |catalog| {
        let repository = &mut catalog["entries"][0]["contents"]["repository"];
        repository["urls"] = json!([format!("file://{}", private.display())]);
        repository["refs"] = json!({ TAG: commit });
    });
    tree::remove_path(&only_file(&mirror_dir(&fixture), ".bundle"));
    let before = bundles(&fixture);

    let outcome = fixture.run(["mirror", "verify", "mirror", "--fix"]);

    assert!(outcome.code != 0 && outcome.stderr.contains("does not know the URL"), "{outcome}");
    assert_eq!(bundles(&fixture), before);
}

fn bundles(fixture: &Fixture) -> Value {
    repository_catalog(fixture, "/net").unwrap()["bundles"].clone()
}
