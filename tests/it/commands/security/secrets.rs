//! Promise 5: a token goes only to its own host, and no secret is printed or stored. A configuration cannot put files
//! from outside its repository, or variables that are not allowed, into a request or a message.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use insta::assert_snapshot;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, net_with_one_version, required_providers};
use provender_test_support::fixtures::git::{add_submodule, mirror_root_a, require_password};
use provender_test_support::fixtures::login::{
    LoginFixture, REGISTRY_TOKEN, assert_no_token_shown, registry_with_token, with_token_response,
};
use provender_test_support::fixtures::module_mirror::{
    commit_changes, publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE, MANIFEST, MODULE_LOCK, NET};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;
use provender_test_support::oauth::{self, TOKEN_PATH, browse, redirect_target};
use provender_test_support::registry::paths;
use provender_test_support::server::Transport;
use provender_test_support::{Fault, Reply, TestRegistry, TestServer, exit_code, repository, tree};
use serde_json::json;

// Each secret contains a unique word, so that a search finds only real leaks.
const PLANTED_TOKEN: &str = "token-quokka";

const GIT: &str = "git-wombat";

const QUERY: &str = "signed-numbat";

const NETRC: &str = "netrc-bilby";

const KEY: &str = concat!("-----BEGIN OPENSSH PRIVATE", " KEY-----\nkey-dunnart\n");

const PROXY: &str = "proxy-potoroo";

/// The secrets in the forms in which programs write them.
fn secret_encodings() -> Vec<String> {
    let plain = [PLANTED_TOKEN, GIT, QUERY, NETRC, "key-dunnart", PROXY];
    let logins = [GIT, NETRC, PROXY].map(|password| STANDARD.encode(format!("ci:{password}")));
    let encoded = logins.into_iter().chain([STANDARD.encode(KEY)]);
    plain.map(str::to_owned).into_iter().chain(encoded).collect()
}

/// Serves a git repository that requires the password `GIT`, and an archive that requires `NETRC`.
fn server(fixture: &mut Fixture) -> TestServer {
    let web = fixture.cx.path("web");
    let work = fixture.cx.path("work");
    fs::create_dir_all(&work).unwrap();
    fs::write(work.join("main.tf"), "").unwrap();
    repository::git(&work, &["init", "--quiet", "--initial-branch=main"]);
    commit_changes(&work);

    let bare = web.join("git/net.git");
    repository::git(&work, &["clone", "--quiet", "--bare", ".", bare.to_str().unwrap()]);
    repository::git(&bare, &["update-server-info"]);

    let server = TestServer::builder().directory(&web).start();
    server.route("/files/mod.zip", Reply::body(zip(&[archive_file("main.tf", "")])));
    server.intercept(|request| {
        let password = if request.path().starts_with("/git/") { GIT } else { NETRC };
        let expected = format!("Basic {}", STANDARD.encode(format!("ci:{password}")));
        let is_authorized = request.header("authorization") == Some(expected.as_str());
        let unauthorized = Reply::status(401).header("WWW-Authenticate", "Basic realm=\"x\"");
        (!is_authorized).then_some(unauthorized)
    });

    fixture.cx.env("GIT_SSL_CAINFO", server.ca_file());
    let netrc = format!("machine {} login ci password {NETRC}\n", server.host());
    fs::write(fixture.cx.home().join(".netrc"), netrc).unwrap();
    server
}

/// The files below `dir` that contain a secret in any encoding.
fn files_with_secrets(dir: &Path) -> Vec<String> {
    let mut found = Vec::new();
    let Ok(entries) = fs::read_dir(dir) else {
        return found;
    };

    for path in entries.map(|entry| entry.unwrap().path()) {
        if path.is_dir() && !path.is_symlink() {
            found.extend(files_with_secrets(&path));
            continue;
        }

        let text = fs::read(&path).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        let secret_encodings = secret_encodings().into_iter().filter(|trace| text.contains(trace));
        found.extend(secret_encodings.map(|trace| format!("{}: {trace}", path.display())));
    }

    found
}

#[test]
fn no_secret_is_shown_or_left_anywhere() {
    let mut fixture = registry_with_app_module();
    let server = server(&mut fixture);
    fixture.cx.env("TF_TOKEN_registry_example_test", PLANTED_TOKEN);
    // Requests to other hosts fail at this proxy, so that it appears in their errors.
    fixture.cx.env("NO_PROXY", "localhost");
    fixture.cx.env("HTTPS_PROXY", format!("http://ci:{PROXY}@127.0.0.1:1"));

    publish_module_files(&fixture, "acme/plain/any", &["1.0.0"], &[archive_file("main.tf", "")]);
    let host = server.host();
    let key = STANDARD.encode(KEY);
    let works = call("git", &format!("git::https://ci:{GIT}@{host}/git/net.git"))
        + &call("zip", &format!("https://{host}/files/mod.zip?X-Amz-Signature={QUERY}"))
        + &call("plain", &format!("{HOST}/acme/plain/any"))
        + &required_providers([("acme/net", "")]);
    let fails = call("ssh", &format!("git::ssh://git@127.0.0.1/x.git?sshkey={key}"))
        + &call("far", &format!("https://ci:{GIT}@far.example.test/x.zip?sig={QUERY}"));
    fixture.cx.write("root/main.tf", works.clone());
    fixture.cx.write("bad/main.tf", works + &fails);
    fixture.cx.env("GIT_SSH_COMMAND", "echo ssh was started >&2; false");
    fs::create_dir(fixture.cx.work_dir().join("carried")).unwrap();

    let mut shown = Vec::new();
    let mut run = |arguments: &[&str], code: i32, reasons: &[&str]| {
        let mut outcome = fixture.cx.run(arguments).expect_code(code);
        for reason in reasons {
            outcome = outcome.expect_failure(code, reason);
        }
        shown.push(format!("{outcome}\n"));
    };

    let failures = ["ssh was started", "far.example.test/x.zip?sig=***", "check `HTTPS_PROXY`"];
    for (root, code, reasons) in [("root", 0, &[][..]), ("bad", exit_code::REMOTE, &failures[..])] {
        run(&["-C", root, "install", "-vv"], code, reasons);
        run(&["-C", root, "lock", "-vv", "--json"], code, reasons);
        run(&["-C", root, "outdated", "-vv"], code, reasons);
        run(&["mirror", "-vv", "--root", root, "--to", "mirror"], code, reasons);
        run(&["mirror", "--json", "--root", root, "--to", "mirror"], code, reasons);
    }

    // `verify` needs lock files, which `lock` has only written for `root`.
    for name in [LOCK_FILE, MODULE_LOCK] {
        fixture.cx.write(&format!("bad/{name}"), fixture.cx.read(&format!("root/{name}")));
    }
    run(&["-C", "root", "verify", "-vv"], 0, &[]);
    run(&["-C", "bad", "verify", "-vv"], exit_code::DIFFERENCE, &["it is not installed"]);
    run(&["-C", "bad", "verify", "-vv", "--registry"], exit_code::REMOTE, &failures);

    run(&["mirror", "verify", "-vv", "--mirror", "mirror"], 0, &[]);
    run(&["mirror", "receipt", "-vv", "carried/receipt.json", "--mirror", "mirror"], 0, &[]);
    run(&["mirror", "export", "-vv", "carried/update.tar", "--mirror", "mirror"], 0, &[]);
    run(&["explain", "-vv", &format!("{HOST}/acme/net")], 0, &[]);

    for command in [
        &["-C", "root", "list"][..],
        &["mirror", "list", "--mirror", "mirror"],
        &["mirror", "prune", "--mirror", "mirror", "--unused-for=90d", "--dry-run"],
        &["versions", &format!("{HOST}/acme/net")],
        &["auth", "status"],
        &["cache", "info"],
        &["cache", "verify"],
        &["cache", "gc"],
    ] {
        for output in ["-vv", "--json"] {
            run(&[command, &[output]].concat(), 0, &[]);
        }
    }

    run(
        &["install", &format!("-var=token={PLANTED_TOKEN}")],
        exit_code::USAGE,
        &["use two hyphens"],
    );

    let mut login = fixture.cx.spawn_interactive(["login", "-vv", HOST, "--token-stdin"]);
    login.send_line(PLANTED_TOKEN);
    login.close_stdin();
    let login = login.wait().expect_code(0);
    let logout = fixture.cx.run(["logout", "-vv", HOST]).expect_code(0);
    assert!(logout.to_string().contains("removed the token"), "{logout}");
    shown.push(format!("{login}\n{logout}\n"));

    let shown = shown.concat();
    let mut found: Vec<String> =
        secret_encodings().into_iter().filter(|secret| shown.contains(secret)).collect();
    assert_eq!(found, [""; 0], "{shown}");

    found.extend(files_with_secrets(&fixture.cx.cache()));
    found.extend(files_with_secrets(&fixture.cx.path("tmp")));
    found.extend(files_with_secrets(&fixture.cx.work_dir()));
    // The sources are expected in the configuration, and in `modules.json`, which the tools compare
    // with it.
    found.retain(|leak| !leak.contains("/main.tf: ") && !leak.contains("/modules.json: "));
    assert_eq!(found, [""; 0]);
}

const VARIABLE: &str = "TF_TOKEN_registry_example_test";

fn with_token(mut fixture: Fixture) -> Fixture {
    fixture.cx.env(VARIABLE, REGISTRY_TOKEN);
    fixture
}

/// The requests with `Authorization`, as `METHOD TARGET`.
fn authorized(server: &TestServer) -> Vec<String> {
    let requests = server.requests().into_iter();
    requests
        .filter(|request| request.header("authorization").is_some())
        .map(|request| request.line())
        .collect()
}

#[test]
fn refused_token_is_reported_but_not_shown() {
    let mut fixture = registry_with_token();
    fixture.cx.env(VARIABLE, "wrong-token");
    let outcome = fixture
        .mirror(["-vv", NET])
        .expect_failure(exit_code::AUTHENTICATION, "rejected its credentials");
    assert!(!outcome.to_string().contains("wrong-token"), "{outcome}");
    assert_snapshot!(fixture.mirror([NET]), @"
    code: 4
    --- stdout
    --- stderr
    error: cannot find the versions of `registry.example.test/acme/net`
      caused by: host `registry.example.test` rejected its credentials (401 from `https://localhost:[PORT]/v1/providers/acme/net/versions`)

    hint: the token in `TF_TOKEN_registry_example_test` may have expired or lack access to this address; set it to a new token
    ");
}

#[test]
fn login_is_advised_only_for_a_token_that_it_can_replace() {
    let host = "registry.example.test";
    let mut fixture = registry_with_token();
    fixture.cx.env_remove("TF_CLI_CONFIG_FILE");
    let services = fixture.registry.host_block(host);

    fixture.cx.user_config(&format!("{services}credentials \"{host}\" {{ token = \"old\" }}\n"));
    let outcome =
        fixture.mirror([NET]).expect_failure(exit_code::AUTHENTICATION, "put a new token there");
    assert!(!outcome.stderr.contains("provender login"), "{outcome}");

    fixture.cx.user_config(&services);
    let file = fixture.cx.terraform_dir().join("credentials.tfrc.json");
    let stored = serde_json::json!({ "credentials": { host: { "token": "old" } } });
    fixture.cx.write(file.to_str().unwrap(), stored.to_string());
    fixture.mirror([NET]).expect_failure(exit_code::AUTHENTICATION, "this address; log in with");
}

#[test]
fn token_from_a_variable_is_sent_only_to_the_api() {
    let fixture = with_token(registry_with_token());
    fixture.mirror([NET]).expect_code(0);
    assert_eq!(
        authorized(&fixture.registry),
        [
            format!("GET {}", paths::versions("acme/net")),
            format!("GET {}", paths::download("acme/net", "1.0.0", LINUX)),
        ]
    );
    let archive = paths::archive("acme/net", "1.0.0", LINUX);
    assert_eq!(fixture.registry.requests_for(&archive).len(), 1);
}

#[test]
fn discovery_gets_the_token_of_its_host() {
    let mut fixture = registry_with_token();
    let host = fixture.registry.host();
    fixture.cx.env(format!("TF_TOKEN_{host}"), REGISTRY_TOKEN);
    let address = format!("{host}/acme/net");

    fixture.mirror([address.as_str()]).expect_code(0);
    let lines = authorized(&fixture.registry);
    assert_eq!(lines[0], format!("GET {}", paths::DISCOVERY));
    assert_eq!(lines.len(), 3);
}

#[test]
fn other_server_for_files_gets_no_token() {
    let builder = TestRegistry::builder().bearer_token(REGISTRY_TOKEN).separate_download_host();
    let fixture = with_token(Fixture::from_builder(builder.provider(net_with_one_version())));
    fixture.mirror([NET, "--allow-host", "127.0.0.1"]).expect_code(0);
    assert_eq!(authorized(fixture.registry.downloads()), [""; 0]);
    assert_eq!(fixture.registry.downloads().requests().len(), 3);
}

#[test]
fn redirect_to_another_port_or_host_carries_no_token() {
    let fixture = with_token(registry_with_token());
    let other = TestRegistry::new([net_with_one_version()]);
    let path = paths::versions("acme/net");

    for target in [other.url(&path), other.numeric_url() + &path] {
        fixture.registry.clear_faults();
        fixture.registry.fault(&path, Fault::Redirect(target));
        fixture.run(["versions", NET]).expect_code(0);
    }

    assert_eq!(authorized(&other), [""; 0]);
    assert_eq!(other.requests().len(), 2);
}

#[test]
fn output_never_contains_the_token() {
    let fixture = with_token(registry_with_token());
    for (arguments, code) in [
        (&["mirror", "-vv", "--to", "m", "--platform", LINUX, NET][..], 0),
        (&["versions", "-vv", NET], 0),
        (&["versions", "-vv", "--json", NET], 0),
        (&["versions", "-vv", "registry.example.test/acme/dns"], exit_code::NOT_FOUND),
    ] {
        assert_no_token_shown(&fixture.cx.run(arguments).expect_code(code));
    }

    // A registry that sends the token back in an error and in a URL.
    let leaky = Reply::redirect(&format!("/gone?token={REGISTRY_TOKEN}"));
    fixture.registry.fault(&paths::versions("acme/net"), Fault::Reply(leaky));
    assert_no_token_shown(
        &fixture
            .run(["versions", "-vv", NET])
            .expect_failure(exit_code::NOT_FOUND, "/gone?token=***"),
    );
}

#[test]
fn password_in_a_download_url_is_masked() {
    let spec = net_with_one_version().edit_download(|document| {
        document["download_url"] =
            "https://user:hunter2@localhost:1/x.zip?X-Amz-Signature=abcdef".into();
    });
    let fixture = Fixture::with_providers([spec]);

    let outcome = fixture.mirror(["-vv", NET]).expect_code(exit_code::REMOTE);
    assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
    assert!(!outcome.to_string().contains("abcdef"), "{outcome}");
}

#[test]
fn netrc_password_is_sent_only_for_archives() {
    let install = ["install", "--platform", LINUX, "-q"];
    let mirror = ["mirror", NET, "--to=mirror", "--allow-host=localhost"];
    for (tool, arguments, is_read) in
        [("terraform", install, true), ("tofu", install, false), ("tofu", mirror, true)]
    {
        let mut fixture = Fixture::with_providers([net_with_one_version()]);
        let host = fixture.registry.host();
        let netrc = format!(
            "machine {host} login user password {REGISTRY_TOKEN}\nmachine localhost login x password y\n"
        );
        std::fs::write(fixture.cx.home().join(".netrc"), netrc).expect("the home is there");
        fixture.cx.env("PROVENDER_TOOL", tool);
        fixture.root([("acme/net", "")]);

        let outcome = fixture.run(arguments).expect_code(0);
        assert_no_token_shown(&outcome);

        let mut got = authorized(&fixture.registry);
        got.retain(|line| line.contains(".zip"));
        assert_eq!(got, authorized(&fixture.registry), "{tool}");
        assert_eq!(!got.is_empty(), is_read, "{tool}");
        let requests = fixture.registry.requests();
        let basic = requests.iter().filter_map(|request| request.header("authorization"));
        assert!(basic.into_iter().all(|value| value.starts_with("Basic ")));

        let verbose = fixture.run(["install", "--platform", LINUX, "-vv", "--no-cache"]);
        assert_no_token_shown(&verbose.expect_code(0));
    }
}

#[test]
fn tofu_uses_netrc_for_module_archives_also_over_plain_http() {
    let fixture = Fixture::with_providers([net_with_one_version()]);
    let files = TestServer::builder().transport(Transport::Plain).start();
    files.route("/m.zip", Reply::file("application/zip", zip(&[archive_file("main.tf", "")])));
    let netrc = format!("machine {} login user password {REGISTRY_TOKEN} # for CI\n", files.host());
    std::fs::write(fixture.cx.home().join(".netrc"), netrc).unwrap();
    fixture.cx.write("main.tf", call("m", &files.url("/m.zip")));

    fixture.run(["install", "--tool", "tofu"]).expect_code(0);
    assert_eq!(authorized(&files), ["GET /m.zip"]);
}

/// Publishes the module `acme/net/any` 1.0.0 at `location`, and calls it.
fn call_module_at(fixture: &Fixture, location: &str) {
    publish_module_files(fixture, "acme/net/any", &["1.0.0"], &[archive_file("main.tf", "")]);

    let reply = Reply::status(204).header("X-Terraform-Get", location);
    fixture.registry.route("/v1/modules/acme/net/any/1.0.0/download", reply);
    fixture.cx.write("main.tf", call("m", &format!("{HOST}/acme/net/any")));
}

#[test]
fn plain_http_on_the_registrys_own_host_works_with_a_warning() {
    let fixture = registry_with_app_module();
    let files = TestServer::builder().transport(Transport::Plain).start();
    files.route("/m.zip", Reply::file("application/zip", zip(&[archive_file("main.tf", "")])));
    call_module_at(&fixture, &files.url("/m.zip"));

    let outcome = fixture.run(["install"]).expect_code(0);
    assert!(outcome.stderr.contains("warning: `localhost` refers to itself"), "{outcome}");
}

#[test]
fn token_that_a_registry_puts_into_a_url_is_used_but_neither_shown_nor_stored() {
    let path = format!("/files/{REGISTRY_TOKEN}/a.zip");
    let url = path.clone();
    let spec = net_with_one_version()
        .edit_download(move |document| document["download_url"] = url.clone().into());
    let fixture = with_token(Fixture::with_providers([spec]));
    let archive = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    fixture.registry.route(&path, Reply::file("application/zip", archive));

    assert_no_token_shown(&fixture.mirror(["-vv", NET]).expect_code(0));
    assert_no_token_stored(&fixture);

    let fixture = with_token(registry_with_app_module());
    fixture
        .registry
        .route(&path, Reply::file("application/zip", zip(&[archive_file("main.tf", "")])));
    call_module_at(&fixture, &path);

    for command in [&["install", "-vv"][..], &["lock"], &["mirror", "--root=.", "--to=mirror"]] {
        assert_no_token_shown(&fixture.cx.run(command).expect_code(0));
    }
    assert_no_token_stored(&fixture);
}

fn assert_no_token_stored(fixture: &Fixture) {
    for dir in [fixture.cx.work_dir(), fixture.cx.cache()] {
        for name in tree::names(&dir) {
            let bytes = std::fs::read(dir.join(&name)).unwrap_or_default();
            assert!(!String::from_utf8_lossy(&bytes).contains(REGISTRY_TOKEN), "{name}");
        }
    }
}

#[test]
fn token_in_the_path_of_a_host_block_is_not_shown() {
    let mut fixture = Fixture::with_providers([net_with_one_version()]);
    let url = fixture.registry.url(&format!("/v1/providers/{REGISTRY_TOKEN}/"));
    fixture.cx.config(&format!(
        "host \"a.example.test\" {{\n services = {{ \"providers.v1\" = \"{url}\" }}\n}}\n"
    ));

    for command in ["versions", "explain"] {
        assert_no_token_shown(
            &fixture
                .run([command, "-vv", "a.example.test/acme/net"])
                .expect_failure(exit_code::NOT_FOUND, "has no provider"),
        );
    }
    assert!(fixture.registry.request_lines()[0].contains(REGISTRY_TOKEN));
}

#[test]
fn path_token_in_a_successful_response_is_masked_but_a_directory_is_not() {
    const ID: &str = "0f8fad5b-d9cb-469f-a165-70867728950e";

    let mut fixture = Fixture::with_providers([net_with_one_version()]);
    let url = fixture.registry.url(&format!("/{ID}/"));
    fixture.cx.config(&format!(
        "host \"a.example.test\" {{\n services = {{ \"providers.v1\" = \"{url}\", \"modules.v1\" = \"{url}\" }}\n}}\n"
    ));

    let versions = json!([{"version": "1.0.0"}]);
    let warnings = [format!("token {ID} expires")];
    let list =
        json!({"versions": versions, "modules": [{"versions": versions}], "warnings": warnings});

    for (name, start, end) in [
        ("acme/net", "terraform {\nrequired_providers {\nnet = {", "}\n}\n}"),
        ("acme/vpc/aws", "module \"vpc\" {", "}"),
    ] {
        fixture.registry.route(&format!("/{ID}/{name}/versions"), Reply::json(&list));
        let text = format!("{start} source = \"a.example.test/{name}\" {end}\n");
        fixture.cx.write(&format!("envs/{ID}/main.tf"), &text);

        let shown = fixture.run(["lock", "--json", "--root", &format!("envs/{ID}")]).to_string();

        assert!(shown.contains("token *** expires"), "{shown}");
        assert!(shown.contains(&format!("envs/{ID}")), "{shown}");
    }
}

#[test]
fn name_in_the_path_of_a_host_block_is_shown_outside_of_its_url() {
    let mut fixture = Fixture::with_providers([net_with_one_version()]);
    let url = fixture.registry.url("/k8s-platform/providers/");
    fixture.cx.config(&format!(
        "host \"a.example.test\" {{\n services = {{ \"providers.v1\" = \"{url}\" }}\n}}\n"
    ));

    let outcome = fixture
        .run(["versions", "-v", "a.example.test/k8s-platform/net"])
        .expect_code(exit_code::NOT_FOUND);

    assert!(outcome.stderr.contains("a.example.test/k8s-platform/net"), "{outcome}");
    assert!(outcome.stderr.contains("/***/providers/"), "{outcome}");
}

#[test]
fn a_login_of_a_source_is_not_stored() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    require_password(&fixture);

    let home = fixture.base.cx.home();
    let store = "[credential]\n\thelper = store\n";
    fs::write(home.join(".gitconfig"), store).unwrap();
    let others = format!("http://other:pw@{}\n", fixture.server.host());
    fs::write(home.join(".git-credentials"), &others).unwrap();

    let source = repository.source("?ref=main").replace("http://", "http://ci:hunter2@");
    fixture.root("a", [("x", &source)]);

    fixture.install("a", []).expect_code(0);
    mirror_root_a(&fixture, &[]).expect_code(0);

    assert_eq!(fs::read_to_string(home.join(".git-credentials")).unwrap(), others);
    for dir in ["place/a/.terraform/modules/x", "place/mirror", "cache"] {
        let dir = fixture.base.cx.path(dir);
        let contains_password = |name: &String| {
            fs::read(dir.join(name))
                .is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains("hunter2"))
        };
        assert_eq!(tree::names(&dir).into_iter().find(contains_password), None);
    }
}

#[test]
fn killed_run_leaves_no_secret_in_or_beside_the_mirror() {
    for is_in_source in [true, false] {
        let fixture = ModuleFixture::new();
        let cx = &fixture.base.cx;
        let repository = fixture.repository("net");
        repository.commit([("main.tf", "# one\n")], "v1");
        let list = "/net.git/info/refs";
        fixture.server.fault(list, Fault::StallBeforeHead);

        let with_login = repository.url.replace("http://", "http://ci:hunter2@");
        if is_in_source {
            fixture.root("a", [("x", &with_login)]);
        } else {
            let [base, plain] =
                [&with_login, &repository.url].map(|url| url.trim_start_matches("git::"));
            let rule = format!("[url \"{base}\"]\n\tinsteadOf = {plain}\n");
            fs::write(cx.home().join(".gitconfig"), rule).unwrap();
            fixture.root("a", [("x", &repository.url)]);
        }

        let disk = cx.work_dir().join("disk");
        fs::create_dir(&disk).unwrap();
        let mut running = cx.spawn(["mirror", "--root", "a", "--to", "disk/mirror"]);
        fixture.server.wait_for(list, 1);
        running.kill();

        let with_password = |dir: &Path| {
            let contains_password = |name: &String| {
                fs::read(dir.join(name))
                    .is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains("hunter2"))
            };
            tree::names(dir).into_iter().find(contains_password)
        };
        assert_eq!(with_password(&disk), None);

        let left = with_password(&cx.path("tmp")).unwrap();
        let private = cx.path("tmp").join(left.split('/').next().unwrap());
        assert_eq!(private.metadata().unwrap().permissions().mode() & 0o777, 0o700);
    }
}

#[test]
fn messages_mask_passwords_in_every_position() {
    let mut fixture = ModuleFixture::new();
    let host = fixture.server.host();
    let repository = fixture.repository("net");
    require_password(&fixture);
    let url = format!("http://ci:hunter3@{host}/gone.git");
    add_submodule(&repository, "sub", &url, &"1".repeat(40));
    repository.commit([("main.tf", "")], "v1");

    let refuse = |fixture: &ModuleFixture, source: &str| {
        fixture.root("a", [("x", source)]);
        let outcome = fixture.install("a", []).expect_code(exit_code::AUTHENTICATION);
        assert!(!outcome.to_string().contains("hunter"), "{source}: {outcome}");
    };

    refuse(&fixture, &format!("git::http://ci:hunter3@{host}/net.git"));
    refuse(&fixture, &format!("git::http://ci:hunter2@{host}/net.git"));
    refuse(&fixture, &format!("git::http://{host}/no.git?private_token=hunter2"));

    for (name, value) in [
        ("GIT_CONFIG_COUNT", "1".to_owned()),
        ("GIT_CONFIG_KEY_0", format!("url.http://hunter2@{host}/.insteadOf")),
        ("GIT_CONFIG_VALUE_0", format!("http://{host}/")),
    ] {
        fixture.base.cx.env(name, value);
    }
    refuse(&fixture, &format!("git::http://{host}/net.git"));
}

/// No tool can log in with `USER:PASSWORD@HOST:PATH`, and it looks like `HOST:PATH`.
#[test]
fn refusal_of_an_ssh_address_shows_no_part_of_a_password() {
    let fixture = ModuleFixture::new();

    for mark in ["", "#", "?", "/", "//", "?ref="] {
        fixture.root("a", [("x", &format!("git::ci:hunter{mark}hunter@git.test:acme/net.git"))]);

        let outcome = fixture.install("a", []).expect_failure(exit_code::LOCAL, "module `x`");

        assert!(!outcome.to_string().contains("hunter"), "{mark}: {outcome}");
    }
}

#[test]
fn password_that_a_proxy_repeats_is_not_shown() {
    let mut fixture = ModuleFixture::new();
    fixture
        .server
        .intercept(|_| Some(Reply::file("text/plain", "wrong hunter2#hunter2").with_status(403)));
    let proxy = fixture.server.base_url().replace("http://", "u:hunter2%23hunter2@");
    fixture.base.cx.env("http_proxy", proxy);
    fixture.root("a", [("m", "git::http://git.example/net.git")]);

    let outcome = fixture.install("a", []).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("remote: wrong ***"), "{outcome}");
}

#[test]
fn source_in_a_package_reads_an_optional_file_of_that_package() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let calls = "module \"m\" {\nsource = can(file(\"${path.module}/x\")) ? \"./a\" : \"./b\"\n}\n";
    repository.commit([("main.tf", calls), ("x", ""), ("a/main.tf", "")], "v1");
    fixture.root("a", [("m", &repository.source("?ref=v1"))]);

    fixture.install("a", ["--tool", "tofu"]).expect_code(0);
    assert!(fixture.content("a", "modules.json").contains("\"./a\""));
}

#[test]
fn gitmodules_cannot_include_local_files() {
    let fixture = ModuleFixture::new();
    fs::write(fixture.base.cx.home().join("private"), "[not valid").unwrap();
    let repository = fixture.repository("net");
    add_submodule(&repository, "sub", "", &"1".repeat(40));
    repository.commit([("main.tf", ""), (".gitmodules", "[include]\npath = ~/private\n")], "v1");
    fixture.root("a", [("x", &repository.url)]);

    fixture.install("a", []).expect_code(0);
}

#[test]
fn redirect_cannot_downgrade_a_url_that_the_user_rewrote_to_https() {
    let mut fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "")], "v1");

    let secure = TestServer::empty();
    secure.route("/net.git/info/refs", Reply::redirect(&fixture.server.url("/net.git/info/refs")));
    let settings = format!("[url \"{}/\"]\ninsteadOf = http://git.example/\n", secure.base_url());
    fs::write(fixture.base.cx.home().join(".gitconfig"), settings).unwrap();
    fixture.base.cx.env("GIT_SSL_CAINFO", secure.ca_file());
    fixture.root("a", [("m", "git::http://git.example/net.git")]);

    let outcome = mirror_root_a(&fixture, &[]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("from https to an unencrypted connection"), "{outcome}");
    assert!(fixture.requests().is_empty());
}

#[test]
fn temporary_directory_cannot_be_in_the_mirror() {
    let mut fixture = ModuleFixture::new();
    fixture.root("a", []);
    let link = fixture.base.cx.path("link");
    symlink(fixture.base.cx.work_dir().join("mirror/tmp"), &link).unwrap();
    fixture.base.cx.env("TMPDIR", link);

    let outcome = mirror_root_a(&fixture, &[]).expect_code(exit_code::USAGE);
    assert!(outcome.stderr.contains("is in the mirror"), "{outcome}");
}

/// A module call whose source interpolates the expression `value`.
fn source_with(fixture: &Fixture, value: &str) -> String {
    call("m", &format!("{}/${{{value}}}/a.zip", fixture.registry.url("")))
}

fn was_requested(fixture: &Fixture, text: &str) -> bool {
    let lines = fixture.registry.request_lines();
    lines.iter().any(|line| line.contains(text))
}

#[test]
fn empty_file_does_not_leak_the_environment() {
    let mut fixture = registry_with_remote_module();
    fixture.cx.env("TF_VAR_password", "hunter2");
    let call = source_with(&fixture, "local.x");
    let names = "variable \"password\" {}\nlocals {\n  x = \"x${var.password}\"\n}\n";
    fixture.cx.write("main.tf", format!("{names}{call}"));
    fixture.cx.write("x.tofu", "");

    for command in [&["install"][..], &["lock"], &["lock", "--check"], &["outdated"]] {
        let outcome = fixture.cx.run(command).expect_code(exit_code::NOT_FOUND);
        let expected =
            "it depends on `TF_VAR_password`, which is only used if you specify the tool";
        assert!(outcome.stderr.contains(expected), "{outcome}");
        let hint = "hint: allow it with `--tool tofu` or `PROVENDER_TOOL=tofu`";
        assert!(outcome.stderr.contains(hint), "{outcome}");
        assert!(!was_requested(&fixture, "hunter2"));
    }

    let outcome = fixture.cx.run(["install", "-v"]).expect_code(exit_code::NOT_FOUND);
    let expected = "using `tofu` because of `x.tofu`";
    assert!(outcome.stderr.contains(expected), "{outcome}");

    fixture.cx.env("PROVENDER_TOOL", "tofu");
    fixture
        .cx
        .run(["install", "--modules-only"])
        .expect_failure(exit_code::NOT_FOUND, "the server answered 404");
    assert!(was_requested(&fixture, "xhunter2"));
}

#[test]
fn tfvars_linked_from_outside_the_repository_do_not_leak() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("../home/tokens.json", "{\"token\": \"hunter2\"}");
    let variable = "variable \"token\" {\n  const = true\n  default = \"none\"\n}\n";
    let call = source_with(&fixture, "var.token");

    for link in ["terraform.tfvars.json", "x.auto.tfvars.json"] {
        fixture.cx.write("r/main.tf", format!("{variable}{call}"));
        let link = fixture.cx.work_dir().join("r").join(link);
        symlink("../../home/tokens.json", &link).unwrap();

        let outcome =
            fixture.install(["--tool", "terraform", "-C", "r"]).expect_code(exit_code::NOT_FOUND);
        let expected = "tfvars.json`, which is linked from outside the repository";
        assert!(outcome.stderr.contains(expected), "{outcome}");
        assert!(!was_requested(&fixture, "hunter2") && !was_requested(&fixture, "none"));
        fs::remove_file(link).unwrap();
    }
}

const CONST: &str = "variable \"x\" {\n  const = true\n}\n";

#[test]
fn values_of_an_installed_module_do_not_leak() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", format!("{CONST}{}", source_with(&fixture, "var.x")));
    fixture.cx.write("a/.terraform/modules/p/prod.tfvars", "x = \"hunter2\"\n");
    fixture.cx.write("a/.terraform/modules/p/main.tf", "locals {\n  y = \"hunter2\"\n}\n");
    let link = fixture.cx.work_dir().join("terraform.tfvars");
    symlink("a/.terraform/modules/p/prod.tfvars", &link).unwrap();

    let install = ["--modules-only", "--tool=terraform"];
    fixture
        .install(install)
        .expect_failure(exit_code::NOT_FOUND, "linked from outside the repository");

    fs::remove_file(link).unwrap();
    fixture.cx.write("main.tf", source_with(&fixture, "local.y"));
    let configuration = fixture.cx.work_dir().join("secrets.tf");
    symlink("a/.terraform/modules/p/main.tf", configuration).unwrap();

    fixture
        .install(install)
        .expect_failure(exit_code::NOT_FOUND, "linked from outside the repository");
    assert!(!was_requested(&fixture, "hunter2"));
}

#[test]
fn workspace_name_is_not_read_through_a_symlink() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("../home/environment", "hunter2");
    let call = source_with(&fixture, "terraform.workspace");
    fixture.cx.write("r/main.tf", call);
    symlink("../../home", fixture.cx.work_dir().join("r/.terraform")).unwrap();

    fixture
        .cx
        .run(["install", "--tool", "tofu", "-C", "r"])
        .expect_failure(exit_code::LOCAL, "it is a symbolic link");
    fixture
        .cx
        .run(["lock", "--tool", "tofu", "-C", "r"])
        .expect_failure(exit_code::NOT_FOUND, "it depends on the workspace");
    assert!(!was_requested(&fixture, "hunter2"));
}

#[test]
fn configuration_linked_from_outside_the_repository_does_not_leak() {
    let fixture = registry_with_remote_module();
    let call_with_variable = "variable \"x\" {}\n".to_owned() + &source_with(&fixture, "var.x");
    fixture.cx.write("inner/main.tf", &call_with_variable);
    let locals = "locals {\n  x = \"hunter2\"\n}\n";
    let call_with_local = source_with(&fixture, "try(local.x, \"other\")");

    for (outside, inside) in [
        (locals.to_owned(), call_with_local.clone()),
        (locals.to_owned() + &call_with_local, String::new()),
        (
            "variable \"x\" {\n  default = \"hunter2\"\n}\n".to_owned(),
            source_with(&fixture, "var.x"),
        ),
        (
            "variable \"x\" {\n  type = object({ a = optional(string, \"hunter2\") })\n}\n"
                .to_owned(),
            source_with(&fixture, "var.x.a"),
        ),
        (
            "module \"i\" {\n  source = \"./inner\"\n  x = \"hunter2\"\n}\n".to_owned(),
            String::new(),
        ),
    ] {
        let target = fixture.cx.write("../other/main.tf", &outside);
        fixture.cx.write("main.tf", inside);
        let link = fixture.cx.work_dir().join("linked.tf");
        symlink(target, &link).unwrap();

        let given: &[&str] = if outside.contains("optional") { &["--var", "x={}"] } else { &[] };
        let outcome = fixture
            .cx
            .run(["install", "--tool=tofu"].iter().chain(given))
            .expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("linked from outside the repository"), "{outcome}");
        fs::remove_file(link).unwrap();
    }

    fixture.cx.write("../other/main.tf", locals.to_owned() + &call_with_local);
    symlink("../other", fixture.cx.work_dir().join("away")).unwrap();
    fixture.cx.write("main.tf", call("away", "./away"));
    fixture
        .install(["--tool=tofu"])
        .expect_failure(exit_code::NOT_FOUND, "linked from outside the repository");
    assert!(!was_requested(&fixture, "a.zip"));
}

#[test]
fn a_linked_file_outside_the_repository_is_not_quoted() {
    for (name, text) in [
        ("x.tf.json", r#"{"hunter2": 1, "data": {"hunter2": "hunter2"}}"#),
        ("x.tf", "provider \"a\" {\n  version = \"hunter2\"\n}\n"),
        ("x.tf", "module \"m\" {\n  source = \"hunter2\"\n}\n"),
    ] {
        let fixture = registry_with_remote_module();
        symlink(fixture.cx.write("../secret", text), fixture.cx.work_dir().join(name)).unwrap();

        let outcome = fixture.install(["--recursive", "-vv"]).expect_code(exit_code::LOCAL);
        assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
        assert!(outcome.stderr.contains("linked file outside the repository"), "{outcome}");
    }
}

#[test]
fn blocks_of_a_linked_file_do_not_enter_the_lock_file() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    let secret = fixture.cx.write("../secret", "credentials \"a\" {\n  token = \"hunter2\"\n}\n");
    symlink(secret, fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();

    fixture.install([]).expect_code(0);
    assert!(!fixture.lock_file().unwrap().contains("hunter2"));
    assert!(!fs::read_to_string(fixture.cx.path("secret")).unwrap().contains("provider"));
}

#[test]
fn modules_manifest_cannot_point_to_outside_configuration() {
    let fixture = registry_with_remote_module();
    let path = fixture.registry.url("/stolen/");
    let secret = format!(
        "locals {{\n  password = \"hunter2\"\n}}\nmodule \"hunter2\" {{\n  source = \"{path}a.zip\"\n}}\n"
    );
    fixture.cx.write("../private/main.tf", secret);
    let leaking_call =
        format!("module \"x\" {{\n  source = \"{path}${{local.password}}.zip\"\n}}\n");

    for dir in ["../private", "near", ".terraform/modules/far"] {
        fixture.cx.write(".git/HEAD", "");
        fixture.cx.write("main.tf", remote_module_call());
        if dir != "../private" {
            fixture.cx.write(&format!("{dir}/main.tf"), &leaking_call);
            let link = fixture.cx.work_dir().join(dir).join("p.tf");
            symlink(fixture.cx.path("private/main.tf"), link).unwrap();
        }

        let record = format!(
            "{{\"Modules\":[{{\"Key\":\"far\",\"Source\":\"{HOST}/acme/far/any\",\"Version\":\"1.0.0\",\"Dir\":\"{dir}\"}}]}}"
        );

        // A record outside `.terraform` counts as not installed. A link is an error.
        let code = i32::from(dir != "../private");
        for (command, code) in [
            (&["install"][..], code),
            (&["install", "--offline"], code),
            (&["--tool", "terraform", "install"], code),
            (&["lock", "--providers-only"], exit_code::LOCAL),
            (&["outdated"], code),
        ] {
            fixture.cx.write(MANIFEST, &record);
            let outcome = fixture.cx.run(command).expect_code(code);
            let case = format!("{command:?} with {dir}: {outcome}");
            assert!(!outcome.to_string().contains("hunter2"), "{case}");
            assert!(!was_requested(&fixture, "hunter2"), "{case}");
        }
    }
}

#[test]
fn a_state_that_is_a_link_to_a_secret_is_not_quoted() {
    let fixture = Fixture::standard();
    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("main.tf", "");
    let secret = fixture.cx.write("../token.json", "\"hunter2\"");
    symlink(secret, fixture.cx.work_dir().join("terraform.tfstate")).unwrap();

    let outcome = fixture.install([]).expect_code(0);
    assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
}

#[test]
fn a_lock_file_that_is_a_link_to_a_secret_is_not_quoted() {
    for name in [".terraform.lock.hcl", ".provender.lock.hcl"] {
        let fixture = Fixture::standard();
        fixture.cx.write(".git/HEAD", "");
        fixture.cx.write("main.tf", "");
        let secret = fixture.cx.write("../secret", "hunter2 = 1\n");
        symlink(secret, fixture.cx.work_dir().join(name)).unwrap();

        for command in ["install", "lock", "verify", "outdated", "list"] {
            let outcome = fixture.cx.run([command]).expect_code(exit_code::LOCAL);
            assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
            assert!(outcome.stderr.contains("outside `.`"), "{command}: {outcome}");
        }
    }
}

#[test]
fn a_source_on_this_disk_reveals_no_other_files() {
    let fixture = registry_with_remote_module();
    let inner = fixture.cx.write(".terraform/main.tf", remote_module_call());
    fixture.cx.write("main.tf", call("m", inner.parent().unwrap().to_str().unwrap()));
    let outcome = fixture.install([]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("may contain secrets"), "{outcome}");

    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    std::io::Write::write_all(&mut packed, &b"hunter2".repeat(100)).unwrap();
    let secret = fixture.cx.write("../secret", packed.finish().unwrap());
    let wrong = "0".repeat(32);
    let source = format!("file://{}?archive=tar.gz&checksum=md5:{wrong}", secret.display());
    fixture.cx.write("main.tf", call("m", &source));

    let outcome = fixture.install([]).expect_code(exit_code::VERIFICATION);
    assert!(
        outcome.stderr.contains("cannot unpack") && !outcome.stderr.contains("hunter2"),
        "{outcome}"
    );
}

#[test]
fn authorization_code_of_another_server_is_not_forwarded() {
    let fixture = LoginFixture::new();
    let own = format!("https://{}/realm", fixture.host());
    let other = "https://bank.example".to_owned();

    for (issuers, code) in [(vec![&own, &other], exit_code::AUTHENTICATION), (vec![&own], 0)] {
        let login = fixture.cx.spawn_interactive(fixture.login_arguments([]));
        let mut callback = redirect_target(&login.wait_for_url());
        for issuer in issuers {
            callback.extend(["&iss=", issuer.as_str()]);
        }
        browse(&callback);

        let outcome = login.wait().expect_code(code);
        let token_requests = fixture.registry.requests_for(TOKEN_PATH).len();
        assert_eq!(token_requests, usize::from(code == 0), "{outcome}");
        let words = "comes from the issuer `https://bank.example`";
        assert_eq!(outcome.stderr.contains(words), code == exit_code::AUTHENTICATION, "{outcome}");
    }
}

#[test]
fn redirect_at_the_token_endpoint_is_not_followed() {
    let fixture = LoginFixture::new();
    let other = TestServer::empty();
    other.route("/steal", Reply::json(&json!({ "access_token": "stolen" })));

    for status in [302, 307, 308] {
        let reply = Reply::redirect(&other.url("/steal")).with_status(status);
        let outcome = with_token_response(&fixture, reply).expect_code(exit_code::REMOTE);
        assert!(outcome.stderr.contains("sent a redirect instead of a token"), "{outcome}");
    }
    assert_eq!(other.requests().len(), 0);

    let reply =
        Reply::redirect("http://localhost:1/login?error=invalid_grant&error_description=too+late");
    let outcome = with_token_response(&fixture, reply).expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("`invalid_grant` (server message: too late)"), "{outcome}");
}

#[test]
fn plain_http_and_other_endpoint_schemes_are_refused() {
    let fixture = LoginFixture::new();
    for (authz, token) in [
        ("http://idp.example/a", "/t"),
        ("/a", "http://idp.example/t"),
        ("javascript:alert(1)", "/t"),
        ("https://u:hunter2@idp.example/a", "/t"),
    ] {
        fixture.announce(&json!({ "client": "c", "authz": authz, "token": token }));
        let outcome = fixture
            .run(["login", &fixture.host(), "--no-browser"])
            .expect_failure(exit_code::REMOTE, "of `login.v1` is");
        assert!(!outcome.stderr.contains("code_challenge"), "{outcome}");
        assert!(!outcome.stderr.contains("hunter2"), "{outcome}");
    }
}

#[test]
fn login_output_contains_no_secrets() {
    let fixture = LoginFixture::new();
    fixture
        .oauth
        .extend_token_response(&json!({ "refresh_token": "refresh-hunter2", "expires_in": 3600 }));

    let login = fixture.cx.spawn_interactive(fixture.login_arguments(["-vv"]));
    let callback = oauth::redirect_target(&login.wait_for_url());
    browse(&callback);
    let outcome = login.wait().expect_code(0);

    let code = callback.split("code=").nth(1).unwrap();
    for secret in [REGISTRY_TOKEN, "refresh-hunter2", code, "code+/"] {
        assert!(!outcome.to_string().contains(secret), "{secret}\n{outcome}");
    }

    // The verifier goes to the token endpoint alone.
    let request = &fixture.registry.requests_for(TOKEN_PATH)[0];
    let body = String::from_utf8_lossy(&request.body).into_owned();
    let verifier = body.split("code_verifier=").nth(1).unwrap().split('&').next().unwrap();
    assert!(verifier.len() == 43 && !outcome.to_string().contains(verifier), "{outcome}");

    for arguments in
        [&["auth", "status", "-vv"][..], &["logout", "-vv"], &["auth", "status", "--json"]]
    {
        let host = fixture.host();
        let arguments = arguments.iter().copied().chain([host.as_str()]);
        let outcome = fixture.cx.run(arguments).expect_code(0);
        assert!(!outcome.to_string().contains(REGISTRY_TOKEN), "{outcome}");
    }
}

#[test]
fn named_lock_file_that_is_a_link_out_of_the_repository_is_not_quoted() {
    let fixture = Fixture::standard();
    fixture.cx.write(".git/HEAD", "");
    let private = fixture.cx.path("private");
    fs::write(&private, "hunter2 = 1\n").unwrap();
    std::os::unix::fs::symlink(private, fixture.cx.work_dir().join("lock.hcl")).unwrap();

    let outcome = fixture
        .cx
        .run(["verify", "--registry", "--lock", "lock.hcl"])
        .expect_code(exit_code::LOCAL);
    assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
}

#[test]
fn source_line_of_an_error_masks_secrets() {
    let fixture = Fixture::standard();
    for (name, text) in [
        ("a.tf", "locals {\n  password = \"hunter2\n}\n"),
        ("b.tf", "module \"b\" { source = \"git::https://ci:hunter2@h.test/a?key=hunter2\", }\n"),
        ("c.tf", "hunter2 # hunter2\n"),
        ("d.tf.json", "{\"locals\": {\"token\": \"hunter2\" 1}}"),
    ] {
        fixture.cx.write(name, text);
    }

    assert_snapshot!(fixture.install([]), @r#"
    code: 1
    --- stdout
    --- stderr
    error: the configuration in `.` is invalid
      a.tf:2:22: syntax error: a quoted string must end on the same line; expected `"`
        |
      2 |   password = "***
        |                  ^
      b.tf:1:69: syntax error: expected the end of the expression
        |
      1 | module "b" { source = "git::https://***@h.test/a?key=***", }
        |                                                          ^
      c.tf:1:9: syntax error: expected `=`, a label or `{`
        |
      1 | *** # ***
        |     ^^^^^
      d.tf.json:1:32: syntax error: expected `,` or `}` at line 1 column 32
        |
      1 | {"locals": {"token": "***" ***}}
        |                            ^^^
    "#);

    let outcome = fixture.install(["--json"]).expect_code(exit_code::LOCAL);
    assert!(
        !outcome.stdout.contains(" | ") && !outcome.to_string().contains("hunter2"),
        "{outcome}"
    );
}

#[test]
fn errors_do_not_quote_linked_or_outside_files() {
    let fixture = Fixture::standard();
    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("secret.tfvars", "hunter2 = [\n");
    let outside = fixture.cx.path("outside");
    fs::create_dir(&outside).unwrap();
    fs::write(outside.join("main.tf"), "hunter2 = [\n").unwrap();

    let shows_no_line = |code| {
        let outcome = fixture.install([]).expect_code(code);
        assert!(outcome.stderr.contains("syntax error"), "{outcome}");
        assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
    };

    fixture.cx.write("main.tf", "module \"m\" {\n  source = \"../outside\"\n}\n");
    shows_no_line(1);

    fixture.root([("acme/net", "")]);
    for name in ["a.tf", ".terraform.lock.hcl", ".provender.lock.hcl", "provender.hcl"] {
        let link = fixture.cx.work_dir().join(name);
        symlink("secret.tfvars", &link).unwrap();
        shows_no_line(if name == "provender.hcl" { exit_code::USAGE } else { exit_code::LOCAL });
        fs::remove_file(link).unwrap();
    }
}

/// Writes the repository `repo`, whose root is a Terragrunt unit with this source.
fn write_unit(fixture: &Fixture, source: &str, more: &str) {
    fixture.cx.write("repo/.git/HEAD", "");
    let text = format!("terraform {{\n  source = \"{source}\"\n}}\n{more}");
    fixture.cx.write("repo/terragrunt.hcl", text);
}

#[test]
fn malformed_url_of_a_unit_is_printed_without_its_password() {
    let fixture = Fixture::standard();

    for source in [
        "git::https://ci:hunter2/hunter2@example.test/net.git",
        "git::https://ci:hunter2//hunter2@example.test/net.git//app?ref=v1",
        "git::https://ci:hunter2?hunter2@example.test/net.git",
        "git::ssh://ci:hunter2@example.test:acme/net.git",
        "https://ci:hunter2%@example.test/net.zip",
        "s3::https://ci:hunter2/hunter2@example.test/net.zip",
    ] {
        write_unit(&fixture, source, "");

        for command in ["lock", "install", "tree"] {
            let output = fixture.cx.run(["-C", "repo", command]).to_string();
            assert!(output.contains("is not valid"), "{source}: {output}");
            assert!(!output.contains("hunter2"), "{source}: {output}");
        }
    }
}

#[test]
fn unit_sees_values_of_its_source_only_inside_the_repository() {
    let declarations = r#"
        locals {
          key  = "hunter2"
          name = "public"
        }
        variable "fallback" {
          default  = "hunter2"
          nullable = false
        }
        variable "typed" { type = object({ a = optional(string, "hunter2") }) }
        module "db" {
          source = "./db"
          x      = "hunter2"
        }
    "#;
    let fixture = registry_with_remote_module();
    let cases = [
        ("own.tf", source_with(&fixture, "local.key")),
        ("own.tf", source_with(&fixture, "var.fallback")),
        ("own.tf", source_with(&fixture, "var.typed.a")),
        ("own.tf", source_with(&fixture, "file(\"${path.module}/token\")")),
        ("override.tf", "locals { name = local.key }\n".to_owned()),
        ("override.tf", call("db", "./spy")),
    ];
    fixture.cx.write("repo/terraform.tfvars", "fallback = null\ntyped = {}\n");
    fixture.cx.write("repo/spy/main.tf", format!("{CONST}{}", source_with(&fixture, "var.x")));

    for (source, is_visible, codes) in [
        (
            "../outside",
            false,
            [
                exit_code::NOT_FOUND,
                exit_code::NOT_FOUND,
                exit_code::NOT_FOUND,
                exit_code::NOT_FOUND,
                exit_code::DIFFERENCE,
                exit_code::NOT_FOUND,
            ],
        ),
        ("./inside", true, [12; 6]),
    ] {
        write_unit(&fixture, source, "");
        let named = source_with(&fixture, "local.name").replace("\"m\"", "\"named\"");
        fixture.cx.write(&format!("repo/{source}/main.tf"), format!("{declarations}{named}"));
        fixture.cx.write(&format!("repo/{source}/db/main.tf"), "");
        fixture.cx.write(&format!("repo/{source}/token"), "hunter2");

        for ((name, text), code) in cases.iter().zip(codes) {
            let path = fixture.cx.write(&format!("repo/{name}"), text);
            let outcome = fixture.run(["lock", "--tool=tofu", "-C", "repo"]).expect_code(code);

            assert_eq!(outcome.stderr.contains("/hunter2/"), is_visible, "{text}\n{outcome}");
            assert_eq!(was_requested(&fixture, "hunter2"), is_visible, "{text}");
            fs::remove_file(path).unwrap();
        }

        // The source's own calls see its locals.
        assert!(was_requested(&fixture, "/public/"));
    }
}

#[test]
fn generated_file_reads_the_repository_but_not_a_remote_source() {
    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let private = modules.repository("private");
    private.commit([("main.tf", "locals { key = \"hunter2\" }\n"), ("name", "hunter2")], "v1");
    fixture.cx.write("repo/name", "public");
    let generate = "generate \"g\" {\n  path = \"g.tf\"\n  if_exists = \"overwrite\"\n  contents = file(\"g.txt\")\n}\n";
    write_unit(fixture, &private.source("?ref=v1"), generate);

    for (value, code, expected) in [
        (
            "local.key",
            exit_code::DIFFERENCE,
            "a value of the unit's source, which is outside the repository",
        ),
        ("file(\"${path.module}/name\")", exit_code::NOT_FOUND, "/public/"),
    ] {
        fixture.cx.write("repo/g.txt", source_with(fixture, value));
        let outcome = fixture.run(["lock", "--tool=tofu", "-C", "repo"]).expect_code(code);

        assert!(outcome.stderr.contains(expected), "{outcome}");
        assert!(!was_requested(fixture, "hunter2"));
    }
}

#[test]
fn verify_registry_uses_only_allowed_environment_variables() {
    for (name, value, reference) in [
        ("TF_VAR_x", "hunter2", "var.x"),
        ("TF_CLI_ARGS_init", "-var=x=hunter2", "var.x"),
        ("TF_WORKSPACE", "hunter2", "terraform.workspace"),
    ] {
        let mut fixture = registry_with_remote_module();
        fixture.cx.env(name, value);
        fixture.cx.write("main.tf", format!("{CONST}{}", source_with(&fixture, reference)));
        fixture.cx.write(".provender.lock.hcl", "");

        let outcome = fixture
            .run(["verify", "--registry", "--tool=tofu", "--allow-env=OTHER"])
            .expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains(&format!("`--allow-env {name}`")), "{outcome}");
        assert!(!outcome.stderr.contains("hunter2") && !was_requested(&fixture, "hunter2"));

        fixture
            .run(["verify", "--registry", "--tool=tofu", "--allow-env", name])
            .expect_failure(exit_code::NOT_FOUND, "the server answered 404");
        assert!(was_requested(&fixture, "hunter2"), "{name}");
    }
}
