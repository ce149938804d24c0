//! The tools as clients of `provender serve` and of nginx, with the generated settings.

use std::fs;
use std::net::TcpListener;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, configuration, portable_provider, publish_module_version, services,
};
use provender_test_support::module::versioned_call;
use provender_test_support::nginx::Nginx;
use provender_test_support::serve::{MirrorServer, RawResponse, TOKEN};
use provender_test_support::{
    Reply, TestContext, TestRegistry, exit_code, programs, terraform, tree,
};

/// Mirrors `acme/net` 1.1.0 and the modules `app` and `deep`, which is in a subdirectory. Also
/// mirrors and then denies `acme/net` 1.0.0 and the module `old`.
fn filled_mirror() -> Option<RealToolFixture> {
    let mut fixture = RealToolFixture::without_registry()?;
    let registry =
        TestRegistry::new([portable_provider("acme/net").version("1.0.0").version("1.1.0")]);
    publish_module_version(&registry, "acme/app/any", "1.0.0", &[archive_file("main.tf", "")]);
    publish_module_version(&registry, "acme/old/any", "1.0.0", &[archive_file("main.tf", "")]);
    let requirement = configuration(&[(&format!("{HOST}/acme/net"), "")]);
    publish_module_version(
        &registry,
        "acme/deep/any",
        "1.0.0",
        &[archive_file("sub/main.tf", &requirement)],
    );
    let location = Reply::status(204).header("X-Terraform-Get", "./module.zip//sub");
    registry.route("/v1/modules/acme/deep/any/1.0.0/download", location);
    fixture.context.config(&services(&registry));

    let mirror = |name: &str| {
        fixture.provender(&["mirror", &format!("{HOST}/acme/{name}"), "--to", "mirror"]);
    };
    let denied = ["net@1.0.0", "old/any"];
    denied.into_iter().for_each(mirror);

    let rules =
        denied.map(|name| format!("deny \"{HOST}/acme/{name}\" {{ reason = \"leaks\" }}\n"));
    fixture.context.write("provender.hcl", rules.concat());
    ["app/any", "deep/any", "net"].into_iter().for_each(mirror);
    fixture.provender(&["mirror", "--config=provender.hcl", "--to", "mirror"]);
    Some(fixture)
}

fn module(name: &str) -> String {
    versioned_call(name, &format!("{HOST}/acme/{name}/any"), "1.0.0")
}

#[test]
fn init_prints_why_the_server_refuses() {
    let Some(fixture) = filled_mirror() else { return };
    let server = MirrorServer::start(&fixture.context, "mirror");
    let mut client = TestContext::new();
    server.configure(&mut client);

    for root in [module("old"), configuration(&[(&format!("{HOST}/acme/net"), "1.0.0")])] {
        client.write("main.tf", root);
        for tool in terraform::all() {
            let init = client
                .run_program(&tool.program, ["init", "-no-color"])
                .expect_code(exit_code::TOOL_ERROR);
            let printed = init.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
            assert!(printed.contains("1.0.0 is denied: leaks"), "{init}");
        }
    }
}

#[test]
fn tools_install_with_a_token_and_signed_urls() {
    let Some(fixture) = filled_mirror() else { return };
    let server = MirrorServer::start_with_token(&fixture.context, &["mirror"]);
    let login = format!("Authorization: Bearer {TOKEN}");
    assert_tools_install(&server.send("GET /settings/provender.tfrc", &[&login]).text());
}

#[test]
fn nginx_serves_a_directory_with_the_printed_settings() {
    let Some(fixture) = filled_mirror() else { return };
    let Some(program) = programs::find("nginx") else { return };

    for scheme in ["https", "http"] {
        let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let url = format!("{scheme}://127.0.0.1:{port}/tf");
        let settings = |more: &[&str]| {
            let arguments = [&["mirror", "settings", &url, "--mirror", "mirror"], more].concat();
            let temp_dir = fixture.context.path("");
            let printed = fixture.provender(&arguments).stdout;
            printed
                .replace("[TEMP]/", temp_dir.to_str().unwrap())
                .replace("[PORT]", &port.to_string())
        };

        let dir = fixture.context.path(scheme);
        let _nginx = Nginx::start(&program, &settings(&["--nginx"]), &[], port, &dir);
        match scheme {
            "https" => assert_tools_install(&settings(&[])),
            _ => assert_private_files_are_hidden(&fixture, port),
        }
    }
}

#[test]
fn stale_nginx_configuration_never_gives_the_top_of_an_archive() {
    let Some(fixture) = filled_mirror() else { return };
    let Some(program) = programs::find("nginx") else { return };

    let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let url = format!("https://127.0.0.1:{port}");
    let settings = |more: &[&str]| {
        let arguments = [&["mirror", "settings", &url, "--mirror", "mirror"], more].concat();
        let printed = fixture.provender(&arguments).stdout;
        printed
            .replace("[TEMP]/", fixture.context.path("").to_str().unwrap())
            .replace("[PORT]", &port.to_string())
    };
    let dir = fixture.context.path("nginx");
    let _nginx = Nginx::start(&program, &settings(&["--nginx"]), &[], port, &dir);

    fixture.context.write("modules/new/main.tf", "");
    let release = format!("{HOST}/acme/new/any@1.0.0");
    fixture.provender(&["publish", &release, "modules//new", "--mirror", "mirror"]);

    for tool in terraform::all() {
        let client = TestContext::new();
        fs::create_dir(client.home().join(".terraform.d")).unwrap();
        fs::write(client.home().join(".terraform.d/provender.tfrc"), settings(&[])).unwrap();
        client.write("main.tf", module("new"));

        let outcome = client.run_program(&tool.program, ["get", "-no-color"]);
        let is_right = outcome.stdout.contains("modules/new/new");
        assert!(is_right || outcome.stderr.contains("404"), "{outcome}");
    }
}

fn assert_tools_install(settings: &str) {
    for tool in terraform::all() {
        let client = TestContext::new();
        fs::create_dir(client.home().join(".terraform.d")).unwrap();
        fs::write(client.home().join(".terraform.d/provender.tfrc"), settings).unwrap();
        client.write("main.tf", module("app") + &module("deep"));

        let init = client.run_program(&tool.program, ["init", "-no-color"]).expect_code(0);
        assert!(init.stdout.contains("acme/net v1.1.0 ("), "{init}");
    }
}

fn assert_private_files_are_hidden(fixture: &RealToolFixture, port: u16) {
    let root = fixture.context.work_dir().join("mirror");
    let mut names = tree::names(&root);
    names.retain(|name| root.join(name).is_file());
    assert_eq!(names.iter().filter(|name| name.contains("/unlisted/")).count(), 2, "{names:?}");

    for name in names {
        let mut socket = std::net::TcpStream::connect(("127.0.0.1", port)).unwrap();
        let request = format!("GET /tf/{name} HTTP/1.0\r\n\r\n");
        std::io::Write::write_all(&mut socket, request.as_bytes()).unwrap();

        let is_private =
            name.starts_with("catalogs/") || name.starts_with('.') || name.contains("/unlisted/");
        assert_eq!(
            RawResponse::read(socket).status(),
            if is_private { 404 } else { 200 },
            "{name}"
        );
    }
}
