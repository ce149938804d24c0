//! Tampers with the module lock, the installed modules and the module cache, with one or two
//! changes at a time. `install --locked` must only leave the publisher's files, and `verify` and
//! `lock --check` must accept no other files. `verify` skips a module that is not locked.

use std::fs;
use std::path::{Path, PathBuf};

use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::MODULE_LOCK;
use provender_test_support::fixtures::security::accepts_or_refuses;
use provender_test_support::tree::{self, remove_path};

/// The description of a change, and the function that applies it.
type Change = (&'static str, fn(&ModuleFixture));

const CHANGES: [Change; 12] = [
    ("lock names another commit", |fixture| {
        copy_value(fixture, "commit");
    }),
    ("lock names other files", |fixture| {
        copy_value(fixture, "files");
    }),
    ("lock without its call", |fixture| {
        fixture.base.cx.write(&format!("a/{MODULE_LOCK}"), "");
    }),
    ("lock gone", |fixture| remove_path(&dir(fixture, "a").join(MODULE_LOCK))),
    ("installed file replaced", |fixture| {
        write(&fixture.installed("a", "x"), "main.tf", "# evil\n");
    }),
    ("hidden file installed", |fixture| {
        write(&fixture.installed("a", "x"), ".evil.tf", "# evil\n");
    }),
    ("another module installed", |fixture| {
        swap(&fixture.installed("b", "x"), &fixture.installed("a", "x"));
    }),
    ("record leads elsewhere", |fixture| {
        let record = fixture.installed("a", "modules.json");
        let text = fs::read_to_string(&record).unwrap_or_default();
        write(&dir(fixture, "a"), "evil/main.tf", "# evil\n");
        _ = fs::write(record, text.replace(".terraform/modules/x", "evil"));
    }),
    ("installed modules gone", |fixture| {
        remove_path(&dir(fixture, "a").join(".terraform"));
    }),
    ("cached file replaced", |fixture| {
        for tree in cached(fixture) {
            write(&tree, "main.tf", "# evil\n");
        }
    }),
    ("cached modules exchanged", |fixture| {
        if let [one, other, ..] = &cached(fixture)[..] {
            swap(other, one);
        }
    }),
    ("cache gone", |fixture| remove_path(&fixture.base.cx.cache())),
];

fn dir(fixture: &ModuleFixture, root: &str) -> PathBuf {
    fixture.base.cx.work_dir().join(root)
}

/// The trees in the cache of modules.
fn cached(fixture: &ModuleFixture) -> Vec<PathBuf> {
    let entries = fs::read_dir(fixture.base.cx.cache().join("v1/modules")).into_iter().flatten();
    let mut trees: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    trees.retain(|path| path.is_dir());
    trees.sort();
    trees
}

/// The line of an argument in a module lock.
fn line(text: &str, argument: &str) -> Option<String> {
    let mut lines = text.lines();
    let found = lines.find(|line| line.trim_start().starts_with(argument));
    found.map(str::to_owned)
}

/// Copies the value of `argument` from the module lock of `b` to the module lock of `a`.
fn copy_value(fixture: &ModuleFixture, argument: &str) {
    let read = |root| fs::read_to_string(dir(fixture, root).join(MODULE_LOCK)).unwrap_or_default();
    let own = read("a");
    let other = read("b");
    if let (Some(from), Some(to)) = (line(&own, argument), line(&other, argument)) {
        write(&dir(fixture, "a"), MODULE_LOCK, &own.replace(&from, &to));
    }
}

fn write(dir: &Path, name: &str, text: &str) {
    let path = dir.join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    remove_path(&path);
    fs::write(path, text).unwrap();
}

fn swap(from: &Path, to: &Path) {
    remove_path(to);
    if from.is_dir() {
        tree::copy(from, to);
    }
}

/// The files that the tools would read as module `x` of the root module `a`.
fn module(fixture: &ModuleFixture) -> Vec<String> {
    let record = fs::read_to_string(fixture.installed("a", "modules.json")).unwrap_or_default();
    let path = if record.contains("\"evil\"") {
        dir(fixture, "a").join("evil")
    } else {
        fixture.installed("a", "x")
    };

    let mut files = tree::tree_with_digests(&path);
    files.retain(|file| !file.starts_with(".git/"));
    files
}

#[test]
fn no_pair_of_mutations_gets_other_files_accepted() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    net.commit([("main.tf", "# one\n")], "v1");
    net.commit([("main.tf", "# two\n")], "v2");
    for (root, reference) in [("a", "?ref=v1"), ("b", "?ref=v2")] {
        fixture.root(root, [("x", &net.source(reference))]);
        let lock = ["lock", "--modules-only", "-C", root];
        fixture.base.cx.run(lock).expect_code(0);
        fixture.install(root, []).expect_code(0);
    }

    let cache = fixture.base.cx.cache();
    let healthy = [
        (dir(&fixture, "a"), fixture.base.cx.path("root")),
        (cache, fixture.base.cx.path("old-cache")),
    ];
    for (path, copy) in &healthy {
        tree::copy(path, copy);
    }
    let lock = fs::read_to_string(dir(&fixture, "a").join(MODULE_LOCK)).unwrap();
    let expected = module(&fixture);

    // A command that refuses everything would pass every pair.
    fixture.base.cx.run(["verify", "-C", "a"]).expect_code(0);
    fixture.base.cx.run(["lock", "--check", "--modules-only", "-C", "a"]).expect_code(0);
    fixture.install("a", ["--locked"]).expect_code(0);

    let pairs = (0..CHANGES.len()).flat_map(|one| (0..=one).map(move |other| [other, one]));
    let mut faults = Vec::new();
    for pair in pairs {
        let [(first, apply_first), (second, apply_second)] = pair.map(|index| CHANGES[index]);
        apply_first(&fixture);
        if first != second {
            apply_second(&fixture);
        }

        let mut check = |what: &str, code: i32, is_right: bool| {
            if !accepts_or_refuses(code) {
                faults.push(format!("{first}, {second}: {what} with exit code {code}"));
            }
            if code == 0 && !is_right {
                faults.push(format!("{first}, {second}: {what}"));
            }
        };

        let locked = fs::read_to_string(dir(&fixture, "a").join(MODULE_LOCK)).unwrap_or_default();
        let verified = fixture.base.cx.run(["verify", "-C", "a"]);
        let installed = module(&fixture);
        let is_right =
            installed.is_empty() || installed == expected || !locked.contains("module \"x\"");
        check("verified", verified.code, is_right);

        let checked = ["lock", "--check", "--modules-only", "-C", "a"];
        let checked = fixture.base.cx.run(checked);
        check("lock checked", checked.code, locked == lock);

        let outcome = fixture.install("a", ["--locked"]);
        check("installed", outcome.code, module(&fixture) == expected);

        for (path, copy) in &healthy {
            swap(copy, path);
        }
    }

    // The copies that each pair starts from are accepted, too.
    fixture.base.cx.run(["verify", "-C", "a"]).expect_code(0);
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
