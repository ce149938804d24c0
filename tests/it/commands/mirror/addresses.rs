//! Every address that either tool accepts survives every kind of storage.

use std::collections::BTreeSet;

use bytes::Bytes;
use proptest::prelude::{Strategy, prop_assert_eq, prop_oneof};
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use provender_foundation::address::{ModuleAddr, ProviderAddr, Tool};
use provender_mirror::{Catalog, CatalogId};
use provender_test_support::archive::{archive_digest, archive_file, h1, release_entries, zip};
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::fixtures::publish::{publisher_context, run_words};
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::serve::MirrorServer;
use provender_test_support::{TestBucket, TestContext};
use serde_json::json;

/// Some are also names of directories in a mirror.
const HOSTS: &[&str] =
    &["a.test", "A.test:8443", "bücher.test", "a.test.", "opentofu.org", "git", "modules"];
const PREFIXES: &[&str] = &["", "", "my_", "my-", "opentofu-", "terraform-"];
const WORDS: &[&str] = &["net", "Net", "0", "faß", "сеть", "builtin", "unlisted", "versions"];

fn name() -> impl Strategy<Value = String> {
    (select(PREFIXES), select(WORDS)).prop_map(|(prefix, word)| format!("{prefix}{word}"))
}

fn providers() -> impl Strategy<Value = ProviderAddr> {
    let full = (select(HOSTS), name(), name())
        .prop_map(|(host, namespace, ty)| format!("{host}/{namespace}/{ty}"));
    let text = prop_oneof![4 => full, 1 => name()];

    (text, select(Tool::ALL.to_vec())).prop_filter_map("the tool refuses it", |(text, tool)| {
        ProviderAddr::parse(&text, tool).ok()
    })
}

fn modules() -> impl Strategy<Value = ModuleAddr> {
    let text = (select(HOSTS), name(), name())
        .prop_map(|(host, namespace, name)| format!("{host}/{namespace}/{name}/aws"));

    (text, select(Tool::ALL.to_vec()))
        .prop_filter_map("the tool refuses it", |(text, tool)| ModuleAddr::parse(&text, tool).ok())
}

fn catalog_ids() -> impl Strategy<Value = CatalogId> {
    prop_oneof![
        2 => providers().prop_map(CatalogId::Provider),
        1 => modules().prop_map(CatalogId::Module),
    ]
}

fn runner() -> TestRunner {
    let rng_seed = RngSeed::Fixed(0);
    TestRunner::new(Config { rng_seed, failure_persistence: None, ..Config::default() })
}

/// Distinct ids, also on a file system that ignores case. Leaves out the namespace
/// `hashicorp`, whose providers must be signed.
fn sample_ids(count: usize) -> Vec<CatalogId> {
    let mut runner = runner();
    let mut seen = BTreeSet::new();

    let samples = std::iter::repeat_with(|| catalog_ids().new_tree(&mut runner).unwrap().current());
    let samples =
        samples.filter(|id| !matches!(id, CatalogId::Provider(addr) if addr.is_implied()));
    samples.filter(|id| seen.insert(id.to_string().to_lowercase())).take(count).collect()
}

/// Gives the mirror `seed` version 1.0.0 of `id`. Returns the package's path and its bytes.
fn seed(cx: &TestContext, id: &CatalogId) -> (String, Bytes) {
    let dir = id.package_dir();

    let (path, archive, contents) = if let CatalogId::Provider(addr) = id {
        let filename = format!("terraform-provider-{}_1.0.0_{LINUX}.zip", addr.ty());
        let archive = zip(&release_entries(addr.ty(), "1.0.0", "6", 1));
        let package = json!({
            "filename": filename,
            "sha256": archive_digest(&archive),
            "size": archive.len(),
            "h1": h1(&archive),
            "verdict": { "kind": "unauthenticated" },
        });
        let release = json!({ "version": "1.0.0", "packages": { LINUX: package } });
        (format!("{dir}/{filename}"), archive, json!({ "provider": release }))
    } else {
        let archive = zip(&[archive_file("main.tf", "# module\n")]);
        let package = json!({ "sha256": archive_digest(&archive), "size": archive.len() });
        let release = json!({ "version": "1.0.0", "package": package });
        (format!("{dir}/1.0.0/module.zip"), archive, json!({ "module": release }))
    };

    let entries = [json!({ "contents": contents })];
    let catalog = json!({ "format": 1, "id": id, "keys": [], "entries": entries });
    cx.write(&format!("seed/{path}"), &archive);
    cx.write(&format!("seed/catalogs/{id}.json"), catalog.to_string());
    (path, archive)
}

#[test]
fn name_of_a_catalog_parses_back() {
    let result = runner().run(&catalog_ids(), |id| {
        prop_assert_eq!(id.to_string().parse::<CatalogId>(), Ok(id));
        Ok(())
    });

    result.unwrap();
}

#[test]
fn packages_pass_through_every_backend() {
    let mut cx = publisher_context();
    let bucket = TestBucket::start(&mut cx);
    let oci = TestOciRegistry::start(OciAuth::None);

    let ids = sample_ids(30);
    let packages: Vec<_> = ids.iter().map(|id| seed(&cx, id)).collect();

    let mirrors = ["seed", "first", &bucket.url("m"), &oci.url("m")];
    for pair in mirrors.windows(2) {
        run_words(&cx, &format!("mirror copy --from {} --to {}", pair[0], pair[1])).expect_code(0);
        run_words(&cx, &format!("mirror verify --mirror {}", pair[1])).expect_code(0);
    }

    let export = format!("mirror export x.tar --mirror {} --json", oci.url("m"));
    let exported = run_words(&cx, &export).result();
    let sha256 = exported["digest"].as_str().unwrap();
    run_words(&cx, &format!("mirror import x.tar --mirror last --digest {sha256}")).expect_code(0);

    run_words(&cx, "mirror receipt receipt.json --mirror last").expect_code(0);
    let again = run_words(&cx, &format!("{export} --since receipt.json")).result();
    assert_eq!(again["packages"], 0, "{again}");

    let server = MirrorServer::start(&cx, "last");
    for (id, (path, archive)) in ids.iter().zip(packages) {
        let get = |path: &str| {
            let url = url::Url::parse(&format!("http://localhost/{path}")).unwrap();
            server.get(&url.path()[1..])
        };

        let index_dir = id.dirs().pop().unwrap();
        let catalog = get(&format!("{index_dir}/catalog.json")).text();
        let catalog = Catalog::parse(catalog.as_bytes());
        assert_eq!(catalog.unwrap().id, *id);

        assert_eq!(get(&path).body, archive, "{id}");
    }
}
