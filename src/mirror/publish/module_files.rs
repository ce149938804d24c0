//! Selects the files of a module, and packs them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use unicode_normalization::UnicodeNormalization as _;

use provender_configuration::is_configuration_file;
use provender_foundation::address::{PackageDir, normalize_file_name};
use provender_foundation::archive::{ModuleLimits, PackedFiles};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, ResultExt as _, UserDisplay as _};
use provender_foundation::fs::{
    DiskError, RootedPath, canonicalize, is_temp_name, sha256_file, to_slash_string,
};
use provender_foundation::settings::{find_repository_root, home_dir};
use provender_packages::context::{RunContext, not_a_directory};
use provender_protocols::git::GitClient;

use crate::publish::error::invalid;
use crate::publish::ignore_file::IgnoreFile;
use crate::publish::links::check_links;
use crate::publish::module_check::{
    ModuleManifest, PARENT_HINT, SELECTION_HINT, is_never_published, no_configuration, parse_subdir,
};
use crate::publish::release::{LocalFiles, Manifest};

/// Decides which files below a directory are published. Names are relative, with `/`, and in NFC.
pub(super) struct ModuleSelection {
    /// The canonical path of the packed directory.
    root: PathBuf,
    subdir: PackageDir,
    /// Whether the user has named the directory.
    is_named: bool,
    /// The `.terraformignore` files, each with the directory prefix to which it applies.
    ignore_files: Vec<(String, IgnoreFile)>,
    /// The tracked files and their parents; `None` outside a repository.
    tracked: Option<BTreeSet<String>>,
    /// The mirror that the module is published to, which may be below `root`.
    mirror: Option<PathBuf>,
}

impl ModuleSelection {
    /// `argument` is `DIR`, or `PARENT//SUBDIR` for a module that calls its neighbours.
    /// The default is `.`.
    pub(super) async fn new(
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
            context.note(&format!(
                "packing all of `{}`, with the module in `{subdir}`",
                dir.user_display()
            ));
            ignore_files.push((format!("{subdir}/"), IgnoreFile::read(&subdir.to_path(&root))?));
        }

        // A mirror that does not exist yet has no files to leave out.
        let mirror = mirror.and_then(|mirror| canonicalize(mirror).ok());
        let mut selection = Self { root, subdir, is_named, ignore_files, tracked: None, mirror };

        let home = home_dir(context.environment);
        if let Some(work_tree) = find_repository_root(&selection.root, home.as_deref()) {
            let git = GitClient { temp_dir: context.temp_dir(), ..GitClient::default() };
            selection.tracked = Some(selection.find_tracked(&git, work_tree).await?);
        }

        Ok(selection)
    }

    /// Also lists the files of git submodules. Fails if one is not checked out.
    async fn find_tracked(
        &self,
        git: &GitClient,
        work_tree: PathBuf,
    ) -> Result<BTreeSet<String>, Diagnostic> {
        let mut tracked = BTreeSet::new();
        let mut pending = vec![(work_tree, PathBuf::new())];

        while let Some((work_tree, prefix)) = pending.pop() {
            let files = git.tracked_files(&work_tree, &self.root.join(&prefix)).await;
            for file in files.context("cannot list the files that git tracks")? {
                let relative = prefix.join(file);
                let path = self.root.join(&relative);
                let is_submodule = path.is_dir() && !path.is_symlink();
                if self.is_ignored(&to_name(&relative), is_submodule) {
                    continue;
                }

                tracked.extend(relative.ancestors().map(to_name));
                if is_submodule {
                    require_checkout(&path)?;
                    pending.push((path, relative));
                } else if !path.exists() && !path.is_symlink() {
                    tracing::warn!("git tracks `{}`, but it does not exist", path.user_display());
                }
            }
        }

        Ok(tracked)
    }

    /// Writes the archive into the directory `scratch`. Blocks.
    pub(super) fn pack(&self, scratch: &RootedPath) -> Result<LocalFiles, Diagnostic> {
        let includes = |path: &Path, is_dir| self.includes(path, is_dir);
        let files = PackedFiles::select(&self.root, ModuleLimits::default(), Some(&includes))?;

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
            tracing::warn!(
                "including `{name}`, which git tracks; if it has secrets, add it to `.terraformignore`"
            );
        }

        let archive = scratch.join("module.zip");
        files.write(archive.create_new()?)?;

        let archive = archive.unchecked().to_owned();
        let manifest =
            ModuleManifest { sha256: sha256_file(&archive)?, subdir: self.subdir.to_string() };
        Ok(LocalFiles { manifest: Manifest::Module(manifest), archives: vec![archive], names })
    }

    /// Checks a directory that has only submodules. It may be a valid package, but also the root of a
    /// monorepo, so the user has to name it explicitly.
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

        tracing::warn!("{PROBLEM}; callers must add `//modules/NAME` to the address");
        Ok(())
    }

    fn includes(&self, path: &Path, is_dir: bool) -> bool {
        let name = to_name(path);
        let is_mirror = self.mirror.as_ref().is_some_and(|dir| *dir == self.root.join(path));
        if is_mirror || self.is_ignored(&name, is_dir) {
            return false;
        }

        let Some(tracked) = &self.tracked else {
            return !name.split('/').any(|part| may_have_secrets(part) || is_temp_name(part));
        };

        let is_tracked = tracked.contains(&name);
        if !is_tracked && is_configuration_file(&name) {
            tracing::warn!("leaving out `{name}`, which git does not track");
        }
        is_tracked
    }

    fn is_ignored(&self, name: &str, is_dir: bool) -> bool {
        let is_excluded = self.ignore_files.iter().any(|(prefix, rules)| {
            name.strip_prefix(prefix.as_str()).is_some_and(|rest| rules.excludes(rest, is_dir))
        });

        is_excluded || name.split('/').any(is_never_published)
    }
}

fn require_checkout(submodule: &Path) -> Result<(), Diagnostic> {
    if submodule.join(".git").exists() {
        return Ok(());
    }

    Err(ExitCode::Local
        .error(format!("the git submodule `{}` is not checked out", submodule.user_display()))
        .hint("run `git submodule update --init`, or name it at the end of `.terraformignore`"))
}

/// Whether a file with this name is published only if git tracks it (promise 5).
fn may_have_secrets(name: &str) -> bool {
    let name = normalize_file_name(name);
    name.starts_with(".env") || [".tfvars", ".tfvars.json"].iter().any(|end| name.ends_with(end))
}

fn to_name(path: &Path) -> String {
    to_slash_string(path).nfc().collect()
}
