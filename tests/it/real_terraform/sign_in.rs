//! The real tools sign in through npm's `oidc-provider`, and use published releases. Our helper
//! renews a login there.

use std::fs;
use std::path::Path;
use std::process::Command;

use provender_test_support::archive::zh;
use provender_test_support::fixtures::names::REAL_PROVIDERS;
use provender_test_support::fixtures::real_tool::{current_platform, real_archive};
use provender_test_support::oidc::{self, configure_sign_in};
use provender_test_support::serve::{MirrorServer, TOKEN};
use provender_test_support::signing::Signer;
use provender_test_support::terraform::{self, RealTool};
use provender_test_support::{InteractiveProcess, Outcome, TestContext, exit_code, programs};

/// Names the directory of the npm package.
const OIDC_PROVIDER: &str = "PROVENDER_OIDC_PROVIDER";

/// The tools respond to the callback only after this program has ended.
const BROWSER: &str = "#!/bin/sh\ncurl -sL -b '' --cacert \"$SSL_CERT_FILE\" \
    -H \"X-User: $LOGIN_AS\" \"$1\" >/dev/null 2>&1 &\n";

/// Starts the issuer for the servers of `cx`. Returns it with its URL.
fn start_issuer(cx: &mut TestContext) -> Option<(InteractiveProcess, String)> {
    let package = programs::from_variable(OIDC_PROVIDER)?;
    let script = cx.write("issuer.mjs", include_str!("issuer.mjs"));
    let mut node = Command::new(programs::find("node")?);
    node.arg(script).arg(package).arg(oidc::CLIENT_SECRET);

    let issuer = InteractiveProcess::start(node);
    let url = issuer.wait_for_url();
    configure_sign_in(cx, &url);
    Some((issuer, url))
}

/// Uploads the real provider `random`, and a module that uses it.
fn publish(cx: &mut TestContext, host: &str, providers: &Path) {
    cx.config(&format!("credentials \"{host}\" {{ token = \"{TOKEN}\" }}\n"));

    let release = "terraform-provider-random_2.0.0";
    let name = format!("{release}_{}.zip", current_platform());
    let archive = real_archive(providers, "random");
    let sums = format!("{}  {name}\n", zh(&archive).trim_start_matches("zh:"));
    cx.write(&format!("dist/{name}"), archive);
    cx.write(&format!("dist/{release}_SHA256SUMS"), &sums);
    cx.write(&format!("dist/{release}_SHA256SUMS.sig"), Signer::publisher().sign(sums.as_bytes()));
    cx.write("release.asc", Signer::publisher().armor());

    let provider = format!("{host}/acme/random");
    cx.run(["publish", &format!("{provider}@2.0.0"), "dist", "--key=release.asc"]).expect_code(0);

    let module = format!(
        "terraform {{\n required_providers {{\n random = {{ source = \"{provider}\" }}\n }}\n}}\n\
         resource \"random_pet\" \"this\" {{}}\n"
    );
    cx.write("pet/main.tf", module);
    cx.run(["publish", &format!("{host}/acme/pet/any@1.4.0"), "pet"]).expect_code(0);
}

fn log_in(client: &TestContext, tool: &RealTool, host: &str, user: &str) -> Outcome {
    programs::write_executable(&client.path("bin/xdg-open"), BROWSER);

    // Only its check for updates, which is off, makes `terraform` create this directory.
    fs::create_dir_all(client.home().join(".terraform.d")).unwrap();

    let script = format!("echo yes | LOGIN_AS={user} \"$0\" login -no-color {host}");
    client.run_program(Path::new("sh"), ["-c", &script, tool.program.to_str().unwrap()])
}

#[test]
fn tools_log_in_and_apply_published_releases() {
    let mut operator = TestContext::new();
    let Some(_) = programs::find("curl") else { return };
    let Some(providers) = programs::from_variable(REAL_PROVIDERS) else { return };
    let Some(_issuer) = start_issuer(&mut operator) else { return };

    let tokens = operator.write("tokens", format!("{TOKEN} publish=acme"));
    operator.env("PROVENDER_SERVE_TOKEN_FILE", tokens);
    let server = MirrorServer::start_with_tls(&operator, "mirror");
    let host = server.address();
    publish(&mut operator, host, &providers);

    for tool in terraform::all() {
        let client = TestContext::new();
        client.write("main.tf", format!("module \"pet\" {{ source = \"{host}/acme/pet/any\" }}\n"));
        let run = |arguments: &str| client.run_program(&tool.program, arguments.split(' '));

        let refused = log_in(&client, &tool, host, "eve").expect_code(exit_code::TOOL_ERROR);
        assert!(refused.stderr.contains("`platform`"), "{refused}");
        run("init").expect_code(exit_code::TOOL_ERROR);

        log_in(&client, &tool, host, "ada").expect_code(0);
        run("init").expect_code(0);
        let applied = run("apply -auto-approve -no-color").expect_code(0);
        assert!(applied.stdout.contains("1 added"), "{applied}");
    }
}

#[cfg(target_os = "linux")]
#[cfg(feature = "keyring")]
mod renewal {
    use provender_test_support::archive::archive_file;
    use provender_test_support::fixtures::real_tool::publish_module_version;
    use provender_test_support::keyring_session::KeyringSession;
    use provender_test_support::module::call;
    use provender_test_support::process::{pause_polling, with_timeout};
    use provender_test_support::{Reply, TestRegistry};

    use super::*;

    /// Whether the issuer accepts this value of `Authorization`.
    fn is_valid(issuer: &str, authorization: &str) -> bool {
        let mut curl = Command::new("curl");
        curl.args(["-qsf", "--noproxy", "*", "-H", &format!("Authorization: {authorization}")]);
        curl.arg(format!("{issuer}/me")).output().unwrap().status.success()
    }

    /// A registry whose module needs a valid token of `issuer`.
    fn private_registry(issuer: String) -> TestRegistry {
        let registry = TestRegistry::new([]);
        publish_module_version(&registry, "acme/app/any", "1.0.0", &[archive_file("main.tf", "")]);

        registry.intercept(move |request| {
            let is_api = ["/versions", "/download"].iter().any(|end| request.target.ends_with(end));
            let authorization = request.header("authorization").unwrap_or_default();
            (is_api && !is_valid(&issuer, authorization)).then(|| Reply::status(401))
        });
        registry
    }

    #[test]
    fn tools_install_a_private_module_after_the_first_token_has_expired() {
        let Some(curl) = programs::find("curl") else { return };
        let Some((_process, issuer)) = start_issuer(&mut TestContext::new()) else { return };
        let registry = private_registry(issuer.clone());
        let host = format!("127.0.0.1:{}", registry.port());

        for tool in terraform::all() {
            let mut cx = TestContext::new();
            let Some(_session) = KeyringSession::start(&mut cx) else { return };
            let helper = cx.run(["auth", "install-helper"]).expect_code(0).stdout;
            let modules = registry.url("/v1/modules/");
            cx.config(&format!(
                r#"{helper}
                host "{host}" {{
                  services = {{
                    "modules.v1" = "{modules}"
                    "login.v1" = {{
                      client = "terraform-cli"
                      authz = "{issuer}/auth"
                      token = "{issuer}/token"
                      scopes = ["openid"]
                    }}
                  }}
                }}
                "#
            ));

            let login = cx.spawn_interactive(["login", &host, "--no-browser"]);
            cx.run_program(&curl, ["-sL", "-b", "", &login.wait_for_url()]).expect_code(0);
            login.wait().expect_code(0);

            let first = cx.run(["auth", "token", "--offline", &host]).expect_code(0).stdout;
            let issuer = issuer.clone();
            with_timeout(move || {
                while is_valid(&issuer, &format!("Bearer {}", first.trim())) {
                    pause_polling();
                }
            });

            cx.write("main.tf", call("app", &format!("{host}/acme/app/any")));
            cx.run_program(&tool.program, ["init"]).expect_code(0);
            assert_eq!(cx.read(".terraform/modules/app/main.tf"), "");
        }
    }
}
