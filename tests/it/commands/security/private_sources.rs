//! Promise 6: a mirror publishes nothing private at a third party's request. Logins and the private network are used
//! only for sources that the user names or allows.

use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::git::{
    LFS_POINTER, add_submodule, marker_file, mirror_root_a,
};
use provender_test_support::fixtures::module_mirror::{
    locate, mirror_dir, publish_module_files, registry_with_app_module, repository_catalog,
};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::private_server::PrivateServerFixture;
use provender_test_support::fixtures::provider_mirror::{
    archive_digests, mirror_from, with_source_mirror,
};
use provender_test_support::listing::list;
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::{ProviderSpec, Reply, TestRegistry, TestServer, exit_code, tree};

/// File content that must not be readable without a login.
const HIDDEN: &str = "# hunter2\n";

#[test]
fn registry_cannot_get_private_urls_published() {
    let guarded = PrivateServerFixture::new();
    let repository = guarded.repository("private/net.git", HIDDEN, None);
    fs::write(guarded.web.join("private/app.zip"), zip(&[archive_file("main.tf", HIDDEN)]))
        .unwrap();
    let archive = guarded.server.url("/private/app.zip");
    let address = format!("{HOST}/acme/evil/any");

    for location in [repository, archive] {
        publish_module_files(&guarded.base, "acme/evil/any", &["1.0.0"], &[]);
        locate(&guarded.base, "acme/evil/any", "1.0.0", &location);
        let outcome = guarded.base.mirror([&address]).expect_code(exit_code::REMOTE);
        let hint = "`--allow-host localhost:[PORT]`";
        assert!(outcome.stderr.contains(hint), "{outcome}");
        assert!(!guarded.has_leaked());

        // `install` publishes nothing, so it fetches the module, as the tools do.
        guarded.base.cx.write("root/main.tf", call("m", &address));
        let install = ["-C", "root", "install", "--no-cache"];
        guarded.base.run(install).expect_code(0);
        fs::remove_dir_all(guarded.base.cx.work_dir().join("root")).unwrap();

        let allowed = ["--allow-host", &guarded.server.host(), &address];
        guarded.base.mirror(allowed).expect_code(0);
        assert!(guarded.has_leaked());
        fs::remove_dir_all(mirror_dir(&guarded.base)).unwrap();
    }
}

#[test]
fn a_repository_cannot_have_a_private_submodule_published() {
    let guarded = PrivateServerFixture::new();
    let private = guarded.repository("private/net.git", HIDDEN, None);
    let url = private.trim_start_matches("git::");

    for path in ["public.git", "other/parent.git"] {
        let parent = guarded.repository(path, "", Some(url));
        let outcome = guarded.mirror_root(&parent, &[]).expect_code(exit_code::AUTHENTICATION);
        let hint = "`--allow-host localhost:[PORT]/private`";
        assert!(outcome.stderr.contains(hint), "{outcome}");
        assert!(repository_catalog(&guarded.base, "/private/net").is_none());

        let allowed = ["--allow-host", "localhost/private"];
        guarded.mirror_root(&parent, &allowed).expect_code(0);
        assert!(repository_catalog(&guarded.base, "/private/net").is_some());
        fs::remove_dir_all(mirror_dir(&guarded.base)).unwrap();
    }
}

#[test]
fn explicit_source_allows_the_modules_and_submodules_of_its_organisation() {
    let guarded = PrivateServerFixture::new();
    let net = guarded.repository("private/net.git", HIDDEN, None);
    let app = guarded.repository("private/app.git", &call("net", &net), Some("../net.git"));
    let stack = guarded.repository("private/group/stack.git", &call("app", &app), None);
    let other = guarded.repository("other/app.git", &call("net", &net), None);
    let detour = guarded.repository("private/detour.git", &call("other", &other), None);

    for source in [&other, &detour] {
        guarded
            .mirror_root(source, &["--allow-host", "localhost/other"])
            .expect_failure(exit_code::AUTHENTICATION, "/private` requires credentials, but only");
        assert!(repository_catalog(&guarded.base, "/private/net").is_none());
    }

    guarded.mirror_root(&stack, &[]).expect_code(0);
}

#[test]
fn pattern_allows_the_logins_of_an_organisation_only_if_it_names_the_namespace() {
    let mut guarded = PrivateServerFixture::new();
    let host = format!("127.0.0.1:{}", guarded.server.port());
    guarded.write_netrc(&format!("machine {host} login ci password hunter2\n"));
    let net = guarded.repository("private/net.git", HIDDEN, None).replace("localhost", "127.0.0.1");

    let fixture = &mut guarded.base;
    let url = fixture.registry.url("/v1/modules/");
    fixture
        .cx
        .config(&format!("host \"{host}\" {{\nservices = {{ \"modules.v1\" = \"{url}\" }}\n}}\n"));
    publish_module_files(
        fixture,
        "private/app/any",
        &["1.0.0"],
        &[archive_file("main.tf", &call("net", &net))],
    );
    list(&fixture.registry, "modules", &["private/app/any"]);

    fixture
        .mirror([&format!("{host}/*/*/*")])
        .expect_failure(exit_code::AUTHENTICATION, "/private` requires credentials, but only");
    assert!(repository_catalog(fixture, "/private/net").is_none());

    fixture.mirror([&format!("{host}/private/*/*")]).expect_code(0);
}

#[test]
fn mirror_uses_no_git_login_for_a_source_that_others_name() {
    let header = "Authorization: Basic Y2k6aHVudGVyMg==";
    for (variable, value, settings) in [
        ("GIT_CONFIG_PARAMETERS", format!("'http.extraheader={header}'"), String::new()),
        ("UNUSED", String::new(), format!("[http]\nextraHeader = {header}\n")),
        ("UNUSED", String::new(), "[url \"https://ci:hunter2@\"]\ninsteadOf = https://\n".into()),
    ] {
        let mut guarded = PrivateServerFixture::new();
        guarded.write_netrc("");
        guarded.git_settings(&settings);
        guarded.base.cx.env(variable, value);
        let net = guarded.repository("private/net.git", HIDDEN, None);
        let other = guarded.repository("other/app.git", &call("net", &net), None);

        guarded
            .mirror_root(&other, &[])
            .expect_failure(exit_code::AUTHENTICATION, "/private` requires credentials, but only");
        assert!(!guarded.has_leaked());
        guarded.base.run(["-C", "root", "install"]).expect_code(0);
    }
}

#[test]
fn third_party_module_cannot_get_providers_of_a_private_registry_published() {
    let fixture = registry_with_app_module();
    let inner = TestRegistry::new([ProviderSpec::new("acme/inner").version("1.0.0")]);
    let provider = format!("{}/acme/inner", inner.host());
    let required = format!("{{ source = \"{provider}\" }}");
    let text = format!("terraform {{\n  required_providers {{\n    x = {required}\n  }}\n}}\n");
    publish_module_files(&fixture, "acme/evil/any", &["1.0.0"], &[archive_file("main.tf", &text)]);
    let address = format!("{HOST}/acme/evil/any");

    let outcome = fixture.mirror([&address]).expect_code(exit_code::REMOTE);
    let words = "is on a private network, and you did not name it yourself";
    assert!(outcome.stderr.contains(words), "{outcome}");
    assert_eq!(inner.request_lines(), [""; 0]);

    // The same holds if the module is installed.
    fixture.cx.write("root/main.tf", call("m", &address));
    fixture.run(["-C", "root", "install", "--modules-only"]).expect_code(0);
    let outcome =
        fixture.mirror(["--providers-only", "--root", "root"]).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains(words), "{outcome}");
    assert_eq!(inner.request_lines(), [""; 0]);

    // The provider is mirrored if the user names it.
    fixture.mirror([&address, &provider]).expect_code(0);
}

#[test]
fn default_login_is_not_sent_to_a_registry_that_only_third_party_modules_need() {
    let fixture = registry_with_app_module();
    let other = TestRegistry::new([ProviderSpec::new("acme/net").version("1.0.0")]);
    let required = format!("x = {{ source = \"{}/acme/net\" }}", other.host());
    let text = format!("terraform {{\n  required_providers {{\n    {required}\n  }}\n}}\n");
    publish_module_files(&fixture, "acme/evil/any", &["1.0.0"], &[archive_file("main.tf", &text)]);
    fs::write(fixture.cx.home().join(".netrc"), "default login ci password hunter2\n").unwrap();
    let module = call("m", &format!("{HOST}/acme/evil/any"));

    for (configuration, is_own) in [(module.clone(), false), (module + &text, true)] {
        other.clear_requests();
        fixture.cx.write("root/main.tf", &configuration);
        let install =
            ["install", "-C", "root", "--tool=terraform", "--no-cache", "--platform", LINUX];
        fixture.run(install).expect_code(0);

        let requests = other.requests();
        let is_sent = requests.iter().any(|request| request.header("authorization").is_some());
        assert_eq!(is_sent, is_own, "{configuration}");
        fs::remove_dir_all(fixture.cx.work_dir().join("root")).unwrap();
    }
}

/// The archives in the mirror.
fn archives(fixture: &Fixture) -> Vec<String> {
    let mut names = tree::names(&mirror_dir(fixture));
    names.retain(|name| name.contains(".zip"));
    names
}

#[test]
fn registry_cannot_get_a_cached_package_published_by_its_digest() {
    let provider = |address| ProviderSpec::new(address).version("1.0.0");
    let fixture = Fixture::with_providers([provider("acme/net"), provider("evil/net")]);
    let archive = paths::archive("evil/net", "1.0.0", LINUX);
    fixture.registry.route(&archive, Reply::status(404));

    // After the second install, the cache also knows the package as `evil/net`.
    for address in ["acme/net", "evil/net"] {
        fixture.root_in(address, [(address, "1.0.0")]);
        fixture.install_in(address, []).expect_code(0);
        let evil = format!("{HOST}/evil/net");
        fixture
            .mirror([&evil])
            .expect_failure(exit_code::REMOTE, ".zip` responded with status 404");
        assert_eq!(archives(&fixture), [""; 0]);
    }
}

#[test]
fn redirecting_server_gets_no_login() {
    let guarded = PrivateServerFixture::new();
    guarded.repository("private/net.git", HIDDEN, None);
    guarded.repository("new.git", "", None);
    let list = "/info/refs";
    for (old, new) in [("evil.git", "private/net.git"), ("old.git", "new.git")] {
        let target = guarded.server.url(&format!("/{new}{list}?service=git-upload-pack"));
        guarded.server.route(&format!("/{old}{list}"), Reply::redirect(&target));
    }

    let source = |name: &str| format!("git::{}", guarded.server.url(name));
    guarded
        .mirror_root(&source("/evil.git"), &[])
        .expect_failure(exit_code::AUTHENTICATION, "/private` requires credentials, but only");
    assert!(!guarded.has_leaked());

    // A redirect to a renamed public repository is followed.
    guarded.mirror_root(&source("/old.git"), &[]).expect_code(0);
    assert!(mirror_dir(&guarded.base).join("git").is_dir());
}

#[test]
fn default_login_is_not_sent_to_hosts_that_third_parties_name() {
    let guarded = PrivateServerFixture::new();
    guarded.write_netrc("default login ci password hunter2\n");
    fs::write(guarded.web.join("private/app.zip"), zip(&[archive_file("main.tf", HIDDEN)]))
        .unwrap();
    let archive = guarded.server.url("/private/app.zip");
    guarded.assert_login_is_only_for_the_user(&archive);
}

#[test]
fn dry_run_contacts_no_private_server_that_a_registry_names() {
    let inner = TestServer::empty();
    let url = inner.url("/terraform-provider-net_1.0.0_linux_amd64.zip");
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let net = net.edit_download(move |response| response["download_url"] = url.as_str().into());
    let fixture = Fixture::with_providers([net]);
    let address = format!("{HOST}/acme/net");

    let outcome = fixture.mirror(["--dry-run", &address]).expect_code(0);
    assert!(outcome.stdout.ends_with("would fetch 1 provider package\n"), "{outcome}");
    assert!(inner.requests().is_empty(), "{outcome}");

    fixture.mirror(["--dry-run", "--allow-host", &inner.host(), &address]).expect_code(0);
    assert_eq!(inner.requests().len(), 1);
}

#[test]
fn a_setting_that_changes_only_the_scheme_allows_no_host() {
    let guarded = PrivateServerFixture::new();
    guarded.write_netrc("default login ci password hunter2\n");
    guarded.git_settings("[url \"https://\"]\ninsteadOf = ssh://\n");
    let source = |path| guarded.repository(path, HIDDEN, None).replace("https:", "ssh:");
    publish_module_files(&guarded.base, "acme/evil/any", &["1.0.0"], &[]);
    locate(&guarded.base, "acme/evil/any", "1.0.0", &source("inner.git"));

    guarded
        .base
        .mirror([&format!("{HOST}/acme/evil/any")])
        .expect_failure(exit_code::REMOTE, "is on a private network");
    assert!(!guarded.has_leaked());
}

#[test]
fn submodules_reach_neither_the_local_disk_nor_another_host() {
    let fixture = ModuleFixture::new();
    let private = fixture.repository("private");
    let commit = private.commit([("secret.tf", "# secret\n")], "v1");

    for (url, words) in [
        (format!("file://{}", private.work.display()), "a submodule refers to the local disk"),
        (private.work.display().to_string(), "a submodule refers to the local disk"),
        ("../../other.example/x.git".to_owned(), "the URL of a submodule is not valid"),
    ] {
        let repository = fixture.repository("net");
        add_submodule(&repository, "sub", &url, &commit);
        repository.commit([("main.tf", "")], "v1");
        fixture.root("a", [("x", &repository.source("?ref=v1"))]);

        for outcome in [fixture.install("a", ["--no-cache"]), mirror_root_a(&fixture, &[])] {
            let outcome = outcome.expect_code(exit_code::LOCAL);
            assert!(outcome.stderr.contains(words), "{url}: {outcome}");
        }
        assert!(!fixture.installed("a", "x").exists());

        fs::remove_dir_all(fixture.base.cx.work_dir().join("mirror")).unwrap();
        fs::remove_dir_all(fixture.base.cx.path("web/net.git")).unwrap();
        fs::remove_dir_all(&repository.work).unwrap();
    }
}

#[test]
fn mirror_does_not_run_git_lfs() {
    let mut fixture = ModuleFixture::new();
    let filter = format!(
        "[filter \"lfs\"]\n\tsmudge = \"touch {}; cat\"\n",
        marker_file(&fixture).display()
    );
    fs::write(fixture.base.cx.home().join(".gitconfig"), filter).unwrap();

    let repository = fixture.repository("net");
    let attributes = (".gitattributes", "big.bin filter=lfs\n");
    repository.commit([("main.tf", ""), ("big.bin", LFS_POINTER), attributes], "v1");
    fixture.root("a", [("x", &repository.source("?ref=v1"))]);

    // The second run finds the repository in the mirror.
    for _ in 0..2 {
        mirror_root_a(&fixture, &[]).expect_failure(exit_code::VERIFICATION, "uses git-lfs");
    }
    fixture.base.run(["mirror", "prune", "mirror", "--root", "a", "--dry-run"]).expect_code(0);

    fixture.base.cx.env("GIT_LFS_SKIP_SMUDGE", "1");
    assert!(mirror_root_a(&fixture, &[]).expect_code(0).stderr.contains("uses git-lfs"));
    fixture.base.cx.env_remove("GIT_LFS_SKIP_SMUDGE");
    assert!(!marker_file(&fixture).exists());

    fixture.install("a", []).expect_code(0);
    assert!(marker_file(&fixture).exists(), "for oneself, it works as with the tools");
}

/// Makes `/evil.git` respond to each fetch with an empty pack and the `address` of another pack.
fn serve_address_of_pack(fixture: &ModuleFixture, address: String) {
    fn line(text: impl AsRef<[u8]>) -> Vec<u8> {
        [format!("{:04x}", text.as_ref().len() + 4).as_bytes(), text.as_ref()].concat()
    }

    let reply = |kind: &str, lines: &[Vec<u8>]| {
        let body = [lines.concat(), b"0000".to_vec()].concat();
        Reply::file(&format!("application/x-git-upload-pack-{kind}"), body)
    };

    let offer = reply("advertisement", &["version 2\n", "ls-refs\n", "fetch\n"].map(line));
    fixture.server.route("/evil.git/info/refs", offer);

    fixture.server.route_fn("/evil.git/git-upload-pack", move |request| {
        let id = "1".repeat(40);
        if String::from_utf8_lossy(&request.body).contains("ls-refs") {
            return reply("result", &[line(format!("{id} refs/heads/main\n"))]);
        }

        let empty = b"PACK\0\0\0\x02\0\0\0\0";
        let pack = [&[1], &empty[..], &<sha1::Sha1 as sha1::Digest>::digest(empty)].concat();
        let addresses = [line("packfile-uris\n"), line(format!("{id} {address}\n"))].concat();
        reply("result", &[addresses, b"0001".to_vec(), line("packfile\n"), line(pack)])
    });
}

#[test]
fn a_git_server_cannot_send_git_to_another_address() {
    let fixture = ModuleFixture::new();
    let inner = TestServer::empty();
    fixture.root("a", [("m", &format!("git::{}?ref=main", fixture.server.url("/evil.git")))]);

    for address in [inner.url("/a.pack"), fixture.server.url("/evil.git/../private.git/a.pack")] {
        serve_address_of_pack(&fixture, address);
        let outcome = mirror_root_a(&fixture, &[]).expect_code(exit_code::VERIFICATION);
        assert!(outcome.stderr.contains("sent it to another address"), "{outcome}");
    }

    assert_eq!(inner.connections(), 0);
    assert!(!fixture.requests().iter().any(|request| request.contains("a.pack")));
}

#[test]
fn git_follows_no_redirect_despite_user_settings() {
    let fixture = ModuleFixture::new();
    let inner = TestServer::empty();
    let server = fixture.server.base_url();
    let target = inner.url("/secret");
    fixture.server.route("/net.git/info/refs", Reply::redirect(&target));
    serve_address_of_pack(&fixture, fixture.server.url("/evil.git/packs/a.pack"));
    fixture.server.route("/evil.git/packs/a.pack", Reply::redirect(&target));

    let settings = format!(
        "[url \"{server}/\"]\ninsteadOf = https://git.example/\n[http \"{server}\"]\nfollowRedirects\n[http \"{server}/evil.git/packs\"]\nfollowRedirects = true\n"
    );
    fs::write(fixture.base.cx.home().join(".gitconfig"), settings).unwrap();

    for source in ["https://git.example/net.git".to_owned(), format!("{server}/evil.git")] {
        fixture.root("a", [("m", &format!("git::{source}?ref=main"))]);
        mirror_root_a(&fixture, &[]).expect_code(exit_code::REMOTE);
    }

    assert!(fixture.requests().iter().any(|request| request.contains("a.pack")));
    assert_eq!(inner.connections(), 0);
}

#[test]
fn redirect_loop_of_a_repository_ends() {
    let fixture = ModuleFixture::new();
    let url = fixture.server.url("/acme/net.git");
    let target = format!("{url}/info/refs?service=git-upload-pack");
    fixture.server.route("/acme/net.git/info/refs", Reply::redirect(&target));
    fixture.root("a", [("m", &format!("git::{url}?ref=main"))]);

    let outcome = mirror_root_a(&fixture, &[]).expect_code(exit_code::REMOTE);

    assert!(outcome.stderr.contains("the servers redirect more than 5 times"), "{outcome}");
}

#[test]
fn copy_refuses_symlinks_to_local_files() {
    let fixture = with_source_mirror();
    let name = format!("terraform-provider-net_1.1.0_{LINUX}.zip");
    let archive = fixture.cx.work_dir().join(format!("mirror/{HOST}/acme/net/{name}"));
    let private = fixture.cx.path("private.zip");
    fs::rename(&archive, &private).unwrap();
    std::os::unix::fs::symlink(&private, &archive).unwrap();

    let outcome = mirror_from(&fixture, "mirror", &[]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("symbolic link"), "{outcome}");
    let copied = archive_digests(&fixture, "copy");
    assert!(!copied.iter().any(|line| line.contains(&name)), "{copied:?}");
}
