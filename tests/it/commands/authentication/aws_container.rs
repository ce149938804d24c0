//! Which key signs requests to S3 in a container that has an endpoint for credentials.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::buckets::{
    access_keys, install_sources, s3_source, with_filled_bucket,
};
use provender_test_support::fixtures::module_mirror::{locate, publish_module_files};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::pull_through::serve_with_upstream;
use provender_test_support::{Outcome, Reply, TestBucket, TestServer, exit_code};
use serde_json::json;

const TOKEN_VARIABLE: &str = "AWS_CONTAINER_AUTHORIZATION_TOKEN";
const TOKEN_FILE_VARIABLE: &str = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";
const TOKEN: &str = "hunter2-of-the-container";

/// A container without a key, on a machine that has a role, too.
struct ContainerFixture {
    fixture: Fixture,
    bucket: TestBucket,
    endpoint: TestServer,
    instance_metadata: TestServer,
}

impl ContainerFixture {
    fn new() -> Self {
        let (mut fixture, bucket) = with_filled_bucket();
        fixture.cx.env_remove("AWS_ACCESS_KEY_ID");
        fixture.cx.env_remove("AWS_SECRET_ACCESS_KEY");

        let endpoint = TestServer::empty();
        let credentials = json!({
            "AccessKeyId": "container", "SecretAccessKey": "hunter2", "Token": "hunter2",
            "Expiration": "2999-01-01T00:00:00Z",
        });
        endpoint.route("/role", Reply::json(&credentials));
        fixture.cx.env("AWS_CONTAINER_CREDENTIALS_FULL_URI", endpoint.url("/role"));
        fixture.cx.env(TOKEN_VARIABLE, TOKEN);

        let instance_metadata = TestServer::empty();
        fixture.cx.env("AWS_METADATA_ENDPOINT", instance_metadata.base_url());
        Self { fixture, bucket, endpoint, instance_metadata }
    }

    /// Installs two modules. Checks that no secret is printed, and that the machine's role is unused.
    fn install(&self) -> Outcome {
        let archive = s3_source(&self.bucket, "vpc.zip");
        let directory = s3_source(&self.bucket, "dir");
        let outcome = install_sources(&self.fixture, &[&archive, &directory], &["-vv"]);

        assert!(!outcome.stderr.contains("hunter2"), "{outcome}");
        assert_eq!(self.instance_metadata.request_lines(), [""; 0]);
        outcome
    }
}

#[test]
fn key_of_the_container_signs_and_is_requested_once() {
    let container = ContainerFixture::new();

    container.install().expect_code(0);

    assert_eq!(access_keys(&container.bucket.server), ["container"]);
    let requests = container.endpoint.requests();
    let tokens: Vec<_> = requests.iter().map(|request| request.header("authorization")).collect();
    assert_eq!(tokens, [Some(TOKEN)]);
}

#[test]
fn case_of_a_field_does_not_matter() {
    let container = ContainerFixture::new();
    let credentials = json!({ "AccessKeyID": "container", "secretAccessKey": "hunter2" });
    container.endpoint.route("/role", Reply::json(&credentials));

    container.install().expect_code(0);

    assert_eq!(access_keys(&container.bucket.server), ["container"]);
}

#[test]
fn mirror_uses_an_endpoint_that_needs_no_token() {
    let mut container = ContainerFixture::new();
    container.fixture.cx.env_remove(TOKEN_VARIABLE);

    let module = format!("{HOST}/acme/base/any");
    container.fixture.run(["mirror", &module, "--to", &container.bucket.url("new")]).expect_code(0);

    assert_eq!(access_keys(&container.bucket.server), ["container"]);
}

#[test]
fn failure_is_reported_and_no_other_identity_signs() {
    let denial = json!({ "Code": "Denied", "Message": format!("{TOKEN} has expired") });

    for (token, reply) in [
        (TOKEN, Reply::body(TOKEN).with_status(403)),
        (TOKEN, Reply::json(&denial)),
        ("hunter2-in\ntwo-lines\n", Reply::status(403)),
    ] {
        let mut container = ContainerFixture::new();
        container.fixture.cx.env(TOKEN_VARIABLE, token);
        container.endpoint.route("/role", reply);

        let reason = "cannot get the container's AWS credentials";
        container.install().expect_failure(exit_code::AUTHENTICATION, reason);

        assert_eq!(container.bucket.server.request_lines(), [""; 0]);
    }
}

#[test]
#[cfg_attr(not(feature = "aws-profiles"), ignore = "needs the feature `aws-profiles`")]
fn key_and_profile_take_precedence() {
    let mut with_key = ContainerFixture::new();
    with_key.fixture.cx.env("AWS_ACCESS_KEY_ID", "own");
    with_key.fixture.cx.env("AWS_SECRET_ACCESS_KEY", "hunter2");

    let mut with_profile = ContainerFixture::new();
    let profile = "[default]\naws_access_key_id = own\naws_secret_access_key = hunter2\n";
    let file = with_profile.fixture.cx.write("credentials", profile);
    with_profile.fixture.cx.env("AWS_SHARED_CREDENTIALS_FILE", file);

    for container in [with_key, with_profile] {
        container.install().expect_code(0);

        assert_eq!(access_keys(&container.bucket.server), ["own"]);
        assert_eq!(container.endpoint.request_lines(), [""; 0]);
    }
}

#[test]
fn variable_that_the_login_does_not_use_stops_nobody() {
    for name in ["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", TOKEN_FILE_VARIABLE] {
        let mut container = ContainerFixture::new();
        container.fixture.cx.env(name, "");

        container.install().expect_code(0);

        assert_eq!(access_keys(&container.bucket.server), ["container"], "{name}");
    }

    let mut container = ContainerFixture::new();
    let profile = "[default]\naws_access_key_id = own\naws_secret_access_key = hunter2\n";
    let file = container.fixture.cx.write("credentials", profile);
    container.fixture.cx.env("AWS_SHARED_CREDENTIALS_FILE", file);
    container.fixture.cx.env("AWS_CONTAINER_CREDENTIALS_FULL_URI", "localhost:1338/key");

    container.install().expect_code(0);

    assert_eq!(access_keys(&container.bucket.server), ["own"]);
}

#[test]
fn bucket_that_a_registry_names_gets_the_role_only_if_it_is_allowed() {
    for (is_allowed, key) in [(false, ""), (true, "container")] {
        let ContainerFixture { fixture, bucket, endpoint, .. } = &ContainerFixture::new();
        publish_module_files(fixture, "acme/other/any", &["1.0.0"], &[]);
        locate(fixture, "acme/other/any", "1.0.0", &s3_source(bucket, "vpc.zip"));

        let host = bucket.server.host();
        let options: &[&str] = if is_allowed { &["--allow-host", &host] } else { &[] };
        install_sources(fixture, &[&format!("{HOST}/acme/other/any")], options).expect_code(0);

        assert_eq!(access_keys(&bucket.server), [key]);
        assert_eq!(endpoint.requests().len(), usize::from(is_allowed));
    }
}

#[test]
fn server_uses_its_role_only_for_a_bucket_that_is_allowed() {
    for (is_allowed, status) in [(false, 502), (true, 200)] {
        let ContainerFixture { fixture, bucket, endpoint, .. } = &ContainerFixture::new();
        publish_module_files(fixture, "acme/other/any", &["1.0.0", "2.0.0"], &[]);
        locate(fixture, "acme/other/any", "1.0.0", &s3_source(bucket, "vpc.zip"));
        locate(fixture, "acme/other/any", "2.0.0", &endpoint.url("/role?archive=zip"));

        let host = bucket.server.host();
        let options: &[&str] = if is_allowed { &["--allow-host", &host] } else { &[] };
        let server = serve_with_upstream(fixture, options);
        let get =
            |version| server.get(&format!("modules/{HOST}/acme/other/any/{version}/module.zip"));

        assert_eq!(get("1.0.0").status(), status);
        assert_eq!(access_keys(&bucket.server).len(), usize::from(is_allowed));

        // A module still cannot make the server request the endpoint (promises 6 and 9).
        assert_eq!(get("2.0.0").status(), 502);
        assert_eq!(endpoint.requests().len(), usize::from(is_allowed));
    }
}

#[test]
fn no_hint_suggests_allowing_a_metadata_address() {
    let (fixture, _bucket) = with_filled_bucket();
    publish_module_files(&fixture, "acme/other/any", &["1.0.0"], &[]);

    for location in [
        "https://169.254.169.254/latest/a.zip",
        "https://[fd00:ec2::254]/latest/a.zip",
        "s3::https://169.254.170.2/bucket/a.zip",
        "git::https://169.254.169.254/a.git",
    ] {
        locate(&fixture, "acme/other/any", "1.0.0", location);

        let outcome = fixture.run(["mirror", &format!("{HOST}/acme/other/any"), "--to", "mirror"]);

        assert!(outcome.stderr.contains("metadata service"), "{outcome}");
        assert!(!outcome.stderr.contains("--allow-host"), "{outcome}");
    }
}

#[test]
#[cfg_attr(not(feature = "aws-profiles"), ignore = "needs the feature `aws-profiles`")]
fn token_is_masked_whether_a_file_or_a_profile_brings_it() {
    let profile = "[default]\nrole_arn = arn:aws:iam::1:role/a\ncredential_source = EcsContainer\n";
    let with_line_break = format!("{TOKEN}\n");

    for (is_in_file, has_profile) in [(true, false), (true, true), (false, true)] {
        let mut container = ContainerFixture::new();
        let cx = &mut container.fixture.cx;
        if is_in_file {
            let file = cx.write("token", &with_line_break);
            cx.env_remove(TOKEN_VARIABLE);
            cx.env(TOKEN_FILE_VARIABLE, file);
        } else {
            cx.env(TOKEN_VARIABLE, &with_line_break);
        }
        if has_profile {
            let file = cx.write("aws-config", profile);
            cx.env("AWS_CONFIG_FILE", file);
        }

        container.install().expect_code(exit_code::AUTHENTICATION);
    }
}

#[test]
fn wrong_setting_is_a_plain_error() {
    for (name, value, reason) in [
        ("AWS_CONTAINER_CREDENTIALS_FULL_URI", "127.0.0.1:80/role", "is not a URL"),
        ("AWS_CONTAINER_CREDENTIALS_FULL_URI", "/role", "is not a URL"),
        ("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "v2/my role", "is not a path"),
        ("AWS_WEB_IDENTITY_TOKEN_FILE", "token", "`AWS_ROLE_ARN` is not"),
    ] {
        let mut container = ContainerFixture::new();
        container.fixture.cx.env(name, value);

        container.install().expect_failure(exit_code::AUTHENTICATION, reason);

        assert_eq!(container.bucket.server.request_lines(), [""; 0]);
    }
}

#[test]
fn wrong_region_or_endpoint_is_a_plain_error_only_where_it_is_used() {
    for (name, value) in [
        ("AWS_REGION", "\"eu-west-1\""),
        ("AWS_REGION", "eu west"),
        ("AWS_REGION", "xn--a"),
        ("AWS_ENDPOINT_URL_S3", "https:/127.0.0.1"),
    ] {
        let (mut fixture, bucket) = with_filled_bucket();
        fixture.cx.env(name, value);
        fixture.cx.env("AWS_ENDPOINT_URL_STS", "not a URL");

        let outcome = fixture.run(["mirror", "list", &bucket.url("")]);
        assert!(
            outcome.code != 0 && outcome.stderr.contains(&format!("`{name}` is not")),
            "{outcome}"
        );

        // A module source has its own region and endpoint.
        install_sources(&fixture, &[&s3_source(&bucket, "vpc.zip")], &[]).expect_code(0);
    }
}
