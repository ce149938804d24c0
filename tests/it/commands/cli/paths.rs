//! Paths in the place of `--root` and `--to`.

use crate::commands::fixture::Fixture;
use crate::support::{Outcome, tree};

const NET: &str = "registry.example.test/acme/net";
const ROOTS: [&str; 3] = ["envs/dev", "envs/prod", "other"];

fn three_roots() -> Fixture {
    let fixture = Fixture::standard();
    for dir in ROOTS {
        fixture.root_in(dir, [("acme/net", "")]);
        fixture.backend_in(dir);
    }
    fixture
}

fn run(fixture: &Fixture, line: &str) -> Outcome {
    fixture.cx.run(line.split(' '))
}

fn locked_roots(fixture: &Fixture) -> [bool; 3] {
    ROOTS.map(|dir| fixture.cx.work_dir().join(dir).join(".terraform.lock.hcl").exists())
}

/// Asserts that `line` fails with `code`, prints `text`, and changes no file.
#[track_caller]
fn assert_refused(fixture: &Fixture, line: &str, code: i32, text: &str) {
    let before = tree::tree_with_digests(&fixture.cx.work_dir());

    let outcome = run(fixture, line).expect_code(code);

    assert!(outcome.stderr.contains(text), "{line}\n{outcome}");
    assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir()), before, "{line}");
}

#[test]
fn paths_select_root_modules_even_in_a_recursive_project() {
    let fixture = three_roots();
    fixture.cx.write("provender.hcl", "recursive = true\n");

    run(&fixture, &format!("-C envs lock ./dev {NET} ../other")).expect_code(0);
    assert_eq!(locked_roots(&fixture), [true, false, true]);

    run(&fixture, "install ./envs/dev --locked").expect_code(0);
    let absolute = fixture.cx.work_dir().join("envs/dev");
    fixture.run(["verify", absolute.to_str().unwrap()]).expect_code(0);
    run(&fixture, "verify ./envs/dev ./other").expect_code(11);
}

#[test]
fn recursive_search_starts_at_the_dot() {
    let fixture = three_roots();

    run(&fixture, "lock -C envs -r .").expect_code(0);

    assert_eq!(locked_roots(&fixture), [true, true, false]);
}

#[test]
fn argument_that_names_no_root_module_is_refused() {
    let fixture = three_roots();

    for command in ["install", "lock", "verify"] {
        for (arguments, code, text) in [
            ("-r ./envs", 2, "`--chdir ./envs`"),
            ("envs/prod", 2, "`--root envs/prod`"),
            ("./other ./missing", 1, "missing` is not a directory"),
            ("./other/main.tf", 1, "main.tf` is not a directory"),
        ] {
            assert_refused(&fixture, &format!("{command} {arguments}"), code, text);
        }
    }

    assert_refused(&fixture, "lock ./envs", 1, "`--chdir envs --recursive`");
    assert_refused(&fixture, "install ./other --dir out", 2, "cannot be used with");
    assert_refused(&fixture, &format!("install ./other {NET}"), 2, "`--dir DIR`");
}
