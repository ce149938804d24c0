//! The submodules of a commit: commit entries in its tree that `.gitmodules` describes.
//!
//! `git submodule` is never run, because it takes more than paths and URLs from a repository,
//! including commands.

use std::collections::BTreeMap;

use super::command::{Input, Reach};
use super::repository::Repository;
use crate::document::CommitId;
use crate::source::ModuleFetchError;

/// The settings of a submodule in `.gitmodules`.
#[derive(Default)]
struct Named<'t> {
    path: Option<&'t str>,
    url: Option<&'t str>,
    /// `none` disables fetching; other values are ignored.
    update: Option<&'t str>,
}

impl Repository {
    /// The URLs of the submodules by path, according to `.gitmodules` in `commit`.
    pub(super) async fn submodule_urls(
        &self,
        commit: &CommitId,
    ) -> Result<BTreeMap<String, String>, ModuleFetchError> {
        let blob = format!("--blob={commit}:.gitmodules");
        let arguments = ["config", &blob, "--no-includes", "--null", "--list"];
        let listed = self.workspace.git(Reach::Local, &arguments, Input::Nothing);
        Ok(urls_by_path(&String::from_utf8_lossy(&listed.await?)))
    }
}

fn urls_by_path(listed: &str) -> BTreeMap<String, String> {
    let mut found: BTreeMap<&str, Named<'_>> = BTreeMap::new();
    let entries = listed.split('\0').filter_map(|it| it.split_once('\n'));
    for (key, value) in entries {
        let submodule = key.strip_prefix("submodule.");
        let Some((name, member)) = submodule.and_then(|key| key.rsplit_once('.')) else {
            continue;
        };
        let named = found.entry(name).or_default();
        match member {
            "path" => named.path = Some(value),
            "url" => named.url = Some(value),
            "update" => named.update = Some(value),
            _ => {}
        }
    }
    let fetched = found.into_values().filter(|it| it.update != Some("none"));
    let complete = fetched.filter_map(|named| Some((named.path?, named.url?)));
    complete.map(|(path, url)| (path.trim_end_matches('/').to_owned(), url.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_submodule_has_a_path_and_a_url_and_no_command() {
        let listed = "core.x\ny\0submodule.a.b.path\nx/y/\0submodule.a.b.url\n../z\0submodule.a.b.update\n!evil\0submodule.c.path\nc\0submodule.d.path\nd\0submodule.d.url\nu\0submodule.d.update\nnone\0";
        let expected = BTreeMap::from([("x/y".to_owned(), "../z".to_owned())]);
        assert_eq!(urls_by_path(listed), expected);
    }
}
