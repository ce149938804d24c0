//! Runs the binary against failing servers, networks and disks, and beside concurrent runs.
//!
//! Each fault must give the right exit code and a hint, leave no partial file under a final name,
//! and take bounded memory and time. The next run must complete once the fault is gone.

mod matrix;

mod concurrency;
mod disks;
mod documents;
mod git_outage;
mod outage;
mod packages;
mod rate_limits;
mod redirects;
mod resume;
#[cfg(unix)]
mod writers;
mod zip_bombs;
