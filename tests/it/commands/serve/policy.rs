//! The rules of `provender.hcl` in a running server, and what it records in its mirror.

use std::fs;
use std::time::Instant;

use provender_test_support::fixtures::basic::{DAY, Fixture, edit_json};
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::served_mirror::{
    mirror_module, mirror_to, served_archive_path,
};
use provender_test_support::serve::MirrorServer;
use provender_test_support::signing::Signer;
use provender_test_support::{ProviderSpec, process};
use serde_json::{Value, json};

/// Repeats a request until it has the status.
#[track_caller]
fn await_status(server: &MirrorServer, path: &str, status: u16) {
    let start = Instant::now();
    while server.get(path).status() != status {
        assert!(start.elapsed().as_secs() < 60, "{path} never had status {status}");
        process::pause_polling();
    }
}

fn versions(server: &MirrorServer) -> Vec<String> {
    let list: Value = serde_json::from_slice(&server.get(&format!("{NET}/versions")).body).unwrap();
    let versions = list["versions"].as_array().unwrap().iter();
    versions.map(|entry| entry["version"].as_str().unwrap().to_owned()).collect()
}

fn stop(mut server: MirrorServer) {
    server.terminate();
    assert_eq!(server.wait().0, Some(0));
}

#[test]
fn rules_for_stored_versions_change_without_a_restart() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").age(DAY * 30).version("1.1.0");
    let mut fixture = Fixture::with_providers([net.age(DAY * 30).version("2.0.0").age(DAY)]);
    fixture.mirror([NET, "--all-versions"]).expect_code(0);
    mirror_module(&mut fixture, &["1.0.0"]);
    let mut server = MirrorServer::start(&fixture.cx, "mirror");
    let module = format!("modules/{HOST}/acme/vpc/aws/1.0.0/module.zip");
    assert_eq!(versions(&server), ["1.0.0", "1.1.0", "2.0.0"]);

    let deny = format!("deny \"{NET}@1.1.0\" {{ reason = \"bad\" }}\ndeny \"{HOST}/*/*/*\" {{}}\n");
    fixture.cx.write("provender.hcl", format!("min_age = \"7d\"\n{deny}"));
    await_status(&server, &module, 410);
    assert_eq!(versions(&server), ["1.0.0"]);

    for (version, reason) in [("1.1.0", "is denied: bad"), ("2.0.0", "is held back until")] {
        for path in [served_archive_path(version), format!("{NET}/{version}.json")] {
            let response = server.get(&path);
            assert!(response.status() == 410 && response.text().contains(reason), "{response:?}");
        }
    }

    // This client has no rules of its own, and reads `catalog.json`.
    fixture.root_in("client", [("acme/net", "")]);
    fixture.install_in("client", ["--mirror", &server.url]).expect_code(0);
    assert!(fixture.cx.read("client/.terraform.lock.hcl").contains("\"1.0.0\""));

    fixture.cx.write("provender.hcl", "deny {");
    server.wait_for_stderr("keeping the old rules");
    assert_eq!(versions(&server), ["1.0.0"]);

    fixture.cx.write("provender.hcl", "");
    await_status(&server, &module, 200);
    assert_eq!(server.get(&served_archive_path("1.1.0")).status(), 200);
}

#[test]
fn only_the_pinned_keys_may_sign_stored_and_pulled_versions() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let pin = |key: &Signer| fixture.cx.write("keys.txt", format!("{NET} {}\n", key.fingerprint()));
    pin(Signer::untrusted());
    let serve = ["serve", "mirror", "--pull-through", "--upstream", HOST, "--keys", "keys.txt"];
    let server = MirrorServer::from_command(fixture.cx.command(serve));

    let stored = server.get(&served_archive_path("1.0.0"));
    assert!(stored.status() == 410 && stored.text().contains("signed by key"), "{stored:?}");
    assert_eq!(server.get(&served_archive_path("2.0.0")).status(), 502);
    assert_eq!(fixture.downloads("acme/net", "2.0.0"), 0);

    pin(Signer::publisher());
    await_status(&server, &served_archive_path("1.0.0"), 200);
    assert_eq!(server.get(&served_archive_path("2.0.0")).status(), 200);
}

#[test]
fn long_upstream_list_needs_few_dates() {
    let old = (0..495).map(|minor| format!("1.{minor}.0"));
    let net = old.fold(ProviderSpec::new("acme/net"), |net, version| net.only_listed(&version));
    let dated = [("1.7.1", 1), ("1.495.0", 40), ("1.496.0", 30), ("1.497.0", 2), ("2.0.0", 1)];
    let net = dated.iter().fold(net, |net, (version, days)| net.version(version).age(DAY * *days));
    let fixture = Fixture::with_providers([net]);
    fixture.cx.write("provender.hcl", "min_age = \"7d\"\n");
    let serve = ["serve", "mirror", "--pull-through", "--upstream", HOST];
    let server = MirrorServer::from_command(fixture.cx.command(serve));

    // A direct request needs no list before it.
    assert_eq!(server.get(&served_archive_path("2.0.0")).status(), 410);
    assert_eq!(fixture.downloads("acme/net", "2.0.0"), 0);

    let listed = versions(&server);
    let is_listed = dated.map(|(version, _)| listed.iter().any(|other| other == version));
    assert_eq!((listed.len(), is_listed), (497, [false, true, true, false, false]));

    let requests = fixture.registry.requests().len();
    assert!(requests < 30, "{:?}", fixture.registry.request_lines());
    assert_eq!(versions(&server), listed);
    assert_eq!(fixture.registry.requests().len(), requests);
}

#[test]
fn download_counts_as_a_request() {
    let fixture = Fixture::standard();
    fixture.mirror([NET, "--all-versions"]).expect_code(0);
    let catalog = format!("mirror/catalogs/providers/{NET}.json");
    edit_json(&fixture.cx.work_dir().join(&catalog), |document| {
        for entry in document["entries"].as_array_mut().unwrap() {
            entry["requested"] = json!("2020-01-01");
        }
    });

    let server = MirrorServer::start(&fixture.cx, "mirror");
    assert_eq!(server.get(&served_archive_path("1.0.0")).status(), 200);
    assert_eq!(server.send(&format!("HEAD /{}", served_archive_path("1.1.0")), &[]).status(), 200);
    assert_eq!(versions(&server).len(), 3);
    stop(server);

    let stored: Value = serde_json::from_str(&fixture.cx.read(&catalog)).unwrap();
    let is_old = [0, 1, 2].map(|index| stored["entries"][index]["requested"] == "2020-01-01");
    assert_eq!(is_old, [false, true, true]);
}

#[test]
fn mirror_that_cannot_or_must_not_be_written_is_served() {
    let fixture = Fixture::standard();
    let outside = fixture.cx.path("outside");
    mirror_to(&fixture, outside.to_str().unwrap(), NET);

    // A server that may write would record the download.
    let catalog = outside.join(format!("catalogs/providers/{NET}.json"));
    edit_json(&catalog, |catalog| catalog["entries"][0]["requested"] = json!("2020-01-01"));
    let before = fs::read(&catalog).unwrap();

    let assert_serves = |server: MirrorServer| {
        assert_eq!(server.get(&format!("{HOST}/acme/dns/versions")).status(), 404);
        assert_eq!(server.get(&served_archive_path("2.0.0")).status(), 200);
        stop(server);
        assert_eq!(fs::read(&catalog).unwrap(), before);
    };

    fixture.cx.write("provender.hcl", format!("mirror = {outside:?}\n"));
    assert_serves(MirrorServer::from_command(fixture.cx.command(["serve"])));

    // Unlike permissions, this stops root as well.
    fs::remove_file(outside.join("catalogs/.lock")).unwrap();
    fs::create_dir(outside.join("catalogs/.lock")).unwrap();
    assert_serves(MirrorServer::start(&fixture.cx, outside.to_str().unwrap()));
}

#[test]
fn upstream_list_without_an_allowed_version_is_refused_with_the_reason() {
    let fixture = Fixture::standard();
    fixture.cx.write("provender.hcl", format!("deny \"{NET}\" {{ reason = \"abandoned\" }}\n"));
    let serve = ["serve", "mirror", "--pull-through", "--upstream", HOST];
    let server = MirrorServer::from_command(fixture.cx.command(serve));

    let response = server.get(&format!("{NET}/versions"));
    assert!(response.status() == 410 && response.text().contains("abandoned"), "{response:?}");
}
