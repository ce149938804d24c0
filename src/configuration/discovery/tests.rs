//! Directory trees and the root modules in them.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use provender_foundation::address::{DirPattern, Tool};
use provender_settings::{Environment, ProjectFiles};

use crate::discovery::error::SkippedDirectory;
use crate::discovery::walk::{MAX_DEPTH, QueuedDir};
use crate::discovery::*;
use crate::lockfile::LOCK_FILE_NAME;
use crate::terragrunt::UnitEnvironment;
use crate::tool_choice::ToolChoice;

struct Tree {
    top: tempfile::TempDir,
}

impl Tree {
    /// Files by path. Configuration is given as the list of local modules that it calls.
    fn new(files: &[(&str, &[&str])]) -> Self {
        let tree = Self { top: tempfile::tempdir().unwrap() };
        for (path, calls) in files {
            tree.write(path, calls);
        }
        tree
    }

    fn write(&self, path: &str, calls: &[&str]) {
        let path = self.top.path().join(path);
        let call = |(number, source): (usize, &&str)| {
            format!("module \"m{number}\" {{\n  source = \"{source}\"\n}}\n")
        };

        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, calls.iter().enumerate().map(call).collect::<String>()).unwrap();
    }

    fn search(&self, tool: ToolChoice, data_dir: &str) -> RootModuleSearch {
        let top = self.top.path().to_owned();
        RootModuleSearch {
            top,
            tool,
            data_dir: data_dir.into(),
            excluded: Vec::new(),
            environment: Environment::default(),
            unit_environment: UnitEnvironment::default(),
            project_files: ProjectFiles::default(),
            git: Arc::new(NoGit),
            is_like_fresh_clone: false,
        }
    }

    fn names(&self) -> Vec<String> {
        let discovered =
            find_root_modules(&self.search(ToolChoice::default(), ".terraform")).unwrap();
        assert!(discovered.skipped.is_empty(), "{:?}", discovered.skipped);
        discovered.roots.into_iter().map(|root| root.name).collect()
    }
}

#[test]
fn uncalled_configuration_is_a_root_module() {
    let tree = Tree::new(&[
        ("a-b/main.tf", &[]),
        ("a/b/main.tf", &["../../modules/net"]),
        ("a/main.tf.json", &[]),
        ("modules/net/main.tf", &["./inner/", "./"]),
        ("modules/net/inner/main.tf", &["../../other", "acme/far/any"]),
        ("modules/other/main.tf", &["../../none"]),
        ("notes/readme.md", &[]),
        ("d.tf/readme.md", &[]),
    ]);

    assert_eq!(tree.names(), ["a", "a/b", "a-b"]);
}

#[test]
fn lock_file_makes_a_root_module_in_any_case() {
    let tree = Tree::new(&[
        ("a/main.tf", &["../b"]),
        ("a/.terraform.lock.hcl", &[]),
        ("b/main.tf", &[]),
        ("c/.terraform.lock.hcl", &[]),
        ("e/.terraform.lock.hcl/main.tf", &[]),
    ]);

    assert_eq!(tree.names(), ["a", "c"]);

    for lock_file in [".provender.lock.hcl", ".terraform.lock.hcl"] {
        tree.write(&format!("b/{lock_file}"), &[]);
        assert_eq!(tree.names(), ["a", "b", "c"]);
        fs::remove_file(tree.top.path().join("b").join(lock_file)).unwrap();
    }
}

#[cfg(unix)]
#[test]
fn call_through_a_symlink_or_variable_hides_no_root_module() {
    let tree = Tree::new(&[("ok/main.tf", &["./link/../b"]), ("ok/b/main.tf", &[])]);
    tree.write("evil/sub/readme", &[]);
    tree.write("evil/b/main.tf", &[]);
    std::os::unix::fs::symlink("../evil/sub", tree.top.path().join("ok/link")).unwrap();

    assert_eq!(tree.names(), ["evil/b", "ok"]);

    let tree = Tree::new(&[("a/main.tf", &["./${var.x}"]), ("a/b/main.tf", &[])]);
    tree.write("a/x.tf", &[]);
    let default = "variable \"x\" {\n  const = true\n  default = \"b\"\n}\n";
    fs::write(tree.top.path().join("a/x.tf"), default).unwrap();
    assert_eq!(tree.names(), ["a", "a/b"]);
}

#[test]
fn directory_named_like_the_data_directory_hides_no_configuration() {
    let tree = Tree::new(&[("a/main.tf", &[]), ("a/data/main.tf", &[]), ("b/data/main.tf", &[])]);
    tree.write("a/data/modules/x/main.tf", &[]);

    let discovered = find_root_modules(&tree.search(ToolChoice::default(), "data")).unwrap();
    let names: Vec<_> = discovered.roots.into_iter().map(|root| root.name).collect();
    assert_eq!(names, ["a", "a/data", "a/data/modules/x", "b/data"]);
}

#[test]
fn calls_from_subdirectories_do_not_demote_a_root_module() {
    let tree = Tree::new(&[("main.tf", &["./modules/net"]), ("modules/net/main.tf", &[])]);
    assert_eq!(tree.names(), ["."]);

    tree.write("examples/basic/main.tf", &["../.."]);
    tree.write("modules/net/examples/basic/main.tf", &["../.."]);
    assert_eq!(tree.names(), [".", "examples/basic", "modules/net/examples/basic"]);
}

#[test]
fn a_backend_makes_a_root_module_in_any_case() {
    for (settings, is_root) in [
        ("backend \"s3\" {}", true),
        ("backend \"local\" {}", true),
        ("cloud {}", true),
        ("", false),
    ] {
        let tree = Tree::new(&[("a/main.tf", &["../b"]), ("b/main.tf", &[])]);
        let text = format!("terraform {{\n  {settings}\n}}\n");
        fs::write(tree.top.path().join("b/main.tf"), text).unwrap();

        assert_eq!(tree.names().contains(&"b".to_owned()), is_root, "{settings}");
    }
}

#[test]
fn excluded_directories_count_only_where_others_call_them() {
    let tree = Tree::new(&[
        ("main.tf", &["./modules/net"]),
        ("modules/net/main.tf", &[]),
        ("modules/other/main.tf", &[]),
        ("examples/basic/main.tf", &["../.."]),
    ]);
    let names = |patterns: &[&str]| {
        let excluded = patterns.iter().map(|text| DirPattern::parse(text).unwrap()).collect();
        let search =
            RootModuleSearch { excluded, ..tree.search(ToolChoice::default(), ".terraform") };
        let discovered = find_root_modules(&search).unwrap();
        discovered.roots.into_iter().map(|root| root.name).collect::<Vec<_>>()
    };

    assert_eq!(names(&[]), [".", "examples/basic", "modules/other"]);
    assert_eq!(names(&["examples"]), [".", "modules/other"]);
    assert_eq!(names(&["examples", "modules/*"]), ["."]);
}

#[test]
fn a_module_that_calls_itself_is_still_a_root_module() {
    assert_eq!(Tree::new(&[("a/main.tf", &["./"])]).names(), ["a"]);
}

#[test]
fn modules_of_broken_configuration_are_not_taken_for_root_modules() {
    let tree = Tree::new(&[("a/main.tf", &["../net"]), ("net/main.tf", &[])]);
    fs::write(tree.top.path().join("a/broken.tf"), "x {").unwrap();
    assert_eq!(tree.names(), ["a"]);
}

#[test]
fn hidden_and_data_directories_are_skipped() {
    let tree = Tree::new(&[
        ("a/main.tf", &[]),
        ("a/.terraform/modules/far/main.tf", &[]),
        (".git/main.tf", &[]),
        ("a/data/tf/modules/far/main.tf", &[]),
        ("data/main.tf", &[]),
    ]);

    let discovered = find_root_modules(&tree.search(ToolChoice::default(), "./data/tf")).unwrap();
    let names: Vec<_> = discovered.roots.iter().map(|root| root.name.as_str()).collect();
    assert_eq!(names, ["a", "data"]);
}

#[cfg(unix)]
#[test]
fn links_to_directories_are_not_followed() {
    let tree = Tree::new(&[("a/main.tf", &["./link/net"]), ("modules/net/main.tf", &[])]);
    let link = |to: &str, at: &str| {
        std::os::unix::fs::symlink(to, tree.top.path().join(at)).unwrap();
    };
    link("../modules", "a/link");
    link("..", "a/circle");
    let outside = Tree::new(&[("below/main.tf", &[])]);
    link(outside.top.path().to_str().unwrap(), "outside");

    assert_eq!(tree.names(), ["a"]);
}

#[cfg(unix)]
#[test]
fn directory_behind_a_symlink_is_reported_unless_it_is_called() {
    let tree = Tree::new(&[
        ("a/main.tf", &["./net"]),
        (".hidden/net/main.tf", &[]),
        (".envs/prod/main.tf", &[]),
        (".envs/test/main.tf", &[]),
    ]);
    let link = |to: &str, at: &str| {
        std::os::unix::fs::symlink(to, tree.top.path().join(at)).unwrap();
    };

    link("../.hidden/net", "a/net");
    assert_eq!(tree.names(), ["a"]);

    let linked = || {
        find_root_modules(&tree.search(ToolChoice::default(), ".terraform")).unwrap().skipped.len()
    };
    assert_eq!(linked(), 0);

    // The caller does not check the lock file of a root module.
    tree.write(".hidden/net/.terraform.lock.hcl", &[]);
    assert_eq!(linked(), 1);

    fs::remove_file(tree.top.path().join(".hidden/net/.terraform.lock.hcl")).unwrap();
    link(".envs", "envs");
    let discovered = find_root_modules(&tree.search(ToolChoice::default(), ".terraform")).unwrap();
    assert_eq!(discovered.roots.len(), 1);
    let [SkippedDirectory::Linked { link, .. }] = &discovered.skipped[..] else {
        panic!("{:?}", discovered.skipped);
    };
    assert_eq!(link, "envs");
    assert!(discovered.require_complete().is_ok());
}

fn write_test(tree: &Tree, dir: &str, source: &str) {
    let dir = tree.top.path().join(dir).join("tests");
    fs::create_dir_all(&dir).unwrap();
    let text = format!("run \"r\" {{\n  module {{\n    source = \"{source}\"\n  }}\n}}\n");
    fs::write(dir.join("t.tftest.hcl"), text).unwrap();
}

#[test]
fn one_directory_of_a_cycle_becomes_a_root_module() {
    let tree = Tree::new(&[("a/main.tf", &["../b"]), ("b/main.tf", &["../a"])]);
    assert_eq!(tree.names(), ["a"]);

    let tree = Tree::new(&[("a/main.tf", &[]), ("b/main.tf", &[]), ("c/main.tf", &[])]);
    write_test(&tree, "a", "../b");
    write_test(&tree, "b", "../a");
    assert_eq!(tree.names(), ["a", "c"]);
}

#[test]
fn test_helper_modules_are_skipped_unless_they_call_remote_modules() {
    let tree = Tree::new(&[
        ("a/main.tf", &["../net"]),
        ("net/main.tf", &[]),
        ("net/tests/setup/main.tf", &[]),
    ]);
    write_test(&tree, "net", "./tests/setup");
    assert_eq!(tree.names(), ["a"]);

    tree.write("net/tests/setup/main.tf", &["acme/far/any"]);
    assert_eq!(tree.names(), ["a", "net/tests/setup"]);

    write_test(&tree, "net", "acme/far/any");
    assert_eq!(tree.names(), ["a", "net", "net/tests/setup"]);
}

#[test]
fn root_modules_without_tool_hints_use_the_common_tool() {
    let tree = Tree::new(&[("a/main.tf", &[]), ("b/main.tofu", &[])]);
    let tools = |tool| {
        let discovered = find_root_modules(&tree.search(tool, ".terraform")).unwrap();
        let tools = discovered.roots.into_iter().map(|root| (root.name, root.tool.tool));
        tools.collect::<Vec<_>>()
    };

    let [a, b, c] = ["a", "b", "c"].map(str::to_owned);
    let tofu = [(a.clone(), Tool::Tofu), (b.clone(), Tool::Tofu)];
    assert_eq!(tools(ToolChoice::default()), tofu);
    assert_eq!(tools(ToolChoice::explicit(Tool::Tofu)), tofu);

    let terraform = [(a.clone(), Tool::Terraform)];
    assert_eq!(tools(ToolChoice::explicit(Tool::Terraform)), terraform);

    // Now the others do not agree.
    let lock = "# This file is maintained automatically by \"terraform init\".\n";
    fs::create_dir(tree.top.path().join("c")).unwrap();
    fs::write(tree.top.path().join("c").join(LOCK_FILE_NAME), lock).unwrap();
    for file in ["a/main.tf", "b/main.tofu"] {
        fs::write(tree.top.path().join(file), "provider \"net\" {}\n").unwrap();
    }

    let each = [(a, Tool::Terraform), (b, Tool::Tofu), (c, Tool::Terraform)];
    assert_eq!(tools(ToolChoice::default()), each);
}

#[test]
fn refuses_a_tree_too_deep() {
    let tree = Tree::new(&[(&format!("{}main.tf", "d/".repeat(MAX_DEPTH)), &[])]);
    assert_eq!(tree.names().len(), 1);

    tree.write(&format!("{}main.tf", "d/".repeat(MAX_DEPTH + 1)), &[]);
    let error = find_root_modules(&tree.search(ToolChoice::default(), ".terraform")).unwrap_err();
    assert!(error.to_string().contains("levels deep"), "{error}");
}

#[test]
fn refuses_a_tree_too_wide() {
    let tree = Tree::new(&[("a/main.tf", &[]), ("b/c/main.tf", &[])]);
    let search = tree.search(ToolChoice::default(), ".terraform");
    assert_eq!(find_with_limit(&search, 4).unwrap().roots.len(), 2);

    let error = find_with_limit(&search, 3).unwrap_err();
    assert!(error.to_string().contains("more than 3 directories"), "{error}");
}

#[test]
fn unreadable_directory_is_skipped_unless_it_is_the_search_root() {
    let tree = Tree::new(&[("a/main.tf", &[])]);
    let search = tree.search(ToolChoice::default(), ".terraform");
    let mut walk = DiscoveryWalk::new(&search, MAX_DIRECTORIES);

    let gone = QueuedDir {
        relative: "gone".into(),
        real: tree.top.path().join("gone"),
        link: None,
        is_hidden: false,
    };
    walk.visit(gone).unwrap();
    assert!(matches!(walk.found.skipped[0], SkippedDirectory::Unreadable(_)));

    let top = tree.top.path().join("gone");
    let error = find_root_modules(&RootModuleSearch { top, ..search }).unwrap_err();
    assert!(error.to_string().contains("gone`"), "{error}");
}

#[test]
fn tree_without_root_modules_is_an_error() {
    let tree = Tree::new(&[("a/readme.md", &[])]);
    let error = find_root_modules(&tree.search(ToolChoice::default(), ".terraform")).unwrap_err();
    assert!(matches!(error, RootModuleSearchError::NotFound { .. }), "{error}");
}

/// A machine on which git cannot run.
#[derive(Debug)]
struct NoGit;

impl GitStatus for NoGit {
    fn tracked_files(&self, _: &Path) -> Option<Vec<PathBuf>> {
        None
    }

    fn ignored_files(&self, _: &Path, _: &[PathBuf]) -> Vec<PathBuf> {
        Vec::new()
    }
}

#[test]
fn state_or_variables_file_makes_an_uncalled_directory_a_root_module() {
    let tree = Tree::new(&[
        ("prod/main.tf", &["../called"]),
        ("prod/.terraform.lock.hcl", &[]),
        ("module/examples/a/main.tf", &["../.."]),
    ]);
    for (dir, file) in [
        ("auto", "a.auto.tfvars.json"),
        ("called", "terraform.tfvars"),
        ("module", "terraform.tfvars"),
        ("modules/net", "terraform.tfvars"),
        ("sample", "example.tfvars"),
        ("state", "terraform.tfstate"),
        ("values", "terraform.tfvars"),
        ("workspaces", "terraform.tfstate.d/dev/terraform.tfstate"),
    ] {
        tree.write(&format!("{dir}/main.tf"), &[]);
        tree.write(&format!("{dir}/{file}"), &[]);
    }

    assert_eq!(tree.names(), ["auto", "prod", "state", "values", "workspaces"]);
}
