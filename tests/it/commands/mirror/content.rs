//! The files of a mirror: indexes, catalogs, and unusual hostnames and versions.

use std::fs;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::signing::Signer;
use provender_test_support::{Dialect, ProviderSpec, TestRegistry, TestServer, exit_code, tree};
use serde_json::{Value, json};

fn index_entry(fixture: &Fixture, version: &str, url: &str) -> Value {
    let h1 = fixture.registry.h1("acme/net", version, LINUX);
    let zh = fixture.registry.zh("acme/net", version, LINUX);
    json!({ "archives": { LINUX: { "hashes": [h1, zh], "url": url } } })
}

#[test]
fn indexes_name_the_archives_with_their_hashes() {
    let fixture = Fixture::standard();
    fixture.mirror(["--latest", "2", NET]).expect_code(0);
    assert_eq!(
        fixture.mirror_json("index.json"),
        json!({ "versions": { "1.1.0": {}, "2.0.0": {} } })
    );
    for version in ["1.1.0", "2.0.0"] {
        let url = format!("terraform-provider-net_{version}_linux_amd64.zip");
        let expected = index_entry(&fixture, version, &url);
        assert_eq!(fixture.mirror_json(&format!("{version}.json")), expected);
    }
}

#[test]
fn indexes_grow_with_later_runs() {
    let fixture = Fixture::standard();
    fixture.mirror(["registry.example.test/acme/net@1.0.0"]).expect_code(0);

    let later = ["mirror", "--to", "mirror", "--platform", "darwin_arm64"];
    let later = later.into_iter().chain(["registry.example.test/acme/net@1.0.0", NET]);
    fixture.cx.run(later).expect_code(0);

    let archives = fixture.mirror_json("1.0.0.json");
    let platforms: Vec<_> = archives["archives"].as_object().unwrap().keys().collect();
    assert_eq!(platforms, ["darwin_arm64", LINUX]);
    let index = fixture.mirror_json("index.json");
    assert_eq!(index, json!({ "versions": { "1.0.0": {}, "2.0.0": {} } }));
}

#[test]
fn catalog_stores_the_metadata_of_the_registry() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);

    let catalog = fixture.cx.read(&format!("mirror/catalogs/providers/{NET}.json"));
    let catalog: Value = serde_json::from_str(&catalog).unwrap();
    let release = &catalog["entries"][0]["contents"]["provider"];
    let package = &release["packages"][LINUX];
    let archive = fixture.registry.archive_bytes("acme/net", "2.0.0", LINUX);
    let zh = fixture.registry.zh("acme/net", "2.0.0", LINUX);

    assert_eq!(package["filename"], "terraform-provider-net_2.0.0_linux_amd64.zip");
    assert_eq!(package["sha256"], zh.trim_start_matches("zh:"));
    assert_eq!(package["h1"], fixture.registry.h1("acme/net", "2.0.0", LINUX));
    assert_eq!(package["size"], archive.len());
    assert_eq!(release["protocols"], json!(["5.0"]));
    assert_eq!(package["verdict"]["key_id"], Signer::publisher().key_id());
    assert_eq!(catalog["keys"][0]["key_id"], Signer::publisher().key_id());

    for (name, member) in [("SHA256SUMS", "document"), ("SHA256SUMS.sig", "signature")] {
        let path = fixture.mirrored("net").join(format!("terraform-provider-net_2.0.0_{name}"));
        let kept = STANDARD.decode(release["checksums"][member].as_str().unwrap()).unwrap();
        assert!(fs::read(path).unwrap() == kept && !kept.is_empty(), "{name}");
    }
}

#[test]
fn registry_documents_list_only_signed_packages() {
    let fixture = Fixture::standard();
    fixture.mirror(["--all-versions", NET]).expect_code(0);

    let platform = json!([{ "os": "linux", "arch": "amd64" }]);
    let versions = ["1.0.0", "1.1.0", "2.0.0"].map(|version| json!({ "version": version, "protocols": ["5.0"], "platforms": platform.clone() }));
    assert_eq!(fixture.mirror_json("versions"), json!({ "versions": versions }));

    let metadata = fixture.mirror_json("1.0.0/download/linux/amd64");
    let name = "terraform-provider-net_1.0.0";
    assert_eq!(metadata["download_url"], format!("../../../{name}_linux_amd64.zip"));
    assert_eq!(metadata["shasums_url"], format!("../../../{name}_SHA256SUMS"));
    assert_eq!(metadata["shasums_signature_url"], format!("../../../{name}_SHA256SUMS.sig"));
    let keys = &metadata["signing_keys"]["gpg_public_keys"];
    assert_eq!(keys[0]["key_id"], Signer::publisher().key_id());

    // A network mirror without catalogs passes no signature on.
    fs::remove_file(fixture.mirrored("net").join("catalog.json")).unwrap();
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    let copy = ["mirror", NET, "--to", "copy", "--platform", LINUX, "--from", &server.url("/")];
    let mut other = fixture;
    other.cx.another_machine();
    other.run(copy).expect_code(0);

    let names = other.names("copy");
    assert!(names.iter().any(|name| name.ends_with("index.json")), "{names:?}");
    assert!(!names.iter().any(|name| name.ends_with("versions")), "{names:?}");
}

#[test]
fn uppercase_version_is_stored_packed_and_unpacked() {
    let net = ProviderSpec::new("acme/net").version("1.0.0-Beta1");
    let fixture = Fixture::with_providers([net]);
    let address = "registry.example.test/acme/net@1.0.0-Beta1";
    assert_snapshot!(fixture.mirror([address]), @"
    code: 0
    --- stdout
    mirrored 1 provider package (1.4 KiB)
    --- stderr
    + registry.example.test/acme/net 1.0.0-Beta1
    ");

    assert_eq!(
        fixture.names("mirror/registry.example.test/acme/net"),
        [
            "1.0.0-Beta1.json",
            "1.0.0-Beta1/download/linux/amd64",
            "1.0.0-Beta1/linux_amd64/LICENSE.txt",
            "1.0.0-Beta1/linux_amd64/PLATFORM",
            "1.0.0-Beta1/linux_amd64/terraform-provider-net_v1.0.0-Beta1_x5",
            "1.0.0-Beta1/terraform-provider-net_1.0.0-Beta1_linux_amd64.zip",
            "catalog.json",
            "index.json",
            "terraform-provider-net_1.0.0-Beta1_SHA256SUMS",
            "terraform-provider-net_1.0.0-Beta1_SHA256SUMS.sig",
            "versions",
        ]
    );

    let url = "1.0.0-Beta1/terraform-provider-net_1.0.0-Beta1_linux_amd64.zip";
    let expected = index_entry(&fixture, "1.0.0-Beta1", url);
    assert_eq!(fixture.mirror_json("1.0.0-Beta1.json"), expected);

    fixture.registry.clear_requests();
    fixture.mirror([address]).expect_code(0);
    assert_eq!(fixture.registry.requests().len(), 1);
}

#[test]
fn build_metadata_keeps_its_plus() {
    let net = ProviderSpec::new("acme/net").version("1.0.0+b1");
    let fixture = Fixture::with_providers([net]);
    fixture.mirror(["registry.example.test/acme/net@1.0.0+b1"]).expect_code(0);

    let url = "terraform-provider-net_1.0.0+b1_linux_amd64.zip";
    let expected = index_entry(&fixture, "1.0.0+b1", url);
    assert_eq!(fixture.mirror_json("1.0.0+b1.json"), expected);
    assert!(fixture.mirrored("net").join(url).is_file());
    assert_eq!(fixture.mirror_json("index.json"), json!({ "versions": { "1.0.0+b1": {} } }));
}

#[test]
fn international_host_has_packages_under_unicode_and_documents_under_punycode() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let mut fixture = Fixture::with_providers([net]);
    fixture.cx.config(&fixture.registry.host_block("bücher.example"));

    assert_snapshot!(fixture.mirror(["bücher.example/acme/net"]), @"
    code: 0
    --- stdout
    mirrored 1 provider package (1.3 KiB)
    --- stderr
    + bücher.example/acme/net 1.0.0
    ");

    assert_eq!(
        fixture.names("mirror"),
        [
            "bücher.example/acme/net/terraform-provider-net_1.0.0_SHA256SUMS",
            "bücher.example/acme/net/terraform-provider-net_1.0.0_SHA256SUMS.sig",
            "bücher.example/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip",
            "catalogs/providers/xn--bcher-kva.example/acme/net.json",
            "xn--bcher-kva.example/acme/net/1.0.0.json",
            "xn--bcher-kva.example/acme/net/1.0.0/download/linux/amd64",
            "xn--bcher-kva.example/acme/net/catalog.json",
            "xn--bcher-kva.example/acme/net/index.json",
            "xn--bcher-kva.example/acme/net/versions",
        ]
    );

    let text = fixture.cx.read("mirror/xn--bcher-kva.example/acme/net/1.0.0.json");
    let document: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(
        document["archives"][LINUX]["url"],
        "../../../b%C3%BCcher.example/acme/net/terraform-provider-net_1.0.0_linux_amd64.zip"
    );
}

#[test]
fn host_with_a_port_is_mirrored_with_a_note() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let dns = ProviderSpec::new("acme/dns").version("1.0.0");
    let mut fixture = Fixture::with_providers([net, dns]);
    let ca = fixture.registry.ca_file().to_owned();
    fixture.cx.env("SSL_CERT_FILE", ca);
    let [net, dns] = ["net", "dns"].map(|ty| format!("{}/acme/{ty}", fixture.registry.host()));

    assert_snapshot!(fixture.mirror(["-j1", &net, &dns]), @"
    code: 0
    --- stdout
    mirrored 2 provider packages (2.7 KiB)
    --- stderr
    note: `localhost:[PORT]` has a port in its hostname, so the tools can use this mirror for it as a filesystem mirror or through `host` blocks, but not as a network mirror
    + localhost:[PORT]/acme/dns 1.0.0
    + localhost:[PORT]/acme/net 1.0.0
    ");
}

#[test]
fn edited_index_files_are_restored() {
    let fixture = Fixture::standard();
    fixture.mirror(["--all-versions", NET]).expect_code(0);
    let healthy = tree::tree_with_digests(&fixture.cx.work_dir().join("mirror"));

    let foreign = r#"{"made_by":"somebody","versions":{"0.9.0":{"note":1},"1.0.0":{}}}"#;
    for text in [foreign, "{ mine"] {
        fixture.cx.write(&format!("mirror/{HOST}/acme/net/index.json"), text);
        fixture.cx.write(&format!("mirror/{HOST}/acme/net/1.0.0.json"), text);
        fixture.cx.write(&format!("mirror/{HOST}/acme/net/1.0.0/download/linux/amd64"), text);

        fixture.mirror([NET]).expect_code(0);
        assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir().join("mirror")), healthy);
    }
}

#[test]
fn deleted_documents_are_regenerated_without_a_download() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);
    let before = tree::tree_with_digests(&fixture.cx.work_dir().join("mirror"));

    for name in ["2.0.0.json", "index.json"] {
        fs::remove_file(fixture.mirrored("net").join(name)).unwrap();
    }
    fixture.registry.clear_requests();

    fixture.mirror([NET]).expect_code(0);
    assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir().join("mirror")), before);
    assert_eq!(fixture.registry.request_lines(), ["GET /v1/providers/acme/net/versions"]);
}

#[test]
fn deleted_index_lists_versions_of_earlier_runs_again() {
    let fixture = Fixture::standard();
    fixture.mirror(["--all-versions", NET]).expect_code(0);
    let before = fixture.mirror_json("index.json");
    fs::remove_file(fixture.mirrored("net").join("index.json")).unwrap();

    fixture.mirror([NET]).expect_code(0);
    assert_eq!(fixture.mirror_json("index.json"), before);
}

#[test]
fn verify_fix_restores_damaged_documents() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);

    let dir = fixture.mirrored("net");
    let signature = dir.join("terraform-provider-net_2.0.0_SHA256SUMS.sig");
    let sums = dir.join("terraform-provider-net_2.0.0_SHA256SUMS");
    let index = dir.join("2.0.0.json");
    let good = [&signature, &sums, &index].map(|path| fs::read(path).unwrap());

    let wrong_h1 = String::from_utf8(good[2].clone()).unwrap().replace("h1:", "h1:x");
    let damages: [&dyn Fn(); 3] = [
        &|| fs::write(&signature, "garbage").unwrap(),
        &|| fs::write(&sums, "garbage").unwrap(),
        &|| fs::write(&index, &wrong_h1).unwrap(),
    ];

    for damage in damages {
        damage();
        fixture.run(["mirror", "verify", "--mirror", "mirror", "--fix"]).expect_code(0);
        let now = [&signature, &sums, &index].map(|path| fs::read(path).unwrap());
        assert!(now == good);
    }

    fs::remove_file(&signature).unwrap();
    fixture.mirror([NET]).expect_code(0);
    assert_eq!(fs::read(&signature).unwrap(), good[0]);
}

#[test]
fn h1_that_a_registry_reports_is_marked_and_verify_computes_it() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let builder = TestRegistry::builder().dialect(Dialect::OpenTofu);
    let mut fixture = Fixture::from_builder(builder.provider(net));
    let h1 = fixture.registry.h1("acme/net", "1.0.0", LINUX);
    let catalog = |host: &str| format!("mirror/catalogs/providers/{host}/acme/net.json");

    for host in ["registry.opentofu.org", "other.example.test"] {
        fixture.cx.config(&fixture.registry.host_block(host));
        fixture.mirror([format!("{host}/acme/net").as_str()]).expect_code(0);
        let text = fixture.cx.read(&catalog(host));
        assert!(text.contains(&h1) && text.contains("h1_reported"), "{text}");
    }
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);

    let catalog = catalog("registry.opentofu.org");
    let wrong = format!("h1:{}", STANDARD.encode([0; 32]));
    fixture.cx.write(&catalog, fixture.cx.read(&catalog).replace(&h1, &wrong));

    let outcome = fixture
        .run(["mirror", "verify", "--mirror", "mirror"])
        .expect_code(exit_code::VERIFICATION);
    assert!(outcome.to_string().contains("its registry reported another h1 hash"), "{outcome}");

    fixture.run(["mirror", "verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    let text = fixture.cx.read(&catalog);
    assert!(text.contains(&h1) && !text.contains("h1_reported"), "{text}");
}
