//! Asks for confirmation if a login to one host involves others.
//!
//! A host itself decides where its users log in, and who receives the result. So any host can send
//! the user to the login page of another one, where the user has an account, and take the token for
//! that account. Many honest hosts also leave logins to an identity provider. Only the user can
//! distinguish the two: unless all URLs have the same origin, the user has to type the other host's
//! name.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use url::{Position, Url};

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability};

use crate::login::dialog::{LoginDialog, input_error, spawn_prompt};
use crate::login::method::{LoginMethod, manual_token_hint};
use crate::registry::Grant;

impl LoginMethod {
    /// The URLs that the login uses.
    fn endpoints(&self) -> Vec<(&'static str, &Url)> {
        match self {
            Self::OAuth { grant: Grant::AuthorizationCode { authz, token }, .. } => {
                vec![("login page", authz), ("token endpoint", token)]
            }
            Self::OAuth { grant: Grant::Password { token }, .. } => vec![("token endpoint", token)],
            Self::PasteToken { tfe } => vec![("token page", tfe)],
        }
    }
}

/// Makes sure that the user has confirmed all other hosts that the login uses.
pub(crate) async fn confirm_hosts(
    host: &Hostname,
    method: &LoginMethod,
    confirmed: Option<&ConfirmedHosts>,
    dialog: &Arc<dyn LoginDialog>,
) -> Result<(), Diagnostic> {
    let endpoints = method.endpoints();
    let own_origin = host.url("/").origin();
    let mut others: Vec<String> = endpoints
        .iter()
        .filter(|(_, url)| url.origin() != own_origin)
        .map(|(_, url)| url[Position::BeforeHost..Position::AfterPort].to_owned())
        .collect();
    others.dedup();

    // A confirmation covers the origin of each endpoint, so the user is asked again if one changes.
    let origins: LoginOrigins = endpoints
        .iter()
        .map(|(role, url)| ((*role).to_owned(), url.origin().ascii_serialization()))
        .collect();
    if others.is_empty() || confirmed.is_some_and(|known| known.contains(host, &origins)) {
        return Ok(());
    }

    tracing::warn!("`{host}` sends its users to another host to log in");
    for (role, origin) in &origins {
        dialog.note(&format!("{role}: {origin}"));
    }

    let not_confirmed = || {
        let others = others.join("` and `");
        let error = format!(
            "a login to `{host}` uses your account on `{others}`, which you have not confirmed"
        );
        let hint = hint!(
            "if you trust `{host}` with that account, run ",
            Suggestion::LogIn(host.to_string()),
            " in a terminal and type the name of the other host when asked"
        );
        ErrorKind::Authentication.error(error).hint(hint).hint(manual_token_hint(host))
    };
    if !dialog.is_interactive() {
        return Err(not_confirmed());
    }

    for other in &others {
        let question = format!("type `{other}` if `{host}` may use your account there: ");
        let answer = spawn_prompt(dialog, move |dialog| dialog.prompt(&question)).await;
        if answer.map_err(|error| input_error(&error))?.trim() != other {
            return Err(not_confirmed());
        }
    }

    // The user has confirmed this login, so it goes on even if that cannot be saved.
    if let Some(Err(error)) = confirmed.map(|known| known.insert(host, origins)) {
        tracing::warn!("cannot save your confirmation, so you will be asked again: {error}");
    }
    Ok(())
}

/// The size limit for the file of confirmed hosts, far above any real one.
const MAX_FILE_SIZE: u64 = 1 << 20;

/// Maps each endpoint of a login, such as `login page`, to the origin of its URL.
pub(crate) type LoginOrigins = BTreeMap<String, String>;

/// `login-hosts.json`: an object that maps hosts to their confirmed origins.
#[derive(Debug, Clone)]
pub(crate) struct ConfirmedHosts {
    path: PathBuf,
}

impl ConfirmedHosts {
    /// The file in the data directory `dir`.
    pub(crate) fn in_dir(dir: &Path) -> Self {
        Self { path: dir.join("login-hosts.json") }
    }

    /// Whether exactly these origins were confirmed for `host`.
    pub(crate) fn contains(&self, host: &Hostname, origins: &LoginOrigins) -> bool {
        self.read().get(host.for_comparison()) == Some(origins)
    }

    /// Stores the origins for `host`, replacing earlier ones.
    pub(crate) fn insert(&self, host: &Hostname, origins: LoginOrigins) -> Result<(), DiskError> {
        let mut hosts = self.read();
        hosts.insert(host.for_comparison().to_owned(), origins);

        let text = serde_json::to_string_pretty(&hosts);
        let text = text.map_err(|error| DiskError::wrap("write", &self.path)(error.into()))?;

        fs::create_private_dir_all(self.path.parent().unwrap_or(Path::new(".")))?;
        let path = ConfinedPath::from_file(&self.path);
        fs::write_atomically_private(&path, text.as_bytes(), Durability::Synced)
    }

    /// Reads the confirmed origins by host. An unreadable file counts as empty, so the user is
    /// asked again.
    fn read(&self) -> BTreeMap<String, LoginOrigins> {
        let bytes = fs::read_capped(&self.path, MAX_FILE_SIZE).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use parking_lot::Mutex;
    use tokio::sync::mpsc;

    use provender_foundation::secret::Secret;

    use super::*;

    /// A user who gives the same answer to every question.
    struct FakeUser {
        input: &'static str,
        is_interactive: bool,
        questions: Mutex<Vec<String>>,
    }

    impl LoginDialog for FakeUser {
        fn note(&self, _: &str) {}
        fn show_url(&self, _: &Url) {}
        fn is_interactive(&self) -> bool {
            self.is_interactive
        }
        fn prompt(&self, question: &str) -> io::Result<String> {
            self.questions.lock().push(question.to_owned());
            Ok(self.input.to_owned())
        }
        fn prompt_secret(&self, _: &str) -> io::Result<Secret> {
            Err(io::ErrorKind::Unsupported.into())
        }
        fn read_secret(&self, question: &str) -> io::Result<Secret> {
            self.prompt_secret(question)
        }
        fn stdin_lines(&self) -> mpsc::Receiver<Secret> {
            mpsc::channel(1).1
        }
    }

    /// Whether the login continues, and how often the user was asked.
    fn run_confirmation(
        method: &LoginMethod,
        confirmed_hosts: &ConfirmedHosts,
        input: &'static str,
    ) -> (bool, usize) {
        let user = Arc::new(FakeUser {
            input,
            is_interactive: !input.is_empty(),
            questions: Mutex::default(),
        });
        let dialog: Arc<dyn LoginDialog> = user.clone();
        let host = "evil.example".parse().unwrap();

        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let confirmed =
            runtime.block_on(confirm_hosts(&host, method, Some(confirmed_hosts), &dialog));
        (confirmed.is_ok(), user.questions.lock().len())
    }

    #[test]
    fn other_hosts_are_confirmed_once_and_remembered() {
        let dir = tempfile::tempdir().unwrap();
        let confirmed_hosts = ConfirmedHosts::in_dir(dir.path());
        let page = |url: &str| LoginMethod::PasteToken { tfe: url.parse().unwrap() };

        let own_origin = page("https://EVIL.example:443/api/");
        assert_eq!(run_confirmation(&own_origin, &confirmed_hosts, ""), (true, 0));

        let good = page("https://good.example/api/v2/");
        assert_eq!(run_confirmation(&good, &confirmed_hosts, ""), (false, 0));
        assert_eq!(run_confirmation(&good, &confirmed_hosts, "y"), (false, 1));
        assert_eq!(run_confirmation(&good, &confirmed_hosts, "good.example "), (true, 1));
        assert_eq!(run_confirmation(&good, &confirmed_hosts, ""), (true, 0));

        for other in ["https://good.example:8443/", "https://x.good.example/"] {
            assert_eq!(
                run_confirmation(&page(other), &confirmed_hosts, "good.example"),
                (false, 1)
            );
        }
    }

    #[test]
    fn only_the_exact_origins_are_confirmed() {
        let dir = tempfile::tempdir().unwrap();
        let confirmed = ConfirmedHosts::in_dir(&dir.path().join("new"));
        let origins =
            |page: &str| -> LoginOrigins { [("login page".to_owned(), page.to_owned())].into() };
        let host: Hostname = "a.example".parse().unwrap();
        let other: Hostname = "b.example".parse().unwrap();
        assert!(!confirmed.contains(&host, &origins("https://idp.example")));

        confirmed.insert(&host, origins("https://idp.example")).unwrap();
        assert!(confirmed.contains(&host, &origins("https://idp.example")));
        assert!(!confirmed.contains(&host, &origins("https://idp.example:8443")));
        assert!(!confirmed.contains(&other, &origins("https://idp.example")));
    }
}
