//! Switches between random branches that add, move, disable and remove `generate` blocks and hooks.
//!
//! Each plan under `exec` is that of a fresh checkout, or stops. Only the file of an earlier hook, or
//! of a block that depends on a variable, may stay as with Terragrunt alone.
//! After a stop, the hint leads to the plan of a fresh checkout, and
//! the local state stays.

use std::collections::BTreeSet;
use std::env;
use std::fmt::Write as _;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use regex::Regex;
use serde_json::json;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::{Outcome, Reply, tree};

use super::terragrunt::unit;
use super::terragrunt_mirror::{Origins, module};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    Local,
    LockedTag,
    Tag,
    /// The unit has only its own files.
    None,
    Commit,
    Registry,
    Archive,
    LockedArchive,
}

const SOURCES: [Source; 8] = [
    Source::Local,
    Source::LockedTag,
    Source::Tag,
    Source::None,
    Source::Commit,
    Source::Registry,
    Source::Archive,
    Source::LockedArchive,
];

/// The source has the last of these files.
const PATHS: [&str; 3] = ["one.tf", "two.tf", "main.tf"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Switch {
    On,
    /// On, and without Terragrunt's signature, so that a hook writes the very same bytes.
    Unsigned,
    Off,
    /// On, unless a variable is set that only the tool gets.
    OnByVariable,
    /// Off, unless that variable is set.
    OffByVariable,
}

/// The kind of a hook, and its command.
type Moment = (&'static str, &'static str);

const MOMENTS: [Moment; 4] =
    [("before", "init"), ("after", "init"), ("before", "plan"), ("after", "apply")];

/// What a branch has in its unit.
#[derive(Debug, Clone, Copy, Default)]
struct Branch {
    block: Option<(&'static str, Switch)>,
    /// A hook, and the file that it writes.
    hook: Option<(Moment, &'static str)>,
}

impl Branch {
    /// Changes the block, the hook or both.
    fn next(self, rng: &mut StdRng) -> Self {
        let path = *PATHS.choose(rng).unwrap();
        let switches = [Switch::On, Switch::On, Switch::Unsigned, Switch::OnByVariable];
        let switch = *switches.choose(rng).unwrap();
        let moment = *MOMENTS.choose(rng).unwrap();

        match (self.block, rng.random_range(0..6)) {
            (_, 0) => Self { block: Some((path, switch)), ..self },
            (None, _) => Self { block: Some((path, switch)), hook: None },
            (Some((path, _)), 1) => {
                let off = *[Switch::Off, Switch::OffByVariable].choose(rng).unwrap();
                Self { block: Some((path, off)), ..self }
            }
            // A hook only takes the place of a block, since Terragrunt runs no `init` for a new hook.
            (Some((path, _)), 3..) if self.generated().is_some() => {
                Self { block: None, hook: Some((moment, path)) }
            }
            (Some(_), _) => Self::default(),
        }
    }

    /// The file that Terragrunt generates.
    fn generated(self) -> Option<&'static str> {
        let (path, switch) = self.block?;
        (switch != Switch::Off && switch != Switch::OffByVariable).then_some(path)
    }

    /// The file that stays, because the shim cannot tell that its block is off.
    fn left_file(self) -> Option<&'static str> {
        self.block.filter(|(_, switch)| *switch == Switch::OffByVariable).map(|(path, _)| path)
    }

    fn text(self, source: &str, templates: &str) -> String {
        let mut settings = "  extra_arguments \"a\" {\n    commands = [\"plan\"]\n    env_vars = { ROLE = \"ci\" }\n  }\n".to_owned();
        if let Some(((kind, command), path)) = self.hook {
            let copy = format!("rm -f {path} && cp {templates}/{path} {path}");
            write!(
                settings,
                "  {kind}_hook \"h\" {{\n    commands = [\"{command}\"]\n    execute = [\"sh\", \"-c\", \"{copy}\"]\n  }}\n"
            )
            .unwrap();
        }

        let mut text = unit(source, &settings).replace("  source = \"\"\n", "");
        if let Some((path, switch)) = self.block {
            let setting = match switch {
                Switch::On => "",
                Switch::Unsigned => "disable_signature = true",
                Switch::Off => "disable = true",
                Switch::OnByVariable => "disable = get_env(\"ROLE\", \"\") != \"\"",
                Switch::OffByVariable => "disable = get_env(\"ROLE\", \"\") == \"\"",
            };
            write!(
                text,
                "generate \"g\" {{\n  path = \"{path}\"\n  if_exists = \"overwrite\"\n  {setting}\n  contents = <<END\n{}END\n}}\n",
                added_file(path)
            )
            .unwrap();
        }
        text
    }
}

/// What a block or a hook writes to `path`.
fn added_file(path: &str) -> String {
    module(&added_value(path)).replace("origin", path.trim_end_matches(".tf"))
}

fn added_value(path: &str) -> String {
    format!("from-added-{}", path.trim_end_matches(".tf"))
}

/// The files that a successful plan has read, by the values of their outputs.
fn planned(outcome: &Outcome) -> BTreeSet<String> {
    let outcome = outcome.clone().expect_code(0);
    let value = Regex::new(r"from-[\w-]+").unwrap();
    value.find_iter(&outcome.stdout).map(|found| found.as_str().to_owned()).collect()
}

/// A state that has nothing, so that it changes no plan.
const STATE: &str =
    r#"{"version": 4, "terraform_version": "1.0.0", "serial": 7, "lineage": "kept"}"#;

/// One unit that lives through the branches under `exec`.
struct Walk {
    origins: Origins,
    source: String,
    /// The files that hooks have written. Terragrunt keeps them, and no shim moves them.
    of_hooks: BTreeSet<&'static str>,
    log: String,
}

impl Walk {
    fn new(kind: Source) -> Option<Self> {
        let origins = Origins::new()?;
        let context = origins.context();
        for path in PATHS {
            context.write(&format!("../templates/{path}"), added_file(path));
        }

        let source = match kind {
            Source::None => String::new(),
            Source::Local => {
                context.write("modules/app/main.tf", module("from-directory"));
                "../modules//app".to_owned()
            }
            Source::Tag | Source::LockedTag => origins.git_source("v1"),
            Source::Commit => origins.git_source(&origins.modules.commit([("README", "")], "v2")),
            Source::Registry => {
                // The registry, and not the unit, names the module's directory.
                let registry = &origins.registry;
                let location = Reply::status(204).header("X-Terraform-Get", "./module.zip//app");
                registry.route("/v1/modules/acme/app/any/1.0.0/download", location);
                let services = Reply::json(&json!({ "modules.v1": "/v1/modules/" }));
                registry.route("/.well-known/terraform.json", services);
                format!("tfr://127.0.0.1:{}/acme/app/any?version=1.0.0", registry.port())
            }
            Source::Archive | Source::LockedArchive => {
                let archive = zip(&[archive_file("app/main.tf", &module("from-archive"))]);
                origins.registry.route("/module.zip", Reply::body(archive));
                origins.registry.url("/module.zip//app")
            }
        };

        let walk = Self { origins, source, of_hooks: BTreeSet::new(), log: format!("{kind:?}\n") };
        walk.check_out("app", Branch::default());
        if matches!(kind, Source::LockedTag | Source::LockedArchive) {
            walk.origins.live.base.provender(&["lock", "--root", "app"]);
        }

        walk.origins.live.exec("app", "-- init").expect_code(0);
        walk.origins.context().write(&walk.state_file(), STATE);
        Some(walk)
    }

    fn state_file(&self) -> String {
        let live = &self.origins.live;
        let copy = live.copied_file("app/.terragrunt-cache", "/terragrunt.hcl");
        copy.replace("terragrunt.hcl", "terraform.tfstate")
    }

    fn check_out(&self, dir: &str, branch: Branch) {
        let context = self.origins.context();
        let templates = context.path("templates").display().to_string();
        context.write(&format!("{dir}/terragrunt.hcl"), branch.text(&self.source, &templates));
        if self.source.is_empty() {
            context.write(&format!("{dir}/main.tf"), module("from-unit"));
        }
    }

    /// The plan of Terragrunt alone in a fresh checkout of `branch`.
    fn fresh_plan(&self, branch: Branch) -> BTreeSet<String> {
        let context = self.origins.context();
        if context.work_dir().join("fresh").exists() {
            tree::remove_path(&context.work_dir().join("fresh"));
        }
        self.check_out("fresh", branch);

        let arguments = ["run", "--working-dir", "fresh", "--", "plan"];
        planned(&context.run_program(&self.origins.live.terragrunt, arguments))
    }

    /// The files that shims have set aside.
    fn backups(&self) -> Vec<String> {
        let mut names = tree::names(&self.origins.context().work_dir().join("app"));
        names.retain(|name| name.contains("provender/changed"));
        names
    }

    fn switch_to(&mut self, branch: Branch) {
        writeln!(self.log, "{branch:?}").unwrap();
        self.check_out("app", branch);
        let live = &self.origins.live;
        let fresh = self.fresh_plan(branch);
        let backups = self.backups();

        let mut outcome = live.exec("app", "-- plan");
        let has_stopped = outcome.code != 0;
        if has_stopped {
            assert_eq!(self.backups(), backups, "{}{outcome}", self.log);

            let init = live.follow_download_hint("app", &outcome);
            assert_eq!(init.code, 0, "{}{outcome}{init}", self.log);
            outcome = live.exec("app", "-- plan");
        }
        assert_eq!(outcome.code, 0, "{}{outcome}", self.log);

        self.of_hooks.retain(|path| Some(*path) != branch.generated());
        let actual = planned(&outcome);
        assert!(
            self.is_excused(&actual, &fresh, branch),
            "{}planned {actual:?}, but a fresh checkout {fresh:?}\n{outcome}",
            self.log
        );
        assert_eq!(self.origins.context().read(&self.state_file()), STATE, "{}", self.log);

        let verdict = if has_stopped { "stopped" } else { "passed" };
        println!("{verdict}, {}", if actual == fresh { "as fresh" } else { "with a left file" });
        if let Some(((_, "init" | "plan"), path)) = branch.hook {
            self.of_hooks.insert(path);
        }
    }

    /// Whether the plans differ only in files that stay as with Terragrunt alone: that of a block that
    /// depends on a variable, and those of earlier hooks.
    fn is_excused(
        &self,
        actual: &BTreeSet<String>,
        fresh: &BTreeSet<String>,
        branch: Branch,
    ) -> bool {
        let left = self.of_hooks.iter().copied().chain(branch.left_file());
        let left: Vec<_> = left.map(added_value).collect();

        let is_replaced = |value: &String| {
            !value.starts_with("from-added") && actual.contains(&added_value("main.tf"))
        };
        actual.difference(fresh).all(|value| left.contains(value))
            && fresh.difference(actual).all(is_replaced)
    }
}

fn number(variable: &str, default: usize) -> usize {
    env::var(variable).map_or(default, |text| text.parse().unwrap())
}

#[test]
fn plan_after_a_switch_is_that_of_a_fresh_checkout_or_stops() {
    let first = number("PROVENDER_BRANCH_SEED", 0);

    for seed in first..first + number("PROVENDER_BRANCH_WALKS", 3) {
        let Some(mut walk) = Walk::new(SOURCES[seed % SOURCES.len()]) else { return };
        writeln!(walk.log, "PROVENDER_BRANCH_SEED={seed}").unwrap();

        let mut rng = StdRng::seed_from_u64(seed as u64);
        let mut branch = Branch::default();
        for _ in 0..number("PROVENDER_BRANCH_STEPS", 4) {
            branch = branch.next(&mut rng);
            walk.switch_to(branch);
        }
    }
}
