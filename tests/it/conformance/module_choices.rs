//! `module-choices.json`: sources that depend on variables of all types, and the module that the tools install.

use std::path::Path;

use provender_configuration::{ModuleWalk, RootModule, ToolChoice};
use provender_foundation::address::Tool;
use provender_settings::Environment;
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, text_at, vector_file};

/// The only source that we accept and the tools refuse: they know that this null has type string.
const NULL_OF_A_TYPE: &str = "./m/${merge(var.z, {x = \"c\"}).x}";

#[test]
fn sources_lead_to_the_module_that_the_tools_install() {
    let given = vector_file("module-choices.json");
    let directory = tempfile::tempdir().unwrap();
    for name in given["directories"].as_array().unwrap() {
        let path = directory.path().join("m").join(name.as_str().unwrap());
        std::fs::create_dir_all(&path).unwrap();
        std::fs::write(path.join("main.tf"), "").unwrap();
    }

    let environment = given["environment"].as_object().unwrap().iter();
    let environment =
        environment.map(|(name, value)| (name.clone(), value.as_str().unwrap().to_owned()));
    let environment: Environment = environment.collect();

    let mut report = Report::new("module-choices.json");
    for case in cases("module-choices.json") {
        let source = text_at(&case, "source");
        if source == NULL_OF_A_TYPE {
            report.skip(source, "a null has no type here");
            continue;
        }

        let call = format!("module \"m\" {{\n  source = \"{source}\"\n}}\n");
        let configuration = text_at(&given, "variables").to_owned() + &call;
        std::fs::write(directory.path().join("main.tf"), configuration).unwrap();

        for (tool, key) in [(Tool::Terraform, "terraform"), (Tool::Tofu, "tofu")] {
            let got = resolved_dir(directory.path(), &environment, tool);
            let expected = case.get(key).unwrap_or(&case["directory"]);
            report.case(&format!("{source} ({tool})"), check_eq(&got, expected));
        }
    }

    report.finish();
}

/// The directory of the module that the call leads to, or null.
fn resolved_dir(root: &Path, environment: &Environment, tool: Tool) -> Value {
    let root = RootModule::new(root, environment, ToolChoice::explicit(tool));
    let Ok(mut walk) = ModuleWalk::start(&root, &root.inputs()) else {
        return Value::Null;
    };

    walk.run(|_| None);
    let module = walk.modules.get("m");
    module.map_or(Value::Null, |module| module.dir.clone().into())
}
