//! `terraform init` behind an air gap, from mirrors that `provender mirror` filled.

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, IDN_HOST, RealToolFixture, current_platform, is_archive, lock_text,
    portable_provider,
};
use provender_test_support::signing::Signer;
use provender_test_support::{TestRegistry, TestServer, terraform, tree};

/// A provider version to mirror, and a constraint that selects it.
struct Case {
    host: &'static str,
    version: &'static str,
    constraint: &'static str,
}

const CASES: [Case; 6] = [
    Case { host: HOST, version: "1.2.0", constraint: "~> 1.2" },
    Case { host: HOST, version: "1.3.0-Beta1", constraint: "1.3.0-Beta1" },
    Case { host: HOST, version: "1.3.0-rc.1", constraint: "1.3.0-rc.1" },
    Case { host: HOST, version: "1.1.0+b1", constraint: "1.1.0+b1" },
    Case { host: HOST, version: "1.1.0-RC.1+B.7", constraint: "1.1.0-RC.1+B.7" },
    Case { host: IDN_HOST, version: "1.3.0-Beta1", constraint: "1.3.0-Beta1" },
];

impl Case {
    fn source(&self) -> String {
        format!("{}/acme/net", self.host)
    }
}

fn registry() -> TestRegistry {
    let versions = ["1.0.0", "1.1.0+b1", "1.1.0-RC.1+B.7", "1.2.0", "1.3.0-Beta1", "1.3.0-rc.1"];
    let net =
        versions.iter().fold(portable_provider("acme/net"), |net, version| net.version(version));
    TestRegistry::new([net])
}

/// Mirrors all cases for all platforms into `mirror`, writes a root module for each, and stops the registry. Returns
/// the expected lock files, with hashes for these platforms.
fn with_filled_mirror(
    fixture: &RealToolFixture,
    registry: TestRegistry,
    platforms: &[String],
) -> Vec<String> {
    let mut arguments = vec!["mirror".to_owned(), "--to".to_owned(), "mirror".to_owned()];
    for case in &CASES {
        arguments.push(format!("{}@{}", case.source(), case.constraint));
    }
    for platform in [current_platform().as_str(), FOREIGN_PLATFORMS[0], FOREIGN_PLATFORMS[1]] {
        arguments.extend(["--platform".to_owned(), platform.to_owned()]);
    }
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    fixture.provender(&arguments);

    let mut locks = Vec::new();
    for (number, case) in CASES.iter().enumerate() {
        let source = case.source();
        fixture.root(&number.to_string(), &[(&source, case.constraint)]);
        let h1 = |platform: &String| registry.h1("acme/net", case.version, platform);
        let mut hashes: Vec<String> = platforms.iter().map(h1).collect();
        hashes.sort();
        locks.push(lock_text(&source, case.version, case.constraint, &hashes));
    }

    drop(registry);
    locks
}

fn filesystem_mirror(fixture: &mut RealToolFixture) {
    let path = fixture.context.work_dir().join("mirror");
    fixture.use_only_method(&format!("filesystem_mirror {{ path = \"{}\" }}", path.display()));
}

fn network_mirror(fixture: &mut RealToolFixture) -> TestServer {
    let server = TestServer::serve_directory(&fixture.context.work_dir().join("mirror"));
    fixture.use_only_method(&format!("network_mirror {{ url = \"{}\" }}", server.url("/")));
    server
}

fn assert_init_gives(fixture: &RealToolFixture, locks: &[String]) {
    let tool = fixture.tool.name;
    // OpenTofu also locks the archive that it compared with a network mirror's index.
    let is_expected = |line: &&str| tool != "tofu" || !line.contains("\"zh:");

    for (number, lock) in locks.iter().enumerate() {
        let dir = number.to_string();
        fixture.init(&dir);

        let written = fixture.lock(&dir);
        let written: String = written.split_inclusive('\n').filter(is_expected).collect();
        let expected = lock.replace("terraform init", &format!("{tool} init"));
        assert_eq!(written, expected, "case {number} by {}", fixture.tool.program.display());
    }
}

#[test]
fn filesystem_mirror_serves_every_kind_of_version_and_host() {
    for tool in terraform::all_without_tls() {
        let registry = registry();
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);
        let locks = with_filled_mirror(&fixture, registry, &[current_platform()]);
        filesystem_mirror(&mut fixture);
        assert_init_gives(&fixture, &locks);
    }
}

#[test]
fn network_mirror_serves_every_kind_of_version_and_host() {
    for tool in terraform::all() {
        let registry = registry();
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);
        let locks = with_filled_mirror(&fixture, registry, &[current_platform()]);
        let _server = network_mirror(&mut fixture);
        assert_init_gives(&fixture, &locks);
    }
}

#[test]
fn host_blocks_serve_the_publishers_signatures() {
    for tool in terraform::all() {
        let registry = registry();
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);
        let platforms =
            [current_platform(), FOREIGN_PLATFORMS[0].to_owned(), FOREIGN_PLATFORMS[1].to_owned()];
        let hashes = CASES.each_ref().map(|case| {
            let zh = |platform: &String| registry.zh("acme/net", case.version, platform);
            let mut hashes: Vec<String> = platforms.iter().map(zh).collect();
            hashes.push(registry.h1("acme/net", case.version, &current_platform()));
            hashes.sort();
            hashes
        });

        with_filled_mirror(&fixture, registry, &[]);
        let server = TestServer::serve_directory(&fixture.context.work_dir().join("mirror"));
        let block = |(host, dir): (&str, &str)| {
            let url = server.url(&format!("/{dir}/"));
            format!("host \"{host}\" {{\n  services = {{ \"providers.v1\" = \"{url}\" }}\n}}\n")
        };
        let hosts = [(HOST, HOST), (IDN_HOST, "xn--bcher-kva.example")];
        fixture.context.config(&hosts.map(block).concat());

        for (number, case) in CASES.iter().enumerate() {
            let dir = number.to_string();
            let outcome = fixture.init(&dir);
            let signer = Signer::publisher().key_id();
            assert!(outcome.stdout.contains(signer), "{outcome}");

            let lock = lock_text(&case.source(), case.version, case.constraint, &hashes[number]);
            let expected = lock.replace("terraform init", &format!("{} init", tool.name));
            assert_eq!(fixture.lock(&dir), expected, "case {number}");
        }
    }
}

#[test]
fn init_prints_what_is_held_back_and_denied() {
    let day = std::time::Duration::from_hours(24);
    for tool in terraform::all() {
        let versions = [("1.0.0", 30), ("1.1.0", 20), ("1.2.0", 1)];
        let net = versions.iter().fold(portable_provider("acme/net"), |net, (version, age)| {
            net.version(version).age(day * *age)
        });
        let registry = TestRegistry::new([net]);
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);
        let source = format!("{HOST}/acme/net");

        fixture.provender(&[
            "mirror",
            "--to",
            "mirror",
            "--all-versions",
            &format!("{source}@<1.2"),
        ]);

        let file = format!(
            "min_age = \"7d\"\ndeny \"{source}@1.1.0\" {{ reason = \"deletes buckets\" }}\n"
        );
        fixture.context.write("provender.hcl", file);
        fixture.provender(&["mirror", "--config=provender.hcl", "--to", "mirror", &source]);

        let server = TestServer::serve_directory(&fixture.context.work_dir().join("mirror"));
        let url = server.url(&format!("/{HOST}/"));
        let services = format!("{{ \"providers.v1\" = \"{url}\" }}");
        fixture.context.config(&format!("host \"{HOST}\" {{\n  services = {services}\n}}\n"));
        fixture.root("root", &[(&source, "")]);

        let printed = fixture.init("root").stdout.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(printed.contains("1.1.0 is denied: deletes buckets"), "{printed}");
        assert!(printed.contains("1.2.0 is held back until 20"), "{printed}");
        assert!(fixture.lock("root").contains("\"1.0.0\""), "{printed}");
    }
}

#[test]
fn mirrors_serve_every_platform() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let platforms =
        [current_platform(), FOREIGN_PLATFORMS[0].to_owned(), FOREIGN_PLATFORMS[1].to_owned()];
    let locks = with_filled_mirror(&fixture, registry, &platforms);
    let server = TestServer::serve_directory(&fixture.context.work_dir().join("mirror"));
    let mirrors = [
        format!("-net-mirror={}", server.url("/")),
        format!("-fs-mirror={}", fixture.context.work_dir().join("mirror").display()),
    ];

    for mirror in mirrors {
        for (number, lock) in locks.iter().enumerate() {
            let dir = number.to_string();
            let mut arguments = vec!["providers".to_owned(), "lock".to_owned(), mirror.clone()];
            arguments.extend(platforms.iter().map(|platform| format!("-platform={platform}")));
            let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();

            fixture.terraform(&dir, &arguments).expect_code(0);
            assert_eq!(&fixture.lock(&dir), lock, "case {number}, {mirror}");
            std::fs::remove_file(fixture.lock_path(&dir)).expect("it was just read");
        }
    }
}

#[test]
fn mirror_of_all_versions_gives_the_version_that_the_registry_would() {
    let registry = registry();
    let Some(mut fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let source = format!("{HOST}/acme/net");
    fixture.provender(&[
        "mirror",
        &source,
        "--all-versions",
        "--include-prereleases",
        "--to",
        "mirror",
    ]);

    let constraints = ["", "< 1.2", "~> 1.0", "1.1.0+b1", ">= 1.0, != 1.2"];
    for (number, constraint) in constraints.iter().enumerate() {
        for side in ["near", "far", "farther"] {
            fixture.root(&format!("{side}{number}"), &[(&source, constraint)]);
        }
        fixture.init(&format!("near{number}"));
    }

    filesystem_mirror(&mut fixture);
    for number in 0..constraints.len() {
        fixture.init(&format!("far{number}"));
    }

    let _server = network_mirror(&mut fixture);
    for (number, constraint) in constraints.iter().enumerate() {
        fixture.init(&format!("farther{number}"));

        let version = |side: &str| {
            let lock = fixture.lock(&format!("{side}{number}"));
            let lines = lock.lines().filter(|line| !line.contains("\"zh:"));
            lines.collect::<Vec<_>>().join("\n")
        };
        assert_eq!(version("far"), version("near"), "{constraint}");
        assert_eq!(version("farther"), version("near"), "{constraint}");
    }
}

#[test]
fn lock_file_of_the_connected_side_holds_on_the_air_gapped_side() {
    for tool in terraform::all() {
        let registry = registry();
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);

        fixture.root("near", &[(&format!("{HOST}/acme/net"), "~> 1.0")]);
        fixture.init("near");
        let lock = fixture.lock("near");

        fixture.provender(&["mirror", "--lock", "near/.terraform.lock.hcl", "--to", "mirror"]);
        drop(registry);

        filesystem_mirror(&mut fixture);
        std::fs::remove_dir_all(fixture.context.work_dir().join("near/.terraform"))
            .expect("init made it");
        fixture.init("near");
        assert_eq!(fixture.lock("near"), lock);

        let _server = network_mirror(&mut fixture);
        std::fs::remove_dir_all(fixture.context.work_dir().join("near/.terraform"))
            .expect("init made it");
        fixture.init("near");
        assert_eq!(fixture.lock("near"), lock);
    }
}

#[test]
fn filesystem_mirror_serves_a_host_with_a_port() {
    let registry = registry();
    let Some(mut fixture) = RealToolFixture::without_tls(&registry) else {
        return;
    };

    let source = format!("{}/acme/net", registry.host());
    fixture.root("a", &[(&source, "~> 1.2")]);
    let outcome = fixture.provender(&["mirror", "--root", "a", "--to", "mirror"]);
    assert!(outcome.stderr.contains("port"), "{outcome}");

    let h1 = registry.h1("acme/net", "1.2.0", &current_platform());
    drop(registry);

    filesystem_mirror(&mut fixture);
    fixture.init("a");
    assert_eq!(fixture.lock("a"), lock_text(&source, "1.2.0", "~> 1.2", &[h1]));
}

#[test]
fn leftovers_of_a_killed_run_are_harmless() {
    let registry = registry();
    let Some(mut fixture) = RealToolFixture::without_tls(&registry) else {
        return;
    };

    let locks = with_filled_mirror(&fixture, registry, &[current_platform()]);
    let names = tree::names(&fixture.context.work_dir().join("mirror"));
    for archive in names.iter().filter(|name| is_archive(name)) {
        let (dir, _) = archive.rsplit_once('/').expect("archives lie deeper");
        fixture.context.write(&format!("mirror/{dir}/.provender-aB3dE6gH9j.tmp"), "half");
        fixture.context.write(&format!("mirror/{dir}/.provender-bB3dE6gH9j.tmp/half"), "half");
    }

    filesystem_mirror(&mut fixture);
    assert_init_gives(&fixture, &locks);
}
