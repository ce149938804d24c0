//! What is locked for a Terragrunt unit is what the real Terragrunt runs.

use std::fs;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
#[cfg(target_os = "linux")]
use std::path::Path;
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

use provender_test_support::archive::{ArchiveEntry, zip};
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, configuration, portable_provider,
};
use provender_test_support::repository::git;
use provender_test_support::terraform::find_terragrunt;
use provender_test_support::{Outcome, Reply, TestRegistry, TestServer, exit_code, symlink, tree};

#[test]
fn lock_file_of_a_unit_is_the_one_that_terragrunt_writes() {
    let net = portable_provider("acme/net").version("1.0.0").version("2.0.0");
    let registry = TestRegistry::new([net, portable_provider("acme/dns").version("2.0.0")]);
    let Some(mut fixture) = RealToolFixture::with_registry(&registry) else { return };
    let Some(terragrunt) = find_terragrunt() else { return };

    fixture.context.env("TG_TF_PATH", &fixture.tool.program);
    let context = &fixture.context;
    fs::create_dir(context.work_dir().join(".git")).unwrap();
    let pins = configuration(&[(&format!("{HOST}/acme/net"), "< 2")]);
    let generate = format!(
        "generate \"pins\" {{\n  path = \"pins.tf\"\n  if_exists = \"overwrite\"\n  contents = <<EOF\n{pins}EOF\n}}\n"
    );
    context.write("root.hcl", generate);
    context.write("modules/app/main.tf", "module \"dns\" {\n  source = \"../dns\"\n}\n");
    fixture.root("modules/dns", &[(&format!("{HOST}/acme/dns"), "~> 2.0")]);
    let unit = "include \"root\" {\n  path = find_in_parent_folders(\"root.hcl\")\n}\nterraform {\n  source = \"../modules//app\"\n}\n";
    for dir in ["ours", "theirs"] {
        context.write(&format!("{dir}/terragrunt.hcl"), unit);
    }
    let run = |dir: &str, command: &[&str]| {
        let arguments = [&["run", "--working-dir", dir, "--"], command].concat();
        context.run_program(&terragrunt, arguments).expect_code(0)
    };

    run("theirs", &["providers", "lock"]);
    fixture.provender(&["lock", "-C", "ours"]);
    assert_eq!(fixture.lock("ours"), fixture.lock("theirs"));
    run("ours", &["init", "-lockfile=readonly"]);
    let listed = fixture.provender(&["list", "-C", "ours", "--json"]).stdout;
    assert_eq!(listed.matches("\"1.0.0\"").count(), 2, "locked and installed: {listed}");
    fixture.provender(&["verify", "-C", "ours"]);
}

/// A repository in which Terragrunt runs behind `exec`, and a catalog in git beside it.
pub(super) struct Live {
    pub(super) base: RealToolFixture,
    pub(super) terragrunt: PathBuf,
    catalog: PathBuf,
}

impl Live {
    pub(super) fn new(registry: &TestRegistry) -> Option<Self> {
        let mut fixture = RealToolFixture::with_registry(registry)?;
        let terragrunt = find_terragrunt()?;
        symlink(&fixture.tool.program, fixture.context.path("bin/terraform")).unwrap();
        fixture.context.env("TG_TF_PATH", "terraform");
        fixture.context.env("TG_NON_INTERACTIVE", "true");
        fixture.context.env("TG_NO_COLOR", "true");
        fixture.context.write(".gitignore", ".terragrunt-*\n");

        let catalog = fixture.context.path("catalog");
        let live = Self { base: fixture, terragrunt, catalog };
        live.git(&["init", "--quiet", "."]);
        live.git(&["init", "--quiet", "--initial-branch=main", "../catalog"]);
        Some(live)
    }

    pub(super) fn git(&self, arguments: &[&str]) {
        git(&self.base.context.work_dir(), arguments);
    }

    /// Commits a module that requires `acme/net`, and a unit with that module at `reference`.
    fn release(&self, tag: &str, constraint: &str, reference: &str) {
        let context = &self.base.context;
        let module = configuration(&[(&format!("{HOST}/acme/net"), constraint)]);
        context.write("../catalog/module/main.tf", format!("# {tag}\n{module}"));
        context
            .write("../catalog/unit/terragrunt.hcl", unit(&self.source("module", reference), ""));

        self.git(&["-C", "../catalog", "add", "."]);
        self.git(&["-C", "../catalog", "commit", "--quiet", "-m", tag]);
        self.git(&["-C", "../catalog", "tag", tag]);
    }

    pub(super) fn source(&self, dir: &str, reference: &str) -> String {
        format!("git::file://{}//{dir}?ref={reference}", self.catalog.display())
    }

    /// Writes the stack for a release of the catalog, and generates it from scratch.
    fn generate(&self, tag: &str) {
        let source = self.source("unit", tag);
        let stack = format!("unit \"app\" {{\n  source = \"{source}\"\n  path = \"app\"\n}}\n");
        self.base.context.write("terragrunt.stack.hcl", stack);

        for command in ["clean", "generate"] {
            self.base.context.run_program(&self.terragrunt, ["stack", command]).expect_code(0);
        }
    }

    pub(super) fn exec(&self, dir: &str, arguments: &str) -> Outcome {
        let terragrunt = self.terragrunt.to_str().unwrap();
        let start = ["exec", "--", terragrunt, "run", "--working-dir", dir];
        self.base.context.run(start.into_iter().chain(arguments.split(' ')))
    }

    /// Runs the `rm` command in the hint of `stopped`, and then `init` in the unit `dir`.
    #[cfg(target_os = "linux")]
    pub(super) fn follow_download_hint(&self, dir: &str, stopped: &Outcome) -> Outcome {
        let context = &self.base.context;
        let command = stopped.stderr.split('`').find(|text| text.starts_with("rm -f "));
        let command = command.unwrap_or_else(|| panic!("no hint to follow: {stopped}"));

        let command = command.replace("[TEMP]/", &context.path("").display().to_string());
        context
            .run_program(Path::new("/bin/sh"), ["-c", &format!("/bin/{command}")])
            .expect_code(0);
        self.exec(dir, "-- init")
    }

    /// Whether Terragrunt says that it is 1.2 or newer. Some builds name no version.
    pub(super) fn is_current(&self) -> bool {
        let version = self.base.context.run_program(&self.terragrunt, ["--version"]).stdout;
        let numbers = version.split(|c: char| !c.is_ascii_digit()).flat_map(str::parse::<u32>);
        numbers.ge([1, 2])
    }

    /// Gives all files the same date for an even `seed`, and else random ones.
    pub(super) fn reset_dates(&self, seed: usize) {
        let top = self.base.context.work_dir();
        let names = tree::names(&top).into_iter().filter(|name| !name.starts_with(".git/"));

        for path in names.map(|name| top.join(name)).filter(|path| !path.is_symlink()) {
            let random = BuildHasherDefault::<DefaultHasher>::default()
                .hash_one((seed, path.strip_prefix(&top).unwrap()));
            let seconds =
                1_000_000_000 + if seed.is_multiple_of(2) { 0 } else { random % 1_000_000_000 };
            let file = fs::File::open(path).unwrap();
            file.set_modified(UNIX_EPOCH + Duration::from_secs(seconds)).unwrap();
        }
    }

    /// The path of the file `name` in the only working copy below `dir`.
    pub(super) fn copied_file(&self, dir: &str, name: &str) -> String {
        let names = tree::names(&self.base.context.work_dir().join(dir));
        format!("{dir}/{}", names.iter().find(|path| path.ends_with(name)).unwrap())
    }

    /// Replaces that file as an editor does. Terragrunt 1.1 hard-links equal files to its store, so
    /// a write in place would change all of them.
    fn replace_copied_file(&self, dir: &str, name: &str, text: &str) {
        let path = self.base.context.work_dir().join(self.copied_file(dir, name));
        fs::remove_file(&path).unwrap();
        fs::write(path, text).unwrap();
    }

    /// Runs `init`, and returns the versions of `acme/net` in the unit's working copies.
    fn running_versions(&self, dir: &str) -> Vec<String> {
        let outcome = self.exec(dir, "-- init").expect_code(0);
        assert!(!outcome.stderr.contains("not compared"), "{outcome}");

        let names = tree::names(&self.base.context.work_dir().join(dir));
        let paths = names.iter().filter_map(|name| name.split_once("/acme/net/"));
        let mut versions: Vec<_> =
            paths.filter_map(|(_, path)| Some(path.split_once('/')?.0.to_owned())).collect();
        versions.dedup();
        versions
    }
}

pub(super) fn unit(source: &str, hooks: &str) -> String {
    format!("terraform {{\n  source = \"{source}\"\n{hooks}}}\n")
}

/// Serves `files` in the directory `app` of `/module.zip`.
fn publish_archive(registry: &TestRegistry, files: &[(&str, &str)]) {
    let entries = files.iter().map(|&(name, text)| ArchiveEntry {
        name: format!("app/{name}"),
        mode: 0o644,
        content: text.into(),
    });
    registry.route("/module.zip", Reply::body(zip(&entries.collect::<Vec<_>>())));
}

#[track_caller]
pub(super) fn assert_is_stopped(outcome: &Outcome) {
    assert!(outcome.code != 0 && outcome.stderr.contains("downloaded another source"), "{outcome}");
}

#[test]
fn stack_runs_the_locked_versions_after_each_step() {
    const UNIT: &str = ".terragrunt-stack/app";
    let net = portable_provider("acme/net").version("1.0.0");
    let registry = TestRegistry::new([net.clone()]);
    let Some(live) = Live::new(&registry) else { return };
    let lock = |arguments: &[&str]| live.base.provender(&[&["lock", "-r"], arguments].concat());

    live.release("v1", ">= 1.0.0", "v1");
    live.generate("v1");
    lock(&[]);

    // New releases change nothing, although the unit has lost its lock file.
    registry.publish(&net.version("1.1.0").version("2.0.0"));
    live.generate("v1");
    lock(&["--check"]);
    assert_eq!(live.running_versions(UNIT), ["1.0.0"]);

    // Terragrunt alone takes the newest version. The next command behind `exec` goes back.
    live.generate("v1");
    let alone = ["run", "--working-dir", UNIT, "--", "init"];
    live.base.context.run_program(&live.terragrunt, alone).expect_code(0);
    live.base.context.run(["verify", "-r"]).expect_code(exit_code::DIFFERENCE);
    live.exec(UNIT, "--no-auto-init -- validate");
    live.base.provender(&["verify", "-r"]);

    // A bot raises the catalog's version, and with it the constraint.
    live.release("v2", ">= 1.1.0", "main");
    live.generate("v2");
    lock(&[]);
    live.generate("v2");
    assert_eq!(live.running_versions(UNIT), ["1.1.0"]);

    // Somebody pushes to the branch that the unit now names.
    live.release("v3", ">= 1.1.0", "main");
    live.generate("v2");
    assert_is_stopped(&live.exec(UNIT, "-- init"));
    assert_is_stopped(&live.exec(UNIT, "--no-auto-init -- plan"));

    let replaced = live.exec(UNIT, &format!("--source {} -- init", live.source("module", "v3")));
    let note = "is replaced on request, so the download is not compared with the module lock";
    assert!(replaced.stderr.contains(note), "{replaced}");
    replaced.expect_code(0);

    lock(&["--upgrade"]);
    live.generate("v2");
    assert_eq!(live.running_versions(UNIT), ["2.0.0"]);
}

#[test]
fn archive_is_compared_without_the_files_that_terragrunt_and_hooks_write() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    let publish = |main: &str| {
        publish_archive(
            &registry,
            &[("main.tf", main), ("own.tf", ""), ("made.tf", ""), ("data.txt", "")],
        );
    };

    let source = registry.url("/module.zip") + "//app";
    let generate = "generate \"g\" {\n  path = \"made.tf\"\n  if_exists = \"overwrite\"\n  contents = \"# made\"\n}\n";
    let hook = "  before_hook \"edit\" {\n    commands = [\"init\"]\n    execute = [\"sh\", \"-c\", \"echo '# hook' >>main.tf; rm -f data.txt\"]\n  }\n";
    context.write("plain/terragrunt.hcl", unit(&source, "") + generate);
    context.write("plain/own.tf", "# own\n");
    context.write("hooked/terragrunt.hcl", unit(&source, hook));
    publish("# reviewed\n");
    live.base.provender(&["lock", "-r"]);

    for dir in ["plain", "hooked"] {
        assert!(live.running_versions(dir).is_empty());
    }

    publish("# replaced\n");
    assert_is_stopped(&live.exec("plain", "--source-update -- init"));
    assert_is_stopped(&live.exec("hooked", "--source-update --no-auto-init -- plan"));
}

#[track_caller]
fn assert_advises_a_new_download(outcome: &Outcome) {
    for advice in
        ["hint: back up any local state", "the source answers", "also set `TG_NO_CAS=true`"]
    {
        assert!(outcome.stderr.contains(advice), "{outcome}");
    }
}

#[test]
fn hook_excuses_its_own_file_but_not_one_that_the_release_has_deleted() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(mut live) = Live::new(&registry) else { return };
    live.base.context.env("TG_NO_CAS", "true");
    let context = &live.base.context;

    for name in ["old.tf", "hooked.tf"] {
        context.write(&format!("../catalog/module/{name}"), "# v1\n");
    }
    live.release("v1", "1.0.0", "v1");
    live.git(&["-C", "../catalog", "rm", "--quiet", "module/hooked.tf"]);
    live.release("v2", "1.0.0", "v2");
    live.git(&["-C", "../catalog", "rm", "--quiet", "module/old.tf"]);
    live.release("v3", "1.0.0", "v3");

    let hook = "  before_hook \"write\" {\n    commands = [\"init\"]\n    execute = [\"sh\", \"-c\", \"echo '# hook' >hooked.tf\"]\n  }\n";
    let move_to = |tag| {
        context.write("unit/terragrunt.hcl", unit(&live.source("module", tag), hook));
        live.base.provender(&["lock", "-r"]);
    };
    move_to("v1");
    live.exec("unit", "-- init").expect_code(0);

    // The earlier release had this file, too, so it may as well be that one after an edit.
    move_to("v2");
    let outcome = live.exec("unit", "-- init").expect_code(exit_code::TOOL_ERROR);
    assert!(outcome.stderr.contains("run Terragrunt's `init` again"), "{outcome}");
    let outcome = live.exec("unit", "-- init").expect_code(0);
    assert!(outcome.stderr.contains("hooked.tf"), "{outcome}");

    move_to("v3");
    let outcome = live.exec("unit", "-- init").expect_code(0);
    assert!(outcome.stderr.contains("terragrunt-source/2`: added `module/old.tf`"), "{outcome}");

    let outcome = live.exec("unit", "-- init").expect_code(0);
    assert!(
        outcome.stderr.contains("hooked.tf") && !outcome.stderr.contains("old.tf"),
        "{outcome}"
    );

    // A run over many units has to say which one it means.
    let outcome = live.base.provender(&["verify", "-r"]);
    let warning = format!("differs from the module lock `unit/{MODULE_LOCK}`");
    assert!(outcome.stderr.contains(&warning), "{outcome}");
}

#[test]
fn data_file_stays_only_while_the_source_and_the_lock_are_unchanged() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    let publish = |data| publish_archive(&registry, &[("main.tf", ""), ("data.txt", data)]);
    context.write("unit/terragrunt.hcl", unit(&registry.url("/module.zip//app"), ""));
    publish("one");
    live.base.provender(&["lock", "-r"]);
    live.exec("unit", "-- plan -out=saved").expect_code(0);

    // The download has been checked, so the added plan file is no reason to ask the source.
    publish("two");
    assert!(!live.exec("unit", "-- plan").expect_code(0).stderr.contains("warning"));

    live.base.provender(&["lock", "-r", "--upgrade"]);
    assert_is_stopped(&live.exec("unit", "-- plan"));
    assert_is_stopped(&live.exec("unit", "-- plan"));
    live.exec("unit", "--source-update -- plan").expect_code(0);

    live.replace_copied_file("unit", "data.txt", "rebuilt");
    assert!(live.exec("unit", "-- plan").expect_code(0).stderr.contains("changed `app/data.txt`"));

    publish("three");
    assert_is_stopped(&live.exec("unit", "--source-update -- plan"));
}

#[test]
fn download_cannot_add_a_file_under_a_name_that_the_unit_uses() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    let generate =
        "generate \"g\" {\n  path = \"made.tf\"\n  if_exists = \"skip\"\n  contents = \"\"\n}\n";
    let source = registry.url("/${get_env(\"NAME\", \"module\")}.zip//app");
    context.write(
        "unit/terragrunt.hcl",
        unit(&source, "  exclude_from_copy = [\"own.tf\"]\n") + generate,
    );
    context.write("unit/own.tf", "");
    publish_archive(&registry, &[("main.tf", "")]);

    // Only `lock` can compute the source.
    live.base.provender(&["lock", "-r", "--allow-env", "NAME"]);
    assert!(!live.exec("unit", "-- init").expect_code(0).stderr.contains("warning"));

    for name in ["made.tf", "own.tf", ".hidden.auto.tfvars", ".terraform.lock.hcl"] {
        publish_archive(&registry, &[("main.tf", ""), (name, "# added\n")]);
        assert_is_stopped(&live.exec("unit", "--source-update -- init"));
    }
}

#[test]
fn exec_and_verify_find_a_working_copy_in_a_shared_directory() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    live.release("v1", "1.0.0", "v1");
    context.write(".hidden/unit/terragrunt.hcl", unit(&live.source("module", "v1"), ""));
    live.base.provender(&["lock", "-C", ".hidden/unit"]);

    // The directory seems to be that of another unit, and a link changes the hash of the unit.
    context.write("../other/terragrunt.hcl", "");
    symlink(context.work_dir(), context.path("link")).unwrap();
    let option = format!("--download-dir {}", context.path("other/.terragrunt-cache").display());
    let init = || live.exec("../link/.hidden/unit", &format!("{option} -- init"));
    init().expect_code(0);

    let license = context.work_dir().join(live.copied_file("../other", "LICENSE.txt"));
    fs::remove_file(&license).unwrap();
    context.run(["verify", "-C", ".hidden/unit"]).expect_code(exit_code::VERIFICATION);
    live.base.provender(&["verify", "--fix", "-C", ".hidden/unit"]);
    assert!(license.exists());

    live.replace_copied_file("../other", "module/main.tf", "# edited\n");
    assert_is_stopped(&init());
}

#[test]
fn saved_plan_needs_no_request_but_the_locked_source() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    let release = |script| {
        publish_archive(&registry, &[("main.tf", ""), ("run.sh", script)]);
        live.base.provender(&["lock", "-r", "--upgrade"]);
    };
    context.write("unit/terragrunt.hcl", unit(&registry.url("/module.zip//app"), ""));
    release("one");
    live.exec("unit", "-- plan -out=saved").expect_code(0);

    // As after the working copy has moved to another machine.
    live.replace_copied_file("unit", "run.sh", "one");
    registry.clear_requests();
    let outcome = live.exec("unit", "--no-auto-init -- apply saved").expect_code(0);
    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    assert_eq!(registry.request_lines(), [""; 0]);

    release("two");
    assert_is_stopped(&live.exec("unit", "--no-auto-init -- apply saved"));
}

#[test]
fn only_configuration_that_the_run_loads_stops_a_unit() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    let call = "module \"sub\" {\n  source = \"../sub\"\n}\n";
    let files = [("own/call.tf", call), ("sub/main.tf", "# sub"), ("other/main.tf", "# other")];
    publish_archive(&registry, &files);
    context.write("unit/terragrunt.hcl", unit(&registry.url("/module.zip//app/own"), ""));
    live.base.provender(&["lock", "-r"]);
    live.exec("unit", "-- init").expect_code(0);
    let app = live.copied_file("unit", "own/call.tf").replace("/own/call.tf", "");

    for name in ["other/old.tf", "own/examples/main.tf", "own/examples/files/README"] {
        context.write(&format!("{app}/{name}"), "");
    }
    fs::remove_file(context.work_dir().join(&app).join("other/main.tf")).unwrap();
    let outcome = live.exec("unit", "-- plan").expect_code(0);
    assert!(!outcome.stderr.contains("warning"), "{outcome}");

    live.base.provender(&["verify", "-r"]);

    context.write(&format!("{app}/sub/old.tf"), "");
    assert_is_stopped(&live.exec("unit", "-- plan"));
}

#[test]
fn source_that_no_longer_matches_its_entry_is_named_by_every_run() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    publish_archive(&registry, &[("main.tf", ""), ("next/main.tf", "")]);
    context.write("unit/terragrunt.hcl", unit(&registry.url("/module.zip//app"), ""));
    live.base.provender(&["lock", "-r"]);
    context.write("unit/terragrunt.hcl", unit(&registry.url("/module.zip//app/next"), ""));

    for command in ["plan -out=saved", "apply saved"] {
        let outcome = live.exec("unit", &format!("--no-auto-init -- {command}")).expect_code(0);
        assert!(outcome.stderr.contains("the unit's source runs unlocked"), "{outcome}");
    }
}

#[test]
fn verify_finds_changes_in_the_downloaded_source() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    publish_archive(&registry, &[("empty.tf", ""), ("data.txt", "")]);
    context.write("unit/terragrunt.hcl", unit(&registry.url("/module.zip//app"), ""));
    context.write("unit/own.tf", "");
    live.base.provender(&["lock", "-r"]);

    for name in ["empty.tf", "data.txt"] {
        live.exec("unit", "--source-update -- init").expect_code(0);
        context.write("unit/own.tf", format!("# before {name} changes"));
        live.base.provender(&["verify", "-r"]);

        live.replace_copied_file("unit", name, "# changed");

        let outcome = context.run(["verify", "-r"]).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains(&format!("changed `app/{name}`")), "{outcome}");
        assert_advises_a_new_download(&outcome);
    }
}

#[test]
fn package_that_exec_has_refused_stays_refused_without_it() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    live.base.root("app", &[(&format!("{HOST}/acme/net"), "1.0.0")]);
    live.base.provender(&["lock", "-C", "app", "--no-cache"]);
    let main = context.read("app/main.tf");
    let locks = live.base.lock("app");
    publish_archive(&registry, &[("main.tf", &main), (".terraform.lock.hcl", &locks)]);
    registry.publish(&portable_provider("acme/net").extra_file("other", b"other").version("1.0.0"));

    // With a read-only lock file, the shim leaves the mismatch to the tool.
    for (dir, rules, command) in [
        ("stopped", "deny \"other/*\" {}\n", "-- init"),
        ("left", "", "-- init -lockfile=readonly"),
    ] {
        context.write("provender.hcl", rules);
        context
            .write(&format!("{dir}/terragrunt.hcl"), unit(&registry.url("/module.zip//app"), ""));
        live.exec(dir, command).expect_failure(exit_code::TOOL_ERROR, "matches no hash");

        let alone =
            context.run_program(&live.terragrunt, ["run", "--working-dir", dir, "--", "init"]);

        alone.expect_failure(exit_code::TOOL_ERROR, "checksums");
        assert_eq!(live.base.lock(dir), locks);
    }
}

/// A unit with its own `main.tf`, whose working copy has `acme/net` 1.0.0 although 1.1.0 fits.
fn initialized_unit(registry: &TestRegistry, unit_file: &str) -> Option<Live> {
    let live = Live::new(registry)?;
    let net = format!("{HOST}/acme/net");
    live.base.root("unit", &[(&net, "1.0.0")]);
    live.base.provender(&["lock", "-C", "unit"]);

    live.base.root("unit", &[(&net, "~> 1.0")]);
    live.base.provender(&["lock", "-C", "unit"]);

    live.base.context.write("unit/terragrunt.hcl", unit_file);
    assert_eq!(live.running_versions("unit"), ["1.0.0"]);
    Some(live)
}

fn registry_with_two_versions() -> TestRegistry {
    TestRegistry::new([portable_provider("acme/net").version("1.0.0").version("1.1.0")])
}

#[test]
fn new_lock_file_reaches_the_working_copy_of_a_unit_that_is_its_own_source() {
    let registry = registry_with_two_versions();

    let unknown = unit(r#"${run_cmd("--terragrunt-quiet", "sh", "-c", "echo .")}"#, "");
    for unit_file in [String::new(), unit(".", ""), unknown] {
        let Some(live) = initialized_unit(&registry, &unit_file) else { return };
        live.base.provender(&["lock", "--upgrade", &format!("{HOST}/acme/net"), "-C", "unit"]);
        let upgraded = live.base.lock("unit");

        // The plan itself fails, because the package has no real plugin.
        live.exec("unit", "-- plan");
        live.base.provender(&["verify", "-C", "unit"]);

        for command in ["-- init", "-- init -upgrade"] {
            let outcome = live.exec("unit", command).expect_code(0);
            assert!(!outcome.stderr.contains("the next run goes by"), "{outcome}");
            assert_eq!(live.base.lock("unit"), upgraded);
        }
    }
}

#[test]
fn changed_lock_file_of_a_unit_wins_whatever_its_date() {
    let registry = registry_with_two_versions();

    for unit_file in ["", "terraform {\n  copy_terraform_lock_file = false\n}\n"] {
        let Some(live) = initialized_unit(&registry, unit_file) else { return };
        live.base.provender(&["lock", "--upgrade", "-C", "unit"]);
        let path = live.base.context.work_dir().join("unit/.terraform.lock.hcl");
        fs::File::open(path).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();

        live.exec("unit", "-- init").expect_code(0);

        let copy = live.copied_file("unit/.terragrunt-cache", ".terraform.lock.hcl");
        assert!(live.base.context.read(&copy).contains("\"1.1.0\""));
        assert!(live.base.lock("unit").contains("\"1.1.0\""));
    }
}

#[test]
fn newer_lock_file_of_a_working_copy_stays() {
    let registry = registry_with_two_versions();
    let unit_file = "terraform {\n  copy_terraform_lock_file = false\n}\n";
    let Some(live) = initialized_unit(&registry, unit_file) else { return };

    live.exec("unit", "-- init -upgrade").expect_code(0);
    live.exec("unit", "-- init").expect_code(0);

    let copy = live.copied_file("unit/.terragrunt-cache", ".terraform.lock.hcl");
    assert!(live.base.context.read(&copy).contains("\"1.1.0\""));
    assert!(live.base.lock("unit").contains("\"1.0.0\""));
}

/// For the outputs of a `dependency`, Terragrunt runs `init` in a directory that has only a backend
/// and the lock file.
#[test]
fn outputs_of_a_dependency_need_no_registry() {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;

    let states = TestServer::empty();
    let state = serde_json::json!({
        "version": 4,
        "outputs": { "id": { "value": "vpc-1", "type": "string" } },
        "resources": [{
            "mode": "managed", "type": "net_vpc", "name": "a", "instances": [{ "attributes": {} }],
            "provider": format!("provider[\"{HOST}/acme/net\"]"),
        }],
    });
    states.route("/vpc", Reply::json(&state));

    let remote_state = format!(
        "remote_state {{\n  backend = \"http\"\n  generate = {{ path = \"backend.tf\", if_exists = \"overwrite\" }}\n  config = {{ address = \"{}\" }}\n}}\n",
        states.url("/vpc")
    );
    let dependency = "dependency \"vpc\" { config_path = \"../vpc\" }\ninputs = { vpc = dependency.vpc.outputs.id }\n";
    live.base.root("modules/vpc", &[(&format!("{HOST}/acme/net"), "")]);
    context
        .write("modules/app/main.tf", "variable \"vpc\" {}\noutput \"vpc\" { value = var.vpc }\n");
    context.write("vpc/terragrunt.hcl", unit("../modules/vpc", "") + &remote_state);
    context.write("app/terragrunt.hcl", unit("../modules/app", "") + dependency);
    live.base.provender(&["lock", "--recursive"]);
    live.base.provender(&["install", "--recursive"]);
    live.base.provender(&["mirror", "--recursive", "--to=../mirror"]);
    registry.clear_requests();

    let terragrunt = live.terragrunt.to_str().unwrap();
    for option in ["--mirror=../mirror", "--offline"] {
        let plan = ["exec", option, "--", terragrunt, "run", "--working-dir=app", "--", "plan"];
        let outcome = live.base.provender(&plan);

        assert!(outcome.stdout.contains("vpc-1"), "{outcome}");
        assert_eq!(registry.request_lines(), [""; 0]);
    }

    // Without `.git`, no unit has a project file, and neither has a directory outside of the copy.
    fs::remove_dir_all(context.work_dir().join(".git")).unwrap();
    context.write("provender.hcl", "mirror = \"../mirror\"\n");
    let downloads = format!("--download-dir {}", context.path("downloads").display());

    let outcome = live.exec("app", &format!("{downloads} -- plan")).expect_code(0);

    assert!(outcome.stdout.contains("vpc-1"), "{outcome}");
    assert_eq!(registry.request_lines(), [""; 0]);
}

/// Terragrunt sends the path as it is written, and a server may decode it before it resolves `..`.
#[test]
fn source_with_a_parent_directory_matches_no_rule_for_a_path() {
    let registry = TestRegistry::new([]);
    let Some(live) = Live::new(&registry) else { return };
    let context = &live.base.context;
    let path = "/other/a%2Fb/../../acme/m.zip";
    let archive = zip(&[ArchiveEntry { name: "main.tf".into(), mode: 0o644, content: "".into() }]);
    registry.intercept(move |_| Some(Reply::body(archive.clone())));
    let rules = format!("deny \"**\" {{}}\nallow \"{}/**\" {{}}\n", registry.url("/acme"));
    context.write("provender.hcl", rules);

    context.write("app/terragrunt.hcl", unit(&registry.url("/acme/m.zip"), ""));
    live.exec("app", "-- init").expect_code(0);

    context.write("app/terragrunt.hcl", unit(&registry.url(path), ""));
    live.exec("app", "-- init").expect_failure(exit_code::TOOL_ERROR, "is ambiguous");
}
