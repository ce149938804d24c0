//! Spares the tool's `init` the work that the shim has just done for the providers.
//!
//! `init` hashes every installed provider, which takes most of its time. For a *skipped* provider it
//! checks no constraint, and changes no lock entry. So the shim skips only where the tool would have
//! found nothing to refuse and nothing to write. `plan` still hashes a package before it starts it.
//!
//! Otherwise, the tools ask the registry for the versions of every provider, even if it is installed.
//! But on Linux they search `terraform/plugins` below each entry of `XDG_DATA_DIRS`, and ask no
//! registry about the providers in such an *implied mirror* (facts/providers 6.7). Unlike with
//! `-plugin-dir`, they still download any other provider, such as one that only a remote state needs.

use std::path::Path;

use provender_configuration::lockfile::ProviderLocks;
use provender_configuration::{STATE_FILE, StateLocation, saved_backend_type};
use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, TempDir};
use provender_foundation::version::Prereleases;
use provender_packages::context::ReattachProviders;
use provender_packages::provider::ProvidersDir;
use provender_packages::report::{Action, PackageOutcome};
use provender_project::{ConfigRequirements, missing_h1_note};
use provender_settings::system_data_dirs;

use crate::install::{CallInstaller, ShimProgress, ToolRun};

/// The releases with which the tests in `real_terraform::skipped_providers` have passed. Skipping is
/// not a documented feature of the tools, so any other release does its own work.
///
/// Never add Terraform 1.16 or later. It warns about unmanaged providers, and `init -policies` does not
/// evaluate its policies for a skipped one.
const TESTED_RELEASES: &[(Tool, (u32, u32))] = &[
    (Tool::Terraform, (1, 11)),
    (Tool::Terraform, (1, 13)),
    (Tool::Terraform, (1, 14)),
    (Tool::Terraform, (1, 15)),
    (Tool::Tofu, (1, 11)),
    (Tool::Tofu, (1, 12)),
    (Tool::Tofu, (1, 13)),
];

/// The path to `providers` in the data directory, from the directory of a link:
/// `TEMP_DIR/terraform/plugins/HOST/NAMESPACE/TYPE/VERSION`.
const PROVIDERS_FROM_LINK: &str = "../../../../../../../providers";

/// Links to the installed providers, for one `init`. Dropping this removes them, because an
/// archiver that follows links would store each provider twice.
pub struct ImpliedMirror {
    /// The value of `XDG_DATA_DIRS` for the tool.
    pub(crate) data_dirs: String,
    _dir: TempDir,
}

impl CallInstaller<'_> {
    /// Lets the tool skip the installed `packages`, or else find them without a registry. Blocks the
    /// thread.
    pub(super) fn offer_providers(
        &self,
        run: &mut ToolRun,
        packages: &[PackageOutcome],
    ) -> Result<(), Diagnostic> {
        let Some(locks) = self.locks() else { return Ok(()) };
        let checked = self.with_locked_h1(packages, locks)?;

        // With `-plugin-dir`, the tool fails for any other package, and does not say why. If progress
        // is shown, the reporter has printed this note already.
        let mut installed = packages.iter().filter(|package| package.action == Action::Installed);
        if self.adds_plugin_dir()
            && self.progress == ShimProgress::Hidden
            && let Some(package) = installed.find(|package| !checked.contains(&package.id))
        {
            self.context.suggest(&self.for_unit(missing_h1_note(&package.id.platform)));
        }

        // A wrapper may give the tool another data directory or further options, and other programs
        // would inherit our variables.
        if checked.is_empty() || self.program.real_file().is_none() {
            return Ok(());
        }

        if checked.len() == packages.len() && self.may_skip(&checked, locks) {
            run.skipped = checked;
        } else if !self.forbids_registry() {
            run.implied_mirror = self.create_implied_mirror(&checked)?;
        }
        Ok(())
    }

    /// Those `packages` whose `h1:` hash is in the lock file.
    fn with_locked_h1(
        &self,
        packages: &[PackageOutcome],
        locks: &ProviderLocks,
    ) -> Result<Vec<PackageId>, Diagnostic> {
        let cache = self.context.existing_cache();
        let providers_dir = ProvidersDir::new(self.root.data_dir.join("providers"));

        let mut ids = Vec::new();
        for PackageOutcome { id, action, .. } in packages {
            let Some(lock) = locks.providers.get(&id.addr) else { continue };

            // The installation has found or written the hash, unless the lock file is read-only.
            let is_locked = *action == Action::Kept
                || !self.call.is_read_only()
                || providers_dir
                    .hash(id, cache.as_ref())?
                    .is_some_and(|h1| lock.hashes.contains(&h1));
            if is_locked {
                ids.push(id.clone());
            }
        }

        Ok(ids)
    }

    /// Creates the mirror with the packages `ids`, whose `h1:` hashes are locked. The tool would
    /// install any other package again, and replace its directory with a link to itself. Returns
    /// `None` if the tool would not use the mirror.
    fn create_implied_mirror(
        &self,
        ids: &[PackageId],
    ) -> Result<Option<ImpliedMirror>, Diagnostic> {
        let is_searched = cfg!(target_os = "linux")
            && self.context.cli_config().provider_installations.is_empty()
            && self.call.value("plugin-dir").is_none();
        if !is_searched {
            return Ok(None);
        }

        // Each call has its own directory, so that it removes no links that another `init` still reads.
        let dir = TempDir::create_beside(&self.root.data_dir.join("providers"))?;
        let Some(entry) = dir.path().unchecked().to_str().filter(|path| !path.contains(':')) else {
            return Ok(None);
        };

        for PackageId { addr, version, platform } in ids {
            let host = addr.hostname().for_display();
            let path = format!("{host}/{}/{}/{version}/{platform}", addr.namespace(), addr.ty());
            let link = dir.path().join("terraform/plugins").join(&path);
            fs::link_dir(&Path::new(PROVIDERS_FROM_LINK).join(path), &link)?;
        }

        let data_dirs = format!("{}:{entry}", system_data_dirs(self.context.environment));
        Ok(Some(ImpliedMirror { data_dirs, _dir: dir }))
    }

    /// Whether the tool may skip the `checked` packages, whose `h1:` hashes are in `locks`.
    fn may_skip(&self, checked: &[PackageId], locks: &ProviderLocks) -> bool {
        // The tool reports an invalid variable, which must therefore stay as it is.
        self.is_plain_init()
            && self.is_tested_tool()
            && ReattachProviders::from_environment(self.context.environment).is_some()
            && self.required().is_ok_and(|required| {
                is_complete(locks, required, checked) && !self.may_start_provider(required)
            })
    }

    /// Whether the call has none of the options that choose other versions, sources or files.
    fn is_plain_init(&self) -> bool {
        let lacks = |name| self.call.value(name).is_none();
        !self.call.upgrades() && lacks("plugin-dir") && lacks("from-module")
    }

    fn is_tested_tool(&self) -> bool {
        self.version().is_some_and(|version| {
            version.platform.is_some() && TESTED_RELEASES.contains(&(version.tool, version.release))
        })
    }

    /// Whether `init` itself may need a provider: that of a state store, or all of them for the
    /// schemas that HCP Terraform gets with a state. Both also apply to the backend that it leaves.
    fn may_start_provider(&self, required: &ConfigRequirements) -> bool {
        if matches!(required.backend, Some(StateLocation::Store | StateLocation::Service(_))) {
            return true;
        }

        let data_dir = &self.root.data_dir;
        match saved_backend_type(data_dir).as_deref() {
            Some(backend) => matches!(backend, "cloud" | "remote"),
            // The file of a state store names no backend.
            None => data_dir.join(STATE_FILE).unchecked().exists(),
        }
    }
}

/// Whether all constraints were read, the `checked` versions meet them, and `locks` has no entry that
/// the tool might remove. A tool that writes the file also updates the other entries.
fn is_complete(
    locks: &ProviderLocks,
    required: &ConfigRequirements,
    checked: &[PackageId],
) -> bool {
    let is_read = !required.unresolved.may_need_providers() && required.failures.is_empty();
    let is_allowed = |id: &PackageId| {
        let constraints = required.requirements.get(&id.addr);
        constraints.is_some_and(|own| own.allows(&id.version, Prereleases::ExactOnly))
    };

    is_read
        && checked.iter().all(is_allowed)
        && locks.providers.keys().all(|addr| required.requirements.contains_key(addr))
}
