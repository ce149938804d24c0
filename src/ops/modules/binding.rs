//! How the module lock of a root module restricts its calls during an installation.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::address::{CallKey, ModuleSource, RemoteModule, Tool, query_pairs, split_query};
use crate::config::{OpenCall, RootModule};
use crate::disk::Boundary;
use crate::document::{LockedModule, MODULE_LOCK_NAME, ModuleLock, PackageIdentity};
use crate::failure::{Diagnostic, ExitCode, Hint, hint};
use crate::ops::lock_text::{LockFileError, LockText};
use crate::ops::{LockMode, ModuleInstallError, Reporter};
use crate::package::FormatChoice;
use crate::version::ModuleVersion;

/// Why a module lock does not cover a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ModuleLockGap {
    /// The call has no entry.
    Absent,
    /// The entry is for another source, or for a version that the call does not allow.
    Other(Box<LockedModule>),
    /// The entry does not identify the package.
    Incomplete,
}

impl ModuleLockGap {
    /// The error under `--locked`.
    fn error(&self) -> Diagnostic {
        let problem = match self {
            Self::Absent => "has no entry for it, and `--locked` requires one".to_owned(),
            Self::Other(locked) => {
                let LockedModule { source, version, directory, .. } = &**locked;
                let version = version.as_ref().map(|it| format!(" {it}")).unwrap_or_default();
                let directory = if directory.is_whole() {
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
        ExitCode::Difference.error(format!("`{MODULE_LOCK_NAME}` {problem}")).hint(lock_hint())
    }
}

fn lock_hint() -> Hint {
    hint!("run ", ["lock"], ", then commit the file")
}

/// The error of `install --locked` and `lock --check`.
pub(in crate::ops) fn module_lock_differs(changes: &[String]) -> Diagnostic {
    let changes = changes.join("; ");
    ExitCode::Difference
        .error(format!("the module lock `{MODULE_LOCK_NAME}` would change: {changes}"))
}

/// Reads the module lock of a root module; `None` if there is none. Blocks.
pub(in crate::ops) fn read_module_lock(
    root: &RootModule,
) -> Result<Option<ModuleLock>, LockFileError> {
    module_lock_in(&root.dir, Some(&root.repository))
}

pub(in crate::ops) fn module_lock_in(
    dir: &Path,
    within: Option<&Boundary>,
) -> Result<Option<ModuleLock>, LockFileError> {
    let path = dir.join(MODULE_LOCK_NAME);
    let Some(file) = LockText::read(&path, within)? else {
        return Ok(None);
    };
    let lock = ModuleLock::parse(&file.text);
    let lock = lock.map_err(|error| file.invalid("module lock", &path, error))?;
    Ok(Some(lock))
}

/// The lock entry of a call, if it still matches the call's source and constraints.
pub(in crate::ops) fn locked_for<'l>(
    lock: &'l ModuleLock,
    call: &OpenCall,
) -> Option<&'l LockedModule> {
    let locked = lock.calls.get(&call.key)?;
    let constraints = call.constraints.as_ref();
    let is_admitted = match (&call.source, &locked.version) {
        (ModuleSource::Registry(_), Some(version)) => {
            constraints.is_none_or(|constraints| constraints.admits(version))
        }
        (ModuleSource::Remote(_), None) => true,
        (ModuleSource::Registry(_), None)
        | (ModuleSource::Remote(_), Some(_))
        | (ModuleSource::Local(_), _) => false,
    };
    let is_same =
        locked.source == call.source.redacted() && call.source.may_be_in(&locked.directory);
    (is_admitted && is_same).then_some(locked)
}

/// Whether a lock entry identifies the package of a call. Only a local directory has neither a
/// commit nor an archive.
pub(in crate::ops) fn tells_package(locked: &LockedModule, source: &ModuleSource) -> bool {
    match (source, &locked.identity) {
        (_, PackageIdentity::Commit(_) | PackageIdentity::Archive(_)) => true,
        (ModuleSource::Remote(module), PackageIdentity::Directory) => may_be_directory(module),
        (ModuleSource::Registry(_) | ModuleSource::Local(_), PackageIdentity::Directory) => false,
    }
}

/// What the module lock lacks for a call; `None` if the call is locked.
pub(in crate::ops) fn gap(lock: &ModuleLock, call: &OpenCall) -> Option<ModuleLockGap> {
    match (locked_for(lock, call), lock.calls.get(&call.key)) {
        (Some(locked), _) if tells_package(locked, &call.source) => None,
        (Some(_), _) => Some(ModuleLockGap::Incomplete),
        (None, Some(other)) => Some(ModuleLockGap::Other(Box::new(other.clone()))),
        (None, None) => Some(ModuleLockGap::Absent),
    }
}

/// A module lock, and how strictly it applies.
pub(in crate::ops) struct ModuleBinding {
    pub(super) lock: Option<ModuleLock>,
    mode: LockMode,
    /// All calls seen so far, and those among them that are not locked.
    met: BTreeSet<CallKey>,
    unlocked: BTreeMap<CallKey, ModuleLockGap>,
}

impl ModuleBinding {
    pub(in crate::ops) fn read(root: &RootModule, mode: LockMode) -> Result<Self, Diagnostic> {
        Ok(Self {
            lock: read_module_lock(root)?,
            mode,
            met: BTreeSet::new(),
            unlocked: BTreeMap::new(),
        })
    }

    /// The lock entry that the call's package has to match. It also holds with `--upgrade` (promise 4),
    /// because only `lock` writes the module lock.
    pub(in crate::ops) fn locked(&self, call: &OpenCall) -> Option<&LockedModule> {
        let lock = self.lock.as_ref()?;
        locked_for(lock, call).filter(|locked| tells_package(locked, &call.source))
    }

    /// The version that is locked now, whether it may change or not.
    pub(in crate::ops) fn previous(&self, call: &OpenCall) -> Option<ModuleVersion> {
        locked_for(self.lock.as_ref()?, call)?.version.clone()
    }

    /// Separates the calls that must not be followed, with the reason: under `--locked`, those that
    /// are not locked.
    pub(in crate::ops) fn refuse(
        &mut self,
        open: Vec<OpenCall>,
    ) -> (Vec<OpenCall>, Vec<(OpenCall, ModuleInstallError)>) {
        let (mut allowed, mut refused) = (Vec::new(), Vec::new());
        for call in open {
            self.met.insert(call.key.clone());
            let gap = match &self.lock {
                Some(lock) => gap(lock, &call),
                // Nothing is locked, whether the module lock was deleted or never written.
                None => (self.mode == LockMode::Locked).then_some(ModuleLockGap::Absent),
            };
            if let Some(gap) = &gap {
                self.unlocked.insert(call.key.clone(), gap.clone());
            }
            match gap.filter(|_| self.mode == LockMode::Locked) {
                Some(gap) => refused.push((call, ModuleInstallError::Call(gap.error()))),
                None => allowed.push(call),
            }
        }
        (allowed, refused)
    }

    /// Tells the user what is left for `provender lock` to do.
    pub(in crate::ops) fn tell(&self, reporter: &dyn Reporter) {
        if self.lock.is_none() || self.met.is_empty() {
            return;
        }
        match self.mode {
            LockMode::Locked => {}
            LockMode::Upgrade => reporter.note(&format!(
                "note: the modules in `{MODULE_LOCK_NAME}` keep their versions; run `provender lock --upgrade` to upgrade them"
            )),
            LockMode::Keep if self.unlocked.is_empty() => {}
            LockMode::Keep => reporter.note(&format!(
                "note: {}; run `provender lock` to lock them",
                unlocked_text(&self.unlocked)
            )),
        }
    }

    /// Under `--locked`, fails if a locked module is no longer called. All calls have to be known.
    pub(in crate::ops) fn refuse_leftovers(&self) -> Result<(), Diagnostic> {
        if self.mode != LockMode::Locked {
            return Ok(());
        }
        let locked = self.lock.iter().flat_map(|lock| lock.calls.keys());
        let left = locked.filter(|key| !self.met.contains(*key));
        let changes: Vec<String> =
            left.map(|key| format!("module `{key}` is locked but no longer called")).collect();
        if changes.is_empty() {
            return Ok(());
        }
        Err(module_lock_differs(&changes).hint(lock_hint()))
    }
}

/// Lists the calls that are not locked, grouped by the reason.
fn unlocked_text(unlocked: &BTreeMap<CallKey, ModuleLockGap>) -> String {
    let mut by_text: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (key, gap) in unlocked {
        let text = match gap {
            ModuleLockGap::Absent => "missing from",
            ModuleLockGap::Other(_) => "different in",
            ModuleLockGap::Incomplete => "without `commit` or `archive` in",
        };
        by_text.entry(text).or_default().push(format!("`{key}`"));
    }
    let told = by_text.iter();
    let told = told.map(|(text, keys)| format!("{text} `{MODULE_LOCK_NAME}`: {}", keys.join(", ")));
    told.collect::<Vec<_>>().join("; ")
}

/// Whether the source may be a directory. A local archive is recognized by its name or by an
/// `archive` argument.
fn may_be_directory(module: &RemoteModule) -> bool {
    if !module.getter().eq_ignore_ascii_case("file") {
        return false;
    }
    let (path, query) = split_query(module.url());
    let pairs = query_pairs(query).unwrap_or_default();
    let archive = pairs.iter().find(|(key, _)| key == "archive");
    let archive = archive.map(|(_, value)| value.as_str());
    // What is an archive for one tool can be a directory for the other.
    [Tool::Terraform, Tool::Tofu]
        .iter()
        .any(|tool| FormatChoice::of(path, archive, *tool) == FormatChoice::None)
}
