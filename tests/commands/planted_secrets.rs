//! Six secrets, searched for in everything that commands leave or show.

use std::fs;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::mirror_modules::{commit, git, publish, scene};
use super::module_scene::{call, file};
use super::scene::{HOST, Scene, module};
use crate::support::archive::zip;
use crate::support::{Reply, TestServer};

// Each has a word that nothing else has.
const TOKEN: &str = "token-quokka";
const GIT: &str = "git-wombat";
const QUERY: &str = "signed-numbat";
const NETRC: &str = "netrc-bilby";
const KEY: &str = concat!("-----BEGIN OPENSSH PRIVATE", " KEY-----\nkey-dunnart\n");
const PROXY: &str = "proxy-potoroo";

/// The secrets in the forms in which programs write them.
fn traces() -> Vec<String> {
    let plain = [TOKEN, GIT, QUERY, NETRC, "key-dunnart", PROXY];
    let logins = [GIT, NETRC, PROXY].map(|password| STANDARD.encode(format!("ci:{password}")));
    let encoded = logins.into_iter().chain([STANDARD.encode(KEY)]);
    plain.map(str::to_owned).into_iter().chain(encoded).collect()
}

/// A server of modules, one of which is for those with `GIT`, and one for those with `NETRC`.
fn server(scene: &mut Scene) -> TestServer {
    let web = scene.cx.path("web");
    let work = scene.cx.path("work");
    fs::create_dir_all(&work).unwrap();
    fs::write(work.join("main.tf"), "").unwrap();
    git(&work, &["init", "--quiet", "--initial-branch=main"]);
    commit(&work);
    let bare = web.join("git/net.git");
    git(&work, &["clone", "--quiet", "--bare", ".", bare.to_str().unwrap()]);
    git(&bare, &["update-server-info"]);
    let server = TestServer::builder().directory(&web).start();
    server.route("/files/mod.zip", Reply::body(zip(&[file("main.tf", "")])));
    server.guard(|request| {
        let password = if request.path().starts_with("/git/") { GIT } else { NETRC };
        let expected = format!("Basic {}", STANDARD.encode(format!("ci:{password}")));
        let may_pass = request.header("authorization") == Some(expected.as_str());
        let refusal = Reply::status(401).header("WWW-Authenticate", "Basic realm=\"x\"");
        (!may_pass).then_some(refusal)
    });
    scene.cx.env("GIT_SSL_CAINFO", server.ca_file());
    let netrc = format!("machine {} login ci password {NETRC}\n", server.host());
    fs::write(scene.cx.home().join(".netrc"), netrc).unwrap();
    server
}

/// The files below `dir` that have a trace of a secret.
fn tainted(dir: &Path) -> Vec<String> {
    let mut found = Vec::new();
    let Ok(entries) = fs::read_dir(dir) else {
        return found;
    };
    for path in entries.map(|entry| entry.unwrap().path()) {
        if path.is_dir() && !path.is_symlink() {
            found.extend(tainted(&path));
            continue;
        }
        let text = fs::read(&path).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        let traces = traces().into_iter().filter(|trace| text.contains(trace));
        found.extend(traces.map(|trace| format!("{}: {trace}", path.display())));
    }
    found
}

#[test]
fn no_secret_is_shown_or_left_anywhere() {
    let mut scene = scene();
    let server = server(&mut scene);
    scene.cx.env("TF_TOKEN_registry_example_test", TOKEN);
    // Another host fails, and its error names what was tried.
    scene.cx.env("NO_PROXY", "localhost");
    scene.cx.env("HTTPS_PROXY", format!("http://ci:{PROXY}@127.0.0.1:1"));
    publish(&scene, "acme/plain/any", &["1.0.0"], &[file("main.tf", "")]);
    let (host, key) = (server.host(), STANDARD.encode(KEY));
    let works = call("git", &format!("git::https://ci:{GIT}@{host}/git/net.git"))
        + &call("zip", &format!("https://{host}/files/mod.zip?X-Amz-Signature={QUERY}"))
        + &call("plain", &format!("{HOST}/acme/plain/any"))
        + &module([("acme/net", "")]);
    let fails = call("ssh", &format!("git::ssh://git@127.0.0.1:1/x.git?sshkey={key}"))
        + &call("far", &format!("https://ci:{GIT}@far.example.test/x.zip?sig={QUERY}"));
    scene.cx.write("root/main.tf", works.clone());
    scene.cx.write("bad/main.tf", works + &fails);
    scene.cx.env("GIT_SSH_COMMAND", "false");
    let mut shown = Vec::new();
    let mut run = |arguments: &[&str], code: Option<i32>| {
        let outcome = scene.cx.run(arguments);
        assert_eq!(Some(outcome.code), code.or(Some(outcome.code)), "{outcome}");
        shown.push(format!("{outcome}\n"));
    };
    for root in ["root", "bad"] {
        let code = (root == "root").then_some(0);
        run(&["-C", root, "install", "-vv"], code);
        run(&["-C", root, "lock", "-vv", "--json"], code);
        run(&["-C", root, "verify", "-vv"], code);
        run(&["-C", root, "outdated", "-vv"], None);
        run(&["mirror", "-vv", "--root", root, "--to", "mirror"], code);
        run(&["mirror", "--json", "--root", root, "--to", "mirror"], code);
    }
    run(&["verify", "-vv", "--mirror", "mirror"], Some(0));
    run(&["explain", "-vv", &format!("{HOST}/acme/net")], None);
    for command in [
        &["-C", "root", "list"][..],
        &["list", "--mirror", "mirror"],
        &["prune", "--mirror", "mirror"],
        &["versions", &format!("{HOST}/acme/net")],
        &["auth", "status"],
        &["cache", "info"],
        &["cache", "verify"],
        &["cache", "gc"],
    ] {
        for output in ["-vv", "--json"] {
            run(&[command, &[output]].concat(), Some(0));
        }
    }
    run(&["install", &format!("-var=token={TOKEN}")], Some(2));
    for command in ["login", "logout"] {
        run(&[command, "-vv", HOST], None);
    }
    let shown = shown.concat();
    let mut found: Vec<String> = traces().into_iter().filter(|it| shown.contains(it)).collect();
    assert_eq!(found, [""; 0], "{shown}");
    found.extend(tainted(&scene.cx.cache()));
    found.extend(tainted(&scene.cx.path("tmp")));
    found.extend(tainted(&scene.cx.work().join("mirror")));
    for root in ["root", "bad"] {
        found.extend(tainted(&scene.cx.work().join(root)));
    }
    // The configuration itself has the sources, and the tools compare them with their record of modules.
    found.retain(|it| !it.contains("/main.tf: ") && !it.contains("/modules.json: "));
    assert_eq!(found, [""; 0]);
}
