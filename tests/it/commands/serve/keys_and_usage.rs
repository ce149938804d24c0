//! The signing keys that a running server accepts, and the usage that it records in its mirror.

use std::fs;
use std::time::Instant;

use provender_test_support::fixtures::basic::{Fixture, edit_json};
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::served_mirror::{mirror_to, served_archive_path};
use provender_test_support::process;
use provender_test_support::serve::MirrorServer;
use provender_test_support::signing::Signer;
use serde_json::{Value, json};

/// Repeats a request until it has the status.
#[track_caller]
pub(in crate::commands) fn await_status(server: &MirrorServer, path: &str, status: u16) {
    let start = Instant::now();
    while server.get(path).status() != status {
        assert!(start.elapsed().as_secs() < 60, "{path} never had status {status}");
        process::pause_polling();
    }
}

pub(in crate::commands) fn versions(server: &MirrorServer) -> Vec<String> {
    let list: Value = serde_json::from_slice(&server.get(&format!("{NET}/versions")).body).unwrap();
    let versions = list["versions"].as_array().unwrap().iter();
    versions.map(|entry| entry["version"].as_str().unwrap().to_owned()).collect()
}

fn stop(mut server: MirrorServer) {
    server.terminate();
    assert_eq!(server.wait().0, Some(0));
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
