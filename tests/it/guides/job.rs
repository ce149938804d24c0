//! Runs a recipe as CI does: on a new machine, in a fresh clone.

use provender_test_support::Outcome;
use pulldown_cmark::{Event, Parser};

use super::example::PROD;
use super::machine::Machine;
use super::page::{ADOPT, GITHUB_JOB, GITLAB_JOB, INTRODUCTION, Page};
use super::recipe::{Recipe, program};

/// The directory of a job for the whole repository.
pub(super) const TOP: &str = ".";

/// A recipe that must accept current lock files and reject stale ones.
#[derive(Debug)]
pub(super) struct CiJob {
    recipe: Recipe,
    pub(super) dir: &'static str,
}

impl CiJob {
    pub(super) fn new(page: &Page, section: &str, dir: &'static str) -> Self {
        Self { recipe: page.main_recipe(section), dir }
    }

    /// The jobs that initialize [`PROD`].
    pub(super) fn deployments(ci: &Page) -> Vec<Self> {
        vec![
            Self::new(ci, INTRODUCTION, PROD),
            Self::new(&Page::read_workflow(GITHUB_JOB), INTRODUCTION, TOP),
            Self::new(&Page::read_workflow(GITLAB_JOB), INTRODUCTION, TOP),
        ]
    }

    /// The jobs that run only `provender`.
    pub(super) fn checks(ci: &Page) -> Vec<Self> {
        vec![
            Self::new(ci, "Check pull requests", TOP),
            Self::new(ci, "pre-commit", TOP),
            Self::new(&Page::read(ADOPT), "Check it in CI", TOP),
        ]
    }

    /// Returns the runner, or the outcome of the first command that fails.
    fn run<'a>(&self, laptop: &Machine<'a>) -> Result<Machine<'a>, Outcome> {
        let runner = laptop.fresh_clone();
        runner.cd(self.dir);

        let mut outcomes = self.recipe.commands.iter().map(|command| runner.try_run(command));
        match outcomes.find(|outcome| outcome.code != 0) {
            Some(failure) => Err(failure),
            None => Ok(runner),
        }
    }

    /// Asserts that the job passes for the last commit of `laptop`, with only the packages that are
    /// locked there. Returns the runner.
    pub(super) fn assert_passes<'a>(&self, laptop: &Machine<'a>) -> Machine<'a> {
        let runner = self.run(laptop).unwrap_or_else(|error| panic!("{self:?} failed\n{error}"));

        // `init` may remove an unused entry, but must add no line.
        runner.git(&["add", "--all"]);
        let changes = runner.git(&["diff", "--cached", "--numstat"]);
        let only_removes = changes.lines().all(|line| line.starts_with("0\t"));
        assert!(only_removes, "{self:?} used what is not locked\n{changes}");
        runner
    }

    /// Asserts that the job fails, and that it passes once its hint has run on `laptop`. Then undoes
    /// that repair.
    pub(super) fn assert_hint_repairs(&self, laptop: &Machine<'_>) {
        let Err(failure) = self.run(laptop) else { panic!("{self:?} accepted stale lock files") };

        laptop.cd(self.dir);
        follow_hints(laptop, &failure);
        laptop.commit();
        self.assert_passes(laptop);

        laptop.git(&["reset", "--hard", "HEAD~"]);
        laptop.cd(TOP);
    }
}

/// Runs the first `provender` command of each hint.
pub(super) fn follow_hints(machine: &Machine<'_>, failure: &Outcome) {
    let hints = failure.stderr.lines().filter_map(|line| line.strip_prefix("hint: "));
    let commands: Vec<String> = hints.filter_map(first_command).collect();
    assert!(!commands.is_empty(), "no hint has a command\n{failure}");

    for command in commands {
        machine.run(&command);
    }
}

fn first_command(hint: &str) -> Option<String> {
    Parser::new(hint).find_map(|event| {
        let Event::Code(span) = event else { return None };
        (program(&span) == "provender").then(|| span.to_string())
    })
}
