//! Several processes that write to one mirror at the same time. For more than four:
//!
//! ```sh
//! PROVENDER_WRITERS=20 cargo test --test it faults::writers
//! ```

use std::collections::BTreeSet;
use std::{env, fs};

use provender_test_support::external_store::ExternalStore;
use provender_test_support::fixtures::faults::FaultFixture;
use provender_test_support::fixtures::git::mirror_root_a;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET_ADDRESS};
use provender_test_support::module_origins::{MODULE_PACKAGE, ModuleOrigins, module_package};
use provender_test_support::process::RunningProcess;
use provender_test_support::registry::paths;
use provender_test_support::{Fault, Outcome, ProviderSpec, Reply, When, exit_code, tree};

const PLATFORMS: [&str; 2] = [LINUX, "darwin_arm64"];

/// The version that every writer adds.
const SHARED: &str = "2.0.0";

fn writers() -> usize {
    env::var("PROVENDER_WRITERS").map_or(4, |count| count.parse().expect("it is a number"))
}

/// The version and platform that only this writer adds. Two writers share each version.
fn own_package(writer: usize) -> (String, &'static str) {
    (format!("1.{}.0", writer / 2), PLATFORMS[writer % 2])
}

/// Publishes the versions of all writers, and writes a root module to `root` that calls modules of
/// all kinds.
fn fixture() -> (FaultFixture, ModuleOrigins) {
    let provider = ProviderSpec::new(NET_ADDRESS).payload_size(20_000).version(SHARED);
    let versions = (0..writers()).step_by(2).map(|writer| own_package(writer).0);
    let mut fixture =
        FaultFixture::new(versions.fold(provider, |spec, version| spec.version(&version)));

    let origins = ModuleOrigins::publish(&fixture.registry, HOST);
    origins.configure(&mut fixture.cx);
    fixture.cx.write("root/main.tf", origins.calls());
    (fixture, origins)
}

fn start_writer(fixture: &FaultFixture, mirror: &str, writer: usize) -> RunningProcess {
    let (version, platform) = own_package(writer);
    let [own, shared] = [&version, SHARED].map(|version| format!("{HOST}/{NET_ADDRESS}@{version}"));
    fixture.cx.spawn([
        "mirror",
        &own,
        &shared,
        "--to",
        mirror,
        "--platform",
        platform,
        "--root=root",
    ])
}

/// Runs all writers at once. Then the mirror must have everything that each of them added.
fn fill(fixture: &FaultFixture, mirror: &str) {
    let running: Vec<_> =
        (0..writers()).map(|writer| start_writer(fixture, mirror, writer)).collect();
    for running in running {
        running.wait().expect_code(0);
    }

    let expected = (0..writers()).map(own_package).flat_map(|(version, platform)| {
        [format!("{SHARED} {platform}"), format!("{version} {platform}")]
    });

    let report =
        fixture.cx.run(["mirror", "verify", "--mirror", mirror, "--json"]).expect_code(0).result();
    assert_eq!(report["findings"], serde_json::json!([]));

    let listing =
        fixture.cx.run(["mirror", "list", "--mirror", mirror, "--json"]).expect_code(0).result();
    let packages = listing["packages"].as_array().expect("a list of packages").iter();
    let (providers, modules): (Vec<_>, Vec<_>) =
        packages.partition(|package| package["kind"] == "provider");
    assert_eq!(modules.len(), 3, "{modules:?}");
    let listed =
        providers.iter().map(|package| format!("{} {}", package["version"], package["platform"]));
    let listed: BTreeSet<_> = listed.map(|name| name.replace('"', "")).collect();
    assert_eq!(listed, expected.collect());

    fixture.registry.clear_requests();
    fixture
        .cx
        .run(["install", "-C", "root", "--mirror", &absolute(fixture, mirror)])
        .expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

fn absolute(fixture: &FaultFixture, mirror: &str) -> String {
    if mirror.contains("://") {
        return mirror.to_owned();
    }
    fixture.cx.work_dir().join(mirror).display().to_string()
}

#[test]
fn concurrent_runs_fill_one_directory() {
    let (fixture, _origins) = fixture();
    fill(&fixture, "mirror");

    let mut temporary = fixture.mirrored();
    temporary.retain(|name| name.contains(".provender-"));
    assert_eq!(temporary, [""; 0]);
}

#[test]
fn concurrent_runs_fill_one_bucket() {
    let (mut fixture, _origins) = fixture();
    let Some(_store) = ExternalStore::s3(&mut fixture.cx) else { return };
    fill(&fixture, "s3://mirrors/team");
}

#[test]
fn stalled_download_does_not_block_other_writers() {
    let (fixture, _origins) = fixture();
    let archive = paths::archive(NET_ADDRESS, &own_package(0).0, LINUX);
    fixture.registry.fault(&archive, Fault::Stall { after: 10 });
    let mut stalled = start_writer(&fixture, "mirror", 0);
    fixture.registry.wait_for(&archive, 1);

    start_writer(&fixture, "mirror", 1).wait().expect_code(0);
    assert!(!stalled.has_exited());

    fixture.registry.resume_stalled();
    stalled.wait().expect_code(0);
    fixture.cx.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn slower_run_does_not_replace_the_module_of_a_faster_one() {
    let (fixture, _origins) = fixture();
    let module = format!("{HOST}/acme/app/any");
    let arguments = ["mirror", "--to=mirror", "--no-cache", &module];

    fixture.registry.fault_when(MODULE_PACKAGE, When::First(1), Fault::Stall { after: 10 });
    let slower = fixture.cx.spawn(arguments);
    fixture.registry.wait_for(MODULE_PACKAGE, 1);

    fixture.registry.route(MODULE_PACKAGE, Reply::body(module_package("# published again\n")));
    fixture.cx.run(arguments).expect_code(0);
    let name = fixture.mirrored().into_iter().find(|name| name.ends_with("module.zip"));
    let path = fixture.cx.work_dir().join("mirror").join(name.expect("it was mirrored"));
    let first = fs::read(&path).unwrap();

    fixture.registry.resume_stalled();
    slower.wait().expect_failure(exit_code::VERIFICATION, "differs from the package of its origin");
    assert_eq!(fs::read(&path).unwrap(), first);
    fixture.cx.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

/// Runs `verify` beside a simulated writer that has not yet stored the file `name`. The writer
/// stores the file once `verify` waits for the lock.
fn verify_beside_writer(fixture: &FaultFixture, name: &str, more: &[&str]) -> Outcome {
    let mirror = fixture.cx.work_dir().join("mirror");
    let path = mirror.join(name);
    let aside = fixture.cx.path("aside");
    let lock = fs::File::open(mirror.join("catalogs/.lock-writers")).unwrap();
    lock.lock_shared().unwrap();
    fs::rename(&path, &aside).unwrap();

    let verify =
        fixture.cx.spawn_interactive(["mirror", "verify", "--mirror", "mirror"].iter().chain(more));
    verify.wait_for_line(|line| line.contains("waiting for another process"));

    fs::rename(&aside, &path).unwrap();
    drop(lock);
    verify.wait()
}

#[test]
fn verify_waits_for_a_running_writer_and_deletes_nothing_of_it() {
    let (fixture, _origins) = fixture();
    start_writer(&fixture, "mirror", 0).wait().expect_code(0);
    let names = fixture.mirrored();

    for (prefix, suffix, more) in
        [(HOST, "index.json", &[][..]), ("catalogs/git/", ".json", &["--fix"])]
    {
        let name =
            names.iter().find(|name| name.starts_with(prefix) && name.ends_with(suffix)).unwrap();
        verify_beside_writer(&fixture, name, more).expect_code(0);
        assert_eq!(fixture.mirrored(), names);
    }
}

#[test]
fn fix_keeps_a_bundle_that_a_running_writer_adds_to_an_existing_catalog() {
    let fixture = ModuleFixture::new();
    let cx = &fixture.base.cx;
    let repository = fixture.repository("vpc");
    let mirror = cx.work_dir().join("mirror");

    for tag in ["v1", "v2"] {
        repository.commit([("main.tf", &format!("# {tag}"))], tag);
        fixture.root("a", [("vpc", &repository.source(&format!("?ref={tag}")))]);
        mirror_root_a(&fixture, &[]).expect_code(0);
        tree::copy(&mirror, &cx.path(tag));
    }
    let names = fixture.base.names("mirror");

    // Simulate a writer that has stored the second bundle, but not yet its catalog.
    let lock = fs::File::open(mirror.join("catalogs/.lock-writers")).unwrap();
    lock.lock_shared().unwrap();
    tree::copy(&cx.path("v1"), &mirror);

    let fix = cx.spawn_interactive(["mirror", "verify", "--mirror=mirror", "--fix", "--offline"]);
    fix.wait_for_line(|line| line.contains("waiting for another process"));
    tree::copy(&cx.path("v2"), &mirror);
    drop(lock);

    fix.wait().expect_code(0);
    assert_eq!(fixture.base.names("mirror"), names);
}
