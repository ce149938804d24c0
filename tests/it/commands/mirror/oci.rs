//! Mirrors in OCI registries: OpenTofu finds what it expects there, and the commands do the same as with a directory.

use std::fs;

use serde_json::{Value, json};

use super::buckets::is_read_like_a_directory;
use crate::commands::module_scene::{call, file};
use crate::commands::scene::{HOST, LINUX, Scene};
use crate::support::archive::{release, zh, zip};
use crate::support::oci::{OciAuth, TestOci};
use crate::support::server::Transport;
use crate::support::{Outcome, ProviderSpec, Reply, TestServer};

const DARWIN: &str = "darwin_arm64";

fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net").platforms([LINUX, DARWIN])
}

fn scene<const N: usize>(versions: [&str; N]) -> (Scene, TestOci) {
    let net = versions.into_iter().fold(net(), ProviderSpec::version);
    (Scene::of([net]), TestOci::start(OciAuth::None))
}

fn mirror(scene: &Scene, to: &str, more: &[&str]) -> Outcome {
    let address = format!("{HOST}/acme/net");
    let mut arguments = vec!["mirror", &address, "--to", to, "--all-versions"];
    arguments.extend(if more.contains(&"--platform") {
        [].as_slice()
    } else {
        &["--platform", LINUX]
    });
    arguments.extend(more);
    scene.cx.run(arguments)
}

/// Does what `docker login` does, as `robot` with the password `secret`.
fn log_in(scene: &Scene, oci: &TestOci) {
    let login = json!({ "auths": { oci.server.host(): { "auth": "cm9ib3Q6c2VjcmV0" } } });
    let file = scene.cx.home().join(".docker/config.json");
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, login.to_string()).unwrap();
}

/// The repository of the provider.
fn repository() -> String {
    format!("m/{HOST}/acme/net")
}

/// The platforms that OpenTofu sees of a version.
fn platforms(oci: &TestOci, version: &str) -> Vec<String> {
    let index = oci.manifest(&repository(), version);
    let platform = |it: &Value| {
        let (os, architecture) = (&it["platform"]["os"], &it["platform"]["architecture"]);
        format!("{}_{}", os.as_str().unwrap(), architecture.as_str().unwrap())
    };
    index["manifests"].as_array().unwrap().iter().map(platform).collect()
}

#[test]
fn opentofu_finds_the_packages_of_the_publisher() {
    let (scene, oci) = scene(["1.0.0", "1.1.0+b1"]);
    mirror(&scene, &oci.url("m"), &["--platform", LINUX, "--platform", DARWIN]).expect_code(0);
    mirror(&scene, "mirror", &[]).expect_code(0);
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
    let packages: Vec<_> = layers.iter().filter(|it| it["mediaType"] == "archive/zip").collect();
    let archive = format!("terraform-provider-net_1.1.0+b1_{LINUX}.zip");
    let archive = fs::read(scene.mirrored("net").join(archive)).unwrap();
    assert_eq!(packages.len(), 1);
    assert_eq!(packages[0]["size"], archive.len());
    assert!(layers.len() == 2, "the record travels with the package: {image:#}");
}

#[test]
fn registry_is_listed_verified_and_read_like_a_directory() {
    let (scene, oci) = scene(["1.0.0", "1.1.0+b1", "1.2.0-Beta1"]);
    is_read_like_a_directory(&scene, &oci.url("m"));
}

#[test]
fn provider_of_12_mib_is_written_and_read() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0").payload_size(12 << 20)]);
    let oci = TestOci::start(OciAuth::None);
    let (url, copy) = (oci.url("m"), oci.url("copy"));
    mirror(&scene, &url, &["--no-cache"]).expect_code(0);
    mirror(&scene, &copy, &["--no-cache", "--from", &url]).expect_code(0);
    scene.run(["verify", "--no-cache", "--mirror", &copy]).expect_code(0);
    scene.root([("acme/net", "1.0.0")]);
    for command in ["lock", "install"] {
        scene.run([command, "--no-cache", "--from", &copy]).expect_code(0);
    }
}

#[test]
fn module_of_12_mib_is_written_and_read() {
    let scene = super::modules::scene();
    let mut files = release("large", "1.0.0", "5", 12 << 20);
    files.push(file("main.tf", "#"));
    super::modules::publish(&scene, "acme/large/any", &["1.0.0"], &files);
    let (oci, address) = (TestOci::start(OciAuth::None), format!("{HOST}/acme/large/any"));
    scene.cx.run(["mirror", &address, "--to", &oci.url("m")]).expect_code(0);
    scene.cx.write("main.tf", call("it", &oci.url(&format!("m/modules/{address}"))));
    scene.run(["install", "--no-cache", "--tool", "tofu", "--modules-only"]).expect_code(0);
    let installed = ".terraform/modules/it/terraform-provider-large_v1.0.0_x5";
    assert!(scene.cx.work().join(installed).metadata().unwrap().len() > 12 << 20);
}

#[test]
fn copy_of_a_tag_brings_the_proof_along() {
    let (scene, oci) = scene(["1.0.0", "1.1.0"]);
    mirror(&scene, &oci.url("m"), &[]).expect_code(0);
    let other = TestOci::start(OciAuth::None);
    oci.copy(&repository(), "1.1.0", &other, &repository());
    drop(oci);
    let url = other.url("m");
    let verified = scene.run(["verify", "--mirror", &url, "--require-signature"]).expect_code(0);
    assert!(verified.stdout.contains("verified 1 package"), "{verified}");
    scene.root([("acme/net", "1.1.0")]);
    scene.install(["--from", &url, "--tool", "tofu"]).expect_code(0);
    assert!(scene.lock_file().unwrap().contains("zh:"), "`tofu` needs this hash");
    other.change_blobs(&repository(), |bytes| bytes.reverse());
    let damaged = scene.run(["verify", "--mirror", &url]).expect_code(10);
    assert!(damaged.stderr.contains("collect its garbage"), "{damaged}");
}

#[test]
fn key_that_only_a_registry_of_packages_has_is_not_learnt() {
    let (mut scene, oci) = scene(["1.0.0"]);
    let url = oci.url("m");
    mirror(&scene, &url, &[]).expect_code(0);
    let keys = scene.cx.path("data-of-another-machine/provender/signing-keys.txt");
    scene.cx.env("XDG_DATA_HOME", scene.cx.path("data-of-another-machine"));
    scene.root([("acme/net", "1.0.0")]);
    for command in ["install", "lock"] {
        scene.run([command, "--no-cache", "--from", &url]).expect_code(0);
        assert!(!keys.exists(), "{command}");
    }
}

#[test]
fn runs_at_the_same_time_lose_no_platform() {
    const PLATFORMS: [&str; 6] =
        [LINUX, DARWIN, "linux_arm64", "windows_amd64", "darwin_amd64", "freebsd_amd64"];
    let net = ProviderSpec::new("acme/net").platforms(PLATFORMS).version("1.0.0");
    let (scene, oci) = (Scene::of([net]), TestOci::start(OciAuth::None));
    let (url, address) = (oci.url("m"), format!("{HOST}/acme/net"));
    let run = |platform| scene.cx.spawn(["mirror", &address, "--to", &url, "--platform", platform]);
    for running in PLATFORMS.map(run) {
        running.wait().expect_code(0);
    }
    let mut expected = PLATFORMS;
    expected.sort_unstable();
    assert_eq!(platforms(&oci, "1.0.0"), expected);
    scene.run(["verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn run_with_nothing_new_changes_nothing() {
    let (scene, oci) = scene(["1.0.0", "1.1.0", "1.2.0"]);
    let url = oci.url("m");
    mirror(&scene, &url, &[]).expect_code(0);
    oci.server.clear_requests();
    let kept = mirror(&scene, &url, &[]).expect_code(0);
    assert!(kept.stdout.contains("kept 3 packages"), "{kept}");
    let lines = oci.server.request_lines();
    assert!(lines.iter().all(|line| line.starts_with("GET")), "{lines:#?}");
    assert!(lines.len() < 20, "{lines:#?}");
}

#[test]
fn denied_version_loses_its_tag_and_comes_back() {
    let (scene, oci) = scene(["1.0.0", "1.1.0"]);
    let url = oci.url("m");
    mirror(&scene, &url, &[]).expect_code(0);
    let versions = || {
        let mut tags = oci.tags(&repository());
        tags.retain(|tag| tag.starts_with('1'));
        tags
    };
    scene.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&scene, &url, &[]);
    assert_eq!(versions().iter().filter(|tag| !tag.contains("__")).collect::<Vec<_>>(), ["1.0.0"]);
    scene.cx.write("provender.hcl", format!("allow \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&scene, &url, &[]).expect_code(0);
    assert_eq!(versions(), ["1.0.0", "1.1.0"]);
    scene.run(["verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn logins_come_from_docker_and_go_to_the_registry() {
    for auth in [OciAuth::Basic, OciAuth::Token] {
        let (scene, oci) =
            (Scene::of([net().version("1.0.0")]), TestOci::start(auth("robot:secret".into())));
        let url = oci.url("m");
        let refused = mirror(&scene, &url, &[]).expect_code(4);
        assert!(refused.stderr.contains("docker login"), "{refused}");
        log_in(&scene, &oci);
        mirror(&scene, &url, &[]).expect_code(0);
        scene.run(["verify", "--mirror", &url]).expect_code(0);
    }
}

/// Makes the registry send clients to the token server `realm`, and repeat the password afterwards.
fn lead_to_token_server(oci: &TestOci, realm: &str) {
    let challenge = format!("Bearer realm=\"{realm}\",service=\"test\"");
    oci.server.guard(move |request| {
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
    let (scene, oci) = scene(["1.0.0"]);
    let plain = TestServer::builder().transport(Transport::Plain).start();
    log_in(&scene, &oci);
    lead_to_token_server(&oci, &plain.url("/token"));
    let outcome = scene.run(["verify", "--mirror", &oci.url("m")]).expect_code(4);
    assert!(outcome.stderr.contains("does not have an https address"), "{outcome}");
    assert_eq!(plain.connections(), 0);
}

#[test]
fn registry_of_others_gets_no_token_from_the_inner_network() {
    let (scene, oci) = scene(["1.0.0"]);
    let inner = TestServer::empty();
    lead_to_token_server(&oci, &inner.url("/token"));
    let source = oci.url("net");
    inner.route("/outer.zip", Reply::body(zip(&[file("main.tf", &call("inner", &source))])));
    for (source, is_asked) in [(inner.url("/outer.zip"), false), (source, true)] {
        scene.cx.write("main.tf", call("m", &source));
        let outcome = scene.run(["--tool", "tofu", "install"]);
        assert_eq!(!inner.requests_for("/token").is_empty(), is_asked, "{outcome}");
        assert_eq!(outcome.stderr.contains("--allow-host"), !is_asked, "{outcome}");
    }
}

#[test]
fn password_that_the_token_server_got_is_masked_in_errors_of_the_registry() {
    let (scene, oci) = scene(["1.0.0"]);
    log_in(&scene, &oci);
    lead_to_token_server(&oci, &oci.server.url("/token"));
    let outcome = scene.run(["verify", "--mirror", &oci.url("m")]);
    assert!(outcome.stderr.contains("you sent *** before"), "{outcome}");
}

#[test]
fn broken_upload_goes_on_where_it_ended() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").payload_size(18 << 20);
    let (scene, oci) = (Scene::of([net]), TestOci::start(OciAuth::None));
    let url = oci.url("m");
    oci.break_upload();
    mirror(&scene, &url, &[]).expect_code(0);
    let asks_how_far = |line: &String| line.starts_with("GET") && line.contains("/blobs/uploads/");
    assert!(oci.server.request_lines().iter().any(asks_how_far));
    scene.run(["verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn modules_are_packages_of_opentofu() {
    let scene = super::modules::scene();
    let oci = TestOci::start(OciAuth::None);
    let url = oci.url("m");
    scene.cx.write("root/main.tf", call("app", &super::modules::app()));
    let run = ["mirror", "--root", "root", "--to", &url, "--platform", LINUX];
    scene.cx.run(run).expect_code(0);
    scene.run(["verify", "--mirror", &url]).expect_code(0);
    let names = oci.repositories();
    let module = names.iter().find(|name| name.contains("m/modules/")).expect("a module");
    let image = oci.manifest(module, "latest");
    assert_eq!(image["artifactType"], "application/vnd.opentofu.modulepkg");
    let source = format!("oci://{}/{module}", oci.server.host());
    scene.cx.write("main.tf", call("it", &source));
    scene.run(["install", "--tool", "tofu", "--modules-only"]).expect_code(0);
    assert!(scene.cx.work().join(".terraform/modules/it/main.tf").is_file());
}

#[test]
fn what_others_have_pushed_is_read_and_stays() {
    let (scene, oci) = scene(["1.0.0"]);
    let package = zip(&[file("terraform-provider-net_v2.0.0", "#")]);
    oci.push_package(&repository(), "2.0.0", ("linux", "amd64"), package.to_vec());
    let url = oci.url("m");
    scene.root([("acme/net", "2.0.0")]);
    scene.install(["--from", &url, "--tool", "tofu"]).expect_code(0);
    let lock = scene.cx.read(".terraform.lock.hcl");
    assert!(lock.contains("h1:") && lock.contains("zh:"), "`tofu` needs both: {lock}");
    for _ in 0..2 {
        mirror(&scene, &url, &[]).expect_code(0);
        assert_eq!(
            (platforms(&oci, "1.0.0"), platforms(&oci, "2.0.0")),
            (vec![LINUX.into()], vec![LINUX.into()])
        );
    }
}

#[test]
fn oci_mirror_of_the_cli_configuration_serves_providers() {
    let (mut scene, oci) = scene(["1.0.0"]);
    mirror(&scene, &oci.url("m"), &[]).expect_code(0);
    let place = oci.url("m").replace("oci://", "");
    scene.cx.config(&format!(
        "provider_installation {{\n  oci_mirror {{\n    repository_template = \"{place}/${{hostname}}/${{namespace}}/${{type}}\"\n  }}\n}}\n"
    ));
    scene.registry.clear_requests();
    scene.root([("acme/net", "1.0.0")]);
    scene.install(["--tool", "tofu"]).expect_code(0);
    assert_eq!(scene.registry.request_lines(), [""; 0]);
}

#[test]
fn names_that_registries_cannot_have_are_explained() {
    let scene = Scene::usual();
    for url in ["oci://registry.example/Upper", "oci://registry.example/a/${type}"] {
        let refused = mirror(&scene, url, &[]).expect_code(2);
        assert!(refused.stderr.contains("oci://REGISTRY/PREFIX"), "{refused}");
    }
}

#[test]
fn first_run_lists_providers_and_modules() {
    let scene = super::modules::scene();
    let oci = TestOci::start(OciAuth::None);
    scene.cx.write("root/main.tf", call("app", &super::modules::app()));
    let run = ["mirror", "--root", "root", "--to", &oci.url("m"), "--platform", LINUX];
    scene.cx.run(run).expect_code(0);
    let marks = oci.tags("m/provender");
    assert!(marks.iter().any(|tag| tag.starts_with("modules__")), "{marks:?}");
}

#[test]
fn copy_beside_other_packages_is_found() {
    let (scene, oci) = scene(["1.0.0"]);
    mirror(&scene, &oci.url("m"), &[]).expect_code(0);
    let copy = repository().replace("/net", "/copied");
    oci.copy(&repository(), "1.0.0", &oci, &copy);
    let listed = scene.run(["list", "--mirror", &oci.url("m")]);
    assert!(listed.stdout.contains("acme/copied"), "{listed}");
    scene.run(["verify", "--mirror", &oci.url("m")]).expect_code(10);
}

#[test]
fn version_is_hidden_even_if_the_registry_forbids_deleting() {
    let (scene, oci) = scene(["1.0.0", "1.1.0"]);
    let url = oci.url("m");
    mirror(&scene, &url, &[]).expect_code(0);
    oci.forbid_deleting();
    scene.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    for _ in 0..2 {
        mirror(&scene, &url, &[]);
        assert_eq!(platforms(&oci, "1.1.0"), [""; 0]);
        scene.run(["verify", "--mirror", &url]).expect_code(0);
    }
    oci.allow_deleting();
    mirror(&scene, &url, &[]);
    assert!(!oci.tags(&repository()).contains(&"1.1.0".into()), "the next run deletes the tag");
    scene.cx.write("provender.hcl", format!("allow \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&scene, &url, &[]).expect_code(0);
    assert_eq!(platforms(&oci, "1.1.0"), [LINUX]);
}

#[test]
fn login_of_one_registry_goes_to_no_other_with_the_same_repository() {
    let scene = super::modules::scene();
    let [corp, evil] =
        ["robot:secret", "other:word"].map(|it| TestOci::start(OciAuth::Basic(it.into())));
    log_in(&scene, &corp);
    let repository = format!("m/modules/{HOST}/acme/outer/any");
    let inner = call("inner", &format!("oci://{}/{repository}", evil.server.host()));
    super::modules::publish(&scene, "acme/outer/any", &["1.0.0"], &[file("main.tf", &inner)]);
    let address = format!("{HOST}/acme/outer/any");
    scene.run(["mirror", &address, "--no-dependencies", "--to", &corp.url("m")]).expect_code(0);
    scene.cx.write("main.tf", call("outer", &format!("oci://{}/{repository}", corp.server.host())));
    let refused = scene.run(["install", "--tool", "tofu", "--modules-only"]).expect_code(4);
    assert!(refused.stderr.contains("`outer.inner`"), "{refused}");
    let requests = evil.server.requests();
    assert!(!requests.is_empty() && requests.iter().all(|it| it.header("authorization").is_none()));
}

#[test]
fn verify_sees_what_opentofu_sees() {
    let (scene, oci) = scene(["1.0.0"]);
    let url = oci.url("m");
    let package = zip(&[file("terraform-provider-net_v9.9.9", "#")]).to_vec();
    let sees = |text: &str| {
        let found = scene.run(["verify", "--mirror", &url]);
        assert!(found.code != 0 && found.stdout.contains(text), "{found}");
    };
    mirror(&scene, &url, &[]).expect_code(0);
    oci.push_package(&repository(), "9.9.9", ("linux", "amd64"), package);
    sees("9.9.9");
    // The tag is free, because only mirrors have such tags.
    oci.push_other(&repository(), &format!("{LINUX}_9.9.9"));
    sees("9.9.9");
    oci.push_other("m/provender", "client__tofu.rc");
    sees("client/tofu.rc");
    oci.push_other("m/provender", "client__setup.sh");
    sees("client/setup.sh");
}

/// A stranger's change of the manifest that a tag of a repository leads to.
type Change<'c> = (&'c str, &'c str, &'c dyn Fn(&mut Value));

#[test]
fn changes_that_only_other_programs_see_are_found_and_repaired() {
    let (scene, oci) = scene(["1.0.0", "1.1.0"]);
    let (url, package) = (oci.url("m"), format!("{LINUX}_1.1.0"));
    mirror(&scene, &url, &[]).expect_code(0);
    let own = "m/provender";
    let changes: [Change<'_>; 5] = [
        (own, "client__tofu.rc", &|it| it["layers"][0]["mediaType"] = json!("text/plain")),
        (own, "README.md", &|it| it["config"]["annotations"] = json!({ "title": "x" })),
        (&repository(), "1.1.0", &|it| it["manifests"][0]["size"] = json!(7)),
        (&repository(), "1.1.0", &|it| {
            let first = it["manifests"][0].clone();
            it["manifests"].as_array_mut().unwrap().push(first);
        }),
        // The list of a version is not a file.
        (&repository(), "1.1.0", &|it| it["Manifests"] = json!([])),
    ];
    for (repository, tag, change) in changes {
        oci.change(repository, tag, change);
        scene.run(["verify", "--mirror", &url]).expect_code(10);
        mirror(&scene, &url, &[]).expect_code(0);
        scene.run(["verify", "--mirror", &url]).expect_code(0);
    }
    oci.retag(&repository(), "1.1.0.json", Some(&package));
    oci.change(&repository(), "1.1.0.json", |it| {
        it["artifactType"] = json!("application/vnd.provender.file");
        it["layers"] = json!([it["layers"][1]]);
        it["layers"][0]["annotations"]["org.opencontainers.image.title"] = json!("1.1.0.json");
    });
    scene.run(["verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn package_that_the_registry_has_lost_is_fetched_again() {
    let (scene, oci) = scene(["1.0.0"]);
    let url = oci.url("m");
    mirror(&scene, &url, &[]).expect_code(0);
    let image = oci.manifest(&repository(), &format!("{LINUX}_1.0.0"));
    let layers = image["layers"].as_array().unwrap();
    let package = layers.iter().find(|it| it["mediaType"] == "archive/zip").unwrap();
    oci.lose(&repository(), package["digest"].as_str().unwrap());
    scene.run(["verify", "--mirror", &url]).expect_code(10);
    mirror(&scene, &url, &["--check"]).expect_code(0);
    scene.run(["verify", "--mirror", &url]).expect_code(0);
}

#[test]
fn version_that_the_mirror_denies_is_not_taken_from_the_package_cache() {
    let (scene, oci) = scene(["1.0.0", "1.1.0"]);
    let url = oci.url("m");
    mirror(&scene, &url, &[]).expect_code(0);
    scene.root([("acme/net", "1.1.0")]);
    scene.install(["--from", &url]).expect_code(0);
    scene.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.1.0\" {{}}\n"));
    mirror(&scene, &url, &[]);
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    fs::remove_dir_all(scene.cx.work().join(".terraform")).unwrap();
    let refused = scene.install(["--from", &url]).expect_code(12);
    assert!(refused.stderr.contains("denied"), "{refused}");
}

#[test]
fn images_of_others_are_left_alone() {
    let (scene, oci) = scene(["1.0.0"]);
    let url = oci.url("m");
    oci.push_other("m/team/project/app", "1.0.0");
    mirror(&scene, &url, &[]).expect_code(0);
    let verified = scene.run(["verify", "--mirror", &url]).expect_code(0);
    assert!(!verified.stdout.contains("team"), "{verified}");
    assert!(!oci.tags("m/provender").contains(&"team__project__app__".into()));
    // Beside our packages, clients would take it for one.
    oci.push_other(&repository(), "2");
    assert_ne!(scene.run(["verify", "--mirror", &url]).code, 0);
}

#[test]
fn list_works_after_pruning_where_deleting_is_forbidden() {
    let (scene, oci) = scene(["1.0.0", "1.1.0"]);
    let url = oci.url("m");
    mirror(&scene, &url, &[]).expect_code(0);
    oci.forbid_deleting();
    scene.root([("acme/net", "1.0.0")]);
    let prune = ["prune", "--recursive", "--mirror", &url, "--wanted-within", "0d", "--apply"];
    scene.run(prune).expect_code(0);
    scene.run(["list", "--mirror", &url]).expect_code(0);
    assert_eq!(platforms(&oci, "1.1.0"), [""; 0]);
    scene.registry.clear_requests();
    mirror(&scene, &url, &[]).expect_code(0);
    let fetched = scene.registry.request_lines().iter().any(|line| line.contains(".zip"));
    assert!(!fetched && platforms(&oci, "1.1.0") == [LINUX], "the mirror still has the package");
}

#[test]
fn provider_that_has_lost_its_mark_is_still_verified() {
    let (scene, oci) = scene(["1.0.0"]);
    let url = oci.url("m/${namespace}/${type}/${hostname}");
    let (repository, mark) = (format!("m/acme/net/{HOST}"), format!("{HOST}__acme__net__"));
    let mark = mark.replace(':', "_3A");
    mirror(&scene, &url, &[]).expect_code(0);
    oci.retag("m/provender", &mark, None);
    oci.change(&repository, "1.0.0", |it| it["manifests"][0]["size"] = json!(7));
    scene.run(["verify", "--mirror", &url]).expect_code(10);
    mirror(&scene, &url, &[]).expect_code(0);
    assert!(oci.tags("m/provender").contains(&mark));
}

#[test]
fn latest_module_is_that_of_the_list() {
    let scene = super::modules::scene();
    let (oci, address) = (TestOci::start(OciAuth::None), format!("{HOST}/acme/same/any"));
    let (url, repository) = (oci.url("m"), format!("m/modules/{address}"));
    let versions = ["1.0.0", "1.1.0"];
    for name in ["acme/same/any", "acme/other/any"] {
        super::modules::publish(&scene, name, &versions, &[file("main.tf", "#")]);
    }
    let other = address.replace("same", "other");
    let run = ["mirror", &address, &other, "--all-versions", "--to", &url];
    let leads_to = |version: &str| {
        let tagged = [version, "latest"].map(|tag| oci.manifest(&repository, tag));
        assert_eq!(tagged[0], tagged[1]);
    };
    scene.cx.run(run).expect_code(0);
    leads_to("1.1.0");
    oci.retag(&repository, "latest", Some("1.0.0"));
    scene.run(["verify", "--mirror", &url]).expect_code(11);
    scene.cx.run(run).expect_code(0);
    leads_to("1.1.0");
    oci.forbid_deleting();
    scene.cx.write("provender.hcl", format!("deny \"{address}@1.1.0\" {{}}\n"));
    scene.cx.run(run);
    leads_to("1.0.0");
    scene.cx.write("provender.hcl", format!("deny \"{address}\" {{}}\n"));
    scene.cx.run(run);
    assert_eq!(oci.manifest(&repository, "latest")["layers"], json!([]));
}

#[test]
fn denied_module_takes_no_other_version_along() {
    let scene = super::modules::scene();
    let oci = TestOci::start(OciAuth::None);
    super::modules::publish(&scene, "acme/same/any", &["1.0.0", "1.1.0"], &[file("main.tf", "#")]);
    let (url, address) = (oci.url("m"), format!("{HOST}/acme/same/any"));
    let run = ["mirror", &address, "--all-versions", "--to", &url];
    scene.cx.run(run).expect_code(0);
    scene.cx.write("provender.hcl", format!("deny \"{address}@1.1.0\" {{}}\n"));
    scene.cx.run(run);
    let tags = oci.tags(&format!("m/modules/{address}"));
    assert!(tags.contains(&"1.0.0".into()) && !tags.contains(&"1.1.0".into()), "{tags:?}");
}

#[test]
fn verify_reports_a_package_that_only_opentofu_can_read() {
    for member in ["Layers", "ArtifactType"] {
        let (scene, oci) = scene(["1.0.0", "1.1.0"]);
        let (url, tag) = (oci.url("m"), format!("{LINUX}_1.1.0"));
        mirror(&scene, &url, &[]).expect_code(0);
        oci.change(&repository(), &tag, |it| it[member] = json!([]));
        let forged = oci.manifest(&repository(), &tag).to_string();
        oci.change(&repository(), "1.1.0", |index| {
            let mut entries = index["manifests"].as_array_mut().unwrap().iter_mut();
            let entry = entries.find(|it| it["platform"]["os"] == "linux").unwrap();
            entry["digest"] = json!(zh(forged.as_bytes()).replace("zh:", "sha256:"));
            entry["size"] = json!(forged.len());
        });
        let found = scene.run(["verify", "--mirror", &url]);
        assert!(found.code != 0 && found.stdout.contains("1.1.0"), "{found}");
        mirror(&scene, &url, &[]).expect_code(0);
        scene.run(["verify", "--mirror", &url]).expect_code(0);
    }
}

#[test]
fn verify_reports_a_provider_of_which_only_opentofu_can_read_anything() {
    let (scene, oci) = scene(["1.0.0"]);
    let url = oci.url("m");
    mirror(&scene, &url, &[]).expect_code(0);
    let others = oci.tags(&repository()).into_iter().filter(|tag| tag != "1.0.0");
    others.for_each(|tag| oci.retag(&repository(), &tag, None));
    oci.change(&repository(), "1.0.0", |it| it["Manifests"] = json!([]));
    let found = scene.run(["verify", "--mirror", &url]);
    assert!(found.code != 0 && found.stdout.contains("1.0.0"), "{found}");
}
