//! Servers, networks, disks and neighbours at their worst, and the built binary among them.
//!
//! For every fault: the right exit code, a message with advice, nothing under a final name that is not whole, bounded
//! memory and time, and a next run that completes once the fault is gone.

mod fixture;
mod matrix;

mod concurrency;
mod disks;
mod documents;
mod packages;
mod rate_limits;
mod redirects;
mod resume;
mod zip_bombs;
