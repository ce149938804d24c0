//! Upstreams that fail, withdraw versions, move tags or change keys.

use std::time::{Duration, Instant};

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::pull_through::{
    VPC_ORIGIN_PATH, VPC_SERVED_PATH, publish_vpc_locations, pull_through_origins,
    serve_pull_through, serve_with_upstream,
};
use provender_test_support::fixtures::served_mirror::{
    get_json, mirror_module, mirror_to, served_archive_path,
};
use provender_test_support::registry::paths;
use provender_test_support::serve::MirrorServer;
use provender_test_support::signing::Signer;
use provender_test_support::{Fault, ProviderSpec, Reply, Signing, exit_code, process};

const NO_CACHE: [&str; 2] = ["--list-ttl", "0s"];

fn net(versions: &[&str]) -> ProviderSpec {
    versions.iter().fold(ProviderSpec::new("acme/net"), |spec, version| spec.version(version))
}

fn net_with_other_key(version: &str) -> ProviderSpec {
    let key = Signer::untrusted().armor();
    let spec = ProviderSpec::new("acme/net").signing(Signing::UntrustedKey).edit_download(|json| {
        json["signing_keys"]["gpg_public_keys"][0]["ascii_armor"] = key.into();
    });
    spec.version(version)
}

/// The versions of the provider or module in `dir`.
fn versions(server: &MirrorServer, dir: &str) -> Vec<String> {
    let response = get_json(server, &format!("{dir}/versions"));
    let list = response.pointer("/modules/0").unwrap_or(&response)["versions"].as_array().unwrap();
    list.iter().map(|listed| listed["version"].as_str().unwrap().to_owned()).collect()
}

fn warnings(server: &MirrorServer) -> String {
    get_json(server, &format!("{NET}/versions"))["warnings"].to_string()
}

/// Repeats a request whose response changes once a task of the server has ended.
fn repeat_until(condition: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_mins(2);
    while !condition() {
        assert!(Instant::now() < deadline, "the response does not change");
        process::pause_polling();
    }
}

#[test]
fn list_has_only_stored_versions_until_the_upstream_is_back() {
    let fixture = Fixture::with_providers([net(&["1.0.0", "1.1.0"])]);
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let server = serve_with_upstream(&fixture, &NO_CACHE);
    assert_eq!(versions(&server, NET), ["1.0.0", "1.1.0"]);

    let list = paths::versions("acme/net");
    fixture.registry.fault(&list, Fault::status(400));
    assert_eq!(versions(&server, NET), ["1.0.0"]);

    fixture.registry.clear_faults();
    fixture.registry.fault(&list, Fault::StallBeforeHead);
    assert_eq!(versions(&server, NET), ["1.0.0"]);
    assert!(warnings(&server).contains("only its stored versions"));
    assert!(get_json(&server, &format!("{NET}/1.0.0.json"))["archives"][LINUX].is_object());

    fixture.registry.resume_stalled();
    repeat_until(|| versions(&server, NET).len() == 2);
}

#[test]
fn failed_download_shortens_the_list_only_if_a_stored_version_fails_too() {
    let fixture = Fixture::with_providers([net(&["1.0.0", "1.1.0"])]);
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    let server = serve_with_upstream(&fixture, &[]);

    for (broken, expected) in [("1.1.0", "1.0.0 1.1.0"), ("1.0.0", "1.0.0")] {
        fixture.registry.fault(&paths::sums("acme/net", broken), Fault::status(400));

        assert_eq!(server.get(&format!("{NET}/1.1.0/download/linux/amd64")).status(), 502);
        assert_eq!(versions(&server, NET).join(" "), expected);
    }
}

#[test]
fn module_lists_stored_versions_while_its_git_host_is_down() {
    let origins = pull_through_origins();
    let repository = origins.repository("vpc");
    repository.commit([("main.tf", "")], "v1");
    let source = repository.source("?ref=v1");
    publish_vpc_locations(&origins, &[("1.0.0", &source), ("1.1.0", &source)]);

    let server = serve_pull_through(&origins, &[]);
    assert_eq!(server.get(&format!("{VPC_SERVED_PATH}/1.0.0/module.zip")).status(), 200);
    assert_eq!(versions(&server, VPC_SERVED_PATH), ["1.0.0", "1.1.0"]);

    origins.server.fault("/vpc.git/info/refs", Fault::status(400));
    assert_eq!(server.get(&format!("{VPC_SERVED_PATH}/1.1.0/module.zip")).status(), 502);
    assert_eq!(versions(&server, VPC_SERVED_PATH), ["1.0.0"]);
}

#[test]
fn withdrawn_provider_has_a_warning_while_it_is_the_newest() {
    let fixture = Fixture::with_providers([net(&["1.0.0", "1.1.0"])]);
    mirror_to(&fixture, "mirror", &format!("{NET}@1.1.0"));
    let server = serve_with_upstream(&fixture, &NO_CACHE);

    fixture.registry.publish(&net(&["1.0.0", "2.0.0-rc1"]));
    assert!(warnings(&server).contains("1.1.0 was withdrawn"));
    assert_eq!(server.get(&served_archive_path("1.1.0")).status(), 200);
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);

    // The withdrawal is stored, so another server reports it while the registry is down.
    fixture.registry.fault(&paths::versions("acme/net"), Fault::status(400));
    assert!(warnings(&serve_with_upstream(&fixture, &[])).contains("1.1.0 was withdrawn"));
    fixture.registry.clear_faults();

    fixture.registry.publish(&net(&["1.0.0", "1.1.1"]));
    assert!(!warnings(&server).contains("withdrawn"));
    assert!(server.home_page().contains("has withdrawn"));

    fixture.registry.publish(&net(&["1.0.0", "1.1.0"]));
    assert!(!warnings(&server).contains("withdrawn"));
    assert!(!server.home_page().contains("has withdrawn"));
}

#[test]
fn deleted_module_is_logged_and_still_served() {
    let mut fixture = Fixture::standard();
    mirror_module(&mut fixture, &["1.0.0"]);
    fixture.registry.route(&format!("{VPC_ORIGIN_PATH}/versions"), Reply::status(404));
    let mut server = serve_with_upstream(&fixture, &[]);

    assert_eq!(versions(&server, VPC_SERVED_PATH), ["1.0.0"]);
    assert_eq!(server.get(&format!("{VPC_SERVED_PATH}/1.0.0/module.zip")).status(), 200);
    assert!(server.kill().contains("acme/vpc/aws 1.0.0: the registry has withdrawn"));
}

#[test]
fn registry_that_responds_only_with_404_has_withdrawn_nothing() {
    for reply in [Reply::status(404), Reply::status(404).header("x-amzn-waf-reason", "geo")] {
        let mut fixture = Fixture::with_providers([net(&["1.0.0"])]);
        mirror_module(&mut fixture, &["1.0.0"]);
        mirror_to(&fixture, "mirror", NET);
        fixture.root([("acme/net", "")]);
        fixture.install([]).expect_code(0);

        fixture.registry.intercept(move |_| Some(reply.clone()));
        let mut server = serve_with_upstream(&fixture, &NO_CACHE);
        assert!(warnings(&server).contains("only its stored versions"));
        assert_eq!(versions(&server, VPC_SERVED_PATH), ["1.0.0"]);

        let log = server.kill();
        assert!(log.contains("block") && !log.contains("withdrawn"), "{log}");

        let outcome = fixture.run(["verify", "--registry"]).expect_code(exit_code::REMOTE);
        assert!(outcome.stderr.contains("block"), "{outcome}");
    }
}

#[test]
fn private_registry_that_loses_its_discovery_document_has_withdrawn_nothing() {
    let fixture = Fixture::with_providers([net(&["1.0.0"])]);
    let host = fixture.registry.host();
    let address = format!("{host}/acme/net");
    mirror_to(&fixture, "mirror", &address);

    fixture.registry.intercept(|_| Some(Reply::status(404)));
    let mut server = serve_with_upstream(&fixture, &["--upstream", &host]);
    assert_eq!(versions(&server, &address), ["1.0.0"]);

    let log = server.kill();
    assert!(log.contains("blocked or down") && !log.contains("withdrawn"), "{log}");
}

#[test]
fn moved_tag_and_deleted_repository_are_logged_and_still_served() {
    let origins = pull_through_origins();
    let repository = origins.repository("net");
    let first = repository.commit([("main.tf", "# 1")], "v1");
    let mut server = serve_pull_through(&origins, &[]);

    let path = format!("git/{}/net.git/info/refs?service=git-upload-pack", origins.server.host());
    let has_first_tag = || server.get(&path).text().contains(&format!("{first} refs/tags/v1"));
    assert!(has_first_tag());

    repository.commit([("main.tf", "# 2")], "v1");
    assert!(has_first_tag());

    origins.server.fault("/net.git/info/refs", Fault::status(404));
    assert!(has_first_tag());

    let log = server.kill();
    assert!(log.contains("has moved or deleted `v1`"), "{log}");
    assert!(log.contains("the repository was withdrawn"), "{log}");
}

#[test]
fn signature_belongs_to_the_key_of_its_response() {
    let fixture = Fixture::with_providers([net(&["1.0.0"])]);
    let server = serve_with_upstream(&fixture, &NO_CACHE);
    let signature_path = || {
        let metadata = get_json(&server, &format!("{NET}/1.0.0/download/linux/amd64"));
        metadata["shasums_signature_url"].as_str().unwrap().replace(&server.url, "")
    };

    let first_path = signature_path();
    let first = server.get(&first_path).body;

    fixture.registry.publish(&net_with_other_key("1.0.0"));
    assert_eq!(server.get(&served_archive_path("1.0.0")).status(), 200);

    assert_ne!(server.get(&signature_path()).body, first);
    assert_eq!(server.get(&first_path).body, first);
    assert_eq!(serve_with_upstream(&fixture, &[]).get(&first_path).status(), 409);
}

#[test]
fn logged_command_accepts_a_new_key() {
    let fixture = Fixture::with_providers([net(&["1.0.0"])]);
    mirror_to(&fixture, "mirror", NET);
    fixture.registry.publish(&net_with_other_key("2.0.0"));
    let mut server = serve_with_upstream(&fixture, &[]);
    let other_platform = format!("{NET}/2.0.0/download/darwin/arm64");

    assert_eq!(server.get(&other_platform).status(), 502);
    assert_eq!(server.get(&served_archive_path("2.0.0")).status(), 502);
    assert!(server.home_page().contains("--accept-new-keys"));

    let command = format!("mirror {NET}@2.0.0 --platform {LINUX} --to MIRROR --accept-new-keys");
    fixture.cx.run(command.replace("MIRROR", "mirror").split(' ')).expect_code(0);

    assert_eq!(server.get(&other_platform).status(), 200);
    assert!(!server.home_page().contains("--accept-new-keys"));
    assert!(server.kill().contains(&command));
}

#[test]
fn denied_module_is_logged_once_with_and_without_pull_through() {
    let mut fixture = Fixture::standard();
    mirror_module(&mut fixture, &["1.0.0", "1.1.0"]);
    let release = format!("{HOST}/acme/vpc/aws@1.1.0");
    fixture.cx.write("provender.hcl", format!("deny \"{release}\" {{ reason = \"leaks\" }}\n"));

    for mut server in
        [serve_with_upstream(&fixture, &[]), MirrorServer::start(&fixture.cx, "mirror")]
    {
        assert_eq!(versions(&server, VPC_SERVED_PATH), ["1.0.0"]);
        assert_eq!(versions(&server, VPC_SERVED_PATH), ["1.0.0"]);

        let log = server.kill();
        assert_eq!(log.matches("1.1.0 is denied: leaks").count(), 1, "{log}");
        assert!(log.contains(&format!("allow \"{release}\"")), "{log}");
    }
}
