//! Lock files that people or other programs edited; `provender install` and `terraform init` make the same of them.

use super::fixture::{FOREIGN, current_platform, hash_lines};
use super::root_pair::{RootPair, TWINS};

/// Replaces the list of hashes.
fn with_hashes(text: &str, hashes: &[&str]) -> String {
    let start = text.find("  hashes = [").expect("there are hashes");
    let lines = hash_lines(hashes);
    format!("{}  hashes = [\n{lines}  ]\n}}\n", &text[..start])
}

/// Edits of a lock file that holds one provider; each is tried with the package in place and without it.
fn assert_edits_agree(is_installed: bool) {
    let Some(twins) = RootPair::create() else {
        return;
    };
    let hash = |platform: &str| twins.registry.zh("acme/net", "1.2.0", platform);
    let current = current_platform();
    let h1 = twins.registry.h1("acme/net", "1.2.0", &current);
    let foreign_h1 = twins.registry.h1("acme/net", "1.2.0", FOREIGN[0]);
    let (zh, foreign_zh) = (hash(&current), hash(FOREIGN[0]));
    let (unknown, nonsense) = ("h9:abc", "h1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=");
    let zeros = format!("zh:{}", "0".repeat(64));
    let lists: [(&str, Vec<&str>); 12] = [
        ("unsorted", vec![&zh, &h1]),
        ("twice", vec![&h1, &h1]),
        ("only h1", vec![&h1]),
        ("only zh", vec![&zh]),
        ("several platforms", vec![&h1, &foreign_h1, &zh]),
        ("foreign zh", vec![&foreign_zh, &h1]),
        ("wrong ones too", vec![nonsense, &h1, &zeros]),
        ("unknown scheme too", vec![&h1, unknown]),
        ("unknown scheme alone", vec![unknown]),
        ("right zh and wrong h1", vec![nonsense, &zh]),
        ("escapes", vec![&h1, "h9:$${x}"]),
        ("upper-case zh too", vec![&h1, "zh:ABCDEF"]),
    ];
    for (what, hashes) in &lists {
        twins.require(&[("net", "~> 1.0")]);
        twins.assert_same("anew");
        twins.edit_lock(|text| with_hashes(&text, hashes));
        // Installed packages are kept only if the cache knows them.
        if !is_installed {
            twins.remove_packages();
            twins.clear_cache();
        }
        twins.assert_same(what);
        twins.require(&[("net", ">= 1.2"), ("dns", "")]);
        twins.assert_same(&format!("{what}, then one more"));
        twins.edit_lock(|_| String::new());
    }
}

#[test]
fn edited_hashes_of_installed_packages() {
    assert_edits_agree(true);
}

#[test]
fn edited_hashes_in_a_fresh_clone() {
    assert_edits_agree(false);
}

#[test]
fn wrong_hashes_are_refused_and_stay() {
    let Some(twins) = RootPair::create() else {
        return;
    };
    twins.require(&[("net", "~> 1.0")]);
    twins.assert_same("first");
    let wrong = "h1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
    twins.edit_lock(|text| with_hashes(&text, &[wrong]));
    twins.assert_both_fail("with the package in place", 10);
    twins.remove_packages();
    twins.assert_both_fail("in a fresh clone", 10);
}

#[test]
fn comments_and_layout_of_the_lock_file_stay_as_long_as_nothing_changes() {
    let Some(twins) = RootPair::create() else {
        return;
    };
    twins.require(&[("net", "~> 1.0")]);
    twins.assert_same("first");
    twins.edit_lock(|text| {
        format!("# kept by hand\n{}\n\n", text.replace("  version ", "\tversion "))
    });
    let edited = twins.fixture.lock("ours");
    assert_eq!(twins.assert_same("edited"), edited);
    twins.require(&[("net", ">= 1.0")]);
    assert_eq!(twins.assert_same("another constraint"), edited);
    twins.remove_packages();
    assert_eq!(twins.assert_same("fresh clone"), edited);
    twins.edit_lock(|text| text.replace('\n', "\r\n"));
    twins.assert_same("line ends of Windows");
    twins.require(&[("net", ">= 1.0"), ("dns", "")]);
    twins.assert_same("one more");
    twins.edit_lock(|text| format!("{text}\nmodule \"m\" {{\n}}\n"));
    twins.assert_same("a block of a module");
    twins.edit_lock(|_| String::new());
    twins.assert_same("an empty file");
    twins.edit_lock(|text| text.replace("acme/dns", "acme/other"));
    twins.assert_same("another address");
}

#[cfg(unix)]
#[test]
fn lock_file_that_is_a_link() {
    let Some(twins) = RootPair::create() else {
        return;
    };
    twins.require(&[("net", "~> 1.0")]);
    for dir in TWINS {
        let lock = twins.fixture.lock_path(dir);
        std::os::unix::fs::symlink("shared.hcl", lock).expect("the directory is there");
    }
    twins.assert_same("a link to nothing");
    twins.write("shared.hcl", &twins.fixture.lock(TWINS[0]));
    for dir in TWINS {
        let lock = twins.fixture.lock_path(dir);
        std::fs::remove_file(&lock).expect("it was written");
        std::os::unix::fs::symlink("shared.hcl", lock).expect("the directory is there");
    }
    twins.require(&[("net", "~> 1.0"), ("dns", "")]);
    twins.assert_same("a link to a lock file");
    let [theirs, ours] = TWINS.map(|dir| twins.fixture.context.read(&format!("{dir}/shared.hcl")));
    assert_eq!(ours, theirs);
}
