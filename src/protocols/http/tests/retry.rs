//! What is retried, how often, and what is returned in the end.

use crate::http::error::HttpError;
use crate::http::get::DocumentRequest;
use crate::http::tests::server::{ScriptedResponse, Server, client, fast_retries};
use crate::http::transport_error::TransportErrorKind;

#[tokio::test]
async fn transient_statuses_are_retried() {
    for status in [429, 500, 502, 503, 504] {
        let server = Server::start(move |number, _| match number {
            0 => ScriptedResponse::complete(status, &["Retry-After: 0"], ""),
            _ => ScriptedResponse::complete(200, &[], "ok"),
        })
        .await;
        let request =
            DocumentRequest { retry: fast_retries(1), ..DocumentRequest::new(server.url("/"), 10) };

        let response = client().get(&request).await.unwrap();
        assert_eq!((response.status, server.requests().len()), (200, 2), "{status}");
    }
}

#[tokio::test]
async fn excessive_retry_after_is_not_retried() {
    let server =
        Server::start(|_, _| ScriptedResponse::complete(429, &["Retry-After: 31536000"], "")).await;
    let request =
        DocumentRequest { retry: fast_retries(3), ..DocumentRequest::new(server.url("/"), 10) };

    let response = client().get(&request).await.unwrap();
    assert_eq!((response.status, server.requests().len()), (429, 1));
}

#[tokio::test]
async fn permanent_statuses_are_not_retried() {
    for status in [204, 400, 401, 403, 404, 410, 501] {
        let server = Server::start(move |_, _| ScriptedResponse::complete(status, &[], "")).await;
        let request =
            DocumentRequest { retry: fast_retries(3), ..DocumentRequest::new(server.url("/"), 10) };

        let response = client().get(&request).await.unwrap();
        assert_eq!(response.status, status);
        assert_eq!(server.requests().len(), 1);
    }
}

#[tokio::test]
async fn status_of_the_last_attempt_is_returned() {
    let server = Server::start(|_, _| ScriptedResponse::complete(503, &[], "busy")).await;
    let request =
        DocumentRequest { retry: fast_retries(2), ..DocumentRequest::new(server.url("/"), 10) };

    let response = client().get(&request).await.unwrap();

    assert_eq!((response.status, response.body), (503, b"busy".to_vec()));
    assert_eq!(server.requests().len(), 3);
}

#[tokio::test]
async fn truncated_body_is_retried() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::truncated(200, &[], b"ha", 5),
        _ => ScriptedResponse::complete(200, &[], "whole"),
    })
    .await;
    let request =
        DocumentRequest { retry: fast_retries(1), ..DocumentRequest::new(server.url("/"), 10) };

    assert_eq!(client().get(&request).await.unwrap().body, b"whole");
}

#[tokio::test]
async fn error_reports_the_number_of_attempts_and_the_last_cause() {
    let server = Server::start(|_, _| ScriptedResponse::truncated(200, &[], b"ha", 5)).await;
    let request =
        DocumentRequest { retry: fast_retries(2), ..DocumentRequest::new(server.url("/"), 10) };

    let error = client().get(&request).await.unwrap_err();

    let expected = format!("no complete response from `{}` after 3 attempts", server.url("/"));
    assert_eq!(error.to_string(), expected);
    assert!(
        matches!(&error, HttpError::Transport { source, .. } if source.kind == TransportErrorKind::Truncated),
        "{error:?}"
    );
}

#[tokio::test]
async fn connection_closed_without_a_response_is_retried() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::raw(""),
        _ => ScriptedResponse::complete(200, &[], "ok"),
    })
    .await;
    let request =
        DocumentRequest { retry: fast_retries(1), ..DocumentRequest::new(server.url("/"), 10) };

    assert_eq!(client().get(&request).await.unwrap().body, b"ok");
}

#[tokio::test]
async fn too_large_body_is_not_retried() {
    let server = Server::start(|_, _| ScriptedResponse::complete(200, &[], [b'x'; 11])).await;
    let request =
        DocumentRequest { retry: fast_retries(3), ..DocumentRequest::new(server.url("/"), 10) };

    client().get(&request).await.unwrap_err();
    assert_eq!(server.requests().len(), 1);
}
