//! Modules of mirrors in buckets: packages of registries, repositories and archives.

use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::external_store::ExternalStore;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::{
    GIT_SERVER, app_address, commit_changes, publish_module_files, registry_with_app_module,
    tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::{Fault, Outcome, Reply, TestBucket, exit_code};

/// A root module that calls a registry module and a git module. The repository has a branch and a
/// tag.
fn fixture() -> Fixture {
    let fixture = registry_with_app_module();
    let net = tagged_repository(&fixture, "net", &[("sub/main.tf", "# net\n")]);
    let calls = call("app", &app_address()) + &call("net", &format!("{net}//sub?ref=v1"));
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

#[test]
fn bucket_has_the_modules_that_a_directory_would_have() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");

    mirror(&fixture, &url, &[]).expect_code(0);
    mirror(&fixture, "mirror", &[]).expect_code(0);

    let is_module = |name: &String| name.starts_with("modules/") || name.starts_with("git/");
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

    let list =
        |mirror: &str| fixture.run(["mirror", "list", "--mirror", mirror]).expect_code(0).stdout;
    assert_eq!(list(&url), list("mirror"));
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn modules_move_between_buckets_and_directories() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    fixture.registry.route("/files/a.zip", Reply::body(zip(&[archive_file("main.tf", "#")])));
    let calls = fixture.cx.read("root/main.tf") + &call("a", &fixture.registry.url("/files/a.zip"));
    fixture.cx.write("root/main.tf", calls);

    let [first, second] = ["first", "second"].map(|prefix| bucket.url(prefix));
    mirror(&fixture, &first, &[]).expect_code(0);
    for (from, to) in [(&*first, "copy"), ("copy", &*second), (&*second, "last")] {
        fixture.run(["mirror", "copy", "--from", from, "--to", to]).expect_code(0);
        fixture.run(["mirror", "verify", "--mirror", to]).expect_code(0);
    }

    let list =
        |mirror: &str| fixture.run(["mirror", "list", "--mirror", mirror]).expect_code(0).stdout;
    assert!(list("last").contains("/files/a.zip"), "{}", list("last"));
    assert_eq!(list("last"), list(&first));
}

#[test]
fn damaged_modules_in_a_bucket_are_reported_and_repaired() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    mirror(&fixture, &url, &[]).expect_code(0);

    let keys = bucket.keys();
    bucket.put(keys.iter().find(|key| key.ends_with(".bundle")).unwrap(), "");
    let archive = keys.iter().find(|key| key.ends_with("/app/any/1.0.0/module.zip")).unwrap();
    let body = bucket.get(archive).unwrap().body;
    bucket.put(archive, vec![0; body.len()]);
    let versions = archive.replace("1.0.0/module.zip", "versions");
    bucket.put(&versions, "{");

    let found =
        fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(exit_code::VERIFICATION);
    for name in [".bundle", "1.0.0/module.zip", "any/versions"] {
        assert!(found.stdout.contains(name), "{found}");
    }

    fixture
        .run(["mirror", "verify", "--mirror", &url, "--fix", "--allow-host=git.example.test"])
        .expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
    assert!(bucket.get(archive).unwrap().body == body);
}

/// The first run stalls before it writes the catalog, until the second run has finished.
#[test]
fn runs_that_change_one_repository_concurrently_lose_nothing() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    mirror(&fixture, &url, &[]).expect_code(0);

    let catalog = bucket.keys().into_iter().find(|key| key.contains("catalogs/git/")).unwrap();
    let origin = fixture.cx.path("net");
    let path = format!("/mirrors/{catalog}");
    let release = |tag: &str| {
        git(&origin, &["reset", "--quiet", "--hard", "v1"]);
        fs::write(origin.join("sub").join(tag), tag).unwrap();
        commit_changes(&origin);
        git(&origin, &["tag", tag]);
        fixture.cx.write(
            &format!("{tag}/main.tf"),
            call("net", &format!("git::{GIT_SERVER}/net//sub?ref={tag}")),
        );
        fixture.cx.spawn(["mirror", "--root", tag, "--to", &url, "--platform", LINUX])
    };

    bucket.server.fault(&format!("PUT {path}"), Fault::StallBeforeHead);
    bucket.server.clear_requests();
    let slow = release("v2");
    let is_put = |line: &String| line.starts_with(&format!("PUT {path}"));
    let mut count = 0;
    while !bucket.server.request_lines().iter().any(is_put) {
        count += 1;
        bucket.server.wait_for(&path, count);
    }

    bucket.server.clear_faults();
    git(&origin, &["tag", "--delete", "v2"]);
    release("v3").wait().expect_code(0);
    bucket.server.resume_stalled();
    slow.wait().expect_code(0);

    for tag in ["v1", "v2", "v3"] {
        assert!(text(&bucket, &catalog).contains(&format!("refs/tags/{tag}")), "{tag}");
    }
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn a_run_with_nothing_new_writes_no_module_file() {
    let mut fixture = fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    mirror(&fixture, &url, &[]).expect_code(0);

    bucket.server.clear_requests();
    mirror(&fixture, &url, &[]).expect_code(0);

    let mut lines = bucket.server.request_lines();
    lines.retain(|line| {
        line.starts_with("PUT ") && (line.contains("/modules/") || line.contains("/git/"))
    });
    assert_eq!(lines, [""; 0]);
}

#[test]
fn machines_that_add_versions_concurrently_list_all_of_them() {
    let mut fixture = registry_with_app_module();
    let bucket = TestBucket::start(&mut fixture.cx);
    let versions = ["1.0.0", "1.1.0", "1.2.0", "1.3.0", "1.4.0", "1.5.0"];
    publish_module_files(&fixture, "acme/many/any", &versions, &[archive_file("main.tf", "#")]);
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
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn external_s3_store_holds_modules() {
    let mut fixture = fixture();
    let Some(_store) = ExternalStore::s3(&mut fixture.cx) else {
        return;
    };

    let url = "s3://mirrors/some/prefix";
    mirror(&fixture, url, &[]).expect_code(0);
    let kept = mirror(&fixture, url, &[]).expect_code(0);
    assert!(kept.stdout.contains("kept"), "{kept}");
    fixture.run(["mirror", "verify", "--mirror", url]).expect_code(0);

    fixture.run(["mirror", "copy", "--from", url, "--to", "copy"]).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", "copy"]).expect_code(0);
}
