//! The check for pull requests, and hints, behind a network mirror without catalogs or signatures.

use std::fs;

use provender_test_support::archive::{archive_entry, archive_file, h1, zh, zip};
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::publish_module_files;
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE, NET};
use provender_test_support::fixtures::network_mirror::{
    ListedHashes, fill_network_mirror, lock_entry,
};
use provender_test_support::fixtures::real_tool::is_archive;
use provender_test_support::fixtures::real_tool::package_requests;
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{
    Fault, Outcome, ProviderSpec, Reply, TestRegistry, TestServer, exit_code, tree,
};
use serde_json::json;

const PLATFORMS: [&str; 4] = [LINUX, "darwin_arm64", "linux_386", "openbsd_amd64"];
const VERIFY: &str = "verify --registry --mirror URL --platform linux_amd64 --no-cache";

/// The user's `network_mirror` has `acme/net`, whose registry is blocked. `corp/own` is `direct`.
struct Company {
    fixture: Fixture,
    mirror: TestServer,
}

impl Company {
    fn new(listed: ListedHashes) -> Self {
        let provider = |address| {
            ProviderSpec::new(address).platforms(PLATFORMS).version("1.0.0").version("2.0.0")
        };
        let registry = TestRegistry::builder().service("modules.v1", "/v1/modules/");
        let mut fixture = Fixture::from_builder(
            registry.provider(provider("acme/net")).provider(provider("corp/own")),
        );
        fixture.registry.fault(&paths::versions("acme/net"), Fault::HangUp);

        let mirror = TestServer::empty();
        fill_network_mirror(
            &mirror,
            &fixture.registry,
            "acme/net",
            &["1.0.0", "2.0.0"],
            &PLATFORMS,
            listed,
        );
        fixture.methods(&format!(
            "network_mirror {{\n  url = \"{}\"\n  include = [\"{NET}\"]\n}}\ndirect {{ exclude = [\"{NET}\"] }}",
            mirror.url("/")
        ));

        fixture.root([("acme/net", "1.0.0")]);
        Self { fixture, mirror }
    }

    /// Runs a command line, and returns its output. In both, `URL` stands for the mirror.
    fn run(&self, line: &str) -> Outcome {
        let mut outcome = run_line(&self.fixture, &line.replace("URL", &self.mirror.url("/")));
        outcome.stderr = outcome.stderr.replace("https://localhost:[PORT]/", "URL");
        outcome
    }

    /// Locks the `zh:` hashes of `platforms`, and a `forged` one.
    fn write_lock(&self, address: &str, platforms: &[&str], forged: Option<String>) {
        let genuine =
            platforms.iter().map(|platform| self.fixture.registry.zh(address, "1.0.0", platform));
        let hashes: Vec<_> = genuine.chain(forged).collect();

        self.fixture.root([(address, "")]);
        self.fixture.cx.write(LOCK_FILE, lock_entry(address, "1.0.0", &hashes));
    }

    fn downloads(&self, platform: &str) -> usize {
        self.mirror.requests_for(&format!("/{NET}/1.0.0_{platform}.zip")).len()
    }

    /// Asserts that `line` suggests the command `expected`, and that this succeeds.
    #[track_caller]
    fn assert_suggests(&self, line: &str, expected: &str) {
        let outcome = self.run(line);
        assert!(outcome.stderr.contains(&format!("`provender {expected}`")), "{outcome}");
        self.run(expected).expect_code(0);
    }
}

#[test]
fn check_finds_the_hashes_of_all_listed_platforms() {
    for listed in [ListedHashes::H1, ListedHashes::H1AndZh] {
        let company = Company::new(listed);
        company.write_lock("acme/net", &PLATFORMS, None);

        company.run(VERIFY).expect_code(0);
        assert_eq!(package_requests(&company.fixture.registry), [""; 0]);
    }
}

#[test]
fn check_refuses_a_forged_hash_without_downloading_unrelated_platforms() {
    let company = Company::new(ListedHashes::H1AndZh);
    company.write_lock("acme/net", &[LINUX, "linux_386"], Some(zh(b"forged")));

    let outcome = company.run(VERIFY).expect_failure(exit_code::VERIFICATION, "may be forged");

    assert!(outcome.stdout.contains("unchecked-hash"), "{outcome}");
    assert!(outcome.stderr.contains("check it with `provender verify --registry`"), "{outcome}");
    assert_eq!(PLATFORMS.map(|platform| company.downloads(platform)), [1, 0, 1, 0]);
}

#[test]
fn check_refuses_a_hash_that_is_listed_for_no_real_package() {
    let company = Company::new(ListedHashes::H1AndZh);
    let forged = zh(b"forged");
    let genuine = company.fixture.registry.zh("acme/net", "1.0.0", "linux_386");
    company.write_lock("acme/net", &[LINUX], Some(forged.clone()));

    for archive in [
        json!({ "url": "missing.zip", "hashes": [forged] }),
        json!({ "url": "1.0.0_linux_386.zip", "hashes": [forged] }),
        json!({ "url": "1.0.0_linux_386.zip", "hashes": [forged, genuine] }),
    ] {
        let archives = json!({ LINUX: { "url": "1.0.0_linux_amd64.zip" }, "linux_386": archive });
        company
            .mirror
            .route(&format!("/{NET}/1.0.0.json"), Reply::json(&json!({ "archives": archives })));

        let outcome = company.run(VERIFY);
        let refusals = [exit_code::VERIFICATION, exit_code::NOT_FOUND, exit_code::REMOTE];
        assert!(refusals.contains(&outcome.code), "{archive}: {outcome}");
    }
}

#[test]
fn check_compares_a_provider_beside_the_mirror_with_its_registry() {
    let mut company = Company::new(ListedHashes::H1);
    company.write_lock("corp/own", &PLATFORMS, Some(zh(b"forged")));
    let outcome = company.run(VERIFY).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stdout.contains("unpublished-hash"), "{outcome}");

    company.write_lock("corp/own", &PLATFORMS, None);
    company.run(VERIFY).expect_code(0);
    company.run("install --mirror URL --platform linux_amd64").expect_code(exit_code::NOT_FOUND);

    // The mirror has to supply a provider that its block covers, or that `direct` does not.
    let config = fs::read_to_string(company.fixture.cx.path("cli.tfrc")).unwrap();
    for changed in
        [config.replace("include =", "exclude ="), config.replace("exclude =", "include =")]
    {
        company.fixture.cx.config(&changed);
        company.run(VERIFY).expect_code(exit_code::NOT_FOUND);
    }

    let file = company.fixture.cx.write("checkout.tfrc", config);
    company.fixture.cx.env("TF_CLI_CONFIG_FILE", file);
    company
        .run(VERIFY)
        .expect_failure(exit_code::NOT_FOUND, "ignoring the `provider_installation` block");

    company.write_lock("acme/net", &PLATFORMS, Some(zh(b"forged")));
    company.run(VERIFY).expect_code(exit_code::VERIFICATION);
}

#[test]
fn hints_keep_a_source_of_providers_only_for_providers() {
    let mut company = Company::new(ListedHashes::H1);
    company.fixture.cx.config(&company.fixture.registry.host_block(HOST));
    company.fixture.cx.write("provender.hcl", format!("platforms = [\"{LINUX}\"]\n"));
    publish_module_files(
        &company.fixture,
        "acme/app/any",
        &["1.0.0"],
        &[archive_file("main.tf", "")],
    );
    company.fixture.cx.write("app.tf", call("app", &format!("{HOST}/acme/app/any")));

    company.assert_suggests("providers lock -net-mirror=URL", "install --modules-only");

    company.write_lock("acme/net", &[LINUX], None);
    company.fixture.root([("acme/net", "2.0.0")]);
    company.assert_suggests("providers lock -net-mirror=URL", "lock --providers-only --mirror URL");

    company.write_lock("acme/net", &[LINUX], None);
    company.fixture.root([("acme/net", "2.0.0")]);
    company.assert_suggests(
        "mirror --from URL --to ../copy",
        "lock --recursive --providers-only --mirror URL",
    );
}

#[test]
fn hints_do_not_need_the_registry() {
    let company = Company::new(ListedHashes::H1);
    company.fixture.cx.write("provender.hcl", format!("platforms = [\"{LINUX}\"]\n"));
    company.run("lock --no-mirror").expect_failure(exit_code::REMOTE, "leave out `--no-mirror`");

    company.write_lock("acme/net", &PLATFORMS, None);
    let outcome =
        company.run("install --locked --platform linux_amd64 --link-mode copy").expect_code(0);
    assert!(outcome.stderr.contains("`linux_amd64` is not locked"), "{outcome}");
    company.assert_suggests("verify --platform linux_amd64", "verify --registry --mirror URL");

    company.run("mirror --from URL --to copy").expect_code(0);
    let archive = paths::filename("acme/net", "1.0.0", LINUX);
    tree::remove_path(&company.fixture.cx.work_dir().join("copy").join(NET).join(archive));
    let add = format!("mirror {NET}@1.0.0 --platform {LINUX} --from URL --to copy");
    company.assert_suggests("mirror verify copy", &add);
    company.run("mirror verify copy").expect_code(0);

    MirrorServer::start(&company.fixture.cx, "copy")
        .wait_for_stderr("only through a `network_mirror` block");
}

#[test]
fn every_version_and_platform_of_a_network_mirror_is_mirrored() {
    let company = Company::new(ListedHashes::H1);

    for (selection, versions) in [
        ("--root .", 1),
        (&*format!("{NET} --latest 2"), 2),
        (&*format!("{NET} --all-versions"), 2),
    ] {
        let line = format!("mirror {selection} --platform all --from URL --to copy");
        company.run(&format!("{line} --dry-run")).expect_code(0);
        company.run(&line).expect_code(0);
        company.run(&format!("{line} --check")).expect_code(0);

        let copy = company.fixture.cx.work_dir().join("copy");
        let archives = tree::names(&copy.join(NET)).into_iter().filter(|name| is_archive(name));
        assert_eq!(archives.count(), versions * PLATFORMS.len(), "{selection}");
        tree::remove_path(&copy);
    }
}

#[test]
fn private_provider_is_mirrored_without_from() {
    let company = Company::new(ListedHashes::H1);
    company.write_lock("corp/own", &PLATFORMS, None);
    let line = "mirror --from URL --to copy --platform linux_amd64";
    let own = format!("{HOST}/corp/own@1.0.0");

    company.run(line).expect_failure(exit_code::NOT_FOUND, &format!("`{own}` without `--from`"));
    company.run(&format!("mirror {own} --to copy --platform linux_amd64")).expect_code(0);

    company.run(line).expect_code(0);
}

#[test]
fn lock_warns_once_when_it_adds_the_hash_of_a_repacked_archive() {
    let company = Company::new(ListedHashes::H1);
    let plugin = || archive_file("terraform-provider-net", "genuine");
    let repacked = zip(&[plugin(), archive_entry("docs/", 0o755, b"")]);
    let archives = json!({ LINUX: { "url": "repacked.zip", "hashes": [h1(&repacked)] } });
    company
        .mirror
        .route(&format!("/{NET}/1.0.0.json"), Reply::json(&json!({ "archives": archives })));
    company.mirror.route(&format!("/{NET}/repacked.zip"), Reply::body(repacked));
    let warns = || {
        let outcome = company.run("lock --tool tofu --platform linux_amd64 --no-cache");
        outcome.expect_code(0).stderr.contains("warning: trusted the mirror")
    };
    assert!(!warns(), "a new entry trusts its source");

    let of_directory = h1(&zip(&[plugin()])).unwrap();
    company.fixture.cx.write(LOCK_FILE, lock_entry("acme/net", "1.0.0", &[of_directory]));

    assert!(warns());
    assert!(!warns());
}
