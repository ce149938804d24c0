//! Rules for git tags: pinned commits, dates, and `versions`.

mod deleted;
mod mirrored;
mod moved_by_publisher;
mod moving;

use std::fmt::Write as _;
use std::fs;

use insta::assert_snapshot;
use jiff::Timestamp;

use provender_test_support::exit_code;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::module::call;
use provender_test_support::repository::{Repository, git, git_with_input};

pub(super) const LONG_AGO: &str = "2020-01-01T00:00:00Z";

const WEEK: &str = "min_age = \"7d\"\n";

/// Adds a commit for each of `tags` to `main`, with the tag's date, and publishes them.
fn add_tags(repository: &Repository, tags: impl IntoIterator<Item = (String, Timestamp)>) {
    let has_commits = !git(&repository.work, &["branch"]).is_empty();
    let mut parent = if has_commits { "from refs/heads/main^0\n" } else { "" };

    let mut stream = String::new();
    for (tag, date) in tags {
        let date = date.as_second();
        let _ = write!(
            stream,
            "commit refs/heads/main\ncommitter t <t@example.test> {date} +0000\ndata 0\n{parent}\
             M 644 inline main.tf\ndata <<END\n# {tag}\nEND\n\nreset refs/tags/{tag}\nfrom refs/heads/main\n\n"
        );
        parent = "";
    }

    git_with_input(&repository.work, &["fast-import", "--quiet"], &stream);
    repository.publish();
}

/// Publishes a tag of that `date`, or of now. Returns its commit.
pub(super) fn release(repository: &Repository, tag: &str, date: Option<&str>) -> String {
    let date = date.map_or_else(Timestamp::now, |date| date.parse().unwrap());
    add_tags(repository, [(tag.to_owned(), date)]);
    git(&repository.work, &["rev-parse", tag])
}

/// The repository `acme/vpc` with the old tags v1.0.0, v1.1.0 and v1.2.0, and their commits.
pub(in crate::commands) fn vpc() -> (ModuleFixture, Repository, [String; 3]) {
    let modules = ModuleFixture::new();
    let repository = modules.repository("acme/vpc");
    let commits =
        ["v1.0.0", "v1.1.0", "v1.2.0"].map(|tag| release(&repository, tag, Some(LONG_AGO)));
    (modules, repository, commits)
}

pub(in crate::commands) fn deny(modules: &ModuleFixture, versions: &str) {
    let rule = format!("deny \"localhost/acme/vpc@{versions}\" {{ reason = \"backdoor\" }}\n");
    modules.base.cx.write("provender.hcl", rule);
}

pub(in crate::commands) fn pin(
    modules: &ModuleFixture,
    repository: &Repository,
    reference: &str,
    comment: &str,
) {
    let text = call("vpc", &repository.source(&format!("?ref={reference}")));
    modules.base.cx.write("main.tf", text.replace("\"\n}", &format!("\" {comment}\n}}")));
}

#[test]
fn pinned_commit_is_judged_by_the_tag_that_it_has() {
    let (modules, repository, [_, denied, fixed]) = vpc();
    git(&repository.work, &["tag", "v1", &fixed]);
    repository.publish();
    deny(&modules, "< 1.2");

    for (reference, comment, is_denied) in [
        (&*denied, "# v1.1.0", true),
        (&*denied, "", true),
        (&*denied, "# v1.2.0", true),
        (&denied[..10], "", true),
        (&*fixed, "# v1.1.0", false),
        (&*fixed, "", false),
    ] {
        pin(&modules, &repository, reference, comment);

        let outcome = modules.base.run(["lock"]);
        let has_reason = outcome.stderr.contains("v1.1.0 is denied: backdoor");
        assert_eq!((outcome.code != 0, has_reason), (is_denied, is_denied), "{outcome}");

        // `upgrade` moves a full commit id, unless the comment names another tag.
        let is_stuck = is_denied && (reference != denied || comment == "# v1.2.0");
        let upgrade = modules.base.run(["upgrade", "--denied", "--dry-run"]);
        assert_eq!(upgrade.code != 0, is_stuck, "{upgrade}");
        assert_eq!(upgrade.stderr.contains("name another tag"), is_stuck, "{upgrade}");
    }
}

#[test]
fn comment_stands_in_for_a_repository_that_cannot_be_asked() {
    let (modules, repository, [_, denied, _]) = vpc();
    pin(&modules, &repository, &denied, "# v1.1.0");
    modules.base.run(["lock"]).expect_code(0);

    deny(&modules, "1.1.0");
    modules.install(".", ["--offline"]).expect_failure(exit_code::NOT_FOUND, "v1.1.0 is denied");

    deny(&modules, "1.0.0");
    let outcome = modules.install(".", ["--offline"]).expect_code(0);
    assert!(!outcome.stderr.contains("warning"), "{outcome}");

    pin(&modules, &repository, &denied, "");
    let outcome = modules.install(".", ["--offline"]);
    assert!(outcome.code != 0 && outcome.stderr.contains("is a denied release"), "{outcome}");
}

#[test]
fn last_listing_judges_a_pin_whose_repository_cannot_be_asked() {
    for is_moving in [false, true] {
        let (modules, repository, [_, commit, _]) = vpc();
        git(&repository.work, &["tag", "--annotate", "--message=moving", "v1", &commit]);
        repository.publish();
        pin(&modules, &repository, if is_moving { "v1" } else { &commit }, "");
        deny(&modules, "1.0.0");
        modules.base.run(["lock"]).expect_code(0);

        let outcome = modules.install(".", ["--offline"]).expect_code(0);
        assert!(!outcome.stderr.contains("warning"), "{outcome}");

        deny(&modules, "1.1.0");
        modules
            .install(".", ["--offline"])
            .expect_failure(exit_code::NOT_FOUND, "v1.1.0 is denied");

        fs::remove_dir_all(&repository.bare).unwrap();
        modules.install(".", []).expect_failure(exit_code::NOT_FOUND, "v1.1.0 is denied");
    }
}

#[test]
fn directory_mirror_tells_the_tags_of_a_pin_offline() {
    let (modules, repository, [_, commit, _]) = vpc();
    pin(&modules, &repository, &commit, "");
    modules.base.run(["lock"]).expect_code(0);
    modules.base.mirror(["--root", "."]).expect_code(0);

    deny(&modules, "1.0.0");
    modules.base.mirror(["--root", ".", "--offline"]).expect_code(0);
    modules.install(".", ["--offline", "--mirror=mirror"]).expect_code(0);
    modules.install(".", ["--offline"]).expect_code(0);

    deny(&modules, "1.1.0");
    modules.install(".", ["--offline"]).expect_failure(exit_code::NOT_FOUND, "v1.1.0 is denied");
    modules
        .install(".", ["--offline", "--mirror=mirror"])
        .expect_failure(exit_code::NOT_FOUND, "v1.1.0 is denied");
}

#[test]
fn pinned_commit_takes_no_request_without_a_rule_for_its_tags() {
    let (modules, repository, [commit, ..]) = vpc();
    pin(&modules, &repository, &commit, "");
    modules.base.run(["lock"]).expect_code(0);
    modules.base.cx.write("provender.hcl", "deny \"localhost/acme/dns@1.0.0\" {}");
    modules.requests();

    modules.install(".", ["--locked"]).expect_code(0);

    assert_eq!(modules.requests(), [""; 0]);
}

#[test]
fn upgrade_leaves_a_denied_tag_that_the_publisher_has_deleted() {
    for is_pinned in [false, true] {
        let (modules, repository, [_, denied, fixed]) = vpc();
        let [old, new] = if is_pinned { [&*denied, &*fixed] } else { ["v1.1.0", "v1.2.0"] };
        pin(&modules, &repository, old, "# v1.1.0");
        modules.base.run(["lock"]).expect_code(0);

        git(&repository.bare, &["tag", "--delete", "v1.1.0"]);
        git(&repository.bare, &["update-server-info"]);
        deny(&modules, "v1.1.0");
        modules.install(".", []).expect_failure(exit_code::NOT_FOUND, "v1.1.0 is denied");

        modules.base.run(["upgrade"]).expect_code(0);
        assert!(modules.base.cx.read("main.tf").contains(&format!("?ref={new}")));
        modules.base.run(["lock", "--check"]).expect_code(0);
    }
}

#[test]
fn annotated_tag_has_the_date_of_its_tagger() {
    let (modules, repository, [.., old_commit]) = vpc();
    git(&repository.work, &["tag", "--annotate", "-m", "today", "v1.3.0", &old_commit]);
    repository.publish();
    pin(&modules, &repository, "v1.0.0", "");
    modules.base.cx.write("provender.hcl", WEEK);

    let outcome = modules.base.run(["upgrade"]).expect_code(0);

    assert!(outcome.stderr.contains("v1.3.0 is held back until"), "{outcome}");
    assert!(modules.base.cx.read("main.tf").contains("?ref=v1.2.0"));
}

#[test]
fn new_tag_that_the_configuration_names_passes() {
    let (modules, repository, _) = vpc();
    pin(&modules, &repository, "v1.0.0", "");
    modules.base.run(["lock"]).expect_code(0);

    release(&repository, "v1.3.0", None);
    pin(&modules, &repository, "v1.3.0", "");
    modules.base.cx.write("provender.hcl", WEEK);

    let outcome = modules.base.run(["upgrade"]).expect_code(0);
    assert!(!outcome.stderr.contains("held back"), "{outcome}");
    assert!(modules.base.cx.read(".provender.lock.hcl").contains("?ref=v1.3.0"));
}

#[test]
fn thousand_tags_take_a_few_requests() {
    // Each connection takes three requests: for the capabilities, the refs and the objects.
    for (new_count, max_connections) in [(3, 3), (900, 5)] {
        let modules = ModuleFixture::new();
        modules.serve_smart_http();
        let repository = modules.repository("acme/vpc");
        let date = |minor| {
            if minor < 1000 - new_count { LONG_AGO.parse().unwrap() } else { Timestamp::now() }
        };
        add_tags(&repository, (0..1000).map(|minor| (format!("v1.{minor}.0"), date(minor))));

        pin(&modules, &repository, "v1.0.0", "");
        modules.base.run(["lock"]).expect_code(0);
        modules.base.cx.write("provender.hcl", WEEK);
        modules.requests();

        modules.base.run(["upgrade"]).expect_code(0);

        let newest_old = format!("?ref=v1.{}.0", 999 - new_count);
        assert!(modules.base.cx.read("main.tf").contains(&newest_old));
        let requests = modules.requests();
        assert!(requests.len() <= 3 * max_connections + 1, "{requests:#?}");
    }
}

#[test]
fn tags_are_not_fetched_without_an_age_rule() {
    let (modules, repository, _) = vpc();
    modules.serve_smart_http();
    pin(&modules, &repository, "v1.0.0", "");
    modules.base.run(["upgrade", "--dry-run"]).expect_code(0);
    modules.server.clear_requests();

    modules.base.run(["outdated"]).expect_code(0);

    let is_filtered = |body: &[u8]| String::from_utf8_lossy(body).contains("filter tree:0");
    assert!(!modules.server.requests().iter().any(|request| is_filtered(&request.body)));

    modules.base.cx.write("provender.hcl", WEEK);
    modules.base.run(["outdated"]).expect_code(0);
    assert!(modules.server.requests().iter().any(|request| is_filtered(&request.body)));
}

#[test]
fn versions_lists_tags_with_their_dates() {
    let (modules, repository, _) = vpc();
    release(&repository, "nightly", None);
    release(&repository, "v2.0.0-rc1", Some("2021-06-01T12:30:00Z"));

    assert_snapshot!(modules.base.run(["versions", &repository.url]), @r"
    code: 0
    --- stdout
    version     released
    v2.0.0-rc1  2021-06-01 12:30 UTC
    v1.2.0      2020-01-01 00:00 UTC
    v1.1.0      2020-01-01 00:00 UTC
    v1.0.0      2020-01-01 00:00 UTC
    --- stderr
    ");

    let address = format!("{}@v1.1.0", repository.url.trim_start_matches("git::"));
    let result = modules.base.run(["versions", &address, "--json"]).expect_code(0).result();
    assert_eq!(result["kind"], "repository");
    assert_eq!(result["versions"].as_array().map(Vec::len), Some(1));
    assert_eq!(result["versions"][0]["released"], LONG_AGO);

    let outcome = modules.base.run(["versions", &format!("{}@> 3", repository.url)]);
    outcome.expect_failure(exit_code::NOT_FOUND, "no tag of");
}

#[test]
fn versions_reads_tags_from_a_mirror() {
    let (modules, repository, _) = vpc();
    pin(&modules, &repository, "v1.0.0", "");
    modules.base.mirror(["--root", "."]).expect_code(0);
    fs::remove_dir_all(&repository.bare).unwrap();

    let outcome = modules.base.run(["versions", &repository.url, "--mirror", "mirror"]);

    assert!(outcome.stdout.contains("v1.2.0   2020-01-01 00:00 UTC"), "{outcome}");
}

#[test]
fn mirror_keeps_a_denied_tag_from_its_clients_and_its_copies_until_it_is_allowed() {
    let (modules, repository, _) = vpc();
    let fixture = &modules.base;
    modules.root("old", [("vpc", &repository.source("?ref=v1.0.0"))]);
    modules.root("new", [("vpc", &repository.source("?ref=v1.2.0"))]);
    let record = |rule: &str| {
        fixture.cx.write("rules.hcl", rule);
        fixture.mirror(["--root", "old", "--config", "rules.hcl"]).expect_code(0)
    };
    let install = |mirror| modules.install("new", ["--no-cache", "--mirror", mirror]);

    record("deny \"localhost/acme/vpc@>= 1.2\" { reason = \"backdoor\" }");
    fixture.run(["mirror", "copy", "--from", "mirror", "--to", "copy"]).expect_code(0);
    for mirror in ["../mirror", "../copy"] {
        install(mirror).expect_failure(exit_code::NOT_FOUND, "v1.2.0 is denied: backdoor");
    }
    fixture.mirror(["--root", "new"]).expect_failure(exit_code::NOT_FOUND, "v1.2.0 is denied");

    let listed = fixture.run(["versions", &repository.url, "--mirror", "mirror"]).expect_code(0);
    assert!(listed.stdout.contains("v1.1.0") && !listed.stdout.contains("v1.2.0"), "{listed}");

    fixture.run(["upgrade", "-C", "old", "--mirror", "../mirror"]).expect_code(0);
    assert!(fixture.cx.read("old/main.tf").contains("?ref=v1.1.0"));

    let outcome = record("allow \"localhost/acme/vpc@v1.2.0\" {}");
    assert!(outcome.to_string().contains("v1.2.0 is allowed"), "{outcome}");
    install("../mirror").expect_code(0);
}

#[cfg(unix)]
#[test]
fn server_hides_a_denied_tag_from_git() {
    let (modules, repository, _) = vpc();
    pin(&modules, &repository, "v1.0.0", "");
    modules.base.mirror(["--root", "."]).expect_code(0);
    deny(&modules, "v1.1.0");
    let server = provender_test_support::serve::MirrorServer::start(&modules.base.cx, "mirror");

    let url =
        format!("http://{}/git/localhost:{}/acme/vpc", server.address(), modules.server.port());
    for protocol in ["protocol.version=0", "protocol.version=2"] {
        let refs = git(&repository.work, &["-c", protocol, "ls-remote", &url]);
        let has_tag = |tag: &str| refs.contains(&format!("refs/tags/{tag}"));
        assert_eq!(["v1.0.0", "v1.1.0", "v1.2.0"].map(has_tag), [true, false, true], "{refs}");
    }
}

#[test]
fn deny_block_with_the_path_of_a_repository_but_no_host_is_an_error() {
    let (modules, repository, _) = vpc();
    pin(&modules, &repository, "v1.1.0", "");

    modules.base.cx.write("provender.hcl", "deny \"acme/vpc@1.1.0\" {}");
    let outcome = modules.install(".", []).expect_failure(exit_code::USAGE, "is ambiguous");
    assert!(
        outcome.stderr.contains("write `deny \"localhost:[PORT]/acme/vpc@1.1.0\""),
        "{outcome}"
    );

    modules.base.cx.write("provender.hcl", "deny \"registry.terraform.io/acme/vpc@1.1.0\" {}");
    modules.install(".", []).expect_code(0);
}
