//! The results for the modules of a root module.

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{ModuleSource, split_query};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::parse_pinned_commit;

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
    /// The locked version that it replaces.
    pub previous: Option<String>,
    /// What the run did with the module.
    pub action: Action,
    /// The cause, if the module failed.
    pub error: Option<Diagnostic>,
    /// Only if the run has several root modules.
    pub root: Option<String>,
    /// Whether its call names a full commit id.
    pub is_pinned: bool,
}

impl ModuleOutcome {
    /// An outcome without an error or a root module. `source` must already be redacted.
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
            is_pinned: false,
            previous: None,
        }
    }

    /// The outcome of a module call, with its source redacted.
    pub fn for_call(
        call: &UnresolvedCall,
        version: Option<&ModuleVersion>,
        action: Action,
    ) -> Self {
        let is_pinned = names_commit(&call.source);
        Self { is_pinned, ..Self::new(&*call.key, call.source.redacted(), version, action) }
    }

    /// The outcome of an entry in the module lock.
    pub fn for_entry(key: &str, entry: &LockedModule, action: Action) -> Self {
        Self::new(key, entry.source.as_str(), entry.version.as_ref(), action)
    }

    /// Attaches the error, and changes the action to `Failed`.
    #[must_use]
    pub fn failed(self, error: Diagnostic) -> Self {
        Self { action: Action::Failed, error: Some(error), ..self }
    }
}

fn names_commit(source: &ModuleSource) -> bool {
    let ModuleSource::Remote(module) = source else { return false };
    let (_, query) = split_query(module.url());

    url::form_urlencoded::parse(query.as_bytes())
        .any(|(name, value)| name == "ref" && parse_pinned_commit(&value).is_some())
}
