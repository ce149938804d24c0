//! `mirror delete` of denied packages. Published versions are in `publish/immutability.rs`.

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{CONFIG, Fixture, run_line};
use provender_test_support::fixtures::buckets::MULTIPART_PAYLOAD;
use provender_test_support::fixtures::module_mirror::{
    app_address, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::module::call;
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::{ProviderSpec, Reply, TestBucket, exit_code};

fn package_files(fixture: &Fixture) -> Vec<String> {
    let mut names = fixture.names("mirror");
    names.retain(|name| [".zip", ".bin", ".bundle"].iter().any(|end| name.ends_with(end)));
    names
}

#[test]
fn denied_provider_loses_its_files_and_stays_denied_in_every_backend() {
    let net = ProviderSpec::new("acme/net").platforms([LINUX]).payload_size(MULTIPART_PAYLOAD);
    let mut fixture = Fixture::with_providers([net.version("1.0.0")]);
    let bucket = TestBucket::start(&mut fixture.cx);
    let oci = TestOciRegistry::start(OciAuth::None);
    fixture.root([("acme/net", "")]);

    for mirror in ["mirror".to_owned(), bucket.url("m"), oci.url("m")] {
        let add = format!("mirror {NET}@1.0.0 --to {mirror} --platform {LINUX}");
        let delete = format!("mirror delete {NET}@1.0.0 --mirror {mirror} --yes");
        let list = || run_line(&fixture, &format!("mirror list --mirror {mirror} --json")).result();
        run_line(&fixture, &add).expect_code(0);
        run_line(&fixture, &delete)
            .expect_failure(exit_code::NOT_FOUND, "is not published or denied");

        fixture.cx.write("provender.hcl", format!("deny \"{NET}\" {{ reason = \"malware\" }}\n"));
        run_line(&fixture, &delete).expect_failure(exit_code::NOT_FOUND, "`--config`");

        let delete = format!("{delete} {CONFIG}");
        run_line(&fixture, &format!("{delete} --dry-run")).expect_code(0);
        assert_eq!(list()["entries"][0]["status"]["kind"], "listed");
        run_line(&fixture, &delete).expect_code(0);

        // `verify` would report a remaining file, since the catalog no longer has it.
        fixture.cx.write("provender.hcl", "");
        run_line(&fixture, &format!("mirror verify --mirror {mirror}")).expect_code(0);
        assert_eq!(list()["entries"][0]["size"], 0);

        run_line(&fixture, &delete).expect_code(0);
        assert_eq!(list()["entries"][0]["status"]["reason"], "malware");

        fixture.cx.write("provender.hcl", format!("allow \"{NET}\" {{}}\n"));
        run_line(&fixture, &format!("{add} {CONFIG}")).expect_code(0);
        run_line(&fixture, &format!("mirror verify --mirror {mirror} --root . --platform {LINUX}"))
            .expect_code(0);
    }
}

#[test]
fn short_address_deletes_a_public_provider_and_keeps_its_digests() {
    let mut fixture = Fixture::standard();
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    fixture.mirror(["acme/net@1.0.0", "--tool", "tofu"]).expect_code(0);

    let stray = "registry.opentofu.org/acme/net/terraform-provider-net_1.0.0_darwin_arm64.zip";
    let archive = fixture.registry.archive_bytes("acme/net", "1.0.0", "darwin_arm64");
    fixture.cx.write(&format!("mirror/{stray}"), archive);

    fixture.cx.write("provender.hcl", "deny \"acme/net\" {}\n");
    run_line(&fixture, &format!("mirror delete acme/net@1.0.0 --mirror mirror --yes {CONFIG}"))
        .expect_code(0);
    assert_eq!(package_files(&fixture), [""; 0]);

    fixture.cx.write("provender.hcl", "allow \"acme/net\" {}\n");
    fixture.registry.publish(&ProviderSpec::new("acme/net").payload_size(77).version("1.0.0"));
    fixture
        .mirror(["acme/net@1.0.0", "--tool", "tofu", CONFIG])
        .expect_failure(exit_code::VERIFICATION, "differs from what the mirror has");
}

#[test]
fn every_kind_of_module_is_deleted_and_returns_once_it_is_allowed() {
    let fixture = registry_with_app_module();
    fixture.registry.route("/a.zip", Reply::body(zip(&[archive_file("main.tf", "")])));
    let calls = [
        call("app", &app_address()),
        call("archive", &fixture.registry.url("/a.zip")),
        call("git", &tagged_repository(&fixture, "lib", &[("main.tf", "")])),
    ];
    fixture.cx.write("main.tf", calls.concat());
    fixture.mirror(["--root", "."]).expect_code(0);
    let count = package_files(&fixture).len();

    fixture.cx.write("provender.hcl", format!("deny \"**\" {{}}\ndeny \"{NET}\" {{}}\n"));
    let listing = run_line(&fixture, "mirror list --mirror mirror --json").result();
    for entry in listing["entries"].as_array().unwrap() {
        let parts = [&entry["address"], &entry["version"]].map(serde_json::Value::as_str);
        let name = parts.into_iter().flatten().collect::<Vec<_>>().join("@");
        let name = name.replace("[PORT]", &fixture.registry.port().to_string());
        fixture
            .run(["mirror", "delete", &name, "--mirror", "mirror", "--yes", CONFIG])
            .expect_code(0);
    }
    assert_eq!(package_files(&fixture), [""; 0]);
    run_line(&fixture, "mirror verify --mirror mirror").expect_code(0);

    fixture.cx.write("provender.hcl", format!("allow \"**\" {{}}\nallow \"{NET}\" {{}}\n"));
    fixture.mirror(["--root", ".", CONFIG]).expect_code(0);
    assert_eq!(package_files(&fixture).len(), count);
    run_line(&fixture, "mirror verify --mirror mirror").expect_code(0);
}

#[test]
fn unpacked_provider_without_a_catalog_is_deleted_and_denied() {
    let fixture = Fixture::standard();
    let plugin = |version: &str| {
        let path = format!("mirror/{NET}/{version}/{LINUX}/terraform-provider-net_v{version}");
        fixture.cx.write(&path, "plugin")
    };
    let [denied, other] = ["1.0.0", "1.1.0"].map(plugin);

    fixture.cx.write("provender.hcl", format!("deny \"{NET}@1.0.0\" {{}}\n"));
    run_line(&fixture, &format!("mirror delete {NET}@1.0.0 --mirror mirror --yes {CONFIG}"))
        .expect_code(0);
    assert!(!denied.parent().unwrap().exists() && other.exists());

    let listing = run_line(&fixture, "mirror list --mirror mirror --json").result();
    assert_eq!(listing["entries"][0]["status"]["kind"], "denied");
}
