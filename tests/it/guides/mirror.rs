//! `docs/guides/mirror.md`, with a second machine that cannot reach the registry.

use std::fs;

use super::example::{self, PROD, default_tool};
use super::network::Network;
use super::page::{MIRROR_GUIDE, Page};

#[test]
fn commands_work_in_order() {
    let Some(tool) = default_tool() else { return };
    let mut page = Page::read(MIRROR_GUIDE);
    let network = Network::start();
    let laptop = example::adopted(&network, &tool);
    laptop.follow_all(&page.section("Fill the directory"));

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
    page.finish();
}
