//! An operator's rules hold behind `exec`, whatever a checkout brings. The guide on Atlantis relies
//! on these tests.

use std::os::unix::fs::symlink;
use std::path::Path;

use provender_test_support::archive::zh;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::network_mirror::lock_entry;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, configuration, portable_provider,
};
use provender_test_support::module::call;
use provender_test_support::repository::{commit_all, create_tagged, git, git_init};
use provender_test_support::terraform::find_terragrunt;
use provender_test_support::{Reply, TestRegistry, exit_code, terraform};

fn with_rules_file(tool: &terraform::RealTool, registry: &TestRegistry) -> RealToolFixture {
    let mut fixture = RealToolFixture::with_tool(tool, registry);
    symlink(&tool.program, fixture.context.path(&format!("bin/{}", tool.name))).unwrap();

    let rules = fixture.context.write("rules.hcl", "");
    fixture.context.env("PROVENDER_CONFIG", rules);
    fixture.context.env("TG_TF_PATH", tool.name);
    fixture
}

#[test]
fn init_fails_for_a_denied_provider_whoever_needs_it() {
    let registry = TestRegistry::new([portable_provider("other/net").version("1.0.0")]);
    let address = format!("{HOST}/other/net");
    let state = serde_json::json!({ "version": 4, "resources": [{
        "mode": "managed", "type": "net_a", "name": "a", "instances": [{ "attributes": {} }],
        "provider": format!("provider[\"{address}\"]"),
    }] });
    registry.route("/state", Reply::body(state.to_string()));

    let backend = format!(
        "terraform {{\n  backend \"http\" {{ address = \"{}\" }}\n}}\n",
        registry.url("/state")
    );
    let manifest = r#"{"Modules":[{"Key":"m","Source":"new://x/y","Dir":"m"}]}"#;

    for tool in terraform::all() {
        let fixture = with_rules_file(&tool, &registry);
        let context = &fixture.context;
        let init = |dir: &str| context.run(["exec", "-C", dir, tool.name, "init", "-input=false"]);

        context.write("state/main.tf", &backend);
        context.write("state/provender.hcl", "allow \"**\" {}\n");

        fixture.root("committed", &[(&address, "")]);
        fixture.install("committed");
        context.write("committed/main.tf", &backend);

        context.write("unread/main.tf", call("m", "new://x/y"));
        context.write("unread/m/main.tf", configuration(&[(&address, "")]));
        context.write("unread/.terraform/modules/modules.json", manifest);

        let deny = format!("deny \"{HOST}/**\" {{}}\n");
        context.write("rules.hcl", &deny);
        for dir in ["state", "committed", "unread"].repeat(2) {
            let outcome = init(dir).expect_code(exit_code::TOOL_ERROR);
            assert!(outcome.stderr.contains("is denied"), "{dir}: {outcome}");
        }

        context.write("rules.hcl", format!("{deny}allow \"{address}@1.0.0\" {{}}\n"));
        init("state").expect_code(0);

        // An installed provider that nothing needs any more does not fail `init`.
        fixture.root("removed", &[(&address, "")]);
        fixture.install("removed");
        context.write("removed/main.tf", backend.replace("/state", "/empty"));
        context.write("rules.hcl", &deny);
        init("removed").expect_code(0);
    }
}

#[test]
fn source_of_a_unit_runs_only_if_no_rule_can_deny_it() {
    let Some(terragrunt) = find_terragrunt() else { return };
    let Some(tool) = terraform::all().into_iter().next() else { return };
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let mut context = with_rules_file(&tool, &registry).context;

    let catalog = context.path("catalog");
    create_tagged(&catalog, &[("main.tf", "output \"x\" { value = \"ran\" }\n")]);
    let source = format!("get_env(\"SOURCE\", \"git::file://{}?ref=v1\")", catalog.display());
    context.write("terragrunt.hcl", format!("terraform {{\n  source = {source}\n}}\n"));

    for (label, allowed, runs) in [
        ("example.test/**", "OTHER", false),
        ("example.test/**", "SOURCE", true),
        ("acme/net", "OTHER", true),
        ("**", "SOURCE", false),
    ] {
        context.write("rules.hcl", format!("deny \"{label}\" {{}}\n"));
        context.env("PROVENDER_ALLOW_ENV", allowed);

        let plan = context.run(["exec", terragrunt.to_str().unwrap(), "plan"]);

        assert_eq!(plan.stdout.contains("\"ran\""), runs, "{label} {allowed}: {plan}");
        assert_eq!(plan.stderr.contains("denied"), !runs, "{label} {allowed}: {plan}");
    }
}

#[test]
fn terragrunt_copies_only_allowed_versions_from_a_source_and_all_their_hashes() {
    let Some(terragrunt) = find_terragrunt() else { return };
    let Some(tool) = terraform::all().into_iter().next() else { return };
    let registry =
        TestRegistry::new([portable_provider("acme/net").version("1.0.0").version("2.0.0")]);
    let fixture = with_rules_file(&tool, &registry);
    let context = &fixture.context;

    let address = format!("{HOST}/acme/net");
    fixture.root("old", &[(&address, "1.0.0")]);
    fixture.install("old");
    let forged = format!("hashes = [\n    \"h1:{}A=\",", "+".repeat(42));
    let locks = fixture.lock("old").replace("hashes = [", &forged);

    let catalog = context.path("catalog");
    let main = configuration(&[(&address, "1.0.0")]);
    let with_unused = locks.clone() + &lock_entry("acme/unused", "1.0.0", &[zh(b"unused")]);
    create_tagged(&catalog, &[("main.tf", &main), (".terraform.lock.hcl", &with_unused)]);
    let source = format!("git::file://{}?ref=v1", catalog.display());
    context.write("unit/terragrunt.hcl", format!("terraform {{\n  source = \"{source}\"\n}}\n"));
    let init = ["exec", "-C", "unit", terragrunt.to_str().unwrap(), "init"];

    context.write("rules.hcl", "min_age = \"7d\"\n");
    for _ in 0..2 {
        let outcome = context.run(init).expect_code(exit_code::TOOL_ERROR);
        assert!(outcome.stderr.contains("the unit's source locks"), "{outcome}");
        assert!(outcome.stderr.contains("is set aside"), "{outcome}");
        assert_eq!(fixture.lock("unit"), "");
    }

    // A denied provider is not installed, but its entry is still required.
    context.write("rules.hcl", format!("deny \"{address}\" {{}}\n"));
    context.run(init).expect_failure(exit_code::TOOL_ERROR, "is denied");
    assert_eq!(fixture.lock("unit"), "");

    context.write("rules.hcl", format!("deny \"{HOST}/acme/unused\" {{}}\n"));
    fixture.provender(&init);
    assert_eq!(fixture.lock("unit"), locks);
}

/// The shell script of the `init` step in the guide.
fn atlantis_step() -> String {
    let guide = include_str!("../../../docs/guides/atlantis.md");
    let (_, rest) = guide.split_once("```yaml\n").unwrap();
    let settings: serde_json::Value =
        serde_saphyr::from_str(rest.split("```").next().unwrap()).unwrap();

    let step = &settings["workflows"]["provender"]["plan"]["steps"][0];
    step["run"]["command"].as_str().unwrap().to_owned()
}

/// Atlantis keeps the working directory of a pull request between its plans.
#[test]
fn atlantis_step_follows_a_branch_only_without_a_tracked_lock_file() {
    let Some(tool) = terraform::all_without_tls().into_iter().next() else { return };
    let mut fixture = with_rules_file(&tool, &TestRegistry::new([]));
    let binary = fixture.context.command(["--version"]).get_program().to_owned();
    symlink(binary, fixture.context.path("bin/provender")).unwrap();
    fixture.context.env("ATLANTIS_TERRAFORM_DISTRIBUTION", tool.name);
    fixture.context.env("ATLANTIS_TERRAFORM_VERSION", "1.0.0");
    let context = &fixture.context;

    let module = context.path("module");
    git_init(&module);
    git_init(&context.work_dir());
    context.write("main.tf", call("m", &format!("git::file://{}?ref=main", module.display())));
    let push_and_init = |text: &str| {
        context.write("../module/main.tf", text);
        commit_all(&module, "change");
        context.run_program(Path::new("/bin/sh"), ["-c", &atlantis_step()]).expect_code(0);
        context.read(".terraform/modules/m/main.tf")
    };

    assert_eq!(push_and_init("# first"), "# first");
    assert_eq!(push_and_init("# second"), "# second");

    context.write(".terraform.lock.hcl", "");
    git(&context.work_dir(), &["add", ".terraform.lock.hcl"]);
    assert_eq!(push_and_init("# third"), "# second");
}
