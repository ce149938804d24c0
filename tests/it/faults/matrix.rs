//! Table-driven fault tests: each case injects faults into one route, and says how the run must
//! end.

use std::thread;

use provender_test_support::fixtures::faults::{FaultFixture, Route};
use provender_test_support::{Fault, When};

/// How a run ends.
#[derive(Clone, Copy, Debug)]
pub(super) enum Expected {
    /// The package is mirrored, after this many requests for the faulty route.
    Success { requests: usize },
    /// The run exits with `code`. Its error contains `message`, and its hints contain `hint`.
    Failure { code: i32, message: &'static str, hint: &'static str },
}

/// The faults of one route, and the expected result.
pub(super) struct FaultCase {
    pub(super) name: &'static str,
    pub(super) route: Route,
    /// The first fault whose condition matches a request is applied.
    pub(super) faults: Vec<(When, Fault)>,
    pub(super) expected: Expected,
}

/// Creates a case with one fault.
pub(super) fn fault_case(
    name: &'static str,
    route: Route,
    when: When,
    fault: Fault,
    expected: Expected,
) -> FaultCase {
    let faults = vec![(when, fault)];
    FaultCase { name, route, faults, expected }
}

/// How many cases run at once. They spend most of their time waiting.
const MAX_CONCURRENT_CASES: usize = 8;

/// Runs each case in a new standard fixture.
pub(super) fn run_cases(cases: &[FaultCase]) {
    run_in(cases, &FaultFixture::standard);
}

/// Like [`run_cases`], but calls `fixture` to create the fixture of each case.
pub(super) fn run_in(cases: &[FaultCase], fixture: &(dyn Fn() -> FaultFixture + Sync)) {
    let mut failed = Vec::new();
    for batch in cases.chunks(MAX_CONCURRENT_CASES) {
        thread::scope(|scope| {
            let start = |case| (case, scope.spawn(move || check(case, fixture())));
            let running: Vec<_> = batch.iter().map(start).collect();
            for (case, running) in running {
                if running.join().is_err() {
                    failed.push(format!("{} of {:?}", case.name, case.route));
                }
            }
        });
    }

    assert!(failed.is_empty(), "failed, see above: {failed:?}");
}

fn check(case: &FaultCase, mut fixture: FaultFixture) {
    let name = case.name;
    for (when, fault) in &case.faults {
        fixture.registry.fault_when(&case.route.path(), *when, fault.clone());
    }

    let measured = fixture.mirror();
    let outcome = &measured.outcome;

    match case.expected {
        Expected::Success { requests } => {
            assert_eq!(outcome.code, 0, "{name}\n{outcome}");
            assert_eq!(fixture.request_count(case.route), requests, "{name}\n{outcome}");
        }
        Expected::Failure { code, message, hint } => {
            assert_eq!(outcome.code, code, "{name}\n{outcome}");
            let (error_text, hint_text) = outcome.stderr.split_once("\nhint: ").unwrap_or_default();
            assert!(error_text.contains(message), "{name}: no `{message}`\n{outcome}");
            assert!(hint_text.contains(hint), "{name}: no `{hint}`\n{outcome}");
            assert_eq!(fixture.mirrored(), [""; 0], "{name}\n{outcome}");
        }
    }

    fixture.registry.clear_faults();
    fixture.reset_timeouts();
    fixture.mirror().outcome.expect_code(0);
    fixture.assert_has_package();
}
