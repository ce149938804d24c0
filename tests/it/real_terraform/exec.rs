//! The tools and Terragrunt behind `provender exec`.

use std::os::unix::fs::symlink;

use provender_configuration::lockfile::ProviderLocks;
use provender_foundation::address::Tool;
use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::names::{HOST, REAL_PROVIDERS};
#[cfg(target_os = "linux")]
use provender_test_support::fixtures::real_tool::FOREIGN_PLATFORMS;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, configuration, current_platform, portable_provider, publish_module_version,
    real_archive, services,
};
use provender_test_support::module::versioned_call;
use provender_test_support::serve::MirrorServer;
use provender_test_support::terraform::find_terragrunt;
use provender_test_support::{Reply, TestRegistry, exit_code, programs, terraform};

const DEFAULT_HOST: &str = "registry.terraform.io";

/// A fixture with the tool on `PATH` and a mirror as its only source. The mirror has the provider
/// `acme/net`, the module `app` that requires it, and the module `top` that calls `app`. `top` is
/// from the default registry, and in a subdirectory of its package.
fn behind_mirror(tool: &terraform::RealTool) -> RealToolFixture {
    let registry = TestRegistry::new([portable_provider("acme/net").version("1.0.0")]);
    let requirement = configuration(&[(&format!("{HOST}/acme/net"), "")]);
    publish_module_version(
        &registry,
        "acme/app/any",
        "1.0.0",
        &[archive_file("main.tf", &requirement)],
    );
    publish_module_version(
        &registry,
        "acme/top/any",
        "1.0.0",
        &[archive_file("sub/main.tf", &app_call())],
    );
    let location = Reply::status(204).header("X-Terraform-Get", "./module.zip//sub");
    registry.route("/v1/modules/acme/top/any/1.0.0/download", location);

    let mut fixture = RealToolFixture::with_tool(tool, &registry);
    let hosts = services(&registry);
    fixture.context.config(&format!("{hosts}{}", hosts.replace(HOST, DEFAULT_HOST)));

    let addresses = [(HOST, "net"), (HOST, "app/any"), (DEFAULT_HOST, "top/any")];
    for address in addresses.map(|(host, name)| format!("{host}/acme/{name}")) {
        fixture.provender(&["mirror", &address, "--to", "mirror"]);
    }

    fixture.context.config("");
    fixture.context.env("PROVENDER_MIRROR", "mirror");
    symlink(&tool.program, fixture.context.path(&format!("bin/{}", tool.name))).unwrap();
    fixture
}

fn app_call() -> String {
    versioned_call("app", &format!("{HOST}/acme/app/any"), "1.0.0")
}

#[test]
fn init_needs_only_the_mirror() {
    for tool in terraform::all_without_tls() {
        let fixture = behind_mirror(&tool);
        fixture.context.write("root/main.tf", app_call());

        let init = fixture.provender(&["exec", tool.name, "-chdir=root", "init", "-upgrade"]);
        assert!(init.stdout.contains("Using previously-installed"), "{init}");
        assert!(!init.stdout.contains("Downloading"), "{init}");

        // The tool must not remember `-plugin-dir`.
        let later =
            fixture.terraform("root", &["init", "-no-color"]).expect_code(exit_code::TOOL_ERROR);
        assert!(later.stderr.contains("could not connect"), "{later}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn warm_init_asks_the_registry_only_about_other_providers() {
    let state = serde_json::json!({ "version": 4, "resources": [{
        "mode": "managed", "type": "dns_a", "name": "a", "instances": [{ "attributes": {} }],
        "provider": format!("provider[\"{HOST}/acme/dns\"]"),
    }] });

    for tool in terraform::all() {
        let net = portable_provider("acme/net").version("1.0.0");
        let registry =
            TestRegistry::new([net.clone(), portable_provider("acme/dns").version("1.0.0")]);
        let fixture = RealToolFixture::with_tool(&tool, &registry);
        symlink(&tool.program, fixture.context.path(&format!("bin/{}", tool.name))).unwrap();
        let init = |dir, flag| fixture.provender(&["exec", "-C", dir, tool.name, "init", flag]);
        for dir in ["first", "clone", "foreign"] {
            fixture.root(dir, &[(&format!("{HOST}/acme/net"), "")]);
        }
        fixture.install("first");
        fixture.context.write("clone/.terraform.lock.hcl", fixture.lock("first"));

        registry.clear_requests();
        init("clone", "-input=false");
        assert_eq!(registry.request_lines(), [""; 0]);
        assert_eq!(fixture.lock("clone"), fixture.lock("first"));

        // Without the `h1:` of this platform, the tool installs the package again.
        fixture.provender(&["lock", "-C", "foreign", "--platform", FOREIGN_PLATFORMS[0]]);
        init("foreign", "-lockfile=readonly");

        registry.route("/state", Reply::json(&state));
        fixture.context.write("clone/backend.tf", "terraform {\n  backend \"http\" {}\n}\n");
        let address = format!("-backend-config=address={}", registry.url("/state"));
        init("clone", &address);
        assert!(fixture.lock("clone").contains("acme/dns"));

        registry.publish(&net.version("2.0.0"));
        fixture.terraform("clone", &["init", "-upgrade"]).expect_code(0);
        assert!(fixture.lock("clone").contains("\"2.0.0\""));
    }
}

#[test]
fn plan_works_after_the_links_for_init_are_removed() {
    let Some(providers) = programs::from_variable(REAL_PROVIDERS) else { return };
    let archive = real_archive(&providers, "null");
    let null = portable_provider("acme/null").version("1.0.0");
    let registry = TestRegistry::new([null.archive(&current_platform(), archive)]);

    for tool in terraform::all() {
        let mut fixture = RealToolFixture::with_tool(&tool, &registry);
        symlink(&tool.program, fixture.context.path(&format!("bin/{}", tool.name))).unwrap();
        let init_and_plan = |fixture: &RealToolFixture, dir: &str| {
            fixture.root(dir, &[(&format!("{HOST}/acme/null"), "")]);
            let resource = "resource \"null_resource\" \"a\" { provider = p0 }\n";
            fixture.context.write(&format!("{dir}/resource.tf"), resource);

            fixture.provender(&["exec", "-C", dir, tool.name, "init"]);
            fixture.terraform(dir, &["plan"]).expect_code(0);
        };
        init_and_plan(&fixture, "installed");

        // The tool must not fill the plugin cache through our links.
        let plugins = fixture.context.path("plugins");
        std::fs::create_dir(&plugins).unwrap();
        fixture.context.env("TF_PLUGIN_CACHE_DIR", plugins);
        init_and_plan(&fixture, "installed");
        init_and_plan(&fixture, "new");
    }
}

#[test]
fn init_from_module_needs_only_the_mirror() {
    for tool in terraform::all_without_tls() {
        let fixture = behind_mirror(&tool);
        std::fs::create_dir(fixture.context.work_dir().join("root")).unwrap();

        let flag = format!("-from-module={DEFAULT_HOST}/acme/top/any");
        let init = fixture.provender(&["exec", tool.name, "-chdir=root", "init", &flag]);
        assert!(init.stdout.contains("Using previously-installed"), "{init}");
        assert_eq!(fixture.context.read("root/main.tf"), app_call());
    }
}

#[test]
fn terragrunt_takes_its_source_from_the_server_and_the_rest_from_the_shim() {
    let Some(terragrunt) = find_terragrunt() else { return };
    let Some(tool) = terraform::all().into_iter().next() else { return };

    let mut fixture = behind_mirror(&tool);
    let server = MirrorServer::start_with_tls(&fixture.context, "mirror");
    fixture.context.env("TG_TF_DEFAULT_REGISTRY_HOST", server.address());
    fixture.context.env("TG_TF_PATH", tool.name);
    let unit = "terraform {\n  source = \"tfr:///acme/top/any?version=1.0.0\"\n}\n";
    fixture.context.write("unit/terragrunt.hcl", unit);

    let init = ["exec", "-C", "unit", terragrunt.to_str().unwrap(), "init"];
    fixture.provender(&init);
    assert!(fixture.lock("unit").contains("acme/net"));

    // Without a module lock, the rules go by the version in the source.
    for (version, code) in [("1.0.0", exit_code::TOOL_ERROR), ("2.0.0", 0)] {
        let rule = format!("deny \"{}/acme/top/any@{version}\" {{}}\n", server.address());
        fixture.context.write("unit/provender.hcl", rule);
        fixture.context.run(init).expect_code(code);
    }

    // The unit is also found from a working directory elsewhere.
    fixture.context.write("unit/.provender.lock.hcl", "<<<<<<<");
    fixture.context.env("TG_DOWNLOAD_DIR", fixture.context.path("downloads"));
    let outcome = fixture.context.run(init);
    assert!(
        outcome.code == exit_code::TOOL_ERROR && outcome.stderr.contains("module lock"),
        "{outcome}"
    );
}

#[test]
fn init_leaves_the_same_versions_and_exit_code_as_the_tool_alone() {
    let registry =
        TestRegistry::new([portable_provider("acme/net").version("1.0.0").version("2.0.0")]);
    let address = format!("{HOST}/acme/net");
    let requirement = configuration(&[(&address, "")]);
    let backend = "terraform {\n  backend \"local\" {}\n}\n";
    let with_backend = format!("{requirement}{backend}");
    let too_new = format!("{requirement}terraform {{ required_version = \">= 99\" }}\n");
    let state = serde_json::json!({ "version": 4, "resources": [{
        "mode": "managed", "type": "net_a", "name": "a", "instances": [{ "attributes": {} }],
        "provider": format!("provider[\"{address}\"]"),
    }] });
    let test = "run \"a\" {\n  module { source = \"./setup\" }\n}\n";

    let cases = [
        (requirement.as_str(), "-upgrade -unknown"),
        (&requirement, "-upgrade -lockfile=readonly"),
        (&too_new, "-upgrade"),
        (&with_backend, "-upgrade -backend-config=missing.hcl"),
        (&configuration(&[(&address, "7.0.0")]), "-upgrade"),
        (backend, "-backend-config=path=other.tfstate"),
        (backend, "-backend-config=path=other.tfstate -upgrade"),
        ("", "-test-directory ./checks/ -upgrade"),
        ("", "-no-color"),
    ];
    for tool in terraform::all() {
        let fixture = RealToolFixture::with_tool(&tool, &registry);
        symlink(&tool.program, fixture.context.path(&format!("bin/{}", tool.name))).unwrap();
        fixture.root("old", &[(&address, "1.0.0")]);
        fixture.install("old");

        for (index, (main, flags)) in cases.iter().enumerate() {
            let [alone, behind_exec] = ["alone", "exec"].map(|side| {
                let dir = format!("{side}{index}");
                let write =
                    |name: &str, text: &str| fixture.context.write(&format!("{dir}/{name}"), text);
                write("main.tf", main);
                write(".terraform.lock.hcl", &fixture.lock("old"));
                write("other.tfstate", &state.to_string());
                write("checks/a.tftest.hcl", test);
                write("setup/main.tf", &requirement);

                let args: Vec<&str> = ["init"].into_iter().chain(flags.split(' ')).collect();
                let outcome = if side == "alone" {
                    fixture.terraform(&dir, &args)
                } else {
                    fixture.context.run(["exec", "-C", &dir, tool.name].into_iter().chain(args))
                };

                let locks = ProviderLocks::parse(&fixture.lock(&dir), Tool::Terraform).unwrap();
                let versions = locks.providers.values().map(|lock| lock.version.to_string());
                (outcome.code, versions.collect::<Vec<_>>())
            });

            assert_eq!(behind_exec, alone, "{} init {flags}\n{main}", tool.name);
        }
    }
}

#[test]
fn test_directory_needs_only_the_mirror() {
    for tool in terraform::all_without_tls() {
        let fixture = behind_mirror(&tool);
        let test = format!("run \"a\" {{\n  module {{ source = \"{HOST}/acme/app/any\" }}\n}}\n");
        fixture.context.write("root/main.tf", "");
        fixture.context.write("root/checks/unit/a.tftest.hcl", test);

        fixture.provender(&[
            "exec",
            tool.name,
            "-chdir=root",
            "init",
            "-test-directory=./checks/unit/",
        ]);

        assert!(fixture.lock("root").contains("acme/net"));
    }
}
