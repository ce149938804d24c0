//! The pull request of `docs/guides/diff.md`, with the comment that the page shows.

use provender_test_support::repository::git_init;

use super::example::default_tool;
use super::machine::Machine;
use super::network::Network;
use super::page::read_text;

/// Makes `github.com/acme/db` a local repository. Its second release lacks an input and an attribute.
const CREATE_MODULE: &str = r#"
git init --quiet ~/db.git
release() {
  printf 'variable "%s" { default = "" }\n' "$2" >~/db.git/main.tf
  printf 'variable "network" { type = object({ %s = optional(bool) }) }\n' "$3" >>~/db.git/main.tf
  git -C ~/db.git add main.tf
  git -C ~/db.git commit --quiet --message "$1"
  git -C ~/db.git tag "$1"
}
release v1.4.0 cluster_name require_ssl
release v2.0.0 name encrypted
git config --global "url.file://$HOME/.insteadOf" https://github.com/acme/
"#;

#[test]
fn comment_on_a_pull_request_is_real_output() {
    let Some(tool) = default_tool() else { return };
    let page = read_text("docs/guides/diff.md");
    let block = |language: &str| {
        let (_, rest) = page.split_once(&format!("```{language}\n")).unwrap();
        rest.split_once("```").unwrap().0
    };

    let network = Network::start();
    let laptop = Machine::new(&network, &tool);
    git_init(&laptop.context.work_dir());
    laptop.run(CREATE_MODULE);

    for version in ["v1.4.0", "v2.0.0"] {
        laptop.context.write("envs/prod/main.tf", block("hcl").replace("v2.0.0", version));
        laptop.run("provender lock --tool terraform --root envs/prod");
        laptop.commit();
    }
    laptop.git(&["update-ref", "refs/remotes/origin/main", "HEAD~"]);

    assert_eq!(laptop.run(block("sh")), block("markdown"));
}
