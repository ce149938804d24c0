//! Installed modules have the bytes and modes that the tools give them on the same machine.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use flate2::Compression;
use flate2::write::GzEncoder;

use provender_test_support::archive::{archive_entry, zip};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::publish::run_words;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, publish_module_version, services,
};
use provender_test_support::module::call;
use provender_test_support::repository::{create_tagged, git};
use provender_test_support::serve::MirrorServer;
use provender_test_support::server::Transport;
use provender_test_support::{Reply, TestContext, TestRegistry, TestServer, terraform, tree};

const ARCHIVED: [(&str, u32); 6] = [
    ("main.tf", 0o644),
    ("group.tpl", 0o664),
    ("private", 0o600),
    ("read-only", 0o444),
    ("bin/run", 0o775),
    ("bin/open", 0o777),
];

const ATTRIBUTES: &str =
    "*.text text\n*.auto text=auto\n*.lf eol=lf\n*.crlf eol=crlf\n*.raw -text\nsub/* eol=lf\n";

/// Each value of `core.autocrlf` and a `core.eol`, with alternating umasks. The first fills the cache.
const MACHINES: [(&str, &str); 4] = [
    ("autocrlf = false", "077"),
    ("autocrlf = true", "002"),
    ("autocrlf = input\neol = crlf", "022"),
    ("eol = crlf", "022"),
];

fn tar_gz() -> Vec<u8> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (name, mode) in ARCHIVED {
        let mut header = tar::Header::new_gnu();
        header.set_mode(mode);
        header.set_size(2);
        archive.append_data(&mut header, name, &b"#\n"[..]).unwrap();
    }
    archive.into_inner().unwrap().finish().unwrap()
}

/// A repository with each kind of content under each attribute, an executable and a submodule.
fn create_repository(dir: &Path, submodule: &Path) {
    create_tagged(submodule, &[("inner.tpl", "a\n")]);

    let mut files = vec![("main.tf".to_owned(), "#\n"), ("run".to_owned(), "#!/bin/sh\n")];
    for extension in ["plain", "text", "auto", "lf", "crlf", "raw"] {
        let contents = [("lf", "a\nb\n"), ("mixed", "a\r\nb\n"), ("cr", "a\rb\n"), ("empty", "")];
        files.extend(contents.map(|(name, text)| (format!("{name}.{extension}"), text)));
    }
    files.push(("binary.plain".to_owned(), "\0\n"));
    let files: Vec<_> = files.iter().map(|(name, text)| (name.as_str(), *text)).collect();
    create_tagged(dir, &files);

    // The attributes come last, so that git has stored the files above as they are.
    fs::write(dir.join(".gitattributes"), ATTRIBUTES).unwrap();
    let url = submodule.to_str().unwrap();
    git(dir, &["-c", "protocol.file.allow=always", "submodule", "add", "--quiet", url, "sub"]);
    git(dir, &["add", "--chmod=+x", "run", "--", ".gitattributes"]);
    git(dir, &["commit", "--quiet", "--message", "more"]);
}

fn run_with_umask(context: &TestContext, umask: &str, dir: &str, program: &Path, arguments: &str) {
    let script = format!("umask {umask} && cd {dir} && exec \"$0\" {arguments}");
    let arguments = ["-c", &script, program.to_str().unwrap()];
    context.run_program(Path::new("/bin/sh"), arguments).expect_code(0);
}

fn mode(path: &Path) -> String {
    format!("{:o}", path.metadata().unwrap().permissions().mode() & 0o7777)
}

/// The mode and the content of each file of the installed modules in `root`.
fn installed_files(root: &Path) -> BTreeMap<String, String> {
    let dir = root.join(".terraform/modules");
    let mut files = BTreeMap::new();
    for name in tree::names(&dir) {
        let path = dir.join(&name);
        let is_own = name.split('/').any(|part| [".git", ".provender"].contains(&part));
        if path.is_file() && name.contains('/') && !is_own {
            let mode = mode(&path);
            // It is chance which call of a package the tool downloads, and gives the hidden files.
            let name = if name.contains("/.") { name.replace("second", "first") } else { name };
            files.insert(name, format!("{mode} {}", fs::read(path).unwrap().escape_ascii()));
        }
    }
    files
}

#[test]
fn modules_have_the_bytes_and_modes_that_the_tool_gives_them() {
    for tool in terraform::all_without_tls() {
        let fixture = RealToolFixture::with_tool(&tool, &TestRegistry::new([]));
        let context = &fixture.context;
        let server = TestServer::builder().transport(Transport::Plain).start();
        let entries = ARCHIVED.map(|(name, mode)| archive_entry(name, mode, b"#\n"));
        server.route("/m.zip", Reply::body(zip(&entries)));
        server.route("/m.tar.gz", Reply::body(tar_gz()));
        create_repository(&context.path("net"), &context.path("sub"));

        // A second call of a package gets a copy.
        let repository = format!("git::file://{}", context.path("net").display());
        let sources = [repository, server.url("/m.zip"), server.url("/m.tar.gz")];
        let calls = sources.iter().enumerate().flat_map(|(index, source)| {
            ["first", "second"].map(|name| call(&format!("{name}{index}"), source))
        });
        let configuration: String = calls.collect();
        context.write("locked/main.tf", &configuration);

        for (index, (settings, umask)) in MACHINES.into_iter().enumerate() {
            let settings = format!("[core]\n{settings}\n[protocol \"file\"]\nallow = always\n");
            fs::write(context.home().join(".gitconfig"), &settings).unwrap();
            let install = |name: &str, program: &Path, arguments: &str| {
                let dir = format!("{name}{index}");
                context.write(&format!("{dir}/main.tf"), &configuration);
                if name == "warm" {
                    let lock = context.read("locked/.provender.lock.hcl");
                    context.write(&format!("{dir}/.provender.lock.hcl"), lock);
                }

                run_with_umask(context, umask, &dir, program, arguments);
                installed_files(&context.work_dir().join(dir))
            };

            let provender = context.command(["--version"]).get_program().to_owned();
            let theirs = install("theirs", &tool.program, "init");
            assert!(theirs.len() > 70, "{theirs:?}");
            assert_eq!(
                install("cold", provender.as_ref(), "install --no-cache"),
                theirs,
                "{settings}"
            );

            if index == 0 {
                install("filled", provender.as_ref(), "install");
                fixture.provender(&["lock", "-C", "locked"]);
            }
            assert_eq!(
                install("warm", provender.as_ref(), "install --locked"),
                theirs,
                "{settings}"
            );
            for name in ["warm", "theirs", "cold"] {
                let dir = format!("{name}{index}");
                let lock = context.read("locked/.provender.lock.hcl");
                context.write(&format!("{dir}/.provender.lock.hcl"), lock);
                fixture.provender(&["verify", "-C", &dir]);
            }
        }
    }
}

/// An image is often built as root, and run as another user.
#[test]
fn directories_have_the_modes_that_the_tool_gives_them() {
    for tool in terraform::all_without_tls() {
        let fixture = RealToolFixture::with_tool(&tool, &TestRegistry::new([]));
        let context = &fixture.context;
        let server = TestServer::builder().transport(Transport::Plain).start();
        let entries = ["main.tf", "bin/run"].map(|name| archive_entry(name, 0o666, b"#\n"));
        server.route("/m.zip", Reply::body(zip(&entries)));
        let calls = ["first", "second"].map(|name| call(name, &server.url("/m.zip")));

        let install = |dir: &str, program: &Path, arguments: &str| {
            context.write(&format!("{dir}/main.tf"), calls.concat());
            run_with_umask(context, "022", dir, program, arguments);

            let modules = context.work_dir().join(dir).join(".terraform/modules");
            ["first", "first/bin", "second", "second/bin"].map(|name| mode(&modules.join(name)))
        };

        let theirs = install("theirs", &tool.program, "init");
        for dir in ["cold", "warm"] {
            assert_eq!(install(dir, &context.binary, "install"), theirs, "{dir}");
        }
    }
}

#[test]
fn mirrors_give_a_registry_module_the_bytes_and_modes_of_its_registry() {
    for tool in terraform::all() {
        let registry = TestRegistry::new([]);
        let entries = ARCHIVED.map(|(name, mode)| archive_entry(name, mode, b"#\n"));
        publish_module_version(&registry, "acme/zip/any", "1.0.0", &entries);
        publish_module_version(&registry, "acme/tar/any", "1.0.0", &entries);
        let location = Reply::status(204).header("X-Terraform-Get", "/m.tar.gz");
        registry.route("/v1/modules/acme/tar/any/1.0.0/download", location);
        registry.route("/m.tar.gz", Reply::body(tar_gz()));

        let mut context = TestContext::new();
        context.config(&services(&registry));
        let calls = ["zip", "tar"].map(|name| call(name, &format!("{HOST}/acme/{name}/any")));
        let install = |context: &TestContext, dir: &str, program: &Path, arguments: &str| {
            context.write(&format!("{dir}/main.tf"), calls.concat());
            run_with_umask(context, "027", dir, program, arguments);
            installed_files(&context.work_dir().join(dir))
        };
        let theirs = install(&context, "theirs", &tool.program, "init");
        assert_eq!(theirs.len(), 2 * ARCHIVED.len(), "{theirs:?}");

        let run = |line: &str| run_words(&context, line).expect_code(0);
        run("mirror --root theirs --to mirror");
        run("mirror copy --from mirror --to copy");
        let export = run("mirror export export.tar --mirror mirror --json").result();
        let digest = export["digest"].as_str().unwrap();
        run(&format!("mirror import export.tar --digest {digest} --mirror imported"));
        let server = MirrorServer::start(&context, "mirror");

        for (index, mirror) in
            ["../mirror", "../copy", "../imported", &server.url].iter().enumerate()
        {
            for cache in ["cold", "warm"] {
                let arguments = format!("install --mirror {mirror} --cache-dir ../cache{index}");
                let ours =
                    install(&context, &format!("{cache}{index}"), &context.binary, &arguments);
                assert_eq!(ours, theirs, "{mirror} {cache}");
            }
        }

        let mut client = TestContext::new();
        let service = format!("http://{}/modules/{HOST}/", server.address());
        client.config(&format!(
            "host \"{HOST}\" {{\n services = {{ \"modules.v1\" = \"{service}\" }}\n}}\n"
        ));
        assert_eq!(install(&client, "served", &tool.program, "init"), theirs);
    }
}
