//! The tools and Terragrunt, set up by the commands that a server shows.

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    configuration, portable_provider, publish_module_version, services,
};
use provender_test_support::fixtures::terragrunt::unit_with_source;
use provender_test_support::module::versioned_call;
use provender_test_support::repository::create_tagged;
use provender_test_support::serve::{MirrorServer, TOKEN};
use provender_test_support::terraform::{self, RealTool, find_terragrunt};
use provender_test_support::tls::Authority;
use provender_test_support::{TestContext, TestRegistry, TestServer, programs};

/// A server with TLS, and its origins.
struct ServerFixture {
    server: MirrorServer,
    git: TestServer,
    _registry: TestRegistry,
    _host: TestContext,
}

impl ServerFixture {
    /// The repository `net` calls the module `acme/app/any`, which requires `acme/net`.
    fn start(options: &[&str]) -> Self {
        let mut host = TestContext::new();

        let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
        let requirement = configuration(&[("acme/net", "1.0.0")]);
        publish_module_version(
            &registry,
            "acme/app/any",
            "1.0.0",
            &[archive_file("main.tf", &requirement)],
        );
        let names = ["registry.terraform.io", "registry.opentofu.org"];
        host.config(&names.map(|name| services(&registry).replace(HOST, name)).concat());

        create_tagged(
            &host.path("net"),
            &[("main.tf", &versioned_call("app", "acme/app/any", "1.0.0"))],
        );
        host.run_program("git".as_ref(), ["-C", "../net", "update-server-info"]).expect_code(0);
        let git = TestServer::serve_directory(&host.path(""));
        host.env("GIT_SSL_CAINFO", git.ca_file());

        let (certificate, key) = Authority::shared().server_pem(&[]);
        host.write("server.pem", certificate);
        host.write("server.key", key);
        host.write("tokens", TOKEN);

        let mut command = host.command(["serve", "mirror", "--upstream", &git.host()]);
        command.args(["--tls-cert", "server.pem", "--tls-key", "server.key"]).args(options);
        Self { server: MirrorServer::from_command(command), git, _registry: registry, _host: host }
    }

    /// The origin does not speak ssh, so this works only through the server.
    fn git_source(&self) -> String {
        format!("git::ssh://git@{}/net/.git?ref=v1", self.git.host())
    }

    fn client(&self, tool: &RealTool) -> TestContext {
        let mut client = TestContext::new();
        client.env("GIT_SSL_CAINFO", self.git.ca_file());
        client.env("CURL_CA_BUNDLE", self.git.ca_file());
        client.env("GIT_SSH_COMMAND", "false");

        // No request reaches the real registries: this is not a proxy.
        client.env("HTTPS_PROXY", self.git.base_url());
        client.env("NO_PROXY", "127.0.0.1");

        client.env("TG_TF_PATH", &tool.program);
        client.env("TG_TF_DEFAULT_REGISTRY_HOST", self.server.address());
        self.server.run_setup(&mut client);
        client
    }

    fn assert_installs(&self, tool: &RealTool) {
        let client = self.client(tool);
        client.write("root/main.tf", versioned_call("net", &self.git_source(), ""));
        let init = client.run_program(&tool.program, ["-chdir=root", "init", "-no-color"]);
        assert!(init.code == 0 && init.stdout.contains("signed, key ID"), "{init}");

        let Some(terragrunt) = find_terragrunt() else { return };

        // As the settings advise for a port other than 443.
        let settings = client.read("../home/.terraform.d/provender.tfrc");
        let has_advice = settings.contains("# For `tfr://` sources and `--provider-cache`");
        assert_eq!(has_advice, settings.contains(TOKEN), "{settings}");

        let credentials = format!("credentials \"127.0.0.1\" {{ token = \"{TOKEN}\" }}\n");
        std::fs::write(client.home().join(".terraform.d/terragrunt.tfrc"), credentials)
            .expect("the home can be written");

        for (unit, source, options) in [
            ("git", &*self.git_source(), &["--provider-cache"][..]),
            ("tfr", "tfr:///acme/app/any?version=1.0.0", &[]),
        ] {
            let text = format!("terraform {{\n  source = \"{source}\"\n}}\n");
            client.write(&format!("{unit}/terragrunt.hcl"), text);

            let arguments = [&["run", "--working-dir", unit], options, &["--", "init"]].concat();
            client.run_program(&terragrunt, arguments).expect_code(0);
            assert!(client.read(&format!("{unit}/.terraform.lock.hcl")).contains("/acme/net"));
        }
    }
}

fn assert_clients_install(options: &[&str]) {
    let Some(_) = programs::find("curl") else { return };
    let fixture = ServerFixture::start(options);
    let mut tools = terraform::all();
    tools.dedup_by_key(|tool| tool.name);

    for tool in &tools {
        fixture.assert_installs(tool);
    }
}

#[test]
fn clients_install_without_a_token() {
    assert_clients_install(&[]);
}

#[test]
fn clients_install_with_a_token() {
    assert_clients_install(&["--token-file", "tokens"]);
}

/// Behind a firewall that drops packets, each request to the git host would wait for a timeout.
#[test]
fn terragrunt_with_its_store_sends_no_request_to_the_git_host() {
    let Some(_) = programs::find("curl") else { return };
    let Some(terragrunt) = find_terragrunt() else { return };
    let Some(tool) = terraform::all().into_iter().next() else { return };

    let origins = ModuleFixture::new();
    let catalog = origins.repository("catalog");
    let module = catalog.source("//module?ref=v1");
    let unit = unit_with_source(&module);
    let output = "output \"origin\" { value = \"the catalog\" }\n";
    catalog.commit(
        [("module/main.tf", output), ("terragrunt.hcl", &unit), ("unit/terragrunt.hcl", &unit)],
        "v1",
    );
    origins.root("catalogs", [("catalog", &module)]);
    origins.base.run(["mirror", "--root", "catalogs", "--to", "mirror"]).expect_code(0);

    let mut server = MirrorServer::start(&origins.base.cx, "mirror");
    let setup = server.read_setup_commands();

    // Terragrunt clones a whole repository into `.terragrunt-stack`, and one with a subdirectory
    // into a temporary directory.
    let stack = [("whole", "?ref=v1"), ("part", "//unit?ref=v1")].map(|(name, rest)| {
        let source = catalog.source(rest);
        format!("unit \"{name}\" {{\n  source = \"{source}\"\n  path = \"{name}\"\n}}\n")
    });

    // Plans the stack on a new client, in the shell that has run `setup`.
    let requests_after = |setup: &str| {
        let mut client = TestContext::new();
        client.env("TERRAGRUNT", &terragrunt);
        client.env("TG_TF_PATH", &tool.program);
        // Terragrunt 1.0 has the store as an experiment.
        client.env("TG_EXPERIMENT", "cas");
        client.write("terragrunt.stack.hcl", stack.concat());
        origins.server.clear_requests();

        let script =
            format!("{setup}\n\"$TERRAGRUNT\" stack run plan --non-interactive --no-color");
        let outcome = client.run_program("sh".as_ref(), ["-ec", &script]).expect_code(0);

        // The whole repository has two units.
        assert_eq!(outcome.stdout.matches("the catalog").count(), 3, "{outcome}");
        origins.server.request_lines()
    };

    assert_eq!(requests_after(&setup), [""; 0]);

    // The store is really in use, and the settings for git alone do not redirect it.
    assert_ne!(requests_after(&format!("{setup}\nunset TG_NO_CAS")), [""; 0]);
}
