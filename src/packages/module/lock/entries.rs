//! Reads the module lock, and matches the calls of a root module with its entries.
//!
//! Sources share a locked package if they have one repository and one ref, however they are spelled,
//! or if they differ only in their subdirectory (promise 4).

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::lockfile::{
    LockFileError, LockFileText, LockedModule, MODULE_LOCK_NAME, ModuleLock,
};
use provender_configuration::{ModuleWalk, RootModule, UnresolvedCall};
use provender_foundation::address::{
    CallKey, GitRelease, ModuleSource, ModuleSourceId, PackageSubdir, RemoteModule, Tool,
    query_pairs, split_query, split_subdir,
};
use provender_foundation::archive::UrlFormat;
use provender_foundation::diagnostic::{
    Diagnostic, Hint, LockSuggestion, ReasonDetail, Suggestion, hint,
};
use provender_foundation::hash::PackageIdentity;

use crate::report::{
    call_fact, module_fact, outdated_lock_error, replacement_fact, update_locks_hint,
};

/// Why a module lock does not cover a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnlockedReason {
    /// The call has no entry.
    Absent,
    /// The entry is for another source, or for a version that the call does not allow.
    Other(Box<LockedModule>),
    /// The entry does not identify the package.
    Incomplete,
}

impl UnlockedReason {
    /// The error under `--locked`.
    pub(crate) fn error(&self, call: &UnresolvedCall, lock: &ModuleLock) -> Diagnostic {
        let problem = match self {
            Self::Absent => "has no entry for it, and `--locked` requires one".to_owned(),
            Self::Other(locked) => {
                let LockedModule { source, version, directory, .. } = &**locked;
                let version =
                    version.as_ref().map(|version| format!(" {version}")).unwrap_or_default();
                let directory = if directory.is_root() {
                    String::new()
                } else {
                    format!(" in the directory `{directory}`")
                };
                format!(
                    "locks it from `{source}`{version}{directory}, which does not match the call"
                )
            }
            Self::Incomplete => {
                "locks it without the `commit` or `archive` of its package".to_owned()
            }
        };

        outdated_lock_error(format!("`{MODULE_LOCK_NAME}` {problem}"), vec![self.fact(call, lock)])
            .hint(update_locks_hint(LockSuggestion::repair()))
    }

    fn fact(&self, call: &UnresolvedCall, lock: &ModuleLock) -> ReasonDetail {
        let called = |predicate| module_fact(call.source.id().as_str(), None, predicate);
        let mut entries = lock.calls.values();
        let has_other_call = entries.any(|entry| entry.source.has_same_package(&call.source.id()));

        let locked = match self {
            Self::Absent if has_other_call => return call_fact(called("is not locked"), &call.key),
            Self::Absent => return called("is not locked"),
            Self::Incomplete => return called("is locked without its `commit` or `archive`"),
            Self::Other(locked) => locked,
        };

        let old = module_fact(locked.source.as_str(), locked.version.as_ref(), "does not match");
        match call.constraints.as_ref().zip(locked.version.as_ref()) {
            _ if old.subject != called("").subject || locked.version.is_none() => {
                replacement_fact(old, called(""))
            }
            Some((constraints, version)) if !constraints.allows(version) => {
                old.object(format!("`{constraints}`"))
            }
            Some(_) | None => called("is locked with another directory"),
        }
    }
}

/// The note for a user who asks an installation to upgrade locked modules.
pub fn locked_versions_note() -> Hint {
    let remedy = hint!("run ", Suggestion::lock_newest(), " to upgrade them");
    hint!("note: the modules in `{MODULE_LOCK_NAME}` keep their versions").and(remedy)
}

/// Reads the module lock of a root module; `None` if there is none. Blocks the thread.
///
/// Fails if the file cannot be read or parsed.
pub fn read_module_lock(root: &RootModule) -> Result<Option<ModuleLock>, LockFileError> {
    let path = &root.lock_files.modules.current;
    let Some(file) = LockFileText::read(path, Some(&root.repository))? else {
        return Ok(None);
    };

    let lock = ModuleLock::parse(&file.text);
    let lock = lock.map_err(|error| file.redact_error("module lock", path, error))?;
    Ok(Some(lock))
}

/// The lock entry of a call, if it still matches the call's source and constraints.
pub fn find_lock_entry<'l>(
    lock: &'l ModuleLock,
    call: &UnresolvedCall,
) -> Option<&'l LockedModule> {
    let locked = lock.calls.get(&call.key)?;
    (fits_version_and_dir(locked, call) && locked.source == call.source.id()).then_some(locked)
}

/// Like [`find_lock_entry`], if the entry also identifies the package.
pub(crate) fn find_pinning_entry<'l>(
    lock: &'l ModuleLock,
    call: &UnresolvedCall,
) -> Option<&'l LockedModule> {
    find_lock_entry(lock, call).filter(|locked| pins_package(locked, &call.source))
}

/// The lock entry of a call, if it is for the same module in the other tool's registry. Its version
/// is the previous version of the call.
pub fn find_counterpart_entry<'l>(
    lock: &'l ModuleLock,
    call: &UnresolvedCall,
) -> Option<&'l LockedModule> {
    lock.calls.get(&call.key).filter(|locked| locked.source.is_counterpart_of(&call.source.id()))
}

/// The entry that fixes the files of a call: its own in any spelling of the source, or else one in the
/// other tool's registry that matches the call in all but its host (promise 4).
pub fn find_binding_entry<'l>(
    lock: &'l ModuleLock,
    call: &UnresolvedCall,
) -> Option<&'l LockedModule> {
    let locked = lock.calls.get(&call.key)?;
    let source = call.source.id();
    if locked.source != source && git_release(&source).is_some() {
        return has_same_pin(&locked.source, &source).then_some(locked);
    }

    let is_same = locked.source == source || locked.source.is_counterpart_of(&source);
    (is_same && fits_version_and_dir(locked, call)).then_some(locked)
}

/// The entry for a `call` that was renamed, added or spelled differently: that of a call with the
/// same pin, if it matches. It may be denied, since a new name must not replace a denied version.
/// `call` must be unresolved in `walk`.
pub(crate) fn find_entry_of_source(
    lock: &ModuleLock,
    pins: &PinIndex,
    call: &UnresolvedCall,
    walk: &ModuleWalk,
) -> Option<LockedModule> {
    let source = call.source.id();
    let own = lock.calls.get(&call.key);
    if own.is_some_and(|own| own.source == source || own.source.is_counterpart_of(&source)) {
        return None;
    }

    let reuse = |locked: &LockedModule| {
        // Another directory of a registry module selects its own version, as it does for the tools.
        if locked.version.is_some() && locked.source != source {
            return None;
        }
        entry_for_source(locked, &source)
            .filter(|entry| fits_version_and_dir(entry, call) && pins_package(entry, &call.source))
    };
    if let Some(entry) = own.and_then(reuse) {
        return Some(entry);
    }

    // The lock masks some values in a source. Two sources that look equal there may select
    // different packages.
    let has_same_values = |key: &CallKey| {
        !source.has_unknown_values()
            || !walk.may_call(key)
            || walk.source_of(key) == Some(&call.source)
    };

    // Prefer an entry whose call is gone, and then one with the same last name. Both suggest that
    // this call or its parent was renamed.
    let group = pins.group(lock, &source)?;
    let best_of = |keys: &[CallKey]| {
        let usable =
            keys.iter().filter(|key| has_same_values(key) && reuse(&lock.calls[*key]).is_some());
        let best = usable.max_by_key(|&key| {
            let locked = &lock.calls[key];
            (!walk.may_call(key), locked.source == source, &locked.version)
        });
        best.cloned()
    };

    // Thousands of calls may ask the same question, which depends on the call only for masked values.
    let name = last_name(&call.key);
    let best = |name: Option<&str>, keys: &[CallKey]| {
        if source.has_unknown_values() {
            return best_of(keys);
        }
        let constraints = call.constraints.as_ref().map(ToString::to_string);
        let question = (source.to_string(), constraints, name.map(str::to_owned));
        group.answers.borrow_mut().entry(question).or_insert_with(|| best_of(keys)).clone()
    };

    let namesake = group.by_name.get(name).and_then(|keys| best(Some(name), keys));
    let key = best(None, &group.keys)
        .into_iter()
        .chain(namesake)
        .max_by_key(|key| !walk.may_call(key))?;
    reuse(&lock.calls[&key])
}

fn last_name(key: &str) -> &str {
    key.rsplit('.').next().unwrap_or(key)
}

fn fits_version_and_dir(locked: &LockedModule, call: &UnresolvedCall) -> bool {
    let constraints = call.constraints.as_ref();
    let is_allowed = match (&call.source, &locked.version) {
        (ModuleSource::Registry(_), Some(version)) => {
            constraints.is_none_or(|constraints| constraints.allows(version))
        }
        (ModuleSource::Remote(_), None) => true,
        (ModuleSource::Registry(_), None)
        | (ModuleSource::Remote(_), Some(_))
        | (ModuleSource::Local(_), _) => false,
    };

    is_allowed && call.source.matches_dir(&locked.directory)
}

/// Whether a lock entry identifies the package of a call. Only a local directory has neither a
/// commit nor an archive.
pub fn pins_package(locked: &LockedModule, source: &ModuleSource) -> bool {
    match (source, &locked.identity) {
        (_, PackageIdentity::Commit(_) | PackageIdentity::Archive(_)) => true,
        (ModuleSource::Remote(module), PackageIdentity::Directory) => may_be_directory(module),
        (ModuleSource::Registry(_) | ModuleSource::Local(_), PackageIdentity::Directory) => false,
    }
}

/// Why the module lock does not cover a call; `None` if the call is locked.
pub fn find_unlocked_reason(lock: &ModuleLock, call: &UnresolvedCall) -> Option<UnlockedReason> {
    match (find_lock_entry(lock, call), lock.calls.get(&call.key)) {
        (Some(locked), _) if pins_package(locked, &call.source) => None,
        (Some(_), _) => Some(UnlockedReason::Incomplete),
        (None, Some(other)) => Some(UnlockedReason::Other(Box::new(other.clone()))),
        (None, None) => Some(UnlockedReason::Absent),
    }
}

/// Whether the source may be a directory. A local archive is recognized by its name or by an
/// `archive` argument.
fn may_be_directory(module: &RemoteModule) -> bool {
    if !module.getter().name().eq_ignore_ascii_case("file") {
        return false;
    }

    let (path, query) = split_query(module.url());
    let pairs = query_pairs(query).unwrap_or_default();
    let archive = pairs.iter().find(|(key, _)| key == "archive");
    let archive = archive.map(|(_, value)| value.as_str());

    // The tools know different archive extensions.
    Tool::ALL.into_iter().any(|tool| UrlFormat::detect(path, archive, tool) == UrlFormat::None)
}

/// The entry `locked` as a call of `source` would have it; `None` if `source` has another pin.
///
/// If the subdirectory is a new pattern, so is the entry's directory, until the package is read.
pub fn entry_for_source(locked: &LockedModule, source: &ModuleSourceId) -> Option<LockedModule> {
    if locked.source == *source {
        return Some(locked.clone());
    }
    if !has_same_pin(&locked.source, source) {
        return None;
    }

    let old = PackageSubdir::from_source(locked.source.as_str()).ok()?;
    let new = PackageSubdir::from_source(source.as_str()).ok()?;
    let directory = match locked.version {
        _ if old == new => locked.directory.clone(),
        None => new,
        // The directory that a registry has chosen cannot be told from the match of a pattern.
        Some(_) if old.is_pattern() || new.is_pattern() => return None,
        Some(_) => locked.base_directory()?.join(&new),
    };
    Some(LockedModule { source: source.clone(), directory, ..locked.clone() })
}

fn has_same_pin(first: &ModuleSourceId, second: &ModuleSourceId) -> bool {
    let releases = || git_release(first).zip(git_release(second));
    first.has_same_package(second)
        || releases().is_some_and(|(own, other)| own.has_same_pin(&other))
}

fn git_release(source: &ModuleSourceId) -> Option<GitRelease> {
    // An id is in normal form, which both tools read alike.
    GitRelease::from_remote(&RemoteModule::parse_url(source.as_str(), Tool::default()).ok()?)
}

/// The calls of one module lock by their pins, so that a new call is not compared with every entry.
/// It is built on first use.
#[derive(Debug, Default)]
pub struct PinIndex(OnceCell<BTreeMap<String, PinGroup>>);

/// A source, its constraints, and the last name that a call has to have, if any.
type EntryQuestion = (String, Option<String>, Option<String>);

/// The calls that may have one pin, ordered by key.
#[derive(Debug, Default)]
struct PinGroup {
    keys: Vec<CallKey>,
    by_name: BTreeMap<String, Vec<CallKey>>,
    /// The first call of each distinct entry.
    distinct: Vec<CallKey>,
    /// The calls whose entries [`find_entry_of_source`] has chosen.
    answers: RefCell<BTreeMap<EntryQuestion, Option<CallKey>>>,
}

impl PinIndex {
    /// The distinct entries that may have the pin of `source`. Always pass the same `lock`.
    pub fn candidates<'l>(
        &'l self,
        lock: &'l ModuleLock,
        source: &ModuleSourceId,
    ) -> impl Iterator<Item = &'l LockedModule> + use<'l> {
        let keys = self.group(lock, source).into_iter().flat_map(|group| &group.distinct);
        keys.filter_map(|key| lock.calls.get(key))
    }

    fn group(&self, lock: &ModuleLock, source: &ModuleSourceId) -> Option<&PinGroup> {
        let index = self.0.get_or_init(|| {
            let mut index = BTreeMap::<_, PinGroup>::new();
            let mut seen = BTreeSet::new();
            for (key, locked) in &lock.calls {
                let group = index.entry(pin_key(&locked.source)).or_default();
                group.keys.push(key.clone());
                group.by_name.entry(last_name(key).to_owned()).or_default().push(key.clone());

                if seen.insert((locked.source.as_str(), locked.pin(), locked.directory.as_str())) {
                    group.distinct.push(key.clone());
                }
            }
            index
        });
        index.get(&pin_key(source))
    }
}

/// A text that is equal for all sources with the same pin, and for few others.
fn pin_key(source: &ModuleSourceId) -> String {
    match git_release(source) {
        Some(release) => release.pin_key(),
        None => split_subdir(source.as_str()).package,
    }
}

#[cfg(test)]
mod tests {

    use provender_foundation::address::ModuleSource;

    use super::*;

    #[test]
    fn pin_belongs_to_a_repository_and_a_ref() {
        let id = |text| ModuleSource::parse(text, Tool::Terraform).unwrap().id();
        let tag = "github.com/acme/net?ref=v1";

        for (first, second, expected) in [
            (tag, "git::https://github.com/acme/net//sub?ref=v1&depth=1", true),
            (tag, "git@github.com:Acme/Net.git?ref=v1", true),
            (tag, "git::ssh://git@ssh.github.com:443/acme/net?ref=refs/tags/v1", true),
            (tag, "github.com/acme/net?ref=tags/v1", true),
            (tag, "github.com/acme/net?ref=V1", false),
            (tag, "github.com/acme/net", false),
            (tag, "github.com/fork/net?ref=v1", false),
            (tag, "hg::https://github.com/acme/net?ref=v1", false),
            ("github.com/acme/net", "github.com/acme/net?ref=HEAD", true),
            ("github.com/acme/net?ref=refs/heads/a", "github.com/acme/net?ref=a", true),
            ("github.com/acme/net?ref=heads/a", "github.com/acme/net?ref=remotes/origin/a", true),
            ("github.com/acme/net?ref=refs/heads/a", "github.com/acme/net?ref=refs/tags/a", false),
            ("git::file:///srv/net", "git::file:///srv/net//sub?depth=1", true),
            ("git::file:///srv/net", "git::file:///srv/Net", false),
            ("git::file:///srv/net", "git::https://localhost/srv/net", false),
            ("https://h.test/a.zip//a", "https://h.test/a.zip//b", true),
            ("https://h.test/a.zip", "https://h.test/A.zip", false),
            ("acme/net/aws", "acme/net/aws//sub", true),
        ] {
            assert_eq!(has_same_pin(&id(first), &id(second)), expected, "{first} {second}");
            assert_eq!(has_same_pin(&id(second), &id(first)), expected, "{second} {first}");
            assert!(!expected || pin_key(&id(first)) == pin_key(&id(second)), "{first} {second}");
        }
    }
}
