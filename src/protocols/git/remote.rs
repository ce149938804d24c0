//! [`GitRemote`]: a source with the address, credentials and settings that git fetches it with.
//!
//! `access` decides which of them a source gets.

use url::Url;

use provender_foundation::secret::Secret;

use crate::git::source::GitSource;
use crate::git::user_config::quote;

/// An invalid value for `http.noEPSV`. Git fails and prints it if a server sends git to another
/// address, see `restrict_to_url_config`.
pub(crate) const FOREIGN_URL_MARKER: &str = "beyond-the-fence";

/// Turns off the user's credential helpers. Git would store the password of a source or a redirect
/// in them, which is a write outside our directories (promise 2).
pub(super) const NO_CREDENTIAL_HELPERS: &str = "[credential]\n\thelper =\n";

/// The credentials that git may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum GitCredentials {
    /// The user's settings and environment. Git cannot prompt.
    User,
    /// The user's settings and environment. Git can prompt on the terminal.
    Interactive,
    /// No credentials. Git only gets the user's settings for proxies and trusted certificates.
    Anonymous,
}

/// A source, and how git fetches it.
#[derive(Debug, Clone)]
pub(crate) struct GitRemote {
    pub(crate) source: GitSource,
    /// The repository address to pass to git. It can contain a password.
    pub(crate) address: Secret,
    pub(crate) credentials: GitCredentials,
    /// Whether the user's askpass program is turned off for now; see `prompt`.
    pub(crate) defers_askpass: bool,
    /// Further settings, in the syntax of a configuration file. They can contain passwords.
    pub(crate) config: Secret,
}

impl GitRemote {
    pub(super) fn with_user_credentials(source: &GitSource) -> Self {
        let address = source.address_with_credentials();

        // Define a remote, so that the user's `includeIf "hasconfig:remote.*.url:…"` applies to
        // every command, and not only to `git clone`.
        let mut config = format!("[remote \"source\"]\n\turl = {}\n", quote(address.expose()));
        if source.credentials.as_ref().is_some_and(|login| login.password.is_some()) {
            config.push_str(NO_CREDENTIAL_HELPERS);
        }

        Self {
            source: source.clone(),
            address,
            credentials: GitCredentials::User,
            defers_askpass: false,
            config: Secret::new(config),
        }
    }

    pub(super) fn with_config(self, extra: &str) -> Self {
        Self { config: Secret::new([self.config.expose(), extra].concat()), ..self }
    }
}

pub(crate) fn is_http(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
}
