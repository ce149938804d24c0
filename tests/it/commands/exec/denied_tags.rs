//! `exec` stops a saved plan and a Terragrunt unit that use a denied git tag.

use std::fs;

use crate::commands::release_rules::git_tags::{deny, pin, vpc};

#[test]
fn saved_plan_needs_no_tags_but_a_certain_denial_stops_it() {
    use provender_test_support::fixtures::basic::{run_line, write_program};

    let (mut modules, repository, [.., commit]) = vpc();
    write_program(&modules.base, "bin/terraform", "true");
    pin(&modules, &repository, &commit, "");
    modules.base.run(["lock"]).expect_code(0);
    modules.install(".", []).expect_code(0);
    modules.base.cx.write("tfplan", "");

    fs::remove_dir_all(&repository.bare).unwrap();
    let cache = modules.base.cx.path("other-cache");
    modules.base.cx.env("PROVENDER_CACHE_DIR", cache);
    deny(&modules, "1.1.0");

    let doubt = "cannot tell whether";
    run_line(&modules.base, "exec -- terraform plan").expect_failure(1, doubt);
    let applied = run_line(&modules.base, "exec -- terraform apply tfplan").expect_code(0);
    assert!(applied.stderr.contains(doubt), "{applied}");

    modules.base.cx.write("provender.hcl", "deny \"localhost/acme/vpc\" {}");
    run_line(&modules.base, "exec -- terraform apply tfplan").expect_failure(1, "is denied");
}

#[test]
fn terragrunt_stops_before_it_downloads_a_denied_unit() {
    use provender_test_support::fixtures::basic::{run_line, write_program};
    use provender_test_support::fixtures::terragrunt::unit_with_source;

    let (modules, repository, [_, denied, allowed]) = vpc();
    let script = "eval \"$TG_AUTH_PROVIDER_CMD\" && echo 'the hooks run'";
    write_program(&modules.base, "bin/terragrunt", script);
    deny(&modules, "1.1.0");

    for (reference, arguments, starts) in [
        ("v1.1.0", "plan", false),
        (&denied, "run --log-level debug -- apply", false),
        (&allowed, "plan", true),
        ("v1.1.0", "force-unlock 1", true),
        ("v1.1.0", "run -- state rm test", true),
        ("v1.1.0", "output plan", true),
    ] {
        let unit = unit_with_source(&repository.source(&format!("?ref={reference}")));
        modules.base.cx.write("unit/terragrunt.hcl", unit);

        let outcome = run_line(&modules.base, &format!("exec -C unit -- terragrunt {arguments}"));
        assert_eq!(outcome.stdout.contains("the hooks run"), starts, "{arguments}: {outcome}");
        assert_eq!(outcome.stderr.contains("v1.1.0 is denied"), !starts, "{arguments}: {outcome}");
        assert_eq!(outcome.code, i32::from(!starts), "{arguments}: {outcome}");
    }
}
