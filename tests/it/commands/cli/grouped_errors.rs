//! One cause gives one error, and its hint repairs all root modules.

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::{Outcome, ProviderSpec, Reply, TestRegistry, TestServer, exit_code};

fn run(fixture: &Fixture, line: &str) -> Outcome {
    fixture.cx.run(line.split(' ').map(|word| word.trim_matches('\'')))
}

/// Asserts that `line` fails with one error, and succeeds after the commands of its first hint.
#[track_caller]
fn repair(fixture: &Fixture, line: &str, code: i32) -> Outcome {
    let failure = run(fixture, line).expect_code(code);
    assert_eq!(failure.stderr.matches("error: ").count(), 1, "{failure}");

    let hint = failure.stderr.lines().find(|line| line.starts_with("hint: ")).unwrap();
    for command in hint.split('`').filter_map(|literal| literal.strip_prefix("provender ")) {
        run(fixture, command).expect_code(0);
    }

    run(fixture, line).expect_code(0);
    failure
}

fn locked_versions(fixture: &Fixture, dir: &str) -> String {
    let path = fixture.cx.work_dir().join(dir).join(".terraform.lock.hcl");
    let text = std::fs::read_to_string(path).unwrap();

    let lines = text.lines().filter(|line| line.starts_with("  version"));
    lines.filter_map(|line| line.split('"').nth(1)).collect::<Vec<_>>().join(" ")
}

fn two_providers() -> [ProviderSpec; 2] {
    ["acme/dns", "acme/net"]
        .map(|name| ProviderSpec::new(name).version("1.0.0").version("1.1.0").version("2.0.0"))
}

#[test]
fn changed_ref_has_one_line_for_any_number_of_calls() {
    let modules = ModuleFixture::new();
    let net = modules.repository("net");
    net.commit([("main.tf", "# one")], "v1");
    net.commit([("main.tf", "# two")], "v2");

    let fixture = &modules.base;
    let write = |tag: &str| {
        let source = net.source(&format!("?ref={tag}"));
        for number in 0..200 {
            let text = call(&format!("net{number}"), &source) + &call("db", &source);
            fixture.cx.write(&format!("app{number}/main.tf"), text);
        }
    };
    write("v1");
    run(fixture, "lock -r").expect_code(0);
    write("v2");

    let json = run(fixture, "lock --check -r --json").expect_code(exit_code::DIFFERENCE);
    assert_eq!(json.errors().as_array().unwrap().len(), 200);

    let install = run(fixture, "install --locked -r").expect_code(exit_code::DIFFERENCE);
    let check = repair(fixture, "lock --check -r", exit_code::DIFFERENCE);
    assert_eq!(install.to_string(), check.to_string());
    assert_snapshot!(check, @"
code: 11
--- stdout
--- stderr
error: lock files are out of date in 200 root modules (`-v` lists them)
  module `localhost:[PORT]/net` v1 -> v2

hint: run `provender lock --recursive` and commit the result
    ");
}

#[test]
fn hint_moves_only_the_versions_that_no_longer_fit() {
    for command in [
        "lock --check",
        "lock",
        "install --locked",
        "install --locked --check",
        "install",
        "verify",
    ] {
        let fixture = Fixture::with_providers(two_providers());
        let write = |dir, dns, net| fixture.root_in(dir, [("acme/dns", dns), ("acme/net", net)]);
        for dir in ["lower-dns", "lower-net", "raise", "loose"] {
            write(dir, "1.1.0", "1.1.0");
        }
        run(&fixture, "install -r").expect_code(0);
        write("loose", "", "");
        run(&fixture, "lock -r").expect_code(0);

        write("lower-dns", "1.0.0", "");
        write("lower-net", "", "< 1.1");
        write("raise", "", "~> 2.0");
        let failure = repair(&fixture, &format!("{command} -r"), exit_code::DIFFERENCE);

        assert_eq!(failure.stderr.matches("hint: ").count(), 1, "{failure}");
        let versions =
            ["lower-dns", "lower-net", "raise", "loose"].map(|dir| locked_versions(&fixture, dir));
        assert_eq!(
            versions,
            ["1.0.0 1.1.0", "1.1.0 1.0.0", "1.1.0 2.0.0", "1.1.0 1.1.0"],
            "{command}"
        );
    }
}

#[test]
fn hint_has_the_options_and_variables_of_the_run() {
    let mut fixture = Fixture::standard();
    for dir in ["production", "development", "old"] {
        fixture.root_in(&format!("live/{dir}"), [("acme/net", "")]);
    }
    fixture.cx.write("live/ci.hcl", "");
    fixture.cx.env("PROVENDER_TOOL", "terraform");

    let line = "-C live --config ci.hcl lock --check -r --exclude ol* --platform linux_amd64";
    assert_snapshot!(repair(&fixture, line, exit_code::DIFFERENCE), @"
code: 11
--- stdout
--- stderr
error: lock files are out of date in `development`, `production`
  `.terraform.lock.hcl` does not exist
  `registry.example.test/acme/net` 2.0.0 is not locked

hint: run `provender lock --recursive --exclude 'ol*' --platform linux_amd64 --chdir live --tool terraform --config ci.hcl` and commit the result
    ");
}

#[test]
fn hint_does_not_show_the_values_of_variables() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    fixture.cx.write("variables.tf", "variable \"token\" {}");

    let outcome =
        run(&fixture, "lock --check --var token=hunter2").expect_code(exit_code::DIFFERENCE);

    assert!(outcome.stderr.contains("`--var`") && !outcome.stderr.contains("hunter2"), "{outcome}");
}

#[test]
fn one_command_accepts_moved_tags_under_any_names() {
    let modules = ModuleFixture::new();
    let repositories = ["net", "dns"].map(|name| modules.repository(name));
    for (number, repository) in repositories.iter().enumerate() {
        repository.commit([("main.tf", format!("# {number}").as_str())], "v1.0.0");
    }

    let [net, dns] = repositories.each_ref().map(|repository| repository.source("?ref=v1.0.0"));
    modules.root("a", [("x", net.as_str()), ("y", dns.as_str())]);
    modules.root("b", [("z", net.as_str())]);
    run(&modules.base, "lock -r").expect_code(0);

    for repository in &repositories {
        git(&repository.work, &["update-ref", "-d", "HEAD"]);
        repository.commit([("main.tf", "# rewritten")], "v1.0.0");
    }

    let checks = ["lock --check -r --no-cache", "verify --registry -r"];
    for check in checks {
        let failure = run(&modules.base, check).expect_code(exit_code::VERIFICATION);
        let commands: Vec<_> =
            failure.stderr.split('`').filter(|text| text.starts_with("provender ")).collect();

        assert_eq!(commands.len(), 1, "{failure}");
        assert!(commands[0].starts_with("provender lock --recursive --upgrade "), "{failure}");
        assert_eq!(commands[0].matches("?ref=v1.0.0'").count(), 2, "{failure}");
    }

    // The captured hint has a placeholder for the port.
    run(&modules.base, &format!("lock --recursive --upgrade {dns} {net}")).expect_code(0);
    for check in checks {
        run(&modules.base, check).expect_code(0);
    }
}

#[test]
fn denied_versions_move_only_where_they_are_locked() {
    let fixture = Fixture::with_providers(two_providers());
    fixture.root_in("a", [("acme/dns", "1.0.0"), ("acme/net", "1.1.0")]);
    fixture.root_in("b", [("acme/dns", "1.1.0"), ("acme/net", "1.0.0")]);
    run(&fixture, "lock -r").expect_code(0);

    for dir in ["a", "b"] {
        fixture.root_in(dir, [("acme/dns", ""), ("acme/net", "")]);
    }
    let blocks = ["dns", "net"].map(|name| format!("deny \"{HOST}/acme/{name}@1.0.0\" {{}}\n"));
    fixture.cx.write("provender.hcl", blocks.concat());
    repair(&fixture, "install --locked -r", exit_code::NOT_FOUND);

    assert_eq!(
        ["a", "b"].map(|dir| locked_versions(&fixture, dir)),
        ["1.1.0 1.1.0", "1.1.0 1.1.0"]
    );
}

#[test]
fn outdated_names_root_modules_only_if_upgrade_would_change_another() {
    for (pinned, selection) in [("2.0.0", "--recursive"), ("1.0.0", "--root behind")] {
        let fixture = Fixture::with_providers(two_providers());
        fixture.root_in("behind", [("acme/net", "1.0.0")]);
        fixture.root_in("pinned", [("acme/net", pinned)]);
        run(&fixture, "lock -r").expect_code(0);
        fixture.root_in("behind", [("acme/net", "~> 1.0")]);

        let failure = repair(&fixture, "outdated --check -r", exit_code::DIFFERENCE);

        assert!(failure.stderr.contains(&format!("`provender upgrade {selection}`")), "{failure}");
        assert_eq!(locked_versions(&fixture, "pinned"), pinned);
    }
}

#[test]
fn missing_login_is_one_error() {
    let [dns, net] = two_providers();
    let fixture = Fixture::from_builder(
        TestRegistry::builder().provider(dns).provider(net).bearer_token("secret"),
    );
    fixture.root_in("a", [("acme/dns", ""), ("acme/net", "")]);
    fixture.root_in("b", [("acme/net", "")]);

    assert_snapshot!(run(&fixture, "lock --check -r"), @"
code: 4
--- stdout
--- stderr
error: cannot get packages of `registry.example.test` in `a`, `b`
  caused by: host `registry.example.test` requires credentials (401 from `https://localhost:[PORT]/v1/providers/acme/dns/versions`), but none were sent
  failed: `registry.example.test/acme/dns`, `registry.example.test/acme/net`

hint: log in with `provender login registry.example.test`, or set `TF_TOKEN_registry_example_test` to a token
    ");
}

#[test]
fn each_hint_stands_with_its_own_error() {
    let fixture = registry_with_remote_module();
    fixture.root_in("a", [("acme/net", "")]);
    for dir in ["b", "c"] {
        fixture.cx.write(&format!("{dir}/main.tf"), call(dir, &format!("{HOST}/acme/gone/any")));
    }

    assert_snapshot!(run(&fixture, "lock --check -r --platform linux_amd64"), @"
code: 12
--- stdout
--- stderr
error: lock files are out of date in `a`
  `.terraform.lock.hcl` does not exist
  `registry.example.test/acme/net` 1.0.0 is not locked
hint: run `provender lock --recursive --platform linux_amd64` and commit the result

error: cannot get module `registry.example.test/acme/gone/any` in `b`, `c`
  caused by: the registry of `registry.example.test` has no module `registry.example.test/acme/gone/any` (404 from `https://localhost:[PORT]/v1/modules/acme/gone/any/versions`)
hint: check the address; a private registry may hide `registry.example.test/acme/gone/any` from requests without a token
    ");
}

#[test]
fn hint_repeats_no_option_with_a_secret() {
    let fixture = Fixture::standard();
    fixture.root_in(".", [("acme/net", "")]);
    run(&fixture, "lock").expect_code(0);
    fixture.root_in(".", [("acme/net", "9.0.0")]);

    for (mirror, expected) in [
        ("https://m.test/t/aW52ZW50s3cretdG9rZW4xMjM/", "` with your `--mirror`"),
        ("https://u:a'2 s3cret@m.test/", "` with your `--mirror`"),
        ("https://u:s3cret@m.test/", "` with your `--mirror`"),
        ("https://m.test/a/", " --mirror https://m.test/a/`"),
    ] {
        let words = "install --locked --offline --allow-env A=s3cret --mirror".split(' ');
        let outcome = fixture.cx.run(words.chain([mirror])).expect_code(exit_code::DIFFERENCE);

        assert!(outcome.stderr.contains(expected), "{outcome}");
        assert!(!outcome.stderr.contains("s3cret"), "{outcome}");
    }
}

#[test]
fn each_status_of_a_host_is_one_error() {
    let fixture = Fixture::standard();
    let server = TestServer::empty();
    let calls = [("a", 401), ("b", 403), ("c", 407), ("d", 401)].map(|(name, status)| {
        let path = format!("/{name}.zip");
        server.route(&path, Reply::status(status));
        call(name, &server.url(&path))
    });
    fixture.cx.write("main.tf", calls.concat());

    let outcome = run(&fixture, "install").expect_code(exit_code::AUTHENTICATION);

    for text in ["status 401", "status 403", "status 407", "3 failures"] {
        assert_eq!(outcome.to_string().matches(text).count(), 1, "{outcome}");
    }
}

#[test]
fn checks_reject_an_overridden_entry_once_git_tracks_the_override() {
    for line in ["lock --check", "install --locked", "verify --registry"] {
        let fixture = registry_with_remote_module();
        git(&fixture.cx.work_dir(), &["init", "--quiet"]);
        fixture.cx.write("main.tf", call("far", &format!("{HOST}/acme/far/any")));
        run(&fixture, "lock").expect_code(0);

        fixture.root_in("fork", [("acme/net", "")]);
        fixture.cx.write("a_override.tf", call("far", "./fork"));
        run(&fixture, "lock").expect_code(0);
        run(&fixture, line).expect_code(0);

        git(&fixture.cx.work_dir(), &["add", "a_override.tf"]);
        let outcome = run(&fixture, line).expect_code(exit_code::DIFFERENCE);
        assert!(outcome.to_string().contains("run `provender lock"), "{outcome}");

        run(&fixture, "lock").expect_code(0);
        run(&fixture, line).expect_code(0);
    }
}

/// Locks a module that requires `acme/net` 1.1.0, and then calls its next tag, which has `text`.
fn with_changed_module(text: &str) -> ModuleFixture {
    let modules = ModuleFixture::standard();
    let net = modules.repository("net");
    net.commit([("main.tf", required_providers([("acme/net", "1.1.0")]).as_str())], "v1");
    net.commit([("main.tf", text)], "v2");

    modules.root(".", [("net", net.source("?ref=v1").as_str())]);
    run(&modules.base, "lock").expect_code(0);
    modules.root(".", [("net", net.source("?ref=v2").as_str())]);
    modules
}

#[test]
fn locked_install_does_not_download_a_changed_module() {
    let modules = with_changed_module(&required_providers([("acme/net", "1.0.0")]));
    modules.server.clear_requests();

    let failure = run(&modules.base, "install --locked").expect_code(exit_code::DIFFERENCE);

    assert!(failure.stderr.contains("run `provender lock` and commit"), "{failure}");
    assert_eq!(modules.requests(), [""; 0]);
}

#[test]
fn lock_says_that_it_needs_a_downgrade() {
    let modules = with_changed_module(&required_providers([("acme/net", "1.0.0")]));

    let failure = repair(&modules.base, "lock", exit_code::DIFFERENCE);

    assert!(failure.stderr.contains("error: cannot lock without a downgrade\n"), "{failure}");
}

#[test]
fn unused_provider_is_neither_missing_nor_fixed() {
    for (text, is_used) in
        [(required_providers([("acme/net", "1.1.0")]) + "# new", true), (String::new(), false)]
    {
        let modules = with_changed_module(&text);
        let fixture = &modules.base;
        fixture.cx.write("backend.tf", "terraform {\n  backend \"s3\" {}\n}\n");
        run(fixture, "lock").expect_code(0);
        assert_eq!(locked_versions(fixture, "."), "1.1.0");

        let before = run(fixture, "verify -v").expect_code(exit_code::DIFFERENCE);
        assert!(!before.stdout.contains("acme/net"), "{before}");

        let fixed = run(fixture, "verify --fix").expect_code(0);
        assert_eq!(fixed.stdout.contains("acme/net"), is_used, "{fixed}");
        run(fixture, "verify").expect_code(0);
    }
}

/// Four installed root modules, in which a provider and a module are then raised.
fn with_raised_versions() -> ModuleFixture {
    let modules = ModuleFixture::standard();
    let net = modules.repository("net");
    let write = |version: &str| {
        net.commit([("main.tf", format!("# {version}").as_str())], version);
        for dir in ["a", "b", "c", "d"] {
            let call = call(dir, &net.source(&format!("?ref={version}")));
            modules.base.cx.write(
                &format!("{dir}/main.tf"),
                required_providers([("acme/net", version)]) + &call,
            );
        }
    };

    write("1.0.0");
    run(&modules.base, "lock -r").expect_code(0);
    run(&modules.base, "install -r").expect_code(0);
    write("1.1.0");
    modules
}

#[test]
fn verify_has_one_hint_for_changed_new_and_uninstalled_root_modules() {
    for (line, uninstalled) in [
        ("verify -C a", &[][..]),
        ("verify -r", &["b"]),
        ("verify -r", &["a", "b", "c", "d"]),
        ("verify -r --registry", &[]),
    ] {
        let modules = with_raised_versions();
        let fixture = &modules.base;
        fixture.root_in("new", [("acme/net", "")]);
        fixture.backend_in("new");
        for dir in uninstalled {
            std::fs::remove_dir_all(fixture.cx.work_dir().join(dir).join(".terraform")).unwrap();
        }

        let failure = repair(fixture, line, exit_code::DIFFERENCE);
        assert_eq!(failure.stderr.matches("`provender lock").count(), 1, "{failure}");
    }
}

#[test]
fn verify_tells_an_older_commit_of_a_branch_from_an_edit() {
    for (is_edited, command) in [(false, "`provender install`"), (true, "`provender verify --fix`")]
    {
        let modules = ModuleFixture::new();
        let net = modules.repository("net");
        net.commit([("main.tf", "# one")], "v1");
        modules.root(".", [("net", net.source("?ref=main").as_str())]);
        run(&modules.base, "lock").expect_code(0);
        run(&modules.base, "install").expect_code(0);

        net.commit([("main.tf", "# two")], "v2");
        run(&modules.base, "lock --upgrade").expect_code(0);
        if is_edited {
            std::fs::write(modules.installed(".", "net/added.tf"), "").unwrap();
        }

        let failure = repair(&modules.base, "verify", exit_code::VERIFICATION);
        assert!(failure.stderr.contains(command), "{failure}");
    }
}

#[test]
fn verify_asks_for_install_after_new_versions_are_locked() {
    let modules = with_raised_versions();
    run(&modules.base, "lock -r").expect_code(0);

    let failure = repair(&modules.base, "verify -r", exit_code::VERIFICATION);

    assert_eq!(failure.stdout.lines().count(), 5, "{failure}");
    assert!(
        failure.stderr.ends_with("\n\nhint: run `provender install --recursive`\n"),
        "{failure}"
    );
}

#[test]
fn each_distinct_change_has_a_line_up_to_a_limit() {
    let fixture = Fixture::standard();
    for number in 1..=7 {
        fixture.root_in(&format!("r{number}"), [("acme/net", ["1.0.0", "1.1.0"][number % 2])]);
    }
    run(&fixture, "lock -r").expect_code(0);
    for number in 1..=7 {
        fixture.root_in(&format!("r{number}"), [("acme/net", &format!("2.0.{number}"))]);
    }

    assert_snapshot!(run(&fixture, "install --locked -r").stderr, @"
error: lock files are out of date in 7 root modules (`-v` lists them)
  `registry.example.test/acme/net` 1.0.0 does not match `2.0.2` (in `r2`)
  `registry.example.test/acme/net` 1.0.0 does not match `2.0.4` (in `r4`)
  `registry.example.test/acme/net` 1.0.0 does not match `2.0.6` (in `r6`)
  `registry.example.test/acme/net` 1.1.0 does not match `2.0.1` (in `r1`)
  `registry.example.test/acme/net` 1.1.0 does not match `2.0.3` (in `r3`)
  and 2 more for `registry.example.test/acme/net`

hint: run `provender lock --recursive` and commit the result
    ");
}

#[test]
fn summary_counts_the_root_modules_that_have_failed() {
    let modules = with_raised_versions();
    modules.base.root_in("fine", [("acme/net", "")]);
    run(&modules.base, "lock -C fine").expect_code(0);

    let outcome = run(&modules.base, "install --locked -r").expect_code(exit_code::DIFFERENCE);

    assert!(outcome.stdout.ends_with(", 4 root modules failed\n"), "{outcome}");
}
