//! Tells the git commands with which Terragrunt downloads a source from those of the user.
//!
//! Git's own conditions cannot do that: Terragrunt's store lists the refs of a source while it is in
//! the user's checkout, and that checkout may be of the very same repository.

use std::path::Path;

/// The options of Terragrunt's calls that have their value in the next argument.
const OPTIONS_WITH_VALUE: [&str; 3] = ["--depth", "--branch", "-b"];

/// What the current directory of a call is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum GitDir {
    /// The top of a clone that does not contain the start of the run.
    Clone,
    /// A repository without a working tree, as in Terragrunt's store.
    Bare,
    Other,
}

impl GitDir {
    /// Both paths are canonical. Blocks the thread.
    pub(super) fn find(dir: &Path, start_dir: &Path) -> Self {
        if start_dir.starts_with(dir) {
            Self::Other
        } else if dir.join(".git").is_dir() {
            Self::Clone
        } else if dir.join("HEAD").is_file() && dir.join("objects").is_dir() {
            Self::Bare
        } else {
            Self::Other
        }
    }
}

/// What a download does, besides contacting its repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DownloadStep<'a> {
    /// Lists refs, or fetches them.
    Fetch,
    /// Makes a clone in this directory.
    Clone(&'a Path),
    /// Checks out a ref, which a clone from the mirror may lack.
    Checkout,
    Submodules,
}

/// A git command of the form that Terragrunt uses for a source.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct GitDownload<'a> {
    pub(super) step: DownloadStep<'a>,
    /// The address of the repository; `None` for the clone's remote `origin`.
    pub(super) url: Option<&'a str>,
    /// The branch, tag or commit that the command needs, if it names one.
    pub(super) reference: Option<&'a str>,
}

impl<'a> GitDownload<'a> {
    /// `None` for any other command. Terragrunt passes no option before the subcommand.
    pub(super) fn parse(args: &[&'a str], dir: GitDir) -> Option<Self> {
        let (&command, args) = args.split_first()?;
        let (operands, branch) = split_options(args);

        let (step, url, reference) = match (command, dir, operands.as_slice()) {
            ("ls-remote", _, &[url, name]) | ("fetch", GitDir::Bare, &[url, name]) => {
                (DownloadStep::Fetch, Some(url), Some(name))
            }
            ("clone", _, &[url, dest]) if Path::new(dest).is_absolute() => {
                (DownloadStep::Clone(Path::new(dest)), Some(url), branch)
            }
            ("fetch" | "pull", GitDir::Clone, [] | ["origin"]) => (DownloadStep::Fetch, None, None),
            ("fetch" | "pull", GitDir::Clone, &["origin", name]) => {
                (DownloadStep::Fetch, None, Some(name))
            }
            ("checkout", GitDir::Clone, &[name]) if args.len() == 1 && !name.is_empty() => {
                (DownloadStep::Checkout, None, Some(name))
            }
            ("submodule", GitDir::Clone, ["update"]) => (DownloadStep::Submodules, None, None),
            _ => return None,
        };

        Some(Self { step, url, reference: reference.filter(|name| is_single_ref(name)) })
    }
}

/// The arguments that are not options, and the value of `--branch`.
fn split_options<'a>(args: &[&'a str]) -> (Vec<&'a str>, Option<&'a str>) {
    let mut operands = Vec::new();
    let mut branch = None;

    let mut args = args.iter().copied();
    while let Some(arg) = args.next() {
        if arg == "--" {
            operands.extend(args.by_ref());
        } else if OPTIONS_WITH_VALUE.contains(&arg) {
            let value = args.next();
            branch = if arg == "--depth" { branch } else { value };
        } else if !arg.starts_with('-') {
            operands.push(arg);
        }
    }
    (operands, branch)
}

/// Whether `name` is neither the default branch nor a refspec.
fn is_single_ref(name: &str) -> bool {
    !matches!(name, "" | "HEAD") && !name.contains([':', '*'])
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    fn parse(line: &str, dir: GitDir) -> Option<(Option<&str>, Option<&str>)> {
        let args: Vec<_> = line.split(' ').collect();
        GitDownload::parse(&args, dir).map(|download| (download.url, download.reference))
    }

    #[test]
    fn downloads_of_terragrunt_are_recognized() {
        for (line, dir, url, reference) in [
            ("ls-remote URL v1", GitDir::Other, Some("URL"), Some("v1")),
            ("ls-remote --symref -- URL HEAD", GitDir::Other, Some("URL"), None),
            ("clone URL /cache/a", GitDir::Other, Some("URL"), None),
            ("clone --depth 1 --branch v1 -- URL /a", GitDir::Other, Some("URL"), Some("v1")),
            ("fetch --depth 1 --no-tags -- URL v1", GitDir::Bare, Some("URL"), Some("v1")),
            ("fetch -- URL +refs/*:refs/*", GitDir::Bare, Some("URL"), None),
            ("fetch --tags", GitDir::Clone, None, None),
            ("pull origin --depth 1 --ff-only -- main", GitDir::Clone, None, Some("main")),
            ("checkout v1", GitDir::Clone, None, Some("v1")),
            ("submodule update --init --recursive --depth 1", GitDir::Clone, None, None),
        ] {
            assert_eq!(parse(line, dir), Some((url, reference)), "{line}");
        }
    }

    #[test]
    fn other_commands_are_left_alone() {
        for (line, dir) in [
            ("fetch --tags", GitDir::Other),
            ("fetch URL main", GitDir::Other),
            ("pull origin main", GitDir::Other),
            ("ls-remote URL", GitDir::Other),
            ("clone URL relative", GitDir::Other),
            ("push origin main", GitDir::Clone),
            ("checkout -- main.tf", GitDir::Clone),
            ("-C /a fetch origin", GitDir::Clone),
        ] {
            assert_eq!(parse(line, dir), None, "{line}");
        }
    }
}
