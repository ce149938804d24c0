//! Evaluates constant expressions and classifies all others. Configurations, lock files and the
//! project file all use it.

use crate::hcl::MAX_HCL_BYTES;
use crate::hcl::expression::{Expression, TemplatePart, UnaryOperator};
use crate::hcl::lexer::SyntaxError;
use crate::hcl::number::Number;

/// The maximum depth at which lists and objects in an argument are read.
pub const MAX_VALUE_DEPTH: usize = 32;

/// A value as far as it is known without evaluating anything but constants.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Constant {
    Null,
    Bool(bool),
    /// A number as the tools print it.
    Number(String),
    String(String),
    List(Vec<Constant>),
    /// Keys and values in the order in which they were written. If a key is not a constant, the
    /// whole object is dynamic.
    Object(Vec<(String, Constant)>),
    /// A reference such as `aws.west`: its names, without indexes.
    Reference(Vec<String>),
    /// Anything that needs evaluation.
    Dynamic,
}

impl Constant {
    /// Evaluates `expression` as far as it is constant.
    pub fn evaluate(expression: &Expression) -> Self {
        evaluate_at(expression, 0)
    }

    /// Evaluates a string in the JSON syntax as a template.
    pub fn from_template(text: &str) -> Self {
        evaluate_text(text, crate::hcl::parser::parse_template)
    }

    /// A reference written as a string in the JSON syntax, e.g. `"aws.west"`.
    pub fn from_reference(text: &str) -> Self {
        evaluate_text(text, crate::hcl::parser::parse_expression)
    }

    /// A constant as a string, converted as the tools do.
    pub fn to_text(&self) -> Option<String> {
        match self {
            Self::String(text) | Self::Number(text) => Some(text.clone()),
            Self::Bool(value) => Some(value.to_string()),
            Self::Null | Self::List(_) | Self::Object(_) | Self::Reference(_) | Self::Dynamic => {
                None
            }
        }
    }

    /// The names in a reference to a provider, which may be a string. Here, keywords such as `true`
    /// are names too.
    pub fn reference_names(&self) -> Option<Vec<String>> {
        match self {
            Self::Reference(names) => Some(names.clone()),
            Self::String(text) => Some(text.split('.').map(str::to_owned).collect()),
            Self::Null => Some(vec!["null".to_owned()]),
            Self::Bool(value) => Some(vec![value.to_string()]),
            Self::Number(_) | Self::List(_) | Self::Object(_) | Self::Dynamic => None,
        }
    }

    /// The value if it is a boolean. Strings are not converted.
    pub fn as_bool(&self) -> Option<bool> {
        if let Self::Bool(value) = self { Some(*value) } else { None }
    }
}

/// Parses and evaluates a string from a JSON file. The string's length is checked here, because the
/// file may be larger than the limit for one expression.
fn evaluate_text(text: &str, parse: fn(&str) -> Result<Expression, SyntaxError>) -> Constant {
    if text.len() as u64 > MAX_HCL_BYTES {
        return Constant::Dynamic;
    }
    parse(text).map_or(Constant::Dynamic, |expression| Constant::evaluate(&expression))
}

fn evaluate_at(expression: &Expression, depth: usize) -> Constant {
    if depth > MAX_VALUE_DEPTH {
        return Constant::Dynamic;
    }

    match expression {
        Expression::Null => Constant::Null,
        Expression::Bool(value) => Constant::Bool(*value),
        Expression::Number(text) => number(Number::parse(text)),
        Expression::Unary(UnaryOperator::Negate, operand) => {
            let Expression::Number(text) = &**operand else {
                return Constant::Dynamic;
            };
            number(Number::parse(text).and_then(Number::checked_neg))
        }
        Expression::Template(parts) => match &parts[..] {
            [TemplatePart::Interpolation(only)] => evaluate_at(only, depth + 1),
            parts => template_text(parts, depth).map_or(Constant::Dynamic, Constant::String),
        },
        Expression::List(items) => {
            let items = items.iter().map(|item| evaluate_at(item, depth + 1));
            Constant::List(items.collect())
        }
        Expression::Object(members) => members
            .iter()
            .map(|(key, value)| {
                let key = evaluate_at(key, depth + 1).to_text()?;
                Some((key, evaluate_at(value, depth + 1)))
            })
            .collect::<Option<Vec<_>>>()
            .map_or(Constant::Dynamic, Constant::Object),
        Expression::Name(_) | Expression::Attribute(..) | Expression::Index(..) => {
            traversal_names(expression).map_or(Constant::Dynamic, Constant::Reference)
        }
        Expression::For(_)
        | Expression::Splat(_)
        | Expression::Call(_)
        | Expression::Conditional(_)
        | Expression::Unary(..)
        | Expression::Binary(..) => Constant::Dynamic,
    }
}

/// The text of a template, unless it has conditions or loops, which could take much longer to
/// evaluate than to read.
fn template_text(parts: &[TemplatePart], depth: usize) -> Option<String> {
    let text = |part: &TemplatePart| match part {
        TemplatePart::Literal(text) => Some(text.to_string()),
        TemplatePart::Interpolation(expression) => evaluate_at(expression, depth + 1).to_text(),
        TemplatePart::If { .. } | TemplatePart::For { .. } => None,
    };
    parts.iter().map(text).collect()
}

/// Converts a parsed number to a constant. `None`, a number that the tools may print differently,
/// becomes `Dynamic`.
fn number(number: Option<Number>) -> Constant {
    number.map_or(Constant::Dynamic, |number| Constant::Number(number.to_string()))
}

/// The names in a reference, without indexes. The first name may be a word that is a constant
/// elsewhere.
fn traversal_names(mut reference: &Expression) -> Option<Vec<String>> {
    let mut names = Vec::new();
    loop {
        if let Expression::Index(inner, _) = reference {
            reference = inner;
        } else if let Expression::Attribute(inner, name) = reference {
            if !name.starts_with(|c: char| c.is_ascii_digit()) {
                names.push(name.to_string());
            }
            reference = inner;
        } else {
            break;
        }
    }

    names.push(root_name(reference)?);
    names.reverse();
    Some(names)
}

fn root_name(expression: &Expression) -> Option<String> {
    if let Expression::Name(name) = expression {
        return Some(name.to_string());
    }

    if let Expression::Bool(value) = expression {
        return Some(value.to_string());
    }
    (*expression == Expression::Null).then(|| "null".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn constants_are_evaluated_and_other_expressions_classified() {
        let text = |text: &str| Constant::String(text.to_owned());
        let number = |text: &str| Constant::Number(text.to_owned());
        let reference = |names: &[&str]| {
            Constant::Reference(names.iter().map(|name| (*name).to_owned()).collect())
        };

        for (input, expected) in [
            (r#""./${"a"}""#, text("./a")),
            (r#""a$${b}${1}${true}""#, text("a${b}1true")),
            ("<<EOT\n./a\nEOT\n", text("./a\n")),
            ("(\"a\")", text("a")),
            (r#"" ${~ "a" ~} ""#, text("a")),
            ("1.0", number("1")),
            ("5.10", number("5.1")),
            ("-3", number("-3")),
            ("aws.by[each.key].west", reference(&["aws", "by", "west"])),
            ("null.west", reference(&["null", "west"])),
            (r#"["a", null]"#, Constant::List(vec![text("a"), Constant::Null])),
            (r#"{ "k" : 1 }"#, Constant::Object(vec![("k".to_owned(), number("1"))])),
            ("{ (var.k) = 1 }", Constant::Dynamic),
            (r#""${var.a}/x""#, Constant::Dynamic),
            (r#"join("/", ["."])"#, Constant::Dynamic),
            (r#""${join("/", ["."])}""#, Constant::Dynamic),
            (r#""%{ for a in [1] }a%{ endfor }""#, Constant::Dynamic),
            ("foo().bar", Constant::Dynamic),
        ] {
            let expression = crate::hcl::parser::parse_expression(input).unwrap();
            assert_eq!(Constant::evaluate(&expression), expected, "{input}");
        }
    }
}
