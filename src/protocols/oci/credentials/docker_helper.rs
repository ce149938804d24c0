//! Runs `docker-credential-NAME`, a program that stores logins for Docker and similar programs.
//!
//! The user has chosen the program, but its output is still not trusted. `run_helper` limits its
//! time and output.
//!
//! | problem | handling |
//! |---|---|
//! | a name that leads to a program outside of `PATH` | reported as not installed |
//! | output that is not a login | an error; the output, which may hold a password, is not shown |

use std::path::PathBuf;

use serde::Deserialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::json;
use provender_foundation::json::JsonError;
use provender_foundation::secret::Secret;
use provender_settings::{Environment, is_safe_helper_name};

use crate::credentials::{HelperOutput, error_message, run_helper};
use crate::oci::credentials::credential::OciCredential;

/// All helpers print this if they have no login for a registry.
const NOT_FOUND_MESSAGE: &str = "credentials not found in native keychain";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct DockerCredentialHelper {
    pub(super) name: String,
    /// The file that names the helper.
    pub(super) file: PathBuf,
}

impl DockerCredentialHelper {
    /// The login that is stored for `server`, a registry with or without `https://`.
    pub(super) async fn get(
        &self,
        server: &str,
        environment: &Environment,
    ) -> Result<Option<OciCredential>, Diagnostic> {
        let registry = server.trim_start_matches("https://");
        let program = format!("docker-credential-{}", self.name);
        let path =
            if is_safe_helper_name(&self.name) { environment.find_program(&program) } else { None };
        let Some(path) = path else {
            let file = self.file.user_display();
            let hint =
                format!("install `{program}` in a directory of `PATH`, or remove it from `{file}`");
            return Err(ErrorKind::Local.error(format!("`{program}` is not installed")).hint(hint));
        };

        tracing::info!("asking `{program}` for the login for `{registry}`");
        let output = run_helper(&path, ["get"], Some(server)).await;
        let output = output.map_err(|cause| {
            ErrorKind::Local.error(format!("cannot run `{program}`")).caused_by(&cause)
        })?;

        if output.status.success() {
            return parse_credential(&output.stdout).map_err(|_| {
                ErrorKind::Local.error(format!("`{program}` did not return a login"))
            });
        }

        let message = helper_error_message(&output);
        if message == NOT_FOUND_MESSAGE {
            return Ok(None);
        }
        Err(ErrorKind::Local
            .error(format!("`{program}` failed to get the login for `{registry}`: {message}")))
    }
}

/// The JSON that a Docker credential helper prints for `get`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct HelperResponse {
    #[serde(deserialize_with = "json::null_as_default")]
    username: String,
    #[serde(deserialize_with = "json::null_as_default")]
    secret: String,
}

fn parse_credential(output: &[u8]) -> Result<Option<OciCredential>, JsonError> {
    let HelperResponse { username, secret } = json::from_slice(output)?;
    let is_empty = username.is_empty() && secret.is_empty();
    Ok((!is_empty).then(|| OciCredential::from_docker(username, Secret::new(secret))))
}

/// The error message of a failed helper. Helpers print errors to standard output, but standard
/// error is used if that output is empty or may be JSON with a password.
fn helper_error_message(output: &HelperOutput) -> String {
    let stdout = output.stdout.trim_ascii();
    let is_text = !stdout.is_empty() && !stdout.contains(&b'{');
    error_message(if is_text { stdout } else { &output.stderr }, None)
}
