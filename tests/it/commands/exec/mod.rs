//! `provender exec` and its shims, with a script in place of the real tool.

mod added_packages;
mod denied_providers;
mod denied_tags;
mod hidden_downloads;
mod module_check;
mod project_file;
mod stacks;
mod state_providers;
mod terragrunt_tool;
mod tool_change;
mod tool_invocation;
#[cfg(target_os = "linux")]
mod tool_version;
mod unit_of_other_tool;
mod unknown_features;

use std::fs;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};

use provender_test_support::fixtures::basic::{Fixture, required_providers, write_program};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::{Outcome, ProviderSpec, Reply, exit_code};

const PRINT_ARGS: &str = "echo \"$@\"";

/// Has `acme/net` 1.0.0 and 2.0.0 for this platform, and a `terraform` that prints its arguments.
fn fixture() -> Fixture {
    let platform = provender_foundation::address::Platform::current().to_string();
    let net = ProviderSpec::new("acme/net").platforms([platform.as_str()]);
    let fixture = Fixture::with_providers([net.version("1.0.0").version("2.0.0")]);
    write_program(&fixture, "bin/terraform", PRINT_ARGS);
    fixture
}

fn exec(fixture: &Fixture, line: &str) -> Outcome {
    fixture.cx.run(["exec"].into_iter().chain(line.split(' ')))
}

#[test]
fn other_commands_reach_the_tool_with_their_exit_code_and_signal() {
    let fixture = fixture();
    fixture.root([("acme/net", "")]);

    for args in ["plan -var init", "init -help", "-version"] {
        let outcome = exec(&fixture, &format!("-- terraform {args}")).expect_code(0);
        assert_eq!((outcome.stdout.trim(), outcome.stderr.as_str()), (args, ""));
    }
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    fixture.run(["exec", "sh", "-c", "! command -v tofu"]).expect_code(0);

    write_program(&fixture, "bin/terraform", "exit 42");
    exec(&fixture, "terraform init").expect_code(42);

    write_program(&fixture, "bin/terraform", "kill -TERM $$");
    let output = fixture.cx.command(["exec", "terraform", "init"]).output().unwrap();
    assert_eq!(output.status.signal(), Some(15));

    assert!(
        exec(&fixture, "no-such-program")
            .expect_code(exit_code::LOCAL)
            .stderr
            .contains("hint: check the spelling of the command")
    );
}

#[test]
fn flags_of_init_decide_what_is_installed() {
    let mut fixture = fixture();
    let lock = |fixture: &Fixture| fixture.cx.read("app/.terraform.lock.hcl");
    let init = |fixture: &Fixture, flags: &str| {
        exec(fixture, &format!("terraform -chdir=app init {flags}")).expect_code(0)
    };

    fixture.root_in("app", [("acme/net", "1.0.0")]);
    assert!(init(&fixture, "-lockfile=readonly").stderr.starts_with("warning: "));
    assert_eq!(fixture.names("app"), ["main.tf"]);

    let outcome = init(&fixture, "-input=false");
    assert_eq!((&*outcome.stdout, &*outcome.stderr), ("-chdir=app init -input=false\n", ""));

    fixture.root_in("app", [("acme/net", "")]);
    fixture.cx.env("TF_CLI_ARGS_init", "-upgrade");
    init(&fixture, "-upgrade=false");
    assert!(lock(&fixture).contains("\"1.0.0\""));

    assert_eq!(init(&fixture, "-no-color").stdout, "-chdir=app init -no-color -upgrade=false\n");
    assert!(lock(&fixture).contains("\"2.0.0\""));
}

#[test]
fn no_mirror_reaches_the_shim() {
    let mut fixture = fixture();
    fixture.root([("acme/net", "")]);
    fixture.cx.env("PROVENDER_MIRROR", "missing");
    exec(&fixture, "terraform init")
        .expect_failure(exit_code::TOOL_ERROR, "`missing` is not a directory");

    let outcome = exec(&fixture, "--no-mirror terraform init").expect_code(0);

    assert_eq!(outcome.stdout, "init\n");
    assert!(fixture.cx.read(".terraform.lock.hcl").contains("\"2.0.0\""));
}

/// A pull request could add its own programs to a directory of shims in the checkout (promise 1).
#[test]
fn no_directory_of_the_checkout_is_added_to_the_path() {
    let mut fixture = fixture();
    fixture.cx.write(".git/HEAD", "");
    let home = fixture.cx.work_dir().join("home-in-checkout");
    fs::create_dir(&home).unwrap();
    fixture.cx.env("HOME", &home);
    fixture.cx.env("XDG_DATA_HOME", &home);

    let outcome = fixture.run(["exec", "sh", "-c", "echo \"$PATH\""]).expect_code(0);

    assert!(!outcome.stdout.contains("home-in-checkout"), "{outcome}");
}

/// The unit of such a copy is unknown, so its module lock would not apply (promise 4).
#[test]
fn init_in_a_terragrunt_copy_outside_of_its_download_is_refused() {
    let fixture = fixture();
    fixture.cx.write("copy/main.tf", "");
    fixture.cx.write("copy/.terragrunt-module-manifest", "");

    let outcome = exec(&fixture, "terraform -chdir=copy init")
        .expect_failure(exit_code::TOOL_ERROR, "outside of its download");

    assert_eq!(outcome.stdout, "");
}

#[test]
fn from_module_is_copied_first_so_that_the_policy_applies() {
    let fixture = fixture();
    fixture.root_in("template", [("acme/net", "1.0.0")]);
    fixture.cx.write("template/.hidden", "");
    fixture.cx.write(".git/HEAD", "");
    let init = |dir: &str, source: &str| {
        fs::create_dir_all(fixture.cx.work_dir().join(dir).join(".terraform")).unwrap();
        exec(&fixture, &format!("terraform -chdir={dir} init -from-module {source}"))
    };

    let outcome = init("a", "../template").expect_code(0);
    assert_eq!(outcome.stdout, "-chdir=a init -from-module ../template -from-module=\n");
    assert!(fixture.cx.read("a/.terraform.lock.hcl").contains("acme/net"));
    assert!(!fixture.cx.work_dir().join("a/.hidden").exists());

    let template = fixture.cx.read("template/main.tf");
    fixture.cx.write("a/main.tf", "# edited");
    assert_eq!(fixture.cx.read("template/main.tf"), template);

    // The tool refuses a directory that is in use.
    let outcome = init("a", "../template").expect_code(0);
    assert_eq!(outcome.stdout, "-chdir=a init -from-module ../template\n");
    assert_eq!(fixture.cx.read("a/main.tf"), "# edited");

    assert!(
        init("b", "../missing")
            .expect_code(exit_code::TOOL_ERROR)
            .stderr
            .contains("cannot copy module")
    );
    assert_eq!(fs::read_dir(fixture.cx.work_dir().join("b")).unwrap().count(), 1);

    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net\" {{ reason = \"no\" }}\n"));
    let outcome = init("b", "../template").expect_code(exit_code::TOOL_ERROR);
    assert!(outcome.stdout.is_empty() && outcome.stderr.contains("acme/net"), "{outcome}");
}

#[test]
fn from_module_takes_a_directory_of_a_git_repository() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("net");
    write_program(fixture, "bin/terraform", PRINT_ARGS);
    repository.commit([("main.tf", "# top"), ("sub/main.tf", "# sub")], "v1");

    let source = repository.source("//sub?ref=v1");
    exec(fixture, &format!("terraform init -from-module={source}")).expect_code(0);
    assert_eq!(fixture.cx.read("main.tf"), "# sub");
}

#[test]
fn mirror_is_found_from_any_directory_unless_the_call_has_a_plugin_dir() {
    let fixture = fixture();
    for (version, mirror) in [("1.0.0", "mirror"), ("2.0.0", "plugins")] {
        let address = format!("{HOST}/acme/net@{version}");
        fixture.run(["mirror", &address, "--to", mirror]).expect_code(0);
    }

    for (dir, flag, passed, version) in [
        ("a", "-no-color", "-no-color -plugin-dir .terraform/providers", "1.0.0"),
        ("b", "-plugin-dir=../plugins", "-plugin-dir=../plugins", "2.0.0"),
    ] {
        fixture.root_in(dir, [("acme/net", "")]);
        let script = format!("cd {dir} && terraform init {flag}");
        let outcome =
            fixture.run(["exec", "--mirror", "mirror", "sh", "-c", &script]).expect_code(0);
        assert_eq!(outcome.stdout, format!("init {passed}\n"));
        assert!(fixture.cx.read(&format!("{dir}/.terraform.lock.hcl")).contains(version));
    }
}

#[test]
fn unreadable_configuration_is_left_to_the_tool_but_a_denied_version_is_not() {
    let fixture = fixture();
    for text in ["module {", "module \"m\" { source = var.unknown }"] {
        fixture.cx.write("main.tf", text);
        let outcome = exec(&fixture, "terraform init").expect_code(0);
        assert!(outcome.stderr.starts_with("warning: `terraform` installs without"), "{outcome}");
        assert_eq!(outcome.stdout, "init\n");
    }

    fixture.cx.write("main.tf", required_providers([("acme/net", "1.0.0")]));
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net\" {{ reason = \"no\" }}\n"));
    assert_eq!(exec(&fixture, "terraform init").expect_code(exit_code::TOOL_ERROR).stdout, "");
}

#[test]
fn module_lock_of_the_unit_applies_in_its_working_directory() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("net");
    write_program(fixture, "bin/terraform", PRINT_ARGS);
    repository.commit([("main.tf", "# locked")], "v1.0.0");
    let configuration = call("net", &repository.source("?ref=v1.0.0"));
    let working_dir = "unit/.terragrunt-cache/a/b";
    for dir in ["unit", working_dir] {
        fixture.cx.write(&format!("{dir}/main.tf"), &configuration);
        fixture.cx.write(&format!("{dir}/terragrunt.hcl"), "");
    }
    fixture.run(["lock", "-C", "unit"]).expect_code(0);

    repository.commit([("main.tf", "# moved")], "v1.0.0");
    let init = format!("--no-cache -C {working_dir} terraform init -lockfile=readonly");
    assert_eq!(exec(fixture, &init).expect_code(exit_code::TOOL_ERROR).stdout, "");

    exec(fixture, &format!("terraform -chdir={working_dir} get")).expect_code(0);
    assert_eq!(modules.content(working_dir, "net/main.tf"), "# locked");

    fixture.cx.write("unit/.provender.lock.hcl", "<<<<<<<");
    assert_eq!(exec(fixture, &init).expect_code(exit_code::TOOL_ERROR).stdout, "");
}

#[test]
fn variables_of_the_call_select_the_source() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("net");
    write_program(fixture, "bin/tofu", PRINT_ARGS);
    repository.commit([("main.tf", "# one")], "it's");
    let configuration = call("net", &repository.source("?ref=${var.ref}"));
    fixture.cx.write("main.tf", format!("variable \"ref\" {{}}\n{configuration}"));

    assert_eq!(exec(fixture, "tofu init -var ref=it's").expect_code(0).stderr, "");
    assert_eq!(modules.content(".", "net/main.tf"), "# one");
}

#[test]
fn shim_files_work_alone_and_behind_a_wrapper() {
    let mut fixture = fixture();
    fixture.root([("acme/net", "")]);

    exec(&fixture, "--shims .").expect_failure(exit_code::LOCAL, "is not empty");
    for _ in 0..2 {
        exec(&fixture, "--shims files").expect_code(0);
    }

    // Like the shim of a version manager, it runs the next `terraform` on `PATH`.
    let wrapper = "[ -z \"$AGAIN\" ] || exit 9\nAGAIN=1 PATH=${PATH#*:} exec terraform \"$@\"";
    write_program(&fixture, "shims/terraform", wrapper);
    let dirs = ["shims", "place/files", "bin"].map(|dir| fixture.cx.path(dir));
    fixture.cx.env("PATH", std::env::join_paths(dirs).unwrap());

    let outcome = fixture.cx.run_program(&fixture.cx.path("place/files/terraform"), ["init"]);
    assert_eq!(outcome.expect_code(0).stdout, "init\n");
    assert!(fixture.lock_file().is_some());

    let outcome = fixture.cx.run_program(&fixture.cx.path("place/files/tofu"), ["init"]);
    assert!(outcome.expect_code(exit_code::LOCAL).stderr.contains("the real one is not on `PATH`"));
}

#[test]
fn errors_stop_the_tool_if_it_would_ignore_a_restriction() {
    let mut fixture = fixture();
    fixture.run(["mirror", &format!("{HOST}/acme/net"), "--to", "mirror"]).expect_code(0);
    fixture.cx.write("unknown/main.tf", "module \"m\" { source = var.unknown }");
    fixture.cx.write("broken/main.tf", "module {");
    fixture.cx.write("empty/README", "");
    fixture.cx.write("deny.hcl", "deny \"acme/other\" {}\n");
    fixture.root_in("good", [("acme/net", "")]);

    for (option, name) in [
        ("--mirror=mirror", "the mirror"),
        ("--offline", "`--offline`"),
        ("--config=deny.hcl", "the `deny` rules"),
    ] {
        for (dir, flags) in
            [("unknown", ""), ("broken", ""), ("good", "-var a=b;c"), ("good", "dir")]
        {
            fixture.cx.env("TF_CLI_ARGS", flags);
            let outcome = exec(&fixture, &format!("{option} terraform -chdir={dir} init"));

            assert!(outcome.stderr.contains(&format!("would ignore {name}")), "{outcome}");
            assert_eq!(outcome.expect_code(exit_code::TOOL_ERROR).stdout, "");
        }

        fixture.cx.env("TF_CLI_ARGS", "");
        let outcome = exec(&fixture, &format!("{option} terraform -chdir=empty init"));
        assert_eq!(outcome.expect_code(0).stderr, "");
    }
}

#[test]
fn command_in_tf_cli_args_is_recognized() {
    let mut fixture = fixture();
    fixture.root_in("app", [("acme/net", "")]);
    fixture.cx.env("TF_CLI_ARGS", "init");

    exec(&fixture, "terraform -chdir=app -no-color").expect_code(0);

    assert!(fixture.cx.read("app/.terraform.lock.hcl").contains("acme/net"));
}

#[test]
fn module_lock_holds_for_all_options() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("net");
    write_program(fixture, "bin/terraform", PRINT_ARGS);
    repository.commit([("main.tf", "# locked")], "v1");
    fixture.cx.write("main.tf", call("net", &repository.source("?ref=v1")));
    fixture.run(["lock"]).expect_code(0);

    for (given, passed) in [
        ("get -update", "get -update -update=false"),
        ("init -upgrade --", "init -upgrade -upgrade=false --"),
        ("init -upgrade -lockfile=readonly", "init -upgrade -lockfile=readonly -get=false"),
    ] {
        let outcome = exec(fixture, &format!("-- terraform {given}")).expect_code(0);
        assert_eq!(outcome.stdout.trim(), passed);
        assert!(outcome.stderr.contains("lock --upgrade"), "{outcome}");
    }

    repository.commit([("main.tf", "# upgraded")], "v1");
    fixture.run(["lock", "--upgrade"]).expect_code(0);
    let outcome = exec(fixture, "terraform init -get=false").expect_code(0);
    assert!(outcome.stderr.contains("despite `-get=false`"), "{outcome}");
    assert_eq!(modules.content(".", "net/main.tf"), "# upgraded");

    fixture.cx.write("other.tf", "module \"m\" { source = var.unknown }");
    let outcome = exec(fixture, "terraform get -update").expect_code(exit_code::TOOL_ERROR);
    assert!(outcome.stderr.contains("would ignore the module lock"), "{outcome}");
}

#[test]
fn json_option_turns_errors_into_diagnostics() {
    let fixture = fixture();
    fixture.root_in("app", [("acme/net", "")]);

    for project_file in [format!("deny \"{HOST}/acme/net\" {{}}"), "deny {".to_owned()] {
        fixture.cx.write("app/provender.hcl", project_file);
        let outcome =
            exec(&fixture, "terraform -chdir=app init -json").expect_code(exit_code::TOOL_ERROR);

        let line = outcome.stdout.lines().next().unwrap();
        let message: serde_json::Value = serde_json::from_str(line).unwrap();
        assert_eq!(message["type"], "diagnostic");
        assert_eq!(message["diagnostic"]["severity"], "error");
        assert!(line.contains("provender.hcl"), "{outcome}");
    }
}

#[test]
fn failing_tool_gets_its_lock_file_back_unless_it_wrote_one() {
    let fixture = fixture();
    let lock = fixture.cx.work_dir().join(".terraform.lock.hcl");
    fixture.root([("acme/net", "")]);
    write_program(&fixture, "bin/terraform", "exit 3");

    exec(&fixture, "terraform init").expect_code(3);
    assert!(!lock.exists());
    assert_eq!(fixture.names(&format!(".terraform/providers/{HOST}/acme/net/2.0.0")), [""; 0]);

    fixture.cx.write("shared.hcl", "");
    std::os::unix::fs::symlink("shared.hcl", &lock).unwrap();
    exec(&fixture, "terraform init").expect_code(3);
    assert!(lock.is_symlink());

    write_program(
        &fixture,
        "bin/terraform",
        "[ $1 = init ] && echo '# own' >.terraform.lock.hcl; exit 3",
    );
    exec(&fixture, "terraform init").expect_code(3);
    assert_eq!(fixture.cx.read(".terraform.lock.hcl"), "# own\n");
}

#[test]
#[cfg(target_os = "linux")]
fn links_for_init_are_removed_however_it_ends() {
    let fixture = fixture();
    fixture.root([("acme/net", "")]);
    fixture.run(["install"]).expect_code(0);
    let before = fixture.names(".terraform");

    for (ending, code, signal) in
        [("exit 0", Some(0), None), ("exit 3", Some(3), None), ("kill -TERM $$", None, Some(15))]
    {
        let package = format!("\"${{XDG_DATA_DIRS##*:}}\"/terraform/plugins/{HOST}/acme/net/*/*");
        let init = format!("test -d {package} && {ending}");
        provender_test_support::fixtures::basic::write_binary_tool(
            &fixture,
            &[("init", &init), ("version", "")],
        );

        let status = fixture.cx.command(["exec", "terraform", "init"]).output().unwrap().status;
        assert_eq!((status.code(), status.signal()), (code, signal));
        assert_eq!(fixture.names(".terraform"), before);
    }
}

#[test]
fn bypassing_the_shims_causes_a_warning() {
    let mut fixture = fixture();
    let real = fixture.cx.path("bin/terraform");
    let stderr = |fixture: &Fixture, script: &str| {
        fixture.run(["exec", "sh", "-c", &format!("{script}; exit 7")]).expect_code(7).stderr
    };

    let script = format!("terraform -version; '{}' init", real.display());
    let succeeded = fixture.run(["exec", "sh", "-c", &format!("{script}; true")]).expect_code(0);
    assert!(succeeded.stderr.contains("--shims DIR"), "{succeeded}");

    let failed = stderr(&fixture, &script);
    assert!(failed.contains("failed without") && !failed.contains("mise"), "{failed}");

    exec(&fixture, "--shims files").expect_code(0);
    for program in ["terraform", "files/terraform"] {
        fixture.cx.env("TERRAGRUNT_TFPATH", program);
        assert_eq!(stderr(&fixture, "$TERRAGRUNT_TFPATH plan"), "");
    }
}

#[test]
fn tool_in_an_argument_that_may_not_be_run_gets_advice() {
    let fixture = fixture();
    let real = fixture.cx.path("bin/terraform").display().to_string();

    let outcome = fixture.run(["exec", "--", "sh", "-c", "echo $0", &real]).expect_code(0);

    assert_eq!(outcome.stdout, "[TEMP]/bin/terraform\n");
    assert!(outcome.stderr.contains("write `terraform` instead of"), "{outcome}");
}

#[test]
fn command_gets_each_signal_once() {
    // Signals `exec`, then the group, then `exec` again, which forwards in the order of the numbers.
    let script = "
        trap 'echo term; got=1' TERM
        trap 'echo usr1' USR1
        send() { got=; kill -TERM $PPID; while [ -z \"$got\" ] && kill -0 $PPID; do :; done; }
        send; kill -USR1 0; send
        trap - TERM; kill -TERM $$";
    let fixture = fixture();

    let output =
        fixture.cx.command(["exec", "sh", "-c", script]).process_group(0).output().unwrap();

    assert_eq!(String::from_utf8_lossy(&output.stdout), "term\nusr1\nterm\n");
    assert_eq!(output.status.signal(), Some(15));
}

#[test]
fn init_gets_the_locked_commit_of_a_branch_that_has_moved() {
    let modules = ModuleFixture::new();
    write_program(&modules.base, "bin/terraform", PRINT_ARGS);
    let net = modules.repository("net");
    net.commit([("main.tf", "# one")], "v1");
    modules.root("a", [("x", &net.url)]);
    modules.base.run(["-C", "a", "lock", "--no-cache"]).expect_code(0);

    net.commit([("main.tf", "# two")], "v2");
    exec(&modules.base, "terraform -chdir=a init -upgrade").expect_code(0);

    assert_eq!(modules.content("a", "x/main.tf"), "# one");
}

#[test]
fn versioned_program_gets_a_shim() {
    let fixture = fixture();
    fixture.root([("acme/net", "1.0.0")]);
    write_program(&fixture, "bin/tofu1.9.0", "echo old tofu");

    let outcome = fixture.run(["exec", "sh", "-c", "tofu1.9.0 init"]).expect_code(0);

    assert_eq!(outcome.stdout, "old tofu\n");
    assert!(fixture.lock_file().unwrap().contains("tofu init"));
}

#[test]
fn provider_cache_of_terragrunt_is_turned_off() {
    let mut fixture = fixture();
    fixture.cx.env("TG_PROVIDER_CACHE", "1");
    fixture.cx.env("TERRAGRUNT_PROVIDER_CACHE", "1");
    for program in ["bin/terragrunt", "bin/deploy"] {
        write_program(
            &fixture,
            program,
            "echo $TG_PROVIDER_CACHE $TERRAGRUNT_PROVIDER_CACHE \"$@\"",
        );
    }

    for (line, expected) in [
        ("terragrunt run --provider-cache --all plan", "run --all plan"),
        ("terragrunt init -provider-cache=true --terragrunt-provider-cache", "init"),
        ("terragrunt --provider-cache-dir provider-cache", "--provider-cache-dir provider-cache"),
        ("terragrunt exec -- deploy --provider-cache", "exec -- deploy --provider-cache"),
        ("deploy --provider-cache", "--provider-cache"),
    ] {
        assert_eq!(exec(&fixture, &format!("-- {line}")).expect_code(0).stdout.trim(), expected);
    }
}

#[test]
fn response_of_a_provider_cache_gets_an_error_that_terragrunt_shows() {
    let fixture = fixture();
    fixture.root([("acme/net", "1.0.0")]);
    let platform = provender_foundation::address::Platform::current().to_string();
    fixture.registry.route(&paths::download("acme/net", "1.0.0", &platform), Reply::status(423));

    for line in ["terraform init", "--min-age 7d terraform init"] {
        let outcome = exec(&fixture, line).expect_failure(exit_code::TOOL_ERROR, "leave that out");
        assert!(!outcome.stderr.to_lowercase().contains("locked"), "{outcome}");
    }
}
