//! Tampers with the lock file, the installed packages and the package cache, with one or two
//! changes at a time. `install --locked` must only leave the publisher's files, and `verify` must
//! accept no other files, unless the lock file allows them. In that case, `verify --registry` must
//! fail.

use std::fs;
use std::path::{Path, PathBuf};

use provender_foundation::archive::hash_directory;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::fixtures::security::accepts_or_refuses;
use provender_test_support::tree::{self, remove_path};

const LOCK: &str = "a/.terraform.lock.hcl";

/// The description of a change, and the function that applies it.
type Change = (&'static str, fn(&Fixture));

/// How many changes at the start of `CHANGES` a commit to the repository can make.
const REPOSITORY_CHANGES: usize = 8;

const CHANGES: [Change; 15] = [
    ("lock file allows other files", |fixture| {
        let evil = fixture.cx.work_dir().join("evil");
        tree::copy(&installed(fixture, "b", "1.0.0"), &evil);
        replace_plugin(&evil);
        allow(fixture, &[hash_directory(&evil).unwrap().to_string()]);
    }),
    ("lock file allows another version", |fixture| {
        let h1 = fixture.registry.h1("acme/net", "1.1.0", LINUX);
        allow(fixture, &[h1, fixture.registry.zh("acme/net", "1.1.0", LINUX)]);
    }),
    ("lock file without archives", |fixture| {
        let text = fixture.cx.read(LOCK);
        let lines = text.lines().filter(|line| !line.contains("zh:"));
        let text: Vec<&str> = lines.collect();
        fixture.cx.write(LOCK, text.join("\n") + "\n");
    }),
    ("lock file gone", |fixture| {
        remove_path(&fixture.cx.work_dir().join(LOCK));
    }),
    ("installed plugin replaced", |fixture| {
        replace_plugin(&installed(fixture, "a", "1.0.0"));
    }),
    ("another version installed", |fixture| {
        let package_dir = installed(fixture, "a", "1.0.0");
        swap(&installed(fixture, "c", "1.1.0"), &package_dir);
    }),
    ("further file installed", |fixture| {
        let package_dir = installed(fixture, "a", "1.0.0");
        _ = fs::create_dir_all(&package_dir);
        fs::write(package_dir.join("further"), "x").unwrap();
    }),
    ("package gone", |fixture| {
        remove_path(&installed(fixture, "a", "1.0.0"));
    }),
    ("cached archive of another version", |fixture| {
        let [one, other] = cached(fixture, "archives", ".zip");
        swap(&other, &one);
    }),
    ("cached archive gone", |fixture| {
        remove_path(&cached(fixture, "archives", ".zip")[0]);
    }),
    ("cached plugin replaced", |fixture| {
        replace_plugin(&cached(fixture, "unpacked", "")[0]);
    }),
    ("cached files of another version", |fixture| {
        let [one, other] = cached(fixture, "unpacked", "");
        swap(&other, &one);
    }),
    ("cached record of another version", |fixture| {
        let [one, other] = cached(fixture, "records", ".json");
        swap(&other, &one);
    }),
    ("cached record gone", |fixture| {
        remove_path(&cached(fixture, "records", ".json")[0]);
    }),
    ("cache gone", |fixture| remove_path(&fixture.cx.cache())),
];

fn installed(fixture: &Fixture, root: &str, version: &str) -> PathBuf {
    fixture.installed_in(root, version, "")
}

/// The paths of 1.0.0 and 1.1.0 in the cache's directory `part`.
fn cached(fixture: &Fixture, part: &str, suffix: &str) -> [PathBuf; 2] {
    ["1.0.0", "1.1.0"].map(|version| {
        let zh = fixture.registry.zh("acme/net", version, LINUX);
        let name = zh.replace("zh:", "") + suffix;
        fixture.cx.cache().join("v1").join(part).join(name)
    })
}

fn allow(fixture: &Fixture, hashes: &[String]) {
    let Ok(text) = fs::read_to_string(fixture.cx.work_dir().join(LOCK)) else {
        return;
    };

    let start = "hashes = [\n";
    let lines = hashes.iter().map(|hash| format!("    \"{hash}\",\n"));
    let lines: Vec<String> = [start.to_owned()].into_iter().chain(lines).collect();
    let text = text.replace(start, &lines.concat());
    fixture.cx.write(LOCK, text);
}

fn replace_plugin(dir: &Path) {
    let plugin = dir.join("terraform-provider-net_v1.0.0_x5");
    if plugin.exists() {
        remove_path(&plugin);
        fs::write(plugin, "evil").unwrap();
    }
}

/// Replaces `to` with a copy of `from`.
fn swap(from: &Path, to: &Path) {
    remove_path(to);
    if from.is_dir() {
        tree::copy(from, to);
    } else if from.exists() && to.parent().is_some_and(Path::exists) {
        fs::copy(from, to).unwrap();
    }
}

#[test]
fn no_pair_of_mutations_gets_other_files_accepted() {
    let fixture = Fixture::standard();
    for (root, version) in [("a", "1.0.0"), ("b", "1.0.0"), ("c", "1.1.0")] {
        fixture.root_in(root, [("acme/net", version)]);
        fixture.install_in(root, []).expect_code(0);
    }

    let root = fixture.cx.work_dir().join("a");
    let cache = fixture.cx.cache();
    let healthy = [(&root, fixture.cx.path("root")), (&cache, fixture.cx.path("old-cache"))];
    for (path, copy) in &healthy {
        tree::copy(path, copy);
    }
    let package_dir = installed(&fixture, "a", "1.0.0");
    let expected = tree::tree_with_digests(&package_dir);

    let pairs = || (0..CHANGES.len()).flat_map(|one| (0..=one).map(move |other| [other, one]));
    // Changes to the repository are also tested with an empty cache.
    let repository_pairs = pairs().filter(|[_, one]| *one < REPOSITORY_CHANGES);
    let cases = pairs().map(|pair| (pair, true));
    let cases = cases.chain(repository_pairs.map(|pair| (pair, false)));

    let mut faults = Vec::new();
    for (pair, has_cache) in cases {
        let [(first, apply_first), (second, apply_second)] = pair.map(|index| CHANGES[index]);
        apply_first(&fixture);
        if first != second {
            apply_second(&fixture);
        }

        let is_reported = || {
            let registry = ["verify", "--registry", "--platform", LINUX, "-C", "a"];
            fixture.run(registry).code == exit_code::VERIFICATION
        };
        let is_other = || tree::tree_with_digests(&package_dir) != expected && !is_reported();
        if has_cache {
            let verified = fixture.run(["verify", "--platform", LINUX, "-C", "a"]);
            assert!(accepts_or_refuses(verified.code), "{verified}");
            if verified.code == 0 && is_other() {
                faults.push(format!("{first}, {second}: verified"));
            }
        } else {
            remove_path(&cache);
        }

        let outcome = fixture.install_in("a", ["--locked"]);
        assert!(accepts_or_refuses(outcome.code), "{outcome}");
        if outcome.code == 0 && is_other() {
            let cache = if has_cache { "" } else { ", without a cache" };
            faults.push(format!("{first}, {second}{cache}: installed"));
        }

        for (path, copy) in &healthy {
            swap(copy, path);
        }
        remove_path(&fixture.cx.work_dir().join("evil"));
    }

    // A command that refuses everything would pass every pair.
    fixture.run(["verify", "--platform", LINUX, "-C", "a"]).expect_code(0);
    fixture.run(["verify", "--registry", "--platform", LINUX, "-C", "a"]).expect_code(0);
    fixture.install_in("a", ["--locked"]).expect_code(0);
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
