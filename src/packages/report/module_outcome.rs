//! The results for the modules of a root module.

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::ModuleVersion;

use crate::report::action::Action;

/// The result for a call of a module that is not local, or for a module package.
#[derive(Debug)]
pub struct ModuleOutcome {
    /// Names of the module calls from the root, joined with `.`; empty outside of a root module.
    pub key: String,
    /// The normalized source, without secrets.
    pub source: String,
    /// Only for modules from registries.
    pub version: Option<String>,
    /// What the run did with the module.
    pub action: Action,
    /// The cause, if the module failed.
    pub error: Option<Diagnostic>,
    /// Only if the run has several root modules.
    pub root: Option<String>,
}

impl ModuleOutcome {
    pub fn new(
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

    /// The outcome of a module call, with its source redacted.
    pub fn for_call(
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
        action: Action,
    ) -> Self {
        Self::new(&*call.key, call.source.redacted(), version, action)
    }

    /// The outcome of an entry in the module lock.
    pub fn for_entry(key: &str, entry: &LockedModule, action: Action) -> Self {
        Self::new(key, &entry.source, entry.version.as_ref(), action)
    }

    /// Attaches the error, and changes the action to `Failed`.
    #[must_use]
    pub fn failed(self, error: Diagnostic) -> Self {
        Self { action: Action::Failed, error: Some(error), ..self }
    }
}
