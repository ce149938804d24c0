//! Under `exec`, `init` skips the providers that the shim has checked. Its result must be that of
//! the tool alone.

use std::fs;
use std::os::unix::fs::{FileExt as _, PermissionsExt as _, symlink};
use std::path::Path;

use serde_json::json;

use provender_test_support::fixtures::names::{HOST, REAL_PROVIDERS};
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, RealToolFixture, configuration, current_platform, portable_provider,
    real_archive,
};
use provender_test_support::terraform::RealTool;
use provender_test_support::{Outcome, Reply, TestRegistry, exit_code, programs, terraform, tree};

const LOCK_FILE: &str = ".terraform.lock.hcl";

/// Two copies of a root module that has locked `acme/net` 1.0.0. The tool initializes `alone`, and
/// `exec` the other one, `shim`.
struct Twins<'f> {
    fixture: &'f RealToolFixture,
    dirs: [String; 2],
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Providers {
    Skipped,
    LeftToTool,
}

impl<'f> Twins<'f> {
    fn new(fixture: &'f RealToolFixture, name: &str) -> Self {
        let twins = Self { fixture, dirs: ["alone", "shim"].map(|twin| format!("{name}/{twin}")) };
        twins.write("main.tf", &requirement("net", ">= 1.0"));
        twins.write(LOCK_FILE, &fixture.lock("locked"));
        twins
    }

    fn write(&self, file: &str, text: &str) -> &Self {
        for dir in &self.dirs {
            self.fixture.context.write(&format!("{dir}/{file}"), text);
        }
        self
    }

    fn write_settings(&self, block: &str) -> &Self {
        self.write("settings.tf", &format!("terraform {{\n{block}\n}}\n"))
    }

    /// Runs `init` in both copies, and compares the results. Returns the exit code.
    fn init(&self, flags: &[&str], expected: Providers) -> i32 {
        let RealToolFixture { context, tool } = self.fixture;
        let [alone_dir, shim_dir] = &self.dirs;
        let arguments = [&["init", "-no-color", "-input=false"], flags].concat();

        let alone = self.fixture.terraform(alone_dir, &arguments);
        let shim = context.run([&["exec", "-C", shim_dir, tool.name], &arguments[..]].concat());

        let what = format!("{} in `{shim_dir}`\n{alone}\n{shim}", tool.program.display());
        assert_eq!(shim.code, alone.code, "{what}");
        assert_eq!(self.fixture.lock(shim_dir), self.fixture.lock(alone_dir), "{what}");
        if alone.code == 0 {
            assert_eq!(self.files(shim_dir), self.files(alone_dir), "{what}");
        }
        assert_eq!(
            has_skipped(&shim),
            expected == Providers::Skipped && tool.is_tested_with_skipping(),
            "{what}"
        );
        shim.code
    }

    /// The files in `dir`, with the digests of the providers. A state has a random lineage.
    fn files(&self, dir: &str) -> (Vec<String>, Vec<String>) {
        let dir = self.fixture.context.work_dir().join(dir);
        let providers = dir.join(".terraform/providers");

        // Only the tool writes a manifest without any module, after `-from-module`.
        let mut files = tree::tree(&dir);
        files.retain(|line| {
            !line.contains(".terraform/providers/") && !line.contains("modules.json")
        });

        // The tools may link to a package, and `tofu` leaves an empty lock beside it.
        let mut digests = Vec::new();
        for name in ["net", "dns", "debugged"] {
            let package =
                providers.join(format!("{HOST}/acme/{name}/1.0.0/{}", current_platform()));
            digests.extend(tree::tree_with_digests(&package));
        }
        (files, digests)
    }
}

fn requirement(name: &str, constraints: &str) -> String {
    configuration(&[(&format!("{HOST}/acme/{name}"), constraints)])
}

/// Whether the shim has named `acme/net` in place of the tool.
fn has_skipped(outcome: &Outcome) -> bool {
    let is_named = outcome.stderr.contains(&format!("Using {HOST}/acme/net v1.0.0, which"));
    let is_reused =
        outcome.stdout.contains(&format!("Reusing previous version of {HOST}/acme/net"));
    assert!(!(is_named && is_reused), "{outcome}");
    is_named
}

fn fixture_with_tool(tool: &RealTool, registry: &TestRegistry) -> RealToolFixture {
    let fixture = RealToolFixture::with_tool(tool, registry);
    symlink(&tool.program, fixture.context.path(&format!("bin/{}", tool.name))).unwrap();
    fixture
}

/// Calls `test` for each tool, with a fixture whose root module `locked` has locked `acme/net`.
fn for_each_tool(test: impl Fn(&mut RealToolFixture, &TestRegistry)) {
    for tool in terraform::all() {
        let net = portable_provider("acme/net").version("1.0.0");
        let registry =
            TestRegistry::new([net.clone(), portable_provider("acme/dns").version("1.0.0")]);

        let mut fixture = fixture_with_tool(&tool, &registry);
        fixture.context.write("locked/main.tf", requirement("net", ">= 1.0"));
        fixture.init("locked");

        registry.publish(&net.version("2.0.0"));
        test(&mut fixture, &registry);
    }
}

fn state_with(name: &str) -> serde_json::Value {
    json!({ "version": 4, "serial": 1, "lineage": "a", "resources": [{
        "mode": "managed", "type": format!("{name}_a"), "name": "a",
        "instances": [{ "attributes": {} }],
        "provider": format!("provider[\"{HOST}/acme/{name}\"]"),
    }] })
}

#[test]
fn complete_lock_file_gives_the_result_of_the_tool() {
    for_each_tool(|fixture, registry| {
        let twins = Twins::new(fixture, "plain");
        for flags in [&[][..], &["-lockfile=readonly"], &["-json"], &["-backend=false"]] {
            assert_eq!(twins.init(flags, Providers::Skipped), 0);
        }

        let twins = Twins::new(fixture, "migration");
        twins.write("terraform.tfstate", &state_with("net").to_string());
        twins.write_settings("backend \"local\" { path = \"moved.tfstate\" }");
        assert_eq!(twins.init(&["-force-copy"], Providers::Skipped), 0);
        assert!(fixture.context.read("migration/shim/moved.tfstate").contains("net_a"));

        // The tool still adds a provider that only a remote state needs.
        registry.route("/state", Reply::json(&state_with("dns")));
        let twins = Twins::new(fixture, "remote");
        let address = registry.url("/state");
        twins.write_settings(&format!("backend \"http\" {{ address = \"{address}\" }}"));
        assert_eq!(twins.init(&[], Providers::Skipped), 0);
        assert!(fixture.lock("remote/shim").contains("acme/dns"));
    });
}

#[test]
fn new_lock_file_is_named_once() {
    for_each_tool(|fixture, _| {
        fixture.context.write("new/main.tf", requirement("net", ">= 1.0"));

        for is_new in [true, false] {
            let arguments = ["exec", "-C", "new", fixture.tool.name, "init"];
            let outcome = fixture.context.run(arguments).expect_code(0);

            let is_named = outcome.stderr.contains("The lock file has changed");
            assert_eq!(is_named, is_new && fixture.tool.is_tested_with_skipping(), "{outcome}");
        }
    });
}

#[test]
fn tool_still_checks_a_lock_file_that_may_not_fit() {
    for_each_tool(|fixture, _| {
        let refused = exit_code::TOOL_ERROR;

        let twins = Twins::new(fixture, "excluded");
        twins.write("main.tf", &requirement("net", ">= 2.0"));
        assert_eq!(twins.init(&[], Providers::LeftToTool), refused);

        let twins = Twins::new(fixture, "excluded-by-module");
        twins.write("call.tf", "module \"a\" { source = \"./a\" }\n");
        twins.write("a/main.tf", &requirement("net", "!= 1.0.0"));
        assert_eq!(twins.init(&["-lockfile=readonly"], Providers::LeftToTool), refused);

        let twins = Twins::new(fixture, "not-understood");
        twins.write("future.tf", "future \"a\" {}\n");
        assert_eq!(twins.init(&[], Providers::LeftToTool), refused);

        let providers = ["net", "dns"].map(|name| format!("{HOST}/acme/{name}"));
        fixture.root("both", &[(&providers[0], "1.0.0"), (&providers[1], "")]);
        fixture.init("both");
        let twins = Twins::new(fixture, "unused-entry");
        twins.write(LOCK_FILE, &fixture.lock("both"));
        assert_eq!(twins.init(&["-lockfile=readonly"], Providers::LeftToTool), refused);
    });
}

#[test]
fn provider_is_skipped_only_with_its_h1_in_the_lock_file() {
    for_each_tool(|fixture, _| {
        fixture.context.write("foreign/main.tf", requirement("net", "1.0.0"));
        fixture.provender(&["lock", "-C", "foreign", "--platform", FOREIGN_PLATFORMS[0]]);

        let twins = Twins::new(fixture, "no-h1");
        twins.write("main.tf", &requirement("net", "1.0.0"));
        twins.write(LOCK_FILE, &fixture.lock("foreign"));

        assert_eq!(twins.init(&["-lockfile=readonly"], Providers::LeftToTool), 0);
        assert_eq!(twins.init(&[], Providers::Skipped), 0);
    });
}

#[test]
fn options_that_choose_other_packages_are_left_to_the_tool() {
    for_each_tool(|fixture, _| {
        let twins = Twins::new(fixture, "upgrade");
        twins.write("main.tf", &requirement("net", "< 2.0"));
        twins.write(LOCK_FILE, &fixture.lock("locked").replace(">= 1.0.0", "< 2.0.0"));
        assert_eq!(twins.init(&["-upgrade"], Providers::LeftToTool), 0);

        let plugin_dir = "-plugin-dir=../../locked/.terraform/providers";
        let twins = Twins::new(fixture, "plugin-dir");
        assert_eq!(twins.init(&[plugin_dir], Providers::LeftToTool), 0);

        fixture.context.write("module/main.tf", requirement("net", "1.0.0"));
        let dirs = ["alone", "shim"].map(|twin| format!("from-module/{twin}"));
        for dir in &dirs {
            fs::create_dir_all(fixture.context.work_dir().join(dir)).unwrap();
        }
        let twins = Twins { fixture, dirs };
        assert_eq!(twins.init(&["-from-module=../../module"], Providers::LeftToTool), 0);
    });
}

#[test]
fn backends_that_may_start_a_provider_are_left_to_the_tool() {
    for_each_tool(|fixture, _| {
        let service =
            format!("hostname = \"{HOST}\"\norganization = \"a\"\nworkspaces {{ name = \"b\" }}");
        for (name, block) in [
            ("cloud", format!("cloud {{\n{service}\n}}")),
            ("remote", format!("backend \"remote\" {{\n{service}\n}}")),
            ("store", "state_store \"net_store\" {\nprovider \"p0\" {}\n}".to_owned()),
        ] {
            let twins = Twins::new(fixture, name);
            twins.write_settings(&block).init(&["-backend=false"], Providers::LeftToTool);
        }

        let saved =
            json!({ "version": 3, "backend": { "type": "cloud", "config": {}, "hash": 1 } });
        let twins = Twins::new(fixture, "was-cloud");
        twins.write(".terraform/terraform.tfstate", &saved.to_string());
        twins.init(&["-reconfigure"], Providers::LeftToTool);
    });
}

#[test]
fn provider_that_the_user_runs_is_still_not_installed() {
    for_each_tool(|fixture, _| {
        let entry = json!({
            "Protocol": "grpc", "ProtocolVersion": 5, "Pid": 1, "Test": true,
            "Addr": { "Network": "unix", "String": fixture.context.path("socket") },
        });
        let variable = json!({ format!("{HOST}/acme/debugged"): entry });
        fixture.context.env("TF_REATTACH_PROVIDERS", variable.to_string());

        let twins = Twins::new(fixture, "debugged");
        twins.write("call.tf", "module \"a\" { source = \"./a\" }\n");
        twins.write("a/main.tf", &requirement("debugged", ""));
        assert_eq!(twins.init(&[], Providers::Skipped), 0);
    });
}

/// Changes the last byte of `file`, and keeps its size, mode and time.
fn damage(file: &Path) {
    let metadata = file.metadata().unwrap();
    fs::set_permissions(file, fs::Permissions::from_mode(0o755)).unwrap();

    let opened = fs::File::options().write(true).open(file).unwrap();
    opened.write_all_at(b"!", metadata.len() - 1).unwrap();
    opened.set_modified(metadata.modified().unwrap()).unwrap();
    opened.set_permissions(metadata.permissions()).unwrap();
}

#[test]
fn package_that_has_changed_in_the_cache_never_runs_and_is_repaired() {
    let Some(providers) = programs::from_variable(REAL_PROVIDERS) else { return };
    let null = portable_provider("acme/null").version("1.0.0");
    let archive = real_archive(&providers, "null");
    let registry = TestRegistry::new([null.archive(&current_platform(), archive)]);

    for (tool, link_mode) in terraform::all().iter().zip(["hardlink", "copy"].iter().cycle()) {
        let mut fixture = fixture_with_tool(tool, &registry);
        fixture.context.env("PROVENDER_LINK_MODE", link_mode);
        let exec = |arguments: &[&str]| {
            fixture.context.run([&["exec", "-C", "root", tool.name], arguments].concat())
        };

        let resource = "resource \"null_resource\" \"a\" { provider = p0 }\n";
        fixture.context.write("root/main.tf", requirement("null", "") + resource);
        exec(&["init"]).expect_code(0);

        fs::remove_dir_all(fixture.context.work_dir().join("root/.terraform")).unwrap();
        let unpacked = fixture.context.cache().join("v1/unpacked");
        damage(&unpacked.join(tree::names(&unpacked).last().unwrap()));

        // With a copy, `init` itself may find the damage.
        let mut first = exec(&["init"]);
        if first.code == 0 {
            first = exec(&["plan"]);
        }
        let first = first.expect_code(exit_code::TOOL_ERROR);
        assert!(first.stderr.contains("have changed, so they were removed"), "{first}");

        exec(&["init"]).expect_code(0);
        let plan = exec(&["plan", "-detailed-exitcode"]).expect_code(2);
        assert_eq!(plan.stderr, "");

        // Any other failure removes nothing.
        let failed = exec(&["plan", "-var=unknown=1"]).expect_code(exit_code::TOOL_ERROR);
        assert!(!failed.stderr.contains("removed"), "{failed}");
        exec(&["plan"]).expect_code(0);
    }
}

/// The weekly workflow sets the variable. Anybody else may have a newer tool, which is only slower.
#[test]
fn each_release_is_tested_or_excluded() {
    if std::env::var_os("PROVENDER_REQUIRE_KNOWN_RELEASES").is_none() {
        return;
    }

    for tool in terraform::all_without_tls() {
        let release = format!("{} {:?}", tool.name, tool.version());
        assert!(tool.skipping().is_some(), "decide in `RealTool::skipping` about {release}");
    }
}
