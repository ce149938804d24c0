//! Downloads of large packages over several connections, with and without range support.

use std::io::Write;
use std::sync::LazyLock;
use std::time::Duration;

use sha2::{Digest, Sha256};

use provender_foundation::fs::{ConfinedPath, TempFile};
use provender_foundation::hash::Sha256Digest;

use crate::http::client::Client;
use crate::http::download::ranges::{RANGE_SIZE, RangeSource};
use crate::http::download::{DownloadProgress, DownloadRequest, DownloadedFile, NoProgress};
use crate::http::error::HttpError;
use crate::http::options::ClientOptions;
use crate::http::tests::server::{ScriptedResponse, Server, fast_retries, options};

const SIZE: usize = 18 << 20;
/// The first connection stops here until the others are done.
const STALL_OFFSET: usize = 3 << 20;
/// The first range starts before this.
const FIRST_RANGE_LIMIT: usize = 6 << 20;
const TAG: &str = "ETag: \"one\"";

/// The package, and an earlier one at the same URL. All their parts differ.
static PACKAGE: LazyLock<Vec<u8>> = LazyLock::new(|| body(0));
static OLD_PACKAGE: LazyLock<Vec<u8>> = LazyLock::new(|| body(1));

fn body(seed: usize) -> Vec<u8> {
    let words: Vec<[u8; 8]> = (0..SIZE / 8).map(|word| (2 * word + seed).to_le_bytes()).collect();
    words.concat()
}

/// The first and last byte of the requested range.
fn range(request: &str) -> Option<(usize, usize)> {
    request.to_lowercase().lines().find_map(|line| {
        let (first, last) = line.strip_prefix("range: bytes=")?.split_once('-')?;
        Some((first.parse().unwrap(), last.parse().unwrap_or(SIZE - 1)))
    })
}

/// The requested part of `body`, or all of it.
fn range_response(body: &[u8], request: &str, tag: &str) -> ScriptedResponse {
    let Some((first, last)) = range(request) else {
        return ScriptedResponse::complete(200, &[tag], body);
    };
    let range = format!("Content-Range: bytes {first}-{last}/{SIZE}");
    ScriptedResponse::complete(206, &[tag, &range], &body[first..=last])
}

/// Sends the beginning of `body`, and the rest after `others` other connections have closed.
fn stalling_response(body: &[u8], others: u32) -> ScriptedResponse {
    ScriptedResponse::truncated(200, &[TAG], &body[..STALL_OFFSET], SIZE)
        .then_send_after(others, &body[STALL_OFFSET..])
}

fn request(server: &Server) -> DownloadRequest {
    DownloadRequest {
        url: server.url("/package.zip"),
        renewal: None,
        digest: Some(Sha256Digest(Sha256::digest(&*PACKAGE).into())),
        expected_size: None,
        bearer: None,
        max_size: 1 << 30,
        max_redirects: 3,
        retry: fast_retries(0),
    }
}

/// Downloads the package as if one connection were always slow. Also returns whether the digest and
/// the file are correct.
async fn download(server: &Server) -> Result<(DownloadedFile, bool), HttpError> {
    resume_download(server, 0).await
}

/// Like [`download`], after an earlier run that has left the first `existing` bytes.
async fn resume_download(
    server: &Server,
    existing: usize,
) -> Result<(DownloadedFile, bool), HttpError> {
    let client =
        Client::new(ClientOptions { parallel_threshold: Duration::ZERO, ..options() }).unwrap();
    let request = request(server);
    let root = tempfile::tempdir().unwrap();
    let mut target =
        TempFile::create_beside(&ConfinedPath::new(root.path()).join("package.zip")).unwrap();
    target.write_all(&PACKAGE[..existing]).unwrap();

    let downloaded = client.download(&request, &target, &NoProgress).await?;

    let is_correct = Some(downloaded.digest) == request.digest
        && std::fs::read(target.path()).unwrap() == *PACKAGE;
    Ok((downloaded, is_correct))
}

#[tokio::test]
async fn rest_of_a_large_package_is_fetched_in_ranges() {
    let server = Server::start(|number, request| match number {
        0 => ScriptedResponse::redirect("/real"),
        // Waits for three range requests and the redirect.
        1 => stalling_response(&PACKAGE, 4),
        _ => range_response(&PACKAGE, request, TAG),
    })
    .await;

    let (downloaded, is_correct) = download(&server).await.unwrap();

    assert!(is_correct);
    assert_eq!(downloaded.final_url, server.url("/real"));

    let requests = server.requests();
    let mut ranges: Vec<_> = requests[2..].iter().filter_map(|request| range(request)).collect();
    assert_eq!(ranges.len(), requests.len() - 2, "one request each");
    ranges.sort_unstable();
    assert!(ranges.windows(2).all(|pair| pair[0].1 + 1 == pair[1].0), "{ranges:?}");
    assert!(ranges.iter().all(|(first, last)| ((last - first) as u64) < RANGE_SIZE), "{ranges:?}");
    assert_eq!(ranges.last().unwrap().1, SIZE - 1);
    for request in &requests[2..] {
        assert!(request.starts_with("get /real "), "{request}");
        assert!(request.contains("\r\nif-range: \"one\"\r\n"), "{request}");
    }
}

#[tokio::test]
async fn partial_download_is_resumed_in_ranges() {
    const EXISTING: usize = 1 << 20;
    let server = Server::start(|number, request| match number {
        0 => {
            let range = format!("Content-Range: bytes {EXISTING}-{}/{SIZE}", SIZE - 1);
            let part = &PACKAGE[EXISTING..STALL_OFFSET];
            ScriptedResponse::truncated(206, &[TAG, &range], part, SIZE - EXISTING)
                .then_send_after(3, &PACKAGE[STALL_OFFSET..])
        }
        _ => range_response(&PACKAGE, request, TAG),
    })
    .await;

    assert!(resume_download(&server, EXISTING).await.unwrap().1);
    assert!(server.requests().len() > 4);
    assert!(server.requests().iter().all(|request| range(request).is_some()));
}

/// How a server responds to requests for a range.
type Responder = fn(&str) -> ScriptedResponse;

#[tokio::test]
async fn server_without_range_support_causes_no_delay() {
    let cases: [(&str, Responder); 6] = [
        ("ignores ranges", |_| ScriptedResponse::complete(200, &[TAG], &*PACKAGE)),
        ("sends other ranges", |_| {
            let range = format!("Content-Range: bytes 0-99/{SIZE}");
            ScriptedResponse::complete(206, &[TAG, &range], &PACKAGE[..100])
        }),
        ("has another file by now", |request| {
            range_response(&OLD_PACKAGE, request, "ETag: \"two\"")
        }),
        ("allows one connection", |_| ScriptedResponse::complete(503, &[], "")),
        ("limits requests", |_| ScriptedResponse::complete(429, &["Retry-After: 50"], "")),
        ("leads elsewhere", |_| ScriptedResponse::redirect("http://192.0.2.1/")),
    ];

    for (case, respond) in cases {
        let server = Server::start(move |number, request| match number {
            0 => stalling_response(&PACKAGE, 3),
            _ => respond(request),
        })
        .await;

        let (_, is_correct) = download(&server).await.unwrap();
        assert!(is_correct, "{case}");
        assert_eq!(server.requests().len(), 4, "{case}");
    }
}

#[tokio::test]
async fn server_that_allows_two_connections_keeps_the_first() {
    let server = Server::start(|number, request| match range(request) {
        _ if number == 0 => stalling_response(&PACKAGE, 3),
        Some((..FIRST_RANGE_LIMIT, _)) => range_response(&PACKAGE, request, TAG),
        _ => ScriptedResponse::complete(503, &[], ""),
    })
    .await;

    assert!(download(&server).await.unwrap().1);
    assert_eq!(server.requests().len(), 4);
}

#[tokio::test]
async fn failed_range_falls_back_to_one_connection() {
    let server = Server::start(|number, request| match number {
        0 => stalling_response(&PACKAGE, 3),
        5 => ScriptedResponse::complete(403, &[], ""),
        _ => range_response(&PACKAGE, request, TAG),
    })
    .await;

    assert!(download(&server).await.unwrap().1);

    let is_open_ended = |line: &str| line.starts_with("range: ") && line.ends_with('-');
    let open_ended =
        server.requests().iter().filter(|request| request.lines().any(is_open_ended)).count();
    assert_eq!(open_ended, 1);
}

#[tokio::test]
async fn package_that_changes_between_ranges_restarts_on_one_connection() {
    let server = Server::start(|number, request| match (number, alias_url(request)) {
        (0, _) => stalling_response(&OLD_PACKAGE, 3),
        (1..5, _) => range_response(&OLD_PACKAGE, request, TAG),
        // Failed ranges do not count for the other name of the server.
        (_, Some(url)) if range(request).is_some_and(|(_, last)| last == SIZE - 1) => {
            ScriptedResponse::redirect(&url)
        }
        _ => ScriptedResponse::complete(200, &["ETag: \"two\""], &*PACKAGE),
    })
    .await;

    assert!(download(&server).await.unwrap().1);

    let is_for_alias = |request: &String| request.contains("host: localhost");
    assert_eq!(server.requests().into_iter().filter(is_for_alias).count(), 1);
}

/// The URL of the server under its other name, unless that was used.
fn alias_url(request: &str) -> Option<String> {
    let port = request.lines().find_map(|line| line.strip_prefix("host: 127.0.0.1:"))?;
    Some(format!("http://localhost:{port}/"))
}

#[tokio::test]
async fn digest_mismatch_restarts_without_ranges() {
    // The server keeps the entity tag although the file has changed.
    let server = Server::start(|number, request| match number {
        0 => stalling_response(&OLD_PACKAGE, 3),
        _ => range_response(&PACKAGE, request, TAG),
    })
    .await;

    assert!(download(&server).await.unwrap().1);

    let whole = server.requests().iter().filter(|request| range(request).is_none()).count();
    assert_eq!(whole, 2);
}

/// Fetches the last bytes of the package as soon as ranges are available.
#[derive(Default)]
struct TailFetcher(parking_lot::Mutex<Vec<tokio::task::JoinHandle<Option<bytes::Bytes>>>>);

impl DownloadProgress for TailFetcher {
    fn set_total(&self, _bytes: u64) {}

    fn advance(&self, _bytes: u64) {}

    fn restart(&self) {}

    fn on_ranges_available(&self, source: RangeSource, offset: u64) {
        assert_eq!((source.total(), offset), (SIZE as u64, 0));
        self.0.lock().push(tokio::spawn(async move { source.fetch_tail(9).await }));
    }
}

#[tokio::test]
async fn tail_of_a_package_can_be_fetched_first() {
    for supports_ranges in [true, false] {
        let server = Server::start(move |number, request| match number {
            0 => stalling_response(&PACKAGE, 1),
            _ if supports_ranges => range_response(&PACKAGE, request, TAG),
            _ => ScriptedResponse::complete(200, &[TAG], &PACKAGE[..]),
        })
        .await;

        let fetcher = TailFetcher::default();
        let client = Client::new(options()).unwrap();
        let request = request(&server);
        let root = tempfile::tempdir().unwrap();
        let target = ConfinedPath::new(root.path()).join("package.zip");
        let target = TempFile::create_beside(&target).unwrap();

        client.download(&request, &target, &fetcher).await.unwrap();

        let [tail] = &mut fetcher.0.into_inner()[..] else { panic!("asked more than once") };
        let expected = supports_ranges.then(|| &PACKAGE[SIZE - 9..]);
        assert_eq!(tail.await.unwrap().as_deref(), expected);
    }
}
