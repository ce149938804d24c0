//! [`ReloadableAccess`]: access control that follows changes to the token file and the secret
//! files.
//!
//! Each file is reloaded separately, so that one invalid file cannot block a revocation in another
//! file.

use std::sync::Arc;

use parking_lot::RwLock;
use tokio::task::JoinSet;

use provender_foundation::secret::Secret;

use crate::access::{AccessControl, Token, TokenLine};
use crate::reload::{Reloadable, StaleValue};
use crate::sign_in::{Issuer, Keys, SignIn};

/// The reloadable tokens and secrets from which an [`AccessControl`] is built.
pub(crate) struct AccessSources {
    /// The lines of the token file; `None` without `--token-file`.
    pub(crate) tokens: Option<Reloadable<Vec<TokenLine>>>,
    /// The secret that signs logins and download URLs; empty if the server has none.
    pub(crate) signing_secret: Reloadable<Vec<u8>>,
    /// The issuer, and the client secret.
    pub(crate) sign_in: Option<(Arc<Issuer>, Reloadable<Secret>)>,
    pub(crate) opens_public_packages: bool,
}

/// The current [`AccessControl`], which is rebuilt whenever a token or secret file changes. Clones
/// share it.
#[derive(Clone)]
pub(crate) struct ReloadableAccess {
    sources: Arc<AccessSources>,
    current: Arc<RwLock<Arc<AccessControl>>>,
}

impl ReloadableAccess {
    pub(crate) fn new(sources: AccessSources) -> Self {
        let current = Arc::new(RwLock::new(Arc::new(sources.combine())));
        Self { sources: Arc::new(sources), current }
    }

    pub(crate) fn current(&self) -> Arc<AccessControl> {
        Arc::clone(&self.current.read())
    }

    /// Starts the tasks that rebuild the access control when one of its files changes.
    pub(crate) fn watch(&self, tasks: &mut JoinSet<()>) {
        let update = || {
            let access = self.clone();
            move || access.update()
        };

        self.sources.signing_secret.watch(tasks, update());
        if let Some(tokens) = &self.sources.tokens {
            tokens.watch(tasks, update());
        }
        if let Some((_, client_secret)) = &self.sources.sign_in {
            client_secret.watch(tasks, update());
        }
    }

    /// The secrets whose files are invalid.
    pub(crate) fn stale(&self) -> Vec<StaleValue> {
        let AccessSources { tokens, signing_secret, sign_in, .. } = &*self.sources;
        let tokens = tokens.as_ref().and_then(Reloadable::stale);
        let client_secret = sign_in.as_ref().and_then(|(_, secret)| secret.stale());

        [tokens, signing_secret.stale(), client_secret].into_iter().flatten().collect()
    }

    fn update(&self) {
        // Take the lock before reading the sources, or a slower task could bring back a revoked
        // token.
        let mut current = self.current.write();
        *current = Arc::new(self.sources.combine());
    }
}

impl AccessSources {
    fn combine(&self) -> AccessControl {
        let secret = self.signing_secret.current();
        let lines = self.tokens.as_ref().map(Reloadable::current).unwrap_or_default();
        let sign_in = self.sign_in.as_ref().map(|(issuer, client_secret)| SignIn {
            issuer: Arc::clone(issuer),
            client_secret: Secret::clone(&client_secret.current()),
            keys: Keys::new(&secret),
        });

        AccessControl {
            requires_token: self.tokens.is_some() || sign_in.is_some(),
            tokens: lines.iter().map(|line| Token::new(line, &secret)).collect(),
            sign_in,
            opens_public_packages: self.opens_public_packages,
        }
    }
}
