//! A running `provender serve`, and an HTTP client that sends exactly what a test says.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, ChildStdout, Command, Stdio};

use super::context::TestContext;
use super::process::{self, WAIT_TIMEOUT};
use super::tls::Authority;

/// The token that [`MirrorServer::start_with_token`] requires.
pub const TOKEN: &str = "test-token-0123456789";

/// A server on a free port; killed when dropped.
pub struct MirrorServer {
    child: Child,
    stdout: BufReader<ChildStdout>,
    /// The server's base URL, which ends with `/`.
    pub url: String,
}

/// A response as it was sent.
#[derive(Debug)]
pub struct RawResponse {
    /// The status line and the headers.
    pub head: String,
    /// Everything after the head.
    pub body: Vec<u8>,
}

impl MirrorServer {
    /// Serves `mirror` without TLS.
    pub fn start(cx: &TestContext, mirror: &str) -> Self {
        Self::from_command(cx.command(["serve", mirror]))
    }

    /// Serves `mirror` with a certificate of the test authority.
    pub fn start_with_tls(cx: &TestContext, mirror: &str) -> Self {
        let (certificate, key) = Authority::shared().server_pem(&[]);
        cx.write("server.pem", certificate);
        cx.write("server.key", key);

        let tls = ["--tls-cert", "server.pem", "--tls-key", "server.key"];
        Self::from_command(cx.command(["serve", mirror].into_iter().chain(tls)))
    }

    /// Runs `serve` with `arguments`, and requires [`TOKEN`].
    pub fn start_with_token(cx: &TestContext, arguments: &[&str]) -> Self {
        cx.write("tokens", TOKEN);
        Self::from_command(cx.command([&["serve", "--token-file", "tokens"], arguments].concat()))
    }

    /// Starts a `serve` command, and waits until it listens.
    pub fn from_command(mut command: Command) -> Self {
        command.args(["--listen", "127.0.0.1:0"]).stdin(Stdio::null());
        let mut child =
            command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it can start");
        let stdout = BufReader::new(child.stdout.take().expect("stdout is piped"));
        let mut server = Self { child, stdout, url: String::new() };

        let mut line = String::new();
        if command.get_args().any(|arg| arg == "--access-log=json") {
            // A larger buffer would consume later lines, which the test still needs.
            let stderr = server.child.stderr.as_mut().expect("stderr is piped");
            let mut lines = BufReader::with_capacity(1, stderr).lines().map_while(Result::ok);
            line = lines.find(|line| line.starts_with("Serving ")).unwrap_or_default();
        } else {
            server.stdout.read_line(&mut line).expect("it prints text");
        }

        match line.trim_end().rsplit_once(" at ") {
            Some((_, url)) => url.clone_into(&mut server.url),
            None => panic!("the server did not start: {line}{}", server.wait_and_read_stderr()),
        }
        server
    }

    /// `IP:PORT`.
    pub fn address(&self) -> &str {
        self.url.split('/').nth(2).expect("a URL has a host")
    }

    /// Opens a connection, and sends `bytes`.
    pub fn connect(&self, bytes: impl AsRef<[u8]>) -> TcpStream {
        let mut socket = TcpStream::connect(self.address()).expect("the server listens");
        socket.set_read_timeout(Some(WAIT_TIMEOUT)).expect("it is not zero");
        socket.write_all(bytes.as_ref()).expect("the server reads");
        socket
    }

    /// Sends `METHOD TARGET` with further `NAME: VALUE` lines, and leaves the response unread.
    /// HTTP/1.0 keeps the body free of chunks.
    pub fn begin(&self, request: &str, headers: &[&str], body: &[u8]) -> TcpStream {
        let mut lines =
            vec![format!("{request} HTTP/1.0"), format!("Content-Length: {}", body.len())];
        lines.extend(headers.iter().map(ToString::to_string));
        lines.push(format!("Host: {}\r\n\r\n", self.address()));

        self.connect([lines.join("\r\n").as_bytes(), body].concat())
    }

    /// Like [`Self::begin`] without a body, but reads the response.
    pub fn send(&self, request: &str, headers: &[&str]) -> RawResponse {
        RawResponse::read(self.begin(request, headers, b""))
    }

    /// Requests a path, given without the first `/`.
    pub fn get(&self, path: &str) -> RawResponse {
        self.send(&format!("GET /{path}"), &[])
    }

    /// The home page, as a browser gets it.
    pub fn home_page(&self) -> String {
        self.send("GET /", &["Accept: text/html"]).text()
    }

    /// Makes `client` use the server's settings. The git settings apply in every directory.
    pub fn configure(&self, client: &mut TestContext) {
        let dir = client.home().join(".terraform.d");
        std::fs::create_dir_all(&dir).expect("the home can be written");

        for name in ["provender.tfrc", "gitconfig"] {
            let login = format!("Authorization: Bearer {TOKEN}");
            let settings = self.send(&format!("GET /settings/{name}"), &[&login]).body;
            std::fs::write(dir.join(name), settings).expect("the home can be written");
        }

        client.env_remove("TF_CLI_CONFIG_FILE");
        client.env("GIT_CONFIG_GLOBAL", dir.join("gitconfig"));
    }

    /// Runs the commands of the server's set-up page in `client`, including those for git. They
    /// need `curl`.
    pub fn run_setup(&self, client: &mut TestContext) {
        client.env_remove("TF_CLI_CONFIG_FILE");
        client.env("TOKEN", TOKEN);
        let shell =
            |script: &str| client.run_program("sh".as_ref(), ["-ec", script]).expect_code(0);

        shell(&format!("curl -fsS -u token:$TOKEN {}-/setup -o setup.html", self.url));
        let page = client.read("setup.html").replace("&quot;", "\"").replace("&amp;", "&");
        let page = page.replace("<span class=\"string\">", "").replace("</span>", "");

        let is_command =
            |text: &&str| ["mkdir ", "curl "].iter().any(|start| text.starts_with(start));
        let steps: Vec<_> = page.split(['<', '>']).filter(is_command).collect();
        assert_eq!(steps.len(), 2, "{page}");
        shell(&steps.join("\n"));
    }

    /// The commands that the server has printed for the tools and for git, one on each line. Reads
    /// stdout, so it works only once.
    pub fn read_setup_commands(&mut self) -> String {
        let lines = (&mut self.stdout).lines().map_while(Result::ok);
        let steps = lines.take_while(|line| !line.contains("provender install"));

        steps.filter(|line| line.starts_with("  ")).collect::<Vec<_>>().join("\n")
    }

    /// The server's peak memory, in KiB. Known only on Linux.
    pub fn peak_memory(&self) -> Option<u64> {
        process::peak_memory(&self.child)
    }

    /// Sends a signal, such as `HUP`.
    pub fn signal(&self, name: &str) {
        process::send_signal(&self.child, name);
    }

    /// Sends SIGTERM, and waits until the server says that it stops.
    pub fn terminate(&mut self) {
        self.signal("TERM");
        self.wait_for_stderr("stopping after");
    }

    /// Sends SIGTERM, and returns the unread part of stderr.
    pub fn stop_and_read_log(&mut self) -> String {
        process::send_signal(&self.child, "TERM");
        self.wait_and_read_stderr()
    }

    /// Reads stderr up to a line that contains `text`.
    pub fn wait_for_stderr(&mut self, text: &str) {
        let stderr = BufReader::new(self.child.stderr.as_mut().expect("stderr is piped"));
        assert!(stderr.lines().map_while(Result::ok).any(|line| line.contains(text)));
    }

    /// Kills the server, and returns the unread part of stderr.
    pub fn kill(&mut self) -> String {
        self.child.kill().expect("it is running");
        self.wait_and_read_stderr()
    }

    fn wait_and_read_stderr(&mut self) -> String {
        let (_code, _stdout, stderr) = self.wait();
        stderr
    }

    /// Waits for the server to exit. Returns its code, and the unread parts of stdout and stderr.
    pub fn wait(&mut self) -> (Option<i32>, String, String) {
        let stdout = std::io::read_to_string(&mut self.stdout).expect("it prints text");
        let stderr = std::io::read_to_string(self.child.stderr.as_mut().expect("stderr is piped"));
        let status = self.child.wait().expect("a child can be waited for");
        (status.code(), stdout, stderr.expect("it prints text"))
    }
}

impl Drop for MirrorServer {
    fn drop(&mut self) {
        // Both fail only if the program has already exited.
        let _killed = self.child.kill();
        let _ended = self.child.wait();
    }
}

impl RawResponse {
    /// Reads until the server closes the connection.
    pub fn read(mut socket: impl Read) -> Self {
        let mut bytes = Vec::new();
        socket.read_to_end(&mut bytes).expect("the server ends the connection");

        let end = bytes
            .windows(4)
            .position(|window| window == b"\r\n\r\n")
            .expect("a response has a head");
        Self { head: String::from_utf8_lossy(&bytes[..end]).into(), body: bytes.split_off(end + 4) }
    }

    /// The status code.
    pub fn status(&self) -> u16 {
        self.head.split(' ').nth(1).and_then(|code| code.parse().ok()).expect("it has a status")
    }

    /// The value of the header with this lower-case name.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }

    /// The body as text.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into()
    }
}
