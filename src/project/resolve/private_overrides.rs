//! The override files that only this checkout has, such as one that tries out a fix.
//!
//! They decide what is installed, but change no entry of the lock files that the team shares. Only a
//! file that sets a source or a version counts, so generated backends and providers are not in the way.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_configuration::{PACKAGE_PLACEHOLDER, RootModule, is_override_file};
use provender_foundation::address::{CallKey, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, UserDisplay as _, hint};
use provender_foundation::fs;
use provender_packages::module::is_tracked_file;
use provender_protocols::git::GitClient;
use provender_settings::find_repository_root;

use crate::resolve::diff::{LockDiff, ModuleChange, ProviderChange};
use crate::resolve::overrides::ModuleSelector;
use crate::resolve::resolved::{ResolvedRoot, is_in_call};
use crate::roots::ConfiguredRoot;

/// What the private override files of a root module set.
#[derive(Debug, Default)]
pub(crate) struct PrivateOverrides {
    /// The locked calls that an untracked file points to a local path, each with the file's name.
    pub(super) local_calls: BTreeMap<CallKey, String>,
    /// The calls and the providers for which git ignores the file, or cannot tell.
    calls: BTreeMap<CallKey, PathBuf>,
    providers: BTreeMap<ProviderAddr, PathBuf>,
}

impl PrivateOverrides {
    /// Whether a file sets the source or version of the call `key`, or of one above it.
    pub(crate) fn sets_call(&self, key: &str) -> bool {
        self.calls.keys().any(|call| is_in_call(key, call))
    }

    /// Whether a file may decide the entry of a provider.
    pub(crate) fn may_decide(&self, addr: &ProviderAddr) -> bool {
        self.of_provider(addr).is_some()
    }

    /// The file that may decide the entry of a provider. A module that is replaced may require any.
    fn of_provider(&self, addr: &ProviderAddr) -> Option<&Path> {
        self.providers.get(addr).or(self.calls.values().next()).map(PathBuf::as_path)
    }
}

impl ResolvedRoot {
    /// Records what the override files set that other checkouts lack. Runs git only if one sets a
    /// source or a version.
    pub(crate) async fn find_private_overrides(&mut self, root: &ConfiguredRoot<'_>) {
        let git = &root.module_resolver.downloader.git;
        let locked = || self.locks.modules.iter().flat_map(|lock| lock.calls.keys());

        let mut found = PrivateOverrides::default();
        for (key, module) in &self.required.graph.modules {
            if let Some(call) = &module.call {
                for file in module.source_file.as_deref().into_iter().chain([&*call.location.file])
                {
                    if !found.calls.contains_key(key) && is_private(git, &root.module, file).await {
                        found.calls.insert(key.clone(), file.to_owned());
                    }
                }

                if let Some(name) = call.local_override()
                    && locked().any(|locked| is_in_call(locked, key))
                    && !is_tracked_file(git, root.module.repository.dir(), &call.location.file)
                        .await
                {
                    found.local_calls.insert(key.clone(), name.to_owned());
                }
            }

            for provider in module.providers.iter().filter(|own| !own.constraints.is_empty()) {
                if is_private(git, &root.module, &provider.location.file).await {
                    let file = provider.location.file.to_path_buf();
                    found.providers.insert(provider.addr.clone(), file);
                }
            }
        }
        self.private_overrides = found;
    }

    /// The error if a private override file may be why an existing entry changes, unless the user has
    /// named that entry, or a module that the file overrides, to `--upgrade`.
    pub fn private_change_error(
        &self,
        is_named_provider: impl Fn(&ProviderAddr) -> bool,
        named_modules: &[ModuleSelector],
    ) -> Option<Diagnostic> {
        let overrides = &self.private_overrides;
        let is_named = |key: &CallKey| {
            let source = self.calls.get(key).map(|called| called.call.source.id());
            let source = source.as_ref().map_or("", |id| id.as_str());
            named_modules.iter().any(|name| name.matches(key, source))
        };

        let mut diff = LockDiff::new(self, super::UnusedEntries::Ignore);
        diff.keep_overridden_calls(self, |_| {});
        diff.modules
            .retain(|(key, change)| !matches!(change, ModuleChange::Add(_)) && !is_named(key));

        // A run that names only providers leaves the module lock alone.
        let locks_modules =
            !named_modules.is_empty() || !self.constraints().keys().any(&is_named_provider);
        if locks_modules {
            for (key, _) in &diff.modules {
                let overridden = overrides.calls.iter().find(|(call, _)| is_in_call(key, call));
                if let Some((call, file)) = overridden
                    && !is_named(call)
                {
                    let selector = ModuleSelector::Call(call.to_string());
                    return Some(change_error(selector.to_string(), file));
                }
            }
        }

        let has_named_call = overrides.calls.keys().any(is_named);
        self.private_provider_error(|addr| has_named_call || is_named_provider(addr))
    }

    /// Like [`Self::private_change_error`], for a run that leaves the module lock alone.
    pub(crate) fn private_provider_error(
        &self,
        is_named: impl Fn(&ProviderAddr) -> bool,
    ) -> Option<Diagnostic> {
        let overrides = &self.private_overrides;
        if overrides.calls.is_empty() && overrides.providers.is_empty() {
            return None;
        }

        let diff = LockDiff::new(self, super::UnusedEntries::Ignore);
        diff.providers.iter().find_map(|(addr, change)| {
            let is_new_version =
                matches!(change, ProviderChange::Rejected { .. } | ProviderChange::Move { .. });
            let file = overrides.of_provider(addr)?;
            (is_new_version && !is_named(addr)).then(|| change_error(addr.to_string(), file))
        })
    }
}

fn change_error(name: String, file: &Path) -> Diagnostic {
    let file = file.user_display();
    let error = ErrorKind::Difference.error(format!(
        "the lock entry of `{name}` would change with `{file}`, which other checkouts may lack"
    ));
    let upgrade = hint!("to change the entry all the same, run ", Suggestion::relock(name));
    error.hint("if the file is only yours, delete it before you lock").hint(upgrade)
}

/// Whether `file` is an override file that git ignores beside a committed lock file, or git cannot
/// tell. What Terragrunt generates is there on every machine.
async fn is_private(git: &GitClient, root: &RootModule, file: &Path) -> bool {
    let is_override =
        file.file_name().is_some_and(|name| is_override_file(&name.to_string_lossy()));
    let is_generated =
        || matches!(root.read_unit(), Ok(Some(unit)) if unit.generated_file(file).is_some());
    if !is_override || file.starts_with(PACKAGE_PLACEHOLDER) || is_generated() {
        return false;
    }

    let is_ignored = async {
        let work_tree = find_repository_root(&fs::canonicalize(&root.dir).ok()?, None)?;
        let relative = |file: &Path| {
            let dir = fs::canonicalize(file.parent()?.join(".")).ok()?;
            Some(dir.strip_prefix(&work_tree).ok()?.join(file.file_name()?))
        };

        let tracked = git.tracked_files(&work_tree).await.ok()?;
        let mut locks =
            root.lock_files.both().into_iter().filter_map(|lock| relative(&lock.current));
        if !locks.any(|lock| tracked.contains(&lock)) {
            return Some(false);
        }

        // A whole directory that git ignores is generated, like the units of a stack.
        let ignored = git.ignored_files(&work_tree, &[relative(file)?]).await.unwrap_or_default();
        Some(ignored.iter().any(|file| !file.is_in_ignored_dir))
    };
    Box::pin(is_ignored).await.unwrap_or(true)
}
