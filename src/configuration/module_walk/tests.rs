//! Module trees, including hostile ones.

use crate::module_walk::ancestor::MAX_DEPTH;
use crate::module_walk::*;

fn write(dir: &std::path::Path, files: &[(&str, &str)]) {
    for (name, text) in files {
        let path = dir.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
}

fn call(name: &str, source: &str) -> String {
    format!("module \"{name}\" {{\n  source = \"{source}\"\n}}\n")
}

fn start(dir: &std::path::Path, tool: Tool) -> Result<ModuleWalk, ScanError> {
    let root = RootModule::new(
        dir,
        &provender_settings::Environment::default(),
        crate::tool_choice::ToolChoice::explicit(tool),
    );
    ModuleWalk::start(&root, &ModuleInputs::for_root())
}

/// Walks a tree. Modules that are not local are taken from `modules/KEY`, if that directory exists.
fn walk(files: &[(&str, &str)], tool: Tool) -> ModuleWalk {
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), files);

    let mut walk = start(dir.path(), tool).unwrap();
    walk.run(|unresolved| {
        let module_dir = format!("modules/{}", unresolved.key);
        dir.path().join(&module_dir).is_dir().then_some((None, module_dir, None))
    });
    walk
}

fn keys(walk: &ModuleWalk) -> Vec<&str> {
    walk.modules.keys().map(CallKey::as_str).collect()
}

#[test]
fn local_and_fetched_modules_make_one_tree() {
    let root = call("net", "./net") + &call("far", "acme/far/any") + &call("gone", "acme/gone/any");
    let walk = walk(
        &[
            ("main.tf", &root),
            ("net/main.tf", &call("deep", "../deep")),
            ("deep/main.tf", "provider \"a\" {}\n"),
            ("modules/far/main.tf", &call("inner", "./inner")),
            ("modules/far/inner/main.tf", "provider \"b\" {\n  version = \"~> 1.0\"\n}\n"),
        ],
        Tool::Terraform,
    );

    assert_eq!(keys(&walk), ["", "far", "far.inner", "net", "net.deep"]);
    assert_eq!(walk.modules["net.deep"].dir, "deep");
    assert_eq!(walk.modules["far.inner"].dir, "modules/far/inner");

    let required: Vec<String> = walk
        .requirements()
        .iter()
        .map(|(addr, constraints)| format!("{addr} {constraints}"))
        .collect();
    assert_eq!(
        required,
        ["registry.terraform.io/hashicorp/a ", "registry.terraform.io/hashicorp/b ~> 1.0"]
    );
    assert!(walk.failures.is_empty(), "{:?}", walk.failures);
}

#[test]
fn rejects_module_cycles() {
    for files in [
        vec![("main.tf", call("a", "./"))],
        vec![("main.tf", call("a", "./a")), ("a/main.tf", call("b", "../a"))],
        vec![
            ("main.tf", call("a", "acme/a/any")),
            ("modules/a/main.tf", call("b", "acme/a/any")),
            ("modules/a.b/main.tf", String::new()),
        ],
        vec![
            ("main.tf", call("a", "acme/a/any")),
            ("modules/a/main.tf", call("b", "./b")),
            ("modules/a/b/main.tf", call("c", "acme/a/any")),
        ],
    ] {
        let files: Vec<(&str, &str)> =
            files.iter().map(|(name, text)| (*name, text.as_str())).collect();
        let walk = walk(&files, Tool::Terraform);

        let problem = &walk.failures[0].problem;
        assert!(matches!(problem, ModuleCallErrorKind::Cycle(_)), "{problem}");
    }
}

#[test]
fn tests_may_call_examples_that_call_the_root_module() {
    let run = "run \"r\" {\n  module {\n    source = \"./examples/basic\"\n  }\n}\n";
    let root = call("net", "./net");
    let example = call("root", "../../");
    let files = [
        ("main.tf", &*root),
        ("net/main.tf", ""),
        ("tests/t.tftest.hcl", run),
        ("examples/basic/main.tf", &example),
    ];

    let tree = walk(&files, Tool::Terraform);
    assert!(tree.failures.is_empty(), "{:?}", tree.failures);
    assert_eq!(
        keys(&tree),
        ["", "net", "test.tests.t.r", "test.tests.t.r.root", "test.tests.t.r.root.net"]
    );

    // This is a cycle even without tests.
    let root = call("example", "./examples/basic");
    let tree = walk(&[("main.tf", &*root), files[2], files[3]], Tool::Terraform);
    let problem = &tree.failures[0].problem;
    assert!(matches!(problem, ModuleCallErrorKind::Cycle(_)), "{problem}");
}

#[test]
fn rejects_cycles_that_change_their_source() {
    let deeper = "variable \"n\" {\n  default = \"\"\n}\nmodule \"m\" {\n  source = \"acme/m/any//x${var.n}\"\n  n = \"${var.n}x\"\n}\n";
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &[("main.tf", deeper)]);
    let mut walk = start(dir.path(), Tool::Tofu).unwrap();

    let mut round = 0;
    walk.run(|_| {
        round += 1;
        write(dir.path(), &[(&format!("m{round}/main.tf"), deeper)]);
        Some((None, format!("m{round}"), None))
    });

    assert!(walk.failures[0].problem.to_string().ends_with("modules deep"));
    assert_eq!(walk.modules.len(), MAX_DEPTH + 1);
}

#[test]
fn failing_call_does_not_stop_the_others() {
    let root = call("a", "./nope")
        + &call("b", "no module")
        + &call("c", "./c")
        + &call("d", "./d")
        + "variable \"v\" {}\nmodule \"e\" {\n  source = var.v\n}\n";

    let walk = walk(&[("main.tf", &root), ("c/main.tf", ""), ("d/main.tf", "x {")], Tool::Tofu);
    assert_eq!(keys(&walk), ["", "c"]);

    let mut failures: Vec<String> = walk
        .failures
        .iter()
        .map(|failure| format!("{} {}", failure.key, failure.location.line))
        .collect();
    failures.sort();
    assert_eq!(failures, ["a 1", "b 4", "d 10", "e 14"]);
}

#[test]
fn values_are_passed_down_through_calls() {
    let root = "locals {\n  base = { dir = \"./mods\" }\n}\nmodule \"a\" {\n  source = \"${local.base.dir}/a\"\n  which = \"b\"\n}\n";
    let a = "variable \"which\" {}\nmodule \"b\" {\n  source = var.which == \"b\" ? \"./${lower(\"B\")}\" : \"./x\"\n}\n";
    let files = [("main.tf", root), ("mods/a/main.tf", a), ("mods/a/b/main.tf", "")];

    assert_eq!(keys(&walk(&files, Tool::Tofu)), ["", "a", "a.b"]);
    // Terraform only accepts `const` variables.
    assert_eq!(keys(&walk(&files, Tool::Terraform)), ["", "a"]);
}

#[test]
fn a_directory_that_is_called_often_is_read_once() {
    let doubled = |next: usize| {
        let source = format!("../m{next}");
        call("a", &source) + &call("b", &source)
    };
    let walk_with_depth = |depth: usize| {
        let mut files = vec![("main.tf".to_owned(), call("a", "./m1"))];
        files.extend((1..depth).map(|level| (format!("m{level}/main.tf"), doubled(level + 1))));
        let last = (0..1000).map(|number| format!("provider \"p{number}\" {{}}\n"));
        files.push((format!("m{depth}/main.tf"), last.collect()));
        let files: Vec<_> = files.iter().map(|(name, text)| (&**name, &**text)).collect();
        walk(&files, Tool::Terraform)
    };

    let tree = walk_with_depth(12);
    assert!(tree.failures.is_empty());
    assert_eq!(tree.requirements().len(), 1000);

    let last = tree.modules.values().filter(|module| module.dir == "m12");
    let last: Vec<_> = last.map(|module| Arc::as_ptr(&module.scan.declarations)).collect();
    assert!(last.len() == 1 << 11 && last.iter().all(|pointer| *pointer == last[0]));

    // Each level doubles the number of modules, which ends up above the limit.
    let tree = walk_with_depth(30);
    assert!(tree.modules.len() <= MAX_MODULES);
    let problem = &tree.failures[0].problem;
    assert!(problem.to_string().starts_with("there are more than"), "{problem}");
}

#[test]
fn values_passed_between_modules_are_limited() {
    let twice = |level| format!("  l{} = [local.l{level}, local.l{level}]\n", level + 1);
    let locals: String = (0..40).map(twice).collect();
    let module = |call: &str| {
        let values = "variable \"v\" {\n  default = [\"a\", \"b\"]\n}\n".to_owned();
        let locals = format!("locals {{\n  l0 = [var.v, var.v]\n{locals}}}\n");
        values
            + &locals
            + &format!("module \"m\" {{\n  source = \"./{call}\"\n  v = local.l9\n}}\n")
    };
    let root = module("a");
    let a = module("b");
    let b = module("${local.l40[0]}");
    let files = [("main.tf", &*root), ("a/main.tf", &a), ("a/b/main.tf", &b)];

    let walk = walk(&files, Tool::Tofu);
    assert_eq!(keys(&walk), ["", "m", "m.m"]);
    assert!(walk.failures[0].problem.is_evaluation_error());
}

#[cfg(unix)]
#[test]
fn package_cannot_read_files_outside_itself() {
    use std::os::unix::fs::symlink;

    let dir = tempfile::tempdir().unwrap();
    let remote = call("far", "acme/far/any");
    write(dir.path(), &[("root/main.tf", &remote), ("own/main.tf", ""), ("root/p/in/x.tf", "")]);
    let package = dir.path().join("root/p");

    let read = |configuration: &str| {
        write(&package, &[("main.tf", configuration)]);
        let mut walk = start(&dir.path().join("root"), Tool::Terraform).unwrap();
        walk.advance();
        walk.resolve_call("far", Some("p".into()), "p", None);
        walk.advance();
        walk
    };

    symlink("in", package.join("near")).unwrap();
    assert_eq!(keys(&read(&call("m", "./near"))), ["", "far", "far.m"]);

    symlink("../../own", package.join("away")).unwrap();
    write(&package, &[(".git/x/main.tf", "")]);
    for source in ["./away", "../../own", "./.git/x"] {
        let problem = read(&call("m", source)).failures.remove(0).problem;
        assert!(
            matches!(problem, ModuleCallErrorKind::OutsidePackage { .. })
                || problem.to_string().contains("a directory `.git`"),
            "{problem}"
        );
    }

    symlink("../../own/main.tf", package.join("away.tf")).unwrap();
    let problem = read("").failures.remove(0).problem;
    assert!(matches!(problem, ModuleCallErrorKind::Scan(_)), "{problem}");
}

#[test]
fn sources_that_differ_only_in_masked_parts_are_not_a_cycle() {
    let [a, b] = ["a", "b"].map(|name| call(name, &format!("https://h/x.zip?name=secret-{name}")));
    let files = [("main.tf", &*a), ("modules/a/main.tf", &b), ("modules/a.b/main.tf", &a)];

    let walk = walk(&files, Tool::Terraform);
    assert_eq!(keys(&walk), ["", "a", "a.b"]);
    let problem = walk.failures[0].problem.to_string();
    assert!(problem.contains("calls itself: `https://h/x.zip?name=***`"), "{problem}");
}

#[test]
fn nothing_is_read_after_the_limit_of_calls() {
    let calls = |count: usize| (0..count).map(|number| call(&format!("m{number}"), "./many"));
    let root = calls(BATCH_SIZE).collect::<String>() + &call("z", "./broken");
    let many: String = calls(MAX_MODULES).collect();
    let files = [("main.tf", &*root), ("many/main.tf", &many), ("broken/main.tf", "{")];

    let failure = walk(&files, Tool::Terraform).failures.pop().unwrap();
    assert_eq!(failure.key, "z");
    assert!(failure.problem.to_string().starts_with("there are more than"), "{}", failure.problem);
}

#[test]
fn values_pass_through_modules_whose_own_sources_are_literal() {
    let passing = |name: &str, source: &str, value: &str| {
        format!("module \"{name}\" {{\n  source = \"{source}\"\n  dir = {value}\n}}\n")
    };
    let variable = "variable \"dir\" {\n  default = \"../unused\"\n}\n";
    let root = passing("b", "./outer", "\"../y\"") + &passing("a", "./outer", "\"../x\"");
    let outer = passing("inner", "../inner", "var.dir") + variable;
    let inner = call("leaf", "${var.dir}") + variable;
    let files = [
        ("main.tf", &*root),
        ("outer/main.tf", &outer),
        ("inner/main.tf", &inner),
        ("x/main.tf", ""),
        ("y/main.tf", ""),
    ];

    let walk = walk(&files, Tool::Tofu);

    assert_eq!(walk.modules["a.inner.leaf"].dir, "x");
    assert_eq!(walk.modules["b.inner.leaf"].dir, "y");
}

#[test]
fn files_with_the_same_text_keep_their_own_locations() {
    let root = call("a", "./a") + &call("b", "./b");
    let same = "\n".to_owned() + &call("m", "./missing");

    let walk = walk(&[("main.tf", &root), ("a/x.tf", &same), ("b/y.tf", &same)], Tool::Tofu);

    for (index, file) in ["a/x.tf", "b/y.tf"].into_iter().enumerate() {
        let location = &walk.failures[index].location;
        assert!(location.file.ends_with(file) && location.line == 2, "{location}");
        assert!(location.snippet.is_some());
    }
}

#[cfg(unix)]
#[test]
fn linked_outside_file_hides_its_values_although_its_text_was_parsed_before() {
    let dir = tempfile::tempdir().unwrap();
    let locals = "locals {\n  name = \"secret\"\n}\n";
    let main = call("m", "acme/${local.name}/any");
    write(dir.path(), &[("a/main.tf", &main), ("a/locals.tf", locals), ("b/main.tf", &main)]);
    std::os::unix::fs::symlink("../a/locals.tf", dir.path().join("b/locals.tf")).unwrap();

    let calls = ["a", "b", "a"]
        .map(|root| start(&dir.path().join(root), Tool::Tofu).unwrap().advance().len());

    assert_eq!(calls, [1, 0, 1]);
}

#[test]
fn walks_share_the_modules_of_a_package() {
    let dir = tempfile::tempdir().unwrap();
    let main = call("m", "acme/m/any");
    write(dir.path(), &[("a/main.tf", &main), ("b/main.tf", &main), ("package/main.tf", "")]);
    let package = dir.path().join("package");
    let packages = ParsedPackages::default();

    let [a, b] = ["a", "b"].map(|root| {
        let mut walk = start(&dir.path().join(root), Tool::Tofu).unwrap();
        walk.share_packages(&packages);
        walk.run(|_| Some((Some(package.clone()), fs::to_slash_string(&package), None)));
        Arc::clone(&walk.modules["m"].scan.declarations)
    });

    assert!(Arc::ptr_eq(&a, &b));
}
