//! Decides where the lock files of Terragrunt units are. For each of the two files:
//!
//! 1. A unit's own file applies if it exists, and git does not ignore it. For a generated unit,
//!    that file is in `.provender-locks`, unless [`is_copy_changed`] prefers the one in the unit.
//! 2. Otherwise the file of a locked source in the repository applies, as long as it covers the
//!    unit.
//! 3. Otherwise the unit gets its own. That starts from what Terragrunt would use: the file in the
//!    unit's directory, or else the one that it copies with a local source.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{
    LOCK_FILE_NAME, LockFilePath, LockFileText, LockFiles, LockOwner, ProviderLock, ProviderLocks,
};
use provender_configuration::{ModuleWalk, RootModule, RootModuleKind, UnitSource, stack_lock_dir};
use provender_foundation::diagnostic::{Diagnostic, UserDisplay};
use provender_foundation::fs::{self, ConfinedPath, Durability};
use provender_foundation::hash::HashScheme;
use provender_foundation::task::parallel_map;
use provender_foundation::version::Prereleases;
use provender_packages::context::RunContext;
use provender_packages::report::WriteMode;

use crate::roots::ignored::{absolute_path, find_ignored_files};
use crate::roots::lock_file::{
    WriteOutcome, read_lock_file, read_locks_leniently, write_if_changed,
};

/// Sets [`RootModule::lock_files`] for the units among `roots`.
pub async fn locate_lock_files<'r>(
    context: &RunContext<'_>,
    roots: impl IntoIterator<Item = &'r mut RootModule>,
) {
    let mut units: Vec<_> = roots.into_iter().filter(|root| root.is_unit()).collect();
    locate_units(context, &mut units, |source| source).await;

    for unit in units {
        let LockFilePath { current, own, owner, .. } = &unit.lock_files.providers;
        let own = own.unchecked();
        if *owner == LockOwner::Itself && current != own && own.exists() {
            let changes = describe_version_changes(unit, own);
            context.note(&changes.unwrap_or_else(|| replacement_note(current, own)));
        }
    }
}

/// Like [`locate_lock_files`], without notes. `overlay` may give a source other lock files than those on
/// disk.
pub(crate) async fn locate_units(
    context: &RunContext<'_>,
    units: &mut [&mut RootModule],
    overlay: impl Fn(RootModule) -> RootModule,
) {
    let mut candidates = parallel_map(units, |unit| CandidateLockPaths::find(unit));

    let mut sources = BTreeMap::new();
    let mut own_files = Vec::new();
    for (unit, candidates) in units.iter().zip(&mut candidates) {
        let Some(dir) = &candidates.source_dir else { continue };
        let source =
            sources.entry(dir.clone()).or_insert_with(|| locked_source(context, dir).map(&overlay));

        candidates.source = source.clone().filter(|source| can_share(unit, source));
        if candidates.source.is_some() {
            own_files.extend(candidates.own.both().map(|file| (&**unit, file.own.clone())));
        }
    }

    let ignored = find_ignored_files(&context.local_git(), &own_files).await;
    let ignored: BTreeSet<_> = ignored.into_iter().map(|file| file.path).collect();

    let pairs: Vec<_> = units.iter().zip(&candidates).collect();
    let chosen = parallel_map(&pairs, |(unit, candidates)| candidates.choose(unit, &ignored));
    for (unit, lock_files) in units.iter_mut().zip(chosen) {
        unit.lock_files = lock_files;
    }
}

/// The places where the lock files of a unit can be.
struct CandidateLockPaths {
    own: LockFiles,
    /// The files in the unit's directory, which differ from `own` if a stack has generated it.
    in_unit: LockFiles,
    /// The directory of the unit's source, if the source is local.
    source_dir: Option<PathBuf>,
    /// `source_dir` as a root module, if the unit may use its lock files.
    source: Option<RootModule>,
}

impl CandidateLockPaths {
    /// Reads `unit` to find the possible locations of its lock files. Blocks the thread.
    fn find(unit: &RootModule) -> Self {
        let dir = ConfinedPath::new(&unit.dir);
        let in_unit = LockFiles::in_dir(&dir);
        let own = LockFiles::in_dir(&stack_lock_dir(&unit.dir).unwrap_or(dir));

        let source_dir = match unit.read_unit().ok().flatten().map(|unit| unit.source) {
            Some(UnitSource::Local { package, subdir }) => {
                Some(fs::normalize_path(&package.join(subdir)))
            }
            Some(UnitSource::None | UnitSource::Package { .. } | UnitSource::Unknown) | None => {
                None
            }
        };
        Self { own, in_unit, source_dir, source: None }
    }

    /// Chooses the lock files that apply to `unit`. `ignored` has the files that git ignores.
    /// Blocks the thread.
    fn choose(&self, unit: &RootModule, ignored: &BTreeSet<PathBuf>) -> LockFiles {
        let unit_lock = &self.in_unit.providers.current;
        let has_providers = |source: &RootModule| covers_providers(source, unit, unit_lock);
        let has_calls = |source: &RootModule| covers_calls(source, unit);
        let mut chosen = LockFiles {
            providers: self.choose_file(|files| &files.providers, ignored, has_providers),
            modules: self.choose_file(|files| &files.modules, ignored, has_calls),
        };

        let providers = &mut chosen.providers;
        if providers.owner == LockOwner::Itself
            && let Some(copy) =
                providers.copy.take_if(|copy| is_copy_changed(unit, &providers.current, copy))
        {
            providers.current = copy;
        }

        let of_source = self.source_dir.as_ref().map(|dir| dir.join(LOCK_FILE_NAME));
        if let Some(file) = of_source.filter(|file| !chosen.providers.exists() && file.exists()) {
            chosen.providers.current = file;
            chosen.providers.copy = None;
        }
        chosen
    }

    fn choose_file(
        &self,
        select: fn(&LockFiles) -> &LockFilePath,
        ignored: &BTreeSet<PathBuf>,
        covers: impl Fn(&RootModule) -> Option<bool>,
    ) -> LockFilePath {
        let own = select(&self.own).clone();
        let in_unit = &select(&self.in_unit).current;
        let is_ignored = absolute_path(&own.own).is_some_and(|path| ignored.contains(&path));

        // A unit without a lock file uses its source's file unchecked. `lock` writes a separate
        // file for the unit if that turns out to be necessary.
        if let Some(source) = &self.source
            && (is_ignored || !has_entry(&own.current))
            && ((!is_ignored && !has_entry(in_unit)) || covers(source) == Some(true))
        {
            return LockFilePath {
                current: select(&source.lock_files).current.clone(),
                owner: if is_ignored { LockOwner::OnlySource } else { LockOwner::Source },
                copy: Some(in_unit.clone()),
                ..own
            };
        }

        if own.current == *in_unit {
            own
        } else if !has_entry(&own.current) && has_entry(in_unit) {
            LockFilePath { current: in_unit.clone(), ..own }
        } else {
            LockFilePath { copy: Some(in_unit.clone()), ..own }
        }
    }
}

/// Whether there may be a file at `path`. A broken symlink counts, because it could lead to an
/// unverified lock file when the tools run (promise 3).
pub fn has_entry(path: &Path) -> bool {
    !path.symlink_metadata().is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound)
}

/// The root module in `dir`, if units may share its lock files: it has some, is the user's own, and
/// is neither a unit nor a stack, nor generated by one.
fn locked_source(context: &RunContext<'_>, dir: &Path) -> Option<RootModule> {
    if !LockFiles::in_dir(&ConfinedPath::new(dir)).any_exists() || stack_lock_dir(dir).is_some() {
        return None;
    }

    let source = context.root_module(dir.to_owned(), context.settings.tool_for(dir).ok()?);
    (source.kind == RootModuleKind::Plain && source.is_first_party).then_some(source)
}

fn can_share(unit: &RootModule, source: &RootModule) -> bool {
    source.tool == unit.tool && unit.repository.resolve(&source.dir).is_ok()
}

/// Whether the source's dependency lock file satisfies the requirements that `unit` adds to those
/// of the source. `None` if the unit or the source cannot be read.
fn covers_providers(source: &RootModule, unit: &RootModule, unit_lock: &Path) -> Option<bool> {
    let inherited = read_local_modules(source)?.requirements();
    let ProviderLocks { providers: locked, .. } = read_locks_leniently(source).ok()?;

    let walk = read_local_modules(unit)?;
    let mut required = walk.requirements();
    let written = read_lock_file(unit_lock, Some(&unit.repository), unit.tool);
    if walk.has_unknown_parts() {
        // Only the file that Terragrunt has written shows what these parts require.
        for addr in written.as_ref().ok()?.providers.keys() {
            required.entry(addr.clone()).or_default();
        }
    }

    // Terragrunt alone enforces the entries in the unit's file, so none may get lost (promise 3).
    let written = written.unwrap_or_default().providers;
    let is_lost = |addr| {
        written
            .get(addr)
            .is_some_and(|own| locked.get(addr).is_none_or(|new| contradicts(own, new)))
    };
    if required.keys().any(is_lost) {
        return Some(false);
    }

    Some(required.into_iter().all(|(addr, constraints)| {
        let added = match inherited.get(&addr).map(|inherited| constraints.without(inherited)) {
            Some(added) if added.is_empty() => return true,
            Some(added) => added,
            None => constraints,
        };
        locked.get(&addr).is_some_and(|lock| added.allows(&lock.version, Prereleases::Included))
    }))
}

/// Whether `unit` calls only modules that its source calls. `None` if either cannot be read.
fn covers_calls(source: &RootModule, unit: &RootModule) -> Option<bool> {
    let calls = |root| {
        let calls = read_local_modules(root)?.advance().into_iter();
        Some(calls.map(|call| (call.key, call.source, call.constraints)).collect::<Vec<_>>())
    };

    let inherited = calls(source)?;
    Some(calls(unit)?.iter().all(|call| inherited.contains(call)))
}

fn read_local_modules(root: &RootModule) -> Option<ModuleWalk> {
    let mut walk = ModuleWalk::start(root, &root.inputs()).ok()?;
    walk.advance();
    Some(walk)
}

/// Makes the lock files in the directories of units equal to those that apply, so that Terragrunt
/// uses them even without `exec`.
///
/// Returns the copies that stay outdated, each after the directory of its unit: its path in a dry run,
/// or the error if it cannot be written.
pub(crate) async fn update_copies<'r>(
    context: &RunContext<'_>,
    roots: impl IntoIterator<Item = &'r RootModule>,
    write_mode: WriteMode,
) -> Vec<(PathBuf, Result<PathBuf, Diagnostic>)> {
    let may_have_copy = |root: &&RootModule| {
        let files = root.lock_files.both();
        files.iter().any(|file| file.current != file.own.unchecked() || file.copy.is_some())
    };
    let mut units: Vec<_> = roots.into_iter().filter(may_have_copy).cloned().collect();

    // The run may have given a unit its own files.
    locate_units(context, &mut Vec::from_iter(&mut units), |source| source).await;

    let mut outdated = Vec::new();
    let mut notes = Vec::new();
    for unit in &units {
        for file in unit.lock_files.both() {
            // Terragrunt takes the file of a source by itself, unless the unit has one.
            let is_needed = |copy: &&PathBuf| file.source_dir().is_none() || has_entry(copy);

            let Some(copy) = file.copy.as_ref().filter(is_needed) else { continue };

            let outcome = copy_lock_file(unit, file, copy, write_mode, |note| notes.push(note));
            if !matches!(outcome, Ok(WriteOutcome::Written | WriteOutcome::Unchanged)) {
                outdated.push((unit.dir.clone(), outcome.map(|_| copy.clone())));
            }
        }
        if write_mode == WriteMode::Write {
            record_unit_copy(unit);
        }
    }

    print_replacements(context, &notes);
    outdated
}

/// Prints a single note in full, and only the number of several.
fn print_replacements(context: &RunContext<'_>, notes: &[String]) {
    match notes {
        [] => {}
        [note] => context.note(note),
        _ => {
            let count = notes.len();
            context.note(&format!(
                "note: updated the versions in {count} units' copies of lock files"
            ));
            tracing::info!("{}", notes.join("; "));
        }
    }
}

/// Writes the lock file that applies to `destination`, if it exists. Calls `on_note` if providers
/// get another version than in the file in the unit's directory. Blocks the thread.
pub fn copy_lock_file(
    unit: &RootModule,
    file: &LockFilePath,
    destination: &Path,
    write_mode: WriteMode,
    on_note: impl FnOnce(String),
) -> Result<WriteOutcome, Diagnostic> {
    let Some(LockFileText { text, outside_error }) =
        LockFileText::read(&file.current, Some(&unit.repository))?
    else {
        return Ok(WriteOutcome::Unchanged);
    };

    // A link must not bring a file from outside into the checkout (promise 5). Without git, a unit
    // is its own repository, and the file beside its stack is outside of that.
    let is_own = file.own.checked().is_ok_and(|own| own == file.current);
    if outside_error.is_some() && !is_own {
        return Ok(WriteOutcome::Unchanged);
    }

    let copy = file.copy.as_ref().filter(|copy| copy.ends_with(LOCK_FILE_NAME));
    let changes = copy.and_then(|copy| describe_version_changes(unit, copy));
    let outcome = write_if_changed(&ConfinedPath::from_file(destination), &text, write_mode)?;
    if let (WriteOutcome::Written, Some(note)) = (outcome, changes) {
        on_note(note);
    }

    Ok(outcome)
}

/// A note on the providers whose versions differ between the dependency lock file of `unit` and the
/// file that it has `replaced`. `None` if there are none, or if either is invalid and so selects no
/// version.
fn describe_version_changes(unit: &RootModule, replaced: &Path) -> Option<String> {
    let old = read_lock_file(replaced, Some(&unit.repository), unit.tool).ok()?;
    let new = read_locks_leniently(unit).ok()?;

    let mut changes = Vec::new();
    for (addr, old) in &old.providers {
        if let Some(new) = new.providers.get(addr).filter(|new| new.version != old.version) {
            changes.push(format!("`{addr}` from {} to {}", old.version, new.version));
        }
    }

    let note = replacement_note(&unit.lock_files.providers.current, replaced);
    (!changes.is_empty()).then(|| format!("{note}, which changes {}", changes.join(", ")))
}

fn replacement_note(file: &Path, replaced: &Path) -> String {
    format!("note: `{}` replaces `{}`", file.user_display(), replaced.user_display())
}

/// The [`CopyRecord`] in a generated unit.
const RECORD_FILE: &str = ".provender-lock-copy";
const MAX_RECORD_BYTES: u64 = 1024;

/// A file with the digest that a lock file had when it was last copied. Unlike dates, that shows
/// which of the two has changed. All methods block the thread.
pub struct CopyRecord(pub ConfinedPath);

impl CopyRecord {
    fn in_unit(unit: &RootModule) -> Self {
        Self(ConfinedPath::new(&unit.dir).join(RECORD_FILE))
    }

    /// Whether `original` has changed since it was copied; `None` without a record.
    pub fn has_changed(&self, original: &Path) -> Option<bool> {
        let recorded = fs::read_capped(self.0.checked().ok()?, MAX_RECORD_BYTES).ok()?;
        Some(digest(original).is_none_or(|digest| digest.as_bytes() != recorded))
    }

    /// Callers can do without the record, so a failure is only logged.
    pub fn write(&self, original: &Path) {
        if self.has_changed(original) != Some(false)
            && let Some(digest) = digest(original)
            && let Err(error) =
                fs::write_atomically(&self.0, digest.as_bytes(), Durability::Unsynced)
        {
            tracing::info!("{error}: {}", error.source);
        }
    }

    pub fn remove(&self) {
        if let Ok(path) = self.0.checked() {
            let _already_removed = std::fs::remove_file(path);
        }
    }
}

fn digest(file: &Path) -> Option<String> {
    Some(fs::sha256_file(&fs::real_path(file).ok()?).ok()?.to_string())
}

/// Records that the file in a generated unit is a copy of the one in `.provender-locks`. Blocks the
/// thread.
pub fn record_unit_copy(unit: &RootModule) {
    let file = &unit.lock_files.providers;
    if file.owner == LockOwner::Itself && file.copy.is_some() && unit.is_partly_read() {
        CopyRecord::in_unit(unit).write(&file.current);
    }
}

/// Whether the file at `copy`, in a generated unit, replaces `own` in `.provender-locks`. Blocks the
/// thread.
///
/// That needs a unit that cannot be read completely, for which only Terragrunt can select versions.
/// For any other unit, `lock` selects them, and a file of Terragrunt merely has the newest ones.
fn is_copy_changed(unit: &RootModule, own: &Path, copy: &Path) -> bool {
    if digest(own) == digest(copy) {
        return false;
    }

    let read = |path| read_lock_file(path, Some(&unit.repository), unit.tool).ok();
    let (Some(old), Some(new)) = (read(own), read(copy)) else { return false };

    let has_own_changed = CopyRecord::in_unit(unit).has_changed(own);
    has_own_changed != Some(true)
        && is_update(&old, &new, has_own_changed.is_some())
        && unit.is_partly_read()
}

/// Whether `new` has a provider or a version that `old` should get. Unless it `is_derived` from
/// `old`, Terragrunt has started without a file, and a newer version counts only if it is required.
fn is_update(old: &ProviderLocks, new: &ProviderLocks, is_derived: bool) -> bool {
    let mut has_update = false;
    for (addr, new) in &new.providers {
        let Some(old) = old.providers.get(addr) else {
            has_update = true;
            continue;
        };

        // A stale copy or the file of a template may be older, and no hashes may be replaced.
        let is_ruled_out = !new.constraints.allows(&old.version, Prereleases::Included);
        if (new.version < old.version && !(is_derived && is_ruled_out)) || contradicts(old, new) {
            return false;
        }
        has_update |= new.version != old.version && (is_derived || is_ruled_out);
    }
    has_update
}

/// Whether two entries have the same version, but the hashes of different releases.
fn contradicts(one: &ProviderLock, other: &ProviderLock) -> bool {
    if one.version != other.version || one.hashes.is_empty() {
        return false;
    }

    // Entries for different platforms have different `h1:` hashes, but the publisher's checksums.
    let has_checksums_of = |lock: &ProviderLock, part: &ProviderLock| {
        let mut checksums = part.hashes.iter().filter(|hash| hash.scheme() == HashScheme::Zh);
        checksums.all(|hash| lock.hashes.contains(hash))
    };
    let has_common_hash = one.hashes.iter().any(|hash| other.hashes.contains(hash));

    !has_common_hash || !(has_checksums_of(one, other) || has_checksums_of(other, one))
}
