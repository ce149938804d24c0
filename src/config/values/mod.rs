//! Computes values that are known before anything runs, as the tools do. The sources and versions
//! of module calls can depend on variables, locals and functions.

mod budget;
mod context;
mod conversion;
mod evaluation;
mod files;
mod functions;
mod given;
mod inputs;
mod problem;
mod scope;
mod text;
mod types;
mod value;
mod variable;

pub(in crate::config) use files::{Files, is_state};
pub(in crate::config) use given::values_of_file;
pub(in crate::config) use inputs::Given;
pub use inputs::Inputs;
pub use problem::{ValueProblem, Withheld};
pub(in crate::config) use scope::Scope;
pub(in crate::config) use text::{ExpressionText, JsonStrings};
pub(in crate::config) use value::Value;
pub(in crate::config) use variable::Variable;

#[cfg(test)]
mod tests;
