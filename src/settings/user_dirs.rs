//! User directories that this program shares with the tools (facts/providers 6.7).

use std::path::PathBuf;

use crate::environment;
use crate::environment::Environment;

/// The user's home directory from the environment, or else from the system.
pub fn home_dir(environment: &Environment) -> Option<PathBuf> {
    match environment.non_empty(environment::HOME) {
        Some(home) => Some(PathBuf::from(home)),
        None => dirs::home_dir(),
    }
}

/// The system's directory for temporary files.
pub fn temp_dir(environment: &Environment) -> PathBuf {
    let name = if cfg!(windows) { environment::TEMP } else { environment::TMPDIR };
    let configured = environment.non_empty(name).map(PathBuf::from);
    configured.filter(|dir| dir.is_absolute()).unwrap_or_else(|| {
        let fallback = if cfg!(windows) { "C:\\Windows\\Temp" } else { "/tmp" };
        PathBuf::from(fallback)
    })
}

/// A directory of the user, by the conventions of each system.
struct UserDir {
    /// On Windows: the environment variable, the fallback, and the path below it.
    windows: (&'static str, fn() -> Option<PathBuf>, &'static str),
    /// On macOS: the path below the home directory.
    macos: &'static str,
    /// On other systems: the XDG variable, the fallback below the home directory, and the path
    /// below it.
    xdg: (&'static str, &'static str, &'static str),
}

impl UserDir {
    fn path(&self, environment: &Environment) -> Option<PathBuf> {
        let from_env = |name| environment.non_empty(name).map(PathBuf::from);
        if cfg!(windows) {
            let (variable, fallback, subdir) = self.windows;
            return Some(from_env(variable).or_else(fallback)?.join(subdir));
        }

        let home = home_dir(environment)?;
        if cfg!(target_os = "macos") {
            return Some(home.join(self.macos));
        }

        let (variable, default, subdir) = self.xdg;
        // The XDG specification requires relative values to be ignored.
        let base = from_env(variable).filter(|dir| dir.is_absolute());
        Some(base.unwrap_or_else(|| home.join(default)).join(subdir))
    }
}

/// The local mirror directory that both tools search by default: `$XDG_DATA_HOME/terraform/plugins`
/// and its equivalents on macOS and Windows. Never `~/.terraform.d`, because as soon as that
/// exists, OpenTofu looks there for its own files instead of in its XDG directory (facts/login
/// 4.1).
pub fn implied_mirror_dir(environment: &Environment) -> Option<PathBuf> {
    let dir = UserDir {
        windows: (environment::APPDATA, dirs::data_dir, "HashiCorp\\Terraform\\plugins"),
        macos: "Library/Application Support/io.terraform/plugins",
        xdg: (environment::XDG_DATA_HOME, ".local/share", "terraform/plugins"),
    };
    dir.path(environment)
}

/// The default directory of the package cache: `provender` in the user's cache directory, which is
/// `$XDG_CACHE_HOME` or `~/.cache` on Linux, with equivalents on macOS and Windows.
pub fn default_cache_dir(environment: &Environment) -> Option<PathBuf> {
    let dir = UserDir {
        windows: (environment::LOCALAPPDATA, dirs::cache_dir, "provender\\cache"),
        macos: "Library/Caches/provender",
        xdg: (environment::XDG_CACHE_HOME, ".cache", "provender"),
    };
    dir.path(environment)
}

/// The directory for this program's data about a user: `provender` in the user's data directory,
/// which is `$XDG_DATA_HOME` or `~/.local/share` on Linux, with equivalents on macOS and Windows.
pub fn user_data_dir(environment: &Environment) -> Option<PathBuf> {
    let dir = UserDir {
        windows: (environment::LOCALAPPDATA, dirs::data_local_dir, "provender\\data"),
        macos: "Library/Application Support/provender",
        xdg: (environment::XDG_DATA_HOME, ".local/share", "provender"),
    };
    dir.path(environment)
}
