//! Promise 10: a crash, a kill or Ctrl-C loses nothing. The next run finishes the job.

use std::fs;
use std::io::Read;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::process::{self, RunningProcess};
#[cfg(target_os = "linux")]
use provender_test_support::programs;
use provender_test_support::registry::paths;
use provender_test_support::{Fault, ProviderSpec, exit_code, tree};

#[test]
fn leftovers_of_a_killed_run_are_removed_once_a_shared_cache_has_the_package() {
    let mut fixture = Fixture::standard();
    let work = fixture.cx.work_dir();
    fs::create_dir(work.join(".git")).unwrap();
    fixture.cx.env("PROVENDER_CACHE_DIR", work.join(".cache"));
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);

    let version = work.join(format!(".terraform/providers/{HOST}/acme/net/1.0.0"));
    fs::remove_dir_all(version.join(LINUX)).unwrap();
    let lock_file = fixture.lock_file().unwrap();
    let digests = lock_file.split("\"zh:").skip(1).map(|rest| &rest[..64]);
    let parts: Vec<_> =
        digests.map(|digest| version.join(format!(".provender-{digest}.part"))).collect();
    for part in &parts {
        fs::write(part, "x").unwrap();
    }

    fixture.install([]).expect_code(0);
    // The remaining partial downloads belong to other platforms.
    let left = parts.iter().filter(|part| part.exists()).count();
    assert_eq!(left, parts.len() - 1);
}

/// Two providers, one of whose archives stalls in the middle.
fn with_stalled_download() -> (Fixture, String) {
    let net = ProviderSpec::new("acme/net").version("1.0.0").payload_size(100_000);
    let dns = ProviderSpec::new("acme/dns").version("1.0.0");
    let fixture = Fixture::with_providers([net, dns]);
    let archive = paths::archive("acme/net", "1.0.0", LINUX);
    fixture.registry.fault(&archive, Fault::Stall { after: 50_000 });
    (fixture, archive)
}

/// Files of the mirror, without temporary ones.
fn permanent_mirror_files(fixture: &Fixture) -> Vec<String> {
    let mut names = fixture.names("mirror");
    names.retain(|name| !name.contains(".provender-") && !name.ends_with('/'));
    names
}

/// Checks that the mirror has the same files as one whose run was not interrupted.
#[track_caller]
fn assert_is_complete(fixture: &Fixture) {
    fixture.run(["mirror", "--to", "other", "--platform", LINUX, NET]).expect_code(0);
    assert_eq!(fixture.names("mirror"), fixture.names("other"));
}

#[test]
fn interrupt_ends_with_130_and_removes_temporary_files() {
    let (fixture, archive) = with_stalled_download();

    let running = fixture.start_mirror([NET]);
    fixture.registry.wait_for(&archive, 1);
    running.interrupt();
    assert_snapshot!(running.wait(), @"
    code: 130
    --- stdout
    --- stderr
    error: interrupted

    hint: finished work is kept; run the command again to continue
    ");

    let left: Vec<_> =
        fixture.names("mirror").into_iter().filter(|name| !name.ends_with('/')).collect();
    assert_eq!(left, [""; 0]);
    assert_eq!(tree::names(&fixture.cx.path("tmp")), [""; 0]);

    fixture.registry.clear_faults();
    fixture.mirror([NET]).expect_code(0);
    assert_is_complete(&fixture);
}

#[test]
fn term_hup_and_quit_interrupt_a_run() {
    let (fixture, archive) = with_stalled_download();
    for (before, signal) in ["TERM", "HUP", "QUIT"].into_iter().enumerate() {
        let running = fixture.start_mirror([NET]);
        fixture.registry.wait_for(&archive, before + 1);
        running.send_signal(signal);
        running.wait().expect_failure(exit_code::INTERRUPTED, "interrupted");
    }
}

#[test]
fn interrupted_install_leaves_no_lock_file() {
    let (fixture, archive) = with_stalled_download();
    fixture.root([("acme/net", ""), ("acme/dns", "")]);

    let running = fixture.cx.spawn(["install", "--platform", LINUX]);
    fixture.registry.wait_for(&archive, 1);
    running.interrupt();
    running.wait().expect_failure(exit_code::INTERRUPTED, "interrupted");

    assert_eq!(fixture.lock_file(), None);
    let names = fixture.names(".terraform");
    assert!(!names.iter().any(|name| name.contains(".provender-")), "{names:?}");

    fixture.registry.clear_faults();
    fixture.install([]).expect_code(0);
    assert!(fixture.lock_file().is_some());
}

#[test]
fn interrupted_run_as_json_is_reported_as_json() {
    let (fixture, archive) = with_stalled_download();
    let running = fixture.start_mirror(["-j1", "--json", NET, "registry.example.test/acme/dns"]);
    fixture.registry.wait_for(&archive, 1);
    running.interrupt();

    let document = running.wait().expect_code(exit_code::INTERRUPTED).json();
    assert_eq!(document["errors"][0]["kind"], "interrupted");
    // The report includes the work that finished before the interrupt.
    assert_eq!(document["result"]["packages"][0]["action"], "mirrored");
    assert_eq!(document["result"]["summary"]["mirrored"], 1);
}

#[test]
fn killed_run_leaves_nothing_partial_and_the_next_completes() {
    let (fixture, archive) = with_stalled_download();
    let mut running = fixture.start_mirror([NET]);
    fixture.registry.wait_for(&archive, 1);
    running.kill();
    drop(running);

    assert_eq!(permanent_mirror_files(&fixture), [""; 0]);

    fixture.registry.clear_faults();
    fixture.mirror([NET]).expect_code(0);
    assert_is_complete(&fixture);
}

/// Starts a recursive install in the root modules `a`, `b` and `c`. The last two need the provider
/// whose download stalls.
fn stalling_tree() -> (Fixture, RunningProcess, String) {
    let (mut fixture, archive) = with_stalled_download();
    fixture.cx.lock_only_linux();
    fixture.root_in("a", [("acme/dns", "")]);
    fixture.root_in("b", [("acme/dns", ""), ("acme/net", "")]);
    fixture.root_in("c", [("acme/net", "")]);
    let run = ["install", "--recursive", "--no-cache", "-j1"];
    let running = fixture.cx.spawn(run.iter().chain(&["--platform", LINUX]));
    fixture.registry.wait_for(&archive, 1);
    (fixture, running, archive)
}

/// The temporary files in the data directories of `a`, `b` and `c`.
fn leftovers_in_tree(fixture: &Fixture) -> Vec<String> {
    let mut names = ["a", "b", "c"].map(|dir| fixture.names(&format!("{dir}/.terraform"))).concat();
    names.retain(|name| name.contains(".provender-"));
    names
}

fn lock_files_in_tree(fixture: &Fixture) -> [bool; 3] {
    ["a", "b", "c"].map(|dir| fixture.cx.work_dir().join(dir).join(".terraform.lock.hcl").exists())
}

#[test]
fn interrupted_recursive_install_writes_lock_files_for_complete_roots() {
    let (fixture, running, _) = stalling_tree();
    running.interrupt();
    running.wait().expect_failure(exit_code::INTERRUPTED, "interrupted");
    assert_eq!(lock_files_in_tree(&fixture), [true, false, false]);
    assert_eq!(leftovers_in_tree(&fixture), [""; 0]);
}

#[test]
fn killed_tree_is_completed_by_the_next_run_which_cleans_up() {
    let (fixture, mut running, _) = stalling_tree();
    running.kill();
    drop(running);
    assert_eq!(lock_files_in_tree(&fixture), [true, false, false]);

    assert_ne!(leftovers_in_tree(&fixture), [""; 0]);

    fixture.registry.clear_faults();
    let run = ["install", "--recursive", "--no-cache"];
    let outcome = fixture.cx.run(run.iter().chain(&["--platform", LINUX]));
    outcome.expect_code(0);
    assert_eq!(lock_files_in_tree(&fixture), [true; 3]);
    assert_eq!(leftovers_in_tree(&fixture), [""; 0]);
}

#[test]
fn interrupt_ends_a_command_whose_output_nobody_reads() {
    let mut fixture = Fixture::standard();
    // Make the output longer than the buffer of a pipe.
    for number in 0..1000 {
        let name = format!("TF_TOKEN_{}{number}_example", "a".repeat(50));
        fixture.cx.env(name, "token");
    }

    let mut command = fixture.cx.command(["auth", "status", "-vv"]);
    let (mut reader, writer) = std::io::pipe().unwrap();
    command.stdout(writer.try_clone().unwrap()).stderr(writer);
    let mut child = command.spawn().unwrap();

    // The log comes first.
    reader.read_exact(&mut [0; 4096]).unwrap();
    process::send_signal(&child, "INT");
    assert_eq!(child.wait().unwrap().code(), Some(exit_code::INTERRUPTED));
    drop(reader);
}

#[cfg(target_os = "linux")]
#[test]
fn interrupted_prompt_for_a_token_turns_the_echo_on_again() {
    use rustix::pty::{OpenptFlags, ioctl_tiocgptpeer, openpt, unlockpt};
    use rustix::termios::{LocalModes, tcgetattr};

    let fixture = Fixture::standard();
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let screen = openpt(flags).unwrap();
    unlockpt(&screen).unwrap();
    let terminal = ioctl_tiocgptpeer(&screen, flags).unwrap();
    let has_echo = || tcgetattr(&terminal).unwrap().local_modes.contains(LocalModes::ECHO);

    let login = fixture.cx.command(["login", "example.test", "--token-stdin"]);
    // `setsid` makes the pseudo-terminal the program's controlling terminal.
    let Some(setsid) = programs::find("setsid") else { return };
    let mut command = std::process::Command::new(setsid);
    command.arg("--ctty").arg(login.get_program()).args(login.get_args()).env_clear();
    command.envs(login.get_envs().filter_map(|(name, value)| Some((name, value?))));
    command.current_dir(fixture.cx.work_dir()).stdin(terminal.try_clone().unwrap());
    let mut child = command.stderr(std::process::Stdio::null()).spawn().unwrap();

    while has_echo() {
        assert_eq!(child.try_wait().unwrap(), None);
        process::pause_polling();
    }

    process::send_signal(&child, "TERM");
    assert_eq!(child.wait().unwrap().code(), Some(exit_code::INTERRUPTED));
    assert!(has_echo());
}

#[test]
fn module_that_a_killed_run_was_removing_is_installed_again() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# net\n")], "v1");
    fixture.root("a", [("x", &repository.url)]);
    fixture.install("a", []).expect_code(0);

    std::fs::create_dir(fixture.installed("a", "x/.provender-incomplete")).unwrap();
    std::fs::remove_file(fixture.installed("a", "x/main.tf")).unwrap();

    fixture.install("a", []).expect_code(0);
    assert_eq!(fixture.content("a", "x/main.tf"), "# net\n");
}
