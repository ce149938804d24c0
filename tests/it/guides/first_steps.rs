//! `docs/getting-started/first-steps.md`, with the `main.tf` that it shows.

use super::example::both_tools;
use super::machine::Machine;
use super::network::{Network, VPC_MODULE};
use super::page::{INTRODUCTION, Page};

/// The change that the second step shows.
const ADDED_PLATFORM: &str = "
~ hashicorp/random 3.6.3 (new hashes; darwin_arm64)
";

#[test]
fn commands_work_in_order() {
    for tool in both_tools() {
        let mut page = Page::read_first_steps(VPC_MODULE, "~> 6.0");
        let network = Network::start();
        let laptop = Machine::new(&network, &tool);
        laptop.context.write("main.tf", page.file());
        laptop.follow_all(&page.section(INTRODUCTION));

        let [install, init] = page.steps("1. Install");
        laptop.follow(&install);
        laptop.follow_without_downloads(&init);
        laptop.assert_installed(".", "random", "3.6.3");

        let [lock, check] = page.steps("2. Lock");
        assert!(laptop.try_follow(&lock).expect_code(0).stderr.contains(ADDED_PLATFORM.trim()));
        assert!(laptop.has(".provender.lock.hcl"));
        laptop.follow(&check);

        let [verify] = page.steps("3. Verify");
        laptop.follow(&verify);
        laptop.edit(".terraform/modules/label/main.tf", "release", "edited");
        assert_ne!(laptop.try_follow(&verify).code, 0);
        laptop.run("provender verify --fix");
        assert!(laptop.follow(&verify).contains("1 module, no problems"));

        let [mirror, use_mirror] = page.steps("4. Mirror");
        laptop.follow(&mirror);
        laptop.run("rm -r .terraform && export PROVENDER_CACHE_DIR=\"$HOME/empty-cache\"");
        laptop.follow_without_downloads(&use_mirror);
        laptop.assert_installed(".", "random", "3.6.3");

        network.publish_new_releases();
        laptop.follow_all(&page.section("Next"));
        assert!(laptop.context.read("main.tf").contains("~> 4.0"));
        page.finish();
    }
}
