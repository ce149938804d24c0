//! `examples/ci/github-bots.yml`, with a local remote and a stand-in for `gh`.

use provender_test_support::fixtures::basic::{
    Fixture, net_with_minor_versions, required_providers,
};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::served_mirror::assert_has;
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::repository::{commit_all, git, git_init};
use pulldown_cmark::{Event, Parser, Tag, TagEnd};

use super::workflow::GitHub;

const WORKFLOW: &str = "examples/ci/github-bots.yml";

/// A shell would expand this name.
const BRANCH: &str = "bot/$(false)`false`\"'";

/// The module loses an input in 2.0.0, and needs a newer provider in 3.0.0.
fn registry() -> Fixture {
    let fixture = registry_with_remote_module();
    fixture.registry.publish(&net_with_minor_versions());

    let input = "variable \"cluster_name\" { default = 1 }\n";
    let newer = required_providers([("acme/net", ">= 1.1")]) + input;
    let releases = [("1.0.0", input), ("2.0.0", ""), ("3.0.0", &newer), ("4.0.0", input)];
    publish_module_releases(&fixture, "far", &releases);
    fixture
}

/// A call of 1.0.0 whose `arguments` start in line 4.
fn call(arguments: &str) -> String {
    format!(
        "module \"far\" {{\nsource = \"{HOST}/acme/far/any\"\nversion = \"1.0.0\"\n{arguments}}}\n"
    )
}

/// A repository whose `prod` has locked 1.0.0 of both packages.
struct Team<'f> {
    fixture: &'f Fixture,
    github: GitHub<'f>,
}

impl<'f> Team<'f> {
    fn new(fixture: &'f Fixture) -> Option<Self> {
        let team = Self { fixture, github: GitHub::new(&fixture.cx, WORKFLOW, BRANCH)? };
        git_init(&fixture.cx.work_dir());
        fixture.cx.write("prod/main.tf", call("cluster_name = 1\n"));
        fixture.cx.write("prod/versions.tf", required_providers([("acme/net", "1.0.0")]));
        fixture.run(["lock", "--root", "prod"]).expect_code(0);

        team.edit("prod/versions.tf", "\"1.0.0\"", "\"~> 1.0\"");
        fixture.run(["lock", "--root", "prod"]).expect_code(0);
        team.push("main");
        Some(team)
    }

    fn edit(&self, path: &str, old: &str, new: &str) {
        let text = self.fixture.cx.read(path);
        assert!(text.contains(old), "{text}");
        self.fixture.cx.write(path, text.replace(old, new));
    }

    fn push(&self, branch: &str) {
        let dir = self.fixture.cx.work_dir();
        commit_all(&dir, "change");
        let remote = self.github.remote.to_str().unwrap();
        git(&dir, &["push", "--quiet", "--force", remote, &format!("HEAD:refs/heads/{branch}")]);
    }

    /// Replaces the bot's branch by one commit on top of `main`, which makes this edit.
    fn propose(&self, path: &str, old: &str, new: &str) -> String {
        self.edit(path, old, new);
        self.push(BRANCH);
        git(&self.fixture.cx.work_dir(), &["reset", "--quiet", "--hard", "HEAD~"]);
        self.github.head()
    }

    fn run(&self, head: &str) -> bool {
        self.github.run(&["select", "lock"], head)
    }

    #[track_caller]
    fn comment(&self) -> String {
        let mut comments = self.github.comments();
        assert_eq!(comments.len(), 1, "{comments:?}");
        comments.remove(0)
    }

    /// Asserts that the branch has one commit with only lock files on top of `head`, and passes the
    /// checks in a fresh clone.
    #[track_caller]
    fn assert_locked(&self, head: &str) {
        let remote = &self.github.remote;
        assert_eq!(git(remote, &["rev-parse", &format!("{BRANCH}~")]), head);
        assert_has(
            &git(remote, &["log", "-1", "--format=%s", BRANCH]),
            &["[dependabot skip]"],
            &[],
        );
        let files = git(remote, &["diff", "--name-only", head, BRANCH]);
        assert!(files.lines().all(|file| file.ends_with(".lock.hcl")), "{files}");

        let clone = tempfile::tempdir_in(self.fixture.cx.path("github")).unwrap();
        git(clone.path(), &["clone", "--quiet", "--branch", BRANCH, remote.to_str().unwrap(), "."]);
        let dir = clone.path().to_str().unwrap();
        self.fixture.run(["-C", dir, "check"]).expect_code(0);
        self.fixture.run(["-C", dir, "install", "--locked", "--recursive"]).expect_code(0);
    }
}

#[test]
fn module_is_locked_once_and_again_after_a_force_push() {
    let fixture = registry();
    let Some(mut team) = Team::new(&fixture) else { return };

    let head = team.propose("prod/main.tf", "1.0.0", "2.0.0");
    assert!(team.run(&head));
    team.assert_locked(&head);
    let comment = team.comment();
    assert_has(
        &comment,
        &["`cluster_name` is gone (`prod/main.tf:4`)"],
        &["not compared", "These"],
    );

    // The push starts a second run, which may lack the key.
    let locked = team.github.head();
    team.github.has_key = false;
    assert!(team.run(&locked));
    assert_eq!((team.github.head(), team.comment()), (locked, comment.clone()));

    // Neither a run without the key nor an outdated one changes anything.
    let newer = team.propose("prod/main.tf", "1.0.0", "4.0.0");
    assert!(!team.run(&newer));
    team.github.has_key = true;
    git(&team.github.remote, &["tag", "outdated", &head]);
    assert!(!team.run(&head));
    assert_eq!((team.github.head(), team.comment()), (newer.clone(), comment));

    assert!(team.run(&newer));
    team.assert_locked(&newer);
    assert_has(&team.comment(), &["`4.0.0`"], &["`2.0.0`", "is gone"]);
}

#[test]
fn provider_is_locked_for_its_own_upgrade_and_for_that_of_a_module() {
    let fixture = registry();
    let Some(team) = Team::new(&fixture) else { return };

    for (path, old, new, row) in [
        ("prod/versions.tf", "~> 1.0", "~> 1.1.0", "net` | `1.0.0` | `1.1.0`"),
        ("prod/main.tf", "1.0.0", "3.0.0", "net` | `1.0.0` | `1.2.0`"),
    ] {
        let head = team.propose(path, old, new);

        assert!(team.run(&head));

        team.assert_locked(&head);
        assert_has(&team.comment(), &[row], &[]);
    }
}

#[test]
fn denied_release_gets_its_reason_as_text_and_no_push() {
    let fixture = registry();
    let Some(team) = Team::new(&fixture) else { return };
    let rule =
        format!("deny \"{HOST}/acme/far/any@2.0.0\" {{ reason = \"<b>@team</b> ``` leak\" }}");
    fixture.cx.write("provender.hcl", rule);
    team.push("main");
    let head = team.propose("prod/main.tf", "1.0.0", "2.0.0");

    assert!(!team.run(&head));

    assert_eq!(team.github.head(), head);
    let comment = team.comment();
    assert_has(&comment, &["nothing was pushed", "denied", "@team"], &[]);
    let mut events = Parser::new(&comment);
    events.find(|event| matches!(event, Event::Start(Tag::CodeBlock(_)))).unwrap();
    events.find(|event| matches!(event, Event::End(TagEnd::CodeBlock))).unwrap();
    assert_eq!(events.next(), None, "{comment}");
}

#[test]
fn outdated_root_module_elsewhere_is_named() {
    let fixture = registry();
    let Some(team) = Team::new(&fixture) else { return };
    fixture.cx.write("other/main.tf", call(""));
    fixture.backend_in("other");
    team.push("main");
    let head = team.propose("prod/main.tf", "1.0.0", "4.0.0");

    assert!(team.run(&head));

    team.assert_locked(&head);
    assert_has(&team.comment(), &["\n    other/.provender.lock.hcl\n"], &["    prod/"]);
}

#[test]
fn change_of_a_workflow_is_skipped() {
    let fixture = registry();
    let Some(team) = Team::new(&fixture) else { return };
    fixture.cx.write(".github/workflows/ci.yml", "");
    let head = team.propose("prod/main.tf", "1.0.0", "2.0.0");

    assert!(team.run(&head));

    assert_eq!((team.github.head(), team.github.comments()), (head, Vec::new()));
}
