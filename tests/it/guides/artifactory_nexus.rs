//! `docs/guides/artifactory-nexus.md`, with a plain network mirror and no access to the public
//! registry.

use provender_test_support::repository::git_init;
use provender_test_support::terraform::RealTool;
use provender_test_support::{ProviderSpec, TestRegistry, TestServer, exit_code};

use super::example::{self, PROD, both_tools};
use super::machine::Machine;
use super::network::{self, Network, VPC_MODULE};
use super::page::{ARTIFACTORY_NEXUS, Page, read_text};
use super::recipe::Recipe;

const LOCK_FILE: &str = "envs/prod/.terraform.lock.hcl";
const PUBLIC_HOST: &str = "registry.terraform.io";
const PRIVATE_HOST: &str = "tf.example.com";

#[test]
fn commands_work_in_order() {
    for tool in both_tools() {
        let network = Network::start();
        let connected = with_network_mirror(&network, &tool);
        let server = TestServer::serve_directory(&connected.context.path("mirror"));
        network::publish_module(&server, &["6.0.1"]);

        let text = read_text(ARTIFACTORY_NEXUS);
        let text = text.replace("https://repo.example.com", &server.numeric_url());
        let mut page = Page::parse(ARTIFACTORY_NEXUS, &text);
        let [network_mirror, _project_file, with_private, module_proxy] = page.files();

        // The same server is the company's private registry.
        let settings = network_mirror + &module_proxy.replace(PUBLIC_HOST, PRIVATE_HOST);
        let laptop = blocked_clone(&connected, &settings);
        laptop.cd(PROD);
        laptop.follow_all(&page.section("Install"));
        laptop.cd("");
        laptop.follow_all(&page.section("Lock"));
        laptop.follow_all(&page.section("Add a platform with OpenTofu"));
        laptop.commit();

        let [check] = page.steps("Check a pull request");
        blocked_clone(&laptop, &settings).follow(&check);

        connected.carry(LOCK_FILE, &laptop);
        remove_unknown_hashes(&laptop, &mut page, &check);
        use_public_module(&laptop, &(settings + &module_proxy), &check);

        let private = TestRegistry::builder().service("modules.v1", "/v1/modules/");
        let private = private.provider(ProviderSpec::new("acme/vault").version("1.2.0")).start();
        let host =
            private.host_block(PRIVATE_HOST).replace(&private.base_url(), &private.numeric_url());
        use_private_provider(&laptop, &(with_private + &host + &module_proxy), &check);

        fill_mirror(&laptop, &mut page);
        page.finish();
    }
}

/// A machine that reaches the registry. The tool has written a network mirror for one platform, and
/// a lock file with the hashes of all platforms, which is not committed.
fn with_network_mirror<'a>(network: &'a Network, tool: &RealTool) -> Machine<'a> {
    let machine = Machine::new(network, tool);
    let project_file = machine.adapt("tool = \"terraform\"\nplatforms = [\"linux_amd64\"]\n");
    git_init(&machine.context.work_dir());
    machine.context.write("provender.hcl", project_file);
    machine.context.write(".gitignore", ".terraform/\n");
    example::write_module(&machine, PROD);
    machine.edit("envs/prod/main.tf", VPC_MODULE, &format!("{PRIVATE_HOST}/{VPC_MODULE}"));
    machine.commit();

    machine.cd(PROD);
    machine.run("terraform init && terraform providers mirror /srv/mirror/providers");
    machine
}

fn blocked_clone<'a>(machine: &Machine<'a>, settings: &str) -> Machine<'a> {
    let clone = machine.air_gapped_clone();
    clone.context.user_config(settings);
    clone
}

fn remove_unknown_hashes(laptop: &Machine<'_>, page: &mut Page, check: &Recipe) {
    let report = laptop.try_follow(check).expect_code(exit_code::VERIFICATION).stdout;
    assert!(report.contains("unchecked-hash"), "{report}");

    laptop.follow_all(&page.section("Hashes that the mirror does not know"));
    laptop.follow(check);
}

fn use_public_module(laptop: &Machine<'_>, settings: &str, check: &Recipe) {
    laptop.edit("envs/prod/main.tf", PRIVATE_HOST, PUBLIC_HOST);
    laptop.try_run("provender lock --recursive").expect_code(exit_code::REMOTE);

    laptop.context.user_config(settings);
    laptop.run("provender lock --recursive");
    laptop.follow(check);
    laptop.commit();
}

fn use_private_provider(laptop: &Machine<'_>, settings: &str, check: &Recipe) {
    let vault =
        format!("required_providers {{\n    vault = {{ source = \"{PRIVATE_HOST}/acme/vault\" }}");
    laptop.edit("envs/prod/main.tf", "required_providers {", &vault);

    laptop.context.user_config(settings);
    laptop.run("provender lock --recursive");
    laptop.follow(check);
    laptop.commit();
}

fn fill_mirror(laptop: &Machine<'_>, page: &mut Page) {
    let [public, private] = page.steps("Fill a mirror for an air gap");
    laptop.follow(&private);
    laptop.follow(&public);

    let mut client = laptop.air_gapped_clone();
    client.context.env("PROVENDER_MIRROR", laptop.context.path("mirror"));
    client.run("provender install --locked --recursive");
    client.assert_installed(PROD, "random", "3.6.3");
    assert!(client.has("envs/prod/.terraform/modules/vpc/main.tf"));
}
