//! `docs/guides/adopt.md`, in a repository that has used only the tool so far.

use super::example::{self, PROD, both_tools};
use super::machine::Machine;
use super::network::Network;
use super::page::{ADOPT, INTRODUCTION, Page};

#[test]
fn commands_work_in_order() {
    for tool in both_tools() {
        let mut page = Page::read(ADOPT);
        let network = Network::start();
        let laptop = example::unlocked(&network, &tool);
        example::write_module(&laptop, "examples/basic");
        laptop.run("terraform -chdir=envs/prod init");
        laptop.commit();
        network.publish_new_releases();

        let [list] = page.steps(INTRODUCTION);
        assert!(laptop.follow(&list).contains(PROD));
        laptop.context.write("provender.hcl", laptop.adapt(page.file()));

        let recipes = page.section("Lock");
        let [lock, remedies @ .., commit] = &recipes[..] else { panic!("{recipes:?}") };
        laptop.follow(lock);
        laptop.follow(commit);
        assert!(!laptop.has("examples/basic/.terraform.lock.hcl"));
        laptop.fresh_clone().follow_all(remedies);

        let [checks, clone, init, plan] = page.steps("Check it in CI");
        laptop.follow(&clone);
        laptop.follow(&checks);
        laptop.cd("../fresh/envs/prod");
        laptop.follow_without_downloads(&init);
        laptop.assert_installed("../fresh/envs/prod", "random", "3.6.3");
        laptop.cd("../fresh");
        laptop.follow_without_downloads(&plan);

        laptop.follow_all(&page.section("From now on"));
        laptop.follow(&checks);

        check_without_module_lock(&mut page, &example::unlocked(&network, &tool));
        page.finish();
    }
}

fn check_without_module_lock(page: &mut Page, laptop: &Machine<'_>) {
    let [lock, checks] = page.steps("Can CI run without the module lock?");
    laptop.context.write("provender.hcl", laptop.adapt(page.file()));
    laptop.follow(&lock);
    laptop.commit();

    let runner = laptop.fresh_clone();
    runner.follow(&checks);
    runner.assert_installed(PROD, "random", "3.7.2");
    assert!(!runner.has(&format!("{PROD}/.provender.lock.hcl")));
}
