//! Guessed command lines work or name the right command, and advice leads out of its problem.

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::registry::paths;
use provender_test_support::repository::git_init;
use provender_test_support::{Outcome, Reply, exit_code};

fn hints(outcome: &Outcome) -> String {
    let lines = outcome.stderr.lines().filter_map(|line| line.strip_prefix("hint: "));
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn guesses_name_the_right_command() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);

    for (line, advice) in [
        ("init", "`provender install`"),
        ("init -upgrade", "`provender install --upgrade`"),
        ("get -update", "`provender install --modules-only --upgrade`"),
        ("validate", "`provender exec -- terraform validate`"),
        ("plan -out=x", "`provender exec -- terraform plan`"),
        ("self update", "does not update itself"),
        ("lock --from ../dev", "`provender upgrade"),
        ("lock --locked", "`lock --check`"),
        ("exec -r terraform init", "`provender install --recursive`"),
        ("upgrade acme/net --to 2.0.0", "`acme/net@2.0.0`"),
        ("install -test-directory=t", "`TF_CLI_ARGS_init`"),
        ("install --test-directory=t", "`TF_CLI_ARGS_init`"),
        ("install -lockfile=readonly", "`--locked`"),
        ("mirror export x.tar --from m", "`--mirror LOCATION`"),
        ("mirror export --to x.tar", "`provender mirror export FILE"),
        ("mirror --to x.tar", "`provender mirror export x.tar --mirror DIR`"),
        ("mirror ./x.TGZ", "`provender mirror export ./x.TGZ --mirror DIR`"),
        ("mirror copy --from m --to x.tar.gz", "`provender mirror export x.tar.gz"),
        ("lock acme/net@1.1.0", "`provender upgrade acme/net@1.1.0`"),
        ("lock acme/net@latest", "`provender upgrade acme/net`"),
        ("lock acme/net@~>1.0", "edit `version`"),
        ("install --upgrade acme/net@1.1.0", "`provender upgrade acme/net@1.1.0`"),
    ] {
        let outcome = run_line(&fixture, line).expect_code(exit_code::USAGE);
        assert!(hints(&outcome).contains(advice), "{line}\n{outcome}");
    }
    assert_eq!(fixture.names("."), ["main.tf"]);

    let outcome = run_line(&fixture, "outdated -upgrade").expect_code(exit_code::USAGE);
    assert!(!outcome.stderr.contains("two hyphens"), "{outcome}");
}

#[test]
fn existing_directory_is_a_mirror_under_any_name_and_import_takes_to() {
    let fixture = Fixture::standard();
    fs::create_dir(fixture.cx.work_dir().join("old.tar")).unwrap();
    run_line(&fixture, &format!("mirror {NET} --to old.tar")).expect_code(0);

    let export = run_line(&fixture, "mirror export x.tar --mirror old.tar --json").expect_code(0);
    let digest = export.result()["digest"].as_str().unwrap().to_owned();
    run_line(&fixture, &format!("mirror import x.tar --to new --digest {digest}")).expect_code(0);

    assert!(run_line(&fixture, "mirror list new").stdout.contains(NET));
}

#[test]
fn directory_with_a_slash_is_a_root_module_but_a_single_word_is_not() {
    let fixture = Fixture::standard();
    fixture.root_in("envs/prod", [("acme/net", "")]);
    fixture.root_in("net", [("acme/net", "")]);

    for command in ["lock", "install --locked", "verify", "outdated", "upgrade", "tree", "list"] {
        run_line(&fixture, &format!("{command} envs/prod")).expect_code(0);
    }
    run_line(&fixture, "-C net lock ../envs/prod --check").expect_code(0);
    run_line(&fixture, "upgrade net").expect_failure(exit_code::USAGE, "is a directory");
}

#[test]
fn type_names_a_provider_of_any_namespace() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    run_line(&fixture, "lock").expect_code(0);

    run_line(&fixture, "upgrade net").expect_code(0);
    assert!(fixture.cx.read("main.tf").contains("1.1.0"));

    let outcome = run_line(&fixture, "lock --upgrade net").expect_code(exit_code::NOT_FOUND);
    assert_eq!(hints(&outcome), format!("did you mean `{NET}`?"));
    run_line(&fixture, "upgrade acme").expect_code(exit_code::NOT_FOUND);
}

#[test]
fn shared_files_hold_a_release_back_in_one_warning() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    git_init(&fixture.cx.work_dir());
    let library = modules.repository("lib");
    library.commit([("main.tf", "# one\n")], "v1.0.0");
    for dir in ["modules/a", "modules/b"] {
        modules.root(dir, [("x", &library.source("?ref=v1.0.0"))]);
    }
    for dir in ["dev", "prod"] {
        modules.root(dir, [("a", "../modules/a"), ("b", "../modules/b")]);
    }
    run_line(fixture, "lock ./dev ./prod").expect_code(0);
    library.commit([("main.tf", "# two\n")], "v1.1.0");

    let mut command = fixture.cx.command(["upgrade"]);
    let output = command.current_dir(fixture.cx.work_dir().join("dev")).output().unwrap();

    let stderr = String::from_utf8_lossy(&output.stderr).replace('\\', "/");
    assert_eq!(stderr.matches("held back").count(), 1, "{stderr}");
    assert!(stderr.contains("`../modules/a/main.tf` is also used by"), "{stderr}");
}

#[test]
fn unreadable_directory_of_a_test_can_be_excluded() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    let broken = "provider \"x\" {}\nmodule \"it\" {\n  source = \"./tests/remote\"\n}\n";
    fixture.cx.write("tests/remote/main.tf", broken);

    for command in ["outdated", "lock"] {
        let outcome = fixture.run([command, "-r"]).expect_code(exit_code::LOCAL);
        assert!(hints(&outcome).contains("`--exclude tests/remote`"), "{outcome}");
    }
    run_line(&fixture, "lock -r --exclude tests/remote").expect_code(0);

    fixture.backend_in("tests/remote");
    let outcome = run_line(&fixture, "lock -r").expect_code(exit_code::LOCAL);
    assert_eq!(hints(&outcome), "");
}

#[test]
fn check_says_that_git_ignores_a_directory() {
    let fixture = Fixture::standard();
    git_init(&fixture.cx.work_dir());
    fixture.cx.write(".gitignore", "vendor/\n");
    for dir in ["prod", "vendor/example"] {
        fixture.root_in(dir, [("acme/net", "")]);
        fixture.backend_in(dir);
    }
    let warning = "lock files cannot be committed in `vendor/example`, which git ignores";
    let hint = "to skip a directory that is not one of your root modules, pass `--exclude vendor/example`, or add it to `exclude` in `provender.hcl`";

    for line in ["lock --check -r", "install --locked -r"] {
        let outcome = run_line(&fixture, line).expect_code(exit_code::DIFFERENCE);
        assert!(
            outcome.stderr.contains(&format!("warning: {warning}\nhint: {hint}\n")),
            "{outcome}"
        );
    }

    // JSON has one text for a warning and its hints.
    let warnings = run_line(&fixture, "lock --check -r --json").warnings();
    assert_eq!(warnings, serde_json::json!([format!("{warning}; {hint}")]));
}

#[test]
fn hint_repeats_the_test_directory() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    fixture.cx.write("old/setup/main.tf", required_providers([("acme/net", "1.0.0")]));
    let test = "run \"old\" {\n  module {\n    source = \"./old/setup\"\n  }\n}\n";
    fixture.cx.write("old/main.tftest.hcl", test);
    run_line(&fixture, "lock").expect_code(0);

    fixture.cx.env("TF_CLI_ARGS_init", "-test-directory=old");
    let outcome = run_line(&fixture, "install").expect_code(exit_code::DIFFERENCE);
    fixture.cx.env_remove("TF_CLI_ARGS_init");

    let hints = hints(&outcome);
    let command = hints.split('`').find_map(|literal| literal.strip_prefix("provender "));
    run_line(&fixture, command.unwrap()).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("version     = \"1.0.0\""));
}

#[test]
fn package_that_the_registry_lacks_needs_no_mirror() {
    let fixture = Fixture::with_fixed_platforms();
    fixture.root([("acme/net", "1.0.0")]);
    run_line(&fixture, "lock --platform linux_amd64,darwin_arm64 --no-cache").expect_code(0);
    fixture
        .registry
        .route(&paths::download("acme/net", "1.0.0", "darwin_arm64"), Reply::status(404));

    let outcome = run_line(&fixture, "verify --registry --platform linux_amd64");

    assert!(hints(&outcome).starts_with("the registry does not serve all"), "{outcome}");
}

#[test]
fn version_of_another_source_says_what_to_change() {
    let fixture = Fixture::standard();

    for (source, advice) in [
        ("https://git.example.com/group/db/aws", "without `https://`"),
        ("git.example.com/group/subgroup/db/aws", "a subgroup"),
        ("git::https://git.example.com/db.git", "`?ref=TAG`"),
        ("./db", "a local module has none"),
    ] {
        let call = format!("module \"m\" {{\n  source = \"{source}\"\n  version = \"1.0.0\"\n}}\n");
        fixture.cx.write("main.tf", call);

        let outcome = run_line(&fixture, "install --offline").expect_code(exit_code::LOCAL);
        assert!(hints(&outcome).contains(advice), "{outcome}");
    }
}

/// A root module with a backend whose lock file has `acme/net` 1.0.0, which it no longer requires.
fn provider_of_the_state() -> Fixture {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", ">= 1.0.0, < 1.1.0")]);
    run_line(&fixture, "lock").expect_code(0);
    let lock = fixture.lock_file().unwrap().replace(", < 1.1.0", "");
    fixture.cx.write(".terraform.lock.hcl", lock);

    fixture.root([]);
    fixture.backend_in(".");
    fixture
}

#[test]
fn install_from_a_mirror_includes_the_providers_of_the_state() {
    let fixture = provider_of_the_state();
    let lock = fixture.lock_file();
    let installed = fixture.cx.work_dir().join(format!(".terraform/providers/{HOST}/acme/net"));
    run_line(&fixture, &format!("mirror {NET} --all-versions --to m")).expect_code(0);

    run_line(&fixture, "install").expect_code(0);
    assert!(!installed.exists());

    for option in ["--locked", "--upgrade"] {
        fixture.run(["install", "--mirror=m", option]).expect_code(0);
        assert!(installed.join("1.0.0").is_dir());
        assert_eq!(fixture.lock_file(), lock);
    }
}

#[test]
fn install_skips_a_provider_of_the_state_that_is_missing_or_denied() {
    let fixture = provider_of_the_state();
    let lock = fixture.lock_file();
    run_line(&fixture, &format!("mirror {NET}@1.1.0 --to m")).expect_code(0);

    let outcome = run_line(&fixture, "install --mirror m --no-cache").expect_code(0);
    assert!(outcome.stderr.contains("skipped a provider that only the state"), "{outcome}");

    fixture.cx.write("provender.hcl", format!("deny \"{NET}@1.0.0\" {{}}\n"));
    run_line(&fixture, "install --mirror m").expect_code(0);
    assert_eq!(fixture.lock_file(), lock);
}

#[cfg(unix)]
#[test]
fn offline_run_says_that_the_modes_in_the_cache_have_changed() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let library = modules.repository("lib");
    library.commit([("main.tf", "# one\n")], "v1.0.0");
    modules.root(".", [("x", &library.source("?ref=v1.0.0"))]);
    run_line(fixture, "lock").expect_code(0);

    let install_after_chmod = |mode: &str| {
        let mut chmod = std::process::Command::new("chmod");
        assert!(chmod.args(["-R", mode]).arg(fixture.cx.cache()).status().unwrap().success());
        run_line(fixture, "install --locked --offline")
    };

    install_after_chmod("a+rX").expect_code(0);
    fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();

    let outcome = install_after_chmod("755");
    assert!(outcome.stderr.contains("file modes have changed"), "{outcome}");
}
