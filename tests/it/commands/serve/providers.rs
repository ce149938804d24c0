//! Providers through a server that fills its mirror.

use std::io::{BufRead, BufReader, Read};
use std::net::TcpStream;
use std::{env, fs, thread};

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::pull_through::serve_with_upstream;
use provender_test_support::fixtures::served_mirror::{
    get_json, large_fixture, mirror_to, served_archive_path,
};
use provender_test_support::registry::paths;
use provender_test_support::serve::{MirrorServer, RawResponse};
use provender_test_support::signing::Signer;
use provender_test_support::{Dialect, Fault, ProviderSpec, Signing, TestRegistry, When, tree};
use sha2::{Digest, Sha256};

/// The versions in both protocols, which must agree.
fn versions(server: &MirrorServer) -> Vec<String> {
    let index = get_json(server, &format!("{NET}/index.json"));
    let versions: Vec<String> = index["versions"].as_object().unwrap().keys().cloned().collect();

    let list = get_json(server, &format!("{NET}/versions"));
    let listed = list["versions"].as_array().unwrap().iter().map(|entry| entry["version"].clone());
    assert_eq!(listed.collect::<Vec<_>>(), versions);
    versions
}

fn origin_path() -> String {
    paths::archive("acme/net", "1.0.0", LINUX)
}

/// The number of requests to the origin for the whole package.
fn downloads(fixture: &Fixture) -> usize {
    let requests = fixture.registry.requests_for(&origin_path());
    requests.iter().filter(|request| request.header("range").is_none()).count()
}

/// Requests the package, and waits for the first byte of its body.
fn begin_download(server: &MirrorServer) -> BufReader<TcpStream> {
    let socket = server.begin(&format!("GET /{}", served_archive_path("1.0.0")), &[], b"");
    let mut body = BufReader::new(socket);

    let head: Vec<_> =
        body.by_ref().lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    assert!(head[0].ends_with("200 OK"), "{head:?}");
    assert!(!body.fill_buf().unwrap().is_empty());
    body
}

fn digest(mut body: impl Read) -> Vec<u8> {
    let mut hasher = Sha256::new();
    let mut buffer = vec![0; 64 << 10];

    loop {
        match body.read(&mut buffer) {
            Ok(0) => return hasher.finalize().to_vec(),
            Ok(count) => hasher.update(&buffer[..count]),
            Err(error) => assert_eq!(error.kind(), std::io::ErrorKind::Interrupted, "{error}"),
        }
    }
}

#[test]
fn pull_through_gives_the_same_lock_file_and_a_valid_mirror() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let mut fixture = Fixture::with_providers([net]);
    fixture.root([("acme/net", "~> 1.0")]);
    fixture.install(["--no-cache"]).expect_code(0);
    let direct = fixture.lock_file();

    let server = serve_with_upstream(&fixture, &[]);
    server.configure(&mut fixture.cx);

    for is_stored in [false, true] {
        fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();
        fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
        fixture.registry.clear_requests();

        fixture.install(["--no-cache"]).expect_code(0);
        assert_eq!(fixture.lock_file(), direct);
        assert_eq!(fixture.registry.request_lines().is_empty(), is_stored);
    }

    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn only_the_request_for_a_package_downloads_it() {
    let net = ProviderSpec::new("acme/net").platforms([LINUX, "darwin_arm64"]).version("1.0.0");
    let builder = TestRegistry::builder().dialect(Dialect::OpenTofu).provider(net);
    let fixture = Fixture::from_builder(builder);
    let server = serve_with_upstream(&fixture, &[]);

    let metadata = get_json(&server, &format!("{NET}/1.0.0/download/linux/amd64"));
    assert_eq!(metadata["packages"].as_object().unwrap().len(), 2);

    let hashes = |platform| {
        get_json(&server, &format!("{NET}/1.0.0.json"))["archives"][platform]["hashes"].clone()
    };
    let zh = |platform| fixture.registry.zh("acme/net", "1.0.0", platform);
    assert_eq!(hashes(LINUX), serde_json::json!([zh(LINUX)]));

    let head = server.send(&format!("HEAD /{}", served_archive_path("1.0.0")), &[]);
    assert_eq!(head.status(), 200);
    assert_ne!(head.header("content-length"), Some("0"));
    assert_eq!(downloads(&fixture), 0);

    let package = server.get(&served_archive_path("1.0.0"));
    assert_eq!(package.body, fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX));
    assert_eq!(hashes(LINUX)[0], fixture.registry.h1("acme/net", "1.0.0", LINUX));
    assert_eq!(hashes("darwin_arm64"), serde_json::json!([zh("darwin_arm64")]));
}

#[test]
fn lists_are_kept_until_a_version_is_unknown_or_their_upstream_fails() {
    let net = |a, b| ProviderSpec::new("acme/net").version(a).version(b);
    let fixture = Fixture::with_providers([net("0.9.0", "1.0.0")]);
    mirror_to(&fixture, "mirror", &format!("{NET}@0.9.0"));
    let caching = serve_with_upstream(&fixture, &[]);
    let eager = serve_with_upstream(&fixture, &["--list-ttl", "0s"]);

    assert_eq!(versions(&caching), ["0.9.0", "1.0.0"]);
    assert_eq!(versions(&eager), ["0.9.0", "1.0.0"]);

    fixture.registry.publish(&net("1.0.0", "2.0.0"));
    assert_eq!(versions(&caching), ["0.9.0", "1.0.0"]);
    assert_eq!(versions(&eager), ["0.9.0", "1.0.0", "2.0.0"]);
    get_json(&caching, &format!("{NET}/2.0.0.json"));
    assert_eq!(versions(&caching), ["0.9.0", "1.0.0", "2.0.0"]);

    fixture.registry.fault(&paths::versions("acme/net"), Fault::status(400));
    assert_eq!(versions(&eager), ["0.9.0"]);

    let restarted = serve_with_upstream(&fixture, &[]);
    assert_eq!(versions(&restarted), ["0.9.0"]);
    get_json(&restarted, &format!("{NET}/0.9.0.json"));
    assert_eq!(restarted.get(&format!("{NET}/2.0.0.json")).status(), 502);
}

#[test]
fn without_arguments_only_the_public_hosts_are_upstreams() {
    let fixture = Fixture::standard();
    let server = MirrorServer::from_command(fixture.cx.command(["serve"]));

    let settings = server.get("settings/provender.tfrc").text();
    for host in ["registry.terraform.io", "registry.opentofu.org"] {
        assert!(settings.contains(&format!("host \"{host}\"")), "{settings}");
    }
    assert!(server.get("settings/gitconfig").text().contains("insteadOf = https://github.com/"));

    for path in [format!("{NET}/versions"), served_archive_path("1.0.0")] {
        assert_eq!(server.get(&path).status(), 404);
    }
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn token_and_private_locations_need_allow_host() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let builder = TestRegistry::builder().bearer_token("secret").separate_download_host();
    let mut fixture = Fixture::from_builder(builder.provider(net));
    fixture.cx.env("TF_TOKEN_registry_example_test", "secret");
    let status = |options: &[&str]| {
        serve_with_upstream(&fixture, options).get(&served_archive_path("1.0.0")).status()
    };

    assert_eq!(status(&[]), 502);
    assert!(
        fixture.registry.requests().iter().all(|request| request.header("authorization").is_none())
    );

    assert_eq!(status(&["--allow-host", HOST]), 502);
    assert_eq!(fixture.registry.downloads().request_lines(), [""; 0]);

    let downloads = format!("127.0.0.1:{}", fixture.registry.downloads().port());
    assert_eq!(status(&["--allow-host", HOST, "--allow-host", &downloads]), 200);
}

/// `PROVENDER_TEST_FULL_SIZE` makes it 200 clients and 100 MB.
#[test]
fn clients_share_one_download_that_outlives_the_first_of_them() {
    let is_full_size = env::var_os("PROVENDER_TEST_FULL_SIZE").is_some();
    let (count, size) = if is_full_size { (200, 100_000_000) } else { (8, 12 << 20) };
    let net = ProviderSpec::new("acme/net").payload_size(size).version("1.0.0");
    let fixture = Fixture::with_providers([net]);
    let package = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    fixture.registry.fault_when(&origin_path(), When::Nth(1), Fault::Stall { after: 2 << 20 });
    let server = serve_with_upstream(&fixture, &[]);

    drop(begin_download(&server));
    let bodies: Vec<_> = (0..count).map(|_| begin_download(&server)).collect();
    fixture.registry.resume_stalled();

    let clients: Vec<_> = bodies.into_iter().map(|body| thread::spawn(|| digest(body))).collect();
    let expected = digest(&package[..]);
    for client in clients {
        assert_eq!(client.join().unwrap(), expected);
    }

    assert_eq!(downloads(&fixture), 1);
    if let Some(peak) = server.peak_memory() {
        assert!(peak < 150 << 10, "{peak} KiB");
        println!("{count} clients, {} bytes, at most {peak} KiB", package.len());
    }
}

#[test]
fn truncated_origin_download_is_resumed_transparently() {
    let fixture = large_fixture();
    fixture.registry.fault_when(&origin_path(), When::Nth(1), Fault::Truncate { after: 2 << 20 });
    let package = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    let server = serve_with_upstream(&fixture, &[]);

    assert_eq!(digest(begin_download(&server)), digest(&package[..]));
    assert_eq!(downloads(&fixture), 1);
}

#[test]
fn wrong_package_is_neither_completed_nor_stored() {
    let net = || ProviderSpec::new("acme/net").payload_size(1 << 20);
    for (net, fault) in [
        (net().tampered(), None),
        (net().wrong_shasum(), None),
        (net().signing(Signing::UntrustedKey), None),
        (net().signing(Signing::OtherDocument), None),
        (net(), Some(Fault::Longer { extra: 1 << 20 })),
        (net(), Some(Fault::Truncate { after: 300 << 10 })),
    ] {
        let fixture = Fixture::with_providers([net.version("1.0.0")]);
        if let Some(fault) = fault {
            fixture.registry.fault(&origin_path(), fault);
        }

        let server = serve_with_upstream(&fixture, &[]);
        assert_incomplete(&server.get(&served_archive_path("1.0.0")));
        assert_nothing_stored(&fixture);
    }
}

#[test]
fn end_of_a_package_is_held_back_until_it_is_verified() {
    let net = ProviderSpec::new("acme/net").payload_size(2 << 20).tampered().version("1.0.0");
    let fixture = Fixture::with_providers([net]);
    let size = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX).len();
    fixture.registry.fault(&origin_path(), Fault::Stall { after: size - 1 });
    let server = serve_with_upstream(&fixture, &[]);

    let mut body = begin_download(&server);
    body.read_exact(&mut vec![0; 1 << 20]).unwrap();
    fixture.registry.resume_stalled();
    let received = (1 << 20) + body.read_to_end(&mut Vec::new()).unwrap();

    assert!(received <= size - (64 << 10), "{received} of {size}");
    assert_nothing_stored(&fixture);
}

#[test]
fn metadata_with_a_new_key_is_refused() {
    let fixture = Fixture::standard();
    mirror_to(&fixture, "mirror", &format!("{NET}@1.0.0"));

    let untrusted = Signer::untrusted().armor();
    let net =
        ProviderSpec::new("acme/net").signing(Signing::UntrustedKey).edit_download(|response| {
            response["signing_keys"]["gpg_public_keys"][0]["ascii_armor"] = untrusted.into();
        });
    fixture.registry.publish(&net.version("3.0.0"));

    let server = serve_with_upstream(&fixture, &[]);
    for path in [format!("{NET}/3.0.0/download/linux/amd64"), served_archive_path("3.0.0")] {
        assert_eq!(server.get(&path).status(), 502, "{path}");
    }
    assert_eq!(fixture.downloads("acme/net", "3.0.0"), 0);
}

fn assert_incomplete(response: &RawResponse) {
    let announced =
        response.header("content-length").map(|length| length.parse::<usize>().unwrap());
    let is_cut = response.status() == 200 && Some(response.body.len()) < announced;
    assert!(is_cut || response.status() == 502, "{}", response.head);
}

/// Asserts that the mirror has no files, apart from hidden partial downloads that can be resumed.
fn assert_nothing_stored(fixture: &Fixture) {
    let root = fixture.cx.work_dir().join("mirror");
    let mut names = if root.exists() { tree::names(&root) } else { Vec::new() };
    names.retain(|name| root.join(name).is_file() && !name.contains("/."));
    assert_eq!(names, [""; 0]);
}

#[test]
fn failed_download_is_logged_with_its_package_and_cause() {
    let fixture = Fixture::standard();
    fixture.registry.fault(&origin_path(), Fault::status(400));
    let mut server = serve_with_upstream(&fixture, &[]);
    assert_eq!(server.get(&served_archive_path("1.0.0")).status(), 502);

    let log = server.stop_and_read_log();
    let line = log.lines().find(|line| line.contains(&format!("{NET} 1.0.0: ")));
    assert!(line.is_some_and(|line| line.contains(" 400")), "{log}");
    assert!(!log.contains("the log has the cause"), "{log}");
}
