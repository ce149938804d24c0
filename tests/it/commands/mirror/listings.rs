//! The paged listing behind patterns: a short list never passes for a whole one.

use std::sync::atomic::{AtomicUsize, Ordering};

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::listings::{
    LISTED_MODULES, LISTED_PROVIDERS, assert_reports, is_stored, unlisted_registry,
};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::listing::{MAX_PAGE_ENTRIES, list, listing_page};
use provender_test_support::{Fault, Outcome, Reply, TestServer, exit_code};
use serde_json::json;

fn mirror(fixture: &Fixture, pattern: &str) -> Outcome {
    fixture.mirror([&format!("{HOST}/{pattern}")])
}

#[test]
fn small_pages_with_an_entry_for_each_version_are_read_to_the_end() {
    for kind in [LISTED_PROVIDERS, LISTED_MODULES] {
        let fixture = unlisted_registry();
        let [first, last] = kind.packages;
        let versions = (0..3 * MAX_PAGE_ENTRIES).map(|minor| format!("{first}@0.{minor}.0"));
        let names: Vec<String> = versions.chain([last.to_owned()]).collect();
        list(&fixture.registry, kind.name, &names);

        mirror(&fixture, kind.pattern).expect_code(0);

        assert_eq!(kind.stored(&fixture), [true, true]);
        assert_eq!(fixture.registry.requests_for(&kind.path()).len(), 2 * 4);
    }
}

#[test]
fn short_and_empty_pages_do_not_end_a_listing() {
    let fixture = unlisted_registry();
    LISTED_MODULES.route(&fixture, |offset| match offset {
        0 => LISTED_MODULES.page(0, Some(100)),
        1 | 200 => LISTED_MODULES.page(1, None),
        _ => LISTED_MODULES.empty_page(Some(offset + 100)),
    });

    mirror(&fixture, LISTED_MODULES.pattern).expect_code(0);

    assert_eq!(LISTED_MODULES.stored(&fixture), [true, true]);
}

#[test]
fn bad_second_page_fails_the_run() {
    for kind in [LISTED_PROVIDERS, LISTED_MODULES] {
        let fixture = unlisted_registry();
        let restarted = json!({ "meta": { "current_offset": 0 }, kind.name: [] });

        for (second, code, expected) in [
            (Reply::status(500), exit_code::REMOTE, "status 500"),
            (Reply::status(404), exit_code::REMOTE, "status 404"),
            (Reply::status(204), exit_code::REMOTE, "status 204"),
            (Reply::status(401), exit_code::AUTHENTICATION, "requires credentials"),
            (Reply::file("text/html", "<html>Sign in</html>"), exit_code::REMOTE, "a web page"),
            (Reply::body("{\"meta\": {"), exit_code::REMOTE, "is malformed"),
            (Reply::json(&json!({ "errors": ["busy"] })), exit_code::REMOTE, "the list is missing"),
            (Reply::json(&restarted), exit_code::REMOTE, "offset 0 instead of 1"),
            (kind.page(1, Some(1)), exit_code::REMOTE, "does not advance"),
            (kind.page(1, Some(0)), exit_code::REMOTE, "does not advance"),
            (kind.page(0, Some(2)), exit_code::REMOTE, "repeats an earlier one"),
            (kind.page(0, None), exit_code::REMOTE, "repeats an earlier one"),
            (
                Reply::body(vec![b' '; 17 << 20]).chunked(),
                exit_code::REMOTE,
                "more than the allowed",
            ),
        ] {
            kind.route(&fixture, move |offset| match offset {
                0 => kind.page(0, Some(1)),
                _ => second.clone(),
            });

            assert_reports(&mirror(&fixture, kind.pattern).expect_code(code), expected);
        }
    }
}

#[test]
fn previews_fail_for_a_truncated_page() {
    let fixture = unlisted_registry();
    list(&fixture.registry, "providers", &LISTED_PROVIDERS.packages);
    mirror(&fixture, "acme/*").expect_code(0);
    fixture.registry.fault(&LISTED_PROVIDERS.path(), Fault::Truncate { after: 20 });

    for option in ["--check", "--dry-run"] {
        let outcome =
            fixture.mirror([&format!("{HOST}/acme/*"), option]).expect_code(exit_code::REMOTE);
        assert_reports(&outcome, "no complete response");
    }
}

#[test]
fn endless_pages_fail_the_run() {
    let fixture = unlisted_registry();
    LISTED_MODULES.route(&fixture, |offset| LISTED_MODULES.empty_page(Some(offset + 100)));

    assert_reports(
        &mirror(&fixture, LISTED_MODULES.pattern).expect_code(exit_code::REMOTE),
        "does not end",
    );
}

#[test]
fn offset_that_skips_entries_fails_the_run() {
    let fixture = unlisted_registry();
    LISTED_PROVIDERS.route(&fixture, |offset| match offset {
        0 | 1 => LISTED_PROVIDERS.page(offset, Some(offset + 100)),
        _ => LISTED_PROVIDERS.empty_page(None),
    });

    assert_reports(&mirror(&fixture, "acme/*").expect_code(exit_code::REMOTE), "skip entries");
}

#[test]
fn host_without_a_listing_is_reported() {
    let fixture = unlisted_registry();

    for reply in [Reply::status(404), Reply::status(405), Reply::file("text/html", "<html></html>")]
    {
        for kind in [LISTED_PROVIDERS, LISTED_MODULES] {
            fixture.registry.route(&kind.path(), reply.clone());

            let outcome = mirror(&fixture, kind.pattern).expect_code(exit_code::NOT_FOUND);
            assert_reports(&outcome, &format!("has no listing of its {}", kind.name));
        }
    }
}

#[test]
fn refused_listing_shows_the_reason() {
    let fixture = unlisted_registry();
    let refusal = Reply::file("text/plain", "it would be incomplete").with_status(501);
    fixture.registry.route(&LISTED_PROVIDERS.path(), refusal);

    assert_reports(
        &mirror(&fixture, "acme/*").expect_code(exit_code::REMOTE),
        "it would be incomplete",
    );
}

#[test]
fn pattern_without_a_match_fails_the_run() {
    let fixture = unlisted_registry();
    list(&fixture.registry, "providers", &LISTED_PROVIDERS.packages);
    list(&fixture.registry, "modules", &LISTED_MODULES.packages);

    for pattern in ["other/*", "acme/*/azure", "other/**"] {
        assert_reports(&mirror(&fixture, pattern).expect_code(exit_code::NOT_FOUND), "matches no");
    }
}

#[test]
fn listing_of_only_one_kind_is_mirrored_and_fails_the_run() {
    for kind in [LISTED_PROVIDERS, LISTED_MODULES] {
        let fixture = unlisted_registry();
        list(&fixture.registry, kind.name, &kind.packages);

        let outcome = mirror(&fixture, "acme/**").expect_code(exit_code::NOT_FOUND);

        assert_eq!(kind.stored(&fixture), [true, true]);
        assert_reports(&outcome, &format!("{HOST}/{}", kind.pattern));
        mirror(&fixture, kind.pattern).expect_code(0);
    }
}

#[test]
fn namespace_that_is_not_found_is_looked_up_in_the_whole_listing() {
    let fixture = unlisted_registry();
    list(&fixture.registry, "providers", &LISTED_PROVIDERS.packages);
    list(&fixture.registry, "modules", &["other/app/aws"]);
    fixture.registry.route(&LISTED_PROVIDERS.path(), Reply::status(404));

    mirror(&fixture, "acme/**").expect_code(0);

    assert_eq!(LISTED_PROVIDERS.stored(&fixture), [true, true]);
}

#[test]
fn host_without_a_module_registry_needs_only_its_providers_listed() {
    let fixture = Fixture::standard();
    list(&fixture.registry, "providers", &["acme/net"]);

    mirror(&fixture, "**").expect_code(0);

    assert!(is_stored(&fixture, "acme/net"));
}

#[test]
fn hostile_names_and_urls_are_never_requested() {
    for (kind, pattern) in [(LISTED_PROVIDERS, "acme/*"), (LISTED_MODULES, "acme/*/aws")] {
        let fixture = unlisted_registry();
        let other = TestServer::empty();
        let other_host = format!("127.0.0.1:{}", other.port());

        let entries = [
            ("acme", "\n::error::\u{1b}[2Jevil"),
            ("acme", "../../evil"),
            ("acme", "evil?x="),
            ("acme", "evil@1.0.0"),
            ("acme", "*"),
            ("acme", ""),
            ("evil", "net"),
            (other_host.as_str(), "acme/evil"),
        ]
        .map(
            |(namespace, name)| json!({ "namespace": namespace, "name": name, "provider": "aws" }),
        );
        let meta = json!({ "next_offset": entries.len(), "next_url": other.url("/evil") });
        let first = json!({ "meta": meta, kind.name: entries });
        kind.route(&fixture, move |offset| match offset {
            0 => Reply::json(&first),
            _ => kind.page(1, None),
        });

        let outcome = mirror(&fixture, pattern).expect_code(0);

        assert_reports(&outcome, "ignoring 6 invalid addresses");
        assert!(
            !outcome.stderr.contains('\u{1b}') && !outcome.stderr.contains("\n::"),
            "{outcome}"
        );
        assert_eq!(kind.stored(&fixture), [false, true]);
        assert!(!fixture.registry.request_lines().concat().contains("evil"));
        assert_eq!(other.connections(), 0);
    }
}

#[test]
fn token_goes_to_each_page_but_not_to_another_host() {
    let mut fixture = unlisted_registry();
    fixture.cx.env("TF_TOKEN_registry_example_test", "secret-token");
    let other = TestServer::empty();
    other.route("/page", LISTED_PROVIDERS.page(1, None));
    let target = other.url("/page");
    LISTED_PROVIDERS.route(&fixture, move |offset| match offset {
        0 => LISTED_PROVIDERS.page(0, Some(1)),
        _ => Reply::redirect(&target),
    });

    fixture.mirror([&format!("{HOST}/acme/*"), "--allow-host", &other.host()]).expect_code(0);

    let pages = fixture.registry.requests_for(&LISTED_PROVIDERS.path());
    let tokens: Vec<_> = pages.iter().map(|request| request.header("authorization")).collect();
    assert_eq!(tokens, [Some("Bearer secret-token"); 4]);
    assert_eq!(other.requests()[0].header("authorization"), None);
}

#[test]
fn pattern_for_both_kinds_warns_if_its_host_can_have_no_modules() {
    let mut fixture = unlisted_registry();
    fixture.cx.config(&fixture.registry.host_block("localhost"));
    list(&fixture.registry, "providers", &LISTED_PROVIDERS.packages);

    for (line, warns) in [
        ("mirror localhost/** --to mirror", true),
        ("mirror localhost/acme/**@1.0.0 --to mirror", true),
        ("publish tf.example.test/** --from localhost --mirror own --dry-run", true),
        ("mirror localhost/** --to mirror --providers-only", false),
        ("mirror localhost/*/* --to mirror", false),
    ] {
        let outcome = fixture.cx.run(line.split(' '));
        assert_eq!(outcome.stderr.contains("matches only providers"), warns, "{outcome}");
    }
}

#[test]
fn deletion_between_two_pages_hides_no_name() {
    for (kind, deleted) in [(LISTED_PROVIDERS, "acme/a"), (LISTED_MODULES, "acme/a/aws")] {
        let fixture = unlisted_registry();
        let requests = AtomicUsize::new(0);
        kind.route(&fixture, move |offset| match requests.fetch_add(1, Ordering::Relaxed) {
            0 => Reply::json(&listing_page(kind.name, &[deleted], Some(1))),
            _ => kind.page(offset, (offset == 0).then_some(1)),
        });

        mirror(&fixture, kind.pattern).expect_code(0);

        assert_eq!(kind.stored(&fixture), [true, true]);
    }
}

#[test]
fn listing_that_keeps_changing_fails_the_run() {
    let fixture = unlisted_registry();
    let requests = AtomicUsize::new(0);
    LISTED_PROVIDERS.route(&fixture, move |offset| {
        let name = format!("acme/p{}", requests.fetch_add(1, Ordering::Relaxed));
        Reply::json(&listing_page("providers", &[name], (offset == 0).then_some(1)))
    });

    assert_reports(
        &mirror(&fixture, "acme/*").expect_code(exit_code::REMOTE),
        "other names each time",
    );
}

#[test]
fn whole_listing_warns_if_it_may_lack_internal_modules() {
    let fixture = unlisted_registry();
    let mut listing = listing_page("modules", &LISTED_MODULES.packages, None);
    listing["modules"][0]["internal"] = json!(false);

    for (namespace, pattern, warns) in [("", "*/*/*", true), ("acme", "acme/*/*", false)] {
        fixture.registry.route(&format!("/v1/modules/{namespace}"), Reply::json(&listing));

        let outcome = mirror(&fixture, pattern).expect_code(0);
        assert_eq!(outcome.stderr.contains("internal modules"), warns, "{outcome}");
    }
}
