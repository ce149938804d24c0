//! Files with values for the variables of a root module: `terraform.tfvars`, `*.auto.tfvars`
//! (facts/modules 5.4) and those of `--var-file`.
//!
//! The values are only used to evaluate the sources of module calls, and sources are sent to
//! servers. The repository may be untrusted. The attack and its defence:
//! - *A variables file that is a symlink*, to send a file of this machine to a server, e.g. one
//!   with tokens or a state: the variables that such a file sets are unknown (promise 5).
//!
//! A file that is not read could set any variable. All values are therefore treated as unknown,
//! except those that later files set.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::Path;

use provender_foundation::fs::{self, LinkedFile, ReadRoot, ResolvedPath};
use provender_foundation::hcl::{self, MAX_CONFIG_BYTES};
use provender_foundation::text;

use crate::eval::{
    InputValue, ModuleInputs, Value, ValueRestriction, encode_json, is_state_file, parse_tfvars,
};
use crate::scan::{GeneratedText, is_json};
use crate::terragrunt::{IfExists, Unit};

const FIXED_NAMES: [&str; 2] = ["terraform.tfvars", "terraform.tfvars.json"];

/// The file that Terragrunt writes while the tool runs, with the `inputs` that are null.
const NULL_INPUTS_FILE: &str = ".terragrunt-null-vars.auto.tfvars.json";

/// Adds the values of the files in `dir` to `inputs`. As in the tools, later files take precedence.
pub(crate) fn load_auto_tfvars(dir: &Path, repository: &ReadRoot, inputs: &mut ModuleInputs) {
    load_in_order(auto_tfvars_names(dir).into_iter(), inputs, |name, inputs| {
        load_tfvars_in_repository(&dir.join(name), repository, inputs);
    });
}

/// Calls `load` for those of `names` that the tools load by themselves, and adds a unit's null inputs
/// where their file sorts.
fn load_in_order(
    names: impl Iterator<Item = OsString>,
    inputs: &mut ModuleInputs,
    load: impl Fn(OsString, &mut ModuleInputs),
) {
    let nulls = std::mem::take(&mut inputs.null_inputs);
    let null_file = (!nulls.is_empty()).then(|| OsString::from(NULL_INPUTS_FILE));

    for name in in_load_order(names.chain(null_file.clone())) {
        if Some(&name) == null_file.as_ref() {
            let null = InputValue::Evaluated(Ok(Value::Null));
            inputs.variables.extend(nulls.iter().map(|name| (name.clone(), null.clone())));
        } else {
            load(name, inputs);
        }
    }
}

/// Like [`load_auto_tfvars`], for the working copy of the Terragrunt `unit`. It has the
/// generated files, those of the unit, and those of the source in `source_dir`.
pub(crate) fn load_working_copy_tfvars(
    unit_dir: &Path,
    repository: &ReadRoot,
    unit: &Unit,
    source_dir: &Path,
    read_root: Option<&ReadRoot>,
    inputs: &mut ModuleInputs,
) {
    let own = auto_tfvars_names(unit_dir);
    let generated = unit.generated.iter().map(|file| OsString::from(&file.path));

    let names = generated.chain(own.clone()).chain(auto_tfvars_names(source_dir));
    load_in_order(names, inputs, |name, inputs| {
        let in_unit = unit_dir.join(&name);
        let in_source = source_dir.join(&name);
        let generated = unit.generated_file(&in_unit);
        let generated =
            generated.filter(|file| file.if_exists == IfExists::Overwrite || !in_source.exists());

        match (generated, read_root) {
            (Some(file), _) => load_generated_tfvars(&file.path, &file.contents, inputs),
            (None, _) if own.contains(&name) => {
                load_tfvars_in_repository(&in_unit, repository, inputs);
            }
            (None, Some(read_root)) => load_tfvars_in_repository(&in_source, read_root, inputs),
            (None, None) => inputs.mark_all_unknown(ValueRestriction::UnitInputs),
        }
    });
}

fn load_generated_tfvars(path: &str, contents: &GeneratedText, inputs: &mut ModuleInputs) {
    let values = parse_values(Path::new(path), contents.text.as_bytes()).ok();
    let has_known_names = |values: &BTreeMap<String, _>| {
        values.keys().all(|name| contents.reasons_in(name).next().is_none())
    };
    let Some(values) = values.filter(has_known_names) else {
        return inputs.mark_all_unknown(ValueRestriction::UnitInputs);
    };

    for (name, value) in values {
        // A placeholder outside of a string is an invalid reference, which the error names.
        let text = match &value {
            InputValue::Evaluated(Ok(value)) => encode_json(value),
            InputValue::Evaluated(Err(error)) => error.to_string(),
            InputValue::Unparsed(text) => text.clone(),
        };
        let reason = contents.reasons_in(&text).next().cloned();
        inputs
            .variables
            .insert(name, reason.map_or(value, |reason| InputValue::Evaluated(Err(reason))));
    }
}

/// Adds the values of a file that the user specified. It may be anywhere, but if its path passes
/// through a symlink in the repository, it is treated like a file of the repository.
pub(crate) fn load_var_file(file: &Path, repository: &ReadRoot, inputs: &mut ModuleInputs) {
    if fs::is_stream(file) {
        return inputs.mark_all_unknown(ValueRestriction::Pipe { file: file.to_owned() });
    }

    let is_linked = |resolved: ResolvedPath| {
        resolved.links.iter().any(|link| link.starts_with(repository.dir()))
    };
    if ResolvedPath::resolve(file).map_or(true, is_linked) {
        return load_tfvars_in_repository(file, repository, inputs);
    }

    let bytes = fs::read_capped(file, MAX_CONFIG_BYTES).map_err(|error| error.source.to_string());
    merge_values(file, bytes.and_then(|bytes| parse_values(file, &bytes)), inputs);
}

fn load_tfvars_in_repository(file: &Path, repository: &ReadRoot, inputs: &mut ModuleInputs) {
    let read =
        repository.read_following_links(file, MAX_CONFIG_BYTES).map_err(|error| error.to_string());
    let parsed = read.and_then(|LinkedFile { bytes, outside }| {
        let is_secret = outside.is_some() || (file.is_symlink() && is_state_file(&bytes));
        let mut values = parse_values(file, &bytes)?;
        if is_secret {
            for value in values.values_mut() {
                *value = InputValue::restricted(ValueRestriction::ExternalFile {
                    file: file.to_owned(),
                });
            }
        }
        Ok(values)
    });

    merge_values(file, parsed, inputs);
}

fn merge_values(
    file: &Path,
    values: Result<BTreeMap<String, InputValue>, String>,
    inputs: &mut ModuleInputs,
) {
    match values {
        Ok(values) => inputs.variables.extend(values),
        Err(reason) => inputs
            .mark_all_unknown(ValueRestriction::UnreadableFile { file: file.to_owned(), reason }),
    }
}

fn auto_tfvars_names(dir: &Path) -> Vec<OsString> {
    let Ok(entries) = std::fs::read_dir(dir) else {
        return Vec::new();
    };

    let is_file = |name: &OsString| {
        let path = dir.join(name);
        is_auto_tfvars(&name.to_string_lossy()) || path.is_file() || path.is_symlink()
    };
    let names = entries.flatten().map(|entry| entry.file_name());
    let mut names = in_load_order(names.chain(FIXED_NAMES.map(OsString::from)));
    names.retain(is_file);
    names
}

/// Those of `names` that the tools load without an option, in their order.
fn in_load_order(names: impl Iterator<Item = OsString>) -> Vec<OsString> {
    let names: BTreeSet<_> = names.collect();
    let fixed = FIXED_NAMES.map(OsString::from).into_iter().filter(|name| names.contains(name));
    let auto = names.iter().filter(|name| is_auto_tfvars(&name.to_string_lossy()));
    fixed.chain(auto.cloned()).collect()
}

/// Whether the tools load a file with this name in a root module, without an option.
pub(crate) fn is_default_tfvars(name: &str) -> bool {
    FIXED_NAMES.contains(&name) || is_auto_tfvars(name)
}

fn is_auto_tfvars(name: &str) -> bool {
    name.strip_suffix(".json").unwrap_or(name).ends_with(".auto.tfvars")
}

/// The values in a file, or the reason why it is invalid.
fn parse_values(file: &Path, bytes: &[u8]) -> Result<BTreeMap<String, InputValue>, String> {
    let is_json = is_json(file);
    let text = if is_json { text::decode_utf8(bytes) } else { hcl::decode(bytes) };
    let text = text.map_err(|error| format!("line {}: {error}", error.position.line))?;
    let values = parse_tfvars(&text, is_json)?;

    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let with_file_name = |(variable, value)| match value {
        InputValue::Evaluated(value) => {
            (variable, InputValue::Evaluated(value.map_err(|error| error.in_function(&name))))
        }
        InputValue::Unparsed(_) => (variable, value),
    };
    Ok(values.into_iter().map(with_file_name).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inputs(dir: &Path) -> ModuleInputs {
        let mut inputs = ModuleInputs::for_root();
        load_auto_tfvars(dir, &ReadRoot::for_checkout(dir), &mut inputs);
        inputs
    }

    #[test]
    fn later_files_win() {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in [
            ("terraform.tfvars", "a = \"1\"\nb = \"1\"\nc = foo()\n"),
            ("terraform.tfvars.json", "{\"b\": \"2\"}"),
            (".z.auto.tfvars", "b = \"3\"\n"),
            ("other.tfvars", "a = \"9\"\n"),
        ] {
            std::fs::write(dir.path().join(name), text).unwrap();
        }

        let mut inputs = inputs(dir.path());
        assert_eq!(inputs.variables["a"], InputValue::Evaluated(Ok("1".into())));
        assert_eq!(inputs.variables["b"], InputValue::Evaluated(Ok("3".into())));
        assert!(matches!(inputs.variables["c"], InputValue::Evaluated(Err(_))));
        assert_eq!(inputs.unknown_reason, None);

        let repository = ReadRoot::for_checkout(dir.path());
        load_var_file(&dir.path().join("other.tfvars"), &repository, &mut inputs);
        assert_eq!(inputs.variables["a"], InputValue::Evaluated(Ok("9".into())));
    }

    #[cfg(unix)]
    #[test]
    fn var_file_cannot_follow_a_symlink_out_of_the_repository() {
        use std::os::unix::fs::symlink;

        let dir = tempfile::tempdir().unwrap();
        let repository = dir.path().join("repository");
        for (file, text) in [
            ("tokens.json", "{\"a\": \"secret\"}"),
            ("repository/ci.json", "{\"a\": \"1\"}"),
            ("repository/real/terraform.json", r#"{"a": "state", "serial": 1, "lineage": "l"}"#),
        ] {
            std::fs::create_dir_all(dir.path().join(file).parent().unwrap()).unwrap();
            std::fs::write(dir.path().join(file), text).unwrap();
        }
        symlink("../tokens.json", repository.join("link.json")).unwrap();
        symlink("..", repository.join("up")).unwrap();
        symlink("real/terraform.json", repository.join("near.json")).unwrap();

        let read = |name: &str| {
            let mut inputs = ModuleInputs::for_root();
            let read_root = ReadRoot::for_checkout(&repository);
            load_var_file(&repository.join(name), &read_root, &mut inputs);
            inputs.variables.get("a").cloned()
        };

        assert_eq!(read("ci.json"), Some(InputValue::Evaluated(Ok("1".into()))));
        for name in ["link.json", "up/tokens.json", "near.json"] {
            assert!(matches!(read(name), Some(InputValue::Evaluated(Err(_)))), "{name}");
        }
        assert_eq!(read("../tokens.json"), Some(InputValue::Evaluated(Ok("secret".into()))));
    }

    #[test]
    fn unreadable_file_makes_earlier_values_unknown() {
        let dir = tempfile::tempdir().unwrap();
        for broken in ["b = ", "b = ["] {
            for (name, text) in [
                ("terraform.tfvars", "a = \"1\""),
                ("m.auto.tfvars", broken),
                ("z.auto.tfvars", "c = \"3\"\n"),
            ] {
                std::fs::write(dir.path().join(name), text).unwrap();
            }

            let inputs = inputs(dir.path());
            assert_eq!(inputs.variables.keys().collect::<Vec<_>>(), ["c"]);
            assert!(matches!(inputs.unknown_reason, Some(ValueRestriction::UnreadableFile { .. })));
        }
    }

    #[cfg(unix)]
    #[test]
    fn symlink_to_an_external_file_gives_no_values() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("root");
        std::fs::create_dir(&root).unwrap();
        let text = "{\"token\": \"hunter2\"}";
        for name in ["tokens.tfvars.json", "root/terraform.tfstate", "root/other.tfvars.json"] {
            std::fs::write(dir.path().join(name), text).unwrap();
        }

        let link = root.join("terraform.tfvars.json");
        for (target, is_known) in [
            ("../tokens.tfvars.json", false),
            ("terraform.tfstate", false),
            ("other.tfvars.json", true),
        ] {
            std::os::unix::fs::symlink(target, &link).unwrap();
            let inputs = inputs(&root);
            let value = &inputs.variables["token"];
            assert_eq!(matches!(value, InputValue::Evaluated(Ok(_))), is_known, "{target}");
            assert_eq!(inputs.unknown_reason, None);
            std::fs::remove_file(&link).unwrap();
        }
    }
}
