//! No version goes down while the locked one is allowed, unless the user asks for that.

use provender_test_support::fixtures::basic::{Fixture, net_with_versions, run_line};
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::{constrained_module_call, publish_module_releases};
use provender_test_support::{Outcome, exit_code};

const REFUSAL: &str = "1.0.0 would be a downgrade";

/// A root module with one dependency, which is locked at 2.0.0. A mirror has only 1.0.0.
struct LockedDependency {
    fixture: Fixture,
    address: String,
    lock_name: &'static str,
}

impl LockedDependency {
    fn provider_and_module() -> [Self; 2] {
        let provider = registry_with_remote_module();
        provider.root([("acme/net", ">= 1.0.0")]);
        let module = registry_with_remote_module();
        module.cx.write("main.tf", constrained_module_call("\">= 1.0.0\""));

        [Self::new(provider, "acme/net", LOCK_FILE), Self::new(module, "acme/far/any", MODULE_LOCK)]
    }

    fn new(fixture: Fixture, address: &str, lock_name: &'static str) -> Self {
        fixture.registry.publish(&net_with_versions(["1.0.0", "2.0.0"]));
        publish_module_releases(&fixture, "far", &[("1.0.0", "# one"), ("2.0.0", "# two")]);

        let locked = Self { fixture, address: format!("{HOST}/{address}"), lock_name };
        locked.run("lock").expect_code(0);
        locked.run(&format!("mirror {}@1.0.0 --to ../mirror", locked.address)).expect_code(0);
        locked
    }

    fn run(&self, line: &str) -> Outcome {
        run_line(&self.fixture, &format!("{line} --no-cache --platform {LINUX}"))
    }

    fn is_locked_at(&self, version: &str) -> bool {
        self.fixture.cx.read(self.lock_name).contains(&format!("\"{version}\""))
    }

    fn deny_rule(&self) -> String {
        format!("deny \"{}@2.0.0\" {{}}\n", self.address)
    }
}

#[test]
fn upgrade_does_not_follow_a_mirror_that_is_behind() {
    for locked in LockedDependency::provider_and_module() {
        for command in ["lock", "install"] {
            let outcome = locked
                .run(&format!("{command} --upgrade --mirror ../mirror"))
                .expect_failure(exit_code::NOT_FOUND, REFUSAL);

            assert!(!outcome.stderr.contains("--allow-downgrade"), "{outcome}");
            assert!(locked.is_locked_at("2.0.0"), "{outcome}");
        }
    }
}

#[test]
fn withdrawn_version_is_left_only_with_the_option() {
    for locked in LockedDependency::provider_and_module() {
        locked.fixture.registry.publish(&net_with_versions(["1.0.0"]));
        publish_module_releases(&locked.fixture, "far", &[("1.0.0", "# one")]);
        let hinted = format!("lock --upgrade {} --allow-downgrade", locked.address);

        locked
            .run("lock --upgrade")
            .expect_failure(exit_code::NOT_FOUND, REFUSAL)
            .expect_failure(exit_code::NOT_FOUND, "--allow-downgrade");
        assert!(locked.is_locked_at("2.0.0"));

        let outcome = locked.run(&hinted).expect_code(0);
        assert!(outcome.stderr.contains("2.0.0 -> 1.0.0"), "{outcome}");
        assert!(locked.is_locked_at("1.0.0"));
    }
}

#[test]
fn upgrade_leaves_a_version_that_the_project_file_denies() {
    for locked in LockedDependency::provider_and_module() {
        locked.fixture.cx.write("provender.hcl", locked.deny_rule());

        locked.run("lock --upgrade").expect_code(0);

        assert!(locked.is_locked_at("1.0.0"));
    }
}

#[test]
fn upgrade_leaves_a_version_that_the_mirror_denies() {
    for locked in LockedDependency::provider_and_module() {
        locked.run("mirror --to ../mirror").expect_code(0);
        locked.fixture.cx.write("../rules/rules.hcl", locked.deny_rule());
        locked.run("mirror -C ../rules --config rules.hcl --to ../mirror").expect_code(0);

        locked.run("lock --upgrade --mirror ../mirror").expect_code(0);

        assert!(locked.is_locked_at("1.0.0"));
    }
}

#[test]
fn upgrade_leaves_a_version_that_a_constraint_excludes() {
    for locked in LockedDependency::provider_and_module() {
        let text = locked.fixture.cx.read("main.tf").replace(">= 1.0.0", "< 2.0.0");
        locked.fixture.cx.write("main.tf", text);

        locked.run("lock --upgrade").expect_code(0);

        assert!(locked.is_locked_at("1.0.0"));
    }
}
