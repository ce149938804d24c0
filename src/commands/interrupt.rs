//! Stops the program cleanly on Ctrl-C and similar signals, and if it takes too much memory.
//!
//! Each input has its own limit, but a repository can have any number of root modules, and a mirror any
//! number of files. Only the memory of the whole process shows their sum.

use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use tokio::runtime::Builder;
use tokio::sync::oneshot;

use crate::commands::error::CommandError;
use crate::disk::stop_waiting;
use crate::failure::Failure as _;
use crate::process::end_all;
use crate::ui::restore_terminal;

/// How long blocking work may continue after an interruption to remove its temporary files. Any
/// leftovers are harmless.
pub(super) const WIND_DOWN: Duration = Duration::from_secs(2);

/// How long the program may take to end after an interruption, and then to print its last message.
const PATIENCE: Duration = Duration::from_secs(3);
const LAST_WORDS: Duration = Duration::from_millis(500);

/// How many MiB beyond its limit the program may use in that time.
const LAST_MEMORY: u32 = 256;

/// `timeout` sends its signal twice. Within this time, both count as one.
const ECHO: Duration = Duration::from_millis(50);

/// How often to look at the memory.
const LOOK_AGAIN: Duration = Duration::from_millis(100);

/// Resolves when the program is interrupted.
pub(super) struct Interruption(oneshot::Receiver<Cause>);

#[derive(Debug, Clone, Copy)]
enum Cause {
    Signal,
    /// The limit in MiB.
    Memory(u32),
}

impl Cause {
    async fn first(gauge: Option<&MemoryGauge>, memory_limit: u32) -> Self {
        tokio::select! {
            () = signal() => Self::Signal,
            () = memory_above(gauge, memory_limit) => Self::Memory(memory_limit),
        }
    }

    fn error(self) -> CommandError {
        match self {
            Self::Signal => CommandError::Interrupted,
            Self::Memory(limit) => CommandError::Memory { limit },
        }
    }
}

impl Interruption {
    /// Starts to watch for interruptions, on a separate thread so that neither computations nor a
    /// hanging disk can block it. If the program does not end soon after the first interruption,
    /// calls `last_words` and ends the process. A second signal ends it immediately.
    pub(super) fn watch(
        memory_limit: u32,
        last_words: impl FnOnce(CommandError) + Send + 'static,
    ) -> io::Result<Self> {
        let (sender, receiver) = oneshot::channel();
        let gauge = MemoryGauge::open();
        let runtime = Builder::new_current_thread().enable_all().build()?;
        thread::Builder::new().spawn(move || {
            let cause = runtime.block_on(async {
                let cause = Cause::first(gauge.as_ref(), memory_limit).await;
                stop_waiting();
                restore_terminal();
                // The program may have ended in the meantime.
                let _ended = sender.send(cause);
                tokio::time::sleep(ECHO).await;
                tokio::select! {
                    () = signal() => return cause,
                    () = tokio::time::sleep(PATIENCE) => {}
                    () = memory_above(gauge.as_ref(), memory_limit.saturating_add(LAST_MEMORY)) => {}
                }
                say(move || last_words(cause.error()));
                cause
            });
            exit_now(&cause.error());
        })?;
        Ok(Self(receiver))
    }

    pub(super) async fn happened(self) -> CommandError {
        match self.0.await {
            Ok(cause) => cause.error(),
            Err(_) => std::future::pending().await,
        }
    }
}

/// Shows how much memory this process uses. Its file stays open, since a run can use up all descriptors.
#[derive(Debug)]
struct MemoryGauge(File);

impl MemoryGauge {
    /// `None` on other systems than Linux.
    fn open() -> Option<Self> {
        File::open("/proc/self/status").ok().map(Self)
    }

    /// The used bytes, without mapped files.
    fn read(&self) -> Option<u64> {
        let (mut file, mut status) = (&self.0, Vec::new());
        file.rewind().and_then(|()| file.read_to_end(&mut status)).ok()?;
        let status = String::from_utf8_lossy(&status);
        let kib = |name| -> Option<u64> {
            let value = status.lines().find_map(|line| line.strip_prefix(name))?;
            value.split_whitespace().next()?.parse().ok()
        };
        Some((kib("RssAnon:")? + kib("VmSwap:").unwrap_or(0)) << 10)
    }
}

/// Resolves when the program uses more than `limit` MiB. Never resolves where that is unknown.
async fn memory_above(gauge: Option<&MemoryGauge>, limit: u32) {
    while gauge.and_then(MemoryGauge::read).is_none_or(|bytes| bytes >> 20 < u64::from(limit)) {
        tokio::time::sleep(LOOK_AGAIN).await;
    }
}

/// Runs on its own thread with a time limit, because whatever blocks the program may also block its
/// output.
fn say(last_words: impl FnOnce() + Send + 'static) {
    let (sender, said) = mpsc::channel();
    let speaker = thread::Builder::new().spawn(move || {
        last_words();
        sender.send(())
    });
    // Logging a failure would block, too.
    let _said = speaker.map(|_| said.recv_timeout(LAST_WORDS));
}

#[expect(clippy::exit, reason = "nothing else ends a computation")]
fn exit_now(error: &CommandError) {
    end_all();
    std::process::exit(error.exit_code().number().into());
}

#[cfg(unix)]
async fn signal() {
    use tokio::signal::unix::{SignalKind, signal};
    let streams = [SignalKind::terminate(), SignalKind::hangup(), SignalKind::quit()].map(signal);
    let [Ok(mut terminate), Ok(mut hang_up), Ok(mut quit)] = streams else {
        log::debug!("cannot wait for signals");
        return std::future::pending().await;
    };
    tokio::select! {
        _ = terminate.recv() => {}
        _ = hang_up.recv() => {}
        _ = quit.recv() => {}
        result = tokio::signal::ctrl_c() => ignore_unavailable(result).await,
    }
}

/// Makes a write fail when it exceeds the limit on file sizes, instead of ending the process.
#[cfg(unix)]
pub(super) fn outlive_file_size_limit() {
    use tokio::signal::unix::{SignalKind, signal};
    /// `SIGXFSZ` on Linux, macOS and the BSDs.
    const FILE_SIZE_EXCEEDED: i32 = 25;
    // Once a signal has a handler, its default action no longer applies. The handler stays
    // installed.
    if let Err(error) = signal(SignalKind::from_raw(FILE_SIZE_EXCEEDED)) {
        log::debug!("exceeding the file size limit will end the process: {error}");
    }
}

/// Other systems have no such signal.
#[cfg(not(unix))]
pub(super) fn outlive_file_size_limit() {}

#[cfg(not(unix))]
async fn signal() {
    ignore_unavailable(tokio::signal::ctrl_c().await).await;
}

/// If signals cannot be caught, the system's default action applies, so wait forever.
async fn ignore_unavailable(result: io::Result<()>) {
    if let Err(error) = result {
        log::debug!("cannot wait for the interrupt signal: {error}");
        std::future::pending::<()>().await;
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn gauge_can_be_read_again() {
        let gauge = MemoryGauge::open().unwrap();
        gauge.read().unwrap();
        let used = std::hint::black_box(vec![1_u8; 32 << 20]);
        assert!(gauge.read().unwrap() > used.len() as u64);
    }
}
