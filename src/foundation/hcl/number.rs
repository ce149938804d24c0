//! Fixed-point numbers, with arithmetic only where the result is the same in all tools.
//!
//! The tools compute with binary numbers of 53, 64 or 512 bits, depending on where a number comes
//! from. This module therefore only computes with numbers that fit into 53 bits, and only if the
//! result fits too. Other numbers, such as `1.1`, can be compared and printed. Negative zero, which
//! the tools print with its sign, is always unknown.

use std::fmt;

/// The maximum number of decimal places.
const DECIMALS: u32 = 12;
/// The representation of 1.
const ONE: i128 = 10_i128.pow(DECIMALS);
/// The largest number, far below any overflow.
const MAX_MAGNITUDE: u128 = 10_u128.pow(37);
/// The maximum length of a number's text.
const MAX_LEN: usize = 100;

/// A fixed-point number, stored as a multiple of its last decimal place. The `checked_*` methods
/// return `None` if the result in the tools may be rounded or negative zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Number(i128);

impl Number {
    pub const ZERO: Self = Self(0);

    /// Parses a number. Returns `None` if the text is not a number or is too long.
    pub fn parse(text: &str) -> Option<Self> {
        if text.len() > MAX_LEN {
            return None;
        }

        let (digits, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (integer, fraction) = digits.split_once('.').unwrap_or((digits, ""));
        if fraction.starts_with(['+', '-']) {
            return None;
        }

        let digits: i128 = format!("{integer}{fraction}").parse().ok()?;
        let decimals = i64::try_from(fraction.len()).ok()?;
        let shift = i64::from(DECIMALS) + i64::from(exponent.parse::<i32>().ok()?) - decimals;
        let number = digits.checked_mul(10_i128.checked_pow(shift.try_into().ok()?)?)?;

        let is_minus_zero = number == 0 && text.starts_with('-');
        (!is_minus_zero && number.unsigned_abs() <= MAX_MAGNITUDE).then_some(Self(number))
    }

    /// The number as a multiple of 2⁻¹², if all versions of the tools store and print it exactly.
    fn to_binary(self) -> Option<i128> {
        let fives = 5_i128.pow(DECIMALS);
        let is_exact = self.0 % fives == 0 && self.to_string().len() <= 15;
        is_exact.then_some(self.0 / fives)
    }

    fn from_binary(parts: i128) -> Option<Self> {
        let number = Self(parts.checked_mul(5_i128.pow(DECIMALS))?);
        number.to_binary().map(|_| number)
    }

    /// The sum; `None` if the tools may round it or an operand, as they do with `0.1`.
    pub fn checked_add(self, other: Self) -> Option<Self> {
        Self::from_binary(self.to_binary()? + other.to_binary()?)
    }

    /// The difference; `None` if the tools may round it or an operand.
    pub fn checked_sub(self, other: Self) -> Option<Self> {
        Self::from_binary(self.to_binary()? - other.to_binary()?)
    }

    /// The product; `None` if the tools may round it or an operand, or would print `-0`.
    pub fn checked_mul(self, other: Self) -> Option<Self> {
        let product = self.to_binary()?.checked_mul(other.to_binary()?)?;
        Self::quotient(product, 1 << DECIMALS, self.0 < 0 || other.0 < 0)
    }

    /// Returns `None` if `other` is zero or the quotient is not exact.
    pub fn checked_div(self, other: Self) -> Option<Self> {
        let dividend = self.to_binary()?.checked_mul(1 << DECIMALS)?;
        Self::quotient(dividend, other.to_binary()?, other.0 < 0)
    }

    fn quotient(dividend: i128, divisor: i128, has_minus: bool) -> Option<Self> {
        let is_exact = dividend.checked_rem(divisor)? == 0;
        let is_minus_zero = dividend == 0 && has_minus;
        if !is_exact || is_minus_zero {
            return None;
        }

        Self::from_binary(dividend / divisor)
    }

    /// The remainder has the sign of `self`. Returns `None` if `other` is zero or the tools may
    /// round.
    pub fn checked_rem(self, other: Self) -> Option<Self> {
        let dividend = self.to_binary()?;
        // The tools multiply the quotient back, which must be exact too.
        let is_exact = dividend.unsigned_abs() < 1 << 53;
        if !is_exact {
            return None;
        }

        Self::from_binary(dividend.checked_rem(other.to_binary()?)?)
    }

    /// Returns `None` for zero, because the tools would print `-0`.
    pub fn checked_neg(self) -> Option<Self> {
        (self.0 != 0).then_some(Self(-self.0))
    }

    /// Rounds down to an integer: `-1.5` becomes `-2`.
    #[must_use]
    pub fn floor(self) -> Self {
        Self(self.0 - self.0.rem_euclid(ONE))
    }

    /// Rounds up to an integer: `-1.5` becomes `-1`.
    #[must_use]
    pub fn ceil(self) -> Self {
        Self(-Self(-self.0).floor().0)
    }

    /// The number without its sign. Cannot overflow.
    #[must_use]
    pub fn abs(self) -> Self {
        Self(self.0.abs())
    }

    /// The number with exactly `count` decimal places, or `None` if it has more.
    pub fn format_decimals(self, count: usize) -> Option<String> {
        let text = self.to_string();
        let (integer, fraction) = text.split_once('.').unwrap_or((&text, ""));
        if fraction.len() > count || count > MAX_LEN {
            return None;
        }

        let point = if count == 0 { "" } else { "." };
        Some(format!("{integer}{point}{fraction:0<count$}"))
    }

    /// The number as an integer, if it is one.
    pub fn as_integer(self) -> Option<i128> {
        (self.0 % ONE == 0).then_some(self.0 / ONE)
    }

    /// Returns `None` if the magnitude is above 10²⁵.
    pub fn from_integer(integer: i128) -> Option<Self> {
        let number = integer.checked_mul(ONE)?;
        (number.unsigned_abs() <= MAX_MAGNITUDE).then_some(Self(number))
    }
}

impl From<i32> for Number {
    fn from(integer: i32) -> Self {
        Self(i128::from(integer) * ONE)
    }
}

impl From<usize> for Number {
    fn from(count: usize) -> Self {
        Self(count as i128 * ONE)
    }
}

impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.0 < 0 { "-" } else { "" };
        let number = self.0.unsigned_abs();
        let integer = number / ONE.unsigned_abs();
        let rest = number % ONE.unsigned_abs();

        let text = format!("{sign}{integer}.{rest:012}");
        f.write_str(text.trim_end_matches('0').trim_end_matches('.'))
    }
}

/// Whether the tools may read a text as a number. They accept more forms than [`Number`], such as
/// `1p3`. Only the start of a long text is read.
pub fn may_be_number(text: &str) -> bool {
    let is_digit = |byte: u8| byte.is_ascii_digit();
    let is_part = |byte: u8| is_digit(byte) || b"+-.eEpP".contains(&byte);

    let start = text.bytes().take(MAX_LEN);
    if start.clone().all(is_part) && start.clone().any(is_digit) {
        return true;
    }

    text.len() <= MAX_LEN && ["inf", "Inf"].contains(&text.trim_start_matches(['+', '-']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_parsed_and_printed_like_the_tools() {
        for (text, expected) in [
            ("1", Some("1")),
            ("1.50", Some("1.5")),
            ("-0.05", Some("-0.05")),
            ("1.0", Some("1")),
            ("1e3", Some("1000")),
            (".5", Some("0.5")),
            ("1.", Some("1")),
            ("+1", Some("1")),
            ("0x10", None),
            (" 1", None),
            ("1_0", None),
            ("", None),
            ("-", None),
            (".-1", None),
            ("-0.0", None),
            ("1.0000000000001", None),
            ("1e999999999", None),
            ("100000000000000000000000000", None),
        ] {
            let number = Number::parse(text).map(|number| number.to_string());
            assert_eq!(number.as_deref(), expected, "{text}");
        }
    }

    #[test]
    fn inexact_results_are_unknown() {
        let number = |text| Number::parse(text).unwrap();
        let large = "999999999999998";

        for (compute, left, right, expected) in [
            (Number::checked_add as fn(_, _) -> _, "0.5", "0.25", Some("0.75")),
            (Number::checked_add, "0.1", "0.2", None),
            (Number::checked_add, large, "1", Some("999999999999999")),
            (Number::checked_add, large, "2", None),
            (Number::checked_sub, "1", "1.5", Some("-0.5")),
            (Number::checked_mul, "1.5", "1.5", Some("2.25")),
            (Number::checked_mul, "1.1", "10", None),
            (Number::checked_mul, "0", "-1", None),
            (Number::checked_div, "10", "4", Some("2.5")),
            (Number::checked_div, "1", "3", None),
            (Number::checked_div, "1", "5", None),
            (Number::checked_div, "1", "0", None),
            (Number::checked_div, "0", "-1", None),
            (Number::checked_rem, "-7", "3", Some("-1")),
            (Number::checked_rem, "7.5", "2", Some("1.5")),
            (Number::checked_rem, "1", "0", None),
            (Number::checked_rem, "1000", "0.3", None),
        ] {
            let result = compute(number(left), number(right));
            assert_eq!(result, expected.map(number), "{left}, {right}");
        }

        assert_eq!(number("0").checked_neg(), None);
    }
}
