//! Redirects, and which hosts receive the token.

use provender_foundation::secret::Secret;

use crate::http::error::HttpError;
use crate::http::get::DocumentRequest;
use crate::http::tests::server::{ScriptedResponse, Server, client};

const TOKEN: &str = "authorization: bearer s3cret";

#[tokio::test]
async fn token_follows_same_origin_redirects() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::redirect("/b"),
        _ => ScriptedResponse::complete(200, &[], "ok"),
    })
    .await;

    let secret = Secret::new("s3cret");
    let mut request = DocumentRequest::new(server.url("/a"), 10);
    request.bearer = Some(&secret);

    let response = client().get(&request).await.unwrap();

    assert_eq!(response.final_url, server.url("/b"));
    assert!(response.details.had_credentials());
    assert!(server.requests().iter().all(|sent| sent.contains(TOKEN)));
}

#[tokio::test]
async fn token_is_dropped_for_another_port_and_stays_dropped() {
    let back = std::sync::Arc::new(std::sync::OnceLock::<String>::new());
    let location = std::sync::Arc::clone(&back);
    let other =
        Server::start(move |_, _| ScriptedResponse::redirect(location.get().unwrap())).await;
    let other_url = other.url("/").to_string();
    let origin = Server::start(move |number, _| match number {
        0 => ScriptedResponse::redirect(&other_url),
        _ => ScriptedResponse::complete(401, &[], ""),
    })
    .await;
    back.set(origin.url("/again").to_string()).unwrap();

    let secret = Secret::new("s3cret");
    let mut request = DocumentRequest::new(origin.url("/"), 10);
    request.bearer = Some(&secret);

    let response = client().get(&request).await.unwrap();

    assert_eq!((response.status, response.details.had_credentials()), (401, false));
    let origin_requests = origin.requests();
    let other_requests = other.requests();
    assert!(origin_requests[0].contains(TOKEN));
    assert!(!other_requests[0].contains("authorization"));
    assert!(!origin_requests[1].contains("authorization"));
}

#[tokio::test]
async fn refuses_redirects_without_end() {
    let server = Server::start(|number, _| ScriptedResponse::redirect(&format!("/{number}"))).await;
    let mut request = DocumentRequest::new(server.url("/a"), 10);
    request.max_redirects = 3;

    let error = client().get(&request).await.unwrap_err();

    assert_eq!(server.requests().len(), 4);
    let host = server.url("");
    assert_eq!(
        error.to_string(),
        format!("more than 3 redirects: `{host}a`, `{host}0`, `{host}1`, `{host}2`, `{host}3`")
    );
}

#[tokio::test]
async fn as_many_redirects_as_allowed_are_followed() {
    let server = Server::start(|number, _| match number {
        0..3 => ScriptedResponse::redirect("next"),
        _ => ScriptedResponse::complete(200, &[], "end"),
    })
    .await;
    let mut request = DocumentRequest::new(server.url("/a/b"), 10);
    request.max_redirects = 3;

    let response = client().get(&request).await.unwrap();
    assert_eq!((response.final_url, response.body), (server.url("/a/next"), b"end".to_vec()));
}

#[tokio::test]
async fn refuses_redirect_to_a_file() {
    let server = Server::start(|_, _| ScriptedResponse::redirect("file:///etc/passwd")).await;
    let error = client().get(&DocumentRequest::new(server.url("/"), 10)).await.unwrap_err();
    assert!(matches!(error, HttpError::InsecureRedirect { .. }), "{error}");
}

#[tokio::test]
async fn redirect_status_without_location_is_returned() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::complete(302, &[], ""),
        _ => ScriptedResponse::complete(304, &["Location: /b"], ""),
    })
    .await;

    for status in [302, 304] {
        let response = client().get(&DocumentRequest::new(server.url("/"), 10)).await.unwrap();
        assert_eq!(response.status, status);
    }
}
