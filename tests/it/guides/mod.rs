//! Runs the commands of the README and of the guides, in a shell and with the real tools.
//!
//! The commands come from the pages. A test supplies only what the prose asks of the reader, such
//! as carrying a file to another machine, and checks what the prose promises. [`skipped`] lists the
//! commands that do not run.

mod example;
mod job;
mod machine;
mod network;
mod page;
mod recipe;
mod skipped;
#[cfg(target_arch = "x86_64")]
mod transcript;
mod workflow;

mod adopt;
mod air_gap;
mod artifactory_nexus;
mod bots;
mod changes;
mod ci;
mod demo;
mod diff;
mod first_steps;
mod inner_sources;
mod login;
mod mirror;
#[cfg(target_arch = "x86_64")]
mod package_concepts;
mod readme;
mod recovery;
#[cfg(target_arch = "x86_64")]
mod root_modules;
mod spoilt;
