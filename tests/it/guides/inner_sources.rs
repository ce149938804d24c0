//! The inner sources of `docs/guides/air-gap.md`: a module on a git server that only the inside can
//! reach.

use provender_test_support::exit_code;
use provender_test_support::module::{call, versioned_call};
use provender_test_support::repository::{create_tagged, git_init};
use provender_test_support::terraform::RealTool;

use super::air_gap::AirGapFixture;
use super::example::{PROD, RANDOM, default_tool};
use super::machine::Machine;
use super::network::{Network, VPC_MODULE};
use super::page::{AIR_GAP, Page};
use super::recipe::Recipe;

/// The first section about inner sources that has a recipe.
pub(super) const FIRST_SECTION: &str = "Add public packages";

const GIT_SERVER: &str = "https://git.inner.example";

#[test]
fn commands_work_in_order() {
    let Some(tool) = default_tool() else { return };
    let network = Network::start();
    let mut page = Page::read(AIR_GAP);
    let [denial, _, direct, packages] = page.files();
    let record = page.main_recipe("Deny a version");
    page.skip_to(FIRST_SECTION);
    let fixture = with_inner_module(&network, &tool, &direct);

    add_public_packages(&fixture, &mut page, &packages);
    upgrade(&fixture, &mut page);
    deny(&fixture, &mut page, &record, &denial);

    fixture.inside.run("mkdir ~/ci && cp provender.hcl ~/ci");
    fixture.inside.follow_all(&page.section("Check pull requests"));
    page.finish();
}

/// [`PROD`] calls only the inner module, which needs a public provider and a public module.
fn with_inner_module<'a>(network: &'a Network, tool: &RealTool, direct: &str) -> AirGapFixture<'a> {
    let outside = Machine::new(network, tool);
    let source = format!("git::{GIT_SERVER}/app?ref=v1");
    git_init(&outside.context.work_dir());
    outside.context.write("envs/prod/main.tf", call("app", &source));
    outside.context.write("provender.hcl", format!("tool = \"{}\"\n{direct}", tool.name));
    outside.context.write(".gitignore", ".terraform/\nreceipt.json\nupdate.tar\n");
    outside.commit();

    let fixture = AirGapFixture::without_mirrors(outside);
    let inside = &fixture.inside;
    let requirements = format!("terraform {{\nrequired_providers {{\n{RANDOM}\n}}\n}}\n");
    let module = requirements + &versioned_call("vpc", VPC_MODULE, "~> 6.0");
    create_tagged(&inside.context.home().join("app"), &[("main.tf", &module)]);
    inside.run(&format!("git config --global \"url.file://$HOME.insteadOf\" {GIT_SERVER}"));
    fixture
}

fn add_public_packages(fixture: &AirGapFixture<'_>, page: &mut Page, blocks: &str) {
    let [lock] = page.steps(FIRST_SECTION);
    fixture.inside.run("mkdir /srv/mirror");

    let outcome = fixture.inside.try_follow(&lock).expect_code(exit_code::NOT_FOUND);
    for text in ["hashicorp/random", "~> 3.5", VPC_MODULE, "~> 6.0"] {
        assert!(outcome.stderr.contains(text), "no `{text}` in\n{outcome}");
    }

    fixture.add_to_project_file(&blocks.replace("terraform-aws-modules/vpc/aws", VPC_MODULE));
    fixture.update_mirror_expecting(exit_code::LOCAL);
    fixture.inside.follow(&lock);
    install_and_carry_out(fixture, "3.6.3");
}

fn upgrade(fixture: &AirGapFixture<'_>, page: &mut Page) {
    fixture.outside.network.publish_new_releases();
    fixture.update_mirror();

    fixture.inside.follow_all(&page.section("Upgrade inside"));
    install_and_carry_out(fixture, "3.7.2");
}

fn deny(fixture: &AirGapFixture<'_>, page: &mut Page, record: &Recipe, denial: &str) {
    let [lock] = page.steps("Replace a denied version");
    fixture.record_denial(record, denial, "3.7.2");

    fixture.outside.network.publish_provider("random", &["3.6.3", "3.7.2", "3.7.3"]);
    fixture.add_to_project_file(denial);
    fixture.update_mirror_expecting(exit_code::NOT_FOUND);

    fixture.inside.follow(&lock);
    install_and_carry_out(fixture, "3.7.3");
    fixture.update_mirror();
}

/// Asserts that the inside installs this version of `hashicorp/random`, and carries the lock files
/// to the outside.
#[track_caller]
fn install_and_carry_out(fixture: &AirGapFixture<'_>, version: &str) {
    let inside = &fixture.inside;
    inside.run("rm -rf envs/prod/.terraform && provender install --locked --recursive");
    inside.assert_installed(PROD, "random", version);

    inside.commit();
    fixture.outside.git(&["pull", inside.context.work_dir().to_str().unwrap()]);
}
