//! The user's directories, and the local mirrors that the tools search by default (facts/providers
//! 6.7).

use std::path::{Path, PathBuf};

use provender_foundation::address::Tool;

use crate::environment::{self, Environment};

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

/// The content-addressed store through which Terragrunt downloads sources.
pub fn terragrunt_store_dir(environment: &Environment) -> Option<PathBuf> {
    let dir = UserDir {
        windows: (environment::LOCALAPPDATA, dirs::cache_dir, "terragrunt\\cas\\store"),
        macos: "Library/Caches/terragrunt/cas/store",
        xdg: (environment::XDG_CACHE_HOME, ".cache", "terragrunt/cas/store"),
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

/// The directory that both tools search below the one in which they were started.
const VENDOR_DIR: &str = "terraform.d/plugins";

/// The implied local mirrors of `tool` that exist, in the order in which they are searched.
/// `cwd` is the directory before `--chdir`.
pub fn implied_mirror_dirs(tool: Tool, environment: &Environment, cwd: &Path) -> Vec<PathBuf> {
    let mut dirs = candidates(tool, environment, cwd);
    dirs.retain(|dir| dir.is_dir());
    dirs
}

fn candidates(tool: Tool, environment: &Environment, cwd: &Path) -> Vec<PathBuf> {
    let mut dirs = vec![cwd.join(VENDOR_DIR)];
    dirs.extend(configuration_dir(environment).map(|dir| dir.join("plugins")));
    if tool == Tool::Tofu && cfg!(unix) {
        let data_home = environment.non_empty(environment::XDG_DATA_HOME);
        dirs.extend(data_home.map(|dir| Path::new(dir).join("opentofu/plugins")));
    }

    dirs.extend(implied_mirror_dir(environment));
    if cfg!(target_os = "macos") {
        let shared = "/Library/Application Support/io.terraform/plugins";
        dirs.push(PathBuf::from(shared));
    } else if cfg!(unix) {
        dirs.extend(system_dirs(environment));
    }

    dirs
}

/// `~/.terraform.d`, or `terraform.d` in the roaming data directory on Windows.
fn configuration_dir(environment: &Environment) -> Option<PathBuf> {
    if cfg!(windows) {
        let data = environment.non_empty(environment::APPDATA);
        let data = data.map(PathBuf::from).or_else(dirs::data_dir)?;
        return Some(data.join("terraform.d"));
    }
    Some(home_dir(environment)?.join(".terraform.d"))
}

/// The value of `XDG_DATA_DIRS`, or its default: directories separated by `:`.
pub fn system_data_dirs(environment: &Environment) -> &str {
    environment.non_empty(environment::XDG_DATA_DIRS).unwrap_or("/usr/local/share:/usr/share")
}

/// The system-wide directories. Relative entries are dropped.
fn system_dirs(environment: &Environment) -> Vec<PathBuf> {
    let dirs = system_data_dirs(environment).split(':').map(Path::new);
    let absolute = dirs.filter(|dir| dir.is_absolute());
    absolute.map(|dir| dir.join("terraform/plugins")).collect()
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    fn candidate_paths(tool: Tool, pairs: &[(&str, &str)]) -> Vec<String> {
        let pairs = pairs.iter().map(|&(name, value)| (name.to_owned(), value.to_owned()));
        let dirs = candidates(tool, &pairs.collect(), Path::new("/w"));
        dirs.iter().map(|dir| dir.display().to_string()).collect()
    }

    #[test]
    fn directories_come_in_the_order_of_the_tools() {
        let home = ("HOME", "/h");
        let defaults = [
            "/w/terraform.d/plugins",
            "/h/.terraform.d/plugins",
            "/h/.local/share/terraform/plugins",
            "/usr/local/share/terraform/plugins",
            "/usr/share/terraform/plugins",
        ];
        assert_eq!(candidate_paths(Tool::Terraform, &[home]), defaults);
        assert_eq!(candidate_paths(Tool::Tofu, &[home]), defaults);

        let xdg = [home, ("XDG_DATA_HOME", "/d"), ("XDG_DATA_DIRS", "relative:/one:/two")];
        let mut expected = vec![
            "/w/terraform.d/plugins",
            "/h/.terraform.d/plugins",
            "/d/terraform/plugins",
            "/one/terraform/plugins",
            "/two/terraform/plugins",
        ];
        assert_eq!(candidate_paths(Tool::Terraform, &xdg), expected);

        expected.insert(2, "/d/opentofu/plugins");
        assert_eq!(candidate_paths(Tool::Tofu, &xdg), expected);
    }

    #[test]
    fn only_directories_that_exist_count() {
        let root = tempfile::tempdir().unwrap();
        let vendor = root.path().join(VENDOR_DIR);
        std::fs::create_dir_all(&vendor).unwrap();
        let home = root.path().join("h/.terraform.d");
        std::fs::create_dir_all(&home).unwrap();
        std::fs::write(home.join("plugins"), "a file").unwrap();

        let home = root.path().join("h").display().to_string();
        let environment =
            [("HOME".to_owned(), home), ("XDG_DATA_DIRS".to_owned(), "/none".to_owned())];
        let environment = environment.into_iter().collect();

        let dirs = implied_mirror_dirs(Tool::Terraform, &environment, root.path());
        assert_eq!(dirs, [vendor]);
    }
}
