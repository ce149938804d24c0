//! Units without a lock file, whose remote source has one.

use provender_foundation::address::Platform;
use provender_test_support::ProviderSpec;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::names::{HOST, LOCK_FILE};
use provender_test_support::fixtures::terragrunt::{
    init_repository, unit_with_source, versions_in_lock_file,
};
use provender_test_support::repository::create_tagged;

const FORGED: &str = "h1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";

/// The unit `live`. Its source locks `acme/dns` and `acme/net` at 1.0.0, with an unpublished hash.
fn repository() -> Fixture {
    let platform = Platform::current().to_string();
    let mut fixture = Fixture::with_providers(["acme/dns", "acme/net"].map(|address| {
        ProviderSpec::new(address).platforms([platform.as_str()]).version("1.0.0").version("1.1.0")
    }));
    init_repository(&mut fixture, "");
    fixture.cx.write("provender.hcl", "");

    fixture.root_in("old", [("acme/dns", "1.0.0"), ("acme/net", "1.0.0")]);
    run_line(&fixture, "lock -C old").expect_code(0);
    let honest = fixture.cx.read(&format!("old/{LOCK_FILE}"));
    let locks = honest.replace("hashes = [", &format!("hashes = [\n    \"{FORGED}\","));

    let catalog = fixture.cx.path("catalog");
    let main = required_providers([("acme/dns", ""), ("acme/net", "")]);
    create_tagged(&catalog, &[("main.tf", &main), (LOCK_FILE, &locks)]);

    let source = format!("git::file://{}?ref=v1", catalog.display());
    fixture.cx.write("live/terragrunt.hcl", unit_with_source(&source));
    fixture
}

#[test]
fn first_lock_file_keeps_the_versions_and_not_the_hashes() {
    for (line, expected) in [
        ("lock".to_owned(), "1.0.0 1.0.0"),
        ("lock --upgrade".to_owned(), "1.1.0 1.1.0"),
        (format!("lock --upgrade {HOST}/acme/net"), "1.0.0 1.1.0"),
        (format!("upgrade {HOST}/acme/net"), "1.0.0 1.1.0"),
    ] {
        let fixture = repository();

        run_line(&fixture, &format!("{line} -C live")).expect_code(0);

        assert_eq!(versions_in_lock_file(&fixture, "live").unwrap(), expected, "{line}");
        assert!(!fixture.cx.read(&format!("live/{LOCK_FILE}")).contains(FORGED), "{line}");
    }
}

#[test]
fn mirror_and_cache_get_the_versions_of_the_source() {
    let fixture = repository();

    run_line(&fixture, "mirror --root live --to mirror").expect_code(0);
    run_line(&fixture, "install -C live").expect_code(0);

    assert!(fixture.mirrored("net").join("1.0.0.json").exists());
    let requests = fixture.registry.request_lines();
    assert!(requests.iter().all(|line| !line.contains("1.1.0")), "{requests:?}");
}

#[test]
fn release_policy_applies_to_the_versions_of_the_source() {
    let fixture = repository();

    for (rule, reason) in [
        ("min_age = \"7d\"".to_owned(), "it is too new"),
        (format!("deny \"{HOST}/acme/net@1.0.0\" {{}}"), "is denied"),
    ] {
        fixture.cx.write("provender.hcl", rule);

        let outcome = run_line(&fixture, "lock -C live").expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("the unit's source locks"), "{outcome}");
        assert_eq!(versions_in_lock_file(&fixture, "live"), None);
        run_line(&fixture, "mirror --root live --to mirror")
            .expect_failure(exit_code::NOT_FOUND, reason);
    }
}

#[test]
fn registry_check_fails_until_the_unit_has_its_own_file() {
    let fixture = repository();
    run_line(&fixture, "lock --modules-only -C live").expect_code(0);
    run_line(&fixture, "verify --registry -C live")
        .expect_failure(exit_code::DIFFERENCE, "has no dependency lock file");

    run_line(&fixture, "lock -C live").expect_code(0);
    run_line(&fixture, "verify --registry -C live").expect_code(0);
}
