//! The text form of each command's report. Most files are named after their command. `outcomes` and
//! `summary` serve `install`, `lock` and `mirror`; `findings` serves `verify`; `lookup`
//! serves `versions` and `explain`; and `credentials` serves `login`, `logout` and `auth`.

mod cache;
mod check;
mod credentials;
mod diff;
mod exec;
mod findings;
mod inverted_tree;
mod list;
mod lookup;
mod mermaid;
mod mirror;
mod omitted;
mod outcomes;
mod outdated;
mod publish;
mod serve;
mod source_order;
mod summary;
mod tree;
mod tree_report;
mod upgrade;

pub(crate) use mirror::{confirm_delete, confirm_digest, confirm_prune};
pub(crate) use publish::confirm_keys;
pub(crate) use serve::print_server_start;
