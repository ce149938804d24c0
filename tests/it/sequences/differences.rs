//! The intended differences between `provender` and the tools alone. The laws have no exceptions;
//! the fixture makes up for each difference as this list says.
//!
//! 1. **The module lock holds a module's version**, even with `init -upgrade` or in a fresh clone.
//!    The reference copy gets that version as its constraint, except during `install --upgrade`.
//! 2. **An upgrade leaves a module alone that stays at its locked version**, where the tools download
//!    it again and lose what a plan has written. The reference copy gets these files back. Under
//!    `exec`, that holds only if the files of the package are unchanged.
//! 3. **A locked module with other configuration is moved aside** (promise 4). That is left when one
//!    release is restored over another. The reference copy then gets the locked files, too.
//! 4. **`install --locked` needs a module lock with exactly the current calls.** Without one, only
//!    the providers are installed with that option.
//! 5. **`init -get=false` fails if a module is not installed**, but `install --providers-only` only
//!    warns, and `exec` installs the locked version. In these cases, both copies run the tool alone.
//! 6. **`lock` removes the entry of a provider that nothing requires**, which `providers lock` keeps.
//!    The reference copy loses the entries that the tool did not lock.
//! 7. **`lock` and `install` raise a provider whose locked version no longer fits**, where the tools
//!    fail. The reference copy gets our version for each provider that the tool has rejected.
//! 8. **A failed `install` records the modules that it has installed.** The tools may download them,
//!    and write no manifest. The reference copy gets our records for these downloads.
//! 9. **`install` need not install modules if it refuses to lock**, where the tools get the modules
//!    before they find a conflict. After such an upgrade, or with a module lock, both copies lose
//!    their modules.
//! 10. **An `install` that fails for a module still installs the locked providers**, where the tools
//!     stop earlier. The reference copy gets these packages, too.

use provender_test_support::fixtures::names::{HOST, LOCK_FILE};
use provender_test_support::tree::{self, remove_path};
use serde_json::{Value, json};

use super::checkout::{Checkout, InstalledModule, RootState, Transcript};
use super::configuration::{Dependencies, all_registry_calls, registry_calls};
use super::origins::{TAGS, module_release_files};
use super::step::{Dependency, Root, Via};

/// What the module lock should hold. After `lock`, it comes from the reference copy. After
/// `upgrade` and `install`, it comes from our file.
pub(super) struct ModuleLock {
    version: Option<String>,
    tag: Option<&'static str>,
    /// The name of the first call of the registry module.
    call: Option<String>,
}

impl ModuleLock {
    pub(super) fn new(dependencies: &Dependencies, reference: &RootState) -> Self {
        let tag = git_tag(dependencies);
        let version = if dependencies.contains_key(&Dependency::RegistryModule) {
            reference.modules[registry_calls(dependencies)[0].0].version.clone()
        } else {
            None
        };

        let call = version.is_some().then(|| registry_calls(dependencies)[0].0.to_owned());
        Self { version, tag, call }
    }

    /// Reads the text of our module lock.
    pub(super) fn parse(text: &str) -> Self {
        let body = hcl_edit::parser::parse_body(text).unwrap();

        let mut lock = Self { version: None, tag: None, call: None };
        for block in body.get_blocks("package") {
            let field = |name: &str| block.body.get_attribute(name)?.value.as_str();
            if let Some(version) = field("version") {
                lock.version = Some(version.to_owned());
                let call = block.body.get_blocks("module").next().unwrap();
                lock.call.get_or_insert_with(|| call.labels[0].as_str().to_owned());
            } else {
                lock.tag = TAGS.into_iter().find(|tag| block.labels[0].as_str().ends_with(tag));
            }
        }

        lock
    }

    /// Difference 1: the locked version of the registry module, while its constraint allows it.
    pub(super) fn held_version(&self, dependencies: &Dependencies) -> Option<&str> {
        let constraint = dependencies.get(&Dependency::RegistryModule)?;
        self.version.as_deref().filter(|version| constraint.allows(version))
    }

    /// A renamed call gets the held version, but is not locked until the next `lock` or `install`.
    pub(super) fn has_current_names(&self, dependencies: &Dependencies) -> bool {
        self.call.as_deref().is_none_or(|call| call == registry_calls(dependencies)[0].0)
    }

    /// Difference 4: whether the lock has exactly the remote calls among `dependencies`.
    pub(super) fn is_current(&self, dependencies: &Dependencies) -> bool {
        let has_registry_calls = dependencies.contains_key(&Dependency::RegistryModule);

        self.tag == git_tag(dependencies)
            && self.has_current_names(dependencies)
            && self.version.is_some() == has_registry_calls
            && self.version.as_deref() == self.held_version(dependencies)
    }
}

fn git_tag(dependencies: &Dependencies) -> Option<&'static str> {
    dependencies.get(&Dependency::GitModule).map(|constraint| constraint.tag())
}

/// Difference 2: restores the files that a plan wrote in modules. `before` is the reference's
/// root module before the upgrade.
pub(super) fn restore_written_files(
    reference: &Checkout,
    root: Root,
    before: &RootState,
    held_version: &str,
    via: Via,
) {
    let is_kept = |module: &InstalledModule| match via {
        Via::Install => module.has_configuration_of(held_version),
        Via::Exec => module_release_files(held_version)
            .iter()
            .all(|(name, text)| module.files.get(name) == Some(text)),
    };

    for (call, file) in all_registry_calls() {
        if let Some(module) = before.modules.get(call)
            && module.version.as_deref() == Some(held_version)
            && is_kept(module)
            && let Some(content) = module.files.get(file)
        {
            reference.write(root, &format!(".terraform/modules/{call}/{file}"), content);
        }
    }
}

/// Difference 3: reinstalls the modules of the reference copy that had other configuration `before`,
/// if ours no longer have it. A law checks that they do not keep it.
pub(super) fn replace_mixed_modules(
    reference: &Checkout,
    ours: &Checkout,
    root: Root,
    before: &RootState,
    held_version: &str,
) {
    let is_mixed = |state: &RootState, call: &str| {
        state.modules.get(call).is_some_and(|module| {
            module.version.as_deref() == Some(held_version)
                && !module.has_configuration_of(held_version)
        })
    };

    for (call, _) in all_registry_calls() {
        if is_mixed(before, call) && !is_mixed(&ours.state(root), call) {
            let dir = format!(".terraform/modules/{call}");
            remove_path(&reference.path(root, &dir));
            for (name, content) in module_release_files(held_version) {
                reference.write(root, &format!("{dir}/{name}"), &content);
            }
        }
    }
}

/// Difference 5: whether the tool has failed because a module is missing or outdated.
pub(super) fn lacks_a_module(reference: &Transcript) -> bool {
    reference.stderr_contains("Error: Module ")
}

/// Difference 6: removes the lock entries that `output` does not mention. The output of `providers
/// lock` names all required providers.
pub(super) fn remove_unused_providers(reference: &Checkout, root: Root, output: &Transcript) {
    let Some(text) = reference.read(root, LOCK_FILE) else { return };

    let mut body = hcl_edit::parser::parse_body(&text).unwrap();
    for block in body.remove_blocks("provider") {
        if output.stdout_contains(block.labels[0].as_str()) {
            body.push(block);
        }
    }

    reference.write(root, LOCK_FILE, &body.to_string());
}

/// Difference 7: gives the providers that `failure` names our higher versions, without hashes.
pub(super) fn raise_rejected_providers(
    reference: &Checkout,
    ours: &Checkout,
    root: Root,
    failure: &Transcript,
) {
    let Some(text) = reference.read(root, LOCK_FILE) else { return };
    let old = reference.state(root).locked_providers;
    let parse = |version: &str| semver::Version::parse(version).unwrap();

    let mut body = hcl_edit::parser::parse_body(&text).unwrap();
    let mut raised = Vec::new();
    for (name, version) in ours.state(root).locked_providers {
        let address = format!("{HOST}/acme/{name}");
        if failure.stderr_contains(&address)
            && old.get(&name).is_some_and(|old| parse(old) < parse(&version))
        {
            let blocks = body.remove_blocks("provider").into_iter();
            body.extend(blocks.filter(|block| block.labels[0].as_str() != address));
            raised.push(format!("\nprovider \"{address}\" {{\n  version = \"{version}\"\n}}\n"));
        }
    }

    reference.write(root, LOCK_FILE, &(body.to_string() + &raised.concat()));
}

/// Difference 8: adds our records of the modules that the tool has downloaded before its `failure`.
pub(super) fn record_downloaded_modules(
    reference: &Checkout,
    ours: &Checkout,
    root: Root,
    failure: &Transcript,
) {
    let manifest = ".terraform/modules/modules.json";
    let read = |checkout: &Checkout| {
        let document: Value = serde_json::from_str(&checkout.read(root, manifest)?).unwrap();
        document["Modules"].as_array().cloned()
    };

    let mut records = read(reference).unwrap_or_default();
    for record in read(ours).unwrap_or_default() {
        let key = record["Key"].as_str().unwrap();
        let is_recorded = records.iter().any(|other| other["Key"] == key);

        if !is_recorded && failure.stdout_contains(&format!("- {key} in ")) {
            records.push(record);
            reference.write(root, manifest, &json!({ "Modules": records }).to_string());
        }
    }
}

/// Difference 10: copies the locked providers that our `failure` has installed.
pub(super) fn copy_installed_providers(
    reference: &Checkout,
    ours: &Checkout,
    root: Root,
    failure: &Transcript,
) {
    for (name, version) in ours.state(root).locked_providers {
        let dir = format!(".terraform/providers/{HOST}/acme/{name}/{version}");
        let from = ours.path(root, &dir);
        let to = reference.path(root, &dir);

        if failure.stderr_contains(&format!("+ {HOST}/acme/{name} {version}"))
            && from.exists()
            && !to.exists()
        {
            tree::copy(&from, &to);
        }
    }
}
