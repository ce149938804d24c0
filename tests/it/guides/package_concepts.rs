//! The examples in the pages about sources, the cache, mirrors, patterns and the server.
//!
//! Each example gets the state that the prose before it describes, usually on a new machine.

use provender_test_support::module::versioned_call;
use provender_test_support::repository::git_init;
use provender_test_support::terraform::RealTool;
use provender_test_support::{ProviderSpec, listing};

use super::example::{DEV, PROD, RANDOM, default_tool};
use super::machine::Machine;
use super::network::{Network, VPC_MODULE};
use super::page::INTRODUCTION;
use super::transcript::Transcript;

const MIRROR_PROD: &str = "provender mirror --root envs/prod --to mirror";

/// A repository whose root modules have locked `hashicorp/random` 3.6.3 and [`VPC_MODULE`] 6.0.1.
fn locked<'a>(network: &'a Network, tool: &RealTool) -> Machine<'a> {
    let laptop = Machine::new(network, tool);
    git_init(&laptop.context.work_dir());

    let requirements = format!("terraform {{\nrequired_providers {{\n{RANDOM}\n}}\n}}\n");
    let text = requirements + &versioned_call("vpc", VPC_MODULE, "6.0.1");
    for dir in [PROD, DEV] {
        laptop.context.write(&format!("{dir}/main.tf"), &text);
    }
    laptop.context.write(".gitignore", ".terraform/\n");

    laptop.run("provender lock --recursive");
    laptop.commit();
    laptop
}

/// A new machine with a clone of `laptop`, after it has run `script`.
#[track_caller]
fn after<'a>(laptop: &Machine<'a>, script: &str) -> Machine<'a> {
    let machine = laptop.fresh_clone();
    machine.run(script);
    machine
}

/// `hashicorp/random`, with packages for several platforms.
fn random() -> ProviderSpec {
    ProviderSpec::new("hashicorp/random")
}

#[test]
fn mirror_contents_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let mut page = Transcript::read("docs/concepts/mirror-contents.md");
    let network = Network::start();
    let laptop = locked(&network, &tool);

    check_selection(&mut page, &laptop);
    check_omissions(&mut page, &laptop);
    check_prune(&mut page, &tool);
    page.finish();
}

fn check_selection(page: &mut Transcript, laptop: &Machine<'_>) {
    laptop.network.publish_new_releases();
    page.compare(&laptop.fresh_clone(), "Preview a run");
}

fn check_omissions(page: &mut Transcript, laptop: &Machine<'_>) {
    let machine = laptop.fresh_clone();
    let denial = r#"deny "hashicorp/random@4.0.0" { reason = "breaks our plans" }"#;
    machine.context.write("provender.hcl", denial);
    page.compare(&machine, "What mirror leaves out");
}

#[test]
fn whole_registry_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let mut page = Transcript::read("docs/guides/whole-registry.md");
    let network = Network::start();
    let machine = Machine::new(&network, &tool);

    network.publish_provider("beta", &["0.1.0-rc1"]);
    let names = ["hashicorp/beta", "hashicorp/null", "hashicorp/random"];
    listing::list(&network.registry, "providers", &names);
    page.compare_output(&machine, "Dead matches", "provender mirror 'hashicorp/*' --to mirror");
    page.finish();
}

fn check_prune(page: &mut Transcript, tool: &RealTool) {
    let network = Network::start();
    network.registry.publish(&random().version("3.6.3"));
    let laptop = locked(&network, tool);
    laptop.run(MIRROR_PROD);

    network.registry.publish(&random().version("3.6.3").version("3.7.2"));
    laptop.run("provender mirror hashicorp/random@3.7.2 --to mirror");
    page.compare(&laptop, "What mirror prune keeps");
}

#[test]
fn mirror_storage_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let mut page = Transcript::read("docs/concepts/mirror-storage.md");
    check_replaced_releases(&mut page, &tool);

    let network = Network::start();
    let laptop = locked(&network, &tool);
    let damaged = after(&laptop, &format!("{MIRROR_PROD} && rm mirror/*/hashicorp/random/*.zip"));
    page.compare(&damaged, "Repairs");
    page.finish();
}

fn check_replaced_releases(page: &mut Transcript, tool: &RealTool) {
    let network = Network::start();
    let machine = Machine::new(&network, tool);
    network.registry.publish(&random().version("3.6.3"));
    machine.run("provender mirror hashicorp/random --to mirror");

    network.registry.publish(&random().version("3.6.3").extra_file("NOTICE", b"rebuilt"));
    page.compare(&machine, "Replaced releases");
}

#[test]
fn server_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let mut page = Transcript::read("docs/concepts/server.md");
    let network = Network::start();
    let machine = Machine::new(&network, &tool);

    machine.run("provender mirror hashicorp/null --to mirror");
    machine.run("export PROVENDER_SERVE_LISTEN=127.0.0.1:0");
    page.compare(&machine, "Access");
    page.finish();
}

#[test]
fn sources_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let mut page = Transcript::read("docs/concepts/sources.md");
    let network = Network::start();
    let laptop = locked(&network, &tool);

    let machine = after(&laptop, "provender mirror hashicorp/random --to /srv/mirror");
    machine.run("mkdir -p ~/.terraform.d && mv /srv/mirror ~/.terraform.d/plugins");
    page.compare(&machine, "Without that block");

    let machine = Machine::new(&network, &tool);
    let module = versioned_call("vpc", VPC_MODULE, "?").replace("\"?\"", "var.vpc_version");
    machine.context.write("main.tf", format!("variable \"vpc_version\" {{}}\n{module}"));
    page.compare(&machine, "Variables in sources");
    page.finish();
}

#[test]
fn authentication_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let mut page = Transcript::read("docs/concepts/authentication.md");
    let network = Network::start();

    let machine = Machine::new(&network, &tool);
    let url = format!("{}/net.zip", network.backend.numeric_url());
    let provider = ProviderSpec::new("acme/net")
        .version("1.0.0")
        .edit_download(move |download| download["download_url"] = url.as_str().into());
    network.registry.publish(&provider);
    page.compare(&machine, "Addresses that others name");
    page.finish();
}

#[test]
fn cache_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let mut page = Transcript::read("docs/concepts/cache.md");
    let network = Network::start();
    let laptop = locked(&network, &tool);

    let one_provider = after(&laptop, "provender install hashicorp/random --dir plugins");
    page.compare(&one_provider, INTRODUCTION);
    page.finish();
}
