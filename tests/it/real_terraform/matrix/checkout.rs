//! A user's repository on that user's machine, and the commands of each runner.

use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use provender_test_support::repository::git;
use provender_test_support::terraform::RealTool;
use provender_test_support::{Outcome, TestContext, symlink, tree};

use super::cell::Runner;
use super::upstream::Upstream;

/// There are two calls, because the tool copies its download of the first for the second.
pub(super) const CALL_NAMES: [&str; 2] = ["a", "b"];

const APPLY: &str = "apply -auto-approve";
const EXEC: &str = "provender exec --";

/// The paths of the real programs.
pub(super) struct Tools {
    pub(super) tool: RealTool,
    pub(super) terragrunt: PathBuf,
}

/// A repository with one root module, unit or stack, in whose directory all commands run.
pub(super) struct MatrixCheckout {
    context: TestContext,
    /// `terraform` or `tofu`.
    tool: &'static str,
    runner: Runner,
    /// Every command so far, with its exit code and standard error.
    pub(super) transcript: String,
}

impl MatrixCheckout {
    /// A checkout that has locked the newest release, and installed nothing.
    pub(super) fn locked(tools: &Tools, runner: Runner, upstream: &Upstream) -> Self {
        let tool = tools.tool.name;
        let mut context = TestContext::new();
        symlink(&tools.tool.program, context.path(&format!("bin/{tool}"))).unwrap();
        symlink(&tools.terragrunt, context.path("bin/terragrunt")).unwrap();
        fs::write(context.home().join(".gitconfig"), upstream.git_config()).unwrap();

        context.env("PROVENDER_TOOL", tool);
        context.env("TG_TF_PATH", tool);
        for name in ["TG_NON_INTERACTIVE", "TG_NO_COLOR", "TG_TF_FORWARD_STDOUT"] {
            context.env(name, "true");
        }
        if matches!(runner, Runner::Unit { has_download_dir: true, .. }) {
            context.env("TG_DOWNLOAD_DIR", context.path("downloads"));
        }

        git(&context.work_dir(), &["init", "--quiet", "--template="]);
        context.write(".gitignore", ".terraform\n.terragrunt-*\n");
        context.set_work_dir(context.work_dir().join("live"));

        let mut checkout = Self { context, tool, runner, transcript: String::new() };
        checkout.configure(upstream);
        if runner == Runner::Stack {
            checkout.run("terragrunt stack generate").expect_code(0);
        }
        checkout.run("provender lock --recursive").expect_code(0);
        checkout
    }

    /// Names the newest release in the calls, and in the source of a unit.
    fn configure(&self, upstream: &Upstream) {
        let subdir = self.runner.subdir();
        let dir = if self.runner == Runner::Stack {
            let stack = "unit \"app\" {\n  source = \"../../template\"\n  path = \"app\"\n}\n";
            self.context.write("terragrunt.stack.hcl", stack);
            "../../template/"
        } else {
            ""
        };

        for name in CALL_NAMES {
            let output = format!("output \"{name}\" {{\n  value = module.{name}.marks\n}}\n");
            self.context.write(&format!("{dir}{name}.tf"), upstream.call(name, subdir) + &output);
        }

        if self.runner.is_terragrunt() {
            let unit = format!("terraform {{\n  source = \"{}\"\n}}\n", upstream.url(subdir));
            self.context.write(&format!("{dir}terragrunt.hcl"), unit);
        }
    }

    /// Takes the configuration and the module lock of a colleague who has the newest release.
    pub(super) fn pull(&self, tools: &Tools, upstream: &Upstream) {
        let colleague = Self::locked(tools, self.runner, upstream);
        assert_ne!(colleague.module_lock(), self.module_lock());

        self.configure(upstream);
        self.context.write(self.module_lock_path(), colleague.module_lock());
    }

    /// The text of the committed module lock.
    pub(super) fn module_lock(&self) -> String {
        self.context.read(self.module_lock_path())
    }

    fn module_lock_path(&self) -> &'static str {
        if self.runner == Runner::Stack {
            ".provender-locks/app/.provender.lock.hcl"
        } else {
            ".provender.lock.hcl"
        }
    }

    /// The ignored directory that has everything that was downloaded for the checkout.
    fn working_dir(&self) -> PathBuf {
        let dir = self.context.work_dir();
        match self.runner {
            Runner::Install | Runner::Exec => dir.join(".terraform"),
            Runner::Unit { has_download_dir: true, .. } => self.context.path("downloads"),
            Runner::Unit { has_download_dir: false, .. } => dir.join(".terragrunt-cache"),
            Runner::Stack => dir.join(".terragrunt-stack"),
        }
    }

    /// Moves the working directory out of the checkout.
    pub(super) fn save_working_dir(&self) {
        fs::rename(self.working_dir(), self.context.path("saved")).unwrap();
    }

    /// Replaces the working directory by a copy of the saved one.
    pub(super) fn restore_working_dir(&self) {
        fs::remove_dir_all(self.working_dir()).unwrap();
        tree::restore(&self.context.path("saved"), &self.working_dir());
    }

    /// Leaves no downloaded package, as in a CI job without a cache.
    pub(super) fn forget_downloads(&mut self) {
        fs::remove_dir_all(self.working_dir()).unwrap();
        self.context.env("PROVENDER_CACHE_DIR", self.context.path("empty-cache"));
    }

    /// Fills the working directory.
    pub(super) fn init(&mut self) -> Outcome {
        if self.runner == Runner::Install {
            return self.run("provender install --locked");
        }
        self.run(&format!("{EXEC} {}", self.tool_command("init")))
    }

    /// Runs `init -upgrade` without `provender`.
    pub(super) fn plain_upgrade(&mut self) -> Outcome {
        self.run(&self.tool_command("init -upgrade"))
    }

    /// Runs the runner's commands up to `apply`, or until one fails. Returns the outcome of the last
    /// one, with the standard error of all.
    pub(super) fn apply(&mut self) -> Outcome {
        let init = self.tool_command("init");
        let apply = self.tool_command(APPLY);
        let lines = match self.runner {
            Runner::Install => vec!["provender install --locked".to_owned(), init, apply],
            Runner::Exec if !self.working_dir().join("modules/a").exists() => {
                vec![format!("{EXEC} {init}"), format!("{EXEC} {apply}")]
            }
            Runner::Exec | Runner::Unit { .. } | Runner::Stack => vec![format!("{EXEC} {apply}")],
        };

        let mut all = Outcome { code: 0, stdout: String::new(), stderr: String::new() };
        for line in lines {
            let Outcome { code, stdout, stderr } = self.run(&line);
            all = Outcome { code, stdout, stderr: all.stderr + &stderr };
            if code != 0 {
                break;
            }
        }
        all
    }

    fn tool_command(&self, arguments: &str) -> String {
        let program = match self.runner {
            Runner::Install | Runner::Exec => self.tool,
            Runner::Unit { .. } => "terragrunt run --",
            Runner::Stack => "terragrunt stack run --",
        };
        format!("{program} {arguments} -no-color")
    }

    /// Runs a command line, whose words have no quotes.
    pub(super) fn run(&mut self, line: &str) -> Outcome {
        // A hint quotes a source, which has no spaces here.
        let mut words = line.split_whitespace().map(|word| word.trim_matches('\''));
        let program = match words.next().unwrap() {
            "provender" => self.context.binary.clone(),
            "rm" => PathBuf::from("/bin/rm"),
            name => self.context.path("bin").join(name),
        };
        let outcome = self.context.run_program(&program, words.map(|word| self.real_path(word)));

        write!(self.transcript, "$ {line}  # {}\n{}", outcome.code, outcome.stderr).unwrap();
        outcome
    }

    /// The path that a program has printed as `filtered`.
    pub(super) fn real_path(&self, filtered: &str) -> PathBuf {
        match filtered.strip_prefix("[TEMP]/") {
            Some(relative) => self.context.path(relative),
            None => Path::new(filtered).to_owned(),
        }
    }
}
