//! What a shim asks the server. Each connection carries one JSON document in either direction: the
//! token with a [`Question`], and a [`Route`].

use std::io::{self, Write as _};
use std::net::{Shutdown, TcpStream};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::ServedMirror;

/// It has no `Debug`, because an address may have a password.
#[derive(Deserialize, Serialize)]
pub enum Question {
    /// Where does git get `refs` for `dir`? `url` is as Terragrunt has given it to git.
    Download { url: String, refs: WantedRefs, dir: PathBuf },
    /// Does the mirror deny this source, which a unit has downloaded?
    Keep { source: String, version: Option<String>, commit: Option<String> },
}

/// What a git command tells about the ref of its source.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
pub enum WantedRefs {
    /// A branch, a tag or a commit.
    One(String),
    /// The default branch, or a ref that a later command names.
    Unnamed,
    /// All refs, among which Terragrunt then looks for a commit.
    All,
}

/// Where a source comes from.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
pub enum Route {
    Mirror,
    /// The mirror has the source, but perhaps not the commit that the run needs.
    OriginFirst,
    /// The mirror lacks the source or is down, or `direct` matches.
    Origin,
    /// From nowhere, for this reason.
    Denied(String),
}

impl ServedMirror {
    /// Blocks the thread. Fails if the run has ended, or the server does not understand `question`.
    pub(crate) fn ask(&self, question: &Question) -> io::Result<Route> {
        let mut socket = TcpStream::connect(self.route_address)?;
        socket.write_all(&serde_json::to_vec(&(&self.token, question))?)?;
        socket.shutdown(Shutdown::Write)?;
        Ok(serde_json::from_reader(socket)?)
    }
}
