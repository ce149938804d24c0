//! `provender mirror` and `terraform providers mirror` can add to each other's mirrors.

use provender_foundation::fs::is_executable;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    IDN_HOST, RealToolFixture, current_platform, is_archive, lock_text, package_requests,
    portable_provider,
};
use provender_test_support::{TestRegistry, TestServer, archive};

#[test]
fn mirror_of_terraform_can_be_continued() {
    let registry = TestRegistry::new([
        portable_provider("acme/net").version("1.0.0").version("1.2.0"),
        portable_provider("acme/dns").version("2.0.0"),
    ]);
    let Some(mut fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let net = format!("{HOST}/acme/net");
    let dns = format!("{HOST}/acme/dns");
    let idn = format!("{IDN_HOST}/acme/net");
    fixture.root("a", &[(&net, "1.0.0"), (&dns, ""), (&idn, "1.0.0")]);
    fixture.terraform("a", &["providers", "mirror", "../mirror"]).expect_code(0);

    registry.clear_requests();
    let old = format!("{net}@1.0.0");
    fixture.provender(&["mirror", &net, &old, &idn, "--to", "mirror"]);
    // The archive without a catalog entry matches the registry's, so it is not downloaded again.
    let archives = package_requests(&registry);
    assert_eq!(archives.iter().filter(|line| is_archive(line)).count(), 2, "{archives:?}");

    registry.clear_requests();
    fixture.provender(&["mirror", &net, &old, &idn, "--to", "mirror"]);
    assert_eq!(package_requests(&registry), [""; 0]);

    let h1 = |address, version| registry.h1(address, version, &current_platform());
    let cases = [
        (&net, "1.0.0", h1("acme/net", "1.0.0")),
        (&net, "1.2.0", h1("acme/net", "1.2.0")),
        (&dns, "2.0.0", h1("acme/dns", "2.0.0")),
        (&idn, "1.2.0", h1("acme/net", "1.2.0")),
        (&idn, "1.0.0", h1("acme/net", "1.0.0")),
    ];
    drop(registry);

    let mirror = fixture.context.work_dir().join("mirror");
    let server = TestServer::serve_directory(&mirror);
    let methods = [
        format!("filesystem_mirror {{ path = \"{}\" }}", mirror.display()),
        format!("network_mirror {{ url = \"{}\" }}", server.url("/")),
    ];

    for (kind, method) in methods.iter().enumerate() {
        fixture.use_only_method(method);
        for (number, (source, version, h1)) in cases.iter().enumerate() {
            if kind == 1 && number == 4 {
                // `terraform` put the archive of the Unicode host under a name that its own client does not ask for.
                continue;
            }

            let dir = format!("far{kind}{number}");
            fixture.root(&dir, &[(source, version)]);
            fixture.init(&dir);
            let expected = lock_text(source, version, version, std::slice::from_ref(h1));
            assert_eq!(fixture.lock(&dir), expected, "{method}");
        }
    }
}

#[test]
fn mirror_can_be_continued_by_terraform_and_back() {
    let registry = TestRegistry::new([portable_provider("acme/net")
        .version("1.0.0")
        .version("1.1.0")
        .version("1.3.0-Beta1")]);
    let Some(mut fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let sources = [HOST, IDN_HOST].map(|host| format!("{host}/acme/net"));
    let ours: Vec<String> = sources
        .iter()
        .flat_map(|source| ["1.0.0", "1.3.0-Beta1"].map(|version| format!("{source}@{version}")))
        .collect();
    let mut arguments = vec!["mirror", "--to", "mirror"];
    arguments.extend(ours.iter().map(String::as_str));
    fixture.provender(&arguments);

    fixture.root("a", &[(&sources[0], "1.1.0"), (&sources[1], "1.1.0")]);
    fixture.terraform("a", &["providers", "mirror", "../mirror"]).expect_code(0);

    // Terraform's index files omit archives outside its own layout. Our next run lists them again.
    registry.clear_requests();
    fixture.provender(&arguments);
    let requests = package_requests(&registry);
    assert!(!requests.iter().any(|line| is_archive(line)), "{requests:?}");
    drop(registry);

    let server = TestServer::serve_directory(&fixture.context.work_dir().join("mirror"));
    fixture.use_only_method(&format!("network_mirror {{ url = \"{}\" }}", server.url("/")));
    for (number, address) in ours.iter().enumerate() {
        let (source, version) = address.split_once('@').expect("it was put together so");
        let dir = format!("far{number}");
        fixture.root(&dir, &[(source, version)]);
        fixture.init(&dir);
    }

    fixture.root("b", &[(&sources[0], "1.1.0")]);
    fixture.init("b");
}

#[test]
fn unpacked_provider_matches_its_lock_file_across_an_air_gap() {
    let Some(fixture) = RealToolFixture::without_registry() else {
        return;
    };

    let source = format!("{HOST}/acme/cmdb");
    let dir = format!("{source}/1.0.0/{}", current_platform());
    let entries = archive::release_entries("cmdb", "1.0.0", "5", 13 << 20);
    for entry in &entries {
        fixture.context.write(&format!("outside/{dir}/{}", entry.name), &entry.content);
    }

    fixture.root("a", &[(&source, "1.0.0")]);
    fixture.terraform("a", &["init", "-plugin-dir=../outside"]).expect_code(0);

    let export = fixture.provender(&["mirror", "export", "a.tar", "--mirror", "outside"]);
    let digest = export.stdout.trim();
    fixture.provender(&["mirror", "import", "a.tar", "--mirror", "inside", "--digest", digest]);

    fixture.root("b", &[(&source, "1.0.0")]);
    fixture.context.write("b/.terraform.lock.hcl", fixture.lock("a"));
    fixture.terraform("b", &["init", "-plugin-dir=../inside", "-lockfile=readonly"]).expect_code(0);

    let plugin = format!("b/.terraform/providers/{dir}/{}", entries[1].name);
    assert!(is_executable(&fixture.context.work_dir().join(plugin)).unwrap());
}
