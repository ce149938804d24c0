//! `mirror --root` with a module lock: the mirrored packages must match the lock.

use std::fs;

use provender_configuration::lockfile::ModuleLock;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{
    app_address, mirror_dir, registry_with_app_module, repository_catalog, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::{Outcome, Reply, TestServer, exit_code, server, tree};

const CHANGED: &str = "has changed since it was locked\n  ";

/// Writes a root module to `root`, and locks its modules.
fn locked(fixture: &Fixture, text: &str) {
    fixture.cx.write("root/main.tf", text);
    let lock = ["-C", "root", "lock", "--modules-only"];
    fixture.cx.run(lock).expect_code(0);
}

fn mirror(fixture: &Fixture, more: &[&str]) -> Outcome {
    let usual = ["mirror", "--no-cache", "--root", "root", "--to", "mirror"];
    let allowed = ["--allow-host", "localhost"];
    fixture.cx.run(usual.iter().chain(&allowed).chain(more))
}

/// The module packages and module index files in the mirror.
fn modules(fixture: &Fixture) -> Vec<String> {
    let mut names = tree::names(&mirror_dir(fixture));
    names.retain(|name| {
        !name.ends_with('/')
            && ["modules", "git", "archives"].iter().any(|prefix| name.starts_with(prefix))
    });
    names
}

/// Replaces the package of `acme/base/any` 1.1.0.
fn replace(fixture: &Fixture, content: &str) {
    fixture.registry.route(
        "/v1/modules/acme/base/any/1.1.0/module.zip",
        Reply::body(zip(&[archive_file("main.tf", content)])),
    );
}

#[test]
fn a_registrys_package_that_was_replaced_is_refused_and_the_rest_is_mirrored() {
    let fixture = registry_with_app_module();
    locked(&fixture, &call("app", &app_address()));
    replace(&fixture, "# evil");

    let outcome = mirror(&fixture, &[]).expect_code(exit_code::VERIFICATION);
    let base = format!("`{HOST}/acme/base/any`");
    for message in [
        "error: cannot mirror module `app.base` (<package>/main.tf:1)".to_owned(),
        format!("{base} 1.1.0 {CHANGED}got archive `sha256:"),
        "got hash `h1:".to_owned(),
        "hint: ask the publisher why it changed".to_owned(),
    ] {
        assert!(outcome.stderr.contains(&message), "{message}\n{outcome}");
    }
    assert!(outcome.stdout.starts_with("mirrored 1 module, "), "{outcome}");

    let names = modules(&fixture);
    assert!(names.iter().any(|name| name.contains("acme/app/")), "{names:?}");
    assert!(!names.iter().any(|name| name.contains("acme/base/")), "{names:?}");

    // Without the module lock, the replacement cannot be detected.
    fs::remove_file(fixture.cx.work_dir().join("root").join(MODULE_LOCK)).unwrap();
    mirror(&fixture, &[]).expect_code(0);
    assert!(modules(&fixture).iter().any(|name| name.contains("acme/base/")));
}

#[test]
fn already_mirrored_module_is_compared_with_the_lock() {
    let fixture = registry_with_app_module();
    fixture.mirror([&app_address()]).expect_code(0);
    replace(&fixture, "# new");
    locked(&fixture, &call("app", &app_address()));

    for more in [&["--dry-run"][..], &[]] {
        let outcome = mirror(&fixture, more).expect_code(exit_code::VERIFICATION);
        let message = format!("`{HOST}/acme/base/any` 1.1.0 {CHANGED}");
        assert!(outcome.stderr.contains(&message), "{outcome}");
    }

    // A lock that matches the mirrored packages is accepted.
    fixture.cx.write("root/main.tf", call("app", &app_address()));
    let fixture = registry_with_app_module();
    locked(&fixture, &call("app", &app_address()));
    mirror(&fixture, &[]).expect_code(0);
    let outcome = mirror(&fixture, &[]).expect_code(0);
    assert!(outcome.stdout.contains(" and 2 modules"), "{outcome}");
}

#[test]
fn hints_for_an_old_copy_replace_it_and_never_lock_it() {
    let fixture = registry_with_app_module();
    fixture.mirror([&app_address()]).expect_code(0);
    replace(&fixture, "# new");
    locked(&fixture, &call("app", &app_address()));
    let install =
        || run_line(&fixture, "-C root install --no-cache --modules-only --mirror ../mirror");

    for outcome in [mirror(&fixture, &[]), install()] {
        let outcome = outcome.expect_failure(exit_code::VERIFICATION, "`mirror --replace`");
        let relock = outcome.stderr.lines().find(|line| line.contains("provender lock")).unwrap();
        assert!(relock.contains(" --no-mirror`") && !relock.contains(" --mirror"), "{outcome}");
    }

    mirror(&fixture, &["--replace"]).expect_code(0);
    install().expect_code(0);
}

#[test]
#[cfg(unix)]
fn proxy_that_loses_a_symlink_is_not_taken_for_the_publisher() {
    use provender_test_support::fixtures::module_mirror::{commit_changes, locate};

    let fixture = registry_with_app_module();
    let repository = tagged_repository(&fixture, "base", &[("main.tf", "# base")]);
    let dir = fixture.cx.path("base");
    std::os::unix::fs::symlink("main.tf", dir.join("link")).unwrap();
    commit_changes(&dir);
    git(&dir, &["archive", "--output=../base.tar.gz", "HEAD"]);
    let archive = fs::read(fixture.cx.path("base.tar.gz")).unwrap();
    fixture.registry.route("/base.tar.gz", Reply::body(archive));

    for (laptop, ci) in [(&*repository, "/base.tar.gz"), ("/base.tar.gz", &*repository)] {
        locate(&fixture, "acme/base/any", "1.1.0", laptop);
        locked(&fixture, &call("base", &format!("{HOST}/acme/base/any")));
        locate(&fixture, "acme/base/any", "1.1.0", ci);

        let outcome = run_line(&fixture, "-C root install --no-cache --modules-only")
            .expect_failure(exit_code::VERIFICATION, "loses its symlinks");
        for blame in ["publisher", "has changed", "--upgrade"] {
            assert!(!outcome.stderr.contains(blame), "{outcome}");
        }
        tree::remove_path(&fixture.cx.work_dir().join("root"));
    }
}

#[test]
fn nested_call_is_compared_with_its_own_lock_entry() {
    let fixture = registry_with_app_module();
    // `base` and `app.base` call the same package, but `app.base` is locked to another hash.
    let base = format!("{HOST}/acme/base/any");
    locked(&fixture, &(call("app", &app_address()) + &call("base", &base)));

    let path = format!("root/{MODULE_LOCK}");
    let mut lock = ModuleLock::parse(&fixture.cx.read(&path)).unwrap();
    let hash = &mut lock.calls.get_mut("app.base").unwrap().hash;
    hash.visible = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=".parse().unwrap();
    hash.all = hash.visible.clone();
    fixture.cx.write(&path, lock.render());

    let outcome = mirror(&fixture, &[]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("cannot mirror module `app.base`"), "{outcome}");
}

#[test]
fn a_tag_that_moved_before_it_was_mirrored_leaves_no_repository() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    let dir = fixture.cx.path("net");
    git(&dir, &["tag", "v1.0.0", "v1"]);
    locked(&fixture, &call("net", &format!("{url}?ref=v1.0.0")));

    let mut commits = Vec::new();
    let mut commit = |arguments: &[&str]| {
        git(&dir, &["commit", "--quiet", "--allow-empty", "-m", "x"]);
        git(&dir, arguments);
        let head = fs::read_to_string(dir.join(".git/refs/heads/main")).unwrap();
        commits.push(head.trim().to_owned());
    };
    commit(&["tag", "--force", "v1.0.0"]);

    let outcome = mirror(&fixture, &[]).expect_code(exit_code::VERIFICATION);
    let message = format!("{CHANGED}got commit `{}`\n  expected commit `", commits[0]);
    assert!(outcome.stderr.contains(&message), "{outcome}");
    assert_eq!(modules(&fixture), [""; 0]);

    git(&dir, &["tag", "--force", "v1.0.0", "v1.0.0~1"]);
    mirror(&fixture, &[]).expect_code(0);
}

#[test]
fn check_fails_once_an_unlocked_branch_has_moved() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    fixture.cx.write("root/main.tf", call("net", &format!("{url}?ref=main")));
    mirror(&fixture, &[]).expect_code(0);

    git(&fixture.cx.path("net"), &["commit", "--quiet", "--allow-empty", "-m", "x"]);
    mirror(&fixture, &["--check"]).expect_failure(exit_code::DIFFERENCE, "it lacks packages");

    mirror(&fixture, &[]).expect_code(0);
    mirror(&fixture, &["--check"]).expect_code(0);
}

#[test]
fn locked_branch_is_fetched_again_only_for_a_new_commit() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    let dir = fixture.cx.path("net");
    locked(&fixture, &call("net", &format!("{url}?ref=main")));
    mirror(&fixture, &[]).expect_code(0);

    let refs = || repository_catalog(&fixture, "/net").unwrap()["refs"].clone();
    let before = refs();
    git(&dir, &["commit", "--quiet", "--allow-empty", "-m", "x"]);

    // The mirror already has the locked commit.
    mirror(&fixture, &[]).expect_code(0);
    assert_eq!(refs(), before);
    mirror(&fixture, &["--dry-run"]).expect_code(0);

    fixture.cx.run(["-C", "root", "lock", "--modules-only", "--upgrade"]).expect_code(0);
    let outcome = mirror(&fixture, &["--dry-run"]).expect_code(0);
    assert!(outcome.stdout.contains("would"), "{outcome}");
    mirror(&fixture, &[]).expect_code(0);
    assert_ne!(refs(), before);

    git(&dir, &["commit", "--quiet", "--allow-empty", "-m", "y"]);
    mirror(&fixture, &["--check"]).expect_code(0);
}

#[test]
fn an_archive_that_was_replaced_leaves_neither_page_nor_archive() {
    let fixture = registry_with_app_module();
    let server = TestServer::builder().transport(server::Transport::Plain).start();
    let page = server.url("/page");
    let good = zip(&[archive_file("sub/in/main.tf", ""), archive_file("main.tf", "")]);
    server.route("/files/mod.zip", Reply::body(good.clone()));
    let header = format!("{}//sub", server.url("/files/mod.zip"));
    server.route("/page", Reply::status(204).header("X-Terraform-Get", &header));

    locked(&fixture, &call("page", &format!("{page}//in")));
    let evil = zip(&[archive_file("sub/in/main.tf", "# evil")]);
    server.route("/files/mod.zip", Reply::body(evil));

    let outcome = mirror(&fixture, &[]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains(CHANGED), "{outcome}");
    assert_eq!(modules(&fixture), [""; 0]);

    server.route("/files/mod.zip", Reply::body(good));
    mirror(&fixture, &[]).expect_code(0);
    assert_ne!(modules(&fixture), [""; 0]);
    mirror(&fixture, &[]).expect_code(0);

    // A mismatch with the lock is also reported for an archive that is already mirrored.
    let lock = fixture.cx.read(&format!("root/{MODULE_LOCK}"));
    let hash = lock.split("h1:").nth(1).unwrap()[..43].to_owned();
    let other = lock.replace(&hash, &"A".repeat(43));
    fixture.cx.write(&format!("root/{MODULE_LOCK}"), other);
    mirror(&fixture, &["--dry-run"])
        .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
}

#[test]
fn verify_names_locked_modules_that_the_mirror_does_not_have() {
    let fixture = registry_with_app_module();
    locked(&fixture, &call("app", &app_address()));
    fixture.cx.run(["-C", "root", "lock"]).expect_code(0);
    mirror(&fixture, &[]).expect_code(0);

    let verify = ["mirror", "verify", "--root", "root", "--mirror", "mirror"];
    fixture.cx.run(verify).expect_code(0);

    fs::remove_dir_all(mirror_dir(&fixture).join(format!("modules/{HOST}/acme/base"))).unwrap();
    fs::remove_dir_all(mirror_dir(&fixture).join(format!("catalogs/modules/{HOST}/acme/base")))
        .unwrap();
    let outcome = fixture.cx.run(verify).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stdout.contains("app.base"), "{outcome}");
}

#[test]
fn verify_names_a_mirrored_module_that_differs_from_the_lock() {
    let fixture = registry_with_app_module();
    fixture.mirror([&app_address()]).expect_code(0);
    replace(&fixture, "# new");
    locked(&fixture, &call("app", &app_address()));

    let verify = ["mirror", "verify", "--root", "root", "--mirror", "mirror"];
    let outcome = fixture.run(verify).expect_code(exit_code::VERIFICATION);

    for message in ["app.base", "it has changed since it was locked"] {
        assert!(outcome.stdout.contains(message), "{message}\n{outcome}");
    }
}

#[test]
fn tag_that_the_mirror_lacks_is_listed_with_its_repository() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    locked(&fixture, &call("net", &format!("{url}?ref=v1")));
    mirror(&fixture, &[]).expect_code(0);

    fixture.cx.write("root/main.tf", call("net", &format!("{url}?ref=v2.0.0")));
    let outcome = fixture.cx.run(["lock", "--root", "root", "--mirror", "mirror", "--no-cache"]);

    outcome.expect_failure(exit_code::NOT_FOUND, "/net?ref=v2.0.0`");
}
