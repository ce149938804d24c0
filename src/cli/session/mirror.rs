//! Finds the mirror of a command, and opens it.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::cli::args::{FromArgs, has_file_access, not_a_directory, truncate_url};
use crate::cli::session::context::Session;
use crate::cli::session::credentials::CredentialsPaths;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::ResolvedPath;
use crate::mirror::Mirror;
use crate::settings::{environment, find_repository_root, home_dir, temp_dir};

/// The value of `--from` that turns the configured mirror off.
const NO_MIRROR: &str = "registry";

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
    ) -> Result<Option<String>, Diagnostic> {
        if let Some(given) = given {
            return Ok(Some(given.to_owned()));
        }
        if let Some(variable) = self.environment.non_empty(environment::PROVENDER_MIRROR) {
            return Ok(Some(location_from(&self.working_dir, variable)));
        }
        let setting = self.project.file().and_then(|file| file.mirror.as_deref());
        let (Some(setting), Some(file)) = (setting, self.project.path()) else {
            return Ok(None);
        };
        let dir = file.parent().unwrap_or(file);
        let location = location_from(dir, setting);
        // A file that came with the checkout is untrusted (promise 2).
        if access == MirrorAccess::Write
            && !self.project.is_explicit
            && !self.is_in_repository(dir, &location)
        {
            let (file, setting) = (file.display(), truncate_url(setting));
            return Err(ExitCode::Usage
                .error(format!("`{file}` names the mirror `{setting}`, which is outside its repository, so it is only read"))
                .hint(format!("to write there, name the mirror in the command or in `PROVENDER_MIRROR`, or pass `--config {file}`")));
        }
        Ok(Some(location))
    }

    /// The mirror that a command reads instead of all other sources, if any.
    pub(crate) fn source_mirror(&self, args: &FromArgs) -> Result<Option<String>, Diagnostic> {
        match args.from.as_deref() {
            Some(NO_MIRROR) => Ok(None),
            given => self.mirror_location(given, MirrorAccess::Read),
        }
    }

    /// For commands that look for newer versions: says so if a setting limits them to a mirror.
    pub(crate) fn note_configured_mirror(&self, args: &FromArgs) -> Result<(), Diagnostic> {
        if args.from.is_none() && self.source_mirror(args)?.is_some() {
            self.printer.note(&format!(
                "note: using only the configured mirror; pass `--from {NO_MIRROR}` to ask the registries"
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
    ) -> Result<String, Diagnostic> {
        self.mirror_location(given, access)?.ok_or_else(|| {
            ExitCode::Usage.error("no mirror is specified").hint(format!(
                "pass `{option} MIRROR`, set `PROVENDER_MIRROR`, or add `mirror = \"MIRROR\"` to `provender.hcl`"
            ))
        })
    }

    /// Opens a directory, bucket or OCI mirror, which may be new.
    pub(crate) async fn open_mirror(&self, location: &str) -> Result<Mirror, Diagnostic> {
        if !has_file_access(location) {
            return Err(ExitCode::Usage
                .error(format!("this command cannot use a mirror at `{}`", truncate_url(location)))
                .hint("use a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`"));
        }
        if is_url(location) {
            let credentials =
                CredentialsPaths::new(self).credentials(self.environment, &self.cli_config());
            return self
                .remote_mirrors
                .open(location, &self.http_client()?, &Arc::new(credentials))
                .await;
        }
        let (dir, temp_dir) = (self.resolve_path(Path::new(location)), temp_dir(self.environment));
        if resolve(&temp_dir).starts_with(resolve(&dir)) {
            return Err(ExitCode::Usage
                .error(format!("the temporary directory `{}` is in the mirror", temp_dir.display()))
                .hint("temporary files can contain secrets; set `TMPDIR` to another directory"));
        }
        let mirror = Mirror::in_directory(dir);
        mirror.backend().check().await?;
        Ok(mirror)
    }

    /// Like [`Self::open_mirror`], but fails if a directory does not exist.
    pub(crate) async fn existing_mirror(&self, location: &str) -> Result<Mirror, Diagnostic> {
        let dir = self.resolve_path(Path::new(location));
        if !is_url(location) && !dir.is_dir() {
            return Err(not_a_directory(&dir));
        }
        self.open_mirror(location).await
    }

    /// Whether `location` is a directory in the working tree of the repository around `dir`.
    fn is_in_repository(&self, dir: &Path, location: &str) -> bool {
        let root = find_repository_root(dir, home_dir(self.environment).as_deref());
        let root = root.unwrap_or_else(|| resolve(dir));
        let is_inside = |resolved: ResolvedPath| {
            let relative = resolved.target.strip_prefix(&root);
            relative.is_ok_and(|it| {
                it.iter().all(|name| name != ".." && !name.eq_ignore_ascii_case(".git"))
            })
        };
        !is_url(location) && ResolvedPath::resolve(Path::new(location)).is_ok_and(is_inside)
    }
}

fn is_url(location: &str) -> bool {
    location.contains("://")
}

/// Resolves a relative directory against `base`.
fn location_from(base: &Path, text: &str) -> String {
    if is_url(text) { text.to_owned() } else { base.join(text).display().to_string() }
}

/// The value of `--from` for a process in another directory than `base`.
pub(crate) fn resolve_mirror(base: &Path, text: &str) -> String {
    if text == NO_MIRROR { text.to_owned() } else { location_from(base, text) }
}

fn resolve(path: &Path) -> PathBuf {
    ResolvedPath::resolve(path).map_or_else(|_| path.to_owned(), |resolved| resolved.target)
}
