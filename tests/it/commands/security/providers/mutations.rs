//! A root module whose lock file, installed packages and package cache are changed, one and two at a time: `install --locked`
//! never leaves other files in place than the publisher's, and `verify` never calls others right, unless the lock file allows
//! them. `verify --registry` fails then.

use std::fs;
use std::path::{Path, PathBuf};

use provender::package::h1_of_directory;

use crate::commands::scene::{LINUX, Scene};
use crate::support::tree;

const LOCK: &str = "a/.terraform.lock.hcl";

/// What it does, and how.
type Change = (&'static str, fn(&Scene));

/// The first so many are changes that a repository can bring.
const OF_REPOSITORY: usize = 8;

const CHANGES: [Change; 15] = [
    ("lock file allows other files", |scene| {
        let evil = scene.cx.work().join("evil");
        tree::copy(&installed(scene, "b", "1.0.0"), &evil);
        replace_plugin(&evil);
        allow(scene, &[h1_of_directory(&evil).unwrap().to_string()]);
    }),
    ("lock file allows another version", |scene| {
        let h1 = scene.registry.h1("acme/net", "1.1.0", LINUX);
        allow(scene, &[h1, scene.registry.zh("acme/net", "1.1.0", LINUX)]);
    }),
    ("lock file without archives", |scene| {
        let text = scene.cx.read(LOCK);
        let lines = text.lines().filter(|line| !line.contains("zh:"));
        let text: Vec<&str> = lines.collect();
        scene.cx.write(LOCK, text.join("\n") + "\n");
    }),
    ("lock file gone", |scene| {
        remove(&scene.cx.work().join(LOCK));
    }),
    ("installed plugin replaced", |scene| {
        replace_plugin(&installed(scene, "a", "1.0.0"));
    }),
    ("another version installed", |scene| {
        let place = installed(scene, "a", "1.0.0");
        exchange(&installed(scene, "c", "1.1.0"), &place);
    }),
    ("further file installed", |scene| {
        let place = installed(scene, "a", "1.0.0");
        _ = fs::create_dir_all(&place);
        fs::write(place.join("further"), "x").unwrap();
    }),
    ("package gone", |scene| {
        remove(&installed(scene, "a", "1.0.0"));
    }),
    ("cached archive of another version", |scene| {
        let [one, other] = cached(scene, "archives", ".zip");
        exchange(&other, &one);
    }),
    ("cached archive gone", |scene| {
        remove(&cached(scene, "archives", ".zip")[0]);
    }),
    ("cached plugin replaced", |scene| {
        replace_plugin(&cached(scene, "unpacked", "")[0]);
    }),
    ("cached files of another version", |scene| {
        let [one, other] = cached(scene, "unpacked", "");
        exchange(&other, &one);
    }),
    ("cached record of another version", |scene| {
        let [one, other] = cached(scene, "records", ".json");
        exchange(&other, &one);
    }),
    ("cached record gone", |scene| {
        remove(&cached(scene, "records", ".json")[0]);
    }),
    ("cache gone", |scene| remove(&scene.cx.cache())),
];

fn installed(scene: &Scene, root: &str, version: &str) -> PathBuf {
    scene.installed_in(root, version, "")
}

/// What the cache has of 1.0.0 and of 1.1.0 in one of its directories.
fn cached(scene: &Scene, part: &str, suffix: &str) -> [PathBuf; 2] {
    ["1.0.0", "1.1.0"].map(|version| {
        let zh = scene.registry.zh("acme/net", version, LINUX);
        let name = zh.replace("zh:", "") + suffix;
        scene.cx.cache().join("v1").join(part).join(name)
    })
}

fn allow(scene: &Scene, hashes: &[String]) {
    let Ok(text) = fs::read_to_string(scene.cx.work().join(LOCK)) else {
        return;
    };
    let start = "hashes = [\n";
    let lines = hashes.iter().map(|it| format!("    \"{it}\",\n"));
    let lines: Vec<String> = [start.to_owned()].into_iter().chain(lines).collect();
    let text = text.replace(start, &lines.concat());
    scene.cx.write(LOCK, text);
}

fn replace_plugin(dir: &Path) {
    let plugin = dir.join("terraform-provider-net_v1.0.0_x5");
    if plugin.exists() {
        remove(&plugin);
        fs::write(plugin, "evil").unwrap();
    }
}

/// Puts a copy in the place of something.
fn exchange(from: &Path, to: &Path) {
    remove(to);
    if from.is_dir() {
        tree::copy(from, to);
    } else if from.exists() && to.parent().is_some_and(Path::exists) {
        fs::copy(from, to).unwrap();
    }
}

fn remove(path: &Path) {
    if path.is_dir() {
        fs::remove_dir_all(path).unwrap();
    } else {
        _ = fs::remove_file(path);
    }
}

#[test]
fn no_two_changes_of_a_root_module_pass_off_other_files() {
    let scene = Scene::usual();
    for (root, version) in [("a", "1.0.0"), ("b", "1.0.0"), ("c", "1.1.0")] {
        scene.root_in(root, [("acme/net", version)]);
        scene.install_in(root, []).expect_code(0);
    }
    let (root, cache) = (scene.cx.work().join("a"), scene.cx.cache());
    let healthy = [(&root, scene.cx.path("root")), (&cache, scene.cx.path("old-cache"))];
    for (place, copy) in &healthy {
        tree::copy(place, copy);
    }
    let place = installed(&scene, "a", "1.0.0");
    let expected = tree::tree_with_digests(&place);
    let pairs = || (0..CHANGES.len()).flat_map(|one| (0..=one).map(move |other| [other, one]));
    // What a repository can bring meets an empty cache, too.
    let of_repository = pairs().filter(|[_, one]| *one < OF_REPOSITORY);
    let cases = pairs().map(|pair| (pair, true));
    let cases = cases.chain(of_repository.map(|pair| (pair, false)));
    let mut faults = Vec::new();
    for (pair, has_cache) in cases {
        let [one, other] = pair.map(|it| CHANGES[it]);
        one.1(&scene);
        if one.0 != other.0 {
            other.1(&scene);
        }
        let is_reported = || {
            let registry = ["verify", "--registry", "--platform", LINUX, "-C", "a"];
            scene.run(registry).code == 10
        };
        let is_other = || tree::tree_with_digests(&place) != expected && !is_reported();
        if has_cache {
            let verified = scene.run(["verify", "--platform", LINUX, "-C", "a"]);
            if verified.code == 0 && is_other() {
                faults.push(format!("{}, {}: verified", one.0, other.0));
            }
        } else {
            remove(&cache);
        }
        let outcome = scene.install_in("a", ["--locked"]);
        if outcome.code == 0 && is_other() {
            let cache = if has_cache { "" } else { ", without a cache" };
            faults.push(format!("{}, {}{cache}: installed", one.0, other.0));
        }
        for (place, copy) in &healthy {
            exchange(copy, place);
        }
        remove(&scene.cx.work().join("evil"));
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
