//! Functions on sets, and on lists that are treated as sets.

use std::collections::BTreeSet;

use crate::eval::functions::arguments::{Arguments, Function, VARIADIC};
use crate::eval::functions::collections::unified_items;
use crate::eval::types::Type;
use crate::eval::value::{EvalResult, SequenceKind, Value};

pub(super) const FUNCTIONS: &[Function] = &[
    ("setintersection", 1..=VARIADIC, |args| {
        combine_sets(args, |all, next| all.retain(|item| next.contains(item)))
    }),
    ("setproduct", 2..=VARIADIC, product),
    ("setsubtract", 2..=2, |args| {
        combine_sets(args, |all, next| all.retain(|item| !next.contains(item)))
    }),
    ("setunion", 1..=VARIADIC, |args| {
        combine_sets(args, |all, next| all.extend(next.iter().cloned()))
    }),
];

fn combine_sets(
    arguments: &Arguments<'_>,
    combine: fn(&mut BTreeSet<Value>, &BTreeSet<Value>),
) -> EvalResult {
    let any_set = Type::Set(Box::default());
    let sets = (0..arguments.values.len()).map(|index| arguments.value(index)?.convert(&any_set));
    let sets = sets.collect::<Result<Vec<_>, _>>()?;

    // The tools convert sets of different types before they compare items.
    Type::unify(&sets.iter().map(Type::for_value).collect::<Vec<_>>())?;

    let mut sets = sets.iter().map(|set| {
        let items = set.as_sequence().map_or(&[][..], |(_, items)| items);
        items.iter().cloned().collect::<BTreeSet<_>>()
    });
    let mut all = sets.next().unwrap_or_default();
    for set in sets {
        combine(&mut all, &set);
    }

    Value::set(all)
}

/// All combinations of one item from each argument. The result is a set if the arguments are sets.
fn product(arguments: &Arguments<'_>) -> EvalResult {
    let mut rows: Vec<Vec<Value>> = vec![Vec::new()];
    for index in 0..arguments.values.len() {
        let items = unified_items(arguments, index)?;
        let count = rows.len().saturating_mul(items.len());
        let cells = count.saturating_mul(index + 1);
        let bytes = cells.saturating_mul(size_of::<Value>());
        arguments.limit.charge(bytes)?;

        let longer = |row: &Vec<Value>, item: &Value| {
            let mut row = row.clone();
            row.push(item.clone());
            row
        };
        let next = rows.iter().flat_map(|row| items.iter().map(move |item| longer(row, item)));
        rows = next.collect();
    }

    let is_set = |value: &Value| matches!(value, Value::Sequence(SequenceKind::Set, _));
    let rows = rows.into_iter().map(Value::tuple);
    if arguments.values.iter().any(is_set) {
        return Value::set(rows);
    }
    Ok(Value::list(rows))
}
