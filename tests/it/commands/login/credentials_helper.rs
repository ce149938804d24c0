//! Credentials helpers: calling an external helper, and running `provender` as a helper.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::Command;

use provender_test_support::fixtures::login::{LoginFixture, REGISTRY_TOKEN};
use provender_test_support::{InteractiveProcess, Outcome, exit_code, programs};

/// A helper that stores each host's token in a file, and logs its calls.
const SCRIPT: &str = "#!/bin/sh
dir=$(dirname \"$0\")
echo \"$@\" >> \"$dir/calls\"
for last; do verb=$host; host=$last; done
case $verb in
get) cat \"$dir/token.$host\" 2>/dev/null || echo '{}' ;;
store) cat > \"$dir/token.$host\" ;;
forget) rm -f \"$dir/token.$host\" ;;
esac
";

fn plugins(fixture: &LoginFixture) -> PathBuf {
    fixture.cx.home().join(".terraform.d/plugins")
}

fn configure(fixture: &LoginFixture, name: &str) {
    let text = format!("credentials_helper \"{name}\" {{\n  args = [\"--x\"]\n}}\n");
    fs::write(fixture.cx.home().join(".terraformrc"), text).unwrap();
}

fn install(fixture: &LoginFixture, script: &str) {
    programs::write_executable(&plugins(fixture).join("terraform-credentials-foo"), script);
    configure(fixture, "foo");
}

#[test]
fn login_and_logout_go_through_the_helper() {
    let fixture = LoginFixture::new();
    install(&fixture, SCRIPT);

    let outcome = fixture.log_in();
    assert!(outcome.stdout.contains("is stored in the credentials helper foo"), "{outcome}");
    assert!(!fixture.file().exists());
    fixture.mirror().expect_code(0);

    let host = fixture.host();
    let outcome = fixture.run(["auth", "status", &host]).expect_code(0);
    assert!(outcome.stdout.contains("yes    the credentials helper foo"), "{outcome}");

    fixture.run(["logout", &host]).expect_code(0);
    fixture
        .run(["auth", "token", &host])
        .expect_failure(exit_code::AUTHENTICATION, "there is no token");
    let outcome = fixture.run(["logout", &host]).expect_code(0);
    assert!(outcome.stdout.contains("no token for"), "{outcome}");

    let calls = fs::read_to_string(plugins(&fixture).join("calls")).unwrap();
    let calls: Vec<&str> = calls.lines().collect();
    // `login` first tests the helper with `get`. A run then calls it once, however many requests it makes.
    let expected = [&["get", "store"][..], &["get"], &["get"], &["get", "forget"], &["get"; 4]];
    let expected = expected.concat();
    let expected: Vec<_> = expected.iter().map(|verb| format!("--x {verb} {host}")).collect();
    assert_eq!(calls, expected);
}

#[test]
fn logout_reports_a_token_of_the_helper_that_the_file_has_hidden() {
    let fixture = LoginFixture::new();
    fixture.log_in();
    install(&fixture, SCRIPT);
    let host = fixture.host();
    fs::write(plugins(&fixture).join(format!("token.{host}")), r#"{"token": "other"}"#).unwrap();

    let outcome = fixture.run(["logout", &host]).expect_code(0);
    assert!(outcome.stdout.contains("helper foo still provides a token"), "{outcome}");
}

#[test]
fn logout_warns_if_the_helper_cannot_say_whether_it_has_a_token() {
    let fixture = LoginFixture::new();
    fixture.log_in();
    install(&fixture, "#!/bin/sh\nexit 1\n");

    let outcome = fixture.run(["logout", &fixture.host()]).expect_code(0);
    assert!(outcome.stderr.contains("helper may still have a token"), "{outcome}");
}

#[test]
fn logout_reports_a_block_that_the_file_has_hidden() {
    let fixture = LoginFixture::new();
    fixture.log_in();
    let block = format!("credentials \"{}\" {{\ntoken = \"other\"\n}}\n", fixture.host());
    fs::write(fixture.cx.home().join(".terraformrc"), block).unwrap();

    let outcome = fixture.run(["logout", &fixture.host()]).expect_code(0);
    assert!(outcome.stdout.contains("still provides a token"), "{outcome}");
}

#[test]
fn failing_helper_is_called_once() {
    let fixture = LoginFixture::new();
    let calls = fixture.cx.path("calls");
    install(&fixture, &format!("#!/bin/sh\necho \"$*\" >>{}\nexit 1\n", calls.display()));

    fixture
        .run(["auth", "token", &fixture.host()])
        .expect_failure(exit_code::LOCAL, "failed to get the token");
    assert_eq!(fs::read_to_string(calls).unwrap().lines().count(), 1);
}

#[test]
fn logout_removes_the_token_behind_a_link() {
    let fixture = LoginFixture::new();
    fixture.log_in();
    let target = fixture.cx.path("elsewhere.json");
    fs::rename(fixture.file(), &target).unwrap();
    symlink(&target, fixture.file()).unwrap();

    fixture.run(["logout", &fixture.host()]).expect_code(0);
    assert!(!fs::read_to_string(target).unwrap().contains(&fixture.host()));
    assert!(fixture.file().is_symlink());
}

#[test]
fn helper_in_the_repository_never_runs() {
    let mut fixture = LoginFixture::new();
    configure(&fixture, "foo");
    let work = fixture.cx.work_dir();
    fs::create_dir(work.join(".git")).unwrap();

    // Some CI systems only keep what is in the checkout.
    fixture.cx.env("XDG_DATA_HOME", work.join(".local"));
    let plugins = work.join(".local/opentofu/plugins");
    programs::write_executable(&plugins.join("terraform-credentials-foo"), SCRIPT);
    let host = fixture.host();

    // The author of a repository also chooses its submodules.
    let submodule = work.join("infra");
    fs::create_dir(&submodule).unwrap();
    fs::write(submodule.join(".git"), "gitdir: ../.git/modules/infra\n").unwrap();

    for dir in [&work, &submodule] {
        let dir = dir.to_str().unwrap();
        fixture
            .run(["auth", "token", &host, "--tool=tofu", "--chdir", dir])
            .expect_failure(exit_code::AUTHENTICATION, "configured but not installed");
        assert!(!plugins.join("calls").exists(), "{dir}");
    }

    let elsewhere = fixture.cx.home().join("elsewhere");
    fs::rename(work.join(".local"), &elsewhere).unwrap();
    fixture.cx.env("XDG_DATA_HOME", &elsewhere);
    fixture.run(["auth", "token", &host, "--tool=tofu"]);
    assert!(elsewhere.join("opentofu/plugins/calls").exists(), "elsewhere, it is the user's");
}

#[test]
fn variable_and_block_win_over_the_helper() {
    let mut fixture = LoginFixture::new();
    install(&fixture, SCRIPT);
    let host = fixture.host();
    fixture.write_file(&fixture.expected_file("file"));
    let token =
        |fixture: &LoginFixture| fixture.run(["auth", "token", &host]).expect_code(0).stdout;
    assert_eq!(token(&fixture), "file\n");

    fixture.cx.env(format!("TF_TOKEN_{host}"), "variable");
    assert_eq!(token(&fixture), "variable\n");
    assert!(!plugins(&fixture).join("calls").exists());
}

#[test]
fn helper_that_is_not_installed_stops_a_login() {
    let fixture = LoginFixture::new();
    configure(&fixture, "foo");

    let outcome = fixture.run(["login", &fixture.host()]).expect_code(exit_code::LOCAL);
    assert!(
        outcome.stderr.contains("the credentials helper `foo` is configured but not installed"),
        "{outcome}"
    );
    assert!(outcome.stderr.contains("`terraform-credentials-foo`"), "{outcome}");
    assert!(!fixture.file().exists());
}

#[test]
fn failing_helper_is_reported_and_requests_go_on_without_a_token() {
    let fixture = LoginFixture::new();
    install(&fixture, "#!/bin/sh\necho locked >&2\nexit 1\n");
    let outcome = fixture.mirror().expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("not using a token"), "{outcome}");
    assert!(outcome.stderr.contains("locked"), "{outcome}");
}

#[test]
#[cfg_attr(not(feature = "keyring"), ignore = "needs the feature `keyring`")]
fn install_helper_puts_this_program_where_the_tools_look() {
    let fixture = LoginFixture::new();
    let outcome = fixture.run(["auth", "install-helper"]).expect_code(0);
    assert_eq!(outcome.stdout, "credentials_helper \"provender\" {}\n");
    let link = plugins(&fixture).join("terraform-credentials-provender");
    assert_eq!(fs::read_link(&link).unwrap(), fixture.cx.binary);

    // The command can be repeated, and replaces a stale symlink, but not another program.
    fixture.run(["auth", "install-helper"]).expect_code(0);
    fs::remove_file(&link).unwrap();
    symlink("/gone/provender", &link).unwrap();
    fixture.run(["auth", "install-helper"]).expect_code(0);

    fs::remove_file(&link).unwrap();
    fs::write(&link, "theirs").unwrap();
    fixture.run(["auth", "install-helper"]).expect_failure(exit_code::LOCAL, "is not this program");
    assert_eq!(fs::read_to_string(&link).unwrap(), "theirs");
}

/// A fixture without a keyring, whose credentials helper is `provender`. Only on Linux can a
/// variable hide the keyring.
fn without_keyring() -> LoginFixture {
    let mut fixture = LoginFixture::new();
    fixture.cx.env("DBUS_SESSION_BUS_ADDRESS", "unix:path=/nonexistent");
    let outcome = fixture.run(["auth", "install-helper"]).expect_code(0);
    fs::write(fixture.cx.home().join(".terraformrc"), outcome.stdout).unwrap();
    fixture
}

/// Records, as the helper does, that the token of `host` is in the keyring.
fn record_keyring_host(fixture: &LoginFixture, host: &str) {
    let list = fixture.data_file("keyring-hosts.txt");
    fs::create_dir_all(list.parent().unwrap()).unwrap();
    fs::write(list, format!("{host}\n")).unwrap();
}

/// Calls this program as the tools call their helper.
pub(super) fn call_helper(fixture: &LoginFixture, arguments: &[&str], input: &str) -> Outcome {
    let isolated = fixture.cx.command([""; 0]);
    let environment = isolated.get_envs();
    let mut helper = Command::new(plugins(fixture).join("terraform-credentials-provender"));
    helper
        .args(arguments)
        .env_clear()
        .envs(environment.filter_map(|(name, value)| Some((name, value?))));

    let mut helper = InteractiveProcess::start(helper);
    helper.send_line(input);
    helper.close_stdin();
    helper.wait()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "would use the user's keyring")]
#[cfg_attr(not(feature = "keyring"), ignore = "needs the feature `keyring`")]
fn without_a_keyring_the_helper_fails_for_the_hosts_that_need_it() {
    let fixture = without_keyring();
    let input = format!("{{\"token\":\"{REGISTRY_TOKEN}\"}}");
    let get = ["get", "example.com"];

    for arguments in [&["--x", "store", "example.com"], &["forget", "example.com"][..]] {
        let outcome = call_helper(&fixture, arguments, &input).expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains("no keyring is available"), "{outcome}");
        assert_eq!(outcome.stdout, "");

        // The tools call `get` for every host, and a failure would stop them.
        let outcome = call_helper(&fixture, &get, "").expect_code(0);
        assert_eq!((&*outcome.stdout, &*outcome.stderr), ("{}\n", ""));
    }

    record_keyring_host(&fixture, "example.com");
    let outcome = call_helper(&fixture, &get, "").expect_code(exit_code::LOCAL);
    for part in [
        "cannot get the token for `example.com` from the keyring",
        "no keyring is available",
        "or set `TF_TOKEN_example_com`",
    ] {
        assert!(outcome.stderr.contains(part), "{outcome}");
    }

    call_helper(&fixture, &["get", "other.example.com"], "").expect_code(0);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "would use the user's keyring")]
#[cfg_attr(not(feature = "keyring"), ignore = "needs the feature `keyring`")]
fn helper_rejects_invalid_calls() {
    let fixture = without_keyring();
    for (arguments, input, reason) in [
        (&["get"][..], "", "expects the arguments"),
        (&["list", "example.com"], "", "expects the arguments"),
        (&["store", "example.com"], "{\"token\":\"t\",\"x\":1}", "the member `x`"),
        (&["store", "example.com"], "[]", "not a JSON object"),
        (&["get", "not a host"], "", "not a host name"),
    ] {
        let outcome =
            call_helper(&fixture, arguments, input).expect_failure(exit_code::LOCAL, reason);
        assert!(!outcome.stderr.contains("keyring"), "{arguments:?}\n{outcome}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "would use the user's keyring")]
#[cfg_attr(not(feature = "keyring"), ignore = "needs the feature `keyring`")]
fn missing_keyring_is_reported_before_a_login_and_by_a_logout() {
    let fixture = without_keyring();
    fixture.registry.clear_requests();

    for verb in ["login", "logout"] {
        let outcome = fixture.run([verb, &fixture.host()]).expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains("error: no keyring is available"), "{outcome}");
    }
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "would use the user's keyring")]
#[cfg_attr(not(feature = "keyring"), ignore = "needs the feature `keyring`")]
fn status_lists_the_hosts_whose_tokens_are_in_the_keyring() {
    let fixture = without_keyring();
    record_keyring_host(&fixture, "example.com");

    let outcome = fixture.run(["auth", "status"]).expect_code(0);
    assert!(outcome.stdout.contains("\nexample.com  unknown  cannot get the token"), "{outcome}");
    assert!(
        outcome.stdout.contains("cannot get the token for example.com from the keyring"),
        "{outcome}"
    );
}

#[test]
#[cfg_attr(not(feature = "keyring"), ignore = "needs the feature `keyring`")]
fn install_helper_hides_no_tokens_of_tofu() {
    let mut fixture = LoginFixture::new();
    let home = fixture.cx.home();
    let tokens = home.join("config/opentofu/credentials.tfrc.json");
    fs::create_dir_all(tokens.parent().unwrap()).unwrap();
    fs::write(&tokens, fixture.expected_file(REGISTRY_TOKEN)).unwrap();
    fixture.cx.env("XDG_CONFIG_HOME", home.join("config"));

    for tool in ["tofu", "terraform"] {
        fixture.cx.env("PROVENDER_TOOL", tool);
        let outcome = fixture.run(["auth", "install-helper"]).expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains("in `[TEMP]/home/config/opentofu`"), "{outcome}");
        assert!(outcome.stderr.contains("XDG_DATA_HOME"), "{outcome}");
    }

    fixture.cx.env("PROVENDER_TOOL", "tofu");
    fixture.cx.env("XDG_DATA_HOME", home.join("data"));
    fixture.run(["auth", "install-helper"]).expect_code(0);
    let link = home.join("data/opentofu/plugins/terraform-credentials-provender");
    assert!(link.is_symlink());
    assert!(!home.join(".terraform.d").exists());

    // There are no tokens that could be lost.
    fs::remove_file(tokens).unwrap();
    fixture.cx.env("PROVENDER_TOOL", "terraform");
    fixture.run(["auth", "install-helper"]).expect_code(0);
    assert!(plugins(&fixture).exists());
}

#[test]
fn helper_that_fails_is_reported_before_the_login() {
    let fixture = LoginFixture::new();
    install(
        &fixture,
        "#!/bin/sh\nprintf 'error: no keyring\\n\\nhint: unlock it\\n' >&2; exit 7\n",
    );

    let login =
        fixture.run(["login", &fixture.host(), "--no-browser"]).expect_code(exit_code::LOCAL);
    assert!(login.stderr.contains("(exit status: 7): error: no keyring\n"), "{login}");
    assert!(!login.stderr.contains("unlock it"), "{login}");

    let token = fixture.run(["auth", "token", &fixture.host()]).expect_code(exit_code::LOCAL);
    assert!(token.stderr.contains("error: no keyring"), "{token}");

    let status = fixture.run(["auth", "status", "--json", &fixture.host()]).result();
    let failure = status["credentials"][0]["failure"].as_str().unwrap();
    assert!(failure.contains("error: no keyring"), "{failure}");
}

#[cfg(target_os = "linux")]
#[test]
fn helper_can_ask_on_the_terminal() {
    use provender_test_support::terminal;

    let Some(setsid) = programs::find("setsid") else { return };
    let fixture = LoginFixture::new();
    install(
        &fixture,
        "#!/bin/sh\nread -r word </dev/tty\necho \"{\\\"token\\\":\\\"$word\\\"}\"\n",
    );

    // `setsid` makes the terminal the controlling one.
    let binary = fixture.cx.binary.to_str().unwrap();
    let arguments = ["--ctty", "--wait", binary, "auth", "token", "example.test"];
    let command = fixture.cx.isolated_command(&setsid, arguments);

    assert_eq!(terminal::run_with_input(command, "typed").expect_code(0).stdout, "typed\n");
}

#[cfg(target_os = "linux")]
#[test]
fn terminal_is_restored_only_after_a_killed_helper() {
    use provender_test_support::terminal;

    const SCRIPT: &str = r#"stty -echo; "$0" auth token example.test; stty -a"#;

    let Some(setsid) = programs::find("setsid") else { return };
    for (end, expected) in [("echo {}", "echo"), ("exit 1", "echo"), ("kill -9 $$", "-echo")] {
        let fixture = LoginFixture::new();
        install(&fixture, &format!("#!/bin/sh\nstty echo </dev/tty\n{end}\n"));

        let binary = fixture.cx.binary.to_str().unwrap();
        let arguments = ["--ctty", "--wait", "sh", "-c", SCRIPT, binary];
        let outcome = terminal::run_with_input(fixture.cx.isolated_command(&setsid, arguments), "");

        assert!(outcome.stdout.split_whitespace().any(|word| word == expected), "{outcome}");
    }
}
