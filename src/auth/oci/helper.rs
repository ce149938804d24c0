//! Asks `docker-credential-NAME`, a program that stores logins for Docker and similar programs.
//!
//! The user has chosen the program, but its output is still not trusted. See also `auth::program`.
//!
//! | problem | answer |
//! |---|---|
//! | a name that leads to a program outside of `PATH` | no program has this name |
//! | output that is not a login | an error; the output, which may hold a password, is not shown |

use std::path::PathBuf;

use serde::Deserialize;

use super::logins::OciLogin;
use crate::auth::helper::complaint_text;
use crate::auth::program::{Answer, run};
use crate::config::Environment;
use crate::config::cli_config::is_helper_name;
use crate::document::json::{self, JsonError};
use crate::failure::{Diagnostic, ExitCode};
use crate::secret::Secret;

/// All helpers say this if they have no login for a registry.
const NO_LOGIN: &str = "credentials not found in native keychain";
/// The user name if the secret is an identity token.
const TOKEN: &str = "<token>";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct LoginHelper {
    pub(super) name: String,
    /// The file that names the helper.
    pub(super) file: PathBuf,
}

impl LoginHelper {
    pub(super) async fn get(
        &self,
        registry: &str,
        environment: &Environment,
    ) -> Result<Option<OciLogin>, Diagnostic> {
        let program = format!("docker-credential-{}", self.name);
        let found = environment.program(&program).filter(|_| is_helper_name(&self.name));
        let Some(path) = found else {
            let file = self.file.display();
            let hint =
                format!("install `{program}` in a directory of `PATH`, or remove it from `{file}`");
            return Err(ExitCode::Local.error(format!("`{program}` is not installed")).hint(hint));
        };
        tracing::info!("asking `{program}` for the login for `{registry}`");
        let answer = run(&path, ["get"], Some(&format!("https://{registry}"))).await;
        let answer = answer.map_err(|cause| {
            ExitCode::Local.error(format!("cannot run `{program}`")).caused_by(&cause)
        })?;
        if answer.status.success() {
            return login(&answer.output).map_err(|_| {
                ExitCode::Local.error(format!("`{program}` did not answer with a login"))
            });
        }
        let message = complaint(&answer);
        if message == NO_LOGIN {
            return Ok(None);
        }
        Err(ExitCode::Local
            .error(format!("`{program}` failed to get the login for `{registry}`: {message}")))
    }
}

/// What a helper prints for `get`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct HelperResponse {
    #[serde(deserialize_with = "json::null_as_default")]
    username: String,
    #[serde(deserialize_with = "json::null_as_default")]
    secret: String,
}

fn login(output: &[u8]) -> Result<Option<OciLogin>, JsonError> {
    let HelperResponse { username, secret } = json::from_slice(output)?;
    let secret = Secret::new(secret);
    if username == TOKEN {
        return Ok(Some(OciLogin::Token { access: None, refresh: Some(secret) }));
    }
    let is_empty = username.is_empty() && secret.expose().is_empty();
    Ok((!is_empty).then_some(OciLogin::Password { username, password: secret }))
}

/// Helpers print errors to standard output, where a login would be as well.
fn complaint(answer: &Answer) -> String {
    let output = answer.output.trim_ascii();
    let is_text = !output.is_empty() && !output.contains(&b'{');
    complaint_text(if is_text { output } else { &answer.complaint }, None)
}
