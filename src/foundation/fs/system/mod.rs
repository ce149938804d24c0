//! The code that differs between operating systems: permissions, disks and system calls.
//!
//! `unix` and `windows` have the same functions. This module exports those of the one that is
//! compiled.

pub(super) mod executable;
pub(super) mod link_program;
pub(super) mod private_dir;
pub(super) mod space;
pub(super) mod types;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(unix)]
pub use unix::*;
#[cfg(windows)]
pub use windows::*;
