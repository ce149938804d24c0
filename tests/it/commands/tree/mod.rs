//! `tree`, and the same explanation for conflicts in `install` and `lock`.

mod conflicts;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_tree::{publish_far, with_module_tree};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::module::call;
use provender_test_support::{ProviderSpec, exit_code, tree};
use serde_json::json;

#[test]
fn fresh_checkout_is_shown_without_changing_it() {
    let fixture = with_module_tree(">= 1.0");
    let before = tree::names(&fixture.cx.work_dir());

    assert_snapshot!(fixture.run(["tree"]), @"
    code: 0
    --- stdout
    .
    ├── provider registry.example.test/acme/net 1.0.0 (>= 1.0.0)
    ├── module a: ./app
    │   └── module far: registry.example.test/acme/far/any 1.0.0 (~> 1.0)
    │       └── provider registry.example.test/acme/net 1.0.0 (< 2.0.0)
    └── module b: ./app (*)

    (*) its dependencies are shown above
    --- stderr
    ");

    assert_snapshot!(fixture.run(["tree", "--format", "mermaid"]), @r##"
    code: 0
    --- stdout
    flowchart LR
      n0[["."]]
      n1(["registry.example.test/acme/net 1.0.0"])
      n2["./app"]
      n3["registry.example.test/acme/far/any 1.0.0"]
      n0 -->|">= 1.0.0"| n1
      n0 --> n2
      n2 -->|"~> 1.0"| n3
      n3 -->|"#60; 2.0.0"| n1
    --- stderr
    "##);

    assert_eq!(tree::names(&fixture.cx.work_dir()), before);
}

#[test]
fn inverted_tree_names_the_constraint_that_holds_a_package_back() {
    let fixture = with_module_tree(">= 1.0");
    let net = format!("{HOST}/acme/net");
    let far = format!("{HOST}/acme/far/any");
    fixture.root_in("other", [("acme/dns", "")]);

    let all = fixture.run(["tree", "--invert", &net, "-v"]).stdout;
    assert!(all.contains("the root module requires `>= 1.0.0`") && !all.contains("-v"), "{all}");

    assert_snapshot!(fixture.run(["tree", "--invert", &net]), @"
    code: 0
    --- stdout
    registry.example.test/acme/net 1.0.0 (newest: 2.0.0)
    ├── module `a.far` from `registry.example.test/acme/far/any` 1.0.0 requires `< 2.0.0` (<package>/versions.tf:3), which excludes 2.0.0
    │   └── module `a` from `./app` requires `~> 1.0` (app/main.tf:3)
    │       └── the root module requires it (main.tf:10)
    └── 2 other requirements (`-v` shows all)
    --- stderr
    ");

    assert_snapshot!(fixture.run(["tree", "--invert", &far, "--recursive"]), @"
    code: 0
    --- stdout
    .: registry.example.test/acme/far/any 1.0.0 (newest: 2.0.0)
    ├── module `a` from `./app` requires `~> 1.0` (app/main.tf:3), which excludes 2.0.0
    │   └── the root module requires it (main.tf:10)
    └── 1 other requirement (`-v` shows all)
    --- stderr
    ");

    let json = fixture.run(["tree", "--invert", &far, "--json"]).expect_code(0).result();
    let expected = json!({
        "kind": "module", "address": far, "key": "a.far", "required_by": "a",
        "constraints": "~> 1.0", "version": "1.0.0", "file": "[TEMP]/place/app/main.tf", "line": 3,
        "newest": "2.0.0", "excludes_newest": true,
    });
    assert_eq!(json["dependencies"][2], expected);

    assert_snapshot!(fixture.run(["tree", "--invert", "acme/typo"]), @"
    code: 12
    --- stdout
    --- stderr
    error: the configuration does not require `acme/typo`

    hint: run `provender tree` to see what it requires
    ");
}

#[test]
fn installed_and_locked_versions_are_shown_without_network() {
    let fixture = with_module_tree(">= 1.0");
    let expected = fixture.run(["tree"]).expect_code(0).stdout;
    fixture.install([]).expect_code(0);
    publish_far(&fixture, &["1.0.0", "1.1.0"]);
    fixture.registry.clear_requests();

    assert_eq!(fixture.run(["tree"]).expect_code(0).stdout, expected);
    assert!(fixture.registry.request_lines().is_empty());

    // The module lock takes precedence, even before its versions are installed.
    fixture.run(["lock", "--upgrade", "--platform", LINUX]).expect_code(0);
    let upgraded = expected.replace("far/any 1.0.0", "far/any 1.1.0");
    assert_ne!(upgraded, expected);
    assert_eq!(fixture.run(["tree", "--offline"]).expect_code(0).stdout, upgraded);
}

#[test]
fn conflict_names_each_constraint_with_its_module_and_line() {
    let fixture = with_module_tree(">= 2.0");
    let locked = fixture.run(["lock", "--platform", LINUX]);
    assert_snapshot!(locked, @"
    code: 12
    --- stdout
    --- stderr
    error: no version of `registry.example.test/acme/net` matches `>= 2.0.0, < 2.0.0`
      the root module requires `>= 2.0.0` (main.tf:3)
      module `a.far` from `registry.example.test/acme/far/any` 1.0.0 requires `< 2.0.0` (<package>/versions.tf:3)

    hint: edit the constraints, or the versions of their modules, so that they agree
    hint: run `provender tree --invert registry.example.test/acme/net` to see all modules that require it
    ");

    let explanation = locked.stderr.split_once("error:").unwrap().1;
    for outcome in [fixture.install([]), fixture.run(["tree"])] {
        assert!(outcome.stderr.contains(explanation), "{outcome}");
    }
}

#[test]
fn locked_version_is_explained_when_a_new_module_excludes_it() {
    let fixture = with_module_tree(">= 1.0");
    let with_modules = fixture.cx.read("main.tf");
    fixture.root([("acme/net", ">= 1.0")]);
    fixture.install([]).expect_code(0);
    fixture.cx.write("main.tf", with_modules);

    assert_snapshot!(fixture.install(["-q"]), @"
    code: 11
    --- stdout
    --- stderr
    error: lock files are out of date
      `registry.example.test/acme/net` 2.0.0 does not match `>= 1.0.0, < 2.0.0`
      the root module requires `>= 1.0.0` (main.tf:3)
      module `a.far` from `registry.example.test/acme/far/any` 1.0.0 requires `< 2.0.0` (<package>/versions.tf:3)

    hint: run `provender lock --allow-downgrade --platform linux_amd64` and commit the result
    ");
}

#[test]
fn depth_limits_both_directions() {
    let fixture = with_module_tree(">= 1.0");
    assert_snapshot!(fixture.run(["tree", "--depth", "1"]).stdout, @"
    .
    ├── provider registry.example.test/acme/net 1.0.0 (>= 1.0.0)
    ├── module a: ./app
    └── module b: ./app
    ");

    let far = format!("{HOST}/acme/far/any");
    assert_snapshot!(fixture.run(["tree", "--invert", &far, "--depth", "1"]).stdout, @"
    registry.example.test/acme/far/any 1.0.0 (newest: 2.0.0)
    ├── module `a` from `./app` requires `~> 1.0` (app/main.tf:3), which excludes 2.0.0
    └── module `b` from `./app` requires `~> 1.0` (app/main.tf:3), which excludes 2.0.0
    ");

    let json = fixture.run(["tree", "--invert", &far, "--depth", "1", "--json"]).result();
    assert_eq!(json["dependencies"].as_array().unwrap().len(), 2);
}

#[test]
fn inverted_tree_groups_equal_root_modules_in_the_order_of_versions() {
    let net = ProviderSpec::new("acme/net").version("1.9.0").version("1.10.0");
    let fixture = Fixture::with_providers([net]);
    for (dir, version) in [("a", "1.10.0"), ("b", "1.9.0"), ("c", "1.10.0")] {
        fixture.root_in(dir, [("acme/net", version)]);
    }

    let outcome = fixture.run(["tree", "--recursive", "--invert", &format!("{HOST}/acme/net")]);
    assert_snapshot!(outcome.stdout, @"
    b: registry.example.test/acme/net 1.9.0 (newest: 1.10.0)
    └── the root module requires `1.9.0` (b/main.tf:3), which excludes 1.10.0

    a, c: registry.example.test/acme/net 1.10.0
    └── the root module requires `1.10.0` (a/main.tf:3 and 1 more)
    ");
}

#[test]
fn inverted_tree_finds_all_callers_of_a_directory() {
    let fixture = Fixture::standard();
    fixture.cx.write("shared/env/main.tf", "");
    fixture.cx.write("shared/app/main.tf", call("env", "../env"));
    fixture.cx.write("envs/dev/main.tf", call("env", "../../shared/env"));
    fixture.cx.write("prod/main.tf", call("app", "../shared/app"));
    fixture.cx.write("unit/terragrunt.hcl", "terraform {\n  source = \"../shared//env\"\n}\n");

    // This caller has the same path, which leads to another directory.
    fixture.cx.write("other/main.tf", call("env", "./shared/env"));
    fixture.cx.write("other/shared/env/main.tf", "");
    for dir in ["envs/dev", "prod", "other"] {
        fixture.backend_in(dir);
    }

    let outcome = fixture.run(["tree", "--recursive", "--invert", "./shared/env"]);
    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    envs/dev: ../../shared/env
    └── the root module requires it (envs/dev/main.tf:2)

    prod: ../env
    └── module `app` from `../shared/app` requires it (shared/app/main.tf:2)
        └── the root module requires it (prod/main.tf:2)

    unit: ./shared/env
    └── the root module requires it (unit/terragrunt.hcl:2)
    --- stderr
    ");
    assert_eq!(
        fixture.run(["tree", "-r", "-i", "shared/env/"]).stdout.lines().count(),
        outcome.stdout.lines().count()
    );

    let outcome = fixture.run(["tree", "--root", "other", "--invert", "./shared/env"]);
    outcome.expect_failure(exit_code::NOT_FOUND, "does not require");
}
