//! A laptop or a CI runner, with its own home directory, cache and shell session.

use std::fs;
use std::process::Command;
use std::sync::LazyLock;

use provender_foundation::address::Platform;
use provender_test_support::filter::Filters;
use provender_test_support::fixtures::names::REAL_PROVIDERS;
use provender_test_support::process::RunningProcess;
use provender_test_support::serve::MirrorServer;
use provender_test_support::terraform::{RealTool, find_terragrunt};
use provender_test_support::{Outcome, TestContext, programs, repository, symlink};
use regex::Regex;

use super::network::Network;
use super::recipe::Recipe;

/// Keeps the variables and the directory from one command to the next.
const SESSION: &str = r#"
if [ -f ~/session ]; then . ~/session; cd "$PWD"; fi
trap 'export PWD; export -p >~/session' EXIT
"#;

const GIT_CONFIG: &str = "[user]\nname = t\nemail = t@example.test\n[maintenance]\nauto = false\n";

/// The word that a user of OpenTofu replaces.
static TOOL_NAME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(^|[ ="])terraform([ "]|$)"#).unwrap());

static DIGEST: LazyLock<Regex> = LazyLock::new(|| Regex::new("sha256:[0-9a-f.]+").unwrap());

pub(super) struct Machine<'a> {
    pub(super) context: TestContext,
    pub(super) network: &'a Network,
    pub(super) tool: RealTool,
    is_air_gapped: bool,
}

impl<'a> Machine<'a> {
    /// A machine with `provender` and `tool`, in an empty directory.
    pub(super) fn new(network: &'a Network, tool: &RealTool) -> Self {
        let mut context = TestContext::new();
        symlink(&context.binary, context.path("bin/provender")).unwrap();
        symlink(&tool.program, context.path("bin").join(tool.name)).unwrap();
        if let Some(terragrunt) = find_terragrunt() {
            symlink(terragrunt, context.path("bin/terragrunt")).unwrap();
        }
        fs::write(context.home().join(".gitconfig"), GIT_CONFIG).unwrap();

        context.user_config(&network.host_blocks());
        context.env("HTTPS_PROXY", network.firewall.numeric_url());
        context.env("NO_PROXY", "localhost,127.0.0.1");

        // GitLab CI and GitHub Actions set these.
        context.env("CI_PROJECT_DIR", context.work_dir());
        context.env("RUNNER_TEMP", context.path("tmp"));

        Self { context, network, tool: tool.clone(), is_air_gapped: false }
    }

    /// A new machine with a clone of what this one has committed.
    pub(super) fn fresh_clone(&self) -> Self {
        let machine = Self::new(self.network, &self.tool);
        machine.git(&["clone", "--quiet", self.context.work_dir().to_str().unwrap(), "."]);
        machine
    }

    /// Like [`Self::fresh_clone`], but requests to the registry end at the firewall.
    pub(super) fn air_gapped_clone(&self) -> Self {
        let mut machine = self.fresh_clone();
        machine.context.user_config("");
        machine.context.env("NO_PROXY", "127.0.0.1");
        machine.is_air_gapped = true;
        machine
    }

    /// Replaces what differs for each reader: the tool, the platform and the mirror's directory.
    pub(super) fn adapt(&self, text: &str) -> String {
        TOOL_NAME
            .replace_all(text, format!("${{1}}{}${{2}}", self.tool.name))
            .replace("linux_amd64", &Platform::current().to_string())
            .replace("/srv/mirror", self.context.path("mirror").to_str().unwrap())
    }

    pub(super) fn shell(&self, command: &str) -> Command {
        let script = SESSION.to_owned() + &self.adapt(command);
        self.context.isolated_command("/bin/sh".as_ref(), ["-ec", &script, "sh"])
    }

    /// Runs a command that may fail.
    pub(super) fn try_run(&self, command: &str) -> Outcome {
        let connections = self.network.registry.connections();
        let outcome = RunningProcess::start(self.shell(command), Filters::default()).wait();
        eprint!("$ {}\n{}{}", self.adapt(command), outcome.stdout, outcome.stderr);

        // The tools use no proxy for a URL on loopback.
        let has_connected = self.network.registry.connections() > connections;
        assert!(!(self.is_air_gapped && has_connected), "`{command}` crossed the air gap");
        outcome
    }

    /// Runs a command that must succeed, and returns its standard output.
    #[track_caller]
    pub(super) fn run(&self, command: &str) -> String {
        let outcome = self.try_run(command);
        assert!(outcome.code == 0, "`{command}` failed\n{outcome}");
        outcome.stdout
    }

    /// Runs the commands of a recipe until one fails.
    pub(super) fn try_follow(&self, recipe: &Recipe) -> Outcome {
        self.try_run(&recipe.commands.join("\n"))
    }

    /// Runs the commands of a recipe, which must succeed, and returns their standard output.
    #[track_caller]
    pub(super) fn follow(&self, recipe: &Recipe) -> String {
        let mut output = String::new();
        for command in recipe.commands.iter().filter(|command| has_programs_for(command)) {
            output += &self.run(command);
        }
        output
    }

    #[track_caller]
    pub(super) fn follow_all(&self, recipes: &[Recipe]) {
        for recipe in recipes {
            self.follow(recipe);
        }
    }

    #[track_caller]
    pub(super) fn follow_without_downloads(&self, recipe: &Recipe) {
        let before = self.network.downloads();
        self.follow(recipe);
        assert_eq!(self.network.downloads(), before, "{recipe:?} has downloaded a package");
    }

    /// Follows a recipe with the digest in the output of an export, in place of the page's.
    #[track_caller]
    pub(super) fn follow_with_digest(&self, recipe: &Recipe, exported: &str) {
        let digest = DIGEST.find(exported).expect("the export prints a digest").as_str();
        for command in &recipe.commands {
            self.run(&DIGEST.replace(command, digest));
        }
    }

    /// Starts the server of a recipe on a free port.
    pub(super) fn serve(&self, recipe: &Recipe) -> MirrorServer {
        let [command] = &recipe.commands[..] else { panic!("{recipe:?} is not one command") };
        MirrorServer::from_command(self.shell(&format!("exec {command} \"$@\"")))
    }

    /// Changes to a directory, relative to the top of the repository.
    pub(super) fn cd(&self, dir: &str) {
        self.run(&format!("cd \"$CI_PROJECT_DIR/{dir}\""));
    }

    pub(super) fn has(&self, path: &str) -> bool {
        self.context.work_dir().join(path).exists()
    }

    /// Asserts that the root module in `dir` has this version of `hashicorp/TYPE`, and no other.
    #[track_caller]
    pub(super) fn assert_installed(&self, dir: &str, ty: &str, version: &str) {
        let list = format!("ls \"$CI_PROJECT_DIR\"/{dir}/.terraform/providers/*/hashicorp/{ty}");
        assert_eq!(self.run(&list).trim(), version);
    }

    /// Replaces text in a file.
    #[track_caller]
    pub(super) fn edit(&self, path: &str, old: &str, new: &str) {
        let text = self.context.read(path);
        assert!(text.contains(old), "`{old}` is not in {path}");
        self.context.write(path, text.replace(old, new));
    }

    /// Moves a file to the same path on another machine.
    #[track_caller]
    pub(super) fn carry(&self, path: &str, to: &Self) {
        fs::rename(self.context.work_dir().join(path), to.context.work_dir().join(path)).unwrap();
    }

    pub(super) fn git(&self, arguments: &[&str]) -> String {
        repository::git(&self.context.work_dir(), arguments)
    }

    pub(super) fn commit(&self) {
        repository::commit_all(&self.context.work_dir(), "change");
    }
}

/// Without Terragrunt, or providers for it to plan with, the rest of a page still runs.
fn has_programs_for(command: &str) -> bool {
    !command.split_whitespace().any(|word| word == "terragrunt")
        || (find_terragrunt().is_some() && programs::from_variable(REAL_PROVIDERS).is_some())
}
