//! The concept pages about root modules, their lock files and `exec`. They show the output of
//! Terraform on `linux_amd64`.

use std::time::Duration;

use provender_test_support::ProviderSpec;
use provender_test_support::terraform::find_terragrunt;

use super::example::default_tool;
use super::network::Network;
use super::page::INTRODUCTION;
use super::transcript::Reader;

const BACKEND: &str = "terraform {\n  backend \"s3\" {}\n}\n";
const APP_CALL: &str = "module \"app\" { source = \"../../modules/app\" }\n";
const NETWORK_CALL: &str = "module \"network\" { source = \"github.com/acme/vpc?ref=v2.5.0\" }\n";

const LOCAL_UNIT: &str = "terraform { source = \"../../modules/app\" }\n";
const GIT_UNIT: &str =
    "terraform { source = \"git::https://github.com/acme/vpc.git?ref=v2.5.0\" }\n";
const UNREADABLE_UNIT: &str = "terraform { source = run_cmd(\"echo\", \"../../modules/app\") }\n";
const UNIT_WITH_HOOK: &str = r#"
terraform {
  source = "git::https://github.com/acme/vpc.git?ref=v2.5.0"

  before_hook "patch" {
    commands = ["plan"]
    execute  = ["sed", "-i", "s/release/name/", "main.tf"]
  }
}
"#;

/// The network of the guides, with more providers. Only `hashicorp/aws` 6.4.0 is new.
fn start_network() -> Network {
    let provider = |address: &str, versions: &[&str]| {
        let spec = ProviderSpec::new(address)
            .platforms(["linux_amd64", "linux_arm64", "darwin_arm64"])
            .age(Duration::from_hours(30 * 24));
        versions.iter().fold(spec, |spec, version| spec.version(version))
    };

    let network = Network::start();
    for spec in [
        provider("hashicorp/aws", &["5.99.1", "5.100.0", "6.2.0", "6.3.0", "6.4.0"])
            .age(Duration::ZERO),
        provider("acme/net", &["1.0.0", "1.1.0", "2.0.0"]),
    ] {
        network.registry.publish(&spec);
    }
    network
}

#[test]
fn lock_files_page_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let network = start_network();
    let mut reader = Reader::new(&network, &tool, "docs/concepts/lock-files.md");

    reader.require(".", "acme/net", "~> 1.0");
    reader.call_vpc("~> 6.0");
    reader.run("provender lock --platform linux_amd64,darwin_arm64");
    reader.run("provender install --locked");

    reader.write("dev_override.tf", "module \"vpc\" { version = \"6.0.1\" }\n");
    reader.run("git add --all && git commit --quiet --message lock");
    reader.compare("Override files");

    // An entry as `init` writes it on a Mac, behind a network mirror.
    reader.run("rm -r dev_override.tf vpc.tf .terraform .terraform.lock.hcl .provender.lock.hcl");
    reader.run("provender lock --platform darwin_arm64 && sed -i /zh:/d .terraform.lock.hcl");
    reader.run(
        "provender mirror acme/net@1.1.0 --platform linux_amd64,darwin_arm64 --to /srv/mirror",
    );
    reader.compare("Add a platform from a mirror");

    reader.require(".", "acme/net", "~> 2.0");
    reader.run("provender install");
    reader.require(".", "acme/net", "~> 1.0");
    reader.compare("When a locked version no longer fits");

    reader.run("rm -r .terraform .terraform.lock.hcl");
    reader.write("main.tf", NETWORK_CALL);
    reader.run("provender lock --prune && git -C ~/vpc.git tag --force v2.5.0 v2.4.0");
    reader.compare("A module that has changed");
    reader.follow("Other files under the locked commit");
    reader.finish();
}

#[test]
fn projects_page_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let network = start_network();
    let mut reader = Reader::new(&network, &tool, "docs/concepts/projects.md");

    reader.write("envs/dev/backend.tf", BACKEND);
    reader.write("envs/dev/app.tf", APP_CALL);
    reader.run("cp -r envs/dev envs/prod");
    reader.require("modules/app", "acme/net", "~> 1.0");
    reader.require("tools/bootstrap", "acme/net", "~> 1.0");
    reader.compare("Root modules");
    reader.follow("Add a directory");

    reader.run("provender lock --recursive");

    reader.save("Exclude a directory", "provender.hcl");
    reader.follow("Move a repository to the other tool");
    // `commands::lock::tool_change` has this output, which needs two registries.
    reader.skip("Move a repository to the other tool");

    reader.save(INTRODUCTION, "provender.hcl");
    reader.run("provender lock && grep opentofu.org envs/dev/.terraform.lock.hcl");
    reader.finish();
}

#[test]
fn upgrades_page_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let network = start_network();
    let mut reader = Reader::new(&network, &tool, "docs/concepts/upgrades.md");

    reader.require("qa/db", "hashicorp/aws", "~> 5.99.0");
    reader.run("cd qa/db && provender lock && cp -r .. ../../prod");

    reader.run("provender upgrade && cd ../..");
    reader.run("provender upgrade --from qa --root prod");
    reader.run("cd prod/db && provender upgrade aws@5.99.1");

    reader.require("modules/app", "hashicorp/aws", "~> 5.99.0");
    reader.write("prod/db/app.tf", APP_CALL);
    reader.run("cd ../.. && rm -r qa && cp -r prod qa");
    reader.compare("What upgrade leaves alone");
    reader.finish();
}

#[test]
fn release_rules_page_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let network = start_network();
    let mut reader = Reader::new(&network, &tool, "docs/concepts/release-rules.md");

    reader.require(".", "hashicorp/aws", "~> 6.0");
    reader.write("provender.hcl", "min_age = \"7d\"\n");
    reader.compare("Minimum age");
    reader.run("provender mirror hashicorp/aws@6.2.0 hashicorp/aws@6.3.0 --to /srv/mirror");

    reader.save("Deny releases", "provender.hcl");
    reader.compare("Deny releases");

    reader.run("mv provender.hcl rules.hcl");
    reader.follow("Rules in a mirror");
    reader.run("! provender install --mirror /srv/mirror");
    reader.save("Rules in a mirror", "rules.hcl");
    reader.run("provender mirror verify /srv/mirror --fix --config rules.hcl");
    reader.run("provender install --mirror /srv/mirror");

    reader.require(".", "acme/net", "~> 1.0");
    reader.save("Allow only some sources", "provender.hcl");
    reader.run("provender install 2>&1 | grep 'not an approved source'");
    reader.finish();
}

#[test]
fn security_page_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let network = start_network();
    let mut reader = Reader::new(&network, &tool, "docs/concepts/security.md");

    reader.follow("Signing keys");
    reader.run("provender mirror acme/net --to theirs");
    reader.follow("Keep your own list of keys");

    reader.require(".", "acme/net", "~> 1.0");
    reader.call_vpc("6.0.1");
    reader.run("provender lock && provender mirror --root . --to /srv/mirror");
    reader.compare("A mirror in place of the registry");

    reader.run("mkdir ~/ci && touch ~/ci/provender.hcl");
    reader.follow("Limits");
    reader.run("unset PROVENDER_TOOL");

    // This hash sorts first, so the list looks as if `init` had written it.
    reader.write("forged", "    \"h1:++++V0pJb7Yx1qKs9mWc4uRfZ2eHn8LdA6gTy5oBvXk=\",\n");
    reader.run("sed -i '/hashes/r forged' .terraform.lock.hcl");
    reader.compare(INTRODUCTION);
    reader.finish();
}

#[test]
fn shims_page_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let network = start_network();
    let mut reader = Reader::new(&network, &tool, "docs/concepts/shims.md");

    reader.require(".", "hashicorp/random", "~> 3.5");
    reader.call_vpc("6.0.1");
    reader.run("provender lock");
    reader.follow("With a mirror or offline");
    reader.run("provender exec -- terraform init");

    reader.write("provender.hcl", "tool = \"terraform\"\n");
    reader.run("echo '# edited' >>.terraform/modules/vpc/main.tf");
    reader.compare("The check of modules");
    reader.finish();
}

#[test]
fn units_page_shows_real_output() {
    let Some(tool) = default_tool() else { return };
    let Some(_) = find_terragrunt() else { return };
    let network = start_network();
    let mut reader = Reader::new(&network, &tool, "docs/concepts/units-and-stacks.md");

    // The store of Terragrunt 1.1 would supply the files without their commit.
    reader.run("export TG_NO_CAS=true TG_LOG_FORMAT=bare TG_NO_COLOR=true");
    reader.write("provender.hcl", "tool = \"terraform\"\n");
    reader.require("modules/app", "hashicorp/random", "~> 3.5");
    reader.write("live/app/terragrunt.hcl", LOCAL_UNIT);
    reader.write("live/vpc/terragrunt.hcl", GIT_UNIT);
    reader.follow("Inherited entries");

    reader.run(
        "rm -r \"$PROVENDER_CACHE_DIR\" && git add --all && git commit --quiet --message lock",
    );
    reader.run("provender install --recursive");
    reader.follow("Lock files");
    reader.run("provender lock --recursive && test ! -e live/app/.terraform.lock.hcl");

    // Both examples have the source that is locked.
    reader.write("live/env.hcl", "locals { modules_version = \"v2.5.0\" }\n");
    reader.save("Sources and expressions", "live/vpc/terragrunt.hcl");
    reader.run("cd live/vpc && provender lock --check");
    reader.write("live/vpc/provider.tpl", "locals { token = \"${token}\" }\n");
    reader.save("Unknown values", "live/vpc/terragrunt.hcl");
    reader.run("provender lock --check");

    reader.write("live/vpc/terragrunt.hcl", UNIT_WITH_HOOK);
    reader.run("provender exec -- terragrunt plan");
    reader.write("live/vpc/terragrunt.hcl", GIT_UNIT);
    reader.follow("Replace a download");
    reader.run("rm -r .terragrunt-cache && git -C ~/vpc.git tag --force v2.5.0 v2.4.0");
    reader.compare("The check of a unit's source");

    reader.write("live/db/terragrunt.hcl", UNREADABLE_UNIT);
    reader.run("cd ../db");
    reader.compare("Units that cannot be read");

    reader.run("cd ../.. && rm -r live modules");
    reader.write("units/vpc/terragrunt.hcl", GIT_UNIT);
    reader.save("Templates of stacks", "prod/terragrunt.stack.hcl");
    reader.run("! provender lock --recursive");
    reader.run("terragrunt stack generate --working-dir prod");
    reader.run("provender lock --recursive && test -d prod/.provender-locks");
    reader.finish();
}
