//! What `--keep` sets up for a second terminal. `tests/it/guides/demo.rs` includes this file.

use std::path::{Path, PathBuf};
use std::{fs, io};

use provender_test_support::TestRegistry;

use super::registries::{CONFIGURATION, HOST, PRIVATE_HOST, PrivateRegistry, public_registry};

/// Set when the demo should act as `provender`.
pub(super) const AS_PROVENDER: &str = "PROVENDER_DEMO_COMMAND";

/// The user's variables that `provender` gets. Others could name a real cache, mirror or token.
const INHERITED_VARIABLES: &[&str] = &[
    "PATH",
    "TMPDIR",
    "TERM",
    "LANG",
    "NO_COLOR",
    "CLICOLOR_FORCE",
    // For the browser that `login` starts.
    "BROWSER",
    "DISPLAY",
    "WAYLAND_DISPLAY",
    "SSH_CONNECTION",
    "DBUS_SESSION_BUS_ADDRESS",
    "XDG_CURRENT_DESKTOP",
    "XDG_DATA_DIRS",
    "XDG_RUNTIME_DIR",
    "XDG_SESSION_TYPE",
    "KDE_SESSION_VERSION",
    "VSCODE_IPC_HOOK_CLI",
    "WSL_INTEROP",
];

/// A fresh root module and home directory, with registries that run until this is dropped.
pub(super) struct Playground {
    /// The script that the user's shell sources.
    activate: PathBuf,
    _public: TestRegistry,
    _private: PrivateRegistry,
}

impl Playground {
    /// Writes its files to `dir`. The command `provender` will run `program`.
    pub(super) fn start(dir: &Path, program: &Path) -> io::Result<Self> {
        let root = dir.join("playground");
        fs::create_dir(&root)?;
        fs::write(root.join("main.tf"), CONFIGURATION)?;

        let home = dir.join("playground-home");
        let bin = home.join("bin");
        fs::create_dir_all(&bin)?;
        write_executable(&bin.join("provender"), &wrapper_script(&home, program))?;

        let public = public_registry();
        let private = PrivateRegistry::start();
        let host_blocks = [
            public.host_block(HOST),
            public.host_block("registry.opentofu.org"),
            private.host_block(),
        ];
        fs::write(home.join(".terraformrc"), host_blocks.concat())?;
        fs::copy(public.ca_file(), home.join("ca.pem"))?;

        let activate = dir.join("activate");
        let script = format!("export PATH={}:\"$PATH\"\ncd {}\n", quote(&bin), quote(&root));
        fs::write(&activate, script)?;
        Ok(Self { activate, _public: public, _private: private })
    }

    /// The line to paste and the commands to try. Only these lines are indented.
    pub(super) fn instructions(&self) -> String {
        format!(
            "Paste this line into a second terminal, with a POSIX shell such as bash or zsh:

    . {activate}

It puts `provender` on PATH, and changes to a fresh root module. Then try:

    provender install
    provender mirror --root . --to ../my-mirror
    provender login {PRIVATE_HOST}
    provender verify

The hints above are for the parent directory, so run `cd ..` before you try one.
You can also follow docs/getting-started/first-steps.md in that terminal.
The packages are fakes, so use them and their lock files only in the demo.",
            activate = quote(&self.activate),
        )
    }
}

/// A script that runs `program` with the demo's settings. The user's shell keeps its own `HOME`,
/// and its other programs do not trust the demo's certificate authority.
fn wrapper_script(home: &Path, program: &Path) -> String {
    let inherit_if_set = |name| format!(r#"${{{name}+"{name}=${name}"}}"#);
    let inherited: Vec<_> = INHERITED_VARIABLES.iter().map(inherit_if_set).collect();

    format!(
        r#"#!/bin/sh
exec env -i {inherited} \
  XAUTHORITY="${{XAUTHORITY:-$HOME/.Xauthority}}" \
  PROVENDER_TOOL="${{PROVENDER_TOOL:-terraform}}" \
  HOME={home} SSL_CERT_FILE={home}/ca.pem CHECKPOINT_DISABLE=1 \
  {AS_PROVENDER}=1 {program} "$@"
"#,
        inherited = inherited.join(" \\\n  "),
        home = quote(home),
        program = quote(program),
    )
}

fn write_executable(path: &Path, text: &str) -> io::Result<()> {
    fs::write(path, text)?;
    #[cfg(unix)]
    fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    Ok(())
}

/// `path` as one word for a POSIX shell.
fn quote(path: &Path) -> String {
    format!("'{}'", path.to_string_lossy().replace('\'', r"'\''"))
}
