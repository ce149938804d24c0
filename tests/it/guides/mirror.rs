//! `docs/guides/mirror.md` and `mirror-upkeep.md`, with a second machine that cannot reach the registry.

use std::fs;

use super::example::{self, PROD, default_tool};
use super::machine::Machine;
use super::network::{Network, VPC_MODULE};
use super::page::{INTRODUCTION, MIRROR_GUIDE, MIRROR_UPKEEP, Page, read_text};

#[test]
fn commands_work_in_order() {
    let Some(tool) = default_tool() else { return };
    let text = read_text(MIRROR_GUIDE).replace("terraform-aws-modules/vpc/aws", VPC_MODULE);
    let mut page = Page::parse(MIRROR_GUIDE, &text);
    let network = Network::start();
    let laptop = example::adopted(&network, &tool);
    laptop.follow_all(&page.section(INTRODUCTION));

    let filled = laptop.context.work_dir().join("mirror");
    let client = laptop.air_gapped_clone();
    fs::rename(&filled, client.context.path("mirror")).unwrap();
    client.follow_all(&page.section("Carry it"));

    client.context.user_config(&client.adapt(page.file()));
    client.cd(PROD);
    client.follow_all(&page.section("Install from it"));
    client.assert_installed(PROD, "random", "3.6.3");

    fs::rename(client.context.path("mirror"), &filled).unwrap();
    let [update] = page.steps("Update a mirror");
    laptop.follow_without_downloads(&update);

    network.publish_new_releases();
    laptop.follow_all(&page.section("Choose what to mirror"));
    page.finish();

    let text = read_text(MIRROR_UPKEEP).replace("random@3.7.1", "random@3.6.3");
    let mut page = Page::parse(MIRROR_UPKEEP, &text);
    let [list] = page.steps("See what a mirror has");
    assert!(laptop.follow(&list).contains("4.0.0"));
    laptop.follow_all(&page.section("Remove old versions"));

    withdraw(&mut page, &laptop);
    laptop.follow_all(&page.section("Copy from another mirror"));
    take_over(&mut page, &laptop.fresh_clone());
    laptop.fresh_clone().follow_all(&page.section("Keep your scripts"));
    page.finish();
}

fn withdraw(page: &mut Page, laptop: &Machine<'_>) {
    laptop.run(r#"echo 'deny "hashicorp/random@3.6.3" {}' >> provender.hcl"#);
    let [record, delete] = page.steps("Withdraw a version");
    laptop.follow(&record);

    // A reader confirms on the terminal.
    laptop.run(&format!("{} --yes", delete.commands.join("\n")));
    laptop.commit();

    assert!(!laptop.run("cat mirror/*/hashicorp/random/index.json").contains("3.6.3"));
    assert_eq!(laptop.run("find mirror -name '*random_3.6.3*.zip'"), "");
}

fn take_over(page: &mut Page, laptop: &Machine<'_>) {
    laptop.cd(PROD);
    laptop.run("terraform get && terraform providers mirror /srv/mirror");
    laptop.run("cd ~");
    laptop.run("export PROVENDER_TOOL=terraform");
    let random = || laptop.run("provender mirror list /srv/mirror | grep hashicorp/random");

    let [adopt, add_signatures] = page.steps("Take over a mirror");
    laptop.follow_without_downloads(&adopt);
    assert!(random().contains("unauthenticated"));

    laptop.follow(&add_signatures);
    assert!(!random().contains("unauthenticated"));
}
