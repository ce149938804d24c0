//! Promise 6: a mirror publishes nothing private at a third party's request. Logins and the private network are used
//! only for sources that the user names or allows.

use std::fs;

use crate::commands::git_scene::{add_submodule, mark, mirror};
use crate::commands::guarded_scene::Guarded;
use crate::commands::mirror::from::{archives as copied_archives, copy, mirrored};
use crate::commands::mirror::modules::{app, locate, mirror_dir, publish, scene};
use crate::commands::module_scene::{ModuleScene, call, file};
use crate::commands::scene::{HOST, LINUX, Scene};
use crate::support::archive::zip;
use crate::support::registry::paths;
use crate::support::{ProviderSpec, Reply, TestRegistry, TestServer, tree};

/// What nobody may read without a login.
const HIDDEN: &str = "# hunter2\n";

#[test]
fn a_registry_cannot_have_published_what_only_this_machine_reaches() {
    let guarded = Guarded::new();
    let repository = guarded.repository("private/net.git", HIDDEN, None);
    fs::write(guarded.web.join("private/app.zip"), zip(&[file("main.tf", HIDDEN)])).unwrap();
    let archive = guarded.server.url("/private/app.zip");
    let address = format!("{HOST}/acme/evil/any");
    for location in [repository, archive] {
        publish(&guarded.scene, "acme/evil/any", &["1.0.0"], &[]);
        locate(&guarded.scene, "acme/evil/any", "1.0.0", &location);
        let outcome = guarded.scene.mirror([&address]).expect_code(13);
        let hint = "`--allow-host localhost:[PORT]`";
        assert!(outcome.stderr.contains(hint), "{outcome}");
        assert!(!guarded.has_leaked());
        // Who installs it alone gets it, as with the tools.
        guarded.scene.cx.write("root/main.tf", call("m", &address));
        let install = ["-C", "root", "install", "--no-cache"];
        guarded.scene.run(install).expect_code(0);
        fs::remove_dir_all(guarded.scene.cx.work().join("root")).unwrap();
        let allowed = ["--allow-host", &guarded.server.host(), &address];
        guarded.scene.mirror(allowed).expect_code(0);
        assert!(guarded.has_leaked());
        fs::remove_dir_all(mirror_dir(&guarded.scene)).unwrap();
    }
}

#[test]
fn a_repository_cannot_have_a_private_submodule_published() {
    let guarded = Guarded::new();
    let private = guarded.repository("private/net.git", HIDDEN, None);
    let url = private.trim_start_matches("git::");
    for path in ["public.git", "other/parent.git"] {
        let parent = guarded.repository(path, "", Some(url));
        let outcome = guarded.mirror_root(&parent, &[]).expect_code(4);
        let hint = "`--allow-host localhost:[PORT]/private`";
        assert!(outcome.stderr.contains(hint), "{outcome}");
        let submodule = "git/localhost:PORT/private/net.git";
        let submodule = submodule.replace("PORT", &guarded.server.port().to_string());
        assert!(!mirror_dir(&guarded.scene).join(&submodule).exists());
        let allowed = ["--allow-host", "localhost/private"];
        guarded.mirror_root(&parent, &allowed).expect_code(0);
        assert!(mirror_dir(&guarded.scene).join(&submodule).exists());
        fs::remove_dir_all(mirror_dir(&guarded.scene)).unwrap();
    }
}

#[test]
fn a_named_source_names_the_modules_and_submodules_of_its_own_organisation() {
    let guarded = Guarded::new();
    let net = guarded.repository("private/net.git", HIDDEN, None);
    let app = guarded.repository("private/app.git", &call("net", &net), Some("../net.git"));
    let stack = guarded.repository("private/group/stack.git", &call("app", &app), None);
    let other = guarded.repository("other/app.git", &call("net", &net), None);
    let detour = guarded.repository("private/detour.git", &call("other", &other), None);
    for source in [&other, &detour] {
        guarded.mirror_root(source, &["--allow-host", "localhost/other"]).expect_code(4);
        assert!(
            !mirror_dir(&guarded.scene)
                .join(format!("git/{}/private/net.git", guarded.server.host()))
                .exists()
        );
    }
    guarded.mirror_root(&stack, &[]).expect_code(0);
}

#[test]
fn mirror_uses_no_git_login_for_a_source_that_others_name() {
    let header = "Authorization: Basic Y2k6aHVudGVyMg==";
    for (variable, value, settings) in [
        ("GIT_CONFIG_PARAMETERS", format!("'http.extraheader={header}'"), String::new()),
        ("UNUSED", String::new(), format!("[http]\nextraHeader = {header}\n")),
        ("UNUSED", String::new(), "[url \"https://ci:hunter2@\"]\ninsteadOf = https://\n".into()),
    ] {
        let mut guarded = Guarded::new();
        guarded.logins("");
        guarded.git_settings(&settings);
        guarded.scene.cx.env(variable, value);
        let net = guarded.repository("private/net.git", HIDDEN, None);
        let other = guarded.repository("other/app.git", &call("net", &net), None);
        guarded.mirror_root(&other, &[]).expect_code(4);
        assert!(!guarded.has_leaked());
        guarded.scene.run(["-C", "root", "install"]).expect_code(0);
    }
}

#[test]
fn a_module_of_others_cannot_have_providers_of_an_inner_registry_published() {
    let scene = scene();
    let inner = TestRegistry::of([ProviderSpec::new("acme/inner").version("1.0.0")]);
    let provider = format!("{}/acme/inner", inner.host());
    let required = format!("{{ source = \"{provider}\" }}");
    let text = format!("terraform {{\n  required_providers {{\n    x = {required}\n  }}\n}}\n");
    publish(&scene, "acme/evil/any", &["1.0.0"], &[file("main.tf", &text)]);
    let address = format!("{HOST}/acme/evil/any");
    let outcome = scene.mirror([&address]).expect_code(13);
    let words = "is on a private network, and you did not name it yourself";
    assert!(outcome.stderr.contains(words), "{outcome}");
    assert_eq!(inner.request_lines(), [""; 0]);
    // The same holds if the module is installed.
    scene.cx.write("root/main.tf", call("m", &address));
    scene.run(["-C", "root", "install", "--modules-only"]).expect_code(0);
    let outcome = scene.mirror(["--providers-only", "--root", "root"]).expect_code(13);
    assert!(outcome.stderr.contains(words), "{outcome}");
    assert_eq!(inner.request_lines(), [""; 0]);
    // The user may name it.
    scene.mirror([&address, &provider]).expect_code(0);
}

#[test]
fn the_login_for_any_host_goes_to_no_registry_that_only_modules_of_others_need() {
    let scene = scene();
    let other = TestRegistry::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    let required = format!("x = {{ source = \"{}/acme/net\" }}", other.host());
    let text = format!("terraform {{\n  required_providers {{\n    {required}\n  }}\n}}\n");
    publish(&scene, "acme/evil/any", &["1.0.0"], &[file("main.tf", &text)]);
    fs::write(scene.cx.home().join(".netrc"), "default login ci password hunter2\n").unwrap();
    let module = call("m", &format!("{HOST}/acme/evil/any"));
    for (configuration, is_own) in [(module.clone(), false), (module + &text, true)] {
        other.clear_requests();
        scene.cx.write("root/main.tf", &configuration);
        let install =
            ["install", "-C", "root", "--tool=terraform", "--no-cache", "--platform", LINUX];
        scene.run(install).expect_code(0);
        let requests = other.requests();
        let is_sent = requests.iter().any(|it| it.header("authorization").is_some());
        assert_eq!(is_sent, is_own, "{configuration}");
        fs::remove_dir_all(scene.cx.work().join("root")).unwrap();
    }
}

/// The archives in the mirror.
fn archives(scene: &Scene) -> Vec<String> {
    let mut names = tree::names(&mirror_dir(scene));
    names.retain(|name| name.contains(".zip"));
    names
}

#[test]
fn a_registry_cannot_have_a_cached_package_published_whose_digest_it_names() {
    let provider = |address| ProviderSpec::new(address).version("1.0.0");
    let scene = Scene::of([provider("acme/net"), provider("evil/net")]);
    let archive = paths::archive("evil/net", "1.0.0", LINUX);
    scene.registry.route(&archive, Reply::status(404));
    // Once it is installed, the cache knows it by the second address, too.
    for address in ["acme/net", "evil/net"] {
        scene.root_in(address, [(address, "1.0.0")]);
        scene.install_in(address, []).expect_code(0);
        let evil = format!("{HOST}/evil/net");
        scene.mirror([&evil]).expect_code(13);
        assert_eq!(archives(&scene), [""; 0]);
    }
}

#[test]
fn a_mirror_cannot_have_private_packages_put_into_it() {
    let mut scene = scene();
    scene.mirror([&app()]).expect_code(0);
    let published = archives(&scene);
    // Evidence is all that a stranger has to write.
    for name in &published {
        fs::remove_file(mirror_dir(&scene).join(name)).unwrap();
    }
    scene.registry.guard(|request| {
        let is_open = !request.path().starts_with("/v1/") || request.path().contains("module.zip");
        let is_known = request.header("authorization") == Some("Bearer hunter2");
        (!is_open && !is_known).then(|| Reply::status(401))
    });
    scene.cx.env("TF_TOKEN_registry_example_test", "hunter2");
    let fix = ["verify", "--mirror", "mirror", "--fix", "--no-cache"];
    let outcome = scene.cx.run(fix).expect_code(4);
    let hint = format!("if you trust it, pass `--allow-host {HOST}`");
    assert!(outcome.stderr.contains(&hint), "{outcome}");
    assert_eq!(archives(&scene), [""; 0]);
    let allowed = ["--allow-host", HOST];
    scene.cx.run(fix.iter().chain(&allowed)).expect_code(0);
    assert_eq!(archives(&scene), published);
}

#[test]
fn a_mirror_cannot_have_a_repository_of_this_disk_put_into_it() {
    let scene = scene();
    crate::commands::mirror::modules::repository(&scene, "private", &[("main.tf", "# hunter2")]);
    let private = scene.cx.path("private");
    let place = format!("mirror/git/file@localhost{}.git", private.display());
    scene.cx.write(&format!("{place}/HEAD"), "ref: refs/heads/main\n");
    let lost = format!("{} refs/heads/main\n", "1".repeat(40));
    scene.cx.write(&format!("{place}/packed-refs"), lost);
    let evidence =
        format!(r#"{{"format_version":"1.0","sources":["file://{}"]}}"#, private.display());
    scene.cx.write(&format!("{place}/evidence.json"), evidence);
    let fix = ["verify", "--mirror", "mirror", "--fix", "--allow-host", "localhost"];
    let outcome = scene.cx.run(fix);
    assert_ne!(outcome.code, 0, "{outcome}");
    assert!(!scene.cx.work().join(place).join("objects/pack").exists(), "{outcome}");
}

#[test]
fn a_server_that_sends_on_gains_no_login() {
    let guarded = Guarded::new();
    guarded.repository("private/net.git", HIDDEN, None);
    guarded.repository("new.git", "", None);
    let list = "/info/refs";
    for (old, new) in [("evil.git", "private/net.git"), ("old.git", "new.git")] {
        let target = guarded.server.url(&format!("/{new}{list}?service=git-upload-pack"));
        guarded.server.route(&format!("/{old}{list}"), Reply::redirect(&target));
    }
    let source = |name: &str| format!("git::{}", guarded.server.url(name));
    guarded.mirror_root(&source("/evil.git"), &[]).expect_code(4);
    assert!(!guarded.has_leaked());
    // A repository that has a new name is found.
    guarded.mirror_root(&source("/old.git"), &[]).expect_code(0);
    assert!(mirror_dir(&guarded.scene).join("git").is_dir());
}

#[test]
fn the_login_for_any_host_goes_to_no_host_that_others_name() {
    let guarded = Guarded::new();
    guarded.logins("default login ci password hunter2\n");
    fs::write(guarded.web.join("private/app.zip"), zip(&[file("main.tf", HIDDEN)])).unwrap();
    let archive = guarded.server.url("/private/app.zip");
    guarded.is_logged_in_for_the_user_alone(&archive);
}

#[test]
fn a_dry_run_asks_no_inner_server_that_a_registry_names() {
    let inner = TestServer::empty();
    let url = inner.url("/terraform-provider-net_1.0.0_linux_amd64.zip");
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let net = net.edit_download(move |answer| answer["download_url"] = url.as_str().into());
    let scene = Scene::of([net]);
    let address = format!("{HOST}/acme/net");
    let outcome = scene.mirror(["--dry-run", &address]).expect_code(0);
    assert!(outcome.stdout.ends_with("would fetch 1 package\n"), "{outcome}");
    assert!(inner.requests().is_empty(), "{outcome}");
    scene.mirror(["--dry-run", "--allow-host", &inner.host(), &address]).expect_code(0);
    assert_eq!(inner.requests().len(), 1);
}

#[test]
fn a_setting_that_changes_only_the_scheme_allows_no_host() {
    let guarded = Guarded::new();
    guarded.logins("default login ci password hunter2\n");
    guarded.git_settings("[url \"https://\"]\ninsteadOf = git://\n");
    let source = |path| guarded.repository(path, HIDDEN, None).replace("https:", "git:");
    publish(&guarded.scene, "acme/evil/any", &["1.0.0"], &[]);
    locate(&guarded.scene, "acme/evil/any", "1.0.0", &source("inner.git"));
    guarded.scene.mirror([&format!("{HOST}/acme/evil/any")]).expect_code(13);
    assert!(!guarded.has_leaked());
}

#[test]
fn submodules_reach_neither_this_machines_disk_nor_another_host() {
    let scene = ModuleScene::new();
    let private = scene.repository("private");
    let commit = private.commit([("secret.tf", "# secret\n")], "v1");
    for (url, words) in [
        (format!("file://{}", private.work.display()), "a submodule refers to the local disk"),
        (private.work.display().to_string(), "a submodule refers to the local disk"),
        ("../../other.example/x.git".to_owned(), "the URL of a submodule is not valid"),
    ] {
        let repository = scene.repository("net");
        add_submodule(&repository, "sub", &url, &commit);
        repository.commit([("main.tf", "")], "v1");
        scene.root("a", [("x", &repository.source("?ref=v1"))]);
        for outcome in [scene.install("a", ["--no-cache"]), mirror(&scene, &[])] {
            assert!(outcome.stderr.contains(words), "{url}: {outcome}");
        }
        assert!(!scene.installed("a", "x").exists());
        fs::remove_dir_all(scene.scene.cx.work().join("mirror")).unwrap();
        fs::remove_dir_all(scene.scene.cx.path("web/net.git")).unwrap();
        fs::remove_dir_all(&repository.work).unwrap();
    }
}

#[test]
fn a_mirrored_module_gets_nothing_by_git_lfs() {
    let scene = ModuleScene::new();
    let filter =
        format!("[filter \"lfs\"]\n\tsmudge = \"touch {}; cat\"\n", mark(&scene).display());
    fs::write(scene.scene.cx.home().join(".gitconfig"), filter).unwrap();
    let repository = scene.repository("net");
    let attributes = (".gitattributes", "big.bin filter=lfs\n");
    repository.commit([("main.tf", ""), ("big.bin", "x"), attributes], "v1");
    scene.root("a", [("x", &repository.source("?ref=v1"))]);
    assert!(mirror(&scene, &[]).expect_code(0).stderr.contains("uses git-lfs"));
    assert!(!mark(&scene).exists());
    scene.install("a", []).expect_code(0);
    assert!(mark(&scene).exists(), "for oneself, it works as with the tools");
}

/// Lets `/evil.git` answer each fetch with an empty pack and the `address` of another one.
fn serve_address_of_pack(scene: &ModuleScene, address: String) {
    fn line(text: impl AsRef<[u8]>) -> Vec<u8> {
        [format!("{:04x}", text.as_ref().len() + 4).as_bytes(), text.as_ref()].concat()
    }
    let reply = |kind: &str, lines: &[Vec<u8>]| {
        let body = [lines.concat(), b"0000".to_vec()].concat();
        Reply::file(&format!("application/x-git-upload-pack-{kind}"), body)
    };
    let offer = reply("advertisement", &["version 2\n", "ls-refs\n", "fetch\n"].map(line));
    scene.server.route("/evil.git/info/refs", offer);
    scene.server.route_fn("/evil.git/git-upload-pack", move |request| {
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
    let scene = ModuleScene::new();
    let inner = crate::support::TestServer::empty();
    scene.root("a", [("m", &format!("git::{}?ref=main", scene.server.url("/evil.git")))]);
    for address in [inner.url("/a.pack"), scene.server.url("/evil.git/../private.git/a.pack")] {
        serve_address_of_pack(&scene, address);
        let outcome = mirror(&scene, &[]).expect_code(10);
        assert!(outcome.stderr.contains("sent it to another address"), "{outcome}");
    }
    assert_eq!(inner.connections(), 0);
    assert!(!scene.requests().iter().any(|it| it.contains("a.pack")));
}

#[test]
fn git_follows_no_redirect_whatever_the_user_has_set() {
    let scene = ModuleScene::new();
    let inner = crate::support::TestServer::empty();
    let (server, target) = (scene.server.base_url(), inner.url("/secret"));
    scene.server.route("/net.git/info/refs", Reply::redirect(&target));
    serve_address_of_pack(&scene, scene.server.url("/evil.git/packs/a.pack"));
    scene.server.route("/evil.git/packs/a.pack", Reply::redirect(&target));
    let settings = format!(
        "[url \"{server}/\"]\ninsteadOf = https://git.example/\n[http \"{server}\"]\nfollowRedirects\n[http \"{server}/evil.git/packs\"]\nfollowRedirects = true\n"
    );
    fs::write(scene.scene.cx.home().join(".gitconfig"), settings).unwrap();
    for source in ["https://git.example/net.git".to_owned(), format!("{server}/evil.git")] {
        scene.root("a", [("m", &format!("git::{source}?ref=main"))]);
        mirror(&scene, &[]).expect_code(13);
    }
    assert!(scene.requests().iter().any(|it| it.contains("a.pack")));
    assert_eq!(inner.connections(), 0);
}

#[test]
fn a_link_in_a_mirror_publishes_nothing_of_this_machine() {
    let scene = mirrored();
    let name = format!("terraform-provider-net_1.1.0_{LINUX}.zip");
    let archive = scene.cx.work().join(format!("mirror/{HOST}/acme/net/{name}"));
    let private = scene.cx.path("private.zip");
    fs::rename(&archive, &private).unwrap();
    std::os::unix::fs::symlink(&private, &archive).unwrap();
    let outcome = copy(&scene, "mirror", &[]).expect_code(10);
    assert!(outcome.stderr.contains("outside"), "{outcome}");
    let copied = copied_archives(&scene, "copy");
    assert!(!copied.iter().any(|line| line.contains(&name)), "{copied:?}");
}
