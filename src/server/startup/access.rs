//! Reads the tokens that a server accepts, and its secrets.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay as _};
use provender_foundation::fs::read_capped;
use provender_foundation::secret::Secret;
use provender_foundation::text;
use provender_packages::context::RunContext;
use provender_protocols::http::is_https_or_loopback;
use provender_protocols::login::oauth::random_bytes;
use provender_settings::environment::{
    PROVENDER_SERVE_OIDC_CLIENT_SECRET, PROVENDER_SERVE_SIGNING_SECRET,
};

use crate::access::{AccessSources, ReloadableAccess, TokenFile, TokenLine};
use crate::reload::{Fallback, Reloadable};
use crate::sign_in::{Issuer, SignInOptions};

const MAX_FILE_LEN: u64 = 1 << 20;
/// Every visitor gets a signed `state`, and could guess a short secret offline (RFC 7518, 3.2).
const MIN_SIGNING_SECRET_LEN: usize = 32;

/// The options that decide who may use a server. Paths are absolute.
#[derive(Clone)]
pub struct AccessOptions {
    pub token_file: Option<PathBuf>,
    pub signing_secret_file: Option<PathBuf>,
    pub client_secret_file: Option<PathBuf>,
    pub sign_in: Option<SignInOptions>,
    pub opens_public_packages: bool,
}

impl AccessOptions {
    pub(super) fn requires_token(&self) -> bool {
        self.token_file.is_some() || self.sign_in.is_some()
    }
}

/// A secret from a file, or else from a variable.
struct SecretSource {
    file: Option<PathBuf>,
    variable: Secret,
}

/// Loads the tokens and secrets. Fails if a file is missing or invalid, or if sign-in lacks a
/// secret.
pub(super) fn load_access(
    context: &RunContext<'_>,
    request: AccessOptions,
) -> Result<ReloadableAccess, Diagnostic> {
    let source = |file, name| SecretSource {
        file,
        variable: Secret::new(context.environment.get(name).unwrap_or_default()),
    };
    let signing_secret = source(request.signing_secret_file, PROVENDER_SERVE_SIGNING_SECRET);
    let client_secret = source(request.client_secret_file, PROVENDER_SERVE_OIDC_CLIENT_SECRET);
    let issuer = request.sign_in.map(|options| issuer(context, options)).transpose()?;

    let signing_secret = load_signing_secret(signing_secret, issuer.is_some())?;
    let tokens = request.token_file.map(|path| load_tokens(&path, issuer.is_some())).transpose()?;
    let sign_in = match issuer {
        Some(issuer) => Some((issuer, load_client_secret(client_secret)?)),
        None => None,
    };

    let opens_public_packages = request.opens_public_packages;
    let sources = AccessSources { tokens, signing_secret, sign_in, opens_public_packages };
    Ok(ReloadableAccess::new(sources))
}

/// Loads the token file. If an edit makes a line invalid, the server uses the remaining valid
/// lines, so that a typo cannot keep a revoked token alive.
fn load_tokens(
    path: &Path,
    has_sign_in: bool,
) -> Result<Arc<Reloadable<Vec<TokenLine>>>, Diagnostic> {
    let read = {
        let path = path.to_owned();
        move || match read_token_file(&path)? {
            TokenFile { lines, error: None } => Ok(lines),
            TokenFile { error: Some(cause), .. } => Err(token_file_error(&path).caused_by(&cause)),
        }
    };
    let valid_lines = {
        let path = path.to_owned();
        move || read_token_file(&path).map(|file| file.lines).unwrap_or_default()
    };

    let fallback =
        Fallback { make: Box::new(valid_lines), effect: "kept only the tokens on valid lines" };
    let paths = vec![path.to_owned()];
    let tokens = Reloadable::load("tokens", paths, read, Some(fallback))?;
    if tokens.current().is_empty() && !has_sign_in {
        return Err(token_file_error(path).caused_by(&ErrorKind::Usage.error("it has no token")));
    }

    Ok(tokens)
}

fn read_token_file(path: &Path) -> Result<TokenFile, Diagnostic> {
    Ok(TokenFile::parse(&text::decode(&read_capped(path, MAX_FILE_LEN)?)))
}

fn token_file_error(path: &Path) -> Diagnostic {
    ErrorKind::Usage
        .error(format!("cannot use the token file `{}`", path.user_display()))
        .hint("write one token per line, such as the output of `openssl rand -hex 32`")
}

fn issuer(context: &RunContext<'_>, options: SignInOptions) -> Result<Arc<Issuer>, Diagnostic> {
    if !is_https_or_loopback(options.issuer.as_url()) {
        return Err(ErrorKind::Usage
            .error("the client secret would go to the issuer without TLS")
            .hint("give `--oidc-issuer` an https URL; name a private CA with `--ca-file`"));
    }
    if !context.is_online() {
        return Err(ErrorKind::Usage
            .error("an offline server cannot reach its issuer")
            .hint("remove `--offline`; a named mirror pulls nothing without `--pull-through`"));
    }

    Ok(Arc::new(Issuer::new(options, context.http_client()?)))
}

/// Loads the signing secret. If its file later becomes invalid, a random secret takes over, so that
/// every change of the secret ends all logins.
fn load_signing_secret(
    source: SecretSource,
    has_sign_in: bool,
) -> Result<Arc<Reloadable<Vec<u8>>>, Diagnostic> {
    let paths = Vec::from_iter(source.file.clone());
    let read = move || {
        let secret = source.read()?.trim_ascii().to_vec();
        if has_sign_in && secret.len() < MIN_SIGNING_SECRET_LEN {
            let error =
                format!("sign-in needs a signing secret of {MIN_SIGNING_SECRET_LEN} or more bytes");
            return Err(ErrorKind::Usage.error(error).hint(format!(
                "put the output of `openssl rand -hex 32` into the file of `--signing-secret-file`, \
                 or into `{PROVENDER_SERVE_SIGNING_SECRET}`"
            )));
        }
        Ok(secret)
    };

    let fallback =
        Fallback { make: Box::new(random_secret), effect: "revoked the old signing secret" };
    Reloadable::load("signing secret", paths, read, Some(fallback))
}

pub(crate) fn random_secret() -> Vec<u8> {
    random_bytes::<MIN_SIGNING_SECRET_LEN>().expect("the system has random numbers").into()
}

fn load_client_secret(source: SecretSource) -> Result<Arc<Reloadable<Secret>>, Diagnostic> {
    let paths = Vec::from_iter(source.file.clone());
    let read = move || {
        let bytes = source.read()?;
        let secret = text::decode(&bytes);
        if secret.trim().is_empty() {
            return Err(ErrorKind::Usage.error("sign-in needs the client secret").hint(format!(
                "add `--oidc-client-secret-file FILE`, or set `{PROVENDER_SERVE_OIDC_CLIENT_SECRET}`"
            )));
        }
        Ok(Secret::new(secret.trim_ascii()))
    };
    Reloadable::load("client secret", paths, read, None)
}

impl SecretSource {
    /// The bytes of the secret, which need not be text; empty if there is none.
    ///
    /// Fails if its file is empty.
    fn read(&self) -> Result<Vec<u8>, Diagnostic> {
        let Some(path) = &self.file else {
            return Ok(self.variable.expose().into());
        };

        let secret = read_capped(path, MAX_FILE_LEN)?;
        if secret.trim_ascii().is_empty() {
            let error = format!("the secret in `{}` is empty", path.user_display());
            return Err(ErrorKind::Usage.error(error).hint("write the secret into the file"));
        }

        Ok(secret)
    }
}
