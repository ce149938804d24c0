//! The paged listing, and the names that it must not reveal (promise 9).

use serde_json::{Value, json};

use super::{mirror_to, stored_token};
use crate::commands::fixture::Fixture;
use crate::commands::publish_fixture::{
    HOST, NET, bearer, context, get, run, start_server, write_dist,
};
use crate::support::serve::{MirrorServer, RawResponse, TOKEN};
use crate::support::signing::Signer;
use crate::support::{ProviderSpec, TestContext};

const PUBLIC: &str = "registry.terraform.io";

fn publish(cx: &TestContext, release: &str) {
    run(cx, &format!("publish {release} vpc --mirror mirror")).expect_code(0);
}

/// A mirror with version 1.0.0 of each `NAMESPACE/NAME` under [`HOST`].
fn with_modules(names: &[&str]) -> TestContext {
    let cx = context();
    for name in names {
        publish(&cx, &format!("{HOST}/{name}/aws@1.0.0"));
    }
    cx
}

#[track_caller]
fn page(response: &RawResponse) -> Value {
    assert_eq!(response.status(), 200, "{}", response.text());
    serde_json::from_slice(&response.body).unwrap()
}

fn names(page: &Value) -> Vec<&str> {
    let packages = page.get("modules").unwrap_or(&page["providers"]).as_array().unwrap();
    packages.iter().map(|package| package["name"].as_str().unwrap()).collect()
}

#[test]
fn pages_have_the_packages_of_one_host_and_namespace() {
    let cx = with_modules(&["acme/a", "acme/b", "other/c"]);
    for version in ["1.10.0", "1.9.0", "2.0.0-rc1"] {
        publish(&cx, &format!("{HOST}/acme/a/aws@{version}"));
    }
    publish(&cx, &format!("{HOST}:8443/acme/elsewhere/aws@1.0.0"));
    write_dist(&cx, "2.0.0", 1, Signer::publisher());
    run(&cx, &format!("publish {NET}@2.0.0 dist --key key.asc --mirror mirror")).expect_code(0);
    let server = start_server(&cx, &format!("mirror --public-url https://{HOST}"));

    for host in [HOST, "_default"] {
        let modules = |rest: &str| get(&server, &format!("modules/{host}/{rest}"));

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
            assert_eq!(names(&last), expected, "{rest}");
            assert!(last["meta"]["next_offset"].is_null(), "{rest}");
        }

        assert_eq!(page(&modules("?limit=5000"))["meta"]["limit"], 100);
        assert_eq!(page(&modules("?limit=0")), first);
        assert_eq!(modules("?offset=-1").status(), 400);

        let providers = json!([{ "namespace": "acme", "name": "net", "version": "2.0.0" }]);
        assert_eq!(page(&get(&server, &format!("{host}/")))["providers"], providers);
    }
}

#[test]
fn packages_without_a_version_to_download_are_not_listed() {
    let cx = with_modules(&["acme/a", "acme/deleted", "acme/denied"]);
    publish(&cx, &format!("{HOST}/acme/a/aws@2.0.0"));
    write_dist(&cx, "2.0.0", 1, Signer::publisher());
    run(&cx, &format!("publish {NET}@2.0.0 dist --key key.asc --mirror mirror")).expect_code(0);
    run(&cx, &format!("mirror delete {HOST}/acme/deleted/aws@1.0.0 --mirror mirror -y"))
        .expect_code(0);
    let denials = ["denied/aws", "a/aws@2.0.0", "net"]
        .map(|name| format!("deny \"{HOST}/acme/{name}\" {{}}\n"));
    cx.write("provender.hcl", denials.concat());
    let server = start_server(&cx, "mirror");

    let modules = page(&get(&server, &format!("modules/{HOST}/?limit=1")));
    assert_eq!(names(&modules), ["a"]);
    assert_eq!(modules["modules"][0]["version"], "1.0.0");
    assert!(modules["meta"]["next_offset"].is_null());
    assert_eq!(page(&get(&server, &format!("{HOST}/")))["providers"], json!([]));
}

#[test]
fn another_site_follows_the_releases_with_a_pattern() {
    let cx = with_modules(&["acme/a", "acme/denied", "other/b"]);
    cx.write("provender.hcl", format!("deny \"{HOST}/acme/denied/aws\" {{}}\n"));
    let server = start_server(&cx, "mirror");

    let mut site = context();
    server.configure(&mut site);
    let follow = || run(&site, &format!("mirror {HOST}/** --to copy")).expect_code(0).to_string();

    let first = follow();
    assert!(first.contains("mirrored 2 modules"), "{first}");

    publish(&cx, &format!("{HOST}/acme/later/aws@1.0.0"));
    let second = follow();
    assert!(second.contains("mirrored 1 module, kept 2 modules"), "{second}");
}

#[test]
fn change_between_two_pages_hides_no_other_package() {
    let cx = with_modules(&["acme/a", "acme/b"]);
    let server = start_server(&cx, "mirror");
    let first = page(&get(&server, &format!("modules/{HOST}/?limit=1")));

    run(&cx, &format!("mirror delete {HOST}/acme/a/aws@1.0.0 --mirror mirror -y")).expect_code(0);
    publish(&cx, &format!("{HOST}/acme/c/aws@1.0.0"));

    let next = format!("modules/{HOST}/?offset={}", first["meta"]["next_offset"]);
    assert_eq!(names(&page(&get(&server, &next))), ["b", "c"]);
}

#[test]
fn damaged_catalog_fails_only_the_pages_that_reach_it() {
    let cx = with_modules(&["acme/a", "acme/b", "acme/d"]);
    let server = start_server(&cx, "mirror");
    cx.write(&format!("mirror/catalogs/modules/{HOST}/acme/c/aws.json"), "{");

    for (query, status) in [("limit=1", 200), ("limit=100", 500), ("offset=3", 200)] {
        assert_eq!(get(&server, &format!("modules/{HOST}/?{query}")).status(), status, "{query}");
    }
}

#[test]
fn derived_token_learns_nothing_about_other_hosts() {
    let cx = with_modules(&["acme/a", "acme/b"]);
    let server = start_server(&cx, "mirror");
    let settings = get(&server, "settings/provender.tfrc").text();
    let token = bearer(stored_token(&settings, HOST));
    assert_ne!(token, bearer(TOKEN));

    assert_eq!(server.get(&format!("modules/{HOST}/")).status(), 401);
    assert_lists_only(&cx, &server, &format!("modules/{HOST}"), &[&token]);
}

#[test]
fn open_packages_reveal_nothing_about_other_hosts() {
    let providers = ["acme/a", "acme/b"];
    let mut fixture =
        Fixture::with_providers(providers.map(|name| ProviderSpec::new(name).version("1.0.0")));
    fixture.cx.config(&fixture.registry.host_block(PUBLIC));
    for name in providers {
        mirror_to(&fixture, "mirror", &format!("{PUBLIC}/{name}"));
    }
    let server = start_server(&fixture.cx, "mirror --open-public-packages");

    assert_lists_only(&fixture.cx, &server, PUBLIC, &[]);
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
    assert_eq!(names(&earlier_pages[0]), ["a", "b"]);

    cx.write("vpc/main.tf", "# secret\n");
    write_dist(cx, "2.0.0", 1, Signer::publisher());
    for host in ["a.test", "z.test"] {
        publish(cx, &format!("{host}/acme/secret/aws@1.0.0"));
        run(cx, &format!("publish {host}/acme/net@2.0.0 dist --key key.asc --mirror mirror"))
            .expect_code(0);
    }

    assert_eq!(names(&page(&get(server, "modules/a.test/acme"))), ["secret"]);
    assert_eq!(pages(), earlier_pages);
    assert_eq!(refusals(), earlier_refusals);
}

#[test]
fn upstream_is_not_listed_unless_the_server_is_its_origin() {
    let cx = with_modules(&["acme/a"]);

    let cache = start_server(&cx, &format!("mirror --upstream {HOST}"));
    for path in [&format!("modules/{HOST}/"), &format!("{PUBLIC}/acme"), "modules/_default/"] {
        let response =
            cache.send(&format!("GET /{path}"), &[&bearer(TOKEN), &format!("Host: {HOST}")]);
        assert_eq!(response.status(), 501, "{path}");
        assert!(response.text().contains("pulls that registry through"), "{path}");
    }

    let origin =
        start_server(&cx, &format!("mirror --upstream {HOST} --public-url https://{HOST}"));
    assert_eq!(names(&page(&get(&origin, "modules/_default/"))), ["a"]);
}
