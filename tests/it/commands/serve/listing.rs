//! The paged listing, and the names that it must not reveal (promise 9).

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::TERRAFORM_HOST;
use provender_test_support::fixtures::publish::{
    PUBLISH_HOST, PUBLISHED_NET, publisher_context, run_words, start_server, write_dist,
};
use provender_test_support::fixtures::served_mirror::{
    bearer, get_authorized, mirror_to, stored_token,
};
use provender_test_support::serve::{MirrorServer, RawResponse, TOKEN};
use provender_test_support::signing::Signer;
use provender_test_support::{ProviderSpec, TestContext};
use serde_json::{Value, json};

fn publish(cx: &TestContext, release: &str) {
    run_words(cx, &format!("publish {release} vpc --mirror mirror")).expect_code(0);
}

/// A mirror with version 1.0.0 of each `NAMESPACE/NAME` under [`PUBLISH_HOST`].
fn with_modules(names: &[&str]) -> TestContext {
    let cx = publisher_context();
    for name in names {
        publish(&cx, &format!("{PUBLISH_HOST}/{name}/aws@1.0.0"));
    }
    cx
}

#[track_caller]
fn page(response: &RawResponse) -> Value {
    assert_eq!(response.status(), 200, "{}", response.text());
    serde_json::from_slice(&response.body).unwrap()
}

fn listed_names(page: &Value) -> Vec<&str> {
    let packages = page.get("modules").unwrap_or(&page["providers"]).as_array().unwrap();
    packages.iter().map(|package| package["name"].as_str().unwrap()).collect()
}

#[test]
fn pages_have_the_packages_of_one_host_and_namespace() {
    let cx = with_modules(&["acme/a", "acme/b", "other/c"]);
    for version in ["1.10.0", "1.9.0", "2.0.0-rc1"] {
        publish(&cx, &format!("{PUBLISH_HOST}/acme/a/aws@{version}"));
    }
    publish(&cx, &format!("{PUBLISH_HOST}:8443/acme/elsewhere/aws@1.0.0"));
    write_dist(&cx, "2.0.0", 1, Signer::publisher());
    run_words(&cx, &format!("publish {PUBLISHED_NET}@2.0.0 dist --key key.asc --mirror mirror"))
        .expect_code(0);
    let server = start_server(&cx, &format!("mirror --public-url https://{PUBLISH_HOST}"));

    for host in [PUBLISH_HOST, "_default"] {
        let modules = |rest: &str| get_authorized(&server, &format!("modules/{host}/{rest}"));

        let first = json!({
            "meta": { "limit": 1, "current_offset": 0, "next_offset": 1 },
            "modules": [{ "namespace": "acme", "name": "a", "provider": "aws", "version": "1.10.0" }],
        });
        assert_eq!(page(&modules("?limit=1")), first);

        for (rest, expected) in [
            ("", &["a", "b", "c"][..]),
            ("?limit=2&offset=1", &["b", "c"]),
            ("ACME?limit=2", &["a", "b"]),
            ("acm", &[]),
            ("?offset=4000000000", &[]),
        ] {
            let last = page(&modules(rest));
            assert_eq!(listed_names(&last), expected, "{rest}");
            assert!(last["meta"]["next_offset"].is_null(), "{rest}");
        }

        assert_eq!(page(&modules("?limit=5000"))["meta"]["limit"], 100);
        assert_eq!(page(&modules("?limit=0")), first);
        assert_eq!(modules("?offset=-1").status(), 400);

        let providers = json!([{ "namespace": "acme", "name": "net", "version": "2.0.0" }]);
        assert_eq!(page(&get_authorized(&server, &format!("{host}/")))["providers"], providers);
    }
}

#[test]
fn packages_without_a_version_to_download_are_not_listed() {
    let cx = with_modules(&["acme/a", "acme/deleted", "acme/denied"]);
    publish(&cx, &format!("{PUBLISH_HOST}/acme/a/aws@2.0.0"));
    write_dist(&cx, "2.0.0", 1, Signer::publisher());
    run_words(&cx, &format!("publish {PUBLISHED_NET}@2.0.0 dist --key key.asc --mirror mirror"))
        .expect_code(0);
    run_words(
        &cx,
        &format!("mirror delete {PUBLISH_HOST}/acme/deleted/aws@1.0.0 --mirror mirror -y"),
    )
    .expect_code(0);
    let denials = ["denied/aws", "a/aws@2.0.0", "net"]
        .map(|name| format!("deny \"{PUBLISH_HOST}/acme/{name}\" {{}}\n"));
    cx.write("provender.hcl", denials.concat());
    let server = start_server(&cx, "mirror");

    let modules = page(&get_authorized(&server, &format!("modules/{PUBLISH_HOST}/?limit=1")));
    assert_eq!(listed_names(&modules), ["a"]);
    assert_eq!(modules["modules"][0]["version"], "1.0.0");
    assert!(modules["meta"]["next_offset"].is_null());
    assert_eq!(page(&get_authorized(&server, &format!("{PUBLISH_HOST}/")))["providers"], json!([]));
}

#[test]
fn another_site_follows_the_releases_with_a_pattern() {
    let cx = with_modules(&["acme/a", "acme/denied", "other/b"]);
    cx.write("provender.hcl", format!("deny \"{PUBLISH_HOST}/acme/denied/aws\" {{}}\n"));
    let server = start_server(&cx, "mirror");

    let mut site = publisher_context();
    server.configure(&mut site);
    let follow = || {
        run_words(&site, &format!("mirror {PUBLISH_HOST}/** --to copy")).expect_code(0).to_string()
    };

    let first = follow();
    assert!(first.contains("mirrored 2 modules"), "{first}");

    publish(&cx, &format!("{PUBLISH_HOST}/acme/later/aws@1.0.0"));
    let second = follow();
    assert!(second.contains("mirrored 1 module, kept 2 modules"), "{second}");
}

#[test]
fn change_between_two_pages_hides_no_other_package() {
    let cx = with_modules(&["acme/a", "acme/b"]);
    let server = start_server(&cx, "mirror");
    let first = page(&get_authorized(&server, &format!("modules/{PUBLISH_HOST}/?limit=1")));

    run_words(&cx, &format!("mirror delete {PUBLISH_HOST}/acme/a/aws@1.0.0 --mirror mirror -y"))
        .expect_code(0);
    publish(&cx, &format!("{PUBLISH_HOST}/acme/c/aws@1.0.0"));

    let next = format!("modules/{PUBLISH_HOST}/?offset={}", first["meta"]["next_offset"]);
    assert_eq!(listed_names(&page(&get_authorized(&server, &next))), ["b", "c"]);
}

#[test]
fn damaged_catalog_fails_only_the_pages_that_reach_it() {
    let cx = with_modules(&["acme/a", "acme/b", "acme/d"]);
    let server = start_server(&cx, "mirror");
    cx.write(&format!("mirror/catalogs/modules/{PUBLISH_HOST}/acme/c/aws.json"), "{");

    for (query, status) in [("limit=1", 200), ("limit=100", 500), ("offset=3", 200)] {
        assert_eq!(
            get_authorized(&server, &format!("modules/{PUBLISH_HOST}/?{query}")).status(),
            status,
            "{query}"
        );
    }
}

#[test]
fn derived_token_learns_nothing_about_other_hosts() {
    let cx = with_modules(&["acme/a", "acme/b"]);
    let server = start_server(&cx, "mirror");
    let settings = get_authorized(&server, "settings/provender.tfrc").text();
    let token = bearer(stored_token(&settings, PUBLISH_HOST));
    assert_ne!(token, bearer(TOKEN));

    assert_eq!(server.get(&format!("modules/{PUBLISH_HOST}/")).status(), 401);
    assert_lists_only(&cx, &server, &format!("modules/{PUBLISH_HOST}"), &[&token]);
}

#[test]
fn open_packages_reveal_nothing_about_other_hosts() {
    let providers = ["acme/a", "acme/b"];
    let mut fixture =
        Fixture::with_providers(providers.map(|name| ProviderSpec::new(name).version("1.0.0")));
    fixture.cx.config(&fixture.registry.host_block(TERRAFORM_HOST));
    for name in providers {
        mirror_to(&fixture, "mirror", &format!("{TERRAFORM_HOST}/{name}"));
    }
    let server = start_server(&fixture.cx, "mirror --open-public-packages");

    assert_lists_only(&fixture.cx, &server, TERRAFORM_HOST, &[]);
}

/// Asserts that a client with `headers` can list the packages `a` and `b` of `service`, and that
/// none of its responses change when hosts that sort before and after it get packages.
fn assert_lists_only(cx: &TestContext, server: &MirrorServer, service: &str, headers: &[&str]) {
    let headers = [headers, &["Host: a.test"]].concat();
    let request = |path: &str| server.send(&format!("GET /{path}"), &headers);
    let pages = || {
        ["", "?limit=1", "?limit=1&offset=1", "?offset=2", "acme?limit=2"]
            .map(|rest| page(&request(&format!("{service}/{rest}"))))
    };
    let refusals = || {
        ["a.test/", "modules/a.test/acme", "_default/", "modules/_default/"].map(|path| {
            let response = request(path);
            assert_eq!(response.status(), 401, "{path}");
            response.text()
        })
    };

    let earlier_pages = pages();
    let earlier_refusals = refusals();
    assert_eq!(listed_names(&earlier_pages[0]), ["a", "b"]);

    cx.write("vpc/main.tf", "# secret\n");
    write_dist(cx, "2.0.0", 1, Signer::publisher());
    for host in ["a.test", "z.test"] {
        publish(cx, &format!("{host}/acme/secret/aws@1.0.0"));
        run_words(cx, &format!("publish {host}/acme/net@2.0.0 dist --key key.asc --mirror mirror"))
            .expect_code(0);
    }

    assert_eq!(listed_names(&page(&get_authorized(server, "modules/a.test/acme"))), ["secret"]);
    assert_eq!(pages(), earlier_pages);
    assert_eq!(refusals(), earlier_refusals);
}

#[test]
fn upstream_is_not_listed_unless_the_server_is_its_origin() {
    let cx = with_modules(&["acme/a"]);

    let cache = start_server(&cx, &format!("mirror --upstream {PUBLISH_HOST}"));
    for path in [
        &format!("modules/{PUBLISH_HOST}/"),
        &format!("{TERRAFORM_HOST}/acme"),
        "modules/_default/",
    ] {
        let response = cache
            .send(&format!("GET /{path}"), &[&bearer(TOKEN), &format!("Host: {PUBLISH_HOST}")]);
        assert_eq!(response.status(), 501, "{path}");
        assert!(response.text().contains("pulls that registry through"), "{path}");
    }

    let origin = start_server(
        &cx,
        &format!("mirror --upstream {PUBLISH_HOST} --public-url https://{PUBLISH_HOST}"),
    );
    assert_eq!(listed_names(&page(&get_authorized(&origin, "modules/_default/"))), ["a"]);
}
