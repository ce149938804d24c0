//! The rules of the project file in a running server.

use provender_test_support::fixtures::basic::{CONFIG, DAY, Fixture};
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::pull_through::{
    VPC_ORIGIN_PATH, VPC_SERVED_PATH, publish_vpc_locations, pull_through_origins,
    serve_pull_through,
};
use provender_test_support::fixtures::served_mirror::{
    mirror_module, mirror_to, served_archive_path,
};
use provender_test_support::serve::MirrorServer;
use provender_test_support::{ProviderSpec, Reply};
use serde_json::json;

use crate::commands::serve::keys_and_usage::{await_status, versions};

#[test]
fn rules_for_stored_versions_change_without_a_restart() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").age(DAY * 30).version("1.1.0");
    let mut fixture = Fixture::with_providers([net.age(DAY * 30).version("2.0.0").age(DAY)]);
    fixture.mirror([NET, "--all-versions"]).expect_code(0);
    mirror_module(&mut fixture, &["1.0.0"]);
    let mut server = MirrorServer::start(&fixture.cx, "mirror");
    let module = format!("modules/{HOST}/acme/vpc/aws/1.0.0/module.zip");
    assert_eq!(versions(&server), ["1.0.0", "1.1.0", "2.0.0"]);

    let deny = format!("deny \"{NET}@1.1.0\" {{ reason = \"bad\" }}\ndeny \"{HOST}/*/*/*\" {{}}\n");
    fixture.cx.write("provender.hcl", format!("min_age = \"7d\"\n{deny}"));
    await_status(&server, &module, 410);
    assert_eq!(versions(&server), ["1.0.0"]);

    for (version, reason) in [("1.1.0", "is denied: bad"), ("2.0.0", "is held back until")] {
        for path in [served_archive_path(version), format!("{NET}/{version}.json")] {
            let response = server.get(&path);
            assert!(response.status() == 410 && response.text().contains(reason), "{response:?}");
        }
    }

    // This client has no rules of its own, and reads `catalog.json`.
    fixture.root_in("client", [("acme/net", "")]);
    fixture.install_in("client", ["--mirror", &server.url]).expect_code(0);
    assert!(fixture.cx.read("client/.terraform.lock.hcl").contains("\"1.0.0\""));

    fixture.cx.write("provender.hcl", "deny {");
    server.wait_for_stderr("keeping the old rules");
    assert_eq!(versions(&server), ["1.0.0"]);

    fixture.cx.write("provender.hcl", "");
    await_status(&server, &module, 200);
    assert_eq!(server.get(&served_archive_path("1.1.0")).status(), 200);
}

#[test]
fn long_upstream_list_needs_few_dates() {
    let old = (0..495).map(|minor| format!("1.{minor}.0"));
    let net = old.fold(ProviderSpec::new("acme/net"), |net, version| net.only_listed(&version));
    let dated = [("1.7.1", 1), ("1.495.0", 40), ("1.496.0", 30), ("1.497.0", 2), ("2.0.0", 1)];
    let net = dated.iter().fold(net, |net, (version, days)| net.version(version).age(DAY * *days));
    let fixture = Fixture::with_providers([net]);
    fixture.cx.write("provender.hcl", "min_age = \"7d\"\n");
    let serve = ["serve", "mirror", "--pull-through", "--upstream", HOST];
    let server = MirrorServer::from_command(fixture.cx.command(serve));

    // A direct request needs no list before it.
    assert_eq!(server.get(&served_archive_path("2.0.0")).status(), 410);
    assert_eq!(fixture.downloads("acme/net", "2.0.0"), 0);

    let listed = versions(&server);
    let is_listed = dated.map(|(version, _)| listed.iter().any(|other| other == version));
    assert_eq!((listed.len(), is_listed), (497, [false, true, true, false, false]));

    let requests = fixture.registry.requests().len();
    assert!(requests < 30, "{:?}", fixture.registry.request_lines());
    assert_eq!(versions(&server), listed);
    assert_eq!(fixture.registry.requests().len(), requests);
}

#[test]
fn upstream_list_without_an_allowed_version_is_refused_with_the_reason() {
    let fixture = Fixture::standard();
    fixture.cx.write("provender.hcl", format!("deny \"{NET}\" {{ reason = \"abandoned\" }}\n"));
    let serve = ["serve", "mirror", "--pull-through", "--upstream", HOST];
    let server = MirrorServer::from_command(fixture.cx.command(serve));

    let response = server.get(&format!("{NET}/versions"));
    assert!(response.status() == 410 && response.text().contains("abandoned"), "{response:?}");
}

#[test]
fn new_module_versions_are_held_back() {
    let origins = pull_through_origins();
    publish_vpc_locations(&origins, &[("1.0.0", "./m.zip"), ("1.1.0", "./m.zip")]);
    let Fixture { cx, registry } = &origins.base;
    let now = jiff::Timestamp::now().to_string();
    let list = [("1.0.0", "2020-01-01T00:00:00Z"), ("1.1.0", &now)]
        .map(|(version, date)| json!({ "version": version, "discovered": date }));
    let list = json!({ "modules": [{ "versions": list }] });
    registry.route(&format!("{VPC_ORIGIN_PATH}/versions"), Reply::json(&list));

    cx.write("provender.hcl", "min_age = \"7d\"\n");
    let server = serve_pull_through(&origins, &[]);
    let get = |name: &str| server.get(&format!("{VPC_SERVED_PATH}/{name}"));

    assert_eq!(["1.1.0/module.zip", "1.0.0/download"].map(|name| get(name).status()), [410, 200]);

    let list: serde_json::Value = serde_json::from_slice(&get("versions").body).unwrap();
    let expected = json!([{ "version": "1.0.0", "discovered": "2020-01-01T00:00:00Z" }]);
    assert_eq!(list["modules"][0]["versions"], expected);
}

#[test]
fn denied_repository_is_refused_without_a_request() {
    let origins = pull_through_origins();
    let allowed = origins.repository("net");
    allowed.commit([("main.tf", "")], "v1");
    origins.repository("evil").commit([("main.tf", "")], "v1");
    let rules =
        format!("deny \"**\" {{ reason = \"not approved\" }}\nallow \"{}\" {{}}\n", allowed.url);
    origins.base.cx.write("provender.hcl", rules);

    let server = serve_pull_through(&origins, &[]);
    let host = origins.server.host();
    let refs =
        |name| server.get(&format!("git/{host}/{name}.git/info/refs?service=git-upload-pack"));

    let denied = refs("evil");
    assert!(denied.status() == 410 && denied.text().contains("not approved"), "{denied:?}");
    assert_eq!(origins.requests(), [""; 0]);
    assert_eq!(refs("net").status(), 200);
}

#[test]
fn denied_versions_are_refused_with_the_reason() {
    let mut fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    mirror_module(&mut fixture, &["1.0.0", "2.0.0", "3.0.0"]);

    let rules = [format!("{NET}@1.0.0"), format!("{HOST}/acme/vpc/aws@!= 2.0.0")];
    let rules =
        rules.map(|release| format!("deny \"{release}\" {{ reason = \"deletes buckets\" }}\n"));
    fixture.cx.write("provender.hcl", rules.concat());
    fixture.mirror([NET, CONFIG]).expect_code(0);

    let server = MirrorServer::start(&fixture.cx, "mirror");
    let module = format!("modules/{HOST}/acme/vpc/aws");
    for path in [
        format!("{NET}/1.0.0/download/linux/amd64"),
        format!("{NET}/1.0.0.json"),
        served_archive_path("1.0.0"),
        format!("{module}/1.0.0/download"),
        format!("{module}/1.0.0/module.zip"),
    ] {
        let response = server.get(&path);
        assert_eq!(response.status(), 410, "{path}");
        for text in [response.head.lines().next().unwrap(), &response.text()] {
            assert!(text.contains(" 1.0.0 is denied: deletes buckets"), "{path}: {text}");
        }
    }

    // The list omits the denied 3.0.0, because a call without a constraint would select it and fail.
    let list: serde_json::Value =
        serde_json::from_str(&server.get(&format!("{module}/versions")).text()).unwrap();
    let listed = list["modules"][0]["versions"].as_array().unwrap();
    assert_eq!(
        listed.iter().map(|entry| &entry["version"]).collect::<Vec<_>>(),
        ["1.0.0", "2.0.0"]
    );

    assert_eq!(server.get(&format!("{NET}/versions")).status(), 200);
    fixture.cx.write("provender.hcl", format!("deny \"{NET}\" {{ reason = \"abandoned\" }}\n"));
    fixture.mirror([CONFIG]).expect_code(0);
    let head = server.get(&format!("{NET}/versions")).head;
    assert!(head.contains(" 410 2.0.0, 1.0.0 are denied: abandoned"), "{head}");
}
