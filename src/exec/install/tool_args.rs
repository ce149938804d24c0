//! The arguments that keep the tool from downloading anything after a successful installation.

use std::ffi::OsString;

use provender_configuration::lockfile::ProviderLocks;
use provender_configuration::{UnresolvedPartKind, data_dir};
use provender_foundation::diagnostic::shell;
use provender_packages::module::ModulesDir;
use provender_project::{ConfigRequirements, UnresolvedConfig};

use crate::install::failures::DownloadRestriction;
use crate::install::{CallInstaller, NextStep};
use crate::tool_call::ToolCommand;

impl CallInstaller<'_> {
    /// Decides the next step after a successful installation. Stops if unsupported syntax would
    /// make the tool download a package despite a [`DownloadRestriction`].
    pub(super) fn after_success(&self) -> NextStep {
        let tool = self.context.tool;
        let restriction = DownloadRestriction::from_settings(&self.context);
        let mut args = self.tool_args();

        // The checks below matter only under a restriction, with a module lock, or for an upgrade.
        if restriction.is_none() && self.module_lock.is_none() && !self.call.upgrades() {
            return NextStep::run_tool(args);
        }

        let Ok(required) = self.required() else {
            return NextStep::run_tool(args);
        };
        let unresolved = &required.unresolved;

        // The tool would download a locked module behind a call that we cannot read, and ignore its
        // hash (promise 4).
        let mut locked_calls = self.module_lock.iter().flat_map(|lock| lock.calls.keys());
        if self.call.gets_modules() && locked_calls.any(|key| unresolved.is_in_unresolved_call(key))
        {
            return NextStep::Stop(vec![DownloadRestriction::ModuleLock.error(tool)]);
        }

        if let Some(restriction) = restriction {
            // Modules that we cannot read are acceptable only if an earlier `init` has installed
            // them. `-get=false` then keeps the tool from downloading them again.
            let leaves_modules =
                self.call.gets_modules() && !unresolved.unlocked_downloads(None).is_empty();
            if self.leaves_providers(required)
                || (leaves_modules && !self.has_tool_downloads(unresolved))
            {
                let init = shell::literal(tool.name()).literal("init");
                let hint =
                    format!("run {init} once without `exec`, to install what is not understood");
                return NextStep::Stop(vec![restriction.error(tool).hint(hint)]);
            }
            if leaves_modules {
                args.push("-get=false".into());
            }
        }

        if self.call.upgrades() && !unresolved.is_empty() {
            tracing::warn!("the parts that are not understood are not upgraded");
        }

        NextStep::run_tool(args)
    }

    /// Whether the tool would select a provider version itself, for configuration that we cannot
    /// parse.
    fn leaves_providers(&self, required: &ConfigRequirements) -> bool {
        let unresolved = &required.unresolved;
        let no_locks = ProviderLocks::default();
        let locks = self.locks().unwrap_or(&no_locks);
        let mut unlocked =
            required.requirements.keys().filter(|addr| !locks.providers.contains_key(addr));

        self.call.command == ToolCommand::Init
            && (unlocked.any(|addr| unresolved.constraint_on(addr).is_some())
                || !unresolved.unlocked_providers(locks).is_empty())
    }

    /// Whether an earlier `init` has installed all downloads that we cannot parse. The tool records
    /// them in `modules.json`, so `-get=false` prevents another download.
    fn has_tool_downloads(&self, unresolved: &UnresolvedConfig) -> bool {
        let tool = self.root.tool;
        let manifest = ModulesDir::for_root(&self.root).read_manifest(tool).unwrap_or_default();
        let records = manifest.all_records();

        let blocks =
            unresolved.parts.iter().filter(|part| part.kind == UnresolvedPartKind::Download);
        let is_complete = manifest.foreign_keys().count() >= blocks.count()
            && unresolved.calls.iter().all(|key| records.contains_key(key));

        self.call.command == ToolCommand::Init && is_complete
    }

    /// The arguments that make the tool use what is installed. The last value of a flag wins, also
    /// over those from the environment.
    fn tool_args(&self) -> Vec<OsString> {
        let Self { context, call, .. } = self;
        let mut args = Vec::new();

        // The tool would download all modules again, and ignore the module lock and the policy.
        if call.upgrades() {
            let is_done = self.has_selected_providers();
            args.push(if is_done { "-upgrade=false" } else { call.keep_modules_flag() }.into());
        }

        // The directory need not exist. The tool then finds no provider, and still asks no registry.
        if self.adds_plugin_dir() {
            let providers = data_dir(context.environment).join("providers");
            args.extend(["-plugin-dir".into(), providers.into()]);
        }

        args
    }

    /// Whether the shim limits the tool to the installed providers. It does so only if it has to,
    /// because the tool then cannot download an unlocked provider that a remote state needs.
    pub(super) fn adds_plugin_dir(&self) -> bool {
        self.call.command == ToolCommand::Init
            && self.forbids_registry()
            && self.call.value("plugin-dir").is_none()
    }

    /// Whether the settings forbid the tool to contact a registry.
    pub(super) fn forbids_registry(&self) -> bool {
        self.context.installs_from_mirror() || !self.context.is_online()
    }

    /// Whether the call is an `init` in which the tool keeps the versions that the shim has locked.
    pub(super) fn has_selected_providers(&self) -> bool {
        let call = self.call;
        let tool_upgrades =
            call.upgrades() && (call.is_read_only() || self.leaves_upgrade_to_tool());
        call.command == ToolCommand::Init && !tool_upgrades
    }

    /// Whether the tool has to finish `-upgrade`, because a state that only it reads may need a
    /// locked provider.
    fn leaves_upgrade_to_tool(&self) -> bool {
        let has_policy = self.context.policy().rules.can_block();
        if has_policy || DownloadRestriction::from_settings(&self.context).is_some() {
            return false;
        }

        let (Ok(required), Some(locks)) = (self.required(), self.locks()) else { return false };
        locks.providers.keys().any(|addr| !required.requirements.contains_key(addr))
    }
}
