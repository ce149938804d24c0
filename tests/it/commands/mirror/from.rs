//! `mirror --from`: packages from another mirror instead of their registry.

use std::fs;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::provider_mirror::{
    archive_digests, mirror_from, with_source_mirror,
};
use provender_test_support::{ProviderSpec, TestServer, exit_code};

#[test]
fn directory_and_network_mirror_give_the_same_archives() {
    let fixture = with_source_mirror();
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));

    assert!(
        mirror_from(&fixture, "mirror", &["--keys", "new.txt"])
            .expect_code(exit_code::LOCAL)
            .stderr
            .contains("new.txt")
    );

    fixture.cx.write("new.txt", "");
    for from in [server.url("/"), server.url(""), "mirror".to_owned()] {
        mirror_from(&fixture, &from, &[]).expect_code(0);
        assert_eq!(archive_digests(&fixture, "copy"), archive_digests(&fixture, "mirror"));
        for name in ["index.json", "1.1.0.json", "1.2.0-Beta1.json"] {
            let path = |dir: &str| format!("{dir}/{HOST}/acme/net/{name}");
            assert_eq!(fixture.cx.read(&path("copy")), fixture.cx.read(&path("mirror")));
        }

        for more in [&["--replace"][..], &["--keys", "new.txt"]] {
            let again = mirror_from(&fixture, &from, more).expect_code(0);
            assert!(again.stdout.contains("kept 2 provider packages"), "{again}");
        }

        fs::remove_dir_all(fixture.cx.work_dir().join("copy")).expect("it is there");
    }

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn signatures_are_passed_on() {
    let fixture = with_source_mirror();
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    for from in ["mirror", &server.url("/")] {
        mirror_from(&fixture, from, &["--require-signature"]).expect_code(0);
        fixture.run(["mirror", "verify", "--mirror", "copy", "--require-signature"]).expect_code(0);
        fs::remove_dir_all(fixture.cx.work_dir().join("copy")).expect("it is there");
    }
}

#[test]
fn registry_verifies_again_what_came_from_a_mirror_without_signatures() {
    let fixture = with_source_mirror();
    fs::remove_file(fixture.mirrored("net").join("catalog.json")).unwrap();
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    mirror_from(&fixture, &server.url("/"), &[]).expect_code(0);

    let verify = ["mirror", "verify", "--mirror", "copy", "--require-signature"];
    fixture.run(verify).expect_failure(exit_code::VERIFICATION, "--require-signature is set");

    for version in ["1.1.0", "1.2.0-Beta1"] {
        let address = format!("{HOST}/acme/net@{version}");
        fixture
            .run(["mirror", &address, "--to", "copy", "--platform", LINUX, "--require-signature"])
            .expect_code(0);
    }
    fixture.run(verify).expect_code(0);
}

#[test]
fn whole_copy_with_require_signature_takes_only_signed_packages() {
    let fixture = with_source_mirror();
    let whole = |from, to| {
        fixture.run(["mirror", "copy", "--from", from, "--to", to, "--require-signature"])
    };

    whole("mirror", "signed").expect_code(0);
    assert_eq!(archive_digests(&fixture, "signed"), archive_digests(&fixture, "mirror"));

    // `plain` has no catalog, and `copy` has a catalog without signatures.
    let name = format!("terraform-provider-net_1.1.0_{LINUX}.zip");
    let package = fs::read(fixture.mirrored("net").join(&name)).unwrap();
    fixture.cx.write(&format!("plain/{HOST}/acme/net/{name}"), package);
    mirror_from(&fixture, "plain", &[]).expect_code(0);

    for from in ["plain", "copy"] {
        let refused = whole(from, "target").expect_code(exit_code::VERIFICATION);
        assert!(refused.stderr.contains("`--require-signature` is set"), "{refused}");
        assert_eq!(archive_digests(&fixture, "target"), [""; 0]);
    }

    // Unsigned packages are refused even if an earlier run has copied them.
    fixture.run(["mirror", "copy", "--from", "copy", "--to", "target"]).expect_code(0);
    whole("copy", "target").expect_failure(exit_code::VERIFICATION, "`--require-signature` is set");
}

#[test]
fn options_that_cannot_be_obeyed_are_rejected() {
    let fixture = with_source_mirror();

    for (source, option) in [
        ("copy --from mirror", "--latest=1"),
        ("copy --from mirror", "--min-age=7d"),
        ("copy --from mirror", "--var=a=b"),
        ("copy --from mirror", "--allow-env=A"),
        ("--lock a.hcl", "--latest=2"),
        ("--lock a.hcl", "--all-versions"),
        ("import a.tar", "--min-age=7d"),
    ] {
        let command = format!("mirror {source} --mirror copy {option}");
        let refused = fixture.cx.run(command.split(' ')).expect_code(exit_code::USAGE);

        assert!(refused.stderr.contains(option.split('=').next().unwrap()), "{refused}");
        assert!(!fixture.cx.work_dir().join("copy").exists());
    }
}

#[test]
fn package_that_is_only_unpacked_cannot_be_mirrored() {
    let fixture = with_source_mirror();
    let plugin = format!("plugins/{HOST}/acme/net/1.0.0/{LINUX}/terraform-provider-net");
    fixture.cx.write(&plugin, "x");
    let outcome = mirror_from(&fixture, "plugins", &[]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("only unpacked"), "{outcome}");
}

#[test]
fn other_sources_than_directories_and_https_urls_are_refused() {
    let fixture = with_source_mirror();
    mirror_from(&fixture, "http://mirror.example/", &[])
        .expect_failure(exit_code::USAGE, "is not the URL of a mirror");
    mirror_from(&fixture, "ftp://server/", &[])
        .expect_failure(exit_code::USAGE, "is not the URL of a mirror");
    mirror_from(&fixture, "nowhere", &[])
        .expect_failure(exit_code::LOCAL, "`nowhere` is not a directory");
    let outcome = mirror_from(&fixture, "https://mirror.example/", &["--offline"])
        .expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("--offline"), "{outcome}");
}

#[test]
fn no_page_or_program_is_unpacked_in_a_mirror() {
    let net = ProviderSpec::new("acme/net").version("1.0.0-RC.1");
    let net = net.extra_file("README.md", b"").version("1.0.0-A").extra_file("x.php.txt", b"");
    let fixture = Fixture::with_providers([net.version("1.0.0").extra_file("index.html", b"")]);

    let mirror = |version: &str| fixture.mirror([format!("{HOST}/acme/net@{version}").as_str()]);
    mirror("1.0.0-RC.1").expect_code(0);
    mirror("1.0.0").expect_code(0);

    let outcome = mirror("1.0.0-A").expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("show or run its file `x.php.txt`"), "{outcome}");
    assert!(fixture.names("mirror").iter().all(|name| !name.contains(".php")));
}
