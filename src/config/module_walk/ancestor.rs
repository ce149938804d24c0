//! The callers of a module, to detect circles and limit the depth.

use std::sync::Arc;

use super::{MAX_DEPTH, Ready};
use crate::address::{ModuleSource, Organisation};
use crate::config::module_problem::ModuleProblem;
use crate::disk::Boundary;
use crate::failure::ExitCode;
use crate::secret::masked_url;

/// A module on the path from the root module to another one.
#[derive(Debug, Clone)]
pub(super) struct Ancestor {
    /// The source and constraint of its call, or `None` for a local module.
    call: Option<String>,
    pub(super) package: Option<Boundary>,
    pub(super) dir: String,
    /// Whether modules below it may call it.
    is_callable: bool,
    depth: usize,
    /// Whether it and all of its callers are on the user's disk.
    pub(super) is_own: bool,
    /// The organisation of its package, if the user names that package.
    organisation: Option<Organisation>,
    /// Whether a link leads to it or one of its callers from the repository, which does not contain it.
    pub(super) is_outside: bool,
    above: Option<Arc<Ancestor>>,
}

impl Ready {
    /// This module as a caller of others.
    pub(super) fn ancestor(&self) -> Result<Ancestor, ModuleProblem> {
        let ancestor = Ancestor {
            call: self.call.clone(),
            package: self.package.clone(),
            dir: self.dir.clone(),
            is_callable: false,
            depth: self.above.depth + 1,
            is_own: self.above.is_own && self.is_on_disk(),
            organisation: self.named_organisation(),
            is_outside: self.is_outside,
            above: Some(Arc::clone(&self.above)),
        };
        if ancestor.depth > MAX_DEPTH {
            let message = format!("it is nested more than {MAX_DEPTH} modules deep");
            return Err(ExitCode::Local.error(message).into());
        }
        self.above.refuse_cycle(None, Some(&self.dir))?;
        Ok(ancestor)
    }

    fn named_organisation(&self) -> Option<Organisation> {
        match &self.source {
            None | Some(ModuleSource::Local(_)) => self.above.organisation.clone(),
            Some(source) => Organisation::from_source(source).filter(|_| self.above.names(source)),
        }
    }

    /// Whether the source of its call is on this machine's disk.
    fn is_on_disk(&self) -> bool {
        match &self.source {
            None | Some(ModuleSource::Local(_)) => true,
            Some(ModuleSource::Remote(module)) => module.is_on_disk(),
            Some(ModuleSource::Registry(_)) => false,
        }
    }
}

impl Ancestor {
    /// The start of every path. A root module in a `package` is not the user's own.
    pub(super) fn root(package: Option<Boundary>) -> Self {
        Self {
            call: None,
            is_own: package.is_none(),
            is_outside: false,
            package,
            dir: ".".to_owned(),
            is_callable: false,
            depth: 0,
            organisation: None,
            above: None,
        }
    }

    /// Whether a `source` that this module calls counts as named by the user.
    pub(super) fn names(&self, source: &ModuleSource) -> bool {
        let both = self.organisation.as_ref().zip(Organisation::from_source(source));
        self.is_own || both.is_some_and(|(own, other)| own.includes(&other))
    }

    /// The root module as its tests see it. Calling it from them is not a circle, because the tests
    /// of called modules are not read.
    pub(super) fn of_its_tests(&self) -> Self {
        Self { is_callable: true, ..self.clone() }
    }

    /// Refuses a module if this module or one of its callers has the same source or directory.
    pub(super) fn refuse_cycle(
        &self,
        call: Option<&str>,
        dir: Option<&str>,
    ) -> Result<(), ModuleProblem> {
        let mut ancestor = Some(self);
        while let Some(it) = ancestor {
            if let (Some(call), Some(own)) = (call, &it.call)
                && call == own
            {
                return Err(ModuleProblem::Cycle(masked_url(own)));
            }
            if !it.is_callable && dir == Some(it.dir.as_str()) {
                return Err(ModuleProblem::Cycle(it.dir.clone()));
            }
            ancestor = it.above.as_deref();
        }
        Ok(())
    }
}
