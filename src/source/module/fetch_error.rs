//! Errors from fetching module packages.

use std::io;
use std::path::PathBuf;

use url::Url;

use crate::address::{Organisation, OutsidePackage};
use crate::disk::{DetachError, DiskError};
use crate::failure::{Classification, Classify, Diagnostic, ExitCode};
use crate::http::{HttpError, allow_hint, place_of};
use crate::package::{ChecksumTextError, ModuleArchiveError};
use crate::registry::OciError;
use crate::secret::RedactedUrl;

/// Why a module package cannot be fetched.
#[derive(Debug, thiserror::Error)]
pub enum ModuleFetchError {
    #[error(transparent)]
    Plain(#[from] Diagnostic),
    #[error("the package must be downloaded, but `--offline` forbids that")]
    Offline,
    #[error("its URL is not valid")]
    BadUrl,
    #[error("cannot download the package")]
    Http {
        #[source]
        source: Box<HttpError>,
    },
    #[error("the server answered {status} (`{url}`)")]
    Status {
        /// After redirects.
        url: RedactedUrl,
        status: u16,
    },
    /// A redirect to an address that servers must not use.
    #[error("refused the server's redirect to `{to}`: {reason}")]
    RefusedRedirection { to: String, reason: &'static str },
    #[error("the servers redirect more than {limit} times")]
    TooManyHops { limit: usize },
    #[error("the source is a single compressed file, but a module is a directory")]
    SingleFile,
    #[error("`checksum` is only supported for archives")]
    ChecksumOfDirectory,
    #[error(transparent)]
    ChecksumText(#[from] ChecksumTextError),
    #[error("cannot unpack the package")]
    Archive(#[from] ModuleArchiveError),
    #[error("there is nothing to install at `{}`", path.display())]
    NoLocal { path: PathBuf },
    #[error("cannot run `git`")]
    NoGit { source: io::Error },
    /// A source that must not be passed to git.
    #[error("refused the git source: {what}")]
    BadGitSource { what: &'static str },
    #[error("`git {step}` failed: {words}")]
    Git {
        /// The subcommand.
        step: String,
        /// The output on stderr.
        words: String,
    },
    #[error("a downloaded module refers to the local disk")]
    DiskOfOthers,
    #[error("the repository exceeds {} GiB including its history", limit >> 30)]
    LargeHistory {
        /// In bytes.
        limit: u64,
    },
    #[error("the repository has no branch, tag or commit `{reference}`")]
    NoSuchRef { reference: String },
    #[error("the repository exceeds {entries} files and directories or {bytes} bytes")]
    TooLarge { entries: usize, bytes: u64 },
    #[error("the tag `{tag}` has moved since it was mirrored")]
    MovedTag { tag: String },
    /// The name means another commit in the mirror than at its origin, or git cannot have it beside others.
    #[error("`{name}` conflicts with a branch, tag or commit in the mirror")]
    ConflictingName { name: String },
    #[error("the package has no directory `{subdir}`")]
    NoSubdir { subdir: String },
    #[error("the package has {count} directories that match `{subdir}`")]
    SeveralSubdirs {
        /// The pattern.
        subdir: String,
        count: usize,
    },
    #[error(transparent)]
    SubdirOutside(#[from] OutsidePackage),
    /// The directory depends on files elsewhere in the package.
    #[error("cannot extract its directory from the package")]
    Detach(#[from] DetachError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Oci(#[from] OciError),
}

impl ModuleFetchError {
    /// Whether the package lacks a directory that was asked for.
    pub fn is_about_subdir(&self) -> bool {
        matches!(self, Self::NoSubdir { .. } | Self::SeveralSubdirs { .. } | Self::SubdirOutside(_))
    }

    /// Wraps a failed request. Status 404 and 410 only mean that the package does not exist.
    pub(in crate::source) fn http(source: HttpError) -> Self {
        if let HttpError::UnexpectedStatus { url, status: status @ (404 | 410), .. } = source {
            return Self::Status { url, status };
        }
        Self::Http { source: Box::new(source) }
    }
}

impl Classify for ModuleFetchError {
    fn classify(&self) -> Classification {
        match self {
            Self::Plain(error) => error.classify(),
            Self::Http { source } => source.classify(),
            Self::Archive(source) => source.classify(),
            Self::Oci(source) => source.classify(),
            Self::Disk(source) | Self::Detach(DetachError::Disk(source)) => source.classify(),
            Self::Git { words, .. } => GitTrouble::of(words).classify(),
            Self::NoSuchRef { reference } if reference.len() < 40 && reference.bytes().all(|it| it.is_ascii_hexdigit()) => {
                ExitCode::NotFound.hint("a short commit id can be ambiguous; use the full one")
            }
            Self::NoSuchRef { .. } => GitTrouble::NoRef.classify(),
            Self::Status { status: 401 | 403, .. } => ExitCode::Authentication.into(),
            Self::Status { status: 404 | 410, .. } => ExitCode::NotFound.hint(
                "check the module source; a server may hide packages from requests without credentials",
            ),
            Self::Offline => ExitCode::NotFound
                .hint("run the command once without `--offline`; later runs reuse what it installs"),
            Self::NoLocal { .. } | Self::NoSubdir { .. } | Self::SeveralSubdirs { .. } => {
                ExitCode::NotFound.into()
            }
            Self::MovedTag { .. } => ExitCode::Verification.hint(
                "ask the publisher why; to accept the moved tag, first delete the repository from the mirror",
            ),
            Self::ConflictingName { .. } => ExitCode::Verification.hint(
                "after finding the cause, delete the repository from the mirror and mirror it again",
            ),
            Self::LargeHistory { .. } => ExitCode::Verification
                .hint("add `depth=1` to the module source to fetch only the newest commit"),
            Self::Detach(_)
            | Self::SubdirOutside(_)
            | Self::DiskOfOthers
            | Self::TooLarge { .. }
            | Self::RefusedRedirection { .. } => ExitCode::Verification.into(),
            Self::Status { .. } | Self::TooManyHops { .. } => ExitCode::Remote.into(),
            Self::NoGit { source } => ExitCode::Local.hints(
                (source.kind() == io::ErrorKind::NotFound)
                    .then_some("install `git`, which is needed for modules from repositories"),
            ),
            Self::BadUrl
            | Self::SingleFile
            | Self::ChecksumOfDirectory
            | Self::ChecksumText(_)
            | Self::BadGitSource { .. } => ExitCode::Local.into(),
        }
    }
}

pub(in crate::source) const STALL_HINT: &str =
    "try again later, or raise the limit with `PROVENDER_STALL_TIMEOUT=SECONDS`";

impl ModuleFetchError {
    /// The error for a server that requires credentials which must not be sent.
    pub(in crate::source) fn withheld(url: &Url) -> Self {
        Self::not_allowed(&place_of(url).unwrap_or_default())
    }

    /// The error for a repository that `mirror` cannot fetch without credentials (promise 6).
    pub(in crate::source) fn needs_credentials(url: &Url) -> Self {
        Self::not_allowed(&(place_of(url).unwrap_or_default() + &Organisation::path_in(url)))
    }

    fn not_allowed(server: &str) -> Self {
        let error = format!(
            "`{server}` requires credentials, but only a registry, server or downloaded module names it"
        );
        ExitCode::Authentication.error(error).hint(allow_hint(server)).into()
    }

    /// Whether git did not find a branch, tag or commit.
    pub(in crate::source) fn is_about_git_ref(&self) -> bool {
        matches!(self, Self::Git { words, .. } if GitTrouble::of(words) == GitTrouble::NoRef)
    }

    /// Whether git or ssh may succeed if they can ask the user.
    pub(in crate::source) fn may_need_git_prompt(&self) -> bool {
        const SIGNS: [&str; 3] =
            ["terminal prompts disabled", "Permission denied (", "Host key verification failed"];
        matches!(self, Self::Git { words, .. } if SIGNS.iter().any(|sign| words.contains(sign)))
    }

    /// Whether a git server sent a redirect that was not followed.
    pub(in crate::source) fn is_git_redirect(&self) -> bool {
        matches!(self, Self::Git { words, .. } if words.contains("returned error: 30"))
    }

    /// Whether a git server requires credentials.
    pub(in crate::source) fn is_about_git_login(&self) -> bool {
        matches!(self, Self::Git { words, .. } if GitTrouble::of(words) == GitTrouble::Credentials)
    }
}

/// The cause of a git failure, as far as git's messages reveal it. Git always runs in English.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum GitTrouble {
    /// The server requires credentials, or rejected them.
    Credentials,
    /// The server's certificate is not trusted.
    Trust,
    /// The server's ssh key is unknown or has changed.
    HostKey,
    NoRef,
    NoRepository,
    /// The local disk is full or not writable.
    Disk,
    /// The local repository belongs to another user.
    Owner,
    /// Anything else, most likely a problem with the server.
    Server,
}

impl GitTrouble {
    fn of(words: &str) -> Self {
        let has = |parts: &[&str]| parts.iter().any(|part| words.contains(part));
        if has(&["dubious ownership"]) {
            Self::Owner
        } else if has(&[
            "No space left",
            "Read-only file system",
            "unable to create",
            "insufficient permission",
        ]) {
            Self::Disk
        } else if has(&[
            "Authentication failed",
            "could not read Username",
            "could not read Password",
            "Permission denied (publickey",
        ]) {
            Self::Credentials
        } else if has(&["Host key verification failed"]) {
            Self::HostKey
        } else if has(&["certificate"]) {
            Self::Trust
        } else if has(&[
            "did not match any file(s) known to git",
            "not found in upstream",
            "unable to read tree",
            "is not a commit",
            "find remote ref",
            "not our ref",
            "unadvertised object",
            "invalid reference",
            "unknown revision",
        ]) {
            Self::NoRef
        } else if has(&[
            "' not found",
            "does not exist",
            "does not appear to be a git repository",
            "Repository not found",
        ]) {
            Self::NoRepository
        } else {
            Self::Server
        }
    }

    fn classify(self) -> Classification {
        match self {
            Self::Credentials => ExitCode::Authentication.hint(
                "git has no login for this server, or the server rejected it; check your credential helper, `~/.netrc` or `ssh-agent`",
            ),
            Self::Trust => ExitCode::Remote
                .hint("git uses its own CA certificates; set `GIT_SSL_CAINFO` or `http.sslCAInfo`"),
            Self::HostKey => ExitCode::Remote
                .hint("check the server's ssh key, and add it to `~/.ssh/known_hosts`"),
            Self::NoRef => ExitCode::NotFound.hint(
                "check `ref` in the module source; `git ls-remote` lists the branches and tags of a repository",
            ),
            Self::NoRepository => ExitCode::NotFound.hint(
                "check the URL; a server may hide repositories from requests without credentials",
            ),
            Self::Disk => ExitCode::Local
                .hint("free disk space or fix the permissions, then run the command again"),
            Self::Owner => ExitCode::Local.hint(
                "if you trust the owner of the repository, run `git config --global --add safe.directory DIR`",
            ),
            Self::Server => ExitCode::Remote.hint(
                "check whether `git clone` works with the same URL",
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gits_words_are_sorted_by_what_can_be_done() {
        for (words, expected) in [
            ("fatal: Authentication failed for 'https://h/a'", GitTrouble::Credentials),
            (
                "fatal: could not read Username for 'https://h': terminal prompts disabled",
                GitTrouble::Credentials,
            ),
            ("error: pathspec 'v9' did not match any file(s) known to git", GitTrouble::NoRef),
            (
                "warning: Could not find remote branch x; fatal: Remote branch x not found in upstream origin",
                GitTrouble::NoRef,
            ),
            ("fatal: couldn't find remote ref nothere", GitTrouble::NoRef),
            ("fatal: invalid reference: nope", GitTrouble::NoRef),
            (
                "remote: Not Found; fatal: repository 'https://h/a.git/' not found",
                GitTrouble::NoRepository,
            ),
            ("fatal: repository '/srv/none' does not exist", GitTrouble::NoRepository),
            ("fatal: write error: No space left on device", GitTrouble::Disk),
            ("fatal: detected dubious ownership in repository at '/m'", GitTrouble::Owner),
            (
                "fatal: unable to access 'https://h/': server certificate verification failed",
                GitTrouble::Trust,
            ),
            ("fatal: unable to access 'https://h/': Could not resolve host: h", GitTrouble::Server),
        ] {
            assert_eq!(GitTrouble::of(words), expected, "{words}");
        }
    }
}
