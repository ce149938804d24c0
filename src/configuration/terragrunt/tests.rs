//! The expected paths and precedence are those that `terragrunt render --json` shows.

use std::fs;
use std::path::{MAIN_SEPARATOR, PathBuf};

use provender_foundation::address::Tool;
use provender_foundation::fs::{ReadRoot, canonicalize, to_slash_string};

use crate::terragrunt::{IfExists, Unit, UnitEnvironment, UnitReader, UnitSource};

const UNIT: &str = "live/a/unit/terragrunt.hcl";
const ROOT: &str = "live/root.hcl";
const INCLUDE: &str =
    "include \"root\" {\n path = find_in_parent_folders(\"root.hcl\")\n expose = true\n}\n";

/// A repository whose paths are shown as `/R`.
struct Repository {
    _parent: tempfile::TempDir,
    dir: PathBuf,
}

impl Repository {
    fn new(files: &[(&str, &str)]) -> Self {
        let parent = tempfile::tempdir().unwrap();
        let dir = canonicalize(parent.path()).unwrap().join("repository");
        for (name, text) in [(".git/config", "locals { v = 1 }")].iter().chain(files) {
            fs::create_dir_all(dir.join(name).parent().unwrap()).unwrap();
            fs::write(dir.join(name), text).unwrap();
        }
        Self { _parent: parent, dir }
    }

    /// Reads the unit. `ALLOWED` and `UNSET` are allowed; `SECRET` is set, but not allowed.
    fn unit(&self) -> Unit {
        let variables = [("ALLOWED", "yes"), ("SECRET", "hunter2")];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let allowed = ["ALLOWED".to_owned(), "UNSET".to_owned()];
        let environment = UnitEnvironment::new(&variables.into_iter().collect(), &allowed);

        let repository = ReadRoot::for_checkout(&self.dir);
        UnitReader::new(&self.dir.join("live/a/unit"), &repository, &environment)
            .read(Tool::Tofu)
            .unwrap()
    }

    /// The unit's source, or the first reason why something is unknown.
    fn source(&self) -> String {
        let unit = self.unit();
        let text = unit.unknown.first().map_or(unit.source.to_string(), ToString::to_string);
        text.replace(MAIN_SEPARATOR, "/").replace(&to_slash_string(&self.dir), "/R")
    }
}

fn source_block(source: &str) -> String {
    format!("terraform {{\n source = \"{source}\"\n}}\n")
}

/// A source that shows the value of `expression`.
fn source_with(expression: &str) -> String {
    source_block(&format!("https://example.com/?ref=${{{expression}}}"))
}

fn shown_value(repository: &Repository) -> String {
    repository.source().replace("https://example.com/?ref=", "")
}

fn generate(label: &str, arguments: &str, contents: &str) -> String {
    format!("generate \"{label}\" {{\n{arguments}\ncontents = <<EOF\n{contents}\nEOF\n}}\n")
}

#[test]
fn sources_are_classified() {
    for (source, expected) in [
        ("", "none"),
        ("../../../modules//app", "/R/modules//app"),
        ("../app///", "/R/live/a/app"),
        ("../app//.", "/R/live/a/app"),
        ("acme/net/aws", "/R/live/a/unit/acme/net/aws"),
        ("${get_repo_root()}/modules///app", "/R/modules//app"),
        ("file://${get_repo_root()}//app", "/R//app"),
        #[cfg(unix)]
        ("git::../../..//app?ref=v1", "git::file:///R//app?ref=v1"),
        #[cfg(windows)]
        ("git::../../..//app?ref=v1", "git::file:////R//app?ref=v1"),
        ("github.com/acme/m//app?ref=v1", "git::https://github.com/acme/m.git//app?ref=v1"),
        ("git::git@example.com:m.git//.?ref=v1", "git::ssh://git@example.com/m.git?ref=v1"),
        ("https://example.com/m.zip//app", "https://example.com/m.zip//app"),
        ("tfr:///acme/net/aws?version=1.2.0", "registry.opentofu.org/acme/net/aws 1.2.0"),
        ("tfr://example.com/a/b/c//d?version=1.2.0", "example.com/a/b/c//d 1.2.0"),
        ("tfr:///a/b/c", "registry.opentofu.org/a/b/c"),
        ("tfr:///a/b/c?version=~>1", "the source: `tfr:///a/b/c?version=~>1` is not valid"),
        ("../app//../b", "the source: `../app//../b` is not valid"),
        // A colon before the first slash marks a malformed URL. Elsewhere, it may be in a name.
        (
            "git::https://ci:a/b@example.com/m.git",
            "the source: `git::https://***@example.com/m.git` is not valid",
        ),
        ("https://example.com/%zz.zip", "the source: `https://example.com/%zz.zip` is not valid"),
        ("../R&D", "/R/live/a/R&D"),
        #[cfg(unix)]
        ("./eu:prod//app", "/R/live/a/unit/eu:prod//app"),
    ] {
        assert_eq!(Repository::new(&[(UNIT, &source_block(source))]).source(), expected);
    }

    for source in ["../../../modules//app", "git::../../..//modules/app?ref=v1"] {
        let repository = Repository::new(&[(UNIT, &source_block(source))]);
        assert_eq!(repository.unit().source.local_dir(), Some(repository.dir.join("modules/app")));
    }
}

#[test]
fn paths_depend_on_how_a_file_is_reached() {
    for (call, own, included, read) in [
        ("get_terragrunt_dir()", "/R/live/a/unit", "/R/live/a/unit", "/R/common/deep"),
        ("get_parent_terragrunt_dir()", "/R/live", "/R/live", "/R/common/deep"),
        ("get_original_terragrunt_dir()", "/R/live/a/unit", "/R/live/a/unit", "/R/live/a/unit"),
        ("path_relative_to_include()", "a/unit", "a/unit", "."),
        ("path_relative_from_include(\"root\")", "../..", "../..", "."),
        ("get_path_to_repo_root()", "../../..", "../../..", "../.."),
        ("get_path_from_repo_root()", "live/a/unit", "live/a/unit", "common/deep"),
        ("find_in_parent_folders(\"f\")", "/R/live/f", "/R/live/f", "/R/common/f"),
        ("file(\"f\")", "unit", "live", "deep"),
        ("try(values.v, \"no\")", "value", "no", "no"),
    ] {
        let locals = format!("locals {{\n v = {call}\n}}\n");
        for (reference, expected) in [
            ("local.v", own),
            ("include.root.locals.v", included),
            ("read_terragrunt_config(\"../../../common/deep/r.hcl\").locals.v", read),
        ] {
            let repository = Repository::new(&[
                (UNIT, &format!("{INCLUDE}{locals}{}", source_with(reference))),
                (ROOT, &locals),
                ("common/deep/r.hcl", &locals),
                ("live/a/unit/terragrunt.values.hcl", "v = \"value\""),
                ("live/a/unit/f", "unit"),
                ("live/f", "live"),
                ("common/f", "common"),
                ("common/deep/f", "deep"),
            ]);
            assert_eq!(shown_value(&repository), expected, "{call} as {reference}");
        }
    }
}

#[test]
fn only_what_the_source_needs_is_evaluated() {
    let root = "locals {\n known = \"v1\"\n command = run_cmd(\"false\")\n}\n\
                inputs = { known = local.known, other = dependency.a.outputs.b }\n";
    let locals = "locals {\n root = read_terragrunt_config(find_in_parent_folders(\"root.hcl\"))\n\
                  all = local.root.locals\n cycle = local.cycle\n longer = local.longer.a\n}\n";
    let command = "the source: `provender` does not support the function `run_cmd`";
    let too_large = "the source: its value is too large, or takes too long to compute";

    for (expression, expected) in [
        ("local.all.known", "v1"),
        ("include.root.inputs.known", "v1"),
        ("local.all.command", command),
        ("try(local.all.command, \"guess\")", command),
        ("lookup(local.all, \"known\")", "v1"),
        ("lookup(local.all, \"command\", \"guess\")", command),
        ("try(local.all.missing, \"default\")", "default"),
        ("read_terragrunt_config(\"no.hcl\", { locals = { a = \"b\" } }).locals.a", "b"),
        ("find_in_parent_folders(\"no.hcl\", \"default\")", "default"),
        ("include.root.inputs.other", "the source: `dependency.a` is not known before `plan`"),
        ("local.cycle", "the source: `local.cycle` depends on itself"),
        ("local.longer", too_large),
    ] {
        let unit = format!("{INCLUDE}{locals}{}", source_with(expression));
        assert_eq!(shown_value(&Repository::new(&[(UNIT, &unit), (ROOT, root)])), expected);
    }
}

/// The value of `expression` in a unit whose `local.x` has this `definition`. The included file has
/// a valid local and a broken one.
fn value_with_local(definition: &str, expression: &str) -> String {
    let root = "locals {\n map = { a = 1 }\n broken = file(\"no.json\")\n}\n";
    let locals = format!("locals {{\n map = {{ a = 1 }}\n x = {definition}\n}}\n");
    let unit = format!("{INCLUDE}{locals}{}", source_with(expression));

    shown_value(&Repository::new(&[(UNIT, &unit), (ROOT, root)]))
}

#[test]
fn try_and_can_do_not_catch_a_failure_in_the_definition_of_a_local() {
    for (definition, argument, invalid) in [
        ("get_env(\"UNSET\")", "local.x", "x"),
        ("jsondecode(file(\"no.json\"))", "local.x.a", "x"),
        ("{ a = file(\"no.json\") }", "local.x.a", "x"),
        ("local.missing", "local.x.a", "x"),
        ("local.map.missing", "local.x", "x"),
        ("local.map.missing", "local.x.a.b", "x"),
        ("merge(local.map.missing)", "local.x.a", "x"),
        ("values.missing", "local[\"x\"]", "x"),
        ("read_terragrunt_config(\"no.hcl\")", "local.x.locals.a", "x"),
        ("read_terragrunt_config(\"../../root.hcl\")", "local.x.locals.broken", "x"),
        ("get_env(\"UNSET\")", "read_terragrunt_config(local.x)", "x"),
        ("1", "include.root.locals.broken", "broken"),
    ] {
        for expression in [format!("try({argument}, 0)"), format!("can({argument})")] {
            let shown = value_with_local(definition, &expression);
            let expected = format!("the source: `local.{invalid}` is invalid: ");
            assert!(shown.starts_with(&expected), "{definition}, {expression}: {shown}");
        }
    }
}

#[test]
fn try_catches_a_failure_of_its_own_argument() {
    for (definition, argument) in [
        ("file(\"unused.json\")", "local.missing"),
        ("local.map", "local.x.missing"),
        ("local.map", "local.x.missing.more"),
        ("local.map.a", "local.x.missing"),
        ("merge(local.map)", "local.x[\"missing\"]"),
        ("read_terragrunt_config(\"../../root.hcl\")", "local.x.locals.missing"),
        ("read_terragrunt_config(\"../../root.hcl\")", "local.x.locals.map.missing"),
        ("read_terragrunt_config(\"../../root.hcl\")", "local.x.inputs.missing"),
        ("read_terragrunt_config(\"no.hcl\", {})", "local.x.locals"),
        ("try(read_terragrunt_config(\"../../root.hcl\"), {})", "local.x.locals"),
        ("1", "values.missing"),
        ("1", "include.root.locals.missing"),
        ("1", "read_terragrunt_config(\"no.hcl\").locals.a"),
        ("1", "read_terragrunt_config(\"../../root.hcl\").locals.broken"),
    ] {
        let shown = value_with_local(definition, &format!("try({argument}, \"default\")"));
        assert_eq!(shown, "default", "{definition}, {argument}");
    }
}

#[test]
fn only_allowed_variables_are_read() {
    let repository = |expression| Repository::new(&[(UNIT, &source_with(expression))]);
    assert_eq!(shown_value(&repository("get_env(\"ALLOWED\", \"no\")")), "yes");
    assert_eq!(shown_value(&repository("get_env(\"UNSET\", \"no\")")), "no");

    for (expression, variable) in [
        ("get_env(\"SECRET\")", "SECRET"),
        ("try(get_env(\"SECRET\"), \"no\")", "SECRET"),
        ("get_env(\"OTHER\", \"no\")", "OTHER"),
    ] {
        let unit = repository(expression).unit();
        assert_eq!(unit.source, UnitSource::Unknown, "{expression}");
        assert_eq!(unit.unknown[0].variables().collect::<Vec<_>>(), [variable]);
    }
}

#[cfg(unix)]
#[test]
fn files_outside_the_repository_are_not_read() {
    let include = |path: &str| format!("include {{\n path = {path}\n}}\n");
    let read = |path: &str| source_with(&format!("read_terragrunt_config({path}).locals.v"));
    let outside = format!("locals {{\n v = \"hunter2\"\n}}\n{}", source_block("hunter2"));

    for path in [
        "\"../../../../outside.hcl\"",
        "\"${get_repo_root()}/../outside.hcl\"",
        "\"link.hcl\"",
        "\"../../../.git/config\"",
        "find_in_parent_folders(\"outside.hcl\")",
        "find_in_parent_folders(\"../outside.hcl\")",
    ] {
        for text in [include(path), read(path), source_with(&format!("file({path})"))] {
            let repository = Repository::new(&[(UNIT, &text), ("../outside.hcl", &outside)]);
            let link = repository.dir.join("live/a/unit/link.hcl");
            std::os::unix::fs::symlink("../../../../outside.hcl", link).unwrap();

            let unit = repository.unit();
            assert_eq!((&unit.source, unit.unknown.len()), (&UnitSource::Unknown, 1), "{text}");
            assert!(unit.includes.is_empty() && !format!("{unit:?}").contains("hunter2"), "{text}");
        }
    }
}

#[test]
fn later_files_take_precedence() {
    let include = |name: &str, extra: &str| {
        format!("include \"{name}\" {{\n path = \"../../{name}.hcl\"\n{extra}\n}}\n")
    };
    let one = include("one", "");
    let two = include("two", "");
    let missing = include("missing", "");
    let exposed = include("two", "merge_strategy = \"no_merge\"");
    let bare = "include {\n path = \"../../one.hcl\"\n expose = true\n}\n";
    let json = "live/a/unit/terragrunt.hcl.json";

    for (file, text, expected, includes) in [
        (UNIT, format!("{one}{two}"), "two", 2),
        (UNIT, format!("{one}{exposed}"), "one", 2),
        (UNIT, format!("{missing}{}", source_block("own")), "own", 0),
        (UNIT, format!("{bare}{}", source_block("${include.terraform.source}s")), "ones", 1),
        (json, r#"{"include": {"path": "../../one.hcl"}}"#.to_owned(), "one", 1),
        (json, r#"{"include": {"a": {"path": "../../${\"two\"}.hcl"}}}"#.to_owned(), "two", 1),
    ] {
        let repository = Repository::new(&[
            (file, &text),
            ("live/one.hcl", &source_block("one")),
            ("live/two.hcl", &source_block("two")),
        ]);

        let unit = repository.unit();
        let expected = repository.dir.join("live/a/unit").join(expected);
        assert_eq!((unit.source.local_dir(), unit.includes.len()), (Some(expected), includes));
    }
}

#[test]
fn generated_files_include_only_enabled_configuration() {
    let root = [
        generate("replaced", "path = \"old.tf\"", ""),
        generate("kept", "path = \"./kept.tf\"\nif_exists = \"skip\"", "# ${upper(\"a\")}"),
        generate("disabled", "path = \"off.tf\"\ndisable = true", "${run_cmd(\"false\")}"),
        generate("script", "path = \"run.sh\"", "${run_cmd(\"false\")}"),
        generate("outside", "path = \"../out.tf\"", ""),
    ];
    let own = "generate = { replaced = { path = \"new.tf\", contents = \"# new\" } }\n";

    let unit =
        Repository::new(&[(UNIT, &format!("{INCLUDE}{own}")), (ROOT, &root.concat())]).unit();

    let files =
        unit.generated.iter().map(|file| (&*file.path, file.if_exists, file.contents.text.trim()));
    assert_eq!(
        files.collect::<Vec<_>>(),
        [("kept.tf", IfExists::Skip, "# A"), ("new.tf", IfExists::Overwrite, "# new")]
    );
    let unknown: Vec<&str> = unit.unknown.iter().map(|unknown| &*unknown.part).collect();
    assert_eq!(unknown, ["`generate \"outside\"`"]);
}

#[test]
fn template_is_usable_if_unknown_parts_affect_no_requirement() {
    for (template, is_usable) in [
        ("provider \"aws\" {\n region = \"eu-${X}\"\n ids = ${X}\n}", true),
        ("provider \"aws\" {\n %{ if X }\n role {}\n %{ endif }\n ${X}\n}", true),
        ("terraform {\n backend \"s3\" {\n key = \"${X}\"\n }\n}", true),
        ("locals {\n a = \"${X}\"\n}\nvariable \"v\" {\n default = ${X}\n}", true),
        ("module \"m\" {\n source = \"./m\"\n token = \"${X}\"\n}", true),
        ("module \"m\" {\n source = \"a/b/c\"\n ${X}\n}", false),
        ("resource \"aws_${X}\" \"a\" {}", true),
        ("resource \"${X}_vpc\" \"a\" {}", false),
        ("provider \"a\" {}\n%{ for r in X }provider \"a\" { alias = \"${r}\" }%{ endfor }", true),
        ("%{ for r in X }provider \"a\" { alias = \"${r}\" }%{ endfor }", false),
        ("provider \"a\" {\n%{ if X }version = \"1\"%{ endif }\n}", false),
        ("${join(\"\\n\", [\"provider \\\"a\\\" {\", \"b = ${X}\", \"}\"])}", true),
        ("${format(\"provider %q { b = %q }\", \"a\", X)}", true),
        ("${format(\"provider %q { b = %q }\", X, \"a\")}", false),
        ("${replace(\"provider \\\"a\\\" { b = T }\", \"T\", X)}", false),
        ("${upper(\"# ${X}\")}", false),
        ("provider \"${X}\" {}", false),
        ("provider \"aws\" {\n version = \"${X}\"\n}", false),
        ("terraform {\n required_providers {\n aws = \"${X}\"\n }\n}", false),
        ("terraform {\n ${X}\n}", false),
        ("module \"m\" {\n source = \"${X}\"\n}", false),
        ("provider \"aws\" {}\n${X}", false),
        ("%{ if X }provider \"aws\" {}%{ endif }", false),
        ("%{ if true }provider \"aws\" { a = ${X} }%{ endif }", true),
        ("%{ if X }provider \"aws\" { a = 1 }%{ else }provider \"aws\" {}%{ endif }", true),
        ("%{ if X }provider \"aws\" {}%{ else }provider \"google\" {}%{ endif }", false),
        ("%{ if X }provider \"a\" { version = 1 }%{ else }provider \"a\" {}%{ endif }", false),
        ("%{ if X }%{ if X }%{ else }provider \"aws\" {}%{ endif }%{ endif }", false),
        ("provider \"aws\" {}\n%{ if X }provider \"aws\" { alias = \"b\" }%{ endif }", true),
        ("${false ? \"module \\\"m\\\" { source = ${X} }\" : \"\"}\n", true),
        ("${true ? \"module \\\"m\\\" { source = ${X} }\" : \"\"}\n", false),
    ] {
        let block = generate("g", "path = \"g.tf\"", &template.replace('X', "get_env(\"SECRET\")"));
        let unit = Repository::new(&[(UNIT, &block)]).unit();
        let counts = (unit.generated.len(), unit.unknown.len());
        assert_eq!(counts, if is_usable { (1, 0) } else { (0, 1) }, "{template}");
    }
}

#[test]
fn version_argument_constrains_a_registry_source() {
    let root = "terraform {\n source = \"tfr:///a/b/c\"\n version = \"~> 1.0\"\n}\n";
    for (own, expected) in [("", "~> 1.0"), ("terraform { version = \"~> 2.0\" }", "~> 2.0")] {
        let repository = Repository::new(&[(ROOT, root), (UNIT, &format!("{INCLUDE}{own}"))]);
        assert_eq!(repository.source(), format!("registry.opentofu.org/a/b/c {expected}"));
    }
}

#[test]
fn include_path_is_evaluated_without_other_includes() {
    for function in ["path_relative_to_include", "get_parent_terragrunt_dir"] {
        let second = format!("include \"b\" {{ path = \"${{{function}()}}/../b.hcl\" }}");
        let unit = format!("{INCLUDE}{second}");
        let source = source_block("b");
        let repository = Repository::new(&[(ROOT, ""), ("live/a/b.hcl", &source), (UNIT, &unit)]);
        assert_eq!(repository.source(), "/R/live/a/unit/b", "{function}");
    }
}

#[test]
fn unknown_value_fails_only_the_expressions_that_need_it() {
    let secret = "the source: it depends on the environment variable `SECRET`";

    for (expression, expected) in [
        ("merge({ a = X }, { b = 1 }).b", "1"),
        ("merge(X, { b = 1 }).b", "1"),
        ("merge({ b = 1 }, X).b", secret),
        ("try(merge(X, { b = 1 }).c, 2)", secret),
        ("{ a = X, b = 1 }[lower(\"B\")]", "1"),
        ("[for item in [{ a = X, b = 1 }] : item.b][0]", "1"),
        ("length([for item in [X] : item if item != \"\"])", secret),
        ("length(concat([X], [1]))", "2"),
        ("length(flatten([X]))", secret),
        ("length(X[*])", secret),
        ("element(values({ a = 1, b = X }), 0)", "1"),
        ("(true ? { a = X, b = 1 } : {}).b", "1"),
        ("(X ? { a = 1, b = 1 } : { a = 2, b = 1 }).b", "1"),
        ("(X ? { a = 1, b = 1 } : { a = 2, b = 1 }).a", secret),
        ("{ one = { a = 1 }, two = { a = 1 } }[X].a", "1"),
        ("try({ one = 1 }[X], 2)", secret),
        ("lookup({ one = 1 }, X, 2)", secret),
        ("try({ a = X, b = 1 }, { b = 2 }).b", secret),
        ("try(length([file(\"missing\")]), 2)", "2"),
        ("can(X)", secret),
        ("false && X", "false"),
        ("true && X", secret),
        ("{ a = X } == null", "false"),
        ("{ a = X } == { a = 1 }", secret),
        ("(true ? 1 : X) == 1", secret),
        ("(X ? 1 : \"a\") == \"1\"", secret),
        ("(true ? { a = X, b = 1 } : {}).b == 1", secret),
        ("(true ? [\"b\", \"a\"] : X)[0]", secret),
        ("(true ? [\"b\"] : jsondecode(file(\"missing\")))[0]", "b"),
        ("tomap({ a = X, b = true }).b == true", secret),
        ("lookup(tomap({ a = \"1\" }), X, 2) == \"2\"", secret),
        ("try({ a = true }[X] ? 1 : 2, 3)", secret),
        ("try(merge(X.a, { b = 1 }).b, 2)", secret),
        ("can(length([X.a]))", secret),
        ("[for m in [{ a = X, b = 1 }] : try(merge(m, {}).b, 2)][0]", "1"),
        ("replace(\"${X}-eu\", \"dev-\", \"\") == \"eu\"", secret),
        ("format(\"%3s\", X) == \"dev\"", secret),
        ("\"%{ for x in X }a%{ endfor }\" == \"aa\"", secret),
        ("\"a${X}\" == \"\"", "false"),
        ("jsonencode({ a = X })", secret),
        ("contains([X], 1)", secret),
        ("coalesce(X, 1)", secret),
        ("replace(\"v${X}\", \"/.*/\", \"1\")", secret),
    ] {
        let unit = source_with(&expression.replace('X', "get_env(\"SECRET\")"));
        assert_eq!(shown_value(&Repository::new(&[(UNIT, &unit)])), expected, "{expression}");
    }
}

#[test]
fn part_names_only_the_variables_that_matter() {
    let contents = "provider \"${get_env(\"A\")}\" {\n token = \"${run_cmd(\"b\")}\"\n version = \"${get_env(\"C\")}\"\n}";
    let unit = Repository::new(&[(UNIT, &generate("g", "path = \"g.tf\"", contents))]).unit();

    assert!(unit.unknown[0].needs_only_variables());
    assert_eq!(unit.unknown[0].variables().collect::<Vec<_>>(), ["A", "C"]);
}

#[test]
fn subdirectory_may_follow_the_query_of_a_short_form() {
    for (source, expected) in [
        ("github.com/a/m?ref=v1//app", "git::https://github.com/a/m.git//app?ref=v1"),
        ("https://github.com/a/m?ref=v1//app", "git::https://github.com/a/m.git//app?ref=v1"),
        ("gitlab.com/a/m?ref=v1//x/y", "git::https://gitlab.com/a/m.git//x/y?ref=v1"),
        ("git::https://example.com/m?ref=v1//app", "git::https://example.com/m?ref=v1//app"),
    ] {
        assert_eq!(Repository::new(&[(UNIT, &source_block(source))]).source(), expected);
    }
}

#[test]
fn oci_source_is_read_for_terraform() {
    let repository = Repository::new(&[(UNIT, &source_block("oci://example.com/a?tag=1"))]);
    let read_root = ReadRoot::for_checkout(&repository.dir);
    let dir = repository.dir.join("live/a/unit");

    let unit = UnitReader::new(&dir, &read_root, &UnitEnvironment::default())
        .read(Tool::Terraform)
        .unwrap();

    assert_eq!(unit.source.to_string(), "oci://example.com/a?tag=1");
}

#[test]
fn registry_host_without_a_dot_can_only_be_a_mirror() {
    let repository = Repository::new(&[(UNIT, &source_block("tfr:///a/b/c"))]);
    let read_root = ReadRoot::for_checkout(&repository.dir);
    let dir = repository.dir.join("live/a/unit");
    let host = ("TG_TF_DEFAULT_REGISTRY_HOST".to_owned(), "localhost:8443".to_owned());
    let mut environment = UnitEnvironment::new(&[host].into_iter().collect(), &[]);

    let unit = UnitReader::new(&dir, &read_root, &environment).read(Tool::Tofu).unwrap();
    assert!(unit.unknown[0].to_string().ends_with("needs a dot"));

    environment.add_mirror(&"https://localhost:8443/".parse().unwrap());
    let unit = UnitReader::new(&dir, &read_root, &environment).read(Tool::Tofu).unwrap();
    assert_eq!(unit.source.to_string(), "registry.opentofu.org/a/b/c");
}

#[test]
fn values_block_supplies_defaults_and_types() {
    let block = "values {\n value \"a\" { default = \"d\" }\n value \"b\" {\n type = object({ c = optional(string, \"o\") })\n default = {}\n }\n value \"n\" {\n default = \"d\"\n nullable = true\n }\n value \"r\" {}\n}\n";

    for (given, expression, expected) in [
        (None, "values.a", "d"),
        (Some("a = \"g\""), "values.a", "g"),
        (Some("a = null"), "try(values.a, \"t\")", "d"),
        (Some("b = {}"), "values.b.c", "o"),
        (Some("n = null"), "coalesce(values.n, \"null\")", "null"),
        (None, "try(values.other, \"t\")", "t"),
    ] {
        let text = block.to_owned() + &source_with(expression);
        let mut files = vec![(UNIT, &*text)];
        files.extend(given.map(|given| ("live/a/unit/terragrunt.values.hcl", given)));
        assert_eq!(shown_value(&Repository::new(&files)), expected, "{given:?} {expression}");
    }

    let required = block.to_owned() + &source_with("try(values.r, 1)");
    assert!(Repository::new(&[(UNIT, &required)]).source().contains("it is not set"));
}

#[test]
fn unknown_block_makes_only_the_values_unknown() {
    for (block, expression, is_known) in [
        ("variables {}\n", "try(values.a, 1)", false),
        ("terraform {\n later_hook \"a\" {}\n}\n", "try(values.a, 1)", false),
        ("variables {}\n", "1", true),
        ("errors {}\nfeature \"a\" {}\n", "try(values.a, 1)", true),
    ] {
        let value = shown_value(&Repository::new(&[(UNIT, &(source_with(expression) + block))]));
        assert!(if is_known { value == "1" } else { value.contains("not understood") }, "{value}");
    }
}

#[test]
fn path_names_the_unit_and_the_included_file() {
    for (expression, expected) in [
        ("path.unit", "/R/live/a/unit"),
        ("path.include", "/R/live/root.hcl"),
        ("try(path.stack, path.read, \"none\")", "none"),
    ] {
        let repository = Repository::new(&[(UNIT, INCLUDE), (ROOT, &source_with(expression))]);
        assert_eq!(shown_value(&repository).replace("%2F", "/"), expected);
    }
}

#[test]
fn native_file_wins_over_its_json_twin() {
    let json = r#"{"terraform": {"source": "https://example.com/?ref=json"}}"#;
    let files = [(UNIT, &*source_with("1")), ("live/a/unit/terragrunt.hcl.json", json)];
    assert_eq!(shown_value(&Repository::new(&files)), "1");
}
