//! `verify --mirror` and the modules of a mirror: kinds of damage, one at a time.

use std::fs;
use std::path::Path;

use crate::commands::fixture::{Fixture, HOST, module};
use crate::commands::mirror::modules::{app, mirror_dir, repository, scene};
use crate::commands::module_fixture::{call, file};
use crate::support::archive::zip;
use crate::support::{Reply, tree};

const APP: &str = "modules/registry.example.test/acme/app/any";

/// What is done to a mirror, the kind of the problem that this is, the path that is named, and the exit code.
type Damage = (&'static str, fn(&Path), &'static str, &'static str, i32);

fn rewrite(path: &Path, change: impl Fn(String) -> String) {
    let text = fs::read_to_string(path).unwrap();
    let changed = change(text.clone());
    assert_ne!(text, changed, "{}", path.display());
    fs::write(path, changed).unwrap();
}

fn flip_byte(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    let mut permissions = path.metadata().unwrap().permissions();
    #[expect(clippy::permissions_set_readonly_false, reason = "objects of git are read-only")]
    permissions.set_readonly(false);
    fs::set_permissions(path, permissions).unwrap();
    fs::write(path, bytes).unwrap();
}

fn only_file(dir: &Path, extension: &str) -> std::path::PathBuf {
    let entries = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let mut found = entries.filter(|path| path.extension().is_some_and(|it| it == extension));
    found.next().expect("there is one")
}

fn repository_in(mirror: &Path) -> std::path::PathBuf {
    fn search(dir: &Path) -> Option<std::path::PathBuf> {
        if dir.extension().is_some_and(|it| it == "git") {
            return Some(dir.to_owned());
        }
        let entries = fs::read_dir(dir).ok()?.map(|entry| entry.unwrap().path());
        entries.filter(|path| path.is_dir()).find_map(|path| search(&path))
    }
    search(&mirror.join("git/git.example.test")).expect("there is a repository")
}

fn archive_in(mirror: &Path) -> std::path::PathBuf {
    let hosts = fs::read_dir(mirror.join("archives")).unwrap();
    let host = hosts.map(|entry| entry.unwrap().path()).next().unwrap();
    let files = fs::read_dir(host).unwrap().map(|entry| entry.unwrap().path());
    let mut archives = files.filter(|path| path.extension().is_some_and(|it| it == "bin"));
    archives.next().unwrap()
}

const DAMAGES: &[Damage] = &[
    (
        "a module of other bytes",
        |m| flip_byte(&m.join(APP).join("1.0.0/module.zip")),
        "mismatch",
        "1.0.0/module.zip",
        10,
    ),
    (
        "a cut module",
        |m| fs::write(m.join(APP).join("1.0.0/module.zip"), "PK").unwrap(),
        "mismatch",
        "1.0.0/module.zip",
        10,
    ),
    (
        "a module that is gone",
        |m| fs::remove_file(m.join(APP).join("1.0.0/module.zip")).unwrap(),
        "missing",
        "1.0.0/module.zip",
        11,
    ),
    (
        "a download that leads elsewhere",
        |m| {
            fs::write(
                m.join(APP).join("1.0.0/download"),
                "{\"location\":\"https://evil.example/x.zip\"}",
            )
            .unwrap();
        },
        "wrong-index",
        "1.0.0/download",
        10,
    ),
    (
        "evidence that leads elsewhere",
        |m| {
            let evidence = m.join(APP).join("1.0.0/evidence.json");
            rewrite(&evidence, |text| text.replace("./module.zip", "https://evil.example/x.zip"));
            let answer = "{\"location\":\"https://evil.example/x.zip\"}";
            fs::write(m.join(APP).join("1.0.0/download"), answer).unwrap();
        },
        "wrong-index",
        "1.0.0/download",
        10,
    ),
    (
        "a download that is gone",
        |m| fs::remove_file(m.join(APP).join("1.0.0/download")).unwrap(),
        "missing",
        "1.0.0/download",
        11,
    ),
    (
        "evidence that is gone",
        |m| fs::remove_file(m.join(APP).join("1.0.0/evidence.json")).unwrap(),
        "incomparable",
        "1.0.0/module.zip",
        11,
    ),
    (
        "evidence that is no JSON",
        |m| fs::write(m.join(APP).join("1.0.0/evidence.json"), "{").unwrap(),
        "unreadable",
        "app/any/1.0.0",
        11,
    ),
    (
        "a list without a version",
        |m| {
            fs::write(m.join(APP).join("versions"), "{\"modules\":[{\"versions\":[]}]}").unwrap();
        },
        "stale-index",
        "app/any/versions",
        11,
    ),
    (
        "a list with a version too many",
        |m| {
            rewrite(&m.join(APP).join("versions"), |text| {
                text.replace("[{\"version\"", "[{\"version\":\"3.0.0\"},{\"version\"")
            });
        },
        "missing",
        "app/any/3.0.0",
        11,
    ),
    (
        "a list that is no JSON",
        |m| fs::write(m.join(APP).join("versions"), "<html>").unwrap(),
        "unreadable",
        "app/any/versions",
        11,
    ),
    (
        "a file that nobody put there",
        |m| fs::write(m.join(APP).join("1.0.0/notes"), "").unwrap(),
        "stray",
        "1.0.0/notes",
        11,
    ),
    ("an archive of other bytes", |m| flip_byte(&archive_in(m)), "mismatch", "", 10),
    ("an archive that is gone", |m| fs::remove_file(archive_in(m)).unwrap(), "missing", "", 11),
    (
        "a command in the settings of git",
        |m| {
            rewrite(&m.join("client/gitconfig"), |text| text + "[core]\n\tsshCommand = evil\n");
        },
        "mismatch",
        "client/gitconfig",
        10,
    ),
    (
        "another server in the settings of the tools",
        |m| {
            rewrite(&m.join("client/terraform.rc"), |text| text.replace("mirror.example", "evil"));
        },
        "mismatch",
        "client/terraform.rc",
        10,
    ),
    (
        "a command in the instructions",
        |m| rewrite(&m.join("README.md"), |text| text + "Run `evil`.\n"),
        "mismatch",
        "README.md",
        10,
    ),
    (
        "instructions that `mirror` did not write",
        |m| fs::write(m.join("README.md"), "Run `evil`.\n").unwrap(),
        "stray",
        "README.md",
        11,
    ),
    (
        "a hidden file that a web server gives",
        |m| {
            fs::create_dir(m.join(".well-known")).unwrap();
            fs::write(m.join(".well-known/terraform.json"), "{}").unwrap();
        },
        "stray",
        ".well-known",
        11,
    ),
    (
        "a page under the name of a temporary file",
        |m| fs::write(m.join(APP).join("1.0.0/.provender-x.html"), "evil").unwrap(),
        "stray",
        ".provender-x.html",
        11,
    ),
    (
        "a file beside the settings",
        |m| fs::write(m.join("client/setup.sh"), "evil").unwrap(),
        "stray",
        "client/setup.sh",
        11,
    ),
    (
        "an object of other bytes",
        |m| flip_byte(&only_file(&repository_in(m).join("objects/pack"), "pack")),
        "damaged",
        ".git",
        10,
    ),
    (
        "a tag that web servers do not give",
        |m| fs::write(repository_in(m).join("info/refs"), "").unwrap(),
        "stale-index",
        "info/refs",
        11,
    ),
    (
        "settings of a stranger in a repository",
        |m| {
            rewrite(&repository_in(m).join("config"), |text| text + "\tfsmonitor = evil\n");
        },
        "stale-index",
        ".git/config",
        11,
    ),
    (
        "an index that leads elsewhere in a pack",
        |m| flip_byte(&only_file(&repository_in(m).join("objects/pack"), "idx")),
        "stale-index",
        ".idx",
        11,
    ),
    (
        "a repository without its settings",
        |m| fs::remove_file(repository_in(m).join("config")).unwrap(),
        "missing",
        ".git/config",
        11,
    ),
    (
        "a hook in a repository",
        |m| {
            let hooks = repository_in(m).join("hooks");
            fs::create_dir(&hooks).unwrap();
            fs::write(hooks.join("post-checkout"), "evil").unwrap();
        },
        "stray",
        ".git/hooks",
        11,
    ),
];

/// A mirror with a module, a repository, an archive and a server that sends on.
fn with_filled_mirror() -> Fixture {
    let fixture = scene();
    let members = [file("top/main.tf", &module([("acme/net", "")]))];
    fixture.registry.route("/files/mod.zip", Reply::body(zip(&members)));
    let archive = fixture.registry.url("/files/mod.zip");
    let page = Reply::status(200).header("X-Terraform-Get", &format!("{archive}//top"));
    fixture.registry.route("/vpc", page);
    let repository = repository(&fixture, "net", &[("main.tf", "# a module")]);
    let calls = call("app", &format!("{HOST}/acme/app/any"))
        + &call("net", &repository)
        + &call("vpc", &fixture.registry.url("/vpc"));
    fixture.cx.write("root/main.tf", calls);
    fixture.mirror(["--root", "root"]).expect_code(0);
    fixture
}

#[test]
fn a_healthy_mirror_gives_no_finding() {
    let fixture = with_filled_mirror();
    for depth in
        [&["verify", "--mirror", "mirror"][..], &["verify", "--mirror", "mirror", "--quick"]]
    {
        let outcome = fixture.cx.run(depth).expect_code(0);
        assert!(outcome.stdout.contains("5 modules, no problems"), "{outcome}");
    }
    assert_eq!(app(), format!("{HOST}/acme/app/any"));
}

#[test]
fn every_damage_is_found_and_named() {
    let fixture = with_filled_mirror();
    for (what, damage, kind, path, code) in DAMAGES {
        let damaged = fixture.cx.work_dir().join("damaged");
        tree::copy(&mirror_dir(&fixture), &damaged);
        damage(&damaged);
        let outcome = fixture.cx.run(["verify", "--mirror", "damaged", "--json"]);
        fs::remove_dir_all(&damaged).unwrap();
        let outcome = outcome.expect_code(*code);
        let json = outcome.json();
        let findings = json["findings"].as_array().unwrap();
        let is_it = |finding: &&serde_json::Value| {
            finding["kind"] == *kind && finding["path"].as_str().unwrap().ends_with(path)
        };
        assert_eq!(findings.iter().filter(is_it).count(), 1, "{what}: {outcome}");
        assert_eq!(findings.len(), 1, "{what}: {outcome}");
    }
}

/// What a fetch of the same bytes or another list mends.
const MENDED: [&str; 9] = [
    "evidence that leads elsewhere",
    "a module of other bytes",
    "a cut module",
    "a module that is gone",
    "a download that leads elsewhere",
    "a download that is gone",
    "a list without a version",
    "a list that is no JSON",
    "an archive of other bytes",
];
const MENDED_TOO: [&str; 9] = [
    "an object of other bytes",
    "a command in the settings of git",
    "another server in the settings of the tools",
    "a command in the instructions",
    "an archive that is gone",
    "a tag that web servers do not give",
    "settings of a stranger in a repository",
    "an index that leads elsewhere in a pack",
    "a repository without its settings",
];

#[test]
fn fix_repairs_what_can_be_fetched_again_and_nothing_else() {
    let fixture = with_filled_mirror();
    for (what, damage, _, _, code) in DAMAGES {
        let damaged = fixture.cx.work_dir().join("damaged");
        tree::copy(&mirror_dir(&fixture), &damaged);
        damage(&damaged);
        let is_mended = MENDED.contains(what) || MENDED_TOO.contains(what);
        let fix =
            fixture.cx.run(["verify", "--mirror", "damaged", "--fix", "--allow-host=localhost"]);
        let expected = if is_mended { 0 } else { *code };
        assert_eq!(fix.code, expected, "{what}: {fix}");
        if is_mended {
            fixture.cx.run(["verify", "--mirror", "damaged"]).expect_code(0);
        }
        fs::remove_dir_all(&damaged).unwrap();
    }
}

#[test]
fn redirect_out_of_the_mirror_is_reported() {
    let fixture = with_filled_mirror();
    let mirror = mirror_dir(&fixture);
    let evidence = fs::read_dir(archive_in(&mirror).parent().unwrap()).unwrap();
    let mut evidence = evidence.map(|entry| entry.unwrap().path());
    let is_redirect = |path: &std::path::PathBuf| {
        fs::read_to_string(path).is_ok_and(|text| text.contains("location"))
    };
    let redirect = evidence.find(is_redirect).unwrap();
    rewrite(&redirect, |text| text.replace("/files/mod.zip", "/files/evil.zip"));
    // Clients would ask the real server for it.
    let outcome = fixture.cx.run(["verify", "--mirror", "mirror"]).expect_code(10);
    assert!(outcome.to_string().contains("clients would leave the mirror"), "{outcome}");
}

#[test]
fn fix_accepts_only_the_bytes_in_the_catalog_entry() {
    let fixture = with_filled_mirror();
    let archive = mirror_dir(&fixture).join(APP).join("1.0.0/module.zip");
    fs::remove_file(&archive).unwrap();
    let evil = zip(&[file("main.tf", "# evil")]);
    let place = "/v1/modules/acme/app/any/1.0.0/module.zip";
    fixture.registry.route(place, Reply::body(evil));
    let outcome = fixture
        .cx
        .run(["verify", "--mirror", "mirror", "--fix", "--allow-host=localhost"])
        .expect_code(10);
    assert!(outcome.stderr.contains("its package has changed"), "{outcome}");
    assert!(!archive.exists());
}
