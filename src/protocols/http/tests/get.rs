//! Documents: what is sent, what is returned, and which bodies are refused.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use provender_foundation::diagnostic::{Classify, ErrorKind};
use provender_foundation::secret::Secret;

use crate::http::client::Client;
use crate::http::error::HttpError;
use crate::http::get::{DocumentRequest, OverflowPolicy};
use crate::http::options::ClientOptions;
use crate::http::post::PostRequest;
use crate::http::proxy::{Proxies, ProxyUrl};
use crate::http::tests::server::{ScriptedResponse, Server, client, gzip, options};
use crate::http::transport_error::TransportErrorKind;

const MAX_SIZE: u64 = 10;

#[tokio::test]
async fn response_has_status_headers_and_body() {
    let server = Server::start(|_, _| {
        ScriptedResponse::complete(
            404,
            &["Content-Type: text/plain", "X-Terraform-Get: ./a"],
            "none",
        )
    })
    .await;
    let mut request = DocumentRequest::new(server.url("/a?b=c"), MAX_SIZE);
    request.accept = Some("application/json");
    request.headers = vec![("X-Terraform-Version", "1.2.3".to_owned())];

    let response = client().get(&request).await.unwrap();

    assert_eq!((response.status, response.is_success()), (404, false));
    assert_eq!(response.final_url, server.url("/a?b=c"));
    assert_eq!(response.content_type.as_deref(), Some("text/plain"));
    assert_eq!(response.header("content-length"), Some("4"));
    assert_eq!(response.header("x-terraform-get"), Some("./a"));
    assert_eq!(
        (response.body.as_slice(), response.details.had_credentials()),
        (&b"none"[..], false)
    );

    let sent = &server.requests()[0];
    for line in [
        "get /a?b=c http/1.1\r\n",
        "\r\naccept: application/json\r\n",
        "\r\naccept-encoding: gzip\r\n",
        "\r\nx-terraform-version: 1.2.3\r\n",
        concat!("\r\nuser-agent: provender/", env!("CARGO_PKG_VERSION"), "\r\n"),
    ] {
        assert!(sent.contains(line), "{line:?} is not in {sent:?}");
    }
    assert!(!sent.contains("authorization"));
}

#[tokio::test]
async fn url_that_is_too_long_is_not_retried() {
    let server = Server::start(|_, _| ScriptedResponse::complete(200, &[], "")).await;
    let mut request =
        DocumentRequest::new(server.url(&format!("/{}", "a".repeat(70_000))), MAX_SIZE);
    request.retry = crate::http::tests::server::fast_retries(3);

    let error = client().get(&request).await.unwrap_err();
    assert!(matches!(error, HttpError::Transport { attempts: 1, .. }), "{error:?}");
}

#[tokio::test]
async fn body_of_exactly_the_size_limit_is_accepted() {
    let server = Server::start(|_, _| ScriptedResponse::complete(200, &[], "0123456789")).await;
    let response = client().get(&DocumentRequest::new(server.url("/"), MAX_SIZE)).await.unwrap();
    assert_eq!(response.body, b"0123456789");
}

#[tokio::test]
async fn content_length_above_the_size_limit_is_refused() {
    let server =
        Server::start(|_, _| ScriptedResponse::truncated(200, &[], b"", 11).then_hang()).await;

    for overflow in [OverflowPolicy::Fail, OverflowPolicy::Truncate] {
        let request =
            DocumentRequest { overflow, ..DocumentRequest::new(server.url("/"), MAX_SIZE) };
        let error = client().get(&request).await.unwrap_err();
        assert!(matches!(error, HttpError::TooLarge { max_size: MAX_SIZE, .. }), "{error}");
        assert_eq!(error.kind(), ErrorKind::Remote);
    }
}

#[tokio::test]
async fn endless_body_is_refused_or_truncated() {
    let server =
        Server::start(|_, _| ScriptedResponse::without_length(&[], &[b'x'; 999]).then_hang()).await;
    let mut request = DocumentRequest::new(server.url("/"), MAX_SIZE);

    let error = client().get(&request).await.unwrap_err();
    assert!(matches!(error, HttpError::TooLarge { .. }), "{error}");

    request.overflow = OverflowPolicy::Truncate;
    assert_eq!(client().get(&request).await.unwrap().body, [b'x'; 10]);
}

#[tokio::test]
async fn error_status_is_not_hidden_by_its_body() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::complete(404, &[], [b'x'; 99]),
        1 => ScriptedResponse::complete(404, &["Content-Encoding: gzip"], "??"),
        _ => ScriptedResponse::truncated(404, &[], b"", 5),
    })
    .await;

    for body in [&b"xxxxxxxxxx"[..], b"", b""] {
        let response =
            client().get(&DocumentRequest::new(server.url("/"), MAX_SIZE)).await.unwrap();
        assert_eq!((response.status, response.body.as_slice()), (404, body));
    }
}

#[tokio::test]
async fn gzip_is_decoded_and_other_encodings_are_ignored() {
    for (encoding, sent, body) in [
        ("GZIP", gzip(b"plain"), "plain"),
        ("gzip", [gzip(b"two "), gzip(b"parts")].concat(), "two parts"),
        ("gzip", Vec::new(), ""),
        ("identity", b"plain".to_vec(), "plain"),
        ("aws-chunked", b"plain".to_vec(), "plain"),
    ] {
        let header = format!("Content-Encoding: {encoding}");
        let server =
            Server::start(move |_, _| ScriptedResponse::complete(200, &[&header], &sent)).await;

        let response =
            client().get(&DocumentRequest::new(server.url("/"), MAX_SIZE)).await.unwrap();
        assert_eq!(response.body, body.as_bytes(), "{encoding}");
    }
}

#[tokio::test]
async fn incomplete_or_oversized_gzip_is_refused() {
    let server = Server::start(|number, _| {
        let body = if number == 0 { gzip(b"plain")[..15].to_vec() } else { gzip(&[0; 9999]) };
        ScriptedResponse::complete(200, &["Content-Encoding: gzip"], body)
    })
    .await;
    let request = DocumentRequest::new(server.url("/"), 999);

    let error = client().get(&request).await.unwrap_err();
    assert!(matches!(error, HttpError::ContentEncoding { .. }), "{error}");

    let error = client().get(&request).await.unwrap_err();
    assert!(matches!(error, HttpError::TooLarge { .. }), "{error}");
}

#[tokio::test]
async fn stalled_request_times_out() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::raw("").then_hang(),
        _ => ScriptedResponse::truncated(200, &[], b"half", 8).then_hang(),
    })
    .await;
    let limits = ClientOptions {
        connect_timeout: Duration::from_millis(50),
        stall_timeout: Duration::from_millis(50),
        ..options()
    };
    let client = Client::new(limits).unwrap();

    for _ in 0..2 {
        let error = client.get(&DocumentRequest::new(server.url("/"), MAX_SIZE)).await.unwrap_err();
        assert_eq!(error.transport_kind(), Some(TransportErrorKind::Stalled));
    }
}

#[tokio::test]
async fn document_as_a_whole_has_a_time_limit() {
    let server = Server::start(|_, _| ScriptedResponse::raw("").then_hang()).await;
    let limits = ClientOptions { request_timeout: Some(Duration::from_millis(50)), ..options() };
    let request = DocumentRequest::new(server.url("/"), MAX_SIZE);

    let error = Client::new(limits).unwrap().get(&request).await.unwrap_err();

    assert_eq!(error.transport_kind(), Some(TransportErrorKind::TimedOut));
    assert!(error.hints()[0].plain_text().unwrap().contains("TF_REGISTRY_CLIENT_TIMEOUT"));
}

#[tokio::test]
async fn refused_connection_says_so_without_repeating_the_url() {
    // A port that was free a moment ago, so nothing is listening.
    let free = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let url = format!("http://{free}/a?signature=secret").parse().unwrap();

    let error = client().get(&DocumentRequest::new(url, MAX_SIZE)).await.unwrap_err();

    assert_eq!(
        error.to_string(),
        format!("no complete response from `http://{free}/a?signature=***`")
    );

    let cause = std::error::Error::source(&error).unwrap();
    assert_eq!(cause.to_string(), "the connection was refused");
    assert!(cause.source().is_none());
    assert_eq!(error.kind(), ErrorKind::Remote);
}

#[tokio::test]
async fn unknown_host_is_a_dns_error() {
    // A label of 64 letters is invalid, so the resolver refuses it without sending a query.
    let url = format!("http://{}/", "a".repeat(64)).parse().unwrap();
    let error = client().get(&DocumentRequest::new(url, MAX_SIZE)).await.unwrap_err();
    assert_eq!(error.transport_kind(), Some(TransportErrorKind::Dns));
}

#[tokio::test]
async fn refuses_other_schemes_and_header_injection() {
    let ftp = DocumentRequest::new("ftp://example.com/".parse().unwrap(), MAX_SIZE);
    let error = client().get(&ftp).await.unwrap_err();
    assert!(matches!(error, HttpError::UnsupportedScheme { .. }));

    let mut split = DocumentRequest::new("http://127.0.0.1/".parse().unwrap(), MAX_SIZE);
    split.headers = vec![("x-a", "b\r\nx-c: d".to_owned())];
    let error = client().get(&split).await.unwrap_err();
    assert!(matches!(error, HttpError::BadHeader { name } if name == "x-a"));
}

#[tokio::test]
async fn token_that_is_not_ascii_is_sent_byte_for_byte() {
    let server = Server::start(|_, request| {
        // Repeat the request, because the server's log is in lower case.
        ScriptedResponse::complete(200, &[], request)
    })
    .await;
    let token = Secret::new("Jeton-d'\u{c9}t\u{e9}-\u{1f511}");
    let mut request = DocumentRequest::new(server.url("/"), 1000);
    request.bearer = Some(&token);
    request.headers = vec![("x-token", token.expose().to_owned())];

    let sent = String::from_utf8(client().get(&request).await.unwrap().body).unwrap();

    for prefix in ["authorization: Bearer", "x-token:"] {
        assert!(sent.contains(&format!("\r\n{prefix} {}\r\n", token.expose())), "{sent}");
    }
}

#[tokio::test]
async fn token_with_a_control_character_is_not_sent() {
    let server = Server::start(|_, _| ScriptedResponse::complete(200, &[], "")).await;

    for control in ["\r\n", "\n", "\0", "\x1b", "\x7f"] {
        let token = Secret::new(format!("premi\u{e8}re{control}x-second: half"));
        let mut request = DocumentRequest::new(server.url("/"), MAX_SIZE);
        request.bearer = Some(&token);

        let error = client().get(&request).await.unwrap_err();

        assert!(matches!(error, HttpError::BadHeader { name } if name == "authorization"));
    }
    assert_eq!(server.requests(), [""; 0]);
}

#[tokio::test]
async fn user_information_becomes_basic_authentication() {
    let server = Server::start(|_, _| ScriptedResponse::complete(200, &[], "")).await;
    let mut url = server.url("/");
    url.set_username("user").unwrap();
    url.set_password(Some("pw")).unwrap();

    client().get(&DocumentRequest::new(url, MAX_SIZE)).await.unwrap();
    assert!(server.requests()[0].contains("\r\nauthorization: basic dxnlcjpwdw==\r\n"));
}

#[tokio::test]
async fn posted_form_is_sent_once_and_redirects_are_not_followed() {
    let server = Server::start(|_, _| ScriptedResponse::redirect("/elsewhere?error=denied")).await;
    let fields = [("code", "a b&c"), ("code_verifier", "v")];
    let request = PostRequest {
        url: server.url("/token?x=1"),
        fields: &fields,
        client_login: None,
        max_size: MAX_SIZE,
    };

    let response = client().post_form(&request).await.unwrap();

    assert_eq!(response.status, 302);
    assert_eq!(response.header("location"), Some("/elsewhere?error=denied"));

    let requests = server.requests();
    assert_eq!(requests.len(), 1);
    assert!(requests[0].starts_with("post /token?x=1 http/1.1\r\n"), "{requests:?}");
    assert!(requests[0].ends_with("\r\n\r\ncode=a+b%26c&code_verifier=v"), "{requests:?}");
}

#[tokio::test]
async fn password_in_an_error_body_is_redacted() {
    let server =
        Server::start(|_, _| ScriptedResponse::complete(400, &[], "bad p@w in Basic dTpwQHc="))
            .await;
    let mut url = server.url("/");
    crate::http::basic_auth::set_userinfo(
        &mut url,
        "u",
        &provender_foundation::secret::Secret::new("p@w"),
    );

    let response = client().get(&DocumentRequest::new(url, 100)).await.unwrap();
    assert_eq!(String::from_utf8_lossy(&response.body), "bad *** in Basic ***");
}

#[tokio::test]
async fn proxy_gets_the_request_and_its_login_as_written() {
    let proxy = Server::start(|_, _| ScriptedResponse::complete(200, &[], "ok")).await;
    let address = format!("jo:p@ss/w%41@127.0.0.1:{}", proxy.url("").port().unwrap());
    let proxies = Proxies { http: ProxyUrl::parse("HTTP_PROXY", &address), ..Proxies::default() };
    let client = Client::new(ClientOptions { proxies, ..options() }).unwrap();

    client
        .get(&DocumentRequest::new("http://a.invalid/x".parse().unwrap(), MAX_SIZE))
        .await
        .unwrap();

    let sent = &proxy.requests()[0];
    let login = format!("proxy-authorization: basic {}", STANDARD.encode("jo:p@ss/wA"));
    assert!(sent.starts_with("get http://a.invalid/x ") && sent.contains(&login.to_lowercase()));
}

#[tokio::test]
async fn login_of_the_proxy_is_masked_in_an_error_response() {
    for login in ["jo:hunter2-hunter2", "a-token-as-the-user:"] {
        let body = format!("gone for {}", STANDARD.encode(login));
        let proxy =
            Server::start(move |_, _| ScriptedResponse::complete(410, &[], body.as_str())).await;
        let address = format!("{login}@127.0.0.1:{}", proxy.url("").port().unwrap());
        let proxies =
            Proxies { http: ProxyUrl::parse("HTTP_PROXY", &address), ..Proxies::default() };
        let client = Client::new(ClientOptions { proxies, ..options() }).unwrap();

        let request = DocumentRequest::new("http://a.invalid/x".parse().unwrap(), 1000);
        assert_eq!(client.get(&request).await.unwrap().body, b"gone for ***");
    }
}
