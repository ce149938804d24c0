//! `provender.hcl`: where it is found, and what commands take from it.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::{app_address, registry_with_app_module};
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::{ProviderSpec, exit_code};

/// `acme/net` with two major versions.
pub(in crate::commands) fn fixture(project_file: &str) -> Fixture {
    let versions = ["1.0.0", "1.1.0", "1.2.0", "2.0.0", "2.1.0"];
    let net = versions.into_iter().fold(ProviderSpec::new("acme/net"), ProviderSpec::version);
    let fixture = Fixture::with_providers([net, ProviderSpec::new("acme/dns").version("0.1.0")]);
    fixture.cx.write("provender.hcl", project_file);
    fixture
}

/// The archives of `acme/TYPE` in the mirror, as `VERSION_PLATFORM`.
pub(in crate::commands) fn mirrored_archives(fixture: &Fixture, ty: &str) -> Vec<String> {
    let names = fixture.names(&format!("mirror/{HOST}/acme/{ty}"));
    let archives = names.iter().filter_map(|name| name.strip_suffix(".zip"));
    let prefix = format!("terraform-provider-{ty}_");
    archives.map(|name| name.trim_start_matches(&prefix).to_owned()).collect()
}

#[test]
fn a_typo_is_reported_with_its_line_and_nothing_changes() {
    let fixture = fixture("platforms = [\"linux_amd64\"]\ndney \"acme/net\" {}\n\nmin_agee = 1\n");
    fixture.root([("acme/net", "")]);

    assert_snapshot!(fixture.install([]), @r#"
    code: 2
    --- stdout
    --- stderr
    error: cannot use the project file `provender.hcl`
      caused by: it has 2 problems
      line 2, column 1: unknown block `dney`; did you mean `deny`?
        |
      2 | dney "acme/net" {}
        | ^^^^
      line 4, column 1: unknown argument `min_agee`; did you mean `min_age`?
        |
      4 | min_agee = 1
        | ^^^^^^^^
    "#);
    assert_eq!(fixture.lock_file(), None);
    fixture.run(["cache", "info"]).expect_code(0);
}

#[test]
fn project_file_is_searched_up_to_the_repository_root_unless_named() {
    let mut fixture = fixture("tol = 1\n");
    fixture.root_in("infra/prod", [("acme/net", "")]);
    let list = ["-C", "infra/prod", "list"];
    fixture.run(list).expect_failure(exit_code::USAGE, "unknown argument `tol`");

    // A repository ends the search.
    let top = fixture.cx.work_dir();
    fixture.cx.set_work_dir(top.join("infra"));
    fixture.run(["-C", "prod", "list"]).expect_failure(exit_code::USAGE, "unknown argument `tol`");

    fs::create_dir(top.join("infra/.git")).unwrap();
    fixture.run(["-C", "prod", "list"]).expect_code(0);
    fs::rename(top.join("infra/.git"), top.join(".git")).unwrap();
    fixture.run(["-C", "prod", "list"]).expect_failure(exit_code::USAGE, "unknown argument `tol`");
    fixture.cx.set_work_dir(top);

    fixture.cx.write("other.hcl", "");
    fixture.run(["-C", "infra/prod", "--config", "../../other.hcl", "list"]).expect_code(0);
    fixture
        .run(["-C", "infra/prod", "--config", "other.hcl", "list"])
        .expect_failure(exit_code::LOCAL, "cannot read `infra/prod/other.hcl`");

    fixture.cx.env("PROVENDER_CONFIG", "other.hcl");
    fixture.run(list).expect_code(0);
}

#[test]
fn tool_from_the_project_file_does_not_count_as_explicit() {
    let fixture = fixture("tool = \"tofu\"\n");
    fixture.cx.write("main.tf", "variable \"v\" {}\nmodule \"m\" {\n  source = var.v\n}\n");
    let reason = "using `tofu` because of `provender.hcl`";

    let outcome = fixture.run(["-v", "lock", "--var", "v=./m"]);
    assert!(outcome.stderr.contains(reason), "{outcome}");

    let outcome = fixture.run(["-v", "--tool", "terraform", "list"]);
    assert!(!outcome.stderr.contains(reason), "{outcome}");

    // The variable might be sent to a server that the author of the file has chosen.
    let mut fixture = fixture;
    fixture.cx.env("TF_VAR_v", "./m");
    fixture.cx.write("m/main.tf", "");
    let install = |tool: &[&str]| fixture.cx.run(["install"].iter().chain(tool));
    install(&["--tool", "tofu"]).expect_code(0);
    let outcome = install(&[]);
    assert_eq!(outcome.code, exit_code::NOT_FOUND, "{outcome}");
}

#[test]
fn platform_option_overrides_the_project_file_only_for_existing_entries() {
    let fixture = fixture("platforms = [\"linux_amd64\", \"darwin_arm64\"]\n");
    fixture.root([("acme/net", "1.0.0")]);
    let hashes = |fixture: &Fixture| fixture.lock_file().unwrap().matches("\"h1:").count();

    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    assert_eq!(hashes(&fixture), 2);

    let line = format!("    \"{}\",\n", fixture.registry.h1("acme/net", "1.0.0", "darwin_arm64"));
    fixture.cx.write(".terraform.lock.hcl", fixture.lock_file().unwrap().replace(&line, ""));
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    assert_eq!(hashes(&fixture), 1);
    fixture.run(["lock"]).expect_code(0);
    assert_eq!(hashes(&fixture), 2);

    fixture.run(["mirror", "--to", "mirror", "--platform", LINUX, NET]).expect_code(0);
    let lock = ["mirror", "verify", "--mirror", "mirror", "--lock", ".terraform.lock.hcl"];
    fixture.run(["mirror", "--to", "mirror", "--lock", ".terraform.lock.hcl"]).expect_code(0);
    assert_eq!(
        mirrored_archives(&fixture, "net"),
        ["1.0.0_darwin_arm64", "1.0.0_linux_amd64", "2.1.0_linux_amd64"]
    );
    fixture.run(lock).expect_code(0);

    fs::remove_file(fixture.mirrored("net").join("terraform-provider-net_1.0.0_darwin_arm64.zip"))
        .unwrap();
    fixture.run(lock).expect_failure(exit_code::DIFFERENCE, "its file is missing");

    // A root module is installed for this machine alone.
    fixture.run(["install", "--platform", LINUX]).expect_code(0);
    fixture.run(["verify", "--platform", LINUX]).expect_code(0);
}

#[test]
fn excluded_directories_are_relative_to_the_file() {
    let fixture = fixture("exclude = [\"infra/old/**\"]\n");
    fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();
    for dir in ["infra/new", "infra/old", "infra/old/older"] {
        fixture.root_in(dir, [("acme/net", "")]);
    }

    let roots = |arguments: &[&str]| {
        let usual = ["outdated", "--recursive", "--json"];
        let outcome = fixture.cx.run(usual.iter().chain(arguments)).expect_code(0);
        outcome.result()["outdated"].as_array().unwrap().len()
    };

    assert_eq!(roots(&[]), 1);
    assert_eq!(roots(&["-C", "infra"]), 1);
    assert_eq!(roots(&["-C", "infra/old"]), 2);

    fixture.root_in("infra/other", [("acme/net", "")]);
    assert_eq!(roots(&["--exclude", "new"]), 1);
    assert_eq!(roots(&["-C", "infra", "--exclude", "new"]), 1);
    assert_eq!(roots(&["--exclude", "new", "--root", "infra/old"]), 2);
}

#[test]
fn exclude_option_does_not_let_the_file_hide_a_lock_file() {
    let fixture = fixture("exclude = [\"hidden\", \"absent\"]\n");
    for dir in ["app", "hidden", "legacy"] {
        fixture.root_in(dir, [("acme/net", "")]);
    }
    fixture.run(["lock", "--root", "app", "--platform", LINUX]).expect_code(0);
    fixture.cx.write("hidden/.terraform.lock.hcl", "invalid {");

    let verify = |excluded| {
        fixture.run(["verify", "--registry", "-r", "--platform", LINUX, "--exclude", excluded])
    };
    assert_ne!(verify("legacy").code, 0);

    let outcome = verify("legacy,hidden").expect_code(0);
    assert!(!outcome.stderr.contains("matches no directory"), "{outcome}");
}

#[test]
fn mirror_without_addresses_gets_what_the_file_and_the_root_modules_require() {
    let file = format!(
        "provider \"{NET}\" {{\n  versions = \">= 1.1\"\n  latest = 2\n  per = \"major\"\n}}\nprovider \"{HOST}/*/*\" {{ min_age = \"0d\" }}\n"
    );
    let fixture = fixture(&file);

    // There is no root module yet, so only the packages in the project file are mirrored.
    fixture.mirror([]).expect_code(0);
    let expected = ["1.1.0", "1.2.0", "2.0.0", "2.1.0"].map(|version| format!("{version}_{LINUX}"));
    assert_eq!(mirrored_archives(&fixture, "net"), expected);
    assert_eq!(mirrored_archives(&fixture, "dns"), [""; 0]);

    fixture.root_in("infra", [("acme/dns", "")]);
    fixture.mirror([]).expect_code(0);
    assert_eq!(mirrored_archives(&fixture, "dns"), [format!("0.1.0_{LINUX}")]);

    fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).unwrap();
    fixture.mirror(["--latest", "1"]).expect_code(0);
    assert_eq!(mirrored_archives(&fixture, "net"), [format!("2.1.0_{LINUX}")]);

    fixture.mirror([&format!("{HOST}/acme/dns")]).expect_code(0);
    assert_eq!(mirrored_archives(&fixture, "net").len(), 1);
}

#[test]
fn modules_of_the_file_are_mirrored_with_their_own_count() {
    let fixture = registry_with_app_module();
    let app = app_address();
    fixture.cx.write("provender.hcl", format!("module \"{app}\" {{ latest = 2 }}\n"));

    let outcome = fixture.mirror([]).expect_code(0);
    for version in ["1.0.0", "0.9.0"] {
        let line = format!("+ module {app} {version}\n");
        assert!(outcome.stderr.contains(&line), "{outcome}");
    }
}

#[test]
fn mirror_without_a_project_file_needs_arguments() {
    let fixture = Fixture::standard();
    assert_snapshot!(fixture.mirror([]), @"
    code: 2
    --- stdout
    --- stderr
    error: nothing to mirror is specified

    hint: pass an address such as `hashicorp/aws`, `--root DIR`, `--recursive` or `--lock FILE`, or list packages in `provender.hcl`
    ");
}
