//! Finds the root modules that have remote modules but no module lock.
//!
//! The search for root modules needs a checkout, and evaluates expressions. This goes by what the
//! files of a snapshot spell out, and says where that is not enough.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use provender_configuration::FileOutline;
use provender_configuration::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use provender_foundation::address::{DirPattern, ModuleSource, clean_path};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::parallel_map;

use crate::diff::snapshot::{Repository, Snapshot, is_hidden, name_in};

/// The names of root modules without a module lock.
#[derive(Default)]
pub(super) struct UnlockedRoots {
    /// Those that call a remote module, directly or through local ones.
    pub(super) remote: Vec<String>,
    /// The others that have a computed source or an unreadable file.
    pub(super) unknown: Vec<String>,
}

/// Whether a module calls remote ones. The larger value wins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum RemoteCalls {
    #[default]
    None,
    Unknown,
    Some,
}

/// The outlines of all files in a directory.
#[derive(Default)]
struct ModuleOutline {
    remote_calls: RemoteCalls,
    /// The directories of the local modules that it calls.
    called: BTreeSet<String>,
    /// Whether it has a lock file or a backend, or is a unit.
    is_marked: bool,
    has_provider_block: bool,
}

pub(super) async fn find_unlocked_roots(
    repository: &Repository,
    snapshot: &Snapshot,
    scope: &str,
    excluded: &[DirPattern],
) -> Result<UnlockedRoots, Diagnostic> {
    let has_file = |dir: &str, name| snapshot.file(dir, name).is_some();
    let is_excluded = |name: &str| {
        let mut dirs = Path::new(name).ancestors().filter(|dir| dir.file_name().is_some());
        dirs.any(|dir| excluded.iter().any(|pattern| pattern.matches(dir)))
    };

    let mut candidates = BTreeMap::new();
    let mut has_module_locks = false;
    for dir in snapshot.dirs.keys().map(String::as_str) {
        let Some(name) = name_in(scope, dir) else { continue };
        if has_file(dir, MODULE_LOCK_NAME) {
            has_module_locks = true;
        } else if !is_excluded(name) && (has_file(dir, LOCK_FILE_NAME) || !is_hidden(scope, dir)) {
            // As in the search for root modules, a hidden directory counts only with a lock file.
            candidates.insert(dir, name);
        }
    }

    let modules = read_modules(repository, snapshot, candidates.keys().copied().collect()).await?;
    let called: BTreeSet<_> =
        modules.values().flat_map(|module| &module.called).map(String::as_str).collect();
    let has_marks = has_module_locks || modules.values().any(|module| module.is_marked);

    let mut unlocked = UnlockedRoots::default();
    for (dir, name) in candidates {
        let module = &modules[dir];

        // The rule of the search for root modules: an unmarked directory must not be called. If
        // other directories are marked, it also needs a `provider` block, or else it is a library.
        let is_root = module.is_marked
            || (!called.contains(dir) && (module.has_provider_block || !has_marks));
        if !is_root {
            continue;
        }

        match remote_calls(&modules, dir) {
            RemoteCalls::Some => unlocked.remote.push(name.to_owned()),
            RemoteCalls::Unknown => unlocked.unknown.push(name.to_owned()),
            RemoteCalls::None => {}
        }
    }

    Ok(unlocked)
}

/// Reads `dirs` and the local modules that they call, one level of calls at a time.
async fn read_modules<'s>(
    repository: &Repository,
    snapshot: &'s Snapshot,
    mut dirs: BTreeSet<&'s str>,
) -> Result<BTreeMap<&'s str, ModuleOutline>, Diagnostic> {
    let mut modules = BTreeMap::new();
    while !dirs.is_empty() {
        let mut outlines = read_outlines(repository, snapshot, &dirs).await?;
        for dir in dirs {
            let files = outlines.remove(dir).unwrap_or_default();
            modules.insert(dir, ModuleOutline::new(snapshot, dir, &files));
        }

        let called = modules.values().flat_map(|module| &module.called);
        let existing = called.filter_map(|dir| Some(snapshot.dirs.get_key_value(dir)?.0.as_str()));
        dirs = existing.filter(|dir| !modules.contains_key(dir)).collect();
    }
    Ok(modules)
}

/// The outlines of the configuration files in each of `dirs`.
async fn read_outlines<'s>(
    repository: &Repository,
    snapshot: &'s Snapshot,
    dirs: &BTreeSet<&'s str>,
) -> Result<BTreeMap<&'s str, Vec<FileOutline>>, Diagnostic> {
    let mut names = Vec::new();
    let mut contents = Vec::new();
    for dir in dirs {
        for (name, content) in &snapshot.dirs[*dir] {
            if FileOutline::accepts(name) {
                names.push((*dir, name.as_str()));
                contents.push(content);
            }
        }
    }

    let read = repository.read(&contents).await?;
    let files: Vec<_> =
        names.iter().zip(&read).map(|((_, name), bytes)| (*name, bytes.as_deref().ok())).collect();

    // Root modules are often copies of each other, so parse each text once.
    let distinct = Vec::from_iter(files.iter().copied().collect::<BTreeSet<_>>());
    let parsed = parallel_map(&distinct, |(name, bytes)| match bytes {
        Some(bytes) => FileOutline::parse(name, bytes),
        None => FileOutline { sources: vec![None], ..FileOutline::default() },
    });
    let parsed: BTreeMap<_, _> = distinct.into_iter().zip(parsed).collect();

    let mut outlines = BTreeMap::<_, Vec<_>>::new();
    for ((dir, _), file) in names.iter().zip(&files) {
        outlines.entry(*dir).or_default().push(parsed[file].clone());
    }
    Ok(outlines)
}

impl ModuleOutline {
    fn new(snapshot: &Snapshot, dir: &str, files: &[FileOutline]) -> Self {
        let is_marked = snapshot.file(dir, LOCK_FILE_NAME).is_some();
        let mut module = Self { is_marked, ..Self::default() };

        for file in files {
            module.is_marked |= file.has_backend || file.is_unit;
            module.has_provider_block |= file.has_provider_block;

            for source in &file.sources {
                let Some(source) = source else {
                    module.remote_calls = module.remote_calls.max(RemoteCalls::Unknown);
                    continue;
                };

                // The slash makes a bare `.` or `..` count as a local source.
                if !ModuleSource::is_local(&format!("{source}/")) {
                    module.remote_calls = RemoteCalls::Some;
                    continue;
                }

                // A unit may share the module lock of its local source.
                let called = clean_path(&format!("{dir}/{}", source.replace('\\', "/")));
                if !file.is_unit || snapshot.file(&called, MODULE_LOCK_NAME).is_none() {
                    module.called.insert(called);
                }
            }
        }

        // A unit with neither a source nor a configuration gets its source from an included file.
        if matches!(files, [unit] if unit.has_include && unit.sources.is_empty()) {
            module.remote_calls = RemoteCalls::Unknown;
        }
        module
    }
}

/// Whether the module in `dir` calls a remote one, directly or through local modules.
fn remote_calls(modules: &BTreeMap<&str, ModuleOutline>, dir: &str) -> RemoteCalls {
    let mut result = RemoteCalls::None;
    let mut seen = BTreeSet::from([dir]);
    let mut pending = vec![dir];

    while let Some(dir) = pending.pop() {
        // A directory that the snapshot lacks may be in a submodule, or behind a symlink.
        let Some(module) = modules.get(dir) else {
            result = result.max(RemoteCalls::Unknown);
            continue;
        };

        result = result.max(module.remote_calls);
        pending.extend(module.called.iter().map(String::as_str).filter(|dir| seen.insert(dir)));
    }
    result
}
