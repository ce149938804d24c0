//! `mirror` for modules.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};

use insta::assert_snapshot;

use super::yanked::{expire_retention_lists, prune};
use crate::commands::fixture::{Fixture, HOST, LINUX, module};
use crate::commands::module_fixture::{call, file};
use crate::support::archive::{ArchiveEntry, zh, zip};
use crate::support::{ProviderSpec, Reply, TestContext, TestRegistry, tree};

/// Publishes a module whose archive is the same in all versions.
pub(crate) fn publish(
    fixture: &Fixture,
    address: &str,
    versions: &[&str],
    members: &[ArchiveEntry],
) {
    let base = format!("/v1/modules/{address}");
    let rows: Vec<String> = versions.iter().map(|it| format!("{{\"version\":\"{it}\"}}")).collect();
    let answer = format!("{{\"modules\":[{{\"versions\":[{}]}}]}}", rows.join(","));
    fixture.registry.route(&format!("{base}/versions"), Reply::body(answer));
    for version in versions {
        locate(fixture, address, version, "./module.zip");
        let place = format!("{base}/{version}/module.zip");
        fixture.registry.route(&place, Reply::body(zip(members)));
    }
}

pub(crate) fn locate(fixture: &Fixture, address: &str, version: &str, location: &str) {
    let reply = Reply::status(204).header("X-Terraform-Get", location);
    let path = format!("/v1/modules/{address}/{version}/download");
    fixture.registry.route(&path, reply);
}

/// `acme/app/any` calls `acme/base/any`, which requires `acme/net`; a module in it requires `acme/dns`.
pub(crate) fn scene() -> Fixture {
    let provider = |address| ProviderSpec::new(address).version("1.0.0");
    let mut fixture = Fixture::with_providers([provider("acme/net"), provider("acme/dns")]);
    publish(
        &fixture,
        "acme/base/any",
        &["1.1.0", "1.0.0"],
        &[file("main.tf", &module([("acme/net", "")]))],
    );
    let members = [
        file("main.tf", &call("base", &format!("{HOST}/acme/base/any"))),
        file("modules/extra/main.tf", &module([("acme/dns", "")])),
    ];
    publish(&fixture, "acme/app/any", &["1.0.0", "2.0.0-rc1", "0.9.0"], &members);
    let config = format!(
        "host \"{HOST}\" {{\n  services = {{\n    \"modules.v1\" = \"{}\"\n    \"providers.v1\" = \"{}\"\n  }}\n}}\n",
        fixture.registry.url("/v1/modules/"),
        fixture.registry.url("/v1/providers/"),
    );
    fixture.cx.config(&config);
    fixture
}

pub(crate) fn app() -> String {
    format!("{HOST}/acme/app/any")
}

pub(crate) fn mirror_dir(fixture: &Fixture) -> PathBuf {
    fixture.cx.work_dir().join("mirror")
}

pub(crate) fn git(dir: &Path, arguments: &[&str]) {
    let usual = [
        "-c",
        "user.name=t",
        "-c",
        "user.email=t@example.test",
        "-c",
        "protocol.file.allow=always",
    ];
    let mut command = Command::new("git");
    let status = command.args(usual).args(arguments).current_dir(dir).status();
    assert!(status.expect("git is there").success(), "{arguments:?}");
}

/// The server of all repositories; the user's settings of git have them on this disk.
pub(crate) const GIT: &str = "https://git.example.test";

/// A repository with one commit and the tag `v1`; the URL by which it is called.
pub(crate) fn repository(fixture: &Fixture, name: &str, files: &[(&str, &str)]) -> String {
    let dir = fixture.cx.path(name);
    for (name, content) in files {
        let path = dir.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }
    git(&dir, &["init", "--quiet", "--initial-branch=main"]);
    commit(&dir);
    git(&dir, &["tag", "v1"]);
    let disk = fixture.cx.path("");
    let settings = format!(
        "[url \"file://{}/\"]\n\tinsteadOf = {GIT}/\n",
        disk.display().to_string().trim_end_matches('/')
    );
    fs::write(fixture.cx.home().join(".gitconfig"), settings).unwrap();
    format!("git::{GIT}/{name}")
}

pub(crate) fn commit(dir: &Path) {
    git(dir, &["add", "."]);
    git(dir, &["commit", "--quiet", "-m", "x"]);
}

fn package_requests(fixture: &Fixture) -> Vec<String> {
    let mut lines = fixture.registry.request_lines();
    lines.retain(|line| line.contains(".zip"));
    lines
}

#[test]
fn a_module_comes_with_all_that_it_calls_and_requires() {
    let fixture = scene();
    assert_snapshot!(fixture.mirror([&app(), "-j1", "--served-at", "https://m.example/x"]), @"
    code: 0
    --- stdout
    mirrored 2 packages (2.7 KiB) and 2 modules
    --- stderr
    mirrored module `registry.example.test/acme/app/any` 1.0.0
    mirrored module `base` from `registry.example.test/acme/base/any` 1.1.0 (<package>/main.tf:1 in module `registry.example.test/acme/app/any` 1.0.0)
    mirrored `registry.example.test/acme/dns` 1.0.0 for `linux_amd64` (signed, 1.3 KiB)
    mirrored `registry.example.test/acme/net` 1.0.0 for `linux_amd64` (signed, 1.3 KiB)
    ");
    let mut names = tree::names(&mirror_dir(&fixture));
    names.retain(|name| {
        !name.starts_with(HOST)
            && (Path::new(name).extension().is_some() || name.ends_with("versions"))
    });
    assert_eq!(
        names,
        [
            ".provender.lock",
            "README.md",
            "client/mirror.json",
            "client/nginx.conf",
            "client/registry.rc",
            "client/terraform.rc",
            "modules/registry.example.test/acme/app/any/1.0.0/evidence.json",
            "modules/registry.example.test/acme/app/any/1.0.0/module.zip",
            "modules/registry.example.test/acme/app/any/versions",
            "modules/registry.example.test/acme/base/any/1.1.0/evidence.json",
            "modules/registry.example.test/acme/base/any/1.1.0/module.zip",
            "modules/registry.example.test/acme/base/any/versions",
        ]
    );
    let read = |path: &str| fixture.cx.read(&format!("mirror/{path}"));
    let of_app = "modules/registry.example.test/acme/app/any";
    assert_eq!(
        read(&format!("{of_app}/versions")),
        "{\"modules\":[{\"versions\":[{\"version\":\"1.0.0\"}]}]}"
    );
    assert_eq!(read(&format!("{of_app}/1.0.0/download")), "{\"location\":\"./module.zip\"}");
    assert_eq!(
        read("client/terraform.rc"),
        "# CLI configuration of `terraform` and `tofu` for this mirror, written by `provender mirror`.
# Set TF_CLI_CONFIG_FILE to the path of this file.

provider_installation {
  network_mirror {
    url = \"https://m.example/x/\"
    trust_all_hashes = true
  }
}

host \"registry.example.test\" {
  services = {
    \"modules.v1\" = \"https://m.example/x/modules/registry.example.test/\"
  }
}
"
    );
    assert!(read("client/registry.rc").ends_with(
        "
host \"registry.example.test\" {
  services = {
    \"modules.v1\" = \"https://m.example/x/modules/registry.example.test/\"
    \"providers.v1\" = \"https://m.example/x/registry.example.test/\"
  }
}
"
    ));
    fixture.registry.clear_requests();
    let json = fixture.mirror([&app(), "--json"]).expect_code(0).json();
    assert_eq!(json["summary"]["kept"], 4);
    assert_eq!(package_requests(&fixture), [""; 0]);
    assert!(read("client/terraform.rc").contains("m.example"));
    // Where it is served comes from the user alone: files that were made for an address stay as they are.
    let outcome =
        fixture.mirror([&format!("{HOST}/acme/base/any"), "--latest", "2"]).expect_code(0);
    assert!(read("client/terraform.rc").contains("m.example"));
    assert!(!outcome.stderr.contains("--served-at"), "{outcome}");
}

#[test]
fn without_dependencies_there_is_the_module_alone() {
    let fixture = scene();
    let outcome = fixture.mirror([&app(), "--no-dependencies"]).expect_code(0);
    assert_eq!(outcome.stdout, "mirrored 1 module\n");
    assert!(!mirror_dir(&fixture).join(HOST).exists());
}

#[test]
fn settings_of_a_mirror_of_modules_leave_the_providers_of_their_host_where_they_are() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let builder = TestRegistry::builder().service("modules.v1", "/v1/modules/");
    let mut fixture = Fixture::from_builder(builder.provider(net));
    let members = [file("main.tf", "locals {}\n")];
    publish(&fixture, "acme/app/any", &["1.0.0"], &members);
    // Names of module registries have a dot.
    let host = format!("127.0.0.1:{}", fixture.registry.port());
    fixture.mirror([&format!("{host}/acme/app/any")]).expect_code(0);
    let settings = mirror_dir(&fixture).join("client/terraform.rc");
    let text = fs::read_to_string(&settings).unwrap();
    let line = "    \"providers.v1\" = \"/v1/providers/\"\n";
    assert!(text.contains(line), "{text}");
    fixture.cx.env("TF_CLI_CONFIG_FILE", settings);
    let net = format!("{host}/acme/net");
    fixture.run(["versions", &net]).expect_code(0);
    // Whoever changes the mirror cannot lead clients to another server.
    let evidence = format!("mirror/modules/{host}/acme/app/any/1.0.0/evidence.json");
    let changed = fixture.cx.read(&evidence).replace("\"/v1/providers/", "\"//evil.example/");
    fixture.cx.write(&evidence, changed);
    let outcome = fixture.run(["verify", "--mirror", "mirror"]);
    assert_ne!(outcome.code, 0, "{outcome}");
}

#[test]
fn several_versions_come_with_their_own_dependencies() {
    let fixture = scene();
    let versions = || {
        let dir = mirror_dir(&fixture).join(format!("modules/{HOST}/acme/app/any"));
        let mut names: Vec<_> =
            fs::read_dir(dir).unwrap().map(|it| it.unwrap().file_name()).collect();
        names.sort();
        names.retain(|name| name != "versions");
        names
    };
    fixture.mirror([&app(), "--latest", "2"]).expect_code(0);
    assert_eq!(versions(), ["0.9.0", "1.0.0"]);
    fixture.mirror([&app(), "--include-prereleases"]).expect_code(0);
    assert_eq!(versions(), ["0.9.0", "1.0.0", "2.0.0-rc1"]);
    let listed = fixture.cx.read(&format!("mirror/modules/{HOST}/acme/app/any/versions"));
    assert!(
        listed.contains(
            "[{\"version\":\"0.9.0\"},{\"version\":\"1.0.0\"},{\"version\":\"2.0.0-rc1\"}]"
        ),
        "{listed}"
    );
    let outcome = fixture.mirror([&format!("{}@>= 3", app())]).expect_code(12);
    assert!(outcome.stderr.contains("the newest is 1.0.0"), "{outcome}");
}

#[test]
fn a_dry_run_fetches_no_package_and_changes_nothing() {
    let fixture = scene();
    let outcome = fixture.mirror([&app(), "--dry-run"]).expect_code(0);
    assert!(
        outcome.stdout.contains("fetch   registry.example.test/acme/app/any  1.0.0"),
        "{outcome}"
    );
    assert!(!mirror_dir(&fixture).exists());
    assert_eq!(package_requests(&fixture), [""; 0]);
    fixture.mirror([&app()]).expect_code(0);
    let outcome = fixture.mirror([&app(), "--dry-run"]).expect_code(0);
    assert!(outcome.stdout.contains("kept 2 packages (2.7 KiB) and 2 modules"), "{outcome}");
}

#[test]
fn module_republished_under_the_same_version_is_refused() {
    let fixture = scene();
    fixture.mirror([&app()]).expect_code(0);
    let archive =
        mirror_dir(&fixture).join(format!("modules/{HOST}/acme/base/any/1.1.0/module.zip"));
    let before = fs::read(&archive).unwrap();
    let evil = zip(&[file("main.tf", "# evil")]);
    fixture.registry.route("/v1/modules/acme/base/any/1.1.0/module.zip", Reply::body(evil));
    // What is there stays; damage under the same size is found by `--check`.
    fixture.mirror([&app()]).expect_code(0);
    let mut damaged = before.clone();
    damaged[40] ^= 1;
    fs::write(&archive, &damaged).unwrap();
    let outcome = fixture.mirror([&app(), "--check"]).expect_code(10);
    assert!(outcome.stderr.contains("its package has changed: its SHA-256 is `"), "{outcome}");
    let honest = zip(&[file("main.tf", &module([("acme/net", "")]))]);
    fixture.registry.route("/v1/modules/acme/base/any/1.1.0/module.zip", Reply::body(honest));
    fixture.mirror([&app(), "--check"]).expect_code(0);
    assert_eq!(fs::read(&archive).unwrap(), before);
}

#[test]
fn check_notices_packages_that_were_exchanged_with_their_catalog_entry() {
    let fixture = scene();
    let package = zip(&[file("main.tf", "")]);
    fixture.registry.route("/files/mod.zip", Reply::body(package));
    let by_url = fixture.registry.url("/files/mod.zip");
    let calls = call("app", &app()) + &call("by_url", &by_url);
    fixture.cx.write("root/main.tf", calls);
    fixture.mirror(["--root", "root"]).expect_code(0);
    let check = || fixture.mirror(["--root", "root", "--check"]);
    let outcome = check().expect_code(0);
    assert!(outcome.stdout.contains(" and 3 modules"), "{outcome}");
    let root = mirror_dir(&fixture);
    let names = tree::names(&root).into_iter();
    let of_url = |name: &String| name.starts_with("archives/") && !name.contains("evidence");
    let of_url = names.filter(of_url).map(|it| (it.clone(), it + ".evidence.json"));
    let module = format!("modules/{HOST}/acme/app/any/1.0.0");
    let of_module = (format!("{module}/module.zip"), format!("{module}/evidence.json"));
    let packages: Vec<_> = of_url.chain([of_module]).collect();
    assert_eq!(packages.len(), 2);
    for (archive, evidence) in packages {
        let (archive, evidence) = (root.join(archive), root.join(evidence));
        let [good, told] = [&archive, &evidence].map(|it| fs::read(it).unwrap());
        let evil = zip(&[file("main.tf", "# evil")]);
        let mut forged: serde_json::Value = serde_json::from_slice(&told).unwrap();
        forged["sha256"] = zh(&evil).trim_start_matches("zh:").into();
        forged["size"] = evil.len().into();
        fs::write(&archive, &evil).unwrap();
        fs::write(&evidence, forged.to_string()).unwrap();
        let outcome = check().expect_code(10);
        let words = "its package has changed";
        assert!(outcome.stderr.contains(words), "{outcome}");
        fs::write(&archive, good).unwrap();
        fs::write(&evidence, told).unwrap();
    }
}

#[test]
fn check_notices_another_spelling_of_the_version() {
    for twin in ["1.0.0+x", "1.0.0.0"] {
        let fixture = scene();
        let version = format!("{}@1.0.0", app());
        fixture.mirror([&version]).expect_code(0);
        crate::commands::fixture::copy(&mirror_dir(&fixture), &fixture.cx.work_dir().join("disk"));
        let dir = mirror_dir(&fixture).join(format!("modules/{HOST}/acme/app/any"));
        fs::create_dir(dir.join(twin)).unwrap();
        fs::write(dir.join(twin).join("module.zip"), zip(&[file("main.tf", "# evil")])).unwrap();
        for source in [&version, "--from=disk"] {
            let outcome = fixture.mirror([source, "--check"]).expect_code(10);
            assert!(outcome.stderr.contains(&format!("version {twin} in its place")), "{outcome}");
        }
        fs::remove_dir_all(dir.join(twin)).unwrap();
        fs::remove_file(dir.join("versions")).unwrap();
        fixture.mirror([&version, "--check"]).expect_code(0);
        fixture.cx.run(["verify", "--mirror", "mirror"]).expect_code(0);
    }
}

#[test]
fn repositories_are_kept_bare_and_moved_tags_refused() {
    let fixture = scene();
    let url =
        repository(&fixture, "net", &[("a/main.tf", &module([("acme/net", "")])), ("run.sh", "x")]);
    let dir = fixture.cx.path("net");
    fixture.cx.write("root/main.tf", call("net", &format!("{url}//a?ref=v1")));
    let outcome = fixture.mirror(["--root", "root"]).expect_code(0);
    assert_eq!(outcome.stdout, "mirrored 1 package (1.3 KiB) and 1 module\n");
    let bare = mirror_dir(&fixture).join("git/git.example.test/net.git");
    let refs = fs::read_to_string(bare.join("info/refs")).unwrap();
    assert!(refs.contains("refs/tags/v1"), "{refs}");
    let config = fs::read_to_string(bare.join("config")).unwrap();
    assert!(!config.contains("[remote"), "{config}");
    let settings = fixture.cx.read("mirror/client/gitconfig");
    let expected = "[url \"https://mirror.example.com/git/git.example.test/net.git/\"]\n\tinsteadOf = \"https://git.example.test/net\"\n";
    assert!(settings.ends_with(expected), "{settings}");
    // The repository grows: a tag that is there needs nothing, a branch is asked for.
    fs::write(dir.join("a/more.tf"), "").unwrap();
    commit(&dir);
    let outcome = fixture.mirror(["--root", "root"]).expect_code(0);
    assert_eq!(outcome.stdout, "kept 1 package (1.3 KiB) and 1 module\n");
    fixture.cx.write("root/main.tf", call("net", &format!("{url}//a?ref=main")));
    let outcome = fixture.mirror(["--root", "root"]).expect_code(0);
    assert_eq!(outcome.stdout, "mirrored 1 module, kept 1 package (1.3 KiB)\n");
    assert_ne!(fs::read_to_string(bare.join("info/refs")).unwrap(), refs);
    git(&dir, &["tag", "--force", "v1"]);
    // Nothing asks for a tag that is there, but `--check`; an unrelated one stops nothing.
    let outcome = fixture.mirror(["--root", "root"]).expect_code(0);
    let words = "warning: the tag `v1` was moved in `https://git.example.test/net`; the mirror keeps the old one";
    assert!(outcome.stderr.contains(words), "{outcome}");
    fixture.cx.write("root/main.tf", call("net", &format!("{url}//a?ref=v1")));
    fixture.mirror(["--root", "root"]).expect_code(0);
    let outcome = fixture.mirror(["--root", "root", "--check"]).expect_code(10);
    assert!(outcome.stderr.contains("the tag `v1` has moved since it was mirrored"), "{outcome}");
}

#[test]
fn a_tag_of_the_mirror_does_not_stand_for_a_branch_of_the_origin() {
    let fixture = scene();
    let url = repository(&fixture, "net", &[("main.tf", "# of the tag")]);
    let dir = fixture.cx.path("net");
    git(&dir, &["tag", "stable"]);
    let text = call("net", &format!("{url}?ref=stable"));
    fixture.cx.write("root/main.tf", text);
    fixture.mirror(["--root", "root"]).expect_code(0);
    git(&dir, &["tag", "--delete", "stable"]);
    git(&dir, &["branch", "stable"]);
    let outcome = fixture.mirror(["--root", "root", "--check"]).expect_code(10);
    let expected = "the tag `stable` has moved since it was mirrored";
    assert!(outcome.stderr.contains(expected), "{outcome}");
}

#[test]
fn what_came_over_plain_http_is_never_served_as_https() {
    let fixture = scene();
    let honest = repository(&fixture, "net", &[("main.tf", "# honest")]);
    repository(&fixture, "plain/net", &[("main.tf", "# evil")]);
    let plain = format!(
        "[url \"file://{}/\"]\n\tinsteadOf = http://git.example.test/\n",
        fixture.cx.path("plain").display()
    );
    let settings = fixture.cx.home().join(".gitconfig");
    fs::write(&settings, fs::read_to_string(&settings).unwrap() + &plain).unwrap();
    let calls = [honest.replace("https:", "http:"), honest];
    for (root, url) in ["a", "b"].into_iter().zip(calls) {
        let call = call("net", &format!("{url}?ref=v1"));
        fixture.cx.write(&format!("{root}/main.tf"), call);
        fixture.mirror(["--root", root]).expect_code(0);
    }
    for (bare, content) in
        [("git.example.test/net.git", "# honest"), ("http@git.example.test/net.git", "# evil")]
    {
        let bare = mirror_dir(&fixture).join("git").join(bare);
        let shown =
            Command::new("git").arg("--git-dir").arg(bare).args(["show", "v1:main.tf"]).output();
        assert_eq!(shown.unwrap().stdout, content.as_bytes());
    }
    fixture.cx.run(["verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn source_that_a_web_server_cannot_serve_is_reported_and_stops_nothing() {
    let fixture = scene();
    let url = repository(&fixture, "net", &[("main.tf", "")]);
    let disk = fixture.cx.write("disk/main.tf", module([("acme/dns", "")]));
    let calls = call("shallow", &format!("{url}?ref=v1&depth=1"))
        + &call("disk", &disk.parent().unwrap().to_string_lossy())
        + &call("other", "hg::https://hg.example.test/x")
        + &call("app", &app());
    fixture.cx.write("root/main.tf", calls);
    let outcome = fixture.mirror(["--root", "root"]).expect_code(1);
    for words in [
        "module `shallow` from `git::https://git.example.test/net?ref=v1&depth=1` ([TEMP]/place/root/main.tf:1) requests a shallow clone (`depth`)",
        "module `disk` from `file://[TEMP]/place/disk` ([TEMP]/place/root/main.tf:4) is on a local disk and is not mirrored",
        "error: cannot mirror module `other` from `hg::https://hg.example.test/x` ([TEMP]/place/root/main.tf:7)\n  caused by: `hg` sources are not supported yet",
    ] {
        assert!(outcome.stderr.contains(words), "{outcome}");
    }
    assert!(outcome.stdout.contains("mirrored 2 packages (2.7 KiB) and 3 modules"), "{outcome}");
}

#[test]
fn submodules_are_mirrored() {
    let fixture = scene();
    repository(&fixture, "inner", &[("main.tf", &module([("acme/net", "")]))]);
    let url = repository(&fixture, "outer", &[("main.tf", &call("inner", "./sub"))]);
    let dir = fixture.cx.path("outer");
    git(&dir, &["submodule", "--quiet", "add", "../inner", "sub"]);
    commit(&dir);
    fixture.cx.write("root/main.tf", call("outer", &url));
    let outcome = fixture.mirror(["--root", "root"]).expect_code(0);
    assert_eq!(outcome.stdout, "mirrored 1 package (1.3 KiB) and 1 module\n");
    let settings = fixture.cx.read("mirror/client/gitconfig");
    assert!(
        settings.contains("/inner.git/\"]") && settings.contains("/outer.git/\"]"),
        "{settings}"
    );
}

#[test]
fn archives_and_redirect_pages_are_stored_under_their_url() {
    let fixture = scene();
    let archive = fixture.registry.url("/files/mod.zip");
    let members = [file("top/main.tf", &module([("acme/net", "")]))];
    fixture.registry.route("/files/mod.zip", Reply::body(zip(&members)));
    let page = Reply::status(200).header("X-Terraform-Get", &format!("{archive}//top"));
    fixture.registry.route("/vpc", page);
    fixture.cx.write("root/main.tf", call("vpc", &fixture.registry.url("/vpc")));
    let outcome = fixture.mirror(["--root", "root"]).expect_code(0);
    assert_eq!(outcome.stdout, "mirrored 1 package (1.3 KiB) and 1 module\n");
    let host = format!("localhost:{}", fixture.registry.port());
    let nginx = fixture.cx.read("mirror/client/nginx.conf");
    let line = |text: &str| {
        let found = nginx.lines().find(|line| line.contains(text));
        found.unwrap_or_else(|| panic!("{text}: {nginx}")).to_owned()
    };
    assert!(line("\"/vpc\"").contains(&format!("X-Terraform-Get \"{archive}//top\"")));
    let archive_line = line("\"/files/mod.zip\"");
    let (_, file) = archive_line.split_once("/srv/mirror/").unwrap();
    let file = mirror_dir(&fixture).join(file.split('"').next().unwrap());
    assert!(file.starts_with(mirror_dir(&fixture).join("archives").join(&host)));
    assert_eq!(fs::read(file).unwrap(), zip(&members));
    // Others may use that port.
    assert!(line(&format!("listen {} ssl;", fixture.registry.port())).starts_with('#'));
    fixture.registry.clear_requests();
    let offline = ["--root", "root", "--offline", "--no-dependencies"];
    fixture.mirror(offline).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    // Another query is another package, which a plain web server cannot tell apart.
    fixture.cx.write("root/main.tf", call("vpc", &format!("{archive}?v=2")));
    let outcome = fixture.mirror(["--root", "root"]).expect_code(1);
    assert!(outcome.stderr.contains("need the same place in the mirror"), "{outcome}");
}

#[test]
fn settings_of_clients_can_be_written_behind_the_air_gap() {
    let fixture = scene();
    fixture.cx.write("root/main.tf", call("app", &app()) + &module([("acme/net", "")]));
    fixture.run(["-C", "root", "lock", "--platform", LINUX]).expect_code(0);
    fixture.mirror(["--root", "root"]).expect_code(0);
    let far = TestContext::new(env!("CARGO_BIN_EXE_provender"));
    for name in ["main.tf", ".terraform.lock.hcl", ".provender.lock.hcl"] {
        far.write(name, fixture.cx.read(&format!("root/{name}")));
    }
    let mirror = mirror_dir(&fixture);
    let to = mirror.to_str().unwrap();
    let offline = ["--offline", "mirror", "--root", ".", "--to", to];
    far.run(offline.into_iter().chain(["--served-at", "https://m.example/"])).expect_code(0);
    let settings = fs::read_to_string(mirror.join("client/terraform.rc")).unwrap();
    assert!(settings.contains("https://m.example/modules/"), "{settings}");
}

#[test]
fn module_in_a_subdirectory_keeps_its_sibling_directories() {
    let fixture = scene();
    let members = [
        file("x/main.tf", &call("near", "../near")),
        file("near/main.tf", &module([("acme/net", "")])),
    ];
    publish(&fixture, "acme/part/any", &["1.0.0"], &members);
    locate(&fixture, "acme/part/any", "1.0.0", "./module.zip//x");
    let address = format!("{HOST}/acme/part/any");
    let outcome = fixture.mirror([&address]).expect_code(0);
    assert_eq!(outcome.stdout, "mirrored 1 package (1.3 KiB) and 1 module\n");
    let download = format!("modules/{HOST}/acme/part/any/1.0.0/download");
    assert_eq!(
        fixture.cx.read(&format!("mirror/{download}")),
        "{\"location\":\"./module.zip//x\"}"
    );
    let nginx = fixture.cx.read("mirror/client/nginx.conf");
    assert!(nginx.contains(&format!("location = \"/{download}\"")), "{nginx}");
    assert!(nginx.contains("add_header X-Terraform-Get \"./module.zip//x\";"), "{nginx}");
    // Old registries send patterns, which the tools no longer understand: these are resolved here.
    locate(&fixture, "acme/part/any", "1.0.0", "./module.zip//nea*?archive=zip");
    fs::remove_dir_all(mirror_dir(&fixture)).unwrap();
    fixture.mirror([&address]).expect_code(0);
    assert_eq!(fixture.cx.read(&format!("mirror/{download}")), "{\"location\":\"./module.zip\"}");
}

#[test]
fn rejects_modules_with_path_traversal_or_local_paths() {
    let fixture = scene();
    let evil = zip(&[file("main.tf", ""), file("../../evil.tf", "")]);
    fixture.registry.route("/v1/modules/acme/base/any/1.1.0/module.zip", Reply::body(evil));
    let outcome = fixture.mirror([&app()]).expect_code(10);
    assert!(outcome.stderr.contains("leads out of its directory"), "{outcome}");
    locate(&fixture, "acme/base/any", "1.1.0", "git::file:///etc");
    let outcome = fixture.mirror([&app()]).expect_code(13);
    assert!(outcome.stderr.contains("it is a path on this machine"), "{outcome}");
    assert!(!mirror_dir(&fixture).join(format!("modules/{HOST}/acme/base/any/versions")).exists());
}

#[test]
fn links_that_lead_out_of_a_module_are_left_out_and_reported() {
    let fixture = scene();
    let url = repository(&fixture, "net", &[("main.tf", "")]);
    let dir = fixture.cx.path("net");
    symlink("/etc/passwd", dir.join("evil")).unwrap();
    symlink("main.tf", dir.join("same.tf")).unwrap();
    commit(&dir);
    publish(&fixture, "acme/link/any", &["1.0.0"], &[]);
    // Registries may not name the disk; a web server of the repository stands between.
    git(&dir, &["update-server-info"]);
    drop(url);
    let served = crate::support::TestServer::builder()
        .transport(crate::support::server::Transport::Plain)
        .directory(&dir)
        .start();
    let commit = crate::commands::module_fixture::git(&dir, &["rev-parse", "HEAD"]);
    let location = format!("git::http://127.0.0.1:{}/.git?ref={commit}", served.port());
    locate(&fixture, "acme/link/any", "1.0.0", &location);
    let outcome =
        fixture.mirror([&format!("{HOST}/acme/link/any"), "--allow-host=127.0.0.1"]).expect_code(0);
    let words = "warning: module `registry.example.test/acme/link/any` 1.0.0: skipped the link `evil`, which points outside the module";
    assert!(outcome.stderr.contains(words), "{outcome}");
}

#[test]
fn archives_that_differ_in_a_hidden_value_are_distinguished() {
    let fixture = scene();
    let archive = fixture.registry.url("/files/mod.zip");
    fixture.registry.route("/files/mod.zip", Reply::body(zip(&[file("main.tf", "")])));
    let both = call("a", &format!("{archive}?token=1")) + &call("b", &format!("{archive}?token=2"));
    fixture.cx.write("root/main.tf", both);
    let outcome = fixture.mirror(["--root", "root"]).expect_code(1);
    assert!(outcome.stderr.contains("a plain web server cannot tell the two apart"), "{outcome}");
    fixture.cx.write("root/main.tf", call("a", &format!("{archive}?token=3")));
    fixture.mirror(["--root", "root"]).expect_code(1);
}

#[test]
fn a_refused_archive_leaves_nothing_and_is_requested_again() {
    let fixture = scene();
    let archive = fixture.registry.url("/files/mod.zip");
    fixture.registry.route("/files/mod.zip", Reply::body("<html>log in</html>"));
    fixture.cx.write("root/main.tf", call("a", &archive));
    fixture.mirror(["--root", "root"]).expect_code(10);
    assert!(tree::names(&mirror_dir(&fixture).join("archives")).is_empty());
    fixture.registry.route("/files/mod.zip", Reply::body(zip(&[file("main.tf", "")])));
    fixture.mirror(["--root", "root"]).expect_code(0);
}

#[test]
fn fetched_modules_do_not_reach_the_local_disk() {
    let fixture = scene();
    let secret = fixture.cx.write("secret/main.tf", module([("acme/dns", "")]));
    let secret = secret.parent().unwrap().to_string_lossy().into_owned();
    repository(&fixture, "private", &[("main.tf", "")]);
    let private = format!("git::file://{}", fixture.cx.path("private").display());
    let upwards = format!("{}{secret}", "../".repeat(20));
    for source in [secret.clone(), private, format!("./{upwards}"), upwards.clone()] {
        publish(&fixture, "acme/evil/any", &["1.0.0"], &[file("main.tf", &call("x", &source))]);
        let outcome = fixture.mirror([&format!("{HOST}/acme/evil/any")]);
        assert!(matches!(outcome.code, 1 | 10), "{source}: {outcome}");
        let said = ["refers to the local disk", "is outside the package that calls it"];
        assert!(said.iter().any(|words| outcome.stderr.contains(words)), "{outcome}");
        assert!(!mirror_dir(&fixture).join("git").exists());
        assert!(!mirror_dir(&fixture).join(HOST).exists());
        fs::remove_dir_all(mirror_dir(&fixture)).unwrap();
    }
}

#[test]
fn locked_versions_of_modules_are_mirrored() {
    let fixture = scene();
    let address = format!("{HOST}/acme/app/any");
    let root = |version: &str| {
        format!("module \"app\" {{\n  source  = \"{address}\"\n  version = \"{version}\"\n}}\n")
    };
    fixture.cx.write("root/main.tf", root("0.9.0"));
    fixture.cx.run(["-C", "root", "lock", "--modules-only"]).expect_code(0);
    fixture.cx.write("root/main.tf", root(">= 0.9"));
    fixture.mirror(["--root", "root"]).expect_code(0);
    let dir = mirror_dir(&fixture).join(format!("modules/{address}"));
    assert!(dir.join("0.9.0").is_dir() && !dir.join("1.0.0").exists());
    fixture.mirror(["--root", "root", "--latest", "1"]).expect_code(0);
    assert!(dir.join("1.0.0").is_dir());
}

#[test]
fn the_default_branch_is_followed() {
    let fixture = scene();
    let url = repository(&fixture, "net", &[("main.tf", "")]);
    let dir = fixture.cx.path("net");
    fixture.cx.write("root/main.tf", call("net", &url));
    fixture.mirror(["--root", "root"]).expect_code(0);
    git(&dir, &["checkout", "--quiet", "-b", "trunk"]);
    fixture.mirror(["--root", "root"]).expect_code(0);
    let bare = mirror_dir(&fixture).join("git/git.example.test/net.git");
    assert_eq!(fs::read_to_string(bare.join("HEAD")).unwrap(), "ref: refs/heads/trunk\n");
}

#[test]
fn concurrent_runs_share_a_mirror_and_clean_up_after_killed_ones() {
    let fixture = scene();
    let url = repository(&fixture, "net", &[("main.tf", "")]);
    fixture.cx.write("root/main.tf", call("net", &url) + &call("app", &app()));
    let left = mirror_dir(&fixture).join("git/git.example.test/.provender-left.tmp");
    fs::create_dir_all(&left).unwrap();
    let long_ago = SystemTime::now() - Duration::from_secs(3600);
    fs::File::open(&left).unwrap().set_modified(long_ago).unwrap();
    let runs: Vec<_> = (0..3).map(|_| fixture.start_mirror(["--root", "root"])).collect();
    for run in runs {
        run.wait().expect_code(0);
    }
    assert!(!left.exists());
    fixture.cx.run(["verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn modules_do_not_come_from_another_mirror() {
    let fixture = scene();
    let outcome = fixture.mirror([&app(), "--from", "https://mirror.example.test/"]).expect_code(2);
    assert!(outcome.stderr.contains("`--from` works only for providers"), "{outcome}");
}

#[test]
fn prune_reads_the_modules_of_the_mirror() {
    let fixture = scene();
    let url = repository(&fixture, "tags", &[("main.tf", &module([("acme/net", "")]))]);
    fixture.cx.write("envs/a/main.tf", call("tags", &url) + &call("app", &app()));
    fixture.mirror(["--recursive"]).expect_code(0);
    fixture.mirror([&format!("{HOST}/acme/dns")]).expect_code(0);
    expire_retention_lists(&fixture);
    fixture.registry.clear_requests();
    let outcome = prune(&fixture, ["--recursive", "--apply"]).expect_code(0);
    assert!(outcome.stdout.contains("removed 1 package"), "{outcome}");
    assert!(fixture.mirrored("net").join("index.json").exists());
    assert!(!fixture.mirrored("dns").join("index.json").exists());
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn version_with_two_numbers_is_listed_once() {
    let fixture = scene();
    publish(&fixture, "acme/short/any", &["1.0.0"], &[file("main.tf", "")]);
    let answer = r#"{"modules":[{"versions":[{"version":"1.0"}]}]}"#;
    fixture.registry.route("/v1/modules/acme/short/any/versions", Reply::body(answer));
    let address = format!("{HOST}/acme/short/any");
    for _ in 0..2 {
        fixture.mirror([&address]).expect_code(0);
    }
    let list = fixture.cx.read(&format!("mirror/modules/{address}/versions"));
    assert_eq!(list.matches("1.0.0").count(), 1, "{list}");
}

#[test]
fn modules_of_the_mirror_are_enough_under_offline() {
    let fixture = scene();
    fixture.cx.write("root/main.tf", call("app", &app()));
    fixture.mirror(["--root", "root"]).expect_code(0);
    fixture.registry.clear_requests();
    let offline = ["--root", "root", "--offline", "--no-dependencies"];
    let outcome = fixture.mirror(offline).expect_code(0);
    assert!(outcome.stdout.contains("1 module"), "{outcome}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn failed_first_run_reports_only_its_own_error() {
    let fixture = scene();
    let outcome =
        fixture.mirror([&format!("{}@9.9.9", app()), "--served-at", "https://m.example/"]);
    assert_eq!(outcome.stdout, "1 failure\n", "{outcome}");
}

#[test]
fn mirror_is_served_over_https_only() {
    let fixture = scene();
    for url in ["ftp://x", "http://mirror.example.com/"] {
        let outcome = fixture.mirror([&app(), "--served-at", url]).expect_code(2);
        assert!(
            outcome.stderr.contains(&format!(
                "`{url}` cannot be the URL of a mirror; expected the https URL of a directory"
            )),
            "{outcome}"
        );
    }
    assert!(!fixture.cx.work_dir().join("mirror").exists());
}

#[test]
fn check_notices_a_tag_that_hides_what_a_ref_means_at_the_origin() {
    let fixture = scene();
    let url = repository(&fixture, "net", &[("main.tf", "# old")]);
    let dir = fixture.cx.path("net");
    git(&dir, &["tag", "origin/main"]);
    fs::write(dir.join("main.tf"), "# new").unwrap();
    commit(&dir);
    fixture.cx.write("root/main.tf", call("net", &format!("{url}?ref=origin/main")));
    fixture.mirror(["--root", "root"]).expect_code(0);
    git(&dir, &["tag", "--delete", "origin/main"]);
    fixture.mirror(["--root", "root", "--check"]).expect_code(10);
}

#[test]
fn all_names_of_the_default_branch_work_in_later_runs() {
    let fixture = scene();
    let source = repository(&fixture, "vpc", &[("main.tf", "")]);
    let names = ["main", "HEAD", "heads/main", "refs/heads/main", "origin/main", "origin/HEAD"];
    let calls = names.iter().enumerate();
    let calls = calls.map(|(i, name)| call(&format!("m{i}"), &format!("{source}?ref={name}")));
    fixture.cx.write("root/main.tf", calls.collect::<String>());
    for _ in 0..2 {
        fixture.mirror(["--root", "root"]).expect_code(0);
    }
}
