//! The callers of a module, to detect cycles and limit the depth.
//!
//! A called module whose directory is known, so that it can be read.

use std::sync::Arc;

use provender_foundation::address::{
    CallKey, Hostname, ModuleSource, Organisation, RemoteModule, SourceAuthor,
};
use provender_foundation::diagnostic::{ErrorKind, Location};
use provender_foundation::fs::ReadRoot;
use provender_foundation::secret::redact_url;
use provender_foundation::version::ModuleVersion;

use crate::module_call_error::ModuleCallErrorKind;
use crate::module_walk::instance::CallArguments;

/// One module in the chain of calls that starts at the root module. `parent` is its caller.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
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
    /// Whether this module or one of its callers comes from a download. A root module never does.
    pub(super) is_downloaded: bool,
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
        Self { is_first_party: package.is_none(), package, dir: ".".to_owned(), ..Self::default() }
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
            is_downloaded: self.parent.is_downloaded || self.is_download(),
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

    /// Whether the source of its call is a package that is fetched, if only from a repository on disk.
    fn is_download(&self) -> bool {
        let is_copy = |module: &RemoteModule| module.getter().name().eq_ignore_ascii_case("file");
        !self.is_on_disk()
            || matches!(&self.source, Some(ModuleSource::Remote(module)) if !is_copy(module))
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
