//! Runs work on other threads, shares it between tasks, and waits for it.
//!
//! - `blocking` keeps file I/O and hashing off the async threads.
//! - `parallel` uses all cores for synchronous work, on threads with a `large_stack`.
//! - `single_flight_cache` computes a value once for all tasks that request it.
//! - `panic` turns a panic in one future into its error.
//! - `poll` waits for another process, and `waiting` records the reason for the progress display.

mod blocking;
mod large_stack;
mod panic;
mod parallel;
mod poll;
mod single_flight_cache;
mod waiting;

pub(crate) use blocking::{CpuPermit, core_count};
pub use blocking::{read_ahead, run_blocking, run_cpu_bound};
pub use large_stack::{share_large_stack, with_large_stack};
pub use panic::{bug_error, contain_panic, panic_message};
pub use parallel::parallel_map;
pub use poll::poll_until_ready;
pub(crate) use poll::{POLL_INTERVAL, POLLS_BEFORE_NOTICE};
pub use single_flight_cache::SingleFlightCache;
pub use waiting::WaitGuard;
