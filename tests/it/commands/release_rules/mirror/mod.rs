//! The rules in a mirror: how `mirror` and its subcommands apply, record and transfer them.

pub(in crate::commands) mod modules;
#[cfg(unix)]
mod oci;
mod providers;
mod recorded;
#[cfg(unix)]
mod requirements;
mod suggested_blocks;
#[cfg(unix)]
mod transfers;
#[cfg(unix)]
mod unpacked;
