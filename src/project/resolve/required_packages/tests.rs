//! Tables of resolutions and their needs.

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::{ModuleLock, ProviderLocks};
use provender_foundation::address::{ModuleSource, ProviderAddr, SourceAuthor, Tool};
use provender_foundation::diagnostic::ErrorKind;
use provender_packages::provider::VersionChoice;

use crate::resolve::private_overrides::PrivateOverrides;
use crate::resolve::required_packages::rules::RequirementRules;
use crate::resolve::resolved::{CallPackage, LoadedLocks, ResolvedCall, ResolvedRoot};
use crate::resolve::unused::{KeepReason, OtherProviderUsers};
use crate::roots::{ConfigRequirements, DependencyScope, UnknownSource};

const NET: &str = "a.example/acme/net";
const SITE: &str = "a.example/acme/site/any";

fn root(locked: Option<&str>, constraints: Option<&str>) -> ResolvedRoot {
    let tool = Tool::Terraform;
    let text =
        locked.map(|version| format!("provider \"{NET}\" {{\n version = \"{version}\"\n}}\n"));
    let locks = ProviderLocks::parse(&text.unwrap_or_default(), tool).unwrap();

    let mut required = ConfigRequirements::default();
    let addr = ProviderAddr::parse(NET, tool).unwrap();
    required.requirements.extend(constraints.map(|text| (addr, text.parse().unwrap())));

    ResolvedRoot {
        tool,
        scope: DependencyScope::All,
        locks: LoadedLocks { on_disk: locks.clone(), usable: locks, ..LoadedLocks::default() },
        required,
        calls: [].into(),
        selection: None,
        tool_change: crate::tool_change::ToolChange::default(),
        private_overrides: PrivateOverrides::default(),
        other_users: OtherProviderUsers::Workspaces([].into()),
    }
}

fn lock_modules(root: &mut ResolvedRoot, keys: &[&str]) {
    let hash = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";
    let body = format!(" source = \"{SITE}\"\n version = \"1.0.0\"\n hash = \"{hash}\"\n");
    let blocks: Vec<_> =
        keys.iter().map(|key| format!("module \"{key}\" {{\n{body}}}\n")).collect();

    root.locks.modules = Some(ModuleLock::parse(&blocks.concat()).unwrap());
}

fn call(root: &mut ResolvedRoot, key: &str, constraints: &str) {
    let source = ModuleSource::parse(SITE, root.tool).unwrap();
    let mut call = UnresolvedCall::from_command_line(0, source, Some(constraints.parse().unwrap()));
    call.key = key.parse().unwrap();

    let package = CallPackage::Installed;
    let called = ResolvedCall {
        call,
        version: None,
        installed: None,
        newer: None,
        package,
        locked_commit: None,
    };
    root.calls.insert(key.parse().unwrap(), called);
}

/// The needed versions: an exact one, or the constraints for the newest.
fn versions(root: &ResolvedRoot) -> Vec<String> {
    let providers = RequirementRules::new(root, true).providers();
    let requirements = providers.iter().flat_map(|provider| provider.requirements("root"));

    let versions = requirements.map(|requirement| match requirement.choice {
        VersionChoice::Exactly(version) => version.to_string(),
        VersionChoice::Nearest(version) => format!("nearest {version}"),
        VersionChoice::Newest | VersionChoice::Latest(_) => {
            format!("newest {}", requirement.constraints)
        }
    });
    versions.collect()
}

/// The keys of the unreached entries, and whether each counts as named by the user.
fn unreached(root: &ResolvedRoot) -> Vec<String> {
    let modules = RequirementRules::new(root, true).unreached_modules();
    modules
        .iter()
        .map(|module| format!("{} {}", module.key, module.origin == SourceAuthor::FirstParty))
        .collect()
}

#[test]
fn provider_is_needed_as_locked_and_as_constrained() {
    // Locked, constraints, the needed versions, and whether the lock file is stale.
    let cases: [(_, _, &[&str], _); 4] = [
        (Some("1.0.0"), Some(">= 1.0.0"), &["1.0.0"], false),
        (None, Some(">= 1.0.0"), &["newest >= 1.0.0"], false),
        (Some("1.0.0"), Some(">= 2.0.0"), &["1.0.0", "newest >= 2.0.0"], true),
        (Some("1.0.0"), None, &[], false),
    ];

    for (locked, constraints, expected, is_stale) in cases {
        let root = root(locked, constraints);
        assert_eq!(versions(&root), expected);
        assert_eq!(RequirementRules::new(&root, true).is_stale(), is_stale);
    }
}

#[test]
fn entry_that_lock_keeps_is_needed() {
    let mut root = root(Some("1.0.0"), None);
    root.other_users = OtherProviderUsers::Unknown(KeepReason::UnreadState);

    assert_eq!(versions(&root), ["1.0.0"]);
}

#[test]
fn stale_lock_files_are_needed_in_full() {
    let mut root = root(Some("1.0.0"), None);
    lock_modules(&mut root, &["site", "site.inner"]);

    call(&mut root, "site", "1.0.0");
    assert_eq!(unreached(&root), [""; 0]);
    assert_eq!(versions(&root), [""; 0]);

    call(&mut root, "site", "2.0.0");
    assert_eq!(unreached(&root), ["site true", "site.inner false"]);
    assert_eq!(versions(&root), ["1.0.0"]);
}

#[test]
fn module_lock_stands_in_only_for_the_calls_that_it_has() {
    let mut root = root(None, None);
    lock_modules(&mut root, &["locked", "locked.inner", "removed"]);
    for key in ["locked", "new"] {
        let unresolved = &mut root.required.unresolved;
        unresolved.calls.insert(key.to_owned());
        let error = ErrorKind::Local.error(key);
        let call = UnknownSource { key: key.to_owned(), error, is_unsupported: false };
        unresolved.unknown_sources.push(call);
    }

    assert_eq!(unreached(&root), ["locked true", "locked.inner false"]);

    let rules = RequirementRules::new(&root, true);
    for (has_lock_file, expected) in [(true, &["new"][..]), (false, &["locked", "new"])] {
        let (_, unknown) = rules.unknown_sources(has_lock_file);
        assert_eq!(unknown.iter().map(ToString::to_string).collect::<Vec<_>>(), expected);
    }
}
