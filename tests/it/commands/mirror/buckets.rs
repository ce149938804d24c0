//! Mirrors in buckets: the commands do the same as with a directory, against an object store in the test process.

use std::fs;

use provender_test_support::external_store::ExternalStore;
use provender_test_support::fixtures::basic::{CONFIG, Fixture, with_compromised_registry};
use provender_test_support::fixtures::buckets::{
    MULTIPART_PAYLOAD, is_read_like_a_directory, mirror_all_versions, with_empty_bucket,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::registry::paths;
use provender_test_support::{Fault, ProviderSpec, Reply, TestBucket, exit_code};

#[test]
fn bucket_has_the_files_that_a_directory_would_have() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0", "1.1.0+b1"]);
    mirror_all_versions(&fixture, &bucket.url("some/prefix"), &[]).expect_code(0);
    mirror_all_versions(&fixture, "mirror", &[]).expect_code(0);

    let mut names = fixture.names("mirror");
    names.retain(|name| !name.starts_with("catalogs/"));
    for name in &names {
        let object = bucket.get(&format!("some/prefix/{name}"));
        let object = object.unwrap_or_else(|| panic!("{name} is not in {:#?}", bucket.keys()));
        let file = fs::read(fixture.cx.work_dir().join("mirror").join(name)).unwrap();
        assert!(object.body == file, "{name}");

        let (content_type, cache) = match name.rsplit_once('.') {
            Some((_, "json")) => ("application/json", "max-age=60"),
            Some((_, "zip")) => ("application/zip", "max-age=31536000, immutable"),
            _ => ("application/octet-stream", "max-age=60"),
        };
        assert_eq!(
            (&*object.content_type, &*object.cache_control),
            (content_type, cache),
            "{name}"
        );

        // S3 reads a `+` in the path of a request as a space.
        assert!(bucket.get(&format!("some/prefix/{}", name.replace('+', " "))).is_some());
    }

    let others =
        bucket.keys().into_iter().filter(|key| !key.contains(' ') && !key.contains("/catalogs/"));
    assert_eq!(others.count(), names.len());
}

#[test]
fn bucket_is_listed_verified_and_read_like_a_directory() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0", "1.1.0+b1", "1.2.0-Beta1"]);
    is_read_like_a_directory(&fixture, &bucket.url("mirror"));
}

#[test]
fn damaged_bucket_is_reported_and_repaired() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0"]);
    let url = bucket.url("mirror");
    mirror_all_versions(&fixture, &url, &[]).expect_code(0);

    let provider = format!("mirror/{HOST}/acme/net");
    let archive = format!("{provider}/terraform-provider-net_1.0.0_{LINUX}.zip");
    let size = bucket.get(&archive).unwrap().body.len();
    bucket.put(&archive, vec![0; size]);
    bucket.put(&format!("{provider}/index.json"), "{}");
    bucket.put(&format!("{provider}/page.html"), "<html>");

    let found =
        fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(exit_code::VERIFICATION);
    for name in ["index.json", "page.html", "linux_amd64.zip"] {
        let location = format!("{url}/{HOST}/acme/net");
        assert!(found.stdout.contains(name) && found.stdout.contains(&location), "{found}");
    }

    fixture.run(["mirror", "verify", "--mirror", &url, "--fix"]);
    let left = fixture.run(["mirror", "verify", "--mirror", &url]);
    assert!(left.stdout.contains("page.html") && !left.stdout.contains("index.json"), "{left}");
}

#[test]
fn pruned_version_leaves_the_bucket_and_comes_back() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0", "1.1.0"]);
    let url = bucket.url("mirror");
    mirror_all_versions(&fixture, &url, &[]).expect_code(0);
    let versions =
        || bucket.get(&format!("mirror/{HOST}/acme/net/index.json")).map(|object| object.body);
    let before = versions();

    fixture.root([("acme/net", "1.1.0")]);
    fixture.cx.write("provender.hcl", "");
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    let prune = ["mirror", "prune", "--mirror", &url, "--unused-for", "0d", "--yes"];
    let pruned = fixture.run(prune).expect_code(0);
    assert!(pruned.stdout.contains("removed 1 provider package"), "{pruned}");
    assert_ne!(versions(), before);

    let archive = format!("terraform-provider-net_1.0.0_{LINUX}.zip");
    let unlisted_flags = || {
        let keys = bucket.keys().into_iter().filter(|key| key.ends_with(&archive));
        keys.map(|key| key.contains("/unlisted/")).collect::<Vec<_>>()
    };
    assert_eq!(unlisted_flags(), [true]);

    fixture.registry.clear_requests();
    mirror_all_versions(&fixture, &url, &[]).expect_code(0);
    assert_eq!((unlisted_flags(), versions()), (vec![false], before));
}

#[test]
fn run_with_nothing_new_requests_listings_but_no_packages() {
    let versions: [String; 30] = std::array::from_fn(|minor| format!("1.{minor}.0"));
    let (fixture, bucket) = with_empty_bucket(versions.each_ref().map(String::as_str));
    let url = bucket.url("mirror");

    mirror_all_versions(&fixture, &url, &[]).expect_code(0);
    let (_, first) = listings_and_others(&bucket);
    assert_eq!(first.iter().filter(|line| line.contains("/.probe")).count(), 2, "{first:#?}");

    let kept = mirror_all_versions(&fixture, &url, &[]).expect_code(0);
    assert!(kept.stdout.contains("kept 30 provider packages"), "{kept}");
    let (listings, others) = listings_and_others(&bucket);
    assert!(listings.len() <= 15, "{listings:#?}");
    assert!(others.len() <= 8 && others.iter().all(|line| !line.starts_with("PUT")), "{others:#?}");
}

/// The requests since the last call, split into listings and other requests.
fn listings_and_others(bucket: &TestBucket) -> (Vec<String>, Vec<String>) {
    let lines = bucket.server.request_lines();
    bucket.server.clear_requests();
    lines.into_iter().partition(|line| line.contains("list-type"))
}

#[test]
fn install_reads_only_the_catalog_and_the_package() {
    let versions: [String; 20] = std::array::from_fn(|minor| format!("1.{minor}.0"));
    let (fixture, bucket) = with_empty_bucket(versions.each_ref().map(String::as_str));
    let url = bucket.url("mirror");
    mirror_all_versions(&fixture, &url, &[]).expect_code(0);
    fixture.root([("acme/net", "1.1.0")]);
    bucket.server.clear_requests();

    fixture.install(["--mirror", &url, "--no-cache"]).expect_code(0);
    let (listings, others) = listings_and_others(&bucket);
    assert!(listings.len() == 1 && others.len() <= 3, "{listings:#?} {others:#?}");
}

#[test]
fn change_that_another_writer_overwrites_is_repeated_without_conditional_writes() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0", "1.1.0"]);
    bucket.ignore_conditions();
    let url = bucket.url("mirror");
    let add = |version: &str| {
        let address = format!("{HOST}/acme/net@{version}");
        fixture.run(["mirror", &address, "--to", &url, "--platform", LINUX]).expect_code(0);
    };
    add("1.0.0");

    bucket.overwrite_next_write(&format!("mirror/catalogs/providers/{HOST}/acme/net.json"));
    add("1.1.0");

    let verified = fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
    assert!(verified.stdout.contains("verified 2 provider packages"), "{verified}");
}

#[test]
fn conditional_writes_are_used_only_if_the_store_supports_them() {
    for is_obeyed in [true, false] {
        let (fixture, bucket) = with_empty_bucket(["1.0.0", "1.1.0"]);
        if !is_obeyed {
            bucket.ignore_conditions();
        }

        let url = bucket.url("mirror");
        let first = format!("{HOST}/acme/net@1.0.0");
        fixture.run(["mirror", &first, "--to", &url, "--platform", LINUX]).expect_code(0);
        mirror_all_versions(&fixture, &url, &[]).expect_code(0);

        let mut writes = bucket.server.requests();
        writes.retain(|request| {
            request.method == "PUT" && request.path().contains("/catalogs/providers/")
        });
        for condition in ["if-none-match", "if-match"] {
            let is_sent = writes.iter().any(|request| request.header(condition).is_some());
            assert_eq!(is_sent, is_obeyed, "{condition}");
        }

        let verified = fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
        assert!(verified.stdout.contains("verified 2 provider packages"), "{verified}");
    }
}

#[test]
fn later_of_two_first_runs_sees_which_key_the_other_has_stored() {
    let mut fixture = Fixture::with_providers([with_compromised_registry(false)]);
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    let archive = paths::archive("acme/net", "2.0.0", LINUX);
    let [first, second] = ["1.0.0", "2.0.0"].map(|version| format!("{HOST}/acme/net@{version}"));

    fixture.registry.fault(&archive, Fault::Stall { after: 100 });
    let late = fixture.cx.spawn(["mirror", &second, "--to", &url, "--platform", LINUX]);
    fixture.registry.wait_for(&archive, 1);

    let run = ["mirror", &first, "--to", &url, "--platform", LINUX];
    fixture.cx.run(run).expect_code(0);

    // The registry of the stalled run does not have the version that was mirrored meanwhile.
    let metadata = paths::download("acme/net", "1.0.0", LINUX);
    fixture.registry.route(&metadata, Reply::status(404));
    fixture.registry.resume_stalled();

    let outcome = late.wait().expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("but this provider is known to use `"), "{outcome}");
    let index = |version: &str| bucket.get(&format!("mirror/{HOST}/acme/net/{version}.json"));
    assert!(index("1.0.0").is_some() && index("2.0.0").is_none(), "{:#?}", bucket.keys());
}

#[test]
fn terraform_installs_from_the_web_address_of_a_bucket() {
    let (mut fixture, bucket) = with_empty_bucket(["1.0.0+b1"]);
    let web = bucket.web_url("mirror");
    mirror_all_versions(&fixture, &bucket.url("mirror"), &[]).expect_code(0);

    fixture.cx.config(&format!(
        "provider_installation {{\n  network_mirror {{\n    url = \"{web}\"\n  }}\n}}\n"
    ));
    fixture.root([("acme/net", "1.0.0+b1")]);

    fixture.install_in(".", ["--mirror", &web, "--no-cache"]).expect_code(0);

    fixture.uninstall_in(".");
    if let Some(outcome) = fixture.cx.terraform(["init"]) {
        outcome.expect_code(0);
    }
}

/// Fills the mirror at `url`, installs from it, and prunes its last package.
fn fill_read_and_empty(fixture: &Fixture, url: &str) {
    mirror_all_versions(fixture, url, &[]).expect_code(0);
    let kept = mirror_all_versions(fixture, url, &[]).expect_code(0);
    assert!(kept.stdout.contains("kept 1 provider package"), "{kept}");
    fixture.run(["mirror", "verify", "--mirror", url, "--require-signature"]).expect_code(0);

    fixture.root([("acme/net", "1.0.0")]);
    fixture.install(["--mirror", url]).expect_code(0);

    fixture.cx.write("provender.hcl", "");
    fixture.cx.write("main.tf", "");
    fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();

    let prune =
        ["mirror", "prune", "--mirror", url, "--unused-for", "0d", "--grace", "0d", "--yes"];
    fixture.run(prune).expect_failure(exit_code::LOCAL, "would become empty");
    fixture.cx.run(prune.into_iter().chain(["--allow-empty"])).expect_code(0);
    let empty = fixture.run(["mirror", "list", "--mirror", url]);
    assert!(!empty.stdout.contains("MiB"), "{empty}");
}

/// A fixture with a package that is uploaded in several parts.
fn with_multipart_package() -> Fixture {
    Fixture::with_providers([ProviderSpec::new("acme/net")
        .version("1.0.0")
        .payload_size(MULTIPART_PAYLOAD)])
}

#[test]
fn mirror_can_be_in_an_external_s3_store() {
    let mut fixture = with_multipart_package();
    if let Some(_store) = ExternalStore::s3(&mut fixture.cx) {
        fill_read_and_empty(&fixture, "s3://mirrors/some/prefix");
    }
}

#[test]
fn mirror_can_be_in_google_cloud_storage() {
    let mut fixture = with_multipart_package();
    let bucket = TestBucket::start(&mut fixture.cx);
    fill_read_and_empty(&fixture, &bucket.url("some/prefix").replace("s3:", "gs:"));
}

#[test]
fn mirror_can_be_in_azure_blob_storage() {
    let mut fixture = with_multipart_package();
    if let Some(_store) = ExternalStore::azure(&mut fixture.cx) {
        fill_read_and_empty(&fixture, "az://mirrors/some/prefix");
    }
}

#[test]
fn unusual_endpoint_urls_do_not_panic() {
    let (mut fixture, bucket) = with_empty_bucket(["1.0.0"]);
    let url = bucket.url("mirror");

    fixture.cx.env("AWS_ENDPOINT_URL", "localhost:9000");
    let outcome =
        fixture.run(["mirror", "list", "--mirror", &url]).expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("`AWS_ENDPOINT_URL` is not a URL"), "{outcome}");

    // An empty variable counts as unset. Tests cannot reach Amazon's endpoint, hence `--offline`.
    fixture.cx.env("AWS_ENDPOINT_URL", "");
    let outcome = fixture.run(["--offline", "mirror", "list", "--mirror", &url]);
    assert!(outcome.code == exit_code::NOT_FOUND && !outcome.stderr.contains("bug"), "{outcome}");
}

#[test]
fn minio_enforces_the_policy_of_the_guide() {
    const LOCATION: &str = "s3://mirrors/terraform";

    let mut fixture = Fixture::standard();
    let Some(store) = ExternalStore::s3(&mut fixture.cx) else { return };
    mirror_all_versions(&fixture, LOCATION, &[]).expect_code(0);
    store.put("/private", b"");

    let guide =
        fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/guides/storage.md")).unwrap();
    let policy = guide.split("```").find_map(|block| block.strip_prefix("json")).unwrap().trim();
    let dir = format!("/terraform/{HOST}/acme/net");
    let index = format!("{dir}/index.json");

    // This machine is outside the network of the example.
    store.put("?policy", policy.as_bytes());
    assert_eq!(store.anonymous_status("GET", &index), 403);

    // The operator can still read and move the hidden files.
    store.put("?policy", policy.replace("203.0.113.0/24", "127.0.0.0/8").as_bytes());
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@2.0.0\" {{}}\n"));
    mirror_all_versions(&fixture, LOCATION, &[CONFIG]).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", LOCATION]).expect_code(0);

    let archive = |version| paths::filename("acme/net", version, LINUX);
    for (method, path, status) in [
        ("GET", index.clone(), 200),
        ("GET", format!("{dir}/catalog.json"), 200),
        ("GET", format!("{dir}/{}", archive("1.0.0")), 200),
        ("GET", format!("{dir}/{}", archive("2.0.0")), 404),
        ("GET", format!("{dir}/unlisted/{}", archive("2.0.0")), 403),
        ("GET", format!("/terraform/catalogs/providers/{HOST}/acme/net.json"), 403),
        ("GET", "/private".to_owned(), 403),
        ("PUT", index.clone(), 403),
        ("DELETE", index, 403),
    ] {
        assert_eq!(store.anonymous_status(method, &path), status, "{method} {path}");
    }
}
