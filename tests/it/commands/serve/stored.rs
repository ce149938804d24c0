//! Serving what a mirror already has, and `provender mirror settings`.

use std::fs;
use std::io::Cursor;
use std::path::Path;

use insta::assert_snapshot;
use provender_foundation::hash::Sha256Digest;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::served_mirror::{
    large_fixture, mirror_module, mirror_to, served_archive_path,
};
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::repository::git;
use provender_test_support::serve::{MirrorServer, RawResponse, TOKEN};
use provender_test_support::{ProviderSpec, Reply, Signing, TestBucket, exit_code, tree};
use serde_json::Value;
use url::Url;

/// Makes the URLs in the index file at `base` absolute.
fn resolve_urls(document: &mut Value, base: &Url) {
    for (name, value) in document.as_object_mut().into_iter().flatten() {
        if name.ends_with("url") || name == "location" {
            *value = base.join(value.as_str().unwrap()).unwrap().as_str().into();
        } else {
            resolve_urls(value, base);
        }
    }
}

#[test]
fn responses_are_the_files_of_a_directory_mirror_with_absolute_urls() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0+b1");
    let mut fixture = Fixture::with_providers([net]);
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    mirror_to(&fixture, "mirror", &format!("{NET}@1.1.0+b1"));
    mirror_module(&mut fixture, &["2.0.0"]);
    let server = MirrorServer::start(&fixture.cx, "mirror");

    let root = fixture.cx.work_dir().join("mirror");
    let mut names = tree::names(&root);
    names.retain(|name| {
        root.join(name).is_file() && !name.starts_with("catalogs") && !name.starts_with('.')
    });
    assert!(names.len() > 15, "{names:?}");

    // Only the stored name of an archive depends on its subdirectory.
    let archive = names.iter().find_map(|name| Some(&name[name.find("subdir-")?..])).unwrap();

    for name in &names {
        let response = server.get(&name.replace(archive, "module.zip"));
        let stored = fs::read(root.join(name)).unwrap();
        let text = String::from_utf8_lossy(&stored).replace(archive, "module.zip");

        if let Ok(mut expected) = text.parse::<Value>() {
            if let Some(package) = expected.pointer_mut("/entries/0/contents/module/package") {
                package.as_object_mut().unwrap().remove("named_by_subdir");
            }
            resolve_urls(&mut expected, &format!("{}{name}", server.url).parse().unwrap());
            assert_eq!(response.text().parse::<Value>().unwrap(), expected, "{name}");
        } else {
            assert_eq!(response.body, stored, "{name}: {}", response.head);
        }
    }

    let index = server.get(&format!("{NET}/index.json"));
    assert_eq!(index.header("content-type"), Some("application/json"));

    let download = server.get(&format!("modules/{HOST}/acme/vpc/aws/2.0.0/download"));
    let location = format!("{}modules/{HOST}/acme/vpc/aws/2.0.0/module.zip//sub", server.url);
    assert_eq!(download.header("x-terraform-get").unwrap(), location);
}

fn assert_serves_large_package(fixture: &Fixture, location: &str) {
    mirror_to(fixture, location, NET);
    let server = MirrorServer::start(&fixture.cx, location);
    let expected = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    let size = expected.len();
    let path = served_archive_path("1.0.0");
    assert!(size >= 12 << 20);

    assert!(server.get(&path).body == expected);

    let head = server.send(&format!("HEAD /{path}"), &[]);
    assert_eq!((head.header("content-length"), head.body.len()), (Some(&*size.to_string()), 0));

    let get = |headers: &[&str]| server.send(&format!("GET /{path}"), headers);
    let part = get(&["Range: bytes=9000000-9000009"]);
    assert_eq!((part.status(), &part.body[..]), (206, &expected[9_000_000..9_000_010]));
    assert_eq!(part.header("content-range"), Some(&*format!("bytes 9000000-9000009/{size}")));

    assert_eq!(get(&[&format!("Range: bytes={size}-")]).status(), 416);
    assert_eq!(get(&["Range: bytes=0-9", "If-Range: \"other\""]).body.len(), size);
    assert_eq!(get(&[&format!("If-None-Match: {}", head.header("etag").unwrap())]).status(), 304);
    assert_eq!(get(&["If-None-Match: *"]).status(), 304);
    assert_eq!(get(&["If-None-Match: \"other\""]).status(), 200);
}

#[test]
fn large_package_is_served_from_a_directory() {
    assert_serves_large_package(&large_fixture(), "mirror");
}

#[test]
fn large_package_is_served_from_a_bucket() {
    let mut fixture = large_fixture();
    let bucket = TestBucket::start(&mut fixture.cx);
    assert_serves_large_package(&fixture, &bucket.url("tf"));
}

/// An unconditional write could undo a concurrent change by `mirror` or `import` (promise 10).
#[test]
fn downloads_are_recorded_only_in_a_bucket_with_conditional_writes() {
    for has_conditional_writes in [true, false] {
        let mut fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
        let bucket = TestBucket::start(&mut fixture.cx);
        if !has_conditional_writes {
            bucket.ignore_conditions();
        }
        mirror_to(&fixture, &bucket.url("tf"), NET);
        bucket.server.clear_requests();

        let mut server = MirrorServer::start(&fixture.cx, &bucket.url("tf"));
        assert_eq!(server.get(&served_archive_path("1.0.0")).status(), 200);
        let log = server.stop_and_read_log();

        let is_recorded = bucket.server.requests().iter().any(|request| {
            request.method == "PUT" && request.path().contains("/catalogs/providers/")
        });
        assert_eq!(is_recorded, has_conditional_writes, "{log}");
    }
}

#[test]
fn large_package_is_served_from_an_oci_registry() {
    let registry = TestOciRegistry::start(OciAuth::None);
    assert_serves_large_package(&large_fixture(), &registry.url("tf"));
}

#[test]
fn changes_show_without_a_restart() {
    let fixture = Fixture::standard();
    fs::create_dir(fixture.cx.work_dir().join("mirror")).unwrap();
    let server = MirrorServer::start(&fixture.cx, "mirror");
    let statuses =
        || ["1.0.0", "1.1.0"].map(|version| server.get(&served_archive_path(version)).status());

    assert_eq!(statuses(), [404, 404]);

    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));
    assert_eq!(statuses(), [200, 404]);
    assert!(!server.get(&format!("{NET}/versions")).text().contains("1.1.0"));

    mirror_to(&fixture, "mirror", &format!("{NET}@1.1.0"));
    assert_eq!(statuses(), [200, 200]);
    assert!(server.get(&format!("{NET}/versions")).text().contains("1.1.0"));

    let catalog = fixture.cx.write(&format!("mirror/catalogs/providers/{NET}.json"), "damaged");
    assert_eq!(statuses(), [200, 200]);

    fs::remove_file(catalog).unwrap();
    assert_eq!(statuses(), [404, 404]);
}

#[test]
fn sigterm_lets_a_running_download_finish() {
    let fixture = large_fixture();
    mirror_to(&fixture, "mirror", NET);
    let mut server = MirrorServer::start(&fixture.cx, "mirror");

    let download = server.begin(&format!("GET /{}", served_archive_path("1.0.0")), &[], b"");
    download.peek(&mut [0]).unwrap();
    server.terminate();

    let expected = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    assert!(RawResponse::read(download).body == expected);

    let (code, stdout, stderr) = server.wait();
    assert_eq!((code, &*stderr), (Some(0), ""));
    assert_snapshot!(stdout.replace(&server.url, "[URL]/").trim(), @"
    Upstreams: none
    Rules: no project file; name one with --config

    To use this mirror with terraform or tofu, run on each client:

      mkdir -p ~/.terraform.d
      curl -fsS [URL]/settings/provender.tfrc -o ~/.terraform.d/provender.tfrc

    Once ~/.terraform.d exists, tofu ignores the *.tfrc and *.tfrc.json files in $XDG_CONFIG_HOME/opentofu. If you have any, move them to that directory.

    Only if a client cannot reach the git hosts of its modules, also run these commands. The last one turns off Terragrunt's store, which would still contact those hosts. Add it to your shell's profile, too:

      curl -fsS [URL]/settings/gitconfig -o ~/.terraform.d/provender.gitconfig
      git config --global --replace-all 'includeIf.gitdir:**/.terraform/modules/.path' ~/.terraform.d/provender.gitconfig provender.gitconfig
      git config --global --replace-all 'includeIf.gitdir:**/.terragrunt-cache/.path' ~/.terraform.d/provender.gitconfig provender.gitconfig
      git config --global --replace-all 'includeIf.gitdir:**/.terragrunt-stack/.path' ~/.terraform.d/provender.gitconfig provender.gitconfig
      git config --global --replace-all 'includeIf.gitdir:**/getter[0-9]*/temp/.path' ~/.terraform.d/provender.gitconfig provender.gitconfig
      export TG_NO_CAS=true

    provender needs no settings:

      provender install --mirror [URL]/
    ");
}

#[test]
fn settings_have_the_address_of_the_request() {
    let unsigned = ProviderSpec::new("acme/dns").signing(Signing::NoKeys).version("1.0.0");
    let mut fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0"), unsigned]);
    mirror_to(&fixture, "mirror", NET);

    // Only OpenTofu's own registry may list no keys.
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    fixture
        .run(["--tool=tofu", "mirror", "acme/dns", "--to", "mirror", "--platform", LINUX])
        .expect_code(0);

    let server = MirrorServer::start(&fixture.cx, "mirror");
    let headers = ["Host: mirror.internal", "X-Forwarded-Proto: https"];
    let served = server.send("GET /settings/provender.tfrc", &headers).text();
    assert_snapshot!(served, @r#"
    # Makes `terraform` and `tofu` use the mirror at https://mirror.internal/.
    # Save as ~/.terraform.d/provender.tfrc.

    host "registry.example.test" {
      services = {
        "providers.v1" = "https://mirror.internal/registry.example.test/"
        "modules.v1"   = "https://mirror.internal/modules/registry.example.test/"
      }
    }

    host "registry.opentofu.org" {
      services = {
        "providers.v1" = "https://mirror.internal/registry.opentofu.org/"
        "modules.v1"   = "https://mirror.internal/modules/registry.opentofu.org/"
      }
    }

    # These providers have versions that are not signed:
    #   registry.opentofu.org/acme/dns
    # If `init` does not find or refuses one, run `provender install --mirror https://mirror.internal/`.
    # Or add this to your own CLI configuration, which takes all providers from the mirror:
    #   provider_installation {
    #     network_mirror {
    #       url = "https://mirror.internal/"
    #     }
    #   }

    # These keep your tokens for the real registries away from the mirror.
    credentials "registry.example.test" { token = "none" }
    "#);

    let printed =
        fixture.run(["mirror", "settings", "https://mirror.internal", "--mirror", "mirror"]);
    assert_eq!(printed.expect_code(0).stdout, served);

    let plain = server.get("settings/provender.tfrc").text();
    assert!(plain.contains("acme/dns") && !plain.contains("network_mirror"), "{plain}");
}

#[test]
fn provender_installs_over_tls() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", NET);
    let server = MirrorServer::start_with_tls(&fixture.cx, "mirror");

    // A client that never finishes its handshake must not delay other clients.
    let _silent = server.connect("");
    fixture.registry.clear_requests();
    fixture.root([("acme/net", "2.0.0")]);

    fixture.install(["--mirror", &server.url]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("2.0.0"));
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn address_in_use_is_explained() {
    let fixture = Fixture::standard();
    fs::create_dir(fixture.cx.work_dir().join("mirror")).unwrap();
    let server = MirrorServer::start(&fixture.cx, "mirror");

    let taken = fixture
        .run(["serve", "mirror", "--listen", server.address()])
        .expect_code(exit_code::LOCAL);
    assert!(taken.stderr.contains("choose another address with `--listen`"), "{taken}");
}

#[test]
fn git_clones_every_spelling_with_depth_and_sees_new_commits() {
    let mut modules = ModuleFixture::new();
    let repository = modules.repository("net");
    let first = repository.commit([("main.tf", "# 1")], "v1");
    repository.commit([("main.tf", "# 2")], "v2");

    let mirror = |modules: &ModuleFixture, tag: &str| {
        modules.root("a", [("net", &repository.source(&format!("?ref={tag}")))]);
        modules.base.run(["mirror", "--root", "a", "--to", "mirror"]).expect_code(0);
    };
    mirror(&modules, "v2");

    let server = MirrorServer::start(&modules.base.cx, "mirror");
    server.configure(&mut modules.base.cx);
    modules.requests();
    let cx = &modules.base.cx;
    let host = modules.server.host();
    let run = |arguments: &[&str]| cx.run_program(Path::new("git"), arguments);

    for (dir, url, protocol) in [
        ("0", format!("http://{host}/net.git"), "protocol.version=0"),
        ("1", format!("https://{host}/net"), "protocol.version=2"),
        ("2", format!("ssh://git@{host}/net.git/"), "protocol.version=2"),
    ] {
        run(&["-c", protocol, "clone", "--depth=1", "--branch=v2", &url, dir]).expect_code(0);
        assert_eq!(cx.read(&format!("{dir}/main.tf")), "# 2");
        assert_eq!(git(&cx.work_dir().join(dir), &["rev-list", "--count", "HEAD"]), "1");
        run(&["-C", dir, "-c", protocol, "fetch", "origin", &first]).expect_code(0);
    }

    let served = format!("{}git/{host}/net", server.url);
    let push = run(&["-C", "1", "push", &served, "HEAD:refs/heads/new"]).expect_code(128);
    assert!(push.stderr.contains("allows only fetching"), "{push}");

    let unknown = run(&["clone", &format!("https://{host}/other")]).expect_code(128);
    assert!(unknown.stderr.contains("not in this mirror"), "{unknown}");
    assert_eq!(modules.requests(), [""; 0]);

    let third = repository.commit([("main.tf", "# 3")], "v3");
    modules.base.cx.env_remove("GIT_CONFIG_GLOBAL");
    mirror(&modules, "v3");
    let clone = modules.base.cx.work_dir().join("1");
    git(&clone, &["fetch", &served, "v3"]);
    assert_eq!(git(&clone, &["rev-parse", "FETCH_HEAD"]), third);
}

#[test]
fn archives_are_served_under_their_original_urls() {
    let modules = ModuleFixture::new();
    let origin = &modules.server;
    let package = zip(&[archive_file("sub/main.tf", ""), archive_file("other/x.tf", "")]);
    origin.route("/a.zip", Reply::body(package.clone()));
    let location = origin.url("/a.zip//sub");
    origin.route("/latest", Reply::status(200).header("X-Terraform-Get", &location));
    modules.root("a", [("a", &location), ("b", &origin.url("/latest"))]);
    modules.base.run(["mirror", "--root", "a", "--to", "mirror"]).expect_code(0);

    let server = MirrorServer::start(&modules.base.cx, "mirror");
    let host = format!("Host: {}", origin.host());
    let get = |target: &str| server.send(&format!("GET {target}"), &[&host]);

    assert_eq!(get("/a.zip").body, package);
    assert_eq!(get(&origin.url("/a.zip")).body, package);
    assert_eq!(server.get("a.zip").status(), 404);

    let redirect = get("/latest?terraform-get=1");
    let (url, rest) = redirect.header("x-terraform-get").unwrap().split_once(".bin").unwrap();
    // The directory that a redirection names is the whole package, as in the tools.
    assert_eq!(rest, "?archive=zip");
    let packed = ::zip::ZipArchive::new(Cursor::new(get(&format!("{url}.bin")).body)).unwrap();
    assert_eq!((packed.len(), packed.index_for_name("main.tf")), (1, Some(0)));
}

#[test]
fn foreign_host_reads_only_its_own_archives_from_a_private_server() {
    let modules = ModuleFixture::new();
    let origin = &modules.server;
    origin.route("/a.zip", Reply::body(zip(&[archive_file("main.tf", "")])));
    origin.route("/latest", Reply::status(200).header("X-Terraform-Get", &origin.url("/a.zip")));
    modules.root("a", [("a", &origin.url("/latest"))]);
    modules.base.run(["mirror", "--root", "a", "--to", "mirror"]).expect_code(0);

    // Test servers have only loopback names, so give the stored archive another origin.
    let source = "http://files.example/latest";
    let old = Sha256Digest::compute(origin.url("/latest").as_bytes()).to_string();
    let new = Sha256Digest::compute(source.as_bytes()).to_string();
    let cx = &modules.base.cx;
    let catalog = cx.read(&format!("mirror/catalogs/archives/{old}.json"));
    let catalog = catalog.replace(&old, &new).replace(&origin.url("/latest"), source);
    cx.write(&format!("mirror/catalogs/archives/{new}.json"), catalog);
    let dir = cx.work_dir().join("mirror/archives");
    fs::rename(dir.join(old), dir.join(new)).unwrap();

    let command = cx.command(["serve", "mirror", "--upstream", "localhost:1"]);
    let server = MirrorServer::from_command(command);
    let get = |target: &str, host: &str| {
        server.send(&format!("GET {target}"), &[&format!("Host: {host}")])
    };

    let redirect = get("/latest?terraform-get=1", "files.example");
    let location = redirect.header("x-terraform-get").unwrap();
    assert_eq!(get(location, "files.example").status(), 200);
    assert_eq!(get(location, "rebound.example").status(), 403);
    assert_eq!(get("/metrics", "files.example").status(), 403);

    // With tokens, naming the archive's host does not replace one.
    cx.write("tokens", format!("{TOKEN}\n"));
    let mut command = cx.command(["serve", "mirror", "--upstream", "localhost:1"]);
    command.args(["--token-file", "tokens", "--open-public-packages"]);
    let server = MirrorServer::from_command(command);

    let host = "Host: files.example";
    let token = format!("Authorization: Bearer {TOKEN}");
    for target in ["/latest?terraform-get=1", location] {
        let request = format!("GET {target}");
        assert_eq!(server.send(&request, &[host]).status(), 401, "{target}");
        assert!(server.send(&request, &[host, &token]).status() < 300, "{target}");
    }
}
