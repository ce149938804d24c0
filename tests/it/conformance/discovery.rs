//! `discovery.json`, the list `redirected`: service URLs in a document that another host serves.
//!
//! The cases with a whole registry are run in `registries`.

use provender_protocols::registry::ServiceId;
use provender_test_support::registry::paths;
use provender_test_support::{Reply, TestServer};
use serde_json::{Value, json};
use url::Url;

use super::registry_client::{Clients, block_on, hostname};
use super::support::{Report, cases_at, check_eq, text_at, vector_file};

#[test]
fn service_urls_resolve_after_a_redirect_as_in_the_tools() {
    let mut report = Report::new("discovery.json, redirected");
    for case in cases_at(&vector_file("discovery.json"), "redirected") {
        report.case(text_at(&case, "name"), discover(&case));
    }

    report.finish();
}

fn discover(case: &Value) -> Result<(), String> {
    let first = TestServer::empty();
    let second = TestServer::empty();
    let with_hosts = |text: &str| {
        text.replace("FIRST", &first.host()).replace("https://SECOND", &second.numeric_url())
    };

    let target: Url = with_hosts(text_at(case, "redirect_to")).parse().expect("a URL");
    let document = json!({ "providers.v1": with_hosts(text_at(case, "value")) });
    first.route(paths::DISCOVERY, Reply::redirect(target.as_str()));
    second.route(target.path(), Reply::json(&document));

    let found = block_on(Clients::new(&first).discovery().services(&hostname(&first)));
    let services = found.map_err(|error| error.to_string())?;

    match (services.url(ServiceId::PROVIDERS_V1), case["url"].as_str()) {
        (Ok(url), Some(expected)) => check_eq(&url.as_str(), &with_hosts(expected).as_str()),
        (Ok(url), None) => Err(format!("got {url}, expected a refusal")),
        (Err(error), Some(_)) => Err(format!("refused: {error}")),
        (Err(error), None) if error.to_string().contains("has the invalid URL") => Ok(()),
        (Err(error), None) => Err(format!("refused for another reason: {error}")),
    }
}
