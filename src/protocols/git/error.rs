//! The errors of git sources, and how git's messages map to error kinds and hints.

use std::io;
use std::path::Path;
use std::sync::LazyLock;

use regex::Regex;
use url::Url;

use provender_foundation::address::Organisation;
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, RequestFailure, UserDisplay, shell,
};
use provender_foundation::fs::DiskError;
use provender_foundation::secret::Secret;

use crate::git::source_errors;
use crate::http::{host_and_port, is_transient_status};

pub(super) const NO_REF_HINT: &str =
    "check `ref` in the module source; `git ls-remote` lists the branches and tags of a repository";

const PROMPTS_DISABLED: &str = "terminal prompts disabled";

/// How ssh, curl and its TLS libraries report a connection that was reset or closed early.
const BROKEN_CONNECTION: [&str; 12] = [
    "Connection reset",
    "Connection was reset",
    "Broken pipe",
    "Empty reply from server",
    "transfer closed with",
    "end of response with",
    "was not closed cleanly",
    "Error in the pull function",
    "Error in the push function",
    "non-properly terminated",
    "SSL_ERROR_SYSCALL",
    "unexpected eof while reading",
];

/// How git, ssh and curl report a host that they cannot reach, also behind a proxy.
const NO_CONNECTION: [&str; 11] = [
    "Could not resolve ",
    "unable to look up ",
    "Failed to connect to ",
    "Connection refused",
    "Network is unreachable",
    "No route to host",
    "timed out",
    "Operation too slow",
    "kex_exchange_identification",
    "CONNECT tunnel failed, response 5",
    "Received HTTP code 5",
];

/// The status of a failed request in a message of git.
static HTTP_STATUS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new("(?:returned error:|RPC failed; HTTP) ([3-5][0-9]{2})")
        .expect("the pattern is valid")
});

/// Why a repository cannot be fetched, read or checked out.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum GitError {
    #[error("the package must be downloaded, but `--offline` forbids that")]
    Offline,
    /// Git exited with an error.
    #[error("{} failed: {stderr}", shell::literal("git").value(subcommand))]
    Failed {
        subcommand: String,
        /// The end of git's messages as one line, with secrets redacted.
        stderr: String,
        /// The hint about credentials, if a web server or a proxy has refused git's request.
        login_hint: Option<String>,
        /// The `Location` of a redirect that git has not followed, if its trace shows one.
        location: Option<Secret>,
    },
    /// The path of a submodule is unsafe, or its directory already has files.
    SubmoduleOutside(Diagnostic),
    Disk(#[from] DiskError),
    Other(#[from] Diagnostic),
}

impl Classify for GitError {
    fn classify(&self) -> Classification {
        match self {
            Self::Offline => ErrorKind::NotFound.hint("run the command without `--offline`"),
            Self::Failed { stderr, login_hint, .. } => {
                let mut classification = GitErrorKind::from_stderr(stderr).classify();
                if let Some(hint) = login_hint {
                    classification.hints = vec![hint.clone().into()];
                }

                let status = self.http_status();
                let is_transient = self.is_transient() || self.is_unreachable();
                let failure = (status.is_some() || is_transient).then(|| RequestFailure {
                    server: String::new(),
                    status,
                    is_transient,
                });
                classification.with_request_failure(failure)
            }
            Self::Disk(error) => error.classify(),
            Self::SubmoduleOutside(error) | Self::Other(error) => error.classify(),
        }
    }
}

impl GitError {
    pub(crate) fn no_git(cause: &io::Error) -> Self {
        let hint = (cause.kind() == io::ErrorKind::NotFound)
            .then_some("install `git`, which is needed for modules from repositories");
        ErrorKind::Local.error("cannot run `git`").caused_by(cause).with_hints(hint).into()
    }

    /// The error for a failed command in the temporary directory `workspace`. A full disk is not
    /// [`Self::Failed`], which callers may take for a damaged repository.
    pub(super) fn from_failure(
        subcommand: String,
        stderr: String,
        login_hint: Option<String>,
        location: Option<Secret>,
        workspace: &Path,
    ) -> Self {
        let kind = GitErrorKind::from_stderr(&stderr);
        // A plain web server also responds with 404 for a missing commit, where a hint about the
        // login would mislead.
        let login_hint = if kind == GitErrorKind::NoRef { None } else { login_hint };
        let error = Self::Failed { subcommand, stderr, login_hint, location };
        if kind != GitErrorKind::Disk {
            return error;
        }

        let dir = workspace.parent().unwrap_or(workspace).user_display();
        Diagnostic::from(error).hint(format!("git's temporary files are in `{dir}`")).into()
    }

    /// The error for a command that should run again with the terminal.
    pub(super) fn needs_prompt(subcommand: &str) -> Self {
        let stderr = PROMPTS_DISABLED.to_owned();
        Self::Failed { subcommand: subcommand.to_owned(), stderr, login_hint: None, location: None }
    }

    /// The error for a source that must not be passed to git.
    pub(crate) fn bad_source(reason: &str) -> Self {
        ErrorKind::Local.error(format!("refused the git source: {reason}")).into()
    }

    /// The error for a tag that now points to another commit than the mirror has recorded.
    pub fn moved_tag(tag: &str) -> Self {
        ErrorKind::Verification
            .error(format!("the tag `{tag}` has moved since it was mirrored"))
            .hint(
                "ask the publisher why; to accept the moved tag, run `provender mirror --replace`",
            )
            .into()
    }

    /// The error for a repository that needs credentials, but that only a third party has named.
    /// Sending the user's login could put a private repository into the mirror (promise 6).
    pub(crate) fn credentials_not_allowed(url: &Url) -> Self {
        source_errors::host_not_allowed(&host_and_organisation(url)).into()
    }

    /// This error for an anonymous fetch from `url`. If the server has refused the fetch, the hint
    /// says how to allow the user's login.
    pub(super) fn for_anonymous_fetch(mut self, url: &Url) -> Self {
        // A redirect that leads to no repository usually leads to a sign-in page.
        let has_refusing_status = matches!(self.http_status(), Some(300..=406 | 429));
        let Self::Failed { stderr, login_hint, .. } = &mut self else { return self };

        let kind = GitErrorKind::from_stderr(stderr);
        if kind == GitErrorKind::Credentials {
            return Self::credentials_not_allowed(url);
        }

        let hint = source_errors::login_not_sent_hint(&host_and_organisation(url));
        let is_refused = has_refusing_status || stderr.contains("remote error: ");
        if kind == GitErrorKind::NoRepository {
            *login_hint = Some(format!("check the URL; {hint}"));
        } else if kind == GitErrorKind::Server && is_refused {
            *login_hint = Some(hint);
        }
        self
    }

    /// Whether git did not find a branch, tag or commit.
    pub(crate) fn is_missing_ref(&self) -> bool {
        matches!(self, Self::Failed { stderr, .. } if GitErrorKind::from_stderr(stderr) == GitErrorKind::NoRef)
    }

    /// Whether a complete clone may succeed after a shallow one has failed with this error.
    pub(crate) fn may_be_about_shallow_clone(&self) -> bool {
        const UNREACHABLE: [&str; 3] = ["unable to access", "unable to connect", "ssh: "];
        let Self::Failed { stderr, .. } = self else { return false };

        matches!(GitErrorKind::from_stderr(stderr), GitErrorKind::NoRef | GitErrorKind::Server)
            && !UNREACHABLE.iter().any(|pattern| stderr.contains(pattern))
            && !self.may_need_prompt()
            && !self.is_redirect()
            && !self.is_transient()
    }

    /// Whether git or ssh may succeed if they can ask the user.
    pub(crate) fn may_need_prompt(&self) -> bool {
        const PATTERNS: [&str; 5] = [
            PROMPTS_DISABLED,
            "/dev/tty",
            "told us to quit",
            "Permission denied (",
            "Host key verification failed",
        ];
        matches!(self, Self::Failed { stderr, .. } if PATTERNS.iter().any(|pattern| stderr.contains(pattern)))
    }

    /// Whether a web server has asked for a login, and git has found none.
    pub(crate) fn lacks_login(&self) -> bool {
        matches!(self, Self::Failed { stderr, .. } if stderr.contains(PROMPTS_DISABLED))
    }

    /// The `Location` of the redirect that has caused this error.
    pub(super) fn location(&self) -> Option<&str> {
        let Self::Failed { location, .. } = self else { return None };
        location.as_ref().map(Secret::expose)
    }

    /// Whether a git server sent a redirect that was not followed.
    pub(crate) fn is_redirect(&self) -> bool {
        matches!(self.http_status(), Some(300..400))
    }

    /// Whether a retry may succeed: after a rate limit, a server error or a broken connection.
    pub(crate) fn is_transient(&self) -> bool {
        let Self::Failed { stderr, .. } = self else { return false };
        if GitErrorKind::from_stderr(stderr) != GitErrorKind::Server || self.may_need_prompt() {
            return false;
        }

        match self.http_status() {
            Some(status) => is_transient_status(status),
            None => BROKEN_CONNECTION.iter().any(|pattern| stderr.contains(pattern)),
        }
    }

    /// Whether no connection to the host has come about.
    fn is_unreachable(&self) -> bool {
        let Self::Failed { stderr, .. } = self else { return false };

        GitErrorKind::from_stderr(stderr) == GitErrorKind::Server
            && self.http_status().is_none()
            && !self.may_need_prompt()
            && NO_CONNECTION.iter().any(|pattern| stderr.contains(pattern))
    }

    /// The status with which a web server has made git fail.
    fn http_status(&self) -> Option<u16> {
        let Self::Failed { stderr, .. } = self else { return None };
        HTTP_STATUS.captures(stderr)?[1].parse().ok()
    }
}

/// The value of `--allow-host` for the repository at `url`, such as `github.com/acme`.
fn host_and_organisation(url: &Url) -> String {
    host_and_port(url).unwrap_or_default() + &Organisation::url_path(url)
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

/// A URL, path or ref in a message of git.
static QUOTED_NAME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(" '[^']*'").expect("the pattern is valid"));

impl GitErrorKind {
    /// Classifies a failure by git's messages, since git has one exit code for all causes. Quoted
    /// URLs, paths and refs are ignored, because they could contain any of the patterns.
    fn from_stderr(stderr: &str) -> Self {
        let stderr = QUOTED_NAME.replace_all(stderr, " ''");
        let contains_any = |parts: &[&str]| parts.iter().any(|part| stderr.contains(part));

        if contains_any(&["dubious ownership"]) {
            Self::DubiousOwnership
        } else if contains_any(&[
            "No space left",
            "Out of diskspace",
            "Disk quota exceeded",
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
        } else if stderr.split([' ', ',', ';', ':']).any(|word| word == "certificate") {
            // The messages of TLS libraries share only the word "certificate". It is checked last,
            // because an unquoted name in the messages above could contain it.
            Self::Certificate
        } else {
            Self::Server
        }
    }

    fn classify(self) -> Classification {
        match self {
            Self::Credentials => ErrorKind::Authentication.hint(
                "the server accepted no login; for ssh, `ssh-add -l` lists your keys, and `ssh -v` shows which are sent",
            ),
            Self::Certificate => ErrorKind::Remote
                .hint("git uses its own CA certificates; set `GIT_SSL_CAINFO` or `http.sslCAInfo`"),
            Self::HostKey => ErrorKind::Remote
                .hint("check the server's ssh key, and add it to `~/.ssh/known_hosts`"),
            Self::NoRef => ErrorKind::NotFound.hint(NO_REF_HINT),
            Self::NoRepository => ErrorKind::NotFound.hint(
                "check the URL; a server may hide repositories from requests without credentials",
            ),
            Self::Disk => ErrorKind::Local
                .hint("free disk space or fix the permissions, then run the command again"),
            Self::DubiousOwnership => ErrorKind::Local.hint(
                "if you trust the owner of the repository, run `git config --global --add safe.directory DIR`",
            ),
            Self::Server => ErrorKind::Remote.hint(
                "check whether `git clone` works with the same URL",
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failed(stderr: &str) -> GitError {
        GitError::from_failure("clone".to_owned(), stderr.to_owned(), None, None, Path::new("."))
    }

    #[test]
    fn rate_limits_server_errors_and_resets_are_transient() {
        for (stderr, expected) in [
            ("The requested URL returned error: 429", true),
            ("error: RPC failed; HTTP 502 curl 22", true),
            ("error: RPC failed; curl 56 Recv failure: Connection reset by peer", true),
            ("gnutls_handshake() failed: Error in the pull function.", true),
            ("error: RPC failed; curl 28 Operation too slow; fatal: early EOF", false),
            ("The requested URL returned error: 403; fatal: write error: Broken pipe", false),
            ("git@h: Permission denied (password).; Connection reset by peer", false),
            ("fatal: Authentication failed for 'https://h/a'", false),
        ] {
            assert_eq!(failed(stderr).is_transient(), expected, "{stderr}");
        }
    }

    #[test]
    fn host_that_is_down_is_told_from_one_that_refuses() {
        for (stderr, expected) in [
            ("The requested URL returned error: 503", true),
            ("fatal: unable to access 'https://h/a': Could not resolve host: h", true),
            ("fatal: unable to access 'https://h/a': Failed to connect to h port 443", true),
            ("ssh: connect to host h port 22: Connection timed out", true),
            ("fatal: unable to access 'https://h/a': CONNECT tunnel failed, response 502", true),
            ("fatal: unable to access 'https://h/a': CONNECT tunnel failed, response 403", false),
            ("remote: your session timed out; The requested URL returned error: 403", false),
            ("fatal: repository 'https://h/a.git/' not found", false),
            ("ERROR: Your account is suspended; fatal: Could not read from remote", false),
            ("fatal: unable to access 'https://h/': server certificate verification failed", false),
        ] {
            let error = Diagnostic::from(failed(stderr));
            let is_outage = error.request_failure().is_some_and(|failure| failure.is_transient);
            assert_eq!(is_outage, expected, "{stderr}");
        }
    }

    #[test]
    fn refused_anonymous_fetch_says_how_to_allow_the_login() {
        let url = "https://h/acme/net.git".parse().unwrap();

        for (stderr, expected) in [
            ("fatal: remote error: too many anonymous downloads", true),
            ("fatal: could not read Username for 'https://h'", true),
            ("fatal: repository 'https://h/acme/net.git/' not found", true),
            ("The requested URL returned error: 403", true),
            ("error: RPC failed; HTTP 429 curl 22", true),
            ("The requested URL returned error: 502", false),
            ("CONNECT tunnel failed, response 403", false),
            ("fatal: remote error: upload-pack: not our ref", false),
        ] {
            let hint =
                failed(stderr).for_anonymous_fetch(&url).classify().hints[0].plain_text().unwrap();
            for part in ["login was not sent", "`--allow-host h/acme`"] {
                assert_eq!(hint.contains(part), expected, "{stderr}: {hint}");
            }
        }
    }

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
            ("fatal: couldn't find remote ref certificate", GitErrorKind::NoRef),
            ("fatal: repository 'https://h/certificate/' not found", GitErrorKind::NoRepository),
            ("fatal: repository '/No space left' does not exist", GitErrorKind::NoRepository),
            ("ssh: Could not resolve hostname certificate.example", GitErrorKind::Server),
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
