//! Runs the shell steps of a workflow as GitHub Actions would, for one pull request of a local remote.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use provender_test_support::filter::Filters;
use provender_test_support::process::RunningProcess;
use provender_test_support::repository::git;
use provender_test_support::{TestContext, programs, symlink};
use regex::{Captures, Regex};
use serde_json::Value;

use super::page::read_text;

/// Answers `gh api` from the remote and from the file `comments.json`, with the workflow's own filters.
const GH: &str = r#"#!/bin/sh
set -eu
[ "$GH_TOKEN" = job-token ]
comments=$GITHUB/comments.json method=GET filter=.
while [ $# -gt 0 ]; do
  case $1 in
    api | --paginate | --silent) ;;
    --method) method=$2; shift ;;
    --jq) filter=$2; shift ;;
    --field) body=${2#body=@}; shift ;;
    *) path=$1 ;;
  esac
  shift
done
update() { jq --rawfile body "$body" "$1" "$comments" >"$comments.new"; mv "$comments.new" "$comments"; }
case "$method $path" in
  'GET repos/acme/live/pulls/7/files')
    git -C "$GITHUB/remote.git" diff --name-only "main...$PULL_HEAD" | jq -Rn '[{filename: inputs}]' | jq -r "$filter" ;;
  'GET repos/acme/live/issues/7/comments') jq -r "$filter" "$comments" ;;
  'POST repos/acme/live/issues/7/comments') update '. + [{id: length, user: {login: "github-actions[bot]"}, body: $body}]' ;;
  'PATCH repos/acme/live/issues/comments/'*) update ".[${path##*/}].body = \$body" ;;
  *) exit 1 ;;
esac
"#;

/// A repository on GitHub, whose pull request 7 asks to merge `branch` into `main`.
pub(super) struct GitHub<'c> {
    context: &'c TestContext,
    workflow: Value,
    bash: PathBuf,
    pub(super) remote: PathBuf,
    pub(super) branch: &'static str,
    /// Whether a run has the private key of the App.
    pub(super) has_key: bool,
}

/// The values of the expressions in one run.
type Contexts = BTreeMap<String, String>;

impl<'c> GitHub<'c> {
    /// Creates an empty remote. `None` if `bash` or `jq` is missing.
    pub(super) fn new(
        context: &'c TestContext,
        workflow: &str,
        branch: &'static str,
    ) -> Option<Self> {
        let bash = programs::find("bash")?;
        symlink(programs::find("jq")?, context.path("bin/jq")).unwrap();
        symlink(&context.binary, context.path("bin/provender")).unwrap();
        programs::write_executable(&context.path("bin/gh"), GH);

        let remote = context.path("github/remote.git");
        fs::create_dir_all(&remote).unwrap();
        git(&remote, &["init", "--quiet", "--bare", "--initial-branch=main"]);
        fs::write(context.path("github/comments.json"), "[]").unwrap();

        let workflow = serde_saphyr::from_str(&read_text(workflow)).unwrap();
        Some(Self { context, workflow, bash, remote, branch, has_key: true })
    }

    pub(super) fn head(&self) -> String {
        git(&self.remote, &["rev-parse", self.branch])
    }

    pub(super) fn comments(&self) -> Vec<String> {
        let text = fs::read_to_string(self.context.path("github/comments.json")).unwrap();
        let comments: Vec<Value> = serde_json::from_str(&text).unwrap();
        comments.iter().map(|comment| comment["body"].as_str().unwrap().to_owned()).collect()
    }

    /// Runs the `jobs` in order, for the commit `head`. Returns whether all steps have succeeded. The
    /// condition of the first job, which is about the author, counts as true.
    pub(super) fn run(&self, jobs: &[&str], head: &str) -> bool {
        let runner = tempfile::tempdir_in(self.context.path("github")).unwrap();
        let contexts = [
            ("github.repository", "acme/live"),
            ("github.token", "job-token"),
            ("github.base_ref", "main"),
            ("github.head_ref", self.branch),
            ("github.event.pull_request.number", "7"),
            ("github.event.pull_request.head.sha", head),
            ("steps.binary.outputs.cache-hit", "true"),
        ];
        let mut contexts =
            Contexts::from(contexts.map(|(name, value)| (name.to_owned(), value.to_owned())));
        fs::create_dir(runner.path().join("work")).unwrap();

        for (index, name) in jobs.iter().enumerate() {
            let job = &self.workflow["jobs"][name];
            if index > 0 && !holds(&job["if"], &contexts) {
                continue;
            }

            for step in job["steps"].as_array().unwrap() {
                if holds(&step["if"], &contexts)
                    && !self.step(job, step, runner.path(), &mut contexts)
                {
                    return false;
                }
            }
            for (output, value) in job["outputs"].as_object().into_iter().flatten() {
                contexts.insert(format!("needs.{name}.outputs.{output}"), expand(value, &contexts));
            }
        }
        true
    }

    fn step(&self, job: &Value, step: &Value, runner: &Path, contexts: &mut Contexts) -> bool {
        let work = runner.join("work");
        match step["uses"].as_str().and_then(|action| action.split('@').next()) {
            None => self.shell_step(job, step, runner, contexts),
            Some("actions/cache") => true,
            Some("actions/checkout") => {
                git(&work, &["clone", "--quiet", self.remote.to_str().unwrap(), "."]);
                git(&work, &["checkout", "--quiet", &expand(&step["with"]["ref"], contexts)]);
                true
            }
            Some("actions/create-github-app-token") => self.has_key,
            Some(other) => panic!("unknown action {other}"),
        }
    }

    fn shell_step(
        &self,
        job: &Value,
        step: &Value,
        runner: &Path,
        contexts: &mut Contexts,
    ) -> bool {
        let script = step["run"].as_str().unwrap();
        assert!(!script.contains("${{"), "a value in a script is not quoted: {script}");

        let outputs = runner.join("outputs");
        fs::write(&outputs, "").unwrap();
        let mut command =
            self.context.isolated_command(&self.bash, ["-eo", "pipefail", "-c", script]);
        command.current_dir(runner.join("work"));
        command.env("RUNNER_TEMP", runner).env("GITHUB_OUTPUT", &outputs);
        command.env("GITHUB", self.context.path("github"));
        command.env("PULL_HEAD", &contexts["github.event.pull_request.head.sha"]);
        for scope in [&self.workflow, job, step] {
            let variables = scope["env"].as_object().into_iter().flatten();
            command.envs(variables.map(|(name, value)| (name, expand(value, contexts))));
        }

        let outcome = RunningProcess::start(command, Filters::default()).wait();
        eprintln!("{}: {outcome}", step["name"]);

        for line in fs::read_to_string(outputs).unwrap().lines() {
            let (name, value) = line.split_once('=').unwrap();
            let id = step["id"].as_str().unwrap();
            contexts.insert(format!("steps.{id}.outputs.{name}"), value.to_owned());
        }
        outcome.code == 0
    }
}

/// Replaces each `${{ NAME }}`. An unknown name is empty.
fn expand(text: &Value, contexts: &Contexts) -> String {
    let value = |found: &Captures<'_>| contexts.get(&found[1]).cloned().unwrap_or_default();
    let expression = Regex::new(r"\$\{\{ (\S+) \}\}").unwrap();
    expression.replace_all(text.as_str().unwrap(), value).into_owned()
}

/// Evaluates `NAME == 'TEXT'` or `NAME != 'TEXT'`. No condition is true.
fn holds(condition: &Value, contexts: &Contexts) -> bool {
    let Some(condition) = condition.as_str() else { return true };
    let [name, operator @ ("==" | "!="), text] = condition.split(' ').collect::<Vec<_>>()[..]
    else {
        panic!("unknown condition {condition}")
    };
    (contexts.get(name).map_or("", String::as_str) == text.trim_matches('\'')) == (operator == "==")
}
