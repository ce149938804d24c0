//! Lets git-lfs download the large files of a module, if the user has set it up.
//!
//! Git-lfs obeys the file `.lfsconfig` of a repository. Attacks and answers:
//! - *Settings that run a command or read the disk*: git-lfs works in another directory, whose
//!   `.lfsconfig` has nothing but the address of a web server.
//! - *A server that wants the user's logins*: git-lfs follows it to any address, with any login. So it runs
//!   without the user's settings, unless the user has named or allowed its server.
//! - *An address in which git-lfs sees another host than git*: it gets no settings either.
//! - *Settings that make the tools skip a file which a check has read*: a module with large files may only have
//!   settings that are known not to, in a plain file.
//! - *Private files for a mirror*: `mirror` never runs git-lfs.

use std::path::Path;

use url::Url;

use super::command::{GitProgram, Input, Reach, Workspace};
use super::git_access::{is_web, quoted};
use super::repository::Repository;
use super::source::GitSource;
use super::user_settings::UserSettings;
use crate::disk::Boundary;
use crate::document::CommitId;
use crate::failure::ExitCode;
use crate::http::{Access, Client, Purpose, SpecifiedBy, place_of};
use crate::secret::masked_url;
use crate::source::ModuleFetchError;

/// The settings for a checkout without git-lfs.
pub(super) const WITHOUT_LFS: [&str; 4] =
    ["filter.lfs.smudge=", "filter.lfs.clean=", "filter.lfs.process=", "filter.lfs.required=false"];

/// A lock and the package cache need all files, whatever the user's checkouts leave out.
const ALL_FILES: [&str; 2] = ["lfs.fetchinclude=", "lfs.fetchexclude="];

/// The last parts of the settings with which git-lfs either gets a file or fails.
const HARMLESS: [&str; 10] = [
    "access",
    "allowincompletepush",
    "batch",
    "concurrenttransfers",
    "gitprotocol",
    "lfspushurl",
    "lfsurl",
    "locksverify",
    "pushurl",
    "url",
];

/// From a storage that the user's repositories share, a module would get any file whose digest it names.
const OWN_STORAGE: &str = "lfs.storage=lfs";

/// Makes git-lfs fail if it has anything to download.
const OFFLINE: &str = "lfs.url=file:///not/available/offline";

/// Moves a filter into the clone, which has none of the repository's files.
const IN_CLONE: &str = r#"cd "$GIT_DIR/.." && export GIT_WORK_TREE="$PWD" || exit;"#;

const ATTRIBUTES_CAP: u64 = 1 << 20;

/// How git-lfs runs.
#[derive(Debug)]
pub(super) struct Lfs {
    pub(super) settings: Vec<String>,
    /// Its server, if that gets none of the user's logins.
    withheld_from: Option<Url>,
}

impl Lfs {
    /// Says why, if a checkout may have failed for want of a login. Some servers then deny having the files.
    pub(super) fn explained(&self, error: ModuleFetchError) -> ModuleFetchError {
        match (&self.withheld_from, &error) {
            (Some(server), _) if error.is_about_git_login() => ModuleFetchError::withheld(server),
            (Some(server), ModuleFetchError::Git { words, .. })
                if words.contains("batch response") =>
            {
                let place = place_of(server).unwrap_or_default();
                let hint = format!(
                    "git-lfs ran without your logins; to use them, add `--allow-host {place}`"
                );
                ExitCode::Remote.error(error.to_string()).hint(hint).into()
            }
            (_, _) => error,
        }
    }
}

impl GitProgram {
    /// Enables git-lfs for the checkout of `commit`, which came from the admitted `source`.
    pub(super) async fn allow_lfs(
        &self,
        workspace: &mut Workspace,
        source: &GitSource,
        commit: &CommitId,
    ) -> Result<(), ModuleFetchError> {
        if self.http.as_ref().is_some_and(|http| http.rules().purpose() != Purpose::Own) {
            return Ok(());
        }
        let settings = workspace.settings(source).await?;
        let filters = ["filter.lfs.smudge", "filter.lfs.clean", "filter.lfs.process"].into_iter();
        let moved =
            |key| Some(format!("{key}={IN_CLONE} {}", settings.value(key)?.replace(" --skip", "")));
        let mut filters: Vec<String> = filters.filter_map(moved).collect();
        if filters.is_empty() {
            return Ok(());
        }
        let server = server_in(workspace, commit).await;
        let text = server.as_ref().map(|url| format!("[lfs]\n\turl = {}\n", quoted(url.as_str())));
        workspace.write_to_clone(".lfsconfig", &text.unwrap_or_default())?;
        filters.extend(ALL_FILES.map(str::to_owned));
        filters.push(OWN_STORAGE.to_owned());
        filters.extend(self.http.is_none().then(|| OFFLINE.to_owned()));
        let withheld_from = match &self.http {
            Some(http) => server_of_others(http, source, server, &settings)?,
            None => None,
        };
        if withheld_from.is_some() {
            self.prepare(workspace, &self.as_guest(source.clone()).await?).await?;
        }
        if settings.have_token_as_user() {
            // The address of git-lfs can match other settings than that of the repository.
            workspace.forbid_askpass();
        }
        workspace.lfs = Some(Lfs { settings: filters, withheld_from });
        Ok(())
    }
}

impl Repository {
    /// Fails if the tools may not download the large files that were downloaded for `commit`. They obey its
    /// `.lfsconfig`, and that of the default branch.
    pub(super) async fn refuse_skipped_files(
        &self,
        commit: &CommitId,
    ) -> Result<(), ModuleFetchError> {
        let head = self.head_commit().await?;
        let commits: Vec<String> = head.iter().chain([commit]).map(ToString::to_string).collect();
        let mut has_settings = false;
        for commit in &commits {
            for entry in self.output(&["ls-tree", "-z", commit]).await?.split('\0') {
                if entry.to_lowercase().ends_with("\t.lfsconfig") {
                    has_settings = true;
                    self.check_lfs_settings(entry).await?;
                }
            }
        }
        for commit in commits.iter().filter(|_| has_settings) {
            if self.may_rewrite_files(commit).await? {
                return Err(skipping("may be changed by `.gitattributes`"));
            }
        }
        Ok(())
    }

    /// Checks the file of an entry `MODE TYPE OBJECT<tab>NAME`.
    async fn check_lfs_settings(&self, entry: &str) -> Result<(), ModuleFetchError> {
        let object = entry.split_whitespace().nth(2).filter(|_| entry.starts_with("100"));
        let blob = format!("--blob={}", object.ok_or_else(|| skipping("is not a regular file"))?);
        let listed = match self.output(&["config", &blob, "--no-includes", "--list"]).await {
            Err(ModuleFetchError::Git { .. }) => return Err(skipping("is malformed")),
            listed => listed?.to_lowercase(),
        };
        // Git-lfs also finds settings in the lines of a value.
        let mut keys = listed.lines().filter_map(|line| line.split('=').next());
        let is_harmless =
            |key: &str| key.rsplit('.').next().is_some_and(|name| HARMLESS.contains(&name));
        keys.find(|key| !is_harmless(key)).map_or(Ok(()), |key| {
            Err(skipping(&format!("has `{}`", key.chars().take(100).collect::<String>())))
        })
    }
}

fn skipping(problem: &str) -> ModuleFetchError {
    let error = format!("`.lfsconfig` {problem}, so the tools might skip large files");
    let hint =
        "if this is your module, keep only `lfs.url` in that file, also on the default branch";
    ExitCode::Verification.error(error).hint(hint).into()
}

/// The address that git-lfs starts from, unless the user has named or allowed it. `configured` is the one in
/// `.lfsconfig`.
fn server_of_others(
    http: &Client,
    source: &GitSource,
    configured: Option<Url>,
    settings: &UserSettings,
) -> Result<Option<Url>, ModuleFetchError> {
    let own = source.asked_url();
    let is_unclear = |address: &str| may_be_led_elsewhere(address, settings);
    if is_unclear(source.address()) || configured.as_ref().is_some_and(|it| is_unclear(it.as_str()))
    {
        return Ok(configured.or(own));
    }
    let is_elsewhere = |url: &Url| own.as_ref().is_none_or(|own| own.origin() != url.origin());
    let (url, by) = match configured.filter(is_elsewhere) {
        Some(url) => (Some(url), SpecifiedBy::Others),
        None if settings.replace(&source.url)?.is_some_and(|it| it.names_server) => {
            return Ok(None);
        }
        None => (own, source.by),
    };
    Ok(url.filter(|url| http.rules().access(by, url) < Access::Everything))
}

/// Whether the path of an address can choose the host, perhaps after the user's `insteadOf`. In
/// `USER@HOST:PATH`, git-lfs takes what follows the last `@` for it.
fn may_be_led_elsewhere(address: &str, settings: &UserSettings) -> bool {
    let Ok(replaced) = settings.replace(address) else {
        return true;
    };
    let address = replaced.as_ref().map_or(address, |it| &it.address);
    let (start, rest) = address.split_once(':').unwrap_or_default();
    let of_url = rest.strip_prefix("//").filter(|_| !start.contains('@'));
    let path = of_url.map_or(rest, |rest| rest.trim_start_matches(|c| c != '/'));
    !is_web(address) && (path.contains(['@', ':', '[']) || path.contains("%40"))
}

/// The web server that the `.lfsconfig` of a commit names.
async fn server_in(workspace: &Workspace, commit: &CommitId) -> Option<Url> {
    let blob = format!("--blob={commit}:.lfsconfig");
    let list =
        ["config", &blob, "--no-includes", "--get-regexp", r"^(lfs\.|remote\.origin\.lfs)url$"];
    // Git fails if there is no such file or setting.
    let listed = workspace.git(Reach::Local, &list, Input::Nothing).await.ok()?;
    let (_, url) = str::from_utf8(&listed).ok()?.lines().min()?.split_once(' ')?;
    url.parse().ok().filter(|_| is_web(url))
}

/// Warns if the files in `dir`, which were written without git-lfs, need it.
pub(super) fn warn_of_pointers(source: &GitSource, dir: &Path) {
    let attributes = Boundary::of(dir).read_capped(&dir.join(".gitattributes"), ATTRIBUTES_CAP);
    if attributes.is_ok_and(|it| String::from_utf8_lossy(&it).contains("filter=lfs")) {
        let url = masked_url(&source.url);
        log::warn!(
            "`{url}` uses git-lfs, but its large files were not downloaded; `mirror` never does that, and other commands need `git lfs install`"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_cannot_choose_the_host_of_a_replacement() {
        for (base, prefix, path, expected) in [
            ("git@own:", "https://own/", "x@evil:repo", true),
            ("https://u:p@other", "https://own/team", "team1/lfs", true),
            ("https://u:p@other", "https://own/", ".evil/lfs", true),
            ("git@own:", "https://own/", "team/net.git/info/lfs", false),
            ("https://other/", "https://own/", "@team/lfs", false),
        ] {
            let settings = UserSettings(format!("url.{base}.insteadof\n{prefix}\0"));
            let url = format!("https://own/{path}");
            assert_eq!(may_be_led_elsewhere(&url, &settings), expected, "{path}");
        }
        let is_unclear = |address| may_be_led_elsewhere(address, &UserSettings(String::new()));
        assert!(is_unclear("git@own:x@evil:repo") && is_unclear("git@own:x@evil://a/b"));
        assert!(!is_unclear("git@own:a/b.git") && !is_unclear("ssh://git@own:22/a/b.git"));
    }
}
