//! Tells whether git waits for the user or for its server.
//!
//! Each command first runs without the terminal, so that many can run at once. One that needs a
//! prompt runs again, and has the terminal until it has logged in.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use provender_foundation::diagnostic::{ErrorKind, shell};
use provender_foundation::process::{
    TerminalGuard, has_terminal_open, is_terminal_shared, write_to_terminal,
};

use crate::git::error::GitError;
use crate::git::stderr::Stderr;
use crate::git::workspace::GitWorkspace;

/// How long the user may take to log in.
pub(super) const PROMPT_TIMEOUT: Duration = Duration::from_mins(10);
/// If a credential helper has printed something and still runs after this time, it is assumed to
/// wait for the user.
const MAX_UNSEEN_MESSAGE: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Watches a git command that talks to a server for login prompts, so that waiting for the user
/// does not count as a stall.
pub(super) struct PromptMonitor<'a> {
    pub(super) workspace: &'a GitWorkspace,
    pub(super) process: Option<u32>,
    pub(super) terminal: &'a mut Option<TerminalGuard>,
    pub(super) stderr: &'a Mutex<Stderr>,
    pub(super) last_activity: &'a LastActivity,
}

impl PromptMonitor<'_> {
    /// Counts the time at a prompt as activity, and releases the terminal after the login. Returns
    /// only if the command must stop.
    pub(super) async fn run(self, subcommand: &str) -> GitError {
        if is_terminal_shared()
            && let Err(error) = self.wait_for_login(subcommand).await
        {
            return error;
        }

        if let Some(terminal) = self.terminal.take() {
            terminal.release();
        }
        std::future::pending().await
    }

    async fn wait_for_login(&self, subcommand: &str) -> Result<(), GitError> {
        let initial_size = self.workspace.objects_size().await;
        let mut prompt_start = Instant::now();
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;

            let helpers = self.workspace.trace().helpers();
            if helpers.is_running() {
                self.show_messages(prompt_start, subcommand)?;
            } else if helpers.is_accepted || self.workspace.objects_size().await > initial_size {
                // The login is over once it is accepted, or once objects arrive, which also shows
                // it for ssh.
                return Ok(());
            } else if !self.may_be_prompting() {
                // Git waits for the server. That is not activity, so the stall timeout keeps
                // running.
                prompt_start = Instant::now();
                continue;
            }

            // Git may be waiting for the user, which is not a stall, and has a limit of its own.
            if prompt_start.elapsed() > PROMPT_TIMEOUT.max(self.workspace.stall_timeout) {
                let git = shell::literal("git").value(subcommand);
                let error = format!("stopped {git}: the login did not finish");
                let hint = "try again and answer the prompt; if you did, check the server";
                return Err(ErrorKind::Authentication.error(error).hint(hint).into());
            }
            self.last_activity.touch();
        }
    }

    /// Whether git or ssh may be showing a prompt. If the system cannot tell whether the process
    /// has the terminal open, assumes a prompt unless the HTTP trace shows that git waits for the
    /// server.
    fn may_be_prompting(&self) -> bool {
        let by_trace = || !self.workspace.trace().last_exchange().waits_for_server;
        self.terminal.is_some() && self.process.and_then(has_terminal_open).unwrap_or_else(by_trace)
    }

    /// Forwards git's standard error to the terminal, since some credential helpers print their
    /// question or a browser code there. Without the terminal, such output leads to an error that
    /// makes the caller retry interactively.
    fn show_messages(&self, prompt_start: Instant, subcommand: &str) -> Result<(), GitError> {
        let take_messages = || self.stderr.lock().take_unseen(&self.workspace.access.secrets);

        if self.terminal.is_some() {
            write_to_terminal(&take_messages());
        } else if prompt_start.elapsed() > MAX_UNSEEN_MESSAGE && !take_messages().is_empty() {
            return Err(GitError::needs_prompt(subcommand));
        }
        Ok(())
    }
}

/// One permit for each host. A semaphore is closed once the user has been asked.
static HOSTS: Mutex<BTreeMap<String, Arc<Semaphore>>> = Mutex::new(BTreeMap::new());

/// Held by the fetch that asks for a host's login. Dropping it lets the other fetches go on.
///
/// The tools fetch one repository after another, so an askpass program asks once, and a credential
/// helper answers from then on. Our fetches run together. So they start without the askpass
/// program, and the first one that lacks a login runs it.
pub(super) struct FirstLogin(OwnedSemaphorePermit);

impl FirstLogin {
    /// Returns `None` after another fetch has asked for the login of `host`, and has ended.
    pub(super) async fn acquire(host: String) -> Option<Self> {
        let semaphore = {
            let mut hosts = HOSTS.lock();
            Arc::clone(hosts.entry(host).or_insert_with(|| Arc::new(Semaphore::new(1))))
        };
        semaphore.acquire_owned().await.ok().map(Self)
    }
}

impl Drop for FirstLogin {
    fn drop(&mut self) {
        self.0.semaphore().close();
    }
}

/// When git last produced output or objects, or waited for the user.
pub(super) struct LastActivity(Mutex<Instant>);

impl LastActivity {
    pub(super) fn now() -> Self {
        Self(Mutex::new(Instant::now()))
    }

    pub(super) fn last(&self) -> Instant {
        *self.0.lock()
    }

    pub(super) fn touch(&self) {
        *self.0.lock() = Instant::now();
    }
}
