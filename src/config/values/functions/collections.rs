//! Functions on lists, maps and objects.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::arguments::{Arguments, Outcome, mismatch};
use super::table::{ANY, Function};
use super::texts::texts_of;
use crate::config::values::evaluation::ROUNDED;
use crate::config::values::problem::ValueProblem;
use crate::config::values::types::Type;
use crate::config::values::value::{Mapping, Members, Sequence, Value};
use crate::document::hcl::Number;

pub(super) const FUNCTIONS: &[Function] = &[
    ("alltrue", 1..=1, |it| Ok(bools(it)?.iter().all(|item| *item == Value::Bool(true)).into())),
    ("anytrue", 1..=1, |it| Ok(bools(it)?.contains(&Value::Bool(true)).into())),
    ("chunklist", 2..=2, chunklist),
    ("coalesce", 1..=ANY, coalesce),
    ("coalescelist", 1..=ANY, |it| {
        if it.all.iter().any(|list| matches!(list, Value::NullOf(_))) {
            return Err(ValueProblem::ToolOnly("`coalescelist` with null"));
        }
        let lists = (0..it.all.len()).map(|at| in_order(it, at));
        let lists = lists.collect::<Result<Vec<_>, _>>()?;
        let first = lists.iter().position(|it| !it.is_empty());
        let first = first.ok_or_else(|| ValueProblem::invalid("all lists are empty"))?;
        Ok(it.all[first].clone())
    }),
    ("compact", 1..=1, |it| {
        let is_kept = |item: &&Value| !item.is_null() && **item != Value::from("");
        let kept: Vec<Value> = it.items(0)?.iter().filter(is_kept).cloned().collect();
        texts_of(&kept, Sequence::List)
    }),
    ("concat", 1..=ANY, concat),
    ("contains", 2..=2, |it| Ok(position(it, it.items(0)?)?.is_some().into())),
    ("distinct", 1..=1, |it| {
        let mut seen = std::collections::BTreeSet::new();
        let list = alike(it, 0)?;
        Ok(Value::list(list.into_iter().filter(|item| seen.insert(item.clone()))))
    }),
    ("element", 2..=2, element),
    ("flatten", 1..=1, |it| {
        let mut flat = Vec::new();
        flatten(it.items(0)?, &mut flat);
        Ok(Value::tuple(flat))
    }),
    ("index", 2..=2, |it| {
        let at = position(it, in_order(it, 0)?)?
            .ok_or_else(|| ValueProblem::invalid("the item is not in the list"))?;
        Ok(Value::number(at))
    }),
    ("keys", 1..=1, |it| {
        let (kind, members) = it.mapping(0)?;
        let keys = members.keys().map(|key| Value::Text(key.clone()));
        Ok(Value::sequence(of_parts(kind)?, keys))
    }),
    ("length", 1..=1, |it| {
        let length = match it.value(0)? {
            Value::Text(_) => it.plain_text(0)?.len(),
            Value::Items(_, items) => items.len(),
            Value::Members(_, members) => members.len(),
            value @ (Value::Null | Value::NullOf(_) | Value::Bool(_) | Value::Number(_)) => {
                return Err(mismatch(value, "a list, map or string"));
            }
        };
        Ok(Value::number(length))
    }),
    ("lookup", 2..=3, lookup),
    ("merge", 0..=ANY, merge),
    ("one", 1..=1, |it| match it.items(0)? {
        [] if it.sequence(0)?.0 == Sequence::Tuple => Ok(Value::Null),
        [] => Ok(Value::NullOf(Type::Unknown)),
        [item] => Ok(item.clone()),
        _ => Err(ValueProblem::invalid("there is more than one item")),
    }),
    ("range", 1..=3, range),
    ("reverse", 1..=1, |it| {
        let (kind, items) = it.sequence(0)?;
        let items = items.iter().rev().cloned();
        Ok(Value::sequence(kind.in_order(), items))
    }),
    ("slice", 3..=3, |it| {
        let bound = |at| usize::try_from(it.integer(at)?).map_err(|_| out_of_range());
        let kind = it.sequence(0)?.0;
        let items = in_order(it, 0)?;
        let part = items.get(bound(1)?..bound(2)?);
        let part = part.ok_or_else(out_of_range)?.iter().cloned();
        Ok(Value::sequence(kind.in_order(), part))
    }),
    ("sort", 1..=1, |it| {
        let Value::Items(_, items) = texts_of(it.items(0)?, Sequence::List)? else {
            return Err(out_of_range());
        };
        let mut items = items.to_vec();
        items.sort();
        Ok(Value::list(items))
    }),
    ("transpose", 1..=1, transpose),
    ("values", 1..=1, |it| {
        let (kind, members) = it.mapping(0)?;
        Ok(Value::sequence(of_parts(kind)?, members.values().cloned()))
    }),
    ("zipmap", 2..=2, zipmap),
];

/// The position of the second argument among `items`.
fn position(arguments: &Arguments<'_>, items: &[Value]) -> Result<Option<usize>, ValueProblem> {
    let wanted = arguments.value(1)?;
    for (at, item) in items.iter().enumerate() {
        arguments.budget.charge(wanted.size().bytes)?;
        if item.equals(wanted)? {
            return Ok(Some(at));
        }
    }
    Ok(None)
}

fn out_of_range() -> ValueProblem {
    ValueProblem::invalid("the index is out of range")
}

/// The kind of sequence that the keys or values of a map or object form.
fn of_parts(kind: Mapping) -> Result<Sequence, ValueProblem> {
    match kind {
        Mapping::Map => Ok(Sequence::List),
        Mapping::Object => Ok(Sequence::Tuple),
        Mapping::Unclear => Err(ValueProblem::ToolOnly("a merge with an empty map")),
    }
}

/// The items of a list or tuple.
fn in_order<'a>(arguments: &'a Arguments<'_>, at: usize) -> Result<&'a [Value], ValueProblem> {
    match arguments.sequence(at)? {
        (Sequence::List | Sequence::Tuple, items) => Ok(items),
        (Sequence::Set, _) => Err(mismatch(arguments.value(at)?, "a list")),
    }
}

/// The items of a list of bools, which may contain null.
fn bools(arguments: &Arguments<'_>) -> Result<Vec<Value>, ValueProblem> {
    let items = arguments.items(0)?.iter();
    items.map(|item| item.convert(&Type::Bool)).collect()
}

/// The items of a list, converted to a common type.
pub(super) fn alike(arguments: &Arguments<'_>, at: usize) -> Result<Vec<Value>, ValueProblem> {
    let list = arguments.value(at)?.convert(&Type::List(Box::default()))?;
    let items = list.as_sequence().map(|(_, items)| items.to_vec());
    items.ok_or_else(|| mismatch(&list, "a list"))
}

fn chunklist(arguments: &Arguments<'_>) -> Outcome {
    let items = alike(arguments, 0)?;
    let size = usize::try_from(arguments.integer(1)?);
    let size = size.map_err(|_| ValueProblem::invalid("the size is negative"))?;
    // Size zero means a single chunk.
    let size = if size == 0 { items.len().max(1) } else { size };
    let chunks = items.chunks(size).map(|chunk| Value::list(chunk.to_vec()));
    Ok(Value::list(chunks))
}

/// The first argument that is neither null nor empty.
fn coalesce(arguments: &Arguments<'_>) -> Outcome {
    let types: Vec<Type> = arguments.all.iter().map(Type::of).collect();
    let common = Type::common(&types)?;
    for value in arguments.all {
        let value = value.convert(&common)?;
        if !value.is_null() && value != Value::from("") {
            return Ok(value);
        }
    }
    Err(ValueProblem::invalid("all arguments are null or empty"))
}

fn concat(arguments: &Arguments<'_>) -> Outcome {
    let mut all = Vec::new();
    for at in 0..arguments.all.len() {
        all.extend_from_slice(in_order(arguments, at)?);
    }
    let is_list = |value: &Value| matches!(value, Value::Items(Sequence::List, _));
    let all = Value::tuple(all);
    if !arguments.all.iter().all(is_list) {
        return Ok(all);
    }
    // Empty lists count, too.
    let types: Vec<Type> = arguments.all.iter().map(Type::of).collect();
    match Type::common(&types).and_then(|common| all.convert(&common)) {
        Err(problem) if problem.is_invalid() => Ok(all),
        list => list,
    }
}

/// An index beyond the end starts again at the beginning.
fn element(arguments: &Arguments<'_>) -> Outcome {
    let items = in_order(arguments, 0)?;
    if arguments.integer(1)? < 0 {
        // Older versions of the tools refuse it.
        return Err(ValueProblem::ToolOnly("an element with a negative index"));
    }
    let count = i64::try_from(items.len()).unwrap_or(i64::MAX);
    let at = arguments.integer(1)?.checked_rem_euclid(count);
    let at = at.and_then(|at| usize::try_from(at).ok());
    let item = at.and_then(|at| items.get(at));
    item.cloned().ok_or_else(out_of_range)
}

fn flatten(items: &[Value], flat: &mut Vec<Value>) {
    for item in items {
        match item.as_sequence() {
            Some((_, items)) => flatten(items, flat),
            None => flat.push(item.clone()),
        }
    }
}

fn lookup(arguments: &Arguments<'_>) -> Outcome {
    let (members, key) = (arguments.members(0)?, arguments.text(1)?);
    let found = members.get(&key);
    let Some(default) = arguments.all.get(2) else {
        let missing =
            || ValueProblem::invalid(format!("the key `{}` does not exist", key.escape_debug()));
        return found.cloned().ok_or_else(missing);
    };
    let map = arguments.value(0)?;
    arguments.budget.charge(map.size().bytes)?;
    // The tools refuse a default of another type, even if the key exists.
    let of = Type::of(map);
    let default = if matches!(of, Type::Object(_)) {
        default.clone()
    } else if let Type::Map(of) = of
        && !of.has(Type::is_unknown)
    {
        default.convert(&of)?
    } else {
        return Err(ValueProblem::ToolOnly("the type of an empty map"));
    };
    Ok(found.cloned().unwrap_or(default))
}

fn merge(arguments: &Arguments<'_>) -> Outcome {
    let mut merged = Members::new();
    let has_null = arguments.all.iter().any(Value::is_null);
    for (at, value) in arguments.all.iter().enumerate() {
        if *value == Value::Null {
            continue;
        }
        if has_null && value.as_mapping().is_none() {
            // In this case, the tools do not check all arguments.
            return Err(ValueProblem::ToolOnly("a merge with null"));
        }
        let members = arguments.members(at)?.iter();
        merged.extend(members.map(|(key, value)| (Arc::clone(key), value.clone())));
    }
    let types: Vec<Type> = arguments.all.iter().map(Type::of).collect();
    let are_equal = types.windows(2).all(|pair| pair[0] == pair[1]);
    let kind = if !types.iter().all(|it| matches!(it, Type::Map(_))) || types.is_empty() {
        Mapping::Object
    } else if types.len() > 1 && types.iter().any(|it| it.has(Type::is_unknown)) {
        Mapping::Unclear
    } else if are_equal {
        Mapping::Map
    } else {
        Mapping::Object
    };
    Ok(Value::mapping(kind, merged))
}

/// `range(END)`, `range(START, END)` or `range(START, END, STEP)`.
fn range(arguments: &Arguments<'_>) -> Outcome {
    /// The same limit as in the tools.
    const MOST: usize = 1024;
    let (mut next, end) = match arguments.all.len() {
        1 => (Number::ZERO, arguments.number(0)?),
        _ => (arguments.number(0)?, arguments.number(1)?),
    };
    let step = match arguments.all.len() {
        3 => arguments.number(2)?,
        _ if next <= end => Number::from(1),
        _ => Number::from(-1),
    };
    let is_before = |next: &Number| {
        if step > Number::ZERO { *next < end } else { *next > end }
    };
    if step == Number::ZERO {
        return Err(ValueProblem::ToolOnly("a range with a step of zero"));
    }
    if next != end && !is_before(&next) {
        return Err(ValueProblem::invalid("the step has the wrong sign"));
    }
    let mut numbers = Vec::new();
    while is_before(&next) {
        if numbers.len() == MOST {
            return Err(ValueProblem::invalid("a range can have at most 1024 numbers"));
        }
        let later = next.add(step).ok_or(ROUNDED)?;
        numbers.push(Value::Number(next));
        next = later;
    }
    Ok(Value::list(numbers))
}

/// Swaps the keys and items of a map of lists.
fn transpose(arguments: &Arguments<'_>) -> Outcome {
    let mut transposed: BTreeMap<Arc<str>, Vec<Value>> = BTreeMap::new();
    for (key, items) in arguments.members(0)? {
        let sequence = items.as_sequence();
        let (_, items) = sequence.ok_or_else(|| mismatch(items, "a list"))?;
        for item in items {
            let item = item.as_text().ok_or_else(|| mismatch(item, "a string"))?;
            let keys = transposed.entry(item).or_default();
            keys.push(Value::Text(key.clone()));
        }
    }
    let members = transposed.into_iter();
    let members = members.map(|(key, items)| (key, Value::list(items)));
    Ok(Value::mapping(Mapping::Map, members))
}

fn zipmap(arguments: &Arguments<'_>) -> Outcome {
    let (keys, values) = (arguments.items(0)?, in_order(arguments, 1)?);
    if keys.len() != values.len() {
        return Err(ValueProblem::invalid("the numbers of keys and values differ"));
    }
    let key = |key: &Value| key.as_text().ok_or_else(|| mismatch(key, "a string"));
    let keys = keys.iter().map(key).collect::<Result<Vec<_>, _>>()?;
    let kind = match arguments.sequence(1)?.0 {
        Sequence::List => Mapping::Map,
        Sequence::Set | Sequence::Tuple => Mapping::Object,
    };
    let members = keys.into_iter().zip(values.iter().cloned());
    Ok(Value::mapping(kind, members))
}
