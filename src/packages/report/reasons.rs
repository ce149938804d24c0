//! The reasons and hints that the errors of several commands share.

use std::fmt::Display;

use provender_foundation::address::{ProviderAddr, short_repository, split_subdir};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, LockSuggestion, ReasonDetail, ReasonKind, Suggestion, hint,
};
use provender_foundation::version::ModuleVersion;

use crate::report::format::git_revision;

/// The error for a lock file that `lock` would change. `facts` repeat `message` without the names
/// of calls, so that the errors of several root modules can be merged.
pub fn outdated_lock_error(message: String, facts: Vec<ReasonDetail>) -> Diagnostic {
    ErrorKind::Difference.error(message).with_reason(ReasonKind::OutdatedLocks.with(facts))
}

/// The hint for lock files that are out of date. It has one wording, so that all such hints merge.
pub fn update_locks_hint(lock: LockSuggestion) -> Hint {
    hint!("run ").command(lock).text(" and commit the result")
}

/// The hint to run `versions` for `addr`. `listed` is what that shows, e.g. `all versions`.
pub(crate) fn list_versions_hint(addr: &impl Display, listed: &str) -> Hint {
    hint!("run ", Suggestion::ListVersions(addr.to_string()), " to list {listed}")
}

/// An error detail that states `predicate` about a module, with its version or git `ref`. `source`
/// has no secrets.
pub fn module_fact(source: &str, version: Option<&ModuleVersion>, predicate: &str) -> ReasonDetail {
    let (address, version) = if source.starts_with("git::") {
        (short_repository(source), git_revision(source, None))
    } else {
        (split_subdir(source).package, version.map(ToString::to_string))
    };

    ReasonDetail { version, ..ReasonDetail::new(format!("module `{address}`"), predicate) }
}

/// Narrows a [`module_fact`] to the call `key`, for a module that has other calls, too. The version
/// joins the subject, so that the calls of many root modules share one line.
pub fn call_fact(fact: ReasonDetail, key: &str) -> ReasonDetail {
    let predicate = format!("{} as", fact.predicate);
    let module = ReasonDetail { predicate: String::new(), ..fact };
    ReasonDetail::new(module.to_string(), predicate).object(format!("`{key}`"))
}

/// An error detail of the form "old -> new", for a module whose package differs from its lock
/// entry.
pub fn replacement_fact(old: ReasonDetail, new: ReasonDetail) -> ReasonDetail {
    if old.subject == new.subject && old.version == new.version {
        return ReasonDetail { predicate: "differs from its lock entry".to_owned(), ..old };
    }

    let subject = (old.subject != new.subject || new.version.is_none()).then_some(new.subject);
    let words: Vec<_> = subject.into_iter().chain(new.version).collect();
    ReasonDetail { predicate: "->".to_owned(), ..old }.object(words.join(" "))
}

/// Gives `error` the reason [`ReasonKind::Host`], if the other packages of `host` may share it.
pub(crate) fn attribute_to_host(error: Diagnostic, host: String, package: String) -> Diagnostic {
    let is_shared = match error.reason() {
        Some(reason) => matches!(reason.kind, ReasonKind::Host(_)),
        None if error.kind() == ErrorKind::Remote => !error.is_permanent(),
        None => error.kind() == ErrorKind::Authentication,
    };

    if !is_shared {
        return error;
    }
    error.with_reason(ReasonKind::Host(host).with([ReasonDetail::new(package, "")]))
}

/// [`attribute_to_host`] for a provider.
pub(crate) fn attribute_to_registry(error: Diagnostic, addr: &ProviderAddr) -> Diagnostic {
    attribute_to_host(error, addr.hostname().to_string(), format!("`{addr}`"))
}
