//! Finds the mirror of a command, and decides where the command may write. `check` compares hashes
//! only with a mirror that no pull request can choose (promise 3).

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, shell};
use provender_foundation::fs::ResolvedPath;
use provender_settings::{
    DirectSources, ProjectSettings, find_repository_root, home_dir, temp_dir,
};

use crate::context::fetch_rules::{FetchRules, IgnoredSettings, SourceKind};
use crate::context::mirror_location::MirrorLocation;
use crate::context::package_sources::{is_network_mirror_at, is_same_dir};
use crate::context::run_context::RunContext;
use crate::context::settings::{ConfiguredMirror, Settings, SourceOption};

/// What a command does with a mirror.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MirrorAccess {
    Read,
    Write,
}

impl RunContext<'_> {
    /// The mirror that an argument names, or else `PROVENDER_MIRROR`, or else the project file.
    ///
    /// Fails if the location is malformed, or if `access` is `Write` and a project file in the
    /// checkout names a mirror outside its repository. A pull request could otherwise direct writes
    /// anywhere (promise 2).
    pub fn mirror_location(
        &self,
        given: Option<&str>,
        access: MirrorAccess,
    ) -> Result<Option<MirrorLocation>, Diagnostic> {
        if let Some(given) = given {
            return MirrorLocation::parse(given, &self.dir).map(Some);
        }

        let Some(ConfiguredMirror { location, checkout_file }) =
            self.settings.configured_mirror(&self.project)?
        else {
            return Ok(None);
        };

        // A pull request can edit this project file, so it must not direct writes out of the
        // repository (promise 2).
        if access == MirrorAccess::Write
            && let Some(file) = &checkout_file
            && !self.is_in_repository(file.parent().unwrap_or(file), &location)
        {
            let name = file.user_display();
            let option = shell::option("--config", file.display());
            return Err(ErrorKind::Usage
                .error(format!("`{name}` names the mirror `{location}`, which is outside its repository, so it is only read"))
                .hint(format!("to write there, name the mirror in the command or in `PROVENDER_MIRROR`, or pass {option}")));
        }

        Ok(Some(location))
    }

    /// The packages that bypass the mirror under `rules`.
    pub fn direct_sources(&self, rules: FetchRules<'_>) -> DirectSources {
        let is_ignored = rules.ignored_settings == IgnoredSettings::FromCheckout
            && self.is_project_file_in_checkout();

        if rules.obeys_direct && !is_ignored {
            self.policy().direct().clone()
        } else {
            DirectSources::default()
        }
    }

    /// Whether a pull request could change the project file, even if the user has named it.
    pub(super) fn is_project_file_in_checkout(&self) -> bool {
        self.settings.project_files.is_in_checkout()
            || self.project.path().is_some_and(|file| self.settings.checkout.contains(file))
    }

    /// Whether a mirror replaces the sources of `install`, apart from those in `direct`. Also true
    /// if its location is malformed.
    pub fn installs_from_mirror(&self) -> bool {
        matches!(self.source_kind(FetchRules::INSTALL), Ok(SourceKind::Mirror(..)) | Err(_))
    }

    /// Prints a note if a configured mirror limits the search for newer versions.
    pub fn note_configured_mirror(&self) {
        if self.settings.source.is_none() && self.installs_from_mirror() {
            let has_direct = !self.policy().direct().is_empty();
            let others = if has_direct { " and the sources in `direct`" } else { "" };
            self.note(&format!(
                "note: using only the configured mirror{others}; pass `--no-mirror` to ask the registries"
            ));
        }
    }

    /// Fails if `--from` names the mirror that the command adds to.
    pub fn reject_as_source(&self, destination: &MirrorLocation) -> Result<(), Diagnostic> {
        if self.settings.source_mirror().is_some_and(|source| is_same_mirror(source, destination)) {
            return Err(ErrorKind::Usage
                .error(format!("`{destination}` is both the source and the destination"))
                .hint(
                    "remove `--from` to ask the registries, or name another mirror with `--to`",
                ));
        }

        Ok(())
    }

    /// The context of the whole project, if a project file above `--chdir` names this mirror.
    ///
    /// Fails if a project file for that directory is invalid.
    pub fn project_of_mirror(&self, location: &MirrorLocation) -> Result<Option<Self>, Diagnostic> {
        let Some((text, file)) = self.project.mirror() else { return Ok(None) };
        let top = file.parent().unwrap_or(file);

        let is_above = resolve(&self.dir).starts_with(resolve(top)) && !is_same_dir(top, &self.dir);
        let is_named =
            MirrorLocation::parse(text, top).is_ok_and(|named| is_same_mirror(&named, location));
        (is_above && is_named).then(|| self.for_search_in(top)).transpose()
    }

    /// The mirror of a command that needs one. `option` is the command's option for it.
    ///
    /// Fails like [`Self::mirror_location`], and if nothing names a mirror.
    pub fn required_mirror(
        &self,
        given: Option<&str>,
        access: MirrorAccess,
        option: &'static str,
    ) -> Result<MirrorLocation, Diagnostic> {
        self.mirror_location(given, access)?.ok_or_else(|| {
            let option = shell::option(option, "MIRROR");
ErrorKind::Usage.error("no mirror is specified").hint(format!(
                "pass {option}, set `PROVENDER_MIRROR`, or add `mirror = \"MIRROR\"` to `provender.hcl`"
            ))
        })
    }

    /// Keeps temporary files on the disk of the mirror in `dir`, if that is safe.
    ///
    /// Fails if the system's temporary directory is in the mirror.
    pub fn choose_temp_dir_for_mirror(&self, dir: &Path) -> Result<(), Diagnostic> {
        let temp_dir = temp_dir(self.environment);
        if resolve(&temp_dir).starts_with(resolve(dir)) {
            let name = temp_dir.user_display();
            return Err(ErrorKind::Usage
                .error(format!("the temporary directory `{name}` is in the mirror"))
                .hint("temporary files can contain secrets; set `TMPDIR` to another directory"));
        }

        if self.may_write_beside(dir) {
            self.shared.temp.prefer_beside(&resolve(dir));
        }

        Ok(())
    }

    /// Whether temporary files may lie beside the mirror in `dir`.
    fn may_write_beside(&self, dir: &Path) -> bool {
        // If a project file in the checkout names the mirror, a pull request could choose a parent
        // directory outside the repository (promise 2).
        if let Ok(Some(ConfiguredMirror { location, checkout_file: Some(_) })) =
            self.settings.configured_mirror(&self.project)
            && location == MirrorLocation::Dir(dir.to_owned())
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
            relative.is_ok_and(|path| {
                path.iter().all(|name| name != ".." && !name.eq_ignore_ascii_case(".git"))
            })
        };
        ResolvedPath::resolve(mirror).is_ok_and(is_inside)
    }

    /// A copy of the context in which the mirror of `PROVENDER_MIRROR`, or of a project file that
    /// the user has named outside the checkout, counts like `--mirror`.
    ///
    /// Fails if the location of that mirror is malformed.
    pub fn with_trusted_mirror(&self) -> Result<Self, Diagnostic> {
        if self.settings.source.is_some() {
            return Ok(self.clone());
        }

        let no_project = ProjectSettings::default();
        let project = if self.is_project_file_in_checkout() { &no_project } else { &self.project };

        let mirror = self.settings.configured_mirror(project)?;
        Ok(self.with_source(mirror.map(|mirror| SourceOption::Mirror(mirror.location))))
    }

    /// A copy of the context without `--mirror`, if that names the user's `network_mirror`. Such a
    /// mirror has no modules, and the CLI configuration already leads to it.
    #[must_use]
    pub fn without_network_mirror_option(&self) -> Self {
        if self.has_network_mirror_option() { self.with_source(None) } else { self.clone() }
    }

    /// Whether `--mirror` names a `network_mirror` in the CLI configuration of either tool.
    pub fn has_network_mirror_option(&self) -> bool {
        let Some(MirrorLocation::Http(url)) = self.settings.source_mirror() else { return false };

        Tool::ALL.into_iter().any(|tool| {
            let blocks = self.cli_config_for(tool).provider_installations;
            let mut methods = blocks.iter().take(1).flat_map(|block| &block.methods);
            methods.any(|method| is_network_mirror_at(method, url))
        })
    }

    /// Whether a file in the checkout has a `host` block for either tool.
    pub fn has_host_block_in_checkout(&self) -> bool {
        Tool::ALL.into_iter().any(|tool| {
            let hosts = self.cli_config_for(tool).hosts;
            hosts.values().any(|block| self.is_in_checkout(&block.location.file))
        })
    }

    fn with_source(&self, source: Option<SourceOption>) -> Self {
        let mut settings = Settings::clone(&self.settings);
        settings.source = source;

        let mut context = self.clone();
        context.settings = Arc::new(settings);
        context
    }
}

/// Resolves a `--mirror` directory against `base`, for a process that runs elsewhere. A URL is
/// returned unchanged.
pub fn resolve_mirror(base: &Path, text: &str) -> String {
    match MirrorLocation::parse(text, base) {
        Ok(MirrorLocation::Dir(dir)) => dir.display().to_string(),
        Ok(_) | Err(_) => text.to_owned(),
    }
}

fn is_same_mirror(one: &MirrorLocation, other: &MirrorLocation) -> bool {
    match (one, other) {
        (MirrorLocation::Dir(one), MirrorLocation::Dir(other)) => is_same_dir(one, other),
        (_, _) => one == other,
    }
}

fn resolve(path: &Path) -> PathBuf {
    ResolvedPath::resolve(path).map_or_else(|_| path.to_owned(), |resolved| resolved.target)
}
