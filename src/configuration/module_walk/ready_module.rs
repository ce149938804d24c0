//! A called module whose directory is known, so that it can be read.

use std::sync::Arc;

use provender_foundation::address::{CallKey, Hostname, ModuleSource, Organisation, SourceAuthor};
use provender_foundation::diagnostic::{ErrorKind, Location};
use provender_foundation::fs::ReadRoot;
use provender_foundation::version::ModuleVersion;

use crate::module_call_error::ModuleCallErrorKind;
use crate::module_walk::ancestor::Ancestor;
use crate::module_walk::instance::CallArguments;

/// The maximum number of callers above a module.
pub(super) const MAX_DEPTH: usize = 64;

#[derive(Debug)]
pub(super) struct ModuleToVisit {
    pub(super) key: CallKey,
    pub(super) source: Option<ModuleSource>,
    /// See `UnresolvedCall::alias`.
    pub(super) alias: Option<Hostname>,
    pub(super) version: Option<ModuleVersion>,
    /// The package that contains the module. No local call or symlink may lead out of it.
    pub(super) package: Option<ReadRoot>,
    pub(super) dir: String,
    /// See [`Ancestor::is_external`].
    pub(super) is_external: bool,
    /// The source and constraint as written, or `None` for a local module.
    pub(super) call_id: Option<String>,
    pub(super) location: Location,
    pub(super) arguments: Option<CallArguments>,
    pub(super) parent: Arc<Ancestor>,
}

impl ModuleToVisit {
    /// Converts this module to the `Ancestor` of the modules that it calls. Fails on a cycle or
    /// beyond `MAX_DEPTH`.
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
            return Err(ErrorKind::Local.error(message).into());
        }

        self.parent.check_cycle(None, Some(&self.dir))?;
        Ok(ancestor)
    }

    fn user_named_organisation(&self) -> Option<Organisation> {
        match &self.source {
            None | Some(ModuleSource::Local(_)) => self.parent.organisation.clone(),
            Some(source) if self.parent.origin_of(source) != SourceAuthor::ThirdParty => {
                Organisation::from_source(source)
            }
            Some(_) => None,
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
