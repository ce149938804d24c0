//! Lets one fetch ask for a host's login, while the others wait for the answer.
//!
//! The tools fetch one repository after another, so an askpass program asks once, and a credential
//! helper answers from then on. Our fetches run together. So they start without the askpass
//! program, and the first one that lacks a login runs it.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// One permit for each host. A semaphore is closed once the user has been asked.
static HOSTS: Mutex<BTreeMap<String, Arc<Semaphore>>> = Mutex::new(BTreeMap::new());

/// Held by the fetch that asks for a host's login. Dropping it lets the other fetches go on.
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
