//! The text that commands print: `summary` and `changes` for `install`, `lock` and `mirror`,
//! `findings` for `verify`, `credentials` for `login`, `logout` and `auth`, and a file each for
//! `cache`, `explain`, `list`, `outdated` and `tree` (with `mermaid`).

mod cache;
mod changes;
mod credentials;
mod explain;
mod findings;
mod inverted_tree;
mod list;
mod mermaid;
mod mirror;
mod outdated;
mod source_order;
mod summary;
mod tree;
mod upgrade;

pub(crate) use cache::{cache_finding_line, cache_lines, cache_totals, cached_module_lines};
pub(crate) use changes::changes_table;
pub(crate) use credentials::{CredentialsRow, login_lines, logout_lines, status_lines};
pub(crate) use explain::{ExplanationReport, HostReport, JsonExplanation, explanation_lines};
pub(crate) use findings::verification_lines;
pub(crate) use inverted_tree::inverted_tree_lines;
pub(crate) use list::{directory_lines, package_lines};
pub(crate) use mermaid::mermaid_lines;
pub(crate) use mirror::{mirror_lines, prune_lines};
pub(crate) use outdated::{OutdatedTable, held_back_lines, unchecked_lines};
pub(crate) use summary::{SummaryFormat, plan_lines};
pub(crate) use tree::tree_lines;
pub(crate) use upgrade::{change_lines, markdown_lines, print_diff};
