//! The rules of a mirror for the clients of a static web server, and for those without a token.

use std::fs;

use provender_test_support::fixtures::basic::{
    Fixture, net_with_versions, required_providers, run_line,
};
use provender_test_support::fixtures::names::{HOST, NET, TERRAFORM_HOST};
use provender_test_support::fixtures::served_mirror::get_authorized;
use provender_test_support::serve::MirrorServer;
use provender_test_support::server::{TestServer, Transport};
use provender_test_support::{Reply, exit_code};

fn rules_path() -> String {
    format!("archives/{}/catalog.json", "0".repeat(64))
}

/// A root module that is locked to 1.0.0 of `acme/net`, and a mirror with that version.
fn mirrored() -> Fixture {
    let fixture = Fixture::with_providers([net_with_versions(["1.0.0", "1.1.0"])]);
    fixture.root_in("root", [("acme/net", "1.0.0")]);
    run_line(&fixture, "install -C root").expect_code(0);
    run_line(&fixture, "mirror --root root --to mirror").expect_code(0);
    fixture
}

#[test]
fn public_copy_of_the_rules_is_an_index_file() {
    let fixture = mirrored();
    let path = fixture.cx.work_dir().join("mirror").join(rules_path());
    assert!(!path.exists());
    fixture.cx.write("rules.hcl", format!("deny \"{NET}@>= 2\" {{}}"));
    run_line(&fixture, "mirror verify mirror --fix --config rules.hcl").expect_code(0);
    let recorded = fs::read(&path).unwrap();

    // An earlier release has written no copy, or has left an old one.
    for writer in ["mirror verify mirror --fix", "mirror --root root --to mirror"] {
        for is_missing in [true, false] {
            if is_missing { fs::remove_file(&path) } else { fs::write(&path, "{}") }.unwrap();
            let outcome = run_line(&fixture, "mirror verify mirror");
            assert!(
                outcome.code != 0 && outcome.to_string().contains("recorded rules"),
                "{outcome}"
            );

            run_line(&fixture, writer).expect_code(0);
            assert_eq!(fs::read(&path).unwrap(), recorded);
        }
    }

    fs::remove_file(
        fixture.cx.work_dir().join(format!("mirror/catalogs/archives/{}.json", "0".repeat(64))),
    )
    .unwrap();
    run_line(&fixture, "mirror verify mirror --fix").expect_code(0);
    assert!(!path.exists());
}

#[test]
fn refusal_of_a_missing_file_counts_only_if_the_catalog_is_refused_too() {
    for (refused, expected) in [("/archives/", 0), ("/catalog.json", exit_code::AUTHENTICATION)] {
        let fixture = mirrored();
        let dir = fixture.cx.work_dir().join("mirror");
        let site = TestServer::builder().transport(Transport::Plain).directory(&dir).start();
        site.intercept(move |request| request.path().contains(refused).then(|| Reply::status(401)));

        run_line(&fixture, &format!("install -C root --mirror {}/", site.base_url()))
            .expect_code(expected);
    }
}

#[test]
fn client_without_a_token_gets_only_the_rules_for_open_packages() {
    let mut fixture = mirrored();
    fixture.cx.config(&fixture.registry.host_block(TERRAFORM_HOST));
    fixture.cx.write(
        "open/main.tf",
        required_providers([("acme/net", "1.0.0")]).replace(HOST, TERRAFORM_HOST),
    );
    let private = [NET, "git.test/secret/vpc", "*.secret.test/**", "file:///srv/secret"];
    let blocks =
        private.map(|label| format!("deny \"{label}\" {{ reason = \"secret\" }}\n")).concat();
    fixture.cx.write("rules.hcl", format!("{blocks}deny \"acme/dns\" {{ reason = \"open\" }}"));

    let serve = |config| {
        let upstream = ["mirror", "--pull-through", "--open-public-packages", "--config", config];
        let server = MirrorServer::start_with_token(&fixture.cx, &upstream);
        let install = format!("install -C open --mirror http://{}/", server.address());
        (server, install)
    };
    let (server, install) = serve("rules.hcl");
    for _ in ["pulled", "cached"] {
        run_line(&fixture, &install).expect_code(0);
    }

    let for_clients = format!("{}?server", rules_path());
    let rules = server.get(&for_clients).text();
    assert!(rules.contains("acme/dns") && !rules.contains("secret"), "{rules}");
    assert!(get_authorized(&server, &for_clients).text().contains("secret"));
    for path in
        [rules_path(), format!("{NET}/catalog.json"), "pull?repository=git.test/a".to_owned()]
    {
        assert_eq!(server.get(&path).status(), 401, "{path}");
    }
    drop(server);

    fixture.cx.write("denying.hcl", "deny \"acme/*@< 1.1\" {}");
    let (_server, install) = serve("denying.hcl");
    run_line(&fixture, &install).expect_failure(exit_code::NOT_FOUND, "is denied");
}
