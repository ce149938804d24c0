//! A fake object store with the parts of the S3 and Google protocols that mirrors need. Like S3, it
//! reads `+` in a request path as a space.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use md5::{Digest, Md5};

use super::context::TestContext;
use super::fault::When;
use super::reply::{Reply, hex};
use super::request::Request;
use super::server::TestServer;

/// The name of the bucket.
const NAME: &str = "mirrors";

/// The page size of listings; small, so that tests need not write thousands of keys.
const KEYS_PER_PAGE: usize = 50;

/// Which requests are refused.
struct Rejection {
    /// The start of the request line: a method, and optionally a path.
    line: String,
    when: When,
    /// The number of such requests since the rejection was set.
    seen: usize,
    reply: Reply,
}

/// A running store with one bucket.
pub struct TestBucket {
    /// The HTTP server, for the request log and for injecting faults.
    pub server: TestServer,
    objects: Arc<Mutex<Objects>>,
}

/// An object with the headers that it is served with.
#[derive(Clone, Debug, Default)]
pub struct Object {
    /// Its content.
    pub body: Bytes,
    /// `Content-Type`.
    pub content_type: String,
    /// `Cache-Control`.
    pub cache_control: String,
    /// `ETag`.
    pub etag: String,
}

impl Object {
    /// The generation, which Google Cloud Storage compares instead of the entity tag.
    fn generation(&self) -> String {
        hex(self.etag.as_bytes())
    }
}

#[derive(Default)]
struct Objects {
    by_key: BTreeMap<String, Object>,
    /// Unfinished uploads: the key and headers, and the parts by number.
    uploads: BTreeMap<String, (String, Object, BTreeMap<usize, Bytes>)>,
    rejection: Option<Rejection>,
    ignores_conditions: bool,
    /// The key whose next write is undone.
    overwritten_key: Option<String>,
    /// How many more writes are served, before all requests are refused.
    writes_left: Option<usize>,
}

impl TestBucket {
    /// Starts an empty store, and sets the environment variables that point the context to it.
    pub fn start(cx: &mut TestContext) -> Self {
        let server = TestServer::empty();
        let objects = Arc::<Mutex<Objects>>::default();
        let shared = Arc::clone(&objects);
        server.intercept(move |request| Some(lock_objects(&shared).respond(request)));

        cx.env("AWS_ENDPOINT_URL", server.base_url());
        cx.env("AWS_REGION", "eu-central-1");
        cx.env("AWS_ACCESS_KEY_ID", "test");
        cx.env("AWS_SECRET_ACCESS_KEY", "test");
        cx.env("GOOGLE_BASE_URL", server.base_url());
        cx.env("GOOGLE_OAUTH_ACCESS_TOKEN", "test");

        Self { server, objects }
    }

    /// The URL of a directory in the bucket.
    #[expect(clippy::unused_self, reason = "the URL is of use only while the bucket runs")]
    pub fn url(&self, prefix: &str) -> String {
        format!("s3://{NAME}/{prefix}")
    }

    /// The web address of a directory in the bucket, which clients read without credentials.
    pub fn web_url(&self, prefix: &str) -> String {
        self.server.url(&format!("/{NAME}/{prefix}/"))
    }

    /// The object with this key.
    pub fn get(&self, key: &str) -> Option<Object> {
        lock_objects(&self.objects).by_key.get(key).cloned()
    }

    /// Writes an object directly, as another client could.
    pub fn put(&self, key: &str, body: impl Into<Bytes>) {
        let body = body.into();
        let object = Object { etag: md5_entity_tag(&body), body, ..Object::default() };
        lock_objects(&self.objects).by_key.insert(key.to_owned(), object);
    }

    /// All keys in order.
    pub fn keys(&self) -> Vec<String> {
        lock_objects(&self.objects).by_key.keys().cloned().collect()
    }

    /// Serves `remaining` more requests with this method, and refuses all others.
    pub fn reject_after(&self, method: &'static str, remaining: usize, status: u16, code: &str) {
        let reply = if code.is_empty() { Reply::status(status) } else { s3_error(status, code) };
        self.reject_with(method, When::From(remaining + 1), reply);
    }

    /// Sends `reply` for some of the requests that start with `line`, such as `PUT` or `GET /PATH`,
    /// and serves the others.
    pub fn reject_with(&self, line: &str, when: When, reply: Reply) {
        let line = line.to_owned();
        lock_objects(&self.objects).rejection = Some(Rejection { line, when, seen: 0, reply });
    }

    /// Serves all requests again.
    pub fn stop_rejecting(&self) {
        let mut objects = lock_objects(&self.objects);
        objects.rejection = None;
        objects.writes_left = None;
    }

    /// Serves `count` more writes or deletions, and then no request at all. The store then looks as if
    /// its client had been killed.
    pub fn stop_after_writes(&self, count: usize) {
        lock_objects(&self.objects).writes_left = Some(count);
    }

    /// From now on, writes objects whatever the conditions of a request say, as Garage does.
    pub fn ignore_conditions(&self) {
        lock_objects(&self.objects).ignores_conditions = true;
    }

    /// Undoes the next write of `key` at once, as a writer does that has read the object before.
    pub fn overwrite_next_write(&self, key: &str) {
        lock_objects(&self.objects).overwritten_key = Some(key.to_owned());
    }

    /// Whether any multipart upload is neither completed nor aborted.
    pub fn has_open_uploads(&self) -> bool {
        !lock_objects(&self.objects).uploads.is_empty()
    }
}

fn lock_objects(objects: &Mutex<Objects>) -> MutexGuard<'_, Objects> {
    objects.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Objects {
    fn respond(&mut self, request: &Request) -> Reply {
        match &mut self.writes_left {
            Some(0) => return s3_error(403, "AccessDenied"),
            Some(left) if !matches!(request.method.as_str(), "GET" | "HEAD") => *left -= 1,
            Some(_) | None => {}
        }

        if let Some(rejection) = &mut self.rejection
            && request.line().starts_with(&rejection.line)
        {
            rejection.seen += 1;
            if rejection.when.applies_to(rejection.seen) {
                return rejection.reply.clone();
            }
        }

        let path = url_decode(request.path());
        let rest = path.strip_prefix('/').and_then(|path| path.strip_prefix(NAME));
        let Some(rest) = rest.filter(|rest| rest.is_empty() || rest.starts_with('/')) else {
            return s3_error(404, "NoSuchBucket");
        };

        let key = rest.trim_start_matches('/');
        let query = parse_query(&request.target);
        let upload = query.get("uploadId").cloned();
        match (request.method.as_str(), upload) {
            ("GET", _) if query.contains_key("list-type") => self.list(&query),
            ("GET" | "HEAD", _) => self.read(key),
            ("PUT", Some(upload)) => self.upload_part(&upload, &query, request),
            ("PUT", None) if self.overwritten_key.as_deref() == Some(key) => {
                self.overwritten_key = None;
                let before = self.by_key.clone();
                let reply = self.write(key, request);
                self.by_key = before;
                reply
            }
            ("PUT", None) => self.write(key, request),
            ("POST", Some(upload)) => self.complete_upload(&upload),
            ("POST", None) if query.contains_key("uploads") => self.create_upload(key, request),
            ("POST", None) if query.contains_key("delete") => self.delete(request),
            ("DELETE", Some(upload)) => {
                self.uploads.remove(&upload);
                Reply::status(204)
            }
            ("DELETE", None) => match self.by_key.remove(key) {
                Some(_) => Reply::status(204),
                None => s3_error(404, "NoSuchKey"),
            },
            _ => s3_error(501, "NotImplemented"),
        }
    }

    fn read(&self, key: &str) -> Reply {
        let Some(object) = self.by_key.get(key) else {
            return s3_error(404, "NoSuchKey");
        };

        let reply = Reply::file(&object.content_type, object.body.clone());
        let reply = reply.header("ETag", &object.etag).header("Last-Modified", DATE);
        let reply = reply.header("Cache-Control", &object.cache_control);
        reply.header("x-goog-generation", &object.generation())
    }

    fn write(&mut self, key: &str, request: &Request) -> Reply {
        let source = request.header("x-amz-copy-source");
        let Some(source) = source.or_else(|| request.header("x-goog-copy-source")) else {
            if !self.ignores_conditions && !meets_conditions(self.by_key.get(key), request) {
                return s3_error(412, "PreconditionFailed");
            }

            let object = object_from_request(request);
            let reply = Reply::status(200).header("ETag", &object.etag);
            let reply = reply.header("x-goog-generation", &object.generation());
            self.by_key.insert(key.to_owned(), object);
            return reply;
        };

        let source = url_decode(&source.replace('+', "%2B"));
        let source = source.trim_start_matches('/').strip_prefix(NAME).unwrap_or_default();
        let Some(object) = self.by_key.get(source.trim_start_matches('/')).cloned() else {
            return s3_error(404, "NoSuchKey");
        };

        let etag = xml_escape(&object.etag);
        self.by_key.insert(key.to_owned(), object);
        xml(&format!("<CopyObjectResult><ETag>{etag}</ETag></CopyObjectResult>"))
    }

    fn create_upload(&mut self, key: &str, request: &Request) -> Reply {
        let id = format!("upload-{}", request.number);
        let upload = (key.to_owned(), object_from_request(request), BTreeMap::new());
        self.uploads.insert(id.clone(), upload);

        xml(&format!(
            "<InitiateMultipartUploadResult><UploadId>{id}</UploadId></InitiateMultipartUploadResult>"
        ))
    }

    fn upload_part(
        &mut self,
        upload: &str,
        query: &BTreeMap<String, String>,
        request: &Request,
    ) -> Reply {
        let number = query.get("partNumber").and_then(|number| number.parse().ok());
        match (self.uploads.get_mut(upload), number) {
            (Some((_, _, parts)), Some(number)) => {
                parts.insert(number, request.body.clone());
                Reply::status(200).header("ETag", &md5_entity_tag(&request.body))
            }
            _ => s3_error(404, "NoSuchUpload"),
        }
    }

    fn complete_upload(&mut self, upload: &str) -> Reply {
        let Some((key, object, parts)) = self.uploads.remove(upload) else {
            return s3_error(404, "NoSuchUpload");
        };

        let parts: Vec<Bytes> = parts.into_values().collect();
        let body = Bytes::from(parts.concat());
        let etag = format!("\"{upload}\"");
        self.by_key.insert(key, Object { body, etag: etag.clone(), ..object });

        let etag = xml_escape(&etag);
        xml(&format!(
            "<CompleteMultipartUploadResult><ETag>{etag}</ETag></CompleteMultipartUploadResult>"
        ))
    }

    fn delete(&mut self, request: &Request) -> Reply {
        let text = String::from_utf8_lossy(&request.body).into_owned();
        let keys = text.split("<Key>").skip(1).filter_map(|rest| rest.split("</Key>").next());

        let mut deleted = String::new();
        for key in keys {
            let key = xml_unescape(key);
            self.by_key.remove(&key);
            let key = xml_escape(&key);
            write!(deleted, "<Deleted><Key>{key}</Key></Deleted>")
                .expect("a string takes any text");
        }

        xml(&format!("<DeleteResult>{deleted}</DeleteResult>"))
    }

    fn list(&self, query: &BTreeMap<String, String>) -> Reply {
        let get = |name: &str| query.get(name).map(String::as_str).unwrap_or_default();
        let prefix = get("prefix");
        let delimiter = get("delimiter");
        let after = get("continuation-token").max(get("start-after"));

        let keys = self.by_key.iter().filter(|(key, _)| key.starts_with(prefix));
        let mut entries = BTreeMap::new();
        for (key, object) in keys {
            let rest = &key[prefix.len()..];
            match rest.split_once('/') {
                Some((dir, _)) if !delimiter.is_empty() => {
                    entries.insert(format!("{prefix}{dir}/"), None)
                }
                _ => entries.insert(key.clone(), Some(object)),
            };
        }

        let mut rest =
            entries.into_iter().filter(|(name, _)| after.is_empty() || name.as_str() > after);
        let mut body = Vec::new();
        let mut last = String::new();
        for (name, object) in rest.by_ref().take(KEYS_PER_PAGE) {
            let key = xml_escape(&name);
            body.push(match object {
                Some(Object { body, etag, .. }) => format!(
                    "<Contents><Key>{key}</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified><ETag>{}</ETag><Size>{}</Size></Contents>",
                    xml_escape(etag),
                    body.len()
                ),
                None => format!("<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>"),
            });
            last = key;
        }

        if rest.next().is_some() {
            body.push(format!("<NextContinuationToken>{last}</NextContinuationToken>"));
        }

        xml(&format!("<ListBucketResult>{}</ListBucketResult>", body.concat()))
    }
}

fn meets_conditions(existing: Option<&Object>, request: &Request) -> bool {
    let generation = existing.map_or_else(|| "0".to_owned(), Object::generation);
    request.header("if-none-match").is_none_or(|_| existing.is_none())
        && request
            .header("if-match")
            .is_none_or(|tag| existing.is_some_and(|object| object.etag == tag))
        && request
            .header("x-goog-if-generation-match")
            .is_none_or(|expected| expected == generation)
}

/// The MD5 digest of `body` in quotes, as in S3.
fn md5_entity_tag(body: &[u8]) -> String {
    format!("\"{}\"", hex(&Md5::digest(body)))
}

const DATE: &str = "Thu, 01 Jan 2026 00:00:00 GMT";

fn object_from_request(request: &Request) -> Object {
    let header = |name: &str| request.header(name).unwrap_or_default().to_owned();
    Object {
        body: request.body.clone(),
        content_type: header("content-type"),
        cache_control: header("cache-control"),
        etag: md5_entity_tag(&request.body),
    }
}

fn xml(body: &str) -> Reply {
    Reply::body(body.to_owned()).header("Content-Type", "application/xml")
}

fn s3_error(status: u16, code: &str) -> Reply {
    xml(&format!("<Error><Code>{code}</Code><Message>The test says so.</Message></Error>"))
        .with_status(status)
}

fn xml_escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;")
}

fn xml_unescape(text: &str) -> String {
    text.replace("&lt;", "<").replace("&quot;", "\"").replace("&amp;", "&")
}

fn parse_query(target: &str) -> BTreeMap<String, String> {
    let query = target.split_once('?').map(|(_, query)| query).unwrap_or_default();
    let pairs = query.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    pairs.map(|(name, value)| (url_decode(name), url_decode(value))).collect()
}

/// Reads `%XX`, and `+` as a space.
fn url_decode(text: &str) -> String {
    let mut bytes = Vec::new();
    let mut rest = text.as_bytes();
    while let Some((first, after)) = rest.split_first() {
        let code = after.get(..2).and_then(|code| std::str::from_utf8(code).ok());
        let code = code.and_then(|code| u8::from_str_radix(code, 16).ok());
        let (byte, length) = match (first, code) {
            (b'%', Some(byte)) => (byte, 2),
            (b'+', _) => (b' ', 0),
            (byte, _) => (*byte, 0),
        };

        bytes.push(byte);
        rest = &after[length..];
    }

    String::from_utf8_lossy(&bytes).into_owned()
}
