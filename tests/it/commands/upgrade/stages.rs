//! A directory that stands for the root modules below it, and the promotion of a whole stage.

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line, run_lock};
use provender_test_support::fixtures::names::{LINUX, LOCK_FILE};
use provender_test_support::fixtures::upgrade::{locks_version, run_upgrade};

/// `qa/db` is ahead of `prod/db`. `qa` has no `eu/db`.
fn with_two_stages() -> Fixture {
    let fixture = Fixture::standard();
    fixture.cx.write(".git/HEAD", "");
    for dir in ["qa/web", "prod/db", "prod/web", "prod/eu/db"] {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
    }
    fixture.root_in("qa/db", [("acme/net", "1.1.0")]);
    run_lock(&fixture, &["--root", "qa", "--root", "prod"]).expect_code(0);
    fixture
}

fn promoted(fixture: &Fixture) -> Vec<&'static str> {
    let dirs = ["prod/db", "prod/web", "prod/eu/db"].into_iter();
    dirs.filter(|dir| locks_version(fixture, dir, "1.1.0")).collect()
}

#[test]
fn each_root_module_gets_what_its_partner_has() {
    let fixture = with_two_stages();

    assert_snapshot!(run_upgrade(&fixture, &["--from", "qa", "--root", "prod"]), @"
    code: 0
    --- stdout
    ~ registry.example.test/acme/net 1.0.0 -> 1.1.0
    edited prod/db/main.tf
    wrote .terraform.lock.hcl in prod/db
    locked 1 provider package (1.3 KiB) in 1 root module, kept 1 provider package (1.3 KiB)
    --- stderr
    warning: in `prod/eu/db`, nothing is promoted, for lack of a locked partner below `qa`
    ");
    assert_eq!(promoted(&fixture), ["prod/db"]);
}

#[test]
fn partners_are_found_however_the_root_modules_are_selected() {
    for (line, expected) in [
        ("--from qa --root prod/db --root prod/web", &["prod/db"][..]),
        ("-C prod --from ../qa --recursive", &["prod/db"]),
        ("-C prod/db --from ../../qa", &["prod/db"]),
        ("-C qa --from . --root ../prod", &["prod/db"]),
        ("--from qa --root prod --exclude prod/db", &[]),
        ("--from qa/db --root prod", &["prod/db", "prod/web", "prod/eu/db"]),
    ] {
        let fixture = with_two_stages();
        run_upgrade(&fixture, &line.split(' ').collect::<Vec<_>>()).expect_code(0);
        assert_eq!(promoted(&fixture), expected, "{line}");
    }
}

#[test]
fn promotion_without_any_partner_fails() {
    let fixture = with_two_stages();

    assert_snapshot!(run_upgrade(&fixture, &["--from", "qa", "--root", "."]), @"
    code: 12
    --- stdout
    --- stderr
    error: no root module has a partner below `qa`

    hint: name two directories of one level, such as `--from qa/eu --root prod/eu`
    ");
}

#[test]
fn directory_stands_for_those_below_it_unless_it_is_a_root_module() {
    let fixture = Fixture::standard();
    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("provender.hcl", "exclude = [\"prod/old\"]\n");
    let dirs = ["prod/db", "prod/old", "app", "app/inner", "units/db"];
    for dir in dirs {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
        fixture.backend_in(dir);
    }
    fixture.cx.write("units/terragrunt.hcl", "");
    fixture.cx.write("units/db/terragrunt.hcl", "include {\n  path = \"../terragrunt.hcl\"\n}\n");

    run_lock(&fixture, &["--root", "prod", "--root", "app", "--root", "units"]).expect_code(0);

    let is_locked = |dir: &&str| fixture.cx.work_dir().join(format!("{dir}/{LOCK_FILE}")).exists();
    assert_eq!(
        dirs.into_iter().filter(is_locked).collect::<Vec<_>>(),
        ["prod/db", "app", "units/db"]
    );
}

#[test]
fn project_file_cannot_hide_a_lock_file_of_a_stage_from_the_check() {
    let fixture = with_two_stages();
    fixture.cx.write("provender.hcl", "exclude = [\"prod/web\"]\n");
    let path = format!("prod/web/{LOCK_FILE}");
    let forged = format!("hashes = [\n    \"zh:{}\",", "0".repeat(64));
    fixture.cx.write(&path, fixture.cx.read(&path).replace("hashes = [", &forged));

    run_line(&fixture, "verify --registry --root qa").expect_code(0);
    run_line(&fixture, "verify --registry --root prod").expect_code(exit_code::VERIFICATION);
}

#[cfg(unix)]
#[test]
fn other_module_of_the_same_repository_is_not_promoted() {
    use provender_test_support::fixtures::module_server::ModuleFixture;

    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("all");
    for tag in ["v1.0.0", "v1.1.0"] {
        repository.commit([("db/main.tf", &format!("# {tag}")), ("web/main.tf", "")], tag);
    }
    modules.root("qa/db", [("a", &repository.source("//db?ref=v1.1.0"))]);
    modules.root("prod/db", [("a", &repository.source("//db?ref=v1.0.0"))]);
    modules.root("prod/web", [("a", &repository.source("//web?ref=v1.0.0"))]);
    run_lock(fixture, &["--recursive"]).expect_code(0);

    run_upgrade(fixture, &["--from", "qa/db", "--root", "prod"]).expect_code(0);

    assert!(fixture.cx.read("prod/db/main.tf").contains("v1.1.0"));
    assert!(fixture.cx.read("prod/web/main.tf").contains("v1.0.0"));
}

#[cfg(unix)]
#[test]
fn calls_in_different_series_or_spellings_each_get_the_tested_tag() {
    use provender_test_support::fixtures::module_server::ModuleFixture;

    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("net");
    for (stage, version) in [("prod", "1.0.0"), ("qa", "1.3.0")] {
        let [a, b, c] = ["b-", "v", ""].map(|prefix| {
            let tag = format!("{prefix}{version}");
            repository.commit([("main.tf", &format!("# {tag}"))], &tag);
            repository.source(&format!("?ref={tag}"))
        });
        modules.root(stage, [("a", &a), ("b", &b), ("c", &c)]);
    }
    run_lock(fixture, &["--root", "prod", "--root", "qa"]).expect_code(0);

    run_upgrade(fixture, &["--from", "qa", "--root", "prod"]).expect_code(0);

    assert_eq!(fixture.cx.read("prod/main.tf"), fixture.cx.read("qa/main.tf"));
}

#[test]
fn root_module_whose_lock_file_cannot_be_written_keeps_its_files_and_those_it_shares() {
    use provender_test_support::Fault;
    use provender_test_support::module::call;
    use provender_test_support::registry::paths;

    let fixture = Fixture::standard();
    fixture.cx.write(".git/HEAD", "");
    fixture.root_in("shared", [("acme/net", "1.0.0")]);
    fixture.root_in("alone", [("acme/net", "1.0.0")]);
    for dir in ["a", "b"] {
        fixture.cx.write(&format!("{dir}/main.tf"), call("shared", "../shared"));
    }
    run_lock(&fixture, &["--recursive", "--no-cache"]).expect_code(0);

    let archive = paths::archive("acme/net", "1.1.0", LINUX);
    fixture.registry.fault(&archive, Fault::Stall { after: 100 });
    let slow = fixture.cx.spawn(["upgrade", "--recursive", "--platform", LINUX]);
    fixture.registry.wait_for(&archive, 1);

    let path = format!("b/{LOCK_FILE}");
    let theirs = fixture.cx.read(&path).replacen("\"1.0.0\"", "\"2.0.0\"", 1);
    fixture.cx.write(&path, &theirs);
    fixture.registry.clear_faults();
    fixture.registry.resume_stalled();
    slow.wait().expect_failure(exit_code::LOCAL, "another process has changed");

    assert_eq!(fixture.cx.read(&path), theirs);
    assert_eq!(fixture.cx.read("shared/main.tf"), required_providers([("acme/net", "1.0.0")]));
    assert!(locks_version(&fixture, "a", "1.0.0") && locks_version(&fixture, "alone", "1.1.0"));
    run_lock(&fixture, &["--check", "--root", "a", "--root", "alone"]).expect_code(0);
}
