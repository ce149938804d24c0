//! Sends the requests of the `object_store` library with our client, so that certificates, proxies
//! and `--offline` mean the same for buckets.
//!
//! The library signs requests, retries them and parses the responses. Plain http is refused unless
//! it is local or the user allows it, because anyone could forge the response.
//!
//! Third-party module sources can name buckets, too. Attacks and defences:
//! - *An address that uses or reads this machine's cloud credentials*: metadata endpoints are
//!   contacted only for addresses that the user specified.
//! - *An endless listing or error message*, which the library would read into memory: refused above
//!   a size limit.
//! - *An error that repeats the credentials of the request*: they are masked.

use std::time::Duration;

use async_trait::async_trait;
use futures_util::{TryStreamExt, stream};
use http_body_util::StreamBody;
use hyper::body::Frame;
use object_store::ClientConfigKey;
use object_store::client::{
    HttpClient, HttpConnector, HttpError as StoreHttpError, HttpErrorKind, HttpRequest,
    HttpResponse, HttpResponseBody, HttpService,
};
use quick_xml::Reader;
use quick_xml::de::from_reader;
use quick_xml::events::Event;
use reqwest::header::HeaderMap;
use reqwest::{Method, Response, StatusCode};
use serde::Deserialize;
use url::Url;

use provender_foundation::secret::{RedactedUrl, Secret};
use provender_foundation::task::WaitGuard;

use crate::http::{
    Client, HttpError, MIN_UPLOAD_BYTES_PER_SEC, Pool, ProxyUrl, SpecifiedBy, TransportErrorKind,
    is_https_or_loopback, is_metadata_url, is_transient_status, name_proxy, receive_with_timeout,
};

/// The timeout for a request to an instance metadata endpoint. It is short, because the endpoint
/// responds quickly inside a cloud and never outside.
const METADATA_TIMEOUT: Duration = Duration::from_secs(2);

/// The size limit for a response that is read into memory. The largest is a page of a listing, with
/// up to 5000 names of 1 KiB each.
const MAX_RESPONSE_SIZE: u64 = 32 << 20;

/// The header that marks a request for the token of a managed identity in Azure.
const AZURE_IDENTITY_HEADER: &str = "metadata";

/// Makes the stores of `object_store` send their requests with this client.
#[derive(Debug)]
pub(crate) struct BucketConnector(pub(crate) Client);

#[derive(Debug)]
struct Service {
    client: Client,
    /// Whether the user allows plain http for other hosts than this machine.
    allows_http: bool,
}

/// A response with an error status. The connector puts it among the causes of `object_store`'s
/// error, which would otherwise hide the status.
#[derive(Debug, thiserror::Error)]
#[error("status {status}: {body}")]
pub(super) struct ErrorResponse {
    pub(super) status: u16,
    /// The response body, with the secrets of the request masked.
    pub(super) body: String,
}

/// Sends a request of the AWS SDK. Only the user's settings choose its server, so it may use http.
#[cfg(feature = "aws-profiles")]
pub(super) async fn send_login_request(
    client: Client,
    request: HttpRequest,
) -> Result<HttpResponse, HttpError> {
    Service { client, allows_http: true }.send(request).await
}

impl HttpConnector for BucketConnector {
    fn connect(&self, options: &object_store::ClientOptions) -> object_store::Result<HttpClient> {
        let allowed = options.get_config_value(&ClientConfigKey::AllowHttp);
        let allows_http = allowed.as_deref() == Some("true");
        Ok(HttpClient::new(Service { client: self.0.clone(), allows_http }))
    }
}

#[async_trait]
impl HttpService for Service {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, StoreHttpError> {
        let lists_objects = request.uri().to_string().parse().is_ok_and(|url| is_listing(&url));
        let asks_azure_identity = request.headers().contains_key(AZURE_IDENTITY_HEADER);
        let _waiting =
            WaitGuard::new(format!("waiting for {}", request.uri().host().unwrap_or_default()));
        let response = self.send(request).await;
        let response =
            response.map_err(|error| StoreHttpError::new(store_error_kind(&error), error))?;

        if asks_azure_identity && is_identity_pending(response.status()) {
            // The library retries errors of this kind.
            return Err(StoreHttpError::new(
                HttpErrorKind::Request,
                HttpError::NoBucketCredentials,
            ));
        }

        // The library has its own errors for missing objects and failed conditions.
        match response.status() {
            StatusCode::NOT_FOUND if !lists_objects => Ok(response),
            StatusCode::CONFLICT | StatusCode::PRECONDITION_FAILED => Ok(response),
            status if status.is_success() => Ok(response),
            _ => with_failing_body(response).await,
        }
    }
}

/// Whether a request tries a metadata endpoint that may not exist. That of Azure's App Service is
/// link-local, too, but the environment has announced it together with the secret for this header.
fn is_metadata_probe(url: &Url, headers: &HeaderMap) -> bool {
    is_metadata_url(url) && !headers.contains_key("x-identity-header")
}

/// Whether Azure's endpoint for identities asks for a retry with this status. It does so while it is
/// updated, and while a new identity is assigned.
fn is_identity_pending(status: StatusCode) -> bool {
    matches!(status, StatusCode::NOT_FOUND | StatusCode::GONE)
}

/// Replaces the body with a stream that fails with an [`ErrorResponse`]. The library's errors hide
/// the status, but keep the error of a body as their cause. Retries still follow the status.
async fn with_failing_body(response: HttpResponse) -> Result<HttpResponse, StoreHttpError> {
    let (mut head, body) = response.into_parts();
    let body = String::from_utf8_lossy(&body.bytes().await?).into_owned();

    let error = ErrorResponse { status: head.status.as_u16(), body };
    if error.status >= 600 {
        // The tools retry these, but the library knows only 5xx.
        head.status = StatusCode::SERVICE_UNAVAILABLE;
    }

    let frames = stream::iter([Err(StoreHttpError::new(HttpErrorKind::Unknown, error))]);
    Ok(HttpResponse::from_parts(head, HttpResponseBody::new(StreamBody::new(frames))))
}

impl Service {
    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (head, body) = request.into_parts();
        let url = head.uri.to_string().parse::<Url>();
        let url = url.map_err(|error| HttpError::Setup { source: error.into() })?;

        if !self.allows_http && !is_https_or_loopback(&url) {
            return Err(HttpError::InsecureBucketUrl { url: RedactedUrl::new(&url) });
        }
        let client = &self.client;
        check_metadata_access(client, &url)?;

        // The response begins only after the whole body is sent, so the timeout grows with its
        // size.
        let size = body.content_length() as u64;
        let is_probe = is_metadata_probe(&url, &head.headers);
        let timeout = if is_probe {
            METADATA_TIMEOUT
        } else {
            client.options().head_timeout() + Duration::from_secs(size / MIN_UPLOAD_BYTES_PER_SEC)
        };

        let http_client = client.client_for(Pool::Packages, &url, client.specified_by()).await?;
        tracing::info!("{} `{}`", head.method, RedactedUrl::new(&url));

        // Collect the secrets before the request is consumed. An error response may repeat them
        // (promise 5).
        let is_get = head.method == Method::GET;
        let asks_azure_identity = head.headers.contains_key(AZURE_IDENTITY_HEADER);
        let form = if head.method == Method::POST { body.as_bytes() } else { None };
        let mut secrets = request_secrets(&url, &head.headers, form.map_or(&[], |bytes| bytes));
        secrets.extend(client.proxy_for(&url).into_iter().flat_map(ProxyUrl::secrets));

        let pending = http_client.request(head.method, url.clone()).headers(head.headers);
        let pending = pending.body(reqwest::Body::wrap(body)).send();
        let response = match receive_with_timeout(pending, &url, timeout).await {
            // Outside a cloud, nothing responds at this address. That means that there are no
            // credentials, and is not a network failure to retry.
            Err(error) if is_probe => {
                let url = RedactedUrl::new(&url);
                tracing::info!("no credentials from `{url}`: {}", error.reason());
                return Err(HttpError::NoBucketCredentials);
            }
            response => name_proxy(response, client, &url).await?,
        };

        let status = response.status();
        let headers = response.headers().clone();
        tracing::info!("{} from `{}`", status.as_u16(), RedactedUrl::new(&url));

        // A metadata endpoint that refuses the request has no credentials for us, unless a retry
        // may succeed.
        let is_retried = is_transient_status(status.as_u16())
            || (asks_azure_identity && is_identity_pending(status));
        if is_metadata_url(&url) && !status.is_success() && !is_retried {
            return Err(HttpError::NoBucketCredentials);
        }

        // S3 redirects a request for the wrong region, and names the right one in this header.
        if status.is_redirection() {
            let region = headers.get("x-amz-bucket-region").and_then(|value| value.to_str().ok());
            return Err(HttpError::BucketRedirect { region: region.map(str::to_owned) });
        }

        // Only objects are streamed. The library would read any other body into memory without a
        // limit (promise 8).
        let body = if is_get && status.is_success() && !is_listing(&url) {
            stream_body(response, url, client.stall_timeout())
        } else {
            let text = self.read(response, &url).await?;
            if status.is_success() && !is_error_document(&text) {
                text.into()
            } else {
                redact_error_body(&text, &secrets).into()
            }
        };

        let mut store_response = HttpResponse::new(body);
        *store_response.status_mut() = status;
        *store_response.headers_mut() = headers;
        Ok(store_response)
    }

    /// Reads a response body up to [`MAX_RESPONSE_SIZE`], because `object_store` would read it
    /// without a limit.
    async fn read(&self, mut response: Response, url: &Url) -> Result<String, HttpError> {
        let stall_timeout = self.client.stall_timeout();
        let too_large = || HttpError::too_large(url, MAX_RESPONSE_SIZE);

        let mut body = Vec::new();
        while let Some(chunk) = receive_with_timeout(response.chunk(), url, stall_timeout).await? {
            body.extend_from_slice(&chunk);
            if body.len() as u64 > MAX_RESPONSE_SIZE {
                return Err(too_large());
            }
        }

        let body = String::from_utf8_lossy(&body);
        if !is_listing(url) {
            return Ok(body.into_owned());
        }

        // Check the text that the library gets, because removing a marker can create a token.
        let listing = remove_directory_markers(&body);
        if has_valid_continuation_token(&listing) { Ok(listing) } else { Err(too_large()) }
    }
}

/// The tokens and signatures in a request, and the secrets in the `form` of a token request.
fn request_secrets(url: &Url, headers: &HeaderMap, form: &[u8]) -> Vec<Secret> {
    const KEYS: [&str; 6] = [
        "sig",
        "WebIdentityToken",
        "client_secret",
        "client_assertion",
        "assertion",
        "refresh_token",
    ];

    let fields =
        ["authorization", "x-amz-security-token", "x-amz-sso_bearer_token", "x-identity-header"]
            .into_iter();
    let fields = fields.filter_map(|name| headers.get(name)?.to_str().ok()?.rsplit(' ').next());
    let pairs = url.query_pairs().chain(url::form_urlencoded::parse(form));
    let pairs = pairs.filter(|(key, _)| KEYS.contains(&key.as_ref()));

    fields.map(Secret::new).chain(pairs.map(|(_, value)| Secret::new(value))).collect()
}

/// Whether the root element of `body` is `Error`, even if the rest is malformed. S3 may send such a
/// document with status 200, because it sends the status before it has finished a copy or an upload.
fn is_error_document(body: &str) -> bool {
    let mut reader = Reader::from_str(body);
    loop {
        match reader.read_event() {
            Ok(Event::Start(root)) => return root.local_name().as_ref() == "Error",
            Ok(Event::Eof) | Err(_) => return false,
            Ok(_) => {}
        }
    }
}

/// Masks `secrets` in an error document and ends it after its message, where S3 repeats the
/// request in several encodings.
fn redact_error_body(error: &str, secrets: &[Secret]) -> Vec<u8> {
    // Close the document, because the library retries a request whose response is truncated.
    let shortened = match error.split_once("</Message>") {
        Some((start, _)) if start.contains("<Code>") => format!("{start}</Message></Error>"),
        Some(_) | None => error.to_owned(),
    };

    secrets.iter().fold(shortened.into(), |text, secret| secret.redact_bytes(text))
}

/// Whether the request lists objects. Every other `GET` returns an object, which the library
/// streams.
fn is_listing(url: &Url) -> bool {
    url.query_pairs().any(|(key, value)| key == "list-type" || (key == "comp" && value == "list"))
}

/// Refuses a request to a metadata endpoint for a bucket that a third party chose.
pub(super) fn check_metadata_access(client: &Client, url: &Url) -> Result<(), HttpError> {
    if is_metadata_url(url) && client.specified_by() == SpecifiedBy::ThirdParty {
        return Err(HttpError::NoBucketCredentials);
    }
    Ok(())
}

/// The body of an object, which fails if the server sends nothing for `stall_timeout`.
fn stream_body(response: Response, url: Url, stall_timeout: Duration) -> HttpResponseBody {
    let frames = stream::try_unfold((response, url), move |(mut response, url)| async move {
        let chunk = receive_with_timeout(response.chunk(), &url, stall_timeout).await?;
        Ok(chunk.map(|chunk| (Frame::data(chunk), (response, url))))
    });
    let frames =
        frames.map_err(|error: HttpError| StoreHttpError::new(HttpErrorKind::Interrupted, error));

    HttpResponseBody::new(StreamBody::new(frames))
}

/// Maps our error to the error kind by which `object_store` decides whether to retry the request.
fn store_error_kind(error: &HttpError) -> HttpErrorKind {
    match error.transport_kind() {
        Some(
            TransportErrorKind::Dns
            | TransportErrorKind::ConnectionRefused
            | TransportErrorKind::Unreachable
            | TransportErrorKind::Proxy
            | TransportErrorKind::ProxyRefused(_)
            | TransportErrorKind::Tls
            | TransportErrorKind::ConnectTimeout,
        ) => HttpErrorKind::Connect,
        Some(TransportErrorKind::Stalled | TransportErrorKind::TimedOut) => HttpErrorKind::Timeout,
        // MinIO closes the connection after a failed condition, which breaks the next request. The
        // library retries a conditional put for `Request`, but not for `Interrupted`. A retry is
        // safe: if the first put took effect, the second only reports a conflict.
        Some(
            TransportErrorKind::Truncated
            | TransportErrorKind::InvalidRequest
            | TransportErrorKind::Other,
        ) => HttpErrorKind::Request,
        Some(
            TransportErrorKind::UnknownIssuer
            | TransportErrorKind::CaUsedAsServer
            | TransportErrorKind::BadSignature
            | TransportErrorKind::Certificate
            | TransportErrorKind::UnsupportedCertificate
            | TransportErrorKind::NotTls
            | TransportErrorKind::ClientCertificateRequired,
        )
        | None => HttpErrorKind::Unknown,
    }
}

/// The XML element of an object and its child with the key, for S3 and for Azure.
const ENTRIES: [[&str; 2]; 2] = [["Contents", "Key"], ["Blob", "Name"]];

/// A page of a listing from S3 or Google Cloud Storage.
#[derive(Deserialize)]
struct S3Page {
    #[serde(rename = "NextContinuationToken")]
    token: String,
}

/// A page of a listing from Azure.
#[derive(Deserialize)]
struct AzurePage {
    #[serde(rename = "NextMarker")]
    token: String,
}

/// Removes the objects whose keys end with a slash.
///
/// The library reads the key `a/` as `a`. A hostile object could then pass for another one, and the
/// directory markers that some programs create would look like files.
fn remove_directory_markers(listing: &str) -> String {
    ENTRIES.iter().fold(listing.to_owned(), |listing, [entry, key]| {
        let mut kept = String::with_capacity(listing.len());
        let mut rest = listing.as_str();
        while let Some((before, content, after)) = split_element(rest, entry) {
            let is_directory =
                split_element(content, key).is_some_and(|(_, key, _)| key.ends_with('/'));
            let end = if is_directory { before.len() } else { rest.len() - after.len() };
            kept.push_str(&rest[..end]);
            rest = after;
        }
        kept + rest
    })
}

/// Whether the token for the next page of `listing` is short enough for the URL in which
/// `object_store` sends it back. A listing that cannot be parsed passes, since the library reports
/// it.
fn has_valid_continuation_token(listing: &str) -> bool {
    /// In bytes. The tokens of known stores are much shorter.
    const MAX_TOKEN_LEN: usize = 8192;

    // Parse once for each protocol. The library ignores the other protocol's element, so an invalid
    // one must not hide the token.
    let s3 = from_reader(listing.as_bytes()).map(|page: S3Page| page.token);
    let azure = from_reader(listing.as_bytes()).map(|page: AzurePage| page.token);

    [s3, azure].iter().flatten().all(|token| token.len() <= MAX_TOKEN_LEN)
}

/// The text before, inside and after the first XML element with this name.
pub(super) fn split_element<'t>(text: &'t str, name: &str) -> Option<(&'t str, &'t str, &'t str)> {
    let (before, rest) = text.split_once(&format!("<{name}>"))?;
    let (content, after) = rest.split_once(&format!("</{name}>"))?;
    Some((before, content, after))
}

#[cfg(test)]
mod tests {
    use object_store::client::HttpRequestBody;

    use super::*;
    use crate::http::ClientOptions;

    #[test]
    fn only_an_unannounced_metadata_endpoint_is_a_probe() {
        for (url, header, expected) in [
            ("http://169.254.169.254/metadata/identity", "metadata", true),
            ("http://169.254.129.2:8081/msi/token", "x-identity-header", false),
            ("https://acme.blob.example/a", "metadata", false),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header, "value".parse().unwrap());
            assert_eq!(is_metadata_probe(&url.parse().unwrap(), &headers), expected, "{url}");
        }
    }

    #[tokio::test]
    async fn third_party_urls_never_reach_a_metadata_endpoint() {
        let options = ClientOptions { is_offline: true, ..ClientOptions::default() };
        let client = Client::new(options).unwrap();

        for (specified_by, is_attempted) in
            [(SpecifiedBy::User, true), (SpecifiedBy::ThirdParty, false)]
        {
            for host in ["169.254.169.254", "169.254.170.2", "metadata.google.internal"] {
                let service =
                    Service { client: client.with_specified_by(specified_by), allows_http: true };
                let mut request = HttpRequest::new(HttpRequestBody::empty());
                *request.uri_mut() = format!("http://{host}/latest").parse().unwrap();

                let error = service.send(request).await.unwrap_err();
                assert_eq!(matches!(error, HttpError::Offline { .. }), is_attempted, "{host}");
            }
        }
    }

    #[test]
    fn errors_do_not_repeat_credentials() {
        let mut headers = HeaderMap::new();
        headers.insert("x-amz-security-token", "session-token".parse().unwrap());
        let secrets = request_secrets(
            &"https://h/?sig=signature".parse().unwrap(),
            &headers,
            b"a=b&client_secret=word",
        );
        let error = "<Error><Code>C</Code><Message>session-token signature word</Message>\
            <Bytes>73 65</Bytes></Error>";

        assert_eq!(
            redact_error_body(error, &secrets),
            b"<Error><Code>C</Code><Message>*** *** ***</Message></Error>"
        );
    }

    #[test]
    fn only_the_root_element_makes_an_error_document() {
        for (body, is_error) in [
            ("<Error><Code>C</Code></Error>", true),
            ("<?xml version=\"1.0\"?>\n  <!-- a --><s3:Error xmlns:s3=\"a\"><Code>", true),
            ("<DeleteResult><Error><Code>C</Code></Error></DeleteResult>", false),
            ("<AssumeRoleResponse></AssumeRoleResponse>", false),
            ("{\"accessToken\": \"a\"}", false),
            ("", false),
        ] {
            assert_eq!(is_error_document(body), is_error, "{body}");
        }
    }

    #[test]
    fn keys_of_directories_are_left_out() {
        let contents = |key: &str| format!("<Contents><Key>{key}</Key><Size>1</Size></Contents>");
        let blob = |key: &str| format!("<Blob><Name>{key}</Name></Blob>");
        let prefix = "<CommonPrefixes><Prefix>a/</Prefix></CommonPrefixes>".to_owned();
        let all = |entries: &[String]| format!("<List>{}<Next/></List>", entries.concat());

        let kept = [contents("a"), prefix, contents("b/c d"), blob("a&amp;b")];
        let [first, second, third, fourth] = kept.clone();
        let mixed = [contents("a/"), first, second, third, contents("b//"), blob("c/"), fourth];

        assert_eq!(remove_directory_markers(&all(&mixed)), all(&kept));
    }

    #[test]
    fn long_token_is_invalid_however_it_is_written() {
        let spellings = [
            "<NAME>TOKEN</NAME>",
            "<NAME >TOKEN</NAME\n>",
            "<NAME a='b'>TOKEN</NAME>",
            "<s3:NAME xmlns:s3='urn:s3'>TOKEN</s3:NAME>",
            "<NAME><![CDATA[</NAME>TOKEN]]></NAME>",
            "<NAME>a<!-- </NAME> -->TOKEN</NAME>",
            "<!-- <NAME>a</NAME> --><NAME>TOKEN</NAME>",
            "<Owner><NAME>a</NAME></Owner><NAME>TOKEN</NAME>",
            "<OTHER><a/></OTHER><OTHER/><NAME>TOKEN</NAME>",
        ];
        let names = ["NextContinuationToken", "NextMarker"];

        for spelling in spellings {
            for [name, other] in [names, [names[1], names[0]]] {
                let spelling = spelling.replace("NAME", name).replace("OTHER", other);
                let page = |len| format!("<L>{}</L>", spelling.replace("TOKEN", &"x".repeat(len)));

                assert!(has_valid_continuation_token(&page(1000)), "{spelling}");
                assert!(!has_valid_continuation_token(&page(70_000)), "{spelling}");
            }
        }
    }

    #[test]
    fn listing_without_a_long_token_is_valid() {
        let long = "x".repeat(70_000);

        for listing in [
            String::new(),
            "<L><NextMarker/></L>".to_owned(),
            format!("<L><NextMarker>{long}"),
            format!("<L><!-- <NextMarker>{long}</NextMarker> --></L>"),
            format!("<L><Key>NextMarker</Key><Key>{long}</Key><Key>NextMarker</Key></L>"),
            // A blob's metadata has an element for each name that the user has chosen.
            format!("<L><Blob><Metadata><NextMarker>{long}</NextMarker></Metadata></Blob></L>"),
        ] {
            assert!(has_valid_continuation_token(&listing), "{listing:.60}");
        }
    }
}
