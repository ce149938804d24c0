//! Promise 8: every download, document and archive has a size limit, and a stalled connection ends.

use std::fs;
use std::io::{ErrorKind, Read};
use std::net::TcpListener;
use std::time::Duration;

use crate::commands::git_scene::mirror;
use crate::commands::install::modules::scene;
use crate::commands::login_scene::{LoginScene, with_token_answer};
use crate::commands::module_scene::{ModuleScene, git};
use crate::support::oauth::{TOKEN_PATH, browse};
use crate::support::{Fault, Reply, tree};

#[test]
fn a_repository_whose_trees_repeat_is_refused_before_a_file_is_written() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "")], "v1");
    let work = &repository.work;
    let mut tree = git(work, &["rev-parse", "HEAD^{tree}"]);
    // Each level has the one below ten times: a million files in the end.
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
    scene.root("a", [("x", &repository.source("?ref=main"))]);
    for outcome in [scene.install("a", []), mirror(&scene, &[])] {
        let outcome = outcome.expect_code(10);
        let words = "the repository exceeds 100000 files and directories";
        assert!(outcome.stderr.contains(words), "{outcome}");
    }
    assert!(!scene.installed("a", "x").exists());
}

/// Waits for a connection of git and returns what else ends it.
fn connected(listener: &TcpListener, end: impl FnOnce()) {
    let (mut connection, _) = listener.accept().unwrap();
    end();
    let patience = Some(Duration::from_secs(30));
    connection.set_read_timeout(patience).unwrap();
    // It ends once no process holds the other side.
    let read = connection.read_to_end(&mut Vec::new());
    let is_waiting = |error: &std::io::Error| {
        matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut)
    };
    assert!(!read.as_ref().is_err_and(is_waiting), "a helper of git lives on");
}

#[test]
fn a_silent_git_server_is_given_up_and_no_helper_lives_on() {
    let mut scene = ModuleScene::new();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let source = format!("git::http://127.0.0.1:{port}/x.git");
    scene.root("a", [("x", &source)]);
    let arguments = ["install", "--modules-only", "-C", "a"];
    let running = scene.scene.cx.spawn(arguments);
    connected(&listener, || running.interrupt());
    running.wait().expect_code(130);
    assert_eq!(tree::names(&scene.scene.cx.path("tmp")), [""; 0]);
    scene.scene.cx.env("PROVENDER_STALL_TIMEOUT", "1");
    let running = scene.scene.cx.spawn(arguments);
    connected(&listener, || ());
    let outcome = running.wait().expect_code(13);
    let words = "stopped `git clone`: the server sent nothing for 1 second";
    assert!(outcome.stderr.contains(words), "{outcome}");
}

#[test]
fn json_files_that_would_fill_the_memory_are_refused() {
    let scene = scene();
    let objects = "{},".repeat(200_000);
    let label = "l".repeat(2000);
    for (text, problem) in [
        (format!(r#"{{"resource":{{"a_b":{{"c":[{objects}{{}}]}}}}}}"#), "objects and values"),
        (format!(r#"{{"resource":{{"a_b":{{"{label}":[{{}},{{}}]}}}}}}"#), "a name has more than"),
        (format!(r#"{{"module":{{"a":{{"source":[{objects}{{}}]}}}}}}"#), "objects and values"),
    ] {
        scene.cx.write("main.tf.json", text);
        let refused = scene.install([""; 0]).expect_code(1);
        assert!(refused.stderr.contains(problem), "{refused}");
    }
}

#[test]
fn page_and_flood_instead_of_a_token_are_refused_and_not_shown() {
    let scene = LoginScene::new();
    let page = Reply::body("<html>hunter2</html>").header("Content-Type", "text/html");
    let outcome = with_token_answer(&scene, page).expect_code(13);
    assert!(outcome.stderr.contains("did not send a token response"), "{outcome}");
    assert!(!outcome.stderr.contains("hunter2"), "{outcome}");
    let flood = Reply::body(vec![b' '; (1 << 20) + 1]).header("Content-Type", "application/json");
    let outcome = with_token_answer(&scene, flood.chunked()).expect_code(13);
    assert!(outcome.stderr.contains("more than the allowed 1048576 bytes"), "{outcome}");
}

#[test]
fn endless_token_response_is_cut_off() {
    let scene = LoginScene::new();
    let fault = Fault::Endless { first: "{".into(), then: vec![b' '; 4096].into() };
    scene.registry.fault(&format!("POST {TOKEN_PATH}"), fault);
    let login = scene.cx.converse(scene.login_arguments([]));
    browse(&login.url());
    login.wait().expect_code(13);
}
