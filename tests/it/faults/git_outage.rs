//! A warm cache outlasts an outage of a git host for a release, and for nothing else.

use provender_test_support::fixtures::basic::run_line;
use provender_test_support::fixtures::module_mirror::{locate, publish_module_files};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::repository::{Repository, git};
use provender_test_support::server::Transport;
use provender_test_support::{Fault, Reply, exit_code, tree};

const WARNING: &str = "is down or limits requests";
const INFO_REFS: &str = "/net.git/info/refs";

/// A repository whose only commit has the tags `v1.0.0` and `v1`, and the branch `v2.0.0`.
fn repository() -> (ModuleFixture, Repository) {
    let mut base = registry_with_remote_module();
    base.cx.env("PROVENDER_RETRY_DELAY", "1ms");
    let fixture = ModuleFixture::with_fixture(base, Transport::Plain);

    let net = fixture.repository("net");
    net.commit([("main.tf", "# net")], "v1.0.0");
    git(&net.work, &["tag", "v1"]);
    git(&net.work, &["branch", "v2.0.0"]);
    net.publish();
    (fixture, net)
}

/// Installs `source` in `first`, and calls it from `later`, too.
fn warm(fixture: &ModuleFixture, source: &str) {
    for dir in ["first", "later"] {
        tree::remove_path(&fixture.base.cx.work_dir().join(dir));
        fixture.root(dir, [("net", source)]);
    }
    fixture.install("first", []).expect_code(0);
}

#[test]
fn only_a_release_outlasts_an_outage_and_no_ref_a_refusal() {
    let (fixture, net) = repository();
    publish_module_files(&fixture.base, "acme/tagged/any", &["1.0.0"], &[]);
    locate(&fixture.base, "acme/tagged/any", "1.0.0", &net.source("?ref=v1.0.0"));

    for (source, is_release) in [
        (net.source("?ref=v1.0.0"), true),
        (net.source("?ref=refs/tags/v1.0.0"), true),
        (format!("{HOST}/acme/tagged/any"), true),
        (net.source("?ref=v1"), false),
        (net.source("?ref=v2.0.0"), false),
        (net.source(""), false),
    ] {
        fixture.server.clear_faults();
        warm(&fixture, &source);

        for (fault, is_outage) in [
            (Fault::status(503), true),
            (Fault::retry_after(429, "60"), true),
            (Fault::HangUp, true),
            (Fault::status(401), false),
            (Fault::status(403), false),
            (Fault::status(404), false),
        ] {
            let cell = format!("{source} {fault:?}");
            tree::remove_path(&fixture.base.cx.work_dir().join("later/.terraform"));
            fixture.server.clear_faults();
            fixture.server.fault(INFO_REFS, fault);
            fixture.server.clear_requests();

            let outcome = fixture.install("later", []);

            let falls_back = is_release && is_outage;
            assert_eq!(outcome.code == 0, falls_back, "{cell}\n{outcome}");
            assert_eq!(outcome.stderr.matches(WARNING).count(), usize::from(falls_back), "{cell}");
            assert_eq!(fixture.installed("later", "net/main.tf").exists(), falls_back, "{cell}");
            assert_eq!(
                outcome.stderr.contains("`--offline`"),
                is_outage && !is_release,
                "{outcome}"
            );
            if falls_back {
                assert_eq!(fixture.requests().len(), 1, "{cell}");
            }
        }
    }
}

#[test]
fn host_that_does_not_respond_is_down() {
    let (mut fixture, net) = repository();
    warm(&fixture, &net.source("?ref=v1.0.0"));
    fixture.base.cx.env("PROVENDER_STALL_TIMEOUT", "1s");
    fixture.server.fault(INFO_REFS, Fault::StallBeforeHead);

    assert!(fixture.install("later", []).expect_code(0).stderr.contains(WARNING));
}

#[test]
fn cold_cache_upgrade_and_other_commands_need_the_host() {
    let (fixture, net) = repository();
    warm(&fixture, &net.source("?ref=v1.0.0"));
    fixture.server.intercept(|_| Some(Reply::status(503)));

    for line in [
        "-C later install --cache-dir ../../empty",
        "-C later install --upgrade",
        "-C later lock",
        "mirror --root later --to mirror",
    ] {
        run_line(&fixture.base, line).expect_failure(exit_code::REMOTE, "503");
    }
}

#[test]
fn new_lock_entry_needs_the_host() {
    let (fixture, net) = repository();
    let source = net.source("?ref=v1.0.0");
    warm(&fixture, &source);
    let other = net.source("?ref=v1");
    fixture.root("later", [("other", &other)]);
    run_line(&fixture.base, "-C later lock").expect_code(0);
    let lock = fixture.base.cx.read(&format!("later/{MODULE_LOCK}"));
    fixture.root("later", [("other", &other), ("net", &source)]);
    fixture.server.intercept(|_| Some(Reply::status(503)));

    fixture.install("later", []).expect_failure(exit_code::REMOTE, "a new lock entry");

    assert_eq!(fixture.base.cx.read(&format!("later/{MODULE_LOCK}")), lock);
    fixture.install("later", ["--offline"]).expect_code(0);
}

#[test]
fn denied_release_is_not_installed_during_an_outage() {
    let (fixture, net) = repository();
    warm(&fixture, &net.source("?ref=v1.0.0"));
    let rule = format!("deny \"{}@v1.0.0\" {{}}\n", net.source(""));
    fixture.base.cx.write("later/provender.hcl", rule);
    fixture.server.intercept(|_| Some(Reply::status(503)));

    fixture.install("later", []).expect_failure(exit_code::NOT_FOUND, "denied");

    assert!(!fixture.installed("later", "net").exists());
}
