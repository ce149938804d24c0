//! Options of module sources: checksums, submodules, depths, SSH keys, and the registry's token.

use std::fs;

use provender_test_support::archive::{archive_file, zh, zip};
use provender_test_support::fixtures::git::{add_submodule, mirror_root_a};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::repository::git;
use provender_test_support::{
    Fault, Reply, Request, TestServer, When, exit_code, programs, server, tree,
};

#[test]
fn archive_with_another_checksum_is_not_installed() {
    let fixture = ModuleFixture::new();
    let archive = zip(&[archive_file("main.tf", "# one\n")]);
    let right = zh(&archive).replace("zh:", "");
    fixture.server.route("/a.zip", Reply::body(archive));
    let sums = format!("{right}  a.zip\n{}  b.zip\n", "0".repeat(64));
    fixture.server.route("/SUMS", Reply::body(sums));
    let file_of_sums = format!("file:{}", fixture.server.url("/SUMS"));

    for (root, checksum) in [
        ("a", right.clone()),
        ("b", format!("SHA256:{}", right.to_uppercase())),
        ("c", file_of_sums),
    ] {
        let source = fixture.server.url(&format!("/a.zip?checksum={checksum}"));
        fixture.root(root, [("x", &source)]);
        fixture.install(root, []).expect_code(0);
        assert_eq!(fixture.content(root, "x/main.tf"), "# one\n", "{checksum}");
    }

    let wrong = "0".repeat(64);
    let source = fixture.server.url(&format!("/a.zip?checksum=sha256:{wrong}"));
    fixture.root("d", [("x", &source)]);
    let outcome = fixture.install("d", []).expect_code(exit_code::VERIFICATION);

    for text in [right, wrong] {
        assert!(outcome.stderr.contains(&text), "{outcome}");
    }
    assert!(!fixture.installed("d", "x").exists());
    fixture.install("d", ["--offline"]).expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");
}

#[test]
fn nested_submodules_are_installed() {
    let mut fixture = ModuleFixture::new();
    // Git follows submodules on this machine's disk only if that is allowed.
    fixture.base.cx.env("GIT_CONFIG_COUNT", "1");
    fixture.base.cx.env("GIT_CONFIG_KEY_0", "protocol.file.allow");
    fixture.base.cx.env("GIT_CONFIG_VALUE_0", "always");

    let [inner, middle, outer] = ["inner", "middle", "outer"].map(|name| fixture.repository(name));
    inner.commit([("main.tf", "# inner\n")], "v1");
    for (above, below, name) in [(&middle, &inner, "in"), (&outer, &middle, "mid")] {
        let url = below.url.trim_start_matches("git::");
        above.commit([("main.tf", "")], "v0");
        git(&above.work, &["submodule", "--quiet", "add", url, name]);
        above.commit([("more.tf", "")], "v1");
    }

    let source = outer.source("//mid/in?ref=v1");
    fixture.root("a", [("x", &source)]);
    fixture.install("a", []).expect_code(0);
    assert_eq!(fixture.content("a", "x/mid/in/main.tf"), "# inner\n");

    fixture.root("b", [("x", &source)]);
    fixture.install("b", ["--offline"]).expect_code(0);
    assert_eq!(fixture.content("b", "x/mid/in/main.tf"), "# inner\n");
}

#[test]
fn source_with_a_depth_has_the_files_of_its_tag_or_of_the_head() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    for content in ["# one\n", "# two\n", "# three\n"] {
        repository.commit([("main.tf", content)], content.trim_start_matches("# ").trim());
    }

    // A static web server does not support shallow clones.
    let url = format!("git::file://{}", repository.work.display());
    let tag = format!("{url}?ref=two&depth=1");
    let head = format!("{url}?depth=2");
    fixture.root("a", [("tag", &tag), ("head", &head)]);

    fixture.install("a", []).expect_code(0);
    for (name, content) in [("tag", "# two\n"), ("head", "# three\n")] {
        assert_eq!(fixture.content("a", &format!("{name}/main.tf")), content);
    }
}

#[test]
fn refs_resolve_as_in_git_checkout() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let one = repository.commit([("main.tf", "# one\n"), ("d/old.tf", "")], "v1");
    let two = repository.commit([("main.tf", "# two\n")], "v2");
    repository.commit([("main.tf", "# three\n")], "v3");

    // Both a tag and a short commit id take precedence over a branch of the same name.
    let work = &repository.work;
    git(work, &["branch", "both", "v1"]);
    git(work, &["tag", "both", "v2"]);
    git(work, &["branch", &two[..8], "v1"]);
    git(work, &["branch", "feature/x", "v1"]);
    repository.publish();

    let theirs = fixture.base.cx.path("theirs");
    let url = repository.url.trim_start_matches("git::");
    git(work, &["clone", "--quiet", url, theirs.to_str().unwrap()]);

    let refs = [
        "main",
        "both",
        "feature/x",
        "origin/feature/x",
        "refs/tags/v1",
        "tags/v2",
        "v3~1",
        &one[..7],
        &two[..8],
        &two,
    ];
    for (number, reference) in refs.iter().enumerate() {
        git(&theirs, &["checkout", "--quiet", reference, "--"]);

        let root = format!("r{number}");
        fixture.root(&root, [("x", &repository.source(&format!("?ref={reference}")))]);
        fixture.install(&root, ["--no-cache"]).expect_code(0);

        let mut expected = tree::tree_with_digests(&theirs);
        expected.retain(|line| !line.starts_with(".git/"));
        let installed = tree::tree_with_digests(&fixture.installed(&root, "x"));
        assert_eq!(installed, expected, "{reference}");
    }
}

#[test]
fn key_of_the_source_is_given_to_ssh_and_removed() {
    let mut fixture = ModuleFixture::new();
    let script = fixture.base.cx.path("ssh.sh");
    let log = fixture.base.cx.path("ssh.log");

    // The script logs its arguments and the key file, then fails.
    let text = format!(
        "#!/bin/sh\necho \"$@\" >> {log}\nwhile [ $# -gt 0 ]; do\n  if [ \"$1\" = -i ]; then cat \"$2\" >> {log}; ls -l \"$2\" >> {log}; fi\n  shift\ndone\nexit 1\n",
        log = log.display()
    );
    programs::write_executable(&script, &text);
    let command = format!("{} -o User=x", script.display());
    fixture.base.cx.env("GIT_SSH_COMMAND", command);

    // `the key` in base64.
    let source = "git::ssh://git@localhost/a.git?ref=v1&sshkey=dGhlIGtleQ==";
    fixture.root("a", [("x", source)]);
    let outcome = fixture.install("a", []).expect_code(exit_code::REMOTE);
    assert!(!outcome.to_string().contains("dGhlIGtleQ"), "{outcome}");

    let log = fs::read_to_string(log).unwrap();
    assert!(log.starts_with("-o User=x -i "), "{log}");
    assert!(log.contains("\nthe key-rw-------"), "{log}");

    let modules = fixture.installed("a", "");
    assert_eq!(tree::names(&modules), [""; 0]);
    assert!(!fixture.cache_contains("the key"));

    fixture.root("b", [("x", "git::ssh://git@localhost/a.git?sshkey=***")]);
    let outcome = fixture.install("b", []).expect_code(exit_code::LOCAL);
    let expected = "refused the git source: its `sshkey` is not base64";
    assert!(outcome.stderr.contains(expected), "{outcome}");
}

/// Serves `/m/acme/far/any` 1.0.0 with `location` in the response body, and returns the root module's directory.
fn direct(fixture: &mut ModuleFixture, location: &str, with_token: bool) -> &'static str {
    let base = "/m/acme/far/any";
    let list = "{\"modules\":[{\"versions\":[{\"version\":\"1.0.0\"}]}]}";
    let versions = format!("{base}/versions");
    fixture.server.route(&versions, Reply::body(list));
    let body = format!("{{\"location\":\"{location}\",\"use_registry_credentials\":{with_token}}}");
    let download = format!("{base}/1.0.0/download");
    fixture.server.route(&download, Reply::body(body));

    let url = fixture.server.url("/m/");
    let host = format!("host \"{HOST}\" {{\n  services = {{ \"modules.v1\" = \"{url}\" }}\n}}\n");
    let token = format!("credentials \"{HOST}\" {{\n  token = \"opensesame\"\n}}\n");
    fixture.base.cx.config(&(host + &token));

    fixture.root("a", [("x", &format!("{HOST}/acme/far/any"))]);
    "a"
}

fn is_authorised(request: &Request) -> bool {
    request.header("authorization") == Some("Bearer opensesame")
}

/// A module archive, to be served from a URL without a file extension.
fn archive() -> Reply {
    Reply::body(zip(&[archive_file("main.tf", "# direct\n")]))
}

#[test]
fn registry_can_request_its_token_for_the_archive() {
    for with_token in [true, false] {
        let mut fixture = ModuleFixture::new();
        let root = direct(&mut fixture, "../package", with_token);
        let path = "/m/acme/far/any/package";
        fixture.server.route(path, archive());

        fixture.install(root, ["--tool", "tofu"]).expect_code(0);

        assert_eq!(fixture.content(root, "x/main.tf"), "# direct\n");
        let requests = fixture.server.requests_for(path);
        assert_eq!(requests.len(), 1);
        assert_eq!(is_authorised(&requests[0]), with_token);
        let list_requests = fixture.server.requests_for("/m/acme/far/any/versions");
        assert!(is_authorised(&list_requests[0]));
    }
}

#[test]
fn token_does_not_leave_the_registry_with_a_location_or_a_redirect() {
    let elsewhere = TestServer::builder().transport(server::Transport::Plain).start();
    elsewhere.route("/package", archive());

    let mut fixture = ModuleFixture::new();
    let root = direct(&mut fixture, &elsewhere.url("/package"), true);
    fixture.install(root, ["--tool", "tofu"]).expect_code(0);

    let mut fixture = ModuleFixture::new();
    let root = direct(&mut fixture, "/package", true);
    let redirect = Reply::redirect(&elsewhere.url("/package"));
    fixture.server.route("/package", redirect);
    fixture.install(root, ["--tool", "tofu"]).expect_code(0);
    assert!(is_authorised(&fixture.server.requests_for("/package")[0]));
    assert_eq!(fixture.content(root, "x/main.tf"), "# direct\n");

    let requests = elsewhere.requests();
    assert_eq!(requests.len(), 2);
    for request in requests {
        assert_eq!(request.header("authorization"), None);
    }
}

#[test]
fn missing_ref_repository_or_archive_is_not_found() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "")], "v1");
    let gone = repository.source("?ref=v1").replace("net", "none");

    for (source, message) in [
        (repository.source("?ref=nope"), "git ls-remote"),
        (gone, "a server may hide repositories"),
        (fixture.server.url("/none.zip"), "a server may hide packages"),
    ] {
        fixture.root("a", [("x", &source)]);
        let outcome = fixture.install("a", []).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains(message), "{source}: {outcome}");
    }
}

#[test]
fn git_fetch_is_retried_after_transient_failures_only() {
    const REFS: &str = "/net.git/info/refs";
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "")], "v1");
    fixture.root("a", [("x", &repository.source("?ref=v1"))]);

    let [refused, limited] = [403, 429].map(|status| {
        fixture.server.fault(REFS, Fault::status(status));
        let outcome = fixture.install("a", []).expect_code(exit_code::REMOTE);
        assert!(outcome.stderr.contains(&format!("error: {status}")), "{outcome}");

        fixture.server.clear_faults();
        fixture.requests().len()
    });
    assert_eq!(limited, refused + 1, "the fixture allows one retry");

    fixture.server.fault_when(REFS, When::First(refused), Fault::HangUp);
    fixture.install("a", []).expect_code(0);
}

#[test]
fn thousands_of_tags_are_fetched_into_a_mirror_and_stay_where_they_were() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let origin = fixture.base.cx.path("web/net.git");
    // Together, the tag names exceed the length limit of a command line.
    let name = "x".repeat(200);
    let point_to = |commit: &str| {
        let lines = (0..6000).map(|number| format!("{commit} refs/tags/{name}{number}\n"));
        fs::write(origin.join("packed-refs"), lines.collect::<String>()).unwrap();
        git(&origin, &["update-server-info"]);
    };

    let first = repository.commit([("main.tf", "# one\n")], "v1");
    fixture.root("a", [("x", &repository.source("?ref=main"))]);
    mirror_root_a(&fixture, &[]).expect_code(0);

    point_to(&first);
    mirror_root_a(&fixture, &[]).expect_code(0);

    let second = repository.commit([("main.tf", "# two\n")], "v2");
    point_to(&second);
    mirror_root_a(&fixture, &[]).expect_code(0);

    let refs = [("old", format!("?ref={name}5999")), ("new", "?ref=v2".to_owned())];
    let calls = refs.map(|(name, query)| (name, repository.source(&query)));
    fixture.root("a", calls.each_ref().map(|(name, source)| (*name, source.as_str())));
    fixture.install("a", ["--mirror", "../mirror"]).expect_code(0);
    assert_eq!(fixture.content("a", "old/main.tf"), "# one\n");
    assert_eq!(fixture.content("a", "new/main.tf"), "# two\n");
}

#[test]
fn no_submodule_is_fetched_offline() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let other = fixture.repository("other");
    let commit = other.commit([("main.tf", "")], "v1");
    add_submodule(&repository, "sub", other.url.trim_start_matches("git::"), &commit);
    repository.commit([("main.tf", "")], "v1");
    fixture.root("a", [("x", &format!("git::file://{}", repository.work.display()))]);
    fixture.install("a", ["--offline"]).expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");
    assert_eq!(fixture.requests(), [""; 0]);

    fixture.install("a", []).expect_code(0);
}

#[test]
fn git_attributes_apply_to_gitmodules() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    add_submodule(&repository, "sub", "../$Id$.git", &"1".repeat(40));
    repository.commit([("main.tf", ""), (".gitattributes", ".gitmodules ident\n")], "v1");
    let id = git(&repository.work, &["rev-parse", "HEAD:.gitmodules"]);
    fixture.root("a", [("m", &repository.source("?ref=v1"))]);

    let outcome = fixture.install("a", []);
    assert!(outcome.stderr.contains(&id), "{outcome}");
}

#[test]
fn names_that_differ_in_invalid_bytes_are_not_confused() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    add_submodule(&repository, "sub", "../other.git", &"1".repeat(40));
    let list =
        b"[submodule \"\xff\"]\npath = sub\nurl = ../o.git\n[submodule \"\xfe\"]\nupdate = none\n";
    fs::write(repository.work.join(".gitmodules"), list).unwrap();
    repository.commit([("main.tf", "")], "v1");
    fixture.root("a", [("m", &repository.source("?ref=v1"))]);

    let outcome = fixture.install("a", []);
    assert!(outcome.stderr.contains("is not UTF-8"), "{outcome}");
}
