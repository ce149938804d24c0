//! Promises 6 and 9, and the rules of the project file: a check reads an address as the request does.
//!
//! The tests generate spellings of a path, and look only at what arrives at a web server or at `ssh`.
//! A request counts for every owner that some server could read in its path.

use std::collections::BTreeSet;
use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, write_program};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::security::serve_module;
use provender_test_support::module::call;
use provender_test_support::{Reply, TestServer, exit_code};

const SEPARATORS: [&str; 9] = ["/", "%2F", "\\", "%5C", "?a=/", "#/", ";/", "%3F/", "\u{ff0f}"];
const PARENTS: [&str; 7] = ["..", "%2e%2e", "%252e%252e", "..;", "..%20", "\u{ff0e}\u{ff0e}", "x"];

/// Paths that start like one of the owners `acme` and `other`, and may lead to the other one. The
/// plain ones come last, so a test that sees them knows that the run has not stopped early.
fn spellings() -> Vec<String> {
    let mut paths = Vec::new();
    for separator in SEPARATORS {
        for parent in PARENTS {
            paths.push(format!("acme{separator}{parent}/other"));
            paths.push(format!("acme/x{separator}{parent}{separator}{parent}{separator}other"));
        }
    }

    let starts = ["_git", ".git", "acme.git", "other;", "other.", "%6Fther", "\u{ff4f}ther"];
    paths.extend(starts.map(|start| format!("{start}/acme")));
    paths.extend(["other", "acme"].map(str::to_owned));
    paths
}

/// The first directories that servers could read in `path`. Each of the steps is something that a
/// real server does, and any of them may be left out.
fn possible_owners(path: &str) -> BTreeSet<String> {
    let steps: [fn(&str) -> String; 6] = [
        decode,
        decode,
        |path| path.replace('\u{ff0e}', ".").replace('\u{ff0f}', "/").replace('\u{ff4f}', "o"),
        |path| path.replace('\\', "/"),
        |path| map_segments(path, |name| name.split(';').next().unwrap()),
        |path| map_segments(path, |name| name.trim_end_matches(' ')),
    ];

    let mut readings = BTreeSet::from([path.to_owned()]);
    for step in steps {
        let more: Vec<String> = readings.iter().map(|reading| step(reading)).collect();
        readings.extend(more);
    }

    // No server has an owner with other characters in its name.
    let is_name = |name: &String| name.chars().all(|c| c.is_ascii_lowercase() || "._".contains(c));
    readings.iter().filter_map(|reading| first_directory(reading)).filter(is_name).collect()
}

fn decode(path: &str) -> String {
    let escaped = path.replace('+', "%2B").replace('=', "%3D").replace('&', "%26");
    url::form_urlencoded::parse(escaped.as_bytes()).map(|(text, _)| text).collect()
}

fn map_segments(path: &str, change: fn(&str) -> &str) -> String {
    path.split('/').map(change).collect::<Vec<_>>().join("/")
}

/// The first directory of `path` after `..` is resolved.
fn first_directory(path: &str) -> Option<String> {
    let mut names = Vec::new();
    for name in path.split('/') {
        match name {
            "" | "." => {}
            ".." => drop(names.pop()),
            name => names.push(name),
        }
    }
    names.first().map(|name| name.trim_end_matches('.').to_lowercase())
}

/// A web server and an `ssh` that have no packages, and a login for the web server in `.netrc`.
struct OriginFixture {
    base: Fixture,
    server: TestServer,
}

impl OriginFixture {
    fn new() -> Self {
        let mut base = Fixture::with_providers([]);
        let server = TestServer::empty();
        let netrc = format!("machine {} login ci password hunter2\n", server.host());
        fs::write(base.cx.home().join(".netrc"), netrc).unwrap();

        let log = base.cx.write("ssh.log", "");
        let script = format!("printf '%s\\n' \"$2\" >>'{}'; exit 1", log.display());
        write_program(&base, "ssh", &script);
        base.cx.env("GIT_SSH", base.cx.path("ssh"));
        base.cx.env("GIT_SSH_VARIANT", "simple");

        Self { base, server }
    }

    /// Each spelling as an archive and as a repository.
    fn sources(&self) -> Vec<String> {
        let sources = spellings().into_iter().flat_map(|path| {
            let archive = format!("{}/{path}/m.zip", self.server.base_url().trim_end_matches('/'));
            [archive, format!("git::ssh://git@localhost/{path}/m.git")]
        });
        sources.collect()
    }

    /// Writes one root module for each source.
    fn write_roots(&self, sources: &[String]) {
        for (number, source) in sources.iter().enumerate() {
            let dir = format!("roots/{number:04}");
            self.base.cx.write(&format!("{dir}/main.tf"), escaped_call(source));
            self.base.backend_in(&dir);
        }
    }

    /// Writes one root module for each source, with a third party's module between the two.
    fn write_roots_with_third_party(&self, sources: &[String]) {
        let callers = sources.iter().enumerate().map(|(number, source)| {
            let path = format!("/third-party/{number}.zip");
            let archive = zip(&[archive_file("main.tf", &escaped_call(source))]);
            self.server.route(&path, Reply::body(archive));
            self.server.url(&path)
        });
        self.write_roots(&callers.collect::<Vec<_>>());
    }

    /// The paths of the web requests that have a login, except those for the calling modules.
    fn paths_with_login(&self) -> Vec<String> {
        let requests = self.server.requests().into_iter();
        let requests = requests.filter(|request| request.header("authorization").is_some());
        let paths = requests.map(|request| request.path().to_owned());
        paths.filter(|path| !path.starts_with("/third-party/")).collect()
    }

    /// The paths in the commands that `ssh` was to run, such as `git-upload-pack '/acme/m.git'`.
    fn ssh_paths(&self) -> Vec<String> {
        let log = self.base.cx.read("ssh.log");
        log.lines().map(|line| line.split('\'').nth(1).unwrap().to_owned()).collect()
    }

    /// Asserts that both servers were asked for `acme`, and for no owner that `is_allowed` rejects.
    fn assert_owners(&self, is_allowed: fn(&str) -> bool) {
        for paths in [self.paths_with_login(), self.ssh_paths()] {
            assert!(paths.iter().any(|path| path.starts_with("/acme/m.")), "{paths:?}");

            for path in paths {
                let owners = possible_owners(&path);
                assert!(owners.iter().all(|owner| is_allowed(owner)), "{path}: {owners:?}");
            }
        }
    }
}

fn escaped_call(source: &str) -> String {
    call("m", &source.replace('\\', "\\\\"))
}

const MIRROR: [&str; 4] = ["mirror", "--recursive", "--to=mirror", "--tool=terraform"];

#[test]
fn logins_reach_only_the_allowed_path() {
    let fixture = OriginFixture::new();
    fixture.write_roots_with_third_party(&fixture.sources());

    fixture.base.cx.run(MIRROR.iter().chain(&["--allow-host=localhost/acme"]));

    fixture.assert_owners(|owner| owner == "acme");
}

#[test]
fn allow_block_admits_only_its_owner() {
    let fixture = OriginFixture::new();
    fixture.write_roots(&fixture.sources());
    let rules = "deny \"**\" { reason = \"no\" }\nallow \"localhost/acme/**\" {}\n";
    fixture.base.cx.write("provender.hcl", rules);

    fixture.base.run(["install", "--recursive"]);

    fixture.assert_owners(|owner| owner == "acme");
}

#[test]
fn deny_block_refuses_every_spelling_of_its_owner() {
    let fixture = OriginFixture::new();
    let host = fixture.server.host();
    let mut sources = vec![
        format!("https:/{host}/other/m.zip"),
        format!("https:{host}/other/m.zip"),
        format!("https:/{host}/acme/..;/other/m.zip"),
        "git::ssh://git@%6Cocalhost/other/m.git".to_owned(),
        "git::ssh://git@LOCALHOST./other/m.git".to_owned(),
    ];
    sources.extend(fixture.sources());
    fixture.write_roots(&sources);
    fixture.base.cx.write("provender.hcl", "deny \"localhost/other/**\" { reason = \"no\" }\n");

    fixture.base.run(["install", "--recursive"]);

    fixture.assert_owners(|owner| owner != "other");
}

#[test]
fn deny_block_covers_a_registry_with_a_final_dot() {
    let mut fixture = Fixture::standard();
    let block = fixture.registry.host_block(&format!("{HOST}."));
    fixture.cx.config(&block);
    fixture.root([("acme/net", "1.0.0")]);
    let configuration = fixture.cx.read("main.tf").replace(HOST, &format!("{HOST}."));
    fixture.cx.write("main.tf", configuration);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net\" {{ reason = \"no\" }}\n"));

    fixture.install([]).expect_failure(exit_code::NOT_FOUND, "denied");
}

#[test]
fn cloud_credentials_reach_only_the_allowed_bucket() {
    let mut fixture = OriginFixture::new();
    fixture.base.cx.env("AWS_ENDPOINT_URL", fixture.server.base_url());
    fixture.base.cx.env("AWS_ACCESS_KEY_ID", "machine");
    fixture.base.cx.env("AWS_SECRET_ACCESS_KEY", "hunter2");

    // In a host name, the text before a separator would be the allowed host.
    let spellings = spellings();
    let hosts = spellings.iter().map(|path| path.replacen("acme", "acme.s3.amazonaws.com", 1));
    let names: Vec<String> = hosts.chain(spellings.clone()).collect();
    let sources = names.iter().flat_map(|name| {
        ["s3", "https"].map(|scheme| format!("s3::{scheme}://s3.amazonaws.com/{name}/m.zip"))
    });
    fixture.write_roots_with_third_party(&sources.collect::<Vec<_>>());

    let outcome = fixture.base.cx.run(MIRROR.iter().chain(&["--allow-host=acme.s3.amazonaws.com"]));

    // A store never resolves the name of an object, so only the first segment counts.
    let paths = fixture.paths_with_login();
    let buckets: BTreeSet<_> = paths.iter().filter_map(|path| path.split('/').nth(1)).collect();
    assert_eq!(buckets, BTreeSet::from(["acme"]));
    assert!(!outcome.stderr.contains("panicked"), "{outcome}");
}

#[test]
fn redirect_takes_the_machines_login_only_to_the_allowed_path() {
    let fixture = OriginFixture::new();
    let sources = spellings().into_iter().enumerate().map(|(number, target)| {
        let path = format!("/acme/{number}.zip");
        let target = target.replace(|c: char| !c.is_ascii(), "");
        fixture.server.route(&path, Reply::redirect(&format!("/{target}/m.zip")));
        fixture.server.url(&path)
    });
    fixture.write_roots_with_third_party(&sources.collect::<Vec<_>>());

    fixture.base.cx.run(MIRROR.iter().chain(&["--allow-host=localhost/acme"]));

    let paths = fixture.paths_with_login();
    assert!(paths.contains(&"/acme/m.zip".to_owned()), "{paths:?}");
    assert!(!fixture.server.requests_for("/other/m.zip").is_empty());
    for path in paths {
        assert!(possible_owners(&path).iter().all(|owner| owner == "acme"), "{path}");
    }
}

#[test]
fn hint_after_a_redirect_names_allow_host_only_where_that_helps() {
    let fixture = OriginFixture::new();
    let archive = zip(&[archive_file("main.tf", "")]);
    let refusal = || Reply::status(401).header("WWW-Authenticate", "Basic realm=files");
    fixture.server.route("/acme/m.zip", Reply::redirect("/store/m.zip"));
    fixture.server.route_fn("/store/m.zip", move |request| match request.header("authorization") {
        Some(_) => Reply::body(archive.clone()),
        None => refusal(),
    });
    fixture.write_roots_with_third_party(&[fixture.server.url("/acme/m.zip")]);
    let mirror =
        |allowed: &str| fixture.base.cx.run(MIRROR.iter().chain(&["--allow-host", allowed]));

    let outcome = mirror("localhost/acme").expect_code(exit_code::AUTHENTICATION);
    assert!(outcome.stderr.contains("pass `--allow-host localhost:[PORT]`"), "{outcome}");
    mirror(&fixture.server.host()).expect_code(0);

    // No option takes a login to another server.
    let other = TestServer::empty();
    other.route("/m.zip", refusal());
    fixture.server.route("/acme/far.zip", Reply::redirect(&other.url("/m.zip")));
    let fresh = OriginFixture::new();
    fresh.write_roots_with_third_party(&[fixture.server.url("/acme/far.zip")]);

    let outcome = fresh.base.cx.run(MIRROR.iter().chain(&["--allow-host=localhost"]));
    assert!(!outcome.expect_code(exit_code::AUTHENTICATION).stderr.contains("--allow-host"));
}

#[test]
fn redirect_keeps_the_login_in_the_source() {
    let fixture = OriginFixture::new();
    fixture.server.route("/acme/m.zip", Reply::redirect("/other/m.zip"));
    let source = format!("https://guest:guest@{}/acme/m.zip", fixture.server.host());
    fixture.write_roots_with_third_party(&[source]);

    fixture.base.cx.run(MIRROR.iter().chain(&["--allow-host=localhost/acme"]));

    let requests = fixture.server.requests_for("/other/m.zip");
    assert_eq!(requests[0].header("authorization"), Some("Basic Z3Vlc3Q6Z3Vlc3Q="));
}

#[test]
fn redirect_takes_the_login_of_an_oci_registry_only_to_the_allowed_path() {
    for scheme in ["Basic", "Bearer"] {
        let mut fixture = OriginFixture::new();
        let host = fixture.server.host();
        let logins = serde_json::json!({ "auths": { &host: { "auth": "Y2k6aHVudGVyMg==" } } });
        fixture.base.cx.write("docker/config.json", logins.to_string());
        fixture.base.cx.env("DOCKER_CONFIG", fixture.base.cx.work_dir().join("docker"));

        let challenge = format!("{scheme} realm=\"{}\"", fixture.server.url("/v2/acme/token"));
        let token = serde_json::json!({ "token": "registry-token" });
        fixture.server.route("/v2/acme/token", Reply::json(&token));
        fixture.server.route_fn("/v2/acme/m/manifests/latest", move |request| {
            match request.header("authorization") {
                Some(_) => Reply::redirect("/v2/other/m/manifests/latest"),
                None => Reply::status(401).header("WWW-Authenticate", &challenge),
            }
        });
        fixture.write_roots_with_third_party(&[format!("oci://{host}/acme/m")]);

        let allowed = "--allow-host=localhost/v2/acme";
        let outcome = fixture.base.run(["mirror", "-r", "--to=mirror", "--tool=tofu", allowed]);

        let requests = fixture.server.requests_for("/v2/other/m/manifests/latest");
        assert!(!requests.is_empty(), "{outcome}");
        assert!(requests.iter().all(|request| request.header("authorization").is_none()));
    }
}

#[test]
fn bucket_does_not_take_the_place_of_an_archive_with_the_same_url() {
    let fixture = Fixture::with_providers([]);
    let url = serve_module(&fixture, "/mods/m.zip", "");
    fixture.cx.write("main.tf", call("m", &url));
    fixture.mirror(["--root=."]).expect_code(0);

    fixture.cx.write("main.tf", call("m", &format!("s3::{url}")));

    fixture.install(["--mirror=mirror"]).expect_code(exit_code::NOT_FOUND);
}

#[test]
fn no_hint_offers_to_allow_a_metadata_service() {
    for host in ["metadata", "METADATA.google.internal.", "instance-data", "[fd00:ec2::254]"] {
        for source in [format!("https://{host}/m.zip"), format!("git::ssh://{host}/acme/m.git")] {
            let fixture = OriginFixture::new();
            fixture.write_roots_with_third_party(&[source]);

            let outcome = fixture.base.cx.run(MIRROR);

            assert!(outcome.stderr.contains("metadata service"), "{outcome}");
            assert!(!outcome.stderr.contains("--allow-host"), "{outcome}");
        }
    }
}
