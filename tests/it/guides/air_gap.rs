//! `docs/guides/air-gap.md`, with one machine outside and others that cannot reach the registry.

use provender_test_support::archive::{archive_digest, archive_entry, zip};
use provender_test_support::fixtures::names::REAL_PROVIDERS;
use provender_test_support::terraform::RealTool;
use provender_test_support::{Reply, TestBucket, exit_code, programs};

use super::example::{self, NULL, NULL_RESOURCE, PROD, apply_prod, both_tools, default_tool};
use super::inner_sources;
use super::machine::Machine;
use super::network::Network;
use super::page::{AIR_GAP, INTRODUCTION, Page};
use super::recipe::Recipe;

/// Both sides, and the recipes that later sections refer to.
pub(super) struct AirGapFixture<'a> {
    page: Page,
    pub(super) outside: Machine<'a>,
    pub(super) inside: Machine<'a>,
    set_mirror: Recipe,
    first_lock: Recipe,
    update: [Recipe; 4],
}

impl<'a> AirGapFixture<'a> {
    /// Follows the page up to the first import.
    fn new(network: &'a Network, tool: &RealTool) -> Self {
        let fixture = Self::without_mirrors(example::adopted(network, tool));
        fixture.outside.follow(&fixture.first_lock);
        fixture.update_mirror();
        fixture
    }

    /// Clones the repository to the inside, and follows the introduction of the page.
    pub(super) fn without_mirrors(outside: Machine<'a>) -> Self {
        let mut page = Page::read(AIR_GAP);
        let inside = outside.air_gapped_clone();

        let [set_mirror] = page.steps(INTRODUCTION);
        outside.follow(&set_mirror);
        inside.follow(&set_mirror);

        let [receipt, first_lock, mirror, export, import] = page.steps("Update the mirror");
        let update = [receipt, mirror, export, import];
        Self { page, outside, inside, set_mirror, first_lock, update }
    }

    pub(super) fn update_mirror(&self) {
        self.update_mirror_expecting(0);
    }

    /// Goes on with the transfer after `mirror` has exited with `code`.
    pub(super) fn update_mirror_expecting(&self, code: i32) {
        let [receipt, mirror, export, _] = &self.update;
        self.inside.follow(receipt);
        self.outside.try_follow(mirror).expect_code(code);
        self.inside.carry("receipt.json", &self.outside);

        let exported = self.outside.follow(export);
        self.outside.carry("update.tar", &self.inside);
        self.import(&self.inside, &exported);
    }

    fn import(&self, site: &Machine<'_>, exported: &str) {
        let [.., import] = &self.update;
        site.follow_with_digest(import, exported);
    }

    /// Changes the project file outside, and carries it in.
    pub(super) fn add_to_project_file(&self, blocks: &str) {
        let context = &self.outside.context;
        context.write("provender.hcl", context.read("provender.hcl") + blocks);
        self.outside.git(&["commit", "--all", "--message=add blocks"]);
        self.inside.git(&["pull"]);
    }

    /// Records `rules` on both sides, which must hide this version of `hashicorp/random` at once.
    pub(super) fn record_denial(&self, record: &Recipe, rules: &str, version: &str) {
        for side in [&self.outside, &self.inside] {
            side.run("mkdir /srv/mirror-rules");
            side.run(&format!("echo '{rules}' > /srv/mirror-rules/rules.hcl"));
            side.follow(record);

            let listed = side.run("find /srv/mirror -name index.json -exec cat {} +");
            assert!(!listed.contains(version), "{listed}");
        }
    }

    /// An air-gapped machine with an empty mirror of its own.
    fn new_site(&self) -> Machine<'a> {
        let site = self.outside.air_gapped_clone();
        site.follow(&self.set_mirror);
        site
    }

    /// An air-gapped machine in [`PROD`] that uses the mirror of `site`.
    fn client(&self, site: &Machine<'_>) -> Machine<'a> {
        let mut client = self.outside.air_gapped_clone();
        client.context.env("PROVENDER_MIRROR", site.context.path("mirror"));
        client.cd(PROD);
        client
    }

    #[track_caller]
    fn assert_supplies(&self, site: &Machine<'_>, version: &str) {
        let client = self.client(site);
        client.run("provender install --locked");
        client.assert_installed(PROD, "random", version);
    }

    fn use_mirror(&mut self) {
        let [exec, install_and_init, serve] = self.page.steps("Use it");
        self.client(&self.inside).follow(&install_and_init);
        self.client(&self.inside).follow(&exec);
        example::init_through_server(&self.inside, &self.inside.serve(&serve), PROD);

        // The tool alone needs the registry.
        self.client(&self.inside).try_run("terraform init").expect_code(exit_code::TOOL_ERROR);
    }

    fn carry_the_tool(&mut self) {
        let program = archive_entry(self.outside.tool.name, 0o755, b"#!/bin/sh\necho carried\n");
        let archive = zip(&[program]);
        let server = &self.outside.network.registry;

        let [_, call, _, _] = self.page.files();
        let call = call.replace("https://releases.hashicorp.com", &server.url("/releases"));
        let call = call.replace("DIGEST", &archive_digest(&archive));
        self.outside.context.write("tools/main.tf", call);
        server.intercept(move |request| {
            request.path().starts_with("/releases/").then(|| Reply::body(archive.clone()))
        });

        let [lock, install] = self.page.steps("Carry Terraform itself");
        self.outside.follow(&lock);
        self.outside.git(&["add", "tools"]);
        self.outside.git(&["commit", "--message=add the tool"]);
        self.update_mirror();

        let client = self.client(&self.inside);
        client.cd("");
        assert!(client.follow(&install).ends_with("carried\n"));
    }

    fn use_one_way_link(&self, first: &Recipe, later: &Recipe) {
        let site = self.new_site();
        let send = |recipe: &Recipe| {
            let exported = self.outside.follow(recipe);
            self.outside.carry("update.tar", &site);
            self.import(&site, &exported);
        };

        send(first);
        self.assert_supplies(&site, "3.7.2");

        self.outside.run("provender mirror hashicorp/null@3.3.0");
        send(later);
        assert!(site.run("provender versions hashicorp/null").contains("3.3.0"));
    }

    fn supply_a_site_on_small_media(&mut self, export: &Recipe) {
        let site = self.new_site();
        site.run("provender mirror receipt berlin.json");
        site.carry("berlin.json", &self.outside);

        let exported = self.outside.follow(export);
        self.outside.run("mv berlin.tar update.tar");

        let [split, join] = self.page.steps("Use small media");
        self.outside.follow(&split);
        self.outside.carry("update.tar.part-aa", &site);
        site.follow(&join);

        self.import(&site, &exported);
        self.assert_supplies(&site, "3.7.2");
    }

    fn deny_upgrade_and_prune(&mut self) {
        self.outside.network.publish_new_releases();
        let [upgrade, upgrade_constraints] = self.page.steps("Move to newer versions");
        let [denial, _, _, _] = self.page.files();
        let denial = denial.replace("3.7.2", "3.6.3");
        let [record, lock] = self.page.steps("Deny a version");
        self.record_denial(&record, &denial, "3.6.3");

        self.add_to_project_file(&denial);
        self.outside.follow(&lock);
        self.outside.follow(&upgrade);
        self.outside.follow(&upgrade_constraints);
        self.update_mirror();
        assert!(
            !self.inside.run("cat /srv/mirror/*/hashicorp/random/index.json").contains("3.6.3")
        );

        self.outside.git(&["commit", "--all", "--message=upgrade"]);
        self.inside.git(&["pull"]);

        let [prune] = self.page.steps("Remove old versions");
        for side in [&self.outside, &self.inside] {
            // A reader confirms on the terminal.
            side.run(&format!("{} --yes", prune.commands.join("\n")));
        }
        self.assert_supplies(&self.inside, "3.7.2");
    }

    fn repair(&mut self) {
        self.inside.run("echo damage | tee /srv/mirror/*/hashicorp/random/*3.7.2_linux_amd64.zip");

        let [fix] = self.page.steps("Repair the mirror");
        assert_ne!(self.inside.try_follow(&fix).code, 0);
        self.update_mirror();

        self.inside.follow(&fix);
        self.assert_supplies(&self.inside, "3.7.2");
    }

    fn copy_from_bucket(&mut self) {
        let mut gateway = self.outside.fresh_clone();
        let bucket = TestBucket::start(&mut gateway.context);
        let url = bucket.url("mirror");
        gateway.run(&format!("provender mirror --recursive --to {url}"));

        let [copy] = self.page.steps("Copy without a file");
        gateway.run(&copy.commands.join("\n").replace("s3://outside/mirror", &url));
        self.assert_supplies(&gateway, "3.7.2");
    }
}

#[test]
fn commands_work_in_order() {
    for tool in both_tools() {
        let network = Network::start();
        let mut fixture = AirGapFixture::new(&network, &tool);

        fixture.use_mirror();
        fixture.deny_upgrade_and_prune();
        fixture.inside.follow_all(&fixture.page.section("Back up the mirror"));
        fixture.repair();

        fixture.carry_the_tool();
        let [first, later, for_one_site] = fixture.page.steps("Use a one-way link");
        fixture.use_one_way_link(&first, &later);
        fixture.supply_a_site_on_small_media(&for_one_site);
        fixture.copy_from_bucket();
        fixture.page.finish_before(inner_sources::FIRST_SECTION);
    }
}

#[test]
fn init_works_before_and_after_the_apply_that_removes_a_provider() {
    let Some(_) = programs::from_variable(REAL_PROVIDERS) else { return };
    let Some(tool) = default_tool() else { return };

    let network = Network::start();
    let mut fixture = AirGapFixture::new(&network, &tool);
    let [exec, install_and_init, _serve] = fixture.page.steps("Use it");
    let initialize = || {
        fixture.client(&fixture.inside).follow(&exec);

        let client = fixture.client(&fixture.inside);
        client.follow(&install_and_init);
        client
    };
    apply_prod(&initialize(), "1 added");

    // With a mirror, the requirement stays until the resource is gone.
    fixture.outside.edit("envs/prod/main.tf", NULL_RESOURCE, "");
    fixture.outside.commit();
    apply_prod(&initialize(), "1 destroyed");

    fixture.outside.edit("envs/prod/main.tf", NULL, "");
    fixture.outside.commit();
    initialize();
}
