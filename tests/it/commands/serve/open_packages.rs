//! `--open-public-packages` on a server with private upstreams (promises 6 and 9).

use provender_test_support::fixtures::module_mirror::{locate, publish_module_files};
use provender_test_support::fixtures::names::{HOST, TERRAFORM_HOST};
use provender_test_support::fixtures::private_server::PrivateServerFixture;
use provender_test_support::fixtures::served_mirror::get_authorized;
use provender_test_support::serve::MirrorServer;

#[test]
fn open_package_reaches_no_private_location_whoever_asks() {
    let mut private = PrivateServerFixture::new();
    let secret = private.repository("private/net.git", "# private", None);
    let without_login = private.repository("intranet.git", "# private", None);

    let fixture = &mut private.base;
    let modules = fixture.registry.url("/v1/modules/");
    let block =
        |host| format!("host \"{host}\" {{ services = {{ \"modules.v1\" = \"{modules}\" }} }}\n");
    fixture.cx.config(&[HOST, TERRAFORM_HOST].map(block).concat());
    let versions = ["1.0.0", "2.0.0", "3.0.0"];
    publish_module_files(fixture, "acme/evil/any", &versions, &[]);
    locate(fixture, "acme/evil/any", "1.0.0", &secret);
    locate(fixture, "acme/evil/any", "2.0.0", &without_login);
    locate(fixture, "acme/evil/any", "3.0.0", "git::https://git.example.com/intranet.git");

    let rule =
        format!("[url \"{}/\"]\ninsteadOf = https://git.example.com/\n", private.web.display());
    private.git_settings(&rule);

    let host = private.server.host();
    let options = format!(
        "mirror --open-public-packages --upstream {HOST} --upstream {host} --allow-host {host}"
    );
    let server =
        MirrorServer::start_with_token(&private.base.cx, &options.split(' ').collect::<Vec<_>>());
    let package =
        |registry, version| format!("modules/{registry}/acme/evil/any/{version}/module.zip");

    for version in versions {
        // The same location works for a private registry, whose packages need a token.
        assert_eq!(server.get(&package(HOST, version)).status(), 401);
        let control = get_authorized(&server, &package(HOST, version));
        assert_eq!(control.status(), 200, "{version}: {}", control.text());
        private.server.clear_requests();

        let open = package(TERRAFORM_HOST, version);
        assert_ne!(server.get(&open).status(), 200);
        assert_ne!(get_authorized(&server, &open).status(), 200);
        assert!(private.server.requests().is_empty());
    }

    assert_eq!(
        server.get(&format!("modules/{TERRAFORM_HOST}/acme/base/any/1.0.0/module.zip")).status(),
        200
    );
}
