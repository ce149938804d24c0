//! The submodules of a commit: commit entries in its tree that `.gitmodules` describes.
//!
//! `git submodule` is never run, because it takes more than paths and URLs from a repository,
//! including commands. The tools do run it, and must get the same files. Attacks and answers:
//! - *Settings that contradict each other*, among which git has its own rules to choose: refused.
//! - *Attributes that change the text of `.gitmodules`*: as in git, the file that was written counts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::command::{Input, Reach};
use super::repository::{Repository, exact};
use crate::failure::ExitCode;
use crate::source::ModuleFetchError;

/// All values that `.gitmodules` has for one name.
#[derive(Default)]
struct Section<'t> {
    paths: BTreeSet<&'t str>,
    urls: BTreeSet<&'t str>,
    updates: BTreeSet<&'t str>,
}

/// What git does for a submodule.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Handling {
    Fetch(String),
    Skip,
    /// Git may read the settings in another way.
    Unclear,
}

/// The contents of `.gitmodules`, by path.
pub(super) struct Submodules(BTreeMap<String, Handling>);

impl Repository {
    /// Reads `.gitmodules` in `dir`, which has the files of a commit.
    pub(super) async fn submodules_in(&self, dir: &Path) -> Result<Submodules, ModuleFetchError> {
        // Git writes no link with this name.
        let file = std::path::absolute(dir.join(".gitmodules")).unwrap_or_default();
        let file = format!("--file={}", file.display());
        let arguments = ["config", &file, "--no-includes", "--null", "--list"];
        let listed = self.workspace.git(Reach::Local, &arguments, Input::Nothing);
        Ok(Submodules::parse(exact(&listed.await?)?))
    }
}

impl Submodules {
    fn parse(listed: &str) -> Self {
        let mut sections: BTreeMap<&str, Section<'_>> = BTreeMap::new();
        for (key, value) in listed.split('\0').filter_map(|it| it.split_once('\n')) {
            let submodule = key.strip_prefix("submodule.");
            let Some((name, member)) = submodule.and_then(|key| key.rsplit_once('.')) else {
                continue;
            };
            let section = sections.entry(name).or_default();
            match member {
                "path" => section.paths.insert(value),
                "url" => section.urls.insert(value),
                "update" => section.updates.insert(value),
                _ => continue,
            };
        }
        let mut by_path = BTreeMap::new();
        // Git ignores the others.
        let is_name = |name: &str| !name.is_empty() && name.split(['/', '\\']).all(|it| it != "..");
        for (_, section) in sections.iter().filter(|(name, _)| is_name(name)) {
            let handling = section.handling();
            for path in &section.paths {
                let path = path.trim_end_matches('/').to_owned();
                let known = by_path.entry(path).or_insert_with(|| handling.clone());
                if *known != handling {
                    *known = Handling::Unclear;
                }
            }
        }
        Self(by_path)
    }

    /// The URL of the submodule at `path`, unless git skips it.
    pub(super) fn url_of(&self, path: &str) -> Result<Option<&str>, ModuleFetchError> {
        match self.0.get(path) {
            Some(Handling::Fetch(url)) => Ok(Some(url)),
            Some(Handling::Skip) | None => Ok(None),
            Some(Handling::Unclear) => {
                let error = format!("`.gitmodules` has conflicting settings for `{path}`");
                let hint = "if this is your module, give each submodule one section, with one `path` and one `url`";
                Err(ExitCode::Verification.error(error).hint(hint).into())
            }
        }
    }
}

impl Section<'_> {
    fn handling(&self) -> Handling {
        if [&self.paths, &self.urls, &self.updates].iter().any(|values| values.len() > 1) {
            return Handling::Unclear;
        }
        let url = self.urls.first().filter(|_| !self.updates.contains("none"));
        url.map_or(Handling::Skip, |url| Handling::Fetch((*url).to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn submodule_is_fetched_or_skipped_only_if_all_its_settings_agree() {
        let (fetched, skipped, refused) = (Some(Some("u")), Some(None), None);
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
            let entries = settings.split(' ').map(|it| it.replace('=', "\n"));
            let listed: String =
                entries.flat_map(|it| ["submodule.".into(), it, "\0".into()]).collect();
            assert_eq!(Submodules::parse(&listed).url_of("s").ok(), expected, "{settings}");
        }
    }
}
