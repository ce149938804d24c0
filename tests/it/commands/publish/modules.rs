//! Which files of a module are published, and which modules are refused.

use insta::assert_snapshot;
use provender_test_support::fixtures::git::LFS_POINTER;
use provender_test_support::fixtures::publish::{
    PUBLISH_HOST, PUBLISHED_NET, VPC, expect_error, publisher_context, run_words,
};
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{TestContext, exit_code, symlink};
use serde_json::{Value, json};

fn write_files(cx: &TestContext, names: &str) {
    for name in names.split_whitespace() {
        cx.write(&format!("vpc/{name}"), "");
    }
}

fn published_files(cx: &TestContext) -> Value {
    let outcome =
        run_words(cx, &format!("publish {VPC}@1.0.0 vpc --dry-run --json")).expect_code(0);
    outcome.result()["files"].clone()
}

#[test]
fn dry_run_lists_files_without_state_secrets_and_ignored_ones() {
    let cx = publisher_context();
    write_files(&cx, "terraform.tfstate a/b.tfstate.1700.backup terraform.tfstate.d/prod/x");
    write_files(&cx, ".terraform/modules/x a/.envrc a.auto.tfvars a/B.TFVARS.json");
    write_files(&cx, "README.md docs/a.md docs/keep.md x/tmp/log");
    cx.write("vpc/.terraformignore", "docs/\n!docs/keep.md\ntmp/log\n!*.tfstate\n");

    assert_snapshot!(run_words(&cx, &format!("publish {VPC}@v1.0.0 vpc --mirror m --dry-run")), @"
    code: 0
    --- stdout
    .terraformignore
    README.md
    docs/keep.md
    main.tf
    would publish tf.example.test/acme/vpc/aws 1.0.0 (4 files, 530 B)
    --- stderr
    warning: leaving out what may have secrets: `a.auto.tfvars`, `a/.envrc`, `a/B.TFVARS.json`
    leaving out what `.terraformignore` names: `docs/a.md`, `x/tmp/log`
    note: a dry run checks neither your access nor whether the version exists
    ");
    assert!(!cx.work_dir().join("m").exists());
}

#[test]
fn narrowed_package_does_not_call_tracked_neighbours_untracked() {
    let cx = publisher_context();
    write_files(&cx, "app/main.tf other/main.tf");
    cx.write("vpc/.terraformignore", "/*\n!/app\n");
    git(&cx.work_dir(), &["init"]);
    git(&cx.work_dir(), &["add", "."]);
    git(&cx.work_dir(), &["commit", "-m", "first"]);
    write_files(&cx, "app/built.zip");
    cx.write(".gitignore", "*.zip\n");

    let stderr =
        run_words(&cx, &format!("publish {VPC}@1.0.0 vpc//app --dry-run")).expect_code(0).stderr;
    assert!(stderr.contains("git does not track: `app/built.zip`\n"), "{stderr}");
    assert!(stderr.contains("names: `.terraformignore`, `main.tf`, `other/`"), "{stderr}");
}

#[test]
fn publish_takes_tracked_files_and_runs_no_repository_command() {
    let cx = publisher_context();
    let dir = cx.work_dir();
    write_files(&cx, "example.tfvars old.tfstate lib/lib.tf");
    for repository in [dir.join("vpc/lib"), dir.clone()] {
        git(&repository, &["init"]);
        git(&repository, &["add", "."]);
        git(&repository, &["commit", "-m", "first"]);
    }
    write_files(&cx, ".notes prod.tfvars lib/.notes");
    cx.write(".gitignore", "prod.tfvars\n");
    git(&dir, &["config", "core.fsmonitor", "touch ran"]);

    assert_eq!(published_files(&cx), json!(["example.tfvars", "lib/lib.tf", "main.tf"]));
    assert!(!dir.join("ran").exists());

    let outcome = run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --dry-run"));
    assert!(outcome.stderr.contains("including `example.tfvars`"), "{outcome}");
}

#[test]
fn symlink_leads_only_to_published_files() {
    let cx = publisher_context();
    write_files(&cx, "a/b.txt a/prod.tfvars .terraform/x ../outside");
    symlink("a", cx.work_dir().join("vpc/also")).unwrap();
    assert_eq!(published_files(&cx), json!(["a/b.txt", "also/b.txt", "main.tf"]));

    let link = cx.work_dir().join("vpc/link");
    for target in ["also/prod.tfvars", ".terraform/x", "../outside"] {
        symlink(target, &link).unwrap();
        expect_error(
            &cx,
            &format!("publish {VPC}@1.0.0 vpc --dry-run"),
            exit_code::VERIFICATION,
            "symlink `link`",
        );
        std::fs::remove_file(&link).unwrap();
    }
}

#[test]
fn incomplete_module_is_refused() {
    for (name, text, expected) in [
        ("wrapped/main.tf", String::new(), "has no configuration"),
        ("main.tf", "module {".to_owned(), "is invalid: main.tf:1"),
        ("main.tf", call("a", "../vpc"), "outside the package"),
        ("main.tofu", call("a", "/srv/vpc"), "outside the package"),
        ("main.tf", call("a", "git::file:///srv/vpc"), "outside the package"),
        ("modules/a/main.tf", call("a", "../../../bad/modules"), "outside the package"),
        ("main.tf", call("a", "./missing"), "not in the package"),
    ] {
        let cx = publisher_context();
        cx.write(&format!("bad/{name}"), text);

        expect_error(
            &cx,
            &format!("publish {VPC}@1.0.0 bad --mirror m"),
            exit_code::VERIFICATION,
            expected,
        );
        assert!(!cx.work_dir().join("m").exists());
    }
}

#[test]
fn parent_package_includes_sibling_modules_but_not_the_mirror() {
    let cx = publisher_context();
    cx.write("vpc/main.tf", call("shared", "../shared"));
    cx.write("shared/main.tf", "# shared");

    for action in ["published", "kept"] {
        let outcome = run_words(&cx, &format!("publish {VPC}@1.0.0 .//vpc --mirror m --json"));
        assert_eq!(outcome.expect_code(0).result()["action"], action);
    }

    cx.write("main.tf", call("vpc", VPC));
    run_words(&cx, "install --mirror m").expect_code(0);

    assert_eq!(cx.read(".terraform/modules/vpc/shared/main.tf"), "# shared");
}

#[test]
fn argument_follows_no_symlink_out_of_a_repository() {
    let cx = publisher_context();
    let repository = cx.work_dir().join("repo");
    cx.write("repo/own/main.tf", "");
    symlink("..", repository.join("out")).unwrap();
    symlink("own", repository.join("alias")).unwrap();
    git(&repository, &["init"]);
    git(&repository, &["add", "."]);

    for (address, arguments) in [
        (VPC, "repo/out/"),
        (VPC, "repo/out/vpc"),
        (VPC, "repo//out/vpc"),
        (PUBLISHED_NET, "repo/out/dist"),
        (PUBLISHED_NET, "--key repo/out/key.asc"),
    ] {
        let line = format!("publish {address}@1.0.0 {arguments} --dry-run");
        expect_error(&cx, &line, exit_code::VERIFICATION, "leads out of its repository");
    }

    run_words(&cx, &format!("publish {VPC}@1.0.0 repo/alias --dry-run")).expect_code(0);
}

#[test]
fn directory_with_only_submodules_must_be_named() {
    let cx = publisher_context();
    cx.write("modules/a/main.tf", "");
    expect_error(
        &cx,
        &format!("publish {VPC}@1.0.0 --dry-run"),
        exit_code::VERIFICATION,
        "name the directory",
    );

    let outcome = run_words(&cx, &format!("publish {VPC}@1.0.0 . --dry-run")).expect_code(0);
    assert!(outcome.stderr.contains("no configuration at its top"), "{outcome}");
}

fn init_and_commit(cx: &TestContext) -> String {
    for arguments in [&["init"][..], &["add", "."], &["commit", "-m", "first"]] {
        git(&cx.work_dir(), arguments);
    }
    git(&cx.work_dir(), &["rev-parse", "HEAD"]).trim().to_owned()
}

#[test]
fn untracked_files_are_named_and_can_be_included() {
    let cx = publisher_context();
    cx.write(".gitignore", "build/\nnotes.txt\n");
    init_and_commit(&cx);
    write_files(&cx, "build/a.zip build/.env build/lib/b.py notes.txt .terraform/x");
    let publish = |options: &str| {
        let outcome =
            run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --dry-run --json {options}"));
        let result = outcome.expect_code(0).result();
        json!([result["files"], result["left_out"]])
    };

    assert_eq!(
        publish(""),
        json!([["main.tf"], { "build/": "untracked", "notes.txt": "untracked" }])
    );
    assert_eq!(
        publish("--include build --include ./notes.txt"),
        json!([
            ["build/a.zip", "build/lib/b.py", "main.tf", "notes.txt"],
            { "build/.env": "may_have_secrets" }
        ])
    );
    assert_eq!(publish("--include build/lib/b.py")[0], json!(["build/lib/b.py", "main.tf"]));

    symlink("build", cx.work_dir().join("vpc/link")).unwrap();
    for (path, problem) in [
        ("missing.zip", "does not exist"),
        ("../.gitignore", "not below"),
        (".terraform/x", "never published"),
        ("link/a.zip", "has a symlink"),
    ] {
        expect_error(
            &cx,
            &format!("publish {VPC}@1.0.0 vpc --dry-run --include {path}"),
            exit_code::USAGE,
            problem,
        );
    }
}

#[test]
fn file_that_stands_in_for_its_content_is_refused() {
    let publish = format!("publish {VPC}@1.0.0 vpc --mirror m");
    for (content, expected) in [(LFS_POINTER, "git-lfs pointer"), ("\0GITCRYPT\0abc", "git-crypt")]
    {
        let cx = publisher_context();
        cx.write("vpc/files/data.bin", content);
        expect_error(&cx, &publish, exit_code::VERIFICATION, expected);
    }

    let cx = publisher_context();
    let link = cx.work_dir().join("vpc/link.tf");
    write_files(&cx, "files/data.bin");
    symlink("main.tf", &link).unwrap();
    init_and_commit(&cx);

    git(&cx.work_dir(), &["sparse-checkout", "set", "--sparse-index", "vpc/other"]);
    expect_error(&cx, &publish, exit_code::VERIFICATION, "sparse checkout has left out");
    git(&cx.work_dir(), &["sparse-checkout", "disable"]);

    std::fs::remove_file(&link).unwrap();
    cx.write("vpc/link.tf", "main.tf");
    expect_error(&cx, &publish, exit_code::VERIFICATION, "as a text file");
}

#[test]
fn release_records_its_commit_once_and_only_for_display() {
    let cx = publisher_context();
    cx.write("other.txt", "");
    let commit = init_and_commit(&cx);
    git(&cx.work_dir(), &["remote", "add", "origin", "https://ci:hunter2@git.test/acme/vpc.git"]);
    git(&cx.work_dir(), &["pack-refs", "--all"]);
    let publish =
        |version| run_words(&cx, &format!("publish {VPC}@{version} vpc --mirror m")).expect_code(0);
    let list = || run_words(&cx, "mirror list --mirror m --json").result()["entries"].clone();

    cx.write("other.txt", "changed");
    assert_eq!(publish("1.0.0").stderr, "");
    let first = list();
    let source = json!({ "repository": "git.test/acme/vpc", "commit": commit });
    assert_eq!(first[0]["provenance"]["source"], source);
    assert!(!cx.read(&format!("m/modules/{VPC}/catalog.json")).contains(&commit));

    git(&cx.work_dir(), &["commit", "-m", "second", "other.txt"]);
    publish("1.0.0");
    assert_eq!(list(), first);

    cx.write("vpc/main.tf", "# edited");
    assert!(publish("1.1.0").stderr.contains("uncommitted changes: `main.tf`"));
    assert_eq!(list()[1]["provenance"]["source"]["has_changes"], true);

    run_words(&cx, "mirror copy --from m --to backup").expect_code(0);
    assert_eq!(run_words(&cx, "mirror list --mirror backup --json").result()["entries"], list());
}

#[test]
fn own_module_is_found_in_any_case() {
    let cx = publisher_context();
    run_words(&cx, &format!("publish {PUBLISH_HOST}/Acme/VPC/aws@1.0.0 vpc --mirror m"))
        .expect_code(0);
    let server = MirrorServer::start(&cx, "m");

    for path in [format!("modules/{VPC}/1.0.0/download"), format!("-/modules/{VPC}")] {
        assert!(server.get(&path).status() < 300, "{path}");
    }

    for (dir, mirror) in [("a", "../m"), ("b", &server.url)] {
        cx.write(&format!("{dir}/main.tf"), call("vpc", VPC));
        run_words(&cx, &format!("-C {dir} install --no-cache --mirror {mirror}")).expect_code(0);
    }
}

#[test]
fn untracked_file_is_refused_unless_something_decides_about_it() {
    for (untracked, rule_file, option, is_refused) in [
        ("new.tf", "", "", true),
        ("modules/new/main.tofu", "", "", true),
        ("new.tf", "", "--include new.tf", false),
        ("modules/new/main.tf", "", "--include modules", false),
        ("new.tf", "vpc/.terraformignore", "", false),
        ("override.tf", ".gitignore", "", false),
        ("override.tf", ".git/info/exclude", "", false),
        ("templates/init.tftpl", "", "", true),
        ("terraform.tfstate", "", "", false),
        (".terragrunt-cache/x/main.tf", "", "", false),
    ] {
        let cx = publisher_context();
        git(&cx.work_dir(), &["init"]);
        git(&cx.work_dir(), &["add", "."]);
        git(&cx.work_dir(), &["commit", "-m", "first"]);
        write_files(&cx, untracked);
        if !rule_file.is_empty() {
            cx.write(rule_file, untracked);
        }

        let publish = || run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --mirror m {option}"));
        if is_refused {
            let outcome = publish().expect_failure(exit_code::VERIFICATION, untracked);
            let mut hints = outcome.stderr.lines().filter(|line| line.starts_with("hint"));
            assert!(hints.all(|hint| !hint.contains(untracked)), "{outcome}");
            git(&cx.work_dir(), &["add", "vpc"]);
        }
        publish().expect_code(0);
    }
}

#[test]
fn missing_tracked_file_stops_the_release_unless_it_is_meant_to_go() {
    for (git_arguments, ignored, code) in [
        (&["status"][..], "", exit_code::VERIFICATION),
        (&["update-index", "--assume-unchanged", "vpc/a/b.tf"], "", exit_code::VERIFICATION),
        (&["rm", "--cached", "vpc/a/b.tf"], "", 0),
        (&["status"], "a/", 0),
    ] {
        let cx = publisher_context();
        write_files(&cx, "a/b.tf");
        cx.write("vpc/.terraformignore", ignored);
        init_and_commit(&cx);
        git(&cx.work_dir(), git_arguments);
        std::fs::remove_dir_all(cx.work_dir().join("vpc/a")).unwrap();

        let outcome =
            run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --mirror m")).expect_code(code);
        assert_eq!(outcome.stderr.contains("but it is missing"), code != 0, "{outcome}");
    }
}

#[test]
fn saved_plan_is_refused_by_its_content() {
    use provender_test_support::archive::{archive_file, zip};

    for (entry, code) in [("tfplan", exit_code::VERIFICATION), ("index.js", 0)] {
        let cx = publisher_context();
        cx.write("vpc/out", zip(&[archive_file(entry, "")]));

        run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --mirror m")).expect_code(code);
    }
}

#[test]
fn untracked_secret_is_refused_without_advice_to_publish_it() {
    let cx = publisher_context();
    init_and_commit(&cx);
    write_files(&cx, "prod.tfvars");

    run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --dry-run"))
        .expect_failure(exit_code::VERIFICATION, "does not track: `prod.tfvars`")
        .expect_failure(exit_code::VERIFICATION, "`--include PATH`");
}

#[test]
fn mirror_inside_the_module_is_not_taken_for_untracked_files() {
    let cx = publisher_context();
    init_and_commit(&cx);

    for version in ["1.0.0", "1.1.0"] {
        run_words(&cx, &format!("publish {VPC}@{version} vpc --mirror vpc/m")).expect_code(0);
    }
}

#[test]
fn without_a_repository_gitignored_files_are_refused_until_something_decides() {
    let cx = publisher_context();
    write_files(&cx, "tfplan keys/id.pem keys/ca.pem build/a.zip .terraform/x prod.tfvars");
    cx.write(".gitignore", "/vpc/tfplan\n*.pem\n");
    cx.write("vpc/.gitignore", "build/\n.terraform/\n*.tfvars\n");
    cx.write("vpc/keys/.gitignore", "!ca.pem\n");
    let publish = |options: &str| {
        run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --dry-run --include build {options}"))
    };

    assert_snapshot!(publish(""), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot publish `tf.example.test/acme/vpc/aws` 1.0.0
      caused by: the package would have what `.gitignore` names: `keys/id.pem`, `tfplan`

    hint: to leave a file out, name it in `.terraformignore`
    hint: to publish it, pass `--include PATH`
    ");

    cx.write("vpc/.terraformignore", "tfplan\nid.pem\n.*ignore\n");
    assert_eq!(
        publish("--json").expect_code(0).result()["files"],
        json!(["build/a.zip", "keys/ca.pem", "main.tf"])
    );
}
