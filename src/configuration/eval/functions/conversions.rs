//! Functions that convert values, and those for sensitive and ephemeral values.

use crate::eval::error::EvalError;
use crate::eval::functions::arguments::{Arguments, Function};
use crate::eval::types::Type;
use crate::eval::value::{EvalResult, Value};

pub(super) const FUNCTIONS: &[Function] = &[
    ("ephemeralasnull", 1..=1, |args| Ok(args.values[0].clone())),
    ("issensitive", 1..=1, |_| Ok(Value::Bool(false))),
    ("nonsensitive", 1..=1, |args| Ok(args.values[0].clone())),
    ("sensitive", 1..=1, |_| {
        let name = "sensitive".to_owned();
        Err(EvalError::Sensitive { name })
    }),
    ("tobool", 1..=1, |args| args.values[0].convert(&Type::Bool)),
    ("tolist", 1..=1, |args| convert_to_collection(args, Type::List)),
    ("tomap", 1..=1, |args| convert_to_collection(args, Type::Map)),
    ("tonumber", 1..=1, |args| args.values[0].convert(&Type::Number)),
    ("toset", 1..=1, |args| convert_to_collection(args, Type::Set)),
    ("tostring", 1..=1, |args| args.values[0].convert(&Type::String)),
];

fn convert_to_collection(arguments: &Arguments<'_>, ty: fn(Box<Type>) -> Type) -> EvalResult {
    arguments.values[0].convert(&ty(Box::default()))
}
