//! A warm cache outlasts an outage of the host of the checksums, and installs nothing else for it.

use std::fs;
use std::time::Duration;

use provender_test_support::fixtures::basic::{
    DAY, Fixture, net_for_two_platforms, net_with_one_version, required_providers, run_line,
};
use provender_test_support::fixtures::faults::Route;
use provender_test_support::fixtures::names::{
    HOST, LINUX, LOCK_FILE, MACOS, NET_ADDRESS, TERRAFORM_HOST, TOFU_HOST,
};
use provender_test_support::registry::{Dialect, paths};
use provender_test_support::signing::Signer;
use provender_test_support::{
    Fault, Outcome, ProviderSpec, Reply, Signing, TestRegistry, exit_code, tree,
};
use serde_json::json;

const WARNING: &str = "so the cached checksums and modules are used";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Up,
    Down,
    Limited,
    Wrong,
}

const STATES: [State; 4] = [State::Up, State::Down, State::Limited, State::Wrong];

/// A root module in `first` whose provider is installed, and so is cached.
fn warm(provider: ProviderSpec) -> Fixture {
    let mut fixture = Fixture::with_providers([provider]).locking_only_linux();
    fixture.cx.env("PROVENDER_RETRY_DELAY", "1ms");
    fixture.root_in("first", [(NET_ADDRESS, "")]);
    fixture.install_in("first", []).expect_code(0);
    fixture
}

/// Installs the same provider in the new root module `later`, which has no lock file.
fn install_later<const N: usize>(fixture: &Fixture, arguments: [&str; N]) -> Outcome {
    fixture.root_in("later", [(NET_ADDRESS, "")]);
    fixture.install_in("later", arguments)
}

fn lock_file(fixture: &Fixture, dir: &str) -> Option<String> {
    fs::read_to_string(fixture.cx.work_dir().join(dir).join(LOCK_FILE)).ok()
}

/// Makes the checksums, their signatures and the archives respond with `status`.
fn fail_files(fixture: &Fixture, status: u16) {
    fixture.registry.intercept(move |request| {
        let is_file = request.path().starts_with("/archives/");
        is_file.then(|| Reply::status(status))
    });
}

/// What the root modules of a table require, and which rules they have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Subject {
    Signed,
    /// OpenTofu's registry lists no key.
    Unsigned,
    /// A newer release is held back by `min_age`, and the registry states its date.
    HeldBack,
    /// The release is denied after it was cached.
    Denied,
}

impl Subject {
    fn provider(self) -> ProviderSpec {
        match self {
            Self::Signed | Self::Denied => net_with_one_version(),
            Self::Unsigned => net_with_one_version().signing(Signing::NoKeys),
            Self::HeldBack => net_with_one_version().age(30 * DAY).version("1.1.0"),
        }
    }

    fn host(self) -> &'static str {
        match self {
            Self::Signed | Self::Denied => HOST,
            Self::Unsigned => TOFU_HOST,
            Self::HeldBack => TERRAFORM_HOST,
        }
    }

    /// A fixture in which `first` has installed the provider.
    fn warm(self) -> Fixture {
        let dialect = if self == Self::Unsigned { Dialect::OpenTofu } else { Dialect::Terraform };
        let registry = TestRegistry::builder().dialect(dialect).provider(self.provider());
        let mut fixture = Fixture::from_builder(registry).locking_only_linux();
        fixture.cx.config(&fixture.registry.host_block(self.host()));
        fixture.cx.env("PROVENDER_RETRY_DELAY", "1ms");
        fixture.cx.env("PROVENDER_TOOL", if self == Self::Unsigned { "tofu" } else { "terraform" });

        for (version, age) in [("1.0.0", 30 * DAY), ("1.1.0", Duration::from_hours(1))] {
            let date = json!({ "published_at": (jiff::Timestamp::now() - age).to_string() });
            let path = format!("{}{NET_ADDRESS}/{version}", paths::PROVIDERS);
            fixture.registry.route(&path, Reply::json(&date));
        }

        self.install(&fixture, "first").expect_code(0);
        fixture
    }

    fn install(self, fixture: &Fixture, dir: &str) -> Outcome {
        let requirement = required_providers([(NET_ADDRESS, "")]).replace(HOST, self.host());
        fixture.cx.write(&format!("{dir}/main.tf"), requirement);

        if self == Self::HeldBack {
            return fixture.install_in(dir, ["--min-age", "7d"]);
        }
        if self == Self::Denied && dir != "first" {
            let rules =
                format!("deny \"{HOST}/{NET_ADDRESS}@1.0.0\" {{}}\nplatforms = [\"{LINUX}\"]\n");
            fixture.cx.write(&format!("{dir}/provender.hcl"), rules);
        }
        fixture.install_in(dir, [])
    }

    /// Puts `route` into `state`. A rate limit lasts for `seconds`.
    fn set_state(self, fixture: &Fixture, route: Route, state: State, seconds: &str) {
        let fault = match (state, route) {
            (State::Up, _) => return,
            (State::Down, _) => Fault::status(503),
            (State::Limited, _) => Fault::retry_after(429, seconds),
            (State::Wrong, Route::Metadata) => {
                return fixture.registry.publish(&self.provider().wrong_shasum());
            }
            (State::Wrong, _) => Fault::WrongBytes,
        };

        fixture.registry.fault(&route.path(), fault.clone());
        fixture.registry.fault(&route.path().replace("1.0.0", "1.1.0"), fault);
    }
}

/// Tries each state of the registry, the checksums and the signature. Whatever succeeds has the files
/// and the lock file of a run with everything up.
fn assert_table(subject: Subject, is_warm: bool, is_locked: bool) {
    let fixture = subject.warm();
    let later = fixture.cx.work_dir().join("later");
    let expected_lock = lock_file(&fixture, "first").unwrap();
    let expected_files = tree::tree_with_digests(&later.with_file_name("first").join(".terraform"));

    let cells = STATES.into_iter().flat_map(|registry| {
        STATES.into_iter().flat_map(move |sums| STATES.map(|signature| [registry, sums, signature]))
    });
    for cell @ [registry, sums, signature] in cells {
        // Nothing reads the signature of an unsigned release, and only the newest one gets a wrong digest.
        if (subject == Subject::Unsigned && signature == State::Wrong)
            || (subject == Subject::HeldBack && registry == State::Wrong)
        {
            continue;
        }

        let is_up = cell == [State::Up; 3];
        let needs_no_request = is_warm && is_locked;
        let is_outage = !is_up && registry == State::Up && !cell.contains(&State::Wrong);
        let is_allowed = subject != Subject::Denied;
        let falls_back = is_allowed && is_warm && !is_locked && is_outage;
        let succeeds = is_allowed && (is_up || needs_no_request || falls_back);

        // Any other run would wait out a short limit.
        let seconds = if falls_back { "60" } else { "3600" };
        fixture.registry.clear_faults();
        fixture.registry.publish(&subject.provider());
        subject.set_state(&fixture, Route::Metadata, registry, seconds);
        subject.set_state(&fixture, Route::Sums, sums, seconds);
        subject.set_state(&fixture, Route::Signature, signature, seconds);

        tree::remove_path(&later);
        if !is_warm {
            tree::remove_path(&fixture.cx.cache());
        }
        if is_locked {
            fixture.cx.write(&format!("later/{LOCK_FILE}"), &expected_lock);
        }
        fixture.registry.clear_requests();
        let outcome = subject.install(&fixture, "later");

        assert_eq!(outcome.code == 0, succeeds, "{cell:?}\n{outcome}");
        // Without a signature, a contradiction shows only after the cache has stood in.
        if subject != Subject::Unsigned || !cell.contains(&State::Wrong) {
            let warnings = outcome.stderr.matches("warning").count();
            assert_eq!(warnings, usize::from(falls_back), "{outcome}");
        }
        if falls_back {
            assert_eq!(file_requests(&fixture), 2, "{cell:?}");
        }

        let lock = (succeeds || is_locked).then(|| expected_lock.clone());
        assert_eq!(lock_file(&fixture, "later"), lock, "{cell:?}");
        if succeeds {
            assert_eq!(tree::tree_with_digests(&later.join(".terraform")), expected_files);
        } else {
            let package =
                format!(".terraform/providers/{}/{NET_ADDRESS}/1.0.0/{LINUX}", subject.host());
            assert!(!later.join(package).exists(), "{cell:?}");
        }
    }
}

/// The number of requests for checksums, signatures and archives.
fn file_requests(fixture: &Fixture) -> usize {
    let requests = fixture.registry.requests();
    requests.iter().filter(|request| request.path().starts_with("/archives/")).count()
}

#[test]
fn unsigned_provider_outlasts_an_outage_and_nothing_else() {
    assert_table(Subject::Unsigned, true, false);
}

#[test]
fn date_of_the_registry_holds_a_release_back_during_an_outage() {
    assert_table(Subject::HeldBack, true, false);
}

#[test]
fn denied_release_is_not_installed_during_an_outage() {
    assert_table(Subject::Denied, true, false);
}

#[test]
fn date_of_the_registry_admits_no_release() {
    let fixture = Subject::HeldBack.warm();
    let date = json!({ "published_at": (jiff::Timestamp::now() - 30 * DAY).to_string() });
    fixture.registry.route(&format!("{}{NET_ADDRESS}/1.1.0", paths::PROVIDERS), Reply::json(&date));
    fail_files(&fixture, 503);

    Subject::HeldBack.install(&fixture, "later").expect_failure(exit_code::REMOTE, "503");
}

#[test]
fn provider_that_was_signed_does_not_pass_as_unsigned() {
    let fixture = Subject::Unsigned.warm();
    fixture.registry.publish(&net_with_one_version());
    Subject::Unsigned.install(&fixture, "signed").expect_code(0);
    fixture.registry.publish(&Subject::Unsigned.provider());
    fail_files(&fixture, 503);

    Subject::Unsigned.install(&fixture, "later").expect_failure(exit_code::REMOTE, "503");
}

#[test]
fn rate_limit_costs_no_wait_and_at_most_two_requests_for_each_cached_provider() {
    let names: [String; 24] = std::array::from_fn(|number| format!("acme/p{number}"));
    let providers = names.each_ref().map(|name| ProviderSpec::new(name).version("1.0.0"));
    let fixture = Fixture::with_providers(providers);
    for dir in ["first", "later"] {
        fixture.root_in(dir, names.each_ref().map(|name| (name.as_str(), "")));
    }
    fixture.install_in("first", []).expect_code(0);
    fixture.registry.intercept(|request| {
        let is_file = request.path().starts_with("/archives/");
        is_file.then(|| Reply::status(429).header("Retry-After", "60"))
    });
    fixture.registry.clear_requests();

    let outcome = fixture.install_in("later", ["-v"]).expect_code(0);

    assert!(!outcome.stderr.contains("retrying"), "{outcome}");
    assert_eq!(outcome.stderr.matches(WARNING).count(), 1, "{outcome}");
    assert!(file_requests(&fixture) <= 2 * names.len());
    assert_eq!(lock_file(&fixture, "later"), lock_file(&fixture, "first"));
}

#[test]
fn provider_that_the_cache_lacks_keeps_its_retries() {
    let fixture = warm(net_with_one_version());
    tree::remove_path(&fixture.cx.cache());
    fail_files(&fixture, 503);
    fixture.registry.clear_requests();

    install_later(&fixture, []).expect_failure(exit_code::REMOTE, "503");

    assert_eq!(file_requests(&fixture), 4);
}

#[test]
fn warm_cache_without_a_lock_file_outlasts_an_outage_and_nothing_else() {
    assert_table(Subject::Signed, true, false);
}

#[test]
fn warm_cache_with_a_lock_file_needs_no_host() {
    assert_table(Subject::Signed, true, true);
}

#[test]
fn cold_cache_without_a_lock_file_needs_every_host() {
    assert_table(Subject::Signed, false, false);
}

#[test]
fn cold_cache_with_a_lock_file_needs_every_host() {
    assert_table(Subject::Signed, false, true);
}

#[test]
fn host_that_is_down_is_asked_and_named_once() {
    let dns = ProviderSpec::new("acme/dns").version("1.0.0").payload_size(12 << 20);
    let fixture = Fixture::with_providers([net_with_one_version(), dns]).locking_only_linux();
    for dir in ["first", "later"] {
        fixture.root_in(dir, [(NET_ADDRESS, ""), ("acme/dns", "")]);
    }
    fixture.install_in("first", []).expect_code(0);
    fail_files(&fixture, 504);
    fixture.registry.clear_requests();

    let outcome = fixture.install_in("later", ["--jobs", "1"]).expect_code(0);

    assert_eq!(outcome.stderr.matches(WARNING).count(), 1, "{outcome}");
    assert_eq!(fixture.registry.requests_for(&Route::Sums.path()).len(), 0);
    assert_eq!(lock_file(&fixture, "later"), lock_file(&fixture, "first"));
}

#[test]
fn missing_or_refused_file_is_no_outage() {
    let fixture = warm(net_with_one_version());

    for (sums, signature) in [(404, 503), (503, 404), (403, 403), (429, 410)] {
        fixture.registry.clear_faults();
        fixture.registry.fault(&Route::Sums.path(), Fault::status(sums));
        fixture.registry.fault(&Route::Signature.path(), Fault::status(signature));

        let outcome = install_later(&fixture, []);
        assert!(outcome.code != 0 && !outcome.stderr.contains(WARNING), "{outcome}");
    }
}

#[test]
fn key_must_still_be_listed_and_valid() {
    let other = Signer::untrusted().armor().to_owned();

    for armor in [other, Signer::publisher().revoked_armor()] {
        let fixture = warm(net_with_one_version());
        fixture.registry.publish(&net_with_one_version().edit_download(move |document| {
            document["signing_keys"]["gpg_public_keys"] = json!([{ "ascii_armor": armor }]);
        }));
        fail_files(&fixture, 503);

        install_later(&fixture, []).expect_failure(exit_code::REMOTE, "503");
    }
}

#[test]
fn cached_signature_dates_the_release() {
    let fixture = warm(net_with_one_version().age(10 * DAY));
    fail_files(&fixture, 503);

    assert_ne!(install_later(&fixture, ["--min-age", "30d"]).code, 0);
    assert_eq!(lock_file(&fixture, "later"), None);
    install_later(&fixture, ["--min-age", "7d"]).expect_code(0);
}

#[test]
fn checks_mirrors_and_untrusted_caches_do_not_fall_back() {
    let fixture = warm(net_with_one_version());
    let inside = fixture.cx.work_dir().join("later/cache");
    fixture.root_in("later", [(NET_ADDRESS, "")]);
    fixture.install_in("later", ["--cache-dir", inside.to_str().unwrap()]).expect_code(0);
    fs::remove_file(inside.with_file_name(LOCK_FILE)).unwrap();
    fail_files(&fixture, 503);

    for line in [
        "-C first check",
        "-C first verify --registry",
        "mirror --root first --to mirror --platform linux_amd64",
        "-C later install --platform linux_amd64 --no-cache",
        &format!("-C later install --platform linux_amd64 --cache-dir {}", inside.display()),
    ] {
        run_line(&fixture, line).expect_failure(exit_code::REMOTE, "503");
    }
}

#[test]
fn package_from_a_mirror_does_not_count() {
    let fixture = Fixture::with_providers([net_with_one_version()]).locking_only_linux();
    fixture.root_in("first", [(NET_ADDRESS, "")]);
    fixture.mirror(["--root", "first"]).expect_code(0);
    fixture.install_in("first", ["--mirror", "../mirror"]).expect_code(0);
    fail_files(&fixture, 503);

    install_later(&fixture, []).expect_failure(exit_code::REMOTE, "503");
}

#[test]
fn platform_that_the_cache_lacks_fails() {
    let fixture = warm(net_for_two_platforms());
    fixture.registry.fault(&Route::Sums.path(), Fault::status(503));

    fixture.root_in("later", [(NET_ADDRESS, "")]);

    let line = format!("install -C later --platform {MACOS}");
    run_line(&fixture, &line).expect_failure(exit_code::REMOTE, "503");

    let archive = paths::archive(NET_ADDRESS, "1.0.0", MACOS);
    assert_eq!(fixture.registry.requests_for(&archive).len(), 0);
}

#[test]
fn opentofu_locks_further_platforms_from_its_registry() {
    for signing in [Signing::Publisher, Signing::NoKeys] {
        let net = net_for_two_platforms().signing(signing);
        let mut fixture =
            Fixture::from_builder(TestRegistry::builder().dialect(Dialect::OpenTofu).provider(net));
        fixture.cx.config(&fixture.registry.host_block(TOFU_HOST));
        fixture.cx.env("PROVENDER_TOOL", "tofu");
        for dir in ["first", "later"] {
            fixture.root_in(dir, [(NET_ADDRESS, "")]);
            let main = format!("{dir}/main.tf");
            fixture.cx.write(&main, fixture.cx.read(&main).replace(HOST, TOFU_HOST));
            let platforms = format!("platforms = [\"{LINUX}\", \"{MACOS}\"]\n");
            fixture.cx.write(&format!("{dir}/provender.hcl"), platforms);
        }
        fixture.install_in("first", []).expect_code(0);
        fail_files(&fixture, 503);

        fixture.install_in("later", []).expect_code(0);

        assert_eq!(lock_file(&fixture, "later"), lock_file(&fixture, "first"));
    }
}
