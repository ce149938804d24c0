//! Mirrors in OCI registries: they have the layout that OpenTofu expects, and commands treat them
//! like directories.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use provender_test_support::archive::{archive_file, release_entries, zip};
use provender_test_support::external_store::ExternalStore;
use provender_test_support::fixtures::basic::{CONFIG, Fixture};
use provender_test_support::fixtures::buckets::is_read_like_a_directory;
use provender_test_support::fixtures::module_mirror::{
    app_address, publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::module::call;
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::server::Transport;
use provender_test_support::{
    Fault, Outcome, ProviderSpec, Reply, TestServer, exit_code, terraform,
};
use serde_json::{Value, json};

const DARWIN: &str = "darwin_arm64";

fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net").platforms([LINUX, DARWIN])
}

pub(in crate::commands) fn fixture<const N: usize>(
    versions: [&str; N],
) -> (Fixture, TestOciRegistry) {
    let net = versions.into_iter().fold(net(), ProviderSpec::version);
    (Fixture::with_providers([net]), TestOciRegistry::start(OciAuth::None))
}

pub(in crate::commands) fn mirror(fixture: &Fixture, to: &str, more: &[&str]) -> Outcome {
    let address = format!("{HOST}/acme/net");
    let mut arguments = vec!["mirror", &address, "--to", to, "--all-versions"];
    arguments.extend(if more.contains(&"--platform") {
        [].as_slice()
    } else {
        &["--platform", LINUX]
    });
    arguments.extend(more);
    fixture.cx.run(arguments)
}

/// Does what `docker login` does, as `robot` with the password `secret`.
pub(super) fn log_in(fixture: &Fixture, oci: &TestOciRegistry) {
    store_login(fixture, oci, &json!({ "auth": "cm9ib3Q6c2VjcmV0" }));
}

/// Writes Docker's configuration file with this entry for the registry.
fn store_login(fixture: &Fixture, oci: &TestOciRegistry, entry: &Value) {
    let login = json!({ "auths": { oci.server.host(): entry } });
    let file = fixture.cx.home().join(".docker/config.json");
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, login.to_string()).unwrap();
}

/// The repository of the provider.
pub(in crate::commands) fn repository() -> String {
    format!("m/{HOST}/acme/net")
}

/// The platforms that OpenTofu sees of a version.
fn platforms(oci: &TestOciRegistry, version: &str) -> Vec<String> {
    let index = oci.manifest(&repository(), version);
    let platform = |manifest: &Value| {
        let os = &manifest["platform"]["os"];
        let architecture = &manifest["platform"]["architecture"];
        format!("{}_{}", os.as_str().unwrap(), architecture.as_str().unwrap())
    };
    index["manifests"].as_array().unwrap().iter().map(platform).collect()
}

#[test]
fn opentofu_finds_the_packages_of_the_publisher() {
    let (fixture, oci) = fixture(["1.0.0", "1.1.0+b1"]);

    mirror(&fixture, &oci.url("m"), &["--platform", LINUX, "--platform", DARWIN]).expect_code(0);
    mirror(&fixture, "mirror", &[]).expect_code(0);

    let index = oci.manifest(&repository(), "1.1.0_b1");
    assert_eq!(index["mediaType"], "application/vnd.oci.image.index.v1+json");
    assert_eq!(index["artifactType"], "application/vnd.opentofu.provider");
    assert_eq!(platforms(&oci, "1.1.0_b1"), [DARWIN, LINUX]);

    let entry = &index["manifests"][1];
    let target = "application/vnd.opentofu.provider-target";
    assert_eq!(entry["artifactType"], target);
    let image = oci.manifest(&repository(), entry["digest"].as_str().unwrap());
    assert_eq!(
        (&image["artifactType"], &image["mediaType"]),
        (&json!(target), &entry["mediaType"])
    );

    let layers = image["layers"].as_array().unwrap();
    let packages: Vec<_> =
        layers.iter().filter(|layer| layer["mediaType"] == "archive/zip").collect();
    let archive = format!("terraform-provider-net_1.1.0+b1_{LINUX}.zip");
    let archive = fs::read(fixture.mirrored("net").join(archive)).unwrap();
    assert_eq!(packages.len(), 1);
    assert_eq!(packages[0]["size"], archive.len());
}

#[test]
fn registry_is_listed_verified_and_read_like_a_directory() {
    let (fixture, oci) = fixture(["1.0.0", "1.1.0+b1", "1.2.0-Beta1"]);
    is_read_like_a_directory(&fixture, &oci.url("m"));
}

#[test]
fn docker_registry_is_listed_verified_and_read_like_a_directory() {
    let net = net().version("1.0.0").version("1.1.0+b1").version("1.2.0-Beta1");
    let fixture = Fixture::with_providers([net]);
    let Some(registry) = ExternalStore::oci(&fixture.cx) else { return };

    is_read_like_a_directory(&fixture, &format!("oci://{}/m", registry.address));
}

#[test]
fn tofu_installs_the_allowed_version_from_docker_registry() {
    let platform = provender_foundation::address::Platform::current().to_string();
    let net = ProviderSpec::new("acme/net").platforms([&platform]);
    let mut fixture =
        Fixture::with_providers([net.version("1.0.0").payload_size(18 << 20).version("1.1.0")]);
    let Some(registry) = ExternalStore::oci(&fixture.cx) else { return };
    let Some(tofu) = terraform::tofu() else { return };

    let url = format!("oci://{}/m", registry.address);
    mirror(&fixture, &url, &["--platform", &platform]).expect_code(0);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&fixture, &url, &["--platform", &platform, CONFIG]).expect_code(0);

    let template = format!("{}/m/${{hostname}}/${{namespace}}/${{type}}", registry.address);
    fixture.cx.config(&format!(
        "provider_installation {{\n  oci_mirror {{\n    repository_template = \"{template}\"\n  }}\n}}\n"
    ));
    fixture.root([("acme/net", ">= 1.0")]);
    fixture.cx.run_program(&tofu.program, ["init", "-no-color"]).expect_code(0);

    let lock = fixture.lock_file().unwrap();
    assert!(lock.contains(&fixture.registry.h1("acme/net", "1.0.0", &platform)), "{lock}");
}

#[test]
fn module_is_installed_from_docker_registry() {
    let fixture = registry_with_app_module();
    publish_module_files(
        &fixture,
        "acme/small/any",
        &["1.0.0"],
        &[archive_file("main.tf", "# small")],
    );
    let Some(registry) = ExternalStore::oci(&fixture.cx) else { return };

    let url = format!("oci://{}/m", registry.address);
    let address = format!("{HOST}/acme/small/any");
    fixture.run(["mirror", &address, "--to", &url]).expect_code(0);

    fixture.cx.write("main.tf", call("small", &format!("{url}/modules/{address}")));
    fixture.run(["install", "--no-cache", "--tool", "tofu", "--modules-only"]).expect_code(0);
    assert_eq!(fixture.cx.read(".terraform/modules/small/main.tf"), "# small");
}

#[test]
fn provider_of_12_mib_is_written_and_read() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net")
        .version("1.0.0")
        .payload_size(12 << 20)]);
    let oci = TestOciRegistry::start(OciAuth::None);
    let url = oci.url("m");
    let copy = oci.url("copy");

    mirror(&fixture, &url, &["--no-cache"]).expect_code(0);
    mirror(&fixture, &copy, &["--no-cache", "--from", &url]).expect_code(0);
    fixture.run(["mirror", "verify", "--no-cache", "--mirror", &copy]).expect_code(0);

    fixture.root([("acme/net", "1.0.0")]);
    for command in ["lock", "install"] {
        fixture.run([command, "--no-cache", "--mirror", &copy, "--platform", LINUX]).expect_code(0);
    }
}

#[test]
fn module_of_12_mib_is_written_and_read() {
    let fixture = registry_with_app_module();
    let mut files = release_entries("large", "1.0.0", "5", 12 << 20);
    files.push(archive_file("main.tf", "#"));
    publish_module_files(&fixture, "acme/large/any", &["1.0.0"], &files);

    let oci = TestOciRegistry::start(OciAuth::None);
    let address = format!("{HOST}/acme/large/any");
    fixture.cx.run(["mirror", &address, "--to", &oci.url("m")]).expect_code(0);

    fixture.cx.write("main.tf", call("it", &oci.url(&format!("m/modules/{address}"))));
    fixture.run(["install", "--no-cache", "--tool", "tofu", "--modules-only"]).expect_code(0);
    let installed = ".terraform/modules/it/terraform-provider-large_v1.0.0_x5";
    assert!(fixture.cx.work_dir().join(installed).metadata().unwrap().len() > 12 << 20);
}

#[test]
fn run_with_nothing_new_changes_nothing() {
    let (fixture, oci) = fixture(["1.0.0", "1.1.0", "1.2.0"]);
    let url = oci.url("m");
    mirror(&fixture, &url, &[]).expect_code(0);
    oci.server.clear_requests();

    let kept = mirror(&fixture, &url, &[]).expect_code(0);
    assert!(kept.stdout.contains("kept 3 provider packages"), "{kept}");
    let lines = oci.server.request_lines();
    assert!(lines.iter().all(|line| line.starts_with("GET")), "{lines:#?}");
    assert!(lines.len() < 20, "{lines:#?}");
}

#[test]
fn logins_come_from_docker_and_go_to_the_registry() {
    for auth in [OciAuth::Basic, OciAuth::Token] {
        let fixture = Fixture::with_providers([net().version("1.0.0")]);
        let oci = TestOciRegistry::start(auth("robot:secret".into()));
        let url = oci.url("m");

        let refused = mirror(&fixture, &url, &[]).expect_code(exit_code::AUTHENTICATION);
        assert!(refused.stderr.contains("docker login"), "{refused}");

        log_in(&fixture, &oci);
        mirror(&fixture, &url, &[]).expect_code(0);
        fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
    }
}

#[test]
fn logins_of_variables_are_tried_before_the_default_files() {
    for (auth, variable, value) in [
        (OciAuth::Basic("robot:secret".into()), "DOCKER_CONFIG", "ci"),
        (OciAuth::Token("robot:secret".into()), "REGISTRY_AUTH_FILE", "ci/config.json"),
    ] {
        let mut fixture = Fixture::with_providers([net().version("1.0.0")]);
        fixture.cx.env(variable, value);
        let oci = TestOciRegistry::start(auth);
        let url = oci.url("m");
        let store = |login| {
            let config = json!({ "auths": { oci.server.url("/v1/"): { "auth": login } } });
            fixture.cx.write("ci/config.json", config.to_string());
        };

        store("cm9ib3Q6c2VjcmV0");
        mirror(&fixture, &url, &[]).expect_code(0);

        store("cm9ib3Q6b3V0ZGF0ZWQ=");
        let refused = mirror(&fixture, &url, &[]).expect_code(exit_code::AUTHENTICATION);
        assert!(refused.stderr.contains(variable), "{refused}");

        // What works with `tofu` still works.
        log_in(&fixture, &oci);
        mirror(&fixture, &oci.url("other"), &[]).expect_code(0);
        fixture.cx.write("ci/config.json", "{");
        fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
    }
}

/// Makes the registry send clients to the token server `realm`, and then echo the password in an
/// error.
fn use_token_server(oci: &TestOciRegistry, realm: &str) {
    let challenge = format!("Bearer realm=\"{realm}\",service=\"test\"");
    oci.server.intercept(move |request| {
        Some(if request.path() == "/token" {
            Reply::json(&json!({ "token": "key" }))
        } else if request.header("authorization").is_some() {
            let error = json!({ "code": "DENIED", "message": "you sent secret before" });
            Reply::json(&json!({ "errors": [error] })).with_status(400)
        } else {
            Reply::status(401).header("WWW-Authenticate", &challenge)
        })
    });
}

#[test]
fn password_goes_to_no_token_server_without_tls() {
    let (fixture, oci) = fixture(["1.0.0"]);
    let plain = TestServer::builder().transport(Transport::Plain).start();
    log_in(&fixture, &oci);
    use_token_server(&oci, &plain.url("/token"));

    let outcome = fixture
        .run(["mirror", "verify", "--mirror", &oci.url("m")])
        .expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("does not have an https address"), "{outcome}");
    assert_eq!(plain.connections(), 0);
}

#[test]
fn third_party_registry_gets_no_token_from_the_private_network() {
    let (fixture, oci) = fixture(["1.0.0"]);
    let inner = TestServer::empty();
    use_token_server(&oci, &inner.url("/token"));
    let source = oci.url("net");
    inner
        .route("/outer.zip", Reply::body(zip(&[archive_file("main.tf", &call("inner", &source))])));

    for (source, is_requested) in [(inner.url("/outer.zip"), false), (source, true)] {
        fixture.cx.write("main.tf", call("m", &source));
        let outcome = fixture.run(["--tool", "tofu", "install"]);
        assert_eq!(!inner.requests_for("/token").is_empty(), is_requested, "{outcome}");
        assert_eq!(outcome.stderr.contains("--allow-host"), !is_requested, "{outcome}");
    }
}

/// Otherwise a third party could get a private package mirrored (promise 6).
#[test]
fn mirror_uses_no_login_for_a_package_that_a_third_party_names() {
    let fixture = Fixture::with_providers([]);
    let oci = TestOciRegistry::start(OciAuth::Basic("robot:secret".into()));
    log_in(&fixture, &oci);

    // The calling module is on the same host, so the rules for private networks allow the request.
    let outer = zip(&[archive_file("main.tf", &call("inner", &oci.url("private")))]);
    oci.server.intercept(move |request| {
        Some(if request.path() == "/outer.zip" {
            Reply::body(outer.clone())
        } else {
            Reply::status(401).header("WWW-Authenticate", "Basic realm=\"test\"")
        })
    });
    fixture.cx.write("root/main.tf", call("outer", &oci.server.url("/outer.zip")));
    let has_login =
        || oci.server.requests().iter().any(|request| request.header("authorization").is_some());

    let outcome = fixture.mirror(["--tool=tofu", "--root=root"]);
    assert!(!has_login(), "{outcome}");
    outcome.expect_failure(exit_code::AUTHENTICATION, "--allow-host");

    let outcome =
        fixture.mirror(["--tool=tofu", "--root=root", "--allow-host", &oci.server.host()]);
    assert!(has_login(), "{outcome}");
}

#[test]
fn password_that_the_token_server_got_is_masked_in_errors_of_the_registry() {
    let (fixture, oci) = fixture(["1.0.0"]);
    log_in(&fixture, &oci);
    use_token_server(&oci, &oci.server.url("/token"));

    let outcome = fixture.run(["mirror", "verify", "--mirror", &oci.url("m")]);
    assert!(outcome.stderr.contains("you sent *** before"), "{outcome}");
}

#[test]
fn hint_for_a_forbidden_request_says_whether_a_login_was_sent() {
    let other = TestServer::empty();
    other.route("/forbidden", Reply::status(403));

    for (needs_login, refusal, hint) in [
        (false, Reply::status(403), "no login was sent"),
        (true, Reply::status(403), "needs permission to read the repository"),
        // The other server gets no login, so the hint must not blame it.
        (true, Reply::redirect(&other.url("/forbidden")), "may refuse your network"),
    ] {
        let (fixture, oci) = fixture(["1.0.0"]);
        log_in(&fixture, &oci);
        oci.server.intercept(move |request| {
            Some(if needs_login && request.header("authorization").is_none() {
                Reply::status(401).header("WWW-Authenticate", "Basic realm=\"test\"")
            } else {
                refusal.clone()
            })
        });

        let outcome = fixture
            .run(["mirror", "verify", "--mirror", &oci.url("m")])
            .expect_code(exit_code::AUTHENTICATION);

        assert!(outcome.stderr.contains("the registry refuses"), "{outcome}");
        assert!(outcome.stderr.contains(hint), "{outcome}");
    }
}

/// Reads a mirror with the refresh token `secret`. The token server responds with `reply`.
fn verify_with_refresh_token(reply: Reply) -> (Outcome, TestOciRegistry) {
    let (fixture, oci) = fixture(["1.0.0"]);
    store_login(&fixture, &oci, &json!({ "identitytoken": "secret" }));
    use_token_server(&oci, &oci.server.url("/token"));
    oci.server.fault("/token", Fault::Reply(reply));

    (fixture.run(["mirror", "verify", "--mirror", &oci.url("m")]), oci)
}

#[test]
fn refresh_token_is_exchanged_and_masked_in_errors_of_the_registry() {
    let (outcome, oci) = verify_with_refresh_token(Reply::json(&json!({ "access_token": "k3y" })));

    let outcome = outcome.expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("you sent *** before"), "{outcome}");

    let exchange = &oci.server.requests_for("/token")[0];
    assert_eq!(exchange.line(), "POST /token");
    let form: BTreeMap<_, _> = url::form_urlencoded::parse(&exchange.body).into_owned().collect();
    assert_eq!(form["grant_type"], "refresh_token");
    assert_eq!(form["refresh_token"], "secret");
    assert_eq!(form["service"], "test");

    let requests = oci.server.requests();
    let sent: BTreeSet<_> =
        requests.iter().filter_map(|request| request.header("authorization")).collect();
    assert_eq!(sent, BTreeSet::from(["Bearer k3y"]));
}

#[test]
fn refused_refresh_token_is_reported_but_not_shown() {
    let errors = json!({ "errors": [{ "code": "DENIED", "message": "secret has expired" }] });

    for (status, code, message) in [
        (401, exit_code::AUTHENTICATION, "does not accept the login"),
        (422, exit_code::REMOTE, "refuses to issue a token: *** has expired"),
    ] {
        let (outcome, _) = verify_with_refresh_token(Reply::json(&errors).with_status(status));

        let outcome = outcome.expect_code(code);
        assert!(outcome.stderr.contains(message), "{outcome}");
        assert!(!outcome.stderr.contains("secret"), "{outcome}");
    }
}

#[test]
fn large_package_is_uploaded_in_one_request_and_again_after_a_failure() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").payload_size(18 << 20);
    let fixture = Fixture::with_providers([net]);
    let oci = TestOciRegistry::start(OciAuth::None);
    let url = oci.url("m");

    oci.fail_next_package(502);
    mirror(&fixture, &url, &[]).expect_code(0);

    let requests = oci.server.requests();
    assert_eq!(requests.iter().filter(|request| request.body.len() > 16 << 20).count(), 2);
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn upload_above_the_size_limit_of_a_registry_is_not_repeated() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    let oci = TestOciRegistry::start(OciAuth::None);

    oci.fail_next_package(413);
    let refused = mirror(&fixture, &oci.url("m"), &[]).expect_code(exit_code::REMOTE);

    assert!(refused.stderr.contains("raise the size limit"), "{refused}");
}

#[test]
fn modules_are_packages_of_opentofu() {
    let fixture = registry_with_app_module();
    let oci = TestOciRegistry::start(OciAuth::None);
    let url = oci.url("m");
    fixture.cx.write("root/main.tf", call("app", &app_address()));

    let run = ["mirror", "--root", "root", "--to", &url, "--platform", LINUX];
    fixture.cx.run(run).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);

    let names = oci.repositories();
    let module = names.iter().find(|name| name.contains("m/modules/")).expect("a module");
    let image = oci.manifest(module, "latest");
    assert_eq!(image["artifactType"], "application/vnd.opentofu.modulepkg");

    let source = format!("oci://{}/{module}", oci.server.host());
    fixture.cx.write("main.tf", call("it", &source));
    fixture.run(["install", "--tool", "tofu", "--modules-only"]).expect_code(0);
    assert!(fixture.cx.work_dir().join(".terraform/modules/it/main.tf").is_file());
}

#[test]
fn packages_pushed_by_other_tools_are_read_and_kept() {
    let (fixture, oci) = fixture(["1.0.0"]);
    let package = zip(&[archive_file("terraform-provider-net_v2.0.0", "#")]);
    oci.push_package(&repository(), "2.0.0", ("linux", "amd64"), package.to_vec());
    let url = oci.url("m");

    fixture.root([("acme/net", "2.0.0")]);
    fixture.install(["--mirror", &url, "--tool", "tofu"]).expect_code(0);
    let lock = fixture.cx.read(".terraform.lock.hcl");
    assert!(lock.contains("h1:") && lock.contains("zh:"), "`tofu` needs both: {lock}");

    for _ in 0..2 {
        mirror(&fixture, &url, &[]).expect_code(0);
        assert_eq!(
            (platforms(&oci, "1.0.0"), platforms(&oci, "2.0.0")),
            (vec![LINUX.into()], vec![LINUX.into()])
        );
    }
}

#[test]
fn oci_mirror_of_the_cli_configuration_serves_providers() {
    let (mut fixture, oci) = fixture(["1.0.0"]);
    mirror(&fixture, &oci.url("m"), &[]).expect_code(0);

    let prefix = oci.url("m").replace("oci://", "");
    fixture.cx.config(&format!(
        "provider_installation {{\n  oci_mirror {{\n    repository_template = \"{prefix}/${{hostname}}/${{namespace}}/${{type}}\"\n  }}\n}}\n"
    ));
    fixture.registry.clear_requests();
    fixture.root([("acme/net", "1.0.0")]);

    fixture.install(["--tool", "tofu"]).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn all_platforms_are_taken_from_a_repository_without_a_catalog() {
    let (fixture, oci) = fixture(["1.0.0"]);
    mirror(&fixture, &oci.url("m"), &["--platform", "all"]).expect_code(0);
    let plain = TestOciRegistry::start(OciAuth::None);
    oci.copy(&repository(), "1.0.0", &plain, &repository());

    mirror(&fixture, "copy", &["--from", &plain.url("m"), "--platform", "all"]).expect_code(0);

    let list = fixture.run(["mirror", "list", "copy"]).expect_code(0);
    assert!(list.stdout.contains(LINUX) && list.stdout.contains(DARWIN), "{list}");
}

#[test]
fn providers_lock_takes_the_template_of_an_oci_mirror() {
    let (fixture, oci) = fixture(["1.0.0"]);
    mirror(&fixture, &oci.url("m"), &[]).expect_code(0);
    fixture.registry.clear_requests();
    fixture.root([("acme/net", "1.0.0")]);

    let template = oci.url("m").replace("oci://", "") + "/{hostname}/acme/{type}";
    fixture.run(["providers", "lock", "-oci-mirror", &template, "-platform", LINUX]).expect_code(0);

    assert!(fixture.lock_file().unwrap().contains("acme/net"));
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn names_that_registries_cannot_have_are_explained() {
    let fixture = Fixture::standard();
    for url in ["oci://registry.example/Upper", "oci://registry.example/a/${type}"] {
        let refused = mirror(&fixture, url, &[]).expect_code(exit_code::USAGE);
        assert!(refused.stderr.contains("oci://REGISTRY/PREFIX"), "{refused}");
    }
}

#[test]
fn version_is_hidden_even_if_the_registry_forbids_deleting() {
    let (fixture, oci) = fixture(["1.0.0", "1.1.0"]);
    let url = oci.url("m");
    mirror(&fixture, &url, &[]).expect_code(0);

    oci.forbid_deleting();
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    for _ in 0..2 {
        mirror(&fixture, &url, &[CONFIG]);
        assert_eq!(platforms(&oci, "1.1.0"), [""; 0]);
        fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
    }

    fixture.cx.write("provender.hcl", format!("allow \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&fixture, &url, &[CONFIG]).expect_code(0);
    assert_eq!(platforms(&oci, "1.1.0"), [LINUX]);
}

#[test]
fn login_of_one_registry_goes_to_no_other_with_the_same_repository() {
    let fixture = registry_with_app_module();
    let [corp, evil] = ["robot:secret", "other:word"]
        .map(|login| TestOciRegistry::start(OciAuth::Basic(login.into())));
    log_in(&fixture, &corp);
    let repository = format!("m/modules/{HOST}/acme/outer/any");
    let inner = call("inner", &format!("oci://{}/{repository}", evil.server.host()));
    publish_module_files(
        &fixture,
        "acme/outer/any",
        &["1.0.0"],
        &[archive_file("main.tf", &inner)],
    );
    let address = format!("{HOST}/acme/outer/any");

    // Stores `outer`, and fails for `inner`.
    fixture
        .run(["mirror", &address, "--tool", "tofu", "--to", &corp.url("m")])
        .expect_failure(exit_code::REMOTE, "is on a private network");

    fixture
        .cx
        .write("main.tf", call("outer", &format!("oci://{}/{repository}", corp.server.host())));
    let refused = fixture
        .run(["install", "--tool", "tofu", "--modules-only"])
        .expect_code(exit_code::AUTHENTICATION);
    assert!(refused.stderr.contains("`outer.inner`"), "{refused}");

    let requests = evil.server.requests();
    assert!(
        !requests.is_empty()
            && requests.iter().all(|request| request.header("authorization").is_none())
    );
}

#[test]
fn package_that_the_registry_has_lost_is_fetched_again() {
    let (fixture, oci) = fixture(["1.0.0"]);
    let url = oci.url("m");
    mirror(&fixture, &url, &[]).expect_code(0);

    let image =
        oci.manifest(&repository(), &format!("file_terraform-provider-net_1.0.0_{LINUX}.zip"));
    let layers = image["layers"].as_array().unwrap();
    let package = layers.iter().find(|layer| layer["mediaType"] == "archive/zip").unwrap();
    oci.remove_blob(&repository(), package["digest"].as_str().unwrap());

    fixture
        .run(["mirror", "verify", "--mirror", &url])
        .expect_failure(exit_code::VERIFICATION, "missing");
    fixture.run(["mirror", "verify", "--mirror", &url, "--fix"]).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn unrelated_images_are_left_alone() {
    let (fixture, oci) = fixture(["1.0.0"]);
    let url = oci.url("m");
    oci.push_unrelated_image("m/team/project/app", "1.0.0");

    mirror(&fixture, &url, &[]).expect_code(0);
    let verified = fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
    assert!(!verified.stdout.contains("team"), "{verified}");
}

#[test]
fn list_works_after_pruning_where_deleting_is_forbidden() {
    let (fixture, oci) = fixture(["1.0.0", "1.1.0"]);
    let url = oci.url("m");
    mirror(&fixture, &url, &[]).expect_code(0);
    oci.forbid_deleting();
    fixture.root([("acme/net", "1.0.0")]);

    let prune = ["mirror", "prune", "--recursive", "--mirror", &url, "--unused-for", "0d", "--yes"];
    fixture.run(prune).expect_code(0);
    fixture.run(["mirror", "list", "--mirror", &url]).expect_code(0);
    assert_eq!(platforms(&oci, "1.1.0"), [""; 0]);

    fixture.registry.clear_requests();
    mirror(&fixture, &url, &[]).expect_code(0);
    let fetched = fixture.registry.request_lines().iter().any(|line| line.contains(".zip"));
    assert!(!fetched && platforms(&oci, "1.1.0") == [LINUX], "the mirror still has the package");
}

#[test]
fn latest_tag_follows_the_newest_listed_module_version() {
    let fixture = registry_with_app_module();
    let oci = TestOciRegistry::start(OciAuth::None);
    let address = format!("{HOST}/acme/same/any");
    let url = oci.url("m");
    let repository = format!("m/modules/{address}");
    let versions = ["1.0.0", "1.1.0"];
    for name in ["acme/same/any", "acme/other/any"] {
        publish_module_files(&fixture, name, &versions, &[archive_file("main.tf", "#")]);
    }

    // The versions need different contents, or their layers would always be equal.
    let newer = zip(&[archive_file("main.tf", "# 1.1.0")]);
    fixture.registry.route("/v1/modules/acme/same/any/1.1.0/module.zip", Reply::body(newer));

    let other = address.replace("same", "other");
    let run = ["mirror", &address, &other, "--all-versions", "--to", &url];
    let assert_latest_is = |version: &str| {
        let tagged = [version, "latest"].map(|tag| oci.manifest(&repository, tag));
        assert_eq!(tagged[0]["layers"], tagged[1]["layers"]);
        fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);
    };

    fixture.cx.run(run).expect_code(0);
    assert_latest_is("1.1.0");
    let [old, new] = versions.map(|tag| oci.manifest(&repository, tag));
    assert_ne!(old["layers"], new["layers"]);

    oci.retag(&repository, "latest", Some("1.0.0"));
    fixture
        .run(["mirror", "verify", "--mirror", &url])
        .expect_failure(exit_code::VERIFICATION, "wrong-index");
    fixture.run(["mirror", "verify", "--mirror", &url, "--fix"]).expect_code(0);
    assert_latest_is("1.1.0");

    oci.forbid_deleting();
    fixture.cx.write("provender.hcl", format!("deny \"{address}@1.1.0\" {{}}\n"));
    fixture.cx.run(run.iter().chain(&[CONFIG]));
    assert_latest_is("1.0.0");

    fixture.cx.write("provender.hcl", format!("deny \"{address}\" {{}}\n"));
    fixture.cx.run(run.iter().chain(&[CONFIG]));
    assert_eq!(oci.manifest(&repository, "latest")["layers"], json!([]));
}

#[test]
fn damaged_package_and_changed_index_are_found() {
    let (fixture, oci) = fixture(["1.0.0"]);
    let url = oci.url("m/${namespace}/${type}/${hostname}");
    let repository = format!("m/acme/net/{HOST}");
    mirror(&fixture, &url, &[]).expect_code(0);

    oci.edit_manifest(&repository, "1.0.0", |manifest| manifest["manifests"][0]["size"] = json!(7));
    fixture
        .run(["mirror", "verify", "--mirror", &url])
        .expect_failure(exit_code::VERIFICATION, "wrong-index");
    fixture.run(["mirror", "verify", "--mirror", &url, "--fix"]).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(0);

    oci.edit_blobs(&repository, |bytes| bytes.reverse());
    let damaged =
        fixture.run(["mirror", "verify", "--mirror", &url]).expect_code(exit_code::VERIFICATION);
    assert!(damaged.to_string().contains("collect its garbage"), "{damaged}");
}

#[test]
fn next_run_adds_the_platform_that_a_failed_one_left_out_of_the_index() {
    let (fixture, oci) = fixture(["1.0.0"]);
    let url = oci.url("m");
    let both = ["--platform", LINUX, "--platform", DARWIN];
    mirror(&fixture, &url, &[]).expect_code(0);
    let index = oci.manifest(&repository(), "1.0.0");

    oci.server.fault(&format!("PUT /v2/{}/manifests/1.0.0", repository()), Fault::HangUp);
    mirror(&fixture, &url, &both).expect_failure(exit_code::REMOTE, "no complete response");
    // The fault drops only the response.
    oci.edit_manifest(&repository(), "1.0.0", |manifest| *manifest = index.clone());
    assert_eq!(platforms(&oci, "1.0.0"), [LINUX]);

    oci.server.clear_faults();
    mirror(&fixture, &url, &both).expect_code(0);
    assert_eq!(platforms(&oci, "1.0.0"), [DARWIN, LINUX]);
}

#[test]
fn module_with_capital_letters_is_mirrored_and_installed() {
    let fixture = registry_with_app_module();
    publish_module_files(&fixture, "Azure/vnet/any", &["1.0.0"], &[archive_file("main.tf", "#")]);
    let oci = TestOciRegistry::start(OciAuth::None);
    let address = format!("{HOST}/Azure/vnet/any");
    fixture.cx.run(["mirror", &address, "--to", &oci.url("m")]).expect_code(0);

    fixture.cx.write("main.tf", call("it", &address));
    fixture.registry.clear_requests();

    fixture.install(["--no-cache", "--mirror", &oci.url("m")]).expect_code(0);
    assert!(fixture.cx.work_dir().join(".terraform/modules/it/main.tf").is_file());
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn push_that_an_immutable_tag_stops_says_so() {
    for (status, code) in [(400, "TAG_INVALID"), (400, "MANIFEST_INVALID"), (412, "PRECONDITION")] {
        let (fixture, oci) = fixture(["1.0.0"]);
        oci.make_tags_immutable(status, code);
        mirror(&fixture, &oci.url("m"), &[]).expect_code(0);
        fixture.registry.publish(&net().version("1.0.0").version("1.1.0"));

        let outcome = mirror(&fixture, &oci.url("m"), &[]).expect_code(exit_code::REMOTE);

        assert!(outcome.stderr.contains("hint: a mirror needs mutable tags"), "{outcome}");
        assert!(!outcome.stderr.contains("artifactType"), "{outcome}");
    }
}

#[test]
fn image_that_is_no_module_is_refused_with_the_types_that_a_module_needs() {
    let (fixture, oci) = fixture(["1.0.0"]);
    oci.push_unrelated_image("web", "latest");
    fixture.cx.write("main.tf", call("it", &format!("oci://{}/web", oci.server.host())));

    let outcome = fixture.run(["install", "--tool", "tofu"]).expect_code(exit_code::REMOTE);

    let hint = outcome.stderr.lines().find(|line| line.starts_with("hint: ")).unwrap();
    assert!(hint.contains("opentofu.modulepkg") && hint.contains("archive/zip"), "{outcome}");
}
