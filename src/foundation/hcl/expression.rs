//! The syntax tree of expressions.

/// A parsed expression. Parentheses and source positions are not kept.
#[derive(Debug, Clone, PartialEq)]
pub enum Expression {
    /// The keyword `null`.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A number as written.
    Number(Box<str>),
    /// A quoted template or a heredoc. Without interpolations, it has at most one part, which is a
    /// literal.
    Template(Vec<TemplatePart>),
    /// `[a, b]`.
    List(Vec<Expression>),
    /// `{ key = value }`. A bare name as a key is a literal template.
    Object(Vec<(Expression, Expression)>),
    /// `[for v in list : …]` or `{for k, v in map : … => …}`.
    For(Box<ForExpression>),
    /// A bare name, e.g. `var` in `var.region`.
    Name(Box<str>),
    /// `operand.name` or `operand.0`.
    Attribute(Box<Expression>, Box<str>),
    /// `operand[key]`.
    Index(Box<Expression>, Box<Expression>),
    /// `operand[*]` or `operand.*`, with the rest applied to each element.
    Splat(Box<Splat>),
    /// `name(arguments)`.
    Call(FunctionCall),
    /// `condition ? then : otherwise`.
    Conditional(Box<Conditional>),
    /// `!a` or `-a`.
    Unary(UnaryOperator, Box<Expression>),
    /// An operator with its left and right operands, e.g. `a + b`.
    Binary(BinaryOperator, Box<(Expression, Expression)>),
}

impl Expression {
    /// The expression itself, and all expressions in it at any depth.
    pub fn descendants(&self) -> impl Iterator<Item = &Self> {
        let mut pending = vec![self];
        std::iter::from_fn(move || {
            let next = pending.pop()?;
            next.push_operands(&mut pending);
            Some(next)
        })
    }

    fn push_operands<'e>(&'e self, operands: &mut Vec<&'e Self>) {
        match self {
            Self::Null | Self::Bool(_) | Self::Number(_) | Self::Name(_) => {}
            Self::Template(parts) => TemplatePart::push_operands(parts, operands),
            Self::List(items) => operands.extend(items),
            Self::Object(members) => {
                operands.extend(members.iter().flat_map(|(key, value)| [key, value]));
            }
            Self::For(each) => {
                operands.extend([&each.collection, &each.value]);
                operands.extend(each.key.iter().chain(&each.condition));
            }
            Self::Attribute(operand, _) | Self::Unary(_, operand) => operands.push(operand),
            Self::Index(operand, key) => operands.extend([&**operand, key]),
            Self::Splat(splat) => operands.extend([&splat.source, &splat.each]),
            Self::Call(call) => operands.extend(&call.arguments),
            Self::Conditional(choice) => {
                operands.extend([&choice.condition, &choice.then, &choice.otherwise]);
            }
            Self::Binary(_, pair) => operands.extend([&pair.0, &pair.1]),
        }
    }
}

impl TemplatePart {
    fn push_operands<'e>(parts: &'e [Self], operands: &mut Vec<&'e Expression>) {
        for part in parts {
            match part {
                Self::Literal(_) => {}
                Self::Interpolation(expression) => operands.push(expression),
                Self::If { condition, then, otherwise } => {
                    operands.push(condition);
                    Self::push_operands(then, operands);
                    Self::push_operands(otherwise, operands);
                }
                Self::For { collection, body, .. } => {
                    operands.push(collection);
                    Self::push_operands(body, operands);
                }
            }
        }
    }
}

/// A part of a template. Strip markers (`${~`) have already been applied to the adjacent literals.
#[derive(Debug, Clone, PartialEq)]
pub enum TemplatePart {
    /// Text with its escapes replaced.
    Literal(Box<str>),
    /// `${ expression }`.
    Interpolation(Expression),
    /// `%{ if condition }…%{ else }…%{ endif }`.
    If {
        /// The expression after `if`.
        condition: Expression,
        /// The parts up to `else` or `endif`.
        then: Vec<TemplatePart>,
        /// The parts after `else`; empty if there is none.
        otherwise: Vec<TemplatePart>,
    },
    /// `%{ for key, value in items }…%{ endfor }`.
    For {
        /// The name of each key or index.
        key: Option<Box<str>>,
        /// The name of each value.
        value: Box<str>,
        /// The expression after `in`.
        collection: Expression,
        /// The parts up to `endfor`, which are repeated for each element.
        body: Vec<TemplatePart>,
    },
}

/// `[for k, v in collection : value if condition]`, or the same in braces with `key => value`.
#[derive(Debug, Clone, PartialEq)]
pub struct ForExpression {
    /// The name of each key or index.
    pub key_name: Option<Box<str>>,
    pub value_name: Box<str>,
    pub collection: Expression,
    /// The key of each member, if the result is an object.
    pub key: Option<Expression>,
    /// The value of each member or element.
    pub value: Expression,
    /// Whether members with the same key are grouped into lists: `value...`.
    pub is_grouped: bool,
    /// The expression after `if`, which filters the elements.
    pub condition: Option<Expression>,
}

/// A splat. `each` is applied to every element of `source`, to which it refers as an
/// [`Expression::Name`] with the name `*`.
#[derive(Debug, Clone, PartialEq)]
pub struct Splat {
    pub source: Expression,
    pub each: Expression,
}

/// `name(arguments)`.
#[derive(Debug, Clone, PartialEq)]
pub struct FunctionCall {
    /// The name, which may have a namespace, e.g. `core::upper_bound`.
    pub name: Box<str>,
    pub arguments: Vec<Expression>,
    /// Whether the last argument is a list of further arguments: `f(list...)`.
    pub expands_last: bool,
}

/// `condition ? then : otherwise`.
#[derive(Debug, Clone, PartialEq)]
pub struct Conditional {
    pub condition: Expression,
    pub then: Expression,
    pub otherwise: Expression,
}

/// A prefix operator (HCL native syntax, "Operations").
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnaryOperator {
    /// `!`
    Not,
    /// `-`
    Negate,
}

/// An infix operator (HCL native syntax, "Operations").
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BinaryOperator {
    /// `||`
    Or,
    /// `&&`
    And,
    /// `==`
    Equal,
    /// `!=`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
    /// `+`
    Add,
    /// `-`
    Subtract,
    /// `*`
    Multiply,
    /// `/`
    Divide,
    /// `%`
    Remainder,
}
