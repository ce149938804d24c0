//! Access rules for URLs that third parties chose, when the files are published.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use crate::http::access::{AccessLevel, AccessRules, DownloadPurpose, SpecifiedBy};
use crate::http::client::Client;
use crate::http::error::HttpError;
use crate::http::get::DocumentRequest;
use crate::http::options::ClientOptions;
use crate::http::tests::server::{ScriptedResponse, Server};

fn options() -> ClientOptions {
    let access = Arc::new(AccessRules::new(
        DownloadPurpose::Mirror,
        crate::http::access::AllowedHosts::default(),
    ));
    ClientOptions { access, ..ClientOptions::default() }
}

fn client() -> Client {
    Client::new(options()).unwrap()
}

#[tokio::test]
async fn third_party_urls_reach_private_servers_only_if_the_user_specified_them() {
    let server = Server::start(|_, _| ScriptedResponse::complete(200, &[], "ok")).await;
    let request = DocumentRequest::new(server.url("/"), 10);
    let client = client();

    client.get(&request).await.unwrap();

    let third_party = client.with_specified_by(SpecifiedBy::ThirdParty);
    let error = third_party.get(&request).await.unwrap_err();
    assert!(matches!(error, HttpError::PrivateNetwork { .. }), "{error}");
    assert_eq!(server.requests().len(), 1);

    client.access_rules().add_user_origin(&server.url("/x"));
    third_party.get(&request).await.unwrap();
}

#[tokio::test]
async fn public_download_host_is_not_looked_up_and_gets_no_credentials() {
    let url = "https://codeload.github.com/acme/net".parse().unwrap();

    let access = client().check_access(&url, SpecifiedBy::ThirdParty).await.unwrap();

    assert_eq!(access, (AccessLevel::PrivateNetwork, Vec::new()));
}

#[test]
fn lookup_that_times_out_names_dns() {
    let request_timeout = Some(Duration::from_millis(4));
    let client = Client::new(ClientOptions { request_timeout, ..options() }).unwrap();
    // The system's resolver reads this name without a query.
    let url = "ssh://0x7f.1/".parse().unwrap();

    // The lookup waits for the only blocking thread, which is busy until the test ends.
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_all().max_blocking_threads(1).build().unwrap();
    let (_sender, receiver) = mpsc::channel::<()>();
    let _busy = runtime.spawn_blocking(move || receiver.recv());

    let error = runtime.block_on(client.check_access(&url, SpecifiedBy::ThirdParty)).unwrap_err();

    assert_eq!(error.to_string(), "the DNS lookup of `0x7f.1` timed out");
}
