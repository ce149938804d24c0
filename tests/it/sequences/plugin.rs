//! A provider without resources, small enough to be downloaded, hashed and started many times.
//!
//! `plan` starts every required provider and asks for its schema. The packages hold only a script
//! that prints the handshake of go-plugin; this process answers the gRPC calls.

use std::convert::Infallible;
use std::io;

use bytes::Bytes;
use futures_util::stream;
use http_body_util::{BodyExt, StreamBody};
use hyper::body::{Body, Frame, Incoming};
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};

/// The directory in a root module where each provider records the version that was started last.
pub(super) const STARTED_DIR: &str = "started";

/// A gRPC message without fields: the compression flag and the length.
const EMPTY_MESSAGE: &[u8] = &[0, 0, 0, 0, 0];
/// The message `GetProviderSchema.Response { provider { block {} } }`.
const EMPTY_SCHEMA: &[u8] = &[0, 0, 0, 0, 4, 0x0a, 2, 0x12, 0];

const STATUS_OK: u16 = 0;
const STATUS_UNIMPLEMENTED: u16 = 12;

/// Serves the gRPC calls for all started providers, until it is dropped.
pub(super) struct PluginServer {
    port: u16,
    _runtime: Runtime,
}

impl PluginServer {
    pub(super) fn start() -> Self {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let port = listener.local_addr().unwrap().port();

        runtime.spawn(async move {
            while let Ok((script, _)) = listener.accept().await {
                tokio::spawn(serve(script));
            }
        });

        Self { port, _runtime: runtime }
    }

    /// The executable of a provider package.
    pub(super) fn script(&self, name: &str, version: &str) -> String {
        format!(
            "#!/usr/bin/env bash\n\
             echo {version} >{STARTED_DIR}/{name}\n\
             exec cat </dev/tcp/127.0.0.1/{}\n",
            self.port
        )
    }
}

/// Serves one started provider. Its script ends when the tool disconnects.
async fn serve(mut script: TcpStream) -> io::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let handshake = format!("1|5|tcp|{}|grpc\n", listener.local_addr()?);
    script.write_all(handshake.as_bytes()).await?;

    let (tool, _) = listener.accept().await?;
    tool.set_nodelay(true)?;

    let server = http2::Builder::new(TokioExecutor::new());
    server.serve_connection(TokioIo::new(tool), service_fn(respond)).await.map_err(io::Error::other)
}

async fn respond(
    request: Request<Incoming>,
) -> hyper::Result<Response<impl Body<Data = Bytes, Error = Infallible>>> {
    let (status, message) = match request.uri().path() {
        "/tfplugin5.Provider/GetSchema" => (STATUS_OK, EMPTY_SCHEMA),
        "/plugin.GRPCBroker/StartStream" | "/plugin.GRPCStdio/StreamStdio" => {
            (STATUS_UNIMPLEMENTED, &[][..])
        }
        _ => (STATUS_OK, EMPTY_MESSAGE),
    };
    if status == STATUS_OK {
        // An unread request would reset the stream.
        request.into_body().collect().await?;
    }

    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", status.into());
    let frames = [Frame::data(Bytes::from_static(message)), Frame::trailers(trailers)];
    let body = StreamBody::new(stream::iter(frames.map(Ok::<_, Infallible>)));

    Ok(Response::builder().header("content-type", "application/grpc").body(body).unwrap())
}
