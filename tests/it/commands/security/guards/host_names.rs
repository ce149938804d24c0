//! No host name hides the packages of another, or puts files among the catalogs.

use provender_test_support::exit_code;
use provender_test_support::fixtures::forged::{CatalogName, Claim, Record};
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::fixtures::publish::{PUBLISH_HOST, VPC, run_words};
use provender_test_support::serve::{MirrorServer, RawResponse};
use provender_test_support::{TestContext, tree};
use serde_json::Value;

use super::Destination;

/// The name that a proxy sends as `Host`.
const INNER_HOST: &str = "inner.example.internal";

/// Copies a provider of `host` into a new mirror.
fn copy_provider_of(host: &str, claim: Claim) -> (TestContext, i32) {
    let cx = TestContext::new();
    let record = Record::provider("1.0.0", &[(LINUX, "linux")]).claim(claim);
    CatalogName::Provider(format!("{host}/acme/net"))
        .write(&cx.work_dir().join("source"), &[record]);

    let code = run_words(&cx, "mirror copy --from source --to ours").code;
    (cx, code)
}

#[test]
fn provider_of_the_host_catalogs_is_refused() {
    for host in ["catalogs", "catalogs."] {
        for claim in [Claim::Listed, Claim::Denied] {
            let (cx, code) = copy_provider_of(host, claim);

            assert_eq!(code, exit_code::VERIFICATION, "{host} {claim:?}");
            assert_eq!(tree::names(&cx.work_dir().join("ours").join(host).join("acme")), [""; 0]);
        }
    }
}

#[test]
fn provider_of_a_host_named_like_another_directory_is_accepted() {
    for host in ["git", "modules", "archives"] {
        let (cx, code) = copy_provider_of(host, Claim::Listed);

        assert_eq!(code, 0, "{host}");
        run_words(&cx, "mirror verify ours").expect_code(0);
    }
}

/// The versions that a client of the public name gets through a proxy, if the mirror has the
/// `public` records under that name, and 2.0.0 under the inner one.
fn versions_behind_proxy(public: &[Record]) -> Vec<Value> {
    let ours = Destination::new(CatalogName::Module(VPC.to_owned()), public);
    CatalogName::Module(VPC.replace(PUBLISH_HOST, INNER_HOST))
        .write(&ours.dir(), &[Record::module("2.0.0", "inner")]);

    let url = format!("https://{PUBLISH_HOST}");
    let server =
        MirrorServer::from_command(ours.cx.command(["serve", "ours", "--public-url", &url]));
    let get = |path: &str| {
        let request = format!("GET {path} HTTP/1.0\r\nHost: {INNER_HOST}\r\n\r\n");
        let response = RawResponse::read(server.connect(request));
        serde_json::from_slice::<Value>(&response.body).unwrap_or_default()
    };

    let service =
        get("/.well-known/terraform.json")["modules.v1"].as_str().unwrap().replace(&url, "");
    let list = get(&format!("{service}acme/vpc/aws/versions"));
    let versions = list["modules"][0]["versions"].as_array().into_iter().flatten();
    versions.map(|entry| entry["version"].clone()).collect()
}

#[test]
fn inner_host_name_does_not_hide_the_public_one() {
    let mirrored = Record::module("1.0.0", "public");

    assert_eq!(versions_behind_proxy(&[mirrored.clone().claim(Claim::Evicted)]), [""; 0]);
    assert_eq!(versions_behind_proxy(&[mirrored]), ["1.0.0"]);
}

#[test]
fn denial_under_the_public_name_does_not_hide_the_inner_one() {
    let denial = Record::module_without_package("1.0.0").claim(Claim::Denied);

    assert_eq!(versions_behind_proxy(&[denial]), ["2.0.0"]);
}
