//! A problem holds back only the affected dependency; the others are upgraded.

use insta::assert_snapshot;
use provender_test_support::Reply;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{
    Fixture, net_with_minor_versions, required_providers, run_line,
};
use provender_test_support::fixtures::names::{HOST, LINUX, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::{
    constrained_module_call, locks_version, publish_module_releases, run_upgrade,
    start_module_lock, upgrade_as_announced, with_module,
};
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::repository::{git, git_init};

#[test]
fn module_moves_to_its_newest_version_without_an_obstacle() {
    for (text, reason) in [
        (required_providers([("acme/net", ">= 2.0")]), "needs `--major`"),
        (required_providers([("acme/net", "< 1.0")]), "is not available"),
        (required_providers([("acme/gone", "")]), "is not available"),
        (
            "terraform { required_version = \">= 1.6\" }".to_owned(),
            "needs the tool in version `>= 1.6`",
        ),
        (call("inner", &format!("{HOST}/acme/gone/any")), "far.inner"),
        ("module {".to_owned(), "main.tf"),
    ] {
        let fixture = registry_with_remote_module();
        fixture.registry.publish(&net_with_minor_versions().version("2.0.0"));
        let releases = [("1.0.0", ""), ("1.1.0", ""), ("1.2.0", &text), ("1.3.0", &text)];
        publish_module_releases(&fixture, "far", &releases);
        fixture.cx.write(
            "main.tf",
            required_providers([("acme/net", "1.0.0")]) + &constrained_module_call("\"1.0.0\""),
        );
        fixture.cx.write("tool.tf", "terraform { required_version = \"~> 1.5.0\" }");

        let result = upgrade_as_announced(&fixture, &[]);

        let start = "acme/far/any 1.0.0 1.1.0\nacme/net 1.0.0 1.2.0\nheld back: acme/far/any 1.3.0";
        assert!(result.starts_with(start) && result.contains(reason), "{text}\n{result}");
    }
}

#[test]
fn release_without_a_locked_platform_is_held_back() {
    let fixture = Fixture::with_providers([net_with_minor_versions().platforms([LINUX])]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--no-cache", "--platform", "linux_amd64,darwin_arm64"]).expect_code(0);

    assert_snapshot!(upgrade_as_announced(&fixture, &[]), @"
    acme/net 1.0.0 1.1.0
    held back: acme/net 1.2.0 it is not published for `darwin_arm64`
    ");

    fixture.root([("acme/net", "~> 1.1")]);
    fixture
        .run(["lock", "--upgrade", &format!("{HOST}/acme/net"), "--platform", LINUX])
        .expect_code(0);
    assert!(locks_version(&fixture, ".", "1.2.0"));
}

#[test]
fn platform_that_the_locked_release_lacks_too_holds_nothing_back() {
    let fixture = Fixture::with_providers([net_with_minor_versions()]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    fixture.run(["upgrade", "--platform", "linux_amd64,plan9_arm"]).expect_code(0);
    assert!(locks_version(&fixture, ".", "1.2.0"));
}

#[test]
fn unreachable_provider_keeps_its_lock_entry_and_fails_the_command() {
    let fixture = with_module("");
    fixture.root([("acme/net", "1.0.0"), ("acme/dns", "1.0.0")]);
    fixture.run(["lock", "--no-cache", "--platform", LINUX]).expect_code(0);
    fixture.registry.route(&paths::versions("acme/dns"), Reply::status(404));

    run_upgrade(&fixture, &[]).expect_failure(exit_code::NOT_FOUND, "has no provider");

    assert_eq!(
        fixture.cx.read("main.tf"),
        required_providers([("acme/net", "1.2.0"), ("acme/dns", "1.0.0")])
    );
    assert!(locks_version(&fixture, ".", "1.2.0") && locks_version(&fixture, ".", "1.0.0"));
}

#[test]
fn excepted_provider_holds_back_the_module_that_needs_it() {
    let fixture = with_module(">= 1.1");
    let text =
        |net| required_providers([("acme/net", net)]) + &constrained_module_call("\"1.0.0\"");
    fixture.cx.write("main.tf", text("1.0.0"));
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.cx.write("main.tf", text("~> 1.0"));

    let outcome = run_upgrade(&fixture, &["--except", &format!("{HOST}/acme/net")]).expect_code(0);
    assert!(outcome.stderr.contains("which `--except` rules out"), "{outcome}");
    assert_eq!(fixture.cx.read("main.tf"), text("~> 1.0"));

    run_upgrade(&fixture, &["--except", "module.far"]).expect_code(0);
    assert_eq!(fixture.cx.read("main.tf"), text("~> 1.2"));
}

#[test]
fn file_of_a_root_module_outside_the_run_is_not_edited() {
    let fixture = with_module("");
    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("shared/main.tf", constrained_module_call("\"1.0.0\""));
    for dir in ["dev", "prod"] {
        let text = required_providers([("acme/net", "1.0.0")]) + &call("shared", "../shared");
        fixture.cx.write(&format!("{dir}/main.tf"), text);
        fixture.backend_in(dir);
    }
    start_module_lock(&fixture, "dev");

    for options in [&["-C", "dev"][..], &["--recursive", "--exclude", "prod"]] {
        let result = upgrade_as_announced(&fixture, options);
        assert!(result.contains("module `prod`; repeat the command"), "{result}");
        assert_eq!(fixture.cx.read("shared/main.tf"), constrained_module_call("\"1.0.0\""));
        assert!(locks_version(&fixture, "dev", "1.2.0"));
    }

    fixture.cx.write("prod/.terraform.lock.hcl", "invalid {");
    run_upgrade(&fixture, &["--recursive"])
        .expect_failure(exit_code::LOCAL, "cannot use the lock file `prod/");
    assert_eq!(fixture.cx.read("shared/main.tf"), constrained_module_call("\"1.0.0\""));

    fixture.cx.write("prod/.terraform.lock.hcl", "");
    start_module_lock(&fixture, "prod");
    upgrade_as_announced(&fixture, &["--recursive"]);
    assert_eq!(fixture.cx.read("shared/main.tf"), constrained_module_call("\"1.1.0\""));
}

#[test]
fn generated_versions_are_named_but_not_edited() {
    let fixture = with_module("");
    let versions = required_providers([("acme/net", "1.0.0")]);
    let arguments =
        format!("path = \"v.tf\"\nif_exists = \"overwrite\"\ncontents = <<E\n{versions}E");
    let files = [
        ("terragrunt.hcl", format!("generate \"v\" {{\n{arguments}\n}}\n")),
        ("v.tf", versions),
        ("main.tf", format!("# Code generated by make.\n{}", constrained_module_call("\"1.0.0\""))),
    ];
    for (path, text) in &files {
        fixture.cx.write(path, text);
    }

    let result = upgrade_as_announced(&fixture, &[]);

    assert!(result.contains("main.tf:4`, because the file is generated"), "{result}");
    assert!(result.contains("terragrunt.hcl`; edit it there"), "{result}");
    for (path, text) in files {
        assert_eq!(fixture.cx.read(path), text);
    }
}

#[test]
fn unreachable_module_limits_providers_by_its_locked_constraints() {
    let fixture = with_module("< 1.2");
    let text =
        |net| required_providers([("acme/net", net)]) + &constrained_module_call("\"1.1.0\"");
    fixture.cx.write("main.tf", text("1.0.0"));
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.registry.route("/v1/modules/acme/far/any/1.1.0/module.zip", Reply::status(404));

    run_upgrade(&fixture, &["--no-cache"])
        .expect_failure(exit_code::NOT_FOUND, "the server answered 404");

    assert_eq!(fixture.cx.read("main.tf"), text("1.1.0"));
    fixture.run(["lock", "--check", "--platform", LINUX]).expect_code(0);
}

#[test]
fn language_block_decides_which_tofu_a_module_needs() {
    let language =
        |text| format!("language {{\n compatible_with {{ opentofu = \"{text}\" }}\n}}\n");
    let required = "terraform { required_version = \">= 1.14\" }\n".to_owned();

    for (tool, text, expected) in [
        ("tofu", language(">= 1.13"), "1.1.0"),
        ("tofu", language(">= 1.12") + &required, "1.2.0"),
        ("tofu", required.clone(), "1.2.0"),
        ("terraform", language(">= 1.13"), "1.2.0"),
    ] {
        let mut fixture = registry_with_remote_module();
        fixture.cx.env("PROVENDER_TOOL", tool);
        publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("1.1.0", ""), ("1.2.0", &text)]);
        fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\"") + &language("~> 1.12.0"));

        let result = upgrade_as_announced(&fixture, &[]);

        assert!(result.starts_with(&format!("acme/far/any 1.0.0 {expected}")), "{text}\n{result}");
    }
}

#[test]
fn hint_of_a_check_selects_the_same_root_modules() {
    let fixture = with_module("");
    for dir in ["app", "legacy"] {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
    }

    for (options, expected) in [
        (
            &["--check", "-r", "--exclude", "leg*"][..],
            "upgrade --recursive --exclude 'leg*' --platform",
        ),
        (&["--check", "--root", "app"], "upgrade --root app --platform"),
    ] {
        let outcome = run_upgrade(&fixture, options).expect_code(exit_code::DIFFERENCE);
        assert!(outcome.stderr.contains(expected), "{outcome}");
    }
}

#[test]
fn provider_that_is_not_named_is_not_downgraded() {
    let dns = format!("{HOST}/acme/dns");

    for lowered in ["1.1.0", "< 1.2"] {
        let fixture = with_module("");
        fixture.root([("acme/net", "1.2.0"), ("acme/dns", "1.0.0")]);
        fixture.run(["lock", "--platform", LINUX]).expect_code(0);
        fixture.root([("acme/net", lowered), ("acme/dns", "1.0.0")]);

        let outcome = run_upgrade(&fixture, &[&dns]).expect_code(exit_code::DIFFERENCE);
        assert!(outcome.stderr.contains("`provender lock --allow-downgrade"), "{outcome}");
        assert!(locks_version(&fixture, ".", "1.2.0"));

        fixture.run(["lock", "--allow-downgrade", "--platform", LINUX]).expect_code(0);
        run_upgrade(&fixture, &[&dns]).expect_code(0);
    }
}

#[test]
fn one_cause_in_several_files_is_one_warning() {
    let fixture = Fixture::standard();
    for dir in ["a", "b", "c"] {
        let versions = required_providers([("acme/net", "1.0.0")]);
        fixture
            .cx
            .write(&format!("{dir}/main.tf"), format!("# Code generated by make.\n{versions}"));
        fixture.backend_in(dir);
    }
    fixture.run(["lock", "--recursive", "--platform", LINUX]).expect_code(0);

    for command in ["upgrade", "outdated"] {
        let count_causes = |more: &str| {
            let outcome =
                run_line(&fixture, &format!("{command} --recursive{more}")).expect_code(0);
            (outcome.stdout + &outcome.stderr).matches("because the file is generated").count()
        };

        assert_eq!([count_causes(""), count_causes(" -v")], [1, 3], "{command}");
    }
}

#[test]
fn file_that_git_ignores_or_that_a_program_manages_is_not_edited() {
    for (gitignore, header, is_edited) in [
        ("main.tf", "", false),
        ("/app/", "", false),
        ("", "# This file is managed by Terraform.\n", false),
        ("*.tf\n!main.tf", "# This file is managed by the platform team.\n", true),
    ] {
        let fixture = with_module("");
        let text = header.to_owned() + &required_providers([("acme/net", "1.0.0")]);
        fixture.cx.write("app/main.tf", &text);
        fixture.cx.write(".gitignore", gitignore);
        git(&fixture.cx.work_dir(), &["init", "--quiet"]);

        let outcome = run_upgrade(&fixture, &["-C", "app"]).expect_code(0);

        assert_eq!(fixture.cx.read("app/main.tf") != text, is_edited, "{gitignore} {header}");
        assert_eq!(locks_version(&fixture, "app", "1.0.0"), !is_edited, "{outcome}");
        assert_eq!(outcome.stderr.contains("cannot edit"), !is_edited, "{outcome}");
    }
}

#[test]
fn root_module_without_a_module_lock_gets_none() {
    let fixture = with_module("");
    fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\""));
    fixture.install([]).expect_code(0);

    fixture.cx.write("main.tf", constrained_module_call("\"< 2.0\""));
    let outcome = run_upgrade(&fixture, &[]).expect_code(0);

    assert!(outcome.stderr.contains("`provender lock`, then this"), "{outcome}");
    assert!(!fixture.cx.work_dir().join(MODULE_LOCK).exists(), "{outcome}");

    fixture.run(["lock", "--modules-only"]).expect_code(0);
    run_upgrade(&fixture, &[]).expect_code(0);
    assert!(fixture.cx.read(MODULE_LOCK).contains("\"1.1.0\""));
}

#[test]
fn major_is_advised_only_if_it_moves_the_version() {
    let net = |constraint| required_providers([("acme/net", constraint)]);
    let local = "module \"s\" { source = \"../shared\" }\n";

    for (own, other, helps) in [
        (net("~> 1.0"), String::new(), true),
        (constrained_module_call("\"1.0.0\""), String::new(), false),
        (local.to_owned(), String::new(), true),
        (local.to_owned(), local.to_owned(), false),
    ] {
        let fixture = registry_with_remote_module().locking_only_linux();
        fixture.registry.publish(&net_with_minor_versions().version("2.0.0"));
        publish_module_releases(&fixture, "far", &[("1.0.0", &net("~> 1.0"))]);
        git_init(&fixture.cx.work_dir());
        fixture.cx.write("shared/main.tf", net("~> 1.0"));
        for (root, text) in [("dev", &own), ("prod", &other)] {
            fixture.backend_in(root);
            fixture.cx.write(&format!("{root}/main.tf"), text);
        }
        fixture.run(["lock", "--root", "dev"]).expect_code(0);

        for command in ["outdated", "upgrade"] {
            let outcome = fixture.run([command, "--root", "dev"]).expect_code(0).to_string();
            assert_eq!(outcome.contains("--major"), helps, "{own}{outcome}");
        }
        fixture.run(["upgrade", "--root", "dev", "--major"]).expect_code(0);
        assert_eq!(locks_version(&fixture, "dev", "2.0.0"), helps, "{own}");
    }
}

#[test]
fn one_reason_has_one_note_with_all_its_packages() {
    let fixture = registry_with_remote_module().locking_only_linux();
    git_init(&fixture.cx.work_dir());
    for name in ["a", "b"] {
        publish_module_releases(&fixture, name, &[("1.0.0", ""), ("1.1.0", "")]);
        let text = constrained_module_call("\"1.0.0\"").replace("far", name);
        fixture.cx.write(&format!("shared/{name}.tf"), text);
    }
    for root in ["dev", "prod"] {
        fixture.backend_in(root);
        fixture.cx.write(&format!("{root}/main.tf"), call("shared", "../shared"));
    }

    assert_snapshot!(fixture.run(["upgrade", "--root", "dev"]).stderr, @"
    note: `registry.example.test/acme/a/any` 1.1.0, `registry.example.test/acme/b/any` 1.1.0 are held back in dev: `shared/a.tf` is also used by the root module `prod` (likewise in 1 more file; `-v` names all); repeat the command with `--recursive` at the top of the repository
    ");
}

#[cfg(unix)]
#[test]
fn shared_file_stays_if_the_search_for_its_other_users_fails() {
    let fixture = registry_with_remote_module().locking_only_linux();
    git_init(&fixture.cx.work_dir());
    publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("1.1.0", "")]);
    fixture.registry.publish(&net_with_minor_versions());
    let pinned = constrained_module_call("\"1.0.0\"");
    fixture.cx.write("shared/main.tf", &pinned);
    fixture.backend_in("dev");
    fixture.cx.write("dev/main.tf", call("shared", "../shared"));
    fixture.cx.write("dev/own.tf", required_providers([("acme/net", "1.0.0")]));
    fixture.cx.write(&format!("{}file", "d/".repeat(130)), "");

    let outcome = fixture.run(["upgrade", "--root", "dev"]).expect_code(0);

    assert!(outcome.stderr.contains("their search has failed"), "{outcome}");
    assert_eq!(fixture.cx.read("shared/main.tf"), pinned);
    assert!(!fixture.cx.read("dev/own.tf").contains("1.0.0"), "{outcome}");
}

#[test]
fn pull_request_lists_what_is_held_back_only_beside_a_change() {
    let fixture = with_module(">= 2.0").locking_only_linux();
    let text = required_providers([("acme/net", "1.0.0")]) + &constrained_module_call("\"1.0.0\"");
    fixture.cx.write("main.tf", text);

    fixture.registry.publish(&net_with_minor_versions().version("1.0.1").version("2.0.0"));
    let patch = fixture.run(["upgrade", "--format", "markdown", "--patch", "--dry-run"]).stdout;
    assert!(patch.contains("far/any` `1.1.0`: it is not a patch release"), "{patch}");

    assert_snapshot!(fixture.run(["upgrade", "--format", "markdown"]).stdout, @"
    | Package | Old | New | Age | Signer | Root modules |
    |---|---|---|---|---|---|
    | `registry.example.test/acme/net` | `1.0.0` | `1.2.0` | 0 days |  | `.` |

    Held back:

    - `registry.example.test/acme/net` `2.0.0`: it is a new major version
    - `registry.example.test/acme/far/any` `1.1.0`: `it requires registry.example.test/acme/net >= 2.0.0, which needs --major`
    ");
    assert_eq!(fixture.run(["upgrade", "--format", "markdown"]).expect_code(0).stdout, "");
}
