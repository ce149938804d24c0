//! A mirror that a newer version of the program has written to.

use provender_test_support::ProviderSpec;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, edit_json, mirror_digests};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::publish::{expect_error, run_words};
use serde_json::{Value, json};

/// A mirror with version 1.0.0, whose catalog is then edited.
fn mirrored(edit: impl Fn(&mut Value)) -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let fixture = Fixture::with_providers([net, ProviderSpec::new("acme/dns").version("1.0.0")]);
    fixture.mirror([&format!("{HOST}/acme/net@1.0.0")]).expect_code(0);
    fixture.mirror([&format!("{HOST}/acme/dns@1.0.0")]).expect_code(0);

    let catalog = format!("mirror/catalogs/providers/{HOST}/acme/net.json");
    edit_json(&fixture.cx.work_dir().join(catalog), edit);
    fixture
}

#[test]
fn unknown_field_stops_writers_but_not_readers() {
    let fixture = mirrored(|catalog| catalog["entries"][0]["legal_hold"] = json!(true));
    let before = mirror_digests(&fixture);

    for line in [
        &format!("mirror {HOST}/acme/net@1.1.0 --to mirror --platform {LINUX}"),
        "mirror prune --mirror mirror --unused-for 0 --grace 0 --allow-empty --yes",
        "mirror copy --from mirror --to copy",
        "mirror export x.tar --mirror mirror",
    ] {
        expect_error(&fixture.cx, line, exit_code::LOCAL, "the field `legal_hold`");
        assert_eq!(mirror_digests(&fixture), before, "{line}");
    }

    fixture.root([("acme/net", "1.0.0")]);
    fixture.install(["--mirror", "mirror"]).expect_code(0);
    run_words(&fixture.cx, "mirror list --mirror mirror").expect_code(0);
    run_words(&fixture.cx, "mirror verify --mirror mirror").expect_code(0);
    fixture.mirror([&format!("{HOST}/acme/dns@1.0.0")]).expect_code(0);
}

#[test]
fn newer_format_is_not_called_damaged() {
    let fixture = mirrored(|catalog| *catalog = json!({ "format": 2, "releases": [] }));

    let outcome =
        run_words(&fixture.cx, "mirror list --mirror mirror").expect_code(exit_code::LOCAL);

    assert!(outcome.stderr.contains("upgrade `provender`"), "{outcome}");
    assert!(!outcome.stderr.contains("damaged"), "{outcome}");
}
