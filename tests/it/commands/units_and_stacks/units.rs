//! Reading Terragrunt units.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::module_mirror::publish_module_files;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::remote_module::{
    change_archive, registry_with_remote_module, remote_module_call,
};
use provender_test_support::fixtures::terragrunt::unit_with_source;
use provender_test_support::module::call;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{Outcome, ProviderSpec, Reply, exit_code, tree};

const LOCK: &str = "unit/.terraform.lock.hcl";
const UNIT_MODULE_LOCK: &str = "unit/.provender.lock.hcl";
const UNKNOWN: &str = "generate \"p\" {\n  path = \"p.tf\"\n  if_exists = \"overwrite\"\n  contents = get_env(\"PINS\")\n}\n";

/// Writes the unit `unit` in a repository.
fn write_unit(fixture: &Fixture, source: &str, more: &str) {
    fs::create_dir_all(fixture.cx.work_dir().join(".git")).unwrap();
    let text = format!("terraform {{\n  source = \"{source}\"\n}}\n{more}");
    fixture.cx.write("unit/terragrunt.hcl", text);
}

fn generate(path: &str, if_exists: &str, contents: &str) -> String {
    format!(
        "generate \"g\" {{\n  path = \"{path}\"\n  if_exists = \"{if_exists}\"\n  contents = <<EOF\n{contents}EOF\n}}\n"
    )
}

fn run(fixture: &Fixture, arguments: &[&str]) -> Outcome {
    fixture.cx.run(arguments.iter().chain(&["--platform", LINUX, "-C", "unit"]))
}

/// The `version` and `constraints` in the unit's lock file.
fn locked(fixture: &Fixture) -> Vec<String> {
    let text = fixture.cx.read(LOCK);
    let lines =
        text.lines().filter(|line| line.contains("version ") || line.contains("constraints"));
    lines.filter_map(|line| line.split('"').nth(1)).map(str::to_owned).collect()
}

fn entry_names(fixture: &Fixture, dir: &str) -> Vec<String> {
    let entries = fs::read_dir(fixture.cx.work_dir().join(dir)).unwrap();
    let mut names: Vec<_> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn own_and_generated_files_replace_source_files() {
    let net = |constraint| required_providers([("acme/net", constraint)]);
    for (own, if_exists, expected) in [
        (None, "skip", ["2.0.0", ">= 1.0.0"]),
        (Some("1.1.0"), "skip", ["1.1.0", "1.1.0"]),
        (Some("1.1.0"), "overwrite", ["1.0.0", "1.0.0"]),
    ] {
        let fixture = Fixture::standard();
        fixture.cx.write("modules/app/versions.tf", net(">= 1"));
        write_unit(&fixture, "../modules//app", &generate("versions.tf", if_exists, &net("1.0.0")));
        if let Some(constraint) = own {
            fixture.cx.write("unit/versions.tf", net(constraint));
        }

        run(&fixture, &["lock"]).expect_code(0);
        assert_eq!(locked(&fixture), expected);
        assert_eq!(entry_names(&fixture, "modules/app"), ["versions.tf"]);
    }
}

#[test]
fn unit_without_a_lock_file_starts_from_the_source_lock_file() {
    let fixture = Fixture::standard();
    fixture.root_in("app", [("acme/net", "1.0.0")]);
    fixture.install_in("app", []).expect_code(0);
    fixture.root_in("app", [("acme/net", "")]);
    write_unit(&fixture, "../app", "");

    // The source's file is for Terraform, so the unit cannot share it.
    run(&fixture, &["lock"]).expect_code(0);
    assert_eq!(locked(&fixture), ["1.0.0"]);
}

#[test]
fn registry_source_is_locked_mirrored_and_cached() {
    let fixture = registry_with_remote_module();
    write_unit(&fixture, &format!("tfr://{HOST}/acme/far/any?version=1.0.0"), "");
    fixture.cx.write("unit/own.tf", call("local", "./local") + &remote_module_call());
    fixture.root_in("unit/local", [("acme/dns", "")]);

    run(&fixture, &["install"]).expect_code(0);
    assert_eq!(entry_names(&fixture, "unit"), ["local", "own.tf", "terragrunt.hcl"]);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);

    run(&fixture, &["lock", "--check"])
        .expect_failure(exit_code::DIFFERENCE, "far/any` 1.0.0 is not locked");
    run(&fixture, &["lock"]).expect_code(0);
    assert_eq!(locked(&fixture), ["1.0.0", "1.0.0"]);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
    let module_lock = fixture.cx.read(UNIT_MODULE_LOCK);
    let mut keys: Vec<_> = module_lock
        .split("  module \"")
        .skip(1)
        .filter_map(|rest| rest.split('"').next())
        .collect();
    keys.sort_unstable();
    assert_eq!(keys, ["far", "terragrunt-source"]);

    for arguments in [
        &["lock", "--check"][..],
        &["install", "--locked", "--offline"],
        &["verify"],
        &["verify", "--registry"],
        &["mirror", "--root", ".", "--to", "../mirror"],
    ] {
        run(&fixture, arguments).expect_code(0);
    }

    let mirrored = fixture.run(["mirror", "list", "--mirror", "mirror"]).expect_code(0).stdout;
    for address in ["acme/far/any", "acme/net", "acme/dns"] {
        assert!(mirrored.contains(address), "{mirrored}");
    }

    let outdated = fixture.run(["outdated", "--all", "-C", "unit"]).expect_code(0);
    assert!(outdated.stdout.contains("acme/net") && outdated.stdout.contains("acme/far/any"));
    assert_eq!(outdated.stderr, "");
}

#[test]
fn git_source_is_locked_unless_its_path_depends_on_the_checkout() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("infra");
    let files = [
        ("app/main.tf", &*call("n", "../net")),
        ("net/main.tf", &required_providers([("acme/net", "")])),
    ];
    let commit = repository.commit(files, "v1");

    write_unit(fixture, "git::../../work-infra//app?ref=v1", "");
    run(fixture, &["lock"]).expect_code(0);
    run(fixture, &["install", "--locked"]).expect_code(0);
    assert_eq!(entry_names(fixture, "unit"), [".terraform.lock.hcl", "terragrunt.hcl"]);

    for url in [format!("git::{}", repository.work.display()), repository.source("")] {
        write_unit(fixture, &format!("{url}//app?ref=v1"), "");
        run(fixture, &["lock"]).expect_code(0);
        assert!(fixture.cx.read(UNIT_MODULE_LOCK).contains(&commit));
    }
}

#[test]
fn patch_of_a_stack_is_merged_last() {
    let fixture = Fixture::standard();
    fixture.root_in("old", [("acme/net", "1.0.0")]);
    fixture.root_in("new", [("acme/net", "")]);
    write_unit(
        &fixture,
        "../old",
        &generate("p.tf", "overwrite", &required_providers([("acme/net", "1.0.0")])),
    );

    let pins = generate("main.tf", "overwrite", &required_providers([("acme/net", "< 2")]));
    fixture.cx.write("unit/terragrunt.autoinclude.hcl", unit_with_source("../new") + &pins);

    run(&fixture, &["lock"]).expect_code(0);
    assert_eq!(locked(&fixture), ["1.1.0", "< 2.0.0"]);
}

#[test]
fn source_in_the_store_of_terragrunt_goes_by_the_lock_file() {
    let fixture = Fixture::standard();
    fixture.root_in("app", [("acme/net", "1.0.0")]);
    write_unit(&fixture, "../app", "");
    run(&fixture, &["lock"]).expect_code(0);

    write_unit(&fixture, "cas::sha1:f39ea0ebf891c9954c89d07b73b487ff938ef08b//app", "");
    let outcome = run(&fixture, &["lock", "--check"]).expect_code(0);
    assert!(outcome.stderr.contains("is not understood"), "{outcome}");
}

#[test]
fn error_for_a_source_in_the_store_names_the_argument_behind_it() {
    let fixture = Fixture::standard();

    for (source, is_in_store) in [("cas::sha256:0a1b//app", true), ("new::sha256:0a1b//app", false)]
    {
        write_unit(&fixture, source, "");

        let stderr = run(&fixture, &["lock"]).expect_code(exit_code::DIFFERENCE).stderr;

        assert_eq!(stderr.contains("`update_source_with_cas`"), is_in_store, "{stderr}");
        assert_eq!(stderr.contains("knows the stable features"), !is_in_store, "{stderr}");
    }
}

#[test]
fn partly_unreadable_unit_falls_back_to_its_lock_file() {
    let mut fixture = Fixture::standard();
    fixture.cx.write("app/main.tf", "");
    fixture.cx.env("PINS", required_providers([("acme/net", "< 2")]));
    write_unit(&fixture, "../app", UNKNOWN);
    run(&fixture, &["lock", "--allow-env", "PINS"]).expect_code(0);
    let before = fixture.cx.read(LOCK);
    assert_eq!(locked(&fixture), ["1.1.0", "< 2.0.0"]);

    assert_snapshot!(run(&fixture, &["lock"]), @r#"
    code: 0
    --- stdout
    kept 1 provider package (1.3 KiB)
    --- stderr
    warning: using the lock file for 1 Terragrunt unit that cannot be read completely; in `unit/terragrunt.hcl`, cannot compute `generate "p"`: it depends on the environment variable `PINS`
    hint: allow variables with `--allow-env PINS`
    note: `registry.example.test/acme/net` stays locked, as an unresolved part may need it
    "#);
    assert_eq!(fixture.cx.read(LOCK), before);

    run(&fixture, &["mirror", "--root", ".", "--to", "../mirror"]).expect_code(0);
    assert!(fixture.run(["mirror", "list", "--mirror", "mirror"]).stdout.contains("1.1.0"));
}

#[test]
fn provider_with_unknown_constraints_is_upgraded_only_by_name() {
    for (source, more) in [("../app", UNKNOWN), ("${run_cmd(\"source\")}", "")] {
        let fixture = Fixture::standard();
        fixture.cx.write("app/main.tf", "");
        let pin = required_providers([("acme/net", "1.0.0")]);
        write_unit(&fixture, "../app", &generate("p.tf", "overwrite", &pin));
        run(&fixture, &["lock"]).expect_code(0);

        let stale =
            fixture.cx.read(LOCK).replace("constraints = \"1.0.0", "constraints = \"~> 1.0");
        fixture.cx.write(LOCK, &stale);
        write_unit(&fixture, source, more);

        let reason = "keeps its version where its constraints are unknown";
        for command in [&["upgrade"][..], &["lock", "--upgrade"], &["install", "--upgrade"]] {
            let outcome = run(&fixture, command).expect_code(0);
            assert!(outcome.to_string().contains(reason), "{outcome}");
            assert_eq!(fixture.cx.read(LOCK), stale, "{outcome}");
        }

        run(&fixture, &["lock", "--upgrade", "--platform", "darwin_arm64"]).expect_code(0);
        assert_eq!(fixture.cx.read(LOCK).matches("h1:").count(), 2);

        let net = format!("{HOST}/acme/net");
        let outcome = run(&fixture, &["lock", "--upgrade", &net]).expect_code(0);
        assert!(outcome.stderr.contains("also where its constraints are unknown"), "{outcome}");
        assert_eq!(locked(&fixture), ["1.1.0", "~> 1.0"]);
    }
}

#[test]
fn no_version_is_guessed_for_a_unit_that_cannot_be_read_completely() {
    let fixture = Fixture::standard();
    fixture.root_in("app", [("acme/net", "")]);
    write_unit(&fixture, "../app", UNKNOWN);
    for command in ["lock", "upgrade"] {
        run(&fixture, &[command])
            .expect_failure(exit_code::DIFFERENCE, "requires providers that are not in");
        assert_eq!(entry_names(&fixture, "unit"), ["terragrunt.hcl"]);
    }

    write_unit(&fixture, "${run_cmd(\"source\")}", "");
    let stderr = run(&fixture, &["lock", "--check"]).expect_code(exit_code::DIFFERENCE).stderr;
    assert!(stderr.contains("hint: let Terragrunt write it"), "{stderr}");
}

#[test]
fn source_with_an_environment_variable_requires_allow_env() {
    let mut fixture = registry_with_remote_module();
    fixture.cx.env("FAR", "1.0.0");
    write_unit(&fixture, &format!("tfr://{HOST}/acme/far/any?version=${{get_env(\"FAR\")}}"), "");

    assert_snapshot!(run(&fixture, &["lock", "--check"]), @r"
    code: 11
    --- stdout
    --- stderr
    error: the unit cannot be read and has no `.terraform.lock.hcl`; cannot compute the source: it depends on the environment variable `FAR`

    hint: add `--allow-env FAR`
    ");

    run(&fixture, &["lock", "--allow-env", "FAR"]).expect_code(0);
    run(&fixture, &["lock", "--check"]).expect_code(0);
    run(&fixture, &["verify", "--registry", "--allow-env", "FAR"]).expect_code(0);

    let stderr = run(&fixture, &["verify", "--registry"]).expect_code(exit_code::DIFFERENCE).stderr;
    assert!(stderr.contains("cannot compute the source"), "{stderr}");
    assert!(stderr.contains("hint: add `--allow-env FAR`"), "{stderr}");

    let outcome = run(&fixture, &["mirror", "--root", ".", "--to", "../mirror"]).expect_code(0);
    assert!(!outcome.stderr.contains("not mirrored"));
    assert!(fixture.run(["mirror", "list", "--mirror", "mirror"]).stdout.contains("acme/far/any"));
}

#[test]
fn outdated_lists_a_newer_minor_version_of_a_registry_source() {
    let fixture = registry_with_remote_module();
    write_unit(&fixture, &format!("tfr://{HOST}/acme/far/any?version=1.0.0"), "");
    run(&fixture, &["lock"]).expect_code(0);

    let versions = r#"{"modules":[{"versions":[{"version":"1.0.0"},{"version":"1.1.0"}]}]}"#;
    fixture.registry.route("/v1/modules/acme/far/any/versions", Reply::body(versions));

    let stdout = fixture.run(["outdated", "--recursive"]).expect_code(0).stdout;
    assert!(stdout.contains("acme/far/any") && stdout.contains("1.1.0"), "{stdout}");
}

#[test]
fn unit_without_configuration_is_skipped() {
    let fixture = Fixture::standard();
    fixture.root_in("app", [("acme/net", "")]);
    write_unit(&fixture, "../app", "");
    fixture.cx.write("hooks/terragrunt.hcl", "terraform {\n  before_hook \"a\" {}\n}\n");

    for command in [&["lock"][..], &["lock", "--check"], &["install"], &["verify", "--registry"]] {
        fixture.cx.run(command.iter().chain(&["--recursive", "--platform", LINUX])).expect_code(0);
    }
    assert_eq!(entry_names(&fixture, "hooks"), ["terragrunt.hcl"]);
}

#[test]
fn install_refuses_a_package_that_the_lock_file_of_a_unit_rejects() {
    let fixture = Fixture::standard();
    fixture.root_in("app", [("acme/net", "")]);
    write_unit(&fixture, "../app", "");
    fixture
        .cx
        .write(LOCK, fixture.lock_block("acme/net", "1.0.0", "").replace("\"1.0.0\"", "\"1.1.0\""));

    run(&fixture, &["install"]).expect_failure(exit_code::VERIFICATION, "matches no hash");
}

#[test]
fn verify_reads_the_packages_in_the_working_copy() {
    let fixture = Fixture::standard();
    fixture.root_in("modules/app", [("acme/net", "1.0.0")]);
    write_unit(&fixture, "../modules//app", "");
    run(&fixture, &["lock"]).expect_code(0);

    let work = fixture.cx.work_dir();
    let dir = "unit/.terragrunt-cache/a/b/app";
    fs::create_dir_all(work.join(dir)).unwrap();
    tree::copy(&work.join("modules/app"), &work.join(dir));
    fixture.cx.write(&format!("{dir}/terragrunt.hcl"), fixture.cx.read("unit/terragrunt.hcl"));
    fixture.install_in(dir, []).expect_code(0);
    run(&fixture, &["verify"]).expect_code(0);

    fs::write(fixture.installed_in(dir, "1.0.0", "added"), "").unwrap();
    run(&fixture, &["verify"]).expect_failure(exit_code::VERIFICATION, "mismatch");
    run(&fixture, &["verify", "--fix"]).expect_code(0);
    assert!(!fixture.installed_in(dir, "1.0.0", "added").exists());
}

#[test]
fn verify_names_a_working_copy_with_providers_that_no_lock_file_covers() {
    let fixture = Fixture::with_providers(
        ["acme/dns", "acme/net"].map(|name| ProviderSpec::new(name).version("1.0.0")),
    );
    fixture.root_in("modules/app", [("acme/net", "")]);
    write_unit(&fixture, "../modules//app", "");
    run(&fixture, &["lock"]).expect_code(0);

    // A hook has added a provider, and the unit's lock file is not copied back.
    let dir = "unit/.terragrunt-cache/a/b/app";
    fixture.root_in(dir, [("acme/dns", ""), ("acme/net", "")]);
    fixture.install_in(dir, []).expect_code(0);
    let warning = run(&fixture, &["verify"]).expect_code(0).stderr;
    assert_snapshot!(warning, @"
    warning: skipped providers that no lock file covers, in Terragrunt's working copy of `unit`
    hint: add them to the unit's lock file, for example with `provender lock --chdir unit`
    ");

    // The directory of the other provider stays, but the tool no longer runs it.
    let own = fixture.cx.read("unit/.terraform.lock.hcl");
    fixture.cx.write(&format!("{dir}/.terraform.lock.hcl"), own);
    assert_eq!(run(&fixture, &["verify"]).expect_code(0).stderr, "");

    fs::remove_file(fixture.cx.work_dir().join("unit/.terraform.lock.hcl")).unwrap();
    assert_eq!(run(&fixture, &["verify"]).expect_code(0).stderr, warning);
}

#[test]
fn unreadable_unit_without_a_lock_file_fails_every_command() {
    let fixture = Fixture::standard();
    write_unit(&fixture, "${get_env(\"WHERE\")}", "");
    fixture.cx.write("second/terragrunt.hcl", fixture.cx.read("unit/terragrunt.hcl"));

    for command in [
        "install",
        "install --locked",
        "install --modules-only",
        "install --providers-only",
        "lock",
        "lock --modules-only",
        "mirror --to mirror",
        "verify",
        "verify --registry",
        "tree",
        "outdated",
        "upgrade",
        "list --format cyclonedx",
    ] {
        let outcome = fixture.cx.run(command.split(' ').chain(["--recursive"]));
        assert_eq!(outcome.stderr.matches("--allow-env WHERE").count(), 1, "{command}: {outcome}");
        outcome.expect_code(exit_code::DIFFERENCE);
    }
}

#[test]
fn registry_check_fails_for_a_remote_source_without_lock_files() {
    let fixture = registry_with_remote_module();
    write_unit(&fixture, &format!("tfr://{HOST}/acme/far/any?version=1.0.0"), "");

    let outcome = run(&fixture, &["verify", "--registry"]);
    assert!(outcome.stderr.contains("`unit/.terraform.lock.hcl` does not exist"), "{outcome}");
}

#[cfg(unix)]
#[test]
fn directory_of_only_snippets_is_not_a_root_module() {
    let fixture = Fixture::standard();
    for file in ["linked/p.tf", "locked/p.tf", "partly/p.tf", "partly/q.tf", "template/p.tf"] {
        fixture.cx.write(file, "provider \"net\" {}\n");
    }
    fixture.cx.write("locked/.terraform.lock.hcl", "");

    let blocks = [
        ("a", "file(\"../locked/p.tf\")"),
        ("b", "file(\"../partly/p.tf\")"),
        ("c", "templatefile(\"../template/p.tf\", { id = dependency.vpc.outputs.id })"),
    ];
    let blocks = blocks.map(|(name, contents)| {
        format!("generate \"{name}\" {{\n  path = \"{name}.tf\"\n  contents = {contents}\n}}\n")
    });
    write_unit(&fixture, ".", &blocks.concat());
    std::os::unix::fs::symlink("../linked/p.tf", fixture.cx.work_dir().join("unit/p.tf")).unwrap();

    assert_snapshot!(fixture.run(["list", "--recursive", "-v"]).expect_code(0).stdout, @"
    nothing is locked or installed

    directory  role      reason
    linked     snippets  read by `unit`
    locked     root      has a lock file
    partly     root      has a `provider` block
    template   snippets  read by `unit`
    unit       unit      has a Terragrunt file
    3 root modules
    ");
}

#[test]
fn source_that_is_routed_to_the_mirror_keeps_its_locked_host() {
    let public = "registry.opentofu.org";
    let mut fixture = Fixture::standard();
    publish_module_files(&fixture, "acme/vpc/aws", &["1.0.0"], &[archive_file("main.tf", "")]);
    let url = fixture.registry.url("/v1/modules/");
    fixture
        .cx
        .config(&format!("host \"{public}\" {{ services = {{ \"modules.v1\" = \"{url}\" }} }}"));
    fixture.cx.env("PROVENDER_TOOL", "tofu");
    write_unit(&fixture, "tfr:///acme/vpc/aws?version=1.0.0", "");
    run(&fixture, &["lock"]).expect_code(0);
    fixture.mirror(["--root", "unit"]).expect_code(0);

    let server = MirrorServer::start_with_tls(&fixture.cx, "mirror");
    let host = server.address();
    fixture.cx.env("PROVENDER_MIRROR", format!("https://{host}/"));
    fixture.cx.env("TG_TF_DEFAULT_REGISTRY_HOST", "other.example.test");
    run(&fixture, &["lock"]).expect_failure(exit_code::NOT_FOUND, "other.example.test/acme");

    fixture.cx.env("TG_TF_DEFAULT_REGISTRY_HOST", host);
    run(&fixture, &["lock", "--check"]).expect_code(0);

    let own = fixture.cx.read(UNIT_MODULE_LOCK).replace(public, host);
    fixture.cx.write(UNIT_MODULE_LOCK, own);
    run(&fixture, &["lock", "--upgrade"])
        .expect_failure(exit_code::NOT_FOUND, ":[PORT]/acme/vpc/aws");
}

#[test]
fn modules_count_as_installed_only_if_they_are_downloaded() {
    let mut fixture = registry_with_remote_module();
    write_unit(&fixture, &format!("tfr://{HOST}/acme/far/any?version=1.0.0"), "");
    fixture.cx.write("unit/own.tf", remote_module_call());
    run(&fixture, &["lock", "--no-cache"]).expect_code(0);
    fixture.cx.write("unit/.terraform/modules/modules.json", "left by another program");

    for (flag, verb) in [
        ("--locked", "installed"),
        ("--locked", "kept"),
        ("--offline", "kept"),
        ("--no-cache", "installed"),
    ] {
        let outcome = run(&fixture, &["install", flag]).expect_code(0);
        let summary = format!("{verb} 1 provider and 2 modules");
        assert!(outcome.stdout.starts_with(&summary), "{flag}: {outcome}");
        assert_eq!(outcome.stderr.contains("+ module"), verb == "installed", "{outcome}");
    }
    assert_eq!(entry_names(&fixture, "unit/.terraform/modules"), ["modules.json"]);

    change_archive(&fixture);
    run(&fixture, &["install", "--no-cache"]).expect_code(exit_code::VERIFICATION);

    // Nothing is copied, so the run needs no temporary directory.
    fixture.cx.env("TMPDIR", fixture.cx.work_dir().join("unit/own.tf"));
    run(&fixture, &["install"]).expect_code(0);
}

/// A unit without a source whose packages are in its own directory, as Terragrunt 0.x leaves it.
fn unit_installed_in_place() -> Fixture {
    let fixture = registry_with_remote_module();
    fixture.cx.write("unit/main.tf", remote_module_call());
    run(&fixture, &["lock"]).expect_code(0);
    run(&fixture, &["install", "--no-cache"]).expect_code(0);

    write_unit(&fixture, "", "");
    fixture
}

#[test]
fn unit_that_ran_in_place_is_verified_and_repaired() {
    let fixture = unit_installed_in_place();
    run(&fixture, &["verify"]).expect_code(0);

    let package = format!("providers/{HOST}/acme/net/1.0.0/{LINUX}");
    for dir in ["modules/far", &package] {
        fixture.cx.write(&format!("unit/.terraform/{dir}/added.tf"), "");

        run(&fixture, &["verify"]).expect_code(exit_code::VERIFICATION);
        run(&fixture, &["verify", "--fix"]).expect_code(0);
    }
}

#[test]
fn later_init_in_the_unit_does_not_hide_its_working_copy() {
    let fixture = unit_installed_in_place();
    let copy = "unit/.terragrunt-cache/a/b";
    fixture.cx.write(&format!("{copy}/main.tf"), remote_module_call());
    fixture.install_in(copy, ["--no-cache"]).expect_code(0);
    fixture.cx.write(&format!("{copy}/.terraform/modules/far/added.tf"), "");

    // A linter's `init` writes this file again.
    let manifest = "unit/.terraform/modules/modules.json";
    fixture.cx.write(manifest, fixture.cx.read(manifest));

    run(&fixture, &["verify"]).expect_failure(exit_code::VERIFICATION, "skipped `.terraform`");
}

/// The units `unit` and `other`, which cannot be read completely. Both have locked `acme/net` 1.0.0,
/// and their source now has this `constraint`.
fn two_unreadable_units(constraint: &str) -> Fixture {
    let fixture = Fixture::standard();
    let write_units = |more| {
        write_unit(&fixture, "../app", more);
        fixture.cx.write("other/terragrunt.hcl", fixture.cx.read("unit/terragrunt.hcl"));
    };

    write_units("");
    for constraint in ["1.0.0", ">= 1.0.0"] {
        fixture.root_in("app", [("acme/net", constraint)]);
        fixture.run(["lock", "--recursive"]).expect_code(0);
    }

    write_units(UNKNOWN);
    fixture.root_in("app", [("acme/net", constraint)]);
    fixture
}

#[test]
fn replacing_a_version_with_unknown_constraints_warns_once() {
    for line in ["lock --recursive", "lock --recursive --upgrade"] {
        let fixture = two_unreadable_units(">= 1.1.0");

        let outcome = fixture.cx.run(line.split(' ')).expect_code(0);

        assert_eq!(locked(&fixture)[0], "1.1.0");
        assert_eq!(outcome.stderr.matches("constraints are unknown").count(), 1, "{outcome}");
        assert!(!outcome.stderr.contains("keeps its version"), "{outcome}");
    }
}

#[test]
fn named_version_is_taken_although_constraints_are_unknown() {
    let fixture = two_unreadable_units(">= 1.0.0");

    for version in ["2.0.0", "1.1.0"] {
        let target = format!("{HOST}/acme/net@{version}");
        let outcome = fixture.run(["upgrade", "--recursive", &target]).expect_code(0);

        assert_eq!(outcome.stderr.matches("constraints are unknown").count(), 1, "{outcome}");
        assert_eq!(locked(&fixture)[0], version);
    }
}

#[test]
fn held_provider_gets_a_hint_that_upgrades_it() {
    let fixture = two_unreadable_units(">= 1.0.0");
    let run = |line: &str| fixture.cx.run(line.split(' ').chain(["--recursive"]));
    let hint = "upgrade it there with `init -upgrade`, or anyway with `provender ";

    let row = run("outdated --json").expect_code(0).result()["outdated"][0].clone();
    assert_eq!([&row["allowed"], &row["newest"]], ["1.0.0", "2.0.0"]);

    for line in ["upgrade", "upgrade --major", "upgrade --check", "outdated --check"] {
        let outcome = run(line).expect_code(0);

        assert_eq!(outcome.stderr.matches(hint).count(), 1, "{outcome}");
        assert!(outcome.stderr.contains("are unknown (`other`, `unit`)"), "{outcome}");
        assert!(!outcome.to_string().contains("--major"), "{outcome}");
    }
    assert_eq!(locked(&fixture)[0], "1.0.0");

    let warning = run("upgrade").stderr;
    let command = warning.split_once(hint).unwrap().1.split('`').next().unwrap();
    fixture.cx.run(command.split(' ')).expect_code(0);
    assert_eq!(locked(&fixture)[0], "2.0.0");
}

#[test]
fn unknown_constraints_get_no_warning_if_the_known_ones_allow_nothing_newer() {
    for constraint in ["1.0.0", "~> 1.0"] {
        let fixture = two_unreadable_units(constraint);
        run(&fixture, &["lock", "--upgrade", &format!("{HOST}/acme/net")]).expect_code(0);

        for line in ["upgrade", "outdated --check", "lock --upgrade", "install --upgrade"] {
            let outcome = run(&fixture, &line.split(' ').collect::<Vec<_>>()).expect_code(0);

            assert!(!outcome.stderr.contains("keeps its version"), "{line}: {outcome}");
            let needs_edit = line == "upgrade" && constraint == "1.0.0";
            assert_eq!(outcome.stderr.contains("by hand"), needs_edit, "{line}: {outcome}");
        }
    }
}

#[test]
fn lock_files_do_not_stand_in_for_an_invalid_source() {
    let fixture = Fixture::standard();
    fixture.root_in("app", [("acme/net", "1.0.0")]);
    write_unit(&fixture, "../app", "");
    run(&fixture, &["lock"]).expect_code(0);

    for source in ["git::https://example.test:acme/app.git?ref=v2", "tfr:///acme/app?version=1.0.0"]
    {
        write_unit(&fixture, source, "");
        for command in ["lock --check", "lock", "install --locked", "mirror --to ../mirror"] {
            let arguments: Vec<_> = command.split(' ').collect();
            run(&fixture, &arguments).expect_failure(exit_code::LOCAL, "is not valid");
        }
    }

    write_unit(&fixture, "${run_cmd(\"echo\", \"../app\")}", "");
    let unknown = run(&fixture, &["lock", "--check"]).expect_code(0);
    assert!(unknown.stderr.contains("using the lock file"), "{unknown}");
}

#[test]
fn harmless_condition_hides_no_constraint() {
    for condition in [
        "${false ? \"provider \\\"net\\\" { a = ${get_env(\"A\")} }\" : \"\"}\n",
        "%{ if get_env(\"A\") }provider \"net\" { a = 1 }%{ else }provider \"net\" {}%{ endif }\n",
    ] {
        let fixture = Fixture::standard();
        fixture.cx.write("app/main.tf", "");
        let require = |version| {
            let contents = required_providers([("acme/net", version)]) + condition;
            write_unit(&fixture, "../app", &generate("setup.tf", "overwrite", &contents));
        };
        require("1.0.0");
        run(&fixture, &["lock"]).expect_code(0);

        require("1.1.0");
        run(&fixture, &["lock", "--check"]).expect_code(exit_code::DIFFERENCE);
        run(&fixture, &["lock"]).expect_code(0);
        assert_eq!(locked(&fixture), ["1.1.0", "1.1.0"], "{condition}");
    }
}

#[test]
fn branch_that_is_not_taken_may_be_unknown() {
    let fixture = Fixture::standard();
    fixture.root_in("app", [("acme/net", "1.0.0")]);
    write_unit(&fixture, "${true ? \"../app\" : run_cmd(\"echo\")}", "");

    run(&fixture, &["lock"]).expect_code(0);
    assert_eq!(locked(&fixture), ["1.0.0", "1.0.0"]);
}
