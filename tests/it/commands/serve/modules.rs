//! Registry modules and git repositories through a server that pulls through.

use std::fs;
use std::path::Path;

use insta::assert_snapshot;
use serde_json::json;

use crate::commands::fixture::{Fixture, HOST, module};
use crate::commands::git_fixture::{LFS_POINTER, add_submodule, require_password};
use crate::commands::module_fixture::{ModuleFixture, file};
use crate::support::archive::zip;
use crate::support::module::call;
use crate::support::repository::git;
use crate::support::serve::MirrorServer;
use crate::support::server::Transport;
use crate::support::{Fault, Outcome, ProviderSpec, Reply, TestContext, TestServer, tree};

pub(super) const ORIGIN: &str = "/v1/modules/acme/vpc/aws";
pub(super) const SERVED: &str = "modules/registry.example.test/acme/vpc/aws";

/// A registry with modules and `acme/net`, and a git server with TLS.
pub(crate) fn origins() -> ModuleFixture {
    let mut origins = ModuleFixture::with_transport(Transport::Tls);
    let Fixture { cx, registry } = &mut origins.fixture;
    let services = ["modules", "providers"].map(|service| {
        format!("\"{service}.v1\" = \"{}\"\n", registry.url(&format!("/v1/{service}/")))
    });
    cx.config(&format!("host \"{HOST}\" {{\nservices = {{\n{}}}\n}}\n", services.concat()));
    cx.env("GIT_SSL_CAINFO", origins.server.ca_file());
    origins
}

/// Lists these versions of `acme/vpc/aws`, each with its location.
pub(crate) fn publish(origins: &ModuleFixture, versions: &[(&str, &str)]) {
    let registry = &origins.fixture.registry;
    let list: Vec<_> = versions.iter().map(|(version, _)| json!({ "version": version })).collect();
    let list = json!({ "modules": [{ "versions": list }] });
    registry.route(&format!("{ORIGIN}/versions"), Reply::json(&list));

    for (version, location) in versions {
        let response = Reply::status(204).header("X-Terraform-Get", location);
        registry.route(&format!("{ORIGIN}/{version}/download"), response);
    }
}

pub(super) fn start(origins: &ModuleFixture, flags: &[&str]) -> MirrorServer {
    let cx = &origins.fixture.cx;
    let git_host = origins.server.host();
    let usual = ["serve", "mirror", "--pull-through", "--upstream", HOST, "--upstream", &git_host];
    MirrorServer::from_command(cx.command(usual.iter().chain(flags)))
}

/// A client with the server's settings. Its git does not trust the certificates of the origins.
fn client(server: &MirrorServer) -> TestContext {
    let mut client = TestContext::new(env!("CARGO_BIN_EXE_provender"));
    server.configure(&mut client);
    client
}

fn run_git(client: &TestContext, arguments: &str) -> Outcome {
    client.run_program(Path::new("git"), arguments.split(' '))
}

pub(super) fn list_refs(server: &MirrorServer, address: &str) -> u16 {
    server.get(&format!("git/{address}/info/refs?service=git-upload-pack")).status()
}

#[track_caller]
fn assert_location(server: &MirrorServer, version: &str, name: &str) {
    let response = server.get(&format!("{SERVED}/{version}/download"));
    let expected = format!("{}{SERVED}/{version}/{name}", server.url);
    assert_eq!(response.header("x-terraform-get").unwrap(), expected);
}

fn stored_files(origins: &ModuleFixture) -> Vec<String> {
    let dir = origins.fixture.cx.work_dir().join("mirror");
    let mut names = if dir.exists() { tree::names(&dir) } else { Vec::new() };
    names.retain(|name| !name.starts_with('.'));
    names
}

#[test]
fn only_the_archive_request_fetches_a_module() {
    let origins = origins();
    let repository = origins.repository("vpc");
    repository.commit([("sub/main.tf", "# 1")], "v1");
    let plain = repository.source("//sub?ref=v1");
    let pattern = repository.source("//s*?ref=v1");
    publish(&origins, &[("1.0.0", &plain)]);
    let server = start(&origins, &[]);
    let get = |name: &str| server.get(&format!("{SERVED}/{name}"));

    assert_snapshot!(get("versions").text(), @r#"{"modules":[{"versions":[{"version":"1.0.0"}]}]}"#);
    assert_location(&server, "1.0.0", "module.zip//sub");
    let head = server.send(&format!("HEAD /{SERVED}/1.0.0/module.zip"), &[]);
    assert_eq!((head.status(), head.header("content-length")), (200, None));
    assert_eq!((origins.requests(), stored_files(&origins)), (vec![], vec![]));

    // A version that is newer than the list.
    publish(&origins, &[("1.0.0", &plain), ("2.0.0", &pattern), ("3.0.0", &plain)]);
    assert_location(&server, "2.0.0", "module.zip");
    let archives = ["1.0.0", "2.0.0"].map(|version| get(&format!("{version}/module.zip")).body);
    assert!(archives.iter().all(|archive| archive.starts_with(b"PK")));
    origins.fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);

    origins.fixture.registry.intercept(|_| Some(Reply::status(400)));
    let rule = format!("deny \"{HOST}/acme/vpc/aws@3.0.0\" {{ reason = \"leaks\" }}\n");
    origins.fixture.cx.write("provender.hcl", rule);
    let server = start(&origins, &[]);
    let get = |name: &str| server.get(&format!("{SERVED}/{name}"));

    assert_snapshot!(get("versions").text(), @r#"{"modules":[{"versions":[{"version":"1.0.0"},{"version":"2.0.0"}]}],"warnings":["the upstream is unavailable, so this mirror offers only its stored versions"]}"#);
    assert_location(&server, "1.0.0", "module.zip//sub");
    assert_location(&server, "2.0.0", "module.zip");
    assert_eq!(get("1.0.0/module.zip").body, archives[0]);
    assert_eq!(["3.0.0/download", "3.0.0/module.zip"].map(|name| get(name).status()), [410, 410]);
}

#[test]
fn new_module_versions_are_held_back() {
    let origins = origins();
    publish(&origins, &[("1.0.0", "./m.zip"), ("1.1.0", "./m.zip")]);
    let Fixture { cx, registry } = &origins.fixture;
    let now = jiff::Timestamp::now().to_string();
    let list = [("1.0.0", "2020-01-01T00:00:00Z"), ("1.1.0", &now)]
        .map(|(version, date)| json!({ "version": version, "discovered": date }));
    let list = json!({ "modules": [{ "versions": list }] });
    registry.route(&format!("{ORIGIN}/versions"), Reply::json(&list));

    cx.write("provender.hcl", "min_age = \"7d\"\n");
    let server = start(&origins, &[]);
    let get = |name: &str| server.get(&format!("{SERVED}/{name}"));

    assert_eq!(["1.1.0/module.zip", "1.0.0/download"].map(|name| get(name).status()), [410, 200]);

    let list: serde_json::Value = serde_json::from_slice(&get("versions").body).unwrap();
    let expected = json!([{ "version": "1.0.0", "discovered": "2020-01-01T00:00:00Z" }]);
    assert_eq!(list["modules"][0]["versions"], expected);
}

#[test]
fn repositories_are_fetched_on_a_miss_and_for_unknown_refs() {
    let origins = origins();
    let lib = origins.repository("lib");
    let net = origins.repository("net");
    add_submodule(&net, "lib", "../lib.git", &lib.commit([("main.tf", "# lib")], "v1"));
    net.commit([("main.tf", "# 1")], "v1");

    let server = start(&origins, &[]);
    let client = client(&server);
    let url = origins.server.url("/net.git");

    // The server's user is also its client.
    let settings = server.get("settings/gitconfig").body;
    fs::write(origins.fixture.cx.home().join(".gitconfig"), settings).unwrap();

    run_git(&client, &format!("clone --recurse-submodules {url} a")).expect_code(0);
    assert_eq!(client.read("a/lib/main.tf"), "# lib");
    assert_eq!(
        run_git(&client, "-C a remote get-url --push origin").stdout.trim(),
        url.replace(&origins.server.port().to_string(), "[PORT]")
    );

    net.commit([("main.tf", "# 2")], "v2");
    run_git(&client, &format!("clone --depth=1 --branch=v2 {url} c")).expect_code(0);
    assert_eq!(client.read("c/main.tf"), "# 2");

    let third = net.commit([("main.tf", "# 3")], "v3");
    run_git(&client, &format!("-C a fetch origin {third}")).expect_code(0);

    run_git(&client, &format!("clone --branch=v9 {url} d")).expect_code(128);
    origins.fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn clone_has_the_current_branch_unless_the_origin_is_down() {
    let origins = origins();
    let net = origins.repository("net");
    let server = start(&origins, &[]);
    let client = client(&server);
    let url = origins.server.url("/net.git");

    for (dir, content) in [("a", "# 1"), ("b", "# 2")] {
        net.commit([("main.tf", content)], dir);
        run_git(&client, &format!("clone {url} {dir}")).expect_code(0);
        assert_eq!(client.read(&format!("{dir}/main.tf")), content);
    }

    origins.server.fault("/net.git/info/refs", Fault::status(500));
    run_git(&client, &format!("clone {url} c")).expect_code(0);
    assert_eq!(client.read("c/main.tf"), "# 2");
}

#[test]
fn other_hosts_and_git_credentials_need_allow_host() {
    let origins = origins();
    origins.repository("secret").commit([("main.tf", "")], "v1");
    require_password(&origins);

    let cx = &origins.fixture.cx;
    let host = origins.server.host();
    let helper = "!f() { echo username=ci; echo password=hunter2; }; f";
    let config = cx.home().join(".gitconfig");
    git(&cx.home(), &["config", "--file", config.to_str().unwrap(), "credential.helper", helper]);

    let private = TestServer::empty();
    private.route("/m.zip", Reply::body(zip(&[file("main.tf", "")])));
    let other = private.host();
    let secret = format!("{host}/secret.git");
    let locations = [
        private.url("/m.zip"),
        format!("git::https://{other}/a"),
        format!("git::https://{secret}"),
    ];
    publish(
        &origins,
        &[("1.0.0", &locations[0]), ("2.0.0", &locations[1]), ("3.0.0", &locations[2])],
    );

    let server = start(&origins, &[]);
    let status = |version| server.get(&format!("{SERVED}/{version}/module.zip")).status();
    assert_eq!(["1.0.0", "2.0.0", "3.0.0", "4.0.0"].map(status), [502, 502, 502, 404]);
    assert_eq!(server.get(&format!("modules/{other}/acme/vpc/aws/versions")).status(), 404);
    for address in [&secret, &format!("{other}/a"), &format!("{host}@{other}/a")] {
        assert_eq!(list_refs(&server, address), 404, "{address}");
        server.get(&format!("pull?repository={address}"));
    }
    assert_eq!((private.connections(), stored_files(&origins)), (0, vec![]));
    assert!(
        origins.server.requests().iter().all(|request| request.header("authorization").is_none())
    );

    // A server that has its own client settings installed must not send requests to itself.
    let settings = [fs::read(&config).unwrap(), server.get("settings/gitconfig").body];
    fs::write(&config, settings.concat()).unwrap();
    let server = start(&origins, &["--allow-host", &host, "--allow-host", &other]);
    assert_eq!(list_refs(&server, &secret), 200);
    assert_eq!(server.get(&format!("{SERVED}/1.0.0/module.zip")).status(), 200);
}

#[test]
fn provender_installs_from_an_empty_mirror_and_sees_new_versions() {
    let origins = origins();
    let net = origins.repository("net");
    let registry = &origins.fixture.registry;
    let server = start(&origins, &["--list-ttl", "0s"]);
    let client = TestContext::new(env!("CARGO_BIN_EXE_provender"));

    for (dir, version) in [("a", "1.0.0"), ("b", "2.0.0")] {
        let commit = net.commit([("sub/main.tf", &format!("# {version}"))], version);
        let source = net.source(&format!("//sub?ref={version}"));
        publish(&origins, &[(version, &source)]);
        registry.publish(&ProviderSpec::new("acme/net").version(version));
        let calls = call("vpc", &format!("{HOST}/acme/vpc/aws")) + &call("net", &source);
        client.write(&format!("{dir}/main.tf"), module([("acme/net", "")]) + &calls);

        let from = ["--mirror", &server.url];
        client.run(["-C", dir, "lock", "--modules-only"].iter().chain(&from)).expect_code(0);
        client
            .run(["-C", dir, "install", "--platform", "linux_amd64"].iter().chain(&from))
            .expect_code(0);

        for name in ["vpc", "net"] {
            let installed = client.read(&format!("{dir}/.terraform/modules/{name}/sub/main.tf"));
            assert_eq!(installed, format!("# {version}"));
        }
        assert!(client.read(&format!("{dir}/.terraform.lock.hcl")).contains(version));
        assert_eq!(client.read(&format!("{dir}/.provender.lock.hcl")).matches(&commit).count(), 2);
    }

    origins.fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn locked_commit_is_pulled_if_the_stored_branch_is_older() {
    let origins = origins();
    let net = origins.repository("net");
    let server = start(&origins, &[]);

    for dir in ["a", "b"] {
        net.commit([("main.tf", &format!("# {dir}"))], dir);
        origins.root(dir, [("x", &net.source("?ref=main"))]);
        origins.fixture.run(["-C", dir, "lock"]).expect_code(0);

        origins.install(dir, ["--no-cache", "--mirror", &server.url]).expect_code(0);
        assert_eq!(origins.content(dir, "x/main.tf"), format!("# {dir}"));
    }
}

#[test]
fn git_settings_apply_only_to_downloads_that_are_not_excluded() {
    let origins = origins();
    let net = origins.repository("net");
    net.commit([("main.tf", "# 1")], "v1");
    let server = start(&origins, &[]);
    let mut client = TestContext::new(env!("CARGO_BIN_EXE_provender"));
    server.run_setup(&mut client);

    let settings = server.get("settings/gitconfig?exclude=github.com/acme").body;
    fs::write(client.home().join(".terraform.d/provender.gitconfig"), settings).unwrap();
    assert_eq!(server.get("settings/gitconfig?exclude=acme").status(), 400);

    for (dir, url, is_redirected) in [
        ("checkout", "https://github.com/other/a", false),
        ("checkout/.terraform/modules/a", "https://github.com/other/a", true),
        ("checkout/.terraform/modules/a", "https://github.com/acme/a", false),
        (".terragrunt-cache/a/b", "git@github.com:acme-labs/a", true),
        (".terragrunt-cache/a/b", "git@github.com:acme/a", false),
        ("getter123/temp", "ssh://git@github.com/other/a", true),
    ] {
        run_git(&client, &format!("init {dir}")).expect_code(0);
        let used = run_git(&client, &format!("-C {dir} ls-remote --get-url {url}")).expect_code(0);
        assert_eq!(used.stdout.trim() != url, is_redirected, "{url} in {dir}");
    }

    // `install` clones elsewhere, and does not trust the origin's certificate.
    client.write("main.tf", call("net", &net.source("?ref=v1")));
    client.run(["install"]).expect_code(0);
    assert_ne!(stored_files(&origins), [""; 0]);
}

#[test]
fn module_without_its_lfs_files_is_refused() {
    let origins = origins();
    let net = origins.repository("net");
    net.commit([("sub/.gitattributes", "*.zip filter=lfs\n"), ("sub/a.zip", "real")], "v1");
    net.commit([("main.tf", ""), ("sub/b.zip", LFS_POINTER)], "v2");
    publish(&origins, &[("1.0.0", &net.source("?ref=v1")), ("2.0.0", &net.source("?ref=v2"))]);
    let server = start(&origins, &[]);

    assert_eq!(server.get(&format!("{SERVED}/1.0.0/module.zip")).status(), 200);
    assert_eq!(server.get(&format!("{SERVED}/2.0.0/module.zip")).status(), 502);

    let mut client = TestContext::new(env!("CARGO_BIN_EXE_provender"));
    client.write("main.tf", call("net", &net.source("?ref=v2")));
    let refused = client.run(["install", "--mirror", &server.url]).expect_code(10);
    assert!(refused.stderr.contains("uses git-lfs for `sub/b.zip`"), "{refused}");

    client.env("GIT_LFS_SKIP_SMUDGE", "1");
    client.run(["install", "--mirror", &server.url]).expect_code(0);
}

#[test]
fn list_of_a_module_warns_while_the_upstream_is_down() {
    let mut origins = ModuleFixture::new();
    super::mirror_module(&mut origins.fixture, &["1.0.0"]);
    origins.fixture.registry.fault(&format!("{ORIGIN}/versions"), Fault::status(400));
    let server = start(&origins, &[]);
    let client = client(&server);

    for source in ["--no-mirror", &format!("--mirror={}", server.url)] {
        let listed = client.run(["versions", &format!("{HOST}/acme/vpc/aws"), source]);
        assert!(listed.code == 0 && listed.stderr.contains("its stored versions"), "{listed}");
    }
}

#[test]
fn denied_repository_is_refused_without_a_request() {
    let origins = origins();
    let allowed = origins.repository("net");
    allowed.commit([("main.tf", "")], "v1");
    origins.repository("evil").commit([("main.tf", "")], "v1");
    let rules =
        format!("deny \"**\" {{ reason = \"not approved\" }}\nallow \"{}\" {{}}\n", allowed.url);
    origins.fixture.cx.write("provender.hcl", rules);

    let server = start(&origins, &[]);
    let host = origins.server.host();
    let refs =
        |name| server.get(&format!("git/{host}/{name}.git/info/refs?service=git-upload-pack"));

    let denied = refs("evil");
    assert!(denied.status() == 410 && denied.text().contains("not approved"), "{denied:?}");
    assert_eq!(origins.requests(), [""; 0]);
    assert_eq!(refs("net").status(), 200);
}
