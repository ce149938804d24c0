//! A unit is judged before Terragrunt touches it.

use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::real_tool::publish_module_version;
use provender_test_support::repository::{git, smart_http_reply};
use provender_test_support::{Outcome, Reply, programs};

use super::terragrunt::unit;
use super::terragrunt_mirror::{Origins, TFR_SOURCE, deny_in_mirror, module, repository};

const HOOK: &str = "  before_hook \"h\" {\n    commands = [\"init\", \"plan\"]\n    execute = [\"sh\", \"run.sh\"]\n  }\n";

pub(super) fn exec(origins: &Origins, line: &str) -> Outcome {
    origins.context().run(["exec"].into_iter().chain(line.split(' ')))
}

/// A script that logs `name` and the credentials that it gets.
fn script(origins: &Origins, name: &str) -> String {
    format!("echo {name}$ROLE >>'{}'\n", origins.context().path("ran").display())
}

/// The distinct lines that scripts have logged since the last call.
pub(super) fn take_log(origins: &Origins) -> Vec<String> {
    let file = origins.context().path("ran");
    let text = fs::read_to_string(&file).unwrap_or_default();
    fs::write(file, "").unwrap();

    let mut lines: Vec<_> = text.lines().map(str::to_owned).collect();
    lines.sort();
    lines.dedup();
    lines
}

pub(super) fn deny(origins: &Origins, pattern: &str) {
    origins
        .context()
        .write("provender.hcl", format!("deny \"{pattern}\" {{ reason = \"bad\" }}\n"));
}

/// The units `good` and `bad`, whose hooks run a script of their sources. Returns the rule for `bad`.
pub(super) fn write_hooked_units(origins: &Origins) -> String {
    for (name, tag) in [("good", "v1.0.0"), ("bad", "v2.0.0")] {
        origins.modules.commit([("app/run.sh", &script(origins, name))], tag);
        origins.write_unit(&format!("live/{name}"), &origins.git_source(tag), HOOK);
    }
    format!("{}/modules@v2.0.0", origins.git_host.host())
}

#[test]
fn denied_unit_stops_only_itself_and_runs_no_hook() {
    let Some(origins) = Origins::new() else { return };
    let rule = write_hooked_units(&origins);
    let block = |name| {
        format!("unit \"{name}\" {{\n  source = \"../live/{name}\"\n  path = \"{name}\"\n}}\n")
    };
    origins.lock_and_mirror(&[]);
    origins.context().write("stack/terragrunt.stack.hcl", block("good") + &block("bad"));

    let assert_only_good_runs = |options: &str| {
        for command in
            ["run --all --working-dir live -- plan", "stack run plan --working-dir stack"]
        {
            let outcome =
                exec(&origins, &format!("{options}-- terragrunt {command}")).expect_code(1);
            assert!(outcome.stderr.contains("is denied: bad"), "{outcome}");
            assert_eq!(take_log(&origins), ["good"], "{outcome}");
        }
        let filtered =
            format!("{options}-- terragrunt run --working-dir live --filter good -- plan");
        exec(&origins, &filtered).expect_code(0);
        origins.live.git(&["clean", "--quiet", "-ffdX"]);
    };

    deny_in_mirror(&origins, &[&rule]);
    assert_only_good_runs("--mirror ../mirror ");
    deny(&origins, &rule);
    assert_only_good_runs("");
}

#[test]
fn command_of_the_team_still_supplies_the_credentials() {
    let Some(mut origins) = Origins::new() else { return };
    deny(&origins, &write_hooked_units(&origins));
    let auth = origins.context().path("bin/auth");
    let answer =
        r#"{"envs": {"ROLE": "-'$1'"}, "cache": {"ttl": 600, "root": "/", "globs": ["**"]}}"#;
    programs::write_executable(&auth, &format!("#!/bin/sh\necho '{answer}'\n"));
    if origins.live.is_current() {
        origins.live.base.context.env("TG_EXPERIMENT", "auth-provider-cache");
    }
    origins.live.base.context.env("TG_AUTH_PROVIDER_CMD", "auth 'variable'");

    for (option, role) in
        [(&[][..], "variable"), (&["--auth-provider-cmd", "auth option"], "option")]
    {
        let line = [&["exec", "-vv", "--", "terragrunt", "run", "--all"], option, &["--", "plan"]];
        let outcome = origins.context().run(line.concat()).expect_code(1);

        assert_eq!(take_log(&origins), [format!("good-{role}")], "{outcome}");
        assert!(!outcome.stderr.contains("ROLE"), "{outcome}");
    }
}

#[test]
fn state_of_a_denied_unit_stays_readable() {
    let Some(origins) = Origins::new() else { return };
    let rule = write_hooked_units(&origins);
    exec(&origins, "-- terragrunt apply -auto-approve --working-dir live/bad").expect_code(0);
    deny(&origins, &rule);
    take_log(&origins);

    for command in ["--no-auto-init -- output", "--no-auto-init -- state pull"] {
        let outcome =
            exec(&origins, &format!("-- terragrunt run --working-dir live/bad {command}"));
        assert!(outcome.expect_code(0).stdout.contains("from-v1"));
    }
    assert_eq!(take_log(&origins), [""; 0]);
}

#[test]
fn release_that_terragrunt_will_take_is_judged() {
    let Some(origins) = Origins::new() else { return };
    origins.modules.commit([("app/run.sh", &script(&origins, "locked"))], "v1.0.0");
    git(&origins.modules.bare, &["tag", "stable", "v1.0.0"]);
    origins.write_unit("moving", &origins.git_source("stable"), HOOK);
    if origins.live.is_current() {
        origins.write_unit(
            "tfr",
            "tfr:///acme/app/any//app",
            &format!("  version = \"~> 1.0\"\n{HOOK}"),
        );
    }
    origins.lock_and_mirror(&[]);

    let denied = script(&origins, "denied");
    origins.modules.commit([("app/run.sh", &denied)], "v2.0.0");
    git(&origins.modules.bare, &["tag", "--force", "stable", "v2.0.0"]);
    publish_module_version(
        &origins.registry,
        "acme/app/any",
        "1.1.0",
        &[archive_file("app/run.sh", &denied)],
    );
    let rules =
        [format!("{}/modules@v2.0.0", origins.git_host.host()), "acme/app/any@1.1.0".into()];
    let rules = rules.map(|rule| format!("deny \"{rule}\" {{ reason = \"bad\" }}\n"));
    origins.context().write("provender.hcl", rules.concat());

    let outcome = exec(&origins, "-- terragrunt run --all -- plan").expect_code(1);

    assert!(outcome.stderr.contains("v2.0.0 is denied"), "{outcome}");
    assert_eq!(outcome.stderr.contains("1.1.0 is denied"), origins.live.is_current(), "{outcome}");
    assert_eq!(take_log(&origins), [""; 0]);
}

#[test]
fn denied_catalog_is_not_generated_and_one_without_git_is_named() {
    let Some(origins) = Origins::new() else { return };
    let template = unit(&origins.git_source("v1"), "");
    let catalog = repository(origins.context(), &origins.git_host, "catalog");
    catalog.commit([("unit/terragrunt.hcl", &template)], "v1.0.0");
    let archive = zip(&[archive_file("terragrunt.hcl", &template)]);
    origins.registry.route("/catalog.zip", Reply::body(archive));

    let sources = [
        ("git", catalog.source("//unit?ref=v1.0.0")),
        ("zip", origins.registry.url("/catalog.zip")),
    ];
    let blocks = sources.map(|(name, source)| {
        format!("unit \"{name}\" {{\n  source = \"{source}\"\n  path = \"{name}\"\n}}\n")
    });
    origins.context().write("terragrunt.stack.hcl", blocks.concat());
    exec(&origins, "-- terragrunt stack generate").expect_code(0);
    origins.live.base.provender(&["lock", "-r"]);

    let warnings = origins.live.base.provender(&["mirror", "-r", "--to", "../mirror"]).stderr;
    assert_eq!(warnings.matches("cannot serve the catalog").count(), 1, "{warnings}");
    assert!(warnings.contains("/catalog.zip` in"), "{warnings}");

    deny(&origins, &format!("{}/catalog", origins.git_host.host()));
    exec(&origins, "-- terragrunt stack run plan").expect_failure(1, "is denied: bad");
}

#[test]
fn credentials_that_are_asked_for_in_two_steps_reach_each_gate() {
    let Some(mut origins) = Origins::new().filter(|origins| origins.live.is_current()) else {
        return;
    };
    deny(&origins, &write_hooked_units(&origins));
    let script = r#"#!/bin/sh
ttl=-1; [ -z "$TG_CTX_AUTH_PROVIDER_CACHE_KEY" ] || ttl=900
echo '{"envs": {"ROLE": "-'$ttl'"}, "cache": {"root": "repo", "globs": ["**"], "ttl": '$ttl'}}'
"#;
    programs::write_executable(&origins.context().path("bin/auth"), script);
    origins.live.base.context.env("TG_EXPERIMENT", "auth-provider-cache");
    origins.live.base.context.env("TG_AUTH_PROVIDER_CMD", "auth");

    let outcome = exec(&origins, "-- terragrunt run --all -- plan").expect_code(1);

    assert_eq!(take_log(&origins), ["good-900"], "{outcome}");
}

#[test]
fn unit_without_a_hook_may_need_the_login_of_the_team() {
    let Some(mut origins) = Origins::new().filter(|origins| origins.live.is_current()) else {
        return;
    };
    let commit = origins.modules.commit([("app/main.tf", &module("pinned"))], "v1.1.0");
    let rule = write_hooked_units(&origins);
    origins.write_unit("plain", &origins.git_source(&commit), "");
    origins.write_unit("hooked", &origins.git_source(&commit), HOOK);
    deny(&origins, &rule);

    let root = origins.context().path("web");
    origins.git_host.intercept(move |request| {
        Some(
            request
                .header("login")
                .map_or(Reply::status(403), |_| smart_http_reply(&root, request)),
        )
    });
    let answer = r#"{"envs": {"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "http.extraHeader", "GIT_CONFIG_VALUE_0": "login: yes"}}"#;
    programs::write_executable(
        &origins.context().path("bin/auth"),
        &format!("#!/bin/sh\necho '{answer}'\n"),
    );
    origins.live.base.context.env("TG_AUTH_PROVIDER_CMD", "auth");

    exec(&origins, "-- terragrunt plan --working-dir hooked")
        .expect_failure(1, "cannot tell whether");
    exec(&origins, "-- terragrunt plan --working-dir plain").expect_code(0);
}

#[test]
fn invalid_project_file_stops_its_unit_before_the_hooks() {
    let Some(origins) = Origins::new() else { return };
    write_hooked_units(&origins);
    exec(&origins, "-- terragrunt apply -auto-approve --working-dir live/bad").expect_code(0);
    origins.context().write("live/bad/provender.hcl", "denny \"a/b\" {}\n");
    take_log(&origins);

    let outcome = exec(&origins, "-- terragrunt run --all -- plan").expect_failure(1, "denny");
    assert_eq!(take_log(&origins), ["good"], "{outcome}");

    let script = ["exec", "--", "sh", "-c", "cd live/bad && terragrunt plan"];
    let outcome = origins.context().run(script);
    assert!(outcome.stderr.contains("denny") && take_log(&origins).is_empty(), "{outcome}");

    let output = "-- terragrunt run --working-dir live/bad --no-auto-init -- output";
    assert!(exec(&origins, output).expect_code(0).stdout.contains("from-v1"));
}

#[test]
fn uncommitted_rules_apply_in_the_worktree_of_a_git_filter() {
    let Some(origins) = Origins::new() else { return };
    let commit = |message| {
        origins.live.git(&["add", "--all"]);
        origins.live.git(&["commit", "--quiet", "-m", message]);
    };
    commit("base");
    let rule = write_hooked_units(&origins);
    origins.live.base.provender(&["lock", "-r"]);
    commit("units");
    origins
        .context()
        .write("live/provender.hcl", format!("deny \"{rule}\" {{ reason = \"bad\" }}\n"));

    let outcome = exec(&origins, "-- terragrunt run --filter [HEAD~1...HEAD] -- plan")
        .expect_failure(1, "is denied: bad");

    assert_eq!(take_log(&origins), ["good"], "{outcome}");
    let hints: Vec<_> = outcome.stderr.lines().filter(|line| line.contains("hint: ")).collect();
    assert!(!hints.is_empty() && !hints.concat().contains("worktree"), "{outcome}");
}

#[test]
fn source_in_the_store_is_judged_as_its_directory_of_the_catalog() {
    let Some(origins) = Origins::new().filter(|origins| origins.live.is_current()) else { return };
    let with_store = "  update_source_with_cas = true\n";
    let block = |kind: &str, source: &str, rest: &str| {
        format!("{kind} \"a\" {{\n  source = \"{source}\"\n  path = \"a\"\n{rest}}}\n")
    };
    let catalog = repository(origins.context(), &origins.git_host, "catalog");
    catalog.commit(
        [
            ("modules/app/main.tf", &*module("planned")),
            ("units/app/terragrunt.hcl", &unit("../..//modules/app", with_store)),
            ("stacks/app/terragrunt.stack.hcl", &block("unit", "../..//units/app", with_store)),
        ],
        "v1.0.0",
    );

    for kind in ["unit", "stack"] {
        let source = catalog.source(&format!("//{kind}s/app?ref=v1.0.0"));
        origins.context().write(&format!("{kind}/terragrunt.stack.hcl"), block(kind, &source, ""));

        for (rule, is_denied) in [
            ("other@1.0.0", false),
            ("catalog//modules/db@1.0.0", false),
            ("catalog//modules/app@1.0.0", true),
        ] {
            deny(&origins, &format!("{}/{rule}", origins.git_host.host()));
            let outcome =
                exec(&origins, &format!("-- terragrunt stack run plan --working-dir {kind}"));

            assert_eq!(outcome.stdout.contains("planned"), !is_denied, "{rule}: {outcome}");
            assert_eq!(outcome.stderr.contains("is denied: bad"), is_denied, "{rule}: {outcome}");
        }
    }
}

#[test]
fn constraint_that_the_mirror_cannot_meet_goes_to_the_origin_but_not_past_a_denial() {
    let Some(origins) = Origins::new().filter(|origins| origins.live.is_current()) else { return };
    let write_unit = |constraint: &str, hook: &str| {
        origins.write_unit(
            "tfr",
            "tfr:///acme/app/any//app",
            &format!("  version = \"{constraint}\"\n{hook}"),
        );
    };
    write_unit("~> 1.0", "");
    origins.lock_and_mirror(&[]);

    let files =
        [archive_file("app/main.tf", ""), archive_file("app/run.sh", &script(&origins, "new"))];
    publish_module_version(&origins.registry, "acme/app/any", "2.0.0", &files);
    write_unit("~> 2.0", HOOK);
    origins.live.base.provender(&["lock", "-r"]);

    let plan = "--mirror ../mirror -- terragrunt plan --working-dir tfr";
    exec(&origins, plan).expect_code(0);
    assert_eq!(take_log(&origins), ["new"]);

    deny_in_mirror(&origins, &["acme/app/any@2.0.0"]);
    exec(&origins, plan).expect_failure(1, "is denied");
    assert_eq!(take_log(&origins), [""; 0]);
}

#[test]
fn gate_works_with_a_release_that_reads_no_quotes() {
    let Some(old) = programs::from_variable("PROVENDER_OLD_TERRAGRUNT") else { return };
    let Some(mut origins) = Origins::new() else { return };
    let rule = write_hooked_units(&origins);
    origins.lock_and_mirror(&[]);
    deny(&origins, &rule);

    let context = &mut origins.live.base.context;
    context.env("TERRAGRUNT_TFPATH", "terraform");
    context.env("TERRAGRUNT_NON_INTERACTIVE", "true");
    context.env("XDG_DATA_HOME", context.path("with space"));
    origins.git_host.intercept(|_| Some(Reply::status(403)));

    let start = format!("--mirror ../mirror -- {}", old.display());
    for (arguments, code, ran) in [
        ("plan --terragrunt-working-dir live/good", 0, &["good"][..]),
        ("plan --terragrunt-working-dir live/bad", 1, &[]),
        ("run-all plan", 1, &["good"]),
    ] {
        let outcome = exec(&origins, &format!("{start} {arguments}")).expect_code(code);
        assert_eq!(take_log(&origins), ran, "{outcome}");
    }
}

#[test]
fn mirror_stops_an_unknown_version_only_for_its_own_rules_and_while_it_responds() {
    let Some(origins) = Origins::new() else { return };
    origins.write_unit("app", TFR_SOURCE, "");
    origins.write_unit("other", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);

    let flag = "feature \"version\" {\n  default = \"1.0.0\"\n}\n";
    let source = TFR_SOURCE.replace("1.0.0", "${feature.version.value}");
    origins.context().write("flagged/terragrunt.hcl", unit(&source, "") + flag);
    let source = origins.git_source("v1") + "${feature.version.value == \"\" ? \"x\" : \"\"}";
    origins.context().write("git/terragrunt.hcl", unit(&source, "") + flag);
    let plan = |dir: &str, mirror: &str| {
        exec(&origins, &format!("--mirror {mirror} -- terragrunt plan --working-dir {dir}"))
    };

    deny_in_mirror(&origins, &["acme/other/any@1.0.0"]);
    plan("flagged", "../mirror").expect_code(0);

    deny_in_mirror(&origins, &["acme/app/any@2.0.0"]);
    let rule = "it may be denied by the rule for `acme/app/any@2.0.0` (in the mirror `";
    plan("flagged", "../mirror").expect_failure(1, rule);
    plan("git", "../mirror").expect_code(0);

    origins.registry.intercept(|_| Some(Reply::status(503)));
    plan("git", &origins.registry.url("/mirror/")).expect_code(0);
}

#[test]
fn run_without_a_shim_gets_a_note_where_it_may_need_no_tool() {
    let Some(origins) = Origins::new() else { return };
    origins.write_unit("app", &origins.git_source("v1"), "");
    let note = "note: Terragrunt did not run `terraform` or `tofu` through a shim";

    // Terragrunt asks for the version, which does not count.
    for (arguments, has_note) in [
        ("run --all --filter ./none -- plan", true),
        ("exec --working-dir app -- true", true),
        ("run --all --filter ./app -- plan", false),
    ] {
        let outcome = exec(&origins, &format!("-- terragrunt {arguments}")).expect_code(0);
        assert_eq!(outcome.stderr.contains(note), has_note, "{outcome}");
        assert!(!outcome.stderr.contains("warning:"), "{outcome}");
    }
}
