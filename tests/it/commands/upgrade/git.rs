//! Commit pins and branches.

use provender_test_support::exit_code;
use provender_test_support::fixtures::git::mirror_root_a;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::upgrade::upgrade_as_announced;
use provender_test_support::repository::git;

#[test]
fn commit_pin_moves_only_if_its_comment_names_its_tag() {
    for options in [&["-C", "a"][..], &["-C", "a", "--mirror", "../mirror"]] {
        let modules = ModuleFixture::new();
        let fixture = &modules.base;
        let repository = modules.repository("net");
        let [old, new] = ["v1.0.0", "v1.1.0"].map(|tag| {
            let commit = repository.commit([("main.tf", &format!("# {tag}\n"))], tag);
            git(&repository.work, &["tag", "--force", "--annotate", "-m", tag, tag]);
            commit
        });
        repository.publish();

        let pin = |name: &str, commit: &str, comment: &str| {
            let source = repository.source(&format!("?ref={commit}"));
            format!("module \"{name}\" {{\n  source = \"{source}\" {comment}\n}}\n")
        };
        let others = pin("bare", &old, "") + &pin("wrong", &new, "# v1.0.0");
        fixture.cx.write("a/main.tf", pin("right", &old, "// tag: 1.0.0, reviewed") + &others);
        mirror_root_a(&modules, &[]).expect_code(0);

        upgrade_as_announced(fixture, options);

        let expected = pin("right", &new, "// tag: 1.1.0, reviewed") + &others;
        assert_eq!(fixture.cx.read("a/main.tf"), expected);
        let outcome = fixture.run(["outdated", "-C", "a"]).expect_code(0);
        assert_eq!(outcome.stdout.matches("1 module call not checked").count(), 2, "{outcome}");
        assert!(outcome.stderr.contains("main.tf:8` names no tag"), "{outcome}");
    }
}

#[test]
fn moved_branch_is_outdated_until_it_is_followed() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("net");
    let old = repository.commit([("main.tf", "")], "first");
    modules.root(".", [("default", &repository.url), ("named", &repository.source("?ref=main"))]);
    fixture.run(["lock"]).expect_code(0);

    modules.requests();
    fixture.run(["outdated", "--check"]).expect_code(0);
    let requests = modules.requests();
    assert_eq!(
        requests.iter().filter(|line| line.contains("info/refs")).count(),
        1,
        "{requests:?}"
    );

    let new = repository.commit([("new.tf", "")], "second");
    fixture
        .run(["outdated", "--check"])
        .expect_failure(exit_code::DIFFERENCE, "allow a newer version");
    let result = upgrade_as_announced(fixture, &[]);

    assert!(result.ends_with(&format!("{old} {new}")), "{result}");
    assert_eq!(fixture.cx.read(".provender.lock.hcl").matches(&new).count(), 2);
}
