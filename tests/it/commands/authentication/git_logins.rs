//! Git asks for logins on the terminal, and hints name the login that it has sent.

use std::fs;
use std::process::Command;

use provender_test_support::fixtures::git::require_password;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::programs;
use provender_test_support::terminal::run_answering;
use provender_test_support::{Reply, exit_code};

/// Fails if another helper is asking.
const HELPER: &str = r#"
    [ "$1" = get ] || exit 0
    exec </dev/tty
    mkdir "$0.busy" && stty -echo && printf 'Code: ' >"$SCREEN" && read -r code || exit
    stty echo && rmdir "$0.busy"
    printf 'username=ci\npassword=%s\n' "$code"
"#;

/// A root module `a` with three private repositories.
fn private_modules() -> ModuleFixture {
    let fixture = ModuleFixture::new();
    let [x, y, z] = ["x", "y", "z"].map(|name| {
        let repository = fixture.repository(name);
        repository.commit([("main.tf", "")], "v1.0.0");
        repository.source("?ref=v1.0.0")
    });

    fixture.root("a", [("x", &x), ("y", &y), ("z", &z)]);
    require_password(&fixture);
    fixture
}

/// Sets a helper that prints its question to `screen`.
fn use_helper(fixture: &mut ModuleFixture, screen: &str) {
    let cx = &mut fixture.base.cx;
    let script = cx.write("helper", HELPER);
    let settings = format!("[credential]\nhelper = !sh '{}'\n", script.display());

    fs::write(cx.home().join(".gitconfig"), settings).unwrap();
    cx.env("SCREEN", screen);
}

/// `setsid` makes the terminal the controlling one.
fn in_terminal(fixture: &ModuleFixture, command: &str) -> Option<Command> {
    let cx = &fixture.base.cx;
    let start = ["--ctty", "--wait", cx.binary.to_str().unwrap(), "-C", "a"];
    let arguments = start.into_iter().chain(command.split(' '));
    Some(cx.isolated_command(&programs::find("setsid")?, arguments))
}

/// Like [`in_terminal`], for a script that has the program as `$0`.
fn script_in_terminal(fixture: &ModuleFixture, script: &str) -> Option<Command> {
    let cx = &fixture.base.cx;
    let arguments = ["--ctty", "--wait", "sh", "-c", script, cx.binary.to_str().unwrap()];
    Some(cx.isolated_command(&programs::find("setsid")?, arguments))
}

#[test]
fn ci_job_is_asked_only_if_its_streams_are_the_terminal() {
    for (ci, redirect, code) in
        [("true", "</dev/null", exit_code::AUTHENTICATION), ("true", "", 0), ("", "</dev/null", 0)]
    {
        let mut fixture = private_modules();
        use_helper(&mut fixture, "/dev/tty");
        let script = format!("CI={ci} \"$0\" -C a install {redirect}");
        let Some(command) = script_in_terminal(&fixture, &script) else { return };

        run_answering(command, "Code: ", "hunter2\n").expect_code(code);
    }
}

#[test]
fn helpers_ask_one_at_a_time() {
    let mut fixture = private_modules();

    for (command, screen) in
        [("lock", "/dev/tty"), ("outdated", "/dev/stderr"), ("mirror --to ../m", "/dev/tty")]
    {
        use_helper(&mut fixture, screen);
        let Some(command) = in_terminal(&fixture, command) else { return };

        let outcome = run_answering(command, "Code: ", "hunter2\n").expect_code(0);
        assert!(outcome.stderr.matches("Code: ").count() >= 3, "{outcome}");
    }
}

#[test]
fn helper_that_ignores_a_missing_terminal_still_gets_it() {
    const SCRIPT: &str = r#"
        [ "$1" = get ] && { printf 'Code: ' >/dev/tty; read -r code </dev/tty; } 2>/dev/null
        printf 'username=ci\npassword=%s\n' "$code"
    "#;

    let mut fixture = private_modules();
    use_helper(&mut fixture, "/dev/tty");
    fixture.base.cx.write("helper", SCRIPT);
    let Some(command) = in_terminal(&fixture, "install") else { return };

    run_answering(command, "Code: ", "hunter2\n").expect_code(0);
}

#[test]
fn interruption_at_a_prompt_restores_the_terminal() {
    let mut fixture = private_modules();
    use_helper(&mut fixture, "/dev/tty");
    let Some(command) = in_terminal(&fixture, "install") else { return };

    let outcome = run_answering(command, "Code: ", "\u{3}");
    assert!(outcome.stderr.contains("interrupted"), "{outcome}");
}

#[test]
fn server_that_is_silent_after_the_prompt_is_a_stall() {
    const SSH: &str = "printf 'Code: ' >/dev/tty && read -r code </dev/tty && tail -f /dev/null #";

    let mut fixture = ModuleFixture::new();
    fixture.root("a", [("x", "git::ssh://git.example.test/x.git")]);
    fixture.base.cx.env("GIT_SSH_COMMAND", SSH);
    fixture.base.cx.env("GIT_SSH_VARIANT", "simple");
    fixture.base.cx.env("PROVENDER_STALL_TIMEOUT", "3s");
    let Some(command) = in_terminal(&fixture, "install") else { return };

    run_answering(command, "Code: ", "hunter2\n")
        .expect_failure(exit_code::REMOTE, "the server sent nothing");
}

#[test]
fn hint_names_the_login_that_was_refused() {
    let fixture = private_modules();
    let home = fixture.base.cx.home();
    let inline = "[credential]\nhelper = \"!echo username=ci; echo password=outdated; :\"\n";

    for (file, text, expected) in [
        (".netrc", "", "git has no login"),
        (".netrc", "machine localhost login ci password outdated\n", "from `~/.netrc`"),
        (".gitconfig", "[http]\nextraHeader = Authorization: Bearer outdated\n", "extraHeader"),
        (".gitconfig", inline, "from git's `credential.helper`"),
    ] {
        fs::write(home.join(file), text).unwrap();
        let outcome = fixture.install("a", []).expect_code(exit_code::AUTHENTICATION);
        fs::remove_file(home.join(file)).unwrap();

        assert!(outcome.stderr.contains(expected), "{outcome}");
        assert!(!outcome.stderr.contains("outdated"), "{outcome}");
    }
}

#[test]
fn no_file_has_a_secret_while_git_runs() {
    // The helper runs after the first request. The trace of events is in git's workspace.
    const SETTINGS: &str = r#"
        [http]
        extraHeader = PRIVATE-TOKEN: hunter2
        [credential]
        helper = "!grep -rc hunter2 \"${GIT_TRACE2_EVENT%/*}\" >>~/counts; echo username=ci; echo password=hunter2; :"
    "#;

    let fixture = private_modules();
    let home = fixture.base.cx.home();
    fs::write(home.join(".gitconfig"), SETTINGS).unwrap();

    fixture.install("a", []).expect_code(0);

    let counts = fs::read_to_string(home.join("counts")).unwrap();
    assert!(counts.contains("/settings:0"), "{counts}");
    assert!(counts.lines().all(|line| line.ends_with(":0")), "{counts}");
}

#[test]
fn renamed_program_can_be_replaced_while_it_runs() {
    // The program reads git's settings before it fetches.
    const SCRIPT: &str = r#"
        mkdir ~/bin && cp "$0" ~/bin/renamed
        printf '#!/bin/sh\nln -sf /bin/false ~/bin/renamed\nexec %s "$@"' "$(command -v git)" >~/bin/git
        chmod +x ~/bin/git
        PATH=~/bin:$PATH renamed -C a install && test -L ~/bin/renamed
    "#;

    let mut fixture = private_modules();
    use_helper(&mut fixture, "/dev/tty");
    let Some(command) = script_in_terminal(&fixture, SCRIPT) else { return };

    run_answering(command, "Code: ", "hunter2\n").expect_code(0);
}

#[test]
fn redirect_is_followed_with_one_request_and_stores_no_login() {
    for login in ["", "other:pw@"] {
        let fixture = ModuleFixture::new();
        fixture.repository("net").commit([("main.tf", "# moved")], "v1");
        let target = format!(
            "http://{login}{}/net.git/info/refs?service=git-upload-pack",
            fixture.server.host()
        );
        fixture.server.route("/old.git/info/refs", Reply::redirect(&target));
        fixture.root("a", [("m", &format!("git::{}", fixture.server.url("/old.git")))]);

        let home = fixture.base.cx.home();
        fs::write(home.join(".gitconfig"), "[credential]\nhelper = store\n").unwrap();

        fixture.install("a", []).expect_code(0);
        assert_eq!(fixture.content("a", "m/main.tf"), "# moved");
        assert_eq!(fixture.server.requests_for("/old.git/info/refs").len(), 1);
        assert!(!home.join(".git-credentials").exists(), "{login}");
    }
}
