//! Functions that convert values, and those for sensitive and ephemeral values.

use crate::eval::error::EvalError;
use crate::eval::functions::arguments::Function;
use crate::eval::types::Type;
use crate::eval::value::Value;

pub(super) const FUNCTIONS: &[Function] = &[
    ("ephemeralasnull", 1..=1, |args| Ok(args.values[0].clone())),
    ("issensitive", 1..=1, |_| Ok(Value::Bool(false))),
    ("nonsensitive", 1..=1, |args| Ok(args.values[0].clone())),
    ("sensitive", 1..=1, |_| {
        let name = "sensitive".to_owned();
        Err(EvalError::Sensitive { name })
    }),
    ("tobool", 1..=1, |args| args.values[0].convert(&Type::Bool)),
    ("tolist", 1..=1, |args| args.values[0].convert(&Type::List(Box::default()))),
    ("tomap", 1..=1, |args| args.values[0].convert(&Type::Map(Box::default()))),
    ("tonumber", 1..=1, |args| args.values[0].convert(&Type::Number)),
    ("toset", 1..=1, |args| args.values[0].convert(&Type::Set(Box::default()))),
    ("tostring", 1..=1, |args| args.values[0].convert(&Type::String)),
];
