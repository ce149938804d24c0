//! Looks at a root module before it is scanned: for parts that only one of the tools reads, and for
//! its backend. Unreadable files and invalid parts are ignored.

use std::collections::BTreeSet;
use std::path::Path;

use provender_foundation::address::Tool;
use provender_foundation::task::with_large_stack;

use crate::scan::file_set::{ConfigFile, FileSet, ModuleKind, regular_files};
use crate::scan::parse_cache::parse_cached;
use crate::scan::problem::ConfigProblems;
use crate::scan::schema;
use crate::scan::source_file::SourceFile;
use crate::scan::state_location::StateLocation;
use crate::scan::syntax::Content;

/// The files and blocks in `directory` that indicate one of the tools, each as that tool and a
/// location.
pub(crate) fn find_tool_hints(directory: &Path) -> Vec<(Tool, String)> {
    // OpenTofu reads all files that Terraform reads.
    let files = FileSet::list(directory, Tool::Tofu, ModuleKind::Root).unwrap_or_default();
    let configuration = files.primary.into_iter().chain(files.overrides);
    let configuration = configuration.map(|file| (file, &schema::CONFIGURATION));
    let tests = files.tests.into_iter().map(|file| (file, &schema::TEST));
    let (tofu_only, shared): (Vec<_>, Vec<_>) =
        configuration.chain(tests).partition(|(file, _)| file.is_tofu_only());

    let tofu_only = tofu_only.into_iter().map(|(file, _)| (Tool::Tofu, file.name));
    let shared = with_large_stack(|| {
        let contents = shared.iter().map(|(file, schema)| read_file(directory, file, schema));
        contents.flat_map(|content| hints_in_content(&content)).collect::<Vec<_>>()
    });
    let stack = files.stack.into_iter().map(|file| (Tool::Terraform, file.name));

    tofu_only.chain(stack).chain(shared.unwrap_or_default()).collect()
}

/// The name of a `*.tofu` file in `directory` that replaces no `*.tf` file. Terraform would miss
/// that part of the configuration altogether.
pub fn find_unpaired_tofu_file(directory: &Path) -> Option<String> {
    let files = regular_files(directory).unwrap_or_default();
    let names: BTreeSet<String> = files.into_iter().map(|(name, _)| name).collect();

    let is_unpaired = |name: &&String| {
        [(".tofu", ".tf"), (".tofu.json", ".tf.json")].into_iter().any(|(own, shared)| {
            name.strip_suffix(own).is_some_and(|stem| !names.contains(&format!("{stem}{shared}")))
        })
    };
    names.iter().find(is_unpaired).cloned()
}

/// The backend in the files of `directory`. As in the tools, the last file with one decides.
pub(crate) fn read_state_location(directory: &Path, tool: Tool) -> Option<StateLocation> {
    let files = FileSet::list(directory, tool, ModuleKind::Child).ok()?;
    let mut files = files.primary.iter().chain(&files.overrides).rev();

    let read = |file| StateLocation::from_file(&read_file(directory, file, &schema::CONFIGURATION));
    with_large_stack(|| files.find_map(read)).ok()?
}

fn read_file(directory: &Path, file: &ConfigFile, schema: &'static schema::BodySchema) -> Content {
    let Ok(source) = SourceFile::read(directory, file, None) else {
        return Content::default();
    };

    parse_cached(&source, schema, &mut ConfigProblems::default())
}

fn hints_in_content(content: &Content) -> Vec<(Tool, String)> {
    let encryption =
        content.blocks("terraform").flat_map(|block| block.content.blocks("encryption"));
    let instances = content.blocks("provider");
    let instances = instances.filter(|block| block.content.attribute("for_each").is_some());
    let tofu_blocks = encryption.chain(content.blocks("language")).chain(instances);

    tofu_blocks.map(|block| (Tool::Tofu, block.location.to_string())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tool_specific_blocks_are_hints() {
        for (text, expected) in [
            ("terraform {\n  encryption {}\n}\n", vec![Tool::Tofu]),
            ("language {}\n", vec![Tool::Tofu]),
            ("provider \"a\" {\n  for_each = var.x\n}\n", vec![Tool::Tofu]),
            ("terraform {\n  cloud {}\n}\n", vec![]),
            ("terraform {\n  cloud {\n    hostname = \"app.terraform.io\"\n  }\n}\n", vec![]),
            ("provider \"a\" {}\nresource \"a\" \"b\" {\n  for_each = {}\n}\n", vec![]),
            ("not HCL", vec![]),
        ] {
            let dir = tempfile::tempdir().unwrap();
            std::fs::write(dir.path().join("main.tf"), text).unwrap();

            let hints = find_tool_hints(dir.path()).into_iter();
            let tools: Vec<Tool> = hints.map(|(tool, _)| tool).collect();
            assert_eq!(tools, expected, "{text}");
        }
    }
}
