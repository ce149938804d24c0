//! A registry, and a server with private repositories and archives.

use std::fs;
use std::path::PathBuf;

use super::fixture::{Fixture, HOST};
use crate::commands::mirror::modules::{
    commit, locate, mirror_dir, publish, registry_with_modules,
};
use crate::support::module::call;
use crate::support::repository::git;
use crate::support::{Outcome, Reply, TestServer, tree};

/// A registry, and a server that requires a login below `/private`. The login is in `.netrc`.
pub(super) struct PrivateServerFixture {
    pub(super) fixture: Fixture,
    pub(super) server: TestServer,
    pub(super) web: PathBuf,
}

impl PrivateServerFixture {
    pub(super) fn new() -> Self {
        let mut fixture = registry_with_modules();
        let web = fixture.cx.path("web");
        fs::create_dir_all(web.join("private")).unwrap();

        let server = TestServer::builder().directory(&web).start();
        server.intercept(|request| {
            let is_open = !request.path().starts_with("/private/");
            let login = request.header("authorization");
            if is_open || login == Some("Basic Y2k6aHVudGVyMg==") {
                return None;
            }

            Some(Reply::status(401).header("WWW-Authenticate", "Basic realm=\"x\""))
        });

        fixture.cx.env("GIT_SSL_CAINFO", server.ca_file());
        let guarded = Self { fixture, server, web };
        guarded
            .write_netrc(&format!("machine {} login ci password hunter2\n", guarded.server.host()));
        guarded
    }

    /// Writes `.netrc`. Each entry is repeated without its port, because git looks up only the hostname.
    pub(super) fn write_netrc(&self, text: &str) {
        let for_git = text.replace(&format!(":{}", self.server.port()), "");
        let home = self.fixture.cx.home();
        fs::write(home.join(".netrc"), format!("{text}{for_git}")).unwrap();
    }

    pub(super) fn git_settings(&self, text: &str) {
        fs::write(self.fixture.cx.home().join(".gitconfig"), text).unwrap();
    }

    /// Publishes a repository at `path` on the server, and returns its module source.
    pub(super) fn repository(&self, path: &str, content: &str, submodule: Option<&str>) -> String {
        let work = self.fixture.cx.path(&path.replace('/', "-"));
        fs::create_dir_all(&work).unwrap();
        fs::write(work.join("main.tf"), content).unwrap();

        git(&work, &["init", "--quiet", "--initial-branch=main"]);
        if let Some(url) = submodule {
            let names = format!("[submodule \"sub\"]\n\tpath = sub\n\turl = {url}\n");
            fs::write(work.join(".gitmodules"), names).unwrap();
            let head = self.fixture.cx.path("private-net.git/.git/refs/heads/main");
            let commit = fs::read_to_string(head).unwrap();
            let entry = format!("160000,{},sub", commit.trim());
            git(&work, &["update-index", "--add", "--cacheinfo", &entry]);
            git(&work, &["add", "main.tf", ".gitmodules"]);
            git(&work, &["commit", "--quiet", "-m", "x"]);
        } else {
            commit(&work);
        }

        let bare = self.web.join(path);
        let arguments = ["clone", "--quiet", "--bare", ".", bare.to_str().unwrap()];
        git(&work, &arguments);
        git(&bare, &["update-server-info"]);

        format!("git::{}", self.server.url(&format!("/{path}")))
    }

    pub(super) fn mirror_root(&self, source: &str, more: &[&str]) -> Outcome {
        self.fixture.cx.write("root/main.tf", call("m", source));
        let base_arguments = ["mirror", "--to", "mirror", "--root", "root"];
        self.fixture.cx.run(base_arguments.iter().chain(more))
    }

    /// Asserts that the login is sent if the user names `location`, but not if a registry does.
    pub(super) fn assert_login_is_only_for_the_user(&self, location: &str) {
        publish(&self.fixture, "acme/evil/any", &["1.0.0"], &[]);
        locate(&self.fixture, "acme/evil/any", "1.0.0", location);

        for source in [location, &format!("{HOST}/acme/evil/any")] {
            self.server.clear_requests();
            self.fixture.cx.write("root/main.tf", call("m", source));

            let install = ["-C", "root", "install", "--no-cache"];
            let is_own = source == location;
            let outcome = self.fixture.run(install);

            assert_eq!(outcome.code == 0, is_own, "{outcome}");
            let requests = self.server.requests();
            let is_sent = requests.iter().any(|request| request.header("authorization").is_some());
            assert_eq!(is_sent, is_own, "{source}");

            fs::remove_dir_all(self.fixture.cx.work_dir().join("root")).unwrap();
        }
    }

    /// Whether the mirror has any file of the private repository.
    pub(super) fn has_leaked(&self) -> bool {
        let mirror = mirror_dir(&self.fixture);
        let names = if mirror.is_dir() { tree::names(&mirror) } else { Vec::new() };
        let is_private = |name| {
            fs::read_to_string(mirror.join(name)).is_ok_and(|content| content.contains("private"))
        };
        names.iter().any(|name| name.ends_with("module.zip") || is_private(name))
    }
}
