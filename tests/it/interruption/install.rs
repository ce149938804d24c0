//! `install`, killed: into a root module without and with a lock file, and into a directory.

use std::fs;
use std::path::{Path, PathBuf};

use provender_test_support::fixtures::names::{HOST, LOCK_FILE};
use provender_test_support::process::owned_arguments;
use provender_test_support::registry::paths;
use provender_test_support::{archive, tree};

use super::campaign::Campaign;
use super::fixture::InterruptionFixture;
use super::invariants::{
    ProviderPackage, Verdict, check_directory, ensure, permanent_files, registry_packages,
};

/// Where a root module keeps its packages.
const PROVIDERS: &str = ".terraform/providers";

/// Writes a root module that requires one version of each provider.
fn require(fixture: &InterruptionFixture) {
    let requirement = |(ty, version): (&str, &str)| {
        format!(
            "    {ty} = {{\n      source  = \"{HOST}/acme/{ty}\"\n      version = \"{version}\"\n    }}\n"
        )
    };
    let all = [("net", "1.1.0"), ("dns", "2.0.0"), ("odd", "1.0.0-RC1")].map(requirement);
    let module = format!("terraform {{\n  required_providers {{\n{}  }}\n}}\n", all.concat());
    fixture.cx.write("main.tf", module);
}

/// Like [`require`], but also leaves the lock file of an earlier run.
fn require_and_lock(fixture: &InterruptionFixture) {
    require(fixture);
    let arguments = owned_arguments(["install", "--no-cache", "--platform=linux_amd64"]);
    fixture.run(&arguments).0.expect_code(0);
    fs::remove_dir_all(fixture.path(".terraform")).expect("the packages are there");
}

/// The packages that are installed below `root`.
fn installed_packages<'a>(
    fixture: &'a InterruptionFixture,
    root: &'a str,
) -> impl Iterator<Item = ProviderPackage> + 'a {
    registry_packages().filter(move |package| fixture.path(&directory(root, *package)).exists())
}

fn directory(root: &str, (address, version, platform): ProviderPackage) -> String {
    format!("{root}/{HOST}/{address}/{version}/{platform}")
}

/// Checks that `root` contains complete packages and nothing else.
fn check(fixture: &InterruptionFixture, root: &str) -> Verdict {
    let mut files = permanent_files(&fixture.path(root));
    for package in installed_packages(fixture, root) {
        let directory = directory(root, package);
        check_directory(fixture, &fixture.path(&directory), package)?;
        files.retain(|name| !format!("{root}/{name}").starts_with(&format!("{directory}/")));
    }

    ensure(files.is_empty(), &format!("{files:?} are of no package"))
}

/// Like [`check`]. If there is a lock file, it must be complete, and all its providers must be
/// installed.
fn check_root(fixture: &InterruptionFixture) -> Verdict {
    check(fixture, PROVIDERS)?;
    let Ok(lock) = fs::read_to_string(fixture.path(LOCK_FILE)) else {
        return Ok(());
    };

    let is_whole = lock.matches("\nprovider \"").count() == 3 && lock.ends_with("  ]\n}\n");
    ensure(is_whole, &format!("the lock file is\n{lock}"))?;
    ensure(installed_packages(fixture, PROVIDERS).count() == 3, "a lock file before its packages")
}

fn archives(packages: impl Iterator<Item = ProviderPackage>) -> Vec<String> {
    packages
        .map(|(address, version, platform)| paths::archive(address, version, platform))
        .collect()
}

fn result(fixture: &InterruptionFixture) -> Vec<String> {
    let work: &Path = &fixture.cx.work_dir();
    let mut lines = tree::tree_with_digests(work);
    let names = permanent_files(work);
    lines.retain(|line| names.iter().any(|name| line.starts_with(&format!("{name} "))));
    lines
}

#[test]
fn killed_locked_install_leaves_only_complete_packages() {
    let campaign = Campaign {
        arguments: owned_arguments(["install", "--locked", "-j2", "--platform=linux_amd64"]),
        prepare: &require_and_lock,
        check: |fixture| check(fixture, PROVIDERS),
        complete: |fixture| Ok(archives(cached(fixture).map(|(package, _)| package))),
        archives: 3,
        result,
    };
    campaign.run();
}

#[test]
fn killed_install_into_a_directory_keeps_finished_packages() {
    let addresses = ["net@1.1.0", "dns@2.0.0", "odd@1.0.0-RC1"];
    let mut arguments = owned_arguments([
        "install",
        "--dir=plugins",
        "-j3",
        "--platform=linux_amd64",
        "--platform=darwin_arm64",
    ]);
    arguments.extend(addresses.map(|address| format!("{HOST}/acme/{address}")));

    let campaign = Campaign {
        arguments,
        prepare: &|_| (),
        check: |fixture| check(fixture, "plugins"),
        // A package counts as fetched once it is in the cache, not once it is in the directory.
        complete: |fixture| Ok(archives(cached(fixture).map(|(package, _)| package))),
        archives: 6,
        result,
    };
    campaign.run();
}

const ARCHIVES: &str = "../cache/v1/archives";

/// The packages whose archives are in the cache, with the path of each archive.
fn cached(fixture: &InterruptionFixture) -> impl Iterator<Item = (ProviderPackage, PathBuf)> + '_ {
    registry_packages().filter_map(|package| {
        let (address, version, platform) = package;
        let zh = fixture.registry.zh(address, version, platform);
        let name = format!("{}.zip", zh.trim_start_matches("zh:"));
        let path = fixture.path(ARCHIVES).join(name);
        path.exists().then_some((package, path))
    })
}

/// Like [`check_root`]. In addition, every cached archive must match the digest in its name.
fn check_root_and_cache(fixture: &InterruptionFixture) -> Verdict {
    check_root(fixture)?;

    let mut others = permanent_files(&fixture.path(ARCHIVES));
    for ((address, version, platform), path) in cached(fixture) {
        let bytes = fs::read(&path).map_err(|error| error.to_string())?;
        let is_right = archive::zh(&bytes) == fixture.registry.zh(address, version, platform);
        ensure(is_right, &format!("{} has other bytes", path.display()))?;
        others.retain(|name| !path.ends_with(name));
    }

    ensure(others.is_empty(), &format!("{others:?} are of no package"))
}

#[test]
fn killed_installation_fetches_nothing_that_the_cache_holds() {
    let campaign = Campaign {
        arguments: owned_arguments([
            "install",
            "--cache-dir=../cache",
            "-j2",
            "--platform=linux_amd64",
        ]),
        prepare: &require,
        check: check_root_and_cache,
        complete: |fixture| Ok(archives(cached(fixture).map(|(package, _)| package))),
        archives: 3,
        result,
    };
    campaign.run();
}
