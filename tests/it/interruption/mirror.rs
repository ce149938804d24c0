//! `mirror`, `mirror import` and `prune`, killed, with providers and modules of all kinds.

use provender_test_support::fixtures::names::HOST;
use provender_test_support::tree;

use super::campaign::Campaign;
use super::fixture::{InterruptionFixture, RELEASE_PLATFORMS};
use super::invariants::permanent_files;
use super::mirror_invariants::{check_mirror, complete_in_mirror};

fn words(line: &str) -> Vec<String> {
    line.split(' ').map(str::to_owned).collect()
}

fn mirror_arguments() -> Vec<String> {
    let mut arguments = words("mirror --to=mirror -j3 --all-versions --include-prereleases");
    arguments.extend(["net", "dns", "odd"].map(|ty| format!("{HOST}/acme/{ty}")));
    arguments.extend(RELEASE_PLATFORMS.map(|platform| format!("--platform={platform}")));
    arguments.push("--root=root".to_owned());
    arguments
}

fn write_root(fixture: &InterruptionFixture) {
    fixture.cx.write("root/main.tf", fixture.modules.calls());
}

/// A fixture whose mirror has everything.
fn filled() -> InterruptionFixture {
    let fixture = InterruptionFixture::new();
    write_root(&fixture);
    fixture.run(&mirror_arguments()).0.expect_code(0);
    fixture
}

/// The names of the mirror's files, and what `verify` says about their contents.
fn result(fixture: &InterruptionFixture) -> Vec<String> {
    let mut lines = permanent_files(&fixture.path("mirror"));
    let verified = fixture.cx.run(["mirror", "verify", "--mirror=mirror"]);
    lines.push(verified.expect_code(0).stdout);
    lines
}

fn campaign(arguments: Vec<String>, prepare: &dyn Fn(&InterruptionFixture)) -> Campaign<'_> {
    Campaign {
        arguments,
        prepare,
        check: |fixture| check_mirror(fixture, &fixture.path("mirror")),
        complete: |fixture| Ok(complete_in_mirror(&fixture.path("mirror"))),
        archives: 0,
        result,
    }
}

#[test]
fn killed_mirror_stays_usable_and_the_next_run_fetches_only_the_rest() {
    Campaign { archives: 8, ..campaign(mirror_arguments(), &write_root) }.run();
}

#[test]
fn killed_import_stays_usable_and_the_next_run_completes_it() {
    let connected = filled();
    let exported = connected.cx.run(words("mirror export update.tar --mirror=mirror"));
    let digest = exported.expect_code(0).stdout;

    let mut arguments = words(&format!("mirror import --mirror=mirror --digest={}", digest.trim()));
    arguments.push(connected.path("update.tar").display().to_string());
    campaign(arguments, &|_| ()).run_in(connected.fork());
}

#[test]
fn killed_prune_stays_usable_and_the_next_run_completes_it() {
    let full = filled();
    let prepare = |fixture: &InterruptionFixture| {
        tree::copy(&full.path("mirror"), &fixture.path("mirror"));
        let net = format!("net = {{ source = \"{HOST}/acme/net\", version = \"1.1.0\" }}");
        fixture
            .cx
            .write("main.tf", format!("terraform {{\n  required_providers {{\n{net}\n}}\n}}\n"));
    };

    let arguments =
        words("mirror prune --mirror=mirror --recursive --unused-for=0d --grace=0d --yes");
    let only_net = |fixture: &InterruptionFixture| {
        let lines = result(fixture);
        let is_package = |name: &&String| {
            [".zip", ".bin", ".bundle"].iter().any(|suffix| name.ends_with(suffix))
        };
        let packages: Vec<_> = lines.iter().filter(is_package).collect();
        assert!(
            packages.len() == 2 && packages.iter().all(|name| name.contains("net_1.1.0")),
            "{lines:#?}"
        );
        lines
    };

    Campaign { result: only_net, ..campaign(arguments, &prepare) }.run_in(full.fork());
}
