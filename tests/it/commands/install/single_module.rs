//! `install` with the address of one module: its files in a directory of their own.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::repository::Repository;
use provender_test_support::tree::names;
use provender_test_support::{Outcome, Reply, exit_code};

/// A registry with `acme/far/any` 1.0.0 and 2.0.0, whose package has a submodule.
fn fixture() -> ModuleFixture {
    let mut fixture = ModuleFixture::new();
    let base = "/m/acme/far/any";
    let list = "{\"modules\":[{\"versions\":[{\"version\":\"1.0.0\"},{\"version\":\"2.0.0\"}]}]}";
    let versions = format!("{base}/versions");
    fixture.server.route(&versions, Reply::body(list));

    for version in ["1.0.0", "2.0.0"] {
        let location = Reply::status(204).header("X-Terraform-Get", "./module.zip//top");
        let download = format!("{base}/{version}/download");
        fixture.server.route(&download, location);

        let members = [
            archive_file("top/main.tf", &format!("# {version}\n")),
            archive_file("top/modules/inner/main.tf", "# inner\n"),
            archive_file("README.md", ""),
        ];
        let archive = format!("{base}/{version}/module.zip");
        fixture.server.route(&archive, Reply::body(zip(&members)));
    }

    serve_as(&mut fixture, HOST);
    fixture
}

/// Makes the fixture's server the module registry of a host.
fn serve_as(fixture: &mut ModuleFixture, host: &str) {
    let url = fixture.server.url("/m/");
    let services = format!("services = {{ \"modules.v1\" = \"{url}\" }}");
    let block = format!("host \"{host}\" {{\n  {services}\n}}\n");
    fixture.base.cx.config(&block);
}

/// Lets the registry offer the tag `v1` of a repository as `acme/net/any` 1.0.0.
fn publish(fixture: &mut ModuleFixture, repository: &Repository) {
    let list = "{\"modules\":[{\"versions\":[{\"version\":\"1.0.0\"}]}]}";
    let versions = "/m/acme/net/any/versions";
    fixture.server.route(versions, Reply::body(list));

    let location = Reply::status(204).header("X-Terraform-Get", &repository.source("?ref=v1"));
    let download = "/m/acme/net/any/1.0.0/download";
    fixture.server.route(download, location);
}

fn install<const N: usize>(fixture: &ModuleFixture, arguments: [&str; N]) -> Outcome {
    fixture.base.cx.run(["install"].into_iter().chain(arguments))
}

fn remote_module_source(rest: &str) -> String {
    format!("{HOST}/acme/far/any{rest}")
}

#[test]
fn module_files_go_directly_into_the_directory() {
    let fixture = fixture();
    assert_snapshot!(install(&fixture, [&remote_module_source(""), "--dir", "new/far"]), @"
    code: 0
    --- stdout
    installed 1 module
    --- stderr
    + module registry.example.test/acme/far/any 2.0.0
    ");

    let work = fixture.base.cx.work_dir();
    let new = work.join("new");
    assert_eq!(names(&new), ["far/main.tf", "far/modules/inner/main.tf"]);
    assert_eq!(fixture.base.cx.read("new/far/main.tf"), "# 2.0.0\n");

    fs::create_dir(work.join("empty")).unwrap();
    install(&fixture, [&remote_module_source("//.@2.0.0"), "--dir", "dot"]).expect_code(0);
    assert_eq!(fixture.base.cx.read("dot/main.tf"), "# 2.0.0\n");

    let arguments = [&remote_module_source("//modules/inner@~> 1.0"), "--dir", "empty", "--json"];
    let json = install(&fixture, arguments).expect_code(0).result();
    assert_eq!(names(&work.join("empty")), ["main.tf"]);
    assert_eq!(json["packages"][0]["kind"], "module");
    assert_eq!(json["packages"][0]["address"], remote_module_source("//modules/inner"));
    assert_eq!(json["packages"][0]["version"], "1.0.0");
    assert_eq!(json["summary"]["installed"], 1);

    install(&fixture, [&remote_module_source("@1.0.0"), "--dir", "other", "--offline"])
        .expect_code(0);
    assert_eq!(fixture.base.cx.read("other/main.tf"), "# 1.0.0\n");
}

#[test]
fn non_empty_directory_is_rejected() {
    let fixture = fixture();
    fixture.base.cx.write("full/theirs", "");

    assert_snapshot!(install(&fixture, [&remote_module_source(""), "--dir", "full"]), @"
    code: 1
    --- stdout
    --- stderr
    error: `full` exists and is not an empty directory

    hint: choose another directory with `--dir DIR`, or empty this one
    ");

    assert_eq!(names(&fixture.base.cx.work_dir()), ["full/theirs"]);
    assert_eq!(fixture.requests(), [""; 0]);
}

#[test]
fn location_in_the_body_is_read_for_both_tools() {
    let fixture = fixture();
    let source = remote_module_source("");
    let body = Reply::body("{\"location\":\"./module.zip\"}");
    fixture.server.route("/m/acme/far/any/2.0.0/download", body);

    for tool in ["terraform", "tofu"] {
        install(&fixture, ["--tool", tool, &source, "--dir", tool, "--no-cache"]).expect_code(0);
    }
}

#[test]
fn response_without_a_location_is_reported() {
    let fixture = fixture();
    fixture.server.route("/m/acme/far/any/2.0.0/download", Reply::body("<html>"));

    assert_snapshot!(install(&fixture, [&remote_module_source(""), "--dir", "new"]), @"
    code: 13
    --- stdout
    --- stderr
    error: cannot install module `registry.example.test/acme/far/any`
      caused by: the response from `http://localhost:[PORT]/m/acme/far/any/2.0.0/download` has no `X-Terraform-Get` header with the location of module `registry.example.test/acme/far/any` 2.0.0

    hint: if this server has a mirror, configure it to send `X-Terraform-Get: ./module.zip` with every file named `download`
    ");

    let page = format!("module \"page\" {{\n  source = \"{}\"\n}}\n", fixture.server.url("/page"));
    fixture.base.cx.write("main.tf", page);
    fixture.server.route("/page", Reply::body("<html></html>"));
    let outcome = install(&fixture, []).expect_code(exit_code::REMOTE);
    assert!(outcome.stderr.contains("nor a `terraform-get` meta element"), "{outcome}");
}

#[test]
fn failed_download_leaves_no_directory() {
    let fixture = fixture();
    for (rest, code, reason) in [
        ("@>= 3", exit_code::NOT_FOUND, "matches `>= 3`"),
        ("//nope", exit_code::NOT_FOUND, "has no directory"),
        ("//..", exit_code::VERIFICATION, "is outside the package"),
        ("//../x", exit_code::VERIFICATION, "is outside the package"),
    ] {
        install(&fixture, [&remote_module_source(rest), "--dir", "new"])
            .expect_failure(code, reason);
        assert_eq!(names(&fixture.base.cx.work_dir()), [""; 0], "{rest}");
    }
}

#[test]
fn invalid_arguments_for_a_module_are_usage_errors() {
    let fixture = fixture();
    assert_snapshot!(install(&fixture, [&remote_module_source("@1.0.0")]), @"
    code: 2
    --- stdout
    --- stderr
    error: `install registry.example.test/acme/far/any@1.0.0` needs a target directory

    hint: add `--dir DIR`; without an address, `provender install` installs what the root module needs
    ");

    for other in [&remote_module_source("//modules/inner"), "acme/net"] {
        let outcome = install(&fixture, [&remote_module_source(""), other, "--dir", "new"])
            .expect_code(exit_code::USAGE);
        let expected = "is a module, and modules are installed one at a time";
        assert!(outcome.stderr.contains(expected), "{outcome}");
    }

    let platform = ["--platform", "linux_amd64"];
    let arguments = [&remote_module_source(""), "--dir", "new", platform[0], platform[1]];
    let outcome = install(&fixture, arguments).expect_code(exit_code::USAGE);
    assert!(outcome.stderr.contains("do not depend on the platform"), "{outcome}");

    let outcome = install(&fixture, [&remote_module_source("@=>1"), "--dir", "new"])
        .expect_code(exit_code::USAGE);
    assert!(outcome.stderr.contains("no valid version constraint"), "{outcome}");
}

#[test]
fn clone_leaves_its_history_out_and_the_tool_decides_the_host() {
    let mut fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n"), (".tflint.hcl", "")], "v1");
    publish(&mut fixture, &repository);

    serve_as(&mut fixture, "registry.opentofu.org");
    let arguments = ["acme/net/any", "--dir", "net", "--tool", "tofu"];
    install(&fixture, arguments).expect_code(0);
    assert_eq!(names(&fixture.base.cx.work_dir().join("net")), [".tflint.hcl", "main.tf"]);

    serve_as(&mut fixture, "registry.terraform.io");
    install(&fixture, ["acme/net/any", "--dir", "here"]).expect_code(0);
    assert_eq!(names(&fixture.base.cx.work_dir().join("here")), [".tflint.hcl", "main.tf"]);
}

/// A registry whose `acme/net/any` 1.0.0 is a git repository with these symlinks, as pairs of path and target.
#[cfg(unix)]
fn fixture_with_links(links: &[(&str, &str)]) -> ModuleFixture {
    let mut fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    for dir in ["deep", "real"] {
        fs::create_dir_all(repository.work.join(dir)).unwrap();
    }
    for (link, text) in links {
        std::os::unix::fs::symlink(text, repository.work.join(link)).unwrap();
    }

    let files =
        [("shared.tf", "# shared\n"), ("deep/main.tf", "# deep\n"), ("real/main.tf", "# real\n")];
    repository.commit(files, "v1");
    publish(&mut fixture, &repository);
    serve_as(&mut fixture, "registry.terraform.io");
    fixture
}

#[cfg(unix)]
#[test]
fn symlink_targets_inside_the_package_are_copied() {
    let fixture = fixture_with_links(&[
        ("deep/shared.tf", "../shared.tf"),
        ("deep/real", "../real"),
        ("deep/own.tf", "main.tf"),
        ("linked", "real"),
    ]);

    install(&fixture, ["acme/net/any//deep", "--dir", "deep"]).expect_code(0);
    let deep = fixture.base.cx.work_dir().join("deep");
    assert_eq!(fixture.base.cx.read("deep/shared.tf"), "# shared\n");
    assert_eq!(fixture.base.cx.read("deep/real/main.tf"), "# real\n");
    assert!(!deep.join("own.tf").is_symlink() && !deep.join("shared.tf").is_symlink());

    install(&fixture, ["acme/net/any//linked", "--dir", "linked"]).expect_code(0);
    assert_eq!(fixture.base.cx.read("linked/main.tf"), "# real\n");
    assert!(!fixture.base.cx.work_dir().join("linked").is_symlink());
}

#[cfg(unix)]
#[test]
fn links_that_cannot_be_followed_become_placeholders() {
    let links = [
        ("deep/absolute", "/etc/passwd"),
        ("deep/relative", "../../../../../../../../etc"),
        ("deep/broken", "none"),
        ("deep/cycle", "../deep"),
    ];
    let fixture = fixture_with_links(&links);

    let outcome = install(&fixture, ["acme/net/any//deep", "--dir", "deep"]).expect_code(0);
    assert!(outcome.stderr.contains("the link `absolute`"), "{outcome}");
    for (link, target) in links {
        let placeholder = format!("provender: unresolved symbolic link to {target}\n");
        assert_eq!(fixture.base.cx.read(link), placeholder);
    }
}

#[test]
fn leftovers_of_killed_runs_beside_the_directory_are_removed() {
    let fixture = fixture();
    let work = fixture.base.cx.work_dir();
    let left = work.join(".provender-abcdefghij.tmp");
    fs::create_dir_all(left.join("package")).unwrap();
    let past = std::time::SystemTime::now() - std::time::Duration::from_mins(2);
    fs::File::open(&left).unwrap().set_modified(past).unwrap();

    install(&fixture, [&remote_module_source(""), "--dir", "new"]).expect_code(0);
    assert!(!left.exists() && work.join("new/main.tf").exists());
}
