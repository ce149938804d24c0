//! A configuration changes step by step; `provender install` and `terraform init` keep the same lock file.

use provender_test_support::exit_code;

use super::root_pair::{Requirements, RootPair};

/// Successive states of one configuration, each with a description.
const CONFIGURATIONS: [(&str, &Requirements); 13] = [
    ("first", &[("net", "~> 1.0")]),
    ("another constraint", &[("net", ">= 1.0.0")]),
    ("one more", &[("net", ">= 1.0.0"), ("dns", "2.0.0")]),
    ("another constraint and one more", &[("net", "!= 9.0.0"), ("dns", "2.0.0"), ("tls", "")]),
    ("one less", &[("net", "!= 9.0.0"), ("tls", "")]),
    ("another constraint and one less", &[("tls", "> 1.0.0")]),
    ("other order", &[("tls", "> 1.0.0"), ("net", "1.0.0")]),
    ("no constraints", &[("net", ""), ("tls", "")]),
    ("one for the other", &[("net", ""), ("dns", "")]),
    ("required twice", &[("net", "~> 1.0"), ("net", "!= 1.1.0"), ("dns", "")]),
    ("none", &[]),
    ("again", &[("dns", "")]),
    ("all", &[("net", "< 1.1"), ("dns", ""), ("tls", "~> 3.0.0")]),
];

#[test]
fn lock_file_matches_terraform_with_installed_packages() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    for (what, requirements) in CONFIGURATIONS {
        roots.require(requirements);
        roots.assert_same(what);
    }
}

#[test]
fn lock_file_matches_terraform_in_fresh_clones() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    for (what, requirements) in CONFIGURATIONS {
        roots.require(requirements);
        roots.assert_same(what);
        if !requirements.is_empty() {
            roots.remove_packages();
        }
    }
}

#[test]
fn lock_file_matches_terraform_after_upgrades() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    for (what, requirements) in CONFIGURATIONS {
        roots.require(requirements);
        roots.assert_same_on_upgrade(what);
    }

    roots.require(&[("net", "1.0.0"), ("tls", "3.0.0")]);
    roots.assert_same_on_upgrade("older versions");

    roots.require(&[("net", ""), ("tls", "")]);
    roots.assert_same("what is locked stays");
    roots.assert_same_on_upgrade("newer versions");

    roots.require(&[("net", "1.3.0-beta1"), ("tls", "")]);
    roots.assert_same_on_upgrade("a prerelease");

    roots.require(&[("net", ">= 1.0.0"), ("tls", "")]);
    roots.assert_same_on_upgrade("away from a prerelease");
}

#[test]
fn failures_leave_the_lock_file() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    roots.require(&[("net", "1.0.0")]);
    let lock = roots.assert_same("first");

    let failures: [(&str, i32, &Requirements); 4] = [
        ("only an older version fits", exit_code::DIFFERENCE, &[("net", "< 1.0.0"), ("dns", "")]),
        ("no such provider", exit_code::NOT_FOUND, &[("net", ""), ("none", "")]),
        ("no such version", exit_code::NOT_FOUND, &[("net", ""), ("dns", "> 9.0.0")]),
        ("contradiction", exit_code::NOT_FOUND, &[("net", ""), ("dns", "< 1.0.0, > 1.0.0")]),
    ];
    for (what, code, requirements) in failures {
        roots.require(requirements);
        assert_eq!(roots.assert_both_fail(what, code), lock, "{what}");
    }
}

#[test]
fn constraints_of_kept_entries_are_written_only_where_the_package_was_installed() {
    let Some(roots) = RootPair::create() else {
        return;
    };

    let constraints = |lock: &str| {
        let lines = lock.lines().filter(|line| line.contains("constraints"));
        lines.map(|line| line.trim().to_owned()).collect::<Vec<_>>()
    };

    roots.require(&[("net", "~> 1.0")]);
    roots.assert_same("first");

    roots.require(&[("net", ">= 1.0.0"), ("dns", "")]);
    let lock = roots.assert_same("in place, and the file is written");
    assert_eq!(constraints(&lock), ["constraints = \"~> 1.0\""]);

    roots.remove_packages();
    let lock = roots.assert_same("placed, and the file is not written");
    assert_eq!(constraints(&lock), ["constraints = \"~> 1.0\""]);

    roots.remove_packages();
    roots.require(&[("net", ">= 1.0.0")]);
    let lock = roots.assert_same("placed, and the file is written");
    assert_eq!(constraints(&lock), ["constraints = \">= 1.0.0\""]);
}
