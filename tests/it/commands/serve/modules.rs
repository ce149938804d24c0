//! Registry modules and git repositories through a server that pulls through.

use std::fs;
use std::path::Path;

use insta::assert_snapshot;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::required_providers;
use provender_test_support::fixtures::git::{LFS_POINTER, add_submodule, require_password};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::pull_through::{
    VPC_ORIGIN_PATH, VPC_SERVED_PATH, list_refs, publish_vpc_locations, pull_through_origins,
    serve_pull_through,
};
use provender_test_support::fixtures::served_mirror::mirror_module;
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{
    Fault, Outcome, ProviderSpec, Reply, TestContext, TestServer, exit_code, programs, tree,
};
use serde_json::json;

/// A client with the server's settings. Its git does not trust the certificates of the origins.
fn client(server: &MirrorServer) -> TestContext {
    let mut client = TestContext::new();
    server.configure(&mut client);
    client
}

fn run_git(client: &TestContext, arguments: &str) -> Outcome {
    client.run_program(Path::new("git"), arguments.split(' '))
}

#[track_caller]
fn assert_location(server: &MirrorServer, version: &str, name: &str) {
    let response = server.get(&format!("{VPC_SERVED_PATH}/{version}/download"));
    let expected = format!("{}{VPC_SERVED_PATH}/{version}/{name}", server.url);
    assert_eq!(response.header("x-terraform-get").unwrap(), expected);
}

fn stored_files(origins: &ModuleFixture) -> Vec<String> {
    let dir = origins.base.cx.work_dir().join("mirror");
    let mut names = if dir.exists() { tree::names(&dir) } else { Vec::new() };
    names.retain(|name| !name.starts_with('.'));
    names
}

#[test]
fn only_the_archive_request_fetches_a_module() {
    let origins = pull_through_origins();
    let repository = origins.repository("vpc");
    repository.commit([("sub/main.tf", "# 1")], "v1");
    let plain = repository.source("//sub?ref=v1");
    let pattern = repository.source("//s*?ref=v1");
    publish_vpc_locations(&origins, &[("1.0.0", &plain)]);
    let server = serve_pull_through(&origins, &[]);
    let get = |name: &str| server.get(&format!("{VPC_SERVED_PATH}/{name}"));

    assert_snapshot!(get("versions").text(), @r#"{"modules":[{"versions":[{"version":"1.0.0"}]}]}"#);
    assert_location(&server, "1.0.0", "module.zip//sub");
    let head = server.send(&format!("HEAD /{VPC_SERVED_PATH}/1.0.0/module.zip"), &[]);
    assert_eq!((head.status(), head.header("content-length")), (200, None));
    assert_eq!((origins.requests(), stored_files(&origins)), (vec![], vec![]));

    // A version that is newer than the list.
    publish_vpc_locations(&origins, &[("1.0.0", &plain), ("2.0.0", &pattern), ("3.0.0", &plain)]);
    assert_location(&server, "2.0.0", "module.zip");
    let archives = ["1.0.0", "2.0.0"].map(|version| get(&format!("{version}/module.zip")).body);
    assert!(archives.iter().all(|archive| archive.starts_with(b"PK")));
    origins.base.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);

    origins.base.registry.intercept(|_| Some(Reply::status(400)));
    let rule = format!("deny \"{HOST}/acme/vpc/aws@3.0.0\" {{ reason = \"leaks\" }}\n");
    origins.base.cx.write("provender.hcl", rule);
    let server = serve_pull_through(&origins, &[]);
    let get = |name: &str| server.get(&format!("{VPC_SERVED_PATH}/{name}"));

    assert_snapshot!(get("versions").text(), @r#"{"modules":[{"versions":[{"version":"1.0.0"},{"version":"2.0.0"}]}],"warnings":["the upstream is unavailable, so this mirror offers only its stored versions"]}"#);
    assert_location(&server, "1.0.0", "module.zip//sub");
    assert_location(&server, "2.0.0", "module.zip");
    assert_eq!(get("1.0.0/module.zip").body, archives[0]);
    assert_eq!(["3.0.0/download", "3.0.0/module.zip"].map(|name| get(name).status()), [410, 410]);
}

#[test]
fn subdirectory_of_a_module_need_not_be_ascii() {
    let origins = pull_through_origins();
    let source = origins.repository("vpc").source("//módulos?ref=v1");
    publish_vpc_locations(&origins, &[("1.0.0", &source)]);

    // OpenTofu's registry sends the location in the body.
    let location = Reply::json(&json!({ "location": source }));
    origins.base.registry.route(&format!("{VPC_ORIGIN_PATH}/1.0.0/download"), location);
    let server = serve_pull_through(&origins, &[]);

    assert_location(&server, "1.0.0", "module.zip//módulos");
}

#[test]
fn repositories_are_fetched_on_a_miss_and_for_unknown_refs() {
    let origins = pull_through_origins();
    let lib = origins.repository("lib");
    let net = origins.repository("net");
    add_submodule(&net, "lib", "../lib.git", &lib.commit([("main.tf", "# lib")], "v1"));
    net.commit([("main.tf", "# 1")], "v1");

    let server = serve_pull_through(&origins, &[]);
    let client = client(&server);
    let url = origins.server.url("/net.git");

    // The server's user is also its client.
    let settings = server.get("settings/gitconfig").body;
    fs::write(origins.base.cx.home().join(".gitconfig"), settings).unwrap();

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

    run_git(&client, &format!("clone --branch=v9 {url} d")).expect_failure(128, "v9");
    origins.base.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn clone_has_the_current_branch_unless_the_origin_is_down() {
    let origins = pull_through_origins();
    let net = origins.repository("net");
    let server = serve_pull_through(&origins, &[]);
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
    let origins = pull_through_origins();
    origins.repository("secret").commit([("main.tf", "")], "v1");
    require_password(&origins);

    let cx = &origins.base.cx;
    let host = origins.server.host();
    let helper = "!f() { echo username=ci; echo password=hunter2; }; f";
    let config = cx.home().join(".gitconfig");
    git(&cx.home(), &["config", "--file", config.to_str().unwrap(), "credential.helper", helper]);

    let private = TestServer::empty();
    private.route("/m.zip", Reply::body(zip(&[archive_file("main.tf", "")])));
    let other = private.host();
    let secret = format!("{host}/secret.git");
    let locations = [
        private.url("/m.zip"),
        format!("git::https://{other}/a"),
        format!("git::https://{secret}"),
    ];
    publish_vpc_locations(
        &origins,
        &[("1.0.0", &locations[0]), ("2.0.0", &locations[1]), ("3.0.0", &locations[2])],
    );

    let server = serve_pull_through(&origins, &[]);
    let status = |version| server.get(&format!("{VPC_SERVED_PATH}/{version}/module.zip")).status();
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
    let server = serve_pull_through(&origins, &["--allow-host", &host, "--allow-host", &other]);
    assert_eq!(list_refs(&server, &secret), 200);
    assert_eq!(server.get(&format!("{VPC_SERVED_PATH}/1.0.0/module.zip")).status(), 200);
}

/// Otherwise a client could make the server contact any host (promise 9).
#[test]
fn module_of_a_registry_that_is_not_an_upstream_is_not_requested() {
    let origins = pull_through_origins();
    publish_vpc_locations(&origins, &[("1.0.0", "./module.zip")]);
    let serve = ["serve", "mirror", "--pull-through", "--upstream", &origins.server.host()];
    let server = MirrorServer::from_command(origins.base.cx.command(serve));

    for route in ["versions", "1.0.0/download", "1.0.0/module.zip"] {
        assert_eq!(server.get(&format!("{VPC_SERVED_PATH}/{route}")).status(), 404, "{route}");
    }
    assert_eq!(origins.base.registry.request_lines(), [""; 0]);
}

#[test]
fn provender_installs_from_an_empty_mirror_and_sees_new_versions() {
    let origins = pull_through_origins();
    let net = origins.repository("net");
    let registry = &origins.base.registry;
    let server = serve_pull_through(&origins, &["--list-ttl", "0s"]);
    let client = TestContext::new();

    for (dir, version) in [("a", "1.0.0"), ("b", "2.0.0")] {
        let commit = net.commit([("sub/main.tf", &format!("# {version}"))], version);
        let source = net.source(&format!("//sub?ref={version}"));
        publish_vpc_locations(&origins, &[(version, &source)]);
        registry.publish(&ProviderSpec::new("acme/net").version(version));
        let calls = call("vpc", &format!("{HOST}/acme/vpc/aws")) + &call("net", &source);
        client.write(&format!("{dir}/main.tf"), required_providers([("acme/net", "")]) + &calls);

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

    origins.base.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn locked_commit_is_pulled_if_the_stored_branch_is_older() {
    let origins = pull_through_origins();
    let net = origins.repository("net");
    let server = serve_pull_through(&origins, &[]);

    for dir in ["a", "b"] {
        net.commit([("main.tf", &format!("# {dir}"))], dir);
        origins.root(dir, [("x", &net.source("?ref=main"))]);
        origins.base.run(["-C", dir, "lock"]).expect_code(0);

        origins.install(dir, ["--no-cache", "--mirror", &server.url]).expect_code(0);
        assert_eq!(origins.content(dir, "x/main.tf"), format!("# {dir}"));
    }
}

#[test]
fn git_settings_apply_only_to_downloads_that_are_not_excluded() {
    let Some(_) = programs::find("curl") else { return };
    let origins = pull_through_origins();
    let net = origins.repository("net");
    net.commit([("main.tf", "# 1")], "v1");
    let server = serve_pull_through(&origins, &[]);
    let mut client = TestContext::new();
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
        ("checkout/.terragrunt-stack/a", "https://github.com/other/a", true),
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
    let origins = pull_through_origins();
    let net = origins.repository("net");
    net.commit([("sub/.gitattributes", "*.zip filter=lfs\n"), ("sub/a.zip", "real")], "v1");
    net.commit([("main.tf", ""), ("sub/b.zip", LFS_POINTER)], "v2");
    publish_vpc_locations(
        &origins,
        &[("1.0.0", &net.source("?ref=v1")), ("2.0.0", &net.source("?ref=v2"))],
    );
    let server = serve_pull_through(&origins, &[]);

    assert_eq!(server.get(&format!("{VPC_SERVED_PATH}/1.0.0/module.zip")).status(), 200);
    assert_eq!(server.get(&format!("{VPC_SERVED_PATH}/2.0.0/module.zip")).status(), 502);

    let mut client = TestContext::new();
    client.write("main.tf", call("net", &net.source("?ref=v2")));
    let refused =
        client.run(["install", "--mirror", &server.url]).expect_code(exit_code::VERIFICATION);
    assert!(refused.stderr.contains("uses git-lfs for `sub/b.zip`"), "{refused}");

    client.env("GIT_LFS_SKIP_SMUDGE", "1");
    client.run(["install", "--mirror", &server.url]).expect_code(0);
}

#[test]
fn list_of_a_module_warns_while_the_upstream_is_down() {
    let mut origins = ModuleFixture::new();
    mirror_module(&mut origins.base, &["1.0.0"]);
    origins.base.registry.fault(&format!("{VPC_ORIGIN_PATH}/versions"), Fault::status(400));
    let server = serve_pull_through(&origins, &[]);
    let client = client(&server);

    for source in ["--no-mirror", &format!("--mirror={}", server.url)] {
        let listed = client.run(["versions", &format!("{HOST}/acme/vpc/aws"), source]);
        assert!(listed.code == 0 && listed.stderr.contains("its stored versions"), "{listed}");
    }
}
