//! `--max-size`, and how a pull-through server repairs its mirror.

use std::fs;
use std::path::PathBuf;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::pull_through::{
    VPC_SERVED_PATH, list_refs, publish_vpc_locations, pull_through_origins, serve_pull_through,
};
use provender_test_support::fixtures::served_mirror::{
    LARGE_PAYLOAD, mirror_to, served_archive_path,
};
use provender_test_support::registry::paths;
use provender_test_support::repository::{commit_all, git};
use provender_test_support::serve::{MirrorServer, RawResponse};
use provender_test_support::{Fault, ProviderSpec, Reply, exit_code, tree};
use serde_json::{Value, json};

const VERSIONS: [&str; 3] = ["1.0.0", "2.0.0", "3.0.0"];
const SMALL: usize = 8 << 10;

fn net(payload_size: usize, versions: &[&str]) -> ProviderSpec {
    let spec = ProviderSpec::new("acme/net").platforms([LINUX]).payload_size(payload_size);
    versions.iter().fold(spec, |spec, version| spec.version(version))
}

fn fixture() -> Fixture {
    Fixture::with_providers([net(SMALL, &VERSIONS)])
}

/// Starts a server with room for `count` packages.
fn start(fixture: &Fixture, count: usize) -> MirrorServer {
    let size = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX).len();
    let limit = format!("{}B", count * size + 100);

    let arguments = ["serve", "mirror", "--upstream", HOST, "--max-size", &limit];
    MirrorServer::from_command(fixture.cx.command(arguments))
}

fn stop_and_verify(fixture: &Fixture, mut server: MirrorServer) {
    server.terminate();
    server.wait();
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[track_caller]
fn download(server: &MirrorServer, versions: &[&str]) {
    for version in versions {
        let response = server.get(&served_archive_path(version));
        assert_eq!(response.status(), 200, "{version}: {}", response.head);
    }
}

fn in_mirror(fixture: &Fixture, path: &str) -> PathBuf {
    fixture.cx.work_dir().join("mirror").join(path)
}

fn stored(fixture: &Fixture) -> Vec<&'static str> {
    VERSIONS
        .into_iter()
        .filter(|version| in_mirror(fixture, &served_archive_path(version)).exists())
        .collect()
}

fn bundles(fixture: &Fixture) -> Vec<PathBuf> {
    let dir = in_mirror(fixture, "git");
    let paths = tree::names(&dir).into_iter().map(|name| dir.join(name));
    paths.filter(|path| path.extension().is_some_and(|suffix| suffix == "bundle")).collect()
}

#[test]
fn least_recently_used_package_is_evicted_and_pulled_again() {
    let fixture = fixture();
    let server = start(&fixture, 2);

    download(&server, &["1.0.0", "2.0.0", "1.0.0", "3.0.0"]);
    assert_eq!(stored(&fixture), ["1.0.0", "3.0.0"]);
    assert!(server.get("metrics").text().contains("provender_evictions_total 1\n"));

    download(&server, &["2.0.0", "3.0.0"]);
    assert_eq!(stored(&fixture), ["2.0.0", "3.0.0"]);
    stop_and_verify(&fixture, server);

    // The order of use survives a restart, and a lower limit applies without a pull.
    start(&fixture, 1).wait_for_stderr("evicted");
    assert_eq!(stored(&fixture), ["3.0.0"]);
}

#[test]
fn servers_share_the_limit_and_refuse_a_release_replaced_after_its_eviction() {
    let fixture = fixture();
    let first = start(&fixture, 1);
    let second = start(&fixture, 1);

    download(&first, &["1.0.0"]);
    stop_and_verify(&fixture, first);
    download(&second, &["2.0.0"]);
    assert_eq!(stored(&fixture), ["2.0.0"]);

    fixture.registry.publish(&net(SMALL / 2, &VERSIONS));
    assert_eq!(second.get(&served_archive_path("1.0.0")).status(), 502);

    let address = format!("{NET}@1.0.0");
    fixture
        .mirror([address.as_str()])
        .expect_failure(exit_code::VERIFICATION, "differs from what the mirror has");
    fixture.mirror([address.as_str(), "--replace"]).expect_code(0);
    download(&second, &["1.0.0"]);
}

#[test]
fn pull_fails_if_all_packages_were_also_added_or_imported() {
    let fixture = fixture();
    let server = start(&fixture, 2);
    download(&server, &["1.0.0", "2.0.0"]);

    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    mirror_to(&fixture, "other", &format!("{NET}@2.0.0"));
    fixture.run(["mirror", "copy", "--from", "other", "--to", "mirror"]).expect_code(0);

    for _ in 0..2 {
        assert_eq!(server.get(&served_archive_path("3.0.0")).status(), 507);
    }

    let downloads = fixture.registry.requests_for(&paths::archive("acme/net", "3.0.0", LINUX));
    assert_eq!(downloads.len(), 1);
    assert!(server.home_page().contains("added or imported"));
    stop_and_verify(&fixture, server);
}

#[test]
fn package_stays_if_it_is_withdrawn_or_its_upstream_fails() {
    let dns = ProviderSpec::new("acme/dns").payload_size(SMALL).version("1.0.0");
    let fixture = Fixture::with_providers([net(SMALL, &VERSIONS), dns]);
    let server = start(&fixture, 2);
    download(&server, &["1.0.0", "2.0.0"]);

    fixture.registry.publish(&net(SMALL, &VERSIONS[1..]));
    download(&server, &["3.0.0"]);
    assert_eq!(stored(&fixture), ["1.0.0", "3.0.0"]);

    fixture.registry.fault(&paths::versions("acme/net"), Fault::status(400));
    let response = server.get(&served_archive_path("1.0.0").replace("net", "dns"));
    assert_eq!(response.status(), 507);
    assert_eq!(stored(&fixture), ["1.0.0", "3.0.0"]);
}

#[test]
fn package_stays_while_it_is_being_sent() {
    let dns = ProviderSpec::new("acme/dns").payload_size(SMALL).version("1.0.0");
    let fixture = Fixture::with_providers([net(LARGE_PAYLOAD, &["1.0.0"]), dns]);
    let server = start(&fixture, 1);
    let other = served_archive_path("1.0.0").replace("net", "dns");
    download(&server, &["1.0.0"]);

    let slow_client = server.begin(&format!("GET /{}", served_archive_path("1.0.0")), &[], b"");
    slow_client.peek(&mut [0]).unwrap();
    let refused = server.get(&other);
    assert!(refused.text().contains("in use"), "{}", refused.head);

    assert_eq!(RawResponse::read(slow_client).status(), 200);
    assert_eq!(server.get(&other).status(), 200);
    assert_eq!(stored(&fixture), [""; 0]);
}

#[test]
fn version_list_counts_as_use_of_the_last_download() {
    let fixture = fixture();
    let server = start(&fixture, 3);
    download(&server, &["1.0.0", "2.0.0", "3.0.0", "2.0.0"]);
    stop_and_verify(&fixture, server);

    let path = format!("mirror/catalogs/providers/{NET}.json");
    let read = || serde_json::from_str::<Value>(&fixture.cx.read(&path)).unwrap();
    let mut catalog = read();
    for entry in catalog["entries"].as_array_mut().unwrap() {
        entry["requested"] = json!("2020-01-01");
    }
    fixture.cx.write(&path, catalog.to_string());

    let server = MirrorServer::start(&fixture.cx, "mirror");
    assert_eq!(server.get(&format!("{NET}/index.json")).status(), 200);
    stop_and_verify(&fixture, server);

    let is_old = [0, 1, 2].map(|index| read()["entries"][index]["requested"] == "2020-01-01");
    assert_eq!(is_old, [true, false, true]);
}

#[test]
fn start_finishes_an_interrupted_pull_and_eviction() {
    let fixture = fixture();
    let server = start(&fixture, 1);
    download(&server, &["1.0.0", "2.0.0"]);
    stop_and_verify(&fixture, server);

    let evicted = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    fs::write(in_mirror(&fixture, &served_archive_path("1.0.0")), evicted).unwrap();
    fs::remove_file(in_mirror(&fixture, &format!("{NET}/2.0.0.json"))).unwrap();

    stop_and_verify(&fixture, start(&fixture, 1));
    assert_eq!(stored(&fixture), ["2.0.0"]);
}

#[test]
fn lost_provider_module_and_repository_are_pulled_again() {
    let origins = pull_through_origins();
    let fixture = &origins.base;
    let repository = origins.repository("vpc");
    repository.commit([("main.tf", "# 1")], "v1");
    publish_vpc_locations(&origins, &[("1.0.0", &repository.source("?ref=v1"))]);
    fixture.registry.publish(&net(SMALL, &["1.0.0"]));
    let server = serve_pull_through(&origins, &[]);

    for path in [served_archive_path("1.0.0"), format!("{VPC_SERVED_PATH}/1.0.0/module.zip")] {
        let package = server.get(&path).body;
        fs::remove_file(in_mirror(fixture, &path)).unwrap();
        assert_eq!(server.get(&path).body, package, "{path}");
    }

    let address = format!("{}/vpc.git", origins.server.host());
    assert_eq!(list_refs(&server, &address), 200);
    fs::remove_file(&bundles(fixture)[0]).unwrap();
    drop(server);

    let server = serve_pull_through(&origins, &[]);
    assert_eq!(list_refs(&server, &address), 200);
    stop_and_verify(fixture, server);
}

#[test]
fn repository_is_evicted_unless_a_tag_has_moved() {
    let origins = pull_through_origins();
    let repository = origins.repository("vpc");
    repository.commit([("main.tf", "# 1")], "v1");
    let address = format!("{}/vpc.git", origins.server.host());
    let pull = || {
        let server = serve_pull_through(&origins, &[]);
        let refs = server.get(&format!("git/{address}/info/refs?service=git-upload-pack")).text();
        stop_and_verify(&origins.base, server);
        refs
    };
    let evict =
        || stop_and_verify(&origins.base, serve_pull_through(&origins, &["--max-size", "1B"]));

    assert!(pull().contains("refs/tags/v1"));
    evict();
    assert!(!in_mirror(&origins.base, "git").exists());

    // A tag that has moved since the eviction is refused, but not its repository.
    repository.commit([("main.tf", "# 2")], "v1");
    repository.commit([("main.tf", "# 3")], "v3");
    let refs = pull();
    assert!(refs.contains("refs/tags/v3") && !refs.contains("refs/tags/v1"), "{refs}");

    repository.commit([("main.tf", "# 4")], "v3");
    evict();
    assert_eq!(bundles(&origins.base).len(), 1);
}

/// Runs a server that has to evict all that it may.
fn evict_all(origins: &ModuleFixture) {
    stop_and_verify(&origins.base, serve_pull_through(origins, &["--max-size", "1B"]));
}

#[test]
fn listed_provider_stays_if_its_download_is_gone() {
    let fixture = fixture();
    let server = start(&fixture, 2);
    download(&server, &["1.0.0", "2.0.0"]);

    fixture.registry.fault(&paths::archive("acme/net", "1.0.0", LINUX), Fault::status(404));
    download(&server, &["3.0.0"]);

    assert_eq!(stored(&fixture), ["1.0.0", "3.0.0"]);
}

#[test]
fn listed_module_stays_if_its_download_is_gone_or_has_other_files() {
    let archive = |names: [&str; 2]| Reply::body(zip(&names.map(|name| archive_file(name, ""))));

    for (later, stays) in [
        (Reply::status(404), true),
        (archive(["a.tf", "c.tf"]), true),
        (archive(["b.tf", "a.tf"]), false),
    ] {
        let origins = pull_through_origins();
        let registry = &origins.base.registry;
        registry.route("/vpc.zip", archive(["a.tf", "b.tf"]));
        publish_vpc_locations(&origins, &[("1.0.0", "/vpc.zip")]);

        let path = format!("{VPC_SERVED_PATH}/1.0.0/module.zip");
        let server = serve_pull_through(&origins, &[]);
        assert_eq!(server.get(&path).status(), 200);
        stop_and_verify(&origins.base, server);

        registry.route("/vpc.zip", later);
        evict_all(&origins);
        assert_eq!(in_mirror(&origins.base, &path).exists(), stays);
    }
}

#[test]
fn repository_stays_if_it_has_a_commit_that_its_origin_has_lost() {
    for is_merged in [false, true] {
        let origins = pull_through_origins();
        let repository = origins.repository("vpc");
        repository.commit([("main.tf", "# 1")], "v1");
        git(&repository.work, &["switch", "--create", "fix"]);
        fs::write(repository.work.join("fix.tf"), "").unwrap();
        commit_all(&repository.work, "fix");
        repository.publish();

        let server = serve_pull_through(&origins, &[]);
        assert_eq!(list_refs(&server, &format!("{}/vpc.git", origins.server.host())), 200);
        stop_and_verify(&origins.base, server);

        git(
            &repository.work,
            &["switch", "--force-create", "main", if is_merged { "fix" } else { "v1" }],
        );
        for dir in [&repository.work, &repository.bare] {
            git(dir, &["branch", "-D", "fix"]);
        }
        repository.commit([("main.tf", "# 2")], "v2");

        evict_all(&origins);
        assert_eq!(in_mirror(&origins.base, "git").exists(), !is_merged);
    }
}

#[test]
fn version_lists_skip_a_later_twin_of_a_stored_or_evicted_version() {
    let origins = pull_through_origins();
    let registry = &origins.base.registry;
    registry.route("/vpc.zip", Reply::body(zip(&[archive_file("main.tf", "")])));
    let publish = |versions: &[&str]| {
        registry.publish(&net(SMALL, versions));
        let locations: Vec<_> = versions.iter().map(|version| (*version, "/vpc.zip")).collect();
        publish_vpc_locations(&origins, &locations);
    };

    publish(&["1.0.0"]);
    let server = serve_pull_through(&origins, &[]);
    download(&server, &["1.0.0"]);
    assert_eq!(server.get(&format!("{VPC_SERVED_PATH}/1.0.0/module.zip")).status(), 200);
    stop_and_verify(&origins.base, server);

    publish(&["1.0.0", "1.0.0+x", "2.0.0+x"]);
    for is_stored in [true, false] {
        assert_eq!(stored(&origins.base).len(), usize::from(is_stored));

        let server = serve_pull_through(&origins, &[]);
        for path in [format!("{VPC_SERVED_PATH}/versions"), format!("{NET}/index.json")] {
            let list = server.get(&path).text();
            assert!(list.contains("2.0.0+x") && !list.contains("1.0.0+x"), "{list}");
        }
        stop_and_verify(&origins.base, server);
        evict_all(&origins);
    }
}
