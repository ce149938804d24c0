//! Uploads a release to the registry of its host, with the user's token for that host.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use url::Url;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, Suggestion, hint};
use provender_foundation::secret::sanitize_server_text;
use provender_packages::context::RunContext;
use provender_packages::report::format_bytes;
use provender_protocols::credentials::{CredentialsSource, token_variable_name};
use provender_protocols::http::{
    Client, DocumentRequest, Method, RequestBody, Response, RetryPolicy,
};
use provender_protocols::registry::{DiscoveryClient, ServiceId, Services};

use crate::publish::wire::{
    HOST_PARAMETER, UPLOAD_SEGMENT, UploadError, UploadHeader, UploadLimits, UploadResult,
};
use crate::publish::{CheckedRelease, PublishAction, ReleaseId};

const MAX_RESPONSE_LEN: u64 = 64 << 10;
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);
/// How many stall timeouts the server may take to check and store a release.
const RESPONSE_TIMEOUT_FACTOR: u32 = 20;

const RETRY_HINT: &str = "run the command again; the same content can be published twice";

/// The connections, services and tokens that the uploads of a run share.
pub(super) struct UploadClient {
    http: Client,
    discovery: DiscoveryClient,
}

impl UploadClient {
    pub(super) fn new(context: &RunContext<'_>) -> Result<Self, Diagnostic> {
        let http = context.http_client()?;
        let config = context.cli_config();
        let credentials = context.credentials(&config)?;
        let discovery = context.discovery(context.tool, &http, &config, credentials);

        Ok(Self { http, discovery })
    }
}

pub(super) async fn upload(
    context: &RunContext<'_>,
    UploadClient { http, discovery }: &UploadClient,
    release: &CheckedRelease,
) -> Result<PublishAction, Diagnostic> {
    let id = &release.files.id;
    let url = upload_url(&*discovery.services(id.host()).await?, id)?;
    let token = discovery.token(id.host(), &url).await;

    // Follow no redirects, which could send private code to another host.
    let request = DocumentRequest {
        bearer: token.as_ref(),
        max_redirects: 0,
        ..DocumentRequest::new(url, MAX_RESPONSE_LEN)
    };

    let limits =
        http.get(&DocumentRequest { retry: RetryPolicy::new(2), ..request.clone() }).await?;
    let UploadLimits { max_size } = parse_response(&limits, id.host(), discovery)?;

    let sent = Arc::new(AtomicU64::new(0));
    let body = request_body(release, Arc::clone(&sent));
    let size = body.size();
    if size > max_size {
        let [size, limit] = [size, max_size].map(format_bytes);
        return Err(ErrorKind::Remote
            .error(format!("the release has {size}, but the server accepts at most {limit}"))
            .hint(
                "list its files with `--dry-run`, or ask the operator to raise `--max-upload-size`",
            ));
    }

    let response = tokio::select! {
        response = http.send(Method::PUT, body, &request) => response.map_err(Diagnostic::from),
        error = report_until_stalled(context, &sent, size) => Err(error),
    };
    let response = response.map_err(|error| error.hint_first(RETRY_HINT))?;

    parse_response(&response, id.host(), discovery).map(|UploadResult { action }| action)
}

fn upload_url(services: &Services, id: &ReleaseId) -> Result<Url, Diagnostic> {
    let (service, name) = match id {
        ReleaseId::Module(addr, _) => {
            (ServiceId::MODULES_V1, format!("{}/{}", addr.name(), addr.target_system()))
        }
        ReleaseId::Provider(addr, _) => (ServiceId::PROVIDERS_V1, addr.ty().to_owned()),
    };

    let mut url = services.url(service)?;
    let base = url.path().trim_end_matches('/').to_owned();
    url.set_path(&format!("{base}/{}/{name}/{}/{UPLOAD_SEGMENT}", id.namespace(), id.version()));
    url.query_pairs_mut().clear().append_pair(HOST_PARAMETER, id.host().for_comparison());
    Ok(url)
}

fn request_body(release: &CheckedRelease, sent: Arc<AtomicU64>) -> RequestBody {
    let header = UploadHeader {
        manifest: release.files.manifest.clone(),
        source: release.files.source.clone(),
        sizes: release.sizes(),
    };
    let line = serde_json::to_string(&header).expect("texts and numbers make JSON") + "\n";
    let files = release.files.archives.iter().cloned().zip(header.sizes).collect();

    RequestBody::Monitored { head: line.into(), files, sent }
}

/// Shows the upload's progress. Returns an error if the server stops reading or never responds, so
/// that the command cannot hang forever (promise 8).
async fn report_until_stalled(context: &RunContext<'_>, sent: &AtomicU64, size: u64) -> Diagnostic {
    let reporter = context.reporter();
    reporter.on_upload_start(size);

    let mut position = 0;
    let mut last_progress = Instant::now();
    loop {
        tokio::time::sleep(PROGRESS_INTERVAL).await;

        let current = sent.load(Ordering::Relaxed);
        if current != position {
            position = current;
            last_progress = Instant::now();
            reporter.on_upload_progress(position);
        }

        let factor = if position < size { 1 } else { RESPONSE_TIMEOUT_FACTOR };
        if last_progress.elapsed() > context.stall_timeout().saturating_mul(factor) {
            return ErrorKind::Remote
                .error("the server has stopped responding")
                .hint("to wait longer, set `PROVENDER_STALL_TIMEOUT=5m`");
        }
    }
}

fn parse_response<T: DeserializeOwned>(
    response: &Response,
    host: &Hostname,
    discovery: &DiscoveryClient,
) -> Result<T, Diagnostic> {
    if response.is_success()
        && let Ok(document) = serde_json::from_slice(&response.body)
    {
        return Ok(document);
    }

    if let Ok(UploadError { error, hints }) = serde_json::from_slice(&response.body) {
        let hints = hints.iter().map(|hint| sanitize_server_text(hint));
        return Err(ErrorKind::Verification.error(sanitize_server_text(&error)).with_hints(hints));
    }

    let status = response.status;
    let message = if response.content_type.as_ref().is_some_and(|ty| ty.starts_with("text/plain")) {
        let reason = sanitize_server_text(String::from_utf8_lossy(&response.body).trim());
        format!("`{host}` responded with status {status}: {reason}")
    } else {
        format!("`{host}` responded with status {status}")
    };

    Err(match status {
        401 => ErrorKind::Authentication.error(message).hint(token_hint(host, discovery)),
        403 if response.reject_web_page().is_err() => {
            ErrorKind::Authentication.error(message).hint(response.details.web_page_hint())
        }
        403 => ErrorKind::Authentication.error(message),
        413 => ErrorKind::Remote
            .error(message)
            .hint("ask the operator to allow larger requests, also in a proxy before the server"),
        408 | 429 | 500.. => ErrorKind::Remote.error(message).hint(RETRY_HINT),
        _ => ErrorKind::Remote.error(message).hint(
            "only `provender serve` accepts uploads; for static hosting, pass `--mirror LOCATION`",
        ),
    })
}

/// The hint for a missing or refused token. It does not suggest a plain `login`, because a token
/// from a browser sign-in cannot publish.
fn token_hint(host: &Hostname, discovery: &DiscoveryClient) -> Hint {
    let store =
        hint!("store a token that may publish with ", Suggestion::StoreToken(host.to_string()));

    match (discovery.token_source(host), token_variable_name(host)) {
        (Some(CredentialsSource::Variable(name)), _) => {
            hint!("the token in `{name}` was refused; set it to one that may publish")
        }
        (Some(source), _) => hint!("the token from {source} was refused").and(store),
        (None, Some(variable)) => store.or(format!("set `{variable}`")),
        (None, None) => store,
    }
}
