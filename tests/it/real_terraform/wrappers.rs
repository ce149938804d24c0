//! Behind a wrapper or a version manager, `exec` gives the results of the tool alone.

use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

use provender_test_support::fixtures::names::{HOST, REAL_PROVIDERS};
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, configuration, current_platform, portable_provider, real_archive,
};
use provender_test_support::module::call;
use provender_test_support::repository::Repository;
use provender_test_support::{TestContext, TestRegistry, programs, symlink, terraform, tree};

/// What a wrapper sets, and the version of `acme/null` that `init` then selects.
const SETTINGS: [(&str, &str, &str); 3] = [
    ("UNRELATED", "1", "1.0.0"),
    ("TF_DATA_DIR", ".terraform-dev", "1.0.0"),
    ("TF_CLI_ARGS_init", "-upgrade", "2.0.0"),
];

/// For each tool and setting, calls `wrap` to put a wrapper into `bin`, and compares `init` and
/// `plan` with and without `exec`. `wrap` returns whether the tool may skip its providers.
fn compare(wrap: impl Fn(&mut RealToolFixture, &str, &str) -> bool) {
    let Some(providers) = programs::from_variable(REAL_PROVIDERS) else { return };
    let archive = real_archive(&providers, "null");

    let tools =
        [terraform::all().into_iter().rfind(|tool| tool.name == "terraform"), terraform::tofu()];
    for tool in tools.into_iter().flatten() {
        let null = portable_provider("acme/null").archive(&current_platform(), archive.clone());
        let registry = TestRegistry::new([null.version("1.0.0").version("2.0.0")]);
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);

        let source = format!("{HOST}/acme/null");
        fixture.root("locked", &[(&source, "1.0.0")]);
        fixture.init("locked");
        let lock =
            fixture.lock("locked").replace("constraints = \"1.0.0\"", "constraints = \">= 1.0.0\"");
        let resource = "resource \"null_resource\" \"a\" { provider = p0 }\n";

        for (name, value, version) in SETTINGS {
            let may_skip = wrap(&mut fixture, name, value);
            let context = &fixture.context;
            let [alone, shim] = ["alone", "shim"].map(|twin| format!("{name}/{twin}"));
            for dir in [&alone, &shim] {
                context.write(
                    &format!("{dir}/main.tf"),
                    configuration(&[(&source, ">= 1.0.0")]) + resource,
                );
                context.write(&format!("{dir}/.terraform.lock.hcl"), &lock);
            }

            let wrapper = context.path(&format!("bin/{}", tool.name));
            for command in ["init", "plan"] {
                context.run_program(&wrapper, [&format!("-chdir={alone}"), command]).expect_code(0);
                let outcome = context.run(["exec", "-C", &shim, tool.name, command]).expect_code(0);

                let has_skipped = outcome.stderr.contains("which matches the lock file");
                assert_eq!(has_skipped, may_skip && command == "init", "{name}: {outcome}");
            }

            assert_eq!(fixture.lock(&shim), fixture.lock(&alone), "{name}");
            assert!(fixture.lock(&shim).contains(&format!("= \"{version}\"")), "{name}");
        }
    }
}

#[test]
fn script_leaves_the_providers_to_the_tool() {
    compare(|fixture, name, value| {
        let RealToolFixture { context, tool } = fixture;
        let script =
            format!("#!/bin/sh\n{name}={value} exec '{}' \"$@\"\n", tool.program.display());
        programs::write_executable(&context.path(&format!("bin/{}", tool.name)), &script);
        false
    });
}

#[test]
fn modules_in_the_data_directory_of_a_wrapper_must_be_the_locked_ones() {
    let registry = TestRegistry::new([]);
    let Some(RealToolFixture { context, tool }) = RealToolFixture::with_registry(&registry) else {
        return;
    };
    let script = |name| {
        format!("#!/bin/sh\nTF_DATA_DIR=.data/{name} exec '{}' \"$@\"\n", tool.program.display())
    };
    programs::write_executable(&context.path("bin/terraform"), &script("dev"));

    let bare = context.path("module.git");
    let url = format!("file://{}", bare.display());
    let module = Repository::create(context.path("module"), bare, &url);
    module.commit([("main.tf", "# locked\n")], "v1");
    let source = module.source("?ref=main");
    context.write("main.tf", format!("module \"a\" {{\n  source = \"{source}\"\n}}\n"));
    context.run(["lock", "--tool", "terraform"]).expect_code(0);

    context.run(["exec", "terraform", "init"]).expect_code(0);
    context.run(["exec", "terraform", "plan"]).expect_code(0);

    // Another environment does not make the shim forget the first.
    programs::write_executable(&context.path("bin/terraform"), &script("prod"));
    context.run(["exec", "terraform", "init"]).expect_code(0);
    context.run(["exec", "terraform", "plan"]).expect_code(0);
    programs::write_executable(&context.path("bin/terraform"), &script("dev"));

    context.write(".data/dev/modules/a/main.tf", "# changed\n");
    let outcome = context.run(["exec", "terraform", "plan"]).expect_failure(1, "changed `main.tf`");
    assert!(outcome.stderr.contains("`.data/dev`"), "{outcome}");

    module.commit([("main.tf", "# moved\n")], "v2");
    fs::remove_dir_all(context.work_dir().join(".data")).unwrap();
    let outcome = context.run(["exec", "terraform", "init"]).expect_code(1);
    assert!(outcome.stderr.contains("it is not the locked"), "{outcome}");
    assert!(outcome.stderr.contains("set that variable before `exec`"), "{outcome}");
    context.run(["exec", "terraform", "plan"]).expect_code(1);
}

/// A root module with the locked call `a`, and a `terraform` that evaluates `$SETTING` before the tool.
fn with_locked_module() -> Option<(TestContext, Repository)> {
    let RealToolFixture { context, tool } = RealToolFixture::without_tls(&TestRegistry::new([]))?;
    let script =
        format!("#!/bin/sh\neval \"$SETTING\"\nexec '{}' \"$@\"\n", tool.program.display());
    programs::write_executable(&context.path("bin/terraform"), &script);

    let bare = context.path("module.git");
    let url = format!("file://{}", bare.display());
    let module = Repository::create(context.path("module"), bare, &url);
    module.commit([("main.tf", "")], "v1");
    context.write("main.tf", call("a", &module.source("?ref=v1")));
    context.run(["lock"]).expect_code(0);
    Some((context, module))
}

const NOT_FOUND: &str = "cannot find the modules that the wrapper has installed";

#[test]
fn modules_that_a_wrapper_has_put_out_of_reach_stop_init_and_plan() {
    let Some((mut context, _)) = with_locked_module() else { return };

    // A directory that an earlier `init` has used says nothing about this one, whatever its date.
    context.env("SETTING", "export TF_DATA_DIR=.near");
    context.run(["exec", "terraform", "init"]).expect_code(0);
    tree::set_modified(&context.work_dir(), SystemTime::now() + Duration::from_hours(1));

    context.env("SETTING", "export TF_DATA_DIR=../elsewhere");
    for command in ["init", "get", "plan"] {
        context.run(["exec", "terraform", command]).expect_failure(1, NOT_FOUND);
    }

    fs::remove_file(context.work_dir().join(".provender.lock.hcl")).unwrap();
    context.run(["exec", "--offline", "terraform", "init"]).expect_failure(1, NOT_FOUND);
    context.run(["exec", "terraform", "init"]).expect_code(0);
    context.run(["lock"]).expect_code(0);

    context.env("TF_DATA_DIR", "../elsewhere");
    for command in ["init", "plan"] {
        context.run(["exec", "terraform", command]).expect_code(0);
    }
}

#[test]
fn wrapper_passes_if_nothing_is_out_of_reach() {
    let Some((mut context, _)) = with_locked_module() else { return };
    let fixture = "{\"Modules\":[]}";
    context.write("fixture/modules/modules.json", fixture);

    // The second directory exists before the shim has seen it.
    context.env("SETTING", "export TF_DATA_DIR=$PWD/.old");
    context.run_program(&context.path("bin/terraform"), ["init"]).expect_code(0);
    for setting in ["", "export TF_DATA_DIR=$PWD/.old"] {
        context.env("SETTING", setting);
        for args in [&["init"][..], &["init"], &["init", "-get=false"], &["plan"]] {
            context.run([&["exec", "terraform"], args].concat()).expect_code(0);
        }
    }
    assert_eq!(context.read("fixture/modules/modules.json"), fixture);

    context.env("SETTING", "export TF_DATA_DIR=../elsewhere");
    let failed = context.run(["exec", "terraform", "init", "-lock-timeout=x"]).expect_code(1);
    assert!(!failed.stderr.contains(NOT_FOUND), "{failed}");

    // This script calls a shim, which sees the variable.
    context.env("SETTING", "");
    let script = "#!/bin/sh\nTF_DATA_DIR=../elsewhere exec terraform \"$@\"\n";
    programs::write_executable(&context.write("../other/terraform", ""), script);
    context.run(["exec", "../other/terraform", "init"]).expect_code(0);

    // The old record stays in `modules.json`.
    context.env("SETTING", "export TF_DATA_DIR=../elsewhere");
    context.write("local/main.tf", "");
    context.write("main.tf", call("b", "./local"));
    context.run(["exec", "terraform", "init"]).expect_code(0);
}

#[test]
fn stale_environment_stops_another_only_if_it_could_run_wrong_code() {
    let Some((mut context, module)) = with_locked_module() else { return };
    let init = |context: &mut TestContext, name: &str| {
        context.env("SETTING", format!("export TF_DATA_DIR=.{name}"));
        context.run(["exec", "terraform", "init"]).expect_code(0);
    };
    init(&mut context, "prod");

    module.commit([("main.tf", "# new\n")], "v2");
    let added = call("a", &module.source("?ref=v1")) + &call("b", &module.source("?ref=v1"));
    for configuration in [added, call("a", &module.source("?ref=v2"))] {
        context.write("main.tf", configuration);
        context.run(["lock"]).expect_code(0);
        init(&mut context, "dev");
        context.run(["exec", "terraform", "plan"]).expect_code(0);
    }

    init(&mut context, "prod");
    init(&mut context, "dev");
    context.write(".prod/modules/a/main.tf", "# changed\n");
    context.run(["exec", "terraform", "plan"]).expect_failure(1, "TF_DATA_DIR=.prod");

    context.env("TF_DATA_DIR", ".prod");
    context.run(["install"]).expect_code(0);
    context.env_remove("TF_DATA_DIR");
    context.run(["exec", "terraform", "plan"]).expect_code(0);
}

#[test]
fn mise_keeps_the_shortcut_unless_it_changes_a_setting() {
    let Some(mise) = programs::find("mise") else { return };

    compare(|fixture, name, value| {
        let RealToolFixture { context, tool } = fixture;
        let installed = context.path("installed");
        if !installed.exists() {
            install(&tool.program, &installed, tool.name);
            install(&mise, &context.path("bin"), tool.name);
        }

        let plugin = if tool.name == "tofu" { "opentofu" } else { "terraform" };
        let tools = format!("[tools]\n{plugin} = \"path:{}\"\n", installed.display());
        context.write("mise.toml", format!("{tools}[env]\n{name} = \"{value}\"\n"));
        context.env("MISE_TRUSTED_CONFIG_PATHS", context.work_dir());
        context.env("MISE_OFFLINE", "1");
        name == "UNRELATED" && tool.is_tested_with_skipping()
    });
}

fn install(program: &Path, dir: &Path, name: &str) {
    fs::create_dir_all(dir).unwrap();
    symlink(program, dir.join(name)).unwrap();
}
