//! Files with values for the variables of a root module: `terraform.tfvars`, `*.auto.tfvars`
//! (facts/modules 5.4) and those of `--var-file`.
//!
//! The values are only used to evaluate the sources of module calls, and sources are sent to
//! servers. The repository may be untrusted. Known attack, and the answer:
//! - *A link in place of a variables file*, to send a file of this machine to a server, e.g. one
//!   with tokens or a state: the variables that such a file sets are unknown (promise 5).
//!
//! A file that is not read could set any variable. All values are therefore treated as unknown,
//! except those that later files set.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;

use crate::config::values::{Given, Inputs, Withheld, is_state, values_of_file};
use crate::disk::{self, Boundary, LinkedFile, Way};
use crate::document::{MAX_HCL_BYTES, hcl};

/// Adds the values of the files in `dir` to `inputs`. As in the tools, later files take precedence.
pub(super) fn add_values_of_files(dir: &Path, repository: &Boundary, inputs: &mut Inputs) {
    for name in names(dir) {
        add_values_in_repository(&dir.join(name), repository, inputs);
    }
}

/// Adds the values of a file that the user specified. It may be anywhere, unless a link in the
/// repository decides where that is.
pub(super) fn add_values_of_named_file(file: &Path, repository: &Boundary, inputs: &mut Inputs) {
    let is_linked = |way: Way| way.links.iter().any(|link| link.starts_with(repository.dir()));
    if Way::of(file).map_or(true, is_linked) {
        return add_values_in_repository(file, repository, inputs);
    }
    let bytes = disk::read_capped(file, MAX_HCL_BYTES).map_err(|error| error.source.to_string());
    add(file, bytes.and_then(|bytes| values(file, bytes)), inputs);
}

fn add_values_in_repository(file: &Path, repository: &Boundary, inputs: &mut Inputs) {
    let read = repository.read_linked(file, MAX_HCL_BYTES).map_err(|error| error.to_string());
    let found = read.and_then(|LinkedFile { bytes, outside }| {
        let is_secret = outside.is_some() || (file.is_symlink() && is_state(&bytes));
        let mut values = values(file, bytes)?;
        for value in values.values_mut().filter(|_| is_secret) {
            *value = Given::withheld(Withheld::Outside { file: file.to_owned() });
        }
        Ok(values)
    });
    add(file, found, inputs);
}

fn add(file: &Path, values: Result<BTreeMap<String, Given>, String>, inputs: &mut Inputs) {
    match values {
        Ok(values) => inputs.variables.extend(values),
        Err(reason) => inputs.forget(Withheld::File { file: file.to_owned(), reason }),
    }
}

fn names(dir: &Path) -> Vec<OsString> {
    let Ok(entries) = std::fs::read_dir(dir) else {
        return Vec::new();
    };
    let names = entries.flatten().map(|entry| entry.file_name());
    let mut auto: Vec<OsString> = names.filter(|name| is_auto(&name.to_string_lossy())).collect();
    auto.sort();
    let fixed = ["terraform.tfvars", "terraform.tfvars.json"];
    let fixed = fixed.iter().filter(|name| dir.join(name).is_file() || dir.join(name).is_symlink());
    fixed.map(OsString::from).chain(auto).collect()
}

fn is_auto(name: &str) -> bool {
    name.strip_suffix(".json").unwrap_or(name).ends_with(".auto.tfvars")
}

/// The values in a file, or the reason why it is invalid.
fn values(file: &Path, bytes: Vec<u8>) -> Result<BTreeMap<String, Given>, String> {
    let is_json = file.extension().is_some_and(|extension| extension == "json");
    let text = if is_json { String::from_utf8(bytes).ok() } else { hcl::decode(bytes) };
    let values = values_of_file(&text.ok_or("it is not UTF-8 text")?, is_json)?;
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let named = |(variable, value)| match value {
        Given::Value(value) => (variable, Given::Value(value.map_err(|it| it.within(&name)))),
        Given::Text(_) => (variable, value),
    };
    Ok(values.into_iter().map(named).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inputs(dir: &Path) -> Inputs {
        let mut inputs = Inputs::of_root();
        add_values_of_files(dir, &Boundary::of_checkout(dir), &mut inputs);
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
        assert_eq!(inputs.variables["a"], Given::Value(Ok("1".into())));
        assert_eq!(inputs.variables["b"], Given::Value(Ok("3".into())));
        assert!(matches!(inputs.variables["c"], Given::Value(Err(_))));
        assert_eq!(inputs.unread, None);
        let repository = Boundary::of_checkout(dir.path());
        add_values_of_named_file(&dir.path().join("other.tfvars"), &repository, &mut inputs);
        assert_eq!(inputs.variables["a"], Given::Value(Ok("9".into())));
    }

    #[cfg(unix)]
    #[test]
    fn named_file_in_the_repository_is_no_way_out_of_it() {
        use std::os::unix::fs::symlink;

        let dir = tempfile::tempdir().unwrap();
        let repository = dir.path().join("repository");
        for (file, text) in [
            ("tokens.json", "{\"a\": \"secret\"}"),
            ("repository/ci.json", "{\"a\": \"1\"}"),
            ("repository/real/terraform.json", "{\"a\": \"state\", \"terraform_version\": \"1\"}"),
        ] {
            std::fs::create_dir_all(dir.path().join(file).parent().unwrap()).unwrap();
            std::fs::write(dir.path().join(file), text).unwrap();
        }
        symlink("../tokens.json", repository.join("link.json")).unwrap();
        symlink("..", repository.join("up")).unwrap();
        symlink("real/terraform.json", repository.join("near.json")).unwrap();
        let read = |name: &str| {
            let mut inputs = Inputs::of_root();
            let within = Boundary::of_checkout(&repository);
            add_values_of_named_file(&repository.join(name), &within, &mut inputs);
            inputs.variables.get("a").cloned()
        };
        assert_eq!(read("ci.json"), Some(Given::Value(Ok("1".into()))));
        for name in ["link.json", "up/tokens.json", "near.json"] {
            assert!(matches!(read(name), Some(Given::Value(Err(_)))), "{name}");
        }
        assert_eq!(read("../tokens.json"), Some(Given::Value(Ok("secret".into()))));
    }

    #[test]
    fn behind_a_file_that_cannot_be_read_no_value_is_sure() {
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
            assert!(matches!(inputs.unread, Some(Withheld::File { .. })));
        }
    }

    #[cfg(unix)]
    #[test]
    fn a_link_to_a_file_of_this_machine_gives_no_values() {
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
            assert_eq!(matches!(value, Given::Value(Ok(_))), is_known, "{target}");
            assert_eq!(inputs.unread, None);
            std::fs::remove_file(&link).unwrap();
        }
    }
}
