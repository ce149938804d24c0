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

pub(in crate::config) use files::{FileAccess, is_state_file};
pub(in crate::config) use given::parse_tfvars;
pub(in crate::config) use inputs::InputValue;
pub use inputs::ModuleInputs;
pub use problem::{EvalError, ValueRestriction};
pub(in crate::config) use scope::EvalScope;
pub(in crate::config) use text::{ExpressionText, JsonStringMode};
pub(in crate::config) use value::Value;
pub(in crate::config) use variable::Variable;

#[cfg(test)]
mod tests;
