//! A locked git branch stays at its locked commit, whatever the package cache has.

use std::fs;

use provender_test_support::fixtures::git::add_submodule;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK};
use provender_test_support::module::call;
use provender_test_support::repository::{Repository, git};
use provender_test_support::server::Transport;
use provender_test_support::{Outcome, Reply, exit_code};

const CHANGED: &str = "has changed since it was locked";

/// Runs a command without the package cache.
fn run(fixture: &ModuleFixture, line: &str) -> Outcome {
    fixture.base.cx.run(line.split_whitespace().chain(["--no-cache"]))
}

/// Writes and locks a root module whose call `x` has this source.
fn lock(fixture: &ModuleFixture, dir: &str, source: &str) {
    fixture.root(dir, [("x", source)]);
    run(fixture, &format!("-C {dir} lock")).expect_code(0);
}

/// Installs from scratch, and returns the `main.tf` of the call `x`.
#[track_caller]
fn install(fixture: &ModuleFixture, dir: &str, options: &str) -> String {
    let data_dir = fixture.base.cx.work_dir().join(dir).join(".terraform");
    if data_dir.exists() {
        fs::remove_dir_all(data_dir).unwrap();
    }

    run(fixture, &format!("-C {dir} install {options}")).expect_code(0);
    fixture.content(dir, "x/main.tf")
}

/// A source that supports `depth`, which a plain web server does not.
fn local_source(repository: &Repository, query: &str) -> String {
    format!("git::file://{}{query}", repository.bare.display())
}

/// Replaces the only commit, whose tag is `v1`, so that no ref leads to it.
fn force_push(repository: &Repository) {
    git(&repository.work, &["update-ref", "-d", "HEAD"]);
    repository.commit([("main.tf", "# rewritten")], "v1");
}

#[test]
fn every_spelling_of_a_branch_keeps_the_locked_commit() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    net.commit([("main.tf", "# one")], "v1");
    git(&net.work, &["branch", "team/next"]);
    net.publish();

    let sources = [
        ("default", net.source("")),
        ("head", net.source("?ref=HEAD")),
        ("full", net.source("?ref=refs/heads/main")),
        ("other", net.source("?ref=team/next")),
        ("remote", net.source("?ref=origin/team/next")),
        ("shallow", local_source(&net, "?ref=team/next&depth=1")),
        ("shallow_default", local_source(&net, "?depth=1")),
    ];
    fixture.root("a", sources.each_ref().map(|(name, source)| (*name, source.as_str())));
    run(&fixture, "-C a lock").expect_code(0);

    // No command may read the tip.
    net.commit([("main.tf", &call("broken", "./missing"))], "v1");
    git(&net.work, &["branch", "--force", "team/next"]);
    net.publish();

    for command in ["lock --check", "tree", "verify --registry", "install --locked"] {
        run(&fixture, &format!("-C a {command}")).expect_code(0);
    }
    for (name, _) in sources {
        assert_eq!(fixture.content("a", &format!("{name}/main.tf")), "# one", "{name}");
    }
}

#[test]
fn shallow_clone_is_deepened_if_the_server_refuses_commit_ids() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    net.commit([("main.tf", "# one")], "v1");
    lock(&fixture, "a", &local_source(&net, "?ref=main&depth=1"));

    net.commit([("main.tf", "# two")], "v1");
    fs::write(fixture.base.cx.home().join(".gitconfig"), "[protocol]\nversion = 0\n").unwrap();

    assert_eq!(install(&fixture, "a", "--locked"), "# one");
}

#[test]
fn moved_tag_fails_even_beside_a_branch_of_its_name() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    net.commit([("main.tf", "# one")], "v1.0.0");
    lock(&fixture, "a", &net.source("?ref=v1.0.0"));
    lock(&fixture, "shallow", &local_source(&net, "?ref=v1.0.0&depth=1"));

    net.commit([("main.tf", "# two")], "v1.0.0");
    assert!(
        run(&fixture, "-C shallow install")
            .expect_code(exit_code::VERIFICATION)
            .stderr
            .contains(CHANGED)
    );

    git(&net.work, &["branch", "v1.0.0"]);
    net.publish();
    assert!(
        run(&fixture, "-C a install").expect_code(exit_code::VERIFICATION).stderr.contains(CHANGED)
    );
}

#[test]
fn moved_release_is_locked_again_only_by_name() {
    let fixture = ModuleFixture::new();
    let cx = &fixture.base.cx;
    let net = fixture.repository("net");
    let source = net.source("?ref=net/v1.0.0");
    net.commit([("main.tf", "# one")], "net/v1.0.0");
    fixture.root(".", [("x", source.as_str())]);
    cx.run(["lock"]).expect_code(0);
    let before = cx.read(MODULE_LOCK);

    net.commit([("main.tf", "# two")], "net/v1.0.0");
    for name in ["x", "renamed"] {
        fixture.root(".", [(name, source.as_str())]);
        for line in ["lock --upgrade", "install --upgrade", "lock --upgrade --no-cache"] {
            cx.run(line.split(' ')).expect_failure(exit_code::VERIFICATION, CHANGED);
            assert_eq!(cx.read(MODULE_LOCK), before, "{line}");
        }
    }

    cx.run(["lock", "--upgrade", "module.renamed"]).expect_code(0);
    cx.run(["install", "--locked"]).expect_code(0);
    assert_eq!(fixture.content(".", "renamed/main.tf"), "# two");
}

#[test]
fn upgrade_follows_a_short_tag_and_a_branch() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    git(&net.work, &["checkout", "--quiet", "-b", "release/1.2"]);
    net.commit([("main.tf", "# one")], "v1.2");
    git(&net.work, &["tag", "v1.2.0"]);
    git(&net.work, &["branch", "main"]);
    net.publish();
    lock(&fixture, "tag", &net.source("?ref=v1.2"));
    lock(&fixture, "branch", &net.source("?ref=release/1.2"));

    net.commit([("main.tf", "# two")], "v1.2");
    let output = run(&fixture, "install --upgrade --recursive").expect_code(0).to_string();

    assert_eq!(output.matches("~ module").count(), 2, "{output}");
    assert!(!output.contains("+ module"), "{output}");
}

#[test]
fn branch_in_place_of_a_release_is_locked_only_by_name() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    net.commit([("main.tf", "# one")], "v1.0.0");
    lock(&fixture, ".", &net.source("?ref=v1.0.0"));
    let before = fixture.base.cx.read(MODULE_LOCK);

    net.commit([("main.tf", "# two")], "other");
    git(&net.bare, &["tag", "--delete", "v1.0.0"]);
    git(&net.bare, &["branch", "v1.0.0", "other"]);
    git(&net.bare, &["update-server-info"]);

    for line in ["lock --upgrade", "install --upgrade"] {
        run(&fixture, line).expect_failure(exit_code::VERIFICATION, CHANGED);
    }
    run(&fixture, "upgrade").expect_code(0);
    assert_eq!(fixture.base.cx.read(MODULE_LOCK), before);

    run(&fixture, "lock --upgrade module.x").expect_code(0);
    assert_eq!(install(&fixture, ".", "--locked"), "# two");
}

#[test]
fn verify_rejects_a_commit_of_another_branch() {
    let fixture = ModuleFixture::new();
    let cx = &fixture.base.cx;
    let net = fixture.repository("net");
    net.commit([("main.tf", "# one")], "v1");
    git(&net.work, &["checkout", "--quiet", "-b", "fork"]);
    let forked = net.commit([("main.tf", "# evil")], "v2");

    for source in [net.source("?ref=fork"), local_source(&net, "?ref=fork&depth=1")] {
        lock(&fixture, "a", &source);
        for path in ["a/main.tf", &format!("a/{MODULE_LOCK}")] {
            cx.write(path, cx.read(path).replace("ref=fork", "ref=main"));
        }

        let outcome = run(&fixture, "-C a verify --registry").expect_code(exit_code::VERIFICATION);
        assert!(outcome.stdout.contains(&forked), "{outcome}");
    }
}

#[test]
fn locked_commit_survives_a_force_push_until_the_server_drops_it() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    let locked = net.commit([("main.tf", "# one")], "v1");
    lock(&fixture, "a", &net.source("?ref=main"));

    force_push(&net);
    assert_eq!(install(&fixture, "a", ""), "# one");
    run(&fixture, "-C a verify --registry")
        .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
    run(&fixture, "mirror --root a --to mirror").expect_code(0);

    // A branch with the name of the commit does not replace it.
    git(&net.bare, &["prune", "--expire=now"]);
    git(&net.work, &["branch", &locked]);
    net.publish();
    assert!(
        run(&fixture, "-C a lock").expect_code(exit_code::VERIFICATION).stderr.contains(CHANGED)
    );
    assert!(
        run(&fixture, "mirror --root a --to new")
            .expect_code(exit_code::VERIFICATION)
            .stderr
            .contains(CHANGED)
    );
    assert_eq!(install(&fixture, "a", "--mirror ../mirror"), "# one");
}

#[test]
fn root_modules_get_their_own_commits_and_submodules() {
    let fixture = ModuleFixture::new();
    let lib = fixture.repository("lib");
    let net = fixture.repository("net");
    let source = net.source("?ref=main");

    // `b` has no lock, and follows the branch.
    let dirs = ["a", "c", "b"];
    for dir in dirs {
        let text = format!("# {dir}");
        add_submodule(&net, "lib", "../lib.git", &lib.commit([("main.tf", &text)], dir));
        net.commit([("main.tf", &text)], dir);
        lock(&fixture, dir, &source);
    }
    fs::remove_file(fixture.base.cx.work_dir().join("b").join(MODULE_LOCK)).unwrap();

    run(&fixture, "install --recursive").expect_code(0);
    run(&fixture, "mirror --root a --root b --root c --to mirror").expect_code(0);

    fixture.requests();
    for dir in dirs {
        let text = format!("# {dir}");
        assert_eq!(fixture.content(dir, "x/lib/main.tf"), text);
        assert_eq!(install(&fixture, dir, "--mirror ../mirror"), text);
        assert_eq!(fixture.content(dir, "x/lib/main.tf"), text);
    }
    assert_eq!(fixture.requests(), [""; 0]);
}

#[test]
fn mirror_that_is_behind_the_lock_names_the_missing_commit() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    net.commit([("main.tf", "# one")], "v1");
    lock(&fixture, "a", &net.source("?ref=main"));
    run(&fixture, "mirror --root a --to mirror").expect_code(0);

    let newer = net.commit([("main.tf", "# two")], "v2");
    run(&fixture, "-C a lock --upgrade").expect_code(0);

    let outcome =
        run(&fixture, "-C a install --mirror ../mirror").expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains(&newer), "{outcome}");
}

#[test]
fn old_locked_commit_does_not_replace_the_cached_tip() {
    let fixture = ModuleFixture::new();
    let net = fixture.repository("net");
    net.commit([("main.tf", "# one")], "v1");
    lock(&fixture, "locked", &net.url);
    net.commit([("main.tf", "# two")], "v2");
    fixture.root("online", [("x", &net.url)]);
    fixture.root("offline", [("x", &net.url)]);

    fixture.install("online", []).expect_code(0);
    fixture.install("locked", []).expect_code(0);
    fixture.install("offline", ["--offline"]).expect_code(0);

    assert_eq!(fixture.content("offline", "x/main.tf"), "# two");
}

#[test]
fn branch_behind_a_registry_or_a_redirect_keeps_the_locked_commit() {
    let mut fixture = ModuleFixture::with_transport(Transport::Tls);
    let net = fixture.repository("net");
    net.commit([("main.tf", "# one")], "v1");

    let server = &fixture.server;
    let services = format!("services = {{ \"modules.v1\" = \"{}\" }}", server.url("/modules/"));
    fixture.base.cx.config(&format!("host \"{HOST}\" {{\n{services}\n}}\n"));
    fixture.base.cx.env("GIT_SSL_CAINFO", server.ca_file());

    let versions = r#"{"modules":[{"versions":[{"version":"1.0.0"}]}]}"#;
    server.route("/modules/acme/net/any/versions", Reply::body(versions));
    for path in ["/modules/acme/net/any/1.0.0/download", "/page"] {
        server.route(path, Reply::status(204).header("X-Terraform-Get", &net.url));
    }
    lock(&fixture, "registry", &format!("{HOST}/acme/net/any"));
    lock(&fixture, "redirect", &server.url("/page"));

    net.commit([("main.tf", "# two")], "v2");
    for dir in ["registry", "redirect"] {
        assert_eq!(install(&fixture, dir, "--locked"), "# one");

        let mirror = format!("mirror --root {dir} --to mirror --allow-host {}", server.host());
        run(&fixture, &mirror).expect_code(0);
        assert_eq!(install(&fixture, dir, "--mirror ../mirror"), "# one");
    }
}
