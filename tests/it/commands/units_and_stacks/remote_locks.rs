//! Units without a lock file, whose remote source has one.

use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::names::{HOST, LOCK_FILE, NET};
use provender_test_support::fixtures::real_tool::portable_provider;
use provender_test_support::fixtures::terragrunt::{
    init_repository, unit_with_source, versions_in_lock_file,
};
use provender_test_support::module::call;
use provender_test_support::repository::{commit_all, create_tagged, git};
use provender_test_support::{ProviderSpec, exit_code};

/// An unpublished hash. It sorts after the others, although the source lists it first.
const FORGED: &str = "h1:zzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzw=";

fn with_two_versions(provider: ProviderSpec) -> ProviderSpec {
    provider.version("1.0.0").version("1.1.0")
}

/// The unit `live`. Its source locks `acme/dns` and `acme/net` at 1.0.0, with an unpublished hash.
pub(in crate::commands) fn repository() -> Fixture {
    repository_with(|locks| locks.replace("hashes = [", &format!("hashes = [\n    \"{FORGED}\",")))
}

/// Like [`repository`], but `edit` changes the honest lock file, which stays in `old`.
fn repository_with(edit: impl Fn(&str) -> String) -> Fixture {
    let providers = ["acme/dns", "acme/net"].map(portable_provider).map(with_two_versions);
    let mut fixture = Fixture::with_providers(providers);
    init_repository(&mut fixture, "");
    fixture.cx.write("provender.hcl", "");

    fixture.root_in("old", [("acme/dns", "1.0.0"), ("acme/net", "1.0.0")]);
    run_line(&fixture, "lock -C old --no-cache").expect_code(0);
    let locks = edit(&fixture.cx.read(&format!("old/{LOCK_FILE}")));

    let catalog = fixture.cx.path("catalog");
    let main = required_providers([("acme/dns", ""), ("acme/net", "")]);
    create_tagged(&catalog, &[("main.tf", &main), (LOCK_FILE, &locks)]);
    use_source(&fixture, "v1");
    fixture
}

fn use_source(fixture: &Fixture, tag: &str) {
    let source = format!("git::file://{}?ref={tag}", fixture.cx.path("catalog").display());
    fixture.cx.write("live/terragrunt.hcl", unit_with_source(&source));
}

/// Commits and tags the files of the source.
fn release_source(fixture: &Fixture, tag: &str) {
    let catalog = fixture.cx.path("catalog");
    commit_all(&catalog, tag);
    git(&catalog, &["tag", tag]);
}

/// Gives `acme/net` other packages, in the registry and in the directory `forged`.
fn replace_net(fixture: &Fixture) {
    let other = portable_provider("acme/net").extra_file("other", b"other").version("1.0.0");
    fixture.registry.publish(&other);

    let line = format!("mirror {NET} {HOST}/acme/dns --all-versions --to ../forged");
    run_line(fixture, &line).expect_code(0);
}

#[test]
fn first_lock_file_has_the_hashes_of_the_versions_that_stay() {
    for (line, expected) in [
        ("lock".to_owned(), "1.0.0 1.0.0"),
        ("lock --upgrade".to_owned(), "1.1.0 1.1.0"),
        (format!("lock --upgrade {HOST}/acme/net"), "1.0.0 1.1.0"),
        (format!("upgrade {HOST}/acme/net"), "1.0.0 1.1.0"),
    ] {
        let fixture = repository();

        let outcome = run_line(&fixture, &format!("{line} -C live")).expect_code(0);

        assert_eq!(versions_in_lock_file(&fixture, "live").unwrap(), expected, "{line}");
        let copied = fixture.cx.read(&format!("live/{LOCK_FILE}")).matches(FORGED).count();
        assert_eq!(copied, expected.matches("1.0.0").count(), "{line}");
        assert_eq!(
            outcome.stderr.contains("`provender verify --registry"),
            copied > 0,
            "{outcome}"
        );
    }
}

#[test]
fn mirror_and_cache_get_the_versions_of_the_source() {
    let fixture = repository();

    run_line(&fixture, "mirror --root live --to mirror").expect_code(0);
    run_line(&fixture, "mirror verify mirror --root live").expect_code(0);
    run_line(&fixture, "install -C live").expect_code(0);

    assert!(fixture.mirrored("net").join("1.0.0.json").exists());
    let requests = fixture.registry.request_lines();
    assert!(requests.iter().all(|line| !line.contains("1.1.0")), "{requests:?}");
}

#[test]
fn registry_check_fails_until_the_unit_has_its_own_file() {
    let fixture = repository_with(str::to_owned);
    run_line(&fixture, "lock --modules-only -C live").expect_code(0);
    run_line(&fixture, "verify --registry -C live")
        .expect_failure(exit_code::DIFFERENCE, "has no dependency lock file");

    run_line(&fixture, "lock -C live").expect_code(0);
    run_line(&fixture, "verify --registry -C live").expect_code(0);
}

#[test]
fn registry_check_reports_a_hash_that_the_source_has_added() {
    let fixture = repository();
    run_line(&fixture, "lock -C live").expect_code(0);

    let outcome = run_line(&fixture, "verify --registry -C live");

    assert!(outcome.expect_code(exit_code::VERIFICATION).stdout.contains(FORGED));
}

#[test]
fn every_command_refuses_a_package_that_the_source_does_not_lock() {
    let fixture = repository_with(str::to_owned);
    replace_net(&fixture);

    // From the second command on, the cache has the other package.
    for line in [
        "lock --root live",
        "lock --root live --mirror ../forged",
        &format!("lock {HOST}/acme/dns --root live"),
        "lock --upgrade --root live",
        "upgrade --root live",
        "upgrade --root live --mirror ../forged",
        "install --root live",
        "install --root live --mirror ../forged",
        "mirror --root live --to mirror",
        "mirror verify ../forged --root live",
    ] {
        let outcome = run_line(&fixture, line);

        assert_eq!(outcome.code, exit_code::VERIFICATION, "{line}: {outcome}");
        assert_eq!(versions_in_lock_file(&fixture, "live"), None, "{line}");
    }
}

#[test]
fn entries_that_only_a_working_copy_has_are_inherited() {
    for is_generated in [true, false] {
        let fixture = repository_with(|_| String::new());
        let old = format!("old/{LOCK_FILE}");
        let unit = fixture.cx.read("live/terragrunt.hcl");
        if is_generated {
            let block = format!(
                "generate \"g\" {{\n  path = \"{LOCK_FILE}\"\n  if_exists = \"overwrite\"\n  contents = file(\"../{old}\")\n}}\n"
            );
            fixture.cx.write("live/terragrunt.hcl", unit + &block);
        } else {
            let unit = unit.replace('}', "  copy_terraform_lock_file = false\n}");
            fixture.cx.write("live/terragrunt.hcl", unit);
            fixture
                .cx
                .write(&format!("live/.terragrunt-cache/a/b/{LOCK_FILE}"), fixture.cx.read(&old));
        }
        replace_net(&fixture);

        run_line(&fixture, "lock --root live").expect_code(exit_code::VERIFICATION);
        assert_eq!(versions_in_lock_file(&fixture, "live"), None);
    }
}

#[test]
fn entry_that_no_configuration_requires_is_inherited_only_for_a_backend() {
    for (backend, expected) in
        [("", "1.0.0"), ("terraform {\n  backend \"http\" {}\n}\n", "1.0.0 1.0.0")]
    {
        let fixture = repository_with(str::to_owned);
        fixture.cx.write("../catalog/main.tf", required_providers([("acme/dns", "")]) + backend);
        release_source(&fixture, "v2");
        use_source(&fixture, "v2");

        run_line(&fixture, "lock -C live").expect_code(0);

        assert_eq!(versions_in_lock_file(&fixture, "live").unwrap(), expected);
        run_line(&fixture, "lock --check -C live").expect_code(0);
    }
}

#[test]
fn hints_of_a_refusal_lead_to_a_lock_file() {
    let fixture = repository_with(str::to_owned);
    replace_net(&fixture);
    let outcome = run_line(&fixture, "lock --root live --mirror ../forged");
    outcome.expect_failure(exit_code::VERIFICATION, "first copy that file into the unit");

    run_line(&fixture, "providers lock --root live")
        .expect_failure(exit_code::LOCAL, "copy that into the unit");

    fixture.cx.write(&format!("live/{LOCK_FILE}"), fixture.cx.read(&format!("old/{LOCK_FILE}")));
    run_line(&fixture, &format!("providers lock {HOST}/acme/dns --root live")).expect_code(0);
}

#[test]
fn upgrade_fails_if_it_would_leave_out_an_inherited_entry() {
    let fixture = repository_with(|locks| {
        locks.split_inclusive('\n').filter(|line| !line.contains("zh:")).collect()
    });
    replace_net(&fixture);

    let outcome = run_line(&fixture, "upgrade --root live --mirror ../forged");

    outcome.expect_failure(exit_code::DIFFERENCE, "the unit gets no lock file");
    assert_eq!(fixture.names("live"), ["terragrunt.hcl"]);
}

#[test]
fn unit_gets_no_lock_file_without_the_provider_of_an_unavailable_module() {
    let fixture = repository_with(str::to_owned);
    let missing = call("net", &fixture.registry.url("/missing.zip"));
    fixture.cx.write("../catalog/main.tf", required_providers([("acme/dns", "")]) + &missing);
    release_source(&fixture, "v2");
    use_source(&fixture, "v2");

    for line in ["lock -C live", "upgrade -C live"] {
        assert_ne!(run_line(&fixture, line).code, 0, "{line}");
        assert_eq!(versions_in_lock_file(&fixture, "live"), None, "{line}");
    }
}

#[test]
fn upgraded_source_brings_its_own_entries() {
    let fixture = repository_with(str::to_owned);
    release_source(&fixture, "v1.0.0");
    use_source(&fixture, "v1.0.0");
    run_line(&fixture, "lock --upgrade -C ../catalog").expect_code(0);
    release_source(&fixture, "v1.1.0");

    run_line(&fixture, "upgrade module.terragrunt-source -C live").expect_code(0);

    assert_eq!(versions_in_lock_file(&fixture, "live").unwrap(), "1.1.0 1.1.0");
}

#[test]
fn no_hint_locks_only_the_known_providers_of_a_unit() {
    let stale_entry = format!("provider \"{HOST}/acme/old\" {{\n  version = \"1.0.0\"\n}}\n");
    let generate = "generate \"x\" {\n  path = \"x.tf\"\n  if_exists = \"overwrite\"\n  contents = run_cmd(\"x\")\n}\n";
    let by_address = format!("lock {HOST}/acme/dns {NET} --chdir live");

    for (more_entries, works) in [("", true), (stale_entry.as_str(), false)] {
        let fixture = repository_with(|locks| format!("{locks}{more_entries}"));
        fixture.cx.write("live/terragrunt.hcl", fixture.cx.read("live/terragrunt.hcl") + generate);

        let outcome = run_line(&fixture, "lock -C live").expect_code(exit_code::DIFFERENCE);

        assert!(!outcome.stderr.contains(&by_address), "{outcome}");
        assert_eq!(run_line(&fixture, &by_address).code == 0, works);
    }
}
