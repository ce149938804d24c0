//! The tools as clients of a server that pulls through, with only the settings that it hands out.

use std::env;
use std::time::Duration;

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, configuration, current_platform, portable_provider, publish_module_version,
    services,
};
use provender_test_support::module::versioned_call;
use provender_test_support::programs::git_command;
use provender_test_support::registry::paths;
use provender_test_support::repository::create_tagged;
use provender_test_support::serve::MirrorServer;
use provender_test_support::terraform::{self, RealTool};
use provender_test_support::{Fault, Reply, Request, TestContext, TestRegistry, TestServer};

/// The size of the provider in megabytes. If it is set, each connection to it has 4 MB/s.
const SLOW_MEGABYTES: &str = "PROVENDER_TEST_SLOW_MEGABYTES";

fn context() -> TestContext {
    TestContext::new()
}

/// Runs `init` in a new home, and returns the lock file.
fn init(client: &TestContext, tool: &RealTool, root: &str) -> String {
    client.write("main.tf", root);
    let init = client.run_program(&tool.program, ["init", "-no-color"]).expect_code(0);

    assert!(init.stdout.contains("signed, key ID"), "{init}");
    assert_eq!(client.read(".terraform/modules/net/sub/main.tf"), "# sub");
    assert_eq!(client.read(".terraform/modules/app/sub/main.tf"), "# sub");
    client.read(".terraform.lock.hcl")
}

/// The client cannot resolve the registry's name, and trusts no origin's certificate.
fn init_through(server: &MirrorServer, tool: &RealTool, root: &str) -> String {
    let mut client = context();
    client.env("SSL_CERT_FILE", client.path("no-certificates"));
    server.configure(&mut client);
    init(&client, tool, root)
}

fn assert_pulls_through(tool: &RealTool) {
    let megabytes = env::var(SLOW_MEGABYTES).ok().map(|value| value.parse::<usize>().unwrap());
    let mut host = context();

    create_tagged(&host.path("net"), &[("main.tf", ""), ("sub/main.tf", "# sub")]);
    let mut publish_refs = git_command();
    publish_refs.arg("update-server-info").current_dir(host.path("net"));
    assert!(publish_refs.status().unwrap().success());
    let git = TestServer::serve_directory(&host.path(""));
    let source = format!("git::{}//sub?ref=v1", git.url("/net/.git"));

    let net = portable_provider("acme/net").payload_size(megabytes.unwrap_or(1) * 1_000_000);
    let registry = TestRegistry::new([net.version("1.0.0")]);
    publish_module_version(&registry, "acme/app/any", "1.0.0", &[]);
    let location = Reply::status(204).header("X-Terraform-Get", &source);
    registry.route("/v1/modules/acme/app/any/1.0.0/download", location);

    host.config(&services(&registry));
    host.env("GIT_SSL_CAINFO", git.ca_file());
    let root = configuration(&[(&format!("{HOST}/acme/net"), "~> 1.0")])
        + &versioned_call("app", &format!("{HOST}/acme/app/any"), "~> 1.0")
        + &versioned_call("net", &source, "");
    let direct = init(&host, tool, &root);

    let package = paths::archive("acme/net", "1.0.0", &current_platform());
    if megabytes.is_some() {
        registry.fault(&package, Fault::Slow { chunk: 200_000, pause: Duration::from_millis(50) });
    }
    registry.clear_requests();

    let git_host = git.host();
    let serve = ["serve", "mirror", "--pull-through", "--upstream", HOST, "--upstream", &git_host];
    let server = MirrorServer::from_command(host.command(serve));
    assert_eq!(init_through(&server, tool, &root), direct);

    // A slow download continues with range requests, which do not count as further downloads.
    let downloads = || {
        let is_first = |request: &&Request| {
            request.header("range").is_none_or(|range| range.starts_with("bytes=0-"))
        };
        registry.requests_for(&package).iter().filter(is_first).count()
    };
    assert_eq!(downloads(), 1);

    if megabytes.is_some() {
        // The download takes longer than `provender` waits for one response.
        let empty = MirrorServer::from_command(
            host.command(serve.map(|argument| argument.replace("mirror", "empty"))),
        );
        let client = context();
        client.write("main.tf", &root);
        client.run(["--tool", tool.name, "install", "--mirror", &empty.url]).expect_code(0);
        assert_eq!(downloads(), 2);
    }

    // After a restart, the server remembers no response.
    drop((server, registry, git));
    let server = MirrorServer::from_command(host.command(serve));
    assert_eq!(init_through(&server, tool, &root), direct);
    host.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn init_fills_an_empty_mirror_and_then_needs_no_origin() {
    std::thread::scope(|scope| {
        for tool in terraform::all() {
            scope.spawn(move || assert_pulls_through(&tool));
        }
    });
}

#[test]
fn tools_lock_a_release_with_a_document_for_each_platform() {
    let registry =
        TestRegistry::new([portable_provider("acme/net").separate_sums().version("1.0.0")]);
    let platforms =
        [current_platform().as_str(), FOREIGN_PLATFORMS[0]].map(|name| format!("-platform={name}"));
    let lock = |client: &TestContext, tool: &RealTool| {
        client.write("main.tf", configuration(&[(&format!("{HOST}/acme/net"), "1.0.0")]));
        let arguments = ["providers", "lock", "-no-color", &platforms[0], &platforms[1]];
        let locked = client.run_program(&tool.program, arguments).expect_code(0);

        assert_eq!(locked.stdout.matches("signed, key ID").count(), 2, "{locked}");
        client.run_program(&tool.program, ["init", "-no-color"]).expect_code(0);
        client.read(".terraform.lock.hcl")
    };

    for tool in terraform::all() {
        let mut host = context();
        host.config(&services(&registry));
        let direct = lock(&host, &tool);

        // The first server fills the mirror, and the second has only that.
        for options in [&["--pull-through", "--upstream", HOST][..], &[]] {
            let serve = [&["serve", "mirror"], options].concat();
            let server = MirrorServer::from_command(host.command(serve));
            let mut client = context();
            client.env("SSL_CERT_FILE", client.path("no-certificates"));
            server.configure(&mut client);

            assert_eq!(lock(&client, &tool), direct, "{options:?}");
        }
    }
}
