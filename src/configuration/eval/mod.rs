//! Static evaluation: computes the values that are known before `plan`, as the tools do. The
//! sources and versions of module calls can depend on variables, locals and functions.
//!
//! `scope` is the entry point, and resolves references such as `var.x`. `evaluator` evaluates
//! expressions, and `functions` has the built-in functions. `value`, `types` and `conversion` are
//! the type system, and `unknown` adds the values that a Terragrunt file leaves open. `cost_limit`
//! and `file_access` restrict untrusted expressions. `type_change` compares two types of a variable.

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
mod type_change;
mod type_parser;
mod types;
mod unknown;
mod value;
mod variable;

pub(crate) use conversion::expect_string;
pub(crate) use cost_limit::CostLimit;
pub use error::{EvalError, ValueRestriction};
pub(crate) use evaluator::{Evaluator, ReferenceResolver, evaluate_constant, select};
pub(crate) use expression_text::{ExpressionText, JsonStringMode};
pub(crate) use file_access::{AccessedPaths, FileAccess, is_state_file};
pub(crate) use functions::{encode_json, hex, merge};
pub(crate) use inputs::InputValue;
pub use inputs::ModuleInputs;
pub(crate) use parse_tfvars::parse_tfvars;
pub(crate) use scope::EvalScope;
pub use type_change::{TypeChange, ValueChanges};
pub(crate) use unknown::Unknown;
pub(crate) use value::{EvalResult, Value};
pub(crate) use variable::Variable;
