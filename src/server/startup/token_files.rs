//! Reads the tokens that a server accepts.

use std::path::{Path, PathBuf};

use crate::diagnostic::{Diagnostic, ExitCode, UserDisplay as _};
use crate::fs::read_capped;
use crate::server::access::{Access, parse_token_file};
use crate::server::reload::Reloadable;

const MAX_FILE_LEN: u64 = 1 << 20;

/// The absolute paths of `--token-file` and `--signing-secret-file`.
pub(crate) struct TokenFiles {
    pub(crate) tokens: PathBuf,
    pub(crate) signing_secret: Option<PathBuf>,
}

/// Without `files`, clients need no token. Fails if a file is missing or invalid.
pub(super) fn load_access(files: Option<TokenFiles>) -> Result<Reloadable<Access>, Diagnostic> {
    let Some(files) = files else {
        return Reloadable::load("tokens", Vec::new(), || Ok(Access::default()));
    };

    let paths = files.signing_secret.iter().chain([&files.tokens]).cloned().collect();
    Reloadable::load("tokens", paths, move || files.read())
}

impl TokenFiles {
    fn read(&self) -> Result<Access, Diagnostic> {
        let secret = self.signing_secret.as_deref().map(read_signing_secret).transpose()?;
        let text = read_capped(&self.tokens, MAX_FILE_LEN)?;

        let tokens = parse_token_file(&String::from_utf8_lossy(&text), &secret.unwrap_or_default());
        tokens.map(Access::new).map_err(|cause| {
            ExitCode::Usage
                .error(format!("cannot use the token file `{}`", self.tokens.user_display()))
                .caused_by(&cause)
                .hint("write one token per line, such as the output of `openssl rand -hex 32`")
        })
    }
}

fn read_signing_secret(path: &Path) -> Result<Vec<u8>, Diagnostic> {
    let secret = read_capped(path, MAX_FILE_LEN)?.trim_ascii().to_vec();

    if secret.is_empty() {
        return Err(ExitCode::Usage
            .error(format!("the signing secret in `{}` is empty", path.user_display()))
            .hint("write the output of `openssl rand -hex 32` into the file"));
    }
    Ok(secret)
}
