//! Tables of lock files, resolutions and their differences.

use std::collections::BTreeMap;

use provender_configuration::lockfile::{LockedModule, ModuleLock, ProviderLocks};
use provender_configuration::{GraphCall, GraphModule, RootModule, ToolChoice, UnresolvedCall};
use provender_foundation::address::{ModuleSource, ProviderAddr, Tool};
use provender_settings::Environment;

use crate::resolve::diff::*;
use crate::resolve::private_overrides::PrivateOverrides;
use crate::resolve::resolved::{LoadedLocks, ResolvedCall, SelectedProviders};
use crate::resolve::unused::OtherProviderUsers;
use crate::roots::{ConfigRequirements, DependencyScope};
use crate::tool_change::ToolChange;

const NET: &str = "a.example/acme/net";
const SITE: &str = "a.example/acme/site/any";

fn addr(text: &str) -> ProviderAddr {
    ProviderAddr::parse(text, Tool::Terraform).unwrap()
}

/// A completely read root module without dependencies, a backend or lock files.
fn empty_root() -> ResolvedRoot {
    ResolvedRoot {
        tool: Tool::Terraform,
        scope: DependencyScope::All,
        locks: LoadedLocks::default(),
        required: ConfigRequirements::default(),
        calls: BTreeMap::new(),
        selection: None,
        tool_change: ToolChange::default(),
        private_overrides: PrivateOverrides::default(),
        other_users: OtherProviderUsers::Workspaces(BTreeMap::new()),
    }
}

fn lock_provider(root: &mut ResolvedRoot, addr: &str, version: &str) {
    let text = format!("provider \"{addr}\" {{\n  version = \"{version}\"\n}}\n");
    root.locks.on_disk.providers.extend(ProviderLocks::parse(&text, root.tool).unwrap().providers);
}

fn request_move(root: &mut ResolvedRoot) {
    let module = RootModule::new("root", &Environment::default(), ToolChoice::explicit(root.tool));
    root.tool_change = ToolChange::new(&module, &root.locks, &root.required).unwrap();
}

fn module_entry(version: &str) -> LockedModule {
    let hash = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";
    let text = format!(
        "module \"m\" {{\n source = \"{SITE}\"\n version = \"{version}\"\n hash = \"{hash}\"\n}}\n"
    );
    ModuleLock::parse(&text).unwrap().calls["m"].clone()
}

fn lock_module(root: &mut ResolvedRoot, key: &str, version: &str) {
    let lock = root.locks.modules.get_or_insert_default();
    lock.calls.insert(key.parse().unwrap(), module_entry(version));
}

fn call_module(root: &mut ResolvedRoot, key: &str, version: &str) {
    let key: CallKey = key.parse().unwrap();
    let source = ModuleSource::parse(SITE, root.tool).unwrap();
    let call = UnresolvedCall::from_command_line(0, source.clone(), None);

    let edge = GraphCall {
        caller: CallKey::root(),
        name: key.to_string(),
        source,
        constraints: None,
        location: call.location.clone(),
    };
    let node = GraphModule { call: Some(edge), is_read: true, ..GraphModule::default() };
    root.required.graph.modules.insert(key.clone(), node);

    let package = CallPackage::Hashed(module_entry(version));
    root.calls.insert(
        key,
        ResolvedCall {
            call,
            version: None,
            installed: None,
            newer: None,
            package,
            locked_commit: None,
        },
    );
}

#[test]
fn required_provider_is_compared_with_its_entry() {
    // Locked, constraints, selected, and the change.
    let cases = [
        (Some("1.0.0"), ">= 1.0", Some("1.0.0"), None),
        (Some("1.0.0"), ">= 1.0", None, None),
        (None, ">= 1.0", None, Some("is not locked")),
        (None, ">= 1.0", Some("1.2.0"), Some("1.2.0 is not locked")),
        (Some("1.0.0"), "2.0.0", None, Some("is locked at 1.0.0, but `2.0.0` is required")),
        (
            Some("1.0.0"),
            ">= 1.0",
            Some("1.2.0"),
            Some("is locked at 1.0.0, but 1.2.0 is the newest"),
        ),
    ];

    for (locked, constraints, selected, expected) in cases {
        let mut root = empty_root();
        root.required.requirements.insert(addr(NET), constraints.parse().unwrap());
        root.selection = selected.map(|version| SelectedProviders {
            constraints: root.required.requirements.clone(),
            versions: [(addr(NET), Ok(version.parse().unwrap()))].into(),
        });
        if let Some(version) = locked {
            lock_provider(&mut root, NET, version);
        }

        let changes = LockDiff::new(&root, UnusedEntries::RemoveIfSafe).describe_providers();
        assert_eq!(changes, Vec::from_iter(expected.map(|text| format!("`{NET}` {text}"))));
    }
}

#[test]
fn unused_provider_is_removed_only_if_nothing_can_need_it() {
    use UnusedEntries::{Ignore, Remove, RemoveIfSafe};
    let workspace =
        |provider| OtherProviderUsers::Workspaces([(addr(provider), "dev".to_owned())].into());

    // Other users, the policy, and the numbers of removals and notes.
    let cases = [
        (workspace("a.example/acme/dns"), RemoveIfSafe, (1, 0)),
        (workspace("a.example/acme/dns"), Ignore, (0, 0)),
        (workspace(NET), RemoveIfSafe, (0, 1)),
        (workspace(NET), Remove, (1, 0)),
        (OtherProviderUsers::Unknown(KeepReason::UnreadState), RemoveIfSafe, (0, 1)),
        (OtherProviderUsers::Unknown(KeepReason::UnreadState), Remove, (1, 0)),
        (OtherProviderUsers::Unknown(KeepReason::UnreadTests), RemoveIfSafe, (0, 1)),
    ];

    for (other_users, policy, expected) in cases {
        let mut root = ResolvedRoot { other_users, ..empty_root() };
        lock_provider(&mut root, NET, "1.0.0");

        let diff = LockDiff::new(&root, policy);
        let actual = (diff.removed_providers().count(), diff.kept.len());
        assert_eq!(actual, expected, "{:?} {policy:?}", root.other_users);
    }
}

#[test]
fn prune_keeps_providers_while_a_module_is_missing() {
    let mut root = empty_root();
    lock_provider(&mut root, NET, "1.0.0");
    root.required.unresolved.calls.insert("site".to_owned());

    assert_eq!(LockDiff::new(&root, UnusedEntries::Remove).providers, []);
}

#[test]
fn entry_of_the_other_tool_is_replaced() {
    let mut root = empty_root();
    let other = "registry.opentofu.org/acme/net";
    lock_provider(&mut root, other, "1.0.0");
    root.required.requirements.insert(addr("acme/net"), "1.0.0".parse().unwrap());
    request_move(&mut root);

    let expected = [
        (addr("acme/net"), ProviderChange::Add(None)),
        (addr(other), ProviderChange::RemoveForOtherTool),
    ];
    assert_eq!(LockDiff::new(&root, UnusedEntries::Ignore).providers, expected);
}

#[test]
fn entry_of_the_other_tool_stays_unless_its_counterpart_is_selected() {
    let mut root = empty_root();
    lock_provider(&mut root, "registry.opentofu.org/acme/net", "1.0.0");
    root.required.requirements.insert(addr("acme/net"), "1.0.0".parse().unwrap());
    request_move(&mut root);
    root.selection = Some(SelectedProviders::default());

    for policy in [UnusedEntries::Ignore, UnusedEntries::RemoveIfSafe, UnusedEntries::Remove] {
        assert_eq!(LockDiff::new(&root, policy).providers, [], "{policy:?}");
    }
}

#[test]
fn module_changes_keep_unread_calls_and_converge() {
    let mut root = empty_root();
    for key in ["same", "moved", "gone", "unread", "unread.inner", "unread_too"] {
        lock_module(&mut root, key, "1.0.0");
    }
    call_module(&mut root, "same", "1.0.0");
    call_module(&mut root, "moved", "2.0.0");
    call_module(&mut root, "new", "1.0.0");
    root.required.unresolved.calls.insert("unread".to_owned());

    let diff = LockDiff::new(&root, UnusedEntries::RemoveIfSafe);
    let changed: Vec<_> = diff.modules.iter().map(|(key, _)| key.as_str()).collect();
    assert_eq!(changed, ["moved", "new", "gone", "unread_too"]);

    root.locks.modules = Some(diff.apply_to_modules(root.locks.modules.as_ref()));
    assert_eq!(LockDiff::new(&root, UnusedEntries::RemoveIfSafe).modules, []);
}
