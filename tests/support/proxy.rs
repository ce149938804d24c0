//! An HTTP proxy that lets a test server respond under public host names.

use std::io::{self, BufRead, BufReader, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;

/// Starts a proxy whose tunnels all lead to `port`. Returns its URL.
pub fn start_proxy(port: u16) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a loopback port is free");
    let url = format!("http://{}", listener.local_addr().expect("a bound socket has an address"));

    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            thread::spawn(move || tunnel(client, port));
        }
    });
    url
}

fn tunnel(mut client: TcpStream, port: u16) -> io::Result<()> {
    let lines = BufReader::new(&client).lines().map_while(Result::ok);
    lines.take_while(|line| !line.is_empty()).for_each(drop);

    let server = TcpStream::connect(("127.0.0.1", port))?;
    client.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;

    let forward = |mut from: &TcpStream, mut to: &TcpStream| {
        io::copy(&mut from, &mut to)?;
        to.shutdown(Shutdown::Write)
    };
    thread::scope(|scope| {
        scope.spawn(|| forward(&client, &server));
        forward(&server, &client)
    })
}
