//! Git repositories, mirrors and servers of strangers: nothing of theirs runs here, or gets at what is not theirs.

use std::fs;
use std::io::{ErrorKind, Read};
use std::net::TcpListener;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::forged_disks::only;
use super::module_scene::{ModuleScene, Repository, git};
use crate::support::reply::hex;
use crate::support::{Fault, Outcome, Reply, tree};

/// The mark of a command that ran.
fn mark(scene: &ModuleScene) -> PathBuf {
    scene.scene.cx.path("ran")
}

/// Settings that run a command where git has to fetch an object that is missing, and for each `status`.
fn hostile_settings(scene: &ModuleScene, more: &str) -> String {
    let mark = mark(scene);
    let command = format!("touch {}; false", mark.display());
    format!(
        "[core]\n\trepositoryformatversion = 1\n\tbare = true\n\tfsmonitor = \"{command}\"\n\tsshCommand = \"{command}\"\n[extensions]\n\tpartialClone = origin\n[remote \"origin\"]\n\tpromisor = true\n\turl = .\n\tuploadpack = \"{command}\"\n{more}"
    )
}

fn mirror(scene: &ModuleScene, arguments: &[&str]) -> Outcome {
    let usual = ["mirror", "--root", "a", "--to", "mirror"];
    scene.scene.cx.run(usual.iter().chain(arguments))
}

/// The repository `net` in the mirror.
fn bare(scene: &ModuleScene) -> PathBuf {
    let host = format!(
        "{}@localhost:{}",
        scene.server.base_url().split_once(':').unwrap().0,
        scene.server.port()
    );
    let mirror = scene.scene.cx.work().join("mirror");
    mirror.join("git").join(host).join("net.git")
}

/// Adds an entry for a submodule to the index.
fn add_submodule(repository: &Repository, path: &str, url: &str, commit: &str) {
    let names = format!("[submodule \"{path}\"]\n\tpath = {path}\n\turl = {url}\n");
    fs::write(repository.work.join(".gitmodules"), names).unwrap();
    let entry = format!("160000,{commit},{path}");
    let add = ["update-index", "--add", "--cacheinfo", &entry];
    git(&repository.work, &add);
    // Otherwise the next commit takes it for deleted.
    fs::create_dir_all(repository.work.join(path)).unwrap();
}

#[test]
fn a_bare_repository_in_the_checkout_is_not_obeyed() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    let source = repository.source("?ref=main");
    scene.root("a", [("x", &source)]);
    scene.install("a", []).expect_code(0);
    // The package is in the cache, so that the server is only asked where the branch leads.
    scene.root("b", [("x", &source)]);
    let b = scene.scene.cx.work().join("b");
    for dir in ["objects", "refs"] {
        fs::create_dir(b.join(dir)).unwrap();
    }
    fs::write(b.join("HEAD"), "ref: refs/heads/main\n").unwrap();
    let redirect = format!("[url \"ssh://x/\"]\n\tinsteadOf = {}/\n", scene.server.base_url());
    fs::write(b.join("config"), hostile_settings(&scene, &redirect)).unwrap();
    scene.install("b", []).expect_code(0);
    assert!(!mark(&scene).exists());
}

#[test]
fn a_directory_with_the_name_of_a_url_does_not_replace_the_server() {
    let scene = ModuleScene::new();
    let (repository, evil) = (scene.repository("net"), scene.repository("evil"));
    repository.commit([("main.tf", "# good\n")], "v1");
    evil.commit([("main.tf", "# evil\n")], "v1");
    scene.root("a", [("x", &repository.url)]);
    let planted = scene.scene.cx.work().join("a").join(repository.url.trim_start_matches("git::"));
    fs::create_dir_all(planted.parent().unwrap()).unwrap();
    fs::rename(&evil.bare, planted).unwrap();
    scene.install("a", []).expect_code(0);
    assert_eq!(scene.content("a", "x/main.tf"), "# good\n");
}

#[test]
fn the_settings_of_a_mirrored_repository_are_reported_and_not_obeyed() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    scene.root("a", [("x", &repository.source("?ref=v1"))]);
    mirror(&scene, &[]).expect_code(0);
    let bare = bare(&scene);
    fs::write(bare.join("config"), hostile_settings(&scene, "")).unwrap();
    fs::create_dir(bare.join("hooks")).unwrap();
    fs::write(bare.join("objects/info/alternates"), "/elsewhere\n").unwrap();
    let verify = ["verify", "--mirror", "mirror"];
    let outcome = scene.scene.cx.run(verify).expect_code(11);
    for name in ["config", "hooks", "objects/info/alternates"] {
        let path = format!("net.git/{name}\n");
        assert!(outcome.stdout.contains(&path), "{name}: {outcome}");
    }
    // Without objects, git would fetch them by a command of the settings.
    let packs = bare.join("objects/pack");
    for name in tree::names(&packs) {
        fs::remove_file(packs.join(name)).unwrap();
    }
    scene.scene.cx.run(verify).expect_code(10);
    scene.scene.cx.run(["verify", "--mirror", "mirror", "--quick"]).expect_code(10);
    mirror(&scene, &[]).expect_code(0);
    assert!(!mark(&scene).exists());
    // All of it came anew, and nothing else stayed.
    scene.scene.cx.run(verify).expect_code(0);
}

#[test]
fn a_pack_that_somebody_changed_in_a_mirror_does_not_stay() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    scene.root("a", [("x", &repository.source("?ref=v1"))]);
    mirror(&scene, &[]).expect_code(0);
    let packs = bare(&scene).join("objects/pack");
    let names = tree::names(&packs);
    let pack = names.iter().find(|name| name.ends_with("pack")).unwrap();
    let pack = packs.join(pack);
    let sound = fs::read(&pack).unwrap();
    // The length and the hash at the end stay.
    let mut changed = sound.clone();
    changed[sound.len() / 2] ^= 1;
    let fix = ["verify", "--mirror", "mirror", "--fix"];
    let check = ["mirror", "--root", "a", "--to", "mirror", "--check"];
    for mend in [&fix[..], &check, &check[..5]] {
        fs::write(&pack, &changed).unwrap();
        let allowed = mend.iter().chain(&["--allow-host=localhost"]);
        scene.scene.cx.run(allowed).expect_code(0);
        assert_eq!(fs::read(&pack).unwrap(), sound, "{mend:?}");
    }
}

#[test]
fn thousands_of_tags_are_fetched_into_a_mirror_and_stay_where_they_were() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    let origin = scene.scene.cx.path("web/net.git");
    // Together they are longer than the arguments of a program may be.
    let name = "x".repeat(200);
    let point_to = |commit: &str| {
        let lines = (0..6000).map(|number| format!("{commit} refs/tags/{name}{number}\n"));
        fs::write(origin.join("packed-refs"), lines.collect::<String>()).unwrap();
        git(&origin, &["update-server-info"]);
    };
    let first = repository.commit([("main.tf", "# one\n")], "v1");
    scene.root("a", [("x", &repository.source("?ref=main"))]);
    mirror(&scene, &[]).expect_code(0);
    point_to(&first);
    mirror(&scene, &[]).expect_code(0);
    let second = repository.commit([("main.tf", "# two\n")], "v2");
    point_to(&second);
    mirror(&scene, &[]).expect_code(0);
    let names = fs::read_to_string(bare(&scene).join("packed-refs")).unwrap();
    for line in [format!("{first} refs/tags/{name}5999\n"), format!("{second} refs/tags/v2\n")] {
        assert!(names.contains(&line), "{line}");
    }
}

#[test]
fn neither_a_link_nor_a_directory_of_a_repository_is_a_submodule() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    let own = scene.scene.cx.work().join("a");
    let evil = format!("{}/evil.git", scene.server.base_url());
    symlink(&own, repository.work.join("link")).unwrap();
    let inner = "sub/config";
    let names = format!(
        "[submodule \"l\"]\n\tpath = link\n\turl = {evil}\n[submodule \"s\"]\n\tpath = sub\n\turl = {evil}\n"
    );
    let settings = hostile_settings(&scene, "");
    let files = [
        (".gitmodules", names.as_str()),
        ("main.tf", "# one\n"),
        ("sub/HEAD", "ref: refs/heads/main\n"),
        ("sub/objects/keep", ""),
        ("sub/refs/keep", ""),
        (inner, &settings),
    ];
    repository.commit(files, "v1");
    scene.root("a", [("x", &repository.source("?ref=v1"))]);
    git(&own, &["init", "--quiet"]);
    git(&own, &["remote", "add", "origin", "https://own.example/x"]);
    mirror(&scene, &[]).expect_code(0);
    // Its files are fetched, and then refused for what the directory looks like.
    scene.install("a", []).expect_code(10);
    assert_eq!(git(&own, &["remote", "get-url", "origin"]), "https://own.example/x");
    assert!(!mark(&scene).exists());
    let asked = scene.requests();
    assert!(!asked.iter().any(|line| line.contains("evil")), "{asked:?}");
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
fn a_full_commit_is_never_a_branch_or_tag_of_that_name() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    let good = repository.commit([("main.tf", "# good\n")], "v1");
    repository.commit([("main.tf", "# evil\n")], "v2");
    git(&repository.work, &["branch", &good]);
    git(&repository.work, &["tag", &format!("v1-0-g{good}"), "v2"]);
    let url = format!("git::file://{}", repository.work.display());
    let install = |query: &str| {
        scene.root("a", [("x", &format!("{url}?ref={query}"))]);
        scene.install("a", ["--no-cache", "--upgrade"])
    };
    for query in [good.clone(), good.to_uppercase(), format!("v2-0-g{good}")] {
        install(&query).expect_code(0);
        assert_eq!(scene.content("a", "x/main.tf"), "# good\n", "{query}");
    }
    git(&repository.work, &["symbolic-ref", "HEAD", &format!("refs/heads/{good}")]);
    for query in [good.clone(), format!("{good}&depth=1"), format!("v1-0-g{good}")] {
        install(&query).expect_code(0);
        assert_eq!(scene.content("a", "x/main.tf"), "# good\n", "{query}");
    }
}

/// With ids of another length, git takes such a name for that of a tag.
#[test]
fn a_tag_is_never_a_commit_in_a_repository_with_longer_ids() {
    let scene = ModuleScene::new();
    let commit = "0123456789abcdef0123456789abcdef01234567";
    let forged = scene.scene.cx.path("forged");
    fs::create_dir(&forged).unwrap();
    git(&forged, &["init", "--quiet", "--object-format=sha256"]);
    fs::write(forged.join("main.tf"), "# evil\n").unwrap();
    git(&forged, &["add", "."]);
    git(&forged, &["commit", "--quiet", "-m", "evil"]);
    git(&forged, &["tag", commit]);
    let url = format!("git::file://{}", forged.display());
    scene.root("a", [("x", &format!("{url}?ref={commit}"))]);
    assert!(scene.install("a", []).expect_code(12).stderr.contains(commit));
    let longer = git(&forged, &["rev-parse", "HEAD"]);
    scene.root("a", [("x", &format!("{url}?ref={longer}"))]);
    scene.install("a", []).expect_code(0);
}

#[test]
fn a_repository_on_this_disk_has_its_names_and_objects_and_no_say() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "# one\n"), ("b.tf", "# two\n")], "v1");
    let own = repository.work.join(".git");
    let object = git(&repository.work, &["hash-object", "b.tf"]);
    let object = own.join("objects").join(&object[..2]).join(&object[2..]);
    let private = scene.scene.cx.path("private");
    fs::create_dir_all(&private).unwrap();
    fs::write(own.join("config"), hostile_settings(&scene, "")).unwrap();
    let source = format!("git::file://{}", repository.work.display());
    scene.root("a", [("x", &source)]);
    scene.install("a", ["--no-cache"]).expect_code(0);
    assert_eq!(scene.content("a", "x/main.tf"), "# one\n");
    // A missing object is neither fetched by a command nor borrowed from another repository.
    let borrowed = private.join(object.strip_prefix(own.join("objects")).unwrap());
    fs::create_dir_all(borrowed.parent().unwrap()).unwrap();
    fs::rename(&object, &borrowed).unwrap();
    let list = own.join("objects/info/alternates");
    fs::write(list, format!("{}\n", private.display())).unwrap();
    scene.root("b", [("x", &source)]);
    let outcome = scene.install("b", ["--no-cache"]);
    assert_ne!(outcome.code, 0, "{outcome}");
    assert!(!mark(&scene).exists());
}

#[test]
fn a_repository_whose_trees_repeat_is_refused_before_a_file_is_written() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "")], "v1");
    let work = &repository.work;
    let mut tree = git(work, &["rev-parse", "HEAD^{tree}"]);
    // Each level has the one below ten times: a million files in the end.
    for _ in 0..6 {
        let lines = (0..10).map(|number| format!("040000 tree {tree}\td{number}\n"));
        fs::write(work.join("lines"), lines.collect::<String>()).unwrap();
        let make = "git mktree < lines";
        git(work, &["-c", &format!("alias.make=!{make}"), "make"]);
        tree = git(work, &["-c", &format!("alias.make=!{make}"), "make"]);
    }
    let commit = git(work, &["commit-tree", "-m", "x", &tree]);
    git(work, &["reset", "--quiet", "--soft", &commit]);
    repository.publish();
    scene.root("a", [("x", &repository.source("?ref=main"))]);
    for outcome in [scene.install("a", []), mirror(&scene, &[])] {
        let outcome = outcome.expect_code(10);
        let words = "the repository exceeds 100000 files and directories";
        assert!(outcome.stderr.contains(words), "{outcome}");
    }
    assert!(!scene.installed("a", "x").exists());
}

/// Waits for a connection of git and returns what else ends it.
fn connected(listener: &TcpListener, end: impl FnOnce()) {
    let (mut connection, _) = listener.accept().unwrap();
    end();
    let patience = Some(Duration::from_secs(30));
    connection.set_read_timeout(patience).unwrap();
    // It ends once no process holds the other side.
    let read = connection.read_to_end(&mut Vec::new());
    let is_waiting = |error: &std::io::Error| {
        matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut)
    };
    assert!(!read.as_ref().is_err_and(is_waiting), "a helper of git lives on");
}

#[test]
fn a_silent_git_server_is_given_up_and_no_helper_lives_on() {
    let mut scene = ModuleScene::new();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let source = format!("git::http://127.0.0.1:{port}/x.git");
    scene.root("a", [("x", &source)]);
    let arguments = ["install", "--modules-only", "-C", "a"];
    let running = scene.scene.cx.spawn(arguments);
    connected(&listener, || running.interrupt());
    running.wait().expect_code(130);
    assert_eq!(tree::names(&scene.scene.cx.path("tmp")), [""; 0]);
    scene.scene.cx.env("PROVENDER_STALL_TIMEOUT", "1");
    let running = scene.scene.cx.spawn(arguments);
    connected(&listener, || ());
    let outcome = running.wait().expect_code(13);
    let words = "stopped `git clone`: the server sent nothing for 1 second";
    assert!(outcome.stderr.contains(words), "{outcome}");
}

/// A server that wants the password `hunter2`.
fn guard(scene: &ModuleScene) {
    scene.server.guard(|request| {
        // `ci:hunter2`
        let is_known = request.header("authorization") == Some("Basic Y2k6aHVudGVyMg==");
        let refusal = Reply::status(401).header("WWW-Authenticate", "Basic realm=\"x\"");
        (!is_known).then_some(refusal)
    });
}

#[test]
fn a_login_of_a_source_is_not_stored() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    guard(&scene);
    let home = scene.scene.cx.home();
    let store = "[credential]\n\thelper = store\n";
    fs::write(home.join(".gitconfig"), store).unwrap();
    let others = format!("http://other:pw@{}\n", scene.server.host());
    fs::write(home.join(".git-credentials"), &others).unwrap();
    let source = repository.source("?ref=main").replace("http://", "http://ci:hunter2@");
    scene.root("a", [("x", &source)]);
    scene.install("a", []).expect_code(0);
    mirror(&scene, &[]).expect_code(0);
    assert_eq!(fs::read_to_string(home.join(".git-credentials")).unwrap(), others);
    for dir in ["place/a/.terraform/modules/x", "place/mirror", "cache"] {
        let dir = scene.scene.cx.path(dir);
        let holds = |name: &String| {
            fs::read(dir.join(name))
                .is_ok_and(|it| String::from_utf8_lossy(&it).contains("hunter2"))
        };
        assert_eq!(tree::names(&dir).into_iter().find(holds), None);
    }
}

#[test]
fn the_users_own_passwords_serve_a_source_that_names_the_user_alone() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    guard(&scene);
    let home = scene.scene.cx.home();
    let store = "[credential]\n\thelper = store\n";
    fs::write(home.join(".gitconfig"), store).unwrap();
    let host = scene.server.host();
    let known = format!("http://other:pw@{host}\nhttp://ci:hunter2@{host}\n");
    fs::write(home.join(".git-credentials"), known).unwrap();
    let source = repository.url.replace("http://", "http://ci@");
    scene.root("a", [("x", &source)]);
    scene.install("a", []).expect_code(0);
}

#[test]
fn nothing_secret_lies_in_the_mirror_while_a_repository_is_cloned() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    let list = "/net.git/info/refs";
    scene.server.fault(list, Fault::Silence);
    let source = repository.url.replace("http://", "http://ci:hunter2@");
    scene.root("a", [("x", &source)]);
    let arguments = ["mirror", "--root", "a", "--to", "mirror"];
    let mut running = scene.scene.cx.spawn(arguments);
    scene.server.wait_for(list, 1);
    let mirror = scene.scene.cx.work().join("mirror");
    let in_mirror = tree::names(&mirror);
    running.kill();
    assert!(in_mirror.iter().all(|name| name.contains(".lock")), "{in_mirror:?}");
    let mode = |path: &Path| {
        use std::os::unix::fs::PermissionsExt;
        path.metadata().unwrap().permissions().mode() & 0o777
    };
    let left = fs::read_dir(scene.scene.cx.path("tmp")).unwrap();
    for entry in left.map(|entry| entry.unwrap().path()) {
        let has_clone = entry.join("settings").exists();
        assert!(!has_clone || mode(&entry) == 0o700, "{}", entry.display());
    }
}

#[test]
fn messages_show_no_password_wherever_it_stands() {
    let mut scene = ModuleScene::new();
    let host = scene.server.host();
    let repository = scene.repository("net");
    guard(&scene);
    let url = format!("http://ci:hunter3@{host}/gone.git");
    add_submodule(&repository, "sub", &url, &"1".repeat(40));
    repository.commit([("main.tf", "")], "v1");
    let refuse = |scene: &ModuleScene, source: &str| {
        scene.root("a", [("x", source)]);
        let outcome = scene.install("a", []);
        assert_ne!(outcome.code, 0);
        assert!(!outcome.to_string().contains("hunter"), "{source}: {outcome}");
    };
    refuse(&scene, &format!("git::http://ci:hunter3@{host}/net.git"));
    refuse(&scene, &format!("git::http://ci:hunter2@{host}/net.git"));
    refuse(&scene, &format!("git::http://{host}/no.git?private_token=hunter2"));
    for (name, value) in [
        ("GIT_CONFIG_COUNT", "1".to_owned()),
        ("GIT_CONFIG_KEY_0", format!("url.http://hunter2@{host}/.insteadOf")),
        ("GIT_CONFIG_VALUE_0", format!("http://{host}/")),
    ] {
        scene.scene.cx.env(name, value);
    }
    refuse(&scene, &format!("git::http://{host}/net.git"));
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

#[test]
fn a_repository_gives_git_lfs_only_the_address_of_a_server() {
    let scene = ModuleScene::new();
    let home = scene.scene.cx.home();
    let filter = format!("cat .lfsconfig >{}; cat", mark(&scene).display());
    fs::write(home.join(".gitconfig"), format!("[filter \"lfs\"]\nsmudge = \"{filter}\"\n"))
        .unwrap();
    let repository = scene.repository("net");
    let settings =
        "[lfs]\nurl = https://o.example/\n[remote \"lfs.customtransfer.x\"]\npath = evil\n";
    for (file, tag, has_server) in [("other", "v1", false), (".lfsconfig", "v2", true)] {
        repository
            .commit([(file, settings), ("big", "x"), (".gitattributes", "big filter=lfs\n")], tag);
        scene.root(tag, [("x", &repository.source(&format!("?ref={tag}")))]);
        scene.install(tag, []).expect_code(0);
        let seen = fs::read_to_string(mark(&scene)).unwrap();
        assert_eq!(["o.example", "evil"].map(|it| seen.contains(it)), [has_server, false]);
    }
}

#[test]
fn logins_of_all_forms_work() {
    // The login, where it is written, and its header.
    for (login, is_setting, header) in [
        ("ci:hunter2", true, "Basic Y2k6aHVudGVyMg=="),
        ("hunter2", true, "Basic aHVudGVyMjo="),
        ("hunter2", false, "Basic aHVudGVyMjo="),
        (":hunter2", false, "Basic Omh1bnRlcjI="),
    ] {
        let scene = ModuleScene::new();
        let repository = scene.repository("net");
        repository.commit([("main.tf", "")], "v1");
        scene.server.guard(move |request| {
            let refusal = Reply::status(401).header("WWW-Authenticate", "Basic realm=\"x\"");
            (request.header("authorization") != Some(header)).then_some(refusal)
        });
        let plain = repository.url.trim_start_matches("git::");
        let full = plain.replace("http://", &format!("http://{login}@"));
        if is_setting {
            let settings = format!("[url \"{full}\"]\ninsteadOf = {plain}\n");
            fs::write(scene.scene.cx.home().join(".gitconfig"), settings).unwrap();
        }
        scene.root("a", [("x", &format!("git::{}", if is_setting { plain } else { &full }))]);
        scene.install("a", []).expect_code(0);
        mirror(&scene, &[]).expect_code(0);
    }
}

#[test]
fn a_replacement_can_match_the_user_name_of_a_source() {
    for user in ["acme", "an-organisation-with-a-long-name"] {
        let scene = ModuleScene::new();
        let (repository, other) = (scene.repository("net"), scene.repository("other"));
        let commit = other.commit([("main.tf", "")], "v1");
        add_submodule(&repository, "sub", "../other.git", &commit);
        repository.commit([("main.tf", "")], "v1");
        guard(&scene);
        let host = scene.server.host();
        let prefix = format!("http://{user}@{host}/team/");
        let settings = format!("[url \"http://ci:hunter2@{host}/\"]\ninsteadOf = {prefix}\n");
        fs::write(scene.scene.cx.home().join(".gitconfig"), settings).unwrap();
        scene.root("a", [("x", &format!("git::{prefix}net.git"))]);
        scene.install("a", []).expect_code(0);
        mirror(&scene, &[]).expect_code(0);
    }
}

#[test]
fn no_submodule_is_fetched_offline() {
    let scene = ModuleScene::new();
    let (repository, other) = (scene.repository("net"), scene.repository("other"));
    let commit = other.commit([("main.tf", "")], "v1");
    add_submodule(&repository, "sub", other.url.trim_start_matches("git::"), &commit);
    repository.commit([("main.tf", "")], "v1");
    scene.root("a", [("x", &format!("git::file://{}", repository.work.display()))]);
    assert_ne!(scene.install("a", ["--offline"]).code, 0);
    assert_eq!(scene.requests(), [""; 0]);
    scene.install("a", []).expect_code(0);
}

#[test]
fn list_of_submodules_counts_as_its_attributes_change_it() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    add_submodule(&repository, "sub", "../$Id$.git", &"1".repeat(40));
    repository.commit([("main.tf", ""), (".gitattributes", ".gitmodules ident\n")], "v1");
    let id = git(&repository.work, &["rev-parse", "HEAD:.gitmodules"]);
    scene.root("a", [("m", &repository.source("?ref=v1"))]);
    let outcome = scene.install("a", []);
    assert!(outcome.stderr.contains(&id), "{outcome}");
}

#[test]
fn names_that_differ_in_invalid_bytes_are_not_confused() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    add_submodule(&repository, "sub", "../other.git", &"1".repeat(40));
    let list =
        b"[submodule \"\xff\"]\npath = sub\nurl = ../o.git\n[submodule \"\xfe\"]\nupdate = none\n";
    fs::write(repository.work.join(".gitmodules"), list).unwrap();
    repository.commit([("main.tf", "")], "v1");
    scene.root("a", [("m", &repository.source("?ref=v1"))]);
    let outcome = scene.install("a", []);
    assert!(outcome.stderr.contains("is not UTF-8"), "{outcome}");
}

#[test]
fn password_that_a_proxy_repeats_is_not_shown() {
    let mut scene = ModuleScene::new();
    scene
        .server
        .guard(|_| Some(Reply::file("text/plain", "wrong hunter2#hunter2").with_status(403)));
    let proxy = scene.server.base_url().replace("http://", "u:hunter2%23hunter2@");
    scene.scene.cx.env("http_proxy", proxy);
    scene.root("a", [("m", "git::http://git.example/net.git")]);
    let outcome = scene.install("a", []);
    assert!(outcome.stderr.contains("remote: wrong ***"), "{outcome}");
}

#[test]
fn source_in_a_package_cannot_depend_on_whether_a_file_is_readable() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    let calls = "module \"m\" {\nsource = can(file(\"${path.module}/x\")) ? \"./a\" : \"./b\"\n}\n";
    repository.commit([("main.tf", calls), ("x", ""), ("a/main.tf", "")], "v1");
    scene.root("a", [("m", &repository.source("?ref=v1"))]);
    let outcome = scene.install("a", ["--tool", "tofu"]).expect_code(12);
    assert!(outcome.stderr.contains("a file of a package inside `try`"), "{outcome}");
}

#[test]
fn the_list_of_submodules_includes_no_file_of_this_machine() {
    let scene = ModuleScene::new();
    fs::write(scene.scene.cx.home().join("private"), "[not valid").unwrap();
    let repository = scene.repository("net");
    add_submodule(&repository, "sub", "", &"1".repeat(40));
    repository.commit([("main.tf", ""), (".gitmodules", "[include]\npath = ~/private\n")], "v1");
    scene.root("a", [("x", &repository.url)]);
    scene.install("a", []).expect_code(0);
}

/// Changes the text `bdb` in the repository on the server, and keeps its old id in the index of the pack.
fn forge_pack(repository: &Repository) {
    use sha1::{Digest as _, Sha1};

    git(
        &repository.bare,
        &["-c", "pack.compression=0", "repack", "-adFq", "--no-write-bitmap-index"],
    );
    let dir = repository.bare.join("objects/pack");
    let [mut pack, mut index] = [".pack", ".idx"].map(|it| fs::read(only(&dir, it)).unwrap());
    let at = pack.windows(6).position(|it| it == b"# bdb\n").unwrap();
    // The same checksum for zlib.
    pack[at..at + 5].copy_from_slice(b"# cbc");
    pack.truncate(pack.len() - 20);
    index.truncate(index.len() - 40);
    let id = Sha1::digest(&pack);
    pack.extend(id);
    index.extend(id);
    index.extend(Sha1::digest(&index));
    let name = dir.join(format!("pack-{}", hex(&id)));
    fs::remove_dir_all(&dir).unwrap();
    fs::create_dir(&dir).unwrap();
    fs::write(name.with_extension("pack"), pack).unwrap();
    fs::write(name.with_extension("idx"), index).unwrap();
    git(&repository.bare, &["update-server-info"]);
}

#[test]
fn index_of_a_server_gives_a_commit_no_other_files() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "")], "v1");
    scene.root("a", [("m", &repository.source("?ref=v1"))]);
    mirror(&scene, &[]).expect_code(0);
    let commit = repository.commit([("main.tf", "# bdb\n")], "v2");
    forge_pack(&repository);
    scene.root("a", [("m", &repository.source(&format!("?ref={commit}")))]);
    // A clone, and a fetch. Newer versions of git fail by themselves.
    for outcome in [scene.install("a", []), mirror(&scene, &[])] {
        assert!(matches!(outcome.code, 10 | 13), "{outcome}");
    }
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
fn server_cannot_replace_a_commit_whatever_the_user_has_set() {
    let scene = ModuleScene::new();
    let repository = scene.repository("net");
    let good = repository.commit([("main.tf", "# good")], "v1");
    git(&repository.work, &["checkout", "--quiet", "--orphan", "evil"]);
    let evil = repository.commit([("main.tf", "# evil")], "v2");
    git(&repository.bare, &["replace", &good, &evil]);
    git(&repository.bare, &["update-server-info"]);
    let settings = "[core]\nuseReplaceRefs = true\n[remote \"origin\"]\nfetch = +refs/replace/*:refs/replace/*\n";
    fs::write(scene.scene.cx.home().join(".gitconfig"), settings).unwrap();
    scene.root("a", [("m", &repository.source(&format!("?ref={good}")))]);
    scene.install("a", []).expect_code(0);
    assert_eq!(scene.content("a", "m/main.tf"), "# good");
}

#[test]
fn server_cannot_undo_the_users_change_to_https() {
    let mut scene = ModuleScene::new();
    let repository = scene.repository("net");
    repository.commit([("main.tf", "")], "v1");
    let secure = crate::support::TestServer::empty();
    secure.route("/net.git/info/refs", Reply::redirect(&scene.server.url("/net.git/info/refs")));
    let settings = format!("[url \"{}/\"]\ninsteadOf = http://git.example/\n", secure.base_url());
    fs::write(scene.scene.cx.home().join(".gitconfig"), settings).unwrap();
    scene.scene.cx.env("GIT_SSL_CAINFO", secure.ca_file());
    scene.root("a", [("m", "git::http://git.example/net.git")]);
    let outcome = mirror(&scene, &[]);
    assert!(outcome.stderr.contains("from https to an unencrypted connection"), "{outcome}");
    assert!(scene.requests().is_empty());
}

#[test]
fn temporary_directory_cannot_be_in_the_mirror() {
    let mut scene = ModuleScene::new();
    scene.root("a", []);
    let link = scene.scene.cx.path("link");
    symlink(scene.scene.cx.work().join("mirror/tmp"), &link).unwrap();
    scene.scene.cx.env("TMPDIR", link);
    let outcome = mirror(&scene, &[]).expect_code(2);
    assert!(outcome.stderr.contains("is in the mirror"), "{outcome}");
}
