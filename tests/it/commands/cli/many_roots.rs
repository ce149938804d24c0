//! Output for many root modules: it grows with the number of packages, and fits a terminal.

use insta::assert_snapshot;
use provender_test_support::ProviderSpec;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::LINUX;
#[cfg(target_os = "linux")]
use provender_test_support::terminal;

/// Five root modules with long names: one needs `acme/net` 1.x, the others any version.
fn five_roots() -> Fixture {
    let fixture = Fixture::standard();
    for number in 1..=5 {
        let constraint = if number == 1 { "~> 1.0" } else { "" };
        fixture.root_in(&format!("accounts/production/app-{number}"), [("acme/net", constraint)]);
    }
    fixture
}

#[test]
fn root_modules_share_rows_and_are_counted() {
    let fixture = five_roots();
    let run = |command| fixture.cx.run([command, "--recursive", "--platform", LINUX]);

    assert_snapshot!(run("lock"), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl in 5 root modules
    locked 2 provider packages (2.7 KiB) in 5 root modules
    --- stderr
    + registry.example.test/acme/net 1.1.0
    + registry.example.test/acme/net 2.0.0 (4 root modules)
    ");

    assert_snapshot!(run("verify"), @"
    code: 11
    --- stdout
    --- stderr
    error: nothing is installed

    hint: run `provender install --recursive` first
    ");

    fixture
        .cx
        .run(["install", "-C", "accounts/production/app-1", "--platform", LINUX])
        .expect_code(0);
    assert_snapshot!(run("verify"), @"
    code: 11
    --- stdout
    problem  address                         version  platform     root module
    missing  registry.example.test/acme/net  2.0.0    linux_amd64  4 root modules
    verified 1 provider package, 4 problems
    --- stderr
    error: verification found 4 problems

    hint: run `provender install --recursive --platform linux_amd64`
    ");

    assert_snapshot!(fixture.cx.run(["list", "--recursive"]), @"
    code: 0
    --- stdout
    address                         locked  installed  in
    registry.example.test/acme/net  1.1.0   1.1.0      accounts/production/app-1
    registry.example.test/acme/net  2.0.0   -          4 root modules

    5 root modules; `-v` shows the directories
    --- stderr
    ");
    let verbose = fixture.cx.run(["list", "--recursive", "-v"]);
    assert_eq!(verbose.stdout.matches("accounts/production/app-2, ").count(), 1, "{verbose}");

    run("install").expect_code(0);
    assert_snapshot!(run("verify"), @"
    code: 0
    --- stdout
    verified 2 provider packages, no problems
    --- stderr
    ");
}

#[test]
fn errors_that_differ_only_in_the_root_module_are_printed_once() {
    assert_snapshot!(five_roots().cx.run(["verify", "--recursive"]), @"
    code: 1
    --- stdout
    --- stderr
    error: cannot verify the root modules `accounts/production/app-1`, `accounts/production/app-2`, `accounts/production/app-3` and 2 more (`-v` lists them)
      caused by: the lock file `accounts/production/app-1/.terraform.lock.hcl` does not exist

    hint: create it with `provender lock --recursive`, or use `--chdir DIR` to choose the root module's directory
    ");
}

#[cfg(target_os = "linux")]
#[test]
fn sentences_wrap_to_the_width_of_the_terminal() {
    const WIDTH: u16 = 50;

    let fixture = five_roots();
    for command in ["verify", "lock", "install", "outdated", "list"] {
        let process = fixture.cx.command([command, "--recursive", "--no-progress"]);
        let shown = terminal::screen(process, WIDTH);

        let fits = |line: &str| terminal::is_wrapped(line, WIDTH);
        assert!(shown.lines().count() > 2 && shown.lines().all(fits), "{command}:\n{shown}");
    }
}

#[test]
fn each_command_uses_only_the_named_root_modules() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.root_in("named", [("acme/net", "1.0.0")]);
    fixture.root_in("other", [("acme/gone", "")]);

    for command in ["lock", "install", "verify", "list", "tree", "outdated", "upgrade"] {
        let mut arguments = vec![command, ".", "--root", "named", "--json"];
        if !matches!(command, "list" | "tree") {
            arguments.extend(["--platform", LINUX]);
        }

        let result = fixture.cx.run(arguments).expect_code(0).result().to_string();

        for root in [r#""root":".""#, r#""root":"named""#] {
            assert!(result.contains(root), "{command}: {result}");
        }
    }
}

#[test]
fn json_has_the_error_of_each_root_module() {
    let fixture = Fixture::standard();
    fixture.cx.write("a/.terraform.lock.hcl", "provider {");
    fixture.cx.write("b/.terraform.lock.hcl", "provider \"x\" {}");
    for dir in ["a", "b"] {
        fixture.root_in(dir, [("acme/net", "")]);
    }

    for command in ["lock", "install", "list", "tree", "outdated", "upgrade"] {
        let outcome = fixture.cx.run([command, "-r", "--json"]).expect_code(exit_code::LOCAL);

        assert_eq!(outcome.errors().as_array().unwrap().len(), 2, "{outcome}");
    }
}

#[test]
fn merge_conflict_outside_of_git_names_the_lock_file() {
    for path in ["a/.terraform.lock.hcl", "a/.provender.lock.hcl"] {
        let fixture = Fixture::standard();
        fixture.root_in("a", [("acme/net", "")]);
        fixture.cx.write(path, "<<<<<<< HEAD\n=======\n>>>>>>> other\n");

        let outcome = fixture.run(["lock", "-r"]).expect_code(exit_code::LOCAL);

        assert!(outcome.stderr.contains(path), "{outcome}");
        assert!(outcome.stderr.contains("has no conflict markers"), "{outcome}");
    }
}

#[test]
fn unused_providers_share_one_note_that_names_their_root_modules() {
    let fixture = Fixture::standard();
    fixture.registry.publish(&ProviderSpec::new("acme/dns").version("1.0.0"));
    for (dir, provider) in [("a", "acme/net"), ("b", "acme/dns"), ("c", "acme/net")] {
        fixture.root_in(dir, [(provider, "")]);
        fixture.cx.write(&format!("{dir}/backend.tf"), "terraform {\n  backend \"s3\" {}\n}\n");
    }
    fixture.run(["lock", "-r"]).expect_code(0);
    fixture.root_in("a", []);
    fixture.root_in("b", []);

    for line in ["lock -r", "install --locked -r"] {
        let outcome = fixture.cx.run(line.split(' ')).expect_code(0);

        assert_eq!(outcome.stderr.matches("-lockfile=readonly").count(), 1, "{outcome}");
        assert!(outcome.stderr.contains("stay locked in `a`, `b`, as"), "{outcome}");
    }
}
