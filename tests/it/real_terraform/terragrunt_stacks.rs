//! A stack that was just generated passes, and a stale one fails, whatever the dates of its files are.

use std::fs;

use provender_test_support::TestRegistry;

use super::terragrunt::Live;

const STACK: &str = r#"
locals {
  env = read_terragrunt_config("env.hcl")
}
unit "app" {
  source = "../units/app"
  path   = "app"
  values = { size = local.env.locals.size, zones = toset(["b", "a"]), text = "a\n$${b}" }
}
stack "nested" {
  source = "../base"
  path   = "nested"
}
"#;

const CURRENT_STACK: &str = r#"
unit "each" {
  expansion { for_each = { eu = 1, us = 2 } }
  source = "../units/app"
  path   = "each/${each.key}"
  values = { size = each.value }
  autoinclude {
    inputs = { region = each.key }
  }
}
unit "none" {
  expansion { count = 0 }
  source = "../units/app"
  path   = "none/${count.index}"
}
stack "patched" {
  source = "../base"
  path   = "patched"
  autoinclude {
    unit "extra" {
      source = "${get_repo_root()}/units/app"
      path   = "extra"
    }
  }
}
"#;

const FILE: &str = "prod/terragrunt.stack.hcl";

/// A file, a text in it, and what replaces that. Without a text, the file is deleted or added.
type Edit = (&'static str, &'static str, &'static str);

const EDITS: &[Edit] = &[
    ("units/app/main.tf", "one", "two"),
    ("units/app/data/notes.txt", "one", "two"),
    ("units/app/more.tf", "", "# more"),
    ("units/app/more.tf", "", ""),
    ("prod/env.hcl", "1", "2"),
    (FILE, "size = local", "other = local"),
    ("base/terragrunt.stack.hcl", "\"inner\"\n", "\"moved\"\n"),
];

const CURRENT_EDITS: &[Edit] = &[
    (FILE, "us = 2", "us = 3"),
    (FILE, "us = 3", "us = 3, asia = 4"),
    (FILE, "count = 0", "count = 1"),
    (FILE, "region = each.key", "region = \"x\""),
    (FILE, "autoinclude {\n    inputs = { region = \"x\" }\n  }", ""),
    (FILE, "path   = \"extra\"", "path = \"other\""),
];

#[test]
fn content_decides_whether_a_stack_is_current() {
    let Some(live) = Live::new(&TestRegistry::new([])) else { return };
    let context = &live.base.context;
    let is_current = live.is_current();

    context.write(FILE, STACK.to_owned() + if is_current { CURRENT_STACK } else { "" });
    context.write("prod/env.hcl", "locals {\n  size = 1\n}\n");
    context.write("units/app/terragrunt.hcl", "");
    context.write("units/app/main.tf", "# one\n");
    context.write("units/app/data/notes.txt", "one");
    let inner =
        "unit \"inner\" {\n  source = \"${get_repo_root()}/units/app\"\n  path = \"inner\"\n}\n";
    context.write("base/terragrunt.stack.hcl", inner);

    let check = |is_stale: bool, what: &str| {
        for seed in 0..3 {
            live.reset_dates(seed);
            let outcome = context.run(["lock", "--recursive"]);
            assert_eq!(outcome.stderr.contains("changed since"), is_stale, "{what}: {outcome}");
            assert_eq!(outcome.code == 0, !is_stale, "{what}: {outcome}");
        }
    };
    let generate = |what: &str| {
        let arguments = ["stack", "generate", "--working-dir", "prod"];
        context.run_program(&live.terragrunt, arguments).expect_code(0);
        check(false, what);
    };

    generate("at first");
    for &(file, old, new) in EDITS.iter().chain(if is_current { CURRENT_EDITS } else { &[] }) {
        match (old, new) {
            ("", "") => fs::remove_file(context.work_dir().join(file)).unwrap(),
            ("", text) => _ = context.write(file, text),
            (_, _) => _ = context.write(file, context.read(file).replace(old, new)),
        }

        let what = format!("{file}: {old} -> {new}");
        check(true, &what);
        generate(&what);
    }
}
