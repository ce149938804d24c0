//! `deny` and `allow` blocks for hosts and paths.

use insta::assert_snapshot;

use provender_test_support::fixtures::basic::{CONFIG, Fixture, required_providers};
use provender_test_support::fixtures::module_mirror::{app_address, registry_with_app_module};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::fixtures::security::serve_module;
use provender_test_support::module::call;
use provender_test_support::{Outcome, exit_code};

const DENY_ALL: &str = "deny \"**\" { reason = \"not approved\" }\n";

fn allow(pattern: &str) -> String {
    format!("allow \"{pattern}\" {{}}\n")
}

#[test]
fn nested_call_of_a_denied_repository_gets_no_request() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let inner = modules.repository("inner");
    inner.commit([("main.tf", "")], "v1");
    let outer = modules.repository("outer");
    outer.commit([("main.tf", &*call("inner", &inner.source("?ref=v1")))], "v1");
    modules.root(".", [("outer", &outer.source("?ref=v1"))]);
    fixture.cx.write("provender.hcl", DENY_ALL.to_owned() + &allow(&outer.url));

    for line in ["install", "lock", "tree", "mirror --root . --to mirror"] {
        let outcome = fixture.cx.run(line.split(' ')).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("is denied: not approved"), "{line}: {outcome}");
    }

    let requests = modules.requests();
    assert!(requests.iter().all(|line| line.contains("/outer.git/")), "{requests:?}");
}

#[test]
fn module_that_is_locked_and_installed_is_denied_too() {
    let modules = ModuleFixture::new();
    let repository = modules.repository("vpc");
    repository.commit([("main.tf", "")], "v1");
    modules.root(".", [("vpc", &repository.source("?ref=v1"))]);
    modules.base.run(["lock"]).expect_code(0);
    modules.install(".", []).expect_code(0);

    modules.base.cx.write("provender.hcl", DENY_ALL);

    modules.install(".", ["--locked"]).expect_failure(exit_code::NOT_FOUND, "is denied");
    modules.base.run(["lock", "--check"]).expect_failure(exit_code::NOT_FOUND, "is denied");
}

#[test]
fn registry_module_and_provider_are_judged_by_their_addresses() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.cx.write("provender.hcl", DENY_ALL.to_owned() + &allow(&format!("{HOST}/acme/**")));
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    let rules = DENY_ALL.to_owned() + &allow(&format!("{HOST}/acme/far/**"));
    fixture.cx.write("provender.hcl", rules);
    fixture.install(["--modules-only"]).expect_code(0);

    fixture.cx.write("main.tf", required_providers([("acme/net", "")]));
    fixture.install([]).expect_failure(exit_code::NOT_FOUND, "is denied");
}

#[test]
fn mirror_withholds_a_repository_that_it_has_stored() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("vpc");
    repository.commit([("main.tf", "")], "v1");
    modules.root("app", [("vpc", &repository.source("?ref=v1"))]);
    fixture.mirror(["--root", "app"]).expect_code(0);

    fixture.cx.write("provender.hcl", DENY_ALL);
    fixture.mirror(["--root", "app", CONFIG]).expect_failure(exit_code::NOT_FOUND, "is denied");

    fixture.cx.write("provender.hcl", "");
    let outcome = modules
        .install("app", ["--mirror", "../mirror", "--no-cache"])
        .expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("not approved"), "{outcome}");
}

#[test]
fn ambiguous_url_does_not_get_around_a_rule() {
    let modules = ModuleFixture::new();
    let base = modules.server.base_url();
    modules.base.cx.write("provender.hcl", format!("deny \"{base}/other/**\" {{}}\n"));

    for path in [r"other/a.zip?b=\\", "acme/..%2Fother/a.zip", "other%5Ca.zip"] {
        modules.root(".", [("a", &format!("{base}/{path}"))]);

        let outcome = modules.install(".", []).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("denied"), "{path}: {outcome}");
    }

    assert_eq!(modules.requests(), [""; 0]);
}

#[test]
fn hint_for_an_ambiguous_path_allows_its_whole_host() {
    let fixture = Fixture::with_providers([]);
    let source = serve_module(&fixture, "/job/release%252F1.0/net.zip", "");
    fixture.cx.write("main.tf", call("net", &source));

    for denied in ["**", "localhost/**", "localhost/other/**"] {
        let rules = format!("deny \"{denied}\" {{}}\n") + &allow("localhost/job/**");
        fixture.cx.write("provender.hcl", &rules);
        let outcome = fixture.install([]).expect_failure(exit_code::NOT_FOUND, "is ambiguous");
        assert!(outcome.stderr.contains("add `allow \"localhost/**\" {}`"), "{outcome}");

        fixture.cx.write("provender.hcl", rules + &allow("localhost/**"));
        fixture.install([]).expect_code(0);
    }
}

#[test]
fn rule_for_a_bucket_does_not_admit_its_name_with_git() {
    let fixture = Fixture::with_providers([]);
    fixture.cx.write("provender.hcl", DENY_ALL.to_owned() + &allow("localhost/acme/**"));
    let bucket = fixture.registry.url("/acme.git/");
    fixture.cx.write("main.tf", call("net", &format!("s3::{bucket}")));

    assert_snapshot!(fixture.install([]), @r#"
    code: 12
    --- stdout
    --- stderr
    error: cannot install module `net` (main.tf:1)
      caused by: `s3::https://localhost:[PORT]/acme.git` is denied: not approved (provender.hcl)

    hint: to use it anyway, add `allow "s3::https://localhost:[PORT]/acme.git/**" {}` to the end of that file
    "#);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn address_that_is_the_name_of_a_repository_denies_it() {
    let fixture = Fixture::standard();
    // No repository is ever reached, so only the rules decide what is printed.
    let install = |source: &str, rule: &str| {
        fixture.cx.write("main.tf", call("lib", source));
        fixture.cx.write("provender.hcl", rule);
        fixture.run(["install", "--offline"]).stderr
    };

    for (source, label) in [
        ("github.com/acme/lib?ref=v1.1.0", "github.com/acme/lib@1.1.0"),
        ("git@gitlab.com:Acme/lib.git//sub", "gitlab.com/acme/lib"),
        ("git::ssh://git@git.example.test:2222/acme/lib.git", "git.example.test/acme/lib"),
        ("git::https://gitlab.com/acme/team/lib.git", "gitlab.com/acme/team/lib"),
        ("git::https://gitlab.com/acme/lib.git", "gitlab.com/acme/*"),
        ("git::https://acme.visualstudio.com/infra/_git/lib", "dev.azure.com/acme/**"),
    ] {
        let denied = install(source, &format!("deny \"{label}\" {{}}\n"));
        assert!(denied.contains("is denied") && !denied.contains("warning"), "{denied}");
    }

    for rule in [
        "deny \"*/acme/*\" {}",
        "deny \"gitlab.com/acme/other\" {}",
        "allow \"gitlab.com/acme/lib\" {}",
    ] {
        let printed = install("git::https://gitlab.com/acme/lib.git", rule);
        assert!(!printed.contains("denied"), "{rule}: {printed}");
    }
}

/// Runs `command` under these `rules`, for `acme/app/any` 1.0.0 and `acme/net` 1.0.0 of a private
/// host.
fn run_for_private_host(command: &str, rules: &str) -> Outcome {
    let fixture = registry_with_app_module();
    fixture.cx.write("main.tf", call("app", &app_address()));
    fixture.cx.write("provender.hcl", rules);
    fixture.run([command, "--platform", LINUX])
}

#[test]
fn deny_block_that_lacks_the_target_system_of_a_module_is_an_error() {
    let outcome = run_for_private_host("lock", "deny \"acme/app@1.0.0\" {}\n");
    outcome.expect_failure(exit_code::USAGE, &format!("deny \"{HOST}/acme/app/any@1.0.0\""));

    for label in ["acme/app@9.0.0", "acme/other", "registry.terraform.io/acme/app"] {
        run_for_private_host("lock", &format!("deny \"{label}\" {{}}\n")).expect_code(0);
    }
}

#[test]
fn deny_block_that_only_lacks_the_host_is_an_error() {
    let rules = allow("registry.example.test/**") + "deny \"acme/net@1.0.0\" {}\n";
    assert_snapshot!(run_for_private_host("lock", &rules).stderr, @r#"
    error: `deny "acme/net@1.0.0"` is ambiguous, because it has no host and `registry.example.test/acme/net` is in use (provender.hcl:2)

    hint: write `deny "registry.example.test/acme/net@1.0.0" {}` for that package, or `deny "registry.terraform.io/acme/net@1.0.0" {}` and `deny "registry.opentofu.org/acme/net@1.0.0" {}` for the public one
    "#);

    for label in ["acme/net", "Acme/Net@>= 1.0", "acme/app/any@1.0.0", "acme/base/any"] {
        for command in ["lock", "install", "upgrade", "outdated"] {
            let outcome = run_for_private_host(command, &format!("deny \"{label}\" {{}}\n"));
            outcome.expect_failure(exit_code::USAGE, &format!("deny \"{HOST}/{label}\""));
        }
    }
}

#[test]
fn ambiguous_deny_block_does_not_select_another_version() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    fixture.cx.write("provender.hcl", "deny \"acme/net@2.0.0\" {}");

    fixture.install([]).expect_failure(exit_code::USAGE, "is ambiguous");
    assert_eq!(fixture.lock_file(), None);
}

#[test]
fn deny_block_that_would_not_apply_with_the_host_is_accepted() {
    for rules in [
        "deny \"acme/net@9.0.0\" {}\n".to_owned(),
        "deny \"acme/other\" {}\n".to_owned(),
        "deny \"acme/*\" {}\n".to_owned(),
        "deny \"registry.terraform.io/acme/net\" {}\n".to_owned(),
        "deny \"registry.terraform.io/acme/app/any\" {}\n".to_owned(),
        "deny \"acme/net\" {}\n".to_owned() + &allow("registry.example.test/acme/net"),
    ] {
        let outcome = run_for_private_host("lock", &rules).expect_code(0);
        assert!(!outcome.stderr.contains("warning"), "{rules}: {outcome}");
    }
}
