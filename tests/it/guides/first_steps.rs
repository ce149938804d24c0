//! `docs/getting-started/first-steps.md`, with the `main.tf` that it shows.

use super::example::both_tools;
use super::machine::Machine;
use super::network::Network;
use super::page::{FIRST_STEPS, Page};

/// The change that the third step shows.
const ADDED_PLATFORM: &str = "
~ hashicorp/random 3.6.3 (new hashes; darwin_arm64)
";

#[test]
fn commands_work_in_order() {
    for tool in both_tools() {
        let mut page = Page::read(FIRST_STEPS);
        let network = Network::start();
        let laptop = Machine::new(&network, &tool);
        laptop.context.write("main.tf", page.file());
        laptop.follow_all(&page.section("1. Name your tool"));

        let [install, init] = page.steps("2. Install");
        laptop.follow(&install);
        laptop.follow_without_downloads(&init);
        laptop.assert_installed(".", "random", "3.6.3");

        let [lock, check] = page.steps("3. Lock the platforms of your team");
        assert_eq!(laptop.try_follow(&lock).expect_code(0).stderr.trim(), ADDED_PLATFORM.trim());
        laptop.follow(&check);

        network.publish_new_releases();
        let [outdated, lock_newer, raise_constraint, install] = page.steps("4. Upgrade");
        assert!(laptop.follow(&outdated).contains("4.0.0"));
        laptop.follow(&lock_newer);
        assert!(laptop.context.read(".terraform.lock.hcl").contains("3.7.2"));
        laptop.follow_without_downloads(&init);
        laptop.follow(&check);
        laptop.follow(&raise_constraint);
        assert!(laptop.context.read("main.tf").contains("~> 4.0"));
        laptop.follow(&install);

        laptop.follow_all(&page.section("5. Verify"));
        page.finish();
    }
}
