//! The same CLI configuration leads both programs to the same source and the same lock file.

use std::fs;
use std::path::PathBuf;

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, current_platform, package_requests, portable_provider,
};
use provender_test_support::{TestRegistry, TestServer, exit_code, terraform};

use super::root_pair::{ROOT_DIRS, RootPair};

/// Installation methods, a version constraint, and the exit code that `provender` must have.
struct Case {
    methods: &'static str,
    constraint: &'static str,
    code: i32,
}

const fn case(methods: &'static str, constraint: &'static str) -> Case {
    Case { methods, constraint, code: 0 }
}

const fn failing(methods: &'static str, constraint: &'static str, code: i32) -> Case {
    Case { methods, constraint, code }
}

/// The directory `PACKED` has `acme/net` 1.0.0 and 1.2.0, and `UNPACKED` has only 1.0.0. `MIRROR`
/// serves `PACKED` as a network mirror. The registry has 1.0.0, 1.2.0 and a prerelease.
const CASES: [Case; 19] = [
    case("direct {}", ""),
    case("filesystem_mirror {\n path = \"PACKED\"\n}", ""),
    case("filesystem_mirror {\n path = \"PACKED\"\n}", "1.0.0"),
    case("filesystem_mirror {\n path = \"UNPACKED\"\n}", ""),
    case("network_mirror {\n url = \"MIRROR\"\n}", ""),
    case("filesystem_mirror {\n path = \"PACKED\"\n}\ndirect {}", ""),
    case("direct {}\nfilesystem_mirror {\n path = \"PACKED\"\n}", ""),
    case("filesystem_mirror {\n path = \"UNPACKED\"\n}\ndirect {}", ""),
    case("filesystem_mirror {\n path = \"UNPACKED\"\n}\ndirect {}", "1.0.0"),
    case(
        "filesystem_mirror {\n path = \"UNPACKED\"\n}\nfilesystem_mirror {\n path = \"PACKED\"\n}",
        "1.0.0",
    ),
    case(
        "filesystem_mirror {\n path = \"PACKED\"\n}\nfilesystem_mirror {\n path = \"UNPACKED\"\n}",
        "1.0.0",
    ),
    case(
        "network_mirror {\n url = \"MIRROR\"\n include = [\"HOST/acme/*\"]\n}\ndirect {\n exclude = [\"HOST/acme/*\"]\n}",
        "",
    ),
    case("network_mirror {\n url = \"MIRROR\"\n exclude = [\"HOST/*/*\"]\n}\ndirect {}", ""),
    case("filesystem_mirror \"label\" {\n path = \"PACKED\"\n}", ""),
    case(
        "foo {}\nfilesystem_mirror {\n path = \"UNPACKED\"\n}\nfilesystem_mirror {}\nnetwork_mirror {\n url = \"http://x/\"\n}",
        "",
    ),
    failing("", "", exit_code::NOT_FOUND),
    failing(
        "filesystem_mirror {\n path = \"PACKED\"\n include = [\"HOST/other/*\"]\n}",
        "",
        exit_code::NOT_FOUND,
    ),
    failing("filesystem_mirror {\n path = \"UNPACKED\"\n}", "1.2.0", exit_code::NOT_FOUND),
    failing("filesystem_mirror {\n path = \"none\"\n}\ndirect {}", "", exit_code::LOCAL),
];

/// Mirrors to choose from.
struct Mirrors {
    packed: PathBuf,
    unpacked: PathBuf,
    server: TestServer,
}

impl Mirrors {
    fn create(roots: &RootPair) -> Self {
        let work = roots.base.context.work_dir();
        let address = format!("{HOST}/acme/net");
        roots.base.provender(&["mirror", &address, "--all-versions", "--to", "packed"]);
        let one = format!("{address}@1.0.0");
        roots.base.provender(&["install", &one, "--dir", "unpacked"]);

        let packed = work.join("packed");
        Self {
            server: TestServer::serve_directory(&packed),
            packed,
            unpacked: work.join("unpacked"),
        }
    }

    fn substitute(&self, text: &str) -> String {
        text.replace("UNPACKED", self.unpacked.to_str().expect("text"))
            .replace("PACKED", self.packed.to_str().expect("text"))
            .replace("MIRROR", &self.server.url("/"))
            .replace("HOST", HOST)
    }
}

/// The symlink target of a root module's installed package, if it is a symlink.
fn link(roots: &RootPair, dir: &str) -> Option<PathBuf> {
    let base = roots.base.context.work_dir().join(dir);
    let base = base.join(format!(".terraform/providers/{HOST}/acme/net"));
    let version = fs::read_dir(&base).ok()?.next()?.ok()?.path();
    fs::read_link(version.join(current_platform())).ok()
}

/// Deletes both root modules, and empties the cache.
fn reset(roots: &RootPair) {
    for dir in ROOT_DIRS {
        let root = roots.base.context.work_dir().join(dir);
        if root.is_dir() {
            fs::remove_dir_all(root).expect("it is there");
        }
    }

    roots.clear_cache();
    fs::create_dir_all(roots.base.context.cache().join("v1")).expect("it was there");
}

#[test]
fn both_choose_the_same_source() {
    let Some(mut roots) = RootPair::create() else {
        return;
    };
    let mirrors = Mirrors::create(&roots);
    let hosts = roots.registry.host_block(HOST);

    for Case { methods, constraint, code } in CASES {
        let methods = mirrors.substitute(methods);
        let config = format!("{hosts}\nprovider_installation {{\n{methods}\n}}\n");
        roots.base.context.config(&config);
        reset(&roots);
        roots.require(&[("net", constraint)]);
        roots.registry.clear_requests();

        let what = format!("{methods} {constraint}");
        if code == 0 {
            roots.assert_same(&what);
        } else {
            roots.assert_both_fail(&what, code);
        }
        assert_eq!(link(&roots, ROOT_DIRS[0]), link(&roots, ROOT_DIRS[1]), "{what}");

        let mut requests = package_requests(&roots.registry);
        requests.retain(|line| line.starts_with("GET") && line.contains("/download/"));
        requests.sort();
        let once: Vec<_> = requests.chunks(2).map(|pair| pair[0].clone()).collect();
        let twice: Vec<_> = once.iter().flat_map(|line| [line.clone(), line.clone()]).collect();
        assert_eq!(requests, twice, "{what}: one program asked the registry, the other did not");
    }
}

#[test]
fn both_read_the_same_methods_from_json() {
    let Some(mut roots) = RootPair::create() else {
        return;
    };
    let mirrors = Mirrors::create(&roots);

    for (text, code) in [
        (
            "{\"provider_installation\": {\"filesystem_mirror\": [{\"path\": \"UNPACKED\"}], \"direct\": [{\"exclude\": [\"HOST/*/*\"]}]}}",
            0,
        ),
        (
            "{\"provider_installation\": {\"filesystem_mirror\": [{\"path\": \"UNPACKED\", \"include\": [\"a/b\"]}, {\"path\": \"PACKED\"}]}}",
            0,
        ),
        (
            "{\"provider_installation\": {\"filesystem_mirror\": {\"path\": \"PACKED\"}}}",
            exit_code::NOT_FOUND,
        ),
        (
            "{\"provider_installation\": [{\"filesystem_mirror\": {\"path\": \"PACKED\"}, \"direct\": {}}]}",
            exit_code::NOT_FOUND,
        ),
    ] {
        roots.base.context.config(&mirrors.substitute(text));
        reset(&roots);
        roots.require(&[("net", "")]);

        if code == 0 {
            roots.assert_same(text);
        } else {
            roots.assert_both_fail(text, code);
        }
        assert_eq!(link(&roots, ROOT_DIRS[0]), link(&roots, ROOT_DIRS[1]), "{text}");
    }
}

#[test]
fn both_look_into_the_same_implied_directories() {
    let Some(mut roots) = RootPair::create() else {
        return;
    };

    let mirrors = Mirrors::create(&roots);
    let hosts = roots.registry.host_block(HOST);
    roots.base.context.config(&hosts);
    roots.base.context.env("XDG_DATA_DIRS", roots.base.context.path("shared"));

    let context = &roots.base.context;
    let mut implied_dirs =
        vec![context.terraform_dir().join("plugins"), context.implied_mirror_dir()];
    if cfg!(target_os = "linux") {
        implied_dirs.push(context.path("shared/terraform/plugins"));
    }

    for plugins in implied_dirs {
        fs::create_dir_all(plugins.parent().expect("it has one")).expect("it can be made");
        fs::rename(&mirrors.unpacked, &plugins).expect("one file system");
        reset(&roots);
        roots.require(&[("net", ""), ("dns", "")]);

        let lock = roots.assert_same(&plugins.to_string_lossy());
        // The directory hides the registry's newer version of `acme/net`.
        assert!(lock.contains("version = \"1.0.0\""), "{lock}");
        let links = ROOT_DIRS.map(|dir| link(&roots, dir));
        assert!(links[0].is_some() && links[0] == links[1], "{links:?}");

        fs::rename(&plugins, &mirrors.unpacked).expect("one file system");
    }
}

#[test]
fn version_missing_from_a_mirror_fails_init_but_not_install() {
    for tool in terraform::all() {
        let registry =
            TestRegistry::new([portable_provider("acme/net").version("1.0.0").version("1.2.0")]);
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);
        let source = format!("{HOST}/acme/net");
        fixture.provender(&["mirror", &format!("{source}@1.0.0"), "--to", "mirror"]);

        let server = TestServer::serve_directory(&fixture.context.work_dir().join("mirror"));
        fixture.context.config(&format!(
            "{}provider_installation {{\n  network_mirror {{\n    url = \"{}\"\n  }}\n  direct {{}}\n}}\n",
            registry.host_block(HOST),
            server.url("/")
        ));
        for dir in ["ours", "theirs"] {
            fixture.root(dir, &[(&source, "")]);
        }

        let theirs = fixture.terraform("theirs", &["init", "-no-color"]);
        assert_eq!(theirs.code, exit_code::TOOL_ERROR, "{theirs}");

        let ours = fixture.install("ours");
        assert!(ours.stderr.contains("cannot download"), "{ours}");
        // Once the package is installed, the tool need not download it, and succeeds.
        fixture.init("ours");
    }
}
