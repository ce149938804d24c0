//! The packages that a run has changed, as sorted lines that start with `+`, `-` or `~`.
//!
//! A package has one line for all its platforms, calls and root modules. `+` is for a new package,
//! and `~` for another version or for further hashes.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::{Platform, short_repository, split_subdir};
use provender_foundation::version::VersionSortKey;
use provender_packages::report::{Action, ModuleOutcome, PackageOutcome, git_ref, pluralize};
use provender_project::ChangeKind;
use provender_protocols::signature::Verdict;

use crate::output::version_change::{change_mark, move_mark};

/// Identifies the package that a module call uses, ignoring the `//subdir` of the source.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ModulePackageKey {
    address: String,
    /// The version in a registry, or the `ref` in git; otherwise empty.
    version: String,
}

impl ModulePackageKey {
    pub(crate) fn new(outcome: &ModuleOutcome) -> Self {
        let source = &outcome.source;
        if source.starts_with("git::") {
            let version = git_ref(source).unwrap_or_default();
            return Self { address: short_repository(source), version };
        }

        let version = outcome.version.clone().unwrap_or_default();
        Self { address: split_subdir(source).package, version }
    }
}

/// The package changes that a run has recorded, to be printed when it ends.
#[derive(Default)]
pub(super) struct PackageChanges(BTreeMap<PackageChange, ChangeLocations>);

/// A change to one package, printed as one line. The order of the fields sorts the lines.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct PackageChange {
    is_module: bool,
    address: String,
    sort_key: VersionSortKey,
    version: String,
    previous: Option<String>,
    /// Whether the version was locked already, and only gains hashes.
    has_new_hashes: bool,
    action: Action,
    /// How the package was verified, unless that is a valid signature.
    verdict: Option<String>,
}

/// The platforms, root modules and module calls that a change affects.
#[derive(Default)]
struct ChangeLocations {
    /// The platforms in each root module, by its name. A module has no platforms.
    roots: BTreeMap<Option<String>, BTreeSet<Platform>>,
    /// The key of each call, which is empty if the run has several root modules, and its action.
    calls: Vec<(String, Action)>,
}

impl PackageChanges {
    pub(super) fn add_provider(&mut self, outcome: &PackageOutcome) {
        let PackageOutcome { id, action, previous, was_locked, verdict, root, .. } = outcome;
        let is_notable =
            |verdict: &&Verdict| !matches!(verdict, Verdict::Signed { expired: false, .. });

        let version = id.version.to_string();
        let change = PackageChange {
            is_module: false,
            address: id.addr.to_string(),
            sort_key: VersionSortKey::new(&version),
            version,
            previous: previous.as_ref().map(ToString::to_string),
            has_new_hashes: *was_locked && matches!(action, Action::Locked | Action::WouldLock),
            action: *action,
            verdict: verdict.as_ref().filter(is_notable).map(describe_verdict),
        };

        let locations = self.0.entry(change).or_default();
        locations.roots.entry(root.clone()).or_default().insert(id.platform.clone());
    }

    /// Takes `root` out of the lines for locked providers, and drops those that have no other root
    /// module.
    pub(super) fn remove_locked_providers(&mut self, root: Option<&str>) {
        self.0.retain(|change, locations| {
            if change.is_module || change.action != Action::Locked {
                return true;
            }

            locations.roots.retain(|other, _| other.as_deref() != root);
            !locations.roots.is_empty()
        });
    }

    pub(super) fn add_module(&mut self, outcome: &ModuleOutcome, is_recursive: bool) {
        let package = ModulePackageKey::new(outcome);
        let version = outcome.version_label().unwrap_or_default();
        let call = if is_recursive { String::new() } else { outcome.key.clone() };

        // `install` locks a module after installing it. Count the call only for locking, which also
        // has the old version.
        let is_locked = matches!(outcome.action, Action::Locked | Action::WouldLock);
        if is_locked {
            // Only the line for locking has the commit or digest of a source that has moved.
            let name = version.rsplit_once('@').map_or(&*version, |(name, _)| name);
            let installed = self.0.iter_mut().filter(|(other, _)| {
                other.action == Action::Installed
                    && other.address == package.address
                    && (!is_recursive || (other.version == name && other.previous.is_none()))
            });
            for (_, ChangeLocations { calls, .. }) in installed {
                let is_same = |(other, action): &(String, Action)| {
                    *other == call && matches!(action, Action::Installed | Action::WouldInstall)
                };
                if let Some(index) = calls.iter().position(is_same) {
                    calls.swap_remove(index);
                }
            }
            self.0.retain(|other, locations| !other.is_module || !locations.calls.is_empty());
        }

        // These actions look alike, so their calls share a line.
        let is_installed = is_locked || outcome.action == Action::WouldInstall;
        let change = PackageChange {
            is_module: true,
            address: package.address,
            sort_key: VersionSortKey::new(&version),
            version,
            previous: outcome.previous.clone(),
            has_new_hashes: false,
            action: if is_installed { Action::Installed } else { outcome.action },
            verdict: None,
        };

        let locations = self.0.entry(change).or_default();
        locations.calls.push((call, outcome.action));
        locations.roots.entry(outcome.root.clone()).or_default();
    }

    /// Whether the module lock now has another major version of a module, up or down.
    pub(super) fn has_major_module_change(&self) -> bool {
        self.0.iter().any(|(change, locations)| {
            let is_locked = locations.calls.iter().any(|(_, action)| *action == Action::Locked);
            let previous = change.previous.as_deref().unwrap_or(&change.version);
            let moves =
                [move_mark(previous, &change.version), move_mark(&change.version, previous)];
            is_locked && moves.contains(&change_mark(ChangeKind::Major))
        })
    }

    /// The lines that name their module call come last, in the order of these names.
    pub(super) fn into_lines(self) -> Vec<String> {
        let mut changes = Vec::from_iter(&self.0);
        changes.sort_by_key(|(_, locations)| locations.only_call());
        changes.into_iter().filter_map(|(change, locations)| change.line(locations)).collect()
    }
}

impl ChangeLocations {
    /// The key of the call, if the package has only one, and the run has one root module.
    fn only_call(&self) -> Option<&str> {
        let [(key, _)] = self.calls.as_slice() else { return None };
        (!key.is_empty()).then_some(key)
    }
}

impl PackageChange {
    /// The line for this change. Returns `None` for kept and verified packages, which the summary
    /// only counts, and for failures, which are printed as errors.
    fn line(&self, locations: &ChangeLocations) -> Option<String> {
        let sign = match self.action {
            Action::Kept | Action::Verified | Action::Failed => return None,
            Action::Skipped => "skipped",
            Action::Removed | Action::WouldRemove => "-",
            Action::Installed
            | Action::WouldInstall
            | Action::Mirrored
            | Action::WouldFetch
            | Action::Locked
            | Action::WouldLock => {
                if self.previous.is_some() || self.has_new_hashes {
                    "~"
                } else {
                    "+"
                }
            }
        };

        let Self { address, version, .. } = self;
        let mut words = vec![sign.to_owned()];
        words.push(match (self.is_module, locations.only_call()) {
            (false, _) => format!("`{address}`"),
            (true, None) => format!("module `{address}`"),
            (true, Some(call)) => format!("module `{call}` from `{address}`"),
        });
        if let (Some(previous), "~") = (&self.previous, sign) {
            words.push(format!("{previous} ->"));
        }
        words.extend((!version.is_empty()).then(|| version.clone()));

        let details = self.details(locations);
        words.extend((!details.is_empty()).then(|| format!("({})", details.join("; "))));
        Some(words.join(" "))
    }

    /// The notes in parentheses at the end of the line. The usual case needs none: a signed package
    /// for this machine's platform, in one root module.
    fn details(&self, locations: &ChangeLocations) -> Vec<String> {
        let mark = self.previous.as_ref().and_then(|previous| move_mark(previous, &self.version));
        let mut details = Vec::from_iter(mark.map(str::to_owned));
        details.extend(self.has_new_hashes.then(|| "new hashes".to_owned()));

        let platforms: BTreeSet<_> = locations.roots.values().flatten().collect();
        if platforms.iter().any(|platform| **platform != Platform::current()) {
            let platforms: Vec<_> = platforms.iter().map(ToString::to_string).collect();
            details.push(platforms.join(", "));
        }

        details.extend(self.verdict.clone());
        details.extend((self.action == Action::WouldInstall).then(|| "cached".to_owned()));
        let roots: Vec<_> = locations.roots.keys().flatten().collect();
        match roots[..] {
            // A root module has a name only if the run has several.
            [root] if self.previous.is_some() => details.push(format!("in `{root}`")),
            [_, _, ..] if !self.is_module => {
                details.push(pluralize(roots.len(), "root module"));
            }
            _ => {}
        }
        let calls = locations.calls.len();
        details.extend((calls > 1).then(|| pluralize(calls, "call")));
        details
    }
}

pub(super) fn action_verb(action: Action) -> &'static str {
    match action {
        Action::Installed => "installed",
        Action::WouldInstall => "would install",
        Action::Mirrored => "mirrored",
        Action::Locked => "locked",
        Action::WouldLock => "would lock",
        Action::Kept => "kept",
        Action::WouldFetch => "would fetch",
        Action::Skipped => "skipped",
        Action::Removed => "removed",
        Action::WouldRemove => "would remove",
        Action::Verified => "verified",
        Action::Failed => "failed",
    }
}

/// How a package was verified, e.g. `signed by KEY_ID` or `checksum only`.
pub(super) fn describe_verdict(verdict: &Verdict) -> String {
    match verdict {
        Verdict::Signed { key_id, expired: false } => format!("signed by {key_id}"),
        Verdict::Signed { key_id, expired: true } => format!("signed by {key_id}, expired"),
        Verdict::Checksum => "checksum only".to_owned(),
        Verdict::Unauthenticated => "unauthenticated".to_owned(),
    }
}
