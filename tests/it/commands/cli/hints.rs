//! A hint names the real cause.

use std::io::{self, Write as _};
use std::net::TcpListener;
use std::thread;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::module::call;
use provender_test_support::server::Transport;
use provender_test_support::{Reply, TestServer, exit_code};

#[test]
fn provider_without_a_source_is_explained() {
    let mut fixture = Fixture::standard();
    let config =
        fixture.registry.host_block(HOST) + &fixture.registry.host_block("registry.terraform.io");
    fixture.cx.config(&config);
    fixture.root([("acme/net", "")]);
    fixture.cx.write("calls.tf", call("m", "./m"));
    fixture.cx.write("m/main.tf", "resource \"net_x\" \"a\" {}\n");

    let outcome = fixture.install(["--tool=terraform"]).expect_code(exit_code::NOT_FOUND);
    let expected = format!("hint: if you mean `{HOST}/acme/net`, add it to `required_providers`");
    assert!(outcome.stderr.contains(&expected) && !outcome.stderr.contains("token"), "{outcome}");
}

#[test]
fn version_zero_is_explained() {
    let fixture = Fixture::standard();
    let name =
        format!("terraform.d/plugins/{HOST}/acme/net/terraform-provider-net_0.0.0_{LINUX}.zip");
    fixture.cx.write(&name, zip(&[archive_file("terraform-provider-net", "")]));

    for constraint in ["", "0.0.0"] {
        fixture.root([("acme/net", constraint)]);
        let outcome = fixture.install([]).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("only version 0.0.0 of"), "{outcome}");
    }
}

#[test]
fn lock_repairs_constraints_as_the_hint_says() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", ">= 1.0")]);
    fixture.run(["lock"]).expect_code(0);
    let canonical = fixture.lock_file().unwrap();

    for (constraint, command) in [(">= 1.0", "lock"), (">=1.0.0", "lock --upgrade"), ("^1", "lock")]
    {
        fixture.cx.write(".terraform.lock.hcl", canonical.replace(">= 1.0.0", constraint));
        fixture.install([]).expect_failure(exit_code::LOCAL, "cannot use the lock file");
        fixture
            .run(["lock", "--check"])
            .expect_failure(exit_code::DIFFERENCE, "in a `constraints` line");

        fixture.cx.run(command.split(' ')).expect_code(0);
        assert_eq!(fixture.lock_file().unwrap(), canonical, "{constraint}");
    }
}

#[test]
fn registry_with_plain_http_works_with_the_hinted_host_block() {
    let mut fixture = Fixture::standard();
    let server = TestServer::builder().transport(Transport::Plain).start();
    let versions = r#"{"modules":[{"versions":[{"version":"1.0.0"}]}]}"#;
    server.route("/v1/modules/acme/vpc/aws/versions", Reply::body(versions));

    // The test server would wait for the end of a request, so another port rejects the handshake.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let host = listener.local_addr().unwrap();
    thread::spawn(move || {
        let (mut stream, _) = listener.accept()?;
        stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n")?;
        io::copy(&mut stream, &mut io::sink())
    });
    let address = format!("{host}/acme/vpc/aws");

    let outcome = fixture.run(["versions", &address]).expect_code(exit_code::REMOTE);
    let block = outcome.stderr.split('`').find(|literal| literal.starts_with("host "));
    let block = block.unwrap_or_else(|| panic!("{outcome}"));

    let block = block.replace("[PORT]", &host.port().to_string());
    fixture.cx.config(&block.replace(&format!("http://{host}/"), &server.url("/")));
    fixture.run(["versions", &address]).expect_code(0);
}
