//! The background check, which finds damage that no client has met.

use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use serde_json::json;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::air_gap::fill_with_modules;
use provender_test_support::fixtures::basic::{CONFIG, Fixture, run_line};
use provender_test_support::fixtures::module_mirror::registry_with_app_module;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::served_mirror::{
    assert_has, get_html, mirror_module_files, mirror_to, served_archive_path,
};
use provender_test_support::process::{WAIT_TIMEOUT, pause_polling};
use provender_test_support::serve::MirrorServer;
use provender_test_support::{TestBucket, tree};

use super::pages::write_catalog;

const ATTENTION: &str = "Needs attention";
const DAMAGED: &str = ">damaged</span>";
const AVAILABLE: &str = ">available</span>";

/// A mirror with one package, and the path of that package.
fn with_package() -> (Fixture, PathBuf) {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let package = fixture.cx.work_dir().join("mirror").join(served_archive_path("1.0.0"));
    (fixture, package)
}

/// The home page, once it has all `present` texts and none of `absent`.
#[track_caller]
pub(super) fn wait_for_home(server: &MirrorServer, present: &[&str], absent: &[&str]) -> String {
    let began = Instant::now();
    loop {
        let page = server.home_page();
        let is_done = present.iter().all(|text| page.contains(text))
            && !absent.iter().any(|text| page.contains(text));
        if is_done || began.elapsed() > WAIT_TIMEOUT {
            assert_has(&page, present, absent);
            return page;
        }
        pause_polling();
    }
}

fn flip_a_byte(mut bytes: Vec<u8>) -> Vec<u8> {
    bytes[40] ^= 1;
    bytes
}

#[test]
fn missing_package_is_logged_and_listed_after_each_start() {
    let (fixture, package) = with_package();
    fs::remove_file(package).unwrap();

    for _ in 0..2 {
        let mut server = MirrorServer::start(&fixture.cx, "mirror");
        server.wait_for_stderr("terraform-provider-net_1.0.0_linux_amd64.zip");
        wait_for_home(&server, &[ATTENTION, "acme/net 1.0.0", "is missing"], &[".zip", "not yet"]);
    }
}

#[test]
fn package_of_the_right_size_is_listed_until_it_is_repaired() {
    let (fixture, package) = with_package();
    fs::write(&package, flip_a_byte(fs::read(&package).unwrap())).unwrap();

    let server = MirrorServer::start(&fixture.cx, "mirror");
    wait_for_home(&server, &[ATTENTION, "acme/net 1.0.0", "checksum"], &[]);
    let page = || get_html(&server, &format!("-/providers/{NET}")).text();
    assert_has(&page(), &[DAMAGED], &[AVAILABLE, ">signed<"]);

    run_line(&fixture, "mirror verify mirror --fix").expect_code(0);
    assert_has(&page(), &[AVAILABLE, ">signed<"], &[DAMAGED]);
    assert_has(&wait_for_home(&server, &[], &[ATTENTION]), &[], &["needs attention"]);
}

#[test]
fn provider_without_its_catalog_is_listed_until_that_is_restored() {
    let (fixture, _) = with_package();
    let catalog = fixture.cx.work_dir().join(format!("mirror/catalogs/providers/{NET}.json"));
    let backup = fs::read(&catalog).unwrap();
    fs::remove_file(&catalog).unwrap();

    let server = MirrorServer::start(&fixture.cx, "mirror");
    wait_for_home(&server, &[ATTENTION, "acme/net", "has no catalog"], &[]);

    fs::write(&catalog, backup).unwrap();
    assert_has(&server.home_page(), &[], &[ATTENTION]);
}

#[test]
fn module_without_its_catalog_is_listed_until_that_is_restored() {
    let fixture = registry_with_app_module();
    fill_with_modules(&fixture);
    let catalogs = fixture.cx.work_dir().join("near/catalogs");
    let backup = fixture.cx.work_dir().join("backup");

    for (kind, name) in [("modules", "acme/app/any"), ("git", "git/"), ("archives", "archives/")] {
        fs::rename(catalogs.join(kind), &backup).unwrap();

        let server = MirrorServer::start(&fixture.cx, "near");
        wait_for_home(&server, &[ATTENTION, name, "has no catalog"], &[]);

        fs::rename(&backup, catalogs.join(kind)).unwrap();
        wait_for_home(&server, &[], &["has no catalog"]);
    }
}

#[test]
fn damaged_rules_and_index_files_are_listed() {
    let (fixture, _) = with_package();
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/*@9.0.0\" {{}}"));
    run_line(&fixture, &format!("mirror --to mirror {CONFIG}")).expect_code(0);
    let names = tree::names(&fixture.cx.work_dir().join("mirror"));
    let rules = names.iter().find(|name| name.ends_with("0000.json")).unwrap();
    fixture.cx.write(&format!("mirror/{rules}"), "{");
    fixture.cx.write(&format!("mirror/{NET}/index.json"), "{}");

    let server = MirrorServer::start(&fixture.cx, "mirror");

    wait_for_home(&server, &["recorded rules", "does not match the catalog"], &["0000.json"]);
}

#[test]
fn check_writes_nothing_and_ignores_an_upload_in_progress() {
    let (fixture, _) = with_package();
    fixture.cx.write(&format!("mirror/{}", served_archive_path("1.1.0")), "not listed yet");
    let mirror = fixture.cx.work_dir().join("mirror");
    let before = tree::tree_with_digests(&mirror);

    let server = MirrorServer::start(&fixture.cx, "mirror");
    let page = wait_for_home(&server, &["Checked for damage"], &["not yet"]);

    assert_has(&page, &[], &[ATTENTION]);
    assert_eq!(tree::tree_with_digests(&mirror), before);
}

#[test]
fn pulled_package_that_is_gone_is_damage_only_without_pull_through() {
    let fixture = Fixture::standard();
    let pulling =
        || MirrorServer::from_command(fixture.cx.command(["serve", "mirror", "--upstream", HOST]));
    let path = served_archive_path("1.0.0");
    assert_eq!(pulling().get(&path).status(), 200);
    fs::remove_file(fixture.cx.work_dir().join("mirror").join(path)).unwrap();

    let server = pulling();
    assert_has(&wait_for_home(&server, &[], &["not yet"]), &[], &["is missing from"]);
    assert_has(&get_html(&server, &format!("-/providers/{NET}")).text(), &[AVAILABLE], &[DAMAGED]);
    drop(server);

    wait_for_home(&MirrorServer::start(&fixture.cx, "mirror"), &["is missing from"], &[]);
}

#[test]
fn package_in_a_bucket_is_read_only_after_it_was_served() {
    let mut fixture = Fixture::standard();
    let bucket = TestBucket::start(&mut fixture.cx);
    mirror_to(&fixture, &bucket.url("tf"), &format!("{NET}@1.0.0"));
    let path = served_archive_path("1.0.0");
    let key = format!("tf/{path}");
    bucket.put(&key, flip_a_byte(bucket.get(&key).unwrap().body.to_vec()));
    bucket.server.clear_requests();

    let server = MirrorServer::start(&fixture.cx, &bucket.url("tf"));
    assert_has(&wait_for_home(&server, &[], &["not yet"]), &["when first served"], &[ATTENTION]);
    assert!(bucket.server.request_lines().iter().all(|line| !line.contains(".zip")));

    assert_eq!(server.get(&path).status(), 200);
    wait_for_home(&server, &[ATTENTION, "acme/net 1.0.0", "checksum"], &[]);
}

#[test]
fn damaged_version_is_marked_on_the_pages_of_its_submodules_and_in_a_search() {
    let mut fixture = Fixture::standard();
    mirror_module_files(&mut fixture, "mirror", &["1.0.0", "2.0.0"], &|version| {
        ["sub/main.tf", "sub/modules/dns/main.tf"]
            .map(|path| archive_file(path, &format!("# {version}")))
            .into()
    });
    let server = MirrorServer::start(&fixture.cx, "mirror");
    wait_for_home(&server, &[], &["not yet"]);

    // The size stays, and the daily reading is over, so only the page can find this damage.
    let mirror = fixture.cx.work_dir().join("mirror");
    let names = tree::names(&mirror);
    let package = mirror.join(names.iter().find(|name| name.contains("/1.0.0/subdir-")).unwrap());
    let original = fs::read(&package).unwrap();
    fs::write(&package, flip_a_byte(original.clone())).unwrap();

    let module = format!("-/modules/{HOST}/acme/vpc/aws");
    let count_marks = |path: &str| {
        let page = get_html(&server, path);
        assert_eq!(page.status(), 200, "{path}");
        (page.text().matches(DAMAGED).count(), page.text().matches(AVAILABLE).count())
    };

    // The heading marks the selected version, and the table marks each version.
    let submodule = format!("{module}?version=1.0.0&submodule=modules/dns");
    assert_eq!(count_marks(&submodule), (2, 1));
    assert_eq!(count_marks(&format!("{module}?version=1.0.0")), (2, 1));
    assert_eq!(count_marks(&format!("{module}?version=2.0.0")), (1, 1));
    assert_eq!(count_marks("?q=vpc@1.0.0"), (1, 0));
    assert_eq!(count_marks("?q=vpc@2.0.0"), (0, 1));
    assert_eq!(get_html(&server, &format!("{module}?submodule=modules/other")).status(), 404);

    fs::write(&package, original).unwrap();
    assert_eq!(count_marks(&submodule), (0, 2));
}

#[test]
fn versions_beyond_the_limit_of_the_notices_are_marked() {
    let Fixture { cx, .. } = Fixture::standard();
    let package = json!({ "sha256": "0".repeat(64), "size": 1 });
    let release = |minor| json!({ "version": format!("1.{minor}.0"), "package": package });
    let entries: Vec<_> =
        (0..120).map(|minor| json!({ "contents": { "module": release(minor) } })).collect();
    let id = format!("modules/{HOST}/acme/vpc/aws");
    write_catalog(&cx, &id, &entries);

    let server = MirrorServer::start(&cx, "mirror");
    wait_for_home(&server, &[ATTENTION], &[]);

    for page in 1..=3 {
        let page = get_html(&server, &format!("-/{id}?page={page}"));
        assert_has(&page.text(), &[DAMAGED], &[AVAILABLE]);
    }
}

#[test]
fn badges_need_no_download_from_a_bucket() {
    let mut fixture = Fixture::standard();
    let bucket = TestBucket::start(&mut fixture.cx);
    mirror_to(&fixture, &bucket.url("tf"), &format!("{NET}@1.0.0"));
    bucket.put(&format!("tf/{}", served_archive_path("1.0.0")), b"cut".to_vec());
    bucket.server.clear_requests();

    let server = MirrorServer::start(&fixture.cx, &bucket.url("tf"));
    wait_for_home(&server, &[ATTENTION], &[]);

    assert_has(&get_html(&server, &format!("-/providers/{NET}")).text(), &[DAMAGED], &[AVAILABLE]);
    let is_download = |line: &String| line.starts_with("GET") && line.contains(".zip");
    assert!(!bucket.server.request_lines().iter().any(is_download));
}
