//! The values that Terragrunt gives to the variables of a unit's root module.
//!
//! It passes `inputs` as `TF_VAR_*`, so every variables file of the working copy takes precedence.
//! Only null values go into a file.

use crate::eval::{
    EvalError, EvalResult, InputValue, ModuleInputs, Unknown, Value, ValueRestriction, encode_json,
    expect_string, merge,
};
use crate::scan::{CallUsage, Expressions};
use crate::terragrunt::hooks::{HookScope, merged_hooks};
use crate::terragrunt::scope::Scope;

/// The arguments of an `extra_arguments` block that can set any variable.
const VARIABLE_SOURCES: [&str; 3] = ["env_vars", "optional_var_files", "required_var_files"];

/// The `inputs` of the merged `files`. Only `variables`, `null_inputs` and `unknown_reason` of the
/// result are set.
pub(super) fn unit_inputs(files: &[Option<Scope<'_>>]) -> ModuleInputs {
    let mut inputs = ModuleInputs::for_root();
    inputs.unknown_reason = Some(ValueRestriction::UnitInputs);

    if let Some(kind) = files.iter().flatten().find_map(|scope| scope.file.unknown_block.clone()) {
        inputs.unknown_reason = Some(ValueRestriction::UnknownBlock { kind });
        return inputs;
    }

    let scopes: Option<Vec<_>> = files.iter().map(Option::as_ref).collect();
    let may_write_files =
        merged_hooks(files).iter().any(|hook| hook.write_scope() >= HookScope::Init);
    let scopes =
        scopes.filter(|scopes| !may_write_files && !scopes.iter().copied().any(passes_variables));
    let Some(Ok(merged)) = scopes.as_deref().map(merged_inputs) else { return inputs };

    let Some(members) = merged.known_members() else { return inputs };
    if merged.as_unknown().is_none() {
        inputs.unknown_reason = None;
    }

    for (name, value) in members {
        if value.is_null() {
            inputs.null_inputs.push(name.to_string());
        } else {
            inputs.variables.insert(name.to_string(), to_input(value));
        }
    }
    inputs
}

/// The `inputs` of each of the merged `files`, as far as they can be computed.
pub(super) fn unit_usage(files: &[Option<Scope<'_>>]) -> CallUsage {
    let is_incomplete = files.iter().any(Option::is_none);
    let mut usage = CallUsage { is_incomplete, passes_text: true, ..CallUsage::default() };
    let is_deep = files.iter().flatten().any(merges_deeply);

    for scope in files.iter().flatten().filter(|scope| scope.file.arguments.contains_key("inputs"))
    {
        let value =
            scope.argument(&["inputs"], 0).unwrap_or_else(|error| Unknown::Any(error).into());
        usage.is_incomplete |= value.as_unknown().is_some();
        let Some(members) = value.known_members() else { continue };

        for (name, location) in scope.file.locate_inputs(members.keys().map(|name| &**name)) {
            let values = usage.values.entry(name.clone()).or_default();
            if !is_deep {
                values.clear();
            }
            values.push((members[name.as_str()].clone(), location.clone()));
            usage.inputs.push((name, location));
        }
    }

    usage
}

fn merged_inputs(scopes: &[&Scope<'_>]) -> EvalResult {
    let mut all = Vec::new();
    for scope in scopes.iter().filter(|scope| scope.file.arguments.contains_key("inputs")) {
        all.push(Value::or_unknown(scope.argument(&["inputs"], 0), "inputs")?);
    }

    let merged = merge(&all)?;
    if all.len() < 2 || !scopes.iter().copied().any(merges_deeply) {
        return Ok(merged);
    }

    // A deep merge combines the collections of all files.
    let (_, members) = merged.as_mapping().ok_or(DEEP_MERGE)?;
    let members = members.iter().map(|(name, value)| {
        let is_collection = value.as_mapping().is_some() || value.as_sequence().is_some();
        let value = if is_collection { Unknown::Any(DEEP_MERGE).into() } else { value.clone() };
        (name.clone(), value)
    });
    Ok(Value::object(members))
}

const DEEP_MERGE: EvalError = EvalError::Unsupported("a deep merge");

fn merges_deeply(scope: &Scope<'_>) -> bool {
    scope.file.includes.iter().any(|(label, block)| {
        let strategy = scope.text(&format!("include.{label}"), block, "merge_strategy", 0);
        strategy.is_ok_and(|text| text.is_some_and(|text| text.starts_with("deep")))
    })
}

/// Whether an `extra_arguments` block of the file may set variables for `init`.
fn passes_variables(scope: &Scope<'_>) -> bool {
    let may_contain = |name: &str, block: &Expressions, list, is_match: fn(&str) -> bool| {
        let Ok(list) = scope.block(name, block, &[list], 0) else { return true };
        let may_match = |item| expect_string(item).map_or(true, |text| is_match(&text));
        list.as_sequence().is_none_or(|(_, items)| items.iter().any(may_match))
    };

    scope.file.extra_arguments.iter().any(|(name, block)| {
        let has_variables = VARIABLE_SOURCES.iter().any(|source| block.contains_key(*source))
            || (block.contains_key("arguments")
                && may_contain(name, block, "arguments", |text| text.contains("-var")));
        has_variables && may_contain(name, block, "commands", |command| command == "init")
    })
}

/// A value as the tool gets it from the environment: a string as it is, and anything else as JSON.
fn to_input(value: &Value) -> InputValue {
    match value.require_known() {
        Ok(value) => InputValue::Unparsed(
            value.to_text().map_or_else(|| encode_json(value), |text| text.to_string()),
        ),
        Err(reason) => InputValue::Evaluated(Err(reason)),
    }
}
