//! Where packages come from: the methods of `provider_installation`, implied local mirrors, `dev_overrides`.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, lock_header};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::provider_mirror::with_mirrored_versions;
use provender_test_support::registry::paths;
use provender_test_support::server::Transport;
use provender_test_support::{ProviderSpec, Reply, TestServer, exit_code, tree};
use serde_json::json;

fn h1_lock(fixture: &Fixture, version: &str) -> String {
    let h1 = fixture.registry.h1("acme/net", version, LINUX);
    format!(
        "{}\nprovider \"{HOST}/acme/net\" {{\n  version = \"{version}\"\n  hashes = [\n    \"{h1}\",\n  ]\n}}\n",
        lock_header("terraform")
    )
}

fn network_mirror(server: &TestServer, more: &str) -> String {
    format!("network_mirror {{\n  url = \"{}\"\n{more}\n}}\n", server.url("/"))
}

#[test]
fn filesystem_mirror_serves_without_a_request() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    fixture.methods(&fixture.filesystem_mirror(""));
    fixture.root([("acme/net", "")]);

    let outcome = fixture.install([]).expect_code(0);
    assert!(outcome.stderr.contains("(checksum only"), "{outcome}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    assert_eq!(fixture.lock_file(), Some(h1_lock(&fixture, "1.1.0")));

    // An installed package that matches the lock file needs no source.
    fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).expect("it is there");
    fixture.install([]).expect_code(0);
}

#[test]
fn unpacked_package_of_a_mirror_is_linked_to() {
    let mut fixture = with_mirrored_versions(&[]);
    let dir = fixture.cx.work_dir().join("mirror");
    let destination = dir.to_str().expect("text").to_owned();
    let address = format!("{HOST}/acme/net@1.0.0");
    fixture.run(["install", &address, "--dir", &destination, "--platform", LINUX]).expect_code(0);
    let before = tree::tree_with_digests(&dir);

    fixture.methods(&fixture.filesystem_mirror(""));
    fixture.root([("acme/net", "")]);

    fixture.install([]).expect_code(0);

    assert_eq!(fixture.lock_file(), Some(h1_lock(&fixture, "1.0.0")));
    let installed =
        fixture.cx.work_dir().join(format!(".terraform/providers/{HOST}/acme/net/1.0.0/{LINUX}"));
    let target = fs::canonicalize(dir.join(format!("{HOST}/acme/net/1.0.0/{LINUX}")));
    assert_eq!(fs::read_link(&installed).ok(), target.ok());
    assert_eq!(tree::tree_with_digests(&dir), before);
}

#[test]
fn changed_files_of_an_unpacked_package_do_not_match_the_lock_file() {
    let mut fixture = with_mirrored_versions(&[]);
    fixture.methods(&fixture.filesystem_mirror(""));
    let plugin = format!("mirror/{HOST}/acme/net/1.0.0/{LINUX}/terraform-provider-net");
    fixture.cx.write(&plugin, "one");
    fixture.root([("acme/net", "")]);
    fixture.install([]).expect_code(0);
    let lock = fixture.lock_file();

    fixture.cx.write(&plugin, "two");
    fixture.uninstall_in(".");

    let outcome = fixture.install([]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("matches no hash"), "{outcome}");
    assert_eq!(fixture.lock_file(), lock);
}

#[test]
fn network_mirror_serves_with_its_hashes() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    fixture.methods(&network_mirror(&server, ""));
    fixture.root([("acme/net", "")]);

    let outcome = fixture.install(["--json"]).expect_code(0);

    assert!(outcome.stdout.contains("\"checksum\""), "{outcome}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    assert_eq!(fixture.lock_file(), Some(h1_lock(&fixture, "1.1.0")));

    // The index, the catalog with the rules, the version and the archive.
    assert_eq!(server.requests().len(), 5, "{:?}", server.request_lines());
}

#[test]
fn package_of_a_trusted_network_mirror_is_fetched_once() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    fixture.methods(&network_mirror(&server, "  trust_all_hashes = true"));
    fixture.cx.env("PROVENDER_TOOL", "tofu");

    for dir in ["a", "b"] {
        fixture.root_in(dir, [("acme/net", "")]);
        fixture.install_in(dir, []).expect_code(0);
    }

    let lines = server.request_lines();
    let archives = lines.iter().filter(|line| line.contains(".zip"));
    assert_eq!(archives.count(), 1, "{lines:?}");
}

#[test]
fn mirror_token_is_sent_only_for_index_files() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    fixture.methods(&network_mirror(&server, ""));
    fixture.cx.env(format!("TF_TOKEN_{}", server.host()), "hunter2");
    fixture.root([("acme/net", "")]);

    let outcome = fixture.run(["install", "--platform", LINUX, "-vv"]).expect_code(0);

    assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
    for request in server.requests() {
        let is_document = !request.path().contains(".zip");
        let token = request.header("authorization");
        assert_eq!(token, is_document.then_some("Bearer hunter2"), "{}", request.line());
    }
}

#[test]
fn changed_archive_of_a_network_mirror_is_refused() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let archive = paths::filename("acme/net", "1.1.0", LINUX);
    let path = format!("mirror/{HOST}/acme/net/{archive}");
    let other = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    fixture.cx.write(&path, other);

    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    fixture.methods(&network_mirror(&server, ""));
    fixture.root([("acme/net", "")]);

    let outcome = fixture.install([]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("the mirror lists"), "{outcome}");
    assert_eq!(fixture.lock_file(), None);
}

#[test]
fn archive_over_http_on_another_host_than_the_mirror_needs_a_hash() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let name = format!("mirror/{HOST}/acme/net/1.1.0.json");
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    fixture.methods(&network_mirror(&server, ""));
    fixture.root([("acme/net", "")]);

    let plain = TestServer::builder().transport(Transport::Plain).start();
    let bytes = fixture.registry.archive_bytes("acme/net", "1.1.0", LINUX);
    plain.route("/net.zip", Reply::file("application/zip", bytes));
    let entry = |hashes: &[String]| {
        let entry = json!({ "url": plain.numeric_url() + "/net.zip", "hashes": hashes });
        json!({ "archives": { LINUX: entry } }).to_string()
    };

    fixture.cx.write(&name, entry(&[]));
    let outcome = fixture.install(["--no-cache"]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("without a hash"), "{outcome}");
    assert_eq!(plain.request_lines(), [""; 0]);

    let zh = fixture.registry.zh("acme/net", "1.1.0", LINUX);
    fixture.cx.write(&name, entry(&[zh]));
    fixture.install(["--no-cache"]).expect_code(0);
}

#[test]
fn newest_version_of_all_methods_comes_from_the_first_that_has_it() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    for first in [fixture.filesystem_mirror(""), network_mirror(&server, "")] {
        fixture.methods(&format!("{first}direct {{}}\n"));
        fixture.root_in("new", [("acme/net", "")]);
        fixture.root_in("old", [("acme/net", "1.1.0")]);
        fixture.registry.clear_requests();

        let outcome = fixture.install_in("new", ["--json"]).expect_code(0);
        assert!(outcome.stdout.contains("\"2.0.0\""), "{outcome}");
        assert!(outcome.stdout.contains("\"signed\""), "{outcome}");

        fixture.registry.clear_requests();
        let outcome = fixture.install_in("old", ["--json", "--no-cache"]).expect_code(0);
        assert!(!outcome.stdout.contains("\"signed\""), "{outcome}");
        assert_eq!(fixture.downloads("acme/net", "1.1.0"), 0);

        for dir in ["new", "old"] {
            fs::remove_dir_all(fixture.cx.work_dir().join(dir)).expect("it is there");
        }
    }
}

#[test]
fn mirror_at_which_the_tools_would_fail_is_named() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    let address = format!("{HOST}/acme/net");
    let explain = ["explain", &address, "--platform", LINUX];
    fixture.root([("acme/net", "")]);
    let mirror = network_mirror(&server, "");

    for (methods, is_named) in
        [(format!("{mirror}direct {{}}\n"), true), (format!("direct {{}}\n{mirror}"), false)]
    {
        fixture.methods(&methods);
        let outcome = fixture.install(["--upgrade"]).expect_code(0);
        let warning = "`terraform` and `tofu` cannot download";
        assert_eq!(outcome.stderr.contains(warning), is_named, "{outcome}");

        let outcome = fixture.run(explain).expect_code(0);
        let line = "terraform and tofu fail at 1";
        assert_eq!(outcome.stdout.contains(line), is_named, "{outcome}");
    }
}

#[test]
fn failing_mirror_is_not_replaced_by_the_registry() {
    let mut fixture = with_mirrored_versions(&[]);
    let server = TestServer::empty();
    server.route(&format!("/{HOST}/acme/net/index.json"), Reply::status(500));
    fixture.methods(&format!("{}direct {{}}\n", network_mirror(&server, "")));
    fixture.root([("acme/net", "")]);

    let outcome = fixture.install([]).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("network mirror"), "{outcome}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    let missing = fixture.cx.work_dir().join("none");
    fixture.methods(&format!(
        "filesystem_mirror {{\n  path = \"{}\"\n}}\ndirect {{}}\n",
        missing.display()
    ));
    fixture.install([]).expect_failure(exit_code::LOCAL, "cannot search the filesystem mirror");
}

#[test]
fn patterns_select_the_method() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let patterns = format!("  exclude = [\"{HOST}/acme/*\"]");
    fixture.methods(&format!("{}direct {{}}\n", fixture.filesystem_mirror(&patterns)));
    fixture.root([("acme/net", "")]);

    let outcome = fixture.run(["versions", &format!("{HOST}/acme/net")]).expect_code(0);
    assert!(outcome.stdout.contains("2.0.0"), "{outcome}");

    let patterns = format!("  include = [\"{HOST}/acme/net\"]");
    fixture.methods(&format!(
        "{}direct {{\n  exclude = [\"{HOST}/*/*\"]\n}}\n",
        fixture.filesystem_mirror(&patterns)
    ));
    let outcome = fixture.run(["versions", &format!("{HOST}/acme/net")]).expect_code(0);
    assert!(!outcome.stdout.contains("2.0.0"), "{outcome}");

    let outcome =
        fixture.run(["versions", &format!("{HOST}/acme/dns")]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("no installation method serves"), "{outcome}");
}

#[test]
fn empty_block_means_that_nothing_can_be_installed() {
    let mut fixture = with_mirrored_versions(&[]);
    fixture.methods("");
    fixture.root([("acme/net", "")]);
    let outcome = fixture.install([]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("no installation method serves"), "{outcome}");
}

#[test]
fn implied_mirror_hides_the_registry() {
    let mut fixture = Fixture::standard();
    let implied = fixture.cx.implied_mirror_dir();
    let dir = implied.to_str().unwrap();
    let below_home = implied.strip_prefix(fixture.cx.home()).unwrap();
    fixture.cx.filter(below_home.to_str().unwrap(), "[PLUGINS]");

    let address = format!("{HOST}/acme/net@1.0.0");
    fixture.install(["--dir", dir, &address]).expect_code(0);
    fixture.registry.clear_requests();

    fixture.root([("acme/net", "")]);
    fixture.install([]).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    assert_eq!(fixture.lock_file(), Some(h1_lock(&fixture, "1.0.0")));

    fixture.root_in("newer", [("acme/net", "~> 2.0")]);
    assert_snapshot!(fixture.install_in("newer", []), @"
    code: 12
    --- stdout
    --- stderr
    error: no version of `registry.example.test/acme/net` in the implied local mirror `[TEMP]/home/[PLUGINS]` matches `~> 2.0`

    hint: an implied local mirror hides the registry's versions; delete the provider from that directory to use the registry
    ");

    // With an address, `install` selects the registry's newest version, even if the mirror has an older one.
    let address = format!("{HOST}/acme/net");
    fixture.install(["--dir", dir, &address]).expect_code(0);
    assert!(implied.join(format!("{HOST}/acme/net/2.0.0/{LINUX}")).is_dir());
}

#[test]
fn vendor_directory_in_the_working_directory_is_used() {
    let fixture = Fixture::standard();
    let plugin =
        format!("terraform.d/plugins/{HOST}/acme/net/9.0.0/{LINUX}/terraform-provider-net");
    fixture.cx.write(&plugin, "x");
    fixture.root_in("a", [("acme/net", "")]);

    fixture.install_in("a", []).expect_code(0);
    assert!(fixture.cx.read("a/.terraform.lock.hcl").contains("9.0.0"));
}

#[test]
fn provider_under_development_is_left_out_and_stays_locked() {
    let mut fixture = Fixture::with_providers([
        ProviderSpec::new("acme/net").version("1.0.0"),
        ProviderSpec::new("acme/dns").version("1.0.0"),
    ]);
    fixture.root([("acme/net", ""), ("acme/dns", "")]);
    fixture.install([]).expect_code(0);
    let lock = fixture.lock_file();

    fixture.methods(&format!(
        "dev_overrides {{\n  \"{HOST}/acme/net\" = \"/opt/net\"\n}}\ndirect {{}}\n"
    ));
    fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).expect("it is there");

    for arguments in [["--upgrade"], ["--locked"]] {
        let outcome = fixture.install(arguments).expect_code(0);
        let message = format!("`{HOST}/acme/net` is not installed");
        assert!(outcome.stderr.contains(&message), "{outcome}");
        assert_eq!(fixture.lock_file(), lock);
    }

    let namespace_dir = fixture.cx.work_dir().join(format!(".terraform/providers/{HOST}/acme"));
    assert_eq!(
        tree::names(&namespace_dir).iter().filter(|name| name.starts_with("net")).count(),
        0
    );
}

#[test]
fn settings_for_requests_are_reported_where_requests_are_made() {
    let mut fixture = Fixture::standard();
    let hosts = fixture.registry.host_block(HOST);
    fixture.cx.config(&format!(
        "{hosts}registry_protocols {{\n  retry_count = 3\n}}\noci_credentials \"x.example\" {{\n  username = \"u\"\n  password = \"p\"\n}}\n"
    ));
    fixture.cx.env("PROVENDER_TOOL", "tofu");
    fixture.root([("acme/net", "1.0.0")]);

    let outcome = fixture.install([]).expect_code(0);
    assert!(
        outcome.stderr.contains("warning: `registry_protocols` ([TEMP]/cli.tfrc:"),
        "{outcome}"
    );
    assert!(!outcome.stderr.contains("oci_credentials"), "{outcome}");

    fixture.mirror(["--lock", ".terraform.lock.hcl"]).expect_code(0);
    let verify = ["mirror", "verify", "--lock", ".terraform.lock.hcl", "--platform", LINUX];
    for arguments in [
        &[&verify[..], &["--mirror", "mirror"]].concat()[..],
        &["auth", "status"],
        &["install", "--platform", LINUX, "--offline"],
    ] {
        let outcome = fixture.cx.run(arguments).expect_code(0);
        assert_eq!(outcome.stderr, "", "{arguments:?}");
    }
}

#[test]
fn offline_uses_directories_and_asks_no_mirror() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    fixture.root([("acme/net", "")]);

    fixture.methods(&format!("{}direct {{}}\n", network_mirror(&server, "")));
    fixture.install(["--offline"]).expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");

    let both =
        format!("{}{}direct {{}}\n", network_mirror(&server, ""), fixture.filesystem_mirror(""));
    fixture.methods(&both);
    fixture.install(["--offline"]).expect_code(0);
    assert_eq!(fixture.lock_file(), Some(h1_lock(&fixture, "1.1.0")));
    assert_eq!(server.requests().len() + fixture.registry.requests().len(), 0);
}

#[test]
fn package_of_a_network_mirror_is_remembered_for_offline() {
    let mut fixture = with_mirrored_versions(&["1.1.0"]);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    fixture.methods(&network_mirror(&server, ""));
    fixture.root([("acme/net", "")]);
    fixture.install([]).expect_code(0);

    fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).expect("it is there");
    drop(server);
    fixture.install(["--offline"]).expect_code(0);
}
