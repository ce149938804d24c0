//! Terragrunt's own functions, as far as they need no program and no network.

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use provender_foundation::fs::{normalize_path, relative_path, to_slash_string};
use provender_foundation::hcl;

use crate::eval::{
    EvalError, EvalResult, InputValue, Value, encode_json, expect_string, parse_tfvars, select,
};
use crate::terragrunt::file_names::{UNIT_FILES, unit_file};
use crate::terragrunt::scope::Scope;

/// The only function that returns an object, whose attributes are evaluated on demand.
const READ_CONFIG: &str = "read_terragrunt_config";

/// The name of a function on strings, its number of arguments, and its implementation.
type Function = (&'static str, RangeInclusive<usize>, fn(&FunctionCall<'_>) -> EvalResult);

const FUNCTIONS: &[Function] = &[
    ("abspath", 1..=1, abspath),
    ("find_in_parent_folders", 0..=2, find_in_parent_folders),
    ("get_env", 1..=2, get_env),
    ("get_original_terragrunt_dir", 0..=0, |call| Ok(path_value(call.scope.context.unit_dir))),
    ("get_parent_terragrunt_dir", 0..=1, |call| Ok(path_value(&call.include_dir()?))),
    ("get_path_from_repo_root", 0..=0, |call| Ok(path_between(call.repository_dir()?, call.dir()))),
    ("get_path_to_repo_root", 0..=0, |call| Ok(path_between(call.dir(), call.repository_dir()?))),
    ("get_repo_root", 0..=0, |call| Ok(path_value(call.repository_dir()?))),
    ("get_terragrunt_dir", 0..=0, |call| Ok(path_value(call.dir()))),
    ("mark_as_read", 1..=1, |call| Ok(Value::String(Arc::clone(&call.arguments[0])))),
    ("path_relative_from_include", 0..=1, |call| {
        Ok(path_between(call.dir(), &call.include_dir()?))
    }),
    ("path_relative_to_include", 0..=1, |call| Ok(path_between(&call.include_dir()?, call.dir()))),
    ("read_tfvars_file", 1..=1, read_tfvars_file),
];

pub(super) fn is_defined(name: &str) -> bool {
    name == READ_CONFIG || FUNCTIONS.iter().any(|(candidate, ..)| *candidate == name)
}

/// Calls the Terragrunt function `name`, and returns the part of its result that the attribute
/// names in `path` select.
pub(super) fn call(
    scope: &Scope<'_>,
    name: &str,
    arguments: &[Value],
    path: &[&str],
    depth: usize,
) -> EvalResult {
    if let (READ_CONFIG, [file, default @ ..]) = (name, arguments) {
        let file = config_file(scope, &expect_string(file)?)?;
        return match default {
            [default] if scope.find(&file)?.is_none() => select(default.clone(), path),
            _ => Scope::new(scope.context, scope.load(&file)?)
                .exposed(path, depth)
                .map_err(EvalError::in_read_file),
        };
    }

    let count = arguments.len();
    let found = FUNCTIONS
        .iter()
        .find(|(candidate, counts, _)| *candidate == name && counts.contains(&count));
    let Some((.., function)) = found else {
        return Err(EvalError::Invalid(format!("`{name}` does not accept {count} arguments")));
    };

    let arguments = arguments.iter().map(expect_string).collect::<Result<_, _>>()?;
    select(function(&FunctionCall { scope, arguments, depth })?, path)
}

/// The file that `read_terragrunt_config` reads for `path`, which may name a unit's directory.
fn config_file(scope: &Scope<'_>, path: &str) -> Result<PathBuf, EvalError> {
    let path = scope.absolute(path);

    // `find` refuses a path outside the repository, so that nothing there is probed (promise 5).
    if scope.find(&path)?.is_some() || !path.is_dir() {
        return Ok(path);
    }
    Ok(unit_file(&path).unwrap_or_else(|| path.join(UNIT_FILES[0])))
}

struct FunctionCall<'c> {
    scope: &'c Scope<'c>,
    arguments: Vec<Arc<str>>,
    depth: usize,
}

impl FunctionCall<'_> {
    fn argument(&self, index: usize) -> Option<&str> {
        self.arguments.get(index).map(|argument| &**argument)
    }

    /// The directory of the calling file, or of the file that includes it.
    fn dir(&self) -> &Path {
        self.scope.main.dir()
    }

    fn repository_dir(&self) -> Result<&Path, EvalError> {
        let dir = self.scope.context.repository.dir();
        if !dir.join(".git").exists() {
            return Err(EvalError::Unsupported(
                "the parent directories outside of a git repository",
            ));
        }
        Ok(dir)
    }

    /// The directory of the included file. That is the calling file if it is itself included.
    /// Otherwise it is the only `include`, or the `include` whose label is the first argument.
    fn include_dir(&self) -> Result<PathBuf, EvalError> {
        let scope = self.scope;
        let include = match scope.known_includes() {
            all if all.is_empty() || scope.is_included() => return Ok(scope.file.dir().to_owned()),
            [only] => Some(only),
            all => all.iter().find(|(label, _)| Some(label.as_str()) == self.argument(0)),
        };
        let (label, block) =
            include.ok_or_else(|| EvalError::invalid("the label of an `include` is missing"))?;

        let main = Scope::new(scope.context, Rc::clone(&scope.main));
        let mut path = main.include_path(label, block, self.depth)?;
        path.pop();
        Ok(path)
    }
}

/// Refuses a relative path, because its result depends on where the user runs Terragrunt.
fn abspath(call: &FunctionCall<'_>) -> EvalResult {
    let path = Path::new(&*call.arguments[0]);
    if path.is_relative() {
        return Err(EvalError::Unsupported("the current directory"));
    }
    Ok(path_value(&normalize_path(path)))
}

fn get_env(call: &FunctionCall<'_>) -> EvalResult {
    let name = &call.arguments[0];
    call.scope.context.limit.charge(name.len())?;
    call.scope.context.has_read_variable.set(true);

    let value = call.scope.context.environment.get(name)?.or(call.argument(1));
    value.map(Value::from).ok_or_else(|| EvalError::UnsetVariable { variable: name.to_string() })
}

/// The values of a variables file as JSON. A relative path starts at the unit, or at the file that
/// `read_terragrunt_config` reads.
fn read_tfvars_file(call: &FunctionCall<'_>) -> EvalResult {
    let path = &call.arguments[0];
    let limit = &call.scope.context.limit;
    limit.charge_path(path)?;

    let bytes = call.scope.file_access(call.dir()).read(path)?;
    limit.charge(bytes.len().saturating_mul(8))?;

    // The error is not quoted, because the path can name any file of the repository.
    let invalid =
        || EvalError::FileDenied { path: path.to_string(), reason: "it is invalid".to_owned() };
    let text = hcl::decode(&bytes).map_err(|_| invalid())?;
    let values = parse_tfvars(&text, path.ends_with("json")).map_err(|_| invalid())?;

    let members = values.into_iter().map(|(name, value)| match value {
        InputValue::Evaluated(Ok(value)) => Ok((Arc::from(name), value)),
        InputValue::Evaluated(Err(_)) | InputValue::Unparsed(_) => Err(invalid()),
    });
    Ok(encode_json(&Value::object(members.collect::<Result<Vec<_>, _>>()?)).into())
}

/// Searches the parent directories for a name. The search ends at the top of the repository, so
/// that a unit cannot probe for other files on the machine (promise 5).
fn find_in_parent_folders(call: &FunctionCall<'_>) -> EvalResult {
    let context = call.scope.context;
    let names = call.argument(0).map_or(UNIT_FILES.to_vec(), |name| vec![name]);
    let parents = call.dir().ancestors().skip(1);
    for dir in parents.take_while(|dir| context.repository.resolve(dir).is_ok()) {
        for name in &names {
            context.limit.charge_path(name)?;
            let path = normalize_path(&dir.join(name.trim_start_matches('/')));
            if path.parent() != Some(dir) {
                // A name with `..` or a slash could lead out of the repository, which `find`
                // refuses.
                call.scope.find(&path)?;
            }

            if path.symlink_metadata().is_ok() {
                return Ok(path_value(&path));
            }
        }
    }

    call.repository_dir()?;
    let name = names.first().copied().unwrap_or_default().escape_debug();
    call.argument(1)
        .map(Value::from)
        .ok_or_else(|| EvalError::Invalid(format!("no parent directory has `{name}`")))
}

fn path_value(path: &Path) -> Value {
    to_slash_string(path).into()
}

fn path_between(from: &Path, to: &Path) -> Value {
    path_value(&relative_path(from, to))
}
