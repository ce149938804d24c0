//! Parses type constraints such as `list(object({ a = optional(string, "x") }))`.

use std::sync::Arc;

use provender_foundation::hcl::{Expression, FunctionCall, TemplatePart};

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::evaluator::evaluate_constant;
use crate::eval::types::{AttributeType, Type};
use crate::eval::value::Value;

/// The maximum nesting of types.
const MAX_DEPTH: usize = 50;

/// Parses a type constraint, and evaluates the defaults of its optional attributes.
pub(super) fn parse_type(expression: &Expression, limit: &CostLimit) -> Result<Type, EvalError> {
    parse(expression, Some(limit), 0)
}

/// Like [`parse_type`], with null for every default, so that none can fail.
pub(super) fn parse_type_without_defaults(expression: &Expression) -> Result<Type, EvalError> {
    parse(expression, None, 0)
}

fn parse(
    expression: &Expression,
    limit: Option<&CostLimit>,
    depth: usize,
) -> Result<Type, EvalError> {
    if depth > MAX_DEPTH {
        return Err(EvalError::TooLarge);
    }

    if let Expression::Name(name) = expression {
        return match &**name {
            "any" => Ok(Type::Any),
            "bool" => Ok(Type::Bool),
            "number" => Ok(Type::Number),
            "string" => Ok(Type::String),
            // Deprecated short forms, which allow elements of any type.
            "list" => Ok(Type::List(Box::default())),
            "map" => Ok(Type::Map(Box::default())),
            "set" => Ok(Type::Set(Box::default())),
            _ => Err(not_a_type()),
        };
    }

    let Expression::Call(FunctionCall { name, arguments, .. }) = expression else {
        return Err(not_a_type());
    };
    match (&**name, &arguments[..]) {
        ("list", [inner]) => Ok(Type::List(Box::new(parse(inner, limit, depth + 1)?))),
        ("set", [inner]) => Ok(Type::Set(Box::new(parse(inner, limit, depth + 1)?))),
        ("map", [inner]) => Ok(Type::Map(Box::new(parse(inner, limit, depth + 1)?))),
        ("tuple", [Expression::List(items)]) => {
            let items = items.iter().map(|item| parse(item, limit, depth + 1));
            Ok(Type::Tuple(items.collect::<Result<_, _>>()?))
        }
        ("object", [Expression::Object(attributes)]) => {
            let attributes =
                attributes.iter().map(|(name, inner)| attribute(name, inner, limit, depth + 1));
            Ok(Type::Object(attributes.collect::<Result<_, _>>()?))
        }
        _ => Err(not_a_type()),
    }
}

fn attribute(
    name: &Expression,
    ty: &Expression,
    limit: Option<&CostLimit>,
    depth: usize,
) -> Result<(Arc<str>, AttributeType), EvalError> {
    let name = literal(name).ok_or_else(not_a_type)?.into();
    let optional = if let Expression::Call(call) = ty {
        Some(call).filter(|call| &*call.name == "optional")
    } else {
        None
    };

    let (ty, default) = match optional.map(|call| &call.arguments[..]) {
        None => (ty, None),
        Some([ty]) => (ty, Some(&Expression::Null)),
        Some([ty, default]) => (ty, Some(default)),
        Some(_) => return Err(not_a_type()),
    };
    let ty = parse(ty, limit, depth)?;

    // Convert the default here, once, since thousands of objects may share it.
    let default = match (default, limit) {
        (Some(default), Some(limit)) => {
            Some(evaluate_constant(default, limit)?.convert_with_limit(&ty, limit)?)
        }
        (Some(_), None) => Some(Value::Null),
        (None, _) => None,
    };
    Ok((name, AttributeType { ty, default }))
}

/// The text of a template without interpolations.
fn literal(expression: &Expression) -> Option<&str> {
    let Expression::Template(parts) = expression else {
        return None;
    };
    match &parts[..] {
        [TemplatePart::Literal(text)] => Some(text),
        _ => None,
    }
}

fn not_a_type() -> EvalError {
    EvalError::invalid("the type of a variable is invalid")
}
