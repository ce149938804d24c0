//! Shows what `provender` does in a few seconds, without the internet: `cargo run --example demo`.
//! With `-- --keep`, its server stays up, so that you can open its page.
//!
//! A small registry with signed packages runs inside this program. The commands are real: for each
//! of them, the program starts itself again and calls the library as the binary does. The
//! environment contains only what is printed, so the user's home directory and proxy settings have
//! no effect.

#![expect(clippy::print_stdout, reason = "this program is a conversation with its user")]
#![expect(clippy::disallowed_methods, reason = "this program starts itself again")]

/// The registry that the tests use, too.
#[path = "../tests/it/support/mod.rs"]
pub mod support;

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use provender::address::Platform;
use provender::cli;
use provender::settings::Environment;
use support::serve::MirrorServer;
use support::{ProviderSpec, TestRegistry};

/// Set when this program should act as `provender`.
const AS_PROVENDER: &str = "PROVENDER_DEMO_COMMAND";

/// The registry stands in for this one, so that addresses are as short as in real configurations.
const HOST: &str = "registry.terraform.io";

/// The CLI configuration, below the home directory.
const SETTINGS: &str = ".terraform.d/provender.tfrc";

/// What a user would write.
const CONFIGURATION: &str = r#"terraform {
  required_providers {
    net = {
      source  = "acme/net"
      version = "~> 2.0"
    }
    dns = {
      source = "acme/dns"
    }
  }
}
"#;

/// What an operator would add to the rules of a server.
const DENIAL: &str = r#"deny "acme/net@2.1.0" { reason = "drops routes on upgrade" }"#;

/// Longer than a server takes to notice new rules.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(30);

fn main() -> ExitCode {
    if env::var_os(AS_PROVENDER).is_some() {
        let arguments = env::args_os().skip(1);
        let arguments = std::iter::once("provender".into()).chain(arguments);
        return cli::run(arguments, &Environment::from_process());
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
    let stage = Demo::create()?;
    let registry = registry();
    stage.write(&format!("home/{SETTINGS}"), &registry.host_block(HOST))?;
    fs::copy(registry.ca_file(), stage.dir.join("ca.pem"))?;
    stage.write("project/main.tf", CONFIGURATION)?;

    print_line(&format!(
        "A registry with signed packages runs inside this program, at {}.\nAll files are written to {}.",
        registry.base_url(),
        stage.dir.display()
    ));
    println!("  cd {}", stage.dir.display());
    println!("  export HOME=$PWD/home              # says where `{HOST}` is");
    println!("  export SSL_CERT_FILE=$PWD/ca.pem   # its certificate");
    println!("  export PROVENDER_TOOL=terraform");

    connected_side(&stage, &registry)?;
    let mut cache = caching_server(&stage, &registry)?;
    drop(registry);
    air_gapped_side(&stage)?;
    print_next_steps(&stage);
    if keep {
        print_line(&format!("Open {} in a browser. Ctrl-C stops the server.", cache.url));
        cache.wait();
    } else {
        println!("  See the server     cargo run --example demo -- --keep");
    }
    Ok(())
}

/// With access to the registry.
fn connected_side(stage: &Demo, registry: &TestRegistry) -> Outcome {
    print_line("What does the registry offer?");
    stage.provender(".", "versions acme/net")?;

    print_line("Install what the root module `project` requires, and lock it.");
    stage.provender("project", "install")?;
    stage.show_file("project/.terraform.lock.hcl")?;

    print_line("Mirror the same providers for three platforms, at the locked versions.");
    let platforms = platforms().join(",");
    let mirror = format!("mirror --root project --to mirror --platform {platforms}");
    stage.provender(".", &mirror)?;

    print_line("Run it again: everything is there, so nothing is downloaded.");
    registry.clear_requests();
    stage.provender(".", &mirror)?;
    println!("  (packages requested from the registry: {})", package_requests(registry));

    print_line("Next to the packages, the mirror has their checksums and signatures:");
    stage.show_tree("mirror");
    Ok(())
}

/// A server that fills its own mirror: a miss, a hit and a denied version.
fn caching_server(stage: &Demo, registry: &TestRegistry) -> Result<MirrorServer, Box<dyn Error>> {
    print_line("A server can also fill its mirror itself. This one starts empty.");
    stage.write("rules.hcl", "")?;
    // A server ignores `provender.tfrc`, which usually points at itself.
    stage.write("upstream.tfrc", &registry.host_block(HOST))?;
    let arguments = "serve cache --pull-through --config rules.hcl";
    println!("  $ TF_CLI_CONFIG_FILE=upstream.tfrc provender {arguments} &");
    let mut command = stage.command(&env::current_exe()?, ".", arguments);
    command.env("TF_CLI_CONFIG_FILE", stage.dir.join("upstream.tfrc"));
    let server = MirrorServer::from_command(command);
    let package = package_path("net", "2.1.0");

    print_line("A miss: the server downloads the package, verifies it and stores it.");
    for path in [&package_path("dns", "1.0.0"), &package_path("net", "2.0.0"), &package] {
        show_download(&server, registry, path, 200)?;
    }

    print_line("A hit: the next client gets it from the mirror.");
    show_download(&server, registry, &package, 200)?;

    print_line("Deny a version. The server needs no restart.");
    println!("  $ echo '{DENIAL}' >> rules.hcl");
    stage.write("rules.hcl", &format!("{DENIAL}\n"))?;
    let deadline = Instant::now() + RELOAD_TIMEOUT;
    while server.send(&format!("HEAD /{package}"), &[]).status() == 200 && Instant::now() < deadline
    {
        thread::sleep(Duration::from_millis(50));
    }
    show_download(&server, registry, &package, 410)?;
    Ok(server)
}

/// Where a server has a provider of `acme` for this machine.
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
    println!("  $ curl -O {}{path}", server.url);
    registry.clear_requests();
    let response = server.get(path);
    let status =
        response.head.lines().next().and_then(|line| line.split_once(' ')).unwrap_or_default().1;
    println!("  {status} (packages requested from the registry: {})", package_requests(registry));
    if response.status() == expected {
        return Ok(());
    }
    Err(format!("expected the status {expected}").into())
}

fn package_requests(registry: &TestRegistry) -> usize {
    registry.request_lines().iter().filter(|line| line.contains(".zip")).count()
}

/// Across the air gap, with only the mirror.
fn air_gapped_side(stage: &Demo) -> Outcome {
    stage.write("far/main.tf", CONFIGURATION)?;
    fs::copy(
        stage.dir.join("project/.terraform.lock.hcl"),
        stage.dir.join("far/.terraform.lock.hcl"),
    )?;
    print_line("The registry has stopped. Across the air gap, there is only the mirror.");
    println!("  $ provender serve mirror &");
    let server =
        MirrorServer::from_command(stage.command(&env::current_exe()?, ".", "serve mirror"));
    let path = "settings/provender.tfrc";
    println!("  $ curl -fsS {}{path} -o ~/{SETTINGS}", server.url);
    stage.write(&format!("home/{SETTINGS}"), &server.get(path).text())?;
    let terraform = support::terraform::find();
    match &terraform {
        Some(_) => println!("  $ terraform -chdir=far init\n"),
        None => println!("  (not run here:) $ terraform -chdir=far init"),
    }
    match terraform {
        Some(program) => run(stage.command(&program, ".", "-chdir=far init -no-color")),
        None => Ok(()),
    }
}

fn print_next_steps(stage: &Demo) {
    print_line("What next");
    println!("  Look around in     {}", stage.dir.display());
    println!("  Try it for real    provender versions hashicorp/random");
    println!(
        "                     provender mirror hashicorp/random --to mirror --platform linux_amd64"
    );
    println!("  Read more          docs/first-steps.md, provender --help");
}

/// Versions with real signatures, by a key that is made now.
fn registry() -> TestRegistry {
    let platforms = platforms();
    let [first, second, third] = &platforms;
    let provider = |address| {
        ProviderSpec::new(address).platforms([first, second, third]).payload_size(300_000)
    };
    TestRegistry::new([
        provider("acme/net")
            .version("1.4.2")
            .version("2.0.0")
            .version("2.1.0")
            .version("3.0.0-beta1"),
        provider("acme/dns").version("0.9.1").version("1.0.0"),
    ])
}

/// This machine's platform and two others.
fn platforms() -> [String; 3] {
    let own = Platform::current().to_string();
    let mut others = ["linux_amd64", "darwin_arm64", "windows_amd64"]
        .into_iter()
        .filter(|platform| *platform != own);
    let mut other = || others.next().expect("at most one of the three was left out").to_owned();
    [own.clone(), other(), other()]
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

    /// Prints a command of `provender` as a user would type it, and runs it in a directory.
    fn provender(&self, dir: &str, arguments: &str) -> Outcome {
        let program = env::current_exe()?;
        if dir == "." {
            println!("  $ provender {arguments}\n");
        } else {
            println!("  $ (cd {dir} && provender {arguments})\n");
        }
        run(self.command(&program, dir, arguments))
    }

    /// A command without the user's environment.
    fn command(&self, program: &Path, dir: &str, arguments: &str) -> Command {
        let mut command = Command::new(program);
        command
            .args(arguments.split(' '))
            .current_dir(self.dir.join(dir))
            .env_clear()
            .envs(inherited_variables())
            .env(AS_PROVENDER, "1")
            .env("HOME", self.dir.join("home"))
            // The tools do not read `~/.terraform.d` on Windows.
            .env("TF_CLI_CONFIG_FILE", self.dir.join("home").join(SETTINGS))
            .env("SSL_CERT_FILE", self.dir.join("ca.pem"))
            .env("PROVENDER_TOOL", "terraform")
            .env("CHECKPOINT_DISABLE", "1");
        command
    }

    fn show_file(&self, file: &str) -> Outcome {
        println!("\n  {file}:\n");
        for line in fs::read_to_string(self.dir.join(file))?.lines() {
            println!("{}", format!("    {line}").trim_end());
        }
        Ok(())
    }

    fn show_tree(&self, dir: &str) {
        for file in support::tree::names(&self.dir.join(dir)) {
            println!("    {dir}/{file}");
        }
    }
}

fn run(mut command: Command) -> Outcome {
    let status = command.status()?;
    if status.success() {
        return Ok(());
    }
    Err(format!("the last command ended with {status}").into())
}

/// The variables that programs need to start and to display output.
fn inherited_variables() -> impl Iterator<Item = (&'static str, std::ffi::OsString)> {
    ["PATH", "TERM", "NO_COLOR", "SystemRoot", "TEMP", "TMP", "TMPDIR"]
        .into_iter()
        .filter_map(|name| Some((name, env::var_os(name)?)))
}

fn print_line(text: &str) {
    println!("\n{text}\n");
}
