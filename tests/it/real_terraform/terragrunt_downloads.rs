//! Under `exec`, a file of a unit's download may differ only if it was written after the download. No
//! date shows that.

use std::cell::Cell;
use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::names::MODULE_LOCK;
use provender_test_support::repository::git;
use provender_test_support::{Outcome, Reply, TestRegistry, exit_code, symlink, tree};

use super::terragrunt::{Live, assert_is_stopped, unit};

type Files<'f> = [(&'f str, &'f str)];

const LOCKED: &Files<'static> = &[("main.tf", "# locked\n"), ("policy.json", "{}")];

#[derive(Debug, Clone, Copy, PartialEq)]
enum Download {
    Clone,
    Store,
    Archive,
}

/// The units of each table, with the commands of a hook that edits nothing.
const IDLE_HOOKS: [(&str, &str); 3] = [("plain", ""), ("on-plan", "plan"), ("on-init", "init")];

fn hook(kind: &str, command: &str, script: &str) -> String {
    format!(
        "  {kind}_hook \"h\" {{\n    commands = [\"{command}\"]\n    execute = [\"sh\", \"-c\", \"{script}\"]\n  }}\n"
    )
}

/// A repository of units whose source is downloaded in one way.
struct Downloads {
    live: Live,
    registry: TestRegistry,
    kind: Download,
    runs: Cell<usize>,
}

impl Downloads {
    fn new(kind: Download) -> Option<Self> {
        let registry = TestRegistry::new([]);
        let mut live = Live::new(&registry)?;
        match kind {
            // Terragrunt 1.0 has the store as an experiment.
            Download::Store => live.base.context.env("TG_EXPERIMENT", "cas"),
            Download::Clone | Download::Archive => live.base.context.env("TG_NO_CAS", "true"),
        }
        Some(Self { live, registry, kind, runs: Cell::new(0) })
    }

    /// Runs Terragrunt under `exec`, after all files have lost their dates.
    fn exec(&self, dir: &str, arguments: &str) -> Outcome {
        self.live.reset_dates(self.runs.replace(self.runs.get() + 1));
        self.live.exec(dir, arguments)
    }

    /// Publishes exactly `files` as the release `name`, which may exist. Returns its source.
    fn publish(&self, name: &str, files: &Files<'_>) -> String {
        if self.kind == Download::Archive {
            let entries =
                files.iter().map(|(file, text)| archive_file(&format!("app/{file}"), text));
            let reply = Reply::body(zip(&entries.collect::<Vec<_>>()));
            self.registry.intercept(move |_| Some(reply.clone()));
            return self.registry.url(&format!("/module.zip//app?ref={name}"));
        }

        let context = &self.live.base.context;
        let _is_first = fs::remove_dir_all(context.path("catalog/app"));
        for (file, text) in files {
            context.write(&format!("../catalog/app/{file}"), text);
        }
        self.live.git(&["-C", "../catalog", "add", "--all"]);
        self.live.git(&["-C", "../catalog", "commit", "--quiet", "--allow-empty", "-m", name]);
        self.live.git(&["-C", "../catalog", "tag", "--force", name]);
        self.live.source("app", name)
    }

    fn write_idle_units(&self, group: &str, source: &str) -> [String; 3] {
        IDLE_HOOKS.map(|(name, command)| {
            let hook =
                if command.is_empty() { String::new() } else { hook("before", command, ":") };
            let dir = format!("{group}/{name}");
            self.live.base.context.write(&format!("{dir}/terragrunt.hcl"), unit(source, &hook));
            dir
        })
    }

    fn run_alone(&self, dir: &str, command: &[&str]) {
        let arguments = [&["run", "--working-dir", dir, "--"], command].concat();
        self.live.base.context.run_program(&self.live.terragrunt, arguments).expect_code(0);

        // The tool makes this directory for any module with a provider.
        let data_dir = format!("{}/.terraform", self.working_copy(dir));
        fs::create_dir_all(self.live.base.context.work_dir().join(data_dir)).unwrap();
    }

    fn lock(&self, dir: &str) {
        self.live.base.provender(&["lock", "-r", "-C", dir]);
    }

    /// The directory in which the tool runs for the unit in `dir`.
    fn working_copy(&self, dir: &str) -> String {
        let file = self.live.copied_file(dir, "app/main.tf");
        file.strip_suffix("/main.tf").unwrap().to_owned()
    }

    fn has_file(&self, dir: &str, name: &str) -> bool {
        self.live.base.context.work_dir().join(self.working_copy(dir)).join(name).exists()
    }

    fn assert_old_downloads_are_refused(&self) {
        for (group, old) in [
            ("configuration", &[("main.tf", "# old\n"), ("policy.json", "{}")]),
            ("data", &[("main.tf", "# locked\n"), ("policy.json", "[]")]),
        ] {
            let units = self.write_idle_units(group, &self.publish(group, old));
            for dir in &units {
                self.run_alone(dir, &["init"]);
            }
            self.publish(group, LOCKED);
            self.lock(group);

            for dir in &units {
                assert_is_stopped(&self.exec(dir, "-- init"));
                let verified = self.live.base.context.run(["verify", "-C", dir]);
                verified.expect_failure(exit_code::VERIFICATION, "another source");
            }
        }
    }

    fn assert_deleted_files_are_set_aside(&self) {
        let deleted = [("old.tf", "# old\n"), ("old.auto.tfvars", ""), ("old.json", "1")];
        let units =
            self.write_idle_units("moved", &self.publish("v1", &[LOCKED, &deleted].concat()));
        self.lock("moved");
        for dir in &units {
            self.exec(dir, "-- init").expect_code(0);
            self.live.base.context.write(&format!("{}/output.txt", self.working_copy(dir)), "");
        }

        self.write_idle_units("moved", &self.publish("v2", LOCKED));
        self.lock("moved");
        for dir in &units {
            let outcome = self.exec(dir, "-- init").expect_code(0);

            assert!(!outcome.stderr.contains("warning"), "{outcome}");
            assert!(deleted.iter().all(|(name, _)| !self.has_file(dir, name)), "{outcome}");
            assert!(self.has_file(dir, "output.txt"), "{outcome}");
        }
        self.live.base.provender(&["verify", "-r", "-C", "moved"]);
    }

    fn assert_honest_hooks_pass(&self) {
        let source = self.publish("hooks", LOCKED);
        let edit = "rm main.tf; echo '# edited' >main.tf";
        self.live.base.context.write("extra.txt", "# extra\n");

        for (dir, hook, file) in [
            ("edit", hook("before", "init", edit), "main.tf"),
            ("late", hook("before", "validate", edit), "main.tf"),
            ("delete", hook("before", "init", "rm -f policy.json"), "policy.json"),
            ("copy", hook("before", "init", "cp -p ${get_repo_root()}/extra.txt a.tf"), "a.tf"),
            ("link", hook("before", "init", "ln -sf ${get_repo_root()}/extra.txt a.tf"), "a.tf"),
            ("hard", hook("before", "init", "ln -f ${get_repo_root()}/extra.txt a.tf"), "a.tf"),
            ("twice", hook("before", "init", "ln -f main.tf a.tf"), "a.tf"),
        ] {
            self.live.base.context.write(&format!("{dir}/terragrunt.hcl"), unit(&source, &hook));
            self.lock(dir);

            let outcome = self.exec(dir, "-- validate").expect_code(0);

            assert!(outcome.stderr.contains(&format!("`app/{file}`; a hook")), "{outcome}");
            assert!(!outcome.stderr.contains("warning:"), "{outcome}");
            self.live.base.provender(&["verify", "-C", dir]);
        }

        let rename = hook("before", "validate", "mv main.tf a.tf");
        self.live.base.context.write("rename/terragrunt.hcl", unit(&source, &rename));
        self.lock("rename");
        self.exec("rename", "-- validate").expect_code(0);
        assert!(!self.live.copied_file("rename", "app/a.tf").contains("provender/changed"));
    }
}

fn run_table(kind: Download) {
    let Some(downloads) = Downloads::new(kind) else { return };

    downloads.assert_old_downloads_are_refused();
    downloads.assert_deleted_files_are_set_aside();
    downloads.assert_honest_hooks_pass();
}

#[test]
fn only_a_hook_may_change_a_clone() {
    run_table(Download::Clone);
}

#[test]
fn only_a_hook_may_change_a_download_from_the_store() {
    run_table(Download::Store);
}

#[test]
fn only_a_hook_may_change_an_archive() {
    run_table(Download::Archive);
}

#[test]
fn deleted_file_is_no_edit_in_a_download_that_no_shim_has_seen() {
    let Some(downloads) = Downloads::new(Download::Archive) else { return };
    let context = &downloads.live.base.context;
    let hook = hook("before", "validate", ":");

    let with_old_file = [LOCKED, &[("old.tf", "# old\n")]].concat();
    for (name, files) in [("v1", &with_old_file[..]), ("v2", LOCKED)] {
        context.write("unit/terragrunt.hcl", unit(&downloads.publish(name, files), &hook));
        downloads.run_alone("unit", &["init"]);
    }
    downloads.lock("unit");

    let outcome = downloads.exec("unit", "-- validate").expect_code(exit_code::TOOL_ERROR);
    assert!(outcome.stderr.contains("`app/old.tf`"), "{outcome}");
}

#[test]
fn file_that_a_hook_has_edited_goes_when_its_release_deletes_it() {
    for kind in [Download::Clone, Download::Store, Download::Archive] {
        let Some(downloads) = Downloads::new(kind) else { return };
        let hook = hook(
            "before",
            "validate",
            "[ ! -e old.tf ] || { rm old.tf; echo '# edited' >old.tf; }",
        );

        let with_old_file = [LOCKED, &[("old.tf", "# old\n")]].concat();
        for (name, files) in [("v1", &with_old_file[..]), ("v2", LOCKED)] {
            let source = downloads.publish(name, files);
            downloads.live.base.context.write("unit/terragrunt.hcl", unit(&source, &hook));
            downloads.lock("unit");
            downloads.exec("unit", "-- init").expect_code(0);
            downloads.exec("unit", "-- validate").expect_code(0);
        }
        assert!(!downloads.has_file("unit", "old.tf"), "{kind:?}");
    }
}

#[test]
fn edit_of_a_hook_does_not_hide_an_old_download() {
    for kind in [Download::Clone, Download::Store, Download::Archive] {
        let Some(downloads) = Downloads::new(kind) else { return };
        let source = downloads.publish("stable", &[("main.tf", "# old\n"), ("policy.json", "{}")]);
        let hook =
            hook("before", "validate", "cp main.tf a; chmod +w a; echo >>a; mv -f a main.tf");
        downloads.live.base.context.write("unit/terragrunt.hcl", unit(&source, &hook));
        downloads.run_alone("unit", &["validate"]);
        downloads.publish("stable", LOCKED);
        downloads.lock("unit");

        assert_is_stopped(&downloads.exec("unit", "--no-auto-init -- validate"));
    }
}

#[test]
fn refused_download_is_no_edit_once_its_source_is_right_again() {
    for kind in [Download::Clone, Download::Store, Download::Archive] {
        let Some(downloads) = Downloads::new(kind) else { return };
        let source = downloads.publish("v1", LOCKED);
        let hook = hook("before", "init", ":");
        downloads.live.base.context.write("unit/terragrunt.hcl", unit(&source, &hook));
        downloads.lock("unit");

        downloads.publish("v1", &[("main.tf", "# other\n"), ("policy.json", "{}")]);
        assert_is_stopped(&downloads.exec("unit", "-- init"));

        downloads.live.git(&["-C", "../catalog", "commit", "--quiet", "--allow-empty", "-m", "x"]);
        match kind {
            Download::Archive => _ = downloads.publish("v1", LOCKED),
            Download::Clone | Download::Store => {
                downloads.live.git(&["-C", "../catalog", "tag", "--force", "v1", "HEAD~2"]);
            }
        }
        assert_is_stopped(&downloads.exec("unit", "-- init"));
    }
}

#[test]
fn path_that_a_generate_block_names_is_that_of_the_block() {
    let Some(downloads) = Downloads::new(Download::Store) else { return };
    let context = &downloads.live.base.context;
    let source = unit(&downloads.publish("v1", LOCKED), "");
    let generate =
        "generate \"g\" {\n  path = \"extra.tf\"\n  if_exists = \"skip\"\n  contents = \"\"\n}\n";
    for dir in ["a", "b"] {
        context.write(&format!("{dir}/terragrunt.hcl"), source.clone() + generate);
    }
    context.write("c/terragrunt.hcl", &source);
    context.write("c/prod.hcl", source + generate);
    downloads.lock(".");

    let config = format!("--config {} -- plan", context.work_dir().join("c/prod.hcl").display());
    for (dir, arguments) in [("a", "-- plan"), ("b", "-- plan"), ("b", "-- plan"), ("c", &config)] {
        downloads.exec(dir, arguments).expect_code(0);
        assert!(downloads.has_file(dir, "extra.tf"), "{dir}");
    }
}

#[test]
fn hook_on_init_excuses_no_missing_file_that_it_cannot_have_removed() {
    let echo = "  before_hook \"h\" {\n    commands = [\"init\"]\n    execute = [\"echo\"]\n  }\n";
    let old = [("main.tf", ""), ("files/old", "")];

    for (hook, added) in [(echo.to_owned(), "new.tf"), (hook("before", "init", ":"), "files/new")] {
        let Some(downloads) = Downloads::new(Download::Archive) else { return };
        let source = downloads.publish("stable", &old);
        downloads.live.base.context.write("unit/terragrunt.hcl", unit(&source, &hook));
        downloads.run_alone("unit", &["init"]);
        downloads.publish("stable", &[&old[..], &[(added, "")]].concat());
        downloads.lock("unit");

        assert_is_stopped(&downloads.exec("unit", "-- init"));
    }
}

#[test]
fn hint_replaces_an_old_download_and_keeps_its_state() {
    for kind in [Download::Clone, Download::Store, Download::Archive] {
        let Some(mut downloads) = Downloads::new(kind) else { return };

        // The experimental store of Terragrunt 1.0 replaces no file. The hint covers that, too.
        downloads.live.base.context.env_remove("TG_EXPERIMENT");
        let Downloads { live, .. } = &downloads;
        let source = downloads.publish("stable", &[("main.tf", "output \"a\" { value = 1 }\n")]);
        live.base.context.write("unit/terragrunt.hcl", unit(&source, ""));
        downloads.run_alone("unit", &["apply", "-auto-approve"]);
        downloads.publish("stable", LOCKED);
        downloads.lock("unit");

        let outcome = live.exec("unit", "-- plan");
        assert_is_stopped(&outcome);
        assert!(!outcome.stderr.contains("--source-update"), "{outcome}");

        let marker = live.copied_file("unit", ".terragrunt-source-version");
        assert!(outcome.stderr.contains(&format!("{marker}`, and")), "{outcome}");
        fs::remove_file(live.base.context.work_dir().join(marker)).unwrap();
        live.exec("unit", "-- init").expect_code(0);
        assert!(downloads.has_file("unit", "terraform.tfstate"), "{kind:?}");
    }
}

#[test]
fn unit_without_a_module_lock_runs_its_pinned_commit() {
    for kind in [Download::Clone, Download::Store] {
        let Some(downloads) = Downloads::new(kind) else { return };
        let Downloads { live, .. } = &downloads;
        let context = &live.base.context;
        downloads.publish("v1", LOCKED);
        let commit = git(&context.path("catalog"), &["rev-parse", "HEAD"]);
        let commit = commit.trim();
        context.write("unit/terragrunt.hcl", unit(&live.source("app", commit), ""));
        live.exec("unit", "-- init").expect_code(0);

        // Git prefers a branch with the name of the commit.
        downloads.publish("v2", &[("main.tf", "# other\n")]);
        live.git(&["-C", "../catalog", "branch", "--move", commit]);
        let outcome = live.exec("unit", "--source-update -- init");

        let main = context.read(&format!("{}/main.tf", downloads.working_copy("unit")));
        assert_eq!(outcome.code == 0, main == "# locked\n", "{outcome}");
    }
}

#[test]
fn generated_file_is_no_difference_in_a_copy_without_git() {
    let Some(downloads) = Downloads::new(Download::Clone) else { return };
    let Downloads { live, .. } = &downloads;
    let context = &live.base.context;
    let generate = "generate \"g\" {\n  path = \"main.tf\"\n  if_exists = \"overwrite\"\n  contents = \"\"\n}\n";
    let include = "include \"root\" {\n  path = find_in_parent_folders(\"root.hcl\")\n}\n";
    context.write("root.hcl", generate);
    context.write("unit/terragrunt.hcl", unit(&downloads.publish("v1", LOCKED), "") + include);
    downloads.lock("unit");
    fs::remove_dir_all(context.work_dir().join(".git")).unwrap();

    let terragrunt = live.terragrunt.to_str().unwrap();
    let outcome = live.base.provender(&["exec", "-C", "unit", "--", terragrunt, "plan"]);

    assert!(!outcome.stderr.contains("differs"), "{outcome}");
}

#[test]
fn unit_behind_a_link_is_read_where_the_link_is() {
    let Some(downloads) = Downloads::new(Download::Clone) else { return };
    let Downloads { live, .. } = &downloads;
    let context = &live.base.context;
    for (dir, release) in [("units", "of-target"), ("live", "of-link")] {
        downloads.publish(release, &[("main.tf", &format!("# {release}\n"))]);
        context.write(&format!("{dir}/release.txt"), release);
    }
    let source = live.source("app", "${file(find_in_parent_folders(\"release.txt\"))}");
    context.write("units/app/terragrunt.hcl", unit(&source, ""));
    symlink("../units/app", context.work_dir().join("live/app")).unwrap();

    live.base.provender(&["lock", "-C", "live/app"]);
    assert!(context.read(&format!("units/app/{MODULE_LOCK}")).contains("of-link"));

    let outcome = live.exec("live/app", "-- init").expect_code(0);
    assert!(!outcome.stderr.contains("module lock"), "{outcome}");

    downloads.publish("of-link", &[("main.tf", "# moved\n")]);
    assert_is_stopped(&live.exec("live/app", "--source-update -- init"));
}

#[test]
fn other_source_runs_only_on_request() {
    let Some(downloads) = Downloads::new(Download::Clone) else { return };
    let Downloads { live, .. } = &downloads;
    let context = &live.base.context;
    context.write("unit/terragrunt.hcl", unit(&downloads.publish("v1", LOCKED), ""));
    let other = downloads.publish("v2", &[("main.tf", "# other\n")]);
    symlink(&live.terragrunt, context.path("bin/terragrunt")).unwrap();

    let script = format!("cd unit && terragrunt run --source '{other}' -- init");
    live.base.provender(&["exec", "--", "sh", "-c", &script]);

    // Nobody has asked for what this working copy has.
    let chdir = format!("-chdir={}", downloads.working_copy("unit"));
    let outcome = context.run(["exec", "--", "terraform", &chdir, "plan"]);
    outcome.expect_failure(exit_code::TOOL_ERROR, "than `provender` reads");
}

#[test]
fn terragrunt_retries_only_a_transient_error() {
    for (status, is_retried) in [(503, true), (404, false)] {
        let Some(downloads) = Downloads::new(Download::Archive) else { return };
        let Downloads { live, registry, .. } = &downloads;
        let context = &live.base.context;
        let retry = "errors {\n  retry \"r\" {\n    retryable_errors = get_default_retryable_errors()\n    max_attempts = 2\n    sleep_interval_sec = 0\n  }\n}\n";
        let call = format!("module \"m\" {{\n  source = \"{}\"\n}}\n", registry.url("/m.zip"));
        let count = hook("before", "init", "mktemp ${get_terragrunt_dir()}/.attempt.XXXXXX");
        context.write("unit/terragrunt.hcl", unit(".", &count) + retry);
        context.write("unit/main.tf", call);
        registry.route("/m.zip", Reply::status(status));

        let outcome = live.exec("unit", "-- init").expect_code(exit_code::TOOL_ERROR);

        let names = tree::names(&context.work_dir().join("unit"));
        let attempts = names.iter().filter(|name| name.starts_with(".attempt")).count();
        assert_eq!(attempts, 1 + usize::from(is_retried), "{outcome}");
    }
}
