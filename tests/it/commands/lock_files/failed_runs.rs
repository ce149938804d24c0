//! What a failed run leaves in the lock files, also in a change of tool.

use std::fs;

use provender_configuration::lockfile::ProviderLocks;
use provender_foundation::address::{Platform, Tool};
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::names::{
    HOST, LINUX, LOCK_FILE, MACOS, MODULE_LOCK, TERRAFORM_HOST, TOFU_HOST,
};
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::{Fault, Outcome, ProviderSpec, TestRegistry, exit_code};
use serde_json::json;

const DNS: &str = "hashicorp/dns";

const NET: &str = "hashicorp/net";

pub(in crate::commands) const MODULE_DOWNLOAD: &str = "/v1/modules/acme/far/any/1.0.0/download";

/// The old tool, the new tool, and the new tool's registry.
const TOOL_CHANGES: [(&str, &str, &str); 2] =
    [("terraform", "tofu", TOFU_HOST), ("tofu", "terraform", TERRAFORM_HOST)];

/// Two root modules that are locked for `tool` at 1.0.0, and a registry for both tools that also
/// has 1.1.0. `app` requires `dns` and `net`, and calls a module. `other` requires only `dns`.
pub(in crate::commands) fn monorepo(tool: &str) -> Fixture {
    let registry = TestRegistry::builder().service("modules.v1", "/v1/modules/");
    let mut fixture = Fixture::from_builder(registry);
    fixture.cx.config(&host_blocks(&fixture));

    let providers = "provider \"dns\" {}\nprovider \"net\" {}\n";
    fixture.cx.write("app/main.tf", call("far", "acme/far/any") + providers);
    fixture.cx.write("other/main.tf", "provider \"dns\" {}\n");

    publish(&fixture, &["1.0.0"]);
    run(&fixture, &format!("lock --recursive --tool {tool}")).expect_code(0);
    publish(&fixture, &["1.0.0", "1.1.0"]);
    fixture
}

fn host_blocks(fixture: &Fixture) -> String {
    [TERRAFORM_HOST, TOFU_HOST].map(|host| fixture.registry.host_block(host)).concat()
}

fn publish(fixture: &Fixture, versions: &[&str]) {
    for address in [DNS, NET] {
        let provider =
            versions.iter().copied().fold(ProviderSpec::new(address), ProviderSpec::version);
        fixture.registry.publish(&provider);
    }

    let releases: Vec<_> = versions.iter().map(|version| (*version, "")).collect();
    publish_module_releases(fixture, "far", &releases);
}

/// Makes the registry respond with 404 for both versions of the file whose 1.0.0 is at `path`.
pub(in crate::commands) fn remove_from_registry(fixture: &Fixture, path: &str) {
    fixture.registry.fault(path, Fault::status(404));
    fixture.registry.fault(&path.replace("1.0.0", "1.1.0"), Fault::status(404));
}

fn run(fixture: &Fixture, line: &str) -> Outcome {
    run_line(fixture, &format!("{line} --no-cache --platform {LINUX}"))
}

/// The text of both lock files in `dir`.
pub(in crate::commands) fn lock_files(fixture: &Fixture, dir: &str) -> [Option<String>; 2] {
    let dir = fixture.cx.work_dir().join(dir);
    [LOCK_FILE, MODULE_LOCK].map(|name| fs::read_to_string(dir.join(name)).ok())
}

/// The address and the version of each provider that is locked in `dir`.
fn entries(fixture: &Fixture, dir: &str) -> Vec<String> {
    let text = fixture.cx.read(&format!("{dir}/{LOCK_FILE}"));
    let locks = ProviderLocks::parse(&text, Tool::Terraform).unwrap().providers;

    let mut entries: Vec<_> =
        locks.iter().map(|(addr, lock)| format!("{addr} {}", lock.version)).collect();
    entries.sort();
    entries
}

#[test]
fn missing_package_changes_no_lock_file_of_its_root_module() {
    let fixture = monorepo("terraform");
    let before = lock_files(&fixture, "app");
    run(&fixture, &format!("mirror {DNS} --to ../m --platform {MACOS}")).expect_code(0);
    run(&fixture, &format!("mirror {NET} acme/far/any --to ../m")).expect_code(0);

    let outcome =
        run(&fixture, &format!("lock --recursive --upgrade --mirror ../m --platform {MACOS}"))
            .expect_failure(exit_code::NOT_FOUND, MACOS);

    assert_eq!(lock_files(&fixture, "app"), before);
    assert_eq!(entries(&fixture, "other"), [format!("{TERRAFORM_HOST}/{DNS} 1.1.0")]);

    let changes: Vec<_> = outcome.stderr.lines().filter(|line| line.starts_with('~')).collect();
    assert_eq!(changes, [format!("~ {DNS} 1.0.0 -> 1.1.0 ({MACOS}, {LINUX}; in other)")]);
}

#[test]
fn line_of_a_change_names_no_platform_of_a_failed_root_module() {
    let fixture = monorepo("terraform");
    fixture.cx.write("app/provender.hcl", format!("platforms = [\"{LINUX}\", \"{MACOS}\"]\n"));
    fixture.cx.write("other/provender.hcl", format!("platforms = [\"{LINUX}\"]\n"));
    fixture.registry.fault(&paths::archive(NET, "1.1.0", LINUX), Fault::status(400));

    let outcome = run_line(&fixture, "lock --recursive --upgrade").expect_code(exit_code::REMOTE);

    let changes: Vec<_> = outcome.stderr.lines().filter(|line| line.starts_with('~')).collect();
    assert_eq!(changes.len(), 1, "{outcome}");
    assert!(!changes[0].contains(MACOS), "{outcome}");
}

#[test]
fn failed_first_lock_names_every_missing_package_and_writes_nothing() {
    let mut fixture = monorepo("terraform");
    fixture.cx.write("new/main.tf", fixture.cx.read("app/main.tf"));
    fixture.cx.write("new/provender.hcl", format!("platforms = [\"{LINUX}\", \"{MACOS}\"]\n"));
    run(&fixture, &format!("mirror {DNS} {NET} acme/far/any --to m")).expect_code(0);
    fixture.cx.env("PROVENDER_MIRROR", fixture.cx.work_dir().join("m"));

    let outcome = run_line(&fixture, "lock -C new -j1 --json").expect_code(exit_code::NOT_FOUND);

    let errors = outcome.errors().to_string();
    assert!(errors.contains(DNS) && errors.contains(NET), "{outcome}");
    assert_eq!(lock_files(&fixture, "new"), [None, None]);

    // These runs do not request the missing platform.
    for command in ["install", "lock"] {
        run(&fixture, &format!("{command} -C new")).expect_code(0);

        assert_eq!(entries(&fixture, "new").len(), 2, "{command}");
        fs::remove_file(fixture.cx.work_dir().join("new").join(LOCK_FILE)).unwrap();
    }
}

#[test]
fn entry_of_the_other_tool_stays_until_its_counterpart_is_locked() {
    let fixture = monorepo("terraform");

    run(&fixture, "lock hashicorp/net -C app --tool tofu").expect_code(0);

    let net = format!("{TOFU_HOST}/{NET} 1.0.0");
    assert_eq!(entries(&fixture, "app"), [net.clone(), format!("{TERRAFORM_HOST}/{DNS} 1.0.0")]);

    run(&fixture, "lock -C app --tool tofu").expect_code(0);
    assert_eq!(entries(&fixture, "app"), [format!("{TOFU_HOST}/{DNS} 1.0.0"), net]);
}

/// Runs `command` for the other tool while a provider or the module of `app` is missing.
fn assert_tool_changes_completely_or_not_at_all(command: &str) {
    for (old, new, host) in TOOL_CHANGES {
        for missing in [&paths::download(NET, "1.0.0", LINUX), MODULE_DOWNLOAD] {
            let fixture = monorepo(old);
            let line = format!("{command} --recursive --tool {new} --json");
            let has_moved =
                |dir| entries(&fixture, dir).iter().all(|entry| entry.starts_with(host));

            // With a module lock, `install` would stop before it reaches the providers.
            if command == "install" {
                fs::remove_file(fixture.cx.work_dir().join("app").join(MODULE_LOCK)).unwrap();
            }
            let before = lock_files(&fixture, "app");
            remove_from_registry(&fixture, missing);

            let outcome = run(&fixture, &line).expect_code(exit_code::NOT_FOUND);

            assert_eq!(outcome.errors().as_array().unwrap().len(), 1, "{outcome}");
            assert_eq!(lock_files(&fixture, "app"), before, "{line}: {missing}");
            assert!(has_moved("other"), "{line}: {missing}");

            fixture.registry.clear_faults();
            run(&fixture, &line).expect_code(0);
            assert!(has_moved("app"), "{line}: {missing}");
        }
    }
}

#[test]
fn lock_changes_the_tool_completely_or_not_at_all() {
    assert_tool_changes_completely_or_not_at_all("lock");
}

#[test]
fn install_changes_the_tool_completely_or_not_at_all() {
    assert_tool_changes_completely_or_not_at_all("install");
}

#[test]
fn upgrade_changes_the_tool_completely_or_not_at_all() {
    assert_tool_changes_completely_or_not_at_all("upgrade");
}

#[test]
fn upgrade_moves_the_other_providers_only_if_the_tool_stays() {
    let fixture = monorepo("terraform");
    let before = lock_files(&fixture, "app");
    fixture.registry.fault(&paths::versions(NET), Fault::status(404));

    let outcome =
        run(&fixture, "upgrade -C app --tool tofu --json").expect_code(exit_code::NOT_FOUND);
    assert_eq!(outcome.errors().as_array().unwrap().len(), 1, "{outcome}");
    assert_eq!(lock_files(&fixture, "app"), before);

    run(&fixture, "upgrade -C app").expect_code(exit_code::NOT_FOUND);
    let expected =
        [format!("{TERRAFORM_HOST}/{DNS} 1.1.0"), format!("{TERRAFORM_HOST}/{NET} 1.0.0")];
    assert_eq!(entries(&fixture, "app"), expected);
}

#[test]
fn local_state_of_the_old_tool_does_not_hide_a_change_of_tool() {
    let fixture = monorepo("tofu");
    let resources = [DNS, NET].map(|address| {
        let provider = format!("provider[\"{TOFU_HOST}/{address}\"]");
        json!({ "mode": "managed", "type": "a", "name": "b", "provider": provider, "instances": [{}] })
    });
    let state = json!({ "version": 4, "resources": resources });
    fixture.cx.write("app/terraform.tfstate", state.to_string());
    let before = lock_files(&fixture, "app");
    remove_from_registry(&fixture, MODULE_DOWNLOAD);

    run(&fixture, "upgrade -C app --tool terraform").expect_code(exit_code::NOT_FOUND);

    assert_eq!(lock_files(&fixture, "app"), before);
}

#[test]
fn upgrade_fails_only_if_a_plain_mirror_lacks_the_platform_of_this_machine() {
    let own = Platform::current().to_string();
    let other = "plan9_arm";

    for (published, code) in [(other, exit_code::NOT_FOUND), (own.as_str(), 0)] {
        let mut fixture = Fixture::standard();
        let block = fixture.filesystem_mirror("");
        fixture.methods(&block);
        fixture.root([("acme/net", "")]);
        let add_package = |version: &str, platform: &str| {
            let dir = format!("mirror/{HOST}/acme/net/{version}/{platform}");
            fixture.cx.write(&format!("{dir}/terraform-provider-net"), &dir);
        };
        let lock = |more| run_line(&fixture, &format!("lock --platform {own},{other}{more}"));

        // A first lock has nothing to break, so it only warns.
        add_package("1.0.0", other);
        lock("").expect_code(0);
        add_package("1.0.0", &own);
        add_package("1.1.0", published);

        lock(" --upgrade").expect_code(code);

        assert_eq!(fixture.lock_file().unwrap().contains("1.1.0"), code == 0);
    }
}

#[test]
fn error_names_up_to_three_root_modules_and_else_the_option_that_does() {
    let fixture = Fixture::standard();
    let check = |more: &[&str]| {
        let arguments = ["lock", "--check", "--recursive", "--platform", LINUX];
        fixture.cx.run(arguments.iter().chain(more)).expect_code(exit_code::DIFFERENCE).stderr
    };
    let dirs = ["preview", "production", "staging", "test"]
        .map(|name| format!("terraform/environments/{name}"));

    for dir in &dirs[..3] {
        fixture.root_in(dir, [("acme/net", "")]);
    }
    let three = check(&[]);
    fixture.root_in(&dirs[3], [("acme/net", "")]);
    let four = check(&[]);
    let verbose = check(&["-v"]);

    assert!(dirs[..3].iter().all(|dir| three.contains(dir)) && !three.contains("`-v`"), "{three}");
    assert!(four.contains("in 4 root modules (`-v` lists them)"), "{four}");
    assert!(dirs.iter().all(|dir| verbose.contains(&format!("`{dir}`"))), "{verbose}");
}

#[test]
fn source_without_a_value_locks_no_new_provider() {
    for command in ["lock", "install"] {
        let fixture = monorepo("terraform");
        let dynamic = "variable \"dir\" { const = true }\n".to_owned() + &call("m", "./${var.dir}");
        let old_net =
            "terraform {\n  required_providers {\n    net = { version = \"< 1.1\" }\n  }\n}\n";
        fixture.cx.write("other/more.tf", dynamic + "provider \"net\" {}\n");
        fixture.cx.write("other/sub/main.tf", old_net);
        let before = lock_files(&fixture, "other");

        run(&fixture, &format!("{command} -C other")).expect_code(exit_code::NOT_FOUND);
        assert_eq!(lock_files(&fixture, "other"), before, "{command}");

        run(&fixture, &format!("{command} -C other --var dir=sub")).expect_code(0);
        let expected = [DNS, NET].map(|address| format!("{TERRAFORM_HOST}/{address} 1.0.0"));
        assert_eq!(entries(&fixture, "other"), expected, "{command}");
    }
}
