//! Errors from fetching module packages.

use std::io;
use std::path::Path;

use url::Url;

use crate::address::{Organisation, OutsidePackageError};
use crate::archive::ModuleArchiveError;
use crate::diagnostic::{Classification, Classify, Diagnostic, ExitCode};
use crate::fs::DiskError;
use crate::http::{HttpError, allow_host_hint, host_and_port};
use crate::oci::OciError;
use crate::secret::RedactedUrl;

/// Why a module package cannot be fetched.
#[derive(Debug, thiserror::Error)]
pub enum ModuleFetchError {
    #[error("the package must be downloaded, but `--offline` forbids that")]
    Offline,
    #[error("`git {subcommand}` failed: {stderr}")]
    Git {
        /// The subcommand.
        subcommand: String,
        /// The output on stderr.
        stderr: String,
    },
    /// The package does not have exactly one directory that matches the subdirectory of the source.
    #[error(transparent)]
    Subdir(Diagnostic),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Other(#[from] Diagnostic),
}

impl Classify for ModuleFetchError {
    fn classify(&self) -> Classification {
        match self {
            Self::Offline => ExitCode::NotFound.hint(
                "run the command once without `--offline`; later runs reuse what it installs",
            ),
            Self::Git { stderr, .. } => GitErrorKind::from_stderr(stderr).classify(),
            Self::Disk(error) => error.classify(),
            Self::Subdir(error) | Self::Other(error) => error.classify(),
        }
    }
}

impl From<OutsidePackageError> for ModuleFetchError {
    fn from(error: OutsidePackageError) -> Self {
        Self::Subdir(Diagnostic::from_error(ExitCode::Verification, &error))
    }
}

impl From<ModuleArchiveError> for ModuleFetchError {
    fn from(error: ModuleArchiveError) -> Self {
        Diagnostic::from(error).context("cannot unpack the package").into()
    }
}

impl From<OciError> for ModuleFetchError {
    fn from(error: OciError) -> Self {
        Self::Other(error.into())
    }
}

impl ModuleFetchError {
    /// Whether the package lacks a directory that was asked for.
    pub fn is_subdir_error(&self) -> bool {
        matches!(self, Self::Subdir(_))
    }

    /// The error for a source whose URL cannot be parsed.
    pub fn bad_url() -> Self {
        ExitCode::Local.error("its URL is not valid").into()
    }

    /// The error for a chain of more than `limit` redirects.
    pub fn too_many_hops(limit: usize) -> Self {
        ExitCode::Remote.error(format!("the servers redirect more than {limit} times")).into()
    }

    /// The error for a compressed file that is not an archive.
    pub fn single_file() -> Self {
        let message = "the source is a single compressed file, but a module is a directory";
        ExitCode::Local.error(message).into()
    }

    /// The error for a source on the disk that is missing, or neither a directory nor an archive.
    pub fn no_local(path: &Path) -> Self {
        ExitCode::NotFound
            .error(format!("there is nothing to install at `{}`", path.display()))
            .into()
    }

    /// The error for a source on the disk that a downloaded module names (promise 5).
    pub fn local_path_in_download() -> Self {
        ExitCode::Verification.error("a downloaded module refers to the local disk").into()
    }

    /// The error for a tag that has another commit in the mirror.
    pub fn moved_tag(tag: &str) -> Self {
        ExitCode::Verification
            .error(format!("the tag `{tag}` has moved since it was mirrored"))
            .hint("ask the publisher why; to accept the moved tag, first delete the repository from the mirror")
            .into()
    }

    /// The name means another commit in the mirror than at its origin, or git cannot have it beside others.
    pub(crate) fn conflicting_name(name: &str) -> Self {
        ExitCode::Verification
            .error(format!("`{name}` conflicts with a branch, tag or commit in the mirror"))
            .hint("after finding the cause, delete the repository from the mirror and mirror it again")
            .into()
    }

    pub(crate) fn checksum_of_directory() -> Self {
        ExitCode::Local.error("`checksum` is only supported for archives").into()
    }

    /// Wraps a failed request. Status 404 and 410 only mean that the package does not exist.
    pub(crate) fn http(source: HttpError) -> Self {
        if let HttpError::UnexpectedStatus { url, status: status @ (404 | 410), .. } = source {
            return Self::status(&url, status);
        }
        Diagnostic::from(source).context("cannot download the package").into()
    }

    /// The error for an unexpected status from `url`, the URL after redirects.
    pub(crate) fn status(url: &RedactedUrl, status: u16) -> Self {
        let message = format!("the server answered {status} (`{url}`)");
        Self::Other(match status {
            401 | 403 => ExitCode::Authentication.error(message),
            404 | 410 => ExitCode::NotFound.error(message).hint(
                "check the module source; a server may hide packages from requests without credentials",
            ),
            _ => ExitCode::Remote.error(message),
        })
    }

    /// The error for a redirect to an address that servers must not use.
    pub(crate) fn refused_redirect(to: &str, reason: &str) -> Self {
        ExitCode::Verification
            .error(format!("refused the server's redirect to `{to}`: {reason}"))
            .into()
    }

    pub(crate) fn no_git(cause: &io::Error) -> Self {
        let hint = (cause.kind() == io::ErrorKind::NotFound)
            .then_some("install `git`, which is needed for modules from repositories");
        ExitCode::Local.error("cannot run `git`").caused_by(cause).with_hints(hint).into()
    }

    /// The error for a source that must not be passed to git.
    pub(crate) fn bad_git_source(reason: &str) -> Self {
        ExitCode::Local.error(format!("refused the git source: {reason}")).into()
    }

    pub(crate) fn no_such_ref_error(reference: &str) -> Self {
        let message = format!("the repository has no branch, tag or commit `{reference}`");
        let error = ExitCode::NotFound.error(message);
        if reference.len() < 40 && reference.bytes().all(|it| it.is_ascii_hexdigit()) {
            return error.hint("a short commit id can be ambiguous; use the full one").into();
        }
        error.with_hints(GitErrorKind::NoRef.classify().hints).into()
    }
}

pub(crate) const STALL_HINT: &str =
    "try again later, or raise the limit with `PROVENDER_STALL_TIMEOUT=SECONDS`";

impl ModuleFetchError {
    /// The error for a server that requires credentials which must not be sent.
    pub(crate) fn credentials_not_allowed(url: &Url) -> Self {
        Self::host_not_allowed(&host_and_port(url).unwrap_or_default())
    }

    /// The error for a repository that `mirror` cannot fetch without credentials (promise 6).
    pub(crate) fn git_credentials_not_allowed(url: &Url) -> Self {
        Self::host_not_allowed(
            &(host_and_port(url).unwrap_or_default() + &Organisation::url_path(url)),
        )
    }

    fn host_not_allowed(server: &str) -> Self {
        let error = format!(
            "`{server}` requires credentials, but only a registry, server or downloaded module names it"
        );
        ExitCode::Authentication.error(error).hint(allow_host_hint(server)).into()
    }

    /// Whether git did not find a branch, tag or commit.
    pub(crate) fn is_missing_git_ref(&self) -> bool {
        matches!(self, Self::Git { stderr, .. } if GitErrorKind::from_stderr(stderr) == GitErrorKind::NoRef)
    }

    /// Whether git or ssh may succeed if they can ask the user.
    pub(crate) fn may_need_git_prompt(&self) -> bool {
        const PATTERNS: [&str; 3] =
            ["terminal prompts disabled", "Permission denied (", "Host key verification failed"];
        matches!(self, Self::Git { stderr, .. } if PATTERNS.iter().any(|pattern| stderr.contains(pattern)))
    }

    /// Whether a git server sent a redirect that was not followed.
    pub(crate) fn is_git_redirect(&self) -> bool {
        matches!(self, Self::Git { stderr, .. } if stderr.contains("returned error: 30"))
    }

    /// Whether a git server requires credentials.
    pub(crate) fn is_git_auth_error(&self) -> bool {
        matches!(self, Self::Git { stderr, .. } if GitErrorKind::from_stderr(stderr) == GitErrorKind::Credentials)
    }
}

/// The cause of a git failure, as far as git's messages reveal it. Git always runs in English.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum GitErrorKind {
    /// The server requires credentials, or rejected them.
    Credentials,
    /// The server's certificate is not trusted.
    Certificate,
    /// The server's ssh key is unknown or has changed.
    HostKey,
    NoRef,
    NoRepository,
    /// The local disk is full or not writable.
    Disk,
    /// The local repository belongs to another user.
    DubiousOwnership,
    /// Anything else, most likely a problem with the server.
    Server,
}

impl GitErrorKind {
    fn from_stderr(stderr: &str) -> Self {
        let contains_any = |parts: &[&str]| parts.iter().any(|part| stderr.contains(part));
        if contains_any(&["dubious ownership"]) {
            Self::DubiousOwnership
        } else if contains_any(&[
            "No space left",
            "Read-only file system",
            "unable to create",
            "insufficient permission",
        ]) {
            Self::Disk
        } else if contains_any(&[
            "Authentication failed",
            "could not read Username",
            "could not read Password",
            "Permission denied (publickey",
        ]) {
            Self::Credentials
        } else if contains_any(&["Host key verification failed"]) {
            Self::HostKey
        } else if contains_any(&["certificate"]) {
            Self::Certificate
        } else if contains_any(&[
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
        } else if contains_any(&[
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
            Self::Certificate => ExitCode::Remote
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
            Self::DubiousOwnership => ExitCode::Local.hint(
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
    fn git_stderr_is_classified() {
        for (stderr, expected) in [
            ("fatal: Authentication failed for 'https://h/a'", GitErrorKind::Credentials),
            (
                "fatal: could not read Username for 'https://h': terminal prompts disabled",
                GitErrorKind::Credentials,
            ),
            ("error: pathspec 'v9' did not match any file(s) known to git", GitErrorKind::NoRef),
            (
                "warning: Could not find remote branch x; fatal: Remote branch x not found in upstream origin",
                GitErrorKind::NoRef,
            ),
            ("fatal: couldn't find remote ref nothere", GitErrorKind::NoRef),
            ("fatal: invalid reference: nope", GitErrorKind::NoRef),
            (
                "remote: Not Found; fatal: repository 'https://h/a.git/' not found",
                GitErrorKind::NoRepository,
            ),
            ("fatal: repository '/srv/none' does not exist", GitErrorKind::NoRepository),
            ("fatal: write error: No space left on device", GitErrorKind::Disk),
            (
                "fatal: detected dubious ownership in repository at '/m'",
                GitErrorKind::DubiousOwnership,
            ),
            (
                "fatal: unable to access 'https://h/': server certificate verification failed",
                GitErrorKind::Certificate,
            ),
            (
                "fatal: unable to access 'https://h/': Could not resolve host: h",
                GitErrorKind::Server,
            ),
        ] {
            assert_eq!(GitErrorKind::from_stderr(stderr), expected, "{stderr}");
        }
    }
}
