//! A download has no file that only another branch generates.

use std::fs;
use std::path::Path;

use serde_json::Value;
use walkdir::WalkDir;

use provender_test_support::repository::git;
use provender_test_support::{Outcome, Reply};

use super::terragrunt::unit;
use super::terragrunt_gate::exec;
use super::terragrunt_mirror::{Origins, module};

const HOOK: &str =
    "  after_hook \"h\" {\n    commands = [\"apply\"]\n    execute = [\"date\"]\n  }\n";

fn generate(path: &str, rest: &str) -> String {
    let contents = "output \\\"more\\\" { value = \\\"of-branch\\\" }";
    format!(
        "generate \"g\" {{\n  path = \"{path}\"\n  if_exists = \"overwrite\"\n  contents = \"{contents}\"\n{rest}}}\n"
    )
}

/// Plans the locked unit in `dir` with these `hooks` and further `blocks`.
fn plan(origins: &Origins, dir: &str, hooks: &str, blocks: &str) -> Outcome {
    let file = format!("{dir}/terragrunt.hcl");
    if !origins.context().work_dir().join(&file).exists() {
        origins.write_unit(dir, &origins.git_source("v1"), "");
        origins.live.base.provender(&["lock", "--root", dir]);
    }

    origins.context().write(&file, unit(&origins.git_source("v1"), hooks) + blocks);
    exec(origins, &format!("-- terragrunt plan --working-dir {dir}"))
}

#[test]
fn file_of_a_removed_block_is_set_aside_and_that_of_the_source_comes_back() {
    let Some(origins) = Origins::new() else { return };
    let disabled = generate("more.tf", "  disable = true\n");

    for (dir, path, hooks, later) in [
        ("plain", "more.tf", "", ""),
        ("hooked", "more.tf", HOOK, ""),
        ("disabled", "more.tf", HOOK, &disabled),
        ("replaced", "main.tf", "", ""),
        ("replaced-hooked", "main.tf", HOOK, ""),
    ] {
        let branch = plan(&origins, dir, hooks, &generate(path, "")).expect_code(0);
        assert!(branch.stdout.contains("of-branch"), "{branch}");

        for is_first in [true, false] {
            let outcome = plan(&origins, dir, hooks, later).expect_code(0);
            assert!(
                outcome.stdout.contains("from-v1") && !outcome.stdout.contains("of-branch"),
                "{outcome}"
            );
            assert_eq!(outcome.stderr.contains("provender/changed"), is_first, "{outcome}");
        }
    }
}

/// Moves the generated files of the unit in `dir` to the record of its source, as an earlier build kept them.
fn store_like_an_earlier_build(origins: &Origins, dir: &str) {
    let entries = WalkDir::new(origins.context().work_dir().join(dir)).into_iter();
    let mut paths = entries.map(|entry| entry.unwrap().into_path());
    let record =
        paths.find(|path| path.extension() == Some("provender-generated".as_ref())).unwrap();
    let source = record.with_extension("provender-source");
    let read = |path: &Path| serde_json::from_slice::<Value>(&fs::read(path).unwrap()).unwrap();

    let mut earlier = read(&source);
    for (name, digest) in read(&record).as_object().unwrap() {
        earlier["generated"][name.trim_start_matches('/')] = digest.clone();
    }
    fs::write(source, earlier.to_string()).unwrap();
    fs::remove_file(record).unwrap();
}

#[test]
fn blocks_that_an_earlier_build_has_recorded_are_known() {
    let Some(origins) = Origins::new() else { return };
    let early_hook = HOOK.replace("after_hook", "before_hook").replace("apply", "init");
    for (dir, hooks) in [("late", HOOK), ("early", early_hook.as_str())] {
        plan(&origins, dir, hooks, &generate("more.tf", "")).expect_code(0);
        store_like_an_earlier_build(&origins, dir);
    }

    assert_plans_the_source(plan(&origins, "late", HOOK, ""));

    let stopped = plan(&origins, "early", &early_hook, "");
    assert_stops_for(&stopped, "app/more.tf");
    origins.live.follow_download_hint("early", &stopped).expect_code(0);
    assert_plans_the_source(plan(&origins, "early", &early_hook, ""));
}

/// Plans the unit in `dir`, which has no lock file.
fn plan_unlocked(origins: &Origins, dir: &str, text: &str) -> Outcome {
    origins.context().write(&format!("{dir}/terragrunt.hcl"), text);
    exec(origins, &format!("-- terragrunt plan --working-dir {dir}"))
}

#[track_caller]
fn assert_plans_the_source(outcome: Outcome) {
    let outcome = outcome.expect_code(0);
    assert!(outcome.stdout.contains("from-") && !outcome.stdout.contains("of-branch"), "{outcome}");
}

#[track_caller]
fn assert_stops_for(outcome: &Outcome, file: &str) {
    let message = format!("block once wrote `{file}`");
    assert!(outcome.code != 0 && outcome.stderr.contains(&message), "{outcome}");
}

#[test]
fn unpinned_source_gets_no_file_back() {
    let Some(origins) = Origins::new() else { return };
    origins.context().write("modules/app/main.tf", module("from-v1"));

    for (dir, source) in
        [("local", "../modules//app".to_owned()), ("tag", origins.git_source("v1"))]
    {
        let plan = |blocks: &str| plan_unlocked(&origins, dir, &(unit(&source, "") + blocks));
        plan(&generate("more.tf", "")).expect_code(0);
        assert_plans_the_source(plan(""));

        plan(&generate("main.tf", "")).expect_code(0);
        let stopped = plan("");
        assert_stops_for(&stopped, "app/main.tf");
        let file = origins.live.copied_file(dir, "app/main.tf");
        assert!(origins.context().read(&file).contains("of-branch"));

        origins.live.follow_download_hint(dir, &stopped).expect_code(0);
        assert_plans_the_source(plan(""));

        // This block has left the source's own file alone.
        plan(&generate("main.tf", "").replace("overwrite", "skip")).expect_code(0);
        assert_plans_the_source(plan(""));
    }
}

#[test]
fn source_that_is_down_or_has_moved_is_a_doubt() {
    let Some(origins) = Origins::new() else { return };
    let plan = |dir, reference, blocks: &str| {
        plan_unlocked(&origins, dir, &(unit(&origins.git_source(reference), "") + blocks))
    };
    plan("moved", "main", &generate("main.tf", "")).expect_code(0);
    plan("down", "v1", &generate("more.tf", "")).expect_code(0);

    git(&origins.modules.work, &["mv", "app/main.tf", "app/renamed.tf"]);
    origins.modules.commit([], "v2");
    assert_stops_for(&plan("moved", "main", ""), "app/main.tf");

    origins.git_host.intercept(|_| Some(Reply::status(403)));
    assert_stops_for(&plan("down", "v1", ""), "app/more.tf");
}

#[test]
fn block_or_hook_that_depends_on_a_variable_keeps_its_file() {
    let Some(origins) = Origins::new() else { return };
    let variables = "  extra_arguments \"a\" {\n    commands = [\"plan\"]\n    env_vars = { ROLE = \"ci\" }\n  }\n";

    for (dir, block) in [
        ("disable", generate("more.tf", "  disable = get_env(\"ROLE\", \"\") != \"\"\n")),
        ("path", generate("more${get_env(\"ROLE\", \"\")}.tf", "")),
    ] {
        let outcome = plan(&origins, dir, variables, &block).expect_code(0);
        assert!(outcome.stdout.contains("of-branch"), "{outcome}");
    }

    let hook = "  before_hook \"h\" {\n    commands = [\"plan\", \"init\"]\n    execute = [\"date\"]\n    if = get_env(\"ROLE\", \"\") == \"\"\n  }\n";
    plan(&origins, "hook", "", &generate("more.tf", "")).expect_code(0);
    let hooks = variables.replace("[\"plan\"]", "[\"plan\", \"init\"]") + hook;
    assert_stops_for(&plan(&origins, "hook", &hooks, ""), "app/more.tf");
}

#[test]
fn locked_run_knows_the_blocks_of_an_unlocked_one() {
    let Some(origins) = Origins::new() else { return };
    origins.modules.commit([("README", "")], "v2");
    plan(&origins, "app", "", "").expect_code(0);

    let branch = unit(&origins.git_source("v2"), "") + &generate("more.tf", "");
    plan_unlocked(&origins, "app", &branch).expect_code(0);

    assert_plans_the_source(plan(&origins, "app", "", ""));
}

#[test]
fn nothing_is_set_aside_until_the_whole_unit_is_read() {
    let Some(origins) = Origins::new() else { return };
    let state = origins.context().path("state");
    let backend = |path: &str| {
        format!(
            "remote_state {{\n  backend = \"local\"\n  config = {{ path = \"{}\" }}\n  generate = {{ path = {path}, if_exists = \"overwrite\" }}\n}}\n",
            state.display()
        )
    };
    plan(&origins, "app", "", &(backend("\"backend.tf\"") + &generate("more.tf", "")))
        .expect_code(0);

    let outcome =
        plan(&origins, "app", "", &backend("run_cmd(\"echo\", \"backend.tf\")")).expect_code(0);
    assert!(!outcome.stderr.contains("provender/changed"), "{outcome}");

    let outcome = plan(&origins, "app", "", &backend("\"backend.tf\"")).expect_code(0);
    assert!(
        outcome.stderr.contains("added `app/more.tf`") && !outcome.stderr.contains("backend.tf"),
        "{outcome}"
    );
}

#[test]
fn no_plan_lacks_a_file_that_a_hook_writes_in_place_of_a_block() {
    let Some(origins) = Origins::new() else { return };
    let hook = "  before_hook \"h\" {\n    commands = [\"plan\"]\n    execute = [\"sh\", \"-c\", \"cp -f more.tpl more.tf\"]\n  }\n";
    origins.context().write("app/more.tpl", module("of-hook").replace("origin", "more"));
    plan(&origins, "app", hook, &generate("more.tf", "")).expect_code(0);

    // If Terragrunt runs `init` again, that sets the file aside before the hook writes its own.
    let second = plan(&origins, "app", hook, "");
    if second.code == 0 {
        assert!(second.stdout.contains("of-hook"), "{second}");
    } else {
        assert_stops_for(&second, "app/more.tf");
        origins.live.follow_download_hint("app", &second).expect_code(0);
    }

    assert!(plan(&origins, "app", hook, "").expect_code(0).stdout.contains("of-hook"));
}

#[test]
fn generated_state_stays() {
    let Some(mut origins) = Origins::new() else { return };
    // Terragrunt 1.2 makes a generated file read-only.
    origins.live.base.context.env("TF_CLI_ARGS_plan", "-lock=false");
    let block = "generate \"g\" {\n  path = \"terraform.tfstate\"\n  if_exists = \"skip\"\n  disable_signature = true\n  contents = \"\"\n}\n";
    plan(&origins, "app", "", block).expect_code(0);
    let state =
        origins.context().work_dir().join(origins.live.copied_file("app", "app/terraform.tfstate"));

    plan(&origins, "app", "", "").expect_code(0);

    assert!(fs::exists(state).unwrap());
}

#[test]
fn files_of_a_variables_block_are_no_difference() {
    let Some(mut origins) = Origins::new().filter(|origins| origins.live.is_current()) else {
        return;
    };
    let text = "variable \"x\" {\n  default = \"unset\"\n}\noutput \"x\" {\n  value = var.x\n}\n";
    origins.modules.commit([("app/main.tf", text)], "v1");

    for kind in ["tfvar", "json"] {
        origins.live.base.context.env("TG_EXPERIMENT", "variables-block");
        let block =
            format!("variables {{\n  kind = \"{kind}\"\n  inputs = {{ x = \"of-block\" }}\n}}\n");
        assert!(plan(&origins, kind, "", &block).expect_code(0).stdout.contains("of-block"));

        origins.live.base.context.env_remove("TG_EXPERIMENT");
        assert!(plan(&origins, kind, "", "").expect_code(0).stdout.contains("unset"));
    }
}
