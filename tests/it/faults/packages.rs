//! Faults while a package is downloaded.

use std::time::Duration;

use bytes::Bytes;
use provender_test_support::fixtures::faults::{FaultFixture, NET_VERSION, Route, STALL_TIMEOUT};
use provender_test_support::fixtures::names::{LINUX, NET_ADDRESS};
use provender_test_support::{Fault, Reply, When, exit_code, fault};

use super::matrix::{Expected, FaultCase, fault_case, run_cases, run_in};

const ARCHIVE: Route = Route::Archive;

const CUT: Expected = Expected::Failure {
    code: exit_code::REMOTE,
    message: "the connection ended before the response was complete",
    hint: "check proxies and firewalls",
};

const OTHER_BYTES: Expected = Expected::Failure {
    code: exit_code::VERIFICATION,
    message: "the archive has SHA-256",
    hint: "a proxy or artifact store",
};

fn twice(name: &'static str, first: Fault, then: Fault, expected: Expected) -> FaultCase {
    FaultCase {
        name,
        route: ARCHIVE,
        faults: vec![(When::First(1), first), (When::From(2), then)],
        expected,
    }
}

#[test]
fn broken_connections_are_resumed_or_fail() {
    let once = When::First(1);
    let cut = || Fault::Truncate { after: 100_000 };
    run_cases(&[
        fault_case(
            "reset once",
            ARCHIVE,
            once,
            Fault::Reset { after: 100_000 },
            Expected::Success { requests: 2 },
        ),
        fault_case("reset always", ARCHIVE, When::Always, Fault::Reset { after: 1000 }, CUT),
        fault_case("cut always", ARCHIVE, When::Always, Fault::Truncate { after: 1000 }, CUT),
        fault_case("hung up once", ARCHIVE, once, Fault::HangUp, Expected::Success { requests: 2 }),
        fault_case("hung up always", ARCHIVE, When::Always, Fault::HangUp, CUT),
        twice("cut, no ranges then", cut(), Fault::NoRanges, Expected::Success { requests: 2 }),
        twice(
            "cut, wrong ranges then",
            cut(),
            Fault::WrongRange,
            Expected::Success { requests: 3 },
        ),
        twice(
            "cut, another file then",
            cut(),
            Fault::Changed(Bytes::from(vec![b'x'; 500_000])),
            OTHER_BYTES,
        ),
        FaultCase {
            name: "cut, no such range then",
            route: ARCHIVE,
            faults: vec![(When::Nth(1), cut()), (When::Nth(2), Fault::status(416))],
            expected: Expected::Success { requests: 3 },
        },
    ]);
}

#[test]
fn truncated_download_restarts_without_range_support() {
    let without_ranges = || {
        let fixture = FaultFixture::standard();
        let bytes = fixture.registry.archive_bytes("acme/net", "1.0.0", "linux_amd64");
        fixture
            .registry
            .route(&ARCHIVE.path(), Reply::file("application/zip", bytes).without_ranges());
        fixture
    };

    let cut = Fault::Truncate { after: 100_000 };
    run_in(
        &[
            fault_case(
                "cut once",
                ARCHIVE,
                When::First(1),
                cut.clone(),
                Expected::Success { requests: 2 },
            ),
            fault_case("cut always", ARCHIVE, When::Always, cut, CUT),
        ],
        &without_ranges,
    );
}

#[test]
fn altered_bodies_fail_verification() {
    let always = When::Always;
    let short = Reply::file("application/zip", vec![b'x'; 1000]);
    run_cases(&[
        fault_case("shorter", ARCHIVE, always, Fault::Reply(short), OTHER_BYTES),
        fault_case("empty", ARCHIVE, always, Fault::Reply(Reply::body("")), OTHER_BYTES),
        fault_case("longer", ARCHIVE, always, Fault::Longer { extra: 1000 }, OTHER_BYTES),
        fault_case("flipped", ARCHIVE, always, Fault::WrongBytes, OTHER_BYTES),
        // Bytes beyond the `Content-Length` are ignored.
        fault_case(
            "more than announced",
            ARCHIVE,
            always,
            Fault::Overrun { extra: 1000 },
            Expected::Success { requests: 1 },
        ),
    ]);
}

#[test]
fn silent_servers_hit_the_stall_timeout() {
    let silent = Expected::Failure {
        code: exit_code::REMOTE,
        message: "the server stopped sending data",
        hint: "PROVENDER_STALL_TIMEOUT",
    };
    let slow = Fault::Slow { chunk: 70_000, pause: Duration::from_millis(800) };
    let cases = [
        fault_case(
            "silent start",
            ARCHIVE,
            When::First(1),
            Fault::StallBeforeHead,
            Expected::Success { requests: 2 },
        ),
        fault_case(
            "stalled once",
            ARCHIVE,
            When::First(1),
            Fault::Stall { after: 100_000 },
            Expected::Success { requests: 2 },
        ),
        fault_case("stalled always", ARCHIVE, When::Always, Fault::Stall { after: 10 }, silent),
        // The whole download takes longer than the timeout, but no single pause does.
        fault_case("slow", ARCHIVE, When::Always, slow, Expected::Success { requests: 1 }),
    ];

    run_in(&cases, &|| FaultFixture::with_timeout(STALL_TIMEOUT, 4));
}

#[test]
fn error_statuses_are_retried_or_reported() {
    let always = When::Always;
    let failure = |message, hint| Expected::Failure { code: exit_code::REMOTE, message, hint };
    let server_errors = FaultCase {
        name: "500, then 502",
        route: ARCHIVE,
        faults: vec![(When::Nth(1), Fault::status(500)), (When::Nth(2), Fault::status(502))],
        expected: Expected::Success { requests: 3 },
    };
    let retry_after = Fault::retry_after(429, "0");

    run_cases(&[
        server_errors,
        fault_case(
            "429 once",
            ARCHIVE,
            When::First(1),
            Fault::status(429),
            Expected::Success { requests: 2 },
        ),
        fault_case(
            "429 and a wait",
            ARCHIVE,
            When::First(2),
            retry_after,
            Expected::Success { requests: 3 },
        ),
        fault_case(
            "429 always",
            ARCHIVE,
            always,
            Fault::status(429),
            failure("status 429 after 3 attempts", "fewer `--jobs`"),
        ),
        fault_case(
            "504 always",
            ARCHIVE,
            always,
            Fault::status(504),
            failure("status 504 after 3 attempts", "try again later"),
        ),
        fault_case(
            "404",
            ARCHIVE,
            always,
            Fault::status(404),
            failure("status 404", "contact their operators"),
        ),
        fault_case(
            "403",
            ARCHIVE,
            always,
            Fault::status(403),
            Expected::Failure {
                code: exit_code::AUTHENTICATION,
                message: "status 403",
                hint: "may refuse your network",
            },
        ),
        fault_case(
            "404",
            ARCHIVE,
            always,
            Fault::status(404),
            failure("status 404", "contact their operators"),
        ),
    ]);
}

#[test]
fn retry_after_is_respected() {
    let fixture = FaultFixture::standard();
    let retry_after = Fault::retry_after(503, "2");
    fixture.registry.fault_when(&ARCHIVE.path(), When::First(1), retry_after);

    let measured = fixture.mirror();
    measured.outcome.expect_code(0);
    assert!(measured.time >= Duration::from_secs(2), "{:?}", measured.time);
}

#[test]
fn body_without_content_length_is_complete_if_its_digest_matches() {
    let whole = || Fault::NoContentLength { after: usize::MAX };
    run_cases(&[
        fault_case("whole", ARCHIVE, When::Always, whole(), Expected::Success { requests: 1 }),
        fault_case(
            "cut once",
            ARCHIVE,
            When::First(1),
            Fault::NoContentLength { after: 1000 },
            Expected::Success { requests: 2 },
        ),
        fault_case(
            "cut always",
            ARCHIVE,
            When::Always,
            Fault::NoContentLength { after: 1000 },
            CUT,
        ),
    ]);
}

#[test]
fn mismatched_ranges_are_fetched_again() {
    let fixture = FaultFixture::standard();
    let bytes = fixture.registry.archive_bytes(NET_ADDRESS, NET_VERSION, LINUX);
    // Serve another file with the same entity tag, so that its range seems to continue the first
    // download.
    let tag = Reply::file("application/zip", bytes.clone()).etag();
    let other = Reply::file("application/zip", fault::flip_bit(&bytes)).header("ETag", &tag);
    let path = ARCHIVE.path();
    let registry = &fixture.registry;
    registry.fault_when(&path, When::First(1), Fault::Truncate { after: 100_000 });
    registry.fault_when(&path, When::Nth(2), Fault::Reply(other));

    fixture.mirror().outcome.expect_code(0);

    let requests = registry.requests_for(&path);
    let ranges = requests.iter().map(|request| request.header("range").is_some());
    assert_eq!(ranges.collect::<Vec<_>>(), [false, true, false]);
}
