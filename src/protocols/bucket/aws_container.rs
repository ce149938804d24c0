//! The variables by which a container gets AWS credentials.
//!
//! The AWS SDK reads them itself. It panics for some malformed URLs, and its errors quote the token.

use std::path::PathBuf;

use provender_foundation::fs;
use provender_foundation::secret::{Secret, redact_ranges};
use provender_settings::{Environment, environment};

use crate::bucket::location::is_endpoint_url;

/// The size limit for the file with the token, far above any real one.
const MAX_TOKEN_BYTES: u64 = 1 << 20;

/// The endpoint to which a relative URI refers.
const ECS_ENDPOINT: &str = "http://169.254.170.2";

/// The container's variables, as far as they are needed to check them and to mask errors.
#[derive(Debug, Clone)]
pub(super) struct ContainerSettings {
    /// Why the endpoint in the variables cannot be used.
    problem: Option<&'static str>,
    token: Secret,
    token_file: Option<PathBuf>,
}

impl ContainerSettings {
    pub(super) fn new(environment: &Environment) -> Self {
        let relative = environment.non_empty(environment::AWS_CONTAINER_CREDENTIALS_RELATIVE_URI);
        let full = environment.non_empty(environment::AWS_CONTAINER_CREDENTIALS_FULL_URI);
        let is_path =
            |path: &str| path.starts_with('/') && is_endpoint_url(&format!("{ECS_ENDPOINT}{path}"));

        // The relative URI takes precedence.
        let problem = match (relative, full) {
            (Some(path), _) if !is_path(path.trim()) => Some(
                "`AWS_CONTAINER_CREDENTIALS_RELATIVE_URI` is not a path such as `/v2/credentials`",
            ),
            (None, Some(url)) if !is_endpoint_url(url.trim()) => Some(
                "`AWS_CONTAINER_CREDENTIALS_FULL_URI` is not a URL such as `http://127.0.0.1/key`",
            ),
            (_, _) => None,
        };

        let token = environment.get(environment::AWS_CONTAINER_AUTHORIZATION_TOKEN);
        let token_file = environment.non_empty(environment::AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE);
        Self {
            problem,
            token: Secret::new(token.unwrap_or_default()),
            token_file: token_file.map(PathBuf::from),
        }
    }

    /// Fails if the variables name an endpoint that is not a URL.
    pub(super) fn check_urls(&self) -> Result<(), &'static str> {
        self.problem.map_or(Ok(()), Err)
    }

    /// Masks the token of the variable and that of the file in `message` (promise 5). The file is
    /// read only now, because its token changes while a server runs. Blocks the thread.
    pub(super) fn redact(&self, message: &str) -> String {
        let file =
            self.token_file.as_ref().and_then(|file| fs::read_capped(file, MAX_TOKEN_BYTES).ok());
        let from_file = String::from_utf8_lossy(&file.unwrap_or_default()).into_owned();

        let mut message = message.to_owned();
        for token in [self.token.expose(), &from_file] {
            // A message has spaces in place of control characters, and masking skips both.
            let token = Secret::new(token.trim().replace(char::is_control, ""));
            message = redact_ranges(&message, token.find_ranges(&message));
        }
        message
    }
}
