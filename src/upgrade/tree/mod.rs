//! `tree`: the modules and providers of root modules, with the versions that `install` selects.
//!
//! `resolve` reads the graphs, `dependency` lists their edges, and `invert` keeps those that lead
//! to one package.

mod dependency;
mod invert;
mod report;
mod resolve;

pub use dependency::{DependencyEdge, DependencyTree};
pub use report::TreeReport;
pub use resolve::{TreeRequest, tree};
