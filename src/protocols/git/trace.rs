//! Reads git's traces, which show which credential helpers run, and which logins were sent.
//!
//! Git's messages do not show that: git reports that it "could not read Username" also after a
//! login from `.netrc` was refused.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;

use serde::Deserialize;
use tokio::process::Command;

use provender_foundation::fs::{
    ConfinedPath, DiskError, Durability, open_file, write_atomically_private,
};

/// How many bytes of a trace are read. The start is enough, since git logs in during its first few
/// requests.
const MAX_TRACE_LEN: u64 = 4 << 20;

/// Git's own helpers, which never use the terminal.
const STORES: [&str; 5] = ["cache", "libsecret", "osxkeychain", "store", "wincred"];

const PROXY_SETTINGS: &str = "git's `http.proxy`, `HTTPS_PROXY` or `http_proxy`";

/// The traces of the running command in a workspace.
#[derive(Clone)]
pub(super) struct Trace {
    events: ConfinedPath,
    http: ConfinedPath,
}

/// The activity of git's credential helpers and askpass programs so far, read from git's event
/// trace.
#[derive(Default)]
pub(super) struct HelperActivity {
    /// The helpers that are still running, each as the trace session id of its parent and its child
    /// id.
    running: BTreeSet<(String, u64)>,
    /// A description of the last helper that git asked for a login, for messages.
    last_asked: Option<String>,
    /// Whether the last helper that git asked only returns stored logins, and so never prompts.
    is_store: bool,
    /// Whether git has told a helper to store the login, which means that the server accepted it.
    pub(super) is_accepted: bool,
}

/// The start or the end of a child process (git's `api-trace2`).
#[derive(Deserialize)]
struct ChildEvent {
    sid: String,
    child_id: u64,
    /// The command line of the child. Only the start event has it.
    argv: Option<Vec<String>>,
    /// The purpose of the child. Only the start event has it.
    child_class: Option<String>,
}

/// A summary of git's HTTP trace: the kinds of credentials that git sent, and the last response.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct HttpExchange {
    status: Option<u16>,
    /// How many responses have arrived.
    pub(super) responses: usize,
    pub(super) location: Option<String>,
    has_authorization: bool,
    /// Whether curl built the `Authorization` header from a login, as opposed to
    /// `http.extraHeader`.
    has_login: bool,
    has_proxy_login: bool,
    /// Whether git has sent a request, and the server has not asked for a login since.
    pub(super) waits_for_server: bool,
}

impl Trace {
    pub(super) fn new(workspace: &ConfinedPath) -> Self {
        Self { events: workspace.join("events"), http: workspace.join("trace") }
    }

    /// Makes `command` write the traces, which exist until the result is dropped. Git does not mask
    /// custom headers, so with such headers the HTTP trace is written only if its file has no name
    /// on disk.
    pub(super) fn start(
        &self,
        command: &mut Command,
        has_custom_headers: bool,
    ) -> Result<[TraceFile; 2], DiskError> {
        let events = TraceFile::create(&self.events)?;
        command.env("GIT_TRACE2_EVENT", self.events.unchecked());

        let http = TraceFile::create(&self.http)?;
        if http.unnamed.is_some() || !has_custom_headers {
            command.env("GIT_TRACE_CURL", self.http.unchecked());
            command.env("GIT_TRACE_CURL_NO_DATA", "1").env("GIT_TRACE_REDACT", "1");
        }
        Ok([events, http])
    }

    /// Whether [`Self::start`] was called for `command`.
    pub(super) fn is_started(command: &Command) -> bool {
        command.as_std().get_envs().any(|(name, _)| name == "GIT_TRACE2_EVENT")
    }

    /// The size of the HTTP trace in bytes. A server can make it grow, so it counts against the
    /// size limit.
    pub(super) fn size(&self) -> u64 {
        self.http.unchecked().metadata().map_or(0, |metadata| metadata.len())
    }

    pub(super) fn helpers(&self) -> HelperActivity {
        let mut helpers = HelperActivity::default();
        for event in read_lines(&self.events).flat_map(|line| serde_json::from_str(&line)) {
            helpers.record(event);
        }
        helpers
    }

    /// Whether git has started ssh, whatever the address and the user's settings are.
    pub(super) fn uses_ssh(&self) -> bool {
        let mut events = read_lines(&self.events).flat_map(|line| serde_json::from_str(&line));
        events.any(|event: ChildEvent| event.child_class.as_deref() == Some("transport/ssh"))
    }

    pub(super) fn last_exchange(&self) -> HttpExchange {
        let mut exchange = HttpExchange::default();
        for line in read_lines(&self.http) {
            exchange.record(&line);
        }
        exchange
    }

    /// The hint about credentials if a web server or a proxy has refused git; `None` for other
    /// failures.
    pub(super) fn login_hint(&self, login: GitLoginState) -> Option<String> {
        let exchange = self.last_exchange();
        let source = self.login_source(&exchange, login);

        Some(match (exchange.status?, exchange.has_authorization) {
            (407, _) if exchange.has_proxy_login => format!("the proxy refuses the user name and password from {PROXY_SETTINGS}; correct them there"),
            (407, _) => format!("the proxy needs a login, and git sent none; check its URL in {PROXY_SETTINGS}"),
            (401, true) => format!("the server refuses the login from {source}; correct it there"),
            (403 | 404, true) => format!("check the URL; the login from {source} may lack access to this repository"),
            (401, false) => "git has no login that this server takes; add one to a credential helper or to `~/.netrc`, or type it in a terminal".to_owned(),
            _ => return None,
        })
    }

    /// Names the source of the login that git sent, as the words after "the login from" in a hint.
    fn login_source(&self, exchange: &HttpExchange, login: GitLoginState) -> String {
        if !exchange.has_login {
            return "git's `http.extraHeader`".to_owned();
        }

        let helper = if login.is_unanswered { None } else { self.helpers().last_asked };
        match helper {
            Some(helper) if login.may_prompt => format!("{helper} or the prompt"),
            Some(helper) => helper,
            None if login.may_prompt && !login.is_unanswered => "the prompt".to_owned(),
            None if login.is_in_address => "the address".to_owned(),
            None => "`~/.netrc` or git's `url.*.insteadOf`".to_owned(),
        }
    }
}

/// The facts about a failed git login that a hint needs and that git's traces do not show.
#[derive(Clone, Copy)]
pub(super) struct GitLoginState {
    pub(super) is_in_address: bool,
    pub(super) may_prompt: bool,
    /// Whether git has asked for a login, and got none.
    pub(super) is_unanswered: bool,
}

impl HelperActivity {
    pub(super) fn is_running(&self) -> bool {
        !self.running.is_empty()
    }

    /// Whether the login came from a program that may have tried to use the terminal.
    pub(super) fn may_have_prompted(&self) -> bool {
        self.last_asked.is_some() && !self.is_store
    }

    fn record(&mut self, event: ChildEvent) {
        let id = (event.sid, event.child_id);
        let Some(arguments) = event.argv else {
            self.running.remove(&id);
            return;
        };

        match arguments.as_slice() {
            [script] => match script.rsplit_once(' ') {
                Some((helper, "get")) => {
                    let name = helper.trim_start_matches("git credential-").split(' ').next();
                    self.is_store = name.is_some_and(|name| STORES.contains(&name));
                    self.last_asked = Some(describe_helper(helper));
                }
                Some((_, "store")) => self.is_accepted = true,
                Some((_, "erase")) => {}
                _ => return,
            },
            [_, question]
                if matches!(question.split_once(" for "), Some(("Username" | "Password", _))) =>
            {
                self.is_store = false;
                self.last_asked = Some("`GIT_ASKPASS` or `core.askPass`".to_owned());
            }
            _ => return,
        }
        self.running.insert(id);
    }
}

impl HttpExchange {
    fn record(&mut self, line: &str) {
        if let Some((_, header)) = line.split_once("<= Recv header: ") {
            let (name, value) = header.split_once([':', ' ']).unwrap_or_default();
            if name.starts_with("HTTP/") {
                self.status = value.split_whitespace().next().and_then(|code| code.parse().ok());
                self.responses += 1;
                self.waits_for_server = self.status != Some(401);
            } else if name.eq_ignore_ascii_case("location") {
                self.location = Some(value.trim().to_owned());
            }
        } else if let Some((_, header)) = line.split_once("=> Send header: ") {
            let (name, _) = header.split_once(':').unwrap_or_default();
            self.waits_for_server = true;
            self.has_authorization |= name.eq_ignore_ascii_case("authorization");
            self.has_proxy_login |= name.eq_ignore_ascii_case("proxy-authorization");
        } else {
            self.has_login |= line.contains("== Info: Server auth using");
            // Connecting counts as waiting for the server only after a first response, because the
            // first connection may prompt for the PIN of a client certificate.
            self.waits_for_server |= self.status.is_some() && line.contains("== Info:   Trying ");
        }
    }
}

/// Names a credential helper for messages. Leaves out its arguments and shell code, which could put
/// a password into the output (promise 5).
fn describe_helper(command: &str) -> String {
    let named = command.strip_prefix("git credential-");
    let program = named.unwrap_or(command).split(' ').next().unwrap_or_default();

    if named.is_some() || Path::new(program).is_absolute() {
        return format!("git's credential helper `{program}`");
    }
    "git's `credential.helper`".to_owned()
}

/// The lines in the first [`MAX_TRACE_LEN`] bytes of a trace file. An unreadable file gives no
/// lines.
fn read_lines(file: &ConfinedPath) -> impl Iterator<Item = String> {
    let readers = open_file(file.unchecked())
        .into_iter()
        .map(|file| BufReader::new(file.take(MAX_TRACE_LEN)));
    let lines = readers.flat_map(|reader| reader.split(b'\n').map_while(Result::ok));
    lines.map(|line| String::from_utf8_lossy(&line).into_owned())
}

/// A temporary file for one of git's traces. It is removed when this value is dropped.
///
/// Traces have passwords in headers, addresses and the arguments of helpers, which must not stay on
/// disk (promise 5). On Linux, the file has no name, so that not even a killed run leaves it
/// behind. Its path is then a symlink to a descriptor of this process.
pub(super) struct TraceFile {
    path: ConfinedPath,
    unnamed: Option<File>,
}

impl TraceFile {
    /// Creates an empty file at `path`, which is in a private directory.
    pub(super) fn create(path: &ConfinedPath) -> Result<Self, DiskError> {
        let unnamed = link_to_unnamed_file(path);
        if unnamed.is_none() {
            write_atomically_private(path, b"", Durability::Unsynced)?;
        }
        Ok(Self { path: path.clone(), unnamed })
    }
}

impl Drop for TraceFile {
    // Removes the path before the descriptor is closed. Otherwise the symlink could lead to the
    // next file that gets the same descriptor number.
    fn drop(&mut self) {
        if let Err(error) = fs::remove_file(self.path.unchecked()) {
            tracing::debug!("cannot remove `{}`: {error}", self.path.display());
        }
    }
}

/// Creates an unlinked file, and makes `link` a symlink to its descriptor in `/proc`. `None` if a
/// child process could not write through that symlink.
#[cfg(unix)]
fn link_to_unnamed_file(link: &ConfinedPath) -> Option<File> {
    use std::os::fd::AsRawFd as _;
    use std::os::unix::fs::{MetadataExt as _, symlink};
    use std::path::Path;

    let descriptors = provender_foundation::fs::canonicalize(Path::new("/proc/self/fd")).ok()?;
    let file = link.create_new().ok()?;
    fs::remove_file(link.unchecked()).ok()?;

    // The descriptors of a program with extra privileges belong to root.
    if descriptors.metadata().ok()?.uid() != file.metadata().ok()?.uid() {
        return None;
    }

    // Some file systems cannot open a removed file again.
    let target = descriptors.join(file.as_raw_fd().to_string());
    File::options().append(true).open(&target).ok()?;

    symlink(target, link.unchecked()).ok()?;
    Some(file)
}

#[cfg(not(unix))]
fn link_to_unnamed_file(_link: &ConfinedPath) -> Option<File> {
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn git_waits_for_the_server_unless_that_has_asked_for_a_login() {
        let mut exchange = HttpExchange::default();
        for (line, expected) in [
            ("== Info:   Trying 127.0.0.1:443...", false),
            ("=> Send header: GET /a.git/info/refs HTTP/1.1", true),
            ("<= Recv header: HTTP/1.1 401 Unauthorized", false),
            ("== Info: Closing connection 0", false),
            ("== Info:   Trying 127.0.0.1:443...", true),
            ("<= Recv header: HTTP/2 200", true),
        ] {
            exchange.record(line);
            assert_eq!(exchange.waits_for_server, expected, "{line}");
        }
    }
}
