//! `discovery.json`, the cases without a whole registry: service URLs and discovery responses.

use std::collections::BTreeMap;

use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::registry::{ServiceId, Services};
use provender_test_support::registry::paths;
use provender_test_support::vectors::{self, cases};
use provender_test_support::{Reply, TestServer};
use serde_json::Value;

use super::registry_client::{Clients, block_on, hostname};
use super::support::{Report, check_eq, text_at};

#[test]
fn services_and_their_urls_are_found_as_by_the_tools() {
    let mut report = Report::new("discovery.json");
    for case in cases("discovery.json") {
        let name = text_at(&case, "name");
        if name.starts_with("service_url") {
            report.case(name, service_url(&case));
        } else if case.get("response").is_some() {
            report.case(name, discover(&case));
        } else if name == "discover: redirect to another host" {
            report.case(name, redirect());
        } else if name == "discover: credentials" {
            report.skip(name, "is run in `registry_requests`");
        } else {
            report.skip(name, "is run in `registries`");
        }
    }

    report.finish();
}

fn service_url(case: &Value) -> Result<(), String> {
    let id = text_at(case, "service_id");
    let values = BTreeMap::from([(id.to_owned(), Some(text_at(case, "value").to_owned()))]);
    let base = text_at(case, "discovery_url").parse().expect("a URL");
    let host = "example.com".parse().expect("a host name");

    let outcome = Services::new(host, base, values).url(service_id(id));
    match case["expect"]["url"].as_str() {
        Some(url) => check_eq(&outcome.map_err(|error| error.to_string())?.as_str(), &url),
        None => check_eq(&fails_with(outcome, "has the invalid URL"), &true),
    }
}

fn fails_with<T>(outcome: Result<T, Diagnostic>, message: &str) -> bool {
    outcome.is_err_and(|error| error.to_string().contains(message))
}

/// Leaks `text`, because a [`ServiceId`] holds a static string.
fn service_id(text: &str) -> ServiceId {
    ServiceId::new(text.to_owned().leak())
}

fn discover(case: &Value) -> Result<(), String> {
    let server = vectors::serve_response(paths::DISCOVERY, &case["response"]);
    let found = block_on(Clients::new(&server).discovery().services(&hostname(&server)));

    let expect = &case["expect"];
    if expect == "error" {
        return check_eq(&fails_with(found, "is malformed"), &true);
    }

    let services = found.map_err(|error| error.to_string())?;
    if expect == "no services, no error" {
        let absent = services.url(ServiceId::PROVIDERS_V1);
        return check_eq(&fails_with(absent, "does not offer"), &true);
    }

    for (id, url) in expect["services"].as_object().expect("expected services") {
        let got = services.url(service_id(id));
        if url.as_str().is_some_and(|url| url.starts_with("http:")) {
            // The tools accept this downgrade from https to http, but we refuse it.
            check_eq(&fails_with(got, "has the invalid URL"), &true)?;
            continue;
        }

        let got = got.map_err(|error| error.to_string())?;
        check_eq(&Some(got.as_str()), &url.as_str())?;
    }

    Ok(())
}

/// After a redirect, relative service URLs are resolved against the final URL.
fn redirect() -> Result<(), String> {
    let first = TestServer::empty();
    let second = TestServer::empty();
    let target = format!("{}/moved/services.json", second.numeric_url());
    first.route(paths::DISCOVERY, Reply::redirect(&target));
    let document = serde_json::json!({ "providers.v1": "./p/" });
    second.route("/moved/services.json", Reply::json(&document));

    let found = block_on(Clients::new(&first).discovery().services(&hostname(&first)));
    let services = found.map_err(|error| error.to_string())?;
    let url = services.url(ServiceId::PROVIDERS_V1);

    let expected = format!("{}/moved/p/", second.numeric_url());
    check_eq(&url.map_err(|error| error.to_string())?.as_str(), &expected.as_str())
}
