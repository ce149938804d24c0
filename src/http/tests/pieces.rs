//! Large packages that are fetched over several connections, from servers that support it and from
//! others.

use std::io::Write;
use std::sync::LazyLock;
use std::time::Duration;

use sha2::{Digest, Sha256};

use super::server::{Reaction, Server, hasty, options};
use crate::disk::{RootedPath, TempFile};
use crate::hash::Sha256Digest;
use crate::http::pieces::PIECE;
use crate::http::{
    Client, ClientOptions, DownloadRequest, Downloaded, HttpError, NoProgress, Origin, Progress,
};

const SIZE: usize = 18 << 20;
/// The first connection stops here until the others are done.
const HALT: usize = 3 << 20;
/// The first piece starts before this.
const FIRST_PIECE: usize = 6 << 20;
const TAG: &str = "ETag: \"one\"";

/// The package, and an earlier one at the same place. All their parts differ.
static PACKAGE: LazyLock<Vec<u8>> = LazyLock::new(|| body(0));
static EARLIER: LazyLock<Vec<u8>> = LazyLock::new(|| body(1));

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
fn part(body: &[u8], request: &str, tag: &str) -> Reaction {
    let Some((first, last)) = range(request) else {
        return Reaction::answer(200, &[tag], body);
    };
    let range = format!("Content-Range: bytes {first}-{last}/{SIZE}");
    Reaction::answer(206, &[tag, &range], &body[first..=last])
}

/// The beginning of `body`, and the rest once `others` have ended.
fn halting(body: &[u8], others: u32) -> Reaction {
    Reaction::cut(200, &[TAG], &body[..HALT], SIZE).then_after(others, &body[HALT..])
}

fn request(server: &Server) -> DownloadRequest {
    DownloadRequest {
        url: server.url("/package.zip"),
        digest: Some(Sha256Digest(Sha256::digest(&*PACKAGE).into())),
        expected_size: None,
        bearer: None,
        cap: 1 << 30,
        max_redirects: 3,
        retry: hasty(0),
    }
}

/// Downloads the package as if one connection were always slow.
async fn download(server: &Server) -> Result<(Downloaded, bool), HttpError> {
    download_rest(server, 0).await
}

/// Like [`download`], after an earlier run that has left the first `left` bytes.
async fn download_rest(server: &Server, left: usize) -> Result<(Downloaded, bool), HttpError> {
    let client = Client::new(ClientOptions { slow_after: Duration::ZERO, ..options() }).unwrap();
    let request = request(server);
    let root = tempfile::tempdir().unwrap();
    let mut target =
        TempFile::create_beside(&RootedPath::new(root.path()).join("package.zip")).unwrap();
    target.write_all(&PACKAGE[..left]).unwrap();
    let downloaded = client.download(&request, &target, &NoProgress).await?;
    let is_right = Some(downloaded.digest) == request.digest
        && std::fs::read(target.path()).unwrap() == *PACKAGE;
    Ok((downloaded, is_right))
}

#[tokio::test]
async fn rest_of_a_large_package_is_fetched_in_pieces() {
    let server = Server::start(|number, request| match number {
        0 => Reaction::redirect("/real"),
        // The redirect is the fourth.
        1 => halting(&PACKAGE, 4),
        _ => part(&PACKAGE, request, TAG),
    })
    .await;
    let (downloaded, is_right) = download(&server).await.unwrap();
    assert!(is_right);
    assert_eq!(downloaded.final_url, server.url("/real"));
    let requests = server.requests();
    let mut pieces: Vec<_> = requests[2..].iter().filter_map(|request| range(request)).collect();
    assert_eq!(pieces.len(), requests.len() - 2, "one request each");
    pieces.sort_unstable();
    assert!(pieces.windows(2).all(|pair| pair[0].1 + 1 == pair[1].0), "{pieces:?}");
    assert!(pieces.iter().all(|(first, last)| ((last - first) as u64) < PIECE), "{pieces:?}");
    assert_eq!(pieces.last().unwrap().1, SIZE - 1);
    for request in &requests[2..] {
        assert!(request.starts_with("get /real "), "{request}");
        assert!(request.contains("\r\nif-range: \"one\"\r\n"), "{request}");
    }
}

#[tokio::test]
async fn package_that_an_earlier_run_began_is_continued_in_pieces() {
    const LEFT: usize = 1 << 20;
    let server = Server::start(|number, request| match number {
        0 => {
            let range = format!("Content-Range: bytes {LEFT}-{}/{SIZE}", SIZE - 1);
            let part = &PACKAGE[LEFT..HALT];
            Reaction::cut(206, &[TAG, &range], part, SIZE - LEFT).then_after(3, &PACKAGE[HALT..])
        }
        _ => part(&PACKAGE, request, TAG),
    })
    .await;
    assert!(download_rest(&server, LEFT).await.unwrap().1);
    assert!(server.requests().len() > 4);
    assert!(server.requests().iter().all(|request| range(request).is_some()));
}

/// How a server answers requests for a piece.
type Answer = fn(&str) -> Reaction;

#[tokio::test]
async fn server_that_does_not_serve_pieces_costs_nothing() {
    let odd: [(&str, Answer); 6] = [
        ("ignores ranges", |_| Reaction::answer(200, &[TAG], &*PACKAGE)),
        ("sends other ranges", |_| {
            let range = format!("Content-Range: bytes 0-99/{SIZE}");
            Reaction::answer(206, &[TAG, &range], &PACKAGE[..100])
        }),
        ("has another file by now", |request| part(&EARLIER, request, "ETag: \"two\"")),
        ("allows one connection", |_| Reaction::answer(503, &[], "")),
        ("limits requests", |_| Reaction::answer(429, &["Retry-After: 50"], "")),
        ("leads elsewhere", |_| Reaction::redirect("http://192.0.2.1/")),
    ];
    for (oddity, answer) in odd {
        let server = Server::start(move |number, request| match number {
            0 => halting(&PACKAGE, 3),
            _ => answer(request),
        })
        .await;
        let (_, is_right) = download(&server).await.unwrap();
        assert!(is_right, "{oddity}");
        assert_eq!(server.requests().len(), 4, "{oddity}");
    }
}

#[tokio::test]
async fn server_that_allows_two_connections_keeps_the_first() {
    let server = Server::start(|number, request| match range(request) {
        _ if number == 0 => halting(&PACKAGE, 3),
        Some((..FIRST_PIECE, _)) => part(&PACKAGE, request, TAG),
        _ => Reaction::answer(503, &[], ""),
    })
    .await;
    assert!(download(&server).await.unwrap().1);
    assert_eq!(server.requests().len(), 4);
}

#[tokio::test]
async fn one_connection_goes_on_where_a_piece_fails() {
    let server = Server::start(|number, request| match number {
        0 => halting(&PACKAGE, 3),
        5 => Reaction::answer(403, &[], ""),
        _ => part(&PACKAGE, request, TAG),
    })
    .await;
    assert!(download(&server).await.unwrap().1);
    let is_open = |line: &str| line.starts_with("range: ") && line.ends_with('-');
    let rests = server.requests().iter().filter(|request| request.lines().any(is_open)).count();
    assert_eq!(rests, 1);
}

#[tokio::test]
async fn package_that_changes_between_pieces_starts_over_on_one_connection() {
    let server = Server::start(|number, request| match (number, other_name(request)) {
        (0, _) => halting(&EARLIER, 3),
        (1..5, _) => part(&EARLIER, request, TAG),
        // Failed pieces do not count for the other name of the server.
        (_, Some(url)) if range(request).is_some_and(|(_, last)| last == SIZE - 1) => {
            Reaction::redirect(&url)
        }
        _ => Reaction::answer(200, &["ETag: \"two\""], &*PACKAGE),
    })
    .await;
    assert!(download(&server).await.unwrap().1);
    let asked = |request: &String| request.contains("host: localhost");
    assert_eq!(server.requests().into_iter().filter(asked).count(), 1);
}

/// The URL of the server under its other name, unless that was used.
fn other_name(request: &str) -> Option<String> {
    let port = request.lines().find_map(|line| line.strip_prefix("host: 127.0.0.1:"))?;
    Some(format!("http://localhost:{port}/"))
}

#[tokio::test]
async fn pieces_that_do_not_fit_together_are_not_fetched_again() {
    // It claims that the file has not changed.
    let server = Server::start(|number, request| match number {
        0 => halting(&EARLIER, 3),
        _ => part(&PACKAGE, request, TAG),
    })
    .await;
    assert!(download(&server).await.unwrap().1);
    let whole = server.requests().iter().filter(|request| range(request).is_none()).count();
    assert_eq!(whole, 2);
}

/// Notes the end of the package that its server sends.
#[derive(Default)]
struct End(parking_lot::Mutex<Vec<tokio::task::JoinHandle<Option<bytes::Bytes>>>>);

impl Progress for End {
    fn announce(&self, _bytes: u64) {}

    fn add(&self, _bytes: u64) {}

    fn restart(&self) {}

    fn divisible(&self, origin: Origin, offset: u64) {
        assert_eq!((origin.total(), offset), (SIZE as u64, 0));
        self.0.lock().push(tokio::spawn(async move { origin.end(9).await }));
    }
}

#[tokio::test]
async fn end_of_a_package_can_arrive_first() {
    for knows_ranges in [true, false] {
        let server = Server::start(move |number, request| match number {
            0 => halting(&PACKAGE, 1),
            _ if knows_ranges => part(&PACKAGE, request, TAG),
            _ => Reaction::answer(200, &[TAG], &PACKAGE[..]),
        })
        .await;
        let end = End::default();
        let client = Client::new(options()).unwrap();
        let request = request(&server);
        let root = tempfile::tempdir().unwrap();
        let target = RootedPath::new(root.path()).join("package.zip");
        let target = TempFile::create_beside(&target).unwrap();
        client.download(&request, &target, &end).await.unwrap();
        let [got] = &mut end.0.into_inner()[..] else { panic!("asked more than once") };
        let expected = knows_ranges.then(|| &PACKAGE[SIZE - 9..]);
        assert_eq!(got.await.unwrap().as_deref(), expected);
    }
}
