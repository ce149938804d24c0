//! Redirect loops, redirects to other hosts, and redirects from HTTPS to HTTP.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::faults::{
    FaultFixture, Route, mirror_net_arguments, net_with_payload,
};
use provender_test_support::module::call;
use provender_test_support::server::Transport;
use provender_test_support::{Fault, Reply, TestRegistry, TestServer, When, exit_code};

use super::matrix::{Expected, fault_case, run_cases};

const ROUTES: [Route; 5] =
    [Route::Versions, Route::Metadata, Route::Sums, Route::Signature, Route::Archive];

#[test]
fn redirect_loops_end() {
    let expected = Expected::Failure {
        code: exit_code::REMOTE,
        message: "more than ",
        hint: "the server is misconfigured",
    };
    let rows = ROUTES.map(|route| {
        fault_case("loop", route, When::Always, Fault::Redirect(route.path()), expected)
    });
    run_cases(&rows);
}

#[test]
fn redirect_to_plain_http_on_another_host_is_refused() {
    let plain = TestServer::builder().transport(Transport::Plain).start();
    let expected = Expected::Failure {
        code: exit_code::REMOTE,
        message: "which is not safe to follow",
        hint: "the server is misconfigured",
    };
    let rows = ROUTES.map(|route| {
        let target = plain.numeric_url() + &route.path();
        fault_case("to http", route, When::Always, Fault::Redirect(target), expected)
    });

    run_cases(&rows);
    assert_eq!(plain.connections(), 0);
}

#[test]
fn other_host_is_followed_without_the_token() {
    let builder = TestRegistry::builder().provider(net_with_payload());
    let mut fixture = FaultFixture::from_builder(builder.bearer_token("the-token"));
    fixture.cx.env("TF_TOKEN_registry_example_test", "the-token");
    let other = TestServer::empty();

    // First check that the run succeeds without a redirect.
    fixture.mirror().outcome.expect_code(0);
    std::fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).expect("the mirror is there");

    let archive = fixture.registry.archive_bytes("acme/net", "1.0.0", "linux_amd64");
    other.route(&Route::Archive.path(), Reply::file("application/zip", archive));
    let target = other.numeric_url() + &Route::Archive.path();
    fixture.registry.fault(&Route::Archive.path(), Fault::Redirect(target));

    let mut arguments = mirror_net_arguments();
    arguments.push("--allow-host=127.0.0.1".to_owned());
    fixture.measure(&arguments).outcome.expect_code(0);

    let requests = other.requests();
    assert_eq!(requests.len(), 1);
    assert!(requests.iter().all(|request| request.header("authorization").is_none()));
    fixture.assert_has_package();
}

/// A root module that calls the page `/vpc`, whose response names the module's `location`.
fn with_module_redirect(location: impl FnOnce(&Fixture) -> String) -> Fixture {
    let fixture = Fixture::standard();
    let reply = Reply::status(204).header("X-Terraform-Get", &location(&fixture));
    fixture.registry.route("/vpc", reply);
    fixture.cx.write("main.tf", call("vpc", &fixture.registry.url("/vpc")));
    fixture
}

#[test]
fn module_redirect_loop_ends() {
    let fixture = with_module_redirect(|fixture| fixture.registry.url("/vpc"));

    for outcome in [fixture.install([]), fixture.install(["--no-cache"])] {
        outcome.expect_failure(exit_code::REMOTE, "the servers redirect more than 10 times");
    }
}

#[test]
fn module_redirect_to_a_local_path_or_plain_http_is_refused() {
    let plain = TestServer::builder().transport(Transport::Plain).start();

    for (location, reason) in [
        ("file:///private".to_owned(), "it is a path on this machine"),
        (plain.numeric_url() + "/vpc.zip", "it leads from https to an unencrypted connection"),
    ] {
        let fixture = with_module_redirect(|_| location);

        let outcome = fixture.install([]).expect_failure(exit_code::VERIFICATION, reason);
        assert!(outcome.stderr.contains("refused the server's redirect"), "{outcome}");
    }

    assert_eq!(plain.connections(), 0);
}
