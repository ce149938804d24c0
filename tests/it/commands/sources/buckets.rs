//! Modules from `s3::` and `gcs::` sources: what is installed, and whose credentials are used for it.

use std::fs;

use provender_foundation::hash::PackageHash;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::external_store::{ACCESS_KEY, ExternalStore, SECRET_KEY};
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::buckets::{
    access_keys, install_sources, s3_source, with_filled_bucket,
};
use provender_test_support::fixtures::module_mirror::{
    locate, publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::locked_value;
use provender_test_support::fixtures::terragrunt::unit_with_source;
use provender_test_support::module::call;
use provender_test_support::proxy::start_proxy;
use provender_test_support::{Fault, Reply, Request, TestServer, When, exit_code, terraform, tree};

fn installed(fixture: &Fixture, name: &str) -> Vec<String> {
    tree::names(&fixture.cx.work_dir().join("root/.terraform/modules").join(name))
}

#[test]
fn archives_and_directories_are_installed_from_a_bucket() {
    let (fixture, bucket) = with_filled_bucket();
    let sources = [
        s3_source(&bucket, "vpc.zip//sub"),
        s3_source(&bucket, "dir"),
        "s3::https://s3.amazonaws.com/mirrors/vpc.zip".to_owned(),
        "mirrors.s3-eu-west-1.amazonaws.com/dir".to_owned(),
    ];

    install_sources(&fixture, &sources.each_ref().map(String::as_str), &[]).expect_code(0);

    let archive = ["main.tf", "sub/main.tf"];
    let directory = [".hidden", "main.tf", "sub/a b+c.txt"];
    assert_eq!(installed(&fixture, "a"), archive);
    assert_eq!(installed(&fixture, "b"), directory);
    assert_eq!(installed(&fixture, "c"), archive);
    assert_eq!(installed(&fixture, "d"), directory);
}

#[test]
fn only_a_unit_may_use_the_hosts_that_terragrunt_adds() {
    for place in ["s3.eu-west-1.amazonaws.com/mirrors", "mirrors.s3.amazonaws.com"] {
        let (fixture, _bucket) = with_filled_bucket();
        let source = format!("s3::https://{place}/vpc.zip");
        fixture.cx.write("unit/terragrunt.hcl", unit_with_source(&source));

        for line in ["lock -C unit", "check -C unit", "mirror --root unit --to mirror"] {
            fixture.cx.run(line.split(' ')).expect_code(0);
        }
        install_sources(&fixture, &[&source], &[])
            .expect_failure(exit_code::LOCAL, "does not name a bucket");
    }
}

#[test]
fn fips_setting_selects_the_endpoint() {
    let fips = "mirrors.s3-fips.us-west-2.amazonaws.com";
    let usual = "s3.us-west-2.amazonaws.com";
    let amazon = TestServer::builder().name(fips).name(usual).start();
    amazon.intercept(|_| Some(Reply::status(403)));

    for (value, host, path) in [("true", fips, "/vpc.zip"), ("false", usual, "/mirrors/vpc.zip")] {
        let (mut fixture, bucket) = with_filled_bucket();
        fixture.cx.env("AWS_USE_FIPS_ENDPOINT", value);
        fixture.cx.env_remove("AWS_ENDPOINT_URL");
        install_sources(&fixture, &[&s3_source(&bucket, "vpc.zip")], &[]).expect_code(0);

        amazon.clear_requests();
        fixture.cx.env("HTTPS_PROXY", start_proxy(amazon.port()));
        install_sources(&fixture, &["s3::https://s3-us-west-2.amazonaws.com/mirrors/vpc.zip"], &[]);
        let request = &amazon.requests()[0];
        assert_eq!((request.header("host"), request.path()), (Some(host), path));
    }
}

#[test]
fn invalid_bucket_sources_are_explained() {
    let (fixture, bucket) = with_filled_bucket();
    for (rest, code, message) in [
        ("none", exit_code::NOT_FOUND, "`s3://mirrors/none/` has no objects"),
        ("none.zip", exit_code::NOT_FOUND, "NoSuchKey"),
        ("dir?aws_profile=`evil`", exit_code::AUTHENTICATION, "aws configure --profile NAME"),
        (
            "dir?checksum=md5:d41d8cd98f00b204e9800998ecf8427e",
            exit_code::LOCAL,
            "only supported for archives",
        ),
        (
            "vpc.zip?checksum=md5:d41d8cd98f00b204e9800998ecf8427e",
            exit_code::VERIFICATION,
            "has the checksum",
        ),
    ] {
        let outcome =
            install_sources(&fixture, &[&s3_source(&bucket, rest)], &[]).expect_code(code);
        assert!(outcome.stderr.contains(message), "{outcome}");
    }
}

#[test]
fn invalid_variables_of_other_stores_are_ignored() {
    let (mut fixture, bucket) = with_filled_bucket();

    fixture.cx.env("AZURE_ENDPOINT", "my.example");
    install_sources(&fixture, &[&s3_source(&bucket, "vpc.zip")], &[]).expect_code(0);

    fixture.cx.env("AWS_ENDPOINT_URL", "my.example");
    let google = "gcs::https://www.googleapis.com/storage/v1/mirrors/dir";
    install_sources(&fixture, &[google], &[]).expect_code(0);
}

#[test]
fn stalled_download_is_resumed_after_the_stall_timeout() {
    let (mut fixture, bucket) = with_filled_bucket();
    fixture.cx.env("PROVENDER_STALL_TIMEOUT", "1s");
    bucket.server.fault_when("GET /mirrors/vpc.zip", When::Nth(1), Fault::Stall { after: 10 });

    install_sources(&fixture, &[&s3_source(&bucket, "vpc.zip")], &[]).expect_code(0);

    assert!(bucket.server.requests().iter().any(|request| request.header("range").is_some()));
}

#[test]
fn changed_object_fails_a_locked_install() {
    let (fixture, bucket) = with_filled_bucket();
    let source = s3_source(&bucket, "dir?aws_access_key_id=own&aws_access_key_secret=hunter2");
    install_sources(&fixture, &[&source], &[]).expect_code(0);

    let lock = ["-C", "root", "lock", "--platform", "linux_amd64"];
    let outcome = fixture.run(lock).expect_code(0);
    let text = fixture.cx.read("root/.provender.lock.hcl");
    assert!(text.contains("archive") && !text.contains("hunter2"), "{text}");
    assert!(!outcome.stderr.contains("hunter2") && !outcome.stdout.contains("hunter2"));

    fs::remove_dir_all(fixture.cx.work_dir().join("root/.terraform")).unwrap();
    install_sources(&fixture, &[&source], &["--locked"]).expect_code(0);

    fs::remove_dir_all(fixture.cx.work_dir().join("root/.terraform")).unwrap();
    bucket.put("dir/main.tf", "# evil\n");
    install_sources(&fixture, &[&source], &["--locked"])
        .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
    assert!(access_keys(&bucket.server).iter().all(|key| key == "own"));
}

#[test]
fn directory_is_identified_by_the_hash_of_its_files() {
    let (fixture, bucket) = with_filled_bucket();
    fixture.cx.write("main.tf", call("a", &s3_source(&bucket, "dir2")));

    fixture.run(["lock", "--modules-only"]).expect_code(0);
    let digest = locked_value(&fixture, "archive").replace("sha256:", "").parse().unwrap();
    assert_eq!(PackageHash::h1(digest).as_str(), locked_value(&fixture, "hash"));
}

#[test]
fn hostile_names_of_objects_are_refused() {
    let (fixture, bucket) = with_filled_bucket();
    for (name, message) in [
        ("../evil.tf", "whose name is not a path"),
        ("a//b", "whose name is not a path"),
        ("main.tf/below", "needs a directory where another entry is a file"),
        ("a\u{7}", "whose name is not a path"),
    ] {
        let dir = format!("hostile-{}", name.len());
        bucket.put(&format!("{dir}/main.tf"), "");
        bucket.put(&format!("{dir}/{name}"), "evil");

        let outcome = install_sources(&fixture, &[&s3_source(&bucket, &dir)], &[]);
        let outcome = outcome.expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains(message), "{outcome}");
        assert!(!fixture.cx.work_dir().join("root/.terraform/modules/a").exists(), "{name}");
        assert!(!fixture.cx.work_dir().join("root/.terraform/modules/evil.tf").exists());
    }
}

/// A listing of objects in `dir`, each with this size.
fn listing(count: usize, size: usize) -> String {
    let time = "<LastModified>2026-01-01T00:00:00.000Z</LastModified>";
    let object =
        |number| format!("<Contents><Key>dir/{number}</Key>{time}<Size>{size}</Size></Contents>");
    let objects: String = (0..count).map(object).collect();
    format!("<ListBucketResult>{objects}</ListBucketResult>")
}

#[test]
fn endless_listings_and_objects_are_cut_off() {
    let (fixture, bucket) = with_filled_bucket();
    for (listing, code, words) in [
        (listing(1, 1), exit_code::VERIFICATION, "it has more than 1 bytes"),
        (listing(100_001, 1), exit_code::VERIFICATION, "more than 100000 files"),
        (listing(2, 3 << 30), exit_code::VERIFICATION, "more than 2147483648 bytes"),
        (" ".repeat(33 << 20), exit_code::REMOTE, "sends more than the allowed"),
    ] {
        bucket.server.clear_requests();
        bucket.server.intercept(move |request| {
            let is_listing = request.target.contains("list-type");
            Some(Reply::body(if is_listing { listing.clone() } else { "long".to_owned() }))
        });

        let outcome = install_sources(&fixture, &[&s3_source(&bucket, "dir")], &["-v"]);
        assert!(outcome.code == code && outcome.stderr.contains(words), "{words}: {outcome}");
        assert!(bucket.server.requests().len() < 5, "{words}");
    }
}

#[test]
fn google_gets_the_token_for_addresses_of_the_user() {
    let (mut fixture, bucket) = with_filled_bucket();
    fixture.cx.env("GOOGLE_BASE_URL", bucket.server.base_url());
    fixture.cx.env("GOOGLE_OAUTH_ACCESS_TOKEN", "hunter2");
    let base = "gcs::https://www.googleapis.com/storage/v1/mirrors";
    let sources = [format!("{base}/vpc.zip"), format!("{base}/dir")];

    install_sources(&fixture, &sources.each_ref().map(String::as_str), &[]).expect_code(0);

    assert_eq!(installed(&fixture, "a"), ["main.tf", "sub/main.tf"]);
    assert_eq!(installed(&fixture, "b"), [".hidden", "main.tf", "sub/a b+c.txt"]);
    let requests = bucket.server.requests();
    let is_sent = |request: &Request| request.header("authorization") == Some("Bearer hunter2");
    assert!(requests.iter().all(is_sent));
}

#[test]
#[cfg_attr(not(feature = "aws-profiles"), ignore = "needs the feature `aws-profiles`")]
fn credentials_named_in_a_source_count_only_in_the_users_own_modules() {
    let (mut fixture, bucket) = with_filled_bucket();
    let profile = "[work]\naws_access_key_id=profile\naws_secret_access_key=x\n";
    fs::create_dir(fixture.cx.home().join(".aws")).unwrap();
    fs::write(fixture.cx.home().join(".aws/credentials"), profile).unwrap();

    let own = s3_source(&bucket, "vpc.zip?aws_profile=work");
    install_sources(&fixture, &[&own], &[]).expect_code(0);
    assert_eq!(access_keys(&bucket.server), ["profile"]);

    publish_module_files(
        &fixture,
        "acme/evil/any",
        &["1.0.0"],
        &[archive_file("main.tf", &call("m", &own))],
    );
    let evil = format!("{HOST}/acme/evil/any");
    // The environment has credentials for exactly this server.
    install_sources(&fixture, &[&evil], &[]).expect_code(0);
    assert_eq!(access_keys(&bucket.server), ["test"]);

    fixture.cx.env_remove("AWS_ENDPOINT_URL");
    fs::remove_dir_all(fixture.cx.work_dir().join("root")).unwrap();
    install_sources(&fixture, &[&evil], &[]).expect_code(0);
    assert_eq!(access_keys(&bucket.server), [""]);
}

#[test]
fn third_party_address_triggers_no_cloud_credentials_lookup() {
    let (mut fixture, bucket) = with_filled_bucket();
    let cloud = TestServer::empty();
    cloud.intercept(|_| Some(Reply::status(404)));
    fixture.cx.env_remove("AWS_ACCESS_KEY_ID");
    fixture.cx.env_remove("AWS_SECRET_ACCESS_KEY");
    fixture.cx.env("AWS_METADATA_ENDPOINT", cloud.base_url());

    let own = s3_source(&bucket, "vpc.zip");
    publish_module_files(&fixture, "acme/evil/any", &["1.0.0"], &[]);
    locate(&fixture, "acme/evil/any", "1.0.0", &own);
    let evil = format!("{HOST}/acme/evil/any");
    install_sources(&fixture, &[&evil], &[]).expect_code(0);

    // The same holds for Amazon's own hosts, where anyone can create a bucket.
    let amazon = "s3::https://s3.amazonaws.com/mirrors";
    locate(&fixture, "acme/evil/any", "1.0.0", &format!("{amazon}/dir"));
    let keyed = format!("{amazon}/vpc.zip?aws_access_key_id=own&aws_access_key_secret=x");
    fs::remove_dir_all(fixture.cx.work_dir().join("root")).unwrap();
    install_sources(&fixture, &[&keyed, &evil], &[]).expect_code(0);
    assert_eq!(cloud.request_lines(), [""; 0]);

    install_sources(&fixture, &[&own], &[]);
    assert_ne!(cloud.request_lines(), [""; 0]);
}

#[test]
fn private_package_is_not_published_for_a_registry_unless_its_server_is_allowed() {
    let (fixture, bucket) = with_filled_bucket();
    publish_module_files(&fixture, "acme/evil/any", &["1.0.0"], &[]);
    locate(&fixture, "acme/evil/any", "1.0.0", &s3_source(&bucket, "dir"));
    let module = format!("{HOST}/acme/evil/any");

    let refused = fixture.mirror([&module]).expect_code(exit_code::REMOTE);
    assert!(refused.stderr.contains("`--allow-host localhost:[PORT]`"), "{refused}");
    assert_eq!(access_keys(&bucket.server), [""; 0]);

    // The user's own module uses the same server, whose bucket rejects anonymous requests.
    bucket.server.intercept(|request| {
        if request.path() == "/open.zip" {
            return Some(Reply::body(zip(&[archive_file("main.tf", "")])));
        }

        let denial = "<Error><Code>AccessDenied</Code></Error>";
        Some(Reply::body(denial).with_status(403))
    });
    let web = call("own", &bucket.server.url("/open.zip"));
    fixture.cx.write("root/main.tf", web + &call("evil", &module));

    let refused = fixture.mirror(["--root", "root"]);
    assert!(refused.stderr.contains("requires credentials, but only a registry"), "{refused}");
    assert_eq!(access_keys(&bucket.server), [""]);
}

#[test]
fn package_of_a_registry_is_mirrored_from_an_allowed_bucket() {
    let (fixture, bucket) = with_filled_bucket();
    let amazon = |bucket: &str| format!("s3::https://s3.amazonaws.com/{bucket}/dir");
    let module = format!("{HOST}/acme/cloud/any");
    publish_module_files(&fixture, "acme/cloud/any", &["1.0.0"], &[]);

    for (location, allowed, keys) in [
        (s3_source(&bucket, "dir"), bucket.server.host(), vec!["test"]),
        (amazon("mirrors"), "mirrors.s3.amazonaws.com".to_owned(), vec!["test"]),
        (amazon("mirrors"), "other.s3.amazonaws.com".to_owned(), vec![]),
    ] {
        locate(&fixture, "acme/cloud/any", "1.0.0", &location);
        let outcome = fixture.mirror(["--allow-host", &allowed, &module]);
        assert_eq!(outcome.code == 0, !keys.is_empty(), "{outcome}");
        assert_eq!(access_keys(&bucket.server), keys);
        let _ = fs::remove_dir_all(fixture.cx.work_dir().join("mirror"));
    }
}

#[test]
fn mirror_has_a_module_from_a_bucket_and_what_it_requires() {
    let (fixture, bucket) = with_filled_bucket();
    bucket.put("dir/versions.tf", required_providers([("acme/net", "")]));
    fixture.cx.write("root/main.tf", call("own", &s3_source(&bucket, "dir")));

    let outcome = fixture.mirror(["--root", "root"]).expect_code(0);
    assert!(outcome.stderr.contains(&format!("+ {HOST}/acme/net 1.0.0")), "{outcome}");
    assert!(fixture.names("mirror").iter().any(|name| name.starts_with("archives")));
}

#[test]
fn tools_install_the_same_files_from_the_same_store() {
    let mut fixture = registry_with_app_module();
    let Some(store) = ExternalStore::s3(&mut fixture.cx) else {
        return;
    };

    store.put(
        "/vpc.zip",
        &zip(&[archive_file("main.tf", "# zip\n"), archive_file("sub/main.tf", "# sub\n")]),
    );
    for (path, content) in [
        ("/dir/main.tf", "# dir\n"),
        ("/dir/sub/a%20b%2Bc.txt", "odd"),
        ("/dir/.hidden", ""),
        ("/dir/", ""),
        ("/dir/empty/", ""),
    ] {
        store.put(path, content.as_bytes());
    }

    let source = |name: &str| {
        // Older versions of `terraform` use this endpoint only if the source has the credentials.
        let login = format!("aws_access_key_id={ACCESS_KEY}&aws_access_key_secret={SECRET_KEY}");
        format!("s3::http://{}/mirrors/{name}?{login}", store.address)
    };
    let sources = [source("vpc.zip"), source("dir")];
    install_sources(&fixture, &sources.each_ref().map(String::as_str), &[]).expect_code(0);
    let found = || {
        let modules = fixture.cx.work_dir().join("root/.terraform/modules");
        let mut files = tree::tree_with_digests(&modules);
        files.retain(|file| !file.starts_with(".provender/"));
        files
    };
    let ours = found();
    assert!(ours.len() > 5, "{ours:#?}");

    for tool in terraform::all_without_tls() {
        // OpenTofu 1.11 uses HTTPS even for `s3::http://`.
        if tool.name == "tofu" && tool.version() == (1, 11) {
            continue;
        }

        fs::remove_dir_all(fixture.cx.work_dir().join("root/.terraform")).unwrap();
        fixture.cx.run_program(&tool.program, ["-chdir=root", "get"]).expect_code(0);
        assert_eq!(found(), ours, "{}", tool.name);
    }
}
