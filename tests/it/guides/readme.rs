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
        laptop.fresh_clone().follow_all(&page.section(INTRODUCTION));

        let [install, init, lock] = page.steps("Install");
        laptop.follow(&install);
        laptop.follow_without_downloads(&init);
        laptop.follow(&lock);
        assert!(laptop.has(".provender.lock.hcl"));
        laptop.commit();

        mirror(&mut page, &laptop);
        laptop.follow_all(&page.section("Verify"));

        let [serve] = page.steps("Run a server for your team");
        example::init_through_server(&laptop, &laptop.serve(&serve), ".");

        let monorepo = example::unlocked(&network, &tool);
        monorepo.follow_all(&page.section("Work on a monorepo"));
        monorepo.assert_installed(example::PROD, "null", "3.3.0");
        page.finish();
    }
}

fn mirror(page: &mut Page, laptop: &Machine<'_>) {
    let [export, import, patterns] = page.steps("Mirror");
    let exported = laptop.follow(&export);

    let inside = laptop.air_gapped_clone();
    laptop.carry("update.tar", &inside);
    inside.follow_with_digest(&import, &exported);
    inside.assert_installed(".", "random", "3.6.3");

    laptop.follow(&patterns);
}
