//! Redirect loops, redirects to other hosts, and redirects from HTTPS to HTTP.

use super::fixture::{Fixture, Route, mirror_arguments, net};
use super::matrix::{Expected, case, run};
use crate::support::server::Transport;
use crate::support::{Fault, Reply, TestRegistry, TestServer, When};

const ROUTES: [Route; 5] =
    [Route::Versions, Route::Metadata, Route::Sums, Route::Signature, Route::Archive];

#[test]
fn redirect_loops_end() {
    let expected =
        Expected::Failure { code: 13, message: "more than ", hint: "the server is misconfigured" };
    let rows = ROUTES
        .map(|route| case("loop", route, When::Always, Fault::Redirect(route.path()), expected));
    run(&rows);
}

#[test]
fn redirect_to_plain_http_on_another_host_is_refused() {
    let plain = TestServer::builder().transport(Transport::Plain).start();
    let expected = Expected::Failure {
        code: 13,
        message: "which is not safe to follow",
        hint: "the server is misconfigured",
    };
    let rows = ROUTES.map(|route| {
        let target = plain.numeric_url() + &route.path();
        case("to http", route, When::Always, Fault::Redirect(target), expected)
    });

    run(&rows);
    assert_eq!(plain.connections(), 0);
}

#[test]
fn other_host_is_followed_without_the_token() {
    let builder = TestRegistry::builder().provider(net());
    let mut fixture = Fixture::from_builder(builder.bearer_token("the-token"));
    fixture.cx.env("TF_TOKEN_registry_example_test", "the-token");
    let other = TestServer::empty();

    // First check that the run succeeds without a redirect.
    fixture.mirror().outcome.expect_code(0);
    std::fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).expect("the mirror is there");

    let archive = fixture.registry.archive_bytes("acme/net", "1.0.0", "linux_amd64");
    other.route(&Route::Archive.path(), Reply::file("application/zip", archive));
    let target = other.numeric_url() + &Route::Archive.path();
    fixture.registry.fault(&Route::Archive.path(), Fault::Redirect(target));

    let mut arguments = mirror_arguments();
    arguments.push("--allow-host=127.0.0.1".to_owned());
    fixture.measure(&arguments).outcome.expect_code(0);

    let requests = other.requests();
    assert_eq!(requests.len(), 1);
    assert!(requests.iter().all(|request| request.header("authorization").is_none()));
    fixture.assert_has_package();
}
