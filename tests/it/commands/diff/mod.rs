//! `diff`: the lock files of two revisions. These tests run offline, since their sources do not exist.

mod findings;
#[cfg(unix)]
mod not_compared;

use std::fs;

use insta::assert_snapshot;
use serde_json::json;

use provender_test_support::fixtures::basic::lock_header;
use provender_test_support::module::call;
use provender_test_support::repository::{commit_all, git, git_init};
use provender_test_support::{Outcome, TestContext, exit_code};

const NETWORK: &str = "git::https://github.com/acme/network.git";

fn checkout() -> TestContext {
    let cx = TestContext::new();
    git_init(&cx.work_dir());
    cx
}

fn commit(cx: &TestContext) {
    commit_all(&cx.work_dir(), "lock");
}

fn h1(letter: char) -> String {
    format!("h1:{}A=", letter.to_string().repeat(42))
}

fn zh(digit: char) -> String {
    format!("zh:{}", digit.to_string().repeat(64))
}

fn provider(name: &str, version: &str, hashes: &[String]) -> String {
    let address = format!("registry.terraform.io/hashicorp/{name}");
    format!("provider \"{address}\" {{\n  version = \"{version}\"\n  hashes = {hashes:?}\n}}\n")
}

/// An entry of a module lock. `content` is a hexadecimal digit, which decides its commit and hash.
fn module(key: &str, source: &str, content: char) -> String {
    let (commit, hash) = (content.to_string().repeat(40), h1(content));
    format!(
        "module \"{key}\" {{\n  source = {source:?}\n  commit = \"{commit}\"\n  hash = \"{hash}\"\n}}\n"
    )
}

fn write_providers(cx: &TestContext, dir: &str, entries: &[String]) {
    cx.write(&format!("{dir}/.terraform.lock.hcl"), lock_header("terraform") + &entries.concat());
}

fn write_aws(cx: &TestContext, dir: &str, version: &str) {
    write_providers(cx, dir, &[provider("aws", version, &[h1('a')])]);
}

fn write_modules(cx: &TestContext, dir: &str, entries: &[String]) {
    cx.write(&format!("{dir}/.provender.lock.hcl"), entries.concat());
}

fn run_diff(cx: &TestContext, arguments: &[&str]) -> Outcome {
    cx.run(["diff", "--offline"].iter().chain(arguments))
}

fn diff_text(cx: &TestContext, arguments: &[&str]) -> String {
    run_diff(cx, arguments).expect_code(0).stdout
}

/// A working tree with one change of every kind.
fn checkout_with_all_changes() -> TestContext {
    let cx = checkout();
    let entry = |name, version| provider(name, version, &[h1('a'), zh('1')]);
    let network = |key, tag, content| module(key, &format!("{NETWORK}//{key}?ref={tag}"), content);
    let zone =
        |content| module("zone", "git::ssh://git@gitlab.com/acme/dns/zone.git?ref=v2.0.0", content);

    let roots = ["envs/dev", "envs/prod", "envs/staging", "envs/test"];
    for dir in roots {
        write_providers(&cx, dir, &[entry("aws", "5.9.0"), entry("tls", "4.0.0")]);
        write_modules(&cx, dir, &[network("vpc", "v1.2.0", 'a'), network("nat", "v1.2.0", 'a')]);
    }
    write_providers(
        &cx,
        "dns",
        &[entry("dns", "3.4.0"), entry("null", "3.2.0"), entry("time", "0.9.0")],
    );
    write_modules(&cx, "dns", &[zone('a')]);
    commit(&cx);

    for dir in roots {
        let tls = provider("tls", "4.0.0", &[h1('a'), h1('b'), zh('1')]);
        write_providers(&cx, dir, &[entry("aws", "6.0.0"), tls]);
        write_modules(&cx, dir, &[network("vpc", "v1.10.0", 'b'), network("nat", "v1.10.0", 'b')]);
    }
    let time = provider("time", "0.9.0", &[h1('b'), zh('1')]);
    write_providers(&cx, "dns", &[entry("dns", "3.3.0"), entry("random", "3.6.0"), time]);
    write_modules(&cx, "dns", &[zone('b')]);
    cx.write(
        "legacy/main.tf",
        call("vpc", "acme/vpc/aws") + "terraform {\n  backend \"s3\" {}\n}\n",
    );
    cx
}

#[cfg(target_os = "linux")]
#[test]
fn screen_has_changed_hashes_first_and_fits_80_columns() {
    let cx = checkout_with_all_changes();

    let screen = provender_test_support::terminal::screen(
        cx.command(["diff", "--offline", "--color", "never"]),
        80,
    );

    assert!(screen.lines().all(|line| line.chars().count() <= 80), "{screen}");
    assert_snapshot!(screen, @"
    ! hashicorp/time 0.9.0: hashes changed (1 removed, 1 added) in dns
    ! gitlab.com/acme/dns/zone v2.0.0: commit changed from aaaaaaa to bbbbbbb
      in dns
    ~ hashicorp/aws 5.9.0 -> 6.0.0 (major) in envs/dev, envs/prod,
      envs/staging and 1 more
    ~ hashicorp/dns 3.4.0 -> 3.3.0 (downgrade) in dns
    - hashicorp/null 3.2.0 (removed) in dns
    + hashicorp/random 3.6.0 (added) in dns
    ~ github.com/acme/network v1.2.0 -> v1.10.0 in envs/dev, envs/prod,
      envs/staging and 1 more
    new hashes for hashicorp/tls in envs/dev, envs/prod, envs/staging and 1
      more; only `provender check` verifies them
    no module lock, so not compared: the remote modules of legacy
    not compared: github.com/acme/network in envs/dev, envs/prod,
      envs/staging and 1 more: the calls are unreadable or not checked out
    not compared: gitlab.com/acme/dns/zone in dns: the calls are unreadable or
      not checked out
    ");
}

#[test]
fn markdown_has_marks_and_links() {
    assert_snapshot!(diff_text(&checkout_with_all_changes(), &["--format", "markdown"]), @"
    | Package | Old | New | Root modules |
    |---|---|---|---|
    | `hashicorp/time` | `0.9.0` | `0.9.0` **same version, but** hashes changed (1 removed, 1 added) | `dns` |
    | `gitlab.com/acme/dns/zone` | `v2.0.0` | `v2.0.0` **same version, but** commit changed from `aaaaaaa` to `bbbbbbb` ([compare](https://gitlab.com/acme/dns/zone/-/compare/aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa...bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb)) | `dns` |
    | `hashicorp/aws` | `5.9.0` | `6.0.0` **major** ([release](https://registry.terraform.io/providers/hashicorp/aws/6.0.0)) | `envs/` (`dev`, `prod`, `staging`, `test`) |
    | `hashicorp/dns` | `3.4.0` | `3.3.0` **downgrade** ([release](https://registry.terraform.io/providers/hashicorp/dns/3.3.0)) | `dns` |
    | `hashicorp/null` | `3.2.0` | **removed** | `dns` |
    | `hashicorp/random` |  | `3.6.0` **added** ([release](https://registry.terraform.io/providers/hashicorp/random/3.6.0)) | `dns` |
    | `github.com/acme/network` | `v1.2.0` | `v1.10.0` ([compare](https://github.com/acme/network/compare/v1.2.0...v1.10.0)) | `envs/` (`dev`, `prod`, `staging`, `test`) |

    new hashes for `hashicorp/tls` in `envs/dev`, `envs/prod`, `envs/staging` and 1 more; only `provender check` verifies them

    no module lock, so not compared: the remote modules of `legacy`

    not compared: `github.com/acme/network` in `envs/dev`, `envs/prod`, `envs/staging` and 1 more: the calls are unreadable or not checked out

    not compared: `gitlab.com/acme/dns/zone` in `dns`: the calls are unreadable or not checked out
    ");
}

#[test]
fn json_has_full_addresses_and_commits() {
    let cx = checkout_with_all_changes();

    let result = run_diff(&cx, &["--json"]).expect_code(0).result();

    let changes = result["changes"].as_array().unwrap();
    let kinds: Vec<_> = changes.iter().map(|row| row["change"].as_str().unwrap()).collect();
    assert_eq!(
        kinds,
        ["content", "content", "major", "downgrade", "removed", "added", "platforms", "version"]
    );
    assert_eq!(
        changes[0],
        json!({
            "address": "registry.terraform.io/hashicorp/time", "change": "content",
            "old": "0.9.0", "new": "0.9.0", "content": {"removed": 1, "added": 1}, "roots": ["dns"],
        })
    );
    assert_eq!(changes[1]["content"]["new"], "b".repeat(40));
    assert_eq!(result["old_commit"], git(&cx.work_dir(), &["rev-parse", "HEAD"]));
    assert_eq!(result["new_commit"], json!(null));
    assert_eq!(result["without_module_lock"], json!(["legacy"]));
}

#[test]
fn only_new_platforms_are_quiet() {
    let changed = |counts| format!("! hashicorp/aws 5.0.0: hashes changed ({counts})\n");
    let quiet = "new hashes for hashicorp/aws; only `provender check` verifies them\n".to_owned();

    for (hashes, expected) in [
        (vec![zh('1'), h1('a'), h1('a')], "no locked package has changed\n".to_owned()),
        (vec![h1('a'), h1('b'), zh('1')], quiet.clone()),
        (vec![h1('a'), h1('b'), zh('1'), zh('2')], quiet),
        (vec![h1('a'), zh('1'), zh('2')], changed("0 removed, 1 added")),
        (vec![h1('a'), h1('b'), zh('2')], changed("1 removed, 2 added")),
        (vec![h1('a')], changed("1 removed, 0 added")),
    ] {
        let cx = checkout();
        write_providers(&cx, ".", &[provider("aws", "5.0.0", &[h1('a'), zh('1')])]);
        commit(&cx);
        write_providers(&cx, ".", &[provider("aws", "5.0.0", &hashes)]);

        assert_eq!(diff_text(&cx, &[]), expected, "{hashes:?}");
    }
}

#[test]
fn new_name_or_spelling_does_not_hide_a_moved_tag() {
    let source = format!("{NETWORK}?ref=v1.0.0");
    let by_ssh = "git::ssh://git@github.com/acme/network?ref=v1.0.0";
    let moved = "! github.com/acme/network v1.0.0: commit changed from aaaaaaa to bbbbbbb\n";
    let unchanged = "no locked package has changed\n";

    for (entries, expected) in [
        (vec![module("renamed", &source, 'b')], moved),
        (vec![module("net", by_ssh, 'b')], moved),
        (vec![module("net", &source, 'a'), module("second", &source, 'b')], moved),
        (vec![module("renamed", &source, 'a')], unchanged),
        (vec![module("net", &source, 'a').replace('\n', "\r\n")], unchanged),
        (
            vec![module("renamed", &format!("{NETWORK}?ref=v1.1.0"), 'b')],
            "~ github.com/acme/network v1.0.0 -> v1.1.0\n",
        ),
        (
            vec![module("net", &format!("{NETWORK}?ref=main"), 'b')],
            "~ github.com/acme/network v1.0.0 -> main\n",
        ),
    ] {
        let cx = checkout();
        write_modules(&cx, ".", &[module("net", &source, 'a')]);
        commit(&cx);
        write_modules(&cx, ".", &entries);

        let text = diff_text(&cx, &[]);
        let changes = text.split("not compared:").next().unwrap();
        assert_eq!(changes, expected, "{entries:?}");
    }
}

#[test]
fn revisions_and_ranges_mean_the_same_as_for_git() {
    let cx = checkout();
    let dir = cx.work_dir();
    write_aws(&cx, ".", "5.0.0");
    assert_eq!(diff_text(&cx, &[]), "+ hashicorp/aws 5.0.0 (added)\n");

    commit(&cx);
    git(&dir, &["tag", "--annotate", "-m", "base", "base"]);
    git(&dir, &["branch", "--track", "topic", "main"]);
    git(&dir, &["pack-refs", "--all"]);
    write_aws(&cx, ".", "5.1.0");
    commit(&cx);
    git(&dir, &["checkout", "topic"]);
    write_aws(&cx, ".", "5.2.0");
    commit(&cx);
    write_aws(&cx, ".", "5.3.0");

    for (arguments, versions) in [
        (&[][..], "5.2.0 -> 5.3.0"),
        (&["main"], "5.1.0 -> 5.3.0"),
        (&["@{upstream}"], "5.1.0 -> 5.3.0"),
        (&["HEAD~1", "HEAD"], "5.0.0 -> 5.2.0"),
        (&["base", "HEAD@{2}"], "5.0.0 -> 5.1.0"),
        (&["main..topic"], "5.1.0 -> 5.2.0"),
        (&["main..."], "5.0.0 -> 5.2.0"),
    ] {
        assert_eq!(
            diff_text(&cx, arguments),
            format!("~ hashicorp/aws {versions}\n"),
            "{arguments:?}"
        );
    }

    git(&dir, &["worktree", "add", "linked", "main"]);
    let in_linked = diff_text(&cx, &["-C", "linked", "base", "HEAD"]);
    assert_eq!(in_linked, "~ hashicorp/aws 5.0.0 -> 5.1.0\n");
}

#[test]
fn unknown_revisions_and_missing_repositories_are_errors() {
    run_diff(&TestContext::new(), &[]).expect_failure(exit_code::USAGE, "not in a git repository");

    let cx = checkout();
    write_aws(&cx, "prod", "5.0.0");
    commit(&cx);
    for revision in ["nope", "--output=file", "HEAD~1", "HEAD\nHEAD", "HEAD..nope", ""] {
        run_diff(&cx, &["--", revision]).expect_failure(exit_code::USAGE, "is not a revision");
    }
    run_diff(&cx, &["prod"]).expect_failure(exit_code::USAGE, "--chdir prod");
}

#[test]
fn working_tree_has_what_git_would_commit() {
    let cx = checkout();
    for dir in ["deleted", "sparse", "envs/a", "envs-old"] {
        write_aws(&cx, dir, "5.0.0");
    }
    cx.write(".gitignore", "ignored\n");
    commit(&cx);

    git(&cx.work_dir(), &["update-index", "--skip-worktree", "sparse/.terraform.lock.hcl"]);
    for dir in ["deleted", "sparse"] {
        fs::remove_dir_all(cx.work_dir().join(dir)).unwrap();
    }
    for dir in ["envs/a", "envs-old", "new", "ignored", "new/.terraform/modules/x", ".cache/x"] {
        write_aws(&cx, dir, "5.1.0");
    }

    assert_snapshot!(diff_text(&cx, &[]), @"
    + hashicorp/aws 5.1.0 (added) in new
    - hashicorp/aws 5.0.0 (removed) in deleted
    ~ hashicorp/aws 5.0.0 -> 5.1.0 in envs-old, envs/a
    ");
    assert_eq!(diff_text(&cx, &["-C", "envs"]), "~ hashicorp/aws 5.0.0 -> 5.1.0 in a\n");
}

#[cfg(unix)]
#[test]
fn linked_lock_file_changes_with_its_target() {
    use std::os::unix::fs::symlink;

    let cx = checkout();
    let dir = cx.work_dir();
    cx.write("shared/locks.hcl", provider("aws", "5.0.0", &[h1('a')]));
    cx.write("prod/main.tf", "");
    symlink("shared", dir.join("alias")).unwrap();
    symlink("../alias/locks.hcl", dir.join("prod/.terraform.lock.hcl")).unwrap();
    symlink(".provender.lock.hcl", dir.join("prod/.provender.lock.hcl")).unwrap();
    commit(&cx);
    cx.write("shared/locks.hcl", provider("aws", "5.1.0", &[h1('a')]));

    let expected = "~ hashicorp/aws 5.0.0 -> 5.1.0 in prod\n";
    assert_eq!(diff_text(&cx, &[]), expected);
    commit(&cx);
    assert_eq!(diff_text(&cx, &["HEAD~1", "HEAD"]), expected);
}

#[test]
fn moved_root_module_hides_no_new_hash() {
    for (content, expected) in [('a', 0), ('b', 2)] {
        let cx = checkout();
        let write = |dir, content| {
            write_providers(&cx, dir, &[provider("aws", "5.0.0", &[h1(content)])]);
            write_modules(&cx, dir, &[module("vpc", &format!("{NETWORK}?ref=v1.0.0"), content)]);
        };
        write("prod", 'a');
        commit(&cx);
        fs::remove_dir_all(cx.work_dir().join("prod")).unwrap();
        write("live", content);

        let text = diff_text(&cx, &[]);

        assert_eq!(
            text.lines().take_while(|line| line.starts_with('!')).count(),
            expected,
            "{text}"
        );
    }
}

#[test]
fn deleted_module_lock_removes_no_module() {
    let cx = checkout();
    let source = format!("{NETWORK}?ref=v1.0.0");
    cx.write("prod/main.tf", call("vpc", &source));
    write_aws(&cx, "prod", "5.0.0");
    write_modules(&cx, "prod", &[module("vpc", &source, 'a')]);
    commit(&cx);
    fs::remove_file(cx.work_dir().join("prod/.provender.lock.hcl")).unwrap();

    let text = diff_text(&cx, &[]);

    assert!(text.contains("no module lock") && !text.contains("removed"), "{text}");
}

#[test]
fn module_lock_that_another_revision_has_lost_removes_only_the_modules_of_a_deleted_root() {
    let cx = checkout();
    let source = format!("{NETWORK}?ref=v1.0.0");
    for dir in ["kept", "deleted"] {
        cx.write(&format!("{dir}/main.tf"), call("vpc", &source));
        write_modules(&cx, dir, &[module("vpc", &source, 'a')]);
    }
    commit(&cx);
    fs::remove_file(cx.work_dir().join("kept/.provender.lock.hcl")).unwrap();
    fs::remove_dir_all(cx.work_dir().join("deleted")).unwrap();
    let in_working_tree = diff_text(&cx, &[]);
    commit(&cx);
    cx.write("README.md", "");
    commit(&cx);

    assert_snapshot!(in_working_tree, @"
    - github.com/acme/network v1.0.0 (removed) in deleted
    no module lock, so not compared: the remote modules of kept
    ");
    assert_eq!(
        diff_text(&cx, &["HEAD~2", "HEAD~"]),
        in_working_tree.replace("the remote", "any remote")
    );
}

#[test]
fn templates_and_called_modules_are_no_root_modules() {
    let cx = checkout();
    let source = format!("{NETWORK}?ref=v1.0.0");
    let unit = format!("terraform {{\n  source = \"{source}\"\n}}\n");
    let stack = "unit \"app\" {\n  source = \"../catalog/app\"\n  path = \"app\"\n}\n";
    cx.write("catalog/app/terragrunt.hcl", unit);
    cx.write("live/terragrunt.stack.hcl", stack);
    write_modules(&cx, "live/.provender-locks/app", &[module("terragrunt-source", &source, 'a')]);

    cx.write("prod/main.tf", call("net", "../modules/net"));
    cx.write("modules/net/main.tf", call("vpc", &source) + "provider \"aws\" {}\n");
    write_modules(&cx, "prod", &[module("net.vpc", &source, 'a')]);
    commit(&cx);

    for arguments in [&[][..], &["HEAD", "HEAD"]] {
        assert_eq!(diff_text(&cx, arguments), "no locked package has changed\n");
    }
}

#[test]
fn lock_file_above_the_limit_is_refused() {
    let cx = checkout();
    write_aws(&cx, "small", "5.0.0");
    commit(&cx);
    write_aws(&cx, "small", "5.1.0");
    cx.write("large/.terraform.lock.hcl", "#".repeat((2 << 20) + 1));
    commit(&cx);

    let outcome = run_diff(&cx, &["HEAD~", "HEAD"]).expect_code(exit_code::LOCAL);

    assert_eq!(outcome.stdout, "~ hashicorp/aws 5.0.0 -> 5.1.0 in small\n");
    assert!(outcome.stderr.contains("it is larger than 2 MiB"), "{outcome}");
}

#[test]
fn missing_tree_gets_the_hint_for_a_partial_clone() {
    let cx = checkout();
    write_aws(&cx, "prod", "5.0.0");
    commit(&cx);
    let tree = git(&cx.work_dir(), &["rev-parse", "HEAD:prod"]);
    let object = format!(".git/objects/{}/{}", &tree[..2], &tree[2..]);
    fs::rename(cx.work_dir().join(object), cx.path("object")).unwrap();

    run_diff(&cx, &["HEAD", "HEAD"]).expect_failure(exit_code::LOCAL, "hint: in a partial clone");
}

#[cfg(target_os = "linux")]
#[test]
fn path_that_is_not_utf_8_is_compared() {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;

    let cx = checkout();
    let dir = cx.work_dir().join(OsStr::from_bytes(b"caf\xe9"));
    let lock =
        |version| fs::write(dir.join(".terraform.lock.hcl"), provider("aws", version, &[h1('a')]));
    fs::create_dir(&dir).unwrap();
    lock("5.0.0").unwrap();
    commit(&cx);
    lock("5.1.0").unwrap();

    let text = diff_text(&cx, &[]);

    assert!(text.starts_with("~ hashicorp/aws 5.0.0 -> 5.1.0 in caf\u{fffd}\n"), "{text}");
}

#[test]
fn long_row_keeps_its_versions_and_closes_its_code_spans() {
    let cx = checkout();
    cx.write("README.md", "");
    commit(&cx);
    let source = format!("git::https://h.test/[a](b)/{}.git?ref=v1.0.0", "x".repeat(20_000));
    for number in 0..100 {
        write_modules(&cx, &format!("{number:0200}"), &[module("a", &source, 'a')]);
    }

    let table = diff_text(&cx, &["--format", "markdown", "-v"]);

    let outside_code: String = table.lines().last().unwrap().split('`').step_by(2).collect();
    assert_eq!(outside_code.replace(", ", ""), "|  |  |  **added** |  and 60 more |");
    assert!(table.contains("…` |  | `v1.0.0`"), "{table}");
}

#[test]
fn hint_for_a_merge_conflict_names_the_root_module() {
    let cx = checkout();
    cx.write("prod/.terraform.lock.hcl", "<<<<<<< HEAD\n=======\n>>>>>>> other\n");

    let outcome = run_diff(&cx, &[]).expect_code(1);

    assert!(outcome.stderr.contains("`provender lock --root prod"), "{outcome}");
}

#[test]
fn invalid_lock_file_fails_and_the_others_are_compared() {
    let cx = checkout();
    write_aws(&cx, "a", "5.0.0");
    write_aws(&cx, "b", "5.0.0");
    cx.write("untouched/.terraform.lock.hcl", "{");
    commit(&cx);
    cx.write("a/.terraform.lock.hcl", "provider {");
    write_aws(&cx, "b", "5.1.0");

    assert_snapshot!(run_diff(&cx, &["--format", "markdown"]), @"
    code: 1
    --- stdout
    | Package | Old | New | Root modules |
    |---|---|---|---|
    | `hashicorp/aws` | `5.0.0` | `5.1.0` ([release](https://registry.terraform.io/providers/hashicorp/aws/5.1.0)) | `b` |

    **not compared:** 1 lock file that cannot be read
    --- stderr
    error: cannot read `a/.terraform.lock.hcl`
      caused by: line 1, column 10: syntax error: this bracket is not closed
    ");
}

#[test]
fn root_modules_without_a_module_lock_are_those_of_the_new_revision() {
    let cx = checkout();
    let unit = |source: &str| format!("terraform {{\n  source = \"{source}\"\n}}\n");
    for (dir, source) in [("direct", "acme/vpc/aws"), ("nested", "../lib/a"), ("local", "../lib/c")]
    {
        write_aws(&cx, dir, "5.0.0");
        cx.write(&format!("{dir}/main.tf"), call("x", source));
    }
    cx.write("lib/a/main.tf", call("b", "../b"));
    cx.write("lib/b/main.tf.json", r#"{"module": {"vpc": {"source": "acme/vpc/aws"}}}"#);
    cx.write("lib/c/main.tf", "# module \"vpc\" { source = \"acme/vpc/aws\" }\n");
    cx.write("lib/unused/main.tf", call("vpc", "acme/vpc/aws"));
    cx.write("locked/main.tf", call("net", NETWORK));
    write_modules(&cx, "locked", &[module("net", NETWORK, 'a')]);
    cx.write("units/remote/terragrunt.hcl", unit("tfr:///acme/vpc/aws?version=1.0.0"));
    cx.write("units/local/terragrunt.hcl", unit("../..//locked"));
    cx.write("units/computed/terragrunt.hcl", unit("${local.base}?ref=v1"));
    commit(&cx);

    let in_working_tree = diff_text(&cx, &[]);
    assert_snapshot!(in_working_tree, @"
    no locked package has changed
    no module lock, so not compared: the remote modules of direct, nested, units/remote
    no module lock, so not compared: any remote modules of units/computed
    ");

    cx.write("untracked/terragrunt.hcl", unit("tfr:///acme/vpc/aws?version=1.0.0"));
    assert_eq!(diff_text(&cx, &["HEAD", "HEAD"]), in_working_tree);

    commit(&cx);
    assert_snapshot!(diff_text(&cx, &["HEAD~", "HEAD~"]), @"
    no locked package has changed
    no module lock, so not compared: any remote modules of direct, local, nested
    ");
    let below = diff_text(&cx, &["-C", "nested", "-q"]);
    assert_eq!(below, "no module lock, so not compared: the remote modules of this root module\n");
}

#[test]
fn text_from_a_lock_file_stays_text() {
    let cx = checkout();
    write_modules(&cx, ".", &[module("net", &format!("{NETWORK}?ref=v1"), 'a')]);
    commit(&cx);

    let hostile = "`|<img>[a](b)";
    let entries = [
        module("net", &format!("{NETWORK}?ref=v2)[a](https://other.example"), 'b'),
        module(
            "other",
            &format!("git::https://user:hunter2@github.com/{hostile}?ref={hostile}"),
            'b',
        ),
    ];
    write_modules(&cx, "[a](b)", &entries[..1]);
    write_modules(&cx, ".", &entries);

    let text = diff_text(&cx, &["--format", "markdown"]);
    let (table, _) = text.split_once("\n\nnot compared").expect(&text);
    assert!(!text.split('`').step_by(2).any(|outside| outside.contains('[')), "{text}");
    for row in table.lines().skip(2) {
        let outside_code: String = row.split('`').step_by(2).collect();
        assert!(!outside_code.contains(['[', '<', '(']), "{row}");
        assert_eq!(row.matches('|').count(), 5, "{row}");
    }
    assert_eq!(table.lines().count(), 5, "{table}");
    for format in ["text", "json", "markdown"] {
        assert!(!diff_text(&cx, &["--format", format]).contains("hunter2"), "{format}");
    }
}

#[cfg(unix)]
#[test]
fn settings_of_the_checkout_run_no_command() {
    let cx = checkout();
    write_aws(&cx, ".", "5.0.0");
    cx.write(".gitattributes", "* filter=x diff=x\n");
    commit(&cx);
    write_aws(&cx, ".", "5.1.0");
    let marker = cx.path("ran");
    for key in ["core.fsmonitor", "filter.x.clean", "filter.x.smudge", "diff.x.textconv"] {
        git(&cx.work_dir(), &["config", key, &format!("touch '{}'", marker.display())]);
    }

    assert_eq!(diff_text(&cx, &[]), "~ hashicorp/aws 5.0.0 -> 5.1.0\n");
    assert!(!marker.exists());
}

#[test]
fn commit_pin_has_the_version_in_its_comment() {
    let cx = checkout();
    let write = |pins: [(char, &str); 2]| {
        let sources =
            pins.map(|(digit, _)| format!("{NETWORK}?ref={}", digit.to_string().repeat(40)));
        let argument =
            |index: usize| format!("  source = {:?} {}\n", sources[index], pins[index].1);

        cx.write("main.tf", format!("module \"a\" {{\n{}}}\n", argument(0)));
        cx.write("common/unit.hcl", format!("terraform {{\n{}}}\n", argument(1)));
        write_modules(
            &cx,
            ".",
            &[module("a", &sources[0], pins[0].0), module("b", &sources[1], pins[1].0)],
        );
    };
    write([('a', "# v1.9.0"), ('c', "# v3.0.0")]);
    commit(&cx);
    write([('b', "# v2.0.0"), ('d', "")]);

    assert_snapshot!(diff_text(&cx, &[]) + &diff_text(&cx, &["--format", "markdown"]), @"
    ~ github.com/acme/network v1.9.0@aaaaaaa -> v2.0.0@bbbbbbb (major)
    ~ github.com/acme/network v3.0.0@ccccccc -> ddddddd
    not compared: github.com/acme/network (main.tf:1): the new version was not read
    | Package | Old | New | Root modules |
    |---|---|---|---|
    | `github.com/acme/network` | `v1.9.0@aaaaaaa` | `v2.0.0@bbbbbbb` **major** ([compare](https://github.com/acme/network/compare/aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa...bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb)) | `.` |
    | `github.com/acme/network` | `v3.0.0@ccccccc` | `ddddddd` ([compare](https://github.com/acme/network/compare/cccccccccccccccccccccccccccccccccccccccc...dddddddddddddddddddddddddddddddddddddddd)) | `.` |

    not compared: `github.com/acme/network` (`main.tf:1`): the new version was not read
    ");
}

#[test]
fn major_step_is_marked_across_a_move_to_the_other_tool() {
    let cx = checkout();
    let entries = |aws| [provider("aws", aws, &[h1('a')]), provider("null", "3.0.0", &[h1('a')])];
    let vpc = |host: &str, version: &str| {
        module("vpc", &format!("{host}/acme/vpc/aws"), 'a')
            .replace('}', &format!("version = \"{version}\"\n}}"))
    };
    write_providers(&cx, ".", &entries("5.0.0"));
    write_modules(&cx, ".", &[vpc("registry.terraform.io", "1.0.0")]);
    commit(&cx);

    let moved = entries("6.0.0").concat().replace("terraform.io", "opentofu.org");
    cx.write(".terraform.lock.hcl", lock_header("tofu") + &moved);
    write_modules(&cx, ".", &[vpc("registry.opentofu.org", "2.0.0")]);

    assert_snapshot!(diff_text(&cx, &[]), @"
    ~ registry.opentofu.org/hashicorp/aws 5.0.0 -> 6.0.0 (major)
    ~ registry.opentofu.org/acme/vpc/aws 1.0.0 -> 2.0.0 (major)
    moved 3 packages to the other tool's registry, with new hashes
    not compared: registry.opentofu.org/acme/vpc/aws: the calls are unreadable or not checked out
    ");
}
