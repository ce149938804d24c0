//! The identity of a machine in a cloud, and the retries of buckets. Test servers play the endpoints.

use provender_test_support::fault::When;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::buckets::{install_sources, s3_source, with_filled_bucket};
use provender_test_support::{Reply, TestServer, exit_code};
use serde_json::json;

#[test]
fn disabled_instance_role_is_not_requested_and_a_key_still_signs() {
    let (mut fixture, bucket) = with_filled_bucket();
    let metadata = TestServer::empty();
    fixture.cx.env("AWS_METADATA_ENDPOINT", metadata.base_url());
    fixture.cx.env("AWS_EC2_METADATA_DISABLED", "true");
    install_sources(&fixture, &[&s3_source(&bucket, "vpc.zip")], &[]).expect_code(0);

    fixture.cx.env_remove("AWS_ACCESS_KEY_ID");
    fixture.cx.env_remove("AWS_SECRET_ACCESS_KEY");
    fixture.run(["mirror", "list", &bucket.url("m")]).expect_code(exit_code::AUTHENTICATION);
    assert_eq!(metadata.request_lines(), [""; 0]);
}

#[test]
fn azure_identity_comes_from_its_endpoint_which_is_retried() {
    let mut fixture = Fixture::standard();
    let azure = TestServer::empty();
    azure.route_fn("/identity", |request| match request.number {
        1 => Reply::status(404),
        2 => Reply::status(410),
        3 => Reply::status(503),
        _ => Reply::json(&json!({ "access_token": "managed", "expires_on": "4102444800" })),
    });

    fixture.cx.env("IDENTITY_ENDPOINT", azure.url("/identity"));
    fixture.cx.env("IDENTITY_HEADER", "hunter2");
    fixture.cx.env("AZURE_STORAGE_ACCOUNT_NAME", "acme");
    fixture.cx.env("AZURE_STORAGE_ENDPOINT", azure.base_url());
    fixture.run(["mirror", "list", "az://mirrors/m"]);

    let requests = azure.requests();
    assert_eq!(requests[0].header("x-identity-header"), Some("hunter2"));
    assert_eq!(requests.last().unwrap().header("authorization"), Some("Bearer managed"));
}

#[test]
fn bucket_is_asked_again_after_a_status_above_599() {
    let (fixture, bucket) = with_filled_bucket();
    bucket.reject_with("GET /mirrors/vpc.zip", When::First(1), Reply::status(618));

    install_sources(&fixture, &[&s3_source(&bucket, "vpc.zip")], &[]).expect_code(0);
    assert!(bucket.server.requests_for("/mirrors/vpc.zip").len() > 1);
}
