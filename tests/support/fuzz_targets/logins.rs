//! Input of logins: the `login.v1` service, callbacks, token responses and credentials files.

use std::fs;

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::secret::Secret;
use provender_protocols::credentials::{Credentials, CredentialsFile};
use provender_protocols::login::{Callback, OAuthState, TokenResponse, oauth};
use provender_protocols::registry::LoginService;
use provender_settings::{CliConfig, Environment, environment, read_netrc};

use super::errors::ok_or_render;

pub(super) mod seeds {
    //! Seeds from the vectors, and unusual ones written by hand.

    use super::super::corpus::{literal, vector_texts};

    pub(in super::super) fn login_service() -> Vec<Vec<u8>> {
        vector_texts(&["login-discovery.json"])
    }

    pub(in super::super) fn login_responses() -> Vec<Vec<u8>> {
        literal(&[
            r#"{"access_token":"a","token_type":"bearer","expires_in":3600,"refresh_token":"b"}"#,
            r#"{"access_token":"a","expires_in":"1e400"}"#,
            r#"{"error":"invalid_grant","error_description":"no\u001b[2J"}"#,
            "access_token=a&expires_in=60&refresh_token=%FF",
            "state=AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE&code=x",
            "state=AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE&error=access_denied&error_description=a+b",
            "http://localhost:10000/login?state=AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE&code=x",
            "<!doctype html><title>log in</title>",
        ])
    }

    pub(in super::super) fn credentials() -> Vec<Vec<u8>> {
        let files = literal(&[
            r#"{"credentials":{"example.com":{"token":"a","x":1},"b.example":{}},"y":[]}"#,
            "machine example.com:8443 login a password b\ndefault login c password d\nmacdef x\ny\n\n",
        ]);
        [files, vector_texts(&["credentials-file.json"])].concat()
    }
}

fn host() -> Hostname {
    "example.com".parse().expect("a host name")
}

/// The value of `login.v1`.
pub(super) fn login_service(input: &[u8]) {
    let base = "https://example.com/.well-known/terraform.json";
    let base = base.parse().expect("a URL");
    if let Ok(value) = serde_json::from_slice(input)
        && let Ok(service) = LoginService::parse(&value, &base)
    {
        let _ = service.grant(&host());
    }
}

/// Parses the input as a callback, as a pasted callback URL, and as a token response.
pub(super) fn login_responses(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let state = OAuthState::from_random([1; 32]);
    let _ = Callback::parse(&text, &state).map_err(|error| error.to_string());
    let _ = oauth::parse_pasted_callback(&text, 10_000, &state).map_err(|error| error.to_string());

    let form = Some("application/x-www-form-urlencoded");
    for (status, content_type) in [(200, None), (200, form), (400, None), (302, form)] {
        let location = Some(text.as_ref());
        let response = TokenResponse::parse(status, content_type, location, input);
        let _ = response.map_err(|error| error.to_string());
    }
}

/// A token stored in a credentials file survives a round trip. Also reads the input as `.netrc`
/// and as a CLI configuration.
pub(super) fn credentials(input: &[u8]) {
    if let Ok(mut file) = CredentialsFile::parse(input) {
        let token = Secret::new("a token".to_owned());
        file.insert(&host(), &token);

        let again = CredentialsFile::parse(file.render().as_bytes()).expect("our own file");
        assert!(again.contains(&host()));
        assert_eq!(again.token(&host()), Some(token));
    }

    let directory = tempfile::tempdir().expect("a temporary directory can be made");
    let path = directory.path().join("netrc");
    fs::write(&path, input).expect("it can be filled");

    let variable = |name: &str| (name.to_owned(), path.display().to_string());
    let environment = Environment::from_iter([
        variable(environment::NETRC),
        variable(environment::TF_CLI_CONFIG_FILE),
    ]);

    let _ = ok_or_render(read_netrc(&environment));
    let config = CliConfig::load(Tool::Terraform, &environment, None, directory.path());
    let _ = Credentials::new(&environment, &config);
}
