//! What `lock`, `check`, a mirror and a transfer make of a tag that its publisher has moved.

use provender_test_support::Outcome;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::run_line;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::pull_through::{
    list_refs, pull_through_origins, serve_pull_through,
};
use provender_test_support::repository::{Repository, git};

/// A repository, and the root modules `locked` and `open`, which call one of its tags.
struct Publisher {
    modules: ModuleFixture,
    repository: Repository,
    tag: &'static str,
}

impl Publisher {
    /// Publishes `old` under `tag` and the tag of its `release`, and locks that.
    fn new(tag: &'static str, release: &str) -> Self {
        Self::with_fixture(ModuleFixture::new(), tag, release)
    }

    fn with_fixture(modules: ModuleFixture, tag: &'static str, release: &str) -> Self {
        let repository = modules.repository("acme/vpc");
        for dir in ["locked", "open"] {
            modules.root(dir, [("vpc", &repository.source(&format!("?ref={tag}")))]);
        }

        let publisher = Self { modules, repository, tag };
        publisher.release(release, "old");
        publisher.run("lock -C locked").expect_code(0);
        publisher
    }

    /// Commits `text` as `release`, and moves the tag there. A catalog lacks the commit of such an
    /// annotated tag.
    fn release(&self, release: &str, text: &str) {
        self.repository.commit([("main.tf", &format!("# {text}"))], release);
        for name in [release, self.tag] {
            git(&self.repository.work, &["tag", "--force", "--message", text, name]);
        }
        self.repository.publish();
    }

    fn run(&self, line: &str) -> Outcome {
        run_line(&self.modules.base, line)
    }

    /// What `dir` gets from `mirror` on a fresh machine.
    fn installs(&self, dir: &str, mirror: &str) -> String {
        let root = self.modules.base.cx.work_dir().join(dir);
        let _absent = std::fs::remove_dir_all(root.join(".terraform"));
        if dir == "open" {
            let _absent = std::fs::remove_file(root.join(".provender.lock.hcl"));
        }

        self.run(&format!("install -C {dir} --no-cache --mirror {mirror}")).expect_code(0);
        self.modules.content(dir, "vpc/main.tf")
    }
}

#[test]
fn kind_of_a_moved_tag_decides_for_locks_and_mirrors() {
    for (tag, old, new, is_release, is_followed) in [
        ("v1.2", "v1.2", "v1.2", true, false),
        ("net/v1.2", "v1.2.0", "v1.2.1", true, false),
        ("v1.2", "v1.2.0", "v1.2.1", false, true),
        ("v1", "v1.4.0", "v1.5.0", false, true),
        ("stable", "v1.4.0", "v1.5.0", false, true),
        ("v1", "v1", "v1.5.0", false, false),
    ] {
        let publisher = Publisher::new(tag, old);
        let case = format!("{tag} from {old}");
        publisher.run("mirror --root open --to outer").expect_code(0);
        publisher.run("mirror copy --from outer --to inner").expect_code(0);
        publisher.release(new, "new");

        publisher.run("mirror --root open --to outer").expect_code(0);
        publisher.run("mirror copy --from outer --to inner").expect_code(0);
        let expected = if is_followed { "# new" } else { "# old" };
        assert_eq!(publisher.installs("open", "../inner"), expected, "{case}");
        assert_eq!(publisher.installs("locked", "../inner"), "# old", "{case}");

        let code = if is_release { exit_code::VERIFICATION } else { 0 };
        publisher.run("install -C locked --locked --no-cache").expect_code(0);
        for line in ["check -C locked", "lock -C locked --upgrade"] {
            let outcome = publisher.run(line);
            assert_eq!(outcome.code, code, "{case}, {line}: {outcome}");
        }
        publisher.run("lock -C locked --upgrade module.vpc").expect_code(0);
        publisher.run("check -C locked").expect_code(0);
    }
}

#[test]
fn upgrade_does_not_accept_a_moved_release_with_two_numbers() {
    let publisher = Publisher::new("v1.2", "v1.2");
    let lock = || publisher.modules.base.cx.read("locked/.provender.lock.hcl");
    let before = lock();
    publisher.release("v1.2", "new");

    let outcome = publisher.run("upgrade -C locked");
    assert_eq!(lock(), before, "{outcome}");
}

#[test]
fn mirror_asks_the_origin_for_the_release_of_the_old_commit() {
    let publisher = Publisher::new("v1", "v1");
    publisher.run("mirror --root open --to outer").expect_code(0);
    publisher.run("mirror copy --from outer --to inner").expect_code(0);
    git(&publisher.repository.work, &["tag", "--message", "late", "v1.4.0", "HEAD"]);
    publisher.release("v1.5.0", "new");

    publisher.run("mirror --root open --to outer --dry-run").expect_code(0);
    assert_eq!(publisher.installs("open", "../outer"), "# old");
    publisher.run("mirror --root open --to outer").expect_code(0);
    publisher.run("mirror copy --from outer --to inner").expect_code(0);
    assert_eq!(publisher.installs("open", "../inner"), "# new");
    publisher.run("mirror verify inner").expect_code(0);
}

#[test]
fn transfer_moves_no_tag_without_the_release_of_its_old_commit() {
    let publisher = Publisher::new("v1", "v1");
    publisher.run("mirror --root open --to inner").expect_code(0);
    publisher.release("v1.5.0", "new");
    publisher.run("mirror --root open --to outer").expect_code(0);

    let outcome = publisher.run("mirror copy --from outer --to inner");
    outcome.expect_failure(exit_code::VERIFICATION, "its tag `v1` has moved");
    assert_eq!(publisher.installs("open", "../inner"), "# old");
}

#[test]
fn mirror_that_is_behind_does_not_move_a_tag_back() {
    let publisher = Publisher::new("v1", "v1.4.0");
    publisher.run("mirror --root open --to behind").expect_code(0);
    publisher.release("v1.5.0", "new");
    publisher.run("mirror --root open --to ahead").expect_code(0);

    publisher.run("mirror copy --from behind --to ahead").expect_code(0);
    assert_eq!(publisher.installs("open", "../ahead"), "# new");
}

#[test]
fn moving_tag_serves_no_denied_release() {
    let publisher = Publisher::new("v1", "v1.4.0");
    publisher.modules.base.cx.write("rules.hcl", "deny \"localhost/acme/vpc@v1.5.0\" {}");
    publisher.run("mirror --root open --to outer --config rules.hcl").expect_code(0);
    publisher.release("v1.5.0", "new");

    publisher
        .run("mirror --root locked --root open --to outer")
        .expect_failure(exit_code::NOT_FOUND, "denied");
    let outcome = publisher.run("install -C open --no-cache --mirror ../outer");
    assert!(!publisher.modules.content("open", "vpc/main.tf").contains("new"), "{outcome}");
    assert_eq!(publisher.installs("locked", "../outer"), "# old");

    publisher.release("v1.6.0", "fixed");
    publisher.run("mirror --root open --to outer").expect_code(0);
    assert_eq!(publisher.installs("open", "../outer"), "# fixed");
}

#[test]
fn server_follows_a_moving_tag_without_a_notice() {
    let publisher = Publisher::with_fixture(pull_through_origins(), "v1", "v1.4.0");
    let server = serve_pull_through(&publisher.modules, &[]);
    let address = format!("{}/acme/vpc.git", publisher.modules.server.host());
    assert_eq!(list_refs(&server, &address), 200);

    publisher.release("v1.5.0", "new");
    assert_eq!(list_refs(&server, &address), 200);
    assert_eq!(publisher.installs("open", "../mirror"), "# new");
    assert_eq!(publisher.installs("locked", "../mirror"), "# old");
    assert!(!server.home_page().contains("moved"));
}

#[test]
fn hint_adds_the_tag_that_replaces_a_denied_one_to_the_mirror() {
    let publisher = Publisher::new("v1.4.0", "v1.4.0");
    publisher.modules.base.cx.write("rules.hcl", "deny \"localhost/acme/vpc@v1.4.0\" {}");
    publisher.run("mirror --root locked --to locked/mirror").expect_code(0);
    publisher.run("mirror verify locked/mirror --fix --config rules.hcl").expect_code(0);
    publisher.repository.commit([("main.tf", "# fixed")], "v1.4.1");

    let upgrade = "upgrade -C locked --denied --mirror mirror";
    let outcome = publisher.run(upgrade).expect_failure(exit_code::NOT_FOUND, "hint: add v1.4.1");
    let command = outcome.stderr.split("`provender ").nth(1).unwrap().split('`').next().unwrap();
    let work = publisher.modules.base.cx.path("").display().to_string();
    let command = command.replace("[TEMP]", &work).replace('\'', "");
    publisher.run(&command).expect_failure(exit_code::NOT_FOUND, "v1.4.0 is denied");

    publisher.run(upgrade).expect_code(0);
    assert_eq!(publisher.installs("locked", "mirror"), "# fixed");
}
