//! Faults in a registry's responses: version lists, metadata, SHA256SUMS and signatures.

use std::thread;
use std::time::Duration;

use bytes::Bytes;
use provender_test_support::fixtures::faults::{
    FaultFixture, REQUEST_TIMEOUT, Route, STALL_TIMEOUT, mirror_net_arguments,
};
use provender_test_support::{Fault, Reply, When, exit_code};
use serde_json::json;

use super::matrix::{Expected, FaultCase, fault_case, run_cases, run_in};

const ROUTES: [Route; 4] = [Route::Versions, Route::Metadata, Route::Sums, Route::Signature];

/// One case with this fault for each route.
fn for_all_routes(
    name: &'static str,
    when: When,
    fault: &Fault,
    expected: Expected,
) -> Vec<FaultCase> {
    ROUTES.into_iter().map(|route| fault_case(name, route, when, fault.clone(), expected)).collect()
}

#[test]
fn transient_faults_are_retried() {
    let rows = [
        ("reset", Fault::Reset { after: 10 }),
        ("cut", Fault::Truncate { after: 10 }),
        ("hung up", Fault::HangUp),
        ("503", Fault::status(503)),
        ("429 with a wait", Fault::retry_after(429, "0")),
    ];
    for (name, fault) in rows {
        run_cases(&for_all_routes(name, When::First(1), &fault, Expected::Success { requests: 2 }));
    }
}

#[test]
fn permanent_faults_fail_and_are_reported() {
    let failure = |message, hint| Expected::Failure { code: exit_code::REMOTE, message, hint };
    let rows = [
        (
            "cut",
            Fault::Truncate { after: 10 },
            failure("the connection ended", "proxies and firewalls"),
        ),
        ("500", Fault::status(500), failure("responded with status 500", "has a problem")),
        ("429", Fault::status(429), failure("responded with status 429", "fewer `--jobs`")),
    ];

    let cases =
        rows.map(|(name, fault, expected)| for_all_routes(name, When::Always, &fault, expected));
    run_cases(&cases.into_iter().flatten().collect::<Vec<_>>());
}

#[test]
fn stalled_responses_are_retried_and_then_reported() {
    let stall = Fault::Stall { after: 10 };
    let retried = Expected::Success { requests: 2 };
    let reported = Expected::Failure {
        code: exit_code::REMOTE,
        message: "the server stopped sending data",
        hint: STALL_TIMEOUT,
    };

    let mut cases = for_all_routes("silence", When::First(1), &Fault::StallBeforeHead, retried);
    cases.extend(for_all_routes("stalled always", When::Always, &stall, reported));
    cases.extend(for_all_routes("stalled once", When::First(1), &stall, retried));

    run_in(&cases, &|| FaultFixture::with_timeout(STALL_TIMEOUT, 3));
}

#[test]
fn slow_responses_have_a_total_timeout() {
    let slow = Fault::Slow { chunk: 10, pause: Duration::from_millis(600) };
    let expected = Expected::Failure {
        code: exit_code::REMOTE,
        message: "the response took too long",
        hint: "TF_REGISTRY_CLIENT_TIMEOUT",
    };
    let cases = for_all_routes("slow", When::Always, &slow, expected);
    run_in(&cases, &|| FaultFixture::with_timeout(REQUEST_TIMEOUT, 4));
}

#[test]
fn compressed_responses_end_at_the_size_limit() {
    let bomb = Fault::GzipBomb { inflated: 32 << 20 };
    let expected = Expected::Failure {
        code: exit_code::REMOTE,
        message: "sends more than the allowed",
        hint: "the server is misconfigured",
    };
    run_cases(&for_all_routes("gzip", When::Always, &bomb, expected));
}

#[test]
fn endless_responses_are_cut_off_at_the_size_limit() {
    let expected = Expected::Failure {
        code: exit_code::REMOTE,
        message: "sends more than the allowed",
        hint: "the server is misconfigured",
    };
    let text = Fault::Endless {
        first: Bytes::from_static(b"0123 file\n"),
        then: Bytes::from("0123 file\n".repeat(1000)),
    };

    run_cases(&[
        fault_case(
            "endless versions",
            Route::Versions,
            When::Always,
            Fault::endless_json(),
            expected,
        ),
        fault_case(
            "endless metadata",
            Route::Metadata,
            When::Always,
            Fault::endless_json(),
            expected,
        ),
        fault_case("endless sums", Route::Sums, When::Always, text.clone(), expected),
        fault_case("endless signature", Route::Signature, When::Always, text, expected),
    ]);
}

#[test]
fn large_responses_below_the_limit_use_bounded_memory() {
    let floods = [
        (Route::Versions, large_version_list("{\"version\":\"1.0.0\"}", 15 << 20)),
        (Route::Versions, large_version_list("{}", 15 << 20)),
        (
            Route::Versions,
            large_version_list(
                "{\"version\":\"1.0.0\",\"platforms\":[{\"os\":\"a\",\"arch\":\"b\"}]}",
                15 << 20,
            ),
        ),
        (Route::Metadata, format!("[{}0]", "0,".repeat(3 << 20))),
        (Route::Sums, "0123 f\n".repeat(500 << 10)),
        (Route::Signature, "\u{88}\0".repeat(1 << 20)),
    ];

    for (route, flood) in floods {
        let fixture = FaultFixture::standard();
        let fault = Fault::Reply(Reply::body(flood).header("Content-Type", "application/json"));
        fixture.registry.fault(&route.path(), fault);

        let outcome = fixture.mirror().outcome;
        assert!(
            [exit_code::VERIFICATION, exit_code::REMOTE].contains(&outcome.code),
            "{route:?}\n{outcome}"
        );
        assert_eq!(fixture.mirrored(), [""; 0]);
    }
}

/// A version list of about `size` bytes that repeats `entry`.
fn large_version_list(entry: &str, size: usize) -> String {
    let entries = format!("{entry},").repeat(size / (entry.len() + 1));
    format!("{{\"versions\":[{entries}{{\"version\":\"0.0.1\"}}]}}")
}

#[test]
fn deep_nesting_is_refused() {
    let deep = "[".repeat(200_000);
    let nested = json!({ "versions": [] }).to_string().replace("[]", &deep);
    let expected = Expected::Failure {
        code: exit_code::REMOTE,
        message: "is malformed",
        hint: "a bug in the registry",
    };
    let fault = Fault::Reply(Reply::body(nested).header("Content-Type", "application/json"));

    run_cases(&[
        fault_case("deep versions", Route::Versions, When::Always, fault.clone(), expected),
        fault_case("deep metadata", Route::Metadata, When::Always, fault, expected),
    ]);
}

#[test]
fn faults_on_every_route_are_survived() {
    // The first request for each route fails, each with a different fault.
    let fixture = FaultFixture::standard();
    let faults = [
        Fault::status(502),
        Fault::HangUp,
        Fault::Truncate { after: 5 },
        Fault::retry_after(503, "0"),
        Fault::Reset { after: 1000 },
    ];
    let routes = ROUTES.into_iter().chain([Route::Archive]);
    for (route, fault) in routes.zip(faults) {
        fixture.registry.fault_when(&route.path(), When::First(1), fault);
    }

    fixture.mirror().outcome.expect_code(0);
    fixture.assert_has_package();
}

#[test]
fn number_of_requests_is_bounded() {
    // Each of the eight runs may send one request and one retry.
    let fixture = FaultFixture::standard();
    fixture.registry.fault(&Route::Versions.path(), Fault::status(503));

    thread::scope(|scope| {
        let runs = [(); 8].map(|()| scope.spawn(|| fixture.cx.run(mirror_net_arguments())));
        for run in runs {
            run.join().expect("no panic").expect_failure(exit_code::REMOTE, "status 503");
        }
    });

    assert_eq!(fixture.request_count(Route::Versions), 16);
}

#[test]
fn document_without_content_length_must_be_complete() {
    let whole = Fault::NoContentLength { after: usize::MAX };
    run_cases(&for_all_routes("whole", When::Always, &whole, Expected::Success { requests: 1 }));

    let half = Fault::NoContentLength { after: 10 };
    let failure = |code, message| Expected::Failure { code, message, hint: "" };
    for (route, expected) in [
        (Route::Versions, failure(exit_code::REMOTE, "not valid JSON")),
        (Route::Metadata, failure(exit_code::REMOTE, "not valid JSON")),
        (Route::Sums, failure(exit_code::VERIFICATION, "is not authentic")),
        (Route::Signature, failure(exit_code::VERIFICATION, "is not authentic")),
    ] {
        run_cases(&[fault_case("half", route, When::Always, half.clone(), expected)]);
    }
}
