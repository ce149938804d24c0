//! The submodules of a commit: commit entries in its tree that `.gitmodules` describes.
//!
//! `git submodule` is never run, because it takes more than paths and URLs from a repository,
//! including commands. The tools do run it, and must get the same files. Threats and mitigations:
//! - *Settings that contradict each other*, among which git has its own rules to choose: refused.
//! - *Attributes that change the text of `.gitmodules`*: as in git, the file that was written
//!   counts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs::{ConfinedPath, SafePath};

use crate::git::error::GitError;
use crate::git::repository::require_utf8;
use crate::git::workspace::GitWorkspace;

/// All values that `.gitmodules` has for one name.
#[derive(Default)]
struct SubmoduleSection<'t> {
    paths: BTreeSet<&'t str>,
    urls: BTreeSet<&'t str>,
    updates: BTreeSet<&'t str>,
}

/// How git treats a submodule.
#[derive(Debug, Clone, PartialEq, Eq)]
enum SubmoduleAction {
    Fetch(String),
    Skip,
    /// Git could interpret the settings differently.
    Ambiguous,
}

/// The contents of `.gitmodules`, by path.
pub(crate) struct Submodules(BTreeMap<String, SubmoduleAction>);

impl GitWorkspace {
    /// Reads `.gitmodules` in `dir`, which has the files of a commit.
    pub(crate) async fn read_submodules(&self, dir: &Path) -> Result<Submodules, GitError> {
        // The file cannot be a symlink, because git refuses to check out a symlink named
        // `.gitmodules`.
        let file = std::path::absolute(dir.join(".gitmodules")).unwrap_or_default();
        let file = format!("--file={}", file.display());

        let arguments = ["config", &file, "--no-includes", "--null", "--list"];
        let output = self.local(&arguments);
        Ok(Submodules::parse(require_utf8(&output.await?)?))
    }
}

impl Submodules {
    fn parse(output: &str) -> Self {
        let mut sections: BTreeMap<&str, SubmoduleSection<'_>> = BTreeMap::new();
        for (key, value) in output.split('\0').filter_map(|entry| entry.split_once('\n')) {
            let submodule = key.strip_prefix("submodule.");
            let Some((name, field)) = submodule.and_then(|key| key.rsplit_once('.')) else {
                continue;
            };

            let section = sections.entry(name).or_default();
            match field {
                "path" => section.paths.insert(value),
                "url" => section.urls.insert(value),
                "update" => section.updates.insert(value),
                _ => continue,
            };
        }

        let mut by_path = BTreeMap::new();
        // Git ignores sections with an invalid name.
        let is_valid_name =
            |name: &str| !name.is_empty() && name.split(['/', '\\']).all(|part| part != "..");
        for (_, section) in sections.iter().filter(|(name, _)| is_valid_name(name)) {
            let action = section.action();
            for path in &section.paths {
                let path = path.trim_end_matches('/').to_owned();
                let existing = by_path.entry(path).or_insert_with(|| action.clone());
                if *existing != action {
                    *existing = SubmoduleAction::Ambiguous;
                }
            }
        }

        Self(by_path)
    }

    /// The directories of the submodules that are checked out below `dir`.
    pub(super) fn dirs_in(&self, dir: &ConfinedPath) -> Vec<ConfinedPath> {
        let paths = self.0.keys().filter_map(|path| path.parse::<SafePath>().ok());
        let dirs = paths.map(|path| dir.join(path.to_path(Path::new(""))));
        dirs.filter(|sub| sub != dir && sub.checked().is_ok_and(Path::is_dir)).collect()
    }

    /// The URL of the submodule at `path`, unless git skips it.
    pub(crate) fn url(&self, path: &str) -> Result<Option<&str>, GitError> {
        match self.0.get(path) {
            Some(SubmoduleAction::Fetch(url)) => Ok(Some(url)),
            Some(SubmoduleAction::Skip) | None => Ok(None),
            Some(SubmoduleAction::Ambiguous) => {
                let error = format!("`.gitmodules` has conflicting settings for `{path}`");
                let hint = "if this is your module, give each submodule one section, with one `path` and one `url`";
                Err(ErrorKind::Verification.error(error).hint(hint).into())
            }
        }
    }
}

impl SubmoduleSection<'_> {
    fn action(&self) -> SubmoduleAction {
        if [&self.paths, &self.urls, &self.updates].iter().any(|values| values.len() > 1) {
            return SubmoduleAction::Ambiguous;
        }

        if self.updates.contains("none") {
            return SubmoduleAction::Skip;
        }

        let url = self.urls.first();
        url.map_or(SubmoduleAction::Skip, |url| SubmoduleAction::Fetch((*url).to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn submodule_is_fetched_or_skipped_only_if_all_its_settings_agree() {
        let fetched = Some(Some("u"));
        let skipped = Some(None);
        let refused = None;

        for (settings, expected) in [
            ("a.b.path=s/ a.b.url=u a.b.update=!evil", fetched),
            ("a.path=s a.url=u a.path=s b.path=s b.url=u", fetched),
            ("a.path=s a.url=u ../b.path=s ../b.url=v", fetched),
            ("a.path=s a.url=u b.path=t b.path=v", fetched),
            ("a.path=s", skipped),
            ("a.path=s a.url=u a.update=none", skipped),
            ("a.path=s a.url=u a.path=-x", refused),
            ("a.path=s a.url=u a.url=v", refused),
            ("a.path=s a.url=u a.update=none a.update=checkout", refused),
            ("a.path=s a.url=u b.path=s/ b.url=u b.update=none", refused),
        ] {
            let entries = settings.split(' ').map(|entry| entry.replace('=', "\n"));
            let output: String =
                entries.flat_map(|entry| ["submodule.".into(), entry, "\0".into()]).collect();
            assert_eq!(Submodules::parse(&output).url("s").ok(), expected, "{settings}");
        }
    }
}
