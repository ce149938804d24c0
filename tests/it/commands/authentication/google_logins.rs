//! Which token goes to Google Cloud Storage, for the files of application default credentials.

use std::collections::BTreeMap;
use std::fs;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::buckets::{install_sources, with_filled_bucket};
use provender_test_support::fixtures::module_mirror::{locate, publish_module_files};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::{Outcome, Reply, Request, TestBucket, TestServer, exit_code};
use serde_json::{Value, json};

const BASE: &str = "gcs::https://www.googleapis.com/storage/v1/mirrors";

/// A bucket, and a server for the issuer of a CI system, the token service and impersonation. All
/// secrets start with `hunter2`.
struct Cloud {
    base: Fixture,
    bucket: TestBucket,
    services: TestServer,
}

impl Cloud {
    fn start() -> Self {
        let (mut fixture, bucket) = with_filled_bucket();
        fixture.cx.env_remove("GOOGLE_OAUTH_ACCESS_TOKEN");

        let services = TestServer::empty();
        services.route("/issuer", Reply::json(&json!({ "value": "hunter2-job" })));
        services.route("/token", token_reply(3600));
        services.route("/account", Reply::json(&json!({ "accessToken": "hunter2-account" })));

        Self { base: fixture, bucket, services }
    }

    /// An `external_account` whose token is in a file.
    fn account(&self) -> Value {
        json!({
            "type": "external_account",
            "audience": "//iam.example/pool",
            "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
            "token_url": self.services.url("/token"),
            "credential_source": { "file": self.base.cx.write("job-token", "hunter2-job\n") },
        })
    }

    /// What the action of Google writes in GitHub Actions.
    fn github_account(&self) -> Value {
        let mut account = self.account();
        account["service_account_impersonation_url"] = self.services.url("/account").into();
        account["credential_source"] = json!({
            "url": self.services.url("/issuer"),
            "headers": { "Authorization": "Bearer hunter2-runner" },
            "format": { "type": "json", "subject_token_field_name": "value" },
        });
        account
    }

    fn select(&mut self, credentials: &Value) {
        let path = self.base.cx.write("credentials.json", credentials.to_string());
        self.base.cx.env("GOOGLE_APPLICATION_CREDENTIALS", path);
    }

    fn write_default_file(&mut self, credentials: &Value) {
        let config = self.base.cx.home().join(".config");
        self.base.cx.env("APPDATA", &config);

        let dir = config.join("gcloud");
        fs::create_dir_all(&dir).expect("home is writable");
        fs::write(dir.join("application_default_credentials.json"), credentials.to_string())
            .expect("home is writable");
    }

    fn install_two_modules(&self) -> Outcome {
        let archive = format!("{BASE}/vpc.zip");
        let dir = format!("{BASE}/dir");

        let outcome = install_sources(&self.base, &[&archive, &dir], &["-vv"]);
        assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
        outcome
    }

    /// The first request to a service.
    fn request(&self, path: &str) -> Request {
        self.services.requests_for(path).remove(0)
    }

    /// The distinct `Authorization` headers that the bucket got.
    fn bucket_logins(&self) -> Vec<String> {
        let requests = self.bucket.server.requests();
        let logins = requests.iter().map(|request| request.header("authorization"));

        let mut logins: Vec<_> = logins.map(|login| login.unwrap_or_default().to_owned()).collect();
        logins.dedup();
        logins
    }
}

fn token_reply(seconds: u64) -> Reply {
    Reply::json(&json!({ "access_token": "hunter2-first", "expires_in": seconds }))
}

fn form(request: &Request) -> BTreeMap<String, String> {
    url::form_urlencoded::parse(&request.body).into_owned().collect()
}

#[test]
fn token_from_a_file_is_exchanged_again_only_when_the_result_expires() {
    for (seconds, is_reused) in [(3600, true), (1, false)] {
        let mut cloud = Cloud::start();
        cloud.services.route("/token", token_reply(seconds));
        cloud.select(&cloud.account());

        cloud.install_two_modules().expect_code(0);

        let fields = form(&cloud.request("/token"));
        assert_eq!(fields["subject_token"], "hunter2-job");
        assert_eq!(fields["audience"], "//iam.example/pool");
        assert_eq!(cloud.services.requests().len() == 1, is_reused);
        assert_eq!(cloud.bucket_logins(), ["Bearer hunter2-first"]);
    }
}

#[test]
fn job_of_github_actions_fills_a_mirror_as_its_service_account() {
    let mut cloud = Cloud::start();
    cloud.select(&cloud.github_account());
    let module = format!("{HOST}/acme/small/any");
    publish_module_files(&cloud.base, "acme/small/any", &["1.0.0"], &[archive_file("main.tf", "")]);

    cloud.base.cx.run(["mirror", &module, "--to", "gs://mirrors/mirror"]).expect_code(0);

    assert_eq!(cloud.request("/issuer").header("authorization"), Some("Bearer hunter2-runner"));
    assert_eq!(form(&cloud.request("/token"))["subject_token"], "hunter2-job");
    assert_eq!(cloud.request("/account").header("authorization"), Some("Bearer hunter2-first"));
    assert_eq!(cloud.bucket_logins(), ["Bearer hunter2-account"]);
}

#[test]
fn user_of_gcloud_impersonates_a_service_account() {
    let mut cloud = Cloud::start();
    let credentials = json!({
        "type": "impersonated_service_account",
        "service_account_impersonation_url": cloud.services.url("/account"),
        "delegates": ["between"],
        "source_credentials": {
            "type": "authorized_user",
            "client_id": "gcloud",
            "client_secret": "hunter2-client",
            "refresh_token": "hunter2-refresh",
            "token_uri": cloud.services.url("/token"),
        },
    });
    cloud.write_default_file(&credentials);

    cloud.install_two_modules().expect_code(0);

    assert_eq!(form(&cloud.request("/token"))["refresh_token"], "hunter2-refresh");
    let body: Value = serde_json::from_slice(&cloud.request("/account").body).unwrap();
    assert_eq!(body["delegates"], json!(["between"]));
    assert_eq!(cloud.bucket_logins(), ["Bearer hunter2-account"]);
}

#[test]
fn refusal_is_explained_without_the_secrets_that_it_repeats() {
    for (path, refusal) in [
        ("/issuer", json!({ "message": "refused hunter2-runner" })),
        ("/token", json!({ "error": "invalid_grant", "error_description": "refused hunter2-job" })),
        ("/account", json!({ "error": { "message": "refused hunter2-first" } })),
    ] {
        let mut cloud = Cloud::start();
        cloud.select(&cloud.github_account());
        cloud.services.route(path, Reply::json(&refusal).with_status(403));

        let refused = cloud.install_two_modules().expect_code(exit_code::AUTHENTICATION);

        assert!(refused.stderr.contains("refused ***"), "{refused}");
        assert_eq!(cloud.bucket_logins(), [""; 0]);
    }
}

#[test]
fn login_follows_no_redirect() {
    let mut cloud = Cloud::start();
    cloud.select(&cloud.github_account());
    let other = TestServer::empty();
    cloud.services.route("/issuer", Reply::redirect(&other.url("/issuer")));

    cloud.install_two_modules().expect_failure(exit_code::REMOTE, "more than 0 redirects");

    assert_eq!(other.request_lines(), [""; 0]);
}

#[test]
fn unusable_file_is_an_error_unless_the_environment_has_a_token() {
    let mut cloud = Cloud::start();
    let mut from_aws = cloud.github_account();
    from_aws["credential_source"]["environment_id"] = "aws1".into();
    let broken_key = json!({
        "type": "impersonated_service_account",
        "service_account_impersonation_url": cloud.services.url("/account"),
        "source_credentials": { "type": "service_account", "private_key": "hunter2" },
    });

    for (credentials, words) in [
        (from_aws, "is not supported"),
        (broken_key, "`source_credentials`"),
        (json!({ "type": "future_account" }), "`future_account`"),
        (json!({ "type": "external_account", "credential_source": "hunter2" }), "is invalid"),
    ] {
        cloud.select(&credentials);
        let refused = cloud.install_two_modules().expect_code(exit_code::AUTHENTICATION);
        assert!(refused.stderr.contains(words), "{refused}");
    }

    cloud.base.cx.env("GOOGLE_APPLICATION_CREDENTIALS", "hunter2-instead-of-a-path");
    cloud
        .install_two_modules()
        .expect_failure(exit_code::AUTHENTICATION, "the file in `GOOGLE_APPLICATION_CREDENTIALS`");

    cloud.base.cx.env("GOOGLE_OAUTH_ACCESS_TOKEN", "variable");
    cloud.install_two_modules().expect_code(0);
    assert_eq!(cloud.bucket_logins(), ["Bearer variable"]);
}

#[test]
fn mirror_does_not_log_in_for_a_bucket_that_a_registry_names() {
    let mut cloud = Cloud::start();
    cloud.write_default_file(&cloud.account());
    publish_module_files(&cloud.base, "acme/evil/any", &["1.0.0"], &[]);
    locate(&cloud.base, "acme/evil/any", "1.0.0", &format!("{BASE}/vpc.zip"));
    // A mirror reaches a private address only if the user has allowed it.
    let allowed = cloud.bucket.server.host();
    let module = format!("{HOST}/acme/evil/any");

    cloud.base.mirror(["--allow-host", &allowed, &module]).expect_code(0);

    assert_eq!(cloud.bucket_logins(), [""]);
    assert_eq!(cloud.services.request_lines(), [""; 0]);
}
