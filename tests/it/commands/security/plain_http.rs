//! Promise 5: no token crosses the network in the clear to an address that the user has not written.

use std::fs;

use provender_test_support::module::call;
use provender_test_support::module_origins::module_package;
use provender_test_support::proxy::start_proxy;
use provender_test_support::server::Transport;
use provender_test_support::{Outcome, Reply, TestContext, TestServer, exit_code};
use serde_json::json;

const HOST: &str = "tf.example.com";
const VERSIONS: &str = "/v1/modules/acme/vpc/aws/versions";

/// A private registry at [`HOST`], behind proxies that play the network.
struct Network {
    cx: TestContext,
    registry: TestServer,
    /// Gets every request without TLS, and refuses it.
    plain: TestServer,
}

impl Network {
    /// The registry announces its modules at `service`, and its one package at `location`.
    fn new(service: &str, location: &str) -> Self {
        let registry = TestServer::builder().name(HOST).start();
        let versions = json!({ "modules": [{ "versions": [{ "version": "1.0.0" }] }] });
        let download = Reply::status(204).header("X-Terraform-Get", location);
        registry
            .route("/.well-known/terraform.json", Reply::json(&json!({ "modules.v1": service })));
        registry.route(VERSIONS, Reply::json(&versions));
        registry.route("/v1/modules/acme/vpc/aws/1.0.0/download", download);
        registry.route("/vpc.zip", Reply::body(module_package("")));

        let plain = TestServer::builder().transport(Transport::Plain).start();
        plain.intercept(|_| Some(Reply::status(401)));

        let mut cx = TestContext::new();
        cx.env("HTTPS_PROXY", start_proxy(registry.port()));
        cx.env("HTTP_PROXY", plain.numeric_url());
        cx.env("TF_TOKEN_tf_example_com", "hunter2");
        cx.write("main.tf", call("m", &format!("{HOST}/acme/vpc/aws")));
        Self { cx, registry, plain }
    }

    fn install(&self) -> Outcome {
        self.cx.run(["install", "--tool", "tofu"])
    }

    /// Whether each request without TLS had credentials.
    fn sent_in_the_clear(&self) -> Vec<bool> {
        let requests = self.plain.requests();
        requests.iter().map(|request| request.header("authorization").is_some()).collect()
    }
}

#[test]
fn http_on_the_registrys_own_port_is_read_as_https() {
    let network =
        Network::new("http://tf.example.com/v1/modules/", "http://tf.example.com/vpc.zip");
    network.install().expect_code(0);

    let requests = network.registry.requests_for(VERSIONS);
    assert_eq!(requests[0].header("authorization"), Some("Bearer hunter2"));
    assert_eq!(network.sent_in_the_clear(), [false; 0]);
}

#[test]
fn service_on_another_port_gets_the_token_only_from_a_host_block() {
    let service = "http://tf.example.com:8080/v1/modules/";
    let mut network = Network::new(service, "/vpc.zip");

    network.install().expect_failure(exit_code::AUTHENTICATION, "without TLS");
    assert_eq!(network.sent_in_the_clear(), [false]);

    network.cx.config(&format!(
        "host \"{HOST}\" {{\nservices = {{ \"modules.v1\" = \"{service}\" }}\n}}\n"
    ));
    network.install().expect_code(exit_code::AUTHENTICATION);
    assert_eq!(network.sent_in_the_clear(), [false, true]);
}

#[test]
fn download_gets_the_netrc_login_only_if_the_user_has_written_its_url() {
    let location = "http://tf.example.com:8080/vpc.zip";
    let network = Network::new("/v1/modules/", location);
    let netrc = format!("machine {HOST}:8080 login ci password hunter2\n");
    fs::write(network.cx.home().join(".netrc"), netrc).unwrap();

    network.install().expect_failure(exit_code::AUTHENTICATION, "not sending the login");
    assert!(!network.sent_in_the_clear().contains(&true));

    network.cx.write("main.tf", call("m", location));
    network.install().expect_code(exit_code::AUTHENTICATION);
    assert!(network.sent_in_the_clear().contains(&true));
}
