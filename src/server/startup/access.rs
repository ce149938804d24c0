//! Reads the tokens that a server accepts, and its secrets.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::diagnostic::{Diagnostic, ExitCode, UserDisplay as _};
use provender_foundation::fs::read_capped;
use provender_foundation::secret::Secret;
use provender_foundation::settings::environment::{
    PROVENDER_SERVE_OIDC_CLIENT_SECRET, PROVENDER_SERVE_SIGNING_SECRET,
};
use provender_packages::context::RunContext;
use provender_protocols::http::is_https_or_loopback;

use crate::access::{Access, Token, parse_token_file};
use crate::reload::Reloadable;
use crate::sign_in::{Issuer, Keys, SignIn, SignInOptions};

const MAX_FILE_LEN: u64 = 1 << 20;
/// Every visitor gets a signed `state`, and could guess a short secret offline (RFC 7518, 3.2).
const MIN_SIGNING_SECRET_LEN: usize = 32;

/// The options that decide who may use a server. Paths are absolute.
#[derive(Clone)]
pub struct AccessRequest {
    pub token_file: Option<PathBuf>,
    pub signing_secret_file: Option<PathBuf>,
    pub client_secret_file: Option<PathBuf>,
    pub sign_in: Option<SignInOptions>,
    pub opens_public_packages: bool,
}

impl AccessRequest {
    pub(super) fn requires_token(&self) -> bool {
        self.token_file.is_some() || self.sign_in.is_some()
    }
}

/// A secret from a file, or else from a variable.
struct SecretSource {
    file: Option<PathBuf>,
    variable: Secret,
}

/// Fails if a file is missing or invalid, or if sign-in lacks a secret.
pub(super) fn load_access(
    context: &RunContext<'_>,
    request: AccessRequest,
) -> Result<Reloadable<Access>, Diagnostic> {
    let files = [&request.token_file, &request.signing_secret_file, &request.client_secret_file];
    let paths = files.into_iter().flatten().cloned().collect();

    let source = |file, name| SecretSource {
        file,
        variable: Secret::new(context.environment.get(name).unwrap_or_default()),
    };
    let signing_secret = source(request.signing_secret_file, PROVENDER_SERVE_SIGNING_SECRET);
    let client_secret = source(request.client_secret_file, PROVENDER_SERVE_OIDC_CLIENT_SECRET);
    let issuer = request.sign_in.map(|options| issuer(context, options)).transpose()?;

    Reloadable::load("tokens", paths, move || {
        let secret = signing_secret.read()?;
        let tokens = request.token_file.as_ref().map(|file| read_tokens(file, &secret));
        let sign_in = issuer.as_ref().map(|issuer| sign_in(issuer, &secret, &client_secret));

        Ok(Access {
            tokens: tokens.transpose()?.unwrap_or_default(),
            sign_in: sign_in.transpose()?,
            opens_public_packages: request.opens_public_packages,
        })
    })
}

fn read_tokens(path: &Path, signing_secret: &[u8]) -> Result<Vec<Token>, Diagnostic> {
    let text = read_capped(path, MAX_FILE_LEN)?;

    parse_token_file(&String::from_utf8_lossy(&text), signing_secret).map_err(|cause| {
        ExitCode::Usage
            .error(format!("cannot use the token file `{}`", path.user_display()))
            .caused_by(&cause)
            .hint("write one token per line, such as the output of `openssl rand -hex 32`")
    })
}

fn issuer(context: &RunContext<'_>, options: SignInOptions) -> Result<Arc<Issuer>, Diagnostic> {
    if !is_https_or_loopback(options.issuer.as_url()) {
        return Err(ExitCode::Usage
            .error("the client secret would go to the issuer without TLS")
            .hint("give `--oidc-issuer` an https URL; name a private CA with `--ca-file`"));
    }
    if !context.is_online() {
        return Err(ExitCode::Usage
            .error("an offline server cannot reach its issuer")
            .hint("remove `--offline`; a named mirror pulls nothing without `--pull-through`"));
    }

    Ok(Arc::new(Issuer::new(options, context.http_client()?)))
}

fn sign_in(
    issuer: &Arc<Issuer>,
    signing_secret: &[u8],
    client_secret: &SecretSource,
) -> Result<SignIn, Diagnostic> {
    if signing_secret.len() < MIN_SIGNING_SECRET_LEN {
        let error =
            format!("sign-in needs a signing secret of {MIN_SIGNING_SECRET_LEN} or more bytes");
        return Err(ExitCode::Usage.error(error).hint(format!(
            "put the output of `openssl rand -hex 32` into the file of `--signing-secret-file`, \
             or into `{PROVENDER_SERVE_SIGNING_SECRET}`"
        )));
    }

    let client_secret = client_secret.read()?;
    if client_secret.is_empty() {
        return Err(ExitCode::Usage.error("sign-in needs the client secret").hint(format!(
            "add `--oidc-client-secret-file FILE`, or set `{PROVENDER_SERVE_OIDC_CLIENT_SECRET}`"
        )));
    }

    Ok(SignIn {
        issuer: Arc::clone(issuer),
        client_secret: Secret::new(String::from_utf8_lossy(&client_secret)),
        keys: Keys::new(signing_secret),
    })
}

impl SecretSource {
    /// The secret without surrounding whitespace; empty if there is none. Fails if its file is empty.
    fn read(&self) -> Result<Vec<u8>, Diagnostic> {
        let Some(path) = &self.file else {
            return Ok(self.variable.expose().trim_ascii().into());
        };

        let secret = read_capped(path, MAX_FILE_LEN)?.trim_ascii().to_vec();
        if secret.is_empty() {
            let error = format!("the secret in `{}` is empty", path.user_display());
            return Err(ExitCode::Usage.error(error).hint("write the secret into the file"));
        }

        Ok(secret)
    }
}
