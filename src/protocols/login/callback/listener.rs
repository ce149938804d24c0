//! Listens for the callback on a port that the host allows, on IPv4 and IPv6 loopback (facts/login
//! 2.2).

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::ops::RangeInclusive;

use tokio::net::TcpListener;

use provender_foundation::diagnostic::{Classification, Classify, ErrorKind};

use crate::login::oauth::random_bytes;

/// The loopback sockets of one port.
#[derive(Debug)]
pub(crate) struct CallbackListener {
    port: u16,
    sockets: Vec<TcpListener>,
}

#[derive(Debug, thiserror::Error)]
#[error("cannot listen on any port from {} to {}", ports.start(), ports.end())]
pub(crate) struct ListenError {
    pub(crate) ports: RangeInclusive<u16>,
    /// The error for the last port that was tried.
    pub(crate) source: io::Error,
}

impl Classify for ListenError {
    fn classify(&self) -> Classification {
        ErrorKind::Local.hints([
            "stop other logins in progress, or the program that uses the port",
            "or pass a token on standard input with `--token-stdin`",
        ])
    }
}

impl CallbackListener {
    /// Takes a random port of the range, or else the next free one.
    pub(crate) async fn bind(ports: RangeInclusive<u16>) -> Result<Self, ListenError> {
        let count = u32::from(*ports.end()) - u32::from(*ports.start()) + 1;
        // If there are no random bytes, start with the first port. The port number is not secret.
        let random = random_bytes().map_or(0, u32::from_ne_bytes);

        let mut last_error = io::Error::from(io::ErrorKind::AddrInUse);
        for step in 0..count {
            let offset = (random % count + step) % count;
            let Ok(port) = u16::try_from(u32::from(*ports.start()) + offset) else {
                continue;
            };
            match bind_loopback(port).await {
                Ok(sockets) => return Ok(Self { port, sockets }),
                Err(error) => last_error = error,
            }
        }

        Err(ListenError { ports, source: last_error })
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    pub(crate) fn into_sockets(self) -> Vec<TcpListener> {
        self.sockets
    }
}

/// Binds `port` on both loopback addresses, since browsers may use either IPv4 or IPv6 for
/// `localhost`. If another program has the port on one of them, the port is unusable, because that
/// program could receive the code. A machine without IPv6 is fine.
async fn bind_loopback(port: u16) -> io::Result<Vec<TcpListener>> {
    let mut sockets = vec![TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?];
    match TcpListener::bind((Ipv6Addr::LOCALHOST, port)).await {
        Ok(socket) => sockets.push(socket),
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => return Err(error),
        Err(error) => tracing::debug!("not listening on `[::1]:{port}`: {error}"),
    }

    Ok(sockets)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three consecutive ports, of which only the first is busy, with the socket that keeps it
    /// busy.
    async fn occupy_first_of_three_ports() -> (u16, std::net::TcpListener) {
        loop {
            let busy = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
            let port = busy.local_addr().unwrap().port();
            if port < u16::MAX - 2
                && bind_loopback(port + 1).await.is_ok()
                && bind_loopback(port + 2).await.is_ok()
            {
                return (port, busy);
            }
        }
    }

    #[tokio::test]
    async fn every_port_of_the_inclusive_range_is_tried() {
        let (port, _busy) = occupy_first_of_three_ports().await;

        let listener = CallbackListener::bind(port..=port + 1).await.unwrap();
        assert_eq!(listener.port(), port + 1);

        let error = CallbackListener::bind(port..=port + 1).await.unwrap_err();
        assert_eq!(error.ports, port..=port + 1);

        let last = CallbackListener::bind(port + 2..=port + 2).await.unwrap();
        assert_eq!(last.port(), port + 2);
    }
}
