//! Functions on lists, maps and objects.

use std::collections::BTreeMap;
use std::sync::Arc;

use provender_foundation::hcl::Number;

use crate::eval::conversion::{expect_string, type_mismatch};
use crate::eval::error::{EvalError, INEXACT_RESULT};
use crate::eval::functions::arguments::{Arguments, Function, VARIADIC};
use crate::eval::functions::strings::to_texts;
use crate::eval::types::Type;
use crate::eval::value::{EvalResult, MappingKind, ObjectMap, SequenceKind, Value};

pub(super) const FUNCTIONS: &[Function] = &[
    ("alltrue", 1..=1, |args| {
        Ok(bools(args)?.iter().all(|item| *item == Value::Bool(true)).into())
    }),
    ("anytrue", 1..=1, |args| Ok(bools(args)?.contains(&Value::Bool(true)).into())),
    ("chunklist", 2..=2, chunklist),
    ("coalesce", 1..=VARIADIC, coalesce),
    ("coalescelist", 1..=VARIADIC, |args| {
        if args.values.iter().any(|list| matches!(list, Value::TypedNull(_))) {
            return Err(EvalError::Unsupported("`coalescelist` with null"));
        }

        let lists = (0..args.values.len()).map(|index| ordered_items(args, index));
        let lists = lists.collect::<Result<Vec<_>, _>>()?;
        let first = lists.iter().position(|list| !list.is_empty());
        let first = first.ok_or_else(|| EvalError::invalid("all lists are empty"))?;
        Ok(args.values[first].clone())
    }),
    ("compact", 1..=1, |args| {
        let is_kept = |item: &&Value| !item.is_null() && **item != Value::from("");
        let kept: Vec<Value> = args.items(0)?.iter().filter(is_kept).cloned().collect();
        let texts = to_texts(&kept)?.into_iter().map(Value::String);
        Ok(Value::list(texts).with_element_type(&Type::String))
    }),
    ("concat", 1..=VARIADIC, concat),
    ("contains", 2..=2, |args| Ok(position(args, args.items(0)?)?.is_some().into())),
    ("distinct", 1..=1, |args| {
        let mut seen = std::collections::BTreeSet::new();
        let list = unified_items(args, 0)?;
        Ok(Value::list(list.into_iter().filter(|item| seen.insert(item.clone()))))
    }),
    ("element", 2..=2, element),
    ("flatten", 1..=1, |args| {
        let mut flat = Vec::new();
        flatten(args.items(0)?, &mut flat);
        Ok(Value::tuple(flat))
    }),
    ("index", 2..=2, |args| {
        let index = position(args, ordered_items(args, 0)?)?
            .ok_or_else(|| EvalError::invalid("the item is not in the list"))?;
        Ok(Value::number(index))
    }),
    ("keys", 1..=1, |args| {
        let (kind, members) = args.mapping(0)?;
        let keys = members.keys().map(|key| Value::String(key.clone()));
        Ok(Value::sequence(sequence_kind(kind)?, keys))
    }),
    ("length", 1..=1, |args| {
        let length = match args.value(0)? {
            Value::String(_) => args.ascii_string(0)?.len(),
            Value::Sequence(_, items) => items.len(),
            Value::Mapping(_, members) => members.len(),
            value @ (Value::Null
            | Value::TypedNull(_)
            | Value::Bool(_)
            | Value::Number(_)
            | Value::Unknown(_)) => {
                return Err(type_mismatch(value, "a list, map or string"));
            }
        };
        Ok(Value::number(length))
    }),
    ("lookup", 2..=3, lookup),
    ("merge", 0..=VARIADIC, merge),
    ("one", 1..=1, |args| match args.items(0)? {
        [] if args.sequence(0)?.0 == SequenceKind::Tuple => Ok(Value::Null),
        [] => Ok(Value::TypedNull(Type::Unknown)),
        [item] => Ok(item.clone()),
        _ => Err(EvalError::invalid("there is more than one item")),
    }),
    ("range", 1..=3, range),
    ("reverse", 1..=1, |args| {
        let (kind, items) = args.sequence(0)?;
        let items = items.iter().rev().cloned();
        Ok(Value::sequence(kind.to_ordered(), items))
    }),
    ("slice", 3..=3, |args| {
        let bound = |index| usize::try_from(args.integer(index)?).map_err(|_| out_of_range());
        let kind = args.sequence(0)?.0;
        let items = ordered_items(args, 0)?;
        let part = items.get(bound(1)?..bound(2)?);
        let part = part.ok_or_else(out_of_range)?.iter().cloned();
        Ok(Value::sequence(kind.to_ordered(), part))
    }),
    ("sort", 1..=1, |args| {
        let mut texts = to_texts(args.items(0)?)?;
        texts.sort();
        Ok(Value::list(texts.into_iter().map(Value::String)))
    }),
    ("transpose", 1..=1, transpose),
    ("values", 1..=1, |args| {
        let (kind, members) = args.mapping(0)?;
        Ok(Value::sequence(sequence_kind(kind)?, members.values().cloned()))
    }),
    ("zipmap", 2..=2, zipmap),
];

/// The position of the second argument among `items`.
fn position(arguments: &Arguments<'_>, items: &[Value]) -> Result<Option<usize>, EvalError> {
    let needle = arguments.value(1)?;
    for (index, item) in items.iter().enumerate() {
        arguments.limit.charge(needle.size().bytes)?;
        if item.equals(needle)? {
            return Ok(Some(index));
        }
    }
    Ok(None)
}

fn out_of_range() -> EvalError {
    EvalError::invalid("the index is out of range")
}

/// The kind of sequence that the keys or values of a map or object form.
fn sequence_kind(kind: MappingKind) -> Result<SequenceKind, EvalError> {
    match kind {
        MappingKind::Map => Ok(SequenceKind::List),
        MappingKind::Object => Ok(SequenceKind::Tuple),
        MappingKind::Ambiguous => Err(EvalError::Unsupported("a merge with an empty map")),
    }
}

/// The items of a list or tuple.
fn ordered_items<'a>(arguments: &'a Arguments<'_>, index: usize) -> Result<&'a [Value], EvalError> {
    match arguments.sequence(index)? {
        (SequenceKind::List | SequenceKind::Tuple, items) => Ok(items),
        (SequenceKind::Set, _) => Err(type_mismatch(arguments.value(index)?, "a list")),
    }
}

/// The items of a list of bools, which may contain null.
fn bools(arguments: &Arguments<'_>) -> Result<Vec<Value>, EvalError> {
    let items = arguments.items(0)?.iter();
    items.map(|item| item.convert(&Type::Bool)).collect()
}

/// The items of a list, converted to a common type.
pub(super) fn unified_items(
    arguments: &Arguments<'_>,
    index: usize,
) -> Result<Vec<Value>, EvalError> {
    let list = arguments.value(index)?.convert(&Type::List(Box::default()))?;
    let items = list.as_sequence().map(|(_, items)| items.to_vec());
    items.ok_or_else(|| type_mismatch(&list, "a list"))
}

fn chunklist(arguments: &Arguments<'_>) -> EvalResult {
    let items = unified_items(arguments, 0)?;
    let size = usize::try_from(arguments.integer(1)?);
    let size = size.map_err(|_| EvalError::invalid("the size is negative"))?;

    // Size zero means a single chunk.
    let size = if size == 0 { items.len().max(1) } else { size };
    let chunks = items.chunks(size).map(|chunk| Value::list(chunk.to_vec()));
    Ok(Value::list(chunks))
}

/// The first argument that is neither null nor empty.
fn coalesce(arguments: &Arguments<'_>) -> EvalResult {
    let types: Vec<Type> = arguments.values.iter().map(Type::for_value).collect();
    let common = Type::unify(&types)?;

    for value in arguments.values {
        let value = value.convert(&common)?;
        if !value.is_null() && value != Value::from("") {
            return Ok(value);
        }
    }

    Err(EvalError::invalid("all arguments are null or empty"))
}

fn concat(arguments: &Arguments<'_>) -> EvalResult {
    let mut all = Vec::new();
    for index in 0..arguments.values.len() {
        all.extend_from_slice(ordered_items(arguments, index)?);
    }

    let is_list = |value: &Value| matches!(value, Value::Sequence(SequenceKind::List, _));
    let all = Value::tuple(all);
    if !arguments.values.iter().all(is_list) {
        return Ok(all);
    }

    // The element type of an empty list also affects the common type.
    let types: Vec<Type> = arguments.values.iter().map(Type::for_value).collect();
    match Type::unify(&types).and_then(|common| all.convert(&common)) {
        Err(problem) if problem.is_invalid() => Ok(all),
        list => list,
    }
}

/// Implements `element`. An index beyond the end of the list wraps around.
fn element(arguments: &Arguments<'_>) -> EvalResult {
    let items = ordered_items(arguments, 0)?;
    if arguments.integer(1)? < 0 {
        // Older versions of the tools refuse a negative index.
        return Err(EvalError::Unsupported("an element with a negative index"));
    }

    let count = i64::try_from(items.len()).unwrap_or(i64::MAX);
    let index = arguments.integer(1)?.checked_rem_euclid(count);
    let index = index.and_then(|index| usize::try_from(index).ok());
    let item = index.and_then(|index| items.get(index));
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

fn lookup(arguments: &Arguments<'_>) -> EvalResult {
    let members = arguments.members(0)?;
    let key = arguments.string(1)?;

    let value = members.get(&key);
    let Some(default) = arguments.values.get(2) else {
        return value.cloned().ok_or_else(|| {
            EvalError::invalid(format!("the key `{}` does not exist", key.escape_debug()))
        });
    };

    let map = arguments.value(0)?;
    arguments.limit.charge(map.size().bytes)?;
    // The tools refuse a default of another type, even if the key exists.
    let map_type = Type::for_value(map);
    let default = if matches!(map_type, Type::Object(_)) {
        default.clone()
    } else if let Type::Map(element_type) = map_type
        && !element_type.any_part(Type::is_unknown)
    {
        default.convert(&element_type)?
    } else {
        return Err(EvalError::Unsupported("the type of an empty map"));
    };

    Ok(value.cloned().unwrap_or(default))
}

fn merge(arguments: &Arguments<'_>) -> EvalResult {
    let mut merged = ObjectMap::new();
    let has_null = arguments.values.iter().any(Value::is_null);
    for (index, value) in arguments.values.iter().enumerate() {
        if *value == Value::Null {
            continue;
        }
        if has_null && value.as_mapping().is_none() {
            // If any argument is null, the tools do not check the types of all others.
            return Err(EvalError::Unsupported("a merge with null"));
        }
        let members = arguments.members(index)?.iter();
        merged.extend(members.map(|(key, value)| (Arc::clone(key), value.clone())));
    }

    let types: Vec<Type> = arguments.values.iter().map(Type::for_value).collect();
    let are_equal = types.windows(2).all(|pair| pair[0] == pair[1]);
    let kind = if !types.iter().all(|ty| matches!(ty, Type::Map(_))) || types.is_empty() {
        MappingKind::Object
    } else if types.len() > 1 && types.iter().any(|ty| ty.any_part(Type::is_unknown)) {
        MappingKind::Ambiguous
    } else if are_equal {
        MappingKind::Map
    } else {
        MappingKind::Object
    };

    Ok(Value::mapping(kind, merged))
}

/// `range(END)`, `range(START, END)` or `range(START, END, STEP)`.
fn range(arguments: &Arguments<'_>) -> EvalResult {
    /// The maximum length of the result, as in the tools.
    const MAX_LEN: usize = 1024;

    let (mut next, end) = match arguments.values.len() {
        1 => (Number::ZERO, arguments.number(0)?),
        _ => (arguments.number(0)?, arguments.number(1)?),
    };
    let step = match arguments.values.len() {
        3 => arguments.number(2)?,
        _ if next <= end => Number::from(1),
        _ => Number::from(-1),
    };

    let is_before = |next: &Number| {
        if step > Number::ZERO { *next < end } else { *next > end }
    };
    if step == Number::ZERO {
        return Err(EvalError::Unsupported("a range with a step of zero"));
    }
    if next != end && !is_before(&next) {
        return Err(EvalError::invalid("the step has the wrong sign"));
    }

    let mut numbers = Vec::new();
    while is_before(&next) {
        if numbers.len() == MAX_LEN {
            return Err(EvalError::invalid("a range can have at most 1024 numbers"));
        }
        let later = next.checked_add(step).ok_or(INEXACT_RESULT)?;
        numbers.push(Value::Number(next));
        next = later;
    }

    Ok(Value::list(numbers))
}

/// Swaps the keys and items of a map of lists.
fn transpose(arguments: &Arguments<'_>) -> EvalResult {
    let mut transposed: BTreeMap<Arc<str>, Vec<Value>> = BTreeMap::new();
    for (key, items) in arguments.members(0)? {
        let sequence = items.as_sequence();
        let (_, items) = sequence.ok_or_else(|| type_mismatch(items, "a list"))?;
        for item in items {
            let keys = transposed.entry(expect_string(item)?).or_default();
            keys.push(Value::String(key.clone()));
        }
    }

    let members = transposed.into_iter();
    let members = members.map(|(key, items)| (key, Value::list(items)));
    Ok(Value::mapping(MappingKind::Map, members))
}

fn zipmap(arguments: &Arguments<'_>) -> EvalResult {
    let keys = arguments.items(0)?;
    let values = ordered_items(arguments, 1)?;
    if keys.len() != values.len() {
        return Err(EvalError::invalid("the numbers of keys and values differ"));
    }

    let keys = keys.iter().map(expect_string).collect::<Result<Vec<_>, _>>()?;
    let kind = match arguments.sequence(1)?.0 {
        SequenceKind::List => MappingKind::Map,
        SequenceKind::Set | SequenceKind::Tuple => MappingKind::Object,
    };

    let members = keys.into_iter().zip(values.iter().cloned());
    Ok(Value::mapping(kind, members))
}
