//! The demo's two registries, and a root module that uses their packages.

use provender_foundation::address::Platform;
use provender_test_support::archive::{ArchiveEntry, zip};
use provender_test_support::oauth::{self, OAuthClient};
use provender_test_support::registry::paths;
use provender_test_support::{OAuthServer, ProviderSpec, Reply, TestRegistry, listing};

/// The registry stands in for this one, so that addresses are as short as in real configurations.
pub(super) const HOST: &str = "registry.terraform.io";

/// The name of the registry that requires a login.
pub(super) const PRIVATE_HOST: &str = "tf.example.com";

/// The `main.tf` of the demo's root module.
pub(super) const CONFIGURATION: &str = r#"terraform {
  required_providers {
    net = {
      source  = "acme/net"
      version = "~> 2.0"
    }
    dns = {
      source = "acme/dns"
    }
  }
}

module "site" {
  source  = "acme/site/any"
  version = "~> 1.2"
}
"#;

/// Starts the public registry. Its releases are signed with a freshly generated key.
pub(super) fn public_registry() -> TestRegistry {
    let platforms = platforms();
    let [first, second, third] = &platforms;
    let provider = |address| {
        ProviderSpec::new(address).platforms([first, second, third]).payload_size(300_000)
    };

    let registry = TestRegistry::builder()
        .service("modules.v1", "/v1/modules/")
        .provider(
            provider("acme/net")
                .version("1.4.2")
                .version("2.0.0")
                .version("2.1.0")
                .version("3.0.0-beta1"),
        )
        .provider(provider("acme/dns").version("0.9.1").version("1.0.0"))
        // For docs/getting-started/first-steps.md.
        .provider(provider("hashicorp/random").version("3.6.3").version("3.7.2").version("4.0.0"))
        .start();
    publish_module(&registry, "original");

    // For patterns such as `acme/*`.
    listing::list(
        &registry,
        "providers",
        &["acme/dns@1.0.0", "acme/net@2.1.0", "hashicorp/random@4.0.0"],
    );
    listing::list(&registry, "modules", &["acme/site/any@1.2.0"]);
    registry
}

/// Publishes or replaces `acme/site/any` 1.2.0, whose only output has this value.
pub(super) fn publish_module(registry: &TestRegistry, value: &str) {
    let base = "/v1/modules/acme/site/any";
    let versions = serde_json::json!({"modules": [{"versions": [{"version": "1.2.0"}]}]});
    registry.route(&format!("{base}/versions"), Reply::json(&versions));

    let content = format!("output \"name\" {{ value = \"{value}\" }}\n").into_bytes();
    let archive = zip(&[ArchiveEntry { name: "main.tf".into(), mode: 0o644, content }]);
    let location = Reply::status(204).header("X-Terraform-Get", "./module.zip");
    registry.route(&format!("{base}/1.2.0/download"), location);
    registry.route(&format!("{base}/1.2.0/module.zip"), Reply::body(archive));
}

/// This machine's platform and two others.
pub(super) fn platforms() -> [String; 3] {
    let own = Platform::current().to_string();
    let mut others = ["linux_amd64", "darwin_arm64", "windows_amd64"]
        .into_iter()
        .filter(|platform| *platform != own);
    let mut other = || others.next().expect("at most one of the three was left out").to_owned();
    [own.clone(), other(), other()]
}

/// The registry that requires a login. Its login page is plain HTTP on loopback, so a browser needs
/// no certificate for it.
pub(super) struct PrivateRegistry {
    registry: TestRegistry,
    oauth: OAuthServer,
}

impl PrivateRegistry {
    pub(super) fn start() -> Self {
        let token = "demo-token";
        let provider = ProviderSpec::new("corp/vault").version("1.0.0");
        let registry = TestRegistry::builder().provider(provider).bearer_token(token).start();

        let client = OAuthClient { id: "terraform-cli", scopes: &["registry"], tenant: None };
        let oauth = OAuthServer::for_client(token, client);
        oauth.serve_at(&registry, &serde_json::json!({}));
        Self { registry, oauth }
    }

    /// The CLI configuration that maps [`PRIVATE_HOST`] to this registry.
    pub(super) fn host_block(&self) -> String {
        let login = self.oauth.login_service();
        format!(
            r#"host "{PRIVATE_HOST}" {{
  services = {{
    "providers.v1" = "{providers}"
    "login.v1" = {{ client = {client}, authz = {authz}, token = "{token}", scopes = {scopes} }}
  }}
}}
"#,
            providers = self.registry.url(paths::PROVIDERS),
            client = login["client"],
            authz = login["authz"],
            token = self.registry.url(oauth::TOKEN_PATH),
            scopes = login["scopes"],
        )
    }
}
