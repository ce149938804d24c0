//! A mirror judges a short tag or a commit as the release that it points to.

use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::repository::{Repository, git};
use provender_test_support::{Outcome, exit_code};

use super::{deny, release, vpc};

/// A mirror of `acme/vpc`, in which the annotated tag `v1` points to v1.2.0, and the branch `v1.1`
/// to v1.1.0. The root module `old` needs v1.0.0. Also returns the commit of v1.2.0.
fn mirrored() -> (ModuleFixture, Repository, String) {
    let (modules, repository, [.., newest]) = vpc();
    git(&repository.work, &["tag", "--annotate", "--message=moving", "v1", "v1.2.0"]);
    git(&repository.work, &["push", &repository.bare.to_string_lossy(), "v1.1.0:refs/heads/v1.1"]);
    repository.publish();

    modules.root("old", [("vpc", &repository.source("?ref=v1.0.0"))]);
    modules.base.mirror(["--root", "old"]).expect_code(0);
    (modules, repository, newest)
}

fn record(modules: &ModuleFixture, versions: &str) -> Outcome {
    let block = format!("deny \"localhost/acme/vpc@{versions}\" {{ reason = \"backdoor\" }}");
    record_blocks(modules, &block)
}

fn record_blocks(modules: &ModuleFixture, blocks: &str) -> Outcome {
    modules.base.cx.write("operator/rules.hcl", blocks);
    let arguments = ["--chdir=operator", "mirror", "--config=rules.hcl", "--to=../mirror"];
    modules.base.run(arguments).expect_code(0)
}

fn install(modules: &ModuleFixture, repository: &Repository, reference: &str) -> Outcome {
    modules.root(reference, [("vpc", &repository.source(&format!("?ref={reference}")))]);
    modules.install(reference, ["--mirror", "../mirror"])
}

#[test]
fn denial_reaches_every_name_of_a_release_also_when_it_is_installed() {
    for is_installed in [false, true] {
        let (modules, repository, commit) = mirrored();
        let names = ["v1.2.0", "v1", &commit];
        if is_installed {
            for name in names {
                install(&modules, &repository, name).expect_code(0);
            }
        }

        record(&modules, "v1.2.0");

        for name in names {
            install(&modules, &repository, name)
                .expect_failure(exit_code::NOT_FOUND, "v1.2.0 is denied: backdoor");
        }
        modules.base.mirror(["--root", "v1"]).expect_failure(exit_code::NOT_FOUND, "backdoor");
    }
}

#[test]
fn moving_tag_leaves_a_denied_release() {
    let (modules, repository, _) = mirrored();
    record(&modules, "v1.2.0");

    release(&repository, "v1.2.1", None);
    git(&repository.work, &["tag", "--force", "v1", "v1.2.1"]);
    repository.publish();
    modules.root("v1", [("vpc", &repository.source("?ref=v1"))]);

    modules.base.mirror(["--root", "v1"]).expect_code(0);
    install(&modules, &repository, "v1").expect_code(0);
    install(&modules, &repository, "v1.2.0").expect_failure(exit_code::NOT_FOUND, "backdoor");
}

#[test]
fn moving_tag_waits_for_the_minimum_age_when_another_ref_is_mirrored() {
    let (modules, repository, old) = mirrored();
    let new = release(&repository, "v1.2.1", None);
    git(&repository.work, &["tag", "--force", "v1", "v1.2.1"]);
    repository.publish();
    modules.root("main", [("vpc", &repository.source("?ref=main"))]);

    for (age, commit) in [("7d", old), ("0d", new)] {
        modules.base.mirror(["--root", "main", "--min-age", age]).expect_code(0);

        modules.root(age, [("vpc", &repository.source("?ref=v1"))]);
        modules.base.run(["lock", "-C", age, "--mirror", "../mirror"]).expect_code(0);
        assert!(modules.base.cx.read(&format!("{age}/.provender.lock.hcl")).contains(&commit));
    }
}

#[test]
fn denial_reaches_a_pin_whose_full_tag_was_pushed_after_it_was_mirrored() {
    for is_moving in [false, true] {
        let (modules, repository, _) = vpc();
        let commit = release(&repository, "v2", None);
        let name = if is_moving { "v2" } else { &commit };
        modules.root("pin", [("vpc", &repository.source(&format!("?ref={name}")))]);
        modules.base.mirror(["--root", "pin"]).expect_code(0);

        git(&repository.work, &["tag", "v2.1.0", &commit]);
        repository.publish();
        modules.requests();
        modules.base.mirror(["--root", "pin"]).expect_code(0);
        // Only the origin can tell whether a short tag has moved.
        assert_eq!(modules.requests().is_empty(), !is_moving);
        record(&modules, "v2.1.0");
        modules.base.mirror(["--root", "pin", "--offline"]).expect_code(0);
        assert_eq!(modules.requests(), [""; 0]);

        modules.base.mirror(["--root", "pin"]).expect_failure(exit_code::NOT_FOUND, "backdoor");
        install(&modules, &repository, name).expect_failure(exit_code::NOT_FOUND, "backdoor");
    }
}

#[test]
fn range_of_older_releases_spares_a_short_tag_and_a_branch() {
    let (modules, repository, _) = mirrored();

    let recorded = record(&modules, "< 1.2.0").to_string();
    assert!(recorded.contains("/vpc v1.0.0, v1.1.0 are denied"), "{recorded}");

    for name in ["v1", "v1.1", "v1"] {
        install(&modules, &repository, name).expect_code(0);
    }
    modules.base.mirror(["--root", "v1"]).expect_code(0);
}

#[test]
fn block_that_names_a_moving_tag_has_it_wherever_it_points() {
    let (modules, repository, _) = mirrored();
    let accepted = || ["v1", "v1.2.0"].map(|name| install(&modules, &repository, name).code == 0);

    record(&modules, "v1");
    assert_eq!(accepted(), [false, true]);

    record_blocks(&modules, "deny \"**\" {}\nallow \"localhost/acme/vpc@v1\" {}");
    assert_eq!(accepted(), [true, false]);

    record(&modules, "v1.2.0");
    assert_eq!(accepted(), [false, false]);
}

#[cfg(unix)]
#[test]
fn recorded_denial_reaches_a_tag_and_a_repository_that_the_mirror_lacks() {
    use provender_test_support::serve::MirrorServer;

    let (modules, repository, _) = mirrored();
    record_blocks(
        &modules,
        "deny \"localhost/acme/vpc@>= 3\" { reason = \"backdoor\" }\ndeny \"localhost/evil/**\" { reason = \"backdoor\" }",
    );

    let server = MirrorServer::start(&modules.base.cx, "mirror");
    let mirrors = ["../mirror".to_owned(), format!("http://{}", server.address())];

    for (path, tag, is_denied) in [
        ("acme/vpc", "v3.0.0", true),
        ("evil/vpc", "v1.0.0", true),
        ("acme/vpc", "v2.0.0", false),
        ("acme/dns", "v3.0.0", false),
    ] {
        let source = repository.source(&format!("?ref={tag}")).replace("acme/vpc", path);
        modules.root("new", [("vpc", &source)]);

        for mirror in &mirrors {
            let outcome =
                modules.install("new", ["--mirror", mirror]).expect_code(exit_code::NOT_FOUND);
            assert_eq!(outcome.stderr.contains("is denied: backdoor"), is_denied, "{outcome}");
        }
    }
}

#[test]
fn mirror_names_the_tags_that_it_serves_against_the_project_file() {
    let (modules, ..) = mirrored();
    deny(&modules, "!= 1.0.0");

    let outcome = modules.base.mirror(["--root", "old"]).expect_code(0);

    let name = "localhost:[PORT]/acme/vpc";
    let expected = format!("still served: `{name} v1.1.0`, `{name} v1.2.0`\n");
    assert!(outcome.to_string().contains(&expected), "{outcome}");
}

#[cfg(unix)]
#[test]
fn server_hides_a_short_tag_with_its_release() {
    use provender_test_support::serve::MirrorServer;

    for (versions, expected) in [("v1.2.0", [true, false, false]), ("< 1.1", [false, true, true])] {
        let (modules, repository, _) = mirrored();
        deny(&modules, versions);
        let server = MirrorServer::start(&modules.base.cx, "mirror");

        let port = modules.server.port();
        let url = format!("http://{}/git/localhost:{port}/acme/vpc", server.address());
        let refs = git(&repository.work, &["ls-remote", &url]) + "\n";
        let has_tag = |tag: &str| refs.contains(&format!("refs/tags/{tag}\n"));
        assert_eq!(["v1.0.0", "v1.2.0", "v1"].map(has_tag), expected, "{refs}");
    }
}
