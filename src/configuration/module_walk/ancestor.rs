//! The callers of a module, to detect circles and limit the depth.

use std::sync::Arc;

use crate::address::{ModuleSource, Organisation};
use crate::configuration::module_call_error::ModuleCallErrorKind;
use crate::configuration::module_walk::{MAX_DEPTH, ReadyModule};
use crate::diagnostic::ExitCode;
use crate::fs::ReadRoot;
use crate::secret::redact_url;

/// A module on the path from the root module to another one.
#[derive(Debug, Clone)]
pub(super) struct Ancestor {
    /// The source and constraint of its call, or `None` for a local module.
    call_id: Option<String>,
    pub(super) package: Option<ReadRoot>,
    pub(super) dir: String,
    /// Whether modules below it may call it.
    is_callable: bool,
    depth: usize,
    /// Whether it and all of its callers are on the user's disk.
    pub(super) is_first_party: bool,
    /// The organisation of its package, if the user names that package.
    organisation: Option<Organisation>,
    /// Whether a link leads to it or one of its callers from the repository, which does not contain it.
    pub(super) is_external: bool,
    parent: Option<Arc<Ancestor>>,
}

impl ReadyModule {
    /// This module as a caller of others.
    pub(super) fn to_ancestor(&self) -> Result<Ancestor, ModuleCallErrorKind> {
        let ancestor = Ancestor {
            call_id: self.call_id.clone(),
            package: self.package.clone(),
            dir: self.dir.clone(),
            is_callable: false,
            depth: self.parent.depth + 1,
            is_first_party: self.parent.is_first_party && self.is_on_disk(),
            organisation: self.user_named_organisation(),
            is_external: self.is_external,
            parent: Some(Arc::clone(&self.parent)),
        };
        if ancestor.depth > MAX_DEPTH {
            let message = format!("it is nested more than {MAX_DEPTH} modules deep");
            return Err(ExitCode::Local.error(message).into());
        }
        self.parent.check_cycle(None, Some(&self.dir))?;
        Ok(ancestor)
    }

    fn user_named_organisation(&self) -> Option<Organisation> {
        match &self.source {
            None | Some(ModuleSource::Local(_)) => self.parent.organisation.clone(),
            Some(source) => {
                Organisation::from_source(source).filter(|_| self.parent.is_user_named(source))
            }
        }
    }

    /// Whether the source of its call is on this machine's disk.
    fn is_on_disk(&self) -> bool {
        match &self.source {
            None | Some(ModuleSource::Local(_)) => true,
            Some(ModuleSource::Remote(module)) => module.is_local_path(),
            Some(ModuleSource::Registry(_)) => false,
        }
    }
}

impl Ancestor {
    /// The start of every path. A root module in a `package` is not the user's own.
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

    /// Whether a `source` that this module calls counts as named by the user.
    pub(super) fn is_user_named(&self, source: &ModuleSource) -> bool {
        let both = self.organisation.as_ref().zip(Organisation::from_source(source));
        self.is_first_party || both.is_some_and(|(own, other)| own.includes(&other))
    }

    /// The root module as its tests see it. Calling it from them is not a circle, because the tests
    /// of called modules are not read.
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
        while let Some(it) = ancestor {
            if let (Some(call_id), Some(ancestor_id)) = (call_id, &it.call_id)
                && call_id == ancestor_id
            {
                return Err(ModuleCallErrorKind::Cycle(redact_url(ancestor_id)));
            }
            if !it.is_callable && dir == Some(it.dir.as_str()) {
                return Err(ModuleCallErrorKind::Cycle(it.dir.clone()));
            }
            ancestor = it.parent.as_deref();
        }
        Ok(())
    }
}
