//! A unit is judged before Terragrunt touches it, and no route or refusal costs its local state.

use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::real_tool::publish_module_version;
use provender_test_support::repository::git;
use provender_test_support::{Outcome, Reply, programs, tree};

use super::terragrunt::unit;
use super::terragrunt_mirror::{Origins, deny_in_mirror, module, repository};

const HOOK: &str = "  before_hook \"h\" {\n    commands = [\"init\", \"plan\"]\n    execute = [\"sh\", \"run.sh\"]\n  }\n";

fn exec(origins: &Origins, line: &str) -> Outcome {
    origins.context().run(["exec"].into_iter().chain(line.split(' ')))
}

/// A script that logs `name` and the credentials that it gets.
fn script(origins: &Origins, name: &str) -> String {
    format!("echo {name}$ROLE >>'{}'\n", origins.context().path("ran").display())
}

/// The distinct lines that scripts have logged since the last call.
fn take_log(origins: &Origins) -> Vec<String> {
    let file = origins.context().path("ran");
    let text = fs::read_to_string(&file).unwrap_or_default();
    fs::write(file, "").unwrap();

    let mut lines: Vec<_> = text.lines().map(str::to_owned).collect();
    lines.sort();
    lines.dedup();
    lines
}

fn deny(origins: &Origins, pattern: &str) {
    origins
        .context()
        .write("provender.hcl", format!("deny \"{pattern}\" {{ reason = \"bad\" }}\n"));
}

/// The units `good` and `bad`, whose hooks run a script of their sources. Returns the rule for `bad`.
fn write_hooked_units(origins: &Origins) -> String {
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

/// Each unit is applied at `v1`, and then takes one route or meets one refusal.
fn assert_state_survives(options: &str, has_store: bool) {
    let Some(mut origins) = Origins::new() else { return };
    if !has_store {
        origins.live.base.context.env("TG_NO_CAS", "true");
    }
    let release = |tag: &str| origins.modules.commit([("app/main.tf", &module(tag))], tag);
    let rule = |tag: &str| format!("{}/modules@{tag}", origins.git_host.host());
    for tag in ["v2.0.0", "v3.0.0", "v4.0.0", "v5.0.0"] {
        release(tag);
        origins.write_unit(&format!("seed/{tag}"), &origins.git_source(tag), "");
    }
    origins.write_unit("seed/main", &origins.git_source("main"), "");
    origins.write_unit("seed/v1", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);
    deny_in_mirror(&origins, &[&rule("v3.0.0")]);

    let commit = release("v6.0.0");
    let routes =
        ["v2.0.0", "v3.0.0", "v4.0.0", "v5.0.0", "v6.0.0", &commit, "main", "refs/heads/main", ""];
    let write_units = |group: &str, is_moved: bool| {
        for (index, reference) in routes.iter().enumerate() {
            let source = origins.git_source(if is_moved { reference } else { "v1" });
            origins.write_unit(&format!("{group}/{index}"), source.trim_end_matches("?ref="), "");
        }
    };
    for group in ["alone", "shim"] {
        write_units(group, false);
        let line = ["run", "--all", "--working-dir", group, "--", "apply", "-auto-approve"];
        origins.context().run_program(&origins.live.terragrunt, line).expect_code(0);
        write_units(group, true);
    }
    origins.live.base.provender(&["lock", "-r", "-C", "shim"]);
    deny(&origins, &rule("v4.0.0"));
    git(&origins.modules.bare, &["tag", "--force", "v5.0.0", "v1"]);

    let has_state = |dir: &str| {
        tree::names(&origins.context().work_dir().join(dir))
            .iter()
            .any(|name| name.ends_with("app/terraform.tfstate"))
    };
    for (index, reference) in routes.iter().enumerate() {
        let outcome =
            exec(&origins, &format!("{options}-- terragrunt plan --working-dir shim/{index}"));
        if !has_state(&format!("shim/{index}")) {
            let alone = format!("alone/{index}");
            origins
                .context()
                .run_program(&origins.live.terragrunt, ["plan", "--working-dir", &alone]);
            assert!(!has_state(&alone), "{reference}: {outcome}");
        }
        assert!(
            outcome.code == 0 || !["v2.0.0", "v6.0.0", "main"].contains(reference),
            "{outcome}"
        );
    }
}

#[test]
fn state_survives_with_a_mirror() {
    for has_store in [true, false] {
        assert_state_survives("--mirror ../mirror ", has_store);
    }
}

#[test]
fn state_survives_without_a_mirror() {
    for has_store in [true, false] {
        assert_state_survives("", has_store);
    }
}
