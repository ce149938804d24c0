//! Every source and destination with a package of a realistic size. Limits for documents, uploads in
//! parts and downloads in pieces never apply to the tiny packages of other tests.

use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use bytes::Bytes;
use provender_test_support::archive::{ArchiveEntry, archive_file, release_entries, zip};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::{
    commit_changes, locate, publish_module_files, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::module::call;
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::repository::git;
use provender_test_support::{ProviderSpec, Reply, TestBucket, TestContext, TestServer, exit_code};

const SIZE: usize = 12 << 20;

/// A plugin that does not compress.
static PLUGIN: LazyLock<ArchiveEntry> =
    LazyLock::new(|| release_entries("net", "1.0.0", "5", SIZE).remove(1));

/// An archive that is valid both as a provider package and as a module package.
static ARCHIVE: LazyLock<Bytes> = LazyLock::new(|| {
    let archive = zip(&[archive_file("main.tf", "#\n"), PLUGIN.clone()]);
    assert!(archive.len() >= SIZE);
    archive
});

#[track_caller]
fn expect_plugin_in(dir: &Path) {
    assert!(fs::read(dir.join(&PLUGIN.name)).unwrap() == PLUGIN.content, "{}", dir.display());
}

/// A root module in `root` that requires the large provider.
fn provider_fixture() -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").platforms([LINUX]);
    let fixture = Fixture::with_providers([net.archive(LINUX, ARCHIVE.clone())]);
    fixture.root_in("root", [("acme/net", "")]);
    fixture
}

/// Installs the provider, and expects its plugin in the root module.
#[track_caller]
fn install_large_provider<const N: usize>(fixture: &Fixture, arguments: [&str; N], origin: Origin) {
    fixture.registry.clear_requests();
    fixture.install_in("root", arguments).expect_code(0);
    assert_eq!(fixture.downloads("acme/net", "1.0.0") > 0, origin == Origin::Registry);
    expect_plugin_in(&fixture.installed_in("root", "1.0.0", ""));
}

/// Where an installation gets the provider from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Registry,
    Elsewhere,
}

fn mirror_provider(fixture: &Fixture, to: &str) {
    fixture.run(["mirror", NET, "--to", to, "--platform", LINUX, "--no-cache"]).expect_code(0);
}

fn use_only(fixture: &mut Fixture, method: &str, argument: &str) {
    fixture
        .cx
        .config(&format!("provider_installation {{\n  {method} {{\n    {argument}\n  }}\n}}\n"));
}

#[test]
fn provider_comes_from_its_registry_and_then_from_the_package_cache() {
    let fixture = provider_fixture();
    install_large_provider(&fixture, [], Origin::Registry);
    fixture.run(["-C", "root", "verify", "--platform", LINUX]).expect_code(0);

    fixture.uninstall_in("root");
    install_large_provider(&fixture, ["--offline"], Origin::Elsewhere);
}

#[test]
fn provider_passes_through_the_plugin_cache() {
    let mut fixture = provider_fixture();
    let plugins = fixture.cx.path("plugins");
    fs::create_dir(&plugins).unwrap();
    fixture.cx.env("TF_PLUGIN_CACHE_DIR", &plugins);

    install_large_provider(&fixture, ["--no-cache"], Origin::Registry);
    expect_plugin_in(&plugins.join(format!("{NET}/1.0.0/{LINUX}")));

    fixture.uninstall_in("root");
    install_large_provider(&fixture, ["--no-cache"], Origin::Elsewhere);
}

#[test]
fn provider_passes_through_a_mirror_directory() {
    let fixture = provider_fixture();
    mirror_provider(&fixture, "root/mirror");
    fixture
        .run(["mirror", "verify", "--mirror", "root/mirror", "--require-signature"])
        .expect_code(0);
    install_large_provider(&fixture, ["--mirror", "mirror", "--no-cache"], Origin::Elsewhere);
}

#[test]
fn provider_passes_through_a_bucket() {
    let mut fixture = provider_fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");

    mirror_provider(&fixture, &url);
    fixture.run(["mirror", "verify", "--mirror", &url, "--require-signature"]).expect_code(0);
    install_large_provider(&fixture, ["--mirror", &url, "--no-cache"], Origin::Elsewhere);

    fixture.run(["mirror", "copy", "--from", &url, "--to", "copy", "--no-cache"]).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", "copy"]).expect_code(0);
}

#[test]
fn provider_comes_from_a_network_mirror() {
    let mut fixture = provider_fixture();
    mirror_provider(&fixture, "mirror");
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    install_large_provider(
        &fixture,
        ["--mirror", &server.url("/"), "--no-cache"],
        Origin::Elsewhere,
    );

    fixture.uninstall_in("root");
    use_only(&mut fixture, "network_mirror", &format!("url = \"{}\"", server.url("/")));
    install_large_provider(&fixture, [], Origin::Elsewhere);
}

#[test]
fn provider_must_match_the_only_h1_of_a_network_mirror() {
    let mut fixture = provider_fixture();
    mirror_provider(&fixture, "mirror");
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    use_only(&mut fixture, "network_mirror", &format!("url = \"{}\"", server.url("/")));

    let archive = format!("terraform-provider-net_1.0.0_{LINUX}.zip");
    let list_only = |h1: &str| {
        let entry = serde_json::json!({ "url": archive, "hashes": [h1] });
        let document = serde_json::json!({ "archives": { LINUX: entry } });
        fixture.cx.write(&format!("mirror/{NET}/1.0.0.json"), document.to_string());
    };

    list_only("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=");
    let outcome = fixture.install_in("root", ["--no-cache"]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("the mirror lists"), "{outcome}");

    list_only(&fixture.registry.h1("acme/net", "1.0.0", LINUX));
    install_large_provider(&fixture, ["--no-cache"], Origin::Elsewhere);
}

#[test]
fn provider_passes_through_an_oci_registry() {
    let mut fixture = provider_fixture();
    let oci = TestOciRegistry::start(OciAuth::None);
    mirror_provider(&fixture, &oci.url("m"));
    install_large_provider(&fixture, ["--mirror", &oci.url("m"), "--no-cache"], Origin::Elsewhere);

    fixture.uninstall_in("root");
    let template = format!("{}/m/${{hostname}}/${{namespace}}/${{type}}", oci.server.host());
    use_only(&mut fixture, "oci_mirror", &format!("repository_template = \"{template}\""));
    install_large_provider(&fixture, ["--tool", "tofu"], Origin::Elsewhere);
}

#[test]
fn provider_comes_from_a_packed_filesystem_mirror() {
    let mut fixture = provider_fixture();
    fixture.cx.write(&format!("mirror/{NET}/terraform-provider-net_1.0.0_{LINUX}.zip"), &*ARCHIVE);
    let path = format!("path = \"{}\"", fixture.cx.work_dir().join("mirror").display());
    use_only(&mut fixture, "filesystem_mirror", &path);

    install_large_provider(&fixture, [], Origin::Elsewhere);
}

#[test]
fn provider_comes_from_an_unpacked_filesystem_mirror_to_a_directory() {
    let mut fixture = provider_fixture();
    let package = format!("{NET}/1.0.0/{LINUX}");
    fixture.cx.write(&format!("mirror/{package}/{}", PLUGIN.name), &PLUGIN.content);
    let path = format!("path = \"{}\"", fixture.cx.work_dir().join("mirror").display());
    use_only(&mut fixture, "filesystem_mirror", &path);

    install_large_provider(&fixture, [], Origin::Elsewhere);
    fixture.install(["--dir", "plugins", NET]).expect_code(0);
    expect_plugin_in(&fixture.cx.work_dir().join("plugins").join(package));
}

/// Installs the module at `source`, and expects the large file in it.
#[track_caller]
fn install_module(cx: &TestContext, source: &str, more: &[&str]) {
    cx.write("main.tf", call("large", source));
    cx.run(["install", "--modules-only"].iter().chain(more)).expect_code(0);

    let data = cx.work_dir().join(".terraform");
    expect_plugin_in(&data.join("modules/large"));
    fs::remove_dir_all(data).unwrap();
}

/// Serves the large archive, and returns its URL.
fn archive_source(fixture: &Fixture) -> String {
    fixture.registry.route("/files/large.zip", Reply::body(ARCHIVE.clone()));
    fixture.registry.url("/files/large.zip")
}

fn registry_source(fixture: &Fixture) -> String {
    publish_module_files(fixture, "acme/large/any", &["1.0.0"], &[]);
    locate(fixture, "acme/large/any", "1.0.0", &archive_source(fixture));
    format!("{HOST}/acme/large/any")
}

fn git_source(fixture: &Fixture) -> String {
    let source = tagged_repository(fixture, "large", &[("main.tf", "#\n")]);
    let dir = fixture.cx.path("large");
    fs::write(dir.join(&PLUGIN.name), &PLUGIN.content).unwrap();
    git(&dir, &["config", "core.compression", "0"]);
    commit_changes(&dir);
    git(&dir, &["tag", "v2"]);

    format!("{source}?ref=v2")
}

#[test]
fn module_comes_from_its_registry_and_then_from_the_package_cache() {
    let fixture = registry_with_app_module();
    let source = registry_source(&fixture);
    install_module(&fixture.cx, &source, &[]);
    install_module(&fixture.cx, &source, &["--offline"]);
}

#[test]
fn module_comes_from_a_web_server() {
    let fixture = registry_with_app_module();
    install_module(&fixture.cx, &archive_source(&fixture), &[]);
}

#[test]
fn module_comes_from_a_repository() {
    let fixture = registry_with_app_module();
    install_module(&fixture.cx, &git_source(&fixture), &[]);
}

#[test]
fn module_comes_from_a_bucket_as_an_archive_or_a_directory() {
    let mut fixture = registry_with_app_module();
    let bucket = TestBucket::start(&mut fixture.cx);
    bucket.put("large.zip", ARCHIVE.clone());
    bucket.put("dir/main.tf", "#\n");
    bucket.put(&format!("dir/{}", PLUGIN.name), PLUGIN.content.clone());

    for key in ["large.zip", "dir"] {
        let source = format!("s3::{}", bucket.server.url(&format!("/mirrors/{key}")));
        install_module(&fixture.cx, &source, &[]);
    }
}

#[test]
fn module_comes_from_an_oci_registry() {
    let fixture = registry_with_app_module();
    let oci = TestOciRegistry::start(OciAuth::None);
    fixture.run(["mirror", &registry_source(&fixture), "--to", &oci.url("m")]).expect_code(0);

    let names = oci.repositories();
    let module = names.iter().find(|name| name.ends_with("/large/any")).unwrap();
    let source = format!("oci://{}/{module}", oci.server.host());
    install_module(&fixture.cx, &source, &["--tool", "tofu"]);
}

/// Mirrors a module to a directory, from there to a bucket, and from there to the directory `copy`.
fn pass_through_mirrors(source: fn(&Fixture) -> String) -> Fixture {
    let mut fixture = registry_with_app_module();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("mirror");
    fixture.cx.write("root/main.tf", call("large", &source(&fixture)));

    fixture.mirror(["--root", "root"]).expect_code(0);
    for (from, to) in [("mirror", &*url), (&*url, "copy")] {
        fixture.run(["mirror", "copy", "--from", from, "--to", to]).expect_code(0);
        fixture.run(["mirror", "verify", "--mirror", to]).expect_code(0);
    }

    fixture
}

/// Installs the module of `root` from the mirror `copy`, as a directory and from a web server.
fn install_from_copy(fixture: &Fixture) {
    let copy = fixture.cx.work_dir().join("copy");
    let data = fixture.cx.work_dir().join("root/.terraform");
    let server = TestServer::serve_directory(&copy);
    fixture.registry.clear_requests();
    fs::write(fixture.cx.home().join(".gitconfig"), "").unwrap();

    for from in [copy.display().to_string(), server.url("/")] {
        fixture.install_in("root", ["--mirror", &from, "--no-cache"]).expect_code(0);
        expect_plugin_in(&data.join("modules/large"));
        fs::remove_dir_all(&data).unwrap();
    }

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn module_of_a_registry_passes_through_a_mirror_directory_and_a_bucket() {
    install_from_copy(&pass_through_mirrors(registry_source));
}

#[test]
fn module_archive_passes_through_a_mirror_directory_and_a_bucket() {
    install_from_copy(&pass_through_mirrors(archive_source));
}

#[test]
fn repository_passes_through_a_mirror_directory_and_a_bucket() {
    install_from_copy(&pass_through_mirrors(git_source));
}
