//! The lock file of a Terragrunt unit is the one that `terragrunt run -- providers lock` writes.

use std::fs;

use crate::support::{TestRegistry, programs};

use super::fixture::{Fixture, HOST, configuration, provider};

#[test]
fn lock_file_of_a_unit_is_the_one_that_terragrunt_writes() {
    let net = provider("acme/net").version("1.0.0").version("2.0.0");
    let registry = TestRegistry::new([net, provider("acme/dns").version("2.0.0")]);
    let Some(mut fixture) = Fixture::with_registry(&registry) else { return };
    let Some(terragrunt) = programs::find("terragrunt") else { return };

    fixture.context.env("TG_TF_PATH", &fixture.tool.program);
    let context = &fixture.context;
    fs::create_dir(context.work_dir().join(".git")).unwrap();
    let pins = configuration(&[(&format!("{HOST}/acme/net"), "< 2")]);
    let generate = format!(
        "generate \"pins\" {{\n  path = \"pins.tf\"\n  if_exists = \"overwrite\"\n  contents = <<EOF\n{pins}EOF\n}}\n"
    );
    context.write("root.hcl", generate);
    context.write("modules/app/main.tf", "module \"dns\" {\n  source = \"../dns\"\n}\n");
    fixture.root("modules/dns", &[(&format!("{HOST}/acme/dns"), "~> 2.0")]);
    let unit = "include \"root\" {\n  path = find_in_parent_folders(\"root.hcl\")\n}\nterraform {\n  source = \"../modules//app\"\n}\n";
    for dir in ["ours", "theirs"] {
        context.write(&format!("{dir}/terragrunt.hcl"), unit);
    }
    let run = |dir: &str, command: &[&str]| {
        let arguments = [&["run", "--working-dir", dir, "--"], command].concat();
        context.run_program(&terragrunt, arguments).expect_code(0)
    };

    run("theirs", &["providers", "lock"]);
    fixture.provender(&["lock", "-C", "ours"]);
    assert_eq!(fixture.lock("ours"), fixture.lock("theirs"));
    run("ours", &["init", "-lockfile=readonly"]);
    let listed = fixture.provender(&["list", "-C", "ours", "--json"]).stdout;
    assert_eq!(listed.matches("\"1.0.0\"").count(), 2, "locked and installed: {listed}");
    fixture.provender(&["verify", "-C", "ours"]);
}
