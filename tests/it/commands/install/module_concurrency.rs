//! Concurrent processes that install modules into one root module, or from one source.

use std::collections::BTreeMap;
use std::fs::{self, File};

use provender_foundation::fs::sha256_path_text;
use provender_test_support::exit_code;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::tree;

/// How often the server has sent the object of `commit`.
fn downloads(fixture: &ModuleFixture, commit: &str) -> usize {
    fixture.requests().iter().filter(|line| line.contains(&commit[2..])).count()
}

#[test]
fn concurrent_runs_in_one_root_module_give_the_same_result_as_one() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let names = ["a", "b", "c", "d"].map(|name| format!("m/{name}.tf"));
    let files = names.each_ref().map(|name| (name.as_str(), "# x\n"));
    let commit = repository.commit(files, "v1");

    let source = repository.source("//m?ref=v1");
    let calls = ["c1", "c2", "c3", "c4", "c5", "c6"].map(|name| (name, source.as_str()));
    for dir in ["one", "many"] {
        fixture.root(dir, calls);
    }
    fixture.install("one", ["--no-cache"]).expect_code(0);
    fixture.requests();

    let arguments = ["install", "--modules-only", "--no-cache", "-C", "many"];
    let running = [(); 4].map(|()| fixture.base.cx.spawn(arguments));
    for process in running {
        process.wait().expect_code(0);
    }

    let files_in = |dir: &str| {
        let mut names = tree::tree(&fixture.installed(dir, ""));
        names.retain(|line| !line.contains(".git/") && !line.starts_with("modules.json"));
        names
    };
    assert_eq!(files_in("many"), files_in("one"));
    assert_eq!(fixture.content("many", "modules.json"), fixture.content("one", "modules.json"));

    // Only the first process cloned; the others found the modules installed.
    assert_eq!(downloads(&fixture, &commit), 1);
}

#[test]
fn concurrent_runs_in_separate_root_modules_share_one_cache() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let commit = repository.commit([("main.tf", "# x\n")], "v1");
    let source = repository.source(&format!("?ref={commit}"));
    let roots = ["r1", "r2", "r3", "r4"];
    for root in roots {
        fixture.root(root, [("x", &source)]);
    }

    let start = |root| fixture.base.cx.spawn(["install", "--modules-only", "-C", root]);
    for process in roots.map(start) {
        process.wait().expect_code(0);
    }

    for root in roots {
        assert_eq!(fixture.content(root, "x/main.tf"), "# x\n");
    }

    // One process has downloaded the module, and the others have waited for it.
    assert_eq!(downloads(&fixture, &commit), 1);

    fixture.base.run(["cache", "verify"]).expect_code(0);
    let names = tree::names(&fixture.base.cx.cache());
    assert!(!names.iter().any(|name| name.contains(".provender-")), "{names:?}");
}

#[test]
fn root_modules_with_the_same_lock_file_do_not_wait_for_each_other() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "")], "v1");

    let work_dir = fixture.base.cx.work_dir().canonicalize().unwrap();
    let mut by_prefix = BTreeMap::new();
    let pair = (0..=1 << 16).map(|number| format!("r{number}")).find_map(|dir| {
        let [first, second, ..] = sha256_path_text(&work_dir.join(&dir)).0;
        Some([by_prefix.insert([first, second], dir.clone())?, dir])
    });
    for dir in pair.unwrap() {
        fixture.root(&dir, [("m", &repository.source("?ref=v1"))]);
    }

    fixture.install(".", ["--recursive"]).expect_code(0);

    assert_eq!(tree::names(&fixture.base.cx.data_dir().join("locks")).len(), 1);
}

#[test]
fn readers_of_a_root_module_cannot_block_its_installation() {
    let fixture = ModuleFixture::new();
    fixture.repository("net").commit([("main.tf", "")], "v1");
    let source = format!("git::{}/net.git", fixture.server.base_url());
    fixture.root("a", [("m", &source)]);
    let modules = fixture.installed("a", "");
    fs::create_dir_all(&modules).unwrap();

    // Any user who can open a directory can lock it.
    let held = [fixture.base.cx.work_dir().join("a"), modules].map(|dir| File::open(dir).unwrap());
    for dir in &held {
        dir.lock().unwrap();
    }

    fixture.install("a", []).expect_code(0);
}

#[test]
fn modules_of_two_root_modules_do_not_share_a_directory() {
    let mut fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    repository.commit([("main.tf", "# two\n")], "v2");
    let sources = ["?ref=v1", "?ref=v2"].map(|version| repository.source(version));
    fixture.root("a", [("m", &sources[0])]);
    fixture.root("b", [("m", &sources[1])]);
    let data = fixture.base.cx.work_dir().join("data");
    fixture.base.cx.env("TF_DATA_DIR", &data);

    let outcome = fixture.install(".", ["--recursive"]).expect_code(exit_code::LOCAL);

    assert!(outcome.stderr.contains("have the same data directory"), "{outcome}");
    assert!(!data.exists());
}

#[test]
fn roots_with_local_modules_cannot_share_a_relative_data_directory() {
    let mut fixture = ModuleFixture::new();
    for root in ["a", "b"] {
        fixture.root(root, [("x", &format!("./{root}"))]);
        fixture.base.cx.write(&format!("{root}/{root}/main.tf"), "");
        fixture.base.backend_in(root);
    }
    fixture.base.cx.env("TF_DATA_DIR", "../data");

    let outcome = fixture.install(".", ["--recursive"]).expect_code(exit_code::LOCAL);

    assert!(outcome.stderr.contains("have the same data directory"), "{outcome}");
    assert!(!fixture.base.cx.work_dir().join("data").exists());
}
