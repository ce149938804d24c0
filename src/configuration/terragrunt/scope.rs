//! The names that a Terragrunt file can refer to: `local`, `include`, `values`, `path`, and the
//! element of an `expansion`.
//!
//! A reference evaluates only the member that it selects. `local.common.locals.version` is known
//! even if the other locals of that file are not.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use provender_foundation::fs::{ReadRoot, normalize_path, to_slash_string};
use provender_foundation::hcl::{Expression, TemplatePart};

use crate::eval::{
    CostLimit, EvalError, EvalResult, Evaluator, FileAccess, ReferenceResolver, Unknown, Value,
    ValueRestriction, expect_string, select,
};
use crate::scan::{Expressions, TerragruntFile};
use crate::terragrunt::environment::UnitEnvironment;
use crate::terragrunt::file_names::{AUTOINCLUDE_FILE, STACK_FILE, UNIT_FILES, VALUES_FILE};
use crate::terragrunt::functions;

/// The block name used for top-level arguments. Users see it in errors about a stack's values.
pub(super) const ARGUMENTS: &str = "values";

/// The members of a file that another one reads as a whole. The last two are always unknown.
const EXPOSED_NAMES: [&str; 6] =
    ["locals", "inputs", "generate", "terraform", "dependency", "remote_state"];

/// The state shared while the files of one unit are evaluated: the cost limit, and caches of files
/// and values.
pub(super) struct UnitContext<'c> {
    /// The unit's directory, as an absolute path that Terragrunt would spell the same way below
    /// the top of the repository.
    pub(super) unit_dir: &'c Path,
    /// Whether that directory has a stack, and not a unit.
    pub(super) is_stack: bool,
    pub(super) repository: &'c ReadRoot,
    pub(super) environment: &'c UnitEnvironment,
    pub(super) limit: CostLimit,
    /// The files that `file` and `templatefile` have named, as canonical paths.
    pub(super) snippets: RefCell<BTreeSet<PathBuf>>,
    /// Whether `get_env` has been called.
    pub(super) has_read_variable: Cell<bool>,
    files: RefCell<BTreeMap<PathBuf, Rc<TerragruntFile>>>,
    /// Values by main file, file and name. While a value is being evaluated, it is stored as a
    /// circular reference.
    values: RefCell<BTreeMap<(PathBuf, PathBuf, String), EvalResult>>,
}

impl<'c> UnitContext<'c> {
    pub(super) fn new(
        unit_dir: &'c Path,
        repository: &'c ReadRoot,
        environment: &'c UnitEnvironment,
    ) -> Self {
        Self {
            unit_dir,
            is_stack: false,
            repository,
            environment,
            limit: CostLimit::default(),
            snippets: RefCell::default(),
            has_read_variable: Cell::new(false),
            files: RefCell::default(),
            values: RefCell::default(),
        }
    }

    pub(super) fn into_stack(self) -> Self {
        Self { is_stack: true, ..self }
    }

    /// The files that the evaluation has included or read so far.
    pub(super) fn files_read(&self) -> Vec<PathBuf> {
        self.files.borrow().keys().chain(&*self.snippets.borrow()).cloned().collect()
    }
}

/// A file in which expressions are evaluated. The paths of both files are absolute.
#[derive(Clone)]
pub(super) struct Scope<'s> {
    pub(super) context: &'s UnitContext<'s>,
    pub(super) file: Rc<TerragruntFile>,
    /// The file that includes `file`, or else `file` itself. Most paths are relative to this one.
    pub(super) main: Rc<TerragruntFile>,
    /// Whether the `path` of an `include` block is being evaluated. Terragrunt does that as if the
    /// file included nothing.
    is_include_path: bool,
    /// `each` or `count` with its value, in a block with an `expansion`.
    pub(super) element: Option<(&'static str, Value)>,
}

impl<'s> Scope<'s> {
    /// The scope of a file that is not included.
    pub(super) fn new(context: &'s UnitContext<'s>, file: Rc<TerragruntFile>) -> Self {
        Self { context, main: Rc::clone(&file), file, is_include_path: false, element: None }
    }

    pub(super) fn is_included(&self) -> bool {
        !Rc::ptr_eq(&self.file, &self.main)
    }

    /// The main file's `include` blocks that are visible to functions in this scope.
    pub(super) fn known_includes(&self) -> &[(String, Expressions)] {
        if self.is_include_path { &[] } else { &self.main.includes }
    }

    /// The scope of the file at `path`, as this one includes it.
    pub(super) fn included(&self, path: &Path) -> Result<Self, EvalError> {
        Ok(Self { file: self.load(path)?, ..self.clone() })
    }

    /// The absolute path in an `include` block of this file.
    pub(super) fn include_path(
        &self,
        label: &str,
        block: &Expressions,
        depth: usize,
    ) -> Result<PathBuf, EvalError> {
        let scope = Self { is_include_path: true, ..self.clone() };
        let path = scope.text(&format!("include.{label}"), block, "path", depth)?;
        Ok(self.absolute(&path.ok_or_else(|| EvalError::invalid("`path` is missing"))?))
    }

    pub(super) fn absolute(&self, path: &str) -> PathBuf {
        normalize_path(&self.main.dir().join(path))
    }

    /// The file at an absolute `path` with links resolved, or `None` if it does not exist. Fails if
    /// it may not be read.
    pub(super) fn find(&self, path: &Path) -> Result<Option<PathBuf>, EvalError> {
        let path = self.relative_to_repository(path);
        self.context.limit.charge_path(&path)?;
        self.file_access(self.context.repository.dir()).find(&path)
    }

    /// Reads the Terragrunt file at an absolute `path`.
    pub(super) fn load(&self, path: &Path) -> Result<Rc<TerragruntFile>, EvalError> {
        if let Some(file) = self.context.files.borrow().get(path) {
            return Ok(Rc::clone(file));
        }

        let name = self.relative_to_repository(path);
        let metadata = self.find(path)?.and_then(|file| file.metadata().ok());
        let Some(size) = metadata.map(|metadata| metadata.len()) else {
            let message = format!("the file `{}` does not exist", name.escape_debug());
            return Err(EvalError::Invalid(message));
        };
        self.context.limit.charge(usize::try_from(size).unwrap_or(usize::MAX))?;

        // The error is not quoted, because the path can name any file of the repository.
        let invalid = |_| EvalError::FileDenied { path: name, reason: "it is invalid".to_owned() };
        let file = Rc::new(TerragruntFile::read(path, self.context.repository).map_err(invalid)?);
        self.context.files.borrow_mut().insert(path.to_owned(), Rc::clone(&file));
        Ok(file)
    }

    fn relative_to_repository(&self, path: &Path) -> String {
        to_slash_string(self.context.repository.relative_path(path))
    }

    pub(super) fn file_access(&self, base: &Path) -> FileAccess {
        FileAccess {
            base: base.to_owned(),
            read_root: Some(self.context.repository.clone()),
            log: None,
        }
    }

    /// The part of `expression` that the attributes in `path` select. `definition` names it in
    /// errors.
    fn evaluate(
        &self,
        definition: &str,
        expression: &Expression,
        path: &[&str],
        depth: usize,
    ) -> EvalResult {
        if let (Expression::Object(members), [name, rest @ ..]) = (expression, path) {
            let key = Expression::Template(vec![TemplatePart::Literal((*name).into())]);
            if let Some((_, member)) = members.iter().rfind(|(candidate, _)| *candidate == key) {
                return self.evaluate(definition, member, rest, depth);
            }
        }

        // Unlike Terragrunt's own functions, `file` resolves paths relative to the calling file.
        let files = self.file_access(self.file.dir());
        let evaluator =
            Evaluator::new(self, &files, &self.context.limit).with_unknown_values(definition);
        evaluator.evaluate_part(expression, path, depth).map_err(EvalError::truncate)
    }

    /// The argument `name` of a block as a string, or `None` if it is missing or null.
    pub(super) fn text(
        &self,
        block_name: &str,
        block: &Expressions,
        name: &str,
        depth: usize,
    ) -> Result<Option<Arc<str>>, EvalError> {
        if !block.contains_key(name) {
            return Ok(None);
        }

        let value = self.block(block_name, block, &[name], depth)?;
        self.known_text(&value)
            .map_err(|error| error.outside_definition(&format!("{block_name}.{name}")))
    }

    /// A value as a string, or `None` if it is null.
    pub(super) fn known_text(&self, value: &Value) -> Result<Option<Arc<str>>, EvalError> {
        value.settle(&self.context.limit, |value| {
            if value.is_null() { Ok(None) } else { expect_string(value).map(Some) }
        })
    }

    /// The part of a block that `path` selects. `block_name` must be unique in this file.
    pub(super) fn block(
        &self,
        block_name: &str,
        block: &Expressions,
        path: &[&str],
        depth: usize,
    ) -> EvalResult {
        let [name, rest @ ..] = path else {
            let names = block.keys().map(String::as_str);
            return object(names, |name| self.block(block_name, block, &[name], depth));
        };

        let full_name = format!("{block_name}.{}", path.join("."));
        let Some(text) = block.get(*name) else {
            let message = format!("`{}` does not exist", full_name.escape_debug());
            return Err(EvalError::MissingAttribute { message, following: rest.len() });
        };

        let UnitContext { limit, values, .. } = self.context;
        let key = (self.main.path.clone(), self.file.path.clone(), full_name.clone());
        let (main_path, file_path, _) = &key;
        limit
            .charge(main_path.as_os_str().len() + file_path.as_os_str().len() + full_name.len())?;
        if let Some(cached) = values.borrow().get(&key) {
            return cached.clone();
        }

        values.borrow_mut().insert(key.clone(), Err(EvalError::Cycle { name: full_name }));
        let definition = format!("{block_name}.{name}");
        let value = text
            .parse(limit)
            .and_then(|expression| self.evaluate(&definition, &expression, rest, depth));
        values.borrow_mut().insert(key, value.clone());
        value
    }

    /// The value at `path` in the locals. Terragrunt evaluates all locals before their uses, so
    /// `try` does not catch a failure in the definition of one.
    fn local(&self, path: &[&str], depth: usize) -> EvalResult {
        let locals = &self.file.locals;
        let [name, ..] = path else {
            return object(locals.keys().map(String::as_str), |name| self.local(&[name], depth));
        };

        let value = self.block("local", locals, path, depth);
        value.map_err(|error| error.in_definition(&format!("local.{name}")))
    }

    /// The value at `path` in this file, as `expose` and `read_terragrunt_config` show it.
    pub(super) fn exposed(&self, path: &[&str], depth: usize) -> EvalResult {
        let file = &self.file;
        match path {
            [] => object(EXPOSED_NAMES, |name| self.exposed(&[name], depth)),
            ["locals", rest @ ..] => self.local(rest, depth),
            _ if !file.includes.is_empty() => {
                Err(EvalError::Unsupported("the merged settings of a file with `include`"))
            }
            ["inputs", ..] if file.unknown_block.is_some() => {
                self.require_understood().map(|()| Value::Null)
            }
            [name, ..] if file.arguments.contains_key(*name) => self.argument(path, depth),
            ["inputs", rest @ ..] => select(Value::Null, rest),
            ["terraform", "source"] => self.block("terraform", &file.terraform, &["source"], depth),
            ["terraform"] if file.terraform.contains_key("source") => {
                let source =
                    Value::or_unknown(self.exposed(&["terraform", "source"], depth), "source")?;
                let reason = EvalError::not_static("terraform", &[]);
                let members = [("source".into(), source)].into();
                Ok(Unknown::Object { reason, members, has_all_values: false }.into())
            }
            ["generate", rest @ ..] => {
                let blocks = file.generate.iter().map(|(label, block)| {
                    let value = self.block(&format!("generate.{label}"), block, &[], depth)?;
                    Ok((Arc::from(label.as_str()), value))
                });
                select(Value::object(blocks.collect::<Result<Vec<_>, EvalError>>()?), rest)
            }
            [name, rest @ ..] => Err(EvalError::not_static(name, rest)),
        }
    }

    /// The value at `path` in the top-level arguments, those outside of blocks.
    pub(super) fn argument(&self, path: &[&str], depth: usize) -> EvalResult {
        self.block(ARGUMENTS, &self.file.arguments, path, depth)
    }

    /// Fails if the file, or the one that includes it, has a block that is not understood.
    fn require_understood(&self) -> Result<(), EvalError> {
        match self.file.unknown_block.as_ref().or(self.main.unknown_block.as_ref()) {
            Some(kind) => Err(unknown_block_error(kind)),
            None => Ok(()),
        }
    }

    /// The value at `path` in `values`: from the file that a stack has written, or else the default.
    fn values(&self, path: &[&str], depth: usize) -> EvalResult {
        self.require_understood()?;

        let file = self.file.dir().join(VALUES_FILE);
        let given = |path| Self::new(self.context, self.load(&file)?).argument(path, depth);
        let Some(declared) = &self.file.values else { return given(path) };
        let [name, rest @ ..] = path else {
            return object(declared.keys().map(String::as_str), |name| self.values(&[name], depth));
        };

        let full_name = format!("{ARGUMENTS}.{}", name.escape_debug());
        let Some(variable) = declared.get(*name) else {
            let message = format!("`{full_name}` is not declared");
            return Err(EvalError::MissingAttribute { message, following: rest.len() });
        };

        let limit = &self.context.limit;
        let resolve = || {
            let is_given =
                self.find(&file)?.is_some() && self.load(&file)?.arguments.contains_key(*name);
            let value =
                if is_given { Some(given(&path[..1])?) } else { variable.default_value(limit)? };
            let value = value.ok_or_else(|| EvalError::invalid("it is not set"))?;
            variable.finalize_value(value.require_known()?, limit)
        };
        select(resolve().map_err(|error| error.in_definition(&full_name))?, rest)
    }

    /// The location `path.NAME`. Terragrunt defines each one only where it exists.
    fn location(&self, name: &str) -> EvalResult {
        let UnitContext { unit_dir, is_stack, .. } = *self.context;
        let mut own_files = UNIT_FILES.into_iter().chain([STACK_FILE, AUTOINCLUDE_FILE]);
        let is_read = self.main.dir() != unit_dir && !is_stack;

        let location = match name {
            "unit" => (!is_stack).then_some(unit_dir),
            "stack" => is_stack.then_some(unit_dir),
            "include" => self.is_included().then_some(&*self.file.path),
            "read" => (is_read || !own_files.any(|own| self.main.path.ends_with(own)))
                .then_some(&*self.main.path),
            _ => return Err(EvalError::not_static("path", &[name])),
        };
        let undefined = || EvalError::Invalid(format!("`path.{name}` is not defined here"));
        Ok(to_slash_string(location.ok_or_else(undefined)?).into())
    }

    /// A part of an included file. `path` starts with its label, if it has one.
    fn resolve_include(&self, path: &[&str], depth: usize) -> EvalResult {
        let includes = &self.main.includes;
        let labelled = includes.iter().find(|(label, _)| path.first() == Some(&label.as_str()));
        let found = labelled.or_else(|| includes.iter().find(|(label, _)| label.is_empty()));
        let (label, block) = found.ok_or_else(|| EvalError::not_static("include", path))?;

        let main = Self::new(self.context, Rc::clone(&self.main));
        let included = main.included(&main.include_path(label, block, depth)?)?;
        included.exposed(&path[usize::from(labelled.is_some())..], depth)
    }
}

impl ReferenceResolver for Scope<'_> {
    fn resolve(&self, root: &str, path: &[&str], depth: usize) -> EvalResult {
        match (root, path, &self.element) {
            ("local", ..) => self.local(path, depth),
            ("include", ..) => self.resolve_include(path, depth),
            ("values", ..) => self.values(path, depth),
            ("path", [name], _) => self.location(name),
            (_, _, Some((name, element))) if root == *name => select(element.clone(), path),
            (..) => Err(EvalError::not_static(root, path)),
        }
    }

    fn defines_function(&self, name: &str) -> bool {
        functions::is_defined(name)
    }

    fn call(&self, name: &str, arguments: &[Value], path: &[&str], depth: usize) -> EvalResult {
        functions::call(self, name, arguments, path, depth)
    }

    fn on_file_read(&self, path: &str) {
        if self.context.limit.charge_path(path).is_ok()
            && let Ok(Some(file)) = self.file_access(self.file.dir()).find(path)
        {
            self.context.snippets.borrow_mut().insert(file);
        }
    }
}

/// Why a value is unknown, which a block of the unknown type `kind` may change.
pub(super) fn unknown_block_error(kind: &str) -> EvalError {
    EvalError::Restricted(ValueRestriction::UnknownBlock { kind: kind.to_owned() })
}

/// The member `name` of an object, or null if it has none.
pub(super) fn member(object: &Value, name: &str) -> EvalResult {
    match select(object.clone(), &[name]) {
        Err(EvalError::MissingAttribute { .. }) => Ok(Value::Null),
        value => value,
    }
}

/// An object in which a member that cannot be computed is unknown.
fn object<'n>(
    names: impl IntoIterator<Item = &'n str>,
    value: impl Fn(&str) -> EvalResult,
) -> EvalResult {
    let members =
        names.into_iter().map(|name| Ok((Arc::from(name), Value::or_unknown(value(name), name)?)));
    Ok(Value::object(members.collect::<Result<Vec<_>, EvalError>>()?))
}
