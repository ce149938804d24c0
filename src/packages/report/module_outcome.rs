//! The results for the modules of a root module.

use crate::configuration::UnresolvedCall;
use crate::diagnostic::Diagnostic;
use crate::lockfile::LockedModule;
use crate::report::action::Action;
use crate::version::ModuleVersion;

/// The result for a call of a module that is not local, or for a module package.
#[derive(Debug)]
pub struct ModuleOutcome {
    /// Names of the module calls from the root, joined with `.`; empty outside of a root module.
    pub(crate) key: String,
    /// The normalized source, without secrets.
    pub(crate) source: String,
    /// Only for modules from registries.
    pub(crate) version: Option<String>,
    /// What the run did with the module.
    pub action: Action,
    /// The cause, if the module failed.
    pub error: Option<Diagnostic>,
    /// Only if the run has several root modules.
    pub(crate) root: Option<String>,
}

impl ModuleOutcome {
    pub(crate) fn new(
        key: impl Into<String>,
        source: impl Into<String>,
        version: Option<&ModuleVersion>,
        action: Action,
    ) -> Self {
        Self {
            key: key.into(),
            source: source.into(),
            version: version.map(ToString::to_string),
            action,
            error: None,
            root: None,
        }
    }

    pub(crate) fn for_call(
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
        action: Action,
    ) -> Self {
        Self::new(&*call.key, call.source.redacted(), version, action)
    }

    pub(crate) fn for_entry(key: &str, entry: &LockedModule, action: Action) -> Self {
        Self::new(key, &entry.source, entry.version.as_ref(), action)
    }

    pub(crate) fn failed(self, error: Diagnostic) -> Self {
        Self { action: Action::Failed, error: Some(error), ..self }
    }
}
