//! Settings for the root modules of a repository: nested project files, `recursive` and variables.

use provender_test_support::fixtures::basic::{Fixture, lock_header};
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::signing::Signer;
use provender_test_support::{ProviderSpec, Signing, exit_code};
use serde_json::json;

pub(in crate::commands) const DENY: &str = "deny \"registry.example.test/acme/net@1.1.0\" {}\n";

/// The root modules `app` and `team/db`, with project files at the top and in `team`.
pub(in crate::commands) fn repository(fixture: Fixture, top: &str, team: &str) -> Fixture {
    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("provender.hcl", format!("platforms = [\"{LINUX}\"]\n{top}"));
    fixture.cx.write("team/provender.hcl", team);

    for dir in ["app", "team/db"] {
        fixture.root_in(dir, [("acme/net", "~> 1.0")]);
        fixture.backend_in(dir);
    }
    fixture
}

pub(in crate::commands) fn lock_file(fixture: &Fixture, dir: &str) -> String {
    fixture.cx.read(&format!("{dir}/.terraform.lock.hcl"))
}

#[test]
fn nested_file_sets_the_tool_and_the_platforms_below_it() {
    let team = "tool = \"tofu\"\nplatforms = [\"darwin_arm64\"]\n";
    let mut fixture = repository(Fixture::standard(), "", team);
    fixture.cx.env_remove("PROVENDER_TOOL");

    fixture.run(["lock", "--recursive"]).expect_code(0);

    for (dir, tool, platform) in [("app", "terraform", LINUX), ("team/db", "tofu", "darwin_arm64")]
    {
        let text = lock_file(&fixture, dir);
        assert!(text.starts_with(&lock_header(tool)), "{text}");
        assert!(text.contains(&fixture.registry.h1("acme/net", "1.1.0", platform)), "{text}");
        assert_eq!(text.matches("h1:").count(), 1, "{text}");

        fixture.run(["-C", dir, "lock", "--check"]).expect_code(0);
    }
    fixture.run(["verify", "--recursive", "--registry"]).expect_code(0);
}

#[test]
fn config_option_reads_no_other_file() {
    let fixture = repository(Fixture::standard(), "", "tol = 1\n");

    let outcome = fixture.run(["lock", "--recursive"]).expect_code(exit_code::USAGE);
    assert!(outcome.stderr.contains("team/provender.hcl"), "{outcome}");

    fixture.run(["lock", "--recursive", "--config", "provender.hcl"]).expect_code(0);
}

#[test]
fn mirror_serves_each_root_module_with_its_own_settings() {
    let team = format!("platforms = [\"darwin_arm64\"]\n{DENY}");
    let fixture = repository(Fixture::standard(), "mirror = \"mirror\"\n", &team);
    fixture.run(["mirror"]).expect_code(0);
    fixture.registry.clear_requests();

    fixture.run(["lock", "--recursive"]).expect_code(0);
    fixture.run(["mirror", "verify", "--recursive"]).expect_code(0);

    assert!(lock_file(&fixture, "app").contains("\"1.1.0\""));
    assert!(lock_file(&fixture, "team/db").contains("\"1.0.0\""));
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn nested_mirror_serves_only_the_root_modules_below_it() {
    let fixture = repository(Fixture::standard(), "", "mirror = \"../mirror\"\n");
    fixture.mirror([format!("{NET}@1.0.0").as_str()]).expect_code(0);

    fixture.install(["--recursive"]).expect_code(0);

    assert!(lock_file(&fixture, "app").contains("\"1.1.0\""));
    assert!(lock_file(&fixture, "team/db").contains("\"1.0.0\""));
}

#[test]
fn each_root_module_treats_expired_keys_as_its_tool_does() {
    for command in ["lock", "install"] {
        let expired = Signer::expired();
        let key = json!([{ "key_id": expired.key_id(), "ascii_armor": expired.armor() }]);
        let net =
            ProviderSpec::new("acme/net").version("1.0.0").signing(Signing::Expired).edit_download(
                move |document| document["signing_keys"]["gpg_public_keys"] = key.clone(),
            );
        let mut fixture = repository(Fixture::with_providers([net]), "", "tool = \"tofu\"\n");
        fixture.cx.env_remove("PROVENDER_TOOL");
        fixture.cx.env("OPENTOFU_ENFORCE_GPG_EXPIRATION", "true");

        fixture
            .run([command, "--recursive", "--platform", LINUX])
            .expect_failure(exit_code::VERIFICATION, "which has expired");

        assert!(lock_file(&fixture, "app").contains("\"1.0.0\""), "{command}");
        assert!(!fixture.cx.work_dir().join("team/db/.terraform.lock.hcl").exists(), "{command}");
    }
}

#[test]
fn recursive_setting_applies_to_commands_for_root_modules() {
    let fixture = repository(Fixture::standard(), "recursive = true\n", "");

    fixture.run(["lock", "--exclude", "team"]).expect_code(0);
    fixture
        .run(["lock", "--check"])
        .expect_failure(exit_code::DIFFERENCE, "out of date in `team/db`");
    fixture.install([]).expect_code(0);
    fixture.run(["lock", "--check"]).expect_code(0);
    fixture.run(["verify", "--platform", LINUX]).expect_code(0);

    for command in ["list", "tree"] {
        let outcome = fixture.run([command]).expect_code(0);
        assert!(outcome.stdout.contains("team/db"), "{outcome}");
    }
}

#[test]
fn recursive_setting_leaves_other_targets_alone() {
    let fixture = repository(Fixture::standard(), "recursive = true\n", "");
    fixture.root([("acme/net", "2.0.0")]);

    fixture.run(["lock", "--no-recursive"]).expect_code(0);
    fixture.run(["providers", "lock"]).expect_code(0);
    fixture.install([NET, "--dir", "plugins"]).expect_code(0);
    fixture.mirror([NET]).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
    fixture.run(["verify", "--registry", "--lock", ".terraform.lock.hcl"]).expect_code(0);

    assert_eq!(fixture.downloads("acme/net", "1.1.0"), 0);
}

#[test]
fn allow_env_variable_adds_to_the_option() {
    let mut fixture = Fixture::standard();
    fixture.cx.env_remove("PROVENDER_TOOL");
    fixture.cx.write("provender.hcl", "tool = \"tofu\"\n");
    fixture.cx.write(
        "main.tf",
        "variable \"a\" {}\nvariable \"b\" {}\nmodule \"m\" {\n  source = \"./${var.a}/${var.b}\"\n}\n",
    );
    fixture.cx.write("x/y/main.tf", "");
    fixture.cx.env("TF_VAR_a", "x");
    fixture.cx.env("TF_VAR_b", "y");

    let outcome = fixture.install(["--allow-env", "TF_VAR_a"]);
    assert!(
        outcome.code == exit_code::NOT_FOUND && outcome.stderr.contains("TF_VAR_b"),
        "{outcome}"
    );

    fixture.cx.env("PROVENDER_ALLOW_ENV", "OTHER, TF_VAR_b");
    fixture.install(["--allow-env", "TF_VAR_a"]).expect_code(0);
}
