//! Decides from the arguments what `verify` checks, and finds its root modules and lock files.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use crate::cli::commands::verify::args::VerifyArgs;
use crate::cli::session::{
    MirrorAccess, Purpose, RootSources, SearchMode, Session, find_root_modules,
};
use crate::configuration::{RootModule, ToolChoice};
use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::fs::real_path;
use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::mirror::{Mirror, MirrorLocation};
use crate::project::{LockFileLocation, discover_root_modules, requires_providers};

/// A root module, with its name in reports.
pub(super) type NamedRoot = (Option<String>, RootModule);

/// The sources of `roots`, to be attached in the same order.
pub(super) fn root_sources(
    session: &Session<'_>,
    roots: &[NamedRoot],
    purpose: Purpose<'_>,
) -> Result<RootSources, Diagnostic> {
    RootSources::new(
        session,
        roots.iter().map(|(_, root)| (root.dir.as_path(), root.tool)),
        purpose,
    )
}

/// What is verified, and against what.
pub(super) enum VerifyTarget {
    /// Root modules, each with its lock file and installed packages.
    Installed(Vec<NamedRoot>),
    /// A mirror, checked for consistency.
    Mirror(Mirror),
    /// Lock files, compared with the mirror at `location`. A network mirror is not opened.
    Locks { locks: Vec<LockFileLocation>, location: MirrorLocation, mirror: Option<Mirror> },
    /// Lock files and the root modules with a module lock, compared with what is published.
    Published(Vec<LockFileLocation>, Vec<NamedRoot>),
}

impl VerifyTarget {
    pub(super) fn has_signatures(&self) -> bool {
        match self {
            Self::Mirror(_) | Self::Published(..) => true,
            Self::Installed(_) | Self::Locks { .. } => false,
        }
    }

    /// Whether it is root modules without any installed provider or module, as in a fresh clone.
    pub(super) fn has_nothing_installed(&self) -> bool {
        let is_empty = |(_, root): &NamedRoot| {
            ["providers", "modules"].iter().all(|dir| !root.data_dir.join(dir).unchecked().exists())
        };
        matches!(self, Self::Installed(roots) if roots.iter().all(is_empty))
    }

    /// Whether `--fix` can change anything: mirrors and registries on other servers cannot be
    /// repaired from here.
    pub(super) fn is_repairable(&self) -> bool {
        match self {
            Self::Installed(_) | Self::Mirror(_) => true,
            Self::Locks { mirror, .. } => mirror.is_some(),
            Self::Published(..) => false,
        }
    }
}

impl VerifyArgs {
    pub(super) async fn resolve_target(
        &self,
        session: &Session<'_>,
    ) -> Result<VerifyTarget, Diagnostic> {
        Ok(match &self.mirror {
            Some(given) => self.mirror_target(session, given.as_deref()).await?,
            None if self.registry => {
                let mut roots = self.root_modules(session, SearchMode::Strict).await?;
                roots.extend(self.find_hidden_roots(session, &roots).await?);

                // A job that checks a pull request does not run its configuration (promise 5).
                for (_, root) in &mut roots {
                    root.deny_other_env();
                }

                let lock_files = self.lock_file_locations(session, &roots);
                roots.retain(|(_, root)| has_entry(&root.dir, MODULE_LOCK_NAME));
                VerifyTarget::Published(lock_files, roots)
            }
            None if !self.lock.is_empty() => {
                return Err(ExitCode::Usage.error("`--lock` needs something to compare the lock file with").hint("add `--mirror DIR` or `--registry`; to check installed packages, use `--chdir DIR` instead of `--lock`"));
            }
            None => VerifyTarget::Installed(self.root_modules(session, SearchMode::Lenient).await?),
        })
    }

    async fn mirror_target(
        &self,
        session: &Session<'_>,
        given: Option<&str>,
    ) -> Result<VerifyTarget, Diagnostic> {
        let access = if self.fix { MirrorAccess::Write } else { MirrorAccess::Read };
        let location = session.required_mirror(given, access, "--mirror")?;
        let mirror = if location.has_file_access() {
            Some(session.existing_mirror(&location).await?)
        } else {
            None
        };
        let url = location.to_string();
        match mirror {
            None if self.fix => Err(ExitCode::Usage
                .error(format!("`--fix` cannot repair `{url}`, because it is a URL"))
                .hint(hint!(
                    "on the server, run ",
                    retry["verify", "--mirror", "DIR", "--fix"],
                    " with the directory that it serves"
                ))),
            mirror if self.has_lock_targets() => {
                let roots = self.root_modules(session, SearchMode::Strict).await?;
                let locks = self.lock_file_locations(session, &roots);
                Ok(VerifyTarget::Locks { locks, location, mirror })
            }
            Some(mirror) => Ok(VerifyTarget::Mirror(mirror)),
            None => Err(ExitCode::Usage
                .error(format!("`{url}` is a URL, which can only be verified against a lock file"))
                .hint("add the lock file: `--lock .terraform.lock.hcl`")),
        }
    }

    fn has_lock_targets(&self) -> bool {
        self.recursive || !self.lock.is_empty()
    }

    /// The providers' lock files: those of `--lock`, or else those that the root modules have or
    /// should have.
    fn lock_file_locations(
        &self,
        session: &Session<'_>,
        roots: &[NamedRoot],
    ) -> Vec<LockFileLocation> {
        if self.lock.is_empty() {
            let needs_lock_file = |root: &RootModule| {
                has_entry(&root.dir, LOCK_FILE_NAME) || requires_providers(root).unwrap_or(true)
            };
            let expected = roots.iter().filter(|(_, root)| needs_lock_file(root));
            return expected
                .map(|(name, root)| LockFileLocation::for_root(name.clone(), root))
                .collect();
        }
        let location = |file: &PathBuf| LockFileLocation {
            name: self.lock_file_label(file),
            path: session.resolve_path(file),
            tool: lock_file_tool(session, &session.resolve_path(file)).tool,
            root: None,
            // Promise 5: the checkout may have put a link to any file there.
            read_root: session
                .settings
                .checkout
                .find_untrusted_symlink(&session.resolve_path(file))
                .map(|_| {
                    session.root_module(session.dir.clone(), session.tool_choice()).repository
                }),
        };
        let is_module_lock = |file: &Path| {
            self.registry && file.ends_with(MODULE_LOCK_NAME) && session.resolve_path(file).exists()
        };
        self.lock.iter().filter(|file| !is_module_lock(file)).map(location).collect()
    }

    /// The name of a file of `--lock` in reports.
    fn lock_file_label(&self, file: &Path) -> Option<String> {
        (self.lock.len() > 1).then(|| file.display().to_string())
    }

    /// The root modules with a lock file that are missing from `discovered`, because the project
    /// file excludes them, they are behind a symlink, or they are the source of a unit or a
    /// component. A pull request could hide a lock file like this (promise 3).
    async fn find_hidden_roots(
        &self,
        session: &Session<'_>,
        discovered: &[NamedRoot],
    ) -> Result<Vec<NamedRoot>, Diagnostic> {
        if !session.settings.is_recursive {
            return Ok(Vec::new());
        }
        let excluded = if session.settings.project_files.is_in_checkout() {
            &self.search.exclude.exclude
        } else {
            &session.settings.excluded
        };
        let all = discover_root_modules(
            &session.dir,
            session.settings.default_tool,
            session.environment,
            excluded,
            &session.settings.unit_environment,
            &session.settings.project_files,
        )
        .await?
        .require_complete()?;

        let is_inside =
            |dir: &Path| real_path(dir).is_ok_and(|dir| session.settings.checkout.contains(&dir));
        let indirect = all.indirect.into_iter().filter(|root| is_inside(&root.dir));
        let hidden = all.roots.into_iter().chain(indirect).filter(|root| {
            [LOCK_FILE_NAME, MODULE_LOCK_NAME].iter().any(|lock| has_entry(&root.dir, lock))
                && discovered.iter().all(|(name, _)| name.as_ref() != Some(&root.name))
        });
        let named = hidden.map(|root| {
            let tool = root.tool.for_root_module(&root.dir);
            (Some(root.name), session.root_module(root.dir, tool))
        });
        Ok(named.collect())
    }

    /// The root modules of `--recursive`, those with the files of `--lock`, or else the one in
    /// `--chdir`.
    async fn root_modules(
        &self,
        session: &Session<'_>,
        mode: SearchMode,
    ) -> Result<Vec<NamedRoot>, Diagnostic> {
        if session.settings.is_recursive {
            let roots = find_root_modules(session, mode).await?.into_iter();
            return Ok(roots
                .map(|it| (Some(it.name), session.root_module(it.dir, it.tool)))
                .collect());
        }
        let mut dirs = BTreeMap::new();
        for file in &self.lock {
            let dir = session.resolve_path(file.parent().unwrap_or(file));
            dirs.entry(dir).or_insert_with(|| self.lock_file_label(file));
        }
        if dirs.is_empty() {
            dirs.insert(session.dir.clone(), None);
        }
        let root = |(dir, name): (PathBuf, _)| {
            let tool = lock_file_tool(session, &dir.join(LOCK_FILE_NAME));
            (name, session.root_module(dir, tool))
        };
        Ok(dirs.into_iter().map(root).collect())
    }
}

/// The tool for a file of `--lock`. An invalid project file is reported when it is checked.
fn lock_file_tool(session: &Session<'_>, file: &Path) -> ToolChoice {
    let project = session.settings.project_files.for_dir(file.parent().unwrap_or(file));
    session.tool_choice().with_project(&project.unwrap_or_default())
}

/// Whether `dir` may have a file of this name. A broken link counts, because it may lead somewhere
/// when the tools run (promise 3).
fn has_entry(dir: &Path, name: &str) -> bool {
    !dir.join(name).symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound)
}
