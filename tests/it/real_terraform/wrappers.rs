//! Behind a wrapper or a version manager, `exec` gives the results of the tool alone.

use std::fs;
use std::path::Path;

use provender_test_support::fixtures::names::{HOST, REAL_PROVIDERS};
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, configuration, current_platform, portable_provider, real_archive,
};
use provender_test_support::repository::Repository;
use provender_test_support::{TestRegistry, programs, symlink, terraform};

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

#[test]
fn modules_that_a_wrapper_has_put_out_of_reach_get_a_warning() {
    let registry = TestRegistry::new([]);
    let Some(RealToolFixture { context, tool }) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let bare = context.path("module.git");
    let url = format!("file://{}", bare.display());
    let module = Repository::create(context.path("module"), bare, &url);
    module.commit([("main.tf", "")], "v1");
    let source = module.source("?ref=main");
    context.write("main.tf", format!("module \"a\" {{\n  source = \"{source}\"\n}}\n"));
    context.run(["lock", "--tool", "terraform"]).expect_code(0);

    for (setting, option, warns) in [
        ("UNRELATED=1", "-get=true", false),
        ("UNRELATED=1", "-get=false", false),
        ("TF_DATA_DIR=../elsewhere", "-get=true", true),
    ] {
        let script = format!("#!/bin/sh\n{setting} exec '{}' \"$@\"\n", tool.program.display());
        programs::write_executable(&context.path("bin/terraform"), &script);

        let outcome = context.run(["exec", "terraform", "init", option]).expect_code(0);
        assert_eq!(outcome.stderr.contains("so they are not checked"), warns, "{outcome}");
    }

    // Without a call, `init` leaves `modules.json` alone, even if that has old records.
    context.write("main.tf", "locals {}\n");
    let outcome = context.run(["exec", "terraform", "init"]).expect_code(0);
    assert!(!outcome.stderr.contains("so they are not checked"), "{outcome}");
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
