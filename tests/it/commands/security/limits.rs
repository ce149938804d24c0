//! Promise 8: every download, document and archive has a size limit, and a stalled connection ends.

use std::fs;
use std::io::{ErrorKind, Read};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use provender_foundation::text::MAX_PARTS;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::git::mirror_root_a;
use provender_test_support::fixtures::login::{LoginFixture, with_token_response};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::oauth::{TOKEN_PATH, browse};
use provender_test_support::process::with_timeout;
use provender_test_support::repository::git;
use provender_test_support::{Fault, Reply, exit_code, tree};

#[test]
fn a_repository_whose_trees_repeat_is_refused_before_a_file_is_written() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "")], "v1");

    let work = &repository.work;
    let mut tree = git(work, &["rev-parse", "HEAD^{tree}"]);
    // Each tree contains the previous tree ten times, which makes a million files.
    for _ in 0..6 {
        let lines = (0..10).map(|number| format!("040000 tree {tree}\td{number}\n"));
        fs::write(work.join("lines"), lines.collect::<String>()).unwrap();
        let make = "git mktree < lines";
        git(work, &["-c", &format!("alias.make=!{make}"), "make"]);
        tree = git(work, &["-c", &format!("alias.make=!{make}"), "make"]);
    }

    let commit = git(work, &["commit-tree", "-m", "x", &tree]);
    git(work, &["reset", "--quiet", "--soft", &commit]);
    repository.publish();
    fixture.root("a", [("x", &repository.source("?ref=main"))]);

    for outcome in [fixture.install("a", []), mirror_root_a(&fixture, &[])] {
        let outcome = outcome.expect_code(exit_code::VERIFICATION);
        let words = "the repository exceeds 100000 files and directories";
        assert!(outcome.stderr.contains(words), "{outcome}");
    }
    assert!(!fixture.installed("a", "x").exists());
}

/// Waits until git has closed its connection.
fn assert_closed(mut connection: TcpStream) {
    connection.set_nonblocking(false).unwrap();
    let timeout = Some(Duration::from_secs(30));
    connection.set_read_timeout(timeout).unwrap();

    // The read ends once no process holds the other end of the connection.
    let read = connection.read_to_end(&mut Vec::new());
    let is_waiting = |error: &std::io::Error| {
        matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut)
    };
    assert!(!read.as_ref().is_err_and(is_waiting), "a helper of git lives on");
}

#[test]
fn silent_git_server_times_out_and_no_helper_survives() {
    let mut fixture = ModuleFixture::new();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let source = format!("git::http://127.0.0.1:{port}/x.git");
    fixture.root("a", [("x", &source)]);

    let arguments = ["install", "--modules-only", "-C", "a"];
    let running = fixture.base.cx.spawn(arguments);
    let waiting = listener.try_clone().unwrap();
    let (connection, _) = with_timeout(move || waiting.accept()).unwrap();
    running.interrupt();
    assert_closed(connection);
    running.wait().expect_failure(exit_code::INTERRUPTED, "interrupted");
    assert_eq!(tree::names(&fixture.base.cx.path("tmp")), [""; 0]);

    fixture.base.cx.env("PROVENDER_STALL_TIMEOUT", "1s");
    let outcome = fixture.base.cx.run(arguments).expect_code(exit_code::REMOTE);

    // On a slow machine, the timeout can stop git before it connects.
    listener.set_nonblocking(true).unwrap();
    if let Ok((connection, _)) = listener.accept() {
        assert_closed(connection);
    }

    let words = "stopped `git clone`: the server sent nothing for 1 second";
    assert!(outcome.stderr.contains(words), "{outcome}");
}

#[test]
fn files_that_would_fill_the_memory_are_refused() {
    const TOO_MANY: &str = "the file has more than 1000000 blocks and values";
    let objects = "{},".repeat(MAX_PARTS);
    let half = "0,".repeat(MAX_PARTS / 2);
    let label = "l".repeat(2000);

    for (name, text, problem) in [
        ("a.tf", "a{}\n".repeat(MAX_PARTS + 1), TOO_MANY),
        ("a.tf", format!("a {}{{}}", "b ".repeat(MAX_PARTS)), TOO_MANY),
        ("a.tf.json", format!(r#"{{"resource":{{"a_b":{{"c":[{objects}{{}}]}}}}}}"#), TOO_MANY),
        ("a.tf.json", format!(r#"{{"module":{{"a":{{"source":[{objects}{{}}]}}}}}}"#), TOO_MANY),
        ("a.tf.json", format!(r#"{{"resource":{{"a_b":{{"{label}":{{}}}}}}}}"#), "a name has more"),
        ("terraform.tfvars.json", format!(r#"{{"a":[{half}0],"b":[{half}0]}}"#), TOO_MANY),
    ] {
        let fixture = Fixture::standard();
        fixture.cx.write("main.tf", "variable \"a\" {}\nmodule \"m\" { source = var.a }\n");
        fixture.cx.write(name, text);

        let refused = fixture.install(["--tool", "tofu"]);
        assert!(refused.code != 0 && refused.stderr.contains(problem), "{name}: {refused}");
    }
}

#[test]
fn html_or_oversized_token_response_is_refused_and_not_shown() {
    let fixture = LoginFixture::new();
    let page = Reply::body("<html>hunter2</html>").header("Content-Type", "text/html");
    let outcome = with_token_response(&fixture, page).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("did not send a token response"), "{outcome}");
    assert!(!outcome.stderr.contains("hunter2"), "{outcome}");

    let flood = Reply::body(vec![b' '; (1 << 20) + 1]).header("Content-Type", "application/json");
    let outcome = with_token_response(&fixture, flood.chunked()).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("more than the allowed 1048576 bytes"), "{outcome}");
}

#[test]
fn endless_token_response_is_cut_off() {
    let fixture = LoginFixture::new();
    let fault = Fault::Endless { first: "{".into(), then: vec![b' '; 4096].into() };
    fixture.registry.fault(&format!("POST {TOKEN_PATH}"), fault);

    let login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
    browse(&login.wait_for_url());
    login.wait().expect_failure(exit_code::REMOTE, "sends more than the allowed");
}
