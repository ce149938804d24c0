//! The examples in the pages about sources, the cache, mirrors, patterns and the server.
//!
//! Each example gets the state that the prose before it describes, usually on a new machine.

use provender_test_support::module::{call, versioned_call};
use provender_test_support::repository::{create_tagged, git_init};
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
    check_verify_and_prune(&mut page, &tool);
    page.finish();
}

fn check_selection(page: &mut Transcript, laptop: &Machine<'_>) {
    laptop.network.publish_new_releases();
    for section in [INTRODUCTION, "What mirror selects", "Preview a run"] {
        page.compare(&laptop.fresh_clone(), section);
    }

    let stale = laptop.fresh_clone();
    stale.edit("envs/dev/main.tf", "~> 3.5", "~> 4.0");
    page.compare(&stale, "What a root module needs");

    let machine = after(
        laptop,
        r#"git config --global "url.file://$HOME.insteadOf" https://git.example.com"#,
    );
    create_tagged(&machine.context.home().join("net"), &[("main.tf", "")]);
    let source = "git::https://git.example.com/net?ref=v1";
    machine.context.write("envs/net/main.tf", call("net", source));
    page.compare(&machine, "Modules in a mirror");
}

fn check_omissions(page: &mut Transcript, laptop: &Machine<'_>) {
    let machine = laptop.fresh_clone();
    let denial = r#"deny "hashicorp/random@4.0.0" { reason = "breaks our plans" }"#;
    machine.context.write("provender.hcl", denial);
    page.compare(&machine, "What mirror leaves out");

    laptop.network.registry.publish(&random().version("1.3.1").protocols(["4"]).version("3.6.3"));
    page.compare(&laptop.fresh_clone(), "Old and broken releases");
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

fn check_verify_and_prune(page: &mut Transcript, tool: &RealTool) {
    let network = Network::start();
    network.registry.publish(&random().version("3.6.3"));
    let laptop = locked(&network, tool);
    laptop.run(MIRROR_PROD);
    page.compare(&laptop, "What mirror verify requires");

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
    check_own_releases(&mut page, &laptop);
    check_transfers(&mut page, &laptop);

    let damaged = after(&laptop, &format!("{MIRROR_PROD} && rm mirror/*/hashicorp/random/*.zip"));
    page.compare(&damaged, "Repairs");

    let fill = "cd envs/prod && terraform get && terraform providers mirror /srv/mirror && cd ~";
    page.compare(&after(&laptop, fill), "Adopted packages");

    let unindexed = after(&laptop, fill);
    unindexed.run("rm /srv/mirror/*/hashicorp/random/*.json");
    page.compare(&unindexed, "Packages that no index file lists");
    page.finish();
}

fn check_replaced_releases(page: &mut Transcript, tool: &RealTool) {
    let network = Network::start();
    let machine = Machine::new(&network, tool);
    network.registry.publish(&random().version("3.6.3"));
    machine.run("provender mirror hashicorp/random --to mirror");

    network.registry.publish(&random().version("3.6.3").extra_file("NOTICE", b"rebuilt"));
    page.compare(&machine, "Replaced releases");
    page.compare(&machine, "Replaced releases");

    network.registry.publish(&random().version("3.6.3+x"));
    page.compare(&machine, "Later names");
}

fn check_own_releases(page: &mut Transcript, laptop: &Machine<'_>) {
    let machine = laptop.fresh_clone();
    machine.context.write("modules/vpc/main.tf", "variable \"cidr\" {}\n");
    machine.commit();
    machine.run("provender publish tf.example.com/acme/vpc/aws@1.0.0 modules/vpc --mirror mirror");

    machine.context.write("modules/vpc/README.md", "A network.\n");
    machine.commit();
    page.compare(&machine, "Your own releases");
}

fn check_transfers(page: &mut Transcript, laptop: &Machine<'_>) {
    let machine = after(laptop, MIRROR_PROD);
    page.compare(&machine, "Transfers");

    let denial = r#"deny "hashicorp/random@3.6.3" { reason = "leaks secrets" }"#;
    machine.run("provender mirror copy --from mirror --to copy");
    machine.context.write("rules/rules.hcl", denial);
    machine.run("provender --chdir rules mirror --config rules.hcl --to ../mirror");
    page.compare(&machine, "Denied and pruned versions");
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
    page.compare(&laptop, "Provider sources");

    let machine = after(&laptop, "provender mirror hashicorp/random --to /srv/mirror");
    page.compare(&machine, "With a mirror");
    machine.run("mkdir -p ~/.terraform.d && mv /srv/mirror ~/.terraform.d/plugins");
    page.compare(&machine, "Without that block");

    let machine = Machine::new(&network, &tool);
    let module = versioned_call("vpc", VPC_MODULE, "?").replace("\"?\"", "var.vpc_version");
    machine.context.write("main.tf", format!("variable \"vpc_version\" {{}}\n{module}"));
    page.compare(&machine, "Variables in sources");

    let machine = after(&laptop, "cd envs/prod && provender install");
    machine.run("echo '# edited' >> .terraform/modules/vpc/main.tf");
    page.compare(&machine, "Changes to installed modules");
    page.compare(&laptop, "Packages outside a root module");
    page.finish();
}

#[test]
fn authentication_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let mut page = Transcript::read("docs/concepts/authentication.md");
    let network = Network::start();
    let machine = Machine::new(&network, &tool);

    machine.run("export TF_TOKEN_tf_example_com=old");
    page.compare(&machine, "Tokens");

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

    let machine = after(&laptop, "cd envs/prod && provender install && rm -r .terraform");
    page.compare(&machine, "Install offline");

    page.compare(&one_provider, "What cache gc keeps");

    machine.run("rm -r .terraform && provender install --cache-dir .cache && rm -r .terraform");
    page.compare(&machine, "Untrusted caches");
    page.finish();
}
