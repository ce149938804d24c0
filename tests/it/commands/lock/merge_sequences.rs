//! Two branches edit, lock and upgrade at random, and git merges them.

use std::collections::BTreeMap;
use std::fs;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use provender_configuration::lockfile::{ModuleLock, ProviderLocks};
use provender_foundation::address::Tool;
use provender_test_support::fixtures::basic::{
    Fixture, net_with_versions, required_providers, run_line,
};
use provender_test_support::fixtures::names::{HOST, LOCK_FILE, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::module::versioned_call;
use provender_test_support::repository::{commit_all, git, git_init, try_git};

const VERSIONS: [&str; 4] = ["1.0.0", "1.1.0", "1.2.0", "1.3.0"];
const BASE_CALLS: [&str; 3] = ["b", "d", "f"];

/// The version of each provider and each call.
fn versions(fixture: &Fixture) -> BTreeMap<String, String> {
    let providers = ProviderLocks::parse(&fixture.cx.read(LOCK_FILE), Tool::Terraform).unwrap();
    let modules = ModuleLock::parse(&fixture.cx.read(MODULE_LOCK)).unwrap();

    let providers = providers.providers.into_iter();
    let providers = providers.map(|(addr, lock)| (addr.to_string(), lock.version.to_string()));
    let calls = modules.calls.into_iter().map(|(key, entry)| (key.to_string(), entry.pin()));
    providers.chain(calls).collect()
}

/// Locks the file `name` with `version`, and then allows every 1.x, so that only lock files differ.
fn pin(fixture: &Fixture, name: &str, version: &str) {
    for constraint in [version, "~> 1.0"] {
        let text = match name {
            "net" => required_providers([("acme/net", constraint)]),
            call => versioned_call(call, &format!("{HOST}/acme/far/any"), constraint),
        };
        fixture.cx.write(&format!("{name}.tf"), text);
        run_line(fixture, "lock --allow-downgrade").expect_code(0);
    }
}

fn change(fixture: &Fixture, random: &mut StdRng) {
    let existing = *BASE_CALLS.choose(random).unwrap();
    let new = *["a", "c", "e", "g"].choose(random).unwrap();
    let version = VERSIONS.choose(random).unwrap();
    let path = fixture.cx.work_dir().join(format!("{existing}.tf"));

    match random.random_range(0..5) {
        0 => pin(fixture, "net", version),
        1 => pin(fixture, new, version),
        2 if path.exists() => pin(fixture, existing, version),
        3 if path.exists() => {
            run_line(fixture, &format!("lock --upgrade module.{existing}")).expect_code(0);
        }
        _ => {
            // A rename, or a removal.
            let _is_gone = fs::remove_file(path);
            if random.random_bool(0.7) {
                let call = versioned_call(new, &format!("{HOST}/acme/far/any"), "~> 1.0");
                fixture.cx.write(&format!("{new}.tf"), call);
            }
            run_line(fixture, "lock").expect_code(0);
        }
    }
}

#[test]
fn each_entry_after_a_merge_is_one_that_a_branch_had() {
    let fixture = registry_with_remote_module().locking_only_linux();
    fixture.registry.publish(&net_with_versions(VERSIONS));
    let needs_net = ["1.0", "1.0", "0.9", "0.8"].map(|minimum| format!(">= {minimum}"));
    let texts = needs_net.each_ref().map(|text| required_providers([("acme/net", text)]));
    let releases: Vec<_> = VERSIONS.into_iter().zip(texts.iter().map(String::as_str)).collect();
    publish_module_releases(&fixture, "far", &releases);

    // No step moves `z`, so a package never moves as a whole, which takes a new call with it.
    let dir = fixture.cx.work_dir();
    git_init(&dir);
    for name in ["net", "z"].into_iter().chain(BASE_CALLS) {
        pin(&fixture, name, "1.1.0");
    }
    commit_all(&dir, "base");

    let mut conflicts = 0;
    for seed in 0..12 {
        let mut random = StdRng::seed_from_u64(seed);
        let sides = ["theirs", "ours"].map(|name| {
            git(&dir, &["checkout", "--quiet", "-B", name, "main"]);
            for _ in 0..2 {
                change(&fixture, &mut random);
            }
            git(&dir, &["add", "."]);
            git(&dir, &["commit", "--quiet", "--allow-empty", "-m", name]);
            versions(&fixture)
        });

        let is_clean = try_git(&dir, &["merge", "--no-edit", "-Xno-renames", "theirs"]);
        conflicts += usize::from(!is_clean);
        if !is_clean || run_line(&fixture, "check").code != 0 {
            run_line(&fixture, "lock").expect_code(0);
            run_line(&fixture, "check").expect_code(0);
        }

        for (name, version) in versions(&fixture) {
            let is_known = sides.iter().any(|side| side.get(&name) == Some(&version));
            assert!(is_known, "seed {seed}: `{name}` is at {version}, after {sides:?}");
        }
        git(&dir, &["reset", "--quiet", "--hard"]);
    }
    assert!(conflicts >= 3, "{conflicts}");
}
