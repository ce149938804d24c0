//! A root module whose module lock, installed modules and module cache are changed, one and two at a time: `install --locked`
//! never leaves other files than the publisher's, and `verify` and `lock --check` never call others right. `verify` skips a
//! module that is not locked.

use std::fs;
use std::path::{Path, PathBuf};

use crate::commands::module_scene::ModuleScene;
use crate::support::tree;

const LOCK: &str = ".provender.lock.hcl";

/// What it does, and how.
type Change = (&'static str, fn(&ModuleScene));

const CHANGES: [Change; 12] = [
    ("lock names another commit", |scene| {
        copy_value(scene, "commit");
    }),
    ("lock names other files", |scene| {
        copy_value(scene, "files");
    }),
    ("lock without its call", |scene| {
        scene.scene.cx.write(&format!("a/{LOCK}"), "");
    }),
    ("lock gone", |scene| remove(&dir(scene, "a").join(LOCK))),
    ("installed file replaced", |scene| {
        write(&scene.installed("a", "x"), "main.tf", "# evil\n");
    }),
    ("hidden file installed", |scene| {
        write(&scene.installed("a", "x"), ".evil.tf", "# evil\n");
    }),
    ("another module installed", |scene| {
        exchange(&scene.installed("b", "x"), &scene.installed("a", "x"));
    }),
    ("record leads elsewhere", |scene| {
        let record = scene.installed("a", "modules.json");
        let text = fs::read_to_string(&record).unwrap_or_default();
        write(&dir(scene, "a"), "evil/main.tf", "# evil\n");
        _ = fs::write(record, text.replace(".terraform/modules/x", "evil"));
    }),
    ("installed modules gone", |scene| {
        remove(&dir(scene, "a").join(".terraform"));
    }),
    ("cached file replaced", |scene| {
        for tree in cached(scene) {
            write(&tree, "main.tf", "# evil\n");
        }
    }),
    ("cached modules exchanged", |scene| {
        if let [one, other, ..] = &cached(scene)[..] {
            exchange(other, one);
        }
    }),
    ("cache gone", |scene| remove(&scene.scene.cx.cache())),
];

fn dir(scene: &ModuleScene, root: &str) -> PathBuf {
    scene.scene.cx.work().join(root)
}

/// The trees in the cache of modules.
fn cached(scene: &ModuleScene) -> Vec<PathBuf> {
    let below = |dir: PathBuf| {
        let entries = fs::read_dir(dir).into_iter().flatten();
        entries.map(|entry| entry.unwrap().path()).collect::<Vec<_>>()
    };
    let keys = below(scene.scene.cx.cache().join("v1/modules"));
    let mut trees: Vec<_> = keys.into_iter().filter(|key| key.is_dir()).flat_map(below).collect();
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

/// Gives the lock of `a` a value from that of `b`.
fn copy_value(scene: &ModuleScene, argument: &str) {
    let read = |root| fs::read_to_string(dir(scene, root).join(LOCK)).unwrap_or_default();
    let (own, other) = (read("a"), read("b"));
    if let (Some(from), Some(to)) = (line(&own, argument), line(&other, argument)) {
        write(&dir(scene, "a"), LOCK, &own.replace(&from, &to));
    }
}

fn write(dir: &Path, name: &str, text: &str) {
    let path = dir.join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    remove(&path);
    fs::write(path, text).unwrap();
}

fn exchange(from: &Path, to: &Path) {
    remove(to);
    if from.is_dir() {
        tree::copy(from, to);
    }
}

fn remove(path: &Path) {
    if path.is_dir() {
        fs::remove_dir_all(path).unwrap();
    } else {
        _ = fs::remove_file(path);
    }
}

/// What the tools would read as module `x` of the root module `a`.
fn module(scene: &ModuleScene) -> Vec<String> {
    let record = fs::read_to_string(scene.installed("a", "modules.json")).unwrap_or_default();
    let place = if record.contains("\"evil\"") {
        dir(scene, "a").join("evil")
    } else {
        scene.installed("a", "x")
    };
    let mut files = tree::tree_with_digests(&place);
    files.retain(|file| !file.starts_with(".git/"));
    files
}

#[test]
fn no_two_changes_of_modules_pass_off_other_files() {
    let scene = ModuleScene::new();
    let net = scene.repository("net");
    net.commit([("main.tf", "# one\n")], "v1");
    net.commit([("main.tf", "# two\n")], "v2");
    for (root, reference) in [("a", "?ref=v1"), ("b", "?ref=v2")] {
        scene.root(root, [("x", &net.source(reference))]);
        let lock = ["lock", "--modules-only", "-C", root];
        scene.scene.cx.run(lock).expect_code(0);
        scene.install(root, []).expect_code(0);
    }
    let cache = scene.scene.cx.cache();
    let healthy = [
        (dir(&scene, "a"), scene.scene.cx.path("root")),
        (cache, scene.scene.cx.path("old-cache")),
    ];
    for (place, copy) in &healthy {
        tree::copy(place, copy);
    }
    let lock = fs::read_to_string(dir(&scene, "a").join(LOCK)).unwrap();
    let expected = module(&scene);
    let pairs = (0..CHANGES.len()).flat_map(|one| (0..=one).map(move |other| [other, one]));
    let mut faults = Vec::new();
    for pair in pairs {
        let [one, other] = pair.map(|it| CHANGES[it]);
        one.1(&scene);
        if one.0 != other.0 {
            other.1(&scene);
        }
        let mut judge = |what: &str, code: i32, is_right: bool| {
            if code == 0 && !is_right {
                faults.push(format!("{}, {}: {what}", one.0, other.0));
            }
        };
        let locked = fs::read_to_string(dir(&scene, "a").join(LOCK)).unwrap_or_default();
        let verified = scene.scene.cx.run(["verify", "-C", "a"]);
        let there = module(&scene);
        let is_right = there.is_empty() || there == expected || !locked.contains("module \"x\"");
        judge("verified", verified.code, is_right);
        let checked = ["lock", "--check", "--modules-only", "-C", "a"];
        let checked = scene.scene.cx.run(checked);
        judge("lock checked", checked.code, locked == lock);
        let outcome = scene.install("a", ["--locked"]);
        judge("installed", outcome.code, module(&scene) == expected);
        for (place, copy) in &healthy {
            exchange(copy, place);
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
