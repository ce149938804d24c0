use std::sync::Arc;

use provender_configuration::lockfile::{LockedModule, ModuleLock, ProviderLock, ProviderLocks};
use provender_foundation::address::{ModuleSource, PackageSubdir, Tool};
use provender_foundation::hash::{CommitId, ModuleHash, PackageHash, PackageIdentity};
use provender_foundation::version::{VersionConstraints, VersionTag};
use provender_project::DependencyRelease;

use super::verify::has_same_files;
use super::{Partner, Promotion, select_for_promotion};
use crate::candidates::dependency::{Dependency, Selection};
use crate::candidates::resolution::ResolvedDependencies;
use crate::candidates::target::UpgradeTarget;
use crate::candidates::testing::{MODULE, PROVIDER, call, downloaded, module, own, provider};

fn commit(digit: char) -> CommitId {
    digit.to_string().repeat(40).parse().unwrap()
}

fn hash(letter: char) -> PackageHash {
    format!("h1:{letter}").parse().unwrap()
}

fn git_source(reference: &str) -> String {
    format!("git::https://h.test/net.git?ref={reference}")
}

fn entry(source: &str, identity: PackageIdentity, files: char) -> LockedModule {
    LockedModule {
        source: ModuleSource::parse(source, Tool::Terraform).unwrap().id(),
        version: None,
        identity,
        hash: ModuleHash { visible: hash(files), all: hash(files) },
        exact_hash: None,
        directory: PackageSubdir::root(),
    }
}

/// The partner `qa`, with [`PROVIDER`] at 1.9.0 and with these module calls.
fn partner<'k>(calls: impl IntoIterator<Item = (&'k str, LockedModule)>) -> Partner {
    let lock = ProviderLock {
        version: "1.9.0".parse().unwrap(),
        constraints: VersionConstraints::default(),
        hashes: Vec::new(),
    };
    let mut providers = ProviderLocks::default();
    providers.providers.insert(PROVIDER.parse().unwrap(), Arc::new(lock));

    let calls = calls.into_iter().map(|(key, entry)| (key.parse().unwrap(), entry));
    let modules = ModuleLock { calls: calls.collect() };
    Partner::new("qa".to_owned(), providers, Some(&modules), Tool::Terraform)
}

/// What a promotion from `partner` does with `dependency`, and why.
fn outcome(partner: &Partner, mut dependency: Dependency) -> String {
    partner.set_target(&mut dependency);
    match &dependency.promotion {
        Promotion::Skip => "skipped".to_owned(),
        Promotion::Take(version) => {
            assert_eq!(dependency.target, UpgradeTarget::Exactly(version.clone()));
            format!("takes {version}")
        }
        Promotion::Keep(reason) => {
            assert_eq!(dependency.selection, Selection::IfNeeded);
            format!("stays: {}", reason.describe("qa"))
        }
    }
}

#[test]
fn promotion_selects_what_the_partner_has_or_the_user_names() {
    use Selection::{Excepted, IfNeeded, Selected};

    let net = provider("1.0.0", Vec::new());
    let added = Dependency { locked: None, ..net.clone() };
    let vpc = module("vpc", "1.0.0", own("a", ""));
    let named =
        Dependency { target: UpgradeTarget::Exactly("1.2.0".parse().unwrap()), ..vpc.clone() };

    let qa = partner([]);
    let mut before = ResolvedDependencies::default();
    before.dependencies.insert(vpc.id.clone(), vpc.clone().into());

    for (case, dependency, partner, selection, expected) in [
        ("the partner has it", &net, Some(&qa), Selected, Selected),
        ("there is no partner", &net, None, Selected, IfNeeded),
        ("the partner lacks it", &vpc, Some(&qa), Selected, IfNeeded),
        ("the user names its version", &named, Some(&qa), Selected, Selected),
        ("the user names another package", &net, Some(&qa), IfNeeded, IfNeeded),
        ("a promoted module adds it", &added, Some(&qa), IfNeeded, Selected),
        ("it is excepted", &added, Some(&qa), Excepted, Excepted),
    ] {
        let mut dependency = Dependency { selection, ..dependency.clone() };
        select_for_promotion(&mut dependency, partner, &before);
        assert_eq!(dependency.selection, expected, "{case}");
    }
}

#[test]
fn promotion_takes_the_partners_version_unless_that_is_a_downgrade() {
    let older = "stays: `qa` has the older version 1.9.0";

    for (current, is_locked, text, expected) in [
        ("1.0.0", true, "~> 1.0", "takes 1.9.0"),
        ("1.0.0", true, "1.0.0", "takes 1.9.0"),
        ("0.9.0", true, "~> 0.9", "takes 1.9.0"),
        ("1.9.0", true, "~> 1.0", "takes 1.9.0"),
        ("1.10.0", true, "~> 1.0", older),
        ("1.0.0", true, ">= 1.10", older),
        // Without a lock entry, the current version is only what `lock` would select.
        ("1.10.0", false, "~> 1.0", "takes 1.9.0"),
        ("1.10.0", false, ">= 1.10", older),
    ] {
        let mut dependency = provider(current, vec![own("a", text)]);
        if !is_locked {
            dependency.locked = None;
        }
        let actual = outcome(&partner([]), dependency);
        assert_eq!(actual, expected, "{current} with `{text}`, locked: {is_locked}");
    }
}

#[test]
fn unselected_dependency_is_promoted_only_if_it_has_to_move() {
    let named = UpgradeTarget::Exactly("1.2.0".parse().unwrap());

    for (selection, target, required, expected) in [
        (Selection::IfNeeded, UpgradeTarget::Compatible, ">= 1.0", "skipped"),
        (Selection::IfNeeded, UpgradeTarget::Compatible, ">= 1.2", "takes 1.9.0"),
        (Selection::Excepted, UpgradeTarget::Compatible, ">= 1.2", "skipped"),
        (Selection::Selected, named, ">= 1.0", "skipped"),
    ] {
        let dependency = provider("1.0.0", vec![downloaded("m", required)]);
        let actual = outcome(&partner([]), Dependency { target, selection, ..dependency });
        assert_eq!(actual, expected, "{selection:?}, `{required}`");
    }
}

#[test]
fn module_takes_the_version_of_the_partners_closest_call() {
    let several = "stays: `qa` has several versions: `1.2.0`, `1.9.0`";
    let excluded = "stays: the module that calls it excludes 1.9.0";

    for (key, constraint, calls, expected) in [
        ("vpc", own("a", ""), "", "skipped"),
        ("vpc", own("a", ""), "net=1.9.0", "takes 1.9.0"),
        ("vpc", own("a", ""), "vpc=1.2.0 net=1.9.0", "takes 1.2.0"),
        ("eu.vpc", own("a", ""), "us.vpc=1.2.0 net=1.9.0", "takes 1.2.0"),
        ("vpc", own("a", ""), "one=1.9.0 two=1.9.0", "takes 1.9.0"),
        ("vpc", own("a", ""), "one=1.2.0 two=1.9.0", several),
        // `app` has a lock entry, so `app.vpc` is a call in a downloaded module.
        ("vpc", own("a", ""), "app=1.2.0 app.vpc=1.9.0", "takes 1.2.0"),
        ("db.net", downloaded("db", "~> 1.0"), "app=1.2.0 app.vpc=1.9.0", "takes 1.9.0"),
        ("db.net", downloaded("db", "< 1.5"), "app=1.2.0 app.vpc=1.9.0", excluded),
    ] {
        let entries = calls.split_whitespace().map(|call| {
            let (key, version) = call.split_once('=').unwrap();
            let version = Some(version.parse().unwrap());
            (key, LockedModule { version, ..entry(MODULE, PackageIdentity::Directory, 'A') })
        });
        let actual = outcome(&partner(entries), module(key, "1.0.0", constraint));
        assert_eq!(actual, expected, "{key} from {calls}");
    }
}

/// What a promotion does with `dependency` if the partner has locked `reference` at `locked`.
fn git_outcome(dependency: &Dependency, reference: &str, locked: char) -> String {
    let entry = entry(&git_source(reference), PackageIdentity::Commit(commit(locked)), 'A');
    outcome(&partner([("net", entry)]), dependency.clone())
}

#[test]
fn branch_is_promoted_only_to_its_newest_commit() {
    let mut branch = call("net", &git_source("main"));
    branch.locked = Some(DependencyRelease::from_commit(&commit('a')));
    branch.current = Some(DependencyRelease::from_commit(&commit('a')));
    branch.releases = [DependencyRelease::from_commit(&commit('c'))].into();

    for (reference, locked, start, end) in [
        ("main", 'a', "skipped", ""),
        ("main", 'b', "stays: `qa` has `main` at bbbbbbb", ", which is not the newest commit"),
        ("main", 'c', "takes", ""),
        ("next", 'c', "stays: `qa` has `next` at ccccccc", "only version tags can be compared"),
    ] {
        let actual = git_outcome(&branch, reference, locked);
        assert!(actual.starts_with(start) && actual.ends_with(end), "{reference}: {actual}");
    }
}

#[test]
fn tag_is_promoted_by_its_name_or_else_by_its_commit() {
    let tag =
        |name, digit| DependencyRelease::from_tag(VersionTag::parse(name).unwrap(), commit(digit));
    let mut tagged = call("net", &git_source("v1.1.0"));
    tagged.locked = Some(tag("v1.1.0", 'b'));
    tagged.current = Some(tag("v1.1.0", 'b'));
    tagged.releases = [tag("v1.2.0", 'c'), tag("v1.1.0", 'b'), tag("v1.0.0", 'a')].into();

    for (reference, locked, expected) in [
        ("v1.2.0", 'c', "takes 1.2.0"),
        ("v1.0.0", 'a', "stays: `qa` has the older version v1.0.0"),
        ("main", 'c', "takes 1.2.0"),
        ("main", 'd', "stays: `qa` has `main` at ddddddd"),
        // A tag that has moved, or that the repository lacks, fails in a later step.
        ("v1.2.0", 'd', "takes 1.2.0"),
        ("v1.3.0", 'd', "takes 1.3.0"),
    ] {
        let actual = git_outcome(&tagged, reference, locked);
        assert!(actual.starts_with(expected), "{reference} at {locked}: {actual}");
    }
}

#[test]
fn entries_have_the_same_files_if_all_that_both_record_is_equal() {
    let cloned = |digit, files| entry(MODULE, PackageIdentity::Commit(commit(digit)), files);
    let packed = |files| entry(MODULE, PackageIdentity::Directory, files);
    let with_crlf = || LockedModule { exact_hash: Some(hash('B')), ..cloned('a', 'A') };
    let in_subdir = LockedModule { directory: "db".parse().unwrap(), ..packed('A') };

    for (one, other, expected) in [
        (cloned('a', 'A'), cloned('a', 'A'), true),
        (cloned('a', 'A'), cloned('b', 'A'), false),
        (packed('A'), packed('B'), false),
        (packed('A'), in_subdir, false),
        (cloned('a', 'A'), packed('A'), true),
        (with_crlf(), packed('B'), true),
        (with_crlf(), packed('A'), false),
    ] {
        assert_eq!(has_same_files(&one, &other), expected, "{one:?} and {other:?}");
        assert_eq!(has_same_files(&other, &one), expected, "{other:?} and {one:?}");
    }
}
