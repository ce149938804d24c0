//! Clients for test registries on loopback. They retry quickly, use no proxy, and trust the test CA.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use provender_foundation::address::{Hostname, ProviderAddr, Tool};
use provender_protocols::credentials::Credentials;
use provender_protocols::http::{Client, ClientOptions, RetryPolicy};
use provender_protocols::registry::{DiscoveryClient, ProviderRegistryClient};
use provender_settings::{CliConfig, Environment};
use provender_test_support::TestServer;
use serde_json::Value;
use tokio::runtime::Runtime;

/// The tools' number of retries if `TF_REGISTRY_DISCOVERY_RETRY` is not set.
const DEFAULT_RETRIES: u32 = 1;

/// Clients that share one connection pool and one set of credentials.
pub(super) struct Clients {
    pub(super) http: Client,
    pub(super) retry: RetryPolicy,
    credentials: Arc<Credentials>,
}

impl Clients {
    /// Clients that trust `server` and know no tokens.
    pub(super) fn new(server: &TestServer) -> Self {
        Self::with_environment(server, &Environment::default())
    }

    /// Clients with the tokens from `environment` and from the CLI configuration that it names.
    pub(super) fn with_environment(server: &TestServer, environment: &Environment) -> Self {
        let config = CliConfig::load(Tool::Terraform, environment, None, Path::new("/"));
        assert_eq!(config.warnings, [], "the CLI configuration of the test");

        let http = Client::new(ClientOptions {
            ca_files: vec![server.ca_file().to_owned()],
            request_timeout: None,
            ..ClientOptions::default()
        });
        Self {
            http: http.expect("the test authority can be trusted"),
            retry: fast_retry(DEFAULT_RETRIES),
            credentials: Arc::new(Credentials::new(environment, &config)),
        }
    }

    /// Uses the number of retries that the environment of a case sets.
    pub(super) fn with_retries_from(self, case: &Value) -> Self {
        let configured = case["env"]["TF_REGISTRY_DISCOVERY_RETRY"].as_str();
        let configured = configured.and_then(|text| text.parse().ok());
        let retries = configured.filter(|&count| count > 0).unwrap_or(DEFAULT_RETRIES);
        Self { retry: fast_retry(retries), ..self }
    }

    /// A discovery client with an empty cache.
    pub(super) fn discovery(&self) -> DiscoveryClient {
        let overrides = std::collections::BTreeMap::new();
        DiscoveryClient::new(
            self.http.clone(),
            Arc::clone(&self.credentials),
            overrides,
            Tool::Terraform,
            self.retry,
        )
    }

    /// A registry client with an empty cache.
    pub(super) fn registry(&self) -> ProviderRegistryClient {
        ProviderRegistryClient::new(self.http.clone(), self.discovery(), self.retry)
    }
}

/// A policy of `retries` retries with negligible delays.
pub(super) fn fast_retry(retries: u32) -> RetryPolicy {
    RetryPolicy {
        retries,
        base_delay: Duration::from_millis(1),
        max_delay: Duration::from_millis(1),
        max_retry_after: Duration::from_millis(10),
    }
}

/// The host name of a server, with its port.
pub(super) fn hostname(server: &TestServer) -> Hostname {
    server.host().parse().expect("loopback has a host name")
}

/// The provider that every case is about.
pub(super) fn demo_provider(server: &TestServer) -> ProviderAddr {
    let text = format!("{}/acme/demo", server.host());
    ProviderAddr::parse_canonical(&text).expect("a valid address")
}

/// Runs `future` to its end on a runtime of its own.
pub(super) fn block_on<F: Future>(future: F) -> F::Output {
    Runtime::new().expect("a runtime can be made").block_on(future)
}
