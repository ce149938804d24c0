//! Errors of object stores. Each error has a hint, clients still see the previous state, and the
//! next run finishes the job.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::buckets::{
    MULTIPART_PAYLOAD, mirror_all_versions, with_empty_bucket,
};
use provender_test_support::fixtures::module_mirror::{app_address, registry_with_app_module};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::{Fault, ProviderSpec, Reply, TestBucket, TestServer, When, exit_code};

/// An error document.
fn error_response(status: u16, code: &str, message: &str) -> Reply {
    let body = format!("<Error><Code>{code}</Code><Message>{message}</Message></Error>");
    Reply::body(body).with_status(status)
}

#[test]
fn missing_bucket_and_credentials_are_explained() {
    let (mut fixture, bucket) = with_empty_bucket(["1.0.0"]);
    let refused =
        mirror_all_versions(&fixture, "s3://others/mirror", &[]).expect_code(exit_code::NOT_FOUND);
    assert!(refused.stderr.contains("NoSuchBucket"), "{refused}");

    for (status, code, exit, hint) in [
        (400, "ExpiredToken", exit_code::AUTHENTICATION, "AWS_ACCESS_KEY_ID"),
        (403, "AccessDenied", exit_code::AUTHENTICATION, "permission to list"),
        (400, "AuthorizationHeaderMalformed", exit_code::REMOTE, "AWS_REGION"),
    ] {
        let reply = error_response(status, code, "It is so.");
        bucket.server.intercept(move |_| Some(reply.clone()));
        let refused = mirror_all_versions(&fixture, &bucket.url("mirror"), &[]).expect_code(exit);
        assert!(refused.stderr.contains(code) && refused.stderr.contains(hint), "{refused}");
    }

    fixture.cx.env_remove("AWS_ACCESS_KEY_ID");
    let refused = mirror_all_versions(&fixture, &bucket.url("mirror"), &[]);
    assert!(
        refused.code == exit_code::AUTHENTICATION && refused.stderr.contains("AWS_ACCESS_KEY_ID"),
        "{refused}"
    );
}

#[test]
fn bucket_in_another_region_is_explained() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0"]);
    let permanent = error_response(301, "PermanentRedirect", "It is elsewhere.");
    for (reply, words) in [
        (permanent.header("x-amz-bucket-region", "eu-west-3"), "the bucket is in `eu-west-3`"),
        (Reply::redirect("https://eu-west-3.example.test/"), "redirects to another address"),
    ] {
        bucket.server.intercept(move |_| Some(reply.clone()));
        let refused = mirror_all_versions(&fixture, &bucket.url("mirror"), &[])
            .expect_code(exit_code::REMOTE);
        assert!(
            refused.stderr.contains(words) && refused.stderr.contains("AWS_REGION"),
            "{refused}"
        );
    }
}

#[test]
fn listing_with_a_long_token_is_refused() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0"]);
    let token = "x".repeat(70_000);
    let marker = "<Contents><Key>dir/</Key></Contents>";

    // The second tag has the token's name only after the directory marker is removed.
    for tag in ["<NextContinuationToken >", &format!("<NextContinuation{marker}Token>")] {
        let listing =
            format!("<ListBucketResult>{tag}{token}</NextContinuationToken></ListBucketResult>");
        bucket.server.intercept(move |request| {
            request.line().contains("list-type").then(|| Reply::body(listing.clone()))
        });

        let refused = fixture.run(["mirror", "list", "--mirror", &bucket.url("mirror")]);
        let refused = refused.expect_code(exit_code::REMOTE);
        assert!(refused.stderr.contains("sends more than the allowed"), "{refused}");
        assert!(!refused.stderr.contains("this is a bug"), "{refused}");
    }
}

#[test]
fn errors_of_google_and_azure_are_explained() {
    let (mut fixture, _bucket) = with_empty_bucket(["1.0.0"]);
    let server = TestServer::empty();
    fixture.cx.env("GOOGLE_BASE_URL", server.base_url());
    fixture.cx.env("GOOGLE_OAUTH_ACCESS_TOKEN", "test");
    fixture.cx.env("AZURE_STORAGE_ENDPOINT", server.base_url());
    fixture.cx.env("AZURE_STORAGE_ACCOUNT_NAME", "test");
    fixture.cx.env("AZURE_STORAGE_ACCOUNT_KEY", "dGVzdA==");

    for (url, status, code, exit, hint) in [
        (
            "gs://mirrors",
            401,
            "AuthenticationRequired",
            exit_code::AUTHENTICATION,
            "GOOGLE_APPLICATION_CREDENTIALS",
        ),
        ("gs://mirrors", 403, "AccessDenied", exit_code::AUTHENTICATION, "permission to list"),
        ("gs://mirrors", 404, "NoSuchBucket", exit_code::NOT_FOUND, "create the bucket"),
        (
            "az://mirrors",
            403,
            "AuthenticationFailed",
            exit_code::AUTHENTICATION,
            "AZURE_STORAGE_ACCOUNT_KEY",
        ),
        (
            "az://mirrors",
            403,
            "AuthorizationPermissionMismatch",
            exit_code::AUTHENTICATION,
            "permission to list",
        ),
        ("az://mirrors", 404, "ContainerNotFound", exit_code::NOT_FOUND, "create the bucket"),
    ] {
        // Azure appends a request id and a time to its messages.
        let reply = error_response(status, code, "It is so.\nRequestId:1\nTime:2");
        server.intercept(move |_| Some(reply.clone()));

        let refused = mirror_all_versions(&fixture, url, &[]).expect_code(exit);
        let text = format!("`{code}`: It is so.\n");
        assert!(refused.stderr.contains(&text) && refused.stderr.contains(hint), "{refused}");
    }
}

#[test]
fn run_whose_writes_are_refused_changes_nothing_for_clients_and_the_next_finishes() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0", "1.1.0"]);
    let old = format!("{HOST}/acme/net@1.0.0");
    for (writes, status, code, exit, hint) in [
        (0, 507, "InsufficientStorage", exit_code::REMOTE, "quota"),
        (2, 403, "QuotaExceeded", exit_code::REMOTE, "quota"),
        (3, 507, "", exit_code::REMOTE, "quota"),
        (4, 500, "InternalError", exit_code::REMOTE, "try again later"),
        (5, 403, "ExpiredToken", exit_code::AUTHENTICATION, "AWS_ACCESS_KEY_ID"),
    ] {
        let prefix = format!("mirror{writes}");
        let url = bucket.url(&prefix);
        let index = format!("{prefix}/{HOST}/acme/net/index.json");
        let first = ["mirror", &old, "--to", &url, "--platform", LINUX];
        fixture.run(first).expect_code(0);
        let before = bucket.get(&index).unwrap().body;

        bucket.reject_after("PUT", writes, status, code);
        let refused = mirror_all_versions(&fixture, &url, &[]).expect_code(exit);
        assert!(refused.stderr.contains(code) && refused.stderr.contains(hint), "{refused}");
        assert!(bucket.get(&index).unwrap().body == before, "{:#?}", bucket.keys());

        bucket.stop_rejecting();
        mirror_all_versions(&fixture, &url, &[]).expect_code(0);
        fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
    }
}

#[test]
fn failed_upload_leaves_no_parts_and_the_next_run_finishes() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").payload_size(MULTIPART_PAYLOAD);
    let mut fixture = Fixture::with_providers([net]);
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    let provider = format!("mirror/{HOST}/acme/net");
    let archive = format!("{provider}/terraform-provider-net_1.0.0_{LINUX}.zip");

    let assert_fails = |words: &str| {
        let refused = mirror_all_versions(&fixture, &url, &[]).expect_code(exit_code::REMOTE);
        assert!(refused.stderr.contains(words), "{refused}");
        assert!(
            !bucket.has_open_uploads() && bucket.get(&format!("{provider}/index.json")).is_none()
        );
    };

    bucket.reject_after("PUT", 1, 507, "InsufficientStorage");
    assert_fails("InsufficientStorage");

    bucket.stop_rejecting();
    let parts = format!("PUT /mirrors/{archive}");
    bucket.server.fault_when(&parts, When::From(2), Fault::HangUp);
    assert_fails("try again later");

    bucket.server.clear_faults();
    bucket.server.fault_when(&parts, When::Nth(2), Fault::HangUp);
    mirror_all_versions(&fixture, &url, &[]).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn credentials_that_expire_during_a_read_are_not_reported_as_damage() {
    let (fixture, bucket) = with_empty_bucket(["1.0.0"]);
    let url = bucket.url("mirror");
    mirror_all_versions(&fixture, &url, &[]).expect_code(0);
    fixture.root([("acme/net", "1.0.0")]);

    // The token expires before the listing, before the catalog, or before the package.
    for reads in 0..3 {
        bucket.reject_after("GET", reads, 403, "ExpiredToken");
        let refused = fixture
            .install(["--mirror", &url, "--no-cache"])
            .expect_code(exit_code::AUTHENTICATION);
        assert!(refused.stderr.contains("AWS_ACCESS_KEY_ID"), "{refused}");
    }

    bucket.stop_rejecting();
    fixture.install(["--mirror", &url, "--no-cache"]).expect_code(0);
}

#[test]
fn failed_deletion_in_a_google_bucket_is_retried_or_explained() {
    let (mut fixture, bucket) = with_empty_bucket(["1.0.0"]);
    fixture.cx.env("GOOGLE_OAUTH_ACCESS_TOKEN", "hunter2");
    let url = "gs://mirrors/mirror";
    let everything = ["--unused-for", "0d", "--grace", "0d", "--allow-empty", "--yes"];
    let prune = || fixture.cx.run(["mirror", "prune", url, "-v"].into_iter().chain(everything));
    mirror_all_versions(&fixture, url, &[]).expect_code(0);

    bucket.reject_with("DELETE", When::Always, error_response(403, "403", "not for hunter2"));
    let refused = prune().expect_code(exit_code::AUTHENTICATION);
    assert!(refused.stderr.contains("need permission"), "{refused}");
    assert!(!refused.stderr.contains("hunter2"), "{refused}");

    bucket.stop_rejecting();
    mirror_all_versions(&fixture, url, &[]).expect_code(0);
    bucket.reject_with("DELETE", When::Nth(1), Reply::status(503));
    prune().expect_code(0);
    assert!(!bucket.keys().iter().any(|key| key.contains("1.0.0")), "{:#?}", bucket.keys());
}

#[test]
fn error_document_with_status_200_does_not_repeat_the_session_token() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").payload_size(MULTIPART_PAYLOAD);
    let mut fixture = Fixture::with_providers([net]);
    let bucket = TestBucket::start(&mut fixture.cx);
    fixture.cx.env("AWS_SESSION_TOKEN", "hunter2");

    // The first `POST` starts the upload, and the second completes it. Only the server's own
    // problems are worth a retry.
    for (code, exit, is_retried) in [
        ("InvalidToken", exit_code::AUTHENTICATION, false),
        ("InternalError", exit_code::REMOTE, true),
    ] {
        bucket.server.clear_requests();
        bucket.reject_with("POST", When::From(2), error_response(200, code, "bad hunter2"));

        let refused = mirror_all_versions(&fixture, &bucket.url(code), &["-v"]).expect_code(exit);

        assert!(refused.stderr.contains(&format!("`{code}`: bad ***")), "{refused}");
        assert!(!refused.stderr.contains("hunter2"), "{refused}");
        let requests = bucket.server.requests();
        let completions = requests
            .iter()
            .filter(|request| request.method == "POST" && request.target.contains("uploadId"));
        assert_eq!(completions.count() > 1, is_retried, "{code}");
    }
}

#[test]
fn prune_removes_nothing_if_the_catalog_of_a_module_cannot_be_read() {
    let mut fixture = registry_with_app_module();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    fixture.cx.write("provender.hcl", format!("module \"{}\" {{}}\n", app_address()));
    fixture.run(["mirror", "--to", &url, "--platform", LINUX]).expect_code(0);
    let before = bucket.keys();
    let prune =
        ["mirror", "prune", &url, "--unused-for=0d", "--grace=0d", "--allow-empty", "--yes"];

    // The project file names `app`, which calls `base`. The bucket recovers after two reads with all
    // their retries, in time for the removal.
    for (module, status, code, requests, exit) in [
        ("app", 503, "SlowDown", 10, exit_code::REMOTE),
        ("base", 403, "AccessDenied", 2, exit_code::AUTHENTICATION),
        ("app", 404, "NoSuchBucket", 2, exit_code::REMOTE),
    ] {
        let line = format!("GET /mirrors/mirror/catalogs/modules/{HOST}/acme/{module}/any.json");
        bucket.reject_with(&line, When::First(requests), error_response(status, code, "It is so."));

        fixture.run(prune).expect_failure(exit, code);
        assert_eq!(bucket.keys(), before, "{code}");
    }

    bucket.stop_rejecting();
    fixture.run(prune).expect_code(0);
    assert_eq!(bucket.keys(), before);
}
