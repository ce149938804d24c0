//! One connection of the test server: reads each request and performs the script for it.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::request::read_request;
use super::script::{Script, ScriptStep};
use super::state::State;

/// Time between the last byte and a reset.
const RESET_DELAY: Duration = Duration::from_millis(20);

/// A stream that gives access to its socket, so that it can be reset.
pub(super) trait SocketStream: AsyncRead + AsyncWrite + Unpin + Send {
    /// The underlying TCP socket.
    fn socket(&self) -> &TcpStream;
}

impl SocketStream for TcpStream {
    fn socket(&self) -> &TcpStream {
        self
    }
}

impl SocketStream for TlsStream<TcpStream> {
    fn socket(&self) -> &TcpStream {
        self.get_ref().0
    }
}

/// Accepts connections until the runtime ends. Without an acceptor, speaks plain HTTP.
pub(super) async fn accept(
    listener: TcpListener,
    acceptor: Option<TlsAcceptor>,
    state: Arc<State>,
) {
    while let Ok((stream, _)) = listener.accept().await {
        // Head and body are separate writes; without this, each response waits for the client's
        // delayed ACK. If it fails, the socket is only slower.
        let _only_slower = stream.set_nodelay(true);

        let acceptor = acceptor.clone();
        let state = Arc::clone(&state);
        tokio::spawn(async move {
            let connection = state.connection_opened();
            // Errors are ignored: the tests check how the client reacts to them.
            let _ended = match acceptor {
                None => serve(stream, &state, connection.number()).await,
                Some(acceptor) => match acceptor.accept(stream).await {
                    Ok(stream) => serve(stream, &state, connection.number()).await,
                    Err(error) => Err(error),
                },
            };
        });
    }
}

async fn serve<S: SocketStream>(mut stream: S, state: &State, connection: usize) -> io::Result<()> {
    let mut buffer = Vec::new();
    while let Some(request) = read_request(&mut stream, &mut buffer, connection).await? {
        let close = request.wants_close();
        let (script, _in_flight) = state.respond(request);
        if run_script(&mut stream, script, state).await? == Disposition::Close || close {
            break;
        }
    }

    stream.shutdown().await
}

/// What happens to the connection after a response.
#[derive(PartialEq, Eq)]
enum Disposition {
    KeepAlive,
    Close,
}

async fn run_script<S: SocketStream>(
    stream: &mut S,
    script: Script,
    state: &State,
) -> io::Result<Disposition> {
    for step in script {
        match step {
            ScriptStep::Send(bytes) => stream.write_all(&bytes).await?,
            ScriptStep::Repeat(bytes) => repeat(stream, &bytes).await?,
            ScriptStep::Pause(time) => pause(stream, time).await?,
            ScriptStep::Hold => hold(stream, state).await?,
            ScriptStep::Close => return Ok(Disposition::Close),
            ScriptStep::Reset => return reset(stream).await,
            ScriptStep::Abort => {
                stream.flush().await?;
                return Err(io::ErrorKind::ConnectionAborted.into());
            }
        }
    }

    stream.flush().await?;
    Ok(Disposition::KeepAlive)
}

async fn repeat<S: SocketStream>(stream: &mut S, bytes: &[u8]) -> io::Result<()> {
    loop {
        stream.write_all(bytes).await?;
    }
}

async fn pause<S: SocketStream>(stream: &mut S, time: Duration) -> io::Result<()> {
    stream.flush().await?;
    sleep(time).await;
    Ok(())
}

/// Waits until stalled responses resume. A client that sends or closes meanwhile has given up.
async fn hold<S: SocketStream>(stream: &mut S, state: &State) -> io::Result<()> {
    stream.flush().await?;
    let mut byte = [0];
    tokio::select! {
        () = state.wait_for_resume() => Ok(()),
        _ = stream.read(&mut byte) => Err(io::ErrorKind::ConnectionAborted.into()),
    }
}

/// Flushes, then makes the kernel send RST instead of FIN. The returned error drops the stream
/// without a TLS `close_notify`.
///
/// A reset discards unread data, so the client gets a moment to read. A slow client still loses
/// some.
async fn reset<S: SocketStream>(stream: &mut S) -> io::Result<Disposition> {
    pause(stream, RESET_DELAY).await?;
    stream.socket().set_zero_linger()?;
    Err(io::ErrorKind::ConnectionReset.into())
}
