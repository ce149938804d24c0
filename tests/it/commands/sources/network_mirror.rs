//! Where modules come from if a mirror has only providers.

use std::fs;

use provender_test_support::fixtures::basic::{
    Fixture, required_providers, run_line, write_program,
};
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::module_origins::{MODULE_PACKAGE, ModuleOrigins, module_package};
use provender_test_support::{Fault, ProviderSpec, Reply, TestServer, exit_code};

/// A root module with a provider and each kind of module. The server is the user's
/// `network_mirror`, and serves the directory `source`, which has only the provider.
fn company() -> (Fixture, TestServer, ModuleOrigins) {
    let mut fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    let origins = ModuleOrigins::publish(&fixture.registry, HOST);
    origins.configure(&mut fixture.cx);
    fixture.cx.write("main.tf", required_providers([("acme/net", "")]) + origins.calls());

    fixture.run(["mirror", NET, "--to", "source"]).expect_code(0);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("source"));

    let url = server.url("/");
    let method = format!("provider_installation {{\n  network_mirror {{ url = \"{url}\" }}\n}}\n");
    fixture.cx.config(&(cli_config(&fixture) + &method));
    (fixture, server, origins)
}

fn cli_config(fixture: &Fixture) -> String {
    fs::read_to_string(fixture.cx.path("cli.tfrc")).unwrap()
}

#[test]
fn verify_compares_only_modules_without_a_catalog_with_their_sources() {
    let (fixture, server, _origins) = company();
    let verify = || fixture.run(["verify", "--registry", "--mirror", &server.base_url()]);
    fixture.run(["lock"]).expect_code(0);
    verify().expect_code(0);

    fixture.registry.route(MODULE_PACKAGE, Reply::body(module_package("# changed\n")));
    verify().expect_code(exit_code::VERIFICATION);

    fixture.registry.route(MODULE_PACKAGE, Reply::body(module_package("# app\n")));
    fixture.run(["mirror", "--to", "source"]).expect_code(0);
    fixture.registry.clear_requests();
    verify().expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn verify_fails_if_the_mirror_cannot_show_that_it_lacks_a_catalog() {
    let (fixture, server, _origins) = company();
    fixture.run(["lock"]).expect_code(0);
    fixture.registry.clear_requests();

    for (fault, code) in [
        (Fault::status(401), exit_code::AUTHENTICATION),
        (Fault::status(501), exit_code::REMOTE),
        (Fault::HangUp, exit_code::REMOTE),
    ] {
        server.clear_faults();
        server.fault(&format!("/modules/{HOST}/acme/app/any/catalog.json"), fault);

        fixture.run(["verify", "--registry", "--mirror", &server.url("/")]).expect_code(code);
        assert!(fixture.registry.requests_for(MODULE_PACKAGE).is_empty());
    }
}

#[test]
fn verify_ignores_a_network_mirror_with_another_url_or_from_the_checkout() {
    let (mut fixture, server, _origins) = company();
    fixture.run(["lock"]).expect_code(0);
    fixture.registry.clear_requests();

    fixture
        .run(["verify", "--registry", "--mirror", &server.numeric_url()])
        .expect_failure(exit_code::NOT_FOUND, "lacks required packages");

    let file = fixture.cx.write("checkout.tfrc", cli_config(&fixture));
    fixture.cx.env("TF_CLI_CONFIG_FILE", file);
    fixture
        .run(["verify", "--registry", "--mirror", &server.url("/")])
        .expect_failure(exit_code::NOT_FOUND, "lacks required packages");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn install_lock_and_exec_never_fall_back_to_the_source_of_a_module() {
    let (mut fixture, lacking, origins) = company();
    let refusing = TestServer::empty();
    refusing.intercept(|_| Some(Reply::status(401)));

    // The registry's server then sees the requests for all three modules.
    let calls = origins.calls().replace("https://git.example.test", &fixture.registry.base_url());
    fixture.cx.write("main.tf", calls);
    fixture.cx.env("GIT_SSL_CAINFO", fixture.registry.ca_file());
    write_program(&fixture, "bin/terraform", "");
    fixture.registry.clear_requests();

    let config = cli_config(&fixture)
        + &format!("credentials \"{}\" {{ token = \"stale\" }}\n", refusing.host());
    for (url, code) in [
        ("https://127.0.0.1:1/".to_owned(), exit_code::REMOTE),
        (refusing.url("/"), exit_code::AUTHENTICATION),
        (lacking.url("/"), exit_code::NOT_FOUND),
    ] {
        fixture.cx.config(&config.replace(&lacking.url("/"), &url));

        for command in
            ["install --mirror URL", "lock --mirror URL", "exec --mirror URL terraform init"]
        {
            let code = if command.starts_with("exec") { exit_code::TOOL_ERROR } else { code };
            run_line(&fixture, &command.replace("URL", &url)).expect_code(code);
            assert_eq!(fixture.registry.request_lines(), [""; 0], "{command}: {url}");
        }
    }
}

#[test]
fn mirror_from_takes_modules_from_their_sources() {
    let (fixture, server, _origins) = company();
    fixture.registry.clear_requests();

    fixture.run(["mirror", "--from", &server.url("/"), "--to", "copy"]).expect_code(0);

    assert!(fixture.registry.request_lines().iter().all(|line| !line.contains("acme/net")));
    fixture.run(["install", "--mirror", "copy", "--offline", "--no-cache"]).expect_code(0);
}

#[test]
fn mirror_from_stores_the_rest_if_a_module_cannot_be_fetched() {
    let (fixture, server, _origins) = company();
    fixture.run(["lock", "--no-cache"]).expect_code(0);
    fixture.registry.intercept(|_| Some(Reply::status(404)));

    for (from, to, can_copy) in [("source --offline", "a", true), (&server.url("/"), "b", false)] {
        let command = format!("mirror --from {from} --to {to}");
        let outcome =
            run_line(&fixture, &command).expect_failure(exit_code::NOT_FOUND, "`--providers-only`");
        assert_eq!(outcome.stderr.contains("mirror copy"), can_copy, "{outcome}");
        assert!(fixture.cx.work_dir().join(to).join(NET).join("1.0.0.json").is_file());

        run_line(&fixture, &format!("{command} --providers-only")).expect_code(0);
    }
}
