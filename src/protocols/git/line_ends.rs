//! Gives the files of a repository the line ends that the user's git would write (gitattributes(5)).
//!
//! A checkout is first the same on every machine, so that it can be cached, mirrored and compared
//! with a lock file. Git then says which of its files are text. That needs neither the repository nor
//! a filter, so it also works for the files from a cache or a mirror.

use std::path::Path;

use provender_foundation::archive::ModuleLimits;
use provender_foundation::fs::{self, ConfinedPath, DiskError, SafePath};
use provender_foundation::task::run_blocking;

use crate::git::client::GitClient;
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::GitError;
use crate::git::user_config::GitUserConfig;
use crate::git::workspace::GitWorkspace;

/// Which files without an `eol` attribute get CRLF.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LineEndConversion {
    /// `core.autocrlf=true`: all that look like text.
    AllText,
    /// `core.eol=crlf`: those with the attribute `text`.
    MarkedText,
    /// None, but the user's own attributes file may set `eol`.
    AttributesOnly,
}

impl LineEndConversion {
    fn new(config: &GitUserConfig, home: Option<&Path>) -> Option<Self> {
        let value = |key| config.value(key).map(str::to_ascii_lowercase);
        let has_attributes = value("core.attributesfile").is_some()
            || home.is_some_and(|home| home.join(".config/git/attributes").is_file());
        let attributes_only = has_attributes.then_some(Self::AttributesOnly);

        match (value("core.autocrlf").as_deref(), value("core.eol").as_deref()) {
            (Some("true" | "yes" | "on" | "1"), _) => Some(Self::AllText),
            (Some("input"), _) | (_, Some("lf")) => attributes_only,
            (_, eol) if eol == Some("crlf") || cfg!(windows) => Some(Self::MarkedText),
            (_, _) => attributes_only,
        }
    }

    /// Whether a file gets CRLF. `columns` are its `i/… w/… attr/…` of `git ls-files --eol`.
    fn applies_to(self, columns: &str) -> bool {
        let Some((content, attributes)) = columns.split_once("attr/") else { return false };
        let (text, eol) = attributes.split_once(' ').unwrap_or((attributes, ""));
        let is_crlf = match eol.trim() {
            "" => self != Self::AttributesOnly,
            eol => eol == "eol=crlf",
        };

        // If git has to guess, it leaves a file alone that has a CR anywhere. A symlink has no `w/`.
        match text {
            "" => self == Self::AllText && content.contains("w/lf"),
            "text=auto" => is_crlf && content.contains("w/lf"),
            "text" => is_crlf && !content.contains("w/ "),
            _ => false,
        }
    }
}

impl GitClient {
    /// How the user's settings change line ends; `None` if they do not, or git cannot run.
    pub async fn line_end_conversion(&self) -> Option<LineEndConversion> {
        let config = self.user_config().await.inspect_err(|error| tracing::debug!("{error}"));
        LineEndConversion::new(config.ok()?, self.home.as_deref())
    }

    /// Converts the files in `dir`, which has a checkout with its submodules, but no `.git`.
    ///
    /// Fails if git cannot list the files, or one cannot be rewritten.
    pub async fn convert_line_ends(
        &self,
        dir: &ConfinedPath,
        conversion: LineEndConversion,
    ) -> Result<(), GitError> {
        let workspace = self.create_workspace(None).await?;
        let init = ["init", "--quiet", "--template="];
        workspace.local(&init).await?;

        // The attributes of a repository do not apply in its submodules.
        let mut pending = vec![dir.clone()];
        while let Some(dir) = pending.pop() {
            let root = dir.checked()?.to_owned();
            let mut submodules = Vec::new();
            if root.join(".gitmodules").symlink_metadata().is_ok_and(|file| file.is_file()) {
                submodules = workspace.read_submodules(&root).await?.dirs_in(&dir);
            }

            let listing = workspace.list_line_ends(&root).await?;
            pending.extend(submodules.clone());
            run_blocking(move || convert_listed(&root, &listing, &submodules, conversion)).await?;
        }
        Ok(())
    }
}

impl GitWorkspace {
    async fn list_line_ends(&self, dir: &Path) -> Result<Vec<u8>, GitError> {
        let mut command = self.command(&["ls-files", "--others", "--eol", "-z"]);
        let dir = std::path::absolute(dir).map_err(DiskError::wrap("use", dir))?;
        command.env("GIT_WORK_TREE", &dir).env_remove("GIT_ATTR_SOURCE");
        self.capture_output(&mut command, CommandKind::Local, GitInput::Nothing).await
    }
}

fn convert_listed(
    root: &Path,
    listing: &[u8],
    submodules: &[ConfinedPath],
    conversion: LineEndConversion,
) -> Result<(), DiskError> {
    for entry in listing.split(|byte| *byte == 0) {
        let mut fields = entry.splitn(2, |byte| *byte == b'\t');
        if conversion.applies_to(&String::from_utf8_lossy(fields.next().unwrap_or_default()))
            && let Some(Ok(name)) = fields.next().map(SafePath::from_entry)
            && let path = name.to_path(root)
            && !submodules.iter().any(|dir| path.starts_with(dir.unchecked()))
        {
            // The locked hash ignores the line ends only of files without a NUL.
            let content = fs::read_capped(&path, ModuleLimits::default().bytes)?;
            if !content.contains(&0) {
                std::fs::write(&path, with_crlf(&content))
                    .map_err(DiskError::wrap("write", &path))?;
            }
        }
    }
    Ok(())
}

fn with_crlf(text: &[u8]) -> Vec<u8> {
    let mut converted = Vec::with_capacity(text.len());
    for &byte in text {
        if byte == b'\n' && converted.last() != Some(&b'\r') {
            converted.push(b'\r');
        }
        converted.push(byte);
    }
    converted
}
