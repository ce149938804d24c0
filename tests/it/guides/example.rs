//! The repository in which the guides are followed.

use provender_test_support::module::versioned_call;
use provender_test_support::repository::git_init;
use provender_test_support::serve::MirrorServer;
use provender_test_support::terraform::{self, RealTool, find_terraform};

use super::machine::Machine;
use super::network::{Network, VPC_MODULE};
use super::page::{ADOPT, Page};

/// A root module with a backend.
pub(super) const PROD: &str = "envs/prod";

/// A root module without a backend.
pub(super) const DEV: &str = "envs/dev";

const GITIGNORE: &str = ".terraform/\n.terragrunt-cache/\n.cache/\n*_backend.tf\n";

pub(super) const RANDOM: &str = r#"random = { source = "hashicorp/random", version = "~> 3.5" }"#;
pub(super) const NULL: &str = r#"null = { source = "hashicorp/null", version = "3.2.0" }"#;
pub(super) const NULL_RESOURCE: &str = r#"resource "null_resource" "old" {}"#;

/// The tool that the pages name, if it is installed.
pub(super) fn default_tool() -> Option<RealTool> {
    Some(RealTool { name: "terraform", program: find_terraform()? })
}

/// `terraform` and `tofu`, as far as they are installed.
pub(super) fn both_tools() -> impl Iterator<Item = RealTool> {
    default_tool().into_iter().chain(terraform::tofu())
}

/// A laptop with a repository of two root modules and a Terragrunt unit. Nothing is locked.
pub(super) fn unlocked<'a>(network: &'a Network, tool: &RealTool) -> Machine<'a> {
    let laptop = Machine::new(network, tool);
    let context = &laptop.context;
    git_init(&context.work_dir());

    for dir in [PROD, DEV, "modules/app"] {
        write_module(&laptop, dir);
    }
    write_backend(&laptop, "envs/prod/backend.tf");
    context.write("live/app/terragrunt.hcl", "terraform {\n  source = \"../../modules/app\"\n}\n");
    context.write(".gitignore", GITIGNORE);

    laptop.commit();
    laptop
}

/// The same repository with the project file and the lock files of the guide to adoption. It also
/// has an example, on which every command fails that does not exclude it.
pub(super) fn adopted<'a>(network: &'a Network, tool: &RealTool) -> Machine<'a> {
    let page = Page::read(ADOPT);
    let laptop = unlocked(network, tool);
    laptop.context.write("examples/basic/main.tf", "provider \"unpublished\" {}\n");
    write_backend(&laptop, "examples/basic/backend.tf");

    laptop.context.write("provender.hcl", laptop.adapt(page.file()));
    laptop.follow(&page.main_recipe("Lock"));
    laptop.commit();
    laptop
}

/// Writes a configuration with two providers and a module from the registry.
pub(super) fn write_module(machine: &Machine<'_>, dir: &str) {
    let requirements = format!("terraform {{\nrequired_providers {{\n{RANDOM}\n{NULL}\n}}\n}}");
    let call = versioned_call("vpc", VPC_MODULE, "6.0.1");

    let text = format!("{requirements}\nprovider \"random\" {{}}\n{NULL_RESOURCE}\n{call}");
    machine.context.write(&format!("{dir}/main.tf"), text);
}

pub(super) fn write_backend(machine: &Machine<'_>, path: &str) {
    let url = machine.network.backend.numeric_url();
    let text = format!("terraform {{\n  backend \"http\" {{ address = \"{url}/state\" }}\n}}\n");
    machine.context.write(path, text);
}

/// Removes `hashicorp/null` and its resource from the configuration.
pub(super) fn drop_provider(machine: &Machine<'_>, dir: &str) {
    for text in [NULL, NULL_RESOURCE] {
        machine.edit(&format!("{dir}/main.tf"), text, "");
    }
}

/// Applies [`PROD`], which must be initialized, and expects `summary` in the output.
#[track_caller]
pub(super) fn apply_prod(machine: &Machine<'_>, summary: &str) {
    machine.cd(PROD);
    let output = machine.run("terraform apply -auto-approve -no-color");
    assert!(output.contains(summary), "{output}");
}

/// Runs `init` in `dir` of a fresh clone, with the settings that `server` has for its clients.
pub(super) fn init_through_server(machine: &Machine<'_>, server: &MirrorServer, dir: &str) {
    let mut client = machine.fresh_clone();
    client.context.user_config("");
    server.configure(&mut client.context);

    client.cd(dir);
    client.run("terraform init");
}
