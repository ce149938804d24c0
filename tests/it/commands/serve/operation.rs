//! Reloading, variables, the checks at the start, and what an operator sees.

use std::fs;

use jiff::Timestamp;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::served_mirror::{mirror_to, served_archive_path};
use provender_test_support::registry::paths;
use provender_test_support::serve::{MirrorServer, TOKEN};
use provender_test_support::signing::Signer;
use provender_test_support::tls::Authority;
use provender_test_support::{Fault, ProviderSpec, Signing};

const NEW_TOKEN: &str = "next-token-0123456789";

fn mirrored_fixture() -> Fixture {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    fixture
}

fn status_with(server: &MirrorServer, token: &str) -> u16 {
    server.send("GET /", &[&format!("Authorization: Bearer {token}")]).status()
}

fn page(server: &MirrorServer, path: &str) -> String {
    let login = format!("Authorization: Bearer {TOKEN}");
    server.send(&format!("GET /{path}"), &["Accept: text/html", &login]).text()
}

/// The log of a server that is stopped right after its start.
fn startup_log(fixture: &Fixture, arguments: &str) -> String {
    let mut server = MirrorServer::from_command(fixture.cx.command(arguments.split(' ')));
    server.signal("TERM");

    let (_, _, stderr) = server.wait();
    stderr
}

#[test]
fn tokens_follow_their_file_and_an_empty_one_opens_nothing() {
    let fixture = mirrored_fixture();
    let mut server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);

    fixture.cx.write("tokens", format!("{TOKEN}\ntypo\n"));
    server.wait_for_stderr("kept only the tokens on valid lines");
    assert!(page(&server, "").contains("Cannot reload the tokens"));

    fixture.cx.write("tokens", "");
    server.wait_for_stderr("reloaded the tokens");
    assert_eq!([server.get("").status(), status_with(&server, TOKEN)], [401, 401]);

    fixture.cx.write("tokens", NEW_TOKEN);
    server.wait_for_stderr("reloaded the tokens");
    assert_eq!(status_with(&server, NEW_TOKEN), 200);
}

#[test]
fn sighup_reloads_and_does_not_stop_the_server() {
    let fixture = mirrored_fixture();
    let mut server = MirrorServer::start(&fixture.cx, "mirror");

    for _ in 0..2 {
        server.signal("HUP");
        server.wait_for_stderr("reloaded the rules");
        assert_eq!(server.get("healthz").status(), 200);
    }

    server.terminate();
    assert_eq!(server.wait().0, Some(0));
}

#[test]
fn new_certificate_is_used_once_its_key_has_arrived() {
    let mut fixture = mirrored_fixture();
    let mut server = MirrorServer::start_with_tls(&fixture.cx, "mirror");
    let url = server.url.clone();
    let list_versions = ["versions", NET, "--mirror", &url];
    let authority = Authority::generate();
    let (certificate, key) = authority.server_pem(&[]);

    fixture.cx.write("server.pem", certificate);
    server.wait_for_stderr("keeping the old certificate");
    fixture.cx.run(list_versions).expect_code(0);

    fixture.cx.write("server.key", key);
    server.wait_for_stderr("reloaded the certificate");
    let new_ca = fixture.cx.write("new-ca.pem", authority.pem());
    fixture.cx.env("SSL_CERT_FILE", new_ca);
    fixture.cx.run(list_versions).expect_code(0);
}

#[test]
fn variables_configure_a_server_without_default_upstreams() {
    let mut fixture = Fixture::standard();
    fixture.cx.env("PROVENDER_MIRROR", "mirror");
    fixture.cx.env("PROVENDER_SERVE_UPSTREAM", HOST);
    fixture.cx.env("PROVENDER_SERVE_NO_DEFAULT_UPSTREAMS", "true");
    fixture.cx.env("PROVENDER_SERVE_LISTEN", "the command line overrides this");
    let server = MirrorServer::from_command(fixture.cx.command(["serve"]));

    let settings = server.get("settings/provender.tfrc").text();
    assert!(settings.contains(HOST) && !settings.contains("registry.terraform.io"), "{settings}");

    assert_eq!(server.get(&served_archive_path("1.0.0")).status(), 200);
    for path in [
        "registry.terraform.io/acme/net/versions",
        "git/github.com/acme/net/info/refs?service=git-upload-pack",
    ] {
        assert_eq!(server.get(path).status(), 404, "{path}");
    }
}

#[test]
fn startup_warns_about_missing_tools_and_ignored_settings() {
    let mut fixture = Fixture::standard();
    fs::create_dir(fixture.cx.work_dir().join("mirror")).unwrap();
    let pull = format!("serve mirror --upstream {HOST}");
    let log = startup_log(&fixture, &pull);
    assert!(!log.contains("warning"), "{log}");

    fixture.cx.config("provider_installation {\n filesystem_mirror {\n path = \"/m\"\n }\n}\n");
    fixture.cx.env("PATH", fixture.cx.path("bin"));
    fixture.cx.env("PROVENDER_SERVE_TOKENFILE", "tokens");
    fixture.cx.env("TF_TOKEN_registry_example_test", TOKEN);

    let cases: [(&str, &[&str]); 3] = [
        (&pull, &["`provider_installation`", "cannot run `git`", "_TOKENFILE`", "`--allow-host "]),
        ("serve mirror --list-ttl 1h --max-size 1GiB", &["`--list-ttl`", "`--max-size`"]),
        ("serve mirror --pull-through --offline", &["ignoring `--pull-through`"]),
    ];
    for (arguments, expected) in cases {
        let log = startup_log(&fixture, arguments);

        for text in expected {
            assert!(log.contains(text), "{text}: {log}");
        }
        for line in log.lines() {
            assert!(line.split(' ').next().unwrap().parse::<Timestamp>().is_ok(), "{line}");
        }
    }
}

#[test]
fn pages_show_the_size_a_refused_key_and_an_outage() {
    let fixture = mirrored_fixture();
    let untrusted = Signer::untrusted().armor();
    let net = ProviderSpec::new("acme/net").signing(Signing::UntrustedKey).edit_download(|json| {
        json["signing_keys"]["gpg_public_keys"][0]["ascii_armor"] = untrusted.into();
    });
    fixture.registry.publish(&net.version("3.0.0"));
    let arguments = ["serve", "mirror", "--upstream", HOST, "--max-size=1GiB", "--list-ttl=0m"];
    let server = MirrorServer::from_command(fixture.cx.command(arguments));
    let package = format!("-/providers/{NET}");

    let size = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX).len();
    let home = page(&server, "");
    assert!(home.contains(&format!("value=\"{size}\" max=\"1073741824\"")), "{home}");
    assert!(!home.contains("Needs attention") && !home.contains(">down<"), "{home}");

    server.get(&format!("{NET}/3.0.0/download/linux/amd64"));
    fixture.registry.fault(&paths::versions("acme/net"), Fault::status(503));
    server.get(&format!("{NET}/versions"));

    for (path, outage) in [("", ">down<"), (package.as_str(), "The upstream is down")] {
        let text = page(&server, path);
        assert!(text.contains("--accept-new-keys") && text.contains(outage), "{text}");
    }
}
