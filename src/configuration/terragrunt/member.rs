//! The `unit` and `stack` blocks of a stack file, with one member for each element of an `expansion`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::Tool;
use provender_foundation::fs::to_slash_string;

use crate::eval::{EvalError, EvalResult, Value, encode_json, expect_string};
use crate::scan::{Expressions, MemberBlock, TerragruntFile};
use crate::terragrunt::file_names::{
    AUTOINCLUDE_FILE, GENERATED_UNITS_DIR, STACK_AUTOINCLUDE_FILE, VALUES_FILE,
};
use crate::terragrunt::scope::{Scope, UnitContext, unknown_block_error};
use crate::terragrunt::source::UnitSource;

/// What an element of an `expansion` costs besides its expressions, in the bytes of the cost limit.
const ELEMENT_COST: usize = 512;

/// The arguments with which a block may generate nothing in `.terragrunt-stack`.
const OPTIONAL_ARGUMENTS: [&str; 2] = ["enabled", "no_dot_terragrunt_stack"];

/// A unit or stack that a block generates.
pub(super) struct StackMember {
    /// `TYPE.LABEL`; `None` if the block's file cannot be read.
    pub(super) name: Option<String>,
    /// Where it is generated, relative to the stack; `None` if it is disabled.
    pub(super) dir: Result<Option<PathBuf>, EvalError>,
    /// Whether the block may also generate nothing, if `dir` is unknown.
    pub(super) is_optional: bool,
    pub(super) source: Result<UnitSource, EvalError>,
    /// The files that Terragrunt writes for `values` and `autoinclude`, by name.
    pub(super) written: BTreeMap<&'static str, WrittenFile>,
    /// Whether something that may decide packages is unknown in these.
    pub(super) has_unknown_setting: bool,
}

/// The settings of a generated file, by their block and name. Each is JSON, or `None` if it is unknown.
pub(super) type WrittenFile = BTreeMap<(String, String), Option<String>>;

/// One instance of a block, with a name that no other instance has.
struct Instance<'i> {
    scope: Scope<'i>,
    name: String,
    block: &'i MemberBlock,
}

/// The members of a stack file, of the files that it includes, and of its autoinclude file.
pub(super) fn read_members(scope: &Scope<'_>, tool: Tool) -> Vec<StackMember> {
    let mut files = vec![Ok(scope.clone())];
    for (label, block) in &scope.file.includes {
        files.push(scope.include_path(label, block, 0).and_then(|path| scope.included(&path)));
    }
    let mut members: Vec<_> = files.into_iter().flat_map(|file| file_members(file, tool)).collect();

    // A block of the autoinclude file replaces the whole block of the same type and label, including
    // its `path`.
    let autoinclude = scope.absolute(STACK_AUTOINCLUDE_FILE);
    if autoinclude.exists() {
        let added = file_members(scope.included(&autoinclude), tool);
        members.retain(|member| added.iter().all(|added| added.name != member.name));
        members.extend(added);
    }

    members
}

/// The members that the `autoinclude` blocks of a stack file add to its nested stacks. Their
/// directories are relative to this stack.
pub(super) fn added_members(scope: &Scope<'_>, tool: Tool) -> Vec<StackMember> {
    let UnitContext { unit_dir, repository, environment, .. } = scope.context;

    let mut members = Vec::new();
    for stack in scope.file.members.iter().flat_map(|block| expand(scope, "", block)).flatten() {
        let Some(added) = &stack.block.autoinclude else { continue };
        let Ok(Some(stack_dir)) = stack.dir() else { continue };

        // A relative source starts at the generated stack.
        let run_dir = unit_dir.join(&stack_dir);
        let nested = UnitContext::new(&run_dir, repository, environment);
        for block in &added.members {
            for mut member in block_members(&stack.scope, &stack.name, block, &nested, tool) {
                member.dir = member.dir.map(|dir| dir.map(|dir| stack_dir.join(dir)));
                members.push(member);
            }
        }
    }
    members
}

/// The members of one file. An unknown member stands for those of a file that cannot be read.
fn file_members(file: Result<Scope<'_>, EvalError>, tool: Tool) -> Vec<StackMember> {
    match file {
        Ok(scope) => (scope.file.members.iter())
            .flat_map(|block| block_members(&scope, "", block, scope.context, tool))
            .collect(),
        Err(error) => vec![StackMember::unknown(error)],
    }
}

/// The members of a block in the block `parent`. Their sources are relative to the directory of `stack`.
fn block_members(
    scope: &Scope<'_>,
    parent: &str,
    block: &MemberBlock,
    stack: &UnitContext<'_>,
    tool: Tool,
) -> Vec<StackMember> {
    match expand(scope, parent, block) {
        Ok(instances) => instances.iter().map(|instance| instance.read(stack, tool)).collect(),
        // The source is still known if it is the same for all elements.
        Err(reason) => {
            let instance = Instance { scope: scope.clone(), name: block.name.clone(), block };
            vec![StackMember { dir: Err(reason), is_optional: true, ..instance.read(stack, tool) }]
        }
    }
}

fn expand<'i>(
    scope: &Scope<'i>,
    parent: &str,
    block: &'i MemberBlock,
) -> Result<Vec<Instance<'i>>, EvalError> {
    if let Some(kind) = &block.unknown_block {
        return Err(unknown_block_error(kind));
    }

    let name = format!("{parent}{}", block.name);
    let Some(expansion) = &block.expansion else {
        return Ok(vec![Instance { scope: scope.clone(), name, block }]);
    };

    let instances = elements(scope, &name, expansion)?.into_iter().enumerate();
    let instances = instances.map(|(index, element)| {
        let mut scope = scope.clone();
        scope.element = Some(element);
        Instance { scope, name: format!("{name}[{index}]"), block }
    });
    Ok(instances.collect())
}

/// The values of `each` or `count` for the `expansion` of the block `name`.
fn elements(
    scope: &Scope<'_>,
    name: &str,
    expansion: &Expressions,
) -> Result<Vec<(&'static str, Value)>, EvalError> {
    if let Some(count) = scope.text(name, expansion, "count", 0)? {
        let count: usize =
            count.parse().map_err(|_| EvalError::invalid("`count` is not a count"))?;
        scope.context.limit.charge(count.saturating_mul(ELEMENT_COST))?;

        let element = |index| ("count", Value::object([("index".into(), Value::number(index))]));
        return Ok((0..count).map(element).collect());
    }

    let each = |key: Arc<str>, value: &Value| {
        (
            "each",
            Value::object([("key".into(), Value::String(key)), ("value".into(), value.clone())]),
        )
    };
    let collection = scope.block(name, expansion, &["for_each"], 0)?;
    if let Some((_, members)) = collection.require_shape()?.as_mapping() {
        return Ok(members.iter().map(|(key, value)| each(Arc::clone(key), value)).collect());
    }

    let Some((_, items)) = collection.require_known()?.as_sequence() else {
        return Err(EvalError::invalid("`for_each` is neither a set nor a map"));
    };
    items.iter().map(|item| Ok(each(expect_string(item)?, item))).collect()
}

impl Instance<'_> {
    fn argument(&self, name: &str) -> Result<Option<Arc<str>>, EvalError> {
        self.scope.text(&self.name, &self.block.arguments, name, 0)
    }

    fn dir(&self) -> Result<Option<PathBuf>, EvalError> {
        if self.argument("enabled")?.as_deref() == Some("false") {
            return Ok(None);
        }

        let path = self.argument("path")?.ok_or_else(|| EvalError::invalid("`path` is missing"))?;
        let is_beside = self.argument("no_dot_terragrunt_stack")?.as_deref() == Some("true");
        Ok(Some(Path::new(if is_beside { "" } else { GENERATED_UNITS_DIR }).join(&*path)))
    }

    fn read(&self, stack: &UnitContext<'_>, tool: Tool) -> StackMember {
        let MemberBlock { name, arguments, autoinclude, .. } = self.block;
        let source = self.argument("source");
        let mut member = StackMember {
            name: Some(name.clone()),
            dir: self.dir(),
            is_optional: OPTIONAL_ARGUMENTS.iter().any(|name| arguments.contains_key(*name)),
            source: source.and_then(|text| {
                UnitSource::parse(text.as_deref().unwrap_or_default(), stack, tool)
            }),
            written: BTreeMap::new(),
            has_unknown_setting: false,
        };

        if arguments.contains_key("values") {
            self.add_values(&mut member);
        }
        if let Some(file) = autoinclude {
            self.add_autoinclude(&mut member, file);
        }
        member
    }

    fn add_values(&self, member: &mut StackMember) {
        let values = self.scope.block(&self.name, &self.block.arguments, &["values"], 0);
        let Some((_, values)) = values.as_ref().ok().and_then(Value::as_mapping) else {
            member.has_unknown_setting |= !values.is_ok_and(|value| value.is_null());
            return;
        };

        let file = member.written.entry(VALUES_FILE).or_default();
        for (name, value) in values {
            let json = self.to_json(&Ok(value.clone()));
            member.has_unknown_setting |= json.is_none();
            file.insert((String::new(), name.to_string()), json);
        }
    }

    fn add_autoinclude(&self, member: &mut StackMember, autoinclude: &TerragruntFile) {
        let is_stack = self.block.name.starts_with("stack.");
        let name = if is_stack { STACK_AUTOINCLUDE_FILE } else { AUTOINCLUDE_FILE };

        let file = member.written.entry(name).or_default();
        for (block_name, block) in autoinclude.settings() {
            let unique_name = format!("{}.autoinclude.{block_name}", self.name);
            for name in block.keys() {
                let json = self.to_json(&self.scope.block(&unique_name, block, &[name], 0));

                // Other settings, above all `inputs`, mostly wait for the outputs of a dependency.
                member.has_unknown_setting |=
                    json.is_none() && ["source", "version"].contains(&&**name);
                file.insert((block_name.to_owned(), name.clone()), json);
            }
        }
    }

    /// `None` if the value is unknown, or has a path of the checkout, which Terragrunt may spell in
    /// another way.
    fn to_json(&self, value: &EvalResult) -> Option<String> {
        let json = encode_json(value.as_ref().ok()?.require_known().ok()?);
        (!json.contains(&to_slash_string(self.scope.context.repository.dir()))).then_some(json)
    }
}

impl StackMember {
    /// The directory on this machine that Terragrunt copies.
    pub(super) fn template(&self) -> Option<PathBuf> {
        let Ok(UnitSource::Local { package, subdir }) = &self.source else { return None };
        Some(package.join(subdir))
    }

    pub(super) fn unknown(reason: EvalError) -> Self {
        Self {
            name: None,
            dir: Err(reason.clone()),
            is_optional: true,
            source: Err(reason),
            written: BTreeMap::new(),
            has_unknown_setting: true,
        }
    }
}
