//! What of this machine may be used for addresses that registries, servers and fetched modules name.

use std::fs;
use std::path::PathBuf;

use super::mirror_modules::{app, commit, git, locate, mirror_dir, publish, scene};
use super::module_scene::{call, file};
use super::scene::{HOST, LINUX, Scene};
use crate::support::archive::zip;
use crate::support::registry::paths;
use crate::support::{Outcome, ProviderSpec, Reply, TestRegistry, TestServer, tree};

/// What nobody may read without a login.
const HIDDEN: &str = "# hunter2\n";

/// A registry, and a server that wants a login for everything below `/private`, which this machine has.
struct Guarded {
    scene: Scene,
    server: TestServer,
    web: PathBuf,
}

impl Guarded {
    fn new() -> Self {
        let mut scene = scene();
        let web = scene.cx.path("web");
        fs::create_dir_all(web.join("private")).unwrap();
        let server = TestServer::builder().directory(&web).start();
        server.guard(|request| {
            let is_open = !request.path().starts_with("/private/");
            let login = request.header("authorization");
            let may_pass = is_open || login.is_some_and(|it| it == "Basic Y2k6aHVudGVyMg==");
            let realm = ("WWW-Authenticate", "Basic realm=\"x\"");
            (!may_pass).then(|| Reply::status(401).header(realm.0, realm.1))
        });
        scene.cx.env("GIT_SSL_CAINFO", server.ca_file());
        let guarded = Self { scene, server, web };
        guarded.logins(&format!("machine {} login ci password hunter2\n", guarded.server.host()));
        guarded
    }

    /// Writes `.netrc`; git looks for names without ports.
    fn logins(&self, text: &str) {
        let for_git = text.replace(&format!(":{}", self.server.port()), "");
        let home = self.scene.cx.home();
        fs::write(home.join(".netrc"), format!("{text}{for_git}")).unwrap();
    }

    fn git_settings(&self, text: &str) {
        fs::write(self.scene.cx.home().join(".gitconfig"), text).unwrap();
    }

    /// Publishes a repository at `path` of the server; its source.
    fn repository(&self, path: &str, content: &str, submodule: Option<&str>) -> String {
        let work = self.scene.cx.path(&path.replace('/', "-"));
        fs::create_dir_all(&work).unwrap();
        fs::write(work.join("main.tf"), content).unwrap();
        git(&work, &["init", "--quiet", "--initial-branch=main"]);
        if let Some(url) = submodule {
            let names = format!("[submodule \"sub\"]\n\tpath = sub\n\turl = {url}\n");
            fs::write(work.join(".gitmodules"), names).unwrap();
            let head = self.scene.cx.path("private-net.git/.git/refs/heads/main");
            let commit = fs::read_to_string(head).unwrap();
            let entry = format!("160000,{},sub", commit.trim());
            git(&work, &["update-index", "--add", "--cacheinfo", &entry]);
            git(&work, &["add", "main.tf", ".gitmodules"]);
            git(&work, &["commit", "--quiet", "-m", "x"]);
        } else {
            commit(&work);
        }
        let bare = self.web.join(path);
        let arguments = ["clone", "--quiet", "--bare", ".", bare.to_str().unwrap()];
        git(&work, &arguments);
        git(&bare, &["update-server-info"]);
        format!("git::{}", self.server.url(&format!("/{path}")))
    }

    fn mirror_root(&self, source: &str, more: &[&str]) -> Outcome {
        self.scene.cx.write("root/main.tf", call("m", source));
        let usual = ["mirror", "--to", "mirror", "--root", "root"];
        self.scene.cx.run(usual.iter().chain(more))
    }

    /// Installs from `location`, which the user names, and then a registry.
    fn is_logged_in_for_the_user_alone(&self, location: &str) {
        publish(&self.scene, "acme/evil/any", &["1.0.0"], &[]);
        locate(&self.scene, "acme/evil/any", "1.0.0", location);
        for source in [location, &format!("{HOST}/acme/evil/any")] {
            self.server.clear_requests();
            self.scene.cx.write("root/main.tf", call("m", source));
            let install = ["-C", "root", "install", "--no-cache"];
            let is_own = source == location;
            let outcome = self.scene.run(install);
            assert_eq!(outcome.code == 0, is_own, "{outcome}");
            let requests = self.server.requests();
            let is_sent = requests.iter().any(|it| it.header("authorization").is_some());
            assert_eq!(is_sent, is_own, "{source}");
            fs::remove_dir_all(self.scene.cx.work().join("root")).unwrap();
        }
    }

    /// Whether the mirror has any file of the private repository.
    fn has_leaked(&self) -> bool {
        let mirror = mirror_dir(&self.scene);
        let names = if mirror.is_dir() { tree::names(&mirror) } else { Vec::new() };
        names.iter().any(|name| name.contains("private") || name.ends_with("module.zip"))
    }
}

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
    super::mirror_modules::repository(&scene, "private", &[("main.tf", "# hunter2")]);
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

/// Publishes `acme/evil/any` with a large file, and sets `filter` up as git-lfs; the module's location.
fn with_large_file(guarded: &Guarded, filter: &str, more_settings: &str) -> String {
    guarded.git_settings(&format!(
        "[filter \"lfs\"]\nsmudge = \"{filter}\"\nrequired = true\n{more_settings}"
    ));
    guarded.scene.cx.write("../large.git/.gitattributes", "big filter=lfs\n");
    guarded.scene.cx.write("../large.git/big", "x");
    let repository = guarded.repository("large.git", "# large\n", None);
    publish(&guarded.scene, "acme/evil/any", &["1.0.0"], &[]);
    locate(&guarded.scene, "acme/evil/any", "1.0.0", &repository);
    repository
}

#[test]
fn git_lfs_gets_all_files_whatever_the_user_skips() {
    let mut guarded = Guarded::new();
    guarded.scene.cx.env("GIT_LFS_SKIP_SMUDGE", "1");
    let filter =
        "cat >/dev/null; echo x $GIT_LFS_SKIP_SMUDGE $(git config lfs.fetchexclude) --skip";
    let repository = with_large_file(&guarded, filter, "[lfs]\nfetchexclude = big\n");
    guarded.scene.cx.write("main.tf", call("m", &repository));
    guarded.scene.run(["install"]).expect_code(0);
    assert_eq!(guarded.scene.cx.read(".terraform/modules/m/big"), "x\n");
}

#[test]
fn git_lfs_does_not_use_the_storage_of_the_users_repositories() {
    let guarded = Guarded::new();
    let filter = "cat >/dev/null; git config lfs.storage";
    let repository = with_large_file(&guarded, filter, "[lfs]\nstorage = /shared\n");
    guarded.scene.cx.write("main.tf", call("m", &repository));
    guarded.scene.run(["install"]).expect_code(0);
    assert_eq!(guarded.scene.cx.read(".terraform/modules/m/big"), "lfs\n");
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
