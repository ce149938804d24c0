//! Expressions that are kept as text until they are needed, because they take much more memory when
//! they are parsed.

use std::sync::Arc;

use provender_foundation::hcl::{Expression, TemplatePart, parse_expression, parse_template};
use provender_foundation::json::JsonTree;

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::{EvalError, ValueRestriction};

/// The factor by which a parsed expression exceeds its text in memory and time.
const PARSE_COST_FACTOR: usize = 4;

/// An expression that has not been parsed yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ExpressionText {
    Native(Arc<str>),
    Json(Arc<str>, JsonStringMode),
    /// An expression from outside the repository. Evaluating it fails with `reason`, so that its
    /// value cannot leak.
    External {
        reason: Box<ValueRestriction>,
        text: Box<Self>,
    },
    /// An expression in a file that a Terragrunt unit contains or generates, when the unit's source
    /// is outside the repository.
    Unit(Box<Self>),
    /// An expression that Terragrunt generates from a value that cannot be computed.
    Unknown(Box<EvalError>),
}

/// How strings in the JSON syntax are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JsonStringMode {
    Literal,
    Templates,
}

impl ExpressionText {
    /// Hides the value of an expression from outside the repository.
    pub(crate) fn into_external(self, reason: ValueRestriction) -> Self {
        Self::External { reason: Box::new(reason), text: Box::new(self) }
    }

    /// The expression as a Terragrunt unit's files see it. An expression from the unit's source
    /// then fails to evaluate.
    pub(super) fn seen_from_unit(&self) -> Self {
        if self.is_from_unit() {
            return self.clone();
        }
        self.clone().into_external(ValueRestriction::UnitSource)
    }

    pub(crate) fn is_from_unit(&self) -> bool {
        matches!(self, Self::Unit(_))
    }

    /// Reads the expression as the type of a variable. In the JSON syntax, a type is a string.
    pub(crate) fn into_type(self) -> Self {
        match &self {
            Self::Native(_) | Self::Unknown(_) => self,
            Self::Json(text, _) => {
                let code = serde_json::from_str::<String>(text);
                code.map_or(self, |code| Self::Native(code.into()))
            }
            Self::Unit(text) => Self::Unit(Box::new(text.clone().into_type())),
            // A type from outside the repository is safe to read unless it uses `optional`, whose
            // defaults are values.
            Self::External { text, .. } => {
                if let Self::Native(code) = text.clone().into_type()
                    && !code.contains("optional")
                {
                    return Self::Native(code);
                }
                self
            }
        }
    }

    /// Whether this is a JSON string that contains an interpolation or a template directive.
    pub(super) fn is_json_template(&self) -> bool {
        if let Self::Unit(text) = self {
            return text.is_json_template();
        }

        let Self::Json(text, JsonStringMode::Templates) = self else {
            return false;
        };
        serde_json::from_str::<String>(text)
            .is_ok_and(|string| string.contains("${") || string.contains("%{"))
    }

    pub(crate) fn parse(&self, limit: &CostLimit) -> Result<Expression, EvalError> {
        let charge = |text: &str| limit.charge(text.len().saturating_mul(PARSE_COST_FACTOR));
        match self {
            Self::Native(text) => {
                charge(text)?;
                parse_expression(text).map_err(|error| {
                    EvalError::invalid(format!("the expression is invalid: {error}"))
                })
            }
            Self::Json(text, strings) => {
                charge(text)?;
                let tree = JsonTree::parse(text.as_bytes())
                    .map_err(|_| EvalError::invalid("the expression is invalid"))?;
                strings.expression(tree)
            }
            Self::Unit(text) => text.parse(limit),
            Self::Unknown(reason) => Err((**reason).clone()),
            Self::External { reason, .. } => Err(EvalError::Restricted((**reason).clone())),
        }
    }
}

impl JsonStringMode {
    fn expression(self, tree: JsonTree) -> Result<Expression, EvalError> {
        Ok(match tree {
            JsonTree::Literal(literal) => match &*literal {
                "null" => Expression::Null,
                "true" => Expression::Bool(true),
                "false" => Expression::Bool(false),
                number => Expression::Number(number.into()),
            },
            JsonTree::String(text) => self.text(text)?,
            JsonTree::List(items) => {
                let items = items.into_iter().map(|item| self.expression(item));
                Expression::List(items.collect::<Result<_, _>>()?)
            }
            JsonTree::Object(members) => {
                let members = members.into_iter();
                let members =
                    members.map(|(key, value)| Ok((self.text(key)?, self.expression(value)?)));
                Expression::Object(members.collect::<Result<_, EvalError>>()?)
            }
        })
    }

    fn text(self, text: String) -> Result<Expression, EvalError> {
        match self {
            Self::Literal => {
                let text = TemplatePart::Literal(text.into());
                Ok(Expression::Template(vec![text]))
            }
            Self::Templates => {
                parse_template(&text).map_err(|_| EvalError::invalid("a template is invalid"))
            }
        }
    }
}
