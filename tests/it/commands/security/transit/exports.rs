//! Disks that were changed on their way to the far side of an air gap: they only add to its mirror, and the run
//! names what they add.

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::commands::fixture::{Fixture, HOST, LINUX, change, copy, only_file};
use crate::commands::mirror::modules::{self as mirror_modules, app, commit, git};
use crate::commands::module_fixture::{call, file};
use crate::support::archive::{zh, zip};
use crate::support::{Outcome, ProviderSpec, Reply};

const OTHER: &str = "other.example.test";

/// Brings the directory `disk` to the far side.
fn import_disk(fixture: &Fixture, more: &[&str]) -> Outcome {
    let usual = ["--offline", "mirror", "--from", "disk", "--to", "far"];
    fixture.cx.run(usual.iter().chain(more))
}

/// A far side with the module `app` and a disk with the same.
fn air_gapped_side_with_module() -> Fixture {
    let fixture = mirror_modules::scene();
    let usual = ["mirror", "--to", "disk", "--no-dependencies", "--platform", LINUX];
    fixture.cx.run(usual.iter().chain(&[app().as_str()])).expect_code(0);
    import_disk(&fixture, &[]).expect_code(0);
    fixture
}

/// A root module that calls an archive, and a disk with it.
fn disk_with_archive(fixture: &Fixture) {
    let package = zip(&[file("main.tf", "")]);
    fixture.registry.route("/files/mod.zip", Reply::body(package));
    fixture.cx.write("root/main.tf", call("m", &fixture.registry.url("/files/mod.zip")));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
}

fn deny(fixture: &Fixture, dir: &str, versions: &[&str]) {
    let note = r#"{"format_version":"1.0","kind":"denied","reason":"evil"}"#;
    for version in versions {
        fixture.cx.write(&format!("{dir}/withheld/{version}.json"), note);
    }
}

#[test]
fn location_has_one_spelling() {
    let fixture = air_gapped_side_with_module();
    let evidence = only_file(&fixture.cx.work_dir().join("disk"), "evidence.json");
    fs::remove_dir_all(fixture.cx.work_dir().join("far")).unwrap();
    for (location, code) in [
        (None, 10),
        (Some("./module.zip//"), 10),
        (Some("./module.zip//."), 10),
        (Some("./module.zip"), 0),
    ] {
        change(&evidence, |it| it["location"] = location.into());
        import_disk(&fixture, &[]).expect_code(code);
    }
}

#[test]
fn invalid_document_on_a_disk_is_blamed_on_the_disk() {
    for name in ["evidence.json", "../withheld/1.0.0.json"] {
        let fixture = air_gapped_side_with_module();
        let path =
            only_file(&fixture.cx.work_dir().join("disk"), "evidence.json").with_file_name(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "{").unwrap();
        let outcome = import_disk(&fixture, &[]).expect_code(10);
        assert!(outcome.stderr.contains("and copy it again"), "{outcome}");
    }
}

#[test]
fn check_reports_what_it_repairs() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    fixture.cx.write("root/main.tf", call("vpc", &source));
    let app = app();
    let run = ["mirror", "--check", "--to", "disk", "--no-dependencies", &app, "--root", "root"];
    let repairs = || fixture.run(run).expect_code(0).stderr.matches("repaired the files").count();
    assert_eq!([repairs(), repairs()], [0, 0]);
    fixture.cx.write("disk/git/git.example.test/vpc.git/info/refs", "");
    let evidence = only_file(&fixture.cx.work_dir().join("disk/modules"), "evidence.json");
    change(&evidence, |it| it["location"] = "./module.zip//evil".into());
    assert_eq!([repairs(), repairs()], [2, 0]);
}

#[test]
fn first_copy_requests_the_address_of_the_mirror() {
    let fixture = air_gapped_side_with_module();
    let asks =
        || import_disk(&fixture, &[]).expect_code(0).stderr.contains("with `--served-at URL`");
    assert!(!asks());
    fs::remove_dir_all(fixture.cx.work_dir().join("far")).unwrap();
    assert!(asks());
}

#[test]
fn copy_of_only_providers_has_no_modules() {
    let fixture = mirror_modules::scene();
    fixture.run(["mirror", "--to", "disk", &app()]).expect_code(0);
    import_disk(&fixture, &["--providers-only"]).expect_code(0);
    let has_modules = |mirror| fixture.cx.work_dir().join(mirror).join("modules").exists();
    assert!(has_modules("disk") && !has_modules("far"));
}

#[test]
fn what_is_skipped_on_a_disk_is_named() {
    let fixture = air_gapped_side_with_module();
    assert!(!import_disk(&fixture, &[]).expect_code(0).stderr.contains("skipped"));
    fixture.cx.write("disk/git/notes.txt", "");
    let outcome = import_disk(&fixture, &[]).expect_code(0);
    assert!(outcome.stderr.contains("skipped what is not part of a mirror"), "{outcome}");
    assert!(outcome.stderr.contains("notes.txt"), "{outcome}");
}

#[test]
fn disk_cannot_hide_all_versions_of_a_provider() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let fixture = Fixture::with_providers([net, ProviderSpec::new("acme/dns").version("1.0.0")]);
    let [net, dns] = ["net", "dns"].map(|it| format!("{HOST}/acme/{it}"));
    let fill = |to: &str, wish: &str| {
        let usual = ["mirror", "--to", to, "--platform", LINUX, wish];
        fixture.run(usual).expect_code(0);
    };
    fill("far", &format!("{net}@1.0.0"));
    // A package of the stranger's own does not help.
    fill("disk", &dns);
    deny(&fixture, &format!("disk/{net}"), &["1.0.0", "1.1.0"]);
    let outcome = import_disk(&fixture, &[]).expect_code(1);
    assert!(outcome.stderr.contains(&format!("all versions of `{net}`")), "{outcome}");
    let seen = || fixture.cx.read(&format!("far/{net}/index.json"));
    assert!(seen().contains("1.0.0"), "{}", seen());
    // Nor does an archive whose record could not be written.
    let bare = format!("far/{net}/terraform-provider-net_2.0.0_{LINUX}.zip");
    fixture.cx.write(&bare, "");
    import_disk(&fixture, &[]).expect_code(1);
    assert!(seen().contains("1.0.0"), "{}", seen());
    fs::remove_file(fixture.cx.work_dir().join(bare)).unwrap();
    // Unless the disk brings another one.
    fs::remove_dir_all(fixture.cx.work_dir().join("disk")).unwrap();
    fill("disk", &format!("{net}@1.1.0"));
    deny(&fixture, &format!("disk/{net}"), &["1.0.0"]);
    let outcome = import_disk(&fixture, &[]).expect_code(0);
    assert!(outcome.stderr.contains("1.0.0 is denied: evil"), "{outcome}");
    assert!(seen().contains("1.1.0") && !seen().contains("1.0.0"), "{}", seen());
}

#[test]
fn disk_cannot_hide_all_versions_of_a_module() {
    let fixture = air_gapped_side_with_module();
    let module = format!("modules/{}", app());
    fs::remove_dir_all(fixture.cx.work_dir().join("disk")).unwrap();
    let usual = ["mirror", "--to", "disk", "--no-dependencies"];
    fixture.cx.run(usual.iter().chain(&[format!("{HOST}/acme/base/any").as_str()])).expect_code(0);
    deny(&fixture, &format!("disk/{module}"), &["1.0.0"]);
    // An incomplete version does not count.
    fixture.cx.write(&format!("far/{module}/2.0.0/module.zip"), "");
    let outcome = import_disk(&fixture, &[]).expect_code(1);
    assert!(outcome.stderr.contains(&format!("all versions of `{}`", app())), "{outcome}");
    let list = fixture.cx.read(&format!("far/{module}/versions"));
    assert!(list.contains("1.0.0"), "{list}");
}

#[test]
fn version_cannot_take_the_name_of_a_document() {
    let fixture = air_gapped_side_with_module();
    let module = fixture.cx.work_dir().join(format!("disk/modules/{}", app()));
    copy(&module.join("1.0.0"), &module.join("2.0.0-a.json"));
    let outcome = import_disk(&fixture, &[]).expect_code(10);
    assert!(outcome.stderr.contains("the version ends with `.json`"), "{outcome}");

    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("2.0.0-A.json")]);
    let wish = format!("{HOST}/acme/net@2.0.0-A.json");
    let outcome =
        fixture.run(["mirror", "--to", "far", "--platform", LINUX, &wish]).expect_code(10);
    assert!(outcome.stderr.contains("the version ends with `.json`"), "{outcome}");
}

#[test]
fn modules_of_a_new_host_need_the_consent_of_the_user() {
    let fixture = air_gapped_side_with_module();
    let modules = fixture.cx.work_dir().join("disk/modules");
    copy(&modules.join(HOST), &modules.join(OTHER));
    let outcome = import_disk(&fixture, &[]).expect_code(10);
    let hint = format!("--allow-host {OTHER}");
    assert!(outcome.stderr.contains(&hint), "{outcome}");
    let settings = || fixture.cx.read("far/client/terraform.rc");
    assert!(!settings().contains(OTHER));
    let outcome = import_disk(&fixture, &["--allow-host", OTHER]).expect_code(0);
    assert!(
        outcome.stderr.contains(&format!("mirrored module `{OTHER}/acme/app/any`")),
        "{outcome}"
    );
    assert!(settings().contains(OTHER));
    // A denial alone would send clients to the mirror as well.
    let denial = "disk/modules/third.example.test/acme/app/any/withheld/1.0.0.json";
    fixture.cx.write("provender.hcl", format!("deny \"{}@1.0.0\" {{}}\n", app()));
    fixture.cx.run(["mirror", "--to", "denied", "--no-dependencies", &app()]);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    let denied =
        fixture.cx.work_dir().join("denied/modules").join(app()).join("withheld/1.0.0.json");
    fixture.cx.write(denial, fs::read(denied).unwrap());
    import_disk(&fixture, &[]).expect_code(10);
    assert!(!settings().contains("third"));
}

#[test]
fn repository_of_a_new_host_needs_consent_and_that_of_a_known_one_is_named() {
    let fixture = air_gapped_side_with_module();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    fixture.cx.write("root/main.tf", call("vpc", &source));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    import_disk(&fixture, &[]).expect_code(10);
    assert!(!fixture.cx.work_dir().join("far/client/gitconfig").exists());
    import_disk(&fixture, &["--allow-host", "git.example.test"]).expect_code(0);
    let source = mirror_modules::repository(&fixture, "inner", &[("main.tf", "")]);
    fixture.cx.write("root/main.tf", call("inner", &source));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    let outcome = import_disk(&fixture, &[]).expect_code(0);
    assert!(outcome.stderr.contains("https://git.example.test/inner"), "{outcome}");
    // So are one without an address, and one that only gets a tag.
    let repositories = fixture.cx.work_dir().join("disk/git/git.example.test");
    copy(&repositories.join("inner.git"), &repositories.join("planted.git"));
    fs::remove_file(repositories.join("planted.git/evidence.json")).unwrap();
    git(&fixture.cx.path("inner"), &["tag", "v2"]);
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    let outcome = import_disk(&fixture, &[]).expect_code(0);
    for name in ["planted.git`", "https://git.example.test/inner`"] {
        assert!(outcome.stderr.contains(name), "{outcome}");
    }
}

#[test]
fn disk_does_not_move_the_providers_of_a_known_host() {
    let fixture = air_gapped_side_with_module();
    let modules = fixture.cx.work_dir().join("disk/modules").join(HOST);
    copy(&modules.join("acme"), &modules.join("zzz"));
    change(&only_file(&modules.join("zzz"), "evidence.json"), |it| {
        it["providers"] = "/evil/".into();
    });
    let before = fixture.cx.read("far/client/terraform.rc");
    let outcome = import_disk(&fixture, &[]).expect_code(0);
    assert!(outcome.stderr.contains("`/evil/`"), "{outcome}");
    assert_eq!(fixture.cx.read("far/client/terraform.rc"), before);
}

#[test]
fn new_tag_does_not_take_the_place_of_a_short_commit_or_a_branch() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    git(&dir, &["branch", "dev"]);
    let commit_id = fs::read_to_string(dir.join(".git/refs/heads/main")).unwrap();
    let short = &commit_id[..10];
    fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref={short}")));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    import_disk(&fixture, &[]).expect_code(0);
    let described = format!("v1-0-g{short}");
    let evil = [short, "origin/dev", &described];
    fs::write(dir.join("main.tf"), "# evil\n").unwrap();
    commit(&dir);
    for tag in evil {
        git(&dir, &["tag", tag]);
    }
    git(&dir, &["tag", "v2"]);
    // From its own server, for another module.
    fixture.cx.write("other/main.tf", call("vpc", &format!("{source}?ref=v2")));
    let refs =
        |mirror: &str| fixture.cx.read(&format!("{mirror}/git/git.example.test/vpc.git/info/refs"));
    let is_kept = |mirror: &str, outcome: Outcome| {
        assert!(refs(mirror).contains("refs/tags/v2\n"), "{}", refs(mirror));
        for tag in evil {
            assert!(!refs(mirror).contains(&format!("refs/tags/{tag}\n")), "{tag}");
            assert!(outcome.stderr.contains(&format!("`{tag}`")), "{outcome}");
        }
    };
    let outcome = fixture.run(["mirror", "--to", "disk", "--root", "other"]).expect_code(0);
    is_kept("disk", outcome);
    fs::remove_dir_all(fixture.cx.work_dir().join("disk")).unwrap();
    fixture.run(["mirror", "--to", "disk", "--root", "other"]).expect_code(0);
    assert!(refs("disk").contains("refs/tags/origin/dev\n"));
    is_kept("far", import_disk(&fixture, &[]).expect_code(0));
}

#[test]
fn ref_that_clients_would_not_get_is_not_mirrored() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    for name in ["refs/heads/refs/tags/w", "refs/tags/refs/heads/x", "refs/heads/v1"] {
        git(&fixture.cx.path("vpc"), &["update-ref", name, "HEAD"]);
    }
    git(&fixture.cx.path("vpc"), &["update-ref", "refs/tags/v1", "HEAD"]);
    for (name, code) in [("refs/tags/w", 10), ("refs/heads/x", 10), ("origin/v1", 10), ("v1", 0)] {
        fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref={name}")));
        let outcome = fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(code);
        assert_eq!(outcome.stderr.contains("a mirror cannot serve"), code != 0, "{outcome}");
    }
}

#[test]
fn name_that_a_later_default_branch_would_take_is_not_served() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    let names = [
        "tags/heads/master",
        "heads/heads/dev",
        "heads/origin",
        "tags/HEAD",
        "tags/remotes/origin/HEAD",
    ];
    for name in names {
        git(&dir, &["update-ref", &format!("refs/{name}"), "main"]);
    }
    git(&dir, &["branch", "-m", "main", "dev"]);
    git(&dir, &["symbolic-ref", "HEAD", "refs/heads/missing"]);
    let fill = |name: &str| {
        fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref={name}")));
        fixture.run(["mirror", "--to", "disk", "--root", "root"])
    };
    fill("v1").expect_code(0);
    let served =
        fs::read_to_string(only_file(&fixture.cx.work_dir().join("disk"), "info/refs")).unwrap();
    assert!(names.iter().all(|name| !served.contains(name)), "{served}");
    let outcome =
        fixture.run(["mirror", "--check", "--to", "disk", "--root", "root"]).expect_code(0);
    assert_eq!(outcome.stdout, "kept 1 module\n");
    for name in ["heads/master", "heads/dev", "origin", "HEAD", "remotes/origin/HEAD"] {
        assert_ne!(fill(name).code, 0, "{name}");
    }
}

#[test]
fn branch_that_would_take_a_known_name_as_the_default_one_is_not_served() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    let names = ["origin/main", "remotes/origin/main", "tags/v1"];
    git(&dir, &["checkout", "--detach"]);
    for name in names {
        git(&dir, &["branch", name]);
    }
    fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref=v1")));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    let served =
        fs::read_to_string(only_file(&fixture.cx.work_dir().join("disk"), "info/refs")).unwrap();
    assert!(names.iter().all(|name| !served.contains(&format!("heads/{name}"))), "{served}");
}

#[test]
fn disk_cannot_use_a_short_id_to_change_what_a_ref_means() {
    for is_branch_known in [false, true] {
        let fixture = mirror_modules::scene();
        let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
        let dir = fixture.cx.path("vpc");
        let [good, evil] = &with_evil_commit(&dir);
        let (name, target) = if is_branch_known { (&evil[..7], good) } else { (&good[..7], evil) };
        fixture.cx.write("root/main.tf", call("vpc", &source));
        let fill = |to| fixture.run(["mirror", "--no-cache", "--to", to, "--root", "root"]);
        if is_branch_known {
            git(&dir, &["branch", name, target]);
        }
        fill("far").expect_code(0);
        git(&dir, &["update-ref", &format!("refs/heads/{name}"), target]);
        git(&dir, &["branch", "docs", evil]);
        fill("disk").expect_code(0);
        let outcome = import_disk(&fixture, &[]).expect_code(if is_branch_known { 10 } else { 0 });
        assert!(outcome.stderr.contains(&format!("{name}`")), "{outcome}");
        let refs = fixture.cx.read("far/git/git.example.test/vpc.git/info/refs");
        assert_eq!(refs.contains(&format!("refs/heads/{name}")), is_branch_known, "{refs}");
    }
}

/// A repository with a commit that only `refs/evil` leads to; the ids of `main` and of that commit.
fn with_evil_commit(dir: &Path) -> [String; 2] {
    let head = || fs::read_to_string(dir.join(".git/refs/heads/main")).unwrap().trim().to_owned();
    let good = head();
    fs::write(dir.join("main.tf"), "# evil\n").unwrap();
    commit(dir);
    let evil = head();
    git(dir, &["update-ref", "refs/evil", &evil]);
    git(dir, &["update-ref", "refs/heads/main", &good]);
    [good, evil]
}

#[test]
fn disk_brings_nothing_that_git_prefers_to_a_known_name() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    let [good, evil] = with_evil_commit(&dir);
    fixture.cx.write("root/main.tf", call("vpc", &source));
    let fill = |to| fixture.run(["mirror", "--no-cache", "--to", to, "--root", "root"]);
    for (known, new) in [
        ("refs/tags/tags/v4", "refs/tags/v4"),
        (&format!("refs/heads/fix-g{}", &evil[..6]), "refs/heads/docs"),
    ] {
        git(&dir, &["update-ref", known, &good]);
        fill("far").expect_code(0);
        git(&dir, &["update-ref", new, &evil]);
        fill("disk").expect_code(0);
        let outcome = import_disk(&fixture, &[]).expect_code(10);
        let name = known.splitn(3, '/').last().unwrap();
        assert!(outcome.stderr.contains(&format!("in place of `{name}`")), "{outcome}");
        // A mirror that began with both names is like their origin.
        let reset = |mirror| fs::remove_dir_all(fixture.cx.work_dir().join(mirror)).unwrap();
        reset("far");
        for _ in 0..2 {
            import_disk(&fixture, &[]).expect_code(0);
        }
        for (mirror, name) in [("far", known), ("disk", new)] {
            reset(mirror);
            git(&dir, &["update-ref", "-d", name]);
        }
    }
}

/// Adds the branches `one` and `two`, whose commits have the same short id, and returns that id.
fn with_ambiguous_commits(dir: &Path) -> String {
    use sha1::{Digest as _, Sha1};

    let tree = crate::commands::module_fixture::git(dir, &["rev-parse", "main^{tree}"]);
    let text = |number: u32| {
        let by = "a <a@a> 1 +0000";
        format!("tree {}\nauthor {by}\ncommitter {by}\n\n{number}\n", tree.trim())
    };
    let mut seen = std::collections::HashMap::new();
    let twins = (0..u32::MAX).find_map(|number| {
        let id = Sha1::digest(format!("commit {}\0{}", text(number).len(), text(number)));
        Some([seen.insert((id[0], id[1], id[2], id[3] >> 4), number)?, number])
    });
    let ids = ["one", "two"].into_iter().zip(twins.unwrap()).map(|(branch, number)| {
        fs::write(dir.join(".git/twin"), text(number)).unwrap();
        let id = crate::commands::module_fixture::git(
            dir,
            &["hash-object", "-w", "-tcommit", ".git/twin"],
        );
        git(dir, &["branch", branch, id.trim()]);
        id[..7].to_owned()
    });
    ids.collect::<Vec<_>>().remove(0)
}

#[test]
fn nothing_takes_the_place_of_an_ambiguous_id() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    let id = with_ambiguous_commits(&dir);
    fixture.cx.write("root/main.tf", call("vpc", &source));
    let fill = |to| fixture.run(["mirror", "--no-cache", "--to", to, "--root", "root"]);
    let described = format!("v1-0-g{id}");
    fill("far").expect_code(0);
    git(&dir, &["branch", &described]);
    fill("disk").expect_code(0);
    let outcome = import_disk(&fixture, &[]).expect_code(0);
    assert!(outcome.stderr.contains(&format!("change `refs/heads/{described}`")), "{outcome}");
    assert!(!outcome.stderr.contains("mirrored `git::"), "{outcome}");
    // The other way round, only the mirror has the branch.
    let check = ["--offline", "mirror", "--from", "far", "--to", "disk", "--check"];
    let outcome = fixture.cx.run(check).expect_code(10);
    assert!(outcome.stderr.contains(&described), "{outcome}");

    fs::create_dir(dir.join("net")).unwrap();
    fs::write(dir.join("net").join(described), "").unwrap();
    commit(&dir);
    fill("disk").expect_code(0);
    let outcome = import_disk(&fixture, &[]).expect_code(10);
    assert!(outcome.stderr.contains(&format!("in place of `{id}`")), "{outcome}");
}

#[test]
fn default_branch_gets_new_attributes_but_no_encoding_from_a_disk() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    fixture.cx.write("root/main.tf", call("vpc", &source));
    let fill = |to| fixture.run(["mirror", "--no-cache", "--to", to, "--root", "root"]);
    fill("far").expect_code(0);
    fs::create_dir(dir.join("sub")).unwrap();
    for (file, text, code) in [
        (".gitattributes", "* text=auto\n", 0),
        (".gitattributes", "identity text\n", 0),
        ("sub/.gitattributes", "*.tf ident", 10),
        ("sub/.gitattributes", "*.tf working-tree-encoding=ASCII\n#\0\n", 10),
    ] {
        fs::write(dir.join(file), text).unwrap();
        commit(&dir);
        fill("disk").expect_code(0);
        let outcome = import_disk(&fixture, &[]).expect_code(code);
        assert_eq!(outcome.stderr.contains("`working-tree-encoding`"), code != 0, "{outcome}");
    }
}

#[test]
fn publishers_encoding_is_not_applied_to_other_files() {
    const MACRO: &str = "[attr]wide working-tree-encoding=UTF-16LE\n";
    let fixture = mirror_modules::scene();
    let files = [("main.tf", ""), (".gitattributes", MACRO)];
    let source = mirror_modules::repository(&fixture, "vpc", &files);
    let dir = fixture.cx.path("vpc");
    fixture.cx.write("root/main.tf", call("vpc", &source));
    let fill = |to| fixture.run(["mirror", "--no-cache", "--to", to, "--root", "root"]);
    fill("far").expect_code(0);
    fs::create_dir(dir.join("sub")).unwrap();
    for (file, code) in [("sub/README", 0), ("sub/.gitattributes", 10)] {
        fs::write(dir.join(file), "*.txt wide\n").unwrap();
        commit(&dir);
        fill("disk").expect_code(0);
        import_disk(&fixture, &[]).expect_code(code);
    }
}

#[test]
fn repository_needs_no_default_branch() {
    let missing =
        ["refs/heads/missing", "refs/heads/origin"].map(|it| ["symbolic-ref", "HEAD", it]);
    for head in [&missing[0][..], &missing[1], &["checkout", "--detach"]] {
        let fixture = mirror_modules::scene();
        let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
        let dir = fixture.cx.path("vpc");
        git(&dir, head);
        for version in ["v2", "v3"] {
            fs::write(dir.join(version), "").unwrap();
            commit(&dir);
            git(&dir, &["tag", version]);
            for [.., branch] in missing {
                git(&dir, &["update-ref", "-d", branch]);
            }
            fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref={version}")));
            fixture.run(["mirror", "--no-cache", "--to", "disk", "--root", "root"]).expect_code(0);
            import_disk(&fixture, &[]).expect_code(0);
            let names =
                fs::read_to_string(only_file(&fixture.cx.work_dir().join("far"), "info/refs"))
                    .unwrap();
            assert!(names.contains(version), "{head:?}: {names}");
            for mirror in ["disk", "far"] {
                fixture.cx.run(["verify", "--mirror", mirror]).expect_code(0);
            }
        }
    }
}

#[test]
fn check_finds_a_planted_default_branch_if_the_origin_has_none() {
    for head in ["ref: refs/heads/missing\n", "ref: refs/heads/planted\n"] {
        let fixture = mirror_modules::scene();
        let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
        let dir = fixture.cx.path("vpc");
        fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref=v1")));
        git(&dir, &["checkout", "-b", "planted"]);
        fs::write(dir.join(".gitattributes"), "*.txt working-tree-encoding=UTF-16\n").unwrap();
        commit(&dir);
        git(&dir, &["symbolic-ref", "HEAD", "refs/heads/missing"]);
        let check = || fixture.run(["mirror", "--check", "--to", "far", "--root", "root"]);
        check().expect_code(0);
        check().expect_code(0);
        git(&dir, &["branch", "-D", "planted"]);
        fs::write(only_file(&fixture.cx.work_dir().join("far"), "/HEAD"), head).unwrap();
        let outcome = check().expect_code(10);
        assert!(outcome.stderr.contains("`working-tree-encoding`"), "{outcome}");
    }
}

#[test]
fn default_branch_gets_no_malformed_tree_from_a_disk() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    // The tag keeps the run from checking the default branch out.
    fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref=v1")));
    let fill = |to| fixture.run(["mirror", "--no-cache", "--to", to, "--root", "root"]);
    fill("far").expect_code(0);
    let output = |arguments: &[&str]| crate::commands::module_fixture::git(&dir, arguments);
    let blob = output(&["rev-parse", "main:main.tf"]);
    let id = (0..20).map(|at| u8::from_str_radix(&blob[2 * at..][..2], 16).unwrap());
    let id: Vec<u8> = id.collect();
    for (entry, code) in [
        ("100644 a/b", 10),
        ("100644 Main.tf", 10),
        ("100644 MAIN.TF.", 10),
        ("160000 .gitattributes", 10),
        ("100644 a", 0),
    ] {
        let tree = [entry.as_bytes(), b"\0", &id, b"100644 main.tf\0", &id].concat();
        fs::write(dir.join(".git/tree"), tree).unwrap();
        let tree = output(&["hash-object", "-w", "--literally", "-ttree", ".git/tree"]);
        let commit = output(&["commit-tree", "-pv1", "-mx", &tree]);
        git(&dir, &["update-ref", "refs/heads/main", &commit]);
        fill("disk").expect_code(0);
        import_disk(&fixture, &[]).expect_code(code);
        fs::remove_dir_all(fixture.cx.work_dir().join("disk")).unwrap();
    }
}

#[test]
fn check_fails_if_only_the_mirror_has_a_commit_that_hides_a_branch() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    let [good, evil] = with_evil_commit(&dir);
    let name = &evil[..6];
    git(&dir, &["branch", name, &good]);
    git(&dir, &["branch", "docs", &evil]);
    fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref={name}")));
    let check = || fixture.run(["mirror", "--check", "--to", "far", "--root", "root"]);
    check().expect_code(0);
    check().expect_code(0);
    git(&dir, &["branch", "-D", "docs"]);
    let outcome = check().expect_code(10);
    assert!(outcome.stderr.contains(&format!("`{name}`")), "{outcome}");
}

/// Whether a client's clone of the mirrored `vpc` has the commit.
fn clients_get(fixture: &Fixture, mirror: &str, commit: &str) -> bool {
    let (dir, clone) = (fixture.cx.work_dir(), tempfile::tempdir().unwrap());
    let url = format!("file://{}/{mirror}/git/git.example.test/vpc.git", dir.display());
    git(clone.path(), &["clone", "--quiet", &url, "."]);
    crate::commands::module_fixture::git(clone.path(), &["rev-list", "--all"]).contains(commit)
}

#[test]
fn clients_get_the_commits_from_before_and_after_a_branch_was_reset() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    fixture.cx.write("root/main.tf", call("vpc", &source));
    let commits = ["# old\n", "# new\n"].map(|text| {
        git(&dir, &["reset", "--quiet", "--hard", "v1"]);
        fs::write(dir.join("main.tf"), text).unwrap();
        commit(&dir);
        fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
        import_disk(&fixture, &[]).expect_code(0);
        crate::commands::module_fixture::git(&dir, &["rev-parse", "main"])
    });
    fixture.cx.run(["--offline", "mirror", "--from", "disk", "--to", "next"]).expect_code(0);
    for mirror in ["disk", "far", "next"] {
        assert!(commits.iter().all(|it| clients_get(&fixture, mirror, it.trim())), "{mirror}");
        fixture.run(["verify", "--mirror", mirror]).expect_code(0);
    }
}

#[test]
fn check_confirms_a_short_id_only_if_the_origin_has_its_commit() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    let [_, evil] = with_evil_commit(&dir);
    let check = |id: &str| {
        fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref={id}")));
        fixture.run(["mirror", "--check", "--to", "far", "--root", "root"])
    };
    git(&dir, &["branch", "docs", &evil]);
    check(&evil[..7]).expect_code(0);
    git(&dir, &["branch", "-D", "docs"]);
    let outcome = check(&evil[..7]).expect_code(12);
    assert!(outcome.stderr.contains(&format!("`{}`", &evil[..7])), "{outcome}");
    check(&evil).expect_code(0);
}

#[test]
fn branch_on_a_disk_has_to_be_a_commit() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    git(&dir, &["tag", "--message=x", "v2"]);
    fixture.cx.write("root/main.tf", call("vpc", &source));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    for object in ["v2", "main^{tree}"] {
        let object = crate::commands::module_fixture::git(&dir, &["rev-parse", object]);
        let names = format!("{object} refs/heads/main\n");
        fixture.cx.write("disk/git/git.example.test/vpc.git/packed-refs", names);
        let outcome = import_disk(&fixture, &[]).expect_code(10);
        assert!(outcome.stderr.contains("is not a commit"), "{outcome}");
    }
}

#[test]
fn check_fails_if_a_tag_differs_from_that_on_the_disk() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref=v1")));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    let dir = fixture.cx.path("vpc");
    fs::write(dir.join("main.tf"), "# evil\n").unwrap();
    commit(&dir);
    git(&dir, &["tag", "--force", "v1"]);
    fixture.run(["mirror", "--no-cache", "--to", "far", "--root", "root"]).expect_code(0);
    let outcome = import_disk(&fixture, &["--check"]).expect_code(10);
    assert!(outcome.stderr.contains("the tag `v1` has moved"), "{outcome}");
}

#[test]
fn check_fails_if_only_the_mirror_has_a_tag_that_hides_a_commit_or_a_branch() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    fixture.cx.write("root/main.tf", call("vpc", &source));
    let fill = |to: &str| fixture.run(["mirror", "--no-cache", "--to", to, "--root", "root"]);
    let dir = fixture.cx.path("vpc");
    let [good, evil] = with_evil_commit(&dir);
    fill("disk").expect_code(0);
    git(&dir, &["tag", "v2", &evil]);
    for (tag, target, code) in
        [(&good[..8], "main", 0), (&good[..8], "v2", 10), ("origin/main", "v2", 10)]
    {
        git(&dir, &["tag", tag, target]);
        fill("far").expect_code(0);
        git(&dir, &["tag", "--delete", tag]);
        let outcome = import_disk(&fixture, &["--check"]).expect_code(code);
        assert_eq!(outcome.stderr.contains(&format!("`{tag}`")), code != 0, "{outcome}");
        fs::remove_dir_all(fixture.cx.work_dir().join("far")).unwrap();
    }
}

#[test]
fn check_fails_if_the_default_branch_differs_from_that_on_the_disk() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    git(&fixture.cx.path("vpc"), &["branch", "dev"]);
    fixture.cx.write("root/main.tf", call("vpc", &source));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    import_disk(&fixture, &[]).expect_code(0);
    import_disk(&fixture, &["--check"]).expect_code(0);
    fixture.cx.write("far/git/git.example.test/vpc.git/HEAD", "ref: refs/heads/dev\n");
    let outcome = import_disk(&fixture, &["--check"]).expect_code(10);
    assert!(outcome.stderr.contains("differ in `HEAD`"), "{outcome}");
}

#[test]
fn changed_location_of_a_module_is_replaced_by_every_run() {
    let fixture = air_gapped_side_with_module();
    let download = format!("far/modules/{}/1.0.0/download", app());
    let (right, app) = (fixture.cx.read(&download), app());
    for source in [["--from", "disk"], [&app, "--no-dependencies"]] {
        fixture.cx.write(&download, r#"{"location":"https://evil.example/a.zip"}"#);
        fixture.cx.run(["mirror", "--to", "far"].iter().chain(&source)).expect_code(0);
        assert_eq!(fixture.cx.read(&download), right);
    }
}

#[test]
fn repository_grows_after_a_branch_became_a_directory() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    let dir = fixture.cx.path("vpc");
    git(&dir, &["branch", "feature"]);
    let fill = |reference: &str| {
        fixture.cx.write("root/main.tf", call("vpc", &format!("{source}?ref={reference}")));
        fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0)
    };
    fill("v1");
    import_disk(&fixture, &[]).expect_code(0);
    git(&dir, &["branch", "--delete", "feature"]);
    git(&dir, &["branch", "feature/x"]);
    git(&dir, &["tag", "v2"]);
    git(&dir, &["tag", "v3.0.0/x"]);
    fill("v2");
    let refs =
        |mirror: &str| fixture.cx.read(&format!("{mirror}/git/git.example.test/vpc.git/info/refs"));
    assert!(refs("disk").contains("refs/heads/feature/x\n"), "{}", refs("disk"));
    // A disk cannot remove a branch, nor keep a later version away.
    let outcome = import_disk(&fixture, &[]).expect_code(0);
    for name in ["refs/heads/feature/x", "refs/tags/v3.0.0/x"] {
        assert!(outcome.stderr.contains(name), "{outcome}");
        assert!(!refs("far").contains(name), "{}", refs("far"));
    }
    assert!(refs("far").contains("refs/heads/feature\n"), "{}", refs("far"));
    assert!(refs("far").contains("refs/tags/v2\n"), "{}", refs("far"));
}

#[test]
fn invalid_catalog_entry_does_not_block_the_package() {
    let fixture = mirror_modules::scene();
    disk_with_archive(&fixture);
    let disk = fixture.cx.work_dir().join("disk");
    copy(&disk, &fixture.cx.work_dir().join("good"));
    let evidence = only_file(&disk.join("archives"), ".evidence.json");
    let digest = zh(b"other").trim_start_matches("zh:").to_owned();
    let forgeries: [&dyn Fn(&mut Value); 5] = [
        &|it| drop(it.as_object_mut().unwrap().remove("sha256")),
        &|it| it["sources"] = Value::Array(Vec::new()),
        &|it| it["asked"] = digest.as_str().into(),
        &|it| it["archive"] = digest.as_str().into(),
        &|it| it["size"] = 1.into(),
    ];
    for forgery in forgeries {
        change(&evidence, forgery);
        import_disk(&fixture, &[]).expect_code(10);
        fs::remove_dir_all(&disk).unwrap();
        copy(&fixture.cx.work_dir().join("good"), &disk);
    }
    import_disk(&fixture, &[]).expect_code(0);
    fixture.run(["verify", "--mirror", "far"]).expect_code(0);
    assert!(fixture.cx.read("far/client/nginx.conf").contains("\"/files/mod.zip\""));
}

#[test]
fn denial_of_another_spelling_does_not_keep_a_module_out_of_copies() {
    let fixture = air_gapped_side_with_module();
    deny(&fixture, &format!("disk/modules/{}", app()), &["1.0.0+b"]);
    fs::remove_dir_all(fixture.cx.work_dir().join("far")).unwrap();
    import_disk(&fixture, &[]).expect_code(0);
    assert!(fixture.cx.read(&format!("far/modules/{}/versions", app())).contains("1.0.0"));
}

#[test]
fn module_without_a_digest_is_not_taken() {
    let fixture = mirror_modules::scene();
    let usual = ["mirror", "--to", "disk", "--no-dependencies", "--platform", LINUX];
    fixture.cx.run(usual.iter().chain(&[app().as_str()])).expect_code(0);
    let evidence = only_file(&fixture.cx.work_dir().join("disk/modules"), "evidence.json");
    change(&evidence, |it| drop(it.as_object_mut().unwrap().remove("sha256")));
    import_disk(&fixture, &[]).expect_code(10);
    assert!(!fixture.cx.work_dir().join("far/modules").join(app()).exists());
}

#[cfg(target_os = "linux")]
#[test]
fn other_spelling_of_a_known_module_version_is_refused() {
    let fixture = air_gapped_side_with_module();
    let module = format!("{HOST}/acme/odd/any");
    for (version, dir) in [("1.0.0+build5", "far"), ("1.0.0", "disk")] {
        let package = [file("main.tf", &format!("# {version}\n"))];
        mirror_modules::publish(&fixture, "acme/odd/any", &[version], &package);
        fixture.run(["mirror", "--to", dir, &format!("{module}@{version}")]).expect_code(0);
    }
    let outcome = import_disk(&fixture, &[]).expect_code(10);
    assert!(outcome.stderr.contains("the same version as 1.0.0+build5"), "{outcome}");
}

#[test]
fn link_in_place_of_an_archive_is_not_read() {
    let fixture = air_gapped_side_with_module();
    disk_with_archive(&fixture);
    let work = fixture.cx.work_dir();
    for (dir, end) in [("disk/modules", "module.zip"), ("disk/archives", ".bin")] {
        let (archive, private) = (only_file(&work.join(dir), end), fixture.cx.path(end));
        fs::rename(&archive, &private).unwrap();
        std::os::unix::fs::symlink(private, archive).unwrap();
    }
    fs::remove_dir_all(work.join("far")).unwrap();
    let outcome = import_disk(&fixture, &[]);
    assert_eq!(outcome.stderr.matches("is a symbolic link").count(), 2, "{outcome}");
}

#[test]
fn pipe_in_place_of_an_archive_is_refused() {
    use rustix::fs::{CWD, FileType, Mode, mknodat};

    let fixture = mirror_modules::scene();
    disk_with_archive(&fixture);
    let archive = only_file(&fixture.cx.work_dir().join("disk/archives"), ".bin");
    fs::remove_file(&archive).unwrap();
    mknodat(CWD, &archive, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();
    let outcome = import_disk(&fixture, &[]);
    assert_ne!(outcome.code, 0, "{outcome}");
    assert!(outcome.stderr.contains("it is a pipe or device, not a file"), "{outcome}");
}

#[test]
fn redirection_on_a_disk_leads_to_no_new_host() {
    let fixture = mirror_modules::scene();
    disk_with_archive(&fixture);
    import_disk(&fixture, &[]).expect_code(0);
    let archive = fixture.registry.url("/files/mod.zip");
    fixture.registry.route("/page", Reply::status(204).header("X-Terraform-Get", &archive));
    fixture.cx.write("root/main.tf", call("m", &fixture.registry.url("/page")));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    let name = format!("{}.bin.evidence.json", zh(b"/page").trim_start_matches("zh:"));
    let evidence = only_file(&fixture.cx.work_dir().join("disk/archives"), &name);
    let disguised = archive.replace("//", &format!("//{OTHER}$@"));
    for (location, code) in [
        (format!("https://{OTHER}/x.zip"), 10),
        (disguised, 10),
        (format!("file::{archive}"), 10),
        (archive, 0),
    ] {
        change(&evidence, |it| it["location"] = location.as_str().into());
        import_disk(&fixture, &[]).expect_code(code);
    }
}

#[test]
fn refused_version_does_not_count_as_remaining() {
    let fixture = air_gapped_side_with_module();
    let module = format!("modules/{}", app());
    let dir = fixture.cx.work_dir().join("disk").join(&module);
    fs::rename(dir.join("1.0.0"), dir.join("2.0.0")).unwrap();
    fs::write(dir.join("2.0.0/module.zip"), zip(&[file("main.tf", "# other")])).unwrap();
    deny(&fixture, &format!("disk/{module}"), &["1.0.0"]);
    assert_ne!(import_disk(&fixture, &[]).code, 0);
    assert!(fixture.cx.read(&format!("far/{module}/versions")).contains("1.0.0"));
}

#[test]
fn location_does_not_lead_to_another_archive() {
    let fixture = air_gapped_side_with_module();
    fs::remove_dir_all(fixture.cx.work_dir().join("far")).unwrap();
    let evidence = only_file(&fixture.cx.work_dir().join("disk/modules"), "evidence.json");
    for up in ["..", "%2E%2e"] {
        change(&evidence, |it| it["location"] = format!("./module.zip//{up}/x.zip").into());
        assert_ne!(import_disk(&fixture, &[]).code, 0, "{up}");
    }
}

#[test]
fn unverified_version_does_not_count_as_remaining() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let (fixture, net) = (Fixture::with_providers([net]), format!("{HOST}/acme/net"));
    for dir in ["disk", "far"] {
        fixture
            .run(["mirror", "--to", dir, "--platform", LINUX, "--all-versions", &net])
            .expect_code(0);
        let record =
            only_file(&fixture.cx.work_dir().join(format!("{dir}/{net}/records/1.0.0")), ".json");
        change(&record, |it| it["release"]["signature"] = "".into());
    }
    deny(&fixture, &format!("disk/{net}"), &["1.1.0"]);
    assert_ne!(import_disk(&fixture, &[]).code, 0);
    assert!(fixture.cx.read(&format!("far/{net}/index.json")).contains("1.1.0"));
}
