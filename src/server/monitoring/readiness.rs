//! `/readyz`: whether the storage can be read.
//!
//! A full disk or a failing upstream does not count, since stored packages are still served.

use std::time::{Duration, Instant};

use tokio::sync::Mutex;
use tokio::time::timeout;

use provender_foundation::diagnostic::with_causes;
use provender_mirror::Mirror;

/// How long the storage may take to respond before it counts as down.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);

/// How long the result for a remote mirror is reused. Anybody may ask, and buckets bill requests.
const REMOTE_MAX_AGE: Duration = Duration::from_secs(1);

/// Tests the storage. Concurrent requests share one probe.
#[derive(Debug, Default)]
pub(crate) struct Readiness {
    /// The last result, and the time before which requests get it.
    last: Mutex<Option<(bool, Instant)>>,
}

impl Readiness {
    /// Whether the storage is readable. Logs each change of state, with the cause of a failure.
    pub(crate) async fn is_ready(&self, mirror: &Mirror) -> bool {
        let arrived = Instant::now();
        let mut last = self.last.lock().await;
        if let Some((is_ready, expires)) = *last
            && arrived < expires
        {
            return is_ready;
        }

        let failure = match timeout(PROBE_TIMEOUT, mirror.check_readable()).await {
            Ok(result) => result.err().map(|error| with_causes(&error)),
            Err(_) => Some(format!("`{}` does not respond", mirror.backend().location())),
        };

        let was_ready = last.is_none_or(|(is_ready, _)| is_ready);
        match &failure {
            Some(cause) if was_ready => tracing::warn!("the server is not ready: {cause}"),
            None if !was_ready => tracing::info!("the server is ready again"),
            Some(_) | None => {}
        }

        let is_ready = failure.is_none();
        let is_local = mirror.backend().local_dir().is_some();
        let max_age = if is_local { Duration::ZERO } else { REMOTE_MAX_AGE };
        *last = Some((is_ready, Instant::now() + max_age));
        is_ready
    }
}
