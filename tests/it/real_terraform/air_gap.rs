//! The air gap from end to end: real providers and every kind of module are mirrored, exported and
//! imported. Then the origins are stopped, and the tools apply the configuration.

use std::path::Path;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::external_store::ExternalStore;
use provender_test_support::fixtures::names::{HOST, MODULE_LOCK, REAL_PROVIDERS};
use provender_test_support::fixtures::real_tool::{
    current_platform, publish_module_version, real_archive, services,
};
use provender_test_support::module::versioned_call;
use provender_test_support::repository::{self, create_tagged};
use provender_test_support::serve::MirrorServer;
use provender_test_support::server::Transport;
use provender_test_support::terraform::{self, RealTool};
use provender_test_support::{
    ProviderSpec, Reply, TestContext, TestRegistry, TestServer, programs,
};

/// The host of the archive. The tools use no proxy for `localhost`.
const ARCHIVE_URL: &str = "http://files.example.test/mod.zip";

/// The real program, signed with the test key as `acme/TYPE` 1.0.0.
fn real_provider(dir: &Path, ty: &str) -> ProviderSpec {
    let platform = current_platform();
    let provider = ProviderSpec::new(&format!("acme/{ty}")).platforms([&platform]);
    provider.version("1.0.0").archive(&platform, real_archive(dir, ty))
}

/// A module with one resource.
fn resource(provider: &str, ty: &str) -> String {
    let requirement = format!("{provider} = {{ source = \"{HOST}/acme/{provider}\" }}");
    format!(
        "terraform {{\nrequired_providers {{\n{requirement}\n}}\n}}\nresource \"{provider}_{ty}\" \"it\" {{}}\n"
    )
}

fn run_git(dir: &Path, arguments: &str) {
    repository::git(dir, &arguments.split(' ').collect::<Vec<_>>());
}

/// Serves `net.git`, whose module calls another module in a git submodule.
fn start_repositories(dir: &Path) -> TestServer {
    create_tagged(&dir.join("lib"), &[("main.tf", &resource("null", "resource"))]);
    create_tagged(&dir.join("net"), &[("main.tf", &versioned_call("lib", "./lib", ""))]);

    let publish = |name: &str| {
        run_git(dir, &format!("clone --quiet --bare {name} served/{name}.git"));
        run_git(&dir.join(format!("served/{name}.git")), "update-server-info");
    };
    publish("lib");
    let server =
        TestServer::builder().transport(Transport::Plain).directory(&dir.join("served")).start();

    run_git(&dir.join("net"), &format!("submodule add {} lib", server.url("/lib.git")));
    run_git(&dir.join("net"), "commit -m lib");
    run_git(&dir.join("net"), "tag v2");
    publish("net");

    server
}

/// An exported mirror, with the context on the connected side that made it.
struct Delivery {
    connected: TestContext,
    digest: String,
}

impl Delivery {
    /// Mirrors and exports the root module, and stops the origins.
    fn prepare() -> Option<Self> {
        let providers = programs::from_variable(REAL_PROVIDERS)?;
        let mut connected = TestContext::new();

        let registry =
            TestRegistry::new(["random", "null"].map(|ty| real_provider(&providers, ty)));
        publish_module_version(
            &registry,
            "acme/app/any",
            "1.0.0",
            &[archive_file("main.tf", &resource("random", "pet"))],
        );
        let repositories = start_repositories(&connected.path("tmp"));
        let archives = TestServer::builder().transport(Transport::Plain).start();
        let archive = zip(&[archive_file("sub/main.tf", &resource("random", "uuid"))]);
        archives.intercept(move |_| Some(Reply::body(archive.clone())));

        connected.config(&services(&registry));
        connected.env("HTTP_PROXY", archives.base_url());
        connected.env("NO_PROXY", "localhost");
        let root = versioned_call("app", &format!("{HOST}/acme/app/any"), "~> 1.0")
            + &versioned_call(
                "net",
                &format!("git::{}?ref=v2&depth=1", repositories.url("/net.git")),
                "",
            )
            + &versioned_call("archive", &format!("{ARCHIVE_URL}//sub"), "");
        connected.write("main.tf", root);

        connected.env("PROVENDER_MIRROR", "mirror");
        connected.run(["mirror", "--root", ".", "--platform", &current_platform()]).expect_code(0);
        connected.run(["lock", "--modules-only"]).expect_code(0);
        let export = connected.run(["mirror", "export", "update.tar"]).expect_code(0);

        let digest = export.stdout.split_whitespace().find(|word| word.starts_with("sha256:"));
        let digest = digest.unwrap_or_else(|| panic!("{export}")).to_owned();
        Some(Self { connected, digest })
    }

    fn import(&self, air_gapped: &mut TestContext, mirror: &str) {
        air_gapped.env("PROVENDER_MIRROR", mirror);
        let file = self.connected.work_dir().join("update.tar");
        air_gapped
            .run(["mirror", "import", file.to_str().unwrap(), "--digest", &self.digest])
            .expect_code(0);
        air_gapped.env_remove("PROVENDER_MIRROR");
    }

    /// Writes the root module and its module lock to `dir`.
    fn check_out(&self, context: &TestContext, dir: &str) {
        for name in ["main.tf", MODULE_LOCK] {
            context.write(&format!("{dir}/{name}"), self.connected.read(name));
        }
    }

    fn apply_through_server(&self, server: &MirrorServer, tool: &RealTool) {
        let mut client = TestContext::new();
        server.configure(&mut client);
        client.env("HTTP_PROXY", &server.url);
        self.check_out(&client, "a");

        let init = client.run_program(&tool.program, ["-chdir=a", "init", "-no-color"]);
        assert!(init.code == 0 && init.stdout.contains("signed, key ID"), "{init}");
        assert_applies(&client, "a", tool);
        client.run(["--tool", tool.name, "-C", "a", "verify"]).expect_code(0);
    }

    fn apply_after_install(
        &self,
        air_gapped: &TestContext,
        mirror: &str,
        dir: &str,
        tool: &RealTool,
    ) {
        self.check_out(air_gapped, dir);
        air_gapped
            .run(["--tool", tool.name, "-C", dir, "install", "--mirror", mirror])
            .expect_code(0);
        assert_applies(air_gapped, dir, tool);
    }

    fn apply_with_every_tool(&self, air_gapped: &mut TestContext, mirror: &str) {
        self.import(air_gapped, mirror);
        let server = MirrorServer::start(air_gapped, mirror);

        for (number, tool) in terraform::all().iter().enumerate() {
            self.apply_through_server(&server, tool);
            self.apply_after_install(air_gapped, mirror, &number.to_string(), tool);
        }
    }
}

fn assert_applies(context: &TestContext, dir: &str, tool: &RealTool) {
    let arguments = [&format!("-chdir={dir}"), "apply", "-auto-approve", "-no-color"];
    let apply = context.run_program(&tool.program, arguments).expect_code(0);
    assert!(apply.stdout.contains("Resources: 3 added"), "{apply}");
}

#[test]
fn tools_apply_from_a_directory_and_from_a_bucket_without_the_origins() {
    let Some(delivery) = Delivery::prepare() else { return };
    let mut air_gapped = TestContext::new();
    let directory = air_gapped.path("mirror");
    delivery.apply_with_every_tool(&mut air_gapped, directory.to_str().unwrap());

    let mut air_gapped = TestContext::new();
    let Some(_minio) = ExternalStore::s3(&mut air_gapped) else { return };
    delivery.apply_with_every_tool(&mut air_gapped, "s3://mirrors/tf");
}
