//! Computes values that are known before anything runs, as the tools do. The sources and versions
//! of module calls can depend on variables, locals and functions.

mod context;
mod conversion;
mod cost_limit;
mod error;
mod evaluator;
mod expression_text;
mod file_access;
mod functions;
mod inputs;
mod parse_tfvars;
mod scope;
#[cfg(test)]
mod tests;
mod types;
mod value;
mod variable;

pub(crate) use error::{EvalError, ValueRestriction};
pub(crate) use expression_text::{ExpressionText, JsonStringMode};
pub(crate) use file_access::{FileAccess, is_state_file};
pub(crate) use inputs::InputValue;
pub use inputs::ModuleInputs;
pub(crate) use parse_tfvars::parse_tfvars;
pub(crate) use scope::EvalScope;
pub(crate) use value::Value;
pub(crate) use variable::Variable;
