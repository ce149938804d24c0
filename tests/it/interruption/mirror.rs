//! `mirror`, killed.

use super::campaign::Campaign;
use super::fixture::{Fixture, HOST, PLATFORMS};
use super::invariants::{check_mirror, complete_in_mirror, permanent_files};
use crate::support::tree;

fn arguments() -> Vec<String> {
    let mut arguments =
        ["mirror", "--to", "mirror", "-j3", "--all-versions", "--include-prereleases"]
            .map(str::to_owned)
            .to_vec();
    arguments.extend(PLATFORMS.map(|platform| format!("--platform={platform}")));
    arguments.extend(["net", "dns", "odd"].map(|ty| format!("{HOST}/acme/{ty}")));
    arguments
}

/// Everything that lasts, with its digest; the lock file of mirrors stays, too.
fn result(fixture: &Fixture) -> Vec<String> {
    let root = fixture.path("mirror");
    let mut lines = tree::tree_with_digests(&root);
    let names = permanent_files(&root);
    lines.retain(|line| names.iter().any(|name| line.starts_with(&format!("{name} "))));
    // Records have the time when their package arrived.
    for line in lines.iter_mut().filter(|line| line.contains("/records/")) {
        line.truncate(line.find(' ').unwrap_or(line.len()));
    }
    lines
}

#[test]
fn killed_mirror_holds_only_what_is_whole_and_the_next_run_fetches_only_the_rest() {
    let campaign = Campaign {
        arguments: arguments(),
        prepare: |_| (),
        judge: |fixture| check_mirror(fixture, &fixture.path("mirror")),
        complete: |fixture| complete_in_mirror(fixture, &fixture.path("mirror")),
        archives: 8,
        result,
    };
    campaign.run();
}
