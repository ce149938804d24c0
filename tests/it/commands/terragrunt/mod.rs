//! The commands on Terragrunt units and stacks.

mod moving_sources;
mod remote_locks;
mod shared_locks;
mod stacks;
mod templates;
mod units;

use crate::commands::fixture::{Fixture, LINUX};
use crate::support::Outcome;
use crate::support::repository::git;

const LOCK: &str = ".terraform.lock.hcl";

/// Makes the working directory a git repository with these rules.
fn init_repository(fixture: &mut Fixture, gitignore: &str) {
    fixture.cx.env("PROVENDER_TOOL", "tofu");
    fixture.cx.write(".gitignore", gitignore);
    fixture.cx.write("provender.hcl", format!("platforms = [\"{LINUX}\"]\n"));
    git(&fixture.cx.work_dir(), &["init", "--quiet"]);
}

fn unit(source: &str) -> String {
    format!("terraform {{\n  source = \"{source}\"\n}}\n")
}

fn run(fixture: &Fixture, line: &str) -> Outcome {
    fixture.cx.run(line.split(' '))
}

/// The versions in the dependency lock file in `dir`, joined with spaces; `None` without the file.
fn versions(fixture: &Fixture, dir: &str) -> Option<String> {
    let text = std::fs::read_to_string(fixture.cx.work_dir().join(dir).join(LOCK)).ok()?;
    let body = hcl_edit::parser::parse_body(&text).unwrap();

    let versions =
        body.blocks().filter_map(|block| block.body.get_attribute("version")?.value.as_str());
    Some(versions.collect::<Vec<_>>().join(" "))
}
