//! Packages that an earlier run has downloaded in part.

use std::io::Write;

use sha2::{Digest, Sha256};

use provender_foundation::fs::{ConfinedPath, TempFile};
use provender_foundation::hash::Sha256Digest;

use crate::http::download::{DownloadRequest, DownloadedFile, NoProgress};
use crate::http::error::HttpError;
use crate::http::tests::server::{ScriptedResponse, Server, client, fast_retries};

const BODY: &[u8] = b"0123456789";

fn request(server: &Server, retries: u32) -> DownloadRequest {
    DownloadRequest {
        url: server.url("/package.zip"),
        renewal: None,
        digest: Some(Sha256Digest(Sha256::digest(BODY).into())),
        expected_size: None,
        bearer: None,
        max_size: 100,
        max_redirects: 3,
        retry: fast_retries(retries),
    }
}

/// Downloads into a file that already contains `existing`.
async fn run(
    request: &DownloadRequest,
    existing: &[u8],
) -> Result<(DownloadedFile, Vec<u8>), HttpError> {
    let root = tempfile::tempdir().unwrap();
    let mut target =
        TempFile::create_beside(&ConfinedPath::new(root.path()).join("package.zip")).unwrap();
    target.write_all(existing).unwrap();

    let downloaded = client().download(request, &target, &NoProgress).await?;
    Ok((downloaded, std::fs::read(target.path()).unwrap()))
}

async fn assert_downloads(request: &DownloadRequest, existing: &[u8]) {
    let (downloaded, bytes) = run(request, existing).await.unwrap();
    assert_eq!(bytes, BODY);
    assert_eq!(Some(downloaded.digest), request.digest);
    assert_eq!(downloaded.size, 10);
}

#[tokio::test]
async fn only_the_remainder_is_requested() {
    let server = Server::start(|_, _| {
        ScriptedResponse::complete(206, &["Content-Range: bytes 4-9/10"], &BODY[4..])
    })
    .await;

    assert_downloads(&request(&server, 0), &BODY[..4]).await;

    let sent = &server.requests()[0];
    assert!(sent.contains("\r\nrange: bytes=4-\r\n"), "{sent}");
    assert!(!sent.contains("if-range"), "{sent}");
}

#[tokio::test]
async fn complete_file_is_not_requested() {
    let server = Server::start(|_, _| ScriptedResponse::complete(404, &[], "")).await;
    assert_downloads(&request(&server, 0), BODY).await;
    assert!(server.requests().is_empty());
}

#[tokio::test]
async fn server_without_range_support_sends_the_whole_package() {
    let server = Server::start(|_, _| ScriptedResponse::complete(200, &[], BODY)).await;
    assert_downloads(&request(&server, 0), b"left").await;
    assert_eq!(server.requests().len(), 1);
}

#[tokio::test]
async fn digest_mismatch_after_resuming_restarts() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::complete(206, &["Content-Range: bytes 4-9/10"], &BODY[4..]),
        _ => ScriptedResponse::complete(200, &[], BODY),
    })
    .await;

    assert_downloads(&request(&server, 0), b"bad!").await;
    assert!(!server.requests()[1].contains("\r\nrange:"));
}

#[tokio::test]
async fn wrong_and_refused_ranges_start_over() {
    for response in [
        ScriptedResponse::complete(206, &["Content-Range: bytes 3-9/10"], "xxxxxxx"),
        ScriptedResponse::complete(206, &["Content-Range: bytes 4-8/10"], "xxxxx"),
        ScriptedResponse::complete(416, &["Content-Range: bytes */3"], ""),
    ] {
        let response = parking_lot::Mutex::new(Some(response));
        let server = Server::start(move |_, _| {
            let first = response.lock().take();
            first.unwrap_or_else(|| ScriptedResponse::complete(200, &[], BODY))
        })
        .await;

        assert_downloads(&request(&server, 1), &BODY[..4]).await;
        assert!(!server.requests()[1].contains("\r\nrange:"));
    }
}

#[tokio::test]
async fn oversized_partial_file_is_discarded() {
    let server = Server::start(|_, _| ScriptedResponse::complete(200, &[], BODY)).await;
    let mut request = request(&server, 0);
    request.expected_size = Some(10);

    assert_downloads(&request, b"0123456789a").await;
    assert!(!server.requests()[0].contains("\r\nrange:"));
}

#[tokio::test]
async fn replaced_package_is_detected_by_its_digest() {
    let server = Server::start(|_, _| ScriptedResponse::complete(200, &[], "other")).await;

    let (downloaded, bytes) = run(&request(&server, 0), &BODY[..4]).await.unwrap();
    assert_eq!(bytes, b"other");
    assert_ne!(Some(downloaded.digest), request(&server, 0).digest);
}

#[tokio::test]
async fn resumed_download_can_be_resumed_again() {
    let server = Server::start(|number, _| match number {
        0 => ScriptedResponse::truncated(
            206,
            &["ETag: \"one\"", "Content-Range: bytes 4-9/10"],
            &BODY[4..6],
            6,
        ),
        _ => ScriptedResponse::complete(
            206,
            &["ETag: \"one\"", "Content-Range: bytes 6-9/10"],
            &BODY[6..],
        ),
    })
    .await;

    assert_downloads(&request(&server, 1), &BODY[..4]).await;
    assert!(server.requests()[1].contains("\r\nif-range: \"one\"\r\n"));
}
