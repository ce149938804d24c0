use jiff::Timestamp;

use provender_foundation::address::{ModuleAddr, Tool};
use provender_packages::report::PolicyOutcome;
use provender_settings::{ProjectFile, ReleaseRules};

use super::record_skipped;
use super::{MirrorRules, check_denied};

use crate::catalog::{ModulePackage, ModuleRelease, repository_id};
use crate::{Catalog, CatalogId, Entry, EntryContents, RecordedRules, Status};

const ADDR: &str = "example.test/acme/app/any";

fn rules(text: &str) -> ReleaseRules {
    ProjectFile::parse(text, "provender.hcl").unwrap().rules
}

fn day(day: u8) -> Timestamp {
    format!("2026-03-{day:02}T12:00:00Z").parse().unwrap()
}

fn denied(reason: &str) -> Status {
    Status::Denied { reason: Some(reason.to_owned()) }
}

fn held_back(until: u8) -> Status {
    Status::HeldBack { until: Some(day(until)) }
}

/// Version 1.0.0, which has a package unless it is held back.
fn entry(status: Status) -> Entry {
    let package = serde_json::json!({ "sha256": "0".repeat(64), "size": 1 });
    let package: ModulePackage = serde_json::from_value(package).unwrap();
    let package = (!matches!(status, Status::HeldBack { .. })).then_some(package);
    let release = ModuleRelease { version: "1.0.0".parse().unwrap(), released: None, package };
    Entry::with_status(EntryContents::Module(release), status)
}

fn catalog(status: Option<Status>) -> Catalog {
    let addr = ModuleAddr::parse(ADDR, Tool::Tofu).unwrap();
    let mut catalog = Catalog::new(CatalogId::Module(addr));
    if let Some(status) = status {
        crate::testing::insert(&mut catalog, &entry(status));
    }
    catalog
}

fn status(catalog: &Catalog) -> Option<Status> {
    catalog.entries().next().map(|entry| entry.status().clone())
}

/// Records the blocks in `text` in a mirror that has no rules yet.
fn record(catalog: &mut Catalog, text: &str) -> Vec<PolicyOutcome> {
    let named = rules(text);
    let recorded = RecordedRules::default().updated(&RecordedRules::default(), &named).unwrap();
    MirrorRules::recording(&recorded, &named).apply(catalog)
}

#[test]
fn last_matching_rule_decides_the_status() {
    let deny = format!("deny \"{ADDR}\" {{ reason = \"new\" }}\n");
    let allow = format!("allow \"{ADDR}@1.0.0\" {{}}\n");
    let pruned = Status::Pruned { at: day(1) };

    for (text, before, after) in [
        (deny.clone(), Status::Listed, Some(denied("new"))),
        (deny.clone(), pruned.clone(), Some(denied("new"))),
        (deny.clone(), held_back(1), Some(denied("new"))),
        (deny.clone(), denied("old"), Some(denied("new"))),
        (deny.clone(), denied("new"), Some(denied("new"))),
        (String::new(), denied("old"), Some(denied("old"))),
        (format!("deny \"{ADDR}@2.0.0\" {{}}\n"), Status::Listed, Some(Status::Listed)),
        (format!("{allow}{deny}"), Status::Listed, Some(denied("new"))),
        (format!("{deny}{allow}"), denied("old"), Some(Status::Listed)),
        (allow.clone(), pruned.clone(), Some(pruned)),
        (allow, held_back(1), None),
    ] {
        let mut catalog = catalog(Some(before.clone()));
        let outcomes = record(&mut catalog, &text);

        assert_eq!(status(&catalog), after, "{text}{before:?}");
        assert_eq!(outcomes.is_empty(), Some(&before) == after.as_ref(), "{text}{before:?}");
    }
}

#[test]
fn recorded_allow_block_lifts_no_denial_that_arrives_later() {
    let named = rules(&format!("deny \"**\" {{}}\nallow \"{ADDR}\" {{}}"));
    let recorded = RecordedRules::default().updated(&RecordedRules::default(), &named).unwrap();

    let mut catalog = catalog(Some(denied("by the source")));
    assert!(MirrorRules::new(&recorded).apply(&mut catalog).is_empty());
    assert_eq!(status(&catalog), Some(denied("by the source")));
}

#[test]
fn blocks_decide_about_tags_and_take_no_branch_for_a_release() {
    let commit = "1".repeat(40);
    let refs = ["heads/v1.5.0", "tags/v1.0.0", "tags/v2.0.0"];
    let refs: serde_json::Map<_, _> =
        refs.iter().map(|name| (format!("refs/{name}"), commit.clone().into())).collect();
    let repository = serde_json::json!({ "source": "git.test/a/b", "refs": refs, "bundles": [] });
    let entry = serde_json::json!({
        "tags": { "denied": { "v2.0.0": "stored" } },
        "contents": { "repository": repository },
    });

    for (text, expected) in [
        ("", "v2.0.0"),
        ("deny \"git.test/a/b@< 2\" {}", "v1.0.0 v2.0.0"),
        ("allow \"git.test/a/b@v2.0.0\" {}", ""),
        ("deny \"**\" {}\nallow \"git.test/a/b@< 2\" {}", "HEAD v1.5.0 v2.0.0"),
    ] {
        let mut catalog = Catalog::new(repository_id("https://git.test/a/b").unwrap());
        crate::testing::insert(&mut catalog, &serde_json::from_value(entry.clone()).unwrap());
        record(&mut catalog, text);

        let denied: Vec<_> = catalog.tag_statuses().denied.into_keys().collect();
        assert_eq!(denied.join(" "), expected, "{text}");
        assert!(record(&mut catalog, text).is_empty(), "{text}");
    }
}

#[test]
fn skipped_versions_never_replace_entries_with_packages() {
    for (before, skipped, after, is_reported) in [
        (None, Some(held_back(20)), Some(held_back(20)), true),
        (None, Some(denied("new")), Some(denied("new")), true),
        (Some(held_back(15)), Some(held_back(20)), Some(held_back(20)), true),
        (Some(Status::Listed), Some(held_back(20)), Some(Status::Listed), false),
        (Some(denied("old")), Some(held_back(20)), Some(denied("old")), false),
        (Some(denied("old")), Some(denied("old")), Some(denied("old")), true),
        (Some(held_back(11)), None, Some(held_back(11)), false),
        (Some(held_back(10)), None, None, false),
    ] {
        let case = format!("{before:?}, {skipped:?}");
        let mut catalog = catalog(before);
        let outcomes = record_skipped(&mut catalog, skipped.map(entry).as_slice(), day(10));

        assert_eq!((status(&catalog), !outcomes.is_empty()), (after, is_reported), "{case}");
    }
}

#[test]
fn only_an_allow_block_overrides_a_stored_denial() {
    let id = entry(Status::Listed).id();
    for (stored, text, is_refused) in [
        (None, String::new(), false),
        (Some(held_back(1)), String::new(), false),
        (Some(denied("old")), String::new(), true),
        (Some(denied("old")), format!("allow \"{ADDR}@2.0.0\" {{}}\n"), true),
        (Some(denied("old")), format!("allow \"{ADDR}\" {{}}\n"), false),
    ] {
        let result = check_denied(&catalog(stored.clone()), &id, &rules(&text));
        assert_eq!(result.is_err(), is_refused, "{text}{stored:?}");
    }
}
