//! Which key signs requests to S3 and which CA is trusted, for the profiles of the AWS CLI.

use std::fs;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::buckets::{
    access_keys, install_sources, s3_source, with_filled_bucket,
};
use provender_test_support::reply::hex;
use provender_test_support::{Outcome, Reply, TestBucket, TestServer, exit_code};
use serde_json::{Value, json};
use sha1::{Digest, Sha1};

const ROLE_PROFILE: &str =
    "[profile work]\nrole_arn = arn:aws:iam::1:role/a\nsource_profile = default\n";

const SSO_PROFILE: &str = "[profile work]\nsso_session = acme\nsso_account_id = 1\nsso_role_name = a\n\
    [sso-session acme]\nsso_region = eu-west-1\nsso_start_url = https://sso.example\n";

/// The token service's response with the key `role`.
const ROLE_GRANT: &str = "<AssumeRoleResponse><AssumeRoleResult><Credentials>\
    <AccessKeyId>role</AccessKeyId><SecretAccessKey>hunter2</SecretAccessKey>\
    <SessionToken>hunter2</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>\
    </Credentials></AssumeRoleResult></AssumeRoleResponse>";

/// A bucket, and an environment that selects the profile `work` and has no key or region.
fn with_profiles(config: &str, credentials: &str) -> (Fixture, TestBucket) {
    let (mut fixture, bucket) = with_filled_bucket();
    for name in ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION"] {
        fixture.cx.env_remove(name);
    }
    fixture.cx.env("AWS_PROFILE", "work");

    write_aws_file(&fixture, "config", config);
    write_aws_file(&fixture, "credentials", credentials);
    (fixture, bucket)
}

fn write_aws_file(fixture: &Fixture, name: &str, text: &str) {
    let path = fixture.cx.home().join(".aws").join(name);
    fs::create_dir_all(path.parent().expect("it is below `.aws`")).expect("home is writable");
    fs::write(path, text).expect("home is writable");
}

fn write_sso_token(fixture: &Fixture, token: &Value) {
    let name = format!("sso/cache/{}.json", hex(&Sha1::digest("acme")));
    write_aws_file(fixture, &name, &token.to_string());
}

fn key(section: &str, id: &str) -> String {
    format!("{section}\naws_access_key_id = {id}\naws_secret_access_key = hunter2\n")
}

fn install_two_modules(fixture: &Fixture, bucket: &TestBucket) -> Outcome {
    let outcome = install_sources(
        fixture,
        &[&s3_source(bucket, "vpc.zip"), &s3_source(bucket, "dir")],
        &["-vv"],
    );
    assert!(!outcome.stderr.contains("hunter2"), "{outcome}");
    outcome
}

#[test]
fn key_of_the_selected_profile_signs() {
    let right = key("[work]", "right");

    for (config, credentials) in [
        (String::new(), right.clone() + &key("[other] ; careful", "wrong")),
        (String::new(), key("[default]", "wrong") + &key("[work] # careful", "right # new")),
        (String::new(), key("[work]\n# new", "right").replace('\n', "\r\n  ")),
        (key("[profile work]", "wrong"), right),
        (key("[profile work]", "right") + &key("[work]", "wrong"), String::new()),
    ] {
        let (fixture, bucket) = with_profiles(&config, &credentials);

        install_two_modules(&fixture, &bucket).expect_code(0);

        assert_eq!(access_keys(&bucket.server), ["right"], "{config}{credentials}");
    }
}

#[test]
fn malformed_file_is_an_error_unless_the_environment_has_a_key() {
    let (mut fixture, bucket) = with_profiles("", "[work]\nhunter2\n");

    let refused = install_two_modules(&fixture, &bucket).expect_code(exit_code::AUTHENTICATION);
    assert!(refused.stderr.contains("credentials on line 2"), "{refused}");

    fixture.cx.env("AWS_ACCESS_KEY_ID", "variable");
    fixture.cx.env("AWS_SECRET_ACCESS_KEY", "x");
    install_two_modules(&fixture, &bucket).expect_code(0);
}

#[test]
fn missing_profile_is_an_error_and_the_role_of_the_machine_is_not_used() {
    for variable in ["AWS_PROFILE", "AWS_DEFAULT_PROFILE"] {
        let (mut fixture, bucket) = with_profiles("", &key("[work]", "right"));
        let metadata = TestServer::empty();
        fixture.cx.env("AWS_METADATA_ENDPOINT", metadata.base_url());
        fixture.cx.env_remove("AWS_PROFILE");
        fixture.cx.env(variable, "wrok");

        let module = install_two_modules(&fixture, &bucket).expect_code(exit_code::AUTHENTICATION);
        let mirror = fixture.cx.run(["mirror", "list", "--mirror", &bucket.url("mirror")]);

        for refused in [module, mirror.expect_code(exit_code::AUTHENTICATION)] {
            assert!(refused.stderr.contains(&format!("`wrok` in `{variable}`")), "{refused}");
        }
        assert_eq!(metadata.request_lines(), [""; 0]);
        assert_eq!(bucket.server.request_lines(), [""; 0]);
    }
}

#[test]
fn ca_bundle_of_the_environment_or_the_profile_is_trusted() {
    let (mut fixture, bucket) = with_profiles("", &key("[work]", "right"));
    fixture.cx.env("SSL_CERT_FILE", fixture.cx.path("no-certificates"));
    install_two_modules(&fixture, &bucket)
        .expect_failure(exit_code::REMOTE, "an authority that is not trusted");

    let config = format!("[profile work]\nca_bundle = {}\n", bucket.server.ca_file().display());
    write_aws_file(&fixture, "config", &config);
    for query in ["", "?aws_profile=work", "?aws_access_key_id=a&aws_access_key_secret=b"] {
        fs::remove_dir_all(fixture.cx.work_dir().join("root")).unwrap();
        install_sources(&fixture, &[&s3_source(&bucket, &format!("vpc.zip{query}"))], &[])
            .expect_code(0);
    }

    fixture.cx.env("AWS_CA_BUNDLE", fixture.cx.write("empty.pem", ""));
    let refused = install_two_modules(&fixture, &bucket).expect_code(exit_code::LOCAL);
    assert!(refused.stderr.contains("`AWS_CA_BUNDLE`"), "{refused}");
}

#[cfg(unix)]
#[test]
fn credential_process_runs_again_only_when_its_key_expires() {
    let config = "[profile work]\ncredential_process = echo >>~/runs && cat ~/.aws/'a key'\n";

    for (expiry, is_reused) in [("2999-01-01T00:00:00Z", true), ("2001-01-01T00:00:00Z", false)] {
        let (fixture, bucket) = with_profiles(config, "");
        let output = json!({
            "Version": 1, "AccessKeyId": "process", "SecretAccessKey": "hunter2", "Expiration": expiry,
        });
        write_aws_file(&fixture, "a key", &output.to_string());

        install_two_modules(&fixture, &bucket).expect_code(0);

        assert_eq!(access_keys(&bucket.server), ["process"]);
        assert_eq!(fs::read(fixture.cx.home().join("runs")).unwrap().len() == 1, is_reused);
    }
}

#[test]
fn role_is_assumed_with_the_key_of_its_source_profile() {
    let (mut fixture, bucket) = with_profiles(ROLE_PROFILE, &key("[default]", "source"));
    let sts = TestServer::empty();
    fixture.cx.env("AWS_ENDPOINT_URL_STS", sts.base_url());
    // The login, too, trusts the CA bundle.
    fixture.cx.env("SSL_CERT_FILE", fixture.cx.path("no-certificates"));
    fixture.cx.env("AWS_CA_BUNDLE", sts.ca_file());

    let denial = "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>";
    sts.intercept(move |_| Some(Reply::body(denial).with_status(403)));
    let refused = install_two_modules(&fixture, &bucket).expect_code(exit_code::AUTHENTICATION);
    assert!(refused.stderr.contains("AccessDenied"), "{refused}");

    sts.intercept(|_| Some(Reply::body(ROLE_GRANT)));
    install_two_modules(&fixture, &bucket).expect_code(0);

    assert_eq!(access_keys(&sts), ["source"]);
    assert_eq!(access_keys(&bucket.server), ["role"]);
}

#[test]
fn login_outlasts_a_short_outage_of_the_token_service() {
    let (mut fixture, bucket) = with_profiles(ROLE_PROFILE, &key("[default]", "source"));
    let sts = TestServer::empty();
    fixture.cx.env("AWS_ENDPOINT_URL_STS", sts.base_url());

    // The outage starts with the first request, so a slow machine only makes the login easier.
    let first_request = OnceLock::new();
    sts.intercept(move |_| {
        let is_down = first_request.get_or_init(Instant::now).elapsed() < Duration::from_secs(1);
        Some(if is_down { Reply::status(503) } else { Reply::body(ROLE_GRANT) })
    });

    let source = s3_source(&bucket, "vpc.zip");
    install_sources(&fixture, &[&source], &[]).expect_code(0);

    assert_eq!(access_keys(&bucket.server), ["role"]);
}

#[test]
fn sso_profile_works_after_a_login() {
    let (mut fixture, bucket) = with_profiles(SSO_PROFILE, "");

    let portal = TestServer::empty();
    fixture.cx.env("AWS_ENDPOINT_URL_SSO", portal.base_url());
    let grant = json!({ "roleCredentials": {
        "accessKeyId": "sso", "secretAccessKey": "hunter2", "sessionToken": "hunter2",
        "expiration": 32_000_000_000_000_u64,
    } });
    portal.intercept(move |_| Some(Reply::json(&grant)));

    let refused = install_two_modules(&fixture, &bucket).expect_code(exit_code::AUTHENTICATION);
    assert!(refused.stderr.contains("aws sso login"), "{refused}");

    let token = json!({ "accessToken": "hunter2", "expiresAt": "2999-01-01T00:00:00Z" });
    write_sso_token(&fixture, &token);
    install_two_modules(&fixture, &bucket).expect_code(0);

    assert_eq!(access_keys(&bucket.server), ["sso"]);
}

#[test]
fn network_error_of_an_sso_login_is_named_once() {
    // An expired token is refreshed first. A valid one goes straight to the portal.
    for expiry in ["2001-01-01T00:00:00Z", "2999-01-01T00:00:00Z"] {
        let (mut fixture, bucket) = with_profiles(SSO_PROFILE, "");
        fixture.cx.env("SSL_CERT_FILE", fixture.cx.path("no-certificates"));
        let token = json!({
            "accessToken": "hunter2", "expiresAt": expiry, "refreshToken": "hunter2",
            "clientId": "a", "clientSecret": "hunter2", "registrationExpiresAt": "2999-01-01T00:00:00Z",
        });
        write_sso_token(&fixture, &token);

        let refused = fixture.cx.run(["mirror", "list", "--mirror", &bucket.url("mirror")]);

        let refused = refused.expect_code(exit_code::AUTHENTICATION);
        assert_eq!(refused.stderr.matches("that is not trusted").count(), 1, "{refused}");
        assert!(!refused.stderr.contains("hunter2"), "{refused}");
    }
}
