//! Downloads of packages: complete, interrupted, resumed, restarted, too long.

use std::time::Duration;

use parking_lot::Mutex;
use sha2::{Digest, Sha256};

use provender_foundation::diagnostic::{Classify, ErrorKind};
use provender_foundation::fs::{ConfinedPath, TempFile};
use provender_foundation::hash::Sha256Digest;

use crate::http::client::Client;
use crate::http::download::{DownloadProgress, DownloadRequest, DownloadedFile, NoProgress};
use crate::http::error::HttpError;
use crate::http::options::ClientOptions;
use crate::http::tests::server::{ScriptedResponse, Server, client, fast_retries, gzip, options};
use crate::http::transport_error::TransportErrorKind;

const BODY: &[u8] = b"0123456789";
const TAG: &str = "ETag: \"one\"";

fn request(server: &Server, retries: u32) -> DownloadRequest {
    DownloadRequest {
        url: server.url("/package.zip"),
        renewal: None,
        digest: None,
        expected_size: None,
        bearer: None,
        max_size: 100,
        max_redirects: 3,
        retry: fast_retries(retries),
    }
}

async fn run_with(
    client: &Client,
    request: &DownloadRequest,
    progress: &dyn DownloadProgress,
) -> Result<(DownloadedFile, Vec<u8>), HttpError> {
    let root = tempfile::tempdir().unwrap();
    let target =
        TempFile::create_beside(&ConfinedPath::new(root.path()).join("package.zip")).unwrap();

    let downloaded = client.download(request, &target, progress).await?;
    Ok((downloaded, std::fs::read(target.path()).unwrap()))
}

async fn run(request: &DownloadRequest) -> Result<(DownloadedFile, Vec<u8>), HttpError> {
    run_with(&client(), request, &NoProgress).await
}

async fn assert_downloads(request: &DownloadRequest, body: &[u8]) {
    let (downloaded, bytes) = run(request).await.unwrap();
    assert!(bytes == body, "{} bytes on disk", bytes.len());
    assert_eq!(downloaded.size, body.len() as u64);
    // Compared as bytes, because this test is not about how digests are printed.
    assert_eq!(downloaded.digest.0, <[u8; 32]>::from(Sha256::digest(body)));
}

#[derive(Default)]
struct Recorder {
    /// The number of bytes received, or `None` for a restart.
    events: Mutex<Vec<Option<u64>>>,
    totals: Mutex<Vec<u64>>,
}

impl DownloadProgress for Recorder {
    fn set_total(&self, bytes: u64) {
        self.totals.lock().push(bytes);
    }

    fn advance(&self, bytes: u64) {
        self.events.lock().push(Some(bytes));
    }

    fn restart(&self) {
        self.events.lock().push(None);
    }
}

impl Recorder {
    /// The number of bytes before and after each restart.
    fn sums(&self) -> Vec<u64> {
        let events = self.events.lock();
        events.split(Option::is_none).map(|part| part.iter().flatten().sum()).collect()
    }
}

#[tokio::test]
async fn whole_package_arrives_hashed_after_redirects() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::redirect("/real"),
        _ => ScriptedResponse::complete(200, &["Content-Type: application/zip"], BODY),
    })
    .await;

    let (downloaded, bytes) = run(&request(&server, 0)).await.unwrap();

    assert_eq!((bytes.as_slice(), downloaded.final_url), (BODY, server.url("/real")));
    assert_eq!(downloaded.digest, Sha256Digest(Sha256::digest(BODY).into()));
}

#[tokio::test]
async fn truncated_download_is_resumed() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::truncated(200, &[TAG], &BODY[..4], 10),
        1 => ScriptedResponse::complete(503, &["Retry-After: 0"], ""),
        2 => {
            ScriptedResponse::truncated(206, &[TAG, "Content-Range: bytes 4-9/10"], &BODY[4..6], 6)
        }
        _ => ScriptedResponse::complete(206, &[TAG, "Content-Range: bytes 6-9/10"], &BODY[6..]),
    })
    .await;
    let progress = Recorder::default();

    let (downloaded, bytes) = run_with(&client(), &request(&server, 3), &progress).await.unwrap();

    assert_eq!((bytes.as_slice(), downloaded.size), (BODY, 10));
    assert_eq!(downloaded.digest.0, <[u8; 32]>::from(Sha256::digest(BODY)));
    assert_eq!(progress.sums(), [10]);

    let requests = server.requests();
    assert!(!requests[0].contains("\r\nrange:"));
    assert!(requests[2].contains("\r\nrange: bytes=4-\r\n"), "{requests:?}");
    assert!(requests[3].contains("\r\nrange: bytes=6-\r\n"), "{requests:?}");
    assert!(requests[3].contains("\r\nif-range: \"one\"\r\n"), "{requests:?}");
}

#[tokio::test]
async fn changed_package_starts_over() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::truncated(200, &[TAG], b"older", 10),
        _ => ScriptedResponse::complete(200, &["ETag: \"two\""], BODY),
    })
    .await;
    let progress = Recorder::default();

    let (downloaded, bytes) = run_with(&client(), &request(&server, 1), &progress).await.unwrap();

    assert_eq!(bytes, BODY);
    assert_eq!(downloaded.digest.0, <[u8; 32]>::from(Sha256::digest(BODY)));
    assert_eq!(progress.sums(), [5, 10]);
    assert_eq!(*progress.totals.lock(), [10, 10]);
}

#[tokio::test]
async fn package_is_not_stitched_from_a_wrong_range() {
    for head in [
        "Content-Range: bytes 3-9/10",
        "Content-Range: bytes 4-9/11",
        "Content-Range: bytes 4-8/10",
        "X-Nothing: here",
    ] {
        let server = Server::start(move |number, _| match number {
            0 => ScriptedResponse::truncated(200, &[TAG], &BODY[..4], 10),
            1 => ScriptedResponse::complete(206, &[head], "xxxxxx"),
            _ => ScriptedResponse::complete(200, &[], BODY),
        })
        .await;

        assert_downloads(&request(&server, 2), BODY).await;
        assert!(!server.requests()[2].contains("\r\nrange:"), "{head}");
    }
}

#[tokio::test]
async fn package_is_not_stitched_from_another_tag() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::truncated(200, &[TAG], &BODY[..4], 10),
        1 => ScriptedResponse::complete(
            206,
            &["ETag: \"two\"", "Content-Range: bytes 4-9/10"],
            "xxxxxx",
        ),
        _ => ScriptedResponse::complete(200, &[], BODY),
    })
    .await;

    assert_downloads(&request(&server, 2), BODY).await;
}

#[tokio::test]
async fn unsatisfiable_range_starts_over() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::truncated(200, &[TAG], &BODY[..4], 10),
        1 => ScriptedResponse::complete(416, &[], ""),
        _ => ScriptedResponse::complete(200, &[], BODY),
    })
    .await;

    assert_downloads(&request(&server, 2), BODY).await;
}

#[tokio::test]
async fn package_without_strong_validator_starts_over() {
    for head in ["ETag: W/\"one\"", "X-Nothing: here"] {
        let server = Server::start(move |number, _| match number {
            0 => ScriptedResponse::truncated(200, &[head], &BODY[..4], 10),
            _ => ScriptedResponse::complete(200, &[head], BODY),
        })
        .await;

        assert_downloads(&request(&server, 1), BODY).await;
        assert!(!server.requests()[1].contains("\r\nrange:"), "{head}");
    }
}

#[tokio::test]
async fn download_that_is_always_truncated_fails() {
    let server = Server::start(|_, _| ScriptedResponse::truncated(200, &[], &BODY[..4], 10)).await;

    let error = run(&request(&server, 2)).await.unwrap_err();

    assert!(
        matches!(&error, HttpError::Transport { attempts: 3, source, .. } if source.kind == TransportErrorKind::Truncated),
        "{error:?}"
    );
    assert_eq!((server.requests().len(), error.kind()), (3, ErrorKind::Remote));
}

#[tokio::test]
async fn attempts_that_make_progress_do_not_count() {
    const STEP: usize = 3 << 19;
    let body: Vec<u8> = (0..=250).cycle().take(4 * STEP).collect();
    let sent = body.clone();
    let server = Server::start(move |number, _| {
        let first = number * STEP;
        let last = sent.len() - 1;
        let chunk = &sent[first..first + STEP];
        let range = format!("Content-Range: bytes {first}-{last}/{}", sent.len());
        let status = if number == 0 { 200 } else { 206 };
        ScriptedResponse::truncated(status, &[TAG, &range], chunk, sent.len() - first)
    })
    .await;
    let long = DownloadRequest { max_size: 1 << 30, ..request(&server, 1) };

    assert_downloads(&long, &body).await;
    assert_eq!(server.requests().len(), 4);
}

#[tokio::test]
async fn restarting_to_the_same_offset_is_not_progress() {
    let server = Server::start(|number, _| match number {
        0..5 => ScriptedResponse::truncated(200, &[], &vec![0; 3 << 19], 1 << 21),
        _ => ScriptedResponse::complete(404, &[], ""),
    })
    .await;
    let long = DownloadRequest { max_size: 1 << 30, ..request(&server, 1) };

    let error = run(&long).await.unwrap_err();

    assert_eq!(error.transport_kind(), Some(TransportErrorKind::Truncated));
    assert_eq!(server.requests().len(), 2);
}

#[tokio::test]
async fn getting_further_after_a_restart_is_not_progress() {
    const STEP: usize = 3 << 19;
    const TOTAL: usize = 20 * STEP;
    // The server does not support ranges, or sends a different package every other time.
    for (resumes, requests) in [(false, 3), (true, 5)] {
        let server = Server::start(move |number, _| {
            let received = number * STEP;
            if resumes && number % 2 == 1 {
                let tag = format!("ETag: \"{}\"", number - 1);
                let range = format!("Content-Range: bytes {received}-{}/{TOTAL}", TOTAL - 1);
                return ScriptedResponse::truncated(
                    206,
                    &[&tag, &range],
                    &vec![0; STEP],
                    TOTAL - received,
                );
            }

            let tag = format!("ETag: \"{number}\"");
            let head = if resumes { &*tag } else { "X-Nothing: here" };
            match number {
                0..10 => {
                    ScriptedResponse::truncated(200, &[head], &vec![0; received + STEP], TOTAL)
                }
                _ => ScriptedResponse::complete(404, &[], ""),
            }
        })
        .await;
        let long = DownloadRequest { max_size: 1 << 30, ..request(&server, 2) };

        let error = run(&long).await.unwrap_err();

        assert_eq!(error.transport_kind(), Some(TransportErrorKind::Truncated));
        assert_eq!(server.requests().len(), requests);
    }
}

#[tokio::test]
async fn stalled_download_times_out() {
    let server =
        Server::start(|_, _| ScriptedResponse::truncated(200, &[], &BODY[..4], 10).then_hang())
            .await;
    let options = ClientOptions { stall_timeout: Duration::from_millis(50), ..options() };
    let client = Client::new(options).unwrap();

    let error = run_with(&client, &request(&server, 1), &NoProgress).await.unwrap_err();

    assert!(
        matches!(&error, HttpError::Transport { source, .. } if source.kind == TransportErrorKind::Stalled),
        "{error:?}"
    );
    assert_eq!(server.requests().len(), 2);
}

#[tokio::test]
async fn oversized_package_is_refused_with_or_without_content_length() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::truncated(200, &[], b"", 101).then_hang(),
        _ => ScriptedResponse::without_length(&[], &[0; 9999]).then_hang(),
    })
    .await;

    for _ in 0..2 {
        let error = run(&request(&server, 0)).await.unwrap_err();
        assert!(matches!(error, HttpError::TooLarge { max_size: 100, .. }), "{error}");
    }
}

#[tokio::test]
async fn refuses_package_of_another_size_than_expected() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::truncated(200, &[], b"", 11).then_hang(),
        1 => ScriptedResponse::complete(200, &[], &BODY[..9]),
        _ => ScriptedResponse::without_length(&[], b"0123456789a").then_hang(),
    })
    .await;
    let mut request = request(&server, 0);
    request.expected_size = Some(10);

    for got in [11, 9, 11] {
        let error = run(&request).await.unwrap_err();
        assert!(
            matches!(error, HttpError::SizeMismatch { expected: 10, got: actual, .. } if actual == got),
            "{error}"
        );
        assert_eq!(error.kind(), ErrorKind::Verification);
    }
}

#[tokio::test]
async fn short_package_without_content_length_is_retried() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::without_length(&[], &BODY[..4]),
        _ => ScriptedResponse::without_length(&[], BODY),
    })
    .await;
    let mut request = request(&server, 1);
    request.expected_size = Some(10);

    assert_downloads(&request, BODY).await;
}

#[tokio::test]
async fn compressed_package_is_decoded_within_the_size_limit() {
    let body: Vec<u8> = (0..200_000u32).flat_map(u32::to_le_bytes).collect();
    let sent = gzip(&body);
    let server = Server::start(move |_, _| {
        ScriptedResponse::complete(200, &["Content-Encoding: gzip"], &sent)
    })
    .await;

    let size = body.len() as u64;
    let within_limit =
        DownloadRequest { max_size: size, expected_size: Some(size), ..request(&server, 0) };
    assert_downloads(&within_limit, &body).await;

    let error =
        run(&DownloadRequest { max_size: size - 1, ..request(&server, 0) }).await.unwrap_err();
    assert!(matches!(error, HttpError::TooLarge { .. }), "{error}");
}

#[tokio::test]
async fn other_statuses_are_errors_at_once() {
    for status in [204, 206, 304, 403, 404, 416, 501] {
        let server = Server::start(move |_, _| ScriptedResponse::complete(status, &[], "")).await;
        let error = run(&request(&server, 3)).await.unwrap_err();
        assert!(
            matches!(error, HttpError::UnexpectedStatus { status: actual, attempts: 1, .. } if actual == status),
            "{error}"
        );
    }
}

#[tokio::test]
async fn persistent_server_error_reports_status_and_attempts() {
    let server = Server::start(|_, _| ScriptedResponse::complete(503, &[], "")).await;

    let error = run(&request(&server, 1)).await.unwrap_err();

    let url = server.url("/package.zip");
    assert_eq!(error.to_string(), format!("`{url}` responded with status 503 after 2 attempts"));
}

#[tokio::test]
async fn refusals_do_not_count_while_another_download_is_running() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::truncated(200, &[], b"01", BODY.len()).then_hang(),
        _ => ScriptedResponse::complete(503, &[], ""),
    })
    .await;
    let client = client();
    let request = request(&server, 1);
    let recorder = Recorder::default();

    let refused = async {
        while recorder.totals.lock().is_empty() {
            tokio::task::yield_now().await;
        }
        run_with(&client, &request, &NoProgress).await.unwrap_err()
    };
    let error = tokio::select! {
        _ = run_with(&client, &request, &recorder) => panic!("the first download has ended"),
        error = refused => error,
    };
    assert!(matches!(error, HttpError::UnexpectedStatus { attempts: 22, .. }), "{error}");

    let error = run_with(&client, &request, &NoProgress).await.unwrap_err();
    assert!(matches!(error, HttpError::UnexpectedStatus { attempts: 2, .. }), "{error}");
}
