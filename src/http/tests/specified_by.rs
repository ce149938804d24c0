//! URLs chosen by others, for files that are published.

use std::sync::Arc;

use super::server::{Reaction, Server};
use crate::http::{AccessRules, Client, ClientOptions, GetRequest, HttpError};
use crate::http::{Purpose, SpecifiedBy};

fn client() -> Client {
    let access =
        Arc::new(AccessRules::new(Purpose::Published, crate::http::AllowedHosts::default()));
    let options = ClientOptions { access, ..ClientOptions::default() };
    Client::new(options).unwrap()
}

#[tokio::test]
async fn others_lead_into_the_inner_network_only_to_servers_that_the_user_names() {
    let server = Server::start(|_, _| Reaction::answer(200, &[], "ok")).await;
    let request = GetRequest::new(server.url("/"), 10);
    let client = client();
    client.get(&request).await.unwrap();
    let others = client.specified_by(SpecifiedBy::Others);
    let refused = others.get(&request).await.unwrap_err();
    assert!(matches!(refused, HttpError::InnerNetwork { .. }), "{refused}");
    assert_eq!(server.requests().len(), 1);
    client.rules().note_own(&server.url("/x"));
    others.get(&request).await.unwrap();
}
