//! The server side of a fetch, for git's smart HTTP protocol (`gitprotocol-http(5)`).

use std::io;
use std::process::Stdio;

use bytes::{Bytes, BytesMut};
use futures_util::Stream;
use futures_util::stream::try_unfold;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use provender_foundation::process::ProcessTree;

use crate::git::command::GitWorkspace;
use crate::git::error::GitError;

const CHUNK_LEN: usize = 64 << 10;

/// The version of git's wire protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WireProtocol {
    V0,
    V2,
}

impl GitWorkspace {
    /// Runs `git upload-pack` on a client's request, or without one, lists refs or capabilities.
    /// Git reports failures to the client in its output. Dropping the stream ends git.
    ///
    /// Fails if git cannot be started.
    pub fn upload_pack(
        &self,
        protocol: WireProtocol,
        request: Option<Bytes>,
    ) -> Result<impl Stream<Item = io::Result<Bytes>> + Send + use<>, GitError> {
        // A submodule's commit need not be the tip of a branch.
        let mut command = self.command(&["-c", "uploadpack.allowAnySHA1InWant=true"]);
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
