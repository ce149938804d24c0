//! What an upgrade says about the calls that it breaks, and the changelog that it quotes.

use insta::assert_snapshot;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::Fixture;
#[cfg(unix)]
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::{publish_module_releases, run_upgrade};
use provender_test_support::module::versioned_call;
use provender_test_support::repository::git_init;
use provender_test_support::{Outcome, Reply};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use serde_json::{Value, json};

const OLD: &str = r#"
variable "cluster_name" { default = "" }
variable "never_set" { default = "" }
variable "subnet_ids" { default = [] }
variable "node_size" { default = 1 }
output "cluster_url" { value = 1 }
output "never_read" { value = 1 }
output "id" { value = 1 }
"#;

const NEW: &str = r#"
terraform {
  required_providers {
    net = {
      source                = "registry.example.test/acme/net"
      configuration_aliases = [net.peer]
    }
  }
}
variable "subnet_ids" {}
variable "optional" { default = null }
variable "node_size" {
  default    = 1
  deprecated = "Use `nodes`."
}
output "id" { value = 1 }
"#;

/// The arguments with which a call satisfies both [`OLD`] and [`NEW`].
pub(crate) const FITTING: &str = "subnet_ids = []\nproviders = { net.peer = net }\n";

type Files<'f> = &'f [(&'f str, &'f str)];

/// A registry whose `acme/far/any` has these files in 1.0.0 and 2.0.0.
pub(super) fn with_releases(old: Files<'_>, new: Files<'_>) -> Fixture {
    let fixture = registry_with_remote_module();
    publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("2.0.0", "")]);

    for (version, files) in [("1.0.0", old), ("2.0.0", new)] {
        let entries: Vec<_> = files.iter().map(|(name, text)| archive_file(name, text)).collect();
        let path = format!("/v1/modules/acme/far/any/{version}/module.zip");
        fixture.registry.route(&path, Reply::body(zip(&entries)));
    }
    fixture
}

pub(crate) fn with_breaking_release() -> Fixture {
    with_releases(&[("main.tf", OLD)], &[("main.tf", NEW)])
}

/// A call of 1.0.0 whose `arguments` start in line 4.
pub(crate) fn call(name: &str, arguments: &str) -> String {
    let source = format!("source = \"{HOST}/acme/far/any\"\nversion = \"1.0.0\"");
    format!("module \"{name}\" {{\n{source}\n{arguments}}}\n")
}

/// A unit with 1.0.0 as its source, whose `rest` starts in line 4.
pub(super) fn unit(rest: &str) -> String {
    format!("terraform {{\n  source = \"tfr://{HOST}/acme/far/any?version=1.0.0\"\n}}\n{rest}")
}

/// The findings of a dry run, as `KIND NAME FILE:LINE`.
#[track_caller]
pub(crate) fn findings(fixture: &Fixture, options: &[&str]) -> Vec<String> {
    let arguments = [&["--major", "--dry-run", "--json"], options].concat();
    let result = run_upgrade(fixture, &arguments).expect_code(0).result();
    assert_ne!(result["upgrades"], json!([]));
    finding_lines(&result, "upgrades")
}

/// The findings in the list `rows` of a JSON `result`, followed by the calls that were not compared.
#[track_caller]
pub(crate) fn finding_lines(result: &Value, rows: &str) -> Vec<String> {
    let rows = result[rows].as_array().unwrap().iter();
    let findings = rows.filter_map(|row| row["findings"].as_array()).flatten();
    let findings =
        findings.map(|finding| (format!("{} {}", finding["kind"], finding["name"]), finding));

    let skipped = result["not_compared"].as_array().into_iter().flatten().map(|calls| {
        let attributes =
            calls.get("attributes").map(|paths| format!(" {paths}")).unwrap_or_default();
        (format!("not_compared {}{attributes}", calls["reason"]), calls)
    });

    let mut lines = Vec::new();
    for (subject, row) in findings.chain(skipped) {
        let locations = row["locations"].as_array().unwrap();
        lines.extend(locations.is_empty().then(|| subject.clone()));
        lines.extend(locations.iter().map(|at| format!("{subject} {}:{}", at["file"], at["line"])));
    }
    lines.iter().map(|line| line.replace('"', "")).collect()
}

pub(super) fn markdown(fixture: &Fixture) -> Outcome {
    run_upgrade(fixture, &["--major", "--dry-run", "--format", "markdown", "-q"]).expect_code(0)
}

#[test]
fn every_format_names_what_breaks() {
    let changelog = "# Changes\n\n## 2.0.0\n\n- Drop `cluster_name`\n\n## 1.0.0\n\n- Start\n";
    let fixture =
        with_releases(&[("main.tf", OLD)], &[("main.tf", NEW), ("CHANGELOG.md", changelog)]);
    let output = "output \"url\" { value = module.far.cluster_url }\n";
    fixture.cx.write("main.tf", call("far", "cluster_name = \"a\"\nnode_size = 2\n") + output);
    fixture.run(["lock"]).expect_code(0);

    assert_snapshot!(markdown(&fixture).stdout, @"
    **Check these calls before you merge:**

    - `registry.example.test/acme/far/any` from `1.0.0` to `2.0.0`
      - argument `cluster_name` is gone (`main.tf:4`)
      - input `subnet_ids` is now required (`main.tf:1`)
      - output `cluster_url` is gone (`main.tf:7`)
      - provider configuration `net.peer` must now be passed (`main.tf:1`)
      - argument `node_size` is deprecated: `Use nodes.` (`main.tf:5`)

    | Package | Old | New | Age | Signer | Root modules |
    |---|---|---|---|---|---|
    | `registry.example.test/acme/net` |  | `1.0.0` **added** | 0 days |  | `.` |
    | `registry.example.test/acme/far/any` | `1.0.0` | `2.0.0` **major** |  |  | `.` |

    <details><summary>

    Changelog of `registry.example.test/acme/far/any` from `1.0.0` to `2.0.0`

    </summary>

    ```text
    # 2.0.0

    - Drop `cluster_name`
    ```

    </details>
    ");

    let result = run_upgrade(&fixture, &["--major", "--dry-run", "--json"]).result();
    let rows = result["upgrades"].as_array().unwrap();
    assert_eq!(
        rows.last().unwrap()["findings"][4],
        json!({
            "kind": "deprecated_argument",
            "name": "node_size",
            "message": "Use `nodes`.",
            "locations": [{"file": "main.tf", "line": 5}],
        })
    );

    let preview = run_upgrade(&fixture, &["--major", "--dry-run"]).expect_code(0);
    assert!(preview.stderr.contains("  argument cluster_name is gone (main.tf:4)"), "{preview}");
    assert_snapshot!(run_upgrade(&fixture, &["--major"]), @"
    code: 0
    --- stdout
    + registry.example.test/acme/net 1.0.0
    ~ registry.example.test/acme/far/any 1.0.0 -> 2.0.0 (major)
    edited main.tf
    wrote .terraform.lock.hcl
    wrote .provender.lock.hcl
    locked 1 provider package (1.3 KiB) and 1 module
    5 findings in your calls:
    registry.example.test/acme/far/any from 1.0.0 to 2.0.0
      argument cluster_name is gone (main.tf:4)
      input subnet_ids is now required (main.tf:1)
      output cluster_url is gone (main.tf:7)
      provider configuration net.peer must now be passed (main.tf:1)
      argument node_size is deprecated: `Use nodes.` (main.tf:5)
    --- stderr
    ");

    // Only `lock` has downloaded the old version.
    let requests = fixture.registry.requests();
    let downloads = requests.iter().filter(|request| request.path().ends_with("1.0.0/module.zip"));
    assert_eq!(downloads.count(), 1);
}

#[test]
fn calls_that_the_upgrade_does_not_break_have_no_findings() {
    let fixture = with_breaking_release();
    let arguments = format!("{FITTING}count = 1\ndepends_on = []\nalways_wrong = 1\n");
    let uses = r#"
        locals {
          kept    = module.far[0].id
          whole   = module.far
          caught  = [try(module.far[0].cluster_url, null), can(module.far[0].cluster_url)]
          text    = "module.far[0].cluster_url" # module.far[0].cluster_url
          others  = [module.near.cluster_url, var.module.far[0].cluster_url]
          key     = module.keyed.cluster_url.id
          unknown = module.far[0].always_wrong
        }
        output "o" {
          value      = 1
          depends_on = [module.far[0].cluster_url]
        }
        moved {
          from = module.far[0].cluster_url.a
          to   = module.far[0].cluster_url.b
        }
    "#;
    let keyed = call("keyed", &format!("{FITTING}for_each = {{ cluster_url = 1 }}\n"));
    fixture.cx.write("main.tf", call("far", &arguments) + &keyed + uses);

    assert_eq!(findings(&fixture, &[]), [""; 0]);
    assert!(markdown(&fixture).stdout.starts_with("| Package |"));
}

#[test]
fn demands_of_the_old_version_are_not_findings() {
    let fixture = with_releases(&[("main.tf", NEW)], &[("main.tf", NEW)]);
    fixture.cx.write("main.tf", call("far", "node_size = 2\n"));

    assert_eq!(findings(&fixture, &[]), [""; 0]);
}

#[test]
fn each_read_of_a_lost_output_has_its_line() {
    let fixture = with_breaking_release();
    let many = call("many", &format!("{FITTING}count = 2\n"));
    fixture.cx.write("main.tf", call("one", FITTING) + &many);

    let reads = [
        "module.one.cluster_url",
        "module.one[\"cluster_url\"]",
        "module.one[*].cluster_url",
        "module.many[0].cluster_url",
        "module.many[\"a\"].cluster_url",
        "module.many[*].cluster_url",
        "module.many.*.cluster_url",
        "\"https://${module.many[local.index].cluster_url}\"",
    ];
    let text =
        format!("check \"a\" {{\nassert {{\ncondition = [\n{}\n]\n}}\n}}\n", reads.join(",\n"));
    fixture.cx.write("reads.tf", text);

    let lines = (4..).take(reads.len());
    let expected: Vec<_> =
        lines.map(|n| format!("removed_output cluster_url reads.tf:{n}")).collect();
    assert_eq!(findings(&fixture, &[]), expected);
}

#[test]
fn override_and_json_files_count_on_both_sides() {
    let optional = r#"{"variable": {"subnet_ids": {"default": null}, "region": {}}}"#;
    let new =
        [("main.tf", NEW), ("a.tf", "variable \"region\" {}"), ("override.tf.json", optional)];
    let fixture = with_releases(&[("main.tf", OLD)], &new);

    let outputs = "output \"a\" { value = module.far.cluster_url }\n";
    fixture.cx.write("main.tf", call("far", "") + outputs);
    fixture.cx.write(
        "override.tf.json",
        r#"{
          "module": {"far": {"region": "eu", "providers": {"net.peer": "net"},
            "cluster_name": "a"}},
          "output": {"a": {"//": "${module.far.never_read}", "value": 1}}
        }"#,
    );
    fixture.cx.write("b.tf.json", "\n{\"locals\": {\"b\": [\n\"${module.far.cluster_url}\"]}}");

    assert_eq!(
        findings(&fixture, &[]),
        [
            "removed_argument cluster_name override.tf.json:3",
            "removed_output cluster_url b.tf.json:3"
        ]
    );
}

#[test]
fn tool_of_the_root_module_selects_the_files() {
    let fixture = with_releases(&[("main.tf", OLD)], &[("main.tf", OLD), ("main.tofu", "")]);
    fixture.cx.write("main.tf", call("far", "cluster_name = 1\n"));

    assert_eq!(findings(&fixture, &["--tool", "terraform"]), [""; 0]);
    assert_eq!(
        findings(&fixture, &["--tool", "tofu"]),
        ["removed_argument cluster_name main.tf:4"]
    );
}

#[test]
fn equal_findings_are_one_line_and_a_shared_file_counts_once() {
    let fixture = with_breaking_release();
    let broken = call("far", &format!("cluster_name = 1\n{FITTING}"));
    fixture.cx.write("modules/app/main.tf", &broken);
    for dir in ["a", "b"] {
        let local = versioned_call("app", "../modules/app", "");
        fixture.cx.write(&format!("{dir}/main.tf"), format!("{broken}{local}"));
        fixture.backend_in(dir);
    }

    let outcome = run_upgrade(&fixture, &["--major", "--recursive"]).expect_code(0);
    let line =
        "  argument cluster_name is gone (a/main.tf:4, b/main.tf:4, modules/app/main.tf:4)\n";
    assert!(outcome.stdout.contains(line), "{outcome}");
}

#[test]
fn calls_in_downloaded_modules_are_not_compared() {
    let fixture = with_breaking_release();
    let inner = call("far", "cluster_name = 1\n");
    let releases = [("1.0.0", &*inner), ("2.0.0", &*inner.replace("1.0.0", "2.0.0"))];
    publish_module_releases(&fixture, "outer", &releases);
    fixture
        .cx
        .write("main.tf", versioned_call("outer", &format!("{HOST}/acme/outer/any"), "1.0.0"));

    assert_eq!(findings(&fixture, &[]), [""; 0]);
}

#[test]
fn without_the_old_version_a_call_is_compared_with_the_new_one() {
    let fixture = with_breaking_release();
    let text = call("far", "cluster_name = 1\n");
    fixture.cx.write("main.tf", &text);
    fixture.run(["lock"]).expect_code(0);
    let expected = [
        "removed_argument cluster_name main.tf:4",
        "missing_input subnet_ids main.tf:1",
        "missing_provider net.peer main.tf:1",
        "not_compared old_version_not_read main.tf:1",
    ];

    fixture.cx.write("main.tf", text.replace("1.0.0", "2.0.0"));
    assert_eq!(findings(&fixture, &[]), expected);

    fixture.cx.write("main.tf", text);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/far/any@1.0.0\" {{}}\n"));
    assert_eq!(findings(&fixture, &[]), expected);
}

#[test]
fn call_in_a_test_is_reported_as_not_compared() {
    let fixture = with_breaking_release();
    fixture.cx.write("main.tf", "");
    let module = call("far", "").replace(" \"far\"", "");
    fixture.cx.write("a.tftest.hcl", format!("run \"far\" {{\n{module}}}\n"));

    assert_eq!(findings(&fixture, &[]), ["not_compared unreadable_call a.tftest.hcl:2"]);
}

#[test]
fn lost_inputs_of_a_unit_are_named_in_the_file_that_sets_them() {
    let fixture = with_breaking_release();
    fixture.cx.write("root.hcl", "inputs = {\n  never_declared = 1\n  never_set = 1\n}\n");
    let inputs =
        "inputs = {\n  tags = { cluster_name = 1 }\n  cluster_name = dependency.a.outputs.b\n}\n";
    let include = "include { path = \"../root.hcl\" }\n";
    fixture.cx.write("app/terragrunt.hcl", unit(&format!("{inputs}{include}")));
    git_init(&fixture.cx.work_dir());

    let lost =
        ["ignored_input cluster_name app/terragrunt.hcl:6", "ignored_input never_set root.hcl:3"];
    let missing = "possibly_missing_input subnet_ids app/terragrunt.hcl:2";
    assert_eq!(findings(&fixture, &["--root", "app"]), [lost[0], lost[1], missing]);

    fixture.cx.write("app/terraform.tfvars", "subnet_ids = []\n");
    assert_eq!(findings(&fixture, &["--root", "app"]), lost);
}

#[test]
fn unit_says_if_its_inputs_cannot_be_computed() {
    let fixture = with_breaking_release();

    fixture.cx.write("terragrunt.hcl", unit("inputs = { subnet_ids = [], other = 1 }\n"));
    assert_eq!(findings(&fixture, &[]), [""; 0]);

    let inputs = "inputs = merge(dependency.a.outputs, { subnet_ids = [], cluster_name = 1 })\n";
    fixture.cx.write("terragrunt.hcl", unit(inputs));
    assert_eq!(
        findings(&fixture, &[]),
        [
            "ignored_input cluster_name terragrunt.hcl:4",
            "not_compared unknown_input_names terragrunt.hcl:2",
        ]
    );
}

#[cfg(unix)]
#[test]
fn git_subdirectory_is_compared_and_has_its_own_changelog() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("net");
    repository.commit([("a/main.tf", OLD), ("b/main.tf", OLD)], "v1.0.0");
    repository.commit(
        [
            ("a/main.tf", ""),
            ("a/CHANGELOG.md", "## v2.0.0\nentry of a\n"),
            ("CHANGELOG.md", "## v2.0.0\nentry at the top\n"),
        ],
        "v2.0.0",
    );

    for (dir, expected, entry) in [
        ("a", &["removed_argument cluster_name main.tf:3"][..], "entry of a"),
        ("b", &[], "entry at the top"),
    ] {
        let source = repository.source(&format!("//{dir}?ref=v1.0.0"));
        let text = format!("module \"m\" {{\nsource = \"{source}\"\ncluster_name = 1\n}}\n");
        fixture.cx.write("main.tf", text);

        assert_eq!(findings(fixture, &[]), expected);
        let outcome = markdown(fixture);
        assert!(outcome.stdout.contains(entry), "{outcome}");
        assert_eq!(outcome.stdout.matches("entry").count(), 1, "{outcome}");
    }
}

#[test]
fn text_of_the_publisher_stays_text() {
    let markup = "@team <img src=x> ![a](https://example.test/a) </details>";
    let long_fence = "`".repeat(20_000);
    let changelog = format!(
        "## 2.0.0\n```\n{markup}\n````\r{markup}\n{long_fence}\n{markup}\n::error::x\n##[group]"
    );
    let new =
        format!("variable \"node_size\" {{\ndefault = 1\ndeprecated = \"`\\n\\n{markup}\"\n}}");
    let fixture =
        with_releases(&[("main.tf", OLD)], &[("main.tf", &new), ("CHANGELOG.md", &changelog)]);
    fixture.cx.write("main.tf", call("far", "node_size = 2\n"));

    let text = markdown(&fixture).stdout;
    assert_eq!(text.matches(markup).count(), 4, "{text}");
    assert!(!text.contains("\n::") && !text.contains("##"), "{text}");

    let mut html = String::new();
    let mut is_in_block = false;
    for event in Parser::new_ext(&text, Options::ENABLE_TABLES) {
        if let Event::Start(Tag::CodeBlock(_)) | Event::End(TagEnd::CodeBlock) = &event {
            is_in_block = !is_in_block;
        } else if let Event::Html(part) | Event::InlineHtml(part) = &event {
            html.push_str(part.trim());
        } else if let Event::Text(part) = &event {
            assert!(is_in_block || !part.contains("team"), "{text}");
        }
    }
    assert_eq!(html, "<details><summary></summary></details>");
}

#[test]
fn long_findings_and_changelogs_leave_room_for_the_table() {
    let changelog = format!("## 2.0.0\n{}", "- one of many changes\n".repeat(10_000));

    for (count, note) in [(1, "[shortened]\n```\n\n</details>\n"), (2000, "- more findings are in")]
    {
        let names: Vec<_> = (0..count).map(|number| format!("input_{number}")).collect();
        let each =
            |form: &str| names.iter().map(|name| form.replace('N', name)).collect::<String>();

        let new = [("main.tf", ""), ("CHANGELOG.md", &*changelog)];
        let fixture = with_releases(&[("main.tf", &each("variable \"N\" {}\n"))], &new);
        fixture.cx.write("main.tf", call("far", &each("N = 1\n")));

        let text = markdown(&fixture).stdout;
        assert!((50_000..65_536).contains(&text.len()), "{}", text.len());
        assert!(text.contains(note) && text.contains("| `2.0.0` **major**"), "{count}");
    }
}

#[test]
fn downgrade_has_findings_but_no_changelog() {
    let changelog = ("CHANGELOG.md", "## 2.0.0\nb\n## 1.0.0\na\n");
    let fixture = with_releases(&[("main.tf", ""), changelog], &[("main.tf", OLD), changelog]);
    fixture.cx.write("main.tf", call("far", "cluster_name = 1\n").replace("1.0.0", "2.0.0"));

    let outcome =
        run_upgrade(&fixture, &["module.far@1.0.0", "--format", "markdown"]).expect_code(0);
    assert!(outcome.stdout.contains("argument `cluster_name` is gone"), "{outcome}");
    assert!(!outcome.stdout.contains("<details>"), "{outcome}");
}

#[cfg(unix)]
#[test]
fn tag_that_is_edited_by_hand_is_reported_as_not_compared() {
    let modules = ModuleFixture::new();
    let repository = modules.repository("net");
    repository.commit([("main.tf", "variable \"old\" {}")], "v1.0.0");
    repository.commit([("main.tf", "")], "v2.0.0");
    modules.root(".", [("m", &repository.source("?ref=v1.0.0"))]);
    modules.base.run(["lock"]).expect_code(0);
    modules.root(".", [("m", &repository.source("?ref=v2.0.0"))]);

    let outcome = modules.base.run(["upgrade"]).expect_code(0);

    assert!(outcome.to_string().contains("not compared"), "{outcome}");
}
