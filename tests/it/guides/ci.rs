//! `docs/guides/ci.md` and `examples/ci`, in a repository that has followed the guide to adoption.

use serde_json::Value;

use provender_test_support::module::call;
use provender_test_support::repository::{create_tagged, smart_http_reply};
use provender_test_support::server::Transport;
use provender_test_support::{Reply, TestServer, exit_code};

use super::example::{self, PROD, default_tool};
use super::job::{TOP, follow_hints};
use super::machine::Machine;
use super::network::Network;
use super::page::{
    CI, GITHUB_JOB, GITLAB_JOB, INTRODUCTION, OUTDATED_WORKFLOW, Page, UPGRADE_WORKFLOW,
};

#[test]
fn commands_work_in_order() {
    let Some(tool) = default_tool() else { return };
    let mut page = Page::read(CI);
    let network = Network::start();
    let laptop = example::adopted(&network, &tool);

    deploy(&mut page, INTRODUCTION, &laptop, PROD);
    laptop.fresh_clone().follow_all(&page.section("Check pull requests"));
    check_a_missing_platform(&mut page, &laptop.fresh_clone());
    for job in [GITHUB_JOB, GITLAB_JOB] {
        deploy(&mut Page::read_workflow(job), INTRODUCTION, &laptop, TOP);
    }
    laptop.follow_all(&page.section("GitHub Actions"));
    install_a_private_module(&mut page, &laptop.fresh_clone());
    laptop.follow_all(&page.section("Renovate and Dependabot"));
    laptop.follow_all(&page.section("pre-commit"));
    deploy(&mut page, "Hosted runners", &laptop, PROD);
    check_both_tools(&mut page, &laptop.fresh_clone());
    write_sbom(&mut page, &laptop.fresh_clone());
    page.finish();

    upgrade(&laptop);
}

/// Runs the job of a section.
fn deploy(page: &mut Page, section: &str, laptop: &Machine<'_>, dir: &str) {
    let runner = laptop.fresh_clone();
    runner.cd(dir);
    runner.follow_all(&page.section(section));

    runner.assert_installed(PROD, "random", "3.6.3");
    assert!(runner.has("envs/prod/.terraform/terraform.tfstate"), "the job set up no backend");
}

fn check_a_missing_platform(page: &mut Page, laptop: &Machine<'_>) {
    // New entries would get all platforms of the project file.
    laptop.run("rm provender.hcl envs/*/.terraform.lock.hcl");
    laptop.run("provender lock --root envs/dev --root envs/prod --platform linux_amd64");
    laptop.run("git checkout provender.hcl");

    let [check] = page.steps("Check lock files");
    follow_hints(laptop, &laptop.try_follow(&check).expect_code(exit_code::DIFFERENCE));
    laptop.follow(&check);
}

/// The source is written for ssh, and the server speaks only http.
fn install_a_private_module(page: &mut Page, runner: &Machine<'_>) {
    let repositories = runner.context.path("repositories");
    create_tagged(&repositories.join("acme/dns"), &[("main.tf", "")]);

    let server = TestServer::builder().transport(Transport::Plain).start();
    server.intercept(move |request| {
        // `x-access-token:secret`
        if request.header("authorization") == Some("Basic eC1hY2Nlc3MtdG9rZW46c2VjcmV0") {
            Some(smart_http_reply(&repositories, request))
        } else {
            Some(Reply::status(401).header("WWW-Authenticate", "Basic realm=\"git\""))
        }
    });

    let [settings] = page.steps("Private git modules");
    let script = settings.commands.join("\n").replace("https://github.com", &server.numeric_url());
    runner.run(&script.replace("github.com", "git.example.test"));
    runner.context.write("dns/main.tf", call("dns", "git::git@git.example.test:acme/dns?ref=v1"));

    let lock = "provender lock --root dns";
    runner.try_run(&format!("MODULES_TOKEN=wrong {lock}")).expect_code(exit_code::AUTHENTICATION);
    runner.run(&format!("export MODULES_TOKEN=secret && {lock} && provender check --root dns"));
}

fn check_both_tools(page: &mut Page, laptop: &Machine<'_>) {
    laptop.edit("provender.hcl", "\"terraform\"", "\"tofu\"");
    laptop.context.write("legacy/provender.hcl", "tool = \"terraform\"\n");
    example::write_module(laptop, "legacy/app");
    laptop.run("rm */*/.*.lock.hcl && provender lock");
    laptop.commit();

    laptop.fresh_clone().follow_all(&page.section("Repositories with both tools"));
}

/// After a new release, the scheduled check fails until the scheduled upgrade is merged.
fn upgrade(laptop: &Machine<'_>) {
    laptop.network.publish_new_releases();

    let check = Page::read_workflow(OUTDATED_WORKFLOW).main_recipe(INTRODUCTION);
    laptop.fresh_clone().try_follow(&check).expect_code(exit_code::DIFFERENCE);

    let bot = laptop.fresh_clone();
    bot.follow(&Page::read_workflow(UPGRADE_WORKFLOW).main_recipe(INTRODUCTION));
    assert!(bot.run("cat \"$RUNNER_TEMP/summary.md\"").contains("3.7.2"));
    bot.commit();
    bot.fresh_clone().follow(&check);
}

fn write_sbom(page: &mut Page, runner: &Machine<'_>) {
    runner.follow_all(&page.section("Write an SBOM"));

    let sbom: Value = serde_json::from_str(&runner.context.read("sbom.cdx.json")).unwrap();
    assert_eq!(sbom["bomFormat"], "CycloneDX");
}
