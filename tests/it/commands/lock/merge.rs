//! `lock` resolves the merge conflicts in lock files.

use std::fs;

use insta::assert_snapshot;

use provender_configuration::lockfile::ModuleLock;
use provender_foundation::address::CallKey;
use provender_test_support::fixtures::basic::{Fixture, net_with_versions, run_line};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE, MACOS, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::{locks_version, publish_module_releases};
use provender_test_support::module::{call, versioned_call};
use provender_test_support::registry::paths;
use provender_test_support::repository::{commit_all, git, git_init, try_git};
use provender_test_support::{Fault, Outcome, ProviderSpec, Reply, exit_code};

fn checkout() -> Fixture {
    let fixture = registry_with_remote_module().locking_only_linux();
    fixture.registry.publish(&net_with_versions(["1.0.0", "1.1.0", "1.2.0", "1.3.0"]));
    let releases = ["1.0.0", "1.1.0", "1.2.0", "1.3.0"].map(|version| (version, ""));
    publish_module_releases(&fixture, "far", &releases);
    git_init(&fixture.cx.work_dir());
    fixture
}

/// Locks the provider and the call `far` at `version`, and then allows every 1.x.
fn lock_at(fixture: &Fixture, version: &str) {
    for constraint in [version, "~> 1.0"] {
        constrain(fixture, constraint);
        run_line(fixture, "lock --allow-downgrade").expect_code(0);
    }
}

fn constrain(fixture: &Fixture, constraint: &str) {
    fixture.root([("acme/net", constraint)]);
    fixture.cx.write("far.tf", versioned_call("far", &format!("{HOST}/acme/far/any"), constraint));
}

/// Commits the checkout, and each change on a branch of its own. Then runs git's `command` on `ours`.
fn conflict(fixture: &Fixture, command: &str, ours: impl Fn(), theirs: impl Fn()) {
    let dir = fixture.cx.work_dir();
    commit_all(&dir, "base");
    for (name, change) in [("theirs", &theirs as &dyn Fn()), ("ours", &ours)] {
        git(&dir, &["checkout", "--quiet", "-b", name, "main"]);
        change();
        commit_all(&dir, name);
    }
    assert!(!try_git(&dir, &[command, "theirs"]));
}

/// A checkout in which our side has moved from 1.0.0 to 1.2.0, and theirs to 1.1.0.
fn two_upgrades(command: &str) -> Fixture {
    let fixture = checkout();
    lock_at(&fixture, "1.0.0");
    conflict(&fixture, command, || lock_at(&fixture, "1.2.0"), || lock_at(&fixture, "1.1.0"));
    fixture
}

#[track_caller]
fn assert_locked(fixture: &Fixture, version: &str) {
    assert!(locks_version(fixture, ".", version), "{}", fixture.cx.read(LOCK_FILE));
    assert!(fixture.cx.read(MODULE_LOCK).contains(&format!("version = \"{version}\"")));
    run_line(fixture, "check").expect_code(0);
}

fn texts(fixture: &Fixture) -> [String; 2] {
    [LOCK_FILE, MODULE_LOCK].map(|name| fixture.cx.read(name))
}

/// The words of the first command of `program` in the hints of `outcome`.
fn hinted<'o>(outcome: &'o Outcome, program: &str) -> Vec<&'o str> {
    let (_, rest) = outcome.stderr.split_once(&format!("`{program} ")).unwrap();
    rest.split('`').next().unwrap().split(' ').collect()
}

#[test]
fn newer_version_wins_without_a_request() {
    for command in ["merge", "rebase", "cherry-pick"] {
        let fixture = two_upgrades(command);
        let requests = fixture.registry.requests().len();

        let outcome = run_line(&fixture, "lock").expect_code(0);

        assert_eq!(fixture.registry.requests().len(), requests, "{command}");
        assert_locked(&fixture, "1.2.0");
        insta::allow_duplicates! {
            assert_snapshot!(outcome.stderr, @"
            note: both sides have changed `registry.example.test/acme/net`: 1.2.0 wins over 1.1.0
            note: both sides have changed module `registry.example.test/acme/far/any`: 1.2.0 wins over 1.1.0
            resolved the conflict in `.provender.lock.hcl`
            resolved the conflict in `.terraform.lock.hcl`
            ");
        }
    }
}

#[test]
fn version_that_is_denied_or_does_not_fit_loses() {
    let rules =
        format!("deny \"{HOST}/acme/net@1.2.0\" {{}}\ndeny \"{HOST}/acme/far/any@1.2.0\" {{}}\n");

    for is_denied in [true, false] {
        let fixture = two_upgrades("merge");
        if is_denied {
            fixture.cx.write("provender.hcl", &rules);
        } else {
            constrain(&fixture, "!= 1.2.0");
            let before = texts(&fixture);
            run_line(&fixture, "lock").expect_failure(exit_code::DIFFERENCE, "--allow-downgrade");
            assert_eq!(texts(&fixture), before);
        }

        run_line(&fixture, if is_denied { "lock" } else { "lock --allow-downgrade" })
            .expect_code(0);

        assert_locked(&fixture, "1.1.0");
    }
}

#[test]
fn downgrade_of_one_side_stays() {
    let fixture = checkout();
    lock_at(&fixture, "1.2.0");
    let narrow = || {
        fixture.cx.write("more/main.tf", fixture.cx.read("main.tf").replace("~> 1.0", "< 2.0"));
        fixture.cx.write("more.tf", call("more", "./more"));
        run_line(&fixture, "lock").expect_code(0);
    };
    conflict(&fixture, "merge", narrow, || lock_at(&fixture, "1.0.0"));

    run_line(&fixture, "lock").expect_code(0);

    assert_locked(&fixture, "1.0.0");
}

#[test]
fn version_that_a_side_has_lowered_needs_no_option() {
    let fixture = checkout();
    lock_at(&fixture, "1.1.0");
    conflict(&fixture, "merge", || lock_at(&fixture, "1.2.0"), || lock_at(&fixture, "1.0.0"));
    constrain(&fixture, "< 1.2");

    let outcome = run_line(&fixture, "lock").expect_code(0);

    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    assert_locked(&fixture, "1.0.0");
}

#[test]
fn provider_that_a_side_has_removed_is_not_lowered_unasked() {
    let fixture = checkout();
    lock_at(&fixture, "1.1.0");
    let remove = || {
        fixture.cx.write("main.tf", "");
        run_line(&fixture, "lock").expect_code(0);
    };
    conflict(&fixture, "merge", remove, || lock_at(&fixture, "1.2.0"));
    constrain(&fixture, "< 1.2");

    run_line(&fixture, "lock").expect_failure(exit_code::DIFFERENCE, "--allow-downgrade");
}

/// Our side has renamed the call to `near`, and theirs has moved it to 1.1.0, which it now needs.
fn rename_and_upgrade() -> Fixture {
    let fixture = checkout();
    let rename = |constraint| {
        let source = format!("{HOST}/acme/far/any");
        fixture.cx.write("far.tf", versioned_call("near", &source, constraint));
    };
    let lock_renamed = || {
        rename("~> 1.0");
        run_line(&fixture, "lock").expect_code(0);
    };

    lock_at(&fixture, "1.0.0");
    conflict(&fixture, "merge", lock_renamed, || lock_at(&fixture, "1.1.0"));
    rename("~> 1.1");
    fixture
}

#[test]
fn renamed_call_gets_the_upgrade_of_the_other_side() {
    for line in ["lock".to_owned(), format!("lock {HOST}/acme/net")] {
        let fixture = rename_and_upgrade();

        let outcome = run_line(&fixture, &line).expect_code(0);

        assert!(!outcome.stderr.contains("warning"), "{outcome}");
        assert_locked(&fixture, "1.1.0");
    }
}

/// Writes and locks calls of `acme/far/any`, from pairs of name and constraint.
fn lock_calls(fixture: &Fixture, calls: &[(&str, &str)]) {
    write_calls(fixture, calls);
    run_line(fixture, "lock --allow-downgrade").expect_code(0);
}

fn write_calls(fixture: &Fixture, calls: &[(&str, &str)]) {
    let source = format!("{HOST}/acme/far/any");
    let blocks = calls.iter().map(|(name, constraint)| versioned_call(name, &source, constraint));
    fixture.cx.write("far.tf", blocks.collect::<String>());
}

fn locked_pin(fixture: &Fixture, key: &str) -> String {
    let lock = ModuleLock::parse(&fixture.cx.read(MODULE_LOCK)).unwrap();
    lock.calls[&key.parse::<CallKey>().unwrap()].pin()
}

#[test]
fn change_of_one_side_follows_a_rename_unless_the_new_call_rules_it_out() {
    for (changed, constraint, expected) in
        [("1.2.0", "~> 1.0", "1.2.0"), ("1.0.0", "~> 1.0", "1.0.0"), ("1.2.0", "< 1.2", "1.1.0")]
    {
        for command in ["merge", "rebase"] {
            let fixture = checkout();
            lock_calls(&fixture, &[("far", "1.1.0")]);
            let rename = || lock_calls(&fixture, &[("near", constraint)]);
            conflict(&fixture, command, rename, || lock_calls(&fixture, &[("far", changed)]));
            write_calls(&fixture, &[("near", constraint)]);

            let outcome = run_line(&fixture, "lock").expect_code(0);

            assert_eq!(locked_pin(&fixture, "near"), expected, "{outcome}");
            assert_eq!(outcome.stderr.contains("is ruled out"), expected != changed, "{outcome}");
        }
    }
}

#[test]
fn moved_branch_follows_the_rename_of_the_module_that_calls_it() {
    let modules = git_checkout();
    let fixture = &modules.base;
    let net = modules.repository("net");
    net.commit([("main.tf", "# base")], "base");
    let source = net.source("?ref=main");
    fixture.cx.write("parent/main.tf", call("one", &source) + &call("two", &source));
    let lock = |name: &str, line: &str| {
        fixture.cx.write("main.tf", call(name, "./parent"));
        run_line(fixture, line).expect_code(0);
    };
    lock("old", "lock");
    let newest = net.commit([("main.tf", "# newer")], "tip");

    conflict(fixture, "merge", || lock("new", "lock"), || lock("old", "lock --upgrade"));
    lock("new", "lock");

    for key in ["new.one", "new.two"] {
        assert!(newest.starts_with(&locked_pin(fixture, key)), "{key}");
    }
}

#[test]
fn version_is_printed_if_a_rename_cannot_be_told() {
    let fixture = checkout();
    lock_calls(&fixture, &[("a", "1.0.0"), ("b", "1.0.0")]);
    let rename = || lock_calls(&fixture, &[("c", "~> 1.0")]);
    conflict(&fixture, "merge", rename, || lock_calls(&fixture, &[("a", "1.1.0"), ("b", "1.0.0")]));
    write_calls(&fixture, &[("c", "~> 1.0")]);

    let outcome = run_line(&fixture, "lock").expect_code(0);

    assert_eq!(locked_pin(&fixture, "c"), "1.0.0");
    assert_snapshot!(outcome.stderr.lines().find(|line| line.starts_with("note")).unwrap(), @"note: a side has locked module `registry.example.test/acme/far/any` at 1.1.0 for the call `a`, which is gone; the new call `c` has 1.0.0");
}

#[test]
fn side_with_a_repeated_entry_is_read() {
    for (repeated, other, expected) in [("1.2.0", "1.1.0", "1.2.0"), ("1.1.0", "1.3.0", "1.3.0")] {
        let fixture = checkout();
        lock_at(&fixture, repeated);
        let added = texts(&fixture);
        lock_at(&fixture, "1.0.0");
        let repeat = || {
            for (name, text) in [LOCK_FILE, MODULE_LOCK].into_iter().zip(&added) {
                // The comment makes git see a conflict in the line that the other side changes.
                fixture
                    .cx
                    .write(name, fixture.cx.read(name).replace("\"1.0.0\"", "\"1.0.0\" # ours"));
                repeat_entries(&fixture, name, text);
            }
        };
        conflict(&fixture, "merge", repeat, || lock_at(&fixture, other));

        run_line(&fixture, "lock").expect_code(0);

        assert_locked(&fixture, expected);
    }
}

#[test]
fn failed_run_leaves_both_sides_for_the_next() {
    let fixture = rename_and_upgrade();
    let before = texts(&fixture);

    run_line(&fixture, "lock --offline --cache-dir ../empty").expect_code(exit_code::NOT_FOUND);
    fixture.registry.intercept(|_| Some(Reply::status(403)));
    assert_ne!(run_line(&fixture, "lock --no-cache").code, 0);
    fixture.registry.intercept(|_| None);
    let unknown =
        fixture.cx.write("more.tf", "variable \"a\" {}\nmodule \"b\" { source = var.a }\n");
    assert_ne!(run_line(&fixture, "lock").code, 0);
    assert_eq!(texts(&fixture), before);

    fs::remove_file(unknown).unwrap();
    run_line(&fixture, "lock").expect_code(0);
    assert_locked(&fixture, "1.1.0");
}

#[test]
fn denial_and_contradiction_leave_files_that_upgrade_can_read() {
    let denial = ("provender.hcl", format!("deny \"{HOST}/acme/net@< 1.3\" {{}}\n"));
    let contradiction = ("more.tf", call("more", "./more"));

    for (name, text) in [denial, contradiction] {
        let fixture = rename_and_upgrade();
        fixture.root_in("more", [("acme/net", "~> 2.0")]);
        fixture.cx.write(name, text);

        run_line(&fixture, "lock").expect_failure(exit_code::NOT_FOUND, "resolved the conflict");

        assert!(fixture.cx.read(MODULE_LOCK).contains("module \"near\" {} # 1.1.0\n"), "{name}");
        if name == "provender.hcl" {
            run_line(&fixture, "upgrade --denied").expect_code(0);
            assert!(locks_version(&fixture, ".", "1.3.0"));
        }
    }
}

#[test]
fn denial_leaves_the_conflict_if_another_error_needs_both_sides() {
    let fixture = rename_and_upgrade();
    let before = texts(&fixture);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net\" {{}}\n"));

    run_line(&fixture, "lock --offline --cache-dir ../empty").expect_code(exit_code::NOT_FOUND);

    assert_eq!(texts(&fixture), before);
}

#[test]
fn merge_that_is_aborted_during_the_run_stays_aborted() {
    let fixture = two_upgrades("merge");
    let archive = paths::archive("acme/net", "1.2.0", MACOS);
    fixture.registry.fault(&archive, Fault::StallBeforeHead);
    let process = fixture.cx.spawn(["lock", "--no-cache", "--platform", MACOS]);
    fixture.registry.wait_for(&archive, 1);

    git(&fixture.cx.work_dir(), &["merge", "--abort"]);
    let before = texts(&fixture);
    fixture.registry.resume_stalled();

    process.wait().expect_failure(exit_code::LOCAL, "another process has changed");
    assert_eq!(texts(&fixture), before);
}

#[test]
fn platforms_of_both_sides_are_kept_or_the_run_fails() {
    let platforms = [LINUX, MACOS, "netbsd_arm"];
    let net = ProviderSpec::new("acme/net").platforms(platforms);
    let fixture = Fixture::with_providers([net.version("1.0.0").version("1.1.0")]);
    git_init(&fixture.cx.work_dir());
    let lock = |version: &str, platform: &str| {
        fixture.root([("acme/net", version)]);
        run_line(&fixture, &format!("lock --platform {platform}")).expect_code(0);
    };
    lock("1.0.0", LINUX);
    conflict(&fixture, "merge", || lock("1.0.0", platforms[1]), || lock("1.1.0", platforms[2]));
    let before = fixture.cx.read(LOCK_FILE);

    run_line(&fixture, "lock --offline --cache-dir ../empty")
        .expect_failure(exit_code::NOT_FOUND, "cannot find the platforms");
    assert_eq!(fixture.cx.read(LOCK_FILE), before);

    run_line(&fixture, &format!("lock --platform {LINUX}")).expect_code(0);
    run_line(&fixture, &format!("lock --check --platform {}", platforms.join(","))).expect_code(0);
}

/// Appends the blocks of the `other` text to the lock file `name`.
fn repeat_entries(fixture: &Fixture, name: &str, other: &str) {
    let start = other.find("\np").unwrap();
    fixture.cx.write(name, fixture.cx.read(name) + &other[start..]);
}

#[test]
fn repeated_entry_is_a_conflict_that_only_lock_resolves() {
    for (constraint, line, expected) in
        [("~> 1.0", "lock", "1.2.0"), ("< 1.2", "lock --allow-downgrade", "1.0.0")]
    {
        let fixture = checkout();
        lock_at(&fixture, "1.2.0");
        let newer = texts(&fixture);
        lock_at(&fixture, "1.0.0");
        constrain(&fixture, constraint);

        for (name, text) in [LOCK_FILE, MODULE_LOCK].into_iter().zip(&newer) {
            repeat_entries(&fixture, name, text);
            for line in ["install", "check", "upgrade", "lock --check"] {
                run_line(&fixture, line).expect_failure(exit_code::LOCAL, "`provender lock");
            }
        }
        run_line(&fixture, line).expect_code(0);

        assert_locked(&fixture, expected);
    }
}

#[test]
fn repeated_provider_brings_in_only_published_hashes() {
    let fixture = checkout();
    lock_at(&fixture, "1.0.0");
    let honest = fixture.cx.read(LOCK_FILE);
    let h1 = |platform| fixture.registry.h1("acme/net", "1.0.0", platform);
    let forged = format!("h1:{}A=", "a".repeat(42));

    for (hash, code) in [(forged, exit_code::VERIFICATION), (h1(MACOS), 0)] {
        fixture.cx.write(LOCK_FILE, &honest);
        repeat_entries(&fixture, LOCK_FILE, &honest.replace(&h1(LINUX), &hash));

        run_line(&fixture, "lock").expect_code(code);

        let blocks = fixture.cx.read(LOCK_FILE).matches("provider \"").count();
        assert_eq!(blocks, if code == 0 { 1 } else { 2 });
    }
    run_line(&fixture, &format!("lock --check --platform {LINUX},{MACOS}")).expect_code(0);
}

#[test]
fn side_beyond_the_size_limit_is_refused_before_anything_is_written() {
    let fixture = checkout();
    lock_at(&fixture, "1.0.0");
    let inflate = || {
        lock_at(&fixture, "1.1.0");
        fixture.cx.write(LOCK_FILE, fixture.cx.read(LOCK_FILE) + &"# padding\n".repeat(300_000));
    };
    conflict(&fixture, "merge", || lock_at(&fixture, "1.2.0"), inflate);
    fixture.cx.write(LOCK_FILE, fixture.cx.read(LOCK_FILE).replace("# padding\n", ""));
    let before = texts(&fixture);

    run_line(&fixture, "lock").expect_failure(exit_code::LOCAL, "larger than 2 MiB");

    assert_eq!(texts(&fixture), before);
}

#[test]
fn units_and_symlinks_keep_sharing_a_resolved_file() {
    for roots in ["--root unit --root .", "--root unit", "--root link --root ."] {
        let fixture = two_upgrades("merge");
        fixture.cx.write("unit/terragrunt.hcl", "terraform {\n  source = \"..\"\n}\n");
        let mut expected = None;
        if roots.contains("link") && cfg!(unix) {
            let link = fixture.cx.work_dir().join("link").join(LOCK_FILE);
            fixture.root_in("link", [("acme/net", "~> 1.0")]);
            provender_test_support::symlink(format!("../{LOCK_FILE}"), &link).unwrap();
            expected = Some(link);
        } else if roots.contains("link") {
            continue;
        }

        let outcome = run_line(&fixture, &format!("lock --tool terraform {roots}")).expect_code(0);

        assert!(outcome.stdout.contains("wrote .terraform.lock.hcl"), "{outcome}");
        assert!(expected.is_none_or(|link| link.is_symlink()));
        assert_eq!(fixture.names("unit"), ["terragrunt.hcl"], "{roots}");
        assert_locked(&fixture, "1.2.0");
    }
}

#[test]
fn licence_and_added_platform_survive_a_conflict_at_the_top_of_the_file() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net")
        .platforms([LINUX, MACOS])
        .version("1.0.0")
        .version("1.1.0")]);
    git_init(&fixture.cx.work_dir());
    let lock = |version: &str, platforms: &str| {
        for constraint in [version, "~> 1.0"] {
            fixture.root([("acme/net", constraint)]);
            run_line(&fixture, &format!("lock --platform {platforms}")).expect_code(0);
        }
    };
    lock("1.0.0", LINUX);
    fixture.cx.write(LOCK_FILE, format!("# Licence\n{}", fixture.cx.read(LOCK_FILE)));
    conflict(&fixture, "merge", || lock("1.0.0", MACOS), || lock("1.1.0", LINUX));
    let text = fixture.cx.read(LOCK_FILE).replacen("provider \"", "<<<<<<< HEAD\nprovider \"", 1);
    fixture.cx.write(LOCK_FILE, text);

    run_line(&fixture, &format!("lock --platform {LINUX}")).expect_code(0);

    assert!(fixture.cx.read(LOCK_FILE).starts_with("# Licence\n"));
    assert!(locks_version(&fixture, ".", "1.1.0"));
    run_line(&fixture, &format!("lock --check --platform {LINUX},{MACOS}")).expect_code(0);
}

#[test]
fn only_lock_changes_a_conflicted_file() {
    let fixture = two_upgrades("merge");
    let before = fixture.cx.read(LOCK_FILE);

    for line in ["lock --check", "install", "check", "upgrade", "outdated", "tree", "list", "diff"]
    {
        let outcome = run_line(&fixture, line).expect_code(exit_code::LOCAL);
        assert!(outcome.to_string().contains("`provender lock"), "{line}: {outcome}");
    }
    let check = run_line(&fixture, "check");
    assert_eq!(check.to_string().matches("unresolved merge conflict").count(), 1, "{check}");
    let preview = run_line(&fixture, "lock --dry-run").expect_code(0);

    assert!(preview.stderr.contains("would resolve"), "{preview}");
    assert_eq!(fixture.cx.read(LOCK_FILE), before);
}

#[test]
fn conflict_in_the_configuration_comes_first() {
    let fixture = two_upgrades("merge");
    fixture.cx.write("more.tf", "<<<<<<< HEAD\n=======\n>>>>>>> theirs\n");

    run_line(&fixture, "lock").expect_failure(exit_code::LOCAL, "more.tf");

    assert!(fixture.cx.read(LOCK_FILE).contains("<<<<<<<"));
}

#[test]
fn file_that_is_resolved_by_hand_stays() {
    let fixture = two_upgrades("merge");
    git(&fixture.cx.work_dir(), &["checkout", "--theirs", LOCK_FILE, MODULE_LOCK]);

    run_line(&fixture, "lock").expect_code(0);

    assert_locked(&fixture, "1.1.0");
}

#[test]
fn remedy_works_if_the_markers_are_added_or_committed() {
    for is_committed in [false, true] {
        let fixture = two_upgrades("merge");
        let dir = fixture.cx.work_dir();
        git(&dir, &["add", "."]);
        if is_committed {
            commit_all(&dir, "markers");
        }

        let outcome = run_line(&fixture, "lock").expect_code(exit_code::LOCAL);
        git(&dir, &hinted(&outcome, "git"));
        run_line(&fixture, "lock").expect_code(0);

        assert_locked(&fixture, "1.2.0");
    }
}

fn git_checkout() -> ModuleFixture {
    let modules = ModuleFixture::new();
    git_init(&modules.base.cx.work_dir());
    modules
}

fn relock(modules: &ModuleFixture, name: &str, source: &str) {
    modules.base.cx.write(&format!("{name}.tf"), call(name, source));
    run_line(&modules.base, &format!("lock --no-cache --upgrade module.{name}")).expect_code(0);
}

#[test]
fn descendant_wins_and_unrelated_commits_are_an_error() {
    for is_rewritten in [false, true] {
        let modules = git_checkout();
        let net = modules.repository("net");
        let source = net.source("?ref=main");
        let first = net.commit([("main.tf", "# base")], "base");
        relock(&modules, "net", &source);

        let advance = |text: &str| {
            if is_rewritten {
                git(&net.work, &["reset", "--hard", &first]);
            }
            net.commit([("main.tf", text)], "tip");
            relock(&modules, "net", &source);
        };
        // In a rebase, the newer commit is on their side.
        conflict(&modules.base, "rebase", || advance("# newer"), || advance("# older"));

        let outcome = run_line(&modules.base, "lock");
        if is_rewritten {
            let outcome = outcome.expect_failure(exit_code::VERIFICATION, "neither commit");
            modules.base.cx.run(hinted(&outcome, "provender")).expect_code(0);
        }

        let newest = git(&net.work, &["rev-parse", "HEAD"]);
        assert!(modules.base.cx.read(MODULE_LOCK).contains(&newest));
    }
}

#[test]
fn two_contents_of_a_release_are_an_error_in_any_calls() {
    let modules = git_checkout();
    let net = modules.repository("net");
    modules.base.cx.write("main.tf", "");
    let add = |name: &str| {
        net.commit([("main.tf", &format!("# {name}"))], "v1.0.0");
        relock(&modules, name, &net.source("?ref=v1.0.0"));
    };
    conflict(&modules.base, "merge", || add("a"), || add("b"));

    let outcome = run_line(&modules.base, "lock").expect_code(exit_code::VERIFICATION);

    for revision in ["HEAD", "HEAD~1"] {
        assert!(outcome.stderr.contains(&git(&net.work, &["rev-parse", revision])), "{outcome}");
    }
    modules.base.cx.run(hinted(&outcome, "provender")).expect_code(0);
    run_line(&modules.base, "check").expect_code(0);
}

#[test]
fn tag_that_has_moved_keeps_the_commit_of_its_side() {
    let modules = git_checkout();
    let [net, dns] = ["net", "dns"].map(|name| modules.repository(name));
    let [reviewed, _] = [&net, &dns].map(|module| module.commit([("main.tf", "")], "v1.0.0"));
    modules.base.cx.write("main.tf", "");
    conflict(
        &modules.base,
        "merge",
        || relock(&modules, "net", &net.source("?ref=v1.0.0")),
        || relock(&modules, "dns", &dns.source("?ref=v1.0.0")),
    );
    net.commit([("main.tf", "# other code")], "v1.0.0");

    let outcome = run_line(&modules.base, "lock").expect_code(0);

    assert!(outcome.stderr.contains("warning: module `net`"), "{outcome}");
    assert!(modules.base.cx.read(MODULE_LOCK).contains(&reviewed));
    run_line(&modules.base, "check").expect_code(exit_code::VERIFICATION);
}

#[test]
fn call_that_is_added_beside_an_upgrade_keeps_its_commit() {
    // The second tag has the commit that the branch had when it was locked.
    for (old, new) in [("v1.0.0", "v1.1.0"), ("main", "v1.1.0")] {
        let modules = git_checkout();
        let net = modules.repository("net");
        let first = net.commit([("main.tf", "# first")], "v1.0.0");
        let second = net.commit([("main.tf", "# second")], "v1.1.0");
        let lock =
            |name, reference| relock(&modules, name, &net.source(&format!("?ref={reference}")));
        lock("east", old);
        conflict(&modules.base, "merge", || lock("east", new), || lock("west", old));
        net.commit([("main.tf", "# other code")], "v1.0.0");

        run_line(&modules.base, "lock --no-cache").expect_code(0);

        let commit = if old == "main" { &second[..7] } else { &first[..7] };
        let line = format!("module \"west\" {{}} # {commit} ({old})\n");
        assert!(modules.base.cx.read(MODULE_LOCK).contains(&line), "{old}");
    }
}

#[test]
fn note_names_both_tags() {
    let modules = git_checkout();
    let net = modules.repository("net");
    for tag in ["v1.0.0", "v1.1.0", "v1.2.0"] {
        net.commit([("main.tf", &format!("# {tag}"))], tag);
    }
    let lock = |tag| relock(&modules, "net", &net.source(&format!("?ref={tag}")));
    lock("v1.0.0");
    conflict(&modules.base, "merge", || lock("v1.1.0"), || lock("v1.2.0"));
    git(&modules.base.cx.work_dir(), &["checkout", "--theirs", "net.tf"]);

    let outcome = run_line(&modules.base, "lock").expect_code(0);

    assert!(outcome.stderr.contains("/net`: v1.2.0 wins over v1.1.0"), "{outcome}");
}
