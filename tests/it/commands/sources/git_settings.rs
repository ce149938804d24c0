//! Git runs with the user's settings and environment, as it does for the tools.

use std::fs;
use std::path::Path;

use provender_test_support::fixtures::git::{
    LFS_POINTER, add_submodule, mirror_root_a, require_password,
};
use provender_test_support::fixtures::module_mirror::{locate, publish_module_files};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::private_server::PrivateServerFixture;
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::terragrunt::unit_with_source;
use provender_test_support::module::call;
use provender_test_support::repository::{Repository, create_tagged, git};
use provender_test_support::server::Transport;
use provender_test_support::{Reply, exit_code, programs, tree};

/// `ci:hunter2`
const HEADER: &str = "Basic Y2k6aHVudGVyMg==";

/// A repository whose server requires [`HEADER`] or a cookie, and the root module `a`, which calls it.
fn private_module(user: &str) -> (ModuleFixture, Repository) {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# net\n")], "v1");

    fixture.server.intercept(|request| {
        let is_known = request.header("authorization") == Some(HEADER)
            || request.header("cookie") == Some("o=hunter2");
        if is_known {
            return None;
        }

        Some(Reply::status(401).header("WWW-Authenticate", "Basic realm=\"x\""))
    });

    let source = repository.source("?ref=v1").replace("http://", &format!("http://{user}"));
    fixture.root("a", [("x", &source)]);
    (fixture, repository)
}

fn write_settings(fixture: &ModuleFixture, text: &str) {
    fs::write(fixture.base.cx.home().join(".gitconfig"), text).unwrap();
}

fn write_script(path: &Path, text: &str) {
    programs::write_executable(path, &format!("#!/bin/sh\n{text}\n"));
}

#[test]
fn logins_in_settings_work_with_paths_relative_to_the_working_directory() {
    for settings in [
        "[core]\naskPass = ./ask\n",
        "[http]\ncookieFile = cookies\n",
        "[credential]\nhelper = store --file=logins\n",
    ] {
        let (fixture, _) = private_module("");
        let dir = fixture.base.cx.work_dir().join("a");
        write_script(&dir.join("ask"), "case $1 in User*) echo ci;; *) echo hunter2;; esac");
        fs::write(dir.join("cookies"), "localhost\tFALSE\t/\tFALSE\t0\to\thunter2\n").unwrap();
        fs::write(dir.join("logins"), format!("http://ci:hunter2@{}\n", fixture.server.host()))
            .unwrap();

        fixture.install("a", []).expect_failure(exit_code::AUTHENTICATION, "git has no login");
        write_settings(&fixture, settings);
        fixture.install("a", []).expect_code(0);
    }
}

#[test]
fn settings_for_a_url_match_its_user_name() {
    let (mut fixture, _) = private_module("acme@");
    let host = fixture.server.host();
    let setting = format!("'http.http://acme@{host}.extraheader=Authorization: {HEADER}'");
    fixture.base.cx.env("GIT_CONFIG_PARAMETERS", setting);

    fixture.install("a", []).expect_code(0);
    fixture.base.cx.run(["mirror", "--root", "a", "--to", "mirror"]).expect_code(0);
}

#[test]
fn settings_for_the_checkout_apply_there_and_nowhere_else() {
    let (fixture, repository) = private_module("");
    let login = format!("[http]\nextraHeader = Authorization: {HEADER}\n");
    fs::write(fixture.base.cx.home().join("work"), login).unwrap();
    let checkout = fs::canonicalize(fixture.base.cx.work_dir().join("a")).unwrap();
    write_settings(
        &fixture,
        &format!("[includeIf \"gitdir:{}/\"]\npath = work\n", checkout.display()),
    );

    fixture.install("a", ["--no-cache"]).expect_code(0);

    fixture.root("b", [("x", &repository.url)]);
    fixture
        .install("b", ["--no-cache"])
        .expect_failure(exit_code::AUTHENTICATION, "git has no login");
}

#[test]
fn depth_with_a_short_commit_id_is_explained() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let commit = repository.commit([("main.tf", "")], "v1");
    let source = format!("git::file://{}?depth=1&ref={}", repository.work.display(), &commit[..7]);
    fixture.root("a", [("x", &source)]);

    let outcome = fixture.install("a", []).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("remove `depth`"), "{outcome}");
}

#[test]
fn worktree_is_a_source() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    repository.commit([("main.tf", "# two\n")], "v2");
    let worktree = fixture.base.cx.path("worktree").display().to_string();
    git(&repository.work, &["worktree", "add", "--quiet", "-b", "old", &worktree, "v1"]);
    fixture.root("a", [("x", &format!("git::file://{worktree}"))]);

    fixture.install("a", []).expect_code(0);
    assert_eq!(fixture.content("a", "x/main.tf"), "# one\n");
}

#[test]
fn users_settings_change_only_the_line_ends_of_a_module() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let attributes = "*.bat eol=crlf\n*.tf filter=upper\n";
    repository
        .commit([("main.tf", "# a\n"), ("a.bat", "a\n"), (".gitattributes", attributes)], "v1");
    fixture.root("a", [("x", &repository.url)]);
    fixture.base.cx.run(["lock", "-C", "a", "--no-cache"]).expect_code(0);

    fs::write(fixture.base.cx.home().join("attributes"), "* text eol=crlf\n").unwrap();
    let core = "[core]\nautocrlf = true\neol = crlf\nattributesFile = ~/attributes\n";
    write_settings(&fixture, &format!("{core}[filter \"upper\"]\nsmudge = tr a A\nrequired\n"));

    fixture.install("a", ["--locked", "--no-cache"]).expect_code(0);
    assert_eq!(
        ["x/main.tf", "x/a.bat"].map(|path| fixture.content("a", path)),
        ["# a\r\n", "a\r\n"]
    );
}

#[test]
fn module_that_git_checks_out_with_other_line_ends_matches_its_lock() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# a\n"), ("windows.txt", "a\r\n"), ("data", "\0\n")], "v1");
    fixture.root("a", [("x", &repository.url)]);
    fixture.base.cx.run(["lock", "-C", "a"]).expect_code(0);
    fixture.install("a", []).expect_code(0);

    for (name, content, code) in
        [("x/main.tf", "# a\r\n", 0), ("x/data", "\0\r\n", exit_code::VERIFICATION)]
    {
        fs::remove_file(fixture.installed("a", name)).unwrap();
        fs::write(fixture.installed("a", name), content).unwrap();
        fixture.base.cx.run(["verify", "-C", "a"]).expect_code(code);
    }
}

/// Publishes `acme/evil/any` with a large file, and configures `filter` as git-lfs. Returns the module's location.
fn with_large_file(guarded: &PrivateServerFixture, filter: &str, more_settings: &str) -> String {
    guarded.git_settings(&format!(
        "[filter \"lfs\"]\nsmudge = \"{filter}\"\nrequired = true\n{more_settings}"
    ));

    guarded.base.cx.write("../large.git/.gitattributes", "big filter=lfs\n");
    guarded.base.cx.write("../large.git/big", "x");
    let repository = guarded.repository("large.git", "# large\n", None);

    publish_module_files(&guarded.base, "acme/evil/any", &["1.0.0"], &[]);
    locate(&guarded.base, "acme/evil/any", "1.0.0", &repository);
    repository
}

#[test]
fn git_lfs_gets_all_files_whatever_the_user_skips() {
    let mut guarded = PrivateServerFixture::new();
    guarded.base.cx.env("GIT_LFS_SKIP_SMUDGE", "1");
    let filter =
        "cat >/dev/null; echo x $GIT_LFS_SKIP_SMUDGE $(git config lfs.fetchexclude) --skip";
    let repository = with_large_file(&guarded, filter, "[lfs]\nfetchexclude = big\n");
    guarded.base.cx.write("main.tf", call("m", &repository));

    guarded.base.run(["install"]).expect_code(0);
    assert_eq!(guarded.base.cx.read(".terraform/modules/m/big"), "x\n");
}

#[test]
fn git_lfs_does_not_use_the_storage_of_the_users_repositories() {
    let guarded = PrivateServerFixture::new();
    let filter = "cat >/dev/null; git config lfs.storage";
    let repository = with_large_file(&guarded, filter, "[lfs]\nstorage = /shared\n");
    guarded.base.cx.write("main.tf", call("m", &repository));

    guarded.base.run(["install"]).expect_code(0);
    assert_eq!(guarded.base.cx.read(".terraform/modules/m/big"), "lfs\n");
}

#[test]
fn stored_password_is_used_for_a_source_with_only_a_user_name() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    require_password(&fixture);

    let home = fixture.base.cx.home();
    let store = "[credential]\n\thelper = store\n";
    fs::write(home.join(".gitconfig"), store).unwrap();
    let host = fixture.server.host();
    let known = format!("http://other:pw@{host}\nhttp://ci:hunter2@{host}\n");
    fs::write(home.join(".git-credentials"), known).unwrap();

    let source = repository.url.replace("http://", "http://ci@");
    fixture.root("a", [("x", &source)]);
    fixture.install("a", []).expect_code(0);
}

#[test]
fn logins_of_all_forms_work() {
    // The login, whether it is in git's settings rather than the source, and the expected header.
    for (login, is_setting, header) in [
        ("ci:hunter2", true, "Basic Y2k6aHVudGVyMg=="),
        ("hunter2", true, "Basic aHVudGVyMjo="),
        ("hunter2", false, "Basic aHVudGVyMjo="),
        (":hunter2", false, "Basic Omh1bnRlcjI="),
    ] {
        let fixture = ModuleFixture::new();
        let repository = fixture.repository("net");
        repository.commit([("main.tf", "")], "v1");
        fixture.server.intercept(move |request| {
            let refusal = Reply::status(401).header("WWW-Authenticate", "Basic realm=\"x\"");
            (request.header("authorization") != Some(header)).then_some(refusal)
        });

        let plain = repository.url.trim_start_matches("git::");
        let full = plain.replace("http://", &format!("http://{login}@"));
        if is_setting {
            let settings = format!("[url \"{full}\"]\ninsteadOf = {plain}\n");
            fs::write(fixture.base.cx.home().join(".gitconfig"), settings).unwrap();
        }
        fixture.root("a", [("x", &format!("git::{}", if is_setting { plain } else { &full }))]);

        fixture.install("a", []).expect_code(0);
        mirror_root_a(&fixture, &[]).expect_code(0);
    }
}

#[test]
fn instead_of_can_match_the_user_name_of_a_source() {
    for user in ["acme", "an-organisation-with-a-long-name"] {
        let fixture = ModuleFixture::new();
        let repository = fixture.repository("net");
        let other = fixture.repository("other");
        let commit = other.commit([("main.tf", "")], "v1");
        add_submodule(&repository, "sub", "../other.git", &commit);
        repository.commit([("main.tf", "")], "v1");
        require_password(&fixture);

        let host = fixture.server.host();
        let prefix = format!("http://{user}@{host}/team/");
        let settings = format!("[url \"http://ci:hunter2@{host}/\"]\ninsteadOf = {prefix}\n");
        fs::write(fixture.base.cx.home().join(".gitconfig"), settings).unwrap();
        fixture.root("a", [("x", &format!("git::{prefix}net.git"))]);

        fixture.install("a", []).expect_code(0);
        mirror_root_a(&fixture, &[]).expect_code(0);
    }
}

#[test]
fn pointers_of_git_lfs_are_not_cached_and_a_stalled_download_ends() {
    let mut fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    fs::create_dir_all(repository.work.join("data")).unwrap();
    let files =
        [("main.tf", ""), ("data/big", LFS_POINTER), ("data/.gitattributes", "big filter=lfs\n")];
    let commit = repository.commit(files, "v1");
    for root in ["a", "b"] {
        fixture.root(root, [("x", &repository.source(&format!("?ref={commit}")))]);
    }
    fixture.install("a", []).expect_code(0);

    write_settings(&fixture, "[filter \"lfs\"]\nsmudge = tail -f /dev/null\n");
    fixture.base.cx.env("PROVENDER_STALL_TIMEOUT", "3s");
    let mut outcome = fixture.install("b", []).expect_code(exit_code::REMOTE);

    // On a slow machine, the short timeout can stop an earlier command of git.
    if !outcome.stderr.contains("stopped `git lfs`") {
        fixture.base.cx.env("PROVENDER_STALL_TIMEOUT", "30s");
        outcome = fixture.install("b", []).expect_code(exit_code::REMOTE);
    }

    assert!(outcome.stderr.contains("stopped `git lfs`"), "{outcome}");
}

#[test]
fn cached_checkout_that_contradicts_the_lock_is_replaced() {
    for command in ["install --locked", "lock --check", "lock --upgrade"] {
        let fixture = ModuleFixture::new();
        let run = |line: &str| fixture.base.cx.run(line.split(' '));
        let smudge_to = |text: &str| {
            let filter = format!("[filter \"lfs\"]\nsmudge = \"cat >/dev/null; echo {text}\"\n");
            write_settings(&fixture, &filter);
        };

        let repository = fixture.repository("net");
        let files = [("main.tf", ""), ("big", ""), (".gitattributes", "big filter=lfs\n")];
        repository.commit(files, "v1.0.0");
        fixture.root(".", [("x", &repository.source("?ref=v1.0.0"))]);
        smudge_to("right");
        run("lock --no-cache").expect_code(0);

        smudge_to("wrong");
        for line in ["install --locked", "lock --check --offline"] {
            let outcome = run(line).expect_failure(exit_code::VERIFICATION, "`core.symlinks`");
            assert!(
                outcome.stderr.contains("hint: the files or the lock may be forged"),
                "{outcome}"
            );
            assert!(!outcome.stderr.contains("--upgrade"), "{outcome}");
        }

        smudge_to("right");
        run(command).expect_code(0);
        tree::remove_path(&fixture.base.cx.work_dir().join(".terraform"));
        run("install --locked --offline").expect_code(0);
        assert_eq!(fixture.content(".", "x/big"), "right\n");
    }
}

#[test]
fn checkout_with_lfs_attributes_but_no_pointers_is_cached() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", ""), (".gitattributes", "*.bin filter=lfs\n")], "v1");
    for root in ["a", "b"] {
        fixture.root(root, [("x", &repository.source("?ref=v1"))]);
    }

    fixture.install("a", []).expect_code(0);
    fixture.install("b", ["--offline"]).expect_code(0);
}

#[test]
fn lock_file_of_a_converted_module_is_that_of_every_machine() {
    let locks = ["false", "true"].map(|autocrlf| {
        let fixture = ModuleFixture::with_fixture(registry_with_remote_module(), Transport::Plain);
        let repository = fixture.repository("net");
        repository.commit([("main.tf", "# a\n")], "v1");
        let base = "/v1/modules/acme/net/any";
        let versions = r#"{"modules":[{"versions":[{"version":"1.0.0"}]}]}"#;
        fixture.base.registry.route(&format!("{base}/versions"), Reply::body(versions));
        let location = Reply::status(204).header("X-Terraform-Get", &repository.source("?ref=v1"));
        fixture.base.registry.route(&format!("{base}/1.0.0/download"), location);

        write_settings(&fixture, &format!("[core]\nautocrlf = {autocrlf}\n"));
        let source = format!("{HOST}/acme/net/any");
        fixture.root("a", [("x", &source), ("y", &source)]);
        fixture.base.cx.write("a/.provender.lock.hcl", "");
        fixture.install("a", []).expect_code(0);
        fixture.base.uninstall_in("a");
        let mirror = "mirror --to ../mirror --allow-host localhost";
        for command in ["install --locked", "verify", "lock --check", mirror] {
            fixture.base.cx.run(["-C", "a"].into_iter().chain(command.split(' '))).expect_code(0);
        }

        let expected = if autocrlf == "true" { "# a\r\n" } else { "# a\n" };
        assert_eq!(fixture.content("a", "y/main.tf"), expected);
        fixture.base.uninstall_in("a");
        fixture.install("a", ["--locked", "--no-cache", "--mirror", "../mirror"]).expect_code(0);
        assert_eq!(fixture.content("a", "x/main.tf"), expected);

        let lock = fixture.base.cx.read("a/.provender.lock.hcl");
        lock.lines().filter(|line| line.contains("h1:")).collect::<String>()
    });

    assert!(!locks[0].is_empty());
    assert_eq!(locks[0], locks[1]);
}

#[test]
fn git_gets_the_spelling_of_terragrunt_for_a_unit_and_that_of_the_tools_for_a_call() {
    let fixture = ModuleFixture::new();
    let rules = [("short", "git@git.example.test:"), ("url", "ssh://git@git.example.test/")].map(
        |(name, prefix)| {
            let dir = fixture.base.cx.path(name);
            let variable = format!("variable \"{name}\" {{}}\n");
            create_tagged(&dir.join("net.git"), &[("main.tf", &variable)]);
            let base = url::Url::from_directory_path(dir).unwrap();
            format!("[url \"{base}\"]\ninsteadOf = {prefix}\n")
        },
    );
    let source = "git::git@git.example.test:net.git?ref=v1";
    fixture.base.cx.write("unit/terragrunt.hcl", unit_with_source(source));
    fixture.root("root", [("x", source)]);

    let origin = |dir: &str, rules: &str| {
        write_settings(&fixture, rules);
        let lock = format!("{dir}/.provender.lock.hcl");
        fixture.base.cx.write(&lock, "");
        fixture.base.cx.run(["lock", "-C", dir, "--no-cache"]).expect_code(0);

        let commit =
            |name: &&str| git(&fixture.base.cx.path(name).join("net.git"), &["rev-parse", "v1"]);
        ["short", "url"]
            .into_iter()
            .find(|name| fixture.base.cx.read(&lock).contains(commit(name).trim()))
    };

    assert_eq!(origin("unit", &rules.concat()), Some("short"));
    assert_eq!(origin("unit", &rules[1]), Some("url"));
    assert_eq!(origin("root", &rules.concat()), Some("url"));
}
