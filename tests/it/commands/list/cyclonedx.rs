//! `list --format cyclonedx`.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_tree::with_module_tree;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::module::call;
use serde_json::{Value, json};

const H1: &str = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";

/// Writes the lock files of a root module. The provider has one archive with this digest.
fn write_locks(fixture: &Fixture, dir: &str, digest: &str) {
    let provider = format!(
        "provider \"{HOST}/acme/net\" {{\n  version = \"1.0.0\"\n  hashes = [\"{H1}\", \"zh:{digest}\"]\n}}\n"
    );
    fixture.cx.write(&format!("{dir}/.terraform.lock.hcl"), provider);

    let commit = format!("commit = \"{}\"", "c".repeat(40));
    let release = format!("version = \"2.0.0\"\n  archive = \"sha256:{}\"", "d".repeat(64));
    let modules = [
        ("vpc", "registry.example.test/acme/vpc/aws", &release),
        ("vpc.local.label", "git::https://github.com/Acme/Label.git//a?ref=v1.0.0", &commit),
        ("vpc2", "git::ssh://git@git.example.test/x/y/Z.git", &commit),
    ];
    let modules = modules.map(|(key, source, rest)| {
        format!("module \"{key}\" {{\n  source = \"{source}\"\n  {rest}\n  hash = \"{H1}\"\n}}\n")
    });
    fixture.cx.write(&format!("{dir}/.provender.lock.hcl"), modules.concat());
}

/// The edges of the graph, by the last part of the components' names.
fn edges(document: &Value) -> Vec<String> {
    let name = |id: &Value| {
        let mut components = document["components"].as_array().unwrap().iter();
        let name = components
            .find(|component| component["bom-ref"] == *id)
            .map_or(id, |component| &component["name"]);
        name.as_str().unwrap().rsplit('/').next().unwrap().to_owned()
    };

    let mut edges = Vec::new();
    for node in document["dependencies"].as_array().unwrap() {
        let targets = node["dependsOn"].as_array().unwrap().iter();
        edges.extend(targets.map(|target| format!("{}>{}", name(&node["ref"]), name(target))));
    }

    edges.sort();
    edges
}

#[test]
fn offline_sbom_has_each_locked_package_once_with_its_dependents() {
    let fixture = Fixture::standard();
    for (dir, digit) in [("one", "1"), ("two", "2")] {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
        let calls = call("vpc", "registry.example.test/acme/vpc/aws")
            + &call("vpc2", "git::ssh://git@git.example.test/x/y/Z.git");
        fixture.cx.write(&format!("{dir}/calls.tf"), calls);
        write_locks(&fixture, dir, &digit.repeat(64));
    }

    let document = fixture
        .run(["list", "--recursive", "--offline", "--format", "cyclonedx"])
        .expect_code(0)
        .json();

    assert_eq!(document["compositions"][0]["aggregate"], "incomplete");
    assert_eq!(
        edges(&document).join(" "),
        "aws>a one>Z.git one>aws one>net subject>one subject>two two>Z.git two>aws two>net"
    );

    let components = document["components"].as_array().unwrap();
    assert_eq!(components.len(), 6);
    let find = |end| {
        components
            .iter()
            .find(|component| component["name"].as_str().unwrap().ends_with(end))
            .unwrap()
    };

    let hash = |digit: &str| json!({"alg": "SHA-256", "content": digit.repeat(64)});
    let provider = json!({
        "bom-ref": format!("{HOST}/acme/net@1.0.0"), "type": "library",
        "name": format!("{HOST}/acme/net"), "version": "1.0.0", "hashes": [hash("1"), hash("2")],
        "externalReferences": [{"type": "distribution", "url": format!("https://{HOST}/")}],
        "properties": [
            {"name": "provender:hash", "value": H1}, {"name": "provender:kind", "value": "provider"},
        ],
    });
    assert_eq!(*find("/net"), provider);

    assert_eq!(find("/aws")["hashes"], json!([hash("d")]));
    let commit = "c".repeat(40);
    assert_eq!(find("//a")["purl"], format!("pkg:github/acme/label@{commit}#a"));
    assert_eq!(find("//a")["version"], "v1.0.0");
    assert_eq!(find("//a")["externalReferences"][0]["url"], "https://github.com/Acme/Label.git");
    assert_eq!(find("Z.git")["purl"], format!("pkg:git/git.example.test/x/y/Z@{commit}"));
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn sbom_follows_the_configuration_and_warns_of_a_stale_lock() {
    let fixture = with_module_tree(">= 1.0");
    let sbom = || fixture.run(["list", "--format", "cyclonedx"]).expect_code(0);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    fixture.registry.clear_requests();
    let locked = sbom();
    assert_eq!(locked.stderr, "");
    assert_eq!(locked.stdout, sbom().stdout);
    assert_eq!(edges(&locked.json()).join(" "), "any>net subject>any subject>net");
    assert_eq!(locked.json()["compositions"], Value::Null);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    fixture.cx.write("app/main.tf", fixture.cx.read("app/main.tf").replace("~> 1.0", "2.0.0"));
    let raised = sbom();
    assert_eq!(raised.json()["components"][0]["version"], "2.0.0");
    assert!(raised.stderr.ends_with("run `provender lock` first\n"), "{raised}");

    fixture.root([("acme/net", ">= 1.0")]);
    assert_eq!(edges(&sbom().json()), ["subject>net"]);
}

#[test]
fn sbom_is_not_printed_if_a_dependency_cannot_be_resolved() {
    let fixture = with_module_tree(">= 2.0");

    assert_eq!(
        fixture.run(["list", "--format", "cyclonedx"]).expect_code(exit_code::NOT_FOUND).stdout,
        ""
    );
}
