//! Enables git-lfs, the only filter that git may run when it writes the files of a module.
//!
//! Other filters would make the files depend on the machine. Git-lfs reads the file `.lfsconfig` of
//! a repository, whose settings can run commands (promise 1). So it works in another directory,
//! whose `.lfsconfig` has nothing but the address of a web server. `mirror` never runs git-lfs,
//! since a repository could name a private server and have its files mirrored (promise 6).

use std::path::Path;

use url::Url;

use provender_foundation::diagnostic::{ErrorKind, warning};
use provender_foundation::fs::ReadRoot;
use provender_foundation::hash::CommitId;
use provender_foundation::secret::redact_url;
use provender_foundation::task::run_blocking;

use crate::git::client::{GitClient, LfsPointers};
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::GitError;
use crate::git::remote::is_http;
use crate::git::source::GitSource;
use crate::git::user_config::quote;
use crate::git::workspace::{GitWorkspace, write_private};

const FILTER_KEYS: [&str; 3] = ["filter.lfs.smudge", "filter.lfs.clean", "filter.lfs.process"];

/// Makes git-lfs fetch all files, even if the user's settings exclude some. The module lock and the
/// package cache need the complete module.
const FETCH_ALL_CONFIG: [&str; 2] = ["lfs.fetchinclude=", "lfs.fetchexclude="];

/// Keeps downloads in the private repository. If the user's repositories share a storage, a module
/// could otherwise get any file in it by naming its digest.
const PRIVATE_STORAGE_CONFIG: &str = "lfs.storage=lfs";

/// Makes git-lfs fail if it has anything to download.
const OFFLINE_CONFIG: &str = "lfs.url=file:///not/available/offline";

/// A shell prefix that runs a filter in the private clone's directory, where it cannot see the
/// repository's own `.lfsconfig`.
const CD_TO_CLONE: &str = r#"cd "$GIT_DIR/.." && export GIT_WORK_TREE="$PWD" || exit;"#;

/// A pointer is at most this long (the specification of git-lfs).
const MAX_POINTER_LEN: u64 = 1024;

/// The first line of a file that git-lfs would replace with its content.
pub const LFS_POINTER_START: &[u8] = b"version https://git-lfs.github.com/spec/v1";

impl GitClient {
    /// Enables git-lfs for the checkout of `commit`, if the user has set it up.
    pub(crate) async fn enable_lfs(
        &self,
        workspace: &mut GitWorkspace,
        commit: &CommitId,
    ) -> Result<(), GitError> {
        if self.mirroring_client().is_some() {
            return Ok(());
        }

        let settings = self.user_config().await?;
        let filters = FILTER_KEYS.into_iter();
        let wrap_filter = |key| {
            Some(format!("{key}={CD_TO_CLONE} {}", settings.value(key)?.replace(" --skip", "")))
        };
        let mut filters: Vec<String> = filters.filter_map(wrap_filter).collect();
        if filters.is_empty() {
            return Ok(());
        }

        let server = read_lfs_url(workspace, commit).await;
        let text = server.map(|url| format!("[lfs]\n\turl = {}\n", quote(url.as_str())));
        write_private(&workspace.clone_dir().join(".lfsconfig"), &text.unwrap_or_default())?;

        filters.extend(FETCH_ALL_CONFIG.map(str::to_owned));
        filters.push(PRIVATE_STORAGE_CONFIG.to_owned());
        let required = settings.value("filter.lfs.required");
        filters.extend(required.map(|value| format!("filter.lfs.required={value}")));
        if self.http.is_none() {
            filters.push(OFFLINE_CONFIG.to_owned());
        }

        workspace.lfs_config = filters;
        Ok(())
    }
}

/// The web server that the `.lfsconfig` of a commit names.
async fn read_lfs_url(workspace: &GitWorkspace, commit: &CommitId) -> Option<Url> {
    let blob = format!("--blob={commit}:.lfsconfig");
    let arguments =
        ["config", &blob, "--no-includes", "--get-regexp", r"^(lfs\.|remote\.origin\.lfs)url$"];
    // Git fails if there is no such file or setting.
    let output = workspace.local(&arguments).await.ok()?;
    let (_, url) = str::from_utf8(&output).ok()?.lines().min()?.split_once(' ')?;
    url.parse().ok().filter(is_http)
}

impl LfsPointers {
    /// Warns or fails, because `file` in a checkout of `source` is a pointer.
    pub(super) fn report(self, source: &GitSource, file: &str) -> Result<(), GitError> {
        let problem = format!("`{}` uses git-lfs for `{file}`", redact_url(&source.url));
        match self {
            Self::Warn => {
                warning!("{problem}, which was not downloaded")
                    .hint("mirrors have no such files, and other sources need `git lfs install`")
                    .warn();
                Ok(())
            }
            Self::Refuse => Err(ErrorKind::Verification
                .error(format!("{problem}, and a mirror cannot store such files"))
                .hint("install the module from its origin, or set `GIT_LFS_SKIP_SMUDGE=1` if it works without them")
                .into()),
        }
    }
}

/// The first file in `dir` that git-lfs would have replaced.
pub(super) async fn find_pointer(
    workspace: &GitWorkspace,
    dir: &Path,
) -> Result<Option<String>, GitError> {
    let mut command = workspace.command(&["-c", "core.attributesFile=/dev/null"]);
    command.args(["--no-literal-pathspecs", "ls-files", "-z", "--", ":(attr:filter=lfs)"]);
    command.env("GIT_WORK_TREE", dir);
    let names =
        workspace.capture_output(&mut command, CommandKind::Local, GitInput::Nothing).await?;

    let dir = dir.to_owned();
    let search = move || {
        let names = String::from_utf8_lossy(&names);
        names.split_terminator('\0').find(|name| is_pointer(&dir, name)).map(str::to_owned)
    };
    Ok(run_blocking(search).await)
}

/// Whether the file `name` is a git-lfs pointer. The attribute alone does not show that: a file
/// that was committed before the attribute was set has its real content.
fn is_pointer(dir: &Path, name: &str) -> bool {
    let content = ReadRoot::new(dir).read_capped(&dir.join(name), MAX_POINTER_LEN);
    content.is_ok_and(|content| content.starts_with(LFS_POINTER_START))
}
