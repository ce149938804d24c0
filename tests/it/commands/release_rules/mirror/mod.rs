//! The rules in a mirror: how `mirror` and its subcommands apply, record and transfer them.

mod modules;
mod providers;
mod recorded;
