//! Registries that do not respond with 404 for a platform that they lack.

use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::names::{LINUX, MACOS};
use provender_test_support::registry::paths;
use provender_test_support::{Outcome, ProviderSpec, Reply};
use serde_json::json;

/// The responses that may stand for a missing platform. Terrakube sends the first.
fn ambiguous_replies() -> [Reply; 3] {
    let nulls = json!({ "protocols": ["5.0"], "os": null, "arch": null, "download_url": null });
    [Reply::json(&nulls), Reply::status(400), Reply::status(403)]
}

/// Runs `line` for Linux and macOS. The registry lists the platforms `listed`, has a package for
/// Linux, and responds with `reply` for macOS.
fn run(line: &str, listed: &[&str], reply: Reply) -> Outcome {
    let net = ProviderSpec::new("acme/net").platforms([LINUX]).version("1.0.0");
    let mut fixture = Fixture::with_providers([net]);
    fixture.cx.env("PROVENDER_RETRY_DELAY", "1ms");
    fixture.root([("acme/net", "")]);

    let platforms = listed.iter().filter_map(|platform| platform.split_once('_'));
    let platforms: Vec<_> = platforms.map(|(os, arch)| json!({ "os": os, "arch": arch })).collect();
    let versions = json!({ "versions": [{ "version": "1.0.0", "platforms": platforms }] });
    fixture.registry.route(&paths::versions("acme/net"), Reply::json(&versions));
    fixture.registry.route(&paths::download("acme/net", "1.0.0", MACOS), reply);

    run_line(&fixture, &format!("{line} --platform {LINUX},{MACOS}"))
}

#[track_caller]
fn assert_is_error(outcome: &Outcome) {
    assert!(outcome.code != 0 && !outcome.to_string().contains("not published"), "{outcome}");
}

#[test]
fn ambiguous_response_for_an_unlisted_platform_means_unpublished() {
    for line in ["lock", "mirror --root . --to mirror"] {
        for reply in ambiguous_replies() {
            let outcome = run(line, &[LINUX], reply).expect_code(0);

            assert!(outcome.to_string().contains("not published"), "{outcome}");
        }
    }
}

#[test]
fn ambiguous_response_is_an_error_if_the_list_has_the_platform_or_none() {
    for listed in [&[LINUX, MACOS][..], &[]] {
        for reply in ambiguous_replies() {
            assert_is_error(&run("lock", listed, reply));
        }
    }
}

#[test]
fn other_failure_for_an_unlisted_platform_is_an_error() {
    for reply in [401, 429, 503].map(Reply::status).into_iter().chain([Reply::body("<html>")]) {
        assert_is_error(&run("lock", &[LINUX], reply));
    }
}
