//! The server side of a fetch, for git's smart HTTP protocol (`gitprotocol-http(5)`).

use std::ffi::OsString;
use std::fmt::Write as _;
use std::io;
use std::process::Stdio;

use bytes::{Bytes, BytesMut};
use futures_util::Stream;
use futures_util::stream::try_unfold;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use provender_foundation::process::ProcessTree;

use crate::git::error::GitError;
use crate::git::refs::is_branch_or_tag;
use crate::git::workspace::{GitWorkspace, write_private};

const CHUNK_LEN: usize = 64 << 10;

/// The version of git's wire protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WireProtocol {
    V0,
    V2,
}

/// The settings with the hidden refs, relative to the workspace. Git ignores it if it is missing.
const HIDDEN_REFS_FILE: &str = "hidden-refs";

impl GitWorkspace {
    /// Hides the refs with these full names from clients, in place of those hidden so far. They go
    /// into a file, since there may be too many for arguments.
    ///
    /// Fails if the file cannot be written.
    pub fn hide_refs(&self, names: impl Iterator<Item = String>) -> Result<(), GitError> {
        let mut config = "[uploadpack]\n".to_owned();
        for name in names.filter(|name| name == "HEAD" || is_branch_or_tag(name)) {
            // A valid name has no backslash and no line break.
            let _ = writeln!(config, "\thideRefs = \"{}\"", name.replace('"', "\\\""));
        }
        Ok(write_private(&self.dir.path().join(HIDDEN_REFS_FILE), &config)?)
    }

    /// Runs `git upload-pack` on a client's request, or without one, lists refs or capabilities.
    /// The lists leave out the refs of [`Self::hide_refs`]. Git reports failures to the client in its
    /// output. Dropping the stream ends git.
    ///
    /// Fails if git cannot be started.
    pub fn upload_pack(
        &self,
        protocol: WireProtocol,
        request: Option<Bytes>,
    ) -> Result<impl Stream<Item = io::Result<Bytes>> + Send + use<>, GitError> {
        // A submodule's commit need not be the tip of a branch.
        let mut command = self.command(&["-c", "uploadpack.allowAnySHA1InWant=true"]);
        let mut include = OsString::from("include.path=");
        include.push(self.dir.path().join(HIDDEN_REFS_FILE).unchecked());
        command.arg("-c").arg(include);
        command.args(["upload-pack", "--stateless-rpc", "--strict"]);
        command.args(request.is_none().then_some("--advertise-refs"));
        command.arg(self.git_dir().unchecked());
        match protocol {
            WireProtocol::V0 => command.env_remove("GIT_PROTOCOL"),
            WireProtocol::V2 => command.env("GIT_PROTOCOL", "version=2"),
        };
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());

        let mut git = ProcessTree::spawn(&mut command).map_err(|error| GitError::no_git(&error))?;
        if let (Some(mut stdin), Some(request)) = (git.child.stdin.take(), request) {
            // Write the request in a separate task. Git may respond before it has read everything,
            // which would otherwise deadlock.
            tokio::spawn(async move { stdin.write_all(&request).await });
        }

        Ok(try_unfold(git, next_chunk))
    }
}

async fn next_chunk(mut git: ProcessTree) -> io::Result<Option<(Bytes, ProcessTree)>> {
    let mut chunk = BytesMut::with_capacity(CHUNK_LEN);
    if let Some(stdout) = &mut git.child.stdout
        && stdout.read_buf(&mut chunk).await? > 0
    {
        return Ok(Some((chunk.freeze(), git)));
    }

    git.child.wait().await?;
    Ok(None)
}
