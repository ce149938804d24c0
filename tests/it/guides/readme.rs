//! `README.md`, first in one root module and then in a monorepo.

use provender_test_support::repository::git_init;
use provender_test_support::{ProviderSpec, listing};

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

        let [install, init] = page.steps("Install");
        laptop.follow(&install);
        laptop.follow_without_downloads(&init);
        laptop.follow_all(&page.section("Lock"));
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
    let registry = &laptop.network.registry;
    registry.publish(&ProviderSpec::new("integrations/github").version("6.0.0"));
    listing::list(registry, "providers", &["hashicorp/random", "integrations/github"]);

    let [project, patterns] = page.steps("Mirror");
    laptop.follow(&project);
    laptop.follow(&patterns);
    assert!(laptop.run("ls -d mirror/*/integrations/*").contains("integrations/github"));
}
