//! Turns the needs of root modules into the work of `mirror`.

use provender_foundation::address::{ModuleRequest, ModuleSource};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, UserDisplay, hint, with_causes};
use provender_foundation::version::Prereleases;
use provender_packages::provider::VersionLimit;
use provender_packages::report::{Action, ModuleOutcome, Summary};
use provender_project::{NamedRoot, Needs, ResolvedCall};
use provender_protocols::http::SpecifiedBy;
use provender_settings::display_path_in_repository;

use crate::modules::ModuleMirrorRequirement;
use crate::wanted::targets::Requirements;

pub(crate) const VERB: &str = "mirror";

/// What the lock files of root modules mean to a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockFileRule {
    /// A stale lock file adds to the newly selected versions, with a warning.
    Add,
    /// A stale lock file is an error, as for the tools' `providers mirror`.
    Require,
    /// Lock files are ignored, as with the tools' `providers mirror -lock-file=false`.
    Ignore,
}

/// What `mirror` adds to the needs of root modules, and what it leaves out.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NeedsAdjustments {
    pub(crate) limit: VersionLimit,
    pub(crate) prereleases: Prereleases,
    pub(crate) lock_files: LockFileRule,
    /// Whether called modules are added to the mirror. If not, they are only read to find the
    /// providers that they require.
    pub(crate) stores_modules: bool,
}

impl NeedsAdjustments {
    /// Adds the providers of a root module, and further versions that options ask for, to
    /// `required`. Adds what is unknown or has failed to `summary`.
    pub(crate) fn add_needs(
        self,
        root: &NamedRoot,
        needs: &Needs,
        required: &mut Requirements,
        summary: &mut Summary,
    ) {
        summary.failures.extend(needs.unknown.iter().cloned());
        self.report_missing_modules(root, needs, summary);

        match self.lock_files {
            LockFileRule::Add => warn_if_stale(root, needs),
            LockFileRule::Require if !needs.stale_providers.is_empty() => {
                return summary.failures.push(root.error(VERB, stale_error(needs)));
            }
            LockFileRule::Require | LockFileRule::Ignore => {}
        }

        let by = display_path_in_repository(&root.module.dir);
        for provider in &needs.providers {
            if self.lock_files != LockFileRule::Ignore {
                required.providers.extend(provider.requirements(&by));
            }
            if self.wants_newest() {
                required.providers.extend(provider.newest(self.limit, &by));
            }
        }

        if self.stores_modules && self.wants_newest() {
            required
                .modules
                .extend(needs.modules.iter().filter_map(|module| self.newer(module, &by)));
        }
    }

    /// Whether the options ask for the newest versions, besides those that are needed.
    fn wants_newest(self) -> bool {
        self.limit != VersionLimit::Default
            || self.prereleases == Prereleases::Included
            || self.lock_files == LockFileRule::Ignore
    }

    /// The further versions of a registry module that has not failed.
    fn newer(self, module: &ResolvedCall, by: &str) -> Option<ModuleMirrorRequirement> {
        let ResolvedCall { call, version, package, .. } = module;
        let (ModuleSource::Registry(source), None) = (&call.source, package.error()) else {
            return None;
        };

        Some(ModuleMirrorRequirement {
            request: ModuleRequest {
                addr: source.addr.clone(),
                constraints: call.constraints.clone(),
            },
            limit: self.limit,
            except: version.clone(),
            required_by: Some(by.to_owned()),
            specified_by: SpecifiedBy::from(call.origin),
        })
    }

    fn report_missing_modules(self, root: &NamedRoot, needs: &Needs, summary: &mut Summary) {
        if !self.stores_modules {
            summary.failures.extend(unknown_provider_errors(root, needs, VERB));
            return warn_about_unread_modules(root, needs);
        }

        summary.failures.extend(needs.unknown_modules.iter().cloned());
        for ResolvedCall { call, version, package, .. } in &needs.modules {
            if let Some(error) = package.error() {
                let outcome = ModuleOutcome::for_call(call, version.as_ref(), Action::Failed);
                summary.modules.push(outcome.failed(root.error(VERB, error.clone())));
            }
        }
    }
}

/// The errors for the modules that were not available, if no lock file lists their providers.
pub(crate) fn unknown_provider_errors(
    root: &NamedRoot,
    needs: &Needs,
    verb: &'static str,
) -> Vec<Diagnostic> {
    let error = |module: &ResolvedCall| {
        let key = &module.call.key;
        let mut error = ExitCode::Local.error(format!(
            "module `{key}` is not available, and no lock file lists its providers"
        ));
        if let Some(cause) = module.package.error() {
            error = error.caused_by(cause);
        }

        root.unknown_error(verb, error.hint(hint!("run ", ["lock"], " first")))
    };

    needs.modules_with_unknown_providers().into_iter().map(error).collect()
}

/// Warns about the first module that has failed, if the lock file stands in for it.
fn warn_about_unread_modules(root: &NamedRoot, needs: &Needs) {
    if needs.modules_with_unknown_providers().is_empty()
        && let Some(error) = needs.modules.iter().find_map(|module| module.package.error())
    {
        let dir = root.module.dir.user_display();
        tracing::warn!("using the lock file in `{dir}`: {}", with_causes(error));
    }
}

pub(crate) fn warn_if_stale(root: &NamedRoot, needs: &Needs) {
    let stale = [&needs.stale_providers[..], &needs.stale_modules].concat();

    if !stale.is_empty() {
        tracing::warn!(
            "the lock files in `{}` are stale, so it needs both the locked and the newly selected versions: {}; run `provender lock`",
            root.module.dir.user_display(),
            stale.join("; "),
        );
    }
}

fn stale_error(needs: &Needs) -> Diagnostic {
    let changes = needs.stale_providers.join("; ");

    ExitCode::Difference
        .error(format!("the lock file does not match the configuration: {changes}"))
        .hint(hint!("run ", ["lock", "--upgrade"], ", or ignore the file with `-lock-file=false`"))
}
