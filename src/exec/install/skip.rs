//! Decides which providers the tool's `init` skips, because the shim has just done its work.
//!
//! `init` hashes every installed provider, which takes most of its time. For a skipped provider it
//! checks no constraint, and changes no lock entry. So the shim skips only where the tool would have
//! found nothing to refuse and nothing to write. `plan` still hashes a package before it starts it.

use provender_configuration::{STATE_FILE, StateLocation, saved_backend_type};
use provender_foundation::address::{PackageId, Tool};
use provender_foundation::version::Prereleases;
use provender_packages::context::ReattachProviders;
use provender_packages::report::WarningMode;
use provender_project::{ConfigRequirements, read_locks, root_requirements};

use crate::install::CallInstaller;

/// The releases with which the tests in `real_terraform::skipped_providers` have passed. Skipping is
/// not a documented feature of the tools, so any other release does its own work.
const TESTED_RELEASES: &[(Tool, (u32, u32))] = &[
    (Tool::Terraform, (1, 11)),
    (Tool::Terraform, (1, 13)),
    (Tool::Terraform, (1, 14)),
    (Tool::Terraform, (1, 15)),
    (Tool::Tofu, (1, 11)),
    (Tool::Tofu, (1, 12)),
];

impl CallInstaller<'_> {
    /// Whether the tool may skip the `checked` packages, whose `h1:` hashes are in the lock file.
    /// Blocks the thread.
    pub(super) fn may_skip(&self, checked: &[PackageId]) -> bool {
        if !self.is_plain_init() || !self.is_tested_tool() {
            return false;
        }

        // The tool reports an invalid variable, which must therefore stay as it is.
        if ReattachProviders::from_environment(self.context.environment).is_none() {
            return false;
        }

        let required = root_requirements(&self.root, WarningMode::Hide);
        required.is_ok_and(|required| {
            self.is_lock_file_complete(&required, checked) && !self.may_start_provider(&required)
        })
    }

    /// Whether the call has none of the options that choose other versions, sources or files.
    fn is_plain_init(&self) -> bool {
        let call = self.call;
        !call.upgrades()
            && call.value("plugin-dir").is_none()
            && call.value("from-module").is_none()
    }

    fn is_tested_tool(&self) -> bool {
        self.version().is_some_and(|version| {
            version.platform.is_some() && TESTED_RELEASES.contains(&(version.tool, version.release))
        })
    }

    /// Whether all constraints were read, the `checked` versions meet them, and the lock file has no
    /// entry that the tool might remove. A tool that writes the file also updates the other entries.
    fn is_lock_file_complete(&self, required: &ConfigRequirements, checked: &[PackageId]) -> bool {
        let Ok(locks) = read_locks(&self.root) else { return false };

        let is_read = !required.unresolved.may_need_providers() && required.failures.is_empty();
        let is_allowed = |id: &PackageId| {
            let constraints = required.requirements.get(&id.addr);
            constraints.is_some_and(|own| own.allows(&id.version, Prereleases::ExactOnly))
        };

        is_read
            && checked.iter().all(is_allowed)
            && locks.providers.keys().all(|addr| required.requirements.contains_key(addr))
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
