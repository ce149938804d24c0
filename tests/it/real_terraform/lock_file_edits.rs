//! `provender install` and `terraform init` treat a lock file that was edited by hand the same way.

use provender_test_support::exit_code;
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, current_platform, hash_lines,
};

use super::root_pair::{ROOT_DIRS, RootPair};

/// Replaces the list of hashes.
fn with_hashes(text: &str, hashes: &[&str]) -> String {
    let start = text.find("  hashes = [").expect("there are hashes");
    let lines = hash_lines(hashes);
    format!("{}  hashes = [\n{lines}  ]\n}}\n", &text[..start])
}

/// Compares both programs on edited hash lists of one provider, with or without its package installed.
fn assert_edits_agree(is_installed: bool) {
    let Some(roots) = RootPair::create() else {
        return;
    };

    let current = current_platform();
    let h1 = roots.registry.h1("acme/net", "1.2.0", &current);
    let foreign_h1 = roots.registry.h1("acme/net", "1.2.0", FOREIGN_PLATFORMS[0]);
    let zh = roots.registry.zh("acme/net", "1.2.0", &current);
    let foreign_zh = roots.registry.zh("acme/net", "1.2.0", FOREIGN_PLATFORMS[0]);
    let nonsense = "h1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
    let zeros = format!("zh:{}", "0".repeat(64));

    let lists: [(&str, Vec<&str>); 10] = [
        ("unsorted", vec![&zh, &h1]),
        ("twice", vec![&h1, &h1]),
        ("only h1", vec![&h1]),
        ("only zh", vec![&zh]),
        ("several platforms", vec![&h1, &foreign_h1, &zh]),
        ("foreign zh", vec![&foreign_zh, &h1]),
        ("wrong ones too", vec![nonsense, &h1, &zeros]),
        ("right zh and wrong h1", vec![nonsense, &zh]),
        ("escapes", vec![&h1, "zh:$${x}"]),
        ("upper-case zh too", vec![&h1, "zh:ABCDEF"]),
    ];

    for (what, hashes) in &lists {
        roots.require(&[("net", "~> 1.0")]);
        roots.assert_same("anew");
        roots.edit_lock(|text| with_hashes(&text, hashes));
        // Installed packages are kept only if the cache knows them.
        if !is_installed {
            roots.remove_packages();
            roots.clear_cache();
        }

        roots.assert_same(what);

        roots.require(&[("net", ">= 1.2"), ("dns", "")]);
        roots.assert_same(&format!("{what}, then one more"));
        roots.edit_lock(|_| String::new());
    }
}

#[test]
fn edited_hashes_match_terraform_with_installed_packages() {
    assert_edits_agree(true);
}

#[test]
fn edited_hashes_match_terraform_in_a_fresh_clone() {
    assert_edits_agree(false);
}

#[test]
fn wrong_hashes_are_refused_and_stay() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    roots.require(&[("net", "~> 1.0")]);
    roots.assert_same("first");

    let wrong = "h1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
    roots.edit_lock(|text| with_hashes(&text, &[wrong]));
    roots.assert_both_fail("with the package in place", exit_code::VERIFICATION);

    roots.remove_packages();
    roots.assert_both_fail("in a fresh clone", exit_code::VERIFICATION);
}

#[test]
fn comments_and_layout_of_the_lock_file_stay_as_long_as_nothing_changes() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    roots.require(&[("net", "~> 1.0")]);
    roots.assert_same("first");

    roots.edit_lock(|text| {
        format!("# kept by hand\n{}\n\n", text.replace("  version ", "\tversion "))
    });
    let edited = roots.base.lock("ours");
    assert_eq!(roots.assert_same("edited"), edited);

    roots.require(&[("net", ">= 1.0")]);
    assert_eq!(roots.assert_same("another constraint"), edited);

    roots.remove_packages();
    assert_eq!(roots.assert_same("fresh clone"), edited);

    roots.edit_lock(|text| text.replace('\n', "\r\n"));
    roots.assert_same("line ends of Windows");

    // Only `terraform` would drop the comment.
    roots.edit_lock(|text| text.replace("# kept by hand\r\n", ""));
    roots.require(&[("net", ">= 1.0"), ("dns", "")]);
    roots.assert_same("one more");

    roots.edit_lock(|text| format!("{text}\nmodule \"m\" {{\n}}\n"));
    roots.assert_same("a block of a module");

    roots.edit_lock(|_| String::new());
    roots.assert_same("an empty file");

    roots.edit_lock(|text| text.replace("acme/dns", "acme/other"));
    roots.assert_same("another address");
}

#[cfg(unix)]
#[test]
fn symlinked_lock_file_matches_terraform() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    roots.require(&[("net", "~> 1.0")]);
    for dir in ROOT_DIRS {
        let lock = roots.base.lock_path(dir);
        std::os::unix::fs::symlink("shared.hcl", lock).expect("the directory is there");
    }
    roots.assert_same("a link to nothing");

    roots.write("shared.hcl", &roots.base.lock(ROOT_DIRS[0]));
    for dir in ROOT_DIRS {
        let lock = roots.base.lock_path(dir);
        std::fs::remove_file(&lock).expect("it was written");
        std::os::unix::fs::symlink("shared.hcl", lock).expect("the directory is there");
    }

    roots.require(&[("net", "~> 1.0"), ("dns", "")]);
    roots.assert_same("a link to a lock file");

    let [theirs, ours] = ROOT_DIRS.map(|dir| roots.base.context.read(&format!("{dir}/shared.hcl")));
    assert_eq!(ours, theirs);
}
