//! Modules of mirrors in buckets: packages of registries, repositories and archives.

use std::fs;

use super::modules::{GIT, app, commit, git, publish, repository, scene as registry_scene};
use crate::commands::fixture::{Fixture, HOST, LINUX};
use crate::commands::module_fixture::{call, file};
use crate::support::archive::zip;
use crate::support::external_store::ExternalStore;
use crate::support::{Fault, Outcome, Reply, TestBucket, TestContext, terraform};

/// A root module that calls a module of a registry and one of a repository, which has a branch and a tag.
fn fixture() -> Fixture {
    let fixture = registry_scene();
    let net = repository(&fixture, "net", &[("sub/main.tf", "# net\n")]);
    let calls = call("app", &app()) + &call("net", &format!("{net}//sub?ref=v1"));
    fixture.cx.write("root/main.tf", calls);
    fixture
}

fn mirror(fixture: &Fixture, to: &str, more: &[&str]) -> Outcome {
    let usual = ["mirror", "--root", "root", "--to", to, "--platform", LINUX];
    fixture.cx.run(usual.iter().chain(more))
}

fn text(bucket: &TestBucket, key: &str) -> String {
    let object = bucket.get(key).unwrap_or_else(|| panic!("{key} is not in {:#?}", bucket.keys()));
    String::from_utf8(object.body.to_vec()).unwrap()
}

/// The key of a file of the repository `net`.
fn net_repository_key(name: &str) -> String {
    format!("mirror/git/{}/net.git/{name}", GIT.trim_start_matches("https://"))
}

#[test]
fn bucket_has_the_modules_that_a_directory_would_have() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    mirror(&fixture, &url, &[]).expect_code(0);
    mirror(&fixture, "mirror", &[]).expect_code(0);
    let is_module = |name: &String| {
        ["modules/", "git/", "client/"].iter().any(|dir| name.starts_with(dir))
            && !name.ends_with("nginx.conf")
            && !name.contains("/changes/")
    };
    let mut names = fixture.names("mirror");
    names.retain(|name| {
        is_module(name) && fixture.cx.work_dir().join("mirror").join(name).is_file()
    });
    let mut keys = bucket.keys();
    keys = keys.iter().filter_map(|key| Some(key.strip_prefix("mirror/")?.to_owned())).collect();
    keys.retain(is_module);
    assert_eq!(keys, names);
    for name in names.iter().filter(|name| name.starts_with("modules/")) {
        let file = fs::read(fixture.cx.work_dir().join("mirror").join(name)).unwrap();
        let object = bucket.get(&format!("mirror/{name}")).unwrap();
        assert!(object.body == file, "{name}");
    }
    let kept = mirror(&fixture, &url, &[]).expect_code(0);
    assert!(kept.stdout.contains("and 3 modules") && kept.stdout.contains("kept"), "{kept}");
    let list = |mirror: &str| fixture.run(["list", "--mirror", mirror]).expect_code(0).stdout;
    assert_eq!(list(&url), list("mirror"));
    fixture.run(["verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn modules_move_between_buckets_and_directories() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    fixture.registry.route("/files/a.zip", Reply::body(zip(&[file("main.tf", "#")])));
    let calls = fixture.cx.read("root/main.tf") + &call("a", &fixture.registry.url("/files/a.zip"));
    fixture.cx.write("root/main.tf", calls);
    let [first, second] = ["first", "second"].map(|prefix| bucket.url(prefix));
    mirror(&fixture, &first, &[]).expect_code(0);
    for (from, to) in [(&*first, "copy"), ("copy", &*second), (&*second, "last")] {
        fixture.run(["mirror", "--from", from, "--to", to]).expect_code(0);
        fixture.run(["verify", "--mirror", to]).expect_code(0);
    }
    let list = |mirror: &str| fixture.run(["list", "--mirror", mirror]).expect_code(0).stdout;
    assert!(list("last").contains(".bin"), "{}", list("last"));
    assert_eq!(list("last"), list(&first));
    let readme = text(&bucket, "first/README.md");
    assert!(readme.contains(&format!("mirror --from {first} --to DIR")), "{readme}");
    let place = GIT.trim_start_matches("https://");
    let bare = fixture.cx.work_dir().join(format!("last/git/{place}/net.git"));
    git(&bare, &["rev-parse", "--quiet", "v1^{commit}"]);
}

#[test]
fn new_commits_are_added_and_no_pack_is_sent_again() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    mirror(&fixture, &url, &[]).expect_code(0);
    let origin = fixture.cx.path("net");
    fs::write(origin.join("sub/more.tf"), "# more\n").unwrap();
    commit(&origin);
    git(&origin, &["tag", "v2"]);
    let calls = call("net", &format!("git::{GIT}/net//sub?ref=v2"));
    fixture.cx.write("root/main.tf", calls);
    bucket.server.clear_requests();
    mirror(&fixture, &url, &[]).expect_code(0);
    let mut written = bucket.server.request_lines();
    written.retain(|line| line.starts_with("PUT ") && line.contains("/net.git/"));
    let places: Vec<_> = written.iter().filter_map(|line| line.split("/net.git/").nth(1)).collect();
    let order = ["objects/pack/", "objects/pack/", "changes/", "objects/info/packs", "packed-refs"];
    assert_eq!(places.len(), order.len() + 1, "{places:#?}");
    assert!(places.iter().zip(order).all(|(it, start)| it.starts_with(start)), "{places:#?}");
    assert!(places[5].starts_with("info/refs"), "{places:#?}");
    let names = text(&bucket, &net_repository_key("info/refs"));
    assert!(names.contains("refs/tags/v1\n") && names.contains("refs/tags/v2\n"), "{names}");
    fixture.run(["verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn clients_get_modules_from_the_web_address_of_a_bucket() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let ca = bucket.server.ca_file().to_str().unwrap().to_owned();
    let settings = ["--served-at", &bucket.web_url("mirror"), "--served-ca", &ca];
    mirror(&fixture, &bucket.url("mirror"), &settings).expect_code(0);
    let mut far = TestContext::new(env!("CARGO_BIN_EXE_provender"));
    let settings = far.write("gitconfig", text(&bucket, "mirror/client/gitconfig"));
    far.config(&text(&bucket, "mirror/client/terraform.rc"));
    far.env("GIT_CONFIG_GLOBAL", settings);
    far.env("SSL_CERT_FILE", &ca);
    far.write("main.tf", fixture.cx.read("root/main.tf"));
    for tool in terraform::all().iter().rev() {
        if tool.name != "tofu" {
            bucket.enable_location_header();
        }
        far.run_program(&tool.program, ["init", "-no-color", "-input=false"]).expect_code(0);
        assert_eq!(far.read(".terraform/modules/net/sub/main.tf"), "# net\n");
        fs::remove_dir_all(far.work_dir().join(".terraform")).unwrap();
    }
}

#[test]
fn damaged_modules_in_a_bucket_are_reported_and_repaired() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    mirror(&fixture, &url, &[]).expect_code(0);
    let names = text(&bucket, &net_repository_key("info/refs"));
    bucket.put(&net_repository_key("info/refs"), "");
    let keys = bucket.keys();
    let archive = keys.iter().find(|key| key.ends_with("/app/any/1.0.0/module.zip")).unwrap();
    let body = bucket.get(archive).unwrap().body;
    bucket.put(archive, vec![0; body.len()]);
    let versions = archive.replace("1.0.0/module.zip", "versions");
    bucket.put(&versions, "{");
    let found = fixture.run(["verify", "--mirror", &url]).expect_code(10);
    for name in ["net.git/info/refs", "1.0.0/module.zip", "any/versions"] {
        assert!(found.stdout.contains(name), "{found}");
    }
    fixture.run(["verify", "--mirror", &url, "--fix"]).expect_code(0);
    fixture.run(["verify", "--mirror", &url]).expect_code(0);
    assert_eq!(text(&bucket, &net_repository_key("info/refs")), names);
    assert!(bucket.get(archive).unwrap().body == body);
}

/// Lets a run wait in the middle of its changes until another one has finished, then looks at both.
#[test]
fn runs_that_change_one_repository_concurrently_lose_nothing() {
    for place in ["objects/info/packs", "info/refs"] {
        let mut fixture = fixture();
        let bucket = TestBucket::start(&mut fixture.cx);
        let url = bucket.url("mirror");
        mirror(&fixture, &url, &[]).expect_code(0);
        let origin = fixture.cx.path("net");
        let call_of = |tag: &str| call("net", &format!("git::{GIT}/net//sub?ref={tag}"));
        let tag = |tag: &str| {
            fs::write(origin.join("sub").join(tag), tag).unwrap();
            commit(&origin);
            git(&origin, &["tag", tag]);
        };
        tag("v2");
        fixture.cx.write("root/main.tf", call_of("v2"));
        let path = format!("/mirrors/{}", net_repository_key(place));
        bucket.server.clear_requests();
        bucket.server.fault(&format!("PUT {path}"), Fault::StallBeforeHead);
        let slow = ["mirror", "--root", "root", "--to", &url, "--platform", LINUX];
        let slow = fixture.cx.spawn(slow);
        bucket.server.wait_for(&path, 1);
        bucket.server.clear_faults();
        // Each run sees other tags of the origin.
        git(&origin, &["tag", "--delete", "v2"]);
        tag("v3");
        fixture.cx.write("other/main.tf", call_of("v3"));
        let other = ["mirror", "--root", "other", "--to", &url, "--platform", LINUX];
        fixture.run(other).expect_code(0);
        bucket.server.resume_stalled();
        slow.wait().expect_code(0);
        let names = text(&bucket, &net_repository_key("info/refs"));
        for tag in ["v1", "v2", "v3"] {
            assert!(names.contains(&format!("refs/tags/{tag}\n")), "{place}: {names}");
        }
        fixture.run(["verify", "--mirror", &url]).expect_code(0);
    }
}

#[test]
fn machines_that_add_versions_concurrently_list_all_of_them() {
    let mut fixture = registry_scene();
    let bucket = TestBucket::start(&mut fixture.cx);
    let versions = ["1.0.0", "1.1.0", "1.2.0", "1.3.0", "1.4.0", "1.5.0"];
    publish(&fixture, "acme/many/any", &versions, &[file("main.tf", "#")]);
    let url = bucket.url("mirror");
    let start = |version| {
        let address = format!("{HOST}/acme/many/any@{version}");
        fixture.cx.spawn(["mirror", &address, "--to", &url, "--platform", LINUX])
    };
    for running in versions.map(start) {
        running.wait().expect_code(0);
    }
    let listed = text(&bucket, &format!("mirror/modules/{HOST}/acme/many/any/versions"));
    for version in versions {
        assert!(listed.contains(&format!("\"{version}\"")), "{listed}");
    }
    fixture.run(["verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn run_with_nothing_new_reads_no_document_twice() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    mirror(&fixture, &url, &[]).expect_code(0);
    bucket.server.clear_requests();
    mirror(&fixture, &url, &[]).expect_code(0);
    let mut lines = bucket.server.request_lines();
    assert!(lines.iter().all(|line| line.starts_with("GET ")), "{lines:#?}");
    let count = lines.len();
    lines.sort();
    lines.dedup();
    assert_eq!(lines.len(), count, "{lines:#?}");
}

#[test]
fn killed_run_leaves_a_valid_repository_and_the_next_one_finishes() {
    for place in ["config", "packed-refs", "info/refs"] {
        let mut fixture = fixture();
        let bucket = TestBucket::start(&mut fixture.cx);
        let (url, path) = (bucket.url("mirror"), format!("/mirrors/{}", net_repository_key(place)));
        bucket.server.fault(&format!("PUT {path}"), Fault::StallBeforeHead);
        let run = ["mirror", "--root", "root", "--to", &url, "--platform", LINUX];
        let mut killed = fixture.cx.spawn(run);
        bucket.server.wait_for(&path, 1);
        killed.kill();
        killed.wait();
        bucket.server.clear_faults();
        assert_eq!(bucket.get(&net_repository_key("info/refs")).is_some(), place == "info/refs");
        mirror(&fixture, &url, &[]).expect_code(0);
        fixture.run(["verify", "--mirror", &url]).expect_code(0);
    }
}

#[test]
fn other_stores_take_modules_as_well() {
    let mut fixture = fixture();
    let Some(_store) = ExternalStore::s3(&mut fixture.cx) else {
        return;
    };
    let url = "s3://mirrors/some/prefix";
    mirror(&fixture, url, &[]).expect_code(0);
    let kept = mirror(&fixture, url, &[]).expect_code(0);
    assert!(kept.stdout.contains("kept"), "{kept}");
    fixture.run(["verify", "--mirror", url]).expect_code(0);
    fixture.run(["mirror", "--from", url, "--to", "copy"]).expect_code(0);
    fixture.run(["verify", "--mirror", "copy"]).expect_code(0);
}
