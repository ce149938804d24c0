//! A registry that requires a token, and an authorization server that issues it.

use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};

use super::fixture::{Fixture, LINUX};
use crate::support::oauth::{TOKEN_PATH, browse};
use crate::support::registry::paths;
use crate::support::{OAuthServer, Outcome, ProviderSpec, Reply, TestContext, TestRegistry};

/// The token that the registry requires.
pub(super) const TOKEN: &str = "correct-horse-battery-staple";

/// An isolated environment, the registry and its authorization server.
pub(super) struct LoginFixture {
    pub(super) cx: TestContext,
    pub(super) registry: TestRegistry,
    pub(super) oauth: OAuthServer,
}

impl LoginFixture {
    pub(super) fn new() -> Self {
        let net = ProviderSpec::new("acme/net").version("1.0.0");
        let registry = TestRegistry::builder().provider(net).bearer_token(TOKEN).start();
        let oauth = OAuthServer::new(TOKEN);
        oauth.serve_at(&registry, &json!({ "providers.v1": paths::PROVIDERS }));

        let mut cx = TestContext::new(env!("CARGO_BIN_EXE_provender"));
        cx.env("TF_REGISTRY_DISCOVERY_RETRY", "1");
        oauth.confirm_origins(&registry, &cx);

        Self { cx, registry, oauth }
    }

    /// The host as users name it.
    pub(super) fn host(&self) -> String {
        self.registry.host()
    }

    /// Replaces the `login.v1` service in the discovery document.
    pub(super) fn announce(&self, login: &Value) {
        let document = json!({ "providers.v1": paths::PROVIDERS, "login.v1": login });
        self.announce_all(&document);
    }

    /// Replaces the whole discovery document.
    pub(super) fn announce_all(&self, services: &Value) {
        self.registry.route(paths::DISCOVERY, crate::support::Reply::json(services));
    }

    /// The arguments `login HOST --no-browser`, followed by `arguments`.
    pub(super) fn login_arguments<const N: usize>(&self, arguments: [&str; N]) -> Vec<String> {
        let base_arguments = ["login".to_owned(), self.host(), "--no-browser".to_owned()];
        base_arguments.into_iter().chain(arguments.map(str::to_owned)).collect()
    }

    /// Logs in by the browser, which must succeed.
    pub(super) fn log_in(&self) -> Outcome {
        let login = self.cx.spawn_interactive(self.login_arguments([]));
        let page = crate::support::oauth::browse(&login.wait_for_url());
        assert!(page.starts_with("HTTP/1.1 200"), "{page}");
        login.wait().expect_code(0)
    }

    /// Runs the binary.
    pub(super) fn run<const N: usize>(&self, arguments: [&str; N]) -> Outcome {
        self.cx.run(arguments)
    }

    /// Mirrors from the registry that demands the token.
    pub(super) fn mirror(&self) -> Outcome {
        let address = format!("{}/acme/net", self.host());
        self.run(["mirror", "-vv", "--to", "mirror", "--platform", LINUX, &address])
    }

    /// The credentials file.
    pub(super) fn file(&self) -> PathBuf {
        self.cx.terraform_dir().join("credentials.tfrc.json")
    }

    /// The expected content of the credentials file once `token` is stored.
    pub(super) fn expected_file(&self, token: &str) -> String {
        let host = self.host();
        format!(
            "{{\n  \"credentials\": {{\n    \"{host}\": {{\n      \"token\": \"{token}\"\n    }}\n  }}\n}}"
        )
    }

    /// Writes the credentials file.
    pub(super) fn write_file(&self, text: &str) {
        fs::create_dir_all(self.file().parent().unwrap()).unwrap();
        fs::write(self.file(), text).unwrap();
    }

    /// A file in the data directory of `provender`.
    pub(super) fn data_file(&self, name: &str) -> PathBuf {
        self.cx.data_dir().join(name)
    }
}

pub(super) const NET: &str = "registry.example.test/acme/net";

pub(super) fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net").version("1.0.0")
}

/// A registry that requires a token for its API, and serves its files from the same server.
pub(super) fn registry_with_token() -> Fixture {
    Fixture::from_builder(TestRegistry::builder().provider(net()).bearer_token(TOKEN))
}

#[track_caller]
pub(super) fn assert_no_token_shown(outcome: &Outcome) {
    assert!(!outcome.to_string().contains(TOKEN), "{outcome}");
}

/// Logs in while the token endpoint responds with `reply`. The login must fail.
pub(super) fn with_token_response(fixture: &LoginFixture, reply: Reply) -> Outcome {
    fixture.registry.route(&format!("POST {TOKEN_PATH}"), reply);

    let login = fixture.cx.spawn_interactive(fixture.login_arguments(["-vv"]));
    let page = browse(&login.wait_for_url());
    assert!(page.contains("Not logged in"), "{page}");

    let outcome = login.wait();
    assert!(!fixture.file().exists(), "{outcome}");
    outcome
}
