//! `README.md`, first in one root module and then in a monorepo.

use provender_test_support::repository::git_init;

use super::example::{self, both_tools};
use super::machine::Machine;
use super::network::Network;
use super::page::{INTRODUCTION, Page, README};

#[test]
fn commands_work_in_order() {
    for tool in both_tools() {
        let mut page = Page::read(README);
        let network = Network::start();
        let laptop = Machine::new(&network, &tool);
        git_init(&laptop.context.work_dir());
        example::write_module(&laptop, ".");
        laptop.context.write(".gitignore", ".terraform/\n");
        laptop.commit();

        let [install, init] = page.steps(INTRODUCTION);
        laptop.follow(&install);
        laptop.follow_without_downloads(&init);
        laptop.fresh_clone().follow_all(&page.section("Limits"));

        laptop.follow_all(&page.section("Use it"));
        assert!(laptop.has(".provender.lock.hcl") && laptop.has("mirror/catalogs"));

        let monorepo = example::unlocked(&network, &tool);
        monorepo.follow_all(&page.section("Work on a monorepo"));
        monorepo.assert_installed(example::PROD, "null", "3.3.0");

        let [serve] = page.steps("Run a server for your team");
        example::init_through_server(&laptop, &laptop.serve(&serve), ".");
        page.finish();
    }
}
