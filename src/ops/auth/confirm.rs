//! Asks for confirmation if a login to one host involves others.
//!
//! A host itself decides where its users log in, and who receives the result. So any host can send
//! the user to the login page of another one, where the user has an account, and take the token for
//! that account. Many honest hosts also leave logins to an identity provider. Only the user can
//! tell the two apart: unless all URLs have the same origin, the user has to type the other host's
//! name.

use std::sync::Arc;

use url::{Position, Url};

use crate::address::Hostname;
use crate::auth::{ConfirmedHosts, LoginOrigins};
use crate::failure::{Diagnostic, ExitCode, hint};
use crate::ops::auth::dialog::asked;
use crate::ops::auth::token::input;
use crate::ops::auth::way::by_hand;
use crate::ops::{LoginDialog, LoginWay};

impl LoginWay {
    /// The URLs that the login uses.
    fn places(&self) -> Vec<(&'static str, &Url)> {
        match self {
            Self::Browser { authz, token, .. } => {
                vec![("login page", authz), ("token endpoint", token)]
            }
            Self::Password { token, .. } => vec![("token endpoint", token)],
            Self::Paste { tfe } => vec![("page for tokens", tfe)],
        }
    }
}

/// Makes sure that the user has confirmed all other hosts that the login uses.
pub(in crate::ops) async fn confirm_hosts(
    host: &Hostname,
    way: &LoginWay,
    confirmed: Option<&ConfirmedHosts>,
    dialog: &Arc<dyn LoginDialog>,
) -> Result<(), Diagnostic> {
    let places = way.places();
    let own = host.url("/").origin();
    let mut others: Vec<String> = places
        .iter()
        .filter(|(_, url)| url.origin() != own)
        .map(|(_, url)| url[Position::BeforeHost..Position::AfterPort].to_owned())
        .collect();
    others.dedup();
    let origins: LoginOrigins = places
        .iter()
        .map(|(part, url)| ((*part).to_owned(), url.origin().ascii_serialization()))
        .collect();
    if others.is_empty() || confirmed.is_some_and(|known| known.has(host, &origins)) {
        return Ok(());
    }
    tracing::warn!("`{host}` sends its users to another host to log in");
    for (part, origin) in &origins {
        dialog.note(&format!("{part}: {origin}"));
    }
    let refused = || {
        let others = others.join("` and `");
        let error = format!(
            "a login to `{host}` uses your account on `{others}`, which you have not confirmed"
        );
        let hint = hint!("if you trust `{host}` with that account, run ", retry["login", host], " in a terminal and type the name of the other host when asked"
        );
        ExitCode::Authentication.error(error).hint(hint).hint(by_hand(host))
    };
    if !dialog.is_interactive() {
        return Err(refused());
    }
    for other in &others {
        let question = format!("type `{other}` if `{host}` may use your account there: ");
        let answer = asked(dialog, move |dialog| dialog.ask(&question)).await;
        if answer.map_err(|error| input(&error))?.trim() != other {
            return Err(refused());
        }
    }
    if let Some(Err(error)) = confirmed.map(|known| known.add(host, origins)) {
        tracing::warn!("cannot save your answer, so you will be asked again: {error}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io;

    use parking_lot::Mutex;
    use tokio::sync::mpsc;

    use super::*;
    use crate::secret::Secret;

    /// A user who gives the same answer to every question.
    struct User {
        types: &'static str,
        is_there: bool,
        questions: Mutex<Vec<String>>,
    }

    impl LoginDialog for User {
        fn note(&self, _: &str) {}
        fn url(&self, _: &Url) {}
        fn is_interactive(&self) -> bool {
            self.is_there
        }
        fn ask(&self, question: &str) -> io::Result<String> {
            self.questions.lock().push(question.to_owned());
            Ok(self.types.to_owned())
        }
        fn ask_hidden(&self, _: &str) -> io::Result<Secret> {
            Err(io::ErrorKind::Unsupported.into())
        }
        fn lines(&self) -> mpsc::Receiver<Secret> {
            mpsc::channel(1).1
        }
    }

    /// Whether the login continues, and how often the user was asked.
    fn outcome(way: &LoginWay, record: &ConfirmedHosts, types: &'static str) -> (bool, usize) {
        let user =
            Arc::new(User { types, is_there: !types.is_empty(), questions: Mutex::default() });
        let dialog: Arc<dyn LoginDialog> = user.clone();
        let host = "evil.example".parse().unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let confirmed = runtime.block_on(confirm_hosts(&host, way, Some(record), &dialog));
        (confirmed.is_ok(), user.questions.lock().len())
    }

    #[test]
    fn other_hosts_are_typed_once_and_remembered() {
        let dir = tempfile::tempdir().unwrap();
        let record = ConfirmedHosts::in_dir(dir.path());
        let page = |url: &str| LoginWay::Paste { tfe: url.parse().unwrap() };
        let own = page("https://EVIL.example:443/api/");
        assert_eq!(outcome(&own, &record, ""), (true, 0));
        let good = page("https://good.example/api/v2/");
        assert_eq!(outcome(&good, &record, ""), (false, 0));
        assert_eq!(outcome(&good, &record, "y"), (false, 1));
        assert_eq!(outcome(&good, &record, "good.example "), (true, 1));
        assert_eq!(outcome(&good, &record, ""), (true, 0));
        for other in ["https://good.example:8443/", "https://x.good.example/"] {
            assert_eq!(outcome(&page(other), &record, "good.example"), (false, 1));
        }
    }
}
