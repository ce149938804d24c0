//! The pre-commit hooks of the repository, and the one in the guide.

use std::fs;

use provender_test_support::tree::repository_root;
use regex::Regex;

/// Files whose edit can make a lock file stale.
const INPUTS: &[&str] = &[
    "main.tf",
    "main.tf.json",
    "main.tofu",
    "main.tofu.json",
    "prod.auto.tfvars",
    "terraform.tfvars.json",
    ".terraform.lock.hcl",
    ".provender.lock.hcl",
    "provender.hcl",
    "root.hcl",
    "live/terragrunt.hcl",
    "live/terragrunt.hcl.json",
    "live/terragrunt.stack.hcl",
    "tests/a.tftest.hcl",
    "tests/a.tftest.json",
    "tests/a.tofutest.hcl",
    "tests/a.tofutest.json",
    "a.tfcomponent.hcl",
    "a.tfcomponent.json",
    "a.tfstack.json",
];

#[test]
fn hooks_match_the_files_that_decide_the_locks() {
    for (file, count) in [(".pre-commit-hooks.yaml", 2), ("docs/guides/ci.md", 1)] {
        let text = fs::read_to_string(repository_root().join(file)).unwrap();
        let patterns: Vec<_> =
            text.lines().filter_map(|line| line.trim().strip_prefix("files: ")).collect();
        assert_eq!(patterns.len(), count, "{file}");

        for pattern in patterns {
            let pattern = Regex::new(pattern).unwrap();
            for name in INPUTS {
                assert!(pattern.is_match(name), "{file}: {name}");
            }
            for name in ["README.md", "package.json", "terraform.tfstate", "main.tf.orig"] {
                assert!(!pattern.is_match(name), "{file}: {name}");
            }
        }
    }
}
