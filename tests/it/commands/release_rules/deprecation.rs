//! `deprecate` blocks, in the project file of a client, a server and a mirror.

use provender_test_support::TestContext;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::publish::{VPC, expect_error, publisher_context, run_words};
use provender_test_support::serve::MirrorServer;

fn rule(action: &str, releases: &str) -> String {
    format!("{action} \"{releases}\" {{ reason = \"leaks\" }}\n")
}

fn write_call(cx: &TestContext, version: &str) {
    let call = format!("module \"a\" {{\n  source = \"{VPC}\"\n  version = \"{version}\"\n}}\n");
    cx.write("root/main.tf", call);
}

/// A mirror `m` with three versions, and a root module that has locked the first.
fn locked_module() -> TestContext {
    let cx = publisher_context();
    for version in ["1.0.0", "1.1.0", "1.2.0"] {
        run_words(&cx, &format!("publish {VPC}@{version} vpc --mirror m")).expect_code(0);
    }

    write_call(&cx, "1.0.0");
    run_words(&cx, "-C root lock --mirror ../m").expect_code(0);
    cx.write("rules.hcl", rule("deprecate", &format!("{VPC}@!= 1.1.0")));
    cx
}

#[test]
fn server_tells_its_clients_and_upgrade_passes_the_version_over() {
    let mut cx = locked_module();
    let server = MirrorServer::from_command(cx.command(["serve", "m", "--config", "rules.hcl"]));
    assert!(server.get(&format!("-/modules/{VPC}?version=1.0.0")).text().contains("is deprecated"));

    let through_mirror =
        run_words(&cx, &format!("-C root outdated --mirror {}", server.url)).stdout;
    server.configure(&mut cx);
    let outdated = run_words(&cx, "-C root outdated").expect_code(0).stdout;
    assert_eq!(outdated, through_mirror);
    assert!(outdated.contains("1.0.0 is deprecated: leaks"), "{outdated}");
    assert!(outdated.contains("1.2.0 is held back: it is deprecated: leaks"), "{outdated}");

    run_words(&cx, "-C root install --locked").expect_code(0);
    run_words(&cx, "-C root upgrade").expect_code(0);
    assert!(cx.read("root/main.tf").contains("1.1.0"));

    run_words(&cx, &format!("-C root upgrade {VPC}@1.2.0")).expect_code(0);
    assert!(cx.read("root/main.tf").contains("1.2.0"));
}

#[test]
fn stored_deprecation_crosses_an_air_gap_and_ends_with_an_allow_block() {
    let cx = locked_module();
    let is_deprecated = |mirror| {
        let outdated = run_words(&cx, &format!("-C root outdated --mirror ../{mirror}"));
        outdated.expect_code(0).stdout.contains("deprecated")
    };
    run_words(&cx, "mirror copy --from m --to far").expect_code(0);
    run_words(&cx, "mirror receipt receipt.json --mirror far").expect_code(0);

    run_words(&cx, "mirror --to m --config rules.hcl").expect_code(0);
    let digest =
        run_words(&cx, "mirror export news --since receipt.json --mirror m").expect_code(0).stdout;
    run_words(&cx, &format!("mirror import news --mirror far --digest {digest}")).expect_code(0);
    assert!(is_deprecated("far"));

    cx.write("rules.hcl", rule("allow", VPC));
    run_words(&cx, "mirror --to m --config rules.hcl").expect_code(0);
    assert!(!is_deprecated("m"));
}

#[test]
fn provider_list_warns_also_about_a_version_that_is_not_stored() {
    let fixture = Fixture::standard();
    let cx = &fixture.cx;
    cx.write("provender.hcl", rule("deprecate", &format!("{HOST}/acme/net@1.1.0")));
    let server = MirrorServer::from_command(cx.command(["serve", "m", "--upstream", HOST]));

    let list = server.get(&format!("{HOST}/acme/net/versions")).text();
    assert!(list.contains(r#""warnings":["1.1.0 is deprecated: leaks"]"#), "{list}");

    fixture.root([("acme/net", "~> 1.0")]);
    run_words(cx, &format!("upgrade --platform {LINUX}")).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("\"1.0.0\""));
}

#[test]
fn deprecation_needs_a_reason_and_lifts_no_denial() {
    let cx = locked_module();
    let install = "-C root install --mirror ../m";

    cx.write("root/provender.hcl", format!("deprecate \"{VPC}\" {{}}"));
    expect_error(&cx, install, exit_code::USAGE, "needs a `reason`");

    cx.write("root/provender.hcl", rule("deny", VPC) + &rule("deprecate", VPC));
    expect_error(&cx, install, exit_code::NOT_FOUND, "is denied");
}
