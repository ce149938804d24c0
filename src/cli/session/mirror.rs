//! Finds the mirror of a command, and opens it.

use std::path::{Path, PathBuf};

use crate::cli::args::not_a_directory;
use crate::cli::session::context::Session;
use crate::cli::session::package_sources::is_same_dir;
use crate::cli::session::purpose::{Purpose, SourceKind};
use crate::cli::session::settings::{Origin, Setting, SourceOption};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::ResolvedPath;
use crate::mirror::{Mirror, MirrorLocation};
use crate::settings::{find_repository_root, home_dir, temp_dir};

/// What a command does with a mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MirrorAccess {
    Read,
    Write,
}

impl Session<'_> {
    /// The mirror that an argument names, or else `PROVENDER_MIRROR`, or else the project file.
    pub(crate) fn mirror_location(
        &self,
        given: Option<&str>,
        access: MirrorAccess,
    ) -> Result<Option<MirrorLocation>, Diagnostic> {
        if let Some(given) = given {
            return MirrorLocation::parse(given, &self.dir).map(Some);
        }
        let Some(Setting { value, origin }) = self.settings.configured_mirror(&self.project)?
        else {
            return Ok(None);
        };

        // A file that came with the checkout is untrusted (promise 2).
        if access == MirrorAccess::Write
            && let Origin::Checkout(file) = &origin
            && !self.is_in_repository(file.parent().unwrap_or(file), &value)
        {
            let file = file.display();
            return Err(ExitCode::Usage
                .error(format!("`{file}` names the mirror `{value}`, which is outside its repository, so it is only read"))
                .hint(format!("to write there, name the mirror in the command or in `PROVENDER_MIRROR`, or pass `--config {file}`")));
        }
        Ok(Some(value))
    }

    /// Whether a mirror replaces all other sources of `install`. A malformed one counts.
    pub(crate) fn installs_from_mirror(&self) -> bool {
        matches!(self.source_kind(Purpose::Install), Ok(SourceKind::Mirror(..)) | Err(_))
    }

    /// For commands that look for newer versions: says so if a setting limits them to a mirror.
    pub(crate) fn note_configured_mirror(&self) {
        if self.settings.from.is_none() && self.installs_from_mirror() {
            self.printer.note(
                "note: using only the configured mirror; pass `--from registry` to ask the registries",
            );
        }
    }

    /// Fails if `--from` names the mirror that the command adds to.
    pub(crate) fn reject_as_source(&self, destination: &MirrorLocation) -> Result<(), Diagnostic> {
        let is_same = match (self.settings.source_mirror(), destination) {
            (Some(MirrorLocation::Dir(source)), MirrorLocation::Dir(dir)) => {
                is_same_dir(source, dir)
            }
            (source, _) => source == Some(destination),
        };

        if is_same {
            return Err(ExitCode::Usage
                .error(format!("`{destination}` is both the source and the destination"))
                .hint(
                    "remove `--from` to ask the registries, or name another mirror with `--to`",
                ));
        }
        Ok(())
    }

    /// Like [`Self::mirror_location`], but fails if nothing names a mirror. `option` is the
    /// command's option for it.
    pub(crate) fn required_mirror(
        &self,
        given: Option<&str>,
        access: MirrorAccess,
        option: &str,
    ) -> Result<MirrorLocation, Diagnostic> {
        self.mirror_location(given, access)?.ok_or_else(|| {
            ExitCode::Usage.error("no mirror is specified").hint(format!(
                "pass `{option} MIRROR`, set `PROVENDER_MIRROR`, or add `mirror = \"MIRROR\"` to `provender.hcl`"
            ))
        })
    }

    /// Opens a directory, bucket or OCI mirror, which may be new. Call it before building clients,
    /// since it decides on [`Self::temp_dir`].
    pub(crate) async fn open_mirror(
        &self,
        location: &MirrorLocation,
    ) -> Result<Mirror, Diagnostic> {
        let MirrorLocation::Dir(dir) = location else {
            return self.remote_mirrors.open(location, &self.http_client()?).await;
        };

        let temp_dir = temp_dir(self.environment);
        if resolve(&temp_dir).starts_with(resolve(dir)) {
            return Err(ExitCode::Usage
                .error(format!("the temporary directory `{}` is in the mirror", temp_dir.display()))
                .hint("temporary files can contain secrets; set `TMPDIR` to another directory"));
        }

        if self.may_write_beside(dir) {
            self.temp.prefer_beside(&resolve(dir));
        }

        let mirror = Mirror::in_directory(dir);
        mirror.backend().check().await?;
        Ok(mirror)
    }

    /// Like [`Self::open_mirror`], but fails if a directory does not exist.
    pub(crate) async fn existing_mirror(
        &self,
        location: &MirrorLocation,
    ) -> Result<Mirror, Diagnostic> {
        if let MirrorLocation::Dir(dir) = location
            && !dir.is_dir()
        {
            return Err(not_a_directory(dir));
        }
        self.open_mirror(location).await
    }

    /// Whether temporary files may lie beside the mirror in `dir`.
    fn may_write_beside(&self, dir: &Path) -> bool {
        // A file that came with the checkout does not choose where to write (promise 2).
        if let Ok(Some(Setting { value, origin: Origin::Checkout(_) })) =
            self.settings.configured_mirror(&self.project)
            && value == MirrorLocation::Dir(dir.to_owned())
        {
            return false;
        }

        // In a working tree, the secrets that a killed run leaves could be committed (promise 5).
        let existing = dir.ancestors().find(|dir| dir.is_dir()).unwrap_or(dir);
        find_repository_root(existing, home_dir(self.environment).as_deref()).is_none()
    }

    /// Whether `location` is a directory in the working tree of the repository around `dir`.
    fn is_in_repository(&self, dir: &Path, location: &MirrorLocation) -> bool {
        let MirrorLocation::Dir(mirror) = location else {
            return false;
        };

        let root = find_repository_root(dir, home_dir(self.environment).as_deref());
        let root = root.unwrap_or_else(|| resolve(dir));
        let is_inside = |resolved: ResolvedPath| {
            let relative = resolved.target.strip_prefix(&root);
            relative.is_ok_and(|it| {
                it.iter().all(|name| name != ".." && !name.eq_ignore_ascii_case(".git"))
            })
        };
        ResolvedPath::resolve(mirror).is_ok_and(is_inside)
    }
}

/// The value of `--from` for a process in another directory than `base`.
pub(crate) fn resolve_mirror(base: &Path, text: &str) -> String {
    match SourceOption::parse(text, base) {
        Ok(SourceOption::Mirror(MirrorLocation::Dir(dir))) => dir.display().to_string(),
        Ok(_) | Err(_) => text.to_owned(),
    }
}

fn resolve(path: &Path) -> PathBuf {
    ResolvedPath::resolve(path).map_or_else(|_| path.to_owned(), |resolved| resolved.target)
}
