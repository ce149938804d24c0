//! Shows what `provender` does in a few seconds, without the internet: `cargo run --example demo`.
//! With `-- --keep`, its servers stay up, so that you can go on in a second terminal.
//!
//! Two small registries with signed packages run inside this program. The commands are real: for
//! each of them, the program starts itself again and calls the library as the binary does. They get
//! their own home directory and environment, so the user's settings have no effect.

#![expect(clippy::print_stdout, reason = "this program is a conversation with its user")]
#![expect(clippy::disallowed_methods, reason = "this program starts itself again")]

mod playground;
mod registries;

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use provender_foundation::address::Platform;
use provender_settings::Environment;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{InteractiveProcess, TestRegistry, oauth, probe, programs, tree};

use playground::{AS_PROVENDER, Playground};
use registries::{
    CONFIGURATION, HOST, PRIVATE_HOST, PrivateRegistry, platforms, public_registry, publish_module,
};

/// The CLI configuration, below the home directory.
const SETTINGS: &str = if cfg!(windows) {
    "AppData/Roaming/terraform.d/provender.tfrc"
} else {
    ".terraform.d/provender.tfrc"
};

/// The exit code of a failed verification.
const VERIFICATION_FAILED: i32 = 10;

/// The rule that the demo adds to the server's configuration.
const DENIAL: &str = r#"deny "acme/net@2.1.0" { reason = "drops routes on upgrade" }"#;

/// The oldest Terraform that is known to read the demo's Ed25519 signing keys.
const OLDEST_TERRAFORM: probe::MinorVersion = (1, 7);

/// Longer than a server takes to notice new rules.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(30);

fn main() -> ExitCode {
    if env::var_os(AS_PROVENDER).is_some() {
        let mut arguments: Vec<_> = env::args_os().collect();
        // The shims of `exec` are links to this program, and need their own names.
        if Path::new(&arguments[0]).file_stem().is_some_and(|name| name == "demo") {
            arguments[0] = "provender".into();
        }
        return provender_cli::run(arguments, &Environment::from_process());
    }

    match show() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            println!("\nThe demo failed: {error}");
            ExitCode::FAILURE
        }
    }
}

type Outcome = Result<(), Box<dyn Error>>;

fn show() -> Outcome {
    let keep = match &env::args().skip(1).collect::<Vec<_>>()[..] {
        [] => false,
        [option] if option == "--keep" => true,
        _ => return Err("the only option is `--keep`".into()),
    };

    let demo = Demo::create()?;
    let registry = public_registry();
    demo.write(&format!("home/{SETTINGS}"), &registry.host_block(HOST))?;
    fs::copy(registry.ca_file(), demo.dir.join("ca.pem"))?;
    demo.write("project/main.tf", CONFIGURATION)?;
    println!("The registries run inside this program. Files go to {}.", demo.dir.display());

    install_and_mirror(&demo)?;
    log_in(&demo)?;
    verify(&demo)?;
    refuse_changed_module(&demo, &registry)?;
    caching_server(&demo, &registry)?;

    drop(registry);
    let server = air_gapped_side(&demo)?;

    if keep {
        return keep_running(&demo, server);
    }
    println!("\nTo try commands yourself, run `cargo run --example demo -- --keep`.");
    Ok(())
}

/// Serves the registries and the mirror until Ctrl-C.
fn keep_running(demo: &Demo, mut server: MirrorServer) -> Outcome {
    let playground = Playground::start(&demo.dir, &env::current_exe()?)?;

    print_heading("Your turn. Both registries are running again, with the original module.");
    println!("{}", playground.instructions());
    println!("The mirror's page is at {}. Ctrl-C stops all servers.", server.url);

    server.wait();
    Ok(())
}

fn install_and_mirror(demo: &Demo) -> Outcome {
    print_heading("Install what the root module `project` requires, and lock its module.");
    demo.provender("-C project install", 0)?;
    demo.provender("-C project lock", 0)?;

    print_heading("Mirror the locked versions for three platforms, with their signatures.");
    let platforms = platforms().join(",");
    demo.provender(&format!("mirror --root project --to mirror --platform {platforms}"), 0)
}

/// Logs in to a private registry, and uses the token.
fn log_in(demo: &Demo) -> Outcome {
    let registry = PrivateRegistry::start();
    let settings = fs::read_to_string(demo.dir.join("home").join(SETTINGS))?;
    let host_block = registry.host_block();
    demo.write(&format!("home/{SETTINGS}"), &format!("{settings}{host_block}"))?;

    print_heading("Log in to a private registry by OAuth with PKCE. The demo acts as the browser.");
    let arguments = format!("login {PRIVATE_HOST} --no-browser");
    println!("$ provender {arguments}");
    let login = InteractiveProcess::start(demo.command(&env::current_exe()?, &arguments));
    oauth::browse(&login.wait_for_url());

    let outcome = login.wait();
    print!("{}{}", outcome.stderr, outcome.stdout);
    if outcome.code != 0 {
        return Err("the login failed".into());
    }

    demo.provender(&format!("versions {PRIVATE_HOST}/corp/vault"), 0)
}

/// Damages an installed provider, which `verify` must report.
fn verify(demo: &Demo) -> Outcome {
    print_heading("Verify the installed packages against the lock files.");
    demo.provender("-C project verify", 0)?;

    print_heading("The demo now changes one byte of `acme/net`. Verification must fail.");
    let release = demo.dir.join(format!("project/.terraform/providers/{HOST}/acme/net/2.1.0"));
    change_one_byte(&release.join(Platform::current().to_string()))?;
    demo.provender("-C project verify", VERIFICATION_FAILED)
}

/// Replaces a locked module in the registry, which `install` must refuse.
fn refuse_changed_module(demo: &Demo, registry: &TestRegistry) -> Outcome {
    print_heading("Somebody replaces the module's release. `terraform init` would accept it.");
    publish_module(registry, "changed");

    // The cache still has the locked package, which a new machine does not.
    demo.check_out("clone")?;
    demo.provender("-C clone install --modules-only --no-cache", VERIFICATION_FAILED)
}

/// Changes the last byte of the plugin in the directory `package`.
fn change_one_byte(package: &Path) -> Outcome {
    let mut names = tree::names(package).into_iter();
    let name = names.find(|name| name.starts_with("terraform-provider-"));
    let plugin = package.join(name.ok_or("the package has no plugin")?);

    let permissions = fs::metadata(&plugin)?.permissions();
    let mut bytes = fs::read(&plugin)?;
    *bytes.last_mut().ok_or("the plugin is empty")? ^= 1;

    // Replace the file, because it may be a hard link to the cache.
    fs::remove_file(&plugin)?;
    fs::write(&plugin, bytes)?;
    Ok(fs::set_permissions(&plugin, permissions)?)
}

/// A server that fills its own mirror: a miss, a hit and a denied version.
fn caching_server(demo: &Demo, registry: &TestRegistry) -> Outcome {
    print_heading("A server downloads and verifies a package when a client first asks for it.");
    demo.write("rules.hcl", "")?;
    // A server ignores `provender.tfrc`, which usually points at itself.
    demo.write("upstream.tfrc", &registry.host_block(HOST))?;

    let arguments = "serve cache --pull-through --config rules.hcl";
    println!("$ TF_CLI_CONFIG_FILE=upstream.tfrc provender {arguments} &");
    let mut command = demo.command(&env::current_exe()?, arguments);
    command.env("TF_CLI_CONFIG_FILE", demo.dir.join("upstream.tfrc"));
    let server = MirrorServer::from_command(command);
    let package = package_path("net", "2.1.0");

    show_download(&server, registry, &package, 200)?;
    show_download(&server, registry, &package, 200)?;

    print_heading("Deny a version. The server needs no restart.");
    println!("$ echo '{DENIAL}' >> rules.hcl");
    demo.write("rules.hcl", &format!("{DENIAL}\n"))?;

    let deadline = Instant::now() + RELOAD_TIMEOUT;
    while server.send(&format!("HEAD /{package}"), &[]).status() == 200 && Instant::now() < deadline
    {
        thread::sleep(Duration::from_millis(50));
    }

    show_download(&server, registry, &package, 410)
}

/// The path on a server of the package of `acme/NAME` for this platform.
fn package_path(name: &str, version: &str) -> String {
    format!("{HOST}/acme/{name}/terraform-provider-{name}_{version}_{}.zip", Platform::current())
}

/// Requests a package, and fails unless the response has the `expected` status.
fn show_download(
    server: &MirrorServer,
    registry: &TestRegistry,
    path: &str,
    expected: u16,
) -> Outcome {
    println!("$ curl -O {}{path}", server.url);
    registry.clear_requests();
    let response = server.get(path);

    let status_line = response.head.lines().next().unwrap_or_default();
    let (_version, status) = status_line.split_once(' ').unwrap_or_default();
    println!("{status} (packages requested from the registry: {})", package_requests(registry));

    if response.status() == expected {
        return Ok(());
    }
    Err(format!("expected the status {expected}").into())
}

fn package_requests(registry: &TestRegistry) -> usize {
    registry.request_lines().iter().filter(|line| line.contains(".zip")).count()
}

/// Across the air gap, with only the mirror. Returns its server.
fn air_gapped_side(demo: &Demo) -> Result<MirrorServer, Box<dyn Error>> {
    demo.check_out("offline")?;

    print_heading("The registry has stopped. Across the air gap, there is only the mirror.");
    println!("$ provender serve mirror &");
    let server = MirrorServer::from_command(demo.command(&env::current_exe()?, "serve mirror"));

    let path = "settings/provender.tfrc";
    println!("$ curl -fsS {}{path} -o ~/{SETTINGS}", server.url);
    demo.write(&format!("home/{SETTINGS}"), &server.get(path).text())?;

    terraform_init(demo)?;
    Ok(server)
}

/// Runs the real `terraform`, if the demo can use it, and prints what it has installed.
fn terraform_init(demo: &Demo) -> Outcome {
    let terraform = |arguments| {
        let mut command = demo.command(Path::new("terraform"), arguments);
        // On Windows, `terraform` ignores `HOME`.
        command.env("TF_CLI_CONFIG_FILE", demo.dir.join("home").join(SETTINGS));
        command
    };

    println!("$ terraform -chdir=offline init | grep Installed");
    if let Err(reason) = probe::version(terraform("version"), OLDEST_TERRAFORM) {
        println!("(The demo goes on without `terraform`, because {reason})");
        return Ok(());
    }

    let output = terraform("-chdir=offline init -no-color").output()?;
    if !output.status.success() {
        // A user's `terraform` may run in a sandbox, or be built for another platform. Only in our
        // CI is a failure known to be ours.
        let error = String::from_utf8_lossy(&output.stderr);
        if programs::are_required() {
            return Err(error.into());
        }
        println!("{}\n(The demo goes on, although `terraform` has failed)", error.trim());
        return Ok(());
    }

    let stdout = String::from_utf8_lossy(&output.stdout);
    for line in stdout.lines().filter(|line| line.contains("Installed")) {
        println!("{line}");
    }
    Ok(())
}

/// The directory that everything happens in, and the commands that run there.
struct Demo {
    dir: PathBuf,
}

impl Demo {
    /// Creates a fresh directory, which is kept afterwards.
    fn create() -> Result<Self, Box<dyn Error>> {
        let dir = tempfile::Builder::new().prefix("provender-demo-").tempdir()?.keep();
        fs::create_dir(dir.join("home"))?;
        Ok(Self { dir })
    }

    fn write(&self, file: &str, text: &str) -> Outcome {
        let path = self.dir.join(file);
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent)?;
        }
        Ok(fs::write(path, text)?)
    }

    /// Copies the files of `project` that a fresh clone would have to `dir`.
    fn check_out(&self, dir: &str) -> Outcome {
        for name in ["main.tf", ".terraform.lock.hcl", ".provender.lock.hcl"] {
            let text = fs::read_to_string(self.dir.join("project").join(name))?;
            self.write(&format!("{dir}/{name}"), &text)?;
        }
        Ok(())
    }

    /// Prints a command of `provender`, runs it, and fails unless it ends with `expected_code`.
    fn provender(&self, arguments: &str, expected_code: i32) -> Outcome {
        println!("$ provender {arguments}");
        let status = self.command(&env::current_exe()?, arguments).status()?;

        if status.code() == Some(expected_code) {
            return Ok(());
        }
        Err(format!("the last command ended with {status}").into())
    }

    /// A command without the user's environment.
    fn command(&self, program: &Path, arguments: &str) -> Command {
        let mut command = Command::new(program);
        command
            .args(arguments.split(' '))
            .current_dir(&self.dir)
            .env_clear()
            .envs(inherited_variables())
            .env(AS_PROVENDER, "1")
            .env("HOME", self.dir.join("home"))
            .env("SSL_CERT_FILE", self.dir.join("ca.pem"))
            .env("PROVENDER_TOOL", "terraform")
            .env("CHECKPOINT_DISABLE", "1");
        command
    }
}

/// The variables that programs need to start and to display output.
fn inherited_variables() -> impl Iterator<Item = (&'static str, std::ffi::OsString)> {
    ["PATH", "TERM", "NO_COLOR", "CLICOLOR_FORCE", "SystemRoot", "TEMP", "TMP", "TMPDIR"]
        .into_iter()
        .filter_map(|name| Some((name, env::var_os(name)?)))
}

fn print_heading(text: &str) {
    println!("\n# {text}");
}
