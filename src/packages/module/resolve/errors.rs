//! The errors of module calls, with their hints.

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::ModuleLock;
use provender_foundation::address::{ModuleAddr, ModuleSource, short_repository};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, LocationStyle, MirrorAddition, ReasonKind,
};
use provender_foundation::version::{ModuleConstraints, ModuleVersion};

use crate::module::error::ModuleInstallError;
use crate::module::lock::mismatch::relock_command;
use crate::module::mirror::ModuleMirror;
use crate::module::resolve::resolver::ModuleResolver;
use crate::provider::{add_to_mirror_hint, attribute_to_mirror};
use crate::report::{attribute_to_host, list_versions_hint, module_fact};

impl ModuleResolver {
    /// Converts `error`. If it is due to `--offline`, adds why the cache was of no use.
    pub fn explain(&self, error: ModuleInstallError) -> Diagnostic {
        match self.cache_limitation {
            Some(limitation) if error.is_offline() => limitation.offline_module_error(),
            Some(_) | None => error.into(),
        }
    }

    /// Why a package was not read under `--offline`, as a clause for warnings.
    pub fn offline_reason(&self) -> String {
        match self.cache_limitation {
            Some(limitation) => limitation.to_string(),
            None => "it is not in the package cache".to_owned(),
        }
    }

    /// Turns `error` into "cannot VERB module `KEY`", with the location of the call.
    pub fn call_error(
        &self,
        verb: &'static str,
        call: &UnresolvedCall,
        lock: Option<&ModuleLock>,
        error: ModuleInstallError,
    ) -> Diagnostic {
        let mut error = match error.mismatch() {
            Some(mismatch) => mismatch.error(relock_command(&call.key, &mismatch.locked, lock)),
            None => attribute_to_source(name_constraints(self.explain(error), call), &call.source),
        };
        if self.is_behind_mirror && self.mirror.is_none() && error.kind() == ErrorKind::Remote {
            error = error.hint_first("your CLI configuration mirrors only providers; if you have a mirror with modules, pass `--mirror MIRROR`");
        }

        let error = error.context(format!("cannot {verb} module `{}`", call.key));
        error.citing(&call.location, LocationStyle::Parentheses)
    }
}

/// The error for constraints that match none of `available`, which is sorted from newest to oldest.
pub(crate) fn no_matching_module_version(
    resolver: &ModuleResolver,
    addr: &ModuleAddr,
    constraints: &ModuleConstraints,
    available: &[ModuleVersion],
) -> ModuleInstallError {
    let mirror = resolver.registry_mirror(addr);
    let is_mirrored = mirror.is_some();
    let source = if is_mirrored { "mirror" } else { "registry" };
    let location = if is_mirrored { " in the mirror" } else { "" };

    let (message, listed) = match available.iter().find(|version| !version.is_prerelease()) {
        None => (format!("the {source} has no versions of module `{addr}`"), "prereleases"),
        Some(newest) => (
            format!(
                "no version of module `{addr}`{location} matches `{constraints}`; the newest is {newest}"
            ),
            "the available versions",
        ),
    };

    let error = ErrorKind::NotFound.error(message).hint(list_versions_hint(addr, listed));
    ModuleInstallError::Call(match mirror {
        Some(mirror) => {
            attribute_to_mirror(error, &mirror.location(), addr, &constraints.to_string())
        }
        None => error,
    })
}

/// The hint to add a version that matches `constraints` to `mirror`.
pub(super) fn add_match_hint(
    mirror: &dyn ModuleMirror,
    addr: &ModuleAddr,
    constraints: &ModuleConstraints,
) -> Hint {
    let addr = addr.to_string();
    let addition = MirrorAddition::new(Some(addr.clone()), mirror.location());
    add_to_mirror_hint(addition).with_constraints(&addr, &constraints.to_string())
}

/// Adds the constraints of `call` to the error for a module that a mirror lacks altogether.
fn name_constraints(error: Diagnostic, call: &UnresolvedCall) -> Diagnostic {
    let (ModuleSource::Registry(module), Some(constraints)) = (&call.source, &call.constraints)
    else {
        return error;
    };

    let addr = module.addr.to_string();
    let hints = error.hints();
    let error = error.map_hints(|hint| hint.with_constraints(&addr, &constraints.to_string()));
    if error.hints() == hints {
        return error;
    }

    error.context(format!("the call requires `{constraints}`"))
}

/// Attaches a reason that names the module source or its host, unless `error` has one. The errors
/// of several calls with that reason are printed as one.
fn attribute_to_source(error: Diagnostic, source: &ModuleSource) -> Diagnostic {
    let id = source.id();
    let package = module_fact(id.as_str(), None, "").subject;
    let location = short_repository(id.as_str());

    let error = match location.split_once('/') {
        Some((host, _)) if !host.ends_with(':') => {
            attribute_to_host(error, host.to_owned(), package.clone())
        }
        Some(_) | None => error,
    };

    if error.reason().is_some() {
        return error;
    }
    error.clone().with_reason(ReasonKind::Module { package, error }.with([]))
}
