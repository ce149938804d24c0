//! Paths in the place of `--root` and `--to`.

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::names::NET;
use provender_test_support::registry::paths;
use provender_test_support::repository::git;
use provender_test_support::{Reply, exit_code, tree};

const ROOTS: [&str; 3] = ["envs/dev", "envs/prod", "other"];

fn three_roots() -> Fixture {
    let fixture = Fixture::standard();
    for dir in ROOTS {
        fixture.root_in(dir, [("acme/net", "")]);
        fixture.backend_in(dir);
    }
    fixture
}

fn locked_roots(fixture: &Fixture) -> [bool; 3] {
    ROOTS.map(|dir| fixture.cx.work_dir().join(dir).join(".terraform.lock.hcl").exists())
}

/// Asserts that `line` fails with `code`, prints `text`, and changes no file.
#[track_caller]
fn assert_refused(fixture: &Fixture, line: &str, code: i32, text: &str) {
    let before = tree::tree_with_digests(&fixture.cx.work_dir());

    let outcome = run_line(fixture, line).expect_code(code);

    assert!(outcome.stderr.contains(text), "{line}\n{outcome}");
    assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir()), before, "{line}");
}

#[test]
fn paths_select_root_modules_even_in_a_recursive_project() {
    let fixture = three_roots();
    fixture.cx.write("provender.hcl", "recursive = true\n");

    run_line(&fixture, &format!("-C envs lock ./dev {NET} ../other")).expect_code(0);
    assert_eq!(locked_roots(&fixture), [true, false, true]);

    run_line(&fixture, "install ./envs/dev --locked").expect_code(0);
    let absolute = fixture.cx.work_dir().join("envs/dev");
    fixture.run(["verify", absolute.to_str().unwrap()]).expect_code(0);
    run_line(&fixture, "verify ./envs/dev ./other")
        .expect_failure(exit_code::DIFFERENCE, "missing");
}

#[test]
fn recursive_search_starts_at_the_dot() {
    let fixture = three_roots();

    run_line(&fixture, "lock -C envs -r .").expect_code(0);

    assert_eq!(locked_roots(&fixture), [true, true, false]);
}

#[test]
fn path_that_is_no_root_module_means_those_below_it() {
    let fixture = three_roots();

    run_line(&fixture, "lock ./envs").expect_code(0);

    assert_eq!(locked_roots(&fixture), [true, true, false]);
    run_line(&fixture, "verify --registry ./envs").expect_code(0);
}

#[test]
fn argument_that_names_no_root_module_is_refused() {
    let fixture = three_roots();

    for command in ["install", "lock", "verify"] {
        for (arguments, code, text) in [
            ("-r ./envs", exit_code::USAGE, "`--root ./envs`"),
            ("./other ./missing", exit_code::LOCAL, "missing` is not a directory"),
            ("./other/main.tf", exit_code::LOCAL, "main.tf` is not a directory"),
        ] {
            assert_refused(&fixture, &format!("{command} {arguments}"), code, text);
        }
    }

    for (line, text) in [
        ("install other --locked", "`--root other`"),
        ("lock other", "`--root other`"),
        ("verify other", "has a slash"),
        ("tree -r ./envs", "`--root ./envs`"),
        ("lock ./other acme/net --prune", "`--prune` cannot be used with addresses"),
        ("lock acme/net --modules-only", "`--modules-only` cannot be used with addresses"),
        ("install acme/net --dir out --check", "cannot be used with"),
    ] {
        assert_refused(&fixture, line, exit_code::USAGE, text);
    }

    assert_refused(&fixture, "install ./other --dir out", exit_code::USAGE, "cannot be used with");
    assert_refused(&fixture, &format!("install ./other {NET}"), exit_code::USAGE, "`--dir DIR`");
}

#[test]
fn path_of_a_new_empty_or_existing_mirror_is_the_destination() {
    let fixture = three_roots();
    fs::create_dir(fixture.cx.work_dir().join("empty")).unwrap();
    fixture.cx.write(&format!("interrupted/{NET}/.provender-a1.part"), "");
    run_line(&fixture, &format!("install {NET}@1.0.0 --dir unpacked")).expect_code(0);

    for dir in ["new", "empty", "interrupted", "unpacked"] {
        run_line(&fixture, &format!("-C other mirror ../{dir}")).expect_code(0);
        run_line(&fixture, &format!("mirror {NET}@1.1.0 ./{dir}")).expect_code(0);

        let listed = fixture.run(["mirror", "list", dir]).expect_code(0).stdout;
        assert!(listed.contains("1.1.0") && listed.contains("2.0.0"), "{listed}");
    }
}

#[test]
fn mirror_refuses_a_path_that_could_mean_something_else() {
    let mut fixture = three_roots();
    fixture.cx.write("site/docs/api/v1/index.json", "[]");
    fixture.cx.write("site/catalogs/shop/items.json", "[]");

    for (arguments, text) in [
        ("./other", "`--root ./other`"),
        ("./envs", "nor a mirror"),
        (".", "nor a mirror"),
        ("./missing/../other", "nor a mirror"),
        ("./site", "nor a mirror"),
        ("./other/main.tf", "`--lock ./other/main.tf`"),
        ("./a ./b", "several paths"),
        ("./a --to b", "already named"),
        ("./a --mirror b", "already named"),
    ] {
        assert_refused(&fixture, &format!("mirror {NET} {arguments}"), exit_code::USAGE, text);
    }

    fixture.cx.write("other/provender.hcl", "mirror = \"b\"\n");
    assert_refused(&fixture, "-C other mirror ./a", exit_code::USAGE, "already named");

    fixture.cx.env("PROVENDER_MIRROR", "b");
    assert_refused(&fixture, "mirror -r ./a", exit_code::USAGE, "already named");
}

#[test]
fn verify_of_a_mirror_names_the_right_command() {
    let fixture = three_roots();
    fixture.mirror([NET]).expect_code(0);

    for arguments in ["./mirror", "-C mirror", "-C other . ../mirror --registry"] {
        let line = format!("verify {arguments}");
        assert_refused(&fixture, &line, exit_code::USAGE, "`provender mirror verify mirror`");
    }
    for line in ["verify -C other ../mirror --fix", "verify --fix ./mirror"] {
        assert_refused(&fixture, line, exit_code::USAGE, "`provender mirror verify mirror --fix`");
    }
    assert_refused(&fixture, "verify mirror", exit_code::USAGE, "`provender mirror verify`");
}

#[test]
fn top_of_a_recursive_project_is_noted_as_the_only_directory() {
    let fixture = three_roots();
    git(&fixture.cx.work_dir(), &["init", "--quiet"]);
    fixture.root_in(".", [("acme/net", "")]);
    fixture.cx.write("provender.hcl", "recursive = true\n");

    for (line, expected) in [
        ("lock .", true),
        ("lock --check --root .", true),
        ("-C envs verify --registry ..", true),
        ("lock --no-recursive .", false),
        ("lock -r .", false),
        ("lock ./other", false),
        ("-C other lock .", false),
    ] {
        let outcome = run_line(&fixture, line).expect_code(0);
        assert_eq!(outcome.stderr.contains("covers only"), expected, "{line}\n{outcome}");
    }
}

#[test]
fn refused_mirror_is_named_without_the_token_in_its_path() {
    let token = "aB3xK9mQ7zR2wT5y";

    for scheme in ["https", "http"] {
        let mut fixture = three_roots();
        let url = format!("{scheme}://m.test/{token}/p/");

        let mut outcomes = Vec::new();
        for command in
            ["mirror -r --to", "mirror ./a --to", "mirror prune -r --yes --mirror", "verify"]
        {
            outcomes.push(run_line(&fixture, &format!("{command} {url}")));
        }
        fixture.cx.env("PROVENDER_MIRROR", &url);
        outcomes.push(run_line(&fixture, "mirror ./a"));

        for outcome in outcomes {
            assert!(outcome.code != 0 && !outcome.stderr.contains(token), "{outcome}");
            assert!(outcome.stderr.contains("m.test/***/p/"), "{outcome}");
        }
    }
}

#[test]
fn verify_without_a_registry_says_that_it_ignores_the_mirror() {
    let mut fixture = three_roots();
    run_line(&fixture, "lock -r").expect_code(0);
    run_line(&fixture, "mirror -r ./mirror").expect_code(0);
    fixture.cx.env("PROVENDER_MIRROR", "mirror");
    fixture.registry.route(&paths::versions("acme/net"), Reply::status(400));

    assert_refused(&fixture, "verify --registry -r", exit_code::REMOTE, "pass `--mirror LOCATION`");
    run_line(&fixture, "verify --registry -r --mirror mirror").expect_code(0);
}
