//! Selects the files of a module, packs them, and reports those that it leaves out.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use unicode_normalization::UnicodeNormalization as _;

use provender_configuration::is_configuration_file;
use provender_foundation::address::{PackageSubdir, normalize_file_name};
use provender_foundation::archive::{ModuleLimits, PackedFiles, PackedModes};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay as _, warning};
use provender_foundation::fs::{
    ConfinedPath, DiskError, canonicalize, is_temp_name, to_slash_string,
};
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_packages::context::{RunContext, not_a_directory};
use provender_settings::home_dir;

use crate::catalog::ReleaseSource;
use crate::index::join_at_most;
use crate::publish::checkout::{PublishedRepository, check_links};
use crate::publish::id::invalid;
use crate::publish::ignore_file::{GitignoreFiles, IgnoreFile};
use crate::publish::module_check::{
    PARENT_HINT, SELECTION_HINT, is_never_published, no_configuration, parse_subdir,
};
use crate::publish::release::{ExclusionReason, ReleaseFiles};

/// Decides which files below a directory are published. Names are relative, with `/`, and in NFC.
pub(super) struct ModuleSelection {
    /// The canonical path of the packed directory.
    root: PathBuf,
    subdir: PackageSubdir,
    /// Whether the user has named the directory.
    is_named: bool,
    /// The `.terraformignore` files, each with the directory prefix to which it applies.
    ignore_files: Vec<(String, IgnoreFile)>,
    /// The tracked files and their parents; `None` outside a repository.
    tracked: Option<BTreeSet<String>>,
    /// The tracked files that `.terraformignore` leaves out, and their parents.
    ignored: BTreeSet<String>,
    /// The files and directories of `--include`.
    included: Vec<String>,
    /// The mirror that the module is published to, relative to `root`, if it is below that.
    mirror: Option<PathBuf>,
}

/// Whether a file or directory goes into the module package.
enum FileDecision {
    Publish,
    SkipAndReport(ExclusionReason),
    /// Leave the file out without reporting it, since it never belongs in a package.
    Skip,
}

impl ModuleSelection {
    /// `argument` is `DIR`, or `PARENT//SUBDIR` for a module that calls its neighbours.
    /// The default is `.`.
    pub(super) fn new(
        context: &RunContext<'_>,
        argument: Option<&str>,
        mirror: Option<&Path>,
    ) -> Result<Self, Diagnostic> {
        let is_named = argument.is_some();
        let argument = argument.unwrap_or(".");

        let (dir, subdir) = match argument.rsplit_once("//") {
            Some((parent, subdir)) if !parent.is_empty() => (parent, subdir),
            Some(_) | None => (argument, ""),
        };

        let subdir = parse_subdir(subdir)?;
        let dir = context.resolve_path(Path::new(dir));
        if !subdir.to_path(&dir).is_dir() {
            return Err(not_a_directory(&subdir.to_path(&dir)));
        }

        check_links(context, &subdir.to_path(&dir))?;
        let root = canonicalize(&dir).map_err(DiskError::wrap("read", &dir))?;

        let mut ignore_files = vec![(String::new(), IgnoreFile::read(&root)?)];
        if !subdir.is_root() {
            let dir = dir.user_display();
            context.note(&format!("packing all of `{dir}`, with the module in `{subdir}`"));
            ignore_files.push((format!("{subdir}/"), IgnoreFile::read(&subdir.to_path(&root))?));
        }

        // A mirror that does not exist yet has no files to leave out.
        let mirror = mirror.and_then(|mirror| canonicalize(mirror).ok()).filter(|dir| *dir != root);
        let mirror = mirror.and_then(|dir| dir.strip_prefix(&root).ok().map(Path::to_owned));
        Ok(Self {
            root,
            subdir,
            is_named,
            ignore_files,
            tracked: None,
            ignored: BTreeSet::new(),
            included: Vec::new(),
            mirror,
        })
    }

    /// Publishes a file or a directory as if git tracked it. `path` is relative to the packed
    /// directory.
    pub(super) fn include(&mut self, path: &Path) -> Result<(), Diagnostic> {
        let refuse = |problem: &str| {
            ErrorKind::Usage.error(format!("cannot include `{}`: {problem}", path.display()))
        };
        let path_hint = format!("the path starts from `{}`", self.root.user_display());

        let relative = to_slash_string(path.strip_prefix(&self.root).unwrap_or(path));
        let relative = relative.parse::<PackageSubdir>().ok().filter(|dir| !dir.is_root());
        let Some(relative) = relative else {
            return Err(refuse("it is not below the published directory").hint(path_hint));
        };

        // Refuse symlinks in the path. They could make `--include` publish another untracked file,
        // such as a secret (promise 5).
        let full = relative.to_path(&self.root);
        let real = canonicalize(&full).map_err(|_| refuse("it does not exist").hint(path_hint))?;
        if real != full {
            return Err(refuse("its path has a symlink").hint("name the file that it leads to"));
        }

        let name: String = relative.to_string().nfc().collect();
        if name.split('/').any(is_never_published) {
            return Err(refuse("state and the data of the tools are never published"));
        }
        if self.is_ignored(&name, full.is_dir()) {
            let hint = format!("add `!{name}` to the end of that file");
            return Err(refuse("`.terraformignore` names it").hint(hint));
        }

        self.included.push(name);
        Ok(())
    }

    /// Writes the archive into the directory `scratch`. First tells the user about excluded files
    /// and uncommitted changes.
    pub(super) async fn pack(
        mut self,
        context: &RunContext<'_>,
        scratch: ConfinedPath,
    ) -> Result<ReleaseFiles, Diagnostic> {
        let source = match PublishedRepository::find(context, &self.root) {
            Some(checkout) => self.read_checkout(&checkout).await?,
            None => ReleaseSource::default(),
        };

        let home = home_dir(context.environment).map(|home| canonicalize(&home).unwrap_or(home));
        let (selected, selection) =
            run_blocking(move || (self.select(home.as_deref()), self)).await;
        let (files, left_out) = selected?;
        report_left_out(context, &left_out);
        selection.check_files(&files)?;

        // The modes in a checkout depend on a umask, and a repeated release must have the same bytes.
        let modes = PackedModes::Normalized;
        let packed = move || ReleaseFiles::from_module(&files, &selection.subdir, modes, &scratch);
        Ok(ReleaseFiles { left_out, source, ..run_cpu_bound(packed).await? })
    }

    async fn read_checkout(
        &mut self,
        checkout: &PublishedRepository,
    ) -> Result<ReleaseSource, Diagnostic> {
        let is_ignored = |path: &Path, is_dir| {
            self.is_always_skipped(path) || self.is_ignored(&to_name(path), is_dir)
        };
        let tracked = checkout.tracked_files(&self.root, &is_ignored).await?;

        let changed: Vec<String> = tracked.changed.iter().map(|path| to_name(path)).collect();
        if !changed.is_empty() {
            tracing::warn!("the package has uncommitted changes: {}", name_list(&changed));
        }

        self.tracked = Some(with_parents(&tracked.files));
        self.ignored = with_parents(&tracked.ignored);
        self.check_untracked(&tracked.untracked)?;

        Ok(checkout.source(Some(!changed.is_empty())).await)
    }

    /// Fails if the package would lack a file only because nobody has run `git add`. The module would
    /// differ from the one that its author has tested, and a version is published only once.
    fn check_untracked(&self, untracked: &[PathBuf]) -> Result<(), Diagnostic> {
        let is_left_out = |path: &&PathBuf| {
            matches!(
                self.decide(path, false),
                FileDecision::SkipAndReport(
                    ExclusionReason::Untracked | ExclusionReason::MayHaveSecrets
                )
            )
        };
        // The tools skip hidden files, and hidden directories hold caches, such as Terragrunt's.
        let is_visible = |name: &String| !name.split('/').any(|part| part.starts_with('.'));

        let names = untracked.iter().filter(is_left_out).map(|path| to_name(path));
        let names: Vec<String> = names.filter(is_visible).collect();
        if names.is_empty() {
            return Ok(());
        }

        let names = name_list(&names);
        // No hint names a file, since any of them may be a key that a CI step has left (promise 5).
        Err(invalid(format!("the package would lack what git does not track: {names}"))
            .hint("to leave a file out, name it in `.gitignore` or `.terraformignore`")
            .hint("to publish it, add it to git, or pass `--include PATH`"))
    }

    /// Fails if a package from outside a repository has a file that a `.gitignore` names. That may be a
    /// saved plan or a key (promise 5), but also a file that the module needs. Blocks the thread.
    fn check_gitignored(&self, files: &PackedFiles, home: Option<&Path>) -> Result<(), Diagnostic> {
        let mut gitignores = GitignoreFiles::new(&self.root, home);

        let mut names = Vec::new();
        for name in files.names() {
            if !self.is_included(&to_name(Path::new(&name))) && gitignores.ignores(&name)? {
                names.push(name);
            }
        }
        if names.is_empty() {
            return Ok(());
        }

        let names = name_list(&names);
        Err(invalid(format!("the package would have what `.gitignore` names: {names}"))
            .hint("to leave a file out, name it in `.terraformignore`")
            .hint("to publish it, pass `--include PATH`"))
    }

    /// The files of the package, and those that are left out. Blocks the thread.
    fn select(
        &self,
        home: Option<&Path>,
    ) -> Result<(PackedFiles, BTreeMap<String, ExclusionReason>), Diagnostic> {
        let left_out = RefCell::new(BTreeMap::new());
        let is_published = |path: &Path, is_dir| match self.decide(path, is_dir) {
            FileDecision::Publish => true,
            FileDecision::Skip => false,
            FileDecision::SkipAndReport(reason) => {
                let name = to_name(path) + if is_dir { "/" } else { "" };
                left_out.borrow_mut().insert(name, reason);
                false
            }
        };

        let files = PackedFiles::select(&self.root, ModuleLimits::default(), Some(&is_published))?;
        if self.tracked.is_none() {
            self.check_gitignored(&files, home)?;
        }
        Ok((files, left_out.into_inner()))
    }

    fn check_files(&self, files: &PackedFiles) -> Result<(), Diagnostic> {
        if let Some(link) = files.unresolved_links().first() {
            return Err(invalid(format!("the symlink `{link}` leads to no file of the package"))
                .hint(PARENT_HINT)
                .hint(SELECTION_HINT));
        }

        let names = files.names();
        if names.is_empty() {
            return Err(no_configuration());
        }

        self.check_top_level(&names)?;
        for name in names.iter().filter(|name| name.split('/').any(may_have_secrets)) {
            if !self.included.contains(name) {
                warning!("including `{name}`, which git tracks")
                    .hint("if it has secrets, add it to `.terraformignore`")
                    .warn();
            }
        }

        Ok(())
    }

    /// Checks a directory that has only submodules. It may be a valid package, but also the root of
    /// a monorepo, so the user has to name it explicitly.
    fn check_top_level(&self, names: &[String]) -> Result<(), Diagnostic> {
        const PROBLEM: &str = "the directory has no configuration at its top, only in `modules`";

        let prefix =
            if self.subdir.is_root() { String::new() } else { format!("{}/", self.subdir) };
        let files: Vec<&str> = names
            .iter()
            .filter_map(|name| name.strip_prefix(prefix.as_str()))
            .filter(|name| is_configuration_file(name))
            .collect();

        let has_top_level = files.iter().any(|name| !name.contains('/'));
        let has_submodules = files.iter().any(|name| name.starts_with("modules/"));
        if has_top_level || !has_submodules {
            return Ok(());
        }

        if !self.is_named {
            return Err(invalid(PROBLEM).hint(
                "name the directory after the address: `modules/NAME` for one module, or `.` for all",
            ));
        }

        warning!("{PROBLEM}").hint("callers must add `//modules/NAME` to the address").warn();
        Ok(())
    }

    fn decide(&self, path: &Path, is_dir: bool) -> FileDecision {
        let name = to_name(path);

        // This check comes first, so that state is not published even if git tracks it.
        if self.is_always_skipped(path) {
            return FileDecision::Skip;
        }
        if self.is_ignored(&name, is_dir) {
            return FileDecision::SkipAndReport(ExclusionReason::Ignored);
        }

        // A path that `--include` names is published even if it looks like a secret. So are the
        // directories above it, which the walk would otherwise not enter.
        let is_tracked = self.tracked.as_ref().is_some_and(|tracked| tracked.contains(&name));
        if is_tracked || self.included.iter().any(|included| Path::new(included).starts_with(&name))
        {
            return FileDecision::Publish;
        }

        // Including a directory does not include the secrets in it (promise 5).
        if name.split('/').any(may_have_secrets) {
            FileDecision::SkipAndReport(ExclusionReason::MayHaveSecrets)
        } else if self.tracked.is_none() || self.is_included(&name) {
            FileDecision::Publish
        } else if self.ignored.contains(&name) {
            // Git tracks files here, but `.terraformignore` leaves out all of them.
            FileDecision::SkipAndReport(ExclusionReason::Ignored)
        } else {
            FileDecision::SkipAndReport(ExclusionReason::Untracked)
        }
    }

    /// Whether `path` is state, the data of a tool, a temporary file, or in the mirror.
    fn is_always_skipped(&self, path: &Path) -> bool {
        let is_mirror = self.mirror.as_ref().is_some_and(|dir| path.starts_with(dir));
        is_mirror
            || to_name(path).split('/').any(|part| is_never_published(part) || is_temp_name(part))
    }

    /// Whether `--include` names this file, or one of its directories.
    fn is_included(&self, name: &str) -> bool {
        self.included.iter().any(|included| Path::new(name).starts_with(included))
    }

    /// Whether a `.terraformignore` matches.
    fn is_ignored(&self, name: &str, is_dir: bool) -> bool {
        self.ignore_files.iter().any(|(prefix, rules)| {
            name.strip_prefix(prefix.as_str()).is_some_and(|rest| rules.excludes(rest, is_dir))
        })
    }
}

/// Whether the name suggests secrets, like `.env` or `*.tfvars`. To avoid leaking them, such a file
/// is published only if git tracks it or the user names it (promise 5).
fn may_have_secrets(name: &str) -> bool {
    let name = normalize_file_name(name);
    name.starts_with(".env") || [".tfvars", ".tfvars.json"].iter().any(|end| name.ends_with(end))
}

fn with_parents(files: &[PathBuf]) -> BTreeSet<String> {
    files.iter().flat_map(|file| file.ancestors()).map(to_name).collect()
}

fn to_name(path: &Path) -> String {
    to_slash_string(path).nfc().collect()
}

/// How many names a message has. JSON output has all of them.
const MAX_NAMES: usize = 40;

/// Tells the user which files the package leaves out, and why, before anything is stored. The name
/// of a directory ends with `/`.
pub(super) fn report_left_out(context: &RunContext<'_>, files: &BTreeMap<String, ExclusionReason>) {
    let mut by_reason: BTreeMap<ExclusionReason, Vec<&str>> = BTreeMap::new();
    for (name, reason) in files {
        by_reason.entry(*reason).or_default().push(name);
    }

    for (reason, names) in by_reason {
        let names = name_list(&names);
        match reason {
            ExclusionReason::Untracked => warning!("leaving out what git does not track: {names}")
                .hint("to publish one, add `--include PATH`")
                .warn(),
            ExclusionReason::MayHaveSecrets => {
                tracing::warn!("leaving out what may have secrets: {names}");
            }
            ExclusionReason::Ignored => {
                context.note(&format!("leaving out what `.terraformignore` names: {names}"));
            }
        }
    }
}

/// Quotes and joins `names`, and counts those that are too many to read.
pub(super) fn name_list(names: &[impl AsRef<str>]) -> String {
    let quoted = names.iter().map(|name| format!("`{}`", name.as_ref().escape_debug()));
    join_at_most(quoted, MAX_NAMES)
}
