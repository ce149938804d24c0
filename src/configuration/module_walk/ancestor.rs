//! The callers of a module, to detect cycles and limit the depth.

use std::sync::Arc;

use provender_foundation::address::{ModuleSource, Organisation, SourceAuthor};
use provender_foundation::fs::ReadRoot;
use provender_foundation::secret::redact_url;

use crate::module_call_error::ModuleCallErrorKind;

/// One module in the chain of calls that starts at the root module. `parent` is its caller.
#[derive(Debug, Clone)]
pub(super) struct Ancestor {
    /// The source and constraint of the call of this module, or `None` for a local module.
    pub(super) call_id: Option<String>,
    pub(super) package: Option<ReadRoot>,
    pub(super) dir: String,
    /// Whether a descendant may call this module's directory without counting as a cycle.
    pub(super) is_callable: bool,
    pub(super) depth: usize,
    /// Whether this module and all of its callers are on the user's disk.
    pub(super) is_first_party: bool,
    /// The organisation that hosts this module's package, unless a third party chose the package.
    pub(super) organisation: Option<Organisation>,
    /// Whether this module or one of its callers is behind a symlink that leads out of the
    /// repository.
    pub(super) is_external: bool,
    pub(super) parent: Option<Arc<Ancestor>>,
}

impl Ancestor {
    /// The ancestor for the root module. A root module inside a `package` counts as third-party
    /// code.
    pub(super) fn root(package: Option<ReadRoot>) -> Self {
        Self {
            call_id: None,
            is_first_party: package.is_none(),
            is_external: false,
            package,
            dir: ".".to_owned(),
            is_callable: false,
            depth: 0,
            organisation: None,
            parent: None,
        }
    }

    /// Classifies who chose `source`, which this module calls: the user, the source's own
    /// organisation, or a third party. That decides which credentials the download may use.
    pub(super) fn origin_of(&self, source: &ModuleSource) -> SourceAuthor {
        let both = self.organisation.as_ref().zip(Organisation::from_source(source));

        if self.is_first_party {
            SourceAuthor::FirstParty
        } else if both.is_some_and(|(own, other)| own.includes(&other)) {
            SourceAuthor::Organisation
        } else {
            SourceAuthor::ThirdParty
        }
    }

    /// A copy of this ancestor for calls in test files. A test may call the root module without
    /// forming a cycle, because the tests of called modules are not read.
    pub(super) fn for_tests(&self) -> Self {
        Self { is_callable: true, ..self.clone() }
    }

    /// Refuses a module if this module or one of its callers has the same source or directory.
    pub(super) fn check_cycle(
        &self,
        call_id: Option<&str>,
        dir: Option<&str>,
    ) -> Result<(), ModuleCallErrorKind> {
        let mut ancestor = Some(self);
        while let Some(current) = ancestor {
            if let (Some(call_id), Some(ancestor_id)) = (call_id, &current.call_id)
                && call_id == ancestor_id
            {
                return Err(ModuleCallErrorKind::Cycle(redact_url(ancestor_id).to_string()));
            }
            if !current.is_callable && dir == Some(current.dir.as_str()) {
                return Err(ModuleCallErrorKind::Cycle(current.dir.clone()));
            }
            ancestor = current.parent.as_deref();
        }

        Ok(())
    }
}
