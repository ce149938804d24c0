//! The intended differences between `provender` and the tools alone. The laws have no exceptions;
//! the fixture makes up for each difference as this list says.
//!
//! 1. **The module lock holds a module's version**, even with `-upgrade` or in a fresh clone. The
//!    reference copy gets that version as its constraint.
//! 2. **An upgrade leaves a locked module alone**, where the tools download it again and lose what
//!    a plan has written. The reference copy gets these files back.
//! 3. **A module that was changed before it was locked is moved aside** (promise 4). The reference
//!    copy loses the change, if our backup has it.
//! 4. **`install --locked` needs a module lock with exactly the current calls.** Without one, only
//!    the providers are installed with that option.
//! 5. **`init -get=false` fails if a module is not installed**, but `install --providers-only` only
//!    warns, and `exec` installs the locked version. In these cases, both copies run the tool alone.

use super::checkout::{Checkout, RootState, Transcript};
use super::configuration::{Dependencies, REGISTRY_CALLS};
use super::step::{Dependency, Root};

/// What the module lock should hold. It comes from the reference copy, not from our file.
pub(super) struct ModuleLock {
    version: Option<String>,
    tag: Option<&'static str>,
}

impl ModuleLock {
    pub(super) fn new(dependencies: &Dependencies, reference: &RootState) -> Self {
        let tag = git_tag(dependencies);
        let version = if dependencies.contains_key(&Dependency::RegistryModule) {
            reference.modules[REGISTRY_CALLS[0].0].version.clone()
        } else {
            None
        };

        Self { version, tag }
    }

    /// Difference 1: the locked version of the registry module, while its constraint allows it.
    pub(super) fn held_version(&self, dependencies: &Dependencies) -> Option<&str> {
        let constraint = dependencies.get(&Dependency::RegistryModule)?;
        self.version.as_deref().filter(|version| constraint.allows(version))
    }

    /// Difference 4: whether it has exactly the remote calls among `dependencies`.
    pub(super) fn is_current(&self, dependencies: &Dependencies) -> bool {
        let has_registry_calls = dependencies.contains_key(&Dependency::RegistryModule);

        self.tag == git_tag(dependencies)
            && self.version.is_some() == has_registry_calls
            && self.version.as_deref() == self.held_version(dependencies)
    }
}

fn git_tag(dependencies: &Dependencies) -> Option<&'static str> {
    dependencies.get(&Dependency::GitModule).map(|constraint| constraint.tag())
}

/// Difference 2, given the reference's root module before the upgrade.
pub(super) fn restore_written_files(
    reference: &Checkout,
    root: Root,
    before: &RootState,
    held_version: &str,
) {
    for (call, file) in REGISTRY_CALLS {
        if let Some(module) = before.modules.get(call)
            && module.version.as_deref() == Some(held_version)
            && let Some(content) = module.files.get(file)
        {
            reference.write(root, &format!(".terraform/modules/{call}/{file}"), content);
        }
    }
}

/// Difference 3, after the registry module was locked at `version`.
pub(super) fn revert_moved_change(
    reference: &Checkout,
    ours: &Checkout,
    root: Root,
    version: &str,
) {
    let [_, (call, file)] = REGISTRY_CALLS;
    let state = reference.state(root);
    let changed = state.modules[call].files[file].as_bytes();

    let has_backup = ours.snapshot(root).iter().any(|(path, (_, content))| {
        path.starts_with(".terraform/provender/changed/") && content == changed
    });
    if has_backup {
        let path = format!(".terraform/modules/{call}/{file}");
        reference.write(root, &path, &format!("{version}\n"));
    }
}

/// Difference 5: whether the tool has failed because a module is missing or outdated.
pub(super) fn lacks_a_module(reference: &Transcript) -> bool {
    reference.stderr_contains("Error: Module ")
}
